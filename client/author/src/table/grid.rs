//! A table's data rows in memory, with the role of each column.

use super::role::NAMES;
use super::{
    ColumnReading, Doubt, Mapping, Notice, Problem, Question, ReadingError, Role, RowProblem, TableInput, TableReading,
};
use crate::election::STATIONS_MAX;
use crate::election::import::OmittedView;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use tamga_tables::read::vocabulary::{is_ditto, place_key, recognise_heading};
use tamga_tables::read::{
    Defect, Heading, Kind, Marks, NotWhole, Noun, Omissions, Outline, ReadingLog, Row, Table, TableError, Usage,
    column_keys, listed, plain, same_heading, words,
};

/// The most cells that are kept in memory.
pub(super) const CELLS_MAX: usize = 16_000_000;

/// The columns that can tell apart stations with the same code, in order of preference.
pub const PLACE_KEYS: [&[Role]; 4] = [
    &[Role::District],
    &[Role::Region, Role::District],
    &[Role::Constituency, Role::District],
    &[Role::Region, Role::Constituency, Role::District],
];

/// Nearly all cells are plain figures or empty, and need no text.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum GridCell {
    Blank,
    Figure(u32),
    Text(Box<(String, Kind)>),
}

pub struct GridRow {
    pub line: u64,
    pub(super) cells: Vec<GridCell>,
}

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

    pub fn text(&self, column: usize) -> String {
        match &self.cells[column] {
            GridCell::Blank => String::new(),
            GridCell::Figure(figure) => figure.to_string(),
            GridCell::Text(cell) => cell.0.clone(),
        }
    }

    /// Returns whether a cell is empty, or has a mark for "does not apply".
    pub fn is_blank(&self, column: usize) -> bool {
        match &self.cells[column] {
            GridCell::Blank => true,
            GridCell::Figure(_) => false,
            GridCell::Text(cell) => {
                matches!(&*cell.0, "x" | "X" | "х" | "Х" | "NA" | "N/A" | "n/a" | "н/д")
                    || cell.0.chars().all(|letter| matches!(letter, '-' | '–' | '—' | '−'))
            }
        }
    }

    pub(super) fn count_figures(&self) -> usize {
        self.cells.iter().filter(|cell| matches!(cell, GridCell::Figure(_))).count()
    }

    pub(super) fn has_digits(&self) -> bool {
        (0..self.cells.len()).any(|column| self.text(column).contains(char::is_numeric))
    }

    /// Returns whether the row is a lone sentence, such as a signature below the table.
    fn is_note(&self) -> bool {
        let mut filled = self.cells.iter().filter(|cell| **cell != GridCell::Blank);
        let (Some(GridCell::Text(cell)), None) = (filled.next(), filled.next()) else { return false };
        self.cells.len() > 2 && cell.0.contains(' ') && Marks::default().read_as(Noun::Station, &cell.0).is_err()
    }
}

pub struct Grid {
    pub headings: Vec<String>,
    /// The role of each column, or `None` while it is unknown.
    pub roles: Vec<Option<Role>>,
    /// Whether the user or a mapping has stated each column's role.
    pub(super) is_stated: Vec<bool>,
    pub rows: Vec<GridRow>,
    /// The rows that could not be split into cells.
    pub problems: Vec<RowProblem>,
    pub notices: Vec<Notice>,
    pub doubts: Vec<Doubt>,
    /// The line and column of the cell in which a text file ends, if it lacks its last line end.
    pub(super) open_cell: Option<(u64, usize)>,
    /// The first of the columns that were added for the piles of a long table, or of one with groups.
    pub(super) first_pile: Option<usize>,
    pub(super) omitted: Omissions,
    /// The column that identifies a row.
    pub(super) key: usize,
    skipped: Vec<u64>,
    pub(super) marks: Vec<Marks>,
    /// The roles from which the user can choose.
    pub(super) offered: Vec<Role>,
    log: ReadingLog,
}

pub(super) fn open_table(input: &TableInput) -> Result<(Table<&[u8]>, Heading), TableError> {
    let mut table = input.open()?;
    table.transpose_station_columns()?;
    // Most headings may be ballot numbers, so a row of figures can be the heading too.
    let heading = table.heading_unless(&[], |_| false)?;
    Ok((table, heading))
}

/// Returns whether the table is a text file that lacks its last line end, which suggests that it was cut short.
fn lacks_last_line_end(input: &TableInput) -> Result<bool, TableError> {
    // UTF-16 has a zero beside each line end, and old programs end a file with 0x1a.
    let last = input.bytes.iter().rfind(|byte| **byte != 0);
    Ok(!matches!(last, Some(b'\n' | b'\r' | 0x1a)) && input.open()?.separator().is_some())
}

impl Grid {
    /// Reads the rows. Only the columns that the user or the mapping names have a role afterwards.
    pub fn read(input: &TableInput) -> Result<Self, ReadingError> {
        Self::read_at_most(input, 2 * STATIONS_MAX)
    }

    pub(super) fn read_at_most(input: &TableInput, rows_max: usize) -> Result<Self, ReadingError> {
        let (table, heading) = open_table(input)?;
        let headings = heading.names.clone();
        let roles = input.find_present_roles(&headings)?;
        let stated = roles.iter().position(|role| *role == Some(Role::Station));
        let key = stated.or_else(|| headings.iter().position(|name| recognise_heading(name) == Some("station")));
        let mut grid = Self {
            is_stated: Vec::new(),
            marks: vec![Marks::default(); headings.len()],
            key: key.unwrap_or(0),
            headings,
            roles,
            rows: Vec::new(),
            problems: Vec::new(),
            notices: Vec::new(),
            doubts: Vec::new(),
            open_cell: None,
            first_pile: None,
            omitted: Omissions::default(),
            skipped: Vec::new(),
            offered: NAMES.map(|(_, role)| role).to_vec(),
            log: input.log.clone(),
        };
        let width = grid.headings.len().max(1);
        let (sections, last_line) =
            grid.read_rows(table, &heading, &input.skipped_rows.iter().copied().collect(), rows_max)?;
        grid.add_subheading_columns(&sections);
        grid.roles = input.find_present_roles(&grid.headings)?;
        if lacks_last_line_end(input)? {
            grid.open_cell = grid.rows.last().filter(|row| row.line == last_line).map(|row| (row.line, width - 1));
        }
        // A first row of words above rows of figures still belongs to the heading: it gives units, or a translation.
        if matches!(&grid.rows[..], [first, second, ..] if !first.has_digits() && second.text(grid.key).contains(char::is_numeric))
        {
            grid.skipped.insert(0, grid.rows.remove(0).line);
        }
        for row in &grid.rows {
            for (cell, marks) in row.cells.iter().zip(&mut grid.marks) {
                if let GridCell::Text(cell) = cell
                    && cell.1 == Kind::Text
                {
                    marks.learn(&cell.0);
                }
            }
        }
        grid.select_contest()?;
        grid.doubt_marked_rows();
        grid.spread_piles()?;
        // A choice may name a pile, which has only now become a column.
        for (role, stated) in grid.roles.iter_mut().zip(input.find_stated_roles(&grid.headings)?) {
            *role = role.take().or(stated);
        }
        grid.is_stated = grid.roles.iter().map(Option::is_some).collect();
        Ok(grid)
    }

    /// Adds an empty column without a role.
    pub(super) fn add_column(&mut self, heading: String, marks: Marks) {
        self.headings.push(heading);
        self.roles.push(None);
        self.marks.push(marks);
        self.rows.iter_mut().for_each(|row| row.cells.push(GridCell::Blank));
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

    /// Reads the rows. Returns each subheading with the index of the first row below it, and the last line's number.
    fn read_rows(
        &mut self,
        table: Table<&[u8]>,
        heading: &Heading,
        skipped: &BTreeSet<u64>,
        rows_max: usize,
    ) -> Result<(Vec<(usize, String)>, u64), ReadingError> {
        let mut sections: Vec<(usize, String)> = Vec::new();
        let width = self.headings.len();
        let max = rows_max.min(CELLS_MAX / width.max(1));
        let known = self.headings.iter().map(|heading| same_heading(heading)).filter(|key| !key.is_empty()).collect();
        let mut other_headings = Vec::new();
        let mut usage = Usage::default();
        usage.required.push(self.key);
        usage.optional.extend((0..width).filter(|column| self.has_role(*column, Role::is_figure)));
        let mut stream = table.stream(heading, usage)?.listing_unread_columns();
        self.omitted = loop {
            let (line, row) = match stream.convert_next(|row| GridRow::from_row(row, width))? {
                ControlFlow::Continue(next) => next,
                ControlFlow::Break(omitted) => break omitted,
            };
            if self.rows.len() + self.problems.len() + self.skipped.len() + other_headings.len() == max {
                return Err(TableError::TooManyRows { max }.into());
            }
            if let Some(text) = stream.subheading().filter(|text| sections.last().is_none_or(|(_, last)| last != text))
            {
                sections.push((self.rows.len(), text.to_owned()));
            }
            match row {
                // Totals are checked once the columns are known.
                Err(Defect::WrongCount { .. } | Defect::WrongTotal) => {}
                // Skipping such a heading must not make the rows below it look like any others.
                Ok(Some(row)) if self.is_other_heading(&row, &known) => other_headings.push(line),
                _ if skipped.contains(&line) => self.skipped.push(line),
                Ok(Some(row)) if row.is_note() => self.skipped.push(line),
                Ok(Some(row)) => self.rows.push(row),
                Ok(None) => self.problems.push(Problem::Unreadable.in_row(line)),
                // The rows below such a heading look like any others, and must not be filed.
                Err(defect @ Defect::RemovalHeading) => return Err(TableError::Row { line, defect }.into()),
                Err(defect) => self.problems.push(Problem::Defect(defect).in_row(line)),
            }
        };
        self.doubt_rows_below(&other_headings);
        self.require_rows().map(|()| (sections, stream.line()))
    }

    pub(super) fn require_rows(&self) -> Result<(), ReadingError> {
        match self.problems.first() {
            _ if !self.rows.is_empty() => Ok(()),
            Some(first) => Err(ReadingError::from_other(first)),
            None => Err(TableError::NoRows.into()),
        }
    }

    pub fn has_role(&self, column: usize, test: impl Fn(&Role) -> bool) -> bool {
        self.roles[column].as_ref().is_some_and(test)
    }

    /// Returns whether the user or a mapping has stated the column's role.
    pub fn is_stated(&self, column: usize) -> bool {
        self.is_stated[column]
    }

    pub fn select(&self, test: impl Fn(&Role) -> bool) -> Vec<usize> {
        (0..self.roles.len()).filter(|column| self.has_role(*column, &test)).collect()
    }

    pub fn columns(&self, role: &Role) -> Vec<usize> {
        self.select(|other| other == role)
    }

    pub fn unknown_columns(&self) -> Vec<usize> {
        (0..self.roles.len()).filter(|column| self.roles[*column].is_none()).collect()
    }

    pub fn assign(&mut self, columns: &[usize], role: &Role) {
        columns.iter().for_each(|column| self.roles[*column] = Some(role.clone()));
    }

    pub fn require(&self, role: &Role) -> Result<(), ReadingError> {
        if self.columns(role).is_empty() {
            self.ask(Question::Missing(role.to_string()));
            return Err(ReadingError::MissingColumn { role: role.to_string(), headings: listed(&self.headings) });
        }
        Ok(())
    }

    /// Fails if no column holds the invalid ballots, unless the user has said that there are none.
    pub fn require_invalid(&self, mapping: &Mapping) -> Result<(), ReadingError> {
        if mapping.no_invalid { Ok(()) } else { self.require(&Role::Invalid).map_err(|_| ReadingError::MissingInvalid) }
    }

    /// Logs the roles so far, and the question that stops the import.
    pub fn ask(&self, question: Question) {
        self.log_outline();
        self.log.ask(question);
    }

    pub(super) fn log_outline(&self) {
        let name = |role: &Option<Role>| role.as_ref().filter(|role| **role != Role::Ignored).map(Role::to_string);
        *self.log.lock() = Outline {
            headings: self.headings.clone(),
            roles: self.roles.iter().map(name).collect(),
            offered: self.offered.iter().map(Role::to_string).collect(),
            omitted: self.omitted.clone(),
            skipped: self.skipped.clone(),
            question: None,
        };
    }

    /// Returns a column's heading, or its number if it has none.
    pub fn label(&self, column: usize) -> String {
        if self.headings[column].is_empty() { format!("#{}", column + 1) } else { self.headings[column].clone() }
    }

    pub fn list_labels(&self, columns: &[usize]) -> String {
        listed(&columns.iter().map(|column| self.label(*column)).collect::<Vec<_>>())
    }

    /// Returns, for each row, the joined cells of the columns that have these roles.
    pub fn list_texts(&self, roles: &[Role]) -> Vec<String> {
        let columns: Vec<usize> = roles.iter().flat_map(|role| self.columns(role)).collect();
        let join = |row: &GridRow| {
            let texts = columns.iter().map(|column| row.text(*column)).filter(|text| !text.is_empty());
            texts.collect::<Vec<_>>().join("-")
        };
        self.rows.iter().map(join).collect()
    }

    /// Reads a cell as a count. Counts fit 32 bits, so their sums cannot overflow.
    pub fn figure(&self, row: &GridRow, column: usize) -> Result<u64, NotWhole> {
        match &row.cells[column] {
            GridCell::Figure(figure) => Ok(u64::from(*figure)),
            GridCell::Text(cell) if !row.is_blank(column) => {
                let figure = cell.1.marks(self.marks[column]).read(&cell.0)?;
                u32::try_from(figure).map(u64::from).map_err(|_| NotWhole::TooLarge)
            }
            _ => Err(NotWhole::Empty),
        }
    }

    /// Adds up cells, and explains why if one cannot be read.
    pub fn read_sum(&self, row: &GridRow, columns: &[usize], empty_is_zero: bool) -> Result<u64, Problem> {
        let read = |column: &usize| match self.figure(row, *column) {
            Ok(figure) => Ok(figure),
            Err(NotWhole::Empty) if empty_is_zero => Ok(0),
            Err(NotWhole::Empty) => Err(Problem::EmptyFigure { heading: self.label(*column) }),
            Err(why) => {
                let text = row.text(*column).chars().take(40).collect();
                Err(Problem::Figure { heading: self.label(*column), text, why })
            }
        };
        columns.iter().map(read).sum()
    }

    /// Adds up the cells that can be read. This is only for testing guesses.
    pub fn sum(&self, row: &GridRow, columns: &[usize]) -> u64 {
        columns.iter().map(|column| self.figure(row, *column).unwrap_or(0)).sum()
    }

    pub fn is_empty(&self, column: usize) -> bool {
        self.rows.iter().all(|row| row.is_blank(column))
    }

    /// Returns whether at least half of a column's filled cells are counts.
    pub fn has_figures(&self, column: usize) -> bool {
        let filled = || self.rows.iter().filter(|row| !row.is_blank(column));
        filled().filter(|row| self.figure(row, column).is_ok()).count() * 2 >= filled().count()
    }

    /// Gives all cells that name one place its most common spelling, so that `NORTH` does not become a second `North`.
    /// Codes stay as they are, unless a program has written them all as `12.0`.
    pub(super) fn unify_spellings(&mut self, column: usize) {
        let texts: Vec<String> = self.rows.iter().map(|row| row.text(column)).collect();
        let whole: Option<Vec<u32>> = texts.iter().map(|text| text.strip_suffix(".0")?.parse().ok()).collect();
        if let Some(numbers) = whole {
            self.rows.iter_mut().zip(numbers).for_each(|(row, number)| row.cells[column] = GridCell::Figure(number));
            return;
        }
        let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
        for text in texts.iter().filter(|text| text.contains(char::is_alphabetic) && !text.contains(char::is_numeric)) {
            *counts.entry(text).or_default() += 1;
        }
        let mut ranked: Vec<&String> = counts.keys().copied().collect();
        ranked.sort_by_key(|text| counts[text]);
        let usual: BTreeMap<String, &String> = ranked.into_iter().map(|text| (place_key(text), text)).collect();
        let spellings: BTreeMap<&String, &String> =
            counts.keys().map(|text| (*text, usual[&place_key(text)])).collect();
        for row in &mut self.rows {
            if let GridCell::Text(cell) = &mut row.cells[column]
                && let Some(text) = spellings.get(&cell.0)
            {
                cell.0.clone_from(text);
            }
        }
    }

    /// Fills the ditto marks in a column of places from above, and its empty cells if it has merged ones.
    pub(super) fn fill_down(&mut self, column: usize) {
        let repeats = |pair: &[GridRow]| !pair[0].is_blank(column) && pair[0].cells[column] == pair[1].cells[column];
        let is_merged = !self.rows.windows(2).any(repeats);
        let mut above = GridCell::Blank;
        for row in &mut self.rows {
            let has_ditto = matches!(&row.cells[column], GridCell::Text(cell) if is_ditto(&cell.0));
            if row.cells[column] != GridCell::Blank && !has_ditto {
                above = row.cells[column].clone();
            } else if above != GridCell::Blank && (is_merged || has_ditto) {
                row.cells[column] = above.clone();
                self.omitted.filled_down.push(row.line);
                self.omitted.filled_column.clone_from(&self.headings[column]);
            }
        }
        self.omitted.filled_down.sort_unstable();
        self.omitted.filled_down.dedup();
    }

    /// Returns `earlier` with this table's columns added. An empty column says nothing about the next table.
    pub fn to_mapping(&self, earlier: &Mapping) -> Mapping {
        let mut mapping = earlier.clone();
        for (column, key) in column_keys(&self.headings).into_iter().enumerate() {
            let is_known = |role: &Role| *role != Role::Ignored || self.is_stated[column] || !self.is_empty(column);
            mapping.columns.extend(self.roles[column].clone().filter(is_known).map(|role| (key, role)));
        }
        mapping
    }

    pub fn to_reading(&self) -> TableReading {
        self.log_outline();
        let role = |column: usize| self.roles.get(column).cloned().flatten().unwrap_or(Role::Ignored);
        let shown =
            (0..self.roles.len()).filter(|column| !self.headings[*column].is_empty() || !self.is_empty(*column));
        let notes =
            self.omitted.columns.iter().filter(|one| one.mentions_removal && role(one.number - 1) == Role::Ignored);
        let notes = notes.map(|column| Notice::StatusColumn { heading: column.label() });
        TableReading {
            columns: shown.map(|column| ColumnReading { heading: self.label(column), role: role(column) }).collect(),
            totals: self.omitted.totals.clone(),
            skipped: self.skipped.clone(),
            omitted: OmittedView::from(self.omitted.clone()).with_unused_columns(Vec::new()),
            notices: notes.chain(self.notices.iter().cloned()).collect(),
        }
    }
}
