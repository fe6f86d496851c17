//! Seat allocation: the candidates with the most votes win, subject to a gender quota, and ties are decided by lot.

use crate::kinds::{Candidate, Code, Sex};
use serde::{Deserialize, Serialize};

/// A candidate who gets a seat.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElectedCandidate {
    /// The candidate's ballot position.
    pub position: u32,
    /// Votes received.
    pub votes: u64,
}

/// The outcome of seat allocation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
pub enum Seats {
    /// Counts are missing; no winner can be named yet.
    #[default]
    Incomplete,
    /// An act in force annuls the vote in the constituency.
    Annulled,
    /// The result is so close that ballots from annulled units could change it. Those ballots are already included in
    /// the opened total of hidden cells, and cannot be subtracted without breaking ballot secrecy.
    Uncertain {
        /// The number of ballots from annulled units that could change the result.
        papers: u64,
    },
    /// Candidates are tied for a seat, and the law requires drawing lots.
    NeedsLot {
        /// Ballot positions of the tied candidates.
        tied: Vec<u32>,
        /// The candidates who rank above the tied ones and are elected.
        elected: Vec<ElectedCandidate>,
    },
    /// The allocation is complete.
    Filled {
        /// The elected candidates, in order of votes.
        elected: Vec<ElectedCandidate>,
    },
}

impl Seats {
    /// Returns the sorted ballot positions of the elected candidates, or `None` unless the allocation is complete.
    #[must_use]
    pub fn positions(&self) -> Option<Vec<u32>> {
        let Self::Filled { elected } = self else { return None };
        let mut positions: Vec<u32> = elected.iter().map(|one| one.position).collect();
        positions.sort_unstable();
        Some(positions)
    }
}

/// Allocates `seats` to the candidates with the most votes, with at most `same_sex_max` of one sex (0 for no limit).
///
/// `counts` is indexed by ballot position. The entries after the candidates (against all, invalid) are ignored.
/// Candidates without votes get no seat. A tie that affects who is elected yields `Seats::NeedsLot`.
#[must_use]
pub fn seats(candidates: &[Candidate], counts: &[u64], seats: u32, same_sex_max: u32) -> Seats {
    seats_with_lots(candidates, counts, seats, same_sex_max, &[])
}

/// Like [`seats`], but breaks ties with lots that have been drawn. Each lot lists ballot positions in the order drawn.
/// A tie is decided by the latest lot that contains all tied candidates.
pub(crate) fn seats_with_lots(
    candidates: &[Candidate],
    counts: &[u64],
    seats: u32,
    same_sex_max: u32,
    lots: &[Vec<u32>],
) -> Seats {
    seats_within_limits(candidates, counts, seats, SexLimits::new(same_sex_max), lots)
}

/// The most seats that men can take, and the most that women can.
#[derive(Debug, Clone, Copy)]
pub(super) struct SexLimits([u32; 2]);

impl SexLimits {
    /// Limits both sexes to `same_sex_max` seats, or neither if it is 0.
    pub(super) const fn new(same_sex_max: u32) -> Self {
        Self([if same_sex_max == 0 { u32::MAX } else { same_sex_max }; 2])
    }

    /// Also keeps `reserved` of the `seats` for women.
    pub(super) fn with_reserved(self, reserved: u32, seats: u32) -> Self {
        let [men, women] = self.0;
        if reserved == 0 { self } else { Self([men.min(seats.saturating_sub(reserved)), women]) }
    }

    pub(super) fn get(self, sex: Code<Sex>) -> u32 {
        self.0[usize::from(sex.number() & 1)]
    }
}

/// Like [`seats_with_lots`], with a separate limit for each sex.
pub(super) fn seats_within_limits(
    candidates: &[Candidate],
    counts: &[u64],
    seats: u32,
    limits: SexLimits,
    lots: &[Vec<u32>],
) -> Seats {
    let mut ranking: Vec<(&Candidate, u64)> = candidates.iter().zip(counts.iter().copied()).collect();
    ranking.sort_by_key(|(candidate, votes)| (std::cmp::Reverse(*votes), candidate.position));
    let mut elected = Vec::new();
    let mut by_sex = [0_u32; 2];
    let has_quota = |sex: Code<Sex>, by_sex: &[u32; 2]| by_sex[usize::from(sex.number() & 1)] < limits.get(sex);
    let mut rest = ranking.as_slice();
    while let Some((_, votes)) = rest.first().copied()
        && votes > 0
        && (elected.len() as u32) < seats
    {
        let tied_len = rest.partition_point(|(_, other)| *other == votes);
        let (group, after) = rest.split_at(tied_len);
        rest = after;
        let mut eligible: Vec<&Candidate> = group
            .iter()
            .map(|(candidate, _)| *candidate)
            .filter(|candidate| has_quota(candidate.sex, &by_sex))
            .collect();
        let free = seats - elected.len() as u32;
        let fits = |sex: Code<Sex>| {
            let count = eligible.iter().filter(|candidate| candidate.sex == sex).count() as u32;
            by_sex[usize::from(sex.number())] + count <= limits.get(sex)
        };
        if eligible.len() as u32 > free || !fits(Sex::Male.code()) || !fits(Sex::Female.code()) {
            let drawn = |lot: &&Vec<u32>| eligible.iter().all(|candidate| lot.contains(&candidate.position));
            let Some(lot) = lots.iter().rev().find(drawn) else {
                let tied = eligible.iter().map(|candidate| candidate.position).collect();
                return Seats::NeedsLot { tied, elected };
            };
            eligible.sort_by_key(|candidate| lot.iter().position(|position| *position == candidate.position));
        }
        for candidate in eligible {
            if (elected.len() as u32) < seats && has_quota(candidate.sex, &by_sex) {
                by_sex[usize::from(candidate.sex.number() & 1)] += 1;
                elected.push(ElectedCandidate { position: candidate.position, votes });
            }
        }
    }
    Seats::Filled { elected }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(sexes: &[u8]) -> Vec<Candidate> {
        let candidate = |(sex, position): (&u8, u32)| Candidate {
            position,
            name_ky: String::new(),
            name_ru: String::new(),
            sex: Code::from_number(*sex),
        };
        sexes.iter().zip(1..).map(candidate).collect()
    }

    fn positions(outcome: Seats) -> Vec<u32> {
        match outcome {
            Seats::Filled { elected } => elected.iter().map(|elected| elected.position).collect(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn at_most_two_of_three_seats_go_to_one_sex() {
        let list = candidates(&[0, 0, 0, 1, 1]);
        assert_eq!(positions(seats(&list, &[50, 40, 30, 20, 10, 0, 0], 3, 2)), [1, 2, 4]);
        assert_eq!(positions(seats(&list, &[50, 40, 30, 20, 10, 0, 0], 3, 0)), [1, 2, 3]);
        assert_eq!(positions(seats(&list, &[10, 20, 30, 40, 50, 99, 99], 3, 2)), [5, 4, 3]);
    }

    #[test]
    fn tie_needs_a_lot_only_if_it_decides_a_seat() {
        let list = candidates(&[0, 1, 0, 1]);
        assert_eq!(positions(seats(&list, &[9, 9, 5, 1], 3, 2)), [1, 2, 3]);
        let Seats::NeedsLot { tied, elected } = seats(&list, &[9, 5, 5, 5], 3, 2) else { panic!() };
        assert_eq!((tied, elected.len()), (vec![2, 3, 4], 1));
        // The third and fourth candidates tie, but the quota for the fourth's sex is full.
        let list = candidates(&[0, 0, 1, 0]);
        assert_eq!(positions(seats(&list, &[9, 8, 5, 5], 3, 2)), [1, 2, 3]);
    }
}
