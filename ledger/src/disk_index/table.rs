//! A table: one write-once file of the on-disk index, with fixed-width rows.
//!
//! The file consists of 4,096-byte pages. Each has as many rows as fit, zero padding and a CRC-32C. The checksum also
//! covers the table's salt and the page number, so a page from another table or position is rejected.
//!
//! The salt consists of the ledger's BLAKE3 root when the index was written, and the file's name. Numbers in rows are
//! big-endian u32.

use super::folder::{StateFolder, table_name};
use minicbor::{Decode, Encode};
use std::io;
use std::ops::Range;
use std::sync::Arc;
use tamga_platform::disk::{DiskFile, Open};

const PAGE: usize = 4_096;
/// The number of data bytes in a page of a table, excluding the page's checksum.
const PAGE_PAYLOAD: usize = PAGE - 4;
/// The number of bytes written to a table's file at a time.
const WRITE_BYTES: usize = 64 * PAGE;
/// The number of interpolation steps that a search tries before it falls back to bisection, in case the keys are not
/// uniformly distributed.
const GUESSES: usize = 4;

/// The metadata that a saved state stores about one table of the on-disk index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(super) struct TableLabel {
    /// The generation number of the on-disk index when this table was written.
    #[n(0)]
    pub(super) number: u32,
    #[n(1)]
    pub(super) rows: u64,
    #[n(2)]
    salt: u32,
}

/// The parameters shared by all tables that are written for one generation of the on-disk index.
#[derive(Debug, Clone, Copy)]
pub(super) struct WriteContext<'a> {
    pub(super) folder: &'a Arc<StateFolder>,
    pub(super) number: u32,
    /// The ledger's Merkle root. It is used to salt the checksums, so that another ledger's files cannot be mistaken
    /// for these tables even if they have the same names.
    pub(super) root: [u8; 32],
}

/// An open table of the on-disk index: a file of fixed-width rows in checksummed pages.
pub(super) struct IndexTable<const WIDTH: usize> {
    file: Box<dyn DiskFile>,
    folder: Arc<StateFolder>,
    name: String,
    label: TableLabel,
}

impl<const WIDTH: usize> std::fmt::Debug for IndexTable<WIDTH> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IndexTable").field("name", &self.name).field("label", &self.label).finish_non_exhaustive()
    }
}

impl<const WIDTH: usize> IndexTable<WIDTH> {
    const PAGE_ROWS: u64 = (PAGE_PAYLOAD / WIDTH) as u64;

    /// Returns the file size of a table with this many rows.
    pub(super) const fn bytes_of(rows: u64) -> u64 {
        rows.div_ceil(Self::PAGE_ROWS).saturating_mul(PAGE as u64)
    }

    /// Writes the rows and syncs the file. The file's name is not durable until the folder is synced.
    pub(super) fn write(
        context: WriteContext<'_>,
        kind: &str,
        rows: impl Iterator<Item = [u8; WIDTH]>,
    ) -> io::Result<Self> {
        let name = table_name(context.number, kind);
        let salt = crc32c::crc32c_append(crc32c::crc32c(&context.root), name.as_bytes());
        let file = context.folder.disk().open(&context.folder.path().join(&name), Open::CreateNew)?;
        let mut rows = rows.peekable();
        let mut bytes = Vec::new();
        let mut written = 0;
        let mut count = 0;
        while rows.peek().is_some() {
            let start = bytes.len();
            for row in rows.by_ref().take(PAGE_PAYLOAD / WIDTH) {
                bytes.extend_from_slice(&row);
                count += 1;
            }
            bytes.resize(start + PAGE_PAYLOAD, 0);
            let sum = page_checksum(salt, (count - 1) / Self::PAGE_ROWS, bytes.get(start..).unwrap_or_default());
            bytes.extend_from_slice(&sum);
            if bytes.len() >= WRITE_BYTES || rows.peek().is_none() {
                file.write_all_at(&bytes, written)?;
                written += bytes.len() as u64;
                bytes.clear();
            }
        }
        file.sync_data()?;
        Ok(Self {
            file,
            folder: Arc::clone(context.folder),
            name,
            label: TableLabel { number: context.number, rows: count, salt },
        })
    }

    /// Opens a table that a saved state refers to. Pages are verified when they are read.
    pub(super) fn open(folder: &Arc<StateFolder>, kind: &str, label: TableLabel) -> Result<Self, String> {
        let name = table_name(label.number, kind);
        let unread = |error: io::Error| format!("{name} cannot be read: {error}");
        let file = folder.disk().open(&folder.path().join(&name), Open::Read).map_err(unread)?;
        let bytes = file.len().map_err(unread)?;
        let due = Self::bytes_of(label.rows);
        if bytes != due {
            return Err(format!("{name} has {bytes} bytes instead of {due}"));
        }
        Ok(Self { file, folder: Arc::clone(folder), name, label })
    }

    pub(super) const fn label(&self) -> TableLabel {
        self.label
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the range of all row positions.
    pub(super) const fn whole(&self) -> Range<u64> {
        0..self.label.rows
    }

    /// Iterates over the rows in a range of positions.
    pub(super) fn read(&self, places: Range<u64>) -> Rows<'_, WIDTH> {
        let places = places.start..places.end.min(self.label.rows);
        Rows { table: self, places, page: None, bytes: Vec::new() }
    }

    /// Iterates over the rows in the range `places`, starting at the first row that is not less than `key`. The rows in
    /// that range must be sorted.
    pub(super) fn seek(&self, places: Range<u64>, key: &[u8]) -> Rows<'_, WIDTH> {
        let mut rows = self.read(places);
        rows.places.start = rows.search(key).unwrap_or(rows.places.end);
        rows
    }
}

fn page_checksum(salt: u32, page: u64, bytes: &[u8]) -> [u8; 4] {
    crc32c::crc32c_append(crc32c::crc32c_append(salt, &page.to_le_bytes()), bytes).to_le_bytes()
}

/// Maps a key to its position in the key space, using its first eight bytes.
fn key_prefix(bytes: &[u8]) -> u64 {
    let mut first = [0; 8];
    first.iter_mut().zip(bytes).for_each(|(place, byte)| *place = *byte);
    u64::from_be_bytes(first)
}

/// An iterator over a table's rows. If a page is unreadable, it reports the failure to its `StateFolder` and
/// ends early.
#[derive(Debug)]
pub(super) struct Rows<'a, const WIDTH: usize> {
    table: &'a IndexTable<WIDTH>,
    places: Range<u64>,
    /// The index of the page currently loaded into `bytes`.
    page: Option<u64>,
    bytes: Vec<u8>,
}

impl<const WIDTH: usize> Rows<'_, WIDTH> {
    /// Returns the position of the next row.
    pub(super) const fn place(&self) -> u64 {
        self.places.start
    }

    /// Reads the row at index `place`. Returns `None` if the index is outside the range that is still unread.
    pub(super) fn at(&mut self, place: u64) -> Option<[u8; WIDTH]> {
        if !self.places.contains(&place) {
            return None;
        }
        self.rows_on_page(place, place..place + 1)?.1.first().copied()
    }

    /// Loads the page that contains row `place`. Returns the page's rows that are within the range `within`, along with
    /// the position of the first such row.
    fn rows_on_page(&mut self, place: u64, within: Range<u64>) -> Option<(u64, &[[u8; WIDTH]])> {
        let page = place / IndexTable::<WIDTH>::PAGE_ROWS;
        if self.page != Some(page) {
            self.page = None;
            self.load(page).inspect_err(|what| self.table.folder.fail(&self.table.name, what)).ok()?;
            self.page = Some(page);
        }
        let start = page * IndexTable::<WIDTH>::PAGE_ROWS;
        let first = within.start.max(start);
        let end = within.end.min(start + IndexTable::<WIDTH>::PAGE_ROWS);
        // Both offsets are within one page, so the casts cannot truncate.
        let rows = self.bytes.as_chunks().0.get((first - start) as usize..end.checked_sub(start)? as usize)?;
        Some((first, rows))
    }

    fn load(&mut self, page: u64) -> Result<(), String> {
        let at = page * PAGE as u64;
        if self.bytes.is_empty() {
            self.bytes = vec![0; PAGE];
        }
        let read = self.table.file.read_exact_at(&mut self.bytes, at);
        read.map_err(|error| format!("cannot be read at byte {at}: {error}"))?;
        match self.bytes.split_last_chunk() {
            Some((rows, stated)) if *stated == page_checksum(self.table.label.salt, page, rows) => Ok(()),
            _ => Err(format!("is damaged in the page at byte {at}")),
        }
    }

    /// Finds the position of the first row that is not less than `key`.
    fn search(&mut self, key: &[u8]) -> Option<u64> {
        // Rows before `low` are less than the key, and rows from `high` on are not. `below` and `above` are the key
        // space positions of the nearest known row on each side.
        let mut low = self.places.start;
        let mut high = self.places.end;
        let mut below = 0;
        let mut above = u64::MAX;
        let mut guesses = 0..GUESSES;
        while low < high {
            let part = u128::from(key_prefix(key).saturating_sub(below)) * u128::from(high - low);
            let ahead = match guesses.next() {
                Some(_) => u64::try_from(part / (u128::from(above.saturating_sub(below)) + 1)).unwrap_or(u64::MAX),
                None => (high - low) / 2,
            };
            let (first, rows) = self.rows_on_page(low.saturating_add(ahead).min(high - 1), low..high)?;
            let lower = rows.partition_point(|row| row.as_slice() < key);
            if lower > 0 {
                (low, below) = (first + lower as u64, key_prefix(rows.get(lower - 1)?));
            }
            if let Some(row) = rows.get(lower) {
                (high, above) = (first + lower as u64, key_prefix(row));
            }
        }
        Some(low)
    }
}

impl<const WIDTH: usize> Iterator for Rows<'_, WIDTH> {
    type Item = [u8; WIDTH];

    fn next(&mut self) -> Option<Self::Item> {
        let row = self.at(self.places.start);
        self.places.start = if row.is_some() { self.places.start + 1 } else { self.places.end };
        row
    }
}

#[cfg(test)]
pub(super) mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::*;
    use std::path::Path;
    use tamga_platform::disk::Disk as _;
    use tamga_platform::sim_disk::SimDisk;

    pub(in super::super) fn folder() -> Arc<StateFolder> {
        let disk = SimDisk::new(0);
        disk.create_dir_all(Path::new("/state")).unwrap();
        StateFolder::new(Arc::new(disk), "/state".into())
    }

    pub(in super::super) fn digest(number: u32) -> [u8; 16] {
        *blake3::hash(&number.to_le_bytes()).as_bytes().first_chunk().unwrap()
    }

    fn table(folder: &Arc<StateFolder>, number: u32, rows: &[[u8; 16]]) -> IndexTable<16> {
        IndexTable::write(WriteContext { folder, number, root: [1; 32] }, "rolls", rows.iter().copied()).unwrap()
    }

    #[test]
    fn table_seek_matches_an_in_memory_search_for_any_row_distribution() {
        let low = |number: u32| u128::from(number).to_be_bytes();
        let high = |number: u32| (!u128::from(number)).to_be_bytes();
        let both = |number: u32| if number.is_multiple_of(3) { low(number) } else { high(number) };
        let repeated = |number: u32| digest(number / 1_400);
        let spreads: [&dyn Fn(u32) -> [u8; 16]; 5] = [&digest, &low, &high, &both, &repeated];
        for spread in spreads {
            for count in [0, 1, 254, 255, 256, 510, 20_000] {
                let mut rows: Vec<_> = (0..count).map(|number| spread(2 * number)).collect();
                rows.sort_unstable();
                let folder = folder();
                let table = IndexTable::<16>::open(&folder, "rolls", table(&folder, 1, &rows).label()).unwrap();
                assert!(table.read(0..u64::MAX).eq(rows.iter().copied()));
                let count = count as usize;
                for (from, to) in [(0, count), (count / 3, count / 2)] {
                    for key in (0..=2 * count as u32).step_by(count / 500 * 2 + 1).map(spread) {
                        let due = from + rows[from..to].partition_point(|row| *row < key);
                        let mut found = table.seek(from as u64..to as u64, &key);
                        assert_eq!((found.place(), found.next()), (due as u64, rows[..to].get(due).copied()));
                    }
                }
                assert_eq!(folder.failure(), None);
            }
        }
    }

    #[test]
    fn corrupt_page_yields_no_rows_and_is_reported() {
        let rows: Vec<_> = (0..1_000_u128).map(u128::to_be_bytes).collect();
        let page = |folder: &StateFolder, name: &str, number: usize| {
            folder.disk().read(&folder.path().join(name), u64::MAX).unwrap()[number * PAGE..][..PAGE].to_vec()
        };
        let one_bit = |folder: &StateFolder| {
            let mut bytes = page(folder, "shelf-1-rolls", 1);
            bytes[77] ^= 1;
            bytes
        };
        type Page<'a> = &'a dyn Fn(&StateFolder) -> Vec<u8>;
        let wrong: [Page<'_>; 4] =
            [&one_bit, &|_| vec![0; PAGE], &|folder| page(folder, "shelf-1-rolls", 2), &|folder| {
                page(folder, "shelf-2-rolls", 1)
            }];
        for wrong in wrong {
            let folder = folder();
            let _same_rows = table(&folder, 2, &rows);
            let table = table(&folder, 1, &rows);
            folder.disk().replace(&folder.head(), b"a head").unwrap();
            table.file.write_all_at(&wrong(&folder), PAGE as u64).unwrap();
            assert_eq!((table.read(0..255).count(), folder.failure()), (255, None));
            assert_eq!(table.seek(table.whole(), &rows[300]).next(), None);
            assert_eq!(folder.failure(), Some("/state/shelf-1-rolls is damaged in the page at byte 4096"));
            assert_eq!(table.read(table.whole()).count(), 255);
            assert!(folder.disk().open(&folder.head(), Open::Read).is_err(), "no start may rely on it");
        }
    }
}
