//! A mock node with configurable behaviour, served over real sockets.

#![allow(dead_code, missing_docs, unreachable_pub, clippy::unwrap_used, reason = "shared by several test programs")]

use bytes::Bytes;
use serde_json::json;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_device::proto::submit_reply::Answer;
use tamga_device::proto::{self as generated, Unavailable};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::inquiry::Inquiry;
use tamga_ledger::kinds::Kind;
use tamga_ledger::promise::{Judgement, NodeRefusal, Promise};
use tamga_ledger::record::Record;
use tamga_ledger::submission::{Submission, record_of, submission_digest};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::Verdict;
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, key};
use tokio::io::DuplexStream;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};
use tokio_stream::wrappers::{TcpListenerStream, UnboundedReceiverStream};
use tokio_stream::{Stream, StreamExt as _};
use tonic::{Request, Response, Status, Streaming};

/// How a node behaves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeBehaviour {
    Honest,
    Pending,
    Refuses(&'static str),
    SignsWithAnotherKey,
    SpeaksForAnotherNode,
    AnswersForAnotherRecord,
    RefusesOtherBytes,
    Busy,
    Hangs,
    HangsOnReadsToo,
    Fails,
    /// Closes each stream after that many answers.
    Drops(u64),
    /// Says "try again" to every other submission once.
    OftenBusy,
    /// Judges records by the real rules, in the world that it was given.
    Judges,
    /// Like `Judges`, but its answers never arrive.
    JudgesUnheard,
    /// Belongs to a cluster that decides nothing before this time. Like a real node, it waits as long as the request
    /// allows, and then answers with a pending promise or an error.
    DecidesAt(Instant),
}

struct MockState {
    node: u32,
    election: ElectionId,
    behaviour: Mutex<NodeBehaviour>,
    /// How many times each record was received.
    seen: Mutex<BTreeMap<RecordId, u64>>,
    answered: AtomicU64,
    receipts: Mutex<BTreeMap<RecordId, Vec<u8>>>,
    /// Whether it serves receipts in batches.
    many: AtomicBool,
    /// The leaves of records that are not at the default leaf 7.
    leaves: Mutex<BTreeMap<RecordId, LeafIndex>>,
    order: Mutex<Vec<RecordId>>,
    world: Mutex<Option<Arc<Mutex<World>>>>,
    verdicts: Mutex<BTreeMap<RecordId, Judgement>>,
}

impl std::fmt::Debug for MockState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "node {}", self.node)
    }
}

#[derive(Debug, Clone)]
pub struct MockNode {
    inner: Arc<MockState>,
    pub address: SocketAddr,
    task: Arc<JoinHandle<()>>,
}

impl Drop for MockNode {
    fn drop(&mut self) {
        if Arc::strong_count(&self.task) == 1 {
            self.task.abort();
        }
    }
}

impl MockNode {
    pub async fn start(node: u32, election: ElectionId, behaviour: NodeBehaviour) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let inner = Self::inner(node, election, behaviour);
        let server = server(&inner).serve_with_incoming(TcpListenerStream::new(listener));
        let task = Arc::new(tokio::spawn(async move { server.await.unwrap() }));
        Self { inner, address, task }
    }

    /// Starts a node that serves the connections sent to it, for tests in simulated time.
    pub fn start_in_memory(
        node: u32,
        election: ElectionId,
        behaviour: NodeBehaviour,
    ) -> (Self, mpsc::UnboundedSender<DuplexStream>) {
        let inner = Self::inner(node, election, behaviour);
        let (connect, connections) = mpsc::unbounded_channel();
        let incoming = UnboundedReceiverStream::new(connections).map(Ok::<_, std::io::Error>);
        let server = server(&inner).serve_with_incoming(incoming);
        let task = Arc::new(tokio::spawn(async move { server.await.unwrap() }));
        (Self { inner, address: SocketAddr::from(([127, 0, 0, 1], 0)), task }, connect)
    }

    /// Starts a node behind TLS with this certificate.
    pub async fn start_tls(node: u32, election: ElectionId, tls: rustls::ServerConfig) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (mut mock, connect) = Self::start_in_memory(node, election, NodeBehaviour::Honest);
        mock.address = listener.local_addr().unwrap();
        let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(tls));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // A client that rejects the certificate disconnects. Keep serving the others.
                let Ok(mut stream) = acceptor.accept(stream).await else { continue };
                let (mut near, far) = tokio::io::duplex(1 << 16);
                let _ = connect.send(far);
                tokio::spawn(async move { tokio::io::copy_bidirectional(&mut stream, &mut near).await });
            }
        });
        mock
    }

    fn inner(node: u32, election: ElectionId, behaviour: NodeBehaviour) -> Arc<MockState> {
        Arc::new(MockState {
            node,
            election,
            behaviour: Mutex::new(behaviour),
            seen: Mutex::default(),
            answered: AtomicU64::new(0),
            receipts: Mutex::default(),
            many: AtomicBool::new(true),
            leaves: Mutex::default(),
            order: Mutex::default(),
            world: Mutex::default(),
            verdicts: Mutex::default(),
        })
    }

    /// Returns the records that were answered with a promise, in order of first arrival.
    pub fn order(&self) -> Vec<RecordId> {
        self.inner.order.lock().unwrap().clone()
    }

    /// Uses this world's state for later verdicts ([`NodeBehaviour::Judges`]) and receipts.
    pub fn judge_in(&self, world: &Arc<Mutex<World>>) {
        *self.inner.world.lock().unwrap() = Some(Arc::clone(world));
        self.behave(NodeBehaviour::Judges);
    }

    pub fn behave(&self, behaviour: NodeBehaviour) {
        *self.inner.behaviour.lock().unwrap() = behaviour;
    }

    /// Makes the node fail every request for a batch of receipts, so that they are fetched one at a time.
    pub fn fail_receipt_batches(&self) {
        self.inner.many.store(false, Ordering::Relaxed);
    }

    pub fn seen(&self, record: &RecordId) -> u64 {
        self.inner.seen.lock().unwrap().get(record).copied().unwrap_or(0)
    }

    /// Places the record at this leaf.
    pub fn place(&self, record: RecordId, leaf: u64) {
        self.inner.leaves.lock().unwrap().insert(record, LeafIndex::new(leaf).unwrap());
    }

    pub fn give_receipt(&self, record: RecordId, receipt: Vec<u8>) {
        self.inner.receipts.lock().unwrap().insert(record, receipt);
    }
}

fn server(inner: &Arc<MockState>) -> tonic::transport::server::Router {
    let service = Service(Arc::clone(inner));
    tonic::transport::Server::builder()
        .add_service(generated::submission_server::SubmissionServer::new(service.clone()))
        .add_service(generated::receipts_server::ReceiptsServer::new(service.clone()))
        .add_service(generated::reading_server::ReadingServer::new(service))
}

#[derive(Debug, Clone)]
struct Service(Arc<MockState>);

impl Service {
    fn receipt_of(&self, id: &[u8]) -> Option<Vec<u8>> {
        let id = RecordId::try_from(id).unwrap();
        let judged = self.0.verdicts.lock().unwrap().get(&id).cloned();
        let receipt = judged.and_then(|judged| self.receipt_at(judged.leaf.get()));
        receipt.or_else(|| self.0.receipts.lock().unwrap().get(&id).cloned())
    }

    /// Builds a receipt from the world in which the node judges.
    fn receipt_at(&self, leaf: u64) -> Option<Vec<u8>> {
        let world = self.0.world.lock().unwrap().clone()?;
        let world = world.lock().unwrap();
        let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        Some(source.receipt(leaf).to_bytes())
    }

    fn behaviour(&self) -> NodeBehaviour {
        self.0.behaviour.lock().unwrap().clone()
    }

    /// Waits for the cluster to decide, for at most `wait_ms`, and returns whether it has.
    async fn wait_for_cluster(&self, wait_ms: u32) -> bool {
        let at = match self.behaviour() {
            NodeBehaviour::DecidesAt(at) => at,
            NodeBehaviour::HangsOnReadsToo => std::future::pending().await,
            _ => return true,
        };
        sleep_until(at.min(Instant::now() + Duration::from_millis(wait_ms.into()))).await;
        at <= Instant::now()
    }

    async fn answer(&self, bytes: &Bytes, wait_ms: u32) -> Result<Answer, Status> {
        let submission = Submission::from_bytes(bytes).unwrap();
        let id = submission.signed.id();
        let seen = {
            let mut seen = self.0.seen.lock().unwrap();
            let seen = seen.entry(id).or_default();
            *seen += 1;
            *seen
        };
        if matches!(self.behaviour(), NodeBehaviour::Judges | NodeBehaviour::JudgesUnheard) {
            let judged = self.judge(submission);
            if self.behaviour() == NodeBehaviour::JudgesUnheard {
                return std::future::pending().await;
            }
            let election = self.0.election;
            let node = self.0.node;
            let promise = Promise { election, record: id, node, deadline_ms: 1_000, judged: Some(judged) };
            return Ok(Answer::Promise(promise.sign(&promise_key(node)).into()));
        }
        let busy = || {
            Answer::Unavailable(Unavailable { text: "busy".to_owned(), retry_after_ms: 10, code: "busy".to_owned() })
        };
        Ok(match self.behaviour() {
            NodeBehaviour::Honest | NodeBehaviour::Drops(_) => self.promise(id, true, self.0.node, self.0.node),
            NodeBehaviour::Pending => self.promise(id, seen > 2, self.0.node, self.0.node),
            NodeBehaviour::DecidesAt(_) => {
                self.promise(id, self.wait_for_cluster(wait_ms).await, self.0.node, self.0.node)
            }
            NodeBehaviour::Refuses(code) => self.refusal(bytes, code),
            NodeBehaviour::SignsWithAnotherKey => self.promise(id, true, self.0.node, self.0.node % 3 + 1),
            NodeBehaviour::SpeaksForAnotherNode => {
                let other = self.0.node % 3 + 1;
                self.promise(id, true, other, other)
            }
            NodeBehaviour::AnswersForAnotherRecord => self.promise(RecordId([9; 32]), true, self.0.node, self.0.node),
            NodeBehaviour::RefusesOtherBytes => self.refusal(&Bytes::from_static(b"other"), "bad-signature"),
            NodeBehaviour::Busy => busy(),
            NodeBehaviour::OftenBusy if seen == 1 && id.0[0].is_multiple_of(2) => busy(),
            NodeBehaviour::OftenBusy => self.promise(id, true, self.0.node, self.0.node),
            NodeBehaviour::Hangs | NodeBehaviour::HangsOnReadsToo => std::future::pending().await,
            NodeBehaviour::Judges | NodeBehaviour::JudgesUnheard => unreachable!(),
            NodeBehaviour::Fails => return Err(Status::internal("broken")),
        })
    }

    /// Returns the same verdict for a record, however often it is submitted.
    fn judge(&self, submission: Submission) -> Judgement {
        let world = Arc::clone(self.0.world.lock().unwrap().as_ref().unwrap());
        let (id, mut world, mut verdicts) =
            (submission.signed.id(), world.lock().unwrap(), self.0.verdicts.lock().unwrap());
        let judged = verdicts.entry(id).or_insert_with(|| {
            let verdict = world.submit(submission);
            let leaf = LeafIndex::new(world.leaves.len() as u64 - 1).unwrap();
            Judgement { leaf, time_ms: world.time_ms, verdict }
        });
        judged.clone()
    }

    fn promise(&self, record: RecordId, judged: bool, node: u32, signer: u32) -> Answer {
        let verdict = Verdict::Accepted(Vec::new());
        let mut order = self.0.order.lock().unwrap();
        if !order.contains(&record) {
            order.push(record);
        }
        drop(order);
        let leaf = self.0.leaves.lock().unwrap().get(&record).copied().unwrap_or(LeafIndex::new(7).unwrap());
        let judged = judged.then_some(Judgement { leaf, time_ms: 5, verdict });
        let promise = Promise { election: self.0.election, record, node, deadline_ms: 1_000, judged };
        Answer::Promise(promise.sign(&promise_key(signer)).into())
    }

    fn refusal(&self, bytes: &Bytes, code: &str) -> Answer {
        let refusal = NodeRefusal {
            version: 1,
            election: self.0.election,
            submission: submission_digest(bytes),
            node: self.0.node,
            time_ms: 1,
            code: code.to_owned(),
            text: "as told".to_owned(),
        };
        Answer::Refusal(refusal.sign(&promise_key(self.0.node)).into())
    }
}

/// Answers the queries that a desk of station 1 makes.
fn document(world: &World, address: &str) -> Option<serde_json::Value> {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let parameter = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    let list = |is_listed: &dyn Fn(&Record) -> bool| {
        let records = world.leaves.iter().map(|leaf| record_of(&Entry::from_bytes(&leaf.entry).unwrap()));
        let from = parameter("from").map_or(0, |from| from.parse().unwrap());
        let listed = records.enumerate().skip(from).filter(|(_, record)| record.as_ref().is_some_and(is_listed));
        json!({ "items": listed.map(|(leaf, _)| json!({ "leaf": leaf })).collect::<Vec<_>>() })
    };
    match path {
        "/api/v1/records" => Some(list(&|record| json!(Kind::from_number(record.kind)) == json!(parameter("kind")))),
        "/api/v1/stations/1/records" => Some(list(&|record| record.scope.station() == Some(1))),
        "/api/v1/stations/1" => {
            let units = world.state.units().iter().map(|(unit, recorded)| {
                json!({
                    "unit": unit,
                    "identified_local": recorded.identified_local,
                    "identified_remote": recorded.identified_remote,
                    "batches_complete": recorded.batches_complete,
                    "papers": recorded.papers(),
                    "hand": recorded.protocols[1].as_ref().map(|hand| json!({ "blocked": hand.blocked })),
                })
            });
            let checkpoint = json!({ "size": world.leaves.len(), "sequenced_ms": world.time_ms });
            Some(json!({ "checkpoint": checkpoint, "units": units.collect::<Vec<_>>() }))
        }
        _ => None,
    }
}

fn promise_key(node: u32) -> ed25519_dalek::SigningKey {
    key(&format!("{}/promise", ORGANISATIONS[node as usize - 1]))
}

fn reply(correlation: u64, answer: Answer) -> generated::SubmitReply {
    generated::SubmitReply { correlation, answer: Some(answer) }
}

type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl generated::submission_server::Submission for Service {
    async fn submit(
        &self,
        request: Request<generated::SubmitRequest>,
    ) -> Result<Response<generated::SubmitReply>, Status> {
        let request = request.into_inner();
        Ok(Response::new(reply(request.correlation, self.answer(&request.submission, request.wait_ms).await?)))
    }

    async fn inquire(
        &self,
        request: Request<generated::InquireRequest>,
    ) -> Result<Response<generated::InquireReply>, Status> {
        let sent = request.into_inner().inquiry;
        let node = self.0.node;
        if !self.wait_for_cluster(2_000).await {
            return Err(Status::unavailable("no quorum"));
        }
        let Some(world) = self.0.world.lock().unwrap().clone() else {
            return Err(Status::unimplemented("this node is played"));
        };
        let world = world.lock().unwrap();
        let inquiry = Inquiry::admit(&sent, &world.state, node, world.time_ms);
        let inquiry = inquiry.map_err(|error| Status::permission_denied(error.to_string()))?;
        let answer = inquiry.answer(&sent, &world.state, world.time_ms).sign(&promise_key(node));
        Ok(Response::new(generated::InquireReply { answer: answer.into() }))
    }

    type SubmitStreamStream = Answers<generated::SubmitReply>;

    async fn submit_stream(
        &self,
        request: Request<Streaming<generated::SubmitRequest>>,
    ) -> Result<Response<Self::SubmitStreamStream>, Status> {
        let service = self.clone();
        let mut requests = request.into_inner();
        let (send, receive) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            let mut answered = 0;
            while let Some(Ok(request)) = requests.next().await {
                let answer = service.answer(&request.submission, request.wait_ms).await;
                if send.send(answer.map(|answer| reply(request.correlation, answer))).is_err() {
                    return;
                }
                answered += 1;
                service.0.answered.fetch_add(1, Ordering::Relaxed);
                if matches!(service.behaviour(), NodeBehaviour::Drops(after) if answered >= after) {
                    // Requests read ahead stay unanswered.
                    tokio::time::sleep(Duration::from_millis(5)).await;
                    return;
                }
            }
        });
        Ok(Response::new(Box::pin(UnboundedReceiverStream::new(receive))))
    }
}

#[tonic::async_trait]
impl generated::receipts_server::Receipts for Service {
    async fn get_receipts(
        &self,
        request: Request<generated::GetReceiptsRequest>,
    ) -> Result<Response<generated::GetReceiptsReply>, Status> {
        if !self.0.many.load(Ordering::Relaxed) {
            return Err(Status::unimplemented("no batches"));
        }
        if !self.wait_for_cluster(request.get_ref().wait_ms).await {
            return Ok(Response::new(generated::GetReceiptsReply::default()));
        }
        let ids = request.into_inner().record_ids;
        let receipts = ids.iter().filter_map(|id| self.receipt_of(id));
        Ok(Response::new(generated::GetReceiptsReply { receipts: receipts.map(Into::into).collect() }))
    }
}

#[tonic::async_trait]
impl generated::reading_server::Reading for Service {
    async fn get_checkpoint(
        &self,
        _: Request<generated::GetCheckpointRequest>,
    ) -> Result<Response<generated::GetCheckpointReply>, Status> {
        Err(Status::unavailable("none"))
    }

    type WatchCheckpointsStream = Answers<generated::GetCheckpointReply>;

    async fn watch_checkpoints(
        &self,
        _: Request<generated::WatchCheckpointsRequest>,
    ) -> Result<Response<Self::WatchCheckpointsStream>, Status> {
        Err(Status::unimplemented("not played"))
    }

    async fn get_receipt(
        &self,
        request: Request<generated::GetReceiptRequest>,
    ) -> Result<Response<generated::GetReceiptReply>, Status> {
        use generated::get_receipt_request::What;
        if !self.wait_for_cluster(request.get_ref().wait_ms).await {
            return Err(Status::unavailable("not published yet"));
        }
        let receipt = match request.into_inner().what {
            Some(What::RecordId(id)) => self.receipt_of(&id),
            Some(What::Leaf(leaf)) => self.receipt_at(leaf),
            None => None,
        };
        let receipt = receipt.ok_or_else(|| Status::not_found("no such record"))?;
        Ok(Response::new(generated::GetReceiptReply { receipt: receipt.into() }))
    }

    async fn get_policy_history(
        &self,
        _: Request<generated::GetPolicyHistoryRequest>,
    ) -> Result<Response<generated::GetPolicyHistoryReply>, Status> {
        let history = tamga_ledger::history::History::default().to_bytes().into();
        Ok(Response::new(generated::GetPolicyHistoryReply { history }))
    }

    async fn get_document(
        &self,
        request: Request<generated::GetDocumentRequest>,
    ) -> Result<Response<generated::GetDocumentReply>, Status> {
        let world = self.0.world.lock().unwrap().clone();
        let document = world.and_then(|world| document(&world.lock().unwrap(), &request.get_ref().address));
        let body = document.ok_or_else(|| Status::unimplemented("not played"))?.to_string().into_bytes().into();
        Ok(Response::new(generated::GetDocumentReply { body, ..Default::default() }))
    }

    type FollowEntriesStream = Answers<generated::FollowEntriesReply>;

    async fn follow_entries(
        &self,
        _: Request<generated::FollowEntriesRequest>,
    ) -> Result<Response<Self::FollowEntriesStream>, Status> {
        Err(Status::unimplemented("not played"))
    }

    type StreamEntriesStream = Answers<generated::EntryBundle>;

    async fn stream_entries(
        &self,
        _: Request<generated::StreamEntriesRequest>,
    ) -> Result<Response<Self::StreamEntriesStream>, Status> {
        Err(Status::unimplemented("not played"))
    }
}
