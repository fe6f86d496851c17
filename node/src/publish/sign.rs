//! Decides whether this node signs a pending checkpoint, and signs it as a cosigner and as the log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, SignedNote, UnverifiedCheckpoint};
use tamga_ledger::policy::Policy;
use tamga_ledger::sign::{Signer, SignerError};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::Instant;

use super::last_signed::{CheckpointSummary, LastSignedState};
use super::{CosignerState, SigningState};
use crate::evidence::EvidenceCollector;
use crate::roster::members::Members;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::outbox::Outbox;
use crate::shared::settings::NodeSigner;

/// Signs checkpoints with this node's keys. It saves each checkpoint to the last-signed state before cosigning it.
#[derive(Debug)]
pub(crate) struct CheckpointSigner {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) cosigning: Arc<CosignerState>,
}

impl CheckpointSigner {
    /// Adds this node's cosignature to the checkpoint of this size. Returns false if it declines to sign or has already
    /// signed.
    pub(super) async fn sign(self: &Arc<Self>, inner: &mut SigningState, size: u64) -> bool {
        let Some(checkpoint) = inner
            .pending_checkpoints
            .get(size)
            .filter(|pending| !pending.signed)
            .map(|pending| pending.note.claimed().clone())
        else {
            return false;
        };
        if inner.stopped.is_some() || self.context.removed.load(Ordering::Relaxed) || !self.cosigning.is_confirmed() {
            return false;
        }
        if size > inner.highest() {
            self.cosigning.standing.write().unsigned_since.get_or_insert_with(Instant::now);
        }
        if self.ledger.damage.is_known() || self.context.fatal.borrow().is_some() {
            return false;
        }
        self.cosigning.wait_for_clocks(&self.time).await;
        // Check and sign with the same clock reading, so that a clock jump in between cannot misdate the cosignature.
        let now_ms = self.context.now_ms();
        if !self.check_times(inner, size, now_ms).await {
            return false;
        }
        let lacks = self.outbox.is_missed_by(checkpoint.size, || self.ledger.store.size(), now_ms);
        self.cosigning.standing.write().lacks_promised = lacks;
        if lacks {
            tracing::info!(size, "not cosigning until the records that this node promised are in the ledger");
            metrics::counter!("tamga_cosignatures_withheld_total").increment(1);
            return false;
        }
        // During a policy change, this node may hold keys of both the old and the new policy.
        let trust = self.members.trust_now();
        let published = TreeSize::new(inner.published).unwrap_or(TreeSize::ZERO);
        let due: Vec<&Policy> = trust.policies_due(published, checkpoint.size).collect();
        let mut signed = false;
        for place in 0..self.cosigning.keys.len() {
            signed |= self.sign_with(inner, place, &checkpoint, &due, now_ms / 1_000).await;
        }
        let Some(pending) = inner.pending_checkpoints.get_mut(size).filter(|_| signed) else { return false };
        pending.signed = true;
        inner.signed_time.observe(size, pending.time_ms, now_ms);
        self.update_missing_cosigners(inner);
        self.cosigning.standing.write().cosigned_size = inner.highest();
        self.cosigning.standing.write().unsigned_since = None;
        metrics::counter!("tamga_cosignatures_total").increment(1);
        true
    }

    /// Returns whether this node's clock is correct and the checkpoint covers no backdated entry. If not, records the
    /// reason in the node's status.
    async fn check_times(self: &Arc<Self>, inner: &SigningState, size: u64, now_ms: u64) -> bool {
        let off_ms = now_ms.abs_diff(self.time.corrected_ms(now_ms));
        let reason = if off_ms > 0 {
            format!("this node's clock differs from the other nodes' by {off_ms} ms")
        } else {
            match self.find_backdated(inner, size, now_ms).await {
                Ok(None) => return true,
                Ok(Some(step)) => format!(
                    "entry {} is backdated: it sets the time back by {} ms, to before a checkpoint that was cosigned without it",
                    step.leaf,
                    step.from_ms.saturating_sub(step.to_ms)
                ),
                Err(error) => {
                    self.ledger.read_failed(&error);
                    return false;
                }
            }
        };
        tracing::error!(size, reason, "the cosignature is withheld");
        metrics::counter!("tamga_cosignatures_withheld_total").increment(1);
        self.cosigning.standing.write().withheld = Some(reason);
        false
    }

    /// Cosigns a checkpoint with one key, under each name that the trust policies give that key. Returns false if no
    /// policy lists the key, or if the key must not sign this checkpoint.
    async fn sign_with(
        self: &Arc<Self>,
        inner: &mut SigningState,
        place: usize,
        checkpoint: &Checkpoint,
        due: &[&Policy],
        time_s: u64,
    ) -> bool {
        let Some((signer, public)) = self.cosigning.keys.get(place) else { return false };
        let listed = due.iter().flat_map(|policy| policy.witnesses()).filter(|one| *one.key.key_bytes() == public.0);
        let names: BTreeSet<&KeyName> = listed.map(|one| one.key.name()).collect();
        if names.is_empty() || !self.agrees_with_signed(inner, place, checkpoint).await {
            return false;
        }
        let size = checkpoint.size.get();
        let Some(state) = inner.last_signed_states.get_mut(place) else { return false };
        if let Err(forbidden) = state.check(checkpoint) {
            // A larger size was already signed, perhaps before a restart. A later checkpoint will be signed instead.
            tracing::info!(size, %forbidden, "not cosigned");
            return false;
        }
        if let Some(write) = state.remember(checkpoint)
            && let Err(error) = self.context.deps.blocking.run(move || write.perform()).await
        {
            let what = format!("the cosigning memory cannot be written: {error}; check the disk and restart");
            inner.stopped = Some(what.clone());
            self.context.fail(&what);
            return false;
        }
        // After a crash here, the state records a signature that was never released. The same text may be signed again.
        let Some(pending) = inner.pending_checkpoints.get_mut(size) else { return false };
        for name in names {
            let key = match CosignerKey::new(name.clone(), Arc::clone(signer)) {
                Ok(key) => key,
                Err(error) => {
                    tracing::error!(size, %error, "the cosigner key cannot be used");
                    return false;
                }
            };
            let note = pending.note.note().clone();
            let cosign =
                move |_: &dyn Signer| key.cosign(&note, time_s).map_err(|error| SignerError(error.to_string()));
            let signed = self.context.signing(signer, cosign).await.map(|signature| pending.note.add(signature));
            if !matches!(signed, Ok(Ok(_))) {
                tracing::error!(size, ?signed, "the cosignature could not be added to the note");
                return false;
            }
        }
        true
    }

    /// Checks that this node's ledger is consistent with a cosigner key's last-signed checkpoint. If not, disables the
    /// key.
    async fn agrees_with_signed(
        self: &Arc<Self>,
        inner: &mut SigningState,
        place: usize,
        checkpoint: &Checkpoint,
    ) -> bool {
        let unchecked = inner.last_signed_states.get(place).and_then(LastSignedState::unchecked);
        let Some(signed) = unchecked.filter(|signed| signed.size <= checkpoint.size.get()) else { return true };
        let Ok(size) = TreeSize::new(signed.size) else { return true };
        let store = Arc::clone(&self.ledger.store);
        let roots = match self.context.deps.blocking.run(move || store.roots_at(size)).await {
            Ok(roots) => roots,
            Err(error) => {
                self.ledger.read_failed(&error);
                return false;
            }
        };
        let ours = Checkpoint { size, roots, ..checkpoint.clone() };
        if CheckpointSummary::new(&ours) == signed {
            if let Some(state) = inner.last_signed_states.get_mut(place) {
                state.mark_checked();
            }
            return true;
        }
        let what = format!(
            "this key has signed other roots at size {size} than this node computed; it signs nothing any more: compare the \
             entries with another node's; the organisation's standby key is needed in its place"
        );
        self.silence(inner, place, what, format!("ours:\n{ours}\nsigned: {signed:?}")).await;
        false
    }

    /// Disables a cosigner key until the process exits, logs the reason and saves the evidence.
    pub(super) async fn silence(
        self: &Arc<Self>,
        inner: &mut SigningState,
        place: usize,
        what: String,
        evidence: String,
    ) {
        tracing::error!(what, "one of this node's cosigner keys has stopped signing");
        metrics::counter!("tamga_cosigner_silenced_total").increment(1);
        let this = Arc::clone(self);
        let time_ms = self.context.now_ms();
        self.context
            .deps
            .blocking
            .run(move || this.evidence.files.keep_raw("own-cosigner", time_ms, evidence.as_bytes()))
            .await;
        if let Some(state) = inner.last_signed_states.get_mut(place) {
            state.silence(what.clone());
        }
        self.cosigning.standing.write().silent = Some(what);
    }
}

// ---- Signing as the log. Every node adds the signature of its own log key when it publishes, and passes it to the
// others. Our verifiers need one such line, because they do not count the shared log key.
//
// It must not sign earlier. A pending checkpoint without a quorum may be abandoned, and after a recovery the same size
// can have other roots. Unlike a cosigner key, a log key has no last-signed state to stop it from signing both, which
// would convict an honest node.

/// The maximum number of log key signatures on one checkpoint. The limit leaves space for the cosignatures.
const LOG_LINES_MAX: usize = 24;

impl CheckpointSigner {
    /// Returns the log keys with which this node can sign a checkpoint of this size. The list is empty if the node
    /// joined the cluster later, because the checkpoint does not cover the registration of its key.
    pub(super) fn log_signers(&self, size: TreeSize) -> Vec<NodeSigner> {
        let trust = self.members.trust_now();
        let is_log =
            |key: &&NodeSigner| trust.registry().log_key_since(&key.public_key()).is_some_and(|leaf| leaf < size.get());
        self.cosigning.logs_under(trust.policy_at(size)).filter(is_log).map(Arc::clone).collect()
    }

    /// Signs the checkpoint with each log key in `signers` that has not signed it yet. Returns false if a signature
    /// could not be added. Such a failure may be temporary, for example if a hardware key is unavailable.
    pub(super) async fn sign_as_log(&self, note: &mut UnverifiedCheckpoint, signers: Vec<NodeSigner>) -> bool {
        for signer in signers {
            let Ok(key) = LogKey::new(self.context.trust.origin().clone(), Arc::clone(&signer)) else { return false };
            if note.note().signatures().iter().any(|line| line.claims(key.verifier_key())) {
                continue;
            }
            let text = note.note().clone();
            let Ok(line) = self.context.signing(&signer, move |_| key.try_sign(&text)).await else { return false };
            if let Err(error) = note.add(line) {
                tracing::error!(%error, "this node's log signature could not be added to a note");
                return false;
            }
        }
        true
    }
}

/// Merges verified signature lines into a checkpoint. Returns whether any signature was added.
pub(super) fn join(note: &mut UnverifiedCheckpoint, lines: &SignedNote, origin: &KeyName) -> bool {
    let before = note.note().signatures().len();
    for line in lines.signatures() {
        // Only log keys sign under the origin's name. Cosigners have their own names.
        let is_log = line.name() == origin;
        let logs = note.note().signatures().iter().filter(|line| line.name() == origin).count();
        if is_log && logs >= LOG_LINES_MAX {
            continue;
        }
        if let Err(error) = note.add(line.clone()) {
            tracing::warn!(size = %note.claimed().size, %error, "failed to merge a peer's signatures");
            break;
        }
    }
    note.note().signatures().len() > before
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use tamga_ledger::note::{Checkpoint, CosignerKey};
    use tamga_ledger::tree::{Hash, Roots};

    use super::*;

    #[test]
    fn log_signatures_are_capped_to_leave_space_for_cosignatures() {
        let origin = KeyName::new("rehearsal.example/log").unwrap();
        let size = TreeSize::new(7).unwrap();
        let zero = Hash::from([0; 32]);
        let checkpoint = Checkpoint { origin: origin.clone(), size, roots: Roots { sha256: zero, blake3: zero } };
        let mut ours = UnverifiedCheckpoint::new_unsigned(checkpoint).unwrap();
        let mut theirs = ours.note().clone();
        for seed in 1..=40 {
            let log = LogKey::new(origin.clone(), SigningKey::from_bytes(&[seed; 32])).unwrap();
            theirs.add(log.try_sign(ours.note()).unwrap()).unwrap();
        }
        let name = KeyName::new("org-1/node-1").unwrap();
        let cosigner = CosignerKey::new(name.clone(), SigningKey::from_bytes(&[99; 32])).unwrap();
        theirs.add(cosigner.cosign(ours.note(), 1).unwrap()).unwrap();
        assert!(join(&mut ours, &theirs, &origin));
        assert_eq!(ours.note().signatures().len(), LOG_LINES_MAX + 1);
        assert!(ours.note().signatures().iter().any(|line| *line.name() == name));
        assert!(!join(&mut ours, &theirs, &origin), "nothing new");
    }
}
