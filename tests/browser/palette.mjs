// @ts-check
// Rewrites a screenshot as a PNG with a palette, which takes about a third of the space in the repository.
import zlib from "node:zlib";

const COLOURS_MAX = 64;

/** Runs in the browser, which can decode a PNG. Returns the palette, and PNG's rows of indexes. @param {{ png: string, coloursMax: number }} input */
async function indexPixels({ png, coloursMax }) {
  const image = await createImageBitmap(new Blob([Uint8Array.from(atob(png), (letter) => letter.charCodeAt(0))]));
  const { width, height } = image;
  const canvas = /** @type {OffscreenCanvasRenderingContext2D} */ (new OffscreenCanvas(width, height).getContext("2d"));
  canvas.drawImage(image, 0, 0);
  const pixels = new Uint32Array(canvas.getImageData(0, 0, width, height).data.buffer);
  /** @type {Map<number, number>} */
  const counts = new Map();
  for (const pixel of pixels) counts.set(pixel, (counts.get(pixel) ?? 0) + 1);
  const distance = (/** @type {number[]} */ one, /** @type {number[]} */ other) => Math.hypot(...one.map((value, at) => value - other[at]));
  /** @type {number[][]} */
  const palette = [];
  const indexes = new Map();
  // Large areas keep their exact colour. A rarer colour joins the palette only if nothing there resembles it.
  for (const [pixel, count] of [...counts].sort((one, other) => other[1] - one[1])) {
    const colour = [pixel & 255, (pixel >> 8) & 255, (pixel >> 16) & 255];
    const distances = palette.map((known) => distance(known, colour));
    const nearest = Math.min(...distances);
    const isNew = palette.length < coloursMax && (count > width || nearest > 36);
    indexes.set(pixel, isNew ? palette.push(colour) - 1 : distances.indexOf(nearest));
  }
  // Each row starts with its filter type, 0 for none.
  const rows = pixels.reduce((text, pixel, at) => text + (at % width ? "" : "\0") + String.fromCharCode(indexes.get(pixel)), "");
  return { width, height, palette: palette.flat(), rows: btoa(rows) };
}

/** @param {string} type @param {Buffer} data */
function encodeChunk(type, data) {
  const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)]);
  chunk.writeUInt32BE(data.length);
  chunk.writeUInt32BE(zlib.crc32(chunk.subarray(4, -4)), chunk.length - 4);
  return chunk;
}

/** @param {import("playwright-core").Page} page any open page @param {Buffer} png */
export async function reduceColours(page, png) {
  const { width, height, palette, rows } = await page.evaluate(indexPixels, { png: png.toString("base64"), coloursMax: COLOURS_MAX });
  // After the size: 8 bits for each pixel, and colour type 3, which means a palette.
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 3, 0, 0, 0]);
  header.writeUInt32BE(width);
  header.writeUInt32BE(height, 4);
  const data = zlib.deflateSync(Buffer.from(rows, "base64"), { level: 9 });
  const chunks = [encodeChunk("IHDR", header), encodeChunk("PLTE", Buffer.from(palette)), encodeChunk("IDAT", data), encodeChunk("IEND", Buffer.alloc(0))];
  return Buffer.concat([png.subarray(0, 8), ...chunks]);
}
