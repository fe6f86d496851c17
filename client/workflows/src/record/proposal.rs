//! A new draft, and the keys that were given for numbering and signing it.

use super::signing_args::NumberingArgs;
use crate::support::error::Failure;
use crate::support::keys::load_record_key;
use crate::support::output::Output;
use std::sync::Arc;
use tamga_author::author::{BrokenRelation, Draft};
use tamga_keys::Key;
use tamga_ledger::ids::KeyId;
use tamga_platform::disk::Disk;

/// Loads the key that signs the request for a sequence number, if one was given.
pub(super) fn load_reservation_key(
    numbering: &NumberingArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<Option<Key>, Failure> {
    numbering.reserve_with.as_ref().map(|path| load_record_key(disk, path, &numbering.passphrase, output)).transpose()
}

/// Loads the signing keys given with `--submit-with`, if any.
pub(super) fn load_signing_keys(
    numbering: &NumberingArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<Vec<Key>, Failure> {
    numbering.submit_with.iter().map(|path| load_record_key(disk, path, &numbering.passphrase, output)).collect()
}

/// A draft record that still has to be given a sequence number and written to a file.
pub(crate) struct Proposal<'a> {
    pub(crate) draft: Draft,
    pub(crate) soft: &'a [BrokenRelation],
    /// The signers' names as the user typed them.
    pub(crate) labels: &'a [(KeyId, String)],
    pub(crate) sequence: Option<u64>,
    /// The key that signs the request for a sequence number, if one was given.
    pub(crate) key: Option<&'a Key>,
    /// The keys of all signers, if the record is to be signed and submitted immediately.
    pub(crate) signers: &'a [Key],
    /// Whether `--yes` was given, which skips the confirmation for irreversible records.
    pub(crate) yes: bool,
}
