//! Dishonest records, for tests of the code that must catch them. Nothing in the product calls this module.

use zeroize::Zeroizing;

use super::prover::{Prover, split_into_records};
use super::{
    CellOpening, Complaint, EncryptionKey, HiddenError, HolderSecret, HolderSet, ProvenCells, ProvenRecord, ensure,
};
use crate::commitment::{Blinding, BlindingPurpose, POSITIONS_MAX};
use crate::ids::RecordId;
use crate::record::UnitId;

/// Creates one cell proof record with valid proofs, in which the holder `victim` gets a bad share of the first cell.
///
/// # Errors
/// [`HiddenError::Malformed`] unless the cells fill exactly one record.
pub fn prove_with_bad_share(
    holders: &HolderSet,
    unit: UnitId,
    cells: &[CellOpening],
    seed: &[u8; 32],
    victim: u8,
) -> Result<ProvenRecord, HiddenError> {
    holders.point(victim)?;
    Prover::new(holders, unit, &fit_one_record(cells)?, seed, Some(victim)).finish()
}

/// Builds an honest cell proof record, without the prover's check of its own work, which takes as long as the proof.
///
/// # Errors
/// [`HiddenError::Malformed`] unless the cells fill exactly one record.
pub fn prove_unchecked(
    holders: &HolderSet,
    unit: UnitId,
    cells: &[CellOpening],
    seed: &[u8; 32],
) -> Result<ProvenRecord, HiddenError> {
    Prover::new(holders, unit, &fit_one_record(cells)?, seed, None).finish()
}

/// Forges a cell proof record by copying the ephemeral public key from another record. The forger does not know the
/// matching secret key, so the proof of knowledge fails. The rest of the record is valid.
///
/// # Errors
/// [`HiddenError::Malformed`] unless the cells fill exactly one record.
pub fn prove_with_copied_key(
    holders: &HolderSet,
    unit: UnitId,
    cells: &[CellOpening],
    seed: &[u8; 32],
    ephemeral_key: EncryptionKey,
) -> Result<ProvenRecord, HiddenError> {
    let mut prover = Prover::new(holders, unit, &fit_one_record(cells)?, seed, None);
    prover.ephemeral_key = ephemeral_key;
    prover.finish()
}

fn fit_one_record(cells: &[CellOpening]) -> Result<Vec<&CellOpening>, HiddenError> {
    let [record] = <[_; 1]>::try_from(split_into_records(cells)?).map_err(|_| HiddenError::Malformed("cells"))?;
    Ok(record)
}

/// Runs the prover on cells given as `(constituency, ballots, counts)`, skipping the prover's input checks. The
/// resulting shares are valid. A negative count fails the range proof, and counts that do not add up to the ballots
/// fail the link proof.
///
/// # Errors
/// [`HiddenError::Malformed`] unless every cell has 1 to 64 counts.
pub fn prove_counts(
    holders: &HolderSet,
    unit: UnitId,
    cells: &[(u32, u32, &[i64])],
    seed: &[u8; 32],
) -> Result<ProvenRecord, HiddenError> {
    let mut openings = Vec::new();
    for &(constituency, ballots, counts) in cells {
        ensure((1..=POSITIONS_MAX).contains(&counts.len()), HiddenError::Malformed("positions"))?;
        let blinding = Blinding::derive(seed, constituency.into(), 0, BlindingPurpose::Protocol);
        openings.push(CellOpening { constituency, ballots, counts: Zeroizing::new(counts.to_vec()), blinding });
    }
    Prover::new(holders, unit, &openings.iter().collect::<Vec<_>>(), seed, None).finish()
}

/// Forges a share complaint with a correct key and proof, even if the share in question is valid.
///
/// # Errors
/// [`HiddenError::NotAHolder`], or [`HiddenError::Malformed`] if the record's ephemeral key is invalid.
pub fn complain(
    secret: &HolderSecret,
    holders: &HolderSet,
    unit: UnitId,
    record: RecordId,
    proof: &ProvenCells,
    ciphertext: &[u8],
) -> Result<Complaint, HiddenError> {
    Complaint::new_unchecked(secret, holders, unit, record, proof, ciphertext)
}
