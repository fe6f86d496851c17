//! Finds the rows that a table itself puts in doubt, and compares each row with its own sums.
//!
//! A doubt never changes a figure. It names the row that causes it, so that the user can overrule it.

use super::grid::GridCell;
use super::{Grid, GridRow, Notice, Problem, ReadingError, Role, TableInput};
use crate::election::import::list_rows;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::str::FromStr;
use tamga_tables::read::{is_one_of, mentions_removal, same_heading, words};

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

impl Grid {
    /// Returns whether a row is a heading that differs from the table's own, as where two exports were joined.
    pub(super) fn is_other_heading(&self, row: &GridRow, known: &BTreeSet<String>) -> bool {
        let Some(GridCell::Text(key)) = row.cells.get(self.key) else { return false };
        if key.0.contains(char::is_numeric) || !self.rows.last().is_some_and(GridRow::has_digits) {
            return false;
        }
        let cells: Vec<String> = (0..row.cells.len()).map(|column| same_heading(&row.text(column))).collect();
        let is_translated = !row.has_digits()
            && self.rows.last().is_some_and(|above| above.count_figures() > 2)
            && cells.iter().filter(|cell| !cell.is_empty()).collect::<BTreeSet<_>>().len() == cells.len();
        let is_heading =
            known.contains(&cells[self.key]) && cells.iter().filter(|cell| known.contains(*cell)).count() > 1;
        let differs = |(cell, heading): (&String, &String)| {
            let own = same_heading(heading);
            // One row of a heading of several rows has only a part of each name.
            *cell != own && (known.contains(cell) || !own.contains(cell))
        };
        (is_heading || is_translated) && cells.iter().zip(&self.headings).any(differs)
    }

    /// Doubts the rows below each of these `headings`, up to the next heading.
    pub(super) fn doubt_rows_below(&mut self, headings: &[u64]) {
        let all: BTreeSet<u64> = headings.iter().chain(&self.omitted.repeated_headings).copied().collect();
        for &row in headings {
            let end = all.range(row + 1..).next().copied().unwrap_or(u64::MAX);
            self.doubts
                .push(Doubt { lines: row..=end, ..Doubt::from_row(row, Problem::OtherHeading { heading: row }) });
        }
    }

    /// Doubts the rows that a column marks as unfinished or as a test. An ignored column counts too, because it may
    /// have been ignored when it marked nothing.
    pub(super) fn doubt_marked_rows(&mut self) {
        for column in 0..self.headings.len() {
            let heading = words(&self.headings[column]);
            if heading.len() > MARK_WORDS_MAX || self.has_role(column, |role| *role != Role::Ignored) {
                continue;
            }
            let means_finished = has_word(&heading, FINISHED) && !has_word(&heading, NO);
            let means_unfinished = has_word(&heading, UNFINISHED);
            if !(means_finished || means_unfinished || has_word(&heading, STATUS)) {
                continue;
            }
            let answer = |row: &GridRow| read_answer(&row.text(column), self.headings[column].contains('%'));
            if self.rows.iter().any(|row| answer(row).is_none() && self.sum(row, &[column]) > 1) {
                // The column counts something.
                continue;
            }
            let has_yes = self.rows.iter().any(|row| answer(row) == Some(true));
            let is_marked = |row: &&GridRow| match answer(row) {
                Some(true) => means_unfinished,
                Some(false) => means_finished,
                None if row.is_blank(column) => means_finished && has_yes,
                None => is_unfinished_status(&row.text(column)),
            };
            let doubt = |row: &GridRow| {
                let text = row.text(column).chars().take(40).collect();
                Doubt::from_row(row.line, Problem::Unfinished { heading: self.label(column), text, row: row.line })
            };
            let found: Vec<Doubt> = self.rows.iter().filter(is_marked).map(doubt).collect();
            self.doubts.extend(found);
        }
    }

    /// Completes the doubts once the columns are known, and drops those that the user has overruled.
    pub fn review_doubts(&mut self, sums: &RowSums, input: &TableInput) {
        self.doubt_cut_row(sums);
        self.doubts.retain(|doubt| {
            let is_skipped =
                matches!(doubt.problem, Problem::WrongTotal { .. }) && input.skipped_rows.contains(&doubt.row);
            !is_skipped && !input.accepted_rows.iter().any(|rows| rows.0.contains(&doubt.row))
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
