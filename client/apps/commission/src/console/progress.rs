//! The turnout and progress of the election or of a territory. Pages get each ratio as one value, and never divide.

use super::board::BoardRow;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{Legal, State, UnitStatus};
use tamga_ledger::tally::{Coverage, Turnout, share};

/// The turnout and progress of the whole election, or of one territory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Progress {
    /// The stations that have opened, out of all stations.
    pub(super) opened: Coverage,
    pub(super) closed: usize,
    pub(super) with_problems: usize,
    /// The hand protocols that the result includes, out of those that are due.
    pub(super) protocols: Coverage,
    /// The voters admitted so far. Without a roll, the result's turnout.
    pub(super) turnout: Turnout,
    /// The turnout at each official hour that has passed.
    pub(super) by_hour: Vec<Turnout>,
    /// The voters at a territory's stations without a roll. They live elsewhere, so its turnout leaves them out.
    pub(super) visitors: u64,
}

impl Progress {
    /// Computes the progress of `territory`, or of the whole election. `rows` must be that place's stations, and
    /// `hour_ends` comes from [`find_hour_ends`].
    pub(super) fn new(
        state: &State,
        results: &Results,
        territory: Option<u32>,
        rows: &[&BoardRow<'_>],
        hour_ends: &[u64],
    ) -> Self {
        let count_rows = |is_counted: fn(&BoardRow<'_>) -> bool| rows.iter().filter(|row| is_counted(row)).count();
        let count_roll = |station| state.roll(station).map_or(0, |roll| u64::from(roll.total()));
        let (own, others): (Vec<&BoardRow<'_>>, Vec<_>) =
            rows.iter().copied().partition(|row| territory.is_none() || count_roll(row.station.number) > 0);
        let roll = own.iter().map(|row| count_roll(row.station.number)).sum();
        let admitted_before = |leaf: &u64| {
            let units = own.iter().flat_map(|row| state.units_of(Scope::Station(row.station.number)));
            divide(units.map(|unit| count_admissions(state, unit, *leaf)).sum(), roll)
        };
        let result = results.territories.iter().find(|result| Some(result.territory) == territory);
        let has_roll = state.definition().has_roll();
        Self {
            opened: Coverage { n: count_rows(|row| row.status != UnitStatus::NotOpened) as u32, of: rows.len() as u32 },
            closed: count_rows(|row| row.status == UnitStatus::Closed),
            with_problems: count_rows(|row| !row.problems.is_empty()),
            protocols: result.map_or(results.tally.hand_protocols, |result| result.protocols),
            turnout: match result {
                _ if has_roll => divide(own.iter().filter_map(|row| row.voters).sum(), roll),
                Some(result) => result.turnout,
                None => sum_stated_turnouts(state, results),
            },
            by_hour: hour_ends.iter().map(admitted_before).collect(),
            visitors: if has_roll { others.iter().filter_map(|row| row.voters).sum() } else { 0 },
        }
    }
}

fn divide(voters: u64, roll: u64) -> Turnout {
    Turnout { voters, roll, hundredths: share(voters, roll).ok() }
}

/// Adds up the constituencies' turnouts. There is no percentage until a protocol says how many voted.
fn sum_stated_turnouts(state: &State, results: &Results) -> Turnout {
    let turnouts: Vec<Turnout> = results.official(state.definition()).map(|result| result.turnout).collect();
    let sum = |term: fn(&Turnout) -> u64| turnouts.iter().map(term).fold(0, u64::saturating_add);
    let mut turnout = divide(sum(|one| one.voters), sum(|one| one.roll));
    turnout.hundredths = turnout.hundredths.filter(|_| turnout.voters > 0 || results.tally.hand_protocols.n > 0);
    turnout
}

/// Returns how many of the protocols of a territory's summary table can be counted, out of those that are due.
pub(super) fn count_table_protocols(state: &State, legal: &Legal, territory: u32, constituency: u32) -> Coverage {
    let definition = state.definition();
    let stations = definition.stations_in(territory).into_iter();
    let stations = stations.filter(|station| definition.shown_constituency(*station) == constituency);
    let units = stations.flat_map(|station| state.units_of(Scope::Station(station)));
    let due: Vec<UnitId> = units.filter(|unit| state.is_due(*unit, Basis::Hand) && !legal.is_annulled(*unit)).collect();
    let protocols = due.iter().filter_map(|unit| state.unit(*unit)?.protocol(Basis::Hand));
    Coverage { n: protocols.filter(|protocol| !protocol.blocked).count() as u32, of: due.len() as u32 }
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
