//! Before this node signs anything, it asks the others what its cosigner keys last signed.
//!
//! ```text
//! start ─► ask every other node: the highest note signed by my key? ─► verified with that key
//!             │ enough organisations have answered      │ above my last-signed state: durably adopted before signing
//!             ▼                                         │ same size, different text: the key stops signing
//!          may sign                                     ▼ my ledger has other roots at that size: it stops too
//! ```
//!
//! A signature that is also beyond the ledger means that the whole folder is a backup, and the node stops
//! ([`rollback`]).
//!
//! A last-signed state that was lost or restored from a backup lags behind what its key has signed, and signing from
//! there could contradict a published checkpoint. Every published checkpoint was signed by a quorum. Once the
//! organisations that have answered form a quorum with this node's own, at least one honest organisation is in both
//! quorums and knows that checkpoint.
//!
//! Everyone may have forgotten a checkpoint that was signed but never published, and signing below it contradicts
//! nothing. Waiting for a quorum costs nothing, because nothing can be published without one.

use std::collections::BTreeSet;
use std::sync::Arc;

use tamga_ledger::ids::PublicKey;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{Store, StoreError};
use tokio::time::{MissedTickBehavior, interval};

use super::Checkpoints;
use super::last_signed::PeerNoteCheck;
use crate::roster::incarnation::rollback::{self, FolderProgress, has_signed};

/// The maximum size of a signed checkpoint accepted from a peer.
const NOTE_BYTES_MAX: usize = 32 * 1024;
/// The maximum number of archived checkpoints that this node reads to answer one request.
const ARCHIVE_READS_MAX: usize = 2_048;

impl Checkpoints {
    /// Asks every other node for the last checkpoint that each of this node's keys signed, retrying until all have
    /// answered.
    pub(crate) async fn confirm_last_signed(self: Arc<Self>) {
        if self.cosigning.keys.is_empty() {
            return;
        }
        // Read before the leader can fill in what a backup lacks.
        let size_at_start = self.ledger.store.size().get();
        let mut heard = BTreeSet::new();
        let mut tick = interval(self.context.tuning.cosign_retry);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                () = self.context.stopped() => return,
            }
            let asked = self.members.peers.ids().into_iter().filter(|peer| !heard.contains(peer)).collect::<Vec<_>>();
            let answers = asked.iter().map(|peer| self.ask_last_signed(*peer, size_at_start));
            for (peer, answered) in asked.iter().zip(futures::future::join_all(answers).await) {
                if answered {
                    heard.insert(*peer);
                }
            }
            if self.context.is_stopping() {
                return;
            }
            if !self.cosigning.is_confirmed() && self.are_enough(&heard) {
                self.cosigning.standing.write().confirmed = true;
                tracing::info!(heard = heard.len(), "the last-signed state agrees with the peers' records");
                self.sign_newest().await;
                self.register_tail_again().await;
            }
            if self.cosigning.is_confirmed() && self.members.peers.ids().iter().all(|peer| heard.contains(peer)) {
                return;
            }
        }
    }

    /// Asks each peer once what this node's keys last signed, and draws the same conclusions.
    pub(crate) async fn compare_with_peers(self: &Arc<Self>) {
        let size = self.ledger.store.size().get();
        futures::future::join_all(self.members.peers.ids().into_iter().map(|peer| self.ask_last_signed(peer, size)))
            .await;
    }

    /// Returns whether the organisations of the nodes in `heard`, together with this node's own, satisfy the trust
    /// policy.
    fn are_enough(&self, heard: &BTreeSet<u32>) -> bool {
        let trust = self.members.trust_now();
        let names = heard.iter().chain([&self.context.node]).filter_map(|node| trust.registry().get(*node));
        trust.policy().satisfied_by_organisations(names.map(|node| node.organisation.as_str()))
    }

    /// Asks one peer what each of this node's keys last signed, and returns whether it answered for all of them.
    async fn ask_last_signed(self: &Arc<Self>, peer: u32, size_at_start: u64) -> bool {
        for place in 0..self.cosigning.keys.len() {
            let Some(key) = self.cosigning.keys.get(place).map(|(_, key)| *key) else { continue };
            match self.members.peers.highest_cosigned(peer, &key).await {
                Ok(note) if note.is_empty() => {}
                Ok(note) if note.len() > NOTE_BYTES_MAX => return false,
                Ok(note) => self.check_peer_note(peer, place, &key, &note, size_at_start).await,
                Err(error) => {
                    tracing::debug!(peer, error, "not heard what a peer remembers of this node's cosignatures");
                    return false;
                }
            }
        }
        true
    }

    /// Takes a checkpoint that a peer says `key` has signed, and compares it with that key's last-signed state.
    async fn check_peer_note(
        self: &Arc<Self>,
        peer: u32,
        place: usize,
        key: &PublicKey,
        note: &str,
        size_at_start: u64,
    ) {
        let Ok(note) = UnverifiedCheckpoint::from_bytes(note.as_bytes()) else { return };
        if note.claimed().origin != *self.context.trust.origin() || !has_signed(&note, key) {
            tracing::warn!(peer, "a peer presented a note that this node's key did not sign");
            return;
        }
        let mut inner = self.cosigning.inner.lock().await;
        let checkpoint = note.claimed().clone();
        let Some(state) = inner.last_signed_states.get_mut(place) else { return };
        let folder = FolderProgress { ledger_size: size_at_start, last_signed: state.size() };
        if folder.is_refuted_by(checkpoint.size.get(), key, self.context.node, &self.members.trust_now()) {
            return self.stop_as_rolled_back().await;
        }
        match state.compare_and_adopt(&checkpoint) {
            PeerNoteCheck::Known => {}
            PeerNoteCheck::Higher(write) => {
                let size = checkpoint.size;
                tracing::warn!(peer, %size, "this node's key has signed a later checkpoint than its last-signed state shows; adopting that checkpoint");
                metrics::counter!("tamga_cosigning_memory_adopted_total").increment(1);
                // After a crash before this is durable, nothing has been signed and the next start asks again.
                if let Err(error) = self.context.deps.blocking.run(move || write.perform()).await {
                    let what = format!("the cosigning memory cannot be written: {error}; check the disk and restart");
                    inner.stopped = Some(what.clone());
                    self.context.fail(&what);
                }
                self.cosigning.standing.write().cosigned_size = inner.highest();
            }
            PeerNoteCheck::Contradicts => {
                let ours = inner.last_signed_states.get(place).map_or(0, super::LastSignedState::size);
                let what = format!(
                    "this key has signed two different checkpoints of size {ours}; it signs nothing any more: the \
                     organisation's standby key is needed in its place"
                );
                self.signer.silence(&mut inner, place, what, note.note().to_string()).await;
            }
        }
    }

    /// Stops this node permanently, because its data folder was rolled back and lacks entries that the node has
    /// acknowledged.
    async fn stop_as_rolled_back(&self) {
        let context = Arc::clone(&self.context);
        let mark = move || rollback::mark(context.deps.disk.as_ref(), &context.data_dir);
        if let Err(error) = self.context.deps.blocking.run(mark).await {
            tracing::error!(%error, "the data folder could not be marked as an older copy");
        }
        self.cosigning.standing.write().rolled_back = true;
        self.context.fail(&rollback::rollback_error(self.context.node).to_string());
    }

    /// Handles a peer's request for the largest known checkpoint that `key` has signed. Returns an empty string if
    /// there is none.
    pub(crate) async fn highest_cosigned(self: &Arc<Self>, key: &PublicKey) -> String {
        let in_hand = {
            let inner = self.cosigning.inner.lock().await;
            inner
                .pending_checkpoints
                .newest_of(|note| has_signed(note, key))
                .map(|note| (note.claimed().size, note.note().to_string()))
        };
        let store = Arc::clone(&self.ledger.store);
        let key = *key;
        let archived = self.context.deps.blocking.run(move || find_last_cosigned(&store, &key)).await;
        let archived = archived.inspect_err(|error| self.ledger.read_failed(error)).ok().flatten();
        in_hand.into_iter().chain(archived).max_by_key(|(size, _)| *size).map(|(_, note)| note).unwrap_or_default()
    }

    /// Fetches the peers' latest published checkpoints, unless this node is catching up. This is called as soon as the
    /// node is allowed to sign checkpoints.
    async fn register_tail_again(self: &Arc<Self>) {
        if !self.context.catching_up.load(std::sync::atomic::Ordering::SeqCst) {
            self.take_over_published().await;
        }
    }
}

/// Searches the archive backwards for a recent checkpoint that `key` has cosigned.
///
/// Checkpoints are still published while a node is down, so its last signature may be far back in the archive. The
/// search therefore takes ever larger steps, and may skip the key's newest signature and return an older one.
fn find_last_cosigned(store: &Store, key: &PublicKey) -> Result<Option<(TreeSize, String)>, StoreError> {
    let mut next = store.checkpoint_latest()?;
    for reads in 0..ARCHIVE_READS_MAX {
        let Some(archived) = next else { break };
        if UnverifiedCheckpoint::from_bytes(archived.note.as_bytes()).is_ok_and(|note| has_signed(&note, key)) {
            return Ok(Some((archived.size, archived.note)));
        }
        // All steps together span at least eight days.
        let step_ms = 1 + (reads as u64).pow(2) / 4;
        let Some(earlier_ms) = archived.time_ms.checked_sub(step_ms) else { break };
        next = store.checkpoint_before_time(earlier_ms)?;
    }
    Ok(None)
}
