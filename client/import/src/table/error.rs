//! The reasons why a table's columns cannot be recognised.

use crate::election::ImportError;
use std::path::PathBuf;
use tamga_message::{Message, ToMessage};
use tamga_platform::stored::StoredError;
use tamga_tables::read::TableError;

/// The reason a table was not read. Where the user has to decide something, the message names the option.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("workflow")]
pub enum ReadingError {
    #[error("write ROLE=COLUMN, where the role is one of: {roles}")]
    UnknownRole { roles: String },
    #[error("“{name}” is not the heading or number of exactly one column. The headings are {headings}")]
    UnknownColumn { name: String, headings: String },
    #[error("a column is missing: name it with --column {role}=COLUMN. The headings are {headings}")]
    MissingColumn { role: String, headings: String },
    #[error("the columns {headings} seem to hold the same thing: choose with --column {role}=COLUMN")]
    SeveralColumns { role: String, headings: String },
    #[error(
        "the table's sums do not show whether the columns {headings} hold votes. Name the candidates with --column \
         \"candidate={range}\", and leave other columns out with --ignore-column"
    )]
    UnconfirmedVotes { headings: String, range: String },
    #[error(
        "no column holds the invalid ballots: name it with --column invalid=COLUMN, or record none with --no-invalid"
    )]
    MissingInvalid,
    #[error("no column holds the votes for “{name}”: name it with --column \"candidate:{name}=COLUMN\"")]
    MissingCandidate { name: String },
    #[error(
        "in most rows, the votes do not add up to the column “{heading}”. Name the candidates with --column \
         candidate=FIRST..LAST, or leave that column out with --ignore-column"
    )]
    ContradictedVotes { heading: String },
    #[error(
        "the columns {headings} repeat for each candidate. Say which of them hold the name and the votes, with \
         --column name=COLUMN --column count=COLUMN"
    )]
    RepeatedGroups { headings: String },
    #[error(
        "each row may be one candidate's total. If so, add {choice} --column count=COLUMN, with the column of their \
         votes. Otherwise add --ignore-column \"{heading}\""
    )]
    RowForEachTotal { heading: String, choice: String },
    #[error(
        "the column “{heading}” may name several contests: {values}. Choose one with --column \
         \"only:CONTEST={heading}\". If all rows are one contest, use --ignore-column \"{heading}\""
    )]
    SeveralContests { heading: String, values: String },
    #[error(
        "the column “{heading}” may or may not be a candidate. If it is one, add {candidate}. If it holds invalid \
         ballots, add {invalid}. To leave it out, add {ignored}"
    )]
    UnclearPile { heading: String, candidate: String, invalid: String, ignored: String },
    #[error("expected a row's number, or a range such as 5-9")]
    NotRows,
    #[error("the saved columns in {path} are damaged ({why}): correct the file, or delete it")]
    DamagedMapping { path: PathBuf, why: String },
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(transparent)]
    Stored(#[from] StoredError),
    /// An error of another module, with its own code.
    #[error("{0}")]
    Other(Message),
}

impl ReadingError {
    pub(super) fn from_other(error: impl ToMessage) -> Self {
        Self::Other(error.to_message())
    }
}

impl From<ReadingError> for ImportError {
    fn from(error: ReadingError) -> Self {
        match error {
            ReadingError::Table(error) => Self::Table(error),
            other => Self::Table(TableError::Other(other.to_message())),
        }
    }
}
