//! Verifies the items of a payload in parallel, ahead of apply.
//!
//! Preparation starts as soon as a payload is appended to the log, so signature checks overlap with replication.
//! Admission and the leader use the same [`Verifier`], so that each node verifies a record only once.
//!
//! Apply uses the prepared result, or prepares the payload itself if there is none. The result does not depend on when
//! it was computed, unless it reports a missing key ([`Authentic::wants_key`]). Apply checks those items again.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use tamga_consensus::LogPosition;
use tamga_ledger::batch::{BatchError, Item, SignedBatch};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Content;
use tamga_ledger::submission::{Authentic, Confidential, Rejection, Submission, authenticate, authenticate_all};
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::oneshot;

use super::context::Context;
use super::ledger::Ledger;
use super::pool::SignaturePool;
use super::proofs::{ProofVerifier, is_cell_proof};

/// The maximum total size of the Raft payloads that are decoded and verified in advance. Payloads beyond this limit are
/// verified when they are applied.
const AHEAD_BYTES_MAX: usize = 32 << 20;
/// The number of submissions that one task verifies.
const ITEMS_A_TASK: usize = 16;
/// The minimum number of submissions for each verification task when a large batch is split up. Verifying more
/// signatures together makes each one cheaper.
const ITEMS_TOGETHER: usize = 512;
/// The minimum number of identifications for which batch verification saves enough time to justify using fewer cores.
const BATCH_VERIFY_ITEMS_MIN: usize = 160;
/// Up to this many bytes of records are verified on the calling thread. They hold only a few signatures, and two thread
/// switches would take about as long.
const INLINE_BYTES_MAX: usize = 2 << 10;
/// The maximum number of threads that verify one batch.
const TASKS_MAX: usize = 4;

/// A submission from a batch, and the result of authenticating it.
pub(crate) type CheckedItem = (Item, Result<Box<Authentic>, Rejection>);

/// A Raft payload that has been decoded and verified, and is ready to be applied.
#[derive(Debug)]
pub(crate) struct PreparedBatch {
    /// The signed batch with its submissions removed, or the reason why the batch is invalid.
    pub(crate) batch: Result<SignedBatch, BatchError>,
    /// The batch's items, each with the result of authenticating it.
    pub(crate) items: Vec<CheckedItem>,
    /// The original payload, kept in case it is needed as evidence.
    pub(crate) payload: Bytes,
}

/// The results of decoding and verifying Raft payloads in advance, by log index.
#[derive(Debug, Default)]
pub(crate) struct PreparedBatches(Mutex<PreparedState>);

#[derive(Debug, Default)]
struct PreparedState {
    ahead: BTreeMap<u64, PendingPreparation>,
    bytes: usize,
    /// The sizes of the unapplied Raft payloads, by log index. An applied payload stays in the map until the next call
    /// to `backlog_bytes`.
    backlog: BTreeMap<u64, usize>,
}

#[derive(Debug)]
struct PendingPreparation {
    position: LogPosition,
    bytes: usize,
    result: oneshot::Receiver<PreparedBatch>,
}

impl PreparedBatches {
    fn lock(&self) -> MutexGuard<'_, PreparedState> {
        self.0.lock()
    }

    /// Records the size of the payload at a Raft log index. The size is overwritten if a later leader replaces that
    /// entry.
    pub(crate) fn note(&self, index: u64, bytes: usize) {
        self.lock().backlog.insert(index, bytes);
    }

    /// Returns the total size, in bytes, of the payloads in the Raft log after index `applied`.
    pub(crate) fn backlog_bytes(&self, applied: Option<u64>) -> u64 {
        let mut inner = self.lock();
        if let Some(applied) = applied {
            inner.backlog = inner.backlog.split_off(&(applied + 1));
        }
        inner.backlog.values().map(|bytes| *bytes as u64).sum()
    }

    /// Reserves memory for turning a Raft payload into a prepared batch, and returns the channel on which to send that
    /// batch. Returns `None` if the memory limit would be exceeded.
    pub(crate) fn reserve(&self, position: LogPosition, bytes: usize) -> Option<oneshot::Sender<PreparedBatch>> {
        let mut inner = self.lock();
        if inner.bytes + bytes > AHEAD_BYTES_MAX {
            return None;
        }
        let (send, result) = oneshot::channel();
        inner.bytes += bytes;
        if let Some(dropped) = inner.ahead.insert(position.index, PendingPreparation { position, bytes, result }) {
            inner.bytes -= dropped.bytes;
        }
        Some(send)
    }

    /// Waits until the batch at exactly this Raft log position has been prepared, and returns it. Returns `None` if its
    /// preparation never started. Any batches prepared for earlier positions are discarded.
    async fn take(&self, position: LogPosition) -> Option<PreparedBatch> {
        let slot = {
            let mut inner = self.lock();
            let later = inner.ahead.split_off(&(position.index + 1));
            let mut passed = std::mem::replace(&mut inner.ahead, later);
            inner.bytes -= passed.values().map(|slot| slot.bytes).sum::<usize>();
            passed.remove(&position.index)
        };
        // Another leader's entry may have taken the place of the one that was prepared.
        slot.filter(|slot| slot.position == position)?.result.await.ok()
    }
}

/// Checks signatures in parallel, before their batches are applied.
#[derive(Debug)]
pub(crate) struct Verifier {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) verified_cache: VerifiedCache,
    pub(crate) prepared: PreparedBatches,
    pub(crate) pool: SignaturePool,
    pub(crate) proofs: ProofVerifier,
}

impl Verifier {
    /// Returns the decoded and verified batch for a Raft payload, reusing the result if it was computed in advance.
    pub(crate) async fn prepared(self: Arc<Self>, position: LogPosition, payload: Bytes) -> PreparedBatch {
        match self.prepared.take(position).await {
            Some(prepared) => prepared,
            None => self.prepare(payload).await,
        }
    }

    /// Decodes a Raft payload into a batch, and verifies the batch's signature and its submissions.
    pub(crate) async fn prepare(self: Arc<Self>, payload: Bytes) -> PreparedBatch {
        let this = Arc::clone(&self);
        let bytes = payload.clone();
        let read = self.context.deps.blocking.run(move || {
            // Only use nodes from the ledger. Node ids and keys are never reused, so a node that is known now has the
            // same key at the batch's position. If it is not known yet, apply verifies again.
            let key_of = |id| this.ledger.with_nodes(|nodes| nodes.batch_key(id));
            let mut batch = SignedBatch::verify(&bytes, this.context.trust.election_id(), key_of)?;
            let items = batch.take_items();
            // Check a small batch right here, because switching threads again would take longer.
            let (few, many) = if items.len() <= ITEMS_A_TASK { (items, Vec::new()) } else { (Vec::new(), items) };
            Ok((batch, this.check(few), many))
        });
        match read.await {
            Ok((batch, mut items, many)) => {
                items.extend(self.check_items(many).await);
                self.verify_proofs(&mut items, batch.batch().time_ms).await;
                PreparedBatch { batch: Ok(batch), items, payload }
            }
            Err(error) => PreparedBatch { batch: Err(error), items: Vec::new(), payload },
        }
    }

    /// Verifies the cell proofs of a batch, so that they need not be verified under the state's lock when the batch is
    /// applied.
    async fn verify_proofs(&self, items: &mut [CheckedItem], time_ms: u64) {
        let mut proofs = Vec::new();
        for (item, result) in items {
            if let Ok(proof) = result
                && is_cell_proof(proof)
                && self.is_worth_verifying(time_ms, proof)
            {
                let shared = self.proofs.share(digest(&item.0), Authentic::clone(proof));
                Authentic::clone_from(proof, &shared);
                proofs.push(shared);
            }
        }
        self.proofs.verify_sequenced(proofs).await;
    }

    /// Returns whether a cell proof's signers are authorised to submit it. If not, the rules reject the proof without
    /// verifying it.
    pub(crate) fn is_worth_verifying(&self, time_ms: u64, proof: &Authentic) -> bool {
        self.ledger.state.read().is_proof_worth_verifying(time_ms, proof)
    }

    /// Authenticates a batch's submissions in parallel, using more threads for larger batches.
    pub(crate) async fn check_items(self: &Arc<Self>, items: Vec<Item>) -> Vec<CheckedItem> {
        if items.iter().map(|item| item.0.len()).sum::<usize>() <= INLINE_BYTES_MAX {
            return self.check(items);
        }
        let each = if items.len() < BATCH_VERIFY_ITEMS_MIN { ITEMS_A_TASK } else { ITEMS_TOGETHER };
        let tasks = (items.len() / each).clamp(1, TASKS_MAX);
        let size = items.len().div_ceil(tasks).max(1);
        let mut rest = items.into_iter();
        let mut running = Vec::with_capacity(tasks);
        loop {
            let part: Vec<Item> = rest.by_ref().take(size).collect();
            if part.is_empty() {
                break;
            }
            let this = Arc::clone(self);
            running.push(self.context.deps.blocking.run(move || this.check(part)));
        }
        let checked: Vec<Vec<CheckedItem>> = join_all(running).await;
        checked.into_iter().flatten().collect()
    }

    fn check(&self, items: Vec<Item>) -> Vec<CheckedItem> {
        let election = *self.context.trust.election_id();
        let keys = self.ledger.key_cache();
        let due = items.into_iter().map(|item| {
            let known = self.verified_cache.take(&digest(&item.0)).map(Ok);
            let read = || Submission::from_bytes(&item.0).map_err(|error| Err(Rejection::Submission(error)));
            match known.map_or_else(read, Err) {
                Ok(submission) => ((item, None), Some((submission, election))),
                Err(result) => ((item, Some(result)), None),
            }
        });
        let all = authenticate_all(due, &keys, Confidential::Required, keys.randomness).into_iter();
        let checked = all.map(|((item, known), result)| {
            let result = match known.or(result.map(|result| result.map(Box::new))) {
                // The genesis record carries the zero election id, and apply decides whether it is at leaf 0. `None`
                // cannot occur: each item has one of the two results.
                Some(Err(Rejection::WrongElection(ElectionId::ZERO))) | None => {
                    authenticate(&item.0, &ElectionId::ZERO, &keys).map(Box::new)
                }
                Some(result) => result,
            };
            (item, result)
        });
        let checked: Vec<CheckedItem> = checked.collect();
        let mut authentic = checked.iter().filter_map(|(_, result)| result.as_ref().ok());
        if authentic.any(|record| matches!(record.content(), Content::Identification(..))) {
            self.proofs.note_identifications();
        }
        checked
    }
}

// ---- A cache of records that this node has already verified, so that apply need not verify them again

/// The maximum total size of the cached records.
const BYTES_MAX: usize = 64 << 20;

/// The BLAKE3 hash of a submission's bytes. Unlike a record id, it covers the signatures and the confidential body.
pub(crate) type SubmissionDigest = [u8; 32];

/// The digest of a submission's bytes.
pub(crate) fn digest(submission: &[u8]) -> SubmissionDigest {
    *blake3::hash(submission).as_bytes()
}

/// A bounded cache of authenticated records, which evicts the oldest first.
#[derive(Debug, Default)]
pub(crate) struct VerifiedCache(Mutex<CacheEntries>);

#[derive(Debug, Default)]
struct CacheEntries {
    known: HashMap<SubmissionDigest, Box<Authentic>>,
    order: VecDeque<(SubmissionDigest, usize)>,
    bytes: usize,
}

impl VerifiedCache {
    fn lock(&self) -> MutexGuard<'_, CacheEntries> {
        self.0.lock()
    }

    /// Returns whether the node can accept this submission without checking it again. This is only possible if the
    /// cache shows that the submission has already been authenticated. A submission that could reveal vote counts is
    /// always checked again, to protect ballot secrecy.
    pub(crate) fn is_admissible(&self, digest: &SubmissionDigest) -> bool {
        self.lock().known.get(digest).is_some_and(|authentic| !authentic.content().can_show_counts())
    }

    /// Caches an authenticated record whose size is `bytes`. The record is not cached if a later key registration could
    /// change the result of authenticating it.
    pub(crate) fn keep(&self, digest: SubmissionDigest, bytes: usize, authentic: Box<Authentic>) {
        if authentic.wants_key() {
            return;
        }
        let mut inner = self.lock();
        if inner.known.insert(digest, authentic).is_none() {
            inner.order.push_back((digest, bytes));
            inner.bytes += bytes;
        }
        while inner.bytes > BYTES_MAX
            && let Some((oldest, bytes)) = inner.order.pop_front()
        {
            inner.known.remove(&oldest);
            inner.bytes -= bytes;
        }
    }

    /// Removes a record from the cache and returns it.
    pub(crate) fn take(&self, digest: &SubmissionDigest) -> Option<Box<Authentic>> {
        let mut inner = self.lock();
        let taken = inner.known.remove(digest);
        // Clean the eviction queue from its old end, where nearly all removed records are.
        while let Some((oldest, bytes)) = inner.order.front().copied()
            && !inner.known.contains_key(&oldest)
        {
            inner.order.pop_front();
            inner.bytes -= bytes;
        }
        taken
    }
}
