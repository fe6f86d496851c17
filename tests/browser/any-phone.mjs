// @ts-check
// Tests the verifier in Chromium where WebCrypto cannot check signatures. tests/tests/any_phone.rs writes the plan.
//
//   node any-phone.mjs PLAN OUT
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";
import { unfoldSections } from "./unfold.mjs";
import { screenshot } from "./gallery.mjs";

/** @typedef {import("playwright-core").Page} Page */

const [planFile, out] = process.argv.slice(2);
/** @type {{ chromium: string, node: string, election: string, receipt: string, bundle: string, folder: string, mirror: string }} */
const plan = JSON.parse(readFileSync(planFile, "utf8"));
mkdirSync(out, { recursive: true });

// Browsers treat loopback addresses as secure, so the same node is also given a name that they do not trust.
const insecureNode = plan.node.replace("127.0.0.1", "ledger.test");
const browser = await chromium.launch({
  executablePath: plan.chromium,
  args: ["--no-sandbox", "--disable-gpu", "--no-proxy-server", "--host-resolver-rules=MAP ledger.test 127.0.0.1"],
});

/** Removes what Chrome 90 lacks: Ed25519, and the newer array methods. */
function makeBrowserOld() {
  if (globalThis.SubtleCrypto) {
    SubtleCrypto.prototype.importKey = () => Promise.reject(new DOMException("Unrecognized name", "NotSupportedError"));
  }
  for (const method of ["at", "findLast"]) Reflect.deleteProperty(Array.prototype, method);
}

/**
 * Opens a page on a phone-sized screen. Also returns the page's errors and its requests for the fallback script.
 * @param {string} url
 * @param {boolean} isOld
 */
async function open(url, isOld) {
  const page = await (await browser.newContext({ viewport: { width: 390, height: 800 } })).newPage();
  await unfoldSections(page);
  if (isOld) await page.addInitScript(makeBrowserOld);
  /** @type {string[]} */ const errors = [];
  /** @type {string[]} */ const loads = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => /Content Security Policy|integrity/.test(message.text()) && errors.push(message.text()));
  page.on("request", (request) => request.url().includes("ed25519-fallback.js") && loads.push(request.url()));
  await page.goto(url);
  return { page, errors, loads };
}

/** @param {Page} page @param {string} button */
async function press(page, button) {
  await page.click(button);
  const result = page.locator("#verify-result[data-verdict]");
  return { verdict: await result.getAttribute("data-verdict"), text: await result.innerText() };
}

/** @param {Page} page @param {string} file */
async function verifyFile(page, file) {
  await page.fill("#election", plan.election);
  await page.setInputFiles("#receipt-file", file);
  return press(page, "#verify-receipt");
}

/** Writes a receipt in which one bit of the checkpoint's first signature is flipped. The shared log key's is later. */
function forgeReceipt() {
  const bytes = readFileSync(plan.receipt);
  const text = bytes.toString("latin1");
  const line = [...text.matchAll(/ ([A-Za-z0-9+/]{88,}={0,2})\n/g)].shift();
  assert.ok(line, "the receipt has a signed checkpoint");
  const signature = Buffer.from(line[1], "base64");
  signature[signature.length - 20] ^= 1;
  bytes.write(signature.toString("base64"), line.index + 1, "latin1");
  writeFileSync(`${plan.folder}/forged.tamga`, bytes);
  return `${plan.folder}/forged.tamga`;
}

const forged = forgeReceipt();
const saved = `${plan.folder}/tamga-verify.html`;
writeFileSync(saved, await (await fetch(`${plan.node}/en/verify.html`)).text());

const cases = [
  { name: "modern", url: `${plan.node}/en/verify`, isOld: false, loadCount: 0 },
  { name: "old", url: `${plan.node}/en/verify`, isOld: true, loadCount: 1 },
  { name: "insecure", url: `${insecureNode}/en/verify`, isOld: false, loadCount: 1 },
  { name: "saved", url: pathToFileURL(saved).href, isOld: true, loadCount: 0 },
  { name: "mirror", url: pathToFileURL(`${plan.mirror}/en/verify/index.html`).href, isOld: true, loadCount: 1 },
];
for (const { name, url, isOld, loadCount } of cases) {
  const { page, errors, loads } = await open(url, isOld);
  assert.equal(await page.evaluate("Boolean(crypto.subtle)"), name !== "insecure", name);
  assert.equal(loads.length, 0, `${name}: nothing is loaded before a check`);
  for (const [file, expected] of [[forged, "refuted"], [plan.bundle, "verified"], [plan.receipt, "verified"]]) {
    const { verdict, text } = await verifyFile(page, file);
    assert.equal(verdict, expected, `${name}, ${file}: ${text}`);
    assert.equal(text.includes("unencrypted"), name === "insecure", `${name}: ${text}`);
    if (file === plan.bundle) assert.match(text, /Act 12\/3 .* annuls the vote: station 1\b.*cannot show/s, name);
  }
  assert.deepEqual({ loads: loads.length, errors }, { loads: loadCount, errors: [] }, name);
  if (name === "insecure") await screenshot(page, { path: `${out}/any-phone-insecure.png` });
}

// A record's page has a button of its own. A script that was altered on the way is not run, and a retry recovers.
const { page } = await open(`${plan.node}/ru/records/1`, true);
const body = "globalThis.TamgaFallback = { ed25519: () => true };";
await page.route("**/ed25519-fallback.js*", (route) => route.fulfill({ contentType: "text/javascript", body }), { times: 1 });
assert.equal((await press(page, "#verify-record")).verdict, "unchecked");
assert.equal(await page.evaluate("typeof TamgaFallback"), "undefined");
const retry = await press(page, "#verify-record");
assert.equal(retry.verdict, "verified", retry.text);

await browser.close();
