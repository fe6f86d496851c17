//! Verifies one key's signatures with precomputed multiples of the key and of the base point.
//!
//! With both tables, S·B − k·A takes at most 64 additions and no doublings. The library's own tables are about half as
//! fast, because they hide the scalars from timing attacks. A verifier has no secrets to hide.
//!
//! Only the registry's few keys get a table, because they make half of all signatures. Tables for a country's devices
//! would take 1.6 GiB.

use super::{Domain, VerificationKey, verify_equation};
use crate::ids::Signature;
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity as _;
use std::sync::LazyLock;

/// The number of multiples for each byte of a scalar. Digits are signed, so half of a byte's range is enough.
const ROW_POINTS: usize = 128;
const SCALAR_BYTES: usize = 32;

static BASE_MULTIPLES: LazyLock<Multiples> = LazyLock::new(|| Multiples::new(ED25519_BASEPOINT_POINT));

/// A public key with a table that halves the time to verify its signatures. The table takes 640 KiB, and building it
/// costs as much as about thirty signatures.
pub struct KeyTable {
    key: VerificationKey,
    multiples: Multiples,
}

impl std::fmt::Debug for KeyTable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("KeyTable").field("key", &self.key).finish_non_exhaustive()
    }
}

impl KeyTable {
    /// Builds the table. Returns `None` if the key is not [acceptable](super::is_acceptable).
    #[must_use]
    pub fn new(key: VerificationKey) -> Option<Self> {
        Some(Self { multiples: Multiples::new(key.point()?.to_edwards()), key })
    }

    /// Returns whether this is the table of `key`.
    #[must_use]
    pub fn is_for(&self, key: &VerificationKey) -> bool {
        self.key.point() == key.point()
    }

    /// Returns the same result as [`VerificationKey::verify`].
    #[must_use]
    pub fn verify(&self, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
        let nonce = |s: &Scalar, k: &Scalar| BASE_MULTIPLES.multiply(s) - self.multiples.multiply(k);
        self.key.point().is_some_and(|key| verify_equation(key, domain, bytes, signature, nonce))
    }
}

/// Multiples of a point P. Row i holds d·256ⁱ·P for each d from 1 to 128.
struct Multiples(Vec<EdwardsPoint>);

impl Multiples {
    fn new(point: EdwardsPoint) -> Self {
        let mut points = Vec::with_capacity(SCALAR_BYTES * ROW_POINTS);
        let mut unit = point;
        for _ in 0..SCALAR_BYTES {
            let mut multiple = EdwardsPoint::identity();
            for _ in 0..ROW_POINTS {
                multiple += unit;
                points.push(multiple);
            }
            unit = multiple + multiple;
        }
        Self(points)
    }

    /// Multiplies the point by `scalar`, in variable time.
    fn multiply(&self, scalar: &Scalar) -> EdwardsPoint {
        let mut product = EdwardsPoint::identity();
        let mut carry = 0;
        // A scalar is below 2²⁵³, so its last byte never carries.
        for (byte, row) in scalar.as_bytes().iter().zip(self.0.as_chunks::<ROW_POINTS>().0) {
            let digit = usize::from(*byte) + carry;
            carry = usize::from(digit > ROW_POINTS);
            match digit {
                0 | 256 => {}
                1..=ROW_POINTS => product += &row[digit - 1],
                _ => product -= &row[256 - digit - 1],
            }
        }
        product
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use curve25519_dalek::constants::EIGHT_TORSION;

    /// Covers every digit in every row, with and without a carry into it.
    #[test]
    fn table_multiplication_matches_the_library() {
        let point = ED25519_BASEPOINT_POINT * Scalar::from(77_u8) + EIGHT_TORSION[1];
        let multiples = Multiples::new(point);
        let mut scalars = vec![Scalar::ZERO, -Scalar::ONE];
        for byte in 0..=u8::MAX {
            for pair in [[byte, byte], [byte, 0], [0, byte], [byte, 0xff], [0xff, byte]] {
                let mut bytes: [u8; SCALAR_BYTES] = std::array::from_fn(|index| pair[index % 2]);
                bytes[SCALAR_BYTES - 1] &= 0x0f;
                scalars.push(Scalar::from_bytes_mod_order(bytes));
            }
        }
        for scalar in scalars {
            assert_eq!(multiples.multiply(&scalar), point * scalar, "{scalar:?}");
        }
    }
}
