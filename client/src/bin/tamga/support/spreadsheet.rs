//! Writes a command's output as a spreadsheet file too (`--out FILE`).

use crate::args::SheetOut;
use crate::failure::{Done, Failure, failed, said};
use crate::governance::write;
use std::path::Path;
use std::sync::Arc;
use tamga_platform::disk::Disk;
use tamga_tables::write::{Form, Table, workbook};

/// A requested output file. Its extension is validated up front, before a long audit.
pub(crate) struct SheetFile<'a> {
    path: &'a Path,
    form: Form,
}

impl<'a> SheetFile<'a> {
    pub(crate) fn asked(arguments: &'a SheetOut) -> Result<Option<Self>, Failure> {
        let Some(path) = arguments.out.as_deref() else { return Ok(None) };
        let form = path.extension().and_then(|ending| ending.to_str()).and_then(Form::of_ending);
        form.map(|form| Some(Self { path, form })).ok_or_else(|| said!("a table is a file .xlsx or .csv"))
    }

    /// Writes the file. A workbook gets all tables; a CSV file gets only the first.
    pub(crate) fn write(&self, tables: &[Table], disk: &Arc<dyn Disk>) -> Done {
        let bytes = match (self.form, tables) {
            (Form::Workbook, _) | (_, []) => workbook(tables),
            (form, [first, ..]) => first.write(form),
        };
        write(disk, self.path, &bytes.map_err(failed)?)
    }
}
