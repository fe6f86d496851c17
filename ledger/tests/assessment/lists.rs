//! The seats of lists while some ballots are in doubt.

use super::*;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary};
use tamga_labels::counting::national_headline;
use tamga_ledger::kinds::Stage;
use tamga_ledger::tally::statements::StatementStatus;
use tamga_ledger::tally::{Revision, certain_results_by};
use tamga_ledger::testing::certain_results;
use tamga_words::Language;

fn plan(rule: &str, seats: u32, stations: &[(u32, u32)]) -> ProtocolsPlan {
    let constituencies = stations.iter().map(|(home, _)| home).unique().count();
    let mut plan = plan_with_rule(rule, &vec![3; constituencies], stations);
    plan.constituencies.iter_mut().for_each(|constituency| constituency.seats = seats);
    plan
}

fn publish_with_voters(world: &mut World, station: u32, voters: u64, counts: [u64; 5]) {
    accepted(world.publish_protocol(station, &world.published_protocol(station, Basis::Hand, voters, &counts)));
}

#[test]
fn seats_are_declared_by_revision_3_while_withheld_ballots_cannot_move_them() {
    let mut world = plan("closed-lists method=dhondt", 9, &[(1, 20_000), (1, 20)]).found();
    accepted(world.publish(1, &[6_000, 2_600, 1_400, 0, 0]));
    accepted(world.publish(2, &[3, 1, 1, 0, 0]));
    let result = contest(&world).result;
    assert_eq!((result.bound.missing, result.outcome, result.revision.number()), (5, Outcome::Allocated, 3));
    assert_eq!((standing(&world), result.allocation().unwrap().is_final), (Standing::Settled, true));
    let earlier = certain_results_by(&world.state, &world.state.legal(), Revision::from_number(2).unwrap());
    assert_eq!(earlier[0].outcome, Outcome::Undecided);

    accepted(world.seal_by(&[1], Stage::Voting));
    accepted(world.seal_by(&[1, 2], Stage::Results));
    accepted(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Elect { positions: vec![1, 2, 3] }));
    let stated = world.state.stated_outcomes().into_iter().map(|one| (one.revision, one.status)).collect_vec();
    assert_eq!(stated, [(3, StatementStatus::True); 2]);
    check_story(&world);
}

#[test]
fn surplus_ballots_are_only_taken_from_lists_that_have_votes_at_the_station() {
    // List 3 is one vote above the threshold, and has no vote at station 1.
    let mut world = plan("closed-lists method=dhondt threshold=10%", 10, &[(1, 1_000); 2]).found();
    publish_with_voters(&mut world, 1, 890, [650, 249, 0, 0, 0]);
    accepted(world.publish(2, &[0, 0, 101, 0, 0]));
    assert_eq!((station(&world, 1).status, standing(&world)), (Agreement::Differs, Standing::Settled));
}

#[test]
fn headline_stands_while_one_seat_is_disputed() {
    let mut world = plan("closed-lists method=dhondt threshold=10%", 10, &[(1, 2_000), (2, 2_000)]).found();
    accepted(world.publish(1, &[700, 300, 0, 0, 0]));
    publish_with_voters(&mut world, 2, 1_010, [650, 255, 95, 0, 0]);
    let all = assess(&world.state);
    assert_eq!(all.contests.iter().map(|one| one.standing).collect_vec(), [Standing::Settled, Standing::Disputed]);
    let definition = world.state.definition();
    let headline = national_headline(definition, &certain_results(&world.state), Language::En).unwrap();
    assert_eq!(headline, "Candidate 1 has the most seats; one seat in Constituency 2 is disputed");
    let lines = EvidenceFormatter::new(definition, Language::En)
        .describe_all(&EvidenceSummary::from(&tamga_ledger::results::Results::new(&world.state)), 0);
    assert!(
        lines.contains(&"Seats in dispute: 1. Votes that Candidate 3 lacks for another seat: 5.".to_owned()),
        "{lines:?}"
    );
}

#[test]
fn headline_is_disputed_if_the_open_seat_decides_it() {
    let mut world = plan("closed-lists method=dhondt", 5, &[(1, 2_000)]).found();
    publish_with_voters(&mut world, 1, 1_010, [502, 498, 0, 0, 0]);
    let headline = national_headline(world.state.definition(), &certain_results(&world.state), Language::En).unwrap();
    assert_eq!(headline, "Candidate 1 has the most seats: 3 of 5 (provisional)");
    assert_eq!(standing(&world), Standing::Disputed);
}

#[test]
fn remote_total_elsewhere_disputes_a_national_threshold() {
    let mut plan = plan("closed-lists method=dhondt national-threshold=5%", 7, &[(1, 2_000), (2, 4_000)]);
    plan.settings().remote_ballots_max = vec![0, 1_000];
    let mut world = plan.found();
    accepted(world.publish(1, &[500, 350, 150, 0, 0]));
    accepted(world.publish(2, &[1_800, 1_200, 0, 0, 0]));
    accepted(world.publish_remote_total(2, Basis::Hand, &[100, 100, 100, 0, 0]));
    assert_eq!(standing(&world), Standing::Settled);
    accepted(world.publish_remote_total(2, Basis::Machine, &[150, 140, 10, 0, 0]));
    let blamed = contest(&world).dispute.unwrap().units.remove(0);
    assert_eq!((blamed.unit, blamed.constituency, blamed.step), (None, Some(2), Step::ConfirmRemoteTotal));
}
