//! Lists the unanswered claims about a constituency's remote total.

use super::answers::Confirmations;
use super::claim::Figure;
use super::evidence::Evidence;
use super::unit::Question;
use super::{Source, total};
use crate::kinds::{Basis, Stage};
use crate::record::UnitId;
use crate::state::{Document, Legal, State};
use crate::tally::Reason;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the figures that may be true instead of the remote total in force.
pub(super) fn list_questions(evidence: Evidence<'_>, constituency: u32) -> Vec<Question> {
    let Evidence { state, open, .. } = evidence;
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
    let confirmation = find_confirmation(state, constituency);

    let mut questions = Vec::new();
    for other in stated.iter().filter(|total| !is_same(total) && confirmation <= Some(total.leaf)) {
        let figure =
            if other.counts.is_empty() { Figure::Unread(count_ballots(other)) } else { Figure::Counts(&other.counts) };
        let source = if other.is_original(Basis::Machine) { Source::Scanner } else { Source::Protocol };
        questions.push(ask(figure, source, Reason::AccountsDiffer));
    }
    questions.extend(super::exports::ask_about_remote_total(state, constituency, confirmation, open.cutoff));
    let ceiling = state.definition().remote_ballots_max(constituency);
    if confirmation.is_none() && in_force.is_some_and(|total| count_ballots(total) > ceiling) {
        questions.push(ask(Figure::Size(ceiling), Source::Protocol, Reason::AboveCeiling));
    }

    // Before version 4, the commission opens both totals, which can only be compared if they have the same units.
    let [machine, hand] = [Basis::Machine, Basis::Hand].map(|basis| state.remote_openings(basis, constituency).last());
    if let Some((machine, hand)) = machine.zip(hand)
        && machine.without == hand.without
        && machine.counts != hand.counts
        && state.endorsement(hand.leaf) <= Some(machine.leaf)
    {
        questions.push(ask(Figure::Counts(&machine.counts), Source::Scanner, Reason::AccountsDiffer));
    }
    questions
}

/// Returns how many entries the latest endorsement of the figures in force can answer.
fn find_confirmation(state: &State, constituency: u32) -> Option<u64> {
    let by_hand = || state.stated_remote_totals(constituency).iter().filter(|total| total.is_original(Basis::Hand));
    let in_force = by_hand().next_back()?;
    Confirmations::from_endorsements(state, by_hand().filter(|total| in_force.has_same_figures(total))).seen()
}

/// The most ballots that acts about stations may have taken from a remote total, and added to it.
#[derive(Debug, Clone, Copy)]
pub(super) struct ChangedVisitors {
    pub(super) removed: u64,
    pub(super) added: u64,
}

/// Returns what the acts since a stated remote total may have done to it. The total does not say at which stations its
/// ballots were cast, so any station may have had visitors up to its ceiling.
pub(super) fn find_changed_visitors(
    evidence: Evidence<'_>,
    constituency: u32,
    has_open_acts: bool,
) -> Option<ChangedVisitors> {
    let Evidence { state, legal, open, .. } = evidence;
    let (since, then) = find_earlier_law(evidence, constituency)?;
    let list_open = |acts: &BTreeMap<UnitId, Vec<u64>>| -> Vec<UnitId> {
        let recent = acts.iter().filter(|(_, leaves)| has_open_acts && leaves.iter().any(|leaf| *leaf >= since));
        recent.map(|(unit, _)| *unit).collect()
    };
    let ordered = legal.recounts.iter().filter(|(_, order)| **order >= since).map(|(unit, _)| *unit);
    let recounted: BTreeSet<UnitId> =
        ordered.chain(list_open(&open.recounts)).filter(|unit| !legal.is_annulled(*unit)).collect();
    let annulled = legal.annulled_units.keys().copied().chain(list_open(&open.annulments));
    let annulled = annulled.filter(|unit| !then.is_annulled(*unit)).collect();
    let may_count = |unit: &UnitId| !legal.is_annulled(*unit) || (has_open_acts && open.annulments.contains_key(unit));
    let restored = then.annulled_units.keys().copied().filter(may_count).collect();
    let sum_ceilings = |units: &BTreeSet<UnitId>| {
        units.union(&recounted).map(|unit| state.ceiling_in_force(*unit)).fold(0, u64::saturating_add)
    };
    let removed = sum_ceilings(&annulled);
    let added = sum_ceilings(&restored).min(state.definition().remote_ballots_max(constituency));
    (removed > 0 || added > 0).then_some(ChangedVisitors { removed, added })
}

/// Returns the leaves of the open acts that put a stated remote total in doubt. They may be about any station.
pub(super) fn list_open_acts(evidence: Evidence<'_>, constituency: u32) -> Vec<u64> {
    let open = evidence.open;
    let has_any = !open.annulments.is_empty() || !open.recounts.is_empty();
    let is_in_doubt = has_any && find_changed_visitors(evidence, constituency, true).is_some();
    let Some((since, then)) = is_in_doubt.then(|| find_earlier_law(evidence, constituency)).flatten() else {
        return Vec::new();
    };
    let later = open.annulments.values().chain(open.recounts.values()).flatten().filter(|leaf| **leaf >= since);
    let earlier = open.annulments.iter().filter(|(unit, _)| then.is_annulled(**unit)).flat_map(|(_, leaves)| leaves);
    later.chain(earlier).copied().collect()
}

/// Returns the leaf at which a remote total was last stated or confirmed, and the law of the acts before that leaf.
/// Returns `None` if no act follows it.
fn find_earlier_law(evidence: Evidence<'_>, constituency: u32) -> Option<(u64, Legal)> {
    let Evidence { state, legal, open, .. } = evidence;
    let in_force = state.remote_total(Basis::Hand, constituency).filter(|_| !open.cutoff.is_revision_2)?;
    let since = in_force.leaf.max(find_confirmation(state, constituency).unwrap_or(0));
    let acts = || open.cutoff.list_acts(state, legal);
    acts().next_back().filter(|act| act.leaf >= since)?;
    let earlier: Vec<_> = acts().take_while(|act| act.leaf < since).cloned().collect();
    Some((since, state.legal_from(crate::state::in_force(&earlier, state.legal_time_ms(state.time_ms())))))
}

/// Returns whether the rules would reject a corrected total, because no recount order has reopened it after the
/// Results seal.
pub(super) fn is_closed(evidence: Evidence<'_>, constituency: u32) -> bool {
    let Evidence { state, legal, .. } = evidence;
    let filed = state.remote_total(Basis::Hand, constituency).map(|total| total.leaf);
    state.seal(Stage::Results).is_some() && legal.recounts.values().all(|order| Some(*order) < filed)
}

fn count_ballots(document: &Document) -> u64 {
    total(&document.counts) + document.cells.values().map(|(ballots, _)| u64::from(*ballots)).sum::<u64>()
}
