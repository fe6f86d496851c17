//! The shelf: what the judging state holds of each entry and each voter, in files instead of memory.
//!
//! Without it a node's memory and its start grow with the ledger. With it the state holds only what came since the last
//! shelving. A state gives the same verdicts wherever these things lie, so nodes need not shelve at the same sizes.
//!
//! | on the shelf | row | asked |
//! |---|---|---|
//! | ids | id of a record, its leaf | is this record in the ledger? |
//! | marks | roll leaf, leaf of the admission + 1, station of the roll | was this voter admitted? |
//! | units | leaf of an admission, station, unit | where was this voter admitted? |
//! | rolls | roll leaf | is this voter on the station's roll? |
//!
//! ```text
//! State::packing ─► Packing::write ─► State::shelve ─► save the state ─► Folder::sweep
//!  copies what is    new files; the     forgets what      its head names    removes files that
//!  new               state is not held  is in them now    the files         nothing names
//! ```
//!
//! | file | what |
//! |---|---|
//! | `table` | one file: rows in pages with checksums, and the search in it |
//! | `runs` | sorted tables that are merged as they come, so that a look reads log n of them |
//! | `filter` | spares the reads for what is not there, which is what nearly all looks find |
//! | `packing` | from the state to files |
//! | `catalogue` | what the head of a saved state says of its shelf |
//! | `folder` | names of the files, and the first failed read |
//! | `admitted` | all who were admitted as one list, for readers |
//!
//! # When a read fails
//! Judging cannot fail, so it goes on as if the row were not there, and the [`Folder`] remembers. **The caller has to
//! check [`Folder::failure`] before it lets out anything that the state has said**: a leaf, an answer, a saved state.
//! After a failure the state is of no use. Nothing is lost: the entries give it again.
//!
//! # Crash cases
//! Files are written once, under new names, and are durable before a head names them. Those of the head before stay
//! until the new head is durable. So after any crash the head finds its files whole.
//!
//! The tables are our own because they lie on [`tamga_platform::disk::Disk`], where tests try every crash.

mod admitted;
mod catalogue;
mod filter;
mod folder;
mod packing;
mod runs;
mod table;

pub use admitted::AdmittedList;
pub(crate) use catalogue::Catalogue;
pub use folder::Folder;
pub(crate) use folder::journal_name;
pub use packing::{Packed, Packing};

use crate::ids::RollLeaf;
use crate::record::UnitId;
use filter::Filter;
use runs::Runs;
use std::sync::Arc;
use table::Table;

/// The files that hold what a state had at one size. Never changed: each shelving makes another.
pub(crate) struct Shelf {
    /// In the names of the files that this shelving wrote; rises.
    pub(crate) number: u32,
    /// Ids and admissions of the leaves below this are here, and no others.
    pub(crate) size: u32,
    ids: Runs<20>,
    marks: Runs<24>,
    units: Runs<12>,
    /// Those in which a station's roll stood at this shelving.
    rolls: Vec<Arc<Table<16>>>,
    /// Of the keys of `ids` and `marks`.
    filter: Filter,
}

impl std::fmt::Debug for Shelf {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shelf").field("number", &self.number).field("size", &self.size).finish_non_exhaustive()
    }
}

impl PartialEq for Shelf {
    fn eq(&self, other: &Self) -> bool {
        (self.number, self.size) == (other.number, other.size)
    }
}

impl Eq for Shelf {}

impl Shelf {
    /// The leaf of the record with this id; the last one, if an id is repeated.
    pub(crate) fn leaf_of(&self, id: &[u8; 16]) -> Option<u32> {
        if !self.filter.may_have(id) {
            return None;
        }
        self.ids.with(id).map(|row| number(&row, 16)).max()
    }

    /// The mark beside a voter on a station's roll: the leaf of the admission + 1.
    pub(crate) fn mark_of(&self, station: u32, voter: &RollLeaf) -> Option<u32> {
        if !self.filter.may_have(&voter.0) {
            return None;
        }
        self.marks.with(&voter.0).find(|row| number(row, 20) == station).map(|row| number(&row, 16))
    }

    /// The unit at which this leaf admitted a voter.
    pub(crate) fn unit_of(&self, leaf: u32) -> Option<UnitId> {
        let row = self.units.with(&leaf.to_be_bytes()).next()?;
        Some(UnitId { station: number(&row, 4), unit: number(&row, 8) })
    }

    /// Admitted voters with the leaf of the admission, ascending. Who stands on several rolls comes several times.
    pub(crate) fn admissions(&self) -> impl Iterator<Item = (RollLeaf, u64)> + '_ {
        self.marks.all().map(|row| (RollLeaf(key(&row)), u64::from(number(&row, 16).saturating_sub(1))))
    }

    /// How many [`admissions`](Self::admissions) there are.
    pub(crate) fn admission_count(&self) -> u64 {
        self.marks.rows()
    }

    /// Names of its files.
    pub(crate) fn files(&self) -> Vec<String> {
        let rolls = self.rolls.iter().map(|table| table.name());
        let runs = self.ids.names().chain(self.marks.names()).chain(self.units.names());
        runs.chain(rolls).chain([self.filter.name()]).map(str::to_owned).collect()
    }
}

/// One station's roll in a table of rolls.
#[derive(Debug, Clone)]
pub(crate) struct ShelvedRoll {
    table: Arc<Table<16>>,
    first: u64,
    count: u32,
}

impl PartialEq for ShelvedRoll {
    fn eq(&self, other: &Self) -> bool {
        (self.table.name(), self.first, self.count) == (other.table.name(), other.first, other.count)
    }
}

impl Eq for ShelvedRoll {}

impl ShelvedRoll {
    pub(crate) const fn len(&self) -> usize {
        self.count as usize
    }

    fn rows(&self) -> std::ops::Range<u64> {
        self.first..self.first + u64::from(self.count)
    }

    /// The leaves from the first one on that is not below these bytes, and its place on the roll.
    pub(crate) fn leaves_from(&self, bytes: &[u8]) -> (usize, impl Iterator<Item = RollLeaf> + use<'_>) {
        let rows = self.table.seek(self.rows(), bytes);
        // Below the count, which is a u32.
        ((rows.place() - self.first) as usize, rows.map(RollLeaf))
    }

    /// The leaves at these places, which should ascend.
    pub(crate) fn leaves_at<T>(&self, places: impl Iterator<Item = (u32, T)>) -> impl Iterator<Item = (RollLeaf, T)> {
        let mut rows = self.table.read(self.rows());
        places.filter_map(move |(place, beside)| Some((RollLeaf(rows.at(self.first + u64::from(place))?), beside)))
    }
}

/// A row: some bytes, then numbers. These are big-endian, so that rows sort by their bytes.
fn row<const WIDTH: usize>(start: &[u8], numbers: &[u32]) -> [u8; WIDTH] {
    let mut row = [0; WIDTH];
    let bytes = start.iter().copied().chain(numbers.iter().flat_map(|number| number.to_be_bytes()));
    row.iter_mut().zip(bytes).for_each(|(place, byte)| *place = byte);
    row
}

fn number(row: &[u8], at: usize) -> u32 {
    row.get(at..).and_then(<[u8]>::first_chunk).map_or(0, |bytes| u32::from_be_bytes(*bytes))
}

/// The id or roll leaf with which a row begins.
fn key(row: &[u8]) -> [u8; 16] {
    row.first_chunk().copied().unwrap_or_default()
}
