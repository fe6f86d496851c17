//! Under a plan with a method, boards count single piles with delegated keys, and both counts of a pile are kept.

use crate::prelude::*;
use crate::prelude::{EMPTY, file, result};
use crate::rules::outcomes::certain::counted;
use crate::rules::secrecy::court::bundle;
use crate::rules::{confirm, enact};
use tamga_ledger::kinds::BallotCondition;

pub(crate) const METHOD: AuditMethod = AuditMethod::new(900_000, 0, 1_000_000);
const STATION_1: [u64; 5] = [14, 6, 4, 0, 0];
pub(crate) const FIRST_BOARD: [u32; 2] = [901, 902];
pub(crate) const SECOND_BOARD: [u32; 2] = [903, 904];

/// Returns a counted election with two boards. Station 2 has a roll, but reports no voters.
fn election() -> World {
    let mut world = counted(&under(5, Plan4::new()), [STATION_1, EMPTY, [9, 3, 0, 0, 0]]);
    for (organisation, seed) in [3, 4, 3, 4].into_iter().zip([FIRST_BOARD, SECOND_BOARD].concat()) {
        assert_eq!(world.delegate(organisation, &key(seed), &[1, 2, 3].map(unit)), clean());
    }
    world
}

/// Plans an audit of both constituencies, or only of the first, and rolls its dice. Returns the plan's id.
pub(crate) fn start(world: &mut World, constituencies: &[u32], method: Option<AuditMethod>) -> RecordId {
    let roll_ms = world.time_ms + 60_000;
    let plan = AuditPlan { constituencies: constituencies.to_vec(), risk_limit_ppm: 50_000, roll_ms };
    let verdict = match method {
        Some(method) => world.by_organisations(&QUORUM, Scope::Election, &BettingPlan::new(plan, method)),
        None => world.by_organisations(&QUORUM, Scope::Election, &plan),
    };
    assert_eq!(verdict, clean());
    let plan = last_id(world);
    world.time_ms = roll_ms;
    let seed = AuditSeed { plan, dice: "27182818284590452353".to_owned() };
    assert_eq!(world.by_organisations(&QUORUM, Scope::Election, &seed), clean());
    plan
}

pub(crate) fn figures(plan: RecordId, counts: &[u64]) -> AuditCount {
    AuditCount {
        plan,
        condition: BallotCondition::Intact.code(),
        counts: counts.to_vec(),
        mismatches: Vec::new(),
        line: 0,
    }
}

/// Has a board report one pile of station 1.
fn report(world: &mut World, board: [u32; 2], pile: u32, count: AuditCount) -> Verdict {
    world.record(Scope::Unit(unit(1)), &board.map(key).each_ref(), &PileCount::new(count, vec![pile]))
}

#[test]
fn both_counts_of_a_pile_are_kept_apart_from_the_other_piles() {
    let mut world = election();
    let plan = start(&mut world, &[1, 2], Some(METHOD));
    let slip = [14, 6, 1_004, 0, 0];
    assert_eq!(report(&mut world, FIRST_BOARD, 2, figures(plan, &[])), clean());
    assert!(report(&mut world, FIRST_BOARD, 1, figures(plan, &slip)).is_accepted());
    assert_eq!(report(&mut world, FIRST_BOARD, 1, figures(plan, &STATION_1)), refused(Refusal::KeyNotAuthorised));
    assert_eq!(report(&mut world, SECOND_BOARD, 1, figures(plan, &STATION_1)), clean());

    let audit = world.state.paper_audit(&plan).unwrap();
    let shown: Vec<_> = audit.counts_of(unit(1), 1).map(|count| count.counts.clone()).collect();
    assert_eq!(shown, [slip, STATION_1]);
    assert_eq!(audit.counts_of(unit(1), 2).count(), 1);
    assert_eq!(audit.all_counts().map(|(_, count)| count.board.join("+")).collect::<Vec<_>>(), ["org3+org4"; 3]);
    assert_eq!(audit.check_board(unit(1), 1, &[]), Err(Refusal::AuditExists));
    check_story(&world);
}

#[test]
fn counts_of_a_hidden_pile_are_rejected_and_stay_out_of_the_ledger() {
    let mut world = election();
    let plan = start(&mut world, &[1, 2], Some(METHOD));
    assert_eq!(report(&mut world, FIRST_BOARD, 2, figures(plan, &[1, 0, 0, 0, 0])), refused(Refusal::ContentInvalid));
    let entry = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
    assert!(matches!(entry.payload, Payload::Stub(_)));
    check_story(&world);
}

#[test]
fn only_a_plan_with_a_method_freezes_the_rolls_and_units_that_report_no_voters() {
    for (method, roll, cells) in [(None, 0, None), (Some(METHOD), 30, Some(vec![(1, 0)]))] {
        let mut world = election();
        let plan = start(&mut world, &[1, 2], method);
        let audit = world.state.paper_audit(&plan).unwrap();
        assert_eq!((audit.method, audit.roll_of(2)), (method, roll));
        let frozen = audit.frozen.units.get(&unit(2));
        let frozen = frozen.map(|hall| hall.cells.iter().map(|cell| (cell.constituency, cell.ballots)).collect());
        assert_eq!(frozen, cells);
    }
}

#[test]
fn plan_without_a_method_takes_one_plain_count_from_two_organisations() {
    let mut world = election();
    let plan = start(&mut world, &[1], None);
    let count = figures(plan, &STATION_1);
    assert_eq!(report(&mut world, FIRST_BOARD, 1, count.clone()), refused(Refusal::ContentInvalid));
    let place = Scope::Unit(unit(1));
    assert_eq!(world.record(place, &[&key(901), &key(903)], &count), refused(Refusal::SecondSignatureMissing));
    assert_eq!(world.by_organisations(&[1, 2], place, &count), clean());
    assert_eq!(world.by_organisations(&[3, 4], place, &count), refused(Refusal::AuditExists));
    check_story(&world);
}

#[test]
fn correction_that_ignores_the_boards_count_does_not_earn_another_dice_roll() {
    let found = [12, 6, 6, 0, 0];
    for is_confirmed in [false, true] {
        let mut world = election();
        let first = start(&mut world, &[1], Some(METHOD));
        assert!(report(&mut world, FIRST_BOARD, 1, figures(first, &found)).is_accepted());
        file(&mut world, 1, [14, 7, 3, 0, 0]);
        assert_eq!(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Withdraw { position: 3 }), clean());
        let second = start(&mut world, &[1], Some(METHOD));
        let applicable = |world: &World| world.state.paper_audit_of(&result(world, 1)).unwrap().id;
        assert_eq!(applicable(&world), first);
        if is_confirmed {
            assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
        } else {
            file(&mut world, 1, found);
        }
        assert_eq!(applicable(&world), second);
    }
}

#[test]
fn court_bundle_verifies_a_count_that_delegated_keys_signed() {
    let mut world = election();
    let plan = start(&mut world, &[1], Some(METHOD));
    assert_eq!(report(&mut world, FIRST_BOARD, 1, figures(plan, &STATION_1)), clean());
    let verified = bundle(&world, &[Kind::AuditCount]).verify(&world.state.election_id()).unwrap();
    assert_eq!(verified.items.iter().filter(|item| item.asked).count(), 1);
}
