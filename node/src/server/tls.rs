//! TLS 1.3 with pinned keys instead of certificate authorities. The pins come from the genesis record and later
//! governance decisions.
//!
//! Between nodes, both sides present a certificate. It is accepted if and only if the SHA-256 of its
//! SubjectPublicKeyInfo equals that node's `tls_spki_sha256`; names, dates and issuers are ignored. This identifies
//! each caller by node id, which [`PeerIdentity`](tamga_consensus::PeerIdentity) attaches to every request. When
//! dialling, the peer must be exactly the intended node.
//!
//! Pins can change while a node runs ([`LivePins`]). Each handshake uses the current pins, and a connection is closed
//! when its pin is withdrawn. This node's own certificate can change too ([`ReloadableCertificate`]).

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use rustls::client::{ClientConfig, Resumption};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::{NoServerSessionStorage, ServerConfig};
use tamga_consensus::{Dialer, NodeId, Stream};
use tamga_ledger::ids::Digest;
use tamga_ledger::trust::Trust;
use tamga_pin::{NOT_PINNED, PinVerifier, key_digest};
use tokio::sync::watch;
use tokio_rustls::{TlsAcceptor, TlsConnector};

pub use tamga_server::tls::{NODE_NAME, ReloadableCertificate, TlsError, TlsIdentity, not_after_s, public_server};

/// Maps each pinned certificate key to its node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pins(BTreeMap<Digest, NodeId>);

impl Pins {
    /// Returns the pinned certificate keys of the election's nodes.
    #[must_use]
    pub fn from_trust(trust: &Trust) -> Self {
        Self(trust.nodes().iter().map(|node| (node.keys.tls_spki_sha256, NodeId(u64::from(node.keys.id)))).collect())
    }

    /// Returns the node that a certificate belongs to.
    #[must_use]
    pub fn node(&self, certificate: &CertificateDer<'_>) -> Option<NodeId> {
        self.0.get(&key_digest(certificate).ok()?).copied()
    }
}

impl FromIterator<(Digest, NodeId)> for Pins {
    fn from_iter<I: IntoIterator<Item = (Digest, NodeId)>>(pins: I) -> Self {
        Self(pins.into_iter().collect())
    }
}

/// A shared, updatable set of pinned certificate keys. Each handshake uses the current set.
#[derive(Debug, Clone)]
pub struct LivePins(Arc<watch::Sender<Pins>>);

impl LivePins {
    /// Creates a shared set of pinned certificate keys. Call [`set`](Self::set) to replace them later.
    #[must_use]
    pub fn new(pins: Pins) -> Self {
        Self(Arc::new(watch::Sender::new(pins)))
    }

    /// Replaces the set of pinned TLS keys. Connections to peers whose keys are no longer pinned are closed.
    pub fn set(&self, pins: Pins) {
        self.0.send_if_modified(|now| {
            let changed = *now != pins;
            *now = pins;
            changed
        });
    }

    /// Returns the node that a certificate currently belongs to.
    #[must_use]
    pub fn node(&self, certificate: &CertificateDer<'_>) -> Option<NodeId> {
        self.0.borrow().node(certificate)
    }

    fn holds(&self, node: NodeId) -> bool {
        self.0.borrow().0.values().any(|held| *held == node)
    }

    /// Like [`node`](Self::node), but also returns the pinned key digest that the certificate matched.
    pub(crate) fn node_and_pin(&self, certificate: &CertificateDer<'_>) -> Option<(NodeId, Digest)> {
        let pin = key_digest(certificate).ok()?;
        self.0.borrow().0.get(&pin).map(|node| (*node, pin))
    }

    /// Resolves once `pin` is withdrawn, because its node was removed or the key was revoked.
    pub(crate) async fn withdrawn(&self, pin: Digest) {
        // This cannot fail, because `self` owns the sender.
        let _ = self.0.subscribe().wait_for(|pins| !pins.0.contains_key(&pin)).await;
    }
}

impl From<Pins> for LivePins {
    fn from(pins: Pins) -> Self {
        Self::new(pins)
    }
}

/// Creates the acceptor for the peer listener, which only admits pinned nodes.
///
/// # Errors
/// [`TlsError`] if rustls rejects the configuration.
pub fn peer_server(certificate: &ReloadableCertificate, pins: &LivePins) -> Result<TlsAcceptor, TlsError> {
    let verifier = Arc::new(node_verifier(pins.clone(), None));
    let mut config = ServerConfig::builder_with_provider(tamga_pin::provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(Arc::new(certificate.clone()));
    config.alpn_protocols = vec![b"h2".to_vec()];
    // Disable resumption, so that every connection presents its certificate.
    config.send_tls13_tickets = 0;
    config.session_storage = Arc::new(NoServerSessionStorage {});
    Ok(TlsAcceptor::from(Arc::new(config)))
}

/// Wraps another dialer with TLS, and verifies that the remote end is the intended node.
pub struct TlsDialer {
    transport: Arc<dyn Dialer>,
    certificate: ReloadableCertificate,
    /// `None` if any server is accepted.
    pins: Option<LivePins>,
    timeout: Duration,
}

impl fmt::Debug for TlsDialer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsDialer").field("transport", &self.transport).finish_non_exhaustive()
    }
}

impl TlsDialer {
    /// Creates a dialer. `timeout` covers both connecting and the handshake.
    ///
    /// # Errors
    /// [`TlsError`] if rustls rejects the configuration.
    pub fn new(
        certificate: &ReloadableCertificate,
        pins: &LivePins,
        transport: Arc<dyn Dialer>,
        timeout: Duration,
    ) -> Result<Self, TlsError> {
        let dialer = Self { transport, certificate: certificate.clone(), pins: Some(pins.clone()), timeout };
        // Build a connector once, so that a bad configuration fails at startup.
        dialer.connector(NodeId(0))?;
        Ok(dialer)
    }

    /// Creates a dialer that accepts any server. Use it only to fetch data that is verified by its signatures.
    pub(crate) fn without_pins(
        certificate: &ReloadableCertificate,
        transport: Arc<dyn Dialer>,
        timeout: Duration,
    ) -> Self {
        Self { transport, certificate: certificate.clone(), pins: None, timeout }
    }

    /// Builds a TLS connector for one connection. Connectors are not reused, because there are few connections and the
    /// set of allowed peers can change.
    fn connector(&self, wanted: NodeId) -> Result<TlsConnector, TlsError> {
        let verifier = match &self.pins {
            Some(pins) => node_verifier(pins.clone(), Some(wanted)),
            None => PinVerifier::new(|_| Ok(())),
        };
        let mut config = ClientConfig::builder_with_provider(tamga_pin::provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_cert_resolver(Arc::new(self.certificate.clone()));
        config.alpn_protocols = vec![b"h2".to_vec()];
        config.resumption = Resumption::disabled();
        config.enable_sni = false;
        Ok(TlsConnector::from(Arc::new(config)))
    }
}

#[async_trait]
impl Dialer for TlsDialer {
    async fn dial(&self, node: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        if self.pins.as_ref().is_some_and(|pins| !pins.holds(node)) {
            return Err(io::Error::new(io::ErrorKind::NotFound, format!("{node} is not a node of this election")));
        }
        let connector = self.connector(node).map_err(io::Error::other)?;
        // rustls requires a name, but the verifier ignores it.
        let name = ServerName::try_from("node.tamga.invalid").map_err(io::Error::other)?;
        let connect = async {
            let stream = self.transport.dial(node, address).await?;
            connector.connect(name, stream).await
        };
        let slow =
            || io::Error::new(io::ErrorKind::TimedOut, format!("{node} at {address} did not finish the handshake"));
        let stream = tokio::time::timeout(self.timeout, connect).await.map_err(|_| slow())?;
        match stream {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => {
                if error.kind() == io::ErrorKind::InvalidData {
                    tracing::warn!(peer = node.0, address, %error, "the TLS handshake with a peer failed");
                }
                Err(error)
            }
        }
    }
}

/// Creates a verifier that accepts only the node `wanted`, or any pinned node if that is `None`.
fn node_verifier(pins: LivePins, wanted: Option<NodeId>) -> PinVerifier {
    PinVerifier::new(move |key| {
        let found = pins.0.borrow().0.get(key).copied().ok_or(NOT_PINNED)?;
        match wanted {
            Some(wanted) if found != wanted => {
                Err(rustls::Error::General(format!("the certificate is that of {found}, not of {wanted}")))
            }
            _ => Ok(()),
        }
    })
}
