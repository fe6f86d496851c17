// @ts-check
// Servers that run under the packaged units, and the failures that they must survive. .ci/deployment-trial has office.mjs use them.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { expect } from "./keyboard.mjs";
import { Pages, passphraseOf, root } from "./machines.mjs";
import { attempt, codeIn, done, repeated, take } from "./office-steps.mjs";

/** A Debian root with the installed package. Without it, every office runs its services as children. */
export const INSTALLED = process.env.TAMGA_INSTALLED;
/** How many ports a server takes: the office's eleven, and two for the office's page and admin port. */
export const SERVER_PORTS = 13;
const OFFICE_ADMIN = 12;
const manual = ["deployment", "runbook"].map((name) => readFileSync(new URL(`../../docs/guides/${name}.md`, import.meta.url), "utf8")).join("");

/** Returns the manual's first command for root that contains `text`. @param {string} text */
function documented(text) {
  const line = manual.replaceAll("\\\n", "").split("\n").find((line) => line.startsWith("sudo ") && line.includes(text));
  expect(line, `the manual has no command with ${text}`);
  return String(line).replace(/^sudo -u (\S+)/, "runuser -u $1 --").replace(/^sudo /, "");
}

/** @param {string} what @param {() => Promise<unknown>} check */
async function until(what, check) {
  for (const end = Date.now() + 180000; !await check(); await sleep(200)) expect(Date.now() < end, `still waiting for ${what}`);
}

const readiness = (/** @type {number} */ port) => fetch(`http://127.0.0.1:${port}/readyz`).then((response) => response.status, () => 0);
/** Waits for a status of /readyz. 0 stands for no answer. @param {number} port */
const untilStatus = (port, status = 200) => until(`status ${status} at port ${port}`, async () => await readiness(port) === status);

/** `kill UNIT` ends all of a unit's processes, and `crash UNIT` only the service that it supervises. @param {string} failure */
function toShell(failure) {
  const [kind, unit] = failure.split(" ");
  if (kind === "kill") return `systemctl kill --signal=KILL ${unit}`;
  return `kill -KILL $(cat /proc/$(systemctl show --property=MainPID --value ${unit})/task/*/children)`;
}

/** Switches on the machine whose disk is in this folder. @param {string} folder */
function boot(folder) {
  const child = spawn("python3", [fileURLToPath(new URL("../container.py", import.meta.url)), folder, String(INSTALLED)], { stdio: ["pipe", "pipe", "inherit"] });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    /** @param {string} line @returns {Promise<string>} */
    async run(line) {
      child.stdin.write(`${line}\n`);
      const { value } = await answers.next();
      expect(value, `${line} has failed in ${folder}`);
      return JSON.parse(value);
    },
    cutPower: () => Promise.all([once(child, "exit"), child.stdin.end()]),
  };
}

/** @type {Map<string, Server>} */
const servers = new Map();

/** A server's machine, and its office's page. */
export class Server extends Pages {
  /** @param {string} machine @param {number} port the first of its ports */
  constructor(machine, port, disk = machine) {
    super(machine, "http://127.0.0.1");
    this.port = port;
    this.folder = join(root, disk);
    this.system = boot(this.folder);
    servers.set(machine, this);
  }

  async enable() {
    await this.system.run(`printf '%s\\n' PORT=${this.port + 11} ADMIN=127.0.0.1:${this.port + OFFICE_ADMIN} TAMGA_WEAK_TEST_KEYS=1 >/etc/default/tamga-office`);
    await this.system.run(documented("--now tamga-office"));
    return this.open();
  }

  /** Opens the address that the office has printed since it was last opened. */
  async open() {
    await until(`the office of ${this.machine}`, async () => {
      const address = (await this.system.run(documented("tamga-office.address"))).match(/http\S+/)?.[0];
      return address && address !== this.address && Object.assign(this, new Pages(this.machine, address));
    });
    // The services' units start just after the office, and each holds a lock once it takes orders.
    const listUnready = "for unit in /var/lib/tamga/services/*; do test -e $unit/lock && ! flock --nonblock $unit/lock true || echo $unit; done";
    await until(`the units of ${this.machine}`, async () => !await this.system.run(listUnready));
    return this;
  }

  stop() { return this.system.cutPower(); }

  async reboot() {
    await this.stop();
    this.system = boot(this.folder);
    await this.open();
  }
}

/** Gives a new server a node, and has the organisations record that. @param {Server} server @param {Pages[]} signers its own organisation first */
async function replaceNode(server, signers) {
  const [author, ...others] = /** @type {[Pages, ...Pages[]]} */ (signers);
  await server.until("", /id="replace-1"[^>]*><section[^>]*"due"/);
  await server.post("", { round: 1, step: "replace", passphrase: passphraseOf(server.machine), ...repeated(server) });
  const code = codeIn(await done(server, "node"));
  await take(server, "start");
  const cosigners = others.map(({ machine }) => machine.slice("office-".length));
  expect((await attempt(author, "decide", { code, with: cosigners.slice(1) })).includes("not a quorum"), "two of four organisations can decide");
  for (const signer of signers) {
    await signer.until("", /id="decide-1"[^>]*><section[^>]*"due"/);
    expect((await attempt(signer, "decide", { code: "0000" })).includes("not the code"), "a wrong code is accepted");
    await take(signer, "decide", { code, with: cosigners });
  }
  await done(author, "decide");
  await untilStatus(server.port + 3);
}

/**
 * Puts the servers through every failure in the runbook.
 * @param {{ admitVoter: (mayBeOffline?: boolean) => Promise<void>, offices: Record<string, Pages>, id: string, sparePort: number, step: (what: string) => void }} election
 */
export async function runDrill({ admitVoter, offices, id, sparePort, step }) {
  const [cec, university, observers, lawyers, registry] = /** @type {[Server, Server, Server, Server, Server]} */ (
    ["server-cec", "server-university", "server-observers", "server-lawyers", "registry"].map((name) => servers.get(name)));
  const signers = (/** @type {string[]} */ ...names) => names.map((name) => /** @type {Pages} */ (offices[name]));
  expect(!(await cec.get()).includes("rehearsal-only"), "a packaged server calls itself a rehearsal");
  await observers.system.run(`cd /var/lib/tamga-inbox; printf 'station\\n1001\\n' >stations.csv; printf 'ФИО;Пол\\nАсанов Азамат;м\\nБекова Айгуль;ж\\n' >candidates.csv; ${documented("inbox create")}`);
  await observers.system.run(`printf '%s\\n' LISTEN=127.0.0.1:${sparePort} ADMIN=127.0.0.1:${sparePort + 1} >/etc/default/tamga-inbox-round-1`);
  await observers.system.run(documented("--now tamga-inbox"));

  for (const [server, command, port] of /** @type {[Server, string, number][]} */ ([
    ...[cec, university, observers, lawyers].map((server) => [server, "kill tamga-service@node-1", server.port + 3]),
    [university, "crash tamga-service@node-1", university.port + 3],
    [registry, "kill tamga-service@registry-1", registry.port + 3],
    [registry, "kill tamga-service@spare-registry-1", registry.port + 2],
    [registry, "crash tamga-service@registry-1", registry.port + 3],
    [cec, "kill tamga-service@enrolment-1", cec.port + 5],
    [observers, "kill tamga-inbox@round-1", sparePort + 1],
    ...[cec, registry].map((server) => [server, "kill tamga-office", server.port + OFFICE_ADMIN]),
  ])) {
    step(`${server.machine}: ${command}`);
    await untilStatus(port);
    await server.system.run(toShell(command));
    await untilStatus(port, 0);
    if (command.endsWith("office")) expect(await readiness(server.port + 3), "a service has stopped with its office");
    await admitVoter(command.includes("@node"));
    await untilStatus(port);
  }

  step("a server reboots with nobody present, and the registry needs both officers");
  await cec.reboot();
  for (const offset of [3, 5, OFFICE_ADMIN]) await untilStatus(cec.port + offset);
  const second = passphraseOf("the second officer");
  const search = (/** @type {string} */ places) => registry.system.run(`grep -rlsF -e '${second}' -e '${passphraseOf("registry")}' ${places} || true`);
  expect(await search("/run/tamga") && !await search("/mnt/registry /run/log /proc/*/environ"), "a tag key's passphrase is outside the ramfs");
  await registry.reboot();
  await untilStatus(registry.port + OFFICE_ADMIN, 503);
  const refused = await attempt(registry, "serve", { second: "a mistyped passphrase" });
  expect(refused.includes('role="alert"') && !refused.includes("systemd"), "one officer can start the registry");
  await take(registry, "serve", { second });
  await untilStatus(registry.port + OFFICE_ADMIN);
  await admitVoter();

  step("a lost server is replaced with a new invitation");
  await lawyers.stop();
  const findInvitation = () => cec.until("", /data-party="server-lawyers"[^]*?<code class="large">([^</]*\/(\d+)[^<]*)/);
  await cec.post("", { invite: "withdraw", confirmed: "yes", number: (await findInvitation())[2] ?? "" });
  await cec.post("", { invite: "party", party: lawyers.machine });
  const successor = await new Server(lawyers.machine, sparePort + 2, "new-lawyers").enable();
  await successor.post("", { invitation: (await findInvitation())[1] ?? "", host: "127.0.0.1", port: successor.port });
  await take(successor, "pin", { id });
  await replaceNode(successor, signers("lawyers", "cec", "university"));
  await admitVoter();

  // From here on, nothing is published unless a new node cosigns.
  step("the commission's server and the registry are restored from their backups");
  const restore = async (/** @type {Server} */ lost) => {
    await lost.system.run(documented("--create"));
    await lost.stop();
    const backup = join(lost.folder, "var/lib/tamga/backup.tar");
    expect(!readFileSync(backup).includes("six random words"), "a backup holds a passphrase");
    const server = new Server(lost.machine, lost.port, `new-${lost.machine}`);
    await server.system.run(`cp /mnt/${lost.machine}/var/lib/tamga/backup.tar /var/lib/tamga; ${documented("--extract")}`);
    return server.enable();
  };
  await replaceNode(await restore(cec), signers("cec", "observers", "lawyers"));
  await untilStatus(cec.port + 5);
  await take(await restore(registry), "serve", { second });
  await admitVoter();
  await Promise.all([...servers.values()].map((server) => server.stop()));
}
