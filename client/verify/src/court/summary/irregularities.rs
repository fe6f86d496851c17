//! The summary's list of irregularities: open cases, voters admitted twice, and flagged or rejected records.

use super::{Section, abbreviate, absence, from_entries, from_ledger};
use crate::court::facts::{Facts, UnitCounts};
use crate::court::irregularities::{Finding, Irregularity};
use crate::court::record_kind_name;
use crate::evidence::Language;
use crate::report::notes::describe_note;
use crate::words::case_category_word;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::tally::ballots_counted_differently;
use tamga_ledger::verdict::{Flag, FlagKind};
use tamga_words::say;

const ENTRIES_LISTED_MAX: usize = 5;

/// The order of the list. The first sheet has room for only a few lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    OpenCase,
    AdmittedTwice,
    Flagged,
    Rejected,
    ClosedCase,
    /// It comes last because the sheet has a section about it.
    CountsDiffer,
}

/// Lists each kind of irregularity once, with its entries. A case is listed by its latest step.
pub(super) fn section(facts: &Facts<'_>, language: Language) -> Section {
    let mut groups: BTreeMap<(Rank, String), BTreeSet<u64>> = BTreeMap::new();
    let mut cases = BTreeSet::new();
    for one in facts.irregularities.iter().rev() {
        let is_superseded = matches!(one.finding, Finding::Case { opened_by, .. } if !cases.insert(opened_by));
        if !is_superseded {
            groups.entry(describe(facts, one, language)).or_default().insert(one.leaf);
        }
    }
    let mut differing = 0_u64;
    let mut protocols = BTreeSet::new();
    for (machine, hand) in facts.latest_counts().into_values().filter_map(UnitCounts::comparable) {
        let ballots = ballots_counted_differently(machine.counts(), hand.counts());
        differing = differing.saturating_add(ballots);
        protocols.extend((ballots > 0).then_some(hand.leaf));
    }
    if differing > 0 {
        let what = format!("{}: {differing}", language.say("Ballots counted differently"));
        groups.insert((Rank::CountsDiffer, what), protocols);
    }
    let line = |((_, what), leaves): ((Rank, String), BTreeSet<u64>)| {
        let entries = abbreviate(&Vec::from_iter(&leaves), ENTRIES_LISTED_MAX);
        from_entries(facts, say!(language, "{what}. Entries: {entries}.", what, entries), leaves)
    };
    let mut lines: Vec<String> = groups.into_iter().map(line).collect();
    if lines.is_empty() {
        lines.push(absence(facts, language));
    }
    Section { title: language.say("Irregularities"), lines, first_sheet_max: 5 }
}

fn describe(facts: &Facts<'_>, one: &Irregularity, language: Language) -> (Rank, String) {
    let kind = record_kind_name(one.kind, language);
    match one.finding {
        Finding::Case { category, state, .. } => {
            let category = case_category_word(category, language);
            let step = tamga_labels::case_state(state, language);
            match state.is_closed() {
                true => (Rank::ClosedCase, say!(language, "Closed case: {category}, {step}", category, step)),
                false => (Rank::OpenCase, say!(language, "Open case: {category}, {step}", category, step)),
            }
        }
        Finding::Flagged(code) => {
            let what = match FlagKind::from_number(code) {
                Some(known) => tamga_labels::flag_code(known, language).to_owned(),
                None => tamga_labels::flag(Flag { code, detail: 0 }, language),
            };
            let rank = if code == FlagKind::OfflineCollision as u16 { Rank::AdmittedTwice } else { Rank::Flagged };
            (rank, format!("{} ({kind})", what.trim_end_matches('.')))
        }
        Finding::Note(note) => (Rank::Flagged, from_ledger(&describe_note(facts.definition, note, language))),
        Finding::Rejected(refusal) => {
            let why = language.localize(refusal.text()).trim_end_matches('.');
            (Rank::Rejected, say!(language, "Rejected ({kind}): {why}", kind, why))
        }
    }
}
