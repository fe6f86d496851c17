// @ts-check
// Pictures for people who look at the site: `node pictures.mjs PLAN OUT STAGE`. Each page at the width of a phone and of a desk, in three
// languages, while a day runs (`day`) or after a station was annulled (`annulled`). Ends with 1 if a page is wider than its screen
// or does not say what it is there for.
import { mkdirSync, readFileSync } from "node:fs";
import { chromium } from "playwright-core";
import { GALLERY } from "./gallery.mjs";

const [planFile, out, stage] = process.argv.slice(2);
const plan = JSON.parse(readFileSync(planFile, "utf8"));
const LANGUAGES = ["ky", "ru", "en"];
/** What stands further below is a list that goes on. */
const LONGEST = 3000;
const SCREENS = [{ width: 390, height: 844 }, { width: 1280, height: 900 }];

/** Name of the picture, which begins with the point that it shows; the page; what has to be on it. @type {Record<string, [string, string, string][]>} */
const PAGES = {
  day: [
    ["1-home", "", "#q"],
    ["1-results", "results", "#seats"],
    ["1-constituency", "constituencies/1", ".ballot a"],
    ["1-station", "stations/1", "#unit-1"],
    ["2-what-is-wrong", "irregularities", "h1"],
    ["3-live", "stations", "#updated time"],
  ],
  annulled: [
    ["1-home", "", ".figures, .country"],
    ["1-results", "results", ".race .first"],
    ["2-constituency", "constituencies/1", ".band"],
    ["2-station", "stations/1", ".band"],
    ["2-stations", "stations", "td.flag"],
    ["2-changes", `changes?since=${plan.since}`, "#moved"],
    ["2-what-is-wrong", "irregularities", "table"],
    ["4-paper", `p/${plan.code}?c0=1`, "[role=status].note"],
    ["6-then", `results?at=${plan.since}`, ".preliminary a"],
    ["6-tables", "tables", "a[href*='candidates.xlsx']"],
    ["6-api", "api", "pre"],
    ["8-decisions", "acts", "#legal"],
    ["8-equipment", "equipment/KEG-0117", "h1"],
    ["8-how", "how", "ol"],
    ["8-no-such-page", "nothing", "main a"],
  ],
};

const folder = `${out}/${stage}`;
mkdirSync(folder, { recursive: true });
const browser = await chromium.launch({ executablePath: plan.chromium, args: ["--no-sandbox", "--disable-gpu"] });
/** @type {string[]} */
const failures = [];
let pictures = 0;
for (const viewport of SCREENS) {
  const page = await browser.newPage({ viewport });
  /** @param {string} language @param {string} name */
  const keep = async (language, name) => {
    if (!GALLERY) return;
    const height = Math.min(LONGEST, await page.evaluate(() => document.documentElement.scrollHeight));
    const clip = { x: 0, y: 0, width: viewport.width, height };
    await page.screenshot({ path: `${folder}/${name}-${language}-${viewport.width}.png`, fullPage: true, clip });
    pictures += 1;
  };
  for (const language of LANGUAGES) {
    for (const [name, path, due] of PAGES[stage] ?? []) {
      const place = `${language}/${path}`;
      await page.goto(`${plan.nodes[0]}/${place}`);
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      if (width > viewport.width) failures.push(`${place}: ${width} px wide on a screen of ${viewport.width}`);
      if ((await page.locator(due).count()) === 0) failures.push(`${place}: has no ${due}`);
      await keep(language, name);
    }
    if (stage !== "annulled") continue;
    await page.goto(`${plan.nodes[0]}/${language}/records/${plan.hand_protocol}`);
    await page.click("#verify-record");
    await page.waitForSelector("#verify-result[data-verdict=verified] .proves");
    await keep(language, "5-receipt");
    await page.emulateMedia({ media: "print" });
    await page.goto(`${plan.nodes[0]}/${language}/constituencies/1`);
    if (await page.locator("header nav").first().isVisible()) failures.push(`${language}: the menu is printed`);
    await keep(language, "8-printed");
    await page.emulateMedia({ media: null });
  }
  await page.close();
}
await browser.close();
console.log(`${pictures} pictures in ${folder}${failures.map((what) => `\nFAILED ${what}`).join("")}`);
process.exit(failures.length > 0 ? 1 : 0);
