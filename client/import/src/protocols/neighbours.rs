//! Detects votes that were entered one column too far left or right. All sums still hold, but each candidate gets a
//! neighbour's votes.
//!
//! A protocol is reported if its vote shares are far from its constituency's so far, but close to them when shifted by
//! one column. Constituencies are tracked separately, because the same columns hold different candidates in each.

use std::collections::HashMap;

/// The minimum number of protocols in a constituency for detecting votes that are shifted by one column. With a smaller
/// sample, chance similarities between stations would cause false warnings.
const ROWS_MIN: u64 = 10;
/// Stations with fewer votes than this are never reported as having shifted vote columns.
const VOTES_MIN: u64 = 50;
/// Maximum number of constituencies whose running vote totals are kept in memory. If another one appears, all running
/// totals are discarded.
const CONSTITUENCIES_MAX: usize = 512;

/// Running vote totals for each constituency, by its region and its name. Some regions restart the numbering at 1.
#[derive(Debug, Default)]
pub(super) struct Neighbours(HashMap<[String; 2], Votes>);

impl Neighbours {
    /// Returns whether the row's votes seem to be shifted by one column, judging by the other stations in its
    /// constituency. Votes that do not seem shifted are added to the constituency's totals.
    pub(super) fn is_shifted(&mut self, constituency: [String; 2], votes: &[u64]) -> bool {
        if self.0.len() >= CONSTITUENCIES_MAX && !self.0.contains_key(&constituency) {
            self.0.clear();
        }
        self.0.entry(constituency).or_default().is_shifted(votes)
    }
}

/// Running vote totals for one constituency.
#[derive(Debug, Default)]
struct Votes {
    votes: Vec<u64>,
    rows: u64,
}

impl Votes {
    fn is_shifted(&mut self, votes: &[u64]) -> bool {
        self.votes.resize(votes.len(), 0);
        let total = votes.iter().sum::<u64>();
        if self.rows >= ROWS_MIN && total >= VOTES_MIN && votes.len() > 2 {
            let here = self.distance(votes, total, |index| index);
            let last = votes.len() - 1;
            let left = self.distance(votes, total, |index| if index == last { 0 } else { index + 1 });
            let right = self.distance(votes, total, |index| index.checked_sub(1).unwrap_or(last));
            // Report if at least half of the votes deviate from the totals, and shifting cuts that to a quarter or
            // less.
            let whole = u128::from(total) * u128::from(self.votes.iter().sum::<u64>());
            if here >= whole && left.min(right) * 4 <= here {
                return true;
            }
        }
        self.rows += 1;
        self.votes.iter_mut().zip(votes).for_each(|(sum, votes)| *sum += votes);
        false
    }

    /// Returns the L1 distance between a row's vote shares and the constituency's, multiplied by the row's total votes
    /// and by the constituency's. The result ranges from 0, if the shares are equal, to twice the product of the two
    /// totals, if no candidate has votes in both the row and the constituency's totals.
    fn distance(&self, votes: &[u64], total: u64, from: impl Fn(usize) -> usize) -> u128 {
        let all = u128::from(self.votes.iter().sum::<u64>());
        let apart = |(index, sum): (usize, &u64)| {
            (u128::from(votes[from(index)]) * all).abs_diff(u128::from(*sum) * u128::from(total))
        };
        self.votes.iter().enumerate().map(apart).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::Votes;

    #[test]
    fn shifted_vote_columns_are_detected_but_a_stronghold_is_not_flagged() {
        let mut table = Votes::default();
        assert!((0..20).all(|row| !table.is_shifted(&[400 + row, 250 - row, 40, 10])));
        assert!(table.is_shifted(&[10, 410, 240, 45]) && table.is_shifted(&[250, 40, 10, 400]));
        assert!(
            !table.is_shifted(&[250, 400, 40, 10])
                && !table.is_shifted(&[10, 20, 10, 500])
                && !table.is_shifted(&[0, 9, 5, 1])
        );
    }
}
