//! TLS to a node whose public key is pinned in the genesis record. Certificate authorities are not used.

use rustls::client::WantsClientCert;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ConfigBuilder, Error, ServerConfig};
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_ledger::ids::Digest;
use tamga_pin::PinVerifier;

/// The server name sent in the handshake. It is not a host name; only the key is verified.
pub const SERVER_NAME: &str = "tamga-node";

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
    let provider = tamga_pin::provider();
    let verifier = PinVerifier::accepting(is_pinned);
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
    let provider = tamga_pin::provider();
    let verifier = PinVerifier::accepting(move |key| known.contains(key));
    ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])?
        .with_client_cert_verifier(Arc::new(verifier))
        .with_single_cert(chain, key)
}

/// Returns the SHA-256 of a certificate's SubjectPublicKeyInfo, or `None` if it cannot be parsed.
#[must_use]
pub fn spki_sha256_of(certificate: &CertificateDer<'_>) -> Option<Digest> {
    tamga_pin::key_digest(certificate).ok()
}
