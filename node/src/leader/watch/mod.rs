//! A leader that keeps this node's records out of the ledger is alarmed on, and then shunned.
//!
//! ```text
//! oldest record not in the ledger for `starve_after`, although the leader could have sequenced it ([`suspicion`])
//!     ─► everything committed is applied here, and it still is not there ─► alarm ─► shun for `shun_for`
//! ```
//!
//! What the leader answers when records are forwarded makes no difference. Time counts only while a quorum answers and
//! this node itself takes entries: a lost quorum that returns accuses no leader.
//!
//! Shunning drops the leader's messages, so that this node counts as one that hears no leader. Alone that changes
//! nothing but this node's own reads; when a majority is starved the leader loses its quorum, and another one is
//! elected. Below a majority censorship stays evident: the promise has a deadline.
//!
//! A record that no leader takes (by a fault of software, say) must not turn leader after leader out: it accuses two at
//! most.
//!
//! The same task compares the clocks ([`super::clocks`]): both are about who should not lead.

mod suspicion;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tamga_consensus::{Consensus, NodeId, Role, Status};
use tamga_ledger::ids::RecordId;
use tokio::time::{Instant, sleep};

use self::suspicion::{Growth, Limits, LogGrowth, Step, Waiting};
use super::clocks::TimeKeeper;
use crate::apply::ledger::Ledger;
use crate::core::Stall;
use crate::core::context::Context;
use crate::intake::outbox::Outbox;
use crate::intake::space::Room;
use crate::roster::members::Members;

/// How often the outbox is looked at.
const TICK: Duration = Duration::from_millis(250);
/// Leaders that one record may accuse.
const LEADERS_MAX: usize = 2;
/// Records remembered as accusers.
const ACCUSERS_MAX: usize = 1_024;
/// Leader's queues that may be sequenced before a record: one that finds no room in the first finds it in the second.
const QUEUES: u64 = 2;
/// A leader that goes on after it was shunned is shunned again this much sooner, so that the times of several nodes
/// overlap.
const SOONER: u32 = 4;
/// This node is so many times more patient where it cannot see what is in the way: the leader does not say how far the
/// log goes, or its last batch is not applied yet.
const OUT_OF_SIGHT: u32 = 3;

/// Starvation figures for `/status`, and how much the log has grown.
#[derive(Debug, Default)]
pub(crate) struct Starvation {
    /// How long the oldest record has waited, ms; 0 while that is usual.
    pub(crate) starved_ms: AtomicU64,
    /// Which leader this node shuns; 0 for none.
    pub(crate) shunned: AtomicU32,
    log: Mutex<LogGrowth>,
}

impl Starvation {
    /// A batch of this length is in this node's log.
    pub(crate) fn logged(&self, batch_bytes: usize) {
        self.log.lock().add(batch_bytes);
    }

    fn starves(&self, waited: Duration) {
        self.starved_ms.store(u64::try_from(waited.as_millis()).unwrap_or(u64::MAX), Ordering::Relaxed);
        metrics::gauge!("tamga_starved_seconds").set(waited.as_secs_f64());
    }
}

/// Leaders that were shunned, and for which records.
#[derive(Debug, Default)]
struct Accused {
    by_record: BTreeMap<RecordId, Vec<u64>>,
    /// The last one, the term in which it led, and until when it is shunned.
    last: Option<(u64, u64, Instant)>,
}

impl Accused {
    /// Whether this record may accuse this leader.
    fn add(&mut self, one: &Waiting) -> bool {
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

/// Watches over the leader: whether it sequences what this node hands to it. See the module.
#[derive(Debug)]
pub(crate) struct LeaderWatch {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) room: Arc<Room>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) starvation: Starvation,
}

impl LeaderWatch {
    /// Watches over this node's outbox, and over the clocks, until this node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut waiting: Option<Waiting> = None;
        let mut accused = Accused::default();
        loop {
            tokio::select! {
                () = sleep(TICK) => {}
                () = self.context.stopped() => return,
            }
            self.time.compare_clocks(&consensus);
            if accused.last.is_some_and(|(_, _, until)| until > Instant::now()) {
                // Judged anew afterwards.
                waiting = None;
                continue;
            }
            self.starvation.shunned.store(0, Ordering::Relaxed);
            let status = consensus.status();
            waiting = self.oldest_waiting(&status, waiting.take());
            let limits = self.limits(&accused, waiting.as_ref());
            self.starvation.starves(waiting.as_ref().map_or(Duration::ZERO, |one| one.unusual(limits)));
            let Some(one) = &mut waiting else { continue };
            let unsettled = status.last_log_index > status.applied.map(|applied| applied.index);
            match one.step(self.growth(), unsettled, limits) {
                Step::Wait => {}
                Step::LookCloser => {
                    if self.has_applied_all(&consensus, one, limits).await {
                        one.look_closer(self.growth());
                    }
                }
                Step::Suspect(why) => {
                    // Perhaps it is in the log already, and this node is slow.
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

    /// The oldest record of the outbox, if another node leads that could sequence it.
    fn oldest_waiting(&self, status: &Status, before: Option<Waiting>) -> Option<Waiting> {
        let leader = status.leader.as_ref()?.id;
        let hangs = self.context.stall().is_some_and(Stall::is_storage);
        let takes_entries = !status.disk_full && !self.room.space.is_full() && !hangs;
        let others_could = takes_entries && self.members.hears_most(status, |one| !one.disk_low && !one.stopping);
        let follows = leader != status.id && status.role != Role::Leader;
        let record = self.outbox.oldest().filter(|_| others_could && follows)?;
        let same = |one: &Waiting| (one.leader, one.term, one.record) == (leader.0, status.term, record);
        before.filter(same).or_else(|| Some(Waiting::new(leader.0, status.term, record, self.growth())))
    }

    fn limits(&self, accused: &Accused, one: Option<&Waiting>) -> Limits {
        let last = accused.last.map(|(leader, term, _)| (leader, term));
        let goes_on = last.is_some() && one.map(|one| (one.leader, one.term)) == last;
        let patience = self.context.tuning.starve_after / if goes_on { SOONER } else { 1 };
        Limits {
            patience,
            patience_max: patience * OUT_OF_SIGHT,
            queue_bytes: QUEUES * self.context.tuning.pending_bytes_max as u64,
        }
    }

    /// Whether everything that was committed until now is applied here. If the leader does not say how far that goes,
    /// what this node knows to be committed is enough after a long time.
    async fn has_applied_all(&self, consensus: &Consensus, one: &Waiting, limits: Limits) -> bool {
        let read = tokio::select! {
            read = consensus.read_barrier() => read,
            () = self.context.stopped() => return false,
        };
        let status = consensus.status();
        read.is_ok() || (one.since.elapsed() >= limits.patience_max && status.applied >= status.committed)
    }

    fn shun(&self, consensus: &Consensus, one: &Waiting, why: &str, accused: &mut Accused) {
        self.alarm(one, why);
        if accused.add(one) {
            let until = Instant::now() + self.context.tuning.shun_for;
            consensus.shun(NodeId(one.leader), self.context.tuning.shun_for);
            accused.last = Some((one.leader, one.term, until));
            self.starvation.shunned.store(u32::try_from(one.leader).unwrap_or(0), Ordering::Relaxed);
        }
    }

    fn alarm(&self, one: &Waiting, why: &str) {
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
            "the leader keeps a record of this node out of the ledger: it is censoring, or broken"
        );
        metrics::counter!("tamga_starved_total").increment(1);
    }
}
