// @ts-check
// Founds a rehearsal of three organisations with the real programs, as docs/guides/founding.md describes.
// Every program that it starts ends with this process.
import { execFile, spawn } from "node:child_process";
import { mkdtempSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

export const NODES = ["cec", "university", "observers"];
const PATIENCE_MS = 120000;

/**
 * A port for a node that starts later. An open connection to it keeps the system from giving it to another program.
 * @returns {Promise<number>}
 */
export const reservedPort = () => new Promise((resolve, reject) => {
  const server = createServer((called) => {
    called.unref();
    server.close();
    resolve(called.localPort ?? 0);
  });
  server.on("error", reject).listen(0, "127.0.0.1", () => {
    const place = server.address();
    connect(typeof place === "object" && place ? place.port : 0, "127.0.0.1").on("error", reject).unref();
  });
});

/** @param {string} what @param {() => Promise<boolean>} holds */
export async function until(what, holds) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end;) {
    if (await holds().catch(() => false)) return;
    await new Promise((resume) => { setTimeout(resume, 100); });
  }
  throw new Error(`waited for ${what} in vain`);
}

/**
 * Starts three nodes in a temporary folder, and submits the definition.
 * @param {string} tamga @param {string} tamgaNode @param {string} definition the text of election.toml
 */
export async function found(tamga, tamgaNode, definition) {
  const folder = mkdtempSync(join(tmpdir(), "tamga-unit-"));
  /** @type {NodeJS.ProcessEnv} */
  const env = { ...process.env, HOME: folder, XDG_CONFIG_HOME: join(folder, "config"), XDG_CACHE_HOME: join(folder, "cache"), LANG: "C", BROWSER: "none" };
  /** @type {Set<import("node:child_process").ChildProcess>} */
  const running = new Set();
  process.on("exit", () => {
    for (const child of running) child.kill("SIGKILL");
    rmSync(folder, { recursive: true, force: true });
  });
  // Without this a signal would leave the programs running.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));
  /** @param {string} program @param {string[]} words */
  const run = async (program, ...words) => (await promisify(execFile)(program, words, { cwd: folder, env })).stdout;
  /** @param {string} program @param {string[]} words */
  const start = (program, words) => {
    const log = openSync(join(folder, "log"), "a");
    const child = spawn(program, words, { cwd: folder, env, stdio: ["ignore", "pipe", log] });
    running.add(child);
    child.on("exit", () => running.delete(child));
    return child;
  };
  /** Starts what prints one JSON object and then serves. @param {string[]} words */
  const serving = async (...words) => {
    const child = start(tamga, ["--json", ...words]);
    let text = "";
    for await (const piece of child.stdout ?? []) {
      text += piece;
      try { return { child, said: JSON.parse(text) }; } catch { /* The rest is to come. */ }
    }
    throw new Error(`${words.join(" ")}: ${text}${readFileSync(join(folder, "log"), "utf8").slice(-2000)}`);
  };
  /** @param {import("node:child_process").ChildProcess} child */
  const kill = (child) => new Promise((resolve) => { child.on("exit", resolve).kill("SIGKILL"); });

  await run(tamgaNode, "init", "--rehearsal");
  /** @type {Map<string, string>} */
  const ports = new Map();
  for (const kind of ["7", "8", "9"]) for (const node of ["1", "2", "3"]) ports.set(`${kind}00${node}`, String(await reservedPort()));
  for (const name of NODES) {
    const file = join(folder, name, "node.toml");
    writeFileSync(file, readFileSync(file, "utf8").replace(/(?<=127\.0\.0\.1:)\d+/g, (port) => ports.get(port) ?? port));
  }
  mkdirSync(join(folder, "founding/election"), { recursive: true });
  writeFileSync(join(folder, "founding/election/election.toml"), definition);
  const draft = await run(tamga, "ceremony", "draft", "founding");
  const id = (/^\s*((?:[0-9a-f]{4} ){15}[0-9a-f]{4})$/m.exec(draft)?.[1] ?? "").replaceAll(" ", "");
  env.TAMGA_GENESIS = id;
  const recordKeys = NODES.map((name) => `${name}/organisation/record.key`);
  await run(tamga, "ceremony", "sign", "founding", "--id", id, "--key", ...recordKeys);

  /** @type {import("node:child_process").ChildProcess[]} */
  const nodes = [];
  /** @param {number} place */
  const startNode = async (place) => {
    nodes[place] = start(tamgaNode, ["run", "--config", `${NODES[place]}/node.toml`]);
    nodes[place].stdout?.resume();
    await until(`node ${place + 1}`, async () => (await fetch(`http://127.0.0.1:${ports.get(`900${place + 1}`)}/readyz`)).ok);
  };
  await Promise.all(NODES.map((_, place) => startNode(place)));

  const url = `http://127.0.0.1:${ports.get("8001")}`;
  const commission = "cec/organisation/record.key";
  await run(tamga, "election", "submit", url, "founding/election", "--key", commission, "--records", "definition.records");
  /** Gives each organisation a holder, whose folder is NAME-holder, and runs their key tests. */
  const appointHolders = async () => {
    for (const name of NODES) await run(tamga, "holders", "new", "--clear", "--out", `${name}-holder`, "--organisation", name);
    const cards = NODES.map((name) => `${name}-holder.holder`);
    await run(tamga, "record", "draft", "holders", url, ...cards, "--yes", "--out", "holders.cbor", "--submit-with", ...recordKeys);
    await Promise.all(NODES.map((name) => run(tamga, "holders", "test", url, "--folder", `${name}-holder`)));
  };
  return { folder, env, id, url, commission, recordKeys, ports, nodes, run, start, serving, kill, startNode, appointHolders };
}
