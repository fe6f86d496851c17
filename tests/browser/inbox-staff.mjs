// @ts-check
// A coordinator and two typists settle a dispute and move a copy, and axe-core checks each of their pages. A volunteer
// asks for help, and their phone repairs a restored inbox.
// Usage: node inbox-staff.mjs TAMGA CHROMIUM FOLDER PICTURES, where FOLDER has stations.csv and candidates.csv.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { drawProtocol, sendCopy, tickPhotographs } from "./inbox-phone.mjs";

/** @typedef {import("playwright-core").Page} Page */

const [tamga, executablePath, cwd, pictures] = process.argv.slice(2);
const axe = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
const PEOPLE = "Name;Phone;Assigned stations;Role\nAigul;+996 555 123456;1001,1002;\nNurlan;;;typist\nBermet;;;typist\n";
const FIGURES = [900, 501, 500, 300, 190, 10, 1];

const line = "--json inbox start inbox --stations stations.csv --candidates candidates.csv --day 2025-01-26 --rule kyrgyz-law --sample 2 --encoding windows-1251";
/** @type {import("node:child_process").ChildProcess} */
let inbox;
process.on("exit", () => inbox.kill());

/** Starts the inbox, and returns what it prints. @param {string} address */
async function start(address) {
  const { stdout } = (inbox = spawn(tamga, [...line.split(" "), "--listen", address], { cwd, stdio: ["ignore", "pipe", "inherit"] }));
  let printed = "";
  for await (const chunk of stdout) if ((printed += chunk).endsWith("\n}\n")) break;
  return JSON.parse(printed);
}

const stop = () => Promise.all([once(inbox, "exit"), inbox.kill()]);
const { url, address, coordinator_link: coordinatorLink } = await start("127.0.0.1:0");
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });

/** Opens a link in a browser profile of its own. @param {string} link @param {string} selector */
async function open(link, selector, options = {}) {
  const page = await browser.newPage({ locale: "en", viewport: { width: 1366, height: 680 }, ...options });
  page.setDefaultTimeout(120000);
  page.on("pageerror", (error) => assert.fail(error));
  await page.goto(link, { waitUntil: "commit" });
  await page.waitForSelector(selector);
  return page;
}

/** Waits for a page, and checks its accessibility. @param {Page} page @param {string} selector @param {string} name */
async function check(page, selector, name) {
  await page.waitForSelector(selector);
  await page.waitForLoadState();
  if (process.env.TAMGA_GALLERY === "1") await page.screenshot({ path: join(pictures, `inbox-${name}.png`), fullPage: true });
  /** @type {import("axe-core").AxeResults} */
  const { violations } = await page.evaluate(`${axe}; axe.run({ runOnly: ["wcag2a", "wcag2aa"] })`);
  assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), [], name);
}

/** Types a whole protocol with the keyboard alone. @param {Page} page @param {number[]} numbers */
async function typeEntry(page, numbers) {
  await page.waitForSelector("#station:focus");
  await page.waitForLoadState();
  await page.keyboard.type(numbers.map((number) => `${number}\n`).join(""));
  assert.ok((await tickPhotographs(page)) > 1, "the box was ticked before the photograph's bottom was seen");
  await page.keyboard.type("\n\n");
}

const coordinator = await open(coordinatorLink, "#coverage");
await coordinator.click("text=People and links");
await coordinator.setInputFiles("#table", { name: "people.csv", mimeType: "text/csv", buffer: Buffer.from(PEOPLE) });
await coordinator.click("#invite-table");
// An unknown heading is corrected without choosing the file again.
await check(coordinator, "#table-error:has-text('Assigned stations')", "columns");
await coordinator.selectOption("#table-column-3", { label: "station" });
await coordinator.click("#check-table");
await coordinator.waitForSelector("#table-column-3:has-text('station (as it is)')");
await coordinator.click("#invite-table");
await check(coordinator, ".card", "cards");
const links = await coordinator.locator(".card a.link").allTextContents();
await coordinator.click("text=Whom to call");
await check(coordinator, "#calls a[href='tel:+996555123456']", "calls");

// The typist's page opens the copy by itself. The volunteer has swapped two digits, and kept the sum right.
const second = await open(links[1], "#idle");
const volunteer = await open(links[0], "#ready");
cpSync(join(cwd, "inbox"), join(cwd, "backup"), { recursive: true });
await sendCopy(volunteer, 1001, await drawProtocol(browser, 1001, FIGURES), [900, 501, 500, 309, 181, 10, 1]);
await check(second, "#entry", "entry");
await second.fill("#f0", "900");
await second.click("#mask");
await second.waitForSelector("#save[data-next]:enabled");
for (let turn = 0; turn < 2; turn++) await second.click(".rotate");
await check(second, "canvas", "mask");
await second.click("#save");
await second.waitForURL(/type/);
assert.equal(await second.inputValue("#f0"), "900", "masking has discarded a typed figure");
await second.fill("#f0", "");
await second.focus("#station");
await typeEntry(second, [1001, ...FIGURES]);
await second.waitForSelector("#idle");
await coordinator.click("text=Type copies");
await check(coordinator, "#settle #f3:focus", "dispute");
await coordinator.keyboard.type("300\n190\n\n");
await coordinator.waitForSelector("#idle");
await coordinator.click("text=Overview");

// The next photograph is of another station than the volunteer says.
await sendCopy(volunteer, 1003, await drawProtocol(browser, 1002, FIGURES), FIGURES);
await typeEntry(second, [1002, ...FIGURES]);
await check(second, "#move", "move");
await second.click("#move");
await second.waitForSelector("#idle");
await typeEntry(await open(links[2], "#entry"), [1002, ...FIGURES]);
await check(coordinator, "#coverage[data-confirmed='2']", "overview");
assert.deepEqual(await coordinator.locator("td.votes").allTextContents(), ["600", "380", "20", "2"]);
await coordinator.goto(`${url}/en/copies/1`);
await check(coordinator, "mark", "copy");
await coordinator.click("text=Check photographs");
await check(coordinator, "#check", "check");

// A call for help names the station of the last copy, although the form has moved on to the volunteer's other one.
await volunteer.reload();
await volunteer.click("#help");
assert.equal(await volunteer.inputValue("#station"), "1002");
await volunteer.waitForSelector("#help-status[data-status=delivered]:has-text('Station 1003')");
await coordinator.click("#alerts .request:has-text('Aigul'):has-text('1003') [value=seen]");
await volunteer.setViewportSize({ width: 360, height: 640 });
await check(volunteer, "#help-status[data-status=seen]", "phone");
// A station that the volunteer has typed stays, and one that does not exist is not replaced by another.
await volunteer.fill("#signal-station", "9999");
await volunteer.fill("#station", "1003");
await volunteer.click("#arrived");
await volunteer.waitForSelector("#arrived-status[data-status=delivered]:has-text('No station is named')");
assert.equal(await volunteer.inputValue("#signal-station"), "9999");
const messenger = await open(links[0], "body[data-link=active] #messenger", { userAgent: "Mozilla/5.0 (Linux; Android 13; wv) Chrome/120" });
await messenger.evaluate("navigator.serviceWorker.ready.then(() => 0)");
assert.deepEqual([messenger.url(), await messenger.inputValue("#own-link"), await messenger.isVisible("#ready")], [links[0], links[0], false]);
await messenger.close();

await coordinator.click("text=People and links");
coordinator.once("dialog", (dialog) => void dialog.accept());
await coordinator.click("button[name=revoke][value='3']");
await check(coordinator, "#people td:text-is('Revoked')", "people");
await check(second, "#sign-in", "revoked");

await stop();
rmSync(join(cwd, "inbox"), { recursive: true });
cpSync(join(cwd, "backup"), join(cwd, "inbox"), { recursive: true });
await start(address);
await volunteer.reload();
await coordinator.click("text=Overview");
await coordinator.waitForSelector("#coverage:has-text('received: 2 of 3')");

// Neither link works from the history afterwards.
await coordinator.click("#reminder a");
await coordinator.click("#make-code");
const code = await coordinator.innerText("#code");
await coordinator.reload();
await coordinator.waitForSelector("#unchanged");
await coordinator.click("nav >> text=Sign out");
await coordinator.click("#sign-out");
for (const [token, outcome] of [[coordinatorLink, "[role=alert]"], [code, "#alerts :text('Aigul')"]]) {
  await coordinator.fill("#token", token);
  await coordinator.click("#sign-in button");
  await coordinator.waitForSelector(outcome);
}
volunteer.once("dialog", (dialog) => void dialog.accept());
await volunteer.click("#forget");
await volunteer.waitForURL("about:blank");
await open(links[0], "body[data-link=revoked]");
await browser.close();
await stop();
