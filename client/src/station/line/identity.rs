//! A key used only for TLS. Its certificate's contents are irrelevant, because the other side pins the key.

use rcgen::{CertificateParams, KeyPair, PublicKeyData as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use sha2::{Digest as _, Sha256};
use std::io;
use std::path::{Path, PathBuf};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;

const NAME: &str = "tls.pem";
const BYTES_MAX: u64 = 4_096;

/// The reason the TLS key could not be loaded or created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum IdentityError {
    /// The key file could not be read or written.
    #[error("{path}: {error}")]
    File {
        /// The file's path.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// The key is invalid or could not be generated.
    #[error("the TLS key cannot be used: {0}")]
    Key(#[from] rcgen::Error),
}

/// A TLS key and its certificate.
pub struct TlsIdentity {
    key: KeyPair,
    certificate: CertificateDer<'static>,
}

impl TlsIdentity {
    /// Loads the key from `folder`. On first use, creates it in a file that only its owner can read.
    ///
    /// # Errors
    /// [`IdentityError`] if the file cannot be read or written, or holds no usable key.
    pub fn open(disk: &dyn Disk, folder: &Path) -> Result<Self, IdentityError> {
        let path = folder.join(NAME);
        let fault = |error| IdentityError::File { path: path.clone(), error };
        let key = match disk.read(&path, BYTES_MAX) {
            Ok(bytes) => KeyPair::from_pem(&String::from_utf8_lossy(&bytes))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let key = KeyPair::generate()?;
                disk.create_dir_all(folder).map_err(fault)?;
                disk.replace(&path, key.serialize_pem().as_bytes()).map_err(fault)?;
                key
            }
            Err(error) => return Err(fault(error)),
        };
        let certificate = CertificateParams::new(vec![tamga_device::pin::SERVER_NAME.to_owned()])?.self_signed(&key)?;
        Ok(Self { certificate: certificate.der().clone(), key })
    }

    /// Returns the digest by which the other side pins this key.
    #[must_use]
    pub fn spki_sha256(&self) -> Digest {
        Digest(Sha256::digest(self.key.subject_public_key_info()).into())
    }

    pub(super) fn chain(&self) -> Vec<CertificateDer<'static>> {
        vec![self.certificate.clone()]
    }

    pub(super) fn private_key(&self) -> Result<PrivateKeyDer<'static>, rustls::Error> {
        PrivateKeyDer::try_from(self.key.serialize_der()).map_err(|what| rustls::Error::General(what.to_owned()))
    }
}
