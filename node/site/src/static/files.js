// @ts-check
// What a node answers and a server of files cannot: here the browser does it. Only mirrors load this.
"use strict";
(() => {
  /** The mirror's own address: this script lies one folder below. @type {URL} */
  const root = new URL("..", /** @type {HTMLScriptElement} */ (document.currentScript).src);
  const asked = new URLSearchParams(location.search);
  const language = document.documentElement.lang;

  /**
   * The first element that a selector names, if it is of this kind.
   * @template {Element} T
   * @param {string} selector
   * @param {new () => T} kind
   * @returns {T | null}
   */
  function found(selector, kind) {
    const element = document.querySelector(selector);
    return element instanceof kind ? element : null;
  }

  /** `/ru/results?at=21:00` at a node is the folder `/ru/results/at=21-00` here. */
  async function leadOn() {
    const folder = decodeURIComponent(location.search.slice(1)).replaceAll(":", "-");
    const place = new URL(`${location.pathname.replace(/\/(index\.html)?$/, "")}/${folder}`, location.origin);
    if ((await fetch(place, { method: "HEAD" })).ok) location.replace(place);
  }

  /** Letters of a code on paper that are taken for these signs, Cyrillic ones too. @type {Record<string, string>} */
  const ALIKE = {
    O: "0", О: "0", I: "1", L: "1", І: "1", А: "A", В: "B", С: "C", Е: "E", Н: "H", К: "K", М: "M", Р: "P", Т: "T", Х: "X", У: "Y",
  };

  /**
   * The short code in what was typed, pasted or scanned, as nodes read it (`code_in` in paper.rs).
   * @param {string} text
   */
  function codeIn(text) {
    const last = text.replace(/^.*TAMGA2:\d+:([^:]*).*$/s, "$1").replace(/^.*\/p\//s, "").replace(/^TAMGA1:.*:/, "").replace(/[?#/].*$/s, "");
    const signs = [...last.replace(/[\s.–—-]/g, "").toUpperCase()].map((sign) => ALIKE[sign] ?? sign).join("");
    return /^[0-9A-TV-Z]{10}$/.test(signs) ? `${signs.slice(0, 5)}-${signs.slice(5)}` : null;
  }

  /** @typedef {{letters: Record<string, string>, nothing: string, stationWords: string[], places: [string, string, string][],
   *   within: string[]}} Places */

  /**
   * Looks for a protocol, places and people as a node does: each word of the question has to be in the name.
   * @param {string} question
   */
  async function find(question) {
    const code = codeIn(question);
    if (code) {
      const protocol = new URL(`${language}/p/${code}`, root);
      if ((await fetch(protocol, { method: "HEAD" })).ok) return location.replace(protocol);
    }
    /** @type {Places} */
    const { letters, nothing, stationWords, places, within } = await (await fetch(new URL(`site/places-${language}.json`, root))).json();
    const latin = [...question.toLowerCase()].map((sign) => letters[sign] ?? sign).join("");
    const spelled = latin.replaceAll("zh", "j").replaceAll("kh", "h").replaceAll("yo", "e").replaceAll("y", "i").replaceAll("ng", "n");
    const typed = spelled.split(/[^\p{L}\p{N}]+/u).filter(Boolean);
    const hasNumber = typed.some((word) => /^\d+$/.test(word));
    const meant = typed.filter((word) => !stationWords.some((stem) => `${word} `.startsWith(stem)));
    /** @type {(words: string[], text: string) => boolean} */
    const hasAll = (words, text) => words.length > 0 && words.every((word) => text.includes(/^\d+$/.test(word) ? ` ${word.replace(/^0+(?=\d)/, "")} ` : word));
    const stations = places.slice(0, within.length);
    // If nothing has such a name, the words may include one for "station", and then also its region and district.
    const fits = [
      places.filter(([text]) => hasAll(hasNumber ? meant : typed, text)),
      stations.filter(([text]) => hasAll(meant, text)),
      stations.filter(([text], index) => meant.some((word) => /\D/.test(word)) && hasAll(meant, `${text}${within[index]} `)),
    ].find((some) => some.length > 0) ?? [];
    // Spelled as asked comes first: others may be many.
    /** @param {string} title */
    const others = (title) => (title.toLowerCase().includes(question.trim().toLowerCase()) ? 0 : 1);
    fits.sort(([, one], [, other]) => others(one) - others(other));
    const list = document.createElement("ul");
    list.className = "plain";
    for (const [, title, address] of fits.slice(0, 60)) {
      const link = Object.assign(document.createElement("a"), { textContent: title, href: new URL(address, root).href });
      const line = document.createElement("li");
      line.append(link);
      list.append(line);
    }
    const none = Object.assign(document.createElement("p"), { className: "note", textContent: nothing });
    found("form.find", HTMLFormElement)?.after(list.childElementCount > 0 ? list : none);
  }

  /** Compares what was typed from a paper with the protocol on the page. @param {HTMLFormElement} form */
  function compare(form) {
    let [all, others] = [0, 0];
    let hasUnreadable = false;
    for (const row of form.querySelectorAll("tbody tr")) {
      const [field, figure] = [row.querySelector("input"), row.querySelector("td")];
      if (!field || !figure) continue;
      if (!/^(\d+([\s,.]\d{3})*)?$/.test(field.value.trim())) {
        hasUnreadable = true;
        row.classList.toggle("differs", true);
        figure.textContent = figure.textContent?.replace(/ [✓✗]$/, "") ?? "";
        continue;
      }
      // On paper, figures may begin with zeros.
      const [typed, known] = [field.value, figure.textContent ?? ""].map((text) => text.replace(/\D/g, "").replace(/^0+(?=\d)/, ""));
      all += typed === "" ? 0 : 1;
      others += typed === "" || typed === known ? 0 : 1;
      row.classList.toggle("differs", typed !== "" && typed !== known);
      // The figures of a protocol never change: what updates pages leaves the marks.
      row.setAttribute("data-kept", "");
      figure.textContent = figure.textContent?.replace(/ [✓✗]$/, "") + (typed === "" ? "" : typed === known ? " ✓" : " ✗");
    }
    const verdict = found("#compared", HTMLElement);
    if (!verdict) return;
    verdict.hidden = all === 0 && !hasUnreadable;
    const { same, differ, unreadable, caveat } = verdict.dataset;
    const [sign, said = ""] = hasUnreadable ? ["?", unreadable] : others === 0 ? ["✓", same] : ["✗", differ];
    verdict.textContent = `${caveat ? `! ${caveat}` : sign} ${said.replaceAll("{all}", `${all}`).replace("{others}", `${others}`)}`;
    verdict.className = others > 0 || hasUnreadable || caveat ? "note preliminary" : "contradicted" in verdict.dataset ? "note" : "note good";
    verdict.scrollIntoView({ block: "nearest" });
  }

  /** Without a server a folder is a list of files, and pages may read nothing. */
  function withoutServer() {
    // What updates pages does nothing where this is not.
    found("#checkpoint", HTMLElement)?.removeAttribute("data-size");
    for (const link of document.querySelectorAll("a")) {
      if (!link.hasAttribute("href")) continue;
      const page = new URL(link.href);
      const isFile = page.pathname.split("/").pop()?.includes(".") || /\/(checkpoint|history|genesis|documents\/\w+)$/.test(page.pathname);
      if (page.protocol !== "file:" || isFile) continue;
      page.pathname = `${page.pathname.replace(/\/$/, "")}/index.html`;
      link.href = page.href;
    }
  }

  // Deferred, and the last of the page's scripts: everything else is there.
  if (location.protocol === "file:") {
    withoutServer();
    return;
  }
  // Commands on pages name the mirror, as far as it knew its address.
  const own = root.href.replace(/\/$/, "");
  for (const command of document.querySelectorAll("pre, .share-text p")) {
    if (command.textContent?.includes("URL")) command.textContent = command.textContent.replace(/\bURL\b/, own);
  }
  const leaf = found("#leaf", HTMLInputElement);
  if (leaf && /^#\d+$/.test(location.hash)) {
    leaf.value = location.hash.slice(1);
    found("#verify-leaf", HTMLButtonElement)?.click();
  }
  const paper = document.querySelector("table.compare")?.closest("form");
  paper?.querySelector("button")?.removeAttribute("hidden");
  paper?.addEventListener("submit", (event) => {
    event.preventDefault();
    compare(paper);
  });
  const question = found("#q", HTMLInputElement);
  if (question && asked.has("q")) {
    // What updates pages would take the answers away.
    found("#checkpoint", HTMLElement)?.removeAttribute("data-size");
    question.value = asked.get("q") ?? "";
    find(question.value);
  } else if (location.search && !paper) {
    leadOn();
  }
})();
