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
//! Each R, and each A whose order is not known yet, gets a random factor of n bits. For each bit, the points whose
//! factor has that bit set are added up. These n sums of random subsets serve two tests.
//!
//! 1. *Every R and every A has order ℓ.* A point on this curve can also have a torsion component of order 2, 4 or 8.
//!    That is why other libraries accept signatures in a batch that they reject individually. We require each sum to
//!    vanish when multiplied by ℓ. If any point has a torsion component, at least half of all subsets reveal it. The
//!    identity would pass this test, so it is rejected separately.
//! 2. *Every error is therefore zero or has order ℓ.* Each error is multiplied by the factor of its R, and the total
//!    must be zero. If an error is nonzero, at most one of its 2ⁿ possible factors hides it. The sums, weighted by
//!    powers of two, give the nonces' share of that total almost for free.
//!
//! The tests can share their randomness, because the group alone decides which of them has to catch a forgery: the
//! first if any point has a torsion component, and otherwise the second. Either misses it with a probability of 2⁻ⁿ.
//!
//! The randomness is derived from a hash of the whole group ([`RandomnessSource`]). With n = 128, a forger would have
//! to try about 2¹²⁸ groups, which is more work than recovering a secret key. A node also mixes in a secret of its
//! own, so that groups can only be tried online against that node. Then 64 bits are enough: an attacker who sends a
//! million forged signatures per second gets one through in 600,000 years.

use crate::ids::Signature;
use crate::sign::{Domain, VerificationKey, equation};
use blake3::Hasher;
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{Identity as _, IsIdentity as _, VartimeMultiscalarMul as _};
use hashbrown::HashMap;
use rayon::prelude::*;
use std::iter::once;

/// The maximum number of bits whose sums are computed in one round. More buckets would not fit in a core's cache.
const ROUND_BITS_MAX: u32 = 11;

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

    /// Returns the length of the random factors. Each bit halves the chance that a forgery passes.
    const fn bits(&self) -> u32 {
        match self {
            Self::Public => 128,
            Self::Secret(_) => 64,
        }
    }

    /// Returns the minimum number of signatures worth verifying as a batch. Fewer are faster to verify individually,
    /// because testing one subset costs as much as a whole signature. The `signatures` benchmark measures this.
    pub(crate) const fn group_min(&self) -> usize {
        4 * self.bits() as usize
    }
}

/// A batch verifier: collects signatures and then checks them all at once.
#[derive(Debug)]
pub(crate) struct BatchVerifier {
    randomness: RandomnessSource,
    claims: Vec<PendingSignature>,
    /// Maps each distinct key's encoding to its index in `keys`.
    key_indexes: HashMap<[u8; 32], usize>,
    keys: Vec<BatchKey>,
    /// A running hash of all signatures added so far, from which the verifier's randomness is derived.
    hasher: Hasher,
}

/// A public key that has signed something in the batch.
#[derive(Debug)]
struct BatchKey {
    encoding: [u8; 32],
    point: EdwardsPoint,
    /// Whether the point is already known to have prime order.
    has_prime_order: bool,
}

/// The cores on which a batch is verified.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Cores {
    /// Only the calling thread's.
    One,
    /// All cores, through rayon.
    All,
}

impl Cores {
    fn map<T: Sync, U: Send>(self, items: &[T], convert: impl Fn(&T) -> U + Send + Sync) -> Vec<U> {
        match self {
            Self::One => items.iter().map(convert).collect(),
            Self::All => items.par_iter().map(convert).collect(),
        }
    }

    fn join<A: Send, B: Send>(self, first: impl FnOnce() -> A + Send, second: impl FnOnce() -> B + Send) -> (A, B) {
        match self {
            Self::One => (first(), second()),
            Self::All => rayon::join(first, second),
        }
    }
}

/// A signature waiting to be verified.
#[derive(Debug)]
struct PendingSignature {
    /// The index of the signer's public key in `keys`.
    key: usize,
    r: CompressedEdwardsY,
    s: Scalar,
    k: Scalar,
}

impl BatchVerifier {
    pub(crate) fn new(randomness: RandomnessSource) -> Self {
        let hasher = randomness.hasher();
        Self { randomness, claims: Vec::new(), key_indexes: HashMap::new(), keys: Vec::new(), hasher }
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
        let key = self.index_key(BatchKey { encoding: *a, point: key.to_edwards(), has_prime_order });
        self.claims.push(PendingSignature { key, r: CompressedEdwardsY(*r), s, k });
        true
    }

    /// Returns the key's index in `keys`, adding it if it is new.
    fn index_key(&mut self, key: BatchKey) -> usize {
        *self.key_indexes.entry(key.encoding).or_insert_with(|| {
            self.keys.push(key);
            self.keys.len() - 1
        })
    }

    /// Joins batches that were collected separately. One large batch is faster to verify than its parts, because each
    /// key is multiplied only once.
    pub(crate) fn from_parts(randomness: RandomnessSource, parts: Vec<Self>) -> Self {
        let mut whole = Self::new(randomness);
        whole.claims.reserve(parts.iter().map(|part| part.claims.len()).sum());
        for part in parts {
            whole.hasher.update(part.hasher.finalize().as_bytes());
            let indexes: Vec<usize> = part.keys.into_iter().map(|key| whole.index_key(key)).collect();
            let claims = part.claims.into_iter();
            whole.claims.extend(claims.map(|claim| PendingSignature { key: indexes[claim.key], ..claim }));
        }
        whole
    }

    /// Verifies all added signatures at once. Returns `true` only if each would also pass on its own. `false` does not
    /// prove that any particular signature is invalid.
    pub(crate) fn verify(&self, cores: Cores) -> bool {
        // The identity is the only small-order point whose order divides ℓ, so the subset test would miss it.
        let identity = CompressedEdwardsY::identity();
        self.claims.iter().all(|claim| claim.r.as_bytes() != identity.as_bytes())
            && self.combine(cores).is_some_and(|(sums, error)| error.is_identity() && have_prime_order(&sums, cores))
    }

    /// Returns the sums of the random subsets, and the total of the signatures' errors times their factors. Returns
    /// `None` if a nonce is not the canonical encoding of a point.
    fn combine(&self, cores: Cores) -> Option<(Vec<EdwardsPoint>, EdwardsPoint)> {
        let bits = self.randomness.bits();
        let unproven = || self.keys.iter().enumerate().filter(|(_, key)| !key.has_prime_order);
        let mut random = vec![[0; 16]; self.claims.len() + unproven().count()];
        self.hasher.finalize_xof().fill(random.as_flattened_mut());
        let factors: Vec<u128> = random.into_iter().map(|bytes| u128::from_le_bytes(bytes) >> (128 - bits)).collect();

        let sum_subsets = || {
            let nonces = cores.map(&self.claims, |claim| claim.r.decompress_rfc8032());
            let mut points = nonces.into_iter().collect::<Option<Vec<_>>>()?;
            points.extend(unproven().map(|(_, key)| key.point));
            Some(sum_by_bits(&points, &factors, bits, cores))
        };
        let multiply_keys = || {
            let mut of_base = Scalar::ZERO;
            let mut of_keys = vec![Scalar::ZERO; self.keys.len()];
            let mut factors = factors.iter().copied().map(Scalar::from);
            for (claim, factor) in self.claims.iter().zip(&mut factors) {
                of_base -= factor * claim.s;
                of_keys[claim.key] += factor * claim.k;
            }
            // These keys are in the sums only to have their order tested, so they are subtracted again.
            for ((index, _), factor) in unproven().zip(factors) {
                of_keys[index] -= factor;
            }
            EdwardsPoint::vartime_multiscalar_mul(
                once(&of_base).chain(&of_keys),
                once(&ED25519_BASEPOINT_POINT).chain(self.keys.iter().map(|key| &key.point)),
            )
        };
        let (sums, of_keys) = cores.join(sum_subsets, multiply_keys);
        let sums = sums?;
        let of_nonces = sums.iter().rev().fold(EdwardsPoint::identity(), |higher, sum| higher + higher + sum);
        Some((sums, of_nonces + of_keys))
    }
}

/// Returns whether all points belong to the prime-order subgroup.
fn have_prime_order(points: &[EdwardsPoint], cores: Cores) -> bool {
    // ℓ is not a scalar, so test whether (ℓ − 1)·P = −P instead.
    let almost = -Scalar::ONE;
    let vanishes = |point: &EdwardsPoint| {
        EdwardsPoint::vartime_double_scalar_mul_basepoint(&almost, point, &Scalar::ZERO) == -point
    };
    !cores.map(points, vanishes).contains(&false)
}

/// Returns, for each of the lowest `bits` bits, the sum of the points whose factor has that bit set.
fn sum_by_bits(points: &[EdwardsPoint], factors: &[u128], bits: u32, cores: Cores) -> Vec<EdwardsPoint> {
    // A round costs about one addition per point and one per bit pattern.
    let additions = |round_bits: &u32| bits.div_ceil(*round_bits) as usize * (points.len() + (1 << round_bits));
    let round_bits = (1..=ROUND_BITS_MAX).min_by_key(additions).unwrap_or(1);
    let rounds: Vec<u32> = (0..bits).step_by(round_bits as usize).collect();
    cores.map(&rounds, |lowest| sum_round(points, factors, *lowest, round_bits.min(bits - lowest))).concat()
}

/// Computes the sums for `bits` consecutive bits of the factors, starting at bit `lowest`.
fn sum_round(points: &[EdwardsPoint], factors: &[u128], lowest: u32, bits: u32) -> Vec<EdwardsPoint> {
    let add = |sum: &mut Option<EdwardsPoint>, point: &EdwardsPoint| match sum {
        Some(sum) => *sum += point,
        None => *sum = Some(*point),
    };
    // Points with the same pattern belong to the same subsets, so sum them only once.
    let mut by_pattern = vec![None; 1 << bits];
    for (point, factor) in points.iter().zip(factors) {
        add(&mut by_pattern[(factor >> lowest) as usize % (1 << bits)], point);
    }
    let mut sums = vec![None; bits as usize];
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
