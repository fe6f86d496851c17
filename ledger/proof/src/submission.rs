//! Submissions, which authors send to nodes, and the reasons for rejecting one before it is judged.
//!
//! The only submission that a verifier reads is the genesis record. Records of all kinds are authenticated in
//! `tamga_ledger::submission`.

use crate::codec::{self, CodecError};
use crate::entry::{Entry, Payload};
use crate::ids::{Digest, ElectionId};
use crate::record::{CONFIDENTIAL_BYTES_MAX, Kind, Record, RecordError, SIGNED_RECORD_BYTES_MAX, SignedRecord};
use minicbor::{Decode, Encode};

/// Maximum size of a submission of any kind except [`Kind::CellProof`].
pub const SUBMISSION_BYTES_MAX: usize = SIGNED_RECORD_BYTES_MAX + CONFIDENTIAL_BYTES_MAX + 16;
/// Maximum size of a confidential body that holds encrypted shares (class S).
pub const SHARES_BYTES_MAX: usize = 192 * 1024;
/// Maximum size of a submission of [`Kind::CellProof`], and so of any submission.
pub const LARGE_SUBMISSION_BYTES_MAX: usize = SIGNED_RECORD_BYTES_MAX + SHARES_BYTES_MAX + 16;

/// The message that an author sends to a node: a signed record and its confidential body, if it has one.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Submission {
    /// The submitted record with its signatures.
    #[n(0)]
    pub signed: SignedRecord,
    /// The canonically encoded confidential body, or empty if there is none.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub confidential: Vec<u8>,
}

impl Submission {
    /// Creates a submission with no confidential body.
    #[must_use]
    pub const fn public(signed: SignedRecord) -> Self {
        Self { signed, confidential: Vec::new() }
    }

    /// Encodes the submission canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Decodes a submission from canonical bytes.
    ///
    /// # Errors
    /// Returns the same errors as [`codec::decode`]. The size limit is [`bytes_max`](Self::bytes_max).
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
        if bytes.len() > SUBMISSION_BYTES_MAX
            && let Ok(large) = codec::decode::<Self>(bytes, LARGE_SUBMISSION_BYTES_MAX)
            && bytes.len() <= large.bytes_max()
        {
            return Ok(large);
        }
        codec::decode(bytes, SUBMISSION_BYTES_MAX)
    }

    /// Returns the maximum encoded size of a submission of this record's kind.
    #[must_use]
    pub fn bytes_max(&self) -> usize {
        let has_shares = self.signed.parse().is_ok_and(|record| record.is_kind(Kind::CellProof));
        if has_shares { LARGE_SUBMISSION_BYTES_MAX } else { SUBMISSION_BYTES_MAX }
    }
}

/// Computes the digest of a confidential body, as stored in the record header.
#[must_use]
pub fn confidential_digest(body: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new_derive_key("tamga 2025 confidential body v1").update(body).finalize().as_bytes())
}

/// Computes the BLAKE3 hash of submitted bytes (context `tamga 2025 submission v1`). A node's refusal identifies the
/// submission by this hash, because the submission may be too malformed to have a record id.
#[must_use]
pub fn submission_digest(bytes: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new_derive_key("tamga 2025 submission v1").update(bytes).finalize().as_bytes())
}

/// The reason why a node refused a submission. A refused submission never enters the ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("rejection")]
pub enum Rejection {
    /// The submission's outer encoding is not canonical.
    #[error("the submission is not canonical: {0}")]
    Submission(CodecError),
    /// The record is malformed or not authentic.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// The record belongs to another election.
    #[error("the record belongs to election {0}, not to this one")]
    WrongElection(ElectionId),
    /// This software does not support the record's kind.
    #[error("record kind {0} is not supported")]
    UnknownKind(u16),
    /// This software does not support this version of the record's kind.
    #[error("version {version} of record kind {kind} is not supported")]
    UnknownKindVersion {
        /// The record's kind, as a number.
        kind: u16,
        /// The unsupported body version that the record states.
        version: u16,
    },
    /// The public body is not valid for the record's kind.
    #[error("the public body is not canonical for its kind: {0}")]
    Body(CodecError),
    /// The confidential body is not valid for the record's kind.
    #[error("the confidential body is not canonical for its kind: {0}")]
    ConfidentialBody(CodecError),
    /// The confidential body is missing, is unexpected, or does not match the digest in the header.
    #[error("the confidential body is missing, unexpected, or does not match the digest in the header")]
    ConfidentialDigest,
    /// A confidential value appears in the public part of the record.
    #[error(
        "the public part of the record contains a confidential value (voter tag or salt); the record was not stored"
    )]
    SecretInClear,
}

impl Rejection {
    /// Returns whether the submission was refused because a signer's key is unknown. It might succeed once that key is
    /// registered.
    #[must_use]
    pub const fn wants_key(&self) -> bool {
        matches!(self, Self::Record(RecordError::UnknownKey(_)))
    }

    /// Returns a stable, machine-readable name for the rejection.
    #[must_use]
    pub const fn slug(&self) -> &'static str {
        match self {
            Self::Submission(CodecError::TooLong { .. })
            | Self::Record(RecordError::Codec(CodecError::TooLong { .. })) => "too-long",
            Self::Submission(_) | Self::Record(RecordError::Codec(_)) => "not-canonical",
            Self::Record(RecordError::UnknownKey(_)) => "unknown-key",
            Self::Record(RecordError::Signature(_)) => "bad-signature",
            Self::Record(_) => "header-invalid",
            Self::WrongElection(_) => "wrong-election",
            Self::UnknownKind(_) | Self::UnknownKindVersion { .. } => "unknown-kind",
            Self::Body(_) => "body-invalid",
            Self::ConfidentialBody(_) => "confidential-body-invalid",
            Self::ConfidentialDigest => "confidential-digest",
            Self::SecretInClear => "secret-in-clear",
        }
    }
}

/// Parses the record in an entry without verifying it. Returns `None` for a stub or an unparsable record.
#[must_use]
pub fn record_of(entry: &Entry) -> Option<Record> {
    match &entry.payload {
        Payload::Full(signed) => signed.parse().ok(),
        Payload::Stub(_) => None,
    }
}
