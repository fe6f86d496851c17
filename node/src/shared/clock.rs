//! Estimates the cluster's time from the clocks of all nodes, and handles a local clock that disagrees with it.
//!
//! ```text
//! each node's clock, sent with every Announce ─► the median = the cluster's time
//!   own clock far from it ─► this node does not lead, date batches or cosign; its status shows the offset
//!   a leader's batch far from it ─► refused and the leader blocked: a majority refuses, so it is never committed
//! ```
//!
//! "Far" means more than [`Tuning::skew_withhold_ms`](crate::core::Tuning::skew_withhold_ms), which is 60 seconds. A
//! node with a wrong clock uses the cluster's time instead: it keeps accepting what the others sequence, and uses that
//! time to judge and date its own submissions. If the clocks are split evenly, for example because one of three nodes
//! is down, the half that is closer to the ledger's time wins.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tamga_consensus::{Consensus, Status};
use tamga_ledger::batch::Batch;
use tokio::time::{Instant, sleep};

use super::context::Context;
use super::ledger::Ledger;

/// How long a new leader waits for its peers to report their time before it timestamps its first batch.
const HEAR_CLOCKS: Duration = Duration::from_secs(3);
const HEAR_CLOCKS_EVERY: Duration = Duration::from_millis(50);
/// If a batch's timestamp is more than this many milliseconds earlier than the previous batch's, the ledger time moves
/// backwards (RULES.md §1, "Time").
const SET_BACK_MS: u64 = 600_000;
/// A clock that exceeded the skew limit counts as correct again only when its offset falls below 7/8 of that limit.
/// This hysteresis keeps its status from flapping.
const NEAR_AGAIN: (u64, u64) = (7, 8);

/// The results of comparing this node's clock with the cluster's time.
#[derive(Debug, Default)]
pub(crate) struct Clocks {
    /// Time of the latest batch in this node's log, applied or not.
    logged_ms: AtomicU64,
    /// How far this node's clock was ahead of the cluster's time at the last comparison.
    off_ms: AtomicI64,
    /// Whether this node's clock differed greatly from the cluster's time at the last comparison.
    far_off: AtomicBool,
    /// When batch timestamps began to lag far behind the cluster's time, as (Raft term, instant). `None` if the latest
    /// batch's timestamp did not lag.
    behind: Mutex<Option<(u64, Instant)>>,
}

impl Clocks {
    /// Returns how far this node's clock is ahead of the others', in ms. It is negative if the clock is behind.
    pub(crate) fn off_ms(&self) -> i64 {
        self.off_ms.load(Ordering::Relaxed)
    }

    /// Records the timestamp of a batch that was appended to this node's Raft log.
    pub(crate) fn logged(&self, payload: &[u8]) {
        let Some(batch_ms) = Batch::stated_time_ms(payload) else { return };
        let logged_ms = self.logged_ms.load(Ordering::Relaxed);
        // A batch that is far behind has set the time back.
        let set_back = logged_ms.saturating_sub(batch_ms) > SET_BACK_MS;
        self.logged_ms.store(if set_back { batch_ms } else { batch_ms.max(logged_ms) }, Ordering::Relaxed);
    }

    /// Returns how long the timestamps of the batches in Raft term `term` have continuously lagged behind the cluster's
    /// time. `is_behind` says whether the latest batch lags.
    fn behind_for(&self, term: u64, is_behind: bool) -> Duration {
        let mut behind = self.behind.lock();
        *behind = behind.filter(|(since, _)| *since == term && is_behind);
        if !is_behind {
            return Duration::ZERO;
        }
        behind.get_or_insert_with(|| (term, Instant::now())).1.elapsed()
    }
}

/// This node's estimate of the cluster's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Time {
    now_ms: u64,
    /// Whether at least two clocks agree on the estimated time.
    agreed: bool,
}

/// Estimates the time from `clocks`, which must not be empty. Clocks agree if they differ by at most `near_ms`.
fn time_by(mut clocks: Vec<u64>, ledger_ms: impl Fn() -> u64, near_ms: u64) -> Time {
    clocks.sort_unstable();
    let middle = |place: usize| clocks.get(place).copied().unwrap_or_default();
    let low = middle(clocks.len().saturating_sub(1) / 2);
    let high = middle(clocks.len() / 2);
    let high_counts = || high.abs_diff(ledger_ms()) < low.abs_diff(ledger_ms());
    let now_ms = if high.abs_diff(low) > near_ms && high_counts() { high } else { low };
    let agree = clocks.iter().filter(|clock| clock.abs_diff(now_ms) <= near_ms).count();
    Time { now_ms, agreed: agree > 1 }
}

/// Provides the clock readings that the other nodes have announced. The roster implements this trait.
pub(crate) trait PeerClocks: std::fmt::Debug + Send + Sync {
    /// Estimates the current time on each other node that has reported its clock recently, in ms since the Unix epoch.
    fn peer_clocks_ms(&self) -> Vec<u64>;

    /// Returns whether a majority of the Raft voters, counting this node, have reported their clocks recently.
    fn has_majority_reported(&self, status: &Status) -> bool;
}

/// Compares this node's clock with the clocks of the other nodes.
#[derive(Debug)]
pub(crate) struct TimeKeeper {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) peers: Arc<dyn PeerClocks>,
    pub(crate) clocks: Clocks,
    /// The clock skew in milliseconds: this node's clock minus the timestamp of the last batch that arrived without
    /// delay.
    pub(crate) skew_ms: AtomicI64,
}

impl TimeKeeper {
    /// Estimates the cluster's time from `own_ms`, a reading of this node's clock, and the peers' clocks.
    fn cluster_time(&self, own_ms: u64) -> Time {
        let mut clocks = self.peers.peer_clocks_ms();
        if clocks.is_empty() {
            return Time { now_ms: own_ms, agreed: false };
        }
        clocks.push(own_ms);
        time_by(clocks, || self.ledger.state.read().time_ms(), self.context.tuning.skew_withhold_ms)
    }

    /// Corrects `own_ms`, a reading of this node's clock. Returns the cluster's time if `own_ms` is far from it, and
    /// `own_ms` otherwise. Do not call this while the judging state is locked.
    pub(crate) fn corrected_ms(&self, own_ms: u64) -> u64 {
        let cluster_ms = self.cluster_time(own_ms).now_ms;
        if own_ms.abs_diff(cluster_ms) > self.context.tuning.skew_withhold_ms { cluster_ms } else { own_ms }
    }

    /// Waits until a peer has reported its time, or until [`HEAR_CLOCKS`] has passed since `since`. A newly started
    /// node needs such a report to detect that its own clock is wrong.
    pub(crate) async fn wait_for_peer_clock(&self, since: Instant) {
        // `recall` is off only where a node runs without peers.
        while self.context.tuning.recall && since.elapsed() < HEAR_CLOCKS && self.peers.peer_clocks_ms().is_empty() {
            if self.context.is_stopping() {
                return;
            }
            sleep(HEAR_CLOCKS_EVERY).await;
        }
    }

    /// Returns the time to use for judging submissions. Uses the node's own clock, unless it is far from the cluster's
    /// time, in which case the cluster's time is used. Do not call this while the judging state is locked.
    pub(crate) fn now_ms(&self) -> u64 {
        self.corrected_ms(self.context.now_ms())
    }

    /// Returns the cluster's time if at least two clocks agree on it. Do not call this while the judging state is
    /// locked.
    pub(crate) fn agreed_ms(&self) -> Option<u64> {
        let time = self.cluster_time(self.context.now_ms());
        // `recall` is off only where a node runs without peers.
        (time.agreed || !self.context.tuning.recall).then_some(time.now_ms)
    }

    /// Returns the time from which a promise's deadline is calculated. It is never earlier than the cluster's time. Do
    /// not call this while the judging state is locked.
    ///
    /// With a slow clock, the deadline could already be in the past. The promise would then be broken as soon as it is
    /// made, if a checkpoint without the record had been cosigned after that deadline and published.
    pub(crate) fn promised_ms(&self) -> u64 {
        let own_ms = self.context.now_ms();
        let time = self.cluster_time(own_ms);
        let now_ms = if self.is_far(own_ms, time) { time.now_ms } else { own_ms.max(time.now_ms) };
        // An unconfirmed clock may be wrong, so also stay at or after the ledger's time.
        if time.agreed { now_ms } else { now_ms.max(self.ledger.state.read().time_ms()) }
    }

    /// Returns the timestamp for this node's next batch. Returns `None` if the node's clock is so far from the
    /// cluster's time that the node must not act as leader.
    pub(crate) fn batch_time_ms(&self) -> Option<u64> {
        let own_ms = self.context.now_ms();
        if self.clocks.far_off.load(Ordering::Relaxed) || self.is_far(own_ms, self.cluster_time(own_ms)) {
            return None;
        }
        let ledger_ms = self.ledger.state.read().sequenced_ms(own_ms);
        // Never go before the last batch, so that a pending checkpoint precedes everything sequenced later. The
        // exception is a batch far in the future that had no leaves: it came from a wrong clock and had no effect.
        let last_ms = self.ledger.last_batch_ms.load(Ordering::Relaxed);
        let ahead = last_ms > own_ms.saturating_add(self.context.tuning.skew_withhold_ms);
        Some(if ahead { ledger_ms } else { ledger_ms.max(last_ms) })
    }

    fn is_far(&self, clock_ms: u64, time: Time) -> bool {
        clock_ms.abs_diff(time.now_ms) > self.context.tuning.skew_withhold_ms
    }

    /// Compares this node's clock with its peers' clocks, and prevents the node from leading while its clock is far
    /// off.
    pub(crate) fn compare_clocks(&self, consensus: &Consensus) {
        let own_ms = self.context.now_ms();
        let time = self.cluster_time(own_ms);
        let off_ms = i64::try_from(i128::from(own_ms) - i128::from(time.now_ms)).unwrap_or(i64::MAX);
        self.clocks.off_ms.store(off_ms, Ordering::Relaxed);
        let was_far = self.clocks.far_off.load(Ordering::Relaxed);
        let near_ms = self.context.tuning.skew_withhold_ms / NEAR_AGAIN.1 * NEAR_AGAIN.0;
        let far = self.is_far(own_ms, time) || (was_far && off_ms.unsigned_abs() > near_ms);
        if far != was_far {
            self.clocks.far_off.store(far, Ordering::Relaxed);
            if far {
                tracing::error!(
                    off_ms,
                    "set this node's clock: it is far from the others', and the node does not lead"
                );
            } else {
                tracing::info!(off_ms, "this node's clock agrees with the other nodes' again");
            }
        }
        consensus.keep_from_leading(far || self.ledger.damage.is_known() || self.context.is_unfit_to_lead());
    }

    /// Waits briefly for a majority of the Raft voters to report their time. Otherwise, a leader elected just after a
    /// restart could give its first batches wrong timestamps, for example if its clock battery has died.
    pub(crate) async fn hear_clocks(&self, consensus: &Consensus) {
        let since = Instant::now();
        while since.elapsed() < HEAR_CLOCKS && !self.context.is_stopping() {
            let status = consensus.status();
            if self.peers.has_majority_reported(&status) {
                break;
            }
            sleep(HEAR_CLOCKS_EVERY).await;
        }
        self.compare_clocks(consensus);
    }

    /// Checks the time of a batch that the leader of `term` is proposing. It must not be far from the cluster's time.
    ///
    /// There are two exceptions. First, a wrong clock may have pushed the ledger time into the future. A batch may
    /// repeat that time, because rules version 1 freezes the ledger time until the clocks catch up. Second, a batch may
    /// be late because the leader was waiting for a quorum. Such lateness is tolerated only for as long as a leader is
    /// allowed to delay a record, or while the leader restores records after a recovery.
    pub(crate) fn check_time(&self, term: u64, payload: &[u8]) -> Result<(), String> {
        // A batch without a time is void, which apply will report.
        let Some(batch_ms) = Batch::stated_time_ms(payload) else { return Ok(()) };
        let time = self.cluster_time(self.context.now_ms());
        let far = self.is_far(batch_ms, time);
        let is_behind = far && batch_ms < time.now_ms && !self.ledger.restoration.excuses_leader();
        let behind_for = self.clocks.behind_for(term, is_behind);
        if !far {
            return Ok(());
        }
        let off_ms = batch_ms.abs_diff(time.now_ms);
        let (ledger_ms, would_be_ms) = {
            let state = self.ledger.state.read();
            (state.time_ms(), state.sequenced_ms(batch_ms))
        };
        // An unconfirmed clock may be wrong, so in that case allow a batch to continue from the previous one.
        let slack_ms = if time.agreed { 0 } else { self.context.tuning.skew_withhold_ms };
        let before_ms = ledger_ms.max(self.clocks.logged_ms.load(Ordering::Relaxed));
        if batch_ms > time.now_ms && batch_ms > before_ms.saturating_add(slack_ms) {
            return Err(format!("its time is {off_ms} ms ahead of the clocks"));
        }
        if would_be_ms < ledger_ms {
            return Err(format!("it would set the ledger's time back to {off_ms} ms beside the clocks"));
        }
        if behind_for >= self.context.tuning.starve_after {
            return Err(format!("its time is {off_ms} ms behind the clocks, as all have been for {behind_for:?}"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEAR: u64 = 60_000;
    const DAY: u64 = 86_400_000;
    /// The true time in these tests. The ledger's time is an hour earlier, because the ledger has been idle for an
    /// hour.
    const NOW: u64 = 100 * DAY;
    const LEDGER: u64 = NOW - 3_600_000;

    fn time(clocks: &[u64]) -> (u64, bool) {
        let time = time_by(clocks.to_vec(), || LEDGER, NEAR);
        (time.now_ms, time.agreed)
    }

    #[test]
    fn one_wrong_clock_of_three_changes_nothing() {
        for wrong in [0, NOW - DAY, NOW + DAY, u64::MAX] {
            let (now_ms, agreed) = time(&[NOW, wrong, NOW + 40]);
            assert!(now_ms.abs_diff(NOW) <= 40 && agreed, "{wrong}");
        }
    }

    #[test]
    fn when_two_clocks_disagree_the_one_closer_to_ledger_time_wins() {
        for wrong in [0, NOW - DAY, NOW + DAY, u64::MAX] {
            assert_eq!(time(&[NOW, wrong]), (NOW, false));
            assert_eq!(time(&[wrong, NOW]), (NOW, false));
            assert_eq!(time(&[wrong, NOW, NOW, wrong]), (NOW, true));
        }
        assert_eq!(time(&[NOW, NOW + 500]), (NOW, true));
    }

    #[tokio::test(start_paused = true)]
    async fn time_behind_resets_on_a_timely_batch_or_a_new_term() {
        const LONG: Duration = Duration::from_secs(9);
        let clocks = Clocks::default();
        for (term, is_behind, behind_for) in [
            (1, true, Duration::ZERO),
            (1, true, LONG),
            (1, true, 2 * LONG),
            (1, false, Duration::ZERO),
            (1, true, Duration::ZERO),
            (2, true, Duration::ZERO),
            (2, true, LONG),
        ] {
            assert_eq!(clocks.behind_for(term, is_behind), behind_for, "{term} {is_behind}");
            tokio::time::advance(LONG).await;
        }
    }
}
