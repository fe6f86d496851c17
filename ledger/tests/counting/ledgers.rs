//! Counting rules on a ledger of protocols: thresholds beyond the constituency, acts, revisions and wording.

use super::*;
use crate::prelude::*;
use tamga_labels::counting::{explain, export_cells, headline, national_headline};
use tamga_ledger::tally::counting::check_rules;
use tamga_ledger::tally::{CertainResult, Outcome, Revision, certain_results_by, margins};
use tamga_words::Language;

const HARE: &str = "closed-lists method=largest-remainder";

/// The counts of four stations. List 3 has 10.2 % in constituency 1, 5.4 % nationwide and 0.3 % in the South.
const COUNTS: [[u64; 5]; 4] = [[300, 100, 100, 0, 0], [300, 198, 2, 0, 0], [5, 245, 250, 0, 0], [1, 249, 250, 0, 0]];

/// Founds two constituencies of ten seats, each with a station of 1,000 voters in either region, and publishes the
/// first `stations` of them. The second ballot has the lists in reverse order.
fn publish(rule: &str, stations: u32) -> World {
    let mut plan = ProtocolsPlan::with_stations(&[3, 3], &[(1, 1_000), (1, 1_000), (2, 1_000), (2, 1_000)]);
    let first = ballot(10, &[0, 0, 1]);
    let reversed = first.candidates.iter().rev().zip(1..).map(|(one, position)| Candidate { position, ..one.clone() });
    let second = Constituency { number: 2, candidates: reversed.collect(), ..first.clone() };
    plan.constituencies = vec![first, second];
    plan.extra.presentation = None;
    plan.extra.territories =
        vec![Territory::new(1, 0, title("North"), vec![1, 3]), Territory::new(2, 0, title("South"), vec![2, 4])];
    plan.extra.counting_rules = vec![define_rule(rule)];
    let mut world = plan.found();
    for (station, counts) in (1..=stations).zip(COUNTS) {
        assert!(world.publish(station, &counts).is_accepted());
    }
    world
}

fn enact(world: &mut World, scope: Scope, effect: ActEffect) {
    let act = legal_act(&world.sequence.to_string(), Issuer::Central, effect);
    assert!(world.by_organisations(&[1], scope, &act).is_accepted());
}

fn first_result(world: &World) -> CertainResult {
    certain_results(&world.state).remove(0)
}

fn first_seats(world: &World) -> (Outcome, Vec<u32>) {
    let result = first_result(world);
    (result.outcome, result.allocation().into_iter().flat_map(|all| &all.lists).map(|list| list.seats).collect())
}

/// Returns the first constituency's headline and steps, with one line for each row of a table.
fn describe(world: &World) -> String {
    let result = first_result(world);
    let mut lines = Vec::from_iter(headline(world.state.definition(), &result, Language::En));
    for step in explain(world.state.definition(), &result, Language::En) {
        lines.push(step.text.replace('\u{a0}', " "));
        lines.extend(step.table.into_iter().flat_map(|table| table.rows).map(|row| row.join(" | ")));
    }
    lines.join("\n")
}

#[test]
fn list_must_pass_the_national_threshold_and_every_regional_one() {
    for (thresholds, expected) in [
        ("threshold=10%", [6, 3, 1]),
        ("national-threshold=5.4%", [6, 3, 1]),
        ("national-threshold=5.41%", [7, 3, 0]),
        ("national-threshold=2.7% national-threshold-base=electorate", [6, 3, 1]),
        ("national-threshold=5% national-threshold-base=electorate", [7, 3, 0]),
        ("regional-threshold=0.3%", [6, 3, 1]),
        ("regional-threshold=0.16% regional-threshold-base=electorate", [7, 3, 0]),
        ("national-threshold=5% regional-threshold=0.5%", [7, 3, 0]),
        ("regional-threshold=0.5% exempt-regions=South", [6, 3, 1]),
    ] {
        let world = publish(&format!("{HARE} {thresholds}"), 4);
        assert_eq!(first_seats(&world), (Outcome::Allocated, expected.to_vec()), "{thresholds}");
    }
}

#[test]
fn station_missing_elsewhere_keeps_seats_provisional_under_a_national_threshold() {
    assert_eq!(first_seats(&publish(&format!("{HARE} threshold=7%"), 3)), (Outcome::Allocated, vec![6, 3, 1]));
    let mut world = publish(&format!("{HARE} national-threshold=7%"), 3);
    assert_eq!(first_seats(&world), (Outcome::Undecided, vec![6, 3, 1]));
    assert_eq!(first_result(&world).winners(), None);
    assert_eq!(export_cells(&first_result(&world), 3), [None, Some(1), None, Some(2), None]);
    assert!(describe(&world).starts_with("List 1 has the most seats: 6 of 10 (provisional)"));

    assert!(world.publish(4, &COUNTS[3]).is_accepted());
    assert_eq!(first_result(&world).winners(), Some(vec![1, 2]));
    let national = national_headline(world.state.definition(), &certain_results(&world.state), Language::En);
    assert_eq!(national.unwrap(), "List 1 has the most seats: 12 of 20");
}

#[test]
fn annulments_disqualifications_and_lots_move_the_seats_of_lists() {
    let mut world = publish(&format!("{HARE} national-threshold=7%"), 4);
    enact(&mut world, Scope::Constituency(2), ActEffect::Annul);
    assert_eq!(first_seats(&world).1, [6, 3, 1]);
    assert_eq!(certain_results(&world.state)[1].allocation(), None);
    enact(&mut world, Scope::Station(2), ActEffect::Annul);
    assert_eq!(first_seats(&world).1, [6, 2, 2]);
    enact(&mut world, Scope::Constituency(1), ActEffect::Strike { position: 2 });
    assert_eq!(first_seats(&world), (Outcome::Tied, vec![7, 0, 2]));
    assert!(describe(&world).contains("Lots must be drawn between: List 1, List 3."));

    enact(&mut world, Scope::Constituency(1), ActEffect::Lot { order: vec![3, 1] });
    assert_eq!(first_seats(&world), (Outcome::Allocated, vec![7, 0, 3]));
    let digest = results_digest(&world.state, world.time_ms);
    enact(&mut world, Scope::Constituency(1), ActEffect::Lot { order: vec![1, 3] });
    assert_ne!(results_digest(&world.state, world.time_ms), digest, "a seal covers the seats");
}

#[test]
fn rule_that_elects_no_candidate_gives_totals_but_no_plurality_winner() {
    for (rule, outcome) in [
        (HARE, Outcome::Allocated),
        ("referendum proposal=1", Outcome::Adopted),
        ("referendum proposal=2", Outcome::Rejected),
        ("totals-only", Outcome::TotalsOnly),
        ("open-lists", Outcome::UnknownRule),
        ("plurality bonus=50", Outcome::UnknownRule),
        ("majority", Outcome::UnknownRule),
        ("reserved-seats women=11", Outcome::UnknownRule),
        ("referendum proposal=4", Outcome::UnknownRule),
        ("closed-lists method=dhondt regional-threshold=1% exempt-regions=West", Outcome::UnknownRule),
    ] {
        let world = publish(rule, 4);
        let state = &world.state;
        let result = first_result(&world);
        assert_eq!((result.outcome, result.revision), (outcome, Revision::from_number(2).unwrap()), "{rule}");
        assert_eq!(result.counts, [600, 298, 102, 0, 0]);
        assert_eq!(check_rules(state.definition()).is_err(), outcome == Outcome::UnknownRule, "{rule}");
        assert_eq!(serde_json::from_value::<CertainResult>(serde_json::to_value(&result).unwrap()).unwrap(), result);
        let row = tally(state).constituencies.remove(0);
        assert!(result.elected.is_empty() && row.elected().unwrap_or_default().is_empty(), "{rule}");
        assert!(margins(state.definition(), &row).is_none() && flips(state, &row, &state.legal()).is_empty());
        assert_eq!(certain_results_by(state, &state.legal(), Revision::FROZEN)[0].outcome, Outcome::UnknownRule);
    }
}

#[test]
fn rule_fits_a_ballot_up_to_its_last_seat_and_option() {
    for rule in ["reserved-seats women=10", "referendum proposal=3"] {
        assert!(check_rules(publish(rule, 0).state.definition()).is_ok(), "{rule}");
    }
}

#[test]
fn only_a_rule_that_reads_the_electorate_needs_one() {
    for (rule, needs_electorate) in [
        ("plurality", false),
        ("majority", false),
        ("majority base=electorate", true),
        ("referendum proposal=1", false),
        ("referendum proposal=1 turnout=30%", true),
        ("closed-lists method=dhondt threshold=5%", false),
        ("closed-lists method=dhondt threshold=5% threshold-base=electorate", true),
    ] {
        let mut plan = ProtocolsPlan::with_stations(&[3, 3], &[(1, 100), (2, 0)]);
        plan.extra.counting_rules = vec![define_rule(rule)];
        let error = check_rules(plan.found().state.definition()).err();
        assert_eq!(error, needs_electorate.then_some(RuleError::NoElectorate { constituency: 2 }), "{rule}");
    }
}

#[test]
fn only_a_referendum_needs_no_seat() {
    for (rule, error) in [("plurality", Some(RuleError::NoSeats { constituency: 1 })), ("referendum proposal=1", None)]
    {
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100)]);
        plan.extra.counting_rules = vec![define_rule(rule)];
        plan.constituencies[0].seats = 0;
        assert_eq!(check_rules(plan.found().state.definition()).err(), error);
    }
}

#[test]
fn steps_give_every_figure_needed_to_repeat_the_calculation() {
    let lists = describe(&publish(&format!("{HARE} regional-threshold=0.5% cap=6"), 4));
    let dhondt = describe(&publish("closed-lists method=dhondt", 4));
    let referendum = describe(&publish("referendum proposal=1 turnout=1/3 majority-base=electorate", 4));
    for (text, part) in [
        (&lists, "at least 0.5 % of the valid votes in each region"),
        (&lists, "List 3 (South) | 3 | −2"),
        (&lists, "898 ÷ 10 ≈ 89.80"),
        (&lists, "List 1 | 6 | 0.68151 | 7"),
        (&lists, "Reduced to the cap: List 1."),
        (&lists, "Seats allocated: 10 of 10.\nList 1 | 600 | 6\nList 2 | 298 | 4"),
        (&dhondt, "List 2 | 3 | 99.33 | 10\nList 1 | 7 | 85.71 | –\nSeats allocated"),
        (&referendum, "\"List 1\" leads, but has too few votes"),
        (&referendum, "at least 1/3 of the electorate. Needed: 667 of 2,000. Counted: 1,000 (+333)."),
        (&referendum, "Needed: 1,001 of 2,000. Counted: 600 (−401). This condition is not met."),
    ] {
        assert!(text.contains(part), "{part}\nis not in\n{text}");
    }
}

#[test]
fn difference_in_another_constituency_makes_seats_provisional_only_under_a_national_threshold() {
    for (threshold, is_final) in [("threshold", true), ("national-threshold", false)] {
        // List 3 has exactly this share nationwide, and the copy takes one of its votes.
        let mut world = publish(&format!("{HARE} {threshold}=5.4%"), 4);
        doubts::file_copy(&mut world, 4, &[0, 250, 250, 0, 0]);
        assert_eq!(first_result(&world).allocation().map(|seats| seats.is_final), Some(is_final));
    }
}
