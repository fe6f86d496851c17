//! Stations enrol in a browser, and recover from a power cut, lost keys and a broken computer.

use std::path::Path;
use tamga_test_election::tools;
use tamga_tests::program::{tamga, tamga_node};

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn stations_enrol_in_a_browser_and_replace_members_and_computers() {
    run_story("browser/enrolment-story.mjs").await;
}

#[tokio::test]
#[ignore = ".ci/release: takes minutes, and needs Chromium and the npm packages"]
async fn enrolled_spare_takes_over_offline_and_its_protocol_needs_no_confirmation() {
    run_story("browser/spare-story.mjs").await;
}

async fn run_story(script: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let chromium = tools::chromium();
    let mut command = tokio::process::Command::new("node");
    command.arg(folder.join(script));
    command.args([tamga(), tamga_node(), chromium, folder.join("../target/browser")]).kill_on_drop(true);
    let ran = command.output().await.unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
}
