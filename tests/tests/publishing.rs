//! Publication resumes by itself and reports whose signature it is waiting for. All nodes give readers the same
//! log key.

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_and_a_copy_give_the_same_policy_with_one_log_key() {
    let rehearsal = Rehearsal::start(Plan::with_nodes(3)).await;
    let key = rehearsal.shared_log_key(1).await;
    let size = rehearsal.agreed(rehearsal.ids()).await.checkpoint().size;
    let served = found(rehearsal.public(1), "/policy").await.body;
    for node in rehearsal.ids() {
        assert_eq!(rehearsal.shared_log_key(node).await, key);
        let archived = found(rehearsal.public(node), &format!("/checkpoints/{size}")).await;
        let note = SignedNote::from_bytes(&archived.body).unwrap();
        assert!(note.signatures().iter().any(|line| key.verify(note.text(), line).is_ok()), "{note}");
        assert_eq!(
            found(rehearsal.public(node), "/api/v1/election").await.json()["log_keys"],
            json!([key.to_string()])
        );
    }
    let copy = rehearsal.folder().join("copy").display().to_string();
    let file = rehearsal.folder().join("policy.txt");
    rehearsal.tamga(&["download", &rehearsal.url(2), &copy]).await.ended_with(0);
    for source in [rehearsal.url(3), copy] {
        rehearsal.tamga(&["checkpoint", &source, "--policy", file.to_str().unwrap()]).await.ended_with(0);
        assert_eq!(std::fs::read(&file).unwrap(), served, "{source}");
    }
}
