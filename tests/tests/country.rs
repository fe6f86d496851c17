//! A whole election in a real browser: enrolment, the stations' day and the commissions' consoles
//! (`tests/browser/country.mjs`). With `TAMGA_GALLERY=1`, screenshots are saved in `target/browser/`.

use std::path::{Path, PathBuf};
use tamga_tests::faults::needs;
use tamga_tests::program::{tamga, tamga_node};

fn find_program(name: &str) -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?).map(|folder| folder.join(name)).find(|file| file.is_file())
}

#[tokio::test]
async fn two_stations_and_their_commissions_run_an_election_without_a_terminal() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let has_driver = folder.join("browser/node_modules/playwright-core/package.json").is_file();
    let (Some(chromium), Some(node), true) = (find_program("chromium"), find_program("node"), has_driver) else {
        return needs::skipped("country", "it needs chromium, node, and `npm ci` in tests/browser");
    };
    let mut command = tokio::process::Command::new(node);
    command.arg(folder.join("browser/country.mjs"));
    command.args([tamga(), tamga_node(), chromium, folder.join("../target/browser")]).kill_on_drop(true);
    let ran = command.output().await.unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
    println!("{printed}");
}
