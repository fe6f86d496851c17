//! Tells a checkpoint that has lost signatures from one that a minority has signed over false entries.
//!
//! The two files look alike, so only the entries can show the difference.

use super::classify::convicts_signers;
use super::error::VerifyError;
use super::open::{VerifiedSource, trust_of};
use crate::source::{LedgerFiles, Source, bundle_count};
use tamga_ledger::audit::Auditor;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::{CheckpointVerifyError, UnverifiedCheckpoint};
use tamga_ledger::trust::signers_of;

/// Like [`VerifiedSource::open`], but reads all entries if the checkpoint is short of signatures.
///
/// # Errors
/// Fails in the same cases as [`VerifiedSource::open`]. The error is [`VerifyError::FalselySigned`] if some of the
/// election's keys have signed entries that break the rules.
pub fn open_for_audit<'a>(source: &'a dyn Source, pinned: &ElectionId) -> Result<VerifiedSource<'a>, VerifyError> {
    VerifiedSource::open(source, pinned).map_err(|error| match error {
        VerifyError::Checkpoint(
            CheckpointVerifyError::NoQuorum { .. } | CheckpointVerifyError::NoLogSignature { .. },
        ) => find_false_entry(LedgerFiles::new(source), pinned).unwrap_or(error),
        error => error,
    })
}

fn find_false_entry(files: LedgerFiles<'_>, pinned: &ElectionId) -> Option<VerifyError> {
    let note = UnverifiedCheckpoint::from_bytes(&files.checkpoint().ok()?).ok()?;
    let head = note.claimed().head();
    let trust = trust_of(&files.genesis(Some(head.size)).ok()?, pinned).ok()?;
    let signers: Vec<String> = signers_of(&trust, note.note()).iter().map(|(key, _)| key.name().to_string()).collect();
    if signers.is_empty() {
        return None;
    }
    let mut auditor = Auditor::new(trust);
    for index in 0..bundle_count(head.size) {
        auditor.add(&files.entries(index, head.size).ok()?.entries, &[]);
    }
    let finding = auditor.findings().iter().find(|finding| convicts_signers(finding, head.size.get()))?;
    let error = VerifyError::FalselySigned { signers: signers.join(", "), finding: finding.text.clone() };
    (auditor.state().head() == head).then_some(error)
}
