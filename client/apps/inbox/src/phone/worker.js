// @ts-check
// The service worker: serves the page from the cache, and sends the queue in the background where browsers allow it.
// The server puts the constants CACHE and FILES in front. CACHE names a digest of the files, so that any change to them
// changes this script, which makes browsers install it again.
"use strict";
{
  const worker = /** @type {any} */ (self);
  const { CACHE, FILES } = worker;

  worker.addEventListener("install", (/** @type {any} */ event) => {
    event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(FILES)).then(() => worker.skipWaiting()));
  });

  worker.addEventListener("activate", (/** @type {any} */ event) => {
    const removeOld = (/** @type {string} */ name) => name.startsWith("tamga-") && name !== CACHE && caches.delete(name);
    event.waitUntil(caches.keys().then((names) => Promise.all(names.map(removeOld))));
  });

  worker.addEventListener("fetch", (/** @type {any} */ event) => {
    const path = new URL(event.request.url).pathname;
    if (!FILES.includes(path)) return;
    event.respondWith(caches.match(path, { cacheName: CACHE }).then((cached) => cached ?? fetch(path)));
  });

  // The browser repeats a failed sync later.
  worker.addEventListener("sync", (/** @type {any} */ event) => {
    event.waitUntil(Promise.all([sendSignals(), sendQueue("", async () => undefined).then(readCopies)]).then(([isPending, copies]) => {
      if (isPending || copies.some((copy) => copy.state === "waiting")) throw new Error("something is still waiting");
    }));
  });
}
