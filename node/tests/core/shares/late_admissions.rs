//! A quorum starts the retention period while a unit can still send late admissions, and a case holds the erasure.

use super::evening::{EVENING, last_record, lone_setup, mirror, publish, start_on_clock};
use super::retention::{DATA, DAY_MS, LATE_MS, find_bodies, has_bodies, knows_voters};
use super::storage::{compacting_cluster, seal_in_cluster, submit_until_accepted};
use super::*;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{ActEffect, Case, CaseState, ClosureReason, Issuer, UnitClosure};
use tamga_ledger::quorum::QuorumStatement;
use tamga_node::disclose::disclose;
use tamga_node::erase::{EraseError, erase, read_retention};
use tamga_platform::clock::Clock as _;
use tamga_store::{Retention, RetentionStage};
use tamga_test_election::planned::legal_act;

fn close_by_commission(world: &mut World) {
    let closure = UnitClosure { reason: ClosureReason::Connection.code() };
    assert!(world.by_organisations(&[1], Scope::Unit(unit(3)), &closure).is_accepted());
}

fn sign_start(world: &mut World) -> [Bytes; 3] {
    [1, 2, 3].map(|organisation| {
        world.by_organisations(&[organisation], Scope::Election, &QuorumStatement::start_retention().to_statement());
        last_record(world)
    })
}

fn sign_late_admission(world: &mut World) -> Bytes {
    world.identification_with(3, 3, kit::voter(3, 0), 0, Vec::new()).to_bytes().into()
}

fn sign_act(world: &mut World) -> Bytes {
    world.by_organisations(&[1], Scope::Station(2), &legal_act("1", Issuer::Central, ActEffect::Annul));
    last_record(world)
}

#[tokio::test(start_paused = true)]
async fn case_holds_the_erasure_and_a_late_admission_gets_no_entry_afterwards() {
    let disk = SimDisk::new(1);
    let data = Path::new(DATA);
    let clock = Arc::new(ManualClock::at(kit::NOON_MS));
    let (alone, _) = start_on_clock(&disk, &clock, Arc::new(Inline)).await;
    submit_accepted(&alone, &EVENING.proofs[0]).await;
    submit_accepted(&alone, &EVENING.identification).await;
    let mut world = mirror(&alone);
    world.time_ms = kit::EMBARGO_MS;
    clock.set(world.time_ms);
    close_by_commission(&mut world);
    submit_accepted(&alone, &last_record(&world)).await;
    assert!(alone.eventually(|alone| alone.core.store().size() > world.state.size()).await);
    let mut world = mirror(&alone);
    for stage in [Stage::Voting, Stage::Results] {
        world.seal_by(&[1, 2], stage);
        clock.set(world.time_ms);
        submit_accepted(&alone, &last_record(&world)).await;
    }
    for record in sign_start(&mut world) {
        submit_accepted(&alone, &record).await;
    }
    let case = Case {
        category: 3,
        state: CaseState::Filed as u8,
        opened_by: Maybe(None),
        deadline_ms: 0,
        target: Maybe(Some(id_of(&EVENING.identification))),
        act: Maybe(None),
        document: Digest([7; 32]),
    };
    world.by_organisations(&[2], Scope::Station(3), &case);
    submit_accepted(&alone, &last_record(&world)).await;
    let leaf = alone.core.lookup(&id_of(&EVENING.identification)).unwrap();

    for now_ms in [LATE_MS, LATE_MS + 100 * DAY_MS] {
        clock.set(now_ms);
        sleep(Duration::from_secs(5)).await;
    }
    assert_eq!(alone.core.store().size().get(), world.state.size().get() + 1, "the node ends late admissions once");
    assert!(has_bodies(&alone.core));
    publish(&alone, clock.now_ms()).await;
    alone.core.shutdown().await;
    let erase_ms = world.state.retention_end_ms().unwrap() + 180 * DAY_MS;
    assert_eq!(read_retention(&disk, data, clock.now_ms()).unwrap(), RetentionStage::Held { erase_ms });
    assert!(matches!(erase(Arc::new(disk.clone()), data, clock.now_ms()), Err(EraseError::Held(_))));
    let court = Path::new("/court");
    let copied = [1, 3].map(|station| disclose(Arc::new(disk.clone()), data, &[station], court).unwrap());
    assert_eq!(copied, [0, 1]);
    assert_eq!(disk.read(&court.join(format!("{leaf}.body")), 1 << 20).unwrap(), shares_of(&EVENING.identification));
    assert!(knows_voters(&disk, data));

    clock.set(erase_ms);
    let alone = lone_setup(&disk, &clock, Arc::new(Inline)).start().await.unwrap();
    sleep(Duration::from_secs(10)).await;
    assert!(!knows_voters(&disk, data));
    assert_eq!(find_bodies(&disk, data), [] as [PathBuf; 0]);

    let admission = sign_late_admission(&mut world);
    let answer = alone.core.submit(admission.clone(), Some(WAIT)).await;
    assert!(matches!(answer, Answer::Refusal { code, .. } if code == "stage-closed"));
    // A dishonest node skips that check.
    assert!(alone.core.forward(4, vec![admission.clone()]).await);
    submit_accepted(&alone, &sign_act(&mut world)).await;
    assert_eq!((alone.core.lookup(&id_of(&admission)), alone.core.status().fatal), (None, None));
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = ".ci/release stories: slow"]
async fn node_that_joins_after_the_erasure_treats_a_late_admission_like_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let (mut cluster, clock) = compacting_cluster(&folder);
    cluster.start_nodes(1..=3).await;
    seal_in_cluster(&cluster, &clock, close_by_commission, Stage::Results).await;
    let mut world = mirror(&Alone { core: Arc::clone(cluster.core(1)) });
    for record in sign_start(&mut world) {
        submit_until_accepted(&cluster, 1, &record).await;
    }
    // Node 3 has a court's order, so it still knows who was admitted.
    let folders = [1, 2, 3].map(|node| cluster.node_folder(node));
    Retention::new(&OsDisk, &folders[2]).set_order(Some("No. 5")).unwrap();
    clock.set(LATE_MS);
    let is_withheld = |folder: &PathBuf| Retention::new(&OsDisk, folder).is_withheld();
    eventually("they withhold the bodies", || folders.iter().all(is_withheld)).await;
    clock.set(LATE_MS + 31 * DAY_MS);
    let is_erased =
        |folder: &PathBuf| read_retention(&OsDisk, folder, clock.now_ms()).unwrap() == RetentionStage::Erased;
    eventually("two nodes erase the bodies", || folders[..2].iter().all(is_erased)).await;

    cluster.stop_node(3).await;
    cluster.start_node(4).await;
    let size = cluster.core(1).store().size();
    eventually("the new node has every entry", || cluster.core(4).store().size() >= size).await;
    assert!(!has_bodies(cluster.core(4)));
    cluster.start_node(3).await;
    cluster.wait_ready().await;
    let admission = sign_late_admission(&mut world);
    assert!(cluster.core(cluster.leader().unwrap()).forward(4, vec![admission.clone()]).await);
    let act = sign_act(&mut world);
    submit_until_accepted(&cluster, 1, &act).await;
    for node in 1..=4 {
        let core = cluster.core(node);
        eventually("it has the act", || core.lookup(&id_of(&act)).is_some()).await;
        assert_eq!((core.lookup(&id_of(&admission)), core.status().fatal), (None, None));
        assert_eq!(core.store().head(), cluster.core(1).store().head());
    }
    cluster.stop().await;
}
