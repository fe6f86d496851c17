//! The evening of a unit: the scanner's counts, the checks on remote ballots, dissent and the closing checklist.

use super::answers::device;
use super::scanners_and_proofs::town;
use super::{Browser, FIGURES, PROTOCOL, browse, closed, pages};
use crate::prelude::*;

pub(crate) const SCANNER: &str = "/en/scanner";
pub(crate) const SWITCH_OFF: &str = "You may switch off";
/// The scanner's counts for the ballots of [`FIGURES`].
pub(crate) const TYPED: &str = "step=type&also=2&f1-0=1&f1-1=1&f1-2=0&f1-3=0&f1-4=1&f2-2=1";

async fn station_with_scanner() -> (Town, Browser, TempDir) {
    let town = town(true, LegalChoices::default()).await;
    let desk = town.desk_after_voting().await;
    let (browser, folder) = browse(desk).await;
    (town, browser, folder)
}

/// Submits the closing form as it appears on `page`.
pub(super) async fn close(browser: &Browser, page: &str) -> String {
    let version = field_value(page, "scanner_counts");
    browser.post("/en/day", &format!("{COUNTERS}&scanned=4&scanner_counts={version}&box2=unused{SIGNED}")).await
}

pub(crate) async fn wait_for(browser: &Browser, text: &str) {
    browser.client.wait_for_page("/en/finish", text).await;
}

#[tokio::test]
async fn a_station_that_types_its_scanners_counts_gets_no_flag_and_may_switch_off_only_at_the_end() {
    let _snapshot = snapshot!();
    let (town, browser, _folder) = station_with_scanner().await;
    let page = browser.post(SCANNER, &format!("{TYPED}&total=5")).await;
    snapshot_element(&page, "id=total-error");
    browser.post(SCANNER, &format!("{TYPED}&total=4")).await;
    let page = close(&browser, &browser.get("/en/day").await).await;
    snapshot_element(&page, "role=status");
    assert!(!page.contains("Resume voting"), "{page}");
    snapshot_element(&browser.post(SCANNER, &format!("{TYPED}&total=4")).await, "role=alert");
    assert!(!browser.get("/en/finish").await.contains(SWITCH_OFF));

    browser.protocol(FIGURES).await;
    assert!(!browser.get("/en/finish").await.contains(SWITCH_OFF));
    let recorded = state(&town).unit(unit(1)).unwrap().clone();
    assert!(recorded.batches_complete && recorded.own_opening.is_none(), "the embargo has not ended");

    set_time(&town, EMBARGO_MS + 60_000);
    wait_for(&browser, SWITCH_OFF).await;
    let state = state(&town);
    let recorded = state.unit(unit(1)).unwrap();
    assert_eq!(recorded.own_opening.as_deref(), Some(&[1, 1, 0, 0, 1][..]));
    assert!(recorded.protocol(Basis::Hand).is_some() && state.unproven_cells(unit(1)).is_empty());
    assert_eq!(irregular(&town), []);
    browser.post(PROTOCOL, "step=correct&reason=2").await;
    assert!(!browser.get("/en/finish").await.contains(SWITCH_OFF), "a correction has been started");
}

#[tokio::test]
async fn members_sign_only_the_counts_that_they_saw_whether_from_a_file_or_from_the_scanner() {
    let _snapshot = snapshot!();
    let (town, browser, _folder) = station_with_scanner().await;
    let upload = async |table: &str| browser.upload(SCANNER, &[("step", "file")], &[("file", table.as_bytes())]).await;
    assert!(upload("1,9,1,0,0,0,0\n").await.contains(r#"id="file-error""#));
    let page = upload("1,1,1,0,0,0,0\n2,1,2,0,0,0,0\n2,2,0,0,1,0,0\n").await;
    assert!(page.contains("2. Asanov</td><td class=\"n\">3<"), "{page}");
    let earlier_form = browser.get("/en/day").await;

    let counts = r#"{"counts":{"1":[1,1,0,0,1],"2":[0,0,1,0,0]}}"#;
    for wrong in [r#"{"counts":{"1":[1]}}"#, r#"{"counts":{"1":[18446744073709551615,1,0,0,0]}}"#] {
        assert_eq!(device(&browser, "scanner", wrong).await.0, "422", "{wrong}");
    }
    assert_eq!(device(&browser, "scanner", counts).await.0, "204");
    let page = close(&browser, &earlier_form).await;
    snapshot_element(&page, "class=error");
    assert!(state(&town).unit(unit(1)).unwrap().papers() == 0, "{page}");
    snapshot_element(&close(&browser, &page).await, "role=status");
    assert_eq!((state(&town).unit(unit(1)).unwrap().papers(), irregular(&town)), (4, vec![]));
}

#[tokio::test]
async fn unknown_column_of_the_scanners_file_is_corrected_once_without_a_second_upload() {
    let _snapshot = snapshot!();
    let (_town, browser, _folder) = station_with_scanner().await;
    let upload = async |votes: u32| {
        let table = format!("Batch,Constituency,K3,Tray,K7,Against all,Invalid\n1,1,0,{votes},0,0,0\n");
        browser.upload(SCANNER, &[("step", "file")], &[("file", table.as_bytes())]).await
    };
    let page = upload(2).await;
    snapshot_element(&page, "id=file-error");
    assert_eq!([1, 2, 3, 7].map(|number| page.contains(&format!("number:{number}=Tray"))), [false, true, true, true]);
    let kept = page.split_once(r#"name="file-kept" value=""#).unwrap().1.split('"').next().unwrap();
    let page = browser.post(SCANNER, &format!("step=file&file-kept={kept}&file-column=number:2%3DTray")).await;
    assert!(page.contains("2. Asanov</td><td class=\"n\">2<") && page.contains("K3, Tray, K7"), "{page}");
    assert!(upload(3).await.contains("2. Asanov</td><td class=\"n\">3<"));
}

#[tokio::test]
async fn votes_that_differ_from_the_scanners_are_shown_after_both_entries_and_must_be_confirmed() {
    let (_town, browser, _folder) = station_with_scanner().await;
    browser.post(SCANNER, &format!("{}&total=4", TYPED.replace("f1-1=1&f1-2=0", "f1-1=0&f1-2=1"))).await;
    close(&browser, &browser.get("/en/day").await).await;
    let page = browser.post(PROTOCOL, &format!("step=type&by=chair{FIGURES}")).await;
    assert!(!page.contains("scanner-differences"), "{page}");
    let page = browser.post(PROTOCOL, &format!("step=type&by=secretary{FIGURES}")).await;
    let row = r#"3. Kim</th><td class="n">0</td><td class="n">1</td><td class="n">+1<"#;
    assert!(page.contains(row) && page.contains("counted differently: 1."), "{page}");
    let page = browser.post(PROTOCOL, &format!("step=draft&seals={SIGNED}")).await;
    assert!(page.contains(r#"id="recounted-error""#) && signatures(&page).is_empty(), "{page}");
}

#[tokio::test]
async fn closing_warns_of_surplus_signatures_and_of_a_voter_who_was_admitted_elsewhere() {
    let _snapshot = snapshot!();
    let town = town(false, LegalChoices::default()).await;
    let desk = town.open_desk().await;
    let other = town.another_desk();
    other.catch_up().await.unwrap();
    assert!(ask(&other, "10000000000001").await.is_ballot());
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert!(ask(&desk, "10000000000001").await.is_ballot());
    desk.ballot_given().await.unwrap();
    desk.deliver().await.unwrap();
    let (host, _folder) = pages(desk).await;
    let closing = "phase=7&printed_own=1&printed_other=0&spoiled=0&slips=1&signatures=35&box2=unused";
    let page = Browser::open(&host).await.post("/en/day", &format!("{closing}{SIGNED}")).await;
    snapshot_element(&page, "id=signatures-7-error");
    snapshot_element(&page, "role=alert");
}

#[tokio::test]
async fn a_scanner_cannot_show_running_totals_while_people_vote() {
    let town = town(true, LegalChoices::default()).await;
    let desk = town.open_desk().await;
    let (browser, _folder) = browse(desk).await;
    let counts = r#"{"counts":{"1":[0,0,0,0,0]}}"#;
    assert_eq!(device(&browser, "scanner", counts).await.0, "409");
    set_time(&town, CLOSES_MS);
    assert_eq!(device(&browser, "scanner", counts).await.0, "204");
}

#[tokio::test]
async fn counts_and_a_complaint_that_were_signed_offline_arrive_in_order() {
    let _snapshot = snapshot!();
    let town = town(true, LegalChoices::default()).await;
    let desk = town.desk();
    vote(&town, &desk).await;
    set_time(&town, OPENS_MS);
    report(&desk, &phase(Phase::OfflineStart)).await;
    town.cut(true);
    set_time(&town, CLOSES_MS);
    let (browser, _folder) = browse(desk).await;
    let complaint = format!("kind=complaint&person=Observer&text=Queue&member=0&passphrase=&salt={}", "01".repeat(16));
    assert!(browser.post("/en/cases", &complaint).await.contains("not sent yet"));
    let page = browser.post("/en/day", &format!("{COUNTERS}&scanned=4&box2=unused{SIGNED}")).await;
    assert!(page.contains(r#"id="scanner_sends-7-error""#), "{page}");
    browser.post(SCANNER, &format!("{TYPED}&total=4")).await;
    snapshot_element(&close(&browser, &browser.get("/en/day").await).await, "role=status");

    town.cut(false);
    set_time(&town, EMBARGO_MS + 60_000);
    wait_for(&browser, "Everything signed so far is in the ledger").await;
    let state = state(&town);
    assert!(state.unit(unit(1)).unwrap().own_opening.is_some() && state.cases().len() == 1);
    assert_eq!(irregular(&town), []);
}

#[tokio::test]
async fn more_remote_ballots_than_were_handed_out_must_be_confirmed() {
    let town = Town::new().await;
    let (browser, _folder) = browse(closed(&town).await).await;
    assert!(browser.get(PROTOCOL).await.contains("handed out here: 1"));
    let typo = FIGURES.replace("f2-2=1", "f2-2=100");
    let remarks = browser.post("/en/protocol/check", &typo).await;
    assert_eq!(remarks, r#"{"f2-2":"Ballots counted: 100; handed out here: 1."}"#);
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{typo}")).await;
    }
    let page = browser.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await;
    assert!(page.contains(r#"id="recounted-error""#) && signatures(&page).is_empty(), "{page}");
    browser.post(PROTOCOL, "step=settle&f2-2=1").await;
    assert_eq!(signatures(&browser.post(PROTOCOL, "step=draft&seals=&signs0=yes&signs1=yes").await).len(), 2);
}

#[tokio::test]
async fn dissent_is_recorded_and_printed() {
    let town = Town::new().await;
    let desk = closed(&town).await;
    set_time(&town, EMBARGO_MS + 60_000);
    let (browser, _folder) = browse(desk).await;
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{FIGURES}")).await;
    }
    for member in signatures(&browser.post(PROTOCOL, "step=draft&seals=S7&signs0=yes&signs1=yes&dissents1=yes").await) {
        browser.post(PROTOCOL, &member).await;
    }
    let protocol = state(&town).unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().clone();
    assert_eq!(protocol.dissenting.len(), 1);
    let print = browser.get("/ru/protocol/print").await;
    for text in ["Катчы", "Секретарь", "с особым мнением", "S7", "Мөөрдүн орду"]
    {
        assert!(print.contains(text), "{text}: {print}");
    }
}
