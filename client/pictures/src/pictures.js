// @ts-check
// Shrinks and rotates pictures in the browser, for stations and phones. Always preview the file that `prepare` returns,
// never a canvas: a browser that resists fingerprinting shows a canvas correctly, but saves it as stripes.
//
// Every function rejects with an error whose `code` is "heic", "unreadable", "large" or "canvas".
"use strict";
const Pictures = (() => {
  const QUALITY = 0.7;
  /** Some browsers add faint noise to a canvas, which does no harm. In steps of 255. */
  const NOISE_MAX = 24;
  /** The EXIF orientation that follows each one after a quarter turn clockwise. */
  const TURNED = [6, 6, 7, 8, 5, 2, 3, 4, 1];

  const failure = (/** @type {string} */ code) => Object.assign(new Error(code), { code });
  const contextOf = (/** @type {HTMLCanvasElement} */ canvas) => /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));

  /** @param {HTMLCanvasElement} canvas @param {number} quality @returns {Promise<Blob | null>} */
  const toJpeg = (canvas, quality) => new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));

  /**
   * Draws a picture on a new canvas of at most `sideMax` pixels. It uses an image element, because older browsers apply
   * a photograph's rotation only there.
   * @param {string | Blob} source @param {number} sideMax @param {number} turns quarter turns clockwise
   */
  async function draw(source, sideMax, turns = 0) {
    const src = typeof source === "string" ? source : URL.createObjectURL(source);
    const image = new Image();
    const opens = await new Promise((resolve) => Object.assign(image, { onload: () => resolve(true), onerror: () => resolve(false), src }));
    if (src !== source) URL.revokeObjectURL(src);
    if (!opens) throw failure("unreadable");
    const scale = Math.min(1, sideMax / Math.max(image.naturalWidth, image.naturalHeight));
    const [width, height] = [image.naturalWidth, image.naturalHeight].map((side) => Math.max(1, Math.round(side * scale)));
    const canvas = Object.assign(document.createElement("canvas"), turns % 2 ? { width: height, height: width } : { width, height });
    const context = contextOf(canvas);
    // JPEG has no transparency, and would turn it black.
    Object.assign(context, { fillStyle: "white", imageSmoothingQuality: "high" });
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.translate(canvas.width / 2, canvas.height / 2);
    context.rotate((turns * Math.PI) / 2);
    context.drawImage(image, -width / 2, -height / 2, width, height);
    context.resetTransform();
    return canvas;
  }

  /** Saves a known pattern and reads it back. The answer is not cached, because the user can change the permission. */
  async function isCanvasHonest() {
    const shadeAt = (/** @type {number} */ x, /** @type {number} */ y) => 64 * (x >> 3) + 16 * (y >> 3);
    const side = 32;
    try {
      const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
      const pattern = new ImageData(side, side);
      pattern.data.set(pattern.data.map((_, at) => (at % 4 === 3 ? 255 : shadeAt((at >> 2) % side, (at >> 2) / side))));
      contextOf(canvas).putImageData(pattern, 0, 0);
      const saved = await draw((await toJpeg(canvas, 1)) ?? new Blob(), side);
      return contextOf(saved).getImageData(0, 0, side, side).data.every((value, at) => Math.abs(value - pattern.data[at]) <= NOISE_MAX);
    } catch {
      return false;
    }
  }

  /**
   * Saves a canvas as a JPEG file, and lowers the quality until it fits.
   * @param {HTMLCanvasElement} canvas @param {number} quality from 0 to 1 @param {number} bytesMax
   */
  async function encode(canvas, quality, bytesMax) {
    if (!(await isCanvasHonest())) throw failure("canvas");
    for (; quality > 0; quality -= 0.2) {
      const file = await toJpeg(canvas, quality);
      if (file && file.size <= bytesMax) return file;
    }
    throw failure("large");
  }

  /** Returns the orientation in a JPEG segment, if it has one. @param {DataView} segment */
  function readOrientation(segment) {
    try {
      if (segment.getUint32(4) !== 0x45786966) return undefined;
      const isLittleEndian = segment.getUint8(10) === 0x49;
      const directory = 10 + segment.getUint32(14, isLittleEndian);
      for (let entry = 0; entry < segment.getUint16(directory, isLittleEndian); entry++) {
        const at = directory + 2 + 12 * entry;
        if (segment.getUint16(at, isLittleEndian) === 0x0112) return segment.getUint16(at + 8, isLittleEndian);
      }
    } catch {
      // Browsers ignore damaged metadata too.
    }
    return undefined;
  }

  /** Rotates a JPEG file without a canvas, by replacing its EXIF data with a new orientation. @param {Blob} file @param {number} turns */
  async function turnJpeg(file, turns) {
    const buffer = await file.arrayBuffer();
    const bytes = new Uint8Array(buffer);
    const kept = [];
    let orientation = 1;
    let at = 2;
    while (bytes[at] === 0xff && bytes[at + 1] !== 0xda && bytes[at + 1] !== 0xff) {
      const end = at + 2 + ((bytes[at + 2] << 8) | bytes[at + 3]);
      if (bytes[at + 1] === 0xe1) orientation = readOrientation(new DataView(buffer.slice(at, end))) ?? orientation;
      else kept.push(buffer.slice(at, end));
      at = end;
    }
    for (let turn = 0; turn < turns; turn++) orientation = TURNED[orientation] ?? TURNED[1];
    const start = "\xff\xd8\xff\xe1\0\x22Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
    const header = new Uint8Array([...[...start].map((one) => one.charCodeAt(0)), orientation, 0, 0, 0, 0, 0, 0]);
    return new Blob([header, ...kept, buffer.slice(at)], { type: "image/jpeg" });
  }

  /** Recognises a file by its first bytes, because its name and type may be wrong. @param {Blob} file */
  async function detect(file) {
    const start = String.fromCharCode(...new Uint8Array(await file.slice(0, 12).arrayBuffer()));
    const formats = { jpeg: /^\xff\xd8\xff/, png: /^\x89PNG/, pdf: /^%PDF-/, tiff: /^(II[*+]\0|MM\0[*+])/, heic: /^[^]{4}ftyp(hei|hev|mif|msf)/ };
    return Object.entries(formats).find(([, magic]) => magic.test(start))?.[0] ?? "other";
  }

  /**
   * Returns the file to upload for an original picture. If the canvas is falsified, that has the original's own pixels.
   * @param {Blob} file @param {{ sideMax: number, bytesMax: number, turns?: number }} options
   * @returns {Promise<Blob>}
   */
  async function prepare(file, { sideMax, bytesMax, turns = 0 }) {
    const format = await detect(file).catch(() => "other");
    try {
      return await encode(await draw(file, sideMax, turns), QUALITY, bytesMax);
    } catch (error) {
      const { code = "unreadable" } = /** @type {{ code?: string }} */ (error);
      if (code !== "canvas") throw failure(format === "heic" ? "heic" : code);
    }
    const isUsable = format === "jpeg" || (format === "png" && turns % 4 === 0);
    const original = format === "jpeg" ? await turnJpeg(file, turns % 4) : file.slice(0, file.size, "image/png");
    if (!isUsable || original.size > bytesMax) throw failure("canvas");
    return original;
  }

  return { prepare, draw, encode, detect, isCanvasHonest };
})();
