// @ts-check
// A station that never reaches a node gets its result onto the site: first through a photograph of its printout, and then
// through a courier. It has a presidential ballot with 17 candidates, and 11 members who all sign.
//
//   node printed-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { ELECTION, country, voter } from "./country-world.mjs";
import { NODES, reservedPort, until } from "./founding.mjs";
import { GALLERY, screenshot } from "./gallery.mjs";
import { checkAccessibility, press, reads } from "./keyboard.mjs";
import { photograph, readCodes } from "./photograph.mjs";
import * as day from "./station-day.mjs";

/** @typedef {import("playwright-core").Page} Page */
const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
/** The port at which the station expects node 1. Nothing listens there until the end. */
const nodePort = Number(await reservedPort());
const HERE = 5001;
const WORK_OFFLINE = 4;
const SURNAMES = ["Абдраимов", "Жумабаев", "Кадыров", "Маматов", "Осмонов", "Сатыбалдиев", "Токтогулов", "Усенов", "Шаршеев"];
const NAMES = ["Нурбек Алмазович", "Таалай Дуйшөнович"].flatMap((name) => SURNAMES.map((surname) => `${surname} ${name}`));
const MEMBERS = NAMES.slice(-11);
const candidates = NAMES.slice(0, 17).map((name, index) =>
  `{ position = ${index + 1}, name = { ky = "${name}", ru = "${name.replace("ө", "е")}" }, sex = "man", registration = ${index + 1} }`);

/** @param {string} definition */
const edit = (definition) =>
  definition.replace("version = 6", "$&\nseats = 11").replace(/^candidate = .*$/m, `candidate = [${candidates.join(", ")}]`);
const world = await country(tamga, tamgaNode, { stations: [{ number: HERE, title: "Сары-Таш, школа", scanner: false }], edit });
const { run } = world;
/** @param {string} path */
const api = async (path) => (await fetch(`${world.url}/api/v1/${path}`)).json();

/** Starts the station from a copy of the ledger, with a node address at which nothing listens. Returns its address. */
async function startStation() {
  const here = ["--station", String(HERE)];
  const folders = MEMBERS.map((_, index) => `member-${index}`);
  await run(tamga, "key", "new", "--clear", "--class", "member", ...here, "--out", ...folders);
  await run(tamga, "key", "new", "--clear", "--class", "device", ...here, "--unit", "1", "--out", "device");
  const requests = [...folders, "device"].map((folder) => `${folder}.request`);
  await world.submit(["keys", ELECTION, ...requests, "--by", "cec", "--by", "university"], world.keys.cec, world.keys.university);
  await world.endVoting();
  const device = ["--folder", "station", "--key", "device/record.key", ...here];
  await run(tamga, "station", "card", ...device, "--out", "device.card");
  const table = ["voters.csv", "--pin-column", "pin", "--station-column", "station", "--names", "voters.csv"];
  const tagKeys = ["--registry-key", "registry.hex", "--commission-key", "commission.hex"];
  await run(tamga, "registry", "pack", ...table, "--card", "device.card", ...tagKeys, "--key", "registry/record.key", "--out", "station.pack");
  await run(tamga, "download", ELECTION, "copy");
  const members = MEMBERS.flatMap((name, index) => ["--member", `${name}=${folders[index]}/record.key`]);
  const connections = ["--genesis", world.id, "--node", `1=127.0.0.1:${nodePort}`, "--site", world.url];
  const { said } = await world.serving("--lang", "ru", "station", "run", "copy", ...device, "--pack", "station.pack", ...members, ...connections);
  return /** @type {string} */ (said.address);
}

mkdirSync(out, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** Script errors and layout problems, which are reported together at the end. @type {string[]} */
const problems = [];
/** @param {number} width */
async function newPage(width) {
  const page = await (await browser.newContext({ viewport: { width, height: 800 } })).newPage();
  page.setDefaultTimeout(90000);
  page.on("pageerror", (error) => { problems.push(`${page.url().slice(0, 80)}: ${error}`); });
  return page;
}
const desk = await newPage(1280);
const phone = await newPage(390);
const office = await newPage(1280);
process.on("uncaughtException", async (error) => {
  console.error(error, problems);
  for (const page of [desk, phone, office]) console.error(page.url().slice(0, 100), "\n", (await page.innerText("body")).slice(0, 2500));
  process.exit(1);
});

/** Checks a page's accessibility and width. The gallery gets it in three languages and two widths. @param {Page} page @param {string} name */
async function inspect(page, name) {
  await checkAccessibility(page).catch((error) => problems.push(error.message.slice(0, 900)));
  /** @param {Page} one */
  const checkWidth = async (one) => {
    if (await one.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)) problems.push(`${name} is too wide: ${one.url().slice(0, 60)}`);
  };
  await checkWidth(page);
  await screenshot(page, { path: `${out}/${name}.png`, fullPage: true });
  for (const language of GALLERY ? ["ky", "ru", "en"] : []) {
    const copy = await page.context().newPage();
    copy.setDefaultTimeout(90000);
    await copy.goto(page.url().replace(/\/(ru|en)(?=\/|$)/, `/${language}`));
    for (const width of [390, 1280]) {
      await copy.setViewportSize({ width, height: 800 });
      await checkWidth(copy);
      await screenshot(copy, { path: `${out}/${name}-${language}-${width}.png`, fullPage: true });
    }
    await copy.close();
  }
}

/** Prints the desk's page, and checks that it takes one sheet. @param {string} name */
async function expectOneSheet(name) {
  const pdf = await desk.pdf({ path: `${out}/${name}.pdf`, preferCSSPageSize: true });
  const sheets = pdf.toString("latin1").match(/\/Type\s*\/Page\b/g)?.length;
  if (sheets !== 1) problems.push(`the ${name} takes ${sheets} sheets`);
}

/** Opens a code's link on the phone, and waits for this verdict. @param {string} link @param {string} state */
async function open(link, state) {
  await phone.goto(link.replace("/ru/", "/en/"));
  await phone.waitForSelector(`#printed-status[data-state=${state}]`);
}

// The station's whole day, without a connection. Its first protocol swaps two candidates' votes.
await desk.goto(await startStation());
const home = `${new URL(desk.url()).origin}/ru`;
/** @type {day.Station} */
const station = { page: desk, passphrases: "" };
await desk.goto(`${home}/paper/protocol`);
await expectOneSheet("blank-protocol");
await day.openPolls(station);
await day.signForm(station, await day.openReport(station, WORK_OFFLINE));
for (const index of [0, 1, 2, 3]) assert.match(await day.admitVoter(station, voter(HERE, index)), /ballot/);
await day.closePolls(station);
await day.enterProtocol(station, { votes: [1, 3] });
const outdated = (await desk.getAttribute(".qr", "data-text")) ?? "";
await day.visit(station, "/protocol");
await desk.click("details:has([value=correct]) > summary");
await desk.click("form:has([value=correct]) button");
// The first member edits the earlier figures, and the second types them all.
await desk.fill("#f1-0", "3");
await desk.fill("#f1-1", "1");
await press(desk, "form[data-figures] button");
await day.typeProtocol(station, { votes: [3, 1] });
await day.signProtocol(station);
await expectOneSheet("protocol");
await inspect(desk, "printout");

// A witness photographs the printout. The ledger has never heard of the station, or of the protocol that this one corrects.
const photo = await photograph(browser, desk);
writeFileSync(`${out}/photograph.jpg`, photo);
const codes = await readCodes(photo);
assert.equal(codes.length, 1, "the photograph has one readable code");
const [link = ""] = codes;
assert.match(link, /:1:1:\d+$/);
await open(link, "missing");
await reads(phone, "Members who signed: 11.");
await reads(phone, "1. Abdraimov Nurbek Almazovich\t3", "#printed-figures");
await inspect(phone, "not-in-ledger");
await phone.click("#printed-submit button");
await phone.waitForSelector("#printed-status[data-state=inForce]");
const stationPage = `${world.url}/en/stations/${HERE}`;
const isUnresolved = async () => (await (await fetch(stationPage)).text()).includes("Unresolved: this protocol arrived");
assert.deepEqual((await api(`stations/${HERE}`)).units[0].hand.counts.slice(0, 2), [3, 1]);
if (!(await isUnresolved())) problems.push("the station's page does not call the protocol unresolved");
assert.deepEqual((await api("results")).certain[0].elected, []);

// The outdated printout shows its differences, and cannot be submitted even by hand.
await open(outdated, "other");
await reads(phone, "Figures that differ: 2.");
assert.ok(await phone.isHidden("#printed-submit"));
await inspect(phone, "other-version");
const digits = outdated.slice(outdated.lastIndexOf(":") + 1);
const body = Uint8Array.from((digits.match(/\d{1,5}/g) ?? []).flatMap((group) => (group.length === 5 ? [Number(group) >> 8, Number(group) & 255] : [Number(group)])));
assert.equal((await (await fetch(`${world.url}/api/v1/protocols`, { method: "POST", body })).json()).name, "supersedes-invalid");

// A changed signature, a cut-off text, and a protocol in two codes.
const [, start = "", rest = ""] = /^(.*):1:1:(\d+)$/.exec(link) ?? [];
await open(`${start}:1:1:${rest.slice(0, 2500)}${rest.startsWith("00000", 2500) ? "00001" : "00000"}${rest.slice(2505)}`, "forged");
await open(`${start}:1:1:${rest.slice(0, 2500)}`, "unreadable");
await open(`${start}:2:2:${rest.slice(1500)}`, "incomplete");
await phone.goto("about:blank");
await open(`${start}:1:2:${rest.slice(0, 1500)}`, "inForce");

// The commission's board asks for the scan, and so does the station's checklist.
const commission = await world.serving("--lang", "en", "commission", ELECTION, "--folder", "console", "--key", world.keys.university);
await office.goto(commission.said.address);
const board = `${new URL(office.url()).origin}/en?problem=scan-missing`;
/** Waits until the board lists this many stations without a scan. @param {number} stations */
const waitForBoard = (stations) => until(`${stations} missing scans`, async () => {
  await office.goto(board);
  const isSettled = (await office.locator(`[data-station="${HERE}"]`).count()) === stations;
  if (!isSettled) await office.waitForTimeout(2000);
  return isSettled;
});
await waitForBoard(1);
await inspect(office, "board");
await day.visit(station, "/finish");
await inspect(desk, "checklist");
await desk.click("#scan-needed a");
await desk.setInputFiles("#pages", [{ name: "photograph.jpg", mimeType: "image/jpeg", buffer: photo }]);
await desk.waitForSelector("#previews img");
await inspect(desk, "attach-scan");
await desk.click("#attach");
await desk.waitForSelector("main > p.notice:not(.bad)");

// A courier carries everything else to a console, which cannot read it.
await day.visit(station, "/finish");
await desk.click("#courier");
await until("the end of the embargo", async () => (await desk.reload(), (await desk.locator("main .waits").count()) === 0));
await inspect(desk, "courier");
const [download] = await Promise.all([desk.waitForEvent("download"), desk.click("#save")]);
for (let delivery = 0; delivery < 2; delivery += 1) {
  await office.goto(`${new URL(board).origin}/en/station-file`);
  await office.setInputFiles("#file", await download.path());
  await office.click("#deliver");
  await office.waitForSelector("#report");
  await reads(office, "The file has been delivered.");
  await reads(office, "Rejected: 0.");
}
await inspect(office, "delivered");
await until("the station's voters", async () => (await api(`stations/${HERE}`)).units[0].identified_local === 4 && !(await isUnresolved()));
await waitForBoard(0);

// The site shows the scan on demand, and its verifier tells the file from another.
await until("the scan on the site", async () => (await (await fetch(stationPage)).text()).includes("/documents/"));
assert.equal((await api(`stations/${HERE}`)).units[0].countersigned.assents, 0, "a station's own scan confirms nothing");
await phone.goto(stationPage);
const isLoaded = () => [...document.images].some((image) => image.closest(".scan") && image.naturalWidth > 0);
assert.ok(!(await phone.evaluate(isLoaded)), "the image is not loaded before it is asked for");
await phone.click(".scan summary");
await phone.waitForFunction(isLoaded);
await inspect(phone, "station");
const source = (await phone.getAttribute(".scan img", "src")) ?? "";
const published = Buffer.from(await (await fetch(`${world.url}${source}`)).arrayBuffer());
assert.deepEqual(await readCodes(published), [link], "the published scan still holds the protocol");
await phone.click(".scan a[href*='#file-']");
for (const [buffer, verdict] of /** @type {const} */ ([[Buffer.concat([published, Buffer.of(0)]), "unrecorded"], [published, "verified"]])) {
  await phone.setInputFiles("#document-file", [{ name: "scan.jpg", mimeType: "image/jpeg", buffer }]);
  await phone.click("#verify-document");
  await phone.waitForSelector(`#verify-result[data-verdict=${verdict}]`);
}
await inspect(phone, "check-file");
await office.goto(`${world.url}/en/p/${(await api(`stations/${HERE}`)).units[0].hand.code}`);
await office.waitForFunction(isLoaded);
await inspect(office, "beside-figures");

// If the site is blocked, a mirror on disk reads the same code.
await run(tamga, "mirror", world.url, "mirror", "--genesis", world.id);
await phone.goto(pathToFileURL(join(world.folder, "mirror/en/paper/index.html")).href);
await phone.fill("#printed-text", `See ${link}. Thanks`);
await phone.click("#printed-paste button");
await phone.waitForSelector("#printed-status[data-state=inForce]");
assert.ok(readFileSync(join(world.folder, `mirror/en/stations/${HERE}/index.html`), "utf8").includes('src="../../../documents/'));

// A court gets the scan inside its bundle.
await run(tamga, "bundle", ELECTION, "--station", String(HERE), "--out", "station.tamga");
await run(tamga, "verify", "station.tamga", "--genesis", world.id, "--html", "report.html");
assert.ok(readFileSync(join(world.folder, "report.html"), "utf8").includes(published.toString("base64")));

// The board asks again if a scan's record is in the ledger, but no node has its file.
for (const name of NODES) rmSync(join(world.folder, name, "data", source));
for (const node of [1, 2, 3]) assert.equal((await fetch(`http://127.0.0.1:${world.ports.get(`800${node}`)}${source}`)).status, 404);
await waitForBoard(1);

// The station connects at last and replaces the lost file. When that is lost too, a member has it sent again.
createServer((socket) => {
  const node = connect(Number(world.ports.get("8001")), "127.0.0.1").on("error", () => socket.destroy());
  socket.on("error", () => node.destroy()).pipe(node).pipe(socket);
}).listen(nodePort, "127.0.0.1");
const copies = NODES.map((name) => join(world.folder, name, "data", source));
await day.visit(station, "/finish");
await desk.click("a[href$='/finish/scan']");
await until("the upload", async () => (await desk.reload(), (await desk.locator("#resend").count()) > 0 && copies.every(existsSync)));
for (const copy of copies) rmSync(copy);
for (const node of [1, 2, 3]) assert.equal((await fetch(`http://127.0.0.1:${world.ports.get(`800${node}`)}${source}`)).status, 404);
await desk.click("#resend");
await until("the second upload", async () => copies.some(existsSync));

assert.deepEqual(problems, []);
await browser.close();
process.exit(0);
