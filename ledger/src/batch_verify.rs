//! Batch verification of Ed25519 signatures. For a thousand signatures or more, it takes little more than half the time
//! of individual verification. It follows the same acceptance rule (FORMAT.md §4).
//!
//! If a group of signatures passes, each of them would also pass individually. If the group fails, nothing is known,
//! and each signature is verified individually. A record's result therefore never depends on its neighbours, and nodes
//! that group records differently still judge them identically.
//!
//! # Why a passing group proves each signature
//! Let B be the base point, ℓ its prime order, and k the hash of R, A and the message. The *error* of a signature (R,
//! S) by the key A is S·B − k·A − R. Individual verification accepts a signature if its error is zero, S is below ℓ,
//! and R is the canonical encoding of a point that is not of small order. Batch verification also checks S and the
//! encoding of R for each signature. A must not be of small order either, which is checked when its [`VerificationKey`]
//! is created.
//!
//! 1. *Every R and every A has order ℓ.* A point on this curve can also have a torsion component of order 2, 4 or 8.
//!    That is why other libraries accept signatures in a batch that they reject individually. We sum many random
//!    subsets of the points and require each sum to vanish when multiplied by ℓ. If any point has a torsion component,
//!    at least half of all subsets reveal it. The identity would pass this test, so it is rejected separately.
//! 2. *Every error is therefore zero or has order ℓ.* Each error is multiplied by a random 128-bit factor, and the sum
//!    must be zero. If an error is nonzero, at most one of its 2¹²⁸ possible factors hides it.
//!
//! The randomness is derived from a hash of the whole group ([`RandomnessSource`]). With 128 subsets, a forger would
//! have to try about 2¹²⁸ groups, which is more work than recovering a secret key. A node also mixes in a secret of its
//! own, so that groups can only be tried online against that node. Then 64 subsets are enough: an attacker who sends a
//! million forged signatures per second gets one through in 600,000 years.

use crate::ids::Signature;
use crate::sign::{Domain, VerificationKey, equation};
use blake3::{Hasher, OutputReader};
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{Identity as _, IsIdentity as _, VartimeMultiscalarMul as _};
use hashbrown::HashMap;
use std::iter::once;

/// The source of randomness for batch verification.
#[derive(Clone, Copy)]
pub enum RandomnessSource {
    /// The random values are derived only from the data being verified, so every verifier gets the same values.
    Public,
    /// The randomness for batch verification is derived from the data being verified and from a secret that only this
    /// process knows.
    Secret([u8; 32]),
}

/// The debug output omits the secret. An attacker who knew it could search offline for forged signatures that pass
/// batch verification.
impl std::fmt::Debug for RandomnessSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Public => "Public",
            Self::Secret(_) => "Secret",
        })
    }
}

impl RandomnessSource {
    fn hasher(&self) -> Hasher {
        match self {
            Self::Public => Hasher::new(),
            Self::Secret(key) => Hasher::new_keyed(key),
        }
    }

    /// Returns how many random subset sums the prime-order test checks. A point whose order is not prime passes each
    /// check with a probability of at most one half.
    const fn choices(&self) -> usize {
        match self {
            Self::Public => 128,
            Self::Secret(_) => 64,
        }
    }

    /// Returns the minimum number of signatures worth verifying as a batch. Fewer are faster to verify individually,
    /// because testing one subset costs as much as a whole signature. The `signatures` benchmark measures this.
    pub(crate) const fn group_min(&self) -> usize {
        4 * self.choices()
    }
}

/// A batch verifier: collects signatures and then checks them all at once.
#[derive(Debug)]
pub(crate) struct BatchVerifier {
    randomness: RandomnessSource,
    claims: Vec<PendingSignature>,
    /// Maps each distinct key's encoding to its index in `key_points`.
    keys: HashMap<[u8; 32], usize>,
    key_points: Vec<EdwardsPoint>,
    /// The public keys, as curve points, that are not yet known to have prime order.
    unproven: Vec<EdwardsPoint>,
    /// A running hash of all signatures added so far, from which the verifier's randomness is derived.
    hasher: Hasher,
}

/// A signature waiting to be verified.
#[derive(Debug)]
struct PendingSignature {
    /// The index of the signer's public key in `key_points`.
    key: usize,
    r: CompressedEdwardsY,
    s: Scalar,
    k: Scalar,
}

impl BatchVerifier {
    pub(crate) fn new(randomness: RandomnessSource) -> Self {
        Self {
            randomness,
            claims: Vec::new(),
            keys: HashMap::new(),
            key_points: Vec::new(),
            unproven: Vec::new(),
            hasher: randomness.hasher(),
        }
    }

    /// Adds a signature to the batch. Returns `false` if the signature is clearly invalid. `true` does not mean that it
    /// is valid: only a successful [`verify`](Self::verify) shows that.
    pub(crate) fn add(&mut self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
        let has_prime_order = key.has_prime_order();
        let Some(key) = key.point() else { return false };
        let Some((s, k)) = equation(key, domain, bytes, &signature) else { return false };
        let r = signature.r_bytes();
        let a = key.as_bytes();
        for part in [r, a, s.as_bytes(), k.as_bytes()] {
            self.hasher.update(part);
        }
        let place = *self.keys.entry(*a).or_insert_with(|| {
            let point = key.to_edwards();
            self.unproven.extend((!has_prime_order).then_some(point));
            self.key_points.push(point);
            self.key_points.len() - 1
        });
        self.claims.push(PendingSignature { key: place, r: CompressedEdwardsY(*r), s, k });
        true
    }

    /// Verifies all added signatures at once. Returns `true` only if each would also pass on its own. `false` does not
    /// prove that any particular signature is invalid.
    pub(crate) fn verify(&self) -> bool {
        let nonces: Option<Vec<_>> = self.claims.iter().map(|claim| claim.r.decompress_rfc8032()).collect();
        let Some(nonces) = nonces else { return false };
        // The identity is the only small-order point whose order divides ℓ, so the subset test would miss it.
        let none_is_zero = !nonces.iter().any(EdwardsPoint::is_identity);
        let mut random = self.hasher.finalize_xof();
        none_is_zero
            && have_prime_order(nonces.iter().chain(&self.unproven), self.randomness.choices(), &mut random)
            && self.errors_vanish(&nonces, &mut random)
    }

    fn errors_vanish(&self, nonces: &[EdwardsPoint], random: &mut OutputReader) -> bool {
        let mut of_base = Scalar::ZERO;
        let mut of_keys = vec![Scalar::ZERO; self.key_points.len()];
        let mut factors = Vec::with_capacity(self.claims.len());
        for claim in &self.claims {
            let mut factor = [0; 16];
            random.fill(&mut factor);
            let factor = Scalar::from(u128::from_le_bytes(factor));
            of_base -= factor * claim.s;
            of_keys[claim.key] += factor * claim.k;
            factors.push(factor);
        }
        let sum = EdwardsPoint::vartime_multiscalar_mul(
            once(&of_base).chain(&factors).chain(&of_keys),
            once(&ED25519_BASEPOINT_POINT).chain(nonces).chain(&self.key_points),
        );
        sum.is_identity()
    }
}

/// Tests whether all points belong to the prime-order subgroup, by testing the sums of random subsets of them. If any
/// point is outside the subgroup, each sum detects this with a probability of at least one half.
fn have_prime_order<'p>(
    points: impl Iterator<Item = &'p EdwardsPoint>,
    choices: usize,
    random: &mut OutputReader,
) -> bool {
    let points: Vec<_> = points.collect();
    // A round costs one addition per point and two per bit pattern, so keep the patterns few relative to the points.
    let at_once = points.len().max(1).ilog2().saturating_sub(2).clamp(1, u8::BITS) as usize;
    let mut patterns = vec![0; points.len()];
    // ℓ is not a scalar, so test whether (ℓ − 1)·sum = −sum instead.
    let almost = -Scalar::ONE;
    let vanishes =
        |sum: &EdwardsPoint| EdwardsPoint::vartime_double_scalar_mul_basepoint(&almost, sum, &Scalar::ZERO) == -sum;
    (0..choices).step_by(at_once).all(|made| {
        random.fill(&mut patterns);
        chosen_sums(&points, &patterns, at_once.min(choices - made)).iter().all(vanishes)
    })
}

/// Computes the sums of up to eight subsets of `points`. `patterns` has one byte per point, and bit n of that byte says
/// whether the point belongs to subset n.
fn chosen_sums(points: &[&EdwardsPoint], patterns: &[u8], choices: usize) -> Vec<EdwardsPoint> {
    let add = |sum: &mut Option<EdwardsPoint>, point: &EdwardsPoint| *sum = Some(sum.map_or(*point, |sum| sum + point));
    // Points with the same pattern belong to the same subsets, so sum them only once.
    let mut by_pattern = vec![None; 1 << choices];
    for (point, pattern) in points.iter().zip(patterns) {
        add(&mut by_pattern[usize::from(*pattern) % (1 << choices)], point);
    }
    let mut sums = vec![None; choices];
    for (bit, sum) in sums.iter_mut().enumerate().rev() {
        // The upper half has this bit set. Add it to this sum, and fold it into the lower half for the next bits.
        let (without, with) = by_pattern[..2 << bit].split_at_mut(1 << bit);
        for (without, with) in without.iter_mut().zip(&*with) {
            if let Some(with) = with {
                add(sum, with);
                add(without, with);
            }
        }
    }
    sums.into_iter().map(|sum| sum.unwrap_or_else(EdwardsPoint::identity)).collect()
}

#[cfg(test)]
mod tests;
