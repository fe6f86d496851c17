//! Reads the shared log key from a ledger without an audit.

use super::entries::read_bundle;
use super::error::VerifyError;
use super::extends::extends_head;
use super::open::VerifiedSource;
use crate::source::bundle_count;
use tamga_ledger::note::NoteSignature;
use tamga_ledger::shared_log_key::{SharedLogKey, SharedLogKeyFinder};
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH, TwinFrontier};

/// Returns the log key that a quorum of nodes has stated, or `None` if no such key has signed the checkpoint.
///
/// Only the first key with a quorum counts, so this reads every entry up to it. A new ledger has it in its first
/// bundle. `progress` receives the number of bundles read and their total.
///
/// # Errors
/// Returns [`VerifyError::OtherEntries`] if the entries do not belong to the checkpoint, and another error if they
/// cannot be read.
pub fn find_shared_log_key(
    ledger: &VerifiedSource<'_>,
    mut progress: impl FnMut(u64, u64),
) -> Result<Option<SharedLogKey>, VerifyError> {
    let trust = &ledger.trust;
    let is_unregistered =
        |line: &NoteSignature| line.name() == trust.origin() && !trust.policy().keys().any(|key| line.claims(key));
    // This spares the download of a whole ledger whose nodes were never upgraded.
    if !ledger.checkpoint.note().signatures().iter().any(is_unregistered) {
        return Ok(None);
    }
    let bundles = bundle_count(ledger.size());
    let mut finder = SharedLogKeyFinder::new(trust);
    let mut seen = TwinFrontier::new();
    let mut found = None;
    for index in 0..bundles {
        let leaves = (index * TILE_WIDTH..).map_while(|leaf| LeafIndex::new(leaf).ok());
        for (leaf, entry) in leaves.zip(read_bundle(ledger, index, &mut seen)?) {
            found = finder.read_entry(leaf, &entry);
        }
        progress(index + 1, bundles);
        if found.is_some() {
            break;
        }
    }
    match extends_head(ledger, &seen.head()) {
        Ok(_) => Ok(found),
        // The earlier head comes from the source's entries, so this is no contradiction between checkpoints.
        Err(VerifyError::NotExtended { .. }) => Err(VerifyError::OtherEntries(ledger.size())),
        Err(error) => Err(error),
    }
}
