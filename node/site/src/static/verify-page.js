// The buttons of the verification page: what is asked, in which order, and what is said about it.
"use strict";
(() => {
  const SAID = JSON.parse(document.querySelector("#said").textContent);
  const say = (key, ...values) => (SAID[key] ?? key).replace(/\{(\d)\}/g, (mark, i) => values[i] ?? mark);
  const field = (id) => document.querySelector(`#${id}`);
  // Entries of a court's bundle that are listed; the rest is counted.
  const SHOWN_MAX = 100;
  const own = location.protocol.startsWith("http");
  // Where this site begins: a mirror may lie in a folder of a larger one. Its scripts are one folder below; a saved page has them inside,
  // and lies there itself.
  const root = own ? new URL("..", document.currentScript.src || location.href).href.replace(/\/$/, "") : "";

  // ---- what is said
  const REFUSED = 2;
  /** Formats a time in the election's zone, as the pages do. */
  function clock(ms) {
    const [date, time] = new Date(Number(ms) + (SAID.offsetMs ?? 6 * 3600 * 1000)).toISOString().split("T");
    return `${document.documentElement.lang === "en" ? date : date.split("-").reverse().join(".")} ${time.slice(0, 8)}`;
  }
  const PROTOCOL = 12;
  const CONSTITUENCY_SCOPE = 1;
  const BASES = ["byMachine", "byHand", "recount", "transcribed"];
  /** What kind of record it is; of a protocol also who has counted. */
  function whatOf(parsed) {
    const basis = parsed.kind === PROTOCOL && parsed.body ? BASES[Number(Tamga.parseBody(parsed)[2])] : undefined;
    return basis ? say(basis) : SAID.kinds[parsed.kind] ?? say("recordNamed", parsed.kind);
  }
  /** Where it is about. Of a record that shows counts too early there is a stub, which does not say it. */
  function placeOf({ scope }, report) {
    if (scope?.[0] === CONSTITUENCY_SCOPE && report.omitsConstituency(scope[1])) return say("atElection");
    if (!scope) return say("atHidden");
    const [level, number, unit] = scope;
    if (level <= CONSTITUENCY_SCOPE) return say(["atElection", "atConstituency"][level], number);
    // Only a bundle has the definition that gives a station its own code.
    if (!report.codes && SAID.atRow) return say("atRow", number);
    return say(level === 2 ? "atStation" : "atUnit", report.codes?.get(number) ?? number, unit);
  }

  class Report {
    constructor() {
      Object.assign(this, { lines: [], refuted: false, finished: true, assumed: false, doubts: new Set(), warnings: new Set() });
      // What this site knows about the protocols. The page is updated while it is open.
      this.site = JSON.parse(field("said").textContent).protocols;
    }
    add(state, key, ...values) { this.lines.push([state, say(key, ...values)]); this.refuted ||= state === "bad"; }
    good(key, ...values) { this.add("good", key, ...values); }
    bad(key, ...values) { this.add("bad", key, ...values); }
    open(key, ...values) { this.add("open", key, ...values); }
    /** Adds a link of a ballot's chain that does not hold. That refutes nothing, but the answer is not a plain yes. */
    gap(key, ...values) { this.open(key, ...values); this.finished = false; }
    /** Adds something that has happened to genuine records, and that the reader must learn from the headline. */
    warn(key, ...values) { this.warnings.add(say(key, ...values)); }

    /** Returns whether this is the only constituency of a presidential election, which the text does not name. */
    omitsConstituency(number) { return this.isSingleOffice === true && Number(number) === 1; }

    /** Adds a warning if the entry is a protocol that, by this site's word, an act concerns, or that needs a second look. */
    assess(parsed) {
      if (parsed.kind !== PROTOCOL || !parsed.scope || this.election !== this.site?.election) return;
      const isAmong = (units) => units.includes(parsed.scope.slice(1).join("/"));
      if (isAmong(this.site.annulled)) this.warn("voteAnnulled", placeOf(parsed, this));
      if (isAmong(this.site.recounted)) this.warn("recountOrdered", placeOf(parsed, this));
      if (isAmong(this.site.flagged)) this.doubts.add(say("secondLook", placeOf(parsed, this)));
    }

    /** What is proven, in one sentence. */
    proves(parsed, leaf) {
      const isKnown = this.election === this.site?.election && leaf < this.site.size;
      if (isKnown && this.site.outdated.includes(Number(leaf))) this.warn("notInForce");
      this.mayBeOutdated ||= parsed.kind === PROTOCOL && !(isKnown && own);
      this.assess(parsed);
      const key = parsed.verdict === REFUSED ? "provesRefused" : "proves";
      this.sentence = say(key, whatOf(parsed), placeOf(parsed, this), clock(parsed.time));
    }

    show() {
      const place = field("verify-result");
      const made = (tag, name, text) => Object.assign(document.createElement(tag), { className: name, textContent: text });
      // What was found before a check broke off is shown, but it answers no question.
      const sure = this.finished && this.lines.some(([state]) => state === "good");
      const verdict = this.refuted ? "refuted" : this.isUnrecorded ? "unrecorded" : sure ? "verified" : "unchecked";
      const list = made("ul", "checked", "");
      list.append(...this.lines.map(([state, text]) => made("li", state, text)));
      const sign = { refuted: "✗", verified: "✓", unchecked: "?", unrecorded: "?" }[verdict];
      // All of it follows from the election's id, which only the reader can compare.
      const remarks = [this.assumed && this.sentence && say("assumed"), this.mayBeOutdated && say("laterActs")];
      const sentence = sure && !this.refuted ? [this.sentence, ...remarks].filter(Boolean).join(" ") : "";
      const doubts = verdict === "verified" && this.doubts.size > 0 ? [say("doubtful"), ...this.doubts] : [];
      const [warning, ...others] = this.refuted ? [] : [...this.warnings, ...doubts];
      const title = (verdict === "verified" && this.title) || verdict;
      const heading = made("p", `verdict ${this.refuted ? "bad" : ""}`, warning ? `! ${warning}` : `${sign} ${say(title)}`);
      // An answer with a title of its own leaves a question open, and is never shown in green.
      place.className = warning ? "doubtful" : title === "verified" ? "proven" : "";
      place.textContent = "";
      place.append(heading, ...others.map((text) => made("p", "flag", text)), ...(sentence ? [made("p", "proves", sentence)] : []), list);
      place.dataset.verdict = verdict;
      // The page is long on a phone; the answer is what was asked for.
      place.scrollIntoView({ block: "nearest" });
    }
  }

  const ownAddress = document.currentScript.src;

  // Makes SHA-256 and Ed25519 available where WebCrypto lacks them. A saved page has the script inside; other pages fetch it now.
  async function loadFallback() {
    if (globalThis.TamgaFallback || (await Tamga.hasEd25519())) return;
    if (ownAddress && typeof BigInt === "function") {
      const script = document.createElement("script");
      script.src = new URL(SAID.fallback.file, ownAddress).href;
      // Browsers cannot check the integrity of a script that they read from a disk.
      if (own) script.integrity = SAID.fallback.integrity;
      await new Promise((resolve, reject) => {
        script.onload = resolve;
        script.onerror = () => reject(new Error(say("scriptMissing", script.src)));
        document.head.append(script);
      });
    }
    if (!globalThis.TamgaFallback) throw new Error(say("oldBrowser"));
  }

  // The report of the check that was asked for last. An earlier check that is still running shows nothing.
  let current = null;

  // Removes the verdict, because the file or a setting that it was about has changed.
  function clear() {
    const place = field("verify-result");
    current = null;
    delete place.dataset.verdict;
    place.className = "";
    place.textContent = "";
  }

  // Runs a check and shows its report, however it ends.
  async function run(check, button) {
    const place = field("verify-result");
    // The answer stands where the question was asked.
    if (button) (button.closest("p") ?? button).after(place);
    // A link or the field for codes may press a button that is folded away.
    button?.closest("details")?.setAttribute("open", "");
    clear();
    place.textContent = say("working");
    const report = new Report();
    current = report;
    try {
      await loadFallback();
      if (location.protocol === "http:" && globalThis.isSecureContext === false) report.open("insecure");
      await check(report);
    } catch (error) {
      if (error instanceof Tamga.Refuted) report.bad(error.said, error.detail);
      else {
        report.open("failed", error instanceof Tamga.Fault ? say(error.said, error.detail) : error.message);
        report.finished = false;
      }
    }
    if (current === report) report.show();
  }

  // ---- what is remembered: the last checkpoint of each election that this browser has verified
  const key = (id) => `tamga:${id}`;
  function remembered(id) {
    try { return JSON.parse(localStorage.getItem(key(id))); } catch { return null; }
  }
  function remember(id, note) {
    try { localStorage.setItem(key(id), JSON.stringify({ size: note.size, note: note.note })); } catch { /* a browser without memory */ }
  }

  /** What a saved page has brought along, so that a receipt can be checked without a network. */
  function enclosed(name) {
    const text = field(`enclosed-${name}`)?.textContent;
    return text ? Tamga.unbase64(text) : null;
  }

  // Returns a handler that passes an error on, but as damage if zeros in the file may have caused a refutation.
  const unlessZeroFilled = (file) => (error) => {
    throw error instanceof Tamga.Refuted && Tamga.looksZeroFilled(file) ? new Tamga.Fault("bytes") : error;
  };

  // ---- the steps
  async function trusted(report, pinned, entry, history, said = "unpinned") {
    let genesis;
    try {
      genesis = Tamga.parseGenesis(entry);
    } catch (error) {
      // A whole record that is neither the pinned one nor in order is false.
      if (!Tamga.looksZeroFilled(entry)) Tamga.parseGenesis(entry, pinned);
      throw error;
    }
    if (pinned && pinned !== genesis.id) {
      // What is of another election that is in order says nothing about this one.
      if (await Tamga.founded(genesis)) throw new Error(say("otherElection", `${genesis.title}, ${genesis.id}`));
      throw Tamga.looksZeroFilled(entry) ? new Tamga.Fault("bytes") : new Tamga.Refuted("otherElection", genesis.id);
    }
    await Tamga.checkGenesis(genesis).catch(unlessZeroFilled(entry));
    if (history) await Tamga.follow(genesis, history).catch(unlessZeroFilled(history));
    report.assumed = !pinned;
    report.election = genesis.id;
    report.isSingleOffice = genesis.id === SAID.singleOffice;
    if (pinned) report.good("pinned", genesis.id);
    else report.open(said, genesis.id);
    if (!genesis.real) report.open("rehearsal");
    if (/^(rehearsal\.)?unofficial\./.test(genesis.origin)) report.open("unofficial");
    return genesis;
  }

  async function checkpoint(report, genesis, noteText) {
    const note = Tamga.parseNote(noteText);
    if (note.origin !== genesis.origin) throw new Tamga.Fault("origin", note.origin);
    const signed = await Tamga.cosigned(note, Tamga.policyAt(genesis, note.size), genesis.logs);
    const names = signed.organisations.join(", ") || "–";
    if (!signed.satisfied) throw new Tamga.Fault("noQuorum", `${signed.organisations.length} / ${signed.of} (${names}); ${signed.least}`);
    if (!signed.published) throw new Tamga.Fault("noLog");
    report.good("quorum", signed.organisations.length, signed.of, names, note.size);
    return note;
  }

  // What a node shows now. Its checkpoint is asked for before the decisions: newer ones do no harm, but without the latest the checkpoint
  // seems to be signed by too few.
  async function shown(report, node, pinned, election = report) {
    const noteText = Tamga.text(await node.bytes("checkpoint"));
    const genesis = await trusted(election, pinned, await node.bytes("api/v1/genesis"), await node.bytes("history"));
    return [genesis, await checkpoint(report, genesis, noteText)];
  }

  // Whether the smaller of two checkpoints is the beginning of the larger one, by the tiles of `node`.
  async function consistent(node, one, other) {
    const [before, after] = one.size <= other.size ? [one, other] : [other, one];
    for (const [name, tree] of Object.entries(Tamga.TREES)) {
      if (before.size === after.size) {
        if (!Tamga.same(before.roots[name], after.roots[name])) return false;
        continue;
      }
      if (before.size === 0) continue;
      const [earlier, later] = await Tamga.rootsAt(node, tree, before.size, after.size);
      if (!Tamga.same(later, after.roots[name])) await node.blameTiles("tiles", name);
      if (!Tamga.same(earlier, before.roots[name])) return false;
    }
    return true;
  }

  async function againstMemory(report, genesis, node, note) {
    const seen = remembered(genesis.id);
    if (!seen) report.open("firstTime");
    else if (seen.size > note.size) return report.open("older", note.size, seen.size);
    else if (await consistent(node, Tamga.parseNote(seen.note), note)) report.good("extends", seen.size, note.size);
    else throw new Tamga.Refuted("twoHistories", `${seen.size} / ${note.size}`);
    remember(genesis.id, note);
  }

  const verdictOf = (parsed) => say(["accepted", "flagged", "refusedRecord"][parsed.verdict] ?? "flagged");

  // What a file is read as, or that it is none: that refutes nothing, because nobody has signed it.
  function understood(said, parse) {
    try { return parse(); } catch { throw new Error(say(said)); }
  }

  function told(report, leaf, entry) {
    let parsed;
    // The entry is proven by now, so one that cannot be read was signed as it is.
    try { parsed = Tamga.parseEntry(entry); } catch { throw new Tamga.Refuted("bytes"); }
    report.proves(parsed, leaf);
    report.good("record", leaf, Tamga.hex(parsed.id), clock(parsed.time), verdictOf(parsed));
    report.open("notChecked");
  }

  // ---- what can be asked
  async function verifyLeaf(report, url, pinned, leaf) {
    const node = new Tamga.Node(url);
    const [genesis, note] = await shown(report, node, pinned);
    if (leaf >= note.size) throw new Error(say("notCovered", leaf, note.size));
    const entry = await node.entry(leaf, note.size);
    await Tamga.included(node, note, leaf, entry);
    report.good("included", leaf, note.size);
    await againstMemory(report, genesis, node, note);
    told(report, leaf, entry);
  }

  async function verifyReceipt(report, bytes, url, pinned, genesisFile) {
    const receipt = understood("receipt", () => Tamga.parseReceipt(bytes));
    const node = url ? new Tamga.Node(url) : null;
    const fromFile = receipt.genesis ?? genesisFile ?? enclosed("genesis");
    const entry = fromFile ?? (node ? await node.bytes("api/v1/genesis") : null);
    if (!entry) throw new Error(say("genesisNeeded"));
    // A file that brings its own genesis record has to stand on its own, as it does in `tamga verify`.
    const history = receipt.genesis ? receipt.history : (await node?.bytes("history").catch(() => null)) ?? enclosed("history");
    const genesis = await trusted(report, pinned, entry, history, fromFile ? "stated" : "unpinned");
    const note = await checkpoint(report, genesis, receipt.checkpoint);
    await Tamga.proven(receipt).catch(unlessZeroFilled(bytes));
    report.good("included", receipt.leaf, note.size);
    told(report, receipt.leaf, receipt.entry);
    await againstNow(report, pinned, genesis, node, note);
  }

  // A court's bundle has everything in it but the election id, which the reader has from paper.
  async function verifyCourt(report, bytes, url, pinned) {
    const bundle = understood("court", () => Court.parse(bytes));
    const node = url ? new Tamga.Node(url) : null;
    if (bundle.items[0].leaf !== 0) throw new Tamga.Fault("genesis");
    const genesis = await trusted(report, pinned, bundle.items[0].entry, bundle.history.length > 0 ? bundle.history : null, "stated");
    let note;
    for (const link of bundle.links) {
      const next = await checkpoint(report, genesis, link.note);
      if (note) await Court.extended(note, next, link.paths);
      else if (link.paths.sha256.length + link.paths.blake3.length > 0) throw new Tamga.Refuted("courtLinks");
      note = next;
    }
    if (bundle.links.length > 1) report.good("courtChain", bundle.links.length);
    // One true entry in 4,096 ends in two zeros, and no entry ends the file.
    const isDamaged = bundle.items.some(({ entry }) => Tamga.looksZeroFilled(entry, false));
    await Court.included(bundle, note).catch((error) => { throw isDamaged ? new Tamga.Fault("bytes") : error; });
    const entries = Court.read(bundle);
    const asked = entries.filter((entry) => entry.asked);
    const unknown = entries.find(({ parsed }) => parsed.record && !SAID.kinds[parsed.kind]);
    if (unknown) throw new Error(say("recordNamed", unknown.parsed.kind));
    await Court.checkAuthors(entries, genesis.authors);
    const absentFiles = Court.checkFiles(bundle.files, asked);
    // This script does not compare a bundle's accounts with one another.
    report.title = "courtVerified";
    report.codes = Court.stationCodes(entries);
    for (const { parsed } of asked) report.assess(parsed);
    const constituency = report.omitsConstituency(bundle.number) ? "courtElection" : "courtConstituency";
    const subject = ["", "courtStation", constituency, "courtRecords"][bundle.what];
    report.good(subject, (subject === "courtStation" && report.codes.get(bundle.number)) || bundle.number || asked.length);
    for (const { leaf, parsed, number, date } of Court.annulments(asked)) {
      report.open("courtAnnuls", number, date, placeOf(parsed, report), leaf);
    }
    report.good("courtIncluded", entries.length, note.size, asked.length);
    report.good("courtSigned");
    if (bundle.files.length > 0) report.good("courtFiles", bundle.files.length);
    if (absentFiles > 0) report.open("courtFilesAbsent", absentFiles);
    for (const { leaf, parsed } of asked.slice(0, SHOWN_MAX)) {
      const place = placeOf(parsed, report);
      report.good("courtEntry", leaf, whatOf(parsed), place, clock(parsed.time), verdictOf(parsed), Tamga.hex(parsed.id));
    }
    if (asked.length > SHOWN_MAX) report.open("courtMore", asked.length - SHOWN_MAX);
    report.open("courtSaid", [bundle.order, bundle.tool].filter(Boolean).join("; "));
    const bodies = bundle.items.filter(({ body }) => body.length > 0).length;
    if (bodies > 0) report.good("courtBodies", bodies);
    report.open("courtNotChecked");
    await againstNow(report, pinned, genesis, node, note);
  }

  // A checkpoint out of a file beside the one that a node shows now, if one can be asked.
  async function againstNow(report, pinned, genesis, node, note) {
    const offline = () => {
      report.open("offline");
      report.mayBeOutdated = true;
    };
    if (!node) return offline();
    let now, history;
    try {
      now = Tamga.text(await node.bytes("checkpoint"));
      history = await node.bytes("history");
    } catch {
      return offline();
    }
    // An address serves one election after the other. What it shows now says nothing about a file of another one; which of them the
    // reader means, only the id from paper tells.
    const { origin } = Tamga.parseNote(now);
    if (origin !== genesis.origin) {
      if (!pinned) throw new Error(say("origin", origin));
      return report.open("nodeBad", node.url, say("origin", origin));
    }
    // Who signs today may be others than those of the file's time.
    const present = Tamga.parseGenesis(genesis.entry, genesis.id);
    await Tamga.follow(present, history);
    const latest = await checkpoint(report, present, now);
    if (latest.text === note.text) report.good("latest");
    else if (latest.size < note.size) report.open("older", latest.size, note.size);
    else if (await consistent(node, note, latest)) report.good("extends", note.size, latest.size);
    else throw new Tamga.Refuted("twoHistories", `${note.size} / ${latest.size}`);
    await againstMemory(report, genesis, node, latest);
  }

  // Returns the digests of a document's pages, if its digest is that of a page list.
  async function listPages(node, digest) {
    const root = await node.bytes(`documents/${Tamga.hex(digest)}`);
    // A server that sends another file proves nothing about the reader's.
    if (!Tamga.same(Blake3.hash(root), digest)) throw new Error(`/documents/${Tamga.hex(digest)}`);
    return Tamga.listedPages(root);
  }

  async function verifyDocument(report, url, pinned, leaf, bytes) {
    const { same, other, advice, unnamed } = field("check-file").dataset;
    const node = new Tamga.Node(url);
    const [, note] = await shown(report, node, pinned);
    if (leaf >= note.size) throw new Error(say("notCovered", leaf, note.size));
    const entry = await node.entry(leaf, note.size);
    await Tamga.included(node, note, leaf, entry);
    report.good("included", leaf, note.size);
    const digest = Tamga.namedDocument(Tamga.parseEntry(entry));
    if (!digest) throw new Error(unnamed);
    const own = Blake3.hash(bytes);
    const isNamed = Tamga.same(own, digest) || (await listPages(node, digest)).some((page) => Tamga.same(page, own));
    report.isUnrecorded = !isNamed;
    report.sentence = isNamed ? same : `${other} ${advice}`;
  }

  // Looks a voter's code up in the sealed list. Its check (FORMAT.md §11) is empty if it was issued without one.
  async function findOwn(report, url, pinned, tag, check) {
    const node = new Tamga.Node(url);
    const [genesis, note] = await shown(report, node, pinned);
    const expected = Blake3.derive("tamga 2027 voter code check v1", Uint8Array.from([...Tamga.unhex(genesis.id), ...tag]));
    if (check && check !== Tamga.hex(expected.subarray(0, 4))) {
      report.finished = false;
      report.warn("wrongCode");
      return null;
    }
    const summary = await node.bytes("api/v1/admitted").catch((error) => {
      if (error.status === 410) throw new Error(say("listEnded"));
      // A node says that it is too early; a mirror has no such file yet.
      throw [403, 404].includes(error.status) ? new Error(say("notSealed")) : error;
    });
    const { count, seal } = JSON.parse(Tamga.text(summary));
    // A node lists the seal a moment after it; a checkpoint may be older than the list.
    if (!Number.isInteger(seal)) throw new Error(say("notSealed"));
    if (seal >= note.size) throw new Error(say("notCovered", seal, note.size));
    const entry = await node.entry(seal, note.size);
    await Tamga.included(node, note, seal, entry);
    const found = await Tamga.admission(node, entry, count, tag).catch((error) => {
      // After the retention period, a mirror keeps only the summary.
      throw [404, 410].includes(error.status) ? new Error(say("listEnded")) : error;
    });
    report.good("sealed", seal);
    if (found === null && check) {
      report.good("notAdmitted");
    } else if (found === null) {
      report.finished = false;
      report.warn("notFoundUnchecked");
    } else {
      report.good("admittedHere");
      // What is proven is the code's place in the list; the record's number stands beside it, and nobody has signed it.
      report.open("admittedAt", found);
    }
    report.open("tagStays");
    return found === null ? null : { node, note, leaf: found };
  }

  async function compare(report, urls, pinned) {
    let id;
    const found = [];
    // What a node shows is said of that node.
    const of = async (url, look) => {
      try {
        await look();
      } catch (error) {
        if (error instanceof Tamga.Refuted) report.bad("nodeBad", url, say(error.said, error.detail));
        else if (error instanceof Tamga.Fault) report.open("nodeBad", url, say(error.said, error.detail));
        else report.open("nodeSilent", url, error.message);
      }
    };
    for (const url of urls) {
      const node = new Tamga.Node(url);
      await of(url, async () => {
        // A server of another election contradicts the others, however well that one was founded.
        if (id) Tamga.parseGenesis(await node.bytes("api/v1/genesis"), id);
        // Each node by the decisions that it shows itself: one that is behind lacks the latest. About the election it is said once.
        const [genesis, note] = await shown(report, node, id ?? pinned, id ? new Report() : report);
        id = genesis.id;
        found.push({ url, node, note });
        report.good("nodeShows", url, note.size);
      });
    }
    let compared = 0;
    const largest = found.reduce((best, one) => (best && best.note.size >= one.note.size ? best : one), null);
    for (const one of found.filter((other) => other !== largest)) {
      await of(largest.url, async () => {
        if (!(await consistent(largest.node, one.note, largest.note))) report.bad("nodesDiffer", one.url, largest.url);
        else if (one.note.size < largest.note.size) report.good("behind", one.url, largest.note.size - one.note.size, largest.url);
        else report.good("agrees", one.url, one.note.size, largest.url);
        compared += 1;
      });
    }
    // What a single server shows may be in order, but that was not the question.
    report.finished = compared > 0;
  }

  // ---- the form
  const given = (id) => field(id)?.value.trim() ?? "";
  const pinned = () => {
    // As printed, in groups of four.
    const id = given("election").replace(/\s+/g, "").toLowerCase();
    if (id && !/^[0-9a-f]{64}$/.test(id)) throw new Error(say("badId"));
    return id;
  };
  const node = () => given("node") || root;
  const neededNode = () => node() || (() => { throw new Error(say("nodeNeeded")); })();
  async function file(id) {
    const chosen = field(id).files[0];
    if (!chosen) return null;
    if (chosen.size > Court.BYTES_MAX) throw new Error(say("tooLarge", Court.BYTES_MAX / 2 ** 20));
    return new Uint8Array(await chosen.arrayBuffer());
  }

  // Opens the page that reads a protocol's QR code. A saved copy of this page uses the server that the reader names.
  function openPrinted(text) {
    const language = document.documentElement.lang;
    const inFolder = !own && ownAddress && new URL(`../${language}/paper/index.html`, ownAddress).href;
    location.assign(`${inFolder || `${root || neededNode()}/${language}/paper`}#${text.slice(text.indexOf("TAMGA2:")).replace(/\s+/g, "")}`);
    return new Promise(() => {});
  }

  // A receipt or a court's bundle: a file, or text.
  async function documentGiven() {
    const chosen = await file("receipt-file");
    const pasted = given("receipt");
    if (!chosen && pasted.includes("TAMGA2:")) return openPrinted(pasted);
    // What stands on a paper protocol is no receipt: there is a page that compares it with the ledger.
    if (own && !chosen && (/\/p\/|^TAMGA1:/.test(pasted) || /^[0-9a-z]{5}[ -]?[0-9a-z]{5}$/i.test(pasted))) {
      location.assign(`${root}/${document.documentElement.lang}/find?q=${encodeURIComponent(pasted)}`);
      return new Promise(() => {});
    }
    if (!chosen && !pasted) throw new Error(say("receiptNeeded"));
    // Canonical bytes begin with an array. The only other file that `tamga verify` accepts is a node's JSON response.
    if (chosen && chosen[0] >> 5 === 4) return chosen;
    return understood("receipt", () => {
      const text = chosen ? Tamga.text(chosen) : pasted;
      return Tamga.unbase64(chosen || text.startsWith("{") ? JSON.parse(text).cbor ?? "" : text);
    });
  }

  function onClick(id, check) {
    field(id)?.addEventListener("click", (event) => { event.preventDefault(); run(check, event.currentTarget); });
  }

  onClick("verify-receipt", async (report) => {
    const bytes = await documentGiven();
    if (Court.isOne(bytes)) return verifyCourt(report, bytes, node(), pinned());
    return verifyReceipt(report, bytes, node(), pinned(), await file("genesis-file"));
  });
  onClick("verify-leaf", (report) => {
    if (!/^\d+$/.test(given("leaf"))) throw new Error(say("leafNeeded"));
    return verifyLeaf(report, neededNode(), pinned(), Number(given("leaf")));
  });
  onClick("verify-document", async (report) => {
    const bytes = await file("document-file");
    if (!bytes) throw new Error(field("check-file").dataset.needed);
    if (!/^\d+$/.test(given("document-leaf"))) throw new Error(say("leafNeeded"));
    return verifyDocument(report, neededNode(), pinned(), Number(given("document-leaf")), bytes);
  });
  // The field for short codes would cut off the text of a QR code.
  field("code")?.addEventListener("paste", ({ clipboardData }) => {
    const text = clipboardData.getData("text");
    if (text.includes("TAMGA2:")) openPrinted(text);
  });
  onClick("verify-record", (report) => verifyLeaf(report, root, "", Number(document.querySelector(".verify").dataset.leaf)));
  const VOTER_CODE = /^([0-9a-f]{64})([0-9a-f]{8})?$/;
  const compact = (code) => code.replace(/[\s-]+/g, "").toLowerCase();
  function findGiven(report) {
    const [, tag, check] = VOTER_CODE.exec(compact(given("tag"))) ?? [];
    if (!tag) throw new Error(say("badTag"));
    return findOwn(report, neededNode(), pinned(), Tamga.unhex(tag), check);
  }
  onClick("verify-tag", async (report) => {
    if (await findGiven(report)) report.title = "admissionFound";
  });
  field("tag")?.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    field("verify-tag").click();
  });
  onClick("follow-tag", async (report) => {
    const admission = await findGiven(report);
    if (admission) await Chain.follow(report, admission, (entry) => [placeOf(entry, report), clock(entry.time)]);
  });
  // A code from the registry must not reach the server, even if it is typed into the field for a protocol's code.
  field("code-form")?.addEventListener("submit", (event) => {
    // One that is mistyped is nearly as revealing.
    if (!/^[0-9a-z]{48,}$/.test(compact(given("code")))) return;
    event.preventDefault();
    field("tag").value = given("code");
    field("verify-tag").click();
  });
  onClick("compare", (report) => {
    const listed = given("nodes-list").split(/\s+/).filter((url) => /^https?:\/\//.test(url));
    const urls = [...new Set(listed.map((url) => url.replace(/\/+$/, "")))];
    if (urls.length < 2) throw new Error(say("twoNodes"));
    return compare(report, urls, pinned());
  });

  // Without the scripts before this one nothing can be verified, and the page goes on saying what to do instead.
  if (typeof Tamga === "undefined" || (field("verify-form") && typeof Court === "undefined")) return;
  for (const hidden of document.querySelectorAll(".script-only")) hidden.hidden = false;
  for (const instead of document.querySelectorAll(".without-script")) instead.hidden = true;
  field("verify-form")?.addEventListener("input", clear);
  if (field("node") && own) field("node").value = root;
  // The link below a scan names its record.
  if (/^#file-\d+$/.test(location.hash) && field("check-file")) {
    field("check-file").open = true;
    field("document-leaf").value = location.hash.slice("#file-".length);
    field("document-file").focus();
  }
})();
