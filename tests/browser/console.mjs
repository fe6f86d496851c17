// @ts-check
// The steps that people take at a commission's console, in Russian and with the keyboard alone.
import { until } from "./founding.mjs";
import { expect, fill, go, press, tabTo, tick } from "./keyboard.mjs";

/** @typedef {import("playwright-core").Page} Page */

/** Opens a page from the navigation. @param {Page} page @param {string} path such as "/acts", or "" for the board */
export async function navigate(page, path) {
  await page.bringToFront();
  await press(page, `nav.pages a[href="/ru${path}"]`);
}

/** Waits until a live page shows an element. @param {Page} page @param {string} selector */
export async function shows(page, selector) {
  await page.waitForSelector(selector).catch(async () => {
    throw new Error(`${selector} has not appeared on ${page.url()}:\n${await page.innerText("main")}`);
  });
}

/** Chooses the option of a list that contains a text. @param {Page} page @param {string} selector @param {string} text */
export async function choose(page, selector, text) {
  await tabTo(page, selector);
  const isChosen = async () => (await page.locator(`${selector} option:checked`).innerText()).includes(text);
  for (let step = 0; step < 50 && !(await isChosen()); step += 1) await page.keyboard.press("ArrowDown");
  expect(await isChosen(), `${selector} has no option "${text}" on ${page.url()}`);
}

/** Reaches a file field with the keyboard, and fills it. @param {Page} page @param {string} selector @param {string | string[]} files */
export async function attach(page, selector, files) {
  await tabTo(page, selector);
  // Opening the dialog with a key would race with Playwright, which intercepts dialogs asynchronously.
  await page.setInputFiles(selector, files);
}

/** Asks another organisation to sign the form's record. @param {Page} page @param {string} organisation */
export const addSigner = (page, organisation) => tick(page, `input[name=with][value=${organisation}]`);

/** Submits a form, which must lead to its record in the queue. @param {Page} page */
export async function review(page, button = "#review") {
  await press(page, button);
  expect(page.url().includes("/queue/"), `the form was not accepted:\n${await page.innerText("main")}`);
}

/** Signs the record that the page shows. The ledger must have no objection and no flag for it. @param {Page} page */
export async function sign(page, passphrase = "") {
  expect((await page.locator("#objection, .flags").count()) === 0, await page.innerText("main"));
  await fill(page, "#passphrase0", passphrase);
  await go(page);
  expect((await page.locator("form.sign").count()) === 0, `the signature was not accepted:\n${await page.innerText("main")}`);
}

/** Waits until the record that the page shows is in the ledger, without a flag. @param {Page} page */
export async function recorded(page) {
  await page.bringToFront();
  await shows(page, "#progress [data-progress=recorded]");
  expect((await page.locator(".flags").count()) === 0, await page.innerText("main"));
}

/** Waits for a record from another console, and opens it. @param {Page} page */
export async function openIncoming(page) {
  await navigate(page, "/queue");
  await shows(page, "#queue a");
  await press(page, "#queue a");
}

/**
 * Fills in the form for an act, and stops before it is submitted.
 * @param {Page} page @param {string} kind @param {string} number @param {Record<string, string>} choices option texts by list
 */
export async function fillAct(page, kind, number, choices) {
  await navigate(page, "/acts");
  await press(page, `a[href="/ru/acts/new/${kind}"]`);
  for (const [selector, text] of Object.entries(choices)) await choose(page, selector, text);
  await fill(page, "#number", number);
  await fill(page, "#text", `Решение ${number}`);
}

/** Opens the form for a stage's seal, as soon as nothing blocks it. @param {Page} page @param {string} stage */
export async function openSeal(page, stage) {
  await navigate(page, "/next");
  await shows(page, `#step-seal-${stage}:not(:has(.hint))`);
  await press(page, `#step-seal-${stage} a`);
}

/**
 * Sends a form without a browser, and returns the page that it leads to.
 * @param {Page} page any page of the console @param {string} path @param {Record<string, string>} form
 */
export async function post(page, path, form) {
  const { origin } = new URL(page.url());
  const response = await page.request.post(origin + path, { form, headers: { origin } });
  return { path: new URL(response.url()).pathname, html: (await response.text()).split("<main")[1] ?? "" };
}

/** Waits until the HTML of a console's page contains a text, and returns it. @param {Page} page @param {string} path @param {string} text */
export async function awaitHtml(page, path, text) {
  let html = "";
  await until(text, async () => {
    html = await (await page.request.get(new URL(path, page.url()).href)).text();
    return html.includes(text);
  }).catch(() => { throw new Error(`"${text}" has not appeared on ${path}: ${html.split("<main")[1]}`); });
  return html;
}

/**
 * Sends a form with plain HTTP, checks that its draft's page shows a text, signs the draft, and waits until the ledger has
 * accepted it. This is a quick test of the forms that an election seldom needs.
 * @param {Page} page @param {string} path @param {Record<string, string>} form @param {string} text
 * @param {{ passphrase?: string, cosigner?: Page, isFlagged?: boolean }} [options] `cosigner` is the second signer's console
 */
export async function signWithHttp(page, path, form, text, { passphrase = "", cosigner, isFlagged = false } = {}) {
  const draft = await post(page, `/ru${path}`, form);
  expect(draft.path.includes("/queue/") && draft.html.includes(text), `${path} does not lead to "${text}": ${draft.html}`);
  expect(draft.html.includes("bad flags") === isFlagged, `${path} predicts the wrong flags: ${draft.html}`);
  await post(page, draft.path, { signer: "passphrase0", passphrase0: passphrase });
  if (cosigner) {
    await awaitHtml(cosigner, draft.path, 'name="passphrase0"');
    await post(cosigner, draft.path, { signer: "passphrase0", passphrase0: "" });
  }
  const html = await awaitHtml(page, draft.path, 'data-progress="recorded"');
  expect(html.includes("bad flags") === isFlagged, `${path} got other flags than predicted: ${html.split("<main")[1]}`);
}
