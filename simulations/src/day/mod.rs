//! The day itself: what everybody in the country sends, phase after phase, through the client library.
//!
//! | file | phases |
//! |---|---|
//! | `setup` | definition, keys, roll, Roll seal |
//! | `voting` | zero reports, identifications along the curve, batches at the official hours |
//! | `identify` | one voter before one device, or before two at once |
//! | `counting` | final reports, protocols, openings, the last two seals |
//! | `version_4` | the order of phases under rules version 4, with the holders and the territorial tables |
//! | `proving` | hand protocols with the proofs of their hidden cells |
//! | `crew` | many tasks at once, but not too many |

mod counting;
mod crew;
mod identify;
mod proving;
mod setup;
mod version_4;
mod voting;

pub(crate) use version_4::ProvenDay;

use crate::console::Console;
use crate::holders::HolderError;
use crate::measure::Measures;
use crate::nodes::{Nodes, NodesError};
use crate::world::{Desk, World, WorldError};
use crew::for_each;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tamga_ledger::kinds::DefinitionPart;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{LeafIndex, TreeHead};
use tamga_ledger::verdict::FlagCode;
use tokio::sync::Semaphore;
use tokio::time::sleep;
use tokio_util::task::TaskTracker;

/// Stations whose members hand in records at one time.
const STATIONS_AT_ONCE: usize = 256;

/// Devices that come back at one time after their power was cut, and ask for the receipts of two hours. If all did, they would
/// leave no time for voters.
const RESTARTS_AT_ONCE: usize = 16;

/// Why a day could not go on.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DayError {
    /// The cluster did not answer, or not as it must.
    #[error(transparent)]
    Nodes(#[from] NodesError),
    /// The simulation itself.
    #[error(transparent)]
    World(#[from] WorldError),
    /// A task of this program.
    #[error("a task of the simulation failed: {0}")]
    Task(#[from] tokio::task::JoinError),
    /// A holder could not do its work.
    #[error("a holder failed: {0}")]
    Holder(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// Proven protocols could not be stored until their submission.
    #[error("cannot store proven protocols: {0}")]
    Storage(#[source] std::io::Error),
}

impl From<HolderError> for DayError {
    fn from(error: HolderError) -> Self {
        Self::Holder(Box::new(error))
    }
}

/// One day and everybody in it. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Day {
    /// The people, stations and keys.
    pub world: Arc<World>,
    /// The cluster.
    pub nodes: Arc<Nodes>,
    /// What is counted.
    pub measures: Arc<Measures>,
    /// Identifications a second that are offered, whatever the cluster does; none for as many as it takes.
    pub rate: Option<f64>,
    next_office: Arc<AtomicUsize>,
    /// The highest leaf of what stations and commission have sent, identifications aside.
    last_leaf: Arc<AtomicU64>,
    /// Receipts being fetched.
    aside: TaskTracker,
    /// For devices that lose their power and come back.
    restarts: Arc<Semaphore>,
}

impl Day {
    /// A day that has not begun.
    #[must_use]
    pub fn new(world: World, nodes: Nodes, rate: Option<f64>) -> Self {
        Self {
            world: Arc::new(world),
            nodes: Arc::new(nodes),
            measures: Arc::default(),
            rate,
            next_office: Arc::default(),
            last_leaf: Arc::default(),
            aside: TaskTracker::new(),
            restarts: Arc::new(Semaphore::new(RESTARTS_AT_ONCE)),
        }
    }

    /// Runs all phases of an election under rules version 3, and returns the leaf of the last record.
    ///
    /// # Errors
    /// [`DayError`] for whatever keeps the day from going on. What merely must not happen becomes a problem in
    /// [`Measures`].
    pub async fn run(&self, parts: &[DefinitionPart], console: &Console) -> Result<LeafIndex, DayError> {
        self.prepare(parts, console).await?;
        self.vote(console).await?;
        self.wait_for_embargo(console).await;
        let sums = self.count(console).await?;
        self.open_remote_totals(&sums, console).await?;
        self.seal_voting(console).await?;
        let last = self.seal_results(console).await?;
        self.collect_receipts().await?;
        Ok(last)
    }

    /// What the commission and the stations' members have handed in has its receipts too.
    async fn collect_receipts(&self) -> Result<(), DayError> {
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

    /// The phases before the first voter.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn prepare(&self, parts: &[DefinitionPart], console: &Console) -> Result<(), DayError> {
        self.define(parts, console).await?;
        self.enrol_and_open(console).await
    }

    async fn enrol_and_open(&self, console: &Console) -> Result<(), DayError> {
        // A second round has its keys in the definition.
        if self.world.definition.carried_keys().is_none() {
            self.register_keys(console).await?;
        }
        self.load_roll(console).await?;
        self.seal_roll(console).await?;
        self.open_stations(console).await
    }

    /// Submits a record of the commission that has to be accepted, through one device of its office after the other; returns
    /// where it is.
    async fn send(&self, what: &'static str, submission: &Submission) -> Result<LeafIndex, DayError> {
        let device = self.next_office.fetch_add(1, Ordering::Relaxed) % self.nodes.offices().max(1);
        self.send_through(device, what, submission).await
    }

    /// The same for a record of a station's members, through the station's device.
    async fn send_from(&self, desk: &Desk, what: &'static str, submission: &Submission) -> Result<LeafIndex, DayError> {
        self.send_through(self.nodes.device_of(desk.unit.station), what, submission).await
    }

    async fn send_through(
        &self,
        device: usize,
        what: &'static str,
        submission: &Submission,
    ) -> Result<LeafIndex, DayError> {
        let judged = self.nodes.accepted(what, device, submission).await?;
        let leaf = judged.leaf;
        // A slow machine falls behind the compressed hours. Nothing else on an honest day deserves a flag.
        if judged.verdict.flags().iter().any(|flag| flag.code != FlagCode::OutsideHours.number()) {
            self.measures.problem(format!("{what} at leaf {leaf} was flagged: {}", judged.verdict));
        }
        self.last_leaf.fetch_max(leaf.get(), Ordering::Relaxed);
        Ok(leaf)
    }

    /// The head of a published checkpoint that covers everything sent so far: what a seal speaks about.
    async fn head(&self) -> Result<TreeHead, DayError> {
        Ok(self.nodes.checkpoint_over(self.last_leaf()).await?.checkpoint().head())
    }

    fn last_leaf(&self) -> u64 {
        self.last_leaf.load(Ordering::Relaxed)
    }

    /// A station by its place in the list.
    fn desk_at(&self, place: usize) -> Result<&Desk, WorldError> {
        self.world.desks.get(place).ok_or(WorldError::Order("a station that does not exist"))
    }

    async fn sleep_until(&self, at_ms: u64) {
        loop {
            let now_ms = self.world.now_ms();
            if now_ms >= at_ms {
                return;
            }
            // In short steps: the wall clock may be put right meanwhile.
            sleep(Duration::from_millis((at_ms - now_ms).min(1_000))).await;
        }
    }
}
