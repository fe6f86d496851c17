//! Flushes the state to the on-disk index. This takes three steps, so that judging never waits for the files to be
//! written.

use super::bloom_filter::BloomFilter;
use super::folder::StateFolder;
use super::runs::SortedRuns;
use super::table::{IndexTable, WriteContext};
use super::{DiskIndex, DiskRoll, key, row};
use crate::ids::RollLeaf;
use crate::state::{RollLeaves, State, StationRoll};
use std::io;
use std::sync::Arc;

pub(super) const IDS: &str = "ids";
pub(super) const MARKS: &str = "marks";
pub(super) const UNITS: &str = "units";
pub(super) const ROLLS: &str = "rolls";
/// Scales two limits with the flush threshold. For each entry in the threshold, the in-memory rolls may hold this many
/// voters, and the Bloom filter gets this many 64-bit words.
const PER_ENTRY: usize = 4;

/// A snapshot of the judging state's data that has not been written to the on-disk index yet.
#[derive(Debug)]
pub struct PendingFlush {
    before: Option<Arc<DiskIndex>>,
    size: u32,
    root: [u8; 32],
    filter_words: usize,
    ids: Vec<[u8; 20]>,
    units: Vec<[u8; 12]>,
    /// The index rows that record which voters were admitted, for the rolls that are still in memory.
    marks: Vec<[u8; 24]>,
    /// The newly admitted voters whose rolls are already on disk. Only each voter's position on the roll is known, so
    /// the roll leaves must be read from disk.
    marks_by_place: Vec<MarksByPlace>,
    rolls: Vec<FlushedRoll<Vec<RollLeaf>>>,
    /// If the new generation is to forget who was admitted, the number of those voters.
    forgotten: Option<u64>,
}

/// A station's number, its on-disk roll and its newly admitted voters. Each voter is given as a position on the roll,
/// paired with the admission's leaf index plus 1.
type MarksByPlace = (u32, DiskRoll, Vec<(u32, u32)>);

#[derive(Debug)]
struct FlushedRoll<Leaves> {
    station: u32,
    /// The number of times the roll had been amended when this copy was made. Any further amendment makes the copy
    /// stale.
    amendments: u32,
    leaves: Leaves,
}

/// A new generation of the on-disk index. Its files are durable, and it is ready to be attached to the state from which
/// it was written.
#[derive(Debug)]
pub struct CompletedFlush {
    /// The generation number of the on-disk index on which this flush was based.
    after: u32,
    disk_index: Arc<DiskIndex>,
    rolls: Vec<FlushedRoll<DiskRoll>>,
    forgotten: Option<u64>,
}

/// Returns the voters on a station's roll if the roll is complete and not indexed. Incomplete rolls are not flushed,
/// because they still grow.
fn roll_to_flush(roll: &StationRoll) -> Option<&RollLeaves> {
    roll.voters.unindexed().filter(|leaves| roll.is_complete() && leaves.len() > 0)
}

impl State {
    /// Copies the data to be flushed to the on-disk index, without reading any files.
    ///
    /// Returns `None` if no flush is due. A flush is due once memory holds `entries` ledger entries, or once the rolls
    /// in memory have `4 * entries` voters in total. Rolls beyond that voter limit are left for the next flush.
    #[must_use]
    pub fn prepare_flush(&self, entries: u32) -> Option<PendingFlush> {
        let entries = entries.max(1);
        let in_memory = self.log.ids.len() - self.log.ids.first() as usize;
        let voters: usize = self.voters.rolls.values().filter_map(roll_to_flush).map(RollLeaves::len).sum();
        if in_memory < entries as usize && voters < entries as usize * PER_ENTRY {
            return None;
        }
        self.copy_for_flush(entries)
    }

    /// Like [`prepare_flush`](Self::prepare_flush), but the flush is always due, and the state forgets who was admitted
    /// when it finishes. It then needs none of its earlier files, except for tables that name no admitted voter.
    ///
    /// Only call this when no further identification can get an entry.
    #[must_use]
    pub fn prepare_forgetting_voters(&self, entries: u32) -> Option<PendingFlush> {
        let flush = self.copy_for_flush(entries.max(1))?;
        let by_place: usize = flush.marks_by_place.iter().map(|(_, _, marks)| marks.len()).sum();
        let on_disk = flush.before.as_ref().map_or(0, |disk_index| disk_index.admission_count());
        let forgotten = Some(on_disk + (flush.marks.len() + by_place) as u64);
        let without_marks = |(station, roll, _): MarksByPlace| (station, roll, Vec::new());
        let marks_by_place = flush.marks_by_place.into_iter().map(without_marks).collect();
        Some(PendingFlush { marks: Vec::new(), marks_by_place, forgotten, ..flush })
    }

    fn copy_for_flush(&self, entries: u32) -> Option<PendingFlush> {
        let first = self.log.ids.first();
        let size = u32::try_from(self.log.ids.len()).ok()?;
        let most = entries as usize * PER_ENTRY;
        // An all-zero id marks an entry that has no id.
        let ids = self.log.ids.ids(first, size).into_iter().zip(first..).filter(|(id, _)| *id != [0; 16]);
        let units = self
            .stations
            .units
            .iter()
            .flat_map(|(id, unit)| unit.admissions.iter().map(|leaf| row(&[], &[*leaf, id.station, id.unit])));
        let mut flush = PendingFlush {
            before: self.log.disk_index.clone(),
            size,
            root: self.head().roots.blake3.to_bytes(),
            filter_words: most,
            ids: ids.map(|(id, leaf)| row(&id, &[leaf])).collect(),
            units: units.collect(),
            marks: Vec::new(),
            marks_by_place: Vec::new(),
            rolls: Vec::new(),
            forgotten: None,
        };
        let mut flushed_voters = 0;
        for (&station, roll) in &self.voters.rolls {
            match roll.voters.on_disk() {
                Some(on_disk) => flush.marks_by_place.push((station, on_disk.clone(), roll.voters.marks().collect())),
                None => flush.marks.extend(roll.voters.marked().map(|(leaf, mark)| row(&leaf.0, &[mark, station]))),
            }
            if let Some(leaves) = roll_to_flush(roll).filter(|_| flushed_voters < most) {
                flushed_voters += leaves.len();
                flush.rolls.push(FlushedRoll {
                    station,
                    amendments: roll.amendments,
                    leaves: leaves.read_all().into_owned(),
                });
            }
        }
        Some(flush)
    }

    /// Switches to the newly written generation of the on-disk index, and drops the flushed data from memory. The state
    /// may have advanced since the flush was prepared. Does nothing if another flush has finished in the meantime.
    pub fn finish_flush(&mut self, completed: CompletedFlush) {
        let CompletedFlush { after, disk_index, rolls, forgotten } = completed;
        if after != self.index_generation() {
            return;
        }
        if let Some(voters) = forgotten {
            let late_voters = self.forget_late_voters();
            self.voters.admitted_unseen += voters + late_voters;
        }
        self.log.ids.forget_before(disk_index.size);
        for unit in self.stations.units.values_mut() {
            unit.admissions = unit.admissions.iter().copied().filter(|leaf| *leaf >= disk_index.size).collect();
        }
        self.attach_index(disk_index);
        for FlushedRoll { station, amendments, leaves } in rolls {
            if let Some(roll) = self.voters.rolls.get_mut(&station).filter(|roll| roll.amendments == amendments) {
                roll.voters.move_to_disk(leaves);
            }
        }
    }

    pub(super) fn attach_index(&mut self, disk_index: Arc<DiskIndex>) {
        self.voters.rolls.iter_mut().for_each(|(station, roll)| roll.voters.evict_flushed(&disk_index, *station));
        self.log.disk_index = Some(disk_index);
    }

    /// Returns whether part of the state is stored in an on-disk index.
    #[must_use]
    pub const fn has_disk_index(&self) -> bool {
        self.log.disk_index.is_some()
    }

    /// Returns the generation number of the on-disk index, which increases with each flush, or 0 if there is no index.
    pub(crate) fn index_generation(&self) -> u32 {
        self.log.disk_index.as_ref().map_or(0, |disk_index| disk_index.number)
    }

    /// Returns the file name of the journal to which [`save`](Self::save) appends state changes. Each flush of the
    /// on-disk index starts a new journal.
    #[must_use]
    pub fn journal_name(&self) -> String {
        super::journal_name(self.index_generation())
    }

    /// Returns the names of the files that the state would depend on if it were saved now. [`StateFolder::sweep`] must
    /// keep them.
    #[must_use]
    pub fn files(&self) -> Vec<String> {
        self.log.disk_index.iter().flat_map(|disk_index| disk_index.files()).chain([self.journal_name()]).collect()
    }
}

impl PendingFlush {
    fn runs(&self) -> (SortedRuns<20>, SortedRuns<24>, SortedRuns<12>) {
        let of =
            |disk_index: &Arc<DiskIndex>| (disk_index.ids.clone(), disk_index.marks.clone(), disk_index.units.clone());
        let (ids, marks, units) = self.before.as_ref().map(of).unwrap_or_default();
        (ids, if self.forgotten.is_some() { SortedRuns::default() } else { marks }, units)
    }

    /// Returns the disk space, in bytes, that [`write`](Self::write) needs.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        let (ids, marks, units) = self.runs();
        let by_place: usize = self.marks_by_place.iter().map(|(_, _, marks)| marks.len()).sum();
        let words = self.before.as_ref().map_or(self.filter_words as u64, |disk_index| disk_index.filter.label().rows);
        ids.bytes_to_add(self.ids.len())
            + marks.bytes_to_add(self.marks.len() + by_place)
            + units.bytes_to_add(self.units.len())
            + IndexTable::<16>::bytes_of(self.rolls.iter().map(|roll| roll.leaves.len() as u64).sum())
            + IndexTable::<8>::bytes_of(words)
    }

    /// Writes the files of the next index generation and makes them durable. `folder` must be the folder of the
    /// previous generation, if there is one.
    ///
    /// # Errors
    /// Fails on a disk error, or if the folder has recorded a [`StateFolder::failure`]. Any files already written are
    /// left unreferenced.
    pub fn write(self, folder: &Arc<StateFolder>) -> io::Result<CompletedFlush> {
        let (old_ids, old_marks, old_units) = self.runs();
        let Self { before, size, root, filter_words, ids, units, mut marks, marks_by_place, rolls, forgotten } = self;
        folder.disk().create_dir_all(folder.path())?;
        let after = before.as_ref().map_or(0, |disk_index| disk_index.number);
        let context = WriteContext { folder, number: folder.number_after(after)?, root };
        let mut roll_tables: Vec<Arc<IndexTable<16>>> = Vec::new();
        for (station, roll, by_place) in marks_by_place {
            marks.extend(roll.leaves_at(by_place.into_iter()).map(|(leaf, mark)| row(&leaf.0, &[mark, station])));
            if !roll_tables.iter().any(|table| Arc::ptr_eq(table, &roll.table)) {
                roll_tables.push(roll.table);
            }
        }
        let keys = ids.iter().map(|row| key(row)).chain(marks.iter().map(|row| key(row)));
        let filter = if forgotten.is_some() {
            // The old filter would still show whether a voter was admitted.
            BloomFilter::write(context, None, filter_words, keys.chain(old_ids.all().map(|row| key(&row))))?
        } else {
            BloomFilter::write(context, before.as_ref().map(|disk_index| &disk_index.filter), filter_words, keys)?
        };
        let rolls = write_rolls(context, rolls)?;
        roll_tables.extend(rolls.first().map(|roll| Arc::clone(&roll.leaves.table)));
        let disk_index = DiskIndex {
            number: context.number,
            size,
            ids: old_ids.with_rows(context, IDS, ids)?,
            marks: old_marks.with_rows(context, MARKS, marks)?,
            units: old_units.with_rows(context, UNITS, units)?,
            rolls: roll_tables,
            filter,
        };
        // If a read failed, the new files are missing rows even though their checksums are valid.
        if let Some(why) = folder.failure() {
            return Err(io::Error::other(why.to_owned()));
        }
        folder.disk().sync_dir(folder.path())?;
        Ok(CompletedFlush { after, disk_index: Arc::new(disk_index), rolls, forgotten })
    }
}

/// Writes the stations' voter rolls one after another into a single table on disk.
fn write_rolls(
    context: WriteContext<'_>,
    rolls: Vec<FlushedRoll<Vec<RollLeaf>>>,
) -> io::Result<Vec<FlushedRoll<DiskRoll>>> {
    if rolls.is_empty() {
        return Ok(Vec::new());
    }
    let table =
        Arc::new(IndexTable::write(context, ROLLS, rolls.iter().flat_map(|roll| &roll.leaves).map(|leaf| leaf.0))?);
    let mut end = 0;
    let placed = rolls.into_iter().map(|FlushedRoll { station, amendments, leaves }| {
        // The length fits, because a roll's total is below 2^32.
        let leaves = DiskRoll { table: Arc::clone(&table), first: end, count: leaves.len() as u32 };
        end = leaves.rows().end;
        FlushedRoll { station, amendments, leaves }
    });
    Ok(placed.collect())
}
