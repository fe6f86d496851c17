//! Tests that `tamga` can use files written by commit 79e1e5b: a station's folder, holders' files and a pinned
//! election.

use std::fs;
use std::path::Path;

use serde_json::Value;
use tamga_tests::http;
use tamga_tests::program::{Program, tamga};
use tamga_tests::wait::until;

use super::{folders, unpack};

pub(super) async fn check_files(name: &str) {
    let folder = tempfile::tempdir().unwrap();
    unpack(&folders().join(name), folder.path());
    check_copy(folder.path()).await;
    check_part(folder.path()).await;
    check_station(folder.path()).await;
}

/// Builds a `tamga` command that runs in `folder` and uses the pinned elections stored there.
fn command(folder: &Path, arguments: &str) -> Program {
    let program = Program::new(tamga()).line(arguments).in_folder(folder);
    program.env("XDG_CONFIG_HOME", folder.join("config")).env("XDG_CACHE_HOME", folder.join("cache"))
}

async fn run(folder: &Path, arguments: &str) -> String {
    command(folder, arguments).run().await.ended_with(0).text()
}

/// The pin and the downloaded copy pass an audit.
async fn check_copy(folder: &Path) {
    let report: Value = serde_json::from_str(&run(folder, "--json audit copy --genesis small").await).unwrap();
    assert_eq!(report["outcome"], "verified", "{report:#}");
    assert_eq!(report["checkpoint"]["size"], 18, "{report:#}");
}

/// Two holders decrypt the encrypted part.
async fn check_part(folder: &Path) {
    run(folder, "holders unlock 1-1.sealed --key h1/record.key --passphrase-file h1.passphrase --out new.unlock").await;
    // The first holder may have run either version.
    for (contribution, parts) in [("h1.unlock", "old"), ("new.unlock", "new")] {
        run(folder, &format!("holders open 1-1.sealed --with {contribution} --key h2/record.key --out {parts}")).await;
        let opened = fs::read(folder.join(parts).join("1-1.part")).unwrap();
        assert_eq!(opened, fs::read(folder.join("unit.part")).unwrap());
    }
}

/// The station admitted three voters, lost its nodes while a fourth was being identified, and was killed.
async fn check_station(folder: &Path) {
    // A node that accepts connections and never answers.
    let node = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let arguments = format!(
        "station run copy --genesis small --node 1={} --folder station --key device/record.key --station 1 --unit 1 \
         --member chair=chair/record.key --member secretary=secretary/record.key --pack station.pack",
        node.local_addr().unwrap()
    );
    let station = command(folder, &arguments).spawn();
    let address = until("the station to print its address", async || {
        let printed = station.out();
        let address = printed.split_once("\nhttp://").and_then(|(_, url)| url.split_once('/')?.0.parse().ok());
        address.ok_or_else(|| printed + &station.err())
    })
    .await;
    let token = format!("Bearer {}", fs::read_to_string(folder.join("station/device.token")).unwrap());
    let answer = http::ask(address, "GET", "/device/v1/state", &[("Authorization", &token)]).await.unwrap();
    let state: Value = serde_json::from_slice(&answer.body).unwrap();
    assert_eq!(state["open"], true, "{state}");
    assert_eq!(state["admitted"], 3, "{state}");
    assert_eq!(state["not_sent"], 1, "{state}");
}
