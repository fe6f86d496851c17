//! The summary's account of the counts: machine against hand, corrections and recounts.

use super::{Section, absence, from_entries, from_ledger};
use crate::court::facts::{AuditFinding, CountEntry, Facts, UnitCounts};
use crate::report::sheet::local_time;
use crate::report::{FigureChange, ProtocolFigure, changes, correction_reason_word};
use std::cmp::Reverse;
use tamga_labels::abbreviate;
use tamga_labels::assessment::table::{AccountTable, FigureColumn};
use tamga_labels::assessment::{MachineDifference, terms};
use tamga_labels::places::{unit_code, unit_title};
use tamga_labels::publication;
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::Source;
use tamga_ledger::kinds::{ActEffect, ProtocolBasis};
use tamga_paper_audit::words;
use tamga_words::{Language, say};

/// The number of ballot positions that get their own row on the first page of a court report. The remaining positions
/// are combined into one row.
pub(super) const POSITIONS_MAX: usize = 9;
const CHANGES_LISTED_MAX: usize = 4;
const UNITS_LISTED_MAX: usize = 4;

/// Sums the counts of the units that have both a machine and a hand count. If no unit has both, sums only the public
/// hand counts.
pub(super) fn table<'a>(facts: &Facts<'a>, language: Language) -> Option<AccountTable<'a>> {
    let constituency = facts.constituency()?;
    let latest = facts.latest_counts();
    let (machine, mut hand): (Vec<&CountEntry>, Vec<&CountEntry>) =
        latest.values().filter_map(|unit| unit.comparable()).unzip();
    if hand.is_empty() {
        hand = latest.values().filter_map(|unit| unit.hand).filter(|entry| !entry.counts().is_empty()).collect();
    }
    if hand.is_empty() || hand.iter().any(|entry| entry.counts().len() != constituency.positions()) {
        return None;
    }
    let column = |source: Source, entries: &[&CountEntry]| {
        let sum =
            |at: usize| entries.iter().filter_map(|one| one.counts().get(at).copied()).fold(0, u64::saturating_add);
        let counts: Vec<u64> = (0..constituency.positions()).map(sum).collect();
        (!entries.is_empty()).then(|| FigureColumn::new(terms::source(source, language), &counts))
    };
    let columns = column(Source::Scanner, &machine).into_iter().chain(column(Source::Protocol, &hand)).collect();
    let mut table = AccountTable::new(facts.format_evidence(language), constituency.number, columns);
    let units: Vec<String> = hand.iter().map(|entry| unit_code(facts.definition, entry.unit)).collect();
    let caption =
        say!(language, "Latest public counts of unit {units}", units = abbreviate(&units, UNITS_LISTED_MAX, ", "));
    let leaves = machine.iter().chain(&hand).map(|entry| entry.leaf);
    table.caption = Some(from_entries(facts, caption, leaves));
    table.positions_max = POSITIONS_MAX;
    Some(table)
}

/// Compares each unit's machine and hand counts. The largest differences come first, because a table of totals can hide
/// them.
pub(super) fn comparison(facts: &Facts<'_>, language: Language) -> Section {
    let mut lines: Vec<(u64, String)> = Vec::new();
    // A commission need not publish scanner counts, so their absence is stated once and not for each station.
    let is_hand_only =
        !facts.definition.has_roll() && facts.counts.iter().all(|entry| entry.basis() != Some(ProtocolBasis::Machine));
    if is_hand_only {
        lines.push((
            0,
            format!("{} {}", language.say("Public machine count:"), absence(facts, language).to_lowercase()),
        ));
    }
    for (unit, counts) in facts.latest_counts() {
        let is_blocked = facts.ledger.is_some_and(|ledger| ledger.blocked.contains(&unit));
        if is_hand_only && !is_blocked && counts.hand.is_some_and(|hand| !hand.counts().is_empty()) {
            continue;
        }
        if let Some(leaf) = facts.unused.get(&unit).filter(|_| counts.hand.is_none()) {
            let text = format!(
                "{}: {}.",
                unit_title(facts.definition, unit, language),
                language.say("was not used and has no ballots")
            );
            lines.push((0, from_entries(facts, text, [*leaf])));
            continue;
        }
        let (weight, mut text) = compare(facts, counts, language);
        let difference = facts.ledger.and_then(|ledger| MachineDifference::from_unit(ledger.unit(unit)?));
        if let Some(leaf) = difference.and_then(|difference| difference.answered_by) {
            text += &from_ledger(&format!(" ({})", terms::cite_resolution(leaf, leaf, language)));
        }
        if !facts.definition.has_roll() && counts.hand.is_some_and(|hand| hand.counts().is_empty()) {
            text += &format!(" {}", publication::explain_withheld(language));
        }
        if is_blocked {
            let blocked = language.say("The hand protocol fails a check and is left out of the result.");
            text += &format!(" {}", from_ledger(blocked));
        }
        if facts.ledger.is_some_and(|ledger| ledger.needlessly_hidden.contains(&unit)) {
            let hidden = format!("{}.", tamga_words::results::reason("counts-hidden", language));
            text += &format!(" {}", from_ledger(&hidden));
        }
        if let Some(hold) = facts.ledger.and_then(|ledger| ledger.scanner_holds.get(&unit)) {
            text += &format!(" {}", from_ledger(hold.describe(language)));
        }
        lines.push((weight, format!("{}. {text}", unit_title(facts.definition, unit, language))));
    }
    lines.sort_by_key(|(weight, _)| Reverse(*weight));
    let lines = lines.into_iter().map(|(_, line)| line).collect();
    Section { title: language.say("Machine and hand counts"), lines, first_sheet_max: 2 }
}

/// Compares a unit's machine count with its hand count. Returns the number of ballots counted differently, and a
/// one-sentence summary.
fn compare(facts: &Facts<'_>, counts: UnitCounts<'_>, language: Language) -> (u64, String) {
    if let Some((machine, hand)) = counts.comparable() {
        let votes = tamga_ledger::tally::ballots_counted_differently(machine.counts(), hand.counts());
        let machine = machine.leaf;
        let hand = hand.leaf;
        let text = match votes {
            0 => say!(language, "The counts agree (entries {machine} and {hand}).", machine, hand),
            _ => say!(
                language,
                "The counts differ (entries {machine} and {hand}). Ballots counted differently: {votes}.",
                machine,
                hand,
                votes
            ),
        };
        return (votes, from_entries(facts, text, [machine, hand]));
    }
    let text = match counts.hand {
        None => format!("{} {}", language.say("Hand protocol:"), absence(facts, language).to_lowercase()),
        Some(hand) if hand.counts().is_empty() => {
            let text =
                say!(language, "The hand protocol (entry {leaf}) shows no votes by candidate.", leaf = hand.leaf);
            from_entries(facts, text, [hand.leaf])
        }
        Some(_) => format!("{} {}", language.say("Public machine count:"), absence(facts, language).to_lowercase()),
    };
    (0, text)
}

/// Lists the protocols that replace an earlier one, other than recounts, with the newest first.
pub(super) fn corrections(facts: &Facts<'_>, language: Language) -> Section {
    let is_correction = |entry: &&CountEntry| entry.is_replacement() && entry.basis() != Some(ProtocolBasis::Recount);
    let entries = facts.counts.iter().rev().filter(is_correction);
    let lines = entries.filter_map(|entry| describe_protocol(facts, entry, language)).collect();
    section_or_absence(facts, language.say_as("court", "Corrections"), lines, language)
}

/// Lists the pending recounts, followed by the paper audit's counts, the completed recounts and the audit's state.
pub(super) fn recounts(facts: &Facts<'_>, language: Language) -> Section {
    let mut lines = Vec::new();
    for (unit, counts) in facts.latest_counts() {
        let Some(order) = facts.latest_act(unit, &ActEffect::Recount) else { continue };
        if counts.hand.is_none_or(|hand| hand.leaf < order.leaf) {
            let text = say!(language, "Act {number} orders a recount. Its protocol:", number = order.act.number);
            lines.push(format!(
                "{}. {text} {}",
                unit_title(facts.definition, unit, language),
                absence(facts, language).to_lowercase()
            ));
        }
    }
    lines.extend(facts.counts.iter().rev().filter_map(|entry| describe_audit_count(facts, entry, language)));
    let made = facts.counts.iter().rev().filter(|entry| entry.basis() == Some(ProtocolBasis::Recount));
    lines.extend(made.filter_map(|entry| describe_protocol(facts, entry, language)));
    let mut section = section_or_absence(facts, language.say_as("court", "Recounts"), lines, language);
    section.lines.extend(describe_audit(facts, language));
    section
}

/// Says how far the paper audit of the subject's constituency has come, and what the whole audit covers.
fn describe_audit(facts: &Facts<'_>, language: Language) -> Option<String> {
    let status = facts.ledger?.paper_audit.as_ref()?;
    let own = facts.constituency().map(|constituency| constituency.number);
    let state = match status.constituencies.iter().find(|audit| Some(audit.constituency) == own) {
        Some(audit) => {
            let risk = words::risk(language, audit.risk_ppm);
            format!("{}. {}: {risk}", words::constituency_headline(language, audit), language.say("Risk"))
        }
        None => language.say("Not audited").to_owned(),
    };
    Some(from_ledger(&format!("{}: {state}. {}", language.say("Paper audit"), words::coverage(language, status))))
}

fn describe_audit_count(facts: &Facts<'_>, entry: &CountEntry, language: Language) -> Option<String> {
    let finding = match entry.audit_finding()? {
        AuditFinding::Agrees => language.say("the ballots agree with the audited protocol"),
        AuditFinding::Differs => language.say("the ballots differ from the audited protocol"),
        AuditFinding::Unusable => language.say("ballots were missing or their seals were broken"),
    };
    let CountEntry { unit, leaf, .. } = entry;
    let mut text = say!(
        language,
        "Unit {unit}, paper audit (entry {leaf}): {finding}. This count replaces no protocol.",
        unit = unit_code(facts.definition, *unit),
        leaf,
        finding
    );
    if let Some(piles) = entry.audited_piles().filter(|_| facts.definition.constituencies().len() != 1) {
        let numbers = piles.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
        text = format!("{text} {}", say!(language, "Constituencies whose ballots were counted: {numbers}.", numbers));
    }
    Some(from_entries(facts, text, [*leaf]))
}

fn section_or_absence(facts: &Facts<'_>, title: &'static str, mut lines: Vec<String>, language: Language) -> Section {
    if lines.is_empty() {
        lines.push(absence(facts, language));
    }
    Section { title, lines, first_sheet_max: if super::legal::states_both_outcomes(facts) { 1 } else { 2 } }
}

/// Describes a correction or a recount: when it was recorded, why, and which figures it changed.
fn describe_protocol(facts: &Facts<'_>, entry: &CountEntry, language: Language) -> Option<String> {
    let protocol = entry.protocol()?;
    let basis = tamga_labels::protocol(entry.basis()?, language);
    let CountEntry { unit, leaf, time_ms, .. } = entry;
    let unit = unit_code(facts.definition, *unit);
    let what = say!(
        language,
        "Unit {unit}, {basis}: entry {leaf} of {time}.",
        unit,
        basis,
        leaf,
        time = local_time(Zone::new(facts.definition), *time_ms)
    );
    let mut sentences = vec![what];
    if entry.basis() != Some(ProtocolBasis::Recount) {
        let reason = correction_reason_word(protocol.explanation, language);
        sentences.push(say!(language, "Stated reason: {reason}.", reason));
    }
    let replaced = facts.replaced(entry);
    if let Some(earlier) = replaced {
        let mut changed = changes(earlier.protocol()?, protocol);
        changed.sort_by_key(|change| !matches!(change.figure, ProtocolFigure::Position(_)));
        let changed: Vec<String> = changed.iter().map(|change| describe_change(facts, change, language)).collect();
        let changes = abbreviate(&changed, CHANGES_LISTED_MAX, ", ");
        sentences.push(match changed.is_empty() {
            true => say!(language, "It replaces entry {leaf} and changes no public figure.", leaf = earlier.leaf),
            false => say!(language, "It replaces entry {leaf}: {changes}.", leaf = earlier.leaf, changes),
        });
    } else if entry.is_replacement() {
        sentences.push(language.say("The protocol that it replaces is not in this file.").to_owned());
    }
    if facts.is_set_aside(entry) {
        sentences.push(terms::recount_set_aside(language).to_owned());
        return Some(from_ledger(&sentences.join(" ")));
    }
    let leaves = replaced.into_iter().chain([entry]).map(|entry| entry.leaf);
    Some(from_entries(facts, sentences.join(" "), leaves))
}

fn describe_change(facts: &Facts<'_>, change: &FigureChange, language: Language) -> String {
    let label = change.figure.label(facts.definition, facts.constituency().map_or(0, |known| known.number), language);
    let figure = |value: Option<u64>| value.map_or_else(|| "–".to_owned(), |value| value.to_string());
    format!("{label} {}\u{a0}→\u{a0}{}", figure(change.before), figure(change.after))
}
