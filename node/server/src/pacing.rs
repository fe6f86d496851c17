//! Hands response bodies to a connection in small slices, and detects readers that stop taking them.
//!
//! A timeout on the socket is not enough: an HTTP/2 client can keep the socket healthy and still withhold flow-control
//! credit from a stream. hyper does not poll a body that is blocked in this way, so the body cannot time out by itself.
//! Instead, each slice reports when hyper drops it, and the connection watches its oldest unsent slice.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use futures::task::AtomicWaker;
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use super::activity::OpenRequest;

/// The maximum size of the slices in which a response is sent. A client must read this much of each response within the
/// stall timeout.
const SLICE_BYTES_MAX: usize = 32 * 1024;
/// The maximum number of slices of one response that may wait in the connection's buffers.
const UNSENT_SLICES_MAX: usize = 2;

/// Tracks the chunks of response data that one connection has buffered but not yet sent.
#[derive(Debug, Clone, Default)]
pub(super) struct Pacer(Arc<Mutex<Unsent>>);

#[derive(Debug, Default)]
struct Unsent {
    next_id: u64,
    /// The response slices that are queued on the connection but not yet sent. Maps each slice's id to the time at
    /// which it was queued. Later slices have higher ids.
    since: BTreeMap<u64, Instant>,
}

impl Pacer {
    /// Wraps a body so that it is read only as fast as the connection sends it.
    pub(super) fn pace(&self, inner: Body) -> PacedBody {
        PacedBody { inner, rest: Bytes::new(), window: Arc::default(), pacer: self.clone(), _request: None }
    }

    /// Resolves once any chunk of a response has stayed unsent for the duration `limit`.
    pub(super) async fn stalled(&self, limit: Duration) {
        loop {
            let oldest = self.0.lock().since.values().next().copied();
            if oldest.is_some_and(|since| since.elapsed() >= limit) {
                return;
            }
            match oldest.unwrap_or_else(Instant::now).checked_add(limit) {
                Some(deadline) => sleep_until(deadline).await,
                None => std::future::pending().await,
            }
        }
    }

    fn register(&self) -> u64 {
        let mut unsent = self.0.lock();
        let id = unsent.next_id;
        unsent.next_id += 1;
        unsent.since.insert(id, Instant::now());
        id
    }
}

/// Counts the chunks of one response that are buffered but not yet sent.
#[derive(Debug, Default)]
struct Window {
    unsent: AtomicUsize,
    waker: AtomicWaker,
}

impl Window {
    fn is_full(&self) -> bool {
        self.unsent.load(Ordering::Acquire) >= UNSENT_SLICES_MAX
    }
}

/// A chunk of a response body. The connection drops it once it has been written to the socket.
struct Slice {
    bytes: Bytes,
    id: u64,
    window: Arc<Window>,
    pacer: Pacer,
}

impl AsRef<[u8]> for Slice {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Slice {
    fn drop(&mut self) {
        self.pacer.0.lock().since.remove(&self.id);
        self.window.unsent.fetch_sub(1, Ordering::AcqRel);
        self.window.waker.wake();
    }
}

/// A response body that yields its next slice only when earlier ones have been sent.
pub(super) struct PacedBody {
    inner: Body,
    /// The bytes of the wrapped HTTP body's current frame that have not been yielded yet.
    rest: Bytes,
    window: Arc<Window>,
    pacer: Pacer,
    _request: Option<OpenRequest>,
}

impl PacedBody {
    /// Keeps `request` open until this body ends.
    pub(super) fn with_request(self, request: OpenRequest) -> Self {
        Self { _request: Some(request), ..self }
    }
}

impl HttpBody for PacedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        // Register only in order to wait. Otherwise every sent slice would wake the connection for nothing.
        if self.window.is_full() {
            self.window.waker.register(cx.waker());
            if self.window.is_full() {
                return Poll::Pending;
            }
        }
        while self.rest.is_empty() {
            match ready!(Pin::new(&mut self.inner).poll_frame(cx)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(data) => self.rest = data,
                    Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
                },
                end => return Poll::Ready(end),
            }
        }
        let length = self.rest.len().min(SLICE_BYTES_MAX);
        let bytes = self.rest.split_to(length);
        self.window.unsent.fetch_add(1, Ordering::AcqRel);
        let slice =
            Slice { bytes, id: self.pacer.register(), window: Arc::clone(&self.window), pacer: self.pacer.clone() };
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(slice)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let inner = self.inner.size_hint().exact();
        inner.map_or_else(SizeHint::default, |inner| SizeHint::with_exact(inner + self.rest.len() as u64))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use http_body_util::BodyExt as _;
    use tokio::time::{sleep, timeout};

    use super::*;

    const LIMIT: Duration = Duration::from_secs(30);

    #[tokio::test(start_paused = true)]
    async fn a_slow_reader_gets_everything_and_a_stopped_one_is_detected() {
        let pacer = Pacer::default();
        let sent: Vec<u8> = (0..200_000_u32).map(|n| (n % 251) as u8).collect();
        let mut body = pacer.pace(Body::from(sent.clone()));
        let read_slowly = async {
            let mut received = Vec::new();
            while let Some(frame) = body.frame().await {
                sleep(LIMIT / 2).await;
                received.extend_from_slice(&frame.unwrap().into_data().unwrap());
            }
            received
        };
        tokio::select! {
            () = pacer.stalled(LIMIT) => panic!("the reader was making progress"),
            received = read_slowly => assert!(received == sent),
        }
        assert!(timeout(10 * LIMIT, pacer.stalled(LIMIT)).await.is_err(), "an idle connection is not stalled");

        let mut body = pacer.pace(Body::from(sent));
        let _unsent = [body.frame().await, body.frame().await];
        assert!(body.frame().now_or_never().is_none(), "the body waits for the reader");
        timeout(2 * LIMIT, pacer.stalled(LIMIT)).await.unwrap();
    }
}
