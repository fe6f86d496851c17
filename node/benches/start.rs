//! Measures the cost of a long ledger: `TAMGA_BENCH_ENTRIES=2000000 cargo bench --package tamga-node --bench start`.
//!
//! Method: a ledger of identifications (two signatures each, confidential bodies, a published checkpoint every 1,000
//! entries) is built straight into a node's folder. The node is started with everything to replay, and then with the
//! state that it saved at its end. A start is timed until `Core::start` returns. The log has this one member, so it
//! spends no time catching up with others.
//!
//! Then the node is used: 500 verdicts and 500 receipts one after the other, and 20,000 verdicts with 64 in flight.
//!
//! Memory is measured in a separate process, because this one has also held the builder's state and the allocator keeps
//! much of what was freed. The last start uses the state that was saved before the node was used, as after a crash.

#![recursion_limit = "256"]
#![allow(clippy::unwrap_used, unreachable_pub, dead_code, reason = "a measurement that shares the tests' cluster")]

#[path = "../tests/core/cluster.rs"]
mod cluster;

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rayon::prelude::*;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::judge::{IntegrationOutcome, NewLeaf};
use tamga_ledger::kinds::{Phase, Stage};
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, SignedNote};
use tamga_ledger::state::State;
use tamga_ledger::submission::{
    Authentic, Confidential, KeyRing, RandomnessSource, Submission, authenticate, authenticate_all,
};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_node::core::Answer;
use tamga_node::testing::{AloneSetup, TestElection, alone_deps, secrets};
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_store::{LogPosition, NewEntry, Options, Store};

use cluster::{Cluster, now_ms};

const VOTERS: u32 = 3_400;
/// A timeout longer than any answer takes.
const PATIENCE: Duration = Duration::from_secs(30);
const FRAME: usize = 500;
/// The number of voters to identify with a single client and (below) with many clients.
const ONE_BY_ONE: u64 = 500;
const AT_ONCE: u64 = 20_000;
const IN_FLIGHT: u64 = 64;
/// The environment variable that passes the election's founding time and folder to the child process.
const ALONE: &str = "TAMGA_BENCH_ALONE";

#[tokio::main]
async fn main() {
    let level = tracing_subscriber::fmt().with_env_filter(tracing_subscriber::EnvFilter::from_default_env());
    level.init();
    let entries = std::env::var("TAMGA_BENCH_ENTRIES").ok().and_then(|text| text.parse().ok()).unwrap_or(50_000_u64);
    let voters = entries + ONE_BY_ONE + AT_ONCE;
    let stations = u32::try_from(voters / u64::from(VOTERS) + 1).unwrap();
    let founded = |folder: &Path, at_ms| {
        let mut cluster = Cluster::new(folder, TestElection::in_a_hurry(stations, VOTERS, at_ms));
        // The other nodes never run, so they must not become members of the log.
        cluster.tuning.reconcile = false;
        cluster.tuning.recall = false;
        cluster
    };
    if let Ok(alone) = std::env::var(ALONE) {
        let (founded_ms, folder) = alone.split_once(' ').unwrap();
        return start_alone(founded(Path::new(folder), founded_ms.parse().unwrap())).await;
    }
    let folder = tempfile::tempdir().unwrap();
    let founded_ms = now_ms();
    let mut cluster = founded(folder.path(), founded_ms);
    cluster.tuning.save_entries = u64::MAX;
    // Create a log whose only member is node 1, and a ledger with the genesis record.
    let deps = alone_deps(Arc::new(OsDisk), Arc::new(SystemClock), Arc::new(OsEntropy), Arc::new(ThreadPool));
    AloneSetup::new(&cluster.election, &cluster.node_folder(1), deps).begin().await.unwrap();
    cluster.start_node(1).await;
    cluster.wait_ready().await;
    cluster.stop_node(1).await;

    let ledger = cluster.node_folder(1).join("ledger");
    let mut builder = Builder::open(&ledger, Arc::clone(&cluster.election), stations);
    let begun = Instant::now();
    builder.prepare();
    builder.identify(entries);
    println!("built {} entries in {:.1} s", builder.state.head().size, begun.elapsed().as_secs_f64());
    // Nothing more can be built once the node has run: its log may be in a later term than the builder's positions, and
    // openraft panics at a ledger that continues in an earlier one.
    drop(builder);

    start(&mut cluster, "everything replayed").await;
    start(&mut cluster, "from the saved state").await;

    let state = cluster.node_folder(1).join("state");
    let before_use = folder.path().join("before-use");
    copy_files(&state, &before_use);
    serve(&mut cluster, stations, entries).await;

    let mut alone = std::process::Command::new(std::env::current_exe().unwrap());
    assert!(alone.env(ALONE, format!("{founded_ms} {}", folder.path().display())).status().unwrap().success());

    std::fs::remove_dir_all(&state).unwrap();
    std::fs::rename(&before_use, &state).unwrap();
    start(&mut cluster, "from the saved state and the entries behind it").await;
}

fn copy_files(from: &Path, to: &Path) {
    std::fs::create_dir(to).unwrap();
    for file in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

async fn start_alone(mut cluster: Cluster) {
    let begun = Instant::now();
    cluster.start_node(1).await;
    let took = begun.elapsed().as_secs_f64();
    cluster.wait_ready().await;
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let memory = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap_or("unknown").trim();
    println!("in a process of its own: started in {took:.2} s; memory at most {memory}");
    cluster.stop().await;
}

/// Uses the node as voters and readers do.
async fn serve(cluster: &mut Cluster, stations: u32, used: u64) {
    cluster.start_node(1).await;
    cluster.wait_ready().await;
    let identify = |voter: u64| {
        let station = (voter % u64::from(stations)) as u32 + 1;
        let voter = (voter / u64::from(stations)) as u32;
        cluster.election.identification(station, station, voter, now_ms())
    };
    let core = Arc::clone(cluster.core(1));
    let mut verdicts = Vec::new();
    let mut receipts = Vec::new();
    for voter in used..used + ONE_BY_ONE {
        let submission = identify(voter);
        let begun = Instant::now();
        let promise = cluster.submit(1, submission).await;
        verdicts.push(begun.elapsed());
        assert!(promise.judged.unwrap().verdict.is_accepted());
        // Pick a leaf in the published part of the ledger.
        let leaf = LeafIndex::new((voter * 7_919) % used).unwrap();
        let begun = Instant::now();
        core.receipt(leaf, PATIENCE).await.unwrap();
        receipts.push(begun.elapsed());
    }
    let first = used + ONE_BY_ONE;
    let submissions: Vec<_> = (first..first + AT_ONCE).map(identify).collect();
    let begun = Instant::now();
    let lanes = submissions.chunks(submissions.len().div_ceil(IN_FLIGHT as usize)).map(|lane| {
        let core = Arc::clone(&core);
        let lane = lane.to_vec();
        tokio::spawn(async move {
            for submission in lane {
                assert!(matches!(core.submit(submission, Some(PATIENCE)).await, Answer::Promise(_)));
            }
        })
    });
    for lane in lanes.collect::<Vec<_>>() {
        lane.await.unwrap();
    }
    let rate = AT_ONCE as f64 / begun.elapsed().as_secs_f64();
    let median = |times: &mut Vec<Duration>| {
        times.sort_unstable();
        times[times.len() / 2]
    };
    println!(
        "in use: a verdict {:.2?}, a receipt {:.2?}, {rate:.0} records a second with {IN_FLIGHT} in flight",
        median(&mut verdicts),
        median(&mut receipts)
    );
    cluster.stop().await;
}

async fn start(cluster: &mut Cluster, what: &str) {
    let begun = Instant::now();
    cluster.start_node(1).await;
    let took = begun.elapsed();
    let replayed = cluster.core(1).status().replayed_entries;
    let begun = Instant::now();
    cluster.stop_node(1).await;
    println!(
        "{what}: started in {:.2} s, {replayed} entries replayed; stopped in {:.2} s",
        took.as_secs_f64(),
        begun.elapsed().as_secs_f64()
    );
}

/// Builds the ledger that a node would write, without consensus.
struct Builder {
    election: Arc<TestElection>,
    trust: Trust,
    stations: u32,
    state: State,
    store: Store,
    position: LogPosition,
    voter: u64,
}

impl Builder {
    fn open(ledger: &Path, election: Arc<TestElection>, stations: u32) -> Self {
        let trust = Trust::from_submission(election.genesis().clone(), None).unwrap();
        let store = Store::open(Arc::new(OsDisk), ledger, Options::default()).unwrap().0;
        let position = store.position().unwrap();
        Self { election, trust, stations, state: State::empty(), store, position, voter: 0 }
    }

    fn prepare(&mut self) {
        let genesis = authenticate(&self.election.genesis().to_bytes(), &ElectionId::ZERO, &self.state).unwrap();
        let written = self.store.entry(LeafIndex::ZERO).unwrap();
        self.state.replay(&Entry::from_bytes(&written).unwrap(), &written, genesis).unwrap();
        assert_eq!(self.state.head(), self.store.head(), "only the genesis record is there");
        let election = Arc::clone(&self.election);
        for record in election.preparation().into_iter().chain(election.appointment()) {
            self.accept(&record);
        }
        // A seal must name the head at the end of a checkpoint interval.
        std::thread::sleep(Duration::from_millis(self.trust.election().checkpoint_interval_ms));
        self.accept(&election.seal(Stage::Roll, &self.state.head(), None));
        for station in 1..=self.stations {
            self.accept(&election.phase(station, Phase::Open));
        }
    }

    fn accept(&mut self, record: &[u8]) {
        self.append(vec![authenticate(record, &self.election.id(), &self.state).unwrap()]);
    }

    fn identify(&mut self, entries: u64) {
        let end = self.voter + entries;
        let mut keys = KeyRing::of_rules(self.state.rules());
        keys.extend(self.state.keys());
        while self.voter < end {
            let voters = self.voter..end.min(self.voter + FRAME as u64);
            self.voter = voters.end;
            let election = &self.election;
            let stations = u64::from(self.stations);
            let now = now_ms();
            let identify = |voter: u64| {
                let station = (voter % stations) as u32 + 1;
                let voter = (voter / stations) as u32;
                let record = election.identification(station, station, voter, now);
                ((), Some((Submission::from_bytes(&record).unwrap(), election.id())))
            };
            let voters: Vec<u64> = voters.collect();
            let authenticate = |voters: &[u64]| {
                let due = voters.iter().copied().map(identify);
                let all = authenticate_all(due, &keys, Confidential::Required, RandomnessSource::Public);
                all.into_iter().map(|((), record)| record.unwrap().unwrap())
            };
            let records: Vec<Authentic> = voters.par_chunks(FRAME / 2).flat_map_iter(authenticate).collect();
            self.append(records);
            if self.voter.is_multiple_of(1_000) {
                self.publish();
            }
        }
        self.publish();
        self.store.sync().unwrap();
    }

    fn append(&mut self, records: Vec<Authentic>) {
        let leaves: Vec<NewLeaf> = records
            .into_iter()
            .map(|record| match self.state.integrate(now_ms(), record) {
                IntegrationOutcome::Leaf(leaf) if leaf.verdict.is_accepted() => *leaf,
                other => panic!("{other:?}"),
            })
            .collect();
        let class = |leaf: &NewLeaf| leaf.kind.confidential_class().map_or(0, |class| class as u8);
        let entries: Vec<NewEntry<'_>> = leaves
            .iter()
            .map(|leaf| NewEntry { entry: &leaf.entry, confidential: &leaf.confidential, class: class(leaf) })
            .collect();
        self.position.index += 1;
        self.store.append(self.position, &entries).unwrap();
    }

    fn publish(&self) {
        let head = self.state.head();
        let checkpoint = Checkpoint { origin: self.trust.origin().clone(), size: head.size, roots: head.roots };
        let mut note = SignedNote::new_unsigned(checkpoint.to_string()).unwrap();
        for node in 1..=self.election.nodes() {
            let name = KeyName::new(&self.trust.node(node).unwrap().keys.cosigner_name).unwrap();
            let line = CosignerKey::new(name, secrets(node).cosigner).unwrap().cosign(&note, now_ms() / 1_000).unwrap();
            note.add(line).unwrap();
        }
        let line = LogKey::new(self.trust.origin().clone(), secrets(1).log).unwrap().sign(&note);
        note.add(line).unwrap();
        self.store.archive_checkpoint(head.size, now_ms(), &note.to_string()).unwrap();
    }
}
