// @ts-check
// Reads the signed protocol in a printout's QR code (printed.rs), checks its signatures and compares it with the ledger.
"use strict";
(() => {
  /**
   * @typedef {{id: string, code: string, unit: number, sequence: number, isTranscribed: boolean, isInForce: boolean,
   *   isContradicted: boolean, hasNotice: boolean, lines: [string, number][], counts: number[]}} Version
   * @typedef {{key: string, unit: number, role: number, isRevoked: boolean}} Member
   * @typedef {{election: string, station?: number, units: Record<string, string>, quorum: number, ballot: string[],
   *   forms: Record<string, [string, boolean][]>, keys: Record<string, Member>, versions: Version[], messages: Record<string, any>}} Station
   * @typedef {{id: string, code: string, election: string, station: number, unit: number, sequence: number, supersedes: string,
   *   form: string, lines: [string, number][], counts: number[], dissenting: string[], signers: string[], bytes: Uint8Array,
   *   record: Uint8Array, signatures: Uint8Array[]}} Protocol
   */
  const CODE = /TAMGA2:(\d{1,10}):([0-9A-Z]{5}-[0-9A-Z]{5}):(\d{1,2}):(\d{1,2}):(\d{1,4000})/;
  const PROTOCOL_KIND = 12;
  const UNIT_SCOPE = 3;
  /** The bases of protocols that members sign after a count by hand. */
  const HAND_BASES = [1, 2];
  // verify.js and blake3.js have no types.
  const { Tamga, Blake3 } = /** @type {any} */ (globalThis);

  const root = new URL("..", /** @type {HTMLScriptElement} */ (document.currentScript).src);
  const language = document.documentElement.lang;
  /** @param {string} name */
  const part = (name) => /** @type {HTMLElement & {value: string}} */ (document.getElementById(`printed${name}`));
  /** @returns {Station} */
  const readStation = () => JSON.parse(part("").dataset.printed ?? "");
  const { messages } = readStation();
  /** @param {string} name @param {...unknown} values @returns {string} */
  const say = (name, ...values) => messages[name].replace(/\{(\d)\}/g, (/** @type {string} */ _, /** @type {number} */ index) => values[index]);

  /** @param {string} tag @param {string} className @param {...(Node | string)} children */
  function element(tag, className, ...children) {
    const made = document.createElement(tag);
    if (className) made.className = className;
    made.append(...children);
    return made;
  }
  /** @param {string} kind @param {string} text */
  const note = (kind, text) => element("p", `note ${kind}`, text);

  // ---- from text to record

  /** The parts that this tab has read, for browsers that store nothing. @type {{code?: string, parts: string[]}} */
  let collected = { parts: [] };

  /**
   * Adds a part to those of its protocol, and returns them all. A phone opens each code in a new tab, so they are stored.
   * @param {string} code @param {number} index @param {number} count @param {string} digits
   */
  function collect(code, index, count, digits) {
    if (count === 1) return [digits];
    try { collected = JSON.parse(localStorage.getItem("tamga:parts") ?? ""); } catch { /* nothing is stored */ }
    if (collected.code !== code || collected.parts.length !== count) collected = { code, parts: Array(count).fill("") };
    collected.parts[index - 1] = digits;
    try { localStorage.setItem("tamga:parts", JSON.stringify(collected)); } catch { /* the reader must paste the parts here */ }
    return collected.parts;
  }

  /** @param {string} digits */
  function decodeDigits(digits) {
    return (digits.match(/\d{1,5}/g) ?? []).flatMap((group) => {
      const value = Number(group);
      if (group.length === 5 && value < 65536) return [value >> 8, value & 255];
      if (group.length === 3 && value < 256) return [value];
      throw new Error("invalid digits");
    });
  }

  /** Computes the short code of a record (FORMAT.md §5). @param {Uint8Array} id */
  function shortCode(id) {
    const hash = /** @type {Uint8Array} */ (Blake3.derive("tamga 2025 paper code v1", id));
    const bits = [...hash.subarray(0, 7)].map((byte) => byte.toString(2).padStart(8, "0")).join("");
    const code = (bits.slice(0, 50).match(/.{5}/g) ?? []).map((group) => "0123456789ABCDEFGHJKMNPQRSTVWXYZ"[parseInt(group, 2)]).join("");
    return `${code.slice(0, 5)}-${code.slice(5)}`;
  }

  /** Parses a signed hand protocol, and throws if the bytes are anything else. @param {Uint8Array} bytes @returns {Protocol} */
  function parseProtocol(bytes) {
    const [record, signatures] = Tamga.cbor(bytes);
    const [, election, kind, kindVersion, [level, station, unit], signers, , sequence, , supersedes, , body] = Tamga.cbor(record);
    const [form, version, basis, lines, counts, , , , dissenting] = Tamga.parseBody({ kind, kindVersion, body });
    const isWellFormed = kind === PROTOCOL_KIND && level === UNIT_SCOPE && HAND_BASES.includes(basis) && signers.length === signatures.length
      && [...counts, ...lines.map((/** @type {unknown[]} */ line) => line[1])].every(Number.isInteger);
    if (!isWellFormed) throw new Error("not a hand protocol");
    const id = Blake3.derive("tamga 2025 record id v1", record);
    const { hex } = Tamga;
    return {
      id: hex(id), code: shortCode(id), election: hex(election), station, unit, sequence, supersedes: hex(supersedes), form: `${form}/${version}`,
      lines, counts, dissenting: dissenting.map(hex), signers: signers.map(hex), bytes, record, signatures,
    };
  }

  // ---- checks

  /** Returns each signer with the name of the message about what is wrong, if anything. @param {Station} station @param {Protocol} protocol */
  function checkSigners(station, protocol) {
    const message = Uint8Array.from([...new TextEncoder().encode("tamga/record/v1\n"), ...protocol.record]);
    return Promise.all(protocol.signers.map(async (id, index) => {
      const member = station.keys[id];
      // A key that is listed twice must not count twice.
      if (!member || ![0, protocol.unit].includes(member.unit) || protocol.signers.indexOf(id) < index) return { id, role: 0, fault: "unknownKey" };
      const isValid = await Tamga.ed25519(Tamga.unhex(member.key), protocol.signatures[index], message).catch(() => false);
      return { id, role: member.role, fault: !isValid ? "badSignature" : member.isRevoked ? "revokedKey" : "" };
    }));
  }

  /** Returns how the protocol relates to the ledger, as the name of a message. @param {Protocol} protocol @param {Version[]} versions */
  function relate(protocol, versions) {
    const inForce = versions.find(({ isInForce }) => isInForce);
    if (!inForce) return "missing";
    if (inForce.id === protocol.id) return "inForce";
    const setAside = versions.slice(versions.indexOf(inForce) + 1).map(({ id }) => id);
    if (setAside.includes(protocol.id)) return "setAside";
    if (versions.some(({ id }) => id === protocol.id)) return "replaced";
    const skipsUnsent = protocol.supersedes !== "" && !versions.some(({ id }) => id === protocol.supersedes)
      && !inForce.isTranscribed && protocol.sequence > inForce.sequence;
    return [inForce.id, ...setAside].includes(protocol.supersedes) || skipsUnsent ? "newer" : "other";
  }

  // ---- rendering

  /** Returns each figure's name, its value on the paper, and its value in `other`. @param {Station} station @param {Protocol} protocol @param {Version} [other] */
  function listFigures(station, protocol, other) {
    const votes = protocol.counts.map((value, index) => ({ name: station.ballot[index] ?? `${index + 1}`, value, recorded: other?.counts[index] }));
    const lines = protocol.lines.flatMap(([code, value], index) => {
      const [title, discloses] = station.forms[protocol.form]?.[index] ?? ["", false];
      // A protocol that hides its votes has 0 on the lines that would reveal them.
      if (discloses && protocol.counts.length === 0) return [];
      const recorded = discloses && other?.counts.length === 0 ? undefined : other?.lines.find((line) => line[0] === code)?.[1];
      return [{ name: `${code} ${title}`, value, recorded }];
    });
    return [...votes, ...lines];
  }

  /** @param {ReturnType<typeof listFigures>} figures @param {boolean} isCompared */
  function renderTable(figures, isCompared) {
    /** @param {string} scope @param {string} className @param {string} text */
    const heading = (scope, className, text) => Object.assign(element("th", className, text), { scope });
    /** @param {number | undefined} value @param {string} mark */
    const cell = (value, mark = "") => element("td", "n", (value?.toLocaleString(language === "en" ? "en" : "ru") ?? "–") + mark);
    const columns = ["paper", ...(isCompared ? ["ledger"] : [])].map((name) => heading("col", "n", say(name)));
    const rows = figures.map(({ name, value, recorded }) => {
      const differs = isCompared && value !== recorded;
      return element("tr", differs ? "differs" : "", heading("row", "", name), cell(value), ...(isCompared ? [cell(recorded, differs ? " ✗" : "")] : []));
    });
    return element("table", "", element("thead", "", element("tr", "", heading("col", "", say("line")), ...columns)), element("tbody", "", ...rows));
  }

  /** @param {Protocol} protocol @param {Awaited<ReturnType<typeof checkSigners>>} signers */
  function renderSigners(protocol, signers) {
    const items = [...signers].sort((one, other) => (one.role || 3) - (other.role || 3)).map(({ id, role, fault }) => {
      const remarks = [say("key", id.slice(0, 8)), ...(fault ? [say(fault)] : []), ...(protocol.dissenting.includes(id) ? [say("dissenting")] : [])];
      return element("li", fault ? "flag" : "", `${fault ? "✗" : "✓"} ${[...(fault === "unknownKey" ? [] : [messages.roles[role]]), ...remarks].join(", ")}`);
    });
    return [element("h2", "", say("signers")), element("ul", "plain", ...items)];
  }

  /** The protocol that the submit button sends. @type {Protocol | undefined} */
  let submittable;

  /** Replaces what the page shows. @param {string} state @param {HTMLElement[]} notes @param {HTMLElement[]} [figures] */
  function display(state, notes, figures = []) {
    part("-status").replaceChildren(...notes);
    part("-status").dataset.state = state;
    part("-figures").replaceChildren(...figures);
    part("-submit").hidden = state !== "missing" && state !== "newer";
  }

  /** @param {Station} station @param {Protocol} protocol */
  async function displayProtocol(station, protocol) {
    const signers = await checkSigners(station, protocol);
    const versions = station.versions.filter(({ unit }) => unit === protocol.unit);
    const state = relate(protocol, versions);
    // A key may have been revoked after the ledger accepted its signature.
    const isRecorded = ["inForce", "replaced", "setAside"].includes(state);
    const isSigned = signers.length >= station.quorum && signers.every(({ fault }) => !fault || (isRecorded && fault === "revokedKey"));
    if (!isSigned) return display("forged", [note("preliminary", `✗ ${say("forged")}`)], renderSigners(protocol, signers));
    const other = state === "inForce" ? undefined : versions.find(({ isInForce }) => isInForce);
    const figures = listFigures(station, protocol, other);
    const differing = figures.filter(({ value, recorded }) => value !== recorded).length;
    // Other evidence may contradict a protocol that is validly signed and in force. The page then says so above.
    // It does the same for an act that annuls the votes, or orders their recount.
    const hasNotice = versions.some((version) => version.hasNotice);
    const isOutdated = state === "replaced" || state === "setAside";
    const tone = hasNotice || isOutdated || versions.some(({ isContradicted }) => isContradicted) ? "" : "good";
    const message = state === "inForce" && hasNotice ? "withNotice" : state;
    const comparison = `${state === "inForce" && tone ? "✓ " : ""}${say(message, other?.code)}${other ? ` ${say("differs", differing)}` : ""}`;
    submittable = protocol;
    const notes = [note(tone, `✓ ${say("signed", signers.length)}`), note(state === "inForce" ? tone : "preliminary", comparison)];
    display(state, isOutdated ? notes.reverse() : notes, [
      element("h2", "", station.units[protocol.unit] ?? ""),
      element("p", "", `${say("code")}: `, element("code", "", protocol.code)),
      ...(protocol.counts.length === 0 ? [note("", say("hidden"))] : []),
      renderTable(figures, Boolean(other)),
      ...renderSigners(protocol, signers),
    ]);
  }

  /** Shows the code that is in the page's address, or leads to its station's page. */
  async function show() {
    const found = CODE.exec(location.hash.replace(/%3A/gi, ":"));
    // The links to other languages must keep the code.
    for (const link of document.querySelectorAll(".languages a")) if (found && link instanceof HTMLAnchorElement) link.hash = found[0];
    const unreadable = () => display("unreadable", [note("preliminary", say("unreadable"))]);
    if (!found) return location.hash.includes("TAMGA") ? unreadable() : undefined;
    const [text, number, code, index, count, digits] = found;
    const station = readStation();
    if (Number(number) !== station.station) {
      return location.replace(new URL(`${language}/paper/${Number(number)}${location.protocol === "file:" ? "/index.html" : ""}#${text}`, root));
    }
    if (Number(index) < 1 || Number(index) > Number(count)) return unreadable();
    const parts = collect(code, Number(index), Number(count), digits);
    if (parts.includes("")) return display("incomplete", [note("", say("moreParts", parts.filter(Boolean).length, count))]);
    let protocol;
    try { protocol = parseProtocol(Uint8Array.from(parts.flatMap(decodeDigits))); } catch { return unreadable(); }
    if (protocol.code !== code || protocol.station !== station.station) return unreadable();
    if (protocol.election !== station.election) return display("otherElection", [note("preliminary", say("otherElection"))]);
    return displayProtocol(station, protocol);
  }

  async function submit() {
    const node = part("-node").value.trim().replace(/\/+$/, "") || root.href.replace(/\/$/, "");
    const body = /** @type {BodyInit} */ (submittable?.bytes);
    const response = await fetch(`${node}/api/v1/protocols`, { method: "POST", body, headers: { "Accept-Language": language }, credentials: "omit" });
    const answer = await response.json();
    if (!["accepted", "pending"].includes(answer.outcome)) throw new Error(answer.text ?? answer.detail);
  }

  part("-submit").addEventListener("submit", async (event) => {
    event.preventDefault();
    const [kind, text] = await submit().then(() => ["good", say("accepted")], (error) => ["preliminary", say("failed", error.message)]);
    Object.assign(part("-outcome"), { className: `note ${kind}`, textContent: text });
  });
  part("-paste").addEventListener("submit", (event) => {
    event.preventDefault();
    const text = part("-text").value.replace(/\s+/g, "").replace(/^.*#/, "");
    part("-text").value = "";
    location.hash = text.startsWith("TAMGA2") ? text : "TAMGA";
    part("-status").scrollIntoView({ block: "nearest" });
  });
  addEventListener("hashchange", () => {
    Object.assign(part("-outcome"), { className: "", textContent: "" });
    show();
  });
  // live.js updates the station's data when a new checkpoint is published.
  new MutationObserver(show).observe(part(""), { attributeFilter: ["data-printed"] });
  show();
})();
