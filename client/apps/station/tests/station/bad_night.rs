//! A restored folder, a full disk, and an evening whose results do not all arrive.

use super::evening::{SWITCH_OFF, TYPED, close, wait_for};
use super::printed::{close_station, impose_third_member, sign_with_third_member};
use super::seats_and_recounts::seal_voting;
use super::{Browser, FIGURES, browse, pages};
use crate::prelude::*;
use tamga_author::author::close_phase;
use tamga_ledger::kinds::{ClosureReason, Counters, UnitClosure};
use tamga_station::Desk;

const VOTERS: [&str; 4] = ["10000000000001", "10000000000002", "10000000000003", "10000000000004"];

/// Opens the polls, and returns the town with its station's program stopped.
async fn open_town() -> Town {
    let town = Town::from_world(world(false, LegalChoices::default(), Vec::new())).await;
    let desk = town.open_desk().await;
    desk.deliver().await.unwrap();
    town
}

/// Admits voters, and then restores the station's disk to its state before them.
async fn admit_and_forget(town: &mut Town, voters: &[&str]) {
    let backup = town.disk.fork(1);
    let desk = town.desk();
    for voter in voters {
        assert_eq!(ask(&desk, voter).await, OWN);
    }
    town.disk = backup;
}

#[tokio::test]
async fn station_that_is_restored_twice_warns_and_refuses_no_new_voter() {
    let _snapshot = snapshot!();
    let mut town = open_town().await;
    admit_and_forget(&mut town, &VOTERS[..2]).await;
    admit_and_forget(&mut town, &VOTERS[2..3]).await;
    let desk = Arc::new(town.desk());
    desk.catch_up().await.unwrap();
    let (host, _folder) = serve_shared(Arc::clone(&desk), &["chair"]).await;
    snapshot_element(&Browser::open(&host).await.get("/en").await, "id=restored");
    assert_eq!(ask(&desk, VOTERS[3]).await, OWN);
    assert!(!ask(&desk, VOTERS[0]).await.is_ballot());
    assert_eq!((town.admitted(), desk.day().admitted()), (4, [4, 0]));
}

#[tokio::test]
async fn offline_admissions_of_a_restored_station_reach_the_ledger() {
    let mut town = open_town().await;
    admit_and_forget(&mut town, &VOTERS[..2]).await;
    let desk = town.desk();
    report(&desk, &phase(Phase::OfflineStart)).await;
    for voter in &VOTERS[2..] {
        assert_eq!(ask(&desk, voter).await, OWN);
    }
    for _ in 0..2 {
        desk.deliver().await.unwrap();
    }
    assert_eq!((town.admitted(), desk.waiting().len(), desk.day().conflicts.len()), (4, 0, 0));
}

#[tokio::test]
async fn restored_station_that_closes_offline_reports_the_voters_on_its_paper_list() {
    let mut town = open_town().await;
    admit_and_forget(&mut town, &VOTERS[..2]).await;
    let desk = Arc::new(town.desk());
    assert_eq!(ask(&desk, VOTERS[2]).await, OWN);
    desk.ballot_given().await.unwrap();
    town.cut(true);
    report(&desk, &phase(Phase::OfflineStart)).await;
    set_time(&town, EMBARGO_MS);
    let (host, _folder) = serve_shared(Arc::clone(&desk), &["chair", "secretary"]).await;
    let closing = format!("{}&box2=used&different=yes{SIGNED}", ONE_VOTER.replace("=1", "=3"));
    Browser::open(&host).await.post("/en/day", &closing).await;
    assert_eq!((desk.day().admitted(), desk.day().counters.unwrap().identified_local), ([1, 0], 3));
}

#[tokio::test]
async fn station_continues_without_a_restart_wherever_the_disk_fills_up() {
    let mut stops = 0;
    for free_bytes in (0..1_500).step_by(100) {
        let town = open_town().await;
        let desk = town.desk();
        town.disk.set_capacity(Some(town.disk.used_bytes() + free_bytes));
        stops += u32::from(matches!(ask(&desk, VOTERS[0]).await, DeskAnswer::Disk(_)));
        town.disk.set_capacity(None);
        for voter in &VOTERS[..2] {
            assert!(ask(&desk, voter).await.is_ballot(), "{free_bytes}");
        }
        drop(desk);
        town.disk.power_loss();
        town.desk().deliver().await.unwrap();
        let recorded = state(&town).unit(unit(1)).unwrap().clone();
        assert_eq!((recorded.identified_local, recorded.refused), (2, 0), "{free_bytes}");
    }
    assert!(stops > 3, "{stops}");
}

#[tokio::test]
async fn station_with_a_blocked_protocol_is_not_told_to_switch_off() {
    let _snapshot = snapshot!();
    let mut world = world(false, LegalChoices::default(), Vec::new());
    impose_third_member(&mut world);
    let (town, _desk, browser, _folder) = close_station(world).await;
    set_time(&town, EMBARGO_MS + 60_000);
    sign_with_third_member(&browser, FIGURES).await;
    wait_for(&browser, "Call the commission").await;
    let page = browser.get("/en/finish").await;
    assert!(page.contains("The protocol is blocked") && !page.contains(SWITCH_OFF), "{page}");
    snapshot_element(&browser.get("/en/protocol").await, "role=alert");
}

/// Returns a station that has lost its connection, and has admitted one voter offline. The embargo has ended.
async fn silent_station() -> (Town, Desk) {
    let town = open_town().await;
    let desk = town.desk();
    report(&desk, &phase(Phase::OfflineStart)).await;
    town.cut(true);
    assert_eq!(ask(&desk, VOTERS[0]).await, OWN);
    set_time(&town, EMBARGO_MS + 60_000);
    (town, desk)
}

/// Has the commission close the station and seal the voting.
fn seal_without_station(town: &Town) {
    let mut world = town.world.lock().unwrap();
    let closure = world.scribe.write(
        Scope::Unit(unit(1)),
        &[&key("cec/record")],
        &UnitClosure { reason: ClosureReason::Equipment.code() },
    );
    assert!(world.submit(closure.unwrap()).is_accepted());
    seal_voting(&mut world);
}

const ONE_VOTER: &str = "phase=7&printed_own=1&printed_other=0&spoiled=0&slips=1&signatures=1";

#[tokio::test]
async fn courier_file_from_before_the_voting_seal_gives_late_admissions_after_it() {
    let (town, desk) = silent_station().await;
    let desk = Arc::new(desk);
    let (host, _folder) = serve_shared(Arc::clone(&desk), &["chair", "secretary"]).await;
    let browser = Browser::open(&host).await;
    assert!(browser.get("/en/day").await.contains("Have a majority of the members sign"));
    browser.post("/en/day", &format!("{ONE_VOTER}&box2=used{SIGNED}")).await;
    let file = CourierFile::from_bytes(&desk.write_courier_file().unwrap(), &town.election).unwrap();
    seal_without_station(&town);
    for bytes in file.decrypt(&key("cec/promise")).unwrap().submissions {
        let verdict = town.world.lock().unwrap().submit(Submission::from_bytes(&bytes).unwrap());
        assert!(verdict.is_accepted(), "{verdict}");
    }
    assert_eq!((state(&town).late_admissions(unit(1)).to_confirm(), town.admitted()), (Some(1), 0));
}

#[tokio::test]
async fn station_that_reconnects_after_the_voting_seal_signs_for_its_late_admissions() {
    let (town, desk) = silent_station().await;
    seal_without_station(&town);
    town.cut(false);
    desk.catch_up().await.unwrap();
    desk.deliver().await.unwrap();
    desk.catch_up().await.unwrap();
    let (browser, _folder) = browse(desk).await;
    wait_for(&browser, "Some admissions arrived after the voting was sealed").await;
    assert_eq!(state(&town).late_admissions(unit(1)).unsigned.len(), 1);
    assert!(browser.get("/en/day").await.contains("Sign the closing report again"));
    browser.post("/en/day", &format!("{ONE_VOTER}&repeated=yes{SIGNED}")).await;
    assert_eq!(state(&town).late_admissions(unit(1)).to_confirm(), Some(1));
}

#[tokio::test]
async fn station_that_was_offline_all_day_gives_late_admissions() {
    let town = Town::from_world(world(false, LegalChoices::default(), Vec::new())).await;
    let connected = town.with_another_node().await;
    town.cut(true);
    let desk = town.open_desk().await;
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert_eq!(ask(&desk, VOTERS[0]).await, OWN);
    report(&desk, &close_phase(4, Counters { identified_local: 1, ..Counters::default() }, None)).await;
    drop(desk);
    set_time(&town, EMBARGO_MS + 60_000);
    seal_voting(&mut town.world.lock().unwrap());
    connected.desk().deliver().await.unwrap();
    assert_eq!(state(&town).late_admissions(unit(1)).to_confirm(), Some(1));
    let (host, _folder) = pages(connected.desk()).await;
    wait_for(&Browser::open(&host).await, "Some admissions arrived after the voting was sealed").await;
}

#[tokio::test]
async fn scanner_counts_that_come_after_the_voting_seal_leave_no_open_task() {
    let town = Town::from_world(world(true, LegalChoices::default(), Vec::new())).await;
    let desk = town.desk_after_voting().await;
    report(&desk, &phase(Phase::OfflineStart)).await;
    town.cut(true);
    let (browser, _folder) = browse(desk).await;
    browser.post("/en/scanner", &format!("{TYPED}&total=4")).await;
    close(&browser, &browser.get("/en/day").await).await;
    set_time(&town, EMBARGO_MS + 60_000);
    seal_without_station(&town);
    town.cut(false);
    wait_for(&browser, "The ledger lacks the scanner's counts").await;
    browser.protocol(FIGURES).await;
    wait_for(&browser, "Call the commission before you switch off").await;
}

#[tokio::test]
async fn replacement_computer_reports_that_the_scanners_counts_are_lost() {
    let town = Town::from_world(world(true, LegalChoices::default(), Vec::new())).await;
    let desk = town.desk();
    vote(&town, &desk).await;
    let (host, _folder) = pages(desk).await;
    let first = Browser::open(&host).await;
    first.post("/en/scanner", &format!("{TYPED}&total=4")).await;
    close(&first, &first.get("/en/day").await).await;
    assert!(!first.get("/en/finish").await.contains("The ledger lacks"));

    let (host, _folder) = pages(town.another_desk()).await;
    wait_for(&Browser::open(&host).await, "The ledger lacks the scanner's counts").await;
}
