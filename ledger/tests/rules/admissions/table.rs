//! The admission table is true, complete and public before the Voting seal, and secret while anyone can vote.

use crate::prelude::*;

/// Station 4 admits three voters of constituency 1 and two of constituency 2.
fn world_with_visitors() -> World {
    let mut world = World::open_4(&Plan4::new(), &[1, 4]);
    world.admit(1, 1, 10..14);
    world.admit(4, 1, 0..3);
    world.admit(4, 3, 0..2);
    world
}

fn close_all(world: &mut World) {
    world.close_4(1, [4, 0]);
    world.close_4(4, [3, 2]);
}

fn publish(world: &mut World, visitors: &[u32]) -> Verdict {
    let table = AdmissionTable { rows: vec![AdmissionRow { unit: unit(4), visitors: visitors.to_vec() }] };
    world.record(Scope::Election, &[&promise_key(2)], &table)
}

fn replay_without_bodies(world: &World) -> State {
    let trust = Trust::from_submission(sign_genesis(world.state.election().unwrap()), None).unwrap();
    let mut auditor = Auditor::new(trust);
    auditor.add(&world.leaves.iter().map(|leaf| leaf.entry.clone()).collect::<Vec<_>>(), &[]);
    assert_eq!(auditor.findings(), []);
    auditor.finish().1
}

#[test]
fn a_guess_during_the_vote_reveals_nothing() {
    let mut world = world_with_visitors();
    assert_eq!(world.state.admission_tables(world.time_ms), []);
    assert_eq!(world.state.admitted_voters(unit(4), 1), None);
    assert_eq!(publish(&mut world, &[3, 2]), refused(Refusal::VotingNotOver));
    assert_eq!(publish(&mut world, &[2, 3]), refused(Refusal::VotingNotOver));
    check_story(&world);
}

#[test]
fn a_node_cannot_publish_a_false_row() {
    let mut world = world_with_visitors();
    close_all(&mut world);
    assert_eq!(publish(&mut world, &[2, 3]), refused(Refusal::AdmissionsDiffer));
    assert_eq!(publish(&mut world, &[3, 20]), refused(Refusal::AdmissionsDiffer));
    assert_eq!(publish(&mut world, &[5]), refused(Refusal::ContentInvalid));
    assert_eq!(publish(&mut world, &[3, 2]), clean());
    check_story(&world);
}

#[test]
fn the_voting_seal_waits_for_a_current_table() {
    let mut world = world_with_visitors();
    close_all(&mut world);
    assert_eq!(world.seal_by(&[1], Stage::Voting), refused(Refusal::SealPremature));
    world.publish_admissions();
    let late = world.identification_with(4, 3, voter(3, 9), 0, vec![]);
    assert!(world.submit(&late).is_accepted());
    assert_eq!(world.state.units_without_admissions().collect::<Vec<_>>(), [unit(4)]);
    assert_eq!(world.seal_by(&[1], Stage::Voting), refused(Refusal::SealPremature));

    // An organisation can stand in for the nodes.
    let table = world.state.admission_tables(world.time_ms).remove(0);
    assert_eq!(world.record(Scope::Election, &[&record_key(3)], &table), clean());
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    let admitted = |station, constituency| world.state.admitted_voters(unit(station), constituency).unwrap();
    assert_eq!([admitted(1, 1), admitted(1, 2), admitted(4, 1), admitted(4, 2)], [4, 0, 3, 3]);
    check_story(&world);
}

#[test]
fn an_auditor_without_confidential_bodies_blocks_the_same_protocols() {
    let mut world = world_with_visitors();
    close_all(&mut world);
    world.time_ms = EMBARGO_MS;
    assert!(world.file_protocol(4, &protocol_4(4, &[], &[(1, [0; 5]), (2, [5, 0, 0, 0, 0])])).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    let audited = replay_without_bodies(&world);
    assert!(audited.block_reason(unit(4)).is_some());
    assert_eq!(audited.reconcile(unit(4)), world.state.reconcile(unit(4)));
}

#[test]
fn a_single_constituency_needs_no_table() {
    let mut world = World::open_4(&Plan4 { single_constituency: true, ..Plan4::new() }, &[4]);
    world.admit(4, 1, 0..3);
    world.close_4(4, [3, 0]);
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    assert_eq!(world.state.admitted_voters(unit(4), 1), Some(3));
    check_story(&world);
}

#[test]
fn a_table_that_exceeds_one_record_is_split() {
    let stations: Vec<u32> = (1..=96).collect();
    let mut plan = Plan4 { more_constituencies: 510, ..Plan4::new() };
    plan.founding.stations = stations.iter().map(|station| (*station, 0, *station)).collect();
    plan.extra.without_scanner = stations.iter().copied().map(unit).collect();
    let mut world = World::open_4(&plan, &stations);
    stations.iter().for_each(|station| world.admit(*station, station % 96 + 1, 0..1));
    stations.iter().for_each(|station| world.close_4(*station, [0, 0]));
    assert_eq!(world.state.admission_tables(world.time_ms).len(), 2);
    assert_eq!(world.seal_voting_4(), clean());
    assert_eq!(world.state.admitted_voters(unit(96), 1), Some(1));
}
