//! The batches that an audit can draw. Each is weighted by the largest share of a margin that it can overstate.

use super::assertion::{Assertion, Contest, Inequality};
use super::batch::Batch;
use super::standing::CountsInForce;
use super::{MILLION, ONE};
use crate::definition::Definition;
use crate::kinds::AuditMethod;
use crate::tally::{FrozenContest, FrozenResults};
use std::collections::BTreeMap;

/// The maximum total weight of the batches from which a sample can be drawn. The limit keeps multiplications from
/// overflowing 128 bits.
const TOTAL_WEIGHT_MAX: u128 = 1_000_000 * ONE;

/// One constituency's assertions, and the batches whose errors could make one of them false.
#[derive(Debug, Clone)]
pub(super) struct Population<'a> {
    pub(super) assertions: Vec<Assertion>,
    /// The paper audit's batches of ballots, sorted by unit id.
    pub(super) batches: Vec<Batch<'a>>,
    /// The running total of the batches' weights. Empty if no sample can confirm the outcome.
    cumulative: Vec<u128>,
}

impl<'a> Population<'a> {
    pub(super) fn from_frozen(
        definition: &Definition,
        frozen: &'a FrozenResults,
        contest: &FrozenContest,
        method: Option<AuditMethod>,
    ) -> Self {
        let number = contest.constituency;
        let assertions =
            Contest::from_frozen(definition, contest).map(|contest| contest.assertions()).unwrap_or_default();
        let batches = frozen.units.iter().map(|(id, unit)| {
            let is_own_hall =
                method.is_some() && !id.is_mobile() && definition.shown_constituency(id.station) == number;
            let roll = if is_own_hall { frozen.roll_of(id.station) } else { 0 };
            Batch::from_frozen(*id, unit, number, roll, method)
        });
        Self::new(assertions, batches.collect())
    }

    pub(super) fn new(assertions: Vec<Assertion>, mut batches: Vec<Batch<'a>>) -> Self {
        let has_line = assertions.iter().any(|assertion| assertion.inequality.line != 0);
        batches.retain(|batch| batch.ballots_max > 0 || batch.unrecorded_max > 0 || (has_line && batch.line_max > 0));
        let mut population = Self { assertions, batches, cumulative: Vec::new() };
        population.cumulative = population.accumulate_weights().unwrap_or_default();
        population
    }

    fn accumulate_weights(&self) -> Option<Vec<u128>> {
        if self.assertions.iter().any(|assertion| assertion.margin <= 0) {
            return None;
        }
        let mut total: u128 = 0;
        // Most batches are small hidden cells, and those of the same size have the same weight.
        let mut weights = BTreeMap::new();
        let add = |batch: &Batch<'a>| {
            let Batch { unit: _, counts, ballots, ballots_max, line, line_max, unrecorded_max } = *batch;
            let weight = weights
                .entry((counts, ballots, ballots_max, line, line_max, unrecorded_max))
                .or_insert_with(|| self.largest_share(|inequality| batch.overstatement_max(inequality)));
            total = total.saturating_add(*weight);
            (total <= TOTAL_WEIGHT_MAX).then_some(total)
        };
        self.batches.iter().map(add).collect()
    }

    /// Divides each assertion's `overstatement` by its margin, and returns the largest ratio as a fixed-point number,
    /// rounded up.
    fn largest_share(&self, overstatement: impl Fn(&Inequality) -> i128) -> u128 {
        let share = |assertion: &Assertion| {
            let overstatement = overstatement(&assertion.inequality).max(0).unsigned_abs();
            overstatement.saturating_mul(ONE).div_ceil(assertion.margin.max(1).unsigned_abs())
        };
        self.assertions.iter().map(share).max().unwrap_or(0)
    }

    /// Returns the sum of all weights, or 0 if no sample can be drawn.
    pub(super) fn total_weight(&self) -> u128 {
        self.cumulative.last().copied().unwrap_or(0)
    }

    pub(super) fn weight(&self, index: usize) -> u128 {
        let up_to = |index: usize| self.cumulative.get(index).copied().unwrap_or(0);
        up_to(index) - index.checked_sub(1).map_or(0, up_to).min(up_to(index))
    }

    /// Returns the index of the batch that the draw `ticket` selects. Each batch covers a range of ticket numbers whose
    /// length equals the batch's weight.
    pub(super) fn holder_of(&self, ticket: u128) -> usize {
        self.cumulative.partition_point(|up_to| *up_to <= ticket)
    }

    /// Returns the error that the boards' counts revealed in the batch at `index`. The error is on the same scale as
    /// the batch's weight, and is capped at that weight.
    pub(super) fn error(&self, index: usize, standing: &CountsInForce<'_>) -> u128 {
        let batch = &self.batches[index];
        if standing.matches(batch) {
            return 0;
        }
        self.largest_share(|inequality| standing.overstatement(batch, inequality)).min(self.weight(index))
    }

    /// Returns an error as a share of its batch's weight, in parts per million.
    pub(super) fn taint_ppm(&self, index: usize, error: u128) -> u32 {
        (error * u128::from(MILLION)).div_ceil(self.weight(index).max(1)) as u32
    }
}
