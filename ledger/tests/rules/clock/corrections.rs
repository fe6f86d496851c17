//! A backdated batch cannot reopen a unit, and a quorum can confirm a real clock correction.

use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::verdict::FlagCode::{OutsideHours, TimeSteppedBack};

const THREE_HOURS_LATE_MS: u64 = CLOSES_MS + 10_800_000;

#[test]
fn a_backdated_batch_cannot_reopen_a_unit() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.time_ms = THREE_HOURS_LATE_MS;
    world.close_4(1, [0, 0]);
    world.time_ms = CLOSES_MS - 60_000;
    // The first attempt is the step back itself, and the second follows it.
    for _ in 0..2 {
        assert_eq!(world.report(unit(1), Phase::Resume, Counters::default()), refused(Refusal::PhaseInvalid));
    }
    assert_eq!(world.state.highest_time_ms(world.time_ms), THREE_HOURS_LATE_MS);
    check_story(&world);
}

#[test]
fn voters_are_outside_hours_until_a_quorum_confirms_the_correction() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.time_ms = THREE_HOURS_LATE_MS;
    assert_eq!(world.identify(1, 1, voter(1, 0)), flagged(&[(OutsideHours, 0)]));
    world.time_ms = NOON_MS + 60_000;
    let leaf = world.state.size().get();
    assert_eq!(
        world.identify(1, 1, voter(1, 1)),
        flagged(&[(OutsideHours, 0), (TimeSteppedBack, THREE_HOURS_LATE_MS)])
    );

    let correction = Governance::ClockCorrection { leaf };
    assert_eq!(world.govern(&[1, 2], &correction), refused(Refusal::GovernanceQuorum));
    let wrong_leaf = Governance::ClockCorrection { leaf: leaf + 1 };
    assert_eq!(world.govern(&[1, 2, 3], &wrong_leaf), refused(Refusal::StepBackUnknown));
    assert_eq!(world.identify(1, 1, voter(1, 2)), flagged(&[(OutsideHours, 0)]));
    assert_eq!(world.govern(&[1, 2, 3], &correction), clean());
    assert_eq!(world.identify(1, 1, voter(1, 3)), clean());
    check_story(&world);
}

#[test]
fn clock_confirmation_does_not_cover_a_step_back_in_its_own_entry() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.time_ms = THREE_HOURS_LATE_MS * 2 - CLOSES_MS;
    assert!(world.identify(1, 1, voter(1, 0)).is_accepted());
    world.time_ms = THREE_HOURS_LATE_MS;
    let leaf = world.state.size().get();
    assert!(world.identify(1, 1, voter(1, 1)).is_accepted());
    world.time_ms = NOON_MS + 60_000;
    let verdict = world.govern(&[1, 2, 3], &Governance::ClockCorrection { leaf });
    assert_eq!(verdict, flagged(&[(TimeSteppedBack, THREE_HOURS_LATE_MS)]));
    assert_eq!(world.identify(1, 1, voter(1, 2)), flagged(&[(OutsideHours, 0)]));
}
