// @ts-check
// A parliamentary election under rules version 6, from two enrolled desks to the public site, in Russian at 1366×768.
// One station has a document reader, and a scanner that disagrees with the hand count. The other has no scanner. Their
// members make the usual mistakes, the pages catch each of them, and only the scanner's difference is reported.
// Two organisations then transcribe the first station's papers. country.mjs has a presidential day.
//
//   node station-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { addSigner, openIncoming, review, shows } from "./console.mjs";
import { DISTRICT, ELECTION, country, voter } from "./country-world.mjs";
import { enrolStation, openStation, readFormCode, typeNewPassphrase, typeSheet, waitForDesk } from "./enrolment.mjs";
import { until } from "./founding.mjs";
import { GALLERY, illustrate, screenshot } from "./gallery.mjs";
import { checkAccessibility, expect, fill, go, press, reads, tabTo, tick, typeText } from "./keyboard.mjs";
import { cardLines, scan } from "./reader.mjs";
import * as day from "./station-day.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
const HERE = 5001;
const ELSEWHERE = 5002;
const PASSPHRASE = "горы выше облаков";
const QUORUM = 3;
/** The majority of the first station's eleven seats. */
const MAJORITY = 6;
const MEMBERS = [
  "Абдраимова Гүлнара Токтосуновна", "Жумабаев Эрмек Асанович", "Кадырова Айнура Болотовна", "Маматов Таалай Кубатович",
  "Осмонова Чолпон Эркиновна", "Сатыбалдиев Нурбек Алмазович", "Токтогулова Жылдыз Маратовна", "Усенов Бакыт Жолдошевич",
  "Шаршеева Венера Иманалиевна", "Эсенаманов Руслан Дуйшөнович", "Ысакова Мээрим Канатовна",
];
/** The pages that the station's guide shows: each picture's name, and the element that it shows. @type {Record<string, [string, string?]>} */
const PICTURES = {
  "enrolment-code": ["station-enrol"],
  opening: ["station-open", 'details:has(input[name="phase"][value="1"])'],
  desks: ["station-desks"],
  "confirm-name": ["station-confirm"],
  "answer-ballot": ["station-answer"],
  "scanner-saved": ["station-scanner"],
  closing: ["station-close", 'details:has(input[name="phase"][value="7"])'],
  "protocol-entry": ["station-protocol"],
  "protocol-signing": ["station-sign"],
  checklist: ["station-finish"],
};

/** Turns the presidential definition into one with two constituencies of 15 candidates. @param {string} definition */
function toParliamentary(definition) {
  const surnames = ["Алиев", "Бакиров", "Дуйшеев", "Жээнбеков", "Иманов"];
  const names = ["Азамат Үсөнович", "Бакыт Маратович", "Нурлан Асанович"].flatMap((name) => surnames.map((surname) => `${surname} ${name}`));
  /** @param {number} number */
  const constituency = (number) => `[[constituency]]
number = ${number}
seats = 3
title = { ky = "№ ${number}", ru = "№ ${number}", en = "No ${number}" }
candidate = [${names.map((name, index) =>
    `{ position = ${index + 1}, name = { ky = "${name}", ru = "${name}" }, sex = "${index % 2 ? "woman" : "man"}", registration = ${index + 1} }`).join(", ")}]
`;
  return definition
    .replace("kg-president-rehearsal", "kg-2025-rehearsal")
    .replace("version = 6", "$&\nseats = 5\ndesks = 2")
    .replace(/^title = .*$/m, 'title = { ky = "Машыгуу: Жогорку Кеңешти шайлоо", ru = "Тренировка: выборы Жогорку Кенеша", en = "Rehearsal: parliament" }')
    .replace(/^(majority|visitors|visitor_counts|\w+_base) = .*\n/gm, "")
    .replace(/\[\[constituency\]\][^]*?(?=\[\[territory\]\])/, constituency(1) + constituency(2))
    .replace(`number = ${HERE}\n`, `$&seats = ${MEMBERS.length}\n`)
    .replace(new RegExp(`(number = ${ELSEWHERE}\nkind = "ordinary"\nconstituency =) 1`), "$1 2");
}

const stations = [{ number: HERE, title: "Сары-Таш, школа", scanner: true }, { number: ELSEWHERE, title: "Нура, клуб", scanner: false }];
const world = await country(tamga, tamgaNode, { stations, edit: toParliamentary });

const registry = await world.startRegistry({ isSigned: true });
await world.serving("enrolment", "serve", ELECTION, "--folder", "enrolment", "--site", world.url, "--registry", registry);
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--territory", String(DISTRICT), "--out", "district.access");
/** Runs a command as the territorial commission. @param {string[]} words */
const commission = async (...words) => JSON.parse(await world.run(tamga, "--json", "enrolment", ...words, "--access", "district.access"));
const ROLES = ["chair", "secretary"];
const rows = [...MEMBERS.map((name, index) => `${HERE},${name},${ROLES[index] ?? ""}`), ...MEMBERS.slice(-QUORUM).map((name, index) => `${ELSEWHERE},${name} 2,${ROLES[index] ?? ""}`)];
writeFileSync(join(world.folder, "members.csv"), ["station,name,role", ...rows, ""].join("\n"));
await commission("import", "members.csv");
const [sheet, otherSheet] = (await commission("sheets", "--out", "sheets.html")).sheets;

mkdirSync(out, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** The browser's errors and layout problems, which are reported together at the end. @type {string[]} */
const problems = [];

/**
 * Saves a page for people to review, in three languages and at two widths.
 * @param {import("playwright-core").Page} page @param {string} name
 */
async function shoot(page, name) {
  await screenshot(page, { path: `${out}/${name}.png` });
  if (PICTURES[name]) await illustrate(page.context(), page.url(), ...PICTURES[name]);
  if (!GALLERY || !/^(answer|already|confirm|desk|enrolment-(code|desk-)|equipment|opening|closing$|paper|protocol-review)/.test(name)) return;
  const copy = await page.context().newPage();
  for (const language of ["ky", "ru", "en"]) {
    await copy.goto(page.url().replace("/ru", `/${language}`));
    for (const width of [390, 1280]) {
      await copy.setViewportSize({ width, height: 600 });
      await screenshot(copy, { path: `${out}/${name}-${language}-${width}.png`, fullPage: true });
      if (await copy.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)) problems.push(`${name} is too wide at ${width} px in ${language}`);
    }
  }
  await copy.close();
}

/** Starts a computer, and opens it in a Russian browser. @param {string} folder */
async function startComputer(folder) {
  const { said } = await world.serving("station", "--folder", folder, "--no-browser");
  const page = await (await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "ru" })).newPage();
  page.setDefaultTimeout(60000);
  page.on("console", (message) => { if (message.type() === "error") problems.push(message.text()); });
  page.on("pageerror", (error) => { problems.push(String(error)); });
  return { page, url: /** @type {string} */ (said.address), passphrases: PASSPHRASE, shot: (/** @type {string} */ name) => shoot(page, name) };
}
const station = await startComputer("desk-1");
const second = await startComputer("desk-2");
const village = await startComputer("village");
const { page } = station;

/** Enrols desk 2 with its station's sheet. One member chooses a passphrase, which only unlocks that computer. */
async function enrolSecondDesk() {
  await openStation(second.page, second.url);
  await second.page.selectOption("#unit", "desk2");
  await day.inspect(second, "enrolment-code");
  await typeSheet(second.page, sheet);
  await press(second.page, "#confirm-election");
  await typeNewPassphrase(second.page, PASSPHRASE);
  await go(second.page);
  await day.inspect(second, "enrolment-desk-keys");
  await press(second.page, "#send");
  await day.inspect(second, "enrolment-desk-form");
  return readFormCode(second.page);
}

/** Returns whether all these elements are entirely within the window. @param {string} selector */
const isOnScreen = (selector) => page.$$eval(selector, (elements) => elements.length > 0 && elements.every((element) => {
  const { top, bottom } = element.getBoundingClientRect();
  return top >= 0 && bottom <= window.innerHeight;
}));

/** Prints a page, and checks that it takes one sheet. @param {string} name */
async function expectOneSheet(name, printed = page) {
  const pdf = await printed.pdf({ path: `${out}/${name}.pdf`, preferCSSPageSize: true });
  const sheets = pdf.toString("latin1").match(/\/Type\s*\/Page\b/g)?.length;
  if (sheets !== 1) problems.push(`the ${name} takes ${sheets} sheets`);
}

// Only the members who sign create keys, because encrypting one takes time.
const passphrases = MEMBERS.map((_, index) => (index < MAJORITY ? PASSPHRASE : null));
const forms = [
  await enrolStation(page, { url: station.url, sheet, passphrases }),
  await enrolSecondDesk(),
  await enrolStation(village.page, { url: village.url, sheet: otherSheet, passphrases: passphrases.slice(0, QUORUM) }),
];
await until("the requests", async () => (await commission("status")).stations.map((/** @type {{ waiting_requests: number }} */ one) => one.waiting_requests).join() === "2,1");
writeFileSync(join(world.folder, "forms.txt"), forms.join("\n"));
await commission("approve", ELECTION, "--forms", "forms.txt", "--key", world.keys.district, "--key", world.keys.university);
await waitForDesk(page);
await waitForDesk(village.page);
await second.page.waitForSelector("#number");
await reads(page, "Голосование ещё не открыто");

// A member learns of a wrong passphrase at once, before the others type theirs.
await day.openReport(station, 1);
await fill(page, "#passphrase0-1", "другая фраза");
await page.keyboard.press("Enter");
await page.waitForSelector("#passphrase0-1-error");
await day.inspect(station, "wrong-passphrase");
await day.openPolls(station, { desks: 2 });
await day.openPolls(village);
await illustrate(page.context(), page.url(), "station-offline", 'details:has(input[name="phase"][value="4"])');

await day.visit(station, "/desks");
await day.inspect(station, "desks");
await day.visit(second, "/day");
await day.inspect(second, "desk-start");
await typeText(second.page, await page.innerText(".start-code"));
await go(second.page);
await reads(second.page, "5, 6, 7, 8, 9", "#digits");

// One wrong digit shows a neighbour's name, and pressing Enter again does not admit them.
await day.typeNumber(station, voter(HERE, 4).number);
await reads(page, voter(HERE, 4).surname, "#name");
await page.keyboard.press("Enter");
// Nor does any reader that scans somebody else, whatever it sends before and between its fields.
for (const [index, keys] of ["#\tMISALOVA\t\n", "\t#\n", "\t\n#\t\n", "MISALOVA ULGU\t#\t\n"].entries()) {
  const next = voter(HERE, 3 + (index % 2));
  await scan(page, keys.replace("#", next.number));
  await reads(page, next.surname, "#name");
}
await press(page, "#cancel");
// The same mistake with a visitor's number shows no name at all.
await day.typeNumber(station, voter(ELSEWHERE, 1).number);
await typeText(page, voter(ELSEWHERE, 0).surname);
await go(page);
await reads(page, "никто не допущен", "#letters-error");
expect(!(await page.content()).includes(voter(ELSEWHERE, 1).surname), "a stranger's surname is on the page");
await day.inspect(station, "wrong-surname");
await press(page, "#cancel");

expect((await day.admitVoter(station, voter(HERE, 5))) === "other-desk", "desk 1 serves a voter of desk 2");
for (const [desk, home, indexes] of /** @type {const} */ ([[station, HERE, [0, 1]], [second, ELSEWHERE, [0]], [village, ELSEWHERE, [1, 2, 3]]])) {
  for (const index of indexes) expect((await day.admitVoter(desk, voter(home, index))) === "ballot", `voter ${index} of ${home} got no ballot`);
}

// At desk 2, a card's three lines admit its holder, and the slip is printed once.
await press(second.page, 'main a[href="/ru/equipment"]');
await tick(second.page, "#trusts");
await tick(second.page, "#slips");
await day.inspect(second, "equipment");
await second.page.addInitScript(() => { window.print = () => { sessionStorage.prints = Number(sessionStorage.prints ?? 0) + 1; }; });
await press(second.page, "#equipment button");
const card = `${cardLines(voter(HERE, 5).number).join("\n")}\n`;
await scan(second.page, card.replace("000005", "000006"));
expect((await second.page.getAttribute(".answer.no", "data-answer")) === "not-a-number", "a misread card gives a number");
await scan(second.page, card);
await reads(second.page, voter(HERE, 5).surname, ".answer.good");
await second.page.reload();
expect((await second.page.evaluate(() => sessionStorage.prints)) === "1", "the slip is not printed exactly once");
await expectOneSheet("voter-slip", second.page);
await day.visit(second, "/day");
await day.inspect(second, "desk-day");
await tabTo(second.page, "details:has(#stop) summary");
await second.page.keyboard.press("Enter");
await press(second.page, "#stop button");
await day.inspect(second, "desk-stopped");
await tabTo(second.page, "#desk-file");
const [file] = await Promise.all([second.page.waitForEvent("download"), second.page.keyboard.press("Enter")]);
await day.visit(station, "/desks");
await page.setInputFiles("#file", await file.path());
await press(page, "#desk-file button");
await day.inspect(station, "desks-read");
await second.page.waitForSelector("#switch-off");

for (const path of ["voters", "admitted"]) {
  await day.visit(station, "/paper");
  await press(page, `main a[href="/ru/paper/${path}"]`);
  await day.inspect(station, `paper-${path}`);
  await expectOneSheet(path);
}
await day.disputeAdmission(station, voter(HERE, 0));
await expectOneSheet("slip");
await day.visit(station, "/finish");
await reads(page, "Пока не выключайте компьютер");
await day.inspect(station, "checklist");

await world.endVoting();
/** @type {day.Votes} */
const counted = { votes: [2, 0, 1], remote: { 2: [0, 1] } };
// The scanner has the first two candidates' rows the other way round.
await day.enterScannerCounts(station, { ...counted, votes: [0, 2, 1] });
await day.closePolls(station, { hasTypo: true });

await day.visit(station, "/protocol");
// Both members misread one remote ballot as a hundred.
const typed = { ...counted, remote: { 2: [0, 100] } };
await day.typeProtocol(station, typed);
await day.typeProtocol(station, typed);
await reads(page, "Подсчитано бюллетеней: 100; выдано здесь: 1.");
await press(page, "#draft button");
if (!(await isOnScreen("#recounted-error"))) problems.push("the error is not beside the cursor");
await day.inspect(station, "too-many-ballots");
await tabTo(page, "details:has(.recheck) > summary");
await page.keyboard.press("Enter");
await fill(page, "#f2-1", "1");
await press(page, ".recheck button");
await reads(page, "в этой строке указано 100, а сумма голосов равна 1");
await fill(page, "#f0-7", "1");
await press(page, ".recheck button");
const differences = (await page.locator(".scanner-differences td").allInnerTexts()).join(" ");
expect(differences === "0 2 +2 2 0 −2", `the differences from the scanner: ${differences}`);
await day.signProtocol({
  ...station,
  async shot(name) {
    if (name === "protocol-signing" && !(await isOnScreen(".review tr, input:focus"))) problems.push("a signer does not see every figure");
    await station.shot?.(name);
  },
}, MAJORITY);
for (const text of ["Төрага", "Председатель", "Мөөрдүн орду", "П-101, П-102", ...MEMBERS]) await reads(page, text, "#protocol");
await expectOneSheet("protocol");
const printout = {
  lines: await page.locator("#protocol > table .figure").allInnerTexts(),
  votes: await page.locator("#protocol .votes .figure").allInnerTexts(),
  scan: await page.locator("#protocol").screenshot(),
};
await day.finishDay(station);
await press(page, "#audit-code");
const secretSheet = { code: await page.innerText(".secret"), pile: await page.innerText("[data-pile='2'] span") };
expect(/^([0-9a-f]{4}\s){16}[0-9a-f]{4}$/i.test(secretSheet.code) && /^2\. .+: 1$/.test(secretSheet.pile), JSON.stringify(secretSheet));
await day.inspect(station, "audit-code");
await expectOneSheet("secret-sheet");

const readUnit = async () => (await (await fetch(`${world.url}/api/v1/stations/${HERE}`)).json()).units[0];
await until("the published protocol", async () => Boolean((await readUnit()).hand));
const unit = await readUnit();
expect(unit.identified_local === 3 && unit.identified_remote === 1 && unit.papers === 4, JSON.stringify(unit));
expect(unit.batches_complete && unit.own_opened && !unit.hand.blocked, JSON.stringify(unit));
expect(unit.hand.counts.slice(0, 3).join() === counted.votes.slice(0, 3).join(), JSON.stringify(unit.hand));

// The other station has no scanner, and is not made to look as if its counts were missing.
await day.closePolls(village);
await day.enterProtocol(village, { votes: [1, 1, 1] });
await day.finishDay(village);

await until("both protocols on the site", async () => Boolean((await (await fetch(`${world.url}/api/v1/stations/${ELSEWHERE}`)).json()).units[0].hand));
await page.goto(`${world.url}/ru/irregularities`);
const listed = await page.locator("#differences tr:has(td)").allInnerTexts();
expect(listed.length === 1 && /5001[^]*\b2\s*$/.test(listed[0] ?? ""), `the site lists these differences: ${listed}`);
for (const number of [HERE, ELSEWHERE]) {
  await page.goto(`${world.url}/ru/stations/${number}`);
  await reads(page, "Алиев Азамат");
  await checkAccessibility(page);
  await screenshot(page, { path: `${out}/site-${number}.png`, fullPage: true });
}
const irregularities = JSON.stringify(await world.irregularities());
expect(JSON.parse(irregularities).length === 1 && irregularities.includes("machine-differs"), irregularities);

// The commission types the first station's papers again. With the sheet's code, no commitment changes.
await Promise.all([station, second, village].map((computer) => computer.page.close()));
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--organisation", "university", "--out", "university.access");
/** @param {"cec" | "university"} name @param {string} access */
async function openConsole(name, access) {
  const { said } = await world.serving("--lang", "ru", "commission", ELECTION, "--folder", `${name}-console`, "--key", world.keys[name], "--enrolment", access);
  const opened = await (await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "ru" })).newPage();
  opened.setDefaultTimeout(90000);
  await opened.goto(said.address);
  await shows(opened, "#board [data-station]");
  return opened;
}
const central = await openConsole("cec", "enrolment/central.access");
const university = await openConsole("university", "university.access");
/** @param {import("playwright-core").Page} shown @param {string} name */
async function inspectConsole(shown, name) {
  await checkAccessibility(shown);
  await screenshot(shown, { path: `${out}/${name}.png`, fullPage: true });
}
const readCounts = async () => JSON.stringify(JSON.parse(await world.run(tamga, "--json", "results", ELECTION)).certain.constituencies
  .map((/** @type {{ counts: number[], outcome: string }} */ one) => [one.counts, one.outcome]));
const countsBefore = await readCounts();
await central.goto(new URL(`/ru/paper?place=${HERE}-1`, central.url()).href);
for (let typing = 0; typing < 2; typing += 1) {
  for (const [place, figure] of printout.lines.entries()) await central.fill(`#line-${place}`, figure);
  for (const [place, figure] of printout.votes.entries()) await central.fill(`#votes-1-${place}`, figure);
  await central.fill("#votes-2-1", "1");
  await press(central, "#continue");
}
/** @param {string} code */
async function fillSigningStep(code) {
  await central.fill("#code", code);
  await central.setInputFiles("#document", { name: "scan.png", mimeType: "image/png", buffer: printout.scan });
}
await addSigner(central, "university");
await tick(central, "#own-sheet");
await fillSigningStep(secretSheet.code.replace(/^./, (digit) => (digit === "0" ? "1" : "0")));
await press(central, "#review");
await shows(central, "#code-error");
await inspectConsole(central, "transcription");
await fillSigningStep(secretSheet.code);
await review(central);
await shows(central, "#same-piles");
await press(central, "form.sign button");

await openIncoming(university);
const received = await university.content();
expect(!received.includes(secretSheet.code) && (await university.inputValue("#votes-2-1")) === "", "the draft shows a secret");
await university.fill("#code", secretSheet.code);
await university.fill("#votes-2-2", "1");
await press(university, "form.sign button");
await shows(university, "#pile-2-error");
await inspectConsole(university, "hidden-votes");
await university.fill("#votes-2-2", "");
await university.fill("#votes-2-1", "1");
await press(university, "form.sign button");
await shows(central, "#progress [data-progress=recorded]");
await until("the transcription's scan", async () => {
  const { items } = await (await fetch(`${world.url}/api/v1/documents`)).json();
  return Boolean(items.at(-1)?.protocol) && items.at(-1).status === "available";
});
expect((await readCounts()) === countsBefore, "an identical transcription has changed the result");
await central.goto(new URL("/ru/next", central.url()).href);
await inspectConsole(central, "next");
await central.setViewportSize({ width: 390, height: 700 });
await inspectConsole(central, "next-phone");
if (await central.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)) problems.push("the console is too wide for a phone");

expect(problems.length === 0, problems.join("\n"));
await browser.close();
process.exit(0);
