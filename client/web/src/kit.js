// @ts-check
// Behaviour that all pages share: print buttons, and protection against submitting a form twice.
"use strict";
{
  /** How long a form ignores further submissions. A form that downloads a file must become usable again. */
  const BUSY_MS = 3000;

  document.addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest("[data-print]")) window.print();
  });

  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (!(form instanceof HTMLFormElement) || event.defaultPrevented) return;
    if (form.classList.contains("busy")) event.preventDefault();
    form.classList.add("busy");
    setTimeout(() => form.classList.remove("busy"), BUSY_MS);
  });
}
