//! Tests a seat that needs more than half of the votes of all who took part (part kind 5 of a definition).

use crate::prelude::kit::audited::audited;
use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::kinds::{Code, PartKind};
use tamga_ledger::tally::ContestFigures;
use tamga_test_election::counted::blank_protocol;

/// Returns the usual test definition with `seats` seats per constituency, and one majority part for each item in
/// `rules`.
fn definition(seats: u32, rules: &[u8]) -> Vec<DefinitionPart> {
    let mut parts = parts();
    let mut constituencies: Vec<Constituency> = codec::decode(&parts[0].content, 100_000).unwrap();
    constituencies.iter_mut().for_each(|one| one.seats = seats);
    parts[0].content = codec::encode(&constituencies);
    for rule in rules {
        let content = codec::encode(&MajorityRule { rule: *rule });
        parts.push(DefinitionPart { part_kind: PartKind::MajorityRule.code(), number: parts.len() as u32, content });
    }
    parts
}

/// Defines an election from these parts, and returns it with the verdict on the last part.
fn defined(rules_version: u32, parts: &[DefinitionPart]) -> (Election, World, Verdict) {
    let digests = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let election = Election { rules_version, parts: digests, ..election_2() };
    let mut world = World::empty();
    assert_eq!(world.submit(&sign_genesis(&election)), clean());
    let verdicts = parts.iter().map(|part| world.record(Scope::Election, &[&record_key(1)], part));
    let last = verdicts.last().unwrap();
    (election, world, last)
}

#[test]
fn majority_rule_needs_version_2_a_single_seat_and_no_duplicate() {
    for (rules_version, seats, rules, due) in [
        (2, 1, &[1][..], clean()),
        (2, 2, &[], clean()),
        (1, 1, &[1], refused(Refusal::ContentInvalid)),
        (2, 2, &[1], refused(Refusal::ContentInvalid)),
        (2, 1, &[2], refused(Refusal::ContentInvalid)),
        (2, 1, &[1, 1], refused(Refusal::ContentInvalid)),
    ] {
        let (election, world, last) = defined(rules_version, &definition(seats, rules));
        assert_eq!(last, due, "version {rules_version}, {seats} seats, rules {rules:?}");
        assert_eq!(audited(&election, &world, true).findings, []);
    }
}

/// Submits a hand protocol with these shown counts, and returns its id. It has no ballots of the other constituency.
fn protocol(world: &mut World, station: u32, counts: [u64; 5], replaces: Option<RecordId>) -> RecordId {
    let other = 3 - STATIONS[station as usize - 1].2;
    let invalid = counts[4];
    let all = counts.iter().sum::<u64>();
    let line = |code: &str, value| LineValue { code: code.to_owned(), value };
    let commitment = commit(&Counts::new(vec![0; 5]).unwrap(), &blinding(station, 99, other));
    let body = Protocol {
        lines: vec![line("1", all), line("2", all), line("9", invalid), line("10", all - invalid)],
        counts: counts.to_vec(),
        cells: vec![Cell { constituency: other, papers: 0, commitment }],
        ..blank_protocol()
    };
    let keys = [member_key(station, 1), member_key(station, 2)];
    let keys = [&keys[0], &keys[1]];
    let mut record = world.draft(Scope::Unit(unit(station)), &keys, &body);
    record.supersedes = Maybe(replaces);
    let verdict = world.submit(&Submission::public(record.sign(&keys).unwrap()));
    assert!(verdict.is_accepted(), "{verdict}");
    world.leaves.last().unwrap().id
}

fn act(world: &mut World, number: &str, effect: ActEffect) -> Verdict {
    let act = LegalAct {
        final_act: Code::FALSE,
        document: Digest(*blake3::hash(number.as_bytes()).as_bytes()),
        ..legal_act(number, Issuer::Central, effect)
    };
    world.record(Scope::Constituency(1), &[&record_key(1)], &act)
}

#[test]
fn two_candidates_advance_and_nobody_is_elected_without_more_than_half() {
    let (election, mut world, _) = defined(2, &definition(1, &[1]));
    world.register_keys();
    (1..=3).for_each(|station| assert_eq!(world.roll(station), clean()));
    assert_eq!(world.seal(Stage::Roll), clean());
    (1..=3).for_each(|station| assert_eq!(world.phase(station, Phase::Open, Counters::default()), clean()));
    world.time_ms = CLOSES_MS;
    world.finish(&[1, 2, 3]);
    assert!(world.seal_voting(&[4]).is_accepted());
    world.time_ms = EMBARGO_MS;

    let row = |world: &World| -> ContestFigures { tally(&world.state).constituencies[0].clone() };
    let going_on = |world: &World| row(world).second_round().and_then(|due| due.positions());
    protocol(&mut world, 1, [9, 4, 3, 0, 1], None);
    protocol(&mut world, 3, [12, 0, 0, 0, 0], None);
    assert_eq!((row(&world).elected(), going_on(&world)), (None, None), "counts are missing");
    let first = protocol(&mut world, 2, [7, 3, 4, 2, 0], None);
    // The leader has 16 of 33 votes, and the next two have 7 each. A lot decides which of them also advances.
    let due = row(&world).second_round().unwrap();
    assert_eq!((due.going_on[0].position, &due.tied[..], due.took_part), (1, &[2, 3][..], 33));
    assert_eq!(act(&mut world, "1", ActEffect::Lot { order: vec![3, 2] }), clean());
    assert_eq!((row(&world).elected(), going_on(&world)), (None, Some(vec![1, 3])));
    let not_due = flagged(&[(FlagCode::LotNotDue, 0)]);
    assert_eq!(act(&mut world, "2", ActEffect::Lot { order: vec![2, 3] }), not_due, "the tie is decided");
    // The seat is still open, so declaring either the leader or nobody differs from the computed result.
    for (number, positions) in [("3", vec![1]), ("4", vec![])] {
        let declared = act(&mut world, number, ActEffect::Elect { positions });
        assert_eq!(declared, flagged(&[(FlagCode::SeatsDiffer, 0)]));
        assert!(!row(&world).standing.declared.unwrap().as_computed);
    }
    // A correction gives the leader one more vote: 17 of 33.
    protocol(&mut world, 2, [8, 2, 4, 2, 0], Some(first));
    assert_eq!((row(&world).elected(), row(&world).second_round()), (Some(vec![1]), None));
    assert_eq!(act(&mut world, "5", ActEffect::Elect { positions: vec![1] }), clean());
    assert_eq!(audited(&election, &world, true).findings, []);
}
