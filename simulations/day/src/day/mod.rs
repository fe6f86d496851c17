//! Plays election day: submits the records of every station and commission, phase by phase, through the client
//! libraries.
//!
//! | file | phases |
//! |---|---|
//! | `setup` | definition, keys, roll, Roll seal |
//! | `voting` | zero reports, identifications that follow the turnout curve, closing |
//! | `identify` | one voter at one device, or at two devices at once |
//! | `counting` | final reports, the scanners' openings, the Voting seal |
//! | `phases` | the order of phases, with confirmations, holders and tables |
//! | `proving` | hand protocols with the proofs of their hidden cells |
//! | `scans` | images of the signed protocols |
//! | `paper_audit` | the plan, the dice roll and the audit boards' counts |
//! | `tasks` | runs tasks with bounded concurrency |

mod counting;
mod identify;
mod paper_audit;
mod phases;
mod proving;
mod scans;
mod setup;
mod tasks;
mod voting;

pub(crate) use phases::ProvenDay;

use crate::clock::SimulatedClock;
use crate::console::Console;
use crate::error::{OutOfOrder, RunResult, io_error};
use crate::measure::Measures;
use crate::nodes::Nodes;
use crate::world::{Desk, World};
use futures::TryFutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{LeafIndex, TreeHead};
use tamga_ledger::verdict::FlagCode;
use tasks::for_each;
use tokio::sync::Semaphore;
use tokio::task::block_in_place;
use tokio::time::sleep;
use tokio_util::task::TaskTracker;

/// The maximum number of stations whose members submit records at the same time.
const STATIONS_AT_ONCE: usize = 256;

/// The maximum number of devices that restart at the same time after a power cut. Each restarted device fetches two
/// hours' worth of receipts. Without a limit, the nodes would be too busy to process identifications.
const RESTARTS_AT_ONCE: usize = 16;
const CLOCK_FAILED: &str = "cannot advance the simulated clock";

/// A simulated election day and all its participants. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct Day {
    /// The simulated voters, stations and keys.
    pub world: Arc<World>,
    /// The clients through which records reach the cluster.
    pub nodes: Arc<Nodes>,
    /// The counters and latencies collected during the day.
    pub measures: Arc<Measures>,
    /// A fixed number of identifications per second, or `None` to submit them as fast as the cluster accepts them.
    pub rate: Option<f64>,
    next_office: Arc<AtomicUsize>,
    /// The highest leaf index assigned to a submitted record so far.
    last_leaf: Arc<AtomicU64>,
    /// The background tasks that fetch receipts.
    background: TaskTracker,
    /// Limits how many devices restart at the same time after a power cut.
    restarts: Arc<Semaphore>,
    /// The clock that the world and the nodes share, or `None` if they run on the real time.
    clock: Option<Arc<SimulatedClock>>,
}

impl Day {
    /// Creates a simulated election day that has not started yet.
    #[must_use]
    pub fn new(world: World, nodes: Nodes, rate: Option<f64>) -> Self {
        Self {
            world: Arc::new(world),
            nodes: Arc::new(nodes),
            measures: Arc::default(),
            rate,
            next_office: Arc::default(),
            last_leaf: Arc::default(),
            background: TaskTracker::new(),
            restarts: Arc::new(Semaphore::new(RESTARTS_AT_ONCE)),
            clock: None,
        }
    }

    /// Makes the day skip its idle hours. The world and the nodes must run on `clock`.
    pub(crate) fn with_clock(self, clock: Arc<SimulatedClock>) -> Self {
        Self { clock: Some(clock), ..self }
    }

    /// Fetches all outstanding receipts, including those for the records of the commission and the stations' members.
    async fn collect_receipts(&self) -> RunResult {
        for_each(None, 0..self.nodes.devices.count(), STATIONS_AT_ONCE, |device| {
            let day = self.clone();
            async move {
                let waiting = day.nodes.devices.deliver(device).await?;
                if waiting > 0 {
                    day.measures.problem(format!("{waiting} records of device {device} have no receipt"));
                }
                Ok(1)
            }
        })
        .await
    }

    async fn enrol_and_open(&self, console: &Console) -> RunResult {
        // A second round has its keys in the definition.
        if self.world.definition.carried_keys().is_none() {
            self.register_keys(console).await?;
        }
        self.load_roll(console).await?;
        self.seal_roll(console).await?;
        self.open_stations(console).await
    }

    /// Runs a phase in which every station does its `work`. Each task gets the station's index in the list.
    async fn run_stations<W>(
        &self,
        console: &Console,
        name: &'static str,
        at_once: usize,
        work: impl Fn(Self, usize) -> W,
    ) -> RunResult
    where
        W: Future<Output = RunResult> + Send + 'static,
    {
        let phase = console.phase(name, self.world.desks.len() as u64);
        for_each(Some(&phase), 0..self.world.desks.len(), at_once, |place| work(self.clone(), place).map_ok(|()| 1))
            .await?;
        phase.finish("");
        Ok(())
    }

    /// Submits a record from the commission, requires it to be accepted, and returns its leaf index. The commission's
    /// devices are used in rotation.
    async fn send(&self, what: &'static str, submission: &Submission) -> RunResult<LeafIndex> {
        let device = self.next_office.fetch_add(1, Ordering::Relaxed) % self.nodes.offices().max(1);
        self.send_through(device, what, submission).await
    }

    /// Submits a record signed by a station's members through the station's device, requires it to be accepted, and
    /// returns its leaf index.
    async fn send_from(&self, desk: &Desk, what: &'static str, submission: &Submission) -> RunResult<LeafIndex> {
        self.send_through(self.nodes.device_of(desk.unit), what, submission).await
    }

    async fn send_through(&self, device: usize, what: &'static str, submission: &Submission) -> RunResult<LeafIndex> {
        let judged = self.nodes.submit_expecting_acceptance(what, device, submission).await?;
        let leaf = judged.leaf;
        let is_expected = |code| {
            self.may_be_late(code) || (self.world.is_falsified() && code == FlagCode::AuditCountDiffers.number())
        };
        if !judged.verdict.flags().iter().all(|flag| is_expected(flag.code)) {
            self.measures.problem(format!("{what} at leaf {leaf} was flagged: {}", judged.verdict));
        }
        self.last_leaf.fetch_max(leaf.get(), Ordering::Relaxed);
        Ok(leaf)
    }

    /// Waits for a published checkpoint that covers everything sent so far, and returns its head for use in a stage
    /// seal.
    async fn head(&self) -> RunResult<TreeHead> {
        Ok(self.nodes.checkpoint_over(self.last_leaf()).await?.checkpoint().head())
    }

    fn last_leaf(&self) -> u64 {
        self.last_leaf.load(Ordering::Relaxed)
    }

    /// Returns the station at index `place` of the station list.
    fn desk_at(&self, place: usize) -> RunResult<&Desk> {
        Ok(self.world.desks.get(place).ok_or(OutOfOrder("a station that does not exist"))?)
    }

    /// Returns whether `flag` only says that a slow machine fell behind compressed hours on the real clock.
    fn may_be_late(&self, flag: u16) -> bool {
        self.clock.is_none() && flag == FlagCode::OutsideHours.number()
    }

    /// Skips to `at_ms` once everything sent so far is published. On the real clock, it waits instead. No record may be
    /// in flight.
    async fn advance_to(&self, at_ms: u64) -> RunResult {
        if let Some(clock) = &self.clock {
            self.nodes.checkpoint_over(self.last_leaf()).await?;
            block_in_place(|| clock.skip_to(at_ms)).map_err(io_error(CLOCK_FAILED))?;
        }
        loop {
            let now_ms = self.world.now_ms();
            if now_ms >= at_ms {
                return Ok(());
            }
            // Sleep in short steps, because the wall clock may be adjusted in the meantime.
            sleep(Duration::from_millis((at_ms - now_ms).min(1_000))).await;
        }
    }

    /// Ends the simulated time, so that the nodes have the real one from now on.
    pub(crate) async fn return_to_present(&self) -> RunResult {
        let Some(clock) = &self.clock else { return Ok(()) };
        self.nodes.checkpoint_over(self.last_leaf()).await?;
        block_in_place(|| clock.skip_to(u64::MAX)).map_err(io_error(CLOCK_FAILED))
    }
}
