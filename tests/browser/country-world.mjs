// @ts-check
// A small presidential election under rules version 4, ready for its stations to enrol. It has three nodes, a sealed roll, a
// registry and one district. No station has a key yet.
//
// The polls' regular closing time has already passed, and an act extends the voting at each station. Cancelling those acts ends
// the voting at once, so no test waits for a clock, and neither a slow voter nor a quick closing is flagged.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { found } from "./founding.mjs";

/** The name under which the election is pinned. */
export const ELECTION = "kg";
export const DISTRICT = 2;
export const CANDIDATES = ["Асанов Азамат", "Бекова Айгуль", "Исаков Данияр"];
export const STATIONS = [
  { number: 5001, title: "Сары-Таш, школа", scanner: false },
  { number: 5002, title: "Нура, клуб", scanner: false },
];
export const VOTERS_PER_STATION = 8;
const SURNAMES = ["Абдыкадыров", "Бейшенова", "Джумабаев", "Ибраимова", "Касымов", "Мамытова", "Орозбеков", "Сыдыкова"];
const TAG_KEYS = ["--registry-key", "registry.hex", "--commission-key", "commission.hex"];
const MINUTE_MS = 60000;

/**
 * Returns one of a station's voters. No real personal number begins with a 9.
 * @param {number} station @param {number} index from 0
 */
export const voter = (station, index) => ({
  number: String(90000000000000 + station * 1000000 + index),
  surname: SURNAMES[index % SURNAMES.length] ?? "",
});

/** Returns the date and the time of day in Bishkek. @param {number} timeMs */
function bishkek(timeMs) {
  const text = new Date(timeMs + 6 * 60 * MINUTE_MS).toISOString();
  return { day: text.slice(0, 10), time: text.slice(11, 16) };
}

/** @typedef {{ number: number, title: string, scanner: boolean }} Station */

/** @param {Station[]} stations */
function definition(stations) {
  const now = bishkek(Date.now());
  // The polls open at midnight, and must close later than that.
  const { day, time } = now.time === "00:00" ? bishkek(Date.now() - MINUTE_MS) : now;
  const candidates = CANDIDATES.map((name, index) =>
    `{ position = ${index + 1}, name = { ky = "${name}", ru = "${name}" }, sex = "${index === 1 ? "woman" : "man"}", registration = ${index + 1} }`);
  return `forms = ["kg-president-rehearsal"]
rehearsal = true
origin = "rehearsal.country.example"
title = { ky = "Машыгуу: Президентти шайлоо", ru = "Учения: выборы Президента", en = "Rehearsal: election of the President" }
day = ${day}
utc_offset = "+06:00"
opens = "00:00"
closes = "${time}"
official_hours = ["${time}"]
embargo = ${day}T${time}:00+06:00
[decree]
number = "example"
date = "2026-01-01"
text = "A decision that exists in this example only."
[rules]
version = 6
member_quorum = 3
majority = true
same_sex_max = 0
ballot_design = "example"
cell_papers_min = 3
attestation_validity_s = 600
offline_identifications_max = 100
checkpoint_interval_ms = 100
retention_months = 6
[law]
visitors = "everybody"
visitor_counts = "joined"
counts_wait_for = "own-station"
majority_base = "line 4"
share_base = "line 4"
turnout_base = "line 4"
deadlines = { result = "20 days", publication = "14 days", complaint_filing = "none", complaint_decision = "3 days" }
[[constituency]]
number = 1
seats = 1
title = { ky = "Кыргыз Республикасы", ru = "Кыргызская Республика", en = "Kyrgyz Republic" }
candidate = [${candidates.join(", ")}]
[[territory]]
number = 1
title = { ky = "Ош облусу", ru = "Ошская область", en = "Osh region" }
[[territory]]
number = ${DISTRICT}
region = 1
title = { ky = "Алай району", ru = "Алайский район", en = "Alay district" }
${stations.map(({ number, title, scanner }) => `[[stations]]
number = ${number}
kind = "ordinary"
constituency = 1
territory = ${DISTRICT}
title = "${title}"
scanner = ${scanner}
`).join("")}`;
}

/**
 * Starts the election. All paths in the result are relative to its `folder`, where `run` and `serving` start programs.
 * @param {string} tamga @param {string} tamgaNode
 * @param {{ stations?: Station[], districtPassphrase?: string, isRollOpen?: boolean, edit?: (definition: string) => string }} [options]
 *   `edit` changes the text of the definition. Without a passphrase, no key is encrypted. `isRollOpen` leaves the
 *   Roll seal to the caller.
 */
export async function country(tamga, tamgaNode, options = {}) {
  const stations = options.stations ?? STATIONS;
  const founded = await found(tamga, tamgaNode, options.edit?.(definition(stations)) ?? definition(stations));
  const { folder, id, ports, commission, run, serving } = founded;
  const nodeUrls = [1, 2, 3].map((node) => `https://127.0.0.1:${ports.get(`800${node}`)}`);
  await run(tamga, "trust", "add", ELECTION, id, ...nodeUrls);
  /** The record key of each signer. */
  const keys = { cec: commission, university: "university/organisation/record.key", observers: "observers/organisation/record.key", district: "district/record.key" };
  /** Drafts, signs and submits a record. @param {string[]} words @param {string[]} signers */
  const submit = async (words, ...signers) => JSON.parse(await run(tamga, "--json", "record", "draft", ...words, "--yes", "--out", "draft.cbor", "--submit-with", ...signers));

  await run(tamga, "key", "new", "--clear", "--class", "registry", "--out", "registry");
  const { districtPassphrase } = options;
  if (districtPassphrase) founded.env.TAMGA_PASSPHRASE = districtPassphrase;
  await run(tamga, "key", "new", ...(districtPassphrase ? [] : ["--clear"]), "--class", "territorial", "--territory", String(DISTRICT), "--out", "district");
  delete founded.env.TAMGA_PASSPHRASE;
  await submit(["keys", ELECTION, "registry.request", "district.request", "--by", "cec", "--by", "university"], keys.cec, keys.university);

  const rows = stations.flatMap(({ number }) => [...Array(VOTERS_PER_STATION).keys()].map((index) => {
    const one = voter(number, index);
    return `${one.number},${number},${one.surname} А. Б.`;
  }));
  writeFileSync(join(folder, "voters.csv"), ["pin,station,name", ...rows, ""].join("\n"));
  await run(tamga, "roll", "import", "voters.csv", "--definition", "founding/election", "--pin-column", "pin", "--station-column", "station", "--new-keys", ...TAG_KEYS, "--out", "roll.tamga");
  await run(tamga, "roll", "submit", "roll.tamga", ELECTION, "--key", "registry/record.key", "--records", "roll.records");

  await founded.appointHolders();
  if (!options.isRollOpen) await submit(["seal", "roll", ELECTION], keys.cec);

  writeFileSync(join(folder, "act.pdf"), "An act that exists in this example only.");
  const later = bishkek(Date.now() + 120 * MINUTE_MS);
  /** @param {string} number */
  const act = (number) => ["--number", number, "--date", later.day, "--issuer", "central", "--final", "--document", "act.pdf"];
  /** The acts that extend the voting, numbered "П-" and the station's number. @type {string[]} */
  const extensions = [];
  for (const { number } of stations) {
    const words = ["act", "extend", `${later.day} ${later.time}`, ELECTION, "--station", String(number), ...act(`П-${number}`)];
    extensions.push((await submit(words, keys.cec)).record);
  }

  return {
    ...founded,
    stations,
    nodeUrls,
    keys,
    submit,
    /**
     * Starts the registry's service. Returns its `HOST:PORT#KEY`, or the signed value for the enrolment service.
     * @returns {Promise<string>}
     */
    async startRegistry({ isSigned = false } = {}) {
      const words = ["registry", "serve", "roll.tamga", ELECTION, ...TAG_KEYS, "--key", "registry/record.key", "--folder", "registry-tls", "--voters", "voters.csv"];
      const { said } = await serving(...words);
      return isSigned ? said.enrolment : said.registry;
    },
    /** Cancels the extensions with commands. From then on, closing the polls is on time and counts may be shown. */
    async endVoting() {
      for (const [index, record] of extensions.entries()) await submit(["act", "cancel", record, ELECTION, ...act(`О-${index + 1}`)], keys.cec);
    },
    /** Returns every rejected or flagged record, by group. It is empty in an election where nothing went wrong. */
    async irregularities() {
      return /** @type {unknown[]} */ (JSON.parse(await run(tamga, "--json", "anomalies", ELECTION)).anomalies.groups);
    },
  };
}
