//! Finds the rows that a table itself puts in doubt, and compares each row with its own sums.
//!
//! A doubt never changes a figure. It names the row that causes it, so that the user can overrule it.

use super::{Grid, GridRow, Notice, Problem, ReadingError, Role, TableInput};
use crate::election::list_rows;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::str::FromStr;
use tamga_tables::read::{Marks, is_one_of, mentions_removal, words};

/// Words for a finished count, in a heading or a status.
const FINISHED: &[&str] = &[
    "counted",
    "complete",
    "completed",
    "finished",
    "final",
    "reported",
    "reporting",
    "processed",
    "verified",
    "confirmed",
    "approved",
    "подсчитан*",
    "обработан*",
    "завершен*",
    "завершён*",
    "утвержден*",
    "утверждён*",
    "проверен*",
    "окончательн*",
    "эсептелди",
    "бекитилди",
];
/// Words for a test or an unfinished count, in a heading or a status.
const UNFINISHED: &[&str] = &[
    "test",
    "draft",
    "partial",
    "interim",
    "preliminary",
    "provisional",
    "incomplete",
    "unfinished",
    "pending",
    "progress",
    "counting",
    "тест",
    "тестов*",
    "черновик",
    "частичн*",
    "предварительн*",
    "промежуточн*",
    "сыноо",
];
const STATUS: &[&str] =
    &["status", "stage", "note*", "remark*", "comment*", "статус*", "состояни*", "примечан*", "абал*", "эскерт*"];
const YES: &[&str] = &["yes", "y", "true", "да", "истина", "ооба"];
const NO: &[&str] = &["no", "n", "not", "false", "нет", "не", "ложь", "жок", "элек"];
/// A longer heading is the title of a line of the form, and not of a mark.
const MARK_WORDS_MAX: usize = 3;

/// Some rows of a table, written as `5` or `5-9`.
#[derive(Debug, Clone)]
pub struct RowRange(RangeInclusive<u64>);

impl FromStr for RowRange {
    type Err = ReadingError;

    fn from_str(text: &str) -> Result<Self, ReadingError> {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        let parse = |row: &str| row.trim().parse().map_err(|_| ReadingError::NotRows);
        Ok(Self(parse(first)?..=parse(last)?))
    }
}

impl TableInput {
    /// Returns whether the user has overruled the doubts that a row causes.
    pub(super) fn accepts_row(&self, row: u64) -> bool {
        self.accepted_rows.iter().any(|rows| rows.0.contains(&row))
    }
}

/// A reason not to trust some rows.
#[derive(Debug, Clone)]
pub struct Doubt {
    /// The row that causes the doubt.
    pub row: u64,
    /// The rows that it concerns.
    pub lines: RangeInclusive<u64>,
    pub problem: Problem,
    /// The ballots by which a total differs from those rows.
    pub ballots: u64,
}

impl Doubt {
    pub const fn from_row(row: u64, problem: Problem) -> Self {
        Self { row, lines: row..=row, problem, ballots: 0 }
    }
}

/// Reads a cell as "yes" or "no". A percentage is "yes" only if it is 100.
fn read_answer(text: &str, is_share: bool) -> Option<bool> {
    if is_share || text.contains('%') {
        return text.trim_end_matches(['%', ' ']).replace(',', ".").parse().ok().map(|share: f64| share >= 100.0);
    }
    match &*text.to_lowercase() {
        "1" => Some(true),
        "0" => Some(false),
        word if YES.contains(&word) => Some(true),
        word => NO.contains(&word).then_some(false),
    }
}

fn has_word(words: &[String], list: &[&str]) -> bool {
    words.iter().any(|word| is_one_of(word, list))
}

fn is_unfinished_status(text: &str) -> bool {
    let words = words(text);
    has_word(&words, UNFINISHED) || (has_word(&words, NO) && has_word(&words, FINISHED)) || mentions_removal(text)
}

/// A column that says whether each row is finished.
pub(crate) struct StatusColumn {
    pub(crate) column: usize,
    is_share: bool,
    means_finished: bool,
    means_unfinished: bool,
    has_yes: bool,
}

impl StatusColumn {
    /// Recognises such a column by its heading, unless these `rows` show that it counts something.
    pub(crate) fn recognise(column: usize, heading: &str, rows: &[GridRow]) -> Option<Self> {
        let words = words(heading);
        let is_share = heading.contains('%');
        let means_finished = has_word(&words, FINISHED) && !has_word(&words, NO);
        let means_unfinished = has_word(&words, UNFINISHED);
        let answer = |row: &GridRow| read_answer(&row.text(column), is_share);
        let is_count = |row: &GridRow| {
            answer(row).is_none() && row.read_figure(column, Marks::default()).is_ok_and(|count| count > 1)
        };
        let is_status = means_finished || means_unfinished || has_word(&words, STATUS);
        (is_status && words.len() <= MARK_WORDS_MAX && !rows.iter().any(is_count)).then(|| {
            let has_yes = rows.iter().any(|row| answer(row) == Some(true));
            Self { column, is_share, means_finished, means_unfinished, has_yes }
        })
    }

    /// Returns whether the column marks a row as unfinished or as a test.
    pub(crate) fn marks(&self, row: &GridRow) -> bool {
        let text = row.text(self.column);
        match read_answer(&text, self.is_share) {
            Some(true) => self.means_unfinished,
            Some(false) => self.means_finished,
            None if row.is_blank(self.column) => self.means_finished && self.has_yes,
            None => is_unfinished_status(&text),
        }
    }
}

impl Grid {
    /// Doubts the rows that a column marks as unfinished or as a test. An ignored column counts too, because it may
    /// have been ignored when it marked nothing.
    pub(super) fn doubt_marked_rows(&mut self) {
        for column in [self.unknown_columns(), self.columns(&Role::Ignored)].concat() {
            let Some(status) = StatusColumn::recognise(column, &self.headings[column], &self.rows) else { continue };
            let doubt = |row: &GridRow| {
                let text = row.text(column).chars().take(40).collect();
                Doubt::from_row(row.line, Problem::Unfinished { heading: self.label(column), text, row: row.line })
            };
            let found: Vec<Doubt> = self.rows.iter().filter(|row| status.marks(row)).map(doubt).collect();
            self.doubts.extend(found);
        }
    }

    /// Completes the doubts once the columns are known, and drops those that the user has overruled.
    pub fn review_doubts(&mut self, sums: &RowSums, input: &TableInput) {
        self.doubt_cut_row(sums);
        self.doubts.retain(|doubt| {
            let is_skipped =
                matches!(doubt.problem, Problem::WrongTotal { .. }) && input.skipped_rows.contains(&doubt.row);
            !is_skipped && !input.accepts_row(doubt.row)
        });
    }

    /// Doubts the last row if the file ends inside one of its figures, and no sum confirms that figure.
    fn doubt_cut_row(&mut self, sums: &RowSums) {
        let Some((line, column)) = self.open_cell.filter(|(_, column)| self.has_role(*column, Role::is_figure)) else {
            return;
        };
        let Some(row) = self.rows.iter().rfind(|row| row.line == line) else { return };
        let is_confirmed = |one: &Comparison<'_>| match one.role {
            Role::Electorate => one.columns.contains(&column) && !one.is_impossible(),
            _ => (one.columns.contains(&column) || one.parts.contains(&column)) && one.stated == one.ballots,
        };
        if !sums.compare(self, row).iter().any(is_confirmed) {
            self.doubts.push(Doubt::from_row(line, Problem::CutShort { row: line }));
        }
    }

    /// Returns the first doubt about each row, by its line.
    pub fn index_doubts(&self) -> BTreeMap<u64, &Doubt> {
        let mut index = BTreeMap::new();
        for doubt in self.doubts.iter().rev() {
            let below = &self.rows[self.rows.partition_point(|row| row.line < *doubt.lines.start())..];
            index.extend(below.iter().take_while(|row| doubt.lines.contains(&row.line)).map(|row| (row.line, doubt)));
        }
        index
    }

    /// Makes the rows below a different heading unreadable, for an importer that could be misled by their columns.
    pub(super) fn reject_rows_below_other_headings(&mut self) {
        let others = self.doubts.extract_if(.., |doubt| !matches!(doubt.problem, Problem::OtherHeading { .. }));
        let others: Vec<Doubt> = others.collect();
        let rejected: BTreeMap<u64, u64> = self.index_doubts().iter().map(|(line, doubt)| (*line, doubt.row)).collect();
        self.doubts = others;
        self.set_aside.extend(self.rows.extract_if(.., |row| rejected.contains_key(&row.line)));
        let reject = |(line, heading)| Problem::BelowOtherHeading { heading }.in_row(line);
        self.problems.extend(rejected.into_iter().map(reject));
    }

    /// Remarks on the rows whose figures contradict each other.
    pub fn note_contradictions(&mut self, sums: &RowSums) {
        let is_odd = |row: &&GridRow| sums.compare(self, row).iter().any(Comparison::is_implausible);
        let lines: Vec<u64> = self.rows.iter().filter(is_odd).map(|row| row.line).collect();
        if !lines.is_empty() {
            self.notices.push(Notice::Contradictions { count: lines.len(), rows: list_rows(&lines) });
        }
    }
}

/// The columns in which a row states its valid ballots, its voters and its electorate.
pub struct RowSums {
    /// Each sum's role and columns, and the columns of the ballots that it covers.
    sums: [(Role, Vec<usize>, Vec<usize>); 3],
    visitors: Vec<usize>,
}

/// A sum that a row states, and the ballots that it covers.
pub(super) struct Comparison<'a> {
    role: &'a Role,
    pub(super) columns: &'a [usize],
    parts: &'a [usize],
    pub(super) stated: u64,
    pub(super) ballots: u64,
}

impl Comparison<'_> {
    pub(super) fn is_impossible(&self) -> bool {
        self.stated < self.ballots || (*self.role == Role::Valid && self.stated != self.ballots)
    }

    /// A few voters take their ballots away, but not more than ten and a twentieth of them.
    fn is_implausible(&self) -> bool {
        let lost = if *self.role == Role::TookPart { self.stated.saturating_sub(self.ballots) } else { 0 };
        self.ballots > 0 && (self.is_impossible() || lost > (self.stated / 20).max(10))
    }
}

impl RowSums {
    /// Takes each sum from the columns that have its role.
    pub fn new(grid: &Grid) -> Self {
        Self::with_columns(grid, |role| grid.columns(role))
    }

    pub fn with_columns(grid: &Grid, find: impl Fn(&Role) -> Vec<usize>) -> Self {
        let sums = [Role::Valid, Role::TookPart, Role::Electorate].map(|role| {
            let parts = grid.select(|part| part.is_ballots() && !(role == Role::Valid && *part == Role::Invalid));
            let columns = find(&role);
            (role, columns, parts)
        });
        Self { sums, visitors: grid.find_headed("visitors") }
    }

    /// Returns the electorate that a row states, or 0.
    pub fn read_electorate(&self, grid: &Grid, row: &GridRow) -> u64 {
        grid.sum(row, &self.sums[2].1)
    }

    /// Compares each sum that the row states with its ballots.
    pub(super) fn compare<'a>(&'a self, grid: &Grid, row: &GridRow) -> Vec<Comparison<'a>> {
        let compare = |(role, columns, parts): &'a (Role, Vec<usize>, Vec<usize>)| {
            let stated = grid.read_sum(row, columns, false).ok().filter(|_| !columns.is_empty())?;
            // Voters from other stations are not in the electorate.
            let visitors = if *role == Role::Electorate { grid.sum(row, &self.visitors) } else { 0 };
            Some(Comparison { role, columns, parts, stated, ballots: grid.sum(row, parts).saturating_sub(visitors) })
        };
        self.sums.iter().filter_map(compare).collect()
    }
}
