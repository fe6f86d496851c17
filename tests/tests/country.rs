//! A whole election in a real browser: enrolment, the stations' day and the commissions' consoles
//! (`tests/browser/country.mjs`). With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use tamga_tests::program::play_in_browser;

#[tokio::test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn two_stations_and_their_commissions_run_an_election_without_a_terminal() {
    play_in_browser("country.mjs", "browser").await;
}
