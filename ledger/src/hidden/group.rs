//! Helpers for ristretto255 and Merlin transcripts.

use std::sync::LazyLock;

use curve25519_dalek::ristretto::{CompressedRistretto, RistrettoBasepointTable, RistrettoPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{MultiscalarMul, VartimeMultiscalarMul};
use rand_chacha::ChaCha20Rng;
use rand_core::{CryptoRng, SeedableRng};
use tari_bulletproofs_plus::Transcript;
use zeroize::Zeroizing;

use crate::commitment::{g, h, hash_to_group};

/// The size of an encoded point or scalar, in bytes.
pub(super) const ELEMENT_BYTES: usize = 32;

/// Scalars that are zeroed on drop.
pub(super) type SecretScalars = Zeroizing<Vec<Scalar>>;

static B: LazyLock<RistrettoBasepointTable> = LazyLock::new(|| RistrettoBasepointTable::create(&hash_to_group(b"V")));

/// Returns the generator B, which is the base point for commitments to single counts and for encryption keys.
pub(super) fn b() -> &'static RistrettoBasepointTable {
    &B
}

/// Computes `value·B + blinding·H` in constant time.
pub(super) fn commit_value(value: &Scalar, blinding: &Scalar) -> RistrettoPoint {
    b() * value + h() * blinding
}

/// Computes the vector commitment `Σ valuesᵢ·Gᵢ + blinding·H` in constant time. Callers pass at most 64 values.
pub(super) fn commit_vector(values: &[Scalar], blinding: &Scalar) -> RistrettoPoint {
    let length = values.len().min(g().len());
    RistrettoPoint::multiscalar_mul(&values[..length], &g()[..length]) + h() * blinding
}

/// Computes `Σ scalar·point` in variable time, so the scalars must be public.
pub(super) fn combine(terms: impl IntoIterator<Item = (Scalar, RistrettoPoint)>) -> RistrettoPoint {
    let (scalars, points): (Vec<Scalar>, Vec<RistrettoPoint>) = terms.into_iter().unzip();
    RistrettoPoint::vartime_multiscalar_mul(&scalars, &points)
}

/// Returns `1, base, base², …`.
pub(super) fn powers(base: Scalar) -> impl Iterator<Item = Scalar> {
    std::iter::successors(Some(Scalar::ONE), move |power| Some(power * base))
}

pub(super) fn decode_point(bytes: &[u8; 32]) -> Option<RistrettoPoint> {
    CompressedRistretto(*bytes).decompress()
}

/// Decodes concatenated points. Returns `None` if any is not canonical or bytes are left over.
pub(super) fn decode_points(bytes: &[u8]) -> Option<Vec<RistrettoPoint>> {
    let (encodings, []) = bytes.as_chunks() else { return None };
    encodings.iter().map(decode_point).collect()
}

/// Decodes concatenated scalars. Returns `None` if any is not canonical or bytes are left over.
pub(super) fn decode_scalars(bytes: &[u8]) -> Option<SecretScalars> {
    let (encodings, []) = bytes.as_chunks() else { return None };
    // Growing the vector would leave copies of secrets in freed memory.
    let mut scalars = Zeroizing::new(Vec::with_capacity(encodings.len()));
    for encoding in encodings {
        scalars.push(Scalar::from_canonical_bytes(*encoding).into_option()?);
    }
    Some(scalars)
}

pub(super) fn encode_points(points: impl IntoIterator<Item = RistrettoPoint>) -> Vec<u8> {
    points.into_iter().flat_map(|point| point.compress().to_bytes()).collect()
}

pub(super) fn encode_scalars(scalars: &[Scalar]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(scalars.len() * ELEMENT_BYTES);
    for scalar in scalars {
        bytes.extend_from_slice(scalar.as_bytes());
    }
    bytes
}

/// Converts a vote count to a scalar without branching on its value. A count is only negative in a forged proof.
pub(super) fn count_to_scalar(count: i64) -> Scalar {
    const OFFSET: u64 = 1 << 63;
    Scalar::from(count.cast_unsigned() ^ OFFSET) - Scalar::from(OFFSET)
}

pub(super) fn append_point(transcript: &mut Transcript, label: &'static [u8], point: &RistrettoPoint) {
    transcript.append_message(label, point.compress().as_bytes());
}

pub(super) fn draw_challenge(transcript: &mut Transcript, label: &'static [u8]) -> Scalar {
    let mut wide = [0; 64];
    transcript.challenge_bytes(label, &mut wide);
    Scalar::from_bytes_mod_order_wide(&wide)
}

/// Derives a prover's random number generator from a secret and a transcript. The generator's state is zeroed on drop.
///
/// The transcript must already contain everything that the prover's challenges depend on. Reusing a secret is then
/// safe: the same transcript gives the same proof, and a different transcript gives unrelated nonces. No nonce is ever
/// used with two different challenges.
pub(super) fn derive_rng(transcript: &Transcript, secret: &[u8]) -> impl CryptoRng + use<> {
    // Merlin insists on an external generator. All the entropy is in `secret`, so a constant one will do.
    transcript.build_rng().rekey_with_witness_bytes(b"secret", secret).finalize(&mut ChaCha20Rng::from_seed([0; 32]))
}

pub(super) fn draw_scalars(count: usize, rng: &mut impl CryptoRng) -> SecretScalars {
    Zeroizing::new((0..count).map(|_| Scalar::random(rng)).collect())
}
