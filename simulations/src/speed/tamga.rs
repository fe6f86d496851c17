//! The Tamga side of the benchmark. Each write identifies a new voter and carries two signatures. It counts once its
//! verdict is signed: by then a majority has it on disk and the answering node has judged it.

use super::load::Writes;
use crate::cluster::Ground;
use crate::population::Visit;
use crate::recovery::{RecoveryError, Setting, Stage, clients, ready};
use crate::scale::{ROLL_2025, Size};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_client::device::{DeviceClient, Outcome};
use tamga_ledger::submission::Submission;

/// The smallest election scale that the benchmark uses.
const SCALE_MIN: f64 = 0.002;
/// The length of each of the day's eight intervals, which keeps the polls open for longer than any measurement.
const INTERVAL: Duration = Duration::from_secs(1_800);
const WITHIN: Duration = Duration::from_secs(60);

/// The benchmark's election while its nodes are stopped.
#[derive(Debug)]
pub(super) struct Stopped {
    stage: Stage,
    coming: Coming,
}

/// The voters who have not voted yet, in reverse order. Consecutive voters use different stations, because one device's
/// sequence numbers may only arrive slightly out of order.
type Coming = Vec<Visit>;

impl Stopped {
    /// Founds an election with enough voters for all the records that will be written.
    pub(super) async fn found(
        ground: Arc<dyn Ground>,
        nodes: u32,
        folder: &Path,
        voters: u64,
    ) -> Result<Self, RecoveryError> {
        let scale = (voters as f64 * 1.01 / ROLL_2025 as f64).max(SCALE_MIN);
        let folder = folder.join("tamga");
        std::fs::create_dir(&folder).map_err(crate::recovery::io_error(format!("create {}", folder.display())))?;
        let setting = Setting { ground, nodes, interval: INTERVAL, ..Setting::default() };
        let stage = Stage::open_with(&folder, Size::at(scale)?, setting).await?;
        let population = &stage.day.world.population;
        let station = |station| population.roll(station).enumerate().map(move |(place, voter)| (place, station, voter));
        let mut coming: Vec<(usize, u32, u64)> = (1..=population.size().ordinary).flat_map(station).collect();
        coming.sort_unstable_by(|one, other| other.cmp(one));
        let coming = coming.into_iter().map(|(_, _, voter)| stage.visit(voter)).collect();
        let running = Nodes { stage, coming, records: Arc::default(), clients: Vec::new() };
        Ok(running.stop().await)
    }

    /// Starts the nodes, and waits until they are ready and have a leader.
    pub(super) async fn start(self) -> Result<Nodes, RecoveryError> {
        let Self { mut stage, coming } = self;
        let ids: Vec<u32> = stage.cluster.nodes.iter().map(|node| node.id).collect();
        for node in &mut stage.cluster.nodes {
            node.restart()?;
        }
        ready(&mut stage, &ids).await?;
        stage.all(&ids, "one leader", WITHIN, |status| status.leader.is_some() && !status.catching_up).await?;
        Nodes::over(stage, coming)
    }
}

/// The benchmark's election while its nodes are running.
#[derive(Debug)]
pub(crate) struct Nodes {
    stage: Stage,
    coming: Coming,
    records: Arc<Vec<Submission>>,
    clients: Vec<DeviceClient>,
}

impl Nodes {
    /// Wraps a cluster that is already running. `coming` lists the voters who have not voted yet, in reverse order.
    pub(crate) fn over(stage: Stage, coming: Vec<Visit>) -> Result<Self, RecoveryError> {
        let each = stage.cluster.nodes.iter().map(|node| clients(&stage, &[node.id]));
        let clients = each.collect::<Result<Vec<_>, _>>()?.concat();
        Ok(Self { stage, coming, records: Arc::default(), clients })
    }

    pub(crate) fn into_stage(self) -> Stage {
        self.stage
    }

    /// Signs the records for the next load in advance, so that signing is not timed.
    pub(crate) async fn prepare(&mut self, writes: u64) -> Result<(), RecoveryError> {
        let mut signed = Vec::new();
        let world = &self.stage.day.world;
        while (signed.len() as u64) < writes {
            let visit = self.coming.pop().ok_or_else(|| RecoveryError::Wrong("all voters have come".to_owned()))?;
            let Some(desk) = world.desk(visit.station) else { continue };
            signed.push(world.identification(desk, &mut *desk.device.lock().await, &visit)?);
        }
        self.records = Arc::new(signed);
        Ok(())
    }

    /// Shuts down one follower cleanly.
    pub(super) async fn stop_a_follower(&mut self) -> Result<(), RecoveryError> {
        let ids: Vec<u32> = self.stage.cluster.nodes.iter().map(|node| node.id).collect();
        for id in ids {
            let status = self.stage.status(id).await.map_err(RecoveryError::Wrong)?;
            if status.role != "leader" {
                let node = self.stage.cluster.nodes.iter_mut().find(|node| node.id == id);
                // The exit status does not matter, because the node no longer answers either way.
                let _ = node.ok_or_else(|| RecoveryError::Wrong("no such node".to_owned()))?.end_in_order().await;
                return Ok(());
            }
        }
        Err(RecoveryError::Wrong("every node says that it leads".to_owned()))
    }

    /// Shuts down all nodes cleanly.
    pub(super) async fn stop(mut self) -> Stopped {
        for node in &self.stage.cluster.nodes {
            node.ask_to_end();
        }
        for node in &mut self.stage.cluster.nodes {
            node.end().await;
        }
        Stopped { stage: self.stage, coming: self.coming }
    }
}

impl Writes for Nodes {
    type Client = (DeviceClient, Arc<Vec<Submission>>);

    fn client(&self, number: usize) -> Self::Client {
        (self.clients[number % self.clients.len()].clone(), Arc::clone(&self.records))
    }

    async fn write((client, records): &Self::Client, record: u64) -> Result<(), RecoveryError> {
        let record = usize::try_from(record).ok().and_then(|record| records.get(record));
        let record = record.ok_or_else(|| RecoveryError::Wrong("more records than were prepared".to_owned()))?;
        match client.submit_for_verdict(record).await?.outcome {
            Outcome::Promised { promise, .. }
                if promise.judged.as_ref().is_some_and(|judged| judged.verdict.is_accepted()) =>
            {
                Ok(())
            }
            other => Err(RecoveryError::Wrong(format!("a voter was not admitted: {other:?}"))),
        }
    }

    fn processes(&self) -> Vec<u32> {
        self.stage.cluster.nodes.iter().filter_map(|node| node.pid()).collect()
    }

    fn folder(&self) -> &Path {
        &self.stage.folder
    }
}
