//! Reads a table of people, with one row for each: the members of stations' commissions, or an inbox's volunteers.
//!
//! This module reads the names and phone numbers, and rejects vacancies and people who have left. The caller reads the
//! stations and roles.

mod names;
mod problem;

pub(super) use names::PARTICLES;
pub(crate) use names::{is_unusual, name_key, short_name_key};
pub use problem::TableProblem;

use super::{Question, TableInput};
use crate::election::{RowFault, RowFaults};
use names::{is_placeholder, names_several_people};
use std::collections::BTreeSet;
use tamga_tables::read::{
    Column, ImportErrors, ImportPlan, Marks, NotWhole, Noun, Omissions, Record, TableContents, TableError,
    UnreadColumn, is_area, is_one_of, listed, mentions_removal, vocabulary, words,
};
use tamga_words::spelling::{has_old_font_letters, is_garbled};

pub const PHONE_BYTES_MAX: usize = 64;
const NAME_BYTES_MAX: usize = 200;

/// The columns, in the order of the index constants below.
const COLUMNS: [Column<'static>; 9] = [
    vocabulary::STATION,
    vocabulary::ROLE,
    vocabulary::PHONE,
    vocabulary::STATUS,
    vocabulary::SURNAME,
    vocabulary::FULL_NAME,
    vocabulary::GIVEN_NAME,
    vocabulary::PATRONYMIC,
    vocabulary::REGION,
];
pub const STATION: usize = 0;
pub const ROLE: usize = 1;
const PHONE: usize = 2;
const STATUS: usize = 3;
const NAME: usize = 5;
/// Appointed members have no region of their own, so their tables are read without this column.
pub const REGION: usize = 8;
/// The columns that make up a name, in the order in which they are joined.
const NAME_PARTS: [usize; 4] = [4, NAME, 6, 7];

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
    "подтверд*",
    "подтвержд*",
    "confirmed",
];
/// The words of a phone cell that says that the person has no phone.
const NO_PHONE: &[&str] = &["нет", "отсутствует", "телефон*", "н", "д", "жок", "no", "none", "n", "a"];

/// The kind of people that a table lists.
pub struct PeopleList {
    /// Whether they are appointed, and so need a station, a role and a name. Volunteers may stay anonymous.
    pub are_appointed: bool,
    pub rows_max: usize,
    /// Whether a row without a station belongs to the merged cell or the subheading above it.
    pub needs_station: fn(&Record) -> bool,
}

pub struct Contact {
    pub name: String,
    pub phone: String,
}

pub struct PersonRow<'a> {
    pub cells: &'a Record,
    /// `None` if an error has been reported for the row.
    pub contact: Option<Contact>,
}

impl PeopleList {
    /// Reads the table, and passes its rows to `convert`, which adds its own errors to the list. Fails with every
    /// error: first that of the whole table, and then those of the rows in order.
    pub fn import<T, E: From<TableProblem>>(
        &self,
        input: &TableInput,
        convert: impl FnOnce(Vec<PersonRow<'_>>, &mut Vec<(u64, E)>) -> T,
    ) -> Result<(T, Omissions), Vec<E>> {
        let wrap = |error: TableError| E::from(TableProblem::Table(error));
        let mut table = input.open().map_err(|error| vec![wrap(error)])?;
        let has_role = table.has_column(vocabulary::ROLE).map_err(|error| vec![wrap(error)])?;
        let mut columns = COLUMNS.to_vec();
        if self.are_appointed {
            columns.truncate(REGION);
            columns[STATION].due = true;
            columns[ROLE] = if has_role { vocabulary::ROLE } else { vocabulary::POSITION }.required();
        }
        let is_important = |column: &UnreadColumn| self.is_important(column, has_role);
        let plan = ImportPlan::new(&columns, self.rows_max)
            .confirming(&is_important, &[])
            .filling_down(STATION, &self.needs_station)
            .listing_error_values();
        let imported = table.import(
            &plan,
            |line, defect| wrap(TableError::Row { line, defect }),
            |contents, errors| {
                self.require_names(input, contents)?;
                let mut problems = Vec::new();
                let rows = self.read_rows(contents, &mut problems);
                errors.extend(problems.into_iter().map(|(line, problem)| (line, E::from(problem))));
                Ok(convert(rows, errors))
            },
        );
        match imported {
            Ok(imported) => Ok(imported.report(|people, omitted| (people, omitted))),
            Err(ImportErrors { table, rows, .. }) => {
                Err(table.map(wrap).into_iter().chain(rows.into_iter().map(|(_, error)| error)).collect())
            }
        }
    }

    /// Returns whether an unread column could change who serves, where, or in which role.
    fn is_important(&self, column: &UnreadColumn, has_role: bool) -> bool {
        if !self.are_appointed {
            return column.looks_important(vocabulary::DUTY_WORDS);
        }
        column.is_sparse
            || column.says_no
            || column.looks_important(vocabulary::NAME_WORDS)
            || column.looks_important(vocabulary::SERVICE_WORDS)
            || (!has_role && column.looks_important(vocabulary::POSITION_WORDS))
    }

    fn require_names(&self, input: &TableInput, contents: &TableContents) -> Result<(), TableError> {
        let heading = &contents.records.heading;
        if !self.are_appointed || NAME_PARTS.iter().any(|column| heading.places[*column].is_some()) {
            return Ok(());
        }
        input.log.ask(Question::Missing(vocabulary::FULL_NAME.title.to_owned()));
        let missing = format!("\"{}\"", vocabulary::FULL_NAME.names[0]);
        Err(TableError::Columns { line: heading.line, missing, there: listed(&heading.names) })
    }

    fn read_rows<'a>(
        &self,
        contents: &'a TableContents,
        problems: &mut Vec<(u64, TableProblem)>,
    ) -> Vec<PersonRow<'a>> {
        let has_name = |row: &Record| NAME_PARTS.iter().any(|column| !row.text(*column).is_empty());
        let has_names = contents.records.rows.iter().any(has_name);
        let mut subheadings = contents.subheadings.iter().peekable();
        let mut names = Vec::new();
        let mut rows = Vec::new();
        for row in &contents.records.rows {
            let line = row.line;
            let subheading = std::iter::from_fn(|| subheadings.next_if(|(above, _)| *above < line)).last();
            let mut report = |problem| problems.push((line, problem));
            // Among named volunteers, a row without a name or a phone number is a vacancy.
            let is_anonymous = !has_name(row) && (!has_names || row.text(PHONE).contains(char::is_numeric));
            let is_numbered = row.figure(NAME).is_ok();
            let name = match !self.are_appointed && (is_anonymous || is_numbered) {
                true => Some(excerpt(row.text(NAME))),
                false => read_name(row).map_err(&mut report).ok(),
            };
            let phone = read_phone(row, self.are_appointed).map_err(&mut report).ok();
            let checked =
                check_serving(row, contents).and_then(|()| check_subheading(row, subheading)).map_err(&mut report);
            names.extend(name.clone().map(|name| (line, name)));
            let contact = name.zip(phone).filter(|_| checked.is_ok()).map(|(name, phone)| Contact { name, phone });
            rows.push(PersonRow { cells: row, contact });
        }
        // A volunteer's name is only shown to coordinators, so it may have lost its Kyrgyz letters.
        if self.are_appointed {
            let mut damaged = RowFaults::default();
            damaged.check_letters(names.iter().map(|(line, name)| (*line, name.as_str())));
            problems
                .extend(damaged.list.into_iter().map(|(line, fault)| (line, TableProblem::Letters { line, fault })));
        }
        rows
    }
}

/// Shortens a cell's text for a message.
pub fn excerpt(text: &str) -> String {
    text.chars().take(60).collect()
}

/// Returns the number in the row's cell for the station, in whichever format the spreadsheet has saved it.
pub fn read_station_number(row: &Record) -> Option<u32> {
    u32::try_from(row.figure_as(Noun::Station, STATION).ok()?).ok()
}

/// Fails if the subheading directly above the row names another station.
fn check_subheading(row: &Record, subheading: Option<&(u64, String)>) -> Result<(), TableProblem> {
    let above =
        subheading.and_then(|(_, text)| u32::try_from(Marks::default().read_as(Noun::Station, text).ok()?).ok());
    match read_station_number(row).zip(above) {
        Some((stated, other)) if other != stated => {
            Err(TableProblem::OtherSubheading { line: row.line, station: stated.to_string(), other })
        }
        _ => Ok(()),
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
    if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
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

/// Reads a phone number. Unless it `needs_digits`, it may be a name in a messenger.
fn read_phone(row: &Record, needs_digits: bool) -> Result<String, TableProblem> {
    let line = row.line;
    let text = row.text(PHONE);
    // `check_serving` reports a remark that the person has left.
    let is_text = needs_digits
        && !text.contains(char::is_numeric)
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
