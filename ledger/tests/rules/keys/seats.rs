//! Only a majority of a station's appointed seats can sign its protocol, and every other key is reported.

use crate::prelude::kit::planned::member_kinds;
use crate::prelude::*;
use crate::prelude::{EMPTY, presidential, result};
use crate::rules::outcomes::certain::counted;
use crate::rules::{confirm, reasons};
use tamga_ledger::irregularities::{KeyIrregularity, key_notes};
use tamga_ledger::tally::Outcome;

fn register_members(world: &mut World, keys: &[SigningKey]) {
    let grant = |key| world.grant(key, HolderClass::Member, Scope::Station(1), &member_kinds());
    let registration = KeyRegistration { grants: keys.iter().map(grant).collect() };
    assert!(world.by_organisations(&[1, 2], Scope::Election, &registration).is_accepted());
}

fn irregularities(world: &World) -> Vec<KeyIrregularity> {
    key_notes(&world.state).iter().map(|note| note.irregularity).collect()
}

/// Candidate 1 has won with station 1's true protocol.
fn decided(rules: u32) -> World {
    let mut plan = under(rules, presidential());
    if rules == 5 {
        plan.extra.station_limits = vec![StationLimits::new(0, 2, 1, 0)];
    }
    counted(&plan, [[20, 0, 10, 0, 0], [15, 0, 15, 0, 0], EMPTY])
}

fn forge(world: &mut World, keys: &[SigningKey]) -> Verdict {
    world.file_protocol_by(unit(1), keys, &Protocol { explanation: 1, ..protocol_4(1, &[10, 0, 20, 0, 0], &[]) })
}

#[test]
fn second_device_for_an_open_unit_is_reported() {
    for rules in [4, 5] {
        let mut world = World::open_4(&under(rules, presidential()), &[1]);
        assert_eq!(key_notes(&world.state), []);
        let device = key(900);
        let grants = vec![world.grant(&device, HolderClass::Device, Scope::Unit(unit(1)), &[Kind::Identification])];
        assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }), clean());
        let notes: Vec<_> = key_notes(&world.state).iter().map(|note| (note.key, note.irregularity)).collect();
        assert_eq!(notes, [(id(&device), KeyIrregularity::Surplus)]);
    }
}

#[test]
fn second_quorum_is_reported_and_cannot_replace_the_protocol() {
    let extra = [key(901), key(902)];
    let mut world = decided(5);
    register_members(&mut world, &extra);
    assert_eq!(irregularities(&world), [KeyIrregularity::Surplus; 2]);
    assert_eq!(forge(&mut world, &extra), refused(Refusal::QuorumMissing));
    check_story(&world);

    let mut world = decided(4);
    register_members(&mut world, &extra);
    assert_eq!(irregularities(&world), [KeyIrregularity::Surplus; 2]);
    assert!(forge(&mut world, &extra).is_accepted());
    assert_eq!(reasons(&result(&world, 1).doubts), [Reason::UnusualSigners]);
}

#[test]
fn minority_of_members_cannot_take_over_the_keys_of_the_others() {
    let mut plan = under(5, Plan4::new());
    plan.extra.station_limits = vec![StationLimits::new(1, 5, 1, 0)];
    let mut world = World::enrolled_4(&plan);
    let [third, fourth, fifth] = [3, 4, 5].map(|member| member_key(1, member));
    register_members(&mut world, &[third.clone(), fourth, fifth.clone()]);
    assert_eq!(key_notes(&world.state), []);

    let [chair, secretary] = members(1);
    let body = replacement(&world, &fifth, &key(910));
    assert_eq!(world.record(Scope::Station(1), &[&chair, &secretary], &body), refused(Refusal::QuorumMissing));
    assert_eq!(world.record(Scope::Station(1), &[&chair, &secretary, &third], &body), clean());
    assert_eq!(irregularities(&world), [KeyIrregularity::Replacement]);
    check_story(&world);
}

#[test]
fn protocol_signed_with_imposed_keys_counts_only_once_confirmed() {
    let mut world = decided(5);
    let imposed = [key(901), key(902)];
    for (old, new) in members(1).iter().zip(&imposed) {
        let body = replacement(&world, old, new);
        assert!(world.by_organisations(&[1, 2], Scope::Station(1), &body).is_accepted());
    }
    assert_eq!(irregularities(&world), [KeyIrregularity::Imposed; 2]);
    assert!(forge(&mut world, &imposed).is_accepted());
    assert_eq!(world.state.block_reason(unit(1)), Some(BlockReason::ImposedKeys));
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);
    assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
    assert_eq!(result(&world, 1).elected[0].position, 3);
    check_story(&world);
}

#[test]
fn members_who_enrol_with_a_mobile_boxs_first_device_have_seats_of_their_own() {
    for rules in [4, 5] {
        let plan = under(rules, Plan4 { mobile_boxes: vec![1], ..presidential() });
        let mut world = counted(&plan, [[20, 0, 10, 0, 0], EMPTY, EMPTY]);
        let mobile = UnitId { station: 1, unit: 2 };
        let enrol = |world: &mut World, seed: u32| {
            let keys = [seed, seed + 1, seed + 2].map(key);
            let grant = |key| world.grant(key, HolderClass::Member, Scope::Unit(mobile), &member_kinds());
            let mut grants: Vec<_> = keys.iter().map(grant).collect();
            grants.push(world.grant(&key(seed + 3), HolderClass::Device, Scope::Unit(mobile), &[Kind::Identification]));
            assert!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
            keys
        };
        let empty = protocol_4(1, &[], &[(1, EMPTY)]);
        let first = enrol(&mut world, 900);
        assert_eq!(key_notes(&world.state), []);
        assert!(world.file_protocol_by(mobile, &first[..2], &empty).is_accepted());
        assert!(world.file_protocol_by(mobile, &members(1), &empty).is_accepted());

        let later = enrol(&mut world, 910);
        assert!(irregularities(&world).contains(&KeyIrregularity::Surplus));
        assert_eq!(world.file_protocol_by(mobile, &later, &empty).is_accepted(), rules == 4);
        check_story(&world);
    }
}
