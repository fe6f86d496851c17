//! A whole election in a real browser: enrolment, the stations' day and the commissions' consoles
//! (`tests/browser/country.mjs`). With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use std::path::Path;
use tamga_test_election::tools;
use tamga_tests::program::{tamga, tamga_node};

#[tokio::test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn two_stations_and_their_commissions_run_an_election_without_a_terminal() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let chromium = tools::chromium();
    let mut command = tokio::process::Command::new("node");
    command.arg(folder.join("browser/country.mjs"));
    command.args([tamga(), tamga_node(), chromium, folder.join("../target/browser")]).kill_on_drop(true);
    let ran = command.output().await.unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
    println!("{printed}");
}
