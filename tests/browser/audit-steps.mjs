// @ts-check
// The steps that the paper audit's stories share. Each story is started as
//
//   node STORY.mjs TAMGA FOLDER CHROMIUM OUT
//
// where FOLDER is a round of `election-day --election president --manual-audit`, whose nodes are still running.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";
import { checkAccessibility } from "./keyboard.mjs";

/** @typedef {import("playwright-core").Page} Page */
/**
 * @typedef {object} Bag
 * @property {{ station: number, unit: number }} unit
 * @property {string} station the code that people type
 * @property {Record<string, number[]>} counts
 * @property {number} signatures
 * @property {string} audit_code
 */

export const [program = "", folder = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
/** @type {{ genesis: string, node: string, bags: Bag[] }} */
export const { genesis, node, bags } = JSON.parse(readFileSync(join(folder, "ballot-bags.json"), "utf8"));
const homes = { XDG_CONFIG_HOME: join(folder, "config"), XDG_CACHE_HOME: join(folder, "cache") };
const env = { ...process.env, ...homes, BROWSER: "none" };

const PASSPHRASE = "тоо суу талаа асман";
export const QUORUM = ["cec", "university", "observers-1"];
export const keyOf = (/** @type {string} */ name) => `organisations/${name}/record.key`;
export const countsOf = (/** @type {Bag} */ bag) => bag.counts["1"] ?? [];
export const sumOf = (/** @type {number[]} */ counts) => counts.reduce((sum, count) => sum + count, 0);
export const totalOf = (/** @type {Bag} */ bag) => sumOf(countsOf(bag));

/** Returns the options that name these stations by their codes. @param {number[]} stations */
export function nameStations(stations) {
  const codes = bags.filter(({ unit }) => stations.includes(unit.station)).map((bag) => bag.station);
  return [...new Set(codes)].flatMap((code) => ["--station", code]);
}

/** Runs `tamga`, checks its exit code, and returns what it printed. @param {number} code @param {string[]} words */
export function tamga(code, ...words) {
  const ran = spawnSync(program, ["--lang", "en", ...words], { cwd: folder, env, encoding: "utf8" });
  assert.equal(ran.status, code, `tamga ${words.join(" ")}\n${ran.stdout}${ran.stderr}`);
  return words.includes("--json") ? ran.stdout : ran.stdout + ran.stderr;
}

/** Returns the status of the only constituency's audit. @param {number} code the exit code to expect */
export const readAudit = (code) => JSON.parse(tamga(code, "paper-audit", "status", "demo", "--json")).paper_audit.constituencies[0];

tamga(0, "trust", "add", "demo", genesis, node);
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** @type {import("node:child_process").ChildProcess[]} */
const programs = [];
process.on("exit", () => programs.forEach((child) => child.kill()));
/** @type {string[]} */
const errors = [];

/** Opens an address in a browser window of its own. @param {string} address */
export async function openPage(address) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  // Unlike the page's own timeout, the context's also covers `page.request`.
  page.context().setDefaultTimeout(120000);
  page.on("console", (message) => { if (message.type() === "error") errors.push(message.text()); });
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(address);
  return page;
}

/** Starts a program that serves pages, and opens the address that it prints. @param {string[]} words */
export async function serve(...words) {
  const child = spawn(program, ["--lang", "en", ...words], { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
  programs.push(child);
  let text = "";
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    text += chunk;
    const address = text.match(/http:\/\/127\.0\.0\.1:\S+(?=\s)/)?.[0];
    if (address) return openPage(address);
  }
  throw new Error(`tamga ${words.join(" ")} ended: ${text}`);
}

/** Starts the console of the first organisation, with the keys of all that are named. @param {string[]} names */
export async function startConsole(...names) {
  const page = await serve("commission", "demo", "--folder", `console-${names[0]}`, ...names.flatMap((name) => ["--key", keyOf(name)]));
  await page.waitForSelector("#board [data-station]");
  return page;
}

/** Opens another page of the same program. @param {Page} page @param {string} path */
export const visit = (page, path) => page.goto(new URL(path, page.url()).href);

/** Clicks a button or link, and waits for the next page. @param {Page} page @param {string} selector */
export async function follow(page, selector) {
  await Promise.all([page.waitForEvent("load"), page.click(selector)]);
}

/** Follows a link to a file, and returns where it was saved. @param {Page} page @param {string} selector @param {string} name */
export async function download(page, selector, name) {
  const [file] = await Promise.all([page.waitForEvent("download"), page.click(selector)]);
  await file.saveAs(join(folder, name));
  return join(folder, name);
}

/** Starts a board, creates a key for each organisation, and saves the request files. @param {string} name @param {string[]} organisations */
export async function startBoard(name, organisations) {
  const page = await serve("paper-audit", "board", "demo", "--folder", name);
  await follow(page, "main a.button");
  for (const organisation of organisations) {
    await page.selectOption("#organisation", organisation);
    await page.fill("#passphrase", PASSPHRASE);
    await page.fill("#passphrase-again", PASSPHRASE);
    await follow(page, "#create");
    await download(page, `[data-organisation=${organisation}] a`, `${name}-${organisation}.request`);
  }
  return page;
}

/** Sends a form without the browser, and returns the page that it leads to. @param {Page} page @param {string} path @param {Record<string, string>} form */
export async function post(page, path, form) {
  const { origin } = new URL(page.url());
  return (await page.request.post(origin + path, { form, headers: { origin } })).text();
}

/** Checks a page's accessibility and width, and takes screenshots. @param {Page} page @param {string} name @param {number[]} widths */
export async function inspect(page, name, widths = [390, 1280]) {
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 });
    await screenshot(page, { path: join(out, `audit-${name}-${width}.png`), fullPage: true });
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is too wide at ${width}`);
  }
  await checkAccessibility(page);
}

/** Signs the console's current draft with every key that the console has. @param {Page} page */
export async function signDraft(page) {
  assert.ok(page.url().includes("/queue/"), await page.innerText("main"));
  while ((await page.locator("form.sign").count()) > 0) await follow(page, "form.sign button");
}

/** Waits until the console's current draft is in the ledger. @param {Page} page */
export const waitUntilRecorded = (page) => page.waitForSelector("#progress [data-progress=recorded]");

/** Opens a unit's form from a board's list, and checks that it starts empty. @param {Page} page @param {string} language @param {Bag} bag */
export async function openUnit(page, language, bag) {
  await visit(page, `/${language}`);
  await follow(page, `#open a[href$="/${bag.unit.station}/${bag.unit.unit}"]`);
  assert.equal(await page.locator("input[type=text][value]").count(), 0, "the form must start empty");
}

/** Fills in a board's form for intact ballots. @param {Page} page @param {number[]} counts @param {number} total @param {number} signatures */
export async function enterCounts(page, counts, total, signatures) {
  await page.check("#condition-1");
  for (const [index, count] of counts.entries()) await page.fill(`#votes-1-${index + 1}`, count ? String(count) : "");
  await page.fill("#total-1", String(total));
  await page.fill("#line", String(signatures));
}

/** Signs a board's reviewed count, and returns its finding. @param {Page} page */
export async function signCount(page) {
  await page.check("#independent");
  for (const field of await page.locator("input[type=password]").all()) await field.fill(PASSPHRASE);
  await follow(page, "#sign");
  return page.getAttribute("[data-finding]", "data-finding");
}

/**
 * Has a board count until its list is empty. It sends the forms without the browser, which is much quicker.
 * @param {Page} page @param {(bag: Bag) => number[]} count
 */
export async function countRemainingUnits(page, count) {
  for (;;) {
    const path = /id="open">.*?href="([^"]+)"/.exec(await (await page.request.get(new URL("/en", page.url()).href)).text())?.[1];
    if (!path) return;
    const bag = bags.find(({ unit }) => path.endsWith(`/${unit.station}/${unit.unit}`));
    assert.ok(bag, path);
    const votes = Object.fromEntries(count(bag).map((figure, index) => [`votes-1-${index + 1}`, String(figure)]));
    const figures = { ...votes, "total-1": String(totalOf(bag)), line: String(bag.signatures), code: bag.audit_code };
    const signatures = { independent: "yes", passphrase0: PASSPHRASE, passphrase1: PASSPHRASE };
    const confirmation = { recounted: "yes", queried: `${totalOf(bag)}-${bag.signatures}` };
    assert.match(await post(page, path, { step: "sign", condition: "1", ...figures, ...confirmation, ...signatures }), /id="recorded"/);
  }
}

/** Checks that no page has logged an error, and stops the browser and the programs. */
export async function finish() {
  assert.deepEqual(errors, []);
  await browser.close();
  programs.forEach((child) => child.kill());
}
