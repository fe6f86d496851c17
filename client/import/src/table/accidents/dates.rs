//! Finds the dates that a table gives anywhere: in a title, a heading, a remark or a column that is not read.

use crate::table::{Grid, Role, TableInput};
use tamga_tables::read::{ReadingLog, is_one_of, words};
use time::{Date, Month};

/// Words in the heading of a date that is not the election's.
const OTHER_DATES: &[&str] = &["birth*", "born", "regist*", "рожден*", "регистрац*", "туулган"];
/// The names of each month. Kyrgyz uses the Russian ones, with its own endings.
const MONTHS: [&[&str]; 12] = [
    &["jan", "january", "январ*"],
    &["feb", "february", "феврал*"],
    &["mar", "march", "март*"],
    &["apr", "april", "апрел*"],
    &["may", "мая", "май*"],
    &["jun", "june", "июн*"],
    &["jul", "july", "июл*"],
    &["aug", "august", "август*"],
    &["sep", "sept", "september", "сентябр*"],
    &["oct", "october", "октябр*"],
    &["nov", "november", "ноябр*"],
    &["dec", "december", "декабр*"],
];

/// One date in a table.
pub(super) struct StatedDate {
    /// The column whose heading or cell has the date, or `None` for a title or a remark.
    pub(super) column: Option<usize>,
    pub(super) row: u64,
    /// The days that the text may mean. `01/02/2021` has two.
    pub(super) readings: Vec<Date>,
}

impl Grid {
    /// Iterates over the table's dates, except those of births and registrations.
    pub(super) fn list_dates(&self) -> impl Iterator<Item = StatedDate> {
        let read = |column: Option<usize>, row: u64, text: &str| {
            find_dates(text).into_iter().map(move |readings| StatedDate { column, row, readings }).collect::<Vec<_>>()
        };
        let is_about_people =
            |column: &usize| words(&self.headings[*column]).iter().any(|one| is_one_of(one, OTHER_DATES));
        let columns = (0..self.headings.len()).filter(move |column| !is_about_people(column));
        let in_remarks = self.remarks.iter().flat_map(move |(row, text)| read(None, *row, text));
        let in_headings = columns.clone().flat_map(move |column| read(Some(column), 1, &self.headings[column]));
        let unread = columns.filter(|column| self.roles[*column].as_ref().is_none_or(|role| *role == Role::Ignored));
        let in_cells = unread.flat_map(move |column| {
            self.rows.iter().flat_map(move |row| read(Some(column), row.line, &row.text(column)))
        });
        in_remarks.chain(in_headings).chain(in_cells)
    }
}

impl TableInput {
    /// Returns the earliest date that a table of results gives, as `2027-01-24`.
    #[must_use]
    pub fn find_earliest_date(&self) -> Option<String> {
        let mut grid = Grid::read_stations_or_totals(&Self { log: ReadingLog::default(), ..self.clone() }).ok()?;
        // The dates of an unclear table are still worth having, and its reader will report the error.
        let _ = grid.recognise_headings();
        grid.list_dates().filter_map(|date| date.readings.into_iter().min()).min().map(|date| date.to_string())
    }
}

fn to_date(year: u16, month: u16, day: u16) -> Option<Date> {
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    Date::from_calendar_date(year.into(), month, day.try_into().ok()?).ok().filter(|_| (1900..2200).contains(&year))
}

/// Returns the readings of each date in a text.
fn find_dates(text: &str) -> Vec<Vec<Date>> {
    let has_year = text.split(|letter: char| !letter.is_ascii_digit()).any(|digits| digits.len() == 4);
    if !has_year || text.len() < "1.1.2021".len() {
        return Vec::new();
    }
    let numeric = text.split(|letter: char| !letter.is_ascii_digit() && !"-./".contains(letter)).map(read_numeric_date);
    let lower = text.to_lowercase();
    let words: Vec<&str> =
        lower.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let written = (0..words.len()).map(|at| Vec::from_iter(read_written_date(&words, at)));
    numeric.chain(written).filter(|readings| !readings.is_empty()).collect()
}

/// Reads `2021-01-10`, `10.01.2021` or `10/01/2021`.
fn read_numeric_date(text: &str) -> Vec<Date> {
    let text = text.trim_matches(['-', '.', '/']);
    let parts: Option<Vec<u16>> = text.split(['-', '.', '/']).map(|part| part.parse().ok()).collect();
    let Some(&[first, second, third]) = parts.as_deref() else { return Vec::new() };
    let month_first = to_date(third, first, second).filter(|_| !text.contains('.'));
    [to_date(first, second, third), to_date(third, second, first), month_first].into_iter().flatten().collect()
}

/// Reads `10 January 2021`, `January 10, 2021` or `2021-жылдын 10-январы`, if the word `at` is its month.
fn read_written_date(words: &[&str], at: usize) -> Option<Date> {
    let month = (1..).zip(MONTHS).find(|(_, names)| is_one_of(words[at], names))?.0;
    let number = |offset: isize| {
        words.get(at.checked_add_signed(offset)?)?.trim_end_matches(char::is_alphabetic).parse::<u16>().ok()
    };
    [(1, -1), (2, 1), (-2, -1), (-3, -1)]
        .into_iter()
        .find_map(|(year, day)| to_date(number(year)?, month, number(day)?))
}
