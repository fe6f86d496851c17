// The site in Debian's Chromium, against a running cluster. `node run.mjs PLAN OUT`: PLAN says where and what (browser.rs writes it),
// OUT takes screenshots. Ends with 1 if anything is not as it should be.
import { readFileSync, writeFileSync, mkdirSync } from "node:fs";
import { chromium } from "playwright-core";
import { screenshot } from "./gallery.mjs";
import { unfoldSections } from "./unfold.mjs";

const [planFile, out] = process.argv.slice(2);
const plan = JSON.parse(readFileSync(planFile, "utf8"));
const axeSource = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
mkdirSync(out, { recursive: true });

const failures = [];
let checks = 0;
function expect(holds, what) {
  checks += 1;
  if (!holds) { failures.push(what); console.log(`FAILED ${what}`); }
}

const LANGUAGES = ["ky", "ru", "en"];
const PHONE = { width: 360, height: 740 };
const pages = [
  "", "results", "constituencies", "constituencies/1", "stations", "stations/1", "stations/5", "irregularities", "acts",
  `records/${plan.hand_protocol}`, `records/${plan.second_attempt}`, "how", "verify", "api", "changes", "tables",
  "elected", "votes/1?sort=ballots", `p/${plan.code}`, "find?q=nobody",
  ...plan.serials.map((serial) => `equipment/${encodeURIComponent(serial)}`),
];

const browser = await chromium.launch({ executablePath: plan.chromium, args: ["--no-sandbox", "--disable-gpu"] });

async function open(options, look) {
  const context = await browser.newContext({ ...options });
  await unfoldSections(context);
  const page = await context.newPage();
  const noise = [];
  page.on("console", (message) => ["error", "warning"].includes(message.type()) && noise.push(message.text()));
  page.on("pageerror", (error) => noise.push(String(error)));
  const foreign = [];
  page.on("request", (request) => {
    if (!plan.nodes.some((node) => request.url().startsWith(node)) && !/^(file|data):/.test(request.url())) foreign.push(request.url());
  });
  try {
    await look(page, context);
  } finally {
    await context.close();
  }
  return { noise, foreign };
}

async function accessible(page, name) {
  // Run by the test itself, not by the page: its policy forbids foreign scripts, as it should.
  const found = await page.evaluate(`${axeSource}; axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], resultTypes: ["violations"] })`);
  for (const violation of found.violations) {
    const where = violation.nodes.slice(0, 3).map((node) => node.target.join(" ")).join("; ");
    expect(false, `${name}: ${violation.id}: ${violation.help} (${where})`);
  }
  expect(found.passes.length > 5, `${name}: axe looked at the page`);
}

// Every page, every language: found, titled, with a checkpoint, no noise, nothing from elsewhere, accessible.
for (const language of LANGUAGES) {
  const { noise, foreign } = await open({ locale: language, viewport: PHONE }, async (page) => {
    for (const path of pages) {
      const name = `${language}/${path}`;
      const answer = await page.goto(`${plan.nodes[0]}/${name}`, { waitUntil: "load" });
      expect(answer.status() === 200, `${name}: status ${answer.status()}`);
      expect((await page.getAttribute("html", "lang")) === language, `${name}: lang`);
      expect((await page.locator("h1").count()) === 1, `${name}: one heading`);
      expect((await page.locator("#checkpoint code").textContent()).length === 64, `${name}: its checkpoint`);
      expect((await page.locator(".rehearsal").count()) === 1, `${name}: says that it is a rehearsal`);
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      expect(width <= PHONE.width, `${name}: ${width} px wide on a phone of ${PHONE.width}`);
      await accessible(page, name);
    }
  });
  expect(noise.length === 0, `${language}: console: ${noise.join(" | ")}`);
  expect(foreign.length === 0, `${language}: requests elsewhere: ${foreign.join(" ")}`);
}

// Dark, large text, wide screen.
await open({ colorScheme: "dark", viewport: { width: 1200, height: 900 } }, async (page) => {
  for (const path of ["", "stations/1", "verify"]) {
    await page.goto(`${plan.nodes[0]}/en/${path}`);
    await accessible(page, `dark en/${path}`);
    await screenshot(page, { path: `${out}/dark-${path.replaceAll("/", "-") || "overview"}.png`, fullPage: true });
  }
});

// The first address follows the browser's language.
for (const language of LANGUAGES) {
  await open({ locale: language }, async (page) => {
    await page.goto(`${plan.nodes[0]}/`);
    expect(page.url().endsWith(`/${language}/`), `/ leads to ${page.url()} for ${language}`);
  });
}

// Keyboard alone: the first stop leads to the content.
await open({}, async (page) => {
  await page.goto(`${plan.nodes[0]}/en/`);
  await page.keyboard.press("Tab");
  expect((await page.evaluate(() => document.activeElement.className)) === "skip", "the first stop is the link to the content");
  await page.keyboard.press("Enter");
  expect((await page.evaluate(() => document.activeElement.id)) === "main", "it leads to the content");
});

// Without scripts everything can be read, and verification says what to do instead.
await open({ javaScriptEnabled: false, locale: "ru", viewport: PHONE }, async (page) => {
  for (const path of pages) {
    await page.goto(`${plan.nodes[0]}/ru/${path}`);
    expect((await page.locator("main").innerText()).length > 150, `without scripts: ru/${path} can be read`);
  }
  await page.goto(`${plan.nodes[0]}/ru/verify`);
  expect(await page.locator(".without-script").isVisible(), "without scripts: verification says what to do instead");
  expect(!(await page.locator("#verify-form").isVisible()), "without scripts: no form that does nothing");
  await screenshot(page, { path: `${out}/noscript-ru-verify.png`, fullPage: true });
});

// The same where one of its scripts does not load.
await open({ locale: "ru", viewport: PHONE }, async (page) => {
  const seen = async () => [await page.locator("#verify-form").isVisible(), await page.locator(".without-script").isVisible()].join();
  await page.goto(`${plan.nodes[0]}/ru/verify`);
  expect((await seen()) === "true,false", "with scripts there is the form alone");
  await page.route("**/site/verify.js*", (route) => route.abort());
  await page.goto(`${plan.nodes[0]}/ru/verify`);
  expect((await seen()) === "false,true", "a script that does not load: what to do instead");
});

// A page learns of a new checkpoint by itself where scripts are on: the node's stream is open and names the one it shows.
await open({}, async (page) => {
  await page.goto(`${plan.nodes[0]}/en/`);
  const event = await page.evaluate(() => new Promise((resolve, reject) => {
    const source = new EventSource(document.body.dataset.events);
    source.addEventListener("checkpoint", (message) => { source.close(); resolve(JSON.parse(message.data)); });
    setTimeout(() => reject(new Error("no event")), 10000);
  }));
  const shown = Number(await page.getAttribute("#checkpoint", "data-size"));
  expect(event.checkpoint.size === shown && event.identified > 0, `the stream names ${event.checkpoint.size}, the page ${shown}`);
});

// What a page shows is what the API says.
await open({}, async (page) => {
  await page.goto(`${plan.nodes[0]}/en/stations/1`);
  const shown = await page.locator("#checkpoint").getAttribute("data-size");
  const answer = await (await page.request.get(`${plan.nodes[0]}/api/v1/stations/1`)).json();
  expect(Number(shown) === answer.checkpoint.size, `the page holds at ${shown}, the API at ${answer.checkpoint.size}`);
  const hand = answer.units[0].hand.counts.map(String);
  const rows = await page.locator("[aria-labelledby=protocols-1] table").first().locator("tbody tr").allInnerTexts();
  // Votes stand below their heading, before the lines of the form.
  const votes = rows.slice(1, 1 + hand.length).map((row) => row.split("\t")[2]);
  expect(JSON.stringify(votes) === JSON.stringify(hand), `hand counts ${votes} on the page, ${hand} in the API`);
  const address = `${plan.nodes[0]}/p/${plan.code}`;
  expect(answer.units[0].hand.qr === address, `a telephone that reads the paper opens ${answer.units[0].hand.qr}`);
  await page.goto(`${plan.nodes[0]}/en/records/${plan.hand_protocol}`);
  expect((await page.locator(`[role=img][aria-label="${address}"]`).count()) === 1, "the page of a protocol has the same QR code");
});

// The first page is light, as a phone gets it.
await open({ viewport: PHONE }, async (page) => {
  const finished = [];
  page.on("requestfinished", (request) => finished.push(request));
  await page.goto(`${plan.nodes[0]}/ru/`, { waitUntil: "load" });
  const sizes = await Promise.all(finished.filter((request) => !request.url().endsWith("/events")).map((request) => request.sizes()));
  const bytes = sizes.reduce((sum, one) => sum + one.responseBodySize + one.responseHeadersSize, 0);
  expect(bytes > 1000 && bytes <= 20 * 1024, `the first page has ${bytes} bytes`);
});

// One field for what people have: a number, a name in other letters, the code on a paper.
await open({ viewport: PHONE }, async (page) => {
  const find = async (asked) => {
    await page.goto(`${plan.nodes[0]}/ru/`);
    await page.fill("#q", asked);
    await page.press("#q", "Enter");
    await page.waitForURL((url) => url.pathname !== "/ru/");
    return new URL(page.url()).pathname;
  };
  expect((await find(plan.code.toLowerCase().replace("-", " "))) === `/ru/p/${plan.code}`, "the code on a protocol leads to it");
  expect((await page.locator(".note.good").count()) === 1, "the protocol is in force");
  expect((await find("AAAAA-AAAAA")) === "/ru/find", "an unknown code is looked for like a name");
  await page.goto(`${plan.nodes[0]}/ru/verify`);
  await page.fill("#receipt", `${plan.nodes[0]}/p/${plan.code}`);
  await page.click("#verify-receipt");
  await page.waitForURL(`**/ru/p/${plan.code}`);
  const right = (await page.locator("table.compare tbody tr").first().locator("td").first().innerText()).trim();
  for (const [typed, sign] of [[right, "✓"], [`${Number(right) + 1}`, "✗"]]) {
    await page.fill("#c0", typed);
    await page.press("#c0", "Enter");
    await page.waitForSelector("[role=status].note");
    expect((await page.innerText("[role=status].note")).includes(sign), `${typed} against ${right}: ${sign}`);
    await screenshot(page, { path: `${out}/ru-paper-${sign === "✓" ? "same" : "other"}.png`, fullPage: true });
  }
  const file = await page.request.get(new URL(await page.getAttribute("a[download]", "href"), page.url()).href);
  expect((await file.text()).includes("countersign copy"), "the comparison is a file to go on with");
});

// How it was: each decision leaves a moment to come back to, and what has changed since.
await open({ viewport: PHONE }, async (page) => {
  await page.goto(`${plan.nodes[0]}/ru/changes`);
  const moments = await page.locator("#since option").evaluateAll((options) => options.map((option) => option.value));
  expect(moments.length > 0, "seals leave moments");
  await page.goto(`${plan.nodes[0]}/ru/changes?since=${moments.at(-1)}`);
  expect((await page.locator("#moved").count()) === 1, "what has changed since the first moment");
  await accessible(page, "changes since a moment");
  await page.goto(`${plan.nodes[0]}/ru/constituencies/1`);
  const shared = page.locator("details.share-text");
  await shared.locator("summary").click();
  expect((await shared.innerText()).includes(`${plan.nodes[0]}/ru/constituencies/1`), "a text to pass on, with its address");
  expect(/\d/.test((await page.getAttribute("meta[property='og:description']", "content")) ?? ""), "messengers show the figures");
  await shared.locator("a").click();
  await page.waitForURL(/\?at=/);
  expect((await page.locator("main > .preliminary a").count()) === 1, "an address that stays as it is");
  const quoted = await page.locator(".quote").first().innerText();
  const figures = await page.getAttribute("meta[property='og:description']", "content");
  const [address] = page.url().split("#");
  expect(quoted.includes(figures) && quoted.endsWith(address), `a quotation links to its own figures: ${quoted}`);
  await page.goto(`${plan.nodes[0]}/ru/results?at=${moments.at(-1)}`);
  expect((await page.locator("main > .preliminary a").count()) === 1, "a page of the past says so, and leads to the present");
  expect((await page.getAttribute("main .races a, main .names a", "href")).endsWith(`at=${moments.at(-1)}`), "its links stay in the past");
  const answer = await (await page.request.get(`${plan.nodes[0]}/api/v1/changes?since=${moments.at(-1)}`)).json();
  expect(answer.since.size === Number(moments.at(-1)) && answer.constituencies.length > 0, "programs get the same");
});

// An address that is nowhere is a page for people and a document for programs.
await open({}, async (page) => {
  const answer = await page.goto(`${plan.nodes[0]}/RU/nothing`);
  expect(answer.status() === 404 && (await page.getAttribute("html", "lang")) === "ru", "a page says that there is none");
  const problem = await page.request.get(`${plan.nodes[0]}/ru/nothing`, { headers: { accept: "application/json" } });
  expect(problem.headers()["content-type"].includes("problem+json"), "programs get a problem document");
});

// Tables open as files; pictures may stand in frames of other sites, pages may not.
await open({}, async (page) => {
  for (const [path, type] of [["tables/candidates.xlsx", "spreadsheetml"], ["tables/stations.csv", "text/csv"], ["feed.xml", "atom+xml"], ["chart/turnout.svg", "svg"], ["chart/1.svg", "svg"]]) {
    const answer = await page.request.get(`${plan.nodes[0]}/ru/${path}`);
    expect(answer.status() === 200 && answer.headers()["content-type"].includes(type) && (await answer.body()).length > 200, `${path}: ${answer.status()}`);
    expect((answer.headers()["x-frame-options"] === "DENY") === !path.startsWith("chart"), `${path}: only charts stand in frames`);
  }
  const csv = await (await page.request.get(`${plan.nodes[0]}/ru/tables/candidates.csv`)).text();
  expect(csv.startsWith("\ufeff№;"), "a table that opens by a double click");
});

async function verdict(page) {
  await page.waitForSelector("#verify-result[data-verdict]", { timeout: 30000 });
  return [await page.getAttribute("#verify-result", "data-verdict"), await page.innerText("#verify-result")];
}

// Verification beside a record, and again: the second time the browser remembers the first.
for (const language of LANGUAGES) {
  const { noise } = await open({ locale: language, viewport: PHONE }, async (page) => {
    for (const time of [1, 2]) {
      await page.goto(`${plan.nodes[1]}/${language}/records/${plan.hand_protocol}`);
      await page.click("#verify-record");
      const [found, text] = await verdict(page);
      expect(found === "verified", `${language}: record, time ${time}: ${text}`);
      if (language === "en") expect(text.includes("only if the genesis digest below"), `what nobody has compared: ${text}`);
      expect((await page.locator("#verify-result .good").count()) >= 3 + (time - 1), `${language}: record, time ${time}: ${text}`);
    }
    await screenshot(page, { path: `${out}/${language}-record-verified.png`, fullPage: true });
    await accessible(page, `${language}: verified record`);
  });
  expect(noise.length === 0, `${language}: console while verifying: ${noise.join(" | ")}`);
}

const form = async (page, fields) => {
  for (const [id, value] of Object.entries(fields)) await page.fill(`#${id}`, value);
};

// Receipts: good, each kind of forgery, and another election.
await open({}, async (page) => {
  const judge = async (fields, button = "#verify-receipt") => {
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, fields);
    await page.click(button);
    return verdict(page);
  };
  let [found, text] = await judge({ receipt: plan.receipt, election: plan.election });
  expect(found === "verified" && text.includes("whose id you entered") && text.includes("3 of 3"), `good receipt: ${text}`);
  expect(text.includes("Proven: hand protocol, station 1"), `what a receipt proves: ${text}`);
  expect(!text.includes("only if the genesis digest"), `the id was given: ${text}`);
  await screenshot(page, { path: `${out}/en-receipt-good.png`, fullPage: true });
  for (const [name, forged] of Object.entries(plan.forged)) {
    [found, text] = await judge({ receipt: forged, election: plan.election });
    expect(found === "refuted", `forged receipt (${name}): ${found}: ${text}`);
  }
  await screenshot(page, { path: `${out}/en-receipt-forged.png`, fullPage: true });
  [found, text] = await judge({ receipt: plan.receipt, election: "07".repeat(32) });
  expect(found === "unchecked" && text.includes("another election"), `another election: ${text}`);
  [found, text] = await judge({ receipt: "", election: plan.election });
  expect(found === "unchecked", `no receipt: ${text}`);
  [found, text] = await judge({ leaf: String(plan.hand_protocol), election: plan.election }, "#verify-leaf");
  expect(found === "verified", `by number: ${text}`);
  [found, text] = await judge({ leaf: "99999999" }, "#verify-leaf");
  expect(found === "unchecked", `beyond the end: ${text}`);
  [found, text] = await judge({ "nodes-list": plan.nodes.join("\n"), election: plan.election }, "#compare");
  expect(found === "verified", `nodes compared: ${text}`);
  await screenshot(page, { path: `${out}/en-compared.png`, fullPage: true });
});

// A server shows one election after the other. Receipts of the one before are as good as they were.
const [origin] = plan.checkpoint.split("\n");
const next = origin.slice(0, -1) + (origin.endsWith("0") ? "1" : "0");
await open({}, async (page) => {
  const judge = async (fields) => {
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, fields);
    await page.click("#verify-receipt");
    return verdict(page);
  };
  const foreign = Buffer.from(plan.receipt, "base64");
  foreign.write(next, foreign.indexOf(origin));
  let [found, text] = await judge({ receipt: foreign.toString("base64"), election: plan.election });
  expect(found === "unchecked" && text.includes("another ledger"), `a receipt of another election: ${found}: ${text}`);
  await page.route(`${plan.nodes[0]}/checkpoint`, (route) => route.fulfill({ body: plan.checkpoint.replace(origin, next) }));
  [found, text] = await judge({ receipt: plan.receipt, election: plan.election });
  expect(found === "verified" && text.includes("another ledger"), `a server with another election: ${found}: ${text}`);
  [found, text] = await judge({ receipt: plan.receipt });
  expect(found === "unchecked" && text.includes("another ledger"), `a server with another election, no id: ${found}: ${text}`);
});

// Courts' bundles: what `tamga bundle` writes, each kind of forgery, another ledger's, and files that are neither.
for (const language of LANGUAGES) {
  const { noise } = await open({ locale: language, viewport: PHONE }, async (page) => {
    for (const [name, file] of Object.entries(plan.court.good)) {
      await page.goto(`${plan.nodes[0]}/${language}/verify`);
      await form(page, { election: plan.election });
      await page.setInputFiles("#receipt-file", file);
      await page.click("#verify-receipt");
      const [found, text] = await verdict(page);
      expect(found === "verified", `${language}: bundle (${name}): ${found}: ${text}`);
      expect(text.includes("tamga verify") && text.includes("3"), `${language}: bundle (${name}) says what was not checked: ${text}`);
      expect(!/\bcourt[A-Z]|\bat[A-Z]|\{\d\}|undefined/.test(text), `${language}: bundle (${name}): a sentence is missing: ${text}`);
      if (language === "en" && name === "station") {
        expect(/about station 1\./.test(text) && text.includes("decision 7 of 2025-12-05") && /confidential bodies of records \(\d+\)/.test(text), `bundle: ${text}`);
        expect(/Entry \d+: .*, station 1, unit 1, time/.test(text), `bundle: its entries are listed: ${text}`);
      }
    }
    await screenshot(page, { path: `${out}/${language}-court.png`, fullPage: true });
    await accessible(page, `${language}: verified bundle`);
  });
  expect(noise.length === 0, `${language}: console while verifying a bundle: ${noise.join(" | ")}`);
}
await open({}, async (page) => {
  const judge = async (file, election = plan.election) => {
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, { election });
    await page.setInputFiles("#receipt-file", file);
    await page.click("#verify-receipt");
    return verdict(page);
  };
  const reasons = {
    "one bit of an entry": "not part of the published ledger", "one bit of the genesis record": "another election", "a shared hash": "not part of the published ledger",
    "a shared BLAKE3 hash": "not part of the published ledger", "the way between checkpoints": "not consistent with each other", "a checkpoint's root": "signature is invalid",
    "a mark": "wrongly marks", "an entry left out": "not part of the published ledger", "the order left out": "without a court order",
    "half a file": "not a court bundle in a supported version", "other people's entries": "does not belong in the bundle", "another ledger's": "another election",
  };
  for (const [name, file] of Object.entries(plan.court.wrong)) {
    const [found, text] = await judge(file);
    const claimsNothing = ["half a file", "another ledger's"].includes(name);
    expect(found === (claimsNothing ? "unchecked" : "refuted") && text.includes(reasons[name] ?? "?"), `wrong bundle (${name}): ${found}: ${text}`);
  }
  await screenshot(page, { path: `${out}/en-court-forged.png`, fullPage: true });
  let [found, text] = await judge(plan.court.wrong["another ledger's"], "");
  expect(text.includes("came from the server") || found !== "verified", `another ledger's without an id: ${found}: ${text}`);
  expect(found !== "verified", `another ledger's beside this node: ${found}: ${text}`);
  [found, text] = await judge(plan.court.neither);
  expect(found === "unchecked" && text.includes("not a receipt or a court bundle"), `a file that is neither: ${found}: ${text}`);
});

// Nodes that do not show the same: one behind, one that cannot be reached, one whose signed text was changed, one that shows another
// tree below signatures that hold.
const atThird = (path, body) => async (page) => page.route(`${plan.nodes[2]}${path}`, (route) => route.fulfill({ body, headers: { "Access-Control-Allow-Origin": "*" } }));
const changedRoot = plan.checkpoint.split("\n").map((line, at) => (at === 2 ? btoa("x".repeat(32)) : line)).join("\n");
for (const [name, meddle, verdicts, sentence] of [
  ["behind", atThird("/checkpoint", plan.older), "verified", "but is behind"],
  ["silent", async (page) => page.route(`${plan.nodes[2]}/**`, (route) => route.abort()), "verified", "is not responding"],
  // What one node shows is in order, but nothing was compared.
  ["alone", async (page) => {
    for (const silent of plan.nodes.slice(1)) await page.route(`${silent}/**`, (route) => route.abort());
  }, "unchecked", "is not responding"],
  ["changed", atThird("/checkpoint", changedRoot), "refuted", plan.nodes[2]],
  ["another tree", async (page) => {
    await atThird("/checkpoint", plan.older)(page);
    // The larger checkpoint is that of the first or second node; its tiles no longer lead to what the third has shown.
    await page.route(/\/tile\/0\//, async (route) => {
      const answer = await route.fetch();
      const body = await answer.body();
      body[40] ^= 1;
      await route.fulfill({ response: answer, body });
    });
  }, "refuted", `${plan.nodes[0]}: The server's files`],
]) {
  await open({}, async (page) => {
    await meddle(page);
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, { "nodes-list": plan.nodes.join("\n"), election: plan.election });
    await page.click("#compare");
    const [found, text] = await verdict(page);
    expect(found === verdicts && text.includes(sentence), `comparison, a node ${name}: ${found}: ${text}`);
    await screenshot(page, { path: `${out}/en-compared-${name.replaceAll(" ", "-")}.png`, fullPage: true });
  });
}

// A node that lies: the browser sees its bytes changed on the way.
for (const [name, url, change] of [
  ["an entry", /\/tile\/entries\//, (body) => {
    let at = 0;
    for (let leaf = 0; leaf < plan.hand_protocol % 256; leaf++) at += 2 + body.readUInt16BE(at);
    body[at + 2 + (body.readUInt16BE(at) >> 1)] ^= 1;
    return body;
  }],
  ["a tile", /\/tile\/0\//, (body) => { body[3] ^= 1; return body; }],
  ["a checkpoint's size", /\/checkpoint$/, (body) => Buffer.from(body.toString().replace(/\n(\d+)\n/, (_, size) => `\n${Number(size) - 1}\n`))],
  ["the genesis record", /\/api\/v1\/genesis/, (body) => { body[body.length >> 1] ^= 1; return body; }],
]) {
  await open({}, async (page) => {
    await page.route(url, async (route) => {
      const answer = await route.fetch();
      await route.fulfill({ response: answer, body: change(await answer.body()) });
    });
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, { leaf: String(plan.hand_protocol), election: plan.election });
    await page.click("#verify-leaf");
    const [found, text] = await verdict(page);
    expect(found === "refuted", `${name} changed on the way: ${found}: ${text}`);
  });
}

// Another history than the one this browser has seen: never a quiet success.
await open({}, async (page) => {
  await page.goto(`${plan.nodes[0]}/en/verify`);
  await page.evaluate(([id, size, note]) => {
    const lines = note.split("\n");
    [lines[1], lines[2]] = [String(size), btoa("x".repeat(32))];
    localStorage.setItem(`tamga:${id}`, JSON.stringify({ size, note: lines.join("\n") }));
  }, [plan.election, 5, plan.checkpoint]);
  await form(page, { leaf: String(plan.hand_protocol), election: plan.election });
  await page.click("#verify-leaf");
  const [found, text] = await verdict(page);
  expect(found === "refuted" && text.includes("TWO DIFFERENT"), `two histories: ${found}: ${text}`);
});

// One's own identification: there, or proven not to be; the code never leaves the browser.
await open({}, async (page) => {
  const asked = [];
  page.on("request", (request) => asked.push(request.url() + (request.postData() ?? "")));
  for (const [tag, sentence] of [...plan.admitted.map((tag) => [tag, "There is an identification"]), ...plan.absent.map((tag) => [tag, "Proven: nobody"])]) {
    await page.goto(`${plan.nodes[2]}/en/verify`);
    await form(page, { tag, election: plan.election });
    await page.click("#verify-tag");
    const [found, text] = await verdict(page);
    expect(found === "verified" && text.includes(sentence), `${sentence} with ${tag}: ${text}`);
    expect(!/entry \d+/.test(await page.locator("#verify-result .good").last().innerText()), `a record's number is not proven: ${text}`);
    expect(!asked.some((url) => url.includes(tag) || url.includes(tag.replaceAll(" ", "").slice(0, 32))), "the code was sent");
  }
  // A wrong code is absent from the list too, and must not reassure anybody.
  const own = plan.admitted[0].replaceAll(" ", "");
  const mistype = (at) => own.slice(0, at) + (own[at] === "0" ? "1" : "0") + own.slice(at + 1);
  for (const [tag, sentence] of [
    ...[mistype(0), mistype(63), mistype(71), plan.code_of_another_election].map((tag) => [tag, "mistyped, or belongs to another election"]),
    [mistype(5).slice(0, 64), "proves nothing"],
    [own.slice(1), "has 72 characters"],
  ]) {
    await form(page, { tag });
    await page.click("#verify-tag");
    const [found, text] = await verdict(page);
    expect(found === "unchecked" && text.includes(sentence) && !text.includes("Proven"), `${sentence} with ${tag}: ${text}`);
  }
  await screenshot(page, { path: `${out}/en-own.png`, fullPage: true });
  expect(!asked.some((url) => url.includes("api/v1/stations")), "the station was asked for without a request");
  await form(page, { tag: plan.last_admitted });
  await page.click("#follow-tag");
  const [, chain] = await verdict(page);
  expect(/Admitted: entry \d+.*Counted: the protocol \(entry \d+\)/s.test(chain), `the ballot's chain: ${chain}`);
});
await open({}, async (page) => {
  await page.route(/\/admitted\/leaves\//, async (route) => {
    const answer = await route.fetch();
    const body = await answer.body();
    body[body.length - 20] ^= 1;
    await route.fulfill({ response: answer, body });
  });
  await page.goto(`${plan.nodes[0]}/en/verify`);
  await form(page, { tag: plan.last_admitted, election: plan.election });
  await page.click("#verify-tag");
  const [found, text] = await verdict(page);
  expect(found === "refuted", `a bucket changed on the way: ${found}: ${text}`);
});
// After the retention period, a node answers 410, and a mirror keeps only the summary.
for (const [gone, status] of [[/\/admitted(\/|$)/, 410], [/\/admitted\//, 404]]) {
  await open({}, async (page) => {
    await page.route(gone, (route) => route.fulfill({ status }));
    await page.goto(`${plan.nodes[0]}/en/verify`);
    await form(page, { tag: plan.last_admitted, election: plan.election });
    await page.click("#verify-tag");
    const [found, text] = await verdict(page);
    expect(!["refuted", "verified"].includes(found) && text.includes("no longer publishes"), `${status}: ${found}: ${text}`);
  });
}

// The saved page, without a network, from a file.
await open({ acceptDownloads: true, locale: "ru" }, async (page, context) => {
  const saved = await page.request.get(`${plan.nodes[0]}/ru/verify.html`);
  writeFileSync(`${out}/tamga-verify.html`, await saved.body());
  await context.setOffline(true);
  await page.goto(`file://${out}/tamga-verify.html`);
  await form(page, { receipt: plan.receipt, election: plan.election });
  await page.click("#verify-receipt");
  let [found, text] = await verdict(page);
  expect(found === "verified", `saved page, with what it has brought along: ${found}: ${text}`);
  await page.setInputFiles("#genesis-file", plan.genesis_file);
  await page.click("#verify-receipt");
  [found, text] = await verdict(page);
  expect(found === "verified", `saved page: ${found}: ${text}`);
  await screenshot(page, { path: `${out}/ru-saved-offline.png`, fullPage: true });
  await form(page, { receipt: plan.forged.entry });
  await page.click("#verify-receipt");
  [found, text] = await verdict(page);
  expect(found === "refuted", `saved page, forged: ${found}: ${text}`);
  await page.setInputFiles("#genesis-file", []);
  await page.setInputFiles("#receipt-file", plan.court.good.station);
  await page.click("#verify-receipt");
  [found, text] = await verdict(page);
  expect(found === "verified", `saved page, bundle: ${found}: ${text}`);
  await screenshot(page, { path: `${out}/ru-saved-court.png`, fullPage: true });
  await page.setInputFiles("#receipt-file", plan.court.wrong["one bit of an entry"]);
  await page.click("#verify-receipt");
  [found, text] = await verdict(page);
  expect(found === "refuted", `saved page, bundle with one bit changed: ${found}: ${text}`);
});

// A page that is left open: a protocol comes in, the page says so in its language and shows it, without being loaded again.
await open({ locale: "ky", viewport: PHONE }, async (page) => {
  const address = `${plan.nodes[0]}/ky/stations/1`;
  const old = await (await page.goto(address)).text();
  // A cache in front goes on answering with the old page, twice more after the last news.
  let stale = 2;
  await page.route(address, async (route) => {
    if (stale === 0) return route.continue();
    if ((await page.innerText("#news")) !== "") stale -= 1;
    return route.fulfill({ contentType: "text/html; charset=utf-8", body: old });
  });
  const before = Number(await page.getAttribute("#checkpoint", "data-size"));
  await page.evaluate(() => { window.untouched = true; });
  expect((await page.innerText("#news")) === "", "nothing is new yet");
  // A reader who has tapped a table, marked a text and scrolled is not disturbed, and is not left behind either.
  await page.locator(".wide").first().focus();
  await page.evaluate(() => {
    getSelection().selectAllChildren(document.querySelector("h1"));
    scrollTo(0, 400);
    document.querySelector(".wide").scrollLeft = 30;
  });
  const place = () => page.evaluate(() => [document.querySelector(".wide").scrollLeft, String(getSelection()), document.activeElement.className].join("|"));
  const top = () => page.evaluate(() => document.querySelector(".wide").getBoundingClientRect().top);
  const [left, high] = [await place(), await top()];
  writeFileSync(plan.waiting, "");
  await page.waitForFunction(() => document.querySelector("#news").innerText !== "", null, { timeout: 60000 });
  const news = await page.innerText("#news");
  expect(news.startsWith("Протокол (") && news.includes("1/1"), `news: ${news}`);
  expect((await page.getAttribute("#news a", "href")) === "/ky/stations/1", "the news lead to the station");
  const leaf = await page.getAttribute("#news", "data-leaf");
  await page.waitForSelector(`main a[href="/ky/records/${leaf}"]`, { timeout: 60000 });
  expect(Number(await page.getAttribute("#checkpoint", "data-size")) > before, "the page holds at a later checkpoint");
  expect(await page.evaluate(() => window.untouched === true), "the page was not loaded again");
  expect((await place()) === left, `the reader's place: ${left}, then ${await place()}`);
  // What came in above moves the page, not what is read.
  expect(Math.abs((await top()) - high) < 30, `the table was at ${high}, then at ${await top()}`);
  await accessible(page, "a page with news");
  await screenshot(page, { path: `${out}/ky-news.png`, fullPage: true });
});

await browser.close();
console.log(`${checks} checks, ${failures.length} failed`);
process.exit(failures.length > 0 ? 1 : 0);
