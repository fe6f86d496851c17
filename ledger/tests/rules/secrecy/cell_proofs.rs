//! Hidden cells only count with a valid proof, and shares stay out of everything public.

use crate::prelude::kit::audited::audited;
use crate::prelude::kit::remote::Hidden;
use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::hidden::ProvenRecord;
use tamga_ledger::remote::CellStatus;
use tamga_ledger::submission::{Authentic, LARGE_SUBMISSION_BYTES_MAX, SUBMISSION_BYTES_MAX};

/// The ballots of each remote station.
pub(crate) const CELLS: [Hidden; 2] = [(1, [2, 1, 1, 0, 1]), (2, [0, 2, 0, 0, 0])];

/// Returns a world after the Voting seal. Its remote stations are numbered from 4, and each has admitted five voters of
/// constituency 1 and two of constituency 2. The ordinary stations never opened.
pub(crate) fn evening(remote_stations: u32) -> World {
    let mut world = voting(remote_stations);
    assert!(world.seal_voting_4().is_accepted());
    world
}

/// Returns the same world with its stations closed, before the Voting seal and the end of the embargo.
pub(crate) fn voting(remote_stations: u32) -> World {
    let stations: Vec<u32> = (4..4 + remote_stations).collect();
    let mut plan = Plan4::new();
    plan.founding.stations.truncate(3);
    plan.founding.stations.extend(stations.iter().map(|station| (*station, 1, 0)));
    let mut world = World::open_4(&plan, &stations);
    for (index, station) in (0..).zip(&stations) {
        world.admit(*station, 1 + index / 6, index % 6 * 5..index % 6 * 5 + 5);
        world.admit(*station, 3, index * 2..index * 2 + 2);
    }
    for station in stations {
        world.close_4(station, [5, 2]);
    }
    world
}

fn status(world: &World, station: u32, constituency: u32) -> Option<CellStatus> {
    world.state.hidden_cell_in_force(unit(station), constituency).map(|cell| cell.status)
}

fn authentic(world: &World, submission: &Submission) -> Authentic {
    authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap()
}

/// Files a protocol whose five ballots for constituency 1 take 20 votes from one candidate and give them to another,
/// and returns the best attempt at proving it.
fn file_forgery(world: &mut World, station: u32) -> ProvenRecord {
    let holders = world.state.holder_set().unwrap();
    let forged = forge::prove_counts(&holders, unit(station), &[(1, 5, &[-20, 0, 25, 0, 0])], &[9; 32]).unwrap();
    let mut protocol = protocol_4(station, &[], &CELLS);
    protocol.cells[0].commitment = forged.proof.cells[0].commitment;
    assert!(world.file_protocol(station, &protocol).is_accepted());
    forged
}

#[test]
fn a_station_proves_its_cells_without_waiting_for_the_voting_seal() {
    let mut world = voting(1);
    let proven = world.prove(unit(4), &CELLS);
    assert_eq!(world.file_proof(4, &proven), refused(Refusal::ProofCellsDiffer), "the protocol comes first");
    assert_eq!(world.leaves.last().unwrap().confidential, [0_u8; 0], "the shares of a rejected record are not stored");

    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    assert_eq!(world.state.unproven_cells(unit(4)), [1, 2]);
    assert_eq!(world.file_proof(4, &proven), clean());
    assert_eq!(world.leaves.last().unwrap().confidential, proven.ciphertexts);
    assert_eq!(world.state.unproven_cells(unit(4)), [0_u32; 0]);
    check_story(&world);
}

#[test]
fn a_cell_with_minus_twenty_votes_cannot_be_proven_and_joins_no_total() {
    let mut world = evening(3);
    for station in [4, 5] {
        assert!(world.count_4(station, &[], &CELLS).is_accepted());
    }
    let forged = file_forgery(&mut world, 6);
    assert_eq!(world.file_proof(6, &forged), refused(Refusal::ProofInvalid));
    assert_eq!(status(&world, 6, 1), Some(CellStatus::Unproven));

    assert_eq!(world.release_totals(&[1, 2]), [1]);
    assert_eq!(world.state.opened_total(1).unwrap().1.counts, [4, 2, 2, 0, 2]);
    check_story(&world);
}

#[test]
fn the_commission_cannot_move_votes_with_a_transcribed_protocol_without_ballots() {
    let mut world = evening(2);
    let holders = world.state.holder_set().unwrap();
    let forged = forge::prove_counts(&holders, unit(1), &[(1, 0, &[-20, 0, 20, 0, 0])], &[9; 32]).unwrap();
    let mut protocol = transcribed(protocol_4(1, &[], &[(1, [0; 5]), (2, [0; 5])]));
    protocol.cells[0].commitment = forged.proof.cells[0].commitment;
    assert!(!world.file_protocol_by(unit(1), &[record_key(1)], &protocol).is_accepted());
    assert!(!world.file_protocol_by(unit(1), &[record_key(1), record_key(2)], &protocol).is_accepted());
    let proof = world.sign_proof(unit(1), &[record_key(1), record_key(2)], &forged);
    assert_eq!(world.submit(&proof), refused(Refusal::ContentInvalid));
    check_story(&world);
}

#[test]
fn an_audit_finds_an_invalid_proof_that_all_nodes_accepted() {
    let mut world = evening(1);
    let forged = file_forgery(&mut world, 4);
    let submission = world.sign_proof(unit(4), &members(4), &forged);
    let payload = Payload::Full(submission.signed.clone());
    let entry = Entry { time_ms: world.state.time_ms(), verdict: clean(), payload };
    let record = authentic(&world, &submission);
    let leaf = world.state.replay(&entry, &entry.to_bytes(), record).unwrap();
    let index = leaf.index.get();
    world.leaves.push(NewLeaf { entry: entry.to_bytes(), ..leaf });

    let report = audited(world.state.election().unwrap(), &world, false);
    let found: Vec<_> = report.findings.iter().map(|finding| (finding.check, finding.leaf, finding.station)).collect();
    assert_eq!(found, [(Check::VerdictDiffers, Some(index), Some(4))]);
    assert!(report.findings[0].text.contains("proof-invalid"), "{}", report.findings[0].text);
    assert!(!report.not_proven.contains(&NotProven::ClosedCells));
}

#[test]
fn an_audit_tells_an_invalid_proof_from_the_valid_ones_in_its_batch() {
    let mut world = evening(3);
    let forged = file_forgery(&mut world, 5);
    for station in [4, 6] {
        assert!(world.file_protocol(station, &protocol_4(station, &[], &CELLS)).is_accepted());
    }
    let valid = [4, 6].map(|station| world.prove(unit(station), &CELLS));
    assert_eq!(world.file_proof(4, &valid[0]), clean());
    assert_eq!(world.file_proof(5, &forged), refused(Refusal::ProofInvalid));
    assert!(!world.ends_with_stub());
    assert_eq!(world.file_proof(6, &valid[1]), clean());

    // With one thread, neighbouring proofs share a batch.
    let one_thread = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
    let report = one_thread.install(|| audited(world.state.election().unwrap(), &world, false));
    assert!(report.findings.is_empty(), "{:?}", report.findings);
}

#[test]
fn a_station_cannot_copy_another_units_cells_or_ephemeral_key() {
    let mut world = evening(2);
    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    let original = world.prove(unit(4), &CELLS);
    assert_eq!(world.file_proof(4, &original), clean());

    assert!(world.file_protocol(5, &protocol_4(4, &[], &CELLS)).is_accepted());
    assert_eq!(world.file_proof(5, &original), refused(Refusal::ProofInvalid));

    assert!(world.file_protocol(5, &protocol_4(5, &[], &CELLS)).is_accepted());
    let mut with_copied_key = world.prove(unit(5), &CELLS);
    with_copied_key.proof.ephemeral_key = original.proof.ephemeral_key;
    assert_eq!(world.file_proof(5, &with_copied_key), refused(Refusal::ProofInvalid));
    check_story(&world);
}

#[test]
fn a_proof_must_be_for_the_holders_in_force_and_the_whole_ballot() {
    let mut world = evening(1);
    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    let proven = world.prove(unit(4), &CELLS);
    let good = CellProof::new(world.state.holders().unwrap(), proven.proof.clone());
    let reversed = good.encryption_keys.iter().rev().copied().collect();
    for body in [
        CellProof { holders: RecordId([1; 32]), ..good.clone() },
        CellProof { threshold: 3, ..good.clone() },
        CellProof { encryption_keys: reversed, ..good },
    ] {
        let submission = world.sign_proof_body(unit(4), &members(4), &body, &proven.ciphertexts);
        assert_eq!(world.submit(&submission), refused(Refusal::ContentInvalid));
    }

    // This proof is valid, but hides votes at a position that the ballot does not have.
    let holders = world.state.holder_set().unwrap();
    let long = forge::prove_counts(&holders, unit(4), &[(1, 5, &[0, 0, 0, 0, 0, 5])], &[9; 32]).unwrap();
    assert_eq!(long.proof.verify(&holders, unit(4)), Ok(()));
    let mut protocol = protocol_4(4, &[], &CELLS);
    protocol.cells[0].commitment = long.proof.cells[0].commitment;
    assert!(world.file_protocol(4, &protocol).is_accepted());
    assert_eq!(world.file_proof(4, &long), refused(Refusal::ProofCellsDiffer));
    check_story(&world);
}

#[test]
fn a_single_key_cannot_make_a_node_verify_a_proof() {
    let mut world = evening(1);
    let forged = file_forgery(&mut world, 4);
    let alone = world.sign_proof(unit(4), &[member_key(4, 1)], &forged);
    let alone = authentic(&world, &alone);
    assert!(!world.state.is_proof_worth_verifying(world.time_ms, &alone));
    assert_eq!(world.state.review(world.time_ms, &alone), Some(refused(Refusal::QuorumMissing)));

    let submission = world.sign_proof(unit(4), &members(4), &forged);
    let record = authentic(&world, &submission);
    assert!(world.state.is_proof_worth_verifying(world.time_ms, &record));
    assert_eq!(world.state.review_draft(world.time_ms, &submission.signed.record), Ok(Some(clean())));
    assert_eq!(world.state.review_without_proof(world.time_ms, &record), Some(clean()));
    // The preview must not have stored its assumption.
    assert_eq!(record.verify_proof(), Some(false));
    assert_eq!(world.state.review_without_proof(world.time_ms, &record), Some(refused(Refusal::ProofInvalid)));
    assert_eq!(world.submit(&submission), refused(Refusal::ProofInvalid));
}

#[test]
fn organisations_prove_only_a_transcribed_protocol_and_never_alone() {
    let mut world = evening(1);
    let both = [record_key(1), record_key(2)];
    let protocol = protocol_4(4, &[], &CELLS);
    assert!(world.file_protocol(4, &protocol).is_accepted());
    let proven = world.prove(unit(4), &CELLS);
    let submit = |world: &mut World, keys: &[SigningKey]| {
        let submission = world.sign_proof(unit(4), keys, &proven);
        world.submit(&submission)
    };
    assert_eq!(submit(&mut world, &both), refused(Refusal::KeyNotAuthorised));
    assert!(world.file_protocol_by(unit(4), &both, &transcribed(protocol)).is_accepted());
    assert_eq!(submit(&mut world, &both[..1]), refused(Refusal::SecondSignatureMissing));
    assert_eq!(submit(&mut world, &both), clean());
    check_story(&world);
}

#[test]
fn a_correction_keeps_the_proofs_of_unchanged_cells_and_a_cell_has_at_most_three() {
    let mut world = evening(1);
    assert!(world.count_4(4, &[], &CELLS).is_accepted());
    let corrected = [(1, [1, 2, 1, 0, 1]), CELLS[1]];
    assert!(world.file_protocol(4, &protocol_4(4, &[], &corrected)).is_accepted());
    assert_eq!(world.state.unproven_cells(unit(4)), [1]);
    for verdict in [clean(), clean(), refused(Refusal::TooManyProofs)] {
        assert_eq!(world.file_proof(4, &world.prove(unit(4), &corrected)), verdict);
    }
    assert_eq!(world.file_proof(4, &world.prove(unit(4), &corrected[..1])), clean());
    check_story(&world);
}

#[test]
fn altered_or_missing_shares_never_become_a_leaf() {
    let mut world = evening(1);
    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    let proven = world.prove(unit(4), &CELLS);
    let good = world.sign_proof(unit(4), &members(4), &proven);
    let mut altered = proven.ciphertexts.clone();
    altered[7] ^= 1;
    let body = CellProof::new(world.state.holders().unwrap(), proven.proof.clone());
    for submission in [
        Submission { confidential: altered.clone(), ..good.clone() },
        Submission::public(good.signed.clone()),
        // The station itself signs a body that differs from the digests in its proof.
        world.sign_proof_body(unit(4), &members(4), &body, &altered),
    ] {
        let outcome = world.try_submit(&submission);
        assert!(matches!(outcome, Outcome::Rejected(Rejection::ConfidentialDigest)), "{outcome:?}");
    }

    let padded = |signed, bytes| Submission { signed, confidential: vec![0; bytes] }.to_bytes();
    let other_kind = signed(world.leaves.last().unwrap());
    assert!(Submission::from_bytes(&padded(good.signed.clone(), SUBMISSION_BYTES_MAX)).is_ok());
    assert!(Submission::from_bytes(&padded(good.signed, LARGE_SUBMISSION_BYTES_MAX)).is_err());
    assert!(Submission::from_bytes(&padded(other_kind, SUBMISSION_BYTES_MAX)).is_err());
}

fn complain(world: &mut World, holder: u8, station: u32, complaint: &ShareComplaint) -> Verdict {
    world.record(Scope::Unit(unit(station)), &[&holder_key(holder)], complaint)
}

#[test]
fn a_false_complaint_excludes_nothing_and_publishes_no_share() {
    let mut world = evening(2);
    assert!(world.file_protocol(4, &protocol_4(4, &[], &CELLS)).is_accepted());
    assert_eq!(world.file_proof(4, &world.prove_with_bad_share(unit(4), &CELLS, 3)), clean());
    let about_good_share = world.complaint(1, unit(4));
    let of_holder_3 = world.complaint(3, unit(4));
    let mut with_other_ciphertext = about_good_share.clone();
    with_other_ciphertext.evidence.ciphertext[0] ^= 1;
    let mut with_other_key = about_good_share.clone();
    with_other_key.evidence.shared_key = of_holder_3.evidence.shared_key;

    for complaint in [&about_good_share, &of_holder_3, &with_other_ciphertext, &with_other_key] {
        assert_eq!(complain(&mut world, 1, 4, complaint), refused(Refusal::ComplaintUnfounded));
        assert!(world.ends_with_stub());
    }
    assert_eq!(complain(&mut world, 3, 5, &of_holder_3), refused(Refusal::ProofUnknown));
    assert!(world.ends_with_stub());
    assert_eq!(status(&world, 4, 1), Some(CellStatus::Proven));
    check_story(&world);
}

#[test]
fn a_bad_share_excludes_the_record_for_all_holders_until_the_station_replaces_it() {
    let mut world = evening(3);
    for station in [4, 5] {
        assert!(world.count_4(station, &[], &CELLS).is_accepted());
    }
    assert!(world.file_protocol(6, &protocol_4(6, &[], &CELLS)).is_accepted());
    assert_eq!(world.file_proof(6, &world.prove_with_bad_share(unit(6), &CELLS, 3)), clean());
    let proof_leaf = world.state.leaf_of(&last_id(&world)).unwrap();
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);

    let complaint = world.complaint(3, unit(6));
    assert_eq!(complain(&mut world, 3, 6, &complaint), flagged(&[(FlagCode::ShareInvalid, proof_leaf)]));
    assert_eq!(complain(&mut world, 3, 6, &complaint), refused(Refusal::ComplaintExists));
    assert_eq!([status(&world, 6, 1), status(&world, 6, 2)], [Some(CellStatus::Complained); 2]);
    assert_eq!(world.by_holder(2, &approval), refused(Refusal::ReleaseSetUnknown), "the proposal has lapsed");
    assert_eq!(world.state.next_release_set(1, &world.state.legal()).unwrap().ballots(), 10);

    assert_eq!(world.file_proof(6, &world.prove(unit(6), &CELLS)), clean());
    assert!(world.state.is_cell_known(unit(6), 1));
    assert_eq!(world.release_totals(&[3, 2]), [1]);
    assert_eq!(world.state.opened_total(1).unwrap().1.counts, [6, 3, 3, 0, 3]);
    check_story(&world);
}
