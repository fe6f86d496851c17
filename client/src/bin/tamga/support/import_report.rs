//! Reports the errors in an imported table, and the rows and columns that were skipped.

use super::error::{Failure, invalid_file};
use super::output::Output;
use serde::Serialize;
use std::path::Path;
use tamga_client::election::import::{ImportError, RowFault, RowFaults};
use tamga_client::verify::FailureKind;
use tamga_tables::read::{Omissions, UnreadColumn};
use tamga_words::{Language, say};

/// The maximum number of rows listed in a message. JSON output has all of them.
const ROWS_LISTED_MAX: usize = 100;
/// The maximum number of invalid rows printed as text. JSON output has all of them.
const ROW_ERRORS_SHOWN_MAX: usize = 100;

/// The rows and columns that an import skipped. Rows of totals are excluded, because each command reports them in a
/// JSON field of its own.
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
    /// Replaces the list of columns that the import did not use.
    pub(crate) fn with_unused_columns(self, unused_columns: Vec<String>) -> Self {
        Self { unused_columns, ..self }
    }

    /// Returns one line of text for each kind of skipped row or column.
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

/// Formats a list of row numbers for use in a sentence.
fn list_rows(rows: &[u64]) -> String {
    let listed = rows.iter().take(ROWS_LISTED_MAX).map(u64::to_string);
    listed.chain((rows.len() > ROWS_LISTED_MAX).then(|| "…".to_owned())).collect::<Vec<_>>().join(", ")
}

#[derive(Serialize)]
struct TableErrors<'a> {
    table: String,
    #[serde(flatten)]
    faults: &'a RowFaults,
}

/// Reports a failed import, either as a list of invalid rows or as one error about the whole table. Nothing has been
/// written at this point.
pub(crate) fn report_import_error(command: &str, table: &Path, error: ImportError, output: &Output) -> Failure {
    let faults = match error {
        ImportError::Rows(faults) => faults,
        other => return invalid_file(table, other),
    };
    let language = output.language();
    let table = table.display();
    let content = TableErrors { table: table.to_string(), faults: &faults };
    output.print(command, "faults", &content, || {
        let row = language.say("row");
        let line =
            |(line, fault): &(u64, RowFault)| format!("{table}, {row} {line}: {}", language.translate_error(&fault));
        let mut lines: Vec<String> = faults.list.iter().take(ROW_ERRORS_SHOWN_MAX).map(line).collect();
        if faults.list.len() > ROW_ERRORS_SHOWN_MAX {
            lines.push(format!("{} {}", language.say("and more:"), faults.list.len() - ROW_ERRORS_SHOWN_MAX));
        }
        let lines = lines.join("\n");
        format!("{lines}\n{}", language.say("Nothing was written."))
    });
    Failure::Reported(FailureKind::Refuted)
}

/// Returns a message that lists the rows skipped as totals, or an empty string if there are none.
pub(crate) fn format_skipped_totals(lines: &[u64], language: Language) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let rows = list_rows(lines);
    say!(language, "left out as totals: rows {rows}\n", rows)
}
