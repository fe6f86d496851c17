//! Many signatures checked together in half the time, by the same rule as one by one (FORMAT.md §4).
//!
//! A group that holds proves that each of its signatures would be accepted alone. A group that does not hold proves
//! nothing, and each signature is checked alone. So no record depends on its neighbours: nodes that group records in
//! different ways judge them alike.
//!
//! # Why a group that holds proves each signature
//! B is the base point, ℓ its prime order, and k the hash of R, A and the message. Call S·B − k·A − R the error of a
//! signature (R, S) by the key A. Alone, a signature is accepted if its error is zero, S is below ℓ, and R is the one
//! encoding of a point that is not of small order. S, and how R is encoded, are looked at one by one here too. So is A,
//! which is not of small order either, when its [`VerificationKey`] is made.
//!
//! 1. *Every R and every A has order ℓ.* A point of this curve can have a part of order 2, 4 or 8 besides. This part is
//!    why other libraries accept groups with signatures that they refuse alone. Many random choices of the points are
//!    added up, and each sum has to vanish when it is multiplied by ℓ. If one point had such a part, at least half of all
//!    choices would show it. The point zero would pass, and is refused by itself.
//! 2. *So every error is zero or has order ℓ.* Each is multiplied by a random number of 128 bits, and the sum has to be
//!    zero. If one error were not zero, at most one of its 2¹²⁸ numbers would hide it.
//!
//! What is random here is a hash of the whole group ([`Chance`]). With 128 choices a maker of false signatures would have
//! to try some 2¹²⁸ groups, which is more than it takes to find a secret key. A node hashes a secret of its own too, so
//! that groups can be tried at the node only, and 64 choices are enough: who floods it with a million false signatures a
//! second gets one through in 600,000 years.

use crate::ids::Signature;
use crate::sign::{Domain, VerificationKey, equation};
use blake3::{Hasher, OutputReader};
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{Identity as _, IsIdentity as _, VartimeMultiscalarMul as _};
use hashbrown::HashMap;
use std::iter::once;

/// Where the random numbers of a check come from.
#[derive(Clone, Copy)]
pub enum Chance {
    /// From what is checked alone: the same for all who check it, at any time.
    Public,
    /// Also from random bytes that only this process knows.
    Secret([u8; 32]),
}

/// Without the secret: who knows it can look for false groups elsewhere.
impl std::fmt::Debug for Chance {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Public => "Public",
            Self::Secret(_) => "Secret",
        })
    }
}

impl Chance {
    fn hasher(&self) -> Hasher {
        match self {
            Self::Public => Hasher::new(),
            Self::Secret(key) => Hasher::new_keyed(key),
        }
    }

    /// How many random sums are made to see whether all points have prime order. A point of another order escapes each of
    /// them with a chance of one half at most.
    const fn choices(&self) -> usize {
        match self {
            Self::Public => 128,
            Self::Secret(_) => 64,
        }
    }

    /// Fewer signatures are quicker one by one.
    pub(crate) const fn group_min(&self) -> usize {
        2 * self.choices()
    }
}

/// Signatures that are to be checked together.
#[derive(Debug)]
pub(crate) struct Together {
    chance: Chance,
    claims: Vec<Claim>,
    /// Each key once, by its encoding.
    keys: HashMap<[u8; 32], usize>,
    key_points: Vec<EdwardsPoint>,
    /// Those of them that are not known to have prime order.
    unproven: Vec<EdwardsPoint>,
    /// Of all that is claimed.
    hasher: Hasher,
}

/// That a key has made a signature.
#[derive(Debug)]
struct Claim {
    /// Place of A in `key_points`.
    key: usize,
    r: CompressedEdwardsY,
    s: Scalar,
    k: Scalar,
}

impl Together {
    pub(crate) fn new(chance: Chance) -> Self {
        Self {
            chance,
            claims: Vec::new(),
            keys: HashMap::new(),
            key_points: Vec::new(),
            unproven: Vec::new(),
            hasher: chance.hasher(),
        }
    }

    /// Notes a signature. `false`: it would be refused alone. `true`: it holds if [`hold`](Self::hold) says so.
    pub(crate) fn add(&mut self, key: &VerificationKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
        let has_prime_order = key.has_prime_order();
        let Some(key) = key.point() else { return false };
        let Some((s, k)) = equation(key, domain, bytes, &signature) else { return false };
        let (r, a) = (signature.r_bytes(), key.as_bytes());
        for part in [r, a, s.as_bytes(), k.as_bytes()] {
            self.hasher.update(part);
        }
        let place = *self.keys.entry(*a).or_insert_with(|| {
            let point = key.to_edwards();
            self.unproven.extend((!has_prime_order).then_some(point));
            self.key_points.push(point);
            self.key_points.len() - 1
        });
        self.claims.push(Claim { key: place, r: CompressedEdwardsY(*r), s, k });
        true
    }

    /// Whether every signature that was noted would be accepted alone. `false` says nothing about any of them.
    pub(crate) fn hold(&self) -> bool {
        if self.claims.len() < self.chance.group_min() {
            return false;
        }
        let nonces: Option<Vec<_>> = self.claims.iter().map(|claim| claim.r.decompress_rfc8032()).collect();
        let Some(nonces) = nonces else { return false };
        // Of the points of small order only this one has an order that divides ℓ.
        let none_is_zero = !nonces.iter().any(EdwardsPoint::is_identity);
        let mut random = self.hasher.finalize_xof();
        none_is_zero
            && have_prime_order(nonces.iter().chain(&self.unproven), self.chance.choices(), &mut random)
            && self.errors_vanish(&nonces, &mut random)
    }

    fn errors_vanish(&self, nonces: &[EdwardsPoint], random: &mut OutputReader) -> bool {
        let (mut of_base, mut of_keys) = (Scalar::ZERO, vec![Scalar::ZERO; self.key_points.len()]);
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

/// Whether the order of every point divides ℓ. At least half of all choices of points show one that has another order.
fn have_prime_order<'p>(
    points: impl Iterator<Item = &'p EdwardsPoint>,
    choices: usize,
    random: &mut OutputReader,
) -> bool {
    let points: Vec<_> = points.collect();
    // A round takes an addition for each point, and two for each pattern: few patterns beside the points.
    let at_once = points.len().max(1).ilog2().saturating_sub(2).clamp(1, u8::BITS) as usize;
    let mut patterns = vec![0; points.len()];
    // ℓ − 1 is the largest scalar.
    let almost = -Scalar::ONE;
    let vanishes =
        |sum: &EdwardsPoint| EdwardsPoint::vartime_double_scalar_mul_basepoint(&almost, sum, &Scalar::ZERO) == -sum;
    (0..choices).step_by(at_once).all(|made| {
        random.fill(&mut patterns);
        chosen_sums(&points, &patterns, at_once.min(choices - made)).iter().all(vanishes)
    })
}

/// The sums of up to eight choices: a point is in the n-th if its pattern has the n-th bit.
fn chosen_sums(points: &[&EdwardsPoint], patterns: &[u8], choices: usize) -> Vec<EdwardsPoint> {
    let add = |sum: &mut Option<EdwardsPoint>, point: &EdwardsPoint| *sum = Some(sum.map_or(*point, |sum| sum + point));
    // Points of one pattern are in the same choices, so they are added up once for all of these.
    let mut by_pattern = vec![None; 1 << choices];
    for (point, pattern) in points.iter().zip(patterns) {
        add(&mut by_pattern[usize::from(*pattern) % (1 << choices)], point);
    }
    let mut sums = vec![None; choices];
    for (bit, sum) in sums.iter_mut().enumerate().rev() {
        // The upper half has this bit. For the bits below it, both halves are one.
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
