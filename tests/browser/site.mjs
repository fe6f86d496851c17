// @ts-check
// Checks mirrors of rules version 4 elections in Chromium. node/site/src/tests/browser.rs writes the mirrors and runs
// this script. Each page is visited once; the widths of a phone and a desktop, and the three languages, take turns.
// With TAMGA_GALLERY=1, every page is also visited in all six combinations, and screenshots are saved in OUT/site.
//
//   node site.mjs CHROMIUM MIRRORS OUT [FILTER]     FILTER is a regular expression that selects pages
import { existsSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join, normalize } from "node:path";
import { gzipSync } from "node:zlib";
import { chromium } from "playwright-core";
import { GALLERY, screenshot } from "./gallery.mjs";

const [executablePath, mirrors, out, filter = ""] = process.argv.slice(2);
const axeSource = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
const LANGUAGES = ["ky", "ru", "en"];
const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1280, height: 900 };
const FIRST_PAGE_BYTES_MAX = 30_000;
const SCREENSHOT_HEIGHT_MAX = 2600;
const WCAG = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];

/** Each page's mirror and path, and a selector for something that it must show. */
const PAGES = [
  ["president-voting", "", ".ballot a"],
  ["president-voting", "candidates/1/2", ".ballot a"],
  ["president-counting", "", ".ranking .half"],
  ["president", "", ".duel + #status[data-stage=counting]"],
  ["president", "results", ".ranking tfoot"],
  ["president", "candidates/1/1", ".badge.sure"],
  ["president", "votes/1", "th[aria-sort]"],
  ["president", "territories", ".map.placed"],
  ["president", "territories/1", ".ranking"],
  ["president", "stations/1", ".ranking .share"],
  ["president", "paper-audit", "#conclusion.good"],
  ["parliament-counting", "constituencies/1", ".causes"],
  ["parliament", "", ".country .done"],
  ["parliament", "elected", ".winners"],
  ["parliament", "closest", ".gap"],
  ["parliament", "constituencies/1", ".origin"],
  ["parliament", "candidates/1/3", ".sums tfoot"],
  ["parliament", "totals", "#holders"],
  ["runoff", "", ".rounds [aria-current]"],
  ["runoff", "stations/1", ".accounts .differs"],
  ["runoff", "irregularities", "#differences"],
  ["president", "verify", "#code"],
].filter(([mirror, path]) => new RegExp(filter).test(`${mirror}/${path}`));

/** @type {Record<string, string>} */
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml" };
let servedBytes = 0;
const server = createServer((request, response) => {
  const path = join(mirrors, normalize(decodeURIComponent((request.url ?? "/").split("?")[0])));
  if (!existsSync(path)) return void response.writeHead(404).end();
  const isFolder = statSync(path).isDirectory();
  if (isFolder && !path.endsWith("/")) return void response.writeHead(301, { location: `${request.url}/` }).end();
  const file = isFolder ? join(path, "index.html") : path;
  const body = gzipSync(readFileSync(file));
  servedBytes += body.length;
  const headers = { "content-type": TYPES[extname(file)] ?? "text/plain", "content-encoding": "gzip" };
  response.writeHead(200, headers).end(body);
});
await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(undefined)));
const origin = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });

let checks = 0;
let failures = 0;
/** @param {boolean} holds @param {string} what */
function expect(holds, what) {
  checks += 1;
  if (holds) return;
  failures += 1;
  console.log(`FAILED ${what}`);
}

/**
 * Opens a page that reports errors and third-party requests.
 * @param {import("playwright-core").BrowserContextOptions} options
 */
async function openPage(options) {
  const page = await browser.newPage(options);
  page.on("request", (request) => expect(request.url().startsWith(origin), `a request to ${request.url()}`));
  page.on("response", (response) => expect(response.status() < 400, `${response.status()} for ${response.url()}`));
  page.on("pageerror", (error) => expect(false, `${page.url()}: ${error}`));
  return page;
}

/** @param {import("playwright-core").Page} page @param {string} name */
async function checkAccessibility(page, name) {
  const options = JSON.stringify({ runOnly: WCAG, resultTypes: ["violations"] });
  /** @type {import("axe-core").AxeResults} */
  const found = await page.evaluate(`${axeSource}; axe.run(document, ${options})`);
  for (const { id, nodes } of found.violations) {
    expect(false, `${name}: ${id}: ${nodes.slice(0, 3).map((node) => node.target.join(" ")).join("; ")}`);
  }
  expect(found.passes.length > 5, `${name}: axe examined the page`);
}

/**
 * Returns each table of sums as rows of figures. A dash counts as 0, and a percentage is NaN.
 * @param {import("playwright-core").Page} page
 */
const readSums = (page) => page.locator("table.sums").evaluateAll((tables) => tables.map((table) => (
  [...table.querySelectorAll("tbody tr, tfoot tr")].map((row) => [...row.querySelectorAll("td")].map((cell) => (
    cell.textContent?.includes("%") ? NaN : Number(cell.textContent?.replace(/\D/g, ""))
  )))
)));

/** @param {import("playwright-core").Page} page @param {string} name */
async function checkSums(page, name) {
  for (const rows of await readSums(page)) {
    const totals = rows.pop() ?? [];
    totals.forEach((total, column) => {
      const sum = rows.reduce((sum, row) => sum + row[column], 0);
      expect(Number.isNaN(total) || sum === total, `${name}: column ${column} adds up to ${sum}, not ${total}`);
    });
  }
}

for (const [screen, viewport] of [PHONE, DESKTOP].entries()) {
  const page = await openPage({ viewport });
  for (const [index, [mirror, path, due]] of PAGES.entries()) {
    for (const [turn, language] of LANGUAGES.entries()) {
      const isTurn = screen === index % 2 && turn === index % LANGUAGES.length;
      if (!isTurn && !GALLERY) continue;
      const name = [mirror, path.replaceAll("/", "-") || "home", language, viewport.width].join("-");
      await page.goto(`${origin}/${mirror}/${language}/${path}`);
      const { scrollWidth, scrollHeight } = await page.evaluate(() => {
        const { scrollWidth, scrollHeight } = document.documentElement;
        return { scrollWidth, scrollHeight };
      });
      expect(scrollWidth <= viewport.width, `${name}: ${scrollWidth} px wide`);
      expect((await page.locator(due).count()) > 0, `${name}: has no ${due}`);
      await checkSums(page, name);
      const clip = { x: 0, y: 0, width: viewport.width, height: Math.min(scrollHeight, SCREENSHOT_HEIGHT_MAX) };
      await screenshot(page, { path: `${out}/site/${name}.png`, fullPage: true, clip });
      if (isTurn) await checkAccessibility(page, name);
    }
  }
  await page.close();
}

const dark = await openPage({ viewport: { width: 320, height: 640 }, colorScheme: "dark" });
for (const mirror of ["president", "parliament"]) {
  await dark.goto(`${origin}/${mirror}/ru/`);
  await checkAccessibility(dark, `${mirror} in the dark scheme`);
  expect((await dark.evaluate(() => document.documentElement.scrollWidth)) <= 320, `${mirror}: fits 320 px`);
  await screenshot(dark, { path: `${out}/site/${mirror}-dark-320.png`, fullPage: true });
}

servedBytes = 0;
const desktop = await openPage({ viewport: DESKTOP });
await desktop.goto(`${origin}/president/en/`);
const firstPageBytes = servedBytes;
expect(firstPageBytes > 5_000 && firstPageBytes <= FIRST_PAGE_BYTES_MAX, `the first page has ${firstPageBytes} bytes`);
const [talas, bishkek, batken] = await Promise.all(["Talas", "Bishkek", "Batken"].map((name) => (
  desktop.locator(".map a", { hasText: name }).boundingBox()
)));
const isArranged = talas && bishkek && batken && talas.y === bishkek.y && batken.x < talas.x && talas.x < bishkek.x;
expect(Boolean(isArranged && batken.y > talas.y), "the tiles are where the definition puts them");

// A small phone's first screen says who leads or won, and how sure that is, and has the search field.
const SMALL_PHONE = { width: 360, height: 740 };
const phone = await openPage({ viewport: SMALL_PHONE });
for (const [mirror, answer] of [["president", ".duel"], ["runoff", ".duel"], ["parliament", ".country li"]]) {
  for (const language of LANGUAGES) {
    await phone.goto(`${origin}/${mirror}/${language}/`);
    for (const part of [answer, "#status", "#q"]) {
      const box = await phone.locator(part).first().boundingBox();
      const bottom = box ? box.y + box.height : Infinity;
      expect(bottom <= SMALL_PHONE.height, `${mirror}/${language}: ${part} ends at ${bottom} px`);
    }
  }
}

// The Verify page asks for one thing.
await phone.goto(`${origin}/president/en/verify`);
expect((await phone.locator("input:visible, textarea:visible").count()) === 1, "the Verify page shows one field");
await phone.fill("#code", "ab".repeat(32));
await phone.route("**/*", (route) => {
  expect(!route.request().url().includes("abab"), "a code from the registry stays in the browser");
  return route.fulfill({ body: "" });
});
await phone.press("#code", "Enter");
await phone.waitForSelector("#own #verify-result[data-verdict]");

// Once a recount's order is cancelled, the earlier printout is in force again.
for (const [expected, code] of Object.entries(JSON.parse(readFileSync(join(mirrors, "recount/codes.json"), "utf8")))) {
  const reader = await openPage({ viewport: PHONE });
  await reader.goto(`${origin}/recount/en/paper/1/#${code}`);
  const state = await reader.getAttribute("#printed-status[data-state]", "data-state");
  expect(state === expected, `a printout is ${expected}, not ${state}`);
}

// Without scripts, a reader goes from the home page to a candidate, and sorts their stations.
const plain = await openPage({ viewport: PHONE, javaScriptEnabled: false });
await plain.goto(`${origin}/president/en/`);
await plain.locator(".ranking a", { hasText: "Bekova" }).click();
await plain.locator("[aria-labelledby=stations] thead a", { hasText: /^Votes$/ }).click();
await plain.waitForURL(/sort=votes/);
const cells = await plain.locator("[aria-labelledby=stations] tbody td:first-of-type").allTextContents();
const votes = cells.map(Number);
const isSorted = votes.every((one, index) => index === 0 || one <= votes[index - 1]);
expect(votes.length === 20 && isSorted, `sorted by votes: ${votes}`);
expect((await plain.locator("th[aria-sort=descending]").innerText()) === "Votes", "the sorted column is marked");

await browser.close();
server.close();
server.closeAllConnections();
console.log(`${checks} checks, ${failures} failed; the first page has ${firstPageBytes} bytes`);
process.exit(failures > 0 ? 1 : 0);
