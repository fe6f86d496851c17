//! Yields the rows of the tables that grow with the number of stations, so that they are never all in memory.
//!
//! Early on result night, the table of uncounted ballots has a row for almost every unit in every constituency.

use super::certain::{DOUBTS, UNCOUNTED};
use super::units::FILE as UNITS;
use super::{Stamp, TableBuilder};
use crate::verify::{CertainView, ResultsView};
use tamga_ledger::definition::Definition;
use tamga_spreadsheets::{Cell, Form, Table as Sheet, WriteError, stream_workbook};
use tamga_words::Language;

/// Whether the long tables are built with their rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LongRows {
    Included,
    Omitted,
}

impl<'a> TableBuilder<'a> {
    /// Creates a builder whose labels are in `language`.
    #[must_use]
    pub const fn new(
        results: &'a ResultsView,
        certain: &'a CertainView,
        definition: &'a Definition,
        stamp: &'a Stamp,
        language: Language,
    ) -> Self {
        Self { results, certain: Some(certain), definition, stamp, language }
    }

    /// Returns a workbook with a sheet for each table.
    ///
    /// # Errors
    /// Fails if a table is too large for a sheet.
    pub fn workbook(&self) -> Result<Vec<u8>, WriteError> {
        let tables = self.start_tables().into_iter();
        stream_workbook(tables.map(|(name, table)| (table, self.remaining_rows(name, Form::Workbook))).collect())
    }

    /// Returns all result tables, without the rows that [`remaining_rows`](Self::remaining_rows) yields.
    #[must_use]
    pub fn start_tables(&self) -> Vec<(&'static str, Sheet)> {
        self.all_tables(LongRows::Omitted)
    }

    /// Yields the rows that complete one of the tables from [`start_tables`](Self::start_tables).
    pub fn remaining_rows(&self, file: &'static str, form: Form) -> Box<dyn Iterator<Item = Vec<Cell>> + '_> {
        match file {
            UNITS if form == Form::Plain => Box::new(self.unit_rows()),
            UNITS => Box::new(self.unit_rows().chain(self.remote_unit_rows())),
            UNCOUNTED | DOUBTS => Box::new(self.cause_rows(file)),
            _ => Box::new(std::iter::empty()),
        }
    }
}
