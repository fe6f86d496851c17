//! Scans a segment frame by frame, and distinguishes a torn tail from damage.

use std::io;
use std::path::Path;

use tamga_platform::disk::DiskFile;

use super::error::StoreError;
use super::frame::{BodyPlace, EntryFrame, FRAME_HEADER_BYTES, FRAME_MAGIC, FrameHeader};
use super::layout::{SEGMENT_HEADER_BYTES, SegmentHeader};
use super::segments::SegmentIndex;
use super::types::{Fault, LogPosition};

/// The read-ahead size, which avoids a system call for each small frame.
const WINDOW_BYTES: usize = 4 << 20;
/// An upper bound on a segment's size: the size at which a new segment is started, plus one frame.
const SEGMENT_FILE_BYTES_MAX: u64 = 256 << 20;

/// A buffered reader for scanning a file forwards.
pub(super) struct Window<'f> {
    file: &'f dyn DiskFile,
    length: u64,
    start: u64,
    buffer: Vec<u8>,
}

impl<'f> Window<'f> {
    pub(super) const fn new(file: &'f dyn DiskFile, length: u64) -> Self {
        Self { file, length, start: 0, buffer: Vec::new() }
    }

    /// Returns the bytes `[offset, offset + count)`, or fewer if the file ends first.
    pub(super) fn get(&mut self, offset: u64, count: usize) -> io::Result<&[u8]> {
        let count = count.min(usize::try_from(self.length.saturating_sub(offset)).unwrap_or(usize::MAX));
        let buffered = self.start..self.start + self.buffer.len() as u64;
        if offset < buffered.start || offset + count as u64 > buffered.end {
            let ahead = usize::try_from(self.length.saturating_sub(offset)).unwrap_or(usize::MAX).min(WINDOW_BYTES);
            self.buffer.resize(count.max(ahead), 0);
            self.start = offset;
            self.file.read_exact_at(&mut self.buffer, offset)?;
        }
        let from = (offset - self.start) as usize;
        Ok(self.buffer.get(from..from + count).unwrap_or_default())
    }
}

/// An intact frame, parsed into its parts.
pub(super) struct ScannedFrame<'a> {
    pub(super) first_leaf: u64,
    pub(super) position: LogPosition,
    pub(super) entries: &'a [(u32, &'a [u8])],
    pub(super) bodies: &'a [BodyPlace],
}

/// The state of a segment file's tail: intact, torn by an unfinished append, or damaged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Tail {
    /// The last frame ends exactly at the end of the file.
    Whole,
    /// The segment ends with an incomplete append that never became durable. The value is the number of bytes after the
    /// last intact frame.
    Torn(u64),
    /// The scan stopped at a frame that is damaged even though it had been synced to disk.
    Damaged(Fault),
}

/// Reads a segment's header. Returns `None` if it is invalid or belongs to another segment.
pub(super) fn read_header(file: &dyn DiskFile, path: &Path, number: u32) -> Result<Option<SegmentHeader>, StoreError> {
    let mut bytes = [0; SEGMENT_HEADER_BYTES as usize];
    match file.read_exact_at(&mut bytes, 0) {
        Ok(()) => Ok(SegmentHeader::parse(&bytes).filter(|header| header.number == number)),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        Err(error) => Err(StoreError::io("read", path)(error)),
    }
}

/// Scans all frames of a segment. `take` is called for each intact frame, and may return `false` to treat it as bad.
///
/// For the last segment, `durable` is the number of bytes known to have been synced. A bad frame after those bytes may
/// be a torn write. For other segments, `durable` is `None` and every bad frame counts as damage.
pub(super) fn scan_segment(
    file: &dyn DiskFile,
    path: &Path,
    header: &SegmentHeader,
    durable: Option<u32>,
    take: impl FnMut(&ScannedFrame<'_>) -> Result<bool, StoreError>,
) -> Result<(SegmentIndex, Tail), StoreError> {
    let start = SegmentIndex::new(header.number, header.first_leaf, SEGMENT_HEADER_BYTES, header.position);
    scan_from(file, path, start, durable, take)
}

/// Like [`scan_segment`], but starts at the frame where `index` ends.
pub(super) fn scan_from(
    file: &dyn DiskFile,
    path: &Path,
    mut index: SegmentIndex,
    durable: Option<u32>,
    mut take: impl FnMut(&ScannedFrame<'_>) -> Result<bool, StoreError>,
) -> Result<(SegmentIndex, Tail), StoreError> {
    let length = file.len().map_err(StoreError::io("read", path))?;
    if length > SEGMENT_FILE_BYTES_MAX {
        return Err(StoreError::damaged(path, SEGMENT_FILE_BYTES_MAX, None, "the segment is larger than any can be"));
    }
    let mut window = Window::new(file, length);
    while u64::from(index.end) < length {
        if !take_frame(&mut window, path, &mut index, &mut take)? {
            let fault = Fault {
                path: path.to_owned(),
                offset: u64::from(index.end),
                leaf: tamga_proof::tree::LeafIndex::new(index.next_leaf()).ok(),
                what: "a frame is damaged: header, checksum or confidential bodies are not what was written".to_owned(),
            };
            let torn = match durable {
                Some(durable) if durable <= index.end => !durable_beyond(&mut window, path, index.number, index.end)?,
                _ => false,
            };
            let tail = if torn { Tail::Torn(length - u64::from(index.end)) } else { Tail::Damaged(fault) };
            return Ok((index, tail));
        }
    }
    Ok((index, Tail::Whole))
}

/// Reads the next frame after those already in `index`, and adds it to the index. Returns `false` if that frame is
/// missing or damaged.
fn take_frame(
    window: &mut Window<'_>,
    path: &Path,
    index: &mut SegmentIndex,
    take: &mut impl FnMut(&ScannedFrame<'_>) -> Result<bool, StoreError>,
) -> Result<bool, StoreError> {
    let at = u64::from(index.end);
    let start = window.get(at, FRAME_HEADER_BYTES).map_err(StoreError::io("read", path))?;
    let Some(header) = FrameHeader::parse(start) else { return Ok(false) };
    let bytes = window.get(at, header.total_bytes()).map_err(StoreError::io("read", path))?;
    let Some(frame) = EntryFrame::parse(bytes) else { return Ok(false) };
    // The checksum is valid, so these bytes were written as they are. If they do not fit, they are in the wrong place.
    let leaf = index.next_leaf();
    let wrong = |what: &str| StoreError::damaged(path, at, Some(leaf), what);
    if (header.segment, header.offset, header.first_leaf) != (index.number, index.end, leaf) {
        return Err(wrong("a whole frame stands where another belongs"));
    }
    let entries = frame.entries().ok_or_else(|| wrong("a whole frame does not hold the entries it counts"))?;
    let bodies = frame.bodies().ok_or_else(|| wrong("a whole frame has a malformed confidential section"))?;
    if !take(&ScannedFrame { first_leaf: leaf, position: header.position, entries: &entries, bodies: &bodies })? {
        return Ok(false);
    }
    index.extend(&frame, &entries, &bodies);
    Ok(true)
}

/// Returns whether a later frame's header shows that the bytes at offset `bad` had already been synced. Frames written
/// since the last sync may reach the disk in any order, so an intact frame after a torn one proves nothing by itself.
fn durable_beyond(window: &mut Window<'_>, path: &Path, segment: u32, bad: u32) -> Result<bool, StoreError> {
    Ok(find_header(window, path, bad, |header| header.segment == segment && header.synced > bad)?.is_some())
}

/// Returns whether the header of a later frame shows that the frame at `offset` had been synced. Call this when a frame
/// is intact but its confidential bodies are missing.
pub(super) fn is_vouched_for(file: &dyn DiskFile, path: &Path, segment: u32, offset: u32) -> Result<bool, StoreError> {
    let length = file.len().map_err(StoreError::io("read", path))?;
    durable_beyond(&mut Window::new(file, length), path, segment, offset)
}

/// Finds the segment's next valid frame header after a bad frame, where scanning can resume.
pub(super) fn next_frame(
    file: &dyn DiskFile,
    path: &Path,
    segment: u32,
    bad: u32,
) -> Result<Option<SegmentIndex>, StoreError> {
    let length = file.len().map_err(StoreError::io("read", path))?;
    let found = find_header(&mut Window::new(file, length), path, bad, |header| header.segment == segment)?;
    Ok(found.map(|header| SegmentIndex::new(segment, header.first_leaf, header.offset, None)))
}

/// Finds the first frame header after offset `bad` that satisfies `accepts`. Each header records its own offset, and is
/// only valid there. Bytes inside an entry are therefore not mistaken for a header.
fn find_header(
    window: &mut Window<'_>,
    path: &Path,
    bad: u32,
    accepts: impl Fn(&FrameHeader) -> bool,
) -> Result<Option<FrameHeader>, StoreError> {
    let mut at = u64::from(bad) + 1;
    loop {
        let bytes = window.get(at, WINDOW_BYTES / 2).map_err(StoreError::io("read", path))?;
        for (skipped, start) in bytes.windows(FRAME_HEADER_BYTES).enumerate() {
            if start.starts_with(FRAME_MAGIC)
                && let Some(header) = FrameHeader::parse(start)
                && u64::from(header.offset) == at + skipped as u64
                && accepts(&header)
            {
                return Ok(Some(header));
            }
        }
        if bytes.len() < FRAME_HEADER_BYTES {
            return Ok(None);
        }
        at += (bytes.len() + 1 - FRAME_HEADER_BYTES) as u64;
    }
}
