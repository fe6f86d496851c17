//! Concurrent clients whose history is recorded for the linearizability check.
//!
//! Each voter tries to vote at two stations at once, through nodes that may be dead or partly or fully cut off, and
//! then resubmits. Meanwhile the registry asks whether the voter has been admitted. Every request and answer is
//! recorded with its start and end.

use super::directory::Directory;
use super::linear::{Act, AdmissionAnswer, RecordNumber, Span, is_linearizable};
use crate::load::AcknowledgedRecord;
use crate::rehearsal::Rehearsal;
use crate::wait::{GENEROUS, until};
use crate::world::{Voter, World};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, Question, SubmitOutcome, Transport};
use tamga_ledger::promise::Judgement;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::entropy::{OsEntropy, SeededEntropy, random_bytes};
use tokio::task::JoinSet;

/// The number of voters that the test's clients try to identify concurrently.
const AT_ONCE: usize = 8;
/// The maximum number of records created for one voter. After that, existing records are resubmitted.
const RECORDS_MAX: usize = 4;
/// Refusal codes that only mean that the node has not caught up yet.
const LAGGING: [&str; 2] = ["unknown-key", "not-ready"];
/// The timeouts after which a device gives up. The record's outcome is then unknown. A longer deadline would only
/// keep the clients waiting for a node that the test has cut off.
const PATIENCE: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(2),
    attempt: Duration::from_secs(2),
    wait: Duration::from_millis(1_500),
    backoff_min: Duration::from_millis(50),
    backoff_max: Duration::from_millis(400),
    window: 16,
};

/// One operation, with details that help to debug a failure.
#[derive(Debug, Clone)]
pub struct RecordedOperation {
    /// The input for the linearizability checker: the operation, its result, and its logical start and end times.
    pub span: Span,
    /// The node that was asked.
    pub node: u32,
    /// When the operation began, measured from the moment that the simulated clients started.
    pub at: Duration,
    /// The operation's duration.
    pub took: Duration,
    /// The record's leaf index, if the node's answer gave one.
    pub leaf: Option<u64>,
}

/// One voter's records and their outcomes.
#[derive(Debug, Default)]
struct File {
    records: Vec<Submission>,
    recorded: Vec<RecordedOperation>,
    judged: BTreeMap<RecordNumber, Judgement>,
}

#[derive(Debug)]
struct CrowdState {
    world: Arc<World>,
    clients: Vec<DeviceClient>,
    voters: Vec<Voter>,
    began: Instant,
    instants: AtomicU64,
    next: AtomicUsize,
    stop: AtomicBool,
    dice: SeededEntropy,
    files: Mutex<BTreeMap<Voter, File>>,
    acknowledged: Mutex<Vec<AcknowledgedRecord>>,
}

/// A group of concurrent clients that identify voters and record every request and answer.
#[derive(Debug)]
pub struct Crowd {
    shared: Arc<CrowdState>,
    workers: JoinSet<()>,
}

impl Crowd {
    /// Starts a crowd of clients that uses all nodes.
    #[must_use]
    pub fn start(rehearsal: &Rehearsal, seed: u64) -> Self {
        let world = Arc::clone(&rehearsal.world);
        let dial = Arc::new(Directory::from_rehearsal(rehearsal));
        let client = |node: u32| {
            let endpoint = NodeEndpoint { node, address: Directory::name(node), transport: Transport::Tls };
            let trust = Arc::clone(&world.trust);
            DeviceClient::new(trust, &[endpoint], PATIENCE, dial.clone(), Arc::new(OsEntropy)).unwrap()
        };
        // Order the voters so that consecutive ones belong to different stations.
        let voters =
            (0..world.plan.voters).flat_map(|number| (1..=4).map(move |home| Voter { home, number })).collect();
        let shared = Arc::new(CrowdState {
            clients: rehearsal.ids().map(client).collect(),
            world,
            voters,
            began: Instant::now(),
            instants: AtomicU64::new(0),
            next: AtomicUsize::new(0),
            stop: AtomicBool::new(false),
            dice: SeededEntropy::new(seed),
            files: Mutex::default(),
            acknowledged: Mutex::default(),
        });
        let mut workers = JoinSet::new();
        for _ in 0..AT_ONCE {
            workers.spawn(Arc::clone(&shared).work());
        }
        Self { shared, workers }
    }

    /// Returns the number of verdicts received so far.
    #[must_use]
    pub fn verdicts(&self) -> usize {
        self.shared.acknowledged().iter().filter(|one| one.promise.judged.is_some()).count()
    }

    /// Waits until `count` more verdicts have been received.
    pub async fn more(&self, count: usize) {
        let due = self.verdicts() + count;
        until("verdicts", async || {
            let found = self.verdicts();
            if found >= due { Ok(()) } else { Err(format!("{found} of {due}")) }
        })
        .await;
    }

    /// Waits for `count` more verdicts from nodes that are not in `than`, which shows that the rest of the cluster is
    /// making progress.
    pub async fn more_elsewhere(&self, than: &[u32], count: usize) {
        let elsewhere = || {
            let verdict = |one: &&AcknowledgedRecord| one.promise.judged.is_some() && !than.contains(&one.node);
            self.shared.acknowledged().iter().filter(verdict).count()
        };
        let due = elsewhere() + count;
        until("verdicts from the others", async || {
            let found = elsewhere();
            if found >= due { Ok(()) } else { Err(format!("{found} of {due}")) }
        })
        .await;
    }

    /// Waits for all clients to finish, then resubmits every record through another node. Each resubmission must return
    /// a verdict.
    ///
    /// # Panics
    /// If a worker panicked, or a record gets no verdict.
    pub async fn finish(mut self) -> ClientHistory {
        self.shared.stop.store(true, Ordering::Relaxed);
        while let Some(ended) = self.workers.join_next().await {
            ended.unwrap();
        }
        let shared = Arc::clone(&self.shared);
        let due: Vec<(Voter, RecordNumber)> = {
            let files = shared.files();
            let of = |(voter, file): (&Voter, &File)| {
                let voter = *voter;
                (0..file.records.len()).map(move |record| (voter, record as RecordNumber)).collect::<Vec<_>>()
            };
            files.iter().flat_map(of).collect()
        };
        let due = Arc::new(Mutex::new(due));
        let mut workers = JoinSet::new();
        for _ in 0..AT_ONCE {
            let shared = Arc::clone(&shared);
            let due = Arc::clone(&due);
            workers.spawn(async move {
                loop {
                    let Some((voter, record)) = due.lock().unwrap_or_else(PoisonError::into_inner).pop() else {
                        return;
                    };
                    shared.final_answer(voter, record).await;
                }
            });
        }
        while let Some(ended) = workers.join_next().await {
            ended.unwrap();
        }
        let files = std::mem::take(&mut *shared.files());
        let acknowledged = std::mem::take(&mut *shared.acknowledged());
        ClientHistory { voters: files.into_iter().map(|(voter, file)| (voter, file.recorded)).collect(), acknowledged }
    }
}

impl CrowdState {
    fn files(&self) -> MutexGuard<'_, BTreeMap<Voter, File>> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn acknowledged(&self) -> MutexGuard<'_, Vec<AcknowledgedRecord>> {
        self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn work(self: Arc<Self>) {
        while !self.stop.load(Ordering::Relaxed) {
            let place = self.next.fetch_add(1, Ordering::Relaxed);
            let voter = self.voters[place % self.voters.len()];
            self.attend(voter).await;
        }
    }

    /// Identifies a voter at two stations at once, then resubmits both records. Each request goes to a random node.
    async fn attend(&self, voter: Voter) {
        let [here, there] = stations_of(voter, self.draw(2));
        let first = self.record(voter, here);
        let second = self.record(voter, there);
        tokio::join!(self.identify(voter, first), self.identify(voter, second), self.read(voter));
        tokio::join!(self.identify(voter, second), self.identify(voter, first), self.read(voter));
        self.read(voter).await;
    }

    /// Sends a linearizable query, signed by the registry, that asks a node whether the voter has been admitted.
    async fn read(&self, voter: Voter) {
        let place = self.draw(self.clients.len());
        let question = Question { home_station: voter.home, tag: self.world.tag(voter), standing: None };
        let began = self.instant();
        let at = self.began.elapsed();
        let registry = self.world.keys.registry();
        let asked = self.clients[place].inquire(&question, &registry, SystemClock.now_ms());
        let answer = asked.await.ok().map(|verified| verified.answer);
        let ended = answer.is_some().then(|| self.instant());
        let span = Span { began, ended, act: Act::Read(answer.as_ref().map(|answer| answer.admitted.is_some())) };
        let took = self.began.elapsed().saturating_sub(at);
        let leaf = answer.and_then(|answer| answer.admitted).map(LeafIndex::get);
        self.files().entry(voter).or_default().recorded.push(RecordedOperation {
            span,
            node: place as u32 + 1,
            at,
            took,
            leaf,
        });
    }

    /// Creates an identification record for the voter at a station. If the voter already has `RECORDS_MAX` records,
    /// picks one of those instead.
    fn record(&self, voter: Voter, station: u32) -> RecordNumber {
        let mut files = self.files();
        let file = files.entry(voter).or_default();
        if file.records.len() < RECORDS_MAX {
            file.records.push(self.world.identification(station, voter));
            return (file.records.len() - 1) as RecordNumber;
        }
        self.draw(file.records.len()) as RecordNumber
    }

    async fn identify(&self, voter: Voter, record: RecordNumber) -> bool {
        let place = self.draw(self.clients.len());
        self.identify_through(voter, record, place).await
    }

    /// Submits a record, adds the attempt to the history, and returns whether it got a verdict.
    async fn identify_through(&self, voter: Voter, record: RecordNumber, place: usize) -> bool {
        let submission = self.files()[&voter].records[usize::from(record)].clone();
        let began = self.instant();
        let at = self.began.elapsed();
        let answer = self.clients[place].submit(&submission).await;
        let judged = match answer.map(|answered| (answered.outcome, answered.node)) {
            Ok((SubmitOutcome::Promised { promise, .. }, node)) => {
                let judged = promise.judged.clone();
                self.acknowledged().push(AcknowledgedRecord { promise, node });
                judged
            }
            // A node that has just started does not know every key yet.
            Ok((SubmitOutcome::Refused { refusal, .. }, _)) if LAGGING.contains(&refusal.code.as_str()) => None,
            Ok((SubmitOutcome::Refused { refusal, .. }, node)) => {
                panic!("{voter:?} was refused at admission by node {node}: {}: {}", refusal.code, refusal.text)
            }
            // No node answered in time, so the outcome is unknown.
            Err(_) => None,
        };
        // Read the clock after the answer, so that the recorded end is never too early.
        let ended = judged.is_some().then(|| self.instant());
        let admission = judged.as_ref().map(to_answer);
        let span = Span { began, ended, act: Act::Identify(record, admission) };
        let took = self.began.elapsed().saturating_sub(at);
        let leaf = judged.as_ref().map(|judged| judged.leaf.get());
        let mut files = self.files();
        let file = files.entry(voter).or_default();
        file.recorded.push(RecordedOperation { span, node: place as u32 + 1, at, took, leaf });
        if let Some(judged) = judged {
            let before = file.judged.entry(record).or_insert_with(|| judged.clone());
            assert_eq!(*before, judged, "{voter:?}: two answers about record {record}");
            return true;
        }
        false
    }

    async fn final_answer(&self, voter: Voter, record: RecordNumber) {
        let place = (voter.number as usize + usize::from(record)) % self.clients.len();
        let began = Instant::now();
        while !self.identify_through(voter, record, place).await {
            assert!(began.elapsed() < GENEROUS, "nobody says what became of record {record} of {voter:?}");
        }
    }

    fn instant(&self) -> u64 {
        self.instants.fetch_add(1, Ordering::SeqCst)
    }

    fn draw(&self, sides: usize) -> usize {
        u16::from_le_bytes(random_bytes::<2>(&self.dice)) as usize % sides
    }
}

/// Picks the two stations that a voter visits, out of these three: the voter's home station, a station in the other
/// constituency, and the station that serves only remote voters.
fn stations_of(voter: Voter, draw: usize) -> [u32; 2] {
    let away = if voter.home <= 2 { 3 } else { 1 } + voter.number % 2;
    [[voter.home, away], [away, 5], [voter.home, 5]][(voter.number as usize + draw) % 3]
}

fn to_answer(judged: &Judgement) -> AdmissionAnswer {
    match &judged.verdict {
        Verdict::Accepted(_) => AdmissionAnswer::Admitted,
        Verdict::Refused(Refusal::AlreadyAdmitted) => AdmissionAnswer::Already,
        other @ Verdict::Refused(_) => panic!("leaf {}: {other}", judged.leaf),
    }
}

/// The recorded history of all requests and answers.
#[derive(Debug)]
pub struct ClientHistory {
    /// Each voter's operations, in the order in which they ended.
    pub voters: BTreeMap<Voter, Vec<RecordedOperation>>,
    /// Every promise received.
    pub acknowledged: Vec<AcknowledgedRecord>,
}

impl ClientHistory {
    /// Asserts that each voter's history is linearizable, and that the histories are not trivial.
    ///
    /// # Panics
    /// If a voter's history is not linearizable. The message shows that history.
    pub fn is_linearizable(&self) {
        for (voter, recorded) in &self.voters {
            let spans: Vec<Span> = recorded.iter().map(|one| one.span).collect();
            let listed = || recorded.iter().map(|one| format!("\n  {one:?}")).collect::<String>();
            assert!(is_linearizable(&spans), "{voter:?} was not treated as one voter:{}", listed());
        }
        let acts = self.voters.values().map(Vec::len).sum::<usize>();
        let admitted = |recorded: &&Vec<RecordedOperation>| {
            recorded.iter().any(|one| matches!(one.span.act, Act::Identify(_, Some(AdmissionAnswer::Admitted))))
        };
        let admitted = self.voters.values().filter(admitted).count();
        // All records were judged in the end, so one of each voter's records must have admitted them.
        assert_eq!(admitted, self.voters.len());
        let reads = |one: &&RecordedOperation| matches!(one.span.act, Act::Read(Some(_)));
        let reads = self.voters.values().flatten().filter(reads).count();
        assert!(reads > 0, "nobody's question was answered");
        let unknown = self.voters.values().flatten().filter(|one| !one.span.act.is_known()).count();
        println!("linearizable: {} voters, {acts} acts ({reads} reads), {unknown} with unknown end", self.voters.len());
    }
}
