//! A cluster recovery loses identifications whose voters already have their ballots.

use super::faulty_registry::admit_elsewhere;
use crate::node::MockNode;
use crate::prelude::*;
use tamga_station::Desk;

const VOTERS: [&str; 3] = ["10000000000001", "10000000000002", "20000000000001"];

/// Serves three voters from a ledger that is then lost, and restarts the station with one that has only the opening.
/// By then the attestations have expired, and the second voter has been admitted elsewhere.
async fn lose_three_admissions() -> (Town, Desk) {
    let mut town = Town::new().await;
    let kept = Town::new().await;
    let opening = town.world.lock().unwrap().report(1, &open_phase(4));
    kept.world.lock().unwrap().accept(opening);
    let desk = town.open_desk().await;
    desk.deliver().await.unwrap();
    for number in VOTERS {
        assert!(ask(&desk, number).await.is_ballot());
    }
    desk.ballot_given().await.unwrap();
    drop(desk);
    {
        let world: &mut World = &mut kept.world.lock().unwrap();
        admit_elsewhere(world, VOTERS[1]);
        world.time_ms += 700_000;
    }
    town.world = kept.world;
    town.node = MockNode::start(1, town.election, NodeBehaviour::Judges).await;
    town.node.judge_in(&town.world);
    let desk = town.desk();
    (town, desk)
}

async fn assert_each_voter_is_recorded_once(town: &Town, desk: &Desk) {
    // This ledger has no cluster epoch, so it rejects the restored records too, and only takes offline ones.
    for _ in 0..3 {
        desk.deliver().await.unwrap();
    }
    assert!(desk.waiting().is_empty(), "{:?}", desk.waiting());
    {
        let world = town.world.lock().unwrap();
        let state = world.state.unit(unit(1)).unwrap();
        assert_eq!((state.identified_local, state.identified_remote, state.conflicts), (1, 1, 1));
    }
    let conflicts = desk.day().conflicts;
    assert!(matches!(conflicts.as_slice(), [only] if only.first.is_some()), "{conflicts:?}");
    for number in VOTERS {
        assert!(matches!(ask(desk, number).await, DeskAnswer::HadBallot { .. }), "{number}");
    }
}

#[tokio::test]
async fn lost_admissions_are_reported_again_and_a_second_ballot_shows_as_a_collision() {
    let (town, desk) = lose_three_admissions().await;
    assert_each_voter_is_recorded_once(&town, &desk).await;
}

#[tokio::test]
async fn a_power_cut_while_reporting_lost_admissions_neither_loses_nor_repeats_one() {
    for changes in (0..).step_by(3) {
        let (town, desk) = lose_three_admissions().await;
        town.disk.cut_after(changes);
        let _ = desk.deliver().await;
        if !town.disk.is_cut() {
            assert!(changes > 10, "the power was cut at several steps");
            break;
        }
        drop(desk);
        town.disk.power_loss();
        assert_each_voter_is_recorded_once(&town, &town.desk()).await;
    }
}
