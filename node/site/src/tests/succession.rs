//! Tests that pages show a ledger's links, and that a replaced ledger shows no result.

use std::sync::Arc;

use tamga_ledger::ids::ElectionId;
use tamga_ledger::record::Scope;
use tamga_ledger::succession::{LinkKind, address_statement};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{EMBARGO_MS, NOON_MS};

use super::{build_site, read};
use crate::json;
use crate::view::Views;

const SUCCESSOR: ElectionId = ElectionId([7; 32]);

#[test]
fn every_link_is_shown_and_only_a_correction_hides_the_result() {
    for kind in LinkKind::ALL {
        let mut plan = ProtocolsPlan::new();
        plan.founding.opens_ms = NOON_MS + 60_000;
        let mut world = plan.try_found().unwrap();
        world.time_ms = NOON_MS;
        let address = address_statement(&SUCCESSOR, "https://next.example").unwrap();
        assert!(world.by_organisations(&[2], Scope::Election, &address).is_accepted());
        for organisation in 1..=3 {
            let link = kind.to_statement(&SUCCESSOR).to_statement();
            assert!(world.by_organisations(&[organisation], Scope::Election, &link).is_accepted());
        }
        world.time_ms = EMBARGO_MS;
        (1..=4).for_each(|station| assert!(world.publish(station, &[53, 30, 10, 0, 2]).is_accepted()));
        let (site, latest) = build_site(&plan.election(), &world, &Views::default());
        let is_replaced = kind == LinkKind::Correction;
        for address in ["", "results", "candidates/1/1", "stations", "stations/1", "how"] {
            let page = read(&site, Arc::clone(&latest), address);
            assert!(page.contains(&SUCCESSOR.to_string()) && page.contains("\"https://next.example/en/\""), "{page}");
        }
        assert_eq!(read(&site, Arc::clone(&latest), "").contains(">212<"), !is_replaced, "{kind:?}");
        let table = read(&site, Arc::clone(&latest), "tables/stations.csv");
        assert_eq!(table.contains("yes"), !is_replaced, "{table}");
        let results = json::results(&latest).to_string();
        assert_eq!((results.contains("[212,"), results.contains("replaced_by")), (!is_replaced, is_replaced));
    }
}
