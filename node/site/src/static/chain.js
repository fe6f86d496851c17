// @ts-check
// Follows a voter's ballot as far as the ledger can: the admission, the unit's protocol, and the total.
//
// This script proves every entry that it names, and judges nothing. Which protocol is in force, who got no ballot or a
// second one, and what the totals include are the server's word (ballot_chain.rs), and the text says so.
//
// A visitor's ballot is in a hidden cell. This script never learns, requests or shows that cell's constituency or size:
// it speaks of the whole unit, and asks for the same address for every voter of a station.
"use strict";
var Chain = (() => {
  const [IDENTIFICATION, PROTOCOL, SEAL] = [8, 12, 21];
  const [REFUSED, RESULTS_STAGE, VISITOR] = [2, 3, 1];
  /** The messages for ballots that an act concerns, by the server's word for them. @type {Record<string, string>} */
  const ACTS = {
    annulled: "chainAnnulled", "annulled-in-total": "chainAnnulledInTotal", "contest-annulled": "chainContestAnnulled",
    "some-contests-annulled": "chainSomeAnnulled", recount: "chainRecount",
  };
  /** The same for ballots whose chain lacks a link. @type {Record<string, string>} */
  const GAPS = { "no-protocol": "chainNoProtocol", blocked: "chainBlocked", unopened: "chainUnopened", unsealed: "chainUnsealed" };

  /** @typedef {{ node: any, note: { size: number }, leaf: number }} Admission */
  /** @typedef {{ station: number, unit: number }} Unit */

  /** @type {(numbers: number[]) => number} */
  const sum = (numbers) => numbers.reduce((total, number) => total + Number(number), 0);
  /** @type {(one: Unit, other: Unit) => boolean} */
  const isSame = (one, other) => one.station === other.station && one.unit === other.unit;
  /** @type {(entry: any) => Unit} */
  const unitOf = ({ scope }) => ({ station: Number(scope?.[1]), unit: Number(scope?.[2]) });

  /**
   * Returns a proven entry of this kind, or null if it is newer than the checkpoint.
   * @type {(admission: Admission, leaf: number, kind: number) => Promise<any>}
   */
  async function prove({ node, note }, leaf, kind) {
    if (leaf >= note.size) return null;
    const bytes = await node.entry(leaf, note.size);
    await Tamga.included(node, note, leaf, bytes);
    const entry = Tamga.parseEntry(bytes);
    if (entry.kind !== kind || entry.verdict === REFUSED) throw new Tamga.Fault("chainWrongEntry", String(leaf));
    return entry;
  }

  /**
   * Returns what the server says about a unit and its ballots.
   * @type {(admission: Admission, unit: Unit) => Promise<{ state: any, ballots: any }>}
   */
  async function ask({ node }, unit) {
    const bytes = await node.bytes(`api/v1/stations/${unit.station}`).catch((/** @type {any} */ error) => {
      throw error.status === 404 ? new Tamga.Fault("chainNeedsNode") : error;
    });
    const station = JSON.parse(Tamga.text(bytes));
    const isOwn = (/** @type {{ unit: Unit }} */ row) => isSame(row.unit, unit);
    const ballots = station.ballots?.find(isOwn);
    if (!ballots) throw new Tamga.Fault("chainNeedsNode");
    return { state: station.units.find(isOwn), ballots };
  }

  /**
   * Proves a unit's protocol, and compares its ballots with those issued. Returns false if it is not published yet.
   * @type {(report: any, admission: Admission, leaf: number, ballots: { unit: Unit, issued: number }) => Promise<boolean>}
   */
  async function proveCount(report, admission, leaf, { unit, issued }) {
    const protocol = await prove(admission, leaf, PROTOCOL);
    if (!protocol) return false;
    if (!isSame(unitOf(protocol), unit)) throw new Tamga.Fault("chainWrongEntry", String(leaf));
    report.assess(protocol);
    const [, , , , counts, cells] = Tamga.parseBody(protocol);
    const ballots = sum(counts) + sum(cells.map((/** @type {number[]} */ cell) => cell[1]));
    if (ballots === issued) report.good("chainBalanced", leaf, ballots);
    else if (ballots < issued) report.open("chainFewer", leaf, ballots, issued);
    else report.gap("chainMore", leaf, ballots, issued);
    return true;
  }

  /** Returns whether the Results seal is published. @type {(admission: Admission, leaf: number) => Promise<boolean>} */
  async function proveSeal(admission, leaf) {
    const entry = await prove(admission, leaf, SEAL);
    if (!entry) return false;
    const body = Tamga.parseBody(entry);
    const [stage] = Array.isArray(body[0]) ? body[0] : body;
    if (stage !== RESULTS_STAGE) throw new Tamga.Fault("chainWrongEntry", String(leaf));
    return true;
  }

  /**
   * Adds the three links to `report`, and stops at the first that is missing. `describe` words an entry's place and time.
   * @type {(report: any, admission: Admission, describe: (entry: any) => string[]) => Promise<void>}
   */
  async function follow(report, admission, describe) {
    const identification = await prove(admission, admission.leaf, IDENTIFICATION);
    if (!identification) throw new Tamga.Fault("chainWrongEntry", String(admission.leaf));
    report.good("chainAdmitted", admission.leaf, ...describe(identification));

    const { state, ballots } = await ask(admission, unitOf(identification));
    for (const { leaf, first_leaf } of state.collisions) {
      if (first_leaf !== admission.leaf) continue;
      const again = await prove(admission, leaf, IDENTIFICATION);
      if (!again) throw new Tamga.Fault("chainWrongEntry", String(leaf));
      report.warn("chainAdmittedAgain", leaf, ...describe(again));
    }
    if (state.voided.includes(admission.leaf)) return report.warn("chainVoided");

    const standing = Tamga.parseBody(identification)[0] === VISITOR ? ballots.visitors : ballots.local;
    if (standing in ACTS) return report.warn(ACTS[standing]);
    if (!state.hand || !(await proveCount(report, admission, state.hand.leaf, ballots))) return report.gap("chainNoProtocol");
    if (standing !== "counted") return report.gap(GAPS[standing] ?? "chainNeedsNode");
    return (await proveSeal(admission, ballots.seal)) ? report.good("chainCounted", ballots.seal) : report.gap("chainUnsealed");
  }

  return { follow };
})();
