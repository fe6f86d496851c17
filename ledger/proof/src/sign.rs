//! Ed25519 signatures: the ledger's acceptance rule, and the domain separation that stops one kind of signature from
//! passing as another.
//!
//! The acceptance rule is fixed (FORMAT.md §4). It is RFC 8032 with S < L, where A and R must be canonically encoded
//! and not of small order, using the cofactorless equation S·B = R + k·A. This matches `verify_strict` in
//! ed25519-dalek. Batch verification may be used to confirm this rule, but never replaces it.

mod table;

use crate::codec;
use crate::ids::{PublicKey, Signature};
use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::{HalfWidthScalar, Scalar};
use ed25519_dalek::{Signer as _, SigningKey, Verifier as _, VerifyingKey};
use minicbor::{Decode, Encode};
use sha2::{Digest as _, Sha512};

pub use table::KeyTable;

/// The purpose of a signature, for domain separation. Each domain has its own line of text, which is prepended to the
/// message before signing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Domain {
    /// A record (FORMAT.md §3).
    Record,
    /// A proof of possession for a key that is being registered.
    Possession,
    /// The registry's attestation of one voter at one unit.
    Attestation,
    /// A node's promise about one record.
    Promise,
    /// A node's refusal to admit one submission to the ledger.
    Refusal,
    /// A batch of submissions, signed by the node that proposes it.
    Batch,
    /// A request that asks a node whether a voter has already been admitted.
    Inquiry,
    /// A node's answer to an inquiry about a voter.
    Answer,
    /// A key card. Its signatures prove possession of the keys before the election has been set up.
    Card,
    /// A request to reserve sequence numbers for records that are being drafted.
    Reservation,
    /// The head of a Merkle tree over several of a node's promises.
    PromiseBatch,
    /// A node's statement that it has a document's files on disk.
    FilesStored,
    /// A party's request for an encrypted document.
    DocumentAccess,
}

impl Domain {
    /// Returns the domain separation line that is prepended to a message before signing.
    #[must_use]
    pub const fn line(self) -> &'static [u8] {
        match self {
            Self::Record => b"tamga/record/v1\n",
            Self::Possession => b"tamga/possession/v1\n",
            Self::Attestation => b"tamga/attestation/v1\n",
            Self::Promise => b"tamga/promise/v1\n",
            Self::Refusal => b"tamga/refusal/v1\n",
            Self::Batch => b"tamga/batch/v1\n",
            Self::Inquiry => b"tamga/inquiry/v1\n",
            Self::Answer => b"tamga/answer/v1\n",
            Self::Card => b"tamga/card/v1\n",
            Self::Reservation => b"tamga/reservation/v1\n",
            Self::PromiseBatch => b"tamga/promise-batch/v1\n",
            Self::FilesStored => b"tamga/files-stored/v1\n",
            Self::DocumentAccess => b"tamga/document-access/v1\n",
        }
    }

    fn message(self, bytes: &[u8]) -> Vec<u8> {
        [self.line(), bytes].concat()
    }
}

/// A secret signing key, held either in memory or in a device that never reveals it.
pub trait Signer: Send + Sync + std::fmt::Debug {
    /// Returns the public key.
    fn public_key(&self) -> PublicKey;

    /// Signs exactly these bytes with Ed25519. This may block until the device responds.
    ///
    /// # Errors
    /// [`SignerError`] if the device fails to sign.
    fn sign_bytes(&self, message: &[u8]) -> Result<Signature, SignerError>;

    /// Returns `true` if signing needs no I/O. If it returns `false`, signing may block, and async code must move it to
    /// a blocking thread.
    fn is_instant(&self) -> bool {
        false
    }

    /// Computes the X25519 secret that this key shares with the key `public`, for decrypting courier files. Returns
    /// `None` if the key is in a device that only signs.
    fn agree(&self, _public: &[u8; 32]) -> Option<[u8; 32]> {
        None
    }
}

/// The device that holds a key failed to sign.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("signer")]
#[error("the device that holds the key failed to sign: {0}")]
pub struct SignerError(pub String);

impl Signer for SigningKey {
    fn public_key(&self) -> PublicKey {
        public_key(self)
    }

    fn sign_bytes(&self, message: &[u8]) -> Result<Signature, SignerError> {
        Ok(Signature(self.sign(message).to_bytes()))
    }

    fn is_instant(&self) -> bool {
        true
    }

    fn agree(&self, public: &[u8; 32]) -> Option<[u8; 32]> {
        Some(curve25519_dalek::MontgomeryPoint(*public).mul_clamped(self.to_scalar_bytes()).to_bytes())
    }
}

impl<S: Signer + ?Sized> Signer for std::sync::Arc<S> {
    fn public_key(&self) -> PublicKey {
        (**self).public_key()
    }

    fn sign_bytes(&self, message: &[u8]) -> Result<Signature, SignerError> {
        (**self).sign_bytes(message)
    }

    fn is_instant(&self) -> bool {
        (**self).is_instant()
    }

    fn agree(&self, public: &[u8; 32]) -> Option<[u8; 32]> {
        (**self).agree(public)
    }
}

/// Like [`sign`], but the key may be held in a device.
///
/// # Errors
/// [`SignerError`] if the device fails to sign.
pub fn sign_with(signer: &dyn Signer, domain: Domain, bytes: &[u8]) -> Result<Signature, SignerError> {
    signer.sign_bytes(&domain.message(bytes))
}

/// Signs `bytes` in the given domain.
#[must_use]
pub fn sign(key: &SigningKey, domain: Domain, bytes: &[u8]) -> Signature {
    Signature(key.sign(&domain.message(bytes)).to_bytes())
}

/// A message with one signature. This is the wire format of batches, promises, refusals, inquiries and answers.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct SignedMessage {
    /// The canonically encoded message.
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub message: Vec<u8>,
    /// The signature. It covers the message and the domain separation prefix for the message's type.
    #[n(1)]
    pub signature: Signature,
}

impl SignedMessage {
    /// Signs a message and returns the encoded envelope, ready to send.
    #[must_use]
    pub fn seal(key: &SigningKey, domain: Domain, message: Vec<u8>) -> Vec<u8> {
        let signature = sign(key, domain, &message);
        codec::encode(&Self { message, signature })
    }

    /// Like [`seal`](Self::seal), but the key may be held in a device.
    ///
    /// # Errors
    /// [`SignerError`] if the device fails. An in-memory key never fails.
    pub fn seal_with(signer: &dyn Signer, domain: Domain, message: Vec<u8>) -> Result<Vec<u8>, SignerError> {
        let signature = sign_with(signer, domain, &message)?;
        Ok(codec::encode(&Self { message, signature }))
    }

    /// Returns whether `key` signed the message in this domain.
    #[must_use]
    pub fn is_by(&self, key: &PublicKey, domain: Domain) -> bool {
        verify(key, domain, &self.message, &self.signature)
    }
}

/// Verifies a signature strictly. Returns `false` if the key is not an acceptable point.
#[must_use]
pub fn verify(key: &PublicKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
    VerificationKey::new(key).verify(domain, bytes, signature)
}

/// A public key whose curve point is already decompressed. Decompressing it for every signature would take about a
/// tenth of the verification time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VerificationKey {
    point: Option<VerifyingKey>,
    /// The key's point times 2¹²⁸, if the key was prepared with [`for_many`](Self::for_many).
    shifted: Option<EdwardsPoint>,
    /// Whether the key's curve point is known to have prime order, as every honestly generated key does.
    has_prime_order: bool,
}

impl VerificationKey {
    /// Decompresses a public key. If the key is not [acceptable](is_acceptable), every verification with it fails.
    #[must_use]
    pub fn new(key: &PublicKey) -> Self {
        Self { point: acceptable_point(key), shifted: None, has_prime_order: false }
    }

    /// Prepares the key for faster verification of many signatures. The preparation takes less time than verifying
    /// two signatures.
    #[must_use]
    pub fn for_many(self) -> Self {
        let Some(point) = self.point.map(|key| key.to_edwards()) else { return self };
        let shift = Scalar::from(u128::MAX) + Scalar::ONE;
        let shifted = EdwardsPoint::vartime_double_scalar_mul_basepoint(&shift, &point, &Scalar::ZERO);
        // The group order ℓ is not a scalar, so test whether −(ℓ − 1)·A = A.
        let has_prime_order = expected_nonce(&point, &shifted, &Scalar::ZERO, &-Scalar::ONE) == point;
        Self { shifted: Some(shifted), has_prime_order, ..self }
    }

    /// Returns the decompressed point, or `None` if the key is not canonical, not on the curve or of small order.
    #[must_use]
    pub const fn point(&self) -> Option<&VerifyingKey> {
        self.point.as_ref()
    }

    /// Returns whether the key's curve point is known to have prime order. The order is only checked for keys created
    /// with [`for_many`](Self::for_many).
    #[must_use]
    pub const fn has_prime_order(&self) -> bool {
        self.has_prime_order
    }

    /// Verifies a signature with the same strict rules as [`verify`].
    #[must_use]
    pub fn verify(&self, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        let Some(key) = &self.point else { return false };
        let Some(shifted) = &self.shifted else {
            return is_strictly_valid(key, &domain.message(bytes), &ed25519_dalek::Signature::from_bytes(&signature.0));
        };
        verify_equation(key, domain, bytes, signature, |s, k| expected_nonce(&key.to_edwards(), shifted, s, k))
    }
}

/// Returns an Ed25519 signature's scalar S and its challenge k. The challenge is the hash of the signature's point R,
/// the public key and the signed bytes. Returns `None` if S is not less than the group order.
#[must_use]
pub fn equation(
    key: &VerifyingKey,
    domain: Domain,
    bytes: &[u8],
    signature: &ed25519_dalek::Signature,
) -> Option<(Scalar, Scalar)> {
    let s = Scalar::from_canonical_bytes(*signature.s_bytes()).into_option()?;
    let hash = Sha512::new().chain_update(signature.r_bytes()).chain_update(key.as_bytes());
    let hash = hash.chain_update(domain.line()).chain_update(bytes).finalize();
    Some((s, Scalar::from_bytes_mod_order_wide(&hash.into())))
}

/// Applies the same rule as [`is_strictly_valid`], but lets `nonce` compute S·B − k·A from S and k.
fn verify_equation(
    key: &VerifyingKey,
    domain: Domain,
    bytes: &[u8],
    signature: &Signature,
    nonce: impl FnOnce(&Scalar, &Scalar) -> EdwardsPoint,
) -> bool {
    let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
    let Some((s, k)) = equation(key, domain, bytes, &signature) else { return false };
    !SMALL_ORDER.contains(signature.r_bytes()) && nonce(&s, &k).compress().as_bytes() == signature.r_bytes()
}

/// Returns S·B − k·A, which equals R if the signature is valid. `shifted` must be 2¹²⁸·A. Splitting k into two halves
/// saves half of the doublings.
fn expected_nonce(a: &EdwardsPoint, shifted: &EdwardsPoint, s: &Scalar, k: &Scalar) -> EdwardsPoint {
    let half = |start: usize| {
        let bytes = std::array::from_fn(|index| k.as_bytes()[start + index]);
        HalfWidthScalar::from(u128::from_le_bytes(bytes))
    };
    EdwardsPoint::vartime_triple_scalar_mul_basepoint(&half(0), &-a, &half(16), &-shifted, s)
}

/// A callback that checks a signature: either [`VerificationKey::verify`], or a collector that records signatures for
/// batch verification.
pub type SignatureCheck<'c> = dyn FnMut(&VerificationKey, Domain, &[u8], &Signature) -> bool + 'c;

/// Applies the rule of `verify_strict` to an [acceptable](is_acceptable) key, without decompressing R.
///
/// The library computes S·B - k·A, encodes it and compares the bytes with R. If they are equal, R is the canonical
/// encoding of a curve point. The only other requirement of `verify_strict` is that R must not have small order, and
/// there are just eight such encodings to compare against. Decompressing R only for that test would cost an eighth of
/// each verification.
fn is_strictly_valid(key: &VerifyingKey, message: &[u8], signature: &ed25519_dalek::Signature) -> bool {
    !SMALL_ORDER.contains(signature.r_bytes()) && key.verify(message, signature).is_ok()
}

/// The encodings of the eight points whose order divides eight.
const SMALL_ORDER: [[u8; 32]; 8] = {
    let mut minus_one = [0xff; 32];
    (minus_one[0], minus_one[31]) = (0xec, 0x7f);
    let mut one = [0; 32];
    one[0] = 1;
    [
        one,
        minus_one,
        [0; 32],
        negated([0; 32]),
        ORDER_EIGHT[0],
        negated(ORDER_EIGHT[0]),
        ORDER_EIGHT[1],
        negated(ORDER_EIGHT[1]),
    ]
};

/// The encodings of the two points of order eight whose x coordinate is even. The other two are their negations.
const ORDER_EIGHT: [[u8; 32]; 2] = [
    [
        0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4, 0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5, 0xdf,
        0xac, 0x05, 0xd3, 0xc6, 0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05,
    ],
    [
        0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b, 0x76, 0x0d, 0x10, 0x67, 0x0f, 0x2a, 0x20,
        0x53, 0xfa, 0x2c, 0x39, 0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac, 0x03, 0x7a,
    ],
];

/// Returns the encoding of the point with the same y and the opposite x.
const fn negated(mut point: [u8; 32]) -> [u8; 32] {
    point[31] |= 0x80;
    point
}

/// Returns the public key for a signing key.
#[must_use]
pub fn public_key(key: &SigningKey) -> PublicKey {
    PublicKey(key.verifying_key().to_bytes())
}

/// Returns whether a key may be registered: it must be canonically encoded, on the curve and not of small order.
#[must_use]
pub fn is_acceptable(key: &PublicKey) -> bool {
    acceptable_point(key).is_some()
}

/// Decompresses a key if it is canonical, on the curve and not of small order.
///
/// `ed25519-dalek` accepts two kinds of non-canonical encoding. One has a y coordinate that is not reduced. The other
/// has a negative zero as its x coordinate, but such points have small order.
fn acceptable_point(key: &PublicKey) -> Option<VerifyingKey> {
    VerifyingKey::from_bytes(&key.0).ok().filter(|point| has_reduced_y(&key.0) && !point.is_weak())
}

/// Returns whether the y coordinate in a point's encoding is less than p = 2²⁵⁵ − 19.
fn has_reduced_y([first, middle @ .., last]: &[u8; 32]) -> bool {
    *first < 0xed || middle.iter().any(|byte| *byte != 0xff) || last & 0x7f != 0x7f
}

#[cfg(test)]
mod tests {
    use super::*;
    use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT, EIGHT_TORSION};
    use curve25519_dalek::edwards::CompressedEdwardsY;
    use std::collections::BTreeSet;

    /// Returns a function that verifies a record signature with each method in this module, and asserts that all agree
    /// with `verify_strict`.
    fn cross_checker(key: VerifyingKey) -> impl Fn(&[u8], &ed25519_dalek::Signature) -> bool {
        let plain = VerificationKey::new(&PublicKey(key.to_bytes()));
        let prepared = plain.for_many();
        assert_eq!(prepared.has_prime_order(), key.to_edwards().is_torsion_free());
        let table = KeyTable::new(plain).unwrap();
        move |message, made| {
            let strict = key.verify_strict(&Domain::Record.message(message), made).is_ok();
            let signature = Signature(made.to_bytes());
            assert_eq!(plain.verify(Domain::Record, message, &signature), strict, "{made}");
            assert_eq!(prepared.verify(Domain::Record, message, &signature), strict, "{made}");
            assert_eq!(table.verify(Domain::Record, message, &signature), strict, "{made}");
            strict
        }
    }

    #[test]
    fn all_points_of_small_order_are_known() {
        let known: BTreeSet<[u8; 32]> = SMALL_ORDER.into();
        assert_eq!(known, EIGHT_TORSION.iter().map(|point| point.compress().to_bytes()).collect());
    }

    /// Checks that our verification agrees with `verify_strict` on crafted signatures. The test knows the secret
    /// scalar, so it can choose any R and solve for S.
    #[test]
    fn crafted_signatures_get_the_same_result_as_verify_strict() {
        let secret = Scalar::from_bytes_mod_order([7; 32]);
        let mut loosely = 0;
        let mut strictly = 0;
        for (of_key, of_nonce) in (0..8).flat_map(|key| (0..8).map(move |nonce| (key, nonce))) {
            let key = (ED25519_BASEPOINT_POINT * secret + EIGHT_TORSION[of_key]).compress().to_bytes();
            let key = VerifyingKey::from_bytes(&key).unwrap();
            assert!(is_acceptable(&PublicKey(key.to_bytes())), "of mixed order, not of small order");
            let is_accepted = cross_checker(key);
            for (nonce, message) in (0..32_u8).flat_map(|message| [(Scalar::ZERO, message), (Scalar::ONE, message)]) {
                let point: EdwardsPoint = ED25519_BASEPOINT_POINT * nonce + EIGHT_TORSION[of_nonce];
                let point = point.compress().to_bytes();
                let unfinished = ed25519_dalek::Signature::from_components(point, [0; 32]);
                let (_, challenge) = equation(&key, Domain::Record, &[message], &unfinished).unwrap();
                let made = ed25519_dalek::Signature::from_components(point, (nonce + challenge * secret).to_bytes());
                loosely += u32::from(key.verify(&Domain::Record.message(&[message]), &made).is_ok());
                strictly += u32::from(is_accepted(&[message], &made));
            }
        }
        assert!(strictly > 100 && loosely > strictly + 100, "{strictly} of {loosely}: both rules have to matter");
    }

    #[test]
    fn valid_and_altered_signatures_get_the_same_result_as_verify_strict() {
        let secret = SigningKey::from_bytes(&[9; 32]);
        let is_accepted = cross_checker(secret.verifying_key());
        assert!(VerificationKey::new(&public_key(&secret)).for_many().has_prime_order());
        for ballot in 0..200_u8 {
            let honest = sign(&secret, Domain::Record, &[ballot]);
            assert!(is_accepted(&[ballot], &ed25519_dalek::Signature::from_bytes(&honest.0)));
        }
        let honest = sign(&secret, Domain::Record, b"a ballot").0;
        for bit in 0..512 {
            let mut altered = honest;
            altered[bit / 8] ^= 1 << (bit % 8);
            let altered = ed25519_dalek::Signature::from_bytes(&altered);
            assert!(!is_accepted(b"a ballot", &altered), "bit {bit}");
        }
    }

    /// Covers all non-canonical encodings, and canonical ones that differ from them in one byte.
    #[test]
    fn a_key_is_only_acceptable_if_it_encodes_back_to_itself() {
        let mut accepted = 0;
        for (first, sign) in (0..=u8::MAX).flat_map(|first| [(first, 0), (first, 0x80)]) {
            for (fill, changed) in [(0, 0), (0xff, 0), (0xff, 1), (0xff, 30), (0xff, 31)] {
                let mut key = [fill; 32];
                key[changed] ^= 1;
                key[0] = first;
                key[31] = key[31] & 0x7f | sign;
                let point = CompressedEdwardsY(key).decompress();
                let expected = point.is_some_and(|point| point.compress().0 == key && !point.is_small_order());
                assert_eq!(is_acceptable(&PublicKey(key)), expected, "{key:02x?}");
                accepted += u32::from(expected);
            }
        }
        assert!(accepted > 1_000, "{accepted}");
    }

    #[test]
    fn non_canonical_point_encoding_is_rejected() {
        let key = public_key(&SigningKey::from_bytes(&[7; 32]));
        assert!(is_acceptable(&key));
        // y = 3 is a point of large order; y = p + 3 encodes it a second time.
        let mut once = [0; 32];
        let mut twice = [0xff; 32];
        once[0] = 3;
        (twice[0], twice[31]) = (0xf0, 0x7f);
        assert_eq!(
            VerifyingKey::from_bytes(&once).unwrap().to_edwards(),
            VerifyingKey::from_bytes(&twice).unwrap().to_edwards()
        );
        assert!(is_acceptable(&PublicKey(once)) && !is_acceptable(&PublicKey(twice)));
        assert!(!is_acceptable(&PublicKey([0; 32])), "small order");
    }
}
