//! Proofs and shares of hidden cells, without the rules around them.

mod proofs;
mod shares;

use crate::prelude::*;
use tamga_ledger::hidden::{CellOpening, HiddenError, HolderSecret, HolderSet, ProvenRecord, Share, prove};

const ELECTION: ElectionId = ElectionId([1; 32]);
const HOLDERS_RECORD: RecordId = RecordId([2; 32]);
const UNIT: UnitId = UnitId { station: 1001, unit: 1 };
const SEED: [u8; 32] = [3; 32];

fn secret(holder: u8) -> HolderSecret {
    HolderSecret::from_seed(&[holder; 32])
}

fn holder_set(election: ElectionId, record: RecordId, threshold: u8, holders: &[u8]) -> HolderSet {
    let keys: Vec<_> = holders.iter().map(|holder| secret(*holder).encryption_key()).collect();
    HolderSet::new(election, record, threshold, &keys).expect("the holders are valid")
}

fn two_of_three() -> HolderSet {
    holder_set(ELECTION, HOLDERS_RECORD, 2, &[1, 2, 3])
}

fn blinding(constituency: u32) -> Blinding {
    Blinding::derive(&[4; 32], constituency.into(), 0, BlindingPurpose::Protocol)
}

fn cell(constituency: u32, counts: &[u64]) -> CellOpening {
    let counts = Counts::new(counts.to_vec()).expect("the counts are within the limits");
    CellOpening::new(constituency, &counts, &blinding(constituency))
}

/// Returns a cell for each bit length, with different numbers of positions.
fn two_cells() -> [CellOpening; 2] {
    [cell(1, &[1, 0, 2]), cell(2, &[20, 1])]
}

fn prove_one(holders: &HolderSet, unit: UnitId, cells: &[CellOpening]) -> ProvenRecord {
    let mut records = prove(holders, unit, cells, &SEED).expect("the cells are valid");
    assert_eq!(records.len(), 1);
    records.remove(0)
}

fn ciphertext(record: &ProvenRecord, holder: u8) -> &[u8] {
    record.proof.extract_ciphertext(&record.ciphertexts, holder).expect("the ciphertext matches its digest")
}

fn decrypt(holders: &HolderSet, unit: UnitId, record: &ProvenRecord, holder: u8) -> Result<Vec<Share>, HiddenError> {
    secret(holder).decrypt_shares(holders, unit, &record.proof, ciphertext(record, holder))
}

/// Adds the group order to a little-endian scalar, which gives a second encoding of the same value.
fn add_group_order(scalar: &mut [u8]) {
    let order = hex::decode("edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010").expect("it is hex");
    let mut carry = 0;
    for (byte, addend) in scalar.iter_mut().zip(order) {
        carry += u16::from(*byte) + u16::from(addend);
        *byte = carry.to_le_bytes()[0];
        carry >>= 8;
    }
}
