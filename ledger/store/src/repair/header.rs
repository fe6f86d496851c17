//! Reconstruction of a damaged frame header from its surroundings.
//!
//! The header's own checksum confirms whether a guess is right. The frame's checksum cannot, even though it covers the
//! header, because the CRC of any bytes that end with their own CRC is a constant. If the header's checksum is lost
//! too, the unknown fields are given new values that fit between the neighbouring frames.

use super::super::frame::{FRAME_HEADER_BYTES, FrameHeader};
use super::super::types::LogPosition;

const POSITION_AT: usize = 16;
const SYNCED_AT: usize = 48;
const SUM_AT: usize = 60;

/// Tries to recover a frame header by flipping one bit, so that it parses and satisfies `belongs`.
pub(super) fn correct_one_bit(raw: &[u8], belongs: impl Fn(&FrameHeader) -> bool) -> Option<FrameHeader> {
    let mut bytes: [u8; FRAME_HEADER_BYTES] = *raw.first_chunk()?;
    for bit in 0..8 * FRAME_HEADER_BYTES {
        bytes[bit / 8] ^= 1 << (bit % 8);
        if let Some(header) = FrameHeader::parse(&bytes).filter(&belongs) {
            return Some(header);
        }
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
    None
}

/// The known facts about a frame whose header is lost.
pub(super) struct LostHeaderClues<'a> {
    /// The frame's reconstructed header. Only its `position` and `synced` fields still have to be recovered.
    pub(super) header: FrameHeader,
    /// The Raft log position of the previous frame.
    pub(super) before: Option<LogPosition>,
    /// The Raft log position of the next frame.
    pub(super) behind: Option<LogPosition>,
    /// This frame's Raft log position, if it is known independently of the lost header.
    pub(super) own: Option<LogPosition>,
    /// The end offsets of earlier frames, which are the possible values of the lost header's `synced` field.
    pub(super) ends: &'a [u32],
    /// The damaged frame's bytes as found on disk, or `None` if the frame's size is uncertain.
    pub(super) raw: Option<&'a [u8]>,
}

/// Reconstructs a lost frame header. The returned flag is `true` if the result is known to be identical to the
/// original.
pub(super) fn reconstruct(clues: &LostHeaderClues<'_>) -> (FrameHeader, bool) {
    if let Some(header) = clues.raw.and_then(|raw| search(clues, raw)) {
        return (header, true);
    }
    // Every frame has its own log position, so there is a free position between the two neighbours.
    let after = clues.before.filter(|_| clues.behind.is_some()).and_then(next);
    let position = clues.own.or(after).or(clues.before).or(clues.behind).unwrap_or_default();
    (FrameHeader { position, synced: clues.header.offset, ..clues.header }, false)
}

fn search(clues: &LostHeaderClues<'_>, raw: &[u8]) -> Option<FrameHeader> {
    let sum = u32_at(raw, SUM_AT)?;
    let positions = positions(clues, raw);
    let synced: Vec<u32> = u32_at(raw, SYNCED_AT).into_iter().chain(clues.ends.iter().copied()).collect();
    for position in positions {
        for synced in &synced {
            let header = FrameHeader { position, synced: *synced, ..clues.header };
            if u32_at(&header.to_bytes(), SUM_AT) == Some(sum) {
                return Some(header);
            }
        }
    }
    None
}

fn positions(clues: &LostHeaderClues<'_>, raw: &[u8]) -> Vec<LogPosition> {
    let word = |at: usize| raw.get(at..at + 8)?.first_chunk::<8>().map(|bytes| u64::from_le_bytes(*bytes));
    let as_read = || {
        let term = word(POSITION_AT)?;
        let leader = word(POSITION_AT + 8)?;
        Some(LogPosition { term, leader, index: word(POSITION_AT + 16)? })
    };
    let until = |behind: LogPosition| Some(LogPosition { index: behind.index.checked_sub(1)?, ..behind });
    [clues.own, as_read(), clues.before.and_then(next), clues.behind.and_then(until)].into_iter().flatten().collect()
}

fn next(position: LogPosition) -> Option<LogPosition> {
    Some(LogPosition { index: position.index.checked_add(1)?, ..position })
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk::<4>().map(|word| u32::from_le_bytes(*word))
}
