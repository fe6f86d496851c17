// @ts-check
// Local pages live at a secret name under .localhost. Browsers resolve such names by themselves; importing this module
// lets `page.request` do the same.
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http";

const { lookup } = dns.promises;
Object.assign(dns.promises, {
  lookup: (/** @type {string} */ host, /** @type {dns.LookupOptions} */ options) =>
    lookup(host.endsWith(".localhost") ? "127.0.0.1" : host, options),
});

/**
 * Follows a link from a local page to another port, and checks that it gets neither a cookie nor the page's name.
 * @param {import("playwright-core").Page} page
 */
export async function checkTokenStaysPrivate(page) {
  const home = page.url();
  const server = createServer((request, response) => response.end(JSON.stringify(request.headers)));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  for (const host of ["127.0.0.1", "localhost", "other.localhost"]) {
    const other = `http://${host}:${port}/`;
    await page.evaluate((address) => { location.href = address; }, other);
    await page.waitForURL(other);
    const headers = JSON.parse(await page.innerText("body"));
    assert.deepEqual([headers.host, headers.cookie, headers.referer], [`${host}:${port}`, undefined, undefined]);
    assert.equal((await page.goto(home))?.status(), 200);
  }
  server.close();
}
