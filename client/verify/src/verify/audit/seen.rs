//! Stores the newest checkpoint that earlier runs have seen. Every run first checks its source against it.
//!
//! It has its own file, which is kept when the audit has to start over. It is also kept when a source contradicts it,
//! since it is then one side of a split view. The file is replaced atomically before the new checkpoint's entries are
//! audited. A crash before that leaves the older checkpoint, which the newer one extends.
//!
//! No source can restore this file, so the audit stops if it is damaged.

use super::AuditCache;
use crate::verify::error::VerifyError;
use crate::verify::extends_head;
use crate::verify::open::VerifiedSource;
use std::io;
use tamga_ledger::note::{CheckpointVerifyError, NOTE_BYTES_MAX, UnverifiedCheckpoint};
use tamga_ledger::tree::{TreeHead, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::stored::StoredFile;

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
    /// Returns [`VerifyError`] if the source or the saved checkpoint cannot be read. Damaged tiles are ignored here,
    /// because they prove nothing and the audit reports them.
    pub(super) fn check_against_seen(
        &mut self,
        ledger: &VerifiedSource<'_>,
    ) -> Result<CheckpointRelation, VerifyError> {
        let Some(seen) = self.last_seen_head(ledger)? else { return Ok(CheckpointRelation::Continues) };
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

    /// Fails if the source contradicts the saved checkpoint. This is for audits that cannot use the rest of the cache:
    /// it needs no key and no lock, and writes nothing.
    pub fn require_continuation(&self, ledger: &VerifiedSource<'_>) -> Result<(), VerifyError> {
        let seen = self.read_seen(&ledger.trust)?.filter(|seen| seen.size <= ledger.size());
        match seen.map(|seen| extends_head(ledger, &seen)) {
            Some(Err(error)) if error.is_out_of_reach() || matches!(error, VerifyError::NotExtended { .. }) => {
                Err(error)
            }
            _ => Ok(()),
        }
    }

    /// Returns the size of the newest checkpoint that an earlier audit saw. It needs no key and no lock.
    pub fn seen_size(&self, trust: &Trust) -> Result<Option<TreeSize>, VerifyError> {
        Ok(self.read_seen(trust)?.map(|seen| seen.size))
    }

    /// Returns the newest tree head seen by an earlier audit. Older caches have no saved checkpoint, so the head of
    /// their audited state is used instead.
    fn last_seen_head(&mut self, ledger: &VerifiedSource<'_>) -> Result<Option<TreeHead>, VerifyError> {
        if let Some(head) = self.read_seen(&ledger.trust)? {
            return Ok(Some(head));
        }
        let audited = self.load_for_comparison(ledger)?;
        Ok(audited.filter(|(state, found)| found.confirmed == state.size().get()).map(|(state, _)| state.head()))
    }

    /// Reads the saved checkpoint. Returns `None` if there is none, or if it belongs to another election.
    ///
    /// Its signatures serve as its checksum. They need not form a quorum, because the source could withhold the
    /// decisions that name the signers.
    fn read_seen(&self, trust: &Trust) -> Result<Option<TreeHead>, VerifyError> {
        let file = StoredFile::new(&*self.disk, self.folder.join(NAME)).with_limit(NOTE_BYTES_MAX as u64);
        let Some(note) = file.read().map_err(VerifyError::Stored)? else { return Ok(None) };
        let damage = || VerifyError::CacheDamaged(file.path().to_owned());
        let seen = UnverifiedCheckpoint::from_bytes(&note).map_err(|_| damage())?;
        let origin = &seen.claimed().origin;
        if origin != trust.origin() {
            // A log's key is named after its origin, so an intact checkpoint states the origin twice.
            let is_intact = seen.note().signatures().iter().any(|line| line.name() == origin);
            return if is_intact { Ok(None) } else { Err(damage()) };
        }
        match trust.verify_checkpoint(&note) {
            Ok(_) | Err(CheckpointVerifyError::NoQuorum { .. } | CheckpointVerifyError::NoLogSignature { .. }) => {
                Ok(Some(seen.claimed().head()))
            }
            Err(_) => Err(damage()),
        }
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
