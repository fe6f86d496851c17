// @ts-check
// An election is founded with a provisional ballot, and its stations enrol. It is then corrected twice, votes, and is
// audited from its first digest, by the route of docs/guides/commission.md. The script counts each party's steps. At the
// end, a repeat election is founded beside the result.
//
//   node correction.mjs TAMGA CHROMIUM OUT
//
// | station | what happens to it |
// |---|---|
// | 1001 | runs throughout, and follows both corrections by itself |
// | 1002 | the second correction abolishes it |
// | 1003 | the second correction adds it |
// | 5001 | is offline during both corrections, and opens the first ballot |
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium } from "playwright-core";
import { checkAccessibility, expect } from "./keyboard.mjs";
import { Pages, findPorts, now, passphraseOf, root, start, textOf } from "./machines.mjs";
import { attempt, codeIn, done, fileProtocol, follow, order, record, repeated, report, seal, take } from "./office-steps.mjs";

const [tamga = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const ORGANISATIONS = ["cec", "university", "observers", "lawyers"];
const PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч"];
const PHASES = { open: 1, offline: 4, close: 7 };
/** The exchange's port, and five for each of four ledgers. */
const SERVER_PORTS = 21;
const STEPS_MAX = 5;
/** The minutes between defining the last correction and its opening hour, within which it must be founded. */
const FOUNDING_MINUTES = 5;
/** Each station's votes. The last candidate is the one whom the first correction adds. */
const VOTES = [1, 2, 7, 0];

const began = Date.now();
const announce = (/** @type {string} */ what) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${what}`);
const table = (/** @type {string[]} */ ...rows) => new Blob([rows.join("\n"), "\n"]);
const voterAt = (/** @type {number} */ station, /** @type {number} */ index) => String(90000000000000 + station * 1000000 + index);
const membersOf = (/** @type {number} */ station) =>
  ["Айгуль", "Бермет", "Чолпон"].map((name) => `${{ 1001: "Абдиева", 1002: "Бакирова", 1003: "Жумаева" }[station] ?? "Кадырова"} ${name}`);
/** Returns the tables of these stations, their members and their voters. @param {number[]} numbers */
function tablesOf(...numbers) {
  const roles = ["председатель", "секретарь", "член"];
  const place = (/** @type {number} */ number) => (number < 5000 ? "Город Бишкек;Ленинская" : "Ошская область;Алайская");
  return {
    stations: table("УИК;Адрес;Область;ТИК;АСУ", ...numbers.map((number) => `${number};Школа № ${number};${place(number)};нет`)),
    members: table("УИК;ФИО;Должность", ...numbers.flatMap((number) => membersOf(number).map((name, seat) => `${number};${name};${roles[seat]}`))),
    voters: table("ПИН;УИК;ФИО", ...numbers.flatMap((number) => [...Array(12).keys()].map((index) => `${voterAt(number, index)};${number};Абдиев Азамат`))),
  };
}
const candidates = (/** @type {string[]} */ ...rows) => table("ФИО;Пол;Очередность регистрации", "Асанов Азамат;м;1", "Бекова Айгуль;ж;2", ...rows);
/** Returns the date and the time of day in Bishkek. @param {number} timeMs */
const inBishkek = (timeMs) => new Date(timeMs + 6 * 3600000).toISOString().slice(0, 16).split("T");
/** @param {string} html @param {string[]} texts */
const reads = (html, ...texts) => texts.forEach((text) => expect(textOf(html).includes(text), `"${text}" is not in: ${textOf(html)}`));

/** The steps that each machine has taken, by round. @type {Map<string, string[]>} */
const steps = new Map();
/** @param {Pages} pages @param {string} step */
function count(pages, step) {
  const key = `round ${now.round}, ${pages.machine}`;
  steps.set(key, [...steps.get(key) ?? [], step]);
}
/** Takes an office's step, and counts it. @type {typeof take} */
const act = (office, step, fields) => { count(office, step); return take(office, step, fields); };

/** Passes connections on to a local port for as long as `line.isUp`. Returns its own address. @param {{ isUp: boolean }} line @param {number} port */
async function relay(line, port) {
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1");
    const end = () => { near.destroy(); far.destroy(); };
    for (const [from, to] of /** @type {const} */ ([[near, far], [far, near]])) {
      from.on("data", (bytes) => (line.isUp ? to.write(bytes) : end())).on("error", end).on("close", () => to.end());
    }
  });
  await new Promise((resolve) => { server.listen(0, "127.0.0.1", () => resolve(0)); });
  return `127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
}

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** Checks that a page is accessible and fits a phone, and saves its picture. @param {Pages} pages @param {string} name */
async function inspect(pages, name, path = "") {
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 900 } })).newPage();
  await page.goto(`${pages.address}&to=/en${path}`);
  await page.evaluate(() => document.querySelectorAll("section.later > details").forEach((one) => one.setAttribute("open", "")));
  await page.screenshot({ path: join(out, `correction-${name}.png`), fullPage: true });
  await checkAccessibility(page);
  await page.setViewportSize({ width: 390, height: 900 });
  expect(await page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth), `${name} is wider than a phone`);
  await page.context().close();
}

announce("the parties join");
const firstPort = await findPorts(5 * SERVER_PORTS);
const addressOf = (/** @type {number} */ index) => ({ host: "127.0.0.1", port: firstPort + index * SERVER_PORTS });
const host = await start(tamga, "server-cec", "office", "--no-browser");
await host.post("", { commission: "cec", ...addressOf(0) });
for (const organisation of ORGANISATIONS.slice(1)) await host.post("", { invite: "organisation", organisation });
/** @param {string} party @param {object} [address] */
async function invite(party, address) {
  await host.post("", { invite: "party", party });
  const [, invitation = ""] = await host.until("", new RegExp(`data-party="${party}"[^]*?<code class="large">([^<]*)`));
  const office = await start(tamga, party, "office", "--no-browser");
  await office.post("", { invitation, ...address });
  return office;
}
const founders = await Promise.all(ORGANISATIONS.map(async (name, index) => {
  const office = await invite(`office-${name}`);
  await take(office, "keys", { ky: name, ru: name, en: name, ...repeated(office) });
  return { office, server: index === 0 ? host : await invite(`server-${name}`, addressOf(index)) };
}));
const [commission, university] = founders.map(({ office }) => office);
if (!commission || !university) throw new Error("a founder is missing");

/** Founds the round that is defined. Returns its digest, and the differences that a founder has read. */
async function found() {
  await Promise.all(founders.map(async ({ office, server }) => act(office, "card", { code: codeIn(await act(server, "node", repeated(server))) })));
  const [review = "", id = ""] = await university.until("", new RegExp(`id="sign-${now.round}"[^>]*><section[^>]*"due"[^]*?((?:[0-9a-f]{4} ){15}[0-9a-f]{4})</pre>`));
  if (now.round === 3) await inspect(university, "sign");
  await Promise.all(founders.map(({ office }) => act(office, "sign", { id })));
  await Promise.all([...founders.map(({ server }) => server), district, registry, ...holderOffices].map((office) => act(office, "pin", { id })));
  await Promise.all(founders.map(({ server }) => act(server, "start")));
  await act(commission, "submit");
  return { id, changes: review.match(/class="notice changes"[^]*?<\/ul>/)?.[0] ?? "" };
}

/** Appoints the holders, submits the roll and starts the registry. Returns the organisations' consoles. @param {Blob} [voters] */
async function prepare(voters) {
  const owners = [...now.round === 1 ? [registry] : [], ...holderOffices];
  const fingerprints = await Promise.all(owners.map(async (office) => codeIn(await act(office, "key", repeated(office)))));
  const consoles = /** @type {[Pages, Pages, Pages]} */ (await Promise.all(founders.slice(0, 3).map(({ office }) => follow(office, "console"))));
  const [central, second] = consoles;
  const keys = await Promise.all(fingerprints.map(async (code) => (await central.until("/requests", new RegExp(`value="(\\w+)"[^>]*> ${code}`)))[1] ?? ""));
  if (now.round === 1) await record([central, second], "/requests", { key: keys.slice(0, 1), with: "university" }, () => ({ unverified: "yes" }));
  await record(consoles, "/requests", { key: keys.slice(-3), threshold: 2 });
  consoles.forEach((signer) => count(signer, "appoint the holders"));
  await Promise.all(holderOffices.map(async (office) => {
    const holder = await follow(office, "holder");
    for (const [stage, step] of /** @type {const} */ ([["locked", "unlock"], ["test", "test"]])) {
      count(holder, step);
      await order(holder, stage, step);
    }
    await holder.until("", /data-stage="waiting"/);
  }));
  const officer = { second: passphraseOf("the second officer"), "second-again": passphraseOf("the second officer") };
  await act(registry, "import", { ...officer, pin: "ПИН", station: "УИК", ...voters && { table: voters } });
  await act(registry, "roll");
  await act(registry, "serve", officer);
  await central.until("/next", /class="done" id="step-registry-service"|id="step-registry-service" class="done"/);
  return consoles;
}

/** Enrols stations with their sheets. @param {Pages[]} consoles @param {Blob} members @param {number[]} numbers */
async function enrol([central, second], members, numbers) {
  if (!central || !second) throw new Error("enrolment takes two consoles");
  await central.post("/enrolment/import", { table: members });
  await second.post("/appointments", { table: members });
  const sheets = await central.get("/enrolment/sheets");
  expect([...sheets.matchAll(/data-station="/g)].length === numbers.length, "a station that keeps its keys gets a sheet");
  const stations = await Promise.all(numbers.map(async (number) => {
    const pages = await start(tamga, `station-${number}`, "station");
    const [address = "", code = ""] = ["address", "code"].map((part) => sheets.match(new RegExp(`data-station="${number}"[^]*?sheet-${part}[^>]*>([^<]*)`))?.[1]);
    const line = { isUp: true };
    await pages.post("/enrolment/start", { address: await relay(line, Number(address.split(":")[1])), station: number, code });
    await pages.post("/enrolment/confirm", {});
    for (const [index, passphrase] of PASSPHRASES.entries()) await pages.post("/enrolment/member", { index, passphrase, "passphrase-again": passphrase });
    await pages.post("/enrolment/send", {});
    await central.until("/enrolment", new RegExp(`data-request="${number}"`));
    return { number, pages, line, form: (await pages.until("", /id="form-code"[^>]*>([^<]*)/))[1] ?? "", members: membersOf(number), passphrases: PASSPHRASES };
  }));
  await record([central, second], "/enrolment/approve", { codes: stations.map(({ form }) => form).join("\n"), with: "university" },
    (html) => Object.fromEntries(stations.map(({ number, form }) => [html.match(`name="(form-${number}-[^"]*)`)?.[1] ?? "unsampled", form])));
  await Promise.all(stations.map(({ pages }) => pages.until("/day", /id="report-1"/)));
  return stations;
}
/** @typedef {Awaited<ReturnType<typeof enrol>>[number]} Station */

/** Identifies a voter through the device API, and returns the desk's answer. @param {Station} station @param {number} index */
async function identify({ pages, number }, index) {
  const token = readFileSync(join(root, pages.machine, "tamga/station/device.token"), "utf8");
  /** @param {string} path @param {object} body */
  const post = (path, body) => fetch(`${pages.origin}/device/v1/${path}`,
    { method: "POST", headers: { authorization: `Bearer ${token}`, "content-type": "application/json" }, body: JSON.stringify(body) });
  for (let tries = 1; ; tries += 1) {
    const { ballot, answer } = await (await post("identify", { personal_number: voterAt(number, index), method: "fingerprint" })).json();
    if (ballot) await post("ballot", { handed_out: true });
    if (tries === 10 || !["no-line", "no-answer"].includes(answer)) return ballot ? "ballot" : answer;
  }
}

/** Switches a station's computer off and on, and unlocks it. @param {Station} station */
async function restart(station) {
  await station.pages.stop();
  station.pages = await start(tamga, station.pages.machine, "station");
  await station.pages.post("/enrolment/unlock", { member: 0, passphrase: PASSPHRASES[0] ?? "" });
}

announce("the election is founded with a provisional ballot");
const [today = ""] = inBishkek(Date.now());
const [later = ""] = inBishkek(Date.now() + 48 * 3600000);
const provisional = tablesOf(1001, 1002, 5001);
const call = { day: later, opens: "08:00", closes: "20:00", decree: table("Decree"), number: "1", date: today, origin: "president.example.org" };
await take(commission, "define", { ...call, candidates: candidates(), stations: provisional.stations, members: provisional.members });
const [, districtId = ""] = await host.until("", /value="(district-\d+)">[^<]*Алайская/);
const district = await invite(districtId);
const registry = await invite("registry", addressOf(4));
const holderOffices = await Promise.all(ORGANISATIONS.slice(0, 3).map((name) => invite(`holder-${name}`)));
// Stations reach the first ledger's nodes and its service over lines that can be cut.
const nodesLine = { isUp: true };
const relays = await Promise.all(ORGANISATIONS.map(async (_, index) => `--node=${index + 1}=${await relay(nodesLine, addressOf(index).port + 2)}`));
writeFileSync(join(root, "server-cec/tamga/office/round-1/enrolment.options"), relays.join("\n"));
const first = await found();
const firstConsoles = await prepare(provisional.voters);
const [steady, abolished, remote] = /** @type {[Station, Station, Station]} */ (await enrol(firstConsoles, provisional.members, [1001, 1002, 5001]));
await seal([firstConsoles[0]], "roll");
await abolished.pages.stop();
for (const line of [nodesLine, abolished.line, remote.line]) line.isUp = false;

announce("a correction that is withdrawn pauses enrolment only meanwhile");
now.round = 2;
await inspect(commission, "define");
await take(commission, "define", { candidates: candidates("Жумабаев Тилек;м;3") });
await firstConsoles[0].until("/enrolment", /enrolment is paused/);
await attempt(commission, "define", { kind: "withdraw" });
await firstConsoles[0].until("/enrolment", /id="import"/);

announce("the first correction adds a candidate");
await act(commission, "define", { candidates: candidates("Исаков Данияр;м;3") });
const second = await found();
reads(second.changes, "Исаков Данияр");
await firstConsoles[0].until("", /id="replaced-ledger"/);
await prepare();
await steady.pages.until("", new RegExp(`id="corrected"[^]*${second.id}`));
await registry.until("", /id="retire-1"[^>]*><section[^>]*"done"/);

announce("the second correction replaces a station, and moves the day");
now.round = 3;
const MINUTE_MS = 60000;
let opensMs = (Math.floor(Date.now() / MINUTE_MS) + FOUNDING_MINUTES + 1) * MINUTE_MS;
if (inBishkek(opensMs)[1] === "23:59") opensMs += MINUTE_MS;
const [day, opens] = inBishkek(opensMs);
const [, closes] = inBishkek(opensMs + MINUTE_MS);
const [, typed = ""] = await commission.until("", /name="main"[^>]*>([^<]*)/);
const settings = { day, opens: `"${opens}"`, closes: `"${closes}"`, official_hours: `["${closes}"]`, embargo: `${day}T${closes}:00+06:00` };
const main = Object.entries(settings).reduce((text, [key, value]) => text.replace(new RegExp(`^${key} = .*`, "m"), `${key} = ${value}`), typed.replaceAll("&quot;", '"'));
// This table numbers the districts in the other order.
const corrected = tablesOf(5001, 1001, 1003);
reads(await attempt(commission, "define", { stations: corrected.stations }), "Choose a file.");
await act(commission, "define", { main, stations: corrected.stations, members: corrected.members });
const third = await found();
reads(third.changes, "1002", "1003");
const consoles = await prepare(corrected.voters);
const [central] = consoles;
await steady.pages.until("", new RegExp(`id="corrected"[^]*${third.id}`));
await inspect(steady.pages, "station");
const [added] = /** @type {[Station]} */ (await enrol(consoles, corrected.members, [1003]));

announce("a district that had no key yet asks for one, under its new number");
const fingerprint = codeIn(await take(district, "key", repeated(district)));
reads((await central.until("/requests", new RegExp(`${fingerprint}[^]*?</tr>|${fingerprint}[^]*?</label>`)))[0], "Алайская");
await done(district, "console");

announce("the offline station opens the first ballot, and delivers its records after it has moved on");
await report(remote, PHASES.open, { seals: "П-001", early: "yes" });
await report(remote, PHASES.offline, {});
expect(await identify(remote, 11) === "ballot", "the offline station admits nobody");
remote.line.isUp = true;
await remote.pages.until("", /id="old-ballot"[^]*id="accept-correction"/);
expect(await identify(remote, 10) === "not-open", "a desk hands out a ballot that it knows to be replaced");
await inspect(remote.pages, "old-ballot");
await remote.pages.post("/enrolment/correction", {});
await remote.pages.until("", new RegExp(`id="corrected"[^]*${third.id}`));
await restart(remote);
await remote.pages.until("", /id="leftovers"[^<]*3/);
nodesLine.isUp = true;
reads((await central.until("/next", /id="old-ballot"[^<]*/))[0], "5001");
await remote.pages.until("", /^(?![^]*id="leftovers")[^]*id="corrected"/);
await inspect(central, "console", "/next");

announce("the abolished station learns of the corrections from the nodes, and then from the service");
abolished.pages = await start(tamga, abolished.pages.machine, "station");
await abolished.pages.post("/enrolment/unlock", { member: 0, passphrase: PASSPHRASES[0] ?? "" });
await abolished.pages.until("", /id="replaced-ledger"/);
abolished.line.isUp = true;
await abolished.pages.until("", /id="abolished"/);
await inspect(abolished.pages, "abolished");

announce("the stations vote");
await seal([central], "roll");
const decision = { date: day ?? "", issuer: 4, final: "yes", text: "Decision" };
await record([central], "/acts/new/extend", { ...decision, number: "1", territory: "all", until: inBishkek(Date.now() + 120 * MINUTE_MS).join(" ") });
await sleep(Math.max(0, opensMs - Date.now()));
const voting = [steady, added, remote];
await Promise.all(voting.map(async (station) => {
  await report(station, PHASES.open, { seals: "П-001" });
  for (let voter = 0; voter < 10; voter += 1) expect(await identify(station, voter) === "ballot", `station ${station.number} has refused a voter`);
}));
await sleep(Math.max(0, opensMs + MINUTE_MS - Date.now()));
await record([central], "/acts/new/cancel", { ...decision, number: "2", act: (await central.until("/acts/new/cancel", /value="(whole-\w+)"/))[1] ?? "" });
await Promise.all(voting.map(async (station) => {
  await report(station, PHASES.close, { printed_own: 10, printed_other: 0, spoiled: 0, slips: 10, signatures: 10 });
  await fileProtocol(station, [...VOTES, 0]);
}));
await seal([central], "voting", { passphrase: passphraseOf(central.machine) });
await central.until("/result", /Protocols: 3 of 3/);
await seal([central, consoles[1]], "results", { with: "university" });
await central.until("/result", /Elected: Isakov Dani/);

announce("an auditor has only the first digest, and the first address");
const home = join(root, "auditor");
const env = { ...process.env, HOME: home, XDG_CONFIG_HOME: home, XDG_CACHE_HOME: home, TAMGA_LANG: "en" };
const audit = spawnSync(tamga, ["audit", `https://127.0.0.1:${firstPort + 2}`, "--genesis", first.id], { env, encoding: "utf8" });
const printed = audit.stdout + audit.stderr;
console.log(printed);
expect(audit.status === 0, "the audit has failed");
reads(printed, "VERIFIED", third.id.replaceAll(" ", ""), "opened the replaced ballot: 5001", "Elected: Isakov Dani");

for (const [party, taken] of [...steps].filter(([party]) => !party.startsWith("round 1")).sort()) {
  console.log(`${party}: ${taken.length} (${taken.join(", ")})`);
  expect(taken.length <= STEPS_MAX, "a correction takes too many steps");
}

announce("a repeat election is founded beside the result");
now.round = 4;
await take(commission, "define", { kind: "repeat-election" });
await take(commission, "define", { ...call, candidates: candidates(), stations: corrected.stations, members: corrected.members });
const repeat = await found();
reads((await central.until("/next", /A repeat election is in ledger \w+/))[0], repeat.id.replaceAll(" ", ""));
await central.until("/result", /Elected: Isakov Dani/);
await done(host, "enrolment");
await steady.pages.until("/finish", /id="switch-off"/);
await steady.pages.post("/enrolment/next", {});
reads((await steady.pages.post("/enrolment/second-round", { "first-member": 0, "first-passphrase": PASSPHRASES[0] ?? "" })).html, repeat.id);
await steady.pages.post("/enrolment/keep-keys", { member: 0, passphrase: PASSPHRASES[0] ?? "" });
await steady.pages.until("/day", /id="report-1"/);
await browser.close();
announce("done");
process.exit(0);
