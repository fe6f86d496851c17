//! The types that a core returns: answers to submissions, published checkpoints, status and errors.

use std::path::PathBuf;

use serde::Serialize;
use tamga_ledger::inquiry::InquiryError;
use tamga_ledger::kinds::NodeRole;
use tamga_ledger::store::StoreError;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_ledger::trust::TrustError;

pub use tamga_site::{Cosigner, Published};

use super::damage::LedgerDamage;
use super::supervisor::FailedTask;

/// The answer to a submission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// A signed promise, pending or with the verdict.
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
    /// This node cannot accept submissions now. This says nothing about the record itself.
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
    /// Its name in the trust policy.
    pub organisation: String,
    /// The time of the first pending checkpoint that it has not signed, ms UTC.
    pub since_ms: u64,
}

/// Why there is no receipt (yet).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReceiptError {
    /// No published checkpoint covers the leaf yet.
    #[error("leaf {leaf} is not covered by a published checkpoint yet (the latest has size {published}); ask again")]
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

/// Why a read that must be linearizable is not possible now.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no linearizable read is possible now: {0}; retrying is safe")]
pub struct BarrierError(pub String);

/// Why an inquiry is not answered.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InquiryFailed {
    /// The inquiry was refused, for example because its key is not authorised.
    #[error(transparent)]
    Refused(#[from] InquiryError),
    /// No linearizable answer is possible now.
    #[error(transparent)]
    Unavailable(BarrierError),
}

/// Why a core did not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CoreError {
    /// The configuration contradicts the genesis record.
    #[error("configuration: {0}")]
    Setup(String),
    /// The genesis record is not a valid one.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// The node has participated before and has lost its votes and acknowledgements.
    #[error(
        "node {node} has lived before: {what}. It must not take part under this id again: the organisations replace it by a \
         node with a new id (docs/OPERATIONS.md, \"A disk is lost\")"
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
        /// The loss and the remedy.
        what: String,
    },
    /// The ledger's files could not be read or written.
    #[error("ledger: {0}")]
    Store(#[from] StoreError),
    /// A stored entry differs from the result of judging it again.
    #[error(
        "ledger entry {leaf}: {what}; the ledger in this folder is not the one this node judged: \
         `tamga-node repair --config FILE` compares it with what is published"
    )]
    Replay {
        /// The entry's leaf index.
        leaf: LeafIndex,
        /// A description of the difference.
        what: String,
    },
    /// An interrupted catch-up could not be finished.
    #[error("catching up with the other nodes: {0}")]
    CatchUp(String),
    /// Consensus failed to start.
    #[error("consensus: {0}")]
    Consensus(String),
}

/// A node's status, for operators.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeStatus {
    /// This node's id.
    pub node: u32,
    /// `leader`, `follower`, `candidate`, `learner`, `stopped`.
    pub role: &'static str,
    /// Raft term.
    pub term: u64,
    /// The leader's node id, if one is known and has recently shown that it has a quorum.
    pub leader: Option<u32>,
    /// Entries in the ledger of this node.
    pub applied_size: u64,
    /// Size of the latest published checkpoint; 0 for none.
    pub published_size: u64,
    /// Size of the latest pending checkpoint; 0 for none.
    pub cut_size: u64,
    /// Raft log entries known to be committed and not applied here.
    pub apply_lag: u64,
    /// The index up to which the Raft log has been purged, or 0 if it was never compacted.
    pub log_purged: u64,
    /// The Raft index of the published checkpoint that replaces the purged entries, or 0 for none.
    pub snapshot_index: u64,
    /// Entries that had to be judged again at the start.
    pub replayed_entries: u64,
    /// Records in the outbox.
    pub outbox_records: u64,
    /// The total size of the records in the outbox, in bytes.
    pub outbox_bytes: u64,
    /// Age of the oldest record in the outbox, ms.
    pub outbox_oldest_ms: u64,
    /// How long this node's oldest record has waited under the current leader, in ms, or 0 if the wait is still normal.
    pub starved_ms: u64,
    /// The leader that this node is blocking for holding that record back.
    pub shunned: Option<u32>,
    /// This node's clock minus the sequenced time at the last live batch, in ms.
    pub clock_skew_ms: i64,
    /// This node's clock minus the cluster's time, in ms. A node that is too far off does not lead.
    pub clock_off_ms: i64,
    /// `signing`, `withholding: …`, `stopped: …`.
    pub cosigner: String,
    /// Highest size this node's key has signed.
    pub cosigned_size: u64,
    /// The organisations that have not signed the newest pending checkpoint. Just after one is created, this briefly
    /// lists all of them.
    pub missing_cosigners: Vec<MissingCosigner>,
    /// Whether this node is still catching up.
    pub catching_up: bool,
    /// Whether a quorum has computed different roots from this node.
    pub diverged: bool,
    /// Whether a disk is nearly full. Submissions are then refused, but reads continue.
    pub disk_low: bool,
    /// Whether a disk is so full that this node also refuses entries from the leader.
    pub disk_full: bool,
    /// Bytes free for the ledger and the outbox, as last measured.
    pub disk_free_bytes: u64,
    /// Whether a planned shutdown is in progress.
    pub leaving: bool,
    /// The organisations have removed this node.
    pub removed: bool,
    /// Nodes that the organisations have removed but that are still Raft voters. Their operators should keep them
    /// running until they disappear from this list.
    pub removed_voters: Vec<u32>,
    /// The condition that a new node is waiting for before it participates, or `None` once it does.
    pub unborn: Option<String>,
    /// The software version of this node.
    pub software: String,
    /// Highest version of the judging rules that this software has.
    pub rules_version: u32,
    /// All nodes that are in force, this one included.
    pub nodes: Vec<NodeLine>,
    /// Why this node must stop, if it must.
    pub fatal: Option<String>,
    /// The damage that a read has found in this node's ledger. Until it is repaired, the node does not lead, cosign or
    /// accept records.
    pub damaged: Option<LedgerDamage>,
    /// The number of submissions waiting for their verdict.
    pub waiting: u64,
    /// Whether the roll is still unsealed although the first polling station opens within 48 hours, or should already
    /// have opened.
    pub roll_not_sealed: bool,
    /// The non-essential tasks that have failed since startup. They restart automatically.
    pub failed_tasks: Vec<FailedTask>,
}

impl NodeStatus {
    /// Whether this node has caught up, is in contact with a leader, and has sound storage with free space.
    ///
    /// A hung disk does not show in the status. [`Core::is_ready`](super::Core::is_ready) covers that too.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.leader.is_some()
            && !self.catching_up
            && !self.diverged
            && !self.disk_low
            && !self.disk_full
            && !self.leaving
            && !self.removed
            && self.unborn.is_none()
            && self.fatal.is_none()
            && self.damaged.is_none()
    }
}

/// One node in a [`NodeStatus`], as seen by the reporting node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeLine {
    /// The node's id.
    pub id: u32,
    /// Its organisation.
    pub organisation: String,
    /// The role that the organisations assigned: `voter` or `learner`.
    pub decided: NodeRole,
    /// Its role in the Raft membership, or `none` until the leader has added it.
    pub member: &'static str,
    /// Where it is reached, if that is known.
    pub address: Option<String>,
    /// The software version that it last announced.
    pub software: Option<String>,
    /// Highest version of the judging rules that its software has.
    pub rules_version: Option<u32>,
    /// The number of entries that it had applied at its last announcement.
    pub applied_size: Option<u64>,
    /// The time since its last announcement, in ms.
    pub heard_ms: Option<u64>,
}
