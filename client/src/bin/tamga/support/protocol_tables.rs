//! Reads tables of protocols, and the forms and mappings that describe them.

use super::error::{Failure, usage_error};
use super::files::read_text;
use super::import_report::report_import_error;
use super::session::Session;
use serde::Serialize;
use std::fmt::Write as _;
use std::path::Path;
use tamga_author::election::{FormFile, shipped_form, shipped_forms};
use tamga_import::election::{HiddenCounts, ImportError, OmittedView, TypedProtocols, read_confirmed_protocols};
use tamga_import::protocols::Mapping;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_platform::disk::Disk;
use tamga_tables::read::Omissions;
use tamga_verify::verify::FailureKind;
use tamga_words::{Language, say};
use tamga_workflows::support::table_options::TableOptions;

/// The maximum size of a form or mapping file.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// Returns the name and text of a form, given a built-in form's code or a file path.
pub(crate) fn read_form_text(disk: &dyn Disk, form: &str) -> Result<(String, String), Failure> {
    if let Some(shipped) = shipped_form(form) {
        return Ok((shipped.name.to_owned(), shipped.text.to_owned()));
    }
    let known = shipped_forms().iter().map(|form| form.code).collect::<Vec<_>>().join(", ");
    let text =
        read_text(disk, Path::new(form), FILE_BYTES_MAX).map_err(|failure| failure.with_builtin_names(&known))?;
    Ok((form.to_owned(), text))
}

pub(crate) fn read_form(disk: &dyn Disk, form: &str) -> Result<FormFile, Failure> {
    let (name, text) = read_form_text(disk, form)?;
    FormFile::parse(&name, &text)
        .map_err(|problems| usage_error!("cli.invalid_form", "the form cannot be used\n{problems}", problems))
}

pub(crate) fn read_mapping(disk: &dyn Disk, path: &Path, form: &FormFile) -> Result<Mapping, Failure> {
    Mapping::parse(&path.display().to_string(), &read_text(disk, path, FILE_BYTES_MAX)?, &form.form)
        .map_err(|problems| usage_error!("cli.invalid_mapping", "the mapping cannot be used\n{problems}", problems))
}

/// The rows and columns of a table that were not read.
#[derive(Serialize)]
pub(crate) struct SkippedRows {
    /// The row numbers of rows that contain no figures.
    blank: Vec<u64>,
    /// The row numbers of rows that total other rows.
    sums: Vec<u64>,
    #[serde(flatten)]
    omitted: OmittedView,
}

impl SkippedRows {
    fn new(typed: &TypedProtocols, omitted: Omissions) -> Self {
        let omitted = OmittedView::from(omitted).with_unused_columns(typed.unused.clone());
        Self { blank: typed.blank.clone(), sums: typed.totals.clone(), omitted }
    }

    /// Returns one line of text for each kind of skipped row or column.
    pub(crate) fn text(&self, language: Language) -> String {
        let mut text = String::new();
        let listed = |rows: &[u64]| rows.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        if !self.blank.is_empty() {
            let rows = listed(&self.blank);
            let _ = writeln!(text, "{}", say!(language, "rows with no figures: {rows}", rows));
        }
        if !self.sums.is_empty() {
            let rows = listed(&self.sums);
            let _ = writeln!(text, "{}", say!(language, "rows of totals, left out: {rows}", rows));
        }
        text + &self.omitted.text(language)
    }
}

/// Whose protocols a table has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TypedBy {
    /// A commission, which enters each unit once.
    Commission,
    /// Observers, who may have several copies for one unit.
    Observers,
}

/// Reads a table of protocols, with their votes for other constituencies.
pub(crate) fn read_protocol_table(
    (table, reading): (&Path, &TableOptions),
    typed_by: TypedBy,
    (known, form): (&Definition, &Form),
    session: &Session,
) -> Result<(TypedProtocols, HiddenCounts, SkippedRows), Failure> {
    let mut file = reading.read(table, None, &**session.disk())?;
    let are_copies = typed_by == TypedBy::Observers;
    let typed = file.import(session, |input| read_confirmed_protocols(input, known, form, are_copies));
    let ((typed, hidden), omitted) = typed.map_err(|error| report_unusable_table(table, error, session))?;
    require_figures(table, &typed)?;
    file.save(session)?;
    let left_out = SkippedRows::new(&typed, omitted);
    Ok((typed, hidden, left_out))
}

fn require_figures(table: &Path, typed: &TypedProtocols) -> Result<(), Failure> {
    if typed.protocols.is_empty() {
        let table = table.display();
        let columns = typed.unused.join(", ");
        return Err(usage_error!(
            "cli.table_without_figures",
            "{table}: no row has a figure; columns that were not read: {columns}",
            table,
            columns
        ));
    }
    Ok(())
}

/// Reports every error in a table. The outcome is "unchecked", because nothing was compared or drafted.
pub(crate) fn report_unusable_table(table: &Path, error: ImportError, session: &Session) -> Failure {
    match report_import_error("protocols", table, error, session) {
        Failure::Reported(_) => Failure::Reported(FailureKind::Unchecked),
        other => other,
    }
}
