//! Runs one simulation: the nodes under turmoil, the timed faults and the clients, with checks after every step.
//!
//! ```text
//! polls open (calm) ─► faults and load ─► heal ─► converge ─► serve
//!        every step: actions due ─► clients ─► turmoil, 1 ms ─► observe ─► invariants
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use tamga_ledger::ids::RecordId;
use tamga_ledger::trust::Trust;
use tamga_node::testing::TestElection;
use tamga_platform::disk::Disk as _;
use tamga_platform::sim_disk::{Faults as DiskFaults, InjectedFaults, Loss};
use turmoil::{Builder, Sim};

use crate::availability::Availability;
use crate::clients::{Clients, STATIONS};
use crate::cluster::{Nodes, ProcessExit, nodes};
use crate::decisions::Change;
use crate::device::Device;
use crate::environment::{EPOCH_MS, SimTime};
use crate::half_dead::HalfDead;
use crate::invariants::{self, Invariant, InvariantContext};
use crate::machine::Machine;
use crate::model::Model;
use crate::network::host_name;
use crate::observe::ClusterObservation;
use crate::paperwork::Paperwork;
use crate::plan::{Fault, Plan, Remains};
use crate::random::SplitMix;
use crate::trace::Trace;

/// The simulated time that one step takes.
const STEP: Duration = Duration::from_millis(1);
/// The time that the simulation allows for opening the polls, in ms. No faults are injected during this phase.
const OPENING_MS_MAX: u64 = 60_000;
/// All nodes start within this time of each other, in ms.
const START_SPREAD_MS: u64 = 300;
/// How long a failing process takes to exit, in ms. Its supervisor restarts it `RESTART_MS` later.
const ENDING_MS: u64 = 300;
const RESTART_MS: u64 = 1_000;
/// The probability, in thousandths, that a randomly failed link recovers each time a message is sent.
const REPAIR_PERMILLE: u64 = 50;

/// The reason why a simulation failed.
#[derive(Debug, Clone)]
pub struct Failure {
    /// The name of the violated invariant, or `liveness`, `process` or `panic`.
    pub what: String,
    /// A description of the violation.
    pub why: String,
    /// The simulated time of the failure, in ms.
    pub at_ms: u64,
}

/// The result of a simulation.
#[derive(Debug, Clone)]
pub struct Outcome {
    /// The failure, if there was one.
    pub failure: Option<Failure>,
    /// The hash of the trace.
    pub trace: String,
    /// The total simulated time, in ms.
    pub simulated_ms: u64,
    /// Counts of leaves, acknowledged records and reads.
    pub figures: Figures,
}

/// Statistics about a simulation run, such as the number of ledger entries and acknowledged records.
#[derive(Debug, Clone, Copy, Default)]
pub struct Figures {
    /// The number of leaves in the ledger.
    pub leaves: u64,
    /// The number of records acknowledged with a verdict.
    pub acknowledged: u64,
    /// The number of reads answered.
    pub reads: u64,
    /// The total number of times that node processes were started.
    pub starts: u64,
    /// The number of Raft terms, including those in which no leader was elected.
    pub terms: u64,
}

/// An action that is scheduled for a simulated time.
#[derive(Debug, Clone)]
enum Action {
    Fault(Fault),
    Start(u32),
    Unblock { from: u32, to: u32 },
    FastNetwork,
    RightClock(u32),
    FastDisk(u32),
    GoodDisk(u32),
    RoomyDisk(u32),
}

/// The whole state of a running simulation.
pub(crate) struct World<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) sim: Sim<'a>,
    machine: &'a dyn Machine,
    pub(crate) time: SimTime,
    pub(crate) nodes: Nodes,
    pub(crate) clients: Clients,
    pub(crate) paperwork: Paperwork,
    pub(crate) device: Device,
    pub(crate) half_dead: HalfDead,
    pub(crate) availability: Availability,
    pub(crate) model: Model,
    pub(crate) seen: ClusterObservation,
    pub(crate) trace: Trace,
    trust: Arc<Trust>,
    /// The records of the final liveness check, each with the node that it is sent to.
    pub(crate) last: Vec<(u32, RecordId)>,
    invariants: Vec<Box<dyn Invariant>>,
    due: BTreeMap<(u64, u64), Action>,
    next_action: u64,
    /// The time until which each stopped node stays down. Running nodes are not in the map.
    down: BTreeMap<u32, u64>,
    /// For each link (from, to), the number of active faults that are blocking it.
    pub(crate) blocked: BTreeMap<(u32, u32), u32>,
    /// The nodes whose processes are exiting on their own, each with the time at which the exit completes.
    ending: BTreeMap<u32, u64>,
    /// For each node, the disk faults that were injected before its current process started. Only a fault injected
    /// later is a valid reason for the process to exit.
    excuses: BTreeMap<u32, InjectedFaults>,
    /// For each pending power cut: which unsynced writes survive, and how long the node then stays down.
    cuts: BTreeMap<u32, (Remains, u64)>,
    /// Nodes whose disk is damaged, possibly so badly that they cannot recover.
    pub(crate) damaged: BTreeSet<u32>,
    /// Nodes whose disks were wiped after the nodes had participated in consensus.
    wiped: BTreeSet<u32>,
    /// Damaged nodes that refused to start, and nodes that were destroyed.
    pub(crate) lost: BTreeSet<u32>,
    /// Nodes that join later, each mapped to the node that it replaces.
    pub(crate) newcomers: BTreeMap<u32, u32>,
    /// The replacement nodes that have not joined yet.
    unborn: BTreeSet<u32>,
    /// Nodes that were removed from the cluster and shut down.
    pub(crate) removed: BTreeSet<u32>,
    /// All membership changes, including finished ones.
    pub(crate) changes: Vec<Change>,
    rng: SplitMix,
}

/// Runs a plan on a new thread, so that no thread-local state is left over from an earlier simulation.
///
/// # Panics
/// Resumes any panic that escapes from the simulation thread.
pub fn run<M: Machine + Send>(plan: &Plan, machine: M, trace: Option<&Path>) -> std::io::Result<Outcome> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name("simulation".to_owned()).stack_size(16 << 20);
        let running = thread.spawn_scoped(scope, move || run_here(plan, &machine, trace))?;
        match running.join() {
            Ok(outcome) => outcome,
            Err(panic) => std::panic::resume_unwind(panic),
        }
    })
}

fn run_here(plan: &Plan, machine: &dyn Machine, trace: Option<&Path>) -> std::io::Result<Outcome> {
    machine.seed(SplitMix::new(plan.seed, "libraries").any());
    machine.set_now(Duration::from_millis(EPOCH_MS));
    let time = SimTime::default();
    let trace = Trace::new(time.clone(), trace)?;
    let mut world = World::new(plan, machine, time, trace);
    let failure = match catch_unwind(AssertUnwindSafe(|| world.play())) {
        Ok(played) => played.err(),
        Err(panic) => Some(world.failed("panic", tamga_platform::panic_text(panic.as_ref()))),
    };
    if let Some(failure) = &failure {
        world.trace.note(format_args!("FAILED {}: {}", failure.what, failure.why));
    }
    let figures = Figures {
        leaves: world.seen.leaves.len() as u64,
        acknowledged: world.model.acknowledged().len() as u64,
        reads: world.model.reads,
        starts: world.nodes.values().map(|node| node.process().incarnation).sum(),
        terms: world.seen.nodes.values().filter_map(|node| Some(node.ballot?.0)).max().unwrap_or(0),
    };
    let outcome = Outcome { failure, trace: world.trace.finish(), simulated_ms: world.time.ms(), figures };
    // Skip the teardown: either the process exits next, or this thread's objects are leaked once.
    std::mem::forget(world);
    Ok(outcome)
}

impl<'a> World<'a> {
    fn new(plan: &'a Plan, machine: &'a dyn Machine, time: SimTime, trace: Trace) -> Self {
        let election = Arc::new(TestElection::new(plan.nodes, STATIONS, plan.load.voters, EPOCH_MS));
        #[expect(clippy::expect_used, reason = "the test election is valid by construction")]
        let trust = Arc::new(Trust::from_submission(election.genesis().clone(), None).expect("a valid election"));
        let nodes = nodes(plan, &time, &election);
        let clients = Clients::new(plan, Arc::clone(&election), Arc::clone(&trust));
        let mut builder = Builder::new();
        builder
            .rng_seed(plan.seed)
            .epoch(UNIX_EPOCH + Duration::from_millis(EPOCH_MS))
            .tick_duration(STEP)
            .simulation_duration(Duration::from_secs(100_000))
            .min_message_latency(Duration::from_millis(plan.network.latency_ms_min))
            .max_message_latency(Duration::from_millis(plan.network.latency_ms_max))
            .tcp_capacity(4_096)
            .repair_rate(REPAIR_PERMILLE as f64 / 1_000.0)
            .enable_random_order();
        Self {
            sim: builder.build(),
            plan,
            machine,
            time,
            nodes,
            clients,
            paperwork: Paperwork::new(plan, &election),
            device: Device::default(),
            half_dead: HalfDead::default(),
            availability: Availability::default(),
            model: Model::default(),
            seen: ClusterObservation::default(),
            trace,
            trust,
            last: Vec::new(),
            invariants: invariants::all(),
            due: BTreeMap::new(),
            next_action: 0,
            down: BTreeMap::new(),
            blocked: BTreeMap::new(),
            ending: BTreeMap::new(),
            excuses: BTreeMap::new(),
            cuts: BTreeMap::new(),
            damaged: BTreeSet::new(),
            wiped: BTreeSet::new(),
            lost: BTreeSet::new(),
            newcomers: plan.newcomers().collect(),
            unborn: plan.newcomers().map(|(node, _)| node).collect(),
            removed: BTreeSet::new(),
            changes: Vec::new(),
            rng: SplitMix::new(plan.seed, "world"),
        }
    }

    pub(crate) fn failed(&self, what: &str, why: &str) -> Failure {
        Failure { what: what.to_owned(), why: why.to_owned(), at_ms: self.time.ms() }
    }

    fn play(&mut self) -> Result<(), Failure> {
        for (id, node) in self.nodes.clone() {
            // Registering a host also starts it. Every host must exist before another node dials it.
            self.sim.host(host_name(id), move || node.clone().run());
            self.sim.crash(host_name(id));
            self.down.insert(id, u64::MAX);
            if self.unborn.contains(&id) {
                continue;
            }
            let at_ms = self.rng.between(0, START_SPREAD_MS);
            self.at(at_ms, Action::Start(id));
        }
        if self.plan.load.calm_start {
            while !self.clients.open {
                if self.time.ms() > OPENING_MS_MAX {
                    return Err(self.failed("liveness", &format!("the polls did not open: {}", self.statuses())));
                }
                self.step()?;
            }
        }
        self.begin_faults();
        let end_ms = self.time.ms() + self.plan.faults_ms;
        while self.time.ms() < end_ms {
            self.step()?;
        }
        self.heal();
        self.finish()
    }

    fn at(&mut self, at_ms: u64, action: Action) {
        self.next_action += 1;
        self.due.insert((at_ms, self.next_action), action);
    }

    fn begin_faults(&mut self) {
        let now_ms = self.time.ms();
        let network = self.plan.network.clone();
        self.trace.note("faults begin");
        self.sim.set_fail_rate(network.loss_per_million as f64 / 1_000_000.0);
        for node in self.nodes.values() {
            node.mischief().set(network.twice_permille, network.late_permille, network.late_ms_max);
        }
        for timed in &self.plan.faults {
            self.at(now_ms + timed.at_ms, Action::Fault(timed.fault.clone()));
        }
    }

    /// Runs one step: the due actions, the clients, one millisecond on every host, and then the checks.
    pub(crate) fn step(&mut self) -> Result<(), Failure> {
        let now_ms = self.time.ms();
        while let Some(entry) = self.due.first_entry()
            && entry.key().0 <= now_ms
        {
            let action = entry.remove();
            self.act(action);
        }
        self.end_half_dead_faults(now_ms);
        self.check_new_voters()?;
        self.advance_changes();
        self.clients.step(now_ms, &self.nodes, &mut self.model, &mut self.trace);
        self.file_paperwork(now_ms)?;
        self.check_availability()?;
        self.machine.set_now(Duration::from_millis(EPOCH_MS + now_ms));
        if let Err(error) = self.sim.step() {
            return Err(self.failed("panic", &error.to_string()));
        }
        self.time.set(now_ms + 1);
        self.seen.observe(&self.nodes, &mut self.trace);
        self.watch_processes()?;
        self.check()
    }

    fn check(&mut self) -> Result<(), Failure> {
        let Self { seen, nodes, model, trust, damaged, wiped, newcomers, .. } = self;
        let context = InvariantContext { seen, nodes, model, trust, damaged, wiped, newcomers };
        for invariant in &mut self.invariants {
            if let Err(why) = invariant.check(context) {
                return Err(Failure { what: invariant.name().to_owned(), why, at_ms: self.time.ms() });
            }
        }
        Ok(())
    }

    /// Handles processes that lost power or exited on their own. Fails if a process exited without a valid reason.
    fn watch_processes(&mut self) -> Result<(), Failure> {
        let now_ms = self.time.ms();
        for (id, node) in self.nodes.clone() {
            if node.disk().is_cut() {
                let (remains, down_ms) = self.cuts.remove(&id).unwrap_or((Remains::Nothing, RESTART_MS));
                self.crash(id, down_ms, Some(remains));
                continue;
            }
            let Some(ended) = node.process().ended.clone() else { continue };
            match self.ending.get(&id) {
                None => {
                    self.trace.node(id, format_args!("ends: {ended:?}"));
                    self.excuse(id, &ended)?;
                    self.ending.insert(id, now_ms + ENDING_MS);
                }
                Some(until_ms) if *until_ms <= now_ms => {
                    self.crash(id, RESTART_MS, None);
                    let refused = matches!(ended, ProcessExit::NotStarted(_)) && self.damaged.contains(&id);
                    if refused || self.wiped.contains(&id) {
                        self.trace.node(id, "is lost, until somebody mends it");
                        self.lost.insert(id);
                    }
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    /// Checks that a node's process had a valid reason to exit. The only valid reasons are a damaged disk, and a disk
    /// fault injected since the process started.
    fn excuse(&self, node: u32, ended: &ProcessExit) -> Result<(), Failure> {
        let why = match ended {
            ProcessExit::NotStarted(why) => format!("n{node} did not start: {why}"),
            ProcessExit::Fatal(why) => format!("n{node} stopped for good: {why}"),
        };
        let injected = self.nodes[&node].disk().injected();
        let excused = self.excuses.get(&node).is_some_and(|before| *before != injected);
        if excused || self.damaged.contains(&node) {
            return Ok(());
        }
        Err(self.failed("process", &why))
    }

    fn act(&mut self, action: Action) {
        let now_ms = self.time.ms();
        match action {
            Action::Fault(fault) => {
                self.trace.note(format_args!("fault {fault:?}"));
                self.device.excuse_open_submissions();
                self.fault(fault, now_ms);
            }
            Action::Start(node) => self.start(node),
            Action::Unblock { from, to } => self.unblock(from, to),
            Action::FastNetwork => {
                self.sim.set_max_message_latency(Duration::from_millis(self.plan.network.latency_ms_max));
            }
            Action::RightClock(node) => self.nodes[&node].clock().set_error(0),
            Action::FastDisk(node) => self.nodes[&node].blocking().slow_down(0),
            Action::GoodDisk(node) => self.nodes[&node].disk().set_faults(DiskFaults::default()),
            Action::RoomyDisk(node) => self.nodes[&node].disk().set_capacity(None),
        }
    }

    fn fault(&mut self, fault: Fault, now_ms: u64) {
        match fault {
            Fault::Crash { nodes, down_ms } => nodes.iter().for_each(|node| self.crash(*node, down_ms, None)),
            Fault::PowerLoss { nodes, down_ms, remains } => {
                nodes.iter().for_each(|node| self.crash(*node, down_ms, Some(remains)));
            }
            Fault::PowerCut { node, after_changes, down_ms, remains } => {
                self.cuts.insert(node, (remains, down_ms));
                self.nodes[&node].disk().cut_after(after_changes);
            }
            Fault::FailingDisk { node, writes_per_million, syncs_per_million, lasting_ms } => {
                let disk = self.nodes[&node].disk();
                let faults =
                    DiskFaults { failed_writes: writes_per_million, failed_syncs: syncs_per_million, ..disk.faults() };
                disk.set_faults(faults);
                self.at(now_ms + lasting_ms, Action::GoodDisk(node));
            }
            Fault::FullDisk { node, spare_bytes, lasting_ms } => {
                let disk = self.nodes[&node].disk();
                disk.set_capacity(Some(disk.used_bytes() + spare_bytes));
                self.at(now_ms + lasting_ms, Action::RoomyDisk(node));
            }
            Fault::Rot { node, folder, bits } => {
                self.damaged.insert(node);
                for _ in 0..bits {
                    let place = self.nodes[&node].disk().rot_somewhere(folder.as_ref());
                    self.trace.node(node, format_args!("rots at {place:?}"));
                }
            }
            Fault::LyingDisk { node, folder, lost_per_million, stray_per_million, lasting_ms } => {
                self.damaged.insert(node);
                let disk = self.nodes[&node].disk();
                disk.set_faults(DiskFaults {
                    lost_writes: lost_per_million,
                    misdirected_writes: stray_per_million,
                    only_below: vec![folder.into()],
                    ..DiskFaults::default()
                });
                self.at(now_ms + lasting_ms, Action::GoodDisk(node));
            }
            Fault::Destroy { node } => {
                self.damaged.insert(node);
                self.crash(node, 0, None);
                self.lost.insert(node);
            }
            Fault::HungDisk { node, lasting_ms } => self.hang_disk(node, lasting_ms),
            Fault::SlowSyncs { sync_ms, lasting_ms } => self.slow_syncs(sync_ms, lasting_ms),
            Fault::Firewall { node, drops, spared, lasting_ms } => self.raise_firewall(node, drops, spared, lasting_ms),
            Fault::DeviceReachesOnly { node, requests_arrive, lasting_ms } => {
                self.restrict_device(node, requests_arrive, lasting_ms);
            }
            Fault::Wipe { node } => self.wipe(node),
            Fault::Replace { node, by } => self.replace(node, by),
            Fault::Demote { node, lasting_ms } => self.demote(node, now_ms + lasting_ms),
            Fault::Partition { a, b, lasting_ms } => {
                for (a, b) in pairs(&a, &b) {
                    self.block(a, b, now_ms + lasting_ms);
                    self.block(b, a, now_ms + lasting_ms);
                }
            }
            Fault::OneWay { from, to, lasting_ms } => {
                for (from, to) in pairs(&from, &to) {
                    self.block(from, to, now_ms + lasting_ms);
                }
            }
            Fault::SlowNetwork { latency_ms_max, lasting_ms } => {
                self.sim.set_max_message_latency(Duration::from_millis(latency_ms_max));
                self.at(now_ms + lasting_ms, Action::FastNetwork);
            }
            Fault::Clock { node, off_by_ms, lasting_ms } => {
                self.nodes[&node].clock().set_error(off_by_ms);
                self.at(now_ms + lasting_ms, Action::RightClock(node));
            }
            Fault::SlowDisk { node, upto_ms, lasting_ms } => {
                self.nodes[&node].blocking().slow_down(upto_ms);
                self.at(now_ms + lasting_ms, Action::FastDisk(node));
            }
        }
    }

    /// Wipes a node's disk and restarts the node under its old id.
    fn wipe(&mut self, node: u32) {
        // A node that has not voted yet has nothing to forget.
        let lived = self.seen.nodes.get(&node).is_some_and(|seen| seen.ballot.is_some());
        if !lived || !self.alive().contains(&node) {
            return;
        }
        self.damaged.insert(node);
        self.wiped.insert(node);
        self.crash(node, RESTART_MS, None);
        let disk = self.nodes[&node].disk();
        disk.set_faults(DiskFaults::default());
        for path in disk.files_below(Path::new("/")) {
            let gone = disk.remove(&path).and_then(|()| disk.sync_dir(path.parent().unwrap_or(Path::new("/"))));
            self.trace.node(node, format_args!("wiped {}: {gone:?}", path.display()));
        }
    }

    /// Kills the node's process, and restarts it after `down_ms` unless another fault keeps it down.
    ///
    /// If `power` is set, the machine loses power too, and the value says which unsynced writes survive.
    pub(crate) fn crash(&mut self, node: u32, down_ms: u64, power: Option<Remains>) {
        if self.unborn.contains(&node) || self.removed.contains(&node) {
            return;
        }
        let until_ms = self.time.ms() + down_ms.max(1);
        if !self.down.contains_key(&node) {
            // Drop the core's handle first, while its runtime still exists.
            self.nodes[&node].forget();
            self.sim.crash(host_name(node));
            self.ending.remove(&node);
            self.trace.node(node, "is down");
        }
        let seed = self.rng.any();
        self.nodes[&node].disk().crash(match power {
            None => Loss::Nothing,
            Some(Remains::Nothing) => Loss::Everything,
            Some(Remains::Anything) => Loss::Arbitrary(seed),
            Some(Remains::Beginning) => Loss::Prefix(seed),
        });
        let down = self.down.entry(node).or_default();
        *down = (*down).max(until_ms);
        self.at(until_ms, Action::Start(node));
    }

    fn start(&mut self, node: u32) {
        let due = self.down.get(&node).is_some_and(|until_ms| *until_ms <= self.time.ms() || *until_ms == u64::MAX);
        let exists = !(self.lost.contains(&node) || self.unborn.contains(&node) || self.removed.contains(&node));
        if due && exists {
            self.down.remove(&node);
            self.excuses.insert(node, self.nodes[&node].disk().injected());
            self.trace.node(node, "starts");
            self.sim.bounce(host_name(node));
        }
    }

    /// Starts a new node with an empty disk.
    pub(crate) fn start_newcomer(&mut self, node: u32) {
        self.unborn.remove(&node);
        self.start(node);
    }

    /// Permanently shuts down a node that the organisations have removed.
    pub(crate) fn shut_down_removed(&mut self, node: u32) {
        self.crash(node, 0, None);
        self.removed.insert(node);
    }

    /// Returns the nodes that should be running at the end.
    pub(crate) fn alive(&self) -> Vec<u32> {
        let gone = [&self.lost, &self.unborn, &self.removed];
        self.ids().into_iter().filter(|node| !gone.iter().any(|gone| gone.contains(node))).collect()
    }

    /// Returns whether the node is running and unaffected by clock faults, disk faults and pending power cuts.
    pub(crate) fn is_sound(&self, node: u32) -> bool {
        let ends_a_fault = |action: &Action| matches!(action, Action::RightClock(id) | Action::FastDisk(id) | Action::GoodDisk(id) | Action::RoomyDisk(id) if *id == node);
        let doomed = self.damaged.contains(&node) || self.cuts.contains_key(&node) || self.ending.contains_key(&node);
        self.nodes[&node].core().is_some() && !doomed && !self.due.values().any(ends_a_fault)
    }

    /// Returns whether messages arrive reliably and within half a second on all links that are not cut.
    pub(crate) fn is_network_sound(&self) -> bool {
        let network = &self.plan.network;
        let late_ms = if network.late_permille == 0 { 0 } else { network.late_ms_max };
        let slow = self.due.values().any(|action| matches!(action, Action::FastNetwork));
        network.loss_per_million == 0 && network.latency_ms_max + late_ms <= 500 && !slow
    }

    /// Returns the nodes that have joined the cluster and have not been removed, even if they have failed permanently.
    /// A majority is computed over these nodes.
    pub(crate) fn voters(&self) -> Vec<u32> {
        self.ids().into_iter().filter(|node| !self.unborn.contains(node) && !self.removed.contains(node)).collect()
    }

    fn block(&mut self, from: u32, to: u32, until_ms: u64) {
        if from == to {
            return;
        }
        let faults = self.blocked.entry((from, to)).or_default();
        *faults += 1;
        if *faults == 1 {
            self.sim.partition_oneway(host_name(from), host_name(to));
        }
        self.at(until_ms, Action::Unblock { from, to });
    }

    fn unblock(&mut self, from: u32, to: u32) {
        let Some(faults) = self.blocked.get_mut(&(from, to)) else { return };
        *faults -= 1;
        if *faults == 0 {
            self.blocked.remove(&(from, to));
            self.sim.repair_oneway(host_name(from), host_name(to));
        }
    }

    /// Ends every fault.
    fn heal(&mut self) {
        self.trace.note("everything is healed");
        self.clients.quiet = true;
        self.end_half_dead_faults(u64::MAX);
        self.sim.set_fail_rate(0.0);
        let actions = std::mem::take(&mut self.due);
        for (from, to) in std::mem::take(&mut self.blocked).into_keys() {
            self.sim.repair_oneway(host_name(from), host_name(to));
        }
        // A link that a random loss has broken would otherwise stay broken until a later message restores it.
        for (a, b) in pairs(&self.ids(), &self.ids()).into_iter().filter(|(a, b)| a < b) {
            self.sim.repair(host_name(a), host_name(b));
        }
        drop(actions);
        self.act(Action::FastNetwork);
        for (id, node) in self.nodes.clone() {
            node.mischief().set(0, 0, 0);
            self.act(Action::RightClock(id));
            self.act(Action::FastDisk(id));
            self.act(Action::GoodDisk(id));
            self.act(Action::RoomyDisk(id));
            if let Some(down) = self.down.get_mut(&id) {
                *down = self.time.ms();
                self.act(Action::Start(id));
            }
        }
    }

    pub(crate) fn ids(&self) -> Vec<u32> {
        self.nodes.keys().copied().collect()
    }

    /// Summarises the status of every node, for failure messages.
    pub(crate) fn statuses(&self) -> String {
        let one = |(id, node): (&u32, &crate::cluster::Node)| match node.core() {
            Some(core) => {
                let status = core.status();
                let is = |word| status.nodes.iter().filter(move |line| line.member == word).map(|line| line.id);
                let voters = is("voter").collect::<Vec<_>>();
                let learners = is("learner").collect::<Vec<_>>();
                format!(
                    "n{id} {} t{} leader {:?} voters {voters:?} learners {learners:?} size {} cut {} published {} outbox {}{}{}",
                    status.role,
                    status.term,
                    status.leader,
                    status.applied_size,
                    status.cut_size,
                    status.published_size,
                    status.outbox_records,
                    if status.catching_up { " catching up" } else { "" },
                    status.fatal.map_or_else(String::new, |fatal| format!(" fatal: {fatal}")),
                )
            }
            None => format!("n{id} not running"),
        };
        self.nodes.iter().map(one).collect::<Vec<_>>().join("; ")
    }
}

fn pairs(a: &[u32], b: &[u32]) -> Vec<(u32, u32)> {
    a.iter().flat_map(|a| b.iter().map(|b| (*a, *b))).collect()
}
