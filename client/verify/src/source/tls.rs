//! TLS certificate checks for readers, and which requests may be sent to an unknown server.
//!
//! | the server's certificate | reading | requests with unsigned answers |
//! |---|---|---|
//! | has the pinned key (`https://HOST:PORT#KEY`) | yes | yes |
//! | has a key that the organisations registered for a node | yes | yes |
//! | is valid for this name under the system's root certificates | yes | yes |
//! | is unknown | yes, and this is reported | no |
//! | has a key other than the pinned one | no | no |
//!
//! An unknown certificate cannot harm a reader, because everything read is verified against the pinned genesis digest.
//! A node's answer about a draft is unsigned and a person acts on it, so that server must be authenticated.

use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig, ClientConnection, Error, RootCertStore, StreamOwned};
use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, Read as _, Write as _};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use tamga_ledger::ids::Digest;
use tamga_pin::PinVerifier;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, Either, LazyBuffers, NextTimeout, Transport, TransportAdapter,
};

/// The TLS keys that are trusted for one server.
#[derive(Debug, Default)]
pub(super) struct TrustedKeys {
    /// The only accepted key, if the user pinned one.
    pinned: Option<Digest>,
    /// The TLS keys that the organisations have registered for their nodes. Empty until the ledger's list of nodes has
    /// been verified.
    registered: Mutex<BTreeSet<Digest>>,
    /// The digest of a server's TLS key, if the server presented a certificate that neither the operating system nor
    /// the ledger recognised at the time.
    unknown: Mutex<Option<Digest>>,
}

impl TrustedKeys {
    pub(super) fn pinned_to(pinned: Option<Digest>) -> Self {
        Self { pinned, ..Self::default() }
    }

    pub(super) fn register(&self, keys: impl Iterator<Item = Digest>) {
        self.registered.lock().unwrap_or_else(PoisonError::into_inner).extend(keys);
    }

    fn is_registered(&self, key: &Digest) -> bool {
        self.registered.lock().unwrap_or_else(PoisonError::into_inner).contains(key)
    }

    /// Returns the untrusted TLS key that the server presented. Returns `None` if the system trusts the key or the
    /// ledger now lists it.
    pub(super) fn unknown(&self) -> Option<Digest> {
        let key = *self.unknown.lock().unwrap_or_else(PoisonError::into_inner);
        key.filter(|key| !self.is_registered(key))
    }
}

/// Splits an address into its URL and the pinned key after `#`, if any.
pub(super) fn split_pin(address: &str) -> Result<(&str, Option<Digest>), String> {
    let Some((address, key)) = address.split_once('#') else { return Ok((address, None)) };
    if !address.starts_with("https://") {
        return Err("only https:// addresses have a key behind #".to_owned());
    }
    let key =
        key.parse().map_err(|error| format!("behind # stands the SHA-256 of the server's public key: {error}"))?;
    Ok((address, Some(key)))
}

/// Returns whether a connection failed because the server's certificate was rejected.
pub(super) fn is_refused(error: &ureq::Error) -> bool {
    let ureq::Error::Io(error) = error else { return false };
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<Error>());
    matches!(cause, Some(Error::InvalidCertificate(_)))
}

pub(super) struct TlsConnector {
    known: Arc<TrustedKeys>,
    strict: bool,
    /// The TLS configuration. It is built on first use, because loading the system's root certificates takes
    /// milliseconds and plain HTTP does not need them.
    config: OnceLock<Arc<ClientConfig>>,
}

impl fmt::Debug for TlsConnector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsConnector").field("strict", &self.strict).finish_non_exhaustive()
    }
}

impl TlsConnector {
    pub(super) const fn new(known: Arc<TrustedKeys>, strict: bool) -> Self {
        Self { known, strict, config: OnceLock::new() }
    }

    fn config(&self) -> Result<Arc<ClientConfig>, Error> {
        if let Some(config) = self.config.get() {
            return Ok(Arc::clone(config));
        }
        let provider = tamga_pin::provider();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let system = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider)).build().ok();
        let verifier = build_verifier(Arc::clone(&self.known), self.strict, system);
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_no_client_auth();
        Ok(Arc::clone(self.config.get_or_init(|| Arc::new(config))))
    }
}

impl<In: Transport> Connector<In> for TlsConnector {
    type Out = Either<In, TlsTransport>;

    fn connect(&self, details: &ConnectionDetails<'_>, chained: Option<In>) -> Result<Option<Self::Out>, ureq::Error> {
        let Some(transport) = chained else { return Ok(None) };
        if !details.needs_tls() || transport.is_tls() {
            return Ok(Some(Either::A(transport)));
        }
        let host = details.uri.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']');
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let mut connection =
            ClientConnection::new(self.config().map_err(io::Error::other)?, name).map_err(io::Error::other)?;
        let mut socket = TransportAdapter::new(transport.boxed(), Arc::clone(&details.current_time));
        socket.set_timeout(details.timeout);
        connection.complete_io(&mut socket)?;
        let buffers = LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size());
        Ok(Some(Either::B(TlsTransport { buffers, stream: StreamOwned::new(connection, socket) })))
    }
}

/// A TLS connection.
pub(super) struct TlsTransport {
    buffers: LazyBuffers,
    stream: StreamOwned<ClientConnection, TransportAdapter>,
}

impl fmt::Debug for TlsTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsTransport").finish_non_exhaustive()
    }
}

impl Transport for TlsTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        self.stream.sock.set_timeout(timeout);
        let output = self.buffers.output().get(..amount).unwrap_or_default();
        Ok(self.stream.write_all(output)?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.stream.sock.set_timeout(timeout);
        let amount = self.stream.read(self.buffers.input_append_buf())?;
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    fn is_open(&mut self) -> bool {
        self.stream.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}

/// Creates the verifier for the cases that the module documentation lists. `system` has the system's root certificates.
fn build_verifier(known: Arc<TrustedKeys>, strict: bool, system: Option<Arc<WebPkiServerVerifier>>) -> PinVerifier {
    if let Some(pinned) = known.pinned {
        return PinVerifier::accepting(move |key| *key == pinned);
    }
    let verifier = PinVerifier::new(move |key| {
        if known.is_registered(key) {
            return Ok(());
        }
        if strict {
            return Err(Error::InvalidCertificate(CertificateError::UnknownIssuer));
        }
        *known.unknown.lock().unwrap_or_else(PoisonError::into_inner) = Some(*key);
        Ok(())
    });
    verifier.with_authorities(system)
}
