//! Tests what a node does on its own initiative.

use crate::prelude::*;
use http::Request;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Content, Statement, Topic};
use tamga_ledger::tree::TreeHead;
use tamga_node::admin::Admin;
use tamga_node::api;
use tamga_node::api::Site;

const PATIENCE: Duration = Duration::from_secs(30);

/// Sets up a single-node cluster.
pub(crate) async fn setup(election: &TestElection, folder: &Path) -> AloneSetup {
    let deps = alone_deps(Arc::new(OsDisk), Arc::new(SystemClock), Arc::new(OsEntropy), Arc::new(ThreadPool));
    let mut setup = AloneSetup::new(election, folder, deps);
    setup.tuning.ledger_reserve_bytes = 0;
    setup.begin().await.unwrap();
    setup
}

/// Returns the statements in the ledger, in order.
fn statements(alone: &Alone) -> Vec<Statement> {
    let store = alone.core.store();
    let leaves = (0..store.size().get()).map(|leaf| LeafIndex::new(leaf).unwrap());
    let record = |leaf| match Entry::from_bytes(&store.entry(leaf).unwrap()).unwrap().payload {
        Payload::Full(signed) => signed.parse().ok(),
        Payload::Stub(_) => None,
    };
    let stated = leaves.filter_map(record).filter(|record| record.is_kind(Kind::Statement));
    stated.map(|record| Content::decode_as::<Statement>(&record).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_states_which_program_it_runs_once_for_each_executable() {
    let folder = tempfile::tempdir().unwrap();
    let election = TestElection::new(1, 1, 10, now_ms());
    let mut setup = setup(&election, folder.path()).await;
    let mut records = election.preparation().into_iter();
    let programs = [Digest([1; 32]), Digest([2; 32])];
    let mut due = Vec::new();
    for program in programs {
        setup.tuning.executable_sha256 = Some(program);
        due.push(program);
        // The second start uses the same executable.
        for _ in 0..2 {
            let alone = setup.start().await.unwrap();
            assert!(alone.eventually(|alone| statements(alone).len() >= due.len()).await);
            // Let the node's loop run more than once, then submit a record that follows anything that it wrote.
            sleep(Duration::from_millis(1_500)).await;
            alone.submit(records.next().unwrap(), PATIENCE).await.unwrap();
            let stated = statements(&alone);
            let subjects: Vec<_> = stated.iter().map(|one| (one.topic, one.subject)).collect();
            let expected: Vec<_> = due.iter().map(|one| (Topic::Program.code(), Maybe(Some(*one)))).collect();
            assert_eq!(subjects, expected);
            alone.core.shutdown().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ledger_of_version_1_gets_no_statement() {
    let folder = tempfile::tempdir().unwrap();
    let election = TestElection::under_rules(1, 1, 1, 10, now_ms());
    let mut setup = setup(&election, folder.path()).await;
    setup.tuning.executable_sha256 = Some(Digest([1; 32]));
    let alone = setup.start().await.unwrap();
    sleep(Duration::from_millis(1_500)).await;
    alone.submit(election.preparation()[0].clone(), PATIENCE).await.unwrap();
    assert_eq!(alone.core.store().size().get(), 2);
    alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn overdue_roll_seal_is_reported_until_the_roll_is_sealed() {
    let folder = tempfile::tempdir().unwrap();
    // This election's stations open immediately.
    let election = TestElection::new(3, 1, 10, now_ms());
    let alone = setup(&election, folder.path()).await.start().await.unwrap();
    let (_stopper, stop) = Stopper::new();
    let blocking = Arc::new(ThreadPool);
    let clock = Arc::new(SystemClock);
    let site = api::router(&Site::new(Arc::clone(&alone.core), blocking, clock, Limits::default(), stop));
    let admin = Admin::new(None);
    admin.set_core(&alone.core);
    let says = async |path: &str, words: &str| {
        let router = if path == "/readyz" { admin.router() } else { site.clone() };
        let answer = router.oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap();
        String::from_utf8(to_bytes(answer.into_body(), 1 << 20).await.unwrap().to_vec()).unwrap().contains(words)
    };
    let shown = [
        ("/readyz", "roll not sealed"),
        ("/ky/", "Шайлоочулардын тизмеси бекитиле элек"),
        ("/ru/", "Список избирателей ещё не утверждён"),
        ("/en/", "roll has not been sealed"),
        ("/en/how", "roll has not been sealed"),
        ("/en/stations/99999", "roll has not been sealed"),
    ];
    // Without a definition, the opening time is unknown.
    assert!(!alone.core.status().roll_not_sealed);
    for record in election.preparation().into_iter().chain(election.appointment()) {
        alone.submit(record, PATIENCE).await.unwrap().judged.unwrap();
    }
    alone.publish_applied(&election, now_ms()).await.unwrap();
    assert!(alone.eventually(|alone| alone.core.status().roll_not_sealed).await);
    for (path, words) in shown {
        assert!(says(path, words).await, "{path}");
    }
    // A seal must cite a checkpoint size, and the node may add a record of its own at any time.
    let size = TreeSize::new(alone.core.status().cut_size).unwrap();
    let head = TreeHead { size, roots: alone.core.store().roots_at(size).unwrap() };
    let sealed = alone.submit(election.seal(Stage::Roll, &head, None), PATIENCE).await.unwrap().judged.unwrap();
    assert!(sealed.verdict.is_accepted(), "{sealed:?}");
    alone.publish_applied(&election, now_ms()).await.unwrap();
    assert!(alone.eventually(|alone| !alone.core.status().roll_not_sealed).await);
    for (path, words) in shown {
        assert!(!says(path, words).await, "{path}");
    }
    alone.core.shutdown().await;
}
