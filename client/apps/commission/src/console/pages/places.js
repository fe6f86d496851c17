// @ts-check
// Suggests places while somebody types into the search field.
"use strict";
{
  const field = /** @type {HTMLInputElement} */ (document.getElementById("place"));
  const list = /** @type {HTMLElement} */ (document.getElementById("place-suggestions"));
  field.setAttribute("list", list.id);
  field.addEventListener("input", async () => {
    document.getElementById("place-found")?.remove();
    const typed = field.value;
    const options = await fetch(`${list.dataset.source}?${new URLSearchParams({ typed })}`).then((response) => response.text(), () => "");
    // An answer to earlier typing may arrive late.
    if (field.value === typed) list.replaceChildren(...new DOMParser().parseFromString(options, "text/html").querySelectorAll("option"));
  });
}
