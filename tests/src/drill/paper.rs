//! The paper ballots, and who wins by them. This is the drill's oracle, so it uses none of Tamga's counting.
//!
//! Who gets a ballot depends on the timing of the outages, so the ballots are only marked when the polls close. The
//! marks are drawn until every mishap decides a seat.

use super::check::Visit;
use super::mishaps::Mishaps;
use super::schedule::CONSTITUENCIES;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use tamga_simulations::random::{Draws, Randomness};

/// Whether each candidate is a woman, in ballot order.
pub(super) const IS_WOMAN: [bool; 5] = [false, true, false, false, true];
/// The ballot positions in the order of registration, which decides ties.
pub(super) const REGISTRATION_ORDER: [u32; 5] = [4, 2, 5, 1, 3];
pub(super) const SEATS: usize = 3;
const SAME_SEX_MAX: usize = 2;
const AGAINST_ALL: usize = 5;
const INVALID: usize = 6;
const MARKINGS_MAX: usize = 100_000;

/// The votes for each candidate, then "against all", then the invalid ballots.
pub type Votes = [u64; 7];

/// One station's ballots.
#[derive(Debug, Clone)]
pub(super) struct BallotBox {
    pub(super) station: u32,
    /// The pile of each constituency. An ordinary station's own constituency has the station's number.
    pub(super) piles: BTreeMap<u32, Votes>,
}

impl BallotBox {
    /// Returns the number of ballots for the station's own constituency, and for all the others.
    pub(super) fn count_ballots(&self) -> [u64; 2] {
        let own = self.piles.get(&self.station).map_or(0, |votes| votes.iter().sum());
        [own, self.piles.values().flatten().sum::<u64>() - own]
    }

    /// Returns the lines of the protocol form.
    pub(super) fn fill_in_lines(&self) -> [u64; 10] {
        let [own, other] = self.count_ballots();
        let invalid = self.piles.get(&self.station).map_or(0, |votes| votes[INVALID]);
        let listed = super::election::list_total(self.station).into();
        [listed, own, other, own, other, 0, own, other, invalid, own - invalid]
    }
}

/// The votes in each pile that counts, by station and constituency.
#[derive(Debug, Clone, Default)]
pub(super) struct Paper(BTreeMap<(u32, u32), Votes>);

impl Paper {
    /// Marks the ballots that the desks handed out. Returns the first count, in which one station is wrong, and that
    /// station's true ballots.
    pub(super) fn mark(seed: u64, visits: &[Visit], mishaps: &Mishaps) -> (Self, BallotBox) {
        let mut draws = Randomness::new(seed).stream("marks");
        for _ in 0..MARKINGS_MAX {
            let mut truth = Self::default();
            for visit in visits.iter().filter(|visit| visit.has_ballot()) {
                truth.0.entry((visit.station, visit.voter.home)).or_default()[draw_mark(&mut draws)] += 1;
            }
            let mut first_count = truth.clone();
            // The members put the votes on the wrong lines in all piles but one, which the recount must leave alone.
            let correct = 1 + draws.below(CONSTITUENCIES.len() as u64) as u32;
            for (&(station, constituency), votes) in &mut first_count.0 {
                if station == mishaps.recounted && constituency != correct {
                    draws.shuffle(&mut votes[..AGAINST_ALL]);
                }
            }
            if truth.is_decided_by_every_mishap(&first_count, mishaps) {
                return (first_count, truth.open_box(mishaps.recounted));
            }
        }
        panic!("no marks let every mishap decide a seat: {mishaps:?}");
    }

    fn is_decided_by_every_mishap(&self, first_count: &Self, mishaps: &Mishaps) -> bool {
        let lawful = self.without(mishaps.annulled);
        let miscounted = first_count.without(mishaps.annulled);
        let winners = |paper: &Self| CONSTITUENCIES.map(|number| elect(&paper.add_up(number)));
        let mut local = lawful.clone();
        local.0.retain(|(station, constituency), _| station == constituency);
        let lost = [mishaps.restored, mishaps.replaced, mishaps.silent, mishaps.destroyed].map(|at| lawful.without(at));
        let mut totals = [self, first_count, &lawful, &miscounted]
            .into_iter()
            .flat_map(|one| CONSTITUENCIES.map(|at| one.add_up(at)));
        // The first release always opens the silent station's constituency, so this seat needs a further sum.
        elect(&self.add_up(mishaps.silent)) != elect(&lawful.add_up(mishaps.silent))
            && lost.iter().chain([&local, &miscounted]).all(|wrong| winners(wrong) != winners(&lawful))
            && CONSTITUENCIES.map(|number| allocate(&lawful.add_up(number), SEATS)) != winners(&lawful)
            && totals.all(|votes| votes[..AGAINST_ALL].iter().any(|count| *count > votes[AGAINST_ALL]))
    }

    pub(super) fn open_box(&self, station: u32) -> BallotBox {
        BallotBox { station, piles: CONSTITUENCIES.map(|number| (number, self.0[&(station, number)])).into() }
    }

    pub(super) fn correct(&mut self, recounted: &BallotBox) {
        self.0.extend(recounted.piles.iter().map(|(number, votes)| ((recounted.station, *number), *votes)));
    }

    pub(super) fn without(&self, station: u32) -> Self {
        Self(self.0.clone().into_iter().filter(|((at, _), _)| *at != station).collect())
    }

    pub(super) fn add_up(&self, constituency: u32) -> Votes {
        let piles = self.0.iter().filter(|((_, number), _)| *number == constituency);
        std::array::from_fn(|place| piles.clone().map(|(_, votes)| votes[place]).sum())
    }
}

/// Draws a place on the ballot. Each candidate is three times as likely as "against all" or an invalid ballot.
fn draw_mark(draws: &mut Draws) -> usize {
    match draws.below(17) {
        15 => AGAINST_ALL,
        16 => INVALID,
        drawn => drawn as usize / 3,
    }
}

/// Returns the ballot positions of the winners.
fn elect(votes: &Votes) -> BTreeSet<u32> {
    allocate(votes, SAME_SEX_MAX)
}

fn allocate(votes: &Votes, same_sex_max: usize) -> BTreeSet<u32> {
    let mut ranking = REGISTRATION_ORDER;
    ranking.sort_by_key(|position| Reverse(votes[*position as usize - 1]));
    let mut seen_by_sex = [0; 2];
    let is_eligible = |position: &u32| {
        let place = *position as usize - 1;
        let seen = &mut seen_by_sex[usize::from(IS_WOMAN[place])];
        *seen += 1;
        *seen <= same_sex_max && votes[place] > 0
    };
    ranking.into_iter().filter(is_eligible).take(SEATS).collect()
}

/// The published result of one constituency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishedResult {
    /// The votes that it has counted.
    pub counts: Votes,
    /// The most ballots that the counts may lack.
    pub missing: u64,
    /// The most ballots that the counts may wrongly include.
    pub excess: u64,
    /// The ballot positions of the candidates whom it calls elected.
    pub elected: BTreeSet<u32>,
    /// Whether it says that no seat is open.
    pub is_decided: bool,
}

/// Checks a result, which may be incomplete, against a constituency's paper ballots.
///
/// # Errors
/// Describes the first difference that the result does not allow for.
pub fn check_result(paper: &Votes, result: &PublishedResult) -> Result<(), String> {
    let surplus = |one: &Votes, other: &Votes| one.iter().zip(other).map(|(a, b)| a.saturating_sub(*b)).sum::<u64>();
    let winners = elect(paper);
    let violation = if !result.elected.is_subset(&winners) {
        "a loser is elected"
    } else if result.is_decided && result.elected != winners {
        "a winner is left out"
    } else if surplus(paper, &result.counts) > result.missing {
        "votes are lost"
    } else if surplus(&result.counts, paper) > result.excess {
        "votes are invented"
    } else {
        return Ok(());
    };
    Err(format!("{violation}: the ballots {paper:?} elect {winners:?}, but Tamga has {result:?}"))
}
