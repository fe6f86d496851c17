// The verification page before anything is verified, without a browser: the page's own script, and a page that is only values.
//
//   node verify-page.mjs     prints nothing; fails if there is neither a form nor a reason, or if a link leaves the site
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createContext, runInContext } from "node:vm";

const script = readFileSync(new URL("../../node/site/src/static/verify-page.js", import.meta.url), "utf8");

/** Runs the page's script in the site at this address, behind these others, with these elements. */
function run(site, others, parts, lists = {}) {
  const document = {
    currentScript: { src: `${site}/site/verify-page.js?0123` }, documentElement: { lang: "ru" },
    querySelector: (name) => parts[name] ?? null, querySelectorAll: (name) => lists[name] ?? [],
  };
  const location = { protocol: "https:", origin: new URL(site).origin, href: `${site}/ru/verify/`, ...others.location };
  runInContext(script, createContext({ URL, TextEncoder, ...others, document, location }));
}
const said = { textContent: "{}" };

// ---- a form, or what to do instead
function seen(others) {
  const [form, instead] = [{ hidden: true, addEventListener() {} }, { hidden: false }];
  const lists = { ".script-only": [form], ".without-script": [instead] };
  run("https://site.example", others, { "#said": said, "#verify-form": form }, lists);
  return { form: !form.hidden, instead: !instead.hidden };
}
assert.deepEqual(seen({ Tamga: {}, Court: {} }), { form: true, instead: false });
for (const others of [{}, { Tamga: {} }, { Court: {} }]) assert.deepEqual(seen(others), { form: false, instead: true });

// ---- the code on a paper leads to the search of the same site, which may lie in a folder
for (const site of ["https://site.example", "https://site.example/kg"]) {
  const node = { value: "" };
  const place = await new Promise((assign) => {
    let press;
    const button = { addEventListener: (_, heard) => { press = heard; }, closest: () => null, after() {} };
    const parts = {
      "#said": said, "#node": node, "#verify-receipt": button, "#verify-result": { dataset: {} },
      "#receipt-file": { files: [] }, "#receipt": { value: "P2DJZ-JACR0" },
    };
    run(site, { Tamga: { hasEd25519: async () => true }, Court: {}, location: { assign } }, parts);
    press({ preventDefault() {}, currentTarget: button });
  });
  assert.deepEqual([node.value, place], [site, `${site}/ru/find?q=P2DJZ-JACR0`]);
}
