//! Documents: the files that records name by digest, such as scans of protocols, acts and complaints (FORMAT.md §21).
//!
//! A record names one file, the document's *root*. That is a single page, a list of pages, or an encrypted document.
//! Files never enter the ledger, and no verdict depends on them.
//!
//! | file | contents |
//! |---|---|
//! | `media` | recognises a file's type, and removes location and camera data |
//! | `pages` | page lists, and a whole [`Document`] in memory |
//! | `secrecy` | decides whether a page may be sent and served |
//! | `register` | the documents that accepted records name, and takedowns |
//! | `attachments` | the files that follow a court bundle |
//! | `access` | the header of an encrypted file, and the signatures that nodes and parties exchange |

mod access;
mod attachments;
mod media;
mod pages;
mod register;
mod secrecy;
#[cfg(test)]
mod tests;

pub use access::{AccessToken, EncryptedFile, PARTIES_MAX, stored_message};
pub(crate) use attachments::split_bundle;
pub use attachments::{ATTACHMENTS_MAX, attach_files, read_attachments};
pub use media::{MediaType, check_clean, remove_metadata};
pub use pages::{Document, NewPage, PACKED_BYTES_MAX, Page, PageRole, read_pages};
pub(crate) use register::DocumentRegister;
pub use register::{
    DocumentFilter, FileStatus, ListedDocument, NamedDocument, named_digest, read_takedown, takedown_statement,
};
pub use secrecy::{Secrecy, UnitSecrecy, Withheld};

use crate::ids::Digest;

/// The maximum size of one file.
pub const FILE_BYTES_MAX: usize = 8 << 20;
/// The maximum number of pages in a document.
pub const PAGES_MAX: usize = 16;
/// The maximum size of all the pages of a document together.
pub const DOCUMENT_BYTES_MAX: usize = 24 << 20;

/// Returns the digest by which records and page lists name a file: plain BLAKE3, as `b3sum` prints it.
#[must_use]
pub fn digest_file(bytes: &[u8]) -> Digest {
    Digest(*blake3::hash(bytes).as_bytes())
}

/// The reason why bytes cannot be used as a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("document_file")]
pub enum DocumentError {
    /// The file is of a type that nodes do not keep.
    #[error("the file is not a JPEG or PNG image, a PDF file or plain text")]
    Type,
    /// The file starts like a known type, but is not valid.
    #[error("the file is damaged or incomplete")]
    Damaged,
    /// A file, or all pages together, exceed the size limit.
    #[error("the document is larger than {kib_max} KiB; scan it at a lower resolution")]
    TooLarge {
        /// The limit that was exceeded, in KiB.
        kib_max: usize,
    },
    /// The image would exhaust a phone's memory when it is displayed.
    #[error("the image has more than 64 megapixels; scan it at a lower resolution")]
    TooManyPixels,
    /// There are no pages, or too many.
    #[error("a document has 1 to {PAGES_MAX} pages")]
    PageCount,
    /// Two pages are the same file.
    #[error("the same page was added twice")]
    RepeatedPage,
    /// The file was hashed without removing its metadata first.
    #[error("the file still contains location or camera data")]
    Metadata,
    /// There are no recipients or too many, or one of their keys is invalid.
    #[error("a document is encrypted to between 1 and {PARTIES_MAX} valid keys")]
    Parties,
    /// The key is not among the recipients.
    #[error("the document is not encrypted to this key")]
    NotAParty,
}

/// Checks a length against a limit.
const fn check_size(bytes: usize, bytes_max: usize) -> Result<(), DocumentError> {
    if bytes > bytes_max { Err(DocumentError::TooLarge { kib_max: bytes_max / 1024 }) } else { Ok(()) }
}
