//! Scenarios that follow records through a cluster.

use crate::cluster::eventually_or;
use crate::prelude::*;
use tamga_ledger::evidence::{Evidence, VerifiedEvidence};
use tamga_ledger::kinds::{Content, RefusalSummary};
use tamga_ledger::tree::Hash;
use tamga_ledger::trust::Trust;
use tamga_node::view::{SledViews, ViewStore as _};
use tamga_site::view::{Supplement, View};
use tamga_test_support::files::walk;

const STATIONS: u32 = 2;
const VOTERS: u32 = 40;
const WAIT: Duration = Duration::from_secs(30);

async fn cluster(folder: &tempfile::TempDir) -> Cluster {
    Cluster::start(folder.path(), TestElection::new(3, STATIONS, VOTERS, now_ms())).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_record_gets_its_verdict_and_a_receipt_that_verifies_everywhere() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    cluster.open_polls().await;
    let leader = cluster.leader().unwrap();
    let follower = cluster.follower();

    let submission = cluster.election.identification(1, 1, 5, now_ms());
    let judged = cluster.submit(follower, submission.clone()).await.judged.expect("a verdict in time");
    assert_eq!(judged.verdict, Verdict::Accepted(vec![]));

    for node in 1..=3 {
        let receipt = cluster.core(node).receipt(judged.leaf, WAIT).await.unwrap();
        let verified = receipt.verify(cluster.core(node).trust()).unwrap();
        assert_eq!(verified.record_id(), id_of(&submission));
        assert_eq!(verified.checkpoint().organisations().len(), 3);
    }

    // The same voter tries again at another station, through another node. The attempt is refused and recorded.
    let again = cluster.election.identification(2, 1, 5, now_ms());
    let second = cluster.submit(leader, again).await.judged.expect("a verdict");
    assert_eq!(second.verdict, Verdict::Refused(Refusal::AlreadyAdmitted));

    // Resubmitting the record gives the same leaf on every node, and identical bytes on any one node.
    for node in 1..=3 {
        let first = cluster.core(node).submit(submission.clone(), None).await;
        assert_eq!(first, cluster.core(node).submit(submission.clone(), None).await);
        assert_eq!(cluster.submit(node, submission.clone()).await.judged.unwrap(), judged);
    }
    let view = cluster.core(1).published().borrow().clone().unwrap();
    eventually("the second attempt is published", || {
        let published = cluster.core(1).published().borrow().clone().unwrap();
        published.view.counts.second_attempts == 1
    })
    .await;
    assert_eq!(view.view.turnout.roll, u64::from(STATIONS * VOTERS));
    assert!(view.checkpoint.size > TreeSize::ZERO);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn inadmissible_record_gets_a_signed_refusal() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    let node = cluster.follower();
    let good = cluster.election.preparation();

    let mut broken = good[0].to_vec();
    *broken.last_mut().unwrap() ^= 1;
    broken[60] ^= 1;
    let mut bad_signature = good[0].to_vec();
    let at = bad_signature.len() - 10;
    bad_signature[at] ^= 1;
    let unknown_key = cluster.election.identification(1, 1, 1, now_ms());
    let cases = [
        (broken, None),
        (bad_signature, Some("bad-signature")),
        (unknown_key.to_vec(), Some("unknown-key")),
        (vec![0; 200_000], Some("too-long")),
        (b"hello".to_vec(), Some("not-canonical")),
    ];
    let before = cluster.core(node).store().size();
    for (bytes, expected) in cases {
        match cluster.core(node).submit(bytes.into(), None).await {
            Answer::Refusal { code, text, .. } => {
                assert!(expected.is_none_or(|expected| expected == code), "{code} for {expected:?}");
                assert!(text.len() > 20, "{text}");
            }
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(cluster.core(node).store().size(), before);
    assert_eq!(cluster.core(node).refusals().values().sum::<u64>(), 5);
    cluster.stop().await;
}

/// Records refused at admission do not enter the ledger. The node signs and records their counts by author and reason.
#[tokio::test(flavor = "multi_thread")]
async fn refusals_at_admission_are_counted_in_the_ledger() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(3, STATIONS, VOTERS, now_ms()));
    cluster.tuning.refusals_every = Duration::from_millis(500);
    cluster.start_nodes(1..=3).await;
    cluster.open_polls().await;
    let node = cluster.follower();
    let mut forged = cluster.election.identification(1, 1, 1, now_ms()).to_vec();
    let at = forged.windows(2).rposition(|pair| pair == [0x58, 0x40]).unwrap() + 5;
    forged[at] ^= 1;
    for bytes in [vec![0; 200_000], b"hello".to_vec(), b"hello".to_vec(), forged] {
        let answer = cluster.core(node).submit(bytes.into(), None).await;
        assert!(matches!(answer, Answer::Refusal { .. }), "{answer:?}");
    }
    let summaries = |of: u32| {
        let store = cluster.core(of).store();
        let entries = store.entries(LeafIndex::ZERO..LeafIndex::new(store.size().get()).unwrap(), 1 << 24).unwrap();
        let body = |bytes: &Vec<u8>| {
            let entry = Entry::from_bytes(bytes).unwrap();
            let Payload::Full(signed) = entry.payload else { return None };
            let record = signed.parse().unwrap();
            let own = record.is_kind(Kind::RefusalSummary) && entry.verdict.is_accepted();
            own.then(|| Content::decode_as::<RefusalSummary>(&record).unwrap())
        };
        entries.iter().filter_map(body).collect::<Vec<_>>()
    };
    for of in 1..=3 {
        eventually("all refusals in the ledger", || {
            let counted: u64 = summaries(of).iter().filter(|one| one.node == node).map(RefusalSummary::total).sum();
            assert!(counted <= 4, "{counted}");
            counted == 4
        })
        .await;
        assert!(summaries(of).iter().all(|one| one.node == node), "the others refused nothing");
    }
    let rows: Vec<_> = summaries(1).into_iter().flat_map(|one| one.rows).collect();
    let count = |code: &str| rows.iter().filter(|row| row.code == code).map(|row| row.count).sum::<u64>();
    assert_eq!((count("too-long"), count("not-canonical")), (1, 2), "{rows:?}");
    // The node writes no further summaries while it refuses nothing.
    let said = summaries(node).len();
    sleep(Duration::from_millis(1_500)).await;
    assert_eq!(summaries(node).len(), said);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ledger_continues_after_all_nodes_restart() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    cluster.open_polls().await;
    let submission = cluster.election.identification(1, 1, 7, now_ms());
    let judged = cluster.submit(1, submission.clone()).await.judged.unwrap();
    let receipt = cluster.core(1).receipt(judged.leaf, WAIT).await.unwrap();
    let size = cluster.core(1).store().size();
    let cosigned = cluster.core(1).status().cosigned_size;
    assert!(cosigned > 0);

    // Two processes never share a folder.
    assert!(matches!(cluster.try_start(1).await.unwrap_err(), CoreError::Locked(_)));

    cluster.stop().await;
    cluster.start_nodes(1..=3).await;
    assert_eq!(cluster.core(1).store().size(), size);
    assert!(cluster.core(1).status().cosigned_size >= cosigned);
    let published = cluster.core(1).published().borrow().clone().expect("the archived checkpoint is served at once");
    assert!(published.checkpoint.size >= judged.leaf.size_after());
    assert_eq!(published.view.head, published.checkpoint.head());
    receipt.verify(cluster.core(1).trust()).unwrap();

    assert_eq!(cluster.submit(2, submission).await.judged.unwrap(), judged);
    let next = cluster.election.identification(2, 2, 7, now_ms());
    let judged = cluster.submit(3, next).await.judged.unwrap();
    for node in 1..=3 {
        let receipt = cluster.core(node).receipt(judged.leaf, WAIT).await.unwrap();
        receipt.verify(cluster.core(node).trust()).unwrap();
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_promised_record_survives_in_the_outbox_until_there_is_a_leader() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    cluster.open_polls().await;
    // Stop a majority. Nothing can be sequenced, but the record can still be promised.
    let kept = cluster.follower();
    for node in (1..=3).filter(|node| *node != kept) {
        cluster.stop_node(node).await;
    }
    let submission = cluster.election.identification(1, 1, 9, now_ms());
    let answer = cluster.core(kept).submit(submission.clone(), Some(Duration::from_millis(200))).await;
    let Answer::Promise(bytes) = answer else { panic!("{answer:?}") };
    assert_eq!(cluster.promise(kept, &bytes).judged, None);
    assert_eq!(cluster.core(kept).status().outbox_records, 1);

    // Stop that node too, then restart all of them. The record is sequenced without being resubmitted.
    cluster.stop_node(kept).await;
    cluster.start_nodes(1..=3).await;
    let id = id_of(&submission);
    for node in 1..=3 {
        // Print every node's status on a timeout: on a loaded machine, the record once failed to arrive within a
        // minute, and the cause was not found.
        let here = |cluster: &Cluster| cluster.core(node).lookup(&id).is_some();
        eventually_or("the record is in the ledger", || here(&cluster), || standing(&cluster)).await;
    }
    eventually("the outbox is empty", || cluster.core(kept).status().outbox_records == 0).await;
    cluster.stop().await;
}

/// Summarises the status of every node.
fn standing(cluster: &Cluster) -> String {
    (1..=3).map(|node| format!("n{node}: {:?}\n", cluster.core(node).status())).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn publishing_stops_without_a_quorum_and_resumes_when_it_returns() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    cluster.open_polls().await;
    // Publishing needs all three nodes, but sequencing needs only two.
    let gone = cluster.follower();
    cluster.stop_node(gone).await;
    let node = *cluster.running.keys().next().unwrap();
    let submission = cluster.election.identification(1, 1, 3, now_ms());
    let judged = cluster.submit(node, submission).await.judged.expect("two nodes sequence");
    sleep(Duration::from_secs(2)).await;
    let covered = |cluster: &Cluster, node: u32| {
        let published = cluster.core(node).published().borrow().clone();
        published.is_some_and(|published| judged.leaf.within(published.checkpoint.size).is_ok())
    };
    assert!(!covered(&cluster, node));
    // The log key does not sign it either. After a recovery from the published size, this size may get different roots,
    // and a key that signed both would be convicted.
    let core = cluster.core(node);
    let is_cosigned = || core.status().cosigned_size > core.status().published_size;
    eventually("a candidate is cosigned", is_cosigned).await;
    let note = core.cosignatures(TreeSize::new(core.status().cosigned_size).unwrap()).await;
    let note = SignedNote::from_bytes(note.as_bytes()).unwrap();
    assert!(note.signatures().iter().all(|line| line.name() != core.trust().origin()), "{note}");

    cluster.start_node(gone).await;
    for node in 1..=3 {
        eventually("the checkpoint is published", || covered(&cluster, node)).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_that_diverges_from_a_quorum_halts_and_keeps_the_evidence() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    let core = cluster.core(1);
    eventually("something is published", || core.published().borrow().is_some()).await;
    let published = core.published().borrow().clone().unwrap();

    let mut other = published.checkpoint.clone();
    other.roots.blake3 = Hash::new([9; 32]);
    let mut note = SignedNote::new_unsigned(other.to_string()).unwrap();
    let sign = |note: &mut SignedNote, node: u32| {
        let name = KeyName::new(&core.trust().node(node).unwrap().keys.cosigner_name).unwrap();
        let line = CosignerKey::new(name, secrets(node).cosigner).unwrap().cosign(note, 1).unwrap();
        note.add(line).unwrap();
    };
    // One conflicting cosigner is only a warning. A conflicting quorum means that this node is the one that diverged.
    sign(&mut note, 2);
    core.offer_cosignature(2, &note.to_string()).await;
    assert_eq!(core.status().fatal, None);
    sign(&mut note, 1);
    sign(&mut note, 3);
    core.offer_cosignature(2, &note.to_string()).await;
    let status = core.status();
    assert!(status.diverged && !status.is_ready());
    assert!(status.fatal.unwrap().contains("diverged"));
    // A third party can verify both files. The first names the liar, and the second every node that signed both.
    let kept = evidence(&cluster.node_folder(1).join("evidence"), core.trust());
    assert_eq!(kept.len(), 2, "{kept:#?}");
    let convicted = |verified: &VerifiedEvidence| verified.convicted().iter().filter_map(|key| key.node).collect();
    let convicted: Vec<Vec<u32>> = kept.iter().map(convicted).collect();
    assert_eq!(convicted, [vec![2], vec![1, 2, 3]]);
    let refused = core.submit(cluster.election.preparation().remove(0), None).await;
    assert!(matches!(refused, Answer::Unavailable { .. }), "{refused:?}");
    cluster.stop().await;
}

/// Reads a folder's evidence files in order, and verifies them as a third party would.
fn evidence(folder: &Path, trust: &Trust) -> Vec<VerifiedEvidence> {
    let verify = |path: &PathBuf| {
        let file = Evidence::from_bytes(&std::fs::read(path).unwrap()).unwrap();
        file.verify(&file.trust(trust.election_id()).unwrap()).unwrap()
    };
    walk(folder).iter().map(verify).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn stored_view_is_loaded_only_for_the_published_head() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = cluster(&folder).await;
    cluster.open_polls().await;
    let leaf = cluster.submit(1, cluster.election.identification(1, 1, 1, now_ms())).await.judged.unwrap().leaf;
    cluster.core(1).receipt(leaf, WAIT).await.unwrap();
    let view = cluster.core(1).published().borrow().clone().unwrap().view.clone();

    let index = folder.path().join("index");
    let views = SledViews::open(Arc::new(OsDisk), &index).unwrap();
    // Without compression, sled would move these 5 MB to a separate file that it never syncs.
    let rows = vec![r#"{"constituency":1,"local":1000,"remote":100}"#; 110_000].join(",");
    let territory = r#"{"territory":1,"stations":2,"protocols":{"n":1,"of":2},"hidden_ballots":3,
        "turnout":{"voters":4,"roll":8,"hundredths":5000},"constituencies":[]}"#;
    let json = format!(r#"{{"home_turnout":[{rows}],"territories":[{territory}]}}"#);
    let supplement: Arc<Supplement> = serde_json::from_str(&json).unwrap();
    let view = Arc::new(View { supplement, ..View::clone(&view) });
    views.put(&view).unwrap();
    assert_eq!(std::fs::read_dir(index.join("blobs")).unwrap().count(), 0);
    drop(views);
    // sled's background threads keep its file open and locked a little longer. A real node opens its index only once.
    let is_free = || std::fs::File::open(index.join("db")).unwrap().try_lock().is_ok();
    eventually("the index is closed", is_free).await;
    let views = SledViews::open(Arc::new(OsDisk), &index).unwrap();
    assert!(views.load(&view.head).unwrap().as_ref() == Some(&view));
    // A view for a different head is rejected and deleted.
    let mut head = view.head;
    head.roots.sha256 = Hash::new([1; 32]);
    assert_eq!(views.load(&head).unwrap(), None);
    assert_eq!(views.load(&view.head).unwrap(), None);
    cluster.stop().await;
}
