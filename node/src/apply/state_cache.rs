//! The judging state, saved beside the ledger, so that a start replays only what came since: O(tail), not O(ledger).
//!
//! `state/journal` grows by what changed since the last save; `state/head`, replaced atomically, says how much of it
//! counts ([`tamga_ledger::saved`] has the bytes). It is a private cache of this node: whatever is odd about it (version,
//! checksum, election, another ledger than the store's) costs a full replay and nothing else. It is never believed
//! against the store: size and roots of the saved state must be the store's own.
//!
//! Order of a save: journal, then the **store** made durable, then the journal, then the head. Crash before the head is
//! replaced: the old head still names the beginning of the journal. A head that is ahead of the store after a power cut
//! cannot be.
//!
//! Before a save, the state puts what it holds too much of onto its shelf (`shelving`). A new journal begins then; the
//! old one and the old shelf are removed once the new head is durable.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tamga_ledger::ids::ElectionId;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::saved::{self, Mark, SavedError, Step};
use tamga_ledger::shelf::Folder;
use tamga_ledger::state::State;
use tamga_ledger::store::{Store, StoreError};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::{Disk, DiskFile, Open};
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::ledger::Ledger;
use super::lock::Lock;
use super::shelving::Shelver;
use crate::core::context::Context;

/// How often growth is looked at.
const TICK: Duration = Duration::from_secs(1);
/// How long a save waits until what it holds is published: then a start finds the published view on its way.
const PUBLISHED_WAIT: Duration = Duration::from_secs(10);

/// Why there is no saved state to start from.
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
    Shelf(String),
    #[error("the ledger cannot be compared with it: {0}")]
    Store(#[from] StoreError),
}

/// Writes saves, one at a time.
#[derive(Debug)]
pub(crate) struct Saver {
    pub(super) shelver: Shelver,
    /// What is durable.
    mark: Mark,
}

impl Saver {
    /// Goes on after `mark`; from the start of the journal if nothing was loaded.
    pub(super) const fn new(shelver: Shelver, mark: Mark) -> Self {
        Self { shelver, mark }
    }

    pub(crate) const fn folder(&self) -> &Arc<Folder> {
        &self.shelver.folder
    }

    fn open_journal(&self, name: &str) -> io::Result<Box<dyn DiskFile>> {
        let (disk, folder) = (self.folder().disk(), self.folder().path());
        disk.create_dir_all(folder)?;
        let file = disk.open(&folder.join(name), Open::ReadWrite)?;
        disk.sync_dir(folder)?;
        Ok(file)
    }
}

/// Loads the saved state, if it is one of this very store; blocks.
pub(crate) fn load(folder: &Arc<Folder>, election: &ElectionId, store: &Store) -> Result<(State, Mark), Unusable> {
    let loaded = saved::load_from(folder, election).map_err(|error| match error {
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

/// The nodes as the saved state has them, even if its ledger is damaged; blocks. A repair of that ledger uses them to know
/// which peers to ask; they prove nothing.
pub(crate) fn nodes(disk: &dyn Disk, folder: &Path, election: &ElectionId) -> Option<Arc<Nodes>> {
    let head = disk.read(&folder.join("head"), saved::HEAD_BYTES_MAX).ok()?;
    let nodes = saved::nodes(&head, election);
    nodes.inspect_err(|why| tracing::info!(%why, "the saved state does not tell who the nodes are")).ok()
}

/// Why a save was given up. The one before stands.
#[derive(Debug, thiserror::Error)]
enum SaveError {
    #[error("writing it: {0}")]
    Io(#[from] io::Error),
    #[error("making the ledger durable: {0}")]
    Store(#[from] StoreError),
    #[error("{0}")]
    Shelf(String),
}

/// Saves the judging state as the ledger grows. See the module.
#[derive(Debug)]
pub(crate) struct StateSaver {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    /// The judging state, to be shelved.
    pub(crate) state: Arc<Lock<State>>,
    /// One save at a time.
    pub(crate) saver: tokio::sync::Mutex<Saver>,
}

impl StateSaver {
    /// Saves the state whenever it has grown enough, until this node stops. An error: it could not be saved; beginning
    /// again is safe, what was begun is written anew.
    pub(crate) async fn run(self: Arc<Self>) -> Result<(), String> {
        let mut tick = interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                () = self.context.stopped() => return Ok(()),
            }
            // Stops the node also after a failed read whose caller does not check, such as the leader's look for repeats.
            self.ledger.check_shelf()?;
            let shelved = self.shelve().await;
            let grown = self.ledger.store.size().get().saturating_sub(self.saver.lock().await.mark.size().get());
            if grown >= self.context.tuning.save_entries || matches!(shelved, Ok(true)) {
                self.save(true).await.map_err(|error| error.to_string())?;
            }
            shelved.map_err(|error| format!("the judging state stays in memory, and grows there: {error}"))?;
        }
    }

    async fn shelve(&self) -> io::Result<bool> {
        let saver = self.saver.lock().await;
        let (shelver, state) = (saver.shelver.clone(), Arc::clone(&self.state));
        self.context.seams.blocking.run(move || shelver.shelve(&state)).await
    }

    /// At the end: saves what came since the last time. Nothing changes the state any more.
    pub(crate) async fn save_last(self: &Arc<Self>) {
        let has_failed = self.context.fatal.borrow().is_some();
        if !has_failed && self.saver.lock().await.mark.size() < self.ledger.store.size() {
            // It has been told.
            let _ = self.save(false).await;
        }
    }

    /// Saves once. `wait`: until what is saved is published, for a while.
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
                // Nothing is lost: a start replays more.
                tracing::error!(%error, "the judging state could not be saved; a start would take longer");
                metrics::counter!("tamga_state_save_failures_total").increment(1);
                Err(error)
            }
        }
    }

    /// Whether a head was written; not when this node stops in the middle of a save that may wait for its end.
    async fn save_with(self: &Arc<Self>, saver: &mut Saver, wait: bool) -> Result<bool, SaveError> {
        // Only who has the saver shelves, so these stay as they are.
        let name = self.state.read().journal_name();
        let files = self.state.read().files();
        let journal: Arc<dyn DiskFile> = Arc::from(saver.open_journal(&name)?);
        let mut mark = saver.mark.clone();
        loop {
            if wait && self.context.is_stopping() {
                return Ok(false);
            }
            let (this, file, from) = (Arc::clone(self), Arc::clone(&journal), mark.clone());
            let step = self.context.seams.blocking.run(move || -> io::Result<Step> {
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
            // After a failure it is not known which head stands.
            saver.shelver.named.retain(|name| !files.contains(name));
            saver.shelver.named.extend(files.iter().cloned());
            let (this, mut shelver) = (Arc::clone(self), saver.shelver.clone());
            let replaced = self.context.seams.blocking.run(move || -> Result<Shelver, SaveError> {
                this.ledger.store.sync()?;
                journal.sync_data()?;
                this.ledger.check_shelf().map_err(SaveError::Shelf)?;
                // Crash here: the old head stands, and what it names of journal and shelf is untouched.
                shelver.folder.disk().replace(&shelver.folder.head(), &bytes)?;
                shelver.named = files;
                shelver.sweep(&this.state);
                Ok(shelver)
            });
            saver.shelver = replaced.await?;
            saver.mark = mark;
            return Ok(true);
        }
    }

    /// Waits until the store has what was saved (apply judges first and stores then), and a while for its publication.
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
