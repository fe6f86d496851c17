//! Tests the start page in Chromium (`tests/browser/start.mjs`). `.ci/windows` runs the same script under Wine.

use crate::prelude::*;

const GENESIS: &str = "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e";

#[test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
fn the_start_page_verifies_a_file_audits_a_copy_and_starts_a_station() {
    let [copy, screenshots] = ["client/tests/data/one-small-box", "target/browser"].map(repository_path);
    let script = Program::from_browser_script("start.mjs").arg(env!("CARGO_BIN_EXE_tamga")).arg(tools::chromium());
    script.arg(copy).arg(GENESIS).arg(screenshots).arg("start").run_blocking().ended_with(0);
}
