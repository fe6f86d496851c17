// @ts-check
// A rehearsal of a ledger of protocols on real nodes, in a temporary folder. It ends with the script.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";

/** The commission's key in the rehearsal. */
export const KEY = "demo/rehearsal/cec/organisation/record.key";

/**
 * Defines a presidential election from a table, and publishes the table.
 * @param {string} tamga
 * @param {string} tamgaNode
 * @param {string} table
 */
export async function rehearse(tamga, tamgaNode, table) {
  const cwd = mkdtempSync(join(tmpdir(), "rehearsed-"));
  const folders = { XDG_CONFIG_HOME: cwd, XDG_CACHE_HOME: cwd, XDG_DATA_HOME: cwd };
  const env = { ...process.env, ...folders, BROWSER: "none", PATH: [dirname(tamgaNode), process.env.PATH].join(delimiter) };
  /** @type {number[]} */
  const groups = [];
  process.on("exit", () => {
    for (const group of groups) process.kill(-group, "SIGKILL");
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
  });

  /** Runs `tamga`, and returns how it ended. @param {string} line */
  const attempt = (line) => spawnSync(tamga, line.split(" "), { cwd, env, encoding: "utf8" });
  /** Runs `tamga`, and returns its output. @param {string} line */
  function run(line, code = 0) {
    const { status, stdout, stderr } = attempt(line);
    assert.equal(status, code, `${line}: ${stdout}${stderr}`);
    return stdout;
  }
  /** Starts a server in its own process group, and returns the first address that it prints. @param {string} line */
  async function serve(line) {
    const program = spawn(tamga, line.split(" "), { cwd, env, detached: true, stdio: ["ignore", "pipe", "inherit"] });
    if (program.pid !== undefined) groups.push(program.pid);
    program.on("exit", () => groups.splice(groups.indexOf(program.pid ?? 0), 1));
    for await (const printed of createInterface({ input: program.stdout })) {
      const address = /http:\/\/127\.0\.0\.1:\d+(\/\?start=\w+)?/.exec(printed);
      if (address) return address[0];
    }
    throw new Error(`${line} ended without printing an address`);
  }

  writeFileSync(join(cwd, "results.csv"), table);
  run("protocols define results.csv --rule majority --out demo");
  const site = await serve("protocols rehearse demo results.csv");
  /** @type {string} */
  const digest = JSON.parse(run("checkpoint demo --json")).checkpoint.election;
  const path = (/** @type {string} */ name) => join(cwd, name);
  return { site, digest, path, attempt, run, serve, read: (/** @type {string} */ name) => readFileSync(path(name)) };
}
