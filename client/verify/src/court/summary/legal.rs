//! The summary's headline, and its list of legal acts.

use super::{Headline, Section, absence, from_entries, from_ledger};
use crate::court::facts::Facts;
use crate::court::ledger::LedgerFindings;
use crate::report::is_single_office;
use std::cmp::Reverse;
use tamga_labels::abbreviate;
use tamga_labels::places::unit_code;
use tamga_labels::records::Describer;
use tamga_ledger::court::Subject;
use tamga_ledger::kinds::ActEffect;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::RecordedAct;
use tamga_words::{Language, say};

const UNITS_LISTED_MAX: usize = 6;

/// Returns the summary's headline, which says whether the vote at the station or in the constituency is annulled.
pub(super) fn headline(facts: &Facts<'_>, language: Language) -> Headline {
    let annulled = annulled_places(facts, language);
    let text = match (&annulled, facts.ledger) {
        (Some(place), Some(_)) => from_ledger(&say!(language, "The vote is annulled: {place}.", place)),
        (Some(place), None) => say!(
            language,
            "This file contains an act that annuls the vote: {place}. It cannot show whether that act is still in \
             force.",
            place
        ),
        (None, Some(_)) => from_ledger(language.say("No act in force annuls this vote.")),
        (None, None) => language.say("This file contains no act that annuls this vote.").to_owned(),
    };
    Headline { text, is_annulment: annulled.is_some() }
}

/// Describes where the vote has been annulled, naming the widest scope that applies: the constituency, the station or
/// individual units.
fn annulled_places(facts: &Facts<'_>, language: Language) -> Option<String> {
    for act in facts.standing_acts().filter(|act| act.act.effect == ActEffect::Annul) {
        match act.scope {
            Scope::Constituency(_) if is_single_office(facts.definition) => {
                return Some(language.say("the whole election").to_owned());
            }
            Scope::Constituency(number) => return Some(format!("{} {number}", language.say("constituency"))),
            _ => {}
        }
    }
    let is_annulled = |unit: &&UnitId| facts.latest_act(**unit, &ActEffect::Annul).is_some();
    let units: Vec<String> =
        facts.units.iter().filter(is_annulled).map(|unit| unit_code(facts.definition, *unit)).collect();
    let is_station_annulled = |number: u32| {
        let names_station =
            |act: &RecordedAct| act.act.effect == ActEffect::Annul && act.scope == Scope::Station(number);
        // The bundle may lack the part of the definition that lists the station's units.
        facts.standing_acts().any(names_station) || (!units.is_empty() && units.len() == facts.units.len())
    };
    match facts.subject {
        Subject::Station(number) if is_station_annulled(*number) => {
            Some(format!("{} {}", language.say("station"), facts.definition.station_code(*number)))
        }
        _ if units.is_empty() => None,
        _ => Some(format!("{} {}", language.say("unit"), abbreviate(&units, UNITS_LISTED_MAX, ", "))),
    }
}

/// Lists the legal acts: annulments in force first, then the rest. Within each group, acts about stations precede those
/// about constituencies, and newer acts come first.
pub(super) fn acts(facts: &Facts<'_>, language: Language) -> Section {
    let mut acts: Vec<&RecordedAct> = facts.acts.iter().collect();
    acts.sort_by_key(|act| {
        let is_set_aside = facts.ledger.is_some_and(|ledger| !ledger.acts_in_force.contains(&act.leaf));
        let is_annulment = act.act.effect == ActEffect::Annul;
        let is_general = matches!(act.scope, Scope::Constituency(_));
        (is_set_aside || !is_annulment, is_general, Reverse(act.leaf))
    });
    let describe = |act: &RecordedAct| {
        let what =
            Describer::new(facts.definition, language).with_acts(&facts.acts).describe_act(&act.act, act.scope).title;
        let entry = say!(language, "Entry {leaf}.", leaf = act.leaf);
        let text = from_entries(facts, format!("{what} {entry}"), [act.leaf]);
        match facts.ledger {
            Some(ledger) => format!("{text} {}", from_ledger(&status(act, ledger, language))),
            None => text,
        }
    };
    let mut lines: Vec<String> = acts.into_iter().map(describe).collect();
    if lines.is_empty() {
        lines.push(absence(facts, language));
    }
    // Stating both outcomes takes the space of two acts.
    let first_sheet_max = if states_both_outcomes(facts) { 2 } else { 4 };
    Section { title: language.say("Legal acts and their effect"), lines, first_sheet_max }
}

/// Returns whether the summary gives the outcome both with and without the records that only the commission signed.
pub(super) fn states_both_outcomes(facts: &Facts<'_>) -> bool {
    let contest = facts.ledger.and_then(|ledger| ledger.status.as_ref());
    contest.is_some_and(|contest| !contest.open.lone_records.is_empty())
}

/// Describes whether a legal act is in force and, if it is not, gives the reason.
fn status(act: &RecordedAct, ledger: &LedgerFindings, language: Language) -> String {
    if ledger.acts_in_force.contains(&act.leaf) {
        return language.say("In force.").to_owned();
    }
    let sets_aside =
        |later: &&RecordedAct| later.act.effect.about() == Some(&act.id) && ledger.acts_in_force.contains(&later.leaf);
    match ledger.acts.iter().rfind(sets_aside).map(|later| &later.act) {
        Some(later) if matches!(later.effect, ActEffect::Suspend { .. }) => {
            say!(language, "Not in force: suspended by act {number}.", number = later.number)
        }
        Some(later) => say!(language, "Not in force: cancelled by act {number}.", number = later.number),
        None if ledger.is_archived => language.say("Not in force: the election was archived first.").to_owned(),
        None => language.say("Not in force yet.").to_owned(),
    }
}
