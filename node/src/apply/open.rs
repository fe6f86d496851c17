//! Opens the store, the latest published checkpoint and the index, and rebuilds the judging state by replay.

use std::path::Path;
use std::sync::Arc;

use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::state_cache::Mark;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{ArchivedCheckpoint, Options, Store};

use super::compaction::Snapshot;
use super::disk_index::DiskIndexWriter;
use super::replay::{Replay, ReplayOutcome};
use super::state_cache::{self, Saver, Unusable};
use super::view_cache::{load_view, open_index};
use crate::publish::Publisher;
use crate::shared::answer::{CoreError, PublishedState};
use crate::shared::lock::Lock;
use crate::shared::settings::{CoreDeps, CoreSetup};
use crate::view::{ViewStore, Views};

/// The ledger after it has been opened and replayed.
pub(crate) struct OpenLedger {
    pub(crate) store: Arc<Store>,
    pub(crate) state: Arc<Lock<State>>,
    pub(crate) views: Views,
    pub(crate) view_store: Arc<dyn ViewStore>,
    pub(crate) replayed: ReplayOutcome,
    pub(crate) published: Option<Arc<PublishedState>>,
    /// Writes future changes of the judging state to disk.
    pub(crate) saver: Saver,
    /// The latest published checkpoint and its log position.
    pub(crate) snapshot: Option<Snapshot>,
}

/// Opens the ledger's files and verifies them before anything in them is trusted.
pub(crate) async fn open_ledger(
    setup: &CoreSetup,
    deps: &CoreDeps,
    trust: &Arc<Trust>,
) -> Result<OpenLedger, CoreError> {
    let disk = Arc::clone(&deps.disk);
    let folder = setup.data_dir.join("ledger");
    let opened = deps.blocking.run(move || Store::open(disk, &folder, Options::default())).await;
    let (store, recovery) = opened?;
    tracing::info!(size = %recovery.head.size, cut_bytes = recovery.cut_bytes, "opened the ledger");
    let store = Arc::new(store);
    let latest = store.checkpoint_latest()?;
    let view_store = open_index(setup.tuning.index, deps, &setup.data_dir).await;
    let kept = match &latest {
        Some(archived) => load_view(deps, &view_store, &store, archived.size).await,
        None => None,
    };
    let view_from = latest.as_ref().filter(|_| kept.is_none()).map(|archived| archived.size);
    let views = Views::default();
    let state = Arc::new(Lock::new(State::empty()));
    let mut saved = load_state(setup, deps, trust, &store, view_from).await;
    let mut is_first = true;
    let (mut replayed, saver) = loop {
        let saver = begin_with(saved, &state, setup, deps, &store);
        let replay = Replay {
            store: &store,
            election: *trust.election_id(),
            rules: trust.election().rules_version,
            blocking: &deps.blocking,
            views: &views,
            index_writer: &saver.index_writer,
            view_at: view_from,
        };
        let replayed = replay.run(&state).await;
        // If a read from the on-disk index failed, the replay's outcome is meaningless.
        match saver.folder().failure().map(str::to_owned) {
            None => break (replayed?, saver),
            Some(why) if std::mem::take(&mut is_first) => saved = Err(Unusable::DiskIndex(why)),
            Some(why) => {
                let what = format!("{why}, although it was just written: check the disk");
                return Err(CoreError::Damaged { path: saver.folder().path().to_owned(), what });
            }
        }
    };
    let head = store.head();
    let judged = state.read().head();
    if head != judged {
        let path = setup.data_dir.join("ledger");
        let what = format!(
            "its roots are {head:?}, its entries give {judged:?}: `tamga-node repair --config FILE` compares it with what is published"
        );
        return Err(CoreError::Damaged { path, what });
    }
    // The ledger itself defines who had to cosign the checkpoint. That is safe, because replay verified it.
    let now = if head.size.is_empty() { Trust::clone(trust) } else { trust.with_nodes(state.read().nodes())? };
    let archived = latest.map(|archived| verify_latest(archived, &now, &setup.data_dir)).transpose()?;
    if let Some((verified, _)) = &archived {
        refuse_other_roots(&store, verified, &setup.data_dir)?;
    }
    let snapshot = match &archived {
        Some((verified, _)) => find_snapshot(deps, &store, verified).await?,
        None => None,
    };
    let view = kept.or_else(|| replayed.view.take());
    let published = archived
        .zip(view)
        .filter(|((verified, _), view)| verified.checkpoint().head() == view.head)
        .map(|((verified, published_ms), view)| Arc::new(Publisher::published_from(&verified, view, published_ms)));
    Ok(OpenLedger { store, state, views, view_store, replayed, published, saver, snapshot })
}

/// The result of loading the saved judging state, with the folder that holds its on-disk index.
type Saved = Result<(State, Mark, Arc<StateFolder>), Unusable>;

fn state_folder(setup: &CoreSetup, deps: &CoreDeps) -> Arc<StateFolder> {
    StateFolder::new(Arc::clone(&deps.disk), setup.data_dir.join("state"))
}

/// Loads the saved judging state. If `view_from` is given, the replay must recompute the view at that ledger size, so a
/// state saved at a larger size is not used.
async fn load_state(
    setup: &CoreSetup,
    deps: &CoreDeps,
    trust: &Arc<Trust>,
    store: &Arc<Store>,
    view_from: Option<TreeSize>,
) -> Saved {
    let folder = state_folder(setup, deps);
    let read = Arc::clone(&folder);
    let ledger = Arc::clone(store);
    let election = *trust.election_id();
    let started = tokio::time::Instant::now();
    let (state, mark) = deps.blocking.run(move || state_cache::load(&read, &election, &ledger)).await?;
    if view_from.is_some_and(|size| state.size() > size) {
        return Err(Unusable::BeyondView(state.size()));
    }
    tracing::info!(size = %state.size(), seconds = started.elapsed().as_secs_f64(), "loaded the saved state");
    Ok((state, mark, folder))
}

/// Sets the judging state to the one loaded from disk, or to an empty one if loading failed. Returns the `Saver` for
/// future saves.
fn begin_with(saved: Saved, state: &Lock<State>, setup: &CoreSetup, deps: &CoreDeps, store: &Store) -> Saver {
    let (begun, mark, folder) = saved.unwrap_or_else(|why| {
        if !store.size().is_empty() {
            tracing::warn!(%why, "not using the saved state; replaying the whole ledger");
        }
        (State::empty(), Mark::new(), state_folder(setup, deps))
    });
    let index_writer = DiskIndexWriter::new(folder, begun.files(), &setup.tuning);
    *state.write() = begun;
    Saver::new(index_writer, mark)
}

/// Builds a Raft snapshot at the log position of the latest published checkpoint. Raft log entries before that position
/// are no longer needed.
async fn find_snapshot(
    deps: &CoreDeps,
    store: &Arc<Store>,
    verified: &VerifiedCheckpoint,
) -> Result<Option<Snapshot>, CoreError> {
    let store = Arc::clone(store);
    let size = verified.checkpoint().size;
    let position = deps.blocking.run(move || store.position_at(size)).await?;
    Ok(position.map(|position| Snapshot { position, note: verified.note().to_string().into() }))
}

/// Re-verifies the latest archived checkpoint and returns it with its publication time.
fn verify_latest(
    archived: ArchivedCheckpoint,
    trust: &Trust,
    folder: &Path,
) -> Result<(VerifiedCheckpoint, u64), CoreError> {
    let verified = trust.verify_checkpoint(archived.note.as_bytes()).map_err(|error| CoreError::Damaged {
        path: folder.join("ledger"),
        what: format!("the archived checkpoint of size {} does not verify: {error}", archived.size),
    })?;
    Ok((verified, archived.time_ms))
}

/// Checks the ledger's roots against the latest published checkpoint.
///
/// An entry's time and verdict are not covered by the record's signatures. If someone alters them on disk and
/// recomputes every checksum, this check detects the tampering before the node cosigns anything.
fn refuse_other_roots(store: &Store, verified: &VerifiedCheckpoint, folder: &Path) -> Result<(), CoreError> {
    let published = verified.checkpoint();
    let found = store.roots_at(published.size)?;
    if found == published.roots {
        return Ok(());
    }
    let what = format!(
        "its entries do not give the roots of the archived checkpoint of size {}, which a quorum cosigned: {found:?} \
         instead of {:?}: `tamga-node repair --config FILE` takes what is published from its peers",
        published.size, published.roots
    );
    Err(CoreError::Damaged { path: folder.join("ledger"), what })
}
