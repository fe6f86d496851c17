//! The files of commit 8e30e5d8. `tests/compat/README.md` says what each folder holds.

use std::fs;
use std::net::SocketAddr;

use serde_json::{Value, json};
use tamga_test_support::pages::PageClient;
use tamga_tests::http;
use tamga_tests::program::{tamga, tamga_node};

use super::offices::{open_console, open_office, wait_for_step, wait_for_text};
use super::site::{Site, post_form};
use super::{assert_keeps, list, number, text};

const STATION: &str = "station-1001/tamga/station";

/// Every machine of a real election starts again after the Voting seal. One station has not sent its protocol, the
/// holders have not opened the total, and an act waits for its second signature.
pub(super) async fn check_deployment(folder: &str) {
    // An office starts the node's program that is next to `tamga`.
    let _ = tamga_node();
    let mut site = Site::unpack(folder, "127.67.0.1").await;
    let ledger = text(&site.facts, "ledger").to_owned();
    let passphrase = text(&site.facts, "key_passphrase").replace(' ', "+");

    // No server runs yet, so the station can only show what its folder holds.
    let (station, state) = site.unlock_station(STATION, 0).await;
    assert_keeps(&state, &site.facts["station"], "station");
    site.check_pages("station", &station).await;
    site.kill_last();

    for machine in ["server-cec", "server-university", "server-observers"] {
        let server = open_office(&mut site, machine).await;
        post_form(&server, "/en", &format!("round=1&step=start&passphrase={passphrase}")).await;
        wait_for_step(&server, "start").await;
    }
    for admin_port in [23_203, 23_216, 23_229] {
        let admin = SocketAddr::from(([127, 0, 0, 1], admin_port));
        http::wait_for(admin, "/readyz", |answer| answer.status == 200).await;
    }
    site.switch_machine("station-1001");
    let (station, _) = site.unlock_station(STATION, 0).await;
    wait_for_text(&station, "/en/finish", "id=\"switch-off\"").await;
    site.kill_last();

    // The total needs the shares that the nodes had stored, and those that the station has just sent.
    let release = async |machine: &str| {
        site.run(&format!("holders release {ledger} --folder {machine}/tamga/office/round-1/holder --yes")).await
    };
    tokio::join!(release("holder-university"), release("holder-observers"));
    assert_eq!(site.run_json(&format!("audit {ledger}")).await["certain"][0]["counts"], site.facts["counts"]);

    let board = site.serve(&format!("paper-audit board {ledger} --folder board/board"), "?start=").await;
    site.check_pages("board", &PageClient::open(&board).await).await;
    site.kill_last();

    let registry = open_office(&mut site, "registry").await;
    let second = "six+random+words+for+the+second+officer";
    post_form(&registry, "/en", &format!("round=1&step=serve&passphrase={passphrase}&second={second}")).await;
    wait_for_step(&registry, "serve").await;

    let central = open_console(&mut site, "office-cec").await;
    let university = open_console(&mut site, "office-university").await;
    let draft = text(&site.facts, "draft");
    wait_for_text(&university, draft, "name=\"passphrase0\"").await;
    post_form(&university, draft, &format!("signer=passphrase0&passphrase0={passphrase}")).await;
    wait_for_text(&central, draft, "data-progress=\"recorded\"").await;
}

/// Returns the number of records of one kind that a node has published.
async fn count_records(node: SocketAddr, kind: &str) -> usize {
    list(&http::found(node, &format!("/api/v1/records?kind={kind}")).await.json(), "items").len()
}

/// A commission's import and an observers' inbox were each killed after signing a record, and before sending it.
pub(super) async fn check_imports(folder: &str) {
    let mut site = Site::unpack(folder, "127.68.0.1").await;
    let node = "127.68.0.1:24011".parse().unwrap();
    site.check_nodes(&["cec", "university", "observers"]).await;
    for (path, stored) in site.facts["api"].as_object().unwrap() {
        assert_keeps(&http::wait_for(node, path, |answer| answer.status == 200).await.json(), stored, path);
    }
    check_audit_caches(&site).await;
    site.check_commands().await;
    assert_eq!(count_records(node, "definition-part").await, 10, "a finished --records file adds nothing");

    let publish = "protocols publish demo results.csv --count hand --key cec/organisation/record.key";
    let import = site.run_json(&format!("{publish} --reason arithmetic")).await;
    assert_eq!(import["problems"], json!([]), "{import:#}");
    assert_keeps(&site.run_json("inbox file inbox").await, &json!({ "filed": 2, "waiting": 0, "held": [] }), "inbox");
    // A record that was signed again would have another id.
    for record in ["unsent_correction", "unsent_copy"] {
        let path = format!("/api/v1/records/{}", text(&site.facts, record));
        http::wait_for(node, &path, |answer| answer.status == 200).await;
    }
    http::found(node, &format!("/documents/{}", text(&site.facts, "unsent_photograph"))).await;
    assert_eq!([count_records(node, "protocol").await, count_records(node, "countersign").await], [4, 2]);

    site.run("mirror demo mirror").await;
    assert_eq!(
        site.run_json("audit mirror --genesis demo").await["certain"][0]["counts"],
        json!([1446, 704, 238, 0, 23])
    );
    let page = fs::read_to_string(site.path("mirror/en/stations/3/index.html")).unwrap();
    assert!(page.contains(">511<"), "the mirror's stored page lacks the correction: {page}");

    check_stored_alarm(&site, node).await;
}

/// The stored audit caches lack what organisations have signed jointly, so each command audits once more, without
/// calling its cache damaged. Its next run must resume. One that discards its cache says so.
async fn check_audit_caches(site: &Site) {
    for (command, stored) in site.facts["cached"].as_object().unwrap() {
        let run = async || site.program(&tamga(), &format!("--json {command}")).run().await.ended_with(0);
        let first = run().await;
        assert_keeps(&first.json(), stored, command);
        let notice = format!("{}{}", first.json()["memory_unused"].as_str().unwrap_or_default(), first.err);
        assert!(notice.is_empty() || notice.contains("from another version"), "{first:?}");
        let output = run().await;
        // The first run has updated the mirror, so its earlier size is no longer the stored one.
        let mut stored = stored.clone();
        stored.as_object_mut().unwrap().remove("before");
        assert_keeps(&output.json(), &stored, command);
        assert!(output.json()["memory_unused"].is_null() && output.err.is_empty(), "{output:?}");
    }
}

/// The monitor's command failed, so an alarm waits. Its cause is over, so only the stored queue can deliver it.
async fn check_stored_alarm(site: &Site, node: SocketAddr) {
    for _ in 0..2 {
        let watch = site.program(&tamga(), &format!("watch http://{node} --genesis demo --state watch --once"));
        watch.args(["--command", "cat >> delivered.json"]).run().await.ended_with(0);
    }
    // A second delivery would leave trailing data in the file.
    let delivered: Value = serde_json::from_slice(&fs::read(site.path("delivered.json")).unwrap()).unwrap();
    assert_keeps(&delivered, &site.facts["alarm"], "alarm");
}

/// `tamga election submit` was killed when the ledger had only the first record of its `--records` file.
pub(super) async fn check_interrupted_records(folder: &str) {
    let mut site = Site::unpack(folder, "127.69.0.1").await;
    let node = "127.69.0.1:24011".parse().unwrap();
    site.check_nodes(&["node"]).await;
    let stored = fs::read(site.path("definition.records")).unwrap();

    let report = site.run_json(text(&site.facts, "command")).await;
    assert_eq!(report["accepted"], site.facts["records"], "{report:#}");
    assert_eq!(fs::read(site.path("definition.records")).unwrap(), stored, "the records were signed again");
    let has_all_parts = |answer: &http::Answer| {
        answer.status == 200 && list(&answer.json(), "items").len() as u64 == number(&site.facts, "records")
    };
    http::wait_for(node, "/api/v1/records?kind=definition-part", has_all_parts).await;
}

/// The practice election stopped after the morning's voters. Its stations admit the others, and close.
pub(super) async fn check_practice(folder: &str) {
    // A practice election starts the node's program that is next to `tamga`.
    let _ = tamga_node();
    let mut site = Site::unpack(folder, "127.70.0.1").await;
    let page = site.open_pages("practice --folder .").await;
    wait_for_text(&page, "/en", "/day/close").await;
    post_form(&page, "/en/day/close", "").await;
    wait_for_text(&page, "/en", "/day/count").await;

    let saved: Value = serde_json::from_slice(&fs::read(site.path("practice.json")).unwrap()).unwrap();
    assert_eq!(saved["rounds"][0]["election"], site.facts["genesis"], "the election was founded again");
}
