// @ts-check
// Conveniences on the station's pages. Every page also works without them.
"use strict";
{
  const REFRESH_MS = 2000;

  /** Returns whether a field belongs to a pile whose ballots have all been typed. @param {HTMLInputElement} field */
  const isInFullPile = (field) => {
    const pile = field.closest("[data-ballots]");
    const typed = [...(pile?.querySelectorAll("input") ?? [])].filter((one) => one.value !== "");
    return typed.length > 0 && String(typed.reduce((sum, one) => sum + Number(one.value), 0)) === pile?.getAttribute("data-ballots");
  };

  /**
   * Returns the field that Enter moves to: the next empty one that still needs a figure.
   * @param {HTMLFormElement} form @param {HTMLInputElement} field
   */
  const nextField = (form, field) => {
    const fields = [...form.querySelectorAll("input")].filter((one) => one.type !== "hidden");
    return fields.slice(fields.indexOf(field) + 1).find((one) => one.value === "" && !isInFullPile(one));
  };

  document.addEventListener("keydown", (event) => {
    const field = event.target;
    if (event.key !== "Enter" || !(field instanceof HTMLInputElement) || !field.form) return;
    // Enter after a passphrase leads to the next signer, because submitting too early would clear all passphrases.
    const signers = [...field.form.querySelectorAll(".signer:has(:checked) input[type=password]")];
    const next = field.form.hasAttribute("data-figures")
      ? nextField(field.form, field)
      : signers.find((one) => one !== field && one instanceof HTMLInputElement && one.value === "" && field.value !== "");
    if (!(next instanceof HTMLElement) || (field.type !== "password" && signers.length > 0)) return;
    event.preventDefault();
    next.focus();
  });

  /** Checks a passphrase while its owner is still at the keyboard. @param {HTMLElement} row @param {HTMLInputElement} field */
  const checkPassphrase = async (row, field) => {
    const passphrase = field.value;
    const body = new URLSearchParams({ member: row.dataset.member ?? "", passphrase });
    const response = await fetch(row.dataset.check ?? "", { method: "POST", body });
    const text = await response.text();
    if (!response.ok || field.value !== passphrase) return;
    const id = `${field.id}-error`;
    document.getElementById(id)?.remove();
    field.ariaInvalid = text === "" ? null : "true";
    if (text === "") return;
    field.after(Object.assign(document.createElement("p"), { id, className: "error", role: "alert", textContent: text }));
    field.setAttribute("aria-describedby", id);
  };

  document.addEventListener("focusout", ({ target: field, relatedTarget: next }) => {
    if (!(field instanceof HTMLInputElement) || field.type !== "password" || field.value === "") return;
    const row = field.closest(".signer");
    // If the focus moves to the button, the form is about to be checked anyway.
    if (row instanceof HTMLElement && next instanceof HTMLInputElement) checkPassphrase(row, field).catch(() => undefined);
  });

  /**
   * Has the station check a report's figures before the passphrases are sent. Errors are shown without leaving the page,
   * so that the members need not type their passphrases again.
   * @param {HTMLFormElement} form @param {HTMLInputElement[]} passphrases
   */
  const checkFigures = async (form, passphrases) => {
    const body = new URLSearchParams({ check: "yes" });
    new FormData(form).forEach((value, name) => { if (!name.startsWith("passphrase")) body.append(name, String(value)); });
    const response = await fetch(form.action, { method: "POST", body });
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main");
    if (response.redirected || !fresh) return form.submit();
    document.querySelector("main")?.replaceWith(fresh);
    for (const { id, value } of passphrases) {
      const field = document.getElementById(id);
      if (field instanceof HTMLInputElement) field.value = value;
    }
    const wrong = fresh.querySelector("[autofocus]");
    if (wrong instanceof HTMLElement) wrong.focus();
  };

  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (!(form instanceof HTMLFormElement) || !form.querySelector(".figures")) return;
    const passphrases = [...form.querySelectorAll("input")].filter((one) => one.type === "password" && one.value !== "");
    if (passphrases.length === 0) return;
    event.preventDefault();
    if (form.classList.contains("busy")) return;
    form.classList.add("busy");
    checkFigures(form, passphrases).catch(() => form.submit());
  }, { capture: true });

  /** Replaces the element's content whenever the station's version of it changes. @param {HTMLElement} element */
  const keepFresh = (element) => {
    let shown = element.innerHTML;
    const refresh = async () => {
      const response = await fetch(element.dataset.live ?? "");
      const page = new DOMParser().parseFromString(await response.text(), "text/html");
      const fresh = page.getElementById(element.id);
      const footer = page.querySelector("footer p");
      if (footer) document.querySelector("footer p")?.replaceWith(footer);
      if (!fresh || fresh.innerHTML === shown) return;
      shown = fresh.innerHTML;
      element.replaceChildren(...fresh.childNodes);
    };
    setInterval(() => void refresh().catch(() => undefined), REFRESH_MS);
  };

  // The browser scrolls only as far as the field with the focus, which can leave its error below the window.
  document.querySelector(".field:has([aria-invalid])")?.scrollIntoView({ block: "nearest" });

  // Saving the spare's file does not leave the page, so the passphrases would stay in their fields.
  const spareForm = document.getElementById("write");
  if (spareForm instanceof HTMLFormElement) {
    spareForm.addEventListener("submit", () => setTimeout(() => {
      spareForm.reset();
      spareForm.classList.remove("busy");
    }));
  }

  const live = document.querySelector("[data-live]");
  if (live instanceof HTMLElement) keepFresh(live);
}
