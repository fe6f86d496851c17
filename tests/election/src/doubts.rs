//! Elections whose outcome is doubtful, or whose stations did something unusual that no verdict flags.

use crate::bodies::countersign;
use crate::counted::hand_protocol;
use crate::mobile_box::BOX;
use crate::planned::{Plan4, legal_act, member_kinds, protocol_4, replacement};
use crate::{World, member_key, unit};
use tamga_ledger::definition::Base;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{ActEffect, Basis, Countersign, CountersignFinding, HolderClass, Issuer, KeyRegistration};
use tamga_ledger::record::Scope;

/// Plans a presidential election with two stations, whose majority is measured against line 1 of the form.
pub fn presidential_plan(rules: u32) -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.founding.rules = rules;
    plan.founding.stations.truncate(2);
    plan.choices().majority_base = Base::Line("1".to_owned());
    plan
}

/// Admits this many voters at each station, lets the scanners read this many ballots, and seals the voting.
pub fn vote(world: &mut World, voters: [u32; 2], scanned: [u64; 2]) {
    (1..).zip(voters).for_each(|(station, voters)| world.admit(station, station, 0..voters));
    (1..).zip(scanned).for_each(|(station, ballots)| world.close_4(station, [ballots, 0]));
    assert!(world.seal_voting_4().is_accepted());
}

/// Files protocols in which candidate 1 has 24 of 60 ballots. Station 2 states `line` as its number of voters.
pub fn count(world: &mut World, line: u64) {
    assert!(world.file_protocol(1, &protocol_4(1, &[14, 10, 6, 0, 0], &[])).is_accepted());
    let mut body = protocol_4(2, &[10, 11, 9, 0, 0], &[]);
    body.lines[0].value = line;
    assert!(world.file_protocol(2, &body).is_accepted());
}

pub fn confirm(world: &mut World, station: u32) {
    let protocol = world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id;
    let act = legal_act("1", Issuer::Central, ActEffect::Confirm { protocol });
    assert!(world.by_organisations(&[1, 2], Scope::Unit(unit(station)), &act).is_accepted());
}

/// Records an organisation's copy of a station's protocol.
pub fn file_copy(world: &mut World, station: u32, counts: &[u64]) {
    let copy = Countersign { counts: counts.to_vec(), ..countersign(CountersignFinding::Copy) };
    assert!(world.by_organisations(&[2], Scope::Unit(unit(station)), &copy).is_accepted());
}

/// Registers two more members at station 1, who correct its protocol. Then replaces a key of station 2.
pub fn correct_with_surplus_keys(world: &mut World) {
    let keys = [member_key(1, 3), member_key(1, 4)];
    let grants = keys.iter().map(|key| world.grant(key, HolderClass::Member, Scope::Station(1), &member_kinds()));
    let registration = KeyRegistration { grants: grants.collect() };
    assert!(world.by_organisations(&[1, 2], Scope::Election, &registration).is_accepted());
    assert!(world.file_protocol_by(unit(1), &keys, &protocol_4(1, &[30, 0, 0, 0, 0], &[])).is_accepted());
    let body = replacement(world, &member_key(2, 2), &member_key(2, 3));
    assert!(world.by_organisations(&[1, 2], Scope::Station(2), &body).is_accepted());
}

/// Builds a version 3 ledger whose stations count 30 ballots each, although they admitted nobody.
pub fn version_3_without_voters() -> World {
    let mut world = World::evening_under(3, &[1, 2, 3, 4]);
    for (station, other) in [(1, 2), (2, 2), (3, 1)] {
        let body = hand_protocol(station, [30, 30, 0, 30], &[15, 10, 5, 0, 0], &[(other, [0; 5])]);
        assert!(world.file_protocol(station, &body).is_accepted());
    }
    assert!(world.file_protocol(4, &hand_protocol(4, [0; 4], &[], &[(1, [0; 5]), (2, [0; 5])])).is_accepted());
    world
}

/// Returns an election whose only station admitted 12 voters in its room, and whose protocol has these `counts`. Under
/// the newest rules, the station's mobile box has one more ballot, whose vote is withheld.
pub fn counted(rules: u32, counts: &[u64]) -> World {
    count_station(rules, counts, rules == RULES_VERSION)
}

/// Like [`counted`], but nobody voted at home, so that the station withholds nothing.
pub fn counted_without_home_voting(rules: u32, counts: &[u64]) -> World {
    count_station(rules, counts, false)
}

fn count_station(rules: u32, counts: &[u64], has_home_voting: bool) -> World {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.founding.rules = rules;
    plan.founding.stations.truncate(1);
    if has_home_voting {
        plan.mobile_boxes = vec![1];
        plan.extra.without_scanner = vec![BOX];
    }
    let mut world = World::open_4(&plan, &[1]);
    world.admit(1, 1, 0..12);
    if has_home_voting {
        world.visit_one_voter();
    }
    world.close_4(1, [12, 0]);
    assert!(world.seal_voting_4().is_accepted());
    if has_home_voting {
        world.count_one_ballot();
    }
    assert!(world.file_protocol(1, &protocol_4(1, counts, &[])).is_accepted());
    world
}
