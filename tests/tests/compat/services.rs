//! Restarts a whole rehearsal that commit b40eb4a ran under rules version 4: its nodes, an enrolled station, holders,
//! the registry, the enrolment service and a console. `tests/compat/README.md` says where the rehearsal stopped.

use std::fs;

use serde_json::json;
use tamga_tests::program::tamga;
use tamga_tests::wait::until;

use super::site::{Site, post_form};
use super::text;

const HOST: &str = "127.56.0.1";

pub(super) async fn check_rehearsal(folder: &str) {
    let mut site = Site::unpack(folder, HOST).await;
    check_station(&mut site).await;
    site.check_nodes(&["node-1", "node-2", "node-3", "node-4"]).await;
    check_holders(&site).await;
    check_enrolment(&mut site).await;
    check_console(&mut site).await;
    check_delivery(&mut site).await;
    site.run("audit small").await;
}

/// A member unlocks the station while no server runs. It still has its voters and its unsent record.
async fn check_station(site: &mut Site) {
    let (_, state) = site.unlock_station("station", 1).await;
    assert_eq!(
        [&state["open"], &state["admitted"], &state["not_sent"]],
        [&json!(true), &json!(3), &json!(1)],
        "{state}"
    );
    site.kill_last();
}

/// Once the nodes run, the station delivers that record. No new one is drafted.
async fn check_delivery(site: &mut Site) {
    let (pages, _) = site.unlock_station("station", 1).await;
    let token = format!("Bearer {}", fs::read_to_string(site.path("station/device.token")).unwrap());
    until("the station to deliver its record", async || {
        let state = pages.request("GET", "/device/v1/state", &[("Authorization", &token)], &[]).await.json();
        if state["not_sent"] == 0 { Ok(()) } else { Err(state.to_string()) }
    })
    .await;
    site.kill_last();
    assert_names_the_last_release(site, "record draft suspend small --station 1 --unit 1 --by cec --out new").await;
}

/// Asserts that a command refuses to write a record, and names the release that finishes the election.
pub(super) async fn assert_names_the_last_release(site: &Site, command: &str) {
    let refused = site.program(&tamga(), command).run().await.ended_with(2);
    assert!(refused.err.contains("finish the election with Tamga 0.6.0"), "{command}: {refused:?}");
}

/// The third holder was absent, so it must fetch its stored shares from the nodes and decrypt them now.
async fn check_holders(site: &Site) {
    let verified = site.run_json("holders verify small --folder holder-observers").await;
    assert_eq!(verified, site.facts["verified_by_third_holder"]);
    let journal = fs::read(site.path("holder-cec/journal")).unwrap();
    assert_names_the_last_release(site, "holders release small --folder holder-cec --yes --timeout 0").await;
    assert_eq!(fs::read(site.path("holder-cec/journal")).unwrap(), journal, "the holder forgot its release");
    let status = site.run_json("holders status small").await;
    assert_eq!(status["totals"][0]["counts"], json!([1, 0, 0, 1, 0]), "{status:#}");
}

/// The services keep their TLS keys, and the enrolment service keeps its members and the codes on printed sheets.
async fn check_enrolment(site: &mut Site) {
    let registry = text(&site.facts, "registry").to_owned();
    let serve_registry = format!(
        "registry serve roll small --registry-key registry.hex --commission-key commission.hex --voters voters.csv \
         --key registry-1/record.key --folder registry-1-tls --listen {HOST}:24031"
    );
    let (address_and_key, _signature) = registry.rsplit_once('#').unwrap();
    site.serve(&serve_registry, address_and_key).await;
    let serve = format!("enrolment serve small --folder enrolment --listen {HOST}:24060 --registry {registry}");
    site.serve(&serve, "running").await;
    site.run("enrolment sheets --station 3 --out sheet.html --access enrolment/central.access").await;
    let sheet = fs::read_to_string(site.path("sheet.html")).unwrap();
    assert!(sheet.contains(text(&site.facts, "sheet_code_of_station_3")) && sheet.contains("Бекова Айгуль"), "{sheet}");
}

/// The queue keeps both drafts. The commission's stored signature completes the Results seal with a new one.
async fn check_console(site: &mut Site) {
    let item = format!("/en/queue/{}", text(&site.facts, "results_seal_item"));
    let complaint = format!("/en/queue/{}", text(&site.facts, "complaint_item"));
    let central = "commission small --folder console --key cec/record.key --enrolment enrolment/central.access";
    let central = site.open_pages(central).await;
    central.wait_for_page("/en/queue", &complaint).await;
    central.wait_for_page("/en/queue", &item).await;

    site.run("enrolment access --folder enrolment --organisation university --out university.access").await;
    let university = "commission small --folder second --key university/record.key --enrolment university.access";
    let university = site.open_pages(university).await;
    university.wait_for_page(&item, "name=\"passphrase0\"").await;
    post_form(&university, &item, "signer=passphrase0&passphrase0=").await;
    central.wait_for_page(&item, "data-progress=\"recorded\"").await;
}
