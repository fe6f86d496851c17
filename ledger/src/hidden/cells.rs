//! The public part of a CellProof record: its wire format, shape and verification.

use curve25519_dalek::ristretto::RistrettoPoint;
use curve25519_dalek::scalar::Scalar;
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use tari_bulletproofs_plus::Transcript;

use super::HiddenError::{self, Malformed};
use super::group::{ELEMENT_BYTES, b, decode_points};
use super::holders::{HolderSet, check_threshold};
use super::keys::EncryptionKey;
use super::range::RangeClaim;
use super::shares::ShareCommitments;
use super::{ensure, link, range};
use crate::commitment::{Commitment, POSITIONS_MAX};
use crate::ids::Digest;
use crate::record::UnitId;

/// Maximum number of hidden cells in one cell proof record.
pub const CELLS_MAX: usize = 48;
/// Maximum total number of ballot positions across the cells of one cell proof record.
pub(crate) const RECORD_POSITIONS_MAX: usize = 768;
/// Maximum number of ballots in a hidden cell.
pub const CELL_BALLOTS_MAX: u32 = 65_535;
/// An upper bound, in bytes, on the encoded size of any well-formed [`ProvenCells`]. It leaves room in a record for the
/// header and 32 signers.
pub const PROOF_BYTES_MAX: usize = 55_400;

/// One hidden cell, with the commitments that its proofs and shares refer to.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ProvenCell {
    /// The constituency's number.
    #[n(0)]
    pub constituency: u32,
    /// The number of ballots, which is public.
    #[n(1)]
    pub ballots: u32,
    /// The commitment to the cell's counts. It is the same commitment as in the unit's protocol.
    #[n(2)]
    pub commitment: Commitment,
    /// The concatenated commitments to each of the cell's counts except the last. The verifier derives the missing
    /// commitment from the fact that the counts add up to `ballots`.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub value_commitments: Vec<u8>,
    /// The concatenated commitments to the coefficients of the secret-sharing polynomials, one for each degree from 1
    /// upwards.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub share_commitments: Vec<u8>,
}

/// Hidden cells of one unit, with a proof that each cell's counts are non-negative and add up to its number of ballots.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ProvenCells {
    /// The cells, in ascending order of constituency.
    #[n(0)]
    pub cells: Vec<ProvenCell>,
    /// The ephemeral public key for decrypting the shares. It is used for this record only.
    #[n(1)]
    pub ephemeral_key: EncryptionKey,
    /// The range proofs: first those for cells with fewer than 16 ballots, then those for the others.
    #[n(2)]
    pub range_proofs: Vec<ByteVec>,
    /// The proof that each cell's commitment and its per-count commitments hold the same counts, and that the author
    /// knows the secret of the ephemeral key.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub link_proof: Vec<u8>,
    /// The digest of each holder's encrypted shares.
    #[n(4)]
    pub ciphertext_digests: Vec<Digest>,
}

impl ProvenCell {
    /// Returns the cell's number of ballot positions. The caller must check that the constituency's ballot has the same
    /// number.
    #[must_use]
    pub fn positions(&self) -> usize {
        self.value_commitments.len() / ELEMENT_BYTES + 1
    }

    /// Returns the commitments that shares of this cell are checked against.
    #[must_use]
    pub fn sharing(&self) -> ShareCommitments {
        ShareCommitments([self.commitment.to_bytes().as_slice(), &self.share_commitments].concat())
    }

    fn check_shape(&self, threshold: u8) -> Result<(), HiddenError> {
        ensure((1..=CELL_BALLOTS_MAX).contains(&self.ballots), Malformed("ballots"))?;
        let is_whole = self.value_commitments.len().is_multiple_of(ELEMENT_BYTES);
        ensure(is_whole && self.positions() <= POSITIONS_MAX, Malformed("value_commitments"))?;
        let sharing_len = self.share_commitments.len() + ELEMENT_BYTES;
        ensure(sharing_len == usize::from(threshold) * ELEMENT_BYTES, Malformed("share_commitments"))
    }

    /// Returns one commitment for each ballot position's count. The last commitment is derived from the others, which
    /// guarantees that the counts add up to `ballots`.
    fn decode_values(&self) -> Result<Vec<RistrettoPoint>, HiddenError> {
        let mut values = decode_points(&self.value_commitments).ok_or(Malformed("value_commitments"))?;
        values.push(b() * &Scalar::from(self.ballots) - values.iter().sum::<RistrettoPoint>());
        Ok(values)
    }
}

impl ProvenCells {
    /// Checks the proof's limits, cell order and field lengths, given the number of holders and their threshold. It
    /// does no elliptic-curve arithmetic, so it is cheap enough to run while records are judged.
    ///
    /// # Errors
    /// [`HiddenError::Malformed`], with the first field that is wrong.
    pub fn check_shape(&self, threshold: u8, holders: usize) -> Result<(), HiddenError> {
        check_threshold(threshold, holders)?;
        ensure((1..=CELLS_MAX).contains(&self.cells.len()), Malformed("cells"))?;
        ensure(self.cells.is_sorted_by(|one, next| one.constituency < next.constituency), Malformed("cells"))?;
        self.cells.iter().try_for_each(|cell| cell.check_shape(threshold))?;
        ensure(self.positions() <= RECORD_POSITIONS_MAX, Malformed("cells"))?;
        let lengths = self.range_proofs.iter().map(|proof| proof.len());
        ensure(lengths.eq(range::proof_lengths(&self.cells)), Malformed("range_proofs"))?;
        ensure(self.link_proof.len() == link::proof_len(&self.cells), Malformed("link_proof"))?;
        ensure(self.ciphertext_digests.len() == holders, Malformed("ciphertext_digests"))
    }

    /// Checks the limits and field lengths, and verifies every proof. The result depends only on the arguments.
    ///
    /// # Errors
    /// [`HiddenError::Malformed`], [`HiddenError::LinkProof`] or [`HiddenError::RangeProof`].
    pub fn verify(&self, holders: &HolderSet, unit: UnitId) -> Result<(), HiddenError> {
        range::verify(&[self.verify_except_ranges(holders, unit)?])
    }

    /// Returns whether all these records are valid. This is faster than calling [`verify`](Self::verify) on each,
    /// because their range proofs are checked in one batch.
    pub(crate) fn are_all_valid(records: &[(&Self, HolderSet, UnitId)]) -> bool {
        let claims = records.iter().map(|(record, holders, unit)| record.verify_except_ranges(holders, *unit));
        claims.collect::<Result<Vec<_>, _>>().and_then(|claims| range::verify(&claims)).is_ok()
    }

    /// Checks everything but the range proofs, and returns them for the caller to verify.
    fn verify_except_ranges(&self, holders: &HolderSet, unit: UnitId) -> Result<RangeClaim<'_>, HiddenError> {
        self.check_shape(holders.threshold(), holders.count())?;
        let values: Vec<_> = self.cells.iter().map(ProvenCell::decode_values).collect::<Result<_, _>>()?;
        for cell in &self.cells {
            decode_points(&cell.share_commitments).ok_or(Malformed("share_commitments"))?;
        }
        let ephemeral_key = self.decode_ephemeral_key()?;
        let statement = self.statement(holders, unit);
        link::verify(&statement, &self.cells, &values, ephemeral_key, &self.link_proof)?;
        Ok(RangeClaim { statement, cells: &self.cells, values, proofs: &self.range_proofs })
    }

    pub(super) fn positions(&self) -> usize {
        self.cells.iter().map(ProvenCell::positions).sum()
    }

    pub(super) fn decode_ephemeral_key(&self) -> Result<RistrettoPoint, HiddenError> {
        self.ephemeral_key.decode().ok_or(Malformed("ephemeral_key"))
    }

    /// Returns a Fiat-Shamir transcript of all fields except the proofs. Each proof starts from its own clone of this
    /// transcript.
    pub(super) fn statement(&self, holders: &HolderSet, unit: UnitId) -> Transcript {
        let mut transcript = holders.start_unit_transcript(b"tamga cell proof v1", unit);
        transcript.append_u64(b"cells", self.cells.len() as u64);
        for cell in &self.cells {
            transcript.append_u64(b"constituency", cell.constituency.into());
            transcript.append_u64(b"positions", cell.positions() as u64);
            transcript.append_u64(b"ballots", cell.ballots.into());
            transcript.append_message(b"C", &cell.commitment.to_bytes());
            transcript.append_message(b"V", &cell.value_commitments);
            transcript.append_message(b"A", &cell.share_commitments);
        }
        transcript.append_message(b"E", &self.ephemeral_key.0);
        for digest in &self.ciphertext_digests {
            transcript.append_message(b"ciphertext", &digest.0);
        }
        transcript
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hidden::{HolderSecret, forge};
    use crate::ids::{ElectionId, RecordId};

    #[test]
    fn a_batch_is_valid_only_if_every_record_is() {
        let keys = [1, 2, 3].map(|seed| HolderSecret::from_seed(&[seed; 32]).encryption_key());
        let holders = HolderSet::new(ElectionId([1; 32]), RecordId([2; 32]), 2, &keys).unwrap();
        let unit = UnitId { station: 1, unit: 1 };
        let prove = |cells: &[(u32, u32, &[i64])]| forge::prove_counts(&holders, unit, cells, &[3; 32]).unwrap().proof;
        let short = prove(&[(1, 3, &[1, 2, 0])]);
        // This record has both bit lengths, and needs a larger generator table than the others.
        let long = prove(&[(1, 2, &[2, 0, 0]), (2, 18, &[2; 9])]);
        let large = prove(&[(1, 20, &[20, 0])]);
        let negative = prove(&[(1, 3, &[-1, 4, 0])]);
        assert_eq!(negative.verify(&holders, unit), Err(HiddenError::RangeProof));
        let mut unlinked = short.clone();
        unlinked.link_proof[0] ^= 1;

        let are_valid = |records: &[&ProvenCells]| {
            let batch: Vec<_> = records.iter().map(|record| (*record, holders.clone(), unit)).collect();
            ProvenCells::are_all_valid(&batch)
        };
        assert!(are_valid(&[&short, &long, &large]));
        for invalid in [&negative, &unlinked] {
            for position in 0..3 {
                let mut records = vec![&large, &long];
                records.insert(position, invalid);
                assert!(!are_valid(&records), "{position}");
            }
        }
    }
}
