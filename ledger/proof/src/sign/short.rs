//! Faster verification of a single signature under the same rule, using half-length scalars for all terms but one.
//!
//! A signature is valid if the error E = S·B − k·A − R is zero, where k is the hash of R, A and the message. We compute
//! c·E instead, for an odd c less than ℓ, the prime order of B. The order of every curve point divides 8ℓ, and c is
//! coprime to 8ℓ, so c·E is zero if and only if E is.
//!
//! There is almost always a short c for which d = c·k modulo ℓ, or −d, is short too. If A has order ℓ, then c·k·A =
//! d·A, so c·E = (c·S)·B − d·A − c·R. The library computes such a sum with half as many doublings.
//!
//! The search for c and d does not have to be trusted, because the relation between them is checked afterwards.

use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::{HalfWidthScalar, Scalar};
use curve25519_dalek::traits::IsIdentity as _;

/// Checks the Ed25519 equation S·B = R + k·A for a public key A of prime order, using half-length scalars. `r` must not
/// encode a point of small order. Returns `None` if no suitable half-length scalars are found for the challenge k.
pub(super) fn holds(a: &EdwardsPoint, k: &Scalar, r: [u8; 32], s: &Scalar) -> Option<bool> {
    let Some(r) = CompressedEdwardsY(r).decompress_rfc8032() else { return Some(false) };
    let ShortMultiple { c, d, is_negative } = ShortMultiple::from_challenge(k)?;
    let factor = Scalar::from(c);
    let expected = if is_negative { -Scalar::from(d) } else { Scalar::from(d) };
    if c % 2 == 0 || factor * k != expected {
        return None;
    }
    let a = if is_negative { *a } else { -a };
    let d = HalfWidthScalar::from(d);
    let c = HalfWidthScalar::from(c);
    Some(EdwardsPoint::vartime_triple_scalar_mul_basepoint(&d, &a, &c, &-r, &(factor * s)).is_identity())
}

/// Two half-size integers c and d such that c·k = ±d modulo the group order ℓ, where k is the signature's challenge and
/// c is odd.
struct ShortMultiple {
    c: u128,
    d: u128,
    is_negative: bool,
}

impl ShortMultiple {
    /// Runs the extended Euclidean algorithm on the group order ℓ and the challenge k, stopping halfway. Each step
    /// yields a remainder d and a coefficient c with d = ±c·k modulo ℓ, and the sign alternates. A remainder times the
    /// next coefficient is at most ℓ, so at the midpoint both have about half as many bits as ℓ.
    fn from_challenge(k: &Scalar) -> Option<Self> {
        let mut order = U256::from(&-Scalar::ONE);
        order.0[0] += 1;
        let mut larger = (order, 0_u128);
        let mut smaller = (U256::from(k), 1_u128);
        let mut is_negative = false;
        while smaller.0.bits() > 127 {
            while larger.0 >= smaller.0 {
                let times = larger.0.take(&smaller.0)?;
                larger.1 = larger.1.wrapping_add(smaller.1.wrapping_mul(u128::from(times)));
            }
            (larger, smaller) = (smaller, larger);
            is_negative = !is_negative;
        }
        if smaller.1 % 2 == 1 {
            return Some(Self { c: smaller.1, d: smaller.0.low(), is_negative });
        }
        // At least one of any two consecutive factors is odd.
        while larger.0.bits() > 128 {
            let times = larger.0.take(&smaller.0)?;
            larger.1 = larger.1.checked_add(smaller.1.checked_mul(u128::from(times))?)?;
        }
        Some(Self { c: larger.1, d: larger.0.low(), is_negative: !is_negative })
    }
}

/// A 256-bit integer, as little-endian 64-bit limbs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct U256([u64; 4]);

impl From<&Scalar> for U256 {
    fn from(scalar: &Scalar) -> Self {
        let bytes = scalar.as_bytes();
        Self(std::array::from_fn(|at| std::array::from_fn(|byte| bytes[8 * at + byte])).map(u64::from_le_bytes))
    }
}

impl PartialOrd for U256 {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.0.iter().rev().cmp(other.0.iter().rev()))
    }
}

impl U256 {
    fn bits(&self) -> u32 {
        let at = self.0.iter().rposition(|part| *part != 0);
        at.map_or(0, |at| 64 * (at as u32 + 1) - self.0[at].leading_zeros())
    }

    fn low(&self) -> u128 {
        u128::from(self.0[0]) | u128::from(self.0[1]) << 64
    }

    /// Returns the 64 bits starting at position `bit`.
    fn window(&self, bit: u32) -> u64 {
        let at = (bit / 64) as usize;
        let bit = bit % 64;
        let next = self.0.get(at + 1).copied().unwrap_or(0);
        ((u128::from(next) << 64 | u128::from(self.0[at])) >> bit) as u64
    }

    /// Performs one partial division step: subtracts a multiple of `smaller` from `self` and returns the multiplier.
    /// The multiplier is at least 1 and at most the true quotient. Returns `None` if `smaller` is too small for this
    /// method to be fast. In practice, that never happens with hash outputs.
    fn take(&mut self, smaller: &Self) -> Option<u64> {
        let top = self.bits().saturating_sub(64);
        let of_smaller = smaller.window(top);
        if of_smaller == 0 {
            return None;
        }
        let times = (self.window(top) / of_smaller.saturating_add(1)).max(1);
        let mut carry = 0;
        for (part, other) in self.0.iter_mut().zip(smaller.0) {
            let due = u128::from(other) * u128::from(times) + carry;
            let (rest, borrowed) = part.overflowing_sub(due as u64);
            (*part, carry) = (rest, (due >> 64) + u128::from(borrowed));
        }
        Some(times)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nearly_every_hash_has_an_odd_short_factor() {
        let mut found = 0;
        let edges = [Scalar::ZERO, Scalar::ONE, -Scalar::ONE, Scalar::from(u128::MAX), -Scalar::from(u128::MAX)];
        for k in edges.into_iter().chain((0..1_000_u64).map(|seed| {
            let hash = blake3::hash(&seed.to_le_bytes());
            Scalar::from_bytes_mod_order(*hash.as_bytes())
        })) {
            let Some(ShortMultiple { c, d, is_negative }) = ShortMultiple::from_challenge(&k) else { continue };
            let product = Scalar::from(c) * k;
            assert_eq!(if is_negative { -product } else { product }, Scalar::from(d), "{k:?}");
            assert_eq!(c % 2, 1, "{k:?}");
            found += 1;
        }
        assert!(found > 900, "{found}");
    }
}
