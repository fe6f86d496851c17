//! Checks a whole table: parses each row's figures, and tests every relation for which the row has figures.

mod classify;
mod parse;
mod relations;

use super::columns::{Columns, excerpt};
use super::finding::{CheckReport, FaultKind, RelationReport, RowFault, RowLocation, TableFinding};
use super::heading;
use super::malformed::MalformedReason;
use super::mapping::Mapping;
use super::neighbours::Neighbours;
use super::notice::{Unlikely, note};
use super::rows::{KEPT_FIGURES_MAX, KEPT_ROWS_MAX, ProtocolTable, RowCollector};
use crate::table::cells::PlaceFiller;
use crate::table::scanner::{RowKind, RowScanner};
use crate::table::{GridRow, ReadingError, StatusColumn, TableInput};
use classify::{StatedSums, has_numbered_stations};
use std::collections::HashMap;
use std::io::{self, Read};
use tamga_author::document::Problems;
use tamga_author::election::FormFile;
use tamga_author::election::form_lines::find_ballot_lines;
use tamga_ledger::forms::Operand;
use tamga_tables::read::{Defect, Heading, Marks, Row, TableError};
use tamga_words::spelling::plain;

/// The most letters of a cell that a finding repeats.
const EXCERPT_LETTERS_MAX: usize = 80;
/// The maximum number of protocols in a table. Duplicate detection keeps 24 bytes for each.
const ROWS_MAX: u64 = 50_000_000;
/// The number of rows between progress reports.
const PROGRESS_ROWS: u64 = 1_024;

/// Why a table could not be checked.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("protocol_check")]
pub enum CheckError {
    /// The table cannot be read.
    #[error("the table cannot be read after line {line}: {error}")]
    Read {
        /// The last line read.
        line: u64,
        /// The underlying error.
        error: io::Error,
    },
    /// Writing a finding to the output failed.
    #[error("cannot write the findings: {0}")]
    Write(io::Error),
    /// The column mapping names columns that the table does not have.
    #[error(transparent)]
    Columns(Problems),
    /// A problem that affects the whole table.
    #[error("{0}")]
    Table(String),
    /// The table is too large for [`read_corrected`] to keep in memory.
    #[error("the table has more than {rows} protocols or {figures} figures: split it by region")]
    TooLarge {
        /// The maximum number of protocols in a table.
        rows: usize,
        /// The maximum number of figures across all protocols.
        figures: usize,
    },
}

impl From<TableError> for CheckError {
    fn from(error: TableError) -> Self {
        match error {
            TableError::Read { line, error } => Self::Read { line, error },
            TableError::Empty => heading::MappingMismatch::Ends.into(),
            other => Self::Table(other.to_string()),
        }
    }
}

impl From<ReadingError> for CheckError {
    fn from(error: ReadingError) -> Self {
        Self::Table(error.to_string())
    }
}

/// Checks a table of protocols against the control relations of their form. Findings go to `sink` in file order, except
/// those for rows without a station number, which come last. `progress` receives the number of bytes and rows read.
///
/// # Errors
/// [`CheckError`] if the table is unreadable, empty or does not fit the mapping, or if `sink` fails. Earlier findings
/// have already been passed to `sink`.
pub fn check(
    table: impl Read,
    form: &FormFile,
    mapping: &Mapping,
    sink: impl FnMut(TableFinding) -> io::Result<()>,
    progress: impl FnMut(u64, u64),
) -> Result<CheckReport, CheckError> {
    check_corrected(table, &TableInput::default(), form, mapping, sink, progress)
}

/// Like [`check`], but obeys the user's corrections and logs the columns. Any question comes before the first finding.
pub fn check_corrected(
    table: impl Read,
    input: &TableInput,
    form: &FormFile,
    mapping: &Mapping,
    sink: impl FnMut(TableFinding) -> io::Result<()>,
    progress: impl FnMut(u64, u64),
) -> Result<CheckReport, CheckError> {
    Ok(check_rows(table, input, form, mapping, None, sink, progress)?.report)
}

/// Reads a table in the same way as [`check`], and returns its protocols instead of individual findings.
///
/// # Errors
/// [`CheckError`] if the table is unreadable, empty, too large or does not fit the mapping.
pub fn read_corrected(
    table: impl Read,
    input: &TableInput,
    form: &FormFile,
    mapping: &Mapping,
    progress: impl FnMut(u64, u64),
) -> Result<ProtocolTable, CheckError> {
    let checker = check_rows(table, input, form, mapping, Some(RowCollector::default()), |_| Ok(()), progress)?;
    Ok(checker.collector.unwrap_or_default().finish(&checker.columns, checker.report))
}

fn check_rows<'a>(
    table: impl Read,
    input: &TableInput,
    form: &'a FormFile,
    mapping: &'a Mapping,
    collector: Option<RowCollector>,
    mut sink: impl FnMut(TableFinding) -> io::Result<()>,
    mut progress: impl FnMut(u64, u64),
) -> Result<Checker<'a>, CheckError> {
    let mut table = input.open_uncorrected(table, &mapping.format)?.resolving_units(mapping.needs_resolved_units());
    let columns = heading::read(&mut table, input, &form.form, mapping)?;
    let heading = Heading { names: columns.names.clone(), ..Heading::default() };
    let key = columns.identity[3].unwrap_or_default();
    let mut scanner = RowScanner::new(&mut table, &heading, key, columns.figures().flatten().collect(), input)?;
    scanner.trusts_numbers = true;
    let mut first_rows = Vec::new();
    table.peek_rows(|row| {
        first_rows.extend((!row.is_empty()).then(|| GridRow::from_row(&row, heading.names.len())));
        true
    })?;
    let mut checker = Checker { collector, ..Checker::new(form, mapping, columns, &first_rows, input)? };
    loop {
        let read_bytes = table.read_bytes();
        let Some(source) = table.next_unchecked_row()? else { break };
        let (kind, row) = scanner.scan(&source);
        checker.other_heading = scanner.other_heading.filter(|line| *line < row.line);
        if scanner.is_skipped(row.line) {
            checker.report.skipped += 1;
            input.log.lock().skipped.push(row.line);
        } else {
            checker.check_row(&source, kind, row, &mut sink)?;
        }
        let done = checker.report.rows + checker.report.skipped;
        if done > ROWS_MAX {
            return Err(CheckError::Table(format!("the table has more than {ROWS_MAX} rows: cut it")));
        }
        if checker.collector.as_ref().is_some_and(RowCollector::is_over_limit) {
            return Err(CheckError::TooLarge { rows: KEPT_ROWS_MAX, figures: KEPT_FIGURES_MAX });
        }
        if done.is_multiple_of(PROGRESS_ROWS) {
            progress(read_bytes, done);
        }
    }
    checker.verify_sums(&mut sink).map_err(CheckError::Write)?;
    progress(table.read_bytes(), checker.report.rows + checker.report.skipped);
    if checker.report.rows == 0 {
        // An empty export must not be reported as a clean election.
        return Err(heading::MappingMismatch::NoProtocols.into());
    }
    Ok(checker)
}

struct Checker<'a> {
    form: &'a FormFile,
    mapping: &'a Mapping,
    columns: Columns,
    /// The number format of each column.
    marks: Vec<Marks>,
    /// For each of the form's control relations, whether the table has columns for all its operands.
    testable: Vec<bool>,
    /// The indexes of the form lines for invalid and for valid ballots.
    ballot_lines: Option<(usize, usize)>,
    report: CheckReport,
    /// The line on which each station was first seen, keyed by a 16-byte hash of its identity.
    seen: HashMap<[u8; 16], u64>,
    /// The current row's region, constituency and commission.
    area: [String; 3],
    fillers: [PlaceFiller; 3],
    statuses: Vec<StatusColumn>,
    /// The line of the different heading that the current row is below.
    other_heading: Option<u64>,
    stated: StatedSums,
    has_numbered_stations: bool,
    neighbours: Neighbours,
    /// The current row's figures, in the order of [`Columns::figures`].
    figures: Vec<Option<u64>>,
    /// The current row's figures, omitting those for which the table has no column.
    mapped: Vec<Option<u64>>,
    collector: Option<RowCollector>,
}

impl<'a> Checker<'a> {
    /// Prepares a check. The `first_rows` show how the table writes its numbers, stations and statuses.
    fn new(
        form: &'a FormFile,
        mapping: &'a Mapping,
        columns: Columns,
        first_rows: &[GridRow],
        input: &TableInput,
    ) -> Result<Self, CheckError> {
        let mut testable = Vec::new();
        let mut relations = Vec::new();
        for (relation, named) in form.form.relations.iter().zip(&form.relations) {
            let operands = relation.left.iter().chain(&relation.right).filter_map(|term| Operand::parse(&term.line));
            let lacks = operands.filter_map(|operand| columns.lacks(&form.form, operand)).next();
            testable.push(lacks.is_none());
            relations.push(RelationReport {
                code: named.code.clone(),
                expression: named.expression.clone(),
                hard: named.hard,
                not_tested: lacks,
                tested: 0,
                broken: 0,
            });
        }
        let unused_columns = columns.list_unused().map(|column| columns.name(column)).collect();
        let heeded = columns.list_unused().filter(|column| !input.ignores(&columns.names, *column));
        Ok(Self {
            form,
            mapping,
            marks: parse::infer_marks(mapping, &columns, first_rows)?,
            statuses: heeded.filter_map(|at| StatusColumn::recognise(at, &columns.names[at], first_rows)).collect(),
            has_numbered_stations: has_numbered_stations(&columns, first_rows),
            columns,
            testable,
            ballot_lines: find_ballot_lines(&form.form),
            report: CheckReport { relations, unused_columns, ..CheckReport::default() },
            seen: HashMap::new(),
            area: Default::default(),
            fillers: Default::default(),
            other_heading: None,
            stated: StatedSums::default(),
            neighbours: Neighbours::default(),
            figures: Vec::new(),
            mapped: Vec::new(),
            collector: None,
        })
    }

    fn check_row(
        &mut self,
        source: &Row<'_>,
        kind: RowKind,
        row: GridRow,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> Result<(), CheckError> {
        if self.passes_over(source, kind, &row) {
            return Ok(());
        }
        if let Some(fault) = self.check_shape(source) {
            // The cells may have shifted, so the row stays in the previous row's area.
            return self.report_row(source, vec![fault], None, sink).map_err(CheckError::Write);
        }
        let faults = self.read(source, &row);
        if self.is_sum(source, kind) {
            return Ok(());
        }
        // Every row would lack the same figures, and sound protocols would be reported as malformed.
        if faults.iter().any(|fault| fault.what == MalformedReason::Row(Defect::Uncomputed)) {
            return Err(TableError::Row { line: row.line, defect: Defect::Uncomputed }.into());
        }
        if !faults.iter().any(|fault| fault.what == MalformedReason::Blank) {
            self.stated.add(&self.mapped);
        }
        self.check_protocol(source, row, faults, sink).map_err(CheckError::Write)
    }

    /// Checks a row whose figures have just been read, with these `faults`.
    fn check_protocol(
        &mut self,
        source: &Row<'_>,
        mut row: GridRow,
        mut faults: Vec<RowFault>,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> io::Result<()> {
        let is_blank = faults.iter().any(|fault| fault.what == MalformedReason::Blank);
        self.enter_area(source, &mut row);
        faults.extend(self.check_identity(source));
        faults.extend(source.defect().map(|defect| self.fault(source, None, MalformedReason::Row(defect))));
        let accepted = faults.is_empty();
        let doubt = self.note_doubt(source, &row);
        self.report_row(source, faults, doubt, sink)?;
        // In a blank form, every relation would hold trivially. An analysis does not use the rows in doubt.
        if is_blank || (doubt.is_some() && self.collector.is_some()) {
            return Ok(());
        }
        self.check_relations(source, accepted, sink)?;
        // Analysis does not use these notices, which take much of the time.
        if self.collector.is_none() {
            self.note_unlikely_figures(source);
        }
        Ok(())
    }

    /// Notes a row that the table itself puts in doubt, and returns why an analysis cannot use its figures.
    fn note_doubt(&mut self, source: &Row<'_>, row: &GridRow) -> Option<FaultKind> {
        if let Some(heading) = self.other_heading {
            self.note(Unlikely::BelowOtherHeading { heading }, source);
            return Some(FaultKind::NotANumber);
        }
        let status = self.statuses.iter().find(|status| status.marks(row))?;
        self.note(Unlikely::Unfinished { heading: self.columns.names[status.column].clone() }, source);
        Some(FaultKind::Blank)
    }

    /// Counts a protocol, keeps it for an analysis, and reports its faults.
    fn report_row(
        &mut self,
        row: &Row<'_>,
        faults: Vec<RowFault>,
        doubt: Option<FaultKind>,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> io::Result<()> {
        if let Some(collector) = &mut self.collector {
            let mut kinds = doubt.into_iter().chain(faults.iter().map(|fault| fault.kind));
            let figures = match kinds.find(|kind| *kind != FaultKind::DuplicatePrecinct) {
                Some(kind) => Err(kind),
                None => Ok(self.figures.iter().map(|figure| figure.unwrap_or(0)).collect()),
            };
            let station = self.columns.identity[3].map(|column| row.text(column)).unwrap_or_default();
            collector.add(self.area.clone(), &station, figures);
        }
        self.report.rows += 1;
        self.report.accepted += u64::from(faults.is_empty());
        self.report.malformed += u64::from(!faults.is_empty());
        for fault in faults {
            *self.report.faults.entry(fault.kind.code()).or_default() += 1;
            sink(TableFinding::Fault(fault))?;
        }
        Ok(())
    }

    fn place(&self, row: &Row<'_>) -> RowLocation {
        let [region, constituency, commission, precinct] = self.columns.identity.map(|column| {
            let cell = plain(&row.text(column?));
            (!cell.is_empty()).then(|| excerpt(&cell, EXCERPT_LETTERS_MAX))
        });
        RowLocation { line: row.line, region, constituency, commission, precinct }
    }

    fn fault(&self, row: &Row<'_>, column: Option<usize>, what: MalformedReason) -> RowFault {
        let column = column.map(|column| self.columns.name(column));
        RowFault { place: self.place(row), kind: what.kind(), column, what }
    }

    fn note(&mut self, what: Unlikely, row: &Row<'_>) {
        let place = self.place(row);
        note(&mut self.report.notices, what, || place);
    }
}
