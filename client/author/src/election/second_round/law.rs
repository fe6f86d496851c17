//! Writes what a second round keeps of a version 4 definition: its legal choices and territories.

use super::write::{quoted, title};
use crate::election::law_values::{choice_key, format_base, format_duration, format_fraction, value_name};
use std::fmt::Write as _;
use tamga_ledger::definition::{AgainstAllOption, Choice, Confirmation, Definition, LegalChoices, Territory};
use tamga_ledger::forms::Comparator;
use tamga_ledger::kinds::{Code, Form, Relation, Station, Term};

/// Writes `[law]` and `[law.sources]`.
pub(super) fn write_law(text: &mut String, choices: &LegalChoices) {
    let values = [
        (choice_key(Choice::Visitors), value_name(&choices.visitors)),
        (choice_key(Choice::VisitorCounts), value_name(&choices.visitor_counts)),
        (choice_key(Choice::Embargo), value_name(&choices.embargo)),
        (choice_key(Choice::MajorityBase), format_base(&choices.majority_base)),
        // The first round needed a majority, so its shares had the majority's base.
        (choice_key(Choice::ShareBase), format_base(&choices.majority_base)),
        (choice_key(Choice::TurnoutBase), format_base(&choices.turnout_base)),
        (choice_key(Choice::AgainstAll), value_name(&choices.against_all)),
        (choice_key(Choice::CancelledVotes), format_fraction(choices.cancelled_limit())),
        ("struck_votes", value_name(&choices.cancelled.struck_votes)),
        (choice_key(Choice::Ties), value_name(&choices.ties)),
        (choice_key(Choice::OneSex), value_name(&choices.one_sex)),
        ("closing_grace", format_duration(choices.closing_grace_ms)),
    ];
    text.push_str("[law]\n");
    for (key, value) in values {
        let _ = writeln!(text, "{key} = {}", quoted(&value));
    }
    let _ = writeln!(text, "wrong_ballots_max = {}", choices.wrong_ballots_max);
    let rule = choices.second_round;
    let _ = writeln!(
        text,
        "second_round = {{ candidates = {}, winning_rule = \"{}\", against_all = \"{}\" }}",
        rule.candidates,
        value_name(&rule.winning_rule),
        value_name(&rule.against_all)
    );
    let deadlines = choices.deadlines;
    let _ = writeln!(
        text,
        "deadlines = {{ result = \"{}\", publication = \"{}\", complaint_filing = \"{}\", \
         complaint_decision = \"{}\" }}",
        format_duration(deadlines.result_ms),
        format_duration(deadlines.publication_ms),
        format_duration(deadlines.complaint_filing_ms),
        format_duration(deadlines.complaint_decision_ms)
    );
    text.push_str("\n[law.sources]\n");
    for source in &choices.sources {
        let _ = writeln!(
            text,
            "{} = {{ article = {}, source = {}, confirmed = {} }}",
            choice_key(source.choice),
            quoted(&source.article),
            quoted(&source.source),
            source.confirmation == Confirmation::Confirmed
        );
    }
    text.push('\n');
}

/// Returns the second round's protocol forms. If the second round's ballot has no "against all" option, each form gains
/// the hard relation `@against_all = 0`, so that a protocol with such votes is blocked until it is corrected.
pub(super) fn forms(definition: &Definition) -> Vec<Form> {
    let mut forms: Vec<Form> = definition.forms().values().cloned().collect();
    if definition.choices().second_round.against_all == AgainstAllOption::NotOnBallot {
        let against_all = Term { coefficient: 1, line: "@against_all".to_owned() };
        let relation = Relation {
            left: vec![against_all],
            comparator: Comparator::Equal.code(),
            right: Vec::new(),
            hard: Code::TRUE,
        };
        forms.iter_mut().for_each(|form| form.relations.push(relation.clone()));
    }
    forms
}

/// Returns the territories that contain at least one of `stations`. The territories are renumbered from 1, and keep
/// only the stations that are in `stations`. The list of stations must be in ascending order.
pub(super) fn remaining_territories(definition: &Definition, stations: &[Station]) -> Vec<Territory> {
    let remains = |number: &u32| stations.binary_search_by_key(number, |station| station.number).is_ok();
    let is_kept = |territory: &&Territory| definition.stations_in(territory.number).iter().any(remains);
    let mut territories: Vec<Territory> = definition.territories().iter().filter(is_kept).cloned().collect();
    let old_numbers: Vec<u32> = territories.iter().map(|territory| territory.number).collect();
    let renumber = |old: u32| old_numbers.binary_search(&old).map_or(0, |index| index as u32 + 1);
    for territory in &mut territories {
        territory.number = renumber(territory.number);
        territory.parent = renumber(territory.parent);
        territory.stations.retain(remains);
    }
    territories
}

/// Writes one `[[territory]]`. Its stations are not listed here: each refers to the territory by number.
pub fn write_territory(text: &mut String, territory: &Territory) {
    let _ = writeln!(text, "[[territory]]\nnumber = {}", territory.number);
    if !territory.is_region() {
        let _ = writeln!(text, "region = {}", territory.parent);
    }
    let _ = writeln!(text, "title = {}", title(&territory.title));
    if let Some((column, row)) = territory.tile_position() {
        let _ = writeln!(text, "tile = [{column}, {row}]");
    }
    text.push('\n');
}
