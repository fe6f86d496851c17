//! The sequential tests that decide when to stop, for batches that are drawn with replacement in proportion to their
//! weights.
//!
//! Let `U` be the total weight, and `t` the drawn batch's *taint*: its error as a share of its weight. The betting test
//! with the stake `s` divides the risk by `1 − s + s·(1 − t) / (1 − 1/U)` at each draw. If the outcome is wrong, that
//! factor is at most 1 on average, so the chance that the risk ever falls to the risk limit is at most that limit.
//! Plans without a method use P. B. Stark's Kaplan–Markov test, which is the case `s = 1` with its own rounding.

use super::population::Population;
use super::{MILLION, ONE};
use crate::kinds::{AUDIT_DRAWS_MAX, AuditMethod};

/// The measured risk above which the audit stops sampling, because the errors found suggest that the outcome is wrong.
const RISK_MAX: u128 = 1_000 * ONE;

/// The part of a plan that decides when its sample ends.
#[derive(Debug, Clone, Copy)]
pub(super) struct StoppingRule {
    pub(super) limit_ppm: u32,
    /// The stake of the betting test, or `None` for the Kaplan–Markov test.
    pub(super) stake_ppm: Option<u32>,
    /// The number of draws in a sample of fixed size.
    pub(super) fixed_draws: Option<u32>,
}

impl StoppingRule {
    pub(super) fn new(limit_ppm: u32, method: Option<AuditMethod>) -> Self {
        Self {
            limit_ppm,
            stake_ppm: method.map(|method| method.stake_ppm.min(MILLION)),
            fixed_draws: method.map(|method| method.draws_max.min(AUDIT_DRAWS_MAX)).filter(|draws| *draws > 0),
        }
    }

    /// Returns the size of the sample if no error is found, and the risk that it reaches. Returns `None` if nothing can
    /// be drawn, or if a sample without a fixed size cannot meet the risk limit.
    pub(super) fn clean_sample(&self, total_weight: u128) -> Option<(u32, u32)> {
        if total_weight == 0 {
            return None;
        }
        let mut risk = Risk::new(total_weight, ONE, self.stake_ppm);
        (1..=AUDIT_DRAWS_MAX).find_map(|draws| {
            risk.update(1, 0);
            let is_last = self.fixed_draws.map_or(risk.ppm() <= self.limit_ppm, |fixed| draws == fixed);
            is_last.then(|| (draws, risk.ppm()))
        })
    }

    /// Returns the size of the [clean sample](Self::clean_sample).
    pub(super) fn initial_draws(&self, total_weight: u128) -> Option<u32> {
        self.clean_sample(total_weight).map(|(draws, _)| draws)
    }
}

/// The paper audit's measured risk: a running product with one factor per draw, rounded up at each step.
#[derive(Debug, Clone, Copy)]
pub(super) struct Risk {
    value: u128,
    total_weight: u128,
    /// The smallest total counting error that would make the reported outcome wrong.
    threshold: u128,
    stake_ppm: Option<u32>,
}

impl Risk {
    pub(super) fn new(total_weight: u128, threshold: u128, stake_ppm: Option<u32>) -> Self {
        Self { value: ONE, total_weight, threshold: threshold.min(total_weight), stake_ppm }
    }

    /// Updates the measured risk after one batch has been drawn, given that batch's weight and the error found in it.
    pub(super) fn update(&mut self, weight: u128, error: u128) {
        let kept = weight.saturating_sub(error);
        let value = match self.stake_ppm {
            _ if self.is_hopeless() => None,
            Some(stake_ppm) => self.after_bet(stake_ppm.into(), weight, kept),
            None => self.after_kaplan_markov(weight, kept),
        };
        self.value = value.unwrap_or(u128::MAX);
    }

    /// Returns the risk after a bet, or `None` if everything was lost. Weights are at most 10¹⁸ and the risk at most
    /// 10¹⁵, so no product exceeds 10³⁶.
    fn after_bet(&self, stake_ppm: u128, weight: u128, kept: u128) -> Option<u128> {
        let million = u128::from(MILLION);
        let untainted = (ONE * kept).checked_div(weight)?;
        let payout = untainted * self.total_weight / (self.total_weight - self.threshold).max(1);
        let factor = ((million - stake_ppm) * ONE + stake_ppm * payout) / million;
        (factor > 0).then(|| (self.value * ONE).div_ceil(factor))
    }

    fn after_kaplan_markov(&self, weight: u128, kept: u128) -> Option<u128> {
        let if_clean = (self.value * (self.total_weight - self.threshold)).div_ceil(self.total_weight);
        (kept > 0).then(|| (if_clean * weight).div_ceil(kept))
    }

    const fn is_hopeless(&self) -> bool {
        self.value > RISK_MAX
    }

    /// Returns the risk in parts per million, rounded up and at most a million.
    pub(super) fn ppm(&self) -> u32 {
        self.value.min(ONE).div_ceil(ONE / u128::from(MILLION)) as u32
    }
}

/// The random sample of batches that a paper audit requires, given the batches that have been counted so far.
#[derive(Debug, Clone)]
pub(super) struct Sample {
    /// For each draw, the index of the batch that was drawn.
    pub(super) draws: Vec<usize>,
    /// The number of draws if no error is found.
    pub(super) initial_draws: usize,
    /// The length of the longest run of draws, from the first, whose batches have all been counted.
    pub(super) counted_draws: usize,
    /// The measured risk after `counted_draws`, in parts per million.
    pub(super) risk_ppm: u32,
    /// Whether the sample is large enough to meet the risk limit, assuming that its uncounted batches have no errors.
    pub(super) is_sufficient: bool,
}

impl Sample {
    /// Draws batches until the risk falls to the risk limit. `errors` has the error of each batch that has been
    /// counted. The others are assumed to have none, so that further counts can only extend the sample.
    pub(super) fn new(
        population: &Population<'_>,
        tickets: impl Iterator<Item = u128>,
        errors: &[Option<u128>],
        threshold: u128,
        rule: StoppingRule,
    ) -> Self {
        let mut sample =
            Self { draws: Vec::new(), initial_draws: 0, counted_draws: 0, risk_ppm: MILLION, is_sufficient: false };
        let Some(initial) = rule.initial_draws(population.total_weight()) else { return sample };
        sample.initial_draws = initial as usize;
        let mut risk = Risk::new(population.total_weight(), threshold, rule.stake_ppm);
        for (ticket, number) in tickets.zip(1..=AUDIT_DRAWS_MAX) {
            let index = population.holder_of(ticket);
            risk.update(population.weight(index), errors[index].unwrap_or(0));
            if sample.is_counted() && errors[index].is_some() {
                sample.counted_draws += 1;
                sample.risk_ppm = risk.ppm();
            }
            sample.draws.push(index);
            sample.is_sufficient = risk.ppm() <= rule.limit_ppm;
            // The first sample has been announced, so it stays listed even if sampling has become hopeless.
            if number >= initial && (sample.is_sufficient || risk.is_hopeless() || threshold == 0) {
                break;
            }
        }
        sample
    }

    /// Returns whether every drawn batch has been counted.
    pub(super) const fn is_counted(&self) -> bool {
        self.counted_draws == self.draws.len()
    }
}
