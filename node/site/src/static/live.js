// Brings an open page up to date when a checkpoint is published: only what has changed is touched, so that the place in the page, what
// is marked and what was typed stay. Without it nothing is missing: reload the page.
"use strict";
(() => {
  /** Without a stream of events, a page asks so often. */
  const PAUSE_MS = 15000;
  /** Checkpoints come every second; readers need not. */
  const SOON_MS = 2000;
  /** So long a cache, the browser's own too, may answer with a page from before some news: `max-age`, and a second. */
  const CACHED_MS = 3000;
  /** Screen readers are told at most so often. */
  const SPOKEN_MS = 60000;
  /** What scripts and readers change by themselves. */
  const THEIRS = new Set(["hidden", "open"]);

  const sizeOf = (root) => root.querySelector("#checkpoint")?.dataset.size;
  let size;
  let tag;
  /** The size of the latest checkpoint that the stream has told of. */
  let due = 0;

  const same = (one, other) => one.nodeType === other.nodeType && one.nodeName === other.nodeName && (one.id ?? "") === (other.id ?? "");

  /** Makes `old` what `next` is. */
  function patch(old, next) {
    if (old.nodeType !== Node.ELEMENT_NODE) {
      if (old.data !== next.data) old.data = next.data;
      return;
    }
    if (old.hasAttribute("data-kept")) return;
    for (const { name } of [...old.attributes]) if (!next.hasAttribute(name) && !THEIRS.has(name)) old.removeAttribute(name);
    for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value && !THEIRS.has(name)) old.setAttribute(name, value);
    const fresh = [...next.childNodes];
    let at = old.firstChild;
    const drop = () => { const gone = at; at = at.nextSibling; gone.remove(); };
    fresh.forEach((child, place) => {
      while (at && !same(at, child) && !fresh.slice(place + 1).some((later) => same(at, later))) drop();
      if (at && same(at, child)) {
        patch(at, child);
        at = at.nextSibling;
      } else {
        old.insertBefore(document.importNode(child, true), at);
      }
    });
    while (at) drop();
  }

  /** Runs `change` and marks again what was marked. */
  function keepingSelection(change) {
    const marked = getSelection();
    const { anchorNode, anchorOffset, focusNode, focusOffset, isCollapsed } = marked;
    change();
    if (isCollapsed || !anchorNode.isConnected || !focusNode.isConnected) return;
    if (marked.anchorNode === anchorNode && marked.anchorOffset === anchorOffset && marked.focusNode === focusNode && marked.focusOffset === focusOffset) return;
    const within = (node, offset) => Math.min(offset, node.data?.length ?? node.childNodes.length);
    marked.setBaseAndExtent(anchorNode, within(anchorNode, anchorOffset), focusNode, within(focusNode, focusOffset));
  }

  async function refresh() {
    if (document.hidden) return;
    const answer = await fetch(location.href, { headers: tag ? { "If-None-Match": tag } : {} });
    if (answer.status === 304) return;
    // The page of a code that is not published yet is a 404, and brings itself up to date.
    if (!answer.ok && answer.status !== 404) throw new Error(String(answer.status));
    tag = answer.headers.get("ETag");
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const found = sizeOf(page);
    // A cache may have an older page. One of the same checkpoint may have more: lists come up to it a moment later.
    if (found === undefined || Number(found) < Number(size)) return;
    size = found;
    keepingSelection(() => {
      for (const part of ["#updated", "#main"]) patch(document.querySelector(part), page.querySelector(part));
    });
    document.title = page.title;
  }

  let waiting;
  function soon() {
    waiting ??= setTimeout(() => {
      waiting = undefined;
      refresh().then(() => lost(false), () => lost(true)).then(() => {
        if (Number(size) < due && !document.hidden) later();
      });
    }, SOON_MS * (0.5 + Math.random()));
  }

  let last;
  /** Asks once more when caches have let go. Without it the last news before a quiet hour might never be shown. */
  function later() {
    clearTimeout(last);
    last = setTimeout(soon, CACHED_MS);
  }

  /** The ledger has something that the page may lack, and at least so many entries. */
  function heard(entries) {
    due = Math.max(due, entries);
    soon();
    later();
  }

  /** Says that figures may be old, until they are not. */
  function lost(now) {
    const news = document.querySelector("#news");
    if (now) news.textContent = news.dataset.lost;
    else if (news.textContent === news.dataset.lost) news.textContent = "";
  }

  let unspoken = 0;
  /** One line above the page: what came last, and where it stands. */
  function announce(line) {
    if (line.station === null) return;
    const news = document.querySelector("#news");
    const words = news.dataset;
    const link = document.createElement("a");
    link.href = `/${document.documentElement.lang}/stations/${line.station}`;
    // Where stations have codes, the number in the event means nothing to a reader.
    link.textContent = "coded" in words ? words.station : `${words.station} ${line.station}/${line.unit}`;
    news.replaceChildren(`${words.protocol} (${words[line.what] ?? line.what}): `, link);
    words.leaf = line.leaf;
    unspoken += 1;
  }

  function speak() {
    if (unspoken === 0) return;
    const spoken = document.querySelector("#spoken");
    spoken.textContent = spoken.dataset.text.replace("{0}", unspoken);
    unspoken = 0;
  }

  document.addEventListener("DOMContentLoaded", () => {
    size = sizeOf(document);
    if (size === undefined) return;
    setInterval(speak, SPOKEN_MS);
    document.addEventListener("visibilitychange", soon);
    if (document.body.dataset.events) {
      let source;
      let again;
      const listen = () => {
        clearTimeout(again);
        source?.close();
        // A hidden page needs no place at the server.
        if (document.hidden) return;
        source = new EventSource(document.body.dataset.events);
        source.addEventListener("checkpoint", (message) => {
          const entries = JSON.parse(message.data).checkpoint.size;
          // A stream begins with the checkpoint that there is, which is no news as a rule.
          if (entries > Number(size)) heard(entries);
          else soon();
        });
        source.addEventListener("protocol", (message) => {
          const line = JSON.parse(message.data);
          announce(line);
          heard(line.leaf + 1);
        });
        source.addEventListener("error", () => {
          // Refused: browsers do not try again by themselves.
          if (source.readyState === EventSource.CLOSED) again = setTimeout(listen, PAUSE_MS);
          soon();
        });
      };
      document.addEventListener("visibilitychange", listen);
      listen();
    } else {
      setInterval(soon, PAUSE_MS);
    }
  });
})();
