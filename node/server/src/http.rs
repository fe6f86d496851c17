//! Serves HTTP/1.1 or HTTP/2 on a stream, with explicit limits on every resource.

use std::convert::Infallible;
use std::error::Error;
use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use futures::future::{BoxFuture, Either};
use futures::{FutureExt as _, TryFutureExt as _};
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tamga_platform::stream::Stream;
use tokio::io::{AsyncRead, AsyncWrite};
use tower::ServiceExt as _;

use super::inbound::{InboundBudget, Registration, meter_request};
use super::pacing::Pacer;
use crate::stop::Stop;

/// The maximum size of a request's headers.
const HEAD_BYTES_MAX: u32 = 16 * 1024;
/// The maximum number of response bytes that are buffered per stream for a slow reader.
const SEND_BUFFER_BYTES: usize = 256 * 1024;
/// Size of the read and write buffers of an HTTP/1.1 connection.
const HTTP1_BUFFER_BYTES: usize = 64 * 1024;
/// The HTTP/2 flow-control window of one connection. Each stream gets a quarter of it.
const WINDOW_BYTES: u32 = 1024 * 1024;
/// The interval between pings on an idle HTTP/2 connection, and the timeout for the reply.
const KEEP_ALIVE: Duration = Duration::from_secs(20);

/// The HTTP version of an accepted connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[doc(hidden)]
pub enum Version {
    One,
    Two,
}

/// An HTTP server that handles any number of connections with one router.
#[derive(Clone)]
pub struct HttpServer {
    router: Router,
    quick: Option<Quick>,
    shortcut: Option<Arc<dyn Shortcut>>,
    header_timeout: Duration,
    concurrent_streams_max: u32,
    window_bytes: u32,
    inbound: Option<Arc<InboundBudget>>,
}

/// A fast path that answers some requests before they reach the router.
pub type Quick = Arc<dyn Fn(&Request<Incoming>) -> Option<Response<Body>> + Send + Sync>;

/// A handler that bypasses the router for some requests. Unlike [`Quick`], it is asynchronous and can read the request
/// body.
#[doc(hidden)]
pub trait Shortcut: Send + Sync {
    /// Returns whether this fast path handles the request instead of the router.
    fn takes(&self, request: &Request<Incoming>) -> bool;

    /// Handles the request. The response must be the same as the one that the router would produce.
    fn answer(self: Arc<Self>, request: Request<Body>) -> BoxFuture<'static, Response<Body>>;
}

impl std::fmt::Debug for HttpServer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HttpServer").field("header_timeout", &self.header_timeout).finish_non_exhaustive()
    }
}

impl HttpServer {
    /// Creates a server. On HTTP/1.1, `header_timeout` limits both the time to send a request's headers and the idle
    /// time between requests.
    #[must_use]
    pub const fn new(router: Router, header_timeout: Duration, concurrent_streams_max: u32) -> Self {
        Self {
            router,
            quick: None,
            shortcut: None,
            header_timeout,
            concurrent_streams_max,
            window_bytes: WINDOW_BYTES,
            inbound: None,
        }
    }

    /// Adds a fast path that is tried before the router.
    #[must_use]
    pub fn with_quick(self, quick: Quick) -> Self {
        Self { quick: Some(quick), ..self }
    }

    /// Adds a handler that answers some requests directly, bypassing the router.
    #[must_use]
    #[doc(hidden)]
    pub fn with_shortcut(self, shortcut: impl Shortcut + 'static) -> Self {
        Self { shortcut: Some(Arc::new(shortcut)), ..self }
    }

    /// Sets the HTTP/2 flow-control window. Only raise it above the default for authenticated peers.
    #[must_use]
    pub fn with_window(self, window_bytes: u32) -> Self {
        Self { window_bytes, ..self }
    }

    /// Limits the total memory that a [`PublicListener`](super::PublicListener)'s connections use for received data.
    /// When usage exceeds `bytes_max`, the connections that use the most memory are closed. Set the flow-control window
    /// before calling this method.
    #[must_use]
    pub fn with_inbound_limit(self, bytes_max: usize) -> Self {
        Self { inbound: Some(InboundBudget::new(bytes_max, self.window_bytes as usize)), ..self }
    }

    /// Starts counting a connection's received data against the memory limit, if there is one.
    pub(super) fn register(&self, address: IpAddr) -> Option<Registration> {
        self.inbound.as_ref().map(|budget| budget.register(address))
    }

    /// Serves a stream until it closes or, after `stop`, until the requests in flight are answered. `prepare` modifies
    /// each request before it is routed.
    #[doc(hidden)]
    pub async fn serve<S, P>(&self, stream: S, version: Version, stop: &Stop, prepare: P) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
        P: Fn(&mut Request<Incoming>) + Clone + Send + 'static,
    {
        self.serve_with(stream, version, stop, prepare, |body| body).await
    }

    /// Like [`serve`](Self::serve), but closes the connection when a response makes no progress for `stall_max`.
    pub(super) async fn serve_paced<S, P>(
        &self,
        stream: S,
        version: Version,
        stop: &Stop,
        prepare: P,
        stall_max: Duration,
    ) -> Result<(), Box<dyn Error + Send + Sync>>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
        P: Fn(&mut Request<Incoming>) + Clone + Send + 'static,
    {
        let pacer = Pacer::default();
        let watched = pacer.clone();
        tokio::select! {
            biased;
            served = self.serve_with(stream, version, stop, prepare, move |body| Body::new(pacer.pace(body))) => {
                Ok(served?)
            }
            () = watched.stalled(stall_max) => Err(io::Error::from(io::ErrorKind::TimedOut).into()),
        }
    }

    /// Serves a stream, and passes each response body through `wrap`.
    async fn serve_with<S, P, W>(
        &self,
        stream: S,
        version: Version,
        stop: &Stop,
        prepare: P,
        wrap: W,
    ) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
        P: Fn(&mut Request<Incoming>) + Clone + Send + 'static,
        W: Fn(Body) -> Body + Clone + Send + 'static,
    {
        let router = self.router.clone();
        let quick = self.quick.clone();
        let shortcut = self.shortcut.clone();
        let service = hyper::service::service_fn(move |mut request: Request<Incoming>| {
            prepare(&mut request);
            if let Some(answer) = quick.as_ref().and_then(|quick| quick(&request)) {
                return Either::Left(std::future::ready(Ok::<_, Infallible>(answer.map(&wrap))));
            }
            let shortcut = shortcut.as_ref().filter(|shortcut| shortcut.takes(&request));
            let (request, reservation) = meter_request(request);
            let answer = match shortcut {
                Some(shortcut) => Either::Left(Arc::clone(shortcut).answer(request).map(Ok)),
                None => Either::Right(router.clone().oneshot(request)),
            };
            let wrap = wrap.clone();
            Either::Right(answer.map_ok(move |answer| {
                drop(reservation);
                answer.map(wrap)
            }))
        });
        let io = TokioIo::new(stream);
        match version {
            Version::One => {
                to_its_end(self.http1().serve_connection(io, service), stop, |one| one.graceful_shutdown()).await
            }
            Version::Two => {
                to_its_end(self.http2().serve_connection(io, service), stop, |one| one.graceful_shutdown()).await
            }
        }
    }

    /// Serves a stream as plaintext HTTP/1.1, ignoring connection errors.
    #[doc(hidden)]
    pub async fn serve_http1(&self, stream: Box<dyn Stream>, stop: &Stop) {
        let _peer_went_away = self.serve(stream, Version::One, stop, |_: &mut Request<Incoming>| {}).await;
    }

    fn http1(&self) -> http1::Builder {
        let mut builder = http1::Builder::new();
        builder
            .timer(TokioTimer::new())
            .header_read_timeout(self.header_timeout)
            .max_header_size(HEAD_BYTES_MAX as usize)
            .max_buf_size(HTTP1_BUFFER_BYTES)
            .half_close(false);
        builder
    }

    fn http2(&self) -> http2::Builder<TokioExecutor> {
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder
            .timer(TokioTimer::new())
            .keep_alive_interval(KEEP_ALIVE)
            .keep_alive_timeout(KEEP_ALIVE)
            .max_concurrent_streams(self.concurrent_streams_max)
            .max_header_list_size(HEAD_BYTES_MAX)
            .max_send_buf_size(SEND_BUFFER_BYTES)
            .initial_stream_window_size(self.window_bytes / 4)
            .initial_connection_window_size(self.window_bytes);
        builder
    }
}

/// Drives a connection until it closes, and shuts it down gracefully after `stop`.
async fn to_its_end<C: Future<Output = hyper::Result<()>>>(
    connection: C,
    stop: &Stop,
    shut_down: impl FnOnce(Pin<&mut C>),
) -> hyper::Result<()> {
    tokio::pin!(connection);
    tokio::select! {
        biased;
        done = connection.as_mut() => return done,
        () = stop.stopped() => shut_down(connection.as_mut()),
    }
    connection.await
}
