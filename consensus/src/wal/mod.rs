//! The write-ahead log: one ordered, append-only stream of entries, votes, commit marks, truncations and purges.
//!
//! # Why a custom log
//! openraft requires votes and entries to reach the disk in the order they were submitted, including relative to each
//! other. A single stream provides that for free, whereas a general key-value store needs a sync for every step. We
//! compared the two published stream-based logs with our own:
//! - `raft-log` 0.4.6 waits a fixed time to batch writes. It reached 690 entries/s with one client and 38,000/s with 64
//!   clients, and took 4 s to reopen.
//! - `raft-engine` 0.4.2 reached 7,300/s and 221,000/s, but has had no release since 2024.
//! - A custom flat log in zero-filled, preallocated files reached 7,400/s and 372,000/s.
//!
//! Neither crate accepts an injected file system, so neither can be tested on a simulated disk with torn sectors and
//! failing syncs. Neither distinguishes a torn tail from corruption. The cost is maintaining this module, which knows
//! nothing about openraft and is tested with a tail torn at every byte.
//!
//! # Files
//! Segments are named `<folder>/<sequence, 16 hex digits>.wal` and numbered consecutively from 1. Each is preallocated
//! with zeros, so that a sync has no metadata to write. `spare-….wal` is the next segment being prepared, or a purged
//! one being recycled. `reserve-….wal` is kept for when the disk is full (`segment_pool`). All integers are
//! little-endian.
//!
//! ```text
//! segment  header (512 B): "TAMGAWAL" version cluster node sequence first-frame salt created-ms crc    segment.rs
//!          "FOLLOWED" crc, at byte 256, once the next segment exists: detects a lost newest segment
//!          frame, frame, …, zeros to the end
//! frame    magic  length  number  crc of body  crc of header | records | zeros | 0xA5   (8-byte aligned)  frame.rs
//! record   kind  length  crc | body                                                                     record.rs
//! ```
//!
//! A frame is one group commit, and **a frame is only written after the previous one has been synced**. Checksums are
//! CRC-32C, seeded with the segment's random salt, its sequence number and (for a frame) the offset, so a misdirected
//! or forged frame fails the check. The first frame of each segment repeats the vote, the commit mark and the purge
//! mark, so that older segments can be deleted.
//!
//! # Crash recovery
//! | crash point | left on disk | action on opening |
//! |---|---|---|
//! | while writing a frame, or before its sync | any subset of its sectors | discard: it was not acknowledged |
//! | after the sync, before the reply | the whole frame | keep: it may have been acknowledged elsewhere |
//! | process crash before the sync | the frame, in the page cache | keep, and sync it before relying on it |
//! | while preparing or recycling a segment | `spare-….wal` | remove |
//! | while turning the reserve into a segment | `reserve-….wal` with a header | zero and keep |
//! | after naming a segment, before its first frame | an empty segment | use it |
//! | partway through a purge | a few extra segments | leave for the next purge |
//! | partway through a rewrite, which erases purged entries | old segments, and perhaps the copy | keep both |
//!
//! An invalid frame is only discarded if it is the last data in the last segment **and** looks like an unfinished write
//! over zeros, meaning that its end or one of its 512-byte sectors is still zero. Anything else is corruption and stops
//! the node: an invalid frame followed by a valid one, a gap in the numbering, or a last frame that is complete but
//! wrong. One case is ambiguous: corruption in a last frame that happens to contain a sector of zeros. That frame is
//! discarded, and Raft restores its entries from other replicas.
//!
//! The design assumes that sector writes are atomic and that data is durable once a sync returns.
//!
//! Opening reads and verifies the whole log, so every start is also a scrub. The cost is proportional to the log's
//! length, which compaction bounds. Entries covered by the snapshot are purged, except for a tail kept for followers
//! that were briefly offline and the rest of the segment in which that tail starts. The tail is limited by
//! `Config::log_entries_kept` (4,096 by default) and `Config::log_bytes_kept` (256 MiB by default).

mod bootstrap;
mod error;
mod frame;
mod log;
mod record;
mod recovery;
pub(crate) mod repair;
mod segment;
mod segment_pool;
mod view;
mod writer;

#[cfg(test)]
mod tests;

pub(crate) use bootstrap::begin_log_behind;
pub use error::WalError;
pub(crate) use log::{Settings, Wal, WalDeps};
pub(crate) use record::{RaftVote, WalEntry, kind_code, kind_of};
pub(crate) use segment_pool::DiskSpace;
pub(crate) use view::View;
