//! Checks a whole table: parses each row's figures, and tests every relation for which the row has figures.

mod cells;
mod classify;
mod parse;
mod relations;
mod survey;

use super::areas::AreaTracker;
use super::columns::Columns;
use super::finding::{CheckReport, RelationReport, RowFault, RowLocation, TableFinding};
use super::heading;
use super::malformed::MalformedReason;
use super::mapping::Mapping;
use super::neighbours::Neighbours;
use super::notice::{Unlikely, note};
use super::rows::{KEPT_FIGURES_MAX, KEPT_ROWS_MAX, ProtocolTable, RowCollector};
use super::stated_sums::StatedSums;
use super::sums::Sums;
use crate::document::Problems;
use crate::election::FormFile;
use crate::election::form_lines::find_ballot_lines;
use crate::table::TableInput;
use cells::excerpt;
use std::collections::{BTreeSet, HashMap};
use std::io::{self, Read};
use survey::{has_numbered_stations, infer_marks};
use tamga_ledger::forms::Operand;
use tamga_tables::read::{Defect, Marks, Row, TableError, plain};

/// The maximum number of protocols in a table. Duplicate detection keeps 24 bytes for each.
const ROWS_MAX: u64 = 50_000_000;
/// The number of rows between progress reports.
const PROGRESS_ROWS: u64 = 1_024;

/// Why a table could not be checked.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("protocol_check")]
#[non_exhaustive]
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
    /// The table is too large for [`read`] to keep in memory.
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
#[doc(hidden)]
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
pub fn read(
    table: impl Read,
    form: &FormFile,
    mapping: &Mapping,
    progress: impl FnMut(u64, u64),
) -> Result<ProtocolTable, CheckError> {
    read_corrected(table, &TableInput::default(), form, mapping, progress)
}

/// Like [`read`], but obeys the user's corrections and logs the columns.
#[doc(hidden)]
pub fn read_corrected(
    table: impl Read,
    input: &TableInput,
    form: &FormFile,
    mapping: &Mapping,
    progress: impl FnMut(u64, u64),
) -> Result<ProtocolTable, CheckError> {
    let checker = check_rows(table, input, form, mapping, Some(RowCollector::default()), |_| Ok(()), progress)?;
    Ok(checker.collector.unwrap_or_default().finish(&checker.columns, checker.mapping.unique, checker.report))
}

fn check_rows<'a>(
    table: impl Read,
    input: &TableInput,
    form: &'a FormFile,
    mapping: &Mapping,
    collector: Option<RowCollector>,
    mut sink: impl FnMut(TableFinding) -> io::Result<()>,
    mut progress: impl FnMut(u64, u64),
) -> Result<Checker<'a>, CheckError> {
    let mut table = input.open_uncorrected(table, &mapping.format)?.resolving_units(mapping.needs_resolved_units());
    let (mapping, columns) = heading::read(&mut table, input, &form.form, mapping)?;
    let marks = infer_marks(&mut table, &mapping, &columns)?;
    let skipped: BTreeSet<u64> = input.skipped_rows.iter().copied().collect();
    let mut checker = Checker::new(form, mapping, columns, marks);
    checker.collector = collector;
    checker.has_numbered_stations = has_numbered_stations(&mut table, &checker.columns)?;
    loop {
        let read_bytes = table.read_bytes();
        let Some(row) = table.next_unchecked_row()? else { break };
        if skipped.contains(&row.line) {
            checker.report.skipped += 1;
            input.log.lock().skipped.push(row.line);
        } else {
            checker.check_row(&row, &mut sink)?;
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
    checker.finish(&mut sink).map_err(CheckError::Write)?;
    progress(table.read_bytes(), checker.report.rows + checker.report.skipped);
    if checker.report.rows == 0 {
        // An empty export must not be reported as a clean election.
        return Err(heading::MappingMismatch::NoProtocols.into());
    }
    Ok(checker)
}

struct Checker<'a> {
    form: &'a FormFile,
    mapping: Mapping,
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
    areas: AreaTracker,
    sums: Sums,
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
    fn new(form: &'a FormFile, mapping: Mapping, columns: Columns, marks: Vec<Marks>) -> Self {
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
        let ballot_lines = find_ballot_lines(&form.form);
        let report = CheckReport { relations, unused_columns: columns.unused(), ..CheckReport::default() };
        let seen = HashMap::new();
        let sums = Sums::default();
        let figures = Vec::new();
        let mapped = Vec::new();
        Self {
            form,
            mapping,
            columns,
            marks,
            testable,
            ballot_lines,
            report,
            seen,
            areas: AreaTracker::default(),
            sums,
            stated: StatedSums::default(),
            has_numbered_stations: false,
            neighbours: Neighbours::default(),
            figures,
            mapped,
            collector: None,
        }
    }

    fn check_row(
        &mut self,
        row: &Row<'_>,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> Result<(), CheckError> {
        if row.is_empty() {
            self.report.empty += 1;
            return Ok(());
        }
        if self.is_skipped(row) {
            self.report.skipped += 1;
            self.stated.add_subheading();
            return Ok(());
        }
        if self.is_subheading(row) {
            self.note(Unlikely::Subheading, row);
            self.sums.start_group();
            self.stated.add_subheading();
            return Ok(());
        }
        if let Some(fault) = self.check_shape(row) {
            return self.check_protocol(row, vec![fault], false, sink).map_err(CheckError::Write);
        }
        let faults = self.read(row);
        if self.is_sum(row) {
            return Ok(());
        }
        // Every row would lack the same figures, and sound protocols would be reported as malformed.
        if faults.iter().any(|fault| fault.what == MalformedReason::Row(Defect::Uncomputed)) {
            return Err(TableError::Row { line: row.line, defect: Defect::Uncomputed }.into());
        }
        if !faults.iter().any(|fault| fault.what == MalformedReason::Blank) {
            self.sums.add(&self.mapped);
            self.stated.add(&self.mapped);
        }
        self.check_protocol(row, faults, true, sink).map_err(CheckError::Write)
    }

    /// Verifies the table's totals rows. If a suspected totals row turns out not to be one, it is checked as a
    /// protocol.
    fn finish(&mut self, sink: &mut impl FnMut(TableFinding) -> io::Result<()>) -> io::Result<()> {
        for (row, is_sum) in self.stated.release() {
            let row = row.row();
            if is_sum {
                self.report.sums += 1;
                self.note(Unlikely::Sum, &row);
            } else {
                let faults = self.read(&row);
                self.note(Unlikely::Unnumbered, &row);
                self.check_protocol(&row, faults, true, sink)?;
            }
        }
        for (what, place) in std::mem::take(&mut self.stated).into_notices() {
            note(&mut self.report.notices, what, || place);
        }
        Ok(())
    }

    /// Checks one row as a protocol and updates the report's counters. `read` is true if the row's figures were parsed.
    fn check_protocol(
        &mut self,
        row: &Row<'_>,
        mut faults: Vec<RowFault>,
        read: bool,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> io::Result<()> {
        self.report.rows += 1;
        // The cells of a row with the wrong shape may have shifted, so it stays in the previous row's area.
        let is_new_area = read && self.areas.advance(row, &self.columns);
        // Skip a blank form: with all zeros, every relation would hold trivially.
        let filled = read && !faults.iter().any(|fault| fault.what == MalformedReason::Blank);
        if read {
            let [region, constituency, ..] = self.columns.identity;
            let cell = |place: Option<usize>| place.and_then(|place| row.cell(place)).unwrap_or_default().trim_ascii();
            // Without a constituency column, all rows count as one constituency and the region is ignored.
            self.neighbours.set_constituency([constituency.and(region), constituency].map(cell));
            faults.extend(self.check_identity(row));
            faults.extend(row.defect().map(|defect| self.fault(row, None, MalformedReason::Row(defect))));
        }
        if let Some(collector) = &mut self.collector {
            collector.enter_area(&self.areas, is_new_area);
            collector.add(row, &self.columns, &self.figures, &faults);
        }
        let accepted = faults.is_empty();
        self.report.accepted += u64::from(accepted);
        self.report.malformed += u64::from(!accepted);
        for fault in faults {
            *self.report.faults.entry(fault.kind.code()).or_default() += 1;
            sink(TableFinding::Fault(fault))?;
        }
        if filled {
            self.check_relations(row, accepted, sink)?;
            // Analysis does not use these notices, which take much of the time.
            if self.collector.is_none() {
                self.note_unlikely_figures(row);
            }
        }
        Ok(())
    }

    fn place(&self, row: &Row<'_>) -> RowLocation {
        let [region, constituency, commission, precinct] = self.columns.identity.map(|column| {
            let cell = plain(&row.text(column?));
            (!cell.is_empty()).then(|| excerpt(&cell))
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
