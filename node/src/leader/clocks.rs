//! What time it is by the clocks of all nodes together, and what this node does when its own says otherwise.
//!
//! ```text
//! each node's clock, with every Announce ─► the middle one = the time
//!   own clock far from it ─► this node does not lead, date batches or cosign; its status says how far
//!   a leader's batch far from it ─► refused and the leader shunned: a majority refuses, so it is never committed
//! ```
//!
//! "Far" is [`Tuning::skew_withhold_ms`](crate::core::Tuning::skew_withhold_ms), 60 seconds. A node whose clock is wrong goes
//! by the others' clocks: it goes on taking what they sequence, and judges and dates what it is sent itself by them. Where
//! half of the clocks say one thing and half another, because one of three nodes is down, that half counts that is
//! nearer to the ledger's time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tamga_consensus::Consensus;
use tamga_ledger::batch::Batch;
use tokio::time::{Instant, sleep};

use crate::apply::ledger::Ledger;
use crate::core::context::Context;
use crate::roster::members::Members;

/// A new leader waits so long to hear the others' clocks before it dates its first batch.
const HEAR_CLOCKS: Duration = Duration::from_secs(3);
const HEAR_CLOCKS_EVERY: Duration = Duration::from_millis(50);
/// What a batch's time may lie behind the one before without setting the ledger's time back (RULES.md §16, "Time").
const SET_BACK_MS: u64 = 600_000;
/// A clock that was far off is near again below this part of the limit, so that it does not come and go.
const NEAR_AGAIN: (u64, u64) = (7, 8);

/// What this node knows of clocks beside its own.
#[derive(Debug, Default)]
pub(crate) struct Clocks {
    /// Time of the latest batch in this node's log, applied or not.
    logged_ms: AtomicU64,
    /// By how much this node's clock is ahead of the time, when last compared.
    off_ms: AtomicI64,
    /// This node's clock was far off when last compared.
    far_off: AtomicBool,
    /// Since when the batches of a term are behind the time without an exception.
    behind: Mutex<Option<(u64, Instant)>>,
}

impl Clocks {
    /// By how much this node's clock is ahead of the others', ms; behind where negative.
    pub(crate) fn off_ms(&self) -> i64 {
        self.off_ms.load(Ordering::Relaxed)
    }

    /// A batch is in this node's log.
    pub(crate) fn logged(&self, payload: &[u8]) {
        let Some(batch_ms) = Batch::stated_time_ms(payload) else { return };
        let logged_ms = self.logged_ms.load(Ordering::Relaxed);
        // Far behind: the time was set back.
        let set_back = logged_ms.saturating_sub(batch_ms) > SET_BACK_MS;
        self.logged_ms.store(if set_back { batch_ms } else { batch_ms.max(logged_ms) }, Ordering::Relaxed);
    }

    /// For how long all batches of `term` have been behind the time; `is_behind` says whether this one is.
    fn behind_for(&self, term: u64, is_behind: bool) -> Duration {
        let mut behind = self.behind.lock();
        *behind = behind.filter(|(since, _)| *since == term && is_behind);
        if !is_behind {
            return Duration::ZERO;
        }
        behind.get_or_insert_with(|| (term, Instant::now())).1.elapsed()
    }
}

/// The time, as far as this node can tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Time {
    now_ms: u64,
    /// At least two clocks say so.
    agreed: bool,
}

/// The time by `clocks`, of which there is one at least. Those that differ by `near_ms` at most agree.
fn time_by(mut clocks: Vec<u64>, ledger_ms: impl Fn() -> u64, near_ms: u64) -> Time {
    clocks.sort_unstable();
    let middle = |place: usize| clocks.get(place).copied().unwrap_or_default();
    let (low, high) = (middle(clocks.len().saturating_sub(1) / 2), middle(clocks.len() / 2));
    let high_counts = || high.abs_diff(ledger_ms()) < low.abs_diff(ledger_ms());
    let now_ms = if high.abs_diff(low) > near_ms && high_counts() { high } else { low };
    let agree = clocks.iter().filter(|clock| clock.abs_diff(now_ms) <= near_ms).count();
    Time { now_ms, agreed: agree > 1 }
}

fn peer_clocks(members: &Members) -> Vec<u64> {
    let roster = members.roster.now();
    members.peer_status.clocks(|node| node != members.context.node && roster.get(node).is_some())
}

fn cluster_time(members: &Members, own_ms: u64) -> Time {
    let mut clocks = peer_clocks(members);
    if clocks.is_empty() {
        return Time { now_ms: own_ms, agreed: false };
    }
    clocks.push(own_ms);
    time_by(clocks, || members.ledger.state.read().time_ms(), members.context.tuning.skew_withhold_ms)
}

/// Returns `own_ms`, a reading of this node's clock, or the cluster's time if the reading is far from it. Do not call
/// it while the judging state is locked.
pub(crate) fn corrected_ms(members: &Members, own_ms: u64) -> u64 {
    let cluster_ms = cluster_time(members, own_ms).now_ms;
    if own_ms.abs_diff(cluster_ms) > members.context.tuning.skew_withhold_ms { cluster_ms } else { own_ms }
}

/// Waits until another node has reported its clock, but no longer than [`HEAR_CLOCKS`] after `since`. Until then a
/// node that has just started cannot know that its own clock is wrong.
pub(crate) async fn wait_for_peer_clock(members: &Members, since: Instant) {
    let context = &members.context;
    // `recall` is off only where a node runs without peers.
    while context.tuning.recall && since.elapsed() < HEAR_CLOCKS && peer_clocks(members).is_empty() {
        if context.is_stopping() {
            return;
        }
        sleep(HEAR_CLOCKS_EVERY).await;
    }
}

/// Compares this node's clock with the others'. See the module.
#[derive(Debug)]
pub(crate) struct TimeKeeper {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) clocks: Clocks,
    /// This clock less the last live batch's time.
    pub(crate) skew_ms: AtomicI64,
}

impl TimeKeeper {
    fn time_with(&self, own_ms: u64) -> Time {
        cluster_time(&self.members, own_ms)
    }

    /// The time by which this node judges what it is sent: its own clock's, and the others' while its own is far off.
    /// Not to be asked while the judging state is locked.
    pub(crate) fn now_ms(&self) -> u64 {
        corrected_ms(&self.members, self.context.now_ms())
    }

    /// From when on the deadline of a promise counts: never from before the time by the others' clocks. Dated back by a
    /// slow clock, a promise would be broken as soon as it is given: a checkpoint that was cosigned after its deadline,
    /// and lacks the record, may be published already. Not to be asked while the judging state is locked.
    pub(crate) fn promised_ms(&self) -> u64 {
        let own_ms = self.context.now_ms();
        let time = self.time_with(own_ms);
        let now_ms = if self.is_far(own_ms, time) { time.now_ms } else { own_ms.max(time.now_ms) };
        // One clock alone may be the wrong one.
        if time.agreed { now_ms } else { now_ms.max(self.ledger.state.read().time_ms()) }
    }

    /// The time for a batch of this node's; none while its clock is far off, because then another node has to lead.
    pub(crate) fn batch_time_ms(&self) -> Option<u64> {
        let own_ms = self.context.now_ms();
        if self.clocks.far_off.load(Ordering::Relaxed) || self.is_far(own_ms, self.time_with(own_ms)) {
            return None;
        }
        let ledger_ms = self.ledger.state.read().sequenced_ms(own_ms);
        // Never earlier than the last batch: a checkpoint candidate made at a time stays in front of everything sequenced later. A
        // batch without leaves that was far ahead came from a wrong clock, and has left nothing.
        let last_ms = self.ledger.last_batch_ms.load(Ordering::Relaxed);
        let ahead = last_ms > own_ms.saturating_add(self.context.tuning.skew_withhold_ms);
        Some(if ahead { ledger_ms } else { ledger_ms.max(last_ms) })
    }

    fn is_far(&self, clock_ms: u64, time: Time) -> bool {
        clock_ms.abs_diff(time.now_ms) > self.context.tuning.skew_withhold_ms
    }

    /// Compares this node's clock with the others', and keeps this node from leading while it is far off.
    pub(crate) fn compare_clocks(&self, consensus: &Consensus) {
        let own_ms = self.context.now_ms();
        let time = self.time_with(own_ms);
        let off_ms = i64::try_from(i128::from(own_ms) - i128::from(time.now_ms)).unwrap_or(i64::MAX);
        self.clocks.off_ms.store(off_ms, Ordering::Relaxed);
        metrics::gauge!("tamga_clock_off_ms").set(off_ms as f64);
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

    /// Waits until most voters have said what time it is. After a start a leader may be elected before that; a clock
    /// that lost its battery would date the first batches.
    pub(crate) async fn hear_clocks(&self, consensus: &Consensus) {
        let since = Instant::now();
        while since.elapsed() < HEAR_CLOCKS && !self.context.is_stopping() {
            let status = consensus.status();
            if self.members.hears_most(&status, |_| true) {
                break;
            }
            sleep(HEAR_CLOCKS_EVERY).await;
        }
        self.compare_clocks(consensus);
    }

    /// Whether this node takes a batch that the leader of `term` proposes now: its time must not be far from the time.
    ///
    /// A batch may repeat a time that lies ahead: an earlier clock was wrong, and in version 1 of the rules the
    /// ledger's time stands still until the clocks have caught up. And one may come late, when the leader has waited
    /// for a quorum; but not all of them for as long as a leader may keep records back.
    pub(crate) fn check_time(&self, term: u64, payload: &[u8]) -> Result<(), String> {
        // Without a time it is void, and apply says so.
        let Some(batch_ms) = Batch::stated_time_ms(payload) else { return Ok(()) };
        let time = self.time_with(self.context.now_ms());
        let far = self.is_far(batch_ms, time);
        let behind_for = self.clocks.behind_for(term, far && batch_ms < time.now_ms);
        if !far {
            return Ok(());
        }
        let off_ms = batch_ms.abs_diff(time.now_ms);
        let (ledger_ms, would_be_ms) = {
            let state = self.ledger.state.read();
            (state.time_ms(), state.sequenced_ms(batch_ms))
        };
        // One clock alone may be the wrong one: then a batch may go on from the last one.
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
    /// The right time, and the ledger's: nothing happened for an hour.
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
    fn of_two_clocks_that_differ_the_one_nearer_to_the_ledger_counts() {
        for wrong in [0, NOW - DAY, NOW + DAY, u64::MAX] {
            assert_eq!(time(&[NOW, wrong]), (NOW, false));
            assert_eq!(time(&[wrong, NOW]), (NOW, false));
            assert_eq!(time(&[wrong, NOW, NOW, wrong]), (NOW, true));
        }
        assert_eq!(time(&[NOW, NOW + 500]), (NOW, true));
    }

    #[tokio::test(start_paused = true)]
    async fn batches_are_behind_only_while_all_of_a_term_are() {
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
