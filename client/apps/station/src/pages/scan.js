// @ts-check
// Replaces the chosen files with the pages that the station would publish, and shows those pages. The member therefore
// signs exactly the bytes on the screen.
"use strict";
{
  /** The longer side of a page, in pixels. It gives an A4 sheet 240 dots per inch, enough to read its QR code. */
  const SIDE_MAX = 2800;
  /** Smaller files are not shrunk. */
  const SMALL_BYTES = 600000;
  const form = /** @type {HTMLFormElement | null} */ (document.getElementById("scan"));
  const previews = document.getElementById("previews");
  const texts = JSON.parse(previews?.dataset.texts ?? "{}");
  const bytesMax = Number(previews?.dataset.bytesMax);
  /** @typedef {{ file: File, figure: HTMLElement }} Page */
  /** @type {Map<HTMLInputElement, Page[]>} */
  const chosen = new Map();

  /** Has the station open and clean a file. Rejects with its message. @param {Blob} body */
  const fetchPages = async (body) => {
    const response = await fetch(`${form?.action}/pages`, { method: "POST", body });
    if (!response.ok) throw response.status === 413 ? texts.large : await response.text();
    const bytes = await response.arrayBuffer();
    const pages = [];
    for (let at = 0; at < bytes.byteLength; ) {
      const page = new Blob([bytes.slice(at + 4, at + 4 + new DataView(bytes).getUint32(at))]);
      const format = await Pictures.detect(page);
      if (format === "other") throw texts.unreadable;
      pages.push(new File([page], `page.${format}`, { type: format === "pdf" ? "application/pdf" : `image/${format}` }));
      at += 4 + page.size;
    }
    return pages;
  };

  /** Runs one change while the form is locked, and then puts the shown pages into it. @param {() => Promise<void>} change */
  const update = async (change) => {
    const status = document.getElementById("scan-status") ?? {};
    const focused = document.activeElement;
    const controls = form?.querySelectorAll("button, input[type=file]");
    controls?.forEach((control) => control.toggleAttribute("disabled", true));
    Object.assign(status, { className: "waits", textContent: texts.busy });
    const error = await change().then(() => "", (reason) => (typeof reason === "string" ? reason : texts[reason.code] ?? texts.unreadable));
    for (const [field, pages] of chosen) {
      const files = new DataTransfer();
      pages.forEach(({ file }) => files.items.add(file));
      field.files = files.files;
    }
    previews?.replaceChildren(...[...chosen.values()].flat().map(({ figure }) => figure));
    Object.assign(status, { className: error && "error", textContent: error });
    controls?.forEach((control) => control.removeAttribute("disabled"));
    if (focused instanceof HTMLElement && document.activeElement === document.body) focused.focus();
  };

  /** @param {File} first the page before any rotation @param {string} name @returns {Page} */
  const createPage = (first, name) => {
    const page = { file: first, figure: document.createElement("figure") };
    const url = URL.createObjectURL(first);
    if (first.type === "application/pdf") {
      page.figure.append(Object.assign(document.createElement("a"), { href: url, download: name, textContent: `${texts.open}: ${name}` }));
      return page;
    }
    const image = Object.assign(new Image(), { src: url, alt: `${texts.preview}: ${name}` });
    const button = Object.assign(document.createElement("button"), { type: "button", className: "quiet", textContent: texts.rotate });
    let turns = 0;
    button.onclick = () => update(async () => {
      [page.file] = await fetchPages(await Pictures.prepare(first, { sideMax: SIDE_MAX, bytesMax, turns: turns + 1 }));
      turns += 1;
      URL.revokeObjectURL(image.src);
      image.src = URL.createObjectURL(page.file);
    });
    page.figure.append(image, button);
    return page;
  };

  /** If one file fails, the field is emptied, so that no sheet goes missing unnoticed. @param {HTMLInputElement} field */
  const choose = async (field) => {
    chosen.set(field, []);
    const files = [...(field.files ?? [])];
    // The limit is for all pages together, so each gets a share and some room stays for the other field.
    const options = { sideMax: SIDE_MAX, bytesMax: bytesMax / (files.length + 2) };
    const pages = [];
    for (const file of files) {
      const format = await Pictures.detect(file);
      const isKept = ["pdf", "tiff"].includes(format) || (["jpeg", "png"].includes(format) && file.size <= SMALL_BYTES);
      // If the browser fails, the station either opens the original or says why it cannot.
      const upload = isKept ? file : await Pictures.prepare(file, options).catch(() => file);
      const prepared = await fetchPages(upload).catch((reason) => Promise.reject(`${file.name}: ${reason}`));
      pages.push(...prepared.map((page) => createPage(page, file.name)));
    }
    chosen.set(field, pages);
  };

  form?.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLInputElement && target.type === "file") void update(() => choose(target));
  });
}
