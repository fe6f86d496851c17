//! Reads the optional table of candidates, and pairs its rows with the columns of the results.

use crate::table::{Grid, Role, TableInput, find_ballot_number, is_against_all, is_named_by};
use crate::{Problem, WorkflowError};
use tamga_import::election::{RowFault, parse_is_woman, parse_status};
use tamga_ledger::definition::{CANDIDATES_MAX, CONSTITUENCIES_MAX};
use tamga_message::ToMessage as _;
use tamga_tables::read::{Column, ImportPlan, NotWhole, Noun, Record, TableError, vocabulary};

/// A candidate, a list or an option. Whatever the tables do not state is empty.
#[derive(Debug, Clone, Default)]
pub(super) struct ListedCandidate {
    pub(super) constituency: String,
    pub(super) number: Option<u32>,
    pub(super) name: String,
    pub(super) name_ky: String,
    pub(super) is_woman: Option<bool>,
    /// The rank in the order of registration.
    pub(super) registration: Option<u32>,
    pub(super) seats: Option<u32>,
    pub(super) reserved: Option<u32>,
    /// The heading that the table of candidates gives for the votes.
    pub(super) heading: String,
    /// The column of the results that holds the votes.
    pub(super) column: Option<usize>,
}

#[derive(Default)]
pub(super) struct CandidateList {
    pub(super) candidates: Vec<ListedCandidate>,
    /// Whether a row is "against all". It is not among `candidates`.
    pub(super) has_against_all: bool,
    /// The heading and role of each column.
    pub(super) columns: Vec<(String, Role)>,
}

impl CandidateList {
    pub(super) fn read(input: &TableInput) -> Result<Self, WorkflowError> {
        let mut numbers = [vocabulary::BALLOT_NUMBER.names, vocabulary::OPTION_NUMBER.names].concat();
        numbers.sort_by_key(|name| *name == "№");
        let names = [vocabulary::CANDIDATE_NAME.names, vocabulary::OPTION_NAME.names].concat();
        let columns = [
            vocabulary::CONSTITUENCY,
            Column::optional("number", &numbers),
            Column::optional("name", &names),
            vocabulary::CANDIDATE_NAME_KY,
            vocabulary::SURNAME,
            vocabulary::GIVEN_NAME,
            vocabulary::PATRONYMIC,
            vocabulary::SEX,
            vocabulary::STATUS,
            vocabulary::REGISTRATION,
            vocabulary::SEATS,
            vocabulary::RESERVED_SEATS,
            vocabulary::VOTES_HEADING,
        ];
        let index = |role: &str| columns.iter().position(|column| column.title == role).unwrap_or(columns.len());
        let plan = ImportPlan::new(&columns, 2 * CONSTITUENCIES_MAX * CANDIDATES_MAX)
            .confirming(&|_| false, &[])
            .filling_down(index("constituency"), &|_| true);
        let imported = input.open()?.import(
            &plan,
            |_, defect| Problem::Defect(defect),
            |table, problems| {
                let read =
                    |row: &Record| read_row(row, &index).map_err(|problem| problems.push((row.line, problem))).ok()?;
                Ok(table.records.rows.iter().filter_map(read).collect::<Vec<_>>())
            },
        );
        let imported = imported.map_err(|errors| match errors.rows.into_iter().next() {
            Some((line, problem)) => WorkflowError::from_other(problem.in_row(line)),
            None => errors.table.unwrap_or(TableError::NoRows).into(),
        })?;
        let (against_all, candidates): (Vec<_>, Vec<_>) =
            imported.report(|rows, _| rows).into_iter().partition(|one| is_against_all(&one.name));
        Ok(Self {
            candidates,
            has_against_all: !against_all.is_empty(),
            columns: input.reading().columns.into_iter().map(|column| (column.heading, column.role)).collect(),
        })
    }

    /// Finds each candidate's column by its stated heading, the name, the ballot number or part of the name.
    pub(super) fn find_columns(&mut self, grid: &mut Grid) {
        let mut open = [grid.unknown_columns(), grid.select(Role::is_votes)].concat();
        open.retain(|column| grid.has_figures(*column));
        let numbers: Vec<Option<u32>> = (0..grid.headings.len()).map(|column| find_number(grid, column)).collect();
        for one in &mut self.candidates {
            let find = |test: &dyn Fn(usize) -> bool| {
                let mut found = open.iter().copied().filter(|column| test(*column));
                found.next().filter(|_| found.next().is_none())
            };
            let is_named = |column: usize, is_loose: bool| {
                let heading = find_name(grid, column);
                [&one.name, &one.name_ky].iter().any(|name| !name.is_empty() && is_named_by(name, heading, is_loose))
            };
            one.column = find(&|column| is_named_by(&one.heading, &grid.headings[column], false))
                .or_else(|| find(&|column| is_named(column, false)))
                .or_else(|| find(&|column| one.number.is_some() && numbers[column] == one.number))
                .or_else(|| find(&|column| one.heading.is_empty() && is_named(column, true)));
        }
        for column in self.candidates.iter().filter_map(|one| one.column) {
            grid.roles[column].get_or_insert(Role::Votes);
        }
    }
}

/// Returns the ballot number that the user or the heading gives to a column of votes.
pub(super) fn find_number(grid: &Grid, column: usize) -> Option<u32> {
    match grid.roles[column] {
        Some(Role::Number(number)) => Some(number),
        _ => find_ballot_number(&grid.headings[column]),
    }
}

/// Returns the name that the user or the heading gives to a column of votes.
pub(super) fn find_name(grid: &Grid, column: usize) -> &str {
    match &grid.roles[column] {
        Some(Role::Candidate(name)) => name,
        _ => &grid.headings[column],
    }
}

/// Reads one row. Returns `None` for a candidate who is not on the ballot.
fn read_row(row: &Record, index: &dyn Fn(&str) -> usize) -> Result<Option<ListedCandidate>, Problem> {
    let text = |role: &str| row.text(index(role)).to_owned();
    let number = |role: &str| {
        let figure = row.figure_as(Noun::Quantity, index(role));
        match figure.and_then(|figure| u32::try_from(figure).map_err(|_| NotWhole::TooLarge)) {
            Err(NotWhole::Empty) => Ok(None),
            read => read.map(Some).map_err(|why| Problem::Figure { heading: role.to_owned(), text: text(role), why }),
        }
    };
    let fault = |fault: RowFault| Problem::Other(fault.to_message());
    if parse_status(&text("status")).ok_or_else(|| fault(RowFault::Status { text: text("status") }))?.is_some() {
        return Ok(None);
    }
    let is_woman = parse_is_woman(&text("sex"));
    if is_woman.is_none() && !text("sex").is_empty() {
        return Err(fault(RowFault::Sex { text: text("sex") }));
    }
    let parts = ["surname", "given-name", "patronymic"].map(text).join(" ").trim().to_owned();
    let candidate = ListedCandidate {
        constituency: text("constituency"),
        number: number("number")?,
        name: [parts, text("name"), text("name-ky")].into_iter().find(|name| !name.is_empty()).unwrap_or_default(),
        name_ky: text("name-ky"),
        is_woman,
        registration: number("registration").ok().flatten(),
        seats: number("seats")?,
        reserved: number("reserved")?,
        heading: text("column"),
        column: None,
    };
    if candidate.name.is_empty() && candidate.heading.is_empty() && candidate.number.is_none() {
        return Err(fault(RowFault::Nameless));
    }
    Ok(Some(candidate))
}
