//! Sends a large request in slices, each only after the previous one has arrived.
//!
//! The kernel or a proxy accepts a whole proof at once, so a write says nothing about progress. After each slice, a
//! health check is therefore sent on the same connection. It queues behind the slice, so any reply to it means that the
//! slice has arrived. That counts as progress, and it keeps the queue of a slow connection short enough for a voter's
//! request to pass.

use bytes::Bytes;
use http::header::{CONTENT_TYPE, TE};
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Body as HttpBody, Frame};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tamga_net::Traffic;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use tonic::body::Body;
use tonic::transport::{Channel, Error};
use tower::{Service, ServiceExt as _};

/// The size of the first slice, and of the smallest. It takes about a second at 30 kbit/s.
pub(crate) const SLICE_BYTES_MIN: usize = 4 * 1024;
/// The size of the largest slice, which is a node's flow-control window for one request.
const SLICE_BYTES_MAX: usize = 256 * 1024;
/// How long one slice and its confirmation should take.
const SLICE_TIME: Duration = Duration::from_millis(1_500);
/// How many requests may send slices at once. A node limits a connection's requests, and the checks need some too.
const SENDERS_MAX: usize = 8;
const HEALTH_CHECK: &str = "/grpc.health.v1.Health/Check";
/// A gRPC message without content.
const EMPTY_MESSAGE: &[u8] = &[0; 5];

type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// A channel that sends requests in slices, and counts each one that has arrived as traffic.
#[derive(Debug, Clone)]
pub(crate) struct PacedChannel {
    channel: Channel,
    traffic: Traffic,
    senders: Arc<Semaphore>,
}

impl PacedChannel {
    pub(crate) fn new(channel: Channel, traffic: Traffic) -> Self {
        Self { channel, traffic, senders: Arc::new(Semaphore::new(SENDERS_MAX)) }
    }

    /// Waits until the `bytes` that were just sent have arrived, and returns the size of the next slice.
    async fn confirm(self, bytes: usize) -> usize {
        let began = Instant::now();
        let check = Request::post(HEALTH_CHECK).header(CONTENT_TYPE, "application/grpc").header(TE, "trailers");
        // If the connection has failed, the request itself reports that.
        if let Ok(check) = check.body(Body::new(Full::new(Bytes::from_static(EMPTY_MESSAGE))))
            && let Ok(reply) = self.channel.oneshot(check).await
        {
            self.traffic.record(bytes);
            // Dropping an unfinished reply would reset its stream, and servers punish many resets.
            let _ = Limited::new(reply.into_body(), 64).collect().await;
        }
        let fitting = bytes as u128 * SLICE_TIME.as_millis() / began.elapsed().as_millis().max(1);
        usize::try_from(fitting).unwrap_or(usize::MAX).min(4 * bytes).clamp(SLICE_BYTES_MIN, SLICE_BYTES_MAX)
    }
}

impl Service<Request<Body>> for PacedChannel {
    type Response = Response<Body>;
    type Error = Error;
    type Future = Boxed<Result<Response<Body>, Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let paced = self.clone();
        Box::pin(async move {
            let turn = Arc::clone(&paced.senders).acquire_owned().await.ok();
            let channel = paced.channel.clone();
            channel.oneshot(request.map(|inner| Body::new(SlicedBody::new(inner, paced, turn)))).await
        })
    }
}

/// A request's body that pauses after each slice.
struct SlicedBody {
    inner: Body,
    /// The bytes of the inner body's current frame that have not been sent yet.
    rest: Bytes,
    paced: PacedChannel,
    slice_bytes: usize,
    /// How much of the current slice has been sent.
    sent_bytes: usize,
    confirming: Option<Boxed<usize>>,
    _turn: Option<OwnedSemaphorePermit>,
}

impl SlicedBody {
    fn new(inner: Body, paced: PacedChannel, turn: Option<OwnedSemaphorePermit>) -> Self {
        let slice_bytes = SLICE_BYTES_MIN;
        Self { inner, rest: Bytes::new(), paced, slice_bytes, sent_bytes: 0, confirming: None, _turn: turn }
    }
}

impl HttpBody for SlicedBody {
    type Data = Bytes;
    type Error = tonic::Status;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let this = self.get_mut();
        while this.rest.is_empty() {
            match ready!(Pin::new(&mut this.inner).poll_frame(cx)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(data) => this.rest = data,
                    Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
                },
                end => return Poll::Ready(end),
            }
        }
        if this.sent_bytes == this.slice_bytes {
            let confirm = || Box::pin(this.paced.clone().confirm(this.sent_bytes)) as Boxed<usize>;
            this.slice_bytes = ready!(this.confirming.get_or_insert_with(confirm).as_mut().poll(cx));
            this.confirming = None;
            this.sent_bytes = 0;
        }
        let length = this.rest.len().min(this.slice_bytes - this.sent_bytes);
        this.sent_bytes += length;
        Poll::Ready(Some(Ok(Frame::data(this.rest.split_to(length)))))
    }
}
