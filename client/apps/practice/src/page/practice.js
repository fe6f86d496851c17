// @ts-check
// Keeps the practice election's page up to date, by replacing each part that has changed on the server. Also draws the
// picture of a protocol for the volunteer.
"use strict";
{
  const REFRESH_EVERY_MS = 1000;
  const title = document.title;
  /** The markup that the server last sent for each part, by id. @type {Map<string, string>} */
  const shown = new Map();
  for (const part of document.querySelectorAll("[data-live]")) shown.set(part.id, part.outerHTML);

  /** Draws the protocol from the text inside its canvas, and offers the picture as a file. */
  const drawProtocol = () => {
    const canvas = document.querySelector("canvas");
    const pen = canvas?.getContext("2d");
    if (!canvas || !pen) return;
    const rows = [...canvas.querySelectorAll("p, dl > div")];
    canvas.width = 1200;
    canvas.height = 80 * (rows.length + 1);
    pen.fillStyle = "#fffdf5";
    pen.fillRect(0, 0, canvas.width, canvas.height);
    for (const [index, row] of rows.entries()) {
      const y = 80 * (index + 1);
      const figure = row.querySelector("dd")?.textContent;
      pen.fillStyle = "#222";
      pen.font = figure ? "32px serif" : "bold 44px serif";
      pen.fillText((row.firstElementChild ?? row).textContent ?? "", 50, y, 980);
      if (!figure) continue;
      pen.fillRect(50, y + 22, 1100, 1);
      pen.fillStyle = "#123a9c";
      pen.font = "italic bold 48px sans-serif";
      pen.fillText(figure, 1150 - pen.measureText(figure).width, y);
    }
    document.getElementById("save-picture")?.setAttribute("href", canvas.toDataURL("image/png"));
  };
  drawProtocol();

  /** Updates a part in place, so that screen readers announce it and the focus stays. @param {Element} fresh */
  const update = (fresh) => {
    const part = document.getElementById(fresh.id);
    if (!part || shown.get(fresh.id) === fresh.outerHTML) return;
    shown.set(fresh.id, fresh.outerHTML);
    const focused = part.contains(document.activeElement) ? document.activeElement?.id : undefined;
    part.className = fresh.className;
    part.replaceChildren(...fresh.childNodes);
    if (part.id === "wall") drawProtocol();
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
  };

  let lastText = "";
  const refresh = async () => {
    const response = await fetch(location.pathname).catch(() => undefined);
    const text = response?.ok ? await response.text().catch(() => "") : "";
    document.getElementById("gone")?.toggleAttribute("hidden", text !== "");
    if (text !== lastText) new DOMParser().parseFromString(text, "text/html").querySelectorAll("[data-live]").forEach(update);
    lastText = text;
    // The person is usually in another tab when their turn comes.
    const turn = document.querySelector(".turn .headline")?.textContent;
    document.title = turn ? `● ${turn}` : title;
    setTimeout(refresh, REFRESH_EVERY_MS);
  };
  setTimeout(refresh, REFRESH_EVERY_MS);
}
