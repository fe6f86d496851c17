//! Forwards records from the outbox to the leader: into this node's own queue if it leads, otherwise with a `Forward`
//! call.
//!
//! Records are resent when the leader changes or when they stay unapplied for too long although this node has
//! every entry that its peers have announced. A record only leaves the outbox once it is applied, so none is lost. If
//! the leader does not answer, records go through other nodes ([`Relay`]).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use tamga_consensus::{Consensus, Role, Status};
use tamga_ledger::batch::BATCH_ITEM_BYTES_MAX;
use tamga_ledger::ids::RecordId;
use tamga_platform::planted;
use tokio::time::{Instant, sleep, sleep_until};

use crate::leader::queue::Queue;
use crate::leader::relay::Relay;
use crate::roster::peers::FORWARD_RECORDS_MAX;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::linger::AdaptiveLinger;
use crate::shared::outbox::Outbox;
use crate::shared::pipelining::{PipelinePacer, may_pipeline};

/// If one call forwards at least this many records, [`AdaptiveLinger`] treats the load as high when it chooses the
/// batching delay.
const LARGE_CALL: usize = 32;
/// How often to check for records that need resending.
const TICK: Duration = Duration::from_millis(250);
/// How long to wait before forwarding again after the leader has failed to accept records.
const BACKOFF: Duration = Duration::from_millis(100);

/// A record's number in the outbox, its id and its bytes.
type OutboxRecord = (u64, RecordId, Bytes);

/// The leader to which records are currently forwarded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ForwardTarget {
    Own { term: u64 },
    Other { leader: u32, term: u64 },
}

fn target(status: &Status, own: u32) -> Option<ForwardTarget> {
    if status.role == Role::Leader {
        return Some(ForwardTarget::Own { term: status.term });
    }
    let leader = u32::try_from(status.leader.as_ref()?.id.0).ok()?;
    (leader != own).then_some(ForwardTarget::Other { leader, term: status.term })
}

/// Delivers records to the leader's queue.
#[derive(Debug)]
pub(crate) struct Forwarder {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) relay: Arc<Relay>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) queue: Arc<Queue>,
}

impl Forwarder {
    /// Forwards records until this node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut statuses = consensus.watch_roles();
        let mut last = None;
        let mut linger = AdaptiveLinger::new(LARGE_CALL);
        // A call costs far less than a batch, so a record for a distant leader does not wait at all.
        let mut pacer = PipelinePacer::new(Duration::ZERO);
        loop {
            tokio::select! {
                () = self.outbox.ready.notified() => {}
                changed = statuses.changed() => if changed.is_err() { return },
                () = sleep(TICK) => {}
                () = self.context.stopped() => return,
            }
            let now = target(&statuses.borrow_and_update(), self.context.node);
            if now != last {
                self.outbox.ready_all();
                last = now;
            }
            let handing = async {
                while let Some(target) = now
                    && self.hand_over(target, &mut linger, &mut pacer).await
                    && !self.context.is_stopping()
                {}
            };
            // A call to a dead leader would hang until its deadline, so abandon it as soon as the leader changes.
            let mut statuses = statuses.clone();
            let replaced = statuses.wait_for(|status| target(status, self.context.node) != now);
            tokio::select! {
                () = handing => {}
                _ = replaced => {}
                () = self.context.stopped() => return,
            }
        }
    }

    /// Forwards the next records, and returns whether more may be ready immediately.
    async fn hand_over(&self, to: ForwardTarget, linger: &mut AdaptiveLinger, pacer: &mut PipelinePacer) -> bool {
        if matches!(to, ForwardTarget::Other { .. }) {
            linger.wait(|| self.outbox.ready_count()).await;
        }
        let records = self.next_records();
        if records.is_empty() {
            return false;
        }
        let ForwardTarget::Other { leader, .. } = to else {
            let taken = records.into_iter().take_while(|(_, id, bytes)| self.queue.push(*id, bytes.clone()));
            let numbers: Vec<u64> = taken.map(|(number, _, _)| number).collect();
            let more = !numbers.is_empty();
            self.outbox.mark_handed(numbers.into_iter(), Instant::now());
            return more;
        };
        linger.took(records.len());
        if !self.send_pipelined(leader, records, linger, pacer).await {
            sleep(BACKOFF).await;
        }
        true
    }

    /// Returns the oldest records that the leader has not taken yet, including any that are on their way to it.
    fn next_records(&self) -> Vec<OutboxRecord> {
        // Continuous traffic keeps calls in flight indefinitely, so this cannot be left to the main loop.
        // While entries are still on their way here, an unapplied record may well be among them.
        if self.relay.members.lag.lag().is_none() {
            let limit = Outbox::stale_limit(Instant::now(), self.context.tuning.reforward_after);
            metrics::counter!("tamga_reforwarded_total").increment(self.outbox.ready_stale(limit) as u64);
        }
        loop {
            let mut records = self.outbox.peek(FORWARD_RECORDS_MAX, BATCH_ITEM_BYTES_MAX);
            // Drop records that were applied between admission's ledger check and the outbox insert.
            let applied: Vec<RecordId> =
                records.extract_if(.., |(_, id, _)| self.ledger.is_applied(id)).map(|(_, id, _)| id).collect();
            self.outbox.remove(applied.iter(), self.context.now_ms());
            if !records.is_empty() || applied.is_empty() {
                return records;
            }
        }
    }

    /// Sends `records` to the leader, followed by any later records that need not wait for its reply. Returns true once
    /// every call has succeeded, or false as soon as one fails. Unconfirmed records stay ready to be sent again.
    async fn send_pipelined(
        &self,
        leader: u32,
        mut records: Vec<OutboxRecord>,
        linger: &AdaptiveLinger,
        pacer: &mut PipelinePacer,
    ) -> bool {
        let mut calls = FuturesOrdered::new();
        let mut in_flight = BTreeSet::new();
        let mut is_pipelining = true;
        let mut earliest = Instant::now();
        loop {
            is_pipelining = is_pipelining
                && linger.is_light_load(in_flight.len() + records.len())
                && records.iter().all(|(_, _, bytes)| may_pipeline(bytes));
            if !records.is_empty() && (is_pipelining || calls.is_empty()) {
                in_flight.extend(records.iter().map(|(number, _, _)| *number));
                let sent = Instant::now();
                calls.push_back(async move { (self.call_leader(leader, records).await, sent.elapsed()) });
                earliest = sent + pacer.interval();
            }
            let next_is_due = async {
                sleep_until(earliest).await;
                self.outbox.ready.notified().await;
            };
            records = tokio::select! {
                biased;
                reply = calls.next() => {
                    let Some((reply, round_trip)) = reply else { return true };
                    let Some(taken) = reply else { return false };
                    pacer.record_round_trip(round_trip);
                    self.mark_taken(&taken);
                    for (number, _, _) in &taken {
                        in_flight.remove(number);
                    }
                    Vec::new()
                }
                () = next_is_due, if is_pipelining => self.next_records(),
            };
            records.retain(|(number, _, _)| !in_flight.contains(number));
        }
    }

    /// Makes one `Forward` call, and returns the records if the leader took them.
    async fn call_leader(&self, leader: u32, records: Vec<OutboxRecord>) -> Option<Vec<OutboxRecord>> {
        let submissions: Vec<Bytes> = records.iter().map(|(_, _, bytes)| bytes.clone()).collect();
        metrics::counter!("tamga_forwarded_total").increment(submissions.len() as u64);
        match self.relay.deliver(leader, submissions).await {
            Ok(true) => Some(records),
            refused => {
                // If the leader keeps refusing, `leader::watch` notices from the age of the oldest record.
                tracing::debug!(leader, ?refused, "the leader took no records; they stay in the outbox");
                None
            }
        }
    }

    fn mark_taken(&self, records: &[OutboxRecord]) {
        self.outbox.mark_handed(records.iter().map(|(number, _, _)| *number), Instant::now());
        if planted::is("outbox-forgets-early") {
            self.outbox.remove(records.iter().map(|(_, id, _)| id), self.context.now_ms());
        }
    }
}
