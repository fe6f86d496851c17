// @ts-check
// A whole election in the browser, against real nodes: in Russian, at 1366×768, with the keyboard alone. Two stations enrol, vote,
// count and finish, a district decides a complaint, and the central commission seals the results with a second organisation.
// From the moment that the programs run until that seal, nobody uses a terminal, and those two stations carry no file. A third
// station enrols with one file each way, and is then lost. An epilogue signs the remaining forms, and seals the archive with keys
// that are kept offline.
//
//   node country.mjs TAMGA TAMGA-NODE CHROMIUM OUT      the programs, and a folder for screenshots
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { addSigner, attach, awaitHtml, fillAct, navigate, openIncoming, openSeal, post, recorded, review, shows, sign, signWithHttp } from "./console.mjs";
import { CANDIDATES, DISTRICT, ELECTION, STATIONS, country, voter } from "./country-world.mjs";
import { enrolStation, openStation, readFormCode, typeNewPassphrase, typeSheet, waitForDesk } from "./enrolment.mjs";
import { reservedPort, until } from "./founding.mjs";
import { screenshot } from "./gallery.mjs";
import { checkAccessibility, expect, fill, go, press, reads, tabTo, tick } from "./keyboard.mjs";
import { awaitDocument, checkEnrolment, disputeForeignKey, inspectEverywhere, typeFormCode } from "./signers.mjs";
import { admitVoter, closePolls, enterProtocol, fileComplaint, finishDay, openPolls } from "./station-day.mjs";

/** @typedef {import("playwright-core").Page} Page */

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const DISTRICT_PASSPHRASE = "алай тоолору бийик турат";
const PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч"];
const PASTURE = { number: 5003, title: "Кызыл-Суу, жайлоо", scanner: true };
const PASTURE_MEMBERS = ["Токтосунов Бакыт", "Маматова Гүлнара", "Алиев Руслан"];
const MEMBERS = [
  "5001;Асанова Айгүл;председатель;+996 555 500101",
  "5001;Беков Нурлан;секретарь;+996 555 500102",
  "5001;Исаева Чолпон;член комиссии;",
  "5002;Осмонов <b>Тилек</b>;председатель;+996 700 500201",
  "5002;Усенова Бермет;секретарь;+996 700 500202",
  "5002;Жумаев Эрмек;член комиссии;",
  ...PASTURE_MEMBERS.map((name, index) => `5003;${name};${index === 0 ? "председатель" : ""};`),
];
const startedMs = Date.now();
/** @param {string} what */
const step = (what) => console.log(`${String(Math.round((Date.now() - startedMs) / 1000)).padStart(4)} s  ${what}`);

const world = await country(tamga, tamgaNode, { stations: [...STATIONS, PASTURE], districtPassphrase: DISTRICT_PASSPHRASE, isRollOpen: true });
const registry = await world.startRegistry({ isSigned: true });
// The service's own source is down, so it reads the ledger from the node that it follows.
const sources = [`http://127.0.0.1:${await reservedPort()}`, "--follow", world.url];
const nodes = world.nodeUrls.flatMap((url, index) => ["--node", `${index + 1}=${new URL(url).host}`]);
/** @param {string} signedRegistry */
const startService = (signedRegistry) => world.serving("enrolment", "serve", ...sources, ...nodes, "--site", world.url, "--folder", "enrolment", "--registry", signedRegistry);
const refused = await startService(registry.replace(/#\w+#/, `#${"0".repeat(64)}#`));
expect(String(refused.said.error).includes("no valid registry key"), `the service takes an unsigned TLS key: ${JSON.stringify(refused.said)}`);
await until("the refused service to end", async () => refused.child.exitCode !== null);
await startService(registry);
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--territory", String(DISTRICT), "--out", "district.access");
await world.run(tamga, "enrolment", "access", "--folder", "enrolment", "--organisation", "university", "--out", "university.access");
writeFileSync(join(world.folder, "members.csv"), ["№ УИК;ФИО;Должность;Телефон", ...MEMBERS, ""].join("\r\n"));

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "ru" });
context.setDefaultTimeout(90000);
/** @type {string[]} */
const scriptErrors = [];
context.on("weberror", (error) => { scriptErrors.push(String(error.error())); });
/** @param {Page} page @param {string} name */
const shoot = (page, name) => screenshot(page, { path: join(out, `country-${name}.png`), fullPage: true });
/** Checks a console's page with axe-core and for sideways scrolling, and takes a screenshot. @param {Page} page @param {string} name */
async function inspect(page, name) {
  await shoot(page, name);
  await checkAccessibility(page);
  expect(await page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth), `${name} is wider than the screen`);
}
/** Opens the Kyrgyz version of a console's page, and checks that it fits the screen. @param {Page} page @param {string} name */
async function inspectInKyrgyz(page, name) {
  const kyrgyz = await context.newPage();
  await kyrgyz.goto(await page.locator("a[lang=ky]").evaluate((link) => /** @type {HTMLAnchorElement} */ (link).href));
  await shoot(kyrgyz, `${name}-ky`);
  const isGood = () => document.documentElement.lang === "ky" && document.documentElement.scrollWidth <= window.innerWidth;
  expect(await kyrgyz.evaluate(isGood), `${name} is not in Kyrgyz, or is wider than the screen`);
  await kyrgyz.close();
  await page.bringToFront();
}
/** Follows a link to a file, and saves it. @param {Page} page @param {string} selector @param {string} name */
async function save(page, selector, name) {
  await tabTo(page, selector);
  const [download] = await Promise.all([page.waitForEvent("download"), page.keyboard.press("Enter")]);
  await download.saveAs(join(world.folder, name));
}
/** Unfolds a section of a page. @param {Page} page @param {string} details */
async function expand(page, details) {
  await tabTo(page, `${details} summary`);
  await page.keyboard.press("Enter");
}
/** @param {string} name @param {string} key @param {string} access */
const startConsole = (name, key, access) => world.serving("--lang", "ru", "commission", ELECTION, "--folder", `${name}-console`, "--key", key, "--enrolment", access);
/** Opens a console, and waits until it has audited the ledger. @param {{ said: { address: string } }} program */
async function openConsole({ said }) {
  const page = await context.newPage();
  await page.goto(said.address);
  await shows(page, "#board [data-station]");
  await page.reload();
  return page;
}

const centralProgram = await startConsole("central", world.keys.cec, "enrolment/central.access");
let central = await openConsole(centralProgram);
const district = await openConsole(await startConsole("district", world.keys.district, "district.access"));
const universityProgram = await startConsole("university", world.keys.university, "university.access");
const university = await openConsole(universityProgram);
const computers = await Promise.all(world.stations.map(async ({ number }) => {
  const { child, said } = await world.serving("station", "--folder", `station-${number}`);
  const page = await context.newPage();
  const shot = number === 5001 ? (/** @type {string} */ name) => shoot(page, `station-${name}`) : undefined;
  return { number, child, url: /** @type {string} */ (said.address), page, passphrases: PASSPHRASES, shot };
}));
const [school, club, pasture] = computers;
const stations = [school, club];

step("the programs have started; the central commission seals the roll");
await openSeal(central, "roll");
await review(central);
await sign(central);
await recorded(central);

step("the district imports its members and prints the sheets");
await navigate(district, "/enrolment");
await attach(district, "#table", join(world.folder, "members.csv"));
await press(district, "#import");
await reads(district, "Участков: 3. Членов комиссий: 9.");
await press(district, "#sheets");
await inspect(district, "sheets");
/** Reads a sheet from the district's screen. @param {number} station */
async function readSheet(station) {
  const read = async (/** @type {string} */ part) => (await district.innerText(`[data-station="${station}"] .sheet-${part}`)).trim();
  return { station, address: await read("address"), code: await read("code"), genesis: await read("digest") };
}
const sheets = [await readSheet(5001), await readSheet(5002), await readSheet(5003)];
await navigate(district, "");
await reads(district, "Осмонов <b>Тилек</b> +996 700 500201", "[data-station='5002'][data-problem=not-enrolled]");
await inspect(district, "board-before");

step("the stations enrol");
const formCodes = [];
for (const [index, { page, url }] of stations.entries()) {
  await page.bringToFront();
  formCodes.push(await enrolStation(page, { url, sheet: sheets[index], passphrases: PASSPHRASES }));
}

step("the third station has no connection, so the district adds its request from a file");
await pasture.page.bringToFront();
await openStation(pasture.page, pasture.url);
await typeSheet(pasture.page, { ...sheets[2], address: `127.0.0.1:${await reservedPort()}` });
await fill(pasture.page, "#genesis", sheets[2].genesis);
await go(pasture.page);
for (const [index, name] of PASTURE_MEMBERS.entries()) {
  await fill(pasture.page, "#name", name);
  await typeNewPassphrase(pasture.page, PASSPHRASES[index]);
  await go(pasture.page);
}
await press(pasture.page, "#send");
formCodes.push(await readFormCode(pasture.page));
await expand(pasture.page, "#files");
await save(pasture.page, "#request-file", "pasture.request");
await navigate(district, "/enrolment");
await expand(district, "details:has(#request)");
await attach(district, "#request", join(world.folder, "members.csv"));
await press(district, "details:has(#request) button");
await shows(district, "#request-error");
await attach(district, "#request", join(world.folder, "pasture.request"));
await press(district, "details:has(#request) button");
await reads(district, PASTURE_MEMBERS[1], "[data-request='5003']");

step("the district approves the key forms, and the university signs on its own console");
await navigate(district, "/enrolment");
await shows(district, "[data-request='5001']");
await shows(district, "[data-request='5002']");
const requestsPage = await district.content();
expect(formCodes.every((code) => !requestsPage.includes(code)), "the console gives a form code away");
await fill(district, "#codes", formCodes.join("\n"));
await press(district, "#approve");
await reads(district, "Выберите ещё одну организацию", ".error");
await addSigner(district, "university");
await inspect(district, "enrolment");
await review(district, "#approve");
await fill(district, "#passphrase0", "не та парольная фраза");
await go(district);
await shows(district, "#passphrase0-error");
await sign(district, DISTRICT_PASSPHRASE);
const appointed = ["№ УИК;ФИО;Должность;Телефон", ...MEMBERS.map((row) => row.replace("Усенова Бермет", "Усенов Бакыт")), ""];
writeFileSync(join(world.folder, "appointed.csv"), appointed.join("\r\n"));
await checkEnrolment(university, join(world.folder, "appointed.csv"), formCodes.map((code, index) => [5001 + index, code]), out);
await reads(university, "5002. Нура, клуб", "#forms");
await inspect(university, "second-signature");
await sign(university);
await recorded(district);

step("the district carries the answer file to the third station");
await awaitHtml(district, "/ru/enrolment/answer/5003", '"sections"');
await navigate(district, "");
await press(district, "[data-station='5003'] th a");
await save(district, "a[href$='/enrolment/answer/5003']", "pasture.answer");
await pasture.page.bringToFront();
await attach(pasture.page, "#answer", join(world.folder, "pasture.answer"));
await press(pasture.page, "#load-answer");
await waitForDesk(pasture.page);

step("the club's computer breaks, and two organisations approve its replacement");
await navigate(district, "");
await press(district, "[data-station='5002'] th a");
await press(district, "#reissue");
await world.kill(club.child);
await club.page.bringToFront();
const spare = (await world.serving("station", "--folder", "spare")).said.address;
const spareCode = await enrolStation(club.page, { url: spare, sheet: await readSheet(5002), passphrases: PASSPHRASES });
await navigate(district, "/enrolment");
await shows(district, "[data-request='5002'] p.waits");
await fill(district, "#codes", spareCode);
expect((await district.locator("input[name=with][value=cec]").count()) === 0, "a district is offered the centre as its second signer");
await addSigner(district, "university");
await addSigner(district, "observers");
await tick(district, "#any");
await review(district, "#approve");
await sign(district, DISTRICT_PASSPHRASE);
await openIncoming(university);
await reads(university, "Отзываемый ключ", "#record");
await reads(university, "Усенова Бермет", "#record");
await inspectEverywhere(university, join(out, "signers-replacement"));
await inspectEverywhere(district, join(out, "signers-any-one"));
await university.bringToFront();
await typeFormCode(university, 5002, spareCode);
await sign(university);
await recorded(district);

step("the stations open, one after the other");
for (const { page } of stations) await waitForDesk(page);
await signWithHttp(district, "/stations/5003", { unit: "1", scanner: "no" }, "АСУ нет", { passphrase: DISTRICT_PASSPHRASE });
await pasture.page.bringToFront();
await openPolls(pasture, { seals: "П-005 П-006" });
await school.page.bringToFront();
await openPolls(school);
await navigate(central, "");
await shows(central, "tbody tr:first-child[data-station='5002'][data-problem=not-opened] + [data-problem=no-contact] + tr[data-station='5001']:not([data-problem])");
await inspect(central, "board-opening");
await inspectInKyrgyz(central, "board-opening");
await press(central, "[data-station='5002'] th a");
await reads(central, "Усенова Бермет", "ul.keys");
await inspect(central, "station");
await club.page.bringToFront();
await openPolls(club, { seals: "П-003 П-004" });

step("seven voters vote, one of them away from home, and a member complains");
/** @param {typeof club} station @param {number} home @param {number} index */
const admit = async (station, home, index) => expect((await admitVoter(station, voter(home, index))) === "ballot", `voter ${index} of ${home} got no ballot`);
for (const index of [0, 1, 2]) await admit(club, 5002, index);
await fileComplaint(club, { text: "Агитация у входа на участок." });
await school.page.bringToFront();
for (const index of [0, 1, 2]) await admit(school, 5001, index);
await admit(school, 5002, 5);

step("the central commission ends the extended voting");
await navigate(central, "/next");
await reads(central, "5001/1, 5002/1", "#step-seal-voting");
await inspect(central, "next-voting");
await inspectInKyrgyz(central, "next-voting");
for (const { number } of computers) {
  await fillAct(central, "cancel", `О-${number}`, { "#act": `П-${number}` });
  await review(central);
  await sign(central);
  await recorded(central);
}

step("the third station is lost, so the central commission closes it and annuls its vote");
await world.kill(pasture.child);
await pasture.page.close();
/** Signs one of the central commission's acts. @type {(kind: string, ...rest: [Record<string, string>, string, Parameters<typeof signWithHttp>[4]?]) => Promise<void>} */
const signAct = (kind, fields, shown, options) =>
  signWithHttp(central, `/acts/new/${kind}`, { number: kind, date: "24.01.2027", issuer: "4", text: "Решение", ...fields }, shown, options);
await signWithHttp(central, "/stations/5003", { unit: "1", closure: "2" }, "5003/1", { isFlagged: true });
await signAct("annul", { place: "5003" }, `5003. ${PASTURE.title}`);

step("the stations close and count");
const counts = [[3, 1, 0, 0], [1, 0, 2, 0]];
for (const [index, station] of stations.entries()) {
  await station.page.bringToFront();
  await closePolls(station);
  if (station === club) {
    await navigate(district, "");
    await shows(district, "tbody tr:first-child[data-station='5002'][data-problem=protocol-missing]");
    await reads(district, "Протокол получен", "[data-station='5001']");
    await inspect(district, "board-evening");
    await station.page.bringToFront();
  }
  await enterProtocol(station, { votes: counts[index] });
  if (station === club) {
    // No former member signed for the club's new keys, so its protocol counts only once two organisations confirm it.
    await awaitHtml(central, "/ru/acts/new/confirm", "5002-1");
    await signAct("confirm", { place: "5002-1", with: "university" }, "5002", { cosigner: university });
  }
  await finishDay(station);
}

step("the central commission seals the voting, and sees that annulling a station would change the outcome");
await openSeal(central, "voting");
await review(central);
await sign(central);
await recorded(central);
await fillAct(central, "annul", "А-1;", { "#place": "Сары-Таш" });
await press(central, "#review");
await shows(central, "#number-error");
await inspect(central, "act-form");
await fill(central, "#number", "А-1");
await review(central);
const effect = await central.locator("#effect tbody tr").first().locator("td").allInnerTexts();
expect(effect.join() === "4,1", `the leader's votes before and after the annulment: ${effect}`);
await inspect(central, "act-effect");
await inspectInKyrgyz(central, "act-effect");
await press(central, "#discard");

step("the results cannot be sealed unnoticed while a complaint is open, so the district decides it");
await openSeal(central, "results");
await shows(central, "#losses");
await navigate(district, "/cases");
await reads(district, "осталось 71 ч", "[data-open]");
await inspect(district, "cases");
await press(district, "[data-open] a");
await awaitDocument(district, "Агитация у входа на участок.", DISTRICT_PASSPHRASE);
await inspectEverywhere(district, join(out, "signers-case"));
await tick(district, "#step-4");
await fill(district, "#text", "Агитация не подтвердилась.");
await inspect(district, "case");
await review(district);
await sign(district, DISTRICT_PASSPHRASE);
await recorded(district);

step("the district signs its table");
await navigate(district, "/tables");
await inspect(district, "tables");
await review(district, `[data-territory='${DISTRICT}'] button`);
await inspect(district, "table");
await sign(district, DISTRICT_PASSPHRASE);
await recorded(district);

step("the central commission and the university seal the results");
await navigate(central, "/next");
await shows(central, "#step-cases.done ~ #step-tables.done");
await openSeal(central, "results");
await addSigner(central, "university");
await review(central);
await sign(central);
await openIncoming(university);
// Until this seal, the decisive annulment is only the commission's word.
await reads(university, "Итог не определён", "#result .outcome");
await reads(university, `Если они останутся в силе: Избраны: ${CANDIDATES[0]}`, "#result");
await inspect(university, "results-seal");
await inspectInKyrgyz(university, "results-seal");
await sign(university);
await recorded(central);
await navigate(central, "/next");
await shows(central, "#step-seal-results.done");
await inspect(central, "next-results");

step("anybody can verify the election, and only the lost station's closure and the club's new keys are reported");
const irregularities = await world.irregularities();
const findings = /** @type {{ findings: { station: number, code: string }[] }[]} */ (irregularities).flatMap((group) => group.findings);
const reported = findings.map(({ station, code }) => `${station} ${code}`).sort();
expect(reported.join() === "5002 imposed-keys,5003 closed-by-commission", JSON.stringify(irregularities));
const [result] = JSON.parse(await world.run(tamga, "--json", "results", ELECTION)).certain.constituencies;
expect(result.outcome === "elected" && result.counts.join() === "4,1,2,0,0", JSON.stringify(result));

step("epilogue: the university declines a key without a form, and the station disputes it");
await world.run(tamga, "key", "new", "--clear", "--class", "member", "--station", "5001", "--out", "stranger");
await disputeForeignKey({ central, university, district, station: school.page }, join(world.folder, "stranger.request"), [PASSPHRASES[0], DISTRICT_PASSPHRASE], out);

step("epilogue: keys are registered from request files and revoked, and discarded drafts stay out of the ledger");
await Promise.all([district, ...stations.map(({ page }) => page)].map((page) => page.close()));
await world.run(tamga, "key", "new", "--clear", "--class", "observer", "--out", "observer");
await navigate(central, "/keys");
await attach(central, "#requests", join(world.folder, "members.csv"));
await press(central, "#register");
await shows(central, "#requests-error");
await attach(central, "#requests", join(world.folder, "observer.request"));
await addSigner(central, "university");
await inspect(central, "keys");
await review(central, "#register");
await reads(central, "наблюдатель", "#record");
await sign(central);
await openIncoming(university);
await sign(university);
await recorded(central);
const [, key = ""] = /name="key" value="(\w+)"/.exec(await awaitHtml(central, "/ru/stations/5003", 'name="key"')) ?? [];
await signWithHttp(central, "/stations/5003", { revoke: "yes", key, reason: "2" }, "устройство, 5003/1");
await navigate(central, "/acts");
expect(!(await central.innerText("#acts")).includes("А-1"), "the discarded act was recorded");
await inspect(central, "acts");

step("epilogue: the console shows a paper audit that has been planned");
const tomorrow = new Date(Date.now() + 30 * 3600000).toISOString().slice(0, 10);
const quorum = [world.keys.cec, world.keys.university, world.keys.observers];
await world.run(tamga, "paper-audit", "plan", ELECTION, "--roll-at", `${tomorrow} 14:00`, "--by", "cec", "--by", "university", "--by", "observers", "--out", "plan.cbor", "--yes", "--submit-with", ...quorum);
await navigate(central, "/next");
await shows(central, "#paper-audit");
await inspect(central, "paper-audit");

step("epilogue: the ledger accepts the remaining forms");
await signWithHttp(university, "/cases/new", { category: "2", place: "5001", text: "Пропал свет." }, "происшествие");
await signAct("elect", { candidate0: "1-1" }, CANDIDATES[0]);
await signAct("lot", { candidate0: "1-3", candidate1: "1-2" }, `${CANDIDATES[2]}, ${CANDIDATES[1]}`);
const succession = { number: "succeed", date: "24.01.2027", issuer: "4", text: "Решение", candidate0: "1-1", candidate1: "1-2" };
const untrue = await post(central, "/ru/acts/new/succeed", succession);
expect(untrue.html.includes("Заявленный итог не следует"), `a succession that the rule does not give is drafted: ${untrue.html}`);
await signAct("raise-capacity", { place: "5002-1", constituency: "1", ballots: "500", with: "university" }, " 500</strong>", { cosigner: university });
const extension = { number: "extend", date: "24.01.2027", issuer: "4", text: "Решение", place: "5003", until: `${tomorrow} 20:45` };
const late = await post(central, "/ru/acts/new/extend", extension);
expect(late.html.includes("продлить его уже нельзя"), `a sealed vote is extended: ${late.html}`);
await signAct("recount", { place: "5002" }, "5002. Нура, клуб");
await signAct("withdraw", { candidate0: "1-2" }, `(${CANDIDATES[1]})</strong>`);
await signAct("strike", { candidate0: "1-1" }, "После акта");
await fillAct(central, "suspend", "С-1", { "#act": "strike" });
await review(central);
await sign(central);
await recorded(central);
await navigate(central, "/acts");
await reads(central, "не действует", "#acts tbody tr:nth-child(2)");
// The archive cannot be sealed while the recount leaves the seat undecided.
await fillAct(central, "cancel", "О-9", { "#act": "recount" });
await review(central);
await sign(central);
await recorded(central);
await world.kill(universityProgram.child);
await university.close();

step("epilogue: the archive's seal survives a crash, and waits for two keys that are kept offline");
/** Adds a file to a console's queue. @param {Page} page @param {string} name */
async function addFile(page, name) {
  await navigate(page, "/queue");
  await attach(page, "#file", join(world.folder, name));
  await press(page, "#add");
}
await openSeal(central, "archive");
await addSigner(central, "university");
await addSigner(central, "observers");
await review(central);
await sign(central);
await world.kill(centralProgram.child);
await shows(central, "#stopped");
await central.close();
central = await openConsole(await startConsole("central", world.keys.cec, "enrolment/central.access"));
await openIncoming(central);
await save(central, "#draft", "archive.cbor");
await world.run(tamga, "record", "sign", "archive.cbor", "--key", world.keys.university, "--out", "university.share");
mkdirSync(join(world.folder, "no-ledger"));
const offline = await context.newPage();
await offline.goto((await world.serving("--lang", "ru", "commission", "./no-ledger", "--folder", "offline-console", "--key", world.keys.observers)).said.address);
await addFile(offline, "archive.cbor");
await inspect(offline, "offline");
await sign(offline);
await save(offline, "#actions a[href*='/signature/']", "observers.share");
await addFile(central, "members.csv");
await shows(central, "#file-error");
await inspect(central, "queue");
await addFile(central, "university.share");
await shows(central, "[data-progress=unsigned]");
await addFile(central, "observers.share");
await recorded(central);

expect(scriptErrors.length === 0, scriptErrors.join("\n"));
step("done");
await browser.close();
process.exit(0);
