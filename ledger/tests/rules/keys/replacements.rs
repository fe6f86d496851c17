//! A station survives a lost key or machine, and no single party can give itself a station's keys.

use crate::prelude::kit::planned::member_kinds;
use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::kinds::Code;

const STATION: Scope = Scope::Station(1);

/// Returns a world in which station 1 has a mobile box and three members, and has opened. The quorum is two.
fn open() -> World {
    let mut plan = Plan4 { mobile_boxes: vec![1], ..Plan4::new() };
    plan.extra.territories =
        vec![Territory::new(1, 0, title("north"), vec![1, 2]), Territory::new(2, 0, title("south"), vec![3, 4])];
    let mut world = World::open_4(&plan, &[]);
    assert_eq!(register_member(&mut world, &member_key(1, 3), STATION), clean());
    assert_eq!(world.report(unit(1), Phase::Open, Counters::default()), clean());
    world
}

fn register_member(world: &mut World, key: &SigningKey, scope: Scope) -> Verdict {
    let grants = vec![world.grant(key, HolderClass::Member, scope, &member_kinds())];
    world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants })
}

fn by_members(world: &mut World, body: &KeyReplacement) -> Verdict {
    let [chair, secretary] = members(1);
    world.record(STATION, &[&chair, &secretary], body)
}

/// Returns the verdict on an interim report of station 1 that these keys sign.
fn report(world: &mut World, signers: &[&SigningKey]) -> Verdict {
    let body = bodies::phase(Phase::Balance, VOTERS_A_STATION, world.true_counters(1), id(signers[0]));
    world.record(Scope::Unit(unit(1)), signers, &body)
}

#[test]
fn the_remaining_quorum_replaces_a_member_and_the_old_key_stops_at_once() {
    let mut world = open();
    let old = member_key(1, 3);
    let new = key(900);
    let body = replacement(&world, &old, &new);
    assert_eq!(by_members(&mut world, &body), clean());
    assert_eq!(report(&mut world, &[&member_key(1, 1), &old]), refused(Refusal::KeyRevoked));
    assert_eq!(report(&mut world, &[&new, &member_key(1, 1)]), clean());
    assert_eq!(world.state.members_of(unit(1)).len(), 3);
    assert_eq!(world.state.replacement_of(&id(&old)), Some(id(&new)));

    let clone = replacement(&world, &old, &key(901));
    assert_eq!(by_members(&mut world, &clone), refused(Refusal::KeyUnknown), "one seat never becomes two");
    check_story(&world);
}

#[test]
fn two_organisations_replace_a_lost_machine_with_all_its_keys() {
    let mut world = open();
    let [chair, secretary] = members(1);
    let stolen = KeyRevocation { keys: vec![id(&device_key(1))], reason: RotationReason::Lost.code() };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &stolen), clean());
    let mut body = replacement(&world, &device_key(1), &key(900));
    body.keys.extend(replacement(&world, &chair, &key(901)).keys);
    body.keys.extend(replacement(&world, &secretary, &key(902)).keys);
    body.keys.sort_by_key(|new| new.old);
    assert_eq!(world.by_organisations(&[1, 3], STATION, &body), flagged(&[(FlagCode::LateMemberKeys, 2)]));
    assert_eq!(report(&mut world, &[&key(901), &key(902)]), clean());
    let device = world.state.key(&id(&key(900))).unwrap();
    assert_eq!((device.class, device.scope, device.revoked), (HolderClass::Device, Scope::Unit(unit(1)), None));
    assert_eq!(world.state.next_number(&id(&key(900))), Some(1));
    check_story(&world);
}

#[test]
fn the_commission_and_its_territorial_commissions_cannot_create_a_quorum() {
    let mut world = open();
    let kinds = [Kind::Key, Kind::KeyReplacement];
    let [north, south] = [key(910), key(911)];
    let grants = [(&north, 1), (&south, 2)]
        .map(|(key, territory)| world.grant(key, HolderClass::Territorial, territory_scope(territory), &kinds));
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: grants.into() }), clean());

    let body = replacement(&world, &member_key(1, 1), &key(900));
    let [commission, second, third] = [1, 2, 3].map(record_key);
    let member = member_key(1, 2);
    for (signers, refusal) in [
        (&[&commission][..], Refusal::SecondSignatureMissing),
        (&[&north], Refusal::SecondSignatureMissing),
        (&[&commission, &north], Refusal::KeyNotAuthorised),
        (&[&commission, &member], Refusal::KeyNotAuthorised),
        (&[&south, &second], Refusal::KeyNotAuthorised),
        (&[&second, &third], Refusal::KeyNotAuthorised),
    ] {
        assert_eq!(world.record(STATION, signers, &body), refused(refusal));
    }
    let late = flagged(&[(FlagCode::LateMemberKeys, 1)]);
    assert_eq!(world.record(STATION, &[&north, &second], &body), late);
    let next = replacement(&world, &key(900), &key(901));
    assert_eq!(world.by_organisations(&[2, 3, 4], STATION, &next), late, "a quorum needs no commission");
    assert_eq!(register_member(&mut world, &key(902), STATION), late);
    assert_eq!(register_member(&mut world, &key(903), Scope::Station(2)), clean(), "station 2 has not opened");
    check_story(&world);
}

#[test]
fn members_can_replace_only_their_own_keys() {
    let mut world = open();
    let chair = member_key(1, 1);
    let third = replacement(&world, &member_key(1, 3), &key(900));
    assert_eq!(world.record(STATION, &[&chair], &third), refused(Refusal::QuorumMissing));
    for (old, refusal) in [
        (chair, Refusal::KeyNotAuthorised),
        (scanner_key(1), Refusal::KeyNotAuthorised),
        (member_key(2, 1), Refusal::ContentInvalid),
        (registry_key(), Refusal::ContentInvalid),
        (record_key(2), Refusal::ContentInvalid),
    ] {
        let body = replacement(&world, &old, &key(900));
        assert_eq!(by_members(&mut world, &body), refused(refusal));
    }
    let mut disguised = replacement(&world, &device_key(1), &key(900));
    disguised.keys[0].old = id(&scanner_key(1));
    assert_eq!(by_members(&mut world, &disguised), refused(Refusal::ContentInvalid));
    let taken = replacement(&world, &member_key(1, 3), &member_key(2, 1));
    assert_eq!(by_members(&mut world, &taken), refused(Refusal::KeyAlreadyRegistered));
    let mut borrowed = third.clone();
    borrowed.keys[0].key = public(&key(901));
    assert_eq!(by_members(&mut world, &borrowed), refused(Refusal::PossessionInvalid));

    // The members of the mobile box have no say over the keys of the whole station.
    let mobile_box = Scope::Unit(UnitId { station: 1, unit: 2 });
    let carriers = [key(920), key(921)];
    for carrier in &carriers {
        assert_eq!(register_member(&mut world, carrier, mobile_box), clean());
    }
    for (scope, refusal) in [(mobile_box, Refusal::ContentInvalid), (STATION, Refusal::KeyNotAuthorised)] {
        assert_eq!(world.record(scope, &[&carriers[0], &carriers[1]], &third), refused(refusal));
    }
    check_story(&world);
}

#[test]
fn a_station_cannot_fill_the_state_with_keys() {
    let mut world = open();
    let mut old = device_key(1);
    for number in 0..=MEMBER_REPLACEMENTS_MAX {
        let new = key(20_000 + number as u32);
        let body = replacement(&world, &old, &new);
        if number == MEMBER_REPLACEMENTS_MAX {
            assert_eq!(by_members(&mut world, &body), refused(Refusal::TooManyActs));
            assert_eq!(world.by_organisations(&[1, 2], STATION, &body), clean());
        } else {
            assert_eq!(by_members(&mut world, &body), clean());
        }
        old = new;
    }
}

#[test]
fn members_report_the_scanners_count_only_if_the_scanner_has_no_key() {
    let mut world = open();
    let batch = BallotBatch { number: 1, cells: counted::cells(1, 1, [[0; 5]; 2]), last: Code::FALSE };
    assert_eq!(world.by_members(1, &batch), refused(Refusal::KeyNotAuthorised));
    let revocation = KeyRevocation { keys: vec![id(&scanner_key(1))], reason: RotationReason::Lost.code() };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &revocation), clean());
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&member_key(1, 1)], &batch), refused(Refusal::QuorumMissing));
    assert_eq!(world.by_members(1, &batch), clean());
    assert_eq!(world.by_members(1, &BallotBatch { number: 2, ..batch }), refused(Refusal::KeyNotAuthorised));
    check_story(&world);
}
