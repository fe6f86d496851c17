// @ts-check
// A station enrols a spare computer. Desk 1 breaks while it is offline, the spare takes over without a connection, and
// desk 1 later returns with its unsent voter. client/apps/station/tests/station/spare.rs has the other cases.
//
//   node spare-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { DISTRICT, ELECTION, country, voter } from "./country-world.mjs";
import {
  enrolStation, openStation, readFormCode, typeNewPassphrase, typeSheet, unlockStation, waitForDesk,
} from "./enrolment.mjs";
import { until } from "./founding.mjs";
import { screenshot } from "./gallery.mjs";
import { checkAccessibility, expect, fill, go, press } from "./keyboard.mjs";
import * as day from "./station-day.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
const HERE = 5001;
const OFFLINE_START_PHASE = 4;
const OFFLINE_END_PHASE = 5;
const PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч"];
const UNLOCKS_SPARE = "ай күн жылдыз төрт";

const world = await country(tamga, tamgaNode, {
  stations: [{ number: HERE, title: "Сары-Таш, школа", scanner: false }],
  edit: (definition) => definition.replace("version = 6", "$&\nseats = 4\ndesks = 2"),
});
const registry = await world.startRegistry({ isSigned: true });
await world.serving("enrolment", "serve", ELECTION, "--folder", "enrolment", "--registry", registry);
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--territory", String(DISTRICT), "--out", "district.access");
/** Runs a command as the territorial commission. @param {string[]} words */
const commission = async (...words) => JSON.parse(await world.run(tamga, "--json", "enrolment", ...words, "--access", "district.access"));
const members = ["Асанова Айгүл,chair", "Беков Нурлан,secretary", "Исаков Данияр,", "Осмонова Бермет,"];
writeFileSync(join(world.folder, "members.csv"), ["station,name,role", ...members.map((row) => `${HERE},${row}`), ""].join("\n"));
await commission("import", "members.csv");
const [sheet] = (await commission("sheets", "--out", "sheets.html")).sheets;
const readUnit = async () => (await (await fetch(`${world.url}/api/v1/stations/${HERE}`)).json()).units[0];

mkdirSync(out, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** @param {string} folder */
async function startComputer(folder) {
  const { child, said } = await world.serving("station", "--folder", folder, "--no-browser");
  const page = await (await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "ru" })).newPage();
  page.setDefaultTimeout(90000);
  return { child, page, url: /** @type {string} */ (said.address), passphrases: PASSPHRASES, skipsInspection: true };
}
/** @param {day.Station} station @param {string} name */
async function inspect({ page }, name) {
  await checkAccessibility(page);
  await screenshot(page, { path: join(out, `spare-${name}.png`), fullPage: true });
}
/** @param {day.Station} station @param {number} index @param {string} expected */
async function expectAnswer(station, index, expected) {
  const answer = await day.admitVoter(station, voter(HERE, index));
  expect(answer === expected, `voter ${index} got "${answer}" instead of "${expected}"`);
}
/** Saves a file on one computer, and reads it on the other. @param {day.Station} from @param {string} button @param {day.Station} to */
async function carryFile(from, button, to) {
  const [file] = await Promise.all([from.page.waitForEvent("download"), from.page.click(button)]);
  await to.page.setInputFiles("#file", await file.path());
  await press(to.page, "form:has(#file) button");
}

console.log("both computers enrol, and the members prepare the spare");
let first = await startComputer("first");
let spare = await startComputer("spare");
const firstForm = await enrolStation(first.page, { url: first.url, sheet, passphrases: [...PASSPHRASES, null] });
await openStation(spare.page, spare.url);
await spare.page.selectOption("#unit", "desk2");
await typeSheet(spare.page, sheet);
await press(spare.page, "#confirm-election");
await typeNewPassphrase(spare.page, UNLOCKS_SPARE);
await go(spare.page);
await press(spare.page, "#send");
writeFileSync(join(world.folder, "forms.txt"), `${firstForm}\n${await readFormCode(spare.page)}`);
await until("the requests", async () => (await commission("status")).stations[0].waiting_requests === 2);
await commission("approve", ELECTION, "--forms", "forms.txt", "--key", world.keys.district, "--key", world.keys.university);
await waitForDesk(first.page);
await spare.page.waitForSelector("#number");
await day.visit(spare, "/spare");
await until("the spare's voter list", async () => {
  await spare.page.reload();
  return (await spare.page.locator(".notice.bad").count()) === 0;
});
await inspect(spare, "code");
await day.visit(first, "/desks");
await press(first.page, 'main a[href="/ru/spare"]');
await fill(first.page, "#code", await spare.page.innerText("#spare-code"));
for (const [index, passphrase] of PASSPHRASES.entries()) await fill(first.page, `#passphrase${index}-write`, passphrase);
await inspect(first, "file");
await carryFile(first, "#write button", spare);
await spare.page.waitForSelector("#spare-ready");
expect((await first.page.inputValue("#passphrase0-write")) === "", "a passphrase stays on the page");
await world.kill(spare.child);

console.log("desk 1 loses its connection, and then breaks");
await day.openPolls(first, { equipment: "PC-1" });
await expectAnswer(first, 0, "ballot");
await Promise.all(world.nodes.map(world.kill));
await day.signForm(first, await day.openReport(first, OFFLINE_START_PHASE));
await expectAnswer(first, 1, "ballot");
await world.kill(first.child);

console.log("a thief cannot unlock the spare, and the one member who can does not get it to take over");
spare = await startComputer("spare");
await unlockStation(spare.page, { url: spare.url, member: 0, passphrase: "башка бирөөнүн сөзү" });
await spare.page.waitForSelector("#passphrase-error");
await unlockStation(spare.page, { url: spare.url, member: 0, passphrase: UNLOCKS_SPARE });
await expectAnswer(spare, 2, "not-open");
await day.visit(spare, "/spare");
await spare.page.click("details:has(#take-over) summary");
await spare.page.check("[name=opened][value=yes]");
for (const [name, value] of Object.entries({ desks: 1, own: 2, other: 0, offline: 1, old: "PC-1", new: "PC-2" })) {
  await fill(spare.page, `#take-over [name=${name}]`, String(value));
}
await inspect(spare, "takeover");
await day.signForm({ ...spare, passphrases: PASSPHRASES[0] ?? "" }, "#take-over");
await spare.page.waitForSelector("#passphrase1-take-over-error");

console.log("the majority takes over offline");
await day.signForm(spare, "#take-over");
await day.signForm(spare, await day.openReport(spare, OFFLINE_START_PHASE));
await expectAnswer(spare, 2, "ballot");
await spare.page.waitForSelector("#paper-list");
await inspect(spare, "paper-list");

console.log("the connection returns, and so does desk 1");
await Promise.all(world.nodes.map((_, place) => world.startNode(place)));
await until("the spare's voter", async () => (await readUnit()).identified_local === 2);
first = await startComputer("first");
await unlockStation(first.page, { url: first.url, member: 1, passphrase: PASSPHRASES[1] ?? "" });
await until("desk 1 to stop", async () => {
  await first.page.reload();
  return (await first.page.locator("#replaced").count()) === 1;
});
await expectAnswer(first, 3, "not-open");
await press(first.page, "#replaced a");
await inspect(first, "replaced");
await day.visit(spare, "/desks");
await press(spare.page, 'main a[href="/ru/spare"]');
await inspect(spare, "earlier-day");
await carryFile(first, "#desk-file", spare);
await expectAnswer(spare, 1, "had-ballot");
await day.signForm(spare, await day.openReport(spare, OFFLINE_END_PHASE));
await expectAnswer(spare, 3, "ballot");

await world.endVoting();
await day.closePolls(spare);
await day.enterProtocol(spare, { votes: [3, 1, 0, 0] });
expect((await spare.page.innerText("#protocol")).includes("Осмонова Бермет"), "the member without a key is not on the protocol");
await day.finishDay(spare);
await until("the published protocol", async () => Boolean((await readUnit()).hand));
const unit = await readUnit();
expect(unit.identified_local === 4 && !unit.hand.blocked, JSON.stringify(unit));
await until("the spare on the board", async () => (await commission("status")).stations[0].contact.heartbeat.stage === "closed");
// Both computers reported the opening and the offline work, and the ledger rejects the second report of each.
const groups = /** @type {{ findings: { code: string }[] }[]} */ (await world.irregularities());
const codes = groups.flatMap((group) => group.findings.map((finding) => finding.code)).join();
expect(codes === "replaced,phase-invalid,phase-invalid", JSON.stringify(groups));

await browser.close();
process.exit(0);
