//! Crashes a late-joining node at every point of two catch-ups.
//!
//! The node's disk journal is cut at every point, and each resulting disk is restarted next to the same peers. A
//! transfer must either be complete or have no effect. In both cases the node must end up with its peers' ledger, and
//! with everything that it had promised, cosigned or published.
//!
//! ```text
//! node 1: only voter, log purged below each published checkpoint        node 2: learner, on the crashing disk
//!      ├────────────── snapshot, log ──────────────────────────────────────►│
//!      │◄───────────── requests for entries, a few at a time ───────────────┘
//! ```

use crate::catchup::shaped;
use crate::crash_points::block_on;
use crate::prelude::*;
use axum::Extension;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use std::collections::BTreeMap;
use std::io;
use tamga_consensus::{Member, NodeId};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_node::core::{CoreDeps, CoreSetup};
use tokio::io::DuplexStream;
use tokio::task::JoinSet;

const START_MS: u64 = 1_760_000_000_000;
/// A time step longer than the checkpoint interval.
const STEP_MS: u64 = 700;
const NODES: u32 = 3;
const VOTERS: u32 = 12;
const SOURCE: u32 = 1;
const LATE: u32 = 2;
const VERDICT: Duration = Duration::from_secs(10);

fn folder_of(node: u32) -> PathBuf {
    Path::new("/data").join(format!("node-{node}"))
}

fn member(node: u32) -> Member {
    Member { id: NodeId(u64::from(node)), address: format!("127.0.0.1:{node}") }
}

/// The running nodes, each with its services and its open connections.
#[derive(Debug, Default)]
struct Hub(Mutex<BTreeMap<u32, (Router, JoinSet<()>)>>);

impl Hub {
    fn comes(&self, node: u32, router: Router) {
        self.0.lock().unwrap().insert(node, (router, JoinSet::new()));
    }

    /// Removes a node, which also closes its connections.
    fn goes(&self, node: u32) {
        self.0.lock().unwrap().remove(&node);
    }

    fn connect(&self, from: u32, to: u32) -> Option<DuplexStream> {
        let mut all = self.0.lock().unwrap();
        let (router, served) = all.get_mut(&to)?;
        let (near, far) = tokio::io::duplex(1 << 20);
        let service = router.clone().layer(Extension(PeerIdentity(NodeId(u64::from(from)))));
        served.spawn(async move {
            let server = hyper_util::server::conn::auto::Builder::new(TokioExecutor::new()).http2_only();
            let _ = server.serve_connection(TokioIo::new(far), TowerToHyperService::new(service)).await;
        });
        Some(near)
    }
}

/// A dialer for in-memory connections.
#[derive(Debug)]
struct Wire {
    hub: Arc<Hub>,
    from: u32,
}

#[async_trait::async_trait]
impl Dialer for Wire {
    async fn dial(&self, to: NodeId, _: &str) -> io::Result<Box<dyn Stream>> {
        match self.hub.connect(self.from, to.0 as u32) {
            Some(near) => Ok(Box::new(near)),
            // Hang instead of refusing. With a paused clock, a refused caller would retry in an endless loop.
            None => std::future::pending().await,
        }
    }
}

/// The state of the two nodes that outlives their processes.
struct Stage {
    election: TestElection,
    source: SimDisk,
    clock: Arc<ManualClock>,
    hub: Arc<Hub>,
}

impl Stage {
    fn new(election: TestElection, source: SimDisk, now_ms: u64) -> Self {
        Self { election, source, clock: Arc::new(ManualClock::at(now_ms)), hub: Arc::default() }
    }

    fn wire(&self, from: u32) -> Arc<Wire> {
        Arc::new(Wire { hub: Arc::clone(&self.hub), from })
    }

    fn tuning() -> Tuning {
        Tuning { compact_entries: 1, log_entries_kept: 0, save_entries: 4, ..alone_tuning() }
    }

    fn source_setup(&self) -> AloneSetup {
        let entropy = Arc::new(SeededEntropy::new(self.source.changes() + 77));
        let mut deps =
            alone_deps(Arc::new(self.source.clone()), Arc::clone(&self.clock) as _, entropy, Arc::new(Inline));
        deps.dialer = self.wire(SOURCE);
        let mut setup = AloneSetup::new(&self.election, &folder_of(SOURCE), deps);
        setup.tuning = Self::tuning();
        setup
    }

    async fn start_source(&self) -> Alone {
        let alone = self.source_setup().start().await.unwrap();
        self.hub.comes(SOURCE, shaped(&alone.core, Arc::new(Ok)));
        alone
    }

    async fn start_late(&self, disk: &SimDisk) -> Result<Arc<Core>, CoreError> {
        let setup = CoreSetup {
            node: LATE,
            genesis: self.election.genesis().clone(),
            data_dir: folder_of(LATE),
            keys: secrets(LATE).into(),
            members: (1..=NODES).map(member).collect(),
            tuning: Self::tuning(),
            cluster_epoch: None,
        };
        let deps = CoreDeps {
            disk: Arc::new(disk.clone()),
            clock: Arc::clone(&self.clock) as _,
            entropy: Arc::new(SeededEntropy::new(disk.changes() + 99)),
            blocking: Arc::new(Inline),
            dialer: self.wire(LATE),
        };
        let core = Core::start(setup, deps).await?;
        self.hub.comes(LATE, shaped(&core, Arc::new(Ok)));
        Ok(core)
    }

    async fn stop_late(&self, core: &Core) {
        self.hub.goes(LATE);
        core.shutdown().await;
    }

    async fn is_accepted(&self, alone: &Alone, record: Bytes) -> bool {
        self.clock.advance(STEP_MS / 4);
        let promise = alone.submit(record, VERDICT).await.unwrap();
        promise.judged.expect("a verdict").verdict.is_accepted()
    }

    async fn identify(&self, alone: &Alone, voters: std::ops::Range<u32>) {
        for voter in voters {
            assert!(self.is_accepted(alone, self.election.identification(1, 1, voter, START_MS)).await);
        }
    }

    /// Publishes the current ledger, and waits until the log below that checkpoint is purged.
    async fn publish(&self, alone: &Alone) -> u64 {
        let published = alone.publish(&other_cosigners(&self.election), START_MS / 1_000).await.unwrap();
        let purged = |alone: &Alone| {
            let status = alone.core.status();
            status.snapshot_index > 0 && status.log_purged >= status.snapshot_index
        };
        assert!(alone.eventually(purged).await, "{:?}", alone.core.status());
        published.checkpoint.size.get()
    }
}

/// Waits until `holds` is true. On a timeout, the error contains the late node's status.
async fn eventually(what: &str, core: &Core, holds: impl Fn(&Core) -> bool) -> Result<(), String> {
    for _ in 0..24_000 {
        if core.status().fatal.is_some() {
            break;
        }
        if holds(core) {
            return Ok(());
        }
        sleep(Duration::from_millis(5)).await;
    }
    Err(format!("never: {what}: {:?}", core.status()))
}

/// The late node's promises, publications and cosignatures, each with the disk journal's length at that time.
#[derive(Default)]
struct Acknowledgements {
    promises: Vec<(usize, Promise)>,
    published: Vec<(usize, TreeSize)>,
    cosigned: Vec<(usize, UnverifiedCheckpoint)>,
}

struct Story {
    source: SimDisk,
    late: SimDisk,
    told: Acknowledgements,
}

impl Story {
    async fn submit(&mut self, stage: &Stage, late: &Core, voter: u32, wait: Duration) -> RecordId {
        stage.clock.advance(STEP_MS / 4);
        let record = stage.election.identification(1, 1, voter, START_MS);
        let Answer::Promise(bytes) = late.submit(record, Some(wait)).await else { panic!("no promise") };
        let key = |id| late.trust().node(id).map(|node| node.keys.promise_key);
        let promise = Promise::verify(&bytes, key).unwrap();
        self.told.promises.push((self.late.recorded(), promise.clone()));
        promise.record
    }

    fn record_published(&mut self, late: &Core) {
        let size = TreeSize::new(late.status().published_size).unwrap();
        self.told.published.push((self.late.recorded(), size));
    }

    async fn record_cosigned(&mut self, late: &Core) {
        let size = TreeSize::new(late.status().cosigned_size).unwrap();
        let note = late.cosignatures(size).await;
        let note = UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap();
        self.told.cosigned.push((self.late.recorded(), note));
    }
}

async fn reached(late: &Core, size: u64) {
    let there = |late: &Core| late.status().published_size >= size && late.status().is_ready();
    eventually("the late node has what was published", late, there).await.unwrap();
}

/// Runs the scenario: the late node catches up from nothing, goes offline for a while, and runs a second time.
async fn story() -> Story {
    let election = TestElection::new(NODES, 1, VOTERS, START_MS);
    let source = SimDisk::new(1);
    let late = SimDisk::new(2);
    let stage = Stage::new(election, source.clone(), START_MS);
    stage.source_setup().begin().await.unwrap();
    let alone = stage.start_source().await;
    let submit = async |record| stage.is_accepted(&alone, record).await;
    stage.election.open_polls(&alone.core, submit, async || stage.clock.advance(STEP_MS)).await;
    for filing in stage.election.paperwork(1) {
        assert!(stage.is_accepted(&alone, filing.submission.to_bytes().into()).await);
    }
    stage.publish(&alone).await;
    stage.identify(&alone, 0..3).await;
    alone.core.consensus().unwrap().add_learner(member(LATE)).await.unwrap();
    stage.identify(&alone, 3..4).await;
    let size = stage.publish(&alone).await;

    let mut born = stage.source_setup();
    (born.folder, born.seams.disk) = (folder_of(LATE), Arc::new(late.clone()));
    born.begin_as(LATE, &(1..=NODES).collect::<Vec<_>>()).await.unwrap();
    late.record();
    let mut story = Story { source, late, told: Acknowledgements::default() };
    let core = stage.start_late(&story.late).await.unwrap();
    reached(&core, size).await;
    story.record_published(&core);
    story.submit(&stage, &core, 4, VERDICT).await;
    let judged = stage.publish(&alone).await;
    reached(&core, judged).await;
    story.record_published(&core);
    story.record_cosigned(&core).await;
    stage.stop_late(&core).await;
    drop(core);

    stage.identify(&alone, 5..8).await;
    let size = stage.publish(&alone).await;
    stage.identify(&alone, 8..9).await;
    let core = stage.start_late(&story.late).await.unwrap();
    reached(&core, size).await;
    story.record_published(&core);
    // This record is promised before it is judged.
    let promised = story.submit(&stage, &core, 9, Duration::ZERO).await;
    eventually("it is judged", &core, |late| late.lookup(&promised).is_some()).await.unwrap();
    let size = stage.publish(&alone).await;
    reached(&core, size).await;
    story.record_published(&core);
    story.record_cosigned(&core).await;
    alone.core.shutdown().await;
    story
}

async fn recover(crash: &Crash<'_>, disk: &SimDisk, story: &Story) {
    let election = TestElection::new(NODES, 1, VOTERS, START_MS);
    let stage = Stage::new(election, story.source.fork(9), START_MS + 60_000);
    let alone = stage.start_source().await;
    let late = stage.start_late(disk).await;
    let late = late.unwrap_or_else(|error| panic!("{crash}: the node does not start: {error}"));
    let Acknowledgements { promises, published, cosigned } = &story.told;

    let has_all = |late: &Core| {
        let size = late.store().size();
        late.status().is_ready() && size > TreeSize::ZERO && size == alone.core.store().size()
    };
    eventually("it has the ledger of the others", &late, has_all).await.unwrap_or_else(|why| panic!("{crash}: {why}"));
    // Both ledgers may grow here, by records that the node had promised but no peer had received yet.
    for (_, promise) in promises.iter().filter(|(at, _)| *at <= crash.operations) {
        let kept = eventually("a promise is kept", &late, |late| late.lookup(&promise.record).is_some()).await;
        kept.unwrap_or_else(|why| panic!("{crash}: {promise:?}: {why}"));
    }
    let ours = late.store();
    let theirs = alone.core.store();
    let size = ours.size().min(theirs.size());
    assert_eq!(ours.roots_at(size).unwrap(), theirs.roots_at(size).unwrap(), "{crash}: another ledger");
    for leaf in (0..size.get()).map(|leaf| LeafIndex::new(leaf).unwrap()) {
        assert_eq!(ours.entry(leaf).unwrap(), theirs.entry(leaf).unwrap(), "{crash}: entry {leaf}");
        assert_eq!(ours.confidential(leaf).unwrap(), theirs.confidential(leaf).unwrap(), "{crash}: body {leaf}");
    }
    for (_, size) in published.iter().filter(|(at, _)| *at <= crash.operations) {
        assert!(
            ours.checkpoint_at(*size).unwrap().is_some(),
            "{crash}: the checkpoint of {size} was shown and is lost"
        );
        assert!(late.status().published_size >= size.get(), "{crash}: {size} was shown");
    }
    for (_, note) in cosigned.iter().filter(|(at, _)| *at <= crash.operations) {
        let claimed = note.claimed();
        assert!(late.status().cosigned_size >= claimed.size.get(), "{crash}: cosigned {} and forgot it", claimed.size);
        assert_eq!(ours.roots_at(claimed.size).unwrap(), claimed.roots, "{crash}: it cosigned another ledger");
    }
    assert!(disk.read(&folder_of(LATE).join("catchup"), 1 << 20).is_err(), "{crash}: the mark of a transfer stands");
    stage.stop_late(&late).await;
}

const PARTS: usize = 2;
const SOME: Plan = Plan { cuts_max: 2, combined_max: 2, outcomes: 2 };

/// Tries every `PARTS`-th crash, starting at `part`. Crashes inside the outbox and the last-signed state are covered by
/// those modules' own tests.
fn every_crash(plan: &Plan, part: usize) -> usize {
    let story = block_on(story());
    let journal = story.late.journal();
    let told = &story.told;
    let places = told.promises.iter().map(|(at, _)| *at).chain(told.published.iter().map(|(at, _)| *at));
    let places: Vec<usize> = places.chain(told.cosigned.iter().map(|(at, _)| *at)).collect();
    let elsewhere = |at: usize| {
        let path = journal.operations().get(at).map(|operation| operation.path());
        path.is_some_and(|path| path.starts_with(folder_of(LATE).join("outbox")))
    };
    let mut number = 0;
    let mut tried = 0;
    journal.each_crash(plan, &places, |crash, disk| {
        if crash.operations > 0 && elsewhere(crash.operations) && elsewhere(crash.operations - 1) {
            return;
        }
        if number % PARTS == part {
            block_on(recover(crash, &disk, &story));
            tried += 1;
        }
        number += 1;
    });
    tried
}

#[test]
#[ignore = ".ci/release: enumerates hundreds of crashes"]
fn catch_up_converges_after_a_crash_at_any_point_part_1() {
    let crashes = every_crash(&SOME, 0);
    assert!(crashes > 300, "{crashes}");
}

#[test]
#[ignore = ".ci/release: enumerates hundreds of crashes"]
fn catch_up_converges_after_a_crash_at_any_point_part_2() {
    every_crash(&SOME, 1);
}

#[test]
#[ignore = "manual: takes many minutes to try more cuts within each write, and more outcomes of unsynced writes"]
fn catch_up_converges_after_a_crash_at_any_point_exhaustive() {
    let plan = Plan { cuts_max: 16, combined_max: 4, outcomes: 16 };
    let crashes: usize = (0..PARTS).map(|part| every_crash(&plan, part)).sum();
    assert!(crashes > 2_000, "{crashes}");
}
