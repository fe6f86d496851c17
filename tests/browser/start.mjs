// @ts-check
// Uses the start page in Chromium: verifies a receipt, a damaged one and a court bundle, audits a copy, and starts a
// station.
//
//   node start.mjs TAMGA CHROMIUM COPY DIGEST OUT [ARGUMENT…]
//
// The arguments open the page. They are `start` on Linux, and none on Windows, as after a double click.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";
import { checkTokenStaysPrivate } from "./localhost.mjs";
import { screenshot } from "./gallery.mjs";

const [tamga = "", executablePath = "", copy = "", digest = "", out = "", ...startArguments] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const cwd = mkdtempSync(join(tmpdir(), "start-"));
cpSync(copy, join(cwd, "copy"), { recursive: true });
const folders = { XDG_CONFIG_HOME: cwd, XDG_CACHE_HOME: cwd, XDG_DATA_HOME: cwd };
const env = { ...process.env, ...folders, BROWSER: "none" };
execFileSync(tamga, ["prove", "copy", "--genesis", digest, "--leaf", "3", "--out", "receipt.tamga"], { cwd, env });
execFileSync(tamga, ["bundle", "copy", "--genesis", digest, "--constituency", "1", "--out", "bundle.tamga"], { cwd, env });
const receipt = readFileSync(join(cwd, "receipt.tamga"));

// The program gets its own process group, so that the station that it starts can be stopped with it.
const program = spawn(tamga, startArguments, { cwd, env, detached: true, stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => {
  if (program.pid !== undefined && program.exitCode === null) process.kill(-program.pid, "SIGKILL");
  rmSync(cwd, { recursive: true, force: true });
});
const lines = createInterface({ input: program.stdout })[Symbol.asyncIterator]();

async function nextAddress() {
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    const address = /http:\/\/127\.0\.0\.1:\d+\/\?start=\w+/.exec(line.value);
    if (address) return address[0];
  }
  throw new Error("the program ended without printing an address");
}

const address = await nextAddress();
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 1366, height: 768 } });
const page = await context.newPage();
page.setDefaultTimeout(60000);
await page.goto(address);
const isWindows = startArguments.length === 0;
assert.equal(await page.locator("#practice").count(), isWindows ? 0 : 1, "only Linux can run the practice election");
await checkTokenStaysPrivate(page);
const home = new URL("/ru", page.url()).href;
const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** @param {string} name */
async function checkPage(name) {
  assert.deepEqual(await page.evaluate(`${axe}; axe.run().then((run) => run.violations.map((one) => one.id))`), []);
  await screenshot(page, { path: join(out, `start-${name}.png`), fullPage: true });
}

/** Submits a form and returns the exit code of its command. @param {string} button */
async function submit(button) {
  await page.click(button);
  return page.getAttribute("#output", "data-exit");
}

/** @param {Buffer} buffer */
async function verify(buffer) {
  await page.goto(home);
  await page.setInputFiles("#file", { name: "receipt.tamga", mimeType: "application/octet-stream", buffer });
  await page.fill("#file-digest", digest.replace(/(.{4})/g, "$1 "));
  return submit("#verify");
}

/** @param {string} source */
async function audit(source) {
  await page.goto(home);
  await page.fill("#source", source);
  await page.fill("#audit-digest", digest);
  return submit("#audit");
}

await page.goto(home);
await checkPage("home");
assert.equal(await verify(receipt), "0", await page.innerText("main"));
await checkPage("verified");
assert.equal(await verify(receipt.subarray(0, 200)), "2");
assert.equal(await verify(readFileSync(join(cwd, "bundle.tamga"))), "0", await page.innerText("main"));
assert.ok(await page.isVisible(".report .status") && !(await page.isVisible("#output")), "a page, not terminal output");
await checkPage("bundle");
const [saved] = await Promise.all([page.waitForEvent("download"), page.click("#save-report")]);
assert.match(readFileSync(await saved.path(), "utf8"), /<style>.*id="full-ru"/s);
await page.click("#open-report");
await page.waitForURL(/view$/);
assert.equal(await page.evaluate(`getComputedStyle(document.querySelector(".status")).borderLeftWidth`), "10px");
assert.equal(await audit('"copy"'), "0", await page.innerText("main"));
await checkPage("audited");
assert.equal(await audit("--help"), "2", "typed text must not become an option");

await page.goto(home);
await page.click("#station");
// The station opens in a window of its own, while the start page keeps reloading.
const station = await browser.newPage();
station.setDefaultTimeout(60000);
await station.goto(await nextAddress());
await station.waitForSelector("#code");

// Pressing the button again must lead to the office that is running, and not start one that fails.
// Each press has its own tab, because a result page's reload would interrupt the next navigation.
const setUp = async () => {
  const tab = await context.newPage();
  tab.setDefaultTimeout(60000);
  await tab.goto(home);
  const [result] = await Promise.all([tab.waitForRequest(/\/result\//), tab.click("#office", { noWaitAfter: true })]);
  return result.url();
};
const running = await setUp();
await nextAddress();
assert.equal(await setUp(), running);
const last = context.pages().at(-1);
assert.ok(last);
await last.waitForURL(running, { waitUntil: "commit" });
await last.waitForSelector("h1");
assert.equal(await last.locator("#output").count(), 0, "the page says that the office has stopped");
await browser.close();
process.exit(0);
