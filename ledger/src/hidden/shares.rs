//! Pedersen's verifiable secret sharing of a cell's counts and blinding factor.
//!
//! Each count and the blinding factor is the constant term of a random polynomial of degree `t` − 1. Holder `j` gets
//! the polynomials' values `y` at `j`, and checks `Σ yᵢ·Gᵢ + y_r·H = C + Σ jᵏ·Aₖ`, where `Aₖ` commits to the
//! coefficients of degree `k`. Both sides are additive, so the same equation checks a sum of shares.

use std::fmt;

use curve25519_dalek::ristretto::RistrettoPoint;
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity;
use itertools::Itertools;
use minicbor::{Decode, Encode};
use rand_core::CryptoRng;
use tari_bulletproofs_plus::Transcript;
use zeroize::Zeroizing;

use super::HiddenError::{self, BadShare, DoesNotOpen, Malformed};
use super::cells::ProvenCell;
use super::ensure;
use super::group::{
    ELEMENT_BYTES, SecretScalars, combine, commit_vector, count_to_scalar, decode_points, decode_scalars,
    draw_challenge, draw_scalars, encode_points, encode_scalars, powers,
};
use super::holders::{HOLDERS_MAX, THRESHOLD_MAX};
use crate::commitment::{Counts, POSITIONS_MAX};

/// One holder's share of a cell, or a sum of such shares. It is never printed, and is zeroed on drop.
#[derive(Clone)]
pub struct Share {
    counts: SecretScalars,
    blinding: Zeroizing<Scalar>,
}

/// The concatenated commitments that shares are checked against: the commitment `C` to the counts, then `A₁` to `Aₜ₋₁`
/// for the sharing polynomials' coefficients. The commitments are either for a single cell or summed over several
/// cells.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct ShareCommitments(#[cbor(n(0), with = "minicbor::bytes")] pub Vec<u8>);

/// A holder's published sum of shares: a scalar for each ballot position, then one for the blinding factor.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct SummedShare(#[cbor(n(0), with = "minicbor::bytes")] pub Vec<u8>);

impl Share {
    /// Returns an all-zero share for a ballot with this many positions. Use it as the initial value of a sum.
    #[must_use]
    pub fn zero(positions: usize) -> Self {
        Self { counts: Zeroizing::new(vec![Scalar::ZERO; positions]), blinding: Zeroizing::new(Scalar::ZERO) }
    }

    /// Adds another cell's share to this one. Both cells must belong to the same constituency.
    ///
    /// # Errors
    /// [`HiddenError::Malformed`] if the two shares differ in length. This share is then unchanged.
    pub fn add(&mut self, other: &Self) -> Result<(), HiddenError> {
        ensure(self.counts.len() == other.counts.len(), Malformed("positions"))?;
        for (sum, count) in self.counts.iter_mut().zip(other.counts.iter()) {
            *sum += count;
        }
        *self.blinding += *other.blinding;
        Ok(())
    }

    /// Encodes the share for publication. Call this only on the sum of the shares in a released set of cells. Once a
    /// share is revealed, other holders can combine it with their own shares to recover the underlying counts.
    #[must_use]
    pub fn reveal(&self) -> SummedShare {
        let mut bytes = Vec::with_capacity((self.counts.len() + 1) * ELEMENT_BYTES);
        self.encode_into(&mut bytes);
        SummedShare(bytes)
    }

    pub(super) fn encode_into(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&Zeroizing::new(encode_scalars(&self.counts)));
        bytes.extend_from_slice(self.blinding.as_bytes());
    }

    /// Decodes a holder's share. Returns `None` if it is malformed or does not have 1 to 64 ballot positions.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut counts = decode_scalars(bytes)?;
        let blinding = Zeroizing::new(counts.pop()?);
        (1..=POSITIONS_MAX).contains(&counts.len()).then_some(Self { counts, blinding })
    }

    /// Adds `weight·other` to this share. `other` must not have more ballot positions than this share.
    fn add_weighted(&mut self, weight: Scalar, other: &Self) {
        for (sum, count) in self.counts.iter_mut().zip(other.counts.iter()) {
            *sum += weight * count;
        }
        *self.blinding += weight * *other.blinding;
    }

    /// Checks this share against the commitments in `sharing`. The share may be of a single cell or of a sum of cells.
    pub(super) fn verify(&self, holder: u8, sharing: &ShareCommitments) -> Result<(), HiddenError> {
        ensure(self.commit() == combine(powers(holder.into()).zip(sharing.decode()?)), BadShare)
    }

    fn commit(&self) -> RistrettoPoint {
        commit_vector(&self.counts, &self.blinding)
    }
}

impl fmt::Debug for Share {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Share(secret)")
    }
}

/// Prints only the length of the summed share. The value is secret until the ledger accepts it, so a rejected sum must
/// not appear in logs.
impl fmt::Debug for SummedShare {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "SummedShare({} bytes)", self.0.len())
    }
}

/// The secret-sharing polynomials of one cell, stored as their coefficients in order of ascending degree.
pub(super) struct Polynomials(Vec<Share>);

impl Polynomials {
    pub(super) fn new(counts: &[i64], blinding: &Scalar, threshold: u8, rng: &mut impl CryptoRng) -> Self {
        let mut coefficients = Vec::with_capacity(threshold.into());
        coefficients.push(Share {
            counts: Zeroizing::new(counts.iter().copied().map(count_to_scalar).collect()),
            blinding: Zeroizing::new(*blinding),
        });
        for _ in 1..threshold {
            let counts = draw_scalars(counts.len(), rng);
            coefficients.push(Share { counts, blinding: Zeroizing::new(Scalar::random(rng)) });
        }
        Self(coefficients)
    }

    /// Returns the commitment to the polynomials' constant terms, which are the cell's counts and blinding factor.
    pub(super) fn commit_secret(&self) -> RistrettoPoint {
        self.0[0].commit()
    }

    /// Returns the encoded commitments to the polynomials' coefficients of degree 1 and higher.
    pub(super) fn commit_coefficients(&self) -> Vec<u8> {
        encode_points(self.0[1..].iter().map(Share::commit))
    }

    pub(super) fn evaluate(&self, holder: u8) -> Share {
        let mut share = Share::zero(self.0[0].counts.len());
        for (coefficient, power) in self.0.iter().zip(powers(holder.into())) {
            share.add_weighted(power, coefficient);
        }
        share
    }
}

/// Checks a holder's shares of all cells in a cell proof record at once, by verifying a weighted sum of them.
///
/// The weights are derived from the transcript `statement`, which includes the digest of the encrypted shares. The
/// station therefore cannot know the weights when it chooses the shares, so it cannot make errors in two cells cancel
/// out.
pub(super) fn check_shares(
    mut statement: Transcript,
    holder: u8,
    cells: &[ProvenCell],
    shares: &[Share],
) -> Result<(), HiddenError> {
    statement.append_message(b"proof", b"shares");
    let weights = powers(draw_challenge(&mut statement, b"weight"));
    let mut folded = Share::zero(cells.iter().map(ProvenCell::positions).max().unwrap_or(0));
    let mut terms = Vec::new();
    for ((cell, share), weight) in cells.iter().zip(shares).zip(weights) {
        folded.add_weighted(weight, share);
        let coefficients = decode_points(&cell.share_commitments).ok_or(Malformed("share_commitments"))?;
        let points = std::iter::once(cell.commitment.point()).chain(coefficients);
        terms.extend(powers(holder.into()).map(|power| weight * power).zip(points));
    }
    ensure(folded.commit() == combine(terms), BadShare)
}

impl ShareCommitments {
    /// Adds the share commitments of several cells. An empty sum is valid, and commits to all zeros.
    ///
    /// # Errors
    /// [`HiddenError::Malformed`] unless each element of `parts` consists of `threshold` valid points. Verified cells
    /// never cause this error.
    pub fn sum<'a>(threshold: u8, parts: impl IntoIterator<Item = &'a Self>) -> Result<Self, HiddenError> {
        let mut sums = vec![RistrettoPoint::identity(); threshold.into()];
        for part in parts {
            let points = part.decode()?;
            ensure(points.len() == sums.len(), Malformed("share_commitments"))?;
            for (sum, point) in sums.iter_mut().zip(&points) {
                *sum += point;
            }
        }
        Ok(Self(encode_points(sums)))
    }

    fn decode(&self) -> Result<Vec<RistrettoPoint>, HiddenError> {
        let malformed = Malformed("share_commitments");
        ensure((2..=usize::from(THRESHOLD_MAX)).contains(&(self.0.len() / ELEMENT_BYTES)), malformed)?;
        decode_points(&self.0).ok_or(malformed)
    }
}

/// Checks that a holder's number is in range. The number 0 is invalid, because evaluating a sharing polynomial at 0
/// gives the secret itself.
fn check_holder(holder: u8) -> Result<(), HiddenError> {
    ensure((1..=HOLDERS_MAX).contains(&usize::from(holder)), HiddenError::NotAHolder)
}

impl SummedShare {
    /// Verifies that this is the holder's summed share of the cells whose commitments add up to `sharing`.
    ///
    /// # Errors
    /// [`HiddenError::BadShare`] if the sum has the wrong length, is not canonical or does not match.
    /// [`HiddenError::NotAHolder`] or [`HiddenError::Malformed`] if `holder` or `sharing` is invalid.
    pub fn verify(&self, holder: u8, positions: usize, sharing: &ShareCommitments) -> Result<(), HiddenError> {
        check_holder(holder)?;
        Share::decode(&self.0).filter(|share| share.counts.len() == positions).ok_or(BadShare)?.verify(holder, sharing)
    }
}

/// Recovers a total's counts and blinding factor from the holders' summed shares, and checks them against the summed
/// commitment. `sums` must come from exactly as many different holders as the threshold requires. Use
/// [`SummedShare::verify`] first to find out whose sum is wrong.
///
/// # Errors
/// [`HiddenError::DoesNotOpen`] if a sum is wrong. Other errors mean that an argument is malformed.
pub fn interpolate(sharing: &ShareCommitments, sums: &[(u8, &SummedShare)]) -> Result<(Counts, [u8; 32]), HiddenError> {
    let commitments = sharing.decode()?;
    ensure(sums.len() == commitments.len(), Malformed("sums"))?;
    let holders: Vec<u8> = sums.iter().map(|(holder, _)| *holder).collect();
    holders.iter().copied().try_for_each(check_holder)?;
    ensure(holders.iter().array_combinations().all(|[one, other]| one != other), Malformed("sums"))?;
    let shares: Vec<Share> =
        sums.iter().map(|(_, sum)| Share::decode(&sum.0)).collect::<Option<_>>().ok_or(BadShare)?;
    let positions = shares.iter().map(|share| share.counts.len()).all_equal_value().map_err(|_| BadShare)?;

    let mut total = Share::zero(positions);
    for (holder, share) in holders.iter().zip(&shares) {
        total.add_weighted(lagrange_at_zero(*holder, &holders), share);
    }
    ensure(commitments.first() == Some(&total.commit()), DoesNotOpen)?;
    let counts: Vec<u64> = total.counts.iter().map(scalar_to_count).collect::<Option<_>>().ok_or(DoesNotOpen)?;
    Ok((Counts::new(counts).map_err(|_| DoesNotOpen)?, total.blinding.to_bytes()))
}

fn lagrange_at_zero(holder: u8, holders: &[u8]) -> Scalar {
    let others = holders.iter().filter(|other| **other != holder).map(|other| Scalar::from(*other));
    others.map(|other| other * (other - Scalar::from(holder)).invert()).product()
}

fn scalar_to_count(scalar: &Scalar) -> Option<u64> {
    let (low, high) = scalar.as_bytes().split_first_chunk()?;
    high.iter().all(|byte| *byte == 0).then_some(u64::from_le_bytes(*low))
}
