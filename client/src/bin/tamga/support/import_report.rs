//! Reports the rows and columns of a table that were not imported.

use serde::Serialize;
use tamga_client::evidence::Language;
use tamga_tables::read::{Omissions, UnreadColumn};
use tamga_words::say;

/// The maximum number of rows listed in a message. JSON output has all of them.
const ROWS_LISTED_MAX: usize = 100;

/// The rows and columns that an import skipped, apart from totals, which each command reports under its own key.
#[derive(Default, Serialize)]
pub(crate) struct OmittedView {
    titles: Vec<u64>,
    subheadings: Vec<u64>,
    repeated_headings: Vec<u64>,
    unused_columns: Vec<String>,
}

impl From<Omissions> for OmittedView {
    fn from(omitted: Omissions) -> Self {
        Self {
            unused_columns: omitted.columns.iter().map(UnreadColumn::label).collect(),
            titles: omitted.titles,
            subheadings: omitted.subheadings,
            repeated_headings: omitted.repeated_headings,
        }
    }
}

impl OmittedView {
    /// Replaces the list of unread columns.
    pub(crate) fn with_unused_columns(self, unused_columns: Vec<String>) -> Self {
        Self { unused_columns, ..self }
    }

    /// Returns one line for each kind of omission.
    pub(crate) fn text(&self, language: Language) -> String {
        let mut lines = Vec::new();
        if !self.titles.is_empty() {
            lines.push(say!(language, "left out as titles: rows {rows}", rows = list_rows(&self.titles)));
        }
        if !self.subheadings.is_empty() {
            lines.push(say!(language, "left out as subheadings: rows {rows}", rows = list_rows(&self.subheadings)));
        }
        if !self.repeated_headings.is_empty() {
            let rows = list_rows(&self.repeated_headings);
            lines.push(say!(language, "left out as repeated headings: rows {rows}", rows));
        }
        if !self.unused_columns.is_empty() {
            let columns = self.unused_columns.join(", ");
            lines.push(say!(language, "columns that were not read: {columns}", columns));
        }
        lines.into_iter().map(|line| line + "\n").collect()
    }
}

/// Lists row numbers for a sentence.
pub(crate) fn list_rows(rows: &[u64]) -> String {
    let listed = rows.iter().take(ROWS_LISTED_MAX).map(u64::to_string);
    listed.chain((rows.len() > ROWS_LISTED_MAX).then(|| "…".to_owned())).collect::<Vec<_>>().join(", ")
}
