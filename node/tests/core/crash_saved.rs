//! Crashes a node at every point around the files of its saved judging state. A restart must load the state correctly
//! or not at all. It must also use what was saved, and judge only the later entries again.

use crate::crash_points::block_on;
use crate::prelude::*;
use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::state_cache;
use tamga_ledger::state_cache::HEAD_BYTES_MAX;

const START_MS: u64 = 1_760_000_000_000;
/// A time step longer than the checkpoint interval.
const STEP_MS: u64 = 700;
const NODES: u32 = 3;
const VOTERS: u32 = 16;
const SAVE_ENTRIES: u64 = 3;
const VERDICT: Duration = Duration::from_secs(10);

fn state_folder() -> PathBuf {
    Path::new("/data/node/state").to_owned()
}

fn setup(election: &TestElection, disk: &SimDisk, clock: &Arc<ManualClock>) -> AloneSetup {
    let entropy = Arc::new(SeededEntropy::new(31));
    let deps = alone_deps(Arc::new(disk.clone()), Arc::clone(clock) as _, entropy, Arc::new(Inline));
    let tuning = Tuning { save_entries: SAVE_ENTRIES, ..alone_tuning() };
    AloneSetup { tuning, ..AloneSetup::new(election, Path::new("/data/node"), deps) }
}

/// Returns the size of the saved state, according to its head.
fn saved_size(election: &TestElection, disk: &SimDisk) -> u64 {
    let head = disk.read(&state_folder().join("head"), HEAD_BYTES_MAX).unwrap_or_default();
    state_cache::peek(&head, &election.id()).map_or(0, |peek| peek.head.size.get())
}

/// Returns the whole saved state. It moves everything to the on-disk index first, so that states with different indexes
/// can be compared.
fn dump(story: &Story, disk: &SimDisk) -> (Vec<u8>, String) {
    let folder = StateFolder::new(Arc::new(disk.clone()), state_folder());
    let mut state = state_cache::load_from(&folder, &story.election.id()).unwrap().state;
    if let Some(flush) = state.prepare_flush(1) {
        state.finish_flush(flush.write(&folder).unwrap());
    }
    let leaves: Vec<_> = story.records.iter().map(|id| state.leaf_of(id)).collect();
    let shelved = format!("{leaves:?} {:?}", state.admitted());
    assert_eq!(folder.failure(), None);
    (tamga_ledger::codec::encode(&state), shelved)
}

struct Story {
    disk: SimDisk,
    clock: Arc<ManualClock>,
    election: TestElection,
    /// The disk journal's length after each save, and the size that was saved.
    saved: Vec<(usize, u64)>,
    /// The ids of the identifications.
    records: Vec<RecordId>,
}

impl Story {
    async fn identify(&mut self, alone: &Alone, voters: std::ops::Range<u32>) {
        for voter in voters {
            self.clock.advance(STEP_MS / 4);
            let record = self.election.identification(1, 1, voter, START_MS);
            let promise = alone.submit(record, VERDICT).await.unwrap();
            assert!(promise.judged.is_some());
            self.records.push(promise.record);
        }
        self.publish(alone).await;
    }

    /// Publishes a checkpoint, and waits until the state at that size is saved.
    async fn publish(&mut self, alone: &Alone) {
        self.clock.advance(STEP_MS);
        let cut = |alone: &Alone| alone.core.status().cut_size == alone.core.store().size().get();
        assert!(alone.eventually(cut).await, "after a while without records all of them are cut");
        alone.publish(&other_cosigners(&self.election), START_MS / 1_000).await.unwrap();
        let size = alone.core.store().size().get();
        let due = size.saturating_sub(SAVE_ENTRIES);
        assert!(alone.eventually(|_| saved_size(&self.election, &self.disk) > due).await, "{size}");
        self.saved.push((self.disk.recorded(), saved_size(&self.election, &self.disk)));
    }
}

/// Runs the node twice, with several saves each time. The first run shuts down cleanly, which saves once more.
async fn story() -> Story {
    let disk = SimDisk::new(1);
    let clock = Arc::new(ManualClock::at(START_MS));
    let election = TestElection::new(NODES, 1, VOTERS, START_MS);
    setup(&election, &disk, &clock).begin().await.unwrap();
    disk.record();
    let mut story = Story { disk, clock, election, saved: Vec::new(), records: Vec::new() };
    let start = |story: &Story| setup(&story.election, &story.disk, &story.clock);

    let alone = start(&story).start().await.unwrap();
    let submit = async |record| {
        story.clock.advance(STEP_MS / 4);
        alone.submit(record, VERDICT).await.unwrap().judged.unwrap().verdict.is_accepted()
    };
    story.election.open_polls(&alone.core, &submit, async || story.clock.advance(STEP_MS)).await;
    for filing in story.election.paperwork(1) {
        assert!(submit(filing.submission.to_bytes().into()).await);
    }
    story.publish(&alone).await;
    story.identify(&alone, 0..4).await;
    story.identify(&alone, 4..6).await;
    alone.core.shutdown().await;
    drop(alone);
    story.saved.push((story.disk.recorded(), saved_size(&story.election, &story.disk)));

    let alone = start(&story).start().await.unwrap();
    story.identify(&alone, 6..10).await;
    story.identify(&alone, 10..14).await;
    story
}

/// The result of a restart.
struct RestartOutcome {
    /// The state after the restart.
    state: (Vec<u8>, String),
    /// The number of entries that were judged again.
    replayed: u64,
    /// The size that the node knew to be published when it started.
    published: u64,
}

/// Starts the node and shuts it down cleanly.
async fn restart_and_stop(story: &Story, disk: &SimDisk) -> Result<RestartOutcome, String> {
    let clock = Arc::new(ManualClock::at(START_MS + 60_000));
    let alone = setup(&story.election, disk, &clock).start().await.map_err(|error| error.to_string())?;
    let status = alone.core.status();
    if status.outbox_records > 0 {
        return Err("something is under way, and both starts would take it up at times of their own".to_owned());
    }
    alone.core.shutdown().await;
    let state = dump(story, disk);
    Ok(RestartOutcome { state, replayed: status.replayed_entries, published: status.published_size })
}

/// Checks the recovery from one crash, and returns whether the saved state was used.
async fn recover(crash: &Crash<'_>, disk: &SimDisk, story: &Story) -> bool {
    let without = disk.fork(7);
    // The folder may not exist yet.
    for name in without.list(&state_folder()).unwrap_or_default() {
        without.remove(&state_folder().join(name)).unwrap();
    }
    let told = story.saved.iter().rfind(|(at, _)| *at <= crash.operations).map_or(0, |(_, size)| *size);
    let saved = saved_size(&story.election, disk);
    assert!(saved >= told, "{crash}: {told} entries were saved, and the head names {saved}");
    let judged = restart_and_stop(story, &without).await.unwrap_or_else(|why| panic!("{crash}: {why}"));
    let loaded = restart_and_stop(story, disk).await.unwrap_or_else(|why| panic!("{crash}: {why}"));
    assert!(loaded.state == judged.state, "{crash}: the saved state is not what judging gives");
    let all = judged.replayed;
    assert!(saved <= all, "{crash}: {saved} entries are saved, and the ledger has {all}");
    // A node with an in-memory index, like this one, cannot use a saved state that is ahead of the published view.
    let useful = if saved <= loaded.published { saved } else { 0 };
    assert_eq!(loaded.replayed, all - useful, "{crash}: of {all} entries {saved} were saved");
    useful > 0
}

#[test]
#[ignore = ".ci/run: slow"]
fn state_saved_during_a_crash_is_loaded_correctly_or_not_at_all() {
    let story = block_on(story());
    let files = story.disk.list(&state_folder()).unwrap();
    let shelved_twice =
        !files.iter().any(|name| name == "journal-1") && files.iter().any(|name| name.ends_with("-marks"));
    assert!(shelved_twice, "{files:?}");
    let journal = story.disk.journal();
    let places: Vec<usize> = story.saved.iter().map(|(at, _)| *at).collect();
    let touches = |at: Option<usize>| {
        let operation = at.and_then(|at| journal.operations().get(at));
        operation.is_some_and(|operation| operation.path().starts_with(state_folder()))
    };
    let plan = Plan { cuts_max: 6, combined_max: 4, outcomes: 6 };
    let mut tried = 0;
    let mut used = 0;
    journal.each_crash(&plan, &places, |crash, disk| {
        if touches(Some(crash.operations)) || touches(crash.operations.checked_sub(1)) {
            tried += 1;
            used += u32::from(block_on(recover(crash, &disk, &story)));
        }
    });
    assert!(tried > 100 && used > tried / 2, "{used} of {tried}");
}
