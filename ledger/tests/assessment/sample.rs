//! A sample is evidence about the units that were not drawn, and a matching count answers claims about its own.

use super::*;
use crate::rules::paper_audit::pile_counts::{FIRST_BOARD, METHOD, figures, start};
use tamga_ledger::kinds::{AuditCount, PileCount};
use tamga_ledger::paper_audit::{Decision, Finding, status};
use tamga_ledger::record::Record;
use tamga_ledger::results::ResultsTracker;
use tamga_ledger::state::nonce_without_audit_code;
use tamga_ledger::submission::Submission;

const STATIONS: u32 = 12;
const STATED: [u64; 5] = [15, 5, 0, 0, 0];
/// Candidate 1 has a majority whatever the ballots of station 1 say.
const LANDSLIDE: [[u64; 5]; 3] = [[6, 0, 5, 0, 0], [30, 0, 0, 0, 0], [30, 0, 0, 0, 0]];

fn equip_board(world: &mut World, stations: u32) {
    for (organisation, seed) in [3, 4].into_iter().zip(FIRST_BOARD) {
        accepted(world.delegate(organisation, &kit::key(seed), &(1..=stations).map(unit).collect_vec()));
    }
}

/// Starts the audit of a landslide, and returns the plan and the drawn stations.
fn audit_landslide() -> (World, RecordId, Vec<u32>) {
    let mut plan = under(6, presidential());
    plan.founding.stations = (1..=STATIONS).map(|station| (station, 0, 1)).collect();
    let mut world = World::open_4(&plan, &(1..=STATIONS).collect_vec());
    (1..=STATIONS).for_each(|station| world.admit(station, station, 0..20));
    (1..=STATIONS).for_each(|station| world.close_4(station, [20, 0]));
    accepted(world.seal_voting_4());
    (1..=STATIONS).for_each(|station| file(&mut world, station, STATED));
    equip_board(&mut world, STATIONS);
    let plan = start(&mut world, &[1], Some(METHOD));
    let drawn = status(&world.state).unwrap().constituencies[0].sample.iter().map(|one| one.unit.station).collect();
    (world, plan, drawn)
}

fn report(world: &mut World, station: u32, count: AuditCount) {
    let keys = FIRST_BOARD.map(kit::key);
    accepted(world.record(Scope::Unit(unit(station)), &keys.each_ref(), &PileCount::new(count, vec![1])));
}

#[test]
fn sample_whose_discrepancies_demand_more_counting_disputes_until_the_audit_ends() {
    let (mut world, plan, drawn) = audit_landslide();
    assert_eq!(standing(&world), Standing::Settled);
    let found = [9, 11, 0, 0, 0];
    drawn[..3].iter().for_each(|station| report(&mut world, *station, figures(plan, &found)));
    let dispute = contest(&world).dispute.unwrap();
    assert_eq!((dispute.step, dispute.units.len(), dispute.challenged), (Step::CountMore, 3, vec![1]));

    drawn[..3].iter().for_each(|station| file(&mut world, *station, found));
    assert_eq!(contest(&world).dispute.unwrap().step, Step::CountMore, "the other stations are still in doubt");

    for station in (1..=STATIONS).filter(|station| !drawn[..3].contains(station)) {
        report(&mut world, station, figures(plan, &STATED));
    }
    assert_eq!((status(&world.state).unwrap().decision, standing(&world)), (Decision::Confirmed, Standing::Settled));
}

#[test]
fn discrepancy_that_widens_the_margin_disputes_nothing() {
    let (mut world, plan, drawn) = audit_landslide();
    report(&mut world, drawn[0], figures(plan, &[17, 3, 0, 0, 0]));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn matching_count_answers_earlier_claims_but_no_later_one() {
    let mut world = election(6, SWAPPED);
    kit::doubts::file_copy(&mut world, 1, &TRUE);
    equip_board(&mut world, 2);
    let plan = start(&mut world, &[1], Some(METHOD));
    assert_eq!(standing(&world), Standing::Disputed);
    report(&mut world, 1, figures(plan, &SWAPPED));
    assert_eq!((standing(&world), statuses(&world, Source::Copy)), (Standing::Settled, vec![AccountStatus::Answered]));
    kit::doubts::file_copy(&mut world, 1, &[9, 0, 21, 0, 0]);
    assert_eq!(standing(&world), Standing::Disputed);
}

#[test]
fn matching_count_does_not_explain_missing_ballots() {
    let mut world = evening(&under(6, presidential()), [30, 30, 0]);
    let short = [15, 0, 10, 0, 0];
    (1..).zip([short, SECOND, EMPTY, EMPTY]).for_each(|(station, counts)| file(&mut world, station, counts));
    equip_board(&mut world, 2);
    let plan = start(&mut world, &[1], Some(METHOD));
    report(&mut world, 1, figures(plan, &short));
    assert_eq!(statuses(&world, Source::Admissions), [AccountStatus::Differs]);
}

#[test]
fn count_without_the_audit_code_accuses_nobody() {
    let hidden = [2, 1, 0, 0, 0];
    for (lacks_code, finding, agreement) in
        [(true, Finding::NotCompared, Agreement::Agrees), (false, Finding::HiddenMismatch, Agreement::Differs)]
    {
        let mut world = counted(&under(6, presidential()), [[30, 0, 0, 0, 0], hidden, EMPTY]);
        equip_board(&mut world, 2);
        let plan = start(&mut world, &[1], Some(METHOD));
        let keys = FIRST_BOARD.map(kit::key);
        let count = PileCount::new(AuditCount { mismatches: vec![1], ..figures(plan, &[]) }, vec![1]);
        let draft = world.draft(Scope::Unit(unit(2)), &keys.each_ref(), &count);
        let nonce = if lacks_code { nonce_without_audit_code(draft.nonce) } else { draft.nonce };
        accepted(world.submit(&Submission::public(Record { nonce, ..draft }.sign(&keys.each_ref()).unwrap())));
        let audit = status(&world.state).unwrap().constituencies.remove(0);
        let sampled = audit.sample.into_iter().find(|one| one.unit == unit(2)).unwrap();
        assert_eq!((sampled.count.unwrap().finding, station(&world, 2).status), (finding, agreement));
    }
}

/// Has the commission alone annul station 1, and a board count all other ballots. Returns the act's id and leaf.
fn audit_without_station_1(world: &mut World) -> (RecordId, u64) {
    equip_board(world, 4);
    accepted(enact(world, &[1], Scope::Station(1), ActEffect::Annul));
    let act = (last_id(world), last_leaf(world));
    let plan = start(world, &[1], Some(METHOD));
    let frozen = world.state.paper_audits()[0].frozen.clone();
    for (unit, protocol) in &frozen.units {
        report(world, unit.station, figures(plan, &protocol.counts));
    }
    act
}

#[test]
fn audit_confirms_no_outcome_that_rests_on_a_lone_annulment() {
    // No board sees station 1, whose paper may give candidate 3 all its ballots.
    let mut world = election(6, SWAPPED);
    let (act, leaf) = audit_without_station_1(&mut world);
    let mut tracker = ResultsTracker::default();
    let before = tracker.update(&world.state).0.statuses.remove(0);
    assert_eq!(status(&world.state).unwrap().decision, Decision::AwaitingEndorsement);
    assert_eq!((before.standing, before.is_confirmed()), (Standing::Settled, false));
    assert_eq!(before.open.lone_records, [leaf]);

    endorse(&mut world, 2, act);
    assert!(tracker.update(&world.state).0.statuses[0].is_confirmed());
}

#[test]
fn audit_confirms_an_outcome_that_holds_whatever_a_lone_annulment_hides() {
    let mut world = counted(&under(6, presidential()), LANDSLIDE);
    audit_without_station_1(&mut world);
    assert_eq!(status(&world.state).unwrap().decision, Decision::Confirmed);
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_agrees_on_audits_after_a_lone_annulment() {
    let mut worlds = [election(6, SWAPPED), counted(&under(6, presidential()), LANDSLIDE)];
    for world in &mut worlds {
        audit_without_station_1(world);
    }
    checker::assert_agrees(&worlds);
}
