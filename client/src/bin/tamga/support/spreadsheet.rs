//! Writes a command's output as a spreadsheet file too (`--out FILE`).

use super::error::{CliResult, Failure, library_error, usage_error};
use super::files::write_file;
use std::path::Path;
use std::sync::Arc;
use tamga_platform::disk::Disk;
use tamga_spreadsheets::{Form, Table, workbook};
use tamga_workflows::support::options::SpreadsheetOptions;

/// A requested output file. Its extension is validated up front, before a long audit.
pub(crate) struct SpreadsheetFile<'a> {
    path: &'a Path,
    form: Form,
}

impl<'a> SpreadsheetFile<'a> {
    pub(crate) fn from_args(arguments: &'a SpreadsheetOptions) -> Result<Option<Self>, Failure> {
        arguments.out.as_deref().map(Self::new).transpose()
    }

    pub(crate) fn new(path: &'a Path) -> Result<Self, Failure> {
        let form = path.extension().and_then(|extension| extension.to_str()).and_then(Form::of_ending);
        form.map(|form| Self { path, form })
            .ok_or_else(|| usage_error!("cli.table_extension", "a table must be an .xlsx or .csv file"))
    }

    /// Writes the file. A workbook gets all tables; a CSV file gets only the first.
    pub(crate) fn write(&self, tables: &[Table], disk: &Arc<dyn Disk>) -> CliResult {
        let bytes = match (self.form, tables) {
            (Form::Workbook, _) | (_, []) => workbook(tables),
            (form, [first, ..]) => first.write(form),
        };
        write_file(disk, self.path, &bytes.map_err(library_error)?)
    }
}
