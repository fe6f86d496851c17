// @ts-check
// Enrols two stations against real nodes: one online and one with files. The first then loses its power,
// a passphrase, a member and finally its computer.
//
//   node enrolment-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT      the programs, and a folder for screenshots
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { DISTRICT, ELECTION, country, voter } from "./country-world.mjs";
import {
  enrolStation, openStation, readFormCode, replaceMember, typeNewPassphrase, typeSheet, unlockStation, waitForDesk,
} from "./enrolment.mjs";
import { reservedPort, until } from "./founding.mjs";
import { checkAccessibility, expect, fill, go, press, reads, tabTo } from "./keyboard.mjs";
import { admitVoter, openPolls, openReport, signForm } from "./station-day.mjs";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("./enrolment.mjs").Sheet} Sheet */

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const REPLACE_PHASE = 10;
const MEMBERS = [
  ["Асанова Айгүл", "председатель"],
  ["Беков <b>Нурлан</b>", "секретарь"],
  ["Исаков Данияр", "член комиссии"],
  ["Осмонова Бермет", "член комиссии"],
];
const PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч", "ай күн жылдыз төрт"];
const THREE_PRESENT = [...PASSPHRASES.slice(0, 3), null];

const world = await country(tamga, tamgaNode);
const registry = await world.startRegistry();
const listen = `127.0.0.1:${await reservedPort()}`;
const startService = () => world.serving("enrolment", "serve", ELECTION, "--folder", "enrolment", "--listen", listen, "--registry", registry);
let service = await startService();
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--territory", String(DISTRICT), "--out", "district.access");
/** Runs a command as the territorial commission. @param {string[]} words */
const commission = async (...words) => JSON.parse(await world.run(tamga, "--json", "--lang", "ru", "enrolment", ...words, "--access", "district.access"));
/** @param {number} station */
const status = async (station) => (await commission("status")).stations.find((/** @type {{ station: number }} */ one) => one.station === station);
/** Approves a key form, once its request has reached the service. @param {number} station @param {string | undefined} formCode */
async function approve(station, formCode) {
  await until(`the request of station ${station}`, async () => (await status(station)).waiting_requests === 1);
  writeFileSync(join(world.folder, "forms.txt"), `${formCode}\n`);
  await commission("approve", ELECTION, "--forms", "forms.txt", "--key", world.keys.district, "--key", world.keys.university);
}

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "ru" });
context.setDefaultTimeout(60000);
/** @type {string[]} */
const scriptErrors = [];
context.on("weberror", (error) => { scriptErrors.push(String(error.error())); });
/** @param {Page} page @param {string} name */
const check = (page, name) => page.screenshot({ path: join(out, `${name}.png`), fullPage: true });
/** Starts a computer. Without a folder, it is started with no arguments. @param {string} [folder] */
async function startComputer(folder) {
  const { child, said } = await world.serving("station", ...(folder === undefined ? [] : ["--folder", folder]));
  return { child, url: /** @type {string} */ (said.address) };
}
/** Opens a section of the page. @param {Page} page @param {string} id */
async function expand(page, id) {
  await tabTo(page, `#${id} summary`);
  await page.keyboard.press("Enter");
}

const rows = world.stations.flatMap(({ number }) => MEMBERS.map(([name, role], index) => `${number};${name};${role};0555 00000${index}`));
writeFileSync(join(world.folder, "members.csv"), ["№ УИК;ФИО;Должность;Телефон", ...rows, ""].join("\r\n"));
await commission("import", "members.csv");
/** @type {Sheet[]} */
const [sheet, remoteSheet] = (await commission("sheets", "--out", "sheets.html")).sheets;
expect(sheet && remoteSheet, "each station has a sheet");
const page = await context.newPage();
await page.goto(pathToFileURL(join(world.folder, "sheets.html")).href);
await reads(page, sheet.code, "[data-station='5001']");
await reads(page, "Беков <b>Нурлан</b>");
await checkAccessibility(page);
await check(page, "enrolment-sheets");

console.log("a station enrols, with one member absent");
let computer = await startComputer();
await openStation(page, computer.url);
await typeSheet(page, { ...sheet, code: remoteSheet.code });
await reads(page, "относится к другому участку", "#code-error");
await check(page, "enrolment-code-error");
await approve(5001, await enrolStation(page, { url: computer.url, sheet, passphrases: THREE_PRESENT, check }));
await waitForDesk(page, { check });
await until("a heartbeat", async () => (await status(5001)).contact.heartbeat.has_voter_list);

console.log("the commission approves a new passphrase and the member who was absent");
const passphrases = [...PASSPHRASES];
passphrases[1] = "жаңы сырсөз алты жети";
await replaceMember(page, { member: 3, passphrase: PASSPHRASES[3] });
await approve(5001, await replaceMember(page, { member: 1, passphrase: passphrases[1], check }));
await page.waitForSelector("#status", { state: "detached", timeout: 120000 });

console.log("the power fails while the service is down");
await world.kill(service.child);
await world.kill(computer.child);
computer = await startComputer();
await unlockStation(page, { url: computer.url, member: 1, passphrase: PASSPHRASES[1] });
await reads(page, "Неверная парольная фраза", "#passphrase-error");
await unlockStation(page, { url: computer.url, member: 1, passphrase: passphrases[1], check });
await waitForDesk(page);

console.log("the remaining members replace the chair");
/** @type {[number, string][]} */
const signers = [1, 2, 3].map((index) => [index, passphrases[index]]);
await replaceMember(page, { member: 0, passphrase: "кайра жаңы төрага бар", signers: [[0, passphrases[0]], ...signers.slice(1)] });
await reads(page, "не может подписать замену");
passphrases[0] = "кайра жаңы төрага бар";
await replaceMember(page, { member: 0, name: "Саматов Эмил", passphrase: passphrases[0], signers, check });
await reads(page, "Саматов Эмил", "#members");

console.log("a second station enrols with files");
service = await startService();
const remote = await startComputer("remote");
const remotePage = await context.newPage();
await openStation(remotePage, remote.url);
const unreachable = { ...remoteSheet, address: `127.0.0.1:${await reservedPort()}` };
await typeSheet(remotePage, unreachable);
await fill(remotePage, "#genesis", "0".repeat(64));
await go(remotePage);
await reads(remotePage, "Сверьте", "#genesis-error");
await checkAccessibility(remotePage);
await check(remotePage, "enrolment-offline");
await fill(remotePage, "#genesis", remoteSheet.genesis);
await go(remotePage);
await fill(remotePage, "#name", "Асанова Айгүл");
await typeNewPassphrase(remotePage, PASSPHRASES[0], PASSPHRASES[1]);
await go(remotePage);
await reads(remotePage, "не совпадают", "#passphrase-error");
for (const [index, [name]] of MEMBERS.slice(0, 3).entries()) {
  await fill(remotePage, "#name", name);
  await typeNewPassphrase(remotePage, PASSPHRASES[index]);
  await go(remotePage);
}
await checkAccessibility(remotePage);
await check(remotePage, "enrolment-offline-members");
await press(remotePage, "#send");
await expand(remotePage, "files");
await tabTo(remotePage, "#request-file");
const [download] = await Promise.all([remotePage.waitForEvent("download"), remotePage.keyboard.press("Enter")]);
await download.saveAs(join(world.folder, "carried.request"));
await commission("request", "carried.request");
await approve(5002, await readFormCode(remotePage));
await until("the answer file", async () => Boolean(await commission("answer", "--station", "5002", "--out", "carried.answer")));
const answer = readFileSync(join(world.folder, "carried.answer"), "utf8");
/** @param {string} text */
async function loadAnswer(text) {
  await remotePage.setInputFiles("#answer", { name: "station.answer", mimeType: "application/octet-stream", buffer: Buffer.from(text) });
  await press(remotePage, "#load-answer");
}
await loadAnswer(answer.replace(registry.split("#")[0], unreachable.address));
await reads(remotePage, "повреждён", "#answer-error");
await loadAnswer(answer);
await waitForDesk(remotePage);
// The opening form takes its number of voters from the list that came in the file.
await openPolls({ page: remotePage, passphrases: PASSPHRASES.slice(0, 3) });
await remotePage.close();
await world.kill(remote.child);

console.log("the first station opens with its replaced keys");
await page.bringToFront();
await openPolls({ page, passphrases });
expect((await admitVoter({ page, passphrases }, voter(5001, 0))) === "ballot", "the first voter gets a ballot");
await until("the open station on the board", async () => (await status(5001)).contact.heartbeat.stage === "open");
const irregularities = await world.irregularities();
expect(irregularities.length === 0, `honest steps were flagged: ${JSON.stringify(irregularities)}`);

console.log("its computer breaks");
await world.kill(computer.child);
const [newSheet] = (await commission("sheets", "--station", "5001", "--reissue", "--out", "sheets.html")).sheets;
const spare = await startComputer("spare");
await approve(5001, await enrolStation(page, { url: spare.url, sheet: newSheet, passphrases: THREE_PRESENT }));
await waitForDesk(page);
const desk = { page, passphrases: PASSPHRASES };
const takeOver = await openReport(desk, REPLACE_PHASE);
await fill(page, `${takeOver} [name=old]`, "PC-1");
await fill(page, `${takeOver} [name=new]`, "PC-2");
await signForm(desk, takeOver);
expect((await admitVoter(desk, voter(5001, 1))) === "ballot", "the new computer admits a voter");
const flagged = JSON.stringify(await world.irregularities());
expect(/late.member.keys/.test(flagged), `the ledger does not flag the members' new keys: ${flagged}`);
console.log(flagged);

expect(scriptErrors.length === 0, scriptErrors.join("\n"));
await browser.close();
process.exit(0);
