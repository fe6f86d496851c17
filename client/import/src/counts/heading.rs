//! The heading of a counts file, which decides the ballot position that each column belongs to.

use crate::table::Role;
use std::collections::BTreeSet;
use tamga_labels::ballot::has_own_numbers;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_tables::read::vocabulary::{
    ALL_COUNTS, BATCH, NUMBERED, ROW_NUMBER, SCANNER_POSITION, is_share, recognise_heading,
};
use tamga_tables::read::{Corrections, Row, is_one_of, words};
use tamga_words::spelling::{plain, same_heading};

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
    /// A bare number. It is a ballot number if the ballot has its own, and else the position of any count, from 1.
    Position(usize),
    /// A candidate, identified by the number that the ballot prints.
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

    fn from_role(role: &Role) -> Option<Self> {
        match role {
            Role::Number(number) => Some(Self::Candidate(*number as usize)),
            Role::AgainstAll => Some(Self::AgainstAll),
            Role::Invalid => Some(Self::Invalid),
            _ => None,
        }
    }

    fn to_role(&self) -> Role {
        match self {
            Self::Candidate(number) => u32::try_from(*number).map_or(Role::Votes, Role::Number),
            Self::AgainstAll => Role::AgainstAll,
            Self::Invalid => Role::Invalid,
            Self::None | Self::Position(_) | Self::Name(_) => Role::Votes,
        }
    }

    /// Returns the index of the ballot position that this column label names, or `None` if the ballot has no such
    /// position.
    fn index(&self, column: usize, definition: &Definition, ballot: &Constituency) -> Option<usize> {
        let candidates = ballot.candidates.len();
        let number_of = |one: &Candidate| definition.ballot_number(ballot.number, one.position) as usize;
        let find_number = |number: usize| ballot.candidates.iter().position(|one| number_of(one) == number);
        match self {
            Self::None => Some(column).filter(|index| *index < ballot.positions()),
            Self::Position(number) if has_own_numbers(definition, ballot) => find_number(*number),
            Self::Position(number) => number.checked_sub(1).filter(|index| *index < ballot.positions()),
            Self::Candidate(number) => find_number(*number),
            Self::AgainstAll => Some(candidates),
            Self::Invalid => Some(candidates + 1),
            Self::Name(text) => {
                let mut named =
                    ballot.candidates.iter().enumerate().filter(|(_, one)| is_called(one, number_of(one), text));
                let (index, _) = named.next()?;
                named.next().is_none().then_some(index)
            }
        }
    }
}

/// Returns whether a heading is the candidate's full name or surname, optionally preceded by their ballot number.
fn is_called(candidate: &Candidate, ballot_number: usize, heading: &str) -> bool {
    let (number, name) = heading.split_at(heading.find(char::is_alphabetic).unwrap_or(0));
    let number = number.trim_matches(|letter: char| !letter.is_ascii_digit());
    let name = same_heading(name);
    (number.is_empty() || number.parse() == Ok(ballot_number)) && list_spellings(candidate).any(|one| one == name)
}

fn list_spellings(candidate: &Candidate) -> impl Iterator<Item = String> {
    let names = [&candidate.name_ky, &candidate.name_ru].into_iter();
    names.flat_map(|full| [full.as_str(), full.split_whitespace().next().unwrap_or_default()]).map(same_heading)
}

/// Returns whether the words of a heading or subheading only say "batch", or "number of the batch".
pub(super) fn names_batch(text: &str) -> bool {
    let mut words = words(text);
    words.retain(|word| word != "number" && !is_one_of(word, ROW_NUMBER));
    matches!(&words[..], [word] if is_one_of(word, BATCH))
}

fn names_constituency(heading: &str) -> bool {
    words(heading).iter().any(|word| word == "district" || recognise_heading(word) == Some("other/constituency"))
}

/// The column headings in effect for the rows of counts being read. If there are none, counts are taken to be in ballot
/// order.
pub(super) struct CountsHeading<'a> {
    definition: &'a Definition,
    corrections: &'a Corrections,
    /// The full names and surnames on all ballots.
    spellings: BTreeSet<String>,
    pub(super) names: Vec<String>,
    /// The indexes of the batch's and the constituency's columns.
    pub(super) keys: [usize; 2],
    /// The indexes of the columns of counts.
    pub(super) counted: Vec<usize>,
    /// The labels of those columns, up to the last that has one.
    labels: Vec<ColumnLabel>,
    /// The indexes of the columns whose headings are on no ballot. They may hold anything except counts.
    pub(super) unknown: Vec<usize>,
    /// Whether the headings differ from the ballot order of every constituency.
    is_reordered: bool,
}

impl<'a> CountsHeading<'a> {
    pub(super) fn new(definition: &'a Definition, corrections: &'a Corrections) -> Self {
        let candidates = definition.constituencies().iter().flat_map(|ballot| &ballot.candidates);
        Self {
            definition,
            corrections,
            spellings: candidates.flat_map(list_spellings).collect(),
            names: Vec::new(),
            keys: [0, 1],
            counted: Vec::new(),
            labels: Vec::new(),
            unknown: Vec::new(),
            is_reordered: false,
        }
    }

    /// Adds columns without a heading if `row` is wider than the rows before it.
    pub(super) fn widen(&mut self, row: &Row<'_>) {
        if row.width() > self.names.len() {
            self.names.resize(row.width(), String::new());
            self.assign_columns();
        }
    }

    /// Adds one row of a multi-row header. It overrides the rows above it, except with a unit such as "votes".
    pub(super) fn add_row(&mut self, row: &Row<'_>) {
        self.names.resize(self.names.len().max(row.width()), String::new());
        let is_title = (1..row.width()).all(|index| row.text(index).is_empty());
        for index in (0..row.width()).filter(|index| !is_title && !row.text(*index).is_empty()) {
            let text = plain(&row.text(index));
            let is_unit = !is_share(&text) && ColumnLabel::parse(&text) == ColumnLabel::None;
            if !is_unit || self.names[index].is_empty() {
                self.names[index] = text;
            }
        }
        self.assign_columns();
    }

    fn names_candidate(&self, heading: &str) -> bool {
        let name = heading.trim_start_matches(|letter: char| !letter.is_alphabetic());
        !heading.contains('%') && self.spellings.contains(&same_heading(name))
    }

    /// Finds the batch's and the constituency's columns: by the user's choice, by their headings, or as the first two.
    fn find_keys(&self, stated: &[Option<Role>]) -> [usize; 2] {
        let find = |role: Role, first: usize, is_named: fn(&str) -> bool| {
            let fits = |index: &usize| {
                stated.get(*index) == Some(&None)
                    && is_named(&self.names[*index])
                    && !self.names_candidate(&self.names[*index])
            };
            let chosen = stated.iter().position(|one| one.as_ref() == Some(&role));
            chosen.or_else(|| std::iter::once(first).chain(0..stated.len()).find(fits))
        };
        let batch = find(Role::from_field("batch"), 0, |name| names_batch(name) && !name.contains(char::is_numeric));
        let found = [batch, find(Role::Constituency, 1, names_constituency)];
        let mut free = (0..stated.len()).filter(|index| stated[*index].is_none() && !found.contains(&Some(*index)));
        found.map(|key| key.or_else(|| free.next()).unwrap_or(stated.len()))
    }

    fn assign_columns(&mut self) {
        let stated = self.corrections.find_stated_roles(&self.names).into_iter();
        let stated: Vec<Option<Role>> = stated.map(|role| Role::try_from(role?.clone()).ok()).collect();
        self.keys = self.find_keys(&stated);
        self.unknown.clear();
        let mut columns = Vec::new();
        for (index, name) in self.names.iter().enumerate().filter(|(index, _)| !self.keys.contains(index)) {
            match (&stated[index], ColumnLabel::parse(name)) {
                (Some(role), _) => columns.extend(ColumnLabel::from_role(role).map(|label| (index, label))),
                (None, label) if self.names_candidate(name) => columns.push((index, label)),
                _ if is_share(name) => {}
                (None, ColumnLabel::Name(_)) => self.unknown.push(index),
                (None, label) => columns.push((index, label)),
            }
        }
        (self.counted, self.labels) = columns.into_iter().unzip();
        while self.labels.last() == Some(&ColumnLabel::None) {
            self.labels.pop();
        }
        let follows = |ballot: &Constituency| {
            self.labels
                .iter()
                .enumerate()
                .all(|(column, label)| label.index(column, self.definition, ballot) == Some(column))
        };
        // With a column left out, a row could fit a shorter ballot by chance.
        let has_gaps = !self.labels.is_empty() && self.counted.len() + self.keys.len() < self.names.len();
        self.is_reordered = has_gaps || !self.definition.constituencies().iter().any(follows);
    }

    /// Returns the index and the role of each column that is read.
    pub(super) fn list_roles(&self) -> impl Iterator<Item = (usize, Role)> {
        let roles = self.labels.iter().map(ColumnLabel::to_role).chain(std::iter::repeat(Role::Votes));
        self.keys
            .into_iter()
            .zip([Role::from_field("batch"), Role::Constituency])
            .chain(self.counted.iter().copied().zip(roles))
    }

    /// Sorts a row's counts by ballot position. In `cells`, `None` stands for a blank cell.
    pub(super) fn arrange(&self, cells: &[Option<u64>], ballot: &Constituency) -> Result<Vec<u64>, ArrangeError> {
        let number = ballot.number;
        let due = ballot.positions();
        let mut counts = vec![None; due];
        let mut stray = None;
        for (column, count) in cells.iter().enumerate().filter_map(|(column, cell)| Some((column, (*cell)?))) {
            let label = self.labels.get(column).unwrap_or(&ColumnLabel::None);
            match label.index(column, self.definition, ballot) {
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
        let names_this_ballot = |label: &ColumnLabel| {
            matches!(label, ColumnLabel::Name(_)) && label.index(0, self.definition, ballot).is_some()
        };
        let may_be_in_order = !self.is_reordered && !self.labels.iter().any(names_this_ballot);
        let given: Vec<u64> = cells.iter().flatten().copied().collect();
        if may_be_in_order && given.len() == due && cells.len() == due {
            return Ok(given);
        }
        let unknown = self
            .labels
            .iter()
            .enumerate()
            .position(|(column, label)| label.index(column, self.definition, ballot).is_none());
        Err(match stray.or(unknown).filter(|_| self.is_reordered) {
            Some(column) => ArrangeError::Heading { column: self.counted[column] + 1, number },
            None if given.len() == due => ArrangeError::Gap,
            None => ArrangeError::Length { given: given.len(), number, due },
        })
    }
}
