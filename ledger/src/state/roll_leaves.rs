//! The sorted leaves of a roll that is not in the on-disk index. An audit moves them to its temporary file, which
//! saves 64 MiB for a national roll and costs one small read for each identification.

use super::spill_file::{Row, SpillFile};
use crate::ids::RollLeaf;
use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

/// The typical distance, in roll positions, between the target and the second guess of the interpolation search in
/// [`find_in`]. The value assumes a roll of a few thousand voters.
const GUESS_OFF_BY: usize = 12;
/// The number of spilled leaves that one lookup reads.
const PAGE_LEAVES: usize = 32;
/// A shorter roll stays in memory, because spilling it would save next to nothing.
const SPILLED_LEAVES_MIN: usize = 4 * PAGE_LEAVES;

/// Roll leaves in ascending order. Equality does not depend on where they are kept.
#[derive(Debug, Clone)]
pub(crate) enum RollLeaves {
    Resident(Vec<RollLeaf>),
    Spilled {
        file: Arc<SpillFile>,
        first_row: u64,
        len: usize,
        /// The first leaf of each page.
        page_starts: Box<[RollLeaf]>,
    },
}

impl PartialEq for RollLeaves {
    fn eq(&self, other: &Self) -> bool {
        self.read_all() == other.read_all()
    }
}

impl Eq for RollLeaves {}

impl RollLeaves {
    pub(crate) const fn len(&self) -> usize {
        match self {
            Self::Resident(leaves) => leaves.len(),
            Self::Spilled { len, .. } => *len,
        }
    }

    /// Returns the memory that the leaves take and that spilling them would free.
    pub(crate) const fn resident_bytes(&self) -> usize {
        match self {
            Self::Resident(leaves) => size_of_val(leaves.as_slice()),
            Self::Spilled { .. } => 0,
        }
    }

    /// Returns the leaves at these positions, omitting positions beyond the end.
    pub(crate) fn read(&self, places: Range<usize>) -> Cow<'_, [RollLeaf]> {
        let places = places.start..places.end.min(self.len());
        match self {
            _ if places.is_empty() => Cow::Borrowed(&[]),
            Self::Resident(leaves) => Cow::Borrowed(leaves.get(places).unwrap_or_default()),
            Self::Spilled { file, first_row, .. } => {
                let mut rows = vec![Row::default(); places.len()];
                file.read(first_row + places.start as u64, &mut rows);
                rows.into_iter().map(RollLeaf).collect()
            }
        }
    }

    pub(crate) fn read_all(&self) -> Cow<'_, [RollLeaf]> {
        self.read(0..self.len())
    }

    pub(super) fn into_vec(self) -> Vec<RollLeaf> {
        match self {
            Self::Resident(leaves) => leaves,
            Self::Spilled { .. } => self.read_all().into_owned(),
        }
    }

    /// Returns the position of a leaf.
    pub(super) fn find(&self, leaf: &RollLeaf) -> Option<usize> {
        match self {
            Self::Resident(leaves) => find_in(leaves, leaf),
            Self::Spilled { page_starts, .. } => {
                // Integers compare faster than bytes, and in the same order.
                let wanted = u128::from_be_bytes(leaf.0);
                let pages = page_starts.partition_point(|start| u128::from_be_bytes(start.0) <= wanted);
                let first = pages.checked_sub(1)? * PAGE_LEAVES;
                Some(first + self.read(first..first + PAGE_LEAVES).iter().position(|other| other == leaf)?)
            }
        }
    }

    /// Returns whether any of `wanted` is among the leaves. A spilled roll is read whole.
    pub(super) fn has_any(&self, wanted: &[RollLeaf]) -> bool {
        let leaves = self.read_all();
        wanted.iter().any(|leaf| find_in(&leaves, leaf).is_some())
    }

    /// Returns the positions of the leaves whose first four bits equal `part`.
    pub(super) fn places_of(&self, part: u8) -> Range<usize> {
        self.partition_point(|leaf| leaf.0[0] >> 4 < part)..self.partition_point(|leaf| leaf.0[0] >> 4 <= part)
    }

    fn partition_point(&self, is_before: impl Fn(&RollLeaf) -> bool) -> usize {
        match self {
            Self::Resident(leaves) => leaves.partition_point(is_before),
            Self::Spilled { page_starts, .. } => {
                let first = page_starts.partition_point(&is_before).saturating_sub(1) * PAGE_LEAVES;
                first + self.read(first..first + PAGE_LEAVES).partition_point(is_before)
            }
        }
    }

    /// Moves the leaves to `file`, or into memory if it cannot be written.
    pub(crate) fn spill_to(&mut self, file: &Arc<SpillFile>) {
        let is_there = matches!(self, Self::Spilled { file: own, .. } if Arc::ptr_eq(own, file));
        if is_there || self.len() < SPILLED_LEAVES_MIN {
            return;
        }
        let leaves = self.read_all();
        let rows: Vec<Row> = leaves.iter().map(|leaf| leaf.0).collect();
        *self = match file.append(&rows) {
            Some(first_row) => {
                let page_starts = leaves.iter().step_by(PAGE_LEAVES).copied().collect();
                Self::Spilled { file: Arc::clone(file), first_row, len: rows.len(), page_starts }
            }
            None => Self::Resident(leaves.into_owned()),
        };
    }
}

/// Finds a leaf by interpolation search.
///
/// Rolls do not fit in the CPU cache, so each step of a binary search waits for memory. Leaves are digests, so their
/// first bytes predict their approximate position. If the prediction misses, the whole roll is searched.
fn find_in(leaves: &[RollLeaf], leaf: &RollLeaf) -> Option<usize> {
    let share = |&RollLeaf([a, b, c, ..]): &RollLeaf| i64::from(u32::from_be_bytes([0, a, b, c]));
    // The cast is lossless because a roll's total is below 2^32.
    let last = leaves.len().checked_sub(1)? as i64;
    let step = |from: usize, by: i64| (from as i64 + ((by * last) >> 24)).clamp(0, last) as usize;
    let guess = step(0, share(leaf));
    let guess = step(guess, share(leaf) - share(leaves.get(guess)?));
    let first = guess.saturating_sub(GUESS_OFF_BY);
    let near = leaves.get(first..leaves.len().min(guess + GUESS_OFF_BY))?;
    match near.binary_search(leaf) {
        Ok(place) => Some(first + place),
        Err(_) => leaves.binary_search(leaf).ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use tamga_platform::disk::{Disk as _, Open};
    use tamga_platform::sim_disk::SimDisk;

    fn open_file(disk: &SimDisk) -> Arc<SpillFile> {
        Arc::new(SpillFile::new(disk.open(Path::new("/rolls"), Open::ReadWrite).unwrap()))
    }

    fn assert_matches(roll: &RollLeaves, leaves: &[RollLeaf], absent: &[RollLeaf]) {
        assert_eq!(roll.clone().into_vec(), leaves);
        assert!(roll.read(leaves.len()..usize::MAX).is_empty());
        for (place, leaf) in leaves.iter().enumerate() {
            assert_eq!(roll.find(leaf), Some(place));
        }
        assert!(absent.iter().all(|leaf| roll.find(leaf).is_none()));
        assert!(!roll.has_any(absent));
        assert_eq!(roll.has_any(&[absent, leaves].concat()), !leaves.is_empty());
        for part in 0..16 {
            let expected: Vec<_> = leaves.iter().copied().filter(|leaf| leaf.0[0] >> 4 == part).collect();
            assert_eq!(roll.read(roll.places_of(part)), expected);
        }
    }

    #[test]
    fn resident_and_spilled_leaves_match_a_list_for_any_distribution() {
        let digest = |number: u32| RollLeaf(*blake3::hash(&number.to_le_bytes()).as_bytes().first_chunk().unwrap());
        let at_the_start = |number: u32| RollLeaf(u128::from(number).to_be_bytes());
        let at_the_end = |number: u32| RollLeaf((!u128::from(number)).to_be_bytes());
        let at_both = |number: u32| if number.is_multiple_of(3) { at_the_start(number) } else { at_the_end(number) };
        let spreads: [&dyn Fn(u32) -> RollLeaf; 4] = [&digest, &at_the_start, &at_the_end, &at_both];
        let disk = SimDisk::new(0);
        let file = open_file(&disk);
        for spread in spreads {
            for voters in [0, 1, 2, 25, 127, 128, 129, 159, 3_400] {
                let mut leaves: Vec<RollLeaf> = (0..voters).map(|voter| spread(2 * voter)).collect();
                leaves.sort_unstable();
                let absent: Vec<RollLeaf> = (0..=voters).map(|voter| spread(2 * voter + 1)).collect();
                let mut roll = RollLeaves::Resident(leaves.clone());
                assert_matches(&roll, &leaves, &absent);
                roll.spill_to(&file);
                assert_eq!(matches!(roll, RollLeaves::Spilled { .. }), voters >= 128);
                assert_matches(&roll, &leaves, &absent);
            }
        }
        assert_eq!(file.failure(), None);
    }

    #[test]
    fn full_disk_keeps_a_roll_in_memory_and_a_read_failure_is_reported() {
        let leaves: Vec<_> = (1..=4_096_u128).map(|number| RollLeaf(number.to_be_bytes())).collect();
        let disk = SimDisk::new(0);
        disk.set_capacity(Some(4_096 * 16));
        let file = open_file(&disk);
        let [spilled, resident] = [(); 2].map(|()| {
            let mut roll = RollLeaves::Resident(leaves.clone());
            roll.spill_to(&file);
            roll
        });
        assert!(disk.spoil(Path::new("/rolls"), 0));
        assert_matches(&resident, &leaves, &[]);
        assert_eq!(file.failure(), None);
        assert_eq!(spilled.find(&leaves[0]), None);
        assert!(file.failure().is_some());
    }
}
