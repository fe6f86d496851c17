//! The organisations change who must cosign, and one changes its node's keys, while stations keep submitting. Receipts
//! from before and after verify offline from the genesis digest, and a verifier unaware of the change is not fooled.

use crate::prelude::*;
use std::os::unix::fs::PermissionsExt as _;
use tamga_author::author::policy_text;
use tamga_ledger::history::History;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_tests::rehearsal;

const SOME: usize = 40;
/// A roll large enough that the load, which works from both ends, does not reach the middle.
const VOTERS: u32 = 3_000;
/// A voter in the middle of the roll.
const MIDDLE: u32 = VOTERS / 2;
/// The node whose keys change.
const NODE: u32 = 2;

/// Returns the current trust policy and the history with which a node proves it.
async fn fetch_trust(rehearsal: &Rehearsal, node: u32) -> (Trust, History) {
    let bytes = found(rehearsal.public(node), "/history").await.body;
    let history = History::from_bytes(&bytes).unwrap();
    (rehearsal.world.trust.follow(&history).unwrap(), history)
}

/// Waits until a node's history includes a decision.
async fn proven(rehearsal: &Rehearsal, node: u32, judged: &Judgement) -> (Trust, History) {
    until("a decision to be proven", async || {
        let (trust, history) = fetch_trust(rehearsal, node).await;
        let found = history.steps.iter().any(|step| step.leaf == judged.leaf);
        if found { Ok((trust, history)) } else { Err(format!("{} steps", history.steps.len())) }
    })
    .await
}

/// Waits until a node has published beyond `leaf`, verified under the policy that its history proves.
async fn published_beyond(rehearsal: &Rehearsal, node: u32, leaf: u64) -> Vec<String> {
    until("a checkpoint beyond the change", async || {
        let (trust, _) = fetch_trust(rehearsal, node).await;
        let note = get(rehearsal.public(node), "/checkpoint").await.map_err(|error| error.to_string())?.body;
        let verified = trust.verify_checkpoint(&note).map_err(|error| error.to_string())?;
        if verified.checkpoint().size.get() <= leaf + 1 {
            return Err(format!("size {}", verified.checkpoint().size));
        }
        Ok(verified.cosignatures().iter().map(|one| one.cosigner.to_string()).collect())
    })
    .await
}

/// Installs new keys beside a node's current ones, as its operator would.
fn lay_out(folder: &Path, new: &GeneratedNode) {
    std::fs::create_dir_all(folder).unwrap();
    let secrets = &new.identity.secrets;
    for (name, key) in [("cosigner", &secrets.cosigner), ("log", &secrets.log), ("promise", &secrets.promise)] {
        let path = folder.join(format!("{name}.key"));
        std::fs::write(&path, format!("tamga-key/v1 {name} {}\n", hex::encode(key.to_bytes()))).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn policy_and_keys_change_during_voting_and_everything_verifies_offline() {
    let mut rehearsal = Rehearsal::open(Plan { voters: VOTERS, ..Plan::with_nodes(3) }).await;
    rehearsal.keep_addresses();
    let url = |rehearsal: &Rehearsal, node: u32| rehearsal.url(node);
    let file = |rehearsal: &Rehearsal, name: &str| rehearsal.folder().join(name).to_str().unwrap().to_owned();

    // Save a receipt from before the change.
    let (first, judged) = rehearsal.admit(1, Voter { home: 1, number: MIDDLE }).await;
    let early = rehearsal.receipt(&first, &judged).await;
    assert!(early.history.is_empty());
    let before = file(&rehearsal, "before");
    let id = first.signed.id().to_string();
    rehearsal.tamga(&["prove", &url(&rehearsal, 1), "--record", &id, "--out", &before]).await.ended_with(0);

    // The operator installs the new keys beside the old ones, and restarts one of the three nodes.
    let keys_dir = rehearsal.node(NODE).config().unwrap().keys_dir;
    let new = generate_node(&OsEntropy, NODE, "org-2/node-2b").unwrap();
    lay_out(&keys_dir.join("next"), &new);
    assert!(rehearsal.node_mut(NODE).end_in_order().await.is_some_and(|status| status.success()));
    rehearsal.restart(NODE).await;

    let load = Load::begin(&rehearsal);
    load.more(SOME).await;
    // The organisations put the keys in force, then the policy that counts them.
    let old = rehearsal.world.trust.registry().get(NODE).unwrap().keys.clone();
    let keys = NodeKeys { batch_key: old.batch_key, tls_spki_sha256: old.tls_spki_sha256, ..new.public.clone() };
    let rotation = rehearsal.accepted(&rehearsal.decision(&node_rotate_keys(keys, RotationReason::Routine))).await;
    let (trust, _) = proven(&rehearsal, 1, &rotation).await;
    let text = policy_text(&trust, None, &[]).unwrap();
    assert!(text.contains("org-2/node-2b"), "{text}");
    let split = text.replace("group organisations 3", "group organisations 2");
    assert_ne!(split, text);
    let refusal = rehearsal::refused(
        &rehearsal.client(1),
        &rehearsal.decision(&Governance::PolicyEpoch { number: 1, policy: split }),
    )
    .await;
    assert_eq!(refusal.code, "policy-splits");
    assert!(refusal.text.contains("both satisfy the policy and share only {org-"), "{}", refusal.text);
    let change = rehearsal.accepted(&rehearsal.decision(&Governance::PolicyEpoch { number: 1, policy: text })).await;
    load.more(SOME).await;

    // Every node proves the change. Its checkpoint satisfies both policies, because node 2 signed it with both keys.
    for node in rehearsal.ids() {
        let (trust, history) = proven(&rehearsal, node, &change).await;
        assert_eq!(trust.epoch_at(TreeSize::new(change.leaf.get() + 1).unwrap()), 1);
        let joining = history.steps.iter().find(|step| step.leaf == change.leaf).unwrap();
        for name in ["org-2/node-2 ", "org-2/node-2b "] {
            assert!(joining.checkpoint.contains(&format!("\u{2014} {name}")), "{}", joining.checkpoint);
        }
        let cosigners = published_beyond(&rehearsal, node, change.leaf.get()).await;
        assert!(cosigners.contains(&"org-2/node-2b".to_owned()), "{cosigners:?}");
    }

    // Remove the old keys, so that the new ones are the node's main keys from its next start.
    assert!(rehearsal.node_mut(NODE).end_in_order().await.is_some_and(|status| status.success()));
    for name in ["cosigner", "log", "promise"] {
        std::fs::rename(keys_dir.join("next").join(format!("{name}.key")), keys_dir.join(format!("{name}.key")))
            .unwrap();
    }
    rehearsal.restart(NODE).await;
    load.more(SOME).await;
    let acknowledged = load.end().await;
    assert!(acknowledged.len() >= 3 * SOME);

    // A client that knows only the genesis record fetches the history by itself. The node's promises use its new key.
    let (late, judged) = rehearsal.admit(1, Voter { home: 1, number: MIDDLE + 1 }).await;
    let receipt = rehearsal.receipt(&late, &judged).await;
    assert!(receipt.history.steps.len() >= 2);
    let again = rehearsal::judged(&rehearsal.client_alone(NODE), &late).await;
    assert_eq!(again, judged);
    // Offline, the new receipt verifies only with the history. The old receipt still verifies.
    let trust = rehearsal.world.trust.follow(&receipt.history).unwrap();
    let bare = Receipt::from_bytes(&receipt.bytes).unwrap();
    assert!(bare.verify(&trust).is_ok());
    assert!(bare.verify(&rehearsal.world.trust).is_err());
    assert!(Receipt::from_bytes(&early.bytes).unwrap().verify(&trust).is_ok());
    let after = file(&rehearsal, "after");
    let id = late.signed.id().to_string();
    rehearsal.tamga(&["prove", &url(&rehearsal, 3), "--record", &id, "--out", &after]).await.ended_with(0);
    for path in [&before, &after] {
        let verified = rehearsal.tamga(&["verify", path]).await.ended_with(0).json();
        assert_eq!(verified["outcome"], json!("verified"));
    }

    // Audit the whole ledger, from a node and from a copy.
    let copy = file(&rehearsal, "copy");
    rehearsal.tamga(&["download", &url(&rehearsal, 1), &copy]).await.ended_with(0);
    for place in [url(&rehearsal, NODE), copy.clone()] {
        let audited = rehearsal.tamga(&["audit", &place]).await.ended_with(0).json();
        assert_eq!((&audited["audit"]["ok"], &audited["checkpoint"]["policy_epoch"]), (&json!(true), &json!(1)));
        // Each checkpoint is verified under the policy of its time, from both the node's list and the copy's index.
        assert!(audited["audit"]["checkpoints_archived"].as_u64() > Some(2), "{audited}");
    }
    std::fs::remove_file(Path::new(&copy).join("history")).unwrap();
    rehearsal.tamga(&["audit", &copy]).await.ended_with(2);

    court(&rehearsal, [&first.signed.id().to_string(), &id]).await;
    browse(&rehearsal, &early.receipt.checkpoint().checkpoint().size).await;
    revoked(&rehearsal).await;

    // After a power cut, every node restarts with the policy that its own ledger puts in force.
    rehearsal.power_cut().await;
    rehearsal.power_back().await;
    let (_, judged) = rehearsal.admit(2, Voter { home: 2, number: MIDDLE }).await;
    for node in rehearsal.ids() {
        published_beyond(&rehearsal, node, judged.leaf.get() - 1).await;
    }
}

/// Builds a court bundle that spans the change. Each record is proven under the checkpoint that first covered it, with
/// the policy of that time.
async fn court(rehearsal: &Rehearsal, [early, late]: [&str; 2]) {
    let url = |node: u32| rehearsal.url(node);
    let file = |name: &str| rehearsal.folder().join(name).to_str().unwrap().to_owned();
    let records = file("records.court");
    let asked = ["bundle", &url(NODE), "--record", early, "--record", late, "--out", &records];
    let made = rehearsal.tamga(&asked).await.ended_with(0).json();
    assert_eq!((&made["asked"], &made["checkpoint"]["policy_epoch"]), (&json!(2), &json!(1)), "{made}");
    let told = rehearsal.tamga(&["verify", &records]).await.ended_with(0).json();
    let sizes = told["checkpoints"].as_array().unwrap();
    assert!(told["outcome"] == json!("verified") && sizes.len() >= 2, "{told}");
    let station = file("station.court");
    rehearsal.tamga(&["bundle", &url(1), "--station", "1", "--out", &station]).await.ended_with(0);
    // The audit command accepts it too, given only the pinned digest.
    rehearsal.tamga(&["audit", &station]).await.ended_with(0);
    run(tamga(), &["verify", &station, "--genesis", &"ab".repeat(32)]).await.ended_with(2);
    // Without the history of the change, it proves nothing.
    let mut bundle = CourtBundle::from_bytes(&std::fs::read(&records).unwrap()).unwrap();
    bundle.history = History::default();
    std::fs::write(&records, bundle.to_bytes()).unwrap();
    rehearsal.tamga(&["verify", &records]).await.ended_with(2);
}

/// Browses the checkpoint archive by size and by time. Each checkpoint is proven against the latest.
async fn browse(rehearsal: &Rehearsal, early: &TreeSize) {
    let url = rehearsal.url(1);
    let size = early.to_string();
    let shown = rehearsal.tamga(&["checkpoint", &url, "--size", &size]).await.ended_with(0).json();
    assert_eq!((&shown["checkpoint"]["size"], &shown["checkpoint"]["policy_epoch"]), (&json!(early.get()), &json!(0)));
    assert!(shown["confirmed"].as_str().unwrap().ends_with("UTC by 3 of 3 organisations"), "{shown}");
    let since = rehearsal.tamga(&["checkpoint", &url, "--since", &size]).await.ended_with(0).json();
    assert_eq!((&since["extends"]["size"], &since["checkpoint"]["policy_epoch"]), (&json!(early.get()), &json!(1)));
    rehearsal.tamga(&["checkpoint", &url, "--size", "999999"]).await.ended_with(2);
    // A query for its publication time returns that checkpoint, or a later one with the same timestamp.
    let page = found(rehearsal.public(1), &format!("/api/v1/checkpoints?covering={size}")).await.json();
    let at = page["published_ms"].as_u64().unwrap().to_string();
    let shown = rehearsal.tamga(&["checkpoint", &url, "--at", &at]).await.ended_with(0).json();
    assert!(shown["checkpoint"]["size"].as_u64().unwrap() >= early.get(), "{shown}");
    rehearsal.tamga(&["checkpoint", &url, "--at", "1970-01-02T00:00Z"]).await.ended_with(2);
    // Page by page, without a gap.
    let mut from = Some(0);
    let mut sizes = Vec::new();
    while let Some(next) = from {
        let page = found(rehearsal.public(1), &format!("/api/v1/checkpoints?from={next}&limit=7")).await.json();
        let page_sizes = page["checkpoints"].as_array().unwrap().iter().map(|one| one["size"].as_u64().unwrap());
        sizes.extend(page_sizes);
        from = page["next_from"].as_u64();
    }
    assert!(sizes.is_sorted_by(|a, b| a < b) && sizes.contains(&early.get()), "{sizes:?}");
    let latest = found(rehearsal.public(1), "/api/v1/checkpoint").await.json();
    assert_eq!(sizes.last(), latest["size"].as_u64().as_ref());
    assert!(latest["confirmed"].as_str().unwrap().starts_with("confirmed to "), "{latest}");
    for bad in ["?from=x", "?limit=0", "?limit=101", "?at=noon", "?at=1&from=2"] {
        let answer = get(rehearsal.public(1), &format!("/api/v1/checkpoints{bad}")).await.unwrap();
        assert_eq!(answer.status, 400, "{bad}");
    }
}

/// Revokes a device's key. Its earlier records stay, but no new ones are accepted.
async fn revoked(rehearsal: &Rehearsal) {
    let world = &rehearsal.world;
    let device = public_key(&world.keys.device(3));
    let late = world.identification(3, Voter { home: 3, number: MIDDLE });
    let commission = public_key(&world.commission);
    let draft = world.record_builder.revoke_keys(&[commission], &[device.id()], RotationReason::Compromised).unwrap();
    let share = draft.share(&world.commission).unwrap();
    rehearsal.accepted(&draft.merge(&[share]).unwrap()).await;
    for node in rehearsal.ids() {
        until("the revocation at each node", async || {
            let answered = rehearsal.client_alone(node).submit(&late).await.map_err(|error| error.to_string())?;
            match answered.outcome {
                tamga_device::SubmitOutcome::Refused { refusal, .. } if refusal.code == "key-revoked" => Ok(()),
                // A node that has not applied the revocation yet gives a promise, and the rules then reject the record.
                tamga_device::SubmitOutcome::Promised { promise, .. } => match promise.judged {
                    Some(judged) => {
                        assert_eq!(judged.verdict, Verdict::Refused(Refusal::KeyRevoked));
                        Ok(())
                    }
                    None => Err("pending".to_owned()),
                },
                other => Err(format!("{other:?}")),
            }
        })
        .await;
        // This node has applied the revocation now.
        let next = world.identification(3, Voter { home: 3, number: MIDDLE + node });
        let outcome = rehearsal.client_alone(node).submit(&next).await.unwrap().outcome;
        let tamga_device::SubmitOutcome::Refused { refusal, .. } = outcome else { panic!("{outcome:?}") };
        assert_eq!(refusal.code, "key-revoked");
    }
}
