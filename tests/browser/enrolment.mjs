// @ts-check
// The steps of a station's enrolment, in Russian and with the keyboard alone. axe-core checks each kind of page once.
import { checkAccessibility, expect, fill, go, press, reads, tabTo, tick } from "./keyboard.mjs";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {(page: Page, name: string) => Promise<unknown>} Check a further check of a page, such as a screenshot */
/** @typedef {{ station: number, address: string, code: string, genesis: string }} Sheet */

/** How long the commission's records may take to reach a station on a busy machine. */
const APPROVAL_WITHIN_MS = 120000;

/** The pages that axe-core has checked. @type {Set<string>} */
const checked = new Set();

/** @param {Page} page @param {string} name @param {Check | undefined} check */
async function inspect(page, name, check) {
  if (!checked.has(name)) await checkAccessibility(page);
  checked.add(name);
  await check?.(page, name);
}

/** Opens the address that `tamga station` printed, and switches to Russian. @param {Page} page @param {string} url */
export async function openStation(page, url) {
  await page.goto(url);
  if (!new URL(page.url()).pathname.startsWith("/ru")) await press(page, "a[lang=ru]");
}

/** Types a sheet's details into the first page, and submits them. @param {Page} page @param {Sheet} sheet */
export async function typeSheet(page, { station, address, code }) {
  await fill(page, "#address", address);
  await fill(page, "#station", String(station));
  await fill(page, "#code", code);
  await go(page);
}

/** Types a new passphrase twice. @param {Page} page @param {string} passphrase */
export async function typeNewPassphrase(page, passphrase, again = passphrase) {
  await fill(page, "#passphrase", passphrase);
  await fill(page, "#passphrase-again", again);
}

/** Returns the code of the key form that the page shows. @param {Page} page */
export const readFormCode = async (page) => (await page.innerText("#form-code")).trim();

/**
 * Takes a new computer from the sheet to the key form, and returns the form's code.
 * `passphrases` has one entry for each member, in the order of the sheet. A member whose entry is null is absent.
 * @param {Page} page
 * @param {{ url: string, sheet: Sheet, passphrases: (string | null)[], check?: Check }} options
 */
export async function enrolStation(page, { url, sheet, passphrases, check }) {
  await openStation(page, url);
  await inspect(page, "enrolment-code", check);
  await typeSheet(page, sheet);
  await reads(page, "Проверьте выборы");
  const digest = (await page.innerText("#digest")).replace(/\s/g, "");
  expect(digest === sheet.genesis.replace(/\s/g, ""), `the page shows the digest ${digest}`);
  await inspect(page, "enrolment-election", check);
  await press(page, "#confirm-election");
  for (const [index, passphrase] of passphrases.entries()) {
    if (index === 1) await inspect(page, "enrolment-passphrase", check);
    if (passphrase === null) {
      await press(page, "#absent");
    } else {
      await typeNewPassphrase(page, passphrase);
      await go(page);
    }
  }
  await inspect(page, "enrolment-keys", check);
  await press(page, "#send");
  await reads(page, "Подпишите ведомость ключей");
  await inspect(page, "enrolment-form", check);
  return readFormCode(page);
}

/** Waits until the tab has turned into the desk. @param {Page} page @param {{ check?: Check }} [options] */
export async function waitForDesk(page, { check } = {}) {
  await page.waitForSelector("nav a[href='/ru/members']", { timeout: APPROVAL_WITHIN_MS }).catch(async () => {
    throw new Error(`the desk has not opened:\n${await page.innerText("main")}`);
  });
  await page.waitForLoadState("load");
  await inspect(page, "enrolment-desk", check);
}

/**
 * Unlocks a computer after a restart. `member` is the member's position on the sheet, from 0.
 * @param {Page} page
 * @param {{ url: string, member: number, passphrase: string, check?: Check }} options
 */
export async function unlockStation(page, { url, member, passphrase, check }) {
  await openStation(page, url);
  await inspect(page, "enrolment-unlock", check);
  await tabTo(page, "#member");
  for (let step = 0; step < 40 && (await page.inputValue("#member")) !== String(member); step += 1) {
    await page.keyboard.press("ArrowDown");
  }
  await fill(page, "#passphrase", passphrase);
  await go(page);
}

/**
 * A member's new key, under a new name if there is one. The `signers` approve it with their positions and passphrases.
 * @typedef {{ member: number, name?: string, passphrase: string, signers?: Signers, check?: Check }} Replacement
 * @typedef {[number, string][]} Signers
 */

/** Fills in the form for a new key, without submitting it. @param {Page} page @param {Replacement} options */
export async function typeReplacement(page, { member, name, passphrase, signers, check }) {
  await press(page, "nav a[href='/ru/members']");
  await press(page, `#replace-${member}`);
  if (name !== undefined) await fill(page, "#name", name);
  await typeNewPassphrase(page, passphrase);
  await inspect(page, "enrolment-replace", check);
  if (signers === undefined) return;
  const ticked = await page.locator("input[name^=signs]:checked").evaluateAll((boxes) => boxes.map((box) => box.getAttribute("name")));
  for (const field of ticked) {
    if (signers.some(([index]) => field === `signs${index}`)) continue;
    await tabTo(page, `input[name=${field}]`);
    await page.keyboard.press("Space");
  }
  for (const [index, own] of signers) {
    if (!(await page.isChecked(`input[name=signs${index}]`))) await tick(page, `input[name=signs${index}]`);
    await fill(page, `input[name=passphrase${index}]`, own);
  }
}

/**
 * Gives a member a new key at the desk. Without signers it goes to the commission, and the key form's code is returned.
 * @param {Page} page @param {Replacement} options
 */
export async function replaceMember(page, options) {
  await typeReplacement(page, options);
  if (options.signers === undefined) {
    await press(page, "#ask-commission");
    await inspect(page, "enrolment-replace-form", options.check);
    return readFormCode(page);
  }
  await press(page, "#sign-replacement");
  await inspect(page, "enrolment-members", options.check);
  return undefined;
}
