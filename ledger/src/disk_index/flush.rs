//! Flushes the state to the on-disk index. This takes three steps, so that judging never waits for the files to be
//! written.

use super::bloom_filter::Filter;
use super::folder::Folder;
use super::runs::Runs;
use super::table::{Table, Writing};
use super::{Shelf, ShelvedRoll, key, row};
use crate::ids::RollLeaf;
use crate::state::{State, StationRoll};
use std::io;
use std::sync::Arc;

pub(super) const IDS: &str = "ids";
pub(super) const MARKS: &str = "marks";
pub(super) const UNITS: &str = "units";
pub(super) const ROLLS: &str = "rolls";
/// Scales the flush threshold: for each entry that a state may hold in memory, it may hold this many roll voters, and
/// the Bloom filter gets this many words.
const PER_ENTRY: usize = 4;

/// A copy of the state's data that is not yet in the on-disk index.
#[derive(Debug)]
pub struct Packing {
    before: Option<Arc<Shelf>>,
    size: u32,
    root: [u8; 32],
    filter_words: usize,
    ids: Vec<[u8; 20]>,
    units: Vec<[u8; 12]>,
    /// Admission marks for rolls that are in memory.
    marks: Vec<[u8; 24]>,
    /// Admission marks for rolls that are on disk. Only the positions are known, so the voters must be read from the
    /// roll.
    marks_by_place: Vec<MarksByPlace>,
    rolls: Vec<PackedRoll<Vec<RollLeaf>>>,
}

/// A station, its roll, and a list of (position, mark) pairs.
type MarksByPlace = (u32, ShelvedRoll, Vec<(u32, u32)>);

#[derive(Debug)]
struct PackedRoll<Leaves> {
    station: u32,
    /// The roll's amendment count when it was copied. If the count changes, this copy is stale.
    amendments: u32,
    leaves: Leaves,
}

/// A new generation of the on-disk index whose files are durable, ready to attach to the state that it came from.
#[derive(Debug)]
pub struct Packed {
    /// The number of the previous generation.
    after: u32,
    shelf: Arc<Shelf>,
    rolls: Vec<PackedRoll<ShelvedRoll>>,
}

/// Returns a roll's leaves if it is complete and in memory. Incomplete rolls are not flushed, because they still grow.
fn whole_in_memory(roll: &StationRoll) -> Option<&[RollLeaf]> {
    roll.voters.in_memory().filter(|leaves| roll.is_complete() && !leaves.is_empty())
}

impl State {
    /// Copies the data to flush, once the state holds `entries` entries in memory or four times that many roll voters.
    /// Returns `None` until then. This reads no files. Rolls beyond that number of voters are left for the next flush.
    #[must_use]
    pub fn packing(&self, entries: u32) -> Option<Packing> {
        let first = self.ids.first();
        let size = u32::try_from(self.ids.len()).ok()?;
        let (entries, most) = (entries.max(1), entries.max(1) as usize * PER_ENTRY);
        let voters: usize = self.rolls.values().filter_map(whole_in_memory).map(<[_]>::len).sum();
        if size - first < entries && voters < most {
            return None;
        }
        // An all-zero id marks an entry that has no id.
        let ids = self.ids.ids(first, size).into_iter().zip(first..).filter(|(id, _)| *id != [0; 16]);
        let units = self
            .units
            .iter()
            .flat_map(|(id, unit)| unit.admissions.iter().map(|leaf| row(&[], &[*leaf, id.station, id.unit])));
        let mut packing = Packing {
            before: self.shelf.clone(),
            size,
            root: self.head().roots.blake3.to_bytes(),
            filter_words: most,
            ids: ids.map(|(id, leaf)| row(&id, &[leaf])).collect(),
            units: units.collect(),
            marks: Vec::new(),
            marks_by_place: Vec::new(),
            rolls: Vec::new(),
        };
        let mut packed_voters = 0;
        for (&station, roll) in &self.rolls {
            match roll.voters.shelved() {
                Some(shelved) => packing.marks_by_place.push((station, shelved.clone(), roll.voters.marks().collect())),
                None => packing.marks.extend(roll.voters.marked().map(|(leaf, mark)| row(&leaf.0, &[mark, station]))),
            }
            if let Some(leaves) = whole_in_memory(roll).filter(|_| packed_voters < most) {
                packed_voters += leaves.len();
                packing.rolls.push(PackedRoll { station, amendments: roll.amendments, leaves: leaves.to_vec() });
            }
        }
        Some(packing)
    }

    /// Attaches a new index generation and drops its contents from memory. The state may have advanced since it was
    /// copied. If another generation was attached in the meantime, this does nothing.
    pub fn shelve(&mut self, packed: Packed) {
        let Packed { after, shelf, rolls } = packed;
        if after != self.shelf_number() {
            return;
        }
        self.ids.forget_before(shelf.size);
        for unit in self.units.values_mut() {
            unit.admissions = unit.admissions.iter().copied().filter(|leaf| *leaf >= shelf.size).collect();
        }
        self.lean_on(shelf);
        for PackedRoll { station, amendments, leaves } in rolls {
            if let Some(roll) = self.rolls.get_mut(&station).filter(|roll| roll.amendments == amendments) {
                roll.voters.shelve(leaves);
            }
        }
    }

    pub(super) fn lean_on(&mut self, shelf: Arc<Shelf>) {
        self.rolls.iter_mut().for_each(|(station, roll)| roll.voters.lean_on(&shelf, *station));
        self.shelf = Some(shelf);
    }

    /// Returns whether part of the state is stored in an on-disk index.
    #[must_use]
    pub const fn has_shelf(&self) -> bool {
        self.shelf.is_some()
    }

    /// Returns the index generation, or 0 if there is no on-disk index.
    pub(crate) fn shelf_number(&self) -> u32 {
        self.shelf.as_ref().map_or(0, |shelf| shelf.number)
    }

    /// Returns the name of the journal that [`save`](Self::save) appends to. Each flush starts a new journal.
    #[must_use]
    pub fn journal_name(&self) -> String {
        super::journal_name(self.shelf_number())
    }

    /// Returns the files that a head saved now would refer to. [`Folder::sweep`] must keep them.
    #[must_use]
    pub fn files(&self) -> Vec<String> {
        self.shelf.iter().flat_map(|shelf| shelf.files()).chain([self.journal_name()]).collect()
    }
}

impl Packing {
    fn runs(&self) -> (Runs<20>, Runs<24>, Runs<12>) {
        let of = |shelf: &Arc<Shelf>| (shelf.ids.clone(), shelf.marks.clone(), shelf.units.clone());
        self.before.as_ref().map(of).unwrap_or_default()
    }

    /// Returns the disk space, in bytes, that [`write`](Self::write) needs.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        let (ids, marks, units) = self.runs();
        let by_place: usize = self.marks_by_place.iter().map(|(_, _, marks)| marks.len()).sum();
        let words = self.before.as_ref().map_or(self.filter_words as u64, |shelf| shelf.filter.label().rows);
        ids.bytes_to_add(self.ids.len())
            + marks.bytes_to_add(self.marks.len() + by_place)
            + units.bytes_to_add(self.units.len())
            + Table::<16>::bytes_of(self.rolls.iter().map(|roll| roll.leaves.len() as u64).sum())
            + Table::<8>::bytes_of(words)
    }

    /// Writes the files of the next index generation and makes them durable. `folder` must be the folder of the
    /// previous generation, if there is one.
    ///
    /// # Errors
    /// Fails on a disk error, or if the folder has recorded a [`Folder::failure`]. Any files already written are left
    /// unreferenced.
    pub fn write(self, folder: &Arc<Folder>) -> io::Result<Packed> {
        let (old_ids, old_marks, old_units) = self.runs();
        let Self { before, size, root, filter_words, ids, units, mut marks, marks_by_place, rolls } = self;
        folder.disk().create_dir_all(folder.path())?;
        let after = before.as_ref().map_or(0, |shelf| shelf.number);
        let by = Writing { folder, number: folder.number_after(after)?, root };
        let mut roll_tables: Vec<Arc<Table<16>>> = Vec::new();
        for (station, roll, by_place) in marks_by_place {
            marks.extend(roll.leaves_at(by_place.into_iter()).map(|(leaf, mark)| row(&leaf.0, &[mark, station])));
            if !roll_tables.iter().any(|table| Arc::ptr_eq(table, &roll.table)) {
                roll_tables.push(roll.table);
            }
        }
        let keys = ids.iter().map(|row| key(row)).chain(marks.iter().map(|row| key(row)));
        let filter = Filter::write(by, before.as_ref().map(|shelf| &shelf.filter), filter_words, keys)?;
        let rolls = write_rolls(by, rolls)?;
        roll_tables.extend(rolls.first().map(|roll| Arc::clone(&roll.leaves.table)));
        let shelf = Shelf {
            number: by.number,
            size,
            ids: old_ids.and(by, IDS, ids)?,
            marks: old_marks.and(by, MARKS, marks)?,
            units: old_units.and(by, UNITS, units)?,
            rolls: roll_tables,
            filter,
        };
        // If a read failed, the new files are missing rows even though their checksums are valid.
        if let Some(why) = folder.failure() {
            return Err(io::Error::other(why.to_owned()));
        }
        folder.disk().sync_dir(folder.path())?;
        Ok(Packed { after, shelf: Arc::new(shelf), rolls })
    }
}

/// Writes all rolls consecutively into one table.
fn write_rolls(by: Writing<'_>, rolls: Vec<PackedRoll<Vec<RollLeaf>>>) -> io::Result<Vec<PackedRoll<ShelvedRoll>>> {
    if rolls.is_empty() {
        return Ok(Vec::new());
    }
    let table = Arc::new(Table::write(by, ROLLS, rolls.iter().flat_map(|roll| &roll.leaves).map(|leaf| leaf.0))?);
    let mut end = 0;
    let placed = rolls.into_iter().map(|PackedRoll { station, amendments, leaves }| {
        // The length fits, because a roll's total is below 2^32.
        let leaves = ShelvedRoll { table: Arc::clone(&table), first: end, count: leaves.len() as u32 };
        end = leaves.rows().end;
        PackedRoll { station, amendments, leaves }
    });
    Ok(placed.collect())
}
