//! Apply: turns committed batches into leaves, one batch at a time, in order, and identically on every node.
//!
//! ```text
//! entry ─► batch verified? ─► advance time (checkpoint?) ─► each item: authentic? judge, new leaf ─► store: one frame
//!             │ no: void                                                                       │
//!             └───────────────► store: empty frame          heads equal? ─► verdicts sent, checkpoints to `publish`
//! ```
//!
//! After a crash before the store's append, the entry is applied again to the state replayed from the store. After a
//! crash later than that, either the leaves are there, or the unsynced tail is truncated in whole frames and applied
//! again. Verdicts that were already sent stay true, because they concern committed entries, which apply reproduces.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use async_trait::async_trait;
use bytes::Bytes;
use futures::StreamExt as _;
use tamga_consensus::{Application, CommittedEntry, EntryKind, Fatal, InstallError, LogPosition};
use tamga_ledger::batch::{Batch, BatchError, Item};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::judge::{CandidateHead, IntegrationOutcome, NewLeaf};
use tamga_ledger::kinds::{Content, Kind};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::promise::Judgement;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Authentic, Rejection, Submission, authenticate};
use tamga_ledger::verdict::Verdict;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::planted;
use tamga_store::{LogPosition as StorePosition, NewEntry};
use tokio::sync::mpsc;

use super::catchup::CatchUp;
use super::compaction::Compaction;
use crate::evidence::EvidenceCollector;
use crate::leader::watch::LeaderWatch;
use crate::publish::{PeerContact, PendingCheckpoint, record_skew};
use crate::roster::members::Members;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::lock::Lock;
use crate::shared::outbox::Outbox;
use crate::shared::verify::{CheckedItem, PreparedBatch, Verifier};
use crate::shared::waiters::Waiters;

/// The maximum number of upcoming Raft log entries whose signatures are verified while the current entry is applied.
const AHEAD: usize = 4;

/// The replicated state machine that consensus drives.
pub(crate) struct Machine {
    apply: Arc<Apply>,
    applied: Option<LogPosition>,
}

impl Machine {
    /// Creates a Raft state machine that resumes after the last log position applied to the ledger.
    pub(crate) fn new(apply: Arc<Apply>) -> Self {
        let applied = apply.ledger.store.position().map(from_store);
        Self { apply, applied }
    }
}

const fn from_store(position: StorePosition) -> LogPosition {
    let StorePosition { term, leader, index } = position;
    LogPosition { term, leader: tamga_consensus::NodeId(leader), index }
}

const fn to_store(position: LogPosition) -> StorePosition {
    let LogPosition { term, leader, index } = position;
    StorePosition { term, leader: leader.0, index }
}

#[async_trait]
impl Application for Machine {
    fn applied(&self) -> Option<LogPosition> {
        self.applied
    }

    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        let supervisor = self.apply.context.supervisor.clone();
        supervisor.guard("judge", self.apply_all(entries)).await.unwrap_or_else(|what| Err(Fatal::new(what)))
    }

    fn snapshot(&self) -> Option<(LogPosition, Bytes)> {
        let latest = self.apply.compaction.latest()?;
        Some((from_store(latest.position), latest.note))
    }

    async fn install(&mut self, position: LogPosition, snapshot: Bytes) -> Result<(), InstallError> {
        let supervisor = self.apply.context.supervisor.clone();
        let installed = supervisor.guard("catching up", self.catch_up(position, snapshot)).await;
        installed.unwrap_or_else(|what| Err(Fatal::new(what).into()))
    }
}

impl Machine {
    async fn apply_all(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        if self.apply.ledger.is_catch_up_unfinished() {
            // The ledger is ahead of the position that these entries follow.
            let fatal = Fatal::new("a catch-up with the other nodes was interrupted; the next start finishes it");
            self.apply.context.fail(fatal.what());
            return Err(fatal);
        }
        let last = entries.last().map(|entry| entry.position);
        let normal = entries.into_iter().filter(|entry| entry.kind == EntryKind::Normal);
        let prepared = normal.map(|entry| {
            let preparing = Arc::clone(&self.apply.verifier).prepared(entry.position, entry.payload);
            async move { (entry.position, preparing.await) }
        });
        let mut prepared = futures::stream::iter(prepared).buffered(AHEAD);
        let mut responses = Vec::new();
        while let Some((position, mut batch)) = prepared.next().await {
            let apply = Arc::clone(&self.apply);
            if batch.batch.as_ref().is_err_and(BatchError::wants_node) {
                // The batch was prepared before the leaf that registered its proposer. All earlier entries are applied
                // now, so try again.
                batch = Arc::clone(&apply.verifier).prepare(batch.payload).await;
            }
            let applied = self.apply.context.deps.blocking.run(move || apply.apply_batch(position, batch));
            applied.await.inspect_err(|fatal| self.apply.context.fail(fatal.what()))?;
            responses.push(Bytes::new());
        }
        self.applied = last.or(self.applied);
        Ok(responses)
    }

    async fn catch_up(&mut self, position: LogPosition, snapshot: Bytes) -> Result<(), InstallError> {
        if self.applied.is_some_and(|applied| applied.index >= position.index) {
            return Ok(());
        }
        // If the node crashes or this future is dropped, the next start finishes the transfer. See `catchup`.
        match self.apply.catchup.catch_up_to(to_store(position), &snapshot).await {
            Ok(()) => {
                self.applied = Some(position);
                self.apply.members.follow_ledger();
                Ok(())
            }
            Err(error) if error.is_interruption() => Err(InstallError::Interrupted(error.to_string())),
            Err(error) => {
                let fatal = Fatal::new(error.to_string());
                self.apply.context.fail(fatal.what());
                Err(fatal.into())
            }
        }
    }
}

/// The result of applying a batch.
#[derive(Debug, Default)]
struct BatchOutcome {
    leaves: Vec<(NewLeaf, u64)>,
    pending_checkpoints: Vec<PendingCheckpoint>,
    /// The records in the batch that can never enter the ledger, because they are not authentic or came too late.
    dropped: Vec<(RecordId, Item)>,
    duplicates: Vec<RecordId>,
}

/// Judges and stores committed batches.
#[derive(Debug)]
pub(crate) struct Apply {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) verifier: Arc<Verifier>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) contact: Arc<PeerContact>,
    pub(crate) leader_watch: Arc<LeaderWatch>,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) catchup: Arc<CatchUp>,
    pub(crate) compaction: Arc<Compaction>,
    pub(crate) waiters: Arc<Waiters>,
    pub(crate) outbox: Arc<Outbox>,
    /// Write access to the judging state.
    pub(crate) state: Arc<Lock<State>>,
    /// Sends pending checkpoints to the task that cosigns and publishes them.
    pub(crate) pending_checkpoints: mpsc::UnboundedSender<PendingCheckpoint>,
}

impl Apply {
    /// Applies one log entry. Blocks.
    fn apply_batch(&self, position: LogPosition, prepared: PreparedBatch) -> Result<(), Fatal> {
        let PreparedBatch { batch, items, payload } = prepared;
        self.compaction.count_applied(payload.len());
        let batch = batch.and_then(|batch| self.ledger.with_nodes(|nodes| batch.check_member(nodes)).map(|()| batch));
        let batch = match batch {
            Ok(batch) => {
                let epoch = self.ledger.with_nodes(Nodes::cluster_epoch);
                check_place(batch.into_batch(), items.len(), position, epoch)
            }
            Err(error) => Err(error.to_string()),
        };
        let outcome = match batch {
            Ok(batch) => {
                if let Some(other) = self.evidence.batches.keep(&batch, &payload) {
                    // The log has two batches with the same number, so the proposer reused it.
                    self.evidence.accuse_of_two(batch.proposer, &other, &payload);
                }
                self.judge_batch(&batch, items, position, &payload)?
            }
            Err(why) => {
                self.void_batch(position, &why, &payload);
                BatchOutcome::default()
            }
        };
        self.ledger.check_disk_index().map_err(Fatal::new)?;
        self.store_leaves(position, &outcome.leaves)?;
        // Leaf 0 brings the nodes of the genesis record into the state; decisions change them.
        if outcome.leaves.iter().any(|(leaf, _)| matches!(leaf.kind, Kind::Governance | Kind::Election)) {
            self.members.follow_ledger();
        }
        self.report_outcome(outcome);
        Ok(())
    }

    fn judge_batch(
        &self,
        batch: &Batch,
        items: Vec<CheckedItem>,
        position: LogPosition,
        payload: &[u8],
    ) -> Result<BatchOutcome, Fatal> {
        let mut outcome = BatchOutcome::default();
        let timing = self.timing(batch.time_ms, position.index);
        let mistimed;
        let batch = if planted::is("time-of-own-clock") {
            mistimed = Batch { time_ms: self.context.now_ms(), ..batch.clone() };
            &mistimed
        } else {
            batch
        };
        let passed = self.state.write().advance_time(batch.time_ms);
        if let (Some(candidate), Some(before)) = (&passed, self.ledger.store.position()) {
            self.compaction.record_pending(candidate.head.size, before);
        }
        outcome.pending_checkpoints.extend(passed.map(|candidate| self.candidate(candidate, timing)));
        {
            let mut state = self.state.write();
            for (number, (item, checked)) in items.into_iter().enumerate() {
                let place = (payload, number);
                self.judge_item(&mut state, batch, &item, checked, place, &mut outcome)?;
            }
        }
        if batch.cut == 1 {
            self.ledger.restoration.finish(self.context.deps.disk.as_ref());
            // Keep this a separate statement, so that the write lock is released before `repeat_pending_checkpoint`
            // reads.
            let new = self.state.write().checkpoint_candidate();
            let candidate = new.or_else(|| self.repeat_pending_checkpoint());
            if let Some(candidate) = &candidate {
                self.compaction.record_pending(candidate.head.size, to_store(position));
            }
            outcome.pending_checkpoints.extend(candidate.map(|candidate| self.candidate(candidate, timing)));
        }
        self.ledger.last_batch_ms.fetch_max(batch.time_ms, Ordering::Relaxed);
        metrics::counter!("tamga_batches_applied_total").increment(1);
        Ok(outcome)
    }

    fn judge_item(
        &self,
        state: &mut State,
        batch: &Batch,
        item: &Item,
        checked: Result<Box<Authentic>, Rejection>,
        (payload, number): (&[u8], usize),
        outcome: &mut BatchOutcome,
    ) -> Result<(), Fatal> {
        let authentic = match self.check_again(state, item, checked) {
            Ok(authentic) => authentic,
            Err(rejection) => {
                // The proposer signed a batch with an item that no honest node would admit.
                tracing::warn!(
                    proposer = batch.proposer,
                    code = rejection.slug(),
                    "a batch contains an unauthentic item"
                );
                self.evidence.accuse_proposer(state, payload, number, &item.0);
                if let Ok(submission) = Submission::from_bytes(&item.0) {
                    outcome.dropped.push((submission.signed.id(), item.clone()));
                }
                return Ok(());
            }
        };
        let id = *authentic.id();
        if state.is_too_late(batch.time_ms, &authentic) {
            tracing::warn!(proposer = batch.proposer, %id, "dropped an admission after the retention period");
            outcome.dropped.push((id, item.clone()));
            return Ok(());
        }
        if state.lacks_voters_to_judge(batch.time_ms, &authentic) {
            return Err(Fatal::new(
                "this node cannot judge an identification, because it lacks the erased list of admitted voters; \
                 replace it with a new node, which takes the verdict from its peers",
            ));
        }
        let author = authentic.record().author_key();
        match state.integrate(batch.time_ms, *authentic) {
            IntegrationOutcome::Leaf(leaf) => {
                if let Verdict::Refused(refusal) = leaf.verdict {
                    self.evidence.accuse_holder(author, refusal, &item.0);
                }
                outcome.leaves.push((*leaf, state.time_ms()));
            }
            IntegrationOutcome::Duplicate { .. } => outcome.duplicates.push(id),
            IntegrationOutcome::Full => return Err(Fatal::new("the ledger is full")),
        }
        Ok(())
    }

    /// Makes the final decision on whether a record in a batch is authentic. It uses the keys that are registered at
    /// exactly this point in the Raft log.
    fn check_again(
        &self,
        state: &State,
        item: &Item,
        checked: Result<Box<Authentic>, Rejection>,
    ) -> Result<Box<Authentic>, Rejection> {
        let wants_key = match &checked {
            Ok(authentic) => authentic.wants_key(),
            Err(rejection) => rejection.wants_key(),
        };
        let authentic = if wants_key {
            Box::new(authenticate(&item.0, self.context.trust.election_id(), &state)?)
        } else {
            checked?
        };
        // Leaf 0 must be the configured genesis record, and no other leaf may be a genesis record.
        let genesis = matches!(authentic.content(), Content::Election(_));
        let own = || ElectionId::of_genesis(&authentic.signed().record) == *self.context.trust.election_id();
        if genesis != state.size().is_empty() || (genesis && !own()) {
            return Err(Rejection::WrongElection(authentic.record().election));
        }
        Ok(authentic)
    }

    fn void_batch(&self, position: LogPosition, why: &str, payload: &[u8]) {
        tracing::error!(%position, why, "a void batch was committed; it adds no entries");
        metrics::counter!("tamga_batches_void_total").increment(1);
        self.evidence.files.keep_raw("void-batch", self.context.now_ms(), payload);
    }

    fn store_leaves(&self, position: LogPosition, leaves: &[(NewLeaf, u64)]) -> Result<(), Fatal> {
        let entries: Vec<NewEntry<'_>> = leaves
            .iter()
            .map(|(leaf, _)| NewEntry {
                entry: &leaf.entry,
                confidential: &leaf.confidential,
                class: leaf.kind.confidential_class().map_or(0, |class| class as u8),
            })
            .collect();
        let stored =
            self.ledger.store.append(to_store(position), &entries).map_err(|error| Fatal::new(error.to_string()))?;
        let judged = self.ledger.state.read().head();
        if stored != judged {
            return Err(Fatal::new(format!(
                "at {position} the ledger's files have roots {:?} and judging has {:?}: memory or software is at fault; \
                 nothing more is signed",
                stored, judged
            )));
        }
        Ok(())
    }

    /// Reports a batch's outcome: sends the verdicts to waiting callers, removes the batch's records from the outbox,
    /// and queues the pending checkpoints for signing.
    fn report_outcome(&self, outcome: BatchOutcome) {
        for run in outcome.leaves.chunk_by(|(one, _), (next, _)| verdict_name(one) == verdict_name(next)) {
            metrics::counter!("tamga_leaves_total", "verdict" => verdict_name(&run[0].0)).increment(run.len() as u64);
        }
        for (leaf, _) in &outcome.leaves {
            if let (Kind::Identification, Verdict::Refused(refusal)) = (leaf.kind, &leaf.verdict) {
                metrics::counter!("tamga_identifications_rejected_total", "code" => refusal.slug()).increment(1);
            }
        }
        self.waiters.deliver_verdicts(outcome.leaves.iter().map(|(leaf, time_ms)| {
            (leaf.id, Judgement { leaf: leaf.index, time_ms: *time_ms, verdict: leaf.verdict.clone() })
        }));
        let applied = outcome.leaves.iter().map(|(leaf, _)| &leaf.id);
        self.outbox.remove(applied.chain(&outcome.duplicates), self.context.now_ms());
        for (id, item) in &outcome.dropped {
            self.outbox.remove_exactly(id, &item.0);
        }
        for candidate in outcome.pending_checkpoints {
            self.ledger.last_pending_size.store(candidate.head.size.get(), Ordering::Relaxed);
            // The receiver is only gone when the node is stopping.
            let _ = self.pending_checkpoints.send(candidate);
        }
    }

    /// Returns the pending checkpoint at the end of the ledger so that it can be offered for signing again, unless this
    /// node knows that it is published. Does not change the judging state.
    ///
    /// After a restart, a node signs an earlier pending checkpoint only once it sees a peer's signature on it. If no
    /// node had signed the checkpoint, it would therefore stay unsigned unless it was offered again.
    fn repeat_pending_checkpoint(&self) -> Option<CandidateHead> {
        let state = self.ledger.state.read();
        let head = state.head();
        let published = self.ledger.published.borrow().as_ref().map_or(0, |published| published.checkpoint.size.get());
        let again = head.size.get() == state.last_cut_size() && head.size.get() > published;
        again.then(|| CandidateHead { head, time_ms: state.time_ms() })
    }

    fn candidate(&self, CandidateHead { head, time_ms }: CandidateHead, timing: Timing) -> PendingCheckpoint {
        // Only apply changes the state, and this is apply, so the state cannot change during the computation.
        let view = timing.near_tip.then(|| self.ledger.views.compute(&self.ledger.state.read()));
        PendingCheckpoint { head, time_ms, view, skew_ms: timing.skew_ms, comparable: timing.comparable }
    }

    /// Computes the difference between this node's clock and a batch's timestamp. Also determines whether the
    /// difference is true clock skew or could be due to late delivery of the batch.
    fn timing(&self, batch_ms: u64, index: u64) -> Timing {
        let now_ms = self.context.now_ms();
        let skew_ms = i64::try_from(i128::from(now_ms) - i128::from(batch_ms)).unwrap_or(i64::MAX);
        let tip = self.context.consensus.get().and_then(|consensus| consensus.status().last_log_index);
        let near_tip = tip.is_some_and(|tip| tip <= index + NEAR_TIP_ENTRIES);
        let comparable = if skew_ms < 0 {
            // A batch that only repeats the ledger's time, which a wrong clock once pushed ahead, is not a new error.
            batch_ms > self.ledger.state.read().time_ms()
        } else {
            let in_time = skew_ms.unsigned_abs() < self.context.tuning.skew_warn_ms || self.contact.hears_in_time();
            near_tip && !self.context.is_catching_up() && in_time
        };
        if comparable {
            self.time.skew_ms.store(skew_ms, Ordering::Relaxed);
            record_skew(skew_ms);
        }
        Timing { near_tip, comparable, skew_ms }
    }
}

/// The maximum distance, in Raft log entries, between a pending checkpoint and the end of the log. If a checkpoint is
/// further back, this node neither signs it nor computes its view.
const NEAR_TIP_ENTRIES: u64 = 64;

#[derive(Debug, Clone, Copy)]
struct Timing {
    near_tip: bool,
    comparable: bool,
    skew_ms: i64,
}

/// Checks that a batch was signed for the current cluster epoch, and for the Raft term in which it was committed. As an
/// exception, a single-record batch may be signed for the next epoch, because its record starts that epoch.
fn check_place(batch: Batch, items: usize, position: LogPosition, epoch: u32) -> Result<Batch, String> {
    let Batch { proposer, term, .. } = batch;
    let begins_next = items == 1 && epoch.checked_add(1) == Some(batch.epoch);
    if batch.epoch != epoch && !begins_next {
        return Err(format!("it was signed for cluster epoch {}, not {epoch}", batch.epoch));
    }
    if term != position.term || u64::from(proposer) != position.leader.0 {
        return Err(format!("it was signed by node {proposer} for term {term}"));
    }
    Ok(batch)
}

fn verdict_name(leaf: &NewLeaf) -> &'static str {
    match leaf.verdict.number() {
        0 => "accepted",
        1 => "flagged",
        _ => "refused",
    }
}
