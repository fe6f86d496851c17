//! Publication resumes by itself and reports whose signature it is waiting for. Checkpoints verify with any one log
//! key.

use crate::prelude::*;
use tamga_ledger::note::SignedNote;
use tamga_tests::faults::signals::{pause, resume};
use tokio::time::{Instant, sleep_until};

/// The maximum clock skew in this test. The default of one minute would make the test wait that long.
const LIMIT: Duration = Duration::from_secs(6);

/// Fetches a path from a node's admin listener.
async fn admin(rehearsal: &Rehearsal, node: u32, path: &str) -> Result<String, String> {
    let answer = get(rehearsal.node(node).admin_address(), path).await.map_err(|error| error.to_string())?;
    Ok(answer.text().to_owned())
}

/// A follower that is not the first node that clients ask.
async fn follower(rehearsal: &Rehearsal) -> u32 {
    let leader = rehearsal.leader(rehearsal.ids()).await;
    rehearsal.ids().rev().find(|id| *id != leader).unwrap()
}

/// Every node must sign, and one is paused for longer than the maximum clock skew. When it resumes, it signs what it
/// missed without any further record. In the meantime, operators and the submitter see whose signature is missing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn last_record_is_published_after_a_pause_without_further_records() {
    let tuning = CoreTuning { skew_withhold_ms: Some(LIMIT.as_millis() as u64), ..CoreTuning::default() };
    let ground = FaultyGround::plain().tuned(tuning);
    let rehearsal = Rehearsal::open_on(Plan::with_nodes(3), Arc::new(ground)).await;
    rehearsal.agreed(rehearsal.ids()).await;
    let paused = follower(&rehearsal).await;
    let awake: Vec<u32> = rehearsal.ids().filter(|id| *id != paused).collect();
    let organisation = format!("org-{paused}");

    pause(&rehearsal, paused);
    let since = Instant::now();
    let record = rehearsal.folder().join("record");
    std::fs::write(&record, rehearsal.world.identification(1, Voter { home: 1, number: 0 }).to_bytes()).unwrap();
    let id = rehearsal.world.trust.election_id().to_string();
    let url = format!("http://{}", rehearsal.public(awake[0]));
    let node = format!("{}={}", awake[0], rehearsal.public(awake[0]));
    let arguments = ["record", "submit", record.to_str().unwrap(), &url, "--genesis", &id, "--node", &node];
    let mut submitting = Program::new(tamga()).args(arguments).spawn();
    let said = async |read: fn(&Process) -> String, what: &str| {
        until(what, async || if read(&submitting).contains(what) { Ok(()) } else { Err(read(&submitting)) }).await;
    };
    // The command prints the verdict at once, and then whose signature it is waiting for.
    said(Process::out, "accepted").await;
    said(Process::err, &format!("waiting for the signature of: {organisation}")).await;
    assert!(!submitting.out().contains("published"));
    for node in &awake {
        let missing = rehearsal.status(*node).await.unwrap()["missing_cosigners"].clone();
        assert_eq!((missing[0]["organisation"].as_str(), &missing[1]), (Some(organisation.as_str()), &Value::Null));
        let ready = admin(&rehearsal, *node, "/readyz").await.unwrap();
        assert!(ready.starts_with(&format!("ready\nno signature of {organisation} since 20")), "{ready}");
        let metrics = admin(&rehearsal, *node, "/metrics").await.unwrap();
        let gauge = format!("tamga_cosigner_missing_since_seconds{{organisation=\"{organisation}\"}} ");
        let since_s = metrics.lines().find_map(|line| line.strip_prefix(&gauge)?.parse::<f64>().ok());
        assert_eq!(since_s.map(|since_s| (since_s * 1_000.0).round() as u64), missing[0]["since_ms"].as_u64());
        assert!(metrics.contains("# HELP tamga_clock_skew_seconds "), "{metrics}");
    }
    sleep_until(since + LIMIT + Duration::from_secs(1)).await;
    let size = rehearsal.applied(awake[0]).await;
    assert!(rehearsal.checkpoint(awake[0]).await.unwrap().checkpoint().size.get() < size, "all three have to sign");

    resume(&rehearsal, paused);
    let published = rehearsal.agreed(rehearsal.ids()).await;
    assert_eq!(published.checkpoint().size.get(), size, "nothing was added");
    let submitted = submitting.wait().ended_with(0);
    assert!(submitted.out.contains(&format!("published: the checkpoint of size {size} covers it")), "{submitted:?}");
    until("nobody to be missing", async || {
        let missing = rehearsal.status(awake[0]).await?["missing_cosigners"].clone();
        if missing == Value::Array(Vec::new()) { Ok(()) } else { Err(missing.to_string()) }
    })
    .await;
}

/// Returns the log keys that a node lists for third-party clients.
async fn log_keys(rehearsal: &Rehearsal, node: u32) -> Vec<VerifierKey> {
    let election = get(rehearsal.public(node), "/api/v1/election").await.unwrap().json();
    election["log_keys"].as_array().unwrap().iter().map(|key| key.as_str().unwrap().parse().unwrap()).collect()
}

/// Returns the log keys that have not signed the checkpoint at `path`.
async fn silent(rehearsal: &Rehearsal, node: u32, path: &str, keys: &[VerifierKey]) -> Result<SignedNote, String> {
    let shown = get(rehearsal.public(node), path).await.map_err(|error| error.to_string())?;
    let note = SignedNote::from_bytes(&shown.body).map_err(|error| format!("{error}: {shown:?}"))?;
    let signed = |key: &VerifierKey| note.signatures().iter().any(|line| key.verify(note.text(), line).is_ok());
    match keys.iter().find(|key| !signed(key)) {
        Some(key) => Err(format!("node {node}, {path}: not signed with {key}")),
        None => Ok(note),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Go"]
async fn any_single_log_key_verifies_the_checkpoint_of_any_node() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    for number in 0..5 {
        rehearsal.admit(1, Voter { home: 1, number }).await;
    }
    let size = rehearsal.agreed(rehearsal.ids()).await.checkpoint().size;
    let keys = log_keys(&rehearsal, 1).await;
    let registered: Vec<VerifierKey> =
        rehearsal.world.trust.policy().logs().iter().map(|log| log.key.clone()).collect();
    assert_eq!((keys.len(), keys.iter().all(|key| registered.contains(key))), (3, true));
    for node in rehearsal.ids() {
        assert_eq!(log_keys(&rehearsal, node).await, keys);
        for path in ["/checkpoint", &format!("/checkpoints/{size}")] {
            until("all keys of the log", async || silent(&rehearsal, node, path, &keys).await).await;
        }
        let page = get(rehearsal.public(node), "/ru/how").await.unwrap();
        assert!(keys.iter().all(|key| page.text().contains(&key.to_string())));
    }
    // Write a policy for third-party tools, and run one of them.
    let policy = rehearsal.folder().join("policy");
    let note = rehearsal.folder().join("checkpoint");
    let url = rehearsal.url(2);
    let id = rehearsal.world.trust.election_id().to_string();
    let arguments = ["checkpoint", &url, "--genesis", &id, "--policy", policy.to_str().unwrap()];
    run(tamga(), &arguments).await.ended_with(0);
    let text = std::fs::read_to_string(&policy).unwrap();
    assert!(keys.iter().all(|key| text.contains(&format!("log {key}\n"))), "{text}");
    std::fs::write(&note, get(rehearsal.public(2), "/checkpoint").await.unwrap().body).unwrap();
    let program = tools::go_checker(rehearsal.folder());
    let vkeys: Vec<String> = keys.iter().map(ToString::to_string).collect();
    let ran = Program::new(program).arg("checkpoint").args([&note, &policy]).args(vkeys).run().await.ended_with(0);
    assert!(ran.text().contains("4 comparisons, 0 wrong"), "{ran:?}");
}
