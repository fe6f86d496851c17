// @ts-check
// The phone's storage, and the sending of its queue. The page and the service worker both run this code.
//
// A copy keeps its photographs until the inbox says that a second machine has them, and is sent again whenever the inbox
// lacks it. Its id is chosen here, so repeating an upload is safe. Photographs are stored as buffers, because some
// browsers lose stored blobs.
"use strict";

/** @typedef {Record<string, string>} Translations A text in each language, by the language's code. */
/** @typedef {{ token: string, stations: number[], forms: string, resend: number[] }} Link */
/**
 * @typedef {{ id: string, election: string, savedMs: number, station: number, unit: number, figures: number[],
 *   pages: ArrayBuffer[], state: "waiting" | "delivered" | "refused", error?: Translations | string, status?: number,
 *   images?: string[], held?: "stored" | "secured" | "rehearsal" }} Copy
 *   `images` has the digests of the pages that are uploaded, and `held` is what the inbox last said about the copy.
 */
/**
 * @typedef {{ id: string, election: string, savedMs: number, station: number,
 *   status: "waiting" | "delivered" | "seen" | "closed" }} Signal
 */
/** @typedef {"active" | "revoked" | "unreachable" | "missing"} LinkState */

/** The time limit of a request without a body. */
const REQUEST_MS = 45000;
/** An upload that is slower than this is given up and repeated. */
const BYTES_PER_MS_MIN = 3;
const SIGNAL_KINDS = ["help", "refused", "arrived"];

const drawId = () => crypto.getRandomValues(new Uint32Array(4)).join("-");
const ageOf = (/** @type {number} */ savedMs) => Math.max(0, Date.now() - savedMs);

/**
 * Runs a transaction on the stores `values` and `copies`. Resolves with the result of the returned request, once the
 * changes are on disk. Each transaction has its own connection, because browsers close those of suspended pages.
 * @param {IDBTransactionMode} mode
 * @param {(values: IDBObjectStore, copies: IDBObjectStore) => IDBRequest} work
 * @returns {Promise<any>}
 */
function transact(mode, work) {
  /** @type {Promise<IDBDatabase>} */
  const opened = new Promise((resolve, reject) => {
    const request = indexedDB.open("tamga-inbox", 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore("values");
      request.result.createObjectStore("copies", { keyPath: "id" });
    };
    request.onerror = () => reject(request.error);
    request.onsuccess = () => resolve(request.result);
  });
  return opened.then((database) => new Promise((resolve, reject) => {
    const transaction = database.transaction(["values", "copies"], mode, { durability: "strict" });
    const request = work(transaction.objectStore("values"), transaction.objectStore("copies"));
    transaction.oncomplete = () => resolve(request.result);
    transaction.onabort = () => reject(transaction.error);
    database.close();
  }));
}

/** @param {string} key */
const readValue = (key) => transact("readonly", (values) => values.get(key));
/** @param {string} key @param {unknown} value */
const writeValue = (key, value) => transact("readwrite", (values) => values.put(value, key));

/** Returns the copies, oldest first. */
async function readCopies() {
  /** @type {Copy[]} */
  const all = await transact("readonly", (_, copies) => copies.getAll());
  return all.sort((first, second) => first.savedMs - second.savedMs);
}

/** Changes a copy, if it is still in the given state. @param {string} id @param {Partial<Copy>} changes */
const updateCopy = (id, changes, state = "waiting") => transact("readwrite", (_, copies) => {
  const request = copies.get(id);
  request.onsuccess = () => {
    if (request.result?.state === state) copies.put({ ...request.result, ...changes });
  };
  return request;
});

/**
 * Calls the inbox. The status is 0 if the connection failed. There is no answer if another server has replied.
 * @param {string} route @param {string} token @param {Blob} [body]
 * @returns {Promise<{ status: number, answer?: any }>}
 */
async function callInbox(route, token, body) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), REQUEST_MS + (body?.size ?? 0) / BYTES_PER_MS_MIN);
  try {
    const response = await fetch(`/v/api/${route}`, {
      method: body ? "POST" : "GET", body, headers: { Authorization: `Bearer ${token}` }, credentials: "omit",
      cache: "no-store", redirect: "error", signal: abort.signal,
    });
    const isJson = response.headers.get("Content-Type")?.includes("json");
    return { status: response.status, answer: isJson ? await response.json() : undefined };
  } catch {
    return { status: 0 };
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Asks the inbox about a link. Only a valid link is stored, so a mistyped one cannot replace a good one.
 * @param {string} token @returns {Promise<LinkState>}
 */
async function refreshLink(token) {
  const { status, answer } = await callInbox("link", token);
  if (status === 401 && answer) return "revoked";
  if (status !== 200 || !answer) {
    for (const { id } of status === 0 ? [] : await readCopies()) await recordFailure(id, { status, answer });
    return "unreachable";
  }
  if ((await readValue("link"))?.forms !== answer.forms) {
    const forms = await callInbox("forms", token);
    if (forms.status !== 200 || !forms.answer) return "unreachable";
    await writeValue("forms", forms.answer);
  }
  await writeValue("link", { ...answer, token });
  if (answer.copies) await compareCopies(answer.copies);
  return "active";
}

/** Queues the delivered copies that the inbox has lost, and drops the photographs that are safe. @param {Record<string, Copy["held"]>} known */
async function compareCopies(known) {
  const { election } = await readValue("forms");
  for (const copy of await readCopies()) {
    const held = known[copy.id];
    if (copy.election !== election || copy.pages.length === 0 || (held && held === copy.held)) continue;
    if (held) await updateCopy(copy.id, held === "secured" ? { held, figures: [], pages: [] } : { held }, "delivered");
    else if (copy.held !== "rehearsal") await updateCopy(copy.id, { state: "waiting", images: [], held }, "delivered");
  }
}

/** Notes why a copy is not delivered. Only the inbox's own refusal ends the attempts. @param {string} id @param {{ status: number, answer?: any }} reply */
function recordFailure(id, { status, answer }) {
  const error = answer?.error ?? (status === 0 ? "interrupted" : status === 413 ? "tooLarge" : "badAnswer");
  return updateCopy(id, { state: status === 422 && answer ? "refused" : "waiting", error, status });
}

/** Uploads the pages that are still missing, and then the figures. Returns whether the copy is delivered. @param {Copy} copy @param {string} token */
async function sendCopy({ id, election, savedMs, station, unit, figures, pages, images = [] }, token) {
  for (const page of pages.slice(images.length)) {
    const reply = await callInbox("pages", token, new Blob([page]));
    if (!reply.answer?.image) return recordFailure(id, reply).then(() => false);
    images.push(reply.answer.image);
    await updateCopy(id, { images });
  }
  const head = JSON.stringify({ id, election, station, unit, figures, images, age_ms: ageOf(savedMs) });
  const reply = await callInbox("copies", token, new Blob([head, "\n"]));
  const isDelivered = reply.answer?.delivered === id;
  // A restored inbox may have lost the pages.
  if (reply.status === 503 && reply.answer) await updateCopy(id, { images: [] });
  await (isDelivered ? updateCopy(id, { state: "delivered", error: undefined }) : recordFailure(id, reply));
  return isDelivered;
}

/** Returns this election's latest signal of a kind. @param {string} kind @returns {Promise<Signal | undefined>} */
async function readSignal(kind) {
  const signal = await readValue(kind);
  return signal && signal.election === (await readValue("forms"))?.election ? signal : undefined;
}

/**
 * Sends each open signal, which also asks for its status and repairs a restored inbox. It takes no lock, so a request
 * for help never waits for a photograph. Returns whether a signal still needs to be delivered or seen.
 */
async function sendSignals() {
  const token = (await readValue("link"))?.token;
  let isPending = false;
  for (const kind of SIGNAL_KINDS) {
    const signal = await readSignal(kind);
    if (!signal || signal.status === "closed") continue;
    const body = JSON.stringify({ id: signal.id, kind, station: signal.station, age_ms: ageOf(signal.savedMs) });
    const status = (await callInbox("signals", token, new Blob([body], { type: "application/json" }))).answer?.status ?? signal.status;
    await transact("readwrite", (values) => {
      const request = values.get(kind);
      request.onsuccess = () => status !== signal.status && request.result?.id === signal.id && values.put({ ...signal, status }, kind);
      return request;
    });
    if (status === "waiting" || (kind === "help" && status === "delivered")) isPending = true;
  }
  return isPending;
}

/**
 * Checks the link, and tries once to send each waiting copy. The check comes first, because a browser may not see an
 * answer that arrives while it is still uploading.
 * @param {string} newToken the token of a link that has just been opened, or an empty string
 * @param {(state: LinkState) => Promise<void>} onProgress
 * @returns {Promise<void>}
 */
async function sendQueue(newToken, onProgress) {
  const send = async () => {
    const token = newToken || (await readValue("link"))?.token;
    const state = token ? await refreshLink(token) : "missing";
    await onProgress(state);
    for (const copy of state === "active" ? await readCopies() : []) {
      if (copy.state !== "waiting") continue;
      // Asking again reveals whether the copy was a rehearsal.
      if (await sendCopy(copy, token)) await refreshLink(token);
      await onProgress(state);
    }
  };
  // The lock only saves traffic: the inbox keeps one copy, however often it is sent.
  await (navigator.locks ? navigator.locks.request("send", send) : send());
}
