//! Selects the checkpoint that results and court bundles cite.
//!
//! The ledger keeps growing after the Archive seal: refused records still become entries, and since rules version 2,
//! nodes and keys can still be replaced. The results no longer change, so printed documents should keep citing the same
//! size.

use super::error::VerifyError;
use super::extends::check_extends;
use super::open::VerifiedSource;
use crate::source::Archive;
use tamga_ledger::kinds::Stage;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::tree::TreeSize;

/// Returns the first published checkpoint that covers the Archive seal. Returns the latest checkpoint if there is no
/// such seal or the source has no archive.
///
/// # Errors
/// Returns [`VerifyError`] if that checkpoint cannot be read, does not verify or contradicts the latest one.
pub fn cited_checkpoint(ledger: &VerifiedSource<'_>, state: &State) -> Result<VerifiedCheckpoint, VerifyError> {
    match state.seal(Stage::Archive) {
        Some(leaf) => first_covering(ledger, leaf),
        None => Ok(ledger.checkpoint.clone()),
    }
}

/// Returns the first published checkpoint that covers a leaf, or the latest one if the source has no archive.
pub(crate) fn first_covering(ledger: &VerifiedSource<'_>, leaf: u64) -> Result<VerifiedCheckpoint, VerifyError> {
    let latest = || Ok(ledger.checkpoint.clone());
    let Ok(after) = TreeSize::new(leaf) else { return latest() };
    let Some((_, page)) = Archive::open(ledger.files, after, ledger.size())? else { return latest() };
    let Some((_, note)) = page.notes.first() else { return latest() };
    let verified = ledger.trust.verify_checkpoint(note)?;
    check_extends(ledger, &verified)?;
    Ok(verified)
}
