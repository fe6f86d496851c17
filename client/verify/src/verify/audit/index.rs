//! The audit cache's index of entries, from which a question about one place is answered without a second download.
//!
//! Nearly all entries are routine: accepted identifications, batches, proofs and parts of rolls. The index keeps only
//! their kind, time and place, in 17 bytes. It keeps every other entry whole.
//!
//! Each save appends one segment to the file `entries`: its length, and then its rows. The cache's authenticated file
//! has a hash chain over the segments. A reader that finds any mismatch reads the ledger instead, and the next
//! audit writes the index again, so a damaged or missing index only costs time.

use crate::source::bundle_count;
use crate::verify::entries::over_entries;
use crate::verify::error::VerifyError;
use crate::verify::open::VerifiedSource;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{TILE_WIDTH, TwinFrontier};
use tamga_platform::disk::{Disk, DiskFile, Open};

const FILE_NAME: &str = "entries";
/// The routine kinds. A row starts with the position of its kind here, or with [`WHOLE`].
const ROUTINE_KINDS: [Kind; 4] = [Kind::Identification, Kind::BallotBatch, Kind::CellProof, Kind::RollChunk];
const WHOLE: u8 = u8::MAX;

/// One entry, as the index has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IndexedEntry {
    /// An identification, a batch of ballots, a cell proof or a part of a roll that was accepted without a flag.
    Routine {
        /// The entry's index.
        leaf: u64,
        /// Its ledger time, in Unix milliseconds.
        time_ms: u64,
        /// Its record's kind.
        kind: Kind,
        /// Its station or unit.
        scope: Scope,
    },
    /// Any other entry: its index and its bytes.
    Whole(u64, Vec<u8>),
}

impl<B: AsRef<[u8]>> From<(u64, B)> for IndexedEntry {
    fn from((leaf, bytes): (u64, B)) -> Self {
        let summarise = || {
            let entry = Entry::from_bytes(bytes.as_ref()).ok().filter(|entry| entry.verdict.number() == 0)?;
            let record = record_of(&entry)?;
            let kind = Kind::from_number(record.kind).filter(|kind| ROUTINE_KINDS.contains(kind))?;
            let has_place = matches!(record.scope, Scope::Station(_) | Scope::Unit(UnitId { unit: 1.., .. }));
            has_place.then_some(Self::Routine { leaf, time_ms: entry.time_ms, kind, scope: record.scope })
        };
        summarise().unwrap_or_else(|| Self::Whole(leaf, bytes.as_ref().to_vec()))
    }
}

impl IndexedEntry {
    /// Returns the entry's index.
    pub(crate) const fn leaf(&self) -> u64 {
        match self {
            Self::Routine { leaf, .. } | Self::Whole(leaf, _) => *leaf,
        }
    }

    /// Returns the entry's index and bytes, unless it is routine.
    #[must_use]
    pub fn into_whole(self) -> Option<(u64, Vec<u8>)> {
        match self {
            Self::Routine { .. } => None,
            Self::Whole(leaf, bytes) => Some((leaf, bytes)),
        }
    }

    fn write_row(&self, rows: &mut Vec<u8>) {
        match self {
            Self::Routine { time_ms, kind, scope, .. } => {
                let unit = if let Scope::Unit(unit) = scope { unit.unit } else { 0 };
                rows.extend(ROUTINE_KINDS.iter().position(|routine| routine == kind).map(|tag| tag as u8));
                rows.extend(time_ms.to_le_bytes());
                rows.extend([scope.station().unwrap_or(0), unit].into_iter().flat_map(u32::to_le_bytes));
            }
            Self::Whole(_, bytes) => {
                rows.push(WHOLE);
                rows.extend((bytes.len() as u32).to_le_bytes());
                rows.extend(bytes);
            }
        }
    }

    /// Takes the first row off `rows`.
    fn read_row(leaf: u64, rows: &mut &[u8]) -> Option<Self> {
        let [tag] = take(rows)?;
        if tag == WHOLE {
            let length = u32::from_le_bytes(take(rows)?);
            return Some(Self::Whole(leaf, rows.split_off(..length as usize)?.to_vec()));
        }
        let time_ms = u64::from_le_bytes(take(rows)?);
        let station = u32::from_le_bytes(take(rows)?);
        let scope = match u32::from_le_bytes(take(rows)?) {
            0 => Scope::Station(station),
            unit => Scope::Unit(UnitId { station, unit }),
        };
        Some(Self::Routine { leaf, time_ms, kind: *ROUTINE_KINDS.get(usize::from(tag))?, scope })
    }
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

/// The part of the index's file that a saved audit vouches for.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IndexHead {
    bytes: u64,
    chain: Digest,
    /// The frontier after the last indexed entry, in hexadecimal. Later entries are verified from there.
    frontier: String,
}

fn extend_chain(chain: Digest, segment: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new().update(&chain.0).update(segment).finalize().as_bytes())
}

/// Collects the rows of the entries that an audit reads, until they are saved.
#[derive(Debug, Default)]
pub(super) struct IndexWriter {
    saved: Option<IndexHead>,
    rows: Vec<u8>,
    /// The number of entries that the file and `rows` cover together.
    size: u64,
}

impl IndexWriter {
    /// Continues the index of a saved audit of `size` entries. If it has none, no later entry is indexed.
    pub(super) fn resume(saved: Option<IndexHead>, size: u64) -> Self {
        Self { size: if saved.is_some() { size } else { 0 }, saved, rows: Vec::new() }
    }

    /// Collects the rows of all the ledger's entries. `progress` receives the number of entries read and their total.
    pub(super) fn from_ledger(
        ledger: &VerifiedSource<'_>,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Self, VerifyError> {
        let size = ledger.size().get();
        let mut rows = Vec::new();
        let show = |bundles: u64, _| progress(size.min(bundles * TILE_WIDTH), size);
        over_entries(ledger, show, |all| all.for_each(|entry| IndexedEntry::from(entry).write_row(&mut rows)))?;
        Ok(Self { saved: None, rows, size })
    }

    /// Adds entries that start at the leaf `first`. They are ignored unless they continue the index.
    pub(super) fn add(&mut self, first: u64, entries: &[Vec<u8>]) {
        if first == self.size {
            (first..).zip(entries).for_each(|entry| IndexedEntry::from(entry).write_row(&mut self.rows));
            self.size += entries.len() as u64;
        }
    }

    /// Appends the collected rows. Returns `None` if they are not exactly those of the entries up to `frontier`.
    pub(super) fn save(
        &mut self,
        disk: &dyn Disk,
        folder: &Path,
        frontier: &TwinFrontier,
    ) -> io::Result<Option<IndexHead>> {
        if self.size != frontier.size().get() {
            return Ok(None);
        }
        let (start, chain) = self.saved.as_ref().map_or((0, Digest([0; 32])), |saved| (saved.bytes, saved.chain));
        let length = self.rows.len() as u64;
        let file = disk.open(&folder.join(FILE_NAME), Open::ReadWrite)?;
        file.write_all_at(&length.to_le_bytes(), start)?;
        file.write_all_at(&self.rows, start + 8)?;
        file.sync_data()?;
        let chain = extend_chain(chain, &std::mem::take(&mut self.rows));
        self.saved = Some(IndexHead { bytes: start + 8 + length, chain, frontier: hex::encode(frontier.to_bytes()) });
        Ok(self.saved.clone())
    }
}

/// A saved index that is open for reading.
#[derive(Debug)]
pub struct EntryIndex {
    file: Box<dyn DiskFile>,
    head: IndexHead,
}

impl EntryIndex {
    pub(super) fn open(disk: &dyn Disk, folder: &Path, head: IndexHead) -> Option<Self> {
        Some(Self { file: disk.open(&folder.join(FILE_NAME), Open::Read).ok()?, head })
    }

    /// Passes the indexed entries to `read`. Returns its result only if the file is intact.
    pub fn scan<T>(&self, read: impl FnOnce(&mut dyn Iterator<Item = IndexedEntry>) -> T) -> Option<T> {
        let mut rows =
            RowReader { index: self, offset: 0, chain: Digest([0; 32]), segment: Vec::new(), at: 0, leaf: 0 };
        let made = read(&mut rows);
        while rows.read_segment().is_some() {}
        (rows.offset == self.head.bytes && rows.chain == self.head.chain).then_some(made)
    }

    /// Like [`scan`](Self::scan), and continues with the ledger's later entries. Returns `None` unless all of them
    /// together are the checkpoint's.
    fn scan_ledger<T>(
        &self,
        ledger: &VerifiedSource<'_>,
        progress: &mut impl FnMut(u64, u64),
        read: impl FnOnce(&mut dyn Iterator<Item = IndexedEntry>) -> T,
    ) -> Option<T> {
        let mut frontier = TwinFrontier::from_bytes(&hex::decode(&self.head.frontier).ok()?).ok()?;
        let first = Some(frontier.size().get()).filter(|first| *first <= ledger.size().get())?;
        let end = if first == ledger.size().get() { 0 } else { bundle_count(ledger.size()) };
        let bundles = (first / TILE_WIDTH..end).map_while(|index| {
            progress(index + 1, end);
            Some((index * TILE_WIDTH..).zip(ledger.files.entries(index, ledger.size()).ok()?.entries))
        });
        let later = bundles.flatten().filter(|(leaf, _)| *leaf >= first);
        let mut later = later.map_while(|(leaf, bytes)| frontier.push_entry(&bytes).ok().map(|_| (leaf, bytes).into()));
        let made = self.scan(|indexed| read(&mut indexed.chain(&mut later)))?;
        later.for_each(drop);
        (frontier.head() == ledger.checkpoint.checkpoint().head()).then_some(made)
    }
}

/// Iterates over the rows of an index, with one segment in memory. They are unverified until the last one is read.
struct RowReader<'a> {
    index: &'a EntryIndex,
    /// Where the next segment starts in the file.
    offset: u64,
    chain: Digest,
    segment: Vec<u8>,
    /// Where the next row starts in `segment`.
    at: usize,
    leaf: u64,
}

impl RowReader<'_> {
    fn read_segment(&mut self) -> Option<()> {
        let EntryIndex { file, head } = self.index;
        let left = head.bytes.checked_sub(self.offset + 8)?;
        let mut length = [0; 8];
        file.read_exact_at(&mut length, self.offset).ok()?;
        let length = Some(u64::from_le_bytes(length)).filter(|length| *length <= left)?;
        self.segment.resize(length.try_into().ok()?, 0);
        self.at = self.segment.len();
        file.read_exact_at(&mut self.segment, self.offset + 8).ok()?;
        self.offset += 8 + length;
        self.chain = extend_chain(self.chain, &self.segment);
        self.at = 0;
        Some(())
    }
}

impl Iterator for RowReader<'_> {
    type Item = IndexedEntry;

    fn next(&mut self) -> Option<IndexedEntry> {
        while self.at == self.segment.len() {
            self.read_segment()?;
        }
        let mut rows = self.segment.get(self.at..)?;
        let entry = IndexedEntry::read_row(self.leaf, &mut rows)?;
        self.at = self.segment.len() - rows.len();
        self.leaf += 1;
        Some(entry)
    }
}

/// Passes all entries to `read` in order, and fetches only those that the ledger's index lacks. If the index does not
/// match the ledger, `read` is called again with the ledger's own entries.
///
/// # Errors
/// Fails like [`over_entries`].
pub fn over_indexed_entries<T>(
    ledger: &VerifiedSource<'_>,
    mut progress: impl FnMut(u64, u64),
    read: impl Fn(&mut dyn Iterator<Item = IndexedEntry>) -> T,
) -> Result<T, VerifyError> {
    match ledger.index.get().and_then(|index| index.scan_ledger(ledger, &mut progress, &read)) {
        Some(made) => Ok(made),
        None => over_entries(ledger, progress, |entries| read(&mut entries.map(IndexedEntry::from))),
    }
}
