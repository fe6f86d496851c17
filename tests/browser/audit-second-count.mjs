// @ts-check
// A paper audit, from the console's plan to the public site. Two boards create their own keys, the first
// insists on a typing error, and the second puts it right. audit-steps.mjs describes the arguments.
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  QUORUM, bags, countRemainingUnits, countsOf, download, enterCounts, finish, folder, follow, inspect, keyOf, nameStations, node, openPage,
  openUnit, readAudit, signCount, signDraft, startBoard, startConsole, sumOf, tamga, totalOf, visit, waitUntilRecorded,
} from "./audit-steps.mjs";
import { workWithDailyKey } from "./daily-key.mjs";
import { until } from "./founding.mjs";

/** @typedef {import("playwright-core").Page} Page */

const DESKTOP = [1280];

/** Formats an instant as people in Bishkek type it. @param {number} ms */
const localTime = (ms) => new Date(ms + 6 * 3600000).toISOString().slice(0, 19).replace("T", " ");

// The central console holds a quorum's keys only to keep this story short. country.mjs passes drafts between consoles.
const central = await startConsole(...QUORUM);
const university = await startConsole("university");

/** Submits the central console's form with these other signers. @param {string[]} signers */
async function review(signers) {
  for (const name of signers) await central.check(`input[name=with][value=${name}]`);
  await follow(central, "#review");
}

/** @param {string} time @param {string[]} signers */
async function draftPlan(time, signers) {
  await visit(central, "/en/paper-audit/plan");
  await central.fill("#roll", time);
  await review(signers);
}

/**
 * Records a plan whose dice are rolled soon, and returns that time. On a slow machine the time may pass before the plan is
 * submitted, or before the console sees it in the ledger, so each attempt first asks whether an earlier one has succeeded.
 */
async function recordPlan() {
  for (let delayMs = 15000; delayMs < 500000; delayMs *= 2) {
    if (!tamga(2, "paper-audit", "status", "demo").includes("no paper audit has been planned")) return readAudit(2).roll_ms;
    await draftPlan(localTime(Date.now() + delayMs), QUORUM.slice(1));
    if (!central.url().includes("/queue/")) continue;
    await signDraft(central);
    await central.waitForSelector("[data-progress=recorded], [data-progress=rejected], #objection");
  }
  throw new Error(`the plan was not recorded: ${await central.innerText("main")}`);
}

/**
 * Adds a member's request file to their organisation's console, and drafts an assignment of the ticked units.
 * @param {Page} page @param {Page} board @param {string} name @param {string} organisation @param {string} units a selector
 */
async function draftAssignment(page, board, name, organisation, units) {
  await until("the console to list the units", async () => {
    await visit(page, "/en/paper-audit/boards");
    await page.setInputFiles("#requests", join(folder, `${name}-${organisation}.request`));
    await follow(page, "#add");
    return (await page.locator(units).count()) > 0;
  });
  const fingerprint = await board.innerText(`[data-organisation=${organisation}] code`);
  await page.locator("#members label", { hasText: fingerprint }).locator("input").check();
  for (const box of await page.locator(units).all()) await box.check();
  await inspect(page, `console-assign-${name}`, DESKTOP);
  await follow(page, "#review");
  assert.ok((await page.innerText("#record")).includes(fingerprint));
}

// The plan: a mistyped year and a missing quorum are questioned, and another organisation sees the local time.
await visit(central, "/en/next");
await follow(central, "#step-paper-audit a");
await follow(central, "#plan");
await inspect(central, "console-plan", DESKTOP);
await draftPlan("2072-01-26 14:00", ["university"]);
assert.match(await central.innerText("#roll-error"), /2072-01-26 14:00 \(UTC\+6\)/);
assert.match(await central.innerText("main"), /needs a quorum: 3 of the 4/);
const tomorrow = `${localTime(Date.now() + 86400000).slice(0, 10)} 14:00`;
await draftPlan(tomorrow, QUORUM.slice(1));
await visit(university, "/en/queue");
await university.setInputFiles("#file", await download(central, "#draft", "plan.cbor"));
await follow(university, "#add");
assert.ok((await university.innerText("#record")).includes(`${tomorrow} (UTC+6)`));
await inspect(university, "console-plan-signer", DESKTOP);
await follow(central, "#discard");
const fixed = ["--roll-at", tomorrow, "--sample-size", "3", "--out", "fixed.cbor", ...QUORUM.flatMap((name) => ["--by", name])];
assert.match(tamga(0, "paper-audit", "plan", "demo", ...fixed), /Risk reached[^]*fixed number of draws: 3/);
await sleep(Math.max(0, (await recordPlan()) - Date.now()));

await visit(central, "/en/paper-audit");
await follow(central, "#dice");
await central.fill("input#dice", "3141592653 5897932384");
await inspect(central, "console-dice", DESKTOP);
await review(QUORUM.slice(1));
assert.match(await central.innerText("#digits"), /31415 92653 58979 32384/);
await inspect(central, "console-dice-signer", DESKTOP);
await signDraft(central);
await waitUntilRecorded(central);

// The first board: one organisation assigns its member in its console, and the other with the command.
assert.match(tamga(2, "paper-audit", "board", "demo", "--key", keyOf("cec"), "--key", keyOf("university")), /--folder/);
const first = await startBoard("first", ["university", "observers-1"]);
await inspect(first, "board-members");
await draftAssignment(university, first, "first", "university", "input[name=unit]");
await inspect(university, "console-assign-signer", DESKTOP);
await signDraft(university);
await waitUntilRecorded(university);
await follow(first, "#refresh");
assert.equal(await first.locator("#open a").count(), 0, "one organisation alone is not a board");
await visit(university, "/en/paper-audit");
const units = await university.locator("#open [data-unit]").evaluateAll((rows) => rows.map((row) => row.dataset.unit ?? ""));
const assign = "paper-audit assign demo --request first-observers-1.request --out assign.cbor".split(" ");
assert.match(tamga(2, ...assign, "--station", "999999"), /no station has the number or code/);
assert.match(tamga(2, ...assign, "--station", "spare-1"), /not waiting for a board/);
tamga(0, ...assign, ...nameStations(units.map((unit) => parseInt(unit))), "--yes", "--submit-with", keyOf("observers-1"));
await follow(first, "#refresh");

// The slip: the page questions it twice without giving a figure away, and the board insists.
const bag = bags.find((one) => totalOf(one) >= 10 && units.includes(`${one.unit.station}-1`));
assert.ok(bag);
const mistyped = countsOf(bag).map((count, index) => (index === 2 ? count + 1000 : count));
await openUnit(first, "en", bag);
await enterCounts(first, mistyped, totalOf(bag), bag.signatures);
await follow(first, "#review");
assert.ok((await first.isVisible("#total-1-error")) && !(await first.innerText("main")).includes(String(sumOf(mistyped))));
await first.fill("#total-1", String(sumOf(mistyped)));
await follow(first, "#review");
assert.ok(await first.isVisible("#line-error"));
await inspect(first, "board-slip");
await first.check("#recounted");
await follow(first, "#review");
assert.ok(await first.isVisible("#unbalanced"));
await inspect(first, "board-slip-review");
assert.equal(await signCount(first), "impossible");
await countRemainingUnits(first, countsOf);
await visit(first, "/en");
assert.ok(await first.isVisible("#elsewhere"));
assert.notEqual(readAudit(2).decision, "confirmed");

// Another board counts that unit again, without seeing the first figures.
const second = await startBoard("second", ["cec", "university"]);
await visit(central, "/en/paper-audit");
await central.waitForSelector("#open .waits");
await inspect(central, "console-second-count", DESKTOP);
for (const [page, organisation] of /** @type {const} */ ([[central, "cec"], [university, "university"]])) {
  await draftAssignment(page, second, "second", organisation, `input[name=unit][value="${bag.unit.station}-1"]`);
  await signDraft(page);
  await waitUntilRecorded(page);
}
await follow(second, "#refresh");
await inspect(second, "board-second-list");
await openUnit(second, "en", bag);
assert.ok((await second.isVisible("#second")) && !(await second.innerText("main")).includes(String(mistyped[2])));
await enterCounts(second, countsOf(bag), totalOf(bag), bag.signatures);
await follow(second, "#review");
assert.equal(await signCount(second), "matches");

const audit = readAudit(0);
const sampled = audit.sample.find((/** @type {{ unit: { station: number } }} */ one) => one.unit.station === bag.unit.station);
assert.deepEqual([sampled.count.finding, sampled.other_count.finding], ["matches", "differs"]);
await visit(central, "/en/next");
await central.waitForSelector("#step-paper-audit.done");
await inspect(central, "console-next", DESKTOP);
const site = await openPage(`${node}/en`);
await until("the site's banner", async () => {
  await site.reload();
  return site.isVisible('.note:has-text("The paper ballots confirm the audited outcome.") a[href$=paper-audit]');
});
// The demo's stations make mistakes, but only a disputed result keeps the banner from being green.
const { doubtful } = await (await fetch(`${node}/api/v1/results`)).json();
assert.equal(await site.isVisible(".note.good a[href$=paper-audit]"), doubtful.length === 0);
await workWithDailyKey(central);
await finish();
