//! `tamga protocols check` tests a table of protocols against a form's control relations. `draft` and `form` help to
//! prepare its inputs. None of them needs a ledger or a network.

mod text;

use super::args::{ProtocolsCheckArgs, ProtocolsDraftArgs};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, read_error, usage_error};
use crate::support::files::write_file;
use crate::support::outputs::check_replaceable;
use crate::support::protocol_tables::{read_form, read_form_text, read_mapping};
use crate::support::session::{Session, advance};
use serde::Serialize;
use std::collections::BTreeMap;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;
use std::sync::Arc;
use tamga_author::election::{FormFile, shipped_forms};
use tamga_author::streams::{FileReader, StagedFile};
use tamga_import::protocols::{
    Broken, CheckError, CheckReport, Notice, RelationReport, RowFault, TableFinding, check_corrected, draft_of,
};
use tamga_platform::disk::Disk;
use tamga_spreadsheets::{Cell, Column, Form, ROWS_MAX, Table};
use tamga_verify::report::no_formula;
use tamga_verify::verify::FailureKind;
use tamga_words::Language;
use text::format_check;

const NAME: &str = "protocols";
/// The buffer size for reading the table and writing the findings.
const BUFFER_BYTES: usize = 1 << 18;
/// The columns of the CSV file of findings.
const CSV_HEADER: [&str; 13] = [
    "line",
    "region",
    "constituency",
    "commission",
    "precinct",
    "finding",
    "code",
    "hard",
    "expression",
    "left",
    "right",
    "column",
    "what",
];

pub(super) fn print_form(form: Option<&str>, disk: &dyn Disk) -> CliResult {
    let text = match form {
        Some(form) => read_form_text(disk, form)?.1,
        None => shipped_forms().iter().map(|form| format!("{}\n", form.code)).collect(),
    };
    let _ = io::stdout().write_all(text.as_bytes());
    Ok(())
}

/// Runs `tamga protocols draft`, which prints a column mapping for the user to complete.
pub(super) fn draft_mapping(arguments: &ProtocolsDraftArgs, disk: &dyn Disk) -> CliResult {
    let form = read_form(disk, &arguments.form)?;
    let unread = |error: io::Error| read_error(&arguments.file, error);
    let table = FileReader::open(disk, &arguments.file).map_err(unread)?;
    let text =
        draft_of(&form.form, table, &arguments.input.format()).map_err(|error| invalid_file(&arguments.file, error))?;
    let _ = io::stdout().write_all(text.as_bytes());
    Ok(())
}

/// The output of `tamga protocols check`.
#[derive(Serialize)]
struct CheckOutput {
    file: String,
    form: String,
    form_version: u32,
    form_source: String,
    rows: u64,
    accepted: u64,
    malformed: u64,
    skipped: u64,
    /// The number of empty rows in the table.
    empty: u64,
    /// The number of rows that are totals of other rows.
    sums: u64,
    broken_hard: u64,
    broken_soft_only: u64,
    /// The number of malformed rows that also violate a control relation. These rows are included in `broken`, but not
    /// in `broken_hard` or `broken_soft_only`.
    malformed_and_broken: u64,
    /// The number of rows that violate each control relation, keyed by the relation's code. A relation that no row
    /// violates has a count of zero.
    broken: BTreeMap<String, u64>,
    relations: Vec<RelationOutput>,
    malformed_by_kind: BTreeMap<&'static str, u64>,
    malformed_rows: Vec<RowFault>,
    /// Warnings about figures that are possible but unlikely.
    notices: Vec<Notice>,
    unused_columns: Vec<String>,
    /// The number of findings that the `--list` limit excludes from the output. They are still included in the totals.
    not_listed: u64,
}

#[derive(Serialize)]
struct RelationOutput {
    #[serde(flatten)]
    report: RelationReport,
    places: Vec<Broken>,
}

/// Collects findings: the first few are kept for display, and all are written to the output file.
struct FindingCollector<'a> {
    form: &'a FormFile,
    list: usize,
    kept: usize,
    not_listed: u64,
    broken: Vec<Vec<Broken>>,
    faults: Vec<RowFault>,
    out: FindingsFile,
    /// The line number of the latest malformed row, kept so that the row is not counted twice if it also breaks a
    /// control relation.
    last_malformed: Option<u64>,
    malformed_and_broken: u64,
}

/// The output file that receives all findings.
enum FindingsFile {
    Nowhere,
    /// Machine-readable CSV, written as findings arrive.
    Plain(Box<csv::Writer<BufWriter<StagedFile>>>),
    /// A spreadsheet of the findings, in the user's language.
    Sheet(Table, Language),
}

impl FindingsFile {
    fn create(path: Option<&Path>, disk: &dyn Disk, language: Language) -> io::Result<Self> {
        let Some(path) = path else { return Ok(Self::Nowhere) };
        if path.extension().and_then(|extension| extension.to_str()).and_then(Form::of_ending) == Some(Form::Workbook) {
            let names = [
                language.say("Station"),
                language.say("Commission"),
                language.say("Constituency"),
                language.say("Region"),
            ];
            let others = [language.say("Description"), language.say("Column"), language.say("Row")].map(Column::from);
            let columns = names.map(|name| Column::from(name).name()).into_iter().chain(others);
            return Ok(Self::Sheet(Table::new(language.say("Findings"), language, columns), language));
        }
        let file = StagedFile::create(disk, path)?;
        let mut out = csv::Writer::from_writer(BufWriter::with_capacity(BUFFER_BYTES, file));
        out.write_record(CSV_HEADER)?;
        Ok(Self::Plain(Box::new(out)))
    }

    fn take(&mut self, form: &FormFile, finding: &TableFinding) -> io::Result<()> {
        match self {
            Self::Nowhere => {}
            Self::Plain(out) => {
                let cells = csv_row(form, finding);
                out.write_record(cells.iter().map(|cell| no_formula(cell).into_owned())).map_err(io::Error::other)?;
            }
            // One row over the sheet limit is enough for the final write to fail, so stop storing rows there.
            Self::Sheet(table, language) if table.rows().len() <= ROWS_MAX => {
                table.push(workbook_row(form, finding, *language))
            }
            Self::Sheet(..) => {}
        }
        Ok(())
    }

    fn finish(self, path: Option<&Path>, disk: &Arc<dyn Disk>) -> CliResult {
        let unwritten = |error: &dyn std::fmt::Display| {
            usage_error!("cli.findings_not_written", "findings cannot be written: {error}", error)
        };
        match (self, path) {
            (Self::Plain(out), _) => {
                let file = (*out).into_inner().map_err(|error| unwritten(&error.error()))?;
                let file = file.into_inner().map_err(|error| unwritten(&error.error()))?;
                file.finish(&**disk).map_err(|error| unwritten(&error))
            }
            (Self::Sheet(table, _), Some(path)) => {
                write_file(disk, path, &table.write(Form::Workbook).map_err(|error| unwritten(&error))?)
            }
            _ => Ok(()),
        }
    }
}

/// Formats a finding as a workbook row.
fn workbook_row(form: &FormFile, finding: &TableFinding, language: Language) -> [Cell; 7] {
    let (place, what, column) = match finding {
        TableFinding::Fault(fault) => (&fault.place, fault.what.in_words(language), fault.column.as_deref()),
        TableFinding::Broken(Broken { place, relation, left, right }) => {
            let relation = form.relations.get(*relation).map_or("", |named| &named.expression);
            (place, format!("{relation}: {left} {} {right}", language.say("versus")), None)
        }
    };
    let text = |text: &Option<String>| Cell::from(text.as_deref().unwrap_or_default());
    let names = [&place.precinct, &place.commission, &place.constituency, &place.region].map(text);
    let [precinct, commission, constituency, region] = names;
    let column = Cell::from(column.unwrap_or_default());
    [precinct, commission, constituency, region, what.into(), column, place.line.into()]
}

impl FindingCollector<'_> {
    fn take(&mut self, finding: TableFinding) -> io::Result<()> {
        self.out.take(self.form, &finding)?;
        match &finding {
            TableFinding::Fault(fault) => self.last_malformed = Some(fault.place.line),
            TableFinding::Broken(broken) => {
                self.malformed_and_broken += u64::from(self.last_malformed.take() == Some(broken.place.line));
            }
        }
        if self.kept == self.list {
            self.not_listed += 1;
            return Ok(());
        }
        self.kept += 1;
        match finding {
            TableFinding::Fault(fault) => self.faults.push(fault),
            TableFinding::Broken(broken) => {
                if let Some(places) = self.broken.get_mut(broken.relation) {
                    places.push(broken);
                }
            }
        }
        Ok(())
    }
}

fn csv_row(form: &FormFile, finding: &TableFinding) -> Vec<String> {
    let place = match finding {
        TableFinding::Broken(broken) => &broken.place,
        TableFinding::Fault(fault) => &fault.place,
    };
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    let mut cells = vec![
        place.line.to_string(),
        text(&place.region),
        text(&place.constituency),
        text(&place.commission),
        text(&place.precinct),
    ];
    match finding {
        TableFinding::Broken(broken) => {
            let (code, expression, hard) = form
                .relations
                .get(broken.relation)
                .map_or(("", "", false), |named| (&named.code, &named.expression, named.hard));
            cells.extend(["broken", code, if hard { "hard" } else { "soft" }, expression].map(ToOwned::to_owned));
            cells.extend([broken.left.to_string(), broken.right.to_string(), String::new(), String::new()]);
        }
        TableFinding::Fault(fault) => {
            cells.extend(["malformed", fault.kind.code(), "", "", "", ""].map(ToOwned::to_owned));
            cells.extend([text(&fault.column), fault.what.to_string()]);
        }
    }
    cells
}

pub(super) fn check_table(arguments: &ProtocolsCheckArgs, session: &Session) -> CliResult {
    let form = read_form(&**session.disk(), &arguments.form)?;
    let mapping = read_mapping(&**session.disk(), &arguments.mapping, &form)?;
    let unread = |error: io::Error| read_error(&arguments.file, error);
    let bytes =
        FileReader::open(&**session.disk(), &arguments.file).and_then(|file| file.len_bytes()).map_err(unread)?;
    let mut table = arguments.reading.prepare(&arguments.file, None, &**session.disk())?;
    let path = arguments.out.as_deref();
    if let Some(path) = path.filter(|path| path.extension().is_none_or(|ending| !ending.eq_ignore_ascii_case("xlsx"))) {
        check_replaceable(&**session.disk(), path, CSV_HEADER.join(",").as_bytes())?;
    }
    let out = FindingsFile::create(path, &**session.disk(), session.language());
    let out =
        out.map_err(|error| usage_error!("cli.findings_not_written", "findings cannot be written: {error}", error))?;
    let broken = form.form.relations.iter().map(|_| Vec::new()).collect();
    let mut findings = FindingCollector {
        form: &form,
        list: arguments.list,
        kept: 0,
        not_listed: 0,
        broken,
        faults: Vec::new(),
        out,
        last_malformed: None,
        malformed_and_broken: 0,
    };
    let report = table.stream(session, |reader, input| {
        let bar = session.progress("checking protocols");
        let reader = io::BufReader::with_capacity(BUFFER_BYTES, reader);
        let progress = |done, _| advance(&bar, done, bytes);
        let report = check_corrected(reader, input, &form, &mapping, |finding| findings.take(finding), progress);
        bar.finish_and_clear();
        report.map_err(|error| match error {
            CheckError::Columns(problems) => {
                usage_error!("cli.mapping_mismatch", "the mapping does not match the table\n{problems}", problems)
            }
            other => library_error(other),
        })
    })?;
    table.save(session)?;
    std::mem::replace(&mut findings.out, FindingsFile::Nowhere).finish(path, session.disk())?;
    let clean = report.is_clean();
    let content = build_output(arguments, &form, report, findings);
    let outcome = if clean { "clean" } else { "findings" };
    session.print(NAME, outcome, &content, || format_check(&content, session.language()));
    // Findings exit with 1. Exit code 2 would mean that the table could not be checked.
    if clean { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

fn build_output(
    arguments: &ProtocolsCheckArgs,
    form: &FormFile,
    report: CheckReport,
    findings: FindingCollector<'_>,
) -> CheckOutput {
    let relations = report.relations.into_iter().zip(findings.broken);
    let relations: Vec<_> = relations.map(|(report, places)| RelationOutput { report, places }).collect();
    CheckOutput {
        file: arguments.file.display().to_string(),
        form: form.form.code.clone(),
        form_version: form.form.version,
        form_source: form.source.clone(),
        rows: report.rows,
        accepted: report.accepted,
        malformed: report.malformed,
        skipped: report.skipped,
        empty: report.empty,
        sums: report.sums,
        broken_hard: report.broken_hard,
        broken_soft_only: report.broken_soft_only,
        malformed_and_broken: findings.malformed_and_broken,
        broken: relations.iter().map(|one| (one.report.code.clone(), one.report.broken)).collect(),
        relations,
        malformed_by_kind: report.faults,
        malformed_rows: findings.faults,
        notices: report.notices,
        unused_columns: report.unused_columns,
        not_listed: findings.not_listed,
    }
}
