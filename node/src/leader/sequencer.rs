//! The sequencer. While this node is the leader, it packs records into signed batches and proposes them one at a time.
//!
//! A crash or loss of leadership is safe at any point. A batch is either committed or not. Unapplied records are still
//! in the outbox of the node that promised them, which sends them again. If a record ends up in two batches, apply
//! treats the second as a duplicate.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use tamga_consensus::{Consensus, ProposeError, Role};
use tamga_ledger::batch::{BATCH_ITEM_BYTES_MAX, BATCH_ITEMS_MAX, Batch, Item};
use tamga_ledger::ids::RecordId;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

use crate::shared::clock::TimeKeeper;
use super::proofs::ForwardedProofs;
use super::relay::Relay;
use crate::shared::ledger::Ledger;
use crate::shared::proofs::is_cell_proof;
use crate::shared::verify::{Checked, Verifier, digest};
use crate::shared::context::Context;
use crate::shared::linger::Gathering;
use crate::roster::peers::FORWARD_RECORDS_MAX;
use super::totals::TotalScreen;
use crate::roster::epoch::Epoch;

/// The delay after a failed proposal or read.
const BACKOFF: Duration = Duration::from_millis(50);
/// How long a pending checkpoint may stay unpublished on an idle ledger before it is proposed again.
const REPEAT_CANDIDATE: Duration = Duration::from_secs(15);
/// The minimum interval between warnings about failed proposals. A leader without a quorum retries many times a second.
const TELL_EVERY: Duration = Duration::from_secs(10);
/// Batches larger than this are signed on a blocking thread.
const SIGN_INLINE_BYTES: usize = 64 << 10;
/// A batch with this many records indicates high load, for the batching delay ([`Gathering`]). Other nodes batch-verify
/// its signatures.
const LARGE_BATCH: usize = 96;

/// One term of leadership.
struct Term {
    term: u64,
    /// Number of the next batch in this term.
    number: u64,
    /// When the last batch was proposed.
    proposed: Instant,
    /// When a failed proposal was last logged.
    told: Option<Instant>,
    gathering: Gathering,
    totals: TotalScreen,
}

impl Term {
    fn new(term: u64) -> Self {
        Self {
            term,
            number: 1,
            proposed: Instant::now(),
            told: None,
            gathering: Gathering::new(LARGE_BATCH),
            totals: TotalScreen::default(),
        }
    }

    /// Rate-limits the warning about failed proposals. Returns whether to log one now.
    fn is_to_tell(&mut self) -> bool {
        let due = self.told.is_none_or(|told| told.elapsed() >= TELL_EVERY);
        if due {
            self.told = Some(Instant::now());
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
    /// The cluster epoch that this node takes part in.
    pub(crate) epoch: Arc<Epoch>,
    /// The genesis record as a submission.
    pub(crate) genesis: Bytes,
}

impl Sequencer {
    /// Sequences records whenever this node is the leader, until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let mut statuses = consensus.watch_status();
        while let Some(term) = self.ledger.leads_next(&mut statuses).await {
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

    fn leads(&self, consensus: &Consensus, term: u64) -> bool {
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
        tracing::info!(term, "this node leads");
        let mut term = Term::new(term);
        while self.leads(consensus, term.term) {
            self.next_batch(consensus, &mut term).await;
        }
        tracing::info!(term = term.term, batches = term.number - 1, "this node leads no more");
    }

    /// Proposes one batch, or waits until there is a reason to.
    async fn next_batch(self: &Arc<Self>, consensus: &Consensus, term: &mut Term) {
        if self.time.batch_time_ms().is_none() {
            // This node's clock is wrong, so leadership is being transferred. Records wait in the queue and in their
            // outboxes.
            return sleep(BACKOFF).await;
        }
        if self.ledger.store.size().is_empty() {
            let genesis = Self::id_of(&self.genesis).map(|id| (id, self.genesis.clone()));
            return self.propose(consensus, term, genesis.into_iter().collect(), false).await;
        }
        if let Some((id, decision)) = self.ledger.with_nodes(|nodes| self.epoch.due(nodes)) {
            if self.ledger.state.read().leaf_of(&id).is_some() {
                return self.context.fail("the ledger has refused the decision by which this cluster was recovered");
            }
            return self.propose(consensus, term, vec![(id, decision)], false).await;
        }
        term.gathering.wait(|| self.queue.len()).await;
        let mut records = {
            let state = self.ledger.state.read();
            self.queue.take(BATCH_ITEMS_MAX, BATCH_ITEM_BYTES_MAX, |id| state.leaf_of(id).is_some())
        };
        term.gathering.took(records.len());
        term.totals.screen(&mut records, &self.queue, &self.ledger, self.time.now_ms());
        if records.is_empty() {
            return self.idle(consensus, term).await;
        }
        self.propose(consensus, term, records, false).await;
    }

    /// Waits while the queue is empty. Once the checkpoint interval has passed, proposes a pending checkpoint so that
    /// the last records get published.
    async fn idle(self: &Arc<Self>, consensus: &Consensus, term: &mut Term) {
        let interval = Duration::from_millis(self.context.trust.election().checkpoint_interval_ms);
        let uncut = self.ledger.last_candidate.load(Ordering::Relaxed) < self.ledger.store.size().get();
        let published = self.ledger.published.borrow().as_ref().map_or(0, |published| published.checkpoint.size.get());
        let unpublished = published < self.ledger.store.size().get();
        let cut_at = match (uncut, unpublished) {
            (true, _) => term.proposed + interval,
            (false, true) => term.proposed + REPEAT_CANDIDATE.max(interval * 10),
            (false, false) => Instant::now() + Duration::from_secs(3_600),
        };
        let mut statuses = consensus.watch_status();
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

    async fn propose(self: &Arc<Self>, consensus: &Consensus, term: &mut Term, records: Vec<QueuedRecord>, cut: bool) {
        let Some(time_ms) = self.time.batch_time_ms() else {
            self.queue.put_back(records);
            return sleep(BACKOFF).await;
        };
        let bytes = records.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
        let batch = self.batch(term, time_ms, &records, cut);
        let sign = |key: &dyn Signer| batch.sign_with(key).map(|signed| signed.bytes().to_vec());
        let signed = if bytes <= SIGN_INLINE_BYTES {
            self.context.signing(&self.context.secrets.batch, sign).await
        } else {
            let signer = Arc::clone(&self.context.secrets.batch);
            self.context.seams.blocking.run(move || sign(&*signer)).await
        };
        let Ok(payload) = signed else {
            // This leader cannot sign. The records are forwarded again once another node leads.
            self.queue.put_back(records);
            return sleep(BACKOFF).await;
        };
        let started = Instant::now();
        term.proposed = started;
        // Never reuse a number, even if the proposal fails: two batches with one number are evidence of misbehaviour.
        term.number += 1;
        metrics::histogram!("tamga_batch_items").record(records.len() as f64);
        match consensus.propose_in(term.term, Bytes::from(payload)).await {
            Ok(_) => {
                metrics::histogram!("tamga_batch_seconds").record(started.elapsed().as_secs_f64());
                // The batch is applied, so each record is now a leaf, already was one, or can never be one.
                self.queue.done(&records);
            }
            Err(error) => self.not_proposed(consensus, term, error, records).await,
        }
    }

    fn batch(&self, term: &Term, time_ms: u64, records: &[QueuedRecord], cut: bool) -> Batch {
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

    async fn not_proposed(
        &self,
        consensus: &Consensus,
        term: &mut Term,
        error: ProposeError,
        records: Vec<QueuedRecord>,
    ) {
        match &error {
            ProposeError::Fatal(fatal) => self.context.fail(fatal.what()),
            ProposeError::NotLeader { .. } => {}
            // After `Unknown`, the batch may still commit. Records that are applied in time are dropped from the next
            // batch, and apply recognises the rest as duplicates.
            ProposeError::Unknown(_) | ProposeError::Unavailable(_) | ProposeError::TooLarge { .. } => {
                if term.is_to_tell() {
                    tracing::warn!(%error, records = records.len(), "a batch was not proposed; its records stay queued");
                }
            }
        }
        metrics::counter!("tamga_batches_not_proposed_total").increment(1);
        self.queue.put_back(records);
        sleep(BACKOFF).await;
        if matches!(error, ProposeError::Unknown(_)) {
            self.wait_until_log_is_applied(consensus, term.term).await;
        }
    }

    /// Waits until the end of the log is applied here, or the term is over.
    ///
    /// A leader never drops an entry of its own log, so a batch that timed out is committed already or will be before
    /// any later one. Proposing its records again would only fill the log with copies.
    async fn wait_until_log_is_applied(&self, consensus: &Consensus, term: u64) {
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

// ---- Records that wait for this node, the leader, to sequence them

/// The minimum size charged for a record, so that many tiny records cannot bypass the memory limit.
const RECORD_BYTES_MIN: usize = 128;

/// The leader's queue. It ignores duplicates of a record from [`push`](Self::push) until [`done`](Self::done).
#[derive(Debug)]
pub(crate) struct Queue {
    inner: Arc<Mutex<Inner>>,
    bytes_max: usize,
    /// Notified when a record is pushed.
    pub(crate) pushed: Notify,
}

#[derive(Debug, Default)]
struct Inner {
    queue: VecDeque<(RecordId, Bytes)>,
    known: HashSet<RecordId>,
    bytes: usize,
    /// The bytes reserved for records that have been received and are still being checked.
    reserved: usize,
}

/// A record on its way into a batch.
pub(crate) type QueuedRecord = (RecordId, Bytes);

/// Queue capacity reserved for records that are being checked. It is released on drop.
#[derive(Debug)]
pub(crate) struct Reserved {
    inner: Arc<Mutex<Inner>>,
    bytes: usize,
}

impl Drop for Reserved {
    fn drop(&mut self) {
        lock(&self.inner).reserved -= self.bytes;
    }
}

fn lock(inner: &Mutex<Inner>) -> MutexGuard<'_, Inner> {
    inner.lock()
}

impl Queue {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self { inner: Arc::default(), bytes_max, pushed: Notify::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        lock(&self.inner)
    }

    /// Reserves capacity for records that must be checked before they are pushed, because they already use memory.
    /// Returns `None` if there is not enough.
    pub(crate) fn reserve<'a>(&self, records: impl Iterator<Item = &'a Bytes>) -> Option<Reserved> {
        let bytes = records.map(|record| record.len().max(RECORD_BYTES_MIN)).sum();
        let mut inner = self.lock();
        if inner.bytes + inner.reserved + bytes > self.bytes_max {
            return None;
        }
        inner.reserved += bytes;
        drop(inner);
        Some(Reserved { inner: Arc::clone(&self.inner), bytes })
    }

    /// Like [`push`](Self::push), using capacity that was reserved for the record.
    pub(crate) fn push_reserved(&self, reserved: &mut Reserved, id: RecordId, bytes: Bytes) -> bool {
        let part = bytes.len().min(reserved.bytes);
        let mut inner = self.lock();
        reserved.bytes -= part;
        inner.reserved -= part;
        let pushed = inner.push(id, bytes, self.bytes_max);
        drop(inner);
        self.pushed.notify_one();
        pushed
    }

    /// Adds a record. Returns true if it is now queued, and false if the queue is full.
    pub(crate) fn push(&self, id: RecordId, bytes: Bytes) -> bool {
        let pushed = self.lock().push(id, bytes, self.bytes_max);
        self.pushed.notify_one();
        pushed
    }

    /// Takes the records for the next batch, in order of arrival.
    ///
    /// Records for which `is_applied` is true are dropped here rather than afterwards, so a batch that is not full
    /// shows that nothing else was waiting.
    pub(crate) fn take(
        &self,
        records_max: usize,
        bytes_max: usize,
        is_applied: impl Fn(&RecordId) -> bool,
    ) -> Vec<QueuedRecord> {
        let mut inner = self.lock();
        let mut taken = Vec::new();
        let mut bytes = 0;
        while let Some((id, next)) = inner.queue.pop_front() {
            if is_applied(&id) {
                inner.forget(&id, next.len());
                continue;
            }
            bytes += next.len();
            if taken.len() >= records_max || (bytes > bytes_max && !taken.is_empty()) {
                inner.queue.push_front((id, next));
                break;
            }
            taken.push((id, next));
        }
        taken
    }

    /// Returns records to the front of the queue, keeping their order.
    pub(crate) fn put_back(&self, records: Vec<QueuedRecord>) {
        let mut inner = self.lock();
        for record in records.into_iter().rev() {
            inner.queue.push_front(record);
        }
    }

    /// Releases records that were taken and are now in the ledger, or never will be.
    pub(crate) fn done(&self, records: &[QueuedRecord]) {
        let mut inner = self.lock();
        for (id, bytes) in records {
            inner.forget(id, bytes.len());
        }
    }

    /// Clears the queue at the end of a term. The nodes that promised the records still have them.
    ///
    /// The queue is kept if this node already `leads` again, because those nodes have then forwarded their records for
    /// the new term and would only resend them after `reforward_after`. Callers check for leadership before they push,
    /// so `leads` must be evaluated under the lock.
    pub(crate) fn end_term(&self, leads: impl FnOnce() -> bool) {
        let mut inner = self.lock();
        if !leads() {
            *inner = Inner { reserved: inner.reserved, ..Inner::default() };
        }
    }

    /// Returns the number of queued records.
    pub(crate) fn len(&self) -> usize {
        self.lock().queue.len()
    }
}

impl Inner {
    fn push(&mut self, id: RecordId, bytes: Bytes, bytes_max: usize) -> bool {
        if self.known.contains(&id) {
            return true;
        }
        if self.bytes + self.reserved + bytes.len() > bytes_max {
            return false;
        }
        self.known.insert(id);
        self.bytes += bytes.len();
        self.queue.push_back((id, bytes));
        true
    }

    fn forget(&mut self, id: &RecordId, bytes: usize) {
        if self.known.remove(id) {
            self.bytes -= bytes;
        }
    }
}

/// The number of attempts for a forwarded record with an unknown key. This leader may be slightly behind the node that
/// admitted it.
const KEY_RETRIES: u32 = 5;
const KEY_RETRY: Duration = Duration::from_millis(50);

/// Receives the records that other nodes forward to this node as the leader.
#[derive(Debug)]
pub(crate) struct Forwarded {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) verifier: Arc<Verifier>,
    pub(crate) queue: Arc<Queue>,
    /// Handles records that are meant for another leader.
    pub(crate) relay: Arc<Relay>,
    pub(crate) proofs: ForwardedProofs,
}

impl Forwarded {
    pub(super) fn leads(&self) -> bool {
        self.context.consensus.get().is_some_and(|consensus| consensus.status().role == Role::Leader)
    }

    /// Handles a peer's `Forward` call, and returns whether the records were accepted.
    ///
    /// Accepted only means queued for checking, so the node that promised them must keep them. They count towards the
    /// queue's memory limit from now on, so that no peer can exceed it.
    pub(crate) fn take(self: &Arc<Self>, from: u32, submissions: &[Bytes]) -> bool {
        if !self.leads() || self.context.is_stopping() || submissions.len() > FORWARD_RECORDS_MAX {
            return false;
        }
        let Some(reserved) = self.queue.reserve(submissions.iter()) else { return false };
        // Copy the bytes, so that one record cannot keep the whole message in memory.
        let due = submissions.iter().map(|bytes| Item(bytes.to_vec())).collect();
        let this = Arc::clone(self);
        tokio::spawn(async move { this.check_forwarded(from, due, reserved).await });
        true
    }

    async fn check_forwarded(self: Arc<Self>, from: u32, mut due: Vec<Item>, mut reserved: Reserved) {
        for _ in 0..KEY_RETRIES {
            let checked = self.verifier.check_items(std::mem::take(&mut due)).await;
            let queued = checked.into_iter().filter_map(|checked| self.queue_forwarded(from, checked, &mut reserved));
            due = queued.collect();
            if due.is_empty() {
                return;
            }
            sleep(KEY_RETRY).await;
        }
    }

    /// Queues an authentic record. Returns the item for a retry if it needs a key that may be registered shortly.
    fn queue_forwarded(self: &Arc<Self>, from: u32, (item, result): Checked, reserved: &mut Reserved) -> Option<Item> {
        match result {
            Ok(authentic) => {
                let id = *authentic.id();
                if self.ledger.is_applied(&id) {
                    return None;
                }
                let bytes = Bytes::from(item.0);
                if is_cell_proof(&authentic) {
                    self.queue_proof(from, bytes, *authentic);
                } else {
                    self.verifier.verified_cache.keep(digest(&bytes), bytes.len(), authentic);
                    self.queue.push_reserved(reserved, id, bytes);
                }
                None
            }
            Err(rejection) if rejection.wants_key() => Some(item),
            Err(rejection) => {
                // An honest node forwards only what it has admitted.
                tracing::warn!(from, code = rejection.slug(), "a node forwarded an unauthentic record; it is dropped");
                metrics::counter!("tamga_forwarded_unauthentic_total").increment(1);
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(number: u8) -> (RecordId, Bytes) {
        (RecordId([number; 32]), Bytes::from(vec![number; 400]))
    }

    fn push(pending: &Queue, number: u8) -> bool {
        let (id, bytes) = record(number);
        pending.push(id, bytes)
    }

    /// Without a quorum or with a full disk, a leader retries twenty times a second for as long as the problem lasts.
    #[tokio::test(start_paused = true)]
    async fn a_leader_that_cannot_propose_does_not_fill_the_log() {
        let mut term = Term::new(5);
        let mut told = 0;
        for _ in 0..1_200 {
            told += u32::from(term.is_to_tell());
            tokio::time::advance(BACKOFF).await;
        }
        assert_eq!(told, 6, "in a minute");
    }

    #[test]
    fn records_count_from_the_moment_they_are_taken() {
        let pending = Queue::new(1_000);
        let two = [record(1).1, record(2).1];
        let mut reserved = pending.reserve(two.iter()).unwrap();
        assert!(pending.reserve(two.iter()).is_none(), "what is being checked is in memory too");
        assert!(!push(&pending, 9));
        let (id, bytes) = record(1);
        assert!(pending.push_reserved(&mut reserved, id, bytes));
        assert!(pending.reserve(two[..1].iter()).is_none(), "one is queued, the other still being checked");
        drop(reserved);
        assert!(push(&pending, 3), "the other was not authentic");
        assert!(!push(&pending, 4));
        pending.end_term(|| false);
        let state = pending.lock();
        assert_eq!((state.bytes, state.reserved), (0, 0));
    }

    #[test]
    fn room_that_is_reserved_outlives_the_term() {
        let pending = Queue::new(1_000);
        let one = [record(1).1];
        let reserved = pending.reserve(one.iter()).unwrap();
        pending.end_term(|| false);
        assert_eq!(pending.lock().reserved, 400);
        drop(reserved);
        assert_eq!(pending.lock().reserved, 0);
    }

    /// A leader that is deposed and re-elected during a proposal receives records for the new term before it has
    /// finished the old one.
    #[test]
    fn records_for_the_next_term_outlive_the_last() {
        let pending = Queue::new(1_000);
        assert!(push(&pending, 1));
        pending.end_term(|| true);
        assert_eq!(pending.take(5, usize::MAX, |_| false), [record(1)]);
        pending.end_term(|| false);
        assert!(push(&pending, 1) && pending.len() == 1, "it is forgotten, and comes again");
    }

    #[test]
    fn many_short_records_are_not_free() {
        let pending = Queue::new(1_000);
        let empty = vec![Bytes::new(); 512];
        assert!(pending.reserve(empty.iter()).is_none());
    }

    #[test]
    fn a_batch_that_is_not_full_leaves_nothing_behind() {
        let pending = Queue::new(10_000);
        for number in 0..10 {
            assert!(push(&pending, number));
        }
        let applied = |id: &RecordId| id.0[0] < 4;
        let taken = pending.take(5, usize::MAX, applied);
        assert_eq!(taken.iter().map(|(id, _)| id.0[0]).collect::<Vec<_>>(), [4, 5, 6, 7, 8]);
        assert_eq!(pending.len(), 1);
        assert_eq!(pending.lock().bytes, 6 * 400, "what is applied is forgotten");
    }
}
