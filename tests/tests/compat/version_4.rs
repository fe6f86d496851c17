//! The folder `rules-4`: a node's data after a whole election under rules version 4.
//!
//! The checks that apply to every node's folder are in `node`. This module adds an audit.

use std::fs;
use std::sync::Arc;
use tamga_ledger::testing::certain_results;

use serde_json::{Value, json};
use tamga_ledger::audit::Auditor;
use tamga_ledger::state::State;
use tamga_ledger::tally::results_digest;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_node::testing::Alone;
use tamga_platform::clock::ManualClock;
use tamga_store::Confidential;

use super::node::{block_on, setup_of};
use super::{folders, list, number, text, unpack};

const FOLDER: &str = "rules-4";
const CONSTITUENCIES: [u32; 2] = [1, 2];

#[test]
fn an_audit_of_the_rules_4_folder_derives_the_same_verdicts_and_results() {
    let folder = folders().join(FOLDER);
    let expected = fs::read(folder.join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    let unpacked = tempfile::tempdir().unwrap();
    unpack(&folder, unpacked.path());
    block_on(async {
        let clock = Arc::new(ManualClock::at(number(&expected, "clock_ms") + 60_000));
        let alone = setup_of(&expected, unpacked.path(), &clock, 1).start().await.unwrap();
        assert_eq!(alone.core.trust().election().rules_version, 4);
        audit(&alone, &expected);
        alone.core.shutdown().await;
    });
}

/// Judges the stored entries again from the genesis record, and compares the outcome with `expected`.
fn audit(alone: &Alone, expected: &Value) {
    let store = alone.core.store();
    let mut auditor = Auditor::new(Trust::clone(alone.core.trust()));
    for published in list(expected, "published") {
        auditor.checkpoint(text(published, "note").as_bytes()).expect("the checkpoint verifies");
    }
    for leaf in (0..number(expected, "size")).map(|leaf| LeafIndex::new(leaf).unwrap()) {
        let body = match store.confidential(leaf).unwrap() {
            Confidential::Kept { body, .. } => body,
            _ => Vec::new(),
        };
        auditor.add(&[store.entry(leaf).unwrap()], &[body]);
    }
    let (report, state) = auditor.finish();
    // A verdict that differs from the recorded one is a finding.
    assert!(report.ok, "{:#?}", report.findings);
    assert_eq!((report.entries, report.verdicts_not_rederived), (number(expected, "size"), 0));
    assert_eq!(describe_results(&state, number(expected, "clock_ms")), expected["results"]);
}

fn describe_results(state: &State, time_ms: u64) -> Value {
    let opened = CONSTITUENCIES.map(|constituency| state.opened_total(constituency).unwrap().1.counts.clone());
    let results = certain_results(state);
    let counts: Vec<_> = results.iter().map(|result| &result.counts).collect();
    let elected: Vec<Vec<u32>> =
        results.iter().map(|result| result.elected.iter().map(|candidate| candidate.position).collect()).collect();
    json!({
        "digest": hex::encode(results_digest(state, time_ms).0),
        "opened": opened,
        "counts": counts,
        "elected": elected,
    })
}
