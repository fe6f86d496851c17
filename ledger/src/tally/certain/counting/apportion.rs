//! Divides seats among the qualifying lists. Fractions are compared by cross-multiplication, and never rounded.

use super::TieBreak;
use super::lists::{Allocation, ListResult};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// A method of proportional representation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// One seat for each full Hare quota, and the rest by the largest remainders.
    LargestRemainder,
    /// The highest quotients of votes divided by 1, 2, 3 and so on.
    Dhondt,
}

/// One division of seats by largest remainder. The quota is `votes / seats`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotaRound {
    /// The seats to divide.
    pub seats: u32,
    /// The votes of the lists that share them.
    pub votes: u64,
    /// Those lists, in descending order of remainder.
    pub shares: Vec<QuotaShare>,
}

/// One list's part of a [`QuotaRound`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotaShare {
    /// The list's ballot position.
    pub position: u32,
    /// The number of full quotas in its votes.
    pub quotas: u32,
    /// The remainder of its votes times the round's seats, divided by the round's votes.
    pub remainder: u64,
    /// Its seats before the cap: `quotas`, or one more.
    pub seats: u32,
}

/// A list's claim to one seat, with the strength `votes / divisor`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quotient {
    /// The list's ballot position.
    pub position: u32,
    /// The dividend.
    pub votes: u64,
    /// The divisor.
    pub divisor: u32,
    /// Whether the claim takes a seat.
    pub wins: bool,
}

impl Quotient {
    const fn new(position: u32, votes: u64, divisor: u32) -> Self {
        Self { position, votes, divisor, wins: false }
    }

    /// Orders stronger claims first.
    fn compare(&self, other: &Self) -> Ordering {
        (u128::from(other.votes) * u128::from(self.divisor)).cmp(&(u128::from(self.votes) * u128::from(other.divisor)))
    }
}

impl Allocation {
    /// Fills in the seats of the qualifying lists, and the steps.
    pub(super) fn apportion(&mut self, ties: TieBreak<'_>) {
        let cap = self.cap.unwrap_or(u32::MAX);
        match self.method {
            Method::LargestRemainder => self.divide_by_quota(cap, ties),
            Method::Dhondt => self.divide_by_quotients(cap, ties),
        }
    }

    fn divide_by_quotients(&mut self, cap: u32, ties: TieBreak<'_>) {
        let claims_of = |&ListResult { position, votes, .. }: &ListResult| {
            (1..=cap).map(move |divisor| Quotient::new(position, votes, divisor))
        };
        let is_before = |a: &Quotient, b: &Quotient| a.compare(b).then(a.position.cmp(&b.position)).is_lt();
        let claims = self.lists.iter().filter(|list| list.qualifies).map(claims_of).kmerge_by(is_before);
        // A list's quotients all differ, so a tie for the last seat has at most one claim from each list.
        let mut claims: Vec<Quotient> = claims.take(self.seats as usize + self.lists.len()).collect();
        let contested = self.award(&mut claims, self.seats, ties);
        claims.truncate(contested);
        for list in &mut self.lists {
            list.seats = claims.iter().filter(|claim| claim.wins && claim.position == list.position).count() as u32;
        }
        self.quotients = claims;
    }

    /// Lists above the cap keep the cap, and the others share the remaining seats afresh, until none is above it.
    fn divide_by_quota(&mut self, cap: u32, ties: TieBreak<'_>) {
        let qualifying = self.lists.iter().filter(|list| list.qualifies);
        let mut sharing: Vec<(u32, u64)> = qualifying.map(|list| (list.position, list.votes)).collect();
        let mut seats = self.seats;
        while !sharing.is_empty() {
            let round = self.divide_once(&sharing, seats, ties);
            let before = sharing.len();
            for list in &mut self.lists {
                let Some(share) = round.shares.iter().find(|share| share.position == list.position) else { continue };
                list.seats = share.seats.min(cap);
                if share.seats > cap {
                    seats = seats.saturating_sub(cap);
                    sharing.retain(|(position, _)| *position != list.position);
                }
            }
            self.rounds.push(round);
            if sharing.len() == before {
                return;
            }
            self.tied.clear();
            self.undrawn = 0;
        }
    }

    /// Divides `seats` among the lists in `sharing`, each of which is a position and a positive number of votes.
    fn divide_once(&mut self, sharing: &[(u32, u64)], seats: u32, ties: TieBreak<'_>) -> QuotaRound {
        let total = sharing.iter().map(|(_, votes)| *votes).fold(0, u64::saturating_add);
        let divide = |&(position, votes): &(u32, u64)| {
            let product = u128::from(votes) * u128::from(seats);
            // The quotient is at most `seats` and the remainder is below `total`, so neither cast truncates.
            let quotas = (product / u128::from(total)) as u32;
            QuotaShare { position, quotas, remainder: (product % u128::from(total)) as u64, seats: quotas }
        };
        let mut shares: Vec<QuotaShare> = sharing.iter().map(divide).collect();
        shares.sort_by_key(|share| std::cmp::Reverse(share.remainder));
        let mut claims: Vec<_> = shares.iter().map(|share| Quotient::new(share.position, share.remainder, 1)).collect();
        self.award(&mut claims, shares.iter().map(|share| share.quotas).fold(seats, u32::saturating_sub), ties);
        for share in &mut shares {
            share.seats += u32::from(claims.iter().any(|claim| claim.wins && claim.position == share.position));
        }
        QuotaRound { seats, votes: total, shares }
    }

    /// Gives `seats` to the first of the sorted `claims`, and records a tie for the last seat. Returns the number of
    /// claims that are at least as strong as the first without a seat.
    fn award(&mut self, claims: &mut [Quotient], seats: u32, ties: TieBreak<'_>) -> usize {
        let mut winners = claims.len().min(seats as usize);
        let mut end = winners;
        if let Some(first_loser) = claims.get(winners).copied() {
            let start = claims.partition_point(|claim| claim.compare(&first_loser).is_lt());
            end = claims.partition_point(|claim| claim.compare(&first_loser).is_le());
            if start < winners {
                let equal = &mut claims[start..end];
                self.tied = equal.iter().map(|claim| claim.position).collect();
                if let Some(order) = ties.order_for(&self.tied) {
                    equal.sort_by_key(|claim| order.iter().position(|position| *position == claim.position));
                } else {
                    self.undrawn = (winners - start) as u32;
                    winners = start;
                }
            }
        }
        claims.iter_mut().take(winners).for_each(|claim| claim.wins = true);
        end
    }
}
