//! A node keeps out records that rules version 4 would accept, but that would harm the election.

use super::evening::{EVENING, close_last_station, last_record, lone_setup, start_on_clock};
use super::*;
use crate::prelude::*;
use tamga_ledger::kinds::{ActEffect, Basis, Issuer, LegalAct};
use tamga_test_election::counted::opening;
use tamga_test_election::planned::{Plan4, legal_act};

/// Submits the last record of `world`, which the rules accepted there, and returns the code that turns it away.
async fn submit_turned_away(alone: &Alone, world: &World) -> String {
    let record = last_record(world);
    let Answer::Refusal { code, .. } = alone.core.submit(record.clone(), None).await else { panic!("promised") };
    assert_eq!(alone.core.lookup(&id_of(&record)), None);
    code
}

#[tokio::test(start_paused = true)]
async fn a_scanner_opening_that_lacks_one_ballot_is_turned_away() {
    let mut plan = Plan4::new();
    plan.founding.embargo_ms = plan.founding.closes_ms;
    let mut world = World::open_4(&plan, &[1, 2, 3]);
    (1..=2).for_each(|station| world.admit(station, station, 0..12));
    world.close_4(1, [11, 0]);
    world.close_4(2, [12, 0]);

    let clock = Arc::new(ManualClock::at(kit::NOON_MS));
    let genesis = kit::sign_genesis(&plan.election());
    let setup = AloneSetup { genesis, ..lone_setup(&SimDisk::new(1), &clock, Arc::new(Inline)) };
    setup.begin().await.unwrap();
    let alone = setup.start().await.unwrap();
    for leaf in &world.leaves[1..] {
        clock.set(Entry::from_bytes(&leaf.entry).unwrap().time_ms);
        let submission = Submission { signed: kit::signed(leaf), confidential: leaf.confidential.clone() };
        submit_accepted(&alone, &submission.to_bytes().into()).await;
    }

    assert!(world.by_members(1, &opening(1, [11, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)).is_accepted());
    assert_eq!(submit_turned_away(&alone, &world).await, "small-cell");
    assert!(world.by_members(2, &opening(1, [12, 0, 0, 0, 0], &[(2, 1)], Basis::Machine)).is_accepted());
    submit_accepted(&alone, &last_record(&world)).await;
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn an_archive_seal_is_turned_away_until_a_pending_act_takes_effect() {
    let clock = Arc::new(ManualClock::at(kit::NOON_MS));
    let (alone, _) = start_on_clock(&SimDisk::new(1), &clock, Arc::new(Inline)).await;
    submit_accepted(&alone, &EVENING.identification).await;
    let mut world = close_last_station(&alone, &clock).await;
    let effective_ms = world.time_ms + 60_000;
    let act = LegalAct { effective_ms, ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    assert!(world.by_organisations(&[1], Scope::Unit(unit(1)), &act).is_accepted());
    submit_accepted(&alone, &last_record(&world)).await;
    for stage in [Stage::Voting, Stage::Results] {
        assert!(world.seal_by(&[1, 2], stage).is_accepted());
        clock.set(world.time_ms);
        submit_accepted(&alone, &last_record(&world)).await;
    }

    assert!(world.seal_by(&[1, 2], Stage::Archive).is_accepted());
    clock.set(world.time_ms);
    assert_eq!(submit_turned_away(&alone, &world).await, "seal-premature");
    clock.set(effective_ms);
    submit_accepted(&alone, &last_record(&world)).await;
    alone.core.shutdown().await;
}
