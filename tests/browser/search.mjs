// How a mirror finds a protocol by the code on its paper, without a browser: the page's own script, and a page that is only values.
//
//   node search.mjs     prints nothing; fails if a code does not lead to its protocol
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createContext, runInContext } from "node:vm";

const script = readFileSync(new URL("../../node/site/src/static/files.js", import.meta.url), "utf8");
const [site, there] = ["https://mirror.example/kg", "https://mirror.example/kg/ru/p/P2DJZ-JACR0"];

/** Where the page of this question leads. */
const found = (question) => new Promise((resolve, reject) => {
  class Element { removeAttribute() {} }
  class Input extends Element { value = ""; }
  const field = new Input();
  runInContext(script, createContext({
    URL, URLSearchParams, HTMLElement: Element, HTMLInputElement: Input, HTMLButtonElement: Element, HTMLFormElement: Element,
    fetch: async ({ href }, options) => {
      if (options?.method !== "HEAD") reject(new Error(`${question} is looked for among names`));
      return { ok: href === there };
    },
    location: {
      protocol: "https:", pathname: "/kg/ru/find/", search: `?q=${encodeURIComponent(question)}`, hash: "",
      replace: ({ href }) => resolve(href),
    },
    document: {
      currentScript: { src: `${site}/site/files.js` }, documentElement: { lang: "ru" },
      querySelector: (name) => (name === "#q" ? field : null), querySelectorAll: () => [],
    },
  }));
});
for (const question of [
  "P2DJZ-JACR0", " p2djz jacro ", "Р2DJZ–JАСRО", "https://example.org/ru/p/P2DJZ-JACR0?from=qr", "TAMGA1:FCE0:1/1:AB12:P2DJZ-JACR0",
  "https://example.org/ky/paper/14#TAMGA2:14:P2DJZ-JACR0:1:1:33369",
]) assert.equal(await found(question), there, question);

/** The addresses that the page of this question lists. */
const listed = (question) => new Promise((resolve) => {
  class Element {
    children = [];
    get childElementCount() { return this.children.length; }
    append(child) { this.children.push(child); }
    after(list) { resolve(list.children.map((line) => line.children[0].href.replace(`${site}/ru/`, ""))); }
    removeAttribute() {}
  }
  const index = {
    letters: {}, nothing: "", stationWords: ["uchast"], within: ["bishkek", "alamudun chui"],
    places: [[" 1002 mektep ", "", "ru/stations/1002"], [" 7 arashan ", "", "ru/stations/7"], [" bishkek ", "", "ru/territories/1"]],
  };
  runInContext(script, createContext({
    URL, URLSearchParams, HTMLElement: Element, HTMLInputElement: Element, HTMLButtonElement: Element, HTMLFormElement: Element,
    fetch: async () => ({ ok: false, json: async () => index }),
    location: { protocol: "https:", pathname: "/kg/ru/find/", search: `?q=${encodeURIComponent(question)}`, hash: "" },
    document: {
      currentScript: { src: `${site}/site/files.js` }, documentElement: { lang: "ru" }, createElement: () => new Element(),
      querySelector: (name) => (["#q", "form.find"].includes(name) ? new Element() : null), querySelectorAll: () => [],
    },
  }));
});
for (const [question, ...addresses] of [
  ["Bishkek 1002", "stations/1002"], ["Arashan uchastogu", "stations/7"], ["Chui uchastok 07", "stations/7"],
  ["Bishkek", "territories/1"], ["Bishkek 7"], ["uchastok"],
]) assert.deepEqual(await listed(question), addresses, question);
