//! All nodes are shut down and restarted one after another while stations keep submitting. Every request is answered,
//! and no acknowledged record is lost.
//!
//! A station here is a well-behaved client: it knows all nodes and sends the same bytes again until somebody answers,
//! within the deadline that devices have by default. Odd stations use a stream, even ones single calls.
//!
//! `.ci/upgrade` builds the previous release's node, and runs the upgrade from it.

use crate::prelude::*;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use tamga_device::{DeviceError, NodeAnswer, NodeEndpoint, SubmitOutcome, SubmitStream};
use tamga_ledger::promise::Promise;
use tamga_tests::load::AcknowledgedRecord;
use tamga_tests::world::{STATIONS, Voter, World};
use tokio::task::JoinSet;

/// The number of answers to wait for with every node up, and again with one down.
const SOME: usize = 60;

/// The transport that a station uses.
enum StationTransport {
    Calls(DeviceClient),
    Stream(SubmitStream),
}

impl StationTransport {
    async fn submit(&self, record: &Submission) -> Result<NodeAnswer, DeviceError> {
        match self {
            Self::Calls(client) => client.submit(record).await,
            Self::Stream(stream) => stream.submit(record).await,
        }
    }
}

/// Stations that resubmit each record until it is answered.
struct Stations {
    answered: Arc<AtomicUsize>,
    /// The stations pause once they have this many answers.
    answers_max: Arc<AtomicUsize>,
    failed: Arc<Mutex<Vec<String>>>,
    promises: Arc<Mutex<Vec<AcknowledgedRecord>>>,
    stop: Arc<AtomicBool>,
    tasks: JoinSet<()>,
}

impl Stations {
    fn begin(rehearsal: &Rehearsal) -> Self {
        let mut stations = Self {
            answered: Arc::default(),
            answers_max: Arc::new(AtomicUsize::new(usize::MAX)),
            failed: Arc::default(),
            promises: Arc::default(),
            stop: Arc::default(),
            tasks: JoinSet::new(),
        };
        let endpoints: Vec<NodeEndpoint> = rehearsal.ids().map(|id| rehearsal.endpoint_of(id)).collect();
        for (station, _) in STATIONS {
            let mut endpoints = endpoints.clone();
            endpoints.rotate_left(station as usize % rehearsal.world.plan.nodes as usize);
            let client = rehearsal.client_with(&endpoints, DeviceOptions::default());
            let line = if station % 2 == 1 {
                StationTransport::Stream(client.stream(0))
            } else {
                StationTransport::Calls(client)
            };
            let world = Arc::clone(&rehearsal.world);
            let answered = Arc::clone(&stations.answered);
            let answers_max = Arc::clone(&stations.answers_max);
            let failed = Arc::clone(&stations.failed);
            let promises = Arc::clone(&stations.promises);
            let stop = Arc::clone(&stations.stop);
            stations.tasks.spawn(async move {
                for voter in voters(&world, station).into_iter().cycle() {
                    while answered.load(Ordering::Relaxed) >= answers_max.load(Ordering::Relaxed) {
                        tokio::time::sleep(Duration::from_millis(20)).await;
                    }
                    if stop.load(Ordering::Relaxed) {
                        return;
                    }
                    match line.submit(&world.identification(station, voter)).await {
                        Ok(NodeAnswer { outcome: SubmitOutcome::Promised { promise, .. }, node, .. }) => {
                            promises.lock().unwrap().push(AcknowledgedRecord { promise, node });
                        }
                        Ok(NodeAnswer { outcome: SubmitOutcome::Refused { refusal, .. }, node, .. }) => {
                            failed.lock().unwrap().push(format!("node {node} refused: {}", refusal.code));
                        }
                        Err(error) => failed.lock().unwrap().push(error.to_string()),
                    }
                    answered.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        stations
    }

    async fn more(&self, count: usize) {
        let due = self.answered.load(Ordering::Relaxed) + count;
        until("answers", async || {
            let found = self.answered.load(Ordering::Relaxed);
            if found >= due { Ok(()) } else { Err(format!("{found} of {due}: {:?}", self.failed.lock().unwrap())) }
        })
        .await;
    }

    async fn end(mut self) -> Vec<AcknowledgedRecord> {
        self.stop.store(true, Ordering::Relaxed);
        while let Some(ended) = self.tasks.join_next().await {
            ended.unwrap();
        }
        let failed = std::mem::take(&mut *self.failed.lock().unwrap());
        assert!(failed.is_empty(), "requests of well-behaved clients failed: {failed:#?}");
        std::mem::take(&mut *self.promises.lock().unwrap())
    }
}

fn voters(world: &World, station: u32) -> Vec<Voter> {
    match world.list_total(station) {
        0 => world.voters_of(1).collect(),
        _ => world.voters_of(station).collect(),
    }
}

/// Shuts a node down cleanly, lets the others work, then restarts it and waits until it accepts records. Returns
/// whether it was the leader, and so handed over its leadership.
async fn restarted(rehearsal: &mut Rehearsal, stations: &Stations, id: u32) -> bool {
    stations.more(SOME).await;
    let led = rehearsal.leader(rehearsal.ids()).await == id;
    let count_transfers = |rehearsal: &Rehearsal| rehearsal.log(id).matches("leadership was handed over").count();
    let transfers_before = count_transfers(rehearsal);
    let status = rehearsal.node_mut(id).end_in_order().await.expect("the node did not end");
    assert!(status.success(), "node {id} ended with {status}: {}", rehearsal.log(id));
    if led {
        // The leader handed over, so the others did not have to wait for a timeout.
        assert!(count_transfers(rehearsal) > transfers_before, "{}", rehearsal.log(id));
    }
    stations.more(SOME).await;
    // The stations submit as fast as the other nodes answer. On a busy machine the restarted node is no faster than
    // those, so it only catches up if the load is bounded.
    stations.answers_max.store(stations.answered.load(Ordering::Relaxed) + 10 * SOME, Ordering::Relaxed);
    rehearsal.restart(id).await;
    stations.answers_max.store(usize::MAX, Ordering::Relaxed);
    led
}

/// Checks that every promised record is in every ledger once, with the promised verdict, and that no voter was admitted
/// twice.
async fn nothing_is_lost(rehearsal: &Rehearsal, acknowledged: &[AcknowledgedRecord]) {
    for one in acknowledged.iter().filter(|one| one.promise.judged.is_none()) {
        let receipt = rehearsal.client(1).receipt(&one.promise.record, GENEROUS).await;
        assert!(receipt.is_ok(), "{one:?}: {receipt:?}");
    }
    rehearsal.agreed(rehearsal.ids()).await;
    for node in rehearsal.ids() {
        Copy::fetch(rehearsal.public(node), &rehearsal.world.trust).await.holds(acknowledged);
    }
    let promises: Vec<&Promise> = acknowledged.iter().map(|one| &one.promise).collect();
    let records: BTreeSet<_> = promises.iter().map(|promise| promise.record).collect();
    assert_eq!(records.len(), promises.len(), "two answers to one record");
    let known = |verdict: &Verdict| verdict.is_accepted() || *verdict == Verdict::Refused(Refusal::AlreadyAdmitted);
    let judged = || promises.iter().filter_map(|promise| promise.judged.as_ref());
    assert!(judged().all(|judged| known(&judged.verdict)));
    let admitted = judged().filter(|judged| judged.verdict.is_accepted()).count();
    assert!(admitted > 0 && admitted <= 4 * rehearsal.world.plan.voters as usize, "{admitted}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_fails_no_request() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    rehearsal.keep_addresses();
    let stations = Stations::begin(&rehearsal);
    // Restart the current leader twice, and every node at least once.
    for _ in 0..2 {
        let leader = rehearsal.leader(rehearsal.ids()).await;
        restarted(&mut rehearsal, &stations, leader).await;
    }
    for id in rehearsal.ids() {
        restarted(&mut rehearsal, &stations, id).await;
    }
    let acknowledged = stations.end().await;
    nothing_is_lost(&rehearsal, &acknowledged).await;
    rehearsal.check_restart(&[1, 2, 3]).await;
}

/// Returns each node's software version, according to node `told_by`.
async fn software(rehearsal: &Rehearsal, told_by: u32) -> Vec<Option<String>> {
    let status = rehearsal.status(told_by).await.unwrap();
    let own = status["software"].as_str().map(str::to_owned);
    let others = status["nodes"].as_array().unwrap().iter().map(|node| match node["id"].as_u64() {
        Some(id) if id == u64::from(told_by) => own.clone(),
        _ => node["software"].as_str().map(str::to_owned),
    });
    others.collect()
}

/// Waits until a node has written a new file of its on-disk index.
async fn wait_for_new_index_file(rehearsal: &Rehearsal, id: u32) {
    let index_files = || -> BTreeSet<String> {
        let files = std::fs::read_dir(rehearsal.node(id).data.join("state")).into_iter().flatten().flatten();
        let names = files.map(|file| file.file_name().to_string_lossy().into_owned());
        names.filter(|name| name.starts_with("shelf-")).collect()
    };
    let before = index_files();
    until("a new shelf", async || if index_files().is_subset(&before) { Err(format!("{before:?}")) } else { Ok(()) })
        .await;
}

/// Moves the nodes of a cluster between an older and a newer program.
struct Upgrade<'a> {
    before: &'a Path,
    after: &'a Path,
    /// The version that the newer program reports.
    version: &'a str,
    /// Whether `version` is set in the configuration, because both programs are the same.
    is_rehearsed: bool,
    /// The nodes that run the newer program.
    upgraded: BTreeSet<u32>,
}

impl Upgrade<'_> {
    /// Restarts a node with the other program, and checks that it reports which program each node runs.
    async fn switch(&mut self, rehearsal: &mut Rehearsal, stations: &Stations, id: u32) {
        let new = !self.upgraded.remove(&id);
        if new {
            self.upgraded.insert(id);
        }
        let node = rehearsal.node_mut(id);
        node.upgrade(if new { self.after } else { self.before });
        let announced = (new && self.is_rehearsed).then(|| self.version.to_owned());
        node.configure(|config| config.tuning.announced_software = announced).unwrap();
        // Save often, so that the older program finds an on-disk index of the newer one.
        node.configure(|config| config.tuning.save_entries = Some(4)).unwrap();
        restarted(rehearsal, stations, id).await;
        if new {
            wait_for_new_index_file(rehearsal, id).await;
        }
        let expected: Vec<bool> = rehearsal.ids().map(|id| self.upgraded.contains(&id)).collect();
        until("versions as they are", async || {
            let found = software(rehearsal, id).await;
            let new: Vec<bool> = found.iter().map(|version| version.as_deref() == Some(self.version)).collect();
            if new == expected { Ok(()) } else { Err(format!("{found:?}")) }
        })
        .await;
        // `doctor` tells the node's operator whether the versions differ.
        let config = rehearsal.node_mut(id).data.with_file_name("node.toml");
        let arguments = ["doctor", "--json", "--config", config.to_str().unwrap()];
        let report = run(self.after.to_owned(), &arguments).await.json();
        let versions = report["checks"].as_array().unwrap().iter().find(|check| check["check"] == "versions").unwrap();
        let differ = expected.iter().any(|other| *other != new);
        assert_eq!(versions["state"], if differ { "to-do" } else { "well" }, "{versions:#}");
    }

    /// Switches the followers to the program that the leader does not run, then restarts the leader, which hands over
    /// to one of them. Returns whether that leader ran the newer program.
    async fn hand_over_to_other_program(&mut self, rehearsal: &mut Rehearsal, stations: &Stations) -> bool {
        // Each round checks again who leads, because a busy machine can cause an election at any time.
        loop {
            let leader = rehearsal.leader(rehearsal.ids()).await;
            let is_new = self.upgraded.contains(&leader);
            match rehearsal.ids().find(|id| *id != leader && self.upgraded.contains(id) == is_new) {
                Some(follower) => self.switch(rehearsal, stations, follower).await,
                None if restarted(rehearsal, stations, leader).await => return is_new,
                None => {}
            }
        }
    }

    /// Upgrades a cluster under load. Leadership passes from the older program to the newer one and back. On the way
    /// one upgrade is rolled back, so the older program continues with what the newer one has written.
    async fn run(mut self) {
        let mut rehearsal = Rehearsal::open_with(Plan::with_nodes(3), self.before).await;
        assert_eq!(rehearsal.world.trust.election().rules_version, 6);
        rehearsal.keep_addresses();
        let stations = Stations::begin(&rehearsal);
        let mut directions = BTreeSet::new();
        while directions.len() < 2 {
            directions.insert(self.hand_over_to_other_program(&mut rehearsal, &stations).await);
        }
        for id in rehearsal.ids() {
            if !self.upgraded.contains(&id) {
                self.switch(&mut rehearsal, &stations, id).await;
            }
        }
        let acknowledged = stations.end().await;
        nothing_is_lost(&rehearsal, &acknowledged).await;
    }
}

/// Returns the version and commit that a program prints.
async fn read_version(binary: &Path) -> String {
    let printed = run(binary.to_owned(), &["--version"]).await.ended_with(0).out;
    printed.split_whitespace().nth(1).unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/upgrade: needs the previous release's node"]
async fn a_rolling_upgrade_from_an_earlier_commit_fails_no_request() {
    let before = PathBuf::from(std::env::var_os("TAMGA_NODE_BEFORE").expect("TAMGA_NODE_BEFORE names the older node"));
    let after = tamga_node();
    let version = read_version(&after).await;
    let older_version = read_version(&before).await;
    assert_ne!(older_version, version, "the older program is the current one");
    let upgraded = BTreeSet::new();
    Upgrade { before: &before, after: &after, version: &version, is_rehearsed: false, upgraded }.run().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn an_upgrade_can_be_rehearsed_by_announcing_another_version() {
    let node = tamga_node();
    let upgraded = BTreeSet::new();
    Upgrade { before: &node, after: &node, version: "99.0.0", is_rehearsed: true, upgraded }.run().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_programs_the_status_and_the_doctor_report_the_same_commit() {
    let version = read_version(&tamga_node()).await;
    let commit = version.strip_prefix(concat!(env!("CARGO_PKG_VERSION"), "+"));
    assert_eq!(commit.map(str::len), Some(7), "{version}");
    assert_eq!(read_version(&tamga()).await, version);
    let rehearsal = Rehearsal::start(Plan::with_nodes(3)).await;
    until("every node's version", async || {
        let found = software(&rehearsal, 1).await;
        if found == vec![Some(version.clone()); 3] { Ok(()) } else { Err(format!("{found:?}")) }
    })
    .await;
    let config = rehearsal.node(1).data.with_file_name("node.toml");
    let report = run(tamga_node(), &["doctor", "--config", config.to_str().unwrap()]).await;
    assert!(report.out.contains(&version), "{report:?}");
}
