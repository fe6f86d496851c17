// @ts-check
// Opens the reports of `tamga analyse` in each language, on a phone and on a desktop, and checks them with axe-core.
//
//   node analyse.mjs CHROMIUM SCREENSHOTS REPORT_FOLDER...
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";

const [executablePath, screenshots, ...folders] = process.argv.slice(2);
const axeSource = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
const LANGUAGES = ["ky", "ru", "en"];
const WIDTHS = [390, 1280];

/**
 * Checks the language that the page shows.
 * @param {import("playwright-core").Page} page
 * @param {string} language
 * @param {string} name identifies the page in failure messages
 */
async function checkLanguage(page, language, name) {
  const article = page.locator("article:visible");
  assert.equal(await article.getAttribute("lang"), language, name);
  assert(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is too wide`);
  assert.doesNotMatch(await article.innerText(), /NaN|\binf\b|[{}]/, name);
  if (language !== "en") {
    assert.doesNotMatch(await article.innerText(), /\b(the|of|stations?)\b/i, `${name} has untranslated text`);
  }
  // An empty box means that a chart refers to dots that do not exist.
  for (const dots of await article.locator("use").all()) {
    const left = await dots.evaluate((use) => /** @type {SVGUseElement} */ (use).getBBox().x);
    assert(left > 0, `${name} has an empty chart`);
  }
}

/**
 * Runs all of axe-core's default rules.
 * @param {import("playwright-core").Page} page
 * @param {string} name
 */
async function checkAccessibility(page, name) {
  const options = { rules: { "target-size": { enabled: true } }, resultTypes: ["violations"] };
  /** @type {import("axe-core").AxeResults} */
  const results = await page.evaluate(`${axeSource}; axe.run(${JSON.stringify(options)})`);
  const violations = results.violations.map((rule) => `${rule.id}: ${rule.nodes[0].html}`);
  assert.deepEqual(violations, [], name);
  assert(results.passes.length > 10, `${name} was not examined`);
}

mkdirSync(screenshots, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
try {
  for (const folder of folders) {
    for (const width of WIDTHS) {
      const page = await browser.newPage({ viewport: { width, height: 900 } });
      /** @type {string[]} */
      const requests = [];
      page.on("request", (request) => requests.push(request.url()));
      await page.goto(pathToFileURL(resolve(folder, "report.html")).href);
      for (const language of LANGUAGES) {
        const name = `${basename(folder)}-${language}-${width}`;
        await page.locator(`article:visible .languages a[lang=${language}]`).press("Enter");
        await checkLanguage(page, language, name);
        await screenshot(page, { path: `${screenshots}/${name}.png`, fullPage: true });
        // The languages share their markup, so one of them for each width is enough.
        if (language === (width === WIDTHS[0] ? "ky" : "en")) await checkAccessibility(page, name);
        await page.locator("article:visible .tiles a").last().click();
        const shown = await page.locator("article:visible").getAttribute("lang");
        assert.equal(shown, language, `${name}: a link changed the language`);
      }
      if (width === WIDTHS[1]) {
        await page.emulateMedia({ colorScheme: "dark" });
        await checkAccessibility(page, `${basename(folder)} in the dark scheme`);
      }
      assert.equal(requests.length, 1, `the report loads other files: ${requests}`);
      await page.close();
    }
  }
} finally {
  await browser.close();
}
