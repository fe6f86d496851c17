//! Looks for a world in which a result fails, and describes the places that lead to it.
//!
//! Only the worst worlds of unproven forms are tried. Finding none proves nothing, so it never settles a result.

use super::places::{GroupPlaces, Places};
use super::stake::Stake;
use super::summary::to_gains;
use super::{Dispute, DisputedUnit, Step};
use crate::state::State;
use crate::tally::counting::{Allocation, OpenSeats};
use crate::tally::{
    Cause, CertainResult, Effect, ElectedCandidate, LinearForm, Outcome, Reason, Remedy, Scenarios, Shift, UnitBallots,
};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Returns whether a result says anything that other figures could make untrue.
pub(super) fn names_anything(result: &CertainResult) -> bool {
    let is_fixed = matches!(result.outcome, Outcome::Annulled | Outcome::NoVote | Outcome::TotalsOnly);
    !is_fixed && (result.is_decided() || result.second_round || !result.elected.is_empty())
}

/// Returns whether `other` names everything that `result` does.
pub(super) fn supports(other: &CertainResult, result: &CertainResult) -> bool {
    // A place in the second round stays empty if nobody else has a vote, and other figures may fill it.
    let has_outcome = other.outcome == result.outcome
        && other.winners() == result.winners()
        && other.advancing.len() == result.advancing.len();
    (has_outcome || !result.is_decided() || (has_failed(other) && has_failed(result)))
        && (other.second_round || !result.second_round)
        && find_unseated(other, result).is_empty()
}

/// Returns whether neither result names anything that the other does not.
pub(super) fn have_same_outcome(one: &CertainResult, other: &CertainResult) -> bool {
    let holds = |result: &CertainResult, other: &CertainResult| {
        !(result.is_decided() || names_anything(result)) || supports(other, result)
    };
    holds(one, other) && holds(other, one)
}

const fn has_failed(result: &CertainResult) -> bool {
    use Outcome::{FailedAgainstAll, FailedCancelled, FailedNoMajority, Rejected};
    matches!(result.outcome, FailedAgainstAll | FailedCancelled | FailedNoMajority | Rejected)
}

/// Returns the positions of those who are elected or advance, in order of votes.
pub(super) fn named_positions(result: &CertainResult) -> Vec<u32> {
    result.elected.iter().chain(&result.advancing).map(|one| one.position).collect()
}

/// Returns the candidates whose place in `result` is not certain in `other`, or the lists whose seats differ.
fn find_unseated(other: &CertainResult, result: &CertainResult) -> Vec<u32> {
    if let Some((ours, theirs)) = result.allocation().zip(other.allocation()) {
        let lists = ours.lists.iter().zip(&theirs.lists);
        return lists.filter(|(ours, theirs)| ours.seats != theirs.seats).map(|(list, _)| list.position).collect();
    }
    let lacks = |all: &[ElectedCandidate], one: &ElectedCandidate| all.iter().all(|own| own.position != one.position);
    let elected = result.elected.iter().filter(|one| lacks(&other.elected, one));
    elected.chain(result.advancing.iter().filter(|one| lacks(&other.advancing, one))).map(|one| one.position).collect()
}

/// A dispute, with its parts of the result.
pub(super) struct Finding {
    pub(super) dispute: Dispute,
    pub(super) doubts: Vec<Cause>,
    pub(super) open_seats: Option<OpenSeats>,
}

/// One constituency's result, and the worlds in which it was not proven.
pub(super) struct Challenge<'c, 'a> {
    pub(super) state: &'c State,
    pub(super) scenarios: &'c Scenarios<'a>,
    pub(super) result: &'c CertainResult,
    pub(super) places: &'c Places,
}

impl Challenge<'_, '_> {
    /// Applies the counting rule to the worst world of each unproven form.
    pub(super) fn find_dispute(&self, unproven: &[LinearForm]) -> Option<Finding> {
        let try_form = |form| {
            let world = self.places.worlds.find_worst(form, self.result.is_decided());
            self.scenarios.result_in(&world).filter(|other| !supports(other, self.result)).map(|other| (form, other))
        };
        let failures: Vec<(&LinearForm, CertainResult)> = unproven.iter().filter_map(try_form).collect();
        let blamed = self.places.groups.iter().flat_map(|(number, groups)| self.blame(*number, groups, &failures));
        let (stakes, units): (Vec<&Stake>, Vec<DisputedUnit>) =
            blamed.sorted_by_key(|(_, one)| Reverse(one.votes)).unzip();
        let step = units.first()?.step;
        let mut gains = Shift { votes: vec![0; self.result.counts.len()], ..Shift::default() };
        units.iter().for_each(|unit| gains.add(&Shift { votes: unit.gains.clone(), ..Shift::default() }));
        let unseated = failures.iter().flat_map(|(_, other)| find_unseated(other, self.result));
        let challenged = unseated.sorted_unstable().dedup().collect();
        Some(Finding {
            dispute: Dispute { challenged, units, gains: gains.votes, step, to_confirm: Vec::new(), paper: None },
            doubts: list_causes(self.state, &stakes, failures.iter().any(|(form, _)| form.reads_bases())),
            open_seats: self.result.allocation().map(|allocation| self.describe_seats(allocation, &failures)),
        })
    }

    /// Returns the places of one constituency that lower a form which fails.
    fn blame<'s>(
        &self,
        constituency: u32,
        groups: &'s [Arc<GroupPlaces>],
        failures: &[(&LinearForm, CertainResult)],
    ) -> Vec<(&'s Stake, DisputedUnit)> {
        let harms = failures.iter().map(|(form, _)| self.places.worlds.measure_harm(form, constituency)).collect_vec();
        let reads_bases = failures.iter().any(|(form, _)| form.reads_bases());
        let is_own = constituency == self.result.constituency;
        let describe = |(index, stake): (usize, &'s Stake)| {
            let (&(largest_reason, _), &ballots) =
                stake.list_causes(reads_bases).max_by_key(|(_, ballots)| **ballots)?;
            let worst = harms.iter().filter_map(|harm| *harm.get(index)?).max_by_key(|(_, votes)| *votes);
            let (reason, votes, counts) = match worst {
                Some((reading, votes)) => {
                    let origin = stake.origins.get(reading.checked_sub(1)?)?;
                    (origin.reason, votes, origin.counts.as_ref().filter(|_| is_own))
                }
                None if stake.widens_bases && reads_bases => (largest_reason, ballots, None),
                None => return None,
            };
            let gains = counts.map_or_else(Vec::new, |(source, votes)| to_gains(votes, *source));
            let constituency = (!is_own).then_some(constituency);
            Some((stake, DisputedUnit { unit: stake.unit, constituency, votes, reason, gains, step: stake.step }))
        };
        groups.iter().flat_map(|group| &group.stakes).enumerate().filter_map(describe).collect()
    }

    fn describe_seats(&self, ours: &Allocation, failures: &[(&LinearForm, CertainResult)]) -> OpenSeats {
        let worlds = &self.places.worlds;
        let mut seats = 0;
        let mut lacking = Vec::new();
        for (form, other) in failures {
            let Some(theirs) = other.allocation() else {
                // The election fails in that world.
                return OpenSeats { seats: ours.seats, closest: None, seats_min: vec![0; ours.lists.len()] };
            };
            let pairs = || ours.lists.iter().zip(&theirs.lists);
            let lost: u32 = pairs().map(|(ours, theirs)| ours.seats.saturating_sub(theirs.seats)).sum();
            seats = seats.max(lost).max(1);
            let gains = pairs().filter(|(ours, new)| new.seats > ours.seats || theirs.tied.contains(&new.position));
            lacking.extend(gains.filter_map(|(list, _)| {
                let below = list.thresholds.iter().map(|one| one.test.needed.saturating_sub(one.test.votes)).max();
                let by_form = || worlds.count_lacking_votes(form, self.result.constituency, list.position);
                Some((list.position, below.filter(|votes| *votes > 0).or_else(by_form)?))
            }));
        }
        let closest = lacking.into_iter().min_by_key(|(_, votes)| *votes);
        OpenSeats { seats, closest, seats_min: self.scenarios.count_sure_seats(self.result, worlds) }
    }
}

fn list_causes(state: &State, stakes: &[&Stake], reads_bases: bool) -> Vec<Cause> {
    let mut causes: BTreeMap<(Reason, Effect, bool), Cause> = BTreeMap::new();
    for stake in stakes {
        for (&(reason, effect), &ballots) in stake.list_causes(reads_bases) {
            let remedy = match stake.step {
                Step::CorrectRemoteTotal | Step::ReopenRemoteTotal => Remedy::RemoteTotal,
                Step::ConfirmRemoteTotal if matches!(reason, Reason::AnnulledInTotal | Reason::RecountAwaited) => {
                    Remedy::RemoteTotal
                }
                Step::Court if reason == Reason::AccountsDiffer => Remedy::Act,
                _ => reason.remedy(state),
            };
            let empty = || Cause { reason, effect, remedy, ballots: 0, unit_count: 0, units: Vec::new() };
            let cause = causes.entry((reason, effect, stake.unit.is_none())).or_insert_with(empty);
            cause.ballots = cause.ballots.saturating_add(ballots);
            cause.units.extend(stake.unit.map(|unit| UnitBallots { unit, ballots }));
            cause.unit_count = cause.units.len() as u64;
        }
    }
    causes.values_mut().for_each(|cause| cause.units.sort_by_key(|one| (Reverse(one.ballots), one.unit)));
    causes.into_values().sorted_by_key(|cause| Reverse(cause.ballots)).collect()
}
