//! A holder's work under rules version 4: it checks its shares of the hidden cells, and publishes only their sums.
//!
//! ```text
//! audited state ─► wanted ─► fetch ─► receive ─► next_round ─► submit ─► wait for a checkpoint ─► audit again
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `keys` | [`HolderKeys`]: the signing key and the share key, in memory and on disk |
//! | `shares` | decrypts and checks shares, and builds complaints |
//! | `journal` | the sets whose totals are public or were summed here |
//! | `concerns` | [`Concern`]: what the operator must confirm before a release |
//! | `release` | [`Round`]: the next proposals, approvals and sums |
//!
//! Architecture invariants:
//! - The journal is the only I/O. The caller audits, fetches and submits.
//! - Shares exist only in memory. A share leaves it only inside a sum, or in a complaint that the operator confirms.
//! - A set is in the journal before its sum is returned.

mod concerns;
mod journal;
mod keys;
mod release;
mod shares;

pub use concerns::{Concern, list_short_units};
pub use keys::HolderKeys;
pub use release::{Round, TotalStage, TotalStatus};
pub use shares::{ShareFault, WantedProof, read_proofs};

use crate::author::{AuthorError, RecordBuilder};
use journal::HolderJournal;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_keys::{Purpose, SHARE_KEY_FILE};
use tamga_ledger::hidden::{HiddenError, HolderSet, Share};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::Disk;
use zeroize::Zeroizing;

/// The reason a holder cannot continue.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("share_holder")]
pub enum ShareHolderError {
    /// The ledger has no Holders record.
    #[error("the ledger has not named any holders yet")]
    NoHolders,
    /// The Holders record in force does not list this holder's keys.
    #[error("these are not the keys of any holder that the ledger names")]
    NotAHolder,
    /// The ledger names only one of this holder's two keys. The path is that of the other key's file.
    #[error(
        "the key in {0} differs from the one that the ledger names for this holder: restore the file from a backup"
    )]
    KeyDiffers(PathBuf),
    /// The record is not a CellProof that the audited ledger has accepted.
    #[error("record {0} is not an accepted proof of hidden counts")]
    UnknownProof(RecordId),
    /// This holder has found no invalid share in the record, so it cannot complain.
    #[error("this holder has found no invalid share in record {0}")]
    NoFault(RecordId),
    /// The holder's journal of releases cannot be read or written.
    #[error("cannot use the holder's journal {path}: {source}")]
    Journal {
        /// The journal's file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The holder's journal of releases fails authentication, or belongs to another election.
    #[error("the holder's journal {0} is damaged or belongs to another election: restore it from a backup")]
    JournalDamaged(PathBuf),
    /// Another process has locked the holder's journal of releases.
    #[error("another program is using the holder's folder {0}: stop it first")]
    InUse(PathBuf),
    /// A cryptographic operation failed.
    #[error(transparent)]
    Hidden(#[from] HiddenError),
    /// A record could not be built or signed.
    #[error(transparent)]
    Author(#[from] AuthorError),
}

/// One holder, with the shares that it has checked so far.
pub struct Holder {
    keys: HolderKeys,
    journal: HolderJournal,
    /// The valid shares of each CellProof, by constituency.
    shares: BTreeMap<RecordId, BTreeMap<u32, Share>>,
    faults: BTreeMap<RecordId, shares::ComplaintEvidence>,
    /// The warnings that the operator was asked to confirm in this session, each with the operator's answer.
    answers: Vec<(Concern, bool)>,
}

impl std::fmt::Debug for Holder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Holder").field("keys", &self.keys).finish_non_exhaustive()
    }
}

impl Holder {
    /// Loads a holder's journal of releases from `folder`, and locks the journal against other processes.
    ///
    /// # Errors
    /// [`ShareHolderError`] if the ledger does not name these keys, or the journal cannot be used.
    pub fn open(keys: HolderKeys, state: &State, disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, ShareHolderError> {
        // The share key authenticates the journal, so with a damaged key an intact journal would look damaged.
        match find_numbers(&keys, state)? {
            (None, None) => return Err(ShareHolderError::NotAHolder),
            (None, Some(_)) => return Err(ShareHolderError::KeyDiffers(folder.join(Purpose::Record.file()))),
            (by_signing_key, by_share_key) if by_signing_key != by_share_key => {
                return Err(ShareHolderError::KeyDiffers(folder.join(SHARE_KEY_FILE)));
            }
            _ => {}
        }
        let journal = HolderJournal::open(disk, folder, state.election_id(), keys.file_key("journal"))?;
        Ok(Self { keys, journal, shares: BTreeMap::new(), faults: BTreeMap::new(), answers: Vec::new() })
    }

    /// Returns the holder's keys.
    #[must_use]
    pub const fn keys(&self) -> &HolderKeys {
        &self.keys
    }

    /// Returns the holder's number in the Holders record, counted from 1.
    ///
    /// # Errors
    /// [`ShareHolderError::NotAHolder`] unless the record has both of this holder's keys.
    pub fn number(&self, state: &State) -> Result<u8, ShareHolderError> {
        let (by_signing_key, by_share_key) = find_numbers(&self.keys, state)?;
        by_signing_key.filter(|_| by_share_key == by_signing_key).ok_or(ShareHolderError::NotAHolder)
    }

    /// Runs the key test: decrypts and checks a test share, and returns the signed record that reports success. Every
    /// holder must submit this record before the Roll seal.
    ///
    /// # Errors
    /// [`ShareHolderError`] if the test fails or the statement cannot be signed.
    pub fn key_test(&self, builder: &RecordBuilder, state: &State) -> Result<Submission, ShareHolderError> {
        let result = self.keys.secret().run_key_test(&holder_set(state)?, &Zeroizing::new(builder.random()))?;
        let statement = state.holders().ok_or(ShareHolderError::NoHolders)?.key_test_statement(&result);
        self.sign(builder, state, Scope::Election, &statement)
    }

    fn sign<B: Body>(
        &self,
        builder: &RecordBuilder,
        state: &State,
        scope: Scope,
        body: &B,
    ) -> Result<Submission, ShareHolderError> {
        let signer = self.keys.signer();
        let key = signer.public_key();
        builder.resume(key.id(), state.next_number(&key.id()).unwrap_or(1).saturating_sub(1));
        let draft = builder.draft(scope, &[key], body)?;
        let signature = draft.share_with(signer)?;
        Ok(draft.merge(&[signature])?)
    }
}

/// Returns the numbers of the holders for whom the ledger names the signing key and the share key.
fn find_numbers(keys: &HolderKeys, state: &State) -> Result<(Option<u8>, Option<u8>), ShareHolderError> {
    let by_share_key = holder_set(state)?.number_of(&keys.secret().encryption_key());
    Ok((state.holder_number(&keys.signer().public_key().id()), by_share_key))
}

fn holder_set(state: &State) -> Result<HolderSet, ShareHolderError> {
    state.holder_set().ok_or(ShareHolderError::NoHolders)
}
