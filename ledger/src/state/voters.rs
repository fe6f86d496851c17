//! The voters on one station's roll and their marks, stored in memory or in the on-disk index ([`crate::disk_index`]).
//!
//! A *mark* is the leaf index of a voter's admission plus one, and is set only once. Marks for leaves that the on-disk
//! index covers are stored only there, even if the roll itself is in memory. Newer marks are stored here, keyed by the
//! voter's position on the roll.

use super::{RollLeaves, SpillFile};
use crate::disk_index::{DiskIndex, DiskRoll};
use crate::ids::RollLeaf;
use itertools::Either;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The cost of one lookup in an on-disk roll, expressed as the number of roll leaves that could be read sequentially
/// for the same cost.
const LEAVES_PER_LOOKUP: usize = 256;

/// One station's roll leaves (one per voter), with the marks that record which voters have been admitted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Voters {
    storage: RollStorage,
    /// The on-disk index that holds this roll's older admissions, and the station number under which they are stored.
    earlier: Option<(Arc<DiskIndex>, u32)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum RollStorage {
    /// The roll is not in the on-disk index. Each roll leaf has a number in `marks` that records the voter's
    /// admission. The number is 0 if the voter has not been admitted, or if the admission is stored on disk.
    Unindexed {
        leaves: RollLeaves,
        marks: Vec<u32>,
    },
    OnDisk {
        leaves: DiskRoll,
        marks: BTreeMap<u32, u32>,
    },
}

impl Default for RollStorage {
    fn default() -> Self {
        Self::Unindexed { leaves: RollLeaves::Resident(Vec::new()), marks: Vec::new() }
    }
}

impl Voters {
    pub(crate) fn len(&self) -> usize {
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => leaves.len(),
            RollStorage::OnDisk { leaves, .. } => leaves.len(),
        }
    }

    /// Returns the roll leaves unless they are in the on-disk index.
    pub(crate) const fn unindexed(&self) -> Option<&RollLeaves> {
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => Some(leaves),
            RollStorage::OnDisk { .. } => None,
        }
    }

    /// Returns the roll leaves if they are on disk.
    pub(crate) const fn on_disk(&self) -> Option<&DiskRoll> {
        match &self.storage {
            RollStorage::Unindexed { .. } => None,
            RollStorage::OnDisk { leaves, .. } => Some(leaves),
        }
    }

    /// Returns the position on the roll of the voter with this roll leaf.
    pub(crate) fn find(&self, leaf: &RollLeaf) -> Option<usize> {
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => leaves.find(leaf),
            RollStorage::OnDisk { leaves, .. } => {
                let (place, mut from_there) = leaves.leaves_from(&leaf.0);
                (from_there.next()? == *leaf).then_some(place)
            }
        }
    }

    /// Returns whether any leaf in `wanted` is on the roll. `wanted` must be sorted.
    pub(crate) fn has_any(&self, wanted: &[RollLeaf]) -> bool {
        if self.len() >= wanted.len() * LEAVES_PER_LOOKUP {
            return wanted.iter().any(|leaf| self.find(leaf).is_some());
        }
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => leaves.has_any(wanted),
            RollStorage::OnDisk { leaves, .. } => {
                leaves.leaves_from(&[]).1.any(|leaf| wanted.binary_search(&leaf).is_ok())
            }
        }
    }

    /// Returns the roll leaf at a position.
    pub(crate) fn leaf(&self, place: usize) -> Option<RollLeaf> {
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => leaves.read(place..place + 1).first().copied(),
            RollStorage::OnDisk { leaves, .. } => {
                leaves.leaves_at(std::iter::once((u32::try_from(place).ok()?, ()))).next().map(|(leaf, ())| leaf)
            }
        }
    }

    /// Returns the roll leaves whose first four bits equal `part`. This divides the roll into sixteen parts, which are
    /// of similar size because roll leaves are digests.
    pub(crate) fn part(&self, part: u8) -> Cow<'_, [RollLeaf]> {
        match &self.storage {
            RollStorage::Unindexed { leaves, .. } => leaves.read(leaves.places_of(part)),
            RollStorage::OnDisk { leaves, .. } => {
                leaves.leaves_from(&[part << 4]).1.take_while(|leaf| leaf.0[0] >> 4 == part).collect()
            }
        }
    }

    /// Returns the leaf index of a voter's admission, given their roll position and roll leaf.
    pub(crate) fn admission(&self, place: usize, leaf: &RollLeaf) -> Option<u64> {
        let earlier = || self.earlier.as_ref().and_then(|(disk_index, station)| disk_index.mark_of(*station, leaf));
        u64::from(self.mark(place).or_else(earlier)?).checked_sub(1)
    }

    /// Returns 1 plus the leaf index of the record that admitted the voter at position `place` on the roll. Returns
    /// `None` if no admission of that voter is held in memory.
    pub(crate) fn mark(&self, place: usize) -> Option<u32> {
        match &self.storage {
            RollStorage::Unindexed { marks, .. } => marks.get(place).copied().filter(|mark| *mark != 0),
            RollStorage::OnDisk { marks, .. } => marks.get(&u32::try_from(place).ok()?).copied(),
        }
    }

    /// Marks the voter at this position on the roll as admitted. Does nothing if the position is out of range.
    pub(crate) fn set_mark(&mut self, place: usize, mark: u32) {
        match &mut self.storage {
            RollStorage::Unindexed { marks, .. } => marks.get_mut(place).into_iter().for_each(|slot| *slot = mark),
            // The cast is lossless because the roll's total is below 2^32.
            RollStorage::OnDisk { leaves, marks } => {
                marks.extend((place < leaves.len()).then_some((place as u32, mark)))
            }
        }
    }

    /// Iterates over the admitted voters that are held in memory, in roll order. Each item is the voter's position on
    /// the roll and the leaf index of their admission plus 1.
    pub(crate) fn marks(&self) -> impl Iterator<Item = (u32, u32)> + '_ {
        match &self.storage {
            RollStorage::Unindexed { marks, .. } => {
                Either::Left((0..).zip(marks.iter().copied()).filter(|(_, mark)| *mark != 0))
            }
            RollStorage::OnDisk { marks, .. } => Either::Right(marks.iter().map(|(place, mark)| (*place, *mark))),
        }
    }

    /// Returns the admissions held in memory. Each item is a pair: the voter's roll leaf, and the admission's entry
    /// number plus one.
    pub(crate) fn marked(&self) -> impl Iterator<Item = (RollLeaf, u32)> + '_ {
        match &self.storage {
            RollStorage::Unindexed { leaves, marks } => Either::Left(marked(leaves.read_all(), marks)),
            RollStorage::OnDisk { leaves, .. } => Either::Right(leaves.leaves_at(self.marks())),
        }
    }

    /// Returns the admitted voters in one sixteenth of the roll (see [`part`](Self::part)). Each item is a pair of the
    /// voter's roll leaf and a mark, which is the leaf index of their admission plus one. The iterator is empty if the
    /// roll is in the on-disk index.
    pub(crate) fn marked_in_part(&self, part: u8) -> impl Iterator<Item = (RollLeaf, u32)> + '_ {
        let RollStorage::Unindexed { leaves, marks } = &self.storage else { return marked(Cow::Borrowed(&[]), &[]) };
        let places = leaves.places_of(part);
        marked(leaves.read(places.clone()), marks.get(places).unwrap_or_default())
    }

    /// Like [`extend`](Self::extend), but an empty roll takes over their storage instead of copying them.
    pub(crate) fn append(&mut self, leaves: RollLeaves) {
        if self.len() == 0 {
            self.storage = RollStorage::Unindexed { marks: vec![0; leaves.len()], leaves };
        } else {
            self.extend(leaves.into_vec());
        }
    }

    /// Appends roll leaves, which must sort after all existing ones.
    pub(crate) fn extend(&mut self, more: impl IntoIterator<Item = RollLeaf>) {
        let (mut leaves, mut marks) = self.take_storage();
        leaves.extend(more);
        marks.resize(leaves.len(), 0);
        self.storage = RollStorage::Unindexed { leaves: RollLeaves::Resident(leaves), marks };
    }

    /// Removes voters from the roll and adds others. The amended roll is held in memory, even if it was on disk before.
    ///
    /// Both lists must be sorted. Each voter to remove must be on the roll and not yet admitted. No voter to add may be
    /// on the roll already.
    pub(crate) fn amend(&mut self, removed: &[RollLeaf], added: &[RollLeaf]) {
        let (leaves, marks) = self.take_storage();
        let old = leaves.into_iter().zip(marks).filter(|(leaf, _)| removed.binary_search(leaf).is_err());
        let mut all: Vec<(RollLeaf, u32)> = old.chain(added.iter().map(|leaf| (*leaf, 0))).collect();
        all.sort_unstable_by_key(|(leaf, _)| *leaf);
        let (leaves, marks) = all.into_iter().unzip();
        self.storage = RollStorage::Unindexed { leaves: RollLeaves::Resident(leaves), marks };
    }

    fn take_storage(&mut self) -> (Vec<RollLeaf>, Vec<u32>) {
        match std::mem::take(&mut self.storage) {
            RollStorage::Unindexed { leaves, marks } => (leaves.into_vec(), marks),
            RollStorage::OnDisk { leaves, marks } => {
                let mark = |place| marks.get(&place).copied().unwrap_or(0);
                leaves.leaves_from(&[]).1.zip((0..).map(mark)).unzip()
            }
        }
    }

    /// Moves the roll's leaves to an audit's temporary file, unless they are in the on-disk index.
    pub(crate) fn spill_to(&mut self, file: &Arc<SpillFile>) {
        if let RollStorage::Unindexed { leaves, .. } = &mut self.storage {
            leaves.spill_to(file);
        }
    }

    /// Replaces the roll's leaves with their on-disk copy.
    pub(crate) fn move_to_disk(&mut self, leaves: DiskRoll) {
        self.storage = RollStorage::OnDisk { leaves, marks: self.marks().collect() };
    }

    /// Drops from memory the admissions that have been flushed to `disk_index`. Later lookups read them from the index.
    pub(crate) fn evict_flushed(&mut self, disk_index: &Arc<DiskIndex>, station: u32) {
        match &mut self.storage {
            RollStorage::Unindexed { marks, .. } => {
                marks.iter_mut().filter(|mark| **mark <= disk_index.size).for_each(|mark| *mark = 0)
            }
            RollStorage::OnDisk { marks, .. } => marks.retain(|_, mark| *mark > disk_index.size),
        }
        self.earlier = Some((Arc::clone(disk_index), station));
    }
}

fn marked<'a>(leaves: Cow<'a, [RollLeaf]>, marks: &'a [u32]) -> impl Iterator<Item = (RollLeaf, u32)> + 'a {
    let admitted = marks.iter().enumerate().filter(|(_, mark)| **mark != 0);
    admitted.filter_map(move |(place, mark)| Some((*leaves.get(place)?, *mark)))
}
