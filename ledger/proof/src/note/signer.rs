//! Signing and verification of notes: Ed25519 over the text (type 0x01) and `cosignature/v1` (type 0x04, C2SP
//! tlog-cosignature).

use std::fmt;

use ed25519_dalek::{Signature, SigningKey};

use super::key::{KeyName, KeyRole, VerifierKey, VerifierKeyError};
use super::signed::{NoteSignature, SignedNote};
use crate::sign::{Signer, SignerError};

/// Maximum timestamp in a cosignature (C2SP tlog-cosignature).
const TIME_MAX_S: u64 = i64::MAX as u64;

/// Why a signature does not verify under a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("signature")]
pub enum SignatureError {
    /// The signature line's name or key hash does not match the key.
    #[error("the signature line names another key")]
    OtherKey,
    /// The length is wrong: a log signature has 64 bytes and a cosignature has 72.
    #[error("the signature has {actual} bytes, not {expected}")]
    WrongLength {
        /// The signature length that this kind of key requires, in bytes.
        expected: usize,
        /// The actual length of the signature, in bytes.
        actual: usize,
    },
    /// The cosignature's timestamp is later than C2SP tlog-cosignature allows.
    #[error("the cosignature states time {0} s, above 2^63 - 1")]
    TimeTooLarge(u64),
    /// The verification equation does not hold, or an encoding is not canonical.
    #[error("the signature does not verify under the key")]
    DoesNotVerify,
}

/// An error from cosigning a note.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("cosign")]
pub enum CosignError {
    /// The timestamp is later than C2SP tlog-cosignature allows.
    #[error("time {0} s is above 2^63 - 1, the latest a cosignature may state")]
    TimeTooLarge(u64),
    /// The device that holds the key failed to sign.
    #[error(transparent)]
    Signer(#[from] SignerError),
}

/// Returns the message that a cosigner signs: `cosignature/v1\ntime <s>\n` followed by the note text.
#[must_use]
pub fn cosigned_message(text: &str, time_s: u64) -> String {
    format!("cosignature/v1\ntime {time_s}\n{text}")
}

impl VerifierKey {
    /// Verifies a signature line over `text`, using `verify_strict` (canonical encodings, no small-order points,
    /// cofactorless). For a cosigner key, returns the stated time in Unix seconds.
    ///
    /// # Errors
    /// A [`SignatureError`] if the line names another key, is malformed or does not verify.
    pub fn verify(&self, text: &str, line: &NoteSignature) -> Result<Option<u64>, SignatureError> {
        if !line.claims(self) {
            return Err(SignatureError::OtherKey);
        }
        match self.role() {
            KeyRole::Log => self.verify_bytes(text, line.signature(), 64).map(|()| None),
            KeyRole::Cosigner => self.verify_cosignature(text, line.signature()).map(Some),
        }
    }

    fn verify_cosignature(&self, text: &str, payload: &[u8]) -> Result<u64, SignatureError> {
        let wrong_length = SignatureError::WrongLength { expected: 72, actual: payload.len() };
        let (time, signature) = payload.split_first_chunk::<8>().ok_or(wrong_length)?;
        let time_s = u64::from_be_bytes(*time);
        if time_s > TIME_MAX_S {
            return Err(SignatureError::TimeTooLarge(time_s));
        }
        self.verify_bytes(&cosigned_message(text, time_s), signature, 72)?;
        Ok(time_s)
    }

    fn verify_bytes(&self, message: &str, signature: &[u8], expected: usize) -> Result<(), SignatureError> {
        let wrong_length = SignatureError::WrongLength { expected, actual: signature.len() + expected - 64 };
        let signature = Signature::from_bytes(signature.try_into().map_err(|_| wrong_length)?);
        let verdict = self.key().verify_strict(message.as_bytes(), &signature);
        verdict.map_err(|_| SignatureError::DoesNotVerify)
    }
}

/// A node's key for signing published checkpoints on behalf of the log. `S` holds the secret key.
pub struct LogKey<S = SigningKey> {
    secret: S,
    public: VerifierKey,
}

impl<S: Signer> LogKey<S> {
    /// Creates a key that signs on behalf of the log. The key takes the log's name, `origin`.
    ///
    /// # Errors
    /// [`VerifierKeyError::BadPoint`] if the public key is invalid. This never happens for a properly generated key.
    pub fn new(origin: KeyName, secret: S) -> Result<Self, VerifierKeyError> {
        let public = VerifierKey::new(origin, KeyRole::Log, &secret.public_key().0)?;
        Ok(Self { secret, public })
    }

    /// Returns the public key.
    #[must_use]
    pub const fn verifier_key(&self) -> &VerifierKey {
        &self.public
    }

    /// Returns the signer that holds the secret key, either in memory or in a device.
    #[must_use]
    pub const fn signer(&self) -> &S {
        &self.secret
    }

    /// Signs the note's text.
    ///
    /// # Errors
    /// A [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn try_sign(&self, note: &SignedNote) -> Result<NoteSignature, SignerError> {
        let signature = self.secret.sign_bytes(note.text().as_bytes())?;
        Ok(NoteSignature::new(&self.public, signature.0.to_vec()))
    }
}

impl LogKey {
    /// Signs the note's text.
    #[must_use]
    pub fn sign(&self, note: &SignedNote) -> NoteSignature {
        use ed25519_dalek::Signer as _;
        NoteSignature::new(&self.public, self.secret.sign(note.text().as_bytes()).to_bytes().to_vec())
    }
}

/// A key that cosigns checkpoints. A cosignature is a timestamped statement that the checkpoint is consistent with all
/// checkpoints that the cosigner has seen before. `S` is the signer that holds the secret key.
pub struct CosignerKey<S = SigningKey> {
    secret: S,
    public: VerifierKey,
}

impl<S: Signer> CosignerKey<S> {
    /// Creates a cosigner key with the given name.
    ///
    /// # Errors
    /// [`VerifierKeyError::BadPoint`] if the public key is invalid. This never happens for a properly generated key.
    pub fn new(name: KeyName, secret: S) -> Result<Self, VerifierKeyError> {
        let public = VerifierKey::new(name, KeyRole::Cosigner, &secret.public_key().0)?;
        Ok(Self { secret, public })
    }

    /// Returns the public key.
    #[must_use]
    pub const fn verifier_key(&self) -> &VerifierKey {
        &self.public
    }

    /// Returns the signer that holds the secret key, either in memory or in a device.
    #[must_use]
    pub const fn signer(&self) -> &S {
        &self.secret
    }

    /// Cosigns the note's text with a timestamp in Unix seconds.
    ///
    /// # Errors
    /// A [`CosignError`] if the time exceeds 2⁶³ − 1 or the device that holds the key fails.
    pub fn cosign(&self, note: &SignedNote, time_s: u64) -> Result<NoteSignature, CosignError> {
        if time_s > TIME_MAX_S {
            return Err(CosignError::TimeTooLarge(time_s));
        }
        let signature = self.secret.sign_bytes(cosigned_message(note.text(), time_s).as_bytes())?;
        let payload = [time_s.to_be_bytes().as_slice(), &signature.0].concat();
        Ok(NoteSignature::new(&self.public, payload))
    }
}

impl<S> fmt::Debug for LogKey<S> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "LogKey({})", self.public)
    }
}

impl<S> fmt::Debug for CosignerKey<S> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "CosignerKey({})", self.public)
    }
}
