//! A result is only called sealed, declared or final if that very result was.

use crate::counting::define_rule;
use crate::prelude::*;
use crate::rules_v4::certain::{EMPTY, counted};
use crate::rules_v4::{check_story, clean};
use crate::rules_v5::{QUORUM, enact, under};
use ContestStage::{Archived, ChangedSinceSeal, Counting, Declared, Sealed};
use tamga_labels::status::{ContestStage, ContestStatus, describe_contests};
use tamga_ledger::assessment::{Standing, assess_contests};
use tamga_test_election::counted::{hand_protocol, opening};
use tamga_test_election::protocols::ProtocolsPlan;

/// Stations 1 and 2 are in the first constituency, and station 3 is in the second.
fn count_election(rules: u32) -> World {
    counted(&under(rules, Plan4::new()), [[20, 6, 4, 0, 0], [2, 8, 20, 0, 0], [15, 10, 5, 0, 0]])
}

/// Station 4 has `remote` ballots for the first constituency.
fn count_under_rules_3(remote: u32) -> World {
    let mut world = World::open_under(3, &[1, 2, 3, 4]);
    let hidden = [u64::from(remote), 0, 0, 0, 0];
    (1..=3).for_each(|station| world.admit(station, station, 0..20));
    world.admit(4, 1, 20..20 + remote);
    for (station, ballots) in (1..).zip([[20, 0], [20, 0], [0, 20], [remote.into(), 0]]) {
        world.close_4(station, ballots);
    }
    assert!(world.seal_voting(&[]).is_accepted());
    world.time_ms = EMBARGO_MS;
    for (station, other) in [(1, 2), (2, 2), (3, 1)] {
        let protocol = hand_protocol(station, [30, 20, 0, 20], &[12, 6, 2, 0, 0], &[(other, EMPTY)]);
        assert!(world.by_members(station, &protocol).is_accepted());
    }
    assert!(world.by_members(4, &hand_protocol(4, [0; 4], &[], &[(1, hidden), (2, EMPTY)])).is_accepted());
    if remote > 0 {
        let total = opening(1, hidden, &[(3, 1), (4, 1)], Basis::Hand);
        assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), clean());
    }
    world
}

fn describe(world: &World) -> Vec<ContestStatus> {
    let legal = world.state.legal();
    describe_contests(&world.state, &legal, &assess_contests(&world.state, &legal))
}

fn list_stages(world: &World) -> Vec<(ContestStage, bool)> {
    describe(world).iter().map(|status| (status.stage, status.is_final())).collect()
}

#[test]
fn annulment_after_the_seal_changes_only_its_own_constituency() {
    for rules in [4, 5, 6] {
        let mut world = count_election(rules);
        assert_eq!(list_stages(&world), [(Counting, false); 2]);
        assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
        assert_eq!(list_stages(&world), [(Sealed, true); 2]);
        assert_eq!(enact(&mut world, &QUORUM, Scope::Station(2), ActEffect::Annul), clean());
        assert_eq!(list_stages(&world), [(ChangedSinceSeal, false), (Sealed, true)]);
        check_story(&world);

        let positions = describe(&world)[0].winners.clone();
        assert!(enact(&mut world, &QUORUM, Scope::Constituency(1), ActEffect::Elect { positions }).is_accepted());
        assert_eq!(list_stages(&world), [(Declared, true), (Sealed, true)]);
        assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
        assert_eq!(list_stages(&world), [(Archived, true); 2]);
    }
}

#[test]
fn seal_with_a_false_digest_makes_nothing_final() {
    let mut world = count_election(6);
    let seal = Seal { tally: Maybe(Some(Digest([1; 32]))), ..world.seal_of(Stage::Results) };
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &seal), clean());
    assert_eq!(list_stages(&world), [(ChangedSinceSeal, false); 2]);
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(list_stages(&world), [(Archived, false); 2]);
}

#[test]
fn declared_lists_are_final_only_while_they_keep_their_seats() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 1_000); 3]);
    plan.extra.counting_rules = vec![define_rule("closed-lists method=dhondt")];
    plan.constituencies[0].seats = 10;
    let mut world = plan.found();
    for (station, counts) in (1..).zip([[520, 400, 0, 0, 0], [0, 170, 0, 0, 0], [10, 10, 0, 0, 0]]) {
        assert!(world.publish(station, &counts).is_accepted());
    }
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let declare = |world: &mut World| {
        let declaration = ActEffect::Elect { positions: vec![1, 2] };
        assert!(enact(world, &QUORUM, Scope::Constituency(1), declaration).is_accepted());
    };
    declare(&mut world);
    // Without station 3, the lists still have five seats each. Without station 2 as well, they have six and four.
    assert!(enact(&mut world, &QUORUM, Scope::Station(3), ActEffect::Annul).is_accepted());
    assert_eq!(list_stages(&world), [(Declared, true)]);
    assert!(enact(&mut world, &QUORUM, Scope::Station(2), ActEffect::Annul).is_accepted());
    assert_eq!(list_stages(&world), [(ChangedSinceSeal, false)]);
    assert!(describe(&world)[0].have_seats_changed);
    check_story(&world);
    declare(&mut world);
    assert_eq!(list_stages(&world), [(Declared, true)]);
}

#[test]
fn unproven_total_of_the_oldest_rules_is_never_final() {
    for remote in [0, 10] {
        let mut world = count_under_rules_3(remote);
        assert_eq!(world.seal_by(&[1], Stage::Results), clean());
        assert!(describe(&world).iter().all(|status| status.standing == Standing::Settled), "{:?}", describe(&world));
        assert_eq!(list_stages(&world), [(Sealed, remote == 0), (Sealed, true)]);
        // These seals only cover the counts, which a disqualification leaves as they are.
        assert!(enact(&mut world, &[1], Scope::Constituency(2), ActEffect::Strike { position: 1 }).is_accepted());
        assert_eq!(list_stages(&world), [(Sealed, remote == 0), (ChangedSinceSeal, false)]);
    }
}
