//! Reads a table of people who are to get links: one row for each, with a name, phone number, stations and role.

use crate::people::{CONTACT_BYTES_MAX, PEOPLE_MAX};
use crate::{Election, Invitee, Role};
use tamga_author::election::import::{OmittedView, STATION_HEADINGS};
use tamga_tables::read::{
    Column, Defect, Format, ImportPlan, Marks, Noun, Record, Table, TableContents, TableError, UnreadColumn, is_one_of,
    words,
};

pub const PEOPLE_TABLE_BYTES_MAX: usize = 4 << 20;

const COLUMNS: [Column<'static>; 7] = [
    Column::optional("station", STATION_HEADINGS),
    Column::optional("role", &["Роль", "Ролу", "Role"]),
    Column::optional(
        "phone",
        &["Телефон*", "Тел.", "Номер телефона", "* телефон", "* тел.", "Моб*", "Phone*", "* phone", "Mobile*"],
    ),
    Column::optional("surname", &["Фамилия", "Фамилиясы", "Surname", "Last name"]),
    Column::optional(
        "name",
        &[
            "ФИО",
            "ФИО *",
            "Фамилия, имя, отчество",
            "Аты-жөнү",
            "Наблюдатель",
            "Волонтёр",
            "Байкоочу",
            "Ыктыярчы",
            "Name",
            "Full name",
            "Volunteer",
            "Observer",
        ],
    ),
    Column::optional("given name", &["Имя", "Имя, отчество", "Аты", "First name", "Given name"]),
    Column::optional("region", &["Область", "Регион", "Облус", "Region"]),
];
const STATION: usize = 0;
const ROLE: usize = 1;
const PHONE: usize = 2;
const REGION: usize = 6;
const NAME_PARTS: [usize; 3] = [3, 4, 5];

const ROLES: [(Role, &[&str]); 4] = [
    (Role::Volunteer, &["волонт*", "наблюдател*", "ыктыярчы", "байкоочу", "volunteer", "observer"]),
    (Role::Typist, &["оператор*", "typist", "operator"]),
    (Role::Coordinator, &["координатор*", "coordinator"]),
    (Role::Caller, &["диспетчер*", "обзвон*", "caller"]),
];
/// Words in the heading of an unread column that may hold stations or roles.
const SIGNIFICANT: &[&str] = &["уик*", "шук*", "участ*", "station*", "precinct*", "роль", "role*"];

/// The reason that a table of people cannot be imported.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("people_table")]
#[non_exhaustive]
pub enum PeopleTableError {
    #[error(transparent)]
    Table(#[from] TableError),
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

/// Reads a CSV file or a workbook. A row without a role is a volunteer. `ignored` lists the unread columns that the
/// user has confirmed.
pub fn read_people_table(
    bytes: &[u8],
    election: &Election,
    ignored: &[String],
) -> Result<(Vec<Invitee>, OmittedView), Vec<PeopleTableError>> {
    let table = Table::open(bytes, &Format::default()).map_err(|error| vec![error.into()])?;
    let is_important = |column: &UnreadColumn| column.looks_important(SIGNIFICANT);
    let plan = ImportPlan::new(&COLUMNS, PEOPLE_MAX).confirming(&is_important, ignored);
    let convert = |contents: &TableContents, errors: &mut Vec<_>| {
        let rows = contents.records.rows.iter();
        let read = |row| read_row(row, election).map_err(|error| errors.push((row.line, error))).ok();
        Ok(rows.filter_map(read).collect())
    };
    match table.import(&plan, |line, fault| PeopleTableError::Row { line, fault }, convert) {
        Ok(imported) => Ok(imported.report(|invitees, omitted| (invitees, omitted.into()))),
        Err(errors) => {
            let rows = errors.rows.into_iter().map(|(_, error)| error);
            Err(errors.table.map(Into::into).into_iter().chain(rows).collect())
        }
    }
}

fn read_row(row: &Record, election: &Election) -> Result<Invitee, PeopleTableError> {
    let line = row.line;
    let excerpt = |column: usize| row.text(column).chars().take(40).collect();
    let is_station = |number: &u32| election.definition().station(*number).is_some();
    let single = row.figure_as(Noun::Station, STATION).ok().and_then(|number| u32::try_from(number).ok());
    let stations = single.filter(is_station).map(|number| vec![number]);
    let stations = stations.or_else(|| parse_stations(row.text(STATION), election));
    let stations = stations.ok_or_else(|| PeopleTableError::Station { line, text: excerpt(STATION) })?;
    let role = match &words(row.text(ROLE))[..] {
        [] => Some(Role::Volunteer),
        [word] => ROLES.iter().find(|(_, names)| is_one_of(word, names)).map(|(role, _)| *role),
        _ => None,
    };
    let role = role.ok_or_else(|| PeopleTableError::Role { line, text: excerpt(ROLE) })?;
    let phone = row.text(PHONE).to_owned();
    if phone.to_ascii_uppercase().contains("E+") {
        return Err(PeopleTableError::PhoneCut { line, text: excerpt(PHONE) });
    }
    let name = NAME_PARTS.iter().flat_map(|column| row.text(*column).split_whitespace()).collect::<Vec<_>>().join(" ");
    if name.len().max(phone.len()) > CONTACT_BYTES_MAX {
        return Err(PeopleTableError::TooLong { line });
    }
    Ok(Invitee { role, name, phone, stations, region: row.text(REGION).to_owned() })
}

/// Parses a list of the election's stations, separated by commas or semicolons.
pub(crate) fn parse_stations(text: &str, election: &Election) -> Option<Vec<u32>> {
    let parse = |part: &str| {
        let number = u32::try_from(Marks::default().read_as(Noun::Station, part).ok()?).ok()?;
        election.definition().station(number).map(|_| number)
    };
    text.split([',', ';']).map(str::trim).filter(|part| !part.is_empty()).map(parse).collect()
}
