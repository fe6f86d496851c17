// @ts-check
// Runs a paper audit on a simulated election: plans it with the commands, then counts units on the board's page.
//
//   node audit-board.mjs TAMGA FOLDER CHROMIUM OUT
//
// FOLDER is a round of `election-day --election president --manual-audit`, whose nodes are still running.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";

/**
 * @typedef {object} Bag
 * @property {{ station: number }} unit
 * @property {Record<string, number[]>} counts
 * @property {number} signatures
 * @property {string} audit_code
 */

const [program = "", folder = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
/** @type {{ genesis: string, node: string, bags: Bag[] }} */
const { genesis, node, bags } = JSON.parse(readFileSync(join(folder, "ballot-bags.json"), "utf8"));
const axeSource = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
const homes = { XDG_CONFIG_HOME: join(folder, "config"), XDG_CACHE_HOME: join(folder, "cache") };
const env = { ...process.env, ...homes, BROWSER: "none" };
const AXE_RULES = JSON.stringify(["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]);
const QUORUM = ["cec", "university", "observers-1"];
const keyOf = (/** @type {string} */ name) => `organisations/${name}/record.key`;

/** Runs `tamga`, checks its exit code, and returns what it printed. @param {number} code @param {string[]} words */
function tamga(code, ...words) {
  const ran = spawnSync(program, ["--lang", "en", ...words], { cwd: folder, env, encoding: "utf8" });
  assert.equal(ran.status, code, `tamga ${words.join(" ")}\n${ran.stdout}${ran.stderr}`);
  return code === 2 && !words.includes("--json") ? ran.stdout + ran.stderr : ran.stdout;
}

const readAudit = () => JSON.parse(tamga(2, "paper-audit", "status", "demo", "--json")).paper_audit.constituencies[0];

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
  assert.equal(readAudit().decision, "awaiting-seed");
  await sleep(Math.max(0, rollMs - Date.now()));
  tamga(0, ...seed);
  for (const name of QUORUM) tamga(0, "record", "sign", "dice.cbor", "--key", keyOf(name));
  tamga(0, "record", "merge", "dice.cbor");
  tamga(0, "record", "submit", "dice.record", "demo", "--yes");
}

/** Returns the address that the board's program prints. @param {import("node:stream").Readable} stdout */
async function readAddress(stdout) {
  let text = "";
  for await (const chunk of stdout.iterator({ destroyOnReturn: false })) {
    text += chunk;
    const address = text.match(/http:\/\/127\.0\.0\.1:\S+(?=\s)/)?.[0];
    if (address) return address;
  }
  throw new Error(`the board's program ended: ${text}`);
}

tamga(0, "trust", "add", "demo", genesis, node);
await planAndRoll();
assert.match(tamga(2, "paper-audit", "board", "demo", "--key", keyOf("cec"), "--key", keyOf("cec")), /two different/);
const keys = ["--key", keyOf("university"), "--key", keyOf("observers-1")];
const command = ["--lang", "en", "paper-audit", "board", "demo", ...keys];
const board = spawn(program, command, { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => board.kill());
const address = await readAddress(board.stdout);
const origin = new URL(address).origin;
assert.equal((await fetch(`${origin}/en`)).status, 403, "the page must refuse a browser without the start token");

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
page.setDefaultTimeout(90000);
/** @type {string[]} */
const errors = [];
page.on("console", (message) => { if (message.type() === "error") errors.push(message.text()); });
page.on("pageerror", (error) => errors.push(String(error)));

/** Checks the page's accessibility, and takes screenshots on a phone and a desktop. @param {string} name */
async function inspect(name) {
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    const fits = await page.evaluate("document.documentElement.scrollWidth <= innerWidth");
    assert.ok(fits, `${name} is too wide at ${width}`);
    await screenshot(page, { path: join(out, `audit-board-${name}-${width}.png`), fullPage: true });
  }
  /** @type {{ violations: unknown[] }} */
  const found = await page.evaluate(`${axeSource}; axe.run(document, { runOnly: ${AXE_RULES}, resultTypes: ["violations"] })`);
  assert.deepEqual(found.violations, [], name);
}

/** Clicks a button or link, and waits for the next page. @param {string} selector */
async function follow(selector) {
  await Promise.all([page.waitForEvent("load"), page.click(selector)]);
}

/**
 * Opens a unit's form from the list, and checks that it gives no figure away.
 * @param {string} language @param {Bag} bag
 */
async function openUnit(language, bag) {
  await page.goto(`${origin}/${language}`);
  await follow(`#open a[href$="/${bag.unit.station}/1"]`);
  assert.equal(await page.locator("input[type=text][value]").count(), 0, "the form must start empty");
}

/** @param {number[]} counts @param {number} total */
async function enterCounts(counts, total) {
  for (const [index, count] of counts.entries()) {
    const field = `#votes-1-${index + 1}`;
    if (count > 0 || (await page.inputValue(field))) await page.fill(field, count ? String(count) : "");
  }
  await page.fill("#total-1", String(total));
}

/** Signs the reviewed count, and returns its finding. */
async function sign() {
  await page.check("#independent");
  await follow("#sign");
  return page.getAttribute("[data-finding]", "data-finding");
}

const countsOf = (/** @type {Bag} */ bag) => bag.counts["1"] ?? [];
const totalOf = (/** @type {Bag} */ bag) => countsOf(bag).reduce((sum, count) => sum + count, 0);

/** Returns the counts with one vote moved to the next position. @param {Bag} bag */
function moveOneVote(bag) {
  const from = countsOf(bag).findIndex((count) => count > 0);
  const to = (from + 1) % countsOf(bag).length;
  return countsOf(bag).map((count, index) => count - Number(index === from) + Number(index === to));
}

await page.goto(address);
assert.equal(await page.getAttribute("#decision", "data-decision"), "count-everything");
await inspect("list-en");
const [shown, broken] = bags.filter((bag) => totalOf(bag) >= 10);
const hidden = bags.find((bag) => totalOf(bag) > 0 && totalOf(bag) < 10);
assert.ok(shown && broken && hidden);

// Published counts: a wrong total is caught, and a real difference appears only after signing.
await openUnit("ru", shown);
await page.check("#condition-1");
await enterCounts(moveOneVote(shown), totalOf(shown) + 1);
await page.fill("#line", String(shown.signatures));
await follow("#review");
assert.match(await page.innerText("#total-1-error"), new RegExp(String(totalOf(shown))));
await inspect("form-ru");
await page.fill("#total-1", String(totalOf(shown)));
await follow("#review");
assert.equal(await page.locator(".match, .mismatch").count(), 0);
await follow("#sign");
assert.ok(await page.isVisible("#independent-error"));
await inspect("review-ru");
assert.equal(await sign(), "differs");
await inspect("finding-ru");

// Hidden counts: another unit's code is refused, and a miscount can be corrected before signing.
await openUnit("ky", hidden);
await page.check("#condition-1");
await enterCounts(moveOneVote(hidden), totalOf(hidden));
await page.fill("#line", String(hidden.signatures));
await page.fill("#code", shown.audit_code);
await follow("#review");
assert.ok(await page.isVisible("#code-error"));
await inspect("form-ky");
await page.fill("#code", hidden.audit_code);
await follow("#review");
assert.ok(await page.isVisible(".mismatch"));
await inspect("review-ky");
await follow("#edit");
await enterCounts(countsOf(hidden), totalOf(hidden));
await follow("#review");
assert.ok(await page.isVisible(".match"));
assert.equal(await sign(), "matches");

await openUnit("en", broken);
await page.check("#condition-3");
await follow("#review");
await inspect("review-en");
assert.equal(await sign(), "seals-broken");
await follow("#next");
await follow("#refresh");
assert.equal(await page.locator(`#open a[href$="/${broken.unit.station}/1"]`).count(), 0);

const audit = readAudit();
assert.equal(audit.units_counted, 3);
assert.equal(await page.locator("#open a").count(), audit.units - 3);
assert.deepEqual(errors, []);
await browser.close();
board.kill();
