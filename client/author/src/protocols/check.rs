//! Checks a whole table: parses each row's figures, and tests every relation for which the row has figures.

use super::columns::Columns;
use super::finding::{Broken, CheckReport, RelationReport, RowFault, RowLocation, TableFinding};
use super::heading;
use super::malformed::MalformedReason;
use super::mapping::{EmptyCells, Mapping};
use super::neighbours::Neighbours;
use super::notice::{Unlikely, note};
use super::rows::{KEPT_FIGURES_MAX, KEPT_ROWS_MAX, ProtocolTable, RowCollector};
use super::stated_sums::StatedSums;
use super::sums::Sums;
use crate::document::Problems;
use crate::election::FormFile;
use std::collections::HashMap;
use std::io::{self, Read};
use tamga_ledger::forms::{Comparator, Operand, Sides, holds, sides};
use tamga_ledger::kinds::Relation;
use tamga_tables::read::{
    Defect, Kind, Marks, NotWhole, Row, Table, TableError, is_area, is_date, is_total, plain, same, station_key,
};

/// The maximum number of protocols in a table. Duplicate detection keeps 24 bytes for each.
const ROWS_MAX: u64 = 50_000_000;
/// The maximum number of errors reported for one row.
const ROW_FAULTS_MAX: usize = 16;
/// The number of rows between progress reports.
const PROGRESS_ROWS: u64 = 1_024;
/// The maximum number of failing rows to test for two swapped form lines. The test is costly because it tries every
/// pair of lines.
const EXCHANGES_MAX: u64 = 10_000;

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
    /// A finding cannot be written.
    #[error("findings cannot be written: {0}")]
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
        /// The limit on protocols.
        rows: usize,
        /// The limit on figures.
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
    Ok(check_rows(table, form, mapping, None, sink, progress)?.report)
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
    let checker = check_rows(table, form, mapping, Some(RowCollector::default()), |_| Ok(()), progress)?;
    Ok(checker.collector.unwrap_or_default().finish(&checker.columns, mapping.unique, checker.report))
}

fn check_rows<'a>(
    table: impl Read,
    form: &'a FormFile,
    mapping: &'a Mapping,
    collector: Option<RowCollector>,
    mut sink: impl FnMut(TableFinding) -> io::Result<()>,
    mut progress: impl FnMut(u64, u64),
) -> Result<Checker<'a>, CheckError> {
    let mut table = Table::open(table, &mapping.format)?;
    let columns = heading::read(&mut table, mapping)?;
    let marks = marks(&mut table, mapping, &columns)?;
    let mut checker = Checker::new(form, mapping, columns, marks);
    checker.collector = collector;
    checker.has_numbered_stations = has_numbered_stations(&mut table, &checker.columns)?;
    loop {
        let read_bytes = table.read_bytes();
        let Some(row) = table.next_row()? else { break };
        checker.check_row(&row, &mut sink)?;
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

fn has_station_number(name: &str) -> bool {
    is_number(name.as_bytes()) || (name.contains(|letter: char| letter.is_ascii_digit()) && !is_area(name))
}

/// Returns whether at least a third of the rows at the top of the table have a station number. If not, the table
/// identifies stations by name.
fn has_numbered_stations<R: Read>(table: &mut Table<R>, columns: &Columns) -> Result<bool, CheckError> {
    let Some(precinct) = columns.identity[3] else { return Ok(false) };
    let mut rows = 0;
    let mut numbered = 0;
    table.peek_rows(|row| {
        rows += usize::from(!row.is_empty());
        numbered += usize::from(has_station_number(&row.text(precinct)));
        rows < 200
    })?;
    Ok(numbered * 3 >= rows)
}

/// Infers from the first rows whether `.` and `,` are decimal or thousands separators in each column. Fails with a
/// question for the user if a figure is ambiguous.
fn marks<R: Read>(table: &mut Table<R>, mapping: &Mapping, columns: &Columns) -> Result<Vec<Marks>, CheckError> {
    let thousands = mapping.thousands.iter().copied().find(|letter| matches!(letter, '.' | ','));
    let mut marks = vec![Marks::with_separators(thousands, mapping.decimal); columns.width];
    let places: Vec<usize> = columns.figures().flatten().collect();
    table.peek_rows(|row| {
        let texts = places.iter().filter(|place| row.kind(**place) == Kind::Text);
        texts.for_each(|place| marks[*place].learn(&row.text(*place)));
        true
    })?;
    let mut question = None;
    table.peek_rows(|row| {
        question = places.iter().find_map(|place| {
            let text = row.text(*place);
            let Err(NotWhole::Either { small, large }) = row.kind(*place).marks(marks[*place]).read(&text) else {
                return None;
            };
            let mark = text.chars().find(|letter| matches!(letter, '.' | ','))?;
            let line = row.line;
            let column = columns.name(*place);
            Some(heading::MappingMismatch::Mark {
                line,
                column,
                text: text.into_owned(),
                small,
                large,
                mark,
                same: mark,
            })
        });
        question.is_none()
    })?;
    question.map_or(Ok(marks), |question| Err(question.into()))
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
    fn new(form: &'a FormFile, mapping: &'a Mapping, columns: Columns, marks: Vec<Marks>) -> Self {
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
        let disclosing = |invalid: bool| {
            let is = |title: &str| title.to_lowercase().contains("invalid") == invalid;
            form.form.lines.iter().position(|line| line.discloses == 1 && is(&line.title.en))
        };
        let ballot_lines = disclosing(true).zip(disclosing(false));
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

    /// Verifies the table's rows of totals. Rows that were set aside as possible totals, and turn out not to be, are
    /// checked as protocols.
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

    fn is_skipped(&self, row: &Row<'_>) -> bool {
        self.columns.skip.iter().any(|(column, equals)| {
            let cell = row.cell(*column).map(|_| plain(&row.text(*column)));
            cell.is_some_and(|cell| equals.iter().any(|pattern| tamga_tables::read::fits(pattern, &cell)))
        })
    }

    fn precinct<'r>(&self, row: &Row<'r>) -> std::borrow::Cow<'r, str> {
        self.columns.identity[3].map(|place| row.text(place)).unwrap_or_default()
    }

    /// Returns whether the row only names a district, or repeats the heading.
    fn is_subheading(&self, row: &Row<'_>) -> bool {
        if row.too_long || is_number(self.precinct(row).as_bytes()) {
            return false;
        }
        let mut filled = (0..row.width()).map(|place| row.text(place)).filter(|text| !text.is_empty());
        let repeats = |(place, name): (usize, &String)| plain(&row.text(place)) == *name;
        (filled.next().is_some_and(|text| is_area(&text) && !is_total(&text)) && filled.next().is_none())
            || self.columns.names.iter().enumerate().all(repeats)
    }

    /// Returns `true` if the row should not be checked as a protocol now: either its label or figures show that it is a
    /// total, or it may be one and has been set aside for later.
    fn is_sum(&mut self, row: &Row<'_>) -> bool {
        let precinct = self.precinct(row);
        let mut named = false;
        if !is_number(precinct.as_bytes()) {
            let mut cells = self.columns.identity.iter().flatten().copied().chain([0]);
            // In a language that we do not know, a row of nothing but formulas is still a total.
            let is_formula = |place: usize| row.cell_defect(place) == Some(Defect::Uncomputed);
            named = cells.any(|place| is_total(&row.text(place)))
                || (!has_station_number(&precinct) && self.columns.figures().flatten().all(is_formula));
        }
        if named || self.sums.is_sum_of_several(&self.mapped) {
            self.report.sums += 1;
            self.sums.start_group();
            if !self.stated.add_named(self.place(row), &self.mapped) {
                self.note(Unlikely::Sum, row);
            }
            return true;
        }
        self.has_numbered_stations
            && !has_station_number(&precinct)
            && self.mapped.iter().all(Option::is_some)
            && self.mapped.iter().any(|figure| *figure > Some(0))
            && (!precinct.is_empty() || self.stated.exceeds_protocols(&self.mapped))
            && self.stated.hold(row, &self.mapped)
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

    /// Parses the row into [`Self::figures`]. Each unreadable figure leaves a gap and is returned as an error.
    fn read(&mut self, row: &Row<'_>) -> Vec<RowFault> {
        let mut faults = Vec::new();
        if let Some((place, byte)) = row.undecodable() {
            let what = MalformedReason::Undecodable { byte, encoding: row.encoding().name() };
            faults.push(self.fault(row, Some(place), what));
        }
        let mut figures = std::mem::take(&mut self.figures);
        let mut mapped = std::mem::take(&mut self.mapped);
        figures.clear();
        mapped.clear();
        let lines = self.columns.lines.len();
        let candidates = lines..lines + self.columns.candidates.as_ref().map_or(0, Vec::len);
        let mut missing = 0;
        let mut there = 0;
        for (number, column) in self.columns.figures().enumerate() {
            let Some(column) = column else {
                // The table has no column for this line. That is not an error, but relations that use it are skipped.
                figures.push(None);
                continue;
            };
            let empty = if candidates.contains(&number) { self.mapping.empty } else { EmptyCells::Malformed };
            let figure = figure(row, column, self.mapping, self.marks[column], empty);
            missing += usize::from(figure == Err(MalformedReason::Empty));
            there += usize::from(figure.as_ref().is_ok_and(|figure| *figure > 0));
            if let Err(what) = &figure
                && faults.len() < ROW_FAULTS_MAX
            {
                faults.push(self.fault(row, Some(column), what.clone()));
            }
            let figure = figure.ok();
            figures.push(figure);
            mapped.push(figure);
        }
        // Report a blank form as one error rather than one per line.
        if there == 0
            && faults.iter().all(|fault| fault.what == MalformedReason::Empty)
            && faults.len() == missing.min(ROW_FAULTS_MAX)
        {
            faults = vec![self.fault(row, None, MalformedReason::Blank)];
        }
        (self.figures, self.mapped) = (figures, mapped);
        faults
    }

    /// Returns an error if the row is too long or has the wrong number of cells, so that it cannot be parsed at all.
    fn check_shape(&self, row: &Row<'_>) -> Option<RowFault> {
        if row.too_long {
            let what = row.defect().map_or(MalformedReason::TooLong { lines: row.lines }, MalformedReason::Row);
            return Some(self.fault(row, None, what));
        }
        let behind = (self.columns.width..row.width()).any(|place| !row.text(place).is_empty());
        if row.width() < self.columns.due || behind {
            let what = MalformedReason::Width { cells: row.width(), due: self.columns.width, lines: row.lines };
            return Some(self.fault(row, None, what));
        }
        None
    }

    /// Checks that the row names a station, and that no earlier row names the same one.
    fn check_identity(&mut self, row: &Row<'_>) -> Option<RowFault> {
        let precinct = self.columns.identity[3];
        let name = precinct.map(|place| row.text(place)).unwrap_or_default();
        if name.is_empty() {
            return Some(self.fault(row, precinct, MalformedReason::NoPrecinct));
        }
        if let Some(defect) = precinct.and_then(|place| row.cell_defect(place)) {
            return Some(self.fault(row, precinct, MalformedReason::Row(defect)));
        }
        if precinct.is_some_and(|place| row.kind(place) == Kind::Date)
            || (!is_number(name.as_bytes()) && is_date(&name))
        {
            self.note(Unlikely::Date, row);
        }
        let mut hasher = blake3::Hasher::new();
        for (column, unique) in self.columns.identity.iter().zip(self.mapping.unique) {
            let cell = column.filter(|_| unique).map(|place| row.text(place)).unwrap_or_default();
            // Most stations are plain numbers, which only need their leading zeros removed.
            let key = if *column == precinct { station_key } else { same };
            let spelling = if is_number(cell.as_bytes()) { None } else { Some(key(&cell)) };
            let cell = spelling.as_deref().unwrap_or(&cell).trim_start_matches('0');
            hasher.update(&(cell.len() as u64).to_be_bytes()).update(cell.as_bytes());
        }
        let mut key = [0; 16];
        hasher.finalize_xof().fill(&mut key);
        match self.seen.entry(key) {
            std::collections::hash_map::Entry::Vacant(free) => {
                free.insert(row.line);
                None
            }
            std::collections::hash_map::Entry::Occupied(first) => {
                let what = MalformedReason::DuplicatePrecinct { first: *first.get() };
                Some(self.fault(row, precinct, what))
            }
        }
    }

    /// Tests the row against the form's control relations. A relation is skipped if the row lacks one of its figures.
    fn check_relations(
        &mut self,
        row: &Row<'_>,
        accepted: bool,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut hard = false;
        let mut soft = false;
        for (number, relation) in self.form.form.relations.iter().enumerate() {
            let Some(figures) = self.sides(number, relation, &self.figures) else { continue };
            let broken = !holds(relation, figures);
            if let Some(report) = self.report.relations.get_mut(number) {
                report.tested += 1;
                report.broken += u64::from(broken);
                hard |= broken && report.hard;
                soft |= broken && !report.hard;
            }
            if broken {
                let place = self.place(row);
                sink(TableFinding::Broken(Broken {
                    place,
                    relation: number,
                    left: figures.left,
                    right: figures.right,
                }))?;
            } else if Comparator::from_number(relation.comparator) != Some(Comparator::Equal)
                && relation.hard == 0
                && are_far_apart(figures)
            {
                self.note(Unlikely::Apart { relation: self.form.relations[number].expression.clone() }, row);
            }
        }
        self.report.broken_hard += u64::from(accepted && hard);
        self.report.broken_soft_only += u64::from(accepted && soft && !hard);
        if hard && self.report.broken_hard <= EXCHANGES_MAX && self.collector.is_none() {
            self.note_swapped_lines(row);
        }
        Ok(())
    }

    /// Evaluates both sides of a relation. Returns `None` if a figure is missing.
    fn sides(&self, number: usize, relation: &Relation, figures: &[Option<u64>]) -> Option<Sides> {
        let testable = self.testable.get(number).copied().unwrap_or_default();
        testable.then(|| sides(relation, |operand| self.value(figures, operand)))?
    }

    fn value(&self, figures: &[Option<u64>], operand: Operand<'_>) -> Option<u64> {
        let lines = self.columns.lines.len();
        let [against_all, invalid] = figures.last_chunk::<2>()?;
        let candidates = || figures.get(lines..figures.len() - 2)?.iter().copied().sum::<Option<u64>>();
        match operand {
            Operand::Line(code) => {
                let place = self.form.form.lines.iter().position(|line| line.code == code)?;
                *figures.get(place)?
            }
            // Without an "against all" column, assume that the ballot had no such option.
            Operand::Valid if self.columns.against_all.is_none() => candidates(),
            Operand::Valid => Some(candidates()? + (*against_all)?),
            Operand::Candidates => candidates(),
            Operand::AgainstAll => *against_all,
            Operand::Invalid => *invalid,
        }
    }

    /// For a row that breaks a control relation, reports each pair of form lines whose figures, if swapped, would
    /// satisfy all relations.
    fn note_swapped_lines(&mut self, row: &Row<'_>) {
        const PAIRS_MAX: usize = 3;
        let lines = self.columns.lines.len();
        let columns: Vec<Option<usize>> = self.columns.figures().collect();
        let mut figures = self.figures.clone();
        let mut found = Vec::new();
        for one in 0..lines {
            for other in one + 1..lines {
                let first = self.figures[one];
                let second = self.figures[other];
                if first == second || first.is_none() || second.is_none() {
                    continue;
                }
                // A column may serve twice: as a line, and as the invalid ballots.
                for ((figure, original), column) in figures.iter_mut().zip(&self.figures).zip(&columns) {
                    *figure = match column {
                        column if *column == columns[one] => second,
                        column if *column == columns[other] => first,
                        _ => *original,
                    };
                }
                let mut relations = self.form.form.relations.iter().enumerate();
                let satisfies = |(number, relation): (usize, &Relation)| {
                    self.sides(number, relation, &figures).is_none_or(|sides| holds(relation, sides))
                };
                if relations.all(satisfies) {
                    found.push((one, other));
                }
            }
        }
        // Prefer adjacent lines, which are more likely to have been swapped.
        if found.iter().any(|(one, other)| one + 1 == *other) {
            found.retain(|(one, other)| one + 1 == *other);
        }
        for (one, other) in found.into_iter().take(PAIRS_MAX) {
            let code = |line: usize| self.form.form.lines[line].code.clone();
            self.note(Unlikely::Exchanged { one: code(one), other: code(other) }, row);
        }
    }

    fn note_unlikely_figures(&mut self, row: &Row<'_>) {
        let lines = self.columns.lines.len();
        let votes = self.figures.get(lines..self.figures.len().saturating_sub(2)).unwrap_or_default();
        let votes = votes.iter().copied().collect::<Option<Vec<u64>>>();
        if votes.is_some_and(|votes| self.neighbours.is_shifted(&votes)) {
            self.note(Unlikely::Neighbour, row);
        }
        let Some((invalid, valid)) = self.ballot_lines else { return };
        let figure = |line: usize| self.figures.get(line).copied().flatten();
        let (Some(invalid), Some(valid)) = (figure(invalid), figure(valid)) else { return };
        let cast = invalid + valid;
        if cast == 0 && figure(0).is_some_and(|voters| voters > 0) {
            self.note(Unlikely::NothingCast, row);
        } else if cast > 0 && invalid * 100 >= cast * 3 {
            self.note(Unlikely::Invalid, row);
        }
    }
}

/// Whether the two sides of a control relation differ by at least 2%, or by at least 15.
fn are_far_apart(sides: Sides) -> bool {
    let difference = sides.left.abs_diff(sides.right);
    difference >= 15 || (difference > 0 && difference * 50 >= sides.left.max(sides.right))
}

fn is_number(cell: &[u8]) -> bool {
    !cell.is_empty() && cell.iter().all(u8::is_ascii_digit)
}

/// Parses a cell as a whole number, allowing spreadsheet formats and the separators that the mapping declares.
fn figure(
    row: &Row<'_>,
    column: usize,
    mapping: &Mapping,
    marks: Marks,
    empty: EmptyCells,
) -> Result<u64, MalformedReason> {
    let cell = row.cell(column).unwrap_or_default();
    let figure = if is_number(cell) && cell.len() < 16 {
        Ok(cell.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0')))
    } else if let Some(defect) = row.cell_defect(column) {
        Err(MalformedReason::Row(defect))
    } else {
        let text = row.text(column);
        let marks = row.kind(column).marks(marks);
        let other = |letter: char| mapping.thousands.contains(&letter) && !matches!(letter, '.' | ',');
        let read = if text.contains(other) { marks.read(&text.replace(other, " ")) } else { marks.read(&text) };
        read.map_err(|why| match why {
            NotWhole::Empty => MalformedReason::Empty,
            NotWhole::Negative => MalformedReason::Negative(excerpt(&text)),
            NotWhole::TooLarge => MalformedReason::TooLarge,
            _ => MalformedReason::NotANumber(excerpt(&text)),
        })
    };
    match figure {
        Err(MalformedReason::Empty) if empty == EmptyCells::Zero => Ok(0),
        Ok(figure) if figure > u64::from(u32::MAX) => Err(MalformedReason::TooLarge),
        figure => figure,
    }
}

/// Truncates untrusted text and replaces its control characters.
fn excerpt(text: &str) -> String {
    const LETTERS: usize = 80;
    let clean = text.chars().map(|letter| if letter.is_control() { '\u{fffd}' } else { letter });
    let mut short: String = clean.take(LETTERS).collect();
    if text.chars().count() > LETTERS {
        short.push('…');
    }
    short
}
