//! Single-seat contests that require an absolute majority: more than half of the votes of all voters who took part. If
//! nobody reaches it, the two leading candidates advance to a second round, which is a separate election.

use super::{ElectedCandidate, Margin, Seats, seats_with_lots};
use crate::kinds::Candidate;
use serde::{Deserialize, Serialize};

/// Number of candidates who advance to a second round.
const ADVANCING_CANDIDATES: u32 = 2;

/// The candidates who advance to a second round because nobody won a majority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecondRound {
    /// Candidates who are certain to advance, in order of votes. There may be fewer than two, since a candidate without
    /// votes never advances.
    pub going_on: Vec<ElectedCandidate>,
    /// The ballot positions of the candidates who are tied for the remaining places in the second round. By law, the
    /// tie is decided by lot. Empty if there is no tie.
    pub tied: Vec<u32>,
    /// The number of voters who took part. To win, a candidate needed votes from more than half of them.
    pub took_part: u64,
}

impl SecondRound {
    /// Returns the sorted ballot positions of the advancing candidates, or `None` until a tie is decided by lot.
    #[must_use]
    pub fn positions(&self) -> Option<Vec<u32>> {
        let mut positions: Vec<u32> = self.going_on.iter().map(|one| one.position).collect();
        positions.sort_unstable();
        self.tied.is_empty().then_some(positions)
    }
}

/// The vote counts of a constituency where the winner needs a majority.
#[derive(Debug, Clone, Copy)]
pub struct MajorityContest<'a> {
    /// The candidates, in ballot order.
    pub candidates: &'a [Candidate],
    /// Votes by ballot position, with zero for ineligible candidates. Any elements beyond the last candidate are
    /// ignored.
    pub counts: &'a [u64],
    /// The number of voters who took part: all ballots counted, including invalid ones and votes against all.
    pub took_part: u64,
}

impl MajorityContest<'_> {
    /// Determines who is elected or, if nobody has a majority, who advances to a second round. If there is a second
    /// round, the returned `Seats` names no winner, but it does report any tie for a place in that round.
    ///
    /// `uncertain` is the number of ballots that may be missing from the counts or wrongly included. If those ballots
    /// could change the outcome, no candidate is named. Each of the `lots` lists ballot positions in the order drawn.
    #[must_use]
    pub fn outcome(&self, uncertain: u64, lots: &[Vec<u32>]) -> (Seats, Option<SecondRound>) {
        let [first, second, third] = self.largest();
        let twice = 2 * u128::from(first);
        let took_part = u128::from(self.took_part);
        let papers = u128::from(uncertain);
        let elected = twice > took_part;
        let certain = match elected {
            true => twice - took_part > papers,
            false => papers == 0 || (took_part - twice >= papers && second - third > uncertain),
        };
        if !certain {
            return (Seats::Uncertain { papers: uncertain }, None);
        }
        if elected {
            return (seats_with_lots(self.candidates, self.counts, 1, 0, lots), None);
        }
        let nobody = Vec::new();
        let (seats, going_on, tied) = match seats_with_lots(self.candidates, self.counts, ADVANCING_CANDIDATES, 0, lots)
        {
            Seats::Filled { elected } => (Seats::Filled { elected: nobody }, elected, Vec::new()),
            Seats::NeedsLot { tied, elected } => {
                (Seats::NeedsLot { tied: tied.clone(), elected: nobody }, elected, tied)
            }
            other => return (other, None),
        };
        (seats, Some(SecondRound { going_on, tied, took_part: self.took_part }))
    }

    /// Returns each candidate's margin, in ballot order: the number of votes that they would have to lose or gain to
    /// cross the majority threshold. Adding or removing a vote also changes the number of voters who took part, and
    /// therefore the threshold itself.
    #[must_use]
    pub fn margins(&self) -> Vec<Margin> {
        let margin = |(place, candidate): (usize, &Candidate)| {
            let own = 2 * u128::from(self.counts.get(place).copied().unwrap_or(0));
            let took_part = u128::from(self.took_part);
            let elected = own > took_part;
            let votes = if elected { own - took_part } else { took_part - own + 1 };
            Margin { position: candidate.position, elected, votes: u64::try_from(votes).ok() }
        };
        self.candidates.iter().enumerate().map(margin).collect()
    }

    /// Returns the vote counts of the three leading candidates. If there are fewer than three candidates, the array is
    /// padded with zeros.
    fn largest(&self) -> [u64; 3] {
        let mut largest = [0; 3];
        for (_, votes) in self.candidates.iter().zip(self.counts) {
            if let Some(place) = largest.iter().position(|other| votes > other) {
                largest[place..].rotate_right(1);
                largest[place] = *votes;
            }
        }
        largest
    }
}
