//! Limits how often a running mirror rewrites its bulky files: the tables, and the pages that list every station's
//! votes. Almost any protocol changes them, and they are most of an update's work.
//!
//! A deferred file keeps the checkpoint that it cites, so it never passes for newer than it is. Nothing is deferred
//! when an act or a contest's status changes. A marker in the work folder survives a restart, so the files are brought
//! up to date even if the ledger never grows again.

use super::{Mirror, MirrorError};
use crate::stored::StoredFile;
use crate::verify::{CertainView, ResultsView, VerifyError};
use std::io;
use std::sync::{MutexGuard, PoisonError};
use tamga_ledger::results::ContestStatus;

/// The least time between two updates that rewrite the bulky files merely for new figures.
const INTERVAL_MS: u64 = 60_000;
/// The file that exists while bulky files are older than the mirror's checkpoint.
const MARKER_FILE: &str = "deferred";

/// The statements in the bulky files, apart from their figures.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Statements {
    statuses: Vec<ContestStatus>,
    acts_in_force: Vec<bool>,
}

/// The last update that deferred nothing.
#[derive(Debug)]
pub(super) struct FullUpdate {
    finished_ms: u64,
    statements: Statements,
}

impl Statements {
    pub(super) fn new(results: &ResultsView, certain: &CertainView) -> Self {
        let without_figures = |one: &ContestStatus| ContestStatus { comparison: None, ceilings: None, ..one.clone() };
        let statuses = certain.statuses.iter().map(without_figures).collect();
        Self { statuses, acts_in_force: results.acts.iter().map(|act| act.in_force).collect() }
    }
}

impl Mirror {
    /// Returns whether this update may leave the bulky files as they are.
    pub(super) fn may_defer(&self, statements: &Statements) -> bool {
        self.last_full().as_ref().is_some_and(|last| self.is_recent(last) && last.statements == *statements)
    }

    /// Returns whether deferred files have waited long enough.
    pub(super) fn has_overdue_files(&self) -> bool {
        let is_recent = self.last_full().as_ref().is_some_and(|last| self.is_recent(last));
        !is_recent && !matches!(self.marker().read(), Ok(None))
    }

    /// Records that files are deferred. Call it before the new checkpoint is published.
    pub(super) fn record_deferral(&self) -> Result<(), MirrorError> {
        Ok(self.marker().write(&[]).map_err(VerifyError::Stored)?)
    }

    /// Records that all files are up to date. Call it once they are durable.
    pub(super) fn record_full_update(&self, statements: Statements) -> Result<(), MirrorError> {
        *self.last_full() = Some(FullUpdate { finished_ms: self.clock.now_ms(), statements });
        let marker = self.work.join(MARKER_FILE);
        match self.disk.remove(&marker) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(MirrorError::Disk { path: marker, error }),
            _ => Ok(()),
        }
    }

    fn is_recent(&self, last: &FullUpdate) -> bool {
        self.clock.now_ms().abs_diff(last.finished_ms) < INTERVAL_MS
    }

    fn last_full(&self) -> MutexGuard<'_, Option<FullUpdate>> {
        self.last_full.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn marker(&self) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.work.join(MARKER_FILE))
    }
}
