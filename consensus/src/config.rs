//! A replica's settings, with their defaults and validation.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tamga_platform::blocking::BlockingExecutor;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

use crate::application::Observer;
use crate::error::StartError;
use crate::network::Dialer;
use crate::types::{ClusterId, NodeId};

/// The minimum time without a message from the leader before it is presumed lost, however short the heartbeat interval
/// is. A busy machine can pause a process for this long.
const SILENCE_MIN: Duration = Duration::from_secs(1);

/// A replica's settings. Start from [`Config::new`] and override fields as needed.
#[derive(Debug, Clone)]
pub struct Config {
    /// This replica's id.
    pub node: NodeId,
    /// The cluster that this replica belongs to. Messages and files from another cluster are rejected.
    pub cluster: ClusterId,
    /// A folder dedicated to the log. The caller must lock it, so that only one process uses it at a time.
    pub folder: PathBuf,
    /// The interval between a leader's heartbeats, in milliseconds.
    pub heartbeat_ms: u64,
    /// The minimum election timeout, in milliseconds: how long a follower waits for the leader before campaigning.
    pub election_ms_min: u64,
    /// The maximum election timeout, in milliseconds. Each follower picks a random timeout between the minimum and this
    /// value.
    pub election_ms_max: u64,
    /// How long a call to a peer may take without progress, in milliseconds.
    pub rpc_timeout_ms: u64,
    /// How long [`propose`](crate::Consensus::propose) waits before reporting an unknown outcome, in milliseconds.
    pub propose_timeout_ms: u64,
    /// How long [`read_barrier`](crate::Consensus::read_barrier) waits before giving up, in milliseconds.
    pub read_timeout_ms: u64,
    /// The size of a log segment, in bytes. Disk space is preallocated in units of this size.
    pub segment_bytes: u64,
    /// The size of the in-memory cache of recent log entries, in bytes. Followers that lag by a few seconds are served
    /// from the cache, and slower ones from disk. Actual memory use can be about 50% higher, because received entries
    /// keep their network buffers alive.
    pub cache_bytes: usize,
    /// The minimum free disk space, in bytes, excluding preallocated segments. If less is free, proposals are refused.
    /// If less than a quarter of this amount is free, entries from the leader are refused too.
    pub disk_reserve_bytes: u64,
    /// How many entries before the snapshot to keep when compacting, so that a replica that was briefly offline can
    /// catch up without a snapshot.
    pub log_entries_kept: u64,
    /// The maximum total size, in bytes, of the pre-snapshot entries that are kept after compaction. The
    /// `log_entries_kept` limit applies as well. Entries beyond these limits may still remain on disk in the oldest
    /// segment, and are not counted.
    pub log_bytes_kept: u64,
    /// Whether to refuse calls whose connection has no [`PeerIdentity`](crate::PeerIdentity). Only tests disable this.
    pub require_peer_identity: bool,
    /// Whether to refuse to start without a log. Set this for a replica that has had a log before.
    pub log_must_exist: bool,
    /// If set, a replica with a brand-new log ignores its peers until [`take_part`](crate::Consensus::take_part) is
    /// called. This gives the caller time to check that the replica is really new. A replica that has lost its log has
    /// also forgotten its votes and acknowledgements.
    pub apart_while_new: bool,
    /// An optional observer that receives each payload as soon as it is appended to the Raft log.
    pub observer: Option<Arc<dyn Observer>>,
}

impl Config {
    /// Creates the default settings. Log segments are 64 MiB, and the election timeouts are long enough to tolerate a
    /// stalled fsync.
    #[must_use]
    pub fn new(node: NodeId, cluster: ClusterId, folder: impl Into<PathBuf>) -> Self {
        Self {
            node,
            cluster,
            folder: folder.into(),
            heartbeat_ms: 300,
            election_ms_min: 1_500,
            election_ms_max: 3_000,
            rpc_timeout_ms: 2_000,
            propose_timeout_ms: 10_000,
            read_timeout_ms: 5_000,
            segment_bytes: 64 * 1024 * 1024,
            cache_bytes: 16 * 1024 * 1024,
            disk_reserve_bytes: 256 * 1024 * 1024,
            log_entries_kept: 4_096,
            log_bytes_kept: 256 * 1024 * 1024,
            require_peer_identity: true,
            log_must_exist: false,
            apart_while_new: false,
            observer: None,
        }
    }

    /// Converts these settings to an openraft configuration. In the comments below, numbers in parentheses are openraft
    /// issue numbers.
    pub(crate) fn openraft(&self) -> Result<Arc<openraft::Config>, StartError> {
        let config = openraft::Config {
            cluster_name: self.cluster.to_string(),
            heartbeat_interval: self.heartbeat_ms,
            election_timeout_min: self.election_ms_min,
            election_timeout_max: self.election_ms_max,
            // A node that was partitioned must not depose a healthy leader when it returns.
            enable_pre_vote: Some(true),
            // Send entries to followers while the leader's own fsync is still running.
            broadcast_submitted_on_append: Some(true),
            // A restarted leader must not campaign at once and without a pre-vote, which could depose its successor.
            enable_leader_restore: Some(false),
            // A leader without a quorum pauses all its messages, so that another node can be elected (#2080).
            quorum_loss_probe_interval: Some(self.election_ms_max.saturating_mul(2).saturating_add(self.heartbeat_ms)),
            // Messages are mainly limited by size (`APPEND_BYTES_MAX`). This limit is for tiny entries.
            max_payload_entries: 4_096,
            // This only decides when a learner counts as caught up. Entries are sent whenever the log still has them.
            replication_lag_threshold: 1_000,
            // Only `Consensus::compact` builds snapshots and purges the log, because only the caller knows what is
            // durable.
            snapshot_policy: openraft::SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX,
            // Commands queue here while the application is busy. openraft stalls when the queue is full.
            state_machine_channel_size: Some(64 * 1024),
            // A short timeout is enough: a snapshot is only metadata, and the reply does not wait for its installation.
            install_snapshot_timeout: self.rpc_timeout_ms.saturating_mul(4),
            backoff: Some("100ms 200ms 400ms ...1s".to_owned()),
            ..openraft::Config::default()
        };
        let valid = config.validate().map_err(|error| StartError::Config(error.to_string()))?;
        Ok(Arc::new(valid))
    }

    /// Returns how long a replica waits for entries or replies from the leader before presuming that it is lost.
    pub(crate) fn silence_max(&self) -> Duration {
        Duration::from_millis(self.election_ms_min.saturating_mul(2) / 3)
            .max(SILENCE_MIN)
            .max(Duration::from_millis(self.heartbeat_ms.saturating_mul(3)))
    }

    pub(crate) fn check(&self) -> Result<(), StartError> {
        let refuse = |what: &str| Err(StartError::Config(what.to_owned()));
        if self.segment_bytes < 4_096 || self.segment_bytes > 1 << 30 {
            return refuse("segment_bytes must lie between 4 KiB and 1 GiB");
        }
        if self.rpc_timeout_ms == 0 || self.propose_timeout_ms == 0 || self.read_timeout_ms == 0 {
            return refuse("a timeout of 0 would refuse everything");
        }
        if self.folder.as_os_str().is_empty() {
            return refuse("folder is empty");
        }
        Ok(())
    }
}

/// The dependencies injected into a replica, so that a simulation can replace them.
#[derive(Debug, Clone)]
pub struct ConsensusDeps {
    /// The file system that holds the log.
    pub disk: Arc<dyn Disk>,
    /// The wall clock. It is only used in log messages and file headers, never for decisions.
    pub clock: Arc<dyn Clock>,
    /// The source of salts for the log's checksums. Election timeouts use openraft's own randomness.
    pub entropy: Arc<dyn Entropy>,
    /// Runs blocking reads, writes and syncs.
    pub blocking: Arc<dyn BlockingExecutor>,
    /// Opens connections to peers.
    pub dialer: Arc<dyn Dialer>,
}
