//! Fetches the shared log key once its statement is published, and adds its line to the latest checkpoint. Later
//! checkpoints get the line when they are archived.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::note::{KeyRole, SignedNote, VerifierKey};
use tamga_ledger::shared_log_key::SharedLogKey;
use tokio::time::sleep;

use super::Publisher;

/// The first delay before the other nodes are asked again. It doubles each time.
const RETRY_MIN: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_secs(60);

impl Publisher {
    /// Makes sure that this node signs with the shared log key, and then idles until the node stops.
    pub(crate) async fn keep_shared_log_key(self: Arc<Self>) {
        let stated = tokio::select! {
            biased;
            () = self.context.stopped() => return,
            stated = self.wait_for_stated_key() => stated,
        };
        let mut pause = RETRY_MIN;
        while !self.shared_log.obtain(stated.key).await {
            tracing::warn!(key = %stated.key, "no node has handed over the shared log key; standard clients need it");
            metrics::gauge!("tamga_shared_log_key_missing").set(1.0);
            tokio::select! {
                () = sleep(pause) => pause = (pause * 2).min(RETRY_MAX),
                () = self.context.stopped() => return,
            }
        }
        metrics::gauge!("tamga_shared_log_key_missing").set(0.0);
        self.sign_latest_again(stated).await;
        self.context.stopped().await;
    }

    /// Waits until a published checkpoint covers the quorum's statement of the key.
    async fn wait_for_stated_key(&self) -> SharedLogKey {
        let mut published = self.ledger.published.subscribe();
        loop {
            let size = published.borrow_and_update().as_ref().map(|latest| latest.checkpoint.size);
            if let Some(stated) = self.shared_log.stated().filter(|stated| size.is_some_and(|size| stated.signs(size)))
            {
                return stated;
            }
            // This cannot fail, because the ledger owns the sender.
            let _ = published.changed().await;
        }
    }

    /// Archives the latest checkpoint again if it lacks the shared key's line. An idle ledger may never get another.
    async fn sign_latest_again(self: &Arc<Self>, stated: SharedLogKey) {
        // A checkpoint that is being archived now may have been signed before the secret arrived.
        drop(self.cosigning.inner.lock().await);
        let Some(latest) = self.ledger.published.borrow().clone() else { return };
        let Ok(key) = VerifierKey::new(latest.checkpoint.origin.clone(), KeyRole::Log, &stated.key.0) else { return };
        let is_signed = |note: SignedNote| note.signatures().iter().any(|line| key.verify(note.text(), line).is_ok());
        if !latest.note.parse::<SignedNote>().is_ok_and(is_signed) {
            self.add_outside(latest.checkpoint.size, Vec::new()).await;
        }
    }
}
