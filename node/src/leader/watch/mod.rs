//! Detects a leader that keeps this node's records out of the ledger, raises an alarm and blocks ("shuns") it.
//!
//! ```text
//! oldest record not in the ledger for `starve_after`, although the leader could have sequenced it ([`suspicion`])
//!     ─► everything committed is applied here, and the record is still missing ─► alarm ─► shun for `shun_for`
//! ```
//!
//! The leader's replies to forwarded records are ignored. Time only counts while a quorum responds and this node can
//! accept entries, so the leader is not blamed for a temporary loss of quorum.
//!
//! Shunning drops the leader's messages, so this node behaves as if it had no leader. If it does so alone, only its own
//! reads are affected. If a majority is starved, the leader loses its quorum and another is elected. Censorship of a
//! minority can still be proven, because each promise has a deadline.
//!
//! A record that no leader accepts, for example because of a bug, must not depose one leader after another. Each record
//! can therefore accuse at most two leaders.
//!
//! The same task also compares the clocks ([`crate::shared::clock`]), because both checks decide who should not lead.

mod suspicion;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tamga_consensus::{Consensus, NodeId, Role, Status};
use tamga_ledger::ids::RecordId;
use tokio::time::{Instant, sleep};

use self::suspicion::{Growth, Limits, LogGrowth, WaitingRecord, WatchAction};
use crate::roster::members::Members;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::disk_space::DiskSpaceMonitor;
use crate::shared::ledger::Ledger;
use crate::shared::outbox::Outbox;
use crate::shared::stall::Stall;

/// How often the outbox is checked for records that the leader is delaying.
const TICK: Duration = Duration::from_millis(250);
/// The maximum number of leaders that may be blamed for delaying the same record.
const LEADERS_MAX: usize = 2;
/// The maximum number of delayed records to track. For each record, this node remembers which leaders it suspected of
/// causing the delay.
const ACCUSERS_MAX: usize = 1_024;
/// How much data may be sequenced ahead of a waiting record, as a multiple of the leader's queue capacity. It is 2
/// because a record may have to wait for a full queue to drain before it can join the queue itself.
const QUEUES: u64 = 2;
/// The time for which a leader may delay a record is divided by this value if this node has already blocked that leader
/// in the current term. Blocking it again sooner makes the different nodes' blocking periods overlap.
const SOONER: u32 = 4;
/// The factor by which the leader's deadline for sequencing a record is extended when this node cannot tell why the
/// record is delayed. That happens if the leader does not report its commit position, or if the leader's last batch has
/// not been applied yet.
const OUT_OF_SIGHT: u32 = 3;

/// Tracks how long the leader has kept this node's records waiting, for reporting in `/status`. Also tracks the growth
/// of the Raft log.
#[derive(Debug, Default)]
pub(crate) struct Starvation {
    /// How long this node's oldest unsequenced record has waited, in ms, or 0 if the wait is still normal.
    pub(crate) starved_ms: AtomicU64,
    /// The id of the leader that this node is blocking, or 0 if there is none. A leader is blocked for delaying this
    /// node's records.
    pub(crate) shunned: AtomicU32,
    log: Mutex<LogGrowth>,
}

impl Starvation {
    /// Records that a batch of `batch_bytes` bytes was appended to this node's Raft log.
    pub(crate) fn logged(&self, batch_bytes: usize) {
        self.log.lock().add(batch_bytes);
    }

    fn starves(&self, waited: Duration) {
        self.starved_ms.store(u64::try_from(waited.as_millis()).unwrap_or(u64::MAX), Ordering::Relaxed);
        metrics::gauge!("tamga_starved_seconds").set(waited.as_secs_f64());
    }
}

/// The leaders that this node has blocked for delaying a record, along with the delayed records.
#[derive(Debug, Default)]
struct Accusations {
    by_record: BTreeMap<RecordId, Vec<u64>>,
    /// The most recently blocked leader, as (node id, Raft term, time at which the block expires).
    last: Option<(u64, u64, Instant)>,
}

impl Accusations {
    /// Notes that the current leader is suspected of delaying the given record. Returns false if too many other leaders
    /// have already been suspected of delaying the same record.
    fn add(&mut self, one: &WaitingRecord) -> bool {
        if self.by_record.len() >= ACCUSERS_MAX {
            self.by_record.pop_first();
        }
        let leaders = self.by_record.entry(one.record).or_default();
        if !leaders.contains(&one.leader) {
            if leaders.len() >= LEADERS_MAX {
                return false;
            }
            leaders.push(one.leader);
        }
        true
    }
}

/// Checks that the leader sequences the records that this node forwards.
#[derive(Debug)]
pub(crate) struct LeaderWatch {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) starvation: Starvation,
}

impl LeaderWatch {
    /// Watches for records that the leader is delaying, and compares this node's clock with its peers' clocks. Runs
    /// until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut waiting: Option<WaitingRecord> = None;
        let mut accused = Accusations::default();
        loop {
            tokio::select! {
                () = sleep(TICK) => {}
                () = self.context.stopped() => return,
            }
            self.time.compare_clocks(&consensus);
            if accused.last.is_some_and(|(_, _, until)| until > Instant::now()) {
                // Start the evaluation again once the shunning ends.
                waiting = None;
                continue;
            }
            self.starvation.shunned.store(0, Ordering::Relaxed);
            let status = consensus.status();
            waiting = self.oldest_waiting(&status, waiting.take());
            let limits = self.limits(&accused, waiting.as_ref());
            self.starvation.starves(waiting.as_ref().map_or(Duration::ZERO, |one| one.unusual(limits)));
            let Some(one) = &mut waiting else { continue };
            let has_unapplied = status.last_log_index > status.applied.map(|applied| applied.index);
            match one.step(self.growth(), has_unapplied, limits) {
                WatchAction::Wait => {}
                WatchAction::StartCloseWatch => {
                    if self.has_applied_all(&consensus, one, limits).await {
                        one.start_close_watch(self.growth());
                    }
                }
                WatchAction::Suspect(why) => {
                    // The record may already be in the log, with this node merely slow to apply it.
                    if self.has_applied_all(&consensus, one, limits).await && self.outbox.oldest() == Some(one.record) {
                        self.shun(&consensus, one, why, &mut accused);
                        waiting = None;
                    }
                }
            }
        }
    }

    fn growth(&self) -> Growth {
        Growth { leaves: self.ledger.store.size().get(), log: *self.starvation.log.lock() }
    }

    /// Returns the oldest record in the outbox, but only if another node is the leader and is able to add the record to
    /// the Raft log.
    fn oldest_waiting(&self, status: &Status, before: Option<WaitingRecord>) -> Option<WaitingRecord> {
        let leader = status.leader.as_ref()?.id;
        // A leader that never answers this node's reads must not be excused indefinitely.
        self.ledger.restoration.start();
        let hangs = self.context.stall().is_some_and(Stall::is_storage);
        let takes_entries = !status.disk_full && !self.disk_space.gauge.is_full() && !hangs;
        let others_could =
            takes_entries && self.members.is_majority_reporting(status, |one| !one.disk_low && !one.stopping);
        let follows = leader != status.id && status.role != Role::Leader && !self.ledger.restoration.excuses_leader();
        let record = self.outbox.oldest().filter(|_| others_could && follows)?;
        let same = |one: &WaitingRecord| (one.leader, one.term, one.record) == (leader.0, status.term, record);
        before.filter(same).or_else(|| Some(WaitingRecord::new(leader.0, status.term, record, self.growth())))
    }

    fn limits(&self, accused: &Accusations, one: Option<&WaitingRecord>) -> Limits {
        let last = accused.last.map(|(leader, term, _)| (leader, term));
        let is_same_leader = last.is_some() && one.map(|one| (one.leader, one.term)) == last;
        let wait = self.context.tuning.starve_after / if is_same_leader { SOONER } else { 1 };
        Limits {
            wait,
            wait_max: wait * OUT_OF_SIGHT,
            queue_bytes: QUEUES * self.context.tuning.pending_bytes_max as u64,
        }
    }

    /// Returns whether this node has applied every committed Raft entry. The commit position comes from the leader. If
    /// the leader has not answered after a long wait, this node's own commit position is used instead.
    async fn has_applied_all(&self, consensus: &Consensus, one: &WaitingRecord, limits: Limits) -> bool {
        let read = tokio::select! {
            read = consensus.read_barrier() => read,
            () = self.context.stopped() => return false,
        };
        let status = consensus.status();
        read.is_ok() || (one.since.elapsed() >= limits.wait_max && status.applied >= status.committed)
    }

    fn shun(&self, consensus: &Consensus, one: &WaitingRecord, why: &str, accused: &mut Accusations) {
        self.alarm(one, why);
        if accused.add(one) {
            let until = Instant::now() + self.context.tuning.shun_for;
            consensus.shun(NodeId(one.leader), self.context.tuning.shun_for);
            accused.last = Some((one.leader, one.term, until));
            self.starvation.shunned.store(u32::try_from(one.leader).unwrap_or(0), Ordering::Relaxed);
        }
    }

    fn alarm(&self, one: &WaitingRecord, why: &str) {
        let organisation = u32::try_from(one.leader)
            .ok()
            .and_then(|id| self.ledger.with_nodes(|nodes| nodes.get(id).map(|node| node.organisation.clone())));
        tracing::error!(
            leader = one.leader,
            organisation = organisation.as_deref().unwrap_or("unknown"),
            term = one.term,
            record = %one.record,
            waited_ms = one.since.elapsed().as_millis(),
            why,
            "the leader is keeping one of this node's records out of the ledger: it is either censoring or faulty"
        );
        metrics::counter!("tamga_starved_total").increment(1);
    }
}
