//! Computes the correct results from the simulated voters alone, and compares the ledger with them.

mod results;

use crate::measure::Measures;
use crate::population::{ExpectedTotals, add, hand_count};
use crate::schedule::INTERVALS;
use crate::untidy::UNUSED_BOX;
use crate::world::World;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;

/// The results that the simulated ballots must produce.
#[derive(Debug)]
pub struct Truth {
    expected: ExpectedTotals,
    cell_papers_min: u64,
}

impl Truth {
    /// Adds up the votes of all the world's voters.
    #[must_use]
    pub fn from_world(world: &World) -> Self {
        let cell_papers_min = world.cell_papers_min;
        let expected = world.population.expected(cell_papers_min, &world.race_winners());
        Self { expected, cell_papers_min }
    }

    /// Returns a unit's counts for its own constituency, or `None` if there are too few ballots for the counts to be
    /// published.
    fn shown(&self, unit: UnitId) -> Option<&Vec<u64>> {
        let own = self.expected.own.get((unit.station as usize).checked_sub(1)?).filter(|_| !unit.is_mobile())?;
        (own.iter().sum::<u64>() >= self.cell_papers_min).then_some(own)
    }

    /// Like [`shown`](Self::shown), but with the members' miscounts.
    fn shown_by_hand(&self, world: &World, unit: UnitId) -> Option<Vec<u64>> {
        self.shown(unit).map(|machine| hand_count(world.population.randomness(), unit.station, machine))
    }

    /// Returns a constituency's nationwide total of hidden cells. It covers remote ballots and the ballots of units
    /// that are too small to publish their counts.
    fn elsewhere(&self, constituency: u32) -> Vec<u64> {
        let at = constituency as usize - 1;
        let mut sum = self.expected.hidden.get(at).cloned().unwrap_or_default();
        let own = self.expected.own.iter().skip(at).step_by(self.expected.machine.len());
        for own in own.filter(|own| own.iter().sum::<u64>() < self.cell_papers_min) {
            add(&mut sum, own);
        }
        sum
    }

    /// Describes every difference between a ledger's state and the simulated day.
    #[must_use]
    pub fn differences(&self, world: &World, measures: &Measures, state: &State) -> Vec<String> {
        let mut found = Vec::new();
        self.compare_results(world, state, &mut found);
        self.compare_units(world, state, &mut found);
        compare_identifications(world, measures, state, &mut found);
        found
    }

    /// Checks that each unit shows its true counts, or withholds them if it has too few ballots.
    fn compare_units(&self, world: &World, state: &State, found: &mut Vec<String>) {
        for desk in &world.desks {
            let station = world.name_unit(desk.unit);
            let unit = state.unit(desk.unit);
            let opened = unit.and_then(|unit| unit.own_opening.as_ref());
            let due = self.shown(desk.unit).filter(|_| desk.home.is_some() && desk.has_scanner());
            if opened != due {
                found.push(format!("station {station}: opened {opened:?}, voters cast {due:?}"));
            }
            let filed = unit.and_then(|unit| unit.protocol(Basis::Hand)).map(|protocol| protocol.counts.clone());
            let counted = self.shown_by_hand(world, desk.unit).unwrap_or_default();
            if filed.as_ref() != Some(&counted) {
                found.push(format!("station {station}: filed {filed:?}, but should show {counted:?}"));
            }
            if state.is_unused_spare(desk.unit.station) != (desk.unit.station > world.population.size().stations()) {
                found.push(format!("station {station}: only the spare should be an unused spare"));
            }
        }
        if state.is_due(UNUSED_BOX, Basis::Hand) {
            found.push(format!("station {}: an unused box owes a protocol", world.name_unit(UNUSED_BOX)));
        }
    }
}

fn compare_identifications(world: &World, measures: &Measures, state: &State, found: &mut Vec<String>) {
    let mut differ = |what: &str, ledger: u64, due: u64| {
        if ledger != due {
            found.push(format!("{what}: {ledger} in the ledger, {due} in the simulation"));
        }
    };
    let counts = state.counts();
    let size = world.population.size();
    differ("voters on the roll", counts.roll, size.roll);
    let unscanned: u64 = world.desks.iter().filter(|desk| !desk.has_scanner()).map(|desk| desk.admitted()).sum();
    differ("ballots in batches", counts.papers + unscanned, size.voting);
    differ(
        "second attempts refused",
        counts.second_attempts,
        measures.second_attempts.get() + measures.conflicts.get(),
    );
    differ("wrong stations refused", counts.wrong_station, measures.wrong_stations.get());
    for desk in &world.desks {
        let admitted = state.unit(desk.unit).map_or(0, tamga_ledger::state::UnitState::identified);
        differ(&format!("voters admitted at station {}", world.name_unit(desk.unit)), admitted, desk.admitted());
    }
    for (hour, ledger) in ledger_hours(state).into_iter().enumerate() {
        differ(&format!("voters in interval {hour}"), ledger, measures.hours[hour].get());
    }
}

/// Returns the number of voters admitted in each interval of the voting day, according to the ledger.
#[must_use]
pub fn ledger_hours(state: &State) -> [u64; INTERVALS] {
    let mut hours = [0; INTERVALS];
    for row in state.turnout() {
        for (sum, count) in hours.iter_mut().zip(row) {
            *sum += u64::from(count.local) + u64::from(count.remote);
        }
    }
    hours
}
