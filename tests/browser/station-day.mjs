// @ts-check
// The steps of a station's day, as its members take them: in Russian and with the keyboard alone. Every page that a step
// reaches is checked with axe-core.
import { checkAccessibility, expect, fill, go, press, reads, tabTo, tick, typeText } from "./keyboard.mjs";

/**
 * A browser that shows a station's pages.
 * @typedef {object} Station
 * @property {import("playwright-core").Page} page
 * @property {string | string[]} passphrases one for each member in the order of the pages, or the same for all
 * @property {(name: string) => Promise<unknown>} [shot] takes a screenshot
 * @property {boolean} [skipsInspection] whether the accessibility checks are left to another story
 */

const OPEN = 1;
const CLOSE = 7;

/** The names of the pages that have been inspected. @type {Set<string>} */
const inspected = new Set();

/** Checks a page's accessibility and takes a screenshot, the first time it is seen. @param {Station} station @param {string} name */
export async function inspect({ page, shot, skipsInspection }, name) {
  if (skipsInspection || inspected.has(name)) return;
  inspected.add(name);
  await checkAccessibility(page);
  await shot?.(name);
}

/** Opens a page from the navigation. @param {Station} station @param {string} path */
export const visit = ({ page }, path) => press(page, `nav.pages a[href="/ru${path}"]`);

/** @param {Station} station @param {number} member */
const passphraseOf = ({ passphrases }, member) => (typeof passphrases === "string" ? passphrases : passphrases[member] ?? "");

/** @param {number[]} figures */
const sum = (figures) => figures.reduce((total, figure) => total + figure, 0);

/** Opens the page for the day and unfolds a report's form. Returns the form's selector. @param {Station} station @param {number} phase */
export async function openReport(station, phase) {
  await visit(station, "/day");
  const form = `details:has(input[name="phase"][value="${phase}"])`;
  if ((await station.page.getAttribute(form, "open")) === null) {
    await tabTo(station.page, `${form} summary`);
    await station.page.keyboard.press("Enter");
  }
  return form;
}

/** Has each ticked member type their passphrase. @param {Station} station @param {string} form */
async function typePassphrases(station, form) {
  const { page } = station;
  for (const row of await page.locator(`${form} .signer:has(:checked)`).all()) {
    const member = Number(await row.getAttribute("data-member"));
    await fill(page, `${form} input[name="passphrase${member}"]`, passphraseOf(station, member));
  }
}

/** Has each ticked member type their passphrase, and submits the form. @param {Station} station @param {string} form */
export async function signForm(station, form) {
  await typePassphrases(station, form);
  await go(station.page);
}

/** Checks that the last report was recorded without a flag. @param {Station} station */
async function expectRecorded({ page }) {
  const isClean = (await page.locator("main > p.notice:not(.bad)").count()) === 1 && (await page.locator(".error").count()) === 0;
  expect(isClean, `the report was not recorded cleanly:\n${await page.innerText("main")}`);
}

/** @param {Station} station @param {{ seals?: string, equipment?: string, desks?: number }} [options] */
export async function openPolls(station, { seals = "П-001 П-002", equipment = "", desks = 1 } = {}) {
  const form = await openReport(station, OPEN);
  if ((await station.page.locator(`#desks-${OPEN}`).count()) > 0) await fill(station.page, `#desks-${OPEN}`, String(desks));
  await fill(station.page, `#seals-${OPEN}`, seals);
  await fill(station.page, `#equipment-${OPEN}`, equipment);
  await inspect(station, "opening");
  await signForm(station, form);
  await expectRecorded(station);
}

/** Types a personal number, which leads to its confirmation or to an answer. @param {Station} station @param {string} number */
export async function typeNumber(station, number) {
  if ((await station.page.locator("#previous").count()) === 0) await visit(station, "");
  await fill(station.page, "#number", number);
  await go(station.page);
}

/** @typedef {{ number: string, surname?: string }} Voter */

/** Types and confirms a voter's number. Returns the code of the desk's answer. @param {Station} station @param {Voter} voter */
async function identify(station, { number, surname = "" }) {
  const { page } = station;
  await typeNumber(station, number);
  while ((await page.locator("#confirmation").count()) > 0) {
    expect((await page.locator(".error").count()) === 0, `${number} was not confirmed:\n${await page.innerText("main")}`);
    const step = await page.getAttribute("#confirmation", "data-step");
    await inspect(station, `confirm-${step}`);
    if (step === "name") {
      await reads(page, surname, "#name");
      await tabTo(page, "#admit");
    } else {
      await typeText(page, step === "surname" ? surname.slice(0, 3) : number);
    }
    await go(page);
  }
  return (await page.getAttribute("[data-answer]", "data-answer")) ?? "";
}

/** Identifies a voter and hands out their ballot. Returns the code of the desk's answer. @param {Station} station @param {Voter} voter */
export async function admitVoter(station, voter) {
  const answer = await identify(station, voter);
  await inspect(station, `answer-${answer}`);
  if (answer === "ballot" || answer === "still-due") await go(station.page);
  return answer;
}

/** Has the first member sign the case that has been typed in. @param {Station} station */
async function signCase(station) {
  await fill(station.page, "#passphrase", passphraseOf(station, 0));
  await go(station.page);
  await reads(station.page, "Что будет дальше");
  await reads(station.page, "Андан ары эмне болот");
}

/** Files the case of a voter who was admitted earlier and denies it. @param {Station} station @param {Voter} voter */
export async function disputeAdmission(station, voter) {
  const { page } = station;
  const answer = await identify(station, voter);
  expect(answer === "had-ballot" || answer === "elsewhere", `${voter.number} cannot dispute the answer ${answer}`);
  await inspect(station, "already-admitted");
  await press(page, "#dispute");
  if ((await page.inputValue("#person")) === "") await fill(page, "#person", voter.surname ?? "Избиратель");
  await inspect(station, "dispute");
  await signCase(station);
  await inspect(station, "dispute-slip");
}

/** @param {Station} station @param {{ text: string, person?: string }} complaint */
export async function fileComplaint(station, { text, person = "Наблюдатель Токтосунов" }) {
  await visit(station, "/cases");
  await fill(station.page, "#person", person);
  await fill(station.page, "#text", text);
  await inspect(station, "complaint");
  await signCase(station);
  await reads(station.page, text, "#slip");
  await inspect(station, "complaint-slip");
}

/**
 * The votes by ballot position, with "against all" last. `remote` has the same for other constituencies, by their number.
 * No ballot is invalid.
 * @typedef {{ votes: number[], remote?: Record<number, number[]> }} Votes
 */

/**
 * Types figures as a member does: Enter leads to the next empty field, and submits the form after the last one.
 * @param {Station} station @param {Votes} counted
 * @param {(label: string) => number} figureOf returns the figure of a field that is not a vote
 * @param {() => Promise<unknown>} [whenFull] runs just before the form is submitted
 */
async function typeFigures({ page }, { votes, remote = {} }, figureOf, whenFull) {
  await page.evaluate(() => document.addEventListener("submit", (event) => {
    event.preventDefault();
    document.body.dataset.full = "yes";
  }, { once: true, capture: true }));
  while ((await page.getAttribute("body", "data-full")) === null) {
    const { id, label } = await page.evaluate(() => ({
      id: document.activeElement?.id ?? "",
      label: document.querySelector(`label[for="${document.activeElement?.id}"]`)?.textContent ?? "",
    }));
    const [constituency = 0, position = 0] = /^f(\d+)-(\d+)$/.exec(id)?.slice(1).map(Number) ?? [];
    const count = (remote[constituency] ?? votes)[position];
    // In a pile of remote ballots, positions without votes stay blank.
    if (count || !remote[constituency]) await typeText(page, String(constituency === 0 ? figureOf(label) : count ?? 0));
    await page.keyboard.press("Enter");
  }
  await whenFull?.();
  await go(page);
}

/** Types the scanner's report. Does nothing at a station without a scanner. @param {Station} station @param {Votes} counted */
export async function enterScannerCounts(station, counted) {
  if ((await station.page.locator('nav.pages a[href="/ru/scanner"]').count()) === 0) return;
  await visit(station, "/scanner");
  const total = sum([counted.votes, ...Object.values(counted.remote ?? {})].flat());
  await typeFigures(station, counted, () => total, () => inspect(station, "scanner-entry"));
  await reads(station.page, "Данные сохранены");
  await inspect(station, "scanner-saved");
}

/**
 * Closes the polls after a day on which every voter got one ballot and no mobile box was used.
 * With `hasTypo`, the members mistype the signatures first, and correct them without typing their passphrases again.
 * @param {Station} station
 */
export async function closePolls(station, { hasTypo = false } = {}) {
  const { page } = station;
  const form = await openReport(station, CLOSE);
  const [own = 0, other = 0] = (await page.locator("#balance td.n").allInnerTexts()).map(Number);
  const figures = { printed_own: own, printed_other: other, spoiled: 0, slips: own + other, signatures: own + other };
  for (const [name, figure] of Object.entries(figures)) await fill(page, `#${name}-${CLOSE}`, String(figure));
  for (const unused of await page.locator(`${form} input[value="unused"]`).all()) await tick(page, `#${await unused.getAttribute("id")}`);
  await inspect(station, "closing");
  if (hasTypo) {
    await fill(page, `#signatures-${CLOSE}`, "251");
    await typePassphrases(station, form);
    await page.keyboard.press("Enter");
    await page.waitForSelector(`#signatures-${CLOSE}-error`);
    await inspect(station, "closing-typo");
    await fill(page, `#signatures-${CLOSE}`, String(figures.signatures));
    await go(page);
  } else {
    await signForm(station, form);
  }
  await expectRecorded(station);
  await inspect(station, "closed");
}

/**
 * Has one member type the protocol. `received` is the number of signatures for ballots.
 * @param {Station} station @param {Votes & { received?: number }} counted
 */
export async function typeProtocol(station, counted) {
  const own = sum(counted.votes);
  const other = sum(Object.values(counted.remote ?? {}).flat());
  /** The lines that the station cannot fill in itself, by the start of their title. @type {[string, number][]} */
  const lines = [
    ["Подписи", counted.received ?? own + other],
    ["Бюллетени в урнах, другие", other],
    ["Бюллетени в урнах", own],
    ["Недействительные", 0],
    ["Действительные", own],
  ];
  /** @param {string} label */
  const figureOf = (label) => {
    const line = lines.find(([title]) => label.includes(`. ${title}`));
    expect(line, `no figure for the line "${label}"`);
    return line[1];
  };
  await typeFigures(station, counted, figureOf, () => inspect(station, "protocol-entry"));
}

/** Has the first `signers` members sign the typed protocol in turn, and opens its printout. @param {Station} station */
export async function signProtocol(station, signers = Infinity) {
  const { page } = station;
  await fill(page, "#seals", "П-101, П-102");
  const members = await page.locator('#draft input[name^="signs"]').count();
  for (let member = signers; member < members; member += 1) {
    await tabTo(page, `#signs${member}`);
    await page.keyboard.press("Space");
  }
  await inspect(station, "protocol-review");
  if ((await page.locator(".scanner-differences").count()) > 0) await tick(page, "#recounted");
  await press(page, "#draft button");
  for (let member = 0; member < Math.min(signers, members); member += 1) {
    await typeText(page, passphraseOf(station, member));
    if (member === 1) await inspect(station, "protocol-signing");
    await go(page);
  }
  await inspect(station, "protocol-signed");
  await press(page, "#print");
  await inspect(station, "protocol-print");
}

/** Types the protocol twice, and has every member sign it. @param {Station} station @param {Votes & { received?: number }} counted */
export async function enterProtocol(station, counted) {
  await visit(station, "/protocol");
  await typeProtocol(station, counted);
  await typeProtocol(station, counted);
  await signProtocol(station);
}

/** Waits on the checklist until it says that the computer may be switched off. @param {Station} station */
export async function finishDay(station) {
  const { page } = station;
  await visit(station, "/finish");
  await page.waitForSelector("#switch-off", { timeout: 120000 }).catch(async () => {
    throw new Error(`the day does not end:\n${await page.innerText("main")}`);
  });
  await inspect(station, "finished");
}
