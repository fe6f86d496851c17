//! Tests the site's verifier in a Chromium without Ed25519, and on a page that is not a secure context
//! (`tests/browser/any-phone.mjs`).

use crate::prelude::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
async fn receipts_and_bundles_verify_without_webcrypto() {
    let chromium = tools::chromium();
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let act = legal_act("12/3", Issuer::Court, ActEffect::Annul);
    let world = &rehearsal.world;
    let act = world.record_builder.legal_act(&[public_key(&world.commission)], Scope::Station(1), &act).unwrap();
    let judged = rehearsal.accepted(&act.sign(&[&world.commission]).unwrap()).await;
    rehearsal.published(1, judged.leaf.get() + 1).await;

    let node = rehearsal.url(1);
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
    Program::from_browser_script("any-phone.mjs").arg(plan_file).arg(repository_path("target/browser")).check().await;
}
