//! A note that satisfies the policy becomes the published checkpoint; the first one that covers a policy epoch has to satisfy
//! the policies on both sides of it.
//!
//! Crash before the archive is synced: the checkpoint is published by others or taken over from them after the restart.
//! Crash after it: the restart serves it.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::ids::PublicKey;
use tamga_ledger::note::{KeyRole, NoteSignature, SignedNote, UnverifiedCheckpoint, VerifiedCheckpoint, VerifierKey};
use tamga_ledger::policy::Policy;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::store::StoreError;
use tamga_ledger::tree::{Blake3Tree, LeafIndex, Sha256Tree, TreeSize, TwinInclusionProof};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::planted;
use tokio::time::{Instant, timeout_at};

use super::{CheckpointSigner, Cosigning, Inner};
use crate::apply::ledger::Ledger;
use crate::core::Published;
use crate::core::ReceiptError;
use crate::core::context::Context;
use crate::leader::clocks::corrected_ms;
use crate::roster::members::Members;
use crate::view::View;

/// Archives checkpoints that satisfy the policy, and shows them to readers. See the module.
#[derive(Debug)]
pub(crate) struct Publisher {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) cosigning: Arc<Cosigning>,
    pub(crate) signer: Arc<CheckpointSigner>,
}

impl Publisher {
    /// Publishes the note of that size if the policy is satisfied; whether it did. Signatures that come later are
    /// archived in rounds ([`complete`](Self::complete)).
    pub(super) async fn publish_if_satisfied(self: &Arc<Self>, inner: &mut Inner, size: u64) -> bool {
        let Some(candidate) = inner.candidates.get(size).filter(|candidate| !candidate.published) else { return false };
        if size < inner.published {
            return false;
        }
        let trust = self.members.trust_now();
        let (published, at) = (inner.published.min(size), candidate.note.claimed().size);
        let mut due = trust.policies_due(TreeSize::new(published).unwrap_or(TreeSize::ZERO), at);
        // A node whose log key readers do not know shows the note once another node has signed it as the log.
        let own_log = self.cosigning.logs_under(trust.policy_at(at)).next().is_some();
        let logged = |logs: &[_]| !logs.is_empty() || own_log || trust.policy().logs().is_empty();
        let satisfies = |policy: &Policy| {
            let standing = candidate.note.standing(policy, trust.origin());
            standing.is_ok_and(|standing| standing.evaluation.satisfied && logged(&standing.logs))
        };
        if !due.all(satisfies) {
            return false;
        }
        self.publish(inner, size).await;
        inner.candidates.get(size).is_some_and(|candidate| candidate.published)
    }

    /// Archives and shows the note of that size, or archives it again with what has come since.
    pub(super) async fn publish(self: &Arc<Self>, inner: &mut Inner, size: u64) {
        let Some(candidate) = inner.candidates.get(size).filter(|_| inner.stopped.is_none()) else { return };
        let Some(verified) = self.sealed(candidate.note.clone()).await else { return };
        let note = verified.note().clone();
        let latest = self.ledger.published.borrow().clone();
        let (view, since_ms) = match (&candidate.view, latest) {
            (_, Some(latest)) if latest.checkpoint.size.get() == size => {
                (Arc::clone(&latest.view), Some(latest.published_ms))
            }
            (Some(view), _) => (Arc::clone(view), None),
            // Late signatures of an older one: archived, not shown.
            (None, _) => {
                self.archive(verified, None).await;
                return inner.candidates.archived(size, &note);
            }
        };
        let first = since_ms.is_none();
        let published_ms = since_ms.unwrap_or_else(|| self.context.now_ms());
        let published = Self::published_from(&verified, view, published_ms);
        self.archive(verified, Some(published)).await;
        inner.published = inner.published.max(size);
        inner.candidates.published(size, &note);
        if first {
            metrics::counter!("tamga_checkpoints_published_total").increment(1);
            metrics::gauge!("tamga_published_size").set(size as f64);
            tracing::debug!(size, "published");
        }
    }

    /// Whether the newest candidate is held up by a policy epoch that others have got over: it satisfies the policy in force, and no
    /// checkpoint known here joins that one to the policy before.
    pub(super) async fn lacks_crossing(&self) -> bool {
        let inner = self.cosigning.inner.lock().await;
        let trust = self.members.trust_now();
        let Some(candidate) = inner
            .candidates
            .newest()
            .and_then(|size| inner.candidates.get(size))
            .filter(|candidate| !candidate.published)
        else {
            return false;
        };
        let (at, before) = (candidate.note.claimed().size, TreeSize::new(inner.published).unwrap_or(TreeSize::ZERO));
        let standing = candidate.note.standing(trust.policy_at(at), trust.origin());
        trust.policies_due(before, at).count() > 1 && standing.is_ok_and(|standing| standing.evaluation.satisfied)
    }

    /// Takes over from peers the checkpoints that satisfy the policies on both sides of an epoch.
    pub(super) async fn cross(self: &Arc<Self>) {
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
                match self.context.seams.blocking.run(move || store.roots_at(size)).await {
                    Ok(roots) if roots == verified.checkpoint().roots => {}
                    Ok(_) => continue,
                    Err(error) => return self.ledger.read_failed(&error),
                }
                tracing::info!(peer, %size, "took over the checkpoint at which the trust policy changed");
                self.archive(verified, None).await;
                inner.published = size.get();
            }
            if let Some(newest) = inner.candidates.newest() {
                self.publish_if_satisfied(&mut inner, newest).await;
            }
        }
    }

    /// Shows a checkpoint that others published and that this node's ledger was brought to.
    pub(crate) async fn adopt(self: &Arc<Self>, verified: VerifiedCheckpoint, view: Arc<View>) {
        let size = verified.checkpoint().size.get();
        let mut inner = self.cosigning.inner.lock().await;
        if size <= inner.published {
            return;
        }
        let (published, note) = (Self::published_from(&verified, view, self.context.now_ms()), verified.note().clone());
        self.archive(verified, Some(published)).await;
        inner.published = size;
        inner.candidates.published(size, &note);
    }

    /// The note with this node's log signature, verified as any reader would.
    async fn sealed(&self, mut note: UnverifiedCheckpoint) -> Option<VerifiedCheckpoint> {
        let trust = self.members.trust_now();
        let size = note.claimed().size;
        let signers = self.signer.log_signers(size);
        if signers.is_empty() {
            tracing::debug!(%size, "this node publishes nothing that ends before its own registration");
            return None;
        }
        // A device that does not sign: others publish, and this node takes over what they published.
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

    /// What readers see of a verified checkpoint.
    pub(crate) fn published_from(verified: &VerifiedCheckpoint, view: Arc<View>, published_ms: u64) -> Published {
        Published { published_ms, ..Published::new(verified, view) }
    }

    /// Makes entries, tiles and the checkpoint durable, in this order, and then shows it.
    pub(super) async fn archive(self: &Arc<Self>, verified: VerifiedCheckpoint, published: Option<Published>) {
        self.cosigning.wait_for_clocks(&self.members).await;
        // Readers look checkpoints up by this time, so a wrong clock must not set it.
        let now_ms = corrected_ms(&self.members, self.context.now_ms());
        let this = Arc::clone(self);
        let started = Instant::now();
        let archived = self.context.seams.blocking.run(move || {
            let size = verified.checkpoint().size;
            // Of one size the first time stays: late cosignatures do not make it younger.
            let known = this.ledger.store.checkpoint_at(size)?;
            let note = with_outside_lines(verified.note(), known.as_ref().map(|known| known.note.as_str()));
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
            let published = Published { note, ..published };
            self.ledger.published.send_replace(Some(Arc::new(published)));
        }
    }
}

/// The note with what is archived beside it: lines of outside witnesses are not in the notes that nodes assemble.
fn with_outside_lines(note: &SignedNote, archived: Option<&str>) -> String {
    let mut whole = note.clone();
    // What is archived was verified when it was; another text is another checkpoint, which the caller finds.
    let archived = archived.and_then(|archived| SignedNote::from_bytes(archived.as_bytes()).ok());
    if let Some(archived) = archived.filter(|archived| archived.text() == note.text())
        && whole.merge(&archived).is_err()
    {
        return note.to_string();
    }
    whole.to_string()
}

// ---- Late signatures: of organisations that the quorum did not wait for, and of the log's other keys. They are joined in
// memory as they come and archived once a round.

/// Rounds after publication in which nodes are asked for their line: one that is away longer offers it when it is back.
const ASKED_MAX: u8 = 8;

impl Publisher {
    /// One round: archives what has come. Whom to ask for what is missing, and of which size.
    pub(super) async fn complete(self: &Arc<Self>) -> Option<(Vec<u32>, u64)> {
        let mut inner = self.cosigning.inner.lock().await;
        for size in inner.candidates.grown() {
            self.publish(&mut inner, size).await;
        }
        let candidate = inner.candidates.newest_published().filter(|candidate| candidate.asked < ASKED_MAX)?;
        let (size, missing) =
            (candidate.note.claimed().size, self.silent_logs(candidate.note.note(), candidate.note.claimed().size));
        candidate.asked += 1;
        (!missing.is_empty()).then_some((missing, size.get()))
    }

    /// The other nodes whose line as the log is not under a note, though readers of that size know their key.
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
    /// Adds lines that the caller has verified to the archived note of that size, and to the one being assembled, so that
    /// late cosignatures of organisations do not take them away again. The whole note afterwards; none if it is not archived.
    pub(crate) async fn add_outside(self: &Arc<Self>, size: TreeSize, lines: Vec<NoteSignature>) -> Option<SignedNote> {
        let mut inner = self.cosigning.inner.lock().await;
        if let Some(candidate) = inner.candidates.get_mut(size.get()) {
            join(&mut candidate.note, &lines);
        }
        let this = Arc::clone(self);
        let archived = self.context.seams.blocking.run(move || this.ledger.store.checkpoint_at(size)).await;
        let archived = match archived {
            Ok(archived) => archived?,
            Err(error) => {
                self.ledger.read_failed(&error);
                return None;
            }
        };
        let mut note = UnverifiedCheckpoint::from_bytes(archived.note.as_bytes()).ok()?;
        if let Some(candidate) = inner.candidates.get(size.get())
            && note.merge(candidate.note.note()).is_err()
        {
            tracing::warn!(%size, "the archived note and the one in hand cannot be joined");
        }
        join(&mut note, &lines);
        // The log's keys and the cosigners are those of that size, not those of the genesis record.
        let trust = self.members.trust_now();
        let verified = note.verify(trust.policy_at(size), trust.origin());
        let verified =
            verified.map_err(|error| tracing::error!(%size, %error, "an archived note does not verify")).ok()?;
        let whole = verified.note().clone();
        let latest = self.ledger.published.borrow().clone().filter(|latest| latest.checkpoint.size == size);
        let shown = latest.map(|latest| Self::published_from(&verified, Arc::clone(&latest.view), latest.published_ms));
        self.archive(verified, shown).await;
        inner.candidates.archived(size.get(), &whole);
        Some(whole)
    }
}

fn join(note: &mut UnverifiedCheckpoint, lines: &[NoteSignature]) {
    for line in lines {
        // A note at its limits keeps what it has: the organisations' signatures come first.
        if let Err(error) = note.add(line.clone()) {
            tracing::warn!(%error, "an outside cosignature could not be joined");
        }
    }
}

// ---- Receipts: a leaf, its proofs in both trees, the latest published checkpoint.

impl Ledger {
    /// A receipt against the latest published checkpoint; waits until one covers the leaf.
    pub(crate) async fn receipt(self: &Arc<Self>, leaf: LeafIndex, wait: Duration) -> Result<Receipt, ReceiptError> {
        let Some(published) = self.covering(leaf, wait).await? else {
            let latest = self.published.borrow().as_ref().map_or(TreeSize::ZERO, |latest| latest.checkpoint.size);
            return Err(ReceiptError::NotYet { leaf, published: latest });
        };
        let this = Arc::clone(self);
        let proven = self.context.seams.blocking.run(move || this.prove(leaf, &published));
        proven.await.map_err(ReceiptError::Store)
    }

    /// The latest published checkpoint as soon as it covers a leaf; none if that takes too long.
    pub(crate) async fn covering(
        &self,
        leaf: LeafIndex,
        wait: Duration,
    ) -> Result<Option<Arc<Published>>, ReceiptError> {
        let deadline = Instant::now() + wait.min(self.context.tuning.wait_max);
        let mut watched = self.published.subscribe();
        let covers = |published: &Option<Arc<Published>>| {
            published.as_ref().is_some_and(|published| leaf.within(published.checkpoint.size).is_ok())
        };
        let covering = async { watched.wait_for(covers).await.ok().and_then(|published| published.clone()) };
        tokio::select! {
            waited = timeout_at(deadline, covering) => Ok(waited.ok().flatten()),
            () = self.context.stopped() => Err(ReceiptError::Stopping),
        }
    }

    /// The receipt of a leaf that the checkpoint covers. Blocks.
    fn prove(&self, leaf: LeafIndex, published: &Published) -> Result<Receipt, StoreError> {
        let size = published.checkpoint.size;
        let proof = TwinInclusionProof {
            sha256: self.store.inclusion_proof::<Sha256Tree>(leaf, size)?,
            blake3: self.store.inclusion_proof::<Blake3Tree>(leaf, size)?,
        };
        Ok(Receipt { leaf, entry: self.store.entry(leaf)?, proof, checkpoint: published.note.clone() })
    }
}
