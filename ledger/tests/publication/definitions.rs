//! The definition parts of rules version 6.

use super::*;
use tamga_ledger::definition::{BallotNumbers, CountingRule, LinkedLedger, Presentation, StationLimits};
use tamga_ledger::kinds::Sex;

#[test]
fn stations_are_found_by_code_and_candidates_by_ballot_number() {
    let mut plan = ProtocolsPlan::new();
    plan.extra.station_labels[3].code = "1/A".to_owned();
    plan.extra.presentation = Some(Presentation::new(-210));
    let world = plan.found();
    let definition = world.state.definition();
    assert_eq!(["2", "1/A", "4"].map(|code| definition.find_labelled_station("South", code)), [Some(3), Some(4), None]);
    assert_eq!(definition.station_code(3), "South/2");
    assert_eq!([7, 3, 1].map(|number| definition.find_position(1, number)), [Some(3), Some(2), None]);
    assert_eq!(definition.utc_offset_minutes(), -210);
    assert_eq!(definition.extra_parts(), plan.spell_out().extra);
    check_story(&world);
}

#[test]
fn shared_elections_are_untidy_without_asking() {
    let with_roll = World::open_4(&Plan4::newest(), &[1]).state;
    let published = ProtocolsPlan::new().found().state;
    for state in [&with_roll, &published] {
        let definition = state.definition();
        let labels = &definition.station_labels()[..4];
        let codes: Vec<u32> = labels.iter().map(|label| label.code.parse().unwrap()).collect();
        assert!(labels.iter().zip(&codes).all(|(label, code)| label.station != *code && (1..=4).contains(code)));
        assert_eq!(codes[0], codes[2]);
        assert_ne!(definition.territory_of(1), definition.region_of(1));

        let last = definition.constituencies().last().unwrap();
        assert_eq!([1, 2, 3].map(|position| definition.ballot_number(last.number, position)), [2, 3, 7]);
        assert_eq!(last.candidates[1].name_ru, last.candidates[2].name_ru);
        assert!(state.legal().withdrawn[&last.number].contains_key(&3));
    }
    assert_eq!(with_roll.definition().units_without_scanner(), [UnitId { station: 3, unit: 2 }, unit(4)]);
    assert!(published.is_unused_spare(5));

    let counted = doubts::counted(6, &[9, 3, 0, 0, 0]);
    assert_eq!(standing(&counted), (Outcome::Elected, 1, 0), "the box's only vote is withheld");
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
        |plan| plan.extra.station_labels[1].code = "2".to_owned(),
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
