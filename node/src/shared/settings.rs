//! The inputs for starting a core: identity, keys, members, tuning and injected dependencies.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use tamga_consensus::{Dialer, Member};
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::sign::{Signer, public_key};
use tamga_ledger::submission::Submission;
use tamga_platform::blocking::BlockingExecutor;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

/// The settings for starting a node's core (everything behind its listeners).
#[derive(Debug)]
pub struct CoreSetup {
    /// This node's id, as assigned by the genesis record or a governance decision.
    pub node: u32,
    /// The signed genesis record, as the operator configured it.
    pub genesis: Submission,
    /// The folder for all of this node's data. Only one process may use it at a time.
    pub data_dir: PathBuf,
    /// This node's signing keys.
    pub keys: NodeSigners,
    /// The peer listener addresses known to this operator, including this node's own. A genesis node starting with an
    /// empty folder needs the addresses of all other genesis nodes. A node that joins later needs only one.
    pub members: Vec<Member>,
    /// Limits and timeouts.
    pub tuning: Tuning,
    /// The cluster epoch. It is needed by a node that joins a recovered cluster without a ledger of its own. If `None`,
    /// the epoch comes from the genesis record, the ledger or a recovery.
    pub cluster_epoch: Option<u32>,
}

/// A node's secret keys, one per purpose. They are zeroed when dropped.
#[derive(Clone)]
pub struct NodeSecrets {
    /// The key that cosigns checkpoints.
    pub cosigner: SigningKey,
    /// The log key, which signs published checkpoints in the ledger's name.
    pub log: SigningKey,
    /// The key that signs promises and refusals of submissions.
    pub promise: SigningKey,
    /// The key that signs batches of records.
    pub batch: SigningKey,
}

impl NodeSecrets {
    /// Returns the public keys, in the order cosigner, log, promise, batch.
    #[must_use]
    pub fn public(&self) -> [PublicKey; 4] {
        [&self.cosigner, &self.log, &self.promise, &self.batch].map(public_key)
    }
}

/// A handle that signs with one of the node's keys.
pub type NodeSigner = Arc<dyn Signer>;

/// A node's signers, one per purpose. Each is an in-memory key or a hardware device.
#[derive(Clone)]
pub struct NodeSigners {
    /// The key that cosigns checkpoints.
    pub cosigner: NodeSigner,
    /// The log key, which signs published checkpoints in the ledger's name.
    pub log: NodeSigner,
    /// The key that signs promises, refusals and answers to inquiries. At peak load, it signs thousands of times per
    /// second.
    pub promise: NodeSigner,
    /// The key that signs batches of records. It signs at most a few dozen times per second.
    pub batch: NodeSigner,
    /// Additional keys of this node that the organisations have registered or are about to register.
    pub other: OtherKeys,
}

/// A node's upcoming and previous keys. The node uses the ledger to decide which key to sign with, so key files need
/// not be swapped at the exact moment that a governance decision takes effect.
#[derive(Clone, Default)]
pub struct OtherKeys {
    /// Keys that cosign checkpoints whenever a policy in force lists them.
    pub cosigners: Vec<NodeSigner>,
    /// Log keys, which sign checkpoints once a quorum has cosigned them.
    pub logs: Vec<NodeSigner>,
    /// Additional promise keys. Each is used only once the ledger has registered it.
    pub promises: Vec<NodeSigner>,
}

impl std::fmt::Debug for OtherKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OtherKeys(..)")
    }
}

impl NodeSigners {
    /// All cosigner keys, the main one first.
    pub fn cosigners(&self) -> impl Iterator<Item = &NodeSigner> {
        std::iter::once(&self.cosigner).chain(&self.other.cosigners)
    }

    /// All log keys, the main one first.
    pub fn logs(&self) -> impl Iterator<Item = &NodeSigner> {
        std::iter::once(&self.log).chain(&self.other.logs)
    }

    /// Returns the signer for `registered`, which is this node's promise key according to the ledger. If the node does
    /// not have that key, returns its default promise signer.
    #[must_use]
    pub(crate) fn promise_for(&self, registered: Option<PublicKey>) -> &NodeSigner {
        let mut others = self.other.promises.iter();
        others.find(|key| Some(key.public_key()) == registered).unwrap_or(&self.promise)
    }

    /// Returns the public keys, in the order cosigner, log, promise, batch.
    #[must_use]
    pub fn public(&self) -> [PublicKey; 4] {
        [&self.cosigner, &self.log, &self.promise, &self.batch].map(|signer| signer.public_key())
    }
}

impl From<NodeSecrets> for NodeSigners {
    fn from(secrets: NodeSecrets) -> Self {
        let NodeSecrets { cosigner, log, promise, batch } = secrets;
        Self {
            cosigner: Arc::new(cosigner),
            log: Arc::new(log),
            promise: Arc::new(promise),
            batch: Arc::new(batch),
            other: OtherKeys::default(),
        }
    }
}

impl std::fmt::Debug for NodeSigners {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeSigners(..)")
    }
}

impl std::fmt::Debug for NodeSecrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeSecrets(..)")
    }
}

/// The limits and timeouts of a node's core. [`Tuning::default`] suits a national election.
#[derive(Debug, Clone)]
pub struct Tuning {
    /// Whether this node, as leader, updates Raft membership to follow governance decisions. Only single-node tests
    /// disable this.
    pub reconcile: bool,
    /// Whether this node delays cosigning until its peers have reported the latest checkpoint that they have seen with
    /// its signature. Only single-node tests turn this off.
    pub recall: bool,
    /// The time within which a promised record will be covered by a published checkpoint.
    pub promise_deadline: Duration,
    /// How long a submission waits for its verdict by default.
    pub wait_default: Duration,
    /// The upper limit on a submission's wait for its verdict, whatever the caller requests.
    pub wait_max: Duration,
    /// Maximum total size of the records in the outbox.
    pub outbox_bytes_max: u64,
    /// Maximum total size of the records waiting to be sequenced, including those forwarded by peers.
    pub pending_bytes_max: usize,
    /// Maximum number of incoming submissions that the node validates concurrently.
    pub admissions_max: usize,
    /// How long to wait for a forwarded record to be applied to the ledger before forwarding it again.
    pub reforward_after: Duration,
    /// How long the leader may keep adding other records to the ledger while leaving out one that this node has
    /// promised. If it does so for longer, this node blocks it.
    pub starve_after: Duration,
    /// How long this node keeps blocking a leader that has withheld an accepted record.
    pub shun_for: Duration,
    /// How often the node writes a summary of the submissions that it refused, if any, to the ledger.
    pub refusals_every: Duration,
    /// Timeout of one call to a peer.
    pub peer_timeout: Duration,
    /// How often to request missing cosignatures.
    pub cosign_retry: Duration,
    /// The clock skew, in milliseconds, at which the node logs a warning. It is measured against the leader's batch
    /// timestamps.
    pub skew_warn_ms: u64,
    /// The node stops cosigning if its clock differs from the cluster's time by more than this.
    pub skew_withhold_ms: u64,
    /// Raft heartbeat interval, in milliseconds.
    pub heartbeat_ms: u64,
    /// Minimum Raft election timeout, in milliseconds.
    pub election_ms_min: u64,
    /// Maximum Raft election timeout, in milliseconds.
    pub election_ms_max: u64,
    /// Size of a Raft log segment, in bytes.
    pub raft_segment_bytes: u64,
    /// Raft refuses proposals when free disk space falls below this many bytes.
    pub disk_reserve_bytes: u64,
    /// The node saves a snapshot of its state after this many new entries, which bounds the replay at startup.
    pub save_entries: u64,
    /// The number of new Raft log entries that triggers compaction. Only entries that a published checkpoint covers are
    /// removed.
    pub compact_entries: u64,
    /// The Raft log is compacted once it has grown by this many bytes, even if `compact_entries` has not been reached.
    pub compact_bytes: u64,
    /// Maximum number of Raft log entries kept after compaction, so that a node that was briefly offline can catch up
    /// from the log.
    pub log_entries_kept: u64,
    /// Maximum total size of the Raft log entries kept after compaction.
    pub log_bytes_kept: u64,
    /// Submissions are refused when the ledger's disk has fewer free bytes than this. See `shared/disk_space.rs` for
    /// the calculation.
    pub ledger_reserve_bytes: u64,
    /// The software version that this node reports. Override it only to rehearse an upgrade.
    pub software: String,
    /// The SHA-256 of the executable, which the node records in the ledger under rules version 2 or later. If `None`,
    /// nothing is recorded.
    pub executable_sha256: Option<Digest>,
    /// Where the index of the public view (the figures that the site shows) is kept.
    pub index: Index,
    /// Whether to refuse peers that do not authenticate as a specific node. Only tests disable this.
    pub require_peer_identity: bool,
}

/// Where the index of the public view (the figures that the site shows) is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Index {
    /// The index is kept in a sled database next to the ledger.
    Sled,
    /// The index is kept in memory. Simulations use this.
    Memory,
}

impl Default for Tuning {
    fn default() -> Self {
        Self {
            reconcile: true,
            recall: true,
            promise_deadline: Duration::from_secs(60),
            wait_default: Duration::from_secs(2),
            wait_max: Duration::from_secs(30),
            outbox_bytes_max: 64 << 20,
            pending_bytes_max: 64 << 20,
            admissions_max: 4_096,
            reforward_after: Duration::from_secs(2),
            starve_after: Duration::from_secs(20),
            shun_for: Duration::from_secs(12),
            refusals_every: Duration::from_secs(3_600),
            peer_timeout: Duration::from_secs(2),
            cosign_retry: Duration::from_millis(500),
            skew_warn_ms: 5_000,
            skew_withhold_ms: 60_000,
            heartbeat_ms: 300,
            election_ms_min: 1_500,
            election_ms_max: 3_000,
            raft_segment_bytes: 64 << 20,
            disk_reserve_bytes: 256 << 20,
            save_entries: 10_000,
            compact_entries: 10_000,
            compact_bytes: 64 << 20,
            log_entries_kept: 4_096,
            log_bytes_kept: 256 << 20,
            ledger_reserve_bytes: 256 << 20,
            software: env!("CARGO_PKG_VERSION").to_owned(),
            executable_sha256: None,
            index: Index::Sled,
            require_peer_identity: true,
        }
    }
}

/// The injected dependencies of a node's core, which a simulation can replace.
#[derive(Debug, Clone)]
pub struct CoreDeps {
    /// The file system.
    pub disk: Arc<dyn Disk>,
    /// Wall clock.
    pub clock: Arc<dyn Clock>,
    /// The source of randomness.
    pub entropy: Arc<dyn Entropy>,
    /// Runs blocking or CPU-heavy work.
    pub blocking: Arc<dyn BlockingExecutor>,
    /// Opens connections to peers, both for consensus and for this crate's peer service.
    pub dialer: Arc<dyn Dialer>,
}
