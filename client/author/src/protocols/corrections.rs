//! Translates between a mapping file and the roles of the import step, whose choices override the file.

use super::columns::Columns;
use super::mapping::{Candidates, ColumnRef, MappedColumn, Mapping};
use crate::table::{Question, ReadingError, Role, TableInput};
use tamga_ledger::kinds::Form;
use tamga_tables::read::vocabulary::is_unit;
use tamga_tables::read::{listed, places_of};

/// Returns the roles that have one column each: the places, the form's lines, "against all" and the invalid ballots.
pub(super) fn list_single_roles(form: &Form) -> Vec<Role> {
    let places = [Role::Region, Role::Constituency, Role::District, Role::Station];
    let lines = form.lines.iter().map(|line| Role::Line(line.code.clone()));
    places.into_iter().chain(lines).chain([Role::AgainstAll, Role::Invalid]).collect()
}

impl MappedColumn {
    const fn from_index(index: usize) -> Self {
        Self { column: ColumnRef::Number(index + 1), span: 0..0 }
    }

    fn find(&self, names: &[String]) -> Option<usize> {
        match &self.column {
            ColumnRef::Number(number) => Some(number - 1).filter(|index| *index < names.len()),
            ColumnRef::Header(name) => match places_of(names, &[name.as_str()])[..] {
                [index] => Some(index),
                _ => None,
            },
        }
    }
}

impl Mapping {
    /// Returns the columns in the order of [`list_single_roles`].
    fn single_columns(&mut self) -> impl Iterator<Item = &mut Option<MappedColumn>> {
        self.identity.iter_mut().chain(&mut self.lines).chain([&mut self.against_all, &mut self.invalid])
    }

    /// Returns the line that shares its column with the invalid ballots. A correction of either moves both.
    fn find_invalid_line<'a>(&self, roles: &'a [Role]) -> Option<&'a Role> {
        let invalid = &self.invalid.as_ref()?.column;
        let line = self.lines.iter().position(|line| line.as_ref().is_some_and(|line| line.column == *invalid))?;
        roles.get(self.identity.len() + line)
    }

    /// Returns whether the mapping refers to the names above headings such as "votes", and not to those headings.
    pub(super) fn needs_resolved_units(&self) -> bool {
        let names = self.named_columns();
        !names.is_empty()
            && !matches!(self.candidates, Some(Candidates::Matching(_)))
            && !names.iter().any(|name| name.contains('*') || is_unit(name))
    }

    /// Returns the part of the mapping that the user has not corrected, by which the table's heading is found.
    pub(super) fn without_corrected(&self, input: &TableInput, roles: &[Role]) -> Self {
        let mut stated: Vec<&Role> =
            input.columns.iter().map(|choice| &choice.role).chain(input.mapping.columns.values()).collect();
        let shared = self.find_invalid_line(roles).map(|line| [line, &Role::Invalid]);
        let shared = shared.filter(|both| both.iter().any(|role| stated.contains(role)));
        stated.extend(shared.into_iter().flatten());
        let mut rest = self.clone();
        for (column, role) in rest.single_columns().zip(roles) {
            column.take_if(|_| stated.contains(&role));
        }
        rest.candidates.take_if(|_| stated.contains(&&Role::Votes));
        rest
    }

    /// Returns the mapping with the user's choices for a table that has these headings. Asks about a missing column.
    pub(super) fn with_corrections(
        &self,
        input: &TableInput,
        roles: &[Role],
        names: &[String],
    ) -> Result<Self, ReadingError> {
        let stated = input.find_stated_roles(names)?;
        let find =
            |role: &Role| (0..names.len()).filter(|index| stated[*index].as_ref() == Some(role)).collect::<Vec<_>>();
        let mut corrected = self.clone();
        let invalid_line = self.find_invalid_line(roles);
        let mut found = Vec::new();
        for (column, role) in corrected.single_columns().zip(roles) {
            // The invalid ballots may be a line of the form too. No other column has two roles.
            let replaces = |other: &Role| {
                !matches!((role, other), (Role::Invalid, Role::Line(_)) | (Role::Line(_), Role::Invalid))
            };
            column
                .take_if(|column| column.find(names).is_some_and(|index| stated[index].as_ref().is_some_and(replaces)));
            let chosen = match invalid_line.filter(|line| *line == role || *role == Role::Invalid) {
                Some(line) => [find(line), find(&Role::Invalid)].concat(),
                None => find(role),
            };
            match chosen[..] {
                [] => {}
                [index] => *column = Some(MappedColumn::from_index(index)),
                ref several => {
                    let headings: Vec<String> = several.iter().map(|index| names[*index].clone()).collect();
                    return Err(ReadingError::SeveralColumns { role: role.to_string(), headings: listed(&headings) });
                }
            }
            match column.as_ref().map(|column| column.find(names)) {
                Some(Some(index)) => found.push((index, role.clone())),
                Some(None) => input.log.ask(Question::Missing(role.to_string())),
                None if *role == Role::Station => {
                    return Err(ReadingError::MissingColumn { role: role.to_string(), headings: listed(names) });
                }
                None => {}
            }
        }
        input.log_columns(names, found);
        for ((is_unique, now), before) in corrected.unique.iter_mut().zip(&corrected.identity).zip(&self.identity) {
            *is_unique = now.is_some() && (*is_unique || before.is_none());
        }
        let votes = find(&Role::Votes);
        if votes.is_empty() {
            corrected.not_candidates = (0..names.len()).filter(|index| stated[*index].is_some()).collect();
        } else {
            corrected.candidates = Some(Candidates::Listed(votes.into_iter().map(MappedColumn::from_index).collect()));
        }
        Ok(corrected)
    }
}

impl Columns {
    /// Logs the role of each column. `roles` comes from [`list_single_roles`].
    pub(super) fn log(&self, input: &TableInput, roles: &[Role]) {
        let single = self.identity.iter().chain(&self.lines).chain([&self.against_all, &self.invalid]);
        let single = single.zip(roles).filter_map(|(index, role)| Some(((*index)?, role.clone())));
        input.log_columns(
            &self.names,
            self.candidates.iter().flatten().map(|index| (*index, Role::Votes)).chain(single),
        );
    }
}
