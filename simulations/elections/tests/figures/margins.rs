//! The margins of a constituency's candidates, found by filling its seats again with other counts.

use super::truth::Place;
use std::cmp::Reverse;
use tamga_ledger::kinds::Sex;

/// A constituency in which the most votes win, within the quota for each sex.
struct Race {
    /// The candidates' votes, with 0 for those who cannot take a seat.
    votes: Vec<u64>,
    is_woman: Vec<bool>,
    seats: usize,
    same_sex_max: usize,
}

impl Race {
    fn new(place: Place<'_>) -> Self {
        let definition = place.truth.state().definition();
        let contest = definition.constituency(place.whose.contest.unwrap()).unwrap();
        let quota = definition.seat_rule().map(|rule| rule.same_sex_max as usize).filter(|most| *most > 0);
        Self {
            votes: list_eligible_votes(place),
            is_woman: contest.candidates.iter().map(|candidate| candidate.sex == Sex::Female).collect(),
            seats: contest.seats as usize,
            same_sex_max: quota.unwrap_or(usize::MAX),
        }
    }

    /// Returns whether the candidate `own` gets a seat with these `votes`, if every tie goes as `wins_ties` says.
    fn wins(&self, own: usize, votes: u64, wins_ties: bool) -> bool {
        let count = |choice: usize| if choice == own { votes } else { self.votes[choice] };
        let mut order: Vec<usize> = (0..self.votes.len()).filter(|choice| count(*choice) > 0).collect();
        order.sort_by_key(|choice| (Reverse(count(*choice)), (*choice == own) != wins_ties));
        let mut by_sex = [0, 0];
        let has_room = |choice: &usize| {
            let taken = &mut by_sex[usize::from(self.is_woman[*choice])];
            *taken += 1;
            *taken <= self.same_sex_max
        };
        order.into_iter().filter(has_room).take(self.seats).any(|choice| choice == own)
    }

    /// Returns the fewest votes that a winner must lose, or that anybody else must gain, for the seat to be in doubt.
    fn find_margin(&self, own: usize) -> u64 {
        let votes = self.votes[own];
        let is_winner = self.wins(own, votes, false);
        // Only drawing level with somebody, or having a first vote or none, can change anything.
        let levels = self.votes.iter().copied().chain([0, 1]);
        let changes = levels.filter(|level| self.wins(own, *level, !is_winner) != is_winner);
        changes.map(|level| level.abs_diff(votes)).min().unwrap()
    }
}

fn list_eligible_votes(place: Place<'_>) -> Vec<u64> {
    let totals = place.totals();
    let is_excluded = |choice: usize| place.contests()[0].excluded.contains(&choice);
    (0..totals.len() - 2).map(|choice| if is_excluded(choice) { 0 } else { totals[choice] }).collect()
}

/// Returns a candidate's margin, or without a choice, the smallest lead of a winner over a challenger. Returns 0 where
/// there is no margin.
pub(super) fn find_margin(place: Place<'_>) -> u64 {
    let votes = list_eligible_votes(place);
    match place.whose.choice {
        Some(own) if own >= votes.len() || place.contests()[0].excluded.contains(&own) => 0,
        Some(own) if place.truth.state().definition().needs_majority() => {
            // Each vote that is added or taken away changes the base too.
            let twice = 2 * votes[own];
            if twice > place.base() { twice - place.base() } else { place.base() - twice + 1 }
        }
        Some(own) => Race::new(place).find_margin(own),
        None => {
            let race = Race::new(place);
            let holders = (0..votes.len()).filter(|own| race.wins(*own, votes[*own], true));
            // A winner who must lose every vote has no challenger.
            holders.filter_map(|own| Some(race.find_margin(own)).filter(|lead| *lead < votes[own])).min().unwrap_or(0)
        }
    }
}

/// Returns the votes of the leading candidate who can take the seat.
pub(super) fn count_leaders_votes(place: Place<'_>) -> u64 {
    list_eligible_votes(place).into_iter().max().unwrap_or(0)
}
