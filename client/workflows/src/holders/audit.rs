//! A holder's own audit of the ledger.

use super::NAME;
use crate::support::audit::report_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{Failure, library_error, write_error};
use crate::support::session::Session;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::holder::{HolderKeys, ShareHolderError};
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;
use tamga_verify::verify::{AuditCache, FollowError, Follower, VerifiedSource};

/// The name of the audit cache's subfolder inside the holder's folder.
const AUDIT_CACHE: &str = "audit";

/// Audits a ledger, resuming from the cache in the holder's folder if it was written with this holder's keys.
pub struct HolderAudit {
    folder: PathBuf,
    disk: Arc<dyn Disk>,
    cache_key: [u8; 32],
    follower: Option<Follower>,
}

impl HolderAudit {
    pub fn new(folder: &Path, keys: &HolderKeys, disk: &Arc<dyn Disk>) -> Self {
        Self {
            folder: folder.to_owned(),
            disk: Arc::clone(disk),
            cache_key: keys.file_key(AUDIT_CACHE),
            follower: None,
        }
    }

    /// Returns the state at the source's checkpoint, or fails if the ledger is not sound.
    pub fn run(&mut self, opened: &VerifiedSource<'_>, session: &Session) -> Result<Arc<State>, Failure> {
        let cache = self.folder.join(AUDIT_CACHE);
        self.disk.create_dir_all(&cache).map_err(|error| write_error(&cache, error))?;
        let _lock = match self.disk.lock(&cache.join("lock")) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                return Err(library_error(ShareHolderError::InUse(self.folder.clone())));
            }
            lock => lock.ok(),
        };
        let follower = self.follower.get_or_insert_with(|| {
            // A release depends only on public records, so a holder has no reason to read who voted.
            let cache = AuditCache::new(Arc::clone(&self.disk), &cache).sealed(self.cache_key).without_bodies();
            Follower::with_full_audit(*opened.trust.election_id(), Some(cache))
        });
        let followed = match session.progress("auditing entries").run(|progress| follower.catch_up_to(opened, progress))
        {
            Ok(ledger) => Ok(ledger),
            Err(FollowError::Unsound(failed)) => Err(failed),
            Err(FollowError::Verify(error)) => return Err(error.into()),
        };
        let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
        Ok(report_audit(NAME, &checkpoint, followed, session.language(), session)?.shared_state())
    }
}
