//! Compacts the Raft log by purging what a published checkpoint already covers.
//!
//! Each pending checkpoint has a log position: applying the log up to there produces exactly that ledger. Once the
//! checkpoint is published, its entries are durable in this node's ledger (publishing syncs first), and any node can
//! fetch them from any other with proofs against it ([`catchup`](super::catchup)). The log up to that position can then
//! be purged, with the checkpoint serving as the Raft snapshot. The position itself is synced first, because a repeated
//! pending checkpoint has a later position, in a frame that publishing may not have synced.
//!
//! The position is not stored separately: after a restart it is read from the ledger's frames. A crash at any point can
//! leave the log longer than necessary, but never too short.
//!
//! A snapshot holds no judging state, because state from another node cannot be verified, whereas entries can. It is
//! always at a published checkpoint, because only those are backed by a quorum of organisations.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_consensus::{CompactError, Consensus};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{LogPosition, Store, StoreError};
use tokio::time::{Duration, sleep};

use crate::shared::context::Context;
use crate::shared::ledger::Ledger;

/// Maximum number of pending checkpoints whose log positions are remembered.
const PENDING_MAX: usize = 4_096;
/// The delay between attempts to compact the Raft log while consensus is busy.
const RETRY: Duration = Duration::from_secs(1);

/// A published checkpoint and the Raft log position at which it was created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Snapshot {
    pub(crate) position: LogPosition,
    /// The published checkpoint's signed text.
    pub(crate) note: Bytes,
}

/// Tracks how much of the Raft log may be purged, and which checkpoint replaces the purged entries.
#[derive(Debug, Default)]
pub(crate) struct Compaction {
    inner: Mutex<CompactionState>,
    /// The total size of the Raft log payloads applied since the last compaction, in bytes.
    applied_bytes: AtomicU64,
}

#[derive(Debug, Default)]
struct CompactionState {
    pending_checkpoints: BTreeMap<TreeSize, LogPosition>,
    latest: Option<Snapshot>,
}

impl Compaction {
    /// Creates the compaction tracker. `latest` is the snapshot for the latest published checkpoint found at startup.
    pub(crate) fn new(latest: Option<Snapshot>) -> Self {
        Self {
            inner: Mutex::new(CompactionState { pending_checkpoints: BTreeMap::new(), latest }),
            applied_bytes: AtomicU64::new(0),
        }
    }

    /// Records that the pending checkpoint of this `size` corresponds to `position` in the Raft log.
    pub(crate) fn record_pending(&self, size: TreeSize, position: LogPosition) {
        let mut inner = self.inner.lock();
        inner.pending_checkpoints.insert(size, position);
        while inner.pending_checkpoints.len() > PENDING_MAX {
            inner.pending_checkpoints.pop_first();
        }
    }

    /// Adds `bytes` to the amount of Raft log data applied since the last compaction.
    pub(crate) fn count_applied(&self, bytes: usize) {
        self.applied_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Returns the latest published checkpoint as a Raft snapshot. Log entries up to the snapshot's position can be
    /// purged.
    pub(crate) fn latest(&self) -> Option<Snapshot> {
        self.inner.lock().latest.clone()
    }

    /// Records that the checkpoint of size `size` is published and durable, and forgets smaller pending checkpoints.
    /// Returns the checkpoint's Raft log position, if known.
    pub(crate) fn record_published(&self, size: TreeSize, note: &str) -> Option<LogPosition> {
        let mut inner = self.inner.lock();
        let place = inner.pending_checkpoints.get(&size).copied();
        if let Some(position) = place
            && inner.latest.as_ref().is_none_or(|latest| latest.position.index <= position.index)
        {
            inner.latest = Some(Snapshot { position, note: Bytes::copy_from_slice(note.as_bytes()) });
        }
        inner.pending_checkpoints = inner.pending_checkpoints.split_off(&size);
        place
    }
}

/// The task that purges the Raft log entries that a published checkpoint covers.
#[derive(Debug)]
pub(crate) struct Compactor {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) compaction: Arc<Compaction>,
}

impl Compactor {
    /// Compacts the Raft log after a checkpoint is published, if the log has grown enough. Runs until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut published = self.ledger.published.subscribe();
        let mut compacted = 0;
        loop {
            let latest = published.borrow_and_update().clone();
            if let Some(latest) = latest {
                self.compaction.record_published(latest.checkpoint.size, &latest.note);
                if let Some(index) = self.due(compacted)
                    && self.compact_up_to(&consensus, index).await
                {
                    compacted = index;
                }
            }
            tokio::select! {
                changed = published.changed() => if changed.is_err() { return },
                () = self.context.stopped() => return,
            }
        }
    }

    /// Returns the Raft log index to compact up to, or `None` if the log has not grown enough since the last
    /// compaction.
    fn due(&self, compacted: u64) -> Option<u64> {
        let index = self.compaction.latest()?.position.index;
        let entries = index.checked_sub(compacted)?;
        let bytes = self.compaction.applied_bytes.load(Ordering::Relaxed);
        let enough = entries >= self.context.tuning.compact_entries || bytes >= self.context.tuning.compact_bytes;
        (enough && entries > 0).then_some(index)
    }

    async fn compact_up_to(&self, consensus: &Consensus, index: u64) -> bool {
        loop {
            let store = Arc::clone(&self.ledger.store);
            let compacted = match self.context.deps.blocking.run(move || sync_up_to(&store, index)).await {
                Ok(true) => consensus.compact(index).await,
                Ok(false) => Err(CompactError::Busy("the ledger has yet to come there".to_owned())),
                Err(error) => {
                    self.context.fail(&error.to_string());
                    return false;
                }
            };
            match compacted {
                Ok(compacted) => {
                    self.compaction.applied_bytes.store(0, Ordering::Relaxed);
                    metrics::counter!("tamga_raft_compactions_total").increment(1);
                    metrics::gauge!("tamga_raft_snapshot_index").set(index as f64);
                    tracing::debug!(index, ?compacted, "compacted the log");
                    return true;
                }
                Err(CompactError::NothingToSnapshot) => return false,
                Err(CompactError::Busy(why)) => tracing::debug!(index, why, "the log is compacted later"),
                Err(CompactError::Fatal(fatal)) => {
                    self.context.fail(fatal.what());
                    return false;
                }
            }
            tokio::select! {
                () = sleep(RETRY) => {}
                () = self.context.stopped() => return false,
            }
        }
    }
}

/// Syncs the ledger to disk up to Raft log index `index`. Returns false if the ledger has not reached that index yet.
pub(super) fn sync_up_to(store: &Store, index: u64) -> Result<bool, StoreError> {
    if store.position().is_none_or(|position| position.index < index) {
        return Ok(false);
    }
    store.sync().map(|()| true)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tamga_platform::disk::MemDisk;
    use tamga_store::{NewEntry, Options};

    use super::*;

    /// The Raft log may only be purged up to a position that the ledger has synced. This holds even for a batch that
    /// adds no entries because it only repeats the pending checkpoint: its empty frame must be synced too.
    #[test]
    fn log_is_purged_only_up_to_the_position_that_the_ledger_has_synced() {
        let disk = MemDisk::default();
        let open = || Store::open(Arc::new(disk.clone()), Path::new("/ledger"), Options::default()).unwrap().0;
        let store = open();
        let at = |index| LogPosition { term: 1, leader: 1, index };
        store.append(at(4), &[NewEntry::public(b"entry")]).unwrap();
        store.sync().unwrap();
        assert!(!sync_up_to(&store, 5).unwrap(), "its frame is still to come");
        store.append(at(5), &[]).unwrap();
        assert!(sync_up_to(&store, 5).unwrap());
        disk.power_loss();
        assert_eq!(open().position(), Some(at(5)));
    }
}
