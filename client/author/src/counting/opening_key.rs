//! The decryption key that is derived from a `record.key`, so that its owner keeps one file and one passphrase while
//! each public key still has a single purpose.
//!
//! A station encrypts its seed to its device's key. Under rules versions 1 to 3, units encrypted their parts to the
//! keys of three holders.

use super::hpke;
use ed25519_dalek::SigningKey;
use std::fmt;
use tamga_ledger::ids::Digest;
use tamga_platform::entropy::Entropy;
use zeroize::Zeroizing;

/// The HPKE `info` string. All file types can share it, because each file's type is already part of its associated
/// data.
const INFO: &[u8] = b"tamga/holders/v1";

/// The reason data cannot be encrypted to an opening key, or decrypted with one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("holder")]
pub enum HolderError {
    /// The file is not of the expected type, or its content is invalid.
    #[error("{0}")]
    Malformed(&'static str),
    /// Decryption failed: the key is wrong or the data was altered.
    #[error("this key cannot decrypt it")]
    NotOpened,
    /// The key does not belong to any of the holders.
    #[error("this key does not belong to any of the holders: {0}")]
    Stranger(String),
    /// The same holder appears twice.
    #[error("{0} is named twice; two different holders are needed")]
    Twice(String),
}

/// A holder's decryption key. It is zeroed when dropped.
pub struct OpeningKey {
    secret: Zeroizing<[u8; 32]>,
    public: Digest,
}

impl OpeningKey {
    /// Derives a holder's decryption key from its record-signing key.
    #[must_use]
    pub fn from_record_key(record: &SigningKey) -> Self {
        Self::new(Zeroizing::new(blake3::derive_key("tamga 2026-12 a holder's opening key", record.as_bytes())))
    }

    pub(super) fn new(secret: Zeroizing<[u8; 32]>) -> Self {
        Self { public: Digest(hpke::public_of(&secret)), secret }
    }

    /// Returns the public key.
    #[must_use]
    pub const fn public(&self) -> &Digest {
        &self.public
    }

    /// Decrypts data that was encrypted to this key. `associated_data` must match the value used for encryption.
    ///
    /// # Errors
    /// [`HolderError::NotOpened`] if the key or `associated_data` is wrong, or the data was altered.
    pub fn decrypt(&self, sealed: &[u8], associated_data: &[u8]) -> Result<Zeroizing<Vec<u8>>, HolderError> {
        hpke::decrypt(&self.secret, INFO, associated_data, sealed).ok_or(HolderError::NotOpened)
    }
}

impl fmt::Debug for OpeningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OpeningKey({}, secret)", self.public)
    }
}

/// Encrypts data to a holder's public key. `associated_data` is not encrypted, and must match when decrypting.
pub fn encrypt_to(
    to: &Digest,
    plain: &[u8],
    associated_data: &[u8],
    entropy: &dyn Entropy,
) -> Result<Vec<u8>, HolderError> {
    let sealed = hpke::encrypt(&to.0, INFO, associated_data, plain, entropy);
    sealed.ok_or(HolderError::Malformed("nothing can be encrypted to one of these opening keys"))
}
