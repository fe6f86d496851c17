//! The sequencer. While this node is the leader, it packs records into signed batches and proposes them.
//! Several small batches of identifications can be in flight at once ([`crate::shared::pipelining`]).
//!
//! A crash or loss of leadership is safe at any point. A batch is either committed or not. Unapplied records are still
//! in the outbox of the node that promised them, which sends them again. If a record ends up in two batches, apply
//! treats the second as a duplicate.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use tamga_consensus::{Consensus, ProposeError, Role};
use tamga_ledger::batch::{BATCH_ITEM_BYTES_MAX, BATCH_ITEMS_MAX, Batch, Item};
use tamga_ledger::ids::RecordId;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::{Instant, sleep, sleep_until};

use super::in_flight::{BatchesInFlight, ProposedBatch};
use super::queue::{Queue, QueuedRecord};
use super::totals::screen_totals;
use crate::roster::epoch::Epoch;
use crate::roster::members::Members;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::linger::AdaptiveLinger;
use crate::shared::outbox::Outbox;
use crate::shared::pipelining::{PipelinePacer, may_pipeline};
use crate::shared::verify::Verifier;

/// How long the sequencer waits before retrying after a failed Raft proposal or read.
pub(super) const BACKOFF: Duration = Duration::from_millis(50);
/// How long a pending checkpoint may stay unpublished on an idle ledger before it is proposed again.
const REPEAT_PENDING_AFTER: Duration = Duration::from_secs(15);
/// The minimum interval between warnings about failed proposals. A leader without a quorum retries many times a second.
const WARN_EVERY: Duration = Duration::from_secs(10);
/// Batches larger than this many bytes are signed on a blocking thread.
const SIGN_INLINE_BYTES: usize = 64 << 10;
/// The batch size, in records, at which the adaptive batching delay ([`AdaptiveLinger`]) treats the load as high.
const LARGE_BATCH: usize = 96;
/// The minimum interval between batches that are in flight together. Each batch costs every node a sync and several
/// messages. A batch that is applied sooner than this never overlaps the next one.
const PIPELINE_INTERVAL: Duration = Duration::from_millis(5);

/// The sequencer's state for one Raft term in which this node is the leader.
pub(super) struct LeaderTerm {
    pub(super) term: u64,
    /// Number of the next batch in this term.
    number: u64,
    /// When the last batch was proposed.
    proposed: Instant,
    /// When a failed proposal was last logged.
    warned: Option<Instant>,
    linger: AdaptiveLinger,
    pacer: PipelinePacer,
    in_flight: BatchesInFlight,
}

impl LeaderTerm {
    fn new(term: u64) -> Self {
        Self {
            term,
            number: 1,
            proposed: Instant::now(),
            warned: None,
            linger: AdaptiveLinger::new(LARGE_BATCH),
            pacer: PipelinePacer::new(PIPELINE_INTERVAL),
            in_flight: BatchesInFlight::default(),
        }
    }

    /// Returns whether a batch of these records may be in flight together with other batches.
    fn may_pipeline(&self, records: &[QueuedRecord]) -> bool {
        !records.is_empty()
            && self.linger.is_light_load(self.in_flight.record_count() + records.len())
            && records.iter().all(|(_, bytes)| may_pipeline(bytes))
    }

    /// Rate-limits the warning about failed proposals. Returns whether to log one now.
    fn should_warn(&mut self) -> bool {
        let due = self.warned.is_none_or(|warned| warned.elapsed() >= WARN_EVERY);
        if due {
            self.warned = Some(Instant::now());
        }
        due
    }
}

/// Packs records into batches while this node leads.
#[derive(Debug)]
pub(crate) struct Sequencer {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) queue: Arc<Queue>,
    pub(crate) members: Arc<Members>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) verifier: Arc<Verifier>,
    /// The cluster epoch that this node takes part in.
    pub(crate) epoch: Arc<Epoch>,
    /// The genesis record as a submission.
    pub(crate) genesis: Bytes,
}

impl Sequencer {
    /// Sequences records whenever this node is the leader, until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut statuses = consensus.watch_roles();
        while let Some(term) = self.ledger.wait_for_leadership(&mut statuses).await {
            tokio::select! {
                () = self.lead(&consensus, term) => {}
                // A proposal in flight may or may not commit. Either way, its records stay in the outboxes of the nodes
                // that promised them.
                () = self.context.stopped() => return,
            }
            self.queue.end_term(|| consensus.status().role == Role::Leader);
            if self.context.is_stopping() {
                return;
            }
        }
    }

    pub(super) fn leads(&self, consensus: &Consensus, term: u64) -> bool {
        let status = consensus.status();
        status.role == Role::Leader
            && status.term == term
            && !self.context.is_stopping()
            && !self.ledger.damage.is_known()
    }

    async fn lead(self: &Arc<Self>, consensus: &Consensus, term: u64) {
        // Apply everything committed in earlier terms before proposing. Until then, the minimum batch time, the
        // duplicate check and the test for a missing genesis record would use stale state.
        while let Err(error) = consensus.read_barrier().await {
            if !self.leads(consensus, term) {
                return;
            }
            tracing::debug!(%error, term, "waiting for the start of the term");
            sleep(BACKOFF).await;
        }
        self.time.hear_clocks(consensus).await;
        tracing::info!(term, "this node is now the leader");
        let mut term = LeaderTerm::new(term);
        self.restore(consensus, &mut term).await;
        while self.leads(consensus, term.term) {
            self.next_batch(consensus, &mut term).await;
            self.wait_for_next_turn(consensus, &mut term).await;
        }
        // The queue may outlive the term, and ignores a resent record for as long as it is marked as in flight.
        self.finish_all(consensus, &mut term).await;
        tracing::info!(term = term.term, batches = term.number - 1, "this node is no longer the leader");
    }

    /// Proposes one batch, or waits if there is nothing to propose.
    async fn next_batch(self: &Arc<Self>, consensus: &Consensus, term: &mut LeaderTerm) {
        if self.time.batch_time_ms().is_none() {
            // This node's clock is wrong, so leadership is being transferred. Records wait in the queue and in their
            // outboxes.
            return sleep(BACKOFF).await;
        }
        if self.ledger.store.size().is_empty() {
            let genesis = Self::id_of(&self.genesis).map(|id| (id, self.genesis.clone()));
            return self.propose(consensus, term, genesis.into_iter().collect(), false).await;
        }
        if let Some(decision) = self.due_decision() {
            return self.propose(consensus, term, vec![decision], false).await;
        }
        term.linger.wait(|| self.queue.len()).await;
        let mut records = {
            let state = self.ledger.state.read();
            self.queue.take(BATCH_ITEMS_MAX, BATCH_ITEM_BYTES_MAX, |id| state.leaf_of(id).is_some())
        };
        if !term.in_flight.is_empty() && !term.may_pipeline(&records) {
            self.queue.put_back(records);
            return self.finish_all(consensus, term).await;
        }
        term.linger.took(records.len());
        screen_totals(&mut records, &self.queue, &self.ledger, self.time.now_ms());
        if records.is_empty() {
            return self.idle(consensus, term).await;
        }
        self.propose(consensus, term, records, false).await;
    }

    /// Returns the decision that starts this cluster epoch, until the ledger has accepted it. Stops this node if the
    /// ledger has rejected it.
    pub(super) fn due_decision(&self) -> Option<QueuedRecord> {
        let (id, decision) = self.ledger.with_nodes(|nodes| self.epoch.due(nodes))?;
        if self.ledger.is_applied(&id) {
            self.context.fail("the ledger has refused the decision by which this cluster was recovered");
        }
        Some((id, decision))
    }

    /// Waits until no batch is in flight, or until queued records may follow the batches that are.
    async fn wait_for_next_turn(&self, consensus: &Consensus, term: &mut LeaderTerm) {
        while !term.in_flight.is_empty() {
            let has_capacity = !term.in_flight.is_full();
            let earliest = term.proposed + term.pacer.interval();
            let next_is_due = async {
                sleep_until(earliest).await;
                while self.queue.len() == 0 {
                    self.queue.pushed.notified().await;
                }
            };
            tokio::select! {
                biased;
                Some((batch, result)) = term.in_flight.next() => self.finish(consensus, term, batch, result).await,
                () = next_is_due, if has_capacity => return,
            }
        }
    }

    /// Waits until every batch in flight has been applied or has failed.
    async fn finish_all(&self, consensus: &Consensus, term: &mut LeaderTerm) {
        while let Some((batch, result)) = term.in_flight.next().await {
            self.finish(consensus, term, batch, result).await;
        }
    }

    /// Waits while the queue is empty. Once the checkpoint interval has passed, proposes a pending checkpoint so that
    /// the last records get published.
    async fn idle(self: &Arc<Self>, consensus: &Consensus, term: &mut LeaderTerm) {
        let interval = Duration::from_millis(self.context.trust.election().checkpoint_interval_ms);
        let uncut = self.ledger.last_pending_size.load(Ordering::Relaxed) < self.ledger.store.size().get();
        let published = self.ledger.published.borrow().as_ref().map_or(0, |published| published.checkpoint.size.get());
        let unpublished = published < self.ledger.store.size().get();
        let cut_at = match (uncut, unpublished) {
            (true, _) => term.proposed + interval,
            (false, true) => term.proposed + REPEAT_PENDING_AFTER.max(interval * 10),
            (false, false) => Instant::now() + Duration::from_secs(3_600),
        };
        let mut statuses = consensus.watch_roles();
        let current = term.term;
        let deposed = async move {
            let _ = statuses.wait_for(|status| status.role != Role::Leader || status.term != current).await;
        };
        let due = tokio::select! {
            () = self.queue.pushed.notified() => false,
            () = sleep_until(cut_at) => uncut || unpublished,
            () = deposed => false,
            () = self.context.stopped() => false,
        };
        if due {
            self.propose(consensus, term, Vec::new(), true).await;
        }
    }

    async fn propose(
        self: &Arc<Self>,
        consensus: &Consensus,
        term: &mut LeaderTerm,
        records: Vec<QueuedRecord>,
        cut: bool,
    ) {
        let Some(time_ms) = self.time.batch_time_ms() else {
            self.queue.put_back(records);
            return sleep(BACKOFF).await;
        };
        // `batch_time_ms` only knows the applied batches, and the clock may have been set back since the last proposal.
        let time_ms = time_ms.max(term.in_flight.last_time_ms());
        let Some(payload) = self.sign_batch(term, time_ms, &records, cut).await else {
            // This leader cannot sign. The records are forwarded again once another node leads.
            self.queue.put_back(records);
            return sleep(BACKOFF).await;
        };
        let started = term.proposed;
        metrics::histogram!("tamga_batch_items").record(records.len() as f64);
        let is_exclusive = !term.may_pipeline(&records);
        let proposer = consensus.clone();
        let raft_term = term.term;
        let proposal = async move { proposer.propose_in(raft_term, payload).await.map(drop) };
        term.in_flight.push(ProposedBatch { records, time_ms, started }, proposal);
        if is_exclusive {
            self.finish_all(consensus, term).await;
        }
    }

    /// Signs the term's next batch, which the caller must propose at once. Returns `None` if the key does not sign.
    pub(super) async fn sign_batch(
        &self,
        term: &mut LeaderTerm,
        time_ms: u64,
        records: &[QueuedRecord],
        cut: bool,
    ) -> Option<Bytes> {
        let bytes = records.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
        let batch = self.batch(term, time_ms, records, cut);
        let sign = |key: &dyn Signer| batch.sign_with(key).map(|signed| signed.bytes().to_vec());
        let signed = if bytes <= SIGN_INLINE_BYTES {
            self.context.signing(&self.context.secrets.batch, sign).await
        } else {
            let signer = Arc::clone(&self.context.secrets.batch);
            self.context.deps.blocking.run(move || sign(&*signer)).await
        };
        let payload = signed.ok()?;
        term.proposed = Instant::now();
        // Never reuse a number, even if the proposal fails: two batches with one number are evidence of misbehaviour.
        term.number += 1;
        Some(payload.into())
    }

    fn batch(&self, term: &LeaderTerm, time_ms: u64, records: &[QueuedRecord], cut: bool) -> Batch {
        Batch {
            version: 1,
            election: *self.context.trust.election_id(),
            epoch: self.epoch.number(),
            term: term.term,
            number: term.number,
            time_ms,
            proposer: self.context.node,
            cut: u8::from(cut),
            items: records.iter().map(|(_, bytes)| Item(bytes.to_vec())).collect(),
        }
    }

    /// Handles the outcome of the oldest batch in flight. After a failure, no batch is in flight any more.
    async fn finish(
        &self,
        consensus: &Consensus,
        term: &mut LeaderTerm,
        batch: ProposedBatch,
        result: Result<(), ProposeError>,
    ) {
        let ProposedBatch { mut records, started, .. } = batch;
        let Err(error) = result else {
            metrics::histogram!("tamga_batch_seconds").record(started.elapsed().as_secs_f64());
            term.pacer.record_round_trip(started.elapsed());
            // The batch is applied, so each record is now a leaf, already was one, or can never be one.
            return self.queue.done(&records);
        };
        // Later batches are requeued too, to keep the order. The queue drops any records that were applied.
        let mut may_commit = matches!(error, ProposeError::Unknown(_));
        while let Some((later, result)) = term.in_flight.next().await {
            may_commit |= matches!(result, Err(ProposeError::Unknown(_)));
            records.extend(later.records);
        }
        match &error {
            ProposeError::Fatal(fatal) => self.context.fail(fatal.what()),
            ProposeError::NotLeader { .. } => {}
            // After `Unknown`, the batch may still commit. Records that are applied in time are dropped from the next
            // batch, and apply recognises the rest as duplicates.
            ProposeError::Unknown(_) | ProposeError::Unavailable(_) | ProposeError::TooLarge { .. } => {
                if term.should_warn() {
                    tracing::warn!(%error, records = records.len(), "a batch was not proposed; its records stay queued");
                }
            }
        }
        metrics::counter!("tamga_batches_not_proposed_total").increment(1);
        self.queue.put_back(records);
        sleep(BACKOFF).await;
        if may_commit {
            self.wait_until_log_is_applied(consensus, term.term).await;
        }
    }

    /// Waits until this node has applied its whole Raft log, or until its term as leader ends.
    ///
    /// A leader never discards its own log entries. A batch whose proposal timed out will therefore still be committed
    /// before any later batch. Proposing its records again would only fill the log with duplicates.
    pub(super) async fn wait_until_log_is_applied(&self, consensus: &Consensus, term: u64) {
        let end = consensus.status().last_log_index;
        while self.leads(consensus, term) && consensus.status().applied.map(|applied| applied.index) < end {
            sleep(BACKOFF).await;
        }
    }

    /// The id of a submission's record.
    fn id_of(bytes: &[u8]) -> Option<RecordId> {
        Submission::from_bytes(bytes).ok().map(|submission| submission.signed.id())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A leader with no quorum or a full disk retries twenty times a second. It must not log a warning for every
    /// attempt.
    #[tokio::test(start_paused = true)]
    async fn leader_that_cannot_propose_does_not_flood_the_log_with_warnings() {
        let mut term = LeaderTerm::new(5);
        let mut warned = 0;
        for _ in 0..1_200 {
            warned += u32::from(term.should_warn());
            tokio::time::advance(BACKOFF).await;
        }
        assert_eq!(warned, 6, "in a minute");
    }
}
