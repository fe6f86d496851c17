//! An outage outlasts the offline allowance, or affects only the registry.

use super::browse;
use crate::prelude::*;
use tamga_ledger::verdict::Flag;
use tamga_test_client::Setting;

#[tokio::test]
async fn members_sign_to_continue_beyond_the_allowance_and_the_ledger_flags_those_voters() {
    let _snapshot = snapshot!();
    let mut plan = genesis_plan();
    plan.offline_identifications_max = 2;
    let town = Town::from_world(World::from_plan(plan, ROLL, 0, Setting::NEWEST)).await;
    let desk = town.open_desk().await;
    town.cut(true);
    report(&desk, &phase(Phase::OfflineStart)).await;
    let (browser, _folder) = browse(desk).await;
    snapshot_element(&browser.identify("10000000000001").await, "id=allowance-left");
    browser.identify("10000000000002").await;
    let page = browser.post("/en/day/allowance", "allowance=yes&signs0=yes").await;
    snapshot_element(&page, "class=error");
    let page = browser.identify("10000000000003").await;
    snapshot_element(&page, "class=answer no");
    assert!(page.contains(r#"data-answer="offline-limit""#), "{page}");

    for _ in 0..2 {
        let page = browser.post("/en/day/allowance", &format!("allowance=yes{SIGNED}")).await;
        snapshot_element(&page, "id=allowance-left");
        assert!(!page.contains(r#"id="allowance""#), "{page}");
    }
    assert!(browser.identify("10000000000003").await.contains(r#"data-answer="ballot""#));
    assert!(browser.get("/en/cases/1").await.contains("chair, secretary"));
    town.cut(false);
    browser.client.wait_for_page("/en", "The connection seems to be back").await;
    let world = town.world.lock().unwrap();
    assert_eq!((world.state.unit(unit(1)).unwrap().identified_local, world.state.cases().len()), (3, 1));
    let last = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
    assert_eq!(last.verdict, Verdict::Accepted(vec![Flag::new(FlagCode::LateIdentification)]));
}

#[tokio::test]
async fn connection_is_not_shown_as_restored_while_the_registry_is_down() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let desk = town.open_desk().await;
    assert_eq!(ask(&desk, "10000000000001").await, OWN);
    town.line.cut.store(true, Ordering::Relaxed);
    assert_eq!(ask(&desk, "10000000000002").await, DeskAnswer::NoLine);
    report(&desk, &phase(Phase::OfflineStart)).await;
    let (browser, _folder) = browse(desk).await;
    let page = browser.client.wait_for_page("/en", "but the registry cannot").await;
    assert!(!page.contains("seems to be back"), "{page}");
    let page = browser.post("/en/day", &format!("phase=5{SIGNED}")).await;
    snapshot_element(&page, "role=alert");
    assert!(page.contains("open, offline"), "{page}");

    town.line.cut.store(false, Ordering::Relaxed);
    browser.client.wait_for_page("/en", "The connection seems to be back").await;
    let page = browser.post("/en/day", &format!("phase=5{SIGNED}")).await;
    snapshot_element(&page, "role=status");
}
