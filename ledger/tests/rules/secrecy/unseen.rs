//! Tests that the audit detects false entries even when it cannot see their content.

use crate::prelude::kit::audited::audited;
use crate::prelude::kit::older_rules::election_under;
use crate::prelude::*;
use crate::rules::protocols::opened_totals::paper;
use crate::verdicts::flagged;
use tamga_ledger::entry::Stub;

fn findings(world: &World, with_bodies: bool) -> Vec<(Check, Option<u64>)> {
    let report = audited(&election_under(3), world, with_bodies);
    report.findings.iter().map(|finding| (finding.check, finding.leaf)).collect()
}

/// Appends an entry without judging it and without a body. Returns the check that the audit fails at that leaf.
fn audit_with(mut world: World, verdict: Verdict, payload: Payload) -> Option<Check> {
    let leaf = world.state.size().get();
    let entry = Entry { time_ms: world.state.sequenced_ms(world.time_ms), verdict, payload };
    let bytes = entry.to_bytes();
    world.state.replay_unread(Some(&entry), &bytes);
    let last = world.leaves.last().unwrap().clone();
    world.leaves.push(NewLeaf { entry: bytes, confidential: Vec::new(), ..last });
    let findings = findings(&world, true);
    assert!(findings.iter().all(|(_, at)| *at == Some(leaf)), "{findings:?}");
    findings.first().map(|(check, _)| *check)
}

fn protocol_stub() -> Stub {
    let signers = vec![id(&member_key(1, 1)), id(&member_key(1, 2))];
    Stub { id: RecordId([7; 32]), kind: Kind::Protocol as u16, signers, author: 0, sequence: 1_000 }
}

#[test]
fn a_stub_needs_the_right_code_for_its_time() {
    let cases = [
        (Refusal::Embargo, [None, Some(Check::VerdictDiffers)]),
        (Refusal::SmallCell, [Some(Check::VerdictDiffers), None]),
        (Refusal::QuorumMissing, [Some(Check::VerdictDiffers); 2]),
    ];
    for (code, expected) in cases {
        let worlds = [World::open_under(3, &[1]), World::evening_under(3, &[1])];
        let found = worlds.map(|world| audit_with(world, refused(code), Payload::Stub(protocol_stub())));
        assert_eq!(found, expected, "{code}");
    }
}

#[test]
fn a_stub_needs_a_kind_with_counts_and_signers_who_may_sign_it() {
    let device = vec![id(&device_key(1))];
    let cases = [
        Stub { kind: Kind::Identification as u16, signers: device.clone(), ..protocol_stub() },
        Stub { signers: device, ..protocol_stub() },
        Stub { signers: vec![KeyId([9; 16])], ..protocol_stub() },
        Stub { signers: vec![], ..protocol_stub() },
        Stub { author: 2, ..protocol_stub() },
    ];
    for stub in cases {
        let found = audit_with(World::open_under(3, &[1]), refused(Refusal::Embargo), Payload::Stub(stub.clone()));
        assert_eq!(found, Some(Check::VerdictDiffers), "{stub:?}");
    }
}

#[test]
fn a_repeated_stub_is_a_duplicate() {
    let mut world = World::open_under(3, &[1]);
    assert_eq!(world.by_members(1, &paper(1, 12, true)), refused(Refusal::Embargo));
    let entry = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
    assert_eq!(audit_with(world, entry.verdict, entry.payload), Some(Check::Duplicate));
}

#[test]
fn an_admission_by_a_members_key_after_the_voting_seal_is_refuted_without_its_body() {
    let mut world = World::evening_under(3, &[1, 2]);
    let member = member_key(2, 1);
    let mut record = world.identification(1, 1, voter(1, 0)).signed.parse().unwrap();
    record.signers = vec![id(&member)];
    let payload = Payload::Full(record.sign(&[&member]).unwrap());
    assert_eq!(audit_with(world, clean(), payload), Some(Check::VerdictDiffers));
}

#[test]
fn the_public_part_of_an_identification_limits_its_verdict() {
    let after_hours_ms = CLOSES_MS + 60_000;
    // Station 1 is open and station 2 is not.
    let cases = [
        (1, NOON_MS, clean(), true),
        (1, NOON_MS, refused(Refusal::NotOnRoll), true),
        (1, NOON_MS, refused(Refusal::UnitNotOpen), false),
        (1, NOON_MS, flagged(&[(FlagCode::OfflineCollision, 3)]), false),
        (1, after_hours_ms, clean(), false),
        (1, after_hours_ms, flagged(&[(FlagCode::OutsideHours, 0)]), true),
        (2, NOON_MS, clean(), false),
        (2, NOON_MS, refused(Refusal::UnitNotOpen), true),
    ];
    for (station, time_ms, verdict, is_possible) in cases {
        let mut world = World::open_under(3, &[1]);
        world.time_ms = time_ms;
        let payload = Payload::Full(world.identification(station, station, voter(station, 0)).signed);
        let found = audit_with(world, verdict.clone(), payload);
        assert_eq!(found, (!is_possible).then_some(Check::VerdictDiffers), "station {station} at {time_ms}: {verdict}");
    }
}

#[test]
fn one_missing_body_after_the_voting_seal_leaves_the_ledger_unchecked_and_accuses_nobody() {
    let mut world = World::open_under(3, &[1]);
    let leaf = world.leaves.len();
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    assert_eq!(world.identify(1, 1, voter(1, 0)), refused(Refusal::AlreadyAdmitted));
    world.leaves[leaf].confidential.clear();
    assert_eq!(findings(&world, true), [], "bodies are not due before the seal");
    world.time_ms = CLOSES_MS;
    world.finish(&[1]);
    assert!(world.seal_voting(&[2, 3, 4]).is_accepted());
    assert_eq!(findings(&world, true), [(Check::BodyMissing, Some(leaf as u64))]);
    assert!(!audited(&election_under(3), &world, true).refutes());
    assert_eq!(findings(&world, false), [], "a copy without any bodies says so in the report");
}
