//! The records inside a frame.
//!
//! The format is `kind u8 ‖ zero [3] ‖ length u32 ‖ crc u32 ‖ body`. The checksum covers the segment's salt and
//! sequence number and the record's kind, length and body, so a record can be verified without reading its frame.
//!
//! A position is 00, or 01 ‖ term u64 ‖ leader u64 ‖ index u64. A vote is 00, or 01 ‖ term u64 ‖ node u64 ‖ committed
//! u8.
//!
//! | kind | body |
//! |---|---|
//! | 1 entry | term u64, leader u64, index u64, entry kind u8 (0 blank, 1 data, 2 membership), payload |
//! | 2 vote | a vote |
//! | 3 committed | a position |
//! | 4 truncate | 01 and the last index to keep (u64), or 00 and a zero u64 to remove all entries |
//! | 5 purge | a position, which is never 00 |
//! | 6 head | a vote, the committed position, the purged position |

use bytes::{BufMut, Bytes};

use crate::codec::{Reader, put_position};
use crate::error::DecodeError;
use crate::types::{EntryKind, LogPosition, NodeId, PAYLOAD_BYTES_MAX};

/// A replica's Raft vote, as stored in the write-ahead log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RaftVote {
    pub(crate) term: u64,
    pub(crate) node: NodeId,
    /// Whether a quorum granted the vote, making `node` the leader.
    pub(crate) committed: bool,
}

/// A log entry. A membership entry's payload is the membership as encoded by `codec`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct WalEntry {
    pub(crate) position: LogPosition,
    pub(crate) kind: EntryKind,
    pub(crate) payload: Bytes,
}

/// One change to the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum WalRecord {
    Entry(WalEntry),
    Vote(RaftVote),
    Committed(Option<LogPosition>),
    /// Removes the entries after this index, or all entries for `None`.
    Truncate(Option<u64>),
    /// Removes all entries up to and including this position.
    Purge(LogPosition),
    /// The current vote, commit position and purge position, which are repeated in the first frame of each segment.
    Head {
        vote: Option<RaftVote>,
        committed: Option<LogPosition>,
        purged: Option<LogPosition>,
    },
}

/// The size of a record's header, in bytes.
pub(crate) const RECORD_HEADER_BYTES: usize = 12;
/// The size of the fixed fields that precede the payload in an entry record's body, in bytes.
const ENTRY_FIXED_BYTES: usize = 25;
/// Maximum length of a record, including its header.
pub(crate) const RECORD_BYTES_MAX: usize = RECORD_HEADER_BYTES + ENTRY_FIXED_BYTES + PAYLOAD_BYTES_MAX;

/// Length of an entry's record, header included.
pub(crate) fn entry_record_bytes(entry: &WalEntry) -> usize {
    RECORD_HEADER_BYTES + ENTRY_FIXED_BYTES + entry.payload.len()
}

impl WalRecord {
    const fn kind(&self) -> u8 {
        match self {
            Self::Entry(_) => 1,
            Self::Vote(_) => 2,
            Self::Committed(_) => 3,
            Self::Truncate(_) => 4,
            Self::Purge(_) => 5,
            Self::Head { .. } => 6,
        }
    }

    /// Returns an upper bound on the encoded length, including the header.
    pub(crate) fn bytes_max(&self) -> usize {
        match self {
            Self::Entry(entry) => entry_record_bytes(entry),
            // The longest other record is `Head`, with a vote and two positions.
            _ => RECORD_HEADER_BYTES + 18 + 25 + 25,
        }
    }

    /// Appends the encoded record to `out`. `seed` is the segment's checksum seed.
    pub(crate) fn encode(&self, seed: u32, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&[self.kind(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        self.put_body(out);
        let body = start + RECORD_HEADER_BYTES;
        // The writer keeps frames, and therefore records, far below 4 GiB.
        let length = u32::try_from(out.len() - body).unwrap_or(u32::MAX);
        out[start + 4..start + 8].copy_from_slice(&length.to_le_bytes());
        let crc = checksum(seed, self.kind(), &out[body..]);
        out[start + 8..body].copy_from_slice(&crc.to_le_bytes());
    }

    fn put_body(&self, out: &mut Vec<u8>) {
        match self {
            Self::Entry(entry) => {
                out.put_u64_le(entry.position.term);
                out.put_u64_le(entry.position.leader.0);
                out.put_u64_le(entry.position.index);
                out.put_u8(kind_code(entry.kind));
                out.put_slice(&entry.payload);
            }
            Self::Vote(vote) => put_vote(out, Some(*vote)),
            Self::Committed(position) => put_position(out, *position),
            Self::Truncate(after) => {
                out.put_u8(after.is_some().into());
                out.put_u64_le(after.unwrap_or_default());
            }
            Self::Purge(upto) => put_position(out, Some(*upto)),
            Self::Head { vote, committed, purged } => {
                put_vote(out, *vote);
                put_position(out, *committed);
                put_position(out, *purged);
            }
        }
    }

    /// Decodes the record at the start of `bytes` and returns it with its length. Payloads are copied so that they do
    /// not keep a whole segment's buffer alive.
    pub(crate) fn decode(seed: u32, bytes: &[u8]) -> Result<(Self, usize), DecodeError> {
        let mut reader = Reader::new("record", bytes);
        let kind = reader.u8()?;
        if reader.take(3)? != [0; 3] {
            return Err(DecodeError::Kind("reserved bytes of a record", kind.into()));
        }
        let length = usize::try_from(reader.u32()?).unwrap_or(usize::MAX);
        let max = RECORD_BYTES_MAX - RECORD_HEADER_BYTES;
        if length > max {
            return Err(DecodeError::TooLarge { what: "record", bytes: length, max });
        }
        let crc = reader.u32()?;
        let body = reader.take(length)?;
        if checksum(seed, kind, body) != crc {
            return Err(DecodeError::Missing("a matching checksum of a record"));
        }
        Ok((Self::decode_body(kind, body)?, RECORD_HEADER_BYTES + length))
    }

    fn decode_body(kind: u8, body: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new("body of a record", body);
        if kind == 1 {
            let position = LogPosition { term: reader.u64()?, leader: NodeId(reader.u64()?), index: reader.u64()? };
            let kind = kind_of(reader.u8()?)?;
            return Ok(Self::Entry(WalEntry { position, kind, payload: Bytes::copy_from_slice(reader.rest()) }));
        }
        let record = match kind {
            2 => Self::Vote(vote(&mut reader)?.ok_or(DecodeError::Missing("vote"))?),
            3 => Self::Committed(reader.position()?),
            4 => {
                let some = reader.flag()?;
                let after = reader.u64()?;
                Self::Truncate(some.then_some(after))
            }
            5 => Self::Purge(reader.position()?.ok_or(DecodeError::Missing("position of a purge"))?),
            6 => Self::Head { vote: vote(&mut reader)?, committed: reader.position()?, purged: reader.position()? },
            other => return Err(DecodeError::Kind("record", other.into())),
        };
        reader.end()?;
        Ok(record)
    }
}

fn checksum(seed: u32, kind: u8, body: &[u8]) -> u32 {
    let length = (body.len() as u64).to_le_bytes();
    crc32c::crc32c_append(crc32c::crc32c_append(crc32c::crc32c_append(seed, &[kind]), &length), body)
}

fn put_vote(out: &mut Vec<u8>, vote: Option<RaftVote>) {
    out.put_u8(vote.is_some().into());
    if let Some(RaftVote { term, node, committed }) = vote {
        out.put_u64_le(term);
        out.put_u64_le(node.0);
        out.put_u8(committed.into());
    }
}

fn vote(reader: &mut Reader<'_>) -> Result<Option<RaftVote>, DecodeError> {
    if !reader.flag()? {
        return Ok(None);
    }
    Ok(Some(RaftVote { term: reader.u64()?, node: NodeId(reader.u64()?), committed: reader.flag()? }))
}

/// Returns the code for an entry kind, used both on disk and on the wire.
pub(crate) const fn kind_code(kind: EntryKind) -> u8 {
    match kind {
        EntryKind::Blank => 0,
        EntryKind::Normal => 1,
        EntryKind::Membership => 2,
    }
}

/// The inverse of [`kind_code`].
pub(crate) fn kind_of(code: u8) -> Result<EntryKind, DecodeError> {
    match code {
        0 => Ok(EntryKind::Blank),
        1 => Ok(EntryKind::Normal),
        2 => Ok(EntryKind::Membership),
        other => Err(DecodeError::Kind("entry", other.into())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wal_record_round_trips_and_every_bit_flip_is_detected() {
        let at = |index| LogPosition { term: 3, leader: NodeId(7), index };
        let vote = RaftVote { term: 3, node: NodeId(7), committed: true };
        let entry = WalEntry { position: at(9), kind: EntryKind::Normal, payload: Bytes::from_static(b"abc") };
        let records = [
            WalRecord::Entry(entry),
            WalRecord::Vote(vote),
            WalRecord::Committed(Some(at(1))),
            WalRecord::Committed(None),
            WalRecord::Truncate(None),
            WalRecord::Truncate(Some(4)),
            WalRecord::Purge(at(2)),
            WalRecord::Head { vote: Some(vote), committed: None, purged: Some(at(2)) },
        ];
        for record in records {
            let mut bytes = Vec::new();
            record.encode(5, &mut bytes);
            assert_eq!(WalRecord::decode(5, &bytes), Ok((record.clone(), bytes.len())));
            assert!(WalRecord::decode(6, &bytes).is_err(), "another salt must not pass");
            for bit in 0..bytes.len() * 8 {
                bytes[bit / 8] ^= 1 << (bit % 8);
                assert!(WalRecord::decode(5, &bytes).is_err(), "{record:?} with bit {bit} flipped");
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
        }
    }
}
