//! Paper audits on real nodes, played in a browser by the stories in `tests/browser/`. With `TAMGA_GALLERY=1`,
//! screenshots are saved in `target/browser/`.

use crate::prelude::*;
use std::sync::OnceLock;
use tamga_simulations::arguments::{Arguments, ElectionKind, Options};
use tamga_simulations::console::Console;
use tamga_simulations::election_day::run_election;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release: slow; needs Chromium and the npm packages"]
async fn a_board_counts_the_drawn_ballots_in_a_browser() {
    play_story("audit-board.mjs").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
async fn boards_with_their_own_keys_correct_a_miscount_and_confirm_the_outcome() {
    play_story("audit-second-count.mjs").await;
}

/// Runs a small presidential election up to its paper audit, and then the script `story`.
async fn play_story(story: &str) {
    let chromium = tools::chromium();
    let tamga = tamga();
    let folder = tempfile::tempdir().unwrap();
    let dir = Some(folder.path().to_owned());
    let mut options =
        Options::from(Arguments { scale: 0.0005, nodes: 3, seed: 2025, report: None, dir, serve: true, rate: None });
    options.election = ElectionKind::President;
    options.manual_audit = true;

    let verdict = OnceLock::new();
    let script = async {
        while verdict.get().is_none() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        assert_eq!(verdict.get(), Some(&true));
        let paths = [tamga, folder.path().join("round-1"), chromium, repository_path("target/browser")];
        Program::from_browser_script(story).args(paths).check().await;
    };
    let console = Console::default();
    tokio::select! {
        ended = Box::pin(run_election(&options, &console, &verdict)) => panic!("the election ended: {ended:?}"),
        () = script => {}
    }
}
