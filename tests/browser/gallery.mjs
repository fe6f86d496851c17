// @ts-check
// Saves screenshots for people to review. No test reads them and they are slow to take, so they need TAMGA_GALLERY=1.
// This command takes the pictures in the station's and the commission's guides, and the README's:
//
//   TAMGA_GALLERY=guides cargo test --workspace --test stories -- --ignored station_day:: office:: readme_picture
import { writeFileSync } from "node:fs";
import { reduceColours } from "./palette.mjs";

/** Whether screenshots are saved. */
export const GALLERY = process.env.TAMGA_GALLERY === "1";
/** Whether the guides' pictures are saved. */
const ILLUSTRATES = process.env.TAMGA_GALLERY === "guides";
/** The largest size of a picture in the guides. */
const PICTURE = { width: 1000, height: 680 };

/**
 * Saves a screenshot of a page or an element, if the gallery is switched on.
 * @param {import("playwright-core").Page | import("playwright-core").Locator} subject
 * @param {import("playwright-core").PageScreenshotOptions} options
 */
export async function screenshot(subject, options) {
  if (GALLERY) await subject.screenshot(options);
}

/**
 * Saves a picture for the guides in each language, as docs/images/steps/NAME.LANGUAGE.png, if TAMGA_GALLERY=guides.
 * The address is loaded again in a new tab, so the picture shows nothing that was typed but not submitted.
 * @param {import("playwright-core").BrowserContext} context
 * @param {string} address with any of the three languages in it
 * @param {string} name
 * @param {string} [selector] the element to show, which is unfolded
 */
export async function illustrate(context, address, name, selector = "body") {
  if (!ILLUSTRATES) return;
  const page = await context.newPage();
  await page.setViewportSize(PICTURE);
  // The stories continue in Russian, so it comes last.
  for (const language of ["en", "ky", "ru"]) {
    await page.goto(address.replace(/\/(en|ky|ru)\b/, `/${language}`));
    const clip = await page.locator(selector).first().evaluate((element, heightMax) => {
      if (element instanceof HTMLDetailsElement) element.open = true;
      const box = element.getBoundingClientRect();
      const [x, y] = [box.left, box.top + window.scrollY].map((edge) => Math.max(0, edge - 8));
      return { x, y, width: box.width + 16, height: Math.min(heightMax, box.height + 16) };
    }, PICTURE.height);
    const picture = await page.screenshot({ fullPage: true, clip });
    writeFileSync(new URL(`../../docs/images/steps/${name}.${language}.png`, import.meta.url), await reduceColours(page, picture));
  }
  await page.close();
}
