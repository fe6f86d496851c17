//! Gives a table's columns their roles from a mapping, and from the choices of the import step, which override it.

use super::check::CheckError;
use super::mapping::{Candidates, ColumnRef, IDENTITY, MappedColumn, Mapping};
use crate::table::{Question, ReadingError, Role, TableInput};
use std::collections::BTreeSet;
use tamga_author::document::{Document, Problems};
use tamga_ledger::forms::Operand;
use tamga_ledger::kinds::Form;
use tamga_tables::read::{listed, places_of};

/// Returns the roles that have one column each: the places, the form's lines, "against all" and the invalid ballots.
pub(super) fn list_single_roles(form: &Form) -> Vec<Role> {
    let lines = form.lines.iter().map(|line| Role::Line(line.code.clone()));
    IDENTITY.into_iter().map(|(_, role)| role).chain(lines).chain([Role::AgainstAll, Role::Invalid]).collect()
}

/// Returns whether one column can have both roles. Only the invalid ballots may be a line of the form too.
const fn may_share(one: &Role, other: &Role) -> bool {
    matches!((one, other), (Role::Invalid, Role::Line(_)) | (Role::Line(_), Role::Invalid))
}

/// The index of each field's column in a table.
pub(super) struct Columns {
    /// The headings, which are empty if the table has no header.
    pub(super) names: Vec<String>,
    /// The fewest cells that a row must have. Some programs omit trailing empty cells.
    pub(super) due: usize,
    /// The columns in the order of [`IDENTITY`].
    pub(super) identity: [Option<usize>; 4],
    /// Whether each of them is needed to tell stations apart.
    pub(super) unique: [bool; 4],
    /// The column of each line of the form.
    pub(super) lines: Vec<Option<usize>>,
    pub(super) candidates: Option<Vec<usize>>,
    pub(super) against_all: Option<usize>,
    pub(super) invalid: Option<usize>,
    /// The columns by which rows are skipped, each with its patterns.
    pub(super) skip: Vec<(usize, Vec<String>)>,
}

impl Columns {
    /// Finds every column in a table with these headings, and logs their roles. Asks about a missing one.
    pub(super) fn resolve(
        mapping: &Mapping,
        form: &Form,
        names: Vec<String>,
        input: &TableInput,
    ) -> Result<Self, CheckError> {
        let stated = input.find_stated_roles(&names)?;
        let find_stated = |role: &Role| {
            let has_role = |other: &Role| other == role || mapping.are_twins(role, other);
            (0..names.len()).filter(|index| stated[*index].as_ref().is_some_and(has_role)).collect::<Vec<_>>()
        };
        let finder = Finder::new(mapping, &names);
        let roles = list_single_roles(form);
        let mut single = Vec::new();
        for role in &roles {
            let is_free = |index: &usize| stated[*index].as_ref().is_none_or(|other| may_share(role, other));
            let mapped = mapping.find(role);
            let index = match find_stated(role)[..] {
                [] => mapped.and_then(|column| finder.require(column)),
                [index] => {
                    single.push(Some(index));
                    continue;
                }
                ref several => {
                    let headings = listed(&several.iter().map(|index| names[*index].clone()).collect::<Vec<_>>());
                    return Err(ReadingError::SeveralColumns { role: role.to_string(), headings }.into());
                }
            };
            if mapped.is_some() && index.is_none() {
                input.log.ask(Question::Missing(role.to_string()));
            } else if *role == Role::Station && !index.as_ref().is_some_and(is_free) {
                return Err(ReadingError::MissingColumn { role: role.to_string(), headings: listed(&names) }.into());
            }
            single.push(index.filter(is_free));
        }
        let candidates = Some(find_stated(&Role::Votes)).filter(|chosen| !chosen.is_empty()).or_else(|| {
            let mapped = finder.find_candidates(mapping.candidates.as_ref()?);
            Some(mapped.into_iter().filter(|index| stated[*index].is_none()).collect())
        });
        let logged = single.iter().zip(roles).filter_map(|(index, role)| Some(((*index)?, role)));
        input.log_columns(&names, candidates.iter().flatten().map(|index| (*index, Role::Votes)).chain(logged));

        let skip = mapping.skip.iter().filter_map(|(column, equals)| Some((finder.require(column)?, equals.clone())));
        let is_unique = |index: usize| mapping.unique[index] || mapping.find(&IDENTITY[index].1).is_none();
        let mut columns = Self {
            names: Vec::new(),
            due: 0,
            identity: std::array::from_fn(|index| single[index]),
            unique: std::array::from_fn(|index| single[index].is_some() && is_unique(index)),
            invalid: single.pop().flatten(),
            against_all: single.pop().flatten(),
            lines: single.split_off(IDENTITY.len()),
            candidates,
            skip: skip.collect(),
        };
        finder.finish(mapping, form, &columns).map_err(CheckError::Columns)?;
        let named = names.iter().rposition(|name| !name.is_empty()).map_or(names.len(), |last| last + 1);
        columns.due = columns.figures().flatten().map(|index| index + 1).fold(named, usize::max);
        Ok(Self { names, ..columns })
    }

    /// Returns a column's label for messages: its one-based number, followed by its name if it has one.
    pub(super) fn name(&self, index: usize) -> String {
        match self.names.get(index) {
            Some(name) if !name.is_empty() => format!("{} ({})", index + 1, excerpt(name, 40)),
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
    pub(super) fn list_unused(&self) -> impl Iterator<Item = usize> {
        let skip = self.skip.iter().map(|(column, _)| *column);
        let used: BTreeSet<usize> = self.figures().chain(self.identity).flatten().chain(skip).collect();
        // Spreadsheets save trailing empty columns, so if the table has a header, only report named columns.
        let named = self.names.iter().any(|name| !name.is_empty());
        (0..self.names.len()).filter(move |index| !used.contains(index) && (!named || !self.names[*index].is_empty()))
    }

    /// Explains why the table has no value for an operand of a control relation. Returns `None` if it has one.
    pub(super) fn lacks(&self, form: &Form, operand: Operand<'_>) -> Option<String> {
        let lacking = |there: bool, what: &str| (!there).then(|| what.to_owned());
        match operand {
            Operand::Line(code) => {
                let is_mapped = form.lines.iter().zip(&self.lines).any(|(line, at)| line.code == code && at.is_some());
                lacking(is_mapped, &format!("line {code} is absent"))
            }
            Operand::Valid | Operand::Candidates => {
                lacking(self.candidates.is_some(), "votes.candidates is not mapped")
            }
            Operand::AgainstAll => lacking(self.against_all.is_some(), "votes.against_all is not mapped"),
            Operand::Invalid => lacking(self.invalid.is_some(), "votes.invalid is not mapped"),
        }
    }
}

/// Truncates untrusted text to this many `letters`, and replaces its control characters.
pub(super) fn excerpt(text: &str, letters: usize) -> String {
    let mut clean = text.chars().map(|letter| if letter.is_control() { '\u{fffd}' } else { letter });
    let mut short: String = clean.by_ref().take(letters).collect();
    short.extend(clean.next().map(|_| '…'));
    short
}

impl Mapping {
    fn find(&self, role: &Role) -> Option<&MappedColumn> {
        self.columns.iter().find_map(|(other, column)| (other == role).then_some(column))
    }

    /// Returns whether the mapping gives two roles one column. A correction of either moves both.
    fn are_twins(&self, one: &Role, other: &Role) -> bool {
        may_share(one, other) && self.find(one).zip(self.find(other)).is_some_and(|(a, b)| a.column == b.column)
    }

    /// Returns the part of the mapping that the user has not corrected, by which the table's heading is found.
    pub(super) fn without_corrected(&self, input: &TableInput) -> Self {
        let is_corrected = |role: &Role| {
            let mut stated = input.columns.iter().map(|choice| &choice.role).chain(input.mapping.columns.values());
            stated.any(|other| other == role || self.are_twins(role, other))
        };
        let mut rest = self.clone();
        rest.columns.retain(|(role, _)| !is_corrected(role));
        rest.candidates.take_if(|_| is_corrected(&Role::Votes));
        rest
    }

    /// Returns the columns of figures in a table with these headings, or the number of columns that it lacks.
    pub(super) fn find_figures(&self, names: &[String]) -> Result<Vec<usize>, u64> {
        let finder = Finder::new(self, names);
        let mut found = Vec::new();
        for (role, column) in &self.columns {
            found.extend(finder.require(column).filter(|_| role.is_figure()));
        }
        found.extend(self.candidates.iter().flat_map(|all| finder.find_candidates(all)));
        found.sort_unstable();
        found.dedup();
        for (column, _) in &self.skip {
            finder.require(column);
        }
        let problems = finder.document.into_problems();
        if problems.is_empty() { Ok(found) } else { Err(problems.total) }
    }
}

struct Finder<'a> {
    /// The mapping file, for reporting the location of a bad reference.
    document: Document<'a>,
    names: &'a [String],
}

impl<'a> Finder<'a> {
    fn new(mapping: &'a Mapping, names: &'a [String]) -> Self {
        Self { document: Document::new(&mapping.file.0, &mapping.file.1), names }
    }

    /// Finds a column, or reports why the reference fits none.
    fn require(&self, named: &MappedColumn) -> Option<usize> {
        let what = match &named.column {
            ColumnRef::Number(number) if *number <= self.names.len() => return Some(number - 1),
            ColumnRef::Number(number) => format!("there is no column {number}: the table has {}", self.names.len()),
            ColumnRef::Header(pattern) => match places_of(self.names, &[pattern.as_str()])[..] {
                [index] => return Some(index),
                [] => format!("no column of the table is called {pattern:?}"),
                [first, second, ..] => {
                    format!("columns {} and {} are both called {pattern:?}: use a number", first + 1, second + 1)
                }
            },
        };
        self.document.problem(&named.span, what);
        None
    }

    fn find_candidates(&self, candidates: &Candidates) -> Vec<usize> {
        match candidates {
            Candidates::Listed(list) => list.iter().filter_map(|named| self.require(named)).collect(),
            Candidates::Range { from, to } => {
                // Ignore the trailing empty columns that spreadsheets save.
                let named = self.names.iter().rposition(|name| !name.is_empty());
                let end = named.or_else(|| self.names.len().checked_sub(1));
                let last = to.as_ref().map_or(end, |to| self.require(to));
                let (Some(first), Some(last)) = (self.require(from), last) else { return Vec::new() };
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

    /// Returns every problem so far, and one for each column that is mapped twice, which would count twice in sums.
    fn finish(self, mapping: &Mapping, form: &Form, columns: &Columns) -> Result<(), Problems> {
        let mut seen = BTreeSet::new();
        for (line, index) in form.lines.iter().zip(&columns.lines) {
            if let Some(index) = index.filter(|index| !seen.insert(*index)) {
                let span = mapping.find(&Role::Line(line.code.clone())).map_or(0..0, |named| named.span.clone());
                self.document.problem(&span, format!("column {} is mapped to two lines", index + 1));
            }
        }
        let candidates = columns.candidates.iter().flatten().chain(&columns.against_all);
        for index in candidates.filter(|index| !seen.insert(**index)) {
            let what = format!("column {} is mapped twice among lines, candidates and against all", index + 1);
            self.document.problem(&(0..0), what);
        }
        let problems = self.document.into_problems();
        if problems.is_empty() { Ok(()) } else { Err(problems.sorted()) }
    }
}
