//! Admission keeps forgeries, secret counts, and records whose id collides with another one, out of the log.

use crate::cluster::world_secrets;
use crate::prelude::*;
use tamga_ledger::entry::Stub;
use tamga_ledger::kinds::{Basis, Body, Protocol};
use tamga_store::{NewEntry, Options, Store};
use tamga_test_election::counted::{hand_protocol, opening};
use tamga_test_election::planned::Plan4;
use tamga_test_election::{member_key, record_key};

const WAIT: Duration = Duration::from_secs(10);

/// Starts a lone node on simulated time, and submits all records of `world` to it at their times.
async fn start_with(world: &World) -> (Alone, AloneSetup) {
    let clock = Arc::new(ManualClock::at(kit::NOON_MS));
    let entropy = Arc::new(SeededEntropy::new(1));

    let setup = AloneSetup {
        genesis: Submission::public(kit::signed(&world.leaves[0])),
        nodes: world.state.election().unwrap().organisations.len() as u32,
        secrets: world_secrets(1).into(),
        folder: Path::new("/data/node").to_owned(),
        seams: alone_deps(Arc::new(SimDisk::new(1)), Arc::clone(&clock) as _, entropy, Arc::new(Inline)),
        tuning: alone_tuning(),
    };
    setup.begin().await.unwrap();
    let alone = setup.start().await.unwrap();
    for leaf in &world.leaves[1..] {
        let Entry { time_ms, verdict, payload: Payload::Full(signed) } = Entry::from_bytes(&leaf.entry).unwrap() else {
            panic!("a stub");
        };
        clock.set(time_ms);
        let submission = Submission { signed, confidential: leaf.confidential.clone() }.to_bytes();
        assert_eq!(alone.submit(submission.into(), WAIT).await.unwrap().judged.unwrap().verdict, verdict);
    }
    (alone, setup)
}

fn sign<B: Body>(world: &mut World, scope: Scope, keys: &[&ed25519_dalek::SigningKey], body: &B) -> Bytes {
    Submission::public(world.draft(scope, keys, body).sign(keys).unwrap()).to_bytes().into()
}

fn refusal_code(answer: Answer) -> String {
    match answer {
        Answer::Refusal { code, .. } => code,
        other => panic!("{other:?}"),
    }
}

/// The call is large enough for batch verification, whose result says nothing about which signature is invalid.
#[tokio::test(start_paused = true)]
async fn a_forgery_in_a_forwarded_burst_is_dropped_and_the_other_records_are_kept() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    let (alone, _) = start_with(&world).await;
    let mut burst: Vec<_> = (0..300).map(|number| world.identification(1, 1, kit::voter(1, number % 10))).collect();
    burst[70].signed.signatures[0].0[40] ^= 1;
    assert!(alone.core.forward(2, burst.iter().map(|record| record.to_bytes().into()).collect()).await);
    assert!(alone.eventually(|alone| alone.core.lookup(&burst[299].signed.id()).is_some()).await);
    let missing: Vec<_> = (0..300).filter(|index| alone.core.lookup(&burst[*index].signed.id()).is_none()).collect();
    assert_eq!(missing, [70]);
    alone.core.shutdown().await;
}

/// Election night under rules version 3, in which the commission opens the totals. Station 3 corrects its protocol by
/// one ballot, which makes a drafted total stale.
struct Night {
    alone: Alone,
    correction: Bytes,
    stale_total: Bytes,
    corrected_total: Bytes,
}

impl Night {
    async fn start() -> Self {
        let mut world = World::evening_under(3, &[3, 4]);
        let hidden = |station, counts| hand_protocol(station, [30, 0, 0, 0], &[], &[(1, counts), (2, [0; 5])]);
        assert!(world.by_members(4, &hidden(4, [6, 6, 0, 0, 0])).is_accepted());
        assert!(world.by_members(3, &hidden(3, [0; 5])).is_accepted());
        let (alone, _) = start_with(&world).await;
        let keys = [&member_key(3, 1), &member_key(3, 2)];
        let mut correction = world.draft(Scope::Unit(unit(3)), &keys, &hidden(3, [0, 0, 1, 0, 0]));
        correction.supersedes = Maybe(Some(world.leaves.last().unwrap().id));
        let mut total = |counts| {
            let body = opening(1, counts, &[(3, 1), (4, 1)], Basis::Hand);
            sign(&mut world, Scope::Constituency(1), &[&record_key(1)], &body)
        };
        Self {
            alone,
            correction: Submission::public(correction.sign(&keys).unwrap()).to_bytes().into(),
            stale_total: total([6, 6, 0, 0, 0]),
            corrected_total: total([6, 6, 1, 0, 0]),
        }
    }
}

fn two_ballots() -> Protocol {
    hand_protocol(1, [30, 2, 0, 2], &[0, 0, 2, 0, 0], &[(2, [0; 5])])
}

#[tokio::test(start_paused = true)]
async fn counts_of_a_record_that_lacks_a_signature_reach_no_leaf() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    let (alone, _) = start_with(&world).await;
    let mut by_one_member = |body: &Protocol| sign(&mut world, Scope::Unit(unit(1)), &[&member_key(1, 1)], body);
    let secret = by_one_member(&two_ballots());
    assert_eq!(refusal_code(alone.core.submit(secret.clone(), None).await), "quorum-missing");
    // The same mistake without counts is recorded.
    let harmless = by_one_member(&hand_protocol(1, [30, 2, 0, 0], &[], &[]));
    let judged = alone.submit(harmless, WAIT).await.unwrap().judged.unwrap();
    assert_eq!(judged.verdict, Verdict::Refused(Refusal::QuorumMissing));
    assert_eq!(alone.core.lookup(&id_of(&secret)), None);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_stale_total_reaches_no_leaf() {
    let Night { alone, correction, stale_total, corrected_total } = Night::start().await;
    assert!(alone.submit(correction, WAIT).await.unwrap().judged.unwrap().verdict.is_accepted());
    assert_eq!(refusal_code(alone.core.submit(stale_total.clone(), None).await), "opening-invalid");
    assert!(alone.submit(corrected_total, WAIT).await.unwrap().judged.unwrap().verdict.is_accepted());
    assert_eq!(alone.core.lookup(&id_of(&stale_total)), None);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_total_that_arrives_before_its_correction_is_applied_is_accepted() {
    let Night { alone, correction, corrected_total, .. } = Night::start().await;
    let (_, total) = tokio::join!(biased; alone.submit(correction, WAIT), alone.submit(corrected_total, WAIT));
    assert!(total.unwrap().judged.unwrap().verdict.is_accepted());
    alone.core.shutdown().await;
}

/// The correction is in the leader's queue, where admission cannot see it.
#[tokio::test(start_paused = true)]
async fn a_total_that_a_correction_overtakes_is_dropped_and_was_never_promised() {
    let Night { alone, correction, stale_total, .. } = Night::start().await;
    assert!(alone.core.forward(2, vec![correction.clone(), stale_total.clone()]).await);
    let answer = alone.core.submit(stale_total.clone(), Some(Duration::ZERO)).await;
    assert!(!matches!(answer, Answer::Promise(_)), "{answer:?}");
    assert!(alone.eventually(|alone| alone.core.lookup(&id_of(&correction)).is_some()).await);
    assert!(!alone.eventually(|alone| alone.core.lookup(&id_of(&stale_total)).is_some()).await);
    assert_eq!(refusal_code(alone.core.submit(stale_total, None).await), "opening-invalid");
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_valid_total_gets_its_verdict_instead_of_a_pending_promise() {
    let Night { alone, stale_total: total, .. } = Night::start().await;
    assert!(alone.submit(total, Duration::ZERO).await.unwrap().judged.unwrap().verdict.is_accepted());
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_stale_total_stays_secret_however_long_another_node_forwards_it() {
    let Night { alone, correction, stale_total, .. } = Night::start().await;
    alone.submit(correction, WAIT).await.unwrap();
    let since = tokio::time::Instant::now();
    while since.elapsed() < Duration::from_secs(20) {
        assert!(alone.core.forward(2, vec![stale_total.clone()]).await);
        sleep(alone_tuning().reforward_after).await;
    }
    assert_eq!(alone.core.lookup(&id_of(&stale_total)), None);
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn possibly_stale_node_answers_unavailable_for_doubtful_counts() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(folder.path(), TestElection::new(3, 1, 10, now_ms())).await;
    cluster.open_polls().await;
    cluster.stop_node(3).await;
    cluster.stop_node(2).await;
    let record = cluster.election.record(Scope::Unit(unit(1)), &[&tamga_node::testing::record_key(1)], &two_ballots());
    let answer = cluster.core(1).submit(record, None).await;
    assert!(matches!(answer, Answer::Unavailable { .. }), "{answer:?}");
    cluster.stop().await;
}

/// A real collision takes 2⁶⁴ hashes. A stub only states its record's id, so the test appends one to the ledger.
#[tokio::test(start_paused = true)]
async fn a_record_that_shares_half_its_id_with_a_leaf_gets_no_promise() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    let (alone, setup) = start_with(&world).await;
    alone.core.shutdown().await;
    drop(alone);
    let record: Bytes = world.identification(1, 1, kit::voter(1, 0)).to_bytes().into();
    let mut other_id = id_of(&record);
    other_id.0[31] ^= 1;
    let signers = vec![kit::id(&member_key(1, 1))];
    let stub = Stub { id: other_id, kind: Kind::Protocol as u16, signers, author: 0, sequence: 1_000 };
    let verdict = Verdict::Refused(Refusal::Embargo);
    let entry = Entry { time_ms: world.state.time_ms(), verdict, payload: Payload::Stub(stub) }.to_bytes();
    let (store, _) =
        Store::open(Arc::clone(&setup.seams.disk), &setup.folder.join("ledger"), Options::default()).unwrap();
    store.append(store.position().unwrap(), &[NewEntry { entry: &entry, confidential: &[], class: 0 }]).unwrap();
    store.sync().unwrap();
    drop(store);

    let alone = setup.start().await.unwrap();
    assert!(alone.core.lookup(&other_id).is_some());
    assert_eq!(refusal_code(alone.core.submit(record.clone(), None).await), "id-collision");
    assert_eq!(alone.core.lookup(&id_of(&record)), None, "no receipt is offered for it");
    alone.core.shutdown().await;
}
