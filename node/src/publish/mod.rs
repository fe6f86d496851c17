//! Turns pending checkpoints into published ones.
//!
//! A pending checkpoint is a size at which all nodes sign. The leader ends a batch there,
//! and apply computes the roots.
//!
//! ```text
//! pending ─► note ─► may this node sign? ─► last-signed state durable ─► cosignature ─► offered to all peers
//!                                                                                    │ theirs, verified
//!    published ◄── watch ◄── store synced, checkpoint archived ◄── log signature ◄── policy satisfied
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `last_signed` | each key's last-signed state, which is durable before a signature is released |
//! | `retired` | marks the keys that signed a checkpoint which a recovery abandoned |
//! | `pending` | pending checkpoints and their notes, and notes from peers that are ahead |
//! | `contact` | decides whether a batch's time shows that the leader's clock is wrong |
//! | `backdating` | detects a checkpoint that covers a backdated entry |
//! | `sign` | decides whether to sign, and signs as a cosigner and as the log |
//! | `confirm_last_signed` | asks peers what this node's keys have signed, before signing anything |
//! | `exchange` | exchanges signatures with peers, and detects divergence |
//! | `publisher` | publishes once the policy is satisfied; adds late and outside signatures |
//! | `shared_line` | makes sure that this node holds the shared log key, and signs with it |
//! | `missing` | tracks whose signature the newest pending checkpoint lacks |
//! | `progress` | tells operators whether publication keeps up, and which keys need a decision |
//!
//! All nodes have the same pending checkpoints, so they all sign the same texts. If one is never published, a later one
//! covers its entries.
//!
//! The node's own log key and the shared one sign last, because some third-party tools check only such a signature. An
//! honest node then gives them only checkpoints that a quorum has cosigned.

mod backdating;
mod confirm_last_signed;
mod contact;
mod exchange;
mod last_signed;
mod missing;
mod pending;
mod progress;
mod publisher;
mod retired;
mod shared_line;
mod sign;

use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tamga_ledger::ids::PublicKey;
use tamga_ledger::note::{Checkpoint, UnverifiedCheckpoint};
use tamga_ledger::policy::Policy;
use tamga_ledger::sign::Signer as _;
use tamga_ledger::tree::TreeHead;
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::{Mutex, mpsc};
use tokio::time::{Instant, MissedTickBehavior, interval};

use self::backdating::SignedTime;
pub(crate) use self::contact::{PeerContact, record_skew};
pub(crate) use self::last_signed::{LastSignedState, check_last_signed, cosigned_sizes};
use self::pending::{PendingNote, PendingNotes, Permission};
use self::progress::ProgressWatch;
pub use self::progress::{Progress, PublicationStatus};
pub(crate) use self::publisher::Publisher;
pub(crate) use self::retired::{retire, retired_since};
pub(crate) use self::sign::CheckpointSigner;
use crate::evidence::EvidenceCollector;
use crate::roster::members::Members;
use crate::shared::answer::MissingCosigner;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::lock::Lock;
use crate::shared::settings::NodeSigner;
use crate::view::View;

/// How long this node may take to sign a checkpoint before its status stops saying that it cosigns.
const SIGNED_WITHIN: Duration = Duration::from_secs(5);

/// A pending checkpoint, as produced when a batch is applied.
#[derive(Debug, Clone)]
pub(crate) struct PendingCheckpoint {
    pub(crate) head: TreeHead,
    /// The time of the checkpoint's last entry, in Unix milliseconds.
    pub(crate) time_ms: u64,
    /// The view (turnout and results) as of this checkpoint. It is `None` if the checkpoint is far behind the end of
    /// the Raft log. Such a checkpoint is not signed.
    pub(crate) view: Option<Arc<View>>,
    /// The time on this node's clock minus the timestamp of the batch that produced the checkpoint, in milliseconds.
    pub(crate) skew_ms: i64,
    /// Whether `skew_ms` measures a real difference between this node's clock and the leader's. This is `false` if the
    /// apparent skew could be due to a batch arriving late; see [`contact`].
    pub(crate) comparable: bool,
}

/// This node's cosigning keys and state.
#[derive(Debug)]
pub(crate) struct CosignerState {
    /// This node's cosigner keys, with their public keys. The trust policies in force determine which keys are used for
    /// signing.
    keys: Vec<(NodeSigner, PublicKey)>,
    /// This node's log keys, with which it signs published checkpoints in the ledger's own name.
    logs: Vec<NodeSigner>,
    /// The signing state. The lock serialises signing and publishing, so that their file writes happen in order.
    inner: Mutex<SigningState>,
    standing: Lock<CosigningStatus>,
    progress: Lock<ProgressWatch>,
    /// When this process first started waiting to compare its clock with a peer's.
    time_first_needed: OnceLock<Instant>,
}

#[derive(Debug)]
struct SigningState {
    pending_checkpoints: PendingNotes,
    /// The last-signed state of each key, in the order of `keys`.
    last_signed_states: Vec<LastSignedState>,
    signed_time: SignedTime,
    /// Size of the latest published checkpoint.
    published: u64,
    /// Why this node has stopped signing, if it has.
    stopped: Option<String>,
}

/// The cosigning part of the node's status.
#[derive(Debug, Clone, Default)]
pub(crate) struct CosigningStatus {
    pub(crate) cosigned_size: u64,
    pub(crate) withheld: Option<String>,
    pub(crate) diverged: bool,
    /// Whether a peer has proven that this node's data folder is an outdated copy, such as a restored backup.
    pub(crate) rolled_back: bool,
    /// Whether enough organisations have answered this node's startup query about which checkpoint it last signed. The
    /// node signs no checkpoints until they have.
    pub(crate) confirmed: bool,
    /// The reason that one of this node's cosigner keys has stopped signing, or `None` if none has stopped.
    pub(crate) silent: Option<String>,
    /// Whether this node declined to sign the last pending checkpoint because it omits records that the node promised
    /// to include.
    pub(crate) lacks_promised: bool,
    /// The cosigners that have not signed the newest pending checkpoint.
    pub(crate) missing: Vec<MissingCosigner>,
    /// When this node first tried to sign a checkpoint, if it has signed none since.
    unsigned_since: Option<Instant>,
}

impl CosigningStatus {
    /// Returns whether this node has cosigned, and owes no signature that is overdue.
    pub(crate) fn is_cosigning(&self) -> bool {
        self.cosigned_size > 0 && self.unsigned_since.is_none_or(|since| since.elapsed() < SIGNED_WITHIN)
    }
}

impl SigningState {
    /// Returns the largest checkpoint size that any of this node's cosigner keys has signed.
    fn highest(&self) -> u64 {
        self.last_signed_states.iter().map(LastSignedState::size).max().unwrap_or(0)
    }
}

impl CosignerState {
    /// Creates the cosigning state. If `confirmed` is true, the node starts signing without first asking its peers
    /// which checkpoint each of its cosigner keys last signed.
    pub(crate) fn new(
        cosigners: Vec<(NodeSigner, LastSignedState)>,
        logs: Vec<NodeSigner>,
        published: u64,
        confirmed: bool,
    ) -> Self {
        let (keys, last_signed_states): (Vec<_>, Vec<_>) =
            cosigners.into_iter().map(|(key, state)| ((Arc::clone(&key), key.public_key()), state)).unzip();
        let inner = SigningState {
            pending_checkpoints: PendingNotes::default(),
            last_signed_states,
            signed_time: SignedTime::default(),
            published,
            stopped: None,
        };
        let standing = CosigningStatus { cosigned_size: inner.highest(), confirmed, ..CosigningStatus::default() };
        let inner = Mutex::new(inner);
        let standing = Lock::new(standing);
        let progress = Lock::new(ProgressWatch::new(published));
        Self { keys, logs, inner, standing, progress, time_first_needed: OnceLock::new() }
    }

    /// Shows in the log and the status that a recovery has retired this node's only cosigner key.
    pub(crate) fn report_retired(&self) {
        let why = "a recovery has retired this node's cosigner key: put the organisation's standby.key in keys/next, and \
                   restart the node";
        tracing::warn!("{why}");
        self.standing.write().silent = Some(why.to_owned());
    }

    /// After startup, waits briefly until this node's clock can be compared with a peer's.
    async fn wait_for_clocks(&self, time: &TimeKeeper) {
        time.wait_for_peer_clock(*self.time_first_needed.get_or_init(Instant::now)).await;
    }

    fn is_confirmed(&self) -> bool {
        self.standing.read().confirmed
    }

    /// Returns whether `policy` lists any of this node's cosigner keys.
    pub(crate) fn cosigns_under(&self, policy: &Policy) -> bool {
        self.keys.iter().any(|(_, key)| policy.witnesses().iter().any(|one| *one.key.key_bytes() == key.0))
    }

    /// Returns this node's log keys that are listed in `policy`. There may be none, if the node lacks the log key that
    /// is registered for it.
    fn logs_under<'a>(&'a self, policy: &'a Policy) -> impl Iterator<Item = &'a NodeSigner> {
        self.logs.iter().filter(|key| policy.logs().iter().any(|log| *log.key.key_bytes() == key.public_key().0))
    }

    /// Returns the cosigning status.
    pub(crate) fn standing(&self) -> CosigningStatus {
        self.standing.read().clone()
    }
}

/// The component that exchanges cosignatures with the other nodes in order to publish pending checkpoints.
#[derive(Debug)]
pub(crate) struct Checkpoints {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) contact: Arc<PeerContact>,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) cosigning: Arc<CosignerState>,
    pub(crate) signer: Arc<CheckpointSigner>,
    pub(crate) publisher: Arc<Publisher>,
}

impl Checkpoints {
    /// Cosigns checkpoints, exchanges signatures with peers and publishes the checkpoints, until this node stops.
    pub(crate) async fn run(self: Arc<Self>, mut pending_checkpoints: mpsc::UnboundedReceiver<PendingCheckpoint>) {
        let mut retry = interval(self.context.tuning.cosign_retry);
        retry.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                pending = pending_checkpoints.recv() => {
                    let Some(mut newest) = pending else { return };
                    // If there is a backlog, register every checkpoint but only sign the newest.
                    while let Ok(next) = pending_checkpoints.try_recv() {
                        self.register(std::mem::replace(&mut newest, next)).await;
                    }
                    self.register(newest).await;
                    self.sign_newest().await;
                }
                _ = retry.tick() => {
                    self.watch_progress();
                    self.contact.check_contact();
                    self.offer_again().await;
                    if let Some((missing, size)) = self.publisher.complete().await {
                        self.offer_to(missing, size).await;
                    }
                }
                () = self.context.stopped() => return,
            }
        }
    }

    /// Starts signing checkpoints. Called once this node has caught up with the others.
    pub(crate) async fn caught_up(self: &Arc<Self>) {
        self.context.catching_up.store(false, Ordering::SeqCst);
        if self.ledger.is_catch_up_unfinished() {
            // Another catch-up has just begun.
            return self.context.catching_up.store(true, Ordering::SeqCst);
        }
        self.register_tail().await;
        self.sign_newest().await;
        self.take_over_published().await;
    }

    fn checkpoint(&self, head: TreeHead) -> Checkpoint {
        Checkpoint { origin: self.context.trust.origin().clone(), size: head.size, roots: head.roots }
    }

    /// Adds a pending checkpoint to those that are collecting signatures.
    pub(super) async fn register(self: &Arc<Self>, pending: PendingCheckpoint) {
        let withheld = self.withheld(&pending);
        self.cosigning.standing.write().withheld.clone_from(&withheld);
        // A checkpoint without a view is far behind the end of the log. A later one will be signed instead.
        let Some(view) = pending.view.clone() else { return };
        let permission = if withheld.is_none() { Permission::Granted } else { Permission::Withheld };
        self.add_pending(&pending, view, permission).await;
    }

    async fn add_pending(self: &Arc<Self>, pending: &PendingCheckpoint, view: Arc<View>, permission: Permission) {
        let size = pending.head.size.get();
        let note = match UnverifiedCheckpoint::new_unsigned(self.checkpoint(pending.head)) {
            Ok(note) => note,
            Err(error) => return self.context.fail(&format!("no note can be made for size {size}: {error}")),
        };
        let state = PendingNote::new(note, pending.time_ms, view, permission);
        let early = {
            let mut inner = self.cosigning.inner.lock().await;
            if size < inner.published
                || (size == inner.published && size > 0 && inner.pending_checkpoints.get(size).is_some())
            {
                return;
            }
            let early = inner.pending_checkpoints.add(size, state);
            self.signer.update_missing_cosigners(&inner);
            early
        };
        for note in early {
            self.merge(None, &note).await;
        }
    }

    /// Checks whether this node's clock is too far from the ledger time for the node to cosign. If so, returns the
    /// reason for withholding the cosignature.
    fn withheld(&self, pending: &PendingCheckpoint) -> Option<String> {
        let skew_ms = pending.skew_ms.unsigned_abs();
        if !pending.comparable || skew_ms < self.context.tuning.skew_warn_ms {
            return None;
        }
        let skew = pending.skew_ms;
        let warn = self.context.tuning.skew_warn_ms;
        if skew_ms < self.context.tuning.skew_withhold_ms {
            tracing::warn!(skew_ms = skew, "this node's clock and the ledger time differ by more than {warn} ms");
            return None;
        }
        tracing::error!(skew_ms = skew, "the cosignature is withheld: clocks differ too much");
        metrics::counter!("tamga_cosignatures_withheld_total").increment(1);
        Some(format!("clock skew of {skew} ms against sequenced time"))
    }

    /// After a restart, creates a pending checkpoint at the current ledger size, in case the node stopped before
    /// publishing one of that size. This node signs the new checkpoint only after seeing a peer's signature on it.
    pub(super) async fn register_tail(self: &Arc<Self>) {
        let this = Arc::clone(self);
        let (head, time_ms, view) = self
            .context
            .deps
            .blocking
            .run(move || {
                // Holding the lock blocks apply, so the head and the view have the same size.
                let state = this.ledger.state.read();
                (state.head(), state.time_ms(), this.ledger.views.compute(&state))
            })
            .await;
        if head.size.is_empty() {
            return;
        }
        let pending = PendingCheckpoint { head, time_ms, view: None, skew_ms: 0, comparable: false };
        self.add_pending(&pending, view, Permission::WhenShown).await;
    }

    /// Signs the newest pending checkpoint, if this node is allowed to, and sends the signature to its peers.
    pub(super) async fn sign_newest(self: &Arc<Self>) {
        if self.context.is_catching_up() {
            return;
        }
        let mut inner = self.cosigning.inner.lock().await;
        let Some(size) = inner.pending_checkpoints.newest() else { return };
        if inner.pending_checkpoints.get(size).is_some_and(|pending| pending.permission == Permission::Granted)
            && self.signer.sign(&mut inner, size).await
        {
            self.publisher.publish_if_satisfied(&mut inner, size).await;
            drop(inner);
            self.offer(size).await;
        }
    }
}
