//! Several records that the same signers read, sign and submit together, such as a protocol with its proofs.
//!
//! A file holds a header line and a CBOR array. Unlike the file of a single draft, it can carry the encrypted shares of
//! a CellProof.

use super::draft::{Draft, Share};
use super::error::AuthorError;
use minicbor::bytes::ByteVec;
use tamga_ledger::ids::KeyId;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;

/// The maximum size of a file of drafts or signed records. This is enough for 128 submissions of the largest size.
pub const SET_BYTES_MAX: usize = 32 << 20;

const DRAFTS_HEADER: &[u8] = b"tamga drafts v1\n";
const SIGNED_HEADER: &[u8] = b"tamga records v1\n";

/// Drafts in the order in which they are to be submitted.
///
/// Invariant: there is at least one, and all have the same election and signers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DraftSet {
    drafts: Vec<Draft>,
}

impl DraftSet {
    /// Creates a set of drafts that are to be signed together.
    ///
    /// # Errors
    /// [`AuthorError::MixedSet`] if there are no drafts, or they differ in their election or signers.
    pub fn new(drafts: Vec<Draft>) -> Result<Self, AuthorError> {
        let first = drafts.first().ok_or(AuthorError::MixedSet)?.record();
        let is_alike =
            |draft: &Draft| draft.record().signers == first.signers && draft.record().election == first.election;
        if drafts.iter().all(is_alike) { Ok(Self { drafts }) } else { Err(AuthorError::MixedSet) }
    }

    /// Decodes a set of drafts that someone else wrote. Returns `None` if `bytes` is some other kind of file.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Result<Self, AuthorError>> {
        let content = bytes.strip_prefix(DRAFTS_HEADER)?;
        let decode = || {
            let parts: Vec<(ByteVec, ByteVec)> = minicbor::decode(content).map_err(malformed)?;
            let drafts =
                parts.into_iter().map(|(record, confidential)| Draft::from_parts(&record, confidential.into()));
            Self::new(drafts.collect::<Result<_, _>>()?)
        };
        Some(decode())
    }

    /// Encodes the set as a file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let part =
            |draft: &Draft| (ByteVec::from(draft.bytes().to_vec()), ByteVec::from(draft.confidential().to_vec()));
        [DRAFTS_HEADER, &tamga_ledger::codec::encode(&self.drafts.iter().map(part).collect::<Vec<_>>())].concat()
    }

    /// Returns the drafts.
    #[must_use]
    pub fn drafts(&self) -> &[Draft] {
        &self.drafts
    }

    /// Returns the keys that must sign.
    #[must_use]
    pub fn signers(&self) -> &[KeyId] {
        self.drafts.first().map_or(&[], |draft| &draft.record().signers)
    }

    /// Signs every draft with one signer's key, and returns the signatures in the drafts' order.
    ///
    /// # Errors
    /// Same as [`Draft::share_with`].
    pub fn sign_with(&self, signer: &dyn Signer) -> Result<Vec<Share>, AuthorError> {
        self.drafts.iter().map(|draft| draft.share_with(signer)).collect()
    }

    /// Verifies and combines the signatures. `signatures` has one result of [`sign_with`](Self::sign_with) for each
    /// signer.
    ///
    /// # Errors
    /// Same as [`Draft::merge`].
    pub fn merge(self, signatures: &[Vec<Share>]) -> Result<SignedSet, AuthorError> {
        let merge = |(index, draft): (usize, Draft)| {
            draft.merge(&signatures.iter().filter_map(|shares| shares.get(index).cloned()).collect::<Vec<_>>())
        };
        Ok(SignedSet { submissions: self.drafts.into_iter().enumerate().map(merge).collect::<Result<_, _>>()? })
    }
}

/// The signed records of a [`DraftSet`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedSet {
    submissions: Vec<Submission>,
}

impl SignedSet {
    /// Decodes a set of signed records without verifying the signatures. Returns `None` if `bytes` is some other kind
    /// of file.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Result<Self, AuthorError>> {
        let content = bytes.strip_prefix(SIGNED_HEADER)?;
        let decode = || {
            let parts: Vec<ByteVec> = minicbor::decode(content).map_err(malformed)?;
            let submissions = parts.iter().map(|bytes| Submission::from_bytes(bytes).map_err(malformed));
            let set = Self { submissions: submissions.collect::<Result<_, _>>()? };
            set.to_drafts().map(|_| set)
        };
        Some(decode())
    }

    /// Encodes the set as a file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let parts: Vec<ByteVec> = self.submissions.iter().map(|submission| submission.to_bytes().into()).collect();
        [SIGNED_HEADER, &tamga_ledger::codec::encode(&parts)].concat()
    }

    /// Returns the records in the order in which they are to be submitted.
    #[must_use]
    pub fn submissions(&self) -> &[Submission] {
        &self.submissions
    }

    /// Returns the records without their signatures.
    ///
    /// # Errors
    /// [`AuthorError::Malformed`] if a record is invalid.
    pub fn to_drafts(&self) -> Result<DraftSet, AuthorError> {
        let draft =
            |submission: &Submission| Draft::from_parts(&submission.signed.record, submission.confidential.clone());
        DraftSet::new(self.submissions.iter().map(draft).collect::<Result<_, _>>()?)
    }
}

fn malformed(error: impl std::fmt::Display) -> AuthorError {
    AuthorError::Malformed(error.to_string())
}
