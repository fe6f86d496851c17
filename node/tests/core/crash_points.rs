//! Crashes a whole node at every point. A single core runs on the simulated disk, the disk's journal is cut at every
//! point, and each resulting disk is restarted. Everything that the node had promised, cosigned or published before the
//! cut must still hold.
//!
//! Each component has its own byte-by-byte crash tests: the log in `consensus`, the ledger's store in `ledger`, and the
//! outbox and the last-signed state in this crate's unit tests.

use crate::prelude::*;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{ClosureReason, UnitClosure};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_node::testing::{read_file, store_file};
use tamga_platform::clock::Clock as _;

const START_MS: u64 = 1_760_000_000_000;
/// A time step longer than the checkpoint interval.
const STEP_MS: u64 = 700;
const NODES: u32 = 3;
const VOTERS: u32 = 12;
/// A voter who comes after the crash.
const LATE_VOTER: u32 = VOTERS - 1;
const VERDICT: Duration = Duration::from_secs(10);

/// Runs `work` on a runtime of its own, whose clock is paused.
pub(crate) fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    runtime.block_on(work)
}

fn setup(election: &TestElection, disk: &SimDisk, clock: &Arc<ManualClock>) -> AloneSetup {
    let entropy = Arc::new(SeededEntropy::new(disk.changes() + 77));
    let deps = alone_deps(Arc::new(disk.clone()), Arc::clone(clock) as _, entropy, Arc::new(Inline));
    AloneSetup::new(election, Path::new("/data/node"), deps)
}

/// The node's promises, cosignatures and publications, each with the disk journal's length at that time.
#[derive(Default)]
struct Acknowledgements {
    promises: Vec<(usize, Bytes, Promise)>,
    /// Notes with this node's cosignature.
    cosigned: Vec<(usize, UnverifiedCheckpoint)>,
    published: Vec<(usize, String)>,
    files: Vec<(usize, Digest, Vec<u8>)>,
    /// The journal's length from which voters can be identified, unless the polls close.
    polls_open: Option<usize>,
}

struct Story {
    disk: SimDisk,
    clock: Arc<ManualClock>,
    election: Arc<TestElection>,
    told: Acknowledgements,
}

impl Story {
    async fn new() -> Self {
        let disk = SimDisk::new(1);
        let clock = Arc::new(ManualClock::at(START_MS));
        let election = Arc::new(TestElection::new(NODES, 1, VOTERS, START_MS));
        setup(&election, &disk, &clock).begin().await.unwrap();
        Self { disk, clock, election, told: Acknowledgements::default() }
    }

    async fn start(&self) -> Alone {
        setup(&self.election, &self.disk, &self.clock).start().await.unwrap()
    }

    async fn open_polls(&mut self, alone: &Alone) {
        let election = Arc::clone(&self.election);
        let clock = Arc::clone(&self.clock);
        let submit = async |record| self.submit(alone, record, VERDICT).await;
        election.open_polls(&alone.core, submit, async || clock.advance(STEP_MS)).await;
    }

    /// Files a delegated key, an act with its document, a protocol and its proof.
    async fn file_paperwork(&mut self, alone: &Alone) {
        for filing in self.election.paperwork(1) {
            assert!(self.submit(alone, filing.submission.to_bytes().into(), VERDICT).await);
            for (digest, file) in filing.document.iter().flat_map(|document| document.files()) {
                assert!(store_file(&alone.core, filing.submission.signed.id(), file).await);
                self.told.files.push((self.disk.recorded(), digest, file.to_vec()));
            }
        }
    }

    /// Returns whether the record was accepted within `wait`.
    async fn submit(&mut self, alone: &Alone, submission: Bytes, wait: Duration) -> bool {
        self.clock.advance(STEP_MS / 4);
        let promise = alone.submit(submission.clone(), wait).await.unwrap();
        self.told.promises.push((self.disk.recorded(), submission, promise.clone()));
        promise.judged.is_some_and(|judged| judged.verdict.is_accepted())
    }

    async fn identify(&mut self, alone: &Alone, voters: std::ops::Range<u32>, wait: Duration) {
        for voter in voters {
            let submission = self.election.identification(1, 1, voter, START_MS);
            self.submit(alone, submission, wait).await;
        }
    }

    async fn publish(&mut self, alone: &Alone) {
        let note = alone.cosigned().await.unwrap();
        let note = UnverifiedCheckpoint::from_bytes(note.to_string().as_bytes()).unwrap();
        self.told.cosigned.push((self.disk.recorded(), note));
        let published = alone.publish(&other_cosigners(&self.election), self.clock.now_ms() / 1_000).await.unwrap();
        self.told.published.push((self.disk.recorded(), published.note.clone()));
    }
}

/// Runs the node twice. The first run shuts down cleanly, and the second does not.
async fn voting() -> Story {
    let mut story = Story::new().await;
    story.disk.record();
    let alone = story.start().await;
    story.open_polls(&alone).await;
    story.told.polls_open = Some(story.disk.recorded());
    story.publish(&alone).await;
    story.identify(&alone, 0..3, VERDICT).await;
    story.publish(&alone).await;
    // This record is promised before it is judged.
    story.identify(&alone, 3..4, Duration::ZERO).await;
    alone.core.shutdown().await;
    drop(alone);

    let alone = story.start().await;
    story.identify(&alone, 4..6, VERDICT).await;
    story.publish(&alone).await;
    story.identify(&alone, 6..8, Duration::ZERO).await;
    story
}

/// Runs the node from the count to the Archive seal.
async fn evening() -> Story {
    let mut story = Story::new().await;
    let alone = story.start().await;
    story.open_polls(&alone).await;
    story.identify(&alone, 0..3, VERDICT).await;
    alone.core.shutdown().await;
    drop(alone);
    story.told = Acknowledgements::default();
    story.clock.advance(3_600_000);

    story.disk.record();
    let alone = story.start().await;
    story.file_paperwork(&alone).await;
    let place = Scope::Unit(unit(1));
    let closure =
        story.election.record(place, &[&record_key(1)], &UnitClosure { reason: ClosureReason::Connection.code() });
    assert!(story.submit(&alone, closure, VERDICT).await);
    for stage in [Stage::Voting, Stage::Results, Stage::Archive] {
        story.clock.advance(STEP_MS);
        assert!(story.submit(&alone, story.election.seal_ledger(stage, &alone.core), VERDICT).await, "{stage:?}");
    }
    story.publish(&alone).await;
    story
}

async fn recover(crash: &Crash<'_>, disk: &SimDisk, story: &Story) {
    let clock = Arc::new(ManualClock::at(story.clock.now_ms() + 50_000));
    let started = setup(&story.election, disk, &clock).start().await;
    let alone = started.unwrap_or_else(|error| panic!("{crash}: the node does not start: {error}"));
    let Acknowledgements { promises, cosigned, published, files, polls_open } = &story.told;

    for (_, submission, promise) in promises.iter().filter(|(at, ..)| *at <= crash.operations) {
        let found = |alone: &Alone| alone.core.lookup(&promise.record).is_some();
        assert!(alone.eventually(found).await, "{crash}: a promised record is lost: {promise:?}");
        if let Some(judged) = &promise.judged {
            let again = alone.submit(submission.clone(), VERDICT).await.unwrap();
            assert_eq!(again.judged.as_ref(), Some(judged), "{crash}: another verdict than was promised");
            let kept = match alone.core.store().confidential(judged.leaf).unwrap() {
                Confidential::Kept { body, .. } => body,
                _ => Vec::new(),
            };
            assert!(kept == Submission::from_bytes(submission).unwrap().confidential, "{crash}: a body is lost");
        }
    }
    for (_, digest, file) in files.iter().filter(|(at, ..)| *at <= crash.operations) {
        assert!(read_file(&alone.core, *digest).await.as_deref() == Some(&file[..]), "{crash}: a document is lost");
    }
    for (_, note) in cosigned.iter().filter(|(at, _)| *at <= crash.operations) {
        let claimed = note.claimed();
        let remembered = alone.core.status().cosigned_size;
        assert!(remembered >= claimed.size.get(), "{crash}: cosigned {} and forgot it: {remembered}", claimed.size);
        let roots = alone.core.store().roots_at(claimed.size).unwrap();
        assert_eq!(roots, claimed.roots, "{crash}: the ledger is not the one that was cosigned");
    }
    for (_, note) in published.iter().filter(|(at, _)| *at <= crash.operations) {
        let size = UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().size;
        let kept = alone.core.store().checkpoint_at(size).unwrap().map(|kept| kept.note);
        assert_eq!(kept.as_ref(), Some(note), "{crash}: a published checkpoint is lost");
        assert!(alone.core.status().published_size >= size.get(), "{crash}: {size} was published");
    }
    if polls_open.is_some_and(|at| at <= crash.operations) {
        let late = story.election.identification(1, 1, LATE_VOTER, START_MS);
        let promise = alone.submit(late, VERDICT).await.unwrap();
        let verdict = promise.judged.map(|judged| judged.verdict);
        assert!(verdict.is_some_and(|verdict| verdict.is_accepted()), "{crash}: the node does not go on");
    }
}

/// Tries every `PARTS`-th crash, starting at `part`, so that the parts can run in parallel.
fn every_crash(story: impl Future<Output = Story>, plan: &Plan, part: usize) -> usize {
    let story = block_on(story);
    let journal = story.disk.journal();
    let told = &story.told;
    let promises = told.promises.iter().map(|(at, ..)| *at);
    let notes = told.cosigned.iter().map(|(at, _)| *at).chain(told.published.iter().map(|(at, _)| *at));
    let places: Vec<usize> = promises.chain(notes).chain(told.files.iter().map(|(at, ..)| *at)).collect();
    let mut number = 0;
    journal.each_crash(plan, &places, |crash, disk| {
        if number % PARTS == part {
            block_on(recover(crash, &disk, &story));
        }
        number += 1;
    })
}

const PARTS: usize = 4;
const SOME: Plan = Plan { cuts_max: 2, combined_max: 2, outcomes: 2 };

#[test]
fn acknowledged_data_survives_a_node_crash_at_any_point_part_1() {
    let crashes = every_crash(voting(), &SOME, 0);
    assert!(crashes > 500, "{crashes}");
}

#[test]
fn acknowledged_data_survives_a_node_crash_at_any_point_part_2() {
    every_crash(voting(), &SOME, 1);
}

#[test]
fn acknowledged_data_survives_a_node_crash_at_any_point_part_3() {
    every_crash(voting(), &SOME, 2);
}

#[test]
fn acknowledged_data_survives_a_node_crash_at_any_point_part_4() {
    every_crash(voting(), &SOME, 3);
}

#[test]
#[ignore = ".ci/release stories: slow"]
fn shares_documents_and_seals_survive_a_node_crash_at_any_point() {
    for part in 0..PARTS {
        let crashes = every_crash(evening(), &SOME, part);
        assert!(crashes > 100, "{crashes}");
    }
}

#[test]
#[ignore = "manual: takes many minutes to try more cuts within each write, and more outcomes of unsynced writes"]
fn acknowledged_data_survives_a_node_crash_at_any_point_exhaustive() {
    let plan = Plan { cuts_max: 16, combined_max: 4, outcomes: 16 };
    let crashes = (0..PARTS).map(|part| every_crash(voting(), &plan, part)).fold(0, |_, all_parts| all_parts);
    assert!(crashes > 5_000, "{crashes}");
}
