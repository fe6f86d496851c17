//! Recognises the columns of typed protocols that are headed as a commission publishes them, not as the template is.

use super::{Grid, GridRow, ReadingError, Role};
use std::io::Read;
use tamga_author::election::form_lines::find_valid_line;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Form;
use tamga_tables::read::vocabulary::{PLACE_NAME, ROW_NUMBER, recognise_heading};
use tamga_tables::read::{Table, TableError, is_one_of, words};

/// The number of leading rows that are searched for the heading of the stations' column.
const HEADING_ROWS_MAX: usize = 10;

/// Lists the texts at the top of a table that could head the column of stations. Those of names come last.
pub(super) fn list_station_headings(table: &mut Table<impl Read>) -> Result<Vec<String>, TableError> {
    let mut found = Vec::new();
    let mut rows = 0;
    table.peek_rows(|row| {
        found.extend((0..row.width()).map(|place| row.text(place).to_string()));
        rows += 1;
        rows < HEADING_ROWS_MAX
    })?;
    found.retain(|text| !text.contains(char::is_numeric) && recognise_heading(text) == Some("station"));
    found.sort_by_key(|text| words(text).iter().any(|word| is_one_of(word, PLACE_NAME)));
    Ok(found)
}

impl Grid {
    /// Gives the columns that have no role yet the one that an export's would get. A sum such as the electorate becomes
    /// the line of the form that states it.
    pub(super) fn recognise_published_columns(&mut self, known: &Definition, form: &Form) -> Result<(), ReadingError> {
        self.identify_columns(known, form);
        self.recognise_headings()?;
        self.recognise_blank_ballots();
        let Some(settings) = known.protocols_only() else { return Ok(()) };
        let valid = Vec::from_iter(find_valid_line(form).map(|index| form.lines[index].code.clone()));
        let sums = [
            (Role::Electorate, &settings.electorate_lines),
            (Role::TookPart, &settings.took_part_lines),
            (Role::Valid, &valid),
        ];
        for (role, codes) in sums {
            if let ([column], [code]) = (&self.columns(&role)[..], &codes[..])
                && self.columns(&Role::Line(code.clone())).is_empty()
            {
                self.assign(&[*column], &Role::Line(code.clone()));
            }
        }
        Ok(())
    }

    /// Returns whether a column that was not read has numbers which may be figures of a protocol.
    pub(super) fn may_hold_results(&self, column: usize) -> bool {
        let heading = &self.headings[column];
        let numbers_rows = !heading.is_empty()
            && !heading.contains(char::is_numeric)
            && words(heading).iter().all(|word| is_one_of(word, ROW_NUMBER));
        let is_explained = match &self.roles[column] {
            Some(Role::Ignored) => self.is_stated(column),
            Some(role) => !role.is_figure(),
            None => false,
        };
        // Exports have zeros for the candidates of other ballots.
        let is_votes = self.has_role(column, Role::is_votes);
        let has_figure = |row: &GridRow| self.figure(row, column).is_ok_and(|figure| figure > 0 || !is_votes);
        !numbers_rows && !is_explained && !heading.contains('%') && self.rows.iter().any(has_figure)
    }
}
