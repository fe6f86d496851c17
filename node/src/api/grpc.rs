//! The gRPC service for authors of records: one at a time, or many in flight on one stream.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::middleware::from_fn_with_state;
use bytes::Bytes;
use futures::{Stream, StreamExt as _, stream};
use http::{StatusCode, Uri, header};
use tamga_ledger::ids::RecordId;
use tamga_ledger::inquiry::InquiryError;
use tamga_ledger::promise::BATCHED_PROMISES_HEADER;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_store::{Store, StoreError};
use tokio_stream::wrappers::WatchStream;
use tonic::{Request, Response, Status, Streaming};
use tower::ServiceExt as _;

use super::inquiry::INQUIRIES;
use super::log::{Cursor, ENTRIES};
use super::problem::{self, Problem};
use super::{Site, follow, middleware, openapi, tiles};
use crate::core::{Answer, InquiryFailed, PromiseFormat};
use crate::proto::get_receipt_request::What;
use crate::proto::reading_server::Reading;
use crate::proto::submission_server::Submission;
use crate::proto::{
    EntryBundle, FollowEntriesReply, FollowEntriesRequest, GetCheckpointReply, GetCheckpointRequest, GetDocumentReply,
    GetDocumentRequest, GetPolicyHistoryReply, GetPolicyHistoryRequest, GetReceiptReply, GetReceiptRequest,
    InquireReply, InquireRequest, StreamEntriesRequest, SubmitReply, SubmitRequest, Unavailable,
    WatchCheckpointsRequest, submit_reply,
};
use crate::server::{Caller, Meter, RefusalMark};

/// The rate-limit cost of a checkpoint request. Each gRPC call costs the same as its HTTP equivalent.
const CHECKPOINT_COST: u32 = 1;
const HISTORY_COST: u32 = 2;
pub(super) const RECEIPT_COST: u32 = 5;
/// The rate-limit cost of a refused submission. It is high because the node must sign each refusal, and must make a
/// linearizable read if the author's key is unknown.
const REFUSAL_COST: u32 = 20;
/// The estimated memory for one submission in flight on a stream, excluding the submission's own bytes.
const STREAMED_SUBMISSION_BYTES: usize = 2 * 1024;

fn caller<T>(request: &Request<T>) -> Option<Caller> {
    request.extensions().get().copied()
}

/// The gRPC service `Submission`.
#[derive(Debug, Clone)]
pub(super) struct SubmissionService {
    site: Arc<Site>,
}

impl SubmissionService {
    pub(super) const fn new(site: Arc<Site>) -> Self {
        Self { site }
    }
}

/// The client connection on which a submission arrived.
#[derive(Debug, Clone)]
struct Sender {
    caller: Option<Caller>,
    refused_before: RefusalMark,
    promise_format: PromiseFormat,
}

impl Sender {
    fn from_request<T>(request: &Request<T>) -> Self {
        let accepts_batched = request.metadata().contains_key(BATCHED_PROMISES_HEADER);
        Self {
            caller: caller(request),
            refused_before: request.extensions().get().cloned().unwrap_or_default(),
            promise_format: if accepts_batched { PromiseFormat::Batched } else { PromiseFormat::Single },
        }
    }
}

/// Answers one submission. Only refused submissions count against an IP address's rate limit. Even after the limit is
/// reached, a connection is still served if none of its own submissions has been refused. A polling station can
/// therefore keep working when it shares its address with an abusive client.
async fn answer(site: Arc<Site>, sender: Sender, request: SubmitRequest) -> SubmitReply {
    let SubmitRequest { correlation, submission, wait_ms } = request;
    if sender.refused_before.is_set() && !site.device_budgets.can_pay(sender.caller, REFUSAL_COST) {
        let text = "too many submissions from your address were refused; try again shortly".to_owned();
        let busy = Unavailable { text, retry_after_ms: 1_000, code: "busy".to_owned() };
        return SubmitReply { correlation, answer: Some(submit_reply::Answer::Unavailable(busy)) };
    }
    let answer = match site.core.submit_with_format(submission, site.wait(wait_ms), sender.promise_format).await {
        Answer::Promise(signed) => submit_reply::Answer::Promise(signed.into()),
        Answer::Refusal { signed, .. } => {
            sender.refused_before.set();
            // The work is done, so the refusal is sent even if the budget cannot cover it.
            let _ = site.device_budgets.charge(sender.caller, REFUSAL_COST);
            submit_reply::Answer::Refusal(signed.into())
        }
        Answer::Unavailable { code, text, retry_after_ms } => {
            submit_reply::Answer::Unavailable(Unavailable { text, retry_after_ms, code: code.to_owned() })
        }
    };
    SubmitReply { correlation, answer: Some(answer) }
}

#[tonic::async_trait]
impl Submission for SubmissionService {
    async fn submit(&self, request: Request<SubmitRequest>) -> Result<Response<SubmitReply>, Status> {
        let sender = Sender::from_request(&request);
        Ok(Response::new(answer(Arc::clone(&self.site), sender, request.into_inner()).await))
    }

    async fn inquire(&self, request: Request<InquireRequest>) -> Result<Response<InquireReply>, Status> {
        // Charge the same as for an inquiry over HTTP.
        self.site.budgets.charge(caller(&request), middleware::cost(INQUIRIES)).map_err(Problem::into_grpc)?;
        match self.site.core.inquire(request.into_inner().inquiry).await {
            Ok(answer) => Ok(Response::new(InquireReply { answer: answer.into() })),
            Err(InquiryFailed::Refused(why @ (InquiryError::Codec(_) | InquiryError::Content))) => {
                Err(Status::invalid_argument(why.to_string()))
            }
            Err(InquiryFailed::Refused(why)) => Err(Status::permission_denied(why.to_string())),
            Err(unavailable) => Err(Status::unavailable(unavailable.to_string())),
        }
    }

    type SubmitStreamStream = Pin<Box<dyn Stream<Item = Result<SubmitReply, Status>> + Send>>;

    async fn submit_stream(
        &self,
        request: Request<Streaming<SubmitRequest>>,
    ) -> Result<Response<Self::SubmitStreamStream>, Status> {
        let site = Arc::clone(&self.site);
        let in_flight_max = site.limits.stream_submissions_max as usize;
        let sender = Sender::from_request(&request);
        let meter = request.extensions().get::<Meter>().cloned();
        // On shutdown, stop reading requests, answer those in flight, and then end the stream.
        let requests = request.into_inner().take_until(site.stop.stopped());
        let replies = requests.map(move |request| {
            let bytes = STREAMED_SUBMISSION_BYTES + request.as_ref().map_or(0, |request| request.submission.len());
            let reservation = meter.as_ref().map(|meter| meter.reserve(bytes));
            let site = Arc::clone(&site);
            let sender = sender.clone();
            async move {
                let _reservation = reservation;
                Ok(answer(site, sender, request?).await)
            }
        });
        // Limit the requests in flight. The rest wait in the caller's flow-control window.
        Ok(Response::new(Box::pin(replies.buffer_unordered(in_flight_max))))
    }
}

// ---- The gRPC service for programs that read: checkpoints, receipts, entries, and every document of the HTTP side

/// The maximum number of entries in one streamed message. The size of a message's entries and confidential bodies is
/// limited separately, by `BUNDLE_BYTES_MAX`.
const BUNDLE_ENTRIES_MAX: u64 = 256;
const BUNDLE_BYTES_MAX: usize = 64 * 1024;

/// The maximum size of an HTTP API response returned over gRPC. Even with framing added, such a response stays below
/// the default 4 MiB limit of gRPC clients.
const DOCUMENT_BYTES_MAX: usize = 4_000_000;

/// The gRPC service `Reading`.
#[derive(Debug, Clone)]
pub(super) struct ReadingService {
    site: Arc<Site>,
    /// The HTTP API's routes, without the layers that only browsers need.
    documents: Router,
}

impl ReadingService {
    pub(super) fn new(site: Arc<Site>) -> Self {
        let mut documents = Router::new();
        // Exclude the endless event stream. gRPC clients use `WatchCheckpoints` instead.
        for (path, route) in openapi::routes().into_iter().filter(|(path, _)| *path != openapi::EVENTS) {
            documents = documents.route(path, route);
        }
        let budget = from_fn_with_state(Arc::clone(&site), middleware::within_budget);
        let documents = documents.layer(budget).with_state(Arc::clone(&site));
        Self { site, documents }
    }

    /// Returns the document that the HTTP API would serve to this caller at `address`.
    async fn document(&self, address: &str, caller: Option<Caller>) -> Result<GetDocumentReply, Status> {
        let uri: Uri = address.parse().map_err(|error| Status::invalid_argument(format!("no address: {error}")))?;
        if !address.starts_with('/') || uri.authority().is_some() {
            return Err(Status::invalid_argument("an address is a path with its query, such as /api/v1/turnout"));
        }
        let mut asked = http::Request::new(Body::empty());
        *asked.uri_mut() = uri;
        if let Some(caller) = caller {
            asked.extensions_mut().insert(caller);
        }
        let Ok(answer) = self.documents.clone().oneshot(asked).await;
        let (head, body) = answer.into_parts();
        if head.headers.get(header::CONTENT_TYPE).is_some_and(|media| media == "text/event-stream") {
            return Err(Status::invalid_argument("this address is an endless stream: call FollowEntries"));
        }
        let too_large = || Status::out_of_range("the document is too large for gRPC: ask the HTTP side");
        // A streamed document becomes one message here, so its memory must be reserved before it is read.
        let length = head.headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
        let length: usize = length.unwrap_or(0);
        if length > DOCUMENT_BYTES_MAX {
            return Err(too_large());
        }
        let _memory = self.site.capacity.responses.lease(caller, length).map_err(Problem::into_grpc)?;
        let body = to_bytes(body, DOCUMENT_BYTES_MAX).await.map_err(|_| too_large())?;
        if head.status != StatusCode::OK {
            return Err(problem::grpc_status(head.status, &body, address));
        }
        let field = |name| head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
        Ok(GetDocumentReply { content_type: field(header::CONTENT_TYPE), etag: field(header::ETAG), body })
    }

    /// Charges a call to a separate rate limit, which is reserved for the calls that polling devices depend on.
    fn charge_device<T>(&self, request: &Request<T>, cost: u32) -> Result<(), Status> {
        self.site.device_budgets.charge(caller(request), cost).map_err(Problem::into_grpc)
    }

    /// Returns the leaf index of the entry that a receipt request refers to.
    fn wanted_leaf(&self, what: Option<What>) -> Result<LeafIndex, Status> {
        match what {
            Some(What::Leaf(leaf)) => LeafIndex::new(leaf).map_err(|error| Status::invalid_argument(error.to_string())),
            Some(What::RecordId(id)) => {
                let id = RecordId::try_from(&id[..])
                    .map_err(|_| Status::invalid_argument(format!("a record id has 32 bytes, not {}", id.len())))?;
                self.site.lookup(&id).map_err(Problem::into_grpc)
            }
            None => Err(Status::invalid_argument("give a record id or a leaf index")),
        }
    }
}

type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl Reading for ReadingService {
    async fn get_checkpoint(
        &self,
        request: Request<GetCheckpointRequest>,
    ) -> Result<Response<GetCheckpointReply>, Status> {
        self.charge_device(&request, CHECKPOINT_COST)?;
        let published = self.site.latest_published().map_err(Problem::into_grpc)?;
        Ok(Response::new(GetCheckpointReply { note: published.note.clone() }))
    }

    type WatchCheckpointsStream = Answers<GetCheckpointReply>;

    async fn watch_checkpoints(
        &self,
        request: Request<WatchCheckpointsRequest>,
    ) -> Result<Response<Self::WatchCheckpointsStream>, Status> {
        self.site.budgets.charge(caller(&request), middleware::cost(openapi::EVENTS)).map_err(Problem::into_grpc)?;
        self.site.serves().map_err(Problem::into_grpc)?;
        let site = Arc::clone(&self.site);
        let published = WatchStream::new(self.site.core.published());
        let served = published.take_while(move |_| std::future::ready(site.serves().is_ok()));
        // A reader who is slow misses intermediate checkpoints, never the latest.
        let checkpoints = served.filter_map(|published| async move {
            published.map(|published| Ok(GetCheckpointReply { note: published.note.clone() }))
        });
        Ok(Response::new(Box::pin(checkpoints.take_until(self.site.stop.stopped()))))
    }

    async fn get_receipt(&self, request: Request<GetReceiptRequest>) -> Result<Response<GetReceiptReply>, Status> {
        self.site.serves().map_err(Problem::into_grpc)?;
        self.charge_device(&request, RECEIPT_COST)?;
        let GetReceiptRequest { what, wait_ms } = request.into_inner();
        let leaf = self.wanted_leaf(what)?;
        let wait = self.site.wait(wait_ms).unwrap_or(Duration::ZERO);
        let receipt = self.site.receipt(leaf, wait, &self.site.capacity.device_threads).await;
        let receipt = receipt.map_err(|error| Problem::receipt(&error).into_grpc())?;
        Ok(Response::new(GetReceiptReply { receipt: receipt.to_bytes().into() }))
    }

    async fn get_policy_history(
        &self,
        request: Request<GetPolicyHistoryRequest>,
    ) -> Result<Response<GetPolicyHistoryReply>, Status> {
        self.site.serves().map_err(Problem::into_grpc)?;
        self.charge_device(&request, HISTORY_COST)?;
        let core = Arc::clone(&self.site.core);
        let history = self.site.capacity.device_threads.run(move || core.history()).await;
        let history = history.map_err(|error| Problem::internal(&error).into_grpc())?;
        Ok(Response::new(GetPolicyHistoryReply { history: Bytes::copy_from_slice(&history) }))
    }

    async fn get_document(&self, request: Request<GetDocumentRequest>) -> Result<Response<GetDocumentReply>, Status> {
        Ok(Response::new(self.document(&request.get_ref().address, caller(&request)).await?))
    }

    type StreamEntriesStream = Answers<EntryBundle>;

    async fn stream_entries(
        &self,
        request: Request<StreamEntriesRequest>,
    ) -> Result<Response<Self::StreamEntriesStream>, Status> {
        let caller = caller(&request);
        self.site.budgets.charge(caller, CHECKPOINT_COST).map_err(Problem::into_grpc)?;
        let StreamEntriesRequest { first_leaf, count } = request.into_inner();
        let published = self.site.published_size().map_err(Problem::into_grpc)?;
        let first = problem::size(first_leaf, published).map_err(Problem::into_grpc)?;
        let end = match count {
            0 => published,
            count => problem::size(first_leaf.saturating_add(count), published).map_err(Problem::into_grpc)?,
        };
        let site = Arc::clone(&self.site);
        let bundles = stream::try_unfold((site, first), move |(site, next)| async move {
            if next >= end {
                return Ok(None);
            }
            let bundle = next_bundle(&site, next, end).await?;
            pay_for_bundle(&site, caller, &bundle).await?;
            let after = TreeSize::new(next.get() + bundle.entries.len() as u64);
            let after = after.map_err(|error| Status::internal(error.to_string()))?;
            Ok(Some((bundle, (site, after))))
        });
        Ok(Response::new(Box::pin(bundles.take_until(self.site.stop.stopped()))))
    }

    type FollowEntriesStream = Answers<FollowEntriesReply>;

    async fn follow_entries(
        &self,
        request: Request<FollowEntriesRequest>,
    ) -> Result<Response<Self::FollowEntriesStream>, Status> {
        let caller = caller(&request);
        self.site.budgets.charge(caller, middleware::cost(ENTRIES)).map_err(Problem::into_grpc)?;
        let FollowEntriesRequest { from, kind, station } = request.into_inner();
        let kind = Some(kind.as_str()).filter(|kind| !kind.is_empty());
        let station = Some(station).filter(|station| *station != 0);
        let cursor = Cursor::new(&self.site, from, kind, station).map_err(Problem::into_grpc)?;
        Ok(Response::new(Box::pin(follow::stream_replies(Arc::clone(&self.site), cursor, caller))))
    }
}

/// Charges one streamed message against the caller's rate limit. If the caller is over the limit, waits and tries once
/// more before returning an error.
async fn pay_for_bundle(site: &Site, caller: Option<Caller>, bundle: &EntryBundle) -> Result<(), Status> {
    let bytes = bundle.entries.iter().chain(&bundle.confidential).map(Bytes::len).sum();
    let cost = site.budgets.price_of_bytes(bytes).max(1);
    let Err(refused) = site.budgets.charge(caller, cost) else { return Ok(()) };
    tokio::time::sleep(Duration::from_secs(refused.retry_after_s.unwrap_or(1).into())).await;
    site.budgets.charge(caller, cost).map_err(Problem::into_grpc)
}

async fn next_bundle(site: &Arc<Site>, next: TreeSize, end: TreeSize) -> Result<EntryBundle, Status> {
    let with_bodies = site.core.confidential_is_public();
    let bundle =
        site.read(move |core| bundle(core.store(), next, end, with_bodies && !core.has_retention_ended())).await;
    let checkpoint_size = site.published_size().map_err(Problem::into_grpc)?.get();
    match bundle.map(|bundle| EntryBundle { checkpoint_size, ..bundle }) {
        Ok(bundle) if bundle.entries.is_empty() => Err(Status::internal("the ledger gave no entries")),
        Ok(bundle) => Ok(bundle),
        Err(error) => Err(Problem::internal(&error).into_grpc()),
    }
}

fn bundle(store: &Store, next: TreeSize, end: TreeSize, with_bodies: bool) -> Result<EntryBundle, StoreError> {
    let to = end.get().min(next.get().saturating_add(BUNDLE_ENTRIES_MAX));
    let impossible = |leaf| StoreError::NoSuchLeaf { leaf, size: store.size() };
    let first = LeafIndex::new(next.get()).map_err(|_| impossible(next.get()))?;
    let to = LeafIndex::new(to).map_err(|_| impossible(to))?;
    let mut entries: Vec<Bytes> = store.entries(first..to, BUNDLE_BYTES_MAX)?.into_iter().map(Bytes::from).collect();
    let mut confidential = Vec::new();
    let mut total = 0;
    for index in (first.get()..).take(entries.len()) {
        let leaf = LeafIndex::new(index).map_err(|_| impossible(index))?;
        let body = if with_bodies { tiles::public_body(store, leaf)? } else { Vec::new() };
        total += body.len();
        if total > BUNDLE_BYTES_MAX && !confidential.is_empty() {
            break;
        }
        confidential.push(Bytes::from(body));
    }
    entries.truncate(confidential.len());
    // The caller adds the checkpoint's size.
    Ok(EntryBundle { first_leaf: first.get(), entries, confidential, checkpoint_size: 0 })
}
