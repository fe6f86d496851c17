//! Compares the results of a ledger with the simulated votes.

use super::Truth;
use crate::population::add;
use crate::tables::name_candidate;
use crate::world::World;
use std::fmt::Debug;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::record::UnitId;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, Coverage, Outcome};
use tamga_ledger::testing::{certain_results, possible_winners, tally};

/// The fewest stations whose hidden cells a released total may cover.
const RELEASED_STATIONS_MIN: usize = 3;

fn compare<T: PartialEq + Debug>(found: &mut Vec<String>, what: &str, ledger: &T, simulated: &T) {
    if ledger != simulated {
        found.push(format!("{what}: {ledger:?} in the ledger, {simulated:?} in the simulation"));
    }
}

impl Truth {
    pub(super) fn compare_results(&self, world: &World, state: &State, found: &mut Vec<String>) {
        let tally = tally(state);
        let all = |count: usize| Coverage { n: count as u32, of: count as u32 };
        let scanners = world.desks.iter().filter(|desk| desk.has_scanner()).count();
        compare(found, "machine protocols", &tally.machine_protocols, &all(scanners));
        let counting = world.desks.iter().filter(|desk| !world.definition.is_spare(desk.unit.station)).count();
        compare(found, "hand protocols", &tally.hand_protocols, &all(counting));

        let hiding = world.population.stations_with_hidden_ballots(self.cell_papers_min, &world.race_winners());
        let constituencies = world.definition.constituencies().iter();
        for ((constituency, row), result) in constituencies.zip(&tally.constituencies).zip(certain_results(state)) {
            let number = constituency.number;
            let what = |figure: &str| format!("constituency {number}, {figure}");
            compare(found, &what("machine count"), &row.machine.counts, &self.machine_counts(world, constituency));

            let hidden = self.elsewhere(number);
            let ballots: u64 = hidden.iter().sum();
            let is_narrow = hiding[number as usize - 1] < RELEASED_STATIONS_MIN;
            let is_released = ballots >= self.cell_papers_min && !is_narrow;
            let mut counts = self.expected.hand[number as usize - 1].clone();
            if !is_released {
                counts.iter_mut().zip(&hidden).for_each(|(count, closed)| *count -= closed);
            }
            compare(found, &what("hand count"), &result.counts, &counts);
            let released = if is_released { hidden } else { Vec::new() };
            compare(found, &what("released total"), &result.remote_counts, &released);
            compare(found, &what("uncounted ballots"), &result.bound.total(), &if is_released { 0 } else { ballots });
            let withdrawn = Vec::from_iter(world.find_withdrawing_candidate(number));
            compare(found, &what("withdrawn candidates"), &state.legal().gone(number), &withdrawn);
            self.compare_winners(world, constituency, &result, found);
        }
        self.compare_territories(world, state, found);
    }

    /// Sums the scanner counts that a constituency's stations publish. Hidden cells are excluded, because their machine
    /// totals are never opened.
    fn machine_counts(&self, world: &World, constituency: &Constituency) -> Vec<u64> {
        let mut sum = vec![0; constituency.positions()];
        let desks = world.desks.iter().filter(|desk| desk.has_scanner() && desk.home == Some(constituency.number));
        for counts in desks.filter_map(|desk| self.shown(desk.unit)) {
            add(&mut sum, counts);
        }
        sum
    }

    /// Checks the ledger's winners against the true votes. Each winner must still win when the ballots in unopened
    /// cells are included. If no ballots remain unopened, the result must also be conclusive.
    fn compare_winners(
        &self,
        world: &World,
        constituency: &Constituency,
        result: &CertainResult,
        found: &mut Vec<String>,
    ) {
        let number = constituency.number;
        let Some(mut counts) = self.expected.hand.get(number as usize - 1).cloned() else { return };
        // A withdrawn candidate ranks below all others, even those without votes.
        counts.iter_mut().for_each(|votes| *votes += 1);
        if let Some(position) = world.find_withdrawing_candidate(number) {
            counts[position as usize - 1] = 0;
        }
        let top = |places: u32| -> Vec<u32> {
            let same_sex_max =
                if world.definition.constituencies().len() > 1 { crate::definition::same_sex_max() } else { 0 };
            possible_winners(constituency, &counts, places, same_sex_max)
        };
        for (named, winners) in [(&result.elected, top(constituency.seats)), (&result.advancing, top(2))] {
            for wrong in named.iter().filter(|candidate| !winners.contains(&candidate.position)) {
                let name = name_candidate(&world.definition, number, wrong.position);
                found.push(format!("constituency {number}: the ledger names {name}, whom the voters did not choose"));
            }
        }
        let is_open = matches!(result.outcome, Outcome::Voting | Outcome::Undecided | Outcome::MayFail);
        if is_open && result.bound.total() == 0 {
            found.push(format!("constituency {number}: all ballots are counted, but it is {}", result.outcome.slug()));
        }
    }

    /// Checks that each territory's results equal the sum of its stations' published counts. If its commission signs a
    /// summary table, that must match the sum too.
    fn compare_territories(&self, world: &World, state: &State, found: &mut Vec<String>) {
        let definition = &world.definition;
        for result in Results::new(state).territories {
            let number = result.territory;
            let mut stations = definition.stations_in(number);
            stations.retain(|station| !definition.is_spare(*station));
            compare(found, &format!("territory {number}, stations"), &(result.stations as usize), &stations.len());
            for constituency in definition.constituencies() {
                let what = format!("territory {number}, constituency {}", constituency.number);
                let mut sum = vec![0; constituency.positions()];
                let own =
                    stations.iter().filter(|one| world.population.shown_constituency(**one) == constituency.number);
                for counts in own.filter_map(|&station| self.shown_by_hand(world, UnitId { station, unit: 1 })) {
                    add(&mut sum, &counts);
                }
                // A territory whose stations all hide their counts has no figures.
                let padded = |counts: &[u64]| {
                    let mut padded = counts.to_vec();
                    padded.resize(sum.len(), 0);
                    padded
                };
                let row = result.constituencies.iter().find(|row| row.constituency == constituency.number);
                compare(found, &what, &padded(row.map_or(&[], |row| &row.counts)), &sum);
                let table = state.territorial_table(number, constituency.number);
                let table = table.map(|table| padded(&table.body.table.counts));
                let due = (!world.signing_territories().is_empty()).then_some(&sum);
                compare(found, &format!("{what}, summary table"), &table.as_ref(), &due);
            }
        }
    }
}
