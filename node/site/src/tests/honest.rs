//! Tests that pages lead with the outcome, and that nothing honest looks like fraud.

use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::Basis;
use tamga_test_election::counted::opening;
use tamga_test_election::planned::Plan4;
use tamga_test_election::title;

use super::outcomes::{Election, count, presidential_evening, presidential_plan};
use crate::{Scene, files};

fn heading(election: &Election, address: &str) -> String {
    let page = election.page(address);
    page.split_once("<h1>").unwrap().1.split_once("</h1>").unwrap().0.to_owned()
}

#[test]
fn the_headline_follows_the_count_and_names_a_winner_only_when_certain() {
    let mut election = presidential_evening(presidential_plan());
    assert_eq!(heading(&election, ""), "Voting has ended");
    count(&mut election, 1, [9, 9, 1, 0, 1]);
    assert_eq!(heading(&election, ""), "Tied for first place");
    count(&mut election, 2, [18, 1, 1, 0, 0]);
    assert!(heading(&election, "").ends_with(" leads"));
    election.assert_page("", &["<p class=\"kicker\">Counted: 2 of 4 protocols</p>"], &["Winner"]);
    count(&mut election, 3, [18, 1, 1, 0, 0]);
    for address in ["", "results"] {
        assert!(heading(&election, address).ends_with(" wins the election"), "{address}");
    }
    (1..=3).for_each(|station| count(&mut election, station, [9, 8, 2, 0, 1]));
    count(&mut election, 4, [5, 4, 1, 0, 0]);
    assert!(
        heading(&election, "").ends_with(" go to a second round (disputed result)"),
        "the corrections are unconfirmed"
    );
}

#[test]
fn station_page_begins_with_turnout_and_shares_that_add_up() {
    let mut election = presidential_evening(presidential_plan());
    count(&mut election, 1, [10, 5, 2, 1, 2]);
    let page = election.page("stations/1").replace('\u{a0}', " ");
    let (top, _) = page.split_once("<details").unwrap();
    let shares = top.split_once("class=\"ranking\"").unwrap().1.split("<td class=\"n\">");
    let shares: Vec<f64> = shares.filter_map(|cell| cell.split_once(" %</td>")?.0.parse().ok()).collect();
    assert_eq!(shares, [50.0, 25.0, 10.0, 5.0, 10.0]);
    assert!(top.contains("66.67 %") && !top.contains("According to the ledger"), "{top}");
}

#[test]
fn seven_moved_ballots_are_reported_as_seven() {
    let mut election = presidential_evening(presidential_plan());
    assert!(election.world.by_members(1, &opening(1, [20, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)).is_accepted());
    election.assert_page("stations/1", &["Votes counted by machine (preliminary)"], &["No protocol yet"]);
    count(&mut election, 1, [13, 7, 0, 0, 0]);
    election.assert_page("irregularities", &["<td class=\"n\">7</td>"], &[">14<"]);
    election.assert_page("stations/1", &["Ballots counted differently: 7.", "<div class=\"beside\">", "−7"], &[]);
}

#[test]
fn an_unused_mobile_box_does_not_look_like_a_station_that_failed_to_open() {
    let election = Election::open(Plan4 { mobile_boxes: vec![1], ..presidential_plan() });
    election.assert_page("stations", &["stations/1"], &["not opened", "mobile box"]);
    election.assert_page("stations/1", &["Polling room", "Mobile box 1.", "has not been used"], &["not opened"]);
}

#[test]
fn voters_at_a_station_without_a_roll_do_not_inflate_a_territorys_turnout() {
    let mut plan = presidential_plan();
    plan.extra.territories =
        vec![Territory::new(1, 0, title("Chui"), vec![1, 2]), Territory::new(2, 0, title("Bishkek"), vec![3, 4])];
    let election = presidential_evening(plan);
    let present = ["Turnout: 66.67 % (20 of 30)", "without a roll of their own are not included: 10."];
    election.assert_page("territories/2", &present, &["100.00 %"]);
    election.assert_page("territories", &["+ 10 at stations without a roll"], &["100.00 %"]);
}

#[test]
fn a_page_links_to_the_other_round_in_its_own_language() {
    let (site, latest) = Election::open(presidential_plan()).site();
    let (page, request) = files::resolve("/ru/results", "https://site.example").unwrap();
    let scene = Scene::new(&site, latest, request).unwrap();
    let page = page(scene.with_other_round("https://second.example/2027".parse().ok()));
    assert!(String::from_utf8(page.into_body()).unwrap().contains("<a href=\"https://second.example/2027/ru/\">"));
}
