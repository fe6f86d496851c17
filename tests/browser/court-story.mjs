// @ts-check
// A complaint goes from a station's page, through a falsified correction and the clerk's typed paper, to a report that
// names the true winner. TAMGA_GALLERY=guides also takes the pictures of the court's guide.
//
//   node court-story.mjs TAMGA TAMGA_NODE CHROMIUM OUT     OUT receives the report and its PDF
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { illustrate, screenshot } from "./gallery.mjs";
import { KEY, rehearse } from "./rehearsed.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
const axe = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
mkdirSync(out, { recursive: true });

// Misalova wins by 680 to 550. Station 0301 is the second row, and a station with the code 0002 exists too.
const TABLE = `Station,Voters,Took part,Invalid,Misalova,Ulguev
0002,900,510,10,300,200
0301,700,333,3,230,100
0315,800,405,5,150,250
`;
const world = await rehearse(tamga, tamgaNode, TABLE);
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 360, height: 740 } });
context.setDefaultTimeout(60000);
const page = await context.newPage();

/** Pictures the signed paper. @param {string} background */
async function picturePaper(background) {
  const lines = ["PROTOCOL 0301", "Misalova 230", "Ulguev 100", "Invalid 3"].join("<br>");
  await page.setContent(`<body style="background:${background};font:40px/2 serif">${lines}</body>`);
  return page.screenshot({ clip: { x: 0, y: 0, width: 360, height: 480 } });
}
mkdirSync(world.path("scans"));
writeFileSync(world.path("scans/0301.png"), await picturePaper("#fff"));
writeFileSync(world.path("photograph.png"), await picturePaper("#e8e0cc"));
world.run(`protocols publish demo --scans scans --count hand --key ${KEY}`);

// ---- The commission moves 100 votes to Ulguev, who now wins.
writeFileSync(world.path("falsified.csv"), TABLE.replace("230,100", "130,200"));
world.run(`protocols publish demo falsified.csv --count hand --key ${KEY} --reason arithmetic`);

// ---- The complainant finds the station on a phone, and saves its bundle.
for (const language of ["ky", "ru", "en"]) {
  await page.goto(`${world.site}/${language}/`);
  const edges = await page.locator(".sections a").evaluateAll((links) => links.map((link) => link.getBoundingClientRect().right));
  assert.ok(edges.length > 2 && Math.max(...edges) <= 360, `${language}: the whole menu is on the screen`);
}
await page.goto(`${world.site}/en/find?q=${encodeURIComponent("№0301 УШК")}`);
assert.match(await page.innerText("h1"), /0301/);
await page.click("#bundle summary");
const [download] = await Promise.all([page.waitForEvent("download"), page.click("#bundle a")]);
assert.equal(download.suggestedFilename(), "station-0301.tamga");
await download.saveAs(world.path("station.tamga"));
const listing = JSON.parse(world.run("verify station.tamga --ledger demo --json"));
assert.deepEqual([listing.ledger.omitted_entries, listing.documents[0].pages[0].included], [[], true]);

// ---- The page verifies that file, but not one with another scan.
/** @param {Buffer} buffer */
async function verifyInPage(buffer) {
  await page.setInputFiles("#receipt-file", [{ name: "station.tamga", mimeType: "application/octet-stream", buffer }]);
  assert.equal(await page.textContent("#verify-result"), "", "choosing a file clears the verdict");
  await page.click("#verify-receipt");
  return (await page.waitForSelector("#verify-result[data-verdict]")).getAttribute("data-verdict");
}
await page.goto(`${world.site}/en/verify`);
await page.click("summary:has-text('Receipt or court bundle')");
const bundle = world.read("station.tamga");
assert.equal(await verifyInPage(bundle), "verified");
assert.match(await page.innerText("#verify-result"), /about station 0301\./);
const forged = Buffer.from(bundle);
forged.writeUInt8(forged.readUInt8(forged.length - 100) ^ 1, forged.length - 100);
assert.equal(await verifyInPage(forged), "refuted");

// ---- The clerk types the paper, with only a copy of the ledger.
world.run("download demo copy");
await page.setViewportSize({ width: 1366, height: 768 });
await page.goto(await world.serve("start"));
await page.goto(new URL("/en", page.url()).href);
await page.click("#papers");
await page.fill("[name=ledger]", "./copy");
await page.fill("[name=digest]", world.digest);
await page.fill("[name=station]", "0301");
await page.click("#continue");
for (const [label, figure] of /** @type {const} */ ([[/Misalova/, "230"], [/Ulguev/, "100"], [/invalid/i, "3"]])) {
  await page.getByLabel(label).fill(figure);
}
await page.setInputFiles("[name=pictures]", world.path("photograph.png"));
await screenshot(page, { path: `${out}/court-typing.png`, fullPage: true });
await page.click("#report");
await page.waitForSelector("#output", { state: "attached" });
assert.equal(await page.locator(".report").count(), 1, await page.innerText("main"));
const outcomes = await page.locator(".suppositions tr td:nth-child(2)").allInnerTexts();
assert.deepEqual(outcomes.map((text) => /Misalova|Ulguev/.exec(text)?.[0]).slice(0, 2), ["Ulguev", "Misalova"]);
const sheet = (await page.innerText(".report")).replaceAll("\u00a0", " ");
for (const text of ["the outcome is different", "Misalova: 0 → 1", "≠ 130", "an arithmetic error", "Scan of the protocol"]) {
  assert.ok(sheet.includes(text), `${text}: ${sheet}`);
}
await illustrate(context, page.url(), "court-paper", ".report");
const [saved] = await Promise.all([page.waitForEvent("download"), page.click("#save-report")]);
await saved.saveAs(`${out}/court-paper.html`);

// ---- The other party repeats the report from the files that it contains and names.
await page.goto(pathToFileURL(`${out}/court-paper.html`).href);
const table = (await page.getAttribute("a[download='papers.csv']", "href")) ?? "";
writeFileSync(world.path("papers.csv"), Buffer.from(table.slice(table.indexOf(",") + 1), "base64"));
writeFileSync(world.path("picture-1.png"), world.read("photograph.png"));
const command = await page.innerText("#en code:has-text('tamga protocols')");
world.run(command.replace("tamga ", "").replace("COPY", "./copy"), 1);
assert.ok(world.read("report.html").equals(readFileSync(`${out}/court-paper.html`)), "both parties get the same report");

// ---- Each language's first sheet prints on one page, and is accessible.
await page.pdf({ path: `${out}/court-paper.pdf`, preferCSSPageSize: true });
await page.evaluate(`document.querySelectorAll("section:not(.summary)").forEach((section) => section.remove())`);
const pdf = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
assert.equal(pdf.match(/\/Type \/Page\b/g)?.length, 3);
/** @type {import("axe-core").AxeResults} */
const found = await page.evaluate(`${axe}; axe.run(document, { runOnly: ["wcag2a", "wcag2aa"], resultTypes: ["violations"] })`);
assert.deepEqual(found.violations.map((violation) => `${violation.id}: ${violation.nodes[0].html}`), []);
await browser.close();
process.exit(0);
