// @ts-check
// Saves screenshots for people to review. No test reads them and they are slow to take, so they need TAMGA_GALLERY=1.

/** Whether screenshots are saved. */
export const GALLERY = process.env.TAMGA_GALLERY === "1";

/**
 * Saves a screenshot of a page or an element, if the gallery is switched on.
 * @param {import("playwright-core").Page | import("playwright-core").Locator} subject
 * @param {import("playwright-core").PageScreenshotOptions} options
 */
export async function screenshot(subject, options) {
  if (GALLERY) await subject.screenshot(options);
}
