//! A key used only for TLS. Its certificate's contents are irrelevant, because the other side pins the key.

use rcgen::{CertificateParams, KeyPair, PublicKeyData as _};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use sha2::{Digest as _, Sha256};
use std::io;
use std::path::{Path, PathBuf};
use tamga_keys::{EncryptError, Passphrase, decode_text, is_encrypted, protect_pem, unprotect_pem};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use zeroize::Zeroizing;

const NAME: &str = "tls.pem";
const BYTES_MAX: u64 = 4_096;

/// The reason the TLS key could not be loaded or created.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("identity")]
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
    /// The key could not be encrypted or decrypted.
    #[error("{path}: {error}")]
    Encryption {
        /// The file's path.
        path: PathBuf,
        /// The underlying error.
        error: EncryptError,
    },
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
        if let Some(pem) = read_pem(disk, &path)? {
            return Self::from_key(KeyPair::from_pem(&pem).map_err(|error| name_damage(&path, error))?);
        }
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        write_pem(disk, folder, &Zeroizing::new(key.serialize_pem()))?;
        Self::from_key(key)
    }

    /// Like [`open`](Self::open), but keeps the key encrypted. An existing unencrypted key is encrypted in place, so
    /// that clients that have pinned it can still connect.
    ///
    /// # Errors
    /// [`IdentityError`] if the file cannot be read, written or decrypted.
    pub fn open_encrypted(
        disk: &dyn Disk,
        folder: &Path,
        passphrase: &Passphrase,
        entropy: &dyn Entropy,
    ) -> Result<Self, IdentityError> {
        let path = folder.join(NAME);
        let failure = |error| IdentityError::Encryption { path: path.clone(), error };
        let key = match read_pem(disk, &path)? {
            Some(pem) if is_encrypted(&pem) => {
                return Self::from_key(KeyPair::from_pem(&unprotect_pem(&pem, passphrase).map_err(failure)?)?);
            }
            Some(pem) => KeyPair::from_pem(&pem).map_err(|error| name_damage(&path, error))?,
            None => KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?,
        };
        let encrypted = protect_pem(&Zeroizing::new(key.serialize_pem()), passphrase, entropy).map_err(failure)?;
        write_pem(disk, folder, &encrypted)?;
        Self::from_key(key)
    }

    fn from_key(key: KeyPair) -> Result<Self, IdentityError> {
        let certificate = CertificateParams::new(vec![tamga_device::pin::SERVER_NAME.to_owned()])?.self_signed(&key)?;
        Ok(Self { certificate: certificate.der().clone(), key })
    }

    /// Returns the SHA-256 digest of the TLS public key, which peers use to pin it.
    #[must_use]
    pub fn spki_sha256(&self) -> Digest {
        Digest(Sha256::digest(self.key.subject_public_key_info()).into())
    }

    /// Returns a TLS 1.3 server configuration that presents this key and asks clients for no certificate.
    ///
    /// # Errors
    /// Fails if the key cannot be used.
    pub fn server_config(&self) -> Result<ServerConfig, rustls::Error> {
        ServerConfig::builder_with_provider(tamga_pin::provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_no_client_auth()
            .with_single_cert(self.chain(), self.private_key()?)
    }

    pub(crate) fn chain(&self) -> Vec<CertificateDer<'static>> {
        vec![self.certificate.clone()]
    }

    pub(crate) fn private_key(&self) -> Result<PrivateKeyDer<'static>, rustls::Error> {
        PrivateKeyDer::try_from(self.key.serialize_der()).map_err(|what| rustls::Error::General(what.to_owned()))
    }
}

/// Reads the key file, or returns `None` if it does not exist.
fn read_pem(disk: &dyn Disk, path: &Path) -> Result<Option<Zeroizing<String>>, IdentityError> {
    match disk.read(path, BYTES_MAX) {
        Ok(bytes) => Ok(Some(
            decode_text(&Zeroizing::new(bytes)).ok_or_else(|| name_damage(path, rcgen::Error::CouldNotParseKeyPair))?,
        )),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(IdentityError::File { path: path.to_owned(), error }),
    }
}

fn name_damage(path: &Path, error: rcgen::Error) -> IdentityError {
    IdentityError::File {
        path: path.to_owned(),
        error: io::Error::new(io::ErrorKind::InvalidData, IdentityError::Key(error)),
    }
}

fn write_pem(disk: &dyn Disk, folder: &Path, pem: &str) -> Result<(), IdentityError> {
    let path = folder.join(NAME);
    let written = disk.create_dir_all(folder).and_then(|()| disk.replace(&path, pem.as_bytes()));
    written.map_err(|error| IdentityError::File { path, error })
}
