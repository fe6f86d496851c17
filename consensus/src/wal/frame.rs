//! Frames, each holding one group commit, and the logic that tells a torn write from corruption.
//!
//! A frame is `tmgF`, body length u32, frame number u64, seeded CRC of the body, seeded CRC of (the frame's offset u64
//! ‖ the preceding 20 bytes), and the body. Padding fills it to a multiple of 8 with zeros and a final 0xA5. Frames are
//! numbered without gaps across segments.

use crate::error::DecodeError;

const MAGIC: [u8; 4] = *b"tmgF";
/// The size of a frame's header, in bytes.
pub(crate) const FRAME_HEADER_BYTES: usize = 24;
const ALIGN: usize = 8;
const END_MARK: u8 = 0xa5;
const SECTOR_BYTES: usize = 512;

/// Returns the length of a frame with a body of `body` bytes, including the header, padding and end mark.
pub(crate) const fn frame_bytes(body: usize) -> usize {
    (FRAME_HEADER_BYTES + body + 1).next_multiple_of(ALIGN)
}

/// Completes the frame in `out` by adding its header, padding and end mark, ready to be written at `offset` in the
/// segment. `out` must contain space for the header, followed by the body.
pub(crate) fn seal(seed: u32, offset: u64, number: u64, out: &mut Vec<u8>) {
    debug_assert!(out.len() >= FRAME_HEADER_BYTES);
    let body = out.len() - FRAME_HEADER_BYTES;
    let length = u32::try_from(body).unwrap_or(u32::MAX);
    let body_crc = crc32c::crc32c_append(seed, &out[FRAME_HEADER_BYTES..]);
    out[..4].copy_from_slice(&MAGIC);
    out[4..8].copy_from_slice(&length.to_le_bytes());
    out[8..16].copy_from_slice(&number.to_le_bytes());
    out[16..20].copy_from_slice(&body_crc.to_le_bytes());
    let header_crc = header_checksum(seed, offset, &out[..20]);
    out[20..24].copy_from_slice(&header_crc.to_le_bytes());
    out.resize(frame_bytes(body), 0);
    if let Some(last) = out.last_mut() {
        *last = END_MARK;
    }
}

fn header_checksum(seed: u32, offset: u64, fields: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c_append(seed, &offset.to_le_bytes()), fields)
}

/// A frame header with a valid checksum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) number: u64,
    body: usize,
    body_crc: u32,
}

impl Header {
    fn read(seed: u32, segment: &[u8], offset: usize) -> Option<Self> {
        Self::parse(seed, segment.get(offset..offset + FRAME_HEADER_BYTES)?, offset)
    }

    fn parse(seed: u32, fields: &[u8], offset: usize) -> Option<Self> {
        let u32_at = |at: usize| fields.get(at..at + 4)?.try_into().ok().map(u32::from_le_bytes);
        if fields[..4] != MAGIC || u32_at(20)? != header_checksum(seed, offset as u64, &fields[..20]) {
            return None;
        }
        let number = fields.get(8..16)?.try_into().ok().map(u64::from_le_bytes)?;
        Some(Self { number, body: usize::try_from(u32_at(4)?).ok()?, body_crc: u32_at(16)? })
    }
}

/// The kind of data found at an offset in a segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FrameStatus<'a> {
    /// A valid frame.
    Frame { number: u64, body: &'a [u8], end: usize },
    /// The end of the data: the rest of the segment is all zeros.
    End,
    /// An unfinished write. The caller should zero the rest of the segment and continue.
    Torn,
    /// Corruption that an unfinished write cannot explain.
    Damaged(&'static str),
}

/// Returns the length of `segment` without its trailing zeros.
pub(crate) fn used_bytes(segment: &[u8]) -> usize {
    // A preallocated segment ends in megabytes of zeros, so skip those a page at a time.
    const ZEROS: [u8; 4_096] = [0; 4_096];
    let mut rest = segment;
    while let Some(shorter) = rest.strip_suffix(&ZEROS) {
        rest = shorter;
    }
    rest.iter().rposition(|byte| *byte != 0).map_or(0, |at| at + 1)
}

/// Determines whether `segment` has a valid frame, damage, an unfinished write or no more data at `offset`. `used` is
/// the result of [`used_bytes`], and `last` is `true` for the newest segment.
pub(crate) fn find(seed: u32, segment: &[u8], offset: usize, used: usize, last: bool) -> FrameStatus<'_> {
    if offset >= used {
        return FrameStatus::End;
    }
    let header = Header::read(seed, segment, offset);
    if let Some((frame, end)) = header.and_then(|header| complete(seed, segment, offset, header)) {
        return FrameStatus::Frame { number: frame.0, body: frame.1, end };
    }
    if !last {
        return FrameStatus::Damaged("a bad frame, although the log goes on in the next segment");
    }
    let behind = header.map_or(offset + ALIGN, |header| offset + frame_bytes(header.body));
    if any_frame(seed, segment, behind, used) {
        return FrameStatus::Damaged("a bad frame with a good one behind it");
    }
    if unfinished(segment, offset, used, header) {
        FrameStatus::Torn
    } else {
        FrameStatus::Damaged("a frame that was written to its end but does not match its checksum")
    }
}

type Body<'a> = (u64, &'a [u8]);

fn complete(seed: u32, segment: &[u8], offset: usize, header: Header) -> Option<(Body<'_>, usize)> {
    let start = offset + FRAME_HEADER_BYTES;
    let end = offset.checked_add(frame_bytes(header.body))?;
    let body = segment.get(start..start.checked_add(header.body)?)?;
    let (mark, padding) = segment.get(start + header.body..end)?.split_last()?;
    let good = *mark == END_MARK
        && padding.iter().all(|byte| *byte == 0)
        && crc32c::crc32c_append(seed, body) == header.body_crc;
    good.then_some(((header.number, body), end))
}

/// Returns whether a valid frame starts in `from..to`. An entry's payload cannot be crafted to look like a frame,
/// because its author does not know the segment's checksum salt.
fn any_frame(seed: u32, segment: &[u8], from: usize, to: usize) -> bool {
    next_good(seed, segment, from, to).is_some()
}

/// Returns the offset of the first valid frame that starts in `from..to`.
pub(crate) fn next_good(seed: u32, segment: &[u8], from: usize, to: usize) -> Option<usize> {
    let good = |offset| complete(seed, segment, offset, Header::read(seed, segment, offset)?);
    (from.next_multiple_of(ALIGN)..to).step_by(ALIGN).find(|offset| good(*offset).is_some())
}

/// Returns the frame number and body length of the frame at the start of `bytes`, if its header is valid. `offset` is
/// the position of `bytes` in the segment. The log repair calls this function when the rest of the frame may be
/// corrupt.
pub(crate) fn header_at(seed: u32, bytes: &[u8], offset: usize) -> Option<(u64, usize)> {
    let fields = bytes.get(..FRAME_HEADER_BYTES)?;
    let header = Header::parse(seed, fields, offset)?;
    Some((header.number, header.body))
}

/// Returns whether the invalid frame at `offset` looks like an interrupted write to a zero-filled file.
fn unfinished(segment: &[u8], offset: usize, used: usize, header: Option<Header>) -> bool {
    let Some(header) = header else {
        // Without a header, the frame's length is unknown. It is torn if nothing was written after the header, or if a
        // sector that holds part of the header is still zero.
        let header_end = offset + FRAME_HEADER_BYTES;
        return used <= header_end || zero_sector(segment, offset, used, offset, header_end);
    };
    let end = offset.saturating_add(frame_bytes(header.body)).min(segment.len());
    used <= end && (used < end || zero_sector(segment, offset, end, offset, end))
}

/// Returns whether the frame at `start..end` has a sector that contains only zeros. Only sectors that overlap
/// `from..to` are checked, and bytes outside the frame are ignored.
fn zero_sector(segment: &[u8], start: usize, end: usize, from: usize, to: usize) -> bool {
    (from / SECTOR_BYTES..to.div_ceil(SECTOR_BYTES)).any(|sector| {
        let piece = (sector * SECTOR_BYTES).max(start)..((sector + 1) * SECTOR_BYTES).min(end);
        segment.get(piece).is_some_and(|bytes| !bytes.is_empty() && bytes.iter().all(|byte| *byte == 0))
    })
}

/// Splits a frame's body into records, each with its offset in the body and its length.
pub(crate) fn records(seed: u32, body: &[u8]) -> Result<Vec<(super::record::WalRecord, usize, usize)>, DecodeError> {
    let mut found = Vec::new();
    let mut at = 0;
    while at < body.len() {
        let (record, length) = super::record::WalRecord::decode(seed, &body[at..])?;
        found.push((record, at, length));
        at += length;
    }
    Ok(found)
}
