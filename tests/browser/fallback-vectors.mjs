// @ts-check
// Checks the verifier's signatures and hashes against the ledger's test vectors, both with WebCrypto and without it.
//
//   node fallback-vectors.mjs     prints nothing; fails if any vector gets the wrong answer
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";

/** @param {string} path */
const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
/** @param {string} name */
const runScript = (name) => runInThisContext(read(`node/site/src/static/${name}.js`));

/** @type {{ what: string, accepted: boolean, public_key: string, signature: string, signed: string }[]} */
const signatures = JSON.parse(read("ledger/tests/vectors/json/ed25519.json")).signatures;
assert.ok(signatures.some((vector) => vector.accepted) && signatures.some((vector) => !vector.accepted));

runScript("blake3");
runScript("verify");
const { ed25519, unhex, hex, TREES } = Reflect.get(globalThis, "Tamga");

/** @param {string} implementation */
async function checkVectors(implementation) {
  for (const { what, accepted, public_key: key, signature, signed } of signatures) {
    assert.equal(await ed25519(unhex(key), unhex(signature), unhex(signed)), accepted, `${implementation}: ${what}`);
  }
  // These lengths include both sides of SHA-256's block and padding boundaries.
  for (let length = 0; length < 200; length++) {
    const entry = Uint8Array.from({ length }, (_, index) => index * 7);
    const expected = createHash("sha256").update(Uint8Array.of(0)).update(entry).digest("hex");
    assert.equal(hex(await TREES.sha256.leaf(entry)), expected, `${implementation}: ${length} bytes`);
  }
}

await checkVectors("WebCrypto");
Object.defineProperty(globalThis, "crypto", { value: undefined });
runScript("ed25519-fallback");
await checkVectors("fallback");
