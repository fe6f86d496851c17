//! Cell proofs, shares, complaints and sums (docs/reference/cell-proofs.md).
//!
//! The intermediate challenges are computed here from that page, not by the code under test.

use crate::prelude::*;
use curve25519_dalek::ristretto::{CompressedRistretto, RistrettoPoint};
use curve25519_dalek::scalar::Scalar;
use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts, blinding_generator};
use tamga_ledger::hidden::{
    CellOpening, Complaint, EncryptionKey, HiddenError, HolderSecret, HolderSet, ProvenCells, ProvenRecord, Share,
    ShareCommitments, SummedShare, forge, interpolate, prove,
};
use tamga_ledger::ids::ElectionId;
use tari_bulletproofs_plus::Transcript;

const ELECTION: ElectionId = ElectionId([0xe1; 32]);
const HOLDERS_RECORD: RecordId = RecordId([0xa2; 32]);
const PROOF_RECORD: RecordId = RecordId([0xc3; 32]);
const UNIT: UnitId = UnitId { station: 1001, unit: 1 };
const OTHER_UNIT: UnitId = UnitId { station: 1001, unit: 2 };
const SEED: [u8; 32] = [0x42; 32];
const THRESHOLD: u8 = 3;
const HOLDERS: [u8; 4] = [1, 2, 3, 4];

#[test]
fn committed_cell_vectors_match_the_generated_ones() {
    let holders = HolderSet::new(ELECTION, HOLDERS_RECORD, THRESHOLD, &HOLDERS.map(key)).unwrap();
    let record = prove(&holders, UNIT, &cells(UNIT), &SEED).unwrap().remove(0);
    let vectors = json!({
        "context": {"election": ELECTION, "holders_record": HOLDERS_RECORD, "threshold": THRESHOLD},
        "generators": {"B": encode(&value_base())},
        "holders": HOLDERS.map(|holder| holder_case(&holders, holder)),
        "merlin": merlin_case(),
        "challenges": challenges(&record.proof),
        "proofs": proof_cases(&holders, &record),
        "shares": HOLDERS.map(|holder| share_case(&holders, &record, holder)),
        "complaints": complaint_cases(&holders, &record),
        "sums": sum_cases(&holders, &record),
    });
    crate::compare("cells.json", &vectors);
}

fn secret(holder: u8) -> HolderSecret {
    HolderSecret::from_seed(&[holder; 32])
}

fn key(holder: u8) -> EncryptionKey {
    secret(holder).encryption_key()
}

fn cell(unit: UnitId, constituency: u16, counts: &[u64]) -> CellOpening {
    let blinding = Blinding::derive(&SEED, unit.unit.into(), constituency, BlindingPurpose::Protocol);
    CellOpening::new(constituency.into(), &Counts::new(counts.to_vec()).unwrap(), &blinding)
}

/// The large cell comes first, although its range proof comes last. The small cell needs padding.
fn cells(unit: UnitId) -> [CellOpening; 2] {
    [cell(unit, 1, &[20, 1]), cell(unit, 2, &[1, 0, unit.unit.into()])]
}

fn value_base() -> RistrettoPoint {
    let mut wide = [0; 64];
    blake3::Hasher::new_derive_key("tamga 2025 commitment generator v1").update(b"V").finalize_xof().fill(&mut wide);
    RistrettoPoint::from_uniform_bytes(&wide)
}

fn encode(point: &RistrettoPoint) -> String {
    hex::encode(point.compress().as_bytes())
}

fn outcome(result: Result<(), HiddenError>) -> String {
    match result {
        Ok(()) => "valid".to_owned(),
        Err(HiddenError::Malformed(field)) => format!("Malformed {field}"),
        Err(error) => format!("{error:?}"),
    }
}

fn holder_case(holders: &HolderSet, holder: u8) -> Value {
    let owner = PublicKey([0x50 + holder; 32]);
    json!({
        "holder": holder, "seed": hex::encode([holder; 32]), "key": hex::encode(key(holder).0), "owner": owner,
        "possession": hex::encode(secret(holder).prove_possession(ELECTION, &owner).0),
        "key_test": hex::encode(secret(holder).run_key_test(holders, &SEED).unwrap().0),
    })
}

fn challenge(transcript: &mut Transcript, label: &'static [u8]) -> String {
    let mut wide = [0; 64];
    transcript.challenge_bytes(label, &mut wide);
    hex::encode(Scalar::from_bytes_mod_order_wide(&wide).as_bytes())
}

fn merlin_case() -> Value {
    let mut transcript = Transcript::new(b"test protocol");
    transcript.append_message(b"some label", b"some data");
    let mut output = [0; 32];
    transcript.challenge_bytes(b"challenge", &mut output);
    json!({
        "protocol": "test protocol", "label": "some label", "message": "some data",
        "challenge_label": "challenge", "challenge_bytes": hex::encode(output),
    })
}

fn statement(proof: &ProvenCells) -> Transcript {
    let mut transcript = Transcript::new(b"tamga cell proof v1");
    transcript.append_message(b"election", &ELECTION.0);
    transcript.append_message(b"holders", &HOLDERS_RECORD.0);
    transcript.append_u64(b"t", THRESHOLD.into());
    transcript.append_u64(b"n", HOLDERS.len() as u64);
    HOLDERS.iter().for_each(|holder| transcript.append_message(b"P", &key(*holder).0));
    transcript.append_u64(b"station", UNIT.station.into());
    transcript.append_u64(b"unit", UNIT.unit.into());
    transcript.append_u64(b"cells", proof.cells.len() as u64);
    for cell in &proof.cells {
        transcript.append_u64(b"constituency", cell.constituency.into());
        transcript.append_u64(b"positions", cell.positions() as u64);
        transcript.append_u64(b"ballots", cell.ballots.into());
        transcript.append_message(b"C", &cell.commitment.to_bytes());
        transcript.append_message(b"V", &cell.value_commitments);
        transcript.append_message(b"A", &cell.share_commitments);
    }
    transcript.append_message(b"E", &proof.ephemeral_key.0);
    proof.ciphertext_digests.iter().for_each(|digest| transcript.append_message(b"ciphertext", &digest.0));
    transcript
}

/// Returns the challenges of the first case of `proofs`.
fn challenges(proof: &ProvenCells) -> Value {
    let mut link = statement(proof);
    link.append_message(b"proof", b"link");
    let range = [range_challenges(proof, 0, 1, 4), range_challenges(proof, 1, 0, 16)];
    json!({"rho": challenge(&mut link, b"rho"), "range": range})
}

/// Returns the challenges of the range proof `index`, which covers exactly the cell `cell`.
fn range_challenges(proof: &ProvenCells, index: usize, cell: usize, bits: u64) -> Value {
    let cell = &proof.cells[cell];
    let decode = |bytes: &[u8; 32]| CompressedRistretto(*bytes).decompress().unwrap();
    let mut values: Vec<RistrettoPoint> = cell.value_commitments.as_chunks().0.iter().map(decode).collect();
    values.push(value_base() * Scalar::from(cell.ballots) - values.iter().sum::<RistrettoPoint>());
    values.resize(values.len().next_power_of_two(), RistrettoPoint::default());

    let mut transcript = statement(proof);
    transcript.append_message(b"proof", b"range");
    transcript.append_u64(b"index", index as u64);
    transcript.append_message(b"dom-sep", b"Bulletproofs+ Range Proof");
    transcript.append_message(b"H", value_base().compress().as_bytes());
    transcript.append_message(b"G", &blinding_generator());
    transcript.append_u64(b"N", bits);
    transcript.append_u64(b"T", 1);
    transcript.append_u64(b"M", values.len() as u64);
    values.iter().for_each(|value| transcript.append_message(b"Ci", value.compress().as_bytes()));
    values.iter().for_each(|_| transcript.append_u64(b"vi - minimum_value", 0));

    let elements: &[[u8; 32]] = proof.range_proofs[index][1..].as_chunks().0;
    transcript.append_message(b"A", &elements[1]);
    let y = challenge(&mut transcript, b"y");
    let z = challenge(&mut transcript, b"z");
    let mut rounds = Vec::new();
    for pair in elements[6..].chunks(2) {
        transcript.append_message(b"L", &pair[0]);
        transcript.append_message(b"R", &pair[1]);
        rounds.push(challenge(&mut transcript, b"e"));
    }
    transcript.append_message(b"A1", &elements[2]);
    transcript.append_message(b"B", &elements[3]);
    let values: Vec<String> = values.iter().map(encode).collect();
    json!({"bits": bits, "values": values, "y": y, "z": z, "rounds": rounds, "e": challenge(&mut transcript, b"e")})
}

fn proof_cases(holders: &HolderSet, record: &ProvenRecord) -> Vec<Value> {
    let case = |what: &str, unit: UnitId, proof: &ProvenCells, expected: &str| {
        assert_eq!(outcome(proof.verify(holders, unit)), expected, "{what}");
        json!({"what": what, "unit": [unit.station, unit.unit], "proof": hex::encode(codec::encode(proof)), "outcome": expected})
    };
    let forged =
        |ballots, counts: &[i64]| forge::prove_counts(holders, UNIT, &[(1, ballots, counts)], &SEED).unwrap().proof;
    let changed = |change: fn(&mut ProvenCells)| {
        let mut proof = forged(3, &[1, 2]);
        change(&mut proof);
        proof
    };
    let copied = forge::prove_with_copied_key(holders, UNIT, &[cell(UNIT, 1, &[1, 2])], &SEED, key(9)).unwrap().proof;
    let two_proofs = [cell(UNIT, 1, &[1; 30]), cell(UNIT, 2, &[0, 65_535, 0])];
    let two_proofs = prove(holders, UNIT, &two_proofs, &SEED).unwrap().remove(0).proof;
    vec![
        case("both bit lengths, with padding", UNIT, &record.proof, "valid"),
        case("one position", UNIT, &forged(15, &[15]), "valid"),
        case("a cell that spans a full and a short range proof", UNIT, &two_proofs, "valid"),
        case("counts of -20 and +20", UNIT, &forged(1, &[-20, 20, 1]), "RangeProof"),
        case("a negative last count", UNIT, &forged(1, &[2, -1]), "RangeProof"),
        case("no ballots", UNIT, &forged(0, &[0, 0]), "Malformed ballots"),
        case("more votes than ballots", UNIT, &forged(3, &[1, 5]), "LinkProof"),
        case("another unit", OTHER_UNIT, &forged(3, &[1, 2]), "LinkProof"),
        case("another constituency", UNIT, &changed(|proof| proof.cells[0].constituency = 2), "LinkProof"),
        case("a copied ephemeral key", UNIT, &copied, "LinkProof"),
        case("the identity as key", UNIT, &changed(|proof| proof.ephemeral_key.0.fill(0)), "Malformed ephemeral_key"),
        case(
            "a non-canonical point",
            UNIT,
            &changed(|proof| proof.cells[0].share_commitments[31] |= 0x80),
            "Malformed share_commitments",
        ),
        case("a non-canonical scalar", UNIT, &changed(|proof| proof.link_proof[63] |= 0x80), "Malformed link_proof"),
        case("a changed d1", UNIT, &changed(|proof| proof.range_proofs[0][1] ^= 1), "RangeProof"),
        case("a wrong degree byte", UNIT, &changed(|proof| proof.range_proofs[0][0] = 3), "RangeProof"),
        case("no range proof", UNIT, &changed(|proof| proof.range_proofs.clear()), "Malformed range_proofs"),
    ]
}

fn ciphertext(record: &ProvenRecord, holder: u8) -> &[u8] {
    record.proof.extract_ciphertext(&record.ciphertexts, holder).unwrap()
}

fn decrypt(holders: &HolderSet, unit: UnitId, record: &ProvenRecord, holder: u8) -> Vec<Share> {
    secret(holder).decrypt_shares(holders, unit, &record.proof, ciphertext(record, holder)).unwrap()
}

fn complain(holders: &HolderSet, record: &ProvenRecord, holder: u8) -> Complaint {
    forge::complain(&secret(holder), holders, UNIT, PROOF_RECORD, &record.proof, ciphertext(record, holder)).unwrap()
}

/// Returns one holder's shares of the first case of `proofs`.
fn share_case(holders: &HolderSet, record: &ProvenRecord, holder: u8) -> Value {
    let shares: Vec<String> =
        decrypt(holders, UNIT, record, holder).iter().map(|share| hex::encode(share.reveal().0)).collect();
    json!({
        "holder": holder, "ciphertext": hex::encode(ciphertext(record, holder)), "shares": shares,
        "shared_key": hex::encode(complain(holders, record, holder).shared_key.0),
    })
}

fn complaint_cases(holders: &HolderSet, honest: &ProvenRecord) -> Vec<Value> {
    let case = |what: &str, record: &ProvenRecord, complaint: &Complaint, expected: &str| {
        assert_eq!(outcome(complaint.verify(holders, UNIT, PROOF_RECORD, &record.proof, 2)), expected, "{what}");
        json!({
            "what": what, "unit": [UNIT.station, UNIT.unit], "record": PROOF_RECORD, "holder": 2, "outcome": expected,
            "proof": hex::encode(codec::encode(&record.proof)), "complaint": hex::encode(codec::encode(complaint)),
        })
    };
    let cheating = forge::prove_with_bad_share(holders, UNIT, &[cell(UNIT, 1, &[1, 2])], &SEED, 2).unwrap();
    let garbled = forge::prove_with_copied_key(holders, UNIT, &[cell(UNIT, 1, &[1, 2])], &SEED, key(9)).unwrap();
    let wrong_key = Complaint { shared_key: key(9), ..complain(holders, honest, 2) };
    let mut altered = complain(holders, honest, 2);
    altered.ciphertext[0] ^= 1;
    vec![
        case("a bad share", &cheating, &complain(holders, &cheating, 2), "valid"),
        case("a ciphertext that does not decrypt", &garbled, &complain(holders, &garbled, 2), "valid"),
        case("a good share", honest, &complain(holders, honest, 2), "FalseComplaint"),
        case("a wrong shared key", honest, &wrong_key, "KeyProof"),
        case("an altered ciphertext", honest, &altered, "CiphertextMismatch"),
    ]
}

/// Adds up constituency 2 of two units.
fn sum_cases(holders: &HolderSet, first: &ProvenRecord) -> Value {
    let second = prove(holders, OTHER_UNIT, &cells(OTHER_UNIT), &SEED).unwrap().remove(0);
    let parts = [first.proof.cells[1].sharing(), second.proof.cells[1].sharing()];
    let sharing = ShareCommitments::sum(THRESHOLD, &parts).unwrap();
    let sums = HOLDERS.map(|holder| {
        let mut sum = decrypt(holders, UNIT, first, holder).remove(1);
        sum.add(&decrypt(holders, OTHER_UNIT, &second, holder)[1]).unwrap();
        sum.reveal()
    });
    let case = |holder: u8, sum: &SummedShare| json!({"holder": holder, "sum": hex::encode(&sum.0), "outcome": outcome(sum.verify(holder, 3, &sharing))});
    let mut cases: Vec<Value> = HOLDERS.iter().zip(&sums).map(|(holder, sum)| case(*holder, sum)).collect();
    cases.push(case(1, &sums[1]));
    let (counts, blinding) = interpolate(&sharing, &[(1, &sums[0]), (3, &sums[2]), (4, &sums[3])]).unwrap();
    assert_eq!(counts.as_slice(), [2, 0, 3]);
    json!({
        "positions": 3, "cells": parts.map(|part| hex::encode(part.0)), "sharing": hex::encode(&sharing.0),
        "cases": cases, "counts": counts.as_slice(), "blinding": hex::encode(blinding),
    })
}
