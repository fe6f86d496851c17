// @ts-check
// The desk's keyboard. It collects a document reader's whole output in one field, hides the previous voter's answer as
// soon as the next number is typed, shows a waiting notice until the desk replies, and prints the voter's slip.
"use strict";
{
  /** How long the keyboard must be silent before Enter counts. A reader also presses Enter between its lines. */
  const SILENCE_MS = 120;
  const SILENCE_AFTER_LINE_MS = 500;
  /** Keys that follow each other within this time belong to one scan. */
  const SCAN_GAP_MS = 600;

  const confirmation = document.getElementById("confirmation");
  const field = document.querySelector("#number, #letters, #again");
  const previous = document.getElementById("previous");
  const waiting = document.getElementById("waiting");
  const admit = document.getElementById("admit");

  /** Sends every character to `field`, and submits its form only when no more follow. @param {HTMLInputElement} field */
  const collectScans = (field) => {
    let timer = 0;
    let characterMs = -Infinity;
    let isSeparated = false;
    const submitAfterSilence = () => {
      clearTimeout(timer);
      timer = window.setTimeout(() => field.form?.requestSubmit(), field.value.length > 20 ? SILENCE_AFTER_LINE_MS : SILENCE_MS);
    };
    document.addEventListener("keydown", (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      const gapMs = event.timeStamp - characterMs;
      if (event.key.length === 1 && (event.key !== " " || gapMs < SCAN_GAP_MS)) {
        clearTimeout(timer);
        field.focus();
        if (isSeparated && gapMs < SCAN_GAP_MS && field.value !== "") field.value += " ";
        characterMs = event.timeStamp;
        isSeparated = false;
      } else if (event.key === "Tab" && !event.shiftKey) {
        isSeparated = true;
        if (event.target === field && gapMs < SILENCE_MS) event.preventDefault();
      } else if (event.key === "Enter" && event.target === field) {
        isSeparated = true;
        event.preventDefault();
        // Enter alone must not confirm a name.
        if (!confirmation || field.id !== "number" || field.value.trim() !== "") submitAfterSilence();
      }
    });
    // A reader may begin with Tab and Enter. Its first character then cancels the confirmation.
    admit?.addEventListener("click", (event) => {
      if (event.detail > 0) return;
      event.preventDefault();
      submitAfterSilence();
    });
  };

  if (field instanceof HTMLInputElement) collectScans(field);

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

  if (confirmation && waiting) {
    /** @param {boolean} submitted */
    const show = (submitted) => {
      confirmation.hidden = submitted;
      waiting.hidden = !submitted;
    };
    confirmation.addEventListener("submit", () => show(true));
    window.addEventListener("pageshow", () => show(false));
  }

  // Reloading the page, or changing its language, must not print a second slip.
  const answer = document.querySelector("input[name=answer]")?.getAttribute("value") ?? "";
  if (document.querySelector("#voter-slip[data-automatic]") && sessionStorage.getItem("printed-slip") !== answer) {
    sessionStorage.setItem("printed-slip", answer);
    window.addEventListener("load", () => window.print());
  }
}
