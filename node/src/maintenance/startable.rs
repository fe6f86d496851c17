//! Checks that a data folder can start under its id. `run` and `repair` share these checks, so that they give the same
//! answer.

use std::path::Path;

use tamga_consensus::LogReport;
use tamga_ledger::store::LogPosition;
use tamga_platform::disk::Disk;

use super::recovery;
use crate::apply::catchup;
use crate::core::CoreError;
use crate::publish::check_last_signed;
use crate::roster::incarnation::{Incarnations, rollback};

/// The result of a successful check of the files in a data folder that cannot be restored from a peer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnFiles {
    /// Whether the other nodes have confirmed this data folder's identity, in which case it must have a Raft log.
    confirmed: bool,
    /// Whether a catch-up was interrupted. If so, the ledger and the Raft log may disagree until the node restarts and
    /// completes the catch-up.
    catching_up: bool,
}

/// Checks the files in the data folder that cannot be restored from another node. This does not modify anything.
pub(crate) fn check_own_files(disk: &dyn Disk, data_dir: &Path, node: u32) -> Result<OwnFiles, CoreError> {
    rollback::refuse_if_marked(disk, data_dir, node)?;
    refuse_half_recovered(disk, data_dir)?;
    check_last_signed(disk, data_dir)?;
    let confirmed = Incarnations::was_confirmed(disk, data_dir, node)?;
    Ok(OwnFiles { confirmed, catching_up: catchup::is_unfinished(disk, data_dir)? })
}

impl OwnFiles {
    /// Fails if the node has already taken part in consensus but its Raft log, expected in `folder`, is gone.
    pub(crate) fn check_log_exists(self, node: u32, log: &LogReport, folder: &Path) -> Result<(), CoreError> {
        if self.confirmed && log.is_missing() { Err(log_gone_error(node, folder)) } else { Ok(()) }
    }

    /// Checks that there is no gap between the ledger and the Raft log, using [`check_log_covers_ledger`]. The check is
    /// skipped if a catch-up was interrupted.
    pub(crate) fn check_no_gap(
        self,
        node: u32,
        log: &LogReport,
        applied: Option<LogPosition>,
    ) -> Result<(), CoreError> {
        if self.catching_up { Ok(()) } else { check_log_covers_ledger(node, log, applied) }
    }
}

/// Fails if the Raft log has been compacted past the last entry applied to the ledger. This node would then have no
/// copy of the entries in between.
pub(crate) fn check_log_covers_ledger(
    node: u32,
    log: &LogReport,
    applied: Option<LogPosition>,
) -> Result<(), CoreError> {
    if log.purged().map(|purged| purged.index) <= applied.map(|applied| applied.index) {
        return Ok(());
    }
    let what = "its ledger has lost entries that its Raft log no longer holds".to_owned();
    Err(CoreError::LivedBefore { node, what })
}

pub(crate) fn log_gone_error(node: u32, path: &Path) -> CoreError {
    CoreError::LivedBefore { node, what: format!("its Raft log is gone from {}", path.display()) }
}

/// Fails if a recovery was interrupted while swapping files. Such a recovery can only be completed by running `recover`
/// again.
fn refuse_half_recovered(disk: &dyn Disk, data_dir: &Path) -> Result<(), CoreError> {
    match recovery::is_unfinished(disk, data_dir) {
        Ok(false) => Ok(()),
        Ok(true) => {
            let what = "a recovery was interrupted: run `tamga-node recover` with the same decision again".to_owned();
            Err(CoreError::Damaged { path: data_dir.to_owned(), what })
        }
        Err(source) => Err(CoreError::Io { action: "look into", path: data_dir.to_owned(), source }),
    }
}
