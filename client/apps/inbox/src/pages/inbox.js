// @ts-check
// Signs in with the link's token, moves between figures with Enter, makes sure that a whole photograph is seen, and
// keeps waiting pages current.
"use strict";
{
  const REFRESH_MS = 5000;

  const signIn = () => {
    const field = document.querySelector("#sign-in input");
    if (!(field instanceof HTMLInputElement) || location.hash.length < 2) return;
    field.value = location.hash;
    // Take the token out of the address bar, where others could read it.
    history.replaceState(null, "", location.pathname);
    field.form?.submit();
  };
  signIn();
  window.addEventListener("hashchange", signIn);

  document.addEventListener("keydown", (event) => {
    const field = event.target;
    if (event.key !== "Enter" || !(field instanceof HTMLInputElement) || !field.form?.matches(".figures")) return;
    // Enter never submits, because the form's first button may be the one that moves the copy.
    event.preventDefault();
    const controls = [...field.form.querySelectorAll("input:not([type=hidden]), #save")];
    const next = controls[controls.indexOf(field) + 1];
    if (next instanceof HTMLElement) next.focus();
  });

  document.addEventListener("submit", (event) => {
    const question = event.target instanceof HTMLFormElement && event.target.dataset.confirm;
    if (question && !window.confirm(question)) event.preventDefault();
  }, { capture: true });

  /** Lets the box be ticked only after each strip of each photograph has been on the screen. @param {HTMLInputElement} tick */
  const guardTick = (tick) => {
    const STRIPS = 20;
    const seen = /** @type {HTMLInputElement} */ (document.getElementById("seen"));
    const images = /** @type {NodeListOf<HTMLImageElement>} */ (document.querySelectorAll("img.photograph"));
    const isRepeat = seen.value === seen.dataset.images;
    let unseen = isRepeat ? [] : [...images].flatMap((image) => Array.from({ length: STRIPS }, (_, index) => ({ image, index })));
    const locate = (/** @type {(typeof unseen)[0]} */ { image, index }) => {
      const { top, height } = image.getBoundingClientRect();
      return { top: top + (height * index) / STRIPS, bottom: top + (height * (index + 1)) / STRIPS };
    };
    const look = () => {
      if (document.hidden || ![...images].every((image) => image.complete && image.naturalWidth > 0)) return;
      unseen = unseen.filter((strip) => locate(strip).top < -1 || locate(strip).bottom > innerHeight + 1);
    };
    for (const name of ["load", "scroll", "resize", "focusin"]) addEventListener(name, look);
    if (!isRepeat) tick.checked = false;
    tick.addEventListener("click", (event) => {
      look();
      document.getElementById("unseen")?.toggleAttribute("hidden", unseen.length === 0);
      if (unseen.length === 0) return void (seen.value = seen.dataset.images ?? "");
      event.preventDefault();
      // Beside a longer form, a sticky photograph would not move with the page.
      unseen[0].image.closest(".entry > *")?.classList.add("scrolls");
      scrollBy(0, locate(unseen[0]).top);
    });
    if (tick.form?.id === "check") tick.focus({ preventScroll: true });
  };
  const tick = document.getElementById("private");
  if (tick instanceof HTMLInputElement) guardTick(tick);

  // Typed figures survive a visit to the masking tool.
  const fields = [.../** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll("form[data-copy] input[inputmode]"))];
  if (fields.length > 0) {
    const saved = JSON.parse(sessionStorage.getItem(location.pathname) ?? "{}");
    sessionStorage.clear();
    for (const field of fields) field.value = saved[field.name] ?? field.value;
    document.getElementById("mask")?.addEventListener("click", () => {
      sessionStorage.setItem(location.pathname, JSON.stringify(Object.fromEntries(fields.map(({ name, value }) => [name, value]))));
    });
  }

  /** Replaces a live part of the page, or follows the server to another page. @param {HTMLElement} live */
  const refresh = async (live) => {
    const response = await fetch(live.dataset.refresh || location.href);
    if (response.redirected || response.status === 403) return location.assign(response.url);
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html").getElementById(live.id);
    if (!fresh) throw new Error(response.statusText);
    const isInUse = live.id !== "alerts" && live.contains(document.activeElement);
    if (fresh.innerHTML !== live.innerHTML && !isInUse) live.replaceChildren(...fresh.childNodes);
  };

  const offline = document.getElementById("offline");
  const title = document.title;
  for (const live of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-refresh]"))) {
    const poll = async () => {
      // A page that nobody looks at must not take a copy away from the other typists.
      if (offline && (!document.hidden || live.id === "alerts")) offline.hidden = await refresh(live).then(() => true, () => false);
      document.title = document.querySelector("#alerts [value=seen]") ? `(!) ${title}` : title;
      setTimeout(poll, REFRESH_MS);
    };
    setTimeout(poll, REFRESH_MS);
  }
}
