//! Lists the unanswered claims about a constituency's remote total.

use super::answers::Confirmations;
use super::claim::Figure;
use super::unit::Question;
use super::{Source, total};
use crate::kinds::Basis;
use crate::state::{Document, State};
use crate::tally::Reason;

/// Returns the figures that may be true instead of the remote total in force.
pub(super) fn list_questions(state: &State, constituency: u32) -> Vec<Question> {
    let ask = |figure: Figure<'_>, source, reason| Question {
        unit: None,
        constituency,
        figure: figure.into(),
        source,
        reason,
        is_size_attested: false,
        limit: None,
    };
    let stated = state.stated_remote_totals(constituency);
    let in_force = stated.iter().rfind(|total| total.is_original(Basis::Hand));
    let is_same = |total: &&Document| in_force.is_some_and(|in_force| in_force.has_same_figures(total));
    let confirmed = stated.iter().filter(is_same).filter(|total| total.is_original(Basis::Hand));
    let confirmation = Confirmations::from_endorsements(state, confirmed).latest();

    let mut questions = Vec::new();
    for other in stated.iter().filter(|total| !is_same(total) && confirmation < Some(total.leaf)) {
        let figure =
            if other.counts.is_empty() { Figure::Unread(count_ballots(other)) } else { Figure::Counts(&other.counts) };
        let source = if other.is_original(Basis::Machine) { Source::Scanner } else { Source::Protocol };
        questions.push(ask(figure, source, Reason::AccountsDiffer));
    }
    questions.extend(super::exports::ask_about_remote_total(state, constituency, confirmation));
    let ceiling = state.definition().remote_ballots_max(constituency);
    if confirmation.is_none() && in_force.is_some_and(|total| count_ballots(total) > ceiling) {
        questions.push(ask(Figure::Size(ceiling), Source::Protocol, Reason::AboveCeiling));
    }

    // Before version 4, the commission opens both totals, which can only be compared if they have the same units.
    let [machine, hand] = [Basis::Machine, Basis::Hand].map(|basis| state.remote_openings(basis, constituency).last());
    if let Some((machine, hand)) = machine.zip(hand)
        && machine.without == hand.without
        && machine.counts != hand.counts
        && state.endorsement(hand.leaf) < Some(machine.leaf)
    {
        questions.push(ask(Figure::Counts(&machine.counts), Source::Scanner, Reason::AccountsDiffer));
    }
    questions
}

fn count_ballots(document: &Document) -> u64 {
    total(&document.counts) + document.cells.values().map(|(ballots, _)| u64::from(*ballots)).sum::<u64>()
}
