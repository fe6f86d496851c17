//! The result of verifying evidence: who signed what, and the conclusion. Only the `evidence` module can construct it.

use super::holder::KeyHolder;
use crate::ids::{KeyId, RecordId};
use crate::kinds::RotationReason;
use serde::Serialize;

/// The kind of misbehaviour that was proven.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EvidenceKind {
    /// Two checkpoints have the same size but different roots.
    OtherRoots,
    /// The larger of two checkpoints does not extend the smaller.
    OtherHistory,
    /// Two different batches were signed for the same epoch, term and batch number.
    TwoBatches,
    /// A batch contains an inauthentic item.
    UnauthenticItem,
    /// A node promised to include a record, but the record was still missing from the ledger after the deadline.
    BrokenPromise,
    /// The entry at the leaf index that a node promised differs from what the node promised.
    FalsePromise,
    /// An author used one sequence number for two records. This incriminates nobody, because honest authors do it too.
    NumberTwice,
    /// A key was used for a purpose other than its own.
    KeyMisuse,
}

/// One element of verified evidence: a statement that was signed, or a fact that the verifier computed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Statement {
    /// The content of the statement.
    pub what: StatementContent,
    /// The statement's verified signers. The list is empty if the statement was computed rather than signed.
    pub signers: Vec<VerifiedSigner>,
}

/// A signer whose signature on a statement has been verified.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct VerifiedSigner {
    /// The owner of the key that made the signature.
    #[serde(flatten)]
    pub holder: KeyHolder,
    /// The signing time stated in the signature, in Unix seconds. Only cosignatures have one.
    pub time_s: Option<u64>,
}

/// The content of a statement in verified evidence. Times are in Unix milliseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "is", rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the fields are named as in FORMAT.md")]
pub enum StatementContent {
    /// A checkpoint, which states that the first `size` entries have these roots.
    Checkpoint { size: u64, sha256: String, blake3: String, published: bool },
    /// A proposed batch. `blake3` is the hash of its signed bytes.
    Batch { epoch: u32, term: u64, number: u64, time_ms: u64, items: u64, blake3: String },
    /// A submission in a proposed batch that failed authentication.
    Item { number: u64, code: String, why: String },
    /// A promise that the record is, or will be, in the ledger.
    Promise { record: RecordId, deadline_ms: u64, leaf: Option<u64>, verdict: Option<String> },
    /// The record is not among the first `size` entries.
    Absent { record: RecordId, size: u64 },
    /// The entry that the published ledger holds at leaf index `leaf`.
    Entry { leaf: u64, record: RecordId, verdict: String, time_ms: u64 },
    /// A record, with the sequence number that its author gave it.
    Record { record: RecordId, kind: u16, sequence: u64 },
    /// A signed message, with its purpose and length.
    Message { purpose: String, bytes: u64 },
}

/// The conclusion that the evidence supports.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "follows", rename_all = "kebab-case")]
pub enum Consequence {
    /// Each of these keys is proven to have misbehaved, regardless of what the other keys did. No honest signer would
    /// have signed what it signed.
    Convicts {
        /// The keys that are proven to have misbehaved. The list is empty if the signed statements could also have come
        /// from an honest signer.
        keys: Vec<KeyHolder>,
        /// The organisations at fault. Each one either owns a misbehaving key, or signed both conflicting statements
        /// using different keys.
        organisations: Vec<String>,
    },
    /// The listed keys signed something that contradicts the published ledger. Either the keys' owners or a whole
    /// quorum of organisations must be dishonest.
    AgainstPublished {
        /// The keys that signed the statement that contradicts the published ledger.
        keys: Vec<KeyHolder>,
        /// The organisations that signed the published ledger with one key, and a statement that contradicts it with
        /// another key.
        organisations: Vec<String>,
    },
    /// At least one of two conflicting statements is false, but the evidence does not show which.
    OneOfTwo {
        /// The keys that signed the first of the two conflicting statements.
        first: Vec<KeyHolder>,
        /// The keys that signed the second of the two conflicting statements.
        second: Vec<KeyHolder>,
        /// The organisations that signed both conflicting statements, using a different key for each.
        organisations: Vec<String>,
    },
}

impl Consequence {
    /// Iterates over all the keys that the evidence implicates.
    pub(super) fn keys(&self) -> impl Iterator<Item = &KeyHolder> {
        let (some, others): (&[KeyHolder], &[KeyHolder]) = match self {
            Self::Convicts { keys, .. } | Self::AgainstPublished { keys, .. } => (keys.as_slice(), &[]),
            Self::OneOfTwo { first, second, .. } => (first.as_slice(), second.as_slice()),
        };
        some.iter().chain(others)
    }
}

/// A key that the evidence implicates and that has been replaced.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ReplacedKey {
    /// The id of the replaced key.
    pub key: KeyId,
    /// The leaf index of the governance decision that replaced the key.
    pub leaf: u64,
    /// Why the key was replaced. `None` if the evidence file lacks the governance decision, or if this software version
    /// does not recognise the reason code.
    pub reason: Option<RotationReason>,
}

/// Evidence whose signatures and proofs have all been verified. Only [`super::Evidence::verify`] can construct it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct VerifiedEvidence {
    pub(super) kind: EvidenceKind,
    pub(super) statements: Vec<Statement>,
    pub(super) consequence: Consequence,
    pub(super) confidential: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) replaced: Vec<ReplacedKey>,
}

impl VerifiedEvidence {
    pub(super) const fn new(
        kind: EvidenceKind,
        statements: Vec<Statement>,
        consequence: Consequence,
        confidential: bool,
    ) -> Self {
        Self { kind, statements, consequence, confidential, replaced: Vec::new() }
    }

    /// Returns the kind of misbehaviour.
    #[must_use]
    pub const fn kind(&self) -> EvidenceKind {
        self.kind
    }

    /// Returns what the evidence establishes: the signed statements with their signers, and the facts derived from
    /// those statements.
    #[must_use]
    pub fn statements(&self) -> &[Statement] {
        &self.statements
    }

    /// Returns the conclusion that the evidence supports.
    #[must_use]
    pub const fn consequence(&self) -> &Consequence {
        &self.consequence
    }

    /// Returns the keys that are proven to have misbehaved. Each one signed something that an honest owner would never
    /// sign.
    #[must_use]
    pub fn convicted(&self) -> &[KeyHolder] {
        match &self.consequence {
            Consequence::Convicts { keys, .. } => keys,
            _ => &[],
        }
    }

    /// Returns the keys that the evidence implicates and that have since been replaced. Such a key may have been
    /// compromised.
    #[must_use]
    pub fn replaced(&self) -> &[ReplacedKey] {
        &self.replaced
    }

    /// Returns whether the evidence file contains confidential bodies, either voter data (class V) or holders' shares
    /// (class S). If it does, show the file only to people who are authorised to see that data.
    #[must_use]
    pub const fn is_confidential(&self) -> bool {
        self.confidential
    }
}
