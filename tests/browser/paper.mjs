// How a mirror compares a protocol with its paper, without a browser: the page's own script, and a table that is only values.
//
//   node paper.mjs     prints nothing; fails if a figure is taken for another one
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";

class Element {
  dataset = { same: "{all} agree", differ: "{others} of {all} differ", unreadable: "whole numbers" };
  scrollIntoView() {}
}
const verdict = new Element();
let [submit, figures] = [undefined, []];
const row = ([ledger, typed]) => {
  const parts = { td: { textContent: ledger }, input: { value: typed } };
  return { querySelector: (name) => parts[name], classList: { toggle() {} }, setAttribute() {} };
};
const button = { removeAttribute(name) { this.shown = name === "hidden"; } };
const form = {
  addEventListener: (_, heard) => { submit = heard; }, querySelector: () => button, querySelectorAll: () => figures.map(row),
};
const page = { "table.compare": { closest: () => form }, "#compared": verdict };
Object.assign(globalThis, {
  HTMLElement: Element, HTMLInputElement: Element, HTMLButtonElement: Element, HTMLFormElement: Element,
  location: { protocol: "https:", origin: "https://mirror.example", pathname: "/en/p/P2DJZ-JACR0", search: "", hash: "" },
  document: {
    currentScript: { src: "https://mirror.example/site/files.js" }, documentElement: { lang: "en" },
    querySelector: (name) => page[name] ?? null, querySelectorAll: () => [],
  },
});
runInThisContext(readFileSync(new URL("../../node/site/src/static/files.js", import.meta.url), "utf8"));

assert(button.shown, "a button that does nothing without this script is shown by it");

/** What the page says of figures in the ledger, each with what was typed. */
function compared(...pairs) {
  figures = pairs;
  submit({ preventDefault() {} });
  return verdict.textContent;
}
assert.equal(compared(["1,040", "1 040"], ["17", "0017"], ["0", "00"], ["5", ""]), "✓ 3 agree");
assert.equal(compared(["1,040", "1,140"], ["10", "1"]), "✗ 2 of 2 differ");
for (const typed of ["-11", "1.1", "11a"]) assert.equal(compared(["11", typed], ["5", "5"]), "? whole numbers", typed);
verdict.dataset.caveat = "Replaced.";
assert.deepEqual([compared(["5", "5"]), verdict.className], ["! Replaced. 1 agree", "note preliminary"]);
