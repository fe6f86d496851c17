//! Small and unused mobile boxes, and other ways to obtain a station's first keys.

use crate::prelude::*;
use crate::rules::objection;
use crate::verdicts::clean;
use tamga_test_election::mobile_box::{BOX, ROOM, WHOLE_STATION, box_members, opening_report, plan};

const UNUSED: UnitSetup = UnitSetup { setup: Setup::Unused.code() };

fn offer<B: Body>(world: &mut World, unit: UnitId, keys: &[SigningKey], body: &B) -> Option<RefusalKind> {
    let record = world.draft(Scope::Unit(unit), &keys.iter().collect::<Vec<_>>(), body);
    objection(world, keys, &record)
}

fn one_voter_at_home(rules: u32) -> World {
    let mut world = World::open_4(&plan(rules), &[1]);
    world.enrol_box();
    assert_eq!(world.by_members_of(BOX, &opening_report()), clean());
    world.admit(1, 1, 0..20);
    world.serve_one_voter_at_home();
    world.close_with_box_scanned();
    assert!(world.seal_voting_4().is_accepted());
    world
}

#[test]
fn counts_for_the_whole_station_stay_hidden_before_and_after_each_protocol() {
    for rules in 4..=6 {
        let mut world = one_voter_at_home(rules);
        let opening = opening(1, WHOLE_STATION, &[(1, 1)], Basis::Machine);
        let copy = world.state.build_copy(1, Vec::new(), WHOLE_STATION.to_vec(), None);
        let check = |world: &mut World| {
            assert_eq!(offer(world, unit(1), &members(1), &opening), Some(RefusalKind::SmallCell));
            for place in [unit(1), BOX] {
                assert_eq!(offer(world, place, &[record_key(3)], &copy), Some(RefusalKind::SmallCell));
            }
        };
        check(&mut world);
        assert!(world.file_protocol(1, &protocol_4(1, &ROOM, &[])).is_accepted());
        check(&mut world);
        assert_eq!(world.by_members_of(BOX, &protocol_4(1, &[], &[(1, [0, 1, 0, 0, 0])])), clean());
        check(&mut world);
        let swapped = world.state.build_copy(1, Vec::new(), vec![8, 0, 12, 0, 0], None);
        assert_eq!(offer(&mut world, unit(1), &[record_key(3)], &swapped), None);
    }
}

#[test]
fn photograph_without_its_counts_is_withheld_beside_a_small_box() {
    let mut world = one_voter_at_home(6);
    assert!(world.file_protocol(1, &protocol_4(1, &ROOM, &[])).is_accepted());
    for (counts, is_public) in [(Vec::new(), false), (ROOM.to_vec(), true)] {
        let copy = world.state.build_copy(1, Vec::new(), counts, Some(Digest([is_public.into(); 32])));
        assert!(world.by_organisations(&[3], Scope::Unit(unit(1)), &copy).is_accepted());
        assert_eq!(world.state.may_be_public(world.state.documents().last().unwrap()), is_public);
    }
}

#[test]
fn copy_reveals_neither_a_small_room_nor_its_sum_with_a_small_box() {
    let small = protocol_4(1, &[], &[(1, [9, 0, 0, 0, 0])]);
    for (of_box, largest) in [(small.clone(), 18), (protocol_4(1, &ROOM, &[]), 29)] {
        let mut world = one_voter_at_home(6);
        assert!(world.file_protocol(1, &small).is_accepted() && world.by_members_of(BOX, &of_box).is_accepted());
        assert_eq!(
            [largest, largest + 1].map(|ballots| world.state.reveals_small_box(unit(1), ballots)),
            [true, false]
        );
    }
}

#[test]
fn unused_box_withholds_no_counts() {
    let mut world = World::open_4(&plan(6), &[1]);
    world.admit(1, 1, 0..20);
    assert!(world.state.reveals_small_box(unit(1), 21), "the box may be offline");
    assert_eq!(world.by_members_of(BOX, &UNUSED), clean());
    assert!(!world.state.reveals_small_box(unit(1), 21));
}

#[test]
fn unused_box_opens_only_with_the_majority_of_its_stations_appointed_members() {
    for rules in [5, 6] {
        let mut world = World::open_4(&plan(rules), &[1]);
        world.enrol_box();
        assert_eq!(offer(&mut world, BOX, &box_members(), &opening_report()), None);
        assert_eq!(world.by_members_of(BOX, &UNUSED), clean());
        assert_eq!(offer(&mut world, BOX, &box_members(), &opening_report()), Some(RefusalKind::BoxUnused));
        assert_eq!(offer(&mut world, BOX, &members(1), &opening_report()), None);
        let imposed = replacement(&world, &member_key(1, 2), &key(903));
        assert!(world.by_organisations(&[1, 2], Scope::Station(1), &imposed).is_accepted());
        let signers = [member_key(1, 1), key(903)];
        assert_eq!(offer(&mut world, BOX, &signers, &opening_report()), Some(RefusalKind::BoxUnused));
        check_story(&world);
    }
}

#[test]
fn imposed_key_is_not_carried_into_the_second_round_since_version_6() {
    for rules in [5, 6] {
        let mut world = World::open_4(&plan(rules), &[1]);
        let imposed = replacement(&world, &member_key(1, 2), &key(903));
        assert!(world.by_organisations(&[1, 2], Scope::Station(1), &imposed).is_accepted());
        let carried = world.state.keys_to_carry(world.state.definition()).keys;
        let is_carried = |key| carried.iter().any(|one| one.key == public(&key));
        assert_eq!([member_key(1, 1), key(903)].map(is_carried), [true, rules == 5]);
    }
}
