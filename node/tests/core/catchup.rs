//! Tests of nodes that join late. The other nodes' logs are purged, so entries come from peers' ledgers and are
//! accepted only with proofs.

use crate::cluster::RouterOf;
use crate::prelude::*;
use futures::stream::BoxStream;
use std::sync::atomic::AtomicUsize;
use tamga_ledger::tree::decode_bundle;
use tamga_node::core::Birth;
use tamga_node::proto::peer_server::{Peer, PeerServer};
use tamga_node::proto::{
    AnnounceReply, AnnounceRequest, BirthReply, BirthRequest, CompareBatchesReply, CompareBatchesRequest, ForwardReply,
    ForwardRequest, GetCosignaturesReply, GetCosignaturesRequest, GetHighestCosignedReply, GetHighestCosignedRequest,
    GetHistoryReply, GetHistoryRequest, OfferCosignatureReply, OfferCosignatureRequest, TakeEntriesRequest,
};
use tonic::service::Routes;
use tonic::{Request, Response, Status};

const STATIONS: u32 = 2;
const VOTERS: u32 = 200;
const WAIT: Duration = Duration::from_secs(30);

/// Starts three of four nodes, which compact their logs as often as possible. The fourth has never run.
async fn three_of_four(folder: &tempfile::TempDir) -> Cluster {
    let mut cluster = Cluster::new(folder.path(), TestElection::new(4, STATIONS, VOTERS, now_ms()));
    cluster.tuning.compact_entries = 1;
    cluster.tuning.log_entries_kept = 0;
    cluster.start_nodes(1..=3).await;
    cluster
}

/// Identifies `voters` at both stations, and waits until every running node has published a checkpoint that covers
/// them. Without the wait, a slower node could skip a checkpoint and never archive it.
async fn vote(cluster: &Cluster, voters: std::ops::Range<u32>) {
    let leader = cluster.leader().unwrap();
    let mut last = LeafIndex::ZERO;
    for voter in voters {
        for station in 1..=STATIONS {
            let record = cluster.election.identification(station, station, voter, now_ms());
            let judged = cluster.submit_within(leader, record, Some(WAIT)).await.judged.expect("a verdict");
            assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
            last = last.max(judged.leaf);
        }
    }
    for running in cluster.running.values() {
        running.core.receipt(last, WAIT).await.unwrap();
    }
}

/// Waits until every running node has purged the start of its log.
async fn purged(cluster: &Cluster) {
    for running in cluster.running.values() {
        let core = &running.core;
        eventually("the log is purged", || core.status().log_purged > 5).await;
    }
}

/// Asserts that `node` and `other` have the same entries, bodies and published checkpoints, up to their common size.
fn same_ledger(cluster: &Cluster, node: u32, other: u32) {
    let one = cluster.core(node).store();
    let two = cluster.core(other).store();
    let size = one.size().min(two.size());
    assert_eq!(one.roots_at(size).unwrap(), two.roots_at(size).unwrap());
    for leaf in (0..size.get()).map(|leaf| LeafIndex::new(leaf).unwrap()) {
        assert_eq!(one.entry(leaf).unwrap(), two.entry(leaf).unwrap());
        assert_eq!(one.confidential(leaf).unwrap(), two.confidential(leaf).unwrap());
    }
}

fn bodies(core: &Core) -> usize {
    let leaves = (0..core.store().size().get()).map(|leaf| LeafIndex::new(leaf).unwrap());
    leaves.filter(|leaf| matches!(core.store().confidential(*leaf).unwrap(), Confidential::Kept { .. })).count()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fresh_node_joins_although_all_logs_are_purged() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = three_of_four(&folder).await;
    cluster.open_polls().await;
    // Each call waits for a checkpoint, so there is at least one before the last.
    vote(&cluster, 0..10).await;
    vote(&cluster, 10..20).await;
    purged(&cluster).await;
    let published = cluster.core(1).published().borrow().clone().unwrap().checkpoint.size;

    cluster.start_nodes([4]).await;
    let fresh = cluster.core(4);
    assert!(fresh.store().size() >= published);
    assert!(bodies(fresh) >= 40);
    same_ledger(&cluster, 4, 1);
    let checkpoints = |node: u32| {
        let all = TreeSize::ZERO..published;
        cluster.core(node).store().checkpoints(all, 10_000).unwrap().iter().map(|one| one.size).collect::<Vec<_>>()
    };
    let common = cluster.core(1).store().checkpoints(TreeSize::ZERO..published, 10_000).unwrap();
    assert!(!common.is_empty());
    // Each part came with the published checkpoints of the peer that sent it.
    assert!(!checkpoints(4).is_empty());

    // The new node takes part: with one other node gone, it is needed for the quorum of three.
    let gone = (1..=3).find(|node| Some(*node) != cluster.leader()).unwrap();
    cluster.stop_node(gone).await;
    eventually("somebody leads", || cluster.leader().is_some()).await;
    vote(&cluster, 20..25).await;
    let judged = cluster.submit(4, cluster.election.identification(1, 2, 3, now_ms())).await.judged.expect("a verdict");
    assert!(!judged.verdict.is_accepted(), "voter 3 of station 2 was identified before node 4 was there");
    let receipt = cluster.core(4).receipt(judged.leaf, WAIT).await.unwrap();
    receipt.verify(cluster.core(4).trust()).unwrap();
    same_ledger(&cluster, 4, cluster.leader().unwrap());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_that_was_offline_fetches_only_the_missing_entries() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = three_of_four(&folder).await;
    cluster.start_nodes([4]).await;
    cluster.open_polls().await;
    vote(&cluster, 0..5).await;
    let away = (1..=4).find(|node| Some(*node) != cluster.leader()).unwrap();
    eventually("it has what was published", || cluster.core(away).store().size().get() > 10).await;
    let had = cluster.core(away).store().size();
    cluster.stop_node(away).await;
    vote(&cluster, 5..20).await;
    purged(&cluster).await;

    let first_asked = Arc::new(AtomicUsize::new(usize::MAX));
    for node in (1..=4).filter(|node| *node != away) {
        let asked = Arc::clone(&first_asked);
        let watch: Shape = Arc::new(move |part: EntriesPart| {
            asked.fetch_min(part.first_leaf as usize, Ordering::SeqCst);
            Ok(part)
        });
        restart_shaped(&mut cluster, node, watch).await;
    }
    cluster.wait_ready().await;
    cluster.start_nodes([away]).await;
    let other = (1..=4).find(|node| *node != away).unwrap();
    same_ledger(&cluster, away, other);
    let asked = first_asked.load(Ordering::SeqCst) as u64;
    assert!(asked >= had.get(), "it had {had} entries and was sent entry {asked}");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn catch_up_skips_lying_peers_and_completes_from_an_honest_one() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = three_of_four(&folder).await;
    cluster.open_polls().await;
    vote(&cluster, 0..20).await;
    purged(&cluster).await;

    // Two of the three peers lie, in a different way for each part.
    for node in 1..=2 {
        let turn = AtomicUsize::new(node as usize);
        let lie: Shape = Arc::new(move |part| Ok(LIES[turn.fetch_add(1, Ordering::SeqCst) % LIES.len()](part)));
        restart_shaped(&mut cluster, node, lie).await;
    }
    cluster.wait_ready().await;
    cluster.start_nodes([4]).await;
    same_ledger(&cluster, 4, 3);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn catch_up_leaves_the_node_unchanged_if_all_peers_lie() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = three_of_four(&folder).await;
    cluster.open_polls().await;
    vote(&cluster, 0..10).await;
    purged(&cluster).await;
    for node in 1..=3 {
        let lie: Shape = Arc::new(move |part| Ok(LIES[node as usize % LIES.len()](part)));
        restart_shaped(&mut cluster, node, lie).await;
    }
    cluster.wait_ready().await;

    cluster.start_node(4).await;
    let core = Arc::clone(cluster.core(4));
    eventually("the node stops", || core.status().fatal.is_some()).await;
    let fatal = core.status().fatal.unwrap();
    assert!(fatal.contains("no node gives entries"), "{fatal}");
    assert_eq!(core.store().size(), TreeSize::ZERO);
    assert!(core.published().borrow().is_none() && !core.status().is_ready());
    cluster.stop_node(4).await;

    // Replace the liars with honest nodes. The new node restarts on the same folder, and first finishes its catch-up.
    for node in 1..=3 {
        restart_shaped(&mut cluster, node, Arc::new(Ok)).await;
    }
    cluster.wait_ready().await;
    cluster.start_nodes([4]).await;
    same_ledger(&cluster, 4, 1);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_transfer_resumes_at_the_end_of_the_ledger() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = three_of_four(&folder).await;
    cluster.open_polls().await;
    vote(&cluster, 0..30).await;
    purged(&cluster).await;
    let target = cluster.core(1).published().borrow().clone().unwrap().checkpoint.size;

    // All three stop sending at the same leaf.
    let half = target.get() / 2;
    let sent_again = Arc::new(AtomicUsize::new(0));
    for node in 1..=3 {
        let stop: Shape =
            Arc::new(
                move |part: EntriesPart| {
                    if part.first_leaf < half { Ok(part) } else { Err(Status::unavailable("the line is dead")) }
                },
            );
        restart_shaped(&mut cluster, node, stop).await;
    }
    cluster.wait_ready().await;
    cluster.start_node(4).await;
    let core = Arc::clone(cluster.core(4));
    eventually("half of it is there", || core.store().size().get() >= half).await;
    assert!(core.store().size() < target && !core.status().is_ready());
    assert!(core.published().borrow().is_none(), "nothing is shown before the target is reached");
    let had = core.store().size();
    drop(core);
    cluster.stop_node(4).await;
    assert!(cluster.node_folder(4).join("catchup").exists());

    for node in 1..=3 {
        let again = Arc::clone(&sent_again);
        let watch: Shape = Arc::new(move |part: EntriesPart| {
            again.fetch_add(usize::from(part.first_leaf < had.get()), Ordering::SeqCst);
            Ok(part)
        });
        restart_shaped(&mut cluster, node, watch).await;
    }
    cluster.wait_ready().await;
    cluster.start_nodes([4]).await;
    assert_eq!(sent_again.load(Ordering::SeqCst), 0, "what was proven is kept");
    assert!(!cluster.node_folder(4).join("catchup").exists());
    same_ledger(&cluster, 4, 1);
    cluster.stop().await;
}

/// A function that can alter or fail a part as a node sends it.
pub(crate) type Shape = Arc<dyn Fn(EntriesPart) -> Result<EntriesPart, Status> + Send + Sync>;

async fn restart_shaped(cluster: &mut Cluster, node: u32, shape: Shape) {
    cluster.stop_node(node).await;
    let router: RouterOf = Arc::new(move |core| shaped(core, Arc::clone(&shape)));
    cluster.routers.insert(node, router);
    cluster.start_node(node).await;
}

/// Returns a node's peer services, which send entries in small parts.
pub(crate) fn shaped(core: &Arc<Core>, shape: Shape) -> Router {
    let peer = PeerServer::new(ShapingPeer { core: Arc::clone(core), shape });
    Routes::new(core.raft_service()).add_service(peer).into_axum_router()
}

/// A peer service that sends small parts and passes each through `shape`.
struct ShapingPeer {
    core: Arc<Core>,
    shape: Shape,
}

/// The number of leaves in a part.
const PART: u64 = 7;

fn caller<T>(request: &Request<T>) -> u32 {
    request.extensions().get::<PeerIdentity>().unwrap().0.0 as u32
}

#[tonic::async_trait]
impl Peer for ShapingPeer {
    async fn forward(&self, request: Request<ForwardRequest>) -> Result<Response<ForwardReply>, Status> {
        let from = caller(&request);
        let taken = self.core.forward(from, request.into_inner().submissions).await;
        Ok(Response::new(ForwardReply { taken }))
    }

    async fn offer_cosignature(
        &self,
        request: Request<OfferCosignatureRequest>,
    ) -> Result<Response<OfferCosignatureReply>, Status> {
        let from = caller(&request);
        let note = self.core.offer_cosignature(from, &request.into_inner().note).await;
        Ok(Response::new(OfferCosignatureReply { note }))
    }

    async fn get_cosignatures(
        &self,
        request: Request<GetCosignaturesRequest>,
    ) -> Result<Response<GetCosignaturesReply>, Status> {
        let size = TreeSize::new(request.into_inner().size).unwrap();
        Ok(Response::new(GetCosignaturesReply { note: self.core.cosignatures(size).await }))
    }

    async fn announce(&self, request: Request<AnnounceRequest>) -> Result<Response<AnnounceReply>, Status> {
        let from = caller(&request);
        Ok(Response::new(self.core.announce(from, request.into_inner()).await))
    }

    async fn compare_batches(
        &self,
        request: Request<CompareBatchesRequest>,
    ) -> Result<Response<CompareBatchesReply>, Status> {
        Ok(Response::new(self.core.compare_batches(request.get_ref())))
    }

    async fn birth(&self, request: Request<BirthRequest>) -> Result<Response<BirthReply>, Status> {
        let birth = Birth::from_slice(&request.get_ref().birth).unwrap();
        Ok(Response::new(self.core.witness(caller(&request), birth).await.unwrap()))
    }

    async fn get_highest_cosigned(
        &self,
        request: Request<GetHighestCosignedRequest>,
    ) -> Result<Response<GetHighestCosignedReply>, Status> {
        let key = tamga_ledger::ids::PublicKey(request.get_ref().key.as_ref().try_into().unwrap());
        let note = self.core.highest_cosigned(&key).await;
        Ok(Response::new(GetHighestCosignedReply { note }))
    }

    async fn get_history(&self, _: Request<GetHistoryRequest>) -> Result<Response<GetHistoryReply>, Status> {
        let history = self.core.history().unwrap().to_vec().into();
        Ok(Response::new(GetHistoryReply { history }))
    }

    type TakeEntriesStream = BoxStream<'static, Result<EntriesPart, Status>>;

    async fn take_entries(
        &self,
        request: Request<TakeEntriesRequest>,
    ) -> Result<Response<Self::TakeEntriesStream>, Status> {
        let TakeEntriesRequest { from, upto, target } = request.into_inner();
        let core = Arc::clone(&self.core);
        let shape = Arc::clone(&self.shape);
        let starts: Vec<u64> = (from..upto).step_by(PART as usize).collect();
        let parts = futures::stream::iter(starts).flat_map(move |from| {
            let request = TakeEntriesRequest { from, upto: upto.min(from + PART), target };
            match core.entries(request) {
                Ok(parts) => parts.map(|part| part.map_err(|error| Status::unavailable(error.to_string()))).boxed(),
                Err(error) => futures::stream::iter([Err(Status::unavailable(error.to_string()))]).boxed(),
            }
        });
        Ok(Response::new(parts.map(move |part| part.and_then(|part| shape(part))).boxed()))
    }
}

/// The ways to lie. Each makes a part differ from the published ledger.
const LIES: [fn(EntriesPart) -> EntriesPart; 8] = [
    altered_entry,
    reordered_entries,
    missing_entry,
    invented_entry,
    altered_body,
    missing_bodies,
    forged_proof,
    moved,
];

fn unpack(bytes: &Bytes) -> Vec<Vec<u8>> {
    decode_bundle(bytes).unwrap().into_iter().map(<[u8]>::to_vec).collect()
}

fn pack(all: &[Vec<u8>]) -> Bytes {
    let prefixed = all.iter().map(|one| [&(one.len() as u16).to_be_bytes(), one.as_slice()].concat());
    prefixed.collect::<Vec<_>>().concat().into()
}

fn with_entries(part: EntriesPart, change: impl FnOnce(&mut Vec<Vec<u8>>, &mut Vec<Vec<u8>>)) -> EntriesPart {
    let mut entries = unpack(&part.entries);
    let mut bodies = unpack(&part.bodies);
    change(&mut entries, &mut bodies);
    EntriesPart { entries: pack(&entries), bodies: pack(&bodies), ..part }
}

fn altered_entry(part: EntriesPart) -> EntriesPart {
    with_entries(part, |entries, _| *entries[0].last_mut().unwrap() ^= 1)
}

fn reordered_entries(part: EntriesPart) -> EntriesPart {
    with_entries(part, |entries, bodies| {
        entries.reverse();
        bodies.reverse();
        if entries.len() == 1 {
            entries[0].reverse();
        }
    })
}

fn missing_entry(part: EntriesPart) -> EntriesPart {
    with_entries(part, |entries, bodies| {
        entries.remove(0);
        bodies.remove(0);
    })
}

fn invented_entry(part: EntriesPart) -> EntriesPart {
    with_entries(part, |entries, bodies| {
        let entry = entries[0].clone();
        let body = bodies[0].clone();
        entries.insert(0, entry);
        bodies.insert(0, body);
    })
}

/// Alters a body, or invents one if no entry has a body.
fn altered_body(part: EntriesPart) -> EntriesPart {
    with_entries(part, |_, bodies| {
        let at = bodies.iter().position(|body| !body.is_empty()).unwrap_or(0);
        bodies[at].push(7);
    })
}

/// Removes all bodies, or an entry if there are no bodies.
fn missing_bodies(part: EntriesPart) -> EntriesPart {
    with_entries(part, |entries, bodies| {
        if bodies.iter().all(Vec::is_empty) {
            entries.remove(0);
        }
        bodies.iter_mut().for_each(Vec::clear);
    })
}

/// Forges the proof. The part that reaches the target has no proof, so an entry is altered instead.
fn forged_proof(part: EntriesPart) -> EntriesPart {
    if part.sha256_proof.is_empty() {
        return altered_entry(part);
    }
    let forged = part.sha256_proof.iter().map(|_| Bytes::from_static(&[9; 32])).collect();
    EntriesPart { sha256_proof: forged, ..part }
}

fn moved(part: EntriesPart) -> EntriesPart {
    EntriesPart { first_leaf: part.first_leaf + 1, ..part }
}
