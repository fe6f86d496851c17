//! Weighted sums of the figures that outcomes depend on.

use crate::tally::BaseKind;
use crate::tally::counting::Threshold;
use std::collections::BTreeMap;
use std::ops::{Add, Mul, Sub};

/// The weights of one constituency's figures.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Weights {
    /// By ballot position. Empty if no vote has a weight.
    pub(super) votes: Vec<i128>,
    pub(super) line: i128,
    pub(super) electorate: i128,
    pub(super) cancelled: i128,
}

/// A weighted sum of figures, plus a constant. As a condition, it holds if it is positive.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct LinearForm {
    /// By constituency.
    pub(super) weights: BTreeMap<u32, Weights>,
    /// If set, only the places in this region count.
    pub(super) region: Option<u32>,
    pub(super) constant: i128,
}

impl LinearForm {
    /// Returns the opposite condition. All figures are integers, so `f ≤ 0` is `1 − f > 0`.
    pub(super) fn opposite(self) -> Self {
        self * -1 + 1
    }

    /// Returns the condition that this sum reaches a threshold's share of `base`.
    pub(super) fn reaches(self, threshold: Threshold, base: Self) -> Self {
        let share = threshold.share;
        self * share.denominator.into() - base * share.numerator.into() + i128::from(!threshold.must_exceed)
    }

    /// Returns whether a line, an electorate or the cancelled ballots have a weight.
    pub(crate) fn reads_bases(&self) -> bool {
        self.weights.values().any(|one| [one.line, one.electorate, one.cancelled] != [0; 3])
    }
}

impl Add for LinearForm {
    type Output = Self;

    fn add(mut self, other: Self) -> Self {
        for (constituency, added) in other.weights {
            let sum = self.weights.entry(constituency).or_default();
            sum.votes.resize(sum.votes.len().max(added.votes.len()), 0);
            sum.votes.iter_mut().zip(added.votes).for_each(|(sum, weight)| *sum += weight);
            sum.line += added.line;
            sum.electorate += added.electorate;
            sum.cancelled += added.cancelled;
        }
        self + other.constant
    }
}

impl Add<i128> for LinearForm {
    type Output = Self;

    fn add(self, constant: i128) -> Self {
        Self { constant: self.constant + constant, ..self }
    }
}

impl Sub for LinearForm {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.add(other.mul(-1))
    }
}

impl Mul<i128> for LinearForm {
    type Output = Self;

    fn mul(mut self, factor: i128) -> Self {
        for Weights { votes, line, electorate, cancelled } in self.weights.values_mut() {
            votes.iter_mut().chain([line, electorate, cancelled]).for_each(|weight| *weight *= factor);
        }
        Self { constant: self.constant * factor, ..self }
    }
}

/// Builds the forms of one constituency's figures.
#[derive(Debug, Clone, Copy)]
pub(super) struct Terms<'a> {
    pub(super) constituency: u32,
    /// The number of counts, including "against all" and the invalid ballots.
    pub(super) positions: u32,
    pub(super) struck: &'a [u32],
}

impl Terms<'_> {
    /// Returns the votes for one position.
    pub(super) fn votes(self, position: u32) -> LinearForm {
        self.sum(|other| other == position)
    }

    /// Returns the sum of the votes for the wanted positions.
    pub(super) fn sum(self, is_wanted: impl Fn(u32) -> bool) -> LinearForm {
        let votes = (1..=self.positions).map(|position| i128::from(is_wanted(position))).collect();
        self.weigh(Weights { votes, ..Weights::default() })
    }

    pub(super) fn base(self, kind: BaseKind) -> LinearForm {
        match kind {
            BaseKind::ValidBallots => self.sum(|one| one != self.positions && !self.struck.contains(&one)),
            BaseKind::AllBallots => self.sum(|_| true),
            BaseKind::ProtocolLine => self.weigh(Weights { line: 1, ..Weights::default() }),
            BaseKind::Roll => self.weigh(Weights { electorate: 1, ..Weights::default() }),
        }
    }

    /// Returns the ballots of annulled units.
    pub(super) fn annulled(self) -> LinearForm {
        self.weigh(Weights { cancelled: 1, ..Weights::default() })
    }

    fn weigh(self, weights: Weights) -> LinearForm {
        LinearForm { weights: BTreeMap::from([(self.constituency, weights)]), ..LinearForm::default() }
    }
}
