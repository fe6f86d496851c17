//! Keeps the retention period on a mirror: withdraws the confidential bodies and the list of admitted voters, and later
//! erases them.
//!
//! [`Retention`] has the schedule. A mirror has only its own clock, by which it moves the bodies to `WORK/withheld`,
//! even if its source is gone. Erasing them, or publishing them again, also needs the source to have done the same. A
//! crash leaves each file in at least one of the two folders, and the next update continues.

use super::{Mirror, MirrorError};
use crate::source::{Source, bundle_count};
use crate::verify::{AuditCache, VerifiedSource, VerifyError};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Content, Kind, Seal, Stage};
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::TilePath;
use tamga_store::{Retention, RetentionStage};

/// The folder of the bodies' bundles, relative to the mirror.
const BODIES: &str = "tile/confidential";
const WITHHELD: &str = "withheld";
/// The folder of the list of admitted voters, which links each of them to an entry. It follows the bodies.
const ADMITTED: &str = "admitted";
const WITHHELD_ADMITTED: &str = "withheld-admitted";
/// The folder of the audit cache, whose saved state also knows who was admitted.
const CACHE: &str = "memory";
/// The file whose presence says that the cache was erased. Later audits then read no bodies.
const CACHE_ERASED: &str = "retention.cache-erased";
/// More than the size of any bundle.
const BUNDLE_BYTES_MAX: u64 = 32 << 20;

/// Returns the end of the retention period, or `None` if the archive is not sealed. Reads from the newest entry back.
/// A mirror that an earlier release wrote needs this, because it may never audit another entry.
fn find_end_ms(ledger: &VerifiedSource<'_>) -> Result<Option<u64>, VerifyError> {
    let mut archive_ms = None;
    for index in (0..bundle_count(ledger.size())).rev() {
        let bundle = ledger.files.entries(index, ledger.size())?;
        let entries = bundle.entries.iter().rev().filter_map(|bytes| Entry::from_bytes(bytes).ok());
        for entry in entries.filter(|entry| entry.verdict.is_accepted()) {
            let Some(record) = record_of(&entry) else { continue };
            let seal = Content::decode_as::<Seal>(&record).ok();
            match (seal.map(|body| body.stage), archive_ms) {
                (Some(stage), None) if stage == Stage::Archive => archive_ms = Some(entry.time_ms),
                (Some(stage), Some(archive_ms)) if stage == Stage::Results => {
                    let months = ledger.trust.election().retention_months;
                    return Ok(Some(Retention::compute_end_ms(months, entry.time_ms, archive_ms)));
                }
                // No other seal and no protocol is accepted after the Archive seal.
                (stage, None) if stage.is_some() || record.is_kind(Kind::Protocol) => return Ok(None),
                _ => {}
            }
        }
    }
    Ok(None)
}

impl Mirror {
    /// Returns the files in which the operator's decisions about the confidential bodies are recorded.
    #[must_use]
    pub fn retention(&self) -> Retention<'_> {
        Retention::new(&*self.disk, &self.work)
    }

    /// Returns what has become of the mirror's confidential bodies.
    ///
    /// # Errors
    /// Returns [`MirrorError::Disk`] if a folder cannot be read.
    pub fn retention_stage(&self) -> Result<RetentionStage, MirrorError> {
        let has_bodies = !self.retention().is_withheld() || self.find_withheld_bundle()?.is_some();
        self.retention().stage(self.clock.now_ms(), has_bodies).map_err(self.disk_error(&self.work))
    }

    /// Withdraws the published bodies if their time has come. This needs no source.
    pub(super) fn check_published_bodies(&self, published: Option<&VerifiedSource<'_>>) -> Result<(), MirrorError> {
        let Some(ledger) = published else { return self.retention().confirm().map_err(self.disk_error(&self.work)) };
        let has_bodies = self.disk.list(&self.folder.join(BODIES)).is_ok();
        if has_bodies { self.withdraw_if_ended(ledger) } else { Ok(()) }
    }

    /// Records the period and the holds that an audited ledger sets, and withdraws the bodies if the period has ended.
    pub(super) fn follow_retention(&self, ledger: &VerifiedSource<'_>, state: &State) -> Result<(), MirrorError> {
        let Some(ends_ms) = state.retention_end_ms() else { return Ok(()) };
        let retention = self.retention();
        let recorded = retention.set_hold(state.retention_hold_ms()).and_then(|()| retention.set_end(ends_ms));
        recorded.map_err(self.disk_error(&self.work))?;
        self.withdraw_if_ended(ledger)
    }

    pub(super) fn open_audit_cache(&self) -> AuditCache {
        let cache = AuditCache::new(Arc::clone(&self.disk), &self.work.join(CACHE));
        if self.is_cache_erased() { cache.without_bodies() } else { cache }
    }

    fn is_cache_erased(&self) -> bool {
        self.disk.read(&self.work.join(CACHE_ERASED), 1).is_ok()
    }

    /// Erases the audited state, in memory and on disk. The next update audits the ledger again, without the bodies.
    fn erase_audit_cache(&self) -> Result<(), MirrorError> {
        *self.last_audit.lock().unwrap_or_else(PoisonError::into_inner) = None;
        let folder = self.work.join(CACHE);
        self.open_audit_cache().discard().map_err(self.disk_error(&folder))?;
        self.clear(&folder)?;
        self.create_folder(&folder)?;
        self.disk.sync_dir(&folder).map_err(self.disk_error(&folder))?;
        self.disk.replace(&self.work.join(CACHE_ERASED), b"").map_err(self.disk_error(&self.work))
    }

    /// Withdraws the bodies if the retention period of `ledger`, which must be verified, has ended.
    fn withdraw_if_ended(&self, ledger: &VerifiedSource<'_>) -> Result<(), MirrorError> {
        let retention = self.retention();
        // A bundle that cannot be read is the audit's to report.
        let Some(ends_ms) = retention.ends_ms().or_else(|| find_end_ms(ledger).ok()?) else { return Ok(()) };
        retention.set_end(ends_ms).map_err(self.disk_error(&self.work))?;
        let now_ms = self.clock.now_ms();
        if now_ms >= ends_ms {
            retention.record_time(now_ms).map_err(self.disk_error(&self.work))?;
        }
        if retention.is_withheld() {
            self.move_files(&self.folder.join(BODIES), &self.work.join(WITHHELD))?;
            self.withdraw_admitted()?;
        }
        Ok(())
    }

    fn withdraw_admitted(&self) -> Result<(), MirrorError> {
        self.move_files(&self.folder.join(ADMITTED), &self.work.join(WITHHELD_ADMITTED))
    }

    /// Erases the withheld bodies if they are due, or publishes them again if the clock was wrong. Call this only after
    /// a successful update from `source`.
    pub(super) fn erase_or_restore(&self, source: &dyn Source) -> Result<(), MirrorError> {
        if !self.retention().is_withheld() {
            return Ok(());
        }
        // The first update of a late mirror has just written the list.
        self.withdraw_admitted()?;
        let withheld = self.work.join(WITHHELD);
        let withheld_admitted = self.work.join(WITHHELD_ADMITTED);
        let now_ms = self.clock.now_ms();
        if self.retention().ends_ms().is_some_and(|ends_ms| now_ms < ends_ms) {
            if self.is_served_by(source)? != Some(false) {
                self.move_files(&withheld, &self.folder.join(BODIES))?;
                self.move_files(&withheld_admitted, &self.folder.join(ADMITTED))?;
                self.retention().record_time(now_ms).map_err(self.disk_error(&self.work))?;
            }
        } else if matches!(self.retention_stage()?, RetentionStage::Due { .. })
            && self.is_served_by(source)? != Some(true)
        {
            self.clear(&self.work.join("incoming").join(BODIES))?;
            self.clear(&withheld)?;
        }
        if self.retention_stage()? == RetentionStage::Erased {
            self.clear(&withheld_admitted)?;
            if !self.is_cache_erased() {
                self.erase_audit_cache()?;
            }
        }
        Ok(())
    }

    /// Returns whether `source` still serves the first of the withheld bodies, or `None` if there are none.
    fn is_served_by(&self, source: &dyn Source) -> Result<Option<bool>, MirrorError> {
        let Some(tile) = self.find_withheld_bundle()? else { return Ok(None) };
        let ledger = VerifiedSource::open(source, &self.pinned)?;
        let bodies = ledger.files.confidential(tile.index(), ledger.size())?;
        Ok(Some(bodies.is_some_and(|bodies| bodies.entries.iter().any(|body| !body.is_empty()))))
    }

    /// Returns the first withheld bundle that has a body. A ledger of protocols has only empty ones.
    fn find_withheld_bundle(&self) -> Result<Option<TilePath>, MirrorError> {
        let withheld = self.work.join(WITHHELD);
        for name in self.list_files(&withheld)? {
            let Ok(tile) = format!("tile/entries/{name}").parse::<TilePath>() else { continue };
            if self.read_bundle(&withheld.join(name))?.iter().any(|byte| *byte != 0) {
                return Ok(Some(tile));
            }
        }
        Ok(None)
    }

    /// Moves every file below `from`. The folders may be on different disks, so all are copied before any is removed.
    fn move_files(&self, from: &Path, to: &Path) -> Result<(), MirrorError> {
        let names = self.list_files(from)?;
        if names.is_empty() {
            return Ok(());
        }
        self.create_folder(to)?;
        let batch = super::FileBatch::new(&self.disk, to);
        for name in &names {
            batch.add(name, &self.read_bundle(&from.join(name))?)?;
        }
        batch.commit()?;
        let mut folders = BTreeSet::<PathBuf>::new();
        for path in names.iter().map(|name| from.join(name)) {
            self.disk.remove(&path).map_err(self.disk_error(&path))?;
            folders.extend(path.parent().map(Path::to_owned));
        }
        folders.iter().try_for_each(|folder| self.disk.sync_dir(folder).map_err(self.disk_error(folder)))
    }

    fn read_bundle(&self, path: &Path) -> Result<Vec<u8>, MirrorError> {
        self.disk.read(path, BUNDLE_BYTES_MAX).map_err(self.disk_error(path))
    }

    /// Lists the files below a folder, by their relative paths.
    fn list_files(&self, folder: &Path) -> Result<Vec<String>, MirrorError> {
        let names = match self.disk.list(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            names => names.map_err(self.disk_error(folder))?,
        };
        let mut files = Vec::new();
        for name in names {
            if self.disk.list(&folder.join(&name)).is_ok() {
                files.extend(self.list_files(&folder.join(&name))?.iter().map(|inner| format!("{name}/{inner}")));
            } else {
                files.push(name);
            }
        }
        Ok(files)
    }
}
