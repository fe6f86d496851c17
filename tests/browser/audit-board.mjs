// @ts-check
// A paper audit that fails. The organisations plan it with the commands, a board counts with its
// own keys, and the commission orders the recounts in its console. audit-steps.mjs describes the arguments.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  QUORUM, bags, countRemainingUnits, countsOf, enterCounts, finish, follow, inspect, keyOf, nameStations, openUnit, readAudit, signCount,
  signDraft, startBoard, startConsole, tamga, totalOf, visit, waitUntilRecorded,
} from "./audit-steps.mjs";

/** @typedef {import("./audit-steps.mjs").Bag} Bag */

async function planAndRoll() {
  const by = QUORUM.flatMap((name) => ["--by", name]);
  const submit = ["--submit-with", ...QUORUM.map(keyOf), "--yes"];
  const plan = (/** @type {number} */ ms) => `paper-audit plan demo --out plan.cbor --roll-at ${ms}`.split(" ");
  const seed = ["paper-audit", "seed", "demo", "--out", "dice.cbor", "--dice", "31415 92653 58979 32384", ...by];
  assert.match(tamga(2, ...plan(Date.now() + 60000), "--by", "cec"), /a quorum of organisations must sign/);
  assert.match(tamga(2, ...plan(Date.now() - 1000), ...by), /give a later time/);
  assert.match(tamga(2, ...seed), /no such published plan/);

  const rollMs = Date.now() + 15000;
  console.log(tamga(0, ...plan(rollMs), ...by, ...submit));
  assert.equal(readAudit(2).decision, "awaiting-seed");
  await sleep(Math.max(0, rollMs - Date.now()));
  tamga(0, ...seed);
  for (const name of QUORUM) tamga(0, "record", "sign", "dice.cbor", "--key", keyOf(name));
  tamga(0, "record", "merge", "dice.cbor");
  tamga(0, "record", "submit", "dice.record", "demo", "--yes");
}

/** Returns the counts with some votes moved to the next position. @param {Bag} bag @param {number} votes */
function moveVotes(bag, votes) {
  const from = countsOf(bag).findIndex((count) => count >= votes);
  const to = (from + 1) % countsOf(bag).length;
  return countsOf(bag).map((count, index) => count + votes * (Number(index === to) - Number(index === from)));
}

await planAndRoll();
const BOARD = ["university", "observers-1"];
const page = await startBoard("board", BOARD);
const stations = nameStations(readAudit(2).sample.map((/** @type {Bag} */ { unit }) => unit.station));
for (const name of BOARD) {
  const assign = `paper-audit assign demo --request board-${name}.request --out assign.cbor`.split(" ");
  tamga(0, ...assign, ...stations, "--yes", "--submit-with", keyOf(name));
}
await follow(page, "#refresh");
await visit(page, "/en");
assert.equal((await fetch(`http://127.0.0.1:${new URL(page.url()).port}/en`)).status, 403, "the page must refuse a browser without the start token");
assert.equal(await page.getAttribute("#decision", "data-decision"), "count-everything");
await inspect(page, "board-list-en");
const [shown, broken] = bags.filter((bag) => totalOf(bag) >= 10);
const hidden = bags.find((bag) => totalOf(bag) > 0 && totalOf(bag) < 10);
assert.ok(shown && broken && hidden);

// Published counts: a wrong total is caught, and a real difference appears only after signing.
await openUnit(page, "ru", shown);
// One vote would be a slight difference, which the status board only lists if it threatens the outcome.
await enterCounts(page, moveVotes(shown, 2), totalOf(shown) + 1, totalOf(shown));
await follow(page, "#review");
assert.doesNotMatch(await page.innerText("#total-1-error"), /\d/);
await inspect(page, "board-form-ru");
await page.fill("#total-1", String(totalOf(shown)));
await follow(page, "#review");
assert.equal(await page.locator(".match, .mismatch").count(), 0);
await follow(page, "#sign");
assert.ok(await page.isVisible("#independent-error"));
await inspect(page, "board-review-ru");
assert.equal(await signCount(page), "differs");
await inspect(page, "board-finding-ru");

// Hidden counts: another unit's code is refused, and a miscount can be corrected before signing.
await openUnit(page, "ky", hidden);
await enterCounts(page, moveVotes(hidden, 1), totalOf(hidden), hidden.signatures);
await page.fill("#code", shown.audit_code);
await follow(page, "#review");
assert.ok(await page.isVisible("#code-error"));
await inspect(page, "board-form-ky");
await page.fill("#code", hidden.audit_code);
await follow(page, "#review");
assert.ok(await page.isVisible(".mismatch"));
await inspect(page, "board-review-ky");
await follow(page, "#edit");
await enterCounts(page, countsOf(hidden), totalOf(hidden), hidden.signatures);
await follow(page, "#review");
assert.ok(await page.isVisible(".match"));
assert.equal(await signCount(page), "matches");

await openUnit(page, "en", broken);
await page.check("#condition-3");
await follow(page, "#review");
await inspect(page, "board-review-en");
assert.equal(await signCount(page), "seals-broken");
await follow(page, "#next");
await follow(page, "#refresh");
assert.equal(await page.locator(`#open a[href$="/${broken.unit.station}/1"]`).count(), 0);
const audit = readAudit(2);
assert.equal(audit.units_counted, 3);
assert.equal(await page.locator("#open a").count(), audit.units - 3);

// The remaining bags hold the votes in the opposite order, so the audit fails.
await countRemainingUnits(page, (bag) => [...countsOf(bag)].reverse());
assert.equal(readAudit(1).decision, "not-confirmed");
const seal = "record draft seal results demo --by cec --by university --yes --out seal.cbor".split(" ");
assert.match(tamga(0, ...seal), /The paper audit has not confirmed the outcome/);
const central = await startConsole("cec");
await central.waitForSelector("#board #paper-audit[data-decision=not-confirmed]");
assert.equal(await central.getAttribute(`[data-station="${shown.unit.station}"]:visible`, "data-problem"), "audit-differs");
await inspect(central, "console-stations", [1280]);
await visit(central, "/en/next/seal/results");
assert.match(await central.innerText("#warnings"), /The paper audit has not confirmed the outcome/);
await visit(central, "/en/paper-audit");
await inspect(central, "console-failed", [1280]);
await follow(central, "#recounts");
assert.ok(await central.isChecked(`input[name=place][value="${shown.unit.station}-1"]`));
await central.fill("#number", "7");
await central.fill("#text", "Recount the units whose ballots differ.");
await inspect(central, "console-recounts", [1280]);
await follow(central, "#review");
await signDraft(central);
await waitUntilRecorded(central);
await visit(central, "/en");
assert.ok(await central.isVisible(`[data-station="${shown.unit.station}"][data-problem=protocol-missing]`));
const disputed = await central.locator("[data-problem=audit-differs]").evaluateAll((rows) => rows.map((row) => row.dataset.station));
assert.deepEqual(disputed, [String(broken.unit.station)]);
await finish();
