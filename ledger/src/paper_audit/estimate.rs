//! Predicts how much counting an audit needs if the protocols are correct.

use super::assertion::Claim;
use super::examination::is_most_of;
use super::population::Population;
use super::risk::StoppingRule;
use super::{MILLION, ONE, saturate};
use crate::kinds::AuditMethod;
use crate::record::UnitId;
use crate::state::State;
use crate::tally::FrozenResults;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The work needed to confirm one constituency's outcome, if no discrepancy is found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// The constituency's number, or 0 in a [`forecast`](crate::paper_audit::forecast()).
    pub constituency: u32,
    /// The smallest margin of the outcome's assertions. It is `None` in a [`forecast`](crate::paper_audit::forecast()).
    pub smallest_margin: Option<i64>,
    /// The claim that has the smallest margin, if the candidates are known.
    #[serde(default)]
    pub closest_claim: Option<Claim>,
    /// The number of units that have ballots for this constituency.
    pub units: u32,
    /// The number of random draws, or `None` if a full hand count is required or would be simpler than sampling.
    pub draws: Option<u32>,
    /// The expected number of distinct units that have to be counted.
    pub expected_units: u32,
    /// The expected number of this constituency's ballots in those units. It is 0 in a
    /// [`forecast`](crate::paper_audit::forecast()).
    pub expected_ballots: u64,
    /// The risk that the draws reach, in parts per million. It exceeds the limit if a fixed size is too small.
    #[serde(default)]
    pub risk_ppm: u32,
}

/// The work needed for a whole plan, if no discrepancy is found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workload {
    /// The work for each constituency.
    pub constituencies: Vec<Estimate>,
    /// The number of units that have ballots for any of them.
    pub units: u32,
    /// The expected number of units whose bags are opened for any of them.
    pub expected_units: u32,
    /// The number of ballots for these constituencies.
    pub ballots: u64,
    /// The expected number of ballots that boards count. Under a plan without a method, that includes the piles of a
    /// drawn unit that no sample needs.
    pub expected_ballots: u64,
}

impl Workload {
    /// Sums up the populations, each of which comes with its constituency's number.
    pub(super) fn new<'a>(populations: impl Iterator<Item = (u32, Population<'a>)>, rule: StoppingRule) -> Self {
        let mut bags = BTreeMap::new();
        let add =
            |(number, population): (u32, Population<'a>)| estimate_population(number, &population, rule, &mut bags);
        let constituencies: Vec<Estimate> = populations.map(add).collect();
        let opened: u128 = bags.values().map(|bag| ONE - bag.chance_of_staying_closed).sum();
        let in_opened_bags = bags.values().map(|bag| (ONE - bag.chance_of_staying_closed) * u128::from(bag.ballots));
        Self {
            units: bags.len() as u32,
            expected_units: opened.div_ceil(ONE) as u32,
            ballots: bags.values().map(|bag| bag.ballots).fold(0, u64::saturating_add),
            expected_ballots: match rule.stake_ppm {
                Some(_) => constituencies.iter().map(|one| one.expected_ballots).fold(0, u64::saturating_add),
                None => in_opened_bags.sum::<u128>().div_ceil(ONE) as u64,
            },
            constituencies,
        }
    }
}

/// A unit's piles for the constituencies that have been estimated so far.
struct Bag {
    ballots: u64,
    chance_of_staying_closed: u128,
}

/// Estimates the work of auditing each of the results in `frozen`, which comes from [`State::freeze_results`], under a
/// plan without a method.
#[must_use]
pub fn estimate(state: &State, frozen: &FrozenResults, risk_limit_ppm: u32) -> Vec<Estimate> {
    estimate_plan(state, frozen, risk_limit_ppm, None).constituencies
}

/// Estimates the work of a plan for the results in `frozen`, which comes from [`State::freeze_results`].
#[must_use]
pub fn estimate_plan(
    state: &State,
    frozen: &FrozenResults,
    risk_limit_ppm: u32,
    method: Option<AuditMethod>,
) -> Workload {
    let numbers: Vec<u32> = frozen.contests.iter().map(|contest| contest.constituency).collect();
    let with_rolls = method.and_then(|_| state.freeze_results_with_rolls(&numbers, &state.legal()).ok());
    let frozen = with_rolls.as_ref().unwrap_or(frozen);
    let populations = frozen
        .contests
        .iter()
        .map(|contest| (contest.constituency, Population::from_frozen(state.definition(), frozen, contest, method)));
    Workload::new(populations, StoppingRule::new(risk_limit_ppm, method))
}

/// Estimates one constituency's work, and adds its batches to `bags`.
fn estimate_population(
    constituency: u32,
    population: &Population<'_>,
    rule: StoppingRule,
    bags: &mut BTreeMap<UnitId, Bag>,
) -> Estimate {
    let total = population.total_weight();
    let batches = &population.batches;
    let mut sample = rule.clean_sample(total);
    let without_sample = if rule.fixed_draws.is_some() { 0 } else { ONE };
    let chance = |index: usize| {
        sample.map_or(without_sample, |(draws, _)| chance_of_being_drawn(population.weight(index), total, draws))
    };
    let mut chances: Vec<u128> = (0..batches.len()).map(chance).collect();
    let weigh = |chances: &[u128]| -> u128 {
        batches.iter().zip(chances).map(|(batch, chance)| chance * u128::from(batch.ballots_max)).sum()
    };
    let all_ballots = batches.iter().map(|batch| u128::from(batch.ballots_max)).sum();
    if rule.fixed_draws.is_none() && is_most_of(weigh(&chances) / ONE, all_ballots) {
        sample = None;
        chances.fill(ONE);
    }
    for (batch, chance) in batches.iter().zip(&chances) {
        let bag = bags.entry(batch.unit).or_insert(Bag { ballots: 0, chance_of_staying_closed: ONE });
        bag.ballots = bag.ballots.saturating_add(batch.ballots_max);
        bag.chance_of_staying_closed = (bag.chance_of_staying_closed * (ONE - chance)).div_ceil(ONE);
    }
    let (draws, risk_ppm) = match sample {
        Some((draws, risk_ppm)) => (Some(draws), risk_ppm),
        None if rule.fixed_draws.is_some() => (Some(0), MILLION),
        None => (None, 0),
    };
    let closest = population.assertions.first();
    Estimate {
        constituency,
        smallest_margin: closest.map(|assertion| saturate(assertion.margin)),
        closest_claim: closest.map(|assertion| assertion.claim),
        units: batches.len() as u32,
        draws,
        expected_units: chances.iter().sum::<u128>().div_ceil(ONE) as u32,
        expected_ballots: weigh(&chances).div_ceil(ONE) as u64,
        risk_ppm,
    }
}

/// Returns `1 − (1 − weight / total)^draws`.
pub(super) fn chance_of_being_drawn(weight: u128, total: u128, draws: u32) -> u128 {
    let missed_once = ((total - weight) * ONE).div_ceil(total);
    let missed_always = (0..u32::BITS - draws.leading_zeros()).rev().fold(ONE, |power, bit| {
        let squared = (power * power).div_ceil(ONE);
        if draws >> bit & 1 == 1 { (squared * missed_once).div_ceil(ONE) } else { squared }
    });
    ONE - missed_always
}
