//! Streams a table of voters' names, which may cover the whole country, and accounts for every row in it.

use crate::voter_list_error::VoterListError;
use std::io::Read;
use std::ops::ControlFlow;
use tamga_author::registry::PersonalNumber;
use tamga_import::election::{OmittedView, format_skipped_totals, list_rows};
use tamga_import::roll::parse_number_cell;
use tamga_tables::read::{Heading, Omissions, Row, Table, TableError, Usage};
use tamga_words::spelling::{has_old_font_letters, is_garbled};
use tamga_words::{Language, say};

/// The maximum number of rows that are remembered for each kind of notice. A message lists fewer.
const ROWS_REMEMBERED_MAX: usize = 1_000;

/// The rows and columns of a table of names that were not used. It holds no names or personal numbers.
#[derive(Debug, Default)]
pub struct SkippedNames {
    omitted: Omissions,
    /// The line numbers of the first rows that have no valid personal number.
    unreadable: Vec<u64>,
    /// The line numbers of the first rows whose name was damaged by a wrong encoding.
    damaged: Vec<u64>,
    pub(crate) repeated: u64,
    pub(crate) not_on_roll: u64,
}

impl SkippedNames {
    /// Returns one line of text for each kind of skipped row or column.
    #[must_use]
    pub fn text(&self, language: Language) -> String {
        let mut lines = Vec::new();
        if !self.unreadable.is_empty() {
            let rows = list_rows(&self.unreadable);
            lines.push(say!(language, "left out for lack of a valid personal number: rows {rows}", rows));
        }
        if !self.damaged.is_empty() {
            lines.push(say!(
                language,
                "names with lost or garbled letters, which will not match the voters' documents: rows {rows}. Save the \
                 original as .xlsx or as CSV UTF-8",
                rows = list_rows(&self.damaged)
            ));
        }
        if self.repeated > 0 {
            lines.push(say!(language, "rows left out because they repeat a voter: {count}", count = self.repeated));
        }
        if self.not_on_roll > 0 {
            let count = self.not_on_roll;
            lines.push(say!(language, "rows left out because the voter is not on the roll: {count}", count));
        }
        let mut text = format_skipped_totals(&self.omitted.totals, language);
        text += &OmittedView::from(self.omitted.clone()).text(language);
        text.extend(lines.into_iter().map(|line| line + "\n"));
        text
    }
}

/// Passes each voter's personal number and row to `add`. The table's `heading` has already been read, and `pin` and
/// `names` are the indexes of the columns in use.
///
/// A damaged row or a wrong total is an error, because names may be missing or belong to other voters. A row without a
/// valid personal number is only reported: it cannot be matched to anyone, and should not stop the registry.
pub(crate) fn read_name_rows(
    table: Table<impl Read>,
    (heading, pin, names): (&Heading, usize, &[usize]),
    mut add: impl FnMut(&PersonalNumber, &Row<'_>) -> Result<(), VoterListError>,
) -> Result<SkippedNames, VoterListError> {
    // With a second required column, the reader recognises a station's name as a subheading, as it does in a roll.
    let required = vec![pin, names.first().copied().unwrap_or(pin)];
    let usage = Usage { required, optional: names.to_vec(), ..Usage::default() };
    // The roll decides who may vote, so a column of statuses changes nothing here.
    let mut rows = table.stream(heading, usage)?.listing_unread_columns().obeying_corrections();
    let mut skipped = SkippedNames::default();
    let mut read_row = |row: &Row<'_>| -> Result<(), VoterListError> {
        let line = row.line;
        if row.too_long {
            return Err(TableError::TooLong { line }.into());
        }
        if row.undecodable().is_some() {
            return Err(TableError::Undecodable { line, encoding: row.encoding().name() }.into());
        }
        let Ok(number) = parse_number_cell(&row.text(pin)) else {
            remember(&mut skipped.unreadable, line);
            return Ok(());
        };
        if names.iter().any(|column| is_damaged(&row.text(*column))) {
            remember(&mut skipped.damaged, line);
        }
        add(&number, row)
    };
    let omitted = loop {
        match rows.convert_next(&mut read_row)? {
            ControlFlow::Continue((line, read)) => read.map_err(|defect| TableError::Row { line, defect })??,
            ControlFlow::Break(omitted) => break omitted,
        }
    };
    Ok(SkippedNames { omitted, ..skipped })
}

fn remember(lines: &mut Vec<u64>, line: u64) {
    if lines.len() < ROWS_REMEMBERED_MAX {
        lines.push(line);
    }
}

fn is_damaged(name: &str) -> bool {
    name.contains('?') || has_old_font_letters(name) || is_garbled(name)
}
