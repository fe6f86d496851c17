//! Expresses an outcome as a list of assertions. If all of them hold for the paper ballots, the outcome is correct.

use crate::definition::{AgainstAllRule, Base, CancelledLimit, Definition, StruckVotes};
use crate::kinds::{Candidate, Constituency};
use crate::tally::FrozenContest;
use crate::tally::Outcome;
use serde::{Deserialize, Serialize};

/// A claim about the ballots that must hold for the outcome to be correct. Candidates are identified by ballot
/// position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "claim", rename_all = "kebab-case")]
#[expect(missing_docs, reason = "each field is the ballot position of a candidate")]
pub enum Claim {
    /// The winner has more votes than the loser. An equal number is enough if a tie would go to the winner.
    Outranks { winner: u32, loser: u32 },
    /// The candidate has at least one vote. Even an unopposed candidate needs one vote to be elected.
    HasVotes { candidate: u32 },
    /// The candidate has no votes, which is why a seat stays vacant.
    HasNoVotes { candidate: u32 },
    /// The candidate has more than half of the total against which a majority is measured.
    Majority { candidate: u32 },
    /// The candidate has at most half of the total against which a majority is measured.
    NoMajority { candidate: u32 },
    /// The candidate has at least as many votes as "against all".
    NotBehindAgainstAll { candidate: u32 },
    /// The candidate has fewer votes than "against all".
    BehindAgainstAll { candidate: u32 },
    /// The cancelled votes are within the legal limit.
    FewCancelled,
    /// The number of cancelled votes exceeds the legal limit.
    TooManyCancelled,
}

/// A claim written as an inequality: a weighted sum of the election's totals is above zero.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Inequality {
    /// The coefficient of each count: the candidates in ballot order, then "against all", then invalid ballots.
    pub(super) votes: Vec<i128>,
    /// The inequality's coefficient for the protocol line that serves as the base of a majority.
    pub(super) line: i128,
    /// The inequality's coefficient for the number of ballots in annulled units.
    pub(super) annulled: i128,
    pub(super) constant: i128,
}

impl Inequality {
    /// Returns the largest amount by which one ballot can increase the inequality's sum.
    pub(super) fn gain_max(&self) -> i128 {
        self.votes.iter().copied().fold(0, i128::max)
    }

    /// Returns the largest amount by which one ballot can decrease the inequality's weighted sum of vote counts.
    pub(super) fn loss_max(&self) -> i128 {
        -self.votes.iter().copied().fold(0, i128::min)
    }

    pub(super) fn weigh(&self, counts: &[u64]) -> i128 {
        self.votes.iter().zip(counts).map(|(coefficient, count)| coefficient * i128::from(*count)).sum()
    }

    /// Returns the opposite inequality. For integers, `not (x > 0)` is `1 − x > 0`.
    fn negate(self) -> Self {
        Self {
            votes: self.votes.iter().map(|coefficient| -coefficient).collect(),
            line: -self.line,
            annulled: -self.annulled,
            constant: 1 - self.constant,
        }
    }
}

/// A claim about the outcome, together with the inequality that expresses it and the margin by which the reported
/// figures satisfy that inequality.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Assertion {
    pub(super) claim: Claim,
    pub(super) inequality: Inequality,
    /// The smallest value that the inequality's weighted sum can take, no matter how the uncounted ballots are marked.
    pub(super) margin: i128,
}

/// A contest whose outcome is known, along with the legal choices that determine the outcome from the counts.
#[derive(Debug, Clone)]
pub(super) struct Contest<'a> {
    pub(super) outcome: Outcome,
    pub(super) candidates: &'a [Candidate],
    /// The candidates who are elected, or who advance to the second round.
    pub(super) named: &'a [u32],
    /// The number of seats, or of places in the second round.
    pub(super) places: u32,
    /// The maximum number of winners of the same sex, or 0 if there is no limit.
    pub(super) same_sex_max: u32,
    pub(super) struck: &'a [u32],
    pub(super) without_seat: &'a [u32],
    /// The order of candidates that is used to break ties, or `None` if ties are decided by lot.
    pub(super) tie_order: Option<&'a [u32]>,
    /// The lots in force. A plan does not freeze them, so for its own assertions they are `None`, and every frozen tie
    /// is taken to have gone to the named candidate.
    pub(super) lots: Option<&'a [Vec<u32>]>,
    /// The total against which a majority is measured, if the winner needs a majority.
    pub(super) majority: Option<&'a Base>,
    pub(super) against_all_fails: bool,
    pub(super) cancelled_limit: Option<CancelledLimit>,
    pub(super) counts: &'a [u64],
    pub(super) missing: u64,
    pub(super) excess: u64,
    /// The lower and upper bounds on the total against which a majority is measured.
    pub(super) base: [u64; 2],
    /// The lower and upper bounds on the number of ballots in annulled units.
    pub(super) annulled: [u64; 2],
}

impl<'a> Contest<'a> {
    /// Creates a contest whose `counts` are complete. It names nobody yet, and everybody is in the running.
    pub(super) fn new(
        definition: &'a Definition,
        constituency: &'a Constituency,
        outcome: Outcome,
        counts: &'a [u64],
    ) -> Self {
        let choices = definition.choices();
        let needs_majority = definition.needs_majority();
        Self {
            outcome,
            candidates: &constituency.candidates,
            named: &[],
            places: match outcome {
                Outcome::SecondRound => choices.second_round.candidates,
                _ if needs_majority => 1,
                _ => constituency.seats,
            },
            same_sex_max: definition.seat_rule().filter(|_| !needs_majority).map_or(0, |rule| rule.same_sex_max),
            struck: &[],
            without_seat: &[],
            tie_order: definition.registration_order(constituency.number),
            lots: None,
            majority: needs_majority.then_some(&choices.majority_base),
            against_all_fails: choices.against_all == AgainstAllRule::FailsIfAhead && definition.offers_against_all(),
            cancelled_limit: choices.cancelled_limit(),
            counts,
            missing: 0,
            excess: 0,
            base: [0, 0],
            annulled: [0, 0],
        }
    }

    pub(super) fn from_frozen(definition: &'a Definition, frozen: &'a FrozenContest) -> Option<Self> {
        Some(Self {
            named: if frozen.outcome == Outcome::SecondRound { &frozen.advancing } else { &frozen.elected },
            struck: &frozen.disqualified,
            without_seat: &frozen.without_seat,
            missing: frozen.missing,
            excess: frozen.excess,
            base: [frozen.base, frozen.base_max],
            annulled: [frozen.annulled_min, frozen.annulled_max],
            ..Self::new(definition, definition.constituency(frozen.constituency)?, frozen.outcome, &frozen.counts)
        })
    }

    /// Returns the assertions that imply the outcome, smallest margin first.
    pub(super) fn assertions(&self) -> Vec<Assertion> {
        let runners = || self.runners().map(|runner| runner.position);
        let claims: Vec<Claim> = match self.outcome {
            Outcome::FailedCancelled => vec![Claim::TooManyCancelled],
            Outcome::FailedAgainstAll => runners().map(|candidate| Claim::BehindAgainstAll { candidate }).collect(),
            Outcome::FailedNoMajority => runners().map(|candidate| Claim::NoMajority { candidate }).collect(),
            _ => self.claims_of_named(),
        };
        let mut assertions: Vec<Assertion> = claims.into_iter().map(|claim| self.assert(claim)).collect();
        assertions.sort_by_key(|assertion| assertion.margin);
        assertions
    }

    /// Returns the assertions that the named candidates other than the leader are not behind "against all". The
    /// election stands if any named candidate is not, and the paper ballots may rank them differently.
    pub(super) fn assertions_of_other_leaders(&self) -> Vec<Assertion> {
        let others = self.named.iter().filter(|named| self.against_all_fails && Some(**named) != self.leader());
        others.map(|&candidate| self.assert(Claim::NotBehindAgainstAll { candidate })).collect()
    }

    fn assert(&self, claim: Claim) -> Assertion {
        let inequality = self.inequality(claim);
        Assertion { claim, margin: self.margin(&inequality), inequality }
    }

    fn leader(&self) -> Option<u32> {
        self.named.iter().copied().min_by_key(|position| std::cmp::Reverse(self.votes(*position)))
    }

    /// Returns the claims to audit for an outcome that elects candidates or sends them to a second round.
    fn claims_of_named(&self) -> Vec<Claim> {
        let named = || self.named.iter().copied();
        let mut claims = Vec::new();
        if self.majority.is_some() && self.outcome == Outcome::Elected {
            claims.extend(named().map(|candidate| Claim::Majority { candidate }));
        }
        if self.outcome == Outcome::SecondRound {
            // The others rank below these candidates, so they cannot have a majority either.
            claims.extend(named().map(|candidate| Claim::NoMajority { candidate }));
        }
        for loser in self.runners().filter(|runner| !self.named.contains(&runner.position)) {
            claims.extend(self.claims_against(loser));
        }
        for candidate in named() {
            let needs_a_lead = |claim: &Claim| match *claim {
                Claim::Outranks { winner, loser } => winner == candidate && !self.wins_tie(winner, loser),
                _ => false,
            };
            if !claims.iter().any(needs_a_lead) {
                claims.push(Claim::HasVotes { candidate });
            }
        }
        if let Some(candidate) = self.leader().filter(|_| self.against_all_fails) {
            claims.push(Claim::NotBehindAgainstAll { candidate });
        }
        claims.extend(self.cancelled_limit.map(|_| Claim::FewCancelled));
        claims
    }

    /// Returns the claims that must hold for `loser` to be correctly denied a seat. If the quota for the loser's sex is
    /// already full, the loser could only displace a winner of the same sex. Otherwise the loser could displace any
    /// winner, or take a vacant seat.
    fn claims_against(&self, loser: &Candidate) -> Vec<Claim> {
        let winners = || self.candidates.iter().filter(|candidate| self.named.contains(&candidate.position));
        let outranks = |winner: &Candidate| Claim::Outranks { winner: winner.position, loser: loser.position };
        let same_sex = || winners().filter(|winner| winner.sex == loser.sex);
        if self.same_sex_max > 0 && same_sex().count() >= self.same_sex_max as usize {
            same_sex().map(outranks).collect()
        } else if self.named.len() >= self.places as usize {
            winners().map(outranks).collect()
        } else {
            vec![Claim::HasNoVotes { candidate: loser.position }]
        }
    }

    fn inequality(&self, claim: Claim) -> Inequality {
        let against_all = self.candidates.len() as u32 + 1;
        let lead = |first: u32, second: u32, constant: i128| Inequality {
            votes: self.coefficients(|position| i128::from(position == first) - i128::from(position == second)),
            constant,
            ..Inequality::default()
        };
        match claim {
            Claim::Outranks { winner, loser } => lead(winner, loser, self.wins_tie(winner, loser).into()),
            Claim::HasVotes { candidate } => lead(candidate, 0, 0),
            Claim::HasNoVotes { candidate } => lead(candidate, 0, 0).negate(),
            Claim::Majority { candidate } => self.majority_of(candidate),
            Claim::NoMajority { candidate } => self.majority_of(candidate).negate(),
            Claim::BehindAgainstAll { candidate } => lead(against_all, candidate, 0),
            Claim::NotBehindAgainstAll { candidate } => lead(against_all, candidate, 0).negate(),
            Claim::TooManyCancelled => self.too_many_cancelled(),
            Claim::FewCancelled => self.too_many_cancelled().negate(),
        }
    }

    /// Returns the inequality that holds if `candidate` has a majority: `2 × votes − base > 0` (constitutional law No.
    /// 68 of 2011, art. 55(4)).
    fn majority_of(&self, candidate: u32) -> Inequality {
        let invalid = self.candidates.len() as u32 + 2;
        let is_in_base = |position: u32| match self.majority {
            Some(Base::Line(_) | Base::Roll) => false,
            Some(Base::ValidBallots) => position != invalid && !self.struck.contains(&position),
            _ => true,
        };
        Inequality {
            votes: self
                .coefficients(|position| 2 * i128::from(position == candidate) - i128::from(is_in_base(position))),
            line: -i128::from(matches!(self.majority, Some(Base::Line(_)))),
            annulled: 0,
            constant: if self.majority == Some(&Base::Roll) { -i128::from(self.base[0]) } else { 0 },
        }
    }

    /// Returns the inequality that holds if the fraction of cancelled votes exceeds the limit `n / d`. The inequality
    /// is `(d − n) × cancelled − n × kept > 0`.
    fn too_many_cancelled(&self) -> Inequality {
        let limit = self.cancelled_limit.unwrap_or_default();
        let kept = -i128::from(limit.numerator);
        let cancelled = i128::from(limit.denominator.saturating_sub(limit.numerator));
        let is_cancelled =
            |position: u32| limit.struck_votes == StruckVotes::Counted && self.struck.contains(&position);
        Inequality {
            votes: self.coefficients(|position| if is_cancelled(position) { cancelled } else { kept }),
            annulled: cancelled,
            ..Inequality::default()
        }
    }

    fn margin(&self, inequality: &Inequality) -> i128 {
        let least =
            |coefficient: i128, [min, max]: [u64; 2]| coefficient * i128::from(if coefficient < 0 { max } else { min });
        inequality.weigh(self.counts) + inequality.constant
            - inequality.loss_max() * i128::from(self.missing)
            - inequality.gain_max() * i128::from(self.excess)
            + least(inequality.line, self.base)
            + least(inequality.annulled, self.annulled)
    }

    /// Returns whether `winner` would keep the seat if tied with `loser`. If ties are decided by lot, the reported
    /// counts must already be tied, because no lot has been drawn otherwise.
    fn wins_tie(&self, winner: u32, loser: u32) -> bool {
        let is_first =
            |order: &[u32]| order.iter().find(|position| [winner, loser].contains(position)) == Some(&winner);
        let has_won_lot = |lots: &[Vec<u32>]| lots.iter().any(|lot| lot.contains(&loser) && is_first(lot));
        match self.tie_order {
            Some(order) => is_first(order),
            None => self.votes(winner) == self.votes(loser) && self.lots.is_none_or(has_won_lot),
        }
    }

    fn coefficients(&self, of_position: impl Fn(u32) -> i128) -> Vec<i128> {
        (1..=self.candidates.len() as u32 + 2).map(of_position).collect()
    }

    fn votes(&self, position: u32) -> u64 {
        self.counts.get((position as usize).wrapping_sub(1)).copied().unwrap_or(0)
    }

    fn runners(&self) -> impl Iterator<Item = &Candidate> {
        self.candidates.iter().filter(|candidate| !self.without_seat.contains(&candidate.position))
    }
}
