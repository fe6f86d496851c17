//! A holder's own audit of the ledger.

use super::NAME;
use crate::support::audit::report_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{Failure, library_error};
use crate::support::session::Session;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use tamga_author::holder::{HolderKeys, ShareHolderError};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::Disk;
use tamga_verify::verify::{AuditCache, FollowError, Follower, SoundLedger, VerifiedSource};

/// The name of the audit cache's subfolder inside the holder's folder.
pub(super) const AUDIT_CACHE: &str = "audit";

/// Creates a follower that resumes from the cache in the holder's `folder`, if that was written with these `keys`.
pub(super) fn create_follower(
    election: ElectionId,
    folder: &Path,
    keys: &HolderKeys,
    disk: &Arc<dyn Disk>,
) -> Follower {
    let cache = AuditCache::new(Arc::clone(disk), &folder.join(AUDIT_CACHE)).sealed(keys.file_key(AUDIT_CACHE));
    // A release depends only on public records, so a holder has no reason to read who voted.
    Follower::with_full_audit(election, Some(cache.without_bodies()))
}

/// Audits the ledger once, for a step that files nothing and so needs no node.
pub fn audit_once(
    folder: &Path,
    keys: &HolderKeys,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
    session: &Session,
) -> Result<SoundLedger, Failure> {
    let _lock = match disk.lock(&folder.join(AUDIT_CACHE).join("lock")) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => return Err(in_use_error(folder)),
        lock => lock.ok(),
    };
    let mut follower = create_follower(*opened.trust.election_id(), folder, keys, disk);
    let followed = session.progress("auditing entries").run(|progress| follower.catch_up_to(opened, progress));
    let followed = match followed {
        Ok(ledger) => Ok(ledger),
        Err(FollowError::Unsound(failed)) => Err(failed),
        Err(FollowError::Verify(error)) => return Err(error.into()),
    };
    let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
    report_audit(NAME, &checkpoint, followed, session.language(), session)
}

pub(super) fn in_use_error(folder: &Path) -> Failure {
    library_error(ShareHolderError::InUse(folder.to_owned()))
}
