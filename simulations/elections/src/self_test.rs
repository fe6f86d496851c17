//! Tests the simulator itself: its stories must reach every listed event, and find every planted bug.

use crate::invariants::Symptom;
use crate::search::{Coverage, Rules, play_seed};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::record::Kind;

/// The bugs that are planted in the rules, the tally, the assessment and the importer, each with the newest rules
/// version in which it does harm.
pub const BUGS: [(&str, u32); 28] = [
    ("annulled-cell-stays", 6),
    ("annulment-spares-box", 6),
    ("confirmation-survives", 6),
    ("corrected-cell-unnoticed", 6),
    ("correction-released-alone", 6),
    ("gained-ballots-untested", 6),
    ("half-is-a-majority", 6),
    ("known-cells-conceal", 6),
    ("lead-equal-to-bound", 6),
    ("no-total-ever-opens", 6),
    ("older-printout-wins", 6),
    ("one-late-cell-released", 6),
    ("quota-ignores-seats", 6),
    // Since version 6, a replacement must name the recount order, which gives it the highest rank.
    ("rank-ignored", 5),
    ("recount-order-ignored", 6),
    ("remainder-untested", 6),
    ("sample-ignored", 6),
    ("answer-dated-by-arrival", 6),
    ("copies-ordered-by-arrival", 6),
    ("copy-withdraws-everything", 6),
    ("overtaken-archive-accepted", 6),
    ("seal-closes-unseen-acts", 6),
    ("lone-act-settles", 6),
    ("lone-act-ends-dispute", 6),
    ("own-count-confirms", 6),
    ("own-doubt-withdrawn", 6),
    ("waiting-scanner-forgotten", 6),
    ("scanner-difference-unstated", 6),
];

/// Returns the first of `seeds` that fails with the bug and passes without it, together with its symptom.
pub fn find_bug((name, version): (&'static str, u32), seeds: impl IntoIterator<Item = u64>) -> Option<(u64, Symptom)> {
    let faulty = Rules { bug: Some(name), ..Rules::new(version) };
    seeds.into_iter().find_map(|seed| {
        let symptom = play_seed(&faulty, seed).0.first()?.symptom;
        play_seed(&Rules::new(version), seed).0.is_empty().then_some((seed, symptom))
    })
}

/// The number of seeds from which a run must reach every event. Shorter runs are for replaying failures.
pub const FULL_RUN_SEEDS: u64 = 300;

/// The events that official elections must reach: the first rules version that has them, a heading, and their names.
const EVENTS: &[(u32, &str, &[&str])] = &[
    (4, "outcomes before the remedy", &["elected", "second-round", "undecided"]),
    (4, "open before the remedy", &["recount-awaited", "annulled-in-total", "replaced-in-total"]),
    (4, "true outcomes", &["settled", "disputed"]),
    (4, "wrong outcomes", &["disputed", "refuted"]),
    (4, "paper audits", &["confirmed"]),
    (4, "transcriptions", &["true", "faulty"]),
    (4, "printouts", &["accepted", "rejected"]),
    (4, "summary tables", &["true", "withheld"]),
    (4, "scans", &["public", "withheld"]),
    (5, "audit counts", &["with a slip", "second"]),
    (5, "copies of a room and its box", &["shown", "withheld"]),
    (5, "opened totals", &["first", "second"]),
    (5, "remedy", &["reached the lawful outcome", "undecided to keep hidden cells secret"]),
    (5, "settled", &["three seats"]),
    (6, "settled", &["second round", "station without a roll"]),
    (6, "opened totals", &["ordered", "ordered third"]),
    (6, "recounts", &["set aside or reinstated"]),
    (6, "late admissions", &["confirmed"]),
    (6, "machine protocols", &["first", "corrected"]),
    (6, "remote totals", &["first", "corrected", "confirmed"]),
    (6, "held records", &["confirmation", "copy", "copy in two parts"]),
    (6, "lone organisations", &["1", "2", "3", "4"]),
    (6, "lone acts", &["harmless", "open", "endorsed"]),
    (6, "records submitted late", &["act", "copy", "endorsement", "export", "seal"]),
    (6, "overtaken seals", &["turned away", "let in by a dishonest node"]),
    (6, "acts behind the Archive seal", &["endorsed", "rejected"]),
    (6, "orders of exports", &["scanners first", "a waiting row is filed"]),
    (6, "withheld scanners", &["reported to differ"]),
    (6, "second counts", &["confirm the winner"]),
    (6, "remedy", &["archived a certified result"]),
    (6, "published outcomes", &["allocated", "adopted", "rejected", "elected", "second-round"]),
    (6, "true published outcomes", &["settled", "disputed"]),
    (6, "wrong published outcomes", &["disputed"]),
    (6, "settled by counting rule", &["none", "plurality", "majority", "reserved-seats", "referendum", "closed-lists"]),
    (6, "exports", &["waiting row", "waiting total", "unknown station", "complete list", "by a daily key"]),
    (6, "settled with a cap", &["all seats taken", "vacant seat"]),
];

const PARALLEL_EVENTS: &[(u32, &str, &[&str])] = &[
    (5, "outcomes before the remedy", &["elected"]),
    (5, "copies", &["disputed", "above-ceiling", "without-counts"]),
    (5, "official figures", &["shown", "withheld"]),
    (5, "samples", &["revealed"]),
];

impl Coverage {
    /// Returns the listed events that never occurred, and the kinds of record that the newest rules never accepted. The
    /// invariants say nothing about those.
    #[must_use]
    pub fn list_missing_events(&self, version: u32, is_parallel: bool) -> Vec<String> {
        let events = if is_parallel { PARALLEL_EVENTS } else { EVENTS };
        let events = events.iter().filter(|(since, ..)| *since <= version);
        let events = events.flat_map(|(_, heading, names)| names.iter().map(|name| (*heading, (*name).to_owned())));
        // The newest rules take every kind. Official figures occur only in parallel counts.
        let is_due = |kind: &&Kind| version == RULES_VERSION && is_parallel == (**kind == Kind::OfficialFigures);
        let kinds = Kind::ALL.iter().filter(is_due).map(|kind| ("accepted records", format!("{kind:?}")));
        let missing = events
            .chain(kinds)
            .filter(|(heading, name)| self.0.get(heading).is_none_or(|counts| !counts.contains_key(name)));
        missing.map(|(heading, name)| format!("{heading}: {name}")).collect()
    }
}
