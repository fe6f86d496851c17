//! P. B. Stark's Kaplan–Markov test, for batches that are drawn with replacement in proportion to their weights.
//!
//! Each draw multiplies the risk by `(1 − 1/U) / (1 − t)`. `U` is the total weight, and `t` is the drawn batch's
//! *taint*: its error as a share of its weight. If the outcome is wrong, the chance that the product ever falls to the
//! risk limit is at most that limit.

use crate::batch::Observation;
use crate::population::Population;
use crate::{MILLION, ONE};

/// The maximum number of draws in a paper audit's sample. If more are needed, a full hand count is simpler.
const DRAWS_MAX: u32 = 10_000;
/// The measured risk above which the audit stops sampling, because the errors found suggest that the outcome is wrong.
const RISK_MAX: u128 = 1_000 * ONE;

/// The paper audit's measured risk: a running product with one factor per draw, rounded up at each step.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Risk {
    value: u128,
    total_weight: u128,
    /// The smallest total counting error that would make the reported outcome wrong.
    threshold: u128,
}

impl Risk {
    pub(crate) fn new(total_weight: u128, threshold: u128) -> Self {
        Self { value: ONE, total_weight, threshold: threshold.min(total_weight) }
    }

    /// Updates the measured risk after one batch has been drawn, given that batch's weight and the error found in it.
    pub(crate) fn update(&mut self, weight: u128, error: u128) {
        if self.is_hopeless() || error >= weight {
            self.value = u128::MAX;
            return;
        }
        let if_clean = (self.value * (self.total_weight - self.threshold)).div_ceil(self.total_weight);
        self.value = (if_clean * weight).div_ceil(weight - error);
    }

    const fn is_hopeless(&self) -> bool {
        self.value > RISK_MAX
    }

    /// Returns the risk in parts per million, rounded up and at most a million.
    pub(crate) fn ppm(&self) -> u32 {
        self.value.min(ONE).div_ceil(ONE / u128::from(MILLION)) as u32
    }
}

/// Returns the number of draws needed to meet the risk limit if no error is found, or `None` if no sample can meet it.
pub(crate) fn clean_draws(total_weight: u128, limit_ppm: u32) -> Option<u32> {
    if total_weight == 0 {
        return None;
    }
    let mut risk = Risk::new(total_weight, ONE);
    (1..=DRAWS_MAX).find(|_| {
        risk.update(1, 0);
        risk.ppm() <= limit_ppm
    })
}

/// The random sample of batches that a paper audit requires, given the batches that have been counted so far.
#[derive(Debug, Clone)]
pub(crate) struct Sample {
    /// For each draw, the index of the batch that was drawn.
    pub(crate) draws: Vec<usize>,
    /// The measured risk, in parts per million. The calculation takes the draws in order, and stops at the first drawn
    /// batch that has not been counted yet.
    pub(crate) risk_ppm: u32,
    /// Whether the sample is large enough to meet the risk limit, assuming that its uncounted batches have no errors.
    pub(crate) is_sufficient: bool,
}

impl Sample {
    /// Draws batches until the risk falls to the risk limit. Batches that have not been counted yet are assumed to have
    /// no errors, so the sample can grow but never shrink as audit counts come in.
    pub(crate) fn new(
        population: &Population<'_>,
        tickets: impl Iterator<Item = u128>,
        observations: &[Option<Observation<'_>>],
        threshold: u128,
        limit_ppm: u32,
    ) -> Self {
        let mut sample = Self { draws: Vec::new(), risk_ppm: MILLION, is_sufficient: false };
        let Some(initial) = clean_draws(population.total_weight(), limit_ppm) else { return sample };
        let mut risk = Risk::new(population.total_weight(), threshold);
        let mut is_counted = true;
        for (ticket, number) in tickets.zip(1..=DRAWS_MAX) {
            let index = population.holder_of(ticket);
            let observation = observations[index];
            risk.update(population.weight(index), observation.map_or(0, |found| population.error(index, found)));
            sample.draws.push(index);
            is_counted &= observation.is_some();
            if is_counted {
                sample.risk_ppm = risk.ppm();
            }
            sample.is_sufficient = risk.ppm() <= limit_ppm;
            // The first sample has been announced, so it stays listed even if sampling has become hopeless.
            if sample.is_sufficient || ((risk.is_hopeless() || threshold == 0) && number >= initial) {
                break;
            }
        }
        sample
    }
}
