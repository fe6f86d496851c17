//! The reasons why a [`Filer`](super::Filer) stops.

use crate::DeviceError;
use std::io;
use std::path::PathBuf;
use tamga_author::author::AuthorError;
use tamga_platform::stored::StoredError;
use tamga_verify::verify::{FollowError, VerifyError};

/// The reason why a [`Filer`](super::Filer) has stopped. Opening it again finishes what it was sending.
#[derive(Debug, thiserror::Error)]
pub enum FilerError {
    /// The ledger cannot be read, or fails its audit.
    #[error(transparent)]
    Follow(#[from] FollowError),
    /// The nodes gave no trustworthy answer.
    #[error(transparent)]
    Device(#[from] DeviceError),
    /// A draft cannot be signed with the key.
    #[error(transparent)]
    Author(#[from] AuthorError),
    /// The saved round cannot be read or written, or is damaged.
    #[error(transparent)]
    Journal(#[from] StoredError),
    /// The folder cannot be used. The error's kind is [`io::ErrorKind::WouldBlock`] if another filer has it.
    #[error("{}: {error}", path.display())]
    Folder {
        /// The filer's folder.
        path: PathBuf,
        /// The operating system's error.
        error: io::Error,
    },
    /// The ledger does not know the signing key.
    #[error("this key is not registered in the election")]
    UnknownKey,
    /// The records have their verdicts, but no source shows them yet.
    #[error("the records were sent, but are not published yet")]
    Unpublished,
}

impl From<VerifyError> for FilerError {
    fn from(error: VerifyError) -> Self {
        Self::Follow(error.into())
    }
}
