//! Tests that the step which would decide an open seat is due, and that the seals warn of that seat.

use super::super::steps::{StepGroup, group_steps};
use super::super::tests::list_steps_at;
use super::next::render_seal_warnings;
use super::tests::{counted, open_page};
use tamga_ledger::kinds::{ActEffect, Code, Issuer, LegalAct, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::state::ExportFact;
use tamga_test_election::planned::{Plan4, legal_act, protocol_4};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, doubts, unit};

fn list_due(world: &World) -> Vec<&'static str> {
    let steps = list_steps_at(&world.state, world.time_ms);
    group_steps(&steps)[&StepGroup::Due].iter().map(|(_, step)| step.id).collect()
}

fn warn(world: &World, stage: Stage) -> String {
    render_seal_warnings(&open_page(world).0, stage).into_string()
}

fn enact(world: &mut World, scope: Scope, effect: ActEffect) {
    let act = legal_act(&world.sequence.to_string(), Issuer::Court, effect);
    assert!(world.by_organisations(&[1], scope, &act).is_accepted());
}

fn seal_results(world: &mut World) {
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
}

#[test]
fn tie_makes_the_drawing_of_lots_due_before_and_after_the_results_seal() {
    let mut world = ProtocolsPlan::with_stations(&[3, 3], &[(1, 100), (2, 100)]).found();
    assert!(world.publish(1, &[50, 30, 10, 0, 0]).is_accepted() && world.publish(2, &[40, 40, 10, 0, 0]).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(list_due(&world), ["lot"]);
    let warning = warn(&world, Stage::Results);
    assert!(warning.contains("Constituency 2. ") && !warning.contains("Constituency 1. "), "{warning}");
    assert!(warning.contains("Drawing lots: Asanov, Kim (№ 3).") && !warning.contains("for good"), "{warning}");
    seal_results(&mut world);
    assert_eq!(list_due(&world), ["lot"]);
    assert!(warn(&world, Stage::Archive).contains("undecided for good"));
    let mut alone = world.clone();
    enact(&mut alone, Scope::Constituency(2), ActEffect::Lot { order: vec![2, 1] });
    assert_eq!(list_due(&alone), ["endorse"]);
    let lot = legal_act("9", Issuer::Court, ActEffect::Lot { order: vec![2, 1] });
    assert!(world.by_organisations(&[1, 2, 3], Scope::Constituency(2), &lot).is_accepted());
    assert_eq!(list_due(&world), ["retention", "seal-archive"]);
    let warning = warn(&world, Stage::Archive);
    assert!(!warning.contains("undecided") && warning.contains("Constituency 2. This result has changed"), "{warning}");
}

#[test]
fn archive_seal_is_not_due_while_an_act_can_be_appealed() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100); 3]).found();
    (1..=3).for_each(|station| assert!(world.publish(station, &[50, 30, 10, 0, 0]).is_accepted()));
    assert!(world.seal_voting_4().is_accepted());
    seal_results(&mut world);
    assert_eq!(list_due(&world), ["retention", "seal-archive"]);
    assert!(!warn(&world, Stage::Archive).contains("Still open"));

    let act = LegalAct { final_act: Code::FALSE, ..legal_act("7", Issuer::Court, ActEffect::Annul) };
    assert!(world.by_organisations(&[1], Scope::Station(3), &act).is_accepted());
    assert_eq!(list_due(&world), ["open-matters"]);
    assert!(warn(&world, Stage::Archive).contains("Still open: acts that can be appealed (1)"));
}

#[test]
fn protocol_that_is_missing_at_the_results_seal_needs_a_recount_order_and_then_the_recount() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]).found();
    assert!(world.publish(1, &[50, 30, 10, 0, 0]).is_accepted() && world.seal_voting_4().is_accepted());
    assert_eq!(list_due(&world), ["protocols"]);
    assert!(warn(&world, Stage::Results).contains("only accepted as an ordered recount"));
    seal_results(&mut world);
    assert_eq!(list_due(&world), ["recount"]);
    enact(&mut world, Scope::Station(2), ActEffect::Recount);
    assert_eq!(list_due(&world), ["protocols"]);
}

#[test]
fn unconfirmed_protocol_makes_its_confirmation_due() {
    let mut world = counted(6, &[19, 7, 0, 0, 0]);
    assert!(list_due(&world).contains(&"confirm"));
    seal_results(&mut world);
    assert_eq!(list_due(&world), ["confirm"]);
    doubts::confirm(&mut world, 1);
    assert_eq!(list_due(&world), ["retention", "seal-archive"]);
}

#[test]
fn dispute_makes_the_fewest_confirmations_due_as_one_act() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150); 4]).found();
    for (station, moved) in (1..).zip([1, 4, 2, 3]) {
        assert!(world.publish(station, &[41, 39, 0, 0, 0]).is_accepted());
        assert!(world.file_copy(3, station, &[41 - moved, 39 + moved, 0, 0, 0], None).is_accepted());
    }
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(list_due(&world), ["confirm-disputed"]);
    assert_eq!(super::disputed::list_units(&open_page(&world).0), [2, 4].map(unit));
    [2, 4].into_iter().for_each(|station| doubts::confirm(&mut world, station));
    assert_eq!(list_due(&world), ["appeals"]);
}

#[test]
fn act_that_reverses_a_ruling_makes_its_endorsement_due() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 150); 2]).found();
    assert!(world.publish(1, &[40, 60, 0, 0, 0]).is_accepted() && world.publish(2, &[45, 40, 0, 0, 0]).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    enact(&mut world, Scope::Constituency(1), ActEffect::Strike { position: 3 });
    enact(&mut world, Scope::Station(1), ActEffect::Annul);
    assert_eq!(list_due(&world), ["endorse"]);
}

#[test]
fn hidden_ballots_that_could_decide_a_seat_need_their_proofs_and_then_the_holders() {
    let mut plan = Plan4::newest();
    plan.untidy.withdrawn = Some((1, 3));
    let mut world = World::open_4(&plan, &[1, 2, 3, 4]);
    for (station, voters) in [(1, 0..6), (2, 6..12), (3, 12..24), (4, 24..30)] {
        world.admit(station, 3, voters);
    }
    (1..=2).for_each(|station| world.admit(station, station, 0..12));
    (1..).zip([[12, 6], [12, 6], [0, 12], [0, 6]]).for_each(|(station, ballots)| world.close_4(station, ballots));
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.count_4(3, &[7, 5, 0, 0, 0], &[(1, [0; 5])]).is_accepted());
    let hidden = [(1, [0; 5]), (2, [4, 2, 0, 0, 0])];
    for station in [1, 2] {
        assert!(world.file_protocol(station, &protocol_4(station, &[12, 0, 0, 0, 0], &hidden[1..])).is_accepted());
    }
    assert!(world.file_protocol(4, &protocol_4(4, &[], &hidden)).is_accepted());
    seal_results(&mut world);
    assert_eq!(list_due(&world), ["proofs"]);
    assert!(warn(&world, Stage::Archive).contains("Undecided seats: "));
    for station in [1, 2, 4] {
        let proven = world.prove(unit(station), &hidden[1..]);
        assert!(world.file_proof(station, &proven).is_accepted());
    }
    assert_eq!(list_due(&world), ["totals"]);
}

#[test]
fn unused_spare_station_is_only_named_when_nothing_else_is_missing() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]).try_found().unwrap();
    world.note_export(&[ExportFact::ListComplete]);
    let describe = |world: &World| {
        let steps = list_steps_at(&world.state, world.time_ms);
        steps.into_iter().find(|step| step.id == "protocols").unwrap().blockers
    };
    assert!(world.publish(1, &[50, 30, 10, 0, 0]).is_accepted());
    assert_eq!(describe(&world), ["No hand protocol: North/4"]);
    assert_eq!(super::board::list_rows(&open_page(&world).0, None).len(), 2);
    assert!(world.publish(2, &[50, 30, 10, 0, 0]).is_accepted());
    assert_eq!(describe(&world), ["No hand protocol: spare-1"]);
}
