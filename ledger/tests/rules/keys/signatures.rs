//! The commission never acts alone on counts, and cannot withhold a seal.

use crate::prelude::*;
use crate::verdicts::flagged;
use curve25519_dalek::ristretto::CompressedRistretto;
use curve25519_dalek::scalar::Scalar;
use tamga_ledger::commitment::{Commitment, generator};
use tamga_ledger::kinds::ClosureReason;
use tamga_ledger::verdict::FlagCode::{ClosedByCommission, Transcribed, UnitsNeverOpened, WithoutCommission};

const GRACE_END_MS: u64 = CLOSES_MS + 7_200_000;
const QUORUM: [u32; 3] = [2, 3, 4];

fn sealed_world(plan: &Plan4) -> World {
    let mut world = World::open_4(plan, &[]);
    assert!(world.seal_voting_4().is_accepted());
    world
}

fn empty_protocol() -> Protocol {
    protocol_4(4, &[], &[(1, [0; 5]), (2, [0; 5])])
}

fn file(world: &mut World, organisations: &[u32], body: &Protocol) -> Verdict {
    let keys: Vec<_> = organisations.iter().copied().map(record_key).collect();
    world.file_protocol_by(unit(4), &keys, body)
}

#[test]
fn a_transcription_needs_a_second_organisation() {
    let mut world = sealed_world(&Plan4::new());
    let body = transcribed(empty_protocol());
    assert_eq!(file(&mut world, &[1], &body), refused(Refusal::SecondSignatureMissing));
    assert_eq!(file(&mut world, &[2, 3], &body), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.file_protocol(4, &body), refused(Refusal::KeyNotAuthorised));
    assert_eq!(file(&mut world, &[1, 2], &empty_protocol()), refused(Refusal::KeyNotAuthorised));
    assert_eq!(file(&mut world, &[1, 2], &body), flagged(&[(Transcribed, 0)]));
    assert!(file(&mut world, &QUORUM, &body).is_accepted());
    assert!(world.state.was_transcribed(unit(4)));
    check_story(&world);
}

#[test]
fn a_protocol_without_ballots_cannot_commit_to_moved_votes() {
    let mut world = sealed_world(&Plan4::new());
    let point = |position| CompressedRistretto(generator(position).unwrap()).decompress().unwrap();
    let minus_and_plus_twenty = (point(2) - point(0)) * Scalar::from(20_u64);
    let mut body = transcribed(empty_protocol());
    body.cells[0].commitment = Commitment::from_bytes(minus_and_plus_twenty.compress().to_bytes()).unwrap();
    assert_eq!(file(&mut world, &[1], &body), refused(Refusal::SecondSignatureMissing));
    assert_eq!(file(&mut world, &[1, 2], &body), refused(Refusal::ContentInvalid));
    check_story(&world);
}

#[test]
fn the_commission_cannot_seal_the_results_or_the_archive_alone() {
    let mut world = sealed_world(&Plan4::new());
    for stage in [Stage::Results, Stage::Archive] {
        assert_eq!(world.seal_by(&[1], stage), refused(Refusal::SecondSignatureMissing));
        assert_eq!(world.seal_by(&[2, 3], stage), refused(Refusal::GovernanceQuorum));
        assert_eq!(world.seal_by(&[1, 3], stage), clean());
    }
    check_story(&world);
}

#[test]
fn a_quorum_ends_the_voting_once_the_grace_period_is_over() {
    let mut world = World::open_4(&Plan4::new(), &[4]);
    world.admit(4, 1, 0..2);
    let scope = Scope::Unit(unit(4));
    let closure = UnitClosure { reason: ClosureReason::Connection.code() };
    world.time_ms = GRACE_END_MS - 1;
    assert_eq!(world.by_organisations(&QUORUM, scope, &closure), refused(Refusal::CommissionNotLate));
    world.time_ms = GRACE_END_MS;
    assert_eq!(world.by_organisations(&[2, 3], scope, &closure), refused(Refusal::GovernanceQuorum));
    let verdict = world.by_organisations(&QUORUM, scope, &closure);
    assert_eq!(verdict, flagged(&[(ClosedByCommission, 1), (WithoutCommission, 0)]));
    world.publish_admissions();
    assert_eq!(world.seal_by(&[2], Stage::Voting), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.seal_by(&QUORUM, Stage::Voting), flagged(&[(UnitsNeverOpened, 3), (WithoutCommission, 0)]));
    check_story(&world);
}

#[test]
fn an_extension_moves_the_grace_period() {
    let mut world = World::open_4(&Plan4::new(), &[]);
    assert_eq!(world.act(1, "1", ActEffect::Extend { until_ms: CLOSES_MS + 3_600_000 }), clean());
    world.time_ms = GRACE_END_MS;
    assert_eq!(world.seal_by(&QUORUM, Stage::Voting), refused(Refusal::CommissionNotLate));
    world.time_ms = GRACE_END_MS + 3_600_000;
    assert!(world.seal_by(&QUORUM, Stage::Voting).is_accepted());
}

#[test]
fn a_quorum_seals_the_results_only_after_their_deadline() {
    let mut plan = Plan4::new();
    plan.choices().deadlines.result_ms = 86_400_000;
    let mut world = sealed_world(&plan);
    world.time_ms = GRACE_END_MS;
    assert_eq!(world.seal_by(&QUORUM, Stage::Results), refused(Refusal::CommissionNotLate));
    world.time_ms = CLOSES_MS + 86_400_000;
    let verdict = world.seal_by(&QUORUM, Stage::Results);
    assert!(verdict.flags().iter().any(|flag| flag.code == WithoutCommission as u16), "{verdict}");
    check_story(&world);
}

#[test]
fn a_quorum_cannot_seal_the_roll() {
    let mut world = World::enrolled_4(&Plan4::new());
    assert_eq!(world.seal_by(&QUORUM, Stage::Roll), refused(Refusal::KeyNotAuthorised));
}
