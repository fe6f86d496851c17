//! The leader verifies a forwarded cell proof before it queues the record, so that no batch waits for one here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::submission::Authentic;

use super::forwarded::ForwardedRecords;
use crate::shared::proofs::SLOTS;
use crate::shared::verify::digest;

/// The maximum number of cell proofs from one peer that may await verification. An honest peer only exceeds this after
/// a cluster recovery, and it resends the extra proofs later.
const PER_PEER_MAX: usize = 2 * SLOTS;

/// The forwarded cell proofs that are awaiting verification, grouped by the peer that sent them.
#[derive(Debug, Default)]
pub(crate) struct ForwardedProofs(Mutex<BTreeMap<u32, BTreeSet<RecordId>>>);

impl ForwardedProofs {
    /// Registers a peer's cell proof as awaiting verification. Returns false if it is already waiting or the peer has
    /// reached its limit.
    fn insert(&self, peer: u32, id: RecordId) -> bool {
        let mut by_peer = self.0.lock();
        let waiting = by_peer.entry(peer).or_default();
        waiting.len() < PER_PEER_MAX && waiting.insert(id)
    }

    fn remove(&self, peer: u32, id: &RecordId) {
        self.0.lock().entry(peer).or_default().remove(id);
    }
}

impl ForwardedRecords {
    /// Verifies a forwarded cell proof in the background and then queues it, without delaying the other records that
    /// were forwarded with it.
    ///
    /// An invalid proof is queued too, because a peer may have promised it. The ledger then records its rejection.
    pub(super) fn queue_proof(self: &Arc<Self>, from: u32, bytes: Bytes, proof: Authentic) {
        let id = *proof.id();
        if !self.proofs.insert(from, id) {
            return;
        }
        let this = Arc::clone(self);
        tokio::spawn(async move {
            if this.verifier.is_worth_verifying(this.context.now_ms(), &proof) {
                let proof = this.verifier.proofs.share(digest(&bytes), proof);
                this.verifier.proofs.verify_unsequenced(proof).await;
            }
            if this.leads() {
                this.queue.push(id, bytes);
            }
            this.proofs.remove(from, &id);
        });
    }
}
