//! A table's data rows in memory, with the role of each column.

use super::mapping::list_keys;
use super::{ColumnChoice, ColumnReading, Mapping, Role, TableInput, TableReading};
use crate::{Notice, Problem, RowProblem, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use tamga_author::election::STATIONS_MAX;
use tamga_author::election::import::OmittedView;
use tamga_author::protocols::recognise_heading;
use tamga_tables::read::{
    Defect, Format, Heading, Kind, Marks, NotWhole, Noun, Omissions, Row, Table, TableError, Usage, listed, places_of,
    plain,
};

/// The most cells that are kept in memory.
const CELLS_MAX: usize = 16_000_000;

/// The columns that can tell apart stations with the same code, in order of preference.
pub(crate) const PLACE_KEYS: [&[Role]; 4] = [
    &[Role::District],
    &[Role::Region, Role::District],
    &[Role::Constituency, Role::District],
    &[Role::Region, Role::Constituency, Role::District],
];

/// Nearly all cells are plain figures or empty, and need no text.
#[derive(Clone, PartialEq, Eq)]
enum GridCell {
    Blank,
    Figure(u32),
    Text(Box<(String, Kind)>),
}

pub(crate) struct GridRow {
    pub(crate) line: u64,
    cells: Vec<GridCell>,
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

    pub(crate) fn text(&self, column: usize) -> String {
        match &self.cells[column] {
            GridCell::Blank => String::new(),
            GridCell::Figure(figure) => figure.to_string(),
            GridCell::Text(cell) => cell.0.clone(),
        }
    }

    /// Returns whether a cell is empty, or has a mark for "does not apply".
    pub(crate) fn is_blank(&self, column: usize) -> bool {
        match &self.cells[column] {
            GridCell::Blank => true,
            GridCell::Figure(_) => false,
            GridCell::Text(cell) => matches!(&*cell.0, "-" | "–" | "—" | "x" | "X" | "х" | "Х" | "NA" | "N/A" | "n/a"),
        }
    }

    fn has_digits(&self) -> bool {
        (0..self.cells.len()).any(|column| self.text(column).contains(char::is_numeric))
    }

    /// Returns whether the row is a lone sentence, such as a signature below the table.
    fn is_note(&self) -> bool {
        let mut filled = self.cells.iter().filter(|cell| **cell != GridCell::Blank);
        let (Some(GridCell::Text(cell)), None) = (filled.next(), filled.next()) else { return false };
        self.cells.len() > 2 && cell.0.contains(' ') && Marks::default().read_as(Noun::Station, &cell.0).is_err()
    }
}

pub(crate) struct Grid {
    pub(crate) headings: Vec<String>,
    /// The role of each column, or `None` while it is unknown.
    pub(crate) roles: Vec<Option<Role>>,
    /// Whether the user or a mapping has stated each column's role.
    pub(super) is_stated: Vec<bool>,
    pub(crate) rows: Vec<GridRow>,
    /// The rows that could not be split into cells.
    pub(crate) problems: Vec<RowProblem>,
    pub(crate) notices: Vec<Notice>,
    pub(super) omitted: Omissions,
    /// The column that identifies a row.
    pub(super) key: usize,
    skipped: Vec<u64>,
    marks: Vec<Marks>,
}

pub(super) fn open_table(input: &TableInput) -> Result<(Table<&[u8]>, Heading), TableError> {
    let mut table = Table::open(&input.bytes[..], &Format { sheet: input.sheet.clone(), ..Format::default() })?;
    table.transpose_station_columns()?;
    // Most headings may be ballot numbers, so a row of figures can be the heading too.
    let heading = table.heading_unless(&[], |_| false)?;
    Ok((table, heading))
}

/// Finds the column that the user has named by its heading or its number.
pub(crate) fn find_column(headings: &[String], name: &str) -> Result<usize, WorkflowError> {
    match (&places_of(headings, &[name])[..], name.trim_start_matches('#').parse::<usize>()) {
        ([column], _) => Ok(*column),
        (_, Ok(number)) if (1..=headings.len()).contains(&number) => Ok(number - 1),
        _ => Err(WorkflowError::UnknownColumn { name: name.to_owned(), headings: listed(headings) }),
    }
}

/// Returns the roles that the user and the mapping state. Single columns override ranges.
fn find_stated_roles(input: &TableInput, headings: &[String]) -> Result<Vec<Option<Role>>, WorkflowError> {
    let mut roles = input.mapping.find_roles(headings);
    let mut single = Vec::new();
    for ColumnChoice { role, column } in &input.columns {
        let Some((first, last)) = column.split_once("..").filter(|_| !headings.contains(column)) else {
            single.push((find_column(headings, column)?, role));
            continue;
        };
        let first = find_column(headings, first)?;
        let last = find_column(headings, last)?;
        let is_share = |index: &usize| recognise_heading(&headings[*index]) == Some("other/share");
        for index in (first.min(last)..=first.max(last)).filter(|index| !is_share(index)) {
            roles[index] = Some(role.clone());
        }
    }
    for (index, role) in single {
        roles[index] = Some(role.clone());
    }
    Ok(roles)
}

impl Grid {
    /// Reads the rows. Only the columns that the user or the mapping names have a role afterwards.
    pub(crate) fn read(input: &TableInput) -> Result<Self, WorkflowError> {
        let (table, heading) = open_table(input)?;
        let headings = heading.names.clone();
        let roles = find_stated_roles(input, &headings)?;
        let stated = roles.iter().position(|role| *role == Some(Role::Station));
        let key = stated.or_else(|| headings.iter().position(|name| recognise_heading(name) == Some("station")));
        let mut grid = Self {
            is_stated: roles.iter().map(Option::is_some).collect(),
            marks: vec![Marks::default(); headings.len()],
            key: key.unwrap_or(0),
            headings,
            roles,
            rows: Vec::new(),
            problems: Vec::new(),
            notices: Vec::new(),
            omitted: Omissions::default(),
            skipped: Vec::new(),
        };
        grid.read_rows(table, &heading, &input.skipped_rows.iter().copied().collect())?;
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
        Ok(grid)
    }

    fn read_rows(
        &mut self,
        table: Table<&[u8]>,
        heading: &Heading,
        skipped: &BTreeSet<u64>,
    ) -> Result<(), WorkflowError> {
        let width = self.headings.len();
        let max = (2 * STATIONS_MAX).min(CELLS_MAX / width.max(1));
        let mut usage = Usage::default();
        usage.required.push(self.key);
        usage.optional.extend((0..width).filter(|column| self.has_role(*column, Role::is_figure)));
        let mut stream = table.stream(heading, usage)?.listing_unread_columns();
        self.omitted = loop {
            let (line, row) = match stream.convert_next(|row| GridRow::from_row(row, width))? {
                ControlFlow::Continue(next) => next,
                ControlFlow::Break(omitted) => break omitted,
            };
            if self.rows.len() + self.problems.len() + self.skipped.len() == max {
                return Err(TableError::TooManyRows { max }.into());
            }
            match row {
                // Totals are checked once the columns are known.
                Err(Defect::WrongCount { .. } | Defect::WrongTotal) => {}
                _ if skipped.contains(&line) => self.skipped.push(line),
                Ok(Some(row)) if row.is_note() => self.skipped.push(line),
                Ok(Some(row)) => self.rows.push(row),
                Ok(None) => self.problems.push(Problem::Unreadable.in_row(line)),
                // The rows below such a heading look like any others, and must not be filed.
                Err(defect @ Defect::RemovalHeading) => return Err(TableError::Row { line, defect }.into()),
                Err(defect) => self.problems.push(Problem::Defect(defect).in_row(line)),
            }
        };
        match self.problems.first() {
            _ if !self.rows.is_empty() => Ok(()),
            Some(first) => Err(WorkflowError::from_other(first)),
            None => Err(TableError::NoRows.into()),
        }
    }

    pub(crate) fn has_role(&self, column: usize, test: impl Fn(&Role) -> bool) -> bool {
        self.roles[column].as_ref().is_some_and(test)
    }

    pub(crate) fn select(&self, test: impl Fn(&Role) -> bool) -> Vec<usize> {
        (0..self.roles.len()).filter(|column| self.has_role(*column, &test)).collect()
    }

    pub(crate) fn columns(&self, role: &Role) -> Vec<usize> {
        self.select(|other| other == role)
    }

    pub(crate) fn unknown_columns(&self) -> Vec<usize> {
        (0..self.roles.len()).filter(|column| self.roles[*column].is_none()).collect()
    }

    pub(crate) fn assign(&mut self, columns: &[usize], role: &Role) {
        columns.iter().for_each(|column| self.roles[*column] = Some(role.clone()));
    }

    pub(crate) fn require(&self, role: &Role) -> Result<(), WorkflowError> {
        if self.columns(role).is_empty() {
            return Err(WorkflowError::MissingColumn { role: role.to_string(), headings: listed(&self.headings) });
        }
        Ok(())
    }

    /// Returns a column's heading, or its number if it has none.
    pub(crate) fn label(&self, column: usize) -> String {
        if self.headings[column].is_empty() { format!("#{}", column + 1) } else { self.headings[column].clone() }
    }

    pub(crate) fn list_labels(&self, columns: &[usize]) -> String {
        listed(&columns.iter().map(|column| self.label(*column)).collect::<Vec<_>>())
    }

    /// Returns, for each row, the joined cells of the columns that have these roles.
    pub(crate) fn list_texts(&self, roles: &[Role]) -> Vec<String> {
        let columns: Vec<usize> = roles.iter().flat_map(|role| self.columns(role)).collect();
        let join = |row: &GridRow| {
            let texts = columns.iter().map(|column| row.text(*column)).filter(|text| !text.is_empty());
            texts.collect::<Vec<_>>().join("-")
        };
        self.rows.iter().map(join).collect()
    }

    /// Reads a cell as a count. Counts fit 32 bits, so their sums cannot overflow.
    pub(crate) fn figure(&self, row: &GridRow, column: usize) -> Result<u64, NotWhole> {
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
    pub(crate) fn read_sum(&self, row: &GridRow, columns: &[usize], empty_is_zero: bool) -> Result<u64, Problem> {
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
    pub(crate) fn sum(&self, row: &GridRow, columns: &[usize]) -> u64 {
        columns.iter().map(|column| self.figure(row, *column).unwrap_or(0)).sum()
    }

    pub(crate) fn is_empty(&self, column: usize) -> bool {
        self.rows.iter().all(|row| row.is_blank(column))
    }

    /// Returns whether at least half of a column's filled cells are counts.
    pub(crate) fn has_figures(&self, column: usize) -> bool {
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
        let normalise = |text: &str| text.trim_end_matches('.').to_lowercase();
        let mut ranked: Vec<&String> = counts.keys().copied().collect();
        ranked.sort_by_key(|text| counts[text]);
        let usual: BTreeMap<String, &String> = ranked.into_iter().map(|text| (normalise(text), text)).collect();
        for row in &mut self.rows {
            if let GridCell::Text(cell) = &mut row.cells[column]
                && let Some(text) = usual.get(&normalise(&cell.0))
            {
                cell.0.clone_from(text);
            }
        }
    }

    /// Fills the empty cells of a column of places from above, if the column has merged cells.
    pub(super) fn fill_down(&mut self, column: usize) {
        let repeats = |pair: &[GridRow]| !pair[0].is_blank(column) && pair[0].cells[column] == pair[1].cells[column];
        if self.rows.windows(2).any(repeats) {
            return;
        }
        let mut above = GridCell::Blank;
        for row in &mut self.rows {
            if row.cells[column] != GridCell::Blank {
                above = row.cells[column].clone();
            } else if above != GridCell::Blank {
                row.cells[column] = above.clone();
                self.omitted.filled_down.push(row.line);
                self.omitted.filled_column.clone_from(&self.headings[column]);
            }
        }
        self.omitted.filled_down.sort_unstable();
        self.omitted.filled_down.dedup();
    }

    /// Returns `earlier` with this table's columns added. An empty column says nothing about the next table.
    pub(crate) fn to_mapping(&self, earlier: &Mapping) -> Mapping {
        let mut mapping = earlier.clone();
        for (column, key) in list_keys(&self.headings).into_iter().enumerate() {
            let is_known = |role: &Role| *role != Role::Ignored || self.is_stated[column] || !self.is_empty(column);
            mapping.columns.extend(self.roles[column].clone().filter(is_known).map(|role| (key, role)));
        }
        mapping
    }

    pub(crate) fn to_reading(&self) -> TableReading {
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
