//! Describes what an import left out or filled in, for the command line and the console.

use serde::Serialize;
use tamga_tables::read::{Omissions, UnreadColumn};
use tamga_words::{Language, say};

/// The maximum number of rows, or ranges of rows, listed in a message. JSON output has all of them.
const ROWS_LISTED_MAX: usize = 100;

/// The rows and columns that an import skipped. Rows of totals are excluded, because each command reports them in a
/// JSON field of its own.
#[derive(Debug, Clone, Default, Serialize)]
pub struct OmittedView {
    titles: Vec<u64>,
    subheadings: Vec<u64>,
    repeated_headings: Vec<u64>,
    unused_columns: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    filled_down: Vec<u64>,
    #[serde(skip)]
    filled_column: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    filled_places: Vec<(String, Vec<u64>)>,
}

impl From<Omissions> for OmittedView {
    fn from(omitted: Omissions) -> Self {
        Self {
            unused_columns: omitted.columns.iter().map(UnreadColumn::label).collect(),
            titles: omitted.titles,
            subheadings: omitted.subheadings,
            repeated_headings: omitted.repeated_headings,
            filled_down: omitted.filled_down,
            filled_column: omitted.filled_column,
            filled_places: omitted.filled_places,
        }
    }
}

impl OmittedView {
    /// Replaces the list of columns that the import did not use.
    #[must_use]
    pub fn with_unused_columns(self, unused_columns: Vec<String>) -> Self {
        Self { unused_columns, ..self }
    }

    /// Returns one line of text for each kind of skipped row or column.
    #[must_use]
    pub fn text(&self, language: Language) -> String {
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
        let places = self.filled_places.iter().map(|(column, rows)| (column, rows));
        for (column, rows) in
            places.chain([(&self.filled_column, &self.filled_down)]).filter(|(_, rows)| !rows.is_empty())
        {
            lines.push(say!(
                language,
                "rows {rows} have nothing in the column “{column}”, so the value above was used, as for merged cells. \
                 If a cell was left empty by mistake, fill it in and import the table again",
                rows = list_ranges(rows),
                column
            ));
        }
        lines.into_iter().map(|line| line + "\n").collect()
    }
}

/// Formats a list of row numbers for use in a sentence.
#[must_use]
pub fn list_rows(rows: &[u64]) -> String {
    abbreviate(rows.iter().map(u64::to_string))
}

/// Formats ascending row numbers as ranges, such as `3-9, 11-14`.
pub(super) fn list_ranges(rows: &[u64]) -> String {
    abbreviate(rows.chunk_by(|one, next| one + 1 == *next).map(|group| match group {
        [first, .., last] => format!("{first}-{last}"),
        alone => list_rows(alone),
    }))
}

fn abbreviate(mut items: impl Iterator<Item = String>) -> String {
    let mut listed: Vec<String> = items.by_ref().take(ROWS_LISTED_MAX).collect();
    listed.extend(items.next().map(|_| "…".to_owned()));
    listed.join(", ")
}

/// Returns a message that lists the rows skipped as totals, or an empty string if there are none.
#[must_use]
pub fn format_skipped_totals(lines: &[u64], language: Language) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let rows = list_rows(lines);
    say!(language, "left out as totals: rows {rows}\n", rows)
}
