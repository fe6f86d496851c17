//! A real election and its second round through `tamga office`, from empty machines to the archive
//! (`tests/browser/office.mjs`). With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.
//! `tests/browser/correction.mjs` corrects an election twice in the same way.

use crate::prelude::*;

#[tokio::test]
#[ignore = ".ci/release: slow; needs Chromium and the npm packages"]
async fn founding_needs_at_most_25_commands_and_15_carried_files_and_a_second_round_10_and_5() {
    assert_eq!(tamga().parent(), tamga_node().parent(), "an office looks for tamga-node beside tamga");
    Program::from_browser_script("office.mjs")
        .args([tamga(), tools::chromium(), repository_path("target/browser")])
        .check()
        .await;
}

#[tokio::test]
#[ignore = ".ci/release: waits minutes for the polls to close; needs Chromium and the npm packages"]
async fn election_is_corrected_twice_in_five_steps_a_party_and_audited_from_its_first_digest() {
    Program::from_browser_script("correction.mjs")
        .args([tamga(), tools::chromium(), repository_path("target/browser")])
        .check()
        .await;
}
