//! Measures failover: the time from killing the leader (SIGKILL) or silencing it (SIGSTOP) until the remaining nodes
//! give the first verdict on a record submitted afterwards.
//!
//! A record is submitted every few ms, to each node in turn, so that no client back-off enters the figure. The killed
//! node is restarted and must catch up before the next kill.

use super::RecoveryError;
use super::bulk::wait_for_node;
use super::report::Failover;
use super::test_bed::TestBed;
use crate::cluster::NodeProcess;
use crate::error::RunResult;
use crate::scale::Size;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, SubmitOutcome, TcpDial, Transport};
use tamga_ledger::submission::Submission;
use tamga_platform::entropy::OsEntropy;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, timeout};

/// The scale of the election. It is small, because failover time does not depend on it.
const SCALE: f64 = 0.002;
/// The interval between submissions during the failover measurement.
const EVERY: Duration = Duration::from_millis(5);
/// The timeout for each wait in the failover measurement. It is far longer than any leader election takes.
const WITHIN: Duration = Duration::from_secs(60);

/// Kills the leader `kills` times, and measures each failover. If `silent` is set, the leader is suspended instead of
/// killed.
pub(crate) async fn measure(folder: &Path, kills: u32, silent: bool) -> RunResult<Failover> {
    let mut test_bed = TestBed::open(folder, Size::at(SCALE)?).await?;
    let mut times_ms = Vec::new();
    let mut next = 0;
    for _ in 0..kills {
        times_ms.push(measure_once(&mut test_bed, &mut next, silent).await?.as_secs_f64() * 1_000.0);
    }
    test_bed.cluster.stop().await;
    Ok(Failover::from_times(times_ms))
}

async fn measure_once(test_bed: &mut TestBed, next: &mut u64, silent: bool) -> RunResult<Duration> {
    let ids: Vec<u32> = test_bed.cluster.nodes.iter().map(|node| node.id).collect();
    test_bed
        .wait_for_status(&ids, "one leader", WITHIN, |status| status.leader.is_some() && !status.catching_up)
        .await?;
    let leads = async |node: u32| test_bed.status(node).await.is_ok_and(|status| status.role == "leader");
    let mut leader = None;
    for id in &ids {
        if leads(*id).await {
            leader = Some(*id);
        }
    }
    let leader = leader.ok_or("no node is the leader")?;
    let others: Vec<u32> = ids.iter().copied().filter(|id| *id != leader).collect();
    let clients = clients(test_bed, &others)?;
    // Sign the records in advance, so that signing is not timed.
    let records = records(test_bed, next, WITHIN.as_millis() as u64 / EVERY.as_millis() as u64 / 10).await?;
    let node = test_bed.node_mut(leader)?;
    // Start timing before the signal, so that the figure includes the kernel's work.
    let killed = Instant::now();
    if silent {
        node.pause();
    } else {
        node.kill().await;
    }
    let took = first_verdict(clients, records, killed).await?;
    let node = test_bed.node_mut(leader)?;
    node.kill().await;
    node.restart()?;
    wait_for_node(node, WITHIN).await?;
    Ok(took)
}

pub(crate) fn clients(test_bed: &TestBed, nodes: &[u32]) -> RunResult<Vec<DeviceClient>> {
    let options = DeviceOptions { deadline: WITHIN, wait: Duration::from_secs(20), ..DeviceOptions::default() };
    let trust = Arc::new(test_bed.founded.trust.clone());
    let at = |id: &&NodeProcess| nodes.contains(&id.id);
    let client = |node: &NodeProcess| {
        let address = node.public_address().to_string();
        let endpoint = NodeEndpoint { node: node.id, address, transport: Transport::Tls };
        Ok(DeviceClient::new(Arc::clone(&trust), &[endpoint], options, Arc::new(TcpDial), Arc::new(OsEntropy))?)
    };
    test_bed.cluster.nodes.iter().filter(at).map(client).collect()
}

/// Builds identifications of voters at their home stations. After the last voter it wraps around to the first. The
/// ledger rejects the repeated identifications, which is harmless because a rejection also counts as a verdict.
async fn records(test_bed: &TestBed, next: &mut u64, count: u64) -> RunResult<Vec<Submission>> {
    let mut records = Vec::new();
    let world = &test_bed.day.world;
    for _ in 0..count {
        let visit = test_bed.visit(*next % world.population.size().roll);
        *next += 1;
        let Some(desk) = world.desk(visit.station) else { continue };
        records.push(world.identification(desk, &mut *desk.device.lock().await, &visit)?);
    }
    Ok(records)
}

async fn first_verdict(clients: Vec<DeviceClient>, records: Vec<Submission>, killed: Instant) -> RunResult<Duration> {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let mut asking = JoinSet::new();
    let mut due = interval(EVERY);
    // Cycling resubmits lost records. A record has one verdict, however often it is submitted.
    let turns = clients.into_iter().cycle().zip(records.into_iter().cycle());
    let sending = async {
        for (client, record) in turns {
            due.tick().await;
            let sender = sender.clone();
            asking.spawn(async move {
                let answer = client.submit(&record).await;
                if let Ok(SubmitOutcome::Promised { promise, .. }) = answer.map(|answered| answered.outcome)
                    && promise.judged.is_some()
                {
                    // The receiver is dropped after the first verdict.
                    let _ = sender.send(Instant::now());
                }
            });
        }
        std::future::pending::<()>().await;
    };
    let first = async { receiver.recv().await };
    let waited = timeout(WITHIN, async {
        tokio::select! {
            first = first => first,
            () = sending => None,
        }
    });
    let late = || RecoveryError::Late { what: "a verdict", seconds: WITHIN.as_secs(), last: "none".to_owned() };
    let at = waited.await.map_err(|_| late())?.ok_or_else(late)?;
    Ok(at - killed)
}
