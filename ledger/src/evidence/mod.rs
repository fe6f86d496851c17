//! Evidence files, which prove offline that a key signed something that it should not have.
//!
//! A file contains the signed genesis record and everything else needed to verify it, so a court has to trust only the
//! genesis digest. Anything that fails verification proves nothing and is rejected. In particular, a failing
//! consistency proof is not evidence, because anyone can produce one.
//!
//! ```text
//! bytes ─► Evidence (unverified) ─► trust(pinned digest) ─► verify ─► VerifiedEvidence (signers and conclusion)
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `claim` | the kinds of claim and the file format (FORMAT.md §13) |
//! | `holder` | the holder and purpose of each key |
//! | `notes` | two signed checkpoints that contradict each other |
//! | `batches` | two batches for the same position; an item that no honest proposer would sign |
//! | `promises` | broken promises |
//! | `keys` | a reused sequence number, which incriminates nobody; a key used for the wrong purpose |
//! | `verified` | the result of verification |
//!
//! Invariants: no input causes a panic, and every size is checked before memory is allocated. Only the pinned digest is
//! trusted. Each finding names exactly the keys that it incriminates.

mod batches;
mod claim;
mod holder;
mod keys;
mod notes;
mod promises;
mod verified;

use crate::batch::BatchError;
use crate::codec::CodecError;
use crate::entry::{Entry, Payload};
use crate::history::HistoryError;
use crate::ids::ElectionId;
use crate::note::CheckpointVerifyError;
use crate::promise::PromiseError;
use crate::receipt::{Receipt, ReceiptError};
use crate::record::{RecordError, SignedRecord};
use crate::submission::Submission;
use crate::tree::{LeafIndex, ProofError};
use crate::trust::{Trust, TrustError};

pub use self::claim::{Claim, EVIDENCE_BYTES_MAX, Entries, INLINE_BYTES_MAX, Link, RECEIPTS_MAX, WhichTree};
pub use self::holder::{KeyHolder, KeyUse};
pub use self::verified::{
    Consequence, EvidenceKind, ReplacedKey, Statement, StatementContent, VerifiedEvidence, VerifiedSigner,
};

use self::holder::KeyHolders;

/// An unverified claim of misbehaviour, with the data needed to verify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evidence {
    /// The id of the election that the evidence claims to be about.
    pub election: ElectionId,
    /// Canonical bytes of the signed genesis record.
    pub genesis: Vec<u8>,
    /// Receipts for published Governance records and records that register keys, in ledger order. They identify nodes
    /// that were added after genesis, and the holders of registered keys.
    pub receipts: Vec<Vec<u8>>,
    /// The alleged misbehaviour.
    pub claim: Claim,
}

/// A source of ledger entries supplied by the verifier. The entries are trusted only if they hash to the checkpoint.
pub trait LedgerCopy {
    /// Returns a batch of entries starting at leaf `from`, or an empty list at the end of the copy.
    ///
    /// # Errors
    /// A human-readable message if the copy cannot be read.
    fn entries(&mut self, from: u64) -> Result<Vec<Vec<u8>>, String>;
}

/// A placeholder for when no copy of the ledger is available. Every read fails.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoCopy;

impl LedgerCopy for NoCopy {
    fn entries(&mut self, _: u64) -> Result<Vec<Vec<u8>>, String> {
        Err("a copy of the ledger is needed to verify this file: name the folder of one (tamga download)".to_owned())
    }
}

impl Evidence {
    /// Creates evidence with no receipts. `genesis` comes from [`genesis_of_entry`] or from the operator's genesis
    /// file.
    #[must_use]
    pub const fn new(election: ElectionId, genesis: Vec<u8>, claim: Claim) -> Self {
        Self { election, genesis, receipts: Vec::new(), claim }
    }

    /// Derives the election's keys and trust policy from the evidence file's genesis record and receipts. `pinned` is
    /// the trusted genesis digest.
    ///
    /// # Errors
    /// [`EvidenceError::Trust`] if the genesis record is invalid or not the pinned one, or [`EvidenceError::Receipt`]
    /// if a receipt is invalid.
    pub fn trust(&self, pinned: &ElectionId) -> Result<Trust, EvidenceError> {
        let signed: SignedRecord = crate::codec::decode(&self.genesis, crate::record::SIGNED_RECORD_BYTES_MAX)
            .map_err(EvidenceError::Codec)?;
        let mut trust = Trust::from_submission(Submission::public(signed), Some(pinned))?;
        for bytes in &self.receipts {
            let receipt = Receipt::from_bytes(bytes)?;
            match trust.step(&receipt)? {
                Some(next) => trust = next,
                None => drop(receipt.verify(&trust)?),
            }
        }
        Ok(trust)
    }

    /// Verifies the claim. `trust` must come from [`trust`](Self::trust).
    ///
    /// # Errors
    /// An [`EvidenceError`] if the file proves nothing, or if verifying it requires a copy of the ledger.
    pub fn verify(&self, trust: &Trust) -> Result<VerifiedEvidence, EvidenceError> {
        self.verify_with(trust, &mut NoCopy)
    }

    /// Like [`verify`](Self::verify), but with a copy of the ledger for claims that need one.
    ///
    /// # Errors
    /// An [`EvidenceError`] if the file proves nothing or the copy cannot be read.
    pub fn verify_with(&self, trust: &Trust, copy: &mut dyn LedgerCopy) -> Result<VerifiedEvidence, EvidenceError> {
        if self.election != *trust.election_id() {
            return Err(EvidenceError::OtherElection(self.election));
        }
        let holders = KeyHolders::new(trust, &self.receipts)?;
        let mut verified = match &self.claim {
            Claim::Notes { first, second, link } => notes::verify(trust, &holders, first, second, link.as_ref()),
            Claim::Batches { first, second } => batches::verify_two(trust, &holders, first, second),
            Claim::Item { batch, item, keys } => batches::verify_item(trust, &holders, batch, *item, keys),
            Claim::Promise { promise, checkpoint, entries } => {
                promises::verify_broken(trust, &holders, promise, checkpoint, entries, copy)
            }
            Claim::PromisedLeaf { promise, receipt } => promises::verify_leaf(trust, &holders, promise, receipt),
            Claim::Sequence { author, first, second } => {
                keys::verify_sequence(trust, &holders, author, [first, second])
            }
            Claim::Misuse { key, message, signature } => keys::verify_misuse(&holders, key, message, signature),
        }?;
        let replaced = |holder: &KeyHolder| holders.replaced(&holder.key, trust, &self.receipts);
        verified.replaced = verified.consequence.keys().filter_map(replaced).collect();
        Ok(verified)
    }
}

/// Extracts the signed genesis record from entry 0, without verifying it. Returns `None` if the entry is malformed or a
/// stub.
#[must_use]
pub fn genesis_of_entry(entry: &[u8]) -> Option<Vec<u8>> {
    match Entry::from_bytes(entry).ok()?.payload {
        Payload::Full(signed) => Some(signed.to_bytes()),
        Payload::Stub(_) => None,
    }
}

/// The reason why an evidence file proves nothing or cannot be verified.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("evidence")]
pub enum EvidenceError {
    /// The encoding is not canonical.
    #[error("not an evidence file: {0}")]
    Codec(CodecError),
    /// The file has an unknown version or kind, or exceeds a limit.
    #[error("not an evidence file: {0}")]
    Content(&'static str),
    /// The evidence file is for a different election from the one that the verifier expects.
    #[error("the file is about election {0}, which is not the pinned one")]
    OtherElection(ElectionId),
    /// The file's genesis record is invalid or is not the pinned one.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// A governance decision in the file is invalid.
    #[error("a decision in the file is invalid: {0}")]
    History(#[from] HistoryError),
    /// A receipt in the file is invalid.
    #[error("a receipt in the file is invalid: {0}")]
    Receipt(#[from] ReceiptError),
    /// A signed note in the evidence is not a checkpoint of this ledger, or could not be verified.
    #[error("a checkpoint in the file: {0}")]
    Checkpoint(#[from] CheckpointVerifyError),
    /// A checkpoint is not signed by any of the election's keys.
    #[error("no key of this election has signed the {0} checkpoint: it binds nobody")]
    Unsigned(&'static str),
    /// The checkpoints have different sizes, and there is no proof that links them.
    #[error("two checkpoints of different sizes without a consistency proof between them prove nothing")]
    NoLink,
    /// The consistency proof that was supplied to show that two checkpoints contradict each other is invalid. An
    /// invalid proof is not evidence, because anyone can make one up.
    #[error("the consistency proof is invalid, so it proves nothing: {0}")]
    Proof(ProofError),
    /// The two signed statements in the evidence do not contradict each other.
    #[error("no contradiction: {0}")]
    NoContradiction(&'static str),
    /// A batch is malformed or lacks a valid signature.
    #[error("a batch in the file: {0}")]
    Batch(#[from] BatchError),
    /// The batch has no submission at the index that the claim names.
    #[error("the batch has no item {0}")]
    NoItem(u64),
    /// The evidence claims that a submission in a batch fails authentication, but that submission is authentic.
    #[error("the item is authentic: its proposer acted correctly")]
    Authentic,
    /// The evidence file does not contain enough to decide whether the disputed batch item is authentic.
    #[error("the file does not show that the item is not authentic: {0}")]
    Undecided(String),
    /// The promise is malformed or is not validly signed.
    #[error("the promise: {0}")]
    Promise(#[from] PromiseError),
    /// The checkpoint does not show that the promise's deadline has passed.
    #[error(
        "the checkpoint does not show that the deadline has passed: that requires cosignatures from a quorum, \
         including the promising organisation {organisation}, dated after {deadline_ms} ms"
    )]
    NotDue {
        /// The organisation that made the promise.
        organisation: String,
        /// The promise's deadline, in Unix milliseconds.
        deadline_ms: u64,
    },
    /// The promise was kept: the record is in the ledger.
    #[error("the promise was kept: the record is entry {0}")]
    Kept(LeafIndex),
    /// The promise does not state a leaf index or a verdict, so there is nothing to compare with the ledger.
    #[error("the promise has no entry number or verdict")]
    NothingPromised,
    /// The receipt shows that the ledger contains exactly what the node promised.
    #[error("entry {0} of the ledger is what was promised")]
    AsPromised(LeafIndex),
    /// The receipt is for a different leaf than the one promised.
    #[error("the receipt is for entry {found}, but entry {promised} was promised")]
    OtherLeaf {
        /// The leaf index that the receipt proves.
        found: LeafIndex,
        /// The leaf index that the promise states.
        promised: LeafIndex,
    },
    /// The supplied entries do not match the checkpoint.
    #[error("the entries are not the {0} that the checkpoint covers: their roots differ")]
    WrongEntries(u64),
    /// The supplied copy of the ledger has too few entries, or cannot be read.
    #[error("the copy of the ledger: {0}")]
    Copy(String),
    /// A record is malformed.
    #[error("a record in the file: {0}")]
    Record(#[from] RecordError),
    /// The supplied key is not the record's author.
    #[error("the key in the file is not the one that the record names")]
    OtherKey,
    /// A signature in the file is invalid.
    #[error("the signature does not verify: it binds nobody")]
    Signature,
    /// The evidence does not show who owns the key.
    #[error("the file does not show who owns the key")]
    UnknownKey,
    /// The signed message does not start with a prefix that identifies its purpose.
    #[error("the message does not begin with a known purpose")]
    UnknownPurpose,
    /// The evidence alleges that a key was misused, but the key was used for its intended purpose.
    #[error("the key was used for its intended purpose")]
    RightfulUse,
}

impl EvidenceError {
    /// Returns `true` if this error means that the evidence could not be fully checked. `false` means that the evidence
    /// was checked and proves nothing.
    #[must_use]
    pub const fn is_unchecked(&self) -> bool {
        matches!(self, Self::Copy(_) | Self::Undecided(_))
    }
}
