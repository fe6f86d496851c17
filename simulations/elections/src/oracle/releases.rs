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

/// Describes a difference from an `earlier` total that a further sum must not have. It compares two totals at a time,
/// and leaves longer combinations to the secrecy invariant.
pub(crate) fn find_unsafe_change(earlier: &[Total], total: &Total, known: &BTreeSet<UnitId>) -> Option<String> {
    let nothing = Total::new();
    let latest = earlier.last().unwrap_or(&nothing);
    for other in earlier.iter().chain([&nothing]) {
        for (one, another) in [(total, other), (other, total)] {
            let size = |unit: &UnitId| another.get(unit).map_or(0, |(ballots, _)| *ballots);
            let gained = one.iter().map(|(unit, (ballots, _))| (unit, ballots.saturating_sub(size(unit))));
            let changed = one.iter().filter(|(unit, cell)| another.get(unit) != Some(cell));
            for group in [gained.collect_vec(), changed.map(|(unit, (ballots, _))| (unit, *ballots)).collect()] {
                let all: u64 = group.iter().map(|(_, ballots)| ballots).sum();
                let secret: u64 = group.iter().filter(|(unit, _)| !known.contains(unit)).map(|one| one.1).sum();
                // Cells may have become known since an older total was opened.
                if (1..CELL_MIN).contains(&all) || (other == latest && (1..CELL_MIN).contains(&secret)) {
                    return Some(format!("isolates {all} ballots, of which {secret} are secret"));
                }
            }
        }
    }
    None
}

/// Returns whether an order must lead to a further sum. It must if enough secret ballots stay in the total, and enough
/// ballots of one kind are late, annulled or corrected for the first time. The `shown` units' ballots do not count.
pub(crate) fn is_further_sum_due(
    released: &[Total],
    current: &Total,
    known: &BTreeSet<UnitId>,
    shown: &BTreeSet<UnitId>,
) -> bool {
    let mut stable = released.first().cloned().unwrap_or_default();
    stable.retain(|unit, cell| released.iter().all(|total| total.get(unit) == Some(cell)));
    let has_enough = |cells: &Total, are_known: bool| {
        let counted = cells.iter().filter(|(unit, _)| known.contains(unit) == are_known && !shown.contains(unit));
        counted.map(|(_, (ballots, _))| ballots).sum::<u64>() >= CELL_MIN
    };
    let mut kept = stable.clone();
    kept.retain(|unit, cell| current.get(unit) == Some(cell));
    let mut corrected = stable.clone();
    corrected.retain(|unit, cell| current.get(unit).is_some_and(|new| new.0 == cell.0 && new != cell));
    let late = released.iter().fold(current.clone(), |late, total| subtract(&late, total));
    let changes = [late, subtract(&stable, current), corrected];
    (released.is_empty() || has_enough(&kept, false))
        && changes.iter().any(|cells| has_enough(cells, false) || has_enough(cells, true))
}

/// Returns the ballots in those cells of `total` that `other` lacks, or has in another version.
pub(crate) fn count_unmatched(total: &Total, other: &Total) -> u64 {
    total.iter().filter(|(unit, cell)| other.get(unit) != Some(cell)).map(|(_, (ballots, _))| ballots).sum()
}
