// What the site's verifier believes of signatures, without a browser: the page's own scripts over notes and decisions made here.
//
//   node signatures.mjs     prints nothing; fails if anything is believed, or refused, that should not be
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";

for (const script of ["blake3", "verify"]) {
  runInThisContext(readFileSync(new URL(`../../node/site/src/static/${script}.js`, import.meta.url), "utf8"));
}
const { Tamga } = globalThis;
const { subtle } = crypto;

const utf8 = (text) => new TextEncoder().encode(text);
const join = (...parts) => Uint8Array.from(parts.flatMap((part) => [...part]));
const base64 = (bytes) => Buffer.from(bytes).toString("base64");
function cbor(value) {
  const head = (major, count) => {
    if (count < 24) return [(major << 5) | count];
    return count < 256 ? [(major << 5) | 24, count] : [(major << 5) | 25, count >> 8, count & 255];
  };
  if (typeof value === "number") return Uint8Array.from(head(0, value));
  if (typeof value === "string") return join(head(3, utf8(value).length), utf8(value));
  if (value instanceof Uint8Array) return join(head(2, value.length), value);
  return join(head(4, value.length), ...value.map(cbor));
}

// ---- keys. Two that share their hash take some 2^32 attempts to make; here the hash function is told of them.
const [LOG, COSIGNER, TIME_S] = [1, 4, 1_700_000_000];
async function newKey(type) {
  const { privateKey, publicKey } = await subtle.generateKey("Ed25519", true, ["sign", "verify"]);
  return { type, secret: privateKey, bytes: new Uint8Array(await subtle.exportKey("raw", publicKey)) };
}
const named = (name, { type, bytes }) => join(utf8(name), [10, type], bytes);
const twins = new Map();
const digest = subtle.digest.bind(subtle);
subtle.digest = (kind, bytes) => digest(kind, twins.get(Tamga.hex(bytes)) ?? bytes);
const shareHash = (name, one, other) => twins.set(Tamga.hex(named(name, other)), named(name, one));
const hashOf = async (name, key) => new Uint8Array(await subtle.digest("SHA-256", named(name, key))).subarray(0, 4);

async function lineBy(name, key, text) {
  const time = new Uint8Array(key.type === COSIGNER ? 8 : 0);
  if (key.type === COSIGNER) new DataView(time.buffer).setBigUint64(0, BigInt(TIME_S));
  const message = key.type === COSIGNER ? `cosignature/v1\ntime ${TIME_S}\n${text}` : text;
  const signature = new Uint8Array(await subtle.sign({ name: "Ed25519" }, key.secret, utf8(message)));
  return `— ${name} ${base64(join(await hashOf(name, key), time, signature))}\n`;
}
const vkey = async (name, key) => `${name}+${Tamga.hex(await hashOf(name, key))}+${base64(join([key.type], key.bytes))}`;

// ---- an election of two organisations, and one decision: another node
const [one, two, log, twin, foreign] = await Promise.all([COSIGNER, COSIGNER, LOG, LOG, LOG].map(newKey));
// Two nodes may call their cosigners the same.
const NODE = "node.example";
shareHash(NODE, one, two);
const policy = `# witnesses\nwitness n#1 ${await vkey(NODE, one)}\nwitness n#2 ${await vkey(NODE, two)} https://example/#2\n`
  + "group first any n#1\ngroup second any n#2\ngroup organisations 2 first second\nquorum organisations\n";
const entryOf = (kind, body) => {
  const record = cbor([1, 0, kind, 1, [0, 0, 0], 0, 0, 0, 0, 0, 0, cbor(body)]);
  return cbor([1, 0, 0, 0, 0, 0, cbor([record, []])]);
};
const organisation = ["first", 0, one.bytes, 0, [[1, NODE, one.bytes, log.bytes]]];
const founding = entryOf(1, [0, ["Test"], "rehearsal.example", 0, 0, 0, [organisation], policy]);
const { origin, policies } = Tamga.parseGenesis(founding);
shareHash(origin, log, twin);
const added = entryOf(20, [1, ["second", 1, [2, NODE, two.bytes, twin.bytes]]]);
const [roots, paths] = [{}, {}];
for (const [name, tree] of Object.entries(Tamga.TREES)) {
  const [before, leaf] = [await tree.leaf(founding), await tree.leaf(added)];
  [roots[name], paths[name]] = [await tree.node(before, leaf), [before]];
}
const text = `${origin}\n2\n${base64(roots.sha256)}\nblake3 ${base64(roots.blake3)}\n`;
const noteOf = (...lines) => `${text}\n${lines.join("")}`;
const cosigned = (note, logs) => Tamga.cosigned(Tamga.parseNote(note), policies[0].policy, logs.map((key) => key.bytes));
const refused = (said) => (error) => error instanceof Tamga.Fault && error.said === said;

// ---- a line has to be by one of the keys that it names, not by all of them
const both = [await lineBy(NODE, one, text), await lineBy(NODE, two, text)];
for (const key of [log, twin]) {
  const found = await cosigned(noteOf(...both, await lineBy(origin, key, text)), [log, twin]);
  assert.deepEqual(found, { satisfied: true, published: true, organisations: ["first", "second"], least: 2, of: 2 });
}
const single = await cosigned(noteOf(both[1]), [log, twin]);
assert.deepEqual(single, { satisfied: false, published: false, organisations: ["second"], least: 2, of: 2 });
// By none of them it is as bad as ever; a line that names no known key says nothing.
await assert.rejects(cosigned(noteOf(...both, await lineBy(origin, log, "another text\n")), [log, twin]), refused("badSignature"));
assert.equal((await cosigned(noteOf(...both, await lineBy(origin, foreign, text)), [log, twin])).published, false);

// ---- a decision names a log key only after it is proven
const historyOf = (entry, note) => cbor([1, [cbor([1, 1, entry, paths.sha256, paths.blake3, note])]]);
const genesis = Tamga.parseGenesis(founding);
await Tamga.follow(genesis, historyOf(added, noteOf(...both)));
assert.deepEqual(genesis.logs.map(Tamga.hex), [log, twin].map((key) => Tamga.hex(key.bytes)));
const invented = entryOf(20, [1, ["second", 1, [2, NODE, two.bytes, foreign.bytes]]]);
for (const [history, said] of [[historyOf(added, noteOf(both[0])), "history"], [historyOf(invented, noteOf(...both)), "inclusion"]]) {
  const before = Tamga.parseGenesis(founding);
  await assert.rejects(Tamga.follow(before, history), refused(said));
  assert.deepEqual(before.logs.map(Tamga.hex), [Tamga.hex(log.bytes)]);
}
