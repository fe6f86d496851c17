//! Tests of failing components: a node must either be healthy or report that it is not.

use crate::prelude::*;
use axum::http::{Request, StatusCode};
use std::io;
use std::sync::mpsc::RecvTimeoutError;
use tamga_ledger::ids::PublicKey;
use tamga_node::admin::Admin;
use tamga_node::core::{Index, Stall};
use tamga_platform::disk::Disk;
use tamga_platform::failing_disk::{FailingDisk, Operation};
use tamga_test_support::files::flip_bit;

/// A fault that affects files whose path has the given name as a component.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// A write to the file panics.
    Panic(&'static str),
    /// A write to the first file panics, and writes to the second wait until that has happened.
    PanicBefore(&'static str, &'static str),
    /// A write to the file fails because the disk is full.
    Full(&'static str),
    /// A write to the file blocks for as long as the fault lasts.
    Slow(&'static str),
    /// The query for free space panics.
    PanicOnFreeSpace,
}

/// The real disk, with a fault that a test can switch on.
#[derive(Debug, Clone, Default)]
pub(crate) struct FaultyDisk(Arc<Mutex<Option<Fault>>>);

impl FaultyDisk {
    pub(crate) fn has(&self, fault: Option<Fault>) {
        *self.0.lock().unwrap() = fault;
    }

    /// Returns the disk to give to a node.
    pub(crate) fn mount(&self) -> Arc<dyn Disk> {
        let disk = self.clone();
        Arc::new(FailingDisk::with_hook(OsDisk, move |operation, path| match operation {
            Operation::Write | Operation::Sync => disk.write_to(path),
            Operation::FreeBytes if *disk.0.lock().unwrap() == Some(Fault::PanicOnFreeSpace) => {
                panic!("the test's disk panics when it is asked for free space")
            }
            _ => Ok(()),
        }))
    }

    fn write_to(&self, path: &Path) -> io::Result<()> {
        let parts = |name: &str| path.iter().any(|part| part == name);
        let slow = |fault| matches!(fault, Some(Fault::Slow(name) | Fault::PanicBefore(_, name)) if parts(name));
        while slow(*self.0.lock().unwrap()) {
            std::thread::sleep(Duration::from_millis(10));
        }
        // Release the lock first, so that a panic cannot poison it.
        let fault = *self.0.lock().unwrap();
        match fault {
            Some(Fault::PanicBefore(name, _)) if parts(name) => {
                self.has(None);
                panic!("the test's disk panics in {name}")
            }
            Some(Fault::Panic(name)) if parts(name) => panic!("the test's disk panics in {name}"),
            Some(Fault::Full(name)) if parts(name) => Err(io::ErrorKind::StorageFull.into()),
            _ => Ok(()),
        }
    }
}

/// Sets up a single-node cluster on `disk`.
async fn setup(election: &TestElection, folder: &Path, disk: &FaultyDisk) -> AloneSetup {
    let deps = alone_deps(disk.mount(), Arc::new(SystemClock), Arc::new(OsEntropy), Arc::new(ThreadPool));
    let mut setup = AloneSetup::new(election, folder, deps);
    setup.tuning.ledger_reserve_bytes = 0;
    setup.begin().await.unwrap();
    setup
}

fn failures(alone: &Alone, task: &str) -> u64 {
    let failed = alone.core.status().failed_tasks;
    failed.iter().find(|failed| failed.name == task).map_or(0, |failed| failed.failures)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_in_an_essential_task_stops_the_node_and_names_the_task() {
    // The outbox is written only for promises without a verdict, so the log must be slower.
    let outbox = Fault::PanicBefore("outbox", "wal");
    let parts = [
        (outbox, "outbox", "outbox"),
        (Fault::Panic("entries"), "entries", "judge"),
        (Fault::Panic("cosigning"), "cosigning", "cosigning"),
    ];
    for (fault, part, task) in parts {
        let folder = tempfile::tempdir().unwrap();
        let disk = FaultyDisk::default();
        let election = TestElection::new(1, 1, 10, now_ms());
        let alone = setup(&election, folder.path(), &disk).await.start().await.unwrap();
        assert!(alone.eventually(|alone| alone.core.status().published_size >= 1).await);
        disk.has(Some(fault));
        let answer = alone.core.submit(election.preparation()[0].clone(), Some(Duration::ZERO)).await;
        assert!(alone.eventually(|alone| alone.core.status().fatal.is_some()).await, "{task}: {answer:?}");
        let status = alone.core.status();
        let fatal = status.fatal.clone().unwrap();
        assert!(fatal.contains(&format!("the task \"{task}\" failed: it panicked")), "{fatal}");
        assert!(fatal.contains(&format!("panics in {part}")), "{fatal}");
        assert!(!status.is_ready() && status.cosigner.starts_with("stopped"), "{status:?}");
        let refused = alone.core.submit(election.preparation()[1].clone(), None).await;
        assert!(matches!(refused, Answer::Unavailable { .. }), "{refused:?}");
        alone.core.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn side_task_that_panics_is_reported_and_restarted_while_the_node_serves() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let election = TestElection::new(1, 1, 10, now_ms());
    let alone = setup(&election, folder.path(), &disk).await.start().await.unwrap();
    disk.has(Some(Fault::PanicOnFreeSpace));
    assert!(alone.eventually(|alone| failures(alone, "free space") >= 2).await, "it fails, and fails again");
    let records = election.preparation();
    alone.submit(records[0].clone(), Duration::from_secs(30)).await.unwrap();
    let status = alone.core.status();
    assert!(status.is_ready() && status.fatal.is_none(), "{status:?}");
    assert!(status.failed_tasks[0].last_failure.contains("asked for free space"), "{status:?}");
    disk.has(None);
    let runs = |alone: &Alone| alone.core.status().failed_tasks.iter().all(|failed| failed.running);
    assert!(alone.eventually(runs).await);
    alone.submit(records[1].clone(), Duration::from_secs(30)).await.unwrap();
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unwritable_index_does_not_stop_the_node_and_is_rebuilt() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let election = TestElection::new(1, 1, 10, now_ms());
    let mut setup = setup(&election, folder.path(), &disk).await;
    setup.tuning.index = Index::Sled;
    let records = election.preparation();
    let alone = setup.start().await.unwrap();
    disk.has(Some(Fault::Full("index")));
    let judged = alone.submit(records[0].clone(), Duration::from_secs(30)).await.unwrap().judged.unwrap();
    assert!(alone.eventually(|alone| failures(alone, "index") >= 1).await);
    assert!(alone.eventually(|alone| alone.core.status().published_size > judged.leaf.get()).await);
    assert_eq!(alone.core.status().fatal, None);
    disk.has(None);
    let runs = |alone: &Alone| alone.core.status().failed_tasks.iter().all(|failed| failed.running);
    assert!(alone.eventually(runs).await);
    alone.submit(records[1].clone(), Duration::from_secs(30)).await.unwrap();
    alone.core.shutdown().await;
    assert!(alone.core.status().fatal.is_none());

    // If sled is killed at the wrong moment, it leaves a snapshot that it then permanently refuses to open.
    let index = folder.path().join("index");
    let size = alone.core.status().published_size;
    let unfinished = index.join("snap.7fffffffffffffff.generating");
    for left in [unfinished, index.join("conf")] {
        std::fs::write(&left, [0x5a; 64]).unwrap();
        let alone = setup.start().await.unwrap();
        assert!(alone.core.status().is_ready() && alone.core.status().published_size >= size);
        assert!(std::fs::read(&left).ok() != Some(vec![0x5a; 64]), "{} is still there", left.display());
        alone.core.shutdown().await;
        assert_eq!(alone.core.status().failed_tasks, []);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_that_reads_a_damaged_byte_neither_leads_nor_cosigns_and_the_others_continue() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 10, now_ms())).await;
    let records = cluster.election.preparation();
    let hurt = cluster.leader().unwrap();
    let judged = cluster.submit(hurt, records[0].clone()).await.judged.unwrap();
    for node in 1..=3 {
        cluster.core(node).receipt(judged.leaf, Duration::from_secs(30)).await.unwrap();
    }
    let file = cluster.node_folder(hurt).join("ledger/entries/00000000.seg");
    flip_a_byte_of_the_first_entry(&file);
    let core = Arc::clone(cluster.core(hurt));
    assert_eq!(core.status().damaged, None);
    core.store().entry(LeafIndex::ZERO).unwrap_err();

    let status = core.status();
    let damage = status.damaged.clone().expect("known at once");
    assert_eq!((&damage.file, damage.leaf), (&file, Some(0)));
    assert!(damage.byte > 0 && damage.repair.contains("tamga-node repair --config"), "{damage:?}");
    assert!(!status.is_ready() && status.fatal.is_none() && status.cosigner.contains("damaged"), "{status:?}");
    let refused = core.submit(records[1].clone(), None).await;
    assert!(matches!(refused, Answer::Unavailable { code: "damaged", .. }), "{refused:?}");
    eventually("another node leads", || cluster.leader().is_some_and(|leader| leader != hurt)).await;

    // The others continue. This node applies their batches, but cosigns none of them.
    let signed = core.cosigned_size();
    let other = cluster.leader().unwrap();
    let judged = cluster.submit(other, records[1].clone()).await.judged.unwrap();
    let size = judged.leaf.get() + 1;
    eventually("the record is cut and cosigned", || cluster.core(other).cosigned_size() >= size).await;
    eventually("it is applied", || core.store().size() >= TreeSize::new(size).unwrap()).await;
    assert_eq!(core.cosigned_size(), signed);

    // The damage is remembered across a restart, whichever files the startup reads.
    drop(core);
    flip_a_byte_of_the_first_entry(&file);
    cluster.stop_node(hurt).await;
    cluster.start_node(hurt).await;
    assert_eq!(cluster.core(hurt).status().damaged, Some(damage));
    cluster.stop().await;
}

/// Returns the status code and the body of an admin route.
async fn admin_page(core: &Arc<Core>, path: &str) -> (StatusCode, String) {
    let admin = Admin::new(None);
    admin.set_core(core);
    let response = admin.router().oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap();
    let status = response.status();
    (status, String::from_utf8(to_bytes(response.into_body(), 1 << 20).await.unwrap().to_vec()).unwrap())
}

/// Repairs the disk when a test fails. Otherwise its blocked threads would keep the test from ending.
pub(crate) struct RepairOnDrop(pub(crate) FaultyDisk);

impl Drop for RepairOnDrop {
    fn drop(&mut self) {
        self.0.has(None);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_disk_hangs_hands_over_and_is_not_ready_until_the_disk_returns() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, 1, 10, now_ms()));
    cluster.shared_disk = Some(disk.mount());
    // The followers must not be the ones to depose the leader.
    cluster.tuning.starve_after = Duration::from_secs(600);
    cluster.start_nodes(1..=3).await;
    let records = cluster.election.preparation();
    let hung = cluster.leader().unwrap();
    let healthy = cluster.core(cluster.follower());
    let core = cluster.core(hung);
    disk.has(Some(Fault::Slow(["node-1", "node-2", "node-3"][hung as usize - 1])));
    let repair = RepairOnDrop(disk);

    // The node cannot write a pending promise, so it sends the device elsewhere instead of staying silent.
    let answer = timeout(Duration::from_secs(60), core.submit(records[0].clone(), None)).await;
    assert!(matches!(answer, Ok(Answer::Unavailable { code: "stalled", .. })), "{answer:?}");
    let (code, reason) = admin_page(core, "/readyz").await;
    assert!(code == StatusCode::SERVICE_UNAVAILABLE && reason.contains("the disk hangs"), "{code} {reason}");
    let status = admin_page(core, "/status").await.1;
    assert!(status.contains(r#""stalled":"disk""#) && status.contains(r#""applied_size":"#), "{status}");

    eventually("another node leads", || healthy.status().leader.is_some_and(|leader| leader != hung)).await;
    for record in &records[..2] {
        healthy.submit(record.clone(), None).await;
        eventually("the others continue", || healthy.lookup(&id_of(record)).is_some()).await;
    }
    drop(repair);
    eventually("it recovers", || core.is_ready() && core.lookup(&id_of(&records[1])).is_some()).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_that_is_committed_but_not_applied_is_not_proposed_again() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let election = TestElection::new(1, 1, 10, now_ms());
    let alone = setup(&election, folder.path(), &disk).await.start().await.unwrap();
    assert!(alone.eventually(|alone| alone.core.status().published_size >= 1).await);
    let log_end = || alone.core.consensus().unwrap().status().last_log_index;
    let records = election.preparation();
    disk.has(Some(Fault::Slow("entries")));
    let repair = RepairOnDrop(disk);
    alone.core.submit(records[0].clone(), Some(Duration::ZERO)).await;
    eventually("apply is reported as stalled", || alone.core.stall() == Some(Stall::Apply)).await;
    assert!(!alone.core.is_ready());
    let before = log_end();
    alone.core.submit(records[1].clone(), Some(Duration::ZERO)).await;
    // The proposal times out ten seconds after it was made, and six of them have passed.
    sleep(Duration::from_secs(5)).await;
    assert_eq!(log_end(), before);

    // No other node can lead, so this one still does.
    drop(repair);
    eventually("it continues", || alone.core.is_ready() && alone.core.lookup(&id_of(&records[1])).is_some()).await;
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_without_a_quorum_is_not_ready_until_the_quorum_returns() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 10, now_ms())).await;
    let leader = cluster.leader().unwrap();
    for node in (1..=3).filter(|node| *node != leader) {
        cluster.stop_node(node).await;
    }
    let core = Arc::clone(cluster.core(leader));
    eventually("it notices", || core.stall() == Some(Stall::NoQuorum)).await;
    assert!(core.status().leader.is_none() && !core.status().is_ready());
    let (code, reason) = admin_page(&core, "/readyz").await;
    assert!(code == StatusCode::SERVICE_UNAVAILABLE && reason.contains("too few nodes"), "{code} {reason}");
    cluster.start_node(leader % 3 + 1).await;
    eventually("it is ready again", || core.is_ready()).await;
    cluster.stop().await;
}

/// Peers ask every node for the notes in its archive.
#[tokio::test(flavor = "multi_thread")]
async fn damage_found_while_answering_a_peer_does_not_stop_the_node() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let election = TestElection::new(1, 1, 10, now_ms());
    let alone = setup(&election, folder.path(), &disk).await.start().await.unwrap();
    assert!(alone.eventually(|alone| alone.core.status().published_size >= 1).await);
    let archive = folder.path().join("ledger/checkpoints/archive.log");
    flip_bit(&archive, std::fs::metadata(&archive).unwrap().len() - 1);
    assert_eq!(alone.core.highest_cosigned(&PublicKey([0; 32])).await, "");
    let status = alone.core.status();
    assert_eq!(status.damaged.clone().expect("known at once").file, archive);
    assert!(status.fatal.is_none() && status.cosigner.contains("damaged"), "{status:?}");
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn retrying_peer_gets_no_cosignature_before_the_last_signed_state_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FaultyDisk::default();
    let election = TestElection::new(3, 1, 10, now_ms());
    let setup = setup(&election, folder.path(), &disk).await;
    let alone = setup.start().await.unwrap();
    alone.submit(election.preparation()[0].clone(), Duration::from_secs(30)).await.unwrap();
    let all_cut = |alone: &Alone| alone.core.status().cut_size == alone.core.status().applied_size;
    assert!(alone.eventually(all_cut).await);
    let text = alone.cosigned().await.unwrap().text().to_owned();
    alone.core.shutdown().await;

    // The node loses its last-signed state. It then signs the end of its ledger if a peer presents that checkpoint.
    std::fs::remove_file(folder.path().join("cosigning")).unwrap();
    let alone = setup.start().await.unwrap();
    let mut shown = SignedNote::new_unsigned(text).unwrap();
    let line = other_cosigners(&election)[0].cosign(&shown, now_ms() / 1_000).unwrap();
    shown.add(line).unwrap();
    let shown = shown.to_string();
    sleep(Duration::from_millis(500)).await;
    disk.has(Some(Fault::Slow("cosigning")));
    let first = timeout(Duration::from_millis(500), alone.core.offer_cosignature(2, &shown)).await;
    let second = timeout(Duration::from_secs(1), alone.core.offer_cosignature(2, &shown)).await;
    assert!(first.is_err() && second.is_err(), "{first:?} {second:?}");
    disk.has(None);
    let signed = alone.core.offer_cosignature(2, &shown).await;
    assert!(SignedNote::from_bytes(signed.as_bytes()).unwrap().signatures().len() >= 2, "{signed}");
    alone.core.shutdown().await;
}

/// Flips a byte after the segment header, the frame header and the entry's length.
fn flip_a_byte_of_the_first_entry(path: &Path) {
    flip_bit(path, 128 + 64 + 2 + 40);
}

/// Monitoring polls the status constantly. A reader that held the lock on the published checkpoint would stop
/// publication.
#[tokio::test(flavor = "multi_thread")]
async fn checkpoints_are_published_while_the_status_is_polled_continuously() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 60, now_ms())).await;
    cluster.open_polls().await;
    // A deadlocked thread cannot be stopped, and would hang the test, so a watchdog exits the process instead.
    let (finished, is_finished) = std::sync::mpsc::channel::<()>();
    std::thread::spawn(move || {
        if is_finished.recv_timeout(Duration::from_secs(300)) == Err(RecvTimeoutError::Timeout) {
            eprintln!("checkpoints_are_published_while_the_status_is_polled_continuously: a lock is never released");
            std::process::exit(101);
        }
    });
    let over = Arc::new(AtomicBool::new(false));
    let core = Arc::clone(cluster.core(1));
    let readers: Vec<_> = (0..2)
        .map(|_| {
            let core = Arc::clone(&core);
            let over = Arc::clone(&over);
            std::thread::spawn(move || {
                while !over.load(Ordering::Relaxed) {
                    let _ = core.status();
                }
            })
        })
        .collect();
    for voter in 10..40 {
        let record = cluster.election.identification(1, 1, voter, now_ms());
        cluster.submit(1, record.clone()).await;
        eventually("the record is published", || {
            core.lookup(&id_of(&record)).is_some_and(|leaf| core.status().published_size > leaf.get())
        })
        .await;
    }
    over.store(true, Ordering::Relaxed);
    readers.into_iter().for_each(|reader| reader.join().unwrap());
    drop(core);
    cluster.stop().await;
    drop(finished);
}
