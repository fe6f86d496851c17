//! The types that a core returns: answers to submissions, published checkpoints and errors.

use std::path::PathBuf;

use serde::Serialize;
use tamga_ledger::inquiry::InquiryError;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_ledger::trust::TrustError;
use tamga_store::StoreError;

pub use tamga_site::{Cosigner, PublishedState};

/// The answer to a submission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// A signed promise, which either says "pending" or gives the verdict.
    Promise(Vec<u8>),
    /// The submission was refused and will not enter the ledger.
    Refusal {
        /// The signed refusal.
        signed: Vec<u8>,
        /// A machine-readable code for the reason.
        code: String,
        /// A message that tells the author what to do.
        text: String,
    },
    /// This node cannot currently accept submissions. The record itself may well be valid.
    Unavailable {
        /// A machine-readable reason: `disk-full`, `catching-up`, `stopping`, `removed`, `damaged`, `busy`, `failed` or
        /// `stalled`.
        code: &'static str,
        /// A message that tells the caller what to do.
        text: String,
        /// How long to wait before retrying this node, in ms, or 0 if a retry is pointless.
        retry_after_ms: u32,
    },
}

/// An organisation that has not signed the newest pending checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MissingCosigner {
    /// The organisation's name in the trust policy.
    pub organisation: String,
    /// The time of the first pending checkpoint that the organisation has not signed, in ms since the Unix epoch.
    pub since_ms: u64,
}

/// The reason why a receipt cannot be provided, either for now or at all.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("node_receipt")]
pub enum ReceiptError {
    /// No published checkpoint covers the leaf yet.
    #[error("entry {leaf} is not covered by a published checkpoint yet (the latest has size {published}); try again")]
    NotYet {
        /// The requested leaf.
        leaf: LeafIndex,
        /// The size of the latest published checkpoint.
        published: TreeSize,
    },
    /// The ledger could not be read.
    #[error("this node cannot read its ledger; ask another node")]
    Store(#[source] StoreError),
    /// The node is shutting down.
    #[error("this node is shutting down; ask another node")]
    Stopping,
}

/// The error returned when a linearizable read is not currently possible.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("barrier")]
#[error("no linearizable read is possible now: {0}; retrying is safe")]
pub struct BarrierError(pub String);

/// Why the node did not answer a signed inquiry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InquiryFailed {
    /// The inquiry was refused, for example because its key is not authorised.
    #[error(transparent)]
    Refused(#[from] InquiryError),
    /// No linearizable answer is possible now.
    #[error(transparent)]
    Unavailable(BarrierError),
}

/// Why a node's core failed to start.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("core")]
pub enum CoreError {
    /// The configuration contradicts the genesis record.
    #[error("configuration: {0}")]
    Setup(String),
    /// The genesis record is invalid.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// This node id has taken part in the cluster before, but the data folder no longer records the Raft votes that it
    /// cast or the entries that it acknowledged.
    #[error(
        "node {node} has run before: {what}. It must not take part under this id again: the organisations must replace \
         it with a node with a new id (docs/guides/operations.md, \"A disk is lost\")"
    )]
    LivedBefore {
        /// The node's id.
        node: u32,
        /// A description of what was lost.
        what: String,
    },
    /// Another process uses the folder.
    #[error("{0} is in use by another process; two nodes must never share a folder")]
    Locked(PathBuf),
    /// A file operation failed.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The operation that was attempted.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: std::io::Error,
    },
    /// One of this node's files is corrupt.
    #[error("{path} is damaged: {what}")]
    Damaged {
        /// The path of the file.
        path: PathBuf,
        /// The problem and how to fix it.
        what: String,
    },
    /// A file that only this node could have written is unreadable, so the node must be replaced.
    #[error("{path} is damaged: {what}")]
    Irreparable {
        /// The file.
        path: PathBuf,
        /// A description of what was lost and how to recover.
        what: String,
    },
    /// The ledger's files could not be read or written.
    #[error("ledger: {0}")]
    Store(#[from] StoreError),
    /// A stored entry differs from the result of judging it again.
    #[error(
        "ledger entry {leaf}: {what}; the ledger in this folder is not the one this node validated: `tamga-node repair \
         --config FILE` compares it with what is published"
    )]
    Replay {
        /// The entry's leaf index.
        leaf: LeafIndex,
        /// A description of how the stored entry differs from the result of judging it again.
        what: String,
    },
    /// This node could not complete an interrupted catch-up.
    #[error("catching up with the other nodes: {0}")]
    CatchUp(String),
    /// Consensus failed to start.
    #[error("consensus: {0}")]
    Consensus(String),
}
