//! Kills the leader while identifications are in flight, and starts it again before the polls close.

use crate::cluster::Cluster;
use crate::day::Day;
use crate::error::RunResult;
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The time limit for electing a leader, and for a restarted node to catch up.
const RECOVERED_WITHIN: Duration = Duration::from_secs(120);

/// The course of the failover after the leader was killed.
#[derive(Serialize)]
pub(super) struct Failover {
    pub(super) killed: u32,
    pub(super) successor: u32,
    pub(super) takeover_seconds: f64,
    /// The identifications that had been acknowledged when the leader was killed.
    pub(super) identified_before: u64,
    /// The identifications that were acknowledged while it was dead.
    pub(super) identified_without: u64,
}

#[derive(Deserialize)]
struct NodeListing {
    leader: Option<u32>,
}

/// Kills the leader after a third of the voters, and starts it again after nine tenths. Returns once it is ready.
pub(super) async fn kill_and_restart_leader(day: &Day, cluster: &mut Cluster) -> RunResult<Failover> {
    let voters = day.world.population.size().voting;
    wait_for_voters(day, voters / 3).await;
    let killed = find_leader(day, None).await?;
    let node = cluster.nodes.iter_mut().find(|node| node.id == killed).ok_or("the leader is an unknown node")?;
    // The devices and the holders must find the node at its old address.
    let address = node.public_address();
    node.configure(|config| config.listen.public = address)?;
    let identified_before = day.measures.admitted.get();
    node.kill().await;
    let killed_at = Instant::now();
    let successor = find_leader(day, Some(killed)).await?;
    let takeover_seconds = killed_at.elapsed().as_secs_f64();

    wait_for_voters(day, voters * 9 / 10).await;
    let identified_without = day.measures.admitted.get() - identified_before;
    node.restart()?;
    let restarted_at = Instant::now();
    while let Err(reason) = node.ready().await {
        node.check_alive()?;
        if restarted_at.elapsed() > RECOVERED_WITHIN {
            return Err(format!("node {killed} is not ready after its restart: {reason}").into());
        }
        sleep(10 * POLL_INTERVAL).await;
    }
    Ok(Failover { killed, successor, takeover_seconds, identified_before, identified_without })
}

async fn wait_for_voters(day: &Day, count: u64) {
    while day.measures.admitted.get() < count {
        sleep(POLL_INTERVAL).await;
    }
}

/// Asks the nodes until one names a leader other than `dead`.
async fn find_leader(day: &Day, dead: Option<u32>) -> RunResult<u32> {
    let client = day.nodes.new_client(0)?;
    let search = async {
        loop {
            let body = client.document("/api/v1/nodes").await.unwrap_or_default();
            let leader = serde_json::from_slice::<NodeListing>(&body).ok().and_then(|listing| listing.leader);
            match leader {
                Some(leader) if Some(leader) != dead => return leader,
                _ => sleep(2 * POLL_INTERVAL).await,
            }
        }
    };
    Ok(timeout(RECOVERED_WITHIN, search).await.map_err(|_| "the nodes have elected no leader")?)
}
