//! A node updates its public view from the previous one. That must give the same view as starting from nothing.

use std::collections::BTreeSet;
use tamga_election_simulator::{Rules, for_each_ledger, replay_entry};
use tamga_ledger::entry::Entry;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::{ActEffect, Basis, Kind};
use tamga_ledger::record::Scope;
use tamga_ledger::results::ResultsTracker;
use tamga_ledger::state::{Changes, State};
use tamga_ledger::submission::record_of;
use tamga_site::view::Views;
use tamga_test_election::counted::{hand_protocol, opening};
use tamga_test_election::doubts::{file_copy, presidential_plan};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{EMBARGO_MS, World, record_key, voter};

/// Compares the views of a node that follows every entry, and of one that follows every fifth, with new ones.
fn compare_views(name: &str, leaves: &[NewLeaf]) {
    let followers = [(1, Views::default()), (5, Views::default())];
    let mut state = State::empty();
    for (size, leaf) in (1..).zip(leaves) {
        replay_entry(&mut state, leaf);
        let fresh = Views::default();
        let expected = fresh.compute(&state);
        assert_eq!(expected.figures_of, None);
        for (_, views) in followers.iter().filter(|(step, _)| size % step == 0) {
            let view = views.compute(&state);
            let place = format!("{name}, entry {} ({:?})", leaf.index, leaf.kind);
            assert_eq!(view, expected, "{place}");
        }
    }
}

fn compare_seeds(version: u32, seeds: impl IntoIterator<Item = u64>) {
    for seed in seeds {
        for_each_ledger(&Rules::new(version), seed, |leaves| compare_views(&format!("seed {seed}"), leaves));
    }
}

/// Compares every ledger that is the first to accept some kind of record.
#[test]
fn updated_view_equals_a_new_one_after_every_kind_of_record() {
    let mut missing: BTreeSet<u16> = Kind::ALL.iter().map(|kind| *kind as u16).collect();
    for seed in 1..=300 {
        for_each_ledger(&Rules::new(6), seed, |leaves| {
            let accepted = leaves.iter().filter(|leaf| leaf.verdict.is_accepted());
            let records = accepted.filter_map(|leaf| record_of(&Entry::from_bytes(&leaf.entry).unwrap()));
            if records.filter(|record| missing.remove(&record.kind)).count() > 0 {
                compare_views(&format!("seed {seed}"), leaves);
            }
        });
        if missing.is_empty() {
            return;
        }
    }
    panic!("these kinds were never accepted: {missing:?}");
}

#[test]
fn updated_view_equals_a_new_one_in_the_first_seeds() {
    compare_seeds(4, 1..=2);
    // A later revision corrects the frozen result of seed 312.
    compare_seeds(5, [1, 2, 312]);
    compare_seeds(6, 1..=4);
}

#[test]
#[ignore = ".ci/release: plays 150 seeds"]
fn updated_view_equals_a_new_one_in_150_seeds() {
    compare_seeds(4, 1..=20);
    compare_seeds(5, 1..=30);
    compare_seeds(6, 1..=100);
}

#[test]
fn updated_view_equals_a_new_one_after_a_version_3_total() {
    let mut world = World::evening_under(3, &[1, 2, 3, 4]);
    let protocol =
        |station, other, hidden| hand_protocol(station, [30, 30, 0, 30], &[15, 10, 5, 0, 0], &[(other, hidden)]);
    for (station, other, hidden) in [(1, 2, [9, 0, 1, 0, 1]), (2, 2, [4, 0, 0, 0, 0]), (3, 1, [0; 5])] {
        assert!(world.file_protocol(station, &protocol(station, other, hidden)).is_accepted());
    }
    assert!(world.file_protocol(4, &hand_protocol(4, [0; 4], &[], &[(1, [0; 5]), (2, [0; 5])])).is_accepted());
    let total = opening(2, [13, 0, 1, 0, 1], &[(1, 1), (2, 1), (4, 1)], Basis::Hand);
    assert!(world.record(Scope::Constituency(2), &[&record_key(1)], &total).is_accepted());
    // The second correction changes how many ballots of the total are attributed to the first.
    for station in [1, 2] {
        assert!(world.file_protocol(station, &protocol(station, 2, [1, 0, 0, 0, 0])).is_accepted());
    }
    assert!(world.act(3, "1", ActEffect::Annul).is_accepted());
    compare_views("version 3", &world.leaves);
}

/// The simulator's elections are so small that each station keeps its sums alone.
#[test]
fn updated_view_equals_a_new_one_when_stations_share_their_sums() {
    let stations: Vec<_> = (0..40).map(|index| (1 + index / 25, 100)).collect();
    let mut world = ProtocolsPlan::with_stations(&[3, 3], &stations).found();
    for step in 0..60 {
        let station = 1 + step * 7 % 40;
        let counts = [50 + u64::from(step % 9), 20, 10, 0, 2];
        let basis = if step % 11 == 10 { Basis::Machine } else { Basis::Hand };
        let protocol = world.published_protocol(station, basis, 88, &counts);
        assert!(world.publish_protocol(station, &protocol).is_accepted());
    }
    compare_views("40 stations", &world.leaves);
}

#[test]
fn voters_copies_and_protocols_change_only_their_own_station() {
    let mut world = World::open_4(&presidential_plan(6), &[1, 2]);
    world.admit(1, 1, 0..20);
    world.close_4(1, [20, 0]);
    world.time_ms = world.time_ms.max(EMBARGO_MS);
    let mut running = ResultsTracker::default();
    let mut update = |world: &World| running.update(&world.state).1;
    let only = |station| Changes::Stations([station].into());
    assert_eq!(update(&world), Changes::Everything);
    assert!(world.count_4(1, &[12, 8, 0, 0, 0], &[]).is_accepted());
    assert_eq!(update(&world), only(1));
    file_copy(&mut world, 1, &[8, 12, 0, 0, 0]);
    assert_eq!(update(&world), only(1));
    assert!(world.identify(2, 2, voter(2, 0)).is_accepted());
    world.close_4(2, [1, 0]);
    assert_eq!(update(&world), only(2));
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(update(&world), Changes::Everything);
}

#[test]
fn earlier_or_diverged_state_changes_everything() {
    let publish = |stations: &[u32]| {
        let mut world = ProtocolsPlan::new().found();
        stations.iter().for_each(|station| assert!(world.publish(*station, &[50, 30, 10, 0, 2]).is_accepted()));
        world.state
    };
    let mut running = ResultsTracker::default();
    let mut update = |state: State| running.update(&state).1;
    update(publish(&[1]));
    assert_eq!(update(publish(&[1, 2])), Changes::Stations([2].into()));
    assert_eq!(update(publish(&[1])), Changes::Everything);
    assert_eq!(update(publish(&[3, 2])), Changes::Everything);
}
