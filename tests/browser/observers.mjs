// @ts-check
// The browser's part of an observer coalition's count. tests/tests/observers.rs runs the guide's commands around it.
//
//   node observers.mjs CHROMIUM OUT night LINK     the coordinator, two volunteers and two typists work in the inbox
//   node observers.mjs CHROMIUM OUT site FOLDER    a reader opens the mirror's folder on a phone
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";
import { assertMasked, drawProtocol, fileThroughOutage, fileWithRevokedLink, maskFace, Phone, sendCopy, tickPhotographs } from "./inbox-phone.mjs";

/** @typedef {import("playwright-core").Page} Page */

const [executablePath, out, part, place] = process.argv.slice(2);
const PATIENCE_MS = Number(process.env.TAMGA_PATIENCE_MS ?? 180000);
/** Voters, ballots issued and valid ballots; then three candidates, "against all" and invalid ballots. */
const PROTOCOLS = {
  falsified: [900, 600, 595, 211, 322, 55, 7, 5],
  honest: [800, 500, 490, 180, 240, 60, 10, 10],
  misplaced: [700, 400, 400, 390, 5, 5, 0, 0],
  replacement: [700, 400, 395, 150, 200, 40, 5, 5],
};
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });

/** Opens an address in a browser profile of its own. @param {string} address */
async function open(address, viewport = { width: 1100, height: 900 }) {
  const page = await browser.newPage({ viewport, locale: "en" });
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(address);
  return page;
}

/** Goes to another page of the same site. @param {Page} page @param {string} path */
const visit = (page, path) => page.goto(new URL(`/en${path}`, page.url()).href);

/** Leaves a typist's waiting page, which would open the next copy by itself. @param {Page} page */
const leave = (page) => page.goto(new URL("/inbox.css", page.url()).href);

/** Presses a form's button, and waits for the next page. @param {Page} page @param {string} button */
const submit = (page, button) => Promise.all([page.waitForEvent("load"), page.click(button)]);

/** Returns a new personal link. @param {Page} coordinator @param {string} role */
async function invite(coordinator, role, name = "", phone = "", stations = "") {
  await visit(coordinator, "/people");
  await coordinator.selectOption("#role", role);
  for (const [field, text] of Object.entries({ name, phone, stations })) await coordinator.fill(`#${field}`, text);
  await submit(coordinator, "#invite");
  return coordinator.innerText(".card a.link");
}

/** Masks the next copy, and types it without seeing its figures. @param {Page} typist @param {number} station @param {number[]} figures */
async function typeNext(typist, station, figures) {
  await visit(typist, "/type");
  await maskFace(typist);
  assert.doesNotMatch(await typist.innerText("main"), new RegExp(`${station}|${figures[2]}`), "the entry is not blind");
  await typist.fill("#station", String(station));
  for (const [index, figure] of figures.entries()) await typist.fill(`#f${index}`, String(figure));
  await tickPhotographs(typist);
  await submit(typist, "#save");
  await leave(typist);
}

/** Checks the waiting photographs, and waits until the inbox has filed this many copies. @param {Page} coordinator @param {number} copies */
async function awaitFiled(coordinator, copies) {
  await visit(coordinator, "/check");
  while (await coordinator.isVisible("#check")) {
    await tickPhotographs(coordinator);
    await submit(coordinator, "#save");
  }
  await visit(coordinator, "");
  await coordinator.waitForSelector(`#filing [data-filed="${copies}"][data-photographs="${copies}"]`);
}

async function workThroughTheNight() {
  const coordinator = await open(place);
  await coordinator.waitForSelector("#coverage");
  const first = await Phone.open(browser, await invite(coordinator, "volunteer", "Токтогулова Айпери", "+996555123456", "1001"));
  const second = await Phone.open(browser, await invite(coordinator, "volunteer", "Erlan Zhumabekov", "+996700987654", "1002, 1003"));
  const typist = await open(await invite(coordinator, "typist"));
  const third = await open(await invite(coordinator, "typist"));
  for (const page of [typist, third]) {
    await page.waitForSelector("#idle");
    await leave(page);
  }

  await fileThroughOutage(first, 1001, await drawProtocol(browser, 1001, PROTOCOLS.falsified), PROTOCOLS.falsified);
  await first.close();
  await typeNext(typist, 1001, PROTOCOLS.falsified);

  // The second volunteer's link is revoked, and a new one delivers the waiting copy.
  await fileWithRevokedLink(second, 1002, await drawProtocol(browser, 1002, PROTOCOLS.honest), PROTOCOLS.honest, async () => {
    await visit(coordinator, "/people");
    coordinator.once("dialog", (dialog) => dialog.accept());
    await submit(coordinator, "#people tr:has-text('Zhumabekov') button[name=revoke]");
  });
  await second.openLink(await invite(coordinator, "volunteer", "", "", "1002, 1003"));
  await second.awaitState(1002, "delivered");
  // The typist misreads the number of voters, and a third person settles it.
  await typeNext(typist, 1002, PROTOCOLS.honest.with(0, 880));
  await visit(third, "/type");
  assert.equal(await third.locator("#settle input[name^=f]").count(), 1);
  await third.fill("#f0", "800");
  await submit(third, "#save");
  await third.close();

  // The coordinator withdraws a copy that is already filed, and its volunteer sends the right one.
  await sendCopy(second.page, 1003, await drawProtocol(browser, 1003, PROTOCOLS.misplaced), PROTOCOLS.misplaced);
  await typeNext(typist, 1003, PROTOCOLS.misplaced);
  await awaitFiled(coordinator, 3);
  await screenshot(coordinator, { path: `${out}/observers-overview.png`, fullPage: true });
  await visit(coordinator, "/copies/3");
  coordinator.once("dialog", (dialog) => dialog.accept());
  await submit(coordinator, "#set-aside");
  await awaitFiled(coordinator, 2);
  await second.file(1003, await drawProtocol(browser, 1003, PROTOCOLS.replacement), PROTOCOLS.replacement);
  await typeNext(typist, 1003, PROTOCOLS.replacement);
  await second.close();
  await awaitFiled(coordinator, 3);
}

/** Serves a folder as any web server would, and returns its address. @param {string} folder */
async function serve(folder) {
  /** @type {Record<string, string>} */
  const types = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml" };
  const server = createServer((request, response) => {
    const path = join(folder, new URL(request.url ?? "", "http://mirror").pathname);
    for (const file of [path, join(path, "index.html")]) {
      try {
        const bytes = readFileSync(file);
        return void response.setHeader("content-type", types[extname(file)] ?? "application/octet-stream").end(bytes);
      } catch {
        // The path is a folder, or does not exist.
      }
    }
    response.writeHead(404).end();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
}

async function readTheSite() {
  const page = await open(`${await serve(place)}/en/`, { width: 360, height: 640 });
  await page.waitForSelector("#unofficial");
  assert.match(await page.innerText("#coverage"), /3\s\/\s4/);
  // These totals have the replacement for station 1003, and not the withdrawn copy.
  assert.match(await page.innerText("table.ranking"), /Bekova[^]*762[^]*Asanov[^]*541/);
  await screenshot(page, { path: `${out}/observers-site.png`, fullPage: true });
  await submit(page, "#official a[href*=differences]");
  await page.waitForSelector("#unofficial");
  assert.deepEqual(await page.locator("section.difference").evaluateAll((all) => all.map(({ id }) => id)), ["station-1001"]);
  const rows = await page.locator("#station-1001 .beside tr.differs").allInnerTexts();
  assert.match(rows.join("\n"), /^[^]*Asanov[^]*211\s+411[^]*Bekova[^]*322\s+122/);
  await page.locator("#station-1001 .beside img").scrollIntoViewIfNeeded();
  await assertMasked(page, "#station-1001 .beside img");
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= 360"), "the page is wider than the phone");
  await screenshot(page, { path: `${out}/observers-differences.png`, fullPage: true });
}

mkdirSync(out, { recursive: true });
try {
  await (part === "night" ? workThroughTheNight() : readTheSite());
} catch (error) {
  for (const page of browser.contexts().flatMap((context) => context.pages())) {
    console.error(`${page.url()}\n${(await page.innerText("body", { timeout: 5000 }).catch(String)).slice(0, 1500)}\n`);
  }
  throw error;
} finally {
  await browser.close();
}
