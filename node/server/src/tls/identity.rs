//! A certificate with its key.

use std::fmt;

use rcgen::{CertificateParams, DnType, KeyPair, PKCS_ECDSA_P256_SHA256, SigningKey};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use tamga_proof::ids::Digest;
use zeroize::Zeroizing;

use super::TlsError;

/// A certificate with its key.
#[derive(Clone)]
pub struct TlsIdentity {
    certificate: CertificateDer<'static>,
    /// The intermediate certificates that chain this certificate to an authority, if any.
    intermediates: Vec<CertificateDer<'static>>,
    /// The start and end of the validity period, in Unix seconds.
    valid_s: (i64, i64),
    certificate_pem: String,
    key_pem: Zeroizing<String>,
    pin: Digest,
}

impl fmt::Debug for TlsIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsIdentity").field("pin", &self.pin).finish_non_exhaustive()
    }
}

impl TlsIdentity {
    /// Generates a P-256 key and a self-signed certificate for `names`, which are DNS names or addresses. Browsers
    /// check the names; nodes do not. The key comes from the TLS library's own generator.
    ///
    /// # Errors
    /// [`TlsError::Generate`] if a name is not valid in a certificate.
    pub fn generate(common_name: &str, names: &[String]) -> Result<Self, TlsError> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        let mut params = CertificateParams::new(names)?;
        params.distinguished_name.push(DnType::CommonName, common_name);
        let certificate = params.self_signed(&key)?;
        Self::from_pem(&certificate.pem(), &key.serialize_pem())
    }

    /// Parses the contents of `tls.crt` (the certificate, followed by any intermediates) and `tls.key`.
    ///
    /// # Errors
    /// [`TlsError`] if they cannot be parsed or do not match.
    pub fn from_pem(certificate: &str, key: &str) -> Result<Self, TlsError> {
        let unreadable = |what: &str| TlsError::Unreadable(what.to_owned());
        let mut chain = CertificateDer::pem_slice_iter(certificate.as_bytes());
        let der = chain.next().and_then(Result::ok).ok_or_else(|| unreadable("no certificate in PEM is found"))?;
        let intermediates: Result<_, _> = chain.collect();
        let intermediates = intermediates.map_err(|_| unreadable("an intermediate certificate is not PEM"))?;
        let pin = tamga_pin::key_digest(&der).map_err(|_| unreadable("the certificate is not X.509"))?;
        let valid_s = validity_of(&der).ok_or_else(|| unreadable("the certificate is not X.509"))?;
        let identity = Self {
            certificate: der,
            intermediates,
            valid_s,
            certificate_pem: certificate.to_owned(),
            key_pem: Zeroizing::new(key.to_owned()),
            pin,
        };
        // Detect a mismatched key at startup rather than at the first handshake.
        identity.certified_key()?;
        Ok(identity)
    }

    /// Returns the certificate in DER format.
    #[must_use]
    pub const fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// Returns the start and end of the validity period, in Unix seconds. Browsers check it; nodes do not.
    #[must_use]
    pub const fn valid_s(&self) -> (i64, i64) {
        self.valid_s
    }

    /// Returns the certificate chain and key in the form that rustls uses.
    pub(super) fn certified_key(&self) -> Result<CertifiedKey, TlsError> {
        let chain = std::iter::once(&self.certificate).chain(&self.intermediates).cloned().collect();
        Ok(CertifiedKey::from_der(chain, self.key()?, &tamga_pin::provider())?)
    }

    /// Returns the certificate in PEM format.
    #[must_use]
    pub fn certificate_pem(&self) -> &str {
        &self.certificate_pem
    }

    /// Returns the secret key in PEM format.
    pub fn key_pem(&self) -> &str {
        &self.key_pem
    }

    /// Returns the SHA-256 of the certificate's SubjectPublicKeyInfo.
    #[must_use]
    pub const fn spki_sha256(&self) -> Digest {
        self.pin
    }

    /// Returns the DER-encoded SubjectPublicKeyInfo.
    ///
    /// # Errors
    /// [`TlsError::Unreadable`] if the certificate cannot be parsed, which construction has already ruled out.
    pub fn spki(&self) -> Result<Vec<u8>, TlsError> {
        spki_of(&self.certificate).ok_or_else(|| TlsError::Unreadable("the certificate is not X.509".to_owned()))
    }

    /// Signs a message with the TLS key. Key cards use this as proof of possession.
    ///
    /// # Errors
    /// [`TlsError`] if the key cannot be parsed or used for signing.
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, TlsError> {
        Ok(SigningKey::sign(&KeyPair::from_pem(&self.key_pem)?, message)?)
    }

    fn key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        let key = PrivateKeyDer::from_pem_slice(self.key_pem.as_bytes());
        key.map_err(|_| TlsError::Unreadable("no private key in PEM is found".to_owned()))
    }
}

fn spki_of(certificate: &CertificateDer<'_>) -> Option<Vec<u8>> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    Some(parsed.tbs_certificate.subject_pki.raw.to_vec())
}

/// Returns the expiry time of the first certificate in a PEM text, in Unix seconds. The key is not needed.
///
/// # Errors
/// [`TlsError::Unreadable`] if the text contains no valid X.509 certificate.
pub fn not_after_s(certificate: &str) -> Result<i64, TlsError> {
    let der = CertificateDer::pem_slice_iter(certificate.as_bytes()).next().and_then(Result::ok);
    let valid_s = der.as_ref().and_then(validity_of);
    valid_s.map(|(_, end)| end).ok_or_else(|| TlsError::Unreadable("no X.509 certificate in PEM is found".to_owned()))
}

pub(super) fn validity_of(certificate: &CertificateDer<'_>) -> Option<(i64, i64)> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let validity = parsed.validity();
    Some((validity.not_before.timestamp(), validity.not_after.timestamp()))
}
