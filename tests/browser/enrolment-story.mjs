// @ts-check
// Enrols two stations against real nodes: one online and one with files. The first then loses a passphrase, a member,
// its power, its connection and its computer. It still finishes the day, and then prepares for the next election.
//
//   node enrolment-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT      the programs, and a folder for screenshots
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { DISTRICT, ELECTION, country, voter } from "./country-world.mjs";
import {
  enrolStation, openStation, readFormCode, replaceMember, typeNewPassphrase, typeReplacement, typeSheet, unlockStation,
  waitForDesk,
} from "./enrolment.mjs";
import { reservedPort, until } from "./founding.mjs";
import { screenshot } from "./gallery.mjs";
import { checkAccessibility, expect, fill, go, press, reads, tabTo } from "./keyboard.mjs";
import {
  admitVoter, closePolls, enterProtocol, finishDay, openPolls, openReport, signForm, visit,
} from "./station-day.mjs";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("./enrolment.mjs").Sheet} Sheet */

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const OFFLINE_START_PHASE = 4;
const OFFLINE_END_PHASE = 5;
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
// The registry and the service are restarted later, so they need fixed ports.
const registryAddress = `127.0.0.1:${await reservedPort()}`;
const startRegistry = () => world.serving(
  "registry", "serve", "roll.tamga", ELECTION, "--registry-key", "registry.hex", "--commission-key", "commission.hex",
  "--key", "registry/record.key", "--folder", "registry-tls", "--voters", "voters.csv", "--listen", registryAddress,
);
let registry = await startRegistry();
const listen = `127.0.0.1:${await reservedPort()}`;
const startService = () => world.serving(
  "enrolment", "serve", ELECTION, "--folder", "enrolment", "--listen", listen, "--registry", registry.said.enrolment,
);
let service = await startService();
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--territory", String(DISTRICT), "--out", "district.access");
/** Runs a command as the territorial commission. @param {string[]} words */
const commission = async (...words) => JSON.parse(await world.run(tamga, "--json", "--lang", "ru", "enrolment", ...words, "--access", "district.access"));
/** @param {number} station */
const status = async (station) => (await commission("status")).stations.find((/** @type {{ station: number }} */ one) => one.station === station);
/** @param {string} path */
const readApi = async (path) => (await fetch(`${world.url}/api/v1/${path}`)).json();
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
const check = (page, name) => screenshot(page, { path: join(out, `${name}.png`), fullPage: true });

// Stand-ins for the programs that open a browser on Linux and macOS. They record each address that they are given.
const openers = join(world.folder, "openers");
const openedFile = join(world.folder, "opened");
mkdirSync(openers);
writeFileSync(openedFile, "");
for (const name of ["xdg-open", "open"]) {
  writeFileSync(join(openers, name), `#!/bin/sh\necho "$@" >> '${openedFile}'\n`, { mode: 0o755 });
}
Object.assign(world.env, { PATH: `${openers}${delimiter}${world.env.PATH}`, DISPLAY: ":0", BROWSER: undefined });
/** The addresses that should have been opened so far, one on each line. */
let expectedOpened = "";

/**
 * Starts a computer. Without a folder, it is started with no arguments and must open the browser.
 * @param {string} [folder]
 */
async function startComputer(folder) {
  const options = folder === undefined ? [] : ["--folder", folder, "--no-browser"];
  const { child, said } = await world.serving("station", ...options);
  if (folder === undefined) expectedOpened += `${said.address}\n`;
  await until("the browser to open", async () => readFileSync(openedFile, "utf8") === expectedOpened);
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

console.log("the remaining members replace the chair while the service is down");
await world.kill(service.child);
/** @param {number[]} indexes @returns {[number, string][]} */
const signersAt = (...indexes) => indexes.map((index) => [index, passphrases[index]]);
const signers = signersAt(1, 2, 3);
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
await loadAnswer(answer.replace(registryAddress, unreachable.address));
await reads(remotePage, "повреждён", "#answer-error");
await loadAnswer(answer);
await waitForDesk(remotePage);
// The opening form takes its number of voters from the list that came in the file.
await openPolls({ page: remotePage, passphrases: PASSPHRASES.slice(0, 3) });
await remotePage.close();
await world.kill(remote.child);

console.log("the first station opens with its replaced keys");
await page.bringToFront();
const first = { page, passphrases };
await openPolls(first);
/** Checks the desk's answer to a voter. @param {number} home @param {number} index @param {string} expected */
async function expectAnswer(home, index, expected) {
  const answer = await admitVoter(first, voter(home, index));
  expect(answer === expected, `voter ${index} of station ${home} got "${answer}" instead of "${expected}"`);
}
await expectAnswer(5001, 0, "ballot");
await until("the open station on the board", async () => (await status(5001)).contact.heartbeat.stage === "open");

console.log("the power fails, and afterwards neither the nodes, the registry nor the service answer");
await Promise.all([computer.child, service.child, registry.child, ...world.nodes].map(world.kill));
computer = await startComputer();
await unlockStation(page, { url: computer.url, member: 1, passphrase: PASSPHRASES[1] });
await reads(page, "Неверная парольная фраза", "#passphrase-error");
await unlockStation(page, { url: computer.url, member: 1, passphrase: passphrases[1], check });
await waitForDesk(page);

console.log("a member forgets their passphrase, and the power fails again while the replacement waits for the nodes");
await visit(first, "/members");
const membersUrl = page.url();
const readMembers = async () => (await context.request.get(membersUrl, { failOnStatusCode: true })).text();
const forgottenKey = await page.innerText("#members tr:has(#replace-2) .fingerprint");
passphrases[2] = "эстеп калчу жаңы сөз";
// The form gets its own tab, because that tab ends up on the browser's error page.
const formTab = await context.newPage();
await formTab.goto(membersUrl);
await typeReplacement(formTab, { member: 2, passphrase: passphrases[2], signers: signersAt(0, 1, 3) });
await tabTo(formTab, "#sign-replacement");
const pressed = formTab.keyboard.press("Enter");
await until("the new key", async () => !(await readMembers()).includes(forgottenKey));
await world.kill(computer.child);
await pressed;
await formTab.close();
await page.bringToFront();
computer = await startComputer();
await unlockStation(page, { url: computer.url, member: 2, passphrase: passphrases[2] });
await waitForDesk(page);

console.log("the station works offline, and delivers its records when the connection returns");
await expectAnswer(5001, 1, "no-line");
await signForm(first, await openReport(first, OFFLINE_START_PHASE));
await expectAnswer(5001, 0, "had-ballot");
await expectAnswer(5002, 0, "only-own");
await expectAnswer(5001, 1, "ballot");
await reads(page, "Ещё не отправлено", "footer");
await check(page, "enrolment-desk-offline");
await Promise.all(world.nodes.map((_, place) => world.startNode(place)));
registry = await startRegistry();
service = await startService();
/** Reloads the page until it shows a text. @param {string} text @param {string} place */
const reloadUntil = (text, place) => until(`"${text}"`, async () => {
  await page.reload();
  return (await page.locator(place).allInnerTexts()).join().includes(text);
});
await reloadUntil("Похоже, связь появилась", "main");
await signForm(first, await openReport(first, OFFLINE_END_PHASE));
await expectAnswer(5002, 0, "ballot");
await until("three voters in the ledger", async () => {
  const [unit] = (await readApi("stations/5001")).units;
  return unit.identified_local === 2 && unit.identified_remote === 1;
});
const replacements = (await readApi("records?kind=key-replacement")).items;
expect(replacements.length === 3, `the ledger does not show the three replacements: ${JSON.stringify(replacements)}`);
const irregularities = await world.irregularities();
// Every replaced key is reported, however honest. The absent member's key fills a free seat, so it is not.
const reported = /** @type {{ anomaly: string, count: number }[]} */ (irregularities).map((group) => `${group.count} ${group.anomaly}`);
expect(reported.join() === "3 keys-replaced", `honest steps were flagged: ${JSON.stringify(irregularities)}`);

console.log("its computer breaks");
await world.kill(computer.child);
const [newSheet] = (await commission("sheets", "--station", "5001", "--reissue", "--out", "sheets.html")).sheets;
let spare = await startComputer("spare");
await approve(5001, await enrolStation(page, { url: spare.url, sheet: newSheet, passphrases: THREE_PRESENT }));
await waitForDesk(page);
const desk = { page, passphrases: PASSPHRASES };
const takeOver = await openReport(desk, REPLACE_PHASE);
await fill(page, `${takeOver} [name=old]`, "PC-1");
await fill(page, `${takeOver} [name=new]`, "PC-2");
await signForm(desk, takeOver);
expect((await admitVoter(desk, voter(5001, 2))) === "ballot", "the new computer admits a voter");
const again = await admitVoter(desk, voter(5001, 1));
expect(again === "see-paper-list", `a voter whom the broken computer admitted offline got "${again}"`);
const flagged = JSON.stringify(await world.irregularities());
expect(/late.member.keys/.test(flagged), `the ledger does not flag the members' new keys: ${flagged}`);

console.log("after the polls have closed, an act extends the voting again and so renews the embargo");
await world.endVoting();
await closePolls(desk);
expect((await page.locator("#embargo").count()) === 0, "the cancelled extension still holds back the counts");
const inTwoHours = new Date(Date.now() + (6 + 2) * 3600000).toISOString().slice(0, 16).replace("T", " ");
/** @param {string} number @param {string[]} effect */
const submitAct = (number, ...effect) => world.submit([
  "act", ...effect, "--number", number, "--date", inTwoHours.slice(0, 10),
  "--issuer", "central", "--final", "--document", "act.pdf",
], world.keys.cec);
const extension = await submitAct("П-2", "extend", inTwoHours, ELECTION, "--station", "5001");
await enterProtocol(desk, { votes: [3, 1, 0, 0] });
await visit(desk, "/protocol");
const embargoEnd = inTwoHours.replace(/(\d+)-(\d+)-(\d+)/, "$3.$2.$1");
await reloadUntil(embargoEnd, "#embargo");
await checkAccessibility(page);
await check(page, "enrolment-embargo");
await visit(desk, "/finish");
await reads(page, embargoEnd, "#embargo");
await check(page, "enrolment-embargo-checklist");
await until("the protocol's notice", async () => (await readApi("records?kind=protocol-notice")).items.length === 1);

console.log("the next election cannot start before the day is finished");
expect((await page.locator("#next-election").count()) === 0, "the next election is offered too early");
const { origin } = new URL(page.url());
await context.request.post(`${origin}/ru/enrolment/next`, { form: {}, headers: { origin }, failOnStatusCode: true });
await page.reload();
await reads(page, "Пока не выключайте компьютер");
await submitAct("О-3", "cancel", extension.record, ELECTION);
await world.kill(spare.child);
spare = await startComputer("spare");
await unlockStation(page, { url: spare.url, member: 0, passphrase: PASSPHRASES[0] });
// No former member signed for the spare's keys, so its protocol counts only once two organisations confirm it.
await visit(desk, "/finish");
await reloadUntil("Протокол заблокирован", "main");
await world.submit([
  "act", "confirm", ELECTION, "--station", "5001", "--unit", "1", "--number", "П-3", "--date", inTwoHours.slice(0, 10),
  "--issuer", "central", "--final", "--document", "act.pdf", "--by", "cec", "--by", "university",
], world.keys.cec, world.keys.university);
await finishDay(desk);

console.log("the computer enrols for the next election, and the finished one stays as it was");
await expand(page, "next-election");
await checkAccessibility(page);
await check(page, "enrolment-next-election");
await press(page, "#next-election button");
await reads(page, "Подключите этот компьютер");
await checkAccessibility(page);
await check(page, "enrolment-next-code");
/** Returns the names and contents of the first election's files. */
const readFirstElection = () => readdirSync(join(world.folder, "spare"), { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => join(entry.parentPath, entry.name))
  .filter((path) => !/election-2|current-election/.test(path))
  .map((path) => `${path} ${readFileSync(path, "hex")}`)
  .join("\n");
const kept = readFirstElection();
// Founding a second election would take too long, so a new code for the same one stands in for it.
const [nextSheet] = (await commission("sheets", "--station", "5001", "--reissue", "--out", "sheets.html")).sheets;
const nextPassphrases = THREE_PRESENT.map((passphrase) => passphrase && `${passphrase} 2`);
const nextForm = await enrolStation(page, { url: spare.url, sheet: nextSheet, passphrases: nextPassphrases });
await world.kill(spare.child);
spare = await startComputer("spare");
await unlockStation(page, { url: spare.url, member: 0, passphrase: `${PASSPHRASES[0]} 2` });
expect((await readFormCode(page)) === nextForm, "the restart did not continue with the next election");
expect(readFirstElection() === kept, "the finished election's files have changed");

console.log("the members can return to the finished election, and leave it again without a passphrase");
await world.kill(spare.child);
spare = await startComputer("spare");
await openStation(page, spare.url);
await press(page, "#previous-election");
await unlockStation(page, { url: spare.url, member: 0, passphrase: PASSPHRASES[0] });
await finishDay(desk);
await expand(page, "next-election");
await press(page, "#next-election button");
await reads(page, "Учения: выборы Президента", "#election");
await check(page, "enrolment-next-unlock");
await press(page, "#previous-election");
await expand(page, "next-election");
await press(page, "#next-election button");
await press(page, "#previous-election");
// The desk can only open again if the switch has released its folder.
await unlockStation(page, { url: spare.url, member: 0, passphrase: PASSPHRASES[0] });
await waitForDesk(page);

expect(scriptErrors.length === 0, scriptErrors.join("\n"));
await browser.close();
process.exit(0);
