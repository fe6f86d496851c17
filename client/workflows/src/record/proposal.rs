//! A new draft, and the keys that were given for numbering and signing it.

use crate::record::signing_options::NumberingOptions;
use crate::support::error::Failure;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::session::Session;
use std::path::PathBuf;
use tamga_author::author::{BrokenRelation, Draft};
use tamga_keys::Key;
use tamga_ledger::ids::KeyId;
use tamga_verify::verify::VerifiedSource;

/// The unlocked keys that were given with `--submit-with` and `--reserve-with`.
pub(super) struct DraftKeys<'a> {
    numbering: &'a NumberingOptions,
    pub(super) signers: Vec<Key>,
    pub(super) reserving: Option<Key>,
}

impl<'a> DraftKeys<'a> {
    pub(super) fn load(
        numbering: &'a NumberingOptions,
        opened: &VerifiedSource<'_>,
        session: &Session,
    ) -> Result<Self, Failure> {
        let mode = ElectionMode::from_trust(&opened.trust);
        let load = |path: &PathBuf| load_record_key(path, mode, &numbering.passphrase, session);
        let signers = numbering.submit_with.iter().map(load).collect::<Result<_, _>>()?;
        Ok(Self { numbering, signers, reserving: numbering.reserve_with.as_ref().map(load).transpose()? })
    }

    /// Returns the key that signs the request for a sequence number, if one was given.
    pub(super) fn key(&self) -> Option<&Key> {
        self.reserving.as_ref().or(self.signers.first())
    }

    pub(super) fn propose(&self, draft: Draft) -> Proposal<'_> {
        let NumberingOptions { sequence, yes, .. } = *self.numbering;
        Proposal { draft, soft: &[], labels: &[], sequence, key: self.key(), signers: &self.signers, yes }
    }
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
