//! Matches a table's columns with an election's form and ballots, and reads a row's figures.

use super::ImportRequest;
use crate::table::{BallotColumns, Grid, GridRow, Question, ReadingError, Role, RowSums};
use crate::{Notice, Problem, WorkflowError};
use tamga_author::election::form_lines::{find_invalid_line, find_valid_line};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Form, FormLine, LineValue};

/// Where a table has each of a protocol's figures.
pub(super) struct Layout<'a> {
    definition: &'a Definition,
    pub(super) form: &'a Form,
    /// The columns of each line. An electorate without any comes from the definition.
    lines: Vec<Vec<usize>>,
    pub(super) ballots: BallotColumns<'a>,
    pub(super) sums: RowSums,
    empty_is_zero: bool,
}

impl<'a> Layout<'a> {
    /// Gives every column a role. Fails if a column of figures stays unexplained, or a line has no column.
    pub(super) fn recognise(
        grid: &mut Grid,
        definition: &'a Definition,
        request: &ImportRequest,
    ) -> Result<Self, WorkflowError> {
        let form = definition.forms().values().max_by_key(|form| form.version).ok_or(WorkflowError::NotDefined)?;
        grid.identify_columns(definition, form);
        grid.recognise_headings()?;
        grid.recognise_blank_ballots();
        let mut unmatched = [grid.unknown_columns(), grid.columns(&Role::Votes)].concat();
        unmatched.retain(|column| grid.rows.iter().any(|row| grid.sum(row, &[*column]) > 0));
        if !unmatched.is_empty() {
            grid.ask(Question::Unclear(unmatched.clone()));
            return Err(WorkflowError::UnmatchedColumns { headings: grid.list_labels(&unmatched) });
        }
        let invalid_line = find_invalid_line(form, |index| form.lines[index].discloses.is_true());
        if let Some(index) = invalid_line {
            grid.assign(&grid.columns(&Role::Line(form.lines[index].code.clone())), &Role::Invalid);
        }
        grid.require_invalid(&request.table.mapping)?;
        if grid.columns(&Role::Invalid).is_empty() {
            crate::define::allow_unknown_invalid(definition)?;
        }
        if definition.offers_against_all() {
            grid.require(&Role::AgainstAll)?;
        }
        let lines = if request.is_remote { Vec::new() } else { find_lines(grid, definition, form, invalid_line)? };
        let settings = definition.protocols_only().ok_or(WorkflowError::NotProtocolsOnly)?;
        let find_sum = |role: &Role| {
            let codes = if *role == Role::Electorate { &settings.electorate_lines } else { &settings.took_part_lines };
            let is_part = |index: usize| match role {
                Role::Valid => find_valid_line(form) == Some(index),
                _ => codes.contains(&form.lines[index].code),
            };
            lines
                .iter()
                .enumerate()
                .filter(|(index, _)| is_part(*index))
                .flat_map(|(_, columns)| columns)
                .copied()
                .collect()
        };
        Ok(Self {
            sums: RowSums::with_columns(grid, find_sum),
            definition,
            form,
            lines,
            ballots: BallotColumns::new(grid, definition, request.table.mapping.empty_is_zero),
            empty_is_zero: request.table.mapping.empty_is_zero,
        })
    }

    pub(super) fn read_lines(&self, grid: &Grid, row: &GridRow, station: u32) -> Result<Vec<LineValue>, Problem> {
        let read = |(line, columns): (&FormLine, &Vec<usize>)| {
            let value = match columns.is_empty() && is_whole_electorate(self.definition, line) {
                true => self.definition.electorate(station),
                false => grid.read_sum(row, columns, self.empty_is_zero)?,
            };
            Ok(LineValue { code: line.code.clone(), value })
        };
        self.form.lines.iter().zip(&self.lines).map(read).collect()
    }
}

fn is_whole_electorate(definition: &Definition, line: &FormLine) -> bool {
    definition.protocols_only().is_some_and(|settings| settings.electorate_lines == [line.code.as_str()])
}

/// Returns the columns of each line. Figures that the form lacks are marked as not read.
fn find_lines(
    grid: &mut Grid,
    definition: &Definition,
    form: &Form,
    invalid_line: Option<usize>,
) -> Result<Vec<Vec<usize>>, WorkflowError> {
    let settings = definition.protocols_only().ok_or(WorkflowError::NotProtocolsOnly)?;
    let mut lines = Vec::new();
    for (index, line) in form.lines.iter().enumerate() {
        let implied = [
            (is_whole_electorate(definition, line), Role::Electorate),
            (settings.took_part_lines == [line.code.as_str()], Role::TookPart),
            (find_valid_line(form) == Some(index), Role::Valid),
            (invalid_line == Some(index), Role::Invalid),
        ];
        let implied = implied.into_iter().find_map(|(applies, role)| applies.then_some(role));
        let named = grid.columns(&Role::Line(line.code.clone()));
        if named.len() > 1 {
            grid.ask(Question::Rivals(format!("line:{}", line.code), named.clone()));
            return Err(ReadingError::SeveralColumns {
                role: format!("line:{}", line.code),
                headings: grid.list_labels(&named),
            }
            .into());
        }
        let columns = implied.as_ref().filter(|_| named.is_empty()).map_or(named, |role| grid.columns(role));
        match implied {
            _ if !columns.is_empty() => {}
            Some(Role::Invalid) => {}
            Some(Role::Electorate) if definition.has_electorates() => {
                grid.notices.push(Notice::ElectorateFromDefinition)
            }
            _ => {
                grid.ask(Question::Missing(format!("line:{}", line.code)));
                return Err(WorkflowError::MissingLine { code: line.code.clone(), title: line.title.en.clone() });
            }
        }
        lines.push(columns);
    }
    let mut unused = grid.select(Role::is_line);
    unused.retain(|column| !lines.iter().any(|columns| columns.contains(column)));
    grid.assign(&unused, &Role::Ignored);
    Ok(lines)
}
