//! Draft records, for signers who are not in the same place. Each signer produces a share, and the shares are then
//! merged.

use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use tamga_ledger::codec;
use tamga_ledger::ids::{Digest, Maybe, PublicKey, RecordId, Signature};
use tamga_ledger::kinds::{Election, OrderedRecount};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record, SIGNERS_MAX, Scope, SignedRecord};
use tamga_ledger::sign::{self, Domain, Signer};
use tamga_ledger::state::{RecordedAct, State, in_force};
use tamga_ledger::submission::{Submission, confidential_digest};

/// One signer's signature over a draft.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// The signer's public key.
    pub key: PublicKey,
    /// The signature over the draft's bytes.
    pub signature: Signature,
}

/// A complete record without signatures.
///
/// Invariant: it is within the record size limit, and its signers are sorted and distinct.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    record: Record,
    bytes: Vec<u8>,
    confidential: Vec<u8>,
}

impl Draft {
    pub(super) fn new(record: Record) -> Result<Self, AuthorError> {
        Self::check(&record)?;
        let bytes = record.to_bytes();
        if bytes.len() > RECORD_BYTES_MAX {
            return Err(AuthorError::TooLong { bytes: bytes.len() });
        }
        Ok(Self { record, bytes, confidential: Vec::new() })
    }

    /// Decodes a draft that someone else wrote. Signers must review its contents before signing.
    ///
    /// # Errors
    /// Returns [`AuthorError::Malformed`] unless `bytes` is exactly one valid record without a confidential body.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, AuthorError> {
        Self::from_parts(bytes, Vec::new())
    }

    /// Decodes a draft, and attaches its confidential body. That body is empty if the record has none.
    pub fn from_parts(bytes: &[u8], confidential: Vec<u8>) -> Result<Self, AuthorError> {
        let malformed = |error: &dyn std::fmt::Display| AuthorError::Malformed(error.to_string());
        let record: Record = codec::decode(bytes, RECORD_BYTES_MAX).map_err(|error| malformed(&error))?;
        // Add dummy signatures, so that the rest of the record is checked exactly as a node would check it.
        let signatures = vec![Signature([0; 64]); record.signers.len()];
        let record = SignedRecord { record: bytes.to_vec(), signatures }.parse().map_err(|error| malformed(&error))?;
        if record.confidential.0 != (!confidential.is_empty()).then(|| confidential_digest(&confidential)) {
            return Err(AuthorError::Malformed("it has a confidential body, which is not in a draft".to_owned()));
        }
        Ok(Self { confidential, ..Self::new(record)? })
    }

    pub(super) fn check(record: &Record) -> Result<(), AuthorError> {
        let signers = &record.signers;
        if signers.is_empty() || signers.len() > SIGNERS_MAX {
            return Err(AuthorError::SignerCount(signers.len()));
        }
        match signers.windows(2).find(|pair| pair[0] == pair[1]) {
            Some(pair) => Err(AuthorError::SignerTwice(pair[0])),
            None => Ok(()),
        }
    }

    /// Attaches a confidential body and records its digest.
    pub(super) fn with_confidential(self, body: Vec<u8>) -> Result<Self, AuthorError> {
        let digest: Digest = confidential_digest(&body);
        let draft = Self::new(Record { confidential: Maybe(Some(digest)), ..self.record })?;
        Ok(Self { confidential: body, ..draft })
    }

    /// Marks the draft as a correction of an earlier record.
    ///
    /// # Errors
    /// Returns [`AuthorError::TooLong`] if the record no longer fits the size limit.
    pub fn superseding(self, earlier: RecordId) -> Result<Self, AuthorError> {
        let draft = Self::new(Record { supersedes: Maybe(Some(earlier)), ..self.record })?;
        Ok(Self { confidential: self.confidential, ..draft })
    }

    /// Names the order that a recount or a transcription obeys, if the election's rules require that. `acts` are the
    /// recorded acts. Any other draft is returned unchanged.
    ///
    /// # Errors
    /// Returns [`AuthorError::TooLong`] if the record no longer fits the size limit.
    pub fn with_recount_order(
        self,
        election: &Election,
        acts: &[RecordedAct],
        now_ms: u64,
    ) -> Result<Self, AuthorError> {
        let Scope::Unit(unit) = self.record.scope else { return Ok(self) };
        let order = in_force(acts, now_ms).into_iter().rfind(|act| act.orders_recount(unit));
        let Some(order) = order.filter(|_| election.names_recount_orders()) else { return Ok(self) };
        let draft = Self::new(OrderedRecount::attach(order.id, self.record))?;
        Ok(Self { confidential: self.confidential, ..draft })
    }

    /// Changes the draft's sequence number.
    ///
    /// # Errors
    /// Returns [`AuthorError::TooLong`] if the record no longer fits the size limit.
    pub fn with_sequence(self, sequence: u64) -> Result<Self, AuthorError> {
        let draft = Self::new(Record { sequence, ..self.record })?;
        Ok(Self { confidential: self.confidential, ..draft })
    }

    /// Adds the claim that a Results seal, a declaration, a succession or an audit plan needs since rules version 6.
    /// Any other draft is returned unchanged. `state` must be the audited state from which the outcome was taken.
    ///
    /// # Errors
    /// Returns [`AuthorError::TooLong`] if the record no longer fits the size limit, and
    /// [`AuthorError::StationListOpen`] if it would seal or declare a result for which stations may be missing.
    pub fn with_claim(self, state: &State, now_ms: u64) -> Result<Self, AuthorError> {
        if state.needs_complete_list(&self.record) {
            return Err(AuthorError::StationListOpen);
        }
        let draft = Self::new(state.with_claim(now_ms, self.record))?;
        Ok(Self { confidential: self.confidential, ..draft })
    }

    /// Sets the record's expiry time: the ledger rejects the record if it would be recorded after `time_ms`.
    ///
    /// # Errors
    /// Returns [`AuthorError::TooLong`] if the record no longer fits the size limit.
    pub fn not_after(self, time_ms: u64) -> Result<Self, AuthorError> {
        let draft = Self::new(Record { not_after_ms: time_ms, ..self.record })?;
        Ok(Self { confidential: self.confidential, ..draft })
    }

    /// Returns the unsigned record.
    #[must_use]
    pub const fn record(&self) -> &Record {
        &self.record
    }

    /// Returns the unsigned record's bytes, which each signer must review and sign.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the confidential body, which is empty if the record has none.
    pub fn confidential(&self) -> &[u8] {
        &self.confidential
    }

    /// Returns the id that the record will have once it is signed.
    #[must_use]
    pub fn id(&self) -> RecordId {
        RecordId::from_record_bytes(&self.bytes)
    }

    /// Signs the draft with one signer's key, and returns that signature.
    ///
    /// # Errors
    /// Returns [`AuthorError::NotASigner`] if the record does not list this key.
    pub fn share(&self, key: &SigningKey) -> Result<Share, AuthorError> {
        self.share_with(key)
    }

    /// Like [`share`](Self::share), but the key may be held in a hardware device.
    ///
    /// # Errors
    /// Returns [`AuthorError::NotASigner`] if the record does not list the key, and [`AuthorError::Signer`] if the
    /// device fails.
    pub fn share_with(&self, signer: &dyn Signer) -> Result<Share, AuthorError> {
        let public = signer.public_key();
        if self.record.signers.binary_search(&public.id()).is_err() {
            return Err(AuthorError::NotASigner(public.id()));
        }
        Ok(Share { key: public, signature: sign::sign_with(signer, Domain::Record, &self.bytes)? })
    }

    /// Verifies all signers' signatures (`shares`) and combines them into a submission.
    ///
    /// # Errors
    /// Returns [`AuthorError::ShareMissing`] if a signer has no share, [`AuthorError::ShareInvalid`] if a share does
    /// not verify, and [`AuthorError::NotASigner`] if a share is from an unlisted key.
    pub fn merge(self, shares: &[Share]) -> Result<Submission, AuthorError> {
        if let Some(other) = shares.iter().find(|share| !self.record.signers.contains(&share.key.id())) {
            return Err(AuthorError::NotASigner(other.key.id()));
        }
        let mut signatures = Vec::with_capacity(self.record.signers.len());
        for id in &self.record.signers {
            let share = shares.iter().find(|share| share.key.id() == *id).ok_or(AuthorError::ShareMissing(*id))?;
            if !sign::verify(&share.key, Domain::Record, &self.bytes, &share.signature) {
                return Err(AuthorError::ShareInvalid(*id));
            }
            signatures.push(share.signature);
        }
        Ok(self.into_submission(signatures))
    }

    /// Signs the draft with all its signers' keys at once.
    ///
    /// # Errors
    /// Returns [`AuthorError::ShareMissing`] if a signer's key is missing, and [`AuthorError::NotASigner`] if a key is
    /// not listed.
    pub fn sign(self, keys: &[&SigningKey]) -> Result<Submission, AuthorError> {
        // Skip verifying shares that were just made, since that costs more than signing.
        let shares: Vec<Share> = keys.iter().map(|key| self.share(key)).collect::<Result<_, _>>()?;
        let mut signatures = Vec::with_capacity(shares.len());
        for id in &self.record.signers {
            let share = shares.iter().find(|share| share.key.id() == *id).ok_or(AuthorError::ShareMissing(*id))?;
            signatures.push(share.signature);
        }
        Ok(self.into_submission(signatures))
    }

    fn into_submission(self, signatures: Vec<Signature>) -> Submission {
        Submission { signed: SignedRecord { record: self.bytes, signatures }, confidential: self.confidential }
    }
}
