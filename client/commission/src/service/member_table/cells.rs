//! Finds the columns of a table of members, and reads each row by itself.

use super::names::{is_placeholder, names_several_people};
use super::{Appointee, PHONE_BYTES_MAX, TableProblem};
use std::collections::BTreeSet;
use std::io::Read;
use tamga_author::election::import::{RowFault, RowFaults, STATION_HEADINGS};
use tamga_station::enrolment::{NAME_BYTES_MAX, Role, Seat};
use tamga_tables::read::{
    Column, Marks, NotWhole, Noun, Record, Table, TableContents, TableError, UnreadColumn, has_old_font_letters,
    is_area, is_garbled, is_one_of, listed, mentions_removal, words,
};

/// Headings that can only mean the role in the commission.
const COMMISSION_ROLE_HEADINGS: &[&str] = &[
    "Должность в *комиссии",
    "Должность в *УИК*",
    "Должность в составе*",
    "Статус в *комиссии",
    "Статус в *УИК*",
    "*комиссиядагы кызмат*",
    "ШУКтагы кызмат*",
    "Роль",
    "Роль в *",
    "Role",
    "Role in *",
    "Position in *commission",
];
/// Headings that mean the role if the table has no other column for it, and otherwise the person's day job.
const POSITION_HEADINGS: &[&str] = &["Должность", "Кызматы", "Кызмат орду", "Position"];
const NAME_HEADINGS: &[&str] =
    &["ФИО", "ФИО *", "Фамилия, имя, отчество", "Аты-жөнү", "Фамилиясы, аты, атасынын аты", "ФАА", "Name", "Full name"];
const PHONE_HEADINGS: &[&str] = &[
    "Телефон*",
    "Тел.",
    "Номер телефона",
    "* телефон",
    "* тел.",
    "Моб*",
    "Сотовый*",
    "Phone*",
    "* phone",
    "Telephone",
    "Mobile*",
];

/// The columns, in the order of the index constants below.
const COLUMNS: [Column<'static>; 8] = [
    Column::due("station", STATION_HEADINGS),
    Column::due("role", POSITION_HEADINGS),
    Column::optional("phone", PHONE_HEADINGS),
    Column::optional("status", &["Статус", "Состояние", "Абалы", "Status"]),
    Column::optional("surname", &["Фамилия", "Фамилия, имя", "Фамилиясы", "Фамилиясы, аты", "Surname", "Last name"]),
    Column::optional("name", NAME_HEADINGS),
    Column::optional(
        "given name",
        &["Имя", "Имя, отчество", "Имя и отчество", "Аты", "Аты, атасынын аты", "First name", "Given name*"],
    ),
    Column::optional("father's name", &["Отчество", "Атасынын аты", "Patronymic", "Middle name"]),
];
pub(super) const STATION: usize = 0;
const ROLE: usize = 1;
const PHONE: usize = 2;
const STATUS: usize = 3;
const NAME: usize = 5;
/// The columns that make up a name, in the order in which they are joined.
const NAME_PARTS: [usize; 4] = [4, NAME, 6, 7];

/// Words in the heading of an unread column that may hold part of a name, or the role.
const NAME_WORDS: &[&str] =
    &["фио", "фамили*", "имя", "отчеств*", "инициал*", "аты", "surname", "initials", "роль", "role"];
/// Words in the heading of an unread column that may say that someone has left, or has no vote.
const SERVICE_WORDS: &[&str] =
    &["освобожд*", "полномочи*", "состав", "голос*", "добуш*", "замен*", "коммент*", "comment*", "vote", "voting"];
const POSITION_WORDS: &[&str] = &["должност*", "кызмат", "кызматы", "position"];

const DEPUTY: &[&str] = &["зам", "замест*", "зампред*", "орун", "орунбасар*", "deputy", "vice"];
const CHAIR: &[&str] = &["председ*", "предс", "пред", "төра*", "тора*", "chair*"];
const SECRETARY: &[&str] = &["секр*", "катчы*", "secretary"];
const MEMBER: &[&str] = &["член", "мүчө*", "мучо*", "member"];
/// Words that may accompany a role without changing it, as in "member of the commission with a deciding vote".
const ROLE_FILLER: &[&str] = &[
    "комисси*",
    "уик*",
    "шук*",
    "ушк*",
    "участ*",
    "избирательн*",
    "шайлоо",
    "басар*",
    "с",
    "правом",
    "решающего",
    "голоса",
    "чечүүчү",
    "добуш",
    "укугу",
    "менен",
    "of",
    "the",
    "commission",
    "precinct",
    "voting",
];
/// The words of a status that says that the person is a member now.
const SERVING: &[&str] = &[
    "действующ*",
    "действует",
    "актив*",
    "назначен",
    "назначена",
    "основной",
    "состав",
    "в",
    "составе",
    "иштейт",
    "active",
    "serving",
];
/// The words of a phone cell that says that the person has no phone.
const NO_PHONE: &[&str] = &["нет", "отсутствует", "телефон*", "н", "д", "жок", "no", "none", "n", "a"];

/// The columns to read from one table.
pub(super) struct MemberColumns {
    pub(super) list: [Column<'static>; 8],
    has_commission_role: bool,
}

impl MemberColumns {
    /// Looks at the table's first rows to decide which column has the roles.
    pub(super) fn for_table(table: &mut Table<impl Read>) -> Result<Self, TableError> {
        let has_commission_role = table.has_heading(COMMISSION_ROLE_HEADINGS)?;
        let mut list = COLUMNS;
        if has_commission_role {
            list[ROLE].names = COMMISSION_ROLE_HEADINGS;
        }
        Ok(Self { list, has_commission_role })
    }

    /// Returns whether an unread column could change who is a member, or in which role.
    pub(super) fn is_important(&self, column: &UnreadColumn) -> bool {
        column.is_sparse
            || column.says_no
            || column.looks_important(NAME_WORDS)
            || column.looks_important(SERVICE_WORDS)
            || (!self.has_commission_role && column.looks_important(POSITION_WORDS))
    }
}

/// A row without errors of its own.
pub(super) struct MemberRow {
    pub(super) line: u64,
    pub(super) station: u32,
    pub(super) person: Appointee,
}

/// Returns the valid rows, and adds every error in the others to `problems`.
pub(super) fn read_rows(
    contents: &TableContents,
    problems: &mut Vec<(u64, TableProblem)>,
) -> Result<Vec<MemberRow>, TableError> {
    let heading = &contents.records.heading;
    if NAME_PARTS.iter().all(|column| heading.places[*column].is_none()) {
        let missing = format!("\"{}\"", NAME_HEADINGS[0]);
        return Err(TableError::Columns { line: heading.line, missing, there: listed(&heading.names) });
    }
    let mut subheadings = contents.subheadings.iter().peekable();
    let mut names = Vec::new();
    let mut rows = Vec::new();
    for row in &contents.records.rows {
        let line = row.line;
        let subheading = std::iter::from_fn(|| subheadings.next_if(|(above, _)| *above < line)).last();
        let mut report = |problem| problems.push((line, problem));
        let station = read_station(row, subheading.map(|(_, text)| text.as_str())).map_err(&mut report);
        let name = read_name(row).map_err(&mut report);
        let role = read_role(row, station.ok()).map_err(&mut report);
        let phone = read_phone(row).map_err(&mut report);
        let is_serving = check_serving(row, contents).map_err(&mut report);
        names.extend(name.clone().map(|name| (line, name)));
        if let (Ok(station), Ok(name), Ok(role), Ok(phone), Ok(())) = (station, name, role, phone, is_serving) {
            rows.push(MemberRow { line, station, person: Appointee { name, role, phone } });
        }
    }
    let mut damaged = RowFaults::default();
    damaged.check_letters(names.iter().map(|(line, name)| (*line, name.as_str())));
    problems.extend(damaged.list.into_iter().map(|(line, fault)| (line, TableProblem::Letters { line, fault })));
    Ok(rows)
}

fn excerpt(text: &str) -> String {
    text.chars().take(60).collect()
}

fn has_any(words: &[String], list: &[&str]) -> bool {
    words.iter().any(|word| is_one_of(word, list))
}

/// Reads the station's number. `subheading` is the text of the row directly above, if that is a subheading.
fn read_station(row: &Record, subheading: Option<&str>) -> Result<u32, TableProblem> {
    let line = row.line;
    let narrow = |number: Result<u64, NotWhole>| u32::try_from(number.ok()?).ok();
    let text = row.text(STATION);
    if text.is_empty() {
        return Err(TableProblem::NoStation { line });
    }
    let station = narrow(row.figure_as(Noun::Station, STATION));
    let station = station.ok_or_else(|| TableProblem::Station { line, text: excerpt(text) })?;
    match subheading.and_then(|text| narrow(Marks::default().read_as(Noun::Station, text))) {
        Some(other) if other != station => Err(TableProblem::OtherSubheading { line, station, other }),
        _ => Ok(station),
    }
}

/// Joins the columns of the name. A part is left out if the column with the full name already has it.
fn read_name(row: &Record) -> Result<String, TableProblem> {
    let line = row.line;
    let full: BTreeSet<String> = words(row.text(NAME)).into_iter().collect();
    let is_new = |column: &usize| {
        let text = row.text(*column);
        !text.is_empty() && (*column == NAME || !words(text).iter().all(|word| full.contains(word)))
    };
    let name = NAME_PARTS.into_iter().filter(is_new).map(|column| row.text(column)).collect::<Vec<_>>().join(" ");
    if !Seat::is_valid_name(&name) {
        return Err(TableProblem::Name { line, letters: NAME_BYTES_MAX / 2 });
    }
    if has_old_font_letters(&name) && !is_garbled(&name) {
        return Err(TableProblem::Letters { line, fault: RowFault::OldFont { name } });
    }
    // A subheading that was typed into the column of names would otherwise become a member.
    let is_subheading = (row.text(ROLE).is_empty() && row.text(PHONE).is_empty() && is_area(&name))
        || Marks::default().read_as(Noun::Station, &name).is_ok();
    if is_placeholder(&name) || is_subheading {
        return Err(TableProblem::NotAName { line, text: excerpt(&name) });
    }
    if names_several_people(&name) {
        return Err(TableProblem::SeveralPeople { line, text: excerpt(&name) });
    }
    Ok(name)
}

/// Reads a role. Every word of the cell must belong to it, because "former secretary" is not a secretary.
fn read_role(row: &Record, station: Option<u32>) -> Result<Role, TableProblem> {
    let line = row.line;
    let text = row.text(ROLE);
    let words = words(text);
    let role = match [DEPUTY, CHAIR, SECRETARY, MEMBER].map(|list| has_any(&words, list)) {
        _ if text.is_empty() => return Ok(Role::Member),
        [false, false, false, false] => return Err(TableProblem::Role { line, text: excerpt(text) }),
        // A deputy's title also has the word for "chair".
        [true, _, false, _] => Some(Role::Deputy),
        [false, true, false, _] => Some(Role::Chair),
        [false, false, true, _] => Some(Role::Secretary),
        [false, false, false, true] => Some(Role::Member),
        _ => None,
    };
    let is_known =
        |word: &String| [DEPUTY, CHAIR, SECRETARY, MEMBER, ROLE_FILLER].iter().any(|list| is_one_of(word, list));
    let mut numbers = text.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty());
    let is_plain = words.iter().all(is_known) && !text.contains('?') && numbers.all(|one| one.parse().ok() == station);
    role.filter(|_| is_plain).ok_or_else(|| TableProblem::RoleRemark { line, text: excerpt(text) })
}

fn read_phone(row: &Record) -> Result<String, TableProblem> {
    let line = row.line;
    let text = row.text(PHONE);
    // `check_serving` reports a remark that the person has left.
    let is_text = !text.contains(char::is_numeric)
        && !mentions_removal(text)
        && words(text).iter().any(|word| !is_one_of(word, NO_PHONE));
    match row.figure(PHONE) {
        _ if is_text => Err(TableProblem::PhoneText { line, text: excerpt(text) }),
        _ if text.len() > PHONE_BYTES_MAX => Err(TableProblem::Phone { line }),
        Err(NotWhole::Rounded) => Err(TableProblem::PhoneCut { line, text: text.to_owned() }),
        // Scientific notation that has kept all its digits.
        Ok(number) if text.contains(char::is_alphabetic) => Ok(number.to_string()),
        _ => Ok(text.to_owned()),
    }
}

/// Fails if the status, or a remark in place of the phone number, leaves any doubt that the person serves.
fn check_serving(row: &Record, contents: &TableContents) -> Result<(), TableProblem> {
    let status = row.text(STATUS);
    let words = words(status);
    let is_serving = !words.is_empty() && words.iter().all(|word| is_one_of(word, SERVING)) && !status.contains('?');
    let column = if !status.is_empty() && !is_serving {
        STATUS
    } else if mentions_removal(row.text(PHONE)) {
        PHONE
    } else {
        return Ok(());
    };
    let heading = &contents.records.heading;
    let name = heading.places[column].and_then(|place| heading.names.get(place)).map_or("", String::as_str);
    Err(TableProblem::NotServing { line: row.line, column: excerpt(name), text: excerpt(row.text(column)) })
}
