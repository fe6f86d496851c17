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
use http::{Method, Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tamga_platform::stream::Stream;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::Semaphore;
use tower::ServiceExt as _;

use super::activity::{Activity, ReaderPlaces};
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
pub enum Version {
    /// HTTP/1.1.
    One,
    /// HTTP/2.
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
    readers: Option<ReaderPlaces>,
}

/// A fast path that answers some requests before they reach the router.
pub type Quick = Arc<dyn Fn(&Request<Incoming>) -> Option<Response<Body>> + Send + Sync>;

/// A handler that bypasses the router for some requests. Unlike [`Quick`], it is asynchronous and can read the request
/// body.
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
    /// time between requests. A public HTTP/2 connection has as long for its first request, and six times as long
    /// between later ones.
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
            readers: None,
        }
    }

    /// Adds a fast path that is tried before the router.
    #[must_use]
    pub fn with_quick(self, quick: Quick) -> Self {
        Self { quick: Some(quick), ..self }
    }

    /// Adds a handler that answers some requests directly, bypassing the router.
    #[must_use]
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

    /// Limits how many of a [`PublicListener`](super::PublicListener)'s connections may make `GET` or `HEAD` requests.
    /// Any further one gets the response of `refuse`, and is closed.
    #[must_use]
    pub fn with_reader_limit(self, connections_max: u32, refuse: fn() -> Response<Body>) -> Self {
        let places = Arc::new(Semaphore::new((connections_max as usize).min(Semaphore::MAX_PERMITS)));
        Self { readers: Some(ReaderPlaces { places, refuse }), ..self }
    }

    /// Starts counting a connection's received data against the memory limit, if there is one.
    pub(super) fn register(&self, address: IpAddr) -> Option<Registration> {
        self.inbound.as_ref().map(|budget| budget.register(address))
    }

    /// Serves a stream until it closes or, after `stop`, until the requests in flight are answered. `prepare` modifies
    /// each request before it is routed.
    pub async fn serve<S, P>(&self, stream: S, version: Version, stop: &Stop, prepare: P) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
        P: Fn(&mut Request<Incoming>) + Clone + Send + 'static,
    {
        self.serve_with(stream, version, stop.stopped(), prepare, |_| Ok(std::convert::identity)).await
    }

    /// Like [`serve`](Self::serve), but closes the connection when it is idle, or when a response makes no progress
    /// for `stall_max`.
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
        let activity = Activity::new(self.header_timeout, self.readers.clone());
        let requests = Arc::clone(&activity);
        let begin = move |method: &Method| {
            let request = requests.begin(method)?;
            let pacer = pacer.clone();
            Ok(move |body| Body::new(pacer.pace(body).with_request(request)))
        };
        let closing = async {
            tokio::select! {
                biased;
                () = stop.stopped() => {}
                () = activity.closing.stopped() => {}
            }
        };
        tokio::select! {
            biased;
            served = self.serve_with(stream, version, closing, prepare, begin) => Ok(served?),
            () = activity.abandoned(version) => Ok(()),
            () = watched.stalled(stall_max) => Err(io::Error::from(io::ErrorKind::TimedOut).into()),
        }
    }

    /// Serves a stream until `closing` resolves. For each request, `begin` returns a function that either wraps the
    /// response's body or makes a refusal.
    async fn serve_with<S, P, B, W>(
        &self,
        stream: S,
        version: Version,
        closing: impl Future<Output = ()>,
        prepare: P,
        begin: B,
    ) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
        P: Fn(&mut Request<Incoming>) + Clone + Send + 'static,
        B: Fn(&Method) -> Result<W, fn() -> Response<Body>> + Clone + Send + 'static,
        W: FnOnce(Body) -> Body + Send + 'static,
    {
        let router = self.router.clone();
        let quick = self.quick.clone();
        let shortcut = self.shortcut.clone();
        let service = hyper::service::service_fn(move |mut request: Request<Incoming>| {
            let wrap = match begin(request.method()) {
                Ok(wrap) => wrap,
                Err(refuse) => return Either::Left(std::future::ready(Ok::<_, Infallible>(refuse()))),
            };
            prepare(&mut request);
            if let Some(answer) = quick.as_ref().and_then(|quick| quick(&request)) {
                return Either::Left(std::future::ready(Ok(answer.map(wrap))));
            }
            let shortcut = shortcut.as_ref().filter(|shortcut| shortcut.takes(&request));
            let (request, reservation) = meter_request(request);
            let answer = match shortcut {
                Some(shortcut) => Either::Left(Arc::clone(shortcut).answer(request).map(Ok)),
                None => Either::Right(router.clone().oneshot(request)),
            };
            Either::Right(answer.map_ok(move |answer| {
                drop(reservation);
                answer.map(wrap)
            }))
        });
        let io = TokioIo::new(stream);
        match version {
            Version::One => {
                to_its_end(self.http1().serve_connection(io, service), closing, |one| one.graceful_shutdown()).await
            }
            Version::Two => {
                to_its_end(self.http2().serve_connection(io, service), closing, |one| one.graceful_shutdown()).await
            }
        }
    }

    /// Serves a stream as plaintext HTTP/1.1, ignoring connection errors.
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

/// Drives a connection until it closes, and shuts it down gracefully after `closing`.
async fn to_its_end<C: Future<Output = hyper::Result<()>>>(
    connection: C,
    closing: impl Future<Output = ()>,
    shut_down: impl FnOnce(Pin<&mut C>),
) -> hyper::Result<()> {
    tokio::pin!(connection);
    tokio::select! {
        biased;
        done = connection.as_mut() => return done,
        () = closing => shut_down(connection.as_mut()),
    }
    connection.await
}
