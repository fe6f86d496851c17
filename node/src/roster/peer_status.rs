//! The status that each peer last announced ([`announce`](super::announce)).

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::proto::Standing;

/// A peer's status is stale once it is older than this.
const FRESH: Duration = Duration::from_secs(7);

/// The last known status of each peer.
#[derive(Debug, Default)]
pub(crate) struct PeerStatuses {
    /// Each peer's last status and the time at which it arrived. A status comes either in the peer's own announcement
    /// or in its reply to this node's announcement.
    heard: Mutex<BTreeMap<u32, (Instant, Standing)>>,
    /// When each node last called this one to announce itself.
    called: Mutex<BTreeMap<u32, Instant>>,
    /// When this node's leader last replied that it has a quorum.
    quorum_at: Mutex<Option<Instant>>,
}

impl PeerStatuses {
    /// Returns the age and contents of the last status from `node`.
    pub(crate) fn latest(&self, node: u32) -> Option<(Duration, Standing)> {
        self.heard.lock().get(&node).map(|(at, standing)| (at.elapsed(), standing.clone()))
    }

    /// Returns the status that `node` last reported, or `None` if there is no recent report.
    pub(crate) fn fresh(&self, node: u32) -> Option<Standing> {
        self.latest(node).filter(|(age, _)| *age < FRESH).map(|(_, standing)| standing)
    }

    /// Estimates the current time on each node's clock, based on that node's recent status message. Skips nodes for
    /// which `counts` returns false.
    pub(crate) fn clocks(&self, counts: impl Fn(u32) -> bool) -> Vec<u64> {
        let heard = self.heard.lock();
        let is_fresh = |at: &Instant, status: &Standing| at.elapsed() < FRESH && status.clock_ms > 0;
        let fresh = heard.iter().filter(|(node, (at, status))| is_fresh(at, status) && counts(**node));
        let since = |at: &Instant| u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX);
        fresh.map(|(_, (at, status))| status.clock_ms.saturating_add(since(at))).collect()
    }

    /// Whether this node has received a request or a response from `node` within the last `period`.
    pub(crate) fn heard_within(&self, node: u32, period: Duration) -> bool {
        self.heard.lock().get(&node).is_some_and(|(at, _)| at.elapsed() < period)
    }

    /// Whether `node` has called this one within `period`.
    pub(crate) fn called_within(&self, node: u32, period: Duration) -> bool {
        self.called.lock().get(&node).is_some_and(|at| at.elapsed() < period)
    }

    pub(crate) fn record_call(&self, node: u32) {
        self.called.lock().insert(node, Instant::now());
    }

    pub(crate) fn record_quorum(&self) {
        *self.quorum_at.lock() = Some(Instant::now());
    }

    /// Returns when this node's leader last replied that it has a quorum.
    pub(crate) fn quorum_at(&self) -> Option<Instant> {
        *self.quorum_at.lock()
    }

    pub(crate) fn keep(&self, node: u32, standing: Standing) -> Option<Standing> {
        self.heard.lock().insert(node, (Instant::now(), standing)).map(|(_, earlier)| earlier)
    }
}
