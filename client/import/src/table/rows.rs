//! Reads a table's rows into a [`Grid`], and accounts for each one.

use super::cells::GridCell;
use super::grid::CELLS_MAX;
use super::scanner::{RowKind, RowScanner};
use super::{Doubt, Grid, GridRow, Problem, ReadingError, Role, TableInput};
use std::collections::BTreeMap;
use std::io::Read;
use tamga_author::election::STATIONS_MAX;
use tamga_tables::read::vocabulary::recognise_heading;
use tamga_tables::read::{Defect, Heading, Marks, Row, Table, TableError, words};

/// The heading of the column that is added to a table without stations.
const WHOLE_HEADING: &str = "(whole contest)";

/// The treatment of rows that cannot be read at all.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnreadableRows {
    Listed,
    Fatal,
}

/// Each subheading, with the index of the first row below it.
type Sections = Vec<(usize, String)>;

pub(super) fn open_table<'a>(input: &TableInput, file: &'a [u8]) -> Result<(Table<&'a [u8]>, Heading), TableError> {
    let mut table = input.open_stream(file)?;
    match input.mapping.stations_row {
        Some(line) => table.transpose_from_row(line)?,
        None => drop(table.transpose_station_columns()?),
    }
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
fn require_values(row: &Row<'_>, kind: RowKind) -> Result<(), TableError> {
    row.require_readable()?;
    let line = row.line;
    match kind {
        RowKind::Damaged(Defect::ErrorValue { column }) => {
            Err(TableError::Formula { line, text: row.text(column - 1).into() })
        }
        RowKind::Damaged(defect @ Defect::Uncomputed) => Err(TableError::Row { line, defect }),
        _ => Ok(()),
    }
}

impl Grid {
    /// Reads a table. Only the columns that the user or the mapping names have a role afterwards.
    pub fn read(input: &TableInput) -> Result<Self, ReadingError> {
        Self::read_at_most(input, 2 * STATIONS_MAX, input.mapping.columns.contains_key(WHOLE_HEADING))
    }

    /// Like [`Self::read`], but also accepts a table that has only the totals of each contest.
    pub fn read_stations_or_totals(input: &TableInput) -> Result<Self, ReadingError> {
        Self::read_at_most(input, 2 * STATIONS_MAX, true)
    }

    pub(super) fn read_at_most(
        input: &TableInput,
        rows_max: usize,
        may_lack_stations: bool,
    ) -> Result<Self, ReadingError> {
        let mut files = input.list_files();
        let (mut grid, mut lines) = Self::read_file(input, files.next().unwrap_or_default(), rows_max)?;
        for file in files {
            let skipped_rows = input.skipped_rows.iter().filter_map(|row| row.checked_sub(lines)).collect();
            let rest = TableInput {
                sheet: input.sheet.clone(),
                columns: input.columns.clone(),
                skipped_rows,
                mapping: input.mapping.clone(),
                log: input.log.clone(),
                ..TableInput::default()
            };
            let (other, length) = Self::read_file(&rest, file, rows_max)?;
            grid.add_file(other, lines)?;
            lines += length;
        }
        grid.may_lack_stations = may_lack_stations;
        grid.roles = input.find_present_roles(&grid.headings)?;
        grid.arrange_rows(input).map(|()| grid)
    }

    /// Reads the rows of one file. Also returns the number of its last line.
    fn read_file(input: &TableInput, file: &[u8], rows_max: usize) -> Result<(Self, u64), ReadingError> {
        let (mut table, heading) = open_table(input, file)?;
        let mut grid = Self::new(heading.names.clone(), input)?;
        let sections = grid.read_rows(&mut table, &heading, input, rows_max, UnreadableRows::Listed)?;
        // The rows below such a heading look like any others, and must not be filed.
        let removal = grid.problems.iter().find(|one| matches!(one.problem, Problem::Defect(Defect::RemovalHeading)));
        if let Some(removal) = removal {
            return Err(TableError::Row { line: removal.row, defect: Defect::RemovalHeading }.into());
        }
        grid.require_rows()?;
        grid.add_subheading_columns(&sections);
        if table.separator().is_some() && lacks_last_line_end(file) {
            let last = grid.rows.last().filter(|row| row.line == table.line());
            grid.open_cell = last.map(|row| (row.line, heading.names.len().saturating_sub(1)));
        }
        Ok((grid, table.line()))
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
        let max = rows_max.min(CELLS_MAX / self.headings.len().max(1));
        let read = self.select(|role| role.is_figure() || matches!(role, Role::Field(_)));
        let mut scanner = RowScanner::new(table, heading, self.key, read, input)?;
        if unreadable == UnreadableRows::Fatal {
            scanner.screen.search_every_cell();
        }
        self.remarks.extend(table.titles().iter().map(|(line, cells)| (*line, cells.join(" "))));
        let mut sections = Sections::new();
        let mut count = 0;
        while let Some(source) = table.next_unchecked_row()? {
            let line = source.line;
            let (kind, row) = scanner.scan(&source);
            let is_skipped = scanner.is_skipped(line);
            if unreadable == UnreadableRows::Fatal {
                require_values(&source, if is_skipped { RowKind::Note } else { kind })?;
            } else if source.too_long && source.lines > 1 && source.defect().is_none() {
                // An unclosed quotation mark has swallowed the following rows into one cell.
                return Err(TableError::TooLong { line });
            }
            if matches!(kind, RowKind::Subheading | RowKind::Note | RowKind::Total) && self.remarks.len() < max {
                let texts = row.cells.iter().filter_map(|cell| match cell {
                    GridCell::Text(text) => Some(text.0.as_str()),
                    GridCell::Blank | GridCell::Figure(_) => None,
                });
                self.remarks.push((line, texts.collect::<Vec<_>>().join(" ")));
            }
            if matches!(kind, RowKind::Empty | RowKind::Subheading | RowKind::RepeatedHeading) {
                continue;
            }
            count += 1;
            if count > max {
                return Err(TableError::TooManyRows { max });
            }
            let row = source.require_readable().is_ok().then_some(row);
            if kind == RowKind::Total {
                self.totals.extend(row);
                continue;
            }
            let subheading = scanner.screen.subheading();
            if let Some(text) = subheading.filter(|text| sections.last().is_none_or(|(_, last)| last != text)) {
                sections.push((self.rows.len(), text.to_owned()));
            }
            if let Some(doubt) = self.doubts.last_mut().filter(|doubt| Some(doubt.row) == scanner.other_heading) {
                doubt.lines = doubt.row..=line;
            }
            match kind {
                RowKind::OtherHeading => {
                    self.doubts.push(Doubt::from_row(line, Problem::OtherHeading { heading: line }))
                }
                _ if is_skipped => self.skipped.push(line),
                RowKind::Damaged(defect) => self.problems.push(Problem::Defect(defect).in_row(line)),
                _ if row.is_none() => self.problems.push(Problem::Unreadable.in_row(line)),
                RowKind::Note => self.skipped.push(line),
                _ => {
                    self.rows.extend(row);
                    continue;
                }
            }
            self.set_aside.extend(row);
        }
        let (omitted, defects) = scanner.screen.finish();
        self.omitted = omitted;
        for (line, defect) in defects {
            match defect {
                // Totals are checked once the columns are known.
                Defect::WrongCount { .. } | Defect::WrongTotal => {}
                _ if input.skipped_rows.contains(&line) => self.skipped.push(line),
                _ => self.problems.push(Problem::Defect(defect).in_row(line)),
            }
        }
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
        self.rows.iter().for_each(|row| row.infer_marks(&mut self.marks));
        self.select_contest()?;
        self.doubt_marked_rows();
        self.spread_piles()?;
        self.merge_spellings(&input.mapping.spellings);
        self.add_differences(input);
        if self.may_lack_stations && self.rows.len() == 1 && self.find_places(&Role::Station, "station").is_empty() {
            self.add_whole_station();
        }
        // A choice may name a pile, which has only now become a column.
        for (role, stated) in self.roles.iter_mut().zip(input.find_stated_roles(&self.headings)?) {
            *role = role.take().or(stated);
        }
        self.is_stated = self.roles.iter().map(Option::is_some).collect();
        Ok(())
    }

    /// Gives a table of totals a column of stations, so that each contest has one station with all its ballots.
    pub(super) fn add_whole_station(&mut self) {
        self.key = self.headings.len();
        self.add_column(WHOLE_HEADING.to_owned(), Marks::default());
        self.assign(&[self.key], &Role::Station);
        self.rows.iter_mut().for_each(|row| row.cells[self.key] = GridCell::from_text("all".to_owned()));
    }

    /// Numbers the rows in a new column of stations, so that the others can be examined while that one is unknown.
    pub fn number_rows(&mut self) {
        self.add_whole_station();
        self.is_stated.push(true);
        self.rows.iter_mut().for_each(|row| row.cells[self.key] = GridCell::from_text(format!("row {}", row.line)));
    }

    /// Returns the row that would name the stations, if the first column has the headings of a protocol's figures.
    pub fn find_row_of_stations(&self) -> Option<u64> {
        let is_line = |row: &GridRow| {
            let meaning = recognise_heading(&row.text(0));
            matches!(meaning, Some("roll" | "invalid" | "other/took-part" | "other/valid" | "other/issued"))
        };
        let first = self.rows.iter().position(is_line).filter(|first| *first < 3)?;
        let line = self.rows[first].line.saturating_sub(1);
        (self.rows.iter().filter(|row| is_line(row)).count() > 1).then_some(line)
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
                cell = starts.get(&index).map_or(cell, |text| GridCell::from_text(text.clone()));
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
