//! A write, sync, rename or open fails in a running or starting node. The node exits with an error code and a reason,
//! and retries nothing. After its next start, no acknowledged record is missing.

use crate::prelude::*;
use tamga_tests::faults::needs::strace;
use tamga_tests::faults::syscalls::{Failure, Tracer, injected, injected_calls};
use tamga_tests::rehearsal::shows_panic;

/// The number of verdicts between two faults.
const SOME: usize = 40;
/// A node's exit code when its storage fails.
const FAILED: i32 = 1;
/// A node's exit code when it cannot read its configuration or keys.
const MISUSED: i32 = 2;
/// The exit code of a program whose shared libraries cannot be opened.
const NOT_LOADED: i32 = 127;
/// The files whose failed sync a node may survive: the caches, and the file on which it probes the disk.
const DISPENSABLE: [&str; 5] = ["/data/index/", "/data/lists", "/data/moments/", "/data/state/", "/data/LOCK"];

/// Describes a failure of a thread's n-th call, which happens either once or from then on.
const fn at(call: &'static str, error: &'static str, from: u32, lasting: bool) -> Failure<'static> {
    Failure { call, error, from, lasting }
}

/// Injects the failure into a running node, which must exit and name the call and the file.
async fn strikes(rehearsal: &mut Rehearsal, crowd: &Crowd, victim: u32, failure: Failure<'_>) {
    let trace = rehearsal.folder().join(format!("{}-{}-{victim}.strace", failure.call, failure.error));
    let said_before = rehearsal.log(victim).len();
    let tracer = Tracer::attach(rehearsal.node(victim).pid().unwrap(), failure, &trace).await.unwrap();
    let status = rehearsal.node_mut(victim).ended_within(GENEROUS).await;
    tracer.detach().await;
    let status = status.unwrap_or_else(|| panic!("{failure:?}: the node goes on; injected: {}", injected(&trace)));
    let said = rehearsal.log(victim).split_off(said_before);
    assert_eq!(status.code(), Some(FAILED), "{failure:?}: {status}: {said}");
    assert!(injected(&trace), "{failure:?}: it ended for another reason: {said}");
    // The log tells the operator that the node had to stop, and gives the system's error.
    let words = if failure.error == "EIO" { "os error 5" } else { "os error 28" };
    assert!(said.contains("had to stop") && said.contains(words), "{failure:?}: {said}");
    crowd.more_elsewhere(&[victim], SOME).await;
    rehearsal.restart(victim).await;
    crowd.more(SOME).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs strace"]
async fn a_failed_write_or_sync_stops_the_node_and_nothing_acknowledged_is_missing() {
    strace().unwrap();
    let ground = FaultyGround::plain();
    let mut rehearsal = Rehearsal::open_on(Plan { voters: 300, ..Plan::with_nodes(3) }, Arc::new(ground)).await;
    let crowd = Crowd::start(&rehearsal, 1);
    crowd.more(SOME).await;
    let failures = [
        at("fdatasync", "EIO", 3, false),
        at("pwrite64", "EIO", 2, false),
        at("pwrite64", "ENOSPC", 5, true),
        at("fdatasync", "ENOSPC", 1, true),
    ];
    for (turn, failure) in failures.into_iter().enumerate() {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        // The leader and a follower take turns.
        let victim = if turn % 2 == 0 { leader } else { leader % 3 + 1 };
        strikes(&mut rehearsal, &crowd, victim, failure).await;
    }
    check_crowd(&rehearsal, crowd).await;
}

/// Each call that a node makes during startup fails once, in a separate start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs strace"]
async fn failed_start_is_reported_and_the_next_start_loses_nothing() {
    strace().unwrap();
    let ground = Arc::new(FaultyGround::plain().tuned(CoreTuning::default()));
    let mut rehearsal = Rehearsal::open_on(Plan::with_nodes(3), ground.clone()).await;
    let crowd = Crowd::start(&rehearsal, 2);
    crowd.more(SOME).await;
    let victim = rehearsal.leader(rehearsal.ids()).await % 3 + 1;
    for (call, error) in
        [("rename", "EIO"), ("fdatasync", "EIO"), ("fsync", "EIO"), ("pwrite64", "ENOSPC"), ("openat", "EIO")]
    {
        for from in [1, 2, 7, 19] {
            let failures = start_with(&mut rehearsal, &ground, victim, at(call, error, from, false), &[]).await;
            // Calls are counted per thread, so later ones may or may not be reached.
            let is_certain = from <= if call == "rename" { 1 } else { 2 };
            assert!(failures > 0 || !is_certain, "the node started without call {from} of {call}");
        }
    }
    // The start fails while the index is open, and closing the index fails too.
    let files = ["outbox", "index/db"].map(|name| rehearsal.data(victim).join(name));
    assert!(start_with(&mut rehearsal, &ground, victim, at("fsync", "EIO", 1, true), &files).await >= 2);
    ground.trace(victim, &[]);
    rehearsal.node_mut(victim).kill().await;
    rehearsal.restart(victim).await;
    check_crowd(&rehearsal, crowd).await;
}

/// Restarts a node under a failure, checks how it ends, and returns the number of calls that failed. If there are
/// `files`, only calls on them fail.
async fn start_with(
    rehearsal: &mut Rehearsal,
    ground: &FaultyGround,
    node: u32,
    failure: Failure<'_>,
    files: &[PathBuf],
) -> usize {
    let trace = rehearsal.folder().join(format!("{}-{}-{}.strace", failure.call, failure.from, failure.lasting));
    let mut command = failure.command(&trace);
    command.extend(files.iter().map(|file| format!("--trace-path={}", file.display())));
    ground.trace(node, &command);
    rehearsal.node_mut(node).kill().await;
    let said_before = rehearsal.log(node).len();
    rehearsal.node_mut(node).restart().unwrap();
    let mut ended = ends_or_serves(rehearsal, node).await;
    // Read only once: a running node keeps making calls, so the failure may still be to come.
    let calls = injected_calls(&trace);
    let is_fatal = |call: &String| !DISPENSABLE.iter().any(|path| call.contains(path));
    if ended.is_none() && failure.call == "fdatasync" && calls.iter().any(is_fatal) {
        let status = rehearsal.node_mut(node).ended_within(GENEROUS).await;
        ended = Some(status.unwrap_or_else(|| panic!("the node survived {calls:#?}")).code().unwrap_or(-1));
    }
    let said = rehearsal.log(node).split_off(said_before);
    assert!(!shows_panic(&said), "{calls:#?}: {said}");
    if let Some(code) = ended {
        assert!(!calls.is_empty(), "{failure:?}: the node ended for another reason: {said}");
        let reason = if code == NOT_LOADED { "error while loading" } else { "tamga-node: " };
        assert!([FAILED, MISUSED, NOT_LOADED].contains(&code) && said.contains(reason), "{calls:#?}: {code}: {said}");
    }
    calls.len()
}

/// Returns the exit code of a node that exits, or `None` once it is ready.
async fn ends_or_serves(rehearsal: &mut Rehearsal, node: u32) -> Option<i32> {
    let process = rehearsal.node_mut(node);
    until("an end or a service", async || {
        if let Some(status) = process.ended_within(Duration::from_millis(1)).await {
            return Ok(Some(status.code().unwrap_or(-1)));
        }
        process.ready().await.map(|()| None)
    })
    .await
}
