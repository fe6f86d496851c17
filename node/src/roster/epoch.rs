//! Cluster epochs. If so many nodes are lost or in conflict that no majority can continue, the organisations decide
//! that some nodes restart from the last published size (docs/design/nodes.md).
//!
//! 1. The organisations sign the decision outside the cluster.
//! 2. `tamga-node recover` runs on each remaining node. It truncates the ledger to `size`, starts a new log after the
//!    epoch's position, and stores the decision in `data_dir/cluster-epoch`.
//! 3. The first leader proposes the decision on its own, and it becomes leaf `size`.
//!
//! Nothing else is sequenced until the decision is in the ledger. Batches are signed for the current epoch. Each epoch
//! has its own Raft cluster id, so nodes of different epochs never accept each other's entries.

use std::io;
use std::path::Path;

use bytes::Bytes;
use tamga_consensus::ClusterId;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{Content, Governance, Kind};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::tree::{Hash, Roots};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_store::LogPosition;

use super::SignedDecision;
use crate::shared::answer::CoreError;

/// The file in the data folder that holds the organisations' decision to start this node's cluster epoch.
pub(crate) const EPOCH_FILE: &str = "cluster-epoch";
/// The key derivation context string used to compute the cluster id of each epoch after the first.
const CLUSTER_CONTEXT: &str = "tamga 2025 cluster id of an epoch v1";

/// An unverified decision to start a new cluster epoch, which restarts the cluster from a published checkpoint.
/// [`NewEpoch::check`] verifies its signatures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NewEpoch {
    /// The number of the epoch.
    pub(crate) number: u32,
    /// The size of the published checkpoint from which the new epoch continues.
    pub(crate) size: u64,
    /// The SHA-256 and BLAKE3 roots of the checkpoint from which the new epoch continues.
    pub(crate) roots: Roots,
    /// The nodes that continue as Raft voters.
    pub(crate) voters: Vec<u32>,
    /// The nodes that continue as Raft learners.
    pub(crate) learners: Vec<u32>,
    /// The record's id.
    pub(crate) id: RecordId,
    /// The encoded, signed record.
    pub(crate) bytes: Bytes,
}

/// Why a record is not a valid decision to start a new cluster epoch.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("cluster_epoch")]
pub(crate) enum NotAnEpoch {
    #[error("it is not a signed record")]
    Unreadable,
    #[error("the record belongs to another election")]
    OtherElection,
    #[error("the record is not a decision about a cluster epoch")]
    OtherRecord,
    #[error(
        "the organisations that signed it do not satisfy the trust policy in force, or a signature does not verify"
    )]
    NotSigned,
}

impl NewEpoch {
    pub(crate) fn from_bytes(bytes: &[u8], trust: &Trust) -> Result<Self, NotAnEpoch> {
        let submission = Submission::from_bytes(bytes).map_err(|_| NotAnEpoch::Unreadable)?;
        let record = submission.signed.parse().map_err(|_| NotAnEpoch::Unreadable)?;
        if record.election != *trust.election_id() {
            return Err(NotAnEpoch::OtherElection);
        }
        if !record.is_kind(Kind::Governance) {
            return Err(NotAnEpoch::OtherRecord);
        }
        match Content::decode_as::<Governance>(&record) {
            Ok(Governance::ClusterEpoch { number, size, sha256, blake3, voters, learners }) => {
                let hash = |digest: Digest| Hash::new(digest.0);
                Ok(Self {
                    number,
                    size,
                    roots: Roots { sha256: hash(sha256), blake3: hash(blake3) },
                    voters,
                    learners,
                    id: submission.signed.id(),
                    bytes: Bytes::copy_from_slice(bytes),
                })
            }
            _ => Err(NotAnEpoch::OtherRecord),
        }
    }

    /// Checks that the organisations signed the decision, using the keys and the trust policy in `trust`.
    pub(crate) fn check(&self, trust: &Trust) -> Result<(), NotAnEpoch> {
        SignedDecision::verify(&self.bytes, trust).map(drop).ok_or(NotAnEpoch::NotSigned)
    }

    /// Reads the decision to start a new epoch from a node's data folder. Returns `None` if the cluster was never
    /// recovered.
    pub(crate) fn read(disk: &dyn Disk, data_dir: &Path, trust: &Trust) -> Result<Option<Self>, CoreError> {
        let path = data_dir.join(EPOCH_FILE);
        let bytes = match disk.read(&path, SUBMISSION_BYTES_MAX as u64) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(CoreError::Io { action: "read", path, source }),
        };
        match Self::from_bytes(&bytes, trust) {
            Ok(epoch) => Ok(Some(epoch)),
            Err(why) => {
                let what = format!("{why}: put the organisations' decision there again, byte for byte");
                Err(CoreError::Damaged { path, what })
            }
        }
    }
}

/// Returns the position that precedes the first Raft log entry of cluster epoch `number`. It is higher than any
/// position that an earlier epoch can reach. It depends only on `number`, so all nodes agree on it.
pub(crate) const fn begins_behind(number: u32) -> LogPosition {
    LogPosition { term: (number as u64) << 32, leader: 0, index: (number as u64) << 40 }
}

/// Returns an epoch's Raft cluster id: the election id for the genesis epoch, and a derived id for each later one.
pub(crate) fn cluster_id(trust: &Trust, number: u32) -> ClusterId {
    if number <= trust.election().cluster_epoch {
        return ClusterId(trust.election_id().0);
    }
    let mut hasher = blake3::Hasher::new_derive_key(CLUSTER_CONTEXT);
    hasher.update(&trust.election_id().0);
    hasher.update(&number.to_le_bytes());
    ClusterId(*hasher.finalize().as_bytes())
}

/// The cluster epoch that this node takes part in. Each recovery starts a new one.
#[derive(Debug)]
pub(crate) struct Epoch {
    number: u32,
    /// The governance decision that starts this epoch. It must be the epoch's first ledger entry.
    decision: Option<(RecordId, Bytes)>,
}

impl Epoch {
    /// Determines the current cluster epoch from three sources: the ledger, a restart decision saved on this node
    /// (`kept`), and the configuration (`stated`). The configured value is for a new node that has no ledger yet.
    pub(crate) fn choose(ledger: &Nodes, first: u32, kept: Option<NewEpoch>, stated: Option<u32>) -> Self {
        let known = if ledger.is_empty() { first } else { ledger.cluster_epoch() };
        let kept = kept.filter(|kept| kept.number > known);
        let number = kept.as_ref().map_or(known, |kept| kept.number).max(stated.unwrap_or(0));
        Self { number, decision: kept.map(|kept| (kept.id, kept.bytes)) }
    }

    pub(crate) const fn number(&self) -> u32 {
        self.number
    }

    /// Returns the decision that starts this cluster epoch, or `None` if the ledger already contains that decision. It
    /// must enter the ledger before any other record in this epoch.
    pub(crate) fn due(&self, ledger: &Nodes) -> Option<(RecordId, Bytes)> {
        self.decision.clone().filter(|_| ledger.cluster_epoch() < self.number)
    }

    /// Returns whether this cluster epoch is later than the one that the ledger has reached.
    pub(crate) fn is_ahead_of(&self, ledger: &Nodes) -> bool {
        ledger.cluster_epoch() < self.number
    }
}
