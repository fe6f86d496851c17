// @ts-check
// One person plays the practice election through both rounds, and takes each role once. They cause each kind of trouble, and
// the program is killed and resumed in between. practice-page.mjs says how to start it.
import assert from "node:assert/strict";
import { join } from "node:path";
import { addSigner, fillAct, navigate, openIncoming, openSeal, recorded, review, shows, sign, signWithHttp } from "./console.mjs";
import { until } from "./founding.mjs";
import { sendCopy } from "./inbox-phone.mjs";
import { go, press } from "./keyboard.mjs";
import {
  awaitHub, awaitTurn, copyPapers, folder, hub, inspectHub, listVoters, openTab, play, pressButton, runTamga, savePicture, start, step,
  stop, takeRole,
} from "./practice-page.mjs";
import * as day from "./station-day.mjs";

const LANGUAGES = ["en", "ru", "ky"];
const OPEN = 1;
const CLOSE = 7;
let passphrase = "";
let site = "";

/** Reads from the public site's API. @param {string} path */
const read = async (path) => (await fetch(`${site}/api/v1/${path}`)).json();
const readUnit = async (/** @type {number} */ station) => (await read(`stations/${station}`)).units[0];
const countVoters = async (/** @type {number} */ station) => {
  const unit = await readUnit(station);
  return unit.identified_local + unit.identified_remote;
};
const countCosigners = async () => (await (await fetch(`${site}/checkpoint`)).text()).match(/^— \w+\/node-\d /gm)?.length;

/** The station's own stories check the accessibility of its pages. @param {import("playwright-core").Page} page */
const asStation = (page) => ({ page, passphrases: passphrase, skipsInspection: true });

/** Audits the whole round, with the tiles and the archived checkpoints that the practice election itself does not read. */
async function auditRound() {
  runTamga("audit", site, "--genesis", await hub.innerText("#election-id"));
}

async function awaitRound() {
  await awaitHub("#open");
  site = new URL((await hub.getAttribute("#site", "href")) ?? "").origin;
}

/** Signs a station's report with the figures that the practice page gives. @param {string} name @param {number} phase */
async function signReport(name, phase) {
  const { page, papers } = await awaitTurn("station", name);
  const station = asStation(page);
  const form = await day.openReport(station, phase);
  await copyPapers(page, form, papers);
  await day.signForm(station, form);
  await page.waitForSelector("main > p.notice:not(.bad)");
  return station;
}

async function playStationDay() {
  step("the station opens, and admits the sample voters");
  await takeRole("station");
  await pressButton("open");
  const station = await signReport("OwnOpening", OPEN);
  await awaitHub("#close");
  const voters = await listVoters();
  await station.page.bringToFront();
  const answers = [];
  for (const voter of voters.slice(-3)) answers.push(await day.admitVoter(station, voter));
  assert.deepEqual(answers, ["ballot", "ballot", "elsewhere"]);
  await station.page.close();
}

async function stopNode() {
  step("a node stops, the observers complain, and the other three nodes publish that");
  await pressButton("cause-node");
  const overview = await openTab("#trouble-node li:first-child a");
  await shows(overview, "#servers .badge.bad");
  await overview.close();
  const observers = await openTab("#take-observers");
  await signWithHttp(observers, "/cases/new", { category: "1", place: "1002", text: "Агитация у входа." }, "1002", { passphrase });
  await observers.close();
  assert.equal(await countCosigners(), 3);
}

async function killAndResume() {
  step("the program is killed, its nodes end with it, and the same command resumes the election");
  const election = await hub.innerText("#election-id");
  await stop("SIGKILL");
  await awaitHub("#gone:not([hidden])");
  await until("the nodes' end", () => fetch(`${site}/checkpoint`).then(() => false, () => true));
  await start();
  await awaitHub("#close");
  assert.equal(await hub.innerText("#election-id"), election);
  assert.equal(await hub.locator(".roles .taken").count(), 3);
  await pressButton("end-node");
}

async function playStationCount() {
  step("the station closes, and signs its protocol");
  await pressButton("close");
  await (await signReport("OwnClosing", CLOSE)).page.close();
  for (const role of ["district", "holder", "audit-board"]) await takeRole(role);
  await pressButton("count");
  const { page, papers: { seals, ...figures } } = await awaitTurn("station", "OwnProtocol");
  assert.ok(seals);
  await inspectHub("turn", ["ky"]);
  await page.bringToFront();
  for (let member = 0; member < 2; member += 1) {
    await copyPapers(page, "main", figures);
    await press(page, 'form:has([name="f1-0"]) button');
  }
  await day.signProtocol(asStation(page));
  await page.close();
}

async function playHolder() {
  step("the holder opens the villages' total");
  const { page } = await awaitTurn("holder", "Release");
  await page.click("#release");
  await page.waitForSelector("#holder[data-stage=done]");
  await page.close();
}

async function playDistrict() {
  step("the district dismisses the complaint, and signs its table once the total is open");
  const { page } = await awaitTurn("district", "DistrictCases");
  await shows(page, "[data-open] a");
  const path = (await page.getAttribute("[data-open] a", "href")) ?? "";
  await signWithHttp(page, path.replace("/ru", ""), { step: "4", act: "", text: "Не подтвердилось." }, "1002", { passphrase });
  await playHolder();
  await awaitHub(".turn[data-step=DistrictTable]");
  await navigate(page, "/tables");
  await review(page, "[data-territory='3'] button");
  await sign(page, passphrase);
  await recorded(page);
  await page.close();
}

async function playAuditBoard() {
  step("the audit board finds the falsified protocol");
  const { page, papers: { station, ...figures } } = await awaitTurn("audit-board", "BoardCount");
  assert.equal(station, "1002");
  await press(page, `#open a[href$="/${station}/1"]`);
  await page.check("#condition-1");
  await copyPapers(page, "main", figures);
  await page.focus("#line");
  await go(page);
  await page.check("#independent");
  for (const field of await page.locator("input[type=password]").all()) await field.fill(passphrase);
  await press(page, "#sign");
  assert.equal(await page.getAttribute("[data-finding]", "data-finding"), "differs");
  await page.close();
}

async function playObservers() {
  step("the observers add the second signature to the results");
  const { page } = await awaitTurn("observers", "ResultsSeal");
  await openIncoming(page);
  await sign(page, passphrase);
  await recorded(page);
  await page.close();
}

async function playCourt() {
  step("the court reads its report, and verifies its file outside the practice election");
  const page = await openTab("#take-court");
  assert.match(await page.innerText("body"), /1002/);
  await page.close();
  await awaitHub("#court-file");
  const [download] = await Promise.all([hub.waitForEvent("download"), hub.click("#court-file")]);
  const file = join(folder, "downloaded.tamga");
  await download.saveAs(file);
  runTamga("verify", file, "--genesis", await hub.innerText("#election-id"));
}

async function playFirstRound() {
  await start();
  await awaitRound();
  step("the election is ready");
  passphrase = await hub.innerText("#passphrase");
  await inspectHub("ready", LANGUAGES);
  await playStationDay();
  step("the voter sees the turnout");
  await (await openTab("#take-voter")).close();
  await until("the morning's voters", async () => (await countVoters(1001)) === 11);
  await pressButton("cause-protocol");
  await stopNode();
  await inspectHub("trouble");
  await killAndResume();
  await playStationCount();
  await playDistrict();
  await playAuditBoard();
  await playObservers();
  await awaitHub("#second-round");
  assert.deepEqual((await readUnit(1002)).hand.counts, [11, 6, 5, 1, 1], "three votes have moved");
  const effect = await openTab("#trouble-protocol li:nth-child(2) a");
  assert.match(await effect.innerText("#differences"), /1002/);
  await effect.close();
  await playCourt();
  await auditRound();
}

async function checkRoundLinks() {
  const page = await openTab("#first-site");
  for (const origin of [site, new URL(page.url()).origin]) {
    await press(page, "nav.rounds a:not([aria-current])");
    assert.equal(new URL(page.url()).origin, origin);
  }
  await page.close();
}

async function playSecondRound() {
  step("the second round; the person keeps only the district, and takes the central commission");
  for (const role of ["station", "observers", "holder", "audit-board"]) await pressButton(`give-back-${role}`);
  await pressButton("second-round");
  await awaitRound();
  await checkRoundLinks();
  await takeRole("centre");
  await pressButton("cause-protocol");
  await pressButton("open");

  step("the station's connection is cut, and its voters reach the ledger once it is back");
  await awaitHub("#close");
  await until("the morning's voters", async () => (await countVoters(1001)) === 9);
  await pressButton("cause-connection");
  await pressButton("close");
  await pressButton("count");
  await awaitHub("#reconnect");
  assert.deepEqual([await countVoters(1001), await countVoters(1002)], [9, 24]);
  await pressButton("reconnect");

  step("the central commission seals the voting, orders a recount and seals the results");
  const { page } = await awaitTurn("centre", "VotingSeal");
  assert.equal(await countVoters(1001), 16);
  await openSeal(page, "voting");
  await page.fill("input[type=password]", passphrase);
  await review(page);
  await sign(page, passphrase);
  await awaitHub(".turn[data-step=DistrictTable]");
  const falsified = (await readUnit(1002)).hand.counts;
  await fillAct(page, "recount", "7", { "#place": "1002" });
  await review(page);
  await sign(page, passphrase);
  await until("the recount", async () => (await readUnit(1002)).hand.counts[1] === falsified[1] + 3);
  await pressButton("delegate");
  await awaitHub(".turn[data-step=ResultsSeal]");
  await openSeal(page, "results");
  await addSigner(page, "lawyers");
  await review(page);
  await sign(page, passphrase);
  await recorded(page);
  await awaitHub("[data-now=over]");
  assert.match(await hub.innerText("#now .headline"), /Бекова Айгуль/);
  await auditRound();
}

async function playVolunteer() {
  step("the volunteer's copy is filed although the results are sealed");
  const phone = await openTab("#take-volunteer");
  const { picture, figures } = await savePicture();
  await phone.bringToFront();
  await sendCopy(phone, 1002, picture, figures);
  await phone.close();
  await awaitHub("#copy [data-stage=Filed]");
}

async function startAgain() {
  step("the person starts a new election");
  const election = await hub.innerText("#election-id");
  await hub.click("details:has(#restart) summary");
  await pressButton("restart");
  await awaitRound();
  assert.notEqual(await hub.innerText("#election-id"), election);
  assert.equal(await hub.locator(".roles .taken, .troubles .active, #first-site").count(), 0);
  assert.equal(await countVoters(1001), 0);

  step("the person switches to the parliamentary election");
  await pressButton("switch");
  await awaitRound();
  assert.equal(await countVoters(1003), 0);
}

await play(async () => {
  await playFirstRound();
  await playSecondRound();
  await playVolunteer();
  await startAgain();
  step("the program stops, and so do its nodes");
  assert.equal(await stop("SIGTERM"), 0);
  await assert.rejects(fetch(`${site}/checkpoint`));
});
