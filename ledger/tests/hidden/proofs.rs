//! Creating and verifying cell proofs, and attempts to forge them.

use super::*;
use super::{blinding, secret};
use crate::prelude::*;
use rand_chacha::ChaCha20Rng;
use rand_core::{Rng, SeedableRng};
use tamga_ledger::hidden::HiddenError::{LinkProof, Malformed, RangeProof};
use tamga_ledger::hidden::{
    CIPHERTEXTS_BYTES_MAX, EncryptionKey, PROOF_BYTES_MAX, ProvenCell, ProvenCells, ShareCommitments, SummedShare,
    interpolate,
};
use tamga_ledger::record::SIGNERS_MAX;

#[test]
fn a_proof_survives_encoding_and_keeps_the_protocols_commitment() {
    let proof = prove_one(&two_of_three(), UNIT, &two_cells()).proof;
    let decoded: ProvenCells = codec::decode(&codec::encode(&proof), PROOF_BYTES_MAX).unwrap();
    assert_eq!(decoded.verify(&two_of_three(), UNIT), Ok(()));
    assert_eq!(decoded.cells[0].commitment, commit(&Counts::new(vec![1, 0, 2]).unwrap(), &blinding(1)));
    let summary: Vec<_> =
        decoded.cells.iter().map(|cell| (cell.constituency, cell.ballots, cell.positions())).collect();
    assert_eq!(summary, [(1, 3, 3), (2, 21, 2)]);
}

#[test]
fn counts_at_the_limits_are_proven_and_larger_ones_are_refused() {
    let holders = two_of_three();
    prove_one(&holders, UNIT, &[cell(4, &[0, 65_535]), cell(1, &[15, 0]), cell(2, &[16, 0]), cell(3, &[1])]);
    assert_eq!(prove(&holders, UNIT, &[cell(1, &[1, 65_535])], &SEED), Err(Malformed("ballots")));
    assert_eq!(prove(&holders, UNIT, &[cell(1, &[1 << 32, 1])], &SEED), Err(Malformed("ballots")));
    assert_eq!(prove(&holders, UNIT, &[cell(1, &[1]), cell(1, &[2])], &SEED), Err(Malformed("cells")));
    assert_eq!(prove(&holders, UNIT, &[cell(1, &[0, 0]), cell(2, &[])], &SEED), Ok(vec![]));
}

#[test]
fn a_large_protocol_is_split_at_each_limit() {
    let cells_per_record = |cells: Vec<CellOpening>| -> Vec<usize> {
        prove(&two_of_three(), UNIT, &cells, &SEED).unwrap().iter().map(|record| record.proof.cells.len()).collect()
    };
    assert_eq!(cells_per_record((1..=49).map(|number| cell(number, &[1])).collect()), [48, 1]);
    let mut counts = [0; 64];
    counts[63] = 1;
    assert_eq!(
        cells_per_record((1..=12).map(|number| cell(number, &counts)).chain([cell(13, &[1])]).collect()),
        [12, 1]
    );
}

#[test]
fn the_largest_shape_fits_a_record() {
    // One cell of 64 positions makes the link proof longest, and one small cell adds a 25th range proof.
    let template = prove_one(&two_of_three(), UNIT, &two_cells()).proof;
    let sized_cell = |(positions, index): (usize, u32)| ProvenCell {
        constituency: u32::MAX - 48 + index,
        ballots: if index == 47 { 15 } else { 65_535 },
        commitment: template.cells[0].commitment,
        value_commitments: vec![0; 32 * (positions - 1)],
        share_commitments: vec![0; 32 * 4],
    };
    let mut proof = ProvenCells {
        cells: [64, 14].into_iter().chain([15; 46]).zip(0..).map(sized_cell).collect(),
        ephemeral_key: template.ephemeral_key,
        range_proofs: [577].into_iter().chain([769; 24]).map(|length| vec![0; length].into()).collect(),
        link_proof: vec![0; 32 * 131],
        ciphertext_digests: vec![Digest([0; 32]); 7],
    };
    assert_eq!(proof.check_shape(5, 7), Ok(()));
    assert!((PROOF_BYTES_MAX - 500..=PROOF_BYTES_MAX).contains(&codec::encode(&proof).len()));
    // The remainder is for the header and the rest of the body.
    const { assert!(PROOF_BYTES_MAX + 17 * SIGNERS_MAX + 1_000 <= RECORD_BYTES_MAX) };
    assert_eq!(7 * proof.ciphertext_len(), CIPHERTEXTS_BYTES_MAX);
    proof.cells[1].value_commitments.extend([0; 32]);
    assert_eq!(proof.check_shape(5, 7), Err(Malformed("cells")));
}

#[test]
fn negative_counts_and_wrong_sums_cannot_be_proven() {
    let holders = two_of_three();
    let verify = |ballots: u32, counts: &[i64]| {
        let cells: [(u32, u32, &[i64]); 2] = [(1, 2, &[1, 1]), (2, ballots, counts)];
        forge::prove_counts(&holders, UNIT, &cells, &SEED).unwrap().proof.verify(&holders, UNIT)
    };
    assert_eq!(verify(3, &[1, 2, 0]), Ok(()));
    assert_eq!(verify(0, &[-20, 20, 0]), Err(Malformed("ballots")));
    assert_eq!(verify(1, &[-20, 20, 1]), Err(RangeProof));
    assert_eq!(verify(1, &[1, 1, -1]), Err(RangeProof));
    assert_eq!(verify(40, &[-20, 60, 0]), Err(RangeProof));
    assert_eq!(verify(3, &[1, 2, 5]), Err(LinkProof));
    assert_eq!(verify(3, &[1, 1, 0]), Err(LinkProof));
}

#[test]
fn wrong_sums_in_two_cells_do_not_cancel_out() {
    let cells: [(u32, u32, &[i64]); 2] = [(1, 3, &[1, 4]), (2, 3, &[1, 0])];
    let record = forge::prove_counts(&two_of_three(), UNIT, &cells, &SEED).unwrap();
    assert_eq!(record.proof.verify(&two_of_three(), UNIT), Err(LinkProof));
}

#[test]
fn cell_proof_is_invalid_for_another_unit_or_other_holders() {
    let holders = two_of_three();
    let proof = prove_one(&holders, UNIT, &two_cells()).proof;
    for unit in [UnitId { station: 1002, unit: 1 }, UnitId { station: 1001, unit: 2 }] {
        assert_eq!(proof.verify(&holders, unit), Err(LinkProof));
    }
    for others in [
        holder_set(ElectionId([9; 32]), HOLDERS_RECORD, 2, &[1, 2, 3]),
        holder_set(ELECTION, RecordId([9; 32]), 2, &[1, 2, 3]),
        holder_set(ELECTION, HOLDERS_RECORD, 2, &[1, 2, 4]),
        holder_set(ELECTION, HOLDERS_RECORD, 2, &[2, 1, 3]),
    ] {
        assert_eq!(proof.verify(&others, UNIT), Err(LinkProof));
    }
    let mut moved = proof;
    moved.cells[1].constituency = 3;
    assert_eq!(moved.verify(&holders, UNIT), Err(LinkProof));
}

#[test]
fn a_copied_ephemeral_key_is_invalid_and_draws_no_complaint() {
    let holders = two_of_three();
    let victim = prove_one(&holders, UnitId { station: 7, unit: 1 }, &two_cells()).proof;
    let copy = forge::prove_with_copied_key(&holders, UNIT, &two_cells(), &SEED, victim.ephemeral_key).unwrap();
    assert_eq!(copy.proof.verify(&holders, UNIT), Err(LinkProof));
    assert_eq!(decrypt(&holders, UNIT, &copy, 1).err(), Some(HiddenError::BadShare));
    assert_eq!(
        secret(1).complain(&holders, UNIT, RecordId([5; 32]), &copy.proof, ciphertext(&copy, 1)),
        Err(LinkProof)
    );
}

#[test]
fn a_reused_seed_never_repeats_an_ephemeral_key() {
    let holders = two_of_three();
    let key = |unit, counts: &[u64]| prove_one(&holders, unit, &[cell(1, counts)]).proof.ephemeral_key;
    assert_eq!(key(UNIT, &[1, 2]), key(UNIT, &[1, 2]));
    assert_ne!(key(UNIT, &[1, 2]), key(UNIT, &[2, 1]));
    assert_ne!(key(UNIT, &[1, 2]), key(UnitId { station: 1001, unit: 2 }, &[1, 2]));
    assert_ne!(
        key(UNIT, &[1, 2]),
        prove(&holders, UNIT, &[cell(1, &[1, 2])], &[9; 32]).unwrap()[0].proof.ephemeral_key
    );
}

#[test]
fn each_malformed_proof_field_gives_its_own_error() {
    type Change = fn(&mut ProvenCells);
    let changes: [(Change, HiddenError); 19] = [
        (|proof| proof.cells.clear(), Malformed("cells")),
        (|proof| proof.cells.swap(0, 1), Malformed("cells")),
        (|proof| proof.cells[1].constituency = 1, Malformed("cells")),
        (|proof| proof.cells[1].ballots = 65_536, Malformed("ballots")),
        (|proof| proof.cells[0].value_commitments.push(0), Malformed("value_commitments")),
        (|proof| proof.cells[0].value_commitments = vec![0; 32 * 64], Malformed("value_commitments")),
        (|proof| proof.cells[0].value_commitments[31] |= 0x80, Malformed("value_commitments")),
        (|proof| proof.cells[0].share_commitments.extend([0; 32]), Malformed("share_commitments")),
        (|proof| proof.cells[0].share_commitments[0] |= 1, Malformed("share_commitments")),
        (|proof| proof.ephemeral_key = EncryptionKey([0; 32]), Malformed("ephemeral_key")),
        (|proof| proof.range_proofs.truncate(1), Malformed("range_proofs")),
        (|proof| proof.range_proofs.swap(0, 1), Malformed("range_proofs")),
        (|proof| proof.range_proofs[0][0] = 3, RangeProof),
        (|proof| add_group_order(&mut proof.range_proofs[1][1..33]), RangeProof),
        (|proof| proof.range_proofs[1][33..65].fill(0), RangeProof),
        (|proof| proof.link_proof.extend([0; 32]), Malformed("link_proof")),
        (|proof| add_group_order(&mut proof.link_proof[32..64]), Malformed("link_proof")),
        (|proof| proof.ciphertext_digests.truncate(2), Malformed("ciphertext_digests")),
        (|proof| proof.ciphertext_digests.swap(0, 1), LinkProof),
    ];
    let valid = prove_one(&two_of_three(), UNIT, &two_cells()).proof;
    for (index, (change, error)) in changes.into_iter().enumerate() {
        let mut proof = valid.clone();
        change(&mut proof);
        assert_eq!(proof.verify(&two_of_three(), UNIT), Err(error), "change {index}");
    }
}

#[test]
fn changing_any_element_of_the_encoding_invalidates_the_proof() {
    let holders = two_of_three();
    let bytes = codec::encode(&prove_one(&holders, UNIT, &two_cells()).proof);
    // The step is shorter than a point or scalar, so each of them is changed at least once.
    for offset in (0..bytes.len()).step_by(29) {
        let mut changed = bytes.clone();
        changed[offset] ^= 2;
        if let Ok(proof) = codec::decode::<ProvenCells>(&changed, PROOF_BYTES_MAX) {
            assert!(proof.verify(&holders, UNIT).is_err(), "offset {offset}");
        }
    }
}

#[test]
fn garbage_is_rejected_without_a_panic() {
    let holders = two_of_three();
    let holder = secret(1);
    let valid = prove_one(&holders, UNIT, &two_cells());
    let mut rng = ChaCha20Rng::seed_from_u64(34);
    for round in 0..400 {
        let length = [0, 1, 31, 32, 64, 96, 449, 2_080, 2_112][rng.next_u32() as usize % 9];
        // Zeros are valid points and scalars, so they get further than random bytes.
        let mut garbage = vec![0; length];
        if round % 2 == 0 {
            rng.fill_bytes(&mut garbage);
        }
        let mut proof = valid.proof.clone();
        match rng.next_u32() % 5 {
            0 => proof.cells[0].value_commitments.clone_from(&garbage),
            1 => proof.cells[1].share_commitments.clone_from(&garbage),
            2 => proof.range_proofs[0] = garbage.clone().into(),
            3 => proof.link_proof.clone_from(&garbage),
            _ => proof.ciphertext_digests = vec![Digest([0; 32]); length],
        }
        let number = [0, 1, 3, 8, 255][rng.next_u32() as usize % 5];
        assert!(proof.verify(&holders, UNIT).is_err());
        assert!(proof.extract_ciphertext(&garbage, number).is_err());
        assert!(holder.decrypt_shares(&holders, UNIT, &proof, &garbage).is_err());
        assert!(holder.complain(&holders, UNIT, HOLDERS_RECORD, &proof, ciphertext(&valid, 1)).is_err());
        let sum = SummedShare(garbage.clone());
        assert!(sum.verify(number, length / 32, &ShareCommitments(garbage.clone())).is_err());
        assert!(ShareCommitments::sum(4, [&ShareCommitments(garbage)]).is_err());
        assert!(interpolate(&valid.proof.cells[0].sharing(), &[(number, &sum), (2, &sum)]).is_err());
    }
}
