//! Compares votes with a share of a base, in exact integers.

use super::Interval;
use crate::tally::{BaseKind, without};
use serde::{Deserialize, Serialize};

/// A fraction from 0 to 1, as the definition writes it: `0.7%` is 7/1000.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fraction {
    /// The numerator, which never exceeds the denominator.
    pub numerator: u32,
    /// The denominator, which is positive.
    pub denominator: u32,
}

impl Fraction {
    /// Reads `2/3`, `5%` or `0.7%`. A bare number is refused, because `0.5` could mean a half or half a per cent.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (numerator, denominator) = match text.strip_suffix('%') {
            None => text.split_once('/').and_then(|(above, below)| parse_number(above).zip(parse_number(below)))?,
            Some(percentage) => match percentage.split_once('.') {
                None => (parse_number(percentage)?, 100),
                Some((_, decimals)) if decimals.len() > 4 => return None,
                Some((whole, decimals)) => {
                    let scale = 10_u32.pow(decimals.len() as u32);
                    (parse_number(whole)?.checked_mul(scale)?.checked_add(parse_number(decimals)?)?, 100 * scale)
                }
            },
        };
        (denominator > 0 && numerator <= denominator).then_some(Self { numerator, denominator })
    }
}

/// Reads one to nine digits, without a sign.
pub(super) fn parse_number(text: &str) -> Option<u32> {
    text.parse().ok().filter(|_| text.len() <= 9 && text.bytes().all(|byte| byte.is_ascii_digit()))
}

/// A share of a base that votes must reach or exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Threshold {
    /// The required share.
    pub share: Fraction,
    /// Whether exactly that share is too little.
    pub must_exceed: bool,
    /// The figure that it is a share of. [`BaseKind::Roll`] is the electorate.
    pub base: BaseKind,
}

impl Threshold {
    pub(in crate::tally) const fn more_than_half(base: BaseKind) -> Self {
        Self { share: Fraction { numerator: 50, denominator: 100 }, must_exceed: true, base }
    }

    /// Tests `votes`, given that up to `missing` ballots may be added and up to `excess` removed.
    pub(super) fn test(self, votes: u64, bases: Bases, missing: u64, excess: u64) -> ThresholdTest {
        let base = bases.get(self.base);
        let numerator = i128::from(self.share.numerator);
        let denominator = i128::from(self.share.denominator.max(1));
        let to_exceed = numerator * i128::from(base) - i128::from(!self.must_exceed);
        let surplus = denominator * i128::from(votes) - to_exceed;
        // Each ballot raises a base of ballots, whoever it is for.
        let (against, more_voters) = match self.base {
            BaseKind::Roll => (0, i128::from(bases.electorate.max.saturating_sub(base))),
            _ => (numerator, 0),
        };
        let in_favour = denominator - against;
        let status = Status::from_range(
            surplus - against * i128::from(missing) - in_favour * i128::from(excess) - numerator * more_voters,
            surplus + in_favour * i128::from(missing) + against * i128::from(excess),
        );
        let needed = u64::try_from(to_exceed.div_euclid(denominator) + 1).unwrap_or(u64::MAX);
        ThresholdTest { threshold: self, base, needed, votes, status }
    }
}

/// The comparison of a number of votes with a [`Threshold`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThresholdTest {
    /// The requirement.
    pub threshold: Threshold,
    /// The value of the base so far.
    pub base: u64,
    /// The fewest votes that meet the threshold at that value.
    pub needed: u64,
    /// The votes so far.
    pub votes: u64,
    /// Whether the threshold is met.
    pub status: Status,
}

impl ThresholdTest {
    /// Returns the votes to spare, which are negative below the threshold.
    #[must_use]
    pub fn distance(&self) -> i128 {
        i128::from(self.votes) - i128::from(self.needed)
    }
}

/// Whether a condition holds. Several conditions together have the least of their statuses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// It fails wherever the uncounted ballots go.
    Missed,
    /// The uncounted ballots decide.
    Open,
    /// It holds wherever the uncounted ballots go.
    Met,
}

impl Status {
    /// Returns the status of the condition that a value in `min..=max` is positive.
    pub(in crate::tally) const fn from_range(min: i128, max: i128) -> Self {
        match (min > 0, max > 0) {
            (true, _) => Self::Met,
            (false, true) => Self::Open,
            (false, false) => Self::Missed,
        }
    }
}

/// The figures of one area that a threshold can be a share of.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Bases {
    valid: u64,
    ballots: u64,
    /// Missing protocols can leave the electorate uncertain. Its lower bound is the figure that is shown.
    pub(super) electorate: Interval,
}

impl Bases {
    pub(super) fn new(counts: &[u64], struck: &[u32], electorate: Interval) -> Self {
        let valid = without(counts, struck).into_iter().rev().skip(1).fold(0, u64::saturating_add);
        Self { valid, ballots: counts.iter().copied().fold(0, u64::saturating_add), electorate }
    }

    pub(super) const fn add(&mut self, other: Self) {
        self.valid = self.valid.saturating_add(other.valid);
        self.ballots = self.ballots.saturating_add(other.ballots);
        self.electorate.add(other.electorate);
    }

    pub(super) const fn get(self, kind: BaseKind) -> u64 {
        match kind {
            BaseKind::ValidBallots => self.valid,
            // No rule accepts a line as its base.
            BaseKind::AllBallots | BaseKind::ProtocolLine => self.ballots,
            BaseKind::Roll => self.electorate.min,
        }
    }
}
