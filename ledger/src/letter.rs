//! Letters, in which organisations pass drafts to each other through the nodes (FORMAT.md §10).
//!
//! ```text
//! letter = [ key, at ms, body, signature ]
//! signed = [ "letter", 1, election, key, at ms, BLAKE3(body) ]
//! ```
//!
//! A letter is signed in the domain of [reservations](crate::reservation), which the same keys make for the same
//! drafts. The first element tells the two apart. Nodes do not read the body.

use crate::codec;
use crate::ids::{Digest, ElectionId, PublicKey, Signature};
use crate::sign::{self, Domain, Signer, SignerError};
use minicbor::{Decode, Encode};

/// The maximum size of an encoded letter.
pub const LETTER_BYTES_MAX: usize = 2 << 20;
/// How long after it was signed a letter is passed on.
pub const LETTER_KEPT_MS: u64 = 3 * 24 * 3_600_000;

/// A signed message from one signer to the others.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Letter {
    /// The sender's key.
    #[n(0)]
    pub key: PublicKey,
    /// When the letter was signed, in Unix milliseconds by the sender's clock.
    #[n(1)]
    pub at_ms: u64,
    /// The message.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub body: Vec<u8>,
    #[n(3)]
    signature: Signature,
}

impl Letter {
    /// Signs a letter.
    ///
    /// # Errors
    /// Returns [`SignerError`] if the device that holds the key fails.
    pub fn sign(signer: &dyn Signer, election: &ElectionId, at_ms: u64, body: Vec<u8>) -> Result<Self, SignerError> {
        let key = signer.public_key();
        let signature = sign::sign_with(signer, Domain::Reservation, &signed_message(election, &key, at_ms, &body))?;
        Ok(Self { key, at_ms, body, signature })
    }

    /// Decodes a letter. Returns `None` unless it is within the size limit and its key signed it for `election`. The
    /// caller must check whose key that is.
    #[must_use]
    pub fn from_bytes(bytes: &[u8], election: &ElectionId) -> Option<Self> {
        let letter: Self = codec::decode(bytes, LETTER_BYTES_MAX).ok()?;
        let message = signed_message(election, &letter.key, letter.at_ms, &letter.body);
        sign::verify(&letter.key, Domain::Reservation, &message, &letter.signature).then_some(letter)
    }

    /// Encodes the letter.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }
}

/// Returns the digest under which nodes list an encoded letter.
#[must_use]
pub fn digest_letter(bytes: &[u8]) -> Digest {
    Digest(*blake3::hash(bytes).as_bytes())
}

fn signed_message(election: &ElectionId, key: &PublicKey, at_ms: u64, body: &[u8]) -> Vec<u8> {
    codec::encode(&("letter", 1_u64, election, key, at_ms, digest_letter(body)))
}
