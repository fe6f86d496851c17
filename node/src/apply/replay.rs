//! Rebuilds the judging state from the store's entries.
//!
//! All signatures are re-verified, because the disk is trusted no more than the network. Checking two signatures per
//! identification dominates the replay time, which is logged at the end. Judging must reproduce every stored entry byte
//! for byte. If a saved state was loaded (`state_cache`), only the entries after it are replayed.

use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::state::State;
use tamga_ledger::submission::RandomnessSource;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tamga_store::{Confidential as Body, Store};
use tokio::time::Instant;

use super::disk_index::DiskIndexWriter;
use super::rejudge::{ParsedEntry, Rejudge, VerifiedEntry};
use crate::shared::answer::CoreError;
use crate::shared::key_cache::KeyCache;
use crate::shared::lock::Lock;
use crate::view::{View, Views};

/// The maximum number of entries read in one replay step. `ROUND_BYTES` limits their total size.
const ROUND_ENTRIES: u64 = 2_048;
const ROUND_BYTES: usize = 8 << 20;
/// How often a long replay logs its progress.
const PROGRESS: Duration = Duration::from_secs(5);

/// The results of replaying the ledger. The rebuilt judging state is not included.
#[derive(Debug, Default)]
pub(crate) struct ReplayOutcome {
    /// The view (turnout and results) as of the ledger size in `Replay::view_at`.
    pub(crate) view: Option<Arc<View>>,
    /// The size of the last pending checkpoint.
    pub(crate) last_pending_size: u64,
    /// The number of entries that were judged during the replay.
    pub(crate) entries: u64,
}

/// Replays the stored ledger entries that the judging state does not include yet.
#[derive(Debug)]
pub(crate) struct Replay<'a> {
    pub(crate) store: &'a Arc<Store>,
    pub(crate) election: ElectionId,
    /// The rules version of the election.
    pub(crate) rules: u32,
    pub(crate) blocking: &'a Arc<dyn BlockingExecutor>,
    pub(crate) views: &'a Views,
    pub(super) index_writer: &'a DiskIndexWriter,
    /// The ledger size at which the replay computes the view (the figures that the site shows), or `None` if no view is
    /// needed.
    pub(crate) view_at: Option<TreeSize>,
}

impl Replay<'_> {
    /// Replays stored entries into `state` until it has reached the end of the store.
    pub(crate) async fn run(&self, state: &Arc<Lock<State>>) -> Result<ReplayOutcome, CoreError> {
        let begun = state.read().head().size;
        let mut replayed = ReplayOutcome { view: None, last_pending_size: state.read().last_cut_size(), entries: 0 };
        if self.view_at == Some(begun) && !begun.is_empty() {
            replayed.view = Some(self.views.compute(&state.read()));
        }
        let keys = KeyCache::new(Arc::clone(state), self.rules, RandomnessSource::Public);
        let rejudge = self.rejudge();
        let mut progress = ReplayProgress::new(begun.get(), self.store.size().get());
        // Pipeline three rounds: other threads read one and verify one while this thread judges the third.
        let mut at = progress.next;
        let end = progress.end;
        let mut read = self.read_round(at, end).await?;
        let mut verified = Vec::new();
        let mut keeps_moving = true;
        while progress.next < end {
            at += read.len() as u64;
            let due = std::mem::take(&mut verified);
            let judge = async {
                let after = progress.next;
                let count = due.len() as u64;
                // Every published size was once a pending checkpoint. Those cut while the ledger was idle cannot be
                // inferred from leaf timestamps.
                let published = self.published_sizes(after, after + count)?;
                self.judge(&mut state.write(), due, &published, &mut replayed)?;
                progress.advance(count);
                Ok::<(), CoreError>(())
            };
            // The order matters: judging blocks this thread, so the other two must be started first.
            let next = self.read_round(at, end);
            let (checked, next, judged) = futures::join!(rejudge.verify(read, &keys), next, judge);
            judged?;
            (read, verified) = (next?, checked);
            keeps_moving = keeps_moving && self.move_to_disk(state).await;
        }
        progress.finish();
        replayed.entries = progress.end - progress.begun;
        Ok(replayed)
    }

    /// Moves older parts of the judging state from memory to the on-disk index. Returns `false` on failure, after which
    /// the replay should not call this method again.
    async fn move_to_disk(&self, state: &Arc<Lock<State>>) -> bool {
        let index_writer = self.index_writer.clone();
        let state = Arc::clone(state);
        let moved = self.blocking.run(move || index_writer.move_to_disk(&state)).await;
        moved.inspect_err(|error| tracing::warn!(%error, "keeping the judging state in memory for now")).is_ok()
    }

    const fn rejudge(&self) -> Rejudge<'_> {
        Rejudge { election: self.election, blocking: self.blocking }
    }

    async fn read_round(&self, from: u64, end: u64) -> Result<Vec<ParsedEntry>, CoreError> {
        let store = Arc::clone(self.store);
        let to = end.min(from + ROUND_ENTRIES);
        if from == to {
            return Ok(Vec::new());
        }
        self.blocking.run(move || read_round(&store, from, to)).await
    }

    fn published_sizes(&self, after: u64, upto: u64) -> Result<Vec<u64>, CoreError> {
        let size = |size| TreeSize::new(size).unwrap_or_default();
        let archived = self.store.checkpoints(size(after + 1)..size(upto + 1), usize::MAX)?;
        Ok(archived.iter().map(|checkpoint| checkpoint.size.get()).collect())
    }

    fn judge(
        &self,
        state: &mut State,
        verified: Vec<VerifiedEntry>,
        published: &[u64],
        replayed: &mut ReplayOutcome,
    ) -> Result<(), CoreError> {
        for verified in verified {
            if let Some(cut) = state.advance_time(verified.0.entry.time_ms) {
                replayed.last_pending_size = cut.head.size.get();
            }
            let judged = self.rejudge().judge(state, verified);
            judged.map_err(|differs| CoreError::Replay { leaf: differs.leaf, what: differs.what })?;
            let size = state.size();
            if published.binary_search(&size.get()).is_ok() {
                state.checkpoint_candidate();
                replayed.last_pending_size = size.get();
            }
            if self.view_at == Some(size) {
                replayed.view = Some(self.views.compute(state));
            }
        }
        Ok(())
    }
}

fn read_round(store: &Store, from: u64, to: u64) -> Result<Vec<ParsedEntry>, CoreError> {
    let index = |index| LeafIndex::new(index).unwrap_or_default();
    let entries = store.entries(index(from)..index(to), ROUND_BYTES)?;
    let mut round = Vec::with_capacity(entries.len());
    let mut bodies = store.bodies();
    for (bytes, leaf) in entries.into_iter().zip(from..) {
        let leaf = index(leaf);
        // If the body was erased, the verdict stated in the entry is accepted as is.
        let body = match bodies.read(leaf)? {
            // No verdict depends on shares, and they would take several times the memory of the round.
            Body::Kept { class, .. } if class == ConfidentialClass::Shares as u8 => Vec::new(),
            Body::Kept { body, .. } => body,
            Body::None | Body::Erased { .. } => Vec::new(),
        };
        let read = ParsedEntry::new(leaf, bytes, body);
        round.push(read.map_err(|error| CoreError::Replay { leaf, what: format!("it cannot be read: {error}") })?);
    }
    Ok(round)
}

/// Tracks replay progress and logs it periodically.
struct ReplayProgress {
    begun: u64,
    next: u64,
    end: u64,
    started: Instant,
    logged: Instant,
}

impl ReplayProgress {
    fn new(begun: u64, end: u64) -> Self {
        let now = Instant::now();
        Self { begun, next: begun, end, started: now, logged: now }
    }

    fn advance(&mut self, count: u64) {
        self.next += count;
        if self.logged.elapsed() >= PROGRESS && self.next < self.end {
            self.logged = Instant::now();
            tracing::info!(at = self.next, of = self.end, a_second = self.rate(), "replaying the ledger");
        }
    }

    fn rate(&self) -> u64 {
        ((self.next - self.begun) as f64 / self.started.elapsed().as_secs_f64().max(1e-6)) as u64
    }

    fn finish(&self) {
        if self.end > self.begun {
            let entries = self.end - self.begun;
            let seconds = self.started.elapsed().as_secs_f64();
            tracing::info!(entries, seconds, a_second = self.rate(), "replayed the ledger");
        }
    }
}
