//! The account of a table's columns and skipped rows that commands and pages show.

use super::{Notice, Role};
use crate::election::{OmittedView, format_skipped_totals, list_rows};
use serde::Serialize;
use tamga_words::{Language, say};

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

    /// Returns the columns as lines of plain text.
    #[must_use]
    pub fn format_columns(&self, language: Language) -> String {
        let mut lines = vec![language.say("The columns were read as follows:").to_owned()];
        lines.extend(
            self.describe_columns(language).into_iter().map(|(role, headings)| format!("  {role:<16} {headings}")),
        );
        lines.join("\n")
    }

    #[must_use]
    pub fn describe_skipped(&self, language: Language) -> Option<String> {
        (!self.skipped.is_empty())
            .then(|| say!(language, "left out as notes, or on request: rows {rows}", rows = list_rows(&self.skipped)))
    }

    /// Returns one line for each kind of skipped row, and for each notice.
    #[must_use]
    pub fn describe_notices(&self, language: Language) -> Vec<String> {
        let omitted = format_skipped_totals(&self.totals, language) + &self.omitted.text(language);
        let mut lines: Vec<String> = omitted.lines().map(str::to_owned).collect();
        lines.extend(self.describe_skipped(language));
        for notice in &self.notices {
            lines.push(say!(language, "Note: {notice}", notice = language.translate_error(notice)));
        }
        lines
    }
}
