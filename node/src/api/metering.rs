//! Counts every request, and the response that it holds in memory, against a quota. Beyond the quota the answer is 503,
//! or `UNAVAILABLE` over gRPC.
//!
//! A lease is attached to the response bytes themselves, so it ends only when the connection has sent or dropped them.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{HeaderValue, Method, header};
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::{Body as HttpBody, Frame, SizeHint};

use super::problem::Problem;
use super::quota::Lease;
use super::{Site, drafts, is_grpc, openapi};
use crate::server::Caller;

/// The estimated memory for one reader's request, excluding its response.
pub(super) const REQUEST_BYTES: usize = 8 * 1024;
/// The estimated memory for one polling device's call, excluding its response. The estimate is low because every
/// station may be waiting for a receipt at the same time.
const DEVICE_REQUEST_BYTES: usize = 2 * 1024;
/// The estimated buffer memory of a gRPC stream: a message, its encoding, and the unsent end of the previous message.
const GRPC_STREAM_BYTES: usize = 320 * 1024;

/// Marks a response whose body is streamed, and holds the memory quota reserved for its buffers.
#[derive(Debug, Clone)]
pub(super) struct StreamLease(pub(super) Arc<Lease>);

/// The kind of a request, which determines the quota that it counts against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Traffic {
    /// A record submission. It uses no quota, because the submission path has its own limits.
    Submission,
    /// An essential call from a polling device or a record's author. The value is the memory to reserve for the call,
    /// in bytes.
    Device(usize),
    /// A load balancer's long-running health check stream.
    HealthWatch,
    /// A call that files a document. It uses the quota for uploads, because it may take long.
    Upload,
    /// An endless stream of small messages.
    Subscription,
    /// A gRPC stream that follows the log. Over HTTP, the route's handler takes the same lease.
    Follower,
    /// A gRPC stream of large messages.
    Download,
    /// An organisation's letter, which is buffered before its sender is known.
    Letter,
    Reader,
}

fn classify(request: &Request) -> Traffic {
    let path = request.uri().path();
    match path {
        "/tamga.v1.Submission/Submit" | "/tamga.v1.Submission/SubmitStream" => Traffic::Submission,
        "/tamga.v1.Submission/Inquire"
        | "/tamga.v1.Reading/GetCheckpoint"
        | "/tamga.v1.Reading/GetReceipt"
        | "/tamga.v1.Reading/GetPolicyHistory"
        | "/tamga.v1.Receipts/GetReceipts"
        | "/tamga.v1.Shares/GetShares"
        | "/grpc.health.v1.Health/Check"
        | super::inquiry::INQUIRIES => Traffic::Device(DEVICE_REQUEST_BYTES),
        "/tamga.v1.Signers/PostLetter" => Traffic::Letter,
        "/grpc.health.v1.Health/Watch" => Traffic::HealthWatch,
        "/tamga.v1.Reading/WatchCheckpoints" | openapi::EVENTS => Traffic::Subscription,
        "/tamga.v1.Reading/FollowEntries" => Traffic::Follower,
        "/tamga.v1.Reading/StreamEntries" | "/tamga.v1.Documents/Download" => Traffic::Download,
        "/tamga.v1.Documents/Confirm" | super::documents::UPLOAD => Traffic::Upload,
        _ if path.starts_with("/grpc.reflection.") => Traffic::Download,
        _ if request.method() == Method::POST && path.starts_with("/api/v1/authors/") => {
            Traffic::Device(drafts::BODY_BYTES_MAX)
        }
        _ => Traffic::Reader,
    }
}

/// Refuses a request if its memory quota is exhausted. Otherwise reserves memory until the response is dropped.
pub(super) async fn within_capacity(site: &Site, request: Request, next: Next) -> Response {
    let grpc = is_grpc(&request);
    match respond(site, request, next).await {
        Ok(response) => response,
        Err(problem) if grpc => problem.into_grpc().into_http(),
        Err(problem) => {
            // This layer is outside the CORS layer, and scripts on other sites must be able to read the refusal.
            let any = HeaderValue::from_static("*");
            let cors =
                [(header::ACCESS_CONTROL_ALLOW_ORIGIN, any.clone()), (header::ACCESS_CONTROL_EXPOSE_HEADERS, any)];
            (cors, problem).into_response()
        }
    }
}

async fn respond(site: &Site, request: Request, next: Next) -> Result<Response, Problem> {
    let caller = request.extensions().get::<Caller>().copied();
    let capacity = &site.capacity;
    let traffic = classify(&request);
    let mut lease = match traffic {
        Traffic::Submission => return Ok(next.run(request).await),
        Traffic::Device(bytes) => capacity.devices.lease(caller, bytes)?,
        Traffic::HealthWatch => capacity.devices.lease(caller, REQUEST_BYTES)?,
        Traffic::Subscription => capacity.streams.lease(caller, 1).map_err(|_| Problem::too_many_streams())?,
        Traffic::Follower => capacity.followers.lease(caller, 1).map_err(|_| Problem::too_many_streams())?,
        Traffic::Download => capacity.downloads.lease(caller, GRPC_STREAM_BYTES)?,
        Traffic::Letter => capacity.downloads.lease(caller, super::signers::REQUEST_BYTES_MAX)?,
        Traffic::Upload => {
            let lease = capacity.uploads.lease(caller, super::documents::MESSAGE_BYTES_MAX)?;
            capacity.yield_to_devices().await;
            lease
        }
        Traffic::Reader => {
            let lease = capacity.responses.lease(caller, REQUEST_BYTES)?;
            capacity.yield_to_devices().await;
            lease
        }
    };
    let (mut head, body) = next.run(request).await.into_parts();
    let body = if let Some(StreamLease(buffers)) = head.extensions.remove() {
        LeasedBody::wrap(body, buffers)
    } else if matches!(traffic, Traffic::Device(_) | Traffic::Reader) {
        let (body, length) = finish(body).await?;
        lease.grow(length)?;
        LeasedBody::wrap(body, Arc::new(lease))
    } else {
        LeasedBody::wrap(body, Arc::new(lease))
    };
    Ok(Response::from_parts(head, body))
}

/// Buffers a body that is being encoded on the fly (gzip or gRPC), and returns it with its length. Buffering lets the
/// encoder be dropped early. Otherwise a slow client would keep the encoder alive, and it often uses far more memory
/// than the response.
async fn finish(body: Body) -> Result<(Body, usize), Problem> {
    if let Some(length) = body.size_hint().exact() {
        return Ok((body, usize::try_from(length).unwrap_or(usize::MAX)));
    }
    if body.is_end_stream() {
        return Ok((body, 0));
    }
    let collected = body.collect().await.map_err(|error| Problem::internal(&error))?;
    let trailers = collected.trailers().cloned();
    // Encoders return slices of larger buffers. A copy keeps only what is counted.
    let data = Bytes::copy_from_slice(&collected.to_bytes());
    let length = data.len();
    let Some(trailers) = trailers else { return Ok((Body::from(data), length)) };
    let frames = [Frame::data(data), Frame::trailers(trailers)].map(Ok::<_, axum::Error>);
    Ok((Body::new(StreamBody::new(futures::stream::iter(frames))), length))
}

/// A response body with a lease on the memory quota. The lease is released once the body and all the bytes that it has
/// yielded have been dropped.
struct LeasedBody {
    inner: Body,
    lease: Arc<Lease>,
}

impl LeasedBody {
    fn wrap(inner: Body, lease: Arc<Lease>) -> Body {
        Body::new(Self { inner, lease })
    }
}

impl HttpBody for LeasedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = Pin::new(&mut self.inner).poll_frame(cx);
        frame.map_ok(|frame| frame.map_data(|data| Arc::clone(&self.lease).attach(data)))
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
