// @ts-check
// Attaches a photograph at a station in Chromium, in Firefox, and in a Firefox that falsifies its canvas. Each must show
// and send the sheet itself, turned as the member asked. The last page that was shown is saved as SHOWN.
//
// Playwright cannot drive Debian's Firefox, so a proxy adds the member's steps to the page as a script.
//
//   node scan.mjs CHROMIUM FIREFOX START-URL SHOWN
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { chromium } from "playwright-core";

const [chromiumPath = "", firefoxPath = "", start = "", shownPath = ""] = process.argv.slice(2);
const honest = await chromium.launch({ executablePath: chromiumPath });
const judge = await honest.newPage();
/** A white sheet whose top left quarter is black. The appended video makes it large enough to be shrunk. */
const photo = Buffer.concat([Buffer.from(await judge.evaluate(() => {
  const canvas = Object.assign(document.createElement("canvas"), { width: 3000, height: 600 });
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  Object.assign(context, { fillStyle: "white" }).fillRect(0, 0, 3000, 600);
  Object.assign(context, { fillStyle: "black" }).fillRect(0, 0, 1500, 300);
  return canvas.toDataURL("image/jpeg").split(",")[1];
}), "base64"), Buffer.alloc(700000, "LOCATION")]);

/** Returns an image's height, and the shade of each quarter in reading order. @param {string} src */
const describe = (src) => judge.evaluate(async (src) => {
  const image = Object.assign(new Image(), { src });
  await image.decode();
  const context = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  context.drawImage(image, 0, 0, 40, 40);
  const shades = [[10, 10], [30, 10], [10, 30], [30, 30]].map(([x, y]) => context.getImageData(x, y, 1, 1).data[0] >> 4);
  return [image.naturalHeight, ...shades];
}, src);

/** Runs in the page: chooses a HEIC file and then the photograph, rotates it and signs. Returns what it saw. */
async function attach() {
  const find = (/** @type {string} */ selector) => /** @type {HTMLInputElement} */ (document.querySelector(selector));
  const blobs = new Map();
  const createUrl = URL.createObjectURL;
  URL.createObjectURL = (blob) => {
    const url = createUrl(blob);
    blobs.set(url, blob);
    return url;
  };
  const finish = async () => {
    while (find("#attach").disabled) await new Promise((resolve) => setTimeout(resolve, 50));
  };
  const choose = (/** @type {BlobPart} */ content) => {
    const chosen = new DataTransfer();
    chosen.items.add(new File([content], "sheet.jpg", { type: "image/jpeg" }));
    Object.assign(find("#pages"), { files: chosen.files }).dispatchEvent(new Event("change", { bubbles: true }));
    return finish();
  };
  const readPreview = async () => {
    const [image] = document.images;
    await image.decode();
    const reader = new FileReader();
    reader.readAsDataURL(blobs.get(image.src));
    await new Promise((resolve) => (reader.onload = resolve));
    return reader.result;
  };
  await choose("\0\0\0\x18ftypheic\0\0\0\0");
  const refusal = find("#scan-status").textContent;
  await choose(await (await fetch("/photo")).blob());
  const first = await readPreview();
  find("#previews button").click();
  await finish();
  find("[name=own-sheet]").checked = true;
  const saved = await fetch("", { method: "POST", body: new FormData(find("#pages").form ?? undefined) });
  return { refusal, first, turned: await readPreview(), page: await saved.text() };
}

const { origin } = new URL(start);
const [welcome] = await once(get(start), "response");
const cookie = welcome.headers["set-cookie"][0].split(";")[0];
const STEPS = `(${attach})().catch(String).then((seen) => fetch("/seen", { method: "POST", body: JSON.stringify(seen) }));`;
let submitted = Buffer.alloc(0);
const proxy = createServer(async (request, response) => {
  const { url = "", method } = request;
  const body = await buffer(request);
  // Whatever Firefox wants from the internet ends here.
  if (!url.startsWith("/")) return response.destroy();
  if (url === "/photo") return response.end(photo);
  if (url === "/steps.js") return response.setHeader("content-type", "text/javascript").end(STEPS);
  if (url === "/seen") return response.end(() => proxy.emit("seen", JSON.parse(String(body))));
  if (url.endsWith("/scan")) submitted = Buffer.from(body);
  const headers = { cookie, origin, "content-type": request.headers["content-type"] ?? "" };
  const answer = await fetch(origin + url, { method, headers, body: method === "POST" ? new Blob([new Uint8Array(body)]) : null });
  for (const name of ["content-type", "content-security-policy"]) response.setHeader(name, answer.headers.get(name) ?? "");
  response.writeHead(answer.status).write(Buffer.from(await answer.arrayBuffer()));
  return response.end(url.endsWith("/scan") ? '<script src="/steps.js" defer></script>' : "");
}).listen(0, "127.0.0.1");
await once(proxy, "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (proxy.address());
const address = `http://127.0.0.1:${port}/en/finish/scan`;

/** @param {boolean} resists */
function startFirefox(resists) {
  const profile = mkdtempSync(join(dirname(shownPath), "firefox-"));
  const settings = Object.entries({
    "privacy.resistFingerprinting": resists, "network.trr.mode": 5, "network.connectivity-service.enabled": false,
    "network.proxy.type": 1, "network.proxy.failover_direct": false, "network.proxy.allow_bypass": false,
    "network.proxy.http": "127.0.0.1", "network.proxy.http_port": port, "network.proxy.ssl": "127.0.0.1", "network.proxy.ssl_port": port,
    "dom.ipc.processPrelaunch.enabled": false, "browser.newtab.preload": false, "termsofuse.bypassNotification": true,
  });
  writeFileSync(join(profile, "user.js"), settings.map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`).join(""));
  const firefox = spawn(firefoxPath, ["--headless", "--no-remote", "--profile", profile, address], { stdio: "ignore" });
  process.on("exit", () => firefox.kill());
  return firefox;
}

for (const kind of ["chromium", "firefox", "resisting"]) {
  const report = once(proxy, "seen", { signal: AbortSignal.timeout(300000) });
  const firefox = kind === "chromium" ? undefined : startFirefox(kind === "resisting");
  if (!firefox) await (await honest.newPage()).goto(address);
  const [seen] = await report;
  firefox?.kill();
  assert.match(seen.refusal ?? seen, /HEIC/);
  // A falsified canvas cannot shrink the picture.
  const side = kind === "resisting" ? 3000 : 2800;
  assert.deepEqual(await describe(seen.first), [side / 5, 0, 15, 15, 15]);
  assert.deepEqual(await describe(seen.turned), [side, 15, 0, 15, 15]);
  const shown = Buffer.from(seen.turned.split(",")[1], "base64");
  assert.ok(submitted.includes(shown) && !submitted.includes("LOCATION"));
  assert.ok(seen.page.includes("The scan is saved") && !seen.page.includes('role="alert"'), seen.page);
  writeFileSync(shownPath, shown);
  console.log(`${kind}: signed what it showed`);
}
await honest.close();
process.exit(0);
