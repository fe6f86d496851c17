//! A holder's own audit of the ledger.

use super::NAME;
use crate::support::audit::report_failed_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{Failure, library_error, write_error};
use crate::support::ledger::require_writable;
use crate::support::session::Session;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::holder::{HolderKeys, ShareHolderError};
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;
use tamga_verify::verify::{AuditCache, VerifiedSource, audit_with_cache};

/// The name of the audit cache's subfolder inside the holder's folder.
const AUDIT_CACHE: &str = "audit";

/// Audits a ledger, resuming from the cache in the holder's folder if it was written with this holder's keys.
pub struct HolderAudit {
    folder: PathBuf,
    disk: Arc<dyn Disk>,
    cache: AuditCache,
}

impl HolderAudit {
    pub fn new(folder: &Path, keys: &HolderKeys, disk: &Arc<dyn Disk>) -> Self {
        let cache = AuditCache::new(Arc::clone(disk), &folder.join(AUDIT_CACHE)).sealed(keys.file_key(AUDIT_CACHE));
        // A release depends only on public records, so a holder has no reason to read who voted.
        Self { folder: folder.to_owned(), disk: Arc::clone(disk), cache: cache.without_bodies() }
    }

    /// Like [`run`](Self::run), but faster, because it copies `last`, the previous run's result, instead of loading it.
    pub(super) fn resume(
        &mut self,
        last: &State,
        opened: &VerifiedSource<'_>,
        session: &Session,
    ) -> Result<State, Failure> {
        self.cache.reuse(last.clone());
        self.run(opened, session)
    }

    /// Returns the state at the source's checkpoint, or fails if the audit has findings.
    pub fn run(&mut self, opened: &VerifiedSource<'_>, session: &Session) -> Result<State, Failure> {
        require_writable(opened)?;
        let cache = self.folder.join(AUDIT_CACHE);
        self.disk.create_dir_all(&cache).map_err(|error| write_error(&cache, error))?;
        let _lock = match self.disk.lock(&cache.join("lock")) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                return Err(library_error(ShareHolderError::InUse(self.folder.clone())));
            }
            lock => lock.ok(),
        };
        let audited =
            session.progress("auditing entries").run(|progress| audit_with_cache(opened, &mut self.cache, progress))?;
        if let Some(why) = &audited.memory_unused {
            session.print_notice(&session.language().translate_error(why));
        }
        if audited.report.is_ledger_sound() {
            return Ok(audited.state);
        }
        let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
        Err(report_failed_audit(NAME, checkpoint, audited.report, session.language(), session))
    }
}
