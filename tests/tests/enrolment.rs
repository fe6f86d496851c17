//! Stations enrol in a browser, and recover from a power cut and from lost keys (`tests/browser/enrolment-story.mjs`).

use std::path::{Path, PathBuf};
use tamga_tests::faults::needs;
use tamga_tests::program::{tamga, tamga_node};

fn find_program(name: &str) -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?).map(|folder| folder.join(name)).find(|file| file.is_file())
}

#[tokio::test]
async fn stations_enrol_in_a_browser_and_replace_members_and_computers() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let has_driver = folder.join("browser/node_modules/playwright-core/package.json").is_file();
    let (Some(chromium), Some(node), true) = (find_program("chromium"), find_program("node"), has_driver) else {
        return needs::skipped("enrolment", "it needs chromium, node, and `npm ci` in tests/browser");
    };
    let mut command = tokio::process::Command::new(node);
    command.arg(folder.join("browser/enrolment-story.mjs"));
    command.args([tamga(), tamga_node(), chromium, folder.join("../target/browser")]).kill_on_drop(true);
    let ran = command.output().await.unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
}
