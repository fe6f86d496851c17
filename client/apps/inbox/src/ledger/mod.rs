//! Files an inbox's confirmed copies on a ledger: an official one, or the coalition's own parallel count.
//!
//! ```text
//! confirmed copy ─► matching ─► the ledger's rules ─► journal (fsync) ─► nodes ─► audited state ─► photograph
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `connect` | registers the inbox's delegated key |
//! | `partners` | registers a partner's key |
//! | `view` | the joint coverage and the unknown records, for the staff's pages |
//! | `session` | the filer, with the audited state of the ledger |
//! | `matching` | matches the inbox's stations and candidates to the ledger's |
//! | `filing` | one pass that brings the ledger up to date with the inbox |
//! | `journal` | the records that the inbox has signed |
//! | `report` | what was filed and withheld, for the coordinator |
//! | `background` | files batches while the inbox is served |
//! | `founding` | turns the inbox's lists into the definition of a parallel count |
//! | `official` | imports official figures into a parallel count |
//!
//! | file in `ledger/` | contents |
//! |---|---|
//! | `connection.json` | the ledger that the inbox files on |
//! | `report.json`, `view.json` | the outcome of the last pass |
//! | `parts.json` | the definitions of the parallel counts that this inbox founded |
//! | `ELECTION/record.key` | the delegated key. It is not encrypted, so that the server restarts unattended |
//! | `ELECTION/journal.json` | the latest record for each unit |
//! | `ELECTION/last-round.records` | what the record key has signed, until it is published |
//!
//! Nothing here reads who sent a copy, or when. All functions block, and must not be called from async code.

mod background;
mod connect;
mod filing;
mod founding;
mod journal;
mod matching;
mod official;
mod partners;
mod report;
mod session;
mod view;

pub(crate) use background::has_filing_failed;
pub use background::keep_filing;
pub use connect::connect;
pub use filing::{compare_with_ledger, file_confirmed, file_with_progress};
pub use founding::{ParallelSettings, has_founded, parallel_files, remember_definition};
pub use official::ImportReport;
pub use partners::{PartnerRequest, admit, join};
pub use report::{FilingReport, Notices};
pub use session::{Connection, LedgerSession};
pub use view::{LedgerView, UnknownRecord};

use crate::{Inbox, InboxError};
use std::io;
use std::path::{Path, PathBuf};
use tamga_author::author::AuthorError;
use tamga_device::{DeviceError, FilerError};
use tamga_keys::KeyFileError;
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::verify::{FollowError, VerifyError};

/// The reason why an inbox cannot use its ledger.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("filing")]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum FilingError {
    #[error("the inbox is not connected to a ledger: run tamga inbox connect")]
    NotConnected,
    #[error("this is not the record key of any organisation on this ledger")]
    NotAnOrganisation,
    #[error("the ledger has no definition yet: the founding organisation must submit it first")]
    NotDefined,
    #[error("none of the inbox's stations fits this ledger: {reason}")]
    OtherElection { reason: matching::Mismatch },
    #[error("the inbox's key is revoked or not registered: run tamga inbox connect again")]
    KeyUnusable,
    #[error("only a parallel count with one founder takes partners without a node")]
    NoPartners,
    #[error("a partner's name has only Latin letters, digits and hyphens, and differs from the founder's")]
    PartnerName,
    #[error("this request is for another count, or its key was revoked; the partner must run tamga inbox join again")]
    PartnerRequest,
    #[error("the ledger fails its audit: {finding}")]
    Audit { finding: String },
    #[error("the ledger rejected a record: {verdict}")]
    Rejected { verdict: String },
    #[error("the nodes have not published the records yet; they are safe, so try again")]
    Unpublished,
    #[error("official figures can only be imported into a parallel count")]
    NotParallel,
    #[error("the date of the official figures is in the future")]
    FutureDate,
    #[error("the date of the official figures is before the election")]
    EarlyDate,
    #[error("the source must be one line of at most {bytes} bytes")]
    Source { bytes: usize },
    #[error("{path}: {error}")]
    File { path: String, error: io::Error },
    #[error(transparent)]
    Inbox(#[from] InboxError),
    #[error(transparent)]
    Verify(Box<VerifyError>),
    #[error(transparent)]
    Nodes(#[from] DeviceError),
    #[error(transparent)]
    Author(#[from] AuthorError),
    #[error(transparent)]
    Key(#[from] KeyFileError),
}

impl From<VerifyError> for FilingError {
    fn from(error: VerifyError) -> Self {
        Self::Verify(Box::new(error))
    }
}

impl From<FilerError> for FilingError {
    fn from(error: FilerError) -> Self {
        match error {
            FilerError::Follow(FollowError::Unsound(failed)) => Self::Audit { finding: failed.describe() },
            FilerError::Follow(FollowError::Verify(error)) => error.into(),
            FilerError::Device(error) => error.into(),
            FilerError::Author(error) => error.into(),
            FilerError::Journal(error) => error.into(),
            FilerError::Folder { path, error } => file_error(&path, error),
            FilerError::UnknownKey => Self::NotAnOrganisation,
            FilerError::Unpublished => Self::Unpublished,
        }
    }
}

impl From<StoredError> for FilingError {
    fn from(error: StoredError) -> Self {
        match error {
            StoredError::Unreadable { path, error } | StoredError::Unwritable { path, error } => {
                file_error(&path, error)
            }
            damage => Self::Inbox(damage.into()),
        }
    }
}

fn file_error(path: &Path, error: impl Into<io::Error>) -> FilingError {
    FilingError::File { path: path.display().to_string(), error: error.into() }
}

fn ledger_folder(inbox: &Inbox) -> PathBuf {
    inbox.folder().join("ledger")
}

/// Returns a file below `ledger/`.
fn ledger_file(inbox: &Inbox, name: impl AsRef<Path>) -> StoredFile<'_> {
    StoredFile::new(inbox.disk(), ledger_folder(inbox).join(name))
}
