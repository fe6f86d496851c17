//! From a payload to verified items, in parallel and ahead of apply.
//!
//! Consensus reports a payload when it is appended; checking its signatures then overlaps with replication. Before that
//! it asks whether a leader's proposal is taken at all: one with a wrong time is not ([`crate::leader::clocks`]). Apply takes
//! the result, or prepares by itself what was not prepared. The result does not depend on when it was computed, except
//! where it says itself that it wants a key ([`Authentic::wants_key`]): apply repeats those.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use tamga_consensus::{LogPosition, Observer};
use tamga_ledger::batch::{BatchError, Item, SignedBatch};
use tamga_ledger::ids::{ElectionId, KeyId};
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::state::State;
use tamga_ledger::submission::{
    Authentic, Chance, Confidential, KeyRing, KeySource, Rejection, Submission, authenticate, authenticate_all,
};
use tamga_platform::blocking::BlockingExt as _;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use super::judge::Apply;
use super::ledger::Ledger;
use super::lock::Lock;
use crate::core::context::Context;

/// Bytes of payloads prepared ahead; more are prepared at apply.
const AHEAD_BYTES_MAX: usize = 32 << 20;
/// Items one thread verifies in one go.
const ITEMS_A_TASK: usize = 16;
/// The same for a large batch: the more signatures are checked together, the quicker each.
const ITEMS_TOGETHER: usize = 256;
/// From so many items on a batch is large.
const LARGE: usize = 64;
/// Threads that verify one batch.
const TASKS_MAX: usize = 4;

/// An item with what checking it gave.
pub(crate) type Checked = (Item, Result<Box<Authentic>, Rejection>);

/// A payload as apply takes it.
#[derive(Debug)]
pub(crate) struct PreparedBatch {
    /// The batch without its items, or why it is void.
    pub(crate) batch: Result<SignedBatch, BatchError>,
    /// Its items, checked.
    pub(crate) items: Vec<Checked>,
    /// The payload, in case it is evidence.
    pub(crate) payload: Bytes,
}

/// Results on their way, by index in the log.
#[derive(Debug, Default)]
pub(crate) struct Prepared(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    ahead: BTreeMap<u64, Slot>,
    bytes: usize,
    /// Length of each payload seen in the log and, as far as anybody asked, not yet applied.
    backlog: BTreeMap<u64, usize>,
}

#[derive(Debug)]
struct Slot {
    position: LogPosition,
    bytes: usize,
    result: oneshot::Receiver<PreparedBatch>,
}

impl Prepared {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock()
    }

    /// Notes a payload of the log; a later leader's may take its place.
    fn note(&self, index: u64, bytes: usize) {
        self.lock().backlog.insert(index, bytes);
    }

    /// Bytes of payloads behind the index `applied`.
    pub(crate) fn backlog_bytes(&self, applied: Option<u64>) -> u64 {
        let mut inner = self.lock();
        if let Some(applied) = applied {
            inner.backlog = inner.backlog.split_off(&(applied + 1));
        }
        inner.backlog.values().map(|bytes| *bytes as u64).sum()
    }

    /// Whether there is room for a payload; if so, where to send the result.
    fn reserve(&self, position: LogPosition, bytes: usize) -> Option<oneshot::Sender<PreparedBatch>> {
        let mut inner = self.lock();
        if inner.bytes + bytes > AHEAD_BYTES_MAX {
            return None;
        }
        let (send, result) = oneshot::channel();
        inner.bytes += bytes;
        if let Some(dropped) = inner.ahead.insert(position.index, Slot { position, bytes, result }) {
            inner.bytes -= dropped.bytes;
        }
        Some(send)
    }

    /// The result for exactly this position, if it was begun. Forgets everything up to it.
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

/// Checks signatures, ahead of apply and in parallel. See the module.
#[derive(Debug)]
pub(crate) struct Verifier {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) verified_cache: VerifiedCache,
    pub(crate) prepared: Prepared,
}

impl Verifier {
    /// What apply needs of a payload, prepared ahead or now.
    pub(crate) async fn prepared(self: Arc<Self>, position: LogPosition, payload: Bytes) -> PreparedBatch {
        match self.prepared.take(position).await {
            Some(prepared) => prepared,
            None => self.prepare(payload).await,
        }
    }

    /// Reads and checks a payload now.
    pub(crate) async fn prepare(self: Arc<Self>, payload: Bytes) -> PreparedBatch {
        let (this, bytes) = (Arc::clone(&self), payload.clone());
        let read = self.context.seams.blocking.run(move || {
            // Nodes of the ledger only. Ids and keys of nodes are never used again, so a node that is known now has the same
            // key at the batch's place. If it is not known yet, apply verifies again.
            let key_of = |id| this.ledger.with_nodes(|nodes| nodes.batch_key(id));
            let mut batch = SignedBatch::verify(&bytes, this.context.trust.election_id(), key_of)?;
            let items = batch.take_items();
            // Few are checked at once: another change of threads would take longer.
            let (few, many) = if items.len() <= ITEMS_A_TASK { (items, Vec::new()) } else { (Vec::new(), items) };
            Ok((batch, this.check(few), many))
        });
        match read.await {
            Ok((batch, mut items, many)) => {
                items.extend(self.check_items(many).await);
                PreparedBatch { batch: Ok(batch), items, payload }
            }
            Err(error) => PreparedBatch { batch: Err(error), items: Vec::new(), payload },
        }
    }

    /// Checks items on as many threads as make sense.
    pub(crate) async fn check_items(self: &Arc<Self>, items: Vec<Item>) -> Vec<Checked> {
        let each = if items.len() < LARGE { ITEMS_A_TASK } else { ITEMS_TOGETHER };
        let tasks = items.len().div_ceil(each).clamp(1, TASKS_MAX);
        let size = items.len().div_ceil(tasks).max(1);
        let mut rest = items.into_iter();
        let mut running = Vec::with_capacity(tasks);
        loop {
            let part: Vec<Item> = rest.by_ref().take(size).collect();
            if part.is_empty() {
                break;
            }
            let this = Arc::clone(self);
            running.push(self.context.seams.blocking.run(move || this.check(part)));
        }
        let checked: Vec<Vec<Checked>> = join_all(running).await;
        checked.into_iter().flatten().collect()
    }

    fn check(&self, items: Vec<Item>) -> Vec<Checked> {
        let (election, keys) = (*self.context.trust.election_id(), self.ledger.keys_known());
        let due = items.into_iter().map(|item| {
            let known = self.verified_cache.take(&digest(&item.0)).map(Ok);
            let read = || Submission::from_bytes(&item.0).map_err(|error| Err(Rejection::Submission(error)));
            match known.map_or_else(read, Err) {
                Ok(submission) => ((item, None), Some((submission, election))),
                Err(result) => ((item, Some(result)), None),
            }
        });
        let all = authenticate_all(due, &keys, Confidential::Required, keys.chance).into_iter();
        let checked = all.map(|((item, known), result)| {
            let result = match known.or(result.map(|result| result.map(Box::new))) {
                // Before leaf 0 a record belongs to no election. Whether this is the place for it, apply decides. (Each item has
                // one of both results.)
                Some(Err(Rejection::WrongElection(ElectionId::ZERO))) | None => {
                    authenticate(&item.0, &ElectionId::ZERO, &keys).map(Box::new)
                }
                Some(result) => result,
            };
            (item, result)
        });
        checked.collect()
    }
}

/// Begins to prepare what consensus appends.
pub(crate) struct PrepareAhead {
    pub(crate) apply: Weak<Apply>,
    pub(crate) runtime: Handle,
}

impl Observer for PrepareAhead {
    fn check(&self, position: LogPosition, payload: &Bytes) -> Result<(), String> {
        self.apply.upgrade().map_or(Ok(()), |apply| apply.time.check_time(position.term, payload))
    }

    fn appended(&self, position: LogPosition, payload: &Bytes) {
        let Some(apply) = self.apply.upgrade() else { return };
        apply.time.clocks.logged(payload);
        apply.leader_watch.starvation.logged(payload.len());
        apply.verifier.prepared.note(position.index, payload.len());
        let Some(send) = apply.verifier.prepared.reserve(position, payload.len()) else { return };
        let payload = payload.clone();
        self.runtime.spawn(async move {
            let prepared = Arc::clone(&apply.verifier).prepare(payload).await;
            // Fails if another leader's entry has replaced this one: then the result is not needed.
            let _ = send.send(prepared);
        });
    }
}

// ---- Records whose signatures this node has verified already, so that apply need not verify them again

/// Bytes of records kept.
const BYTES_MAX: usize = 64 << 20;

/// BLAKE3 of a submission's bytes: other signatures or another confidential body are another submission.
pub(crate) type SubmissionDigest = [u8; 32];

/// The digest of a submission's bytes.
pub(crate) fn digest(submission: &[u8]) -> SubmissionDigest {
    *blake3::hash(submission).as_bytes()
}

/// A bounded cache; the oldest go first.
#[derive(Debug, Default)]
pub(crate) struct VerifiedCache(Mutex<Cached>);

#[derive(Debug, Default)]
struct Cached {
    known: HashMap<SubmissionDigest, Box<Authentic>>,
    order: VecDeque<(SubmissionDigest, usize)>,
    bytes: usize,
}

impl VerifiedCache {
    fn lock(&self) -> MutexGuard<'_, Cached> {
        self.0.lock()
    }

    /// Whether this submission is known to be authentic, and has no counts that admission must look at again.
    pub(crate) fn is_admissible(&self, digest: &SubmissionDigest) -> bool {
        self.lock().known.get(digest).is_some_and(|authentic| !authentic.content().can_show_counts())
    }

    /// Keeps an authentic record of so many bytes, unless a key may still change what it is.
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

    /// Takes a record out.
    pub(crate) fn take(&self, digest: &SubmissionDigest) -> Option<Box<Authentic>> {
        let mut inner = self.lock();
        let taken = inner.known.remove(digest);
        // The order catches up from its old end, where nearly all that is taken stands.
        while let Some((oldest, bytes)) = inner.order.front().copied()
            && !inner.known.contains_key(&oldest)
        {
            inner.order.pop_front();
            inner.bytes -= bytes;
        }
        taken
    }
}

// ---- Registered keys as authentication sees them, without holding up apply

/// Looks each key up by itself: a signature takes thirty times longer than the lock, and must not block a writer.
///
/// Keys only ever come, and an id is the hash of its key, so that looks at different moments agree, and a key once found
/// is kept with its point.
#[derive(Debug, Clone)]
pub(crate) struct Keys {
    state: Arc<Lock<State>>,
    found: Arc<Lock<KeyRing>>,
    /// From the pinned genesis record: records are checked ahead, when the state may not have it yet.
    rules: u32,
    /// For checking many signatures together.
    pub(crate) chance: Chance,
}

impl Keys {
    /// The keys of a ledger judged by this version of the rules.
    pub(crate) fn new(state: Arc<Lock<State>>, rules: u32, chance: Chance) -> Self {
        Self { state, found: Arc::default(), rules, chance }
    }
}

impl KeySource for Keys {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        if let Some(key) = self.found.read().find(id) {
            return Some(key);
        }
        let key = self.state.read().find(id)?;
        // After the lock is free again: this takes as long as a signature.
        let key = key.for_many();
        self.found.write().insert(*id, key);
        Some(key)
    }

    fn rules(&self) -> u32 {
        self.rules
    }
}
