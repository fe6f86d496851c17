// @ts-check
// The form for one copy. It is stored after every change, because a cheap phone may close the page to run its camera.
"use strict";

/** @typedef {{ left: number[], right: number[], comparator: number, text: Translations }} Check */
/** @typedef {{ stations: number[], labels: Translations[] }} Ballot */
/** @typedef {{ usual: number, stations: Record<string, number>, text: Translations }} Ceilings */
/**
 * @typedef {{ election: string, title: Translations, lines: Translations[], checks: Check[], ballots: Ballot[],
 *   units: Record<string, number>, ceilings?: Ceilings, codes?: Record<string, string> }} Forms
 */
/** @typedef {{ station: string, unit: string, figures: string[] }} Draft */

const LANGUAGE = document.documentElement.lang;

/** Returns one of the page's texts, with its placeholders filled in. @param {string} name @param {object} [values] */
const say = (name, values) => fill(byId("texts").dataset[name] ?? "", values);

/** @param {string} text @param {any} values */
const fill = (text, values) => text.replace(/\{(\w+)\}/g, (_, name) => String(values[name]));

/** Returns the name by which people know a station. @param {Forms | undefined} forms @param {number} [station] */
const nameStation = (forms, station) => (station === undefined ? "" : (forms?.codes?.[station] ?? String(station)));

/**
 * Returns the station that a volunteer has typed, or 0 unless exactly one fits. The phone may be offline, so it cannot
 * ask the inbox. Where stations have codes, the text is never taken for a station's number.
 * @param {Forms} forms @param {string} typed
 */
function findStation({ codes, ballots }, typed) {
  /** @param {string} text */
  const simplify = (text) => text.toLowerCase().replace(/[\s№]/g, "").replace(/(^|\D)0+(?=\d)/g, "$1");
  const wanted = simplify(typed);
  if (!codes) return ballots.some(({ stations }) => stations.includes(Number(wanted))) ? Number(wanted) : 0;
  /** @type {((code: string) => boolean)[]} */
  const tests = [
    (code) => code === typed.trim(),
    (code) => code.endsWith(`/${typed.trim()}`),
    (code) => `/${simplify(code)}`.endsWith(`/${wanted}`),
  ];
  for (const fits of wanted ? tests : []) {
    const found = Object.keys(codes).filter((station) => fits(codes[station]));
    if (found.length > 0) return found.length === 1 ? Number(found[0]) : 0;
  }
  return 0;
}

/** Offers letters in a station's field if any code has more than digits. @param {Forms} forms @param {HTMLElement} field */
function chooseKeyboard({ codes }, field) {
  field.inputMode = Object.values(codes ?? {}).some((code) => /\D/.test(code)) ? "text" : "numeric";
}

/**
 * Creates an element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Partial<HTMLElementTagNameMap[Tag]>} properties @param {(Node | string)[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function create(tag, properties, ...children) {
  const element = document.createElement(tag);
  Object.assign(element, properties).append(...children);
  return element;
}

/** Replaces an element's children, and frees the files that they showed. @param {string} id @param {Node[]} children */
function show(id, children) {
  for (const old of byId(id).querySelectorAll("img, a")) {
    URL.revokeObjectURL(old.getAttribute("src") ?? old.getAttribute("href") ?? "");
  }
  byId(id).textContent = "";
  byId(id).append(...children);
}

/** @param {ArrayBuffer} page */
const photoUrl = (page) => URL.createObjectURL(new Blob([page], { type: "image/jpeg" }));

/**
 * Returns a message for each check that the figures break, skipping checks that need a figure that is still NaN.
 * A check has a weight for each line of the form, then for all candidates together, against all, and invalid ballots.
 * @param {Forms} forms @param {number[]} figures
 */
function checkFigures({ lines, checks }, figures) {
  const votes = figures.slice(lines.length);
  // A station for remote voting has no ballot of its own.
  const sums = votes.length > 0 ? [votes.slice(0, -2).reduce((sum, count) => sum + count, 0), ...votes.slice(-2)] : [NaN, NaN, NaN];
  const values = [...figures.slice(0, lines.length), ...sums];
  const weigh = (/** @type {number[]} */ weights) =>
    weights.reduce((sum, weight, index) => (weight ? sum + weight * values[index] : sum), 0);
  return checks.flatMap(({ left, right, comparator, text }) => {
    const first = weigh(left);
    const second = weigh(right);
    const holds = [first === second, first >= second, first <= second][comparator];
    return holds || Number.isNaN(first + second) ? [] : [fill(text[LANGUAGE], { first, second })];
  });
}

/**
 * Returns a message if the figures have more ballots than the station's ceiling, which is 0 if it is unknown.
 * @param {Forms} forms @param {number} station @param {number[]} figures
 */
function checkCeiling({ lines, ceilings }, station, figures) {
  const ceiling = ceilings?.stations[station] ?? ceilings?.usual ?? 0;
  const ballots = figures.slice(lines.length).reduce((sum, count) => sum + (count || 0), 0);
  return ceilings && ceiling > 0 && ballots > ceiling ? [fill(ceilings.text[LANGUAGE], { ballots, ceiling })] : [];
}

class CopyForm {
  /**
   * @param {Forms} forms @param {number[]} ownStations
   * @param {(action: () => Promise<unknown>) => Promise<void>} act runs actions in order, and reports their failures
   * @param {() => Promise<void>} onQueued
   */
  constructor(forms, ownStations, act, onQueued) {
    this.forms = forms;
    this.ownStations = ownStations;
    this.act = act;
    this.element = /** @type {HTMLFormElement} */ (byId("copy"));
    this.station = /** @type {HTMLInputElement} */ (byId("station"));
    chooseKeyboard(forms, this.station);
    this.unit = /** @type {HTMLInputElement} */ (byId("unit"));
    this.asWritten = /** @type {HTMLInputElement} */ (byId("as-written"));
    this.photoOnly = /** @type {HTMLInputElement} */ (byId("photo-only"));
    /** @type {HTMLInputElement[]} */
    this.fields = [];
    /** @type {ArrayBuffer[]} */
    this.pages = [];
    /** Rotating starts from the original, so it costs no quality. @type {WeakMap<ArrayBuffer, { file: Blob, turns: number }>} */
    this.originals = new WeakMap();
    /** @type {Ballot | undefined} */
    this.ballot = undefined;
    /** The votes typed for each ballot. @type {Map<Ballot | undefined, string[]>} */
    this.votes = new Map();
    this.element.oninput = ({ target }) => {
      if (target === this.asWritten || (target instanceof HTMLInputElement && target.type === "file")) return;
      this.asWritten.checked = false;
      this.update();
      const draft = { station: this.station.value, unit: this.unit.value, figures: this.fields.map(({ value }) => value) };
      void act(() => writeValue("draft", draft));
    };
    this.element.onchange = ({ target }) => {
      if (!(target instanceof HTMLInputElement) || !target.files) return;
      const files = [...target.files];
      void act(() => this.addPhotos(files).finally(() => (target.value = "")));
    };
    this.element.onsubmit = (event) => {
      event.preventDefault();
      void act(async () => (await this.enqueue()) && onQueued());
    };
  }

  /** Shows the stored draft, or an empty form for the first own station that has no copy yet. */
  async load() {
    const sent = (await readCopies()).filter((copy) => copy.election === this.forms.election && copy.held !== "rehearsal").map((copy) => copy.station);
    const next = this.ownStations.find((station) => !sent.includes(station)) ?? this.ownStations[0];
    /** @type {Draft} */
    const draft = (await readValue("draft")) ?? { station: nameStation(this.forms, next), unit: "", figures: [] };
    this.pages = (await readValue("pages")) ?? [];
    this.station.value = draft.station;
    this.unit.value = draft.unit;
    this.asWritten.checked = this.photoOnly.checked = false;
    this.update();
    this.votes.clear();
    this.fields.forEach((field, index) => (field.value = draft.figures[index] ?? ""));
    this.update();
    this.showPages();
  }

  readFigures() {
    return this.fields.map(({ value }) => (/^\s*\d{1,9}\s*$/.test(value) ? Number(value) : NaN));
  }

  /** Shows the fields of the typed station, and the checks that the figures break. */
  update() {
    const station = findStation(this.forms, this.station.value);
    const ballot = this.forms.ballots.find(({ stations }) => stations.includes(station));
    const shown = ballot ?? this.ballot ?? this.forms.ballots[0];
    if (shown !== this.ballot) this.showFields(shown);
    const figures = /** @type {HTMLFieldSetElement} */ (byId("figures"));
    figures.hidden = figures.disabled = !ballot || this.photoOnly.checked;
    this.station.setCustomValidity(ballot ? "" : say("unknownStation"));
    const isForeign = this.ownStations.length > 0 && !this.ownStations.includes(station);
    const warning = !ballot ? say("unknownStation") : isForeign ? say("foreignStation") : "";
    byId("station-warning").textContent = this.station.value ? warning : "";
    const units = this.forms.units[station] ?? 1;
    this.unit.max = String(units);
    byId("units").hidden = this.unit.disabled = units === 1;
    const typed = this.readFigures();
    const remarks = figures.hidden ? [] : [...checkFigures(this.forms, typed), ...checkCeiling(this.forms, station, typed)];
    show("remarks", remarks.map((remark) => create("li", {}, remark)));
    byId("mismatch").hidden = this.asWritten.disabled = remarks.length === 0;
  }

  /**
   * Creates a ballot's fields. Correcting a station's number loses no figures, and gives no votes to other candidates.
   * @param {Ballot} ballot
   */
  showFields(ballot) {
    const values = this.fields.map(({ value }) => value);
    this.votes.set(this.ballot, values.splice(this.forms.lines.length));
    values.push(...(this.votes.get(ballot) ?? []));
    const labels = [...this.forms.lines, ...ballot.labels];
    this.ballot = ballot;
    this.fields = labels.map((_, index) => create("input", {
      id: `f${index}`, inputMode: "numeric", pattern: "\\s*[0-9]{1,9}\\s*", required: true, value: values[index] ?? "",
    }));
    show("figures", this.fields.map((field, index) =>
      create("div", { className: "figure" }, create("label", { htmlFor: field.id }, labels[index][LANGUAGE]), field)));
    this.fields[this.forms.lines.length]?.parentElement?.before(create("h3", {}, say("votes")));
  }

  showPages() {
    show("pages", this.pages.map((page, index) => {
      const remove = () => this.act(() => this.setPages(this.pages.filter((other) => other !== page)));
      const values = { number: index + 1 };
      return create("li", {}, create("img", { src: photoUrl(page), alt: say("page", values) }),
        create("button", { type: "button", className: "quiet rotate", onclick: () => this.act(() => this.rotatePage(page)) }, pictureText("rotate")),
        create("button", { type: "button", className: "quiet", onclick: remove }, say("removePage", values)));
    }));
    byId("photo-error").textContent = "";
  }

  /** @param {ArrayBuffer[]} pages */
  async setPages(pages) {
    await writeValue("pages", pages);
    this.pages = pages;
    this.showPages();
  }

  /** Returns the file to send for a picture, or says why there is none. @param {Blob} file @param {number} turns */
  async preparePage(file, turns) {
    byId("working").hidden = false;
    try {
      const page = await (await Pictures.prepare(file, { sideMax: SIDE_MAX, bytesMax: Number(this.element.dataset.bytesMax), turns })).arrayBuffer();
      this.originals.set(page, { file, turns });
      return page;
    } catch (error) {
      return void this.rejectPhoto(pictureText(/** @type {any} */ (error).code) || pictureText("unreadable"));
    } finally {
      byId("working").hidden = true;
    }
  }

  /** @param {ArrayBuffer} page */
  async rotatePage(page) {
    const { file, turns } = this.originals.get(page) ?? { file: new Blob([page]), turns: 0 };
    const turned = await this.preparePage(file, (turns + 1) % 4);
    if (turned) await this.setPages(this.pages.map((other) => (other === page ? turned : other)));
  }

  /** @param {File[]} files */
  async addPhotos(files) {
    const { pagesMax } = this.element.dataset;
    for (const file of files) {
      if (this.pages.length >= Number(pagesMax)) return this.rejectPhoto(say("tooManyPages", { count: pagesMax }));
      const page = await this.preparePage(file, 0);
      if (!page) return;
      const bytes = new Uint8Array(page);
      const isSame = (/** @type {ArrayBuffer} */ other) =>
        other.byteLength === bytes.length && new Uint8Array(other).every((byte, index) => byte === bytes[index]);
      if (!this.pages.some(isSame)) await this.setPages([...this.pages, page]);
    }
  }

  /** @param {string} text */
  rejectPhoto(text) {
    byId("photo-error").textContent = text;
    byId("photo-error").scrollIntoView({ block: "center" });
  }

  /** Moves the draft to the queue in one transaction. Returns whether it was complete. */
  async enqueue() {
    // After a double tap, the form is already empty.
    if (!this.element.checkValidity()) return false;
    if (this.pages.length === 0) {
      this.rejectPhoto(say("noPhoto"));
      return false;
    }
    /** @type {Copy} */
    const copy = {
      id: drawId(), election: this.forms.election, savedMs: Date.now(),
      station: findStation(this.forms, this.station.value), unit: this.unit.disabled ? 1 : Number(this.unit.value),
      figures: this.photoOnly.checked ? [] : this.readFigures(), pages: this.pages, state: "waiting",
    };
    await transact("readwrite", (values, copies) => {
      values.delete("draft");
      values.delete("pages");
      return copies.add(copy);
    });
    await this.load();
    return true;
  }

  /** Moves a refused copy back into the form. @param {Copy} copy */
  async reopen({ id, station, unit, figures, pages }) {
    if (this.pages.length > 0 && !confirm(say("replaceDraft"))) return;
    await transact("readwrite", (values, copies) => {
      values.put({ station: nameStation(this.forms, station), unit: String(unit), figures: figures.map(String) }, "draft");
      values.put(pages, "pages");
      return copies.delete(id);
    });
    await this.load();
    this.station.focus();
  }
}
