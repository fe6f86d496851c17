//! The connection and the power fail during an identification. The ledger must record the voter exactly once.

use crate::prelude::*;
use tamga_station::DeskAnswer;

#[tokio::test]
async fn offline_voter_is_identified_once_after_a_power_cut_at_any_step() {
    for changes in 0.. {
        let town = Town::new().await;
        let desk = town.open_desk().await;
        report(&desk, &phase(Phase::OfflineStart)).await;
        town.disk.cut_after(changes);
        let answer = ask(&desk, "10000000000001").await;
        if !town.disk.is_cut() {
            assert_eq!((answer, changes > 10), (OWN, true), "the power was cut at each step");
            break;
        }
        drop(desk);
        town.disk.power_loss();
        let desk = town.desk();
        assert!(ask(&desk, "10000000000001").await.is_ballot(), "after {changes} changes of the disk");
        assert_eq!(report(&desk, &phase(Phase::OfflineEnd)).await, ReportOutcome::Recorded(vec![]));
        let world = town.world.lock().unwrap();
        let state = world.state.unit(unit(1)).unwrap();
        assert_eq!((state.identified_offline, state.conflicts), (1, 0), "after {changes} changes of the disk");
    }
}

/// Drops the connection while the ledger is asked about a voter, who then gets a ballot offline.
async fn broken(town: &Town, behaviour: NodeBehaviour) -> Desk {
    let desk = town.open_desk().await;
    town.node.behave(behaviour);
    assert_eq!(ask(&desk, "10000000000001").await, DeskAnswer::NoAnswer);
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    desk
}

#[tokio::test]
async fn reply_lost_in_a_disconnection_does_not_cause_a_second_admission() {
    let town = Town::new().await;
    let desk = broken(&town, NodeBehaviour::JudgesUnheard).await;
    town.cut(false);
    assert_eq!(report(&desk, &phase(Phase::OfflineEnd)).await, ReportOutcome::Recorded(vec![]));
    desk.deliver().await.unwrap();
    assert!(desk.waiting().is_empty() && desk.day().conflicts.is_empty(), "{:?}", desk.day().conflicts);
    let world = town.world.lock().unwrap();
    let state = world.state.unit(unit(1)).unwrap();
    assert_eq!((state.identified_local, state.identified_offline, state.conflicts), (1, 0, 0));
}

#[tokio::test]
async fn expired_online_identification_is_resubmitted_as_an_offline_one() {
    for delivers_first in [false, true] {
        let town = Town::new().await;
        let desk = broken(&town, NodeBehaviour::Hangs).await;
        // The registry's attestation is valid for ten minutes.
        town.world.lock().unwrap().time_ms += 700_000;
        town.cut(false);
        if delivers_first {
            desk.deliver().await.unwrap();
        }
        assert_eq!(report(&desk, &phase(Phase::OfflineEnd)).await, ReportOutcome::Recorded(vec![]));
        desk.deliver().await.unwrap();
        let day = desk.day();
        assert!(desk.waiting().is_empty() && day.conflicts.is_empty(), "{:?}", day.conflicts);
        let leaf = day.visits.values().next().unwrap().leaves[0];
        let world = town.world.lock().unwrap();
        let entry = Entry::from_bytes(&world.leaves[usize::try_from(leaf).unwrap()].entry).unwrap();
        assert_eq!(entry.verdict, Verdict::Accepted(vec![]), "before the members say that the line is back");
        let state = world.state.unit(unit(1)).unwrap();
        assert_eq!((state.identified_local, state.identified_offline, state.conflicts), (1, 1, 0));
    }
}
