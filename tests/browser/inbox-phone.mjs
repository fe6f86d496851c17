// @ts-check
// The steps of a volunteer with a phone, and of a typist who masks a photograph. Stories call them.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** @typedef {import("playwright-core").Browser} Browser */
/** @typedef {import("playwright-core").Page} Page */
/** @typedef {string | { name: string, mimeType: string, buffer: Buffer }} Photo */

/** The text in the EXIF data of every drawn protocol. It must appear in no file that the inbox stores or files. */
export const LOCATION_MARK = "GPS 42.8746N 74.5698E";
/** The place of the face on a drawn protocol, as shares of its width and height. */
const FACE = { left: 0.7, top: 0.05, right: 0.9, bottom: 0.2 };
const TOO_LARGE = "HTTP/1.1 413 Content Too Large\r\nConnection: close\r\n\r\n<h1>413</h1>";
const PATIENCE_MS = Number(process.env.TAMGA_PATIENCE_MS ?? 180000);

/**
 * Draws a protocol beside a face. Like a camera's file, it is too large, lies on its side, and has location data.
 * @param {Browser} browser @param {number} station @param {number[]} figures
 */
export async function drawProtocol(browser, station, figures) {
  const page = await browser.newPage();
  const url = await page.evaluate(({ station, figures, face }) => {
    const [width, height] = [1575, 2100];
    const canvas = Object.assign(document.createElement("canvas"), { width: height, height: width });
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    context.setTransform(0, -1, 1, 0, 0, width);
    context.fillStyle = "#f4f1e8";
    context.fillRect(0, 0, width, height);
    context.fillStyle = "#d9a066";
    const across = ((face.right - face.left) * width) / 2;
    const down = ((face.bottom - face.top) * height) / 2;
    context.ellipse(face.left * width + across, face.top * height + down, across, down, 0, 0, 2 * Math.PI);
    context.fill();
    Object.assign(context, { fillStyle: "#223", font: "48px sans-serif" });
    context.fillText(`ПРОТОКОЛ № ${station}`, 120, 160);
    figures.forEach((figure, index) => context.fillText(`${index + 1}.  ……………  ${figure}`, 120, 260 + (index * 1800) / figures.length));
    return canvas.toDataURL("image/jpeg");
  }, { station, figures, face: FACE });
  await page.close();
  const jpeg = Buffer.from(url.split(",")[1], "base64");
  // One directory with one entry: orientation 6, which turns the image clockwise.
  const exif = Buffer.from(`Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0${LOCATION_MARK}`, "latin1");
  const buffer = Buffer.concat([jpeg.subarray(0, 2), Buffer.from([0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.subarray(2)]);
  return { name: "IMG_0001.jpg", mimeType: "image/jpeg", buffer };
}

/** @param {number} station @param {string} state */
const copySelector = (station, state) => `#copies li[data-station="${station}"][data-state="${state}"]`;

/** @param {Page} page @param {number} station @param {Photo} photo @param {number[]} figures */
async function fillIn(page, station, photo, figures) {
  await page.fill("#station", String(station));
  if (await page.isVisible("#unit")) await page.fill("#unit", "1");
  await page.setInputFiles("#camera", photo);
  for (const [index, figure] of figures.entries()) await page.fill(`#f${index}`, String(figure));
  await page.waitForSelector("#pages img");
}

/** Presses "Send", and waits until the copy is in the queue. @param {Page} page */
async function pressSend(page) {
  if (await page.isVisible("#as-written")) await page.check("#as-written");
  await page.click("#send");
  await page.waitForSelector("#pages img", { state: "detached" });
}

/**
 * Sends a copy from a volunteer's open page, and waits until it is delivered.
 * @param {Page} page @param {number} station @param {Photo} photo @param {number[]} figures
 */
export async function sendCopy(page, station, photo, figures) {
  await fillIn(page, station, photo, figures);
  await pressSend(page);
  await page.waitForSelector(copySelector(station, "delivered"));
}

/**
 * A phone of 360 pixels with its own storage. It reaches the inbox through a relay on loopback, because the browser's
 * offline mode does not apply to service workers.
 */
export class Phone {
  isCut = false;
  /** Whether the relay drops the inbox's next confirmation of a copy. */
  losesAnswer = false;
  /** Whether the relay answers an upload like a web server whose size limit is too low. */
  refusesSize = false;
  /** The addresses and referrers that the inbox was sent, as a log would have them. @type {string[]} */
  log = [];
  /** @type {string[]} */
  errors = [];
  /** @type {Set<import("node:net").Socket>} */
  sockets = new Set();
  address = "";

  /** Opens a link, and waits until the page works offline. @param {Browser} browser @param {string} link */
  static async open(browser, link) {
    const context = await browser.newContext({ viewport: { width: 360, height: 640 }, isMobile: true, hasTouch: true, locale: "en" });
    context.setDefaultTimeout(PATIENCE_MS);
    const phone = new Phone(await context.newPage(), link);
    context.on("weberror", (error) => phone.errors.push(String(error.error())));
    await once(phone.relay.listen(0, "127.0.0.1").unref(), "listening");
    phone.address = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (phone.relay.address()).port}/v/`;
    await phone.openLink(link);
    return phone;
  }

  /** @param {Page} page @param {string} link */
  constructor(page, link) {
    this.page = page;
    this.token = new URL(link).hash.slice(1);
    this.relay = createServer((near) => {
      if (this.isCut) return void near.destroy();
      const far = connect(Number(new URL(link).port), "127.0.0.1");
      this.sockets.add(near);
      near.on("data", (data) => this.log.push(...(data.toString("latin1").match(/^(GET|POST|Referer:) .*/gm) ?? [])));
      near.pipe(far);
      far.on("data", (data) => {
        if (this.refusesSize && data.includes('{"delivered":')) return void near.end(TOO_LARGE);
        if (!this.losesAnswer || !data.includes('{"delivered":')) return void near.write(data);
        this.losesAnswer = false;
        near.destroy();
      });
      near.on("error", () => far.destroy()).on("close", () => far.destroy());
      far.on("error", () => near.destroy()).on("end", () => near.end());
    });
  }

  /** @param {string} link */
  async openLink(link) {
    await this.restart(new URL(link).hash);
    await this.page.waitForSelector("body[data-link=active] #ready");
    await this.page.waitForURL((url) => url.hash === "");
  }

  cut() {
    this.isCut = true;
    for (const socket of this.sockets) socket.destroy();
    this.sockets.clear();
  }

  restore() {
    this.isCut = false;
  }

  /** Closes the page, and opens it in a new tab. */
  async restart(fragment = "") {
    const closed = this.page;
    this.page = await closed.context().newPage();
    await closed.close();
    await this.page.goto(this.address + fragment);
  }

  /** Puts a copy in the queue. @param {number} station @param {Photo} photo @param {number[]} figures */
  async file(station, photo, figures) {
    await fillIn(this.page, station, photo, figures);
    await pressSend(this.page);
  }

  /** @param {number} station @param {"waiting" | "delivered" | "refused"} state */
  async awaitState(station, state) {
    await this.page.waitForSelector(copySelector(station, state));
  }

  /** Checks that no script failed and that no log could have the link's secret, and switches the phone off. */
  async close() {
    await this.page.context().close();
    this.cut();
    this.relay.close();
    assert.deepEqual(this.errors, []);
    assert.deepEqual(this.log.filter((line) => line.includes(this.token)), []);
  }
}

/**
 * Files a copy without a connection, on a page that is closed twice. Then restores the connection, meets a size limit,
 * loses an answer, and waits for delivery. The figures must satisfy the form's checks.
 * @param {Phone} phone @param {number} station @param {Photo} photo @param {number[]} figures
 */
export async function fileThroughOutage(phone, station, photo, figures) {
  phone.cut();
  await phone.restart();
  const typo = figures.length - 3;
  await fillIn(phone.page, station, photo, figures.with(typo, figures[typo] + 100000));
  await phone.page.waitForSelector("#remarks li");
  await phone.page.click("#send");
  await phone.page.waitForSelector("#as-written:focus");

  // The draft is stored in the background.
  await phone.page.evaluate(`(async () => { while ((await readValue("draft")).figures.includes("")); })()`);
  await phone.restart();
  await phone.page.waitForSelector("#pages img");
  await phone.page.waitForSelector("#remarks li");
  await phone.page.fill(`#f${typo}`, String(figures[typo]));
  assert.equal(await phone.page.innerText("#remarks"), "");
  assert.ok(await phone.page.evaluate("document.documentElement.scrollWidth <= 360"), "the page is wider than the phone");
  await pressSend(phone.page);

  await phone.restart();
  await phone.page.waitForSelector("body[data-link=unreachable]");
  await phone.awaitState(station, "waiting");
  phone.refusesSize = true;
  phone.restore();
  await phone.page.waitForSelector(`${copySelector(station, "waiting")} .error:has-text("upload limit")`);
  phone.losesAnswer = true;
  phone.refusesSize = false;
  await phone.restart();
  await phone.awaitState(station, "delivered");
  assert.equal(phone.losesAnswer, false);
}

/**
 * Files a copy after the link has been revoked. The page must say so, and keep the copy. `phone.openLink` with a new
 * link then delivers it.
 * @param {Phone} phone @param {number} station @param {Photo} photo @param {number[]} figures @param {() => unknown} revoke
 */
export async function fileWithRevokedLink(phone, station, photo, figures, revoke) {
  await revoke();
  await phone.file(station, photo, figures);
  await phone.page.waitForSelector("[data-for-link=revoked]");
  await phone.page.waitForSelector(`${copySelector(station, "waiting")} a[download]`);
}

/** Returns whether an image is upright, and black at a place. @param {Page} page @param {string} selector @param {number[]} place */
const isBlack = (page, selector, place) => page.locator(selector).first().evaluate(async (element, [x, y]) => {
  const image = Object.assign(new Image(), { src: /** @type {HTMLImageElement} */ (element).src });
  await image.decode();
  const context = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  context.drawImage(image, x * image.width, y * image.height, 1, 1, 0, 0, 1, 1);
  return image.height > image.width && context.getImageData(0, 0, 1, 1).data.slice(0, 3).every((value) => value < 16);
}, place);

/** Checks that a drawn protocol's face is black, and its paper is not. @param {Page} page @param {string} selector an `img` */
export async function assertMasked(page, selector) {
  assert.ok(await isBlack(page, selector, [(FACE.left + FACE.right) / 2, (FACE.top + FACE.bottom) / 2]), "the face is visible");
  assert.ok(!(await isBlack(page, selector, [0.95, 0.5])), "the paper is black");
}

/** From a typist's page, masks a drawn protocol's face with the mouse and another place with the keyboard. @param {Page} page */
export async function maskFace(page) {
  await page.click("#mask");
  await page.waitForSelector("#save[data-next]:enabled");
  const canvas = page.locator("canvas.mask").first();
  await canvas.evaluate((element) => element.scrollIntoView());
  const box = await canvas.boundingBox();
  assert.ok(box);
  await page.mouse.move(box.x + FACE.right * box.width, box.y + FACE.bottom * box.height);
  await page.mouse.down();
  await page.mouse.move(box.x + FACE.left * box.width, box.y + FACE.top * box.height);
  await page.mouse.up();
  await page.locator("button.add").first().press("Enter");
  for (const key of ["ArrowDown", "ArrowDown", "Shift+ArrowDown", "Shift+ArrowDown"]) await page.keyboard.press(key);
  await page.press("#save", "Enter");
  await page.waitForURL(/\/type\/\d+$/);
  await assertMasked(page, "main img");
  // A new box reaches from 50 % to 60 % of the height, so it takes both the move and the resizing to cover this place.
  assert.ok(await isBlack(page, "main img", [0.55, 0.63]), "the keyboard's box is missing");
}

/** Ticks "no face, no name", which first scrolls through the unseen parts. Returns the number of presses. @param {Page} page */
export async function tickPhotographs(page) {
  await page.waitForSelector("#private");
  await page.waitForLoadState();
  await page.focus("#private");
  for (let presses = 1; presses < 10; presses++) {
    await page.keyboard.press(" ");
    if (await page.isChecked("#private")) return presses;
  }
  assert.fail("the box cannot be ticked");
}
