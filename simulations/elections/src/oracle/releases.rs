//! Decides which totals of hidden cells must be released, and which must not.

use crate::scenario::CELL_MIN;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::record::UnitId;

const STATIONS_MIN: usize = 3;

/// The number of ballots and the commitment of each hidden cell in one constituency's total.
pub(crate) type Total = BTreeMap<UnitId, (u64, [u8; 32])>;

/// Returns whether the cells conceal each other. Those of the `known` units conceal nothing.
fn is_large(cells: &Total, known: &BTreeSet<UnitId>) -> bool {
    let secret = || cells.iter().filter(|(unit, _)| !known.contains(unit));
    secret().map(|(unit, _)| unit.station).dedup().count() >= STATIONS_MIN
        && secret().map(|(_, (ballots, _))| ballots).sum::<u64>() >= CELL_MIN
}

/// Returns the cells of the units that `other` lacks.
fn subtract(total: &Total, other: &Total) -> Total {
    total.iter().filter(|(unit, _)| !other.contains_key(unit)).map(|(unit, cell)| (*unit, *cell)).collect()
}

/// Returns whether another release can bring the total closer to the `current` cells.
pub(crate) fn is_release_due(released: &[Total], current: &Total, known: &BTreeSet<UnitId>) -> bool {
    match released {
        [] => is_large(current, known),
        [first] => {
            let removed = subtract(first, current);
            is_large(&subtract(current, first), known)
                || (is_large(&removed, known) && is_large(&subtract(first, &removed), known))
        }
        _ => false,
    }
}

/// Returns whether the difference between two totals keeps every ballot secret. A correction may move a single vote, so
/// both added and removed cells must conceal it.
pub(crate) fn differ_safely(first: &Total, second: &Total) -> bool {
    let is_corrected = first.iter().any(|(unit, cell)| second.get(unit).is_some_and(|later| later != cell));
    let is_safe = |group: Total| (group.is_empty() && !is_corrected) || is_large(&group, &BTreeSet::new());
    is_safe(subtract(first, second)) && is_safe(subtract(second, first))
}

/// Returns the ballots in those cells of `total` that `other` lacks, or has in another version.
pub(crate) fn count_unmatched(total: &Total, other: &Total) -> u64 {
    total.iter().filter(|(unit, cell)| other.get(unit) != Some(cell)).map(|(_, (ballots, _))| ballots).sum()
}
