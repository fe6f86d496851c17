//! The Tamga side of the benchmark. Each write identifies a new voter and carries two signatures. It counts once its
//! verdict is signed: by then a majority has it on disk and the answering node has judged it. Like stations, the
//! clients accept batched promises.

use super::load::WriteTarget;
use crate::cluster::Ground;
use crate::population::Visit;
use crate::recovery::{RecoveryError, TestBed, TestBedSettings, clients, wait_until_ready};
use crate::scale::{ROLL_2025, Size};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{DeviceClient, SubmitOutcome, SubmitStream};
use tamga_ledger::submission::Submission;

/// The smallest election scale that the benchmark uses.
const SCALE_MIN: f64 = 0.01;
/// The length of each of the eight periods into which the simulated voting day is divided. The periods are long enough
/// to keep the polls open throughout any measurement.
const INTERVAL: Duration = Duration::from_secs(1_800);
/// A connection carries at most 256 calls at once, so one to each node would queue a quarter of 1,024 clients.
const CONNECTIONS_A_NODE: usize = 2;
const WITHIN: Duration = Duration::from_secs(60);

/// The benchmark's cluster in its stopped state, ready to be started again.
#[derive(Debug)]
pub(super) struct StoppedCluster {
    test_bed: TestBed,
    remaining: RemainingVoters,
}

/// The voters who have not voted yet, in reverse order of arrival. Consecutive voters use different stations, because
/// the ledger only accepts a device's records if they arrive roughly in order.
type RemainingVoters = Vec<Visit>;

impl StoppedCluster {
    /// Founds an election with all the country's stations and keys, and enough voters for the records to be written.
    pub(super) async fn found(
        ground: Arc<dyn Ground>,
        nodes: u32,
        folder: &Path,
        voters: u64,
    ) -> Result<Self, RecoveryError> {
        let scale = (voters as f64 * 1.01 / ROLL_2025 as f64).clamp(SCALE_MIN, 1.0);
        let folder = folder.join("tamga");
        std::fs::create_dir(&folder).map_err(crate::recovery::io_error(format!("create {}", folder.display())))?;
        let settings = TestBedSettings { ground, nodes, interval: INTERVAL, ..TestBedSettings::default() };
        let test_bed = TestBed::open_with(&folder, Size::at(scale)?.with_all_stations(), settings).await?;
        let population = &test_bed.day.world.population;
        let station = |station| population.roll(station).enumerate().map(move |(place, voter)| (place, station, voter));
        let mut remaining: Vec<(usize, u32, u64)> = (1..=population.size().ordinary).flat_map(station).collect();
        remaining.sort_unstable_by(|one, other| other.cmp(one));
        let remaining = remaining.into_iter().map(|(_, _, voter)| test_bed.visit(voter)).collect();
        let running =
            RunningCluster { test_bed, remaining, records: Arc::default(), clients: Vec::new(), streams: Vec::new() };
        Ok(running.stop().await)
    }

    /// Starts the nodes, and waits until they are ready and have a leader.
    pub(super) async fn start(self) -> Result<RunningCluster, RecoveryError> {
        let Self { mut test_bed, remaining } = self;
        let ids: Vec<u32> = test_bed.cluster.nodes.iter().map(|node| node.id).collect();
        for node in &mut test_bed.cluster.nodes {
            node.restart()?;
        }
        wait_until_ready(&mut test_bed, &ids).await?;
        test_bed
            .wait_for_status(&ids, "one leader", WITHIN, |status| status.leader.is_some() && !status.catching_up)
            .await?;
        RunningCluster::from_test_bed(test_bed, remaining)
    }
}

/// The benchmark's running cluster, with its clients and the records to submit.
#[derive(Debug)]
pub(crate) struct RunningCluster {
    test_bed: TestBed,
    remaining: RemainingVoters,
    records: Arc<Vec<Submission>>,
    clients: Vec<DeviceClient>,
    /// One stream to each node. While this is empty, each write is a call of its own.
    streams: Vec<SubmitStream>,
}

/// The interface through which a client writes.
#[derive(Debug, Clone)]
pub(crate) enum Interface {
    Calls(DeviceClient),
    Stream(SubmitStream),
}

impl RunningCluster {
    /// Wraps a cluster that is already running. `remaining` lists the voters who have not voted yet, in reverse order.
    pub(crate) fn from_test_bed(test_bed: TestBed, remaining: Vec<Visit>) -> Result<Self, RecoveryError> {
        let ids: Vec<u32> = test_bed.cluster.nodes.iter().map(|node| node.id).collect();
        let each = (0..CONNECTIONS_A_NODE).map(|_| clients(&test_bed, &ids));
        let clients = each.collect::<Result<Vec<_>, _>>()?.concat();
        let clients = clients.into_iter().map(DeviceClient::with_batched_promises).collect();
        Ok(Self { test_bed, remaining, records: Arc::default(), clients, streams: Vec::new() })
    }

    /// Makes all later writes share one stream to each node.
    pub(super) fn use_streams(&mut self) {
        let clients = self.clients.iter().take(self.test_bed.cluster.nodes.len());
        self.streams = clients.map(|client| client.stream(0)).collect();
    }

    pub(crate) fn into_test_bed(self) -> TestBed {
        self.test_bed
    }

    /// Shuts down one follower cleanly.
    pub(super) async fn stop_a_follower(&mut self) -> Result<(), RecoveryError> {
        let ids: Vec<u32> = self.test_bed.cluster.nodes.iter().map(|node| node.id).collect();
        for id in ids {
            let status = self.test_bed.status(id).await.map_err(RecoveryError::Wrong)?;
            if status.role != "leader" {
                let node = self.test_bed.cluster.nodes.iter_mut().find(|node| node.id == id);
                // The exit status does not matter, because the node no longer answers either way.
                let _ = node.ok_or_else(|| RecoveryError::Wrong("no such node".to_owned()))?.end_in_order().await;
                return Ok(());
            }
        }
        Err(RecoveryError::Wrong("every node claims to be the leader".to_owned()))
    }

    /// Shuts down all nodes cleanly.
    pub(super) async fn stop(mut self) -> StoppedCluster {
        for node in &self.test_bed.cluster.nodes {
            node.ask_to_end();
        }
        for node in &mut self.test_bed.cluster.nodes {
            node.end().await;
        }
        StoppedCluster { test_bed: self.test_bed, remaining: self.remaining }
    }
}

impl WriteTarget for RunningCluster {
    type Client = (Interface, Arc<Vec<Submission>>);

    /// Signs `writes` records before the next measurement starts, so that signing is not timed.
    async fn prepare(&mut self, writes: u64) -> Result<(), RecoveryError> {
        let mut signed = Vec::new();
        let world = &self.test_bed.day.world;
        while (signed.len() as u64) < writes {
            let visit =
                self.remaining.pop().ok_or_else(|| RecoveryError::Wrong("no unused voters are left".to_owned()))?;
            let Some(desk) = world.desk(visit.station) else { continue };
            signed.push(world.identification(desk, &mut *desk.device.lock().await, &visit)?);
        }
        self.records = Arc::new(signed);
        Ok(())
    }

    fn client(&self, number: usize) -> Self::Client {
        let interface = match self.streams.len() {
            0 => Interface::Calls(self.clients[number % self.clients.len()].clone()),
            streams => Interface::Stream(self.streams[number % streams].clone()),
        };
        (interface, Arc::clone(&self.records))
    }

    async fn write((interface, records): &Self::Client, record: u64) -> Result<(), RecoveryError> {
        let record = usize::try_from(record).ok().and_then(|record| records.get(record));
        let record = record.ok_or_else(|| RecoveryError::Wrong("more records than were prepared".to_owned()))?;
        let answer = match interface {
            Interface::Calls(client) => client.submit_for_verdict(record).await?,
            Interface::Stream(stream) => stream.submit(record).await?,
        };
        match answer.outcome {
            SubmitOutcome::Promised { promise, .. }
                if promise.judged.as_ref().is_some_and(|judged| judged.verdict.is_accepted()) =>
            {
                Ok(())
            }
            other => Err(RecoveryError::Wrong(format!("a voter was not admitted: {other:?}"))),
        }
    }

    fn processes(&self) -> Vec<u32> {
        self.test_bed.cluster.nodes.iter().filter_map(|node| node.pid()).collect()
    }

    fn folder(&self) -> &Path {
        &self.test_bed.folder
    }
}
