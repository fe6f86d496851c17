//! The commission's table of appointed members: one row for each person, with the station, name, role and phone number.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_author::election::import::STATION_HEADINGS;
use tamga_station::enrolment::{MEMBERS_MAX, NAME_BYTES_MAX, Role, Seat};
use tamga_tables::read::{Column, Format, Noun, Record, Table, TableError, is_one_of, plain, same, words};

/// The maximum size, in bytes, of a file that holds the table of appointed members.
pub const TABLE_BYTES_MAX: usize = 32 << 20;
/// The maximum number of members in one table. Kyrgyzstan has about 29,000.
const ROWS_MAX: usize = 60_000;
const PHONE_BYTES_MAX: usize = 64;

/// The accepted headings of each column, in the order of the index constants below.
const COLUMNS: [Column<'static>; 7] = [
    Column::due("station", STATION_HEADINGS).down(),
    Column::due("role", &["Должность", "Должность в *", "Роль", "Кызматы", "Кызмат орду", "Role", "Position"]),
    Column::optional("phone", &["Телефон*", "Тел.", "Номер телефона", "Контактный телефон", "Phone*", "Telephone"]),
    Column::optional("name", &["ФИО", "ФИО *", "Фамилия, имя, отчество", "Аты-жөнү", "ФАА", "Name", "Full name"]),
    Column::optional("surname", &["Фамилия", "Фамилиясы", "Surname", "Last name"]),
    Column::optional("given name", &["Имя", "Аты", "First name", "Given name"]),
    Column::optional("father's name", &["Отчество", "Атасынын аты", "Patronymic", "Middle name"]),
];
const STATION: usize = 0;
const ROLE: usize = 1;
const PHONE: usize = 2;
const NAME: usize = 3;
const NAME_PARTS: [usize; 3] = [4, 5, 6];

/// The words that identify each role. The deputy's words are tried first, because a deputy's title also contains the
/// word for "chair".
const ROLE_WORDS: [(Role, &[&str]); 4] = [
    (Role::Deputy, &["зам*", "орун*", "deputy", "vice"]),
    (Role::Chair, &["председ*", "пред", "төра*", "тора*", "chair*"]),
    (Role::Secretary, &["секр*", "катчы*", "secretary"]),
    (Role::Member, &["член*", "мүчө*", "мучо*", "member"]),
];

/// A person whom the commission has appointed to a station.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appointee {
    /// The person's full name.
    pub name: String,
    /// The person's role in the station's commission.
    pub role: Role,
    /// The phone number as it was written, or an empty string.
    pub phone: String,
}

/// The reason a table of members cannot be imported.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("member_table")]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum TableProblem {
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("the table is larger than {megabytes} MB")]
    TooLarge { megabytes: usize },
    #[error("row {line}: “{text}” is not a station number")]
    Station { line: u64, text: String },
    #[error("row {line}: the name is missing or longer than {letters} letters")]
    Name { line: u64, letters: usize },
    #[error("row {line}: “{text}” is not a role; write chair, deputy chair, secretary or member")]
    Role { line: u64, text: String },
    #[error("row {line}: the phone number is too long")]
    Phone { line: u64 },
    #[error("row {line}: station {station} already has a member with this name")]
    NameTwice { line: u64, station: u32 },
    #[error("row {line}: station {station} already has a chair or a secretary in an earlier row")]
    RoleTwice { line: u64, station: u32 },
    #[error("row {line}: station {station} has more than {max} members")]
    TooManyMembers { line: u64, station: u32, max: usize },
}

/// The appointed members of some stations. Each station lists its chair, deputy and secretary first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberTable(pub(super) BTreeMap<u32, Vec<Appointee>>);

impl MemberTable {
    /// Reads a CSV file or a workbook.
    ///
    /// # Errors
    /// The first [`TableProblem`]. Nothing is skipped silently.
    pub fn read(bytes: &[u8]) -> Result<Self, TableProblem> {
        if bytes.len() > TABLE_BYTES_MAX {
            return Err(TableProblem::TooLarge { megabytes: TABLE_BYTES_MAX >> 20 });
        }
        let contents = Table::open(bytes, &Format::default())?.screen(&COLUMNS, COLUMNS.len(), ROWS_MAX)?;
        if let Some((line, defect)) = contents.defects.first().copied() {
            return Err(TableError::Row { line, defect }.into());
        }
        let mut stations: BTreeMap<u32, Vec<Appointee>> = BTreeMap::new();
        for row in &contents.records.rows {
            let line = row.line;
            let (station, person) = read_row(row)?;
            let members = stations.entry(station).or_default();
            let is_sole_role = matches!(person.role, Role::Chair | Role::Secretary);
            let name = same(&person.name);
            if members.len() == MEMBERS_MAX {
                return Err(TableProblem::TooManyMembers { line, station, max: MEMBERS_MAX });
            } else if members.iter().any(|other| same(&other.name) == name) {
                return Err(TableProblem::NameTwice { line, station });
            } else if is_sole_role && members.iter().any(|other| other.role == person.role) {
                return Err(TableProblem::RoleTwice { line, station });
            }
            members.push(person);
        }
        stations.values_mut().for_each(|members| members.sort_by_key(|member| member.role));
        Ok(Self(stations))
    }

    /// Returns the number of stations.
    #[must_use]
    pub fn stations(&self) -> usize {
        self.0.len()
    }

    /// Returns the total number of members across all stations.
    #[must_use]
    pub fn members(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Returns a station's members, or none if the table has no rows for it.
    pub(super) fn members_of(&self, station: u32) -> &[Appointee] {
        self.0.get(&station).map_or(&[], Vec::as_slice)
    }

    /// Whether a table received over the network is within the limits that [`read`](Self::read) enforces.
    pub(super) fn is_within_limits(&self) -> bool {
        let is_valid = |person: &Appointee| Seat::is_valid_name(&person.name) && person.phone.len() <= PHONE_BYTES_MAX;
        self.0.values().all(|members| members.len() <= MEMBERS_MAX && members.iter().all(is_valid))
    }
}

fn read_row(row: &Record) -> Result<(u32, Appointee), TableProblem> {
    let line = row.line;
    let excerpt = |column| row.text(column).chars().take(60).collect();
    let station = row.figure_as(Noun::Station, STATION).ok().and_then(|number| u32::try_from(number).ok());
    let station = station.ok_or_else(|| TableProblem::Station { line, text: excerpt(STATION) })?;
    let name = match row.text(NAME) {
        "" => plain(&NAME_PARTS.map(|column| row.text(column)).join(" ")),
        name => name.to_owned(),
    };
    if !Seat::is_valid_name(&name) {
        return Err(TableProblem::Name { line, letters: NAME_BYTES_MAX / 2 });
    }
    let role = parse_role(row.text(ROLE)).ok_or_else(|| TableProblem::Role { line, text: excerpt(ROLE) })?;
    if row.text(PHONE).len() > PHONE_BYTES_MAX {
        return Err(TableProblem::Phone { line });
    }
    Ok((station, Appointee { name, role, phone: row.text(PHONE).to_owned() }))
}

fn parse_role(text: &str) -> Option<Role> {
    let words = words(text);
    let found = ROLE_WORDS.iter().find(|(_, known)| words.iter().any(|word| is_one_of(word, known)));
    found.map(|(role, _)| *role).or_else(|| text.is_empty().then_some(Role::Member))
}
