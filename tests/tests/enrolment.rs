//! Stations enrol in a browser, and recover from a power cut, lost keys and a broken computer.

use tamga_tests::program::play_in_browser;

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn stations_enrol_in_a_browser_and_replace_members_and_computers() {
    play_in_browser("enrolment-story.mjs", "browser").await;
}

#[tokio::test]
#[ignore = ".ci/release: takes minutes, and needs Chromium and the npm packages"]
async fn enrolled_spare_takes_over_offline_and_its_protocol_needs_no_confirmation() {
    play_in_browser("spare-story.mjs", "browser").await;
}
