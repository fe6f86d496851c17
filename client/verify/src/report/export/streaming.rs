//! Yields the rows of the tables that grow with the number of stations, so that a mirror never holds them all.
//!
//! Early on result night, the table of uncounted ballots has a row for almost every unit in every constituency.

use super::TableBuilder;
use super::certain::{DOUBTS, UNCOUNTED};
use super::units::FILE as UNITS;
use tamga_tables::write::{Cell, Form, Table as Sheet};

/// Whether the long tables are built with their rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LongRows {
    Included,
    Omitted,
}

impl TableBuilder<'_> {
    /// Returns all result tables, without the rows that [`remaining_rows`](Self::remaining_rows) yields.
    pub(crate) fn start_tables(&self) -> Vec<(&'static str, Sheet)> {
        self.all_tables(LongRows::Omitted)
    }

    /// Yields the rows that complete one of the tables from [`start_tables`](Self::start_tables).
    pub(crate) fn remaining_rows(&self, file: &'static str, form: Form) -> Box<dyn Iterator<Item = Vec<Cell>> + '_> {
        match file {
            UNITS if form == Form::Plain => Box::new(self.unit_rows()),
            UNITS => Box::new(self.unit_rows().chain(self.remote_unit_rows())),
            UNCOUNTED | DOUBTS => Box::new(self.cause_rows(file)),
            _ => Box::new(std::iter::empty()),
        }
    }
}
