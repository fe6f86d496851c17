//! Exchanges cosignatures with peers. Everything received is verified before it is stored.

use std::sync::Arc;

use futures::future::BoxFuture;
use tamga_ledger::note::{Checkpoint, NoteSignature, SignedNote, UnverifiedCheckpoint};
use tamga_ledger::policy::Policy;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;

use super::pending::Permission;
use super::sign::join;
use super::{Checkpoints, SigningState};

/// The maximum size of a signed checkpoint from a peer. It is ample for 64 signature lines.
const OFFER_BYTES_MAX: usize = 32 * 1024;

impl Checkpoints {
    /// Handles a signed checkpoint from node `from`. Returns this node's own signed checkpoint for the same ledger
    /// size, or an empty string if it has none.
    pub(crate) async fn handle_offer(self: &Arc<Self>, from: u32, note: &str) -> String {
        if note.len() > OFFER_BYTES_MAX || self.context.is_stopping() {
            return String::new();
        }
        match UnverifiedCheckpoint::from_bytes(note.as_bytes()) {
            Ok(note) => {
                let size = note.claimed().size;
                let this = Arc::clone(self);
                let supervisor = self.context.supervisor.clone();
                // Spawn a task, because this call is cancelled if the peer gives up. Signing could then stop after
                // updating the last-signed state in memory but before writing it to disk, and the next offer would be
                // signed at once.
                let merging = async move { supervisor.guard("cosigning", this.merge(Some(from), &note)).await };
                let _panic_is_already_reported = tokio::spawn(merging).await;
                self.signatures(size).await
            }
            Err(error) => {
                tracing::warn!(from, %error, "a peer offered an invalid checkpoint");
                String::new()
            }
        }
    }

    /// Returns this node's checkpoint of size `size` with its signatures, or an empty string if there is none. Size 0
    /// means the latest published checkpoint.
    pub(crate) async fn signatures(&self, size: TreeSize) -> String {
        let published = self.ledger.published.borrow().clone();
        if let Some(published) = published.filter(|published| size.is_empty() || published.checkpoint.size == size) {
            return published.note.clone();
        }
        let inner = self.cosigning.inner.lock().await;
        match inner.pending_checkpoints.get(size.get()) {
            Some(pending) if !pending.note.note().signatures().is_empty() => pending.note.note().to_string(),
            _ => String::new(),
        }
    }

    /// Merges the signatures on a peer's checkpoint into this node's copy.
    pub(super) async fn merge(self: &Arc<Self>, from: Option<u32>, theirs: &UnverifiedCheckpoint) {
        let claimed = theirs.claimed();
        let size = claimed.size.get();
        if claimed.origin != *self.context.trust.origin() {
            tracing::warn!(?from, origin = %claimed.origin, "a peer offered a checkpoint of another log");
            return;
        }
        let mut inner = self.cosigning.inner.lock().await;
        let Some(ours) = inner.pending_checkpoints.get(size).map(|pending| pending.note.claimed().clone()) else {
            if size > inner.pending_checkpoints.newest().unwrap_or(0).max(inner.published) {
                inner.pending_checkpoints.add_early(theirs.clone());
            }
            drop(inner);
            return self.compare_with_ledger(from, theirs).await;
        };
        if ours != *claimed {
            return self.handle_different_roots(&mut inner, from, &ours, theirs).await;
        }
        let Some(pending) = inner.pending_checkpoints.get_mut(size) else { return };
        let new = self.verified_signatures(theirs, Some(pending.note.note()));
        let grown = new.is_some_and(|new| join(&mut pending.note, new.note(), self.context.trust.origin()));
        if pending.note.note().signatures().is_empty() {
            return;
        }
        // A key in the policy has signed this size. After a restart, apply cannot tell whether the end of the ledger is
        // a pending checkpoint; this signature shows that it is.
        let shown = pending.permission == Permission::WhenShown && !pending.signed && !pending.published;
        let newly_signed = shown
            && inner.pending_checkpoints.newest() == Some(size)
            && !self.context.is_catching_up()
            && self.signer.sign(&mut inner, size).await;
        let mut newly_published = false;
        if grown || newly_signed {
            self.signer.update_missing_cosigners(&inner);
            newly_published = self.publisher.publish_if_satisfied(&mut inner, size).await;
        }
        drop(inner);
        // Publishing adds this node's log signature, which the peers need too.
        if newly_signed || newly_published {
            self.offer(size).await;
        }
    }

    /// Returns a copy of a checkpoint with only the signatures that verify under a key of the trust policy and are not
    /// already in `known`. Returns `None` if none remain.
    fn verified_signatures(
        &self,
        theirs: &UnverifiedCheckpoint,
        known: Option<&SignedNote>,
    ) -> Option<UnverifiedCheckpoint> {
        let trust = self.members.trust_now();
        let mut cleaned = UnverifiedCheckpoint::new_unsigned(theirs.claimed().clone()).ok()?;
        let text = theirs.note().text();
        let is_known = |line: &&NoteSignature| {
            let mut known = known.iter().flat_map(|known| known.signatures());
            known.any(|known| known.key_hash() == line.key_hash() && known.name() == line.name())
        };
        for line in theirs.note().signatures().iter().filter(|line| !is_known(line)) {
            // Accept keys from every policy that could apply to this checkpoint.
            let keys = trust.policies_due(TreeSize::ZERO, theirs.claimed().size).flat_map(Policy::keys);
            let mut keys = keys.chain(trust.policy().keys()).filter(|key| line.claims(key));
            if keys.any(|key| key.verify(text, line).is_ok()) {
                cleaned.add(line.clone()).ok()?;
            }
        }
        (!cleaned.note().signatures().is_empty()).then_some(cleaned)
    }

    /// Checks the roots of a peer's checkpoint against this node's ledger. This is used when the ledger has reached the
    /// checkpoint's size, but this node has no pending checkpoint of that size.
    async fn compare_with_ledger(self: &Arc<Self>, from: Option<u32>, theirs: &UnverifiedCheckpoint) {
        let size = theirs.claimed().size;
        if size > self.ledger.store.size() || size.is_empty() {
            return;
        }
        let this = Arc::clone(self);
        let roots = self.context.deps.blocking.run(move || this.ledger.store.roots_at(size)).await;
        match roots {
            Ok(roots) if roots == theirs.claimed().roots => {}
            Ok(roots) => {
                let ours = Checkpoint { roots, ..theirs.claimed().clone() };
                let mut inner = self.cosigning.inner.lock().await;
                self.handle_different_roots(&mut inner, from, &ours, theirs).await;
            }
            Err(error) => self.ledger.read_failed(&error),
        }
    }

    /// Handles a peer's checkpoint whose roots differ from this node's. If a quorum signed it, this node is the one
    /// that diverged, and it halts.
    async fn handle_different_roots(
        self: &Arc<Self>,
        inner: &mut SigningState,
        from: Option<u32>,
        ours: &Checkpoint,
        theirs: &UnverifiedCheckpoint,
    ) {
        let Some(cleaned) = self.verified_signatures(theirs, None) else { return };
        let trust = self.members.trust_now();
        let size = ours.size;
        let standing = cleaned.standing(trust.policy_at(size), trust.origin());
        let quorum = standing.is_ok_and(|standing| standing.evaluation.satisfied);
        tracing::error!(?from, %size, quorum, "a peer has signed different root hashes from this node's");
        metrics::counter!("tamga_roots_differ_total").increment(1);
        let own = inner.pending_checkpoints.get(size.get()).map(|pending| pending.note.note().clone());
        let kept = self.evidence.suspect(&cleaned, own).await;
        for peer in from.map_or_else(|| self.members.peers.ids(), |peer| vec![peer]) {
            tokio::spawn(Arc::clone(&self.evidence).compare_with(peer));
        }
        if quorum {
            let what = format!(
                "diverged: a quorum has cosigned other roots at size {size} than this node computed (evidence: {}); \
                 nothing more is signed. Compare the entries with another node's and rebuild this one",
                kept.map_or_else(|| "not written".to_owned(), |path| path.display().to_string())
            );
            inner.stopped = Some(what.clone());
            self.cosigning.standing.write().diverged = true;
            self.context.fail(&what);
        }
    }

    /// Sends this node's signed checkpoint of size `size` to all peers and merges the signatures in their replies.
    pub(super) async fn offer(self: &Arc<Self>, size: u64) {
        self.offer_to(self.members.peers.ids(), size).await;
    }

    /// Like [`offer`](Self::offer), but only for the given peers.
    pub(super) async fn offer_to(self: &Arc<Self>, peers: Vec<u32>, size: u64) {
        let note = {
            let inner = self.cosigning.inner.lock().await;
            inner.pending_checkpoints.get(size).map(|pending| pending.note.note().to_string())
        };
        let Some(note) = note else { return };
        for peer in peers {
            let this = Arc::clone(self);
            let note = note.clone();
            tokio::spawn(async move {
                match this.members.peers.offer(peer, note).await {
                    Ok(theirs) => this.take_over(peer, theirs).await,
                    Err(error) => tracing::debug!(peer, error, "a cosignature was not delivered; it is offered again"),
                }
            });
        }
    }

    /// If the newest checkpoint that this node has signed is still unpublished, sends it to the peers again.
    pub(super) async fn offer_again(self: &Arc<Self>) {
        let (due, newest) = {
            let inner = self.cosigning.inner.lock().await;
            let behind = inner.pending_checkpoints.newest().is_some_and(|newest| newest > inner.published);
            (inner.pending_checkpoints.newest_unpublished().map(|(size, _)| size), behind)
        };
        let trust = self.members.trust_now();
        if self.publisher.lacks_transition_checkpoint().await {
            self.publisher.fetch_transition_checkpoints().await;
        }
        if let Some(size) = due {
            self.offer(size).await;
        } else if newest
            && (!self.cosigning.cosigns_under(trust.policy())
                || self.cosigning.logs_under(trust.policy()).next().is_none())
        {
            // Peers' offers carry their cosignatures, but they only add the log signature when they publish.
            self.take_over_published().await;
        }
    }

    /// Asks all peers for their latest published checkpoint.
    pub(super) async fn take_over_published(self: &Arc<Self>) {
        for peer in self.members.peers.ids() {
            let this = Arc::clone(self);
            tokio::spawn(async move {
                match this.members.peers.cosignatures(peer, TreeSize::ZERO).await {
                    Ok(note) => this.take_over(peer, note).await,
                    Err(error) => tracing::debug!(peer, error, "no published checkpoint was learned"),
                }
            });
        }
    }

    /// Merges the signatures in a peer's reply. The future is boxed because it is recursive: merging may send the
    /// checkpoint to peers, whose replies are merged in turn.
    fn take_over(self: Arc<Self>, peer: u32, note: String) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            if note.is_empty() || note.len() > OFFER_BYTES_MAX {
                return;
            }
            match UnverifiedCheckpoint::from_bytes(note.as_bytes()) {
                Ok(theirs) => self.merge(Some(peer), &theirs).await,
                Err(error) => tracing::warn!(peer, %error, "a peer replied with an invalid checkpoint"),
            }
        })
    }
}
