//! Tests the start page in Chromium (`tests/browser/start.mjs`). `.ci/windows` runs the same script under Wine.

#![allow(clippy::unwrap_used, reason = "test code")]

use std::path::Path;
use std::process::Command;
use tamga_test_election::tools;

const GENESIS: &str = "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e";

#[test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
fn the_start_page_verifies_a_file_audits_a_copy_and_starts_a_station() {
    let client = Path::new(env!("CARGO_MANIFEST_DIR"));
    let scripts = client.join("../tests/browser");
    let chromium = tools::chromium();
    let output = Command::new("node")
        .arg(scripts.join("start.mjs"))
        .arg(env!("CARGO_BIN_EXE_tamga"))
        .args([chromium, client.join("tests/data/one-small-box"), GENESIS.into(), client.join("../target/browser")])
        .arg("start")
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
