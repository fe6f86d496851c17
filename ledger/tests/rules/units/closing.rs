//! Tests units that resume after closing, units that the commission closes, and units that never opened.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;
use tamga_ledger::kinds::{Basis, ClosureReason};
use tamga_ledger::state::UnitStatus;

const OUTSIDE: (FlagCode, u64) = (FlagCode::OutsideHours, 0);
const REOPENED: (FlagCode, u64) = (FlagCode::Reopened, 0);

/// A closed unit may resume, with flag 49, until the closing hour in force. Otherwise a unit that closed at noon by
/// mistake would turn voters away for the rest of the day.
#[test]
fn unit_closed_by_mistake_can_resume() {
    let mut world = World::open_2(&[1]);
    assert_eq!(world.batch(1, 1, [[0; 5]; 2], true), clean());
    assert_eq!(world.phase(1, Phase::Close, Counters::default()), flagged(&[OUTSIDE]));
    assert_eq!(world.identify(1, 1, voter(1, 0)), refused(Refusal::UnitNotOpen));

    assert_eq!(world.phase(1, Phase::Resume, Counters::default()), flagged(&[REOPENED]));
    let now = world.state.unit(unit(1)).unwrap();
    assert_eq!((now.status, now.batches_complete, now.closing), (UnitStatus::Open, false, None));
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    assert_eq!(world.batch(1, 2, [[1, 0, 0, 0, 0], [0; 5]], true), clean(), "the last batch was not the last");

    world.time_ms = CLOSES_MS;
    let counters = Counters { identified_local: 1, printed_own: 1, slips: 1, scanned: 1, ..Counters::default() };
    assert_eq!(world.phase(1, Phase::Close, counters), clean());
    assert_eq!(world.phase(1, Phase::Resume, counters), refused(Refusal::PhaseInvalid), "the hours are over");
    check_story_with_more_indexes(&world);
}

/// A unit cannot resume once counts have been opened, because later voters would know how others had voted.
#[test]
fn unit_cannot_resume_once_counts_are_public() {
    for counted in [false, true] {
        let mut world = World::open_2(&[1]);
        assert_eq!(world.act(1, "1", ActEffect::Extend { until_ms: EMBARGO_MS + 3_600_000 }), clean());
        for number in 0..12 {
            assert_eq!(world.identify(1, 1, voter(1, number)), clean());
        }
        assert_eq!(world.batch(1, 1, [[12, 0, 0, 0, 0], [0; 5]], true), clean());
        let n = 12;
        let counters = Counters { identified_local: n, slips: n, printed_own: n, scanned: n, ..Counters::default() };
        assert_eq!(world.phase(1, Phase::Close, counters), flagged(&[OUTSIDE]));
        world.time_ms = EMBARGO_MS;
        if counted {
            let blinding = Digest(blinding(1, 1, 1).reveal());
            let opening =
                TotalOpening { basis: Basis::Machine.code(), constituency: 1, counts: vec![12, 0, 0, 0, 0], blinding };
            assert_eq!(world.by_members(1, &opening), clean());
        }
        let due = if counted { refused(Refusal::PhaseInvalid) } else { flagged(&[REOPENED]) };
        assert_eq!(world.phase(1, Phase::Resume, counters), due);
    }
}

/// One offline unit must not block the Voting seal for the whole country.
#[test]
fn the_commission_closes_a_unit_that_does_not_close_itself() {
    let mut world = World::open_2(&[1, 2, 3]);
    let by_members = world.by_members(1, &UnitClosure { reason: ClosureReason::Connection.code() });
    assert_eq!(by_members, refused(Refusal::KeyNotAuthorised));
    for reason in [0, 7] {
        assert_eq!(world.close_by_commission(1, reason), refused(Refusal::ContentInvalid));
    }
    assert_eq!(world.close_by_commission(4, 1), refused(Refusal::PhaseInvalid), "it never opened");
    let early = flagged(&[OUTSIDE, (FlagCode::ClosedByCommission, 4)]);
    assert_eq!(world.close_by_commission(1, ClosureReason::Danger as u8), early);
    assert_eq!(world.close_by_commission(1, 4), refused(Refusal::PhaseInvalid), "it is closed");
    assert_eq!(world.state.closed_by_commission(unit(1)).unwrap().reason, ClosureReason::Danger);
    assert_eq!(world.phase(1, Phase::Resume, Counters::default()), flagged(&[REOPENED]));
    assert_eq!(world.state.closed_by_commission(unit(1)), None);

    assert!(world.phase(2, Phase::BoxOut, Counters::default()).is_accepted());
    world.time_ms = CLOSES_MS;
    assert_eq!(world.close_by_commission(1, 1), flagged(&[(FlagCode::ClosedByCommission, 1)]));
    let without_box = flagged(&[(FlagCode::BoxNotBack, 0), (FlagCode::ClosedByCommission, 2)]);
    assert_eq!(world.close_by_commission(2, 2), without_box);

    // Their last batches never arrive. The seal still waits for the third unit's.
    assert!(world.phase(3, Phase::Close, Counters::default()).is_accepted());
    assert_eq!(world.seal_voting(&[4]), refused(Refusal::SealPremature));
    assert!(world.batch(3, 1, [[0; 5]; 2], true).is_accepted());
    assert_eq!(world.seal_voting(&[4]), flagged(&[(FlagCode::UnitsNeverOpened, 1)]));
    check_story_with_more_indexes(&world);
}

/// A unit must actually have opened. Under version 1, a remark about a unit was enough for its ballots to be accepted.
#[test]
fn a_remark_does_not_open_a_unit() {
    let mut world = World::open_2(&[1]);
    let remark = countersign(CountersignFinding::NotPosted);
    assert_eq!(world.record(Scope::Unit(unit(4)), &[&record_key(3)], &remark), clean());
    assert_eq!(world.batch(4, 1, [[0; 5]; 2], true), refused(Refusal::UnitNotOpen));
    let offline = world.identification_with(4, 1, voter(1, 0), 0, vec![]);
    assert_eq!(world.submit(&offline), refused(Refusal::UnitNotOpen));
    assert_eq!(world.phase(4, Phase::Open, Counters::default()), clean());
    check_story_with_more_indexes(&world);
}
