//! Read-only access to a replica's log, for simulations. It is never included in production builds.

use std::ops::Range;

use super::Consensus;
use crate::types::{EntryKind, LogPosition, NodeId};

/// A summary of a Raft log entry, without its payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntrySeen {
    /// The entry's position in the Raft log.
    pub position: LogPosition,
    /// The entry's kind.
    pub kind: EntryKind,
    /// The CRC-32C of the entry's payload.
    pub digest: u32,
}

impl Consensus {
    /// Returns a counter that changes whenever the Raft log does: on every append, vote, commit, truncation or purge.
    #[must_use]
    pub fn log_version(&self) -> u64 {
        self.0.wal.with_view(crate::wal::View::version)
    }

    /// Returns the index range of the entries in the Raft log.
    #[must_use]
    pub fn log_range(&self) -> Range<u64> {
        self.0.wal.with_view(crate::wal::View::range)
    }

    /// Position of the entry at `index`, if the log has it.
    #[must_use]
    pub fn log_position(&self, index: u64) -> Option<LogPosition> {
        self.0.wal.with_view(|view| view.position(index))
    }

    /// Returns the position of the last entry that was purged from the Raft log.
    #[must_use]
    pub fn log_purged(&self) -> Option<LogPosition> {
        self.0.wal.with_view(|view| view.purged)
    }

    /// Returns a summary of the entry at `index`, if it is cached in memory. The newest entries always are.
    #[must_use]
    pub fn log_entry(&self, index: u64) -> Option<EntrySeen> {
        self.0.wal.with_view(|view| {
            let entry = view.cached(index)?;
            Some(EntrySeen { position: entry.position, kind: entry.kind, digest: crc32c::crc32c(&entry.payload) })
        })
    }

    /// Returns this replica's Raft vote: the term, the node it voted for, and whether a quorum granted the vote.
    #[must_use]
    pub fn log_ballot(&self) -> Option<(u64, NodeId, bool)> {
        self.0.wal.with_view(|view| view.vote.map(|vote| (vote.term, vote.node, vote.committed)))
    }

    /// Returns the last position that is known to be committed.
    #[must_use]
    pub fn log_committed(&self) -> Option<LogPosition> {
        self.0.wal.with_view(|view| view.committed)
    }
}
