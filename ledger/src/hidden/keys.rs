//! Holders' encryption keys, and Schnorr proofs about their secrets.

use std::fmt;

use curve25519_dalek::ristretto::RistrettoPoint;
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::IsIdentity;
use minicbor::{Decode, Encode};
use tari_bulletproofs_plus::Transcript;
use zeroize::Zeroizing;

use super::group::{append_point, b, combine, decode_point, decode_scalars, derive_rng, draw_challenge};
use super::holders::HolderSet;
use super::{HiddenError, ensure};
use crate::ids::{ElectionId, PublicKey};

const SECRET_CONTEXT: &str = "tamga 2025 holder secret v1";

/// An encoded Diffie-Hellman value: a holder's public key, a cell proof's ephemeral key, or the shared secret derived
/// from the two. It is not necessarily a valid curve point, so it is validated on every use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct EncryptionKey(#[cbor(n(0), with = "minicbor::bytes")] pub [u8; 32]);

/// A Schnorr proof that its author knows a holder's secret key. It is encoded as the challenge followed by the
/// response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct KeyProof(#[cbor(n(0), with = "minicbor::bytes")] pub [u8; 64]);

/// A holder's decryption key. It is never printed, and is zeroed on drop.
pub struct HolderSecret {
    scalar: Zeroizing<Scalar>,
    key: EncryptionKey,
}

impl EncryptionKey {
    pub(super) fn from_point(point: &RistrettoPoint) -> Self {
        Self(point.compress().to_bytes())
    }

    /// Decodes the key into a curve point. Rejects the identity point, because its secret key is known to everyone.
    pub(super) fn decode(&self) -> Option<RistrettoPoint> {
        decode_point(&self.0).filter(|point| !point.is_identity())
    }

    /// Verifies that the holder with the signing key `owner` knows this key's secret. Without this check, a holder
    /// could derive its key from another holder's, and one complaint would then expose the shares of both.
    ///
    /// # Errors
    /// [`HiddenError::KeyProof`] if the key or the proof is invalid.
    pub fn verify_possession(
        &self,
        election: ElectionId,
        owner: &PublicKey,
        proof: &KeyProof,
    ) -> Result<(), HiddenError> {
        let key = self.decode().ok_or(HiddenError::KeyProof)?;
        proof.verify(possession_transcript(election, owner), &[(b().basepoint(), key)])
    }
}

fn possession_transcript(election: ElectionId, owner: &PublicKey) -> Transcript {
    let mut transcript = Transcript::new(b"tamga holder key v1");
    transcript.append_message(b"election", &election.0);
    transcript.append_message(b"owner", &owner.0);
    transcript
}

impl HolderSet {
    pub(super) fn key_test_transcript(&self, holder: u8) -> Transcript {
        let mut transcript = self.start_transcript(b"tamga key test v1");
        transcript.append_u64(b"holder", holder.into());
        transcript
    }

    /// Verifies the result of [`HolderSecret::run_key_test`]. A valid result proves that the holder still had its
    /// secret key after the Holders record was written.
    ///
    /// # Errors
    /// [`HiddenError::NotAHolder`] or [`HiddenError::KeyProof`].
    pub fn verify_key_test(&self, holder: u8, proof: &KeyProof) -> Result<(), HiddenError> {
        proof.verify(self.key_test_transcript(holder), &[(b().basepoint(), self.point(holder)?)])
    }
}

impl KeyProof {
    /// Verifies that one secret `x` gives `image = x·base` for every pair `(base, image)`.
    pub(super) fn verify(
        &self,
        mut transcript: Transcript,
        pairs: &[(RistrettoPoint, RistrettoPoint)],
    ) -> Result<(), HiddenError> {
        let scalars = decode_scalars(&self.0).ok_or(HiddenError::KeyProof)?;
        let &[challenge, response] = scalars.as_slice() else { return Err(HiddenError::KeyProof) };
        for (base, image) in pairs {
            append_point(&mut transcript, b"base", base);
            append_point(&mut transcript, b"image", image);
        }
        for &(base, image) in pairs {
            append_point(&mut transcript, b"R", &combine([(response, base), (-challenge, image)]));
        }
        ensure(draw_challenge(&mut transcript, b"c") == challenge, HiddenError::KeyProof)
    }
}

impl HolderSecret {
    /// Derives the holder's key from 32 random bytes, which a key file stores. Use a new seed for every election.
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        let mut wide = Zeroizing::new([0; 64]);
        blake3::Hasher::new_derive_key(SECRET_CONTEXT).update(seed).finalize_xof().fill(wide.as_mut());
        let scalar = Zeroizing::new(Scalar::from_bytes_mod_order_wide(&wide));
        let key = EncryptionKey::from_point(&(b() * &*scalar));
        Self { scalar, key }
    }

    /// Returns the public key that stations encrypt shares to.
    #[must_use]
    pub const fn encryption_key(&self) -> EncryptionKey {
        self.key
    }

    /// Proves possession of this key, for the holder with the signing key `owner`.
    #[must_use]
    pub fn prove_possession(&self, election: ElectionId, owner: &PublicKey) -> KeyProof {
        self.prove_knowledge(possession_transcript(election, owner), &[b().basepoint()])
    }

    pub(super) fn number_in(&self, holders: &HolderSet) -> Result<u8, HiddenError> {
        holders.number_of(&self.key).ok_or(HiddenError::NotAHolder)
    }

    pub(super) fn multiply(&self, point: &RistrettoPoint) -> RistrettoPoint {
        point * *self.scalar
    }

    /// Creates the proof that [`KeyProof::verify`] checks. The nonce is derived from the secret and the statement.
    pub(super) fn prove_knowledge(&self, mut transcript: Transcript, bases: &[RistrettoPoint]) -> KeyProof {
        for base in bases {
            append_point(&mut transcript, b"base", base);
            append_point(&mut transcript, b"image", &self.multiply(base));
        }
        let nonce = Zeroizing::new(Scalar::random(&mut derive_rng(&transcript, self.scalar.as_bytes())));
        for base in bases {
            append_point(&mut transcript, b"R", &(base * *nonce));
        }
        let challenge = draw_challenge(&mut transcript, b"c");
        let mut proof = [0; 64];
        proof[..32].copy_from_slice(challenge.as_bytes());
        proof[32..].copy_from_slice((*nonce + challenge * *self.scalar).as_bytes());
        KeyProof(proof)
    }
}

impl fmt::Debug for HolderSecret {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "HolderSecret(for {})", hex::encode(self.key.0))
    }
}
