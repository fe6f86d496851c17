//! Monitors free disk space, so that the node accepts nothing it cannot store and commits nothing it cannot apply.
//!
//! ```text
//! free ─────────────────────────────────────────────────────────────────────► 0
//!      │ admission stops: "disk-full"   │ consensus takes no entries    │ never reached
//!      reserve + 2·backlog              reserve/2 + 2·backlog           (a failed write is fatal)
//! ```
//!
//! *backlog* is the data that is in this node's Raft log but not yet in its ledger. The thresholds follow from these
//! bounds:
//! - A record of b bytes, including its confidential body, takes at most 1.25·b bytes of entries, bodies and frames,
//!   plus 70 bytes of tiles and indexes. Records are at least 200 bytes, so 2·b covers both (FORMAT §12).
//! - When consensus stops, it may already have accepted 16 messages of 4 MiB. They take twice that in the ledger, 128
//!   MiB, which is half of the default 256 MiB reserve.
//! - Outbox writes between two measurements are counted against the other half.
//!
//! Consensus enforces the log's own reserve (`disk_reserve_bytes`). Both reserves usually apply to the same file
//! system, so the larger one triggers first. Reads are unaffected, and the node resumes automatically once space is
//! freed.
//!
//! Every node must apply whatever is committed, so admission is the only chance to refuse a record. A node with a full
//! disk still votes, or one full disk and one crash would leave three nodes without a leader.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use tamga_platform::blocking::BlockingExt as _;
use tokio::time::{MissedTickBehavior, interval};

use super::context::Context;
use super::ledger::Ledger;
use super::verify::Verifier;

/// How often free space is measured.
const EVERY: Duration = Duration::from_millis(250);
/// Outbox overhead per record: its frame and its share of the segment header.
const OUTBOX_OVERHEAD_BYTES: u64 = 64;

/// The last measurement of free space, and the write budget until the next one.
#[derive(Debug, Default)]
pub(crate) struct SpaceGauge {
    /// Set while submissions are refused for lack of disk space.
    low: AtomicBool,
    /// Set while Raft entries are refused for lack of disk space.
    full: AtomicBool,
    /// The most recently measured free space, in bytes, on the ledger's disk or the outbox's disk, whichever has less.
    free: AtomicU64,
    /// The number of bytes that the outbox may still write until the next measurement of free disk space.
    budget: AtomicI64,
}

impl SpaceGauge {
    /// Deducts a record's size (`bytes`) from the outbox's write budget, and returns whether there is room for the
    /// record.
    pub(crate) fn take(&self, bytes: usize) -> bool {
        let bytes = i64::try_from(bytes as u64 + OUTBOX_OVERHEAD_BYTES).unwrap_or(i64::MAX);
        !self.is_low() && self.budget.fetch_sub(bytes, Ordering::Relaxed) >= bytes
    }

    pub(crate) fn is_low(&self) -> bool {
        self.low.load(Ordering::Relaxed)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.full.load(Ordering::Relaxed)
    }

    pub(crate) fn free(&self) -> u64 {
        self.free.load(Ordering::Relaxed)
    }

    /// Updates the `low` and `full` flags and the write budget from a new measurement of free space.
    fn update(&self, ledger: u64, outbox: u64, backlog: u64, reserve: u64) {
        let due = backlog.saturating_mul(2);
        let above = |flag: &AtomicBool, free: u64, limit: u64| {
            // Hysteresis: once a flag is set, clearing it needs 1/16 more space, so that it does not flap.
            let limit = if flag.load(Ordering::Relaxed) { limit.saturating_add(limit / 16) } else { limit };
            flag.store(free < limit, Ordering::Relaxed);
        };
        let free = ledger.min(outbox);
        self.free.store(free, Ordering::Relaxed);
        above(&self.low, free, reserve.saturating_add(due));
        above(&self.full, ledger, (reserve / 2).saturating_add(due));
        let available = outbox.saturating_sub(reserve / 2);
        self.budget.store(i64::try_from(available).unwrap_or(i64::MAX), Ordering::Relaxed);
    }
}

/// The task that measures free disk space and applies backpressure.
#[derive(Debug)]
pub(crate) struct DiskSpaceMonitor {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) verifier: Arc<Verifier>,
    pub(crate) gauge: SpaceGauge,
}

impl DiskSpaceMonitor {
    /// Returns whether this node is refusing submissions for lack of disk space.
    pub(crate) fn disk_low(&self) -> bool {
        self.gauge.is_low() || self.context.consensus.get().is_some_and(tamga_consensus::Consensus::lacks_room)
    }

    /// Measures free space periodically until the node stops.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut tick = interval(EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                () = self.context.stopped() => return,
            }
            self.measure_space().await;
        }
    }

    /// Measures free space once and pauses or resumes consensus accordingly.
    pub(crate) async fn measure_space(self: &Arc<Self>) {
        let disk = Arc::clone(&self.context.deps.disk);
        let folder = self.context.data_dir.clone();
        let measured = self.context.deps.blocking.run(move || {
            let free = |name: &str| disk.free_bytes(&folder.join(Path::new(name)));
            Ok::<_, std::io::Error>((free("ledger")?, free("outbox")?))
        });
        let (ledger, outbox) = match measured.await {
            Ok(measured) => measured,
            Err(error) => {
                return self.context.fail(&format!("the free space of the data folder cannot be measured: {error}"));
            }
        };
        let was_low = self.gauge.is_low();
        let was_full = self.gauge.is_full();
        self.gauge.update(ledger, outbox, self.backlog_bytes(), self.context.tuning.ledger_reserve_bytes);
        let low = self.gauge.is_low();
        let full = self.gauge.is_full();
        if let Some(consensus) = self.context.consensus.get() {
            consensus.hold_entries(full);
        }
        if (low, full) != (was_low, was_full) {
            let free_mib = self.gauge.free() >> 20;
            match (low, full) {
                (true, true) => {
                    tracing::error!(free_mib, "the disk is full: this node accepts no writes, but still serves reads")
                }
                (true, false) => tracing::warn!(free_mib, "the disk is nearly full: refusing submissions"),
                _ => tracing::info!(free_mib, "the disk has free space again"),
            }
            self.context.announce_now.notify_one();
        }
    }

    /// Returns the number of payload bytes that are in the Raft log but not yet in the ledger. Batches received before
    /// startup are not counted.
    fn backlog_bytes(&self) -> u64 {
        let applied = self.ledger.store.position().map(|position| position.index);
        self.verifier.prepared.backlog_bytes(applied)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn low_disk_space_stops_admission_before_consensus_and_both_resume() {
        let space = SpaceGauge::default();
        let standing = |free, backlog| {
            space.update(free, free, backlog, 256 * MIB);
            (space.is_low(), space.is_full())
        };
        assert_eq!(standing(300 * MIB, 0), (false, false));
        // The backlog counts twice.
        assert_eq!(standing(300 * MIB, 30 * MIB), (true, false));
        assert_eq!(standing(300 * MIB, 0), (false, false));
        assert_eq!(standing(255 * MIB, 0), (true, false));
        assert_eq!(standing(127 * MIB, 0), (true, true));
        assert_eq!(standing(130 * MIB, 0), (true, true), "a little more is not enough");
        assert_eq!(standing(140 * MIB, 0), (true, false));
        assert_eq!(standing(260 * MIB, 0), (true, false));
        assert_eq!(standing(273 * MIB, 0), (false, false));
        assert_eq!(standing(u64::MAX - 1, u64::MAX), (true, true), "nothing overflows");
    }

    #[test]
    fn space_granted_between_measurements_never_exceeds_the_free_space() {
        let space = SpaceGauge::default();
        assert!(!space.take(1), "nothing is taken before the first measurement");
        space.update(100_000, 1_000, 0, 0);
        assert!(space.take(400) && space.take(400));
        assert!(!space.take(400));
        space.update(100_000, 1_000, 0, 0);
        assert!(space.take(400));
    }
}
