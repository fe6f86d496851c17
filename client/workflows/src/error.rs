//! The reasons why a step stops.

use crate::RowProblem;
use crate::table::ReadingError;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use tamga_author::author::AuthorError;
use tamga_device::{DeviceError, FilerError};
use tamga_message::{Message, ToMessage};
use tamga_platform::stored::StoredError;
use tamga_tables::read::TableError;
use tamga_verify::verify::{FollowError, VerifyError};

/// The reason a step stopped. Where the user has to decide something, the message names the option.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow")]
pub enum WorkflowError {
    #[error(
        "the columns {headings} have figures, but match no candidate or line of the form. Give the election's \
         columns.toml with --mapping, a ballot number with --column number:N=COLUMN, or use --ignore-column"
    )]
    UnmatchedColumns { headings: String },
    #[error("no column holds line {code} of the form ({title}): name it with --column line:{code}=COLUMN")]
    MissingLine { code: String, title: String },
    #[error(
        "no column holds the electorate: name it with --column electorate=COLUMN, or give the most ballots that a \
         station can have with --ceiling"
    )]
    MissingElectorate,
    #[error(
        "{first}. Rows with errors: {count}. Correct them, or leave out those that are no stations with --skip-rows"
    )]
    Rows { first: Box<RowProblem>, count: usize },
    #[error("in the table of candidates: {0}")]
    Candidates(Message),
    #[error("{constituency} has no candidates: give a table with --candidates, or use --column candidate=FIRST..LAST")]
    NoCandidates { constituency: String },
    #[error("{constituency} has two candidates or columns for “{name}”: correct one, or use --ignore-column")]
    RepeatedCandidate { constituency: String, name: String },
    #[error(
        "the table of stations has no constituency “{name}”. If it has their column, use --column constituency=COLUMN"
    )]
    UnknownConstituency { name: String },
    #[error("the seats of {constituency} are missing or differ between rows: give --seats N, or --seats NAME=N,NAME=N")]
    Seats { constituency: String },
    #[error("the seats reserved for women in {constituency} differ between rows")]
    ReservedSeats { constituency: String },
    #[error("the table of candidates reserves seats for women: use --rule reserved-seats")]
    UnusedReservedSeats,
    #[error("this rule needs the sex of every candidate: give a table that has it with --candidates")]
    MissingSex,
    #[error("say which option adopts the proposal, with --parameter proposal=COLUMN or --parameter proposal=leading")]
    MissingProposal,
    #[error(
        "each station has several rows. If each row is one candidate's, use --column name=COLUMN --column count=COLUMN"
    )]
    RowForEachCandidate,
    #[error(
        "the column “{heading}” may divide the election. If each of its places elects its own winners, add {divided}. \
         If all rows are one contest, add {merged}"
    )]
    UnclearContests { heading: String, divided: String, merged: String },
    #[error(
        "row {row} has {ballots} ballots, but an electorate of {electorate}. While such stations are missing, a loser \
         could seem certain to win. Correct the electorate, or add --ceiling {ceiling}"
    )]
    SmallElectorate { row: u64, ballots: u64, electorate: u64, ceiling: u64 },
    #[error("a regional threshold needs the region of every station, so there can be no --spare-stations")]
    SparesWithoutRegion,
    #[error("--law takes the code of one of these built-in elections: {codes}")]
    UnknownLaw { codes: String },
    #[error("this law needs --rule {rule}, without --parameter or --same-sex-max")]
    OtherRule { rule: String },
    #[error("this election's stations file their own protocols. To enter paper protocols, use tamga protocols enter")]
    NotProtocolsOnly,
    #[error("the ledger does not have the whole definition yet: run tamga election submit")]
    NotDefined,
    #[error("this is a real election: found it with tamga ceremony")]
    NotRehearsal,
    #[error("the election's files have changed since this rehearsal was founded. To start again, delete {folder}")]
    DefinitionChanged { folder: PathBuf },
    #[error("another program is using {folder}. Wait for it, or stop it")]
    Busy { folder: PathBuf },
    #[error("this key is not registered in the election: use the commission's record key or daily key")]
    UnknownKey,
    #[error("the ledger has failed its audit, so nothing more was filed: {finding}")]
    Audit { finding: String },
    #[error("the records were sent, but are not published yet. Repeat this step: nothing is filed twice")]
    Unpublished,
    #[error("{path} is damaged. Wait until the nodes have published the last import, and then delete the file")]
    DamagedJournal { path: PathBuf },
    #[error("{path}: {error}")]
    File { path: PathBuf, error: Message },
    /// An error of another library, with its own code.
    #[error("{0}")]
    Other(Message),
}

impl WorkflowError {
    pub(crate) fn from_file(path: &Path, error: impl ToMessage) -> Self {
        Self::File { path: path.to_owned(), error: error.to_message() }
    }

    pub(crate) fn from_other(error: impl ToMessage) -> Self {
        Self::Other(error.to_message())
    }

    /// Returns the message, under the code of the library in which the error arose.
    #[must_use]
    pub fn into_message(self) -> Message {
        match self {
            Self::Other(message) => message,
            own => own.to_message(),
        }
    }
}

impl From<ReadingError> for WorkflowError {
    fn from(error: ReadingError) -> Self {
        match error {
            ReadingError::Other(message) => Self::Other(message),
            own => Self::from_other(own),
        }
    }
}

impl From<FilerError> for WorkflowError {
    fn from(error: FilerError) -> Self {
        match error {
            FilerError::Follow(FollowError::Unsound(failed)) => Self::Audit { finding: failed.describe() },
            FilerError::Follow(FollowError::Verify(error)) => error.into(),
            FilerError::Device(error) => error.into(),
            FilerError::Author(error) => error.into(),
            FilerError::Journal(StoredError::Damaged { path }) => Self::DamagedJournal { path },
            FilerError::Journal(error) => error.into(),
            FilerError::Folder { path, error } if error.kind() == ErrorKind::WouldBlock => Self::Busy { folder: path },
            FilerError::Folder { path, error } => Self::from_file(&path, error),
            FilerError::UnknownKey => Self::UnknownKey,
            FilerError::Unpublished => Self::Unpublished,
        }
    }
}

macro_rules! convert_from {
    ($($source:ty),*) => {$(
        impl From<$source> for WorkflowError {
            fn from(error: $source) -> Self {
                Self::from_other(error)
            }
        }
    )*};
}

convert_from!(AuthorError, DeviceError, StoredError, TableError, VerifyError);
