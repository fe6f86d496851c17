//! Stores the newest checkpoint that earlier runs have seen. Every run first checks its source against it.
//!
//! It has its own file, which is kept when the audit has to start over. It is also kept when a source contradicts it,
//! since it is then one side of a split view. The file is replaced atomically before the new checkpoint's entries are
//! audited. A crash before that leaves the older checkpoint, which the newer one extends.

use super::AuditCache;
use crate::verify::error::VerifyError;
use crate::verify::extends_head;
use crate::verify::open::VerifiedSource;
use std::io;
use tamga_ledger::note::{NOTE_BYTES_MAX, UnverifiedCheckpoint};
use tamga_ledger::tree::{TreeHead, TreeSize};

const NAME: &str = "checkpoint";

/// How a source's checkpoint relates to the one seen by earlier runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum CheckpointRelation {
    /// The source's checkpoint extends the one seen before, or none was seen.
    Continues,
    /// The source's checkpoint is smaller than the previously seen checkpoint, whose size this variant holds. The
    /// source is lagging, has lost entries or is serving a different history.
    Smaller(TreeSize),
    /// Both checkpoints are signed, but they contradict each other.
    Contradicts(String),
}

impl AuditCache {
    /// Checks the source's checkpoint against the newest checkpoint that an earlier audit saw.
    ///
    /// # Errors
    /// Returns [`VerifyError`] if the source cannot be read. Damaged tiles are ignored here, because they prove nothing
    /// and the audit reports them.
    pub(super) fn check_against_seen(
        &mut self,
        ledger: &VerifiedSource<'_>,
    ) -> Result<CheckpointRelation, VerifyError> {
        let Some(seen) = self.last_seen_head(ledger) else { return Ok(CheckpointRelation::Continues) };
        if seen.size > ledger.size() {
            return Ok(CheckpointRelation::Smaller(seen.size));
        }
        match extends_head(ledger, &seen) {
            Err(VerifyError::NotExtended { from, what, .. }) => {
                let text =
                    format!("the ledger does not continue the {from} entries that an earlier run has seen: {what}");
                Ok(CheckpointRelation::Contradicts(text))
            }
            Err(error) if error.is_out_of_reach() => Err(error),
            _ => Ok(CheckpointRelation::Continues),
        }
    }

    /// Returns the newest tree head seen by an earlier audit.
    ///
    /// The saved checkpoint is not verified again, because the cache folder is trusted. Verification would also require
    /// governance decisions, which the source could withhold. Older caches have no saved checkpoint, so the head of
    /// their audited state is used instead.
    fn last_seen_head(&mut self, ledger: &VerifiedSource<'_>) -> Option<TreeHead> {
        if let Ok(note) = self.disk.read(&self.folder.join(NAME), NOTE_BYTES_MAX as u64) {
            let seen = UnverifiedCheckpoint::from_bytes(&note).ok()?;
            return (seen.claimed().origin == *ledger.trust.origin()).then(|| seen.claimed().head());
        }
        let (state, found) = self.load_for_comparison(ledger)?;
        (found.confirmed == state.size().get()).then(|| state.head())
    }

    /// Durably saves the source's checkpoint.
    pub(super) fn remember(&self, ledger: &VerifiedSource<'_>) -> io::Result<()> {
        self.disk.create_dir_all(&self.folder)?;
        self.disk.replace(&self.folder.join(NAME), ledger.checkpoint.note().to_string().as_bytes())
    }

    pub(super) fn forget_seen(&self) -> io::Result<()> {
        match self.disk.remove(&self.folder.join(NAME)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}
