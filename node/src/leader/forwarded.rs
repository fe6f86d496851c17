//! Checks the records that other nodes forward to the leader, and queues the authentic ones.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tamga_consensus::Role;
use tamga_ledger::batch::Item;
use tokio::time::sleep;

use super::proofs::ForwardedProofs;
use super::queue::{Queue, QueueReservation};
use super::relay::Relay;
use crate::roster::peers::FORWARD_RECORDS_MAX;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::proofs::is_cell_proof;
use crate::shared::verify::{CheckedItem, Verifier, digest};

/// How many times the leader checks a forwarded record whose signing key it does not know. The leader may be slightly
/// behind the node that forwarded the record.
const KEY_RETRIES: u32 = 5;
const KEY_RETRY: Duration = Duration::from_millis(50);

/// Receives the records that other nodes forward to this node as the leader.
#[derive(Debug)]
pub(crate) struct ForwardedRecords {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) verifier: Arc<Verifier>,
    pub(crate) queue: Arc<Queue>,
    /// Passes on records that are addressed to a leader other than this node.
    pub(crate) relay: Arc<Relay>,
    pub(crate) proofs: ForwardedProofs,
}

impl ForwardedRecords {
    pub(super) fn leads(&self) -> bool {
        self.context.consensus.get().is_some_and(|consensus| consensus.status().role == Role::Leader)
    }

    /// Handles a peer's `Forward` call, and returns whether the records were queued for checking.
    ///
    /// Queued records are not in the ledger yet, so the node that promised them must keep them. The records count
    /// towards the queue's memory limit immediately, so that no peer can push the queue over the limit.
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

    async fn check_forwarded(self: Arc<Self>, from: u32, mut due: Vec<Item>, mut reserved: QueueReservation) {
        for _ in 0..KEY_RETRIES {
            let items = std::mem::take(&mut due);
            let checked = if self.verifier.pool.is_open(self.queue.len() + items.len()) {
                self.verifier.check_pooled(items).await
            } else {
                self.verifier.check_items(items).await
            };
            let queued = checked.into_iter().filter_map(|checked| self.queue_forwarded(from, checked, &mut reserved));
            due = queued.collect();
            if due.is_empty() {
                return;
            }
            sleep(KEY_RETRY).await;
        }
    }

    /// Queues a forwarded record if it is authentic. If the signing key is unknown but may be registered shortly,
    /// returns the record so that the caller can retry.
    fn queue_forwarded(
        self: &Arc<Self>,
        from: u32,
        (item, result): CheckedItem,
        reserved: &mut QueueReservation,
    ) -> Option<Item> {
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
                tracing::warn!(from, code = rejection.slug(), "dropping an unauthentic record that a peer forwarded");
                metrics::counter!("tamga_forwarded_unauthentic_total").increment(1);
                None
            }
        }
    }
}
