// @ts-check
// Starts `tamga practice`, and operates its page. Each story is started as
//
//   node STORY.mjs TAMGA FOLDER CHROMIUM OUT
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { GALLERY, screenshot } from "./gallery.mjs";
import { checkAccessibility } from "./keyboard.mjs";

/** @typedef {import("playwright-core").Page} Page */

export const [program = "", folder = "", executablePath = "", out = ""] = process.argv.slice(2);
mkdirSync(out, { recursive: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
// The page's spinner would keep the browser busy for the whole test.
const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, reducedMotion: "reduce" });
context.setDefaultTimeout(Number(process.env.TAMGA_PATIENCE_MS ?? 180000));
/** The practice election's own page. */
export const hub = await context.newPage();
/** @type {string[]} */
const errors = [];
hub.on("pageerror", (error) => errors.push(String(error)));
/** @type {import("node:child_process").ChildProcess | undefined} */
let running;
process.on("exit", () => running?.kill());

const startedMs = Date.now();
export const step = (/** @type {string} */ what) => console.log(`${String(Math.round((Date.now() - startedMs) / 1000)).padStart(4)} s  ${what}`);

/** Starts or resumes the election, and opens its page in Russian, which the other stories' steps expect. @param {string[]} options */
export async function start(...options) {
  const child = spawn(program, ["--lang", "ru", "practice", "--folder", folder, "--no-browser", ...options], { stdio: ["ignore", "pipe", "inherit"] });
  running = child;
  let text = "";
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    text += chunk;
    const address = text.match(/http:\/\/127\.0\.0\.1:\d+\/\?start=[0-9a-f]{64}/)?.[0];
    if (address) return hub.goto(address);
  }
  throw new Error(`tamga practice ended: ${text}`);
}

/** Runs a command outside the practice election. It must succeed. @param {string[]} words */
export function runTamga(...words) {
  const ran = spawnSync(program, words, { encoding: "utf8", env: { ...process.env, XDG_CACHE_HOME: join(folder, "outside") } });
  assert.equal(ran.status, 0, ran.stdout + ran.stderr);
}

/** Stops the program, and returns its exit code. @param {NodeJS.Signals} signal */
export async function stop(signal) {
  assert.ok(running);
  running.kill(signal);
  return (await once(running, "exit"))[0];
}

/** Presses a button of the page, as soon as it appears. @param {string} id */
export async function pressButton(id) {
  await hub.bringToFront();
  await hub.waitForSelector(`#${id}`);
  await Promise.all([hub.waitForEvent("load"), hub.click(`#${id}`)]);
}

/** Waits until the page shows an element. @param {string} selector */
export async function awaitHub(selector) {
  await hub.bringToFront();
  await hub.waitForSelector(selector);
}

/** Follows a link of the page into its new tab, which must be marked as practice. @param {string} selector */
export async function openTab(selector) {
  await awaitHub(selector);
  const [page] = await Promise.all([context.waitForEvent("page"), hub.click(selector)]);
  await page.waitForSelector("h1", { state: "attached" });
  assert.notEqual(new URL(page.url()).port, new URL(hub.url()).port, await page.innerText("body"));
  assert.match(await page.innerText("body"), /practice election|учебные выборы/i, `${page.url()} is not marked as practice`);
  return page;
}

/** Returns the sample voters that the page offers. */
export const listVoters = () => hub.$$eval("#voters tbody tr", (rows) => rows.map((row) => ({
  number: row.querySelector("code")?.textContent ?? "",
  surname: row.querySelector("span")?.textContent?.split(" ")[0] ?? "",
})));

/** Takes a role without playing it yet. @param {string} role */
export const takeRole = async (role) => (await openTab(`#take-${role}`)).close();

/**
 * Waits for a turn, and opens its page. Also returns the figures that the person is given, by the name of their field.
 * @param {string} role @param {string} name the step
 */
export async function awaitTurn(role, name) {
  await awaitHub(`.turn[data-role=${role}][data-step=${name}]`);
  const papers = Object.fromEntries(await hub.$$eval(".turn [data-field]", (cells) => cells.map((cell) => [cell.getAttribute("data-field"), cell.textContent])));
  return { page: await openTab("#play"), papers: /** @type {Record<string, string>} */ (papers) };
}

/** Saves the picture of the volunteer's protocol. Returns its path, and the figures that it shows. */
export async function savePicture() {
  await awaitHub("#save-picture[href^=data]");
  const [download] = await Promise.all([hub.waitForEvent("download"), hub.click("#save-picture")]);
  const picture = join(folder, download.suggestedFilename());
  await download.saveAs(picture);
  return { picture, figures: (await hub.locator("#protocol dd").allTextContents()).map(Number) };
}

/** Copies figures into the fields of a form. @param {Page} page @param {string} form @param {Record<string, string>} papers */
export async function copyPapers(page, form, papers) {
  for (const [name, value] of Object.entries(papers)) await page.fill(`${form} [name="${name}"]`, value);
}

/** Checks the page's width in each language and its accessibility in the last, and takes screenshots. @param {string} name */
export async function inspectHub(name, languages = ["ru"]) {
  const page = await context.newPage();
  for (const language of GALLERY ? ["en", "ru", "ky"] : languages) {
    await page.goto(new URL(`/${language}`, hub.url()).href);
    for (const width of [1280, 390]) {
      await page.setViewportSize({ width, height: 900 });
      await screenshot(page, { path: join(out, `practice-${name}-${language}-${width}.png`), fullPage: true });
      assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is too wide in ${language} at ${width}`);
    }
  }
  await checkAccessibility(page);
  await page.close();
}

/** Runs a story. If it fails, prints every open page and the election's failures. @param {() => Promise<void>} story */
export async function play(story) {
  try {
    await story();
    assert.deepEqual(errors, []);
  } catch (error) {
    for (const page of context.pages()) console.log(`--- ${page.url()}\n${await page.innerText(page === hub ? "#now" : "body", { timeout: 5000 }).catch(String)}`);
    const log = join(folder, "failures.log");
    if (existsSync(log)) console.log(readFileSync(log, "utf8").slice(-4000));
    throw error;
  } finally {
    await browser.close();
  }
}
