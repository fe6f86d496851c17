//! Generates the events at the stations for each interval, in the order in which they start.

use super::{Population, Voter};
use crate::definition::constituency_of;
use crate::random::below;
use crate::schedule::HOURS;
use tamga_ledger::kinds::StationKind;

/// The number of attempts to vote a second time, per million voters who turn out.
const SECOND_PER_MILLION: u64 = 5_000;
/// The number of visits to the wrong station within the voter's own constituency, per million voters who turn out.
const WRONG_PER_MILLION: u64 = 5_000;
/// Out of every million remote voters, the number who are identified at two stations at once.
const RACE_PER_MILLION_REMOTE: u64 = 10_000;

/// A voter's visit to a station.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Visit {
    /// The voter who comes to the station.
    pub voter: Voter,
    /// The number of the station.
    pub station: u32,
    /// Whether the voter votes remotely, with another constituency's ballot.
    pub remote: bool,
}

/// An event at a station's identification device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// A voter arrives for the first time, and must be admitted.
    Admission(Visit),
    /// The same voter is identified at two stations at once. Exactly one station must admit the voter.
    Race(Visit, Visit),
    /// A voter who was already admitted returns, and must be rejected.
    SecondAttempt(Visit),
    /// A voter who has not voted goes to the wrong station of their home constituency, and must be rejected.
    WrongStation(Visit),
}

impl Population {
    /// Returns the voters' visits to stations during one interval of the simulated day.
    pub fn events(&self, interval: usize) -> impl Iterator<Item = Event> + '_ {
        self.places(interval).flat_map(move |place| {
            let second = self.second_attempt(interval, place);
            let wrong = self.wrong_station(interval, place);
            [Some(self.first_attempt(interval, place)), second, wrong].into_iter().flatten()
        })
    }

    fn first_attempt(&self, interval: usize, place: u64) -> Event {
        let visit = self.visit(place);
        let races = visit.remote && interval < HOURS;
        if races && self.randomness.happens("race", visit.voter.0, RACE_PER_MILLION_REMOTE) {
            let elsewhere = (0..8).map(|attempt| {
                self.remote_place(visit.voter, self.randomness.fact("race place", visit.voter.0 * 8 + attempt))
            });
            if let Some(station) = elsewhere.into_iter().find(|station| *station != visit.station) {
                return Event::Race(visit, Visit { station, ..visit });
            }
        }
        Event::Admission(visit)
    }

    /// Occasionally picks a voter who was admitted much earlier, and has them try to vote again. At a busy station, the
    /// voter's first identification may still be unanswered. The simulation waits for the answer before it runs the
    /// second attempt.
    fn second_attempt(&self, interval: usize, place: u64) -> Option<Event> {
        let settled = match interval {
            0 => 0,
            1 => self.cumulative[0] / 2,
            later => self.cumulative[later - 2],
        };
        if settled == 0 || !self.randomness.happens("second attempt", place, SECOND_PER_MILLION) {
            return None;
        }
        let voter = self.in_line(below(self.randomness.fact("who again", place), settled));
        let bits = self.randomness.fact("where again", place);
        let home = self.home_station(voter);
        let station = if interval >= HOURS {
            self.nth(StationKind::Abroad, bits)
        } else if bits.is_multiple_of(2) {
            home
        } else {
            self.remote_place(voter, bits)
        };
        Some(Event::SecondAttempt(Visit { voter, station, remote: station != home }))
    }

    fn wrong_station(&self, interval: usize, place: u64) -> Option<Event> {
        if self.has_single_ballot {
            return None;
        }
        let stay_at_home = self.size.roll - self.size.voting;
        if interval >= HOURS || stay_at_home == 0 || !self.randomness.happens("wrong station", place, WRONG_PER_MILLION)
        {
            return None;
        }
        // In a small election most constituencies have only one station, so search for a voter whose constituency has
        // two.
        (0..64).find_map(|attempt| {
            let who = below(self.randomness.fact("who goes wrong", place * 64 + attempt), stay_at_home);
            let voter = self.in_line(self.size.voting + who);
            let station = self.neighbour(self.home_station(voter))?;
            Some(Event::WrongStation(Visit { voter, station, remote: false }))
        })
    }

    /// Returns another ordinary station in the same constituency, if there is one.
    fn neighbour(&self, station: u32) -> Option<u32> {
        let step = crate::scale::CONSTITUENCIES;
        let other = if station + step <= self.size.ordinary { station + step } else { (station - 1) % step + 1 };
        let same = constituency_of(&self.size, other) == constituency_of(&self.size, station);
        (other != station && same).then_some(other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::definition::kind_of;
    use crate::scale::Size;
    use crate::schedule::INTERVALS;
    use std::collections::BTreeSet;

    #[test]
    fn a_day_has_every_kind_of_event_and_everybody_is_admitted_once() {
        let population = Population::new(5, Size::at(0.01).unwrap());
        let mut admitted = BTreeSet::new();
        let mut counts = [0_u64; 4];
        for interval in 0..INTERVALS {
            for event in population.events(interval) {
                let (kind, visits) = match event {
                    Event::Admission(visit) => (0, vec![visit]),
                    Event::Race(one, other) => {
                        assert_ne!(one.station, other.station);
                        (1, vec![one, other])
                    }
                    Event::SecondAttempt(visit) => {
                        assert!(admitted.contains(&visit.voter));
                        (2, vec![visit])
                    }
                    Event::WrongStation(visit) => {
                        assert!(!admitted.contains(&visit.voter));
                        assert_ne!(visit.station, population.home_station(visit.voter));
                        assert_eq!(constituency_of(population.size(), visit.station), population.home(visit.voter));
                        (3, vec![visit])
                    }
                };
                let is_abroad = |visit: &Visit| kind_of(population.size(), visit.station) == StationKind::Abroad;
                assert!(interval < HOURS || visits.iter().all(is_abroad));
                counts[kind] += 1;
                if kind < 2 {
                    assert!(admitted.insert(visits[0].voter));
                }
            }
        }
        assert_eq!(counts[0] + counts[1], population.size().voting);
        assert!((10..40).contains(&counts[1]), "{counts:?}");
        assert!((50..110).contains(&counts[2]), "{counts:?}");
        assert!((50..110).contains(&counts[3]), "{counts:?}");
    }
}
