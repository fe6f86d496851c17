//! Decides one constituency's audit from its batches, their counts and the draw. It knows nothing about the ledger.

use super::assertion::{Assertion, Claim};
use super::batch::Batch;
use super::population::Population;
use super::report::Decision;
use super::risk::{Sample, StoppingRule};
use super::standing::CountsInForce;
use super::{MILLION, ONE};
use crate::record::UnitId;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// An assertion under the acts now in force.
#[derive(Debug, Clone)]
pub(super) struct CurrentAssertion {
    pub(super) assertion: Assertion,
    /// The assertion's margin, less the worst that annulments and later protocols can have done to it.
    pub(super) margin: i128,
}

/// Everything that the decision about one constituency depends on, except the dice.
#[derive(Debug, Clone)]
pub(super) struct Examination<'a> {
    pub(super) population: Population<'a>,
    /// The counts that stand for each batch of the population.
    pub(super) standings: Vec<CountsInForce<'a>>,
    /// Whether each batch's unit has been annulled since the plan.
    pub(super) is_annulled: Vec<bool>,
    /// The assertions that imply the outcome. They differ from the population's if the acts in force have changed who
    /// is in the running, or who wins a tie.
    pub(super) assertions: Vec<CurrentAssertion>,
    /// The assertions that can stand in for the leader's against "against all", if another named candidate leads.
    pub(super) other_leaders: Vec<CurrentAssertion>,
    pub(super) rule: StoppingRule,
}

/// The state of one constituency's audit after the dice roll.
#[derive(Debug, Clone)]
pub(super) struct Conclusion {
    pub(super) decision: Decision,
    pub(super) risk_ppm: u32,
    /// Whether a sample of fixed size has been counted without meeting the risk limit.
    pub(super) is_inconclusive: bool,
    /// The index of the batch of each draw.
    pub(super) draws: Vec<usize>,
    /// The draws beyond a sample of fixed size that could still meet the risk limit.
    pub(super) optional_draws: Vec<usize>,
}

impl Examination<'_> {
    pub(super) fn conclude(&self, tickets: impl Iterator<Item = u128>) -> Conclusion {
        let errors: Vec<_> = (0..self.standings.len()).map(|index| self.error(index)).collect();
        let mut sample = Sample::new(&self.population, tickets, &errors, self.threshold(), self.rule);
        // An impossible count may be the discovery of omitted ballots, so nothing is final until it has been repeated.
        let awaits_second_count = self.standings.iter().any(CountsInForce::awaits_second_count);
        let is_fixed = self.rule.fixed_draws.is_some();
        let (decision, risk_ppm) = match self.find_final_decision(&sample) {
            Some(decided) if !awaits_second_count => decided,
            Some(_) => (Decision::Counting, sample.risk_ppm),
            None if is_fixed && (awaits_second_count || sample.counted_draws < sample.initial_draws) => {
                (Decision::Counting, sample.risk_ppm)
            }
            None => (self.choose_next_step(&sample), sample.risk_ppm),
        };
        let required = if is_fixed { sample.initial_draws.max(sample.counted_draws) } else { sample.draws.len() };
        let optional_draws = sample.draws.split_off(required.min(sample.draws.len()));
        let is_inconclusive = is_fixed && matches!(decision, Decision::DrawMore | Decision::CountEverything);
        Conclusion { decision, risk_ppm, is_inconclusive, draws: sample.draws, optional_draws }
    }

    /// Returns the batches with errors, if those errors make the sample demand more counting than a clean one would.
    /// Only the errors of the batches that pass `is_weighed` count.
    pub(super) fn find_alarming<T: Iterator<Item = u128>>(
        &self,
        tickets: impl Fn() -> T,
        is_weighed: impl Fn(UnitId) -> bool,
    ) -> Vec<usize> {
        let weigh = |(index, batch): (usize, &Batch<'_>)| {
            self.error(index).map(|error| if is_weighed(batch.unit) { error } else { 0 })
        };
        let errors: Vec<_> = self.population.batches.iter().enumerate().map(weigh).collect();
        let draw =
            |errors: &[Option<u128>]| Sample::new(&self.population, tickets(), errors, self.threshold(), self.rule);
        let sample = draw(&errors);
        let clean = draw(&vec![None; errors.len()]);
        let demands_more = sample.draws.len() > clean.draws.len() || (clean.is_sufficient && !sample.is_sufficient);
        if !demands_more || self.find_final_decision(&sample).is_some() {
            return Vec::new();
        }
        errors.iter().positions(|error| *error > Some(0)).collect()
    }

    /// Returns the most votes by which the counts of the batch at `index` narrow a margin.
    pub(super) fn count_overstated_votes(&self, index: usize) -> u64 {
        let to_votes = |Assertion { inequality, .. }: &Assertion| {
            let overstatement = self.standings[index].overstatement(&self.population.batches[index], inequality);
            let heaviest = inequality.gain_max().max(inequality.loss_max()).max(1);
            overstatement.max(0).unsigned_abs().div_ceil(heaviest.unsigned_abs())
        };
        self.population.assertions.iter().map(to_votes).max().unwrap_or(0).try_into().unwrap_or(u64::MAX)
    }

    /// Returns the error of the batch at `index`, or `None` if it has not been counted.
    pub(super) fn error(&self, index: usize) -> Option<u128> {
        let standing = &self.standings[index];
        standing.is_counted().then(|| self.population.error(index, standing))
    }

    /// Returns the smallest total error that would reduce one of the current margins to zero, on the scale of the
    /// weights.
    ///
    /// The weights were fixed before the dice, so the sample says nothing about an assertion that the plan did not
    /// have. The threshold is then 0, and only counting enough batches can confirm the outcome. Nor can a draw reflect
    /// an error that exceeds its batch's weight, so any such excess is taken from the margin instead.
    fn threshold(&self) -> u128 {
        let batches = self.population.batches.iter().zip(&self.standings);
        let with_surplus: Vec<_> = batches.filter(|(_, standing)| standing.has_surplus()).collect();
        let share = |CurrentAssertion { assertion, margin }: &CurrentAssertion| {
            if !self.population.assertions.contains(assertion) {
                return 0;
            }
            let inequality = &assertion.inequality;
            let excesses = with_surplus.iter().map(|(batch, standing)| {
                (standing.overstatement(batch, inequality) - batch.overstatement_max(inequality)).max(0)
            });
            let margin = (margin - excesses.sum::<i128>()).max(0);
            margin.unsigned_abs().saturating_mul(ONE) / assertion.margin.max(1).unsigned_abs()
        };
        self.assertions.iter().map(share).fold(ONE, u128::min)
    }

    /// Returns the decision and the risk, if no first count is needed any more.
    fn find_final_decision(&self, sample: &Sample) -> Option<(Decision, u32)> {
        let is_proven = |current: &CurrentAssertion| {
            let is_about_leader = matches!(current.assertion.claim, Claim::NotBehindAgainstAll { .. });
            self.holds_at_worst(current)
                || (is_about_leader && self.other_leaders.iter().any(|other| self.holds_at_worst(other)))
        };
        if self.assertions.iter().all(is_proven) {
            Some((Decision::Confirmed, 0))
        } else if self.batches_in_force().all(|index| !matches!(self.standings[index], CountsInForce::Uncounted)) {
            Some((Decision::NotConfirmed, MILLION))
        } else {
            (sample.is_sufficient && sample.is_counted()).then_some((Decision::Confirmed, sample.risk_ppm))
        }
    }

    fn choose_next_step(&self, sample: &Sample) -> Decision {
        let drawn: BTreeSet<usize> = sample.draws.iter().copied().collect();
        let ballots = |index: usize| u128::from(self.population.batches[index].ballots_max);
        let drawn_ballots: u128 = drawn.into_iter().map(ballots).sum();
        let all_ballots: u128 = (0..self.population.batches.len()).map(ballots).sum();
        if !sample.is_sufficient || is_most_of(drawn_ballots, all_ballots) {
            Decision::CountEverything
        } else if sample.draws.len() > sample.initial_draws {
            Decision::DrawMore
        } else {
            Decision::Counting
        }
    }

    /// Returns whether an assertion holds even if every uncounted batch has the largest possible error.
    fn holds_at_worst(&self, current: &CurrentAssertion) -> bool {
        let inequality = &current.assertion.inequality;
        let overstatement =
            |index: usize| self.standings[index].overstatement(&self.population.batches[index], inequality);
        self.batches_in_force().map(overstatement).fold(0, i128::saturating_add) < current.margin
    }

    /// Iterates over the indices of the batches that have not been annulled since the plan.
    fn batches_in_force(&self) -> impl Iterator<Item = usize> {
        (0..self.is_annulled.len()).filter(|index| !self.is_annulled[*index])
    }
}

/// Returns whether a sample holds so many of the ballots that it is simpler to count them all.
pub(super) const fn is_most_of(sampled_ballots: u128, all_ballots: u128) -> bool {
    4 * sampled_ballots > 3 * all_ballots
}
