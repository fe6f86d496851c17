//! Holders' keys, shares, sums and complaints.

use super::secret;
use super::*;
use crate::prelude::*;
use chacha20poly1305::aead::Aead;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce};
use curve25519_dalek::scalar::Scalar;
use itertools::Itertools;
use rand_chacha::ChaCha20Rng;
use rand_core::{Rng, SeedableRng};
use tamga_ledger::commitment::{sum, verify_opening};
use tamga_ledger::hidden::HiddenError::{
    BadShare, CiphertextMismatch, DoesNotOpen, FalseComplaint, KeyProof, Malformed, NotAHolder,
};
use tamga_ledger::hidden::{Complaint, EncryptionKey, ShareCommitments, digest_ciphertext, interpolate};

const RECORD: RecordId = RecordId([5; 32]);

#[test]
fn holders_need_a_sound_threshold_and_distinct_valid_keys() {
    let keys: Vec<_> = (1..=8).map(|holder| secret(holder).encryption_key()).collect();
    let error = |threshold, keys: &[EncryptionKey]| HolderSet::new(ELECTION, HOLDERS_RECORD, threshold, keys).err();
    for (threshold, count) in [(0, 3), (1, 3), (3, 3), (6, 7), (2, 8), (2, 0)] {
        assert_eq!(error(threshold, &keys[..count]), Some(Malformed("threshold")));
    }
    for third in [keys[0], EncryptionKey([0; 32]), EncryptionKey([0xff; 32])] {
        assert_eq!(error(2, &[keys[0], keys[1], third]), Some(Malformed("keys")));
    }
    assert_eq!(error(5, &keys[..7]), None);
}

#[test]
fn possession_is_bound_to_the_key_its_owner_and_the_election() {
    let owner = PublicKey([6; 32]);
    let key = secret(1).encryption_key();
    let mut proof = secret(1).prove_possession(ELECTION, &owner);
    assert_eq!(key.verify_possession(ELECTION, &owner, &proof), Ok(()));
    assert_eq!(key.verify_possession(ElectionId([9; 32]), &owner, &proof), Err(KeyProof));
    assert_eq!(key.verify_possession(ELECTION, &PublicKey([9; 32]), &proof), Err(KeyProof));
    assert_eq!(secret(2).encryption_key().verify_possession(ELECTION, &owner, &proof), Err(KeyProof));
    add_group_order(&mut proof.0[32..]);
    assert_eq!(key.verify_possession(ELECTION, &owner, &proof), Err(KeyProof));
}

#[test]
fn a_key_test_counts_only_for_its_holder_and_holders_record() {
    let holders = two_of_three();
    let proof = secret(2).run_key_test(&holders, &SEED).unwrap();
    assert_eq!(holders.verify_key_test(2, &proof), Ok(()));
    assert_eq!(holders.verify_key_test(1, &proof), Err(KeyProof));
    assert_eq!(holders.verify_key_test(0, &proof), Err(NotAHolder));
    assert_eq!(holder_set(ELECTION, RECORD, 2, &[1, 2, 3]).verify_key_test(2, &proof), Err(KeyProof));
    assert_eq!(secret(4).run_key_test(&holders, &SEED), Err(NotAHolder));
}

#[test]
fn every_quorum_of_holders_opens_the_true_total_of_random_cells() {
    let mut rng = ChaCha20Rng::seed_from_u64(34);
    for (threshold, count) in [(2, 3), (2, 7), (3, 4), (4, 6), (5, 7)] {
        let numbers: Vec<u8> = (1..=count).collect();
        let holders = holder_set(ELECTION, HOLDERS_RECORD, threshold, &numbers);
        let positions = 1 + rng.next_u32() as usize % 5;
        let mut expected = Counts::zero(positions).unwrap();
        let mut sums = vec![Share::zero(positions); count.into()];
        let mut cells = Vec::new();
        for station in 1..=3 {
            let limit = [2, 4, 13_000][rng.next_u32() as usize % 3];
            let mut counts: Vec<u64> = (0..positions).map(|_| rng.next_u64() % limit).collect();
            counts[0] += 1;
            let unit = UnitId { station, unit: 1 };
            let record = prove_one(&holders, unit, &[cell(1, &[0, 1]), cell(2, &counts)]);
            for (sum, holder) in sums.iter_mut().zip(1..) {
                sum.add(&decrypt(&holders, unit, &record, holder).unwrap()[1]).unwrap();
            }
            expected = expected.add(&Counts::new(counts).unwrap()).unwrap();
            cells.push(record.proof.cells[1].clone());
        }
        let sharing = ShareCommitments::sum(threshold, &cells.iter().map(|cell| cell.sharing()).collect_vec()).unwrap();
        let commitment = sum(&cells.iter().map(|cell| cell.commitment).collect_vec());
        let sums = sums.iter().map(Share::reveal).collect_vec();
        for (holder, sum) in (1..).zip(&sums) {
            assert_eq!(sum.verify(holder, positions, &sharing), Ok(()));
        }
        for quorum in numbers.iter().copied().zip(&sums).combinations(threshold.into()) {
            let (counts, factor) = interpolate(&sharing, &quorum).unwrap();
            assert_eq!(counts, expected);
            assert_eq!(verify_opening(&commitment, &counts, factor), Ok(()));
            // One holder fewer would succeed here if the polynomials' degree were too low.
            let lower_degree = ShareCommitments(sharing.0[..sharing.0.len() - 32].to_vec());
            assert!(interpolate(&lower_degree, &quorum[1..]).is_err());
        }
    }
}

#[test]
fn a_wrong_sum_is_attributed_and_opens_nothing() {
    let holders = two_of_three();
    let record = prove_one(&holders, UNIT, &two_cells());
    let sharing = record.proof.cells[0].sharing();
    let [first, second] = [1, 2].map(|holder| decrypt(&holders, UNIT, &record, holder).unwrap()[0].reveal());
    assert_eq!(first.verify(2, 3, &sharing), Err(BadShare));
    assert_eq!(first.verify(0, 3, &sharing), Err(NotAHolder));

    let mut changed = first.clone();
    changed.0[0] ^= 1;
    assert_eq!(changed.verify(1, 3, &sharing), Err(BadShare));
    assert_eq!(interpolate(&sharing, &[(1, &changed), (2, &second)]), Err(DoesNotOpen));
    // A zero at an extra position, and a non-canonical scalar, both satisfy the equation.
    let mut longer = first.clone();
    longer.0.splice(96..96, [0; 32]);
    assert_eq!(longer.verify(1, 3, &sharing), Err(BadShare));
    let mut unreduced = first.clone();
    add_group_order(&mut unreduced.0[..32]);
    assert_eq!(unreduced.verify(1, 3, &sharing), Err(BadShare));

    assert_eq!(interpolate(&sharing, &[(1, &first), (1, &first)]), Err(Malformed("sums")));
    assert_eq!(interpolate(&sharing, &[(1, &first)]), Err(Malformed("sums")));
    assert_eq!(Share::zero(2).add(&Share::zero(3)), Err(Malformed("positions")));
}

#[test]
fn a_total_with_a_negative_count_does_not_open() {
    let holders = two_of_three();
    let record = forge::prove_counts(&holders, UNIT, &[(1, 1, &[-20, 21])], &SEED).unwrap();
    let [first, second] = [1, 2].map(|holder| decrypt(&holders, UNIT, &record, holder).unwrap()[0].reveal());
    assert_eq!(interpolate(&record.proof.cells[0].sharing(), &[(1, &first), (2, &second)]), Err(DoesNotOpen));
}

#[test]
fn a_ciphertext_altered_by_a_node_is_not_blamed_on_the_station() {
    let holders = two_of_three();
    let record = prove_one(&holders, UNIT, &two_cells());
    let proof = &record.proof;
    let mut body = record.ciphertexts.clone();
    assert_eq!(proof.check_ciphertexts(&body), Ok(()));
    assert_eq!(proof.check_ciphertexts(&body[1..]), Err(CiphertextMismatch));
    assert_eq!(proof.check_ciphertexts(&body.repeat(2)), Err(CiphertextMismatch));
    assert_eq!(proof.extract_ciphertext(&body, 0), Err(NotAHolder));
    assert_eq!(proof.extract_ciphertext(&body, 4), Err(NotAHolder));

    *body.last_mut().unwrap() ^= 1;
    assert_eq!(proof.check_ciphertexts(&body), Err(CiphertextMismatch));
    assert_eq!(proof.extract_ciphertext(&body, 3), Err(CiphertextMismatch));
    assert_eq!(proof.extract_ciphertext(&body, 1), Ok(ciphertext(&record, 1)));
    let altered = &body[2 * proof.ciphertext_len()..];
    assert_eq!(secret(3).complain(&holders, UNIT, RECORD, proof, altered), Err(CiphertextMismatch));
    let framed = forge::complain(&secret(3), &holders, UNIT, RECORD, proof, altered).unwrap();
    assert_eq!(framed.verify(&holders, UNIT, RECORD, proof, 3), Err(CiphertextMismatch));
}

#[test]
fn a_bad_share_is_proven_by_its_holder_alone() {
    let holders = two_of_three();
    let record = forge::prove_with_bad_share(&holders, UNIT, &two_cells(), &SEED, 2).unwrap();
    let proof = &record.proof;
    assert_eq!(proof.verify(&holders, UNIT), Ok(()));
    let errors = [1, 2, 3].map(|holder| decrypt(&holders, UNIT, &record, holder).err());
    assert_eq!(errors, [None, Some(BadShare), None]);

    let complaint = secret(2).complain(&holders, UNIT, RECORD, proof, ciphertext(&record, 2)).unwrap();
    let complaint: Complaint = codec::decode(&codec::encode(&complaint), 1_000).unwrap();
    assert_eq!(complaint.verify(&holders, UNIT, RECORD, proof, 2), Ok(()));
    assert_eq!(complaint.verify(&holders, UNIT, RECORD, proof, 1), Err(CiphertextMismatch));
    assert_eq!(complaint.verify(&holders, UNIT, RecordId([9; 32]), proof, 2), Err(KeyProof));
}

#[test]
fn a_holder_cannot_frame_an_honest_station() {
    let holders = two_of_three();
    let record = prove_one(&holders, UNIT, &two_cells());
    let proof = &record.proof;
    assert_eq!(secret(1).complain(&holders, UNIT, RECORD, proof, ciphertext(&record, 1)), Err(FalseComplaint));
    let mut complaint = forge::complain(&secret(1), &holders, UNIT, RECORD, proof, ciphertext(&record, 1)).unwrap();
    assert_eq!(complaint.verify(&holders, UNIT, RECORD, proof, 1), Err(FalseComplaint));
    // Decryption fails with any other key, so the key must be proven.
    complaint.shared_key = secret(9).encryption_key();
    assert_eq!(complaint.verify(&holders, UNIT, RECORD, proof, 1), Err(KeyProof));
    let by_another = forge::complain(&secret(2), &holders, UNIT, RECORD, proof, ciphertext(&record, 1)).unwrap();
    assert_eq!(by_another.verify(&holders, UNIT, RECORD, proof, 1), Err(KeyProof));
}

/// Returns holder 1's cipher, derived as docs/reference/cell-proofs.md describes.
fn derive_cipher(complaint: &Complaint, ephemeral_key: &EncryptionKey) -> ChaCha20Poly1305 {
    let unit = [UNIT.station.to_be_bytes(), UNIT.unit.to_be_bytes()].concat();
    let parts: [&[u8]; 6] = [&ELECTION.0, &HOLDERS_RECORD.0, &unit, &[1], &ephemeral_key.0, &complaint.shared_key.0];
    ChaCha20Poly1305::new(&blake3::derive_key("tamga 2025 share key v1", &parts.concat()).into())
}

fn add_to_scalar(bytes: &mut [u8], addend: Scalar) {
    let scalar = Scalar::from_bytes_mod_order((&*bytes).try_into().expect("a scalar has 32 bytes"));
    bytes.copy_from_slice((scalar + addend).as_bytes());
}

#[test]
fn the_holder_and_the_verifier_of_its_complaint_agree_on_every_kind_of_bad_share() {
    let holders = two_of_three();
    let record = prove_one(&holders, UNIT, &two_cells());
    let mut complaint =
        forge::complain(&secret(1), &holders, UNIT, RECORD, &record.proof, ciphertext(&record, 1)).unwrap();
    let cipher = derive_cipher(&complaint, &record.proof.ephemeral_key);
    let encrypt_changed = |change: fn(&mut [u8])| {
        let mut plaintext = cipher.decrypt(&Nonce::default(), ciphertext(&record, 1)).unwrap();
        change(&mut plaintext);
        cipher.encrypt(&Nonce::default(), plaintext.as_slice()).unwrap()
    };
    let cancelling_errors = encrypt_changed(|shares| {
        add_to_scalar(&mut shares[..32], Scalar::ONE);
        add_to_scalar(&mut shares[128..160], -Scalar::ONE);
    });
    let last_blinding = encrypt_changed(|shares| add_to_scalar(&mut shares[192..], Scalar::ONE));
    let non_canonical = encrypt_changed(|shares| add_group_order(&mut shares[..32]));
    let undecryptable = vec![0; record.proof.ciphertext_len()];
    for bad in [cancelling_errors, last_blinding, non_canonical, undecryptable] {
        let mut proof = record.proof.clone();
        proof.ciphertext_digests[0] = digest_ciphertext(&bad);
        assert_eq!(secret(1).decrypt_shares(&holders, UNIT, &proof, &bad).err(), Some(BadShare));
        complaint.ciphertext = bad;
        assert_eq!(complaint.verify(&holders, UNIT, RECORD, &proof, 1), Ok(()));
    }
}

#[test]
fn secrets_are_not_printed() {
    let share = decrypt(&two_of_three(), UNIT, &prove_one(&two_of_three(), UNIT, &two_cells()), 1).unwrap().remove(0);
    assert_eq!(format!("{share:?} {:?}", share.reveal()), "Share(secret) SummedShare(128 bytes)");
    assert_eq!(format!("{:?}", cell(7, &[1, 2])), "CellOpening(constituency 7, secret)");
    assert_eq!(format!("{:?}", secret(1)), format!("HolderSecret(for {})", hex::encode(secret(1).encryption_key().0)));
}
