//! Reads a small table into memory, keeping the requested columns and omitting totals and empty rows.

use super::error::{Defect, TableError};
use super::figure::{Marks, NotWhole};
use super::heading::{Column, Heading};
use super::labels::Noun;
use super::screen::{Omissions, Role, Screen, Usage};
use super::table::{Kind, Table};
use std::io::Read;
use tamga_words::spelling::plain;

/// A single table cell, with its text and type.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Cell {
    /// The cell's text, trimmed and with whitespace collapsed.
    pub text: String,
    /// The cell's type in a workbook.
    pub kind: Kind,
}

/// One data row, with the requested columns in the order requested.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The line on which the row starts, from 1. In a workbook this is the row number.
    pub line: u64,
    /// One cell for each requested column, empty if the table lacks that column.
    pub cells: Vec<Cell>,
    marks: std::sync::Arc<[Marks]>,
}

impl Record {
    /// Returns a cell's text.
    #[must_use]
    pub fn text(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", |cell| &cell.text)
    }

    /// Reads a number that stands alone or is labelled as a `noun`, such as `УИК № 5` for a station.
    ///
    /// # Errors
    /// Returns [`NotWhole`] if there is no single whole number, or if the words describe something else.
    pub fn figure_as(&self, noun: Noun, column: usize) -> Result<u64, NotWhole> {
        self.marks_of(column).read_as(noun, self.text(column))
    }

    fn marks_of(&self, column: usize) -> Marks {
        let kind = self.cells.get(column).map(|cell| cell.kind).unwrap_or_default();
        kind.marks(self.marks.get(column).copied().unwrap_or_default())
    }

    /// Parses a cell as a whole number. Whether `1,000` has a thousands separator or a decimal comma is inferred from
    /// the rest of the column.
    ///
    /// # Errors
    /// Returns a [`NotWhole`] that says why the cell is not a whole number.
    pub fn figure(&self, column: usize) -> Result<u64, NotWhole> {
        self.marks_of(column).read(self.text(column))
    }
}

/// The heading and data rows of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Records {
    /// The heading, including the columns that were not requested.
    pub heading: Heading,
    /// The data rows.
    pub rows: Vec<Record>,
    /// The line numbers of the totals rows that were skipped.
    pub totals: Vec<u64>,
    /// The number of empty rows that were skipped.
    pub empty: u64,
}

/// The result of reading a table: its data rows, subheadings, skipped rows and columns, and defects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableContents {
    /// The heading and the data rows, including those that have a defect.
    pub records: Records,
    /// The text of each subheading, with its line.
    pub subheadings: Vec<(u64, String)>,
    /// The rows and columns that were left out.
    pub omitted: Omissions,
    /// The defects found in the rows, each with its line number. Nothing may be imported unless this is empty.
    pub defects: Vec<(u64, Defect)>,
}

/// Whether a cell with an error value such as `#N/A` ends the reading, or is listed among the defects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ErrorValues {
    Stop,
    List,
}

impl<R: Read> Table<R> {
    pub(super) fn read_contents(
        mut self,
        columns: &[Column<'_>],
        first_summed: usize,
        rows_max: usize,
        error_values: ErrorValues,
    ) -> Result<TableContents, TableError> {
        let heading = self.heading(columns)?;
        let places = |due: bool| {
            let found = columns.iter().zip(&heading.places).filter(|(column, _)| column.due == due);
            found.filter_map(|(_, place)| *place).collect()
        };
        let summed = heading.places.iter().skip(first_summed).flatten().copied().collect();
        let mut screen = Screen::from_heading(
            &mut self,
            &heading,
            Usage { required: places(true), optional: places(false), summed },
        )?;
        screen.search_every_cell();
        // Without any required column, rows are people, who may be grouped by their stations.
        let has_column =
            |title: &str| columns.iter().zip(&heading.places).any(|(one, at)| one.title == title && at.is_some());
        screen.has_station_subheadings |=
            columns.iter().all(|column| !column.due) && ["name", "surname", "given-name"].into_iter().any(has_column);
        let corrections = self.corrections.take().unwrap_or_default();
        let mut rows: Vec<(u64, Vec<Cell>)> = Vec::new();
        let mut defects = Vec::new();
        let mut empty = 0;
        let mut marks = vec![Marks::default(); columns.len()];
        while let Some(row) = self.next_unchecked_row()? {
            let line = row.line;
            row.require_readable()?;
            match screen.inspect(&row) {
                _ if corrections.skipped_rows.contains(&line) => {
                    corrections.log.lock().skipped.push(line);
                    continue;
                }
                Ok(Role::Data) => {}
                Ok(role) => {
                    empty += u64::from(role == Role::Empty);
                    continue;
                }
                Err(Defect::ErrorValue { column }) if error_values == ErrorValues::Stop => {
                    return Err(TableError::Formula { line, text: row.text(column - 1).into_owned() });
                }
                Err(defect @ Defect::Uncomputed) => return Err(TableError::Row { line, defect }),
                Err(defect) => defects.push((line, defect)),
            }
            if rows.len() == rows_max {
                return Err(TableError::TooManyRows { max: rows_max });
            }
            let cell = |place: &Option<usize>| {
                place.map_or_else(Cell::default, |place| Cell { text: plain(&row.text(place)), kind: row.kind(place) })
            };
            let cells: Vec<Cell> = heading.places.iter().map(cell).collect();
            for (place, cell) in cells.iter().enumerate() {
                if cell.kind == Kind::Text {
                    marks[place].learn(&cell.text);
                }
            }
            rows.push((line, cells));
        }
        let subheadings = std::mem::take(&mut screen.subheadings);
        let (omitted, late_defects) = screen.finish();
        defects.extend(late_defects.into_iter().filter(|(line, _)| !corrections.skipped_rows.contains(line)));
        defects.sort_by_key(|(line, _)| *line);
        if rows.is_empty() {
            let first = defects.first().map(|(line, defect)| TableError::Row { line: *line, defect: *defect });
            return Err(first.unwrap_or(TableError::NoRows));
        }
        let marks: std::sync::Arc<[Marks]> = marks.into();
        let rows = rows.into_iter().map(|(line, cells)| Record { line, cells, marks: marks.clone() }).collect();
        let records = Records { heading, rows, totals: omitted.totals.clone(), empty };
        Ok(TableContents { records, subheadings, omitted, defects })
    }
}
