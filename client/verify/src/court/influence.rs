//! Determines whether one station can change the outcome, by recomputing the certain result under hypothetical acts.
//!
//! Each scenario changes only this station. Several stations together may change an outcome that none changes alone.

use serde::Serialize;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::results::{Results, Supposition};
use tamga_ledger::state::{Legal, State};
use tamga_ledger::tally::counting::RuleCalculation;
use tamga_ledger::tally::{CertainResult, ElectedCandidate, Outcome};

/// Whether a station can change the outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Answer {
    /// Annulling or reinstating the station would change the outcome.
    Yes,
    /// The station might change the outcome, depending on the votes on uncounted or recounted ballots.
    Possibly,
    /// The outcome would stay the same if the station were annulled, reinstated or recounted, whatever the recount
    /// found.
    No,
    /// It is not known whether the station can change the outcome, because the outcome is not certain yet.
    Undecided,
}

/// The results as they would be if a station were annulled, reinstated or recounted.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Influence {
    pub(super) answer: Answer,
    /// The result that the station's own constituency would have if all of the station's units were annulled. `None` if
    /// they are already annulled.
    pub(super) if_annulled: Option<CertainResult>,
    /// The result that the station's own constituency would have if the station were reinstated. `None` if the station
    /// has no annulments.
    pub(super) if_reinstated: Option<CertainResult>,
    /// Whether the outcome in the station's own constituency would stay the same after any recount of the station. This
    /// assumes that a recount could find any distribution of votes, up to the station's capacity.
    pub(super) holds_in_any_recount: bool,
    /// The other constituencies whose outcome could depend on the station's remote ballots.
    pub(super) other_constituencies: Vec<u32>,
    /// Those of them for which the station has remote ballots, or may still report some.
    #[serde(skip)]
    pub(super) with_remote_ballots: Vec<u32>,
}

impl Influence {
    pub(super) fn new(state: &State, station: u32) -> Self {
        let units = state.units_of(Scope::Station(station));
        let legal = state.legal();
        let mut reinstated = legal.clone();
        for unit in &units {
            reinstated.annulled_units.remove(unit);
        }
        // A unit that awaits a recount adds its whole capacity to the bound, so the result names only those who win
        // whatever the recount finds.
        let mut recounted = reinstated.clone();
        recounted.recounts.extend(units.iter().map(|unit| (*unit, u64::MAX)));

        let compute = |legal: &Legal| Results::with_acts(state, legal.clone()).take_certain();
        let now = compute(&legal);
        let results_under = |other: &Legal| (*other != legal).then(|| compute(other));
        let annulled = units.iter().any(|unit| !legal.is_annulled(*unit)).then(|| {
            let mut supposition = Supposition::new(state);
            supposition.annul(station);
            supposition.results().take_certain()
        });
        let scenarios = [annulled, results_under(&reinstated), results_under(&recounted)];
        let own = state.definition().shown_constituency(station);
        let has_ballots = |constituency: u32| {
            let due = units.iter().filter(|unit| state.is_due(**unit, Basis::Hand));
            let mut protocols = due.map(|unit| state.unit(*unit)?.protocol(Basis::Hand));
            // Without a protocol, a unit may have ballots for any constituency.
            state.definition().has_roll()
                && protocols.any(|protocol| {
                    protocol.is_none_or(|protocol| protocol.cells.get(&constituency).is_some_and(|cell| cell.0 > 0))
                })
        };
        let may_depend = |present: &&CertainResult| {
            let mut others = scenarios.iter().flatten().filter_map(|results| find(results, present.constituency));
            others.any(|other| !leaves_unchanged(other, present))
                || (!is_exact(present) && has_ballots(present.constituency))
        };
        let others = now.iter().filter(|result| result.constituency != own && result.outcome != Outcome::Voting);
        let other_constituencies: Vec<u32> = others.filter(may_depend).map(|result| result.constituency).collect();

        let present = find(&now, own);
        let [if_annulled, if_reinstated, if_recounted] =
            scenarios.each_ref().map(|results| find(results.as_deref()?, own).cloned());
        let differs = |other: &&CertainResult| present.is_some_and(|present| !leaves_unchanged(other, present));
        let changed: Vec<&CertainResult> = if_annulled.iter().chain(&if_reinstated).filter(differs).collect();
        // A station that makes the outcome doubtful may hold more ballots than the capacity that a recount assumes.
        let doubts = present.into_iter().flat_map(|present| &present.doubts);
        let is_doubted = doubts.flat_map(|cause| &cause.units).any(|one| one.unit.station == station);
        let holds_in_any_recount = !is_doubted && if_recounted.as_ref().filter(differs).is_none();
        let is_voting = now.iter().any(|result| result.outcome == Outcome::Voting);
        let answer = if is_voting || present.is_some_and(|present| !is_exact(present) || present.is_list_open) {
            Answer::Undecided
        } else if changed
            .iter()
            .any(|other| is_exact(other) && present.is_some_and(|now| !has_same_outcome(other, now)))
        {
            Answer::Yes
        } else if changed.is_empty() && holds_in_any_recount && other_constituencies.is_empty() {
            Answer::No
        } else {
            Answer::Possibly
        };
        let holds_in_any_recount = holds_in_any_recount && present.is_some_and(is_exact);
        let with_remote_ballots = other_constituencies.iter().copied().filter(|number| has_ballots(*number)).collect();
        Self { answer, if_annulled, if_reinstated, holds_in_any_recount, other_constituencies, with_remote_ballots }
    }
}

fn find(results: &[CertainResult], constituency: u32) -> Option<&CertainResult> {
    results.iter().find(|result| result.constituency == constituency)
}

/// Returns whether the outcome holds regardless of uncounted ballots. Unlike [`CertainResult::is_decided`], this
/// includes a tie that has yet to be decided by lot.
pub(super) fn is_exact(result: &CertainResult) -> bool {
    result.is_decided() || result.outcome == Outcome::Tied
}

/// Returns whether a supposition has the `present` outcome, and does not put it in doubt.
pub(super) fn leaves_unchanged(supposed: &CertainResult, present: &CertainResult) -> bool {
    has_same_outcome(supposed, present) && (supposed.doubts.is_empty() || !present.doubts.is_empty())
}

/// Returns whether two results have the same outcome for the same candidates, ignoring vote counts.
pub(super) fn has_same_outcome(first: &CertainResult, second: &CertainResult) -> bool {
    let positions = |named: &[ElectedCandidate]| {
        let mut positions: Vec<u32> = named.iter().map(|candidate| candidate.position).collect();
        positions.sort_unstable();
        positions
    };
    let list_seats = |result: &CertainResult| match &result.calculation {
        Some(RuleCalculation::ClosedLists(allocation)) => allocation.lists.iter().map(|list| list.seats).collect(),
        _ => Vec::new(),
    };
    first.outcome == second.outcome
        && first.winners() == second.winners()
        && list_seats(first) == list_seats(second)
        && first.contenders == second.contenders
        && positions(&first.elected) == positions(&second.elected)
        && positions(&first.advancing) == positions(&second.advancing)
}
