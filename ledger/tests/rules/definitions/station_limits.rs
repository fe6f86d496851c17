//! The stations' limits are validated, and earlier versions know nothing of what version 5 adds.

use crate::prelude::*;
use crate::prelude::{EMPTY, presidential};
use crate::rules::outcomes::certain::counted;
use tamga_ledger::definition::{Definition, SEATS_MAX};

fn is_valid(limits: &[StationLimits]) -> bool {
    let mut plan = under(5, Plan4::new());
    plan.extra.station_limits = limits.to_vec();
    let mut definition = Definition::default();
    plan.parts().iter().all(|part| definition.add(part).is_ok())
}

#[test]
fn limits_need_existing_stations_in_order_with_seats_and_a_desk() {
    let of = |station| StationLimits::new(station, 7, 1, 0);
    assert!(is_valid(&[of(0), of(2), StationLimits::new(3, SEATS_MAX, 9, 1)]));
    assert!(!is_valid(&[of(2), of(0)]));
    assert!(!is_valid(&[of(2), of(2)]));
    assert!(!is_valid(&[of(99)]));
    for (seats, desks) in [(0, 1), (SEATS_MAX + 1, 1), (7, 0)] {
        assert!(!is_valid(&[StationLimits::new(1, seats, desks, 0)]), "{seats} seats, {desks} desks");
    }
}

#[test]
fn protocol_quorum_is_a_majority_of_the_stations_own_seats_or_of_the_usual_ones() {
    let mut plan = under(5, Plan4::new());
    plan.extra.station_limits = vec![StationLimits::new(0, 11, 1, 0), StationLimits::new(2, 1, 1, 0)];
    let state = World::defined_4(&plan).state;
    let quorum = |station| state.definition().protocol_quorum(state.election().unwrap(), station);
    assert_eq!([quorum(1), quorum(2)], [6, 2], "never less than the member quorum");
}

#[test]
fn confirmation_is_malformed_under_version_4() {
    let mut world = counted(&presidential(), [[20, 5, 5, 0, 0], EMPTY, EMPTY]);
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    let act = legal_act("1", Issuer::Central, ActEffect::Confirm { protocol });
    let keys = [&record_key(1), &record_key(2)];
    let signed = world.draft(Scope::Unit(unit(1)), &keys, &act).sign(&keys).unwrap();
    assert!(matches!(world.try_submit(&Submission::public(signed)), Outcome::Rejected(Rejection::Body(_))));
}
