//! Typed builders for every kind of record, so that devices and commissions never handle raw bytes.
//!
//! | module | records |
//! |---|---|
//! | `draft` | [`Draft`]: a record that its signers can sign separately |
//! | `set` | [`DraftSet`]: several records that are signed and submitted together |
//! | `genesis` | Election |
//! | [`ceremony`] | how several organisations build the genesis record and sign it separately |
//! | `definition` | DefinitionPart |
//! | `keys`, `roll` | Key, KeyReplacement, RollChunk, RollAmendment |
//! | `station` | StationPhase, Identification, IdentificationVoid |
//! | `count` | BallotBatch, TotalOpening |
//! | `protocol` | Protocol, whose control relations are checked before signing |
//! | `proofs` | Holders, CellProof |
//! | `embargo` | when a record with counts may be sent |
//! | `governance` | Governance |
//! | `legal` | LegalAct, Case |
//! | `paper_audit` | AuditPlan, AuditSeed, AuditCount |
//! | `releases` | whether a total still waits for its holders |
//! | `seal` | Seal, and the checks for its missing prerequisites |
//! | `time` | parsing and formatting of times for users |
//! | `versions` | which rules versions can still be founded and written |
//!
//! A [`RecordBuilder`] assigns sequence numbers per key. If a key signs in more than one process, or again after a
//! restart, call [`RecordBuilder::resume`] so that its numbers continue where they stopped.

pub mod ceremony;

mod count;
mod definition;
mod delegation;
mod draft;
mod embargo;
mod error;
mod genesis;
mod governance;
mod keys;
mod legal;
mod paper_audit;
mod proofs;
mod protocol;
mod releases;
mod roll;
mod seal;
mod set;
mod station;
mod time;
mod versions;

pub use definition::{DefinitionPlan, PART_CONTENT_BYTES_MAX};
pub use delegation::{is_delegated_key_proven, prove_delegated_key};
pub use draft::{Draft, Share};
pub use embargo::embargo_end_ms;
pub use error::AuthorError;
pub use genesis::{GenesisDraft, GenesisPlan, standby_cosigner_name};
pub use governance::{node_add, node_remove, node_rotate_keys, node_set_role, organisation_keys, policy_text, release};
pub use keys::{Grant, GrantFault, check_grant, kinds_of, place_fits, with_required_kinds};
pub use protocol::{BrokenRelation, check_protocol, lines_of, swapped_lines};
pub(crate) use releases::has_open_seat;
pub use releases::is_release_due;
pub use roll::RollChange;
pub use seal::{
    Lack, admitted_root, archive_seal, lacking, results_seal, roll_seal, voting_seal, voting_seal_of_units,
};
pub use set::{DraftSet, SET_BYTES_MAX, SignedSet};
pub use station::{IdentificationFacts, Mode, balance_phase, box_phase, close_phase, open_phase, phase, replace_phase};
pub use time::{DateError, TimeError, TypedTime, iso_date, time_in_words};
pub use versions::{can_be_founded, check_writable};

use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_ledger::ids::{ElectionId, KeyId, Nonce, PublicKey};
use tamga_ledger::kinds::{Body, Kind};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::sign;
use tamga_ledger::state::nonce_with_seen_size;
use tamga_ledger::submission::Submission;
use tamga_platform::entropy::{Entropy, random_bytes};

/// Builds the records of one election.
///
/// Invariant: no two drafts by the same author have the same sequence number.
#[derive(Debug)]
pub struct RecordBuilder {
    election: ElectionId,
    entropy: Arc<dyn Entropy>,
    /// The last sequence number used by each author.
    sequences: Mutex<BTreeMap<KeyId, u64>>,
    seen_size: Option<u64>,
}

impl RecordBuilder {
    /// Creates a record builder in which no author has used any sequence number yet.
    #[must_use]
    pub fn new(election: ElectionId, entropy: Arc<dyn Entropy>) -> Self {
        Self { election, entropy, sequences: Mutex::default(), seen_size: None }
    }

    /// Has every act, statement and seal state that its drafter had seen `size` entries. A confirmation then answers
    /// no later claim, however long it is held back.
    #[must_use]
    pub fn with_seen_size(self, size: u64) -> Self {
        Self { seen_size: Some(size), ..self }
    }

    /// Returns the election's id.
    #[must_use]
    pub const fn election(&self) -> &ElectionId {
        &self.election
    }

    /// Continues the sequence numbers of `author`'s records after `last_used`. Has no effect if the builder has already
    /// reached a higher number.
    pub fn resume(&self, author: KeyId, last_used: u64) {
        let mut sequences = self.sequences.lock().unwrap_or_else(PoisonError::into_inner);
        let last = sequences.entry(author).or_default();
        *last = (*last).max(last_used);
    }

    /// Returns the author's last sequence number, or 0 if there is none. Save it to [`resume`](Self::resume) later.
    #[must_use]
    pub fn last_used(&self, author: &KeyId) -> u64 {
        self.sequences.lock().unwrap_or_else(PoisonError::into_inner).get(author).copied().unwrap_or(0)
    }

    fn next_sequence(&self, author: KeyId) -> u64 {
        let mut sequences = self.sequences.lock().unwrap_or_else(PoisonError::into_inner);
        let last = sequences.entry(author).or_default();
        *last += 1;
        *last
    }

    pub(crate) fn random<const N: usize>(&self) -> [u8; N] {
        random_bytes(&*self.entropy)
    }

    /// Drafts a record that all of `signers` must sign. The first signer is its author.
    ///
    /// # Errors
    /// [`AuthorError::SignerCount`] if there are no signers or too many, [`AuthorError::SignerTwice`] if one is
    /// repeated, and [`AuthorError::TooLong`] if the record exceeds the size limit.
    pub fn draft<B: Body>(&self, scope: Scope, signers: &[PublicKey], body: &B) -> Result<Draft, AuthorError> {
        let author = signers.first().ok_or(AuthorError::SignerCount(0))?.id();
        let mut ids: Vec<KeyId> = signers.iter().map(PublicKey::id).collect();
        ids.sort_unstable();
        let random = Nonce(self.random());
        let seen_size = self.seen_size.filter(|_| matches!(B::KIND, Kind::LegalAct | Kind::Statement | Kind::Seal));
        let nonce = seen_size.map_or(random, |size| nonce_with_seen_size(random, size));
        let mut record = Record::draft(self.election, scope, &[], 0, nonce, body);
        record.author = ids.iter().position(|id| *id == author).unwrap_or(0) as u32;
        record.signers = ids;
        Draft::check(&record)?;
        record.sequence = self.next_sequence(author);
        Draft::new(record)
    }

    /// Drafts and signs a record in one step, for a caller that holds all the signers' keys.
    ///
    /// # Errors
    /// Same as [`RecordBuilder::draft`].
    pub fn write<B: Body>(&self, scope: Scope, keys: &[&SigningKey], body: &B) -> Result<Submission, AuthorError> {
        self.draft(scope, &public_keys(keys), body)?.sign(keys)
    }
}

/// Returns the public key of each signing key, preserving their order.
pub(crate) fn public_keys(keys: &[&SigningKey]) -> Vec<PublicKey> {
    keys.iter().map(|key| sign::public_key(key)).collect()
}
