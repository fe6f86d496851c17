//! Salvages records from a corrupt frame.

use super::super::frame::{FRAME_HEADER_BYTES, frame_bytes};
use super::super::record::{RECORD_HEADER_BYTES, WalRecord};

/// The maximum body size, in bytes, of a record that is not a log entry. The largest such record is a `Head` record
/// with a vote, a commit position and a purge position.
const OTHERS_BYTES_MAX: usize = 68;
/// The byte offset of the log index field in the body of an entry record.
const INDEX_AT: usize = 16;
/// The minimum body size of an entry record, in bytes.
const ENTRY_BYTES_MIN: usize = 25;

/// One record of a corrupt frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum SalvagedRecord {
    /// A record with a valid checksum, and its location in the body. `put_right` is set if a flipped bit in its header
    /// had to be corrected.
    Sound { record: WalRecord, at: usize, length: usize, put_right: bool },
    /// The record is corrupt, but it can still be recognised as a log entry. `stated` is the log index read from it,
    /// which may itself be corrupt.
    Entry { stated: u64 },
    /// A corrupt record that holds a commit position, a purge position or an entry without a payload.
    Small,
}

/// The records salvaged from a corrupt frame. Also holds the frame's body if it could be reconstructed exactly.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SalvagedFrame {
    pub(super) bits: Vec<SalvagedRecord>,
    pub(super) body: Option<Vec<u8>>,
}

/// Splits a corrupt frame into records. Returns `None` if the record boundaries cannot be determined with certainty.
///
/// - `region` runs from the start of the frame to the next valid frame, or to the segment's last non-zero byte.
/// - `header` is the body length from the frame's header, or `None` if the header is corrupt.
/// - `closed` is `true` if a valid frame follows `region`.
pub(super) fn salvage(seed: u32, region: &[u8], header: Option<usize>, closed: bool) -> Option<SalvagedFrame> {
    let fits = |body: usize| if closed { frame_bytes(body) == region.len() } else { true };
    let end = match header.filter(|body| fits(*body)) {
        Some(body) => Some(FRAME_HEADER_BYTES.checked_add(body)?),
        None if closed => None,
        None => return None,
    };
    let mut body = region.get(FRAME_HEADER_BYTES..end.unwrap_or(region.len()))?.to_vec();
    let mut bits = Vec::new();
    let mut at = 0;
    let mut whole = true;
    while at < body.len() {
        if end.is_none() && is_padding(&body[at..], FRAME_HEADER_BYTES + at) {
            break;
        }
        let rest = &body[at..];
        let (bit, length) = match sound(seed, rest) {
            Some((record, length, header)) => {
                let put_right = header.is_some();
                if let Some(header) = header {
                    body[at..at + RECORD_HEADER_BYTES].copy_from_slice(&header);
                }
                (SalvagedRecord::Sound { record, at, length, put_right }, length)
            }
            None => {
                whole = false;
                lost(seed, rest, end.is_some())?
            }
        };
        bits.push(bit);
        at += length;
    }
    body.truncate(at);
    Some(SalvagedFrame { bits, body: whole.then_some(body) })
}

/// Returns whether `rest`, the bytes from offset `at` of a frame, is exactly as long as the padding and end mark that
/// would finish the frame.
fn is_padding(rest: &[u8], at: usize) -> bool {
    rest.len() < RECORD_HEADER_BYTES && frame_bytes(at - FRAME_HEADER_BYTES) == at + rest.len()
}

type Header = [u8; RECORD_HEADER_BYTES];

/// Decodes the Raft log record at the start of `bytes`, correcting one flipped bit in its header if necessary. If a bit
/// was corrected, also returns the corrected header.
fn sound(seed: u32, bytes: &[u8]) -> Option<(WalRecord, usize, Option<Header>)> {
    if let Ok((record, length)) = WalRecord::decode(seed, bytes) {
        return Some((record, length, None));
    }
    let mut copy = bytes.to_vec();
    for bit in 0..8 * RECORD_HEADER_BYTES {
        let byte = copy.get_mut(bit / 8)?;
        *byte ^= 1 << (bit % 8);
        if let Ok((record, length)) = WalRecord::decode(seed, &copy) {
            return Some((record, length, copy.first_chunk().copied()));
        }
        copy[bit / 8] ^= 1 << (bit % 8);
    }
    None
}

/// Returns the probable type and the length of a corrupt record. The length stated in the record's header is trusted
/// only if it would make the record end where a valid record starts, or at the known end of the frame's body.
fn lost(seed: u32, rest: &[u8], end_known: bool) -> Option<(SalvagedRecord, usize)> {
    let header: &Header = rest.first_chunk()?;
    let stated = u32::from_le_bytes(*header.get(4..8)?.first_chunk()?) as usize;
    let length = RECORD_HEADER_BYTES.checked_add(stated)?;
    let behind = rest.get(length..)?;
    let confirmed = if behind.is_empty() { end_known } else { sound(seed, behind).is_some() };
    if !confirmed {
        return None;
    }
    let body = rest.get(RECORD_HEADER_BYTES..length)?;
    let index = body.get(INDEX_AT..).and_then(|word| word.first_chunk::<8>()).map(|word| u64::from_le_bytes(*word));
    match index {
        Some(stated) if body.len() > OTHERS_BYTES_MAX => Some((SalvagedRecord::Entry { stated }, length)),
        Some(stated) if body.len() > ENTRY_BYTES_MIN && header[0] == 1 => {
            Some((SalvagedRecord::Entry { stated }, length))
        }
        // No vote has this length.
        Some(_) if body.len() == ENTRY_BYTES_MIN => Some((SalvagedRecord::Small, length)),
        _ => None,
    }
}
