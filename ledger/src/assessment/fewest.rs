//! Finds the fewest units whose confirmation ends a dispute.

use crate::record::UnitId;
use std::collections::BTreeSet;

/// The most units that are each tested for whether the others suffice without them. Every test is a whole proof.
const PRUNED_MAX: usize = 32;

/// Returns some of `candidates` that pass `suffices`, or none if all of them together fail it.
///
/// The candidates come largest first, so their shortest sufficient prefix is the smallest set if only one lead is in
/// doubt. With several leads, a unit in it may have become needless, and is dropped.
pub(super) fn find_fewest(candidates: &[UnitId], suffices: impl Fn(&BTreeSet<UnitId>) -> bool) -> Vec<UnitId> {
    let test = |units: &[UnitId]| suffices(&units.iter().copied().collect());
    if candidates.is_empty() || !test(candidates) {
        return Vec::new();
    }
    let lengths: Vec<usize> = (1..candidates.len()).collect();
    let length = 1 + lengths.partition_point(|length| !test(&candidates[..*length]));
    let mut units = candidates[..length].to_vec();
    if length <= PRUNED_MAX {
        for index in (0..length - 1).rev() {
            let unit = units.remove(index);
            if !test(&units) {
                units.insert(index, unit);
            }
        }
    }
    units
}
