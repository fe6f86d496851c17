//! The files `rules-N.jsonl`: whole ledgers under a frozen rules version, with their results.

use std::fs;

use serde_json::{Value, json};
use tamga_ledger::audit::Auditor;
use tamga_ledger::tally::{certain_results, results_digest};
use tamga_ledger::trust::Trust;

use super::{assert_keeps, folders, list, number};

#[test]
fn an_audit_of_the_frozen_version_5_ledgers_derives_the_same_verdicts_and_results() {
    audit_ledgers(5);
}

#[test]
fn an_audit_of_the_frozen_version_6_ledgers_derives_the_same_verdicts_and_results() {
    audit_ledgers(6);
}

fn audit_ledgers(rules: u32) {
    let ledgers = fs::read_to_string(folders().join(format!("rules-{rules}.jsonl"))).unwrap();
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
