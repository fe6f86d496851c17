//! Certificates, and the TLS settings of public listeners.

mod identity;
mod reloadable;
mod suitability;

use std::sync::Arc;

use rustls::ServerConfig;
use tamga_pin::provider;
use tokio_rustls::TlsAcceptor;

pub use identity::{TlsIdentity, not_after_s};
pub use reloadable::{NODE_NAME, RELOAD_INTERVAL, ReloadableCertificate};
pub use suitability::{CertificateProblem, find_problems, is_valid_for};

/// Why TLS cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A certificate or key that cannot be read.
    #[error("{0}")]
    Unreadable(String),
    /// rustls rejected the configuration or key.
    #[error("TLS: {0}")]
    Rustls(#[from] rustls::Error),
    /// Generating a certificate failed.
    #[error("cannot make a certificate: {0}")]
    Generate(#[from] rcgen::Error),
}

/// Creates the acceptor for the public listener, which accepts any client and offers HTTP/2 and HTTP/1.1. Devices
/// request [`NODE_NAME`] and get the `registered` certificate, because they recognise the node by its key.
///
/// # Errors
/// [`TlsError`] if rustls rejects the configuration.
pub fn public_server(
    readers: &ReloadableCertificate,
    registered: &ReloadableCertificate,
) -> Result<TlsAcceptor, TlsError> {
    let by_name = reloadable::ByName { readers: readers.clone(), registered: registered.clone() };
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(by_name));
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(TlsAcceptor::from(Arc::new(config)))
}
