// @ts-check
// Changes bytes all over receipts, proofs and bundles, and gives each file to the verification page, `tamga verify` and
// the Python checker. Neither the page nor the checker may accept a file that the program does not.
//
//   node changed-bytes.mjs TAMGA TAMGA_NODE PYTHON [CHANGES]     CHANGES is the number of changes of each kind and file
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createContext, runInContext } from "node:vm";
import { KEY, rehearse } from "./rehearsed.mjs";

const [tamga = "", tamgaNode = "", python = "", changes = "60"] = process.argv.slice(2);
const TABLE = "Station,Voters,Took part,Invalid,Misalova,Ulguev\n1,900,510,10,300,200\n2,700,333,3,230,100\n3,800,405,5,150,250\n";
const world = await rehearse(tamga, tamgaNode, TABLE);

/** Returns the same number below `bound` for the same seed. @param {string} seed @param {number} bound */
const draw = (seed, bound) => createHash("sha256").update(seed).digest().readUInt32BE() % bound;

// ---- the files
const PICTURE = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==";
mkdirSync(world.path("scans"));
writeFileSync(world.path("scans/1.png"), Buffer.from(PICTURE, "base64"));
world.run(`protocols publish demo --scans scans --count hand --key ${KEY}`);
world.run("bundle demo --station 1 --out bundle");
world.run("prove demo --leaf 2 --out receipt --tlog-proof proof");

// ---- the page, with its own scripts and elements that are only values
/** @type {Record<string, any>} */
const elements = {};
const createElement = () => ({
  value: "", files: [], dataset: {}, listeners: {}, append() {}, after() {}, scrollIntoView() {}, closest: () => null,
  /** @this {any} @param {string} type @param {unknown} listener */
  addEventListener(type, listener) { this.listeners[type] = listener; },
});
const saved = await (await fetch(`${world.site}/en/verify.html`)).text();
elements["#said"] = { textContent: /id="said"[^>]*>(.*?)<\/script>/s.exec(saved)?.[1] };
const document = {
  createElement, currentScript: {}, documentElement: { lang: "en" }, querySelectorAll: () => [],
  querySelector: (/** @type {string} */ name) => (elements[name] ??= createElement()),
};
const globals = { document, location: { protocol: "file:", hash: "" }, crypto, atob, btoa, TextEncoder, TextDecoder, Uint8Array };
const context = createContext(globals);
for (const name of ["blake3", "verify", "court", "verify-page"]) {
  runInContext(readFileSync(new URL(`../../node/site/src/static/${name}.js`, import.meta.url), "utf8"), context);
}
document.querySelector("#election").value = world.digest;

/** Returns the page's verdict. @param {Buffer} bytes @returns {Promise<string>} */
const askPage = (bytes) => new Promise((resolve) => {
  const result = document.querySelector("#verify-result");
  result.scrollIntoView = () => resolve(result.dataset.verdict);
  document.querySelector("#receipt-file").files = [{ size: bytes.length, arrayBuffer: async () => Uint8Array.from(bytes).buffer }];
  elements["#verify-receipt"].listeners.click({ preventDefault() {}, currentTarget: elements["#verify-receipt"] });
});

/** Returns the program's verdict. @param {string} name */
function askProgram(name) {
  const { status, stderr } = world.attempt(`verify ${name} --genesis ${world.digest}`);
  return ["verified", "refuted", "unchecked"][status ?? -1] ?? assert.fail(`${name}: ${stderr}`);
}

const CHECKER = `
import sys
from pathlib import Path
from tamga_check import Fault
from tamga_check.api import Election, VerificationError
from tamga_check.court import verify_court
for path in map(Path, sys.argv[2:]):
    try:
        if path.name.startswith("bundle"):
            verify_court(path.read_bytes(), bytes.fromhex(sys.argv[1]))
        else:
            Election(sys.argv[1]).verify_receipt(path)
        print("verified")
    except (Fault, VerificationError):
        print("failed")
`;

// ---- the changes
/**
 * Lists changed copies of a file. Random bytes are mostly inside hashes, so the two ends, which have the unhashed
 * fields and the attachments, and the checkpoint's text get their own share.
 * @param {string} name
 */
function listChanges(name) {
  const bytes = world.read(name);
  const note = Math.max(0, bytes.indexOf("\n— "));
  const regions = [[0, bytes.length], [0, 96], [bytes.length - 96, 96], [note, Math.min(600, bytes.length - note)]];
  const flips = regions.flatMap(([start = 0, length = 1], region) => Array.from({ length: Number(changes) }, (_, index) => {
    const at = start + draw(`${name} ${region} ${index}`, length);
    const changed = Buffer.from(bytes);
    changed.writeUInt8(bytes.readUInt8(at) ^ (1 << draw(`bit ${region} ${index}`, 8)), at);
    return changed;
  }));
  return [bytes, ...flips, bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.of(1)])];
}

for (const name of ["receipt", "proof", "bundle"]) {
  const copies = listChanges(name);
  const names = copies.map((_, index) => `${name}-${index}`);
  for (const [index, bytes] of copies.entries()) {
    writeFileSync(world.path(`${name}-${index}`), bytes);
    for (const part of name === "proof" ? ["entry", "genesis"] : []) {
      writeFileSync(world.path(`${name}-${index}.${part}`), world.read(`${name}.${part}`));
    }
  }
  const cwd = fileURLToPath(new URL("../checker", import.meta.url));
  const checked = execFileSync(python, ["-B", "-c", CHECKER, world.digest, ...names.map(world.path)], { cwd, encoding: "utf8" }).split("\n");
  /** @type {Record<string, number>} */
  const seen = {};
  for (const [index, bytes] of copies.entries()) {
    const verdicts = { page: await askPage(bytes), program: askProgram(`${name}-${index}`), checker: checked[index] };
    const at = bytes.findIndex((byte, place) => byte !== copies[0]?.[place]);
    const what = `${name}, byte ${at} is ${bytes[at]}: ${JSON.stringify(verdicts)}`;
    if (verdicts.program !== "verified") assert.ok(verdicts.page !== "verified" && verdicts.checker !== "verified", what);
    else assert.notEqual(verdicts.page, "refuted", what);
    // Only the program reads a proof in the format of other tools.
    if (index === 0) assert.ok(Object.values(name === "proof" ? [verdicts.program] : verdicts).every((one) => one === "verified"), what);
    seen[verdicts.program] = (seen[verdicts.program] ?? 0) + 1;
  }
  assert.ok(seen.refuted && seen.unchecked, `${name}: ${JSON.stringify(seen)}`);
  console.log(name, seen);
}

// ---- The test vectors have what this rehearsal lacks: decisions, registered keys and confidential bodies.
document.querySelector("#election").value = "";
const vectors = JSON.parse(readFileSync(new URL("../../ledger/tests/vectors/json/courts.json", import.meta.url), "utf8"));
for (const { accepted, court, what } of vectors.courts) {
  assert.equal((await askPage(Buffer.from(court, "hex"))) === "verified", accepted, what);
}
process.exit(0);
