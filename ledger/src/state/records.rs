//! The index between record ids and leaves: the first 16 bytes of each id in leaf order, plus hash tables of leaves.
//!
//! Ids are stored in blocks that never move, and the hash table is split into 256 small ones, so growth never causes a
//! long pause. At two million records, doubling a single table would stall the apply stage for about 100 ms. The blocks
//! can be spilled to a file ([`SpillFile`]), which saves 128 MB in an audit of eight million records
//! (docs/reference/audit.md).
//!
//! The tables are custom because they all grow at about the same time: a general-purpose table doubles, whereas these
//! grow by an eighth. Each slot stores four bytes of the id next to the leaf, so neither growth nor a lookup miss has
//! to read an id. This costs 9 to 10¼ bytes per record. Nothing is ever removed, so simple linear probing works, and a
//! match is confirmed against the id itself.
//!
//! Ids are BLAKE3 digests, so their bytes serve as the hash. An attacker who grinds nonces to flood one bucket needs
//! millions of hashes for each extra record in it, and a registered key to sign the records.

use super::SpillFile;
use std::sync::Arc;

/// The first 16 bytes of a record id.
pub(crate) type ShortId = [u8; 16];

/// Placeholder for a leaf without a known id, such as an entry that an auditor cannot read. No record has this id.
const NONE: ShortId = [0; 16];
/// Number of record ids per block of the index.
const BLOCK: usize = 1 << 16;
const TABLES: usize = 256;

/// A two-way map between leaf indices and record ids.
///
/// Invariant: `tables` holds exactly the leaves whose id is not [`NONE`] and is not repeated by a later leaf.
#[derive(Debug, Clone, Default)]
pub(crate) struct RecordIndex {
    /// The first leaf in this in-memory index. Earlier leaves are in the on-disk index. Positions in `blocks` and
    /// `tables` are relative to this leaf.
    first: u32,
    blocks: Blocks,
    len: u32,
    /// The 256 hash tables that map record ids to leaf indices. An id's first byte selects its table. The tables are
    /// allocated when the first record is added.
    tables: Vec<IdTable>,
}

impl RecordIndex {
    /// Creates an empty index that starts at leaf `first`.
    pub(crate) fn from_leaf(first: u32) -> Self {
        Self { first, ..Self::default() }
    }

    /// Returns the leaf index of the first entry in this record index.
    pub(crate) const fn first(&self) -> u32 {
        self.first
    }

    /// Returns the total number of leaves, including the older ones that have moved to the on-disk index.
    pub(crate) const fn len(&self) -> usize {
        self.first as usize + self.len as usize
    }

    /// Returns the leaf of the record with this id.
    pub(crate) fn leaf_of(&self, id: &ShortId) -> Option<u32> {
        Some(self.first + self.tables.get(usize::from(id[0]))?.find(&self.blocks, id)?)
    }

    /// Drops the record ids of all entries whose leaf index is less than `leaf`.
    pub(crate) fn forget_before(&mut self, leaf: u32) {
        let kept = self.ids(leaf, u32::MAX);
        *self = Self::from_leaf(leaf);
        kept.into_iter().for_each(|id| self.push(Some(id)));
    }

    /// Appends the next leaf. If the id is a duplicate, it now maps to the new leaf.
    pub(crate) fn push(&mut self, id: Option<ShortId>) {
        let id = id.unwrap_or(NONE);
        let Some(slot) = self.append(id) else { return };
        self.tables.resize_with(TABLES, IdTable::default);
        if let Some(table) = self.tables.get_mut(usize::from(id[0])) {
            table.insert(slot, |leaf| self.blocks.get(leaf) == id);
        }
    }

    /// Like [`push`](Self::push), but the ids are only found once `pending` has been [inserted](Self::insert_pending).
    pub(crate) fn push_pending(&mut self, ids: &[ShortId], pending: &mut PendingIds) {
        for id in ids {
            if let Some(slot) = self.append(*id) {
                pending.0[usize::from(id[0])].push(slot);
            }
        }
    }

    /// Fills the hash tables one after another. Each then stays in the CPU's cache, and grows only once.
    pub(crate) fn insert_pending(&mut self, pending: PendingIds) {
        if pending.0.iter().any(|slots| !slots.is_empty()) {
            self.tables.resize_with(TABLES, IdTable::default);
        }
        for (table, slots) in self.tables.iter_mut().zip(pending.0) {
            // Aim for the average load between two growth steps.
            table.grow_to(table.slots.len().max((table.taken + slots.len()) * 16 / 13));
            for slot in slots {
                table.insert(slot, |leaf| self.blocks.get(leaf) == self.blocks.get(slot.leaf));
            }
        }
    }

    /// Appends an id to the blocks. Returns its slot for the hash tables, unless it needs none.
    fn append(&mut self, id: ShortId) -> Option<IdSlot> {
        let leaf = self.len;
        if self.first + leaf == u32::MAX {
            // Unreachable on a node, where `State::integrate` hits its limit first. An auditor of such a ledger will
            // not detect duplicates beyond this point.
            return None;
        }
        self.blocks.push(id);
        self.len += 1;
        (id != NONE).then(|| IdSlot { leaf, hash: hash(&id) })
    }

    /// Returns the ids of the leaves in `from..to`, with zeros for leaves without an id. Leaves outside this index are
    /// omitted.
    pub(crate) fn ids(&self, from: u32, to: u32) -> Vec<ShortId> {
        let from = from.saturating_sub(self.first);
        let to = to.saturating_sub(self.first).min(self.len);
        self.blocks.range(from as usize, to.max(from) as usize)
    }

    /// Moves all full blocks of record ids to `file`, and does the same for each block that fills up later. A clone of
    /// this index also reads from the file, but keeps its own new ids in memory.
    pub(crate) fn spill_to(&mut self, file: Arc<SpillFile>) {
        self.blocks.spill_to(file);
    }
}

/// The slots of ids that a [`RecordIndex`] cannot look up yet, by hash table.
#[derive(Debug)]
pub(crate) struct PendingIds([Vec<IdSlot>; TABLES]);

impl Default for PendingIds {
    fn default() -> Self {
        Self([const { Vec::new() }; TABLES])
    }
}

/// Record ids in leaf order, stored in blocks.
///
/// Invariant: every block except the last holds [`BLOCK`] ids. The spilled blocks come before the resident ones.
#[derive(Debug, Default)]
struct Blocks {
    resident: Vec<Vec<ShortId>>,
    /// The row of the file at which each spilled block starts.
    spilled: Vec<u64>,
    file: Option<Arc<SpillFile>>,
    /// Whether new full blocks of record ids are written to the file. False for clones, which may diverge from the
    /// original.
    fills: bool,
}

impl Clone for Blocks {
    fn clone(&self) -> Self {
        Self { resident: self.resident.clone(), spilled: self.spilled.clone(), file: self.file.clone(), fills: false }
    }
}

impl Blocks {
    fn push(&mut self, id: ShortId) {
        if self.resident.last().is_none_or(|block| block.len() == BLOCK) {
            self.resident.push(Vec::with_capacity(BLOCK));
        }
        if let Some(block) = self.resident.last_mut() {
            block.push(id);
            if block.len() == BLOCK {
                self.spill();
            }
        }
    }

    fn spill_to(&mut self, file: Arc<SpillFile>) {
        let spilled =
            self.range(0, self.spilled.len() * BLOCK).chunks(BLOCK).map(<[ShortId]>::to_vec).collect::<Vec<_>>();
        self.resident.splice(..0, spilled);
        (self.spilled, self.fills, self.file) = (Vec::new(), true, Some(file));
        self.spill();
    }

    /// Writes full blocks of record ids to the temporary file. If a write fails, that block and all later ones stay in
    /// memory.
    fn spill(&mut self) {
        let Some(file) = self.file.as_ref().filter(|_| self.fills) else { return };
        let full = self.resident.iter().take_while(|block| block.len() == BLOCK);
        let before = self.spilled.len();
        self.spilled.extend(full.map_while(|block| file.append(block)));
        let written = self.spilled.len() - before;
        self.fills = self.resident.get(written).is_none_or(|block| block.len() < BLOCK);
        self.resident.drain(..written);
    }

    fn get(&self, leaf: u32) -> ShortId {
        let mut id = [NONE];
        self.read(leaf as usize, &mut id);
        id[0]
    }

    fn range(&self, from: usize, to: usize) -> Vec<ShortId> {
        let mut ids = vec![NONE; to.saturating_sub(from)];
        let in_first_block = ids.len().min(BLOCK - from % BLOCK);
        let (first, rest) = ids.split_at_mut(in_first_block);
        self.read(from, first);
        for (number, block) in rest.chunks_mut(BLOCK).enumerate() {
            self.read(from + in_first_block + number * BLOCK, block);
        }
        ids
    }

    /// Fills `ids` with the ids that start at `leaf`. They must all be in one block.
    fn read(&self, leaf: usize, ids: &mut [ShortId]) {
        let block = leaf / BLOCK;
        let offset = leaf % BLOCK;
        if let Some((first_row, file)) = self.spilled.get(block).zip(self.file.as_ref()) {
            return file.read(first_row + offset as u64, ids);
        }
        let resident = block.checked_sub(self.spilled.len()).and_then(|block| self.resident.get(block));
        if let Some(found) = resident.and_then(|block| block.get(offset..offset + ids.len())) {
            ids.copy_from_slice(found);
        }
    }
}

/// A hash table slot. It holds a record's leaf index and four bytes of its record id.
#[derive(Debug, Clone, Copy)]
struct IdSlot {
    leaf: u32,
    hash: u32,
}

impl IdSlot {
    /// Marks an empty slot. [`RecordIndex::push`] never assigns this leaf index.
    const EMPTY: Self = Self { leaf: u32::MAX, hash: 0 };

    const fn is_empty(self) -> bool {
        self.leaf == Self::EMPTY.leaf
    }
}

/// A hash table from record id to leaf, using open addressing with linear probing.
///
/// Invariant: at most seven eighths of the slots are occupied, so every probe terminates.
#[derive(Clone, Default)]
struct IdTable {
    slots: Vec<IdSlot>,
    taken: usize,
}

/// Prints only the occupied slots. The output does not depend on the table's capacity, so it is the same after the
/// state is saved and reloaded.
impl std::fmt::Debug for IdTable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut taken: Vec<_> = self.slots.iter().filter(|slot| !slot.is_empty()).collect();
        taken.sort_unstable_by_key(|slot| slot.leaf);
        f.debug_list().entries(taken).finish()
    }
}

impl IdTable {
    fn find(&self, blocks: &Blocks, id: &ShortId) -> Option<u32> {
        let hash = hash(id);
        let at = self.probe(hash, |leaf| blocks.get(leaf) == *id)?;
        self.slots.get(at).filter(|slot| !slot.is_empty()).map(|slot| slot.leaf)
    }

    /// Inserts a slot, replacing the one whose leaf has the `same` id.
    fn insert(&mut self, slot: IdSlot, same: impl Fn(u32) -> bool) {
        if (self.taken + 1) * 8 > self.slots.len() * 7 {
            self.grow_to(self.slots.len() + self.slots.len() / 8 + 8);
        }
        self.put(slot, same);
    }

    fn grow_to(&mut self, slots: usize) {
        let old = std::mem::replace(&mut self.slots, vec![IdSlot::EMPTY; slots]);
        self.taken = 0;
        // The old entries are distinct, so there is no need to compare ids.
        old.into_iter().filter(|slot| !slot.is_empty()).for_each(|slot| self.put(slot, |_| false));
    }

    fn put(&mut self, slot: IdSlot, same: impl Fn(u32) -> bool) {
        let Some(place) = self.probe(slot.hash, same).and_then(|at| self.slots.get_mut(at)) else { return };
        self.taken += usize::from(place.is_empty());
        *place = slot;
    }

    /// Searches for a slot that has this hash and whose leaf index satisfies `same`. Returns that slot, or the first
    /// empty slot if there is no match. Returns `None` if the table has no slots.
    fn probe(&self, hash: u32, same: impl Fn(u32) -> bool) -> Option<usize> {
        let (before, from) = self.slots.split_at_checked(place(hash, self.slots.len()))?;
        let ends = |slot: &IdSlot| slot.is_empty() || slot.hash == hash && same(slot.leaf);
        let found = from.iter().chain(before).position(ends)?;
        Some((before.len() + found) % self.slots.len())
    }
}

/// Hashes a record id by taking its bytes 1 to 4. Byte 0 is skipped because it already determines which hash table
/// holds the id.
fn hash(id: &ShortId) -> u32 {
    u32::from_le_bytes([id[1], id[2], id[3], id[4]])
}

/// Returns the hash table slot at which to start probing for `hash`.
fn place(hash: u32, slots: usize) -> usize {
    let place = (u128::from(hash) * slots as u128) >> 32;
    usize::try_from(place).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashMap;
    use std::path::Path;
    use tamga_platform::disk::{Disk as _, Open};
    use tamga_platform::sim_disk::SimDisk;

    fn id(number: u32) -> ShortId {
        let mut id = [0; 16];
        id.copy_from_slice(&blake3::hash(&number.to_be_bytes()).as_bytes()[..16]);
        id
    }

    /// Returns a made-up record id for `leaf`. Some leaves get no id, and some get a duplicate id.
    fn record(leaf: u32) -> Option<ShortId> {
        match leaf % 1_000 {
            7 => None,
            8 => Some(id(leaf / 2)),
            _ => Some(id(leaf)),
        }
    }

    fn open_file(disk: &SimDisk) -> Arc<SpillFile> {
        Arc::new(SpillFile::new(disk.open(Path::new("/ids"), Open::ReadWrite).unwrap()))
    }

    const LEAVES: u32 = 5 * BLOCK as u32 / 2;
    /// The leaves that are added in bulk.
    const LOADED: std::ops::Range<u32> = 5_000..90_000;

    #[test]
    fn record_index_matches_a_map_whether_ids_are_in_memory_or_spilled() {
        let model: HashMap<ShortId, u32> = (0..LEAVES).filter_map(|leaf| Some((record(leaf)?, leaf))).collect();
        let in_order: Vec<ShortId> = (0..LEAVES).map(|leaf| record(leaf).unwrap_or(NONE)).collect();
        // Never spill, spill from the start, or start spilling at a later leaf.
        for aside in [None, Some(0), Some(BLOCK as u32 - 1), Some(BLOCK as u32), Some(LEAVES)] {
            let disk = SimDisk::new(0);
            let file = open_file(&disk);
            let mut index = RecordIndex::default();
            let mut pending = PendingIds::default();
            let mut clone = None;
            for leaf in 0..=LEAVES {
                if aside == Some(leaf) {
                    index.spill_to(Arc::clone(&file));
                }
                if leaf == LOADED.end {
                    index.insert_pending(std::mem::take(&mut pending));
                }
                // Rolls share the file, so the blocks need not be adjacent.
                if leaf == 100_000 {
                    file.append(&[[9; 16]; 3]).unwrap();
                }
                if leaf == LEAVES - 100 {
                    clone = Some(index.clone());
                }
                if LOADED.contains(&leaf) {
                    index.push_pending(&[record(leaf).unwrap_or(NONE)], &mut pending);
                } else if leaf < LEAVES {
                    index.push(record(leaf));
                }
            }
            // Let a clone diverge across a block boundary. It must not write to the shared file.
            let mut clone = clone.unwrap();
            (0..BLOCK as u32).for_each(|number| clone.push(Some(id(LEAVES + number))));
            assert_eq!(clone.leaf_of(&id(LEAVES + 5)), Some(LEAVES - 100 + 5));

            assert_eq!(index.blocks.spilled.len(), if aside.is_some() { 2 } else { 0 });
            assert_eq!(index.len(), LEAVES as usize);
            assert!(model.iter().all(|(id, leaf)| index.leaf_of(id) == Some(*leaf)));
            assert_eq!(index.leaf_of(&id(u32::MAX)), None);
            assert_eq!(index.leaf_of(&NONE), None);
            for (from, to) in [(0, u32::MAX), (65_535, 65_538), (3, 5), (131_071, 131_074), (140_000, 140_002), (9, 3)]
            {
                let due = in_order.get(from as usize..to.min(LEAVES) as usize).unwrap_or_default();
                assert_eq!(index.ids(from, to), due, "{from}..{to}");
            }
            assert_eq!(file.failure(), None);
            for table in &index.tables {
                let capacity = table.slots.len();
                assert!(
                    table.taken * 8 <= capacity * 7 && table.taken * 2 >= capacity,
                    "{} of {capacity}",
                    table.taken
                );
                assert_eq!(table.taken, table.slots.iter().filter(|slot| !slot.is_empty()).count());
            }
        }
        assert_eq!(RecordIndex::default().leaf_of(&id(1)), None);
    }

    /// Prints the process's memory use in MiB with ids spilled to a file. Run it with:
    /// `cargo test --release -p tamga-ledger --lib -- --ignored --nocapture eight_million`
    #[test]
    #[ignore = "manual: a measurement, for a release build"]
    fn measure_memory_with_eight_million_ids() {
        let rss = || {
            let status = std::fs::read_to_string("/proc/self/status").unwrap();
            let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
            line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() / 1_024
        };
        let folder = tempfile::tempdir().unwrap();
        let file = tamga_platform::disk::OsDisk.open(&folder.path().join("ids"), Open::CreateNew).unwrap();
        let before = rss();
        let mut index = RecordIndex::default();
        index.spill_to(Arc::new(SpillFile::new(file)));
        for leaf in 0..8_000_000 {
            index.push(Some(id(leaf)));
            if leaf % 1_000_000 == 999_999 {
                println!("{}: {} MiB", leaf + 1, rss() - before);
            }
        }
        let (slots, taken) = index.tables.iter().fold((0, 0), |sum, one| (sum.0 + one.slots.len(), sum.1 + one.taken));
        println!("{slots} slots for {taken}: {} MiB", (slots * 8) >> 20);
    }

    #[test]
    fn full_disk_keeps_ids_in_memory_and_a_read_failure_is_reported() {
        let disk = SimDisk::new(0);
        let file = open_file(&disk);
        let mut index = RecordIndex::default();
        disk.set_capacity(Some(BLOCK as u64 * 16));
        index.spill_to(Arc::clone(&file));
        (0..LEAVES).for_each(|leaf| index.push(record(leaf)));
        assert_eq!((index.blocks.spilled.len(), index.blocks.resident.len()), (1, 2));
        assert_eq!((index.leaf_of(&id(5)), index.leaf_of(&id(70_000)), file.failure()), (Some(5), Some(70_000), None));

        assert!(disk.spoil(Path::new("/ids"), 0));
        assert_eq!((index.leaf_of(&id(70_000)), file.failure()), (Some(70_000), None));
        assert_eq!(index.leaf_of(&id(5)), None);
        assert!(file.failure().unwrap().contains("cannot be read again"));
    }
}
