//! A station without a connection, whose result travels by photograph and courier (`tests/browser/printed-story.mjs`).
//! The printouts and the photograph stay in `target/browser/printed/`, with screenshots if `TAMGA_GALLERY=1`.

#![allow(clippy::unwrap_used, reason = "test code")]

use std::path::Path;
use tamga_test_election::tools;
use tamga_tests::program::{tamga, tamga_node};

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn photographed_printout_and_courier_file_publish_a_station_that_never_connected() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut command = tokio::process::Command::new("node");
    command.arg(tests.join("browser/printed-story.mjs")).kill_on_drop(true);
    command.args([tamga(), tamga_node(), tools::chromium(), tests.join("../target/browser/printed")]);
    let ran = command.output().await.unwrap();
    assert!(ran.status.success(), "{}{}", String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
}
