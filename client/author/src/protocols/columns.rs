//! Resolves a mapping against a table, giving the zero-based index of every column.

use super::mapping::{Candidates, ColumnRef, MappedColumn, Mapping};
use crate::document::{Document, Problems};
use std::collections::BTreeSet;
use tamga_ledger::forms::Operand;
use tamga_ledger::kinds::Form;
use tamga_tables::read::places_of;

/// Maps each field of a protocol to the index of its column in the table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Columns {
    /// The number of cells in a full row.
    pub(super) width: usize,
    /// The minimum number of cells that a row must have. The minimum can be less than the table's width, because some
    /// programs omit trailing empty cells.
    pub(super) due: usize,
    /// The column names, which are empty if the table has no header.
    pub(super) names: Vec<String>,
    pub(super) identity: [Option<usize>; 4],
    /// The column for each line of the form.
    pub(super) lines: Vec<Option<usize>>,
    pub(super) candidates: Option<Vec<usize>>,
    pub(super) against_all: Option<usize>,
    pub(super) invalid: Option<usize>,
    /// The rules for skipping rows. Each rule is a column index and the values in that column that cause a row to be
    /// skipped.
    pub(super) skip: Vec<(usize, Vec<String>)>,
}

impl Columns {
    /// Finds the index of every column that the mapping refers to. `names` is the table's header. If there is no
    /// header, it has one empty name for each cell of the first row.
    pub(super) fn resolve(mapping: &Mapping, names: Vec<String>) -> Result<Self, Problems> {
        let (name, text) = &mapping.file;
        let finder = Finder { document: Document::new(name, text), names: &names };
        let columns = finder.columns(mapping);
        let problems = finder.document.into_problems();
        if !problems.is_empty() {
            return Err(problems.sorted());
        }
        let named = names.iter().rposition(|name| !name.is_empty()).map_or(names.len(), |last| last + 1);
        let due = columns.figures().flatten().map(|index| index + 1).fold(named, usize::max);
        Ok(Self { names, due, ..columns })
    }

    /// Returns a column's label for messages: its one-based number, followed by its name if it has one.
    pub(super) fn name(&self, index: usize) -> String {
        match self.names.get(index) {
            Some(name) if !name.is_empty() => format!("{} ({})", index + 1, truncate_name(name)),
            _ => (index + 1).to_string(),
        }
    }

    /// Returns the numeric columns: form lines, candidates, "against all" and invalid ballots. Unmapped ones are
    /// `None`.
    pub(super) fn figures(&self) -> impl Iterator<Item = Option<usize>> {
        let candidates = self.candidates.iter().flatten().copied().map(Some);
        self.lines.iter().copied().chain(candidates).chain([self.against_all, self.invalid])
    }

    /// Returns the columns that the mapping does not refer to.
    pub(super) fn unused(&self) -> Vec<String> {
        let mut used: BTreeSet<usize> = self.identity.iter().chain(&self.lines).flatten().copied().collect();
        used.extend(self.candidates.iter().flatten().copied());
        used.extend(self.against_all.iter().chain(&self.invalid).copied());
        used.extend(self.skip.iter().map(|(column, _)| *column));
        // Spreadsheets save trailing empty columns, so if the table has a header, only report named columns.
        let named = self.names.iter().any(|name| !name.is_empty());
        let is_unused = |index: &usize| !used.contains(index) && (!named || !self.names[*index].is_empty());
        (0..self.width).filter(is_unused).map(|index| self.name(index)).collect()
    }

    /// Explains why this table has no value for an operand of one of the form's control relations. Returns `None` if it
    /// has one.
    pub(super) fn lacks(&self, form: &Form, operand: Operand<'_>) -> Option<String> {
        let lacking = |there: bool, what: &str| (!there).then(|| what.to_owned());
        match operand {
            Operand::Line(code) => {
                let index = form.lines.iter().position(|line| line.code == code);
                let column = index.and_then(|index| self.lines.get(index).copied().flatten());
                lacking(column.is_some(), &format!("line {code} is absent"))
            }
            Operand::Valid | Operand::Candidates => {
                lacking(self.candidates.is_some(), "votes.candidates is not mapped")
            }
            Operand::AgainstAll => lacking(self.against_all.is_some(), "votes.against_all is not mapped"),
            Operand::Invalid => lacking(self.invalid.is_some(), "votes.invalid is not mapped"),
        }
    }
}

fn truncate_name(name: &str) -> String {
    const LETTERS: usize = 40;
    if name.chars().count() <= LETTERS { name.to_owned() } else { name.chars().take(LETTERS).chain(['…']).collect() }
}

struct Finder<'a> {
    /// The mapping file, for reporting the location of a bad reference.
    document: Document<'a>,
    names: &'a [String],
}

impl Finder<'_> {
    fn columns(&self, mapping: &Mapping) -> Columns {
        let one = |named: &Option<MappedColumn>| named.as_ref().and_then(|named| self.find(named));
        let columns = Columns {
            width: self.names.len(),
            due: 0,
            names: Vec::new(),
            identity: [0, 1, 2, 3].map(|index| one(&mapping.identity[index])),
            lines: mapping.lines.iter().map(one).collect(),
            candidates: mapping.candidates.as_ref().map(|candidates| {
                self.candidates(candidates)
                    .into_iter()
                    .filter(|index| !mapping.not_candidates.contains(index))
                    .collect()
            }),
            against_all: one(&mapping.against_all),
            invalid: one(&mapping.invalid),
            skip: mapping
                .skip
                .iter()
                .filter_map(|skip| Some((self.find(&skip.column)?, skip.equals.clone())))
                .collect(),
        };
        self.check_twice(mapping, &columns);
        columns
    }

    /// Reports columns that are mapped twice, which would be double-counted in sums.
    fn check_twice(&self, mapping: &Mapping, columns: &Columns) {
        let mut seen = BTreeSet::new();
        let lines =
            columns.lines.iter().zip(&mapping.lines).filter_map(|(index, named)| Some(((*index)?, named.as_ref()?)));
        for (index, named) in lines {
            if !seen.insert(index) {
                self.document.problem(&named.span, format!("column {} is mapped to two lines", index + 1));
            }
        }
        let candidates = columns.candidates.iter().flatten().chain(&columns.against_all);
        for index in candidates.filter(|index| !seen.insert(**index)) {
            let what = format!("column {} is mapped twice among lines, candidates and against all", index + 1);
            self.document.problem(&(0..0), what);
        }
    }

    fn candidates(&self, candidates: &Candidates) -> Vec<usize> {
        match candidates {
            Candidates::Listed(list) => list.iter().filter_map(|named| self.find(named)).collect(),
            Candidates::Range { from, to } => {
                // Ignore the trailing empty columns that spreadsheets save.
                let named = self.names.iter().rposition(|name| !name.is_empty());
                let end = named.or_else(|| self.names.len().checked_sub(1));
                let last = to.as_ref().map_or(end, |to| self.find(to));
                let (Some(first), Some(last)) = (self.find(from), last) else { return Vec::new() };
                if first > last {
                    self.document.problem(&from.span, format!("column {} comes after column {}", first + 1, last + 1));
                }
                (first..=last).collect()
            }
            Candidates::Matching(named) => {
                let ColumnRef::Header(pattern) = &named.column else {
                    self.document.problem(&named.span, "matching must be a string that contains *");
                    return Vec::new();
                };
                let found = places_of(self.names, &[pattern.as_str()]);
                if found.is_empty() {
                    self.document.problem(&named.span, format!("no column of the table is called {pattern:?}"));
                }
                found
            }
        }
    }

    fn find(&self, named: &MappedColumn) -> Option<usize> {
        match &named.column {
            ColumnRef::Number(number) if *number <= self.names.len() => Some(number - 1),
            ColumnRef::Number(number) => {
                let what = format!("there is no column {number}: the table has {}", self.names.len());
                self.document.problem(&named.span, what);
                None
            }
            ColumnRef::Header(pattern) => match places_of(self.names, &[pattern.as_str()])[..] {
                [index] => Some(index),
                [] => {
                    self.document.problem(&named.span, format!("no column of the table is called {pattern:?}"));
                    None
                }
                [first, second, ..] => {
                    let what =
                        format!("columns {} and {} are both called {pattern:?}: use a number", first + 1, second + 1);
                    self.document.problem(&named.span, what);
                    None
                }
            },
        }
    }
}
