// @ts-check
// A clerk tests a paper on the README's rehearsal, after a falsified correction, and prints the report in each
// language. TAMGA_GALLERY=guides also takes the pictures of the court's guide.
//
//   node court-paper.mjs TAMGA TAMGA_NODE CHROMIUM OUT     OUT receives the report and its PDFs
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { illustrate, screenshot } from "./gallery.mjs";
import { KEY, rehearse } from "./rehearsed.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
const axe = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
mkdirSync(out, { recursive: true });

// Misalova has a majority. Every district has a station 4.
const TABLE = readFileSync(new URL("../../client/data/samples/results.csv", import.meta.url), "utf8");
const world = await rehearse(tamga, tamgaNode, TABLE);
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 1366, height: 768 } });
context.setDefaultTimeout(60000);
const page = await context.newPage();

/** Pictures the signed paper. @param {string} background */
async function picturePaper(background) {
  const lines = ["PROTOCOL North/4", "Misalova 817", "Ulguev 323", "Primerov 131", "Invalid 15"].join("<br>");
  await page.setContent(`<body style="background:${background};font:32px/2.6 serif">${lines}</body>`);
  return page.screenshot({ clip: { x: 0, y: 0, width: 360, height: 480 } });
}
mkdirSync(world.path("scans"));
writeFileSync(world.path("scans/North-4.png"), await picturePaper("#fff"));
writeFileSync(world.path("picture-1.png"), await picturePaper("#e8e0cc"));
world.run(`protocols publish demo --scans scans --count hand --key ${KEY}`);

// ---- The commission moves 500 votes to Ulguev, which forces a second round.
writeFileSync(world.path("falsified.csv"), TABLE.replace("817,323", "317,823"));
world.run(`protocols publish demo falsified.csv --count hand --key ${KEY} --reason arithmetic`);
world.run("download demo copy");

// ---- The clerk finds the station, with only a copy of the ledger.
await page.goto(await world.serve("start"));
await page.goto(new URL("/en", page.url()).href);
await page.click("#papers");
await page.fill("[name=ledger]", "./copy");
await page.fill("[name=digest]", world.digest);
await page.fill("[name=station]", "№ 4");
await page.click("#continue");
assert.match(await page.innerText("[role=alert]"), /several stations.*North\/4/);
await page.fill("[name=station]", "North/4");
await page.click("#continue");
await page.click("#report");
assert.match(await page.innerText("[role=alert]"), /at least one figure/);

// ---- The figures survive a typing error, and a change of language.
const FIGURES = ["2012", "1286", "817", "323", "131", "15"];
const listFigures = () => page.locator("[name^=figure-]").evaluateAll((all) => all.map((one) => one.getAttribute("value")));
const typed = FIGURES.with(2, "8l7");
for (const [index, figure] of typed.entries()) await page.fill(`[name=figure-${index}]`, figure);
await page.click("#report");
await page.waitForSelector("[name=figure-2][aria-invalid]");
assert.deepEqual(await listFigures(), typed);
await page.getByLabel(/Misalova/).fill("8170");
for (const language of ["ky", "en"]) {
  await page.click(`nav.languages [lang=${language}]`);
  await page.waitForSelector(`html[lang=${language}]`);
  assert.deepEqual(await listFigures(), FIGURES.with(2, "8170"));
}

/** Makes the report, and returns its first sheet. */
async function makeReport() {
  await page.setInputFiles("[name=pictures]", world.path("picture-1.png"));
  await page.click("#report");
  await page.waitForSelector("#output", { state: "attached" });
  assert.equal(await page.locator(".report").count(), 1, await page.innerText("main"));
  return (await page.innerText(".report")).replaceAll("\u00a0", " ");
}
await makeReport();
assert.match(await page.innerText(".report .status"), /impossible[^]*8.?639[^]*1.?286/);
await page.click("#change-figures");
await page.getByLabel(/Misalova/).fill("817");
await screenshot(page, { path: `${out}/court-typing.png`, fullPage: true });
const sheet = await makeReport();
const [published, supposed] = await page.locator(".suppositions tr td:nth-child(2)").allInnerTexts();
assert.ok(world.run("results demo").includes(`\n  ${published}\n`), `"tamga results" says the same: ${published}`);
assert.match(`${published} | ${supposed}`, /^Second round.*disputed.* \| Elected: Misalova$/);
for (const text of ["the outcome is different", "Misalova: 0 → 1", "≠ 317", "an arithmetic error", "Scan of the protocol"]) {
  assert.ok(sheet.includes(text), `${text}: ${sheet}`);
}
const result = page.url();
await illustrate(context, result, "court-paper", ".report");
const [saved] = await Promise.all([page.waitForEvent("download"), page.click("#save-report")]);
await saved.saveAs(`${out}/court-paper.html`);

// ---- The page for printing has one language, and its first sheet has the totals and the photograph.
for (const language of ["ky", "ru", "en"]) {
  await page.goto(result.replace("/en/", `/${language}/`));
  await page.click("#open-report");
  await page.waitForURL(/view$/);
  await page.emulateMedia({ media: "print" });
  const languages = await page.locator("[lang]").evaluateAll((all) => all.map((one) => one.getAttribute("lang")));
  assert.deepEqual([...new Set(languages)], [language]);
  const photograph = page.locator(".summary .thumbnail:has-text('picture-1.png') img");
  assert.equal(await photograph.evaluate((image) => image instanceof HTMLImageElement && image.naturalWidth), 360);
  assert.match(await page.innerText(".summary .totals"), /4.?454\s+4.?954/);
  await page.pdf({ path: `${out}/court-paper.${language}.pdf`, preferCSSPageSize: true });
  await page.evaluate(`document.querySelectorAll("section:not(.summary)").forEach((section) => section.remove())`);
  const pdf = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
  assert.equal(pdf.match(/\/Type \/Page\b/g)?.length, 1, `${language}: the first sheet fits one page`);
  assert.match(pdf, /\/Subtype \/Image/, `${language}: the first sheet has the pictures`);
  await page.emulateMedia({ media: null });
}

// ---- The other party repeats the report from the files that it contains and names, and from a later copy.
await page.goto(pathToFileURL(`${out}/court-paper.html`).href);
const table = (await page.getAttribute("a[download='papers.csv']", "href")) ?? "";
writeFileSync(world.path("papers.csv"), Buffer.from(table.slice(table.indexOf(",") + 1), "base64"));
writeFileSync(world.path("later.csv"), TABLE.replace("817,323", "816,324"));
world.run(`protocols publish demo later.csv --count hand --key ${KEY} --reason arithmetic`);
world.run("download demo later");
const command = await page.innerText("code:has-text('tamga protocols')");
assert.match(world.run(command.replace("tamga ", "").replace("COPY", "./later"), 1), /^DIFFERS\n/);
assert.ok(world.read("report.html").equals(readFileSync(`${out}/court-paper.html`)), "both parties get the same report");

/** @type {import("axe-core").AxeResults} */
const found = await page.evaluate(`${axe}; axe.run(document, { runOnly: ["wcag2a", "wcag2aa"], resultTypes: ["violations"] })`);
assert.deepEqual(found.violations.map((violation) => `${violation.id}: ${violation.nodes[0].html}`), []);
await browser.close();
process.exit(0);
