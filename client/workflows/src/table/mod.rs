//! Reads a table of stations or results, and works out what each column holds.
//!
//! A column gets its [`Role`] from the first of: the user's choice, a saved [`Mapping`], the election's candidates, and
//! the words of its heading. Only the table's own sums can make any other column a candidate.
//!
//! | module | purpose |
//! |---|---|
//! | `role`, `mapping` | the roles, and the file that keeps them for the next import |
//! | `grid` | the rows in memory |
//! | `headings` | recognises columns by their headings |
//! | `votes` | tests columns of votes against the table's sums |
//! | `totals` | finds rows of totals, and checks them |

mod grid;
mod headings;
mod mapping;
mod role;
mod totals;
mod votes;

pub(crate) use grid::{Grid, GridRow, PLACE_KEYS, find_column};
pub(crate) use headings::{find_ballot_number, is_against_all, is_named_by, is_yes};
pub use mapping::{MAPPING_FILE, Mapping};
pub use role::{ColumnChoice, Role};

use crate::Notice;
use serde::Serialize;
use tamga_author::election::import::{OmittedView, format_skipped_totals, list_rows};
use tamga_words::{Language, say};

/// The largest file that is read as a table.
pub const TABLE_BYTES_MAX: u64 = 64 << 20;

/// A table, and what the user has said about it.
#[derive(Debug, Clone, Default)]
pub struct TableInput {
    pub bytes: Vec<u8>,
    pub sheet: Option<String>,
    pub columns: Vec<ColumnChoice>,
    pub skipped_rows: Vec<u64>,
    pub mapping: Mapping,
}

/// A column, and the role that it was given.
#[derive(Debug, Serialize)]
pub struct ColumnReading {
    pub heading: String,
    pub role: Role,
}

/// An account of a table's columns and skipped rows, for the user to check.
#[derive(Debug, Serialize)]
pub struct TableReading {
    pub columns: Vec<ColumnReading>,
    /// The rows of totals.
    pub totals: Vec<u64>,
    /// The rows that hold only a note, or that the user has left out.
    pub skipped: Vec<u64>,
    #[serde(flatten)]
    pub omitted: OmittedView,
    pub notices: Vec<Notice>,
}

impl TableReading {
    /// Returns the name of each role, with the headings of the columns that have it.
    #[must_use]
    pub fn describe_columns(&self, language: Language) -> Vec<(String, String)> {
        let mut groups: Vec<(String, String)> = Vec::new();
        for ColumnReading { heading, role } in &self.columns {
            let name = role.describe(language);
            let heading = match role {
                Role::Candidate(candidate) if candidate != heading => format!("{heading} ({candidate})"),
                _ => heading.clone(),
            };
            match groups.iter_mut().find(|(other, _)| *other == name) {
                Some((_, headings)) => headings.extend([", ", &heading]),
                None => groups.push((name, heading)),
            }
        }
        groups
    }

    /// Returns one line for each kind of skipped row, and for each notice.
    #[must_use]
    pub fn describe_notices(&self, language: Language) -> Vec<String> {
        let omitted = format_skipped_totals(&self.totals, language) + &self.omitted.text(language);
        let mut lines: Vec<String> = omitted.lines().map(str::to_owned).collect();
        if !self.skipped.is_empty() {
            lines.push(say!(
                language,
                "left out as notes, or on request: rows {rows}",
                rows = list_rows(&self.skipped)
            ));
        }
        for notice in &self.notices {
            lines.push(say!(language, "Note: {notice}", notice = language.translate_error(notice)));
        }
        lines
    }
}
