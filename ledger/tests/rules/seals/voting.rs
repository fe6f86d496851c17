//! Tests the Voting seal with units that never opened, and what remains possible after the Archive seal.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;
use tamga_ledger::kinds::{Code, RotationReason};

const ONE_NEVER_OPENED: (FlagCode, u64) = (FlagCode::UnitsNeverOpened, 1);

/// As docs/design/rules.md explains, the Voting seal does not wait for a unit that never opens.
#[test]
fn remark_about_an_unopened_unit_does_not_block_the_voting_seal() {
    for remarked in [false, true] {
        let mut world = World::open_2(&[1, 2, 3]);
        world.time_ms = CLOSES_MS;
        world.finish(&[1, 2, 3]);
        if remarked {
            let finding = CountersignFinding::NotPosted.code();
            let remark =
                Countersign { target: Maybe(None), finding, lines: vec![], counts: vec![], photo: Maybe(None) };
            assert_eq!(world.record(Scope::Unit(unit(4)), &[&record_key(3)], &remark), clean());
        }
        assert_eq!(world.seal_voting(&[4]), flagged(&[ONE_NEVER_OPENED]), "with a remark: {remarked}");
        check_story_with_more_indexes(&world);
    }
}

/// The seal must wait for the latest closing hour in force of any unit. A seal at noon would end voting for everyone,
/// including stations abroad that open later.
#[test]
fn voting_is_not_sealed_before_the_last_unit_may_close() {
    let mut world = World::open_2(&[1, 2, 3]);
    world.finish(&[1, 2, 3]);
    assert_eq!(world.seal_voting(&[4]), refused(Refusal::SealPremature));
    let until_ms = CLOSES_MS + 60_000;
    assert_eq!(world.act(4, "1", ActEffect::Extend { until_ms }), clean());
    // In these test worlds, creating a seal advances the time by two seconds.
    world.time_ms = until_ms - 2_001;
    assert_eq!(world.seal_voting(&[4]), refused(Refusal::SealPremature), "a unit that may still open");
    world.time_ms = until_ms - 2_000;
    assert_eq!(world.seal_voting(&[4]), flagged(&[ONE_NEVER_OPENED]));
    check_story_with_more_indexes(&world);
}

/// The seal must name exactly the units that have not opened.
#[test]
fn the_seal_names_every_unit_that_never_opened() {
    let mut world = World::open_2(&[1, 2]);
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    world.time_ms = CLOSES_MS;
    world.finish(&[1, 2]);
    for named in [&[][..], &[3], &[2, 3, 4], &[4, 5]] {
        assert_eq!(world.seal_voting(named), refused(Refusal::SealUnitsDiffer), "{named:?}");
    }
    assert_eq!(world.seal(Stage::Voting), refused(Refusal::SealUnitsDiffer), "version 1 of the record names none");
    for named in [&[4, 3][..], &[3, 3, 4]] {
        assert_eq!(world.seal_voting(named), refused(Refusal::ContentInvalid), "{named:?}");
    }
    let other_stage = VotingSeal { seal: world.seal_of(Stage::Archive), units: vec![] };
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &other_stage), refused(Refusal::ContentInvalid));
    let mut other_root = VotingSeal { seal: world.seal_of(Stage::Voting), units: vec![unit(3), unit(4)] };
    other_root.seal.admitted_root = Maybe(Some(Digest([9; 32])));
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &other_root), refused(Refusal::SealRootMismatch));
    assert_eq!(world.seal_voting(&[3, 4]), flagged(&[(FlagCode::UnitsNeverOpened, 2)]));
    assert_eq!(world.seal_voting(&[3, 4]), refused(Refusal::StageClosed));
    check_story_with_more_indexes(&world);
}

/// If every unit has opened, there are none to name, and either version of the record is accepted.
#[test]
fn voting_seal_needs_no_list_of_units_if_all_have_opened() {
    let mut world = World::open_2(&[1, 2, 3, 4]);
    world.time_ms = CLOSES_MS;
    world.finish(&[1, 2, 3, 4]);
    assert_eq!(world.seal(Stage::Voting), clean());
    assert_eq!(world.close_by_commission(1, 1), refused(Refusal::StageClosed));
    assert_eq!(
        crate::rules::admissions::rolls::amend(&mut world, AmendmentBasis::LeftOut, &[], &[501]),
        refused(Refusal::StageClosed)
    );
    check_story_with_more_indexes(&world);
}

/// Nodes and keys must stay replaceable for as long as the ledger is kept, which is a year after the Archive seal.
#[test]
fn nodes_and_keys_change_after_the_archive_seal() {
    let mut world = World::evening_2(&[1, 2, 3]);
    assert_eq!(world.seal(Stage::Results), clean());
    assert_eq!(world.seal(Stage::Archive), clean());
    assert_eq!(world.govern(&[1, 2, 3], &node_add(2, NodeRole::Voter, node_keys(4))), clean());
    let scope = Scope::Election;
    let grants = vec![world.grant(&key(900), HolderClass::Observer, scope, &[Kind::Statement])];
    assert_eq!(world.record(scope, &[&record_key(1)], &KeyRegistration { grants }), clean());
    let statement = Statement { topic: Code::from_number(8), subject: Maybe(None), text: String::new() };
    assert_eq!(world.record(scope, &[&key(900)], &statement), clean());
    let revocation = KeyRevocation { keys: vec![id(&key(900))], reason: RotationReason::Routine.code() };
    assert_eq!(world.record(scope, &[&record_key(1)], &revocation), clean());

    let closed: [Verdict; 3] = [
        world.act(1, "1", ActEffect::Annul),
        world.seal(Stage::Archive),
        world.record(scope, &[&promise_key(1)], &RefusalSummary { node: 1, from_ms: 1, until_ms: 2, rows: vec![] }),
    ];
    assert_eq!(closed, [const { Verdict::Refused(Refusal::StageClosed) }; 3]);
    check_story_with_more_indexes(&world);
}
