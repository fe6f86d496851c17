//! The store's public input and output types.

use std::fmt;
use std::path::PathBuf;

use tamga_proof::tree::{LeafIndex, TreeHead, TreeSize};

/// Maximum size of a confidential body.
pub const CONFIDENTIAL_BYTES_MAX: usize = 256 * 1024;
/// Maximum size of an archived checkpoint, including cosignatures.
pub const NOTE_BYTES_MAX: usize = 64 * 1024;
/// The highest confidentiality class.
pub(crate) const CLASS_MAX: u8 = 15;
/// The default size at which a segment is closed and a new one is started: 64 MiB.
pub const SEGMENT_BYTES: u32 = 64 << 20;
/// The largest configurable segment size. Offsets in the index have 28 bits, and a segment may exceed its limit by one
/// frame.
pub const SEGMENT_BYTES_MAX: u32 = 128 << 20;

/// The position of the Raft log entry that produced a batch of ledger entries. The store only saves and returns it, so
/// that Raft knows where to resume applying.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct LogPosition {
    /// The Raft term of the log entry.
    pub term: u64,
    /// The id of the Raft leader that created the log entry.
    pub leader: u64,
    /// Index in the Raft log (not a leaf index).
    pub index: u64,
}

impl fmt::Display for LogPosition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}-{}-{}", self.term, self.leader, self.index)
    }
}

/// One entry to append.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewEntry<'a> {
    /// The encoded entry, which is hashed into both Merkle trees. At most 65,535 bytes.
    pub entry: &'a [u8],
    /// The entry's confidential body, or empty if it has none. At most [`CONFIDENTIAL_BYTES_MAX`] bytes.
    pub confidential: &'a [u8],
    /// The confidential body's class, from 1 to `CLASS_MAX`, which selects the file that stores it. For example, 1 is
    /// voter data and 3 is holders' shares. It is ignored if there is no body.
    pub class: u8,
}

impl<'a> NewEntry<'a> {
    /// An entry without a confidential body.
    #[must_use]
    pub const fn public(entry: &'a [u8]) -> Self {
        Self { entry, confidential: &[], class: 0 }
    }
}

/// Options for opening a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// A segment that has reached this many bytes is closed before the next append. At most [`SEGMENT_BYTES_MAX`].
    pub segment_bytes: u32,
    /// Whether to verify everything on open, not just the last segment. This checks every frame and recomputes every
    /// tile.
    pub verify_all: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { segment_bytes: SEGMENT_BYTES, verify_all: false }
    }
}

/// A summary of the crash recovery that was performed when the store was opened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recovery {
    /// The last Raft log position whose entries are stored, or `None` for a new ledger. The caller should resume
    /// applying the Raft log from the next position.
    pub position: Option<LogPosition>,
    /// The ledger's size and roots after recovery.
    pub head: TreeHead,
    /// The number of bytes of an unfinished append that were truncated from the last segment.
    pub cut_bytes: u64,
    /// The number of bytes that were truncated from the checkpoint archive because an append had not finished.
    pub cut_checkpoint_bytes: u64,
    /// The number of full tiles, across both trees, that were rewritten because they were missing or incomplete.
    pub tiles_rebuilt: u64,
    /// The number of segment indexes that were rebuilt because they were missing or damaged.
    pub indexes_rebuilt: u64,
}

impl Recovery {
    /// The recovered tree size.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.head.size
    }
}

/// The result of reading an entry's confidential body.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Confidential {
    /// The entry has no confidential body.
    None,
    /// The entry's confidential body is available.
    Kept {
        /// The body's confidentiality class.
        class: u8,
        /// The body's bytes.
        body: Vec<u8>,
    },
    /// The entry had a confidential body, but the bodies of that confidentiality class have been erased.
    Erased {
        /// The body's confidentiality class.
        class: u8,
    },
}

/// One published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ArchivedCheckpoint {
    /// The checkpoint's tree size.
    pub size: TreeSize,
    /// The timestamp that the caller supplied when archiving the checkpoint, in Unix milliseconds.
    pub time_ms: u64,
    /// The signed checkpoint text, with all cosignatures that were known when it was last archived.
    pub note: String,
}

/// Disk usage in bytes, broken down by purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct DiskUsage {
    /// The bytes used by the entry segments, including headers and checksums.
    pub entries: u64,
    /// The bytes used by the tiles of both Merkle trees, including checksums.
    pub tiles: u64,
    /// The bytes used by the index files of closed segments.
    pub index: u64,
    /// The bytes used by confidential bodies, including headers.
    pub confidential: u64,
    /// The size of the checkpoint archive, in bytes.
    pub checkpoints: u64,
}

/// A fault in one of a ledger's files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The affected file.
    pub path: PathBuf,
    /// The byte offset within the file.
    pub offset: u64,
    /// The first affected leaf, if known.
    pub leaf: Option<LeafIndex>,
    /// A human-readable description of the fault.
    pub what: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} at byte {}", self.path.display(), self.offset)?;
        if let Some(leaf) = self.leaf {
            write!(out, " (leaf {leaf})")?;
        }
        write!(out, ": {}", self.what)
    }
}

/// The result of `fsck`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FsckReport {
    /// The ledger's size and roots, recomputed from the entries up to the first damaged one.
    pub head: TreeHead,
    /// The Raft log position of the last intact frame.
    pub position: Option<LogPosition>,
    /// The number of bytes that an unfinished append left after the last entry. These bytes do not count as a fault,
    /// and are truncated the next time the store is opened.
    pub torn_bytes: u64,
    /// Faults, in the order found: entries, confidential bodies, tiles, indexes, checkpoints. At most
    /// [`FAULTS_MAX`] are listed.
    pub faults: Vec<Fault>,
    /// The total number of faults, including those not listed.
    pub faults_total: u64,
}

/// Maximum number of faults listed in a report.
pub const FAULTS_MAX: usize = 1000;

impl FsckReport {
    /// Returns whether no faults were found.
    #[must_use]
    pub const fn is_clean(&self) -> bool {
        self.faults_total == 0
    }
}
