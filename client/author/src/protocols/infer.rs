//! Works out a form and a mapping from a table's heading and first rows, for callers that only need each station's
//! territory, roll and votes.

use super::check::CheckError;
use super::mapping::Mapping;
use crate::election::FormFile;
use std::fmt::Write as _;
use std::io::Read;
use tamga_tables::read::{Format, NotWhole, Table, is_one_of, listed, places_of, words};

const KNOWN_COLUMNS: &str = include_str!("../../../data/known-columns.txt");
/// The form of every inferred mapping. Its titles are those by which the analysis recognises the lines.
const FORM: &str = include_str!("../../../data/inferred-form.toml");
/// The number of rows from which columns of figures are recognised.
const SURVEYED_ROWS_MAX: usize = 200;

/// The columns that the user has named, each by its heading or its number. The others are recognised.
#[derive(Debug, Clone, Copy, Default)]
pub struct ChosenColumns<'a> {
    /// The station's number or name.
    pub station: Option<&'a str>,
    /// The larger territory.
    pub region: Option<&'a str>,
    /// The smaller territory.
    pub district: Option<&'a str>,
    /// The number of voters on the roll.
    pub roll: Option<&'a str>,
    /// The first and the last of the candidates' columns.
    pub candidates: Option<(&'a str, &'a str)>,
}

/// A table's inferred form and mapping, with the headings to show to the user.
#[derive(Debug, Clone)]
pub struct InferredLayout {
    /// The form that the mapping refers to.
    pub form: FormFile,
    /// The mapping with which to read the table.
    pub mapping: Mapping,
    /// The headings of the station, the region, the district and the roll.
    pub headings: [Option<String>; 4],
    /// The headings of the candidates.
    pub candidates: Vec<String>,
}

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inferred_layout")]
enum InferError {
    #[error("no heading names the station: choose its column with --station-column. The headings are {headings}")]
    NoStation { headings: String },
    #[error("{name} is not the heading or number of exactly one column. The headings are {headings}")]
    UnknownColumn { name: String, headings: String },
    #[error(
        "most rows have more votes than voters in the columns {headings}: choose the candidates' columns with --candidate-columns, or the roll with --roll-column"
    )]
    TooManyVotes { headings: String },
}

impl From<InferError> for CheckError {
    fn from(error: InferError) -> Self {
        Self::Table(error.to_string())
    }
}

/// A table's headings, and the figures of its first rows.
struct Survey {
    names: Vec<String>,
    /// The recognised role of each column.
    roles: Vec<Option<&'static str>>,
    rows: Vec<Vec<Result<u64, NotWhole>>>,
}

/// Infers how to read a table that has no mapping.
///
/// # Errors
/// [`CheckError`] if the table is unreadable, or if its columns cannot be recognised.
pub fn infer_layout(
    table: impl Read,
    sheet: Option<&str>,
    chosen: &ChosenColumns<'_>,
) -> Result<InferredLayout, CheckError> {
    let survey = Survey::read(table, sheet)?;
    let choose = |name: Option<&str>, role: &str| match name {
        Some(name) => survey.find(name).map(Some),
        None => Ok(survey.recognise(role)),
    };
    let station = choose(chosen.station, "station")?;
    let station = station.ok_or_else(|| InferError::NoStation { headings: listed(&survey.names) })?;
    let region = choose(chosen.region, "region")?.filter(|column| *column != station);
    let district = choose(chosen.district, "district")?.filter(|column| *column != station && Some(*column) != region);
    let roll = choose(chosen.roll, "roll")?;
    let main = [Some(station), region, district, roll];
    let [visitors, against_all, invalid] = ["visitors", "against-all", "invalid"].map(|role| survey.recognise(role));
    let candidates = match chosen.candidates {
        Some((first, last)) => {
            let is_candidate = |column: &usize| ![against_all, invalid].contains(&Some(*column));
            (survey.find(first)?..=survey.find(last)?).filter(is_candidate).collect()
        }
        None => survey.find_candidates(&main),
    };
    let headings = candidates.iter().map(|column| survey.names[*column].clone()).collect::<Vec<_>>();
    let votes: Vec<usize> = candidates.iter().copied().chain(against_all).collect();
    let exceeds = |roll: usize| survey.mostly(|row| Some(sum(row, &votes)? > sum(row, &[roll])?));
    if chosen.candidates.is_none() && roll.is_some_and(exceeds) {
        return Err(InferError::TooManyVotes { headings: listed(&headings) }.into());
    }
    // A column that repeats the sum of the votes exposes typing errors.
    let is_free = |column: &usize| !votes.contains(column) && ![roll, visitors].contains(&Some(*column));
    let total = (0..survey.names.len()).filter(is_free).find(|column| survey.is_sum(*column, &votes));

    let lines = [("1", roll), ("2", visitors), ("3", total)];
    let absent: Vec<&str> = lines.iter().filter(|(_, column)| column.is_none()).map(|(code, _)| *code).collect();
    let mut text = String::new();
    let _ = writeln!(text, "absent = {absent:?}");
    write_section(&mut text, "identify", &[("precinct", Some(station)), ("region", region), ("commission", district)]);
    write_section(&mut text, "lines", &lines);
    write_section(&mut text, "votes", &[("against_all", against_all), ("invalid", invalid)]);
    if !candidates.is_empty() {
        let _ = writeln!(text, "candidates = {:?}", candidates.iter().map(|column| column + 1).collect::<Vec<_>>());
    }
    let form = FormFile::parse("form", FORM).map_err(CheckError::Columns)?;
    let mapping = Mapping::parse("mapping", &text, &form.form).map_err(CheckError::Columns)?.with_sheet(sheet);
    let main = main.map(|column| column.map(|column| survey.names[column].clone()));
    Ok(InferredLayout { form, mapping, headings: main, candidates: headings })
}

fn write_section(text: &mut String, name: &str, columns: &[(&str, Option<usize>)]) {
    let _ = writeln!(text, "[{name}]");
    for (key, column) in columns.iter().filter_map(|(key, column)| Some((key, (*column)? + 1))) {
        let _ = writeln!(text, "{key} = {column}");
    }
}

fn sum(row: &[Result<u64, NotWhole>], columns: &[usize]) -> Option<u64> {
    columns.iter().try_fold(0_u64, |sum, column| sum.checked_add(*row.get(*column)?.as_ref().ok()?))
}

fn find_role(heading: &str) -> Option<&'static str> {
    recognise_heading(heading)?.split('/').next()
}

/// Returns what a heading stands for, by its name in `known-columns.txt`.
#[must_use]
pub fn recognise_heading(heading: &str) -> Option<&'static str> {
    let words = words(heading);
    let has_word = |list: &str| {
        let list: Vec<&str> = list.split(' ').collect();
        words.iter().any(|word| is_one_of(word, &list))
    };
    if heading.contains('%') {
        return Some("other/share");
    }
    let mut known = KNOWN_COLUMNS.lines().filter(|row| !row.starts_with('#')).filter_map(|row| row.split_once(": "));
    known.find(|(_, lists)| lists.split(" & ").all(has_word)).map(|(role, _)| role)
}

impl Survey {
    fn read(table: impl Read, sheet: Option<&str>) -> Result<Self, CheckError> {
        let format = Format { sheet: sheet.map(str::to_owned), ..Format::default() };
        let mut table = Table::open(table, &format)?;
        table.transpose_station_columns()?;
        let names = table.heading(&[])?.names;
        let mut rows = Vec::new();
        table.peek_rows(|row| {
            rows.push((0..names.len()).map(|column| row.figure(column)).collect());
            rows.len() < SURVEYED_ROWS_MAX
        })?;
        let roles = names.iter().map(|name| find_role(name)).collect();
        Ok(Self { names, roles, rows })
    }

    fn recognise(&self, role: &str) -> Option<usize> {
        self.roles.iter().position(|found| *found == Some(role))
    }

    /// Finds the column that the user has named.
    fn find(&self, name: &str) -> Result<usize, InferError> {
        let numbers = 1..=self.names.len();
        match (&places_of(&self.names, &[name])[..], name.parse()) {
            ([column], _) => Ok(*column),
            (_, Ok(number)) if numbers.contains(&number) => Ok(number - 1),
            _ => Err(InferError::UnknownColumn { name: name.to_owned(), headings: listed(&self.names) }),
        }
    }

    /// Returns whether more than half of the rows for which `test` has an answer pass it.
    fn mostly(&self, test: impl Fn(&[Result<u64, NotWhole>]) -> Option<bool>) -> bool {
        let answers: Vec<bool> = self.rows.iter().filter_map(|row| test(row)).collect();
        answers.iter().filter(|answer| **answer).count() * 2 > answers.len()
    }

    fn is_sum(&self, total: usize, parts: &[usize]) -> bool {
        self.mostly(|row| Some(sum(row, &[total])? == sum(row, parts).filter(|sum| *sum > 0)?))
    }

    /// Returns the longest run of columns of figures that have no other role, without a total at either end.
    fn find_candidates(&self, taken: &[Option<usize>]) -> Vec<usize> {
        let has_figures = |column: usize| {
            self.mostly(|row| (!matches!(row[column], Err(NotWhole::Empty))).then_some(row[column].is_ok()))
        };
        let is_named = |column: usize| self.names[column].contains(char::is_alphanumeric);
        let is_free = |column: usize| self.roles[column].is_none() && !taken.contains(&Some(column));
        let is_candidate = |column: &usize| is_free(*column) && is_named(*column) && has_figures(*column);
        // Many tables put a percentage after each candidate, which does not end the run.
        let columns: Vec<usize> = (0..self.names.len()).filter(|column| !self.names[*column].contains('%')).collect();
        let longest = columns.split(|column| !is_candidate(column)).max_by_key(|run| run.len()).unwrap_or_default();
        let with_against_all = |parts: &[usize]| [parts, self.recognise("against-all").as_slice()].concat();
        match longest {
            [total, parts @ ..] | [parts @ .., total]
                if parts.len() > 1 && self.is_sum(*total, &with_against_all(parts)) =>
            {
                parts.to_vec()
            }
            all => all.to_vec(),
        }
    }
}
