// @ts-check
// A complainant finds a station after a falsified correction, saves its court bundle, and verifies that in the page.
//
//   node court-story.mjs TAMGA TAMGA_NODE CHROMIUM
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { chromium } from "playwright-core";
import { KEY, rehearse } from "./rehearsed.mjs";

const [tamga = "", tamgaNode = "", executablePath = ""] = process.argv.slice(2);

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

await page.setContent(`<body style="font:40px/2 serif">PROTOCOL 0301<br>Misalova 230<br>Ulguev 100<br>Invalid 3</body>`);
mkdirSync(world.path("scans"));
writeFileSync(world.path("scans/0301.png"), await page.screenshot({ clip: { x: 0, y: 0, width: 360, height: 480 } }));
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
await browser.close();
process.exit(0);
