//! Nodes stop serving tags and shares after the retention period, and erase them from every file thirty days later.

use super::evening::{EVENING, lone_setup, seal_lone};
use super::serving::{fetch, serve, sign};
use super::storage::{archive, compacting_cluster};
use super::*;
use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::state_cache::load_from;
use tamga_node::erase::{EraseError, erase, read_retention};
use tamga_node::proto::StreamEntriesRequest;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_platform::clock::Clock as _;
use tamga_platform::disk::Disk;
use tamga_store::{Retention, RetentionStage, fsck};
use tamga_test_election::remote::holder_key;

pub(super) const DAY_MS: u64 = 86_400_000;
/// A time after the election's twelve months.
pub(super) const LATE_MS: u64 = CLOSES_MS + 400 * DAY_MS;
pub(super) const DATA: &str = "/data/node";

/// Lists the files below `path` that contain the voter's tag or the start of the proof's shares.
pub(super) fn find_bodies(disk: &dyn Disk, path: &Path) -> Vec<PathBuf> {
    let Ok(bytes) = disk.read(path, u64::MAX) else {
        return disk
            .list(path)
            .unwrap_or_default()
            .iter()
            .flat_map(|name| find_bodies(disk, &path.join(name)))
            .collect();
    };
    let needles = [&EVENING.identification, &EVENING.proofs[0]].map(|record| shares_of(record)[..24].to_vec());
    // Most of a preallocated file is zeros, which are slow to search.
    let used = bytes.chunks(4_096).rposition(|chunk| chunk != [0; 4_096]).map_or(0, |last| (last + 1) * 4_096);
    let holds = bytes[..used.min(bytes.len())].windows(24).any(|bytes| needles.iter().any(|needle| needle == bytes));
    holds.then(|| path.to_owned()).into_iter().collect()
}

pub(super) fn has_bodies(core: &Core) -> bool {
    let leaf = core.lookup(&id_of(&EVENING.identification)).unwrap();
    matches!(core.store().confidential(leaf).unwrap(), Confidential::Kept { .. })
        && has_shares(core, &EVENING.proofs[0])
}

/// Returns whether the saved state knows who was admitted, or has left files behind that may.
pub(super) fn knows_voters(disk: &SimDisk, data: &Path) -> bool {
    let folder = StateFolder::new(Arc::new(disk.clone()), data.join("state"));
    let state = load_from(&folder, &ElectionId::of_genesis(&EVENING.genesis.signed.record)).unwrap().state;
    let is_left_over =
        |name: &String| (name.starts_with("journal") || name.starts_with("shelf")) && !state.files().contains(name);
    !state.admitted().is_empty() || disk.list(folder.path()).unwrap().iter().any(is_left_over)
}

/// Returns whether the tags are in the tiles and in the stream of entries, and whether a holder gets its shares.
async fn find_served(alone: &Alone, now_ms: u64) -> [bool; 3] {
    let (router, _stopper) = serve(alone);
    let size = alone.core.status().published_size;
    let request = Request::get(format!("/tile/confidential/000.p/{size}")).body(Body::empty()).unwrap();
    let response = router.clone().oneshot(request).await.unwrap();
    assert_eq!(response.headers()["cache-control"], "public, max-age=3600");
    let tile = to_bytes(response.into_body(), 1 << 24).await.unwrap();
    let bodies = tamga_ledger::tree::decode_bundle(&tile).unwrap();
    assert_eq!(bodies.len() as u64, size);
    let has_tags = bodies.iter().any(|body| !body.is_empty());
    for path in ["/api/v1/admitted", "/admitted/index"] {
        let status = router.clone().oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap().status();
        // A list that was rebuilt without the tags would refute the seal.
        assert_eq!(status.as_u16(), if has_tags { 200 } else { 410 }, "{path}");
    }
    let all = StreamEntriesRequest { first_leaf: 0, count: 0 };
    let mut stream = ReadingClient::new(router.clone()).stream_entries(all).await.unwrap().into_inner();
    let mut is_streamed = false;
    while let Some(bundle) = stream.message().await.unwrap() {
        is_streamed |= bundle.confidential.iter().any(|body| !body.is_empty());
    }
    let shares = fetch(&router, sign(&holder_key(1), 1, now_ms, &[id_of(&EVENING.proofs[0])])).await.unwrap();
    [has_tags, is_streamed, !shares[0].is_empty()]
}

/// Returns the disk of a stopped node whose archive is sealed.
async fn archived_disk() -> SimDisk {
    let disk = SimDisk::new(1);
    seal_lone(&disk, Stage::Archive).await.0.core.shutdown().await;
    disk
}

/// Runs the node for a while at `now_ms`, and stops it. Returns what it served at once, and whether it kept the bodies.
async fn run_at(disk: &SimDisk, now_ms: u64) -> ([bool; 3], bool) {
    let alone = lone_setup(disk, &Arc::new(ManualClock::at(now_ms)), Arc::new(Inline)).start().await.unwrap();
    let served = find_served(&alone, now_ms).await;
    sleep(Duration::from_secs(10)).await;
    assert_eq!(alone.core.status().failed_tasks, []);
    let is_kept = has_bodies(&alone.core);
    alone.core.shutdown().await;
    (served, is_kept)
}

const SERVED: ([bool; 3], bool) = ([true; 3], true);
const WITHHELD: ([bool; 3], bool) = ([false; 3], true);
const ERASED: ([bool; 3], bool) = ([false; 3], false);

#[tokio::test(start_paused = true)]
async fn bodies_are_withheld_after_the_period_and_erased_from_every_file_thirty_days_later() {
    let disk = archived_disk().await;
    let data = Path::new(DATA);
    assert_eq!(run_at(&disk, CLOSES_MS + 360 * DAY_MS).await, SERVED);
    // A clock that jumps ahead and is set right again leaves no trace.
    assert_eq!(run_at(&disk, LATE_MS + 9_000 * DAY_MS).await, WITHHELD);
    assert_eq!(run_at(&disk, CLOSES_MS + 361 * DAY_MS).await, SERVED);

    assert_eq!(run_at(&disk, LATE_MS).await, WITHHELD);
    assert_eq!(run_at(&disk, LATE_MS + 30 * DAY_MS - 1).await, WITHHELD);
    assert!(find_bodies(&disk, data).iter().any(|path| path.starts_with(data.join("raft"))));
    assert!(knows_voters(&disk, data));
    assert_eq!(run_at(&disk, LATE_MS + 30 * DAY_MS).await, ERASED);
    disk.power_loss();
    assert!(!knows_voters(&disk, data));
    assert_eq!(find_bodies(&disk, data), [] as [PathBuf; 0]);
    assert_eq!(read_retention(&disk, data, LATE_MS + 30 * DAY_MS).unwrap(), RetentionStage::Erased);
    assert_eq!(run_at(&disk, LATE_MS + 31 * DAY_MS).await, ERASED);
}

#[tokio::test(start_paused = true)]
async fn court_order_and_folder_of_an_earlier_release_each_prevent_the_erasure() {
    let disk = archived_disk().await;
    let data = Path::new(DATA);
    let retention = Retention::new(&disk, data);
    let due_ms = LATE_MS + 30 * DAY_MS;
    disk.remove(&data.join("retention.confirmed")).unwrap();
    assert_eq!(run_at(&disk, LATE_MS).await, WITHHELD);
    assert_eq!(run_at(&disk, due_ms).await, WITHHELD);
    assert_eq!(read_retention(&disk, data, due_ms).unwrap(), RetentionStage::Unconfirmed);

    retention.set_order(Some("No. 5")).unwrap();
    retention.confirm().unwrap();
    assert_eq!(run_at(&disk, due_ms).await, WITHHELD);
    assert!(matches!(erase(Arc::new(disk.clone()), data, due_ms), Err(EraseError::Ordered(order)) if order == "No. 5"));
    retention.set_order(None).unwrap();
    assert_eq!(run_at(&disk, due_ms).await, ERASED);
}

#[tokio::test(start_paused = true)]
async fn erasing_tags_by_hand_clears_the_raft_log_at_the_next_start_and_keeps_the_shares() {
    let disk = archived_disk().await;
    let data = Path::new(DATA);
    erase(Arc::new(disk.clone()), data, CLOSES_MS).unwrap();
    assert_eq!(disk.list(&data.join("state")).unwrap_or_default(), [] as [String; 0]);
    assert_eq!(run_at(&disk, CLOSES_MS + 90 * DAY_MS).await.0, [false, false, true]);
    let left = find_bodies(&disk, data);
    assert!(left.len() == 1 && left[0].starts_with(data.join("ledger/confidential/3")), "{left:?}");
}

#[test]
fn erasure_is_completed_after_a_crash_at_any_point() {
    let run = || tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    let data = Path::new(DATA);
    let (disk, head) = run().block_on(async {
        let disk = archived_disk().await;
        let clock = Arc::new(ManualClock::at(LATE_MS));
        let alone = lone_setup(&disk, &clock, Arc::new(Inline)).start().await.unwrap();
        sleep(Duration::from_secs(10)).await;
        disk.record();
        clock.set(LATE_MS + 30 * DAY_MS);
        sleep(Duration::from_secs(10)).await;
        let head = alone.core.store().head();
        alone.core.shutdown().await;
        (disk, head)
    });
    let plan = Plan { cuts_max: 1, combined_max: 1, outcomes: 1 };
    let crashes = disk.journal().each_crash(&plan, &[], |crash, disk| {
        run().block_on(async {
            let setup = lone_setup(&disk, &Arc::new(ManualClock::at(LATE_MS + 31 * DAY_MS)), Arc::new(Inline));
            let alone = setup.start().await.unwrap_or_else(|error| panic!("{crash}: {error}"));
            sleep(Duration::from_secs(7)).await;
            assert_eq!(alone.core.store().head(), head, "{crash}");
            alone.core.shutdown().await;
            assert_eq!(find_bodies(&disk, data), [] as [PathBuf; 0], "{crash}");
            assert!(!knows_voters(&disk, data), "{crash}");
            assert!(fsck(&setup.seams.disk, &data.join("ledger")).unwrap().is_clean(), "{crash}");
        });
    });
    assert!(crashes > 20, "{crashes}");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_wrong_clock_erases_nothing_and_agreeing_clocks_erase_everything() {
    let folder = tempfile::tempdir().unwrap();
    let (mut cluster, clock) = compacting_cluster(&folder);
    cluster.tuning.raft_segment_bytes = 1 << 20;
    cluster.start_nodes(1..=4).await;
    archive(&cluster, &clock).await;
    cluster.stop().await;
    let folders = [1, 2, 3, 4].map(|node| cluster.node_folder(node));
    let retention = folders.each_ref().map(|folder| Retention::new(&OsDisk, folder));

    // Node 1 starts alone, with a wrong clock and thirty days that are over by that clock.
    retention[0].set_end(0).unwrap();
    retention[0].record_time(LATE_MS).unwrap();
    let wrong = Arc::new(ManualClock::at(LATE_MS + 90 * DAY_MS));
    cluster.world = Some((EVENING.genesis.clone(), Arc::clone(&wrong)));
    cluster.start_node(1).await;
    eventually("it has checked the period", || retention[0].ends_ms() > Some(0)).await;
    cluster.world = Some((EVENING.genesis.clone(), Arc::clone(&clock)));
    cluster.start_nodes(2..=4).await;
    eventually("it follows the others' time", || !retention[0].is_withheld()).await;
    assert!(has_bodies(cluster.core(1)));

    // The others are a majority, so they know of any hold. They erase while node 1 is down, and it follows later.
    cluster.stop_node(1).await;
    clock.set(LATE_MS);
    eventually("they withhold the bodies", || retention[1..].iter().all(Retention::is_withheld)).await;
    clock.set(LATE_MS + 31 * DAY_MS);
    let is_erased =
        |folder: &PathBuf| read_retention(&OsDisk, folder, clock.now_ms()).unwrap() == RetentionStage::Erased;
    eventually("they erase the bodies", || folders[1..].iter().all(is_erased)).await;
    cluster.start_node(1).await;
    eventually("it withholds the bodies", || retention[0].is_withheld()).await;
    clock.set(LATE_MS + 62 * DAY_MS);
    eventually("it erases the bodies", || is_erased(&folders[0])).await;
    cluster.stop().await;
    assert_eq!(find_bodies(&OsDisk, folder.path()), [] as [PathBuf; 0]);
    cluster.start_nodes(1..=3).await;
    cluster.wait_ready().await;
    cluster.stop().await;
}
