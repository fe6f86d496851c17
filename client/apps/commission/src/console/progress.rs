//! Adds up the stations' turnout and progress by district.

use super::board::BoardRow;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{State, UnitStatus};
use tamga_ledger::tally::share;

/// The turnout and progress of a group of stations.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Progress {
    pub(super) stations: u64,
    pub(super) opened: u64,
    pub(super) closed: u64,
    pub(super) counted: u64,
    pub(super) with_problems: u64,
    pub(super) roll: u64,
    pub(super) voters: u64,
    /// The voters admitted up to each official hour that has passed.
    pub(super) by_hour: Vec<u64>,
}

impl Progress {
    /// Adds up `rows`. `hour_ends` comes from [`find_hour_ends`].
    pub(super) fn from_rows<'a>(
        state: &State,
        hour_ends: &[u64],
        rows: impl Iterator<Item = &'a BoardRow<'a>>,
    ) -> Self {
        let mut sum = Self { by_hour: vec![0; hour_ends.len()], ..Self::default() };
        for row in rows {
            let number = row.station.number;
            sum.stations += 1;
            sum.opened += u64::from(row.status != UnitStatus::NotOpened);
            sum.closed += u64::from(row.status == UnitStatus::Closed);
            sum.counted += u64::from(row.is_counted);
            sum.with_problems += u64::from(!row.problems.is_empty());
            sum.roll += count_electorate(state, number);
            sum.voters += row.voters;
            for unit in state.units_of(Scope::Station(number)) {
                for (voters, end) in sum.by_hour.iter_mut().zip(hour_ends) {
                    *voters += count_admissions(state, unit, *end);
                }
            }
        }
        sum
    }

    /// Returns `voters` in hundredths of a per cent of the roll. Returns `None` if visitors take them beyond it.
    pub(super) fn share_of_roll(&self, voters: u64) -> Option<u32> {
        share(voters, self.roll).ok()
    }
}

fn count_admissions(state: &State, unit: UnitId, before_leaf: u64) -> u64 {
    let admissions = state.unit(unit).map_or(&[][..], |unit| &unit.admissions);
    admissions.partition_point(|leaf| u64::from(*leaf) < before_leaf) as u64
}

/// For each official hour that has passed, returns a leaf that separates the admissions before it from those after it.
///
/// The state counts admissions by hour only for whole constituencies. But admissions are in the order of time, so the
/// national count at an hour determines the leaf, and the districts always add up to the published figure.
pub(super) fn find_hour_ends(state: &State, now_ms: u64) -> Vec<u64> {
    let hours =
        state.election().filter(|_| state.definition().has_roll()).map_or(&[][..], |election| &election.official_hours);
    let admitted_before = |leaf| state.units().keys().map(|unit| count_admissions(state, *unit, leaf)).sum::<u64>();
    let mut national = 0;
    let mut low = 0;
    let find_end = |column: usize| {
        let counts = state.turnout().iter().filter_map(|row| row.get(column));
        national += counts.map(|count| u64::from(count.local) + u64::from(count.remote)).sum::<u64>();
        let mut high = state.size().get();
        while low < high {
            let middle = low.midpoint(high);
            if admitted_before(middle) < national { low = middle + 1 } else { high = middle }
        }
        low
    };
    (0..hours.partition_point(|hour| hour.at_ms <= now_ms)).map(find_end).collect()
}

/// Returns the size of a station's roll, or else the electorate that its protocol or its label states.
fn count_electorate(state: &State, station: u32) -> u64 {
    let definition = state.definition();
    if definition.has_roll() {
        return state.roll(station).map_or(0, |roll| u64::from(roll.total()));
    }
    let protocol = state.unit(UnitId { station, unit: 1 }).and_then(|unit| unit.protocol(Basis::Hand));
    let stated = protocol.filter(|one| !one.blocked).and_then(|one| definition.stated_electorate(&one.lines));
    stated.unwrap_or_else(|| definition.electorate(station))
}
