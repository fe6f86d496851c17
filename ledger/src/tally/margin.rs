//! Margins: by how many votes a seat was won or missed.
//!
//! Every calculation allocates the seats again with modified counts, so the gender quota is handled exactly as in the
//! real result. Lots that were drawn are not applied to modified counts: a lot decides only the tie for which it was
//! drawn.

use super::{ContestFigures, MajorityContest, Seats, seats, seats_with_lots};
use crate::definition::{Base, Definition};
use crate::kinds::Candidate;
use serde::{Deserialize, Serialize};

/// How close a winning candidate came to losing, or a losing candidate to winning.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Margin {
    /// The candidate's ballot position.
    pub position: u32,
    /// Whether the candidate has a seat.
    pub elected: bool,
    /// The smallest change in the candidate's votes that would change whether they win, or would force a draw by lot.
    /// This is the number of votes that an elected candidate would have to lose, or that any other would have to gain.
    ///
    /// It is `None` if no gain would be enough, and 0 for the candidates in a tie that has been broken.
    pub votes: Option<u64>,
}

/// Returns each candidate's margin in a constituency, or `None` while the outcome is undetermined.
///
/// Also returns `None` if the required majority is measured against the roll or against the total of a protocol line,
/// because `result` contains neither figure, and if the constituency has a counting rule.
#[must_use]
pub fn margins(definition: &Definition, result: &ContestFigures) -> Option<Vec<Margin>> {
    // No number of votes would elect a candidate who is disqualified or has withdrawn.
    let is_eligible = |margin: &Margin| !result.standing.without_seat.contains(&margin.position);
    let clear = |margin: Margin| Margin { votes: margin.votes.filter(|_| is_eligible(&margin)), ..margin };
    Some(compute_margins(definition, result)?.into_iter().map(clear).collect())
}

fn compute_margins(definition: &Definition, result: &ContestFigures) -> Option<Vec<Margin>> {
    let constituency = definition.constituency(result.constituency)?;
    if definition.counting_rule(result.constituency).is_some() {
        return None;
    }
    let candidates = &constituency.candidates;
    let seats = constituency.seats;
    let ranked = result.ranked();
    let counts = &ranked[..];
    if definition.needs_majority() {
        let known = matches!(result.seats, Seats::Filled { .. } | Seats::NeedsLot { .. });
        let took_part = match definition.choices().majority_base {
            Base::AllBallots => result.took_part(),
            Base::ValidBallots => result.valid().into_iter().fold(0, u64::saturating_add),
            _ => return None,
        };
        return known.then(|| MajorityContest { candidates, counts, took_part }.margins());
    }
    let elected = result.seats.positions()?;
    let same_sex_max = definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
    let contest = Contest { candidates, counts, seats, same_sex_max };
    Some(contest.margins().unwrap_or_else(|| contest.margins_after_tie(&elected)))
}

/// A plurality contest, for what-if calculations.
#[derive(Debug, Clone, Copy)]
pub struct Contest<'a> {
    /// The candidates, in ballot order.
    pub candidates: &'a [Candidate],
    /// The counts in ballot order: each candidate's votes, then the votes for "against all", then the invalid ballots.
    pub counts: &'a [u64],
    /// The number of seats to fill.
    pub seats: u32,
    /// Maximum number of seats for candidates of one sex, or 0 for no limit.
    pub same_sex_max: u32,
}

impl Contest<'_> {
    /// Returns the outcome that `counts` would produce.
    pub(super) fn outcome(&self, counts: &[u64]) -> Seats {
        seats(self.candidates, counts, self.seats, self.same_sex_max)
    }

    /// Returns all candidates' margins in ballot order, or `None` if the result itself must be decided by lot.
    #[must_use]
    pub fn margins(&self) -> Option<Vec<Margin>> {
        let Seats::Filled { elected } = self.outcome(self.counts) else { return None };
        let margin = |(place, candidate): (usize, &Candidate)| {
            let position = candidate.position;
            let elected = elected.iter().any(|one| one.position == position);
            let own = self.counts.get(place).copied().unwrap_or(0);
            let votes = if elected { self.least_loss(place, own) } else { self.least_gain(place, own) };
            Margin { position, elected, votes }
        };
        Some(self.candidates.iter().enumerate().map(margin).collect())
    }

    /// Returns all candidates' margins after a tie has been broken. `elected` lists the winners' ballot positions.
    fn margins_after_tie(&self, elected: &[u32]) -> Vec<Margin> {
        let top = self.counts.iter().copied().max().unwrap_or(0).saturating_add(1);
        let margin = |(place, candidate): (usize, &Candidate)| {
            let position = candidate.position;
            let own = self.counts.get(place).copied().unwrap_or(0);
            let elected = elected.contains(&position);
            let votes = match elected {
                true => least(0, own, |loss| !self.wins_with(place, own - loss, false)),
                false => least(0, top - own, |gain| self.wins_with(place, own + gain, true)),
            };
            Margin { position, elected, votes: Some(votes) }
        };
        self.candidates.iter().enumerate().map(margin).collect()
    }

    /// Returns whether the candidate at index `place` would be elected with `votes` votes. `wins_ties` says whether
    /// ties are broken in their favour.
    fn wins_with(&self, place: usize, votes: u64, wins_ties: bool) -> bool {
        let mut counts = self.counts.to_vec();
        if let Some(own) = counts.get_mut(place) {
            *own = votes;
        }
        let position = self.candidates.get(place).map_or(0, |candidate| candidate.position);
        let mut order: Vec<u32> = self.candidates.iter().map(|candidate| candidate.position).collect();
        order.sort_by_key(|other| (*other == position) != wins_ties);
        let outcome = seats_with_lots(self.candidates, &counts, self.seats, self.same_sex_max, &[order]);
        outcome.positions().is_some_and(|elected| elected.contains(&position))
    }

    /// Returns whether the winners would stay the same if up to `papers` ballots were added or removed, however they
    /// were marked.
    ///
    /// Adding or removing `papers` ballots changes the gap between two candidates by at most `papers` votes. The
    /// winners therefore stay the same if every candidate's margin is larger than `papers`.
    #[must_use]
    pub(crate) fn holds_against(&self, papers: u64) -> bool {
        papers == 0
            || self
                .margins()
                .is_some_and(|margins| margins.iter().all(|margin| margin.votes.is_none_or(|votes| votes > papers)))
    }

    /// Returns whether the candidate at index `place` would win a seat if their count were `votes`, as (certainly
    /// elected, possibly elected).
    fn with(&self, place: usize, votes: u64) -> (bool, bool) {
        let mut counts = self.counts.to_vec();
        if let Some(own) = counts.get_mut(place) {
            *own = votes;
        }
        let position = self.candidates.get(place).map_or(0, |candidate| candidate.position);
        match self.outcome(&counts) {
            Seats::Filled { elected } => {
                let has = elected.iter().any(|one| one.position == position);
                (has, has)
            }
            Seats::NeedsLot { tied, elected } => {
                let has = elected.iter().any(|one| one.position == position);
                (has, has || tied.contains(&position))
            }
            Seats::Incomplete | Seats::Annulled | Seats::Uncertain { .. } => (false, false),
        }
    }

    /// Returns the fewest votes that the candidate at index `place` would have to lose for their seat to be in doubt.
    /// Binary search works because a candidate can never lose a seat by gaining votes.
    fn least_loss(&self, place: usize, own: u64) -> Option<u64> {
        // A candidate without votes gets no seat, so losing all `own` votes is always enough.
        Some(least(0, own, |less| !self.with(place, own - less).0))
    }

    fn least_gain(&self, place: usize, own: u64) -> Option<u64> {
        let top = self.counts.iter().copied().max().unwrap_or(0).saturating_add(1);
        let most = top.saturating_sub(own);
        self.with(place, own.saturating_add(most)).1.then(|| least(0, most, |more| self.with(place, own + more).1))
    }
}

/// Returns the smallest number in `from..=to` that satisfies `holds`, which must be monotonic and true for `to`.
fn least(mut from: u64, mut to: u64, holds: impl Fn(u64) -> bool) -> u64 {
    while from < to {
        let middle = from + (to - from) / 2;
        if holds(middle) { to = middle } else { from = middle + 1 }
    }
    to
}
