//! Tracks the current trust policy, which says who must cosign.
//!
//! ```text
//! own ledger (State::nodes) ───────────────┬─► current policy ─► cosigning, publishing, verifying
//! peers' histories, verified from genesis ─┘
//! ```
//!
//! Peers' histories matter because a node that is behind sees checkpoints under policies that it has not judged yet.

use std::sync::Arc;

use parking_lot::Mutex;
use tamga_ledger::history::{HISTORY_BYTES_MAX, History};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::{CheckpointVerifyError, UnverifiedCheckpoint, VerifiedCheckpoint};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{Blake3Tree, LeafIndex, Sha256Tree, TreeSize, TwinInclusionProof};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{ArchivedCheckpoint, StoreError};

use super::members::Members;
use crate::shared::lock::Lock;

/// The maximum number of archived checkpoints to examine when looking for one that proves a governance decision. The
/// first checkpoint examined is normally suitable, unless this node copied its archive from peers.
const SEARCHED_MAX: usize = 256;

/// The trust policy in force, and the history that proves it.
#[derive(Debug)]
pub(crate) struct TrustTracker {
    now: Lock<Arc<Trust>>,
    /// The cached history of governance decisions: the leaf index of the last one (0 if none), and the encoded history.
    history: Mutex<(u64, Arc<Vec<u8>>)>,
}

impl TrustTracker {
    /// Creates a tracker for the trust policy. It starts from the genesis record, and applies the changes to nodes and
    /// policies that the ledger has recorded since then.
    pub(crate) fn new(genesis: &Trust, ledger: &Nodes) -> Self {
        let trusted = Self {
            now: Lock::new(Arc::new(genesis.clone())),
            history: Mutex::new((0, Arc::new(History::default().to_bytes()))),
        };
        trusted.follow(genesis, ledger);
        trusted
    }

    pub(crate) fn now(&self) -> Arc<Trust> {
        Arc::clone(&self.now.read())
    }

    /// Updates the node registry and trust policies from this node's ledger. Does nothing if newer versions have
    /// already been received from peers and verified.
    fn follow(&self, genesis: &Trust, ledger: &Nodes) {
        let now = self.now();
        if *now.registry() == *ledger || now.registry().last_leaf() > ledger.last_leaf() {
            return;
        }
        match genesis.with_nodes(ledger) {
            Ok(trust) => *self.now.write() = Arc::new(trust),
            // This should not happen: the rules refuse decisions that would leave an invalid policy.
            Err(error) => tracing::error!(%error, "failed to build a trust policy from the ledger's node registry"),
        }
    }
}

impl Members {
    /// Returns the current trust policy.
    pub(crate) fn trust_now(&self) -> Arc<Trust> {
        self.trusted.now()
    }

    /// Brings the trust policy up to date with the ledger. Call this whenever the ledger's nodes or policies may have
    /// changed.
    pub(crate) fn follow_trust(&self, ledger: &Nodes) {
        self.trusted.follow(&self.context.trust, ledger);
    }

    /// Returns the encoded history of published decisions, from the genesis record to the current policy. Blocks.
    pub(crate) fn history(&self) -> Result<Arc<Vec<u8>>, StoreError> {
        let published = self.ledger.published.borrow().as_ref().map_or(0, |published| published.checkpoint.size.get());
        let leaves: Vec<u64> =
            self.ledger.with_nodes(Nodes::leaves).into_iter().filter(|leaf| *leaf < published).collect();
        // Key the cache by the last leaf rather than the count, because a node's role change replaces its previous one.
        let last = leaves.last().copied().unwrap_or(0);
        let known = self.trusted.history.lock().clone();
        if known.0 == last {
            return Ok(known.1);
        }
        let mut steps = Vec::with_capacity(leaves.len());
        for leaf in &leaves {
            let Ok(leaf) = LeafIndex::new(*leaf) else { continue };
            let Some(archived) = self.covering(leaf)? else { continue };
            let proof = TwinInclusionProof {
                sha256: self.ledger.store.inclusion_proof::<Sha256Tree>(leaf, archived.size)?,
                blake3: self.ledger.store.inclusion_proof::<Blake3Tree>(leaf, archived.size)?,
            };
            steps.push(Receipt { leaf, entry: self.ledger.store.entry(leaf)?, proof, checkpoint: archived.note });
        }
        let complete = steps.len() == leaves.len();
        let bytes = Arc::new(History::of_decisions(steps, &self.context.trust).to_bytes());
        if !complete {
            // A checkpoint becomes visible just before it is archived. Skip caching, so that the next call finds it.
            return Ok(bytes);
        }
        *self.trusted.history.lock() = (last, Arc::clone(&bytes));
        Ok(bytes)
    }

    /// Finds the first archived checkpoint that covers the decision at `leaf`. The checkpoint must satisfy both the
    /// trust policy before that decision and the one after it.
    fn covering(&self, leaf: LeafIndex) -> Result<Option<ArchivedCheckpoint>, StoreError> {
        let trust = self.trust_now();
        let published = self.ledger.store.size();
        let Ok(before) = TreeSize::new(leaf.get()) else { return Ok(None) };
        let Ok(end) = TreeSize::new(published.get() + 1) else { return Ok(None) };
        let archived = self.ledger.store.checkpoints(leaf.size_after()..end, SEARCHED_MAX)?;
        Ok(archived.into_iter().find(|archived| trust.verify_due(before, archived.note.as_bytes()).is_ok()))
    }

    /// Fetches and verifies a peer's history of governance decisions. Adopts the resulting trust policy if it is newer
    /// than this node's. Returns the history if it is valid.
    pub(crate) async fn learn_history(self: &Arc<Self>, peer: u32) -> Option<History> {
        let bytes = match self.peers.history(peer).await {
            Ok(bytes) if bytes.len() <= HISTORY_BYTES_MAX => bytes,
            Ok(_) => return None,
            Err(error) => {
                tracing::debug!(peer, error, "no history was learned");
                return None;
            }
        };
        let this = Arc::clone(self);
        let walked = self.context.deps.blocking.run(move || {
            let history = History::from_bytes(&bytes)?;
            this.context.trust.follow(&history).map(|trust| (history, trust))
        });
        match walked.await {
            Ok((history, trust)) => {
                // Node changes matter too: a node that joined later may publish a checkpoint with its own log key.
                let known = self.trust_now().registry().last_leaf();
                let proven = trust.registry().last_leaf();
                if proven > known {
                    tracing::info!(peer, leaf = proven, "learned of decisions that are not in this node's ledger yet");
                    *self.trusted.now.write() = Arc::new(trust);
                }
                Some(history)
            }
            Err(error) => {
                tracing::warn!(peer, %error, "a peer's history does not verify");
                None
            }
        }
    }

    /// Verifies a checkpoint from a node that may be ahead of this one. If it fails under the known policy, asks peers
    /// for policy changes and retries.
    pub(crate) async fn verify_ahead(
        self: &Arc<Self>,
        note: &[u8],
    ) -> Result<VerifiedCheckpoint, CheckpointVerifyError> {
        let mut verified = self.trust_now().verify_checkpoint(note);
        if UnverifiedCheckpoint::from_bytes(note).is_err() {
            return verified;
        }
        for peer in self.peers.ids() {
            if verified.is_ok() {
                break;
            }
            if self.learn_history(peer).await.is_some() {
                verified = self.trust_now().verify_checkpoint(note);
            }
        }
        verified
    }
}
