//! The method that a plan gets unless its authors choose another.

use super::population::Population;
use super::{MILLION, ONE};
use crate::kinds::{AUDIT_STAKE_PPM, AuditMethod};
use crate::state::State;
use crate::tally::results_without_doubts;

/// The default stake, in parts per million. It costs a ninth more draws than staking everything, and an unusable bag
/// then multiplies the risk by ten instead of ending the sample. Only a close election gets a lower stake.
const DEFAULT_STAKE_PPM: u32 = 900_000;

const PER_CENT: u32 = MILLION / 100;

/// Returns the default method for a plan, or `None` before rules version 5, whose plans have no method.
///
/// The sample has no fixed size, and each voting hall is taken to hold up to one and a half times the reported turnout.
#[must_use]
pub fn default_method(state: &State) -> Option<AuditMethod> {
    if state.rules() < 5 {
        return None;
    }
    let results = results_without_doubts(state, &state.legal());
    let voters: u64 = results.iter().map(|result| result.turnout.voters).sum();
    let roll: u64 = results.iter().map(|result| result.turnout.roll).sum();
    let mut method = method_for_turnout(voters, roll);
    if let [only] = &results[..]
        && let Ok(frozen) = state.freeze_results_with_rolls(&[only.constituency], &state.legal())
        && let Some(contest) = frozen.contests.first()
    {
        let population = Population::from_frozen(state.definition(), &frozen, contest, Some(method));
        method.stake_ppm = choose_stake(population.total_weight());
    }
    Some(method)
}

/// Returns the default method for a turnout of `voters` in `roll`, before its stake is adapted to the margin.
pub(super) fn method_for_turnout(voters: u64, roll: u64) -> AuditMethod {
    let per_cent = voters.saturating_mul(150).div_ceil(roll.max(1)).min(100) as u32;
    AuditMethod::new(DEFAULT_STAKE_PPM, 0, per_cent * PER_CENT)
}

/// Returns a stake at which one unusable bag in 500 rarely ends in a full count: a tenth less for each 30 of the total
/// weight, and at most the default. The stake that gives the fewest draws on average is higher, but a large unusable
/// bag can be drawn several times.
pub(super) fn choose_stake(total_weight: u128) -> u32 {
    let tenths = (total_weight / (30 * ONE)).min(10) as u32;
    (MILLION - tenths * (MILLION / 10)).clamp(*AUDIT_STAKE_PPM.start(), DEFAULT_STAKE_PPM)
}
