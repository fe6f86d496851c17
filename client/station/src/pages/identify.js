// @ts-check
// Hides the previous voter's answer as soon as the next number is typed, and shows a waiting notice until the desk
// replies. Without this script the old answer would stay on the screen until the next page has loaded.
"use strict";
{
  const field = document.getElementById("number");
  const previous = document.getElementById("previous");
  const waiting = document.getElementById("waiting");
  if (field instanceof HTMLInputElement && field.form && previous && waiting) {
    /** @param {boolean} submitted */
    const update = (submitted) => {
      const hasNumber = field.value.trim() !== "";
      previous.hidden = hasNumber;
      waiting.hidden = !(hasNumber && submitted);
    };
    field.addEventListener("input", () => update(false));
    field.form.addEventListener("submit", () => update(true));
    // A scanner may have typed before this script ran, and the Back button may restore a filled field.
    update(false);
    window.addEventListener("pageshow", (event) => { if (event.persisted) update(false); });
  }

  const confirmation = document.getElementById("confirmation");
  if (confirmation && waiting) {
    /** @param {boolean} submitted */
    const show = (submitted) => {
      confirmation.hidden = submitted;
      waiting.hidden = !submitted;
    };
    confirmation.addEventListener("submit", () => show(true));
    window.addEventListener("pageshow", () => show(false));
  }
}
