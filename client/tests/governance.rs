//! Tests that `tamga record draft governance` reports what the ledger would refuse before anyone signs.

use crate::prelude::*;
use cards::Ran;
use sha2::{Digest as _, Sha256};
use tamga_test_client::copy::decide;

impl SavedLedger {
    fn finished(setting: Setting) -> Self {
        Self::from_world(&World::finished_in(setting))
    }

    fn draft_decision(&self, change: &str) -> Ran {
        let by = "--by cec --by university --by observers";
        self.desk
            .run(&format!("record draft governance {change} copy --genesis {} --out decision.cbor {by}", self.genesis))
    }
}

#[test]
fn a_decision_that_the_rules_refuse_is_not_drafted() {
    let workstation = SavedLedger::finished(Setting::NEWEST);
    for (change, code) in [
        ("role --node 1 --role voter", "node-role-unchanged"),
        ("role --node 9 --role voter", "node-unknown"),
        ("remove --node 9 --reason lost", "node-unknown"),
    ] {
        let refused = workstation.draft_decision(change);
        assert!(refused.code == 2 && refused.err.contains(code), "{change:?}: {refused:?}");
        assert!(!workstation.desk.path("decision.cbor").exists(), "nothing is there to be signed");
    }
    let drafted = workstation.draft_decision("role --node 1 --role learner");
    assert!(drafted.code == 0 && workstation.desk.path("decision.cbor").exists(), "{drafted:?}");
}

#[test]
fn organisations_approve_the_release_that_nodes_should_run() {
    let _snapshot = snapshot!();
    let workstation = SavedLedger::finished(Setting::NEWEST);
    workstation.desk.write("tamga-node", "a program");
    let known = "ab".repeat(32);
    let drafted =
        workstation.draft_decision(&format!("release 2.0.0 --program tamga-node --digest {known}")).ended_with(0);
    // printf 'a program' | sha256sum
    let own = "d69ea8cda2433733c1ce02de65da8f48e6a3dbba6bb18876a2062908e54ef7cb";
    assert!(["2.0.0", own, &known].iter().all(|part| drafted.out.contains(part)), "{drafted:?}");
    let refused = workstation.draft_decision(&format!("release 'two words' --digest {known}")).snapshot(2);
    assert!(refused.err.contains("content-invalid"), "{refused:?}");
    // The organisations of an older election can still decide, but version 1 has no releases.
    SavedLedger::finished(Setting::version(1)).draft_decision(&format!("release 2.0.0 --digest {known}")).snapshot(2);
}

/// Returns a copy of a ledger that approves one node, with the decision's leaf and the node's digest.
fn approve_release() -> (SavedLedger, u64, Digest) {
    let mut world = World::newest();
    let approved = Digest(Sha256::digest("the approved node").into());
    let release = Governance::Release { version: "2.0.0".to_owned(), digests: vec![approved] };
    let leaf = decide(&mut world, 1, &release);
    (SavedLedger::from_world(&world), leaf, approved)
}

#[test]
fn an_audit_lists_the_approved_release() {
    let (SavedLedger { desk, genesis: id }, leaf, approved) = approve_release();
    let report = desk.run(&format!("--json audit copy --genesis {id}")).json();
    let expected = serde_json::json!([{ "leaf": leaf, "version": "2.0.0", "digests": [approved.to_string()] }]);
    assert_eq!(report["releases"], expected, "{report:#}");
}

#[test]
#[ignore = ".ci/run: needs Python"]
fn a_rebuilt_node_is_compared_with_the_approved_release() {
    let (SavedLedger { desk, genesis: id }, ..) = approve_release();
    desk.write("rebuilt/BUILDINFO", "commit: test\n");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_tamga"), desk.path("rebuilt/tamga")).unwrap();
    let other_election = "ab".repeat(32);
    for (node, genesis, code) in
        [("the approved node", &id, 0), ("another node", &id, 1), ("the approved node", &other_election, 2)]
    {
        desk.write("rebuilt/tamga-node", node);
        let script = Program::new("python3").arg(repository_path("packaging/rebuild.py")).in_folder(desk.path("."));
        script.line("--no-build --out rebuilt --ledger copy --genesis").arg(genesis).run_blocking().ended_with(code);
    }
}

/// A unit makes many drafts during the day, and the same people sign each of them.
#[test]
fn each_draft_has_signatures_and_a_record_of_its_own() {
    let workstation = SavedLedger::finished(Setting::NEWEST);
    let fine = |line: &str| drop(workstation.desk.run(line).ended_with(0));
    let keys = ORGANISATIONS.map(|name| workstation.desk.keys(name));
    let drafts = [("1.open", "1"), ("1.close", "2"), ("plain.cbor", "3")];
    for (draft, node) in drafts {
        workstation.draft_decision(&format!("role --node {node} --role learner")).ended_with(0);
        std::fs::rename(workstation.desk.path("decision.cbor"), workstation.desk.path(draft)).unwrap();
        keys.iter().for_each(|key| fine(&format!("record sign {draft} --key {key}")));
    }
    for (draft, _) in drafts {
        fine(&format!("record merge {draft}"));
    }
    for record in ["1.open.record", "1.close.record", "plain.record"] {
        fine(&format!("record show {record}"));
    }
}
