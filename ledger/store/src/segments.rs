//! The open entry segments: locating and reading leaves.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use tamga_platform::disk::{Disk, DiskFile};

use super::closed::ClosedIndexes;
use super::confidential::Erased;
use super::error::StoreError;
use super::frame::{BodyPlace, EntryFrame};
use super::layout::{Fields, Folders, index_start, is_index, put_position, seal, unseal};
use super::types::{CLASS_MAX, DiskUsage, LogPosition};

/// The maximum number of entries that one read fetches. Reads are also limited in bytes, but a single entry may exceed
/// that limit.
const RUN_LEAVES_MAX: u64 = 4096;
const RUN_BYTES_MAX: u32 = 1 << 20;
/// Maximum size of an entry including its length prefix.
const PREFIXED_ENTRY_BYTES_MAX: u32 = 2 + u16::MAX as u32;

#[derive(Debug, Clone)]
pub(super) struct EntrySegment {
    pub(super) file: Arc<dyn DiskFile>,
    pub(super) path: Arc<Path>,
    /// The full index for the last segment, or only its [`outline`](SegmentIndex::outline) for a closed one.
    pub(super) index: SegmentIndex,
    /// The size of the segment's index file in bytes, or 0 while the segment is still being written.
    pub(super) index_bytes: u64,
}

/// The list of all segments. Only the last segment grows. The list's lock is never held during I/O.
#[derive(Debug)]
pub(super) struct Segments {
    list: RwLock<Vec<EntrySegment>>,
    closed: ClosedIndexes,
}

impl Segments {
    pub(super) fn new(disk: Arc<dyn Disk>, folders: Folders) -> Self {
        Self { list: RwLock::default(), closed: ClosedIndexes::new(disk, folders) }
    }

    fn list(&self) -> RwLockReadGuard<'_, Vec<EntrySegment>> {
        self.list.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the next segment. The previous one must be closed, with its index file already written.
    pub(super) fn push(&self, segment: EntrySegment) {
        let mut segments = self.list.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(closed) = segments.last_mut() {
            let outline = closed.index.outline();
            self.closed.insert(Arc::new(std::mem::replace(&mut closed.index, outline)));
        }
        segments.push(segment);
    }

    /// Calls `inspect` with the segment that contains `leaf` and that segment's full index.
    fn with_index<T>(
        &self,
        leaf: u64,
        inspect: impl FnOnce(&EntrySegment, &SegmentIndex) -> Option<T>,
    ) -> Result<Option<T>, StoreError> {
        let segments = self.list();
        // An empty segment starts at the same leaf as its successor, so take the last one that starts at or before
        // `leaf`.
        let after = segments.partition_point(|segment| segment.index.first_leaf <= leaf);
        let Some(segment) = after.checked_sub(1).and_then(|place| segments.get(place)) else { return Ok(None) };
        if after == segments.len() {
            return Ok(inspect(segment, &segment.index));
        }
        if let Some(index) = self.closed.get(segment.index.number) {
            return Ok(inspect(segment, &index));
        }
        let segment = segment.clone();
        drop(segments);
        Ok(inspect(&segment, &*self.closed.load(&segment)?))
    }

    /// Returns the segments that may contain a frame that ends at ledger size `size`.
    pub(super) fn ending_at(&self, size: u64) -> Vec<EntrySegment> {
        let segments = self.list();
        let after = |leaf: u64| segments.partition_point(|segment| segment.index.first_leaf <= leaf);
        let first = after(size.saturating_sub(1)).saturating_sub(1);
        segments.get(first..after(size)).unwrap_or_default().to_vec()
    }

    /// Adds a newly written frame to the last segment's index.
    pub(super) fn extend(&self, frame: &EntryFrame<'_>, entries: &[(u32, &[u8])], bodies: &[BodyPlace]) {
        if let Some(segment) = self.list.write().unwrap_or_else(PoisonError::into_inner).last_mut() {
            segment.index.extend(frame, entries, bodies);
        }
    }

    /// Encodes the index file for the last segment, which is being closed.
    pub(super) fn close_last(&self) -> Vec<u8> {
        let mut segments = self.list.write().unwrap_or_else(PoisonError::into_inner);
        let Some(segment) = segments.last_mut() else { return Vec::new() };
        let bytes = segment.index.to_bytes();
        segment.index_bytes = segment.index.file_bytes();
        bytes
    }

    /// Reads the entries `[from, to)` in order and passes each, with its length prefix, to `take`. Stops early if
    /// `take` returns `false`. The only check is that each entry fits in the space that the index gives for it, so the
    /// caller must verify the hashes.
    pub(super) fn read(
        &self,
        from: u64,
        to: u64,
        mut take: impl FnMut(ReadEntry<'_>) -> Result<bool, StoreError>,
    ) -> Result<(), StoreError> {
        let mut leaf = from;
        while leaf < to {
            let run = self
                .with_index(leaf, |segment, index| Run::plan(segment, index, leaf, to))?
                .ok_or_else(|| missing(leaf))?;
            let bytes = run.read()?;
            for (start, end) in run.offsets.iter().zip(run.offsets.iter().skip(1)) {
                let place = run.place(&bytes, leaf, *start, *end)?;
                if !take(place)? {
                    return Ok(());
                }
                leaf += 1;
            }
        }
        Ok(())
    }

    /// Locates a leaf's confidential body. Returns the segment number, the confidentiality class, and the offset at
    /// which to start searching for the body in that class's file.
    pub(super) fn body(&self, leaf: u64) -> Result<Option<(u32, u8, u32)>, StoreError> {
        self.with_index(leaf, |_, index| index.body(leaf).map(|(class, mark)| (index.number, class, mark)))
    }

    /// Returns the disk usage of entries, indexes and bodies.
    pub(super) fn usage(&self, erased: &Erased) -> DiskUsage {
        let mut usage = DiskUsage::default();
        for segment in self.list().iter() {
            usage.entries += u64::from(segment.index.end);
            usage.index += segment.index_bytes;
            for (class, bodies) in &segment.index.bodies {
                if erased.get(class).is_none_or(|below| segment.index.number >= *below) {
                    usage.confidential += u64::from(bodies.end);
                }
            }
        }
        usage
    }

    /// Returns the total size of the entries, excluding framing.
    pub(super) fn entry_bytes(&self) -> u64 {
        self.list().iter().map(|segment| segment.index.entry_bytes).sum()
    }
}

fn missing(leaf: u64) -> StoreError {
    StoreError::damaged(Path::new("entries"), 0, Some(leaf), "no segment holds this leaf")
}

/// Consecutive leaves that are fetched in one read. `offsets` has one element per leaf, plus the end offset.
struct Run {
    file: Arc<dyn DiskFile>,
    path: Arc<Path>,
    first_leaf: u64,
    offsets: Vec<u32>,
}

/// An entry read from a segment, with its location.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReadEntry<'a> {
    pub(super) path: &'a Path,
    pub(super) offset: u32,
    pub(super) leaf: u64,
    /// The entry with its length prefix, as it appears in a bundle.
    pub(super) prefixed: &'a [u8],
}

impl<'a> ReadEntry<'a> {
    pub(super) fn entry(&self) -> &'a [u8] {
        self.prefixed.get(2..).unwrap_or_default()
    }
}

impl Run {
    /// Plans the next read of entries from the leaf range `[from, to)`. Returns `None` if `from` is not in this
    /// segment.
    fn plan(segment: &EntrySegment, index: &SegmentIndex, from: u64, to: u64) -> Option<Self> {
        let to = to.min(index.next_leaf()).min(from + RUN_LEAVES_MAX);
        if from >= to {
            return None;
        }
        let start = index.offset(from)?;
        let mut offsets = vec![start];
        for leaf in from + 1..=to {
            let last = offsets.last().copied()?;
            let next = index.offset(leaf)?;
            let far = next > last + PREFIXED_ENTRY_BYTES_MAX || next - start > RUN_BYTES_MAX;
            offsets.push(next.min(last + PREFIXED_ENTRY_BYTES_MAX));
            if far {
                break;
            }
        }
        Some(Self { file: Arc::clone(&segment.file), path: Arc::clone(&segment.path), first_leaf: from, offsets })
    }

    /// Reads the bytes of this range of consecutive entries. The range's end offset may be beyond the end of the file.
    fn read(&self) -> Result<Vec<u8>, StoreError> {
        let (Some(start), Some(end)) = (self.offsets.first(), self.offsets.last()) else { return Ok(Vec::new()) };
        let mut bytes = vec![0; (end - start) as usize];
        let mut done = 0;
        while let Some(rest) = bytes.get_mut(done..).filter(|rest| !rest.is_empty()) {
            let read = self.file.read_at(rest, u64::from(*start) + done as u64);
            match read.map_err(StoreError::io("read", &self.path))? {
                0 => break,
                count => done += count,
            }
        }
        bytes.truncate(done);
        Ok(bytes)
    }

    fn place<'a>(&'a self, bytes: &'a [u8], leaf: u64, start: u32, end: u32) -> Result<ReadEntry<'a>, StoreError> {
        let base = self.offsets.first().copied().unwrap_or(start);
        let prefixed = bytes
            .get((start - base) as usize..((end - base) as usize).min(bytes.len()))
            .and_then(|bytes| {
                let length = usize::from(u16::from_be_bytes(*bytes.first_chunk::<2>()?));
                bytes.get(..2 + length)
            })
            .ok_or_else(|| {
                let what = "the entry is longer than its place: its length prefix is not what was written";
                StoreError::damaged(&self.path, u64::from(start), Some(leaf), what)
            })?;
        debug_assert!(leaf >= self.first_leaf, "runs go forward");
        Ok(ReadEntry { path: &self.path, offset: start, leaf, prefixed })
    }
}

/// The sampling interval of the sparse index of confidential bodies. The index stores the offset of one body in every
/// 16, which limits how many body headers a read must skip.
const BODIES_PER_MARK: u32 = 16;
/// The number of offset bits in each 32-bit word of the segment index. The low 28 bits hold the offset of an entry's
/// length prefix, and the high 4 bits hold the class of the entry's confidential body (0 for none).
const OFFSET_BITS: u32 = 28;
const OFFSET_MASK: u32 = (1 << OFFSET_BITS) - 1;

/// A sparse index of the confidential bodies in one segment. Each confidentiality class has its own index.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct BodyIndex {
    /// The locations of every 16th confidential body, in ascending order. Each pair is the entry's index within the
    /// segment and the file offset of the body's header.
    marks: Vec<(u32, u32)>,
    /// The file offset at which the last confidential body ends.
    pub(super) end: u32,
    since_mark: u32,
}

/// The location of each leaf in one segment. It is kept in memory and, once the segment is closed, in an index file.
///
/// It takes four bytes per leaf, plus eight for every sixteenth confidential body. It is derived data: a missing or
/// damaged index file is rebuilt from the segment's frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SegmentIndex {
    pub(super) number: u32,
    pub(super) first_leaf: u64,
    /// The offset at which the segment's last intact frame ends.
    pub(super) end: u32,
    /// The Raft log position of the last frame, or the one in the segment's header if there are no frames.
    pub(super) position: Option<LogPosition>,
    /// The total size of the entries, excluding framing.
    pub(super) entry_bytes: u64,
    leaves: u64,
    /// For each leaf, the offset of its entry and the class of its confidential body, packed into 32 bits. Empty if
    /// this data was discarded to save memory.
    words: Vec<u32>,
    pub(super) bodies: BTreeMap<u8, BodyIndex>,
}

impl SegmentIndex {
    pub(super) const fn new(number: u32, first_leaf: u64, end: u32, position: Option<LogPosition>) -> Self {
        Self {
            number,
            first_leaf,
            end,
            position,
            entry_bytes: 0,
            leaves: 0,
            words: Vec::new(),
            bodies: BTreeMap::new(),
        }
    }

    /// Returns a copy of this segment index that omits the locations of individual entries and confidential bodies.
    pub(super) fn outline(&self) -> Self {
        let ends =
            self.bodies.iter().map(|(class, bodies)| (*class, BodyIndex { end: bodies.end, ..BodyIndex::default() }));
        Self { words: Vec::new(), bodies: ends.collect(), ..*self }
    }

    /// Adds the segment's newest frame to the index. `entries` and `bodies` must have been parsed from that frame.
    pub(super) fn extend(&mut self, frame: &EntryFrame<'_>, entries: &[(u32, &[u8])], bodies: &[BodyPlace]) {
        let first = self.words.len();
        self.words.extend(entries.iter().map(|(offset, _)| offset & OFFSET_MASK));
        self.leaves = self.words.len() as u64;
        self.entry_bytes += entries.iter().map(|(_, entry)| entry.len() as u64).sum::<u64>();
        for place in bodies {
            let at = first + place.entry as usize;
            if let Some(word) = self.words.get_mut(at) {
                *word |= u32::from(place.class) << OFFSET_BITS;
            }
            self.bodies.entry(place.class).or_default().push(at as u32, place);
        }
        self.end = frame.header.offset + frame.header.total_bytes() as u32;
        self.position = Some(frame.header.position);
    }

    pub(super) fn count(&self) -> u64 {
        self.leaves
    }

    /// Returns the index of the first leaf after this segment.
    pub(super) fn next_leaf(&self) -> u64 {
        self.first_leaf + self.count()
    }

    fn word(&self, leaf: u64) -> Option<u32> {
        let at = usize::try_from(leaf.checked_sub(self.first_leaf)?).ok()?;
        self.words.get(at).copied()
    }

    /// Returns the offset of an entry's length prefix. For the leaf after the last, returns the end of the segment.
    pub(super) fn offset(&self, leaf: u64) -> Option<u32> {
        if leaf == self.next_leaf() { Some(self.end) } else { Some(self.word(leaf)? & OFFSET_MASK) }
    }

    /// Locates an entry's confidential body. Returns the body's confidentiality class, and the offset in that class's
    /// file at which to start searching.
    pub(super) fn body(&self, leaf: u64) -> Option<(u8, u32)> {
        let class = u8::try_from(self.word(leaf)? >> OFFSET_BITS).ok().filter(|class| *class != 0)?;
        let marks = &self.bodies.get(&class)?.marks;
        let delta = u32::try_from(leaf - self.first_leaf).ok()?;
        let after = marks.partition_point(|(at, _)| *at <= delta);
        Some((class, marks.get(after.checked_sub(1)?)?.1))
    }

    /// Returns the size of the index file in bytes.
    pub(super) fn file_bytes(&self) -> u64 {
        let marks: usize = self.bodies.values().map(|bodies| 12 + 8 * bodies.marks.len()).sum();
        (76 + 4 * self.words.len() + marks) as u64
    }

    /// Encodes the index as the contents of its file.
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = index_start();
        bytes.extend_from_slice(&self.number.to_le_bytes());
        bytes.extend_from_slice(&self.first_leaf.to_le_bytes());
        bytes.extend_from_slice(&self.end.to_le_bytes());
        put_position(&mut bytes, self.position);
        bytes.extend_from_slice(&self.entry_bytes.to_le_bytes());
        bytes.extend_from_slice(&(self.words.len() as u32).to_le_bytes());
        bytes.extend_from_slice(&(self.bodies.len() as u32).to_le_bytes());
        self.words.iter().for_each(|word| bytes.extend_from_slice(&word.to_le_bytes()));
        for (class, bodies) in &self.bodies {
            for field in [u32::from(*class), bodies.end, bodies.marks.len() as u32] {
                bytes.extend_from_slice(&field.to_le_bytes());
            }
            for (leaf, offset) in &bodies.marks {
                bytes.extend_from_slice(&leaf.to_le_bytes());
                bytes.extend_from_slice(&offset.to_le_bytes());
            }
        }
        let bytes = seal(bytes);
        debug_assert_eq!(bytes.len() as u64, self.file_bytes(), "the fixed part has 76 bytes");
        bytes
    }

    /// Decodes the output of [`SegmentIndex::to_bytes`]. Returns `None` for anything else.
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        let mut fields = Fields(unseal(bytes)?);
        if !is_index(&mut fields) {
            return None;
        }
        let number = fields.u32()?;
        let first_leaf = fields.u64()?;
        let end = fields.u32()?;
        let mut index = Self::new(number, first_leaf, end, fields.position()?);
        index.entry_bytes = fields.u64()?;
        let words = fields.u32()?;
        let classes = fields.u32()?;
        index.words = words_of(fields.bytes((words as usize).checked_mul(4)?)?);
        index.leaves = words.into();
        for _ in 0..classes {
            let class = u8::try_from(fields.u32()?).ok().filter(|class| (1..=CLASS_MAX).contains(class))?;
            let end = fields.u32()?;
            let marks = fields.u32()?;
            let marks = words_of(fields.bytes((marks as usize).checked_mul(8)?)?);
            let marks = marks.as_chunks::<2>().0.iter().map(|[leaf, offset]| (*leaf, *offset)).collect();
            index.bodies.insert(class, BodyIndex { marks, end, since_mark: 0 });
        }
        fields.0.is_empty().then_some(index)
    }
}

impl BodyIndex {
    fn push(&mut self, leaf: u32, place: &BodyPlace) {
        if self.marks.is_empty() || self.since_mark == BODIES_PER_MARK {
            self.marks.push((leaf, place.offset));
            self.since_mark = 0;
        }
        self.since_mark += 1;
        self.end = u32::try_from(place.end()).unwrap_or(u32::MAX);
    }
}

fn words_of(bytes: &[u8]) -> Vec<u32> {
    bytes.as_chunks::<4>().0.iter().map(|word| u32::from_le_bytes(*word)).collect()
}
