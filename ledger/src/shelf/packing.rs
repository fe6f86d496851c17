//! From the state to the shelf, in three steps, so that judging waits for no file.

use super::filter::Filter;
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
/// For each entry that a state may hold, it may hold so many voters of rolls, and the filter has so many words.
const PER_ENTRY: usize = 4;

/// A copy of what a state holds and its shelf does not.
#[derive(Debug)]
pub struct Packing {
    before: Option<Arc<Shelf>>,
    size: u32,
    root: [u8; 32],
    filter_words: usize,
    ids: Vec<[u8; 20]>,
    units: Vec<[u8; 12]>,
    /// Of rolls in memory.
    marks: Vec<[u8; 24]>,
    /// Of rolls on the shelf. Who stands at these places has to be read.
    marks_by_place: Vec<MarksByPlace>,
    rolls: Vec<PackedRoll<Vec<RollLeaf>>>,
}

/// A station, its roll, and marks behind their places.
type MarksByPlace = (u32, ShelvedRoll, Vec<(u32, u32)>);

#[derive(Debug)]
struct PackedRoll<Leaves> {
    station: u32,
    /// After one more the state has another roll than this.
    amendments: u32,
    leaves: Leaves,
}

/// A shelf whose files are durable, for the state from which it was packed.
#[derive(Debug)]
pub struct Packed {
    /// Number of the shelf before.
    after: u32,
    shelf: Arc<Shelf>,
    rolls: Vec<PackedRoll<ShelvedRoll>>,
}

/// Only whole rolls go onto the shelf: others still grow.
fn whole_in_memory(roll: &StationRoll) -> Option<&[RollLeaf]> {
    roll.voters.in_memory().filter(|leaves| roll.is_complete() && !leaves.is_empty())
}

impl State {
    /// What should go onto the shelf, once the state holds so many entries, or four times as many voters of rolls.
    /// Reads no file. Rolls beyond that number are left for the next time.
    #[must_use]
    pub fn packing(&self, entries: u32) -> Option<Packing> {
        let (first, size) = (self.ids.first(), u32::try_from(self.ids.len()).ok()?);
        let (entries, most) = (entries.max(1), entries.max(1) as usize * PER_ENTRY);
        let voters: usize = self.rolls.values().filter_map(whole_in_memory).map(<[_]>::len).sum();
        if size - first < entries && voters < most {
            return None;
        }
        // Zeros stand where an entry has no id.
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

    /// Forgets what is on this shelf, and looks there from now on. The state may have gone on since it was packed. If it
    /// has taken another shelf meanwhile, nothing happens.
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

    /// Whether some of it is on a shelf.
    #[must_use]
    pub const fn has_shelf(&self) -> bool {
        self.shelf.is_some()
    }

    /// 0 without a shelf.
    pub(crate) fn shelf_number(&self) -> u32 {
        self.shelf.as_ref().map_or(0, |shelf| shelf.number)
    }

    /// The name of the journal to which [`save`](Self::save) appends. Each shelving begins another.
    #[must_use]
    pub fn journal_name(&self) -> String {
        super::journal_name(self.shelf_number())
    }

    /// The files that a head which is saved now needs: what [`Folder::sweep`] has to keep for it.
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

    /// Bytes that [`write`](Self::write) needs on the disk.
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

    /// Writes the files of the next shelf and makes them durable. The folder is that of the shelf before, if there is one.
    ///
    /// # Errors
    /// Those of the disk, and a [`Folder::failure`]. Nothing names what was written until then.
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
        // Rows that could not be read are missing in what was written, under sums that hold.
        if let Some(why) = folder.failure() {
            return Err(io::Error::other(why.to_owned()));
        }
        folder.disk().sync_dir(folder.path())?;
        Ok(Packed { after, shelf: Arc::new(shelf), rolls })
    }
}

/// All rolls into one table, one behind the other.
fn write_rolls(by: Writing<'_>, rolls: Vec<PackedRoll<Vec<RollLeaf>>>) -> io::Result<Vec<PackedRoll<ShelvedRoll>>> {
    if rolls.is_empty() {
        return Ok(Vec::new());
    }
    let table = Arc::new(Table::write(by, ROLLS, rolls.iter().flat_map(|roll| &roll.leaves).map(|leaf| leaf.0))?);
    let mut end = 0;
    let placed = rolls.into_iter().map(|PackedRoll { station, amendments, leaves }| {
        // Below 2^32, as a roll's total is.
        let leaves = ShelvedRoll { table: Arc::clone(&table), first: end, count: leaves.len() as u32 };
        end = leaves.rows().end;
        PackedRoll { station, amendments, leaves }
    });
    Ok(placed.collect())
}
