// @ts-check
// The page /en/verify over ledgers with planted errors (docs/guides/test-an-auditor.md), without a browser: the page's own scripts, a form that is
// only values, and the files of a copy as the answers of a node.
//
//   node planted.mjs LEDGERS COPY:LEAF…     prints a line a copy: its name, the page's verdict, why
import { existsSync, readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";

const [ledgers, ...asked] = process.argv.slice(2);
let copy = "";

/** What the scripts ask of an element. */
class Element {
  value = "";
  textContent = "";
  className = "";
  /** @type {Record<string, string>} */ dataset = {};
  /** @type {Element[]} */ children = [];
  /** @type {(event: { preventDefault: () => void }) => void} */ click = () => {};
  /** @param {string} _ @param {Element["click"]} heard */
  addEventListener(_, heard) { this.click = heard; }
  /** @param {Element[]} more */
  append(...more) { this.children.push(...more); }
  /** @param {Element[]} others */
  replaceChildren(...others) { this.children = others; }
  scrollIntoView() {}
  closest() { return null; }
  after() {}
}

/** @type {Map<string, Element>} */
const elements = new Map();
/** @param {string} id */
function element(id) {
  const found = elements.get(id) ?? new Element();
  elements.set(id, found);
  return found;
}
// Without sentences the page says their names.
element("#said").textContent = '{ "kinds": {} }';

/** @param {string} url */
async function fetch(url) {
  const path = new URL(url).pathname.slice(1).replace("api/v1/genesis", "genesis");
  const file = `${ledgers}/${copy}/${path}`;
  const ok = existsSync(file);
  const bytes = ok ? new Uint8Array(readFileSync(file)) : new Uint8Array();
  return { ok, status: ok ? 200 : 404, headers: new Headers(), arrayBuffer: async () => bytes.buffer };
}

Object.assign(globalThis, {
  fetch,
  document: {
    currentScript: { src: "http://copy/static/verify-page.js" },
    documentElement: { lang: "en" },
    querySelector: element,
    querySelectorAll: () => [],
    createElement: () => new Element(),
  },
  location: { protocol: "http:", origin: "http://copy", href: "http://copy/verify" },
  localStorage: { getItem: () => null, setItem: () => {} },
});
for (const script of ["blake3", "verify", "court", "verify-page"]) {
  runInThisContext(readFileSync(new URL(`../../node/site/src/static/${script}.js`, import.meta.url), "utf8"));
}

element("#election").value = readFileSync(`${ledgers}/genesis`, "utf8").trim();
for (const one of asked) {
  [copy, element("#leaf").value] = one.split(":");
  element("#verify-leaf").click({ preventDefault: () => {} });
  const result = element("#verify-result");
  while (!result.dataset.verdict) await new Promise((resume) => { setTimeout(resume, 1); });
  const reasons = (result.children.at(-1)?.children ?? []).filter((line) => line.className !== "good").map((line) => line.textContent);
  console.log([copy, result.dataset.verdict, reasons.join(", ")].join("\t"));
}
