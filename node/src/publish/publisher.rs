//! Publishes a checkpoint once its note satisfies the trust policy. The first one that covers a policy epoch must
//! satisfy both the old and the new policy.
//!
//! After a crash before the archive is synced, the other nodes publish the checkpoint and this node takes it over from
//! them. After a later crash, the restarted node serves it from its archive.

use std::sync::Arc;

use tamga_ledger::ids::PublicKey;
use tamga_ledger::note::{KeyRole, NoteSignature, SignedNote, UnverifiedCheckpoint, VerifiedCheckpoint, VerifierKey};
use tamga_ledger::policy::Policy;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::planted;
use tokio::time::Instant;

use super::{CheckpointSigner, CosignerState, SigningState};
use crate::roster::members::Members;
use crate::roster::shared_log_key::SharedLogSecrets;
use crate::shared::answer::PublishedState;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::view::View;

/// Archives checkpoints that satisfy the policy, and serves them to readers.
#[derive(Debug)]
pub(crate) struct Publisher {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) cosigning: Arc<CosignerState>,
    pub(crate) signer: Arc<CheckpointSigner>,
    pub(crate) shared_log: Arc<SharedLogSecrets>,
}

impl Publisher {
    /// Publishes the checkpoint of this size if its signatures satisfy the trust policy, and returns whether it did.
    /// Later signatures are archived periodically by [`complete`](Self::complete).
    pub(super) async fn publish_if_satisfied(self: &Arc<Self>, inner: &mut SigningState, size: u64) -> bool {
        let Some(pending) = inner.pending_checkpoints.get(size).filter(|pending| !pending.published) else {
            return false;
        };
        if size < inner.published {
            return false;
        }
        let trust = self.members.trust_now();
        let published = inner.published.min(size);
        let at = pending.note.claimed().size;
        let mut due = trust.policies_due(TreeSize::new(published).unwrap_or(TreeSize::ZERO), at);
        // If readers do not know this node's log key, wait until another node has signed the note as the log.
        let own_log = self.cosigning.logs_under(trust.policy_at(at)).next().is_some();
        let logged = |logs: &[_]| !logs.is_empty() || own_log || trust.policy().logs().is_empty();
        let satisfies = |policy: &Policy| {
            let standing = pending.note.standing(policy, trust.origin());
            standing.is_ok_and(|standing| standing.evaluation.satisfied && logged(&standing.logs))
        };
        if !due.all(satisfies) {
            return false;
        }
        self.publish(inner, size).await;
        inner.pending_checkpoints.get(size).is_some_and(|pending| pending.published)
    }

    /// Publishes the checkpoint of this size by archiving and serving it. If it is already published, archives it again
    /// to save any new signatures.
    pub(super) async fn publish(self: &Arc<Self>, inner: &mut SigningState, size: u64) {
        let Some(pending) = inner.pending_checkpoints.get(size).filter(|_| inner.stopped.is_none()) else { return };
        let Some(verified) = self.add_log_signature(pending.note.clone()).await else { return };
        let note = verified.note().clone();
        let latest = self.ledger.published.borrow().clone();
        let (view, since_ms) = match (&pending.view, latest) {
            (_, Some(latest)) if latest.checkpoint.size.get() == size => {
                (Arc::clone(&latest.view), Some(latest.published_ms))
            }
            (Some(view), _) => (Arc::clone(view), None),
            // Late signatures for an older checkpoint are archived, but it does not become the latest again.
            (None, _) => {
                self.archive(verified, None).await;
                return inner.pending_checkpoints.mark_archived(size, &note);
            }
        };
        let first = since_ms.is_none();
        let published_ms = since_ms.unwrap_or_else(|| self.context.now_ms());
        let published = Self::published_from(&verified, view, published_ms);
        self.archive(verified, Some(published)).await;
        inner.published = inner.published.max(size);
        inner.pending_checkpoints.mark_published(size, &note);
        if first {
            metrics::counter!("tamga_checkpoints_published_total").increment(1);
            metrics::gauge!("tamga_published_size").set(size as f64);
            tracing::debug!(size, "published");
        }
    }

    /// Returns whether the newest pending checkpoint cannot be published because this node missed a policy change. The
    /// checkpoint satisfies the current policy, but this node has no checkpoint that links that policy to the previous
    /// one.
    pub(super) async fn lacks_transition_checkpoint(&self) -> bool {
        let inner = self.cosigning.inner.lock().await;
        let trust = self.members.trust_now();
        let Some(pending) = inner
            .pending_checkpoints
            .newest()
            .and_then(|size| inner.pending_checkpoints.get(size))
            .filter(|pending| !pending.published)
        else {
            return false;
        };
        let at = pending.note.claimed().size;
        let before = TreeSize::new(inner.published).unwrap_or(TreeSize::ZERO);
        let standing = pending.note.standing(trust.policy_at(at), trust.origin());
        trust.policies_due(before, at).count() > 1 && standing.is_ok_and(|standing| standing.evaluation.satisfied)
    }

    /// For each change of trust policy, fetches from peers the checkpoint that satisfies both the old and the new
    /// policy.
    pub(super) async fn fetch_transition_checkpoints(self: &Arc<Self>) {
        for peer in self.members.peers.ids() {
            let Some(history) = self.members.learn_history(peer).await else { continue };
            let mut inner = self.cosigning.inner.lock().await;
            for step in history.steps {
                let before = TreeSize::new(inner.published).unwrap_or(TreeSize::ZERO);
                let Ok(verified) = self.members.trust_now().verify_due(before, step.checkpoint.as_bytes()) else {
                    continue;
                };
                let size = verified.checkpoint().size;
                if size <= before || size > self.ledger.store.size() {
                    continue;
                }
                let store = Arc::clone(&self.ledger.store);
                match self.context.deps.blocking.run(move || store.roots_at(size)).await {
                    Ok(roots) if roots == verified.checkpoint().roots => {}
                    Ok(_) => continue,
                    Err(error) => return self.ledger.read_failed(&error),
                }
                tracing::info!(peer, %size, "adopted the checkpoint at which the trust policy changed");
                self.archive(verified, None).await;
                inner.published = size.get();
            }
            self.signer.update_missing_cosigners(&inner);
            if let Some(newest) = inner.pending_checkpoints.newest() {
                self.publish_if_satisfied(&mut inner, newest).await;
            }
        }
    }

    /// Starts serving a checkpoint that other nodes published, after this node has caught up to it.
    pub(crate) async fn adopt(self: &Arc<Self>, verified: VerifiedCheckpoint, view: Arc<View>) {
        let size = verified.checkpoint().size.get();
        let mut inner = self.cosigning.inner.lock().await;
        if size <= inner.published {
            return;
        }
        let published = Self::published_from(&verified, view, self.context.now_ms());
        let note = verified.note().clone();
        self.archive(verified, Some(published)).await;
        inner.published = size;
        inner.pending_checkpoints.mark_published(size, &note);
    }

    /// Signs the checkpoint with this node's log key, and verifies the result as a reader would.
    async fn add_log_signature(&self, mut note: UnverifiedCheckpoint) -> Option<VerifiedCheckpoint> {
        let trust = self.members.trust_now();
        let size = note.claimed().size;
        let signers = self.signer.log_signers(size);
        if signers.is_empty() {
            tracing::debug!(%size, "this node publishes nothing that ends before its own registration");
            return None;
        }
        // If the key's device does not sign, the other nodes publish and this node takes over their checkpoint.
        if !self.signer.sign_as_log(&mut note, signers).await {
            return None;
        }
        match note.verify(trust.policy_at(size), trust.origin()) {
            Ok(verified) => Some(verified),
            Err(error) => {
                tracing::error!(%error, "a note with a quorum does not verify; it is not published");
                None
            }
        }
    }

    /// Combines a verified checkpoint, its view and its publication time into the state that is served to readers.
    pub(crate) fn published_from(verified: &VerifiedCheckpoint, view: Arc<View>, published_ms: u64) -> PublishedState {
        PublishedState { published_ms, ..PublishedState::new(verified, view) }
    }

    /// Adds the shared log key's line. Makes the entries, tiles and checkpoint durable, in that order, and then serves
    /// `published` if it is given.
    pub(super) async fn archive(self: &Arc<Self>, verified: VerifiedCheckpoint, published: Option<PublishedState>) {
        self.cosigning.wait_for_clocks(&self.time).await;
        // Readers look checkpoints up by this time, so a wrong clock must not set it.
        let now_ms = self.time.corrected_ms(self.context.now_ms());
        let this = Arc::clone(self);
        let started = Instant::now();
        let archived = self.context.deps.blocking.run(move || {
            let size = verified.checkpoint().size;
            // Keep the first time recorded for a size, so that late cosignatures do not change it.
            let known = this.ledger.store.checkpoint_at(size)?;
            let mut note = with_outside_lines(verified.note(), known.as_ref().map(|known| known.note.as_str()));
            this.shared_log.sign(&mut note, size);
            let note = note.to_string();
            let time_ms = known.map_or(now_ms, |known| known.time_ms);
            this.ledger.store.archive_checkpoint(size, time_ms, &note)?;
            if planted::is("published-before-synced") {
                return Ok(note);
            }
            this.ledger.store.sync().map(|()| note)
        });
        let note = match archived.await {
            Ok(note) => note,
            Err(error) => return self.ledger.read_failed(&error),
        };
        metrics::histogram!("tamga_publish_sync_seconds").record(started.elapsed().as_secs_f64());
        if let Some(published) = published {
            let published = PublishedState { note, ..published };
            self.ledger.published.send_replace(Some(Arc::new(published)));
        }
    }
}

/// Adds the signatures from the archived copy of a checkpoint to `note`. The archived copy may have signatures from
/// outside witnesses, which the nodes' own copies lack.
fn with_outside_lines(note: &SignedNote, archived: Option<&str>) -> SignedNote {
    let mut whole = note.clone();
    // The archived note was verified when it was stored. A different text is a different checkpoint, which the caller
    // detects.
    let archived = archived.and_then(|archived| SignedNote::from_bytes(archived.as_bytes()).ok());
    if let Some(archived) = archived.filter(|archived| archived.text() == note.text())
        && whole.merge(&archived).is_err()
    {
        return note.clone();
    }
    whole
}

// ---- Late signatures, from organisations that the quorum did not wait for and from the log's other keys. They are
// merged in memory as they arrive, and archived once per round.

/// The maximum number of times that this node asks its peers for missing signatures on a published checkpoint. A peer
/// that misses all these requests sends its signature when it is back online.
const ASKED_MAX: u8 = 8;

impl Publisher {
    /// Archives the signatures that have arrived since the newest checkpoint was published. Returns the nodes whose
    /// signatures are still missing and should be requested, together with the checkpoint's size.
    pub(super) async fn complete(self: &Arc<Self>) -> Option<(Vec<u32>, u64)> {
        let mut inner = self.cosigning.inner.lock().await;
        for size in inner.pending_checkpoints.grown() {
            self.publish(&mut inner, size).await;
        }
        let pending = inner.pending_checkpoints.newest_published().filter(|pending| pending.asked < ASKED_MAX)?;
        let size = pending.note.claimed().size;
        let missing = self.silent_logs(pending.note.note(), pending.note.claimed().size);
        pending.asked += 1;
        (!missing.is_empty()).then_some((missing, size.get()))
    }

    /// Returns the peers that have not signed the checkpoint with their log key. A peer is only included if that key
    /// was registered within the first `size` entries.
    fn silent_logs(&self, note: &SignedNote, size: TreeSize) -> Vec<u32> {
        let trust = self.members.trust_now();
        let lacks = |key: &PublicKey| {
            let verifier = VerifierKey::new(trust.origin().clone(), KeyRole::Log, &key.0);
            let known = trust.registry().log_key_since(key).is_some_and(|leaf| leaf < size.get());
            known && verifier.is_ok_and(|verifier| !note.signatures().iter().any(|line| line.claims(&verifier)))
        };
        let silent = |peer: &u32| trust.registry().get(*peer).is_some_and(|node| lacks(&node.keys.log_key));
        self.members.peers.ids().into_iter().filter(silent).collect()
    }
}

// ---- Cosignatures of outside witnesses, added to a published note. They do not count for the quorum.

impl Publisher {
    /// Adds signature lines, which the caller must have verified, to the archived checkpoint of this size. Returns the
    /// updated signed checkpoint, or `None` if that size is not archived.
    ///
    /// The lines are also added to the copy in memory, so that archiving the organisations' late cosignatures does not
    /// remove them again.
    pub(crate) async fn add_outside(self: &Arc<Self>, size: TreeSize, lines: Vec<NoteSignature>) -> Option<SignedNote> {
        let mut inner = self.cosigning.inner.lock().await;
        if let Some(pending) = inner.pending_checkpoints.get_mut(size.get()) {
            join(&mut pending.note, &lines);
        }
        let this = Arc::clone(self);
        let archived = self.context.deps.blocking.run(move || this.ledger.store.checkpoint_at(size)).await;
        let archived = match archived {
            Ok(archived) => archived?,
            Err(error) => {
                self.ledger.read_failed(&error);
                return None;
            }
        };
        let mut note = UnverifiedCheckpoint::from_bytes(archived.note.as_bytes()).ok()?;
        if let Some(pending) = inner.pending_checkpoints.get(size.get())
            && note.merge(pending.note.note()).is_err()
        {
            tracing::warn!(%size, "failed to merge the archived note with the current one");
        }
        join(&mut note, &lines);
        // Verify with the log keys and cosigners in force at that size, not those of the genesis record.
        let trust = self.members.trust_now();
        let verified = note.verify(trust.policy_at(size), trust.origin());
        let verified =
            verified.map_err(|error| tracing::error!(%size, %error, "an archived note does not verify")).ok()?;
        let whole = verified.note().clone();
        let latest = self.ledger.published.borrow().clone().filter(|latest| latest.checkpoint.size == size);
        let shown = latest.map(|latest| Self::published_from(&verified, Arc::clone(&latest.view), latest.published_ms));
        self.archive(verified, shown).await;
        inner.pending_checkpoints.mark_archived(size.get(), &whole);
        Some(whole)
    }
}

fn join(note: &mut UnverifiedCheckpoint, lines: &[NoteSignature]) {
    for line in lines {
        // A full note keeps its existing lines, because the organisations' signatures take priority.
        if let Err(error) = note.add(line.clone()) {
            tracing::warn!(%error, "failed to add a witness's cosignature");
        }
    }
}
