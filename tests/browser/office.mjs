// @ts-check
// A real presidential election and its second round, from empty machines to the archive, by the route of
// docs/guides/deployment.md and commission.md. It counts the commands that people type and the things that they carry.
//
//   node office.mjs TAMGA CHROMIUM OUT
//
// The regular closing time has passed at the start. One act extends the voting at all stations, and cancelling it ends the
// voting, so the test waits for no clock. The audit board creates its keys, but its count is left to audit-board.mjs.
import { mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { INSTALLED, SERVER_PORTS, Server, runDrill } from "./deployment.mjs";
import { GALLERY, illustrate, screenshot } from "./gallery.mjs";
import { checkAccessibility, expect } from "./keyboard.mjs";
import { Pages, carry, effort, findPorts, locateKeys, now, passphraseOf, root, start, textOf } from "./machines.mjs";
import { attempt, codeIn, fileProtocol, follow, order, record, repeated, report, seal, take } from "./office-steps.mjs";

const [tamga = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const ORGANISATIONS = ["cec", "university", "observers", "lawyers"];
const STATIONS = [1001, 1002, 5001, 5002, 9001];
const ROLES = ["председатель", "секретарь", "член"];
const OPEN = 1;
const CLOSE = 7;
const PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч"];
/**
 * Each station's counts by round. Only the first station has enough ballots to show them. Station 5001 reports on paper, so
 * the other three must have ten ballots together for the holders to open their total.
 */
const VOTES = [
  [[5, 4, 1, 0, 0], [1, 2, 1, 0, 0], [1, 1, 1, 0, 0], [1, 1, 1, 0, 0], [2, 1, 0, 0, 0]],
  [[4, 6, 0, 0], [2, 2, 0, 0], [1, 2, 0, 0], [1, 2, 0, 0], [2, 1, 0, 0]],
];
const began = Date.now();
const step = (/** @type {string} */ what) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${what}`);
const file = (/** @type {string[]} */ ...lines) => new Blob([lines.join("\n"), "\n"]);
const personalNumber = (/** @type {number} */ station, /** @type {number} */ index) => String(90000000000000 + station * 1000000 + index);
const votesAt = (/** @type {number} */ index) => VOTES[now.round - 1]?.[index] ?? [];
const sum = (/** @type {number[]} */ counts) => counts.reduce((total, count) => total + count, 0);
/** Returns the date and the time in Bishkek, some minutes from now. @param {number} minutes */
function bishkek(minutes) {
  const text = new Date(Date.now() + (360 + minutes) * 60000).toISOString();
  return { day: text.slice(0, 10), time: text.slice(11, 16) };
}
/** Returns hours of voting that have just ended. */
function pastHours() {
  const { day, time } = bishkek(0).time === "00:00" ? bishkek(-1) : bishkek(0);
  return { day, opens: "00:00", closes: time, decree: file("Decree"), number: String(now.round), date: day };
}
/** @template T @param {Record<string, T>} things @param {string} name */
const named = (things, name) => /** @type {T} */ (things[name]);
/** @template T @param {string[]} names @param {(name: string, index: number) => Promise<T>} make */
const byName = async (names, make) => Object.fromEntries(await Promise.all(names.map(async (name, index) => [name, await make(name, index)])));
/** The faults that do not stop the election. @type {string[]} */
const faults = [];
process.on("exit", () => { console.error(faults.join("\n\n")); });
/** @param {string} html @param {string[]} texts */
function reads(html, ...texts) {
  for (const text of texts) if (!textOf(html).includes(text)) faults.push(`"${text}" is not in: ${textOf(html)}`);
}

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const context = await browser.newContext({ viewport: { width: 1280, height: 900 } });
context.setDefaultTimeout(120000);
context.on("weberror", (error) => { faults.push(String(error.error())); });
/** Checks that a page is accessible and fits a phone. The gallery has it in every language. @param {Pages} pages @param {string} path @param {string} name */
async function inspect(pages, path, name) {
  if (INSTALLED && !GALLERY) return;
  const page = await context.newPage();
  await page.goto(pages.address);
  for (const language of GALLERY ? ["en", "ky", "ru"] : ["ru"]) {
    await page.goto(new URL(`/${language}${path}`, page.url()).href);
    for (const width of [1280, 390]) {
      await page.setViewportSize({ width, height: 900 });
      await screenshot(page, { path: join(out, `office-${name}-${language}-${width}.png`), fullPage: true });
      if (await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)) faults.push(`${name} in ${language} is wider than ${width}`);
    }
  }
  await checkAccessibility(page).catch((error) => faults.push(String(error)));
  await page.close();
}
/** Takes a picture for the commission's guides. @param {Pages} pages @param {string} path @param {string} name @param {string} [selector] */
async function depict(pages, path, name, selector) {
  if (now.round === 1) await illustrate(context, `${pages.address}&to=/en${path}`, `commission-${name}`, selector);
}

step("the commission's server invites the others");
let port = await findPorts(7 * SERVER_PORTS);
const nextPorts = () => ({ host: "127.0.0.1", port: (port += SERVER_PORTS) - SERVER_PORTS });
/** @param {string} machine @param {number} [first] a server's first port */
const startOffice = (machine, first) => (INSTALLED && first ? new Server(machine, first).enable() : start(tamga, machine, "office", "--no-browser"));
const host = await startOffice("server-cec", port);
await inspect(host, "", "setup");
await host.post("", { commission: "cec", ...nextPorts() });
for (const organisation of ORGANISATIONS.slice(1)) await host.post("", { invite: "organisation", organisation });
await depict(host, "", "invite", "#invitations");
let usedInvitation = "";
/** Starts a machine's office, and types its invitation. @param {string} party */
async function admit(party) {
  if (!/^(server|office)/.test(party)) await host.post("", { invite: "party", party });
  const [, invitation = ""] = await host.until("", new RegExp(`data-party="${party}"[^]*?<code class="large">([^<]*)`));
  const ports = /^(server|registry)/.test(party) ? nextPorts() : undefined;
  const office = await startOffice(party, ports?.port);
  if (party === "registry") reads((await office.post("", { invitation: usedInvitation })).html, "already been enrolled");
  if (party === "office-university") usedInvitation = invitation;
  const { html } = await office.post("", { invitation: carry("server-cec", "invitation", invitation), ...ports });
  expect(html.includes("First round"), `${party} has not joined: ${textOf(html)}`);
  return office;
}
const servers = await byName(ORGANISATIONS, async (name) => (name === "cec" ? host : admit(`server-${name}`)));
const offices = await byName(ORGANISATIONS, (name) => admit(`office-${name}`));
const commission = named(offices, "cec");
await byName(ORGANISATIONS, (name) => take(named(offices, name), "keys", { ky: name, ru: name, en: name, ...repeated(named(offices, name)) }));
await inspect(commission, "", "define");
await depict(commission, "", "define", "#define-1");
const [, rules = ""] = await commission.until("", /name="rules"[^>]*>([^<]*)/);
const membersAt = (/** @type {number} */ index) =>
  ["Айгуль", "Бермет", "Чолпон"].map((name) => `${["Абдиева", "Бакирова", "Жумаева", "Кадырова", "Маматова"][index]} ${name}`);
const appointed = file("УИК;ФИО;Должность", ...STATIONS.flatMap((station, index) => membersAt(index).map((name, seat) => `${station};${name};${ROLES[seat]}`)));
const definition = {
  ...pastHours(), ky: "Президентти шайлоо", ru: "Выборы Президента", en: "Election of the President", origin: "president.example.org", members: appointed,
  rules: rules.replaceAll("&quot;", '"').replace("checkpoint_interval_ms = 1000", `checkpoint_interval_ms = ${INSTALLED ? 1000 : 200}`),
  candidates: file("ФИО;Пол;Очередность регистрации;Примечание", "Асанов Азамат;м;2;врач", "Бекова Айгуль;ж;3;", "Исаков Данияр;м;1;"),
  stations: file("УИК;Адрес;Область;ТИК;АСУ;Вид;Часовой пояс", "1001;Бишкек, школа № 5;Город Бишкек;Ленинская;нет;;", "1002;Бишкек, лицей № 9;Город Бишкек;Ленинская;нет;;",
    "5001;Сары-Таш, школа;Ошская область;Алайская;нет;;", "5002;Гульча, школа;Ошская область;Алайская;нет;;",
    "9001;Дакка, посольство;;;нет;за рубежом;+06:00"),
};
// The definition can change until everybody has signed, so the commission tries a parliament first.
const [heading, ...rows] = (await definition.stations.text()).trim().split("\n");
const parliament = {
  ...pastHours(), election: "parliament", origin: "kenesh.example.org",
  candidates: file("Округ;ФИО;Пол;Очередность регистрации", "1;Асанов Азамат;м;2", "1;Бекова Айгуль;ж;3", "1;Исаков Данияр;м;1",
    "2;Алиева Чолпон;ж;1", "2;Жээнбаев Тилек;м;2", "2;Эсенов Кубат;м;3"),
  stations: file(`${heading};Округ`, ...rows.map((row, index) => `${row};${[1, 1, 2, 2, ""][index]}`)),
};
reads(await attempt(commission, "define", parliament), "Choose a file.");
reads(await take(commission, "define", { ...parliament, members: appointed }), "rules version 6", "Constituency No 2", "seats: 3 (a majority is 2)");
await host.until("", /value="district-\d+">[^<]*Алайская/);
reads(await attempt(commission, "define", definition), "What does each of them hold?");
reads(await take(commission, "define", { ...definition, "candidates-column": "ignore=Примечание" }), "columns that were not read: Примечание");
const territories = await Promise.all(["Ленинская", "Алайская"].map(async (title) => (await host.until("", new RegExp(`value="(district-\\d+)">[^<]*${title}`)))[1] ?? ""));
const districts = await Promise.all(territories.map(admit));
const registry = await admit("registry");
const holderOffices = await Promise.all(ORGANISATIONS.slice(0, 3).map((name) => admit(`holder-${name}`)));

/** Founds the current round, starts its nodes and submits its definition. Returns its id. */
async function found() {
  await byName(ORGANISATIONS, async (name) => {
    const code = codeIn(await take(named(servers, name), "node", repeated(named(servers, name))));
    if (name === "lawyers") reads(await attempt(named(offices, name), "card", { code: "0000 ".repeat(6) }), "This is not the code of the node");
    await take(named(offices, name), "card", { code });
  });
  const ids = await byName(ORGANISATIONS, async (name) => (await named(offices, name).until("", new RegExp(`id="sign-${now.round}"[^>]*><section[^>]*"due"[^]*?((?:[0-9a-f]{4} ){15}[0-9a-f]{4})</pre>`)))[1]);
  const id = String(ids.cec);
  expect(Object.values(ids).every((other) => other === id), "the organisations read out different ids");
  if (now.round === 1) await inspect(named(offices, "university"), "", "sign");
  const { origin, headers } = named(offices, "university");
  const kyrgyz = await (await fetch(`${origin}/ky`, { headers })).text();
  reads(await named(offices, "university").get(), "checkpoints every");
  expect(kyrgyz.includes(id) && !kyrgyz.includes("checkpoints every"), `the Kyrgyz draft is in English: ${textOf(kyrgyz)}`);
  await depict(named(offices, "university"), "", "found", "#sign-1");
  reads(await attempt(named(offices, "lawyers"), "sign", { id: "ab".repeat(32) }), "nothing was signed");
  await byName(ORGANISATIONS, (name) => take(named(offices, name), "sign", { id }));
  expect((await attempt(registry, "pin", { id: "ab".repeat(32) })).includes('role="alert"'), "an office accepts another election's id");
  await Promise.all([...Object.values(servers), ...districts, registry, ...holderOffices].map((office) => take(office, "pin", { id })));
  await byName(ORGANISATIONS, (name) => take(named(servers, name), "start"));
  await take(commission, "submit");
  return id;
}

/** Registers keys, appoints the holders, submits the roll and starts the registry. Returns the consoles and the holders' pages. */
async function prepare() {
  const owners = now.round === 1 ? [registry, ...districts, ...holderOffices] : holderOffices;
  const fingerprints = await Promise.all(owners.map(async (office) => codeIn(await take(office, "key", repeated(office)))));
  const [central, university, observers, lawyers, lenin, alay] = /** @type {[Pages, Pages, Pages, Pages, Pages, Pages]} */ (
    await Promise.all([...Object.values(offices), ...districts].map((office) => follow(office, "console"))));
  const keys = await Promise.all(fingerprints.map(async (code) => (await central.until("/requests", new RegExp(`value="(\\w+)"[^>]*> ${code}`)))[1] ?? ""));
  if (now.round === 1) {
    await inspect(central, "/requests", "requests");
    await depict(central, "/requests", "keys");
    await record([central, university], "/requests", { key: keys.slice(0, 3), with: "university" }, () => ({ unverified: "yes" }));
  }
  await record([central, university, observers], "/requests", { key: keys.slice(-3), threshold: 2 });
  const holders = await Promise.all(holderOffices.map((office) => follow(office, "holder")));
  await Promise.all(holders.map(async (holder) => {
    await holder.until("", /<title>● Unlock your keys/);
    await order(holder, "locked", "unlock");
    await order(holder, "test", "test");
    await holder.until("", /data-stage="waiting"/);
  }));
  const voters = STATIONS.flatMap((station) => [...Array(12).keys()].map((index) => `${personalNumber(station, index)};${station};Абдиев Азамат`));
  const second = { second: passphraseOf("the second officer"), "second-again": passphraseOf("the second officer") };
  if (now.round === 1) {
    // A roll that leaves a station empty is not submitted unasked.
    await take(registry, "import", { ...second, pin: "ПИН", station: "УИК", table: file("ПИН;УИК;ФИО", ...voters.slice(12)) });
    reads(await attempt(registry, "roll", {}), "empty roll: 1 (1001)", "I understand: continue");
    await inspect(registry, "", "question");
  }
  await take(registry, "import", { ...second, pin: "ПИН", station: "УИК", ...(now.round === 1 ? { table: file("ПИН;УИК;ФИО", ...voters) } : {}) });
  await take(registry, "roll");
  await take(registry, "serve", second);
  await host.until("", new RegExp(`id="enrolment-${now.round}"(?:(?!without-registry|</section>)[^])*<form`));
  await take(host, "enrolment", { site: `https://round-${now.round}.example.org` });
  await central.until("/next", /class="done" id="step-registry-service"|id="step-registry-service" class="done"/);
  return { central, university, observers, lawyers, lenin, alay, holders };
}

/** Takes a round from the Roll seal to its summary tables. @param {Awaited<ReturnType<typeof prepare>>} consoles */
async function vote({ central, university, lenin, alay, holders }) {
  reads(await seal([central], "roll"), "Voters: 60. Stations: 5.");
  /** @type {{ number: number, device: (path: string, body?: object) => Promise<string> }[]} */
  const devices = [];
  const act = { date: bishkek(0).day, issuer: 4, final: "yes", text: "Decision" };
  const { day, time } = bishkek(120);
  reads(await record([central], "/acts/new/extend", { ...act, number: "1", territory: "all", until: `${day} ${time}` }), "Stations: 5", "Ленинская: 2 of 2");
  await Promise.all(stations.map(async (station, index) => {
    await report(station, OPEN, { seals: "П-001" });
    const folder = join(root, station.pages.machine);
    const token = readFileSync(join(folder, readdirSync(folder, { recursive: true }).map(String).find((path) => path.endsWith("device.token")) ?? ""), "utf8");
    /** @param {string} path @param {object} [body] */
    const device = async (path, body) => (await fetch(`${station.pages.origin}/device/v1/${path}`,
      { method: body ? "POST" : "GET", headers: { authorization: `Bearer ${token}`, "content-type": "application/json" }, body: JSON.stringify(body) })).text();
    if (INSTALLED) return devices.push({ number: station.number, device });
    for (let voter = 0; voter < sum(votesAt(index)); voter += 1) {
      const request = { personal_number: personalNumber(station.number, voter), method: "fingerprint" };
      let response = { ballot: false, answer: "" };
      for (let tries = 0; tries < 10 && !response.ballot; tries += 1) {
        response = JSON.parse(await device("identify", request));
      }
      expect(response.ballot, `station ${station.number}: ${response.answer}`);
      await device("ballot", { handed_out: true });
    }
  }));
  if (INSTALLED) {
    let admitted = 0;
    // Each voter must be counted in a published checkpoint. A station may work offline only while the nodes choose a leader.
    const admitVoter = async (mayBeOffline = false) => {
      const { number, device } = /** @type {(typeof devices)[0]} */ (devices[admitted % devices.length]);
      const request = { personal_number: personalNumber(number, Math.floor(admitted / devices.length)), method: "fingerprint" };
      const allowance = async () => JSON.parse(await device("state")).offline_allowance_left;
      const before = await allowance();
      let response = { ballot: false, answer: "" };
      for (let tries = 0; tries < 10 && !response.ballot; tries += 1) response = JSON.parse(await device("identify", request));
      expect(response.ballot, `station ${number}: ${response.answer}`);
      if (!mayBeOffline && !(before > 0 && await allowance() === before)) faults.push(`voter ${admitted + 1} was admitted offline (allowance: ${before})`);
      await device("ballot", { handed_out: true });
      await central.until("/overview", new RegExp(`\\b${admitted += 1} of 60`));
    };
    await runDrill({ admitVoter, offices, id: firstId, sparePort: port, step });
    await browser.close();
    step("done");
    process.exit(faults.length === 0 ? 0 : 1);
  }
  const [, extension = ""] = await central.until("/acts/new/cancel", /value="(whole-\w+)"/);
  await record([central], "/acts/new/cancel", { ...act, number: "2", act: extension });
  await Promise.all(stations.map(async (station, index) => {
    const ballots = sum(votesAt(index));
    await report(station, CLOSE, { printed_own: ballots, printed_other: 0, spoiled: 0, slips: ballots, signatures: ballots });
    if (station.number !== 5001) await fileProtocol(station, votesAt(index));
  }));
  reads(await stations[0]?.pages.get("/protocol/print") ?? "", `https://round-${now.round}.example.org/p/`);
  await seal([central], "voting", { passphrase: passphraseOf(central.machine) });
  const [first, second] = /** @type {[Pages, Pages]} */ (holders.slice(1));
  await first.until("", /Wait for the remaining protocols[^]*5001\/1/);
  await enterPaperProtocol([central, university]);
  await first.until("", /<title>● Open the totals now/);
  if (now.round === 1) await inspect(first, "", "holder");
  expect(!/class="done" id="step-totals"|id="step-totals" class="done"/.test(await central.get("/next")), "the totals are ticked before they are open");
  await Promise.all([first, second].map((holder) => order(holder, "ready", "release")));
  reads((await first.until("", /data-stage="done"/)).input ?? "", "open; ballots: 13");
  for (const [index, district] of [lenin, alay].entries()) {
    const table = `${territories[index]?.slice("district-".length)}-1`;
    await district.until("/tables", new RegExp(`value="${table}"`));
    const signed = await record([district], "/tables", { table });
    reads(signed, `only in the national total: ${district === lenin ? 4 : 6}`);
  }
}

const BLANK_PDF = [
  "%PDF-1.4", "1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj", "2 0 obj <</Type/Pages/Count 1/Kids[3 0 R]>> endobj",
  "3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]>> endobj", "trailer <</Size 4/Root 1 0 R>>", "%%EOF",
];

/** The commission types station 5001's protocol twice, with one slip. @param {[Pages, Pages]} signers */
async function enterPaperProtocol(signers) {
  const [typist] = signers;
  const figures = Object.fromEntries([...[12, 3, 0, 3, 0, 3, 0, 3].map((value, line) => [`line-${line}`, value]), ...votesAt(2).map((value, index) => [`votes-1-${index}`, value])]);
  const hidden = (/** @type {string} */ html) => Object.fromEntries([...html.matchAll(/type="hidden" name="([^"]*)" value="([^"]*)"/g)].map((match) => [match[1], match[2]]));
  let html = (await typist.until("/paper?place=5001-1", /First typing/)).input ?? "";
  if (now.round === 1) await inspect(typist, "/paper?place=5001-1", "paper");
  for (const [typed, expected] of /** @type {[object, string][]} */ ([[{ "votes-1-0": 7 }, "Second typing"], [{}, "The two typings differ"], [{}, "Both typings agree"]])) {
    ({ html } = await typist.post("/paper", { ...hidden(html), ...figures, ...typed }));
    reads(html, expected);
  }
  // The station printed no secret sheet, so the commission creates a code. The university types the votes too.
  ({ html } = await typist.post("/paper", { ...hidden(html), "create-code": "yes" }));
  const code = hidden(html)["new-code"] ?? "";
  const pile = Object.fromEntries(votesAt(2).map((votes, place) => [`votes-1-${place}`, String(votes)]));
  const fields = { ...hidden(html), code, with: "university", document: file(...BLANK_PDF) };
  const signed = await record(signers, "/paper", fields, () => ({ code, ...pile }));
  expect(!/Асанов|Asanov/.test(signed), "the draft shows counts that must be hidden");
}

step("the organisations found the first round");
const firstId = await found();
step("keys, holders and the roll");
const first = await prepare();
await inspect(host, "", "server");
await inspect(registry, "", "registry");

step("the stations enrol");
await first.central.post("/enrolment/import", { table: appointed });
await first.university.post("/appointments", { table: appointed });
const sheets = await first.central.get("/enrolment/sheets");
const stations = await Promise.all(STATIONS.map(async (number, position) => {
  const pages = await start(tamga, `station-${number}`, "station");
  const onSheet = (/** @type {string} */ part) => sheets.match(new RegExp(`data-station="${number}"[^]*?sheet-${part}[^>]*>([^<]*)`))?.[1] ?? "";
  await pages.post("/enrolment/start", { address: onSheet("address"), station: number, code: onSheet("code") });
  await pages.post("/enrolment/confirm", {});
  for (const [index, passphrase] of PASSPHRASES.entries()) await pages.post("/enrolment/member", { index, passphrase, "passphrase-again": passphrase });
  await pages.post("/enrolment/send", {});
  const [, form = ""] = await pages.until("", /id="form-code"[^>]*>([^<]*)/);
  await first.central.until("/enrolment", new RegExp(`data-request="${number}"`));
  return { number, pages, form, members: membersAt(position), passphrases: PASSPHRASES };
}));
await inspect(first.central, "/next", "next");
await depict(first.central, "/enrolment", "enrol");
await record([first.central, first.university], "/enrolment/approve", { codes: stations.map(({ form }) => form).join("\n"), with: "university" },
  (html) => Object.fromEntries(stations.map(({ number, form }) => [html.match(`name="(form-${number}-[^"]*)`)?.[1] ?? "unsampled", form])));

step("the first round");
await vote(first);
reads((await first.central.until("/result", /Second round/)).input ?? "", "This result is preliminary", "43.48 %", "a majority needs 12", "Protocols: 5 of 5");
reads(await first.central.get("/overview"), "38.33 %", "23 of 60", "Ленинская 2 2 2 2");
reads(await first.central.get("/next"), "Found the second round");
for (const path of ["overview", "result", "acts"]) await inspect(first.central, `/${path}`, path);
await depict(first.central, "/overview", "day");
await depict(first.central, "/result", "result");
await depict(first.central, "/next", "next");
await inspect(first.central, (await first.central.until("/acts", /href="\/en(\/acts\/\d+)"[^>]*>1,/))[1] ?? "", "act");
await inspect(first.lenin, (await first.lenin.until("/tables", /href="\/en(\/tables\/[^"]+)"/))[1] ?? "", "table");

step("an audit board's members create their own keys");
const [, node = ""] = await host.until("", /<code>(https:[^<]*)/);
const board = await start(tamga, "board", "paper-audit", "board", node, "--genesis", firstId.replaceAll(" ", ""), "--folder", "board");
for (const [organisation, organisationConsole] of Object.entries({ university: first.university, observers: first.observers })) {
  const links = async () => [...(await board.get("/members")).matchAll(/href="\/en(\/members\/\w+)"/g)].map((match) => match[1]);
  const earlier = await links();
  await board.post("/members", { organisation, passphrase: passphraseOf(organisation), "passphrase-again": passphraseOf(organisation) });
  const request = await fetch(`${board.origin}/en${(await links()).find((link) => !earlier.includes(link))}`, { headers: board.headers });
  const { html } = await organisationConsole.post("/paper-audit/boards", { add: "yes", requests: carry("board", "file", await request.blob()) });
  expect(request.ok && !html.includes("requests-error"), textOf(html));
}
await board.stop();
await seal([first.central, first.lawyers], "results", { with: "lawyers" });
await depict(first.central, "/next/seal/archive", "archive");
await depict(commission, "", "second-round", "#define-2 details");

step("the registry's machine is switched off, which the console reports");
await registry.stop();
await first.central.until("/cases", /id="outages"[^>]*>Registry/);
now.round = 2;
Object.assign(registry, await start(tamga, "registry", "office", "--no-browser"));

step("the second round is founded, and the stations join it without a sheet");
/** Has a member ask for the second round. @param {Pages} pages @param {string} passphrase */
const joinSecondRound = async (pages, passphrase = PASSPHRASES[1] ?? "") => (await pages.post("/enrolment/second-round", { "first-member": 1, "first-passphrase": passphrase })).html;
for (const station of stations) {
  // A computer that is locked may switch elections even if it has not sent its protocol.
  if (station.number === 5001) station.pages = await station.pages.stop().then(() => start(tamga, "station-5001", "station"));
  else await station.pages.until("/finish", /id="switch-off"/);
  await station.pages.post("/enrolment/next", {});
  reads(await joinSecondRound(station.pages), "has not started a second round yet");
}
await take(commission, "define", pastHours());
const secondId = await found();
const second = await prepare();
for (const { pages, number } of stations) {
  if (number === 1001) await inspect(pages, "", "station-second-round");
  expect((await joinSecondRound(pages, "not the passphrase")).includes("first-passphrase-error"), "a wrong passphrase is accepted");
  reads(await joinSecondRound(pages), secondId);
  await pages.post("/enrolment/keep-keys", { member: 1, passphrase: PASSPHRASES[1] ?? "" });
}
step("the second round");
await vote(second);
await second.central.until("/result", /Elected: Bekova Aigul/);
for (const stage of ["results", "archive"]) await seal([second.central, second.lawyers], stage, { with: "lawyers" });
await take(named(offices, "observers"), "revocations");
reads(await take(named(offices, "observers"), "archive"), "VERIFIED");
for (const holder of second.holders) await order(holder, "destroy", "destroy");
for (const holder of second.holders) await holder.until("", /data-stage="destroyed"/);
await browser.close();

const keys = [...locateKeys().values()];
expect(keys.length > 50 && keys.every((machines) => machines.size === 1), "a secret key is on more than one machine");
for (const [round, commandsMax, carriedMax] of /** @type {const} */ ([[1, 25, 15], [2, 10, 5]])) {
  const count = (/** @type {string} */ kind) => effort.filter((one) => one.round === round && one.kind === kind).length;
  console.log(`round ${round}: commands ${count("command")}, files ${count("file")}, invitations ${count("invitation")}`);
  expect(count("command") <= commandsMax && count("file") + count("invitation") <= carriedMax, `round ${round} takes too much`);
}
expect(faults.length === 0, "some pages have the faults that are listed below");
step("done");
process.exit(0);
