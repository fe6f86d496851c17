//! Tests how nodes agree on the shared log key, keep its secret and hand it on.

use crate::crash_points::block_on;
use crate::prelude::*;
use axum::response::IntoResponse as _;
use ed25519_dalek::SigningKey;
use http::StatusCode;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::{Content, Statement};
use tamga_ledger::note::{KeyRole, VerifierKey};
use tamga_ledger::sign::public_key;

const START_MS: u64 = 1_760_000_000_000;
const PROGRAM: Digest = Digest([1; 32]);

fn name_file(key: &PublicKey) -> String {
    format!("log-secret-{key}")
}

fn list_entries(core: &Core) -> Vec<Vec<u8>> {
    let store = core.store();
    (0..store.size().get()).map(|leaf| store.entry(LeafIndex::new(leaf).unwrap()).unwrap()).collect()
}

/// Returns the keys that the ledger's statements name, in order.
fn list_named_keys(core: &Core) -> Vec<PublicKey> {
    let read_key = |entry: Vec<u8>| {
        let Payload::Full(signed) = Entry::from_bytes(&entry).unwrap().payload else { return None };
        let statement = Content::decode_as::<Statement>(&signed.parse().unwrap()).ok()?;
        statement.text.split(' ').find_map(|word| word.strip_prefix("+log-key="))?.parse().ok()
    };
    list_entries(core).into_iter().filter_map(read_key).collect()
}

/// Returns the stated key, if it has signed the checkpoint that this node serves.
fn find_signing_key(core: &Core) -> Option<PublicKey> {
    let stated = core.shared_log_key()?.key;
    let key = VerifierKey::new(core.trust().origin().clone(), KeyRole::Log, &stated.0).unwrap();
    let note: SignedNote = core.published().borrow().as_ref()?.note.parse().unwrap();
    note.signatures().iter().any(|line| key.verify(note.text(), line).is_ok()).then_some(stated)
}

/// Waits until these nodes all sign with one key, and returns it.
async fn wait_for_key(cluster: &Cluster, nodes: &[u32]) -> PublicKey {
    for node in nodes {
        eventually("a node signs with the shared key", || find_signing_key(cluster.core(*node)).is_some()).await;
    }
    let key = find_signing_key(cluster.core(nodes[0]));
    assert!(nodes.iter().all(|node| find_signing_key(cluster.core(*node)) == key));
    key.unwrap()
}

/// Makes a node hand over no secret, like a node of version 0.6.0.
fn withhold_secrets(cluster: &mut Cluster, node: u32) {
    let router = |core: &Arc<Core>| {
        let shell = async |request: Request, next: Next| {
            let is_refused = request.uri().path().contains("SharedLog");
            if is_refused { StatusCode::NOT_FOUND.into_response() } else { next.run(request).await }
        };
        peer::router(core).layer(from_fn(shell))
    };
    cluster.routers.insert(node, Arc::new(router));
}

/// Starts four nodes that neither name a key nor hand one over. A node that is started later names one.
async fn start_older_cluster(folder: &Path) -> Cluster {
    let mut cluster = Cluster::new(folder, TestElection::new(4, 1, 1, now_ms()));
    (1..=4).for_each(|node| withhold_secrets(&mut cluster, node));
    cluster.start_nodes(1..=4).await;
    cluster.tuning.executable_sha256 = Some(PROGRAM);
    cluster
}

async fn upgrade(cluster: &mut Cluster, node: u32) {
    cluster.stop_node(node).await;
    cluster.routers.remove(&node);
    cluster.start_nodes([node]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_cluster_shares_a_log_key_that_stays_secret_and_is_fetched_again_after_damage() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(folder.path(), TestElection::new(4, 1, 1, now_ms()));
    cluster.tuning.executable_sha256 = Some(PROGRAM);
    cluster.start_nodes(1..=4).await;
    let key = wait_for_key(&cluster, &[1, 2, 3, 4]).await;
    let path = cluster.node_folder(2).join(name_file(&key));
    let seed = std::fs::read(&path).unwrap();
    for secret in [seed.clone(), hex::encode(&seed).into_bytes()] {
        let has_secret = |entry: &Vec<u8>| entry.windows(secret.len()).any(|window| window == secret);
        assert!(!list_entries(cluster.core(1)).iter().any(has_secret));
    }

    cluster.stop_node(2).await;
    std::fs::write(&path, [7; 32]).unwrap();
    cluster.start_nodes([2]).await;
    eventually("the file is replaced", || std::fs::read(&path).unwrap() == seed).await;
    assert_eq!(wait_for_key(&cluster, &[2]).await, key);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_ledger_gets_the_log_key_once_a_quorum_of_nodes_is_upgraded() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start_older_cluster(folder.path()).await;
    for node in 1..=3 {
        assert_eq!(cluster.core(4).shared_log_key(), None);
        upgrade(&mut cluster, node).await;
        eventually("the node names a key", || list_named_keys(cluster.core(node)).len() == node as usize).await;
    }
    let key = wait_for_key(&cluster, &[1, 2, 3]).await;
    assert_eq!(list_named_keys(cluster.core(3)), [key; 3], "each upgrade adds only its usual statement");
    upgrade(&mut cluster, 4).await;
    assert_eq!(wait_for_key(&cluster, &[4]).await, key);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_that_withholds_the_first_key_is_passed_over_and_the_others_converge() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start_older_cluster(folder.path()).await;
    // Nodes 1 and 2 each name a key that no other node can get.
    for node in 1..=2 {
        cluster.stop_node(node).await;
        cluster.start_nodes([node]).await;
        eventually("the node names a key", || list_named_keys(cluster.core(3)).len() >= node as usize).await;
    }
    upgrade(&mut cluster, 3).await;
    eventually("node 3 names a key", || list_named_keys(cluster.core(3)).len() >= 3).await;
    let withheld = list_named_keys(cluster.core(3))[0];
    // Node 2 now hands over its key. Node 1 never does.
    upgrade(&mut cluster, 2).await;
    upgrade(&mut cluster, 4).await;
    assert_ne!(wait_for_key(&cluster, &[2, 3, 4]).await, withheld);
    cluster.stop().await;
}

#[test]
fn node_never_names_a_log_key_whose_secret_a_crash_can_lose() {
    let election = TestElection::new(3, 1, 1, START_MS);
    let folder = Path::new("/data/node");
    let setup = |disk: &SimDisk| {
        let entropy = Arc::new(SeededEntropy::new(disk.changes() + 77));
        let deps = alone_deps(Arc::new(disk.clone()), Arc::new(ManualClock::at(START_MS)), entropy, Arc::new(Inline));
        let mut setup = AloneSetup::new(&election, folder, deps);
        setup.tuning.executable_sha256 = Some(PROGRAM);
        setup.tuning.ledger_reserve_bytes = 0;
        setup
    };
    let has_named = |alone: &Alone| !list_named_keys(&alone.core).is_empty();
    let disk = SimDisk::new(1);
    block_on(async {
        let mut older = setup(&disk);
        older.tuning.executable_sha256 = None;
        older.begin().await.unwrap();
        older.start().await.unwrap().core.shutdown().await;
    });
    disk.record();
    let first = block_on(async {
        let alone = setup(&disk).start().await.unwrap();
        assert!(alone.eventually(has_named).await);
        list_named_keys(&alone.core)[0]
    });

    let plan = Plan { cuts_max: 2, combined_max: 2, outcomes: 2 };
    let mut kept = 0;
    let crashes = disk.journal().each_crash(&plan, &[], |crash: &Crash<'_>, disk| {
        block_on(async {
            let alone = setup(&disk).start().await.unwrap_or_else(|error| panic!("{crash}: {error}"));
            assert!(alone.eventually(has_named).await, "{crash}");
            let named = list_named_keys(&alone.core);
            for key in &named {
                let seed = disk.read(&folder.join(name_file(key)), 32).unwrap_or_else(|_| panic!("{crash}"));
                assert_eq!(public_key(&SigningKey::try_from(seed.as_slice()).unwrap()), *key, "{crash}");
            }
            kept += usize::from(named[0] == first);
        });
    });
    assert!(kept > 0 && kept < crashes, "{kept} of {crashes}");
}
