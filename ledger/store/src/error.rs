//! Store errors, worded so that an operator can act on them.

use std::io;
use std::path::{Path, PathBuf};

use tamga_proof::tree::{LeafIndex, PositionError, ProofError, TreeSize};

use super::types::Fault;

/// An error from a store operation.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("store")]
pub enum StoreError {
    /// A file system operation failed.
    #[error("cannot {action} {path}: {source}; check the disk and its free space, then start the node again")]
    Io {
        /// The operation, such as "read", "write", "sync" or "open".
        action: &'static str,
        /// The path of the file or folder on which the operation failed.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// Data that was already synced to disk is corrupt. The failed operation modified nothing.
    #[error(
        "damaged: {0}; the node must not serve from this ledger: `tamga-node repair --config FILE` can repair it from \
         its peers"
    )]
    Damaged(Fault),
    /// An earlier write or sync failed, so the state of the disk is unknown until the store is reopened.
    #[error("the ledger no longer accepts writes because an earlier one failed ({first}); restart the node")]
    Poisoned {
        /// A description of the write or sync that failed first.
        first: String,
    },
    /// An entry is too long for the 16-bit length prefix that it has in a tlog-tiles entry bundle.
    #[error("entry {place} of the batch has {length} bytes; at most 65535 fit")]
    EntryTooLong {
        /// The entry's zero-based index in the batch.
        place: usize,
        /// The entry's length in bytes.
        length: usize,
    },
    /// A confidential body is too long or has an invalid class.
    #[error(
        "the confidential body of entry {place} of the batch cannot be stored: class {class} (1 to 15), {length} bytes \
         (at most 262144)"
    )]
    BadConfidential {
        /// The entry's zero-based index in the batch.
        place: usize,
        /// The confidentiality class that the caller supplied.
        class: u8,
        /// The body's length in bytes.
        length: usize,
    },
    /// The batch of entries is too large for one append.
    #[error("a batch of {entries} entries and {bytes} bytes is too large for one append; split it")]
    BatchTooLarge {
        /// The number of entries in the batch.
        entries: usize,
        /// The total size of the batch in bytes, including confidential bodies.
        bytes: usize,
    },
    /// The requested leaf is beyond the end of the ledger.
    #[error("entry {leaf} is not in this ledger of size {size}")]
    NoSuchLeaf {
        /// The requested leaf.
        leaf: u64,
        /// The ledger's size.
        size: TreeSize,
    },
    /// The requested tree size is larger than the ledger.
    #[error("size {asked} is beyond this ledger of size {size}")]
    NoSuchSize {
        /// The requested tree size.
        asked: TreeSize,
        /// The ledger's size.
        size: TreeSize,
    },
    /// The requested Merkle tile or entry bundle does not exist, or has fewer items than requested.
    #[error("tile {index} of level {level} is not {width} wide in this ledger of size {size}")]
    NoSuchTile {
        /// The tile's level in the Merkle tree, or 0 for an entry bundle.
        level: u8,
        /// The tile's index within its level.
        index: u64,
        /// The requested number of hashes or entries in the tile.
        width: usize,
        /// The ledger's size.
        size: TreeSize,
    },
    /// The checkpoint is ahead of the ledger. Its entries must be applied before it is archived.
    #[error("a checkpoint of size {asked} cannot be archived in a ledger of size {size}; apply the entries first")]
    CheckpointAhead {
        /// The checkpoint's size.
        asked: TreeSize,
        /// The ledger's size.
        size: TreeSize,
    },
    /// The signed checkpoint is too large for the archive.
    #[error("a checkpoint note of {0} bytes is too long to be archived; at most 65536")]
    NoteTooLong(usize),
    /// The configured segment size is out of range.
    #[error("segments cannot be {0} bytes long: choose 4096 to 134217728")]
    BadSegmentBytes(u32),
    /// The ledger is full (2⁵³ − 1 entries).
    #[error(transparent)]
    Full(#[from] PositionError),
    /// The requested Merkle proof does not exist.
    #[error(transparent)]
    NoProof(#[from] ProofError),
}

impl StoreError {
    /// Returns a closure that wraps an I/O error, for use with `map_err`.
    pub(super) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { action, path: path.to_owned(), source }
    }

    /// Returns a description of the damage if this error means that a file is corrupt or unreadable. A permission error
    /// does not count as damage.
    #[must_use]
    pub fn damage(&self) -> Option<Fault> {
        match self {
            Self::Damaged(fault) => Some(fault.clone()),
            Self::Io { action: "read", path, source } if source.kind() != io::ErrorKind::PermissionDenied => {
                let what = format!("a part of this file cannot be read: {source}");
                Some(Fault { path: path.clone(), offset: 0, leaf: None, what })
            }
            _ => None,
        }
    }

    /// Creates an error for damage at the given location.
    pub(super) fn damaged(path: &Path, offset: u64, leaf: Option<u64>, what: impl Into<String>) -> Self {
        let leaf = leaf.and_then(|leaf| LeafIndex::new(leaf).ok());
        Self::Damaged(Fault { path: path.to_owned(), offset, leaf, what: what.into() })
    }
}
