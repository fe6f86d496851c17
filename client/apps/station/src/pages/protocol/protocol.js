// @ts-check
// While a protocol is typed, asks the station what is wrong with the figures and shows its messages beside the fields.
"use strict";
{
  /** A pause in typing after which the station is asked. */
  const PAUSE_MS = 150;

  /** @param {HTMLFormElement} form @param {string} address */
  const watch = (form, address) => {
    let turn = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const check = async () => {
      const asked = ++turn;
      /** @type {[string, string][]} */
      const typed = [...new FormData(form)].map(([name, value]) => [name, String(value)]);
      const answer = await fetch(address, { method: "POST", body: new URLSearchParams(typed) });
      // Something was typed meanwhile, or the program has stopped: it checks once more before anybody signs.
      if (asked !== turn || !answer.ok) return;
      /** @type {Record<string, string>} */
      const said = await answer.json();
      for (const place of form.querySelectorAll("output")) {
        const text = said[place.dataset.about ?? ""] ?? "";
        if (place.textContent !== text) place.textContent = text;
      }
    };
    form.addEventListener("input", () => {
      clearTimeout(timer);
      timer = setTimeout(() => void check().catch(() => undefined), PAUSE_MS);
    });
  };

  const form = document.querySelector("form[data-check]");
  if (form instanceof HTMLFormElement && form.dataset.check) watch(form, form.dataset.check);

  // Papers of another constituency turn up in the middle: the page with their ballots gets what is typed already.
  const also = document.getElementById("also");
  if (form instanceof HTMLFormElement && also instanceof HTMLInputElement && also.form) {
    also.form.addEventListener("formdata", ({ formData }) => {
      const typed = new FormData(form);
      // Another form has other lines.
      if (formData.has("form") && formData.get("form") !== typed.get("form")) return;
      for (const [name, value] of typed) if (!formData.has(name)) formData.append(name, value);
    });
  }
}
