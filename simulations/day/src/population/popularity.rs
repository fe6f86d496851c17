//! Models the probability of each ballot position. A few candidates get most of the votes, a few percent vote against
//! all, and a few percent of the ballots are invalid.

use crate::random::{Randomness, below};
use std::cmp::Reverse;
use tamga_ledger::kinds::Constituency;

/// The number of votes for "against all", per thousand votes for candidates.
const AGAINST_ALL_PER_MILLE: u64 = 32;
/// The number of invalid ballots, per thousand votes for candidates.
const INVALID_PER_MILLE: u64 = 26;

/// The probability weights with which simulated voters choose a constituency's ballot positions, stored as running
/// totals.
#[derive(Debug, Clone)]
pub(super) struct Popularity(Vec<u64>);

impl Popularity {
    /// Randomly assigns a popularity weight to each of a constituency's ballot positions. Candidates are ranked at
    /// random, and lower-ranked candidates get smaller weights.
    pub(super) fn draw(randomness: &Randomness, constituency: &Constituency) -> Self {
        let mut draws = randomness.stream(&format!("popularity {}", constituency.number));
        let mut ranks: Vec<u64> = (0..constituency.candidates.len() as u64).collect();
        draws.shuffle(&mut ranks);
        let mut weights: Vec<u64> =
            ranks.into_iter().map(|rank| 1_000_000 / (rank + 2) * (700 + draws.below(601)) / 1_000).collect();
        let candidates: u64 = weights.iter().sum();
        weights.push(candidates * AGAINST_ALL_PER_MILLE / 1_000);
        weights.push(candidates * INVALID_PER_MILLE / 1_000);
        let cumulative = weights.iter().scan(0, |sum, weight| {
            *sum += weight;
            Some(*sum)
        });
        Self(cumulative.collect())
    }

    /// Returns the candidates' indices, starting with the most popular.
    pub(super) fn rank(&self) -> Vec<usize> {
        let weight = |index: usize| self.0[index] - index.checked_sub(1).map_or(0, |before| self.0[before]);
        let mut candidates: Vec<usize> = (0..self.0.len().saturating_sub(2)).collect();
        candidates.sort_by_key(|index| Reverse(weight(*index)));
        candidates
    }

    /// Moves half of every position's voters to the most popular candidate.
    pub(super) fn favour_the_leader(&mut self) {
        let Some((leader, total)) = self.rank().first().copied().zip(self.0.last().copied()) else { return };
        self.0[leader..].iter_mut().for_each(|up_to| *up_to += total);
    }

    /// Uses 64 random bits to pick a ballot position according to the weights.
    pub(super) fn pick(&self, bits: u64) -> usize {
        let total = self.0.last().copied().unwrap_or(0);
        let at = below(bits, total);
        self.0.partition_point(|up_to| *up_to <= at).min(self.0.len().saturating_sub(1))
    }
}
