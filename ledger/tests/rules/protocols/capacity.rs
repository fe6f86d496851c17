//! Ballots are reconciled by constituency, and a protocol above its unit's capacity is blocked.

use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::verdict::FlagCode::{
    AboveCapacity, BallotsAboveAdmitted, CellDiffers, PapersAboveIdentified, PapersDiffer, ProtocolsAboveAdmitted,
    ProtocolsAboveCapacity, UnitsNeverOpened,
};

/// Station 4 has served 25 voters of constituency 1, and its scanner says so.
fn closed_world() -> World {
    let mut world = World::open_4(&Plan4::new(), &[4]);
    world.admit(4, 1, 0..25);
    world.close_4(4, [25, 0]);
    world
}

fn sealed_world() -> World {
    let mut world = closed_world();
    assert_eq!(world.seal_voting_4(), flagged(&[(UnitsNeverOpened, 3)]));
    world
}

/// Returns station 4's protocol with this many ballots for each constituency.
fn protocol(first: u64, second: u64) -> Protocol {
    protocol_4(4, &[], &[(1, [first, 0, 0, 0, 0]), (2, [0, 0, second, 0, 0])])
}

fn raise(ballots: u32) -> LegalAct {
    legal_act("1", Issuer::Central, ActEffect::RaiseCapacity { constituency: 2, ballots })
}

#[test]
fn an_honest_protocol_gets_no_flag() {
    let mut world = sealed_world();
    assert_eq!(world.file_protocol(4, &protocol(25, 0)), clean());
    assert_eq!(world.state.block_reason(unit(4)), None);
    check_story(&world);
}

#[test]
fn ballots_counted_for_another_constituency_are_blocked() {
    let mut world = sealed_world();
    let verdict = world.file_protocol(4, &protocol(0, 25));
    assert_eq!(verdict, flagged(&[(CellDiffers, 1), (BallotsAboveAdmitted, 2), (AboveCapacity, 2)]));
    let reason = BlockReason::AboveCapacity { constituency: 2, ballots: 25, capacity: 2 };
    assert_eq!(world.state.block_reason(unit(4)), Some(reason));
    assert_eq!(tally(&world.state).blocked, [unit(4)]);

    assert!(world.file_protocol(4, &protocol(25, 0)).is_accepted());
    assert_eq!(tally(&world.state).blocked, []);
    check_story(&world);
}

#[test]
fn filing_before_the_voting_seal_does_not_avoid_the_capacity() {
    let mut world = closed_world();
    assert_eq!(world.file_protocol(4, &protocol(0, 25)), flagged(&[(CellDiffers, 1)]));
    assert_eq!(world.state.block_reason(unit(4)), None);
    let flags = [(UnitsNeverOpened, 3), (ProtocolsAboveAdmitted, 1), (ProtocolsAboveCapacity, 1)];
    assert_eq!(world.seal_voting_4(), flagged(&flags));
    assert_eq!(tally(&world.state).blocked, [unit(4)]);
    check_story(&world);
}

#[test]
fn wrongly_issued_ballots_within_the_tolerance_are_flagged_and_count() {
    let mut world = sealed_world();
    assert_eq!(world.file_protocol(4, &protocol(23, 2)), flagged(&[(CellDiffers, 1), (BallotsAboveAdmitted, 2)]));
    assert_eq!(world.state.block_reason(unit(4)), None);
    assert!(world.file_protocol(4, &protocol(22, 3)).is_accepted());
    assert!(world.state.block_reason(unit(4)).is_some());
}

#[test]
fn a_huge_cell_is_blocked_and_leaves_the_capacity_unchanged() {
    let mut world = sealed_world();
    let flags = [
        (PapersAboveIdentified, 25),
        (PapersDiffer, 25),
        (CellDiffers, 1),
        (BallotsAboveAdmitted, 1),
        (AboveCapacity, 1),
    ];
    assert_eq!(world.file_protocol(4, &protocol(65_535, 0)), flagged(&flags));
    assert_eq!(world.state.capacity(unit(4), 1), Some(27));
}

#[test]
fn a_unit_that_its_members_did_not_close_may_hold_its_whole_roll() {
    let mut world = World::open_4(&Plan4::new(), &[1, 2]);
    world.admit(1, 1, 0..10);
    world.admit(2, 2, 0..10);
    world.close_4(1, [10, 0]);
    world.time_ms = CLOSES_MS;
    assert!(world.close_by_commission(2, 1).is_accepted());
    assert_eq!(world.state.capacity(unit(1), 1), None);
    assert!(world.seal_voting_4().is_accepted());
    let capacities = |station| [1, 2].map(|constituency| world.state.capacity(unit(station), constituency).unwrap());
    // The offline allowance is 3, the tolerance is 2, and each roll has 30 voters.
    assert_eq!([1, 2, 3, 4].map(capacities), [[13, 2], [30, 2], [2, 30], [2, 2]]);
}

#[test]
fn only_two_organisations_can_raise_a_capacity() {
    let mut world = sealed_world();
    assert!(world.file_protocol(4, &protocol(0, 25)).is_accepted());
    let scope = Scope::Unit(unit(4));
    assert_eq!(world.by_organisations(&[1], scope, &raise(25)), refused(Refusal::SecondSignatureMissing));
    assert_eq!(world.by_organisations(&[2, 3], scope, &raise(25)), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.by_organisations(&[1, 2], Scope::Station(4), &raise(25)), refused(Refusal::ScopeInvalid));
    assert_eq!(world.by_organisations(&[1, 2], scope, &raise(24)), clean());
    assert!(world.state.block_reason(unit(4)).is_some());
    assert_eq!(world.by_organisations(&[1, 2], scope, &raise(25)), clean());
    assert_eq!(world.state.block_reason(unit(4)), None);
    check_story(&world);
}

#[test]
fn cancelling_a_capacity_act_blocks_the_protocol_again() {
    let mut world = sealed_world();
    assert!(world.file_protocol(4, &protocol(0, 25)).is_accepted());
    assert_eq!(world.by_organisations(&[1, 2], Scope::Unit(unit(4)), &raise(25)), clean());
    let cancel = legal_act("2", Issuer::Court, ActEffect::Cancel { act: last_id(&world) });
    let delayed = LegalAct { effective_ms: EMBARGO_MS * 2, ..cancel.clone() };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &delayed), refused(Refusal::ContentInvalid));
    assert_eq!(world.by_organisations(&[1], Scope::Election, &cancel), clean());
    assert!(world.state.block_reason(unit(4)).is_some());

    let restore = legal_act("3", Issuer::Supreme, ActEffect::Cancel { act: last_id(&world) });
    assert_eq!(world.by_organisations(&[1], Scope::Election, &restore), clean());
    assert_eq!(world.state.block_reason(unit(4)), None);
    check_story(&world);
}

#[test]
fn raising_a_capacity_does_not_excuse_a_broken_relation() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.admit(1, 1, 0..10);
    world.close_4(1, [10, 0]);
    assert!(world.seal_voting_4().is_accepted());
    let mut body = protocol_4(1, &[10, 0, 0, 0, 0], &[(2, [0; 5])]);
    body.lines[1].value = 11;
    assert!(world.file_protocol(1, &body).is_accepted());
    assert_eq!(world.by_organisations(&[1, 2], Scope::Unit(unit(1)), &raise(25)), clean());
    assert_eq!(world.state.block_reason(unit(1)), Some(BlockReason::HardRelation));
}

#[test]
fn version_3_cannot_parse_a_capacity_act() {
    let mut world = World::open_under(3, &[]);
    let key = record_key(1);
    let draft = world.draft(Scope::Unit(unit(4)), &[&key], &raise(25));
    assert!(world.state.review_draft(world.time_ms, &draft.to_bytes()).is_err());
}
