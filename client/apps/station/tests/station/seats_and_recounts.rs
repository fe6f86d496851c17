//! A station that follows its pages: seats and ordered recounts.

use super::evening::{SWITCH_OFF, wait_for};
use super::{Browser, FIGURES, PROTOCOL};
use crate::prelude::*;
use tamga_author::author::{results_seal, voting_seal_of_units};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{ActEffect, Issuer, LegalAct};
use tamga_ledger::tally::results_digest;
use tamga_test_election::planned::legal_act;

const THIRD: &str = "&signs2=yes&passphrase2=";

/// Returns a world in which a report needs two members, and station 1 has three members for its five seats.
fn world_with_five_seats() -> World {
    let mut world = world(false, LegalChoices::default(), vec![StationLimits::new(1, 5, 2, 0)]);
    let third = Grant::new(HolderClass::Member, Scope::Station(1)).possess(world.scribe.election(), &key("member 1"));
    world.register(&[third]);
    world
}

async fn station_after_voting(town: &Town, members: &[&str]) -> (Browser, TempDir) {
    let desk = town.desk_after_voting().await;
    let (host, folder) = serve(desk, members).await;
    (Browser::open(&host).await, folder)
}

#[tokio::test]
async fn the_protocol_and_an_unused_box_need_a_majority_of_the_seats() {
    let _snapshot = snapshot!();
    let town = Town::from_world(world_with_five_seats()).await;
    let (browser, _folder) = station_after_voting(&town, &["chair", "secretary", "member"]).await;
    let page = browser.post("/en/day", &format!("{COUNTERS}&box2=unused{SIGNED}")).await;
    snapshot_element(&page, "class=error");
    assert!(!page.contains("too-few-keys"), "{page}");
    let page = browser.post("/en/day", &format!("{COUNTERS}&box2=later{SIGNED}")).await;
    snapshot_element(&page, "role=status");
    let page = browser.post("/en/day/setup", &format!("setup=yes&box2=unused{SIGNED}{THIRD}")).await;
    assert!(page.contains("Mobile box 1 was not used"), "{page}");

    set_time(&town, EMBARGO_MS + 60_000);
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{FIGURES}")).await;
    }
    let page = browser.post(PROTOCOL, &format!("step=draft&seals={SIGNED}")).await;
    snapshot_element(&page, "class=error");
    assert!(signatures(&page).is_empty(), "{page}");
    for member in signatures(&browser.post(PROTOCOL, &format!("step=draft&seals={SIGNED}{THIRD}")).await) {
        browser.post(PROTOCOL, &member).await;
    }
    wait_for(&browser, SWITCH_OFF).await;
    assert!(state(&town).unit(unit(1)).unwrap().protocol(Basis::Hand).is_some());
    assert_eq!(irregular(&town), []);
}

#[tokio::test]
async fn a_computer_with_fewer_keys_than_a_majority_warns_before_the_count() {
    let _snapshot = snapshot!();
    let town = Town::from_world(world_with_five_seats()).await;
    let (browser, _folder) = station_after_voting(&town, &["chair", "secretary"]).await;
    let page = browser.get("/en/day").await;
    snapshot_element(&page, "id=too-few-keys");
}

pub(crate) fn seal_voting(world: &mut World) {
    let commission = key("cec/record");
    for table in world.state.admission_tables(world.time_ms) {
        world.accept(world.scribe.write(Scope::Election, &[&commission], &table).unwrap());
    }
    let head = world.cut_head();
    let seal = voting_seal_of_units(&head, world.state.admitted_root(), world.state.never_opened().collect());
    assert!(world.submit(world.scribe.seal_voting(&commission, &seal).unwrap()).is_accepted());
}

fn seal_results(world: &mut World) {
    let commission = key("cec/record");
    let university = key("university/record");
    seal_voting(world);
    let head = world.cut_head();
    let seal = results_seal(&head, results_digest(&world.state, world.time_ms));
    let signers = [&commission, &university];
    let draft = world.scribe.draft(Scope::Election, &signers.map(public_key), &seal).unwrap();
    let sealed = world.submit(draft.with_claim(&world.state, world.time_ms).unwrap().sign(&signers).unwrap());
    assert!(sealed.is_accepted(), "{sealed}");
}

/// Records a court's order to recount station 1.
fn order_recount(world: &mut World) {
    let commission = key("cec/record");
    let order = LegalAct {
        date: "2025-12-20".to_owned(),
        document: Digest([9; 32]),
        ..legal_act("17", Issuer::Court, ActEffect::Recount)
    };
    assert!(world.submit(world.scribe.write(Scope::Unit(unit(1)), &[&commission], &order).unwrap()).is_accepted());
}

#[tokio::test]
async fn an_ordered_recount_is_announced_and_filed_without_a_flag_after_the_results_seal() {
    let town = Town::from_world(world(false, LegalChoices::default(), Vec::new())).await;
    let (browser, _folder) = station_after_voting(&town, &["chair", "secretary"]).await;
    browser.post("/en/day", &format!("{COUNTERS}&box2=unused{SIGNED}")).await;
    set_time(&town, EMBARGO_MS + 60_000);
    browser.protocol(FIGURES).await;
    wait_for(&browser, SWITCH_OFF).await;
    let is_correction_offered = async || browser.get(PROTOCOL).await.contains("value=\"correct\"");
    assert!(is_correction_offered().await);
    seal_results(&mut town.world.lock().unwrap());
    // The page that was open before the seal still has the button.
    browser.post(PROTOCOL, "step=correct&reason=3").await;
    let page = browser.get(PROTOCOL).await;
    assert!(page.contains("id=\"sealed\"") && !is_correction_offered().await, "{page}");
    order_recount(&mut town.world.lock().unwrap());

    let earlier = irregular(&town);
    let page = browser.post(PROTOCOL, "step=correct&reason=3").await;
    assert!(page.contains("Act 17 of 20.12.2025 orders a recount here."), "{page}");
    browser.post(PROTOCOL, "step=keep").await;
    let page = browser.get("/en/finish").await;
    assert!(page.contains("Type the protocol of the recount") && !page.contains(SWITCH_OFF), "{page}");
    browser.post(PROTOCOL, "step=correct&reason=3").await;
    browser.protocol(&FIGURES.replace("f1-1=1&f1-2=0", "f1-1=0&f1-2=1").replace("f2-2", "f2-1")).await;
    wait_for(&browser, SWITCH_OFF).await;
    let state = state(&town);
    assert_eq!(state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().counts, [1, 0, 1, 0, 1]);
    assert!(!state.awaits_recount(unit(1), &state.legal()) && state.unproven_cells(unit(1)).is_empty());
    assert_eq!(irregular(&town), earlier);
    assert!(!browser.get("/en/finish").await.contains("orders a recount"));
}
