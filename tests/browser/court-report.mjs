// @ts-check
// Checks that each summary of a court's report prints on one A4 sheet, fits a phone and a desktop, and is accessible.
//
//   node court-report.mjs CHROMIUM REPORT OUT     OUT receives the PDF and the screenshots
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";

const [executablePath, report, out] = process.argv.slice(2);
const axe = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
mkdirSync(out, { recursive: true });
copyFileSync(report, `${out}/court-report.html`);

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const page = await browser.newPage();
await page.goto(pathToFileURL(report).href);
await page.pdf({ path: `${out}/court-report.pdf`, preferCSSPageSize: true });

for (const width of [390, 1280]) {
  await page.setViewportSize({ width, height: 900 });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, "the page does not scroll sideways");
  for (const language of ["ky", "ru", "en"]) {
    const summary = page.locator(`#${language}`);
    await summary.waitFor({ state: "visible" });
    await screenshot(summary, { path: `${out}/court-report-${language}-${width}.png` });
  }
}

// The full reports are removed, so that the remaining sheets are those of the three summaries.
await page.evaluate(`document.querySelectorAll("section:not(.summary)").forEach((section) => section.remove())`);
const pdf = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
assert.equal(pdf.match(/\/Type \/Page\b/g)?.length, 3, "each summary takes one sheet");

/** @type {import("axe-core").AxeResults} */
const found = await page.evaluate(`${axe}; axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], resultTypes: ["violations"] })`);
assert.deepEqual(found.violations.map((violation) => `${violation.id}: ${violation.nodes[0].html}`), []);
assert.ok(found.passes.length > 5);
await browser.close();
