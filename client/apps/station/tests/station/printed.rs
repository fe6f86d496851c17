//! Corrections of unsent protocols, scans and courier files.

use super::evening::{SWITCH_OFF, wait_for};
use super::{Browser, FIGURES, PROTOCOL};
use crate::prelude::*;
use tamga_ledger::kinds::{Kind, RotationReason};
use tamga_ledger::record::Record;
use tamga_test_support::program::Program;

const SCAN: &str = "/en/finish/scan";

/// Returns a station whose three members have signed nothing but the closing report. Its embargo has not ended.
pub(super) async fn closed_station() -> (Town, Arc<Desk>, Browser, TempDir) {
    let mut world = world(false, LegalChoices::default(), Vec::new());
    let third = Grant::new(HolderClass::Member, Scope::Station(1)).possess(world.scribe.election(), &key("member 1"));
    world.register(&[third]);
    close_station(world).await
}

/// Has two organisations impose the third member's key, so that the ledger blocks a protocol which needs it.
pub(super) fn impose_third_member(world: &mut World) {
    let grant = |name| Grant::new(HolderClass::Member, Scope::Station(1)).possess(world.scribe.election(), &key(name));
    let appointed = grant("appointed member 1");
    let keys = [(appointed.key.id(), grant("member 1"))];
    world.register(&[appointed]);
    let organisations = [&key("cec/record"), &key("university/record")];
    let signers = organisations.map(public_key);
    let draft = world.scribe.replace_keys(&signers, Scope::Station(1), &keys, RotationReason::Lost).unwrap();
    assert!(world.submit(draft.sign(&organisations).unwrap()).is_accepted());
}

/// Types a protocol twice, and has the secretary and the third member sign it.
pub(super) async fn sign_with_third_member(browser: &Browser, figures: &str) {
    for member in ["chair", "secretary"] {
        browser.post(PROTOCOL, &format!("step=type&by={member}{figures}")).await;
    }
    for member in signatures(&browser.post(PROTOCOL, "step=draft&seals=&recounted=yes&signs1=yes&signs2=yes").await) {
        browser.post(PROTOCOL, &member).await;
    }
}

pub(super) async fn close_station(world: World) -> (Town, Arc<Desk>, Browser, TempDir) {
    let town = Town::from_world(world).await;
    let desk = Arc::new(town.desk());
    desk.catch_up().await.unwrap();
    vote(&town, &desk).await;
    let (host, folder) = serve_shared(Arc::clone(&desk), &["chair", "secretary", "member"]).await;
    let browser = Browser::open(&host).await;
    browser.post("/en/day", &format!("{COUNTERS}&box2=unused{SIGNED}")).await;
    (town, desk, browser, folder)
}

/// Returns the records in the desk's courier file, and the number of its documents.
fn read_courier_file(town: &Town, desk: &Desk) -> (Vec<Record>, usize) {
    let file = CourierFile::from_bytes(&desk.write_courier_file().unwrap(), &town.election).unwrap();
    let content = file.decrypt(&key("cec/promise")).unwrap();
    let records =
        content.submissions.iter().map(|bytes| Submission::from_bytes(bytes).unwrap().signed.parse().unwrap());
    (records.collect(), content.documents.len())
}

async fn attach_scan(browser: &Browser, is_own_sheet: bool) -> String {
    attach_pdf(browser, "the signed protocol", is_own_sheet).await
}

async fn attach_pdf(browser: &Browser, text: &str, is_own_sheet: bool) -> String {
    let form = browser.get(SCAN).await;
    let proof = if is_own_sheet { "own-sheet" } else { "passphrase" };
    let fields = [("protocol", field_value(&form, "protocol")), ("member", "1"), (proof, "")];
    browser.upload(SCAN, &fields, &[("pages", tamga_pictures::samples::pdf(text).as_bytes())]).await
}

#[tokio::test]
async fn protocol_is_corrected_by_other_signers_before_it_is_sent() {
    let (town, desk, browser, _folder) = closed_station().await;
    browser.protocol(FIGURES).await;
    let first = desk.day().count.unwrap().record().unwrap();

    browser.post(PROTOCOL, "step=correct&reason=2").await;
    sign_with_third_member(&browser, &FIGURES.replace("f1-1=1&f1-2=0", "f1-1=0&f1-2=1")).await;
    assert!(browser.get("/en/protocol/print").await.contains("This protocol replaces the one with code"));
    set_time(&town, EMBARGO_MS + 60_000);
    wait_for(&browser, SWITCH_OFF).await;

    let state = state(&town);
    assert_eq!(state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().counts, [1, 0, 1, 0, 1]);
    assert!(state.leaf_of(&first).is_none() && state.unproven_cells(unit(1)).is_empty());
}

#[tokio::test]
async fn largest_scan_that_a_station_accepts_travels_in_the_courier_file() {
    let (town, desk, browser, _folder) = closed_station().await;
    browser.protocol(FIGURES).await;
    let filling = "x".repeat(tamga_ledger::documents::FILE_BYTES_MAX);
    assert!(!attach_pdf(&browser, &filling, true).await.contains("The scan is saved"));
    assert!(attach_pdf(&browser, &filling[1_000..], true).await.contains("The scan is saved"));
    town.cut(true);
    set_time(&town, EMBARGO_MS + 60_000);
    assert_eq!(read_courier_file(&town, &desk).1, 1);
}

#[tokio::test]
async fn courier_file_has_no_counts_or_scan_before_the_embargo_ends() {
    let _snapshot = snapshot!();
    let (town, desk, browser, _folder) = closed_station().await;
    assert!(!browser.get("/en/finish").await.contains("scan-needed"));
    browser.protocol(FIGURES).await;
    assert!(browser.get("/en/finish").await.contains("scan-needed"));
    // The unit has a remote ballot, whose vote a handwritten protocol would show.
    snapshot_element(&attach_scan(&browser, false).await, "id=own-sheet-error");
    assert!(attach_scan(&browser, true).await.contains("The scan is saved"));

    town.cut(true);
    let secret = [Kind::Protocol, Kind::CellProof, Kind::Countersign].map(|kind| kind as u16);
    let (records, documents) = read_courier_file(&town, &desk);
    assert!(documents == 0 && records.iter().all(|record| !secret.contains(&record.kind)));
    set_time(&town, EMBARGO_MS + 60_000);
    let (records, documents) = read_courier_file(&town, &desk);
    let kinds: Vec<u16> = records.iter().map(|record| record.kind).collect();
    assert!(documents == 1 && kinds.ends_with(&secret), "{kinds:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Chromium, Firefox and the npm packages"]
async fn member_signs_the_previewed_bytes_in_every_browser() {
    let (town, desk, browser, folder) = closed_station().await;
    browser.protocol(FIGURES).await;
    // The node's clock stands still. If the browsers outlasted the embargo, it would reject the protocol as early.
    town.cut(true);
    let (host, _keys) = serve_shared(Arc::clone(&desk), &["chair"]).await;
    let path = std::env::var_os("PATH").unwrap();
    let mut programs = std::env::split_paths(&path).flat_map(|one| [one.join("firefox-esr"), one.join("firefox")]);
    let firefox = programs.find(|file| file.is_file()).expect("Firefox is installed");
    let shown = folder.path().join("shown.jpg");
    let script = Program::from_browser_script("scan.mjs").args([tamga_test_election::tools::chromium(), firefox]);
    script.arg(format!("http://{host}/?start=browser")).arg(&shown).check().await;

    set_time(&town, EMBARGO_MS + 60_000);
    let file = CourierFile::from_bytes(&desk.write_courier_file().unwrap(), &town.election).unwrap();
    let (_, packed) = file.decrypt(&key("cec/promise")).unwrap().documents.remove(0);
    assert!(packed.ends_with(&std::fs::read(shown).unwrap()));
}
