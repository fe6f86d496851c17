//! Recognises a TLS peer by its public key, for nodes, devices, services and readers.

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use sha2::{Digest as _, Sha256};
use std::fmt;
use std::sync::Arc;
use tamga_proof::ids::Digest;

/// The error for a certificate whose key is not the pinned one.
pub const NOT_PINNED: Error = Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure);

/// Returns the cryptography that all TLS connections use.
#[must_use]
#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but the other provider is a large C library")]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Returns the SHA-256 of a certificate's SubjectPublicKeyInfo. Fails if the certificate cannot be parsed.
pub fn key_digest(certificate: &CertificateDer<'_>) -> Result<Digest, Error> {
    let certificate = ParsedCertificate::try_from(certificate)?;
    Ok(Digest(Sha256::digest(certificate.subject_public_key_info()).into()))
}

type KeyCheck = dyn Fn(&Digest) -> Result<(), Error> + Send + Sync;

/// Verifies a server or a client by its [`key_digest`]. Dates and names are ignored, since a pin is a stronger check.
/// The handshake signature is always verified, which proves that the peer has the private key.
pub struct PinVerifier {
    check: Box<KeyCheck>,
    authorities: Option<Arc<WebPkiServerVerifier>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl PinVerifier {
    /// Creates a verifier that ends the handshake with the error that `check` returns.
    pub fn new(check: impl Fn(&Digest) -> Result<(), Error> + Send + Sync + 'static) -> Self {
        let algorithms = provider().signature_verification_algorithms;
        Self { check: Box::new(check), authorities: None, algorithms }
    }

    /// Creates a verifier that answers [`NOT_PINNED`] to every key that `is_pinned` rejects.
    pub fn accepting(is_pinned: impl Fn(&Digest) -> bool + Send + Sync + 'static) -> Self {
        Self::new(move |key| if is_pinned(key) { Ok(()) } else { Err(NOT_PINNED) })
    }

    /// Also accepts a server that one of `authorities` has certified, without checking its key.
    #[must_use]
    pub fn with_authorities(self, authorities: Option<Arc<WebPkiServerVerifier>>) -> Self {
        Self { authorities, ..self }
    }
}

impl fmt::Debug for PinVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PinVerifier").finish_non_exhaustive()
    }
}

/// Implements handshake signature verification for the server and client certificate verifiers, by delegating to the
/// crypto provider.
macro_rules! handshake_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            dss: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls12_signature(message, cert, dss, &self.algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            dss: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls13_signature(message, cert, dss, &self.algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.algorithms.supported_schemes()
        }
    };
}

impl ServerCertVerifier for PinVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if let Some(authorities) = &self.authorities
            && let Ok(verified) =
                authorities.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now)
        {
            return Ok(verified);
        }
        (self.check)(&key_digest(end_entity)?).map(|()| ServerCertVerified::assertion())
    }

    handshake_signatures!();
}

impl ClientCertVerifier for PinVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        (self.check)(&key_digest(end_entity)?).map(|()| ClientCertVerified::assertion())
    }

    handshake_signatures!();
}
