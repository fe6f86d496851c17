//! A source whose genesis and checkpoint have been verified against the pinned digest.

use super::error::VerifyError;
use super::{EntryIndex, Refutation, Scratch};
use crate::source::{LedgerFiles, Resource, Source, SourceError, is_zero_filled};
use std::sync::OnceLock;
use tamga_ledger::definition::Definition;
use tamga_ledger::history::History;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Code;
use tamga_ledger::note::{UnverifiedCheckpoint, VerifiedCheckpoint};
use tamga_ledger::state::RecordedAct;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::{Trust, TrustError};

/// A source, together with its verified checkpoint and the keys and trust policy that verified it.
pub struct VerifiedSource<'a> {
    /// Access to the source's files.
    pub files: LedgerFiles<'a>,
    /// The organisations' keys and the trust policy, derived from the pinned genesis digest and every governance
    /// decision that the source provides.
    pub trust: Trust,
    /// The governance decisions with their proofs.
    pub history: History,
    /// The genesis entry (entry 0).
    pub genesis: Vec<u8>,
    /// The latest published checkpoint.
    pub checkpoint: VerifiedCheckpoint,
    /// A folder for an audit's large temporary data. If `None`, that data stays in memory.
    pub scratch: Option<Scratch>,
    /// The definition and the legal acts, once a caller has read them. One command may need them for each of thousands
    /// of records.
    pub schedule: OnceLock<(Definition, Vec<RecordedAct>)>,
    /// The bytes of the record that appoints the holders, once a caller has verified its receipt.
    pub holders: OnceLock<Vec<u8>>,
    /// The entries that an earlier audit has read, once a caller has opened its cache. They are not fetched again.
    pub index: OnceLock<EntryIndex>,
}

/// Derives the initial keys and trust policy from entry 0, which must be the pinned genesis record.
///
/// # Errors
/// Returns [`VerifyError::OtherElection`] if the entry is the valid genesis record of another election, and
/// [`VerifyError::Trust`] if it is invalid.
pub fn trust_of(entry: &[u8], pinned: &ElectionId) -> Result<Trust, VerifyError> {
    let error = match Trust::from_entry(entry, pinned) {
        Ok(trust) if trust.election().real != Code::FALSE && tamga_platform::practice::is_clock_shifted() => {
            return Err(VerifyError::Practice);
        }
        Ok(trust) => return Ok(trust),
        Err(error) => error,
    };
    if let TrustError::OtherElection { pinned, found } = error
        && let Ok(other) = Trust::from_entry(entry, &found)
    {
        return Err(VerifyError::other_election(pinned, &other));
    }
    let error = VerifyError::from(error);
    if Refutation::from_error(&error).is_some()
        && is_zero_filled(entry, true, |entry| Trust::from_entry(entry, pinned).is_ok())
    {
        return Err(SourceError::ZeroFilled(Resource::Genesis.to_string()).into());
    }
    Err(error)
}

/// Applies the decisions in the file `history`, which was read from `place`.
///
/// # Errors
/// Returns [`VerifyError`] if the file is damaged or a decision does not verify.
pub fn follow_history(trust: &Trust, history: Option<&[u8]>, place: &str) -> Result<(Trust, History), VerifyError> {
    let decisions = history.map(History::from_bytes).transpose()?.unwrap_or_default();
    let followed = trust.follow(&decisions).map_err(VerifyError::from);
    Ok((followed.map_err(|error| error.unless_zero_filled(history.unwrap_or_default(), place))?, decisions))
}

impl<'a> VerifiedSource<'a> {
    /// Fetches and verifies the source's genesis record, history and checkpoint.
    ///
    /// # Errors
    /// Returns [`VerifyError`] if any of them cannot be read or does not verify.
    pub fn open(source: &'a dyn Source, pinned: &ElectionId) -> Result<Self, VerifyError> {
        let files = LedgerFiles::new(source);
        let note = files.checkpoint()?;
        // The size is still unverified. It is only used to find entry 0 if that has no file of its own.
        let claimed = UnverifiedCheckpoint::from_bytes(&note)?.claimed().size;
        let genesis = files.genesis(Some(claimed))?;
        // Fetch the history after the checkpoint, so that it is at least as new.
        let history = files.history()?;
        let place = files.place(&Resource::History);
        let founded = trust_of(&genesis, pinned).map_err(|error| match error {
            VerifyError::Source(_) => SourceError::ZeroFilled(files.place(&Resource::Genesis)).into(),
            error => error,
        })?;
        let (trust, history) = follow_history(&founded, history.as_deref(), &place)?;
        let checkpoint = trust.verify_checkpoint(&note)?;
        source.recognise(trust.registry());
        Ok(Self {
            files,
            trust,
            history,
            genesis,
            checkpoint,
            scratch: None,
            schedule: OnceLock::new(),
            holders: OnceLock::new(),
            index: OnceLock::new(),
        })
    }

    /// Sets a folder for the audit's temporary files.
    #[must_use]
    pub fn with_scratch(self, scratch: Scratch) -> Self {
        Self { scratch: Some(scratch), ..self }
    }

    /// Returns this source at an earlier point: the archived checkpoint with exactly `size` entries.
    ///
    /// # Errors
    /// Returns [`VerifyError`] if that checkpoint is missing, does not verify or is not a prefix of the latest one.
    pub fn as_of(self, size: TreeSize) -> Result<Self, VerifyError> {
        let earlier = self.trust.verify_checkpoint(&self.files.fetch_archived(size)?)?;
        super::check_extends(&self, &earlier)?;
        Ok(Self { files: self.files.with_latest(self.size()), checkpoint: earlier, ..self })
    }

    /// Returns the number of entries that the checkpoint covers.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.checkpoint.checkpoint().size
    }
}
