// Checks what a node serves, believing nobody but the reader's election id. Read it from top to bottom.
// SHA-256 and Ed25519 come from WebCrypto, or from ed25519-fallback.js in a browser that lacks them.
//
//   election id ─► genesis record (BLAKE3) ─► trust policy ─► checkpoint (Ed25519 of k organisations)
//        ─► roots of two trees ─► the record's place in both (SHA-256, BLAKE3)
//
// Formats: FORMAT.md of the project; C2SP signed-note, tlog-checkpoint, tlog-cosignature, tlog-policy, tlog-tiles; RFC 9162.
"use strict";
var Tamga = (() => {
  // A check has failed; the key names a sentence for people. By itself it accuses nobody: the data may be
  // damaged or short of signatures.
  class Fault extends Error {
    constructor(said, detail) { super(said + (detail ? `: ${detail}` : "")); this.said = said; this.detail = detail ?? ""; }
  }
  // Complete, well-formed data contradicts something that was signed.
  class Refuted extends Fault {}
  const reject = (said, detail) => { throw new Fault(said, detail); };
  const refute = (said, detail) => { throw new Refuted(said, detail); };

  // Whether data ends in zeros or has a hole of them, as after a power cut. That only counts if it fails a check.
  function looksZeroFilled(bytes, isLast = true) {
    let run = 0;
    for (const byte of bytes) {
      run = byte === 0 ? run + 1 : 0;
      if (run === 64) return true;
    }
    return (isLast && run >= 2) || bytes.length === 0;
  }

  // ---- bytes
  const utf8 = (text) => new TextEncoder().encode(text);
  const text = (bytes) => new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  const uint64 = (bytes, at) => BigInt(`0x${hex(bytes.subarray(at, at + 8))}`);
  const unhex = (string) => Uint8Array.from(string.match(/../g) ?? [], (pair) => parseInt(pair, 16));
  function unbase64(string) {
    try {
      return Uint8Array.from(atob(string), (char) => char.charCodeAt(0));
    } catch {
      return reject("bytes");
    }
  }
  // In a note, bytes have only one spelling. `atob` also accepts others.
  const canonical64 = (string) => (btoa(String.fromCharCode(...unbase64(string))) === string ? unbase64(string) : reject("note"));
  const isBytes = (value, length = value?.length) => value instanceof Uint8Array && value.length === length;
  const same = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);
  function join(...parts) {
    const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let at = 0;
    for (const part of parts) { whole.set(part, at); at += part.length; }
    return whole;
  }
  async function sha256(bytes) {
    return globalThis.crypto?.subtle ? new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)) : TamgaFallback.sha256(bytes);
  }

  // ---- canonical CBOR (FORMAT.md §2): numbers, byte strings, texts, arrays; shortest heads; nothing behind the end
  function cbor(bytes) {
    let at = 0;
    function head() {
      const first = bytes[at++] ?? reject("bytes");
      const [major, short] = [first >> 5, first & 31];
      if (short < 24) return [major, short];
      if (short > 27) reject("bytes");
      const length = 1 << (short - 24);
      if (at + length > bytes.length) reject("bytes");
      let value = 0;
      for (let i = 0; i < length; i++) value = value * 256 + bytes[at++];
      const least = [24, 2 ** 8, 2 ** 16, 2 ** 32][short - 24];
      if (value < least || value > Number.MAX_SAFE_INTEGER) reject("bytes");
      return [major, value];
    }
    function item(depth) {
      const [major, value] = head();
      if (major === 0) return value;
      if (major === 2 || major === 3) {
        if (at + value > bytes.length) reject("bytes");
        const part = bytes.subarray(at, (at += value));
        return major === 2 ? part : text(part);
      }
      if (major !== 4 || depth > 8 || value > bytes.length - at) reject("bytes");
      return Array.from({ length: value }, () => item(depth + 1));
    }
    const whole = item(0);
    return at === bytes.length ? whole : reject("bytes");
  }

  // ---- the two trees (RFC 9162 §2.1; FORMAT.md §7)
  const NOTHING = new Uint8Array();
  const [LEAF_KEY, NODE_KEY] = ["tamga 2025 leaf v1", "tamga 2025 node v1"].map((context) => Blake3.derive(context, NOTHING));
  const TREES = {
    sha256: {
      path: "tile",
      leaf: (entry) => sha256(join(Uint8Array.of(0), entry)),
      node: (left, right) => sha256(join(Uint8Array.of(1), left, right)),
    },
    blake3: {
      path: "blake3/tile",
      leaf: async (entry) => Blake3.keyed(LEAF_KEY, entry),
      node: async (left, right) => Blake3.keyed(NODE_KEY, join(left, right)),
    },
  };
  const half = (number) => Math.floor(number / 2);

  // The root to which a path leads from a leaf (RFC 9162 §2.1.3.2).
  async function rootFromPath(tree, leaf, index, size, path) {
    let [first, last, root] = [index, size - 1, leaf];
    if (index >= size) refute("inclusion");
    for (const sibling of path) {
      if (last === 0 || sibling.length !== 32) refute("inclusion");
      if (first % 2 === 1 || first === last) {
        root = await tree.node(sibling, root);
        while (first % 2 === 0 && first !== 0) [first, last] = [half(first), half(last)];
      } else {
        root = await tree.node(root, sibling);
      }
      [first, last] = [half(first), half(last)];
    }
    return last === 0 ? root : refute("inclusion");
  }

  // ---- a node's files
  function tilePath(index) {
    let [rest, path] = [Math.floor(index / 1000), String(index % 1000).padStart(3, "0")];
    for (; rest > 0; rest = Math.floor(rest / 1000)) path = `x${String(rest % 1000).padStart(3, "0")}/${path}`;
    return path;
  }

  class Node {
    constructor(url) { this.url = url.replace(/\/+$/, ""); this.kept = new Map(); }

    // Some servers answer for files that are not there with a page of their own and status 200.
    async bytes(path) {
      const ask = () => fetch(`${this.url}/${path}`, { credentials: "omit", referrerPolicy: "no-referrer" });
      let answer = await ask();
      // A busy node says when to try again.
      for (let retries = 5; retries > 0 && [429, 503].includes(answer.status); retries--) {
        const seconds = Number(answer.headers.get("retry-after"));
        if (!(seconds > 0 && seconds <= 5)) break;
        await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
        answer = await ask();
      }
      if (!answer.ok) throw Object.assign(new Error(`${answer.status} /${path}`), { status: answer.status });
      if (/^text\/html/i.test(answer.headers.get("content-type") ?? "")) throw Object.assign(new Error(`404 /${path}`), { status: 404 });
      return new Uint8Array(await answer.arrayBuffer());
    }

    // One row's tile in a tree of this size.
    tile(name, row, index) {
      const width = Math.min(256, row - index * 256);
      const path = `${name}/${tilePath(index)}${width < 256 ? `.p/${width}` : ""}`;
      // Every tile has control characters. A long file without any is a page that was served in its place.
      const isText = (bytes) => bytes.length >= 256 && bytes.subarray(0, 512).every((byte) => byte >= 32 || [9, 10, 13].includes(byte));
      if (!this.kept.has(path)) this.kept.set(path, this.bytes(path).then((bytes) => (isText(bytes) ? reject("bytes") : bytes)));
      return this.kept.get(path);
    }

    // Fails because the tiles that were read do not lead to a signed root. They are false, unless zeros explain it.
    async blameTiles(said, detail) {
      const hashes = [...this.kept].filter(([path]) => !path.startsWith("tile/entries"));
      const tiles = await Promise.all(hashes.map(([, bytes]) => bytes));
      return tiles.some((tile) => looksZeroFilled(tile)) ? reject("bytes") : refute(said, detail);
    }

    async entry(leaf, size) {
      const bundle = await this.tile("tile/entries", size, Math.floor(leaf / 256));
      let at = 0;
      for (let skip = leaf % 256; ; skip--) {
        const length = (bundle[at] << 8) | bundle[at + 1];
        // A file that is cut off, as by a download that broke, refutes nothing.
        if (!(at + 2 + length <= bundle.length)) throw new Error(`/tile/entries: ${bundle.length} < ${at + 2 + (length || 0)}`);
        if (skip === 0) return bundle.subarray(at + 2, at + 2 + length);
        at += 2 + length;
      }
    }
  }

  // The hash over the whole subtree of 2^level leaves at `index`, out of tiles.
  async function subtree(node, tree, size, level, index) {
    const [row, within] = [Math.floor(level / 8), level % 8];
    const first = index * 2 ** within;
    const bytes = await node.tile(`${tree.path}/${row}`, Math.floor(size / 256 ** row), Math.floor(first / 256));
    const at = (first % 256) * 32;
    let hashes = Array.from({ length: 2 ** within }, (_, i) => bytes.subarray(at + 32 * i, at + 32 * i + 32));
    if (bytes.length !== 32 * Math.min(256, Math.floor(size / 256 ** row) - (first - first % 256))) reject("bytes");
    while (hashes.length > 1) {
      hashes = await Promise.all(Array.from({ length: hashes.length / 2 }, (_, i) => tree.node(hashes[2 * i], hashes[2 * i + 1])));
    }
    return hashes[0];
  }

  // The hash over leaves lo..hi. `known(lo, hi)` gives a hash that is known otherwise, or "split" where tiles will not do.
  async function over(node, tree, size, lo, hi, known) {
    const found = await known(lo, hi);
    if (found instanceof Uint8Array) return found;
    const count = hi - lo;
    const level = Math.log2(count);
    if (Number.isInteger(level) && found !== "split") return subtree(node, tree, size, level, lo / count);
    let left = 1;
    while (left * 2 < count) left *= 2;
    return tree.node(
      await over(node, tree, size, lo, lo + left, known),
      await over(node, tree, size, lo + left, hi, known),
    );
  }

  // The root of the whole tree with these hashes at these leaves, `leaves` being [[index, hash], …].
  async function rootWith(node, tree, size, leaves) {
    return over(node, tree, size, 0, size, (lo, hi) => {
      const inside = leaves.filter(([index]) => lo <= index && index < hi);
      if (inside.length === 0) return undefined;
      return hi - lo === 1 ? inside[0][1] : "split";
    });
  }

  // Whether this entry is the one at this leaf under the checkpoint, in both trees.
  async function included(node, note, leaf, entry) {
    // Beyond the end there is nothing to compare with.
    if (!Number.isInteger(leaf) || leaf < 0 || leaf >= note.size) refute("inclusion", String(leaf));
    for (const [name, tree] of Object.entries(TREES)) {
      const root = await rootWith(node, tree, note.size, [[leaf, await tree.leaf(entry)]]);
      if (same(root, note.roots[name])) continue;
      // False hashes beside it say nothing against the record.
      const sound = same(await rootWith(node, tree, note.size, []), note.roots[name]);
      if (!sound) await node.blameTiles("tiles", name);
      if (looksZeroFilled(entry)) reject("bytes");
      refute("inclusion", name);
    }
  }

  // The roots at both sizes, computed from the same hashes: if the later one is right, so is the earlier one.
  async function rootsAt(node, tree, before, size) {
    const kept = new Map();
    const later = await over(node, tree, size, 0, size, async (lo, hi) => {
      if (lo < before && before < hi) return "split";
      if (hi > before) return undefined;
      const hash = await subtree(node, tree, size, Math.log2(hi - lo), lo / (hi - lo));
      kept.set(`${lo}-${hi}`, hash);
      return hash;
    });
    const earlier = await over(node, tree, before, 0, before, (lo, hi) => kept.get(`${lo}-${hi}`) ?? "split");
    return [earlier, later];
  }

  // ---- notes and policies
  function parseNote(note) {
    const end = note.lastIndexOf("\n\n");
    if (end < 0 || !note.endsWith("\n")) reject("note");
    const [origin, size, root, extension, ...more] = note.slice(0, end + 1).split("\n");
    if (more.length !== 1 || more[0] !== "" || !/^(0|[1-9]\d*)$/.test(size)) reject("note");
    if (!extension?.startsWith("blake3 ")) reject("note");
    const signatures = note.slice(end + 2).split("\n").slice(0, -1).map((line) => {
      const found = /^— ([^\s+\p{Cc}]+) (\S{8,})$/u.exec(line) ?? reject("note");
      return { name: found[1], bytes: canonical64(found[2]) };
    });
    const roots = { sha256: canonical64(root), blake3: canonical64(extension.slice(7)) };
    if (roots.sha256.length !== 32 || roots.blake3.length !== 32 || Number(size) > Number.MAX_SAFE_INTEGER) reject("note");
    return { text: note.slice(0, end + 1), note, origin, size: Number(size), roots, signatures };
  }

  function parsePolicy(policy) {
    const [witnesses, groups] = [new Map(), new Map()];
    let quorum;
    for (const line of policy.split("\n")) {
      // A comment is a line that begins with "#"; inside a word it is a letter.
      const [kind, name, ...rest] = line.split(/[ \t]+/).filter(Boolean);
      if (kind === "witness") {
        const [, key, , bytes] = /^([^+]+)\+([0-9a-f]{8})\+(\S+)$/.exec(rest[0]) ?? reject("policy");
        const decoded = unbase64(bytes);
        if (decoded.length !== 33) reject("policy");
        witnesses.set(name, { name: key, type: decoded[0], public: decoded.subarray(1) });
      } else if (kind === "group") {
        const [threshold, ...members] = rest;
        const least = { any: 1, all: members.length }[threshold] ?? Number(threshold);
        if (!(least >= 1 && least <= members.length)) reject("policy");
        groups.set(name, { least, members });
      } else if (kind === "quorum") {
        quorum = name;
      }
    }
    return groups.has(quorum) ? { witnesses, groups, quorum } : reject("policy");
  }

  const keyHash = async (name, type, key) => (await sha256(join(utf8(name), Uint8Array.of(10, type), key))).subarray(0, 4);

  // Many browsers have Ed25519 only since 2025, and old phones keep old ones. The test imports a valid key: the curve's base point.
  const BASE_POINT = Uint8Array.from({ length: 32 }, (_, i) => (i === 0 ? 0x58 : 0x66));
  const hasEd25519 = () => globalThis.crypto?.subtle?.importKey("raw", BASE_POINT, { name: "Ed25519" }, false, ["verify"]).then(() => true, () => false);

  // The y coordinates of the points of small order (FORMAT.md §4), and the prime that every canonical y is below. All are big-endian.
  const PRIME = `7f${"f".repeat(60)}ed`;
  const SMALL_ORDER = [
    "0".repeat(64), "1".padStart(64, "0"), `7f${"f".repeat(60)}ec`,
    "05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826", "7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7",
  ];
  // WebCrypto implementations may accept points that are not canonical or have small order. The ledger does not.
  function isWeakPoint(bytes) {
    const y = hex(bytes.map((byte, i) => (i === 31 ? byte & 0x7f : byte)).reverse());
    return y >= PRIME || SMALL_ORDER.includes(y);
  }

  async function ed25519(key, signature, message) {
    if (!(await hasEd25519())) return TamgaFallback.ed25519(key, signature, message);
    if (isWeakPoint(key) || isWeakPoint(signature.subarray(0, 32))) return false;
    const imported = await crypto.subtle.importKey("raw", key, { name: "Ed25519" }, false, ["verify"]);
    return crypto.subtle.verify({ name: "Ed25519" }, imported, signature, message);
  }

  // Whether a line's signature is by this key: over the text by a log (type 0x01), over time and text by a cosigner (0x04).
  async function signedBy({ type, public: key }, bytes, text) {
    if (type === 1) return bytes.length === 68 && ed25519(key, bytes.subarray(4), utf8(text));
    if (type !== 4 || bytes.length !== 76) return false;
    const time = uint64(bytes, 4);
    return ed25519(key, bytes.subarray(12), utf8(`cosignature/v1\ntime ${time}\n${text}`));
  }

  // Those of the keys that signed the note. A line that names keys has to be by one of them, or it spoils the note, however many others
  // there are. It can name several: a key hash has 32 bits, so anybody can make a key that shares name and hash with another's.
  async function signers(note, keys) {
    const hashes = await Promise.all(keys.map(({ name, type, public: key }) => keyHash(name, type, key)));
    const signed = new Set();
    for (const { name, bytes } of note.signatures) {
      const named = keys.filter((key, i) => key.name === name && same(hashes[i], bytes.subarray(0, 4)));
      const held = await Promise.all(named.map((key) => signedBy(key, bytes, note.text)));
      // A signature of the wrong length may have been cut short.
      const isWhole = named.some(({ type }) => bytes.length === (type === 1 ? 68 : 76));
      if (named.length > 0 && !held.includes(true)) (isWhole ? refute : reject)("badSignature", name);
      named.filter((_, i) => held[i]).forEach((key) => signed.add(key));
    }
    return signed;
  }

  // Names of the organisations that cosigned, whether they satisfy the policy, and whether one of the nodes published the note: with a log
  // signature under the origin, made only after the quorum. Decisions are believed without one: a step of the history may name the log.
  async function cosigned(note, policy, logs = []) {
    const own = logs.map((key) => ({ name: note.origin, type: 1, public: key }));
    const signed = await signers(note, [...own, ...policy.witnesses.values()]);
    const holds = (name) => signed.has(policy.witnesses.get(name)) || (policy.groups.has(name) && reached(policy.groups.get(name)));
    const reached = ({ least, members }) => members.filter(holds).length >= least;
    const { least, members } = policy.groups.get(policy.quorum);
    const published = own.some((key) => signed.has(key));
    return { satisfied: holds(policy.quorum), published, organisations: members.filter(holds), least, of: members.length };
  }

  // ---- records
  const [ELECTION, GOVERNANCE, REFUSED] = [1, 20, 2];
  const [NODE_ADD, NODE_KEYS, ORGANISATION_KEYS, POLICY_EPOCH] = [1, 4, 5, 16];
  function parseEntry(entry) {
    const [version, time, verdict, code, flags, form, payload, ...more] = cbor(entry);
    if (version !== 1 || !isBytes(payload) || more.length > 0 || !Number.isInteger(time)) reject("bytes");
    const said = { time, verdict, code, flags, form };
    if (form === 1) return { ...said, id: cbor(payload)[0], kind: cbor(payload)[1] };
    const [record, signatures, ...rest] = cbor(payload);
    if (form !== 0 || rest.length > 0 || !isBytes(record) || !Array.isArray(signatures)) reject("bytes");
    const header = cbor(record);
    const named = { signers: header[5], confidential: header[12] };
    return { ...said, ...named, record, signatures, kind: header[2], kindVersion: header[3], scope: header[4], body: header[11], id: Blake3.derive("tamga 2025 record id v1", record) };
  }

  // Decodes a body's fields. Version 2 of a protocol (an ordered recount) or of an act wraps the fields of version 1.
  function parseBody({ kind, kindVersion, body }) {
    const [PROTOCOL, LEGAL_ACT] = [12, 16];
    return [PROTOCOL, LEGAL_ACT].includes(kind) && kindVersion === 2 ? cbor(body)[0] : cbor(body);
  }

  const keyId = (key) => hex(Blake3.derive("tamga 2025 key id v1", key).subarray(0, 16));

  // Fails unless a record has a valid signature by each of its signers, in their order. `keys` maps key ids to keys.
  async function checkSignatures({ record, signers, signatures }, keys, leaf) {
    if (signatures.length !== signers.length || !signatures.every((one) => isBytes(one, 64))) reject("bytes");
    const message = join(utf8("tamga/record/v1\n"), record);
    for (const [place, signer] of signers.entries()) {
      const key = keys.get(hex(signer));
      if (!key || !(await ed25519(key, signatures[place], message))) refute("authorSignature", leaf);
    }
  }

  // The genesis digest covers only the record, so the rest of its entry has to be checked on its own.
  async function checkGenesis({ entry, keys }) {
    const parsed = parseEntry(entry);
    if (parsed.verdict !== 0 || parsed.code !== 0 || !Array.isArray(parsed.flags) || parsed.flags.length > 0) reject("genesis");
    await checkSignatures(parsed, new Map(keys.map((key) => [keyId(key), key])), 0);
  }

  // Where each kind of record names its document: a protocol, a countersignature, an act, a case and a scan (FORMAT.md §5).
  const DOCUMENT_FIELDS = { 12: 10, 13: 4, 16: 7, 17: 6, 37: 1 };

  // Returns the digest of the document that an accepted record names, if any.
  function namedDocument(parsed) {
    const digest = parsed.record && parsed.verdict !== REFUSED && parsed.kind in DOCUMENT_FIELDS ? parseBody(parsed)[DOCUMENT_FIELDS[parsed.kind]] : undefined;
    return isBytes(digest, 32) ? digest : undefined;
  }

  // Returns the digests of the pages that a document's root lists. A document of one page has no list.
  const listedPages = (root) => (same(root.subarray(0, 8), utf8("TAMGA/PL")) ? cbor(root.subarray(8)).map((page) => page[4]) : []);

  // What the genesis record says, if it is the one with this id.
  function parseGenesis(entry, pinned) {
    const { record, signatures, kind, body } = parseEntry(entry);
    if (kind !== ELECTION) reject("genesis");
    const id = hex(Blake3.derive("tamga 2025 election id v1", record));
    if (pinned && pinned !== id) refute("otherElection", id);
    const election = cbor(body);
    const origin = `${election[2]}/${id.slice(0, 16)}`;
    return { id, entry, origin, record, signatures, keys: election[6].map((organisation) => organisation[2]), title: [...new Set(election[1])].join(" / "), real: election[0] === 1, policies: [{ leaf: 0, policy: parsePolicy(election[7]) }],
      // The keys with which organisations and nodes sign records. `follow` adds later ones.
      authors: election[6].flatMap((organisation) => [organisation[2], ...organisation[4].map((node) => node[4])]),
      logs: election[6].flatMap((organisation) => organisation[4].map((node) => node[3])) };
  }

  // Whether every organisation that a genesis record names has signed it.
  async function founded({ record, signatures, keys }) {
    const message = join(utf8("tamga/record/v1\n"), record);
    const signed = (key) => Promise.all(signatures.map((signature) => ed25519(key, signature, message)));
    return (await Promise.all(keys.map(signed))).every((held) => held.includes(true));
  }

  // Who must cosign a checkpoint of this size: the last policy whose record it covers.
  const policyAt = (genesis, size) => genesis.policies.filter(({ leaf }) => leaf === 0 || leaf < size).pop().policy;

  // The way from the genesis record's policy to today's (FORMAT.md §8): each decision is a record whose place is proven under a
  // checkpoint that satisfies the policy before it, and the one that it brings. Nothing of a step is believed before that. A step that is
  // left out makes later checkpoints fail.
  async function follow(genesis, history) {
    const [version, steps, ...more] = cbor(history);
    if (version !== 1 || more.length > 0 || !Array.isArray(steps) || !steps.every((step) => isBytes(step))) reject("history");
    let last = 0;
    for (const step of steps) {
      const receipt = parseReceipt(step);
      if (receipt.genesis) reject("history");
      const { kind, verdict, body } = parseEntry(receipt.entry);
      const [action, content] = body && kind === GOVERNANCE && verdict !== REFUSED ? cbor(body) : reject("history");
      const policies = [genesis.policies[genesis.policies.length - 1].policy];
      if (action === POLICY_EPOCH) policies.push(parsePolicy(content[1]));
      const note = await proven(receipt);
      for (const policy of policies) {
        if (note.origin !== genesis.origin || !(await cosigned(note, policy)).satisfied) reject("history", String(receipt.leaf));
      }
      if (receipt.leaf <= last) reject("history", String(receipt.leaf));
      last = receipt.leaf;
      const node = action === NODE_ADD ? content[2] : action === NODE_KEYS ? content[0] : undefined;
      if (node) {
        genesis.logs.push(node[3]);
        genesis.authors.push(node[4]);
      }
      if (action === ORGANISATION_KEYS) genesis.authors.push(content[1]);
      // A step needs no log signature, but one that it has must be valid.
      await signers(note, genesis.logs.map((key) => ({ name: note.origin, type: 1, public: key })));
      if (action === POLICY_EPOCH) genesis.policies.push({ leaf: receipt.leaf, policy: policies[1] });
    }
  }

  // The checkpoint of a receipt, if its entry stands in both trees under it. Who signed it is another question.
  async function proven(receipt) {
    const note = parseNote(receipt.checkpoint);
    for (const [name, tree] of Object.entries(TREES)) {
      const leaf = await tree.leaf(receipt.entry);
      const root = await rootFromPath(tree, leaf, receipt.leaf, note.size, receipt.paths[name]);
      if (!same(root, note.roots[name])) refute("inclusion", name);
    }
    return note;
  }

  // A receipt [1, leaf, entry, path, path, checkpoint], or a bundle that carries the genesis entry before it.
  function parseReceipt(bytes) {
    const whole = cbor(bytes);
    if (!Array.isArray(whole)) reject("receipt");
    if ((whole.length === 3 && whole[0] === 1) || (whole.length === 4 && whole[0] === 2)) {
      const receipt = whole.slice(1).every((part) => isBytes(part)) ? parseReceipt(whole[2]) : reject("receipt");
      return receipt.genesis ? reject("receipt") : { ...receipt, genesis: whole[1], history: whole[3] };
    }
    if (whole.length !== 6 || whole[0] !== 1) reject("receipt");
    const [, leaf, entry, sha, blake, checkpoint] = whole;
    const isPath = (path) => Array.isArray(path) && path.every((hash) => isBytes(hash, 32));
    if (!Number.isInteger(leaf) || !isBytes(entry) || !isPath(sha) || !isPath(blake) || typeof checkpoint !== "string") reject("receipt");
    return { leaf, entry, paths: { sha256: sha, blake3: blake }, checkpoint };
  }

  // ---- one's own identification, after the Voting seal (node/src/api/admitted.rs)
  const ADMITTED = { ...TREES.blake3, path: "admitted/tile" };
  const [SEAL, VOTING] = [21, 2];
  const before = (a, b) => { const i = a.findIndex((byte, place) => byte !== b[place]); return i >= 0 && a[i] < b[i]; };

  // The entry of the admission of this tag, or null if it is proven that there is none. The tag stays here: the node sees that
  // one of its buckets is wanted. `seal` is the verified entry of the Voting seal.
  async function admission(node, seal, count, tag) {
    const { kind, verdict, body } = parseEntry(seal);
    const sealed = kind === SEAL && verdict !== REFUSED ? cbor(body) : reject("bytes");
    // Version 2 of the rules names the units that never opened behind the seal.
    const [stage, , , , root] = Array.isArray(sealed[0]) ? sealed[0] : sealed;
    if (stage !== VOTING) reject("bytes");
    const wanted = Blake3.derive("tamga 2025 roll leaf v1", tag).subarray(0, 16);
    const index = await node.bytes("admitted/index");
    const first = (bucket) => index.subarray(16 * bucket, 16 * bucket + 16);
    let bucket = 0;
    while ((bucket + 1) * 256 < count && !before(wanted, first(bucket + 1))) bucket += 1;
    const bytes = count > 0 ? await node.tile("admitted/leaves", count, bucket) : NOTHING;
    if (bytes.length !== 24 * Math.min(256, count - 256 * bucket) || index.length < 16 * Math.ceil(count / 256)) reject("bytes");
    const rows = Array.from({ length: bytes.length / 24 }, (_, i) => bytes.subarray(24 * i, 24 * i + 24));
    const place = rows.filter((row) => before(row.subarray(0, 16), wanted)).length;
    const found = place < rows.length && same(rows[place].subarray(0, 16), wanted);
    const at = bucket * 256 + place;
    const near = found ? [[at, wanted]] : [
      ...(place > 0 ? [[at - 1, rows[place - 1].subarray(0, 16)]] : []),
      ...(at < count ? [[at, place < rows.length ? rows[place].subarray(0, 16) : first(bucket + 1)]] : []),
    ];
    // Neighbours prove an absence only if nothing fits between them, and at an end only if it is the end.
    const ordered = found || near.every(([i, leaf]) => (i < at ? before(leaf, wanted) : before(wanted, leaf)));
    const complete = found || near.length === 2 || at === 0 || at === count;
    const leaves = await Promise.all(near.map(async ([i, leaf]) => [i, await ADMITTED.leaf(leaf)]));
    const computed = count > 0 ? await rootWith(node, ADMITTED, count, leaves) : Blake3.keyed(NODE_KEY, NOTHING);
    if (!ordered || !complete || !same(computed, root)) await node.blameTiles("admitted");
    return found ? Number(uint64(rows[place], 16)) : null;
  }

  return {
    Fault, Refuted, refute, looksZeroFilled, TREES, Node, cbor, hex, unhex, unbase64, same, text, parseNote, parseEntry, parseGenesis, parseReceipt, founded, policyAt, follow,
    isBytes, keyId, checkSignatures, checkGenesis, namedDocument, listedPages, parseBody, proven, included, rootsAt, cosigned, admission, ed25519, hasEd25519,
  };
})();
