//! The heading of a counts file, which decides the ballot position that each column belongs to.

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_tables::read::vocabulary::{ALL_COUNTS, NUMBERED, SCANNER_POSITION, recognise_heading};
use tamga_tables::read::{Row, is_one_of, plain, same_heading, words};

/// The number of columns that precede the counts. They hold the batch number and the constituency.
pub(super) const KEY_COLUMNS: usize = 2;

/// The reason why a row's counts cannot be matched to the ballot positions of a constituency.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("counts_columns")]
pub(super) enum ArrangeError {
    #[error(
        "the heading of column {column} names no position on the ballot of constituency {number}, or names one twice: \
         use the candidates' names, or K1, K2 and so on"
    )]
    Heading { column: usize, number: u32 },
    #[error("a cell between the counts is empty")]
    Gap,
    #[error("{given} counts, but the ballot of constituency {number} has {due} positions")]
    Length { given: usize, number: u32, due: usize },
}

/// The meaning of a column, according to its heading.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ColumnLabel {
    /// The column has no label, so the ballot position is inferred from the column's index.
    None,
    /// A bare number: the position on the ballot, from 1.
    Position(usize),
    /// A candidate, identified by ballot position, starting at 1.
    Candidate(usize),
    AgainstAll,
    Invalid,
    /// Any other heading, which must be a candidate's name.
    Name(String),
}

impl ColumnLabel {
    fn parse(text: &str) -> Self {
        let words = words(text);
        let meaning = recognise_heading(text);
        let has_only = |list: &[&str]| words.iter().all(|word| is_one_of(word, list));
        match text.trim_matches(|letter: char| !letter.is_ascii_digit()).parse::<usize>() {
            Ok(number) if words.is_empty() => Self::Position(number),
            Ok(number) if has_only(&[NUMBERED, SCANNER_POSITION].concat()) => Self::Candidate(number),
            _ if meaning == Some("against-all") => Self::AgainstAll,
            _ if meaning == Some("invalid") => Self::Invalid,
            Err(_) if has_only(ALL_COUNTS) => Self::None,
            _ => Self::Name(text.to_owned()),
        }
    }

    /// Returns the index of the ballot position that this column label names, or `None` if the ballot has no such
    /// position.
    fn index(&self, column: usize, ballot: &Constituency) -> Option<usize> {
        let candidates = ballot.candidates.len();
        match self {
            Self::None => Some(column).filter(|index| *index < ballot.positions()),
            Self::Position(number) => number.checked_sub(1).filter(|index| *index < ballot.positions()),
            Self::Candidate(number) => number.checked_sub(1).filter(|index| *index < candidates),
            Self::AgainstAll => Some(candidates),
            Self::Invalid => Some(candidates + 1),
            Self::Name(text) => {
                let mut named = ballot.candidates.iter().enumerate().filter(|(_, one)| is_called(one, text));
                let (index, _) = named.next()?;
                named.next().is_none().then_some(index)
            }
        }
    }
}

/// Returns whether a heading is the candidate's full name or surname, optionally preceded by their ballot position.
fn is_called(candidate: &Candidate, heading: &str) -> bool {
    let (number, name) = heading.split_at(heading.find(char::is_alphabetic).unwrap_or(0));
    let number = number.trim_matches(|letter: char| !letter.is_ascii_digit());
    let name = same_heading(name);
    let matches = |full: &String| {
        same_heading(full) == name || full.split_whitespace().next().is_some_and(|first| same_heading(first) == name)
    };
    (number.is_empty() || number.parse() == Ok(candidate.position))
        && [&candidate.name_ky, &candidate.name_ru].into_iter().any(matches)
}

/// The column headings in effect for the rows of counts being read. If there are none, counts are taken to be in ballot
/// order.
#[derive(Debug, Default)]
pub(super) struct CountsHeading {
    /// Whether the constituency column comes before the batch number column.
    pub(super) constituency_first: bool,
    labels: Vec<ColumnLabel>,
    /// Whether the headings list the count columns in an order that differs from the ballot order of every
    /// constituency.
    is_reordered: bool,
}

impl CountsHeading {
    /// Adds one row of a multi-row header. Each row overrides the rows above it.
    pub(super) fn add_row(&mut self, row: &Row<'_>, definition: &Definition) {
        let means_constituency =
            |word: &String| word == "district" || recognise_heading(word) == Some("other/constituency");
        let is_constituency = |place| words(&row.text(place)).iter().any(means_constituency);
        if !row.text(1).is_empty() {
            self.constituency_first = is_constituency(0) && !is_constituency(1);
        }
        for place in (KEY_COLUMNS..row.width()).filter(|place| !row.text(*place).is_empty()) {
            self.labels.resize(self.labels.len().max(place + 1 - KEY_COLUMNS), ColumnLabel::None);
            self.labels[place - KEY_COLUMNS] = ColumnLabel::parse(&plain(&row.text(place)));
        }
        let follows = |ballot: &Constituency| {
            self.labels.iter().enumerate().all(|(column, label)| label.index(column, ballot) == Some(column))
        };
        self.is_reordered = !definition.constituencies().iter().any(follows);
    }

    /// Sorts a row's counts by ballot position. In `cells`, `None` stands for a blank cell.
    pub(super) fn arrange(&self, cells: &[Option<u64>], ballot: &Constituency) -> Result<Vec<u64>, ArrangeError> {
        let number = ballot.number;
        let due = ballot.positions();
        let mut counts = vec![None; due];
        let mut stray = None;
        for (column, count) in cells.iter().enumerate().filter_map(|(column, cell)| Some((column, (*cell)?))) {
            let label = self.labels.get(column).unwrap_or(&ColumnLabel::None);
            match label.index(column, ballot) {
                Some(index) if counts[index].is_none() => counts[index] = Some(count),
                // Columns of other constituencies' candidates may have zeros.
                None if count == 0 && matches!(label, ColumnLabel::Name(_) | ColumnLabel::Candidate(_)) => {}
                _ => stray = stray.or(Some(column)),
            }
        }
        if let (None, Some(counts)) = (stray, counts.iter().copied().collect()) {
            return Ok(counts);
        }
        // Below the heading of one ballot, rows of other ballots are simply written in their own order.
        let names_this_ballot =
            |label: &ColumnLabel| matches!(label, ColumnLabel::Name(_)) && label.index(0, ballot).is_some();
        let may_be_in_order = !self.is_reordered && !self.labels.iter().any(names_this_ballot);
        let given: Vec<u64> = cells.iter().flatten().copied().collect();
        if may_be_in_order && given.len() == due && cells.len() == due {
            return Ok(given);
        }
        let unknown = self.labels.iter().enumerate().position(|(column, label)| label.index(column, ballot).is_none());
        Err(match stray.or(unknown).filter(|_| self.is_reordered) {
            Some(column) => ArrangeError::Heading { column: column + KEY_COLUMNS + 1, number },
            None if given.len() == due => ArrangeError::Gap,
            None => ArrangeError::Length { given: given.len(), number, due },
        })
    }
}
