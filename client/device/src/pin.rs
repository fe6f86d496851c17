//! TLS to a node whose public key is pinned in the genesis record. Certificate authorities are not used.

use rustls::client::WantsClientCert;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
    SignatureScheme,
};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_ledger::ids::Digest;

/// The server name sent in the handshake. It is not a host name; only the key is verified.
pub const SERVER_NAME: &str = "tamga-node";

/// Accepts only certificates whose SubjectPublicKeyInfo has the pinned SHA-256. Dates and names are ignored, since the
/// pin is a stronger check. The handshake signature is still verified, which proves that the server has the private
/// key.
struct PinnedKey {
    is_pinned: Box<dyn Fn(&Digest) -> bool + Send + Sync>,
    provider: Arc<CryptoProvider>,
}

impl std::fmt::Debug for PinnedKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PinnedKey")
    }
}

/// Creates a TLS 1.3 client configuration that only accepts the server with this key.
///
/// # Errors
/// Returns an error if the crypto provider lacks TLS 1.3, which cannot happen in a correct build.
pub fn client_config(spki_sha256: Digest, alpn: &[&[u8]]) -> Result<ClientConfig, Error> {
    let mut config = matching_client_config(move |found| *found == spki_sha256)?;
    config.alpn_protocols = alpn.iter().map(|name| name.to_vec()).collect();
    Ok(config)
}

/// Like [`client_config`], but calls `is_pinned` to check the SHA-256 digest of the server's key. Use this function
/// when you have only a commitment to the expected digest, not the digest itself.
///
/// # Errors
/// The same as for [`client_config`].
pub fn matching_client_config(
    is_pinned: impl Fn(&Digest) -> bool + Send + Sync + 'static,
) -> Result<ClientConfig, Error> {
    Ok(pinning_builder(is_pinned)?.with_no_client_auth())
}

fn pinning_builder(
    is_pinned: impl Fn(&Digest) -> bool + Send + Sync + 'static,
) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, Error> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = PinnedKey { is_pinned: Box::new(is_pinned), provider: Arc::clone(&provider) };
    Ok(ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier)))
}

/// Like [`client_config`], but also presents a client certificate, for a server that pins its clients' keys.
///
/// # Errors
/// The same as for [`client_config`], or if the certificate and key do not match.
pub fn mutual_client_config(
    spki_sha256: Digest,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ClientConfig, Error> {
    pinning_builder(move |found| *found == spki_sha256)?.with_client_auth_cert(chain, key)
}

/// Creates a TLS 1.3 server configuration that only accepts clients with the `known` keys.
///
/// # Errors
/// The same as for [`mutual_client_config`].
pub fn mutual_server_config(
    known: BTreeSet<Digest>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, Error> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = KnownClients { known, provider: Arc::clone(&provider) };
    ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_client_cert_verifier(Arc::new(verifier))
        .with_single_cert(chain, key)
}

/// Returns the SHA-256 of a certificate's SubjectPublicKeyInfo, or `None` if it cannot be parsed.
#[must_use]
pub fn spki_sha256_of(certificate: &CertificateDer<'_>) -> Option<Digest> {
    let certificate = ParsedCertificate::try_from(certificate).ok()?;
    Some(Digest(Sha256::digest(certificate.subject_public_key_info()).into()))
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
            verify_tls12_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            dss: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls13_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.provider.signature_verification_algorithms.supported_schemes()
        }
    };
}

/// A verifier that accepts a client certificate only if its key is in a known set. Keys are checked as in
/// [`PinnedKey`].
#[derive(Debug)]
struct KnownClients {
    known: BTreeSet<Digest>,
    provider: Arc<CryptoProvider>,
}

impl ClientCertVerifier for KnownClients {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if spki_sha256_of(end_entity).is_some_and(|found| self.known.contains(&found)) {
            Ok(ClientCertVerified::assertion())
        } else {
            Err(Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure))
        }
    }

    handshake_signatures!();
}

impl ServerCertVerifier for PinnedKey {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let certificate = ParsedCertificate::try_from(end_entity)?;
        let found: [u8; 32] = Sha256::digest(certificate.subject_public_key_info()).into();
        if (self.is_pinned)(&Digest(found)) {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure))
        }
    }

    handshake_signatures!();
}
