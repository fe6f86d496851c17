//! Keeps the retention period that the founders signed: withholds the confidential bodies, and later erases them.
//!
//! [`Retention`] has the schedule. The thirty days only start and end by a time on which the cluster agrees, so one
//! wrong clock erases nothing, and neither does a node that hears no peer.
//!
//! | crash point | after the restart |
//! |---|---|
//! | before a class is marked as erased | the erasure is still due |
//! | before its files are removed | opening the store removes them |
//! | before [`LOG_ERASED`] is written | the Raft log is purged and rewritten again |
//! | before [`VOTERS_FORGOTTEN`] is written | `state_cache` saves the state without the admitted voters again |

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tamga_consensus::{CompactError, Consensus};
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_store::{Retention, RetentionStage};
use tokio::time::sleep;

use super::compaction::Compaction;
use crate::shared::clock::TimeKeeper;
use crate::shared::ledger::Ledger;
use crate::shared::outbox::Outbox;

/// The classes that the retention period covers: voters' tags and encrypted shares.
pub(crate) const CLASSES: [ConfidentialClass; 2] = [ConfidentialClass::UntilVotingSeal, ConfidentialClass::Shares];
/// The file whose presence says that the Raft log has none of the bodies that were erased from the ledger.
const LOG_ERASED: &str = "retention.log-erased";
/// The file in `state/` whose presence says that the saved state no longer knows who was admitted.
pub(super) const VOTERS_FORGOTTEN: &str = "voters-forgotten";
const CHECK_EVERY: Duration = Duration::from_secs(2);

/// Returns whether the retention period has ended, so that no confidential body may be served. Blocks.
pub(crate) fn has_period_ended(ledger: &Ledger, time: &TimeKeeper) -> bool {
    let Some(ends_ms) = ledger.state.read().retention_end_ms() else { return false };
    let context = &ledger.context;
    // A lone clock that has fallen back must not publish the bodies again.
    let was_withheld = || Retention::new(&*context.deps.disk, &context.data_dir).is_withheld();
    time.agreed_ms().map_or_else(|| time.now_ms() >= ends_ms || was_withheld(), |now_ms| now_ms >= ends_ms)
}

/// Returns the folder in which the ledger keeps its confidential bodies.
pub(crate) fn bodies_folder(data_dir: &Path) -> PathBuf {
    data_dir.join("ledger").join("confidential")
}

/// Returns whether the Raft log may still have bodies that were erased from the ledger.
pub(crate) fn has_bodies_in_log(disk: &dyn Disk, data_dir: &Path) -> bool {
    let has = |folder: &Path, suffix| disk.list(folder).unwrap_or_default().iter().any(|name| name.ends_with(suffix));
    has(&bodies_folder(data_dir), ".erased") && !has(data_dir, LOG_ERASED)
}

/// Returns whether the voters' tags have been erased from the ledger, but the state has yet to forget who was admitted.
pub(crate) fn must_forget_voters(disk: &dyn Disk, data_dir: &Path) -> bool {
    let has = |folder: PathBuf, file: &str| disk.list(&folder).unwrap_or_default().iter().any(|name| name == file);
    let tags_erased = format!("{}.erased", ConfidentialClass::UntilVotingSeal as u8);
    has(bodies_folder(data_dir), &tags_erased) && !has(data_dir.join("state"), VOTERS_FORGOTTEN)
}

/// Makes the running node rewrite its Raft log. Call this before erasing bodies from the ledger.
pub(crate) fn request_log_erasure(disk: &dyn Disk, data_dir: &Path) -> io::Result<()> {
    match disk.remove(&data_dir.join(LOG_ERASED)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| disk.sync_dir(data_dir)),
    }
}

/// The task that erases the confidential bodies from the ledger, the outbox and the Raft log.
#[derive(Debug)]
pub(crate) struct Eraser {
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) compaction: Arc<Compaction>,
    pub(crate) outbox: Arc<Outbox>,
}

impl Eraser {
    /// Waits for the period to start, and then follows the schedule until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) -> Result<(), String> {
        let context = &self.ledger.context;
        // The ledger's size when its bodies were erased. The log must be purged at least that far.
        let mut erased_size = None;
        loop {
            tokio::select! {
                () = sleep(CHECK_EVERY) => {}
                () = context.stopped() => return Ok(()),
            }
            let is_busy = self.ledger.is_catch_up_unfinished() || self.ledger.damage.is_known();
            if is_busy || self.ledger.state.read().retention_end_ms().is_none() {
                continue;
            }
            let failed = |error: io::Error| format!("cannot erase the confidential bodies: {error}");
            let this = Arc::clone(&self);
            let is_due = context.deps.blocking.run(move || this.check_schedule()).await.map_err(failed)?;
            // A node that was off may not have applied a hold yet.
            let is_due = is_due && consensus.read_barrier().await.is_ok();
            let this = Arc::clone(&self);
            let step = context.deps.blocking.run(move || this.erase_ledger(is_due, erased_size));
            erased_size = step.await.map_err(failed)?;
            if let Some(size) = erased_size
                && self.erase_log(&consensus, size).await?
            {
                erased_size = None;
            }
        }
    }

    /// Records the period's end and the holds that the ledger sets, and returns whether the erasure is due. Blocks.
    fn check_schedule(&self) -> io::Result<bool> {
        let Ledger { context, store, state, .. } = &*self.ledger;
        let retention = Retention::new(&*context.deps.disk, &context.data_dir);
        let Some(ends_ms) = state.read().retention_end_ms() else { return Ok(false) };
        let hold_ms = state.read().retention_hold_ms();
        retention.set_hold(hold_ms)?;
        retention.set_end(ends_ms)?;
        let Some(now_ms) = self.time.agreed_ms() else { return Ok(false) };
        retention.record_time(now_ms)?;
        let stage = retention.stage(now_ms, store.disk_bytes().confidential > 0)?;
        Ok(matches!(stage, RetentionStage::Due { .. }) && !state.read().needs_admitted_voters())
    }

    /// Erases the ledger's bodies if that `was_due` and still is. Returns the ledger size up to which the Raft log has
    /// to be erased, if it has to be. `erased_size` is the previous result. Blocks.
    fn erase_ledger(&self, was_due: bool, mut erased_size: Option<TreeSize>) -> io::Result<Option<TreeSize>> {
        let Ledger { context, store, .. } = &*self.ledger;
        let disk = &*context.deps.disk;
        if was_due && self.check_schedule()? {
            let bytes = store.disk_bytes().confidential;
            request_log_erasure(disk, &context.data_dir)?;
            let erased = CLASSES.into_iter().try_for_each(|class| store.erase_confidential(class as u8));
            erased.inspect_err(|error| context.fail(&error.to_string())).map_err(io::Error::other)?;
            tracing::warn!(bytes, "the retention period has ended; erased the confidential bodies");
            erased_size = None;
        }
        let has_order = Retention::new(disk, &context.data_dir).order().is_some();
        let is_log_due = has_bodies_in_log(disk, &context.data_dir) && !has_order;
        Ok(is_log_due.then(|| erased_size.unwrap_or_else(|| store.size())))
    }

    /// Removes the first `size` entries' records from the Raft log and the outbox. Returns false if that has to wait.
    async fn erase_log(&self, consensus: &Consensus, size: TreeSize) -> Result<bool, String> {
        let context = &self.ledger.context;
        let published = self.ledger.published.borrow().clone();
        let Some(published) = published.filter(|published| published.checkpoint.size >= size) else { return Ok(false) };
        self.compaction.record_published(published.checkpoint.size, &published.note);
        let Some(snapshot) = self.compaction.latest() else { return Ok(false) };
        let store = Arc::clone(&self.ledger.store);
        let index = snapshot.position.index;
        let synced = context.deps.blocking.run(move || super::compaction::sync_up_to(&store, index)).await;
        if !synced.map_err(|error| error.to_string()).inspect_err(|why| context.fail(why))? {
            return Ok(false);
        }
        self.outbox.close_segment();
        match consensus.erase(index).await {
            Ok(()) => {}
            Err(CompactError::Fatal(fatal)) if !context.is_stopping() => return Err(fatal.what().to_owned()),
            Err(_) => return Ok(false),
        }
        let disk = Arc::clone(&context.deps.disk);
        let path = context.data_dir.join(LOG_ERASED);
        let written = context.deps.blocking.run(move || disk.replace(&path, b"")).await;
        written.map_err(|error| format!("cannot write {LOG_ERASED}: {error}"))?;
        tracing::info!(index, "erased the confidential bodies from the Raft log");
        Ok(true)
    }
}
