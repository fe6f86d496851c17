//! Decides whether a gap between the local clock and a batch's timestamp means that the leader's clock is wrong.
//!
//! - *The batch is ahead of the local clock.* This counts only if the batch is also later than the ledger's time.
//!   Otherwise an earlier leader's clock was ahead: the ledger's time is frozen until real time catches up, and the
//!   current leader is not at fault.
//! - *The batch is behind the local clock.* This counts only if entries are arriving promptly. After a pause, a lost
//!   connection or a full disk they arrive late, and their age says nothing about any clock.
//!
//! A cosignature withheld by mistake is reconsidered, because the leader repeats the last pending checkpoint until it
//! is published.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::roster::members::Members;
use crate::shared::context::Context;
use crate::shared::disk_space::DiskSpaceMonitor;

/// Tracks how long this node has been in uninterrupted contact with the cluster.
#[derive(Debug)]
pub(crate) struct ContactTracker {
    contact: Mutex<ContactPeriod>,
}

/// The current period of uninterrupted contact with the cluster.
#[derive(Debug, Clone, Copy)]
struct ContactPeriod {
    since: Instant,
    /// When contact with the cluster was last checked. A long gap between checks means that the process was suspended.
    checked: Instant,
}

impl ContactTracker {
    pub(super) fn new() -> Self {
        let now = Instant::now();
        Self { contact: Mutex::new(ContactPeriod { since: now, checked: now }) }
    }

    /// Records whether this node is currently in contact with the cluster. A gap of `limit` or more since the previous
    /// check also counts as a loss of contact.
    fn record_check(&self, in_touch: bool, limit: Duration) {
        let mut contact = self.contact.lock();
        let now = Instant::now();
        if !in_touch || now.duration_since(contact.checked) >= limit {
            contact.since = now;
        }
        contact.checked = now;
    }

    /// Returns whether this node has been in continuous contact with the cluster for at least `limit`. If so, an entry
    /// that arrives more than `limit` after its timestamp cannot have been delayed by an outage.
    pub(crate) fn is_steady(&self, limit: Duration) -> bool {
        let contact = *self.contact.lock();
        let now = Instant::now();
        now.duration_since(contact.checked) < limit && now.duration_since(contact.since) >= limit
    }
}

/// Sets the metric for clock skew (the local clock minus the leader's).
#[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
pub(crate) fn record_skew(skew_ms: i64) {
    metrics::gauge!("tamga_clock_skew_seconds").set(skew_ms as f64 / 1_000.0);
}

/// Monitors contact with peers, to distinguish entries that arrive late from entries timestamped by a wrong clock.
#[derive(Debug)]
pub(crate) struct PeerContact {
    pub(crate) context: Arc<Context>,
    pub(crate) members: Arc<Members>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) tracker: ContactTracker,
}

impl PeerContact {
    pub(crate) fn new(context: &Arc<Context>, members: &Arc<Members>, disk_space: &Arc<DiskSpaceMonitor>) -> Self {
        let context = Arc::clone(context);
        let members = Arc::clone(members);
        let disk_space = Arc::clone(disk_space);
        Self { context, members, disk_space, tracker: ContactTracker::new() }
    }

    /// Returns how far this node's clock may differ from the leader's before the node withholds its cosignature.
    fn skew_limit(&self) -> Duration {
        Duration::from_millis(self.context.tuning.skew_withhold_ms)
    }

    /// Returns whether entries are arriving promptly. If they are, an old timestamp indicates a wrong clock, not a
    /// delay.
    pub(crate) fn hears_in_time(&self) -> bool {
        self.tracker.is_steady(self.skew_limit())
    }

    /// Checks whether this node can receive new entries. That requires free disk space and contact with a majority of
    /// the nodes.
    pub(super) fn check_contact(&self) {
        let peers = self.members.peers.ids();
        let heard = peers.iter().filter(|peer| self.members.peer_status.fresh(**peer).is_some()).count();
        // Count this node on both sides.
        let majority = 2 * (heard + 1) > peers.len() + 1;
        let full = self.disk_space.gauge.is_full()
            || self.context.consensus.get().is_some_and(|consensus| consensus.status().disk_full);
        self.tracker.record_check(majority && !full, self.skew_limit());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn contact_is_not_steady_right_after_a_start_a_pause_or_a_disconnection() {
        let tracker = ContactTracker::new();
        let pass = async |seconds: u64, in_touch: bool| {
            for _ in 0..seconds {
                tokio::time::advance(Duration::from_secs(1)).await;
                tracker.record_check(in_touch, LIMIT);
            }
        };
        assert!(!tracker.is_steady(LIMIT), "this node has just started");
        pass(60, true).await;
        assert!(tracker.is_steady(LIMIT));
        // While the process is suspended, no check runs.
        tokio::time::advance(Duration::from_secs(70)).await;
        assert!(!tracker.is_steady(LIMIT), "asked before the first look");
        // The period restarts at the first check.
        pass(60, true).await;
        assert!(!tracker.is_steady(LIMIT));
        pass(1, true).await;
        assert!(tracker.is_steady(LIMIT));
        // The node is disconnected or out of disk space.
        pass(10, false).await;
        pass(30, true).await;
        assert!(!tracker.is_steady(LIMIT));
        pass(30, true).await;
        assert!(tracker.is_steady(LIMIT));
    }
}
