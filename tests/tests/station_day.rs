//! A station's day in a real browser (`tests/browser/station-story.mjs`). Printouts stay in
//! `target/browser/station/`, with screenshots if `TAMGA_GALLERY=1`.

use tamga_tests::program::play_in_browser;

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn two_desks_and_a_station_without_a_scanner_reach_the_site_with_only_the_scanners_difference() {
    play_in_browser("station-story.mjs", "browser/station").await;
}
