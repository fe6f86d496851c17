// @ts-check
// A person plays station 1001 in the parliamentary practice election: a visitor, a complaint, the scanner and the count.
// As the central commission, they extend the voting, and after the Results seal they order a recount, an annulment and a
// further sum. The winners on the public site must be those of the paper ballots, which this story counts itself.
// practice-page.mjs says how to start it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { addSigner, awaitHtml, navigate, recorded, review, shows, sign, signWithHttp } from "./console.mjs";
import { until } from "./founding.mjs";
import { press } from "./keyboard.mjs";
import {
  awaitHub, awaitTurn, copyPapers, hub, inspectHub, listVoters, openTab, play, pressButton, runTamga, start, step, stop,
} from "./practice-page.mjs";
import * as day from "./station-day.mjs";

/** @typedef {import("playwright-core").Page} Page */

const CLOSE = 7;
const SEATS = 3;
const SAME_SEX_MAX = 2;
/** The sex of each candidate, by constituency and in the order of the ballot. @type {Record<number, string>} */
const SEXES = { 1: "mwmmw", 2: "wmwm" };
/** The number that the ballot prints beside each of them. @type {Record<number, number[]>} */
const BALLOT_NUMBERS = { 1: [1, 2, 4, 5, 6], 2: [1, 2, 3, 4] };
const COMPLAINT = "Агитация у входа.";
let passphrase = "";
let site = "";

/** Reads from the public site's API. @param {string} path */
const read = async (path) => (await fetch(`${site}/api/v1/${path}`)).json();

/** Every pile of paper ballots, with the position that each ballot marks. */
const piles = [...readFileSync(new URL("../../client/apps/practice/data/parliament/ballots.txt", import.meta.url), "utf8").matchAll(/^(\d+) (\d): (.*)$/gm)]
  .map(([, station, constituency, marks = ""]) => ({ station: Number(station), constituency: Number(constituency), marks: marks.split(" ").map(Number) }));

/** Counts a constituency's ballots, and gives out its seats. @param {number} constituency @param {typeof piles} counted */
function elect(constituency, counted, sameSexMax = SAME_SEX_MAX) {
  const marks = counted.filter((pile) => pile.constituency === constituency).flatMap((pile) => pile.marks);
  const candidates = [...SEXES[constituency] ?? ""].map((sex, index) => ({ sex, position: index + 1, votes: marks.filter((mark) => mark === index + 1).length }));
  /** @type {typeof candidates} */
  const elected = [];
  for (const candidate of candidates.sort((one, other) => other.votes - one.votes)) {
    if (elected.length < SEATS && elected.filter(({ sex }) => sex === candidate.sex).length < sameSexMax) elected.push(candidate);
  }
  return elected.map(({ position, votes }) => ({ position, votes }));
}

/** Returns the positions of the elected candidates. @param {{ position: number }[]} elected */
const listSeats = (elected) => elected.map(({ position }) => position).sort();

/** Reads a constituency's elected candidates from its public page. @param {number} constituency */
async function readElected(constituency) {
  const html = await (await fetch(`${site}/en/constituencies/${constituency}`)).text();
  const rows = [...html.matchAll(/<tr class="elected"[^>]*><th scope="row">(\d+)\. .*?<td class="n">(\d+)/g)];
  const findPosition = (/** @type {number} */ number) => (BALLOT_NUMBERS[constituency] ?? []).indexOf(number) + 1;
  return rows.map(([, number, votes]) => ({ position: findPosition(Number(number)), votes: Number(votes) })).sort((one, other) => other.votes - one.votes);
}

/** Returns the votes and lines on a turn's papers. @param {Record<string, string>} papers */
const toFields = (papers) => Object.fromEntries(Object.entries(papers).filter(([name]) => /^f\d-/.test(name)));

/** Takes the central commission's role just to sign an act about a station. @param {string} kind @param {Record<string, string>} fields */
async function signAct(kind, fields) {
  const page = await openTab("#take-centre");
  const date = (await awaitHtml(page, `/ru/acts/new/${kind}`, 'name="date"')).match(/\d\d\.\d\d\.\d{4}/)?.[0] ?? "";
  const act = { number: `${kind}-${fields.place}`, date, issuer: "4", text: "Решение", ...fields };
  await signWithHttp(page, `/acts/new/${kind}`, act, fields.place ?? "", { passphrase });
  await page.close();
  await pressButton("give-back-centre");
}

/** @param {import("./station-day.mjs").Station} station */
async function playVoting(station) {
  step("the station admits a visitor, turns two voters away, and files a complaint");
  const voters = await listVoters();
  await station.page.bringToFront();
  const answers = [];
  for (const voter of voters.slice(-3)) answers.push(await day.admitVoter(station, voter));
  assert.deepEqual(answers, ["ballot", "other-station", "elsewhere"]);
  const visitors = piles.find((pile) => pile.station === 1001 && pile.constituency === 2)?.marks ?? [];
  visitors.push(visitors[0] ?? 0);
  await day.fileComplaint(station, { text: COMPLAINT });
}

async function playDistrict() {
  step("the district finds its stations enrolled and in contact, and reads the complaint");
  const page = await openTab("#take-district");
  await awaitHtml(page, "/ru/enrolment", "<strong>2</strong>");
  await page.goto(new URL("/ru/enrolment", page.url()).href);
  assert.deepEqual(await page.locator("#progress strong").allInnerTexts(), ["0", "0", "0", "2"]);
  await until("the heartbeats", async () => !(await awaitHtml(page, "/en", "1002")).includes("No contact</"));
  await navigate(page, "/cases");
  await shows(page, "[data-open] a");
  await press(page, "[data-open] a");
  await until("the complaint's text", async () => {
    await page.fill("form.sign input[type=password]", passphrase);
    await press(page, "form.sign button");
    return (await page.innerText("#history")).includes(COMPLAINT);
  });
  await page.close();
  await pressButton("give-back-district");
}

/** @param {import("./station-day.mjs").Station} station */
async function playClosing(station) {
  step("the station enters its scanner's report, and closes");
  await pressButton("close");
  const { page, papers } = await awaitTurn("station", "OwnClosing");
  await inspectHub("scanner");
  await page.bringToFront();
  await press(page, 'main a[href="/ru/scanner"]');
  await copyPapers(page, "main", { ...toFields(papers), total: papers.total ?? "" });
  await press(page, "form[data-figures] button");
  const form = await day.openReport({ ...station, page }, CLOSE);
  await copyPapers(page, form, Object.fromEntries(Object.entries(papers).filter(([name]) => !/^(f\d|total)/.test(name))));
  await day.signForm({ ...station, page }, form);
  await page.waitForSelector("main > p.notice:not(.bad)");
  await page.close();
}

/** @param {import("./station-day.mjs").Station} station */
async function playCount(station) {
  step("the station types its own ballots and the visitors' pile");
  await pressButton("count");
  const { page, papers } = await awaitTurn("station", "OwnProtocol");
  await page.bringToFront();
  for (let member = 0; member < 2; member += 1) {
    await copyPapers(page, "main", toFields(papers));
    await press(page, "form[data-figures] button");
  }
  await day.signProtocol({ ...station, page });
  await page.close();
}

async function checkResult() {
  step("the winners are those of the paper, although a protocol is false");
  const paper = [1, 2].map((constituency) => elect(constituency, piles));
  assert.notDeepEqual(listSeats(elect(1, piles.filter((pile) => pile.station < 4000))), listSeats(elect(1, piles)), "the remote ballots change a seat");
  assert.notDeepEqual(listSeats(elect(1, piles, SEATS)), listSeats(elect(1, piles)), "the gender rule changes a seat");
  const readAll = () => Promise.all([1, 2].map(readElected));
  const falsified = await readAll();
  assert.deepEqual(falsified.map(listSeats), paper.map(listSeats));
  assert.notDeepEqual(falsified, paper);

  step("a recount that is ordered after the Results seal restores the true votes");
  await signAct("recount", { place: "1002" });
  await until("the recount", async () => JSON.stringify(await readAll()) === JSON.stringify(paper));
  await awaitHub('#deputies :text("Саматов Нурлан, Асанов Азамат, Бекова Айгуль (№ 2)")');
  await inspectHub("deputies");
  for (const station of new Set(piles.map((pile) => pile.station).filter((number) => number !== 1002))) {
    const { assessment: [unit] } = await read(`stations/${station}`);
    assert.equal(unit.status, "agrees", `station ${station}: ${JSON.stringify(unit)}`);
  }
}

async function orderFurtherSum() {
  step("an annulment leaves a seat undecided, until the holders open the further sum that the commission orders");
  const paper = elect(2, piles.filter((pile) => pile.station !== 1003));
  assert.notDeepEqual(listSeats(paper), listSeats(elect(2, piles)), "the annulment changes a seat");
  await signAct("annul", { place: "1003" });
  await until("an undecided seat", async () => (await readElected(2)).length < SEATS);
  const page = await openTab("#take-centre");
  await awaitHub("[data-turn=decision]");
  await navigate(page, "/next");
  await shows(page, "#step-further-sum[aria-current]");
  await press(page, "#step-further-sum a");
  await page.fill("#number", "9");
  await page.fill("#text", "Решение 9");
  for (const organisation of ["university", "lawyers"]) await addSigner(page, organisation);
  await review(page);
  await sign(page, passphrase);
  await recorded(page);
  await page.close();
  await until("the further sum", async () => JSON.stringify(await readElected(2)) === JSON.stringify(paper));
  await awaitHub('#deputies :text("Алиева Чолпон, Жээнбаев Тилек, Осмонова Бермет")');
}

async function planAuditAgain() {
  step("the automatic boards count the second audit that the commission plans");
  assert.equal((await read("paper-audit")).decision, "restart");
  const page = await openTab("#take-centre");
  await page.goto(new URL("/ru/paper-audit/plan", page.url()).href);
  const today = (await awaitHtml(page, "/ru/acts/new/annul", 'name="date"')).match(/\d\d\.\d\d\.\d{4}/)?.[0] ?? "";
  const tomorrow = new Date(Date.parse(today.split(".").reverse().join("-")) + 86400000).toISOString().slice(0, 10);
  await page.fill("#roll", `${tomorrow} 10:00`);
  for (const organisation of ["university", "lawyers"]) await addSigner(page, organisation);
  await review(page);
  await sign(page, passphrase);
  await recorded(page);
  await page.close();
  await until("the second audit", async () => !["restart", "awaiting-seed", "counting"].includes((await read("paper-audit")).decision));
}

await play(async () => {
  await start("--election", "parliament");
  await awaitHub("#open");
  step("the election is ready");
  passphrase = await hub.innerText("#passphrase");
  site = new URL((await hub.getAttribute("#site", "href")) ?? "").origin;
  await inspectHub("parliament");
  await pressButton("cause-protocol");
  await pressButton("open");
  await awaitHub("#close");
  const station = { page: await openTab("#take-station"), passphrases: passphrase, skipsInspection: true };
  await playVoting(station);
  await station.page.close();
  await playDistrict();
  step("one station's voting is extended before it closes");
  await signAct("extend", { place: "1003", until: "21:00" });
  await playClosing(station);
  await awaitHub("#count");
  step("another's is extended afterwards, which postpones its protocol");
  await signAct("extend", { place: "1002", until: "23:00" });
  await playCount(station);
  await awaitHub("[data-now=over]");
  await checkResult();
  await orderFurtherSum();
  await planAuditAgain();
  runTamga("audit", site, "--genesis", await hub.innerText("#election-id"));
  assert.equal(await stop("SIGTERM"), 0);
});
