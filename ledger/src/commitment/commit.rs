//! Creating, adding and opening commitments.

use std::fmt;

use curve25519_dalek::ristretto::{CompressedRistretto, RistrettoPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{Identity, MultiscalarMul, VartimeMultiscalarMul};
use itertools::Itertools as _;
use zeroize::Zeroizing;

use super::blinding::{Blinding, BlindingError};
use super::counts::{Counts, CountsError};
use super::generators::{g, h};

/// An error from decoding a commitment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("commitment")]
pub enum CommitmentError {
    /// The encoding is invalid under RFC 9496 §4.3.1.
    #[error("the 32 bytes are not the canonical encoding of a ristretto255 element")]
    NotCanonical,
}

/// The reason why the revealed counts and blinding factor fail to open a commitment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("opening")]
pub enum OpeningError {
    /// The blinding factor is malformed.
    #[error(transparent)]
    Blinding(#[from] BlindingError),
    /// The counts or the blinding factor do not match the commitment. The field holds the encoded commitment.
    #[error("the counts and the blinding do not open the commitment {}", hex::encode(.0))]
    DoesNotOpen([u8; 32]),
}

/// A commitment to a cell's counts: a ristretto255 element in its canonical encoding.
///
/// Invariant: the bytes decode to a valid element. The decoded point is not kept, because it takes five times as much
/// memory and a national state holds 150,000 commitments. Equality compares the bytes, since every element has exactly
/// one encoding.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Commitment {
    encoded: [u8; 32],
}

impl Commitment {
    const IDENTITY: Self = Self { encoded: [0; 32] };

    /// Decodes a commitment (RFC 9496 §4.3.1). Each element has exactly one accepted encoding.
    ///
    /// # Errors
    /// [`CommitmentError::NotCanonical`] for any other bytes.
    pub fn from_bytes(encoded: [u8; 32]) -> Result<Self, CommitmentError> {
        CompressedRistretto(encoded).decompress().ok_or(CommitmentError::NotCanonical)?;
        Ok(Self { encoded })
    }

    /// Returns the canonical encoding.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; 32] {
        self.encoded
    }

    pub(crate) fn from_point(point: RistrettoPoint) -> Self {
        Self { encoded: point.compress().to_bytes() }
    }

    /// Restores a commitment that was saved with [`to_bytes`](Self::to_bytes) and protected by a checksum. It is not
    /// validated, because that requires computing a square root. Doing so for every cell of a national election would
    /// add almost a second to start-up.
    pub(crate) const fn from_trusted_bytes(encoded: [u8; 32]) -> Self {
        Self { encoded }
    }

    pub(crate) fn point(&self) -> RistrettoPoint {
        // The invariant guarantees that the bytes decode. If they did not, they would count as zero, and this node's
        // roots would diverge from the other nodes'.
        CompressedRistretto(self.encoded).decompress().unwrap_or_else(RistrettoPoint::identity)
    }
}

impl fmt::Display for Commitment {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&hex::encode(self.encoded))
    }
}

impl fmt::Debug for Commitment {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "Commitment({self})")
    }
}

/// Commits to `counts`: C = Σ vᵢ·Gᵢ + r·H.
///
/// Zero counts are skipped, so an empty cell costs one fixed-base multiplication. This matters because a unit commits
/// to one cell for every constituency in the country, and almost all are empty. The trade-off is that the running time
/// reveals how many counts are non-zero. Only someone at the scanner itself can measure that, and they can already see
/// the ballots.
#[must_use]
pub fn commit(counts: &Counts, blinding: &Blinding) -> Commitment {
    let nonzero = counts.as_slice().iter().zip(g()).filter(|(count, _)| **count != 0);
    let (scalars, generators): (Vec<_>, Vec<&RistrettoPoint>) =
        nonzero.map(|(count, g)| (Scalar::from(*count), g)).unzip();
    let scalars = Zeroizing::new(scalars);
    let mut point = h() * blinding.scalar();
    if !generators.is_empty() {
        point += RistrettoPoint::multiscalar_mul(scalars.iter(), generators);
    }
    Commitment::from_point(point)
}

/// Adds commitments. The result is a commitment to the summed counts, and its blinding factor is the sum of the
/// blinding factors. An empty slice gives the identity point, whose counts and blinding factor are all zero.
#[must_use]
pub fn sum(commitments: &[Commitment]) -> Commitment {
    // Most sums add a unit's only batch to the identity, which needs no curve arithmetic.
    match commitments.iter().filter(|one| **one != Commitment::IDENTITY).at_most_one() {
        Ok(only) => only.copied().unwrap_or(Commitment::IDENTITY),
        Err(several) => Commitment::from_point(several.map(Commitment::point).sum()),
    }
}

/// Adds openings (counts with their blinding factor), giving the opening of the sum of their commitments. Returns
/// `None` for an empty slice, because the number of ballot positions is unknown.
///
/// # Errors
/// A [`CountsError`] if the counts have different lengths or a sum is too large.
pub fn sum_openings(openings: &[(Counts, Blinding)]) -> Result<Option<(Counts, Blinding)>, CountsError> {
    let Some(((first, _), rest)) = openings.split_first() else { return Ok(None) };
    let counts = rest.iter().try_fold(first.clone(), |sum, (counts, _)| sum.add(counts))?;
    let blinding = openings.iter().fold(Blinding::zero(), |sum, (_, blinding)| sum.add(blinding));
    Ok(Some((counts, blinding)))
}

/// Verifies that published counts and their blinding factor open a commitment. This is not constant-time, because the
/// values are public.
///
/// # Errors
/// An [`OpeningError`] if the blinding factor is malformed or the opening does not match.
pub fn verify_opening(commitment: &Commitment, counts: &Counts, blinding: [u8; 32]) -> Result<(), OpeningError> {
    let blinding = Blinding::from_canonical_bytes(blinding)?;
    let scalars = counts.as_slice().iter().map(|count| Scalar::from(*count));
    let opened = RistrettoPoint::vartime_multiscalar_mul(scalars, g().iter().take(counts.as_slice().len()));
    if opened + h() * blinding.scalar() == commitment.point() {
        Ok(())
    } else {
        Err(OpeningError::DoesNotOpen(commitment.encoded))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_with_and_without_the_identity_match_point_addition() {
        let point = h().basepoint();
        let points = [RistrettoPoint::identity(), point, -point, RistrettoPoint::identity(), point + point];
        for terms in points.into_iter().powerset() {
            let commitments: Vec<_> = terms.iter().copied().map(Commitment::from_point).collect();
            assert_eq!(sum(&commitments), Commitment::from_point(terms.iter().sum()));
        }
    }
}
