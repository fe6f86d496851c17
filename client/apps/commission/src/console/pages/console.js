// @ts-check
// Keeps the parts of a page that are marked with data-live up to date, without touching the fields that people fill in.
"use strict";
{
  const REFRESH_MS = 3000;
  const source = document.getElementById("delay")?.dataset.live ?? "";
  const isLive = document.querySelectorAll("[data-live]").length > 1 || Boolean(document.getElementById("delay")?.textContent);

  /** Replaces an element's content if it has changed. The focus stays on the same link or button. @param {Element} shown @param {Element} fresh */
  const update = (shown, fresh) => {
    if (shown.innerHTML === fresh.innerHTML) return;
    const focused = shown.contains(document.activeElement) ? document.activeElement : null;
    const identify = (/** @type {Element} */ element) => element.id || element.getAttribute("href");
    shown.replaceChildren(...fresh.childNodes);
    const same = focused && [...shown.querySelectorAll("a, button")].find((element) => identify(element) === identify(focused));
    if (same instanceof HTMLElement) same.focus({ preventScroll: true });
  };

  const refresh = async () => {
    const started = performance.now();
    if (!document.hidden) {
      const text = await fetch(source).then((response) => (response.ok ? response.text() : null), () => null);
      document.getElementById("stopped")?.toggleAttribute("hidden", text !== null);
      const page = new DOMParser().parseFromString(text ?? "", "text/html");
      for (const selector of ["nav.pages", ...[...document.querySelectorAll("[data-live]")].map(({ id }) => `#${id}`)]) {
        const shown = document.querySelector(selector);
        const fresh = page.querySelector(selector);
        if (shown && fresh) update(shown, fresh);
      }
    }
    // A page that is slow to produce is refreshed less often.
    setTimeout(refresh, Math.max(REFRESH_MS, 10 * (performance.now() - started)));
  };

  if (isLive) setTimeout(refresh, REFRESH_MS / 3);
}
