// @ts-check
// The source of node/site/src/static/ed25519-fallback.js: SHA-256 and Ed25519 for browsers whose WebCrypto lacks them.
// After changing this file or a pinned package, run `node fallback-build.mjs --write`.
import { Point } from "@noble/ed25519";
import { sha256, sha512 } from "@noble/hashes/sha2.js";

/** @param {Uint8Array} bytes */
const littleEndian = (bytes) => bytes.reduceRight((number, byte) => (number << 8n) | BigInt(byte), 0n);

/**
 * Decodes a point. Returns null unless the encoding is canonical and the point does not have small order.
 * @param {Uint8Array} bytes
 */
function decodePoint(bytes) {
  try {
    const point = Point.fromBytes(bytes, false);
    return point.isSmallOrder() ? null : point;
  } catch {
    return null;
  }
}

/**
 * Applies the acceptance rule of FORMAT.md §4. The library's own `verify` multiplies by the cofactor, so it would accept
 * signatures that the nodes reject.
 * @param {Uint8Array} key
 * @param {Uint8Array} signature
 * @param {Uint8Array} message
 */
function ed25519(key, signature, message) {
  if (key.length !== 32 || signature.length !== 64) return false;
  const order = Point.CURVE().n;
  const A = decodePoint(key);
  const R = decodePoint(signature.subarray(0, 32));
  const S = littleEndian(signature.subarray(32));
  if (!A || !R || S >= order) return false;
  const k = littleEndian(sha512.create().update(signature.subarray(0, 32)).update(key).update(message).digest()) % order;
  return Point.BASE.multiplyUnsafe(S).equals(R.add(A.multiplyUnsafe(k)));
}

Object.assign(globalThis, { TamgaFallback: { sha256, ed25519 } });
