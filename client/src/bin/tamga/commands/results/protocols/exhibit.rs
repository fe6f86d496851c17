//! Reads the files with which `tamga protocols compare` turns the copies into exhibits for a court.

use super::args::ProtocolsCompareArgs;
use crate::support::error::Failure;
use crate::support::files::read_document_file;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_import::election::TypedProtocols;
use tamga_platform::disk::Disk;
use tamga_verify::court::ExhibitInputs;
use tamga_verify::verify::VerifiedSource;
use tamga_workflows::papers::{NamedFile, prepare_inputs};

fn name_file(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Reads the files that the report names. Returns `None` if no report is asked for.
pub(super) fn read_inputs(
    arguments: &ProtocolsCompareArgs,
    typed: &TypedProtocols,
    ledger: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Option<ExhibitInputs>, Failure> {
    if arguments.exhibit.html.is_none() {
        return Ok(None);
    }
    let read = |path: &PathBuf| Ok(NamedFile { name: name_file(path), bytes: read_document_file(disk, path)? });
    let pictures = arguments.exhibit.picture.iter().map(read).collect::<Result<_, Failure>>()?;
    prepare_inputs(typed, read(&arguments.table)?, list_options(arguments), pictures, ledger).map(Some)
}

/// Lists the options that decide how the table is read.
fn list_options(arguments: &ProtocolsCompareArgs) -> Vec<String> {
    let reading = &arguments.reading;
    let mut options = Vec::new();
    options.extend(arguments.form.iter().map(|form| format!("--form={form}")));
    options.extend(reading.input.sheet.iter().map(|sheet| format!("--sheet={sheet}")));
    options.extend(reading.input.encoding.iter().map(|encoding| format!("--encoding={encoding}")));
    options.extend(reading.column.iter().map(|choice| format!("--column={}={}", choice.role, choice.column)));
    options.extend(reading.ignored.ignore_column.iter().map(|column| format!("--ignore-column={column}")));
    options.extend(reading.skip_rows.iter().map(|row| format!("--skip-rows={row}")));
    options.extend(reading.columns_file.iter().map(|file| format!("--columns-file={}", name_file(file))));
    options
}
