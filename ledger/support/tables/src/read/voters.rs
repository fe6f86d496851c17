//! Finds the heading of a table of voters.
//!
//! Headings are shown, logged and saved, so a voter's row must never pass for one. Where a row may be a voter's, the
//! columns are known only by their numbers.

use super::corrections::column_keys;
use super::error::TableError;
use super::heading::{Column, Heading, ROWS_MAX, find, listed, places_of};
use super::table::Table;
use std::io::Read;

/// A personal number has at least this many digits, even if it is damaged. A date has fewer.
const PERSONAL_DIGITS_MIN: usize = 9;

impl<R: Read> Table<R> {
    /// Like [`Self::heading`], for a table of voters. It needs no heading if the required columns are chosen by number.
    ///
    /// # Errors
    /// The same as for [`Self::heading`], but no error quotes a voter's row.
    pub fn read_voter_heading(&mut self, columns: &[Column<'_>]) -> Result<Heading, TableError> {
        let corrections = self.corrections.get_or_insert_default().clone();
        let mut unnamed = Vec::new();
        let mut has_voters = false;
        let mut rows = 0;
        self.peek_rows(|row| {
            unnamed.resize(unnamed.len().max(row.width()), String::new());
            has_voters |= (0..row.width()).any(|index| is_number(&row.text(index), PERSONAL_DIGITS_MIN));
            rows += 1;
            rows < ROWS_MAX
        })?;
        let list_missing = |names: &[String]| -> Vec<String> {
            let found = columns.iter().zip(corrections.match_columns(names, columns));
            found.filter(|(column, places)| column.due && places.is_empty()).map(|(one, _)| one.wanted()).collect()
        };
        let locate = |heading: Heading| {
            let names = if heading.names.is_empty() { &unnamed } else { &heading.names };
            let line = heading.line.max(1);
            let places = find(names, columns, line, Some(&corrections))?;
            let missing = list_missing(names).join(", ");
            if !missing.is_empty() {
                return Err(TableError::Columns { line, missing, there: listed(&column_keys(names)) });
            }
            Ok(Heading { places, ..heading })
        };
        if list_missing(&unnamed).is_empty() {
            return locate(self.heading_unless(&[], |cells| may_be_voter(cells, columns))?);
        }
        let found = self.heading(columns);
        let logged = corrections.log.lock().headings.clone();
        // In a list of nothing but names, the first one looks like a heading.
        let is_doubtful = found.is_err() && !has_voters && !logged.is_empty() && !is_recognised(&logged, columns);
        if is_doubtful || may_be_voter(&logged, columns) { locate(Heading::default()) } else { found }
    }
}

/// Returns whether a cell is a number of at least this many digits, perhaps with an exponent or a mistyped letter.
fn is_number(cell: &str, digits_min: usize) -> bool {
    cell.matches(char::is_numeric).count() >= digits_min && cell.matches(char::is_alphabetic).count() <= 1
}

fn is_recognised(cells: &[String], columns: &[Column<'_>]) -> bool {
    columns.iter().any(|column| !places_of(cells, column.names).is_empty())
}

/// Returns whether a row has a personal number, or has another number and no known heading.
fn may_be_voter(cells: &[String], columns: &[Column<'_>]) -> bool {
    let has_number = cells.iter().any(|cell| cell.starts_with(char::is_numeric) && is_number(cell, 1));
    let numbers_columns = cells.iter().all(|cell| cell.parse::<u8>().is_ok());
    cells.iter().any(|cell| is_number(cell, PERSONAL_DIGITS_MIN))
        || (has_number && !numbers_columns && !is_recognised(cells, columns))
}
