//! The certificate that a listener or dialer presents, which can be replaced at run time.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::{TlsError, TlsIdentity};

/// How often a server checks its certificate's files for changes.
pub const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

/// A replaceable certificate and key. New handshakes use the current one, and existing connections are unaffected.
/// Clones share the same certificate.
#[derive(Clone)]
pub struct ReloadableCertificate(Arc<RwLock<Arc<CertifiedKey>>>);

impl fmt::Debug for ReloadableCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Shown")
    }
}

impl ReloadableCertificate {
    /// Creates a reloadable certificate that presents `identity` to clients until [`show`](Self::show) replaces it.
    ///
    /// # Errors
    /// [`TlsError`] if the key does not match the certificate, which loading an identity has already ruled out.
    pub fn new(identity: &TlsIdentity) -> Result<Self, TlsError> {
        Ok(Self(Arc::new(RwLock::new(Arc::new(identity.certified_key()?)))))
    }

    /// Presents `identity` from the next handshake on.
    ///
    /// # Errors
    /// The same as for [`new`](Self::new). The previous certificate stays in use.
    pub fn show(&self, identity: &TlsIdentity) -> Result<(), TlsError> {
        let certified = Arc::new(identity.certified_key()?);
        *self.0.write() = certified;
        Ok(())
    }

    fn now(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.0.read())
    }
}

impl ResolvesServerCert for ReloadableCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.now())
    }
}

impl ResolvesClientCert for ReloadableCertificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.now())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// Selects the public port's certificate by server name.
///
/// Devices and nodes request [`NODE_NAME`] and pin the key that the organisations registered. Browsers and other
/// readers request the host name and need a certificate from an authority that they trust. A device would reject the
/// readers' certificate.
#[derive(Debug)]
pub(super) struct ByName {
    pub(super) readers: ReloadableCertificate,
    pub(super) registered: ReloadableCertificate,
}

/// The server name that devices send. It is not a real host name.
pub const NODE_NAME: &str = "tamga-node";

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let certificate = if hello.server_name() == Some(NODE_NAME) { &self.registered } else { &self.readers };
        Some(certificate.now())
    }
}
