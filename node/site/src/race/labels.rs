//! Words a race's status, for headings, badges and shared text.

use crate::lang::SiteFormat as _;
use tamga_ledger::tally::ElectedCandidate;
use tamga_ledger::tally::counting::RuleCalculation;

use super::{Outlook, Race};
use crate::certain::describe_outcome;
use crate::{Scene, counting};

/// States the outcome under a counting rule that names no leader, or returns `None` for any other race.
pub(crate) fn rule_headline(scene: &Scene, race: &Race<'_>) -> Option<String> {
    if race.outlook != Outlook::ByRule {
        return None;
    }
    let headline = counting::headline(scene, &race.result);
    Some(headline.filter(|_| race.by_hand).unwrap_or_else(|| heading(scene, race)))
}

/// Returns the label to show next to a winner's name. In Russian it depends on the winner's sex.
pub(crate) fn elected_label_for(scene: &Scene, race: &Race<'_>, position: u32) -> &'static str {
    match (scene.is_single_office(), race.is_woman(position)) {
        (true, true) => scene.lang.say_as("woman", "elected"),
        (true, false) => scene.lang.say_as("man", "elected"),
        (false, _) => scene.say("wins a seat"),
    }
}

/// Returns the heading of a column that marks the winners.
pub(crate) fn elected_label(scene: &Scene) -> &'static str {
    if scene.is_single_office() { scene.lang.say_as("candidate", "elected") } else { scene.say("wins a seat") }
}

/// Returns a short heading for the status of the leading candidates.
pub(crate) fn heading(scene: &Scene, race: &Race<'_>) -> String {
    let language = scene.lang;
    let text = match race.outlook {
        Outlook::Nothing => language.say("No votes have been counted yet"),
        Outlook::ByRule if !race.by_hand => language.say("Votes counted by machine (preliminary)"),
        Outlook::ByRule | Outlook::Annulled => return describe_outcome(scene, race),
        Outlook::Ahead if race.by_hand => language.say("Leading in the hand count"),
        Outlook::Ahead => language.say("Leading in the machine count (preliminary)"),
        Outlook::Elected if scene.is_single_office() => language.say("Winner"),
        Outlook::Elected => language.say_as("outcome", "Elected"),
        Outlook::SecondRound if race.first.len() == 1 => language.say("Advances to the second round"),
        Outlook::SecondRound => language.say("Advance to the second round"),
    };
    text.to_owned()
}

/// Summarises a constituency's result in one line: the heading, then each leading candidate's name and votes.
pub(crate) fn summary_line(scene: &Scene, race: &Race<'_>) -> String {
    let one = |one: &ElectedCandidate| {
        let name = race.names(scene, std::iter::once(one.position));
        format!("{name} {}", scene.lang.number(one.votes))
    };
    let names: Vec<String> = race.first.iter().map(one).collect();
    let heading = rule_headline(scene, race).unwrap_or_else(|| heading(scene, race));
    let line = if names.is_empty() { format!("{heading}.") } else { format!("{heading}: {}.", names.join(", ")) };
    scene.warn(line, race.standing)
}

/// Returns the label of a candidate who has a seat ahead of others with more votes.
pub(crate) fn quota_label(scene: &Scene, race: &Race<'_>) -> &'static str {
    match race.calculation() {
        Some(RuleCalculation::ReservedSeats { .. }) => scene.say("in a seat reserved for women"),
        _ => scene.say("under the gender quota"),
    }
}
