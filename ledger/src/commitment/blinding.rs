//! Blinding factors: the secrets that hide committed counts.

use std::fmt;

use curve25519_dalek::scalar::Scalar;
use zeroize::{Zeroize, Zeroizing};

const CONTEXT: &str = "tamga 2025 commitment blinding v1";

/// An error from decoding a blinding factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("blinding")]
pub enum BlindingError {
    /// The encoded scalar is greater than or equal to the group order.
    #[error("the 32 bytes are not a canonical scalar of ristretto255")]
    NotCanonical,
}

/// The purpose of a blinding factor. It is one of the inputs when the factor is derived from a unit's seed.
///
/// Every new use needs its own variant. If two commitments shared a blinding factor, subtracting one from the other
/// would reveal the difference between their counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BlindingPurpose {
    /// The blinding factor is for a cell of a ballot batch, and is derived from the scanner's batch number.
    BallotBatch,
    /// The blinding factor is for a hidden cell in a protocol. Its derivation includes the protocol's sequence number.
    Protocol,
}

impl BlindingPurpose {
    const fn byte(self) -> u8 {
        match self {
            Self::BallotBatch => 1,
            Self::Protocol => 2,
        }
    }
}

/// A blinding factor: a scalar modulo the group order. It is never printed, and is zeroed on drop.
#[derive(Clone, PartialEq, Eq)]
pub struct Blinding(Scalar);

impl Blinding {
    /// Derives one cell's blinding factor from the unit's seed, which is kept under seal with the unit's paper ballots.
    ///
    /// This is BLAKE3 `derive_key` with context `tamga 2025 commitment blinding v1`, over seed ‖ purpose (1 byte) ‖
    /// number (8 bytes, big-endian) ‖ constituency (2 bytes, big-endian). 64 bytes of output are read as a
    /// little-endian integer and reduced modulo the group order.
    #[must_use]
    pub fn derive(unit_seed: &[u8; 32], number: u64, constituency: u16, purpose: BlindingPurpose) -> Self {
        let mut wide = Zeroizing::new([0; 64]);
        let mut hasher = blake3::Hasher::new_derive_key(CONTEXT);
        hasher.update(unit_seed).update(&[purpose.byte()]);
        hasher.update(&number.to_be_bytes()).update(&constituency.to_be_bytes());
        hasher.finalize_xof().fill(wide.as_mut());
        Self(Scalar::from_bytes_mod_order_wide(&wide))
    }

    /// Creates a fresh blinding factor from 64 uniformly random bytes.
    #[must_use]
    pub fn from_uniform_bytes(uniform: &[u8; 64]) -> Self {
        Self(Scalar::from_bytes_mod_order_wide(uniform))
    }

    /// Decodes a blinding factor from its canonical 32-byte encoding.
    ///
    /// # Errors
    /// [`BlindingError::NotCanonical`] if the value is not less than the group order.
    pub fn from_canonical_bytes(bytes: [u8; 32]) -> Result<Self, BlindingError> {
        let scalar: Option<Scalar> = Scalar::from_canonical_bytes(bytes).into();
        scalar.map(Self).ok_or(BlindingError::NotCanonical)
    }

    /// Reveals the blinding factor as 32 canonical bytes, so that its commitment can be opened.
    #[must_use]
    pub fn reveal(&self) -> [u8; 32] {
        self.0.to_bytes()
    }

    /// Adds two blinding factors. The result is the blinding factor of the sum of their commitments.
    #[must_use]
    pub fn add(&self, other: &Self) -> Self {
        Self(self.0 + other.0)
    }

    pub(super) fn zero() -> Self {
        Self(Scalar::ZERO)
    }

    pub(crate) const fn scalar(&self) -> &Scalar {
        &self.0
    }
}

impl Drop for Blinding {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Debug for Blinding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Blinding(secret)")
    }
}
