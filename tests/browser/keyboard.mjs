// @ts-check
// Operates pages with the keyboard alone, and checks them with axe-core.
import { readFileSync } from "node:fs";
import "./localhost.mjs";

/** @typedef {import("playwright-core").Page} Page */

const AXE = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
const STANDARDS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];

/** @param {unknown} holds @param {string} what @returns {asserts holds} */
export function expect(holds, what) {
  if (!holds) throw new Error(what);
}

/** Presses Tab until an element that matches has the focus. @param {Page} page @param {string} selector */
export async function tabTo(page, selector) {
  await page.waitForSelector(selector, { state: "attached" });
  // Going backwards is much quicker if the element comes before the focused one.
  const locate = () => page.evaluate((wanted) => {
    const focused = document.activeElement;
    const target = document.querySelector(wanted);
    if (!focused || !target) return "Tab";
    if (focused.matches(wanted)) return "";
    return focused.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_PRECEDING ? "Shift+Tab" : "Tab";
  }, selector);
  for (let step = 0; step < 300; step += 1) {
    const key = await locate();
    if (key === "") return;
    await page.keyboard.press(key);
  }
  throw new Error(`the keyboard does not reach ${selector} on ${page.url()}`);
}

/** Waits until the page has given an element the focus. @param {Page} page */
const focused = (page) => page.waitForFunction(() => document.activeElement !== document.body);

/** Types into the element that has the focus. @param {Page} page @param {string} text */
export async function typeText(page, text) {
  await focused(page);
  await page.keyboard.type(text);
}

/** Replaces a field's text. @param {Page} page @param {string} selector @param {string} text */
export async function fill(page, selector, text) {
  await tabTo(page, selector);
  await page.keyboard.press("Control+A");
  await (text === "" ? page.keyboard.press("Delete") : page.keyboard.insertText(text));
}

/** Ticks a checkbox, or chooses a radio button. @param {Page} page @param {string} selector */
export async function tick(page, selector) {
  const input = page.locator(selector);
  const isRadio = (await input.getAttribute("type")) === "radio";
  await tabTo(page, isRadio ? `input[type=radio][name="${await input.getAttribute("name")}"]` : selector);
  for (let step = 0; step < 20 && !(await input.isChecked()); step += 1) {
    await page.keyboard.press(isRadio && step > 0 ? "ArrowDown" : "Space");
  }
  expect(await input.isChecked(), `the keyboard cannot tick ${selector} on ${page.url()}`);
}

/** Presses a key that leads to another page, and waits for that page. @param {Page} page */
export async function go(page, key = "Enter") {
  await focused(page);
  await Promise.all([page.waitForEvent("load"), page.keyboard.press(key)]);
  // A page's first field takes the focus a moment after the page has loaded.
  await page.waitForFunction(() =>
    document.activeElement !== document.body || ![...document.querySelectorAll("[autofocus]")].some((one) => one.checkVisibility()));
}

/** Follows a link or presses a button. @param {Page} page @param {string} selector */
export async function press(page, selector) {
  await tabTo(page, selector);
  await go(page);
}

/** Checks that the page shows a text. @param {Page} page @param {string} text */
export async function reads(page, text, place = "main") {
  const found = (await page.locator(place).allInnerTexts()).join("\n");
  if (!found.includes(text)) throw new Error(`"${text}" is not in ${place} of ${page.url()}:\n${await page.innerText("body")}`);
}

/** Fails if axe-core finds a violation of WCAG 2.2 AA. @param {Page} page */
export async function checkAccessibility(page) {
  const run = `${AXE}; axe.run(document, { runOnly: ${JSON.stringify(STANDARDS)}, resultTypes: ["violations"] })`;
  const { violations, passes } = /** @type {import("axe-core").AxeResults} */ (await page.evaluate(run));
  const found = violations.map(({ id, help, nodes }) => `${id}: ${help} (${nodes.slice(0, 3).map((node) => node.html).join("; ")})`);
  expect(found.length === 0 && passes.length > 0, `${page.url()} is not accessible:\n${found.join("\n")}`);
}
