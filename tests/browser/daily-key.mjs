// @ts-check
// The end of audit-second-count.mjs: an organisation works with a daily key while its record key stays offline. No enrolment
// service runs, so every draft and document travels through the nodes.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { bags, folder, follow, inspect, keyOf, node, serve, signDraft, tamga, visit, waitUntilRecorded } from "./audit-steps.mjs";
import { until } from "./founding.mjs";

/** @typedef {import("playwright-core").Page} Page */

const PASSPHRASE = "күн ай жылдыз булут";
const STATION = bags[0]?.station ?? "";

/** Inspects a page in all three languages, and ends in English. @param {Page} page @param {string} name */
async function inspectInEveryLanguage(page, name) {
  for (const language of ["ky", "ru", "en"]) {
    await page.goto(page.url().replace(/\/(ky|ru|en)\//, `/${language}/`));
    await inspect(page, `${name}-${language}`);
  }
}

/** Sends a form, and opens the draft that it leads to. @param {Page} page @param {string} path @param {string[][]} fields */
async function draft(page, path, fields) {
  const { origin } = new URL(page.url());
  const headers = { origin, "content-type": "application/x-www-form-urlencoded" };
  const response = await page.request.post(origin + path, { data: new URLSearchParams(fields).toString(), headers });
  assert.ok(response.url().includes("/queue/"), await response.text());
  await page.goto(response.url());
}

/** @param {Page} page */
async function signWithDailyKey(page) {
  await page.fill("form.sign input[type=password]", PASSPHRASE);
  await follow(page, "form.sign button");
}

/** Signs the page's draft on another computer, and adds the signature. @param {Page} page */
async function signOffline(page) {
  const name = page.url().slice(-8);
  writeFileSync(join(folder, `${name}.cbor`), await (await page.request.get(`${page.url()}/draft`)).body());
  tamga(0, "record", "sign", `${name}.cbor`, "--key", keyOf("university"), "--out", `${name}.share`);
  await visit(page, "/en/queue");
  await page.setInputFiles("#file", join(folder, `${name}.share`));
  await follow(page, "#add");
}

/** Opens a case, and decrypts its documents until one has `text`. @param {Page} page @param {string} path @param {string} passphrase @param {string} text */
async function readCase(page, path, passphrase, text) {
  await until(`"${text}" in the case`, async () => {
    await visit(page, path);
    assert.ok(!(await page.content()).includes(text), "the document is readable without a key");
    if ((await page.locator("form.sign").count()) === 0) return false;
    await page.locator("form.sign input[type=password]").first().fill(passphrase);
    await follow(page, "form.sign button");
    return (await page.innerText("#history")).includes(text);
  });
}

/** Starts a console without any key, and has the university's offline record key register a daily key for it. */
async function startLaptop() {
  const laptop = await serve("commission", "demo", "--folder", "laptop");
  await laptop.waitForSelector("#board [data-station]");
  await visit(laptop, "/en/queue");
  await follow(laptop, "#delegation");
  await laptop.selectOption("#organisation", "university");
  await laptop.fill("#passphrase", PASSPHRASE);
  await laptop.fill("#passphrase-again", PASSPHRASE);
  await follow(laptop, "#review");
  assert.equal(await laptop.locator("form.sign").count(), 0, "a daily key must not register itself");
  await inspect(laptop, "daily-key-draft");
  await signOffline(laptop);
  await waitUntilRecorded(laptop);
  await visit(laptop, "/en/delegation");
  assert.match(await laptop.innerText("#delegated"), /daily key · on this computer/);
  await inspectInEveryLanguage(laptop, "daily-keys");
  return laptop;
}

/** @param {Page} central a console with the record keys of the other organisations */
export async function workWithDailyKey(central) {
  const laptop = await startLaptop();

  // A seal needs the record key. The daily key only passes its signature on, and the centre declines.
  await draft(laptop, "/en/next/seal/results", [["with", "cec"]]);
  assert.equal(await laptop.locator("form.sign").count(), 0, "a daily key must not sign a seal");
  await signOffline(laptop);
  await laptop.fill("#forward-passphrase", PASSPHRASE);
  await follow(laptop, "#forward");
  await visit(central, "/en/queue");
  await follow(central, `#queue a[href$="${laptop.url().slice(-16)}"]`);
  await central.click("#declining summary");
  await central.fill("#decline-reason", "Appeals are still possible.");
  await follow(central, "#decline");
  await laptop.waitForSelector(".refusal:has-text('Appeals are still possible.')");
  await follow(laptop, "#discard");

  // A complaint, which only its parties can read.
  await draft(laptop, "/en/cases/new", [["category", "1"], ["place", STATION], ["text", "The seal was broken."]]);
  await signWithDailyKey(laptop);
  await waitUntilRecorded(laptop);
  let path = "";
  await until("the centre to be told", async () => {
    const { notices } = await (await central.request.get(new URL("/en/waiting", central.url()).href)).json();
    path = notices.find((/** @type {{ text: string }} */ one) => one.text.includes("complaint")).url;
    return true;
  });
  await readCase(central, path, "", "The seal was broken.");
  await draft(central, path, [["step", "4"], ["act", ""], ["text", "The seal is intact."]]);
  await signDraft(central);
  await waitUntilRecorded(central);
  await readCase(laptop, path, PASSPHRASE, "The seal is intact.");
  assert.match(await laptop.innerText("#history"), /The seal was broken\.[^]*The seal is intact\./);
  await inspectInEveryLanguage(laptop, "complaint");

  // A quorum records a court's order. Its document reaches the other signers, and then the public.
  await central.addInitScript(() => {
    Object.assign(window, { Notification: class extends EventTarget {
      static permission = "granted";
      /** @param {string} text */
      constructor(text) { super(); document.body.dataset.notified += text; }
    } });
  });
  await visit(central, "/en/queue");
  const act = [["place", STATION], ["number", "S-1"], ["date", "24.01.2027"], ["issuer", "4"], ["text", "Count again."]];
  await draft(laptop, "/en/acts/new/recount", [...act, ["with", "cec"], ["with", "observers-1"]]);
  await signWithDailyKey(laptop);
  await central.waitForSelector("body[data-notified*='Waiting for your signature: Act S-1']");
  // A plan that missed its time may still be in the queue.
  await follow(central, "#queue a:has-text('S-1')");
  assert.equal(await central.innerText("#record .document"), "Count again.");
  const digest = await central.innerText("#record .digest");
  await inspectInEveryLanguage(central, "quorum-act");
  await signDraft(central);
  await waitUntilRecorded(laptop);
  await until("the act's document on a node", async () => (await (await fetch(`${node}/documents/${digest}`)).text()) === "Count again.");

  // Only the record key revokes the daily key.
  await draft(laptop, "/en/delegation", [["revoke", "yes"], ["reason", "1"], ["key", await readDailyKey(laptop)]]);
  assert.equal(await laptop.locator("form.sign").count(), 0, "a daily key must not revoke itself");
  await signOffline(laptop);
  await waitUntilRecorded(laptop);
}

/** @param {Page} laptop */
async function readDailyKey(laptop) {
  await visit(laptop, "/en/delegation");
  return (await laptop.getAttribute("#delegated input[name=key]", "value")) ?? "";
}
