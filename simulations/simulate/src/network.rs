//! The network between nodes: turmoil's sockets, the product's services on top of them, and duplicated or late
//! messages.
//!
//! Instead of presenting a certificate, a connection names its node in its first byte. As with real certificates, a
//! node accepts requests only from nodes on its roster.

use std::convert::Infallible;
use std::io;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use futures::StreamExt as _;
use http::{Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tamga_consensus::{Dialer, NodeId, PeerIdentity, REPEATS_HEADER, Stream};
use tamga_node::core::Roster;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::watch;
use tower::ServiceExt as _;
use turmoil::net::{TcpListener, TcpStream};

use crate::lines::Lines;
use crate::random::SplitMix;

/// The port on which every node listens for its peers.
pub const PORT: u16 = 7_000;
/// The interval of keep-alive pings on an idle connection. It matches the real node's listener.
const KEEP_ALIVE: Duration = Duration::from_secs(20);
/// The HTTP/2 connection window. It matches the real node's peer listener.
const WINDOW_BYTES: u32 = 16 << 20;
/// How long it takes to discover that a peer is unreachable.
const UNREACHABLE: Duration = Duration::from_millis(100);
/// The size, in bytes, of the largest message that the simulated network may duplicate.
const TWICE_BYTES_MAX: usize = 1 << 20;

/// Returns a node's host name in the simulated network.
#[must_use]
pub fn host_name(node: u32) -> String {
    format!("node-{node}")
}

/// Opens simulated connections.
#[derive(Debug)]
pub struct SimDialer {
    /// The id of the node that dials.
    pub node: u32,
    /// The number of connection attempts.
    pub dials: Arc<AtomicU64>,
    pub(crate) lines: Lines,
}

#[async_trait::async_trait]
impl Dialer for SimDialer {
    async fn dial(&self, peer: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        self.dials.fetch_add(1, Ordering::Relaxed);
        let mut stream = match TcpStream::connect(address).await {
            Ok(stream) => stream,
            Err(error) => {
                // turmoil refuses the connection at once, whereas a real network would stay silent.
                tokio::time::sleep(UNREACHABLE).await;
                return Err(error);
            }
        };
        let node = u8::try_from(self.node).map_err(io::Error::other)?;
        stream.write_all(&[node]).await?;
        Ok(self.lines.limit(self.node, u32::try_from(peer.0).map_err(io::Error::other)?, stream))
    }
}

/// Delays and duplicates a node's incoming messages, independently of any faults on its connections.
#[derive(Debug, Clone)]
pub struct Mischief(Arc<Mutex<Inner>>);

#[derive(Debug)]
struct Inner {
    rng: SplitMix,
    twice_permille: u64,
    late_permille: u64,
    late_ms_max: u64,
}

/// The faults chosen for one message.
#[derive(Debug, Clone, Copy)]
struct Fate {
    late_ms: u64,
    /// The delay before a duplicate of the message arrives, or `None` if the message is not duplicated.
    again_ms: Option<u64>,
}

impl Mischief {
    /// Creates a fault injector that initially neither delays nor duplicates messages.
    #[must_use]
    pub fn new(rng: SplitMix) -> Self {
        Self(Arc::new(Mutex::new(Inner { rng, twice_permille: 0, late_permille: 0, late_ms_max: 0 })))
    }

    /// Sets how many messages per thousand arrive twice, how many arrive late, and the maximum delay.
    pub fn set(&self, twice_permille: u64, late_permille: u64, late_ms_max: u64) {
        let mut inner = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        (inner.twice_permille, inner.late_permille, inner.late_ms_max) = (twice_permille, late_permille, late_ms_max);
    }

    fn fate(&self) -> Fate {
        let mut inner = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Inner { twice_permille, late_permille, late_ms_max, .. } = *inner;
        let late_ms = if inner.rng.permille(late_permille) { inner.rng.between_skewed(1, late_ms_max) } else { 0 };
        let again = inner.rng.permille(twice_permille);
        let again_ms = again.then(|| inner.rng.between_skewed(1, late_ms_max.max(500)));
        Fate { late_ms, again_ms }
    }
}

/// Serves a node's peer services until the node stops.
///
/// # Errors
/// Fails if the port cannot be bound or a connection cannot be accepted.
pub async fn serve(router: Router, mischief: Mischief, roster: watch::Receiver<Arc<Roster>>) -> io::Result<Infallible> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(connection(stream, router.clone(), mischief.clone(), roster.clone()));
    }
}

async fn connection(mut stream: TcpStream, router: Router, mischief: Mischief, roster: watch::Receiver<Arc<Roster>>) {
    let Ok(node) = stream.read_u8().await else { return };
    let service = hyper::service::service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(PeerIdentity(NodeId(u64::from(node))));
        let router = router.clone();
        let fate = mischief.fate();
        let request = delay_stream_messages(request, mischief.clone());
        let known = roster.borrow().hears(u32::from(node));
        async move {
            if known {
                Ok(deliver(router, request, fate).await)
            } else {
                Err(io::Error::other("no node's certificate"))
            }
        }
    });
    let mut server = http2::Builder::new(TokioExecutor::new());
    server
        .timer(TokioTimer::new())
        .keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE)
        .initial_stream_window_size(WINDOW_BYTES / 4)
        .initial_connection_window_size(WINDOW_BYTES);
    // Connection errors are for the calling node to handle.
    let _ = server.serve_connection(TokioIo::new(stream), service).await;
}

/// Makes some heartbeats and announcements late. Each is a message of its own, although they share a stream.
fn delay_stream_messages(request: Request<Incoming>, mischief: Mischief) -> Request<Body> {
    let request = request.map(Body::new);
    if !request.headers().contains_key(REPEATS_HEADER) && !request.uri().path().ends_with("/AnnounceStream") {
        return request;
    }
    let mut is_first = true;
    let delay = move |message| {
        // The first message shares the fate of the call.
        let late_ms = if std::mem::take(&mut is_first) { 0 } else { mischief.fate().late_ms };
        async move {
            if late_ms > 0 {
                tokio::time::sleep(Duration::from_millis(late_ms)).await;
            }
            message
        }
    };
    request.map(|body| Body::from_stream(body.into_data_stream().then(delay)))
}

/// Delivers one message to the node. Depending on `fate`, the message may be delayed or duplicated. A stream counts as
/// one message.
async fn deliver(router: Router, request: Request<Body>, fate: Fate) -> Response<Body> {
    if fate.late_ms > 0 {
        tokio::time::sleep(Duration::from_millis(fate.late_ms)).await;
    }
    let streamed = request.uri().path().ends_with("Stream");
    let Some(again_ms) = fate.again_ms.filter(|_| !streamed) else {
        return answer(router, request).await;
    };
    let (head, body) = request.into_parts();
    let Ok(bytes) = to_bytes(body, TWICE_BYTES_MAX).await else { return Response::new(Body::empty()) };
    let second = Request::from_parts(head.clone(), Body::from(bytes.clone()));
    let late = router.clone();
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_millis(again_ms)).await;
        // The answer to the duplicate is discarded.
        let _ = answer(late, second).await;
    });
    answer(router, Request::from_parts(head, Body::from(bytes))).await
}

async fn answer(router: Router, request: Request<Body>) -> Response<Body> {
    router.oneshot(request).await.unwrap_or_else(|never| match never {})
}
