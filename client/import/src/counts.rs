//! Parses the file in which a scanner's operator keeps the counts for each time window of the day.
//!
//! ```text
//! # batch, constituency, counts by ballot position: candidates, against all, invalid
//! 1, 1, 3, 0, 1, 0, 0
//! 1, 2, 0, 1, 0, 0, 0
//! 2, 1, 5, 1, 0, 0, 1
//! ```
//!
//! The file may be saved like any table, with a title, a heading and totals. A heading determines the order of the
//! columns, and totals are checked. Batch numbers must ascend. A constituency that a batch omits has no ballots in it.

mod heading;

use crate::table::{Question, Role, TableInput};
use heading::{ArrangeError, CountsHeading, names_batch};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use tamga_author::counting::CountsByConstituency;
use tamga_ledger::commitment::COUNT_MAX;
use tamga_ledger::definition::Definition;
use tamga_tables::read::{
    Defect, Marks, NotWhole, Position, Row, TableError, Totals, column_keys, find_named_columns, is_area, is_total,
    listed, mentions_removal,
};

/// The maximum size of a file of scanner counts. It allows for 400 batches of 512 lines (one per constituency), at 40
/// bytes per line.
pub const COUNTS_BYTES_MAX: usize = 8 << 20;
/// The maximum number of batches per unit, enough for one every twenty seconds of an election day.
pub const BATCHES_MAX: u32 = 4096;
/// The maximum number of errors reported at once.
const FAULTS_MAX: usize = 20;

/// An error in one line of a counts file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountsFault {
    /// The one-based line number.
    pub line: usize,
    /// A description of the error and of what was expected.
    pub what: String,
}

impl fmt::Display for CountsFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Some errors of the table's reader name their line themselves.
        if self.what.starts_with("line ") {
            return f.write_str(&self.what);
        }
        write!(f, "line {}: {}", self.line, self.what)
    }
}

/// Parses a counts file into counts by batch number.
///
/// # Errors
/// Returns the first 20 errors in line order if the file is unreadable, too large or has an invalid line. No part of
/// such a file is used.
pub fn read_counts(
    bytes: &[u8],
    definition: &Definition,
) -> Result<BTreeMap<u32, CountsByConstituency>, Vec<CountsFault>> {
    let input = TableInput::default();
    import_counts(bytes, &input, definition).map_err(|faults| match input.question() {
        Some(Question::Sheet(names)) => {
            vec![CountsFault { line: 1, what: TableError::OneSheetOnly { names }.to_string() }]
        }
        _ => faults,
    })
}

/// Like [`read_counts`], but obeys the user's corrections and logs how the table was read.
pub fn import_counts(
    bytes: &[u8],
    input: &TableInput,
    definition: &Definition,
) -> Result<BTreeMap<u32, CountsByConstituency>, Vec<CountsFault>> {
    let fault = |line, what: String| CountsFault { line, what };
    if bytes.len() > COUNTS_BYTES_MAX {
        return Err(vec![fault(
            1,
            format!("{} bytes; a file of counts may have at most {COUNTS_BYTES_MAX}", bytes.len()),
        )]);
    }
    let unusable = |error: TableError| vec![fault(1, error.to_string())];
    let mut table = input.open_stream(bytes).map_err(unusable)?;
    input.offer_roles(&list_roles(definition)).map_err(unusable)?;
    let corrections = input.to_corrections();
    let mut reader = CountsReader::new(input, CountsHeading::new(definition, &corrections));
    let mut faults = Vec::new();
    while faults.len() < FAULTS_MAX {
        let line = table.line();
        let row = table.next_unchecked_row().map_err(|error| {
            let line = if let TableError::WrongEncoding { line, .. } = error { line } else { line.max(1) };
            vec![fault(line as usize, error.to_string())]
        })?;
        let Some(row) = row else { break };
        if row.lines <= 1 && corrections.skipped_rows.contains(&row.line) {
            input.log.lock().skipped.push(row.line);
        } else if let Err(what) = reader.read_row(&row, definition) {
            faults.push(fault(row.line as usize, what));
        }
    }
    if let Some(name) = reader.unmatched.first().filter(|_| reader.has_counts) {
        input.log.lock().question = None;
        return Err(unusable(TableError::UnknownColumn {
            name: (*name).to_owned(),
            headings: listed(&input.list_keys()),
        }));
    }
    if faults.is_empty() {
        faults.extend(reader.wrong_totals().take(FAULTS_MAX).map(|line| fault(line, Defect::WrongTotal.to_string())));
    }
    if faults.is_empty() { Ok(reader.batches) } else { Err(faults) }
}

fn list_roles(definition: &Definition) -> Vec<Role> {
    let others = [Role::from_field("batch"), Role::Constituency, Role::AgainstAll, Role::Invalid];
    others.into_iter().chain(list_ballot_numbers(definition).into_iter().map(Role::Number)).collect()
}

/// Returns every number that some ballot prints beside a candidate.
fn list_ballot_numbers(definition: &Definition) -> BTreeSet<u32> {
    let mut numbers = BTreeSet::new();
    for ballot in definition.constituencies() {
        numbers.extend(ballot.candidates.iter().map(|one| definition.ballot_number(ballot.number, one.position)));
    }
    numbers
}

/// Returns whether a row only names the batch or the constituency of the rows below it.
fn is_subheading(row: &Row<'_>) -> bool {
    let text = row.text(0);
    (1..row.width()).all(|index| row.text(index).is_empty())
        && (is_area(&text) || names_batch(&text))
        && Marks::default().read_among_words(&text).is_ok()
}

/// The maximum number of rows that may precede the counts in a table: one title row and two header rows.
const ROWS_ABOVE: usize = 3;

/// A row of totals, for one constituency or for all.
struct StatedTotal {
    line: usize,
    constituency: Option<u64>,
    position: Position,
    figures: Vec<Option<u64>>,
}

struct CountsReader<'a> {
    input: &'a TableInput,
    /// The columns that the user has named, and that no heading has had so far.
    unmatched: Vec<&'a str>,
    batches: BTreeMap<u32, CountsByConstituency>,
    heading: CountsHeading<'a>,
    /// The number of title and heading rows since the last row of counts.
    heading_rows: usize,
    has_counts: bool,
    /// The running sums of the counts, keyed by constituency number. The `None` entry sums all rows.
    sums: BTreeMap<Option<u64>, Totals>,
    stated: Vec<StatedTotal>,
}

impl<'a> CountsReader<'a> {
    fn new(input: &'a TableInput, heading: CountsHeading<'a>) -> Self {
        let chosen = input.columns.iter().filter(|choice| choice.role != Role::Ignored);
        Self {
            input,
            unmatched: chosen.map(|choice| choice.column.as_str()).collect(),
            batches: BTreeMap::new(),
            heading,
            heading_rows: 0,
            has_counts: false,
            sums: BTreeMap::new(),
            stated: Vec::new(),
        }
    }

    fn read_row(&mut self, row: &Row<'_>, definition: &Definition) -> Result<(), String> {
        if row.too_long && row.defect().is_none() {
            return Err(TableError::TooLong { line: row.line }.to_string());
        }
        if row.is_empty() {
            return Ok(());
        }
        // A spreadsheet error value also starts with #, but unlike a comment it is followed by counts.
        let has_figures = (1..row.width()).any(|index| row.figure(index).is_ok());
        if row.text(0).starts_with('#')
            && !(has_figures && row.cell_defect(0).is_some())
            && !self.starts_heading(row, definition)
        {
            return Ok(());
        }
        self.heading.widen(row);
        if self.heading.keys.iter().chain(&[0]).any(|index| is_total(&row.text(*index))) {
            self.input.log.lock().omitted.totals.push(row.line);
            let constituency = row.figure(self.heading.keys[1]).ok();
            let figures = self.list_counted(row.width()).map(|index| row.figure(index).ok()).collect();
            let position = self.sums.entry(constituency).or_default().mark();
            self.stated.push(StatedTotal { line: row.line as usize, constituency, position, figures });
            return Ok(());
        }
        let damaged = self
            .heading
            .keys
            .into_iter()
            .chain(self.list_counted(row.width()))
            .find_map(|index| row.cell_defect(index));
        if let Some(defect) = row.defect().or(damaged) {
            return Err(defect.to_string());
        }
        if is_subheading(row) {
            self.input.log.lock().omitted.subheadings.push(row.line);
            return Ok(());
        }
        if self.is_heading(row, definition) {
            if self.heading_rows == 0 {
                self.heading.names.clear();
            }
            self.heading_rows += 1;
            self.heading.add_row(row);
            return Ok(());
        }
        let follows_heading = std::mem::take(&mut self.heading_rows) > 0;
        if follows_heading || !self.has_counts {
            self.unmatched.retain(|name| find_named_columns(&self.heading.names, name).len() != 1);
            if self.input.question().is_none() {
                self.input.log_columns(&self.heading.names, self.heading.list_roles());
            }
        }
        self.has_counts = true;
        if follows_heading && row.width() > 4 && (0..row.width()).all(|index| row.figure(index) == Ok(index as u64 + 1))
        {
            return Err(
                "this row seems to number the columns: delete it, or delete the heading if these are counts".into()
            );
        }
        self.check_notes(row)?;
        self.read_batch_row(row, definition)
    }

    /// Asks about an unread column that marks the row as removed. A choice saved for an earlier file does not cover it.
    fn check_notes(&self, row: &Row<'_>) -> Result<(), String> {
        let CountsHeading { names, keys, counted, .. } = &self.heading;
        let is_chosen = |index: &usize| {
            self.input.columns.iter().any(|choice| find_named_columns(names, &choice.column).contains(index))
        };
        let mut unread =
            (0..row.width()).filter(|index| !keys.contains(index) && counted.binary_search(index).is_err());
        let Some(index) = unread.find(|index| mentions_removal(&row.text(*index)) && !is_chosen(index)) else {
            return Ok(());
        };
        self.ask_about(index);
        Err(TableError::Unconfirmed { columns: listed(&column_keys(names)[index..=index]) }.to_string())
    }

    /// Asks the user what a column holds, unless there is a question already.
    fn ask_about(&self, index: usize) {
        if self.input.question().is_none() {
            self.input.log_columns(&self.heading.names, self.heading.list_roles());
            self.input.log.ask(Question::Unclear(vec![index]));
        }
    }

    /// Returns whether a row that starts with `#` is the table's heading, with `#` as the name of its first column.
    fn starts_heading(&self, row: &Row<'_>, definition: &Definition) -> bool {
        row.text(0) == "#" && !self.has_counts && self.is_heading(row, definition)
    }

    /// Returns the indexes of the columns of counts among the first `width` columns.
    fn list_counted(&self, width: usize) -> impl Iterator<Item = usize> {
        self.heading.counted.iter().copied().take_while(move |index| *index < width)
    }

    /// Returns an error's text, and asks about the column if its heading is the cause.
    fn explain(&self, error: &ArrangeError) -> String {
        if let ArrangeError::Heading { column, .. } = error {
            self.ask_about(column - 1);
        }
        error.to_string()
    }

    /// Returns whether a row is a header row, meaning that its batch and constituency cells hold text or are empty. The
    /// candidates' columns may be labelled with 1, 2, 3 and so on, or with their ballot numbers.
    fn is_heading(&self, row: &Row<'_>, definition: &Definition) -> bool {
        let is_text = |index: usize| row.figure(index) == Err(NotWhole::Other);
        let counts: Vec<usize> = (0..row.width())
            .filter(|index| !self.heading.keys.contains(index) && !row.text(*index).is_empty())
            .collect();
        let has_names = counts.iter().any(|index| is_text(*index) && !row.is_blank(*index));
        let mut numbers: Vec<u64> = counts.iter().filter_map(|index| row.figure(*index).ok()).collect();
        numbers.sort_unstable();
        let numbers_positions = numbers.iter().copied().eq(1..=numbers.len() as u64);
        let are_ballot_numbers = || {
            let printed = list_ballot_numbers(definition);
            // A row of counts that has lost its first two cells must not pass for a heading.
            self.heading.keys.into_iter().any(is_text)
                && numbers.is_sorted_by(|one, next| one < next)
                && numbers.iter().all(|number| u32::try_from(*number).is_ok_and(|number| printed.contains(&number)))
        };
        self.heading.keys.into_iter().all(|index| is_text(index) || row.text(index).is_empty())
            && self.heading_rows < ROWS_ABOVE
            && (numbers_positions || are_ballot_numbers())
            && (has_names || !self.has_counts)
    }

    fn read_batch_row(&mut self, row: &Row<'_>, definition: &Definition) -> Result<(), String> {
        // Spreadsheets pad every row to the width of the widest, so ignore trailing empty cells.
        let width = (0..row.width()).rposition(|index| !row.text(index).is_empty()).map_or(0, |last| last + 1);
        let figure = |index: usize| {
            let field = row.text(index);
            row.figure(index).map_err(|_| format!("{field:?} is not a number"))
        };
        let keys = self
            .heading
            .keys
            .into_iter()
            .filter(|index| *index < width)
            .map(figure)
            .collect::<Result<Vec<u64>, String>>()?;
        let count = |index: usize| if row.is_blank(index) { Ok(None) } else { figure(index).map(Some) };
        let cells = self.list_counted(width).map(count).collect::<Result<Vec<Option<u64>>, String>>()?;
        let [batch, number] = keys[..] else {
            return Err("expected a batch, a constituency and a count for each position".to_owned());
        };
        let batch = u32::try_from(batch).ok().filter(|batch| (1..=BATCHES_MAX).contains(batch));
        let batch = batch.ok_or_else(|| format!("batches are numbered from 1 to {BATCHES_MAX}"))?;
        if let Some(last) = self.batches.keys().next_back().filter(|last| **last > batch) {
            return Err(format!("batch {batch} comes after batch {last}"));
        }
        let known = u32::try_from(number).ok().and_then(|number| definition.constituency(number));
        let known = known.ok_or_else(|| format!("the election has no constituency {number}"))?;
        let arranged = self.heading.arrange(&cells, known);
        // A zero under an unknown heading matters only if the ballot lacks a count.
        let has_count = |index: &&usize| row.figure(**index).is_ok_and(|count| count > 0 || arranged.is_err());
        if let Some(index) = self.heading.unknown.iter().take_while(|index| **index < width).find(has_count) {
            return Err(self.explain(&ArrangeError::Heading { column: index + 1, number: known.number }));
        }
        let counts = arranged.map_err(|error| self.explain(&error))?;
        if let Some(count) = counts.iter().find(|count| **count > COUNT_MAX) {
            return Err(format!("{count} is more than a cell can hold"));
        }
        if self.batches.entry(batch).or_default().insert(known.number, counts).is_some() {
            return Err(format!("constituency {number} appears twice in batch {batch}"));
        }
        let figures: Vec<Option<u64>> = cells.iter().map(|cell| cell.or(Some(0))).collect();
        for constituency in [None, Some(number)] {
            self.sums.entry(constituency).or_default().add(&figures);
        }
        Ok(())
    }

    fn wrong_totals(&self) -> impl Iterator<Item = usize> {
        let is_wrong = |total: &&StatedTotal| {
            self.sums.get(&total.constituency).and_then(|sums| sums.agrees(total.position, &total.figures))
                == Some(false)
        };
        self.stated.iter().filter(is_wrong).map(|total| total.line)
    }
}
