//! A station's day in a real browser (`tests/browser/station-story.mjs`). Printouts stay in
//! `target/browser/station/`, with screenshots if `TAMGA_GALLERY=1`.

#![allow(clippy::unwrap_used, reason = "test code")]

use std::path::Path;
use tamga_test_election::tools;
use tamga_tests::program::{tamga, tamga_node};

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn two_desks_and_a_station_without_a_scanner_reach_the_site_with_only_the_scanners_difference() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let chromium = tools::chromium();
    let mut command = tokio::process::Command::new("node");
    command.arg(tests.join("browser/station-story.mjs")).kill_on_drop(true);
    command.args([tamga(), tamga_node(), chromium, tests.join("../target/browser/station")]);
    let ran = command.output().await.unwrap();
    assert!(ran.status.success(), "{}{}", String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
}
