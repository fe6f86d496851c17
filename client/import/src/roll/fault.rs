//! Errors in a table of voters, with messages in three languages. Messages end up in logs, so they never include a
//! personal number.

use super::file::{HEADER, LINE_BYTES_MAX};
use std::fmt;
use tamga_tables::read::Defect;
use tamga_words::{Language, say};

/// An error in one line of a roll file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RollFault {
    /// The one-based line number.
    pub line: u64,
    /// The kind of error.
    pub what: RollFaultKind,
}

/// The kind of error found in a roll file. It never includes text from the file, which could contain a personal number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RollFaultKind {
    /// The file is empty.
    Empty,
    /// The first line is not the header.
    NoHeader,
    /// The line exceeds the length limit.
    TooLong,
    /// The line is not valid UTF-8.
    NotUtf8,
    /// The line has too few fields.
    OneField,
    /// The line has more than two fields.
    MoreFields,
    /// The personal number is not 14 decimal digits.
    Number,
    /// The station field is not a positive number.
    Station,
    /// The station field is not the code of exactly one station.
    StationCode,
    /// The definition has no such station, or the station cannot have a roll of its own.
    UnknownStation(String),
    /// The voter is already listed in an earlier line.
    SameVoter {
        /// The line on which the voter was first listed.
        first: u32,
    },
    /// The voter is already listed at another station.
    TwoRolls {
        /// The line on which the voter was first listed, or 0 if that was in a previously imported table.
        first: u32,
        /// The station at which the voter was first listed.
        before: String,
        /// The station that the current line gives for the voter.
        station: String,
    },
    /// The table has a header row but lists no voters.
    NoVoters,
    /// The table has columns other than the personal number and the station.
    OtherTable,
    /// The table's heading lacks a column that the user selected.
    NoColumns,
    /// A spreadsheet has rounded the personal number.
    Rounded,
    /// The personal number has fewer than 14 digits.
    Short,
    /// A spreadsheet has converted the station's number to a date.
    Date,
    /// The row has a generic table defect, such as being hidden or having the wrong number of cells.
    Row(Defect),
}

impl RollFaultKind {
    /// Returns the error message in the given language.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        match self {
            Self::Empty => say!(language, "the file is empty; the header {HEADER} is missing", HEADER),
            Self::NoHeader => say!(language, "the first line must be the header {HEADER}", HEADER),
            Self::TooLong => say!(language, "the line is longer than {LINE_BYTES_MAX} bytes", LINE_BYTES_MAX),
            Self::NotUtf8 => language.say("not UTF-8").to_owned(),
            Self::OneField => language.say("expected two fields: personal number, station").to_owned(),
            Self::MoreFields => language.say("more than two fields").to_owned(),
            Self::Number => language.say("the personal number does not have 14 digits").to_owned(),
            Self::Station => language.say("the station is not a positive number").to_owned(),
            Self::StationCode => language
                .say("the station is not the code of exactly one station; write it as district/code if codes repeat")
                .to_owned(),
            Self::UnknownStation(station) => {
                say!(language, "station {station} has no roll in the definition", station)
            }
            Self::TwoRolls { first: 0, before, station } => say!(
                language,
                "the voter is listed here at station {station}, but was already imported at station {before}",
                station,
                before
            ),
            Self::TwoRolls { first, before, station } => {
                let same = Self::SameVoter { first: *first }.in_words(language);
                let rolls = language.say("on the rolls of stations");
                format!("{same}: {rolls} {before}, {station}")
            }
            Self::NoVoters => language.say("there are no voters below the heading").to_owned(),
            Self::OtherTable => say!(
                language,
                "the table has unexpected columns; it must have exactly two: {HEADER} (personal number, station \
                 number). Or choose the two with --pin-column and --station-column",
                HEADER
            ),
            Self::NoColumns => {
                language.say("each of the specified columns must appear exactly once in the heading").to_owned()
            }
            Self::Short => language
                .say(
                    "the personal number has fewer than 14 digits: spreadsheets drop leading zeros. Use the original \
                     table, with the numbers stored as text",
                )
                .to_owned(),
            Self::Date => language.say("a spreadsheet has converted the station number to a date").to_owned(),
            Self::Rounded => language
                .say(
                    "a spreadsheet has truncated the number's digits: use the original table, with the numbers stored \
                     as text",
                )
                .to_owned(),
            Self::Row(defect) => language.translate_error(defect),
            Self::SameVoter { first } => say!(language, "the same voter as in line {first}", first),
        }
    }
}

impl RollFault {
    /// Returns the error message with its line number, in the given language.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        let line = self.line;
        let what = self.what.in_words(language);
        say!(language, "line {line}: {what}", line, what)
    }
}

impl fmt::Display for RollFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.in_words(Language::En))
    }
}
