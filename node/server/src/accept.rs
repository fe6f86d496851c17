//! The accept loop that the listeners share. It enforces the connection limits and ensures that every connection task
//! ends.

use std::future::{Future as _, poll_fn};
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use async_trait::async_trait;
use tamga_platform::stream::Stream;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::Sleep;

use super::gate::Gate;
use super::inbound::Meter;
use super::network::Listener;
use crate::stop::Stop;

/// Pause after `accept` fails (usually from too many open files), to let the system recover.
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(100);

/// Serves accepted connections. An implementation must return soon after the stop signal.
#[async_trait]
pub trait Handler: Send + Sync + 'static {
    /// Returns the listener's name, for logs and metrics.
    fn name(&self) -> &'static str;

    /// Returns the runtime on which to serve connections, or `None` to use the one that accepts them. It must have I/O
    /// and timers enabled.
    fn runtime(&self) -> Option<&Handle> {
        None
    }

    /// Serves the connection.
    async fn serve(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop);
}

/// Accepts connections until `stop` is signalled. Then waits up to `drain` for the open connections to finish, and
/// aborts any that remain.
pub async fn accept_connections(
    listener: Box<dyn Listener>,
    handler: Arc<dyn Handler>,
    gate: Gate,
    stop: Stop,
    drain: Duration,
) {
    let mut connections = JoinSet::new();
    let stopped = stop.stopped();
    tokio::pin!(stopped);
    loop {
        tokio::select! {
            biased;
            () = &mut stopped => break,
            Some(ended) = connections.join_next() => report(handler.name(), ended),
            accepted = accept(&*listener, handler.runtime()) => match accepted {
                Ok((stream, from)) => admit(&mut connections, &handler, &gate, &stop, stream, from),
                Err(error) => pause(handler.name(), &error).await,
            },
        }
    }
    // New connections are refused by the system from here on.
    drop(listener);
    let all = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(drain, all).await.is_err() {
        tracing::info!(listener = handler.name(), "closing connections that did not finish in time");
    }
    connections.shutdown().await;
}

/// Accepts a connection whose socket is watched by `runtime`, if there is one.
///
/// A socket belongs to the runtime that is current when it is created. If another runtime served it, every request
/// would first wake a thread here, only for that thread to wake one there.
async fn accept(listener: &dyn Listener, runtime: Option<&Handle>) -> io::Result<(Box<dyn Stream>, SocketAddr)> {
    let mut accepting = listener.accept();
    poll_fn(|cx| {
        let _current = runtime.map(Handle::enter);
        accepting.as_mut().poll(cx)
    })
    .await
}

fn admit(
    connections: &mut JoinSet<()>,
    handler: &Arc<dyn Handler>,
    gate: &Gate,
    stop: &Stop,
    stream: Box<dyn Stream>,
    from: SocketAddr,
) {
    let name = handler.name();
    let Some(pass) = gate.enter(from.ip()) else {
        metrics::counter!("tamga_connections_refused_total", "listener" => name).increment(1);
        tracing::debug!(listener = name, %from, "connection closed: no place left");
        return;
    };
    metrics::counter!("tamga_connections_total", "listener" => name).increment(1);
    metrics::gauge!("tamga_connections", "listener" => name).set(gate.inside());
    let handler = Arc::clone(handler);
    let stop = stop.clone();
    let gate = gate.clone();
    let runtime = handler.runtime().cloned().unwrap_or_else(Handle::current);
    let served = async move {
        handler.serve(stream, from, &stop).await;
        drop(pass);
        metrics::gauge!("tamga_connections", "listener" => name).set(gate.inside());
    };
    connections.spawn_on(served, &runtime);
}

fn report(name: &'static str, ended: Result<(), tokio::task::JoinError>) {
    if let Err(error) = ended {
        tracing::error!(listener = name, %error, "a connection's task ended abnormally; please report this");
    }
}

async fn pause(name: &'static str, error: &io::Error) {
    tracing::warn!(listener = name, %error, "cannot accept a connection");
    tokio::time::sleep(PAUSE_AFTER_ERROR).await;
}

// ---- Accepted streams: protocol detection and the write timeout

/// The connection preface of cleartext HTTP/2 (RFC 9113 §3.4).
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// First byte of a TLS handshake record.
const TLS_HANDSHAKE: u8 = 0x16;

/// The protocol indicated by a connection's first bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DetectedProtocol {
    Tls,
    Http2,
    Http1,
}

/// An accepted stream whose writes fail if the peer stops reading for too long.
pub struct GuardedStream {
    inner: Box<dyn Stream>,
    seen: Vec<u8>,
    given: usize,
    stall_max: Duration,
    stalled: Option<Pin<Box<Sleep>>>,
    meter: Option<Meter>,
}

impl GuardedStream {
    /// Wraps a stream. A write fails once it has made no progress for `stall_max`.
    pub fn new(inner: Box<dyn Stream>, stall_max: Duration) -> Self {
        Self { inner, seen: Vec::new(), given: 0, stall_max, stalled: None, meter: None }
    }

    /// Reports reads and writes to `meter`.
    pub(super) fn with_meter(self, meter: Option<Meter>) -> Self {
        Self { meter, ..self }
    }

    /// Like [`limit_stall`](Self::limit_stall), but also notifies the connection's meter of each successful write.
    fn count_write(&mut self, cx: &mut Context<'_>, poll: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if let (Some(meter), Poll::Ready(Ok(1..))) = (&self.meter, &poll) {
            meter.count_write();
        }
        self.limit_stall(cx, poll)
    }

    /// Reads just enough bytes to detect the network protocol. Later reads return those bytes again. The caller must
    /// apply a timeout.
    pub(super) async fn detect_protocol(&mut self) -> io::Result<DetectedProtocol> {
        loop {
            if self.seen.first() == Some(&TLS_HANDSHAKE) {
                return Ok(DetectedProtocol::Tls);
            }
            if !HTTP2_PREFACE.starts_with(&self.seen) {
                return Ok(DetectedProtocol::Http1);
            }
            if self.seen.len() == HTTP2_PREFACE.len() {
                return Ok(DetectedProtocol::Http2);
            }
            let mut next = [0; 24];
            let wanted = HTTP2_PREFACE.len() - self.seen.len();
            let n = self.inner.read(&mut next[..wanted]).await?;
            if n == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            self.seen.extend_from_slice(&next[..n]);
        }
    }

    /// Returns `poll` unchanged, or a timeout error if the stream has been continuously pending for `stall_max`.
    fn limit_stall<T>(&mut self, cx: &mut Context<'_>, poll: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if poll.is_ready() {
            self.stalled = None;
            return poll;
        }
        let stall_max = self.stall_max;
        let stalled = self.stalled.get_or_insert_with(|| Box::pin(tokio::time::sleep(stall_max)));
        match stalled.as_mut().poll(cx) {
            Poll::Ready(()) => {
                Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, "the peer takes no more bytes")))
            }
            Poll::Pending => Poll::Pending,
        }
    }
}

impl AsyncRead for GuardedStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        if this.given < this.seen.len() {
            let rest = &this.seen[this.given..];
            let n = rest.len().min(buf.remaining());
            buf.put_slice(&rest[..n]);
            this.given += n;
            return Poll::Ready(Ok(()));
        }
        let before = buf.filled().len();
        ready!(Pin::new(&mut this.inner).poll_read(cx, buf))?;
        if this.meter.as_ref().is_some_and(|meter| !meter.count_read(buf.filled().len() - before)) {
            buf.set_filled(before);
            return Poll::Ready(Err(io::ErrorKind::OutOfMemory.into()));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for GuardedStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.inner).poll_write(cx, bytes);
        self.count_write(cx, poll)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let poll = Pin::new(&mut self.inner).poll_flush(cx);
        self.limit_stall(cx, poll)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let poll = Pin::new(&mut self.inner).poll_shutdown(cx);
        self.limit_stall(cx, poll)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.inner).poll_write_vectored(cx, parts);
        self.count_write(cx, poll)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt as _, duplex};

    use super::*;

    async fn opening_of(bytes: &[u8]) -> (DetectedProtocol, Vec<u8>) {
        let (mut client, server) = duplex(64);
        client.write_all(bytes).await.unwrap();
        drop(client);
        let mut guarded = GuardedStream::new(Box::new(server), Duration::from_secs(1));
        let opening = guarded.detect_protocol().await.unwrap();
        let mut all = Vec::new();
        guarded.read_to_end(&mut all).await.unwrap();
        (opening, all)
    }

    #[tokio::test]
    async fn protocol_is_detected_from_the_first_bytes_without_consuming_them() {
        for (bytes, expected) in [
            (&b"\x16\x03\x01\x02\x00"[..], DetectedProtocol::Tls),
            (b"GET / HTTP/1.1\r\n\r\n", DetectedProtocol::Http1),
            (b"PROPFIND / HTTP/1.1\r\n\r\n", DetectedProtocol::Http1),
            (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nmore", DetectedProtocol::Http2),
            (b"\x00", DetectedProtocol::Http1),
        ] {
            assert_eq!(opening_of(bytes).await, (expected, bytes.to_vec()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn write_to_a_peer_that_never_reads_times_out() {
        let (_client, server) = duplex(4);
        let mut guarded = GuardedStream::new(Box::new(server), Duration::from_secs(30));
        let error = guarded.write_all(&[0; 100]).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
