//! Protocols and corrections that reach the ledger out of order, because anyone can submit a printed one.

use crate::prelude::*;
use crate::verdicts::refused;
use itertools::Itertools as _;

fn hand(first: u64) -> Protocol {
    Protocol { explanation: 1, ..protocol_4(1, &[first, 10 - first, 0, 0, 0], &[(2, [0; 5])]) }
}

fn sign(world: &mut World, body: &Protocol, predecessor: Option<RecordId>) -> Submission {
    let members = members(1);
    let keys: Vec<_> = members.iter().collect();
    let record = Record { supersedes: Maybe(predecessor), ..world.draft(Scope::Unit(unit(1)), &keys, body) };
    Submission::public(record.sign(&keys).unwrap())
}

/// Signs `count` versions of the protocol, each of which names the one before.
fn sign_versions(world: &mut World, count: u64) -> Vec<Submission> {
    let mut versions: Vec<Submission> = Vec::new();
    for first in 0..count {
        versions.push(sign(world, &hand(first), versions.last().map(|last| last.signed.id())));
    }
    versions
}

fn in_force(world: &World) -> RecordId {
    world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id
}

#[test]
fn newest_submitted_version_is_in_force_in_every_order() {
    for order in (0..4).permutations(4) {
        let mut world = closed_world(5);
        let versions = sign_versions(&mut world, 4);
        let mut newest = 0;
        for &index in &order {
            let verdict = world.submit(&versions[index]);
            assert_eq!(verdict.is_accepted(), index >= newest, "{order:?}: version {index} is {verdict}");
            newest = newest.max(index);
            assert_eq!(in_force(&world), versions[newest].signed.id(), "{order:?}");
        }
        if order == [0, 2, 1, 3] {
            let [first, third] = [0, 2].map(|index| versions[index].signed.id());
            assert_eq!(world.state.replaced_protocol(unit(1), &third, None), Some(first));
            check_story(&world);
        }
    }
}

#[test]
fn version_4_rejects_a_correction_of_an_unsent_protocol() {
    let mut world = closed_world(4);
    let versions = sign_versions(&mut world, 2);
    assert_eq!(world.submit(&versions[1]), refused(Refusal::SupersedesInvalid));
}

#[test]
fn correction_of_a_replaced_protocol_is_rejected() {
    let mut world = closed_world(5);
    let versions = sign_versions(&mut world, 2);
    assert!(versions.iter().all(|version| world.submit(version).is_accepted()));
    let stale = sign(&mut world, &hand(7), Some(versions[0].signed.id()));
    assert_eq!(world.submit(&stale), refused(Refusal::SupersedesInvalid));
}

#[test]
fn correction_of_an_unsent_protocol_does_not_replace_a_transcription() {
    let mut world = closed_world(5);
    assert!(world.file_protocol_by(unit(1), &[1, 2].map(record_key), &transcribed(hand(9))).is_accepted());
    let versions = sign_versions(&mut world, 2);
    assert_eq!(world.submit(&versions[1]), refused(Refusal::SupersedesInvalid));
}

/// Returns a ledger in which station 1's printed protocol has arrived before any of its other records.
fn overtaken_world(rules: u32) -> World {
    let mut world = World::open_4(&under(rules, Plan4::new()), &[]);
    world.time_ms = EMBARGO_MS;
    assert!(world.file_protocol(1, &hand(4)).is_accepted());
    world
}

#[test]
fn reports_of_an_offline_station_are_accepted_after_its_printed_protocol() {
    let mut world = overtaken_world(5);
    for phase in [Phase::Open, Phase::Suspend, Phase::Resume, Phase::Close] {
        let verdict = world.report(unit(1), phase, Counters::default());
        assert!(verdict.is_accepted(), "{phase:?} is {verdict}");
    }
    assert_eq!(world.report(unit(1), Phase::Resume, Counters::default()), refused(Refusal::PhaseInvalid));
    check_story(&world);
    assert_eq!(overtaken_world(4).report(unit(1), Phase::Open, Counters::default()), refused(Refusal::PhaseInvalid));
}

#[test]
fn station_with_shown_counts_cannot_open_during_an_extension() {
    let mut world = overtaken_world(5);
    assert!(world.act(1, "1", ActEffect::Extend { until_ms: EMBARGO_MS + 3_600_000 }).is_accepted());
    assert_eq!(world.report(unit(1), Phase::Open, Counters::default()), refused(Refusal::PhaseInvalid));
    check_story(&world);
}
