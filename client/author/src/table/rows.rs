//! Reads a table's rows into a [`Grid`], and accounts for each one.

use super::grid::{CELLS_MAX, GridCell};
use super::{Grid, GridRow, Problem, ReadingError, Role, TableInput};
use crate::election::STATIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use tamga_tables::read::vocabulary::recognise_heading;
use tamga_tables::read::{
    Defect, Heading, Kind, Marks, Noun, Role as RowRole, Row, Screen, Table, TableError, Usage, plain, same_heading,
    words,
};

/// The treatment of rows that cannot be read at all.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnreadableRows {
    Listed,
    Fatal,
}

/// Each subheading, with the index of the first row below it.
type Sections = Vec<(usize, String)>;

impl GridRow {
    fn from_row(row: &Row<'_>, width: usize) -> Option<Self> {
        let read = |column: usize| {
            let text = row.text(column);
            match text.parse() {
                Ok(figure) if text == "0" || !text.starts_with(['0', '+']) => GridCell::Figure(figure),
                _ if text.is_empty() => GridCell::Blank,
                _ => GridCell::Text(Box::new((plain(&text), row.kind(column)))),
            }
        };
        let is_readable = !row.too_long && row.undecodable().is_none();
        is_readable.then(|| Self { line: row.line, cells: (0..width).map(read).collect() })
    }

    /// Returns whether the row is a lone sentence, such as a signature below the table.
    fn is_note(&self) -> bool {
        let mut filled = self.cells.iter().filter(|cell| **cell != GridCell::Blank);
        let (Some(GridCell::Text(cell)), None) = (filled.next(), filled.next()) else { return false };
        self.cells.len() > 2 && cell.0.contains(' ') && Marks::default().read_as(Noun::Station, &cell.0).is_err()
    }
}

pub(super) fn open_table(input: &TableInput) -> Result<(Table<&[u8]>, Heading), TableError> {
    let mut table = input.open()?;
    table.transpose_station_columns()?;
    // Most headings may be ballot numbers, so a row of figures can be the heading too.
    let heading = table.heading_unless(&[], |_| false)?;
    Ok((table, heading))
}

/// Returns whether a text file lacks its last line end, which suggests that it was cut short.
fn lacks_last_line_end(bytes: &[u8]) -> bool {
    // UTF-16 has a zero beside each line end, and old programs end a file with 0x1a.
    !matches!(bytes.iter().rfind(|byte| **byte != 0), Some(b'\n' | b'\r' | 0x1a))
}

/// Fails at a row that is too long or undecodable, or has a formula without a value.
fn require_values(row: &Row<'_>, defect: Option<Defect>) -> Result<(), TableError> {
    row.require_readable()?;
    let line = row.line;
    match defect {
        Some(Defect::ErrorValue { column }) => Err(TableError::Formula { line, text: row.text(column - 1).into() }),
        Some(defect @ Defect::Uncomputed) => Err(TableError::Row { line, defect }),
        _ => Ok(()),
    }
}

impl Grid {
    /// Reads a table. Only the columns that the user or the mapping names have a role afterwards.
    pub fn read(input: &TableInput) -> Result<Self, ReadingError> {
        Self::read_at_most(input, 2 * STATIONS_MAX)
    }

    pub(super) fn read_at_most(input: &TableInput, rows_max: usize) -> Result<Self, ReadingError> {
        let (mut table, heading) = open_table(input)?;
        let mut grid = Self::new(heading.names.clone(), input)?;
        let sections = grid.read_rows(&mut table, &heading, input, rows_max, UnreadableRows::Listed)?;
        // The rows below such a heading look like any others, and must not be filed.
        let removal = grid.problems.iter().find(|one| matches!(one.problem, Problem::Defect(Defect::RemovalHeading)));
        if let Some(removal) = removal {
            return Err(TableError::Row { line: removal.row, defect: Defect::RemovalHeading }.into());
        }
        grid.require_rows()?;
        grid.add_subheading_columns(&sections);
        grid.roles = input.find_present_roles(&grid.headings)?;
        if table.separator().is_some() && lacks_last_line_end(&input.bytes) {
            let last = grid.rows.last().filter(|row| row.line == table.line());
            grid.open_cell = last.map(|row| (row.line, heading.names.len().saturating_sub(1)));
        }
        grid.arrange_rows(input).map(|()| grid)
    }

    /// Reads the rows below `heading`. The columns that have no role yet are listed as unread.
    pub(super) fn read_rows(
        &mut self,
        table: &mut Table<impl Read>,
        heading: &Heading,
        input: &TableInput,
        rows_max: usize,
        unreadable: UnreadableRows,
    ) -> Result<Sections, TableError> {
        let width = self.headings.len();
        let max = rows_max.min(CELLS_MAX / width.max(1));
        let skipped: BTreeSet<u64> = input.skipped_rows.iter().copied().collect();
        let known = self.headings.iter().map(|heading| same_heading(heading)).filter(|key| !key.is_empty()).collect();
        let mut usage = Usage::default();
        usage.required.push(self.key);
        usage.optional = self.select(|role| role.is_figure() || matches!(role, Role::Field(_)));
        let mut screen = Screen::from_heading(table, heading, usage)?;
        if unreadable == UnreadableRows::Fatal {
            screen.search_every_cell();
        }
        let mut sections = Sections::new();
        let mut other_headings = Vec::new();
        let mut count = 0;
        while let Some(source) = table.next_unchecked_row()? {
            let line = source.line;
            let role = screen.inspect(&source);
            let is_skipped = skipped.contains(&line);
            if unreadable == UnreadableRows::Fatal {
                require_values(&source, role.err().filter(|_| !is_skipped))?;
            } else if source.too_long && source.lines > 1 && source.defect().is_none() {
                // An unclosed quotation mark has swallowed the following rows into one cell.
                return Err(TableError::TooLong { line });
            }
            if !matches!(role, Ok(RowRole::Data | RowRole::Total) | Err(_)) {
                continue;
            }
            count += 1;
            if count > max {
                return Err(TableError::TooManyRows { max });
            }
            let row = GridRow::from_row(&source, width);
            if role == Ok(RowRole::Total) {
                self.totals.extend(row);
                continue;
            }
            if let Some(text) = screen.subheading().filter(|text| sections.last().is_none_or(|(_, last)| last != text))
            {
                sections.push((self.rows.len(), text.to_owned()));
            }
            match (role, &row) {
                // Skipping such a heading must not make the rows below it look like any others.
                (Ok(_), Some(row)) if self.is_other_heading(row, &known) => other_headings.push(line),
                _ if is_skipped => self.skipped.push(line),
                (Err(defect), _) => self.problems.push(Problem::Defect(defect).in_row(line)),
                (Ok(_), None) => self.problems.push(Problem::Unreadable.in_row(line)),
                (Ok(_), Some(row)) if row.is_note() => self.skipped.push(line),
                (Ok(_), Some(_)) => {
                    self.rows.extend(row);
                    continue;
                }
            }
            self.set_aside.extend(row);
        }
        let (omitted, defects) = screen.finish();
        self.omitted = omitted;
        for (line, defect) in defects {
            match defect {
                // Totals are checked once the columns are known.
                Defect::WrongCount { .. } | Defect::WrongTotal => {}
                _ if skipped.contains(&line) => self.skipped.push(line),
                _ => self.problems.push(Problem::Defect(defect).in_row(line)),
            }
        }
        self.doubt_rows_below(&other_headings);
        Ok(sections)
    }

    /// Brings the rows into the shape that every importer sees: one for each station, with a column for each pile.
    pub(super) fn arrange_rows(&mut self, input: &TableInput) -> Result<(), ReadingError> {
        // A first row of words above rows of figures still belongs to the heading: it gives units, or a translation.
        if let [first, second, ..] = &self.rows[..]
            && !first.has_digits()
            && second.text(self.key).contains(char::is_numeric)
        {
            self.skipped.insert(0, first.line);
            self.set_aside.insert(0, self.rows.remove(0));
        }
        for row in &self.rows {
            for (cell, marks) in row.cells.iter().zip(&mut self.marks) {
                if let GridCell::Text(cell) = cell
                    && cell.1 == Kind::Text
                {
                    marks.learn(&cell.0);
                }
            }
        }
        self.select_contest()?;
        self.doubt_marked_rows();
        self.spread_piles()?;
        // A choice may name a pile, which has only now become a column.
        for (role, stated) in self.roles.iter_mut().zip(input.find_stated_roles(&self.headings)?) {
            *role = role.take().or(stated);
        }
        self.is_stated = self.roles.iter().map(Option::is_some).collect();
        Ok(())
    }

    /// Turns subheadings such as "Constituency 2" into a column, unless the table has one for such places.
    fn add_subheading_columns(&mut self, sections: &[(usize, String)]) {
        for meaning in ["region", "other/constituency", "district"] {
            let means = |text: &String| recognise_heading(text) == Some(meaning);
            let starts: BTreeMap<usize, String> = sections.iter().filter(|(_, text)| means(text)).cloned().collect();
            let noun = starts.get(&0).and_then(|text| words(text).into_iter().find(means));
            // Rows under another kind of subheading, such as a city's name, would join the place above them.
            let is_usable = starts.len() == sections.len() && !self.headings.iter().any(means);
            let Some(noun) = noun.filter(|_| is_usable) else { continue };
            let column = self.headings.len();
            self.add_column(format!("({noun})"), Marks::default());
            let mut cell = GridCell::Blank;
            for (index, row) in self.rows.iter_mut().enumerate() {
                cell = starts.get(&index).map_or(cell, |text| GridCell::Text(Box::new((text.clone(), Kind::Text))));
                row.cells[column] = cell.clone();
            }
        }
    }

    pub(super) fn require_rows(&self) -> Result<(), ReadingError> {
        match self.problems.first() {
            _ if !self.rows.is_empty() => Ok(()),
            Some(first) => Err(ReadingError::from_other(first)),
            None => Err(TableError::NoRows.into()),
        }
    }
}
