//! The findings and the summary from checking a table of protocols.

use super::malformed::MalformedReason;
use super::notice::Notice;
use serde::Serialize;
use std::collections::BTreeMap;

/// A row's location, and the station that it belongs to according to the table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct RowLocation {
    /// The one-based line on which the row starts.
    pub line: u64,
    /// The station's region, as the table gives it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// The station's constituency, as the table gives it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub constituency: Option<String>,
    /// The higher-level commission that the station reports to, as the table gives it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commission: Option<String>,
    /// The polling station's number or name, as the table gives it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub precinct: Option<String>,
}

/// A control relation (an arithmetic check of the protocol form) that does not hold in a row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// The row's location.
    #[serde(flatten)]
    pub place: RowLocation,
    /// The relation's zero-based index in the form.
    #[serde(skip)]
    pub relation: usize,
    /// The value of the relation's left side, after moving every subtracted term to the other side.
    pub left: u128,
    /// The value of the relation's right side, after moving every subtracted term to the other side.
    pub right: u128,
}

/// The kind of error that makes a row malformed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultKind {
    /// The row has a different number of cells than the header.
    Width,
    /// The row exceeds the limit on bytes or cells.
    TooLong,
    /// The row has bytes that are invalid in the table's encoding.
    Undecodable,
    /// A figure is missing.
    Empty,
    /// All figures are missing or zero.
    Blank,
    /// A figure is negative.
    Negative,
    /// A figure is not a whole decimal number.
    NotANumber,
    /// A figure exceeds 4,294,967,295.
    TooLarge,
    /// The row does not name a polling station.
    NoPrecinct,
    /// An earlier row names the same polling station.
    DuplicatePrecinct,
    /// The row is hidden or struck through in the workbook.
    Hidden,
}

impl FaultKind {
    /// Returns the fault's machine-readable code, such as `too-long`.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Width => "width",
            Self::TooLong => "too-long",
            Self::Undecodable => "undecodable",
            Self::Empty => "empty",
            Self::Blank => "blank",
            Self::Negative => "negative",
            Self::NotANumber => "not-a-number",
            Self::TooLarge => "too-large",
            Self::NoPrecinct => "no-precinct",
            Self::DuplicatePrecinct => "duplicate-precinct",
            Self::Hidden => "hidden",
        }
    }
}

/// An error in one row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RowFault {
    /// The row's location.
    #[serde(flatten)]
    pub place: RowLocation,
    /// The kind of error.
    pub kind: FaultKind,
    /// The column's number and heading, if the error is in one cell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<String>,
    /// The error's details.
    pub what: MalformedReason,
}

/// A problem found in one row of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TableFinding {
    /// One of the form's control relations does not hold.
    Broken(Broken),
    /// A row is malformed.
    Fault(RowFault),
}

/// The results of testing one control relation on every row of the table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RelationReport {
    /// The relation's code.
    pub code: String,
    /// The relation as the form states it.
    pub expression: String,
    /// Whether a protocol that violates this relation is excluded from the totals.
    pub hard: bool,
    /// The reason why the control relation could not be tested on this table, or `None` if it could be tested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tested: Option<String>,
    /// The number of rows that were checked against the control relation.
    pub tested: u64,
    /// The number of rows in which the relation does not hold.
    pub broken: u64,
}

/// The summary of a whole table. `rows` equals `malformed` + `accepted`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct CheckReport {
    /// The number of protocols in the table, including malformed ones.
    pub rows: u64,
    /// The number of rows that the column mapping says to skip.
    pub skipped: u64,
    /// The number of empty rows. Spreadsheets often leave some at the end.
    pub empty: u64,
    /// The number of rows that are totals of other rows. They are also listed in `notices`.
    pub sums: u64,
    /// The number of malformed rows. Any readable figures in these rows are still checked against the control
    /// relations.
    pub malformed: u64,
    /// The number of rows in which every figure could be read.
    pub accepted: u64,
    /// The number of well-formed rows that break a hard (mandatory) control relation.
    pub broken_hard: u64,
    /// The number of well-formed rows that break a soft (advisory) control relation but no hard one.
    pub broken_soft_only: u64,
    /// The results for each of the form's control relations, in order.
    pub relations: Vec<RelationReport>,
    /// The number of errors of each kind. A row can have several.
    pub faults: BTreeMap<&'static str, u64>,
    /// Warnings about figures that are possible but unlikely. They do not make the check fail.
    pub notices: Vec<Notice>,
    /// The table's columns that the column mapping does not mention.
    pub unused_columns: Vec<String>,
}

impl CheckReport {
    /// Returns whether all rows are well-formed and satisfy the control relations.
    #[must_use]
    pub const fn is_clean(&self) -> bool {
        self.malformed == 0 && self.broken_hard == 0 && self.broken_soft_only == 0
    }
}
