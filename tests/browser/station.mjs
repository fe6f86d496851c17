// @ts-check
// The day of a polling station's unit in Debian's Chromium against real nodes, with the keyboard alone: a node is killed, the line is
// cut, the power goes. Every total equals what was cast.
//
//   node station.mjs TAMGA TAMGA-NODE CHROMIUM OUT      the programs, and a folder for pictures. Ends with 1 if anything is wrong
import { mkdirSync } from "node:fs";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";
import { pin, rehearsal } from "./rehearsal.mjs";

const [tamga = "", tamgaNode = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const world = await rehearsal(tamga, tamgaNode);

/** Who comes. @type {Record<string, string>} */
const numbers = { remote: pin(3, 1), neighbour: pin(2, 1) };
for (const voter of [1, 2, 3, 4, 5, 6]) numbers[`own ${voter}`] = pin(1, voter);

const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
/** @type {string[]} */
const noise = [];
const context = await browser.newContext({ viewport: { width: 1280, height: 900 } });
async function window() {
  const opened = await context.newPage();
  opened.setDefaultTimeout(60000);
  opened.on("console", (message) => { if (message.type() === "error") noise.push(message.text()); });
  opened.on("pageerror", (error) => { noise.push(String(error)); });
  return opened;
}
let page = await window();

/** @param {boolean} holds @param {string} what */
function expect(holds, what) {
  if (!holds) throw new Error(`${what}\n${page.url()}`);
}

/** Tab, until this has the focus. @param {string} selector */
async function to(selector) {
  for (let step = 0; step < 200; step += 1) {
    if (await page.evaluate((wanted) => document.activeElement?.matches(wanted) ?? false, selector)) return;
    await page.keyboard.press("Tab");
  }
  throw new Error(`the keyboard does not reach ${selector} on ${page.url()}`);
}

/** A page takes the focus to its first field a moment after it has loaded. */
const focused = () => page.waitForFunction(() => document.activeElement !== document.body);

/** Characters that were typed. */
let typed = 0;
/** @param {string} text */
async function type(text) {
  await focused();
  typed += text.length;
  await page.keyboard.type(text);
}

/** Presses a key that leads to another page. */
async function go(key = "Enter") {
  await focused();
  const loaded = page.waitForEvent("load");
  await page.keyboard.press(key);
  await loaded;
}

/** What stands in the page. @param {string} text @param {string} [place] */
async function reads(text, place = "main") {
  const found = await page.innerText(place);
  expect(found.includes(text), `"${text}" is not in: ${found}`);
}

/** Confirms a typed number. This registry has no names, so a visitor's number is typed twice. @param {string} number */
async function confirm(number) {
  while ((await page.locator("#confirmation").count()) > 0) {
    const step = await page.getAttribute("#confirmation", "data-step");
    await (step === "name" ? to("#admit") : type(step === "surname" ? "Vot" : number));
    await go();
  }
}

/** Identifies somebody. @param {string} voter @param {string} answer */
async function identify(voter, answer) {
  /** @type {string | null} */
  let found = "no-answer";
  // While nodes choose another leader, the page says: type the same number again.
  for (let time = 0; found === "no-answer" && time < 10; time += 1) {
    await to("#number");
    await type(numbers[voter] ?? voter);
    await go();
    await confirm(numbers[voter] ?? voter);
    found = await page.getAttribute("[data-answer]", "data-answer");
  }
  expect(found === answer, `${voter}: ${found} and not ${answer}: ${await page.innerText("main")}`);
}

/** @param {string} path */
async function open(path) {
  await to(`nav a[href="/en${path}"]`);
  await go();
}

/** Signs a report of the unit's day: its number, and its fields. @param {number} phase @param {Record<string, string>} fields */
async function report(phase, fields = {}) {
  const form = `details:has(input[name="phase"][value="${phase}"])`;
  if (!(await page.locator(form).evaluate((details) => /** @type {HTMLDetailsElement} */ (details).open))) {
    await to(`${form} summary`);
    await page.keyboard.press("Enter");
  }
  for (const [name, value] of Object.entries(fields)) {
    await to(`#${name}-${phase}`);
    await page.keyboard.press("Control+A");
    await type(value);
  }
  await to(`${form} button`);
  await go();
}

/** @param {string} name */
const picture = (name) => screenshot(page, { path: `${out}/station-${name}.png`, fullPage: true });

await page.goto(world.address);
await open("/day");
await report(1, { seals: "S1 S2", equipment: "KEG-1" });
await reads("Opening: recorded", ".notice");

await open("");
await identify("own 1", "ballot");
await reads("number ending in 001", ".answer.good");
await picture("answer");

// The previous voter's answer disappears with the first digit, and stays away while the registry is silent.
const [firstDigit = "", ...otherDigits] = numbers.remote ?? "";
await type(firstDigit);
expect(!(await page.innerText("main")).includes("allot"), `an old answer under a new number: ${await page.innerText("main")}`);
await type(otherDigits.join(""));
await go();
await type("Vot");
await go();
await type(numbers.remote ?? "");
// The browser answers no questions about a page that it is leaving, so the page reports what it has painted.
await page.evaluate(() => document.addEventListener("submit", () => {
  requestAnimationFrame(() => console.info(document.querySelector("main")?.innerText));
}));
const release = world.hold();
const painted = page.waitForEvent("console", (message) => message.type() === "info");
const answered = go();
const whileWaiting = (await painted).text();
release();
await answered;
expect(whileWaiting.includes("Checking: please wait") && !whileWaiting.includes("Ballot of"), `while waiting: ${whileWaiting}`);

await reads("Ballot of constituency 2", ".answer.good");
// The printer jammed, or Enter was pressed twice.
await identify("remote", "still-due");

// With two tabs, each button applies to the voter of its own tab.
const firstTab = page;
page = await window();
await page.goto(new URL("/en", firstTab.url()).href);
await identify("own 2", "ballot");
const secondTab = page;
page = firstTab;
await page.bringToFront();
await page.reload();
await reads("Ballot of constituency 2", ".answer.neutral[data-answer]");
await reads("This is an earlier answer");
await picture("earlier-answer");
await to("button.quiet");
await go();
await reads("The ballot has not been handed out yet");
await secondTab.close();
await identify("remote", "still-due");
await identify("own 2", "had-ballot");

// One sentence for each who gets no ballot.
await identify("own 1", "had-ballot");
await identify("neighbour", "other-station");
await identify("123", "not-a-number");
await identify("99999999999999", "not-listed");

// The first node of the pin fails, and the station starts again without it.
await world.killNode();
await page.goto(await world.power());
await identify("own 6", "ballot");

world.line(false);
await identify("own 3", "no-line");
await open("/day");
await report(4);
await reads("signed and saved", ".notice");
await open("");
await identify("remote", "only-own");
await identify("own 3", "ballot");
await identify("own 4", "ballot");

// The same command starts the station without a connection.
await page.goto(await world.power());
await identify("own 4", "still-due");
await identify("own 3", "had-ballot");
world.line(true);
await open("/day");
await report(5);
await reads("Connection restored: recorded", ".notice");

// All organisations publish again.
await world.startNode();
for (let time = 0; time < 300; time += 1) {
  const { units } = await (await fetch(`${world.url}/api/v1/stations/1`)).json();
  if (units[0].identified_local === 5) break;
  await page.waitForTimeout(100);
}

// Another machine knows the day from the ledger, and how many voters the members have to confirm.
const other = page;
page = await window();
await page.goto(await world.spare());
await open("/day");
await reads("from the command line or on another computer. This computer continues from there.");
const proposed = await Promise.all(["own", "other"].map((field) => page.inputValue(`#${field}-10`)));
expect(proposed.join() === "5,1", `the ledger's voters: ${proposed}`);
await picture("takes-over");
await report(10, { old: "KEG-1", new: "KEG-2" });
await reads("Replacement: recorded", ".notice");

// The registry stops answering a machine whose key is revoked.
await open("");
await identify("99999999999999", "not-listed");
await world.revokeSpare();
for (let time = 0; time < 120 && !(await page.innerText("main")).includes("revoked"); time += 1) {
  await page.waitForTimeout(500);
  await type("99999999999999");
  await go();
  await confirm("99999999999999");
}
await reads("its key has been revoked");
await page.close();
page = other;

// Voters outside the station; then the balance, with a slip of the pen.
await report(8, { seals: "B1" });
await reads("Mobile box taken out: recorded", ".notice");
await open("");
await identify("own 5", "ballot");
await go();
await open("/day");
await report(9, { seals: "B1" });
await reads("Mobile box returned: recorded.", ".notice");
const figures = { printed_own: "6", printed_other: "1", spoiled: "0", slips: "7", signatures: "7" };
await report(6, { ...figures, slips: "5" });
await reads("Slips kept: 5; voters admitted: 7.", "#slips-6-error");
await picture("day");
await report(7, figures);
await reads("Closing: recorded", ".notice");

// The count by hand, typed twice.
await open("/protocol");
/** @type {Record<string, string>} */
const counted = { "f0-6": "6", "f0-7": "1", "f0-8": "1", "f0-9": "5", "f1-0": "3", "f1-1": "1", "f1-2": "1", "f1-4": "1", "f2-1": "1" };
for (const slip of [false, true]) {
  typed = 0;
  const empty = await page.$$eval("form[data-check] input:not([type=hidden])", (inputs) =>
    inputs.map((input) => /** @type {HTMLInputElement} */ (input)).filter((input) => input.value === "").map((input) => input.id));
  // The pile's only ballot is for the second candidate, so Enter skips the rest of the pile.
  empty.length = empty.indexOf("f2-1") + 1;
  for (const [place, id] of empty.entries()) {
    expect(await page.evaluate((wanted) => document.activeElement?.id === wanted, id), `Enter leads to ${id}`);
    await type(slip && id === "f0-9" ? "7" : counted[id] ?? "0");
    if (slip && id === "f1-4") {
      await page.waitForFunction(() => document.querySelector("output[data-about='f0-9']")?.textContent?.includes("The two must be equal"));
      await picture("protocol");
    }
    await (place + 1 < empty.length ? page.keyboard.press("Enter") : go());
  }
}
await reads("different figures");
await type("5");
await go();
await reads("Both members typed the same figures. Check them");
await to("#draft button");
await go();
for (const _ of ["chair", "secretary", "member"]) await go();
expect(typed <= 200, `${typed} characters for a protocol`);
await reads("The protocol is in the ledger");
await to("a.button");
await go();
await picture("print");

// A telephone finds it at the printed address.
const address = await page.innerText("#short-address");
const phone = await browser.newPage({ viewport: { width: 390, height: 800 } });
for (let time = 0; time < 100; time += 1) {
  const answer = await phone.goto(address);
  if (answer?.ok()) break;
  await phone.waitForTimeout(300);
}
expect((await phone.locator("table.compare").count()) === 1, `no protocol at ${address}`);
await open("/paper");
await to("main li a");
await go();
await reads("Voter 4");
await picture("voters");

// What everybody reads: six voters of the station's own constituency and one of the other, whatever failed.
const { units: [unit] } = await (await fetch(`${world.url}/api/v1/stations/1`)).json();
expect(unit.identified_local === 6 && unit.identified_remote === 1 && unit.conflicts === 0, JSON.stringify(unit));
expect(unit.hand.counts.join() === "3,1,1,0,1" && !unit.hand.blocked, JSON.stringify(unit.hand));
expect(noise.length === 0, noise.join("\n"));
await browser.close();
process.exit(0);
