//! Runs both rounds of a small presidential election on real nodes.

use clap::Parser as _;
use serde_json::Value;
use std::sync::OnceLock;
use tamga_simulations::arguments::Options;
use tamga_simulations::console::Console;
use tamga_simulations::election_day::run_election;

#[tokio::test(flavor = "multi_thread")]
#[ignore = ".ci/release stories: slow"]
async fn both_rounds_pass_their_audits_and_elect_a_president() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let arguments = "election-day --election president --scale 0.0005 --nodes 3 --readers 2 --report".split(' ');
    let options = Options::parse_from(arguments.chain(file.path().to_str()));
    let is_good = run_election(&options, &Console::default(), &OnceLock::new()).await.unwrap();
    let first: Value = serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap();
    assert!(is_good, "{first:#}");

    let second = &first["second_round"];
    assert_eq!(first["results"][0]["outcome"], "second-round");
    assert_eq!(second["results"][0]["outcome"], "elected");
    let winner = &second["results"][0]["elected"][0]["name"];
    assert!(first["results"][0]["advancing"].as_array().unwrap().iter().any(|one| one["name"] == *winner));
    assert!(second["carried_keys"].as_u64().unwrap() > 200);
    for round in [&first, second] {
        assert_eq!(round["organisations"], 4);
        assert_eq!(round["paper_audit"]["decision"], "confirmed");
        assert_eq!(round["paper_audit"]["discrepancies"], 0);
        assert_eq!(round["ballots"], round["identifications"]["accepted"]);
        assert_eq!(round["openings"]["remote"], 1, "the smallest stations' counts should be hidden and then released");
        assert!(round["holders"][0]["release_seconds"].is_null(), "the commission's holder should be absent");
        assert!(round["readers"]["served"].as_u64().unwrap() > 0);
        assert_eq!(round["readers"]["failed"], 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_paper_audit_catches_falsified_counts() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let arguments = "election-day --election president --scale 0.0005 --nodes 3 --falsify --report".split(' ');
    // The default folder is named after the process, and the other test already uses it.
    let folder = tempfile::tempdir().unwrap();
    let paths = [file.path().to_str().unwrap(), "--dir", folder.path().to_str().unwrap()];
    let options = Options::parse_from(arguments.chain(paths));
    let is_good = run_election(&options, &Console::default(), &OnceLock::new()).await.unwrap();
    let report: Value = serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap();
    assert!(!is_good);
    assert_eq!(report["audit"]["ok"], true, "the ledger itself should be consistent");
    assert_eq!(report["paper_audit"]["decision"], "not-confirmed", "{report:#}");
    assert!(report["second_round"].is_null());
}
