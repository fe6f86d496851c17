//! Matches a table's columns with an election's form and ballots, and reads a row's figures.

use super::ImportRequest;
use crate::table::{Grid, GridRow, Role, find_ballot_number, is_named_by};
use crate::{Notice, Problem, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::election::form_lines::{find_invalid_line, find_valid_line};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency, Form, FormLine, LineValue};
use tamga_tables::read::same_heading;

/// Where a table has each of a protocol's figures.
pub(super) struct Layout<'a> {
    definition: &'a Definition,
    pub(super) form: &'a Form,
    /// The columns of each line. An electorate without any comes from the definition.
    lines: Vec<Vec<usize>>,
    /// For each constituency, the columns of each candidate, of "against all" and of the invalid ballots.
    counts: BTreeMap<u32, Vec<Vec<usize>>>,
    /// All columns of votes and of invalid ballots.
    ballots: Vec<usize>,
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
        identify_columns(grid, definition, form);
        grid.recognise_headings()?;
        grid.recognise_blank_ballots();
        let mut unmatched = [grid.unknown_columns(), grid.columns(&Role::Votes)].concat();
        unmatched.retain(|column| grid.rows.iter().any(|row| grid.sum(row, &[*column]) > 0));
        if !unmatched.is_empty() {
            return Err(WorkflowError::UnmatchedColumns { headings: grid.list_labels(&unmatched) });
        }
        let invalid_line = find_invalid_line(form, |index| form.lines[index].discloses == 1);
        if let Some(index) = invalid_line {
            grid.assign(&grid.columns(&Role::Line(form.lines[index].code.clone())), &Role::Invalid);
        }
        if grid.columns(&Role::Invalid).is_empty() && !request.table.mapping.no_invalid {
            return Err(WorkflowError::MissingInvalid);
        }
        if definition.offers_against_all() {
            grid.require(&Role::AgainstAll)?;
        }
        let lines = if request.is_remote { Vec::new() } else { find_lines(grid, definition, form, invalid_line)? };
        let counts = definition.constituencies().iter().map(|one| (one.number, find_counts(grid, definition, one)));
        Ok(Self {
            definition,
            form,
            lines,
            counts: counts.collect(),
            ballots: grid.select(Role::is_ballots),
            empty_is_zero: request.table.mapping.empty_is_zero,
        })
    }

    /// Reads a row's counts by ballot position. Returns `None` if it has no figures yet.
    pub(super) fn read_counts(
        &self,
        grid: &Grid,
        row: &GridRow,
        constituency: u32,
    ) -> Result<Option<Vec<u64>>, Problem> {
        let unknown = || Problem::UnknownConstituency { name: constituency.to_string() };
        let (piles, known) =
            self.counts.get(&constituency).zip(self.definition.constituency(constituency)).ok_or_else(unknown)?;
        if let Some((_, one)) = piles.iter().zip(&known.candidates).find(|(columns, _)| columns.len() != 1) {
            return Err(Problem::CandidateColumn { name: one.name_ru.clone() });
        }
        if self.ballots.iter().all(|column| row.is_blank(*column)) {
            return Ok(None);
        }
        let ballots = grid.read_sum(row, &self.ballots, true)?;
        // Where nobody voted, exports often leave the candidates' cells empty.
        let read = |columns: &Vec<usize>| grid.read_sum(row, columns, self.empty_is_zero || ballots == 0);
        let counts: Vec<u64> = piles.iter().map(read).collect::<Result<_, _>>()?;
        if counts.iter().sum::<u64>() == ballots {
            return Ok(Some(counts));
        }
        let is_stray =
            |column: &&usize| grid.sum(row, &[**column]) > 0 && !piles.iter().any(|pile| pile.contains(column));
        Err(Problem::NotOnBallot {
            heading: self.ballots.iter().find(is_stray).map(|one| grid.label(*one)).unwrap_or_default(),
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

/// Gives a role to each column whose heading names a line, a candidate or a ballot number.
fn identify_columns(grid: &mut Grid, definition: &Definition, form: &Form) {
    let candidates = || definition.constituencies().iter().flat_map(|one| &one.candidates);
    for column in [grid.unknown_columns(), grid.columns(&Role::Votes)].concat() {
        let heading = &grid.headings[column];
        let find_candidate = |is_loose: bool| {
            let is_named =
                |one: &&Candidate| [&one.name_ru, &one.name_ky].iter().any(|name| is_named_by(name, heading, is_loose));
            let names: BTreeSet<&String> = candidates().filter(is_named).map(|one| &one.name_ru).collect();
            names.first().filter(|_| names.len() == 1).map(|name| Role::Candidate((*name).clone()))
        };
        let is_titled = |line: &&FormLine| {
            let titles = [&line.title.ky, &line.title.ru, &line.title.en];
            titles.iter().any(|title| is_named_by(title, heading, false) || title.ends_with(&format!(" ({heading})")))
        };
        let line = form.lines.iter().find(is_titled).map(|line| Role::Line(line.code.clone()));
        let number = find_ballot_number(heading).map(Role::Number);
        if let Some(role) = line.or(number).or_else(|| find_candidate(false)).or_else(|| find_candidate(true)) {
            grid.roles[column] = Some(role);
        }
    }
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
            return Err(WorkflowError::SeveralColumns {
                role: format!("line:{}", line.code),
                headings: grid.list_labels(&named),
            });
        }
        let columns = implied.as_ref().filter(|_| named.is_empty()).map_or(named, |role| grid.columns(role));
        match implied {
            _ if !columns.is_empty() => {}
            Some(Role::Invalid) => {}
            Some(Role::Electorate) if definition.has_electorates() => {
                grid.notices.push(Notice::ElectorateFromDefinition)
            }
            _ => return Err(WorkflowError::MissingLine { code: line.code.clone(), title: line.title.en.clone() }),
        }
        lines.push(columns);
    }
    let mut unused = grid.select(Role::is_line);
    unused.retain(|column| !lines.iter().any(|columns| columns.contains(column)));
    grid.assign(&unused, &Role::Ignored);
    Ok(lines)
}

fn find_counts(grid: &Grid, definition: &Definition, constituency: &Constituency) -> Vec<Vec<usize>> {
    let candidates = constituency.candidates.iter();
    let names: Vec<[String; 2]> =
        candidates.map(|one| [same_heading(&one.name_ky), same_heading(&one.name_ru)]).collect();
    let mut piles = vec![Vec::new(); names.len()];
    for (column, role) in grid.roles.iter().enumerate() {
        let index = match role {
            Some(Role::Number(number)) => {
                definition.find_position(constituency.number, *number).map(|one| one as usize - 1)
            }
            Some(Role::Candidate(name)) => {
                let name = same_heading(name);
                names.iter().position(|spellings| spellings.contains(&name))
            }
            _ => None,
        };
        if let Some(pile) = index.and_then(|index| piles.get_mut(index)) {
            pile.push(column);
        }
    }
    piles.push(if definition.offers_against_all() { grid.columns(&Role::AgainstAll) } else { Vec::new() });
    piles.push(grid.columns(&Role::Invalid));
    piles
}
