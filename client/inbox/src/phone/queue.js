// @ts-check
// The phone's storage, and the sending of its queue. The page and the service worker both run this code.
//
// A copy keeps its photographs until the inbox has answered with the copy's id. The id is chosen here, so an upload can
// be repeated whenever its answer is lost. Photographs are stored as buffers, because some browsers lose stored blobs.
"use strict";

/** @typedef {Record<string, string>} Translations A text in each language, by the language's code. */
/** @typedef {{ token: string, stations: number[], forms: string, resend: number[] }} Link */
/**
 * @typedef {{ id: string, election: string, savedMs: number, station: number, unit: number, figures: number[],
 *   pages: ArrayBuffer[], state: "waiting" | "delivered" | "refused", error?: Translations | "tooLarge" }} Copy
 */
/** @typedef {"active" | "revoked" | "unreachable" | "missing"} LinkState */

/** The time limit of a request without a body. */
const REQUEST_MS = 45000;
/** An upload that is slower than this is given up and repeated. */
const BYTES_PER_MS_MIN = 3;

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

/** Changes a copy, unless it has been removed or delivered. @param {string} id @param {Partial<Copy>} changes */
const updateCopy = (id, changes) => transact("readwrite", (_, copies) => {
  const request = copies.get(id);
  request.onsuccess = () => {
    if (request.result?.state === "waiting") copies.put({ ...request.result, ...changes });
  };
  return request;
});

/**
 * Calls the inbox. The status is 0 if there was no complete answer in JSON, unless the body was too large.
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
    // This comes from a web server in front of the inbox, as a page of its own.
    if (response.status === 413) return { status: 413 };
    return { status: response.status, answer: await response.json() };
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
  if (status !== 200) return status === 401 ? "revoked" : "unreachable";
  if ((await readValue("link"))?.forms !== answer.forms) {
    const forms = await callInbox("forms", token);
    if (forms.status !== 200) return "unreachable";
    await writeValue("forms", forms.answer);
  }
  await writeValue("link", { ...answer, token });
  return "active";
}

/** Uploads one copy, and records the inbox's answer. @param {Copy} copy @param {string} token */
async function sendCopy({ id, election, station, unit, figures, pages }, token) {
  const head = JSON.stringify({ id, election, station, unit, figures, pages: pages.map((page) => page.byteLength) });
  const { status, answer } = await callInbox("copies", token, new Blob([head, "\n", ...pages]));
  if (status === 200 && answer.delivered === id) {
    await updateCopy(id, { state: "delivered", figures: [], pages: [], error: undefined });
  } else if (status === 413) {
    // The copy keeps waiting, so it is delivered once the operator has raised the limit.
    await updateCopy(id, { error: "tooLarge" });
  } else if (answer?.error) {
    await updateCopy(id, { state: status === 422 ? "refused" : "waiting", error: answer.error });
  }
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
      if (copy.state === "waiting") await sendCopy(copy, token).then(() => onProgress(state));
    }
  };
  // The lock only saves traffic: the inbox keeps one copy, however often it is sent.
  await (navigator.locks ? navigator.locks.request("send", send) : send());
}
