//! Saves the judging state next to the ledger, so that startup only replays newer entries: O(tail), not O(ledger).
//!
//! Each save appends its changes to `state/journal`. `state/head` is replaced atomically and records how much of the
//! journal is valid (see [`tamga_ledger::state_cache`] for the format). This is a private cache: any mismatch in
//! version, checksum, election or ledger only costs a full replay. The store is authoritative, so the saved size and
//! roots must match the store's.
//!
//! A save writes the journal, syncs the **store**, syncs the journal and then replaces the head. After a crash before
//! the last step, the old head still refers to a valid prefix of the journal. The head can never be ahead of the store
//! after a power cut.
//!
//! Before a save, excess data moves to the on-disk index (`disk_index`), which starts a new journal. The old journal
//! and old index files are deleted once the new head is durable. The same steps erase the list of admitted voters.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::state::State;
use tamga_ledger::state_cache::{self, Mark, SaveStep, SavedError};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_store::{Store, StoreError};
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::disk_index::DiskIndexWriter;
use super::retention::{VOTERS_FORGOTTEN, must_forget_voters};
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::lock::Lock;

/// How often to check whether the judging state needs saving.
const TICK: Duration = Duration::from_secs(1);
/// How long to wait, when saving the judging state, for a published checkpoint that covers the state. If the saved
/// state were ahead of the latest published checkpoint, the node could not compute that checkpoint's view at startup.
const PUBLISHED_WAIT: Duration = Duration::from_secs(10);
/// When deciding whether to save the judging state, each cell proof counts as this many entries. Proofs applied since
/// the last save must be verified again at startup. With the default settings there are at most 100 such proofs, which
/// take about four seconds on one core.
const ENTRIES_PER_PROOF: u64 = 100;

/// The reason a saved state cannot be used at startup.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unusable {
    #[error("there is none")]
    Absent,
    #[error("{0}")]
    Saved(#[from] SavedError),
    #[error("it was saved at {saved} entries, and the ledger has {size}")]
    Ahead { saved: TreeSize, size: TreeSize },
    #[error("its roots at {0} entries are not the ledger's")]
    OtherRoots(TreeSize),
    #[error("it is at {0} entries, beyond the published view, which is not in the index and has to be computed")]
    BeyondView(TreeSize),
    #[error("{0}")]
    DiskIndex(String),
    #[error("the ledger cannot be compared with it: {0}")]
    Store(#[from] StoreError),
}

/// Saves the judging state to disk, one save at a time.
#[derive(Debug)]
pub(crate) struct Saver {
    pub(super) index_writer: DiskIndexWriter,
    /// Records how much of the judging state is already on disk, so that the next save can continue from there.
    mark: Mark,
}

impl Saver {
    /// Creates a saver that appends to the state's journal file. `mark` records how much of the state is already in
    /// that file. Pass `Mark::default()` if no saved state was loaded.
    pub(super) const fn new(index_writer: DiskIndexWriter, mark: Mark) -> Self {
        Self { index_writer, mark }
    }

    pub(crate) const fn folder(&self) -> &Arc<StateFolder> {
        &self.index_writer.folder
    }

    fn open_journal(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        let disk = self.folder().disk();
        let folder = self.folder().path();
        disk.create_dir_all(folder)?;
        let file = disk.open(&folder.join(name), Open::ReadWrite)?;
        disk.sync_dir(folder)?;
        Ok(file)
    }
}

/// Loads the saved state and checks that it matches `store`. This function blocks.
pub(crate) fn load(folder: &Arc<StateFolder>, election: &ElectionId, store: &Store) -> Result<(State, Mark), Unusable> {
    let loaded = state_cache::load_from(folder, election).map_err(|error| match error {
        SavedError::Io(error) if error.kind() == io::ErrorKind::NotFound => Unusable::Absent,
        error => Unusable::Saved(error),
    })?;
    let at = loaded.state.head();
    if at.size > store.size() {
        return Err(Unusable::Ahead { saved: at.size, size: store.size() });
    }
    if store.roots_at(at.size)? != at.roots {
        return Err(Unusable::OtherRoots(at.size));
    }
    Ok((loaded.state, loaded.mark))
}

/// Reads the node list from the saved state, even if the ledger is damaged. Blocks.
///
/// A repair uses the list only to find peers to fetch data from, and does not rely on it for verification.
pub(crate) fn nodes(disk: &dyn Disk, folder: &Path, election: &ElectionId) -> Option<Arc<Nodes>> {
    let head = disk.read(&folder.join("head"), state_cache::HEAD_BYTES_MAX).ok()?;
    let nodes = state_cache::nodes(&head, election);
    nodes.inspect_err(|why| tracing::info!(%why, "failed to read the node list from the saved state")).ok()
}

/// Why the judging state could not be saved. The previously saved state remains valid.
#[derive(Debug, thiserror::Error)]
enum SaveError {
    #[error("writing it: {0}")]
    Io(#[from] io::Error),
    #[error("making the ledger durable: {0}")]
    Store(#[from] StoreError),
    #[error("{0}")]
    DiskIndex(String),
}

/// The task that saves the judging state as the ledger grows.
#[derive(Debug)]
pub(crate) struct StateSaver {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    /// Write access to the judging state, for moving data to the on-disk index.
    pub(crate) state: Arc<Lock<State>>,
    /// The writer for the judging state, behind a mutex so that only one save runs at a time.
    pub(crate) saver: tokio::sync::Mutex<Saver>,
}

impl StateSaver {
    /// Saves the judging state each time enough new entries have been applied, until the node stops. Returns an error
    /// if a save fails. Restarting the task is safe, because a partial save is overwritten.
    pub(crate) async fn run(self: Arc<Self>) -> Result<(), String> {
        let mut tick = interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut saved_proofs = 0;
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                () = self.context.stopped() => return Ok(()),
            }
            // This stops the node even if the caller of a failed read did not check, as in the leader's duplicate
            // check.
            self.ledger.check_disk_index()?;
            self.forget_voters_if_due().await.map_err(|error| format!("cannot erase the admitted voters: {error}"))?;
            let moved = self.move_to_disk().await;
            let grown = self.ledger.store.size().get().saturating_sub(self.saver.lock().await.mark.size().get());
            let proofs =
                self.ledger.state.read().counts().by_kind.get(&Kind::CellProof).map_or(0, |all| all.iter().sum());
            let replay_cost = grown + (proofs - saved_proofs) * ENTRIES_PER_PROOF;
            if (grown > 0 && replay_cost >= self.context.tuning.save_entries) || matches!(moved, Ok(true)) {
                saved_proofs = proofs;
                self.save(true).await.map_err(|error| error.to_string())?;
            }
            moved.map_err(|error| format!("the judging state stays in memory, and grows there: {error}"))?;
        }
    }

    async fn move_to_disk(&self) -> io::Result<bool> {
        let saver = self.saver.lock().await;
        let index_writer = saver.index_writer.clone();
        let state = Arc::clone(&self.state);
        self.context.deps.blocking.run(move || index_writer.move_to_disk(&state)).await
    }

    /// Once the voters' tags are erased, replaces the saved state with one that does not know who was admitted.
    async fn forget_voters_if_due(self: &Arc<Self>) -> Result<(), SaveError> {
        if self.state.read().retention_end_ms().is_none() || self.ledger.is_catch_up_unfinished() {
            return Ok(());
        }
        let blocking = &self.context.deps.blocking;
        let this = Arc::clone(self);
        let is_due = move || {
            must_forget_voters(&*this.context.deps.disk, &this.context.data_dir)
                && !this.state.read().needs_admitted_voters()
        };
        if !blocking.run(is_due).await {
            return Ok(());
        }
        let mut saver = self.saver.lock().await;
        let index_writer = saver.index_writer.clone();
        let state = Arc::clone(&self.state);
        blocking.run(move || index_writer.forget_voters(&state)).await?;
        if !self.save_with(&mut saver, true).await? {
            return Ok(());
        }
        let DiskIndexWriter { folder, named, .. } = saver.index_writer.clone();
        let finish = move || {
            folder.sweep(&named)?;
            folder.disk().sync_dir(folder.path())?;
            folder.disk().replace(&folder.path().join(VOTERS_FORGOTTEN), b"")
        };
        blocking.run(finish).await?;
        tracing::info!("erased the list of admitted voters from the saved state");
        Ok(())
    }

    /// Saves the judging state one last time at shutdown, after all updates to it have stopped.
    pub(crate) async fn save_last(self: &Arc<Self>) {
        let has_failed = self.context.fatal.borrow().is_some();
        if !has_failed && self.saver.lock().await.mark.size() < self.ledger.store.size() {
            // `save` has already logged the error.
            let _ = self.save(false).await;
        }
    }

    /// Saves the judging state once. If `wait` is set, waits a limited time for a published checkpoint that covers all
    /// entries applied to the state.
    async fn save(self: &Arc<Self>, wait: bool) -> Result<(), SaveError> {
        let mut saver = self.saver.lock().await;
        let started = tokio::time::Instant::now();
        match self.save_with(&mut saver, wait).await {
            Ok(true) => {
                metrics::histogram!("tamga_state_save_seconds").record(started.elapsed().as_secs_f64());
                metrics::gauge!("tamga_state_saved_size").set(saver.mark.size().get() as f64);
                tracing::debug!(size = %saver.mark.size(), journal_bytes = saver.mark.journal_bytes(), "saved the state");
                Ok(())
            }
            Ok(false) => Ok(()),
            Err(error) => {
                // Nothing is lost; the next startup just replays more entries.
                tracing::error!(%error, "failed to save the judging state; the next start will take longer");
                metrics::counter!("tamga_state_save_failures_total").increment(1);
                Err(error)
            }
        }
    }

    /// Saves the judging state, and returns true once the save has been committed by replacing the `head` file. `wait`
    /// makes the save wait for a published checkpoint. If it is set and the node is stopping, the save is abandoned and
    /// returns false, because the state will be saved at shutdown anyway.
    async fn save_with(self: &Arc<Self>, saver: &mut Saver, wait: bool) -> Result<bool, SaveError> {
        // Moving data to disk requires the saver, which we hold, so these values cannot change.
        let name = self.state.read().journal_name();
        let files = self.state.read().files();
        let journal: Arc<dyn DiskFile> = Arc::from(saver.open_journal(&name)?);
        let mut mark = saver.mark.clone();
        loop {
            if wait && self.context.is_stopping() {
                return Ok(false);
            }
            let this = Arc::clone(self);
            let file = Arc::clone(&journal);
            let from = mark.clone();
            let step = self.context.deps.blocking.run(move || -> io::Result<SaveStep> {
                let step = this.ledger.state.read().save(&from, this.ledger.store.position());
                file.write_all_at(&step.append, step.at)?;
                Ok(step)
            });
            let step = step.await?;
            mark = step.mark;
            let Some(bytes) = step.head else { continue };
            if !self.is_behind(&mark, wait).await {
                return Ok(false);
            }
            // If the replacement fails, either head may be on disk, so keep the files of both.
            saver.index_writer.named.retain(|name| !files.contains(name));
            saver.index_writer.named.extend(files.iter().cloned());
            let this = Arc::clone(self);
            let mut index_writer = saver.index_writer.clone();
            let replaced = self.context.deps.blocking.run(move || -> Result<DiskIndexWriter, SaveError> {
                this.ledger.store.sync()?;
                journal.sync_data()?;
                this.ledger.check_disk_index().map_err(SaveError::DiskIndex)?;
                // After a crash here, the old head remains, and the journal and index files it refers to are intact.
                index_writer.folder.disk().replace(&index_writer.folder.head(), &bytes)?;
                index_writer.named = files;
                index_writer.sweep(&this.state);
                Ok(index_writer)
            });
            saver.index_writer = replaced.await?;
            saver.mark = mark;
            return Ok(true);
        }
    }

    /// Returns whether the ledger's store holds every entry that the saved judging state reflects. The store can lag,
    /// because entries are judged before they are stored. If `wait` is set, first waits up to `PUBLISHED_WAIT` for a
    /// published checkpoint to cover those entries.
    async fn is_behind(&self, mark: &Mark, wait: bool) -> bool {
        let size = mark.size();
        if wait {
            let mut published = self.ledger.published.subscribe();
            let covered =
                published.wait_for(|latest| latest.as_ref().is_some_and(|latest| latest.checkpoint.size >= size));
            tokio::select! {
                _covered_or_not = timeout(PUBLISHED_WAIT, covered) => {}
                () = self.context.stopped() => {}
            }
        }
        self.ledger.store.size() >= size
    }
}
