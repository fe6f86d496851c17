//! Errors from the write-ahead log.

use std::io;
use std::path::PathBuf;

/// An error from opening, reading or writing the Raft log. Each message names the file and tells the operator what to
/// do.
#[derive(Debug, thiserror::Error)]
pub enum WalError {
    /// A disk operation failed.
    #[error("{doing} {path}: {source}; consensus stops and must be restarted after the disk was checked", path = .path.display())]
    Io {
        /// The operation that failed.
        doing: &'static str,
        /// The file or folder involved.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// Data that had been synced is corrupt or missing.
    #[error(
        "{path} is damaged at byte {offset}: {what}; nothing was changed. This is not a torn write. Check the disk; \
         then `tamga-node repair --config FILE` says whether this node may come back under its id, and repairs it",
        path = .path.display()
    )]
    Damaged {
        /// The path of the damaged file.
        path: PathBuf,
        /// The byte offset of the damage.
        offset: u64,
        /// A description of the damage.
        what: String,
    },
    /// The log is missing, although this node has had one before.
    #[error("{path} holds no log, but this node has had one", path = .path.display())]
    Gone {
        /// The folder that should contain the Raft log.
        path: PathBuf,
    },
    /// The folder belongs to another cluster or node, or to another version of this program.
    #[error("{path}: {what}; nothing was changed. Point this node at its own folder", path = .path.display())]
    Foreign {
        /// The path of the file that belongs to another cluster, node or program version.
        path: PathBuf,
        /// A description of how the file's cluster, node or version differs from the expected one.
        what: String,
    },
}
