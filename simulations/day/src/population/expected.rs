//! Computes the expected totals from the voters alone, without using any station, batch or ledger.

use super::{Population, Visit, Voter, hand_count};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::record::UnitId;

/// The expected vote totals for the whole election.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedTotals {
    /// The machine counts by constituency (index 0 is constituency 1) and ballot position.
    pub machine: Vec<Vec<u64>>,
    /// The hand counts by constituency and ballot position, with all ballots included.
    pub hand: Vec<Vec<u64>>,
    /// Each polling room's machine counts for its own constituency (index 0 is station 1).
    pub own: Vec<Vec<u64>>,
    /// The remote ballots and those of the mobile box, by constituency and ballot position. They are always hidden.
    pub hidden: Vec<Vec<u64>>,
}

impl Population {
    /// Computes the expected totals by adding up every voter's ballot. A station's simulated hand count can only differ
    /// from its machine count if the station has at least `cell_papers_min` ballots. `race_winners` maps each voter who
    /// was identified at two stations at once to the station that admitted them.
    ///
    /// The outcome of a race cannot be predicted from the seed. The outcome matters because it affects the counts at
    /// stations that publish their visitors' votes.
    pub(crate) fn expected(&self, cell_papers_min: u64, race_winners: &BTreeMap<Voter, u32>) -> ExpectedTotals {
        let zeros = |constituency: u32| vec![0_u64; self.positions(constituency)];
        let mut hidden: Vec<Vec<u64>> = (1..=self.constituencies.len() as u32).map(zeros).collect();
        let stations = 1..=if self.has_single_ballot { self.size.stations() } else { self.size.ordinary };
        let home_of = |station: u32| self.shown_constituency(station);
        let mut own: Vec<Vec<u64>> = stations.clone().map(|station| zeros(home_of(station))).collect();
        for place in 0..self.size.voting {
            let visit = self.visit(place);
            let choice = self.choice(visit.voter);
            let row = if (visit.remote && !self.has_single_ballot) || self.serving_unit(&visit).is_mobile() {
                hidden.get_mut(self.home(visit.voter) as usize - 1)
            } else {
                own.get_mut(*race_winners.get(&visit.voter).unwrap_or(&visit.station) as usize - 1)
            };
            if let Some(count) = row.and_then(|row| row.get_mut(choice)) {
                *count += 1;
            }
        }
        let mut machine = hidden.clone();
        let mut hand = hidden.clone();
        for (station, counts) in stations.zip(&own) {
            let at = home_of(station) as usize - 1;
            add(&mut machine[at], counts);
            let shown = counts.iter().sum::<u64>() >= cell_papers_min;
            add(&mut hand[at], &if shown { hand_count(&self.randomness, station, counts) } else { counts.clone() });
        }
        ExpectedTotals { machine, hand, own, hidden }
    }

    /// Returns how many stations hide ballots of each constituency (index 0 is constituency 1). The arguments are those
    /// of [`expected`](Self::expected).
    pub(crate) fn stations_with_hidden_ballots(
        &self,
        cell_papers_min: u64,
        race_winners: &BTreeMap<Voter, u32>,
    ) -> Vec<usize> {
        let mut cells: BTreeMap<(u32, UnitId), u64> = BTreeMap::new();
        for visit in (0..self.size.voting).map(|place| self.visit(place)) {
            let station = *race_winners.get(&visit.voter).unwrap_or(&visit.station);
            *cells.entry((self.home(visit.voter), self.serving_unit(&Visit { station, ..visit }))).or_default() += 1;
        }
        let mut stations = vec![BTreeSet::new(); self.constituencies.len()];
        for ((constituency, UnitId { station, .. }), ballots) in cells {
            if constituency != self.shown_constituency(station) || ballots < cell_papers_min {
                stations[constituency as usize - 1].insert(station);
            }
        }
        stations.iter().map(BTreeSet::len).collect()
    }

    /// Returns every voter who turns out, for computing the Merkle root of the admitted voters.
    pub fn admitted(&self) -> impl Iterator<Item = Voter> + '_ {
        (0..self.size.voting).map(|place| self.in_line(place))
    }
}

/// Adds `more` to `sum`, position by position.
pub(crate) fn add(sum: &mut [u64], more: &[u64]) {
    for (sum, more) in sum.iter_mut().zip(more) {
        *sum += more;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blueprint::Blueprint;
    use crate::scale::Size;
    use crate::schedule::Schedule;

    #[test]
    fn presidential_ballot_counts_at_the_station_that_admitted_the_voter_first() {
        let size = Size::at(0.001).unwrap();
        let blueprint = Blueprint::president(&size, &Schedule::new(&size, 1_000, 500.0, 100)).unwrap();
        let population = Population::with_definition(11, size, &blueprint.definition);
        let visit = (0..size.voting).map(|place| population.visit(place)).find(|visit| visit.remote).unwrap();
        let winner = visit.station % size.stations() + 1;

        let mut own = population.expected(10, &BTreeMap::new()).own;
        own[visit.station as usize - 1][population.choice(visit.voter)] -= 1;
        own[winner as usize - 1][population.choice(visit.voter)] += 1;
        assert_eq!(population.expected(10, &BTreeMap::from([(visit.voter, winner)])).own, own);
    }

    #[test]
    fn every_ballot_is_counted_once_by_machine_and_by_hand() {
        let population = Population::new(11, Size::at(0.005).unwrap());
        let expected = population.expected(10, &BTreeMap::new());
        assert_eq!(expected.machine.iter().flatten().sum::<u64>(), population.size().voting);
        assert_eq!(expected.hand.iter().flatten().sum::<u64>(), population.size().voting);
        let apart: u64 = expected.own.iter().chain(&expected.hidden).flatten().sum();
        assert_eq!(apart, population.size().voting);
        assert_ne!(expected.hand, expected.machine);
        assert_eq!(expected, Population::new(11, Size::at(0.005).unwrap()).expected(10, &BTreeMap::new()));
        // A few percent of the ballots are invalid.
        let invalid: u64 = expected.machine.iter().filter_map(|row| row.last()).sum();
        assert!(invalid * 100 / population.size().voting < 6 && invalid > 0);
    }
}
