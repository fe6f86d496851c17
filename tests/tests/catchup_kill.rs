//! A node that has been away for too long is killed repeatedly while it fetches entries from its peers. It resumes
//! where it stopped each time, and ends up with the same ledger.

use crate::prelude::*;
use std::io;
use tamga_simulations::cluster::{ClusterError, Ground};
use tamga_tests::aftermath::nothing_is_lost;

const VICTIM: u32 = 4;
/// The number of entries that the node lacks, which is more than three parts of 2,048. A whole part must remain after
/// the second, or the node may finish before the test can kill it.
const LACKING: usize = 6_400;
/// The number of concurrent loads. Each has five stations.
const LOADS: usize = 4;
/// The minimum number of kills during catch-up: before the first part, after the first, and after the second.
const DEATHS_MIN: usize = 3;

/// Purges the Raft log as early as possible, so that any node that was away has to catch up from the ledger.
#[derive(Debug)]
pub(crate) struct PurgesEarly;

impl Ground for PurgesEarly {
    fn prepare(&self, _: u32, _: &Path, config: &mut Config) -> io::Result<()> {
        config.tuning.compact_entries = Some(1);
        config.tuning.log_entries_kept = Some(0);
        // Without a saved state, only the ledger shows how far a node has got.
        config.tuning.save_entries = Some(1_000_000);
        Ok(())
    }
}

/// Returns the total size of the entries in a node's ledger.
fn entry_bytes(data: &Path) -> u64 {
    let Ok(files) = std::fs::read_dir(data.join("ledger/entries")) else { return 0 };
    files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn node_killed_repeatedly_during_catch_up_converges_with_the_others() {
    let mut rehearsal = Rehearsal::open_on(Plan::with_nodes(4), Arc::new(PurgesEarly)).await;
    rehearsal.agreed(rehearsal.ids()).await;
    rehearsal.node_mut(VICTIM).kill().await;
    let had = entry_bytes(&rehearsal.data(VICTIM));

    let loads: Vec<Load> = (0..LOADS).map(|_| Load::begin(&rehearsal)).collect();
    for _ in 0..10 {
        join_all(loads.iter().map(|load| load.more(LACKING / LOADS / 10))).await;
    }
    let mut acknowledged = Vec::new();
    for load in loads {
        acknowledged.extend(load.end().await);
    }
    rehearsal.agreed([1, 2, 3]).await;
    for id in [1, 2, 3] {
        until("the log to be purged", async || {
            let status = rehearsal.status(id).await?;
            let purged = status["log_purged"].as_u64();
            let snapshot = status["snapshot_index"].as_u64();
            if purged > Some(20) && purged == snapshot { Ok(()) } else { Err(status) }
        })
        .await;
    }

    let mark = rehearsal.data(VICTIM).join("catchup");
    let data = rehearsal.data(VICTIM);
    let mut deaths = Vec::new();
    let mut reached = had;
    loop {
        rehearsal.node_mut(VICTIM).restart().unwrap();
        // The first kill comes as soon as the catch-up starts, and each later one after new progress or at the end.
        // Entries fetched before a crash are not fetched again.
        let ended = until("more entries to come", async || {
            match rehearsal.node_mut(VICTIM).check_alive() {
                // Another process took the node's port while it was down. Retry until the port is free.
                Err(ClusterError::Ended { tail, .. }) if tail.contains("in use") => {
                    rehearsal.node_mut(VICTIM).restart().unwrap();
                }
                Err(error) => panic!("{error}"),
                Ok(()) => {}
            }
            let now = entry_bytes(&data);
            match mark.exists() {
                true if now > reached || deaths.is_empty() => Ok(false),
                false if now > reached && rehearsal.node_mut(VICTIM).ready().await.is_ok() => Ok(true),
                marked => Err(format!("{now} of more than {reached} bytes, mark: {marked}")),
            }
        })
        .await;
        if ended {
            break;
        }
        rehearsal.node_mut(VICTIM).kill().await;
        let now = entry_bytes(&data);
        assert!(now >= reached, "{now} bytes of entries, and {reached} before");
        if mark.exists() {
            deaths.push(now);
        }
        reached = now;
    }
    println!("died with these bytes of entries: {deaths:?}; in the end {}", entry_bytes(&data));
    assert!(deaths.len() >= DEATHS_MIN, "it died in the middle at {deaths:?} only");
    assert!(!mark.exists());

    rehearsal.serves(VICTIM).await;
    nothing_is_lost(&rehearsal, &acknowledged).await;
}
