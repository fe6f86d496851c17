//! Verification of an untrusted note as a checkpoint.
//!
//! Only [`UnverifiedCheckpoint::verify`] can construct a `VerifiedCheckpoint`. Code that relies on a checkpoint takes
//! that type, so it cannot skip verification.

use super::{Checkpoint, CheckpointError};
use crate::note::{KeyName, NoteError, NoteSignature, SignatureError, SignedNote, VerifierKey};
use crate::policy::{Evaluation, Name, Policy, Witness};
use std::sync::Arc;

/// The reason why a signed note is not a valid checkpoint under a trust policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("checkpoint_verify")]
pub enum CheckpointVerifyError {
    /// The bytes are not a signed note.
    #[error("not a signed note: {0}")]
    Note(#[from] NoteError),
    /// The note's text is not a Tamga checkpoint.
    #[error("not a checkpoint of this ledger: {0}")]
    Text(#[from] CheckpointError),
    /// The checkpoint belongs to a different log.
    #[error("the checkpoint belongs to log {found}, not {expected}")]
    OtherOrigin {
        /// The origin (log name) that the caller expected.
        expected: KeyName,
        /// The log named in the checkpoint.
        found: KeyName,
    },
    /// A signature line names a key in the policy but does not verify. C2SP signed-note requires rejecting the whole
    /// note.
    #[error("the signature of {name}, a key in the policy, is invalid: {error}")]
    BadSignature {
        /// The name of the key whose signature is invalid.
        name: KeyName,
        /// Why the signature is invalid.
        error: SignatureError,
    },
    /// The trust policy lists the log's own signing keys, but none of them signed the checkpoint.
    #[error("no log key of the policy named {origin} signed the checkpoint")]
    NoLogSignature {
        /// The origin (log name) that the caller expected.
        origin: KeyName,
    },
    /// Too few organisations cosigned.
    #[error("the trust policy is not satisfied; cosigned by: {}", format_names(.organisations))]
    NoQuorum {
        /// The organisations that cosigned the checkpoint. They are too few to form a quorum.
        organisations: Vec<Name>,
    },
}

fn format_names(organisations: &[Name]) -> String {
    match organisations {
        [] => "nobody".to_owned(),
        some => some.iter().map(Name::as_str).collect::<Vec<_>>().join(", "),
    }
}

/// A verified cosignature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cosignature {
    /// The cosigner's name in the policy.
    pub cosigner: Name,
    /// The organisation that the cosigner counts towards, or `None` if the quorum does not count this cosigner.
    pub organisation: Option<Name>,
    /// The cosigner's key.
    pub key: VerifierKey,
    /// The signing time by the cosigner's own clock, in Unix seconds. It is not validated here.
    pub time_s: u64,
}

/// The valid signatures on a checkpoint, and whether they satisfy a trust policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CosignatureCheck {
    /// The verified cosignatures, one per key, in the order in which the policy lists the witnesses.
    pub cosignatures: Vec<Cosignature>,
    /// The log keys that signed the checkpoint. Cosigner keys are not included.
    pub logs: Vec<VerifierKey>,
    /// Whether the quorum is reached, and by which organisations.
    pub evaluation: Evaluation,
}

/// A note whose text parses as a checkpoint. Its signatures have not been checked, so nothing in it can be trusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnverifiedCheckpoint {
    note: SignedNote,
    checkpoint: Checkpoint,
}

impl UnverifiedCheckpoint {
    /// Parses a signed note and its checkpoint text.
    ///
    /// # Errors
    /// [`CheckpointVerifyError::Note`] if the note is malformed, or [`CheckpointVerifyError::Text`] if its text is.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CheckpointVerifyError> {
        Self::from_note(SignedNote::from_bytes(bytes)?)
    }

    /// Parses a note's text as a checkpoint.
    ///
    /// # Errors
    /// [`CheckpointVerifyError::Text`] if the text is not a checkpoint.
    pub fn from_note(note: SignedNote) -> Result<Self, CheckpointVerifyError> {
        let checkpoint = note.text().parse()?;
        Ok(Self { note, checkpoint })
    }

    /// Creates the unsigned note for a checkpoint, ready to be cosigned.
    ///
    /// # Errors
    /// [`CheckpointVerifyError::Note`] if the text is not valid in a note. This cannot happen with a validated origin.
    pub fn new_unsigned(checkpoint: Checkpoint) -> Result<Self, CheckpointVerifyError> {
        Ok(Self { note: SignedNote::new_unsigned(checkpoint.to_string())?, checkpoint })
    }

    /// Returns the checkpoint parsed from the note's text. It has not been verified.
    #[must_use]
    pub const fn claimed(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Returns the signed note that contains the checkpoint.
    #[must_use]
    pub const fn note(&self) -> &SignedNote {
        &self.note
    }

    /// Adds a signature. See [`SignedNote::add`].
    ///
    /// # Errors
    /// Returns the same errors as [`SignedNote::add`].
    pub fn add(&mut self, signature: NoteSignature) -> Result<bool, NoteError> {
        self.note.add(signature)
    }

    /// Copies the signatures from another note with the same text. See [`SignedNote::merge`].
    ///
    /// # Errors
    /// Returns the same errors as [`SignedNote::merge`].
    pub fn merge(&mut self, other: &SignedNote) -> Result<(), NoteError> {
        self.note.merge(other)
    }

    /// Removes each signature that claims to be from a key in the policy but fails to verify. Signatures by unknown
    /// keys are kept.
    pub fn drop_bad_signatures(&mut self, policy: &Policy) {
        self.drop_bad_signatures_of(policy, |_| true);
    }

    /// Like [`drop_bad_signatures`](Self::drop_bad_signatures), but removes an invalid signature only if the predicate
    /// returns `true` for every policy key that the signature claims to be from.
    pub(crate) fn drop_bad_signatures_of(&mut self, policy: &Policy, these: impl Fn(&VerifierKey) -> bool) {
        let text = self.note.text().to_owned();
        self.note.retain(|line| {
            let mut named = policy.keys().filter(|key| line.claims(key)).peekable();
            named.peek().is_none() || named.any(|key| !these(key) || key.verify(&text, line).is_ok())
        });
    }

    /// Reports who has signed so far, without requiring a quorum. Use this while collecting cosignatures.
    ///
    /// # Errors
    /// [`CheckpointVerifyError::OtherOrigin`] if the checkpoint is for another log, or
    /// [`CheckpointVerifyError::BadSignature`] if a signature by a policy key is invalid.
    pub fn standing(&self, policy: &Policy, origin: &KeyName) -> Result<CosignatureCheck, CheckpointVerifyError> {
        if self.checkpoint.origin != *origin {
            let expected = origin.clone();
            let found = self.checkpoint.origin.clone();
            return Err(CheckpointVerifyError::OtherOrigin { expected, found });
        }
        let logs: Vec<&VerifierKey> =
            policy.logs().iter().map(|log| &log.key).filter(|key| key.name() == origin).collect();
        let witnesses: Vec<&VerifierKey> = policy.witnesses().iter().map(|witness| &witness.key).collect();
        let outcomes = self.verify_lines(&[logs.as_slice(), witnesses.as_slice()].concat())?;
        let (by_logs, by_witnesses) = outcomes.split_at(logs.len());
        let signed = logs.iter().zip(by_logs).filter(|(_, outcome)| outcome.is_some());
        let logs = signed.map(|(key, _)| (*key).clone()).collect();
        let cosignature = |(witness, outcome): (&Witness, &Option<Option<u64>>)| {
            let time_s = (*outcome)??;
            let organisation = policy.organisation_of(&witness.name).cloned();
            Some(Cosignature { cosigner: witness.name.clone(), organisation, key: witness.key.clone(), time_s })
        };
        let cosignatures: Vec<Cosignature> =
            policy.witnesses().iter().zip(by_witnesses).filter_map(cosignature).collect();
        let evaluation = policy.evaluate(cosignatures.iter().map(|cosignature| &cosignature.key));
        Ok(CosignatureCheck { cosignatures, logs, evaluation })
    }

    /// Verifies the signature lines against `keys`. For each key, returns `None` if it did not sign, `Some(None)` for a
    /// log signature, or the time of its latest cosignature.
    ///
    /// A line can match several keys: a key hash has only 32 bits, so anyone can generate a key with the same name and
    /// hash as another. The line only has to verify under one of them. If it had to verify under all, registering a
    /// colliding key would invalidate every checkpoint that the other key has signed, including published ones.
    fn verify_lines(&self, keys: &[&VerifierKey]) -> Result<Vec<Option<Option<u64>>>, CheckpointVerifyError> {
        let mut outcomes = vec![None; keys.len()];
        for line in self.note.signatures() {
            let mut is_good = false;
            let mut fault = None;
            for (key, outcome) in keys.iter().zip(&mut outcomes).filter(|(key, _)| line.claims(key)) {
                match key.verify(self.note.text(), line) {
                    Ok(time_s) => {
                        is_good = true;
                        *outcome = (*outcome).max(Some(time_s));
                    }
                    Err(error) => fault = Some(error),
                }
            }
            if let Some(error) = fault.filter(|_| !is_good) {
                return Err(CheckpointVerifyError::BadSignature { name: line.name().clone(), error });
            }
        }
        Ok(outcomes)
    }

    /// Verifies the checkpoint, failing closed. This checks the origin, every signature by a policy key, the quorum,
    /// and that one of the listed log keys signed (unless the policy lists none).
    ///
    /// # Errors
    /// A [`CheckpointVerifyError`] for the first check that fails.
    pub fn verify(self, policy: &Policy, origin: &KeyName) -> Result<VerifiedCheckpoint, CheckpointVerifyError> {
        let CosignatureCheck { cosignatures, logs, evaluation } = self.standing(policy, origin)?;
        if logs.is_empty() && policy.names_logs() {
            return Err(CheckpointVerifyError::NoLogSignature { origin: origin.clone() });
        }
        if !evaluation.satisfied {
            return Err(CheckpointVerifyError::NoQuorum { organisations: evaluation.organisations });
        }
        let Self { note, checkpoint } = self;
        let cosignatures = cosignatures.into();
        let organisations = evaluation.organisations.into();
        Ok(VerifiedCheckpoint { note, checkpoint, cosignatures, organisations })
    }
}

/// A checkpoint that satisfied a trust policy. Only [`UnverifiedCheckpoint::verify`] can construct one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedCheckpoint {
    note: SignedNote,
    checkpoint: Checkpoint,
    cosignatures: Arc<[Cosignature]>,
    organisations: Arc<[Name]>,
}

impl VerifiedCheckpoint {
    /// Returns the checkpoint's contents. They are as trustworthy as the policy that they were verified against.
    #[must_use]
    pub const fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Returns the checkpoint as a signed note, with all its signatures.
    #[must_use]
    pub const fn note(&self) -> &SignedNote {
        &self.note
    }

    /// Converts this back into an unverified checkpoint, for example to compare it with another one.
    #[must_use]
    pub fn into_unverified(self) -> UnverifiedCheckpoint {
        UnverifiedCheckpoint { note: self.note, checkpoint: self.checkpoint }
    }

    /// Returns the verified cosignatures, each with its cosigner, organisation and time.
    #[must_use]
    pub fn cosignatures(&self) -> &[Cosignature] {
        &self.cosignatures
    }

    /// The organisations that cosigned.
    #[must_use]
    pub fn organisations(&self) -> &[Name] {
        &self.organisations
    }
}
