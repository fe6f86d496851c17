//! Crashes the log at every point of a short scenario: at each operation, at each byte of each write, and with each
//! possible outcome for unsynced data.

use tamga_platform::sim_disk::{Crash, Plan, SimDisk};

use super::*;

/// A segment size small enough that the test switches segments several times and purges whole segments.
const SEGMENT_BYTES: u64 = 2_048;

/// The log's expected contents after one step of the test scenario.
#[derive(Debug, Clone, PartialEq, Eq)]
struct LogContents {
    entries: Vec<WalEntry>,
    vote: Option<RaftVote>,
    purged: Option<LogPosition>,
}

/// One step of the test scenario, with the log's expected contents after it. It also records how many disk operations
/// had been performed when the step was requested, and when it was acknowledged.
#[derive(Debug)]
struct ExpectedState {
    asked: usize,
    answered: usize,
    held: LogContents,
}

struct Story {
    disk: SimDisk,
    wal: Wal,
    told: Vec<ExpectedState>,
}

impl Story {
    fn held(&self) -> LogContents {
        self.told.last().unwrap().held.clone()
    }

    fn acknowledge(&mut self, asked: usize, held: LogContents) {
        self.told.push(ExpectedState { asked, answered: self.disk.recorded(), held });
    }

    async fn append(&mut self, term: u64, indexes: std::ops::Range<u64>) {
        let asked = self.disk.recorded();
        let mut held = self.held();
        held.entries.extend(entries(term, indexes.clone()));
        queue(&self.wal, entries(term, indexes)).await.unwrap().await.unwrap().unwrap();
        self.acknowledge(asked, held);
    }

    async fn vote(&mut self, term: u64) {
        let asked = self.disk.recorded();
        let mut held = self.held();
        held.vote = Some(vote(term));
        self.wal.save_vote(vote(term)).await.unwrap();
        self.acknowledge(asked, held);
    }

    /// Truncates the log. A truncation is not acknowledged separately, and is written together with the next log
    /// operation.
    fn truncate(&mut self, after: u64) {
        let asked = self.disk.recorded();
        let mut held = self.held();
        held.entries.retain(|entry| entry.position.index <= after);
        self.wal.truncate(Some(after)).unwrap();
        self.told.push(ExpectedState { asked, answered: usize::MAX, held });
    }

    async fn purge(&mut self, upto: LogPosition) {
        let asked = self.disk.recorded();
        let mut held = self.held();
        held.entries.retain(|entry| entry.position.index > upto.index);
        held.purged = Some(upto);
        self.wal.purge(upto).await.unwrap();
        self.acknowledge(asked, held);
    }
}

async fn open_strict(disk: &SimDisk) -> Result<Wal, WalError> {
    let deps = WalDeps {
        disk: Arc::new(disk.clone()),
        clock: Arc::new(ManualClock::at(1_000)),
        entropy: Arc::new(SeededEntropy::new(disk.changes() + 9)),
        blocking: Arc::new(Inline),
    };
    Wal::open(deps, settings(SEGMENT_BYTES)).await
}

async fn story() -> (SimDisk, Vec<ExpectedState>) {
    let disk = SimDisk::new(1);
    disk.record();
    let wal = open_strict(&disk).await.unwrap();
    let nothing = LogContents { entries: vec![], vote: None, purged: None };
    let mut story = Story { disk, wal, told: vec![ExpectedState { asked: 0, answered: 0, held: nothing }] };
    story.vote(1).await;
    for index in 0..8 {
        story.append(1, index..index + 1).await;
        story.wal.save_committed(Some(at(1, index))).unwrap();
    }
    // More than a segment in one frame.
    story.append(1, 8..40).await;
    story.vote(2).await;
    story.truncate(30);
    story.append(2, 31..34).await;
    for index in 34..60 {
        story.append(2, index..index + 1).await;
    }
    story.purge(at(2, 33)).await;
    // A rewrite changes nothing that can be read, so every crash within it must leave the state of the last step.
    assert!(story.wal.rewrite().await.unwrap());
    story.append(2, 60..62).await;
    story.purge(at(2, 80)).await;
    story.vote(3).await;
    story.append(3, 81..83).await;
    story.wal.close().await.unwrap();
    (story.disk, story.told)
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(work)
}

/// Opens the log after a crash and checks that it still works. The log's contents must match either the scenario's last
/// acknowledged operation, or a later operation that had started before the crash.
fn recover(crash: &Crash<'_>, disk: &SimDisk, told: &[ExpectedState]) {
    let answered = told.iter().rposition(|step| step.answered <= crash.operations).unwrap();
    let asked = told.iter().rposition(|step| step.asked <= crash.operations).unwrap();
    let found = block_on(async {
        let wal = open_strict(disk).await.unwrap_or_else(|error| panic!("{crash}: {error}"));
        let (vote, purged) = wal.with_view(|view| (view.vote, view.purged));
        LogContents { entries: all(&wal).await, vote, purged }
    });
    let possible = told[answered..=asked.max(answered)].iter().any(|step| step.held == found);
    assert!(possible, "{crash}: {found:?} is no state between steps {answered} and {asked}");
    // The recovered state must be durable, and the log must accept new entries after it.
    disk.power_loss();
    block_on(async {
        let wal = open_strict(disk).await.unwrap_or_else(|error| panic!("{crash}, and power lost after it: {error}"));
        assert_eq!(all(&wal).await, found.entries, "{crash}, and power lost after it");
        let next = wal.with_view(|view| view.last()).map_or(0, |last| last.index + 1);
        append(&wal, 9, next..next + 1).await;
    });
    disk.power_loss();
    block_on(async {
        let wal = open_strict(disk).await.unwrap_or_else(|error| panic!("{crash}, and written on: {error}"));
        assert_eq!(all(&wal).await.len(), found.entries.len() + 1, "{crash}, and written on");
    });
}

#[test]
fn acknowledged_wal_writes_survive_a_crash_at_every_point() {
    let (disk, told) = block_on(story());
    let journal = disk.journal();
    assert!(journal.operations().iter().filter(|operation| operation.is_sync()).count() > 60);
    let promises: Vec<usize> = told.iter().map(|step| step.answered).collect();
    let plan = Plan { cuts_max: 64, ..Plan::default() };
    let crashes = journal.each_crash(&plan, &promises, |crash, disk| recover(crash, &disk, &told));
    assert!(crashes > 2_000, "{crashes}");
}
