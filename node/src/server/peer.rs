//! The listener for nodes: mutual TLS, and the caller's node id in every request.

use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use parking_lot::Mutex;
use tamga_consensus::{NodeId, PeerIdentity, Stream};
use tamga_ledger::ids::Digest;
use tamga_server::{GuardedStream, Handler, HttpServer, Stop, Version};
use tokio::time::Instant;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::handshakes::Handshakes;
use super::tls::LivePins;

/// The maximum number of warnings about refused connections logged in each [`WARNING_PERIOD`].
const WARNINGS_MAX: u32 = 10;
const WARNING_PERIOD: Duration = Duration::from_secs(60);

/// Serves connections from other nodes.
pub struct PeerListener {
    /// The HTTP/2 server with the peer services.
    pub server: HttpServer,
    /// The TLS acceptor, created by [`super::tls::peer_server`].
    pub tls: TlsAcceptor,
    /// The mapping from pinned certificates to nodes.
    pub pins: LivePins,
    /// How long the handshake may take.
    pub handshake_timeout: Duration,
    /// How long a write may stay blocked because the peer is not reading.
    pub write_stall_max: Duration,
}

impl std::fmt::Debug for PeerListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PeerListener").field("pins", &self.pins).finish_non_exhaustive()
    }
}

impl PeerListener {
    fn identity(&self, stream: &TlsStream<GuardedStream>) -> Option<(NodeId, Digest)> {
        let (_, connection) = stream.get_ref();
        self.pins.node_and_pin(connection.peer_certificates()?.first()?)
    }

    /// Hardens the listener for use on an open network. It allows at most `handshakes_max` unauthenticated connections,
    /// and limits how many warnings are logged about refused connections. Keep `handshakes_max` below the listener's
    /// connection limit, so that there is always room for authenticated nodes.
    #[must_use]
    pub fn with_handshake_limit(self, handshakes_max: usize) -> impl Handler {
        GuardedPeerListener { listener: self, handshakes: Handshakes::new(handshakes_max), warnings: Mutex::default() }
    }

    /// Runs the TLS handshake. On failure, returns the reason to be logged.
    async fn authenticate(&self, stream: Box<dyn Stream>) -> Result<NodeConnection, String> {
        let stream = GuardedStream::new(stream, self.write_stall_max);
        let stream = match tokio::time::timeout(self.handshake_timeout, self.tls.accept(stream)).await {
            Ok(Ok(stream)) => stream,
            Ok(Err(error)) => return Err(format!("the TLS handshake failed: {error}")),
            Err(_) => return Err("the TLS handshake took too long".to_owned()),
        };
        // The verifier let only pinned certificates pass, so this always finds one.
        let (node, pin) = self.identity(&stream).ok_or("the certificate is not that of a node of this election")?;
        Ok(NodeConnection { stream, node, pin })
    }

    async fn serve_node(&self, NodeConnection { stream, node, pin }: NodeConnection, from: SocketAddr, stop: &Stop) {
        tracing::debug!(%from, peer = node.0, "a node connected");
        let identify = move |request: &mut http::Request<_>| {
            request.extensions_mut().insert(PeerIdentity(node));
        };
        tokio::select! {
            biased;
            () = self.pins.withdrawn(pin) => {
                tracing::info!(%from, peer = node.0, "the peer was removed or its key was revoked; closing its connection");
            }
            served = self.server.serve(stream, Version::Two, stop, identify) => if let Err(error) = served {
                tracing::debug!(%from, peer = node.0, %error, "a node's connection ended");
            },
        }
    }
}

/// A connection whose certificate belongs to a node.
struct NodeConnection {
    stream: TlsStream<GuardedStream>,
    node: NodeId,
    pin: Digest,
}

#[async_trait]
impl Handler for PeerListener {
    fn name(&self) -> &'static str {
        "peer"
    }

    async fn serve(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop) {
        match self.authenticate(stream).await {
            Ok(authenticated) => self.serve_node(authenticated, from, stop).await,
            Err(reason) => report_refusal(from, &reason, Some(0)),
        }
    }
}

/// A peer listener that limits unauthenticated connections. [`PeerListener::with_handshake_limit`] creates it.
struct GuardedPeerListener {
    listener: PeerListener,
    handshakes: Handshakes,
    warnings: Mutex<WarningLimit>,
}

#[async_trait]
impl Handler for GuardedPeerListener {
    fn name(&self) -> &'static str {
        self.listener.name()
    }

    async fn serve(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop) {
        let outcome = tokio::select! {
            biased;
            _ = self.handshakes.begin(from.ip()) => Err("too many TLS handshakes are in progress".to_owned()),
            outcome = self.listener.authenticate(stream) => outcome,
        };
        match outcome {
            Ok(authenticated) => {
                self.handshakes.mark_proven(from.ip());
                self.listener.serve_node(authenticated, from, stop).await;
            }
            Err(reason) => {
                let suppressed = self.warnings.lock().admit(Instant::now());
                report_refusal(from, &reason, suppressed);
            }
        }
    }
}

/// Counts a refused connection, and logs a warning if `suppressed` is `Some`. The value in `suppressed` is the number
/// of warnings that were skipped since the last one was logged.
fn report_refusal(from: SocketAddr, reason: &str, suppressed: Option<u64>) {
    metrics::counter!("tamga_peer_connections_refused_total").increment(1);
    if let Some(suppressed) = suppressed {
        tracing::warn!(%from, reason, suppressed, "refused a connection to the listener for nodes");
    }
}

/// Rate-limits warnings about refused connections, so that unauthenticated clients cannot flood the log.
#[derive(Debug, Default)]
struct WarningLimit {
    period_start: Option<Instant>,
    logged: u32,
    suppressed: u64,
}

impl WarningLimit {
    /// Decides whether to log a warning. If so, returns the number of warnings suppressed since the last one was
    /// logged. Otherwise returns `None`.
    fn admit(&mut self, now: Instant) -> Option<u64> {
        if self.period_start.is_none_or(|start| now.duration_since(start) >= WARNING_PERIOD) {
            self.period_start = Some(now);
            self.logged = 0;
        }
        if self.logged == WARNINGS_MAX {
            self.suppressed += 1;
            return None;
        }
        self.logged += 1;
        Some(std::mem::take(&mut self.suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flood_of_refusals_logs_a_few_lines_and_then_a_count() {
        let mut limit = WarningLimit::default();
        let now = Instant::now();
        assert_eq!((0..1_000).filter_map(|_| limit.admit(now)).collect::<Vec<_>>(), [0; 10]);
        assert_eq!(limit.admit(now + WARNING_PERIOD), Some(990));
    }
}
