// @ts-check
// Follows a voter's ballot as far as the ledger can: the admission, the unit's protocol, and the total.
//
// Every entry that is named has been proven. Which protocol is in force, how many voters got a ballot, and what the
// totals include are the server's word, and the text says so.
//
// A visitor's ballot is in a hidden cell. This script never learns, requests or shows that cell's constituency or size:
// it speaks of the whole unit, and asks for the same addresses for every voter of a station.
"use strict";
var Chain = (() => {
  const [IDENTIFICATION, PROTOCOL, SEAL] = [8, 12, 21];
  const [REFUSED, RESULTS_STAGE, VISITOR] = [2, 3, 1];
  /** The reasons for which a result lacks a unit's hidden ballots. */
  const UNOPENED = ["cell-unproven", "not-released", "not-releasable", "replaced-in-total", "remote-total-missing"];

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

  /** @type {(admission: Admission, path: string) => Promise<any>} */
  async function ask({ node }, path) {
    const bytes = await node.bytes(`api/v1/${path}`).catch((/** @type {any} */ error) => {
      throw error.status === 404 ? new Tamga.Fault("chainNeedsNode") : error;
    });
    return JSON.parse(Tamga.text(bytes));
  }

  /**
   * Returns whether a total may lack hidden ballots of this unit. A cause lists only its largest units.
   * @type {(results: any, unit: Unit) => boolean}
   */
  function mayLackHidden(results, unit) {
    /** @type {{ reason: string, unit_count: number, units: { unit: Unit }[] }[]} */
    const causes = results.certain.flatMap((/** @type {any} */ result) => result.bound.causes);
    const concerns = (/** @type {typeof causes[0]} */ { units, unit_count }) =>
      units.length === 0 || units.length < unit_count || units.some((one) => isSame(one.unit, unit));
    return results.certain.length === 0 || causes.some((cause) => UNOPENED.includes(cause.reason) && concerns(cause));
  }

  /**
   * Returns the entry of a Results seal that states today's result in every constituency, or null.
   * @type {(admission: Admission, results: any) => Promise<number | null>}
   */
  async function findSeal(admission, results) {
    /** @type {({ leaf: number, is_current: boolean } | undefined)[]} */
    const seals = results.results.constituencies.map((/** @type {any} */ row) => row.status?.seal);
    const leaf = seals[0]?.leaf;
    if (leaf === undefined || !seals.every((seal) => seal?.is_current)) return null;
    const entry = await prove(admission, leaf, SEAL);
    if (!entry) return null;
    const body = Tamga.parseBody(entry);
    const [stage] = Array.isArray(body[0]) ? body[0] : body;
    if (stage !== RESULTS_STAGE) throw new Tamga.Fault("chainWrongEntry", String(leaf));
    return leaf;
  }

  /**
   * Adds the three links to `report`, and stops at the first that is missing. `describe` words an entry's place and time.
   * @type {(report: any, admission: Admission, describe: (entry: any) => string[]) => Promise<void>}
   */
  async function follow(report, admission, describe) {
    const identification = await prove(admission, admission.leaf, IDENTIFICATION);
    if (!identification) throw new Tamga.Fault("chainWrongEntry", String(admission.leaf));
    report.good("chainAdmitted", admission.leaf, ...describe(identification));

    const unit = unitOf(identification);
    const station = await ask(admission, `stations/${unit.station}`);
    const results = await ask(admission, "results");
    const isOwn = (/** @type {{ unit: Unit }} */ row) => isSame(row.unit, unit);
    const state = station.units.find(isOwn);
    const protocol = state?.hand ? await prove(admission, state.hand.leaf, PROTOCOL) : null;
    if (!protocol) return report.gap("chainNoProtocol");
    if (!isSame(unitOf(protocol), unit)) throw new Tamga.Fault("chainWrongEntry", String(state.hand.leaf));
    report.assess(protocol);
    const [, , , , counts, cells] = Tamga.parseBody(protocol);
    const hidden = sum(cells.map((/** @type {number[]} */ cell) => cell[1]));
    const ballots = sum(counts) + hidden;
    const voters = state.identified_local + state.identified_remote - state.without_ballot;
    if (ballots === voters) report.good("chainBalanced", state.hand.leaf, ballots);
    else if (ballots < voters) report.open("chainFewer", state.hand.leaf, ballots, voters);
    else report.gap("chainMore", state.hand.leaf, ballots, voters);

    if (station.assessment?.find(isOwn)?.is_annulled) return report.gap("chainAnnulled");
    if (state.hand.blocked || station.details.find(isOwn)?.blocked) return report.gap("chainBlocked");
    const mayBeHidden = hidden > 0 && (counts.length === 0 || Tamga.parseBody(identification)[0] === VISITOR);
    if (mayBeHidden && mayLackHidden(results, unit)) return report.gap("chainUnopened");
    const seal = await findSeal(admission, results);
    return seal === null ? report.gap("chainUnsealed") : report.good("chainCounted", seal);
  }

  return { follow };
})();
