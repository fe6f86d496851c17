// @ts-check
// One station's whole day in a parliamentary election under rules version 4, against real nodes, in Russian at 1366×768.
// Its members make the usual mistakes, the pages catch each of them, and the ledger flags nothing. country.mjs has a
// presidential day.
//
//   node station-story.mjs TAMGA TAMGA-NODE CHROMIUM OUT
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { ELECTION, country, voter } from "./country-world.mjs";
import { until } from "./founding.mjs";
import { screenshot } from "./gallery.mjs";
import { expect, fill, go, press, reads, tabTo, typeText } from "./keyboard.mjs";
import * as day from "./station-day.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
const HERE = 5001;
const ELSEWHERE = 5002;
const PASSPHRASE = "горы выше облаков";
const QUORUM = 3;
const MEMBERS = [
  "Абдраимова Гүлнара Токтосуновна", "Жумабаев Эрмек Асанович", "Кадырова Айнура Болотовна", "Маматов Таалай Кубатович",
  "Осмонова Чолпон Эркиновна", "Сатыбалдиев Нурбек Алмазович", "Токтогулова Жылдыз Маратовна", "Усенов Бакыт Жолдошевич",
  "Шаршеева Венера Иманалиевна", "Эсенаманов Руслан Дуйшөнович", "Ысакова Мээрим Канатовна",
];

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
    .replace(/^title = .*$/m, 'title = { ky = "Машыгуу: Жогорку Кеңешти шайлоо", ru = "Учения: выборы Жогорку Кенеша", en = "Rehearsal: parliament" }')
    .replace(/^(majority|visitors|visitor_counts|\w+_base) = .*\n/gm, "")
    .replace(/\[\[constituency\]\][^]*?(?=\[\[territory\]\])/, constituency(1) + constituency(2))
    .replace(new RegExp(`(number = ${ELSEWHERE}\nkind = "ordinary"\nconstituency =) 1`), "$1 2");
}

const stations = [{ number: HERE, title: "Сары-Таш, школа", scanner: true }, { number: ELSEWHERE, title: "Нура, клуб", scanner: false }];
const world = await country(tamga, tamgaNode, { stations, edit: toParliamentary });

/** Registers the keys of the station and its members, and starts it. Returns the address of its pages. */
async function startStation() {
  const { run, keys } = world;
  const here = ["--station", String(HERE)];
  const folders = MEMBERS.map((_, index) => `member-${index}`);
  writeFileSync(join(world.folder, "passphrase"), PASSPHRASE, { mode: 0o600 });
  // Only the members who sign have encrypted keys, because encrypting one takes time.
  for (const folder of folders.slice(0, QUORUM)) await run(tamga, "key", "new", "--passphrase-file", "passphrase", "--class", "member", ...here, "--out", folder);
  await run(tamga, "key", "new", "--clear", "--class", "member", ...here, "--out", ...folders.slice(QUORUM));
  await run(tamga, "key", "new", "--clear", "--class", "device", ...here, "--unit", "1", "--out", "device");
  const requests = [...folders, "device"].map((folder) => `${folder}.request`);
  await world.submit(["keys", ELECTION, ...requests, "--by", "cec", "--by", "university"], keys.cec, keys.university);
  const device = ["--folder", "station", "--key", "device/record.key", ...here];
  await run(tamga, "station", "card", ...device, "--out", "device.card");
  const tagKeys = ["--registry-key", "registry.hex", "--commission-key", "commission.hex"];
  const table = ["voters.csv", "--pin-column", "pin", "--station-column", "station", "--names", "voters.csv"];
  await run(tamga, "registry", "pack", ...table, "--card", "device.card", ...tagKeys, "--key", "registry/record.key", "--out", "station.pack");
  const members = MEMBERS.flatMap((name, index) => ["--member", `${name}=${folders[index]}/record.key`]);
  const connections = ["--registry", await world.startRegistry(), "--site", world.url];
  const { said } = await world.serving("--lang", "ru", "station", "run", ELECTION, ...device, "--pack", "station.pack", ...members, ...connections);
  return /** @type {string} */ (said.address);
}

const address = await startStation();
mkdirSync(out, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
page.setDefaultTimeout(60000);
/** The browser's errors and layout problems, which are reported together at the end. @type {string[]} */
const problems = [];
page.on("console", (message) => { if (message.type() === "error") problems.push(message.text()); });
page.on("pageerror", (error) => { problems.push(String(error)); });
/** @type {day.Station} */
const station = { page, passphrases: PASSPHRASE, shot: (name) => screenshot(page, { path: `${out}/${name}.png` }) };

/** Returns whether all these elements are entirely within the window. @param {string} selector */
const isOnScreen = (selector) => page.$$eval(selector, (elements) => elements.length > 0 && elements.every((element) => {
  const { top, bottom } = element.getBoundingClientRect();
  return top >= 0 && bottom <= window.innerHeight;
}));

/** Prints the page on A4, and checks that it takes one sheet. @param {string} name */
async function expectOneSheet(name) {
  const pdf = await page.pdf({ path: `${out}/${name}.pdf`, preferCSSPageSize: true });
  const sheets = pdf.toString("latin1").match(/\/Type\s*\/Page\b/g)?.length;
  if (sheets !== 1) problems.push(`the ${name} takes ${sheets} sheets`);
}

await page.goto(address);
await reads(page, "Голосование ещё не открыто");

// A member learns of a wrong passphrase at once, before the others type theirs.
await day.openReport(station, 1);
await fill(page, "#passphrase0-1", "другая фраза");
await page.keyboard.press("Enter");
await page.waitForSelector("#passphrase0-1-error");
await day.inspect(station, "wrong-passphrase");
await day.openPolls(station);

// One wrong digit shows a neighbour's name, and pressing Enter again does not admit them.
await day.typeNumber(station, voter(HERE, 7).number);
await reads(page, voter(HERE, 7).surname, "#name");
await page.keyboard.press("Enter");
await press(page, "#cancel");
// The same mistake with a visitor's number shows no name at all.
await day.typeNumber(station, voter(ELSEWHERE, 1).number);
await typeText(page, voter(ELSEWHERE, 0).surname);
await go(page);
await reads(page, "никто не допущен", "#letters-error");
expect(!(await page.content()).includes(voter(ELSEWHERE, 1).surname), "a stranger's surname is on the page");
await day.inspect(station, "wrong-surname");
await press(page, "#cancel");

for (const one of [0, 1, 2].map((index) => voter(HERE, index)).concat(voter(ELSEWHERE, 0))) {
  expect((await day.admitVoter(station, one)) === "ballot", `${one.number} got no ballot`);
}
await day.disputeAdmission(station, voter(HERE, 0));
await expectOneSheet("slip");
await day.visit(station, "/finish");
await reads(page, "Пока не выключайте компьютер");
await day.inspect(station, "checklist");

await world.endVoting();
/** @type {day.Votes} */
const counted = { votes: [2, 0, 1], remote: { 2: [0, 1] } };
await day.enterScannerCounts(station, counted);
await day.closePolls(station);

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
await day.signProtocol({
  ...station,
  async shot(name) {
    if (name === "protocol-signing" && !(await isOnScreen(".review tr, input:focus"))) problems.push("a signer does not see every figure");
    await station.shot?.(name);
  },
}, QUORUM);
for (const text of ["Төрага", "Председатель", "Мөөрдүн орду", "П-101, П-102", ...MEMBERS]) await reads(page, text, "#protocol");
await expectOneSheet("protocol");
await day.finishDay(station);
await press(page, "#audit-code");
expect(/^([0-9a-f]{4}\s){16}[0-9a-f]{4}$/i.test(await page.innerText(".secret")), "the audit code is not on its sheet");
await day.inspect(station, "audit-code");

const readUnit = async () => (await (await fetch(`${world.url}/api/v1/stations/${HERE}`)).json()).units[0];
await until("the published protocol", async () => Boolean((await readUnit()).hand));
const unit = await readUnit();
expect(unit.identified_local === 3 && unit.identified_remote === 1 && unit.papers === 4, JSON.stringify(unit));
expect(unit.batches_complete && unit.own_opened && !unit.hand.blocked, JSON.stringify(unit));
expect(unit.hand.counts.slice(0, 3).join() === counted.votes.slice(0, 3).join(), JSON.stringify(unit.hand));
const irregularities = await world.irregularities();
expect(irregularities.length === 0, JSON.stringify(irregularities));
expect(problems.length === 0, problems.join("\n"));
await browser.close();
process.exit(0);
