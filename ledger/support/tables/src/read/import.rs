//! The interface through which importers read a table that fits into memory.
//!
//! An importer sees the rows only inside the function that it passes to [`Table::import`]. Its result is released only
//! if no row has a defect and every important unread column has been confirmed, and only together with the list of what
//! was left out or filled in.

use super::error::{Defect, TableError};
use super::heading::Column;
use super::records::{Cell, ErrorValues, Record, TableContents};
use super::screen::{Omissions, UnreadColumn};
use super::table::Table;
use super::vocabulary::{is_ditto, place_key};
use std::collections::BTreeSet;
use std::io::Read;

type RowFilter<'a> = &'a dyn Fn(&Record) -> bool;

/// Describes what an importer reads from a table, and what the user has confirmed.
pub struct ImportPlan<'a> {
    columns: &'a [Column<'a>],
    rows_max: usize,
    first_summed: usize,
    is_important: &'a dyn Fn(&UnreadColumn) -> bool,
    ignored: &'a [String],
    filled: Option<(usize, RowFilter<'a>)>,
    places: Option<(&'a [usize], RowFilter<'a>)>,
    error_values: ErrorValues,
}

impl<'a> ImportPlan<'a> {
    /// Creates a plan for a list of at most `rows_max` rows. A total must state the number of rows, no cell is filled
    /// from above, and an unread column that [looks important](UnreadColumn::looks_important) stops the import.
    #[must_use]
    pub fn new(columns: &'a [Column<'a>], rows_max: usize) -> Self {
        Self {
            columns,
            rows_max,
            first_summed: columns.len(),
            is_important: &|column| column.looks_important(&[]),
            ignored: &[],
            filled: None,
            places: None,
            error_values: ErrorValues::Stop,
        }
    }

    /// Sets which unread columns stop the import, unless `ignored` has their heading or number.
    #[must_use]
    pub fn confirming(self, is_important: &'a dyn Fn(&UnreadColumn) -> bool, ignored: &'a [String]) -> Self {
        Self { is_important, ignored, ..self }
    }

    /// Fills the empty cells of one column from above, in the rows that `needs_value` accepts, because a spreadsheet
    /// saves merged cells as one value followed by empty cells. The rows are listed in [`Omissions::filled_down`].
    ///
    /// A subheading replaces the value for the rows below it. If two consecutive rows state the same value, the column
    /// has no merged cells, and nothing is filled.
    #[must_use]
    pub fn filling_down(self, column: usize, needs_value: RowFilter<'a>) -> Self {
        Self { filled: Some((column, needs_value)), ..self }
    }

    /// Fills merged cells and ditto marks in columns of territories, which are listed from the largest to the smallest.
    /// A territory never continues past a subheading, or into another of the larger ones.
    #[must_use]
    pub fn filling_places(self, columns: &'a [usize], needs_value: RowFilter<'a>) -> Self {
        Self { places: Some((columns, needs_value)), ..self }
    }

    /// Reports every cell with an error value such as `#N/A`, instead of stopping at the first.
    #[must_use]
    pub fn listing_error_values(self) -> Self {
        Self { error_values: ErrorValues::List, ..self }
    }
}

impl std::fmt::Debug for ImportPlan<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportPlan").field("columns", &self.columns).finish_non_exhaustive()
    }
}

/// An importer's result, which can only be taken together with what the import left out.
#[derive(Debug)]
#[must_use]
pub struct ImportOutcome<T> {
    value: T,
    omitted: Omissions,
}

impl<T> ImportOutcome<T> {
    /// Passes the result to `report`, along with the omissions that the user must be shown.
    pub fn report<U>(self, report: impl FnOnce(T, Omissions) -> U) -> U {
        report(self.value, self.omitted)
    }
}

/// All the reasons why a table was not imported. There is at least one.
#[derive(Debug)]
pub struct ImportErrors<F> {
    /// An error about the whole table, such as a missing or unconfirmed column.
    pub table: Option<TableError>,
    /// The errors in single rows, each with its line number, in ascending order.
    pub rows: Vec<(u64, F)>,
}

impl<F> From<TableError> for ImportErrors<F> {
    fn from(error: TableError) -> Self {
        Self { table: Some(error), rows: Vec::new() }
    }
}

impl<R: Read> Table<R> {
    /// Reads the table as `plan` describes, and converts it with `convert`, which adds an error for each invalid row to
    /// the list that it is given. `from_defect` turns a defect that the reader found into such an error.
    ///
    /// # Errors
    /// [`ImportErrors`] if the table is unusable, an important column is unconfirmed, or any row has an error.
    pub fn import<T, F>(
        self,
        plan: &ImportPlan<'_>,
        from_defect: impl Fn(u64, Defect) -> F,
        convert: impl FnOnce(&TableContents, &mut Vec<(u64, F)>) -> Result<T, TableError>,
    ) -> Result<ImportOutcome<T>, ImportErrors<F>> {
        let columns = plan.columns;
        let corrections = self.corrections.clone().unwrap_or_default();
        let mut contents = self.read_contents(columns, plan.first_summed, plan.rows_max, plan.error_values)?;
        if let Some((index, needs_value)) = plan.filled
            && let Some(column) = columns.get(index)
        {
            contents.omitted.filled_down = fill_down(&mut contents, index, needs_value);
            let heading = &contents.records.heading;
            let name = heading.places[index].and_then(|place| heading.names.get(place)).map(String::as_str);
            name.or(column.names.first().copied()).unwrap_or_default().clone_into(&mut contents.omitted.filled_column);
        }
        if let Some((places, needs_value)) = plan.places {
            fill_places(&mut contents, places, needs_value);
        }
        corrections.log.lock().omitted.clone_from(&contents.omitted);
        let mut rows = Vec::new();
        let value = convert(&contents, &mut rows)?;
        if plan.first_summed < columns.len() {
            drop_explained_defects(&mut contents, plan.first_summed, &rows);
        }
        // The cells of a row with a defect may be in the wrong columns, so other errors in it would mislead.
        contents.defects.dedup_by_key(|(line, _)| *line);
        rows.retain(|(line, _)| contents.defects.binary_search_by_key(line, |(line, _)| *line).is_err());
        rows.extend(contents.defects.iter().map(|(line, defect)| (*line, from_defect(*line, *defect))));
        rows.sort_by_key(|(line, _)| *line);
        let is_important = |column: &UnreadColumn| (plan.is_important)(column) && !column.is_among(plan.ignored);
        let table =
            corrections.require_confirmation(&contents.records.heading.names, &contents.omitted, &is_important).err();
        if table.is_some() || !rows.is_empty() {
            return Err(ImportErrors { table, rows });
        }
        Ok(ImportOutcome { value, omitted: contents.omitted })
    }
}

/// Drops the defect of each row of figures that is too short, if the row has no figures yet or the importer has already
/// named the missing ones.
fn drop_explained_defects<F>(contents: &mut TableContents, first_summed: usize, errors: &[(u64, F)]) {
    let is_blank = |row: &&Record| row.cells.iter().skip(first_summed).all(|cell| cell.text.is_empty());
    let blank = contents.records.rows.iter().filter(is_blank).map(|row| row.line);
    let explained: BTreeSet<u64> = errors.iter().map(|(line, _)| *line).chain(blank).collect();
    contents.defects.retain(|(line, defect)| {
        !(matches!(defect, Defect::Width { cells, expected } if cells < expected) && explained.contains(line))
    });
}

/// Implements [`ImportPlan::filling_down`], and returns the line numbers of the rows that were filled.
fn fill_down(contents: &mut TableContents, column: usize, needs_value: RowFilter<'_>) -> Vec<u64> {
    let rows = &mut contents.records.rows;
    let mut subheadings = contents.subheadings.iter().peekable();
    let is_merged = may_be_merged(rows, column);
    let mut above = Cell::default();
    let mut filled = Vec::new();
    for row in rows {
        while let Some((_, text)) = subheadings.next_if(|(line, _)| *line < row.line) {
            above = Cell { text: text.clone(), ..Cell::default() };
        }
        let has_ditto = is_ditto(row.text(column));
        if !row.text(column).is_empty() && !has_ditto {
            above = row.cells[column].clone();
        } else if !above.text.is_empty() && (has_ditto || (is_merged && needs_value(row))) {
            row.cells[column] = above.clone();
            filled.push(row.line);
        }
    }
    filled
}

/// Returns whether a column may have merged cells. It has none if two consecutive rows name the same place.
fn may_be_merged(rows: &[Record], column: usize) -> bool {
    let repeats = |pair: &[Record]| {
        pair.iter().all(|row| !row.text(column).is_empty())
            && place_key(pair[0].text(column)) == place_key(pair[1].text(column))
    };
    !rows.windows(2).any(repeats)
}

/// Implements [`ImportPlan::filling_places`].
fn fill_places(contents: &mut TableContents, columns: &[usize], needs_value: RowFilter<'_>) {
    let TableContents { records, omitted, .. } = contents;
    for (level, &column) in columns.iter().enumerate() {
        let Some(place) = records.heading.places.get(column).copied().flatten() else { continue };
        let is_merged = may_be_merged(&records.rows, column);
        let section = |row: &Record| omitted.subheadings.partition_point(|line| *line < row.line);
        let mut filled = Vec::new();
        for index in 1..records.rows.len() {
            let [above, row] = &mut records.rows[index - 1..=index] else { continue };
            let continues = section(above) == section(row)
                && columns[..level].iter().all(|outer| above.text(*outer) == row.text(*outer));
            let is_covered = is_merged && continues && row.text(column).is_empty() && needs_value(row);
            if !above.text(column).is_empty() && (is_covered || is_ditto(row.text(column))) {
                row.cells[column] = above.cells[column].clone();
                filled.push(row.line);
            }
        }
        if !filled.is_empty() {
            omitted.filled_places.push((records.heading.names[place].clone(), filled));
        }
    }
}
