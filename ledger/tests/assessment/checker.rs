//! Has the Python checker, which follows the specification, assess the same ledgers.

use super::*;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use tamga_ledger::testing::certain_results;

/// Returns a ledger in the format of `tamga_check/simulated.py`.
fn describe_ledger(index: usize, World { state, leaves, .. }: &World) -> Value {
    let snapshot = json!({
        "size": leaves.len(),
        "results": certain_results(state),
        "assessment": assess(state),
        "paper_audit": tamga_ledger::paper_audit::status(state),
    });
    json!({
        "seed": index,
        "rules": state.rules(),
        "election": state.election_id(),
        "entries": leaves.iter().map(|leaf| hex::encode(&leaf.entry)).collect_vec(),
        "bodies": leaves.iter().map(|leaf| hex::encode(&leaf.confidential)).collect_vec(),
        "snapshots": [snapshot],
    })
}

/// Checks that the checker finds the same results, standings and paper audit at the end of each ledger.
pub(super) fn assert_agrees(worlds: &[World]) {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, worlds.iter().enumerate().map(|(index, world)| describe_ledger(index, world)).join("\n"))
        .unwrap();
    let output = Command::new(kit::tools::checker_python())
        .args(["-B", "-m", "tamga_check", "simulated"])
        .arg(file.path())
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/checker"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}
