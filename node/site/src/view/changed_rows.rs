//! Updates a list with rows about units, such as their figures or their notes.

use std::sync::Arc;

use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Changes, State};

/// Returns `previous` with new rows for the units of every changed station. The rows are in ascending order of station.
///
/// `describe` may only read its unit's own station, and what [`Changes::Everything`] covers.
pub(super) fn update_rows<T: Clone, Rows: IntoIterator<Item = T>>(
    state: &State,
    changes: &Changes,
    previous: &[T],
    station_of: impl Fn(&T) -> u32,
    mut describe: impl FnMut(UnitId) -> Rows,
) -> Vec<T> {
    let Changes::Stations(stations) = changes else { return state.definition().units().flat_map(describe).collect() };
    let mut rows = Vec::with_capacity(previous.len());
    let mut rest = previous;
    for &station in stations {
        let (unchanged, later) = rest.split_at(rest.partition_point(|row| station_of(row) < station));
        rows.extend_from_slice(unchanged);
        rows.extend(state.units_of(Scope::Station(station)).into_iter().flat_map(&mut describe));
        rest = &later[later.partition_point(|row| station_of(row) == station)..];
    }
    rows.extend_from_slice(rest);
    rows
}

/// Returns `before` if it equals `value`, so that views share their memory.
pub(super) fn share<T: PartialEq>(value: T, before: Option<&Arc<T>>) -> Arc<T> {
    before.filter(|before| ***before == value).map_or_else(|| Arc::new(value), Arc::clone)
}
