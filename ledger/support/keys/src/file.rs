//! Key files. Each holds one key for one purpose.
//!
//! ```text
//! tamga-key/v2 <purpose> <public key, 64 hexadecimal digits>      the public key is readable without a passphrase
//! -----BEGIN ENCRYPTED PRIVATE KEY-----                           passphrase-encrypted PKCS #8 (pbes2.rs), or
//! pkcs11:token=…;object=…?module-path=…                           a key held by a device, and optionally its
//! -----BEGIN ENCRYPTED PRIVATE KEY-----                           passphrase-encrypted PIN (pin.rs)
//! ```
//! Tests and rehearsals can use a third, unencrypted form: `tamga-key/v1 <purpose> <64 hexadecimal digits>`.
//! The keys of a practice election start with `practice-`, and only the programs of a practice election read them.
//!
//! The file states its purpose, so that a key copied to the wrong file name is rejected instead of being used for two
//! things. New files have mode 0600.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::sign::{Signer, public_key};
use tamga_platform::disk::{Disk, Open};
use tamga_platform::entropy::Entropy;
use tamga_platform::practice;
use zeroize::Zeroizing;

use crate::error::{KeyFileError, io_error};
use crate::passphrase::{Passphrase, Passphrases};
use crate::pbes2;
use crate::purpose::Purpose;
use crate::uri::TokenUri;

/// The format identifier at the start of an unencrypted key file.
const CLEAR: &str = "tamga-key/v1";
/// The format identifier at the start of a key file whose key is encrypted or held in a hardware device.
pub(crate) const SEALED: &str = "tamga-key/v2";
/// The text before the format identifier in a key file of a practice election.
const PRACTICE_PREFIX: &str = "practice-";
/// The maximum size of a key or certificate file.
pub const KEY_FILE_BYTES_MAX: u64 = 64 * 1024;

/// A key file that has been parsed but not unlocked.
pub struct KeyFile {
    pub(crate) path: PathBuf,
    public: PublicKey,
    pub(crate) form: KeyStorage,
}

pub(crate) enum KeyStorage {
    Clear(SigningKey),
    Encrypted(String),
    Device { uri: TokenUri, encrypted_pin: Option<String> },
}

impl fmt::Debug for KeyFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyFile").field("path", &self.path).field("public", &self.public).finish_non_exhaustive()
    }
}

/// An unlocked key, ready to sign.
#[derive(Clone)]
pub enum Key {
    /// A key in memory, which is zeroed on drop.
    Memory(Box<SigningKey>),
    /// A key held in a hardware device.
    Device(Arc<dyn Signer>),
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Key").field(&self.signer().public_key()).finish()
    }
}

impl Key {
    /// Borrows the key as a signer.
    #[must_use]
    pub fn signer(&self) -> &dyn Signer {
        match self {
            Self::Memory(key) => &**key,
            Self::Device(device) => &**device,
        }
    }

    /// Converts the key into a shareable signer.
    #[must_use]
    pub fn into_signer(self) -> Arc<dyn Signer> {
        match self {
            Self::Memory(key) => Arc::new(*key),
            Self::Device(device) => device,
        }
    }
}

impl KeyFile {
    /// Reads the key file for `purpose` from `folder`.
    ///
    /// # Errors
    /// Returns a [`KeyFileError`] with the path if the file is unreadable, malformed or meant for another purpose.
    pub fn read(disk: &dyn Disk, folder: &Path, purpose: Purpose) -> Result<Self, KeyFileError> {
        Self::read_path(disk, &folder.join(purpose.file()), purpose)
    }

    /// Reads a key file from an arbitrary path.
    ///
    /// # Errors
    /// Returns a [`KeyFileError`] with the path if the file is unreadable, malformed or meant for another purpose.
    pub fn read_path(disk: &dyn Disk, path: &Path, purpose: Purpose) -> Result<Self, KeyFileError> {
        Self::from_text(&read_text(disk, path)?, path, purpose)
    }

    /// Parses the content of a key file. `path` only names it in errors.
    ///
    /// # Errors
    /// Returns a [`KeyFileError`] if the content is malformed or meant for another purpose.
    pub fn from_text(text: &str, path: &Path, purpose: Purpose) -> Result<Self, KeyFileError> {
        let content = || KeyFileError::Content { path: path.to_owned(), purpose };
        let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
        let mut words = first.trim_end_matches('\r').split(' ');
        let (Some(form), Some(found), Some(digits), None) = (words.next(), words.next(), words.next(), words.next())
        else {
            return Err(content());
        };
        let is_practice_key = form.starts_with(PRACTICE_PREFIX);
        let form = form.strip_prefix(PRACTICE_PREFIX).unwrap_or(form);
        if ![CLEAR, SEALED].contains(&form) {
            return Err(content());
        }
        match (is_practice_key, practice::is_active()) {
            (true, false) => return Err(KeyFileError::PracticeKey { path: path.to_owned() }),
            (false, true) => return Err(KeyFileError::NotPracticeKey { path: path.to_owned() }),
            _ => {}
        }
        if found != purpose.name() {
            let found = found.chars().take(20).collect();
            return Err(KeyFileError::OtherPurpose { path: path.to_owned(), expected: purpose, found });
        }
        let mut bytes = Zeroizing::new([0; 32]);
        hex::decode_to_slice(digits, bytes.as_mut_slice()).map_err(|_| content())?;
        let path = path.to_owned();
        if form == CLEAR {
            let key = SigningKey::from_bytes(&bytes);
            return Ok(Self { path, public: public_key(&key), form: KeyStorage::Clear(key) });
        }
        let public = PublicKey(*bytes);
        let form = match rest.trim_start().starts_with("pkcs11:") {
            true => {
                let (uri, pem) = rest.split_at(rest.find("-----BEGIN").unwrap_or(rest.len()));
                let uri = uri.trim().parse().map_err(|error: crate::UriError| KeyFileError::Device {
                    path: path.clone(),
                    what: error.to_string(),
                })?;
                KeyStorage::Device { uri, encrypted_pin: (!pem.is_empty()).then(|| pem.to_owned()) }
            }
            false if pbes2::is_encrypted(rest) => KeyStorage::Encrypted(rest.to_owned()),
            false => return Err(content()),
        };
        Ok(Self { path, public, form })
    }

    /// Returns the public key. If the key is encrypted or held in a device, this value is read from the file and is not
    /// verified until the key is unlocked.
    #[must_use]
    pub const fn public_key(&self) -> PublicKey {
        self.public
    }

    /// Returns whether the key is stored unencrypted.
    #[must_use]
    pub const fn is_clear(&self) -> bool {
        matches!(self.form, KeyStorage::Clear(_))
    }

    /// Like [`check_mode`](crate::check_mode), but accepts an encrypted key with any mode. Its passphrase protects it,
    /// and a FAT stick has no private files.
    ///
    /// # Errors
    /// Returns [`KeyFileError::Mode`] if other users can read a key that is not encrypted.
    pub fn check_mode(&self) -> Result<(), KeyFileError> {
        if matches!(self.form, KeyStorage::Encrypted(_)) { Ok(()) } else { crate::check_mode(&self.path) }
    }

    /// Decrypts the key, or opens the device that holds it.
    ///
    /// # Errors
    /// Returns a [`KeyFileError`] with the path if the passphrase is unavailable or wrong, the device fails, or the key
    /// does not match the public key in the file.
    pub fn unlock(&self, passphrases: &Passphrases) -> Result<Key, KeyFileError> {
        let path = || self.path.clone();
        let passphrase = || passphrases.get().map_err(|source| KeyFileError::Passphrase { path: path(), source });
        let key = match &self.form {
            KeyStorage::Clear(key) => Key::Memory(Box::new(key.clone())),
            KeyStorage::Encrypted(pem) => {
                let seed = pbes2::decrypt_seed(pem, &passphrase()?)
                    .map_err(|source| KeyFileError::Encryption { path: path(), source })?;
                Key::Memory(Box::new(SigningKey::from_bytes(&seed)))
            }
            KeyStorage::Device { uri, .. } => {
                let passphrase = passphrase()?;
                let pin = self.decrypt_pin(&passphrase)?.unwrap_or(passphrase);
                Key::Device(device(uri, self.public, &pin, &self.path)?)
            }
        };
        if key.signer().public_key() != self.public {
            return Err(KeyFileError::OtherKey { path: path() });
        }
        Ok(key)
    }
}

#[cfg(feature = "pkcs11")]
pub(crate) fn device(
    uri: &TokenUri,
    public: PublicKey,
    pin: &Passphrase,
    path: &Path,
) -> Result<Arc<dyn Signer>, KeyFileError> {
    use crate::pkcs11::{DeviceKey, LoginError, log_in};
    // The token stays logged in while this session is open.
    let opened = log_in(uri, pin).and_then(|_session| Ok(DeviceKey::open(uri.clone(), public, pin.clone())?));
    match opened {
        Ok(key) => Ok(Arc::new(key)),
        Err(LoginError::Pin(error)) => Err(KeyFileError::Pin { path: path.to_owned(), what: error.to_string() }),
        Err(LoginError::Device(error)) => Err(KeyFileError::Device { path: path.to_owned(), what: error.to_string() }),
    }
}

#[cfg(not(feature = "pkcs11"))]
pub(crate) fn device(_: &TokenUri, _: PublicKey, _: &Passphrase, path: &Path) -> Result<Arc<dyn Signer>, KeyFileError> {
    let what = "a device holds the key, and this program was built without PKCS #11 (feature pkcs11)".to_owned();
    Err(KeyFileError::Device { path: path.to_owned(), what })
}

/// Reads and unlocks the key for `purpose` from `folder`.
///
/// # Errors
/// Returns a [`KeyFileError`] with the path if the file cannot be read or unlocked.
pub fn read_key(
    disk: &dyn Disk,
    folder: &Path,
    purpose: Purpose,
    passphrases: &Passphrases,
) -> Result<Key, KeyFileError> {
    KeyFile::read(disk, folder, purpose)?.unlock(passphrases)
}

/// Durably writes a new key file, never replacing an existing one. Without `protection` the key is stored unencrypted.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the write fails, with the kind `AlreadyExists` if the file exists.
pub fn write_key(
    disk: &dyn Disk,
    folder: &Path,
    purpose: Purpose,
    key: &SigningKey,
    protection: Option<(&Passphrase, &dyn Entropy)>,
) -> Result<(), KeyFileError> {
    let path = folder.join(purpose.file());
    let text = format_key_file(&path, purpose, key, protection)?;
    write_new(disk, &path, text.as_bytes())
}

/// Atomically replaces a key file with one that holds `key` under a new passphrase.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the file cannot be replaced.
pub fn rewrite_key(
    disk: &dyn Disk,
    folder: &Path,
    purpose: Purpose,
    key: &SigningKey,
    protection: (&Passphrase, &dyn Entropy),
) -> Result<(), KeyFileError> {
    let path = folder.join(purpose.file());
    let text = format_key_file(&path, purpose, key, Some(protection))?;
    disk.replace(&path, text.as_bytes()).map_err(io_error("replace", &path))
}

fn format_key_file(
    path: &Path,
    purpose: Purpose,
    key: &SigningKey,
    protection: Option<(&Passphrase, &dyn Entropy)>,
) -> Result<Zeroizing<String>, KeyFileError> {
    let seed = Zeroizing::new(key.to_bytes());
    let name = purpose.name();
    let prefix = if practice::is_active() { PRACTICE_PREFIX } else { "" };
    let Some((passphrase, entropy)) = protection else {
        let digits = Zeroizing::new(hex::encode(*seed));
        return Ok(Zeroizing::new(format!("{prefix}{CLEAR} {name} {}\n", *digits)));
    };
    let pem = pbes2::encrypt_seed(&seed, passphrase, entropy)
        .map_err(|source| KeyFileError::Encryption { path: path.to_owned(), source })?;
    Ok(Zeroizing::new(format!("{prefix}{SEALED} {name} {}\n{pem}", public_key(key))))
}

/// Durably creates a new file with mode 0600.
///
/// The folder is synced too, because a key whose public half has been handed out must survive a power cut.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the file already exists, or if a write or sync fails.
pub fn write_new(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> Result<(), KeyFileError> {
    let file = disk.open(path, Open::CreateNew).map_err(io_error("create", path))?;
    file.write_all_at(bytes, 0).map_err(io_error("write", path))?;
    file.sync_data().map_err(io_error("sync", path))?;
    let folder = match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    };
    disk.sync_dir(folder).map_err(io_error("sync", folder))
}

/// Reads a text file that may contain a secret.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the file is unreadable, too large or not text.
pub fn read_text(disk: &dyn Disk, path: &Path) -> Result<Zeroizing<String>, KeyFileError> {
    // The bytes may be a key, so they are zeroed on drop and never appear in an error.
    let bytes = Zeroizing::new(disk.read(path, KEY_FILE_BYTES_MAX).map_err(io_error("read", path))?);
    crate::decode_text(&bytes)
        .ok_or_else(|| io_error("read", path)(io::Error::new(io::ErrorKind::InvalidData, "the file is not text")))
}
