// @ts-check
// Takes the typed figures along when the clerk changes the language. They are posted, so that no address has them.
"use strict";
document.querySelector("nav.languages")?.addEventListener("click", (event) => {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const form = document.querySelector("form");
  if (!link || !form) return;
  event.preventDefault();
  form.action = link.href;
  form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "translate", value: "yes" }));
  form.submit();
});
