//! The files `rules-N.jsonl`: whole ledgers under a frozen rules version, with their results.

use serde_json::{Value, json};
use tamga_ledger::audit::Auditor;
use tamga_ledger::tally::results_digest;
use tamga_ledger::testing::certain_results;
use tamga_ledger::trust::Trust;

use super::{assert_keeps, folders, list, number};

/// Audits every ledger in a file, which must give the recorded verdicts and results.
pub(super) async fn check_file(file: &'static str) {
    tokio::task::spawn_blocking(|| audit_ledgers(file)).await.unwrap();
}

fn audit_ledgers(file: &str) {
    let rules: u32 = file.trim_matches(|letter: char| !letter.is_ascii_digit()).parse().unwrap();
    let ledgers = std::fs::read_to_string(folders().join(file)).unwrap();
    assert_ne!(ledgers, "");
    for (line, place) in ledgers.lines().zip(1..) {
        let ledger: Value = serde_json::from_str(line).unwrap();
        let decode = |item: &Value| hex::decode(item.as_str().unwrap()).unwrap();
        let entries: Vec<_> = list(&ledger, "entries").iter().map(decode).collect();
        let bodies: Vec<_> = list(&ledger, "bodies").iter().map(decode).collect();
        let election = serde_json::from_value(ledger["election"].clone()).unwrap();
        let mut auditor = Auditor::new(Trust::from_entry(&entries[0], &election).unwrap());
        for snapshot in list(&ledger, "snapshots") {
            let leaves = auditor.state().size().get() as usize..number(snapshot, "size") as usize;
            auditor.add(&entries[leaves.clone()], &bodies[leaves]);
            // A verdict that differs from the recorded one is a finding.
            assert!(auditor.findings().is_empty(), "line {place}: {:#?}", auditor.findings());
            let state = auditor.state();
            let derived = [
                ("results", json!(certain_results(state))),
                ("results_digest", json!(results_digest(state, state.time_ms()).to_string())),
                ("paper_audit", json!(tamga_paper_audit::status(state))),
            ];
            assert!(!list(snapshot, "results").is_empty(), "line {place}");
            for (name, found) in derived.iter().filter(|(name, _)| snapshot.get(name).is_some()) {
                assert_keeps(found, &snapshot[name], &format!("line {place}: {name}"));
            }
        }
        assert_eq!((auditor.state().rules(), auditor.state().size().get()), (rules, entries.len() as u64));
    }
}
