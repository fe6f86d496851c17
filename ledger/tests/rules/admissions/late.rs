//! Admissions that reach the ledger after the Voting seal, and who must vouch for them.

use crate::prelude::*;
use crate::verdicts::refused;
use tamga_ledger::irregularities::late_admission_notes;
use tamga_test_election::late::{closing_report, plan};

fn late() -> Verdict {
    Verdict::Accepted(vec![FlagCode::AfterVotingSeal.with(0)])
}

/// Returns a ledger in which station 1's device has sent voters 2 to 5. Voter 2 has also voted at station 3.
fn delivered() -> World {
    let mut world = World::sealed_without_courier(&plan(6));
    let first = world.state.admitted().into_iter().map(|(_, leaf)| leaf).max().unwrap();
    let flags = vec![FlagCode::AfterVotingSeal.with(0), FlagCode::PossibleDoubleVote.with(first)];
    assert_eq!(world.identify_offline(1, 1, 2), Verdict::Accepted(flags));
    (3..6).for_each(|number| assert_eq!(world.identify_offline(1, 1, number), late()));
    world
}

fn confirm(world: &mut World, organisations: &[u32], admissions: u32) -> Verdict {
    enact(world, organisations, Scope::Unit(unit(1)), ActEffect::ConfirmAdmissions { admissions })
}

fn notes(world: &World) -> Vec<UnitNote> {
    late_admission_notes(&world.state, unit(1)).collect()
}

/// Returns the turnout, station 1's admitted voters and capacity, and the conflicts in each place that counts them.
fn figures(world: &World) -> [u64; 6] {
    let state = &world.state;
    [
        state.turnout().iter().flatten().map(|count| u64::from(count.local + count.remote)).sum(),
        state.admitted_voters(unit(1), 1).unwrap(),
        state.capacity(unit(1), 1).unwrap() - u64::from(state.election().unwrap().offline_identifications_max),
        state.counts().conflicts,
        state.unit(unit(1)).unwrap().conflicts.into(),
        state.collisions_of(unit(3)).count() as u64,
    ]
}

const SEALED: [u64; 6] = [3, 2, 2, 0, 0, 0];

#[test]
fn late_admissions_count_only_while_two_organisations_confirm_them() {
    let root = World::sealed_without_courier(&plan(6)).state.admitted_root();
    let mut world = delivered();
    assert_eq!(world.close_by_majority(6), late());
    assert_eq!(notes(&world), [UnitNote::LateAdmissions { voters: 4, double_votes: 1, confirmed: false }]);
    assert_eq!(confirm(&mut world, &[1], 4), refused(Refusal::SecondSignatureMissing));
    assert_eq!(figures(&world), SEALED);

    assert!(confirm(&mut world, &[1, 2], 4).is_accepted());
    let act = last_id(&world);
    assert_eq!(notes(&world), [UnitNote::LateAdmissions { voters: 4, double_votes: 1, confirmed: true }]);
    assert_eq!((figures(&world), world.state.admitted_root()), ([6, 5, 5, 1, 1, 1], root));
    check_story(&world);

    assert!(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act }).is_accepted());
    assert_eq!(figures(&world), SEALED);
    check_story(&world);
}

#[test]
fn admissions_that_no_majority_states_are_neither_shown_nor_confirmable() {
    let mut world = delivered();
    assert_eq!(world.by_members(1, &closing_report(6)), late());
    assert_eq!(notes(&world), []);
    assert_eq!(confirm(&mut world, &[1, 2], 1), refused(Refusal::ContentInvalid));
    assert_eq!(world.close_by_majority(5), late());
    assert_eq!(world.state.late_admissions(unit(1)).unsigned.len(), 1);
    assert_eq!(confirm(&mut world, &[1, 2], 4), refused(Refusal::ContentInvalid));
    assert_eq!(figures(&world), SEALED);
}

#[test]
fn confirmation_does_not_cover_admissions_that_the_station_adds_later() {
    let mut world = delivered();
    assert_eq!(world.close_by_majority(6), late());
    assert!(confirm(&mut world, &[1, 2], 4).is_accepted());
    let confirmed = figures(&world);
    assert_eq!(world.identify_offline(1, 1, 3).flags().len(), 2, "voter 3 is already among the late ones");
    assert_eq!(world.identify_offline(1, 1, 6), late());
    assert_eq!(world.close_by_majority(7), late());
    assert_eq!(notes(&world)[1], UnitNote::LateAdmissions { voters: 1, double_votes: 1, confirmed: false });
    assert_eq!(figures(&world), confirmed);
    check_story(&world);
}

#[test]
fn station_cannot_reopen_name_other_voters_or_exceed_its_roll() {
    let mut world = delivered();
    assert_eq!(world.report(unit(1), Phase::Resume, Counters::default()), refused(Refusal::PhaseInvalid));
    assert_eq!(world.identify(1, 1, voter(1, 9)), refused(Refusal::UnitNotOpen));
    assert_eq!(world.identify_offline(1, 3, 0), refused(Refusal::NotOnRoll));
    (4..VOTERS_A_STATION).for_each(|_| assert!(world.identify_offline(1, 1, 0).is_accepted()));
    assert_eq!(world.identify_offline(1, 1, 9), refused(Refusal::TooManyActs));
    check_story(&world);
}

#[test]
fn late_admissions_need_version_6_and_a_closure_and_end_at_the_archive_seal() {
    let closed = refused(Refusal::StageClosed);
    let mut older = World::sealed_without_courier(&plan(5));
    assert_eq!([older.identify_offline(1, 1, 9), older.close_by_majority(3)], [closed.clone(), closed.clone()]);
    let mut world = delivered();
    assert_eq!(world.identify_offline(3, 3, 0), closed);
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    assert_eq!(world.identify_offline(1, 1, 8), late());
    assert!(world.seal_by(&[1, 2], Stage::Archive).is_accepted());
    assert_eq!([world.identify_offline(1, 1, 9), world.close_by_majority(6)], [closed.clone(), closed]);
}

#[test]
fn station_that_was_offline_all_day_keeps_its_admissions() {
    let mut world = World::sealed_without_courier(&plan(6));
    assert_eq!(world.report(unit(2), Phase::Open, Counters::default()), late());
    assert_eq!(world.identify(2, 2, voter(2, 0)), refused(Refusal::UnitNotOpen));
    (0..3).for_each(|number| assert_eq!(world.identify_offline(2, 2, number), late()));
    assert_eq!(world.by_members(2, &closing_report(3)), late());
    let admitted = |world: &World| world.state.unit(unit(2)).map_or(0, |unit| unit.identified_local);
    assert_eq!(admitted(&world), 0);

    let effect = ActEffect::ConfirmAdmissions { admissions: 3 };
    assert!(enact(&mut world, &[1, 2], Scope::Unit(unit(2)), effect).is_accepted());
    assert_eq!(admitted(&world), 3);
    assert!(world.state.never_opened().any(|named| named == unit(2)), "the seal's list stays true");
    check_story(&world);
}
