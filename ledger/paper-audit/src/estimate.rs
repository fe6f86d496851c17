//! Predicts how much counting an audit needs if the protocols are correct.

use crate::population::Population;
use crate::risk::clean_draws;
use crate::status::{is_most_of, saturate};
use crate::{MILLION, ONE};
use serde::{Deserialize, Serialize};
use tamga_ledger::state::{FrozenContest, FrozenResults, State};

/// The work needed to confirm one constituency's outcome, if no discrepancy is found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Estimate {
    /// The constituency's number, or 0 in a [`forecast`].
    pub constituency: u32,
    /// The smallest margin of the outcome's assertions. It is `None` in a [`forecast`].
    pub smallest_margin: Option<i64>,
    /// The number of units that have ballots for this constituency.
    pub units: u32,
    /// The number of random draws, or `None` if a full hand count is required or would be simpler than sampling.
    pub draws: Option<u32>,
    /// The expected number of distinct units that have to be counted.
    pub expected_units: u32,
    /// The expected number of ballots in the units that have to be counted. It is 0 in a [`forecast`].
    pub expected_ballots: u64,
}

/// Estimates the work of auditing each of the results in `frozen`, which comes from [`State::freeze_results`].
#[must_use]
pub fn estimate(state: &State, frozen: &FrozenResults, risk_limit_ppm: u32) -> Vec<Estimate> {
    let estimate_contest = |contest: &FrozenContest| {
        let population = Population::from_frozen(state.definition(), frozen, contest);
        let total = population.total_weight();
        let draws = clean_draws(total, risk_limit_ppm);
        let mut units = 0;
        let mut ballots = 0;
        for (index, batch) in population.batches.iter().enumerate() {
            let chance = draws.map_or(ONE, |draws| chance_of_being_drawn(population.weight(index), total, draws));
            units += chance;
            ballots += chance * u128::from(batch.ballots_max);
        }
        let all_units = population.batches.len() as u32;
        let all_ballots = population.batches.iter().map(|batch| batch.ballots_max).fold(0, u64::saturating_add);
        let draws = draws.filter(|_| !is_most_of(ballots / ONE, all_ballots.into()));
        Estimate {
            constituency: contest.constituency,
            smallest_margin: population.assertions.first().map(|assertion| saturate(assertion.margin)),
            units: all_units,
            draws,
            expected_units: draws.map_or(all_units, |_| units.div_ceil(ONE) as u32),
            expected_ballots: draws.map_or(all_ballots, |_| ballots.div_ceil(ONE) as u64),
        }
    };
    frozen.contests.iter().map(estimate_contest).collect()
}

/// Estimates, ahead of an election, how much counting a paper audit will need. It assumes `units` units of equal size.
/// `margin_ppm` is the winner's lead, in parts per million of all ballots.
#[must_use]
pub fn forecast(margin_ppm: u32, units: u32, risk_limit_ppm: u32) -> Estimate {
    // Together, the units can overstate the lead by the lead itself plus all ballots.
    let total_weight = (margin_ppm > 0).then(|| ONE + (ONE * u128::from(MILLION)).div_ceil(margin_ppm.into()));
    let draws = total_weight.and_then(|total| clean_draws(total, risk_limit_ppm));
    let drawn = |draws| (u128::from(units) * chance_of_being_drawn(1, units.max(1).into(), draws)).div_ceil(ONE);
    let draws = draws.filter(|draws| !is_most_of(drawn(*draws), units.into()));
    let expected_units = draws.map_or(units, |draws| drawn(draws) as u32);
    Estimate { constituency: 0, smallest_margin: None, units, draws, expected_units, expected_ballots: 0 }
}

/// Returns `1 − (1 − weight / total)^draws`.
fn chance_of_being_drawn(weight: u128, total: u128, draws: u32) -> u128 {
    let missed_once = ((total - weight) * ONE).div_ceil(total);
    let missed_always = (0..u32::BITS - draws.leading_zeros()).rev().fold(ONE, |power, bit| {
        let squared = (power * power).div_ceil(ONE);
        if draws >> bit & 1 == 1 { (squared * missed_once).div_ceil(ONE) } else { squared }
    });
    ONE - missed_always
}
