//! Compares recent batches between nodes to detect an equivocating leader.
//!
//! Nodes with different roots have applied different entries. If they also hold different batches for the same slot,
//! one proposer signed both, and the pair convicts it.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_ledger::batch::{Batch, SignedBatch};
use tamga_ledger::evidence::Claim;
use tamga_platform::blocking::BlockingExt as _;

use super::EvidenceCollector;
use crate::proto::{BatchDigest, CompareBatchesReply, CompareBatchesRequest};

/// The maximum number of recent batches kept for comparison with other nodes. `KEPT_BYTES_MAX` limits their total size.
/// With these limits, the retained batches span between a few seconds and a few minutes.
const KEPT_MAX: usize = 512;
const KEPT_BYTES_MAX: usize = 16 << 20;
/// The maximum number of batch digests that are compared in one request from a peer.
const COMPARED_MAX: usize = 1_024;

/// Identifies a batch by its cluster epoch, Raft term, number and proposer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct BatchKey {
    /// Cluster epoch.
    epoch: u32,
    /// Raft term.
    term: u64,
    /// The batch's number within the term.
    number: u64,
    /// The id of the node that proposed the batch.
    proposer: u32,
}

/// The most recently applied batches, in their original signed form.
#[derive(Debug, Default)]
pub(crate) struct Batches(Mutex<BatchMap>);

#[derive(Debug, Default)]
struct BatchMap {
    by_place: BTreeMap<BatchKey, Bytes>,
    bytes: usize,
}

impl Batches {
    /// Stores a batch. If a different batch was already stored with the same epoch, term, number and proposer, returns
    /// the earlier batch.
    pub(crate) fn keep(&self, batch: &Batch, payload: &Bytes) -> Option<Bytes> {
        let Batch { epoch, term, number, proposer, .. } = *batch;
        // Copy the payload, because it would otherwise pin a connection buffer about twice its size.
        let kept = Bytes::copy_from_slice(payload);
        let mut inner = self.0.lock();
        let before = inner.by_place.insert(BatchKey { epoch, term, number, proposer }, kept);
        inner.bytes += payload.len();
        inner.bytes -= before.as_ref().map_or(0, Bytes::len);
        while inner.by_place.len() > KEPT_MAX || inner.bytes > KEPT_BYTES_MAX {
            let Some((_, dropped)) = inner.by_place.pop_first() else { break };
            inner.bytes -= dropped.len();
        }
        before.filter(|before| before != payload)
    }

    fn digests(&self) -> Vec<BatchDigest> {
        let digest = |(place, payload): (&BatchKey, &Bytes)| BatchDigest {
            epoch: place.epoch,
            term: place.term,
            number: place.number,
            proposer: place.proposer,
            blake3: Bytes::copy_from_slice(blake3::hash(payload).as_bytes()),
        };
        self.0.lock().by_place.iter().map(digest).collect()
    }

    fn get(&self, place: &BatchKey) -> Option<Bytes> {
        self.0.lock().by_place.get(place).cloned()
    }

    /// Returns the first batch stored on this node that conflicts with a peer's batch: same `BatchKey`, different
    /// digest.
    fn first_other(&self, theirs: &[BatchDigest]) -> Option<Bytes> {
        let inner = self.0.lock();
        let other = |digest: &BatchDigest| {
            let BatchDigest { epoch, term, number, proposer, blake3 } = digest;
            let place = BatchKey { epoch: *epoch, term: *term, number: *number, proposer: *proposer };
            let own = inner.by_place.get(&place)?;
            (blake3::hash(own).as_bytes().as_slice() != blake3.as_ref()).then(|| own.clone())
        };
        theirs.iter().take(COMPARED_MAX).find_map(other)
    }
}

impl EvidenceCollector {
    /// Handles a peer's request to compare batches. The reply holds the first of this node's batches that conflicts
    /// with the peer's, and is empty if none does.
    pub(crate) fn compare_batches(&self, request: &CompareBatchesRequest) -> CompareBatchesReply {
        CompareBatchesReply { batch: self.batches.first_other(&request.batches).unwrap_or_default() }
    }

    /// Compares this node's batches with those of a peer whose root hashes differ. If a leader signed two conflicting
    /// batches, saves the pair as evidence.
    pub(crate) async fn compare_with(self: Arc<Self>, peer: u32) {
        let request = CompareBatchesRequest { batches: self.batches.digests() };
        let theirs = match self.members.peers.compare_batches(peer, request).await {
            Ok(reply) if reply.batch.is_empty() => return,
            Ok(reply) => reply.batch,
            Err(error) => return tracing::debug!(peer, error, "batches could not be compared"),
        };
        let this = Arc::clone(&self);
        self.context.deps.blocking.run(move || this.two_batches(&theirs)).await;
    }

    /// Saves evidence if the batch `theirs` is validly signed and differs from this node's batch with the same
    /// `BatchKey`. Blocks.
    pub(crate) fn two_batches(&self, theirs: &Bytes) {
        let key_of = |id| self.ledger.with_nodes(|nodes| nodes.batch_key(id));
        let Ok(signed) = SignedBatch::verify(theirs, self.context.trust.election_id(), key_of) else { return };
        let Batch { epoch, term, number, proposer, .. } = *signed.batch();
        let place = BatchKey { epoch, term, number, proposer };
        if let Some(ours) = self.batches.get(&place).filter(|ours| ours != theirs) {
            self.accuse_of_two(proposer, &ours, theirs);
        }
    }

    /// Saves two conflicting batches from one proposer as evidence, unless they were already saved. Blocks.
    pub(crate) fn accuse_of_two(&self, proposer: u32, ours: &[u8], theirs: &[u8]) {
        let mut pair = [*blake3::hash(ours).as_bytes(), *blake3::hash(theirs).as_bytes()];
        pair.sort_unstable();
        if self.suspects.is_new_pair(proposer, *blake3::hash(&pair.concat()).as_bytes()) {
            self.keep_evidence(Claim::Batches { first: ours.to_vec(), second: theirs.to_vec() }, theirs);
        }
    }
}
