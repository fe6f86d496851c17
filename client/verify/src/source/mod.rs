//! Reads a ledger as static files from any location. The layout is C2SP tlog-tiles, with a second tree alongside.
//!
//! ```text
//! checkpoint                      the latest published checkpoint, a signed note
//! genesis                         entry 0 (on a node: /api/v1/genesis)
//! history                         the organisations' decisions with proofs; absent until the first decision
//! checkpoints/index               all published sizes, ascending, one per line (on a node: /api/v1/checkpoints)
//! checkpoints/<SIZE>              the published checkpoint of that size
//! documents/<DIGEST>              the public files that records name
//! tile/<L>/<N>[.p/<W>]            SHA-256 tiles
//! blake3/tile/<L>/<N>[.p/<W>]     BLAKE3 tiles
//! tile/entries/<N>[.p/<W>]        entry bundles
//! tile/confidential/<N>[.p/<W>]   confidential bodies (empty for entries without one); public after the Voting seal
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `http` | [`HttpSource`]: a node or a mirror |
//! | `agent` | builds every HTTP client |
//! | `proxy` | chooses the proxy that the environment names |
//! | `tls` | decides which certificates are accepted for which requests |
//! | `directory` | [`DirectorySource`]: a local copy |
//! | `drafts` | [`DraftAnswer`]: a draft's sequence number and expected verdict |
//! | `files` | [`LedgerFiles`]: typed reads on top of any source |
//! | `page` | detects web pages that servers return in place of missing files |
//! | `zeros` | detects data that was replaced with zeros |
//! | `archive` | [`Archive`]: every published checkpoint, page by page |
//! | `download` | [`download`]: makes a local copy |
//! | `concurrent` | works on several files at once |
//! | `intact` | checks which files of an earlier download are still valid |
//! | `listed` | finds out which files a copy has, without opening them |
//! | `narrow` | derives the partial tiles of earlier published sizes from the newest ones |
//!
//! Nothing read here is trusted, and every read has a size limit.

#[cfg(feature = "http")]
mod agent;
mod archive;
mod concurrent;
mod directory;
mod download;
mod drafts;
mod files;
#[cfg(feature = "http")]
mod http;
mod intact;
mod listed;
mod narrow;
mod page;
#[cfg(feature = "http")]
mod proxy;
#[cfg(feature = "http")]
mod tls;
mod zeros;

#[cfg(feature = "http")]
pub use agent::strict_agent;
pub(crate) use archive::sizes as archive_sizes;
pub use archive::{Archive, ArchivePage, CheckpointListing};
pub(crate) use concurrent::{map_concurrently, run_concurrently};
pub use directory::DirectorySource;
pub use download::{DownloadError, DownloadSummary, download};
pub(crate) use download::{download_with_base, tile_paths};
pub use drafts::{DraftAnswer, DraftQuestion, Objection};
pub(crate) use files::leaf_hashes;
pub use files::{BundleContents, LedgerFiles, bundle_count};
#[cfg(feature = "http")]
pub use http::HttpSource;
pub(crate) use intact::{bodies_are_erased, bodies_belong, merge_signatures};
pub(crate) use listed::ListedFiles;
pub(crate) use narrow::{remove_partial_tiles, write_partial_tiles};
pub use page::is_page;
#[cfg(feature = "http")]
use proxy::describe_proxy;
#[cfg(feature = "http")]
pub use proxy::find_proxy;
pub(crate) use zeros::{is_zero_filled, looks_zero_filled};

use std::fmt;
use std::sync::Arc;
use tamga_ledger::history::HISTORY_BYTES_MAX;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::NOTE_BYTES_MAX;
use tamga_ledger::tree::{
    BundleError, ENTRIES_PER_BUNDLE, ENTRY_BYTES_MAX, LeafIndex, TILE_BYTES, TileError, TileKind, TilePath, TreeSize,
};

/// The maximum size of the checkpoint archive's index. At 11 bytes per line, this is enough for one checkpoint per
/// second for two weeks.
const ARCHIVE_INDEX_BYTES_MAX: usize = 16 << 20;

/// One of the ledger's two hash trees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tree {
    /// The RFC 6962 tree.
    Sha256,
    /// The keyed BLAKE3 tree.
    Blake3,
}

/// One file of a ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource {
    /// The latest published checkpoint.
    Checkpoint,
    /// The genesis entry.
    Genesis,
    /// The organisations' governance decisions, with their proofs.
    History,
    /// The file that lists the sizes of all published checkpoints, for a ledger that is stored as plain files.
    ArchiveIndex,
    /// The archived checkpoint that covers exactly the given number of entries.
    Archived(TreeSize),
    /// A hash tile.
    Tile(Tree, TilePath),
    /// An entry bundle.
    Entries(TilePath),
    /// The confidential bodies of an entry bundle.
    Confidential(TilePath),
}

impl Resource {
    /// Returns the maximum size of this resource, in bytes.
    #[must_use]
    pub const fn bytes_max(&self) -> usize {
        match self {
            Self::Checkpoint | Self::Archived(_) => NOTE_BYTES_MAX,
            Self::ArchiveIndex => ARCHIVE_INDEX_BYTES_MAX,
            Self::History => HISTORY_BYTES_MAX,
            Self::Genesis => ENTRY_BYTES_MAX,
            Self::Tile(..) => TILE_BYTES,
            Self::Entries(_) | Self::Confidential(_) => ENTRIES_PER_BUNDLE * (ENTRY_BYTES_MAX + 2),
        }
    }

    /// If this resource is a partial tile or bundle, returns the corresponding full one. Otherwise returns the resource
    /// unchanged.
    #[must_use]
    pub fn to_full(self) -> Self {
        match self {
            Self::Checkpoint | Self::Genesis | Self::History | Self::ArchiveIndex | Self::Archived(_) => self,
            Self::Tile(tree, path) => Self::Tile(tree, path.to_full()),
            Self::Entries(path) => Self::Entries(path.to_full()),
            Self::Confidential(path) => Self::Confidential(path.to_full()),
        }
    }
}

/// Formats the resource as its path in a static copy of the ledger.
impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Checkpoint => f.write_str("checkpoint"),
            Self::Genesis => f.write_str("genesis"),
            Self::History => f.write_str("history"),
            Self::ArchiveIndex => f.write_str("checkpoints/index"),
            Self::Archived(size) => write!(f, "checkpoints/{size}"),
            Self::Tile(Tree::Sha256, path) | Self::Entries(path) => write!(f, "{path}"),
            Self::Tile(Tree::Blake3, path) => write!(f, "blake3/{path}"),
            Self::Confidential(path) => {
                debug_assert!(matches!(path.kind(), TileKind::Entries));
                let path = path.to_string();
                write!(f, "tile/confidential/{}", path.strip_prefix("tile/entries/").unwrap_or(&path))
            }
        }
    }
}

/// The result of fetching a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FetchOutcome {
    /// The file's content, which is within the size limit.
    Found(Vec<u8>),
    /// The source does not have the file.
    Absent,
    /// The file is not public at present. Holds the source's explanation.
    Withheld(String),
}

/// One page of a node's list of the records of one kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeafPage {
    /// The leaf indexes of the records on this page.
    pub leaves: Vec<u64>,
    /// The leaf index at which this page of results ends (exclusive).
    pub end: u64,
}

/// A provider of a ledger's files, such as a node, a mirror or a local copy.
pub trait Source: Send + Sync {
    /// Fetches one file.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read or the file is too large.
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError>;

    /// Asks the source for a record's leaf index. Returns `None` if the source has no answer. The index is unverified,
    /// so confirm it with a proof.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read.
    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError>;

    /// Asks the source for the size of the last checkpoint published at or before `time`. The string is passed to the
    /// source unparsed. Returns `None` if the source cannot answer. The answer is not verified.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read.
    fn published_by(&self, time: &str) -> Result<Option<TreeSize>, SourceError> {
        let _ = time;
        Ok(None)
    }

    /// Fetches a page of published checkpoints in ascending order, starting with the first of at least size `from`.
    /// Returns `None` if the source does not support this query. A ledger that is stored as plain files lists its
    /// checkpoints in an index file instead.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read or its answer is malformed.
    fn archive(&self, from: TreeSize) -> Result<Option<CheckpointListing>, SourceError> {
        let _ = from;
        Ok(None)
    }

    /// Lists the records of one kind, starting at leaf `from`. The list is not verified. Returns `None` if the source
    /// has no complete list, as with a copy or a mirror.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read.
    fn leaves_of_kind(&self, kind: Kind, from: u64) -> Result<Option<LeafPage>, SourceError> {
        let _ = (kind, from);
        Ok(None)
    }

    /// Asks for a draft's sequence number and expected verdict. Returns `None` if the source does not support this, as
    /// with a copy or a mirror.
    ///
    /// # Errors
    /// [`SourceError`] if the request fails.
    fn draft(&self, question: &DraftQuestion<'_>) -> Result<Option<DraftAnswer>, SourceError> {
        let _ = question;
        Ok(None)
    }

    /// Fetches a file that a record names. The file is not checked against its digest.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read or the file has more than `bytes_max` bytes.
    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        let _ = (digest, bytes_max);
        Ok(FetchOutcome::Absent)
    }

    /// Returns whether the last file that was requested failed because the node has not published a checkpoint yet.
    fn awaits_first_checkpoint(&self) -> bool {
        false
    }

    /// Gives the source the verified list of nodes, so that it can recognise their TLS certificates.
    fn recognise(&self, nodes: &Nodes) {
        let _ = nodes;
    }

    /// Returns the node id that this source claims, or `None` for a copy or a mirror.
    ///
    /// # Errors
    /// [`SourceError`] if the source cannot be read.
    fn node(&self) -> Result<Option<u32>, SourceError> {
        Ok(None)
    }

    /// Returns the source's display name.
    fn name(&self) -> &str;
}

impl<S: Source + ?Sized> Source for Arc<S> {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        (**self).fetch(resource)
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        (**self).find(record)
    }

    fn published_by(&self, time: &str) -> Result<Option<TreeSize>, SourceError> {
        (**self).published_by(time)
    }

    fn archive(&self, from: TreeSize) -> Result<Option<CheckpointListing>, SourceError> {
        (**self).archive(from)
    }

    fn leaves_of_kind(&self, kind: Kind, from: u64) -> Result<Option<LeafPage>, SourceError> {
        (**self).leaves_of_kind(kind, from)
    }

    fn draft(&self, question: &DraftQuestion<'_>) -> Result<Option<DraftAnswer>, SourceError> {
        (**self).draft(question)
    }

    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        (**self).document(digest, bytes_max)
    }

    fn awaits_first_checkpoint(&self) -> bool {
        (**self).awaits_first_checkpoint()
    }

    fn recognise(&self, nodes: &Nodes) {
        (**self).recognise(nodes);
    }

    fn node(&self) -> Result<Option<u32>, SourceError> {
        (**self).node()
    }

    fn name(&self) -> &str {
        (**self).name()
    }
}

/// An error from reading a source.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("source")]
pub enum SourceError {
    /// The source is unreachable, or an I/O error occurred.
    #[error("{place}: {what}")]
    Unreadable {
        /// The file or address.
        place: String,
        /// The underlying error's message.
        what: String,
    },
    /// The file does not exist.
    #[error("{0} is not there")]
    Missing(String),
    /// The server returned an HTML page or plain text instead of the requested file.
    #[error("{0} returned a web page or text instead of the file: the server does not have the file, or is hiding it")]
    Page(String),
    /// The file exceeds its size limit.
    #[error("{place} exceeds the limit of {max} bytes")]
    TooLarge {
        /// The file or address.
        place: String,
        /// The limit, in bytes.
        max: usize,
    },
    /// The file is not public at present.
    #[error("{place} is not currently public: {what}")]
    Withheld {
        /// The file or address.
        place: String,
        /// The source's explanation.
        what: String,
    },
    /// The content is malformed.
    #[error("{place}: {what}")]
    Malformed {
        /// The file or address.
        place: String,
        /// A description of the problem.
        what: String,
    },
    /// The file is not a valid tile.
    #[error("{place}: {error}")]
    Tile {
        /// The file or address.
        place: String,
        /// The underlying error.
        error: TileError,
    },
    /// The file is not a valid entry bundle.
    #[error("{place}: {error}")]
    Bundle {
        /// The file or address.
        place: String,
        /// The underlying error.
        error: BundleError,
    },
    /// The entry bundle has fewer entries than expected.
    #[error("{place} has {found} entries instead of {due}")]
    BundleShort {
        /// The file or address.
        place: String,
        /// The number of entries found.
        found: usize,
        /// The number of entries expected.
        due: usize,
    },
    /// The bundle has all the expected entries, followed by trailing data.
    #[error("{place} has unsigned data after the expected {due} entries")]
    BundleLong {
        /// The file or address.
        place: String,
        /// The number of entries expected.
        due: usize,
    },
    /// An address that cannot be used.
    #[error("{address:?} is not an http address: {what}")]
    Address {
        /// The address that the user supplied.
        address: String,
        /// The reason why the address is unusable.
        what: String,
    },
    /// Some or all of the file has been replaced with zeros.
    #[error("{0} is damaged: data has been replaced with zeros, as happens after a power cut")]
    ZeroFilled(String),
    /// The server refuses the request, and does not say that the file is withheld.
    #[error("{place}: the server refuses access (status {status}). It may block your address, or lack the file")]
    Forbidden {
        /// The address.
        place: String,
        /// The HTTP status.
        status: u16,
    },
    /// The server redirects the request. Redirects are not followed, because the user chose whom to contact.
    #[error("{place} redirects to {location} (status {status}). If you expect the ledger there, use that address")]
    Moved {
        /// The address.
        place: String,
        /// The HTTP status.
        status: u16,
        /// The address that the server names.
        location: String,
    },
    /// An environment variable names a proxy that cannot be used, so no connection was made.
    #[error("{0} is not the address of a proxy: write http://HOST:PORT or socks5://HOST:PORT, or unset it")]
    Proxy(String),
}

impl SourceError {
    /// Whether the data was retrieved but is invalid, as opposed to being unavailable.
    #[must_use]
    pub(crate) const fn is_malformed(&self) -> bool {
        matches!(
            self,
            Self::TooLarge { .. }
                | Self::Malformed { .. }
                | Self::Tile { .. }
                | Self::Bundle { .. }
                | Self::BundleShort { .. }
                | Self::BundleLong { .. }
                | Self::ZeroFilled(_)
        )
    }

    /// Whether the server answered without the file. Many hosts say this of every path that they do not have.
    const fn may_mean_absence(&self) -> bool {
        matches!(self, Self::Forbidden { .. } | Self::Moved { .. })
    }
}
