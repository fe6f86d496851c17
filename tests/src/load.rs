//! Generates load. Each station identifies one voter after another through any node until it is stopped, and keeps
//! every promise.
//!
//! Once all of a station's voters have voted, they come again. They are then refused, which counts as an answer too.

use crate::rehearsal::Rehearsal;
use crate::wait::until;
use crate::world::{STATIONS, Voter, World};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tamga_device::{DeviceClient, SubmitOutcome};
use tamga_ledger::promise::Promise;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long a station waits for any node to answer before it treats the record as unacknowledged and moves on.
const PATIENCE: Duration = Duration::from_secs(30);

/// A record for which its author holds a promise.
#[derive(Debug, Clone)]
pub struct AcknowledgedRecord {
    /// The promise, whose signature has been verified.
    pub promise: Promise,
    /// The node that answered.
    pub node: u32,
}

type Kept = Arc<Mutex<Vec<AcknowledgedRecord>>>;

/// A background workload in which every station keeps identifying voters.
#[derive(Debug)]
pub struct Load {
    kept: Kept,
    stop: Arc<AtomicBool>,
    stations: JoinSet<()>,
}

impl Load {
    /// Starts identifying voters at all stations in the background, spreading the requests across the nodes.
    #[must_use]
    pub fn begin(rehearsal: &Rehearsal) -> Self {
        let kept = Kept::default();
        let stop = Arc::new(AtomicBool::new(false));
        let mut stations = JoinSet::new();
        for (station, _) in STATIONS {
            let client = rehearsal.client(station % rehearsal.world.plan.nodes + 1);
            let world = Arc::clone(&rehearsal.world);
            let kept = Arc::clone(&kept);
            let stop = Arc::clone(&stop);
            stations.spawn(async move { identify_all(&world, station, &client, &kept, &stop).await });
        }
        Self { kept, stop, stations }
    }

    /// Returns the number of acknowledged records.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner).len()
    }

    /// Waits until `count` more records have been acknowledged.
    pub async fn more(&self, count: usize) {
        let due = self.acknowledged() + count;
        until("acknowledged records", async || {
            let found = self.acknowledged();
            if found >= due { Ok(()) } else { Err(format!("{found} of {due}")) }
        })
        .await;
    }

    /// Lets each station finish its current voter, and returns the acknowledged records.
    pub async fn end(mut self) -> Vec<AcknowledgedRecord> {
        self.stop.store(true, Ordering::Relaxed);
        while let Some(ended) = self.stations.join_next().await {
            ended.unwrap();
        }
        std::mem::take(&mut *self.kept.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Aborts the workload without waiting for answers, and returns the acknowledged records. Use this when all nodes
    /// are down.
    pub async fn cut(mut self) -> Vec<AcknowledgedRecord> {
        self.stations.shutdown().await;
        std::mem::take(&mut *self.kept.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Returns the voters who visit a station. Normally these are the voters on its own roll. The station that has no roll
/// gets station 1's voters in reverse order.
fn visitors(world: &World, station: u32) -> Vec<Voter> {
    match world.list_total(station) {
        0 => world.voters_of(1).collect::<Vec<_>>().into_iter().rev().collect(),
        _ => world.voters_of(station).collect(),
    }
}

async fn identify_all(world: &World, station: u32, client: &DeviceClient, kept: &Kept, stop: &AtomicBool) {
    for voter in visitors(world, station).into_iter().cycle() {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        let record = world.identification(station, voter);
        let Ok(answer) = timeout(PATIENCE, client.submit(&record)).await else { continue };
        let Ok(answered) = answer else { continue };
        match answered.outcome {
            SubmitOutcome::Promised { promise, .. } => {
                let one = AcknowledgedRecord { promise, node: answered.node };
                kept.lock().unwrap_or_else(PoisonError::into_inner).push(one);
            }
            SubmitOutcome::Refused { refusal, .. } => {
                panic!("refused at admission: {}: {}", refusal.code, refusal.text)
            }
        }
    }
}
