// @ts-check
// Follows the ballots of a finished election with the verification page's own script, and then with parts withheld.
//
//   node chain.mjs URL     prints nothing; fails if a link is wrong
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";

for (const script of ["blake3", "verify", "chain"]) {
  runInThisContext(readFileSync(new URL(`../../node/site/src/static/${script}.js`, import.meta.url), "utf8"));
}
const { Tamga, Chain } = /** @type {any} */ (globalThis);
const url = process.argv[2];
const node = new Tamga.Node(url);
const note = Tamga.parseNote(Tamga.text(await node.bytes("checkpoint")));

/**
 * Follows the admission at `leaf`, with the server's JSON changed by `change`. Returns the lines and the requests.
 * @param {number} leaf
 * @param {(answer: any) => unknown} change
 */
async function follow(leaf, change = () => {}) {
  /** @type {any[][]} */
  const lines = [];
  /** @type {string[]} */
  const asked = [];
  const server = new Tamga.Node(url);
  server.bytes = async (/** @type {string} */ path) => {
    const bytes = await node.bytes(path);
    if (!path.startsWith("api/")) return bytes;
    asked.push(path);
    const answer = JSON.parse(Tamga.text(bytes));
    change(answer);
    return new TextEncoder().encode(JSON.stringify(answer));
  };
  const add = (/** @type {any[]} */ ...line) => { lines.push(line); };
  await Chain.follow({ good: add, open: add, gap: add, warn: add, assess: () => {} }, { node: server, note, leaf }, () => []);
  return { lines, keys: lines.map(([key]) => key), asked };
}

// The admissions of a local voter and of a visitor at one station that shows its counts, and one whose counts are hidden.
/** @type {Map<number, number[]>} */
const admissions = new Map();
for (let leaf = 0; leaf < note.size; leaf++) {
  const entry = Tamga.parseEntry(await node.entry(leaf, note.size));
  if (entry.kind !== 8 || entry.verdict === 2) continue;
  const byMode = admissions.get(entry.scope[1]) ?? [];
  byMode[Tamga.parseBody(entry)[0]] = leaf;
  admissions.set(entry.scope[1], byMode);
}
const stations = [];
for (const [number, leaves] of admissions) {
  const [unit] = JSON.parse(Tamga.text(await node.bytes(`api/v1/stations/${number}`))).units;
  stations.push({ number, leaves, unit });
}
const shown = stations.find(({ leaves, unit }) => leaves[0] && leaves[1] && unit.hand.counts.length > 0);
const small = stations.find(({ unit }) => unit.hand.counts.length === 0);
assert.ok(shown && small, "the election must have both kinds of station");
const [local, visitor] = shown.leaves;
const inSmall = small.leaves[0] ?? small.leaves[1];

for (const leaf of [local, visitor, inSmall]) {
  assert.deepEqual((await follow(leaf)).keys, ["chainAdmitted", "chainBalanced", "chainCounted"]);
}
const [ofLocal, ofVisitor] = [await follow(local), await follow(visitor)];
assert.deepEqual(ofLocal.lines[1], ["chainBalanced", shown.unit.hand.leaf, shown.unit.identified_local + shown.unit.identified_remote]);
assert.deepEqual([ofVisitor.asked, ofVisitor.lines.slice(1)], [ofLocal.asked, ofLocal.lines.slice(1)], "a visitor is told and asks the same");

/** @type {(change: (unit: any, ballots: any) => unknown) => (answer: any) => unknown} */
const ofUnit = (change) => (answer) => change(answer.units[0], answer.ballots[0]);
/** @type {(standing: string) => (answer: any) => unknown} */
const ofLocals = (standing) => ofUnit((_, ballots) => { ballots.local = standing; });
const repeated = ofUnit((unit) => unit.collisions.push({ leaf: inSmall, first_leaf: local }));
const voided = ofUnit((unit) => unit.voided.push(local));
/** @type {[number, (answer: any) => unknown, string[]][]} */
const cases = [
  [local, ofUnit((unit) => { unit.hand = null; }), ["chainNoProtocol"]],
  [local, ofUnit((_, ballots) => { ballots.issued += 1; }), ["chainFewer", "chainCounted"]],
  [local, ofUnit((_, ballots) => { ballots.issued -= 1; }), ["chainMore", "chainCounted"]],
  [local, repeated, ["chainAdmittedAgain", "chainBalanced", "chainCounted"]],
  [visitor, repeated, ["chainBalanced", "chainCounted"]],
  [local, voided, ["chainVoided"]],
  [visitor, voided, ["chainBalanced", "chainCounted"]],
  [local, ofLocals("blocked"), ["chainBalanced", "chainBlocked"]],
  [local, ofLocals("annulled"), ["chainAnnulled"]],
  [local, ofLocals("contest-annulled"), ["chainContestAnnulled"]],
  [visitor, ofLocals("contest-annulled"), ["chainBalanced", "chainCounted"]],
  [local, ofLocals("unsealed"), ["chainBalanced", "chainUnsealed"]],
  [local, ofLocals("unopened"), ["chainBalanced", "chainUnopened"]],
  [local, ofLocals("a word of a later release"), ["chainBalanced", "chainNeedsNode"]],
];
for (const [leaf, change, keys] of cases) assert.deepEqual((await follow(leaf, change)).keys.slice(1), keys, String(change));

// A server that points to another unit's protocol, or to another kind of entry, proves nothing.
await assert.rejects(follow(local, ofUnit((unit) => { unit.hand.leaf = small.unit.hand.leaf; })), { said: "chainWrongEntry" });
await assert.rejects(follow(shown.unit.hand.leaf), { said: "chainWrongEntry" });
await assert.rejects(follow(local, ofUnit((_, ballots) => { ballots.seal = local; })), { said: "chainWrongEntry" });
// A server of an earlier release does not say who got no ballot.
await assert.rejects(follow(local, (answer) => delete answer.ballots), { said: "chainNeedsNode" });
