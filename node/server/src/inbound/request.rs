//! Counts each request's head and body against its connection for as long as a handler can hold them.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};

use axum::body::Body;
use bytes::Bytes;
use http::Request;
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use tokio::time::Instant;

use super::Meter;

/// The estimated memory for a request's task and stream state, excluding its headers and body.
const REQUEST_BYTES: usize = 4 * 1024;
/// The estimated memory overhead of one header or body chunk, excluding its content.
const ITEM_BYTES: usize = 64;
/// A gRPC message starts with a compression flag and a big-endian u32 length.
const GRPC_PREFIX_BYTES: usize = 5;
/// The maximum size of a gRPC message that any service decodes. No larger message buffer is ever allocated.
const GRPC_MESSAGE_BYTES_MAX: usize = 512 * 1024;

/// A memory reservation that counts towards a connection's usage until it is dropped.
#[derive(Debug)]
pub struct Reservation {
    meter: Meter,
    bytes: AtomicUsize,
}

impl Meter {
    /// Charges `bytes` of memory to the connection. This never fails, but this or another connection may be closed to
    /// stay within the memory limit.
    pub fn reserve(&self, bytes: usize) -> Reservation {
        let reservation = Reservation { meter: self.clone(), bytes: AtomicUsize::new(0) };
        reservation.grow(bytes, 0);
        reservation
    }
}

impl Reservation {
    /// Grows this memory reservation by `bytes`. `read` is the number of bytes that the request handler has just
    /// consumed from the connection's buffers.
    fn grow(&self, bytes: usize, read: usize) {
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
        self.meter.update(|usage| {
            usage.busy_since.get_or_insert_with(Instant::now);
            usage.reserved += bytes;
            usage.unread = usage.unread.saturating_sub(read);
        });
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let bytes = *self.bytes.get_mut();
        self.meter.update(|usage| {
            usage.reserved -= bytes;
            if usage.reserved == 0 {
                usage.busy_since = None;
            }
        });
    }
}

/// Starts tracking a request's memory use if its connection has a [`Meter`]. Keep the returned reservation until the
/// handler returns. If the request body outlives the handler, the body keeps the reservation alive.
pub(crate) fn meter_request(request: Request<Incoming>) -> (Request<Body>, Option<Arc<Reservation>>) {
    let Some(meter) = request.extensions().get::<Meter>() else { return (request.map(Body::new), None) };
    let reservation = Arc::new(meter.reserve(REQUEST_BYTES + head_bytes(&request)));
    if request.body().is_end_stream() {
        return (request.map(Body::new), Some(reservation));
    }
    meter.update(|usage| usage.open_bodies += 1);
    // tonic does not look at the content type, so the path decides.
    let path = request.uri().path();
    let grpc = (path.starts_with("/tamga.v1.") || path.starts_with("/grpc.")).then(GrpcBuffer::default);
    let shared = Arc::clone(&reservation);
    let metered = request.map(|inner| Body::new(MeteredBody { inner, reservation: shared, grpc, is_open: true }));
    (metered, Some(reservation))
}

fn head_bytes<B>(request: &Request<B>) -> usize {
    let headers = request.headers().iter().map(|(name, value)| ITEM_BYTES + name.as_str().len() + value.len());
    headers.sum::<usize>() + request.uri().path_and_query().map_or(0, |target| target.as_str().len())
}

/// Tracks the message boundaries in a gRPC body to estimate the size of tonic's buffer. tonic allocates space for a
/// whole message as soon as it has read the length, and keeps that allocation for later messages.
#[derive(Debug, Default)]
struct GrpcBuffer {
    prefix: [u8; GRPC_PREFIX_BYTES],
    prefix_length: usize,
    /// Bytes of the current message that have yet to arrive.
    remaining: usize,
    largest: usize,
    messages: usize,
}

impl GrpcBuffer {
    /// Returns the estimated size of the gRPC buffers. It allows for two messages, because the handler may hold one
    /// while the next arrives.
    fn bytes(&self) -> usize {
        self.largest.min(GRPC_MESSAGE_BYTES_MAX) * self.messages.min(2)
    }

    /// Processes the next bytes of the gRPC body. Returns the increase in the estimated size of tonic's buffer, in
    /// bytes.
    fn feed(&mut self, mut data: &[u8]) -> usize {
        let before = self.bytes();
        loop {
            let skipped = self.remaining.min(data.len());
            self.remaining -= skipped;
            let Some((byte, rest)) = data[skipped..].split_first() else { return self.bytes() - before };
            data = rest;
            self.prefix[self.prefix_length] = *byte;
            self.prefix_length = (self.prefix_length + 1) % GRPC_PREFIX_BYTES;
            if self.prefix_length == 0 {
                let [_, length @ ..] = self.prefix;
                self.remaining = u32::from_be_bytes(length) as usize;
                self.largest = self.largest.max(self.remaining);
                self.messages = self.messages.saturating_add(1);
            }
        }
    }
}

/// A request body that tracks how many bytes the request handler has read from it.
struct MeteredBody {
    inner: Incoming,
    reservation: Arc<Reservation>,
    grpc: Option<GrpcBuffer>,
    /// Whether the connection may still hold unread data for this request body.
    is_open: bool,
}

impl MeteredBody {
    fn close(&mut self) {
        if std::mem::take(&mut self.is_open) {
            self.reservation.meter.update(|usage| {
                usage.open_bodies -= 1;
                if usage.open_bodies == 0 {
                    usage.unread = 0;
                }
            });
        }
    }
}

impl Drop for MeteredBody {
    fn drop(&mut self) {
        self.close();
    }
}

impl HttpBody for MeteredBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        let frame = ready!(Pin::new(&mut self.inner).poll_frame(cx));
        match frame.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()) {
            Some(data) => {
                let held = self.grpc.as_mut().map_or(ITEM_BYTES + data.len(), |buffer| buffer.feed(data));
                self.reservation.grow(held, data.len());
            }
            None => self.close(),
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grpc_message_counts_in_full_as_soon_as_its_length_is_known() {
        let mut buffer = GrpcBuffer::default();
        assert_eq!(buffer.feed(&[0, 0, 0]), 0);
        assert_eq!(buffer.feed(&[1, 0, 7]), 256);
        assert_eq!(buffer.feed(&[0xff; 255]), 0, "content is not mistaken for a length");
        assert_eq!(buffer.feed(&[0, 0, 0, 0, 1, 7, 0, 0, 0, 0, 0]), 256, "a stream holds two messages at most");
        assert_eq!(buffer.feed(&[0xff; 5]), 2 * GRPC_MESSAGE_BYTES_MAX - 512);
    }
}
