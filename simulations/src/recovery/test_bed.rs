//! A test bed for measurements: a cluster of real nodes with an election whose polls are open.

use super::RecoveryError;
use crate::blueprint::Blueprint;
use crate::cluster::probe::get;
use crate::cluster::{Cluster, FoundedElection, Ground, Loopback, NodeProcess, found_election, node_binary};
use crate::console::Console;
use crate::day::Day;
use crate::error::RunResult;
use crate::keys::AuthorKeys;
use crate::nodes::Nodes;
use crate::population::{Population, Visit, Voter};
use crate::scale::Size;
use crate::schedule::Schedule;
use crate::world::World;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tokio::time::{Instant, sleep, timeout};

/// The default number of organisations. Each runs one node.
pub(super) const NODES: u32 = 3;
const SEED: u64 = 2025;
/// How often to poll while waiting for a condition to become true.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(5);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// The rate used to compute the election day's schedule, in identifications per second. The value is arbitrary, because
/// the measurements ignore the schedule.
const RATE: f64 = 1_000.0;
const INTERVAL: Duration = Duration::from_secs(1);

/// The settings of a benchmark's cluster and its election.
#[derive(Debug)]
pub(crate) struct TestBedSettings {
    pub(crate) ground: Arc<dyn Ground>,
    /// The number of organisations. Each runs one node.
    pub(crate) nodes: u32,
    /// The seed from which the voters are generated.
    pub(crate) seed: u64,
    /// The minimum length of each of the simulated day's eight intervals. This determines how long the polls stay open.
    pub(crate) interval: Duration,
}

impl Default for TestBedSettings {
    fn default() -> Self {
        Self { ground: Arc::new(Loopback), nodes: NODES, seed: SEED, interval: INTERVAL }
    }
}

/// A running cluster with an election whose polls are open.
#[derive(Debug)]
pub(crate) struct TestBed {
    pub(crate) folder: PathBuf,
    pub(crate) founded: FoundedElection,
    pub(crate) cluster: Cluster,
    pub(crate) day: Day,
}

impl TestBed {
    /// Founds an election of this size under the newest rules, starts its nodes and opens its polls.
    pub(super) async fn open(folder: &Path, size: Size) -> RunResult<Self> {
        Self::open_with(folder, size, TestBedSettings::default()).await
    }

    /// Like [`open`](Self::open), but with the given settings.
    pub(crate) async fn open_with(folder: &Path, size: Size, settings: TestBedSettings) -> RunResult<Self> {
        let TestBedSettings { ground, nodes, seed, interval } = settings;
        let binary = tokio::task::block_in_place(node_binary)?;
        let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let interval_ms = u64::try_from(interval.as_millis()).unwrap_or(u64::MAX);
        let schedule = Schedule::new(&size, clock.now_ms(), RATE, interval_ms);
        let blueprint = Blueprint::parliament(&size, &schedule)?;
        let founded = found_election(blueprint, nodes, folder, &entropy)?;
        let population = Population::with_definition(seed, size, &founded.definition);
        let cluster = Cluster::start_on(ground, &founded, folder, &binary).await?;
        let world =
            World::new(&founded, population, schedule, AuthorKeys::new(&*entropy), clock, Arc::clone(&entropy))?;
        let stations = founded.definition.stations().len() as u32;
        let nodes = Nodes::new(&Arc::new(founded.trust.clone()), &cluster.endpoints(), &entropy, stations)?;
        let day = Day::new(world, nodes, None);
        let addresses: Vec<_> = cluster.nodes.iter().map(NodeProcess::public_address).collect();
        day.prepare(&founded.parts, folder, &addresses, &Console::default()).await?;
        Ok(Self { folder: folder.to_owned(), founded, cluster, day })
    }

    /// Fetches a node's status from its admin listener.
    pub(crate) async fn status(&self, node: u32) -> Result<Status, String> {
        let process = self.cluster.nodes.get(node as usize - 1).ok_or("no such node")?;
        let asked = timeout(ANSWER_WITHIN, get(process.admin_address(), "/status")).await;
        let answer = asked.map_err(|_| "no answer in time".to_owned())?.map_err(|error| error.to_string())?;
        let body = answer.split_once("\r\n\r\n").map(|(_, body)| body).ok_or("no answer")?;
        serde_json::from_str(body).map_err(|error| format!("{error}: {body}"))
    }

    /// Waits until the status of each of `nodes` satisfies `good`.
    pub(crate) async fn wait_for_status(
        &self,
        nodes: &[u32],
        what: &'static str,
        within: Duration,
        good: impl Fn(&Status) -> bool,
    ) -> RunResult {
        let began = Instant::now();
        for node in nodes {
            loop {
                let last = match self.status(*node).await {
                    Ok(status) if good(&status) => break,
                    Ok(status) => format!("{status:?}"),
                    Err(error) => error,
                };
                if began.elapsed() > within {
                    return Err(RecoveryError::Late { what, seconds: within.as_secs(), last }.into());
                }
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    /// Returns the process of node `id`.
    pub(super) fn node_mut(&mut self, id: u32) -> RunResult<&mut NodeProcess> {
        self.cluster.nodes.iter_mut().find(|node| node.id == id).ok_or_else(|| format!("there is no node {id}").into())
    }

    /// Returns a simulated event in which the voter arrives at their home station.
    pub(crate) fn visit(&self, voter: u64) -> Visit {
        let voter = Voter(voter);
        Visit { voter, station: self.day.world.population.home_station(voter), remote: false }
    }
}

/// The fields of a node's status that the measurements use.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct Status {
    pub(crate) role: String,
    pub(crate) leader: Option<u32>,
    pub(super) applied_size: u64,
    pub(super) published_size: u64,
    pub(crate) catching_up: bool,
    pub(super) log_purged: u64,
}

/// Sorts `times` and returns the median, or 0 if it is empty.
pub(super) fn median(times: &mut [f64]) -> f64 {
    times.sort_by(f64::total_cmp);
    times.get(times.len() / 2).copied().unwrap_or(0.0)
}
