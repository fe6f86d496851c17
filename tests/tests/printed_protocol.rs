//! A station without a connection, whose result travels by photograph and courier (`tests/browser/printed-story.mjs`).
//! The printouts and the photograph stay in `target/browser/printed/`, with screenshots if `TAMGA_GALLERY=1`.

use tamga_tests::program::play_in_browser;

#[tokio::test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn photographed_printout_and_courier_file_publish_a_station_that_never_connected() {
    play_in_browser("printed-story.mjs", "browser/printed").await;
}
