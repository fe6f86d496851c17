//! The on-disk index, which keeps the judging state's per-entry and per-voter data out of memory. The names of its
//! files begin with `shelf-`.
//!
//! Without it, a node's memory use and start-up time would grow with the ledger. With it, the state holds only what was
//! added since the last flush. Each flush produces a new, numbered generation of the index. Verdicts do not depend on
//! where the data is stored, so nodes do not have to flush at the same sizes.
//!
//! | table | row | question it answers |
//! |---|---|---|
//! | ids | record id, leaf | is this record in the ledger? |
//! | marks | roll leaf, admission leaf + 1, station of the roll | was this voter admitted? |
//! | units | admission leaf, station, unit | where was this voter admitted? |
//! | rolls | roll leaf | is this voter on the station's roll? |
//!
//! ```text
//! State::prepare_flush ─► PendingFlush::write ─► State::finish_flush ─► save the state ─► StateFolder::sweep
//!  copies the new data     writes files without   drops the flushed      the head lists    removes files that
//!                          locking the state      data from memory       the new files     nothing refers to
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `table` | one file of rows in checksummed pages, and searching it |
//! | `runs` | sorted runs that are merged as they are added, so that a lookup reads log n of them |
//! | `bloom_filter` | a Bloom filter that avoids reads for absent keys, which nearly all lookups are |
//! | `flush` | flushing the state to files |
//! | `catalogue` | the description of the index in a saved state's head |
//! | `folder` | file names, and the first failed read |
//! | `admitted` | a single list of all admitted voters, for readers |
//!
//! # When a read fails
//! Judging cannot return an error, so it continues as if the row were absent, and the [`StateFolder`] records the
//! failure. **The caller must check [`StateFolder::failure`] before releasing anything that the state has produced**,
//! whether a leaf, an answer or a saved state. After a failure the state is unusable, but no data is lost: it can be
//! rebuilt from the entries.
//!
//! # Crash cases
//! Files are written once, under new names, and are durable before a head refers to them. The previous head's files are
//! kept until the new head is durable. After any crash, the head's files are therefore intact.
//!
//! We implement our own tables so that they run on [`tamga_platform::disk::Disk`], where tests can simulate every
//! crash.

mod admitted;
mod bloom_filter;
mod catalogue;
mod flush;
mod folder;
mod runs;
mod table;

pub use admitted::AdmittedList;
pub(crate) use catalogue::Catalogue;
pub use flush::{CompletedFlush, PendingFlush};
pub use folder::StateFolder;
pub(crate) use folder::journal_name;

use crate::ids::RollLeaf;
use crate::record::UnitId;
use bloom_filter::BloomFilter;
use runs::SortedRuns;
use std::sync::Arc;
use table::IndexTable;

/// One generation of the on-disk index, holding the judging state's data up to a certain ledger size. A generation is
/// immutable, so each flush creates a new one.
pub(crate) struct DiskIndex {
    /// The generation number. It increases with each flush, and appears in the names of the files that the flush wrote.
    pub(crate) number: u32,
    /// The number of ledger entries that the index covers. It holds the record ids and voter admissions of exactly
    /// those entries.
    pub(crate) size: u32,
    ids: SortedRuns<20>,
    marks: SortedRuns<24>,
    units: SortedRuns<12>,
    /// The on-disk tables of voter rolls that were still in use when this generation of the index was written.
    rolls: Vec<Arc<IndexTable<16>>>,
    /// A Bloom filter over the record ids and admitted voters in the index.
    filter: BloomFilter,
}

impl std::fmt::Debug for DiskIndex {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DiskIndex").field("number", &self.number).field("size", &self.size).finish_non_exhaustive()
    }
}

impl PartialEq for DiskIndex {
    fn eq(&self, other: &Self) -> bool {
        (self.number, self.size) == (other.number, other.size)
    }
}

impl Eq for DiskIndex {}

impl DiskIndex {
    /// Returns the leaf of the record with this id, or the last such leaf if the id occurs more than once.
    pub(crate) fn leaf_of(&self, id: &[u8; 16]) -> Option<u32> {
        if !self.filter.may_have(id) {
            return None;
        }
        self.ids.with_prefix(id).map(|row| number(&row, 16)).max()
    }

    /// Looks up the entry that admitted a voter from the given station's roll, and returns its leaf index plus 1.
    /// Returns `None` if the on-disk index has no such admission.
    pub(crate) fn mark_of(&self, station: u32, voter: &RollLeaf) -> Option<u32> {
        if !self.filter.may_have(&voter.0) {
            return None;
        }
        self.marks.with_prefix(&voter.0).find(|row| number(row, 20) == station).map(|row| number(&row, 16))
    }

    /// Returns the unit at which the identification at `leaf` admitted a voter.
    pub(crate) fn unit_of(&self, leaf: u32) -> Option<UnitId> {
        let row = self.units.with_prefix(&leaf.to_be_bytes()).next()?;
        Some(UnitId { station: number(&row, 4), unit: number(&row, 8) })
    }

    /// Iterates over admitted voters in ascending order, each with the leaf of their admission. A voter who is on
    /// several rolls appears several times.
    pub(crate) fn admissions(&self) -> impl Iterator<Item = (RollLeaf, u64)> + '_ {
        self.marks.all().map(|row| (RollLeaf(key(&row)), u64::from(number(&row, 16).saturating_sub(1))))
    }

    /// Returns the number of [`admissions`](Self::admissions).
    pub(crate) fn admission_count(&self) -> u64 {
        self.marks.rows()
    }

    /// Returns the names of the index's files.
    pub(crate) fn files(&self) -> Vec<String> {
        let rolls = self.rolls.iter().map(|table| table.name());
        let runs = self.ids.names().chain(self.marks.names()).chain(self.units.names());
        runs.chain(rolls).chain([self.filter.name()]).map(str::to_owned).collect()
    }
}

/// The location of one station's roll in an on-disk table that holds several rolls.
#[derive(Debug, Clone)]
pub(crate) struct DiskRoll {
    table: Arc<IndexTable<16>>,
    first: u64,
    count: u32,
}

impl PartialEq for DiskRoll {
    fn eq(&self, other: &Self) -> bool {
        (self.table.name(), self.first, self.count) == (other.table.name(), other.first, other.count)
    }
}

impl Eq for DiskRoll {}

impl DiskRoll {
    pub(crate) const fn len(&self) -> usize {
        self.count as usize
    }

    fn rows(&self) -> std::ops::Range<u64> {
        self.first..self.first + u64::from(self.count)
    }

    /// Finds the first voter whose roll leaf (a hash of their tag) is not less than `bytes`. Returns their position on
    /// the roll and an iterator that starts there.
    pub(crate) fn leaves_from(&self, bytes: &[u8]) -> (usize, impl Iterator<Item = RollLeaf> + use<'_>) {
        let rows = self.table.seek(self.rows(), bytes);
        // The position is at most `count`, which is a `u32`.
        ((rows.place() - self.first) as usize, rows.map(RollLeaf))
    }

    /// Reads the voters at the given positions on the roll. The positions should be in ascending order.
    pub(crate) fn leaves_at<T>(&self, places: impl Iterator<Item = (u32, T)>) -> impl Iterator<Item = (RollLeaf, T)> {
        let mut rows = self.table.read(self.rows());
        places.filter_map(move |(place, beside)| Some((RollLeaf(rows.at(self.first + u64::from(place))?), beside)))
    }
}

/// Builds a table row from the bytes `start` followed by `numbers`. The numbers are big-endian so that rows sort
/// bytewise.
fn row<const WIDTH: usize>(start: &[u8], numbers: &[u32]) -> [u8; WIDTH] {
    let mut row = [0; WIDTH];
    let bytes = start.iter().copied().chain(numbers.iter().flat_map(|number| number.to_be_bytes()));
    row.iter_mut().zip(bytes).for_each(|(place, byte)| *place = byte);
    row
}

fn number(row: &[u8], at: usize) -> u32 {
    row.get(at..).and_then(<[u8]>::first_chunk).map_or(0, |bytes| u32::from_be_bytes(*bytes))
}

/// Returns the 16-byte key at the start of a row, which identifies a record or a voter.
fn key(row: &[u8]) -> [u8; 16] {
    row.first_chunk().copied().unwrap_or_default()
}
