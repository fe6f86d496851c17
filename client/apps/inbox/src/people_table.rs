//! Reads a table of people who are to get links: one row for each, with a name, phone number, stations and role.

use crate::people::PEOPLE_MAX;
use crate::{Election, Invitee, Role};
use tamga_import::table::TableInput;
use tamga_import::table::people::{
    Contact, PeopleList, PersonRow, REGION, ROLE, STATION, TableProblem, excerpt, read_station_number,
};
use tamga_tables::read::{Defect, Record, TableError, is_one_of, words};

pub(crate) const PEOPLE_TABLE_BYTES_MAX: usize = 4 << 20;
/// The file in an inbox's folder that keeps the corrected columns of its tables of people.
pub const PEOPLE_COLUMNS_FILE: &str = "people-columns.toml";

const ROLES: [(Role, &[&str]); 4] = [
    (Role::Volunteer, &["волонт*", "наблюдател*", "ыктыярчы", "байкоочу", "volunteer", "observer"]),
    (Role::Typist, &["оператор*", "typist", "operator"]),
    (Role::Coordinator, &["координатор*", "coordinator"]),
    (Role::Caller, &["диспетчер*", "обзвон*", "caller"]),
];

/// The reason that a table of people cannot be imported.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("people_table")]
pub enum PeopleTableError {
    #[error(transparent)]
    Table(TableProblem),
    #[error("row {line}: {fault}")]
    Row { line: u64, fault: Defect },
    #[error("row {line}: “{text}” is not a station of this election")]
    Station { line: u64, text: String },
    #[error("row {line}: “{text}” is not a role; write volunteer, typist or coordinator")]
    Role { line: u64, text: String },
    #[error("row {line}: a spreadsheet has cut the phone number to “{text}”; format the column as text and retype it")]
    PhoneCut { line: u64, text: String },
    #[error("row {line}: the name or the phone number is too long")]
    TooLong { line: u64 },
}

impl From<TableProblem> for PeopleTableError {
    fn from(problem: TableProblem) -> Self {
        match problem {
            TableProblem::Table(TableError::Row { line, defect }) => Self::Row { line, fault: defect },
            TableProblem::PhoneCut { line, text } => Self::PhoneCut { line, text },
            TableProblem::Phone { line } => Self::TooLong { line },
            other => Self::Table(other),
        }
    }
}

/// Reads the people. A row without a role is a volunteer. The caller must show [`TableInput::reading`].
pub fn read_people_table(input: &TableInput, election: &Election) -> Result<Vec<Invitee>, Vec<PeopleTableError>> {
    let list = PeopleList {
        are_appointed: false,
        rows_max: PEOPLE_MAX,
        needs_station: |row| read_role(row) == Some(Role::Volunteer),
    };
    let (invitees, _) = list.import::<Vec<Invitee>, PeopleTableError>(input, |rows, errors| {
        let read = |PersonRow { cells, contact }: PersonRow<'_>| {
            read_row(cells, contact?, election).map_err(|error| errors.push((cells.line, error))).ok()
        };
        rows.into_iter().filter_map(read).collect()
    })?;
    Ok(invitees)
}

fn read_role(row: &Record) -> Option<Role> {
    match &words(row.text(ROLE))[..] {
        [] => Some(Role::Volunteer),
        [word] => ROLES.iter().find(|(_, names)| is_one_of(word, names)).map(|(role, _)| *role),
        _ => None,
    }
}

fn read_row(row: &Record, Contact { name, phone }: Contact, election: &Election) -> Result<Invitee, PeopleTableError> {
    let line = row.line;
    // A spreadsheet may have saved a number as `1,002`, which is not a list.
    let single = read_station_number(row).filter(|_| !election.stations().has_codes());
    let single = single.filter(|number| election.definition().station(*number).is_some());
    let stations = single.map(|number| vec![number]).or_else(|| parse_stations(row.text(STATION), election));
    let stations = stations.ok_or_else(|| PeopleTableError::Station { line, text: excerpt(row.text(STATION)) })?;
    let role = read_role(row).ok_or_else(|| PeopleTableError::Role { line, text: excerpt(row.text(ROLE)) })?;
    Ok(Invitee { role, name, phone, stations, region: row.text(REGION).to_owned() })
}

/// Parses a list of the election's stations, separated by commas or semicolons.
pub(crate) fn parse_stations(text: &str, election: &Election) -> Option<Vec<u32>> {
    let parse = |part: &str| {
        let number = election.stations().find(part).ok()?;
        election.definition().station(number).map(|_| number)
    };
    text.split([',', ';']).map(str::trim).filter(|part| !part.is_empty()).map(parse).collect()
}
