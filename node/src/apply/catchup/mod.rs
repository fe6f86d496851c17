//! Catch-up: fetches ledger entries from peers when their Raft logs no longer reach back far enough, because this node
//! is new or was offline for a long time.
//!
//! ```text
//! snapshot (position, published checkpoint) ─► verified: the target ─► marker durable
//!        ┌───────────────────────────────────────────────────────────────┘
//!        ▼
//!  sources ─► part ─► proven a prefix of the target? ─► signatures ─► judged ─► bytes equal? ─► store: one frame
//!   any peers           │ no: its sender is excluded                                                │
//!                       └─ nothing changed                      last part: frame with the position ─┴─► marker removed
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `marker` | the marker file of an unfinished transfer |
//! | `sources` | chooses the peer to ask for each part, and prefetches |
//! | `part` | proves each received part before it is used |
//! | `erased` | decides whether a missing confidential body may have been erased |
//! | `integrate` | judges and stores proven parts |
//! | `serve` | serves entries to other nodes |
//!
//! The target is a checkpoint cosigned by a quorum of organisations, so neither the leader that names it nor the peers
//! that send entries need to be trusted. Only the target's log position is taken on trust from the leader, like all
//! ordering. If it were wrong, this node's roots would differ from the others' and it would halt.
//!
//! Every part in the ledger is proven, so an interrupted transfer always resumes at the end of the ledger. Until it
//! finishes, the ledger is ahead of the position in its frames and the log must not be applied. The marker enforces
//! this across crashes. Meanwhile this node neither cosigns nor reports itself ready.

mod erased;
mod integrate;
mod marker;
mod part;
mod serve;
mod sources;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tamga_ledger::kinds::Stage;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::submission::Rejection;
use tamga_ledger::tree::{TreeHead, TwinFrontier};
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{LogPosition, StoreError, stored_body};
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;

pub(crate) use self::erased::is_seal_of;
use self::integrate::CheckedPart;
use self::marker::CatchUpTarget;
pub(crate) use self::marker::is_unfinished;
use self::part::{Contradiction, InvalidPart, ProvenPart, prove};
pub use self::serve::ServeError;
use self::sources::{NoPeersLeft, ReceivedPart, Sources};
use super::compaction::Compaction;
use super::rejudge::{EntryMismatch, Rejudge};
use crate::evidence::EvidenceCollector;
use crate::proto::{EntriesPart, TakeEntriesRequest};
use crate::publish::Publisher;
use crate::roster::members::Members;
use crate::shared::answer::CoreError;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::lock::Lock;
use crate::shared::outbox::Outbox;
use crate::shared::waiters::Waiters;

/// How often a long transfer logs its progress.
const PROGRESS: Duration = Duration::from_secs(5);

/// The state of catch-up transfers, in which this node fetches ledger entries from peers or serves them.
#[derive(Debug)]
pub(crate) struct Transfers {
    /// Limits the total number of catch-up transfers that are served at once. `serving_each` limits them per peer.
    serving: Arc<Semaphore>,
    serving_each: Mutex<BTreeMap<u32, Arc<Semaphore>>>,
    /// Held while a chunk of fetched entries is written. Shutdown takes this lock to wait for the write.
    writing: Mutex<()>,
    /// Notified when a catch-up ends, so that this node checks again how far ahead the other nodes are.
    pub(crate) ended: Notify,
    /// The leaves of the seals that peers have proven, which may lie beyond this node's ledger.
    seals: Mutex<BTreeMap<Stage, u64>>,
    /// Whether peers have shown that the confidential bodies may have been erased.
    is_erasure_confirmed: AtomicBool,
}

impl Default for Transfers {
    fn default() -> Self {
        Self {
            serving: Arc::new(Semaphore::new(serve::SERVED_MAX)),
            serving_each: Mutex::default(),
            writing: Mutex::default(),
            ended: Notify::new(),
            seals: Mutex::default(),
            is_erasure_confirmed: AtomicBool::new(false),
        }
    }
}

/// Why a catch-up did not finish. The entries received so far have been verified and are kept.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CatchUpError {
    #[error("this node was stopped while it caught up; it goes on at its next start")]
    Stopping,
    #[error("a snapshot was offered that no published checkpoint proves: {0}")]
    Target(String),
    #[error(
        "a snapshot was offered for a ledger of {target} entries, but this one has {size}: this node's ledger is another"
    )]
    Shorter { target: u64, size: u64 },
    #[error("no node gives entries that the published checkpoint proves: {0}; compare the nodes' ledgers")]
    NobodyLeft(#[from] NoPeersLeft),
    #[error(
        "the other nodes have erased the voters' tags, and their Raft logs start while voters could still be \
         admitted, so this node cannot judge the entries in between; it can only catch up from a node that has not \
         erased them"
    )]
    Erased,
    #[error("{0}; the published ledger is not what the rules give: memory or software is at fault, or a quorum lies")]
    Differs(#[from] EntryMismatch),
    #[error("the ledger's files have roots {:?} and judging has {:?}: memory or software is at fault", .0.0, .0.1)]
    Roots(Box<(TreeHead, TreeHead)>),
    #[error("two published checkpoints contradict each other at size {0}; the evidence is kept")]
    Contradiction(u64),
    #[error("{0}")]
    Store(#[from] StoreError),
    #[error("{0}")]
    DiskIndex(String),
    #[error("the mark of a catch-up cannot be written: {0}; check the disk and restart")]
    Mark(std::io::Error),
}

impl CatchUpError {
    /// Returns whether a later retry on this node may succeed without any intervention.
    pub(crate) const fn is_interruption(&self) -> bool {
        matches!(self, Self::Stopping | Self::Target(_))
    }
}

/// Why a chunk of entries from a peer was rejected.
enum PartError {
    Poison(InvalidPart),
    Error(CatchUpError),
}

/// Fetches entries from peers and serves entries to them.
#[derive(Debug)]
pub(crate) struct CatchUp {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) publisher: Arc<Publisher>,
    pub(crate) compaction: Arc<Compaction>,
    pub(crate) waiters: Arc<Waiters>,
    pub(crate) outbox: Arc<Outbox>,
    /// The judging state, which catch-up updates.
    pub(crate) state: Arc<Lock<State>>,
    pub(crate) transfers: Transfers,
}

impl CatchUp {
    /// Advances the ledger and state to the published checkpoint in `note`, and the log position to `position`.
    pub(crate) async fn catch_up_to(self: &Arc<Self>, position: LogPosition, note: &[u8]) -> Result<(), CatchUpError> {
        let target = self.members.verify_ahead(note).await.map_err(|error| CatchUpError::Target(error.to_string()))?;
        let size = self.ledger.store.size();
        let wanted = target.checkpoint().size;
        if wanted < size {
            return Err(CatchUpError::Shorter { target: wanted.get(), size: size.get() });
        }
        tracing::info!(%position, from = %size, to = %wanted, "the peers have purged Raft entries that this node needs; fetching ledger entries from them");
        self.ledger.catch_up_unfinished.store(true, Ordering::SeqCst);
        self.context.catching_up.store(true, Ordering::SeqCst);
        self.mark(CatchUpTarget { position, note: target.note().to_string() }).await?;
        // After a crash from here on, the next start finds the marker and finishes the transfer before starting
        // consensus.
        self.transfer(position, target).await
    }

    /// Finishes a catch-up that a crash or shutdown interrupted. Call this before starting consensus.
    pub(crate) async fn finish_catch_up(self: &Arc<Self>) -> Result<(), CoreError> {
        let this = Arc::clone(self);
        let failed = |error: CatchUpError| CoreError::CatchUp(error.to_string());
        let read = self
            .context
            .deps
            .blocking
            .run(move || marker::read(this.context.deps.disk.as_ref(), &this.context.data_dir))
            .await?;
        let Some(CatchUpTarget { position, note }) = read else { return Ok(()) };
        let verified = self.members.verify_ahead(note.as_bytes()).await;
        let target = verified.map_err(|error| failed(CatchUpError::Target(error.to_string())))?;
        self.ledger.catch_up_unfinished.store(true, Ordering::SeqCst);
        if self.ledger.store.position().is_some_and(|here| here.index >= position.index) {
            // The node crashed between writing the last frame and removing the marker.
            return self.finish_transfer(target).await.map_err(failed);
        }
        tracing::info!(size = %self.ledger.store.size(), target = %target.checkpoint().size, "finishing an interrupted catch-up");
        self.transfer(position, target).await.map_err(failed)
    }

    /// Waits for any catch-up write to the ledger to finish. Once shutdown has begun, no further write will start.
    pub(crate) async fn catch_up_has_stopped(self: &Arc<Self>) {
        let this = Arc::clone(self);
        self.context.deps.blocking.run(move || drop(this.transfers.writing.lock())).await;
    }

    async fn mark(self: &Arc<Self>, marked: CatchUpTarget) -> Result<(), CatchUpError> {
        let this = Arc::clone(self);
        let written = self
            .context
            .deps
            .blocking
            .run(move || marker::write(this.context.deps.disk.as_ref(), &this.context.data_dir, &marked));
        written.await.map_err(CatchUpError::Mark)
    }

    async fn transfer(self: &Arc<Self>, position: LogPosition, target: VerifiedCheckpoint) -> Result<(), CatchUpError> {
        let wanted = target.checkpoint().size;
        // All parts but the last keep the ledger's current position, which still describes what was applied from the
        // log.
        let before = self.ledger.store.position().unwrap_or_default();
        let mut frontier = self.ledger.state.read().frontier().clone();
        let mut sources = Sources::new(&self.members, frontier.size().get(), wanted.get());
        let mut progress = TransferProgress::new(frontier.size().get(), wanted.get());
        // One part is judged and written while the next one is checked, which is most of the work.
        let mut checked: Option<CheckedPart> = None;
        let mut has_met_erasure = false;
        loop {
            let is_ahead = checked.is_some();
            let write = async {
                let Some(part) = checked.take() else { return Ok(()) };
                let last = part.frontier.size() == wanted;
                self.integrate(part, if last { position } else { before }).await
            };
            // A failed write ends the transfer immediately, even while no peer is sending.
            let next = async { Ok(self.next_part(&mut sources, &frontier, &target).await) };
            let ((), next) = futures::try_join!(write, next)?;
            progress.at(self.ledger.store.size().get());
            if has_met_erasure && matches!(next, Err(CatchUpError::NobodyLeft(_))) {
                return Err(CatchUpError::Erased);
            }
            let Some((arrived, mut result)) = next? else { break };
            let peer = arrived.peer;
            let at = frontier.size().get();
            if is_ahead
                && !matches!(&result, Ok(part) if part.is_authenticated())
                && !matches!(result, Err(PartError::Error(_)))
            {
                // The first check lacked the keys and decisions from the previous part, which is now in the ledger.
                result = self.check_part(&arrived, &frontier, &target).await;
            }
            match result {
                Ok(part) => {
                    frontier.clone_from(&part.frontier);
                    sources.advance_to(frontier.size().get());
                    checked = Some(part);
                }
                Err(PartError::Poison(InvalidPart::Erased(leaf))) => {
                    tracing::warn!(peer, %leaf, "a peer has erased voters' tags that this node needs; asking another");
                    has_met_erasure = true;
                    sources.exclude(peer);
                }
                Err(PartError::Poison(poison)) => {
                    self.report_invalid_part(peer, at, &poison);
                    sources.exclude(peer);
                }
                Err(PartError::Error(error)) => return Err(error),
            }
        }
        if self.ledger.store.position().is_none_or(|here| here.index < position.index) {
            // Only empty batches were missing.
            self.move_to(position).await?;
        }
        progress.end();
        self.finish_transfer(target).await
    }

    /// Fetches and checks the chunk of entries that continues from `frontier`. Returns `None` once the target
    /// checkpoint is reached.
    async fn next_part(
        self: &Arc<Self>,
        sources: &mut Sources,
        frontier: &TwinFrontier,
        target: &VerifiedCheckpoint,
    ) -> Result<Option<(ReceivedPart, Result<CheckedPart, PartError>)>, CatchUpError> {
        if frontier.size() >= target.checkpoint().size {
            return Ok(None);
        }
        let arrived = tokio::select! {
            arrived = sources.next(frontier.size().get()) => arrived?,
            () = self.context.stopped() => return Err(CatchUpError::Stopping),
        };
        let result = self.check_part(&arrived, frontier, target).await;
        Ok(Some((arrived, result)))
    }

    /// Checks that a chunk of entries belongs to the published ledger, and verifies its signatures. Changes nothing.
    async fn check_part(
        self: &Arc<Self>,
        arrived: &ReceivedPart,
        frontier: &TwinFrontier,
        checkpoint: &VerifiedCheckpoint,
    ) -> Result<CheckedPart, PartError> {
        let peer = arrived.peer;
        let from = arrived.part.first_leaf;
        let mut proven = self.prove_part(arrived, frontier, checkpoint).await;
        if matches!(proven, Err(InvalidPart::Checkpoint(_))) && self.members.learn_history(peer).await.is_some() {
            // The target may satisfy an old policy as well as its own, but the checkpoints before it may not.
            proven = self.prove_part(arrived, frontier, checkpoint).await;
        }
        let proven = proven.map_err(PartError::Poison)?;
        if let Some(contradiction) = proven.contradiction {
            let size = contradiction.size;
            self.keep_contradiction(contradiction, checkpoint, peer, from).await;
            return Err(PartError::Error(CatchUpError::Contradiction(size)));
        }
        let round = self.rejudge().verify(proven.round, &self.ledger.key_cache()).await;
        for (read, result) in &round {
            // The tree proves everything except the body, which is checked against its digest in the proven record.
            let is_altered = matches!(result, Some(Err(Rejection::ConfidentialDigest)));
            let stored = stored_body(&read.entry);
            if is_altered || (stored.is_none() && !read.body.is_empty()) {
                return Err(PartError::Poison(InvalidPart::Body(read.leaf)));
            }
            if let Some((class, _)) = stored.filter(|_| read.body.is_empty()) {
                self.check_erased(peer, read.leaf, class, checkpoint.checkpoint().size)
                    .await
                    .map_err(PartError::Poison)?;
            }
        }
        Ok(CheckedPart { round, checkpoints: proven.checkpoints, frontier: proven.frontier })
    }

    /// Checks that a chunk of entries belongs to the published ledger, using the trust policies known so far.
    async fn prove_part(
        &self,
        arrived: &ReceivedPart,
        frontier: &TwinFrontier,
        checkpoint: &VerifiedCheckpoint,
    ) -> Result<ProvenPart, InvalidPart> {
        let (ReceivedPart { part, upto, .. }, frontier) = (arrived.clone(), frontier.clone());
        let target = checkpoint.checkpoint().head();
        let trust = self.members.trust_now();
        self.context.deps.blocking.run(move || prove(part, frontier, upto, &target, &trust)).await
    }

    /// Saves two contradictory published checkpoints as evidence, along with the peer's consistency proof between their
    /// sizes.
    async fn keep_contradiction(
        self: &Arc<Self>,
        contradiction: Contradiction,
        target: &VerifiedCheckpoint,
        peer: u32,
        from: u64,
    ) {
        let request = TakeEntriesRequest { from, upto: contradiction.size, target: target.checkpoint().size.get() };
        let proof = match self.members.peers.entries(peer, request).await {
            Ok(mut parts) => parts.next_part().await.ok().flatten().unwrap_or_default(),
            Err(_) => EntriesPart::default(),
        };
        let this = Arc::clone(self);
        let second = target.note().to_string();
        let raw = contradiction.note.clone();
        let keep = move || match contradiction.claim(second, &proof) {
            Some(claim) => this.evidence.keep_evidence(claim, raw.as_bytes()),
            None => this.evidence.files.keep_raw("contradiction", this.context.now_ms(), raw.as_bytes()),
        };
        let _kept = self.context.deps.blocking.run(keep).await;
    }

    fn rejudge(&self) -> Rejudge<'_> {
        Rejudge { election: *self.context.trust.election_id(), blocking: &self.context.deps.blocking }
    }

    /// Reports a peer that sent entries that are not in the published ledger.
    fn report_invalid_part(&self, peer: u32, at: u64, poison: &InvalidPart) {
        // Include nodes that have been added or removed since.
        let roster = self.members.roster.now();
        let node = roster.get(peer).or_else(|| roster.ledger().get(peer));
        let organisation = node.map_or("unknown", |node| node.organisation.as_str());
        tracing::error!(
            peer, organisation, at, %poison,
            "a peer sent entries that do not match the published ledger; discarding them and skipping that peer"
        );
        metrics::counter!("tamga_catch_up_poisoned_total").increment(1);
    }
}

/// Tracks a transfer's progress and logs it periodically.
struct TransferProgress {
    begun: u64,
    at: u64,
    of: u64,
    started: Instant,
    logged: Instant,
}

impl TransferProgress {
    fn new(begun: u64, of: u64) -> Self {
        let now = Instant::now();
        Self { begun, at: begun, of, started: now, logged: now }
    }

    fn rate(&self) -> u64 {
        ((self.at - self.begun) as f64 / self.started.elapsed().as_secs_f64().max(1e-6)) as u64
    }

    fn at(&mut self, at: u64) {
        self.at = at;
        if self.logged.elapsed() >= PROGRESS {
            self.logged = Instant::now();
            tracing::info!(at, of = self.of, a_second = self.rate(), "catching up");
        }
    }

    fn end(&self) {
        let entries = self.of - self.begun;
        let seconds = self.started.elapsed().as_secs_f64();
        tracing::info!(entries, seconds, a_second = self.rate(), "fetched the entries from peers");
    }
}
