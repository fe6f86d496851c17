//! Streams a table of voters' names, which may cover the whole country, and accounts for every row in it.

use crate::voter_list::VoterListError;
use std::io::Read;
use tamga_author::election::import::{OmittedView, format_skipped_totals, list_rows};
use tamga_author::registry::{PersonalNumber, parse_number_cell};
use tamga_tables::read::{Heading, Omissions, Role, Row, Screen, Table, TableError, Usage};
use tamga_words::{Language, say};

/// The maximum number of rows without a valid personal number that are remembered. A message lists fewer.
const UNREADABLE_ROWS_MAX: usize = 1_000;

/// The rows and columns of a table of names that were not used. It holds no names or personal numbers.
#[derive(Debug, Default)]
pub struct SkippedNames {
    omitted: Omissions,
    /// The line numbers of the first rows that have no valid personal number.
    unreadable: Vec<u64>,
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
    mut table: Table<impl Read>,
    (heading, pin, names): (&Heading, usize, &[usize]),
    mut add: impl FnMut(&PersonalNumber, &Row<'_>) -> Result<(), VoterListError>,
) -> Result<SkippedNames, VoterListError> {
    let mut usage = Usage::default();
    // With a second required column, the screen recognises a station's name as a subheading, as it does in a roll.
    usage.required = vec![pin, names.first().copied().unwrap_or(pin)];
    usage.optional = names.to_vec();
    let mut screen = Screen::new(&mut table, heading, usage)?;
    let mut unreadable = Vec::new();
    while let Some(row) = table.next_row()? {
        let line = row.line;
        if screen.inspect(&row).map_err(|defect| TableError::Row { line, defect })? != Role::Data {
            continue;
        }
        if row.too_long {
            return Err(TableError::TooLong { line }.into());
        }
        if row.undecodable().is_some() {
            return Err(TableError::Undecodable { line, encoding: row.encoding().name() }.into());
        }
        match parse_number_cell(&row.text(pin)) {
            Ok(number) => add(&number, &row)?,
            Err(_) if unreadable.len() < UNREADABLE_ROWS_MAX => unreadable.push(line),
            Err(_) => {}
        }
    }
    let (omitted, defects) = screen.finish();
    match defects.first() {
        Some(&(line, defect)) => Err(TableError::Row { line, defect }.into()),
        None => Ok(SkippedNames { omitted, unreadable, ..SkippedNames::default() }),
    }
}
