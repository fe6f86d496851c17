//! Reads, checks and copies the files that records name. Only Tamga's own crates use this module; it is not part of
//! the API.
//!
//! | file | contents |
//! |---|---|
//! | `check` | the audit's list of missing and altered files |
//! | `copy` | the folder `documents/` of a download or a mirror |
//! | `find` | finds the records that name a given file |
//!
//! A file is never evidence against the ledger. A source may lack it or spoil it, but cannot pass off another.

mod check;
mod copy;
mod find;

pub use check::{DocumentReport, FileFinding, check_documents};
pub use copy::{CopiedDocuments, download_documents};
pub(crate) use copy::{DocumentFolder, PresentFiles};
pub use find::{FileMatch, FileSearch, NamingRecord, find_file, read_naming_records};

use crate::source::{FetchOutcome, Source, SourceError, is_page, map_concurrently};
use tamga_ledger::documents::{FILE_BYTES_MAX, digest_file};
use tamga_ledger::ids::Digest;

/// A size that every page list fits in.
const LIST_BYTES_MAX: usize = 2_048;

/// A source's answer to a request for one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FetchedFile {
    /// The file with that digest.
    Intact(Vec<u8>),
    /// Other bytes.
    Altered,
    /// Nothing, or a web page in place of the file.
    Missing,
    /// A refusal.
    Withheld,
}

/// Fetches a file and compares it with its digest.
///
/// # Errors
/// [`SourceError`] if the source cannot be read.
pub fn fetch_file(source: &dyn Source, digest: &Digest) -> Result<FetchedFile, SourceError> {
    Ok(match source.document(digest, FILE_BYTES_MAX) {
        Ok(FetchOutcome::Found(file)) if digest_file(&file) == *digest => FetchedFile::Intact(file),
        Ok(FetchOutcome::Found(file)) if is_page(&file) => FetchedFile::Missing,
        Ok(FetchOutcome::Found(_)) | Err(SourceError::TooLarge { .. }) => FetchedFile::Altered,
        Ok(FetchOutcome::Absent) => FetchedFile::Missing,
        Ok(FetchOutcome::Withheld(_)) => FetchedFile::Withheld,
        Err(error) => return Err(error),
    })
}
