//! A table's data rows in memory, with the role of each column.

use super::cells::{GridCell, GridRow, PlaceFiller};
use super::piles::PileCount;
use super::role::NAMES;
use super::{
    ColumnReading, Doubt, Mapping, Notice, Problem, Question, ReadingError, Role, RowProblem, TableInput, TableReading,
};
use crate::election::OmittedView;
use std::collections::BTreeMap;
use tamga_tables::read::vocabulary::{place_key, recognise_heading};
use tamga_tables::read::{Marks, NotWhole, Omissions, Outline, ReadingLog, column_keys, listed};
use tamga_words::spelling::narrow_letters;

/// The most cells that are kept in memory.
pub(super) const CELLS_MAX: usize = 16_000_000;

/// The columns that can tell apart stations with the same code, in order of preference.
pub const PLACE_KEYS: [&[Role]; 4] = [
    &[Role::District],
    &[Role::Region, Role::District],
    &[Role::Constituency, Role::District],
    &[Role::Region, Role::Constituency, Role::District],
];

pub struct Grid {
    pub headings: Vec<String>,
    /// The role of each column, or `None` while it is unknown.
    pub roles: Vec<Option<Role>>,
    /// Whether the user or a mapping has stated each column's role.
    pub(super) is_stated: Vec<bool>,
    pub rows: Vec<GridRow>,
    /// The rows that are labelled as totals.
    pub(super) totals: Vec<GridRow>,
    /// The rows that were skipped or have a defect. A total may still cover them.
    pub(super) set_aside: Vec<GridRow>,
    /// The line and text of each title, subheading, note and total.
    pub(super) remarks: Vec<(u64, String)>,
    /// The counts as the table lists them, if it has totals and its cells name the piles.
    pub(super) pile_counts: Vec<PileCount>,
    /// The rows that cannot be read.
    pub problems: Vec<RowProblem>,
    pub notices: Vec<Notice>,
    pub doubts: Vec<Doubt>,
    /// The line and column of the cell in which a text file ends, if it lacks its last line end.
    pub(super) open_cell: Option<(u64, usize)>,
    /// The first of the columns that were added for the piles of a long table, or of one with groups.
    pub(super) first_pile: Option<usize>,
    /// Whether the table may have only the totals of each contest, which then stand for its only station.
    pub(super) may_lack_stations: bool,
    pub(super) omitted: Omissions,
    /// The column that identifies a row.
    pub(super) key: usize,
    pub(super) skipped: Vec<u64>,
    pub(super) marks: Vec<Marks>,
    /// The roles from which the user can choose.
    pub(super) offered: Vec<Role>,
    log: ReadingLog,
}

impl Grid {
    /// Creates a grid without rows, in which only the columns that the user or the mapping names have a role.
    pub(super) fn new(headings: Vec<String>, input: &TableInput) -> Result<Self, ReadingError> {
        let roles = input.find_present_roles(&headings)?;
        let stated = roles.iter().position(|role| *role == Some(Role::Station));
        let key = stated.or_else(|| headings.iter().position(|name| recognise_heading(name) == Some("station")));
        Ok(Self {
            is_stated: Vec::new(),
            marks: vec![Marks::default(); headings.len()],
            key: key.unwrap_or(0),
            headings,
            roles,
            rows: Vec::new(),
            totals: Vec::new(),
            set_aside: Vec::new(),
            remarks: Vec::new(),
            pile_counts: Vec::new(),
            problems: Vec::new(),
            notices: Vec::new(),
            doubts: Vec::new(),
            open_cell: None,
            first_pile: None,
            may_lack_stations: false,
            omitted: Omissions::default(),
            skipped: Vec::new(),
            offered: NAMES.map(|(_, role)| role).to_vec(),
            log: input.log.clone(),
        })
    }

    /// Adds an empty column without a role.
    pub(super) fn add_column(&mut self, heading: String, marks: Marks) {
        self.headings.push(heading);
        self.roles.push(None);
        self.marks.push(marks);
        for row in self.rows.iter_mut().chain(&mut self.set_aside).chain(&mut self.totals) {
            row.cells.push(GridCell::Blank);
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
        let figure =
            if row.is_blank(column) { Err(NotWhole::Empty) } else { row.read_figure(column, self.marks[column]) }?;
        u32::try_from(figure).map(u64::from).map_err(|_| NotWhole::TooLarge)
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
    /// Codes only lose their full-width characters, and their `.0` if a program has written them all as `12.0`.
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
            if let GridCell::Text(cell) = &row.cells[column] {
                let text = spellings.get(&cell.0).map_or_else(|| narrow_letters(&cell.0), |usual| (*usual).clone());
                if text != cell.0 {
                    row.cells[column] = GridCell::from_text(text);
                }
            }
        }
    }

    /// Fills the ditto marks in a column of places from above, and its empty cells if it has merged ones.
    pub(super) fn fill_down(&mut self, column: usize) {
        let mut filler = PlaceFiller::from_rows(&self.rows, column);
        for row in &mut self.rows {
            if filler.fill(row, column) {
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
