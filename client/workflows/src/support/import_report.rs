//! Reports the errors in an imported table.

use super::error::{Failure, invalid_file};
use super::session::Session;
use serde::Serialize;
use std::path::Path;
use tamga_import::election::{ImportError, RowFault, RowFaults};
use tamga_verify::verify::FailureKind;

/// The maximum number of invalid rows printed as text. JSON output has all of them.
const ROW_ERRORS_SHOWN_MAX: usize = 100;

#[derive(Serialize)]
struct TableErrors<'a> {
    table: String,
    #[serde(flatten)]
    faults: &'a RowFaults,
}

/// Reports a failed import, either as a list of invalid rows or as one error about the whole table. Nothing has been
/// written at this point.
pub fn report_import_error(command: &str, table: &Path, error: ImportError, session: &Session) -> Failure {
    let faults = match error {
        ImportError::Rows(faults) => faults,
        other => return invalid_file(table, other),
    };
    let language = session.language();
    let table = table.display();
    let content = TableErrors { table: table.to_string(), faults: &faults };
    session.print(command, "faults", &content, || {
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
