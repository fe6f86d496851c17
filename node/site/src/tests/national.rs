//! Tests that pages stay small, and still add up, with as many stations as a national election has.

use std::sync::Arc;

use tamga_ledger::tally::Coverage;
use tamga_test_election::World;
use tamga_test_election::planned::Plan4;

use super::results::{assert_adds_up, table_rows};
use super::{ask, build_site, counted, read, site_for};
use crate::view::{ProtocolView, Views};
use crate::vote_table::add;

const STATIONS: u32 = 2_619;

#[test]
fn every_station_is_on_exactly_one_page_of_bounded_size() {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.founding.stations = (1..=STATIONS).map(|number| (number, 0, 1)).collect();
    let (site, mut latest) = build_site(&plan.election(), &World::defined_4(&plan), &Views::default());
    // Signing thousands of protocols would be slow, so they are written straight into the view.
    let template = site_for(&counted()).1.view.units[1].hand.clone().unwrap();
    let view = Arc::make_mut(&mut Arc::make_mut(&mut latest).view);
    let hand = &mut Arc::make_mut(&mut view.results).constituencies[0].hand;
    hand.coverage = Coverage { n: STATIONS, of: STATIONS };
    for unit in &mut view.units {
        let number = u64::from(unit.unit.station);
        let counts = vec![number * 7 % 3_001, number % 500, 40, 3, 2];
        add(&mut hand.counts, &counts);
        Arc::make_mut(unit).hand = Some(ProtocolView { counts, ..template.clone() });
    }
    let total = hand.counts[0];

    let mut listed = Vec::new();
    for number in 1..=27 {
        let page = read(&site, Arc::clone(&latest), &format!("candidates/1/1?sort=votes&page={number}"));
        assert!(page.len() < 30_000, "page {number} has {} bytes", page.len());
        assert_eq!(assert_adds_up(&page), [total]);
        // The footer has rows for the other stations, the pending remote votes and the total.
        let rows = table_rows(&page);
        listed.extend(rows[..rows.len() - 3].iter().map(|row| row[0].unwrap()));
    }
    assert_eq!((listed.len(), listed.iter().sum::<u64>()), (STATIONS as usize, total));
    assert!(listed.is_sorted_by(|one, next| one > next));
    assert_adds_up(&read(&site, Arc::clone(&latest), "votes/1?sort=ballots&page=14"));
    for page in ["28", "18446744073709551615", "-1"] {
        assert_eq!(ask(&site, Arc::clone(&latest), &format!("votes/1?page={page}")).status(), 404);
    }
}
