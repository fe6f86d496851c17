//! Why a key file cannot be used.

use std::io;
use std::path::{Path, PathBuf};

use crate::passphrase::PassphraseError;
use crate::pbes2::EncryptError;
use crate::purpose::Purpose;

/// Why a key file cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("key_file")]
pub enum KeyFileError {
    /// A file operation failed.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The operation that failed.
        action: &'static str,
        /// The affected path.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The key file's permissions would let other users on this machine read the secret key.
    #[error(
        "{path} has mode {mode:04o}: other users of this machine can read it; run chmod 600 on it, and replace the key \
         if anyone may have read it"
    )]
    Mode {
        /// The key file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The file is not a key file.
    #[error("{path} is not a key file: expected a first line \"tamga-key/v2 {} <public key>\" and the key", .purpose.name())]
    Content {
        /// The file's path.
        path: PathBuf,
        /// The purpose of the key that the file should hold.
        purpose: Purpose,
    },
    /// The key was made in a practice election, and this program is not part of one.
    #[error("{path} is a key of a practice election, and can only be used there. Create a new key")]
    PracticeKey {
        /// The file's path.
        path: PathBuf,
    },
    /// This program is part of a practice election, and the key was made outside it.
    #[error("{path} is not a practice key, and a practice election uses no other keys")]
    NotPracticeKey {
        /// The file's path.
        path: PathBuf,
    },
    /// The file does not contain a holder's share key.
    #[error("{path} is not a holder's share key")]
    NotAShareKey {
        /// The file's path.
        path: PathBuf,
    },
    /// The key was created for a different purpose.
    #[error("{path} holds a {found} key, but a {} key is needed; each key has only one purpose", .expected.name())]
    OtherPurpose {
        /// The key file.
        path: PathBuf,
        /// The key purpose that the caller expected.
        expected: Purpose,
        /// The purpose stated in the file.
        found: String,
    },
    /// No passphrase could be obtained.
    #[error("{path}: {source}")]
    Passphrase {
        /// The key file.
        path: PathBuf,
        /// The reason no passphrase is available.
        source: PassphraseError,
    },
    /// The key could not be decrypted, for example because the passphrase is wrong.
    #[error("{path}: {source}")]
    Encryption {
        /// The key file.
        path: PathBuf,
        /// The underlying decryption error.
        source: EncryptError,
    },
    /// The secret key does not match the public key stated in the file.
    #[error(
        "{path}: the secret key does not match the public key in the first line; the file was altered: restore it from \
         a backup"
    )]
    OtherKey {
        /// The key file.
        path: PathBuf,
    },
    /// The hardware device that holds the key failed.
    #[error("{path}: {what}")]
    Device {
        /// The key file that refers to the device.
        path: PathBuf,
        /// A description of the failure.
        what: String,
    },
    /// The hardware device rejects the PIN, or could lock itself if it were tried.
    #[error("{path}: check the PIN before you try again, because a few wrong ones lock the device: {what}")]
    Pin {
        /// The key file that refers to the device.
        path: PathBuf,
        /// The device's answer.
        what: String,
    },
}

impl KeyFileError {
    /// Returns whether the PIN or passphrase was rejected. A supervisor must not restart the program then: the same
    /// secret would fail again, and could lock a device.
    #[must_use]
    pub const fn is_rejected_secret(&self) -> bool {
        matches!(self, Self::Pin { .. } | Self::Encryption { source: EncryptError::Passphrase, .. })
    }
}

/// Returns a closure for `map_err` that adds the action and path to an I/O error.
pub(crate) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> KeyFileError {
    let path = path.to_owned();
    move |source| KeyFileError::Io { action, path, source }
}
