//! Tests the site's verifier in a Chromium without Ed25519, and on a page that is not a secure context
//! (`tests/browser/any-phone.mjs`).

use serde_json::json;
use std::path::Path;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{ActEffect, Issuer, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_test_election::tools;
use tamga_tests::program::{run, tamga};
use tamga_tests::{Plan, Rehearsal};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn receipts_and_bundles_verify_without_webcrypto() {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("browser");
    let chromium = tools::chromium();
    let rehearsal = Rehearsal::open(Plan::version_1(3)).await;
    let act = LegalAct {
        number: "12/3".to_owned(),
        date: "2025-12-03".to_owned(),
        issuer: Issuer::Court as u8,
        issuer_number: 0,
        effect: ActEffect::Annul,
        effective_ms: 0,
        final_act: 1,
        document: Digest([1; 32]),
    };
    let world = &rehearsal.world;
    let act = world.record_builder.legal_act(&[public_key(&world.commission)], Scope::Station(1), &act).unwrap();
    let judged = rehearsal.accepted(&act.sign(&[&world.commission]).unwrap()).await;
    rehearsal.published(1, judged.leaf.get() + 1).await;

    let node = format!("http://{}", rehearsal.public(1));
    let election = world.trust.election_id().to_string();
    let file = |name: &str| rehearsal.folder().join(name).display().to_string();
    let [receipt, bundle, mirror, plan_file] = ["receipt.tamga", "bundle.tamga", "mirror", "plan.json"].map(file);
    for command in [
        &["prove", &node, "--leaf", "1", "--out", &receipt][..],
        &["bundle", &node, "--station", "1", "--out", &bundle],
        &["mirror", &node, &mirror],
    ] {
        run(tamga(), &[command, &["--genesis", &election]].concat()).await.ended_with(0);
    }
    let plan = json!({
        "chromium": chromium, "node": node, "election": election, "folder": rehearsal.folder(),
        "receipt": receipt, "bundle": bundle, "mirror": mirror,
    });
    std::fs::write(&plan_file, plan.to_string()).unwrap();
    let [script, out] = ["any-phone.mjs", "../../target/browser"].map(|name| scripts.join(name).display().to_string());
    let output = tokio::process::Command::new("node").args([script, plan_file, out]).output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
