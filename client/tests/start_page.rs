//! Tests the start page in Chromium (`tests/browser/start.mjs`). `.ci/windows` runs the same script under Wine.

#![allow(clippy::unwrap_used, reason = "test code")]

use std::path::Path;
use std::process::Command;

const GENESIS: &str = "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e";

#[test]
fn the_start_page_verifies_a_file_audits_a_copy_and_starts_a_station() {
    let client = Path::new(env!("CARGO_MANIFEST_DIR"));
    let scripts = client.join("../tests/browser");
    let path = std::env::var_os("PATH").unwrap_or_default();
    let chromium = std::env::split_paths(&path).map(|folder| folder.join("chromium")).find(|file| file.is_file());
    let Some(chromium) = chromium.filter(|_| scripts.join("node_modules/playwright-core").is_dir()) else {
        let reason = "this test needs chromium, node, and `npm ci` in tests/browser";
        assert!(std::env::var_os("TAMGA_TESTS_NOTHING_SKIPPED").is_none(), "{reason}");
        return eprintln!("SKIPPED: {reason}");
    };
    let output = Command::new("node")
        .arg(scripts.join("start.mjs"))
        .arg(env!("CARGO_BIN_EXE_tamga"))
        .args([chromium, client.join("tests/data/one-small-box"), GENESIS.into(), client.join("../target/browser")])
        .arg("start")
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
