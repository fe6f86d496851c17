//! The commission alone cannot change an outcome after a ruling, and acts put earlier remote totals in doubt.

use super::timing::{AHEAD, BEHIND, LEVEL, publish, sign_archive};
use super::*;
use tamga_ledger::kinds::{Issuer, Stage};

const CONTEST: Scope = Scope::Constituency(1);
/// With [`BEHIND`] at station 1, candidate 2 wins by 100 to 85. Without that station, candidate 1 wins.
const NARROW: [u64; 5] = [45, 40, 0, 0, 0];

/// Has the commission alone record an act of its own, and returns its id.
fn act_alone(world: &mut World, scope: Scope, effect: ActEffect) -> RecordId {
    let act = kit::planned::legal_act(&world.sequence.to_string(), Issuer::Central, effect);
    accepted(world.by_organisations(&[1], scope, &act));
    last_id(world)
}

/// Checks that only the last act keeps the result open, and that one endorsement settles it.
#[track_caller]
fn assert_open_until_endorsed(world: &mut World) {
    let found = contest(world);
    assert_eq!((found.standing, found.to_endorse), (Standing::Incomplete, vec![last_leaf(world)]));
    let act = last_id(world);
    endorse(world, 3, act);
    assert_eq!(standing(world), Standing::Settled);
}

#[test]
fn every_kind_of_act_that_reverses_a_ruling_is_open_until_endorsed() {
    let acts = [
        (Scope::Station(1), ActEffect::Annul),
        (CONTEST, ActEffect::Annul),
        (CONTEST, ActEffect::Strike { position: 2 }),
        (CONTEST, ActEffect::Withdraw { position: 2 }),
    ];
    for (scope, effect) in acts {
        let mut world = publish(&[BEHIND, NARROW]);
        let act = act_alone(&mut world, scope, effect.clone());
        assert_eq!(standing(&world), Standing::Settled, "there is no ruling yet");
        accepted(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Cancel { act }));
        act_alone(&mut world, scope, effect);
        assert_open_until_endorsed(&mut world);
    }
}

#[test]
fn cancelling_an_own_act_that_a_ruling_relied_on_is_open_until_endorsed() {
    let mut world = publish(&[BEHIND, NARROW]);
    let act = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    accepted(enact(&mut world, &QUORUM, CONTEST, ActEffect::Elect { positions: vec![1] }));
    act_alone(&mut world, Scope::Election, ActEffect::Cancel { act });
    assert_open_until_endorsed(&mut world);
}

#[test]
fn first_lot_is_ordinary_and_an_opposite_one_is_open() {
    let mut world = publish(&[LEVEL, LEVEL]);
    accepted(enact(&mut world, &QUORUM, CONTEST, ActEffect::Strike { position: 3 }));
    act_alone(&mut world, CONTEST, ActEffect::Lot { order: vec![2, 1] });
    assert_eq!(standing(&world), Standing::Settled);
    act_alone(&mut world, CONTEST, ActEffect::Lot { order: vec![1, 2] });
    assert_open_until_endorsed(&mut world);
}

#[test]
fn acts_after_a_ruling_that_keep_its_outcome_stay_settled() {
    let mut world = publish(&[BEHIND, NARROW, LEVEL]);
    accepted(enact(&mut world, &QUORUM, Scope::Station(3), ActEffect::Annul));
    let mistake = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    act_alone(&mut world, Scope::Election, ActEffect::Cancel { act: mistake });
    act_alone(&mut world, Scope::Station(2), ActEffect::Annul);
    for _ in 0..5 {
        act_alone(&mut world, CONTEST, ActEffect::Withdraw { position: 3 });
    }
    act_alone(&mut world, CONTEST, ActEffect::Elect { positions: vec![2] });
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn one_decision_of_a_court_may_cover_several_stations() {
    let mut world = publish(&[LEVEL, BEHIND, NARROW]);
    let act = kit::planned::legal_act("7", Issuer::Court, ActEffect::Annul);
    (1..=2).for_each(|station| accepted(world.by_organisations(&[1], Scope::Station(station), &act)));
    assert_eq!((standing(&world), contest(&world).result.winners()), (Standing::Settled, Some(vec![1])));
}

#[test]
fn archive_seal_does_not_close_an_act_that_reverses_a_ruling() {
    let mut world = publish(&[BEHIND, NARROW]);
    accepted(enact(&mut world, &QUORUM, CONTEST, ActEffect::Elect { positions: vec![2] }));
    act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    let seal = sign_archive(&mut world, &[1, 2], true);
    accepted(world.submit(&seal));
    assert_eq!(standing(&world), Standing::Incomplete);
}

#[test]
fn weak_cancellation_is_named_as_the_act_to_endorse() {
    let mut world = publish(&[BEHIND, NARROW]);
    accepted(enact(&mut world, &[1], Scope::Station(1), ActEffect::Annul));
    let act = last_id(&world);
    act_alone(&mut world, Scope::Election, ActEffect::Cancel { act });
    assert_open_until_endorsed(&mut world);
}

/// Publishes two constituencies. In the first, 60 remote votes to 20 outweigh the only station.
fn publish_with_remote_totals() -> World {
    let mut plan = ProtocolsPlan::with_stations(&[3, 3], &[(1, 150), (2, 150), (2, 150)]);
    plan.settings().remote_ballots_max = vec![150, 150];
    let mut world = plan.found();
    (1..).zip([BEHIND, AHEAD, AHEAD]).for_each(|(station, counts)| accepted(world.publish(station, &counts)));
    accepted(world.publish_remote_total(1, Basis::Hand, &[60, 20, 0, 0, 0]));
    accepted(world.publish_remote_total(2, Basis::Hand, &[10, 10, 0, 0, 0]));
    world
}

fn endorse_remote_total(world: &mut World) {
    let total = world.state.remote_total(Basis::Hand, 1).unwrap().id;
    [1, 2].into_iter().for_each(|organisation| endorse(world, organisation, total));
}

#[test]
fn annulment_or_recount_elsewhere_puts_a_remote_total_in_doubt_until_it_is_endorsed_or_restated() {
    for (effect, reason) in [(ActEffect::Annul, Reason::AnnulledInTotal), (ActEffect::Recount, Reason::RecountAwaited)]
    {
        for is_restated in [false, true] {
            let mut world = publish_with_remote_totals();
            accepted(enact(&mut world, &QUORUM, Scope::Station(2), effect.clone()));
            let [(place, _, found, step)] = disputed(&world)[..] else { panic!("{:?}", contest(&world)) };
            assert_eq!((place, found, step), (0, reason, Step::ConfirmRemoteTotal));
            match is_restated {
                true => accepted(world.publish_remote_total(1, Basis::Hand, &[55, 20, 0, 0, 0])),
                false => endorse_remote_total(&mut world),
            }
            assert_eq!(standing(&world), Standing::Settled);
        }
    }
}

#[test]
fn open_annulment_or_recount_anywhere_keeps_an_earlier_remote_total_open() {
    for (station, effect) in [(1, ActEffect::Annul), (2, ActEffect::Annul), (2, ActEffect::Recount)] {
        for is_confirmed in [false, true] {
            let mut world = publish_with_remote_totals();
            accepted(enact(&mut world, &[1], Scope::Station(station), effect.clone()));
            let act = last_id(&world);
            act_alone(&mut world, Scope::Election, ActEffect::Cancel { act });
            assert_eq!(standing(&world), Standing::Incomplete, "{effect:?} at station {station}");
            if is_confirmed {
                endorse_remote_total(&mut world);
                assert_eq!(standing(&world), Standing::Settled, "{effect:?} at station {station}");
            } else {
                assert_open_until_endorsed(&mut world);
            }
        }
    }
}

#[test]
fn pending_cancellation_of_an_annulment_elsewhere_keeps_a_remote_total_open() {
    let mut world = publish_with_remote_totals();
    let act = act_alone(&mut world, Scope::Station(2), ActEffect::Annul);
    let annulment = last_leaf(&world);
    endorse_remote_total(&mut world);
    assert_eq!(standing(&world), Standing::Settled);
    let mut cancellation = kit::planned::legal_act("8", Issuer::Central, ActEffect::Cancel { act });
    cancellation.effective_ms = world.time_ms + 3_600_000;
    accepted(world.by_organisations(&[1], Scope::Election, &cancellation));
    let found = contest(&world);
    assert_eq!((found.standing, found.open_acts), (Standing::Incomplete, vec![annulment]));
    endorse_remote_total(&mut world);
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn displayed_steps_get_a_corrected_remote_total_accepted_after_the_results_seal() {
    let mut world = publish_with_remote_totals();
    accepted(world.seal_by(&[1], Stage::Voting));
    accepted(world.seal_by(&[1, 2], Stage::Results));
    accepted(enact(&mut world, &QUORUM, Scope::Station(2), ActEffect::Annul));
    assert_eq!(contest(&world).dispute.unwrap().step, Step::ReopenRemoteTotal);
    act_alone(&mut world, Scope::Station(2), ActEffect::Recount);
    assert_eq!(contest(&world).dispute.unwrap().step, Step::ConfirmRemoteTotal);
    accepted(world.publish_remote_total(1, Basis::Hand, &[15, 20, 0, 0, 0]));
    endorse_remote_total(&mut world);
    assert_eq!((standing(&world), contest(&world).result.winners()), (Standing::Settled, Some(vec![2])));
}
