//! Builds receipts. A receipt holds an entry, its inclusion proofs in both trees and the latest published checkpoint.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{Blake3Tree, LeafIndex, Sha256Tree, TreeSize, TwinInclusionProof};
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::StoreError;
use tokio::time::{Instant, timeout_at};

use super::answer::{PublishedState, ReceiptError};
use super::ledger::Ledger;

impl Ledger {
    /// Waits until a published checkpoint covers the leaf, and returns a receipt against the latest one.
    pub(crate) async fn receipt(self: &Arc<Self>, leaf: LeafIndex, wait: Duration) -> Result<Receipt, ReceiptError> {
        let Some(published) = self.covering(leaf, wait).await? else {
            let latest = self.published.borrow().as_ref().map_or(TreeSize::ZERO, |latest| latest.checkpoint.size);
            return Err(ReceiptError::NotYet { leaf, published: latest });
        };
        let this = Arc::clone(self);
        let proven = self.context.deps.blocking.run(move || this.prove(leaf, &published));
        proven.await.map_err(ReceiptError::Store)
    }

    /// Waits until the latest published checkpoint covers the leaf, and returns that checkpoint, or `None` on timeout.
    pub(crate) async fn covering(
        &self,
        leaf: LeafIndex,
        wait: Duration,
    ) -> Result<Option<Arc<PublishedState>>, ReceiptError> {
        let deadline = Instant::now() + wait.min(self.context.tuning.wait_max);
        let mut watched = self.published.subscribe();
        let covers = |published: &Option<Arc<PublishedState>>| {
            published.as_ref().is_some_and(|published| leaf.within(published.checkpoint.size).is_ok())
        };
        let covering = async { watched.wait_for(covers).await.ok().and_then(|published| published.clone()) };
        tokio::select! {
            waited = timeout_at(deadline, covering) => Ok(waited.ok().flatten()),
            () = self.context.stopped() => Err(ReceiptError::Stopping),
        }
    }

    /// Builds the receipt for a leaf that the published checkpoint covers. This call blocks.
    fn prove(&self, leaf: LeafIndex, published: &PublishedState) -> Result<Receipt, StoreError> {
        let size = published.checkpoint.size;
        let proof = TwinInclusionProof {
            sha256: self.store.inclusion_proof::<Sha256Tree>(leaf, size)?,
            blake3: self.store.inclusion_proof::<Blake3Tree>(leaf, size)?,
        };
        Ok(Receipt { leaf, entry: self.store.entry(leaf)?, proof, checkpoint: published.note.clone() })
    }
}
