//! Shares survive crashes, reach every node, and can be erased.

use super::evening::{EVENING, history, last_record, lone_setup, mirror, start_lone, start_lone_sealed};
use super::*;
use crate::catchup::{Shape, shaped};
use crate::crash_points::block_on;
use crate::prelude::*;
use tamga_node::erase::{EraseError, erase, erase_shares};
use tamga_store::fsck;
use tamga_store::repair::Proofs as _;
use tamga_test_election::{EMBARGO_MS, NOON_MS};

#[test]
fn a_promised_proof_keeps_its_shares_through_any_crash() {
    let disk = SimDisk::new(1);
    let promised_at = block_on(async {
        let (alone, _) = start_lone(&disk, Arc::new(Inline)).await;
        disk.record();
        alone.submit(EVENING.proofs[0].clone(), Duration::ZERO).await.unwrap();
        let promised_at = disk.recorded();
        submit_accepted(&alone, &EVENING.proofs[0]).await;
        alone.core.shutdown().await;
        promised_at
    });
    let plan = Plan { cuts_max: 1, combined_max: 1, outcomes: 1 };
    let crashes = disk.journal().each_crash(&plan, &[promised_at], |crash, disk| {
        block_on(async {
            let setup = lone_setup(&disk, &Arc::new(ManualClock::at(CLOSES_MS + 1_000)), Arc::new(Inline));
            let alone = setup.start().await.unwrap_or_else(|error| panic!("{crash}: {error}"));
            if crash.operations >= promised_at {
                assert!(alone.eventually(|alone| has_shares(&alone.core, &EVENING.proofs[0])).await, "{crash}");
            }
        });
    });
    assert!(crashes > 20, "{crashes}");
}

#[tokio::test(start_paused = true)]
async fn a_node_starts_and_replays_its_ledger_after_the_shares_are_erased() {
    let (alone, setup) = start_lone_sealed(Stage::Voting).await;
    alone.core.shutdown().await;
    assert!(matches!(
        erase_shares(Arc::clone(&setup.seams.disk), &setup.folder, CLOSES_MS),
        Err(EraseError::NotArchived)
    ));

    let (alone, setup) = start_lone_sealed(Stage::Archive).await;
    alone.core.shutdown().await;
    drop(alone);
    let disk = &setup.seams.disk;
    assert!(
        erase_shares(Arc::clone(disk), &setup.folder, CLOSES_MS).unwrap() > shares_of(&EVENING.proofs[0]).len() as u64
    );
    assert!(fsck(disk, &setup.folder.join("ledger")).unwrap().is_clean());
    // Without its saved state, the node has to judge the proof again.
    disk.remove(&setup.folder.join("state/head")).unwrap();
    let alone = setup.start().await.unwrap();
    let body = |record| alone.core.store().confidential(alone.core.lookup(&id_of(record)).unwrap()).unwrap();
    assert_eq!(body(&EVENING.proofs[0]), Confidential::Erased { class: ConfidentialClass::Shares as u8 });
    assert!(matches!(body(&EVENING.identification), Confidential::Kept { .. }));
    alone.core.shutdown().await;
}

/// Erasing the tags by hand discards the saved state, as an upgrade can.
#[tokio::test(start_paused = true)]
async fn a_node_rebuilds_its_saved_state_after_the_voters_tags_are_erased() {
    let (alone, setup) = start_lone_sealed(Stage::Archive).await;
    let size = alone.core.store().size().get();
    let leaf = alone.core.lookup(&id_of(&EVENING.identification)).unwrap();
    alone.core.shutdown().await;
    drop(alone);
    let disk = &setup.seams.disk;
    assert!(erase(Arc::clone(disk), &setup.folder, CLOSES_MS).unwrap() > 0);
    // The second start uses the state that the first one rebuilt.
    for is_rebuilt in [true, false] {
        let alone = setup.start().await.unwrap();
        assert_eq!(alone.core.status().replayed_entries >= size, is_rebuilt);
        assert_eq!(alone.core.lookup(&id_of(&EVENING.identification)), Some(leaf));
        assert!(matches!(alone.core.store().confidential(leaf).unwrap(), Confidential::Erased { .. }));
        alone.core.shutdown().await;
    }
}

/// Replaces all bodies of a part with empty ones.
fn withhold_bodies(part: EntriesPart) -> EntriesPart {
    let count = tamga_ledger::tree::decode_bundle(&part.entries).unwrap().len();
    EntriesPart { bodies: vec![0; 2 * count].into(), ..part }
}

/// Submits a record until a node accepts it. Nodes are briefly unavailable after their clock has jumped.
pub(super) async fn submit_until_accepted(cluster: &Cluster, node: u32, record: &Bytes) {
    for _ in 0..100 {
        if let Answer::Promise(bytes) = cluster.core(node).submit(record.clone(), Some(WAIT)).await
            && let Some(judged) = cluster.promise(node, &bytes).judged
        {
            return assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
        }
        sleep(Duration::from_millis(100)).await;
    }
    panic!("no verdict");
}

/// Returns four stopped nodes that compact their logs as often as possible, and their shared clock.
pub(super) fn compacting_cluster(folder: &tempfile::TempDir) -> (Cluster, Arc<ManualClock>) {
    let clock = Arc::new(ManualClock::at(NOON_MS));
    let mut cluster = Cluster::new(folder.path(), TestElection::new(4, 1, 1, NOON_MS));
    cluster.world = Some((EVENING.genesis.clone(), Arc::clone(&clock)));
    cluster.tuning.compact_entries = 1;
    cluster.tuning.log_entries_kept = 0;
    // The shared clock jumps, which must not look like a wrong clock.
    cluster.tuning.skew_withhold_ms = 86_400_000;
    (cluster, clock)
}

/// Records a proof, an identification and every seal, and waits until all nodes have purged their logs past the Voting
/// seal.
pub(super) async fn archive(cluster: &Cluster, clock: &ManualClock) {
    let close = |world: &mut World| drop(world.report(unit(3), Phase::Close, world.true_counters(3)));
    seal_in_cluster(cluster, clock, close, Stage::Archive).await;
}

/// Like [`archive`], but `close` closes station 3, and the seals end with `last`.
pub(super) async fn seal_in_cluster(cluster: &Cluster, clock: &ManualClock, close: fn(&mut World), last: Stage) {
    for (time_ms, record) in history() {
        clock.set(time_ms);
        submit_until_accepted(cluster, 1, &record).await;
    }
    submit_until_accepted(cluster, 1, &EVENING.proofs[0]).await;
    submit_until_accepted(cluster, 1, &EVENING.identification).await;
    let first = Alone { core: Arc::clone(cluster.core(1)) };
    let mut world = mirror(&first);
    world.time_ms = EMBARGO_MS;
    clock.set(world.time_ms);
    close(&mut world);
    submit_until_accepted(cluster, 1, &last_record(&world)).await;
    eventually("a node writes the admission table", || first.core.store().size() > world.state.size()).await;
    let mut voting_index = None;
    for stage in [Stage::Voting, Stage::Results, Stage::Archive].into_iter().filter(|stage| *stage <= last) {
        let size = || first.core.store().size().get();
        eventually("everything is published", || first.core.status().published_size == size()).await;
        let mut world = mirror(&first);
        world.seal_by(&[1, 2], stage);
        clock.set(world.time_ms);
        submit_until_accepted(cluster, 1, &last_record(&world)).await;
        voting_index = voting_index.or(first.core.store().position().map(|position| position.index));
    }
    let size = first.core.store().size().get();
    for running in cluster.running.values() {
        let status = || running.core.status();
        let is_purged = || status().published_size >= size && Some(status().log_purged) >= voting_index;
        eventually("the log is purged", is_purged).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_node_catches_up_after_all_others_have_erased_shares_and_tags() {
    let folder = tempfile::tempdir().unwrap();
    let (mut cluster, clock) = compacting_cluster(&folder);
    cluster.start_nodes(1..=3).await;
    archive(&cluster, &clock).await;
    cluster.stop().await;
    for node in 1..=3 {
        assert!(erase_shares(Arc::new(OsDisk), &cluster.node_folder(node), CLOSES_MS).unwrap() > 0);
        assert!(erase(Arc::new(OsDisk), &cluster.node_folder(node), CLOSES_MS).unwrap() > 0);
    }
    cluster.start_nodes(1..=4).await;
    let fresh = cluster.core(4);
    let size = cluster.core(1).store().size();
    eventually("it has every entry", || fresh.store().size() >= size).await;
    assert_eq!(fresh.store().roots_at(size).unwrap(), cluster.core(1).store().roots_at(size).unwrap());
    for record in [&EVENING.proofs[0], &EVENING.identification] {
        assert_eq!(fresh.store().confidential(fresh.lookup(&id_of(record)).unwrap()).unwrap(), Confidential::None);
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn shares_reach_every_node_and_one_that_catches_up_unless_they_are_withheld() {
    let folder = tempfile::tempdir().unwrap();
    let (mut cluster, clock) = compacting_cluster(&folder);
    let withholds = Arc::new(AtomicBool::new(true));
    for node in 1..=3 {
        let withholds = Arc::clone(&withholds);
        let shape: Shape =
            Arc::new(move |part| Ok(if withholds.load(Ordering::SeqCst) { withhold_bodies(part) } else { part }));
        cluster.routers.insert(node, Arc::new(move |core| shaped(core, Arc::clone(&shape))));
        cluster.start_node(node).await;
    }
    cluster.wait_ready().await;
    for (time_ms, record) in history() {
        clock.set(time_ms);
        submit_until_accepted(&cluster, 1, &record).await;
    }
    // A dishonest node lets an invalid proof in. Its shares are not stored, and no transfer may depend on them.
    let leader = Arc::clone(cluster.core(cluster.leader().unwrap()));
    assert!(leader.forward(4, vec![EVENING.invalid_proof.clone()]).await);
    eventually("the invalid proof is sequenced", || leader.lookup(&id_of(&EVENING.invalid_proof)).is_some()).await;
    submit_until_accepted(&cluster, cluster.follower(), &EVENING.proofs[0]).await;
    submit_until_accepted(&cluster, cluster.leader().unwrap(), &EVENING.proofs[1]).await;
    let size = leader.store().size().get();
    for running in cluster.running.values() {
        let status = || running.core.status();
        eventually("the log is purged", || status().published_size == size && status().log_purged > size / 2).await;
    }

    cluster.start_node(4).await;
    let fresh = Arc::clone(cluster.core(4));
    eventually("the node stops", || fresh.status().fatal.is_some()).await;
    assert!(fresh.status().fatal.unwrap().contains("no node gives entries"));
    assert_eq!(fresh.lookup(&id_of(&EVENING.proofs[0])), None);
    drop(fresh);
    cluster.stop_node(4).await;
    withholds.store(false, Ordering::SeqCst);
    cluster.start_nodes([4]).await;
    for running in cluster.running.values() {
        let core = &running.core;
        eventually("it has the shares", || EVENING.proofs.iter().all(|proof| has_shares(core, proof))).await;
        let leaf_of = |record| core.lookup(&id_of(record)).unwrap();
        assert_eq!(core.store().confidential(leaf_of(&EVENING.invalid_proof)).unwrap(), Confidential::None);
        // A repair must expect the same bodies.
        let claim = |record| core.trust().body_claim(&core.store().entry(leaf_of(record)).unwrap());
        assert!(claim(&EVENING.invalid_proof).is_none() && claim(&EVENING.proofs[0]).is_some());
    }
    cluster.stop().await;
}
