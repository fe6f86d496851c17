//! Tests the pages from which an election is run: the overview, the result, the search and *What is next*.

use super::super::board::{StationProblem, rank_stations};
use super::super::names;
use super::super::progress::{Progress, find_hour_ends};
use super::super::tests::list_steps_at;
use super::tests::{counted, open_page};
use super::{places, result};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_test_election::planned::Plan4;
use tamga_test_election::{NOON_MS, World, late};
use tamga_web::FormData;
use tamga_words::Language;

#[test]
fn a_stations_turnout_at_an_official_hour_leaves_out_later_voters() {
    let mut plan = Plan4::newest();
    plan.founding.official_hour.at_ms = NOON_MS + 500_000;
    let mut world = World::open_4(&plan, &[1, 2]);
    world.admit(1, 1, 0..3);
    world.admit(2, 2, 0..2);
    assert!(find_hour_ends(&world.state, world.time_ms).is_empty());
    world.time_ms = NOON_MS + 500_001;
    world.admit(2, 2, 2..6);
    world.admit(1, 1, 3..4);
    let ends = find_hour_ends(&world.state, world.time_ms);
    let rows = rank_stations(&world.state, &BTreeMap::new(), None, &[], None, world.time_ms);
    let results = Results::new(&world.state);
    let turnout = |station| {
        let own: Vec<_> = rows.iter().filter(|row| row.station.number == station).collect();
        let progress = Progress::new(&world.state, &results, None, &own, &ends);
        (Vec::from_iter(progress.by_hour.iter().map(|hour| hour.voters)), progress.turnout.voters)
    };
    assert_eq!([1, 2, 3].map(turnout), [(vec![3], 4), (vec![2], 6), (vec![0], 0)]);
}

#[test]
fn result_page_shows_shares_the_threshold_and_the_number_of_protocols() {
    let (page, _folder) = open_page(&counted(5, &[3, 9, 0, 0, 0]));
    let html = result::render_current(&page).into_string();
    for text in [&Language::En.share(7_500), "a majority needs 7", "Protocols: 1 of 1"] {
        assert!(html.contains(text), "{text}: {html}");
    }
    assert!(html.find(">9<") < html.find(">3<"), "the leader comes first: {html}");
}

#[test]
fn a_long_list_of_places_becomes_a_search_that_never_guesses() {
    let (page, _folder) = open_page(&World::defined_4(&Plan4::newest()));
    let all: Vec<Scope> = (1..=4).chain(5_000..5_050).map(Scope::Station).collect();
    let read = |fields: &[(&str, &str)]| {
        let mut form: FormData = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let place = places::read(&page, &mut form, &all);
        (place, places::render(&page, &form, &all).into_string())
    };
    assert!(!read(&[]).1.contains("<option"));
    let name = names::place(page.definition(), Scope::Station(3), Language::En);
    for typed in ["South/2", &name.to_uppercase()] {
        assert_eq!(read(&[("place", typed)]).0, Some(Scope::Station(3)), "{typed}");
    }
    for typed in ["", "3", "501", "no such place"] {
        assert_eq!(read(&[("place", typed)]).0, None, "{typed}");
    }
    let (place, html) = read(&[("place", "station")]);
    assert!(place.is_none() && html.matches("type=\"radio\"").count() == 12, "{html}");
    assert_eq!(read(&[("place", "station"), ("found", "5001")]).0, Some(Scope::Station(5_001)));
}

#[test]
fn enrolment_precedes_the_roll_seal_and_a_seal_closes_all_earlier_steps() {
    let ids: Vec<&str> =
        list_steps_at(&World::defined_4(&Plan4::newest()).state, 0).iter().map(|step| step.id).collect();
    assert!(ids.windows(2).any(|pair| pair == ["enrolment", "seal-roll"]), "{ids:?}");
    assert!(ids.windows(2).any(|pair| pair == ["cases", "totals"]), "{ids:?}");

    // Three stations never open, which must not keep "Stations open the polls" as the next step.
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    world.close_4(1, [0, 0]);
    assert!(world.seal_voting_4().is_accepted());
    let steps = list_steps_at(&world.state, world.time_ms);
    assert_eq!(steps.iter().find(|step| !step.is_done && !step.is_optional).map(|step| step.id), Some("protocols"));
    assert!(steps.iter().any(|step| step.id == "totals" && !step.is_done));
}

#[test]
fn board_lists_late_admissions_of_closed_and_of_unopened_stations() {
    let mut world = World::sealed_without_courier(&late::plan(6));
    assert!(world.identify_offline(1, 1, 3).is_accepted() && world.identify_offline(2, 2, 0).is_accepted());
    let rows = rank_stations(&world.state, &BTreeMap::new(), None, &[], None, world.time_ms);
    let listed = rows.iter().filter(|row| row.problems.contains(&StationProblem::LateAdmissions));
    assert_eq!(listed.map(|row| row.station.number).collect::<BTreeSet<_>>(), BTreeSet::from([1, 2]));
}
