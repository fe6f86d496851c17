//! The commission's word alone decides no winner, and acts put earlier remote totals in doubt.

use super::timing::{AHEAD, BEHIND, LEVEL, find_refusal, publish, reject_later_records, sign_archive};
use super::*;
use tamga_labels::assessment::EvidenceSummary;
use tamga_ledger::kinds::{Issuer, Stage};
use tamga_ledger::results::Results;
use tamga_ledger::state::{ExportFact, ExportPlace};
use tamga_ledger::verdict::Refusal;
use tamga_words::Language;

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

fn outcome(world: &World) -> (Standing, Option<Vec<u32>>) {
    let found = contest(world);
    (found.standing, found.result.winners())
}

#[test]
fn every_kind_of_lone_act_that_changes_the_outcome_is_open_until_another_organisation_endorses_it() {
    let acts = [
        (Scope::Station(1), ActEffect::Annul),
        (CONTEST, ActEffect::Annul),
        (CONTEST, ActEffect::Strike { position: 2 }),
        (CONTEST, ActEffect::Withdraw { position: 2 }),
    ];
    for (scope, effect) in acts {
        let mut world = publish(&[BEHIND, NARROW]);
        // Anybody can write that a court decided.
        accepted(enact(&mut world, &[1], scope, effect));
        let other = contest(&world).without_open_acts.unwrap();
        assert_eq!((other.standing, other.result.winners()), (Standing::Settled, Some(vec![2])));
        assert_eq!(other.endorsers.len(), 3);
        assert_open_until_endorsed(&mut world);
        assert_eq!(contest(&world).without_open_acts, None);
    }
}

#[test]
fn open_act_is_described_with_both_results_and_no_winner() {
    let mut world = publish(&[BEHIND, NARROW]);
    let act = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    endorse(&mut world, 1, act);
    let results = Results::new(&world.state);
    let definition = world.state.definition();
    let result = &results.contests[0].result;
    let summary = EvidenceSummary::from(&results);
    let known = &definition.constituencies()[0];
    let lines = tamga_labels::outcome::describe(definition, known, result, summary.contest(1), Language::En);
    assert!(lines[0].starts_with("Not decided"), "{lines:#?}");
    let name = |position| tamga_labels::names::join_candidates(definition, known, [position], Language::En);
    assert!(lines[2].starts_with("If they stand") && lines[2].contains(&name(1)), "{lines:#?}");
    assert!(lines[3].starts_with("Without") && lines[3].contains(&name(2)), "{lines:#?}");
    assert_eq!(results.statuses[0].open.lone_records, [last_leaf(&world) - 1]);
}

#[test]
fn lone_annulments_that_each_suffice_are_open_together() {
    let mut world = publish(&[BEHIND, BEHIND, [60, 35, 0, 0, 0]]);
    let acts = [1, 2].map(|station| act_alone(&mut world, Scope::Station(station), ActEffect::Annul));
    assert_eq!(contest(&world).to_endorse, [last_leaf(&world) - 1, last_leaf(&world)]);
    endorse(&mut world, 2, acts[0]);
    assert_eq!(outcome(&world), (Standing::Settled, Some(vec![1])));
}

#[test]
fn lone_annulment_does_not_end_a_dispute() {
    let mut world = publish(&[AHEAD, LEVEL]);
    accepted(world.file_copy(3, 2, &[10, 70, 0, 0, 0], None));
    act_alone(&mut world, Scope::Station(2), ActEffect::Annul);
    assert_eq!(contest(&world).without_open_acts.unwrap().standing, Standing::Disputed);
    assert_open_until_endorsed(&mut world);
}

#[test]
fn lone_lot_is_open_until_endorsed() {
    let mut world = publish(&[LEVEL, LEVEL]);
    for order in [vec![2, 1], vec![1, 2]] {
        act_alone(&mut world, CONTEST, ActEffect::Lot { order });
        assert_open_until_endorsed(&mut world);
    }
}

#[test]
fn lone_acts_that_keep_the_outcome_need_nothing_more() {
    let mut world = publish(&[BEHIND, NARROW, LEVEL]);
    let mistake = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    act_alone(&mut world, Scope::Election, ActEffect::Cancel { act: mistake });
    act_alone(&mut world, Scope::Station(2), ActEffect::Annul);
    for _ in 0..5 {
        act_alone(&mut world, CONTEST, ActEffect::Withdraw { position: 3 });
    }
    act_alone(&mut world, CONTEST, ActEffect::Elect { positions: vec![2] });
    assert_eq!((standing(&world), contest(&world).open_acts), (Standing::Settled, Vec::new()));
}

#[test]
fn joint_seal_closes_the_acts_before_it_and_no_later_one() {
    let mut world = publish(&[BEHIND, NARROW]);
    let act = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
    accepted(world.seal_by(&[1], Stage::Voting));
    assert_eq!(standing(&world), Standing::Incomplete);
    accepted(world.seal_by(&[1, 2], Stage::Results));
    assert_eq!(outcome(&world), (Standing::Settled, Some(vec![1])));
    act_alone(&mut world, Scope::Election, ActEffect::Cancel { act });
    assert_open_until_endorsed(&mut world);
}

#[test]
fn withdrawing_an_exports_claim_is_open_until_endorsed() {
    let station = ExportPlace::Station(Basis::Hand, 1);
    let row = ExportPlace::Row(1, "Barracks".to_owned());
    for (place, is_refiled) in [(station.clone(), false), (station, true), (row, false)] {
        let mut world = publish(&[AHEAD, LEVEL]);
        world.note_export(&[ExportFact::Differs(place.clone(), 100)]);
        assert_eq!(standing(&world), Standing::Disputed);
        match is_refiled {
            true => accepted(world.publish(1, &[61, 40, 0, 0, 0])),
            false => world.note_export(&[ExportFact::Agrees(place)]),
        }
        assert_open_until_endorsed(&mut world);
    }
}

#[test]
fn first_protocol_with_other_figures_than_a_waiting_row_is_open_until_endorsed() {
    // The row waits because it is above the ceiling, and the commission then files a smaller one.
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150); 2]).found();
    accepted(world.publish(1, &AHEAD));
    world.note_export(&[ExportFact::Differs(ExportPlace::Station(Basis::Hand, 2), 400)]);
    accepted(world.publish(2, &LEVEL));
    assert!(Results::new(&world.state).statuses[0].winners.is_empty());
    assert_open_until_endorsed(&mut world);

    // A scanner's row differs from the hand count, and the commission then files one that agrees.
    world.note_export(&[ExportFact::Differs(ExportPlace::Station(Basis::Machine, 1), 100)]);
    accepted(world.publish_protocol(1, &world.published_protocol(1, Basis::Machine, 100, &AHEAD)));
    assert_open_until_endorsed(&mut world);
}

#[test]
fn first_remote_total_after_a_waiting_row_is_open_until_endorsed() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 150)]);
    plan.settings().remote_ballots_max = vec![150];
    let mut world = plan.found();
    accepted(world.publish(1, &AHEAD));
    world.note_export(&[ExportFact::Differs(ExportPlace::Remote(Basis::Hand, 1), 400)]);
    accepted(world.publish_remote_total(1, Basis::Hand, &LEVEL));
    assert_open_until_endorsed(&mut world);
}

#[test]
fn first_protocol_after_a_waiting_row_needs_nothing_more_if_the_row_could_not_decide() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150); 3]).found();
    (1..=2).for_each(|station| accepted(world.publish(station, &[140, 5, 0, 0, 0])));
    world.note_export(&[ExportFact::Differs(ExportPlace::Station(Basis::Hand, 3), 200)]);
    accepted(world.publish(3, &LEVEL));
    assert_eq!(outcome(&world), (Standing::Settled, Some(vec![1])));
}

#[test]
fn scanners_protocol_that_replaces_a_row_which_only_waited_confirms_nothing() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150)]).found();
    world.note_export(&[ExportFact::Differs(ExportPlace::Station(Basis::Machine, 1), 100)]);
    accepted(world.publish(1, &AHEAD));
    accepted(world.publish_protocol(1, &world.published_protocol(1, Basis::Machine, 100, &AHEAD)));
    let status = Results::new(&world.state).statuses.remove(0);
    assert_eq!((status.standing, status.is_confirmed()), (Standing::Settled, false));
}

#[test]
fn scanners_row_that_only_waited_for_the_hand_count_is_withdrawn_freely() {
    let place = ExportPlace::Station(Basis::Machine, 1);
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150)]).found();
    world.note_export(&[ExportFact::Differs(place.clone(), 99)]);
    accepted(world.publish(1, &AHEAD));
    world.note_export(&[ExportFact::Agrees(place.clone())]);
    assert_eq!(standing(&world), Standing::Settled);
    world.note_export(&[ExportFact::Differs(place.clone(), 99)]);
    world.note_export(&[ExportFact::Agrees(place)]);
    assert_open_until_endorsed(&mut world);
}

#[test]
fn archive_seal_is_turned_away_only_if_a_late_act_changes_the_outcome() {
    for signers in [&[1, 2][..], &[1, 2, 4]] {
        for (station, expected) in [(2, None), (1, Some(Refusal::SealPremature))] {
            let mut world = publish(&[BEHIND, NARROW]);
            let seal = sign_archive(&mut world, signers, true);
            act_alone(&mut world, Scope::Station(station), ActEffect::Annul);
            assert_eq!(find_refusal(&world, &seal), expected);
        }
    }
}

#[test]
fn act_that_overtakes_the_archive_seal_stays_open_until_it_is_endorsed_or_rejected() {
    // The drafter chooses the nonce, so one without a size must not switch the rule off.
    for (states_size, is_rejected) in [(true, false), (true, true), (false, true)] {
        let mut world = publish(&[BEHIND, NARROW]);
        let seal = sign_archive(&mut world, &[1, 2], states_size);
        let act = act_alone(&mut world, Scope::Station(1), ActEffect::Annul);
        let leaf = last_leaf(&world);
        accepted(world.submit(&seal));
        endorse(&mut world, 1, act);
        reject_later_records(&mut world, &[2, 3]);
        assert_eq!((standing(&world), contest(&world).to_endorse), (Standing::Incomplete, vec![leaf]));
        if is_rejected {
            reject_later_records(&mut world, &[4]);
            assert_eq!(Results::new(&world.state).statuses[0].rejected_acts, [leaf]);
        }
        endorse(&mut world, 2, act);
        assert_eq!(outcome(&world), (Standing::Settled, Some(vec![if is_rejected { 2 } else { 1 }])));
    }
}

#[test]
fn quorums_rejection_undoes_a_late_recount_and_a_late_cancellation_of_a_confirmation() {
    for is_rejected_first in [false, true] {
        let mut world = publish(&[BEHIND, NARROW]);
        accepted(world.file_copy(3, 2, &[80, 5, 0, 0, 0], None));
        accepted(confirm(&mut world, &[1, 2], unit(2)));
        let confirmation = last_id(&world);
        let seal = sign_archive(&mut world, &[1, 2], true);
        act_alone(&mut world, Scope::Election, ActEffect::Cancel { act: confirmation });
        act_alone(&mut world, Scope::Station(1), ActEffect::Recount);
        accepted(world.publish(1, &AHEAD));
        assert_eq!(find_refusal(&world, &seal), Some(Refusal::SealPremature));
        if is_rejected_first {
            reject_later_records(&mut world, &[2, 3, 4]);
            assert_eq!(find_refusal(&world, &seal), None);
        }
        accepted(world.submit(&seal));
        if !is_rejected_first {
            assert_eq!(outcome(&world), (Standing::Disputed, Some(vec![1])));
            reject_later_records(&mut world, &[2, 3, 4]);
        }
        assert_eq!(outcome(&world), (Standing::Settled, Some(vec![2])));
        assert!(Results::new(&world.state).statuses[0].is_certified());
    }
}

#[test]
fn archive_seal_is_turned_away_only_if_a_late_recount_has_other_figures() {
    for (counts, expected) in [(BEHIND, None), (AHEAD, Some(Refusal::SealPremature))] {
        let mut world = publish(&[BEHIND, NARROW]);
        let seal = sign_archive(&mut world, &[1, 2, 4], true);
        act_alone(&mut world, Scope::Station(1), ActEffect::Recount);
        accepted(world.publish(1, &counts));
        assert_eq!(find_refusal(&world, &seal), expected);
    }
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
