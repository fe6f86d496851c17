//! The simulated voters: who they are, when and where they vote, and what they choose.
//!
//! Nothing is stored per voter. The order of arrival is a seeded permutation, and each voter's attributes are hashes of
//! the seed and the voter's number. So 4.3 million voters need only a table of stations.
//!
//! | file | purpose |
//! |---|---|
//! | `popularity` | the probability of each ballot position |
//! | `events` | the events at the stations, in order |
//! | `expected` | the expected totals, computed without a ledger |
//! | `hand` | the differences between hand counts and machine counts |

mod events;
mod expected;
mod hand;
mod popularity;

pub use events::{Event, Visit};
pub use expected::ExpectedTotals;
pub(crate) use expected::add;
pub use hand::hand_count;

use crate::definition;
use crate::random::{Permutation, Randomness, below};
use crate::scale::{REMOTE_2025, Size, VOTED_2025};
use crate::schedule::{CURVE, HOURS, INTERVALS, cumulative};
use crate::untidy::{HOUSEBOUND_VOTERS, MOBILE_BOX};
use popularity::Popularity;
use tamga_ledger::definition::{Definition, VisitorCounts};
use tamga_ledger::kinds::{Constituency, StationKind};
use tamga_ledger::record::UnitId;

/// The number of ballots per million that are spoiled and reprinted.
const SPOILED_PER_MILLION: u64 = 3_000;

/// A voter's number. The voters on one station's roll have consecutive numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Voter(pub u64);

/// All voters of a simulated election.
#[derive(Debug, Clone)]
pub struct Population {
    randomness: Randomness,
    size: Size,
    constituencies: Vec<Constituency>,
    /// Whether all voters get the same ballot. If so, they may vote at any station, and each station publishes all its
    /// counts.
    has_single_ballot: bool,
    /// The proportion of votes cast before 20:00 that are remote, in parts per million.
    remote_per_million: u64,
    /// The index of the first voter on each ordinary station's roll, followed by the total number of voters.
    first_voter: Vec<u64>,
    order: Permutation,
    cumulative: [u64; INTERVALS],
    popularity: Vec<Popularity>,
}

impl Population {
    /// Generates a population of voters of the given size from a random seed.
    #[must_use]
    pub fn new(seed: u64, size: Size) -> Self {
        Self::with_constituencies(seed, size, definition::constituencies().to_vec())
    }

    /// Creates the simulated voters for an election with this definition. A second round has the same rolls as the
    /// first, but a different set of voters turns out.
    #[must_use]
    pub fn with_definition(seed: u64, size: Size, definition: &Definition) -> Self {
        let mut population = Self::with_constituencies(seed, size, definition.constituencies().to_vec());
        population.has_single_ballot = definition.choices().visitor_counts == VisitorCounts::Joined;
        if definition.is_second_round() {
            population.order =
                Permutation::new(&population.randomness, "order of voters in the second round", size.roll);
        }
        population
    }

    fn with_constituencies(seed: u64, size: Size, constituencies: Vec<Constituency>) -> Self {
        let randomness = Randomness::new(seed);
        let popularity = constituencies.iter().map(|one| Popularity::draw(&randomness, one)).collect();
        Self {
            randomness,
            size,
            first_voter: station_rolls(&randomness, &size),
            order: Permutation::new(&randomness, "order of voters", size.roll),
            cumulative: cumulative(&size),
            popularity,
            constituencies,
            has_single_ballot: false,
            remote_per_million: remote_per_million(VOTED_2025, CURVE[HOURS - 1].1),
        }
    }

    /// Makes as many voters vote remotely as in 2025, however few voters there are in total.
    pub(crate) const fn keep_all_remote_voters(&mut self) {
        self.remote_per_million = remote_per_million(self.size.voting, self.cumulative[HOURS - 1]);
    }

    /// Gives the most popular candidate of each constituency a clear majority.
    pub(crate) fn favour_the_leaders(&mut self) {
        self.popularity.iter_mut().for_each(Popularity::favour_the_leader);
    }

    /// Returns the seeded source of randomness.
    #[must_use]
    pub const fn randomness(&self) -> &Randomness {
        &self.randomness
    }

    /// Returns how many stations and voters there are.
    #[must_use]
    pub const fn size(&self) -> &Size {
        &self.size
    }

    /// Returns the number of ballot positions in a constituency, or 0 if it does not exist.
    #[must_use]
    pub fn positions(&self, constituency: u32) -> usize {
        (constituency as usize)
            .checked_sub(1)
            .and_then(|at| self.constituencies.get(at))
            .map_or(0, |one| one.positions())
    }

    /// Returns the range of voter numbers on a station's roll.
    #[must_use]
    pub fn roll(&self, station: u32) -> std::ops::Range<u64> {
        let at = (station as usize).wrapping_sub(1);
        match (self.first_voter.get(at), self.first_voter.get(at.wrapping_add(1))) {
            (Some(first), Some(end)) => *first..*end,
            _ => 0..0,
        }
    }

    /// Returns the station whose roll lists the voter.
    #[must_use]
    pub fn home_station(&self, voter: Voter) -> u32 {
        self.first_voter.partition_point(|first| *first <= voter.0) as u32
    }

    /// Returns a voter's home constituency.
    #[must_use]
    pub fn home(&self, voter: Voter) -> u32 {
        self.shown_constituency(self.home_station(voter))
    }

    /// Returns the constituency whose counts a station shows, or 0 if it shows none.
    pub(crate) const fn shown_constituency(&self, station: u32) -> u32 {
        if self.has_single_ballot { 1 } else { definition::constituency_of(&self.size, station) }
    }

    /// Returns the index of the ballot position that the voter chooses.
    #[must_use]
    pub fn choice(&self, voter: Voter) -> usize {
        let popularity = self.popularity.get(self.home(voter) as usize - 1);
        popularity.map_or(0, |popularity| popularity.pick(self.randomness.fact("choice", voter.0)))
    }

    /// Returns the indices of a constituency's candidates, starting with the most popular.
    pub(crate) fn rank_candidates(&self, constituency: u32) -> Vec<usize> {
        self.popularity.get((constituency as usize).wrapping_sub(1)).map_or_else(Vec::new, Popularity::rank)
    }

    /// Returns the unit that serves a visit: the mobile box for a housebound voter, and otherwise the polling room.
    #[must_use]
    pub fn serving_unit(&self, visit: &Visit) -> UnitId {
        let roll = self.roll(MOBILE_BOX.station);
        let is_housebound = roll.contains(&visit.voter.0) && visit.voter.0 - roll.start < HOUSEBOUND_VOTERS;
        let is_at_home = is_housebound && visit.station == MOBILE_BOX.station;
        if is_at_home { MOBILE_BOX } else { UnitId { station: visit.station, unit: 1 } }
    }

    /// Returns whether this voter spoils their first ballot and gets another.
    #[must_use]
    pub fn spoils(&self, voter: Voter) -> bool {
        self.randomness.happens("spoils", voter.0, SPOILED_PER_MILLION)
    }

    /// Returns the code of the method by which the voter is identified.
    #[must_use]
    pub fn method(&self, voter: Voter) -> u8 {
        match below(self.randomness.fact("method", voter.0), 100) {
            0..70 => 1,
            70..90 => 2,
            90..97 => 3,
            _ => 4,
        }
    }

    /// Returns the voters who arrive during `interval`, as a range of positions in the day's order of arrival.
    #[must_use]
    pub fn places(&self, interval: usize) -> std::ops::Range<u64> {
        let start = interval.checked_sub(1).map_or(0, |before| self.cumulative[before]);
        start..self.cumulative[interval]
    }

    /// Returns the voter at position `place` in the order of arrival. Voters at position `size.voting` or later do not
    /// vote.
    #[must_use]
    pub fn in_line(&self, place: u64) -> Voter {
        Voter(self.order.at(place))
    }

    /// Returns the visit of the voter who arrives in position `place` of the arrival order.
    #[must_use]
    pub fn visit(&self, place: u64) -> Visit {
        let voter = self.in_line(place);
        let home = self.home_station(voter);
        let tail = place >= self.cumulative[HOURS - 1];
        if tail {
            let station = self.nth(StationKind::Abroad, self.randomness.fact("place abroad", voter.0));
            return Visit { voter, station, remote: true };
        }
        if !self.randomness.happens("remote", voter.0, self.remote_per_million) {
            return Visit { voter, station: home, remote: false };
        }
        Visit { voter, station: self.remote_place(voter, self.randomness.fact("place", voter.0)), remote: true }
    }

    /// Picks a station at which this voter votes remotely.
    fn remote_place(&self, voter: Voter, bits: u64) -> u32 {
        let home = self.home(voter);
        let pick = self.randomness.fact("which place", bits);
        match below(bits, 100) {
            0..60 => {
                let station = self.nth(StationKind::Ordinary, pick);
                // Stations with consecutive numbers are in different constituencies.
                let same = match self.has_single_ballot {
                    true => station == self.home_station(voter),
                    false => self.shown_constituency(station) == home,
                };
                if same { station % self.size.ordinary + 1 } else { station }
            }
            60..80 => self.nth(StationKind::Remote, pick),
            _ => self.nth(StationKind::Abroad, pick),
        }
    }

    fn nth(&self, kind: StationKind, bits: u64) -> u32 {
        let (before, count) = match kind {
            StationKind::Ordinary => (0, self.size.ordinary),
            StationKind::Remote => (self.size.ordinary, self.size.remote),
            StationKind::Abroad => (self.size.ordinary + self.size.remote, self.size.abroad),
        };
        before + below(bits, u64::from(count)) as u32 + 1
    }
}

/// Returns the proportion of the votes cast before 20:00 that must be remote to reach the remote vote of 2025, in parts
/// per million. All votes cast after 20:00 are remote.
const fn remote_per_million(voting: u64, before_closing: u64) -> u64 {
    let tail = voting - before_closing;
    (REMOTE_2025 - tail) * 1_000_000 / before_closing
}

/// Divides the voters among the ordinary stations, and returns the voter number at which each station's roll starts.
/// Roll sizes range from 1/3 to 5/3 of the mean.
fn station_rolls(randomness: &Randomness, size: &Size) -> Vec<u64> {
    let mut draws = randomness.stream("station sizes");
    let weights: Vec<u64> = (0..size.ordinary).map(|_| 333 + draws.below(1_334)).collect();
    let total: u64 = weights.iter().sum();
    let mut first = vec![0];
    let mut sum = 0;
    for weight in weights {
        sum += weight;
        first.push((u128::from(size.roll) * u128::from(sum) / u128::from(total)) as u64);
    }
    first
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::definition::constituency_of;

    fn population(seed: u64) -> Population {
        Population::new(seed, Size::at(0.01).unwrap())
    }

    #[test]
    fn rolls_cover_every_voter_once() {
        let population = population(1);
        let mut next = 0;
        for station in 1..=population.size.ordinary {
            let roll = population.roll(station);
            assert_eq!(roll.start, next);
            assert!(roll.end > roll.start);
            assert_eq!(population.home_station(Voter(roll.start)), station);
            assert_eq!(population.home_station(Voter(roll.end - 1)), station);
            next = roll.end;
        }
        assert_eq!(next, population.size.roll);
        assert!(population.roll(0).is_empty() && population.roll(population.size.ordinary + 1).is_empty());
    }

    #[test]
    fn the_same_seed_gives_the_same_visits_and_votes() {
        let one = population(1);
        let same = population(1);
        let other = population(2);
        let facts = |population: &Population| {
            let of = |place| (population.visit(place), population.choice(population.in_line(place)));
            (0..1_000).map(of).collect::<Vec<_>>()
        };
        assert_eq!(facts(&one), facts(&same));
        assert_ne!(facts(&one), facts(&other));
    }

    #[test]
    fn twelve_percent_vote_remotely_and_never_in_their_own_constituency() {
        let population = population(3);
        let mut remote = 0;
        for place in 0..population.size.voting {
            let visit = population.visit(place);
            let here = constituency_of(&population.size, visit.station);
            if visit.remote {
                remote += 1;
                assert_ne!(here, population.home(visit.voter));
            } else {
                assert_eq!(visit.station, population.home_station(visit.voter));
            }
        }
        assert!((1_750..2_050).contains(&remote), "{remote}");
    }

    #[test]
    fn a_smaller_election_can_keep_the_national_number_of_remote_voters() {
        let mut population = Population::new(3, Size::at(0.16).unwrap().with_all_stations());
        population.keep_all_remote_voters();
        let sample = (0..population.size.voting).step_by(10);
        let remote = 10 * sample.filter(|place| population.visit(*place).remote).count() as u64;
        assert!(remote.abs_diff(REMOTE_2025) < REMOTE_2025 / 50, "{remote}");
    }
}
