// @ts-check
// Takes the README's picture of a results site.
//
//   node readme-picture.mjs CHROMIUM URL
import { writeFileSync } from "node:fs";
import { chromium } from "playwright-core";
import { reduceColours } from "./palette.mjs";

const [executablePath, url] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });
const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
await page.goto(url);
writeFileSync(new URL("../../docs/images/results-site.png", import.meta.url), await reduceColours(page, await page.screenshot()));
await browser.close();
