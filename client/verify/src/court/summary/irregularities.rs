//! The summary's list of irregularities: open cases, voters admitted twice, and flagged or rejected records.

use super::{Section, absence, from_entries, from_ledger};
use crate::court::facts::Facts;
use crate::court::irregularities::{Finding, Irregularity};
use crate::court::kind_name;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::abbreviate;
use tamga_labels::assessment::terms;
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::{Flag, FlagCode};
use tamga_words::{Language, say};

const ENTRIES_LISTED_MAX: usize = 5;

/// The order of the list. The first sheet has room for only a few lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    OpenCase,
    AdmittedTwice,
    Flagged,
    Rejected,
    ClosedCase,
    Resolved,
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
    let line = |((_, what), leaves): ((Rank, String), BTreeSet<u64>)| {
        let entries = abbreviate(&leaves, ENTRIES_LISTED_MAX, ", ");
        from_entries(facts, say!(language, "{what}. Entries: {entries}.", what, entries), leaves)
    };
    let mut lines = describe_units(facts, language);
    lines.extend(groups.into_iter().map(line));
    match facts.ledger {
        Some(_) if lines.is_empty() => lines.push(absence(facts, language)),
        Some(_) => {}
        None => lines.push(say!(
            language,
            "This list only has flags, rejections and cases. To weigh the figures too, add --ledger ADDRESS to tamga \
             verify."
        )),
    }
    Section { title: language.say("Irregularities"), lines, first_sheet_max: 5 }
}

/// Describes the units that need a second look, largest difference first.
fn describe_units(facts: &Facts<'_>, language: Language) -> Vec<String> {
    let all = facts.ledger.into_iter().flat_map(|ledger| &ledger.units);
    let mut units: Vec<_> = all.filter(|unit| unit.needs_attention).collect();
    units.sort_by_key(|unit| Reverse(unit.difference));
    let wording = facts.format_evidence(language);
    units.into_iter().map(|unit| from_ledger(&wording.summarise_unit(unit))).collect()
}

fn describe(facts: &Facts<'_>, one: &Irregularity, language: Language) -> (Rank, String) {
    let kind = kind_name(one.kind, language);
    match one.finding {
        Finding::Case { category, state, .. } => {
            let category = tamga_labels::case_category(category, language);
            let step = tamga_labels::case_state(state, language);
            match state.is_closed() {
                true => (Rank::ClosedCase, say!(language, "Closed case: {category}, {step}", category, step)),
                false => (Rank::OpenCase, say!(language, "Open case: {category}, {step}", category, step)),
            }
        }
        Finding::Flagged(code) => {
            let what = match FlagCode::from_number(code) {
                Some(known) => tamga_labels::flag_code(known, language).to_owned(),
                None => tamga_labels::flag(Flag { code, detail: 0 }, language),
            };
            let rank = if code == FlagCode::OfflineCollision as u16 { Rank::AdmittedTwice } else { Rank::Flagged };
            let text = format!("{} ({kind})", what.trim_end_matches('.'));
            let unit = facts.ledger.and_then(|ledger| match one.scope {
                Scope::Unit(unit) => ledger.unit(unit),
                _ => None,
            });
            match unit.and_then(|unit| unit.explained_flags.iter().find(|flag| flag.code == code)) {
                Some(flag) => (Rank::Resolved, from_ledger(&format!("{text}: {}", terms::resolution(flag, language)))),
                None => (rank, text),
            }
        }
        Finding::Rejected(refusal) => {
            let why = language.say(refusal.text()).trim_end_matches('.');
            (Rank::Rejected, say!(language, "Rejected ({kind}): {why}", kind, why))
        }
    }
}
