//! The embargo, and stations that are too small to publish.

use super::*;

const FEW: [u64; 5] = [0, 9, 0, 0, 0];
const SCAN: Digest = Digest([1; 32]);

fn public_scans(world: &World) -> Vec<bool> {
    let scans = world.state.documents().iter().filter(|named| named.scope == Scope::Unit(unit(1)));
    scans.map(|named| world.state.may_be_public(named)).collect()
}

/// Files a protocol with a scan, and then a second scan of it.
fn publish_with_scans(world: &mut World, basis: Basis, counts: &[u64]) {
    let body = Protocol { scan: Maybe(Some(Digest([2; 32]))), ..world.published_protocol(1, basis, 92, counts) };
    assert!(world.publish_protocol(1, &body).is_accepted());
    let later = ProtocolScan::new(last_id(world), SCAN);
    assert!(!world.state.has_scan(unit(1), later.protocol, &SCAN));
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(2)), &later), refused(Refusal::ContentInvalid));
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &later), clean());
    assert!(world.state.has_scan(unit(1), later.protocol, &SCAN));
}

#[test]
fn counts_stay_out_of_the_ledger_until_the_embargo_ends() {
    let mut world = plan_with_remote_votes().try_found().unwrap();
    world.time_ms -= 1;
    assert_eq!(world.publish(1, &COUNTS), refused(Refusal::Embargo));
    assert!(world.ends_with_stub());
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &COUNTS), refused(Refusal::Embargo));
    assert!(world.ends_with_stub());
    assert_eq!(result(&world, 1).outcome, Outcome::Voting);
    check_story(&world);
}

#[test]
fn small_counts_are_withheld_and_stay_in_the_bound() {
    let mut world = publish_all(&plan_with_remote_votes());
    let withheld = world.published_protocol(1, Basis::Hand, 9, &FEW);
    let shown = Protocol { counts: FEW.to_vec(), cells: Vec::new(), ..withheld.clone() };
    assert_eq!(world.publish_protocol(1, &shown), refused(Refusal::SmallCell));
    assert!(world.ends_with_stub());
    let mut total = world.state.build_remote_total(Basis::Hand, FEW.to_vec());
    total.counts = FEW.to_vec();
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), refused(Refusal::SmallCell));
    assert!(world.ends_with_stub());

    assert!(world.publish_protocol(1, &withheld).is_accepted());
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &FEW), clean());
    assert_eq!(standing(&world), (Outcome::Elected, 18, 0));
    assert_eq!(result(&world, 1).counts, COUNTS.map(|count| 3 * count));
    check_story(&world);
}

#[test]
fn commission_cannot_withhold_counts_that_are_large_enough() {
    let mut world = plan_with_remote_votes().found();
    let mut body = world.published_protocol(1, Basis::Hand, 10, &FEW);
    body.cells[0].papers = 10;
    assert_eq!(world.publish_protocol(1, &body), refused(Refusal::CellsInvalid));
    body.cells.clear();
    assert_eq!(world.publish_protocol(1, &body), refused(Refusal::CellsInvalid));
    let mut total = world.state.build_remote_total(Basis::Hand, FEW.to_vec());
    total.ballots = 10;
    assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), refused(Refusal::ContentInvalid));
}

#[test]
fn scans_of_a_small_station_stay_withheld_after_a_larger_correction() {
    let mut world = ProtocolsPlan::new().found();
    for counts in [FEW, COUNTS] {
        publish_with_scans(&mut world, Basis::Machine, &counts);
        publish_with_scans(&mut world, Basis::Hand, &counts);
    }
    assert_eq!(public_scans(&world), [[false; 4], [true; 4]].concat());
    check_story(&world);
}

#[test]
fn law_that_publishes_every_station_shows_small_and_empty_ones() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100), (1, 0)]);
    plan.settings().publishes_every_station = true;
    let mut world = plan.found();
    publish_with_scans(&mut world, Basis::Hand, &FEW);
    assert_eq!(public_scans(&world), [true; 2]);
    assert_eq!(world.publish(2, &[0; 5]), clean());
    assert_eq!(standing(&world), (Outcome::Elected, 0, 0));
    assert_eq!(result(&world, 1).counts, FEW);
    check_story(&world);
}
