//! The definition parts of rules version 6.

use super::*;
use tamga_ledger::definition::{BallotNumbers, CountingRule, LinkedLedger, Presentation, StationLimits};
use tamga_ledger::kinds::Sex;

#[test]
fn stations_are_found_by_code_and_candidates_by_ballot_number() {
    let mut plan = ProtocolsPlan::new();
    plan.extra.station_labels[3].code = "1/A".to_owned();
    plan.extra.ballot_numbers = vec![BallotNumbers::new(1, vec![2, 5, 48])];
    plan.extra.presentation = Some(Presentation::new(-210));
    let world = plan.found();
    let definition = world.state.definition();
    for (text, stations) in [("01", &[1, 3][..]), ("D2/01", &[3]), ("1", &[]), ("1/A", &[4]), ("D2/1/A", &[4])] {
        assert_eq!(definition.find_stations(text), stations, "{text}");
    }
    assert_eq!(definition.station_code(3), "D2/01");
    assert_eq!([48, 3].map(|number| definition.find_position(1, number)), [Some(3), None]);
    assert_eq!(definition.utc_offset_minutes(), -210);
    assert_eq!(definition.extra_parts(), plan.extra);
    check_story(&world);
}

#[test]
fn ceiling_is_the_stated_limit_or_the_electorate_or_the_largest_electorate() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 900), (1, 50), (1, 0)]);
    plan.extra.station_limits = vec![StationLimits::new(1, 1, 1, 950)];
    let world = plan.found();
    assert_eq!([1, 2, 3].map(|station| world.state.definition().ceiling(station)), [950, 50, 900]);

    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 0)]);
    assert!(plan.try_found().is_err());
    plan.extra.station_limits = vec![StationLimits::new(0, 1, 1, 1_500)];
    assert_eq!(plan.found().state.definition().ceiling(1), 1_500);
}

#[test]
fn seats_may_exceed_the_candidates_only_under_a_counting_rule() {
    let mut plan = ProtocolsPlan::new();
    plan.constituencies[0].seats = 120;
    assert!(plan.try_found().is_err());
    plan.extra.counting_rules = vec![CountingRule::new(0, "not-invented-yet".to_owned(), Vec::new())];
    let result = result(&publish_all(&plan), 1);
    assert_eq!((result.outcome, result.counts[0]), (Outcome::UnknownRule, 200));

    plan.founding.rules = 5;
    assert_eq!(plan.try_found().err(), Some(1));
    plan.constituencies[0].seats = 1;
    assert_eq!(plan.try_found().err(), Some(12));
}

#[test]
fn inconsistent_definitions_are_refused() {
    let changes: [fn(&mut ProtocolsPlan); 13] = [
        |plan| plan.extra.station_labels[1].code = "01".to_owned(),
        |plan| plan.extra.station_labels[1].code.push('\n'),
        |plan| plan.extra.station_labels.truncate(3),
        |plan| plan.extra.station_labels.swap(0, 1),
        |plan| plan.extra.ballot_numbers = vec![BallotNumbers::new(1, vec![2, 2, 3])],
        |plan| plan.extra.ballot_numbers = vec![BallotNumbers::new(1, vec![2, 3])],
        |plan| plan.extra.presentation = Some(Presentation::new(1_440)),
        |plan| plan.extra.counting_rules = vec![CountingRule::new(2, "plurality".to_owned(), Vec::new())],
        |plan| plan.constituencies[0].candidates[0].sex = Sex::Female.code(),
        |plan| plan.founding.stations[0] = (1, 1, 0),
        |plan| plan.settings().took_part_lines = vec!["10".to_owned()],
        |plan| plan.settings().remote_ballots_max = vec![1, 1],
        |plan| {
            let link = LinkedLedger::new(title("other"), "javascript:alert(1)".to_owned());
            plan.extra.presentation.as_mut().unwrap().links.push(link);
        },
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut plan = ProtocolsPlan::new();
        change(&mut plan);
        assert!(plan.try_found().is_err(), "change {number}");
    }
}
