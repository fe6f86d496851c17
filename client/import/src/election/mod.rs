//! Imports candidates and stations from a spreadsheet into a definition's lists.
//!
//! ```text
//! table ─► match columns by heading ─► check all rows in one pass ─┬─► errors: nothing is written
//!                                                                  └─► constituencies.toml, stations.toml
//! ```
//!
//! The importer never guesses: an ambiguous row is reported as an error with its line number.

mod candidates;
mod folder;
mod hidden_counts;
mod limits;
mod omitted;
mod protocols;
mod scans;
mod stations;
mod target;
mod territories;

pub use crate::table::template::protocol_headings;
pub use candidates::{Ballots, read_candidates, read_candidates_for};
pub use candidates::{parse_is_woman, parse_status};
pub use folder::{includes, known_constituencies, with_list};
pub(crate) use hidden_counts::JoinedRows;
pub use hidden_counts::{HiddenCounts, find_missing_ballots};
pub use limits::{LimitsAbroad, has_own_seats, read_members, set_seats};
pub use omitted::{OmittedView, format_skipped_totals, list_rows};
pub use protocols::{TypedProtocol, TypedProtocols, copies, protocols, read_protocols};
pub use protocols::{check_complete, read_confirmed_protocols};
pub use scans::{ScanDigest, find_doubtful_rows, find_scans};
pub use stations::{StationList, TerritoryImport, normalise_offset, normalise_time, read_stations, read_stations_for};
pub use target::ImportTarget;

use serde::Serialize;
use std::fmt;
use std::io::Read;
use tamga_author::election::has_lost_letters;
use tamga_tables::read::{
    Defect, ImportErrors, ImportPlan, NotWhole, Noun, Omissions, Record, Table, TableContents, TableError, is_one_of,
    words,
};
use tamga_words::spelling::is_garbled;

/// The name of the file that lists the constituencies and their candidates.
pub const CONSTITUENCIES_FILE: &str = "constituencies.toml";
/// The name of the file that lists the stations.
pub const STATIONS_FILE: &str = "stations.toml";
/// The name of the file that lists the territories.
pub const TERRITORIES_FILE: &str = "territories.toml";

/// An error from importing a table.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("import")]
pub enum ImportError {
    /// The table as a whole is unusable.
    #[error(transparent)]
    Table(#[from] TableError),
    /// Some of the table's rows are invalid.
    #[error("{0}")]
    Rows(RowFaults),
}

/// The errors reported for a table's incomplete or ambiguous rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct RowFaults {
    /// Each error with its line number, or its row number in a workbook.
    pub list: Vec<(u64, RowFault)>,
}

/// An error in one row of a table.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("row_fault")]
pub enum RowFault {
    /// The cell does not contain a constituency number.
    #[error("“{text}” does not contain a constituency number")]
    Constituency {
        /// The cell's text.
        text: String,
    },
    /// The cell does not contain a station number.
    #[error("“{text}” does not contain a station number")]
    Station {
        /// The cell's text.
        text: String,
    },
    /// Stations in several districts have the cell's code.
    #[error("several stations have the code {text}: write it with its district, such as {example}")]
    SharedCode {
        /// The cell's text.
        text: String,
        /// The full code of one of those stations.
        example: String,
    },
    /// The station is listed twice.
    #[error("station {number} is listed twice: also in row {line}")]
    Again {
        /// The station's code, or else its number.
        number: String,
        /// The line on which the station was first listed.
        line: u64,
    },
    /// The candidate's name is missing.
    #[error("the name is missing")]
    Nameless,
    /// The candidate's sex is not recognised.
    #[error("“{text}” is not a valid sex: write м or ж")]
    Sex {
        /// The cell's text.
        text: String,
    },
    /// The status is not recognised, so it is unclear whether the candidate is on the ballot.
    #[error("“{text}” is not a valid status: write registered, withdrawn, refused or struck-out")]
    Status {
        /// The cell's text.
        text: String,
    },
    /// The ballot positions do not run from 1 to the number of candidates.
    #[error(
        "constituency {constituency}: the ballot positions are {places}, but they must run from 1 to {due}. If the \
         column only numbers the table's rows, rename it, and the row order will be used"
    )]
    Places {
        /// The constituency's number.
        constituency: u32,
        /// The ballot positions found for the constituency's candidates, in row order.
        places: String,
        /// The number of candidates on the constituency's ballot.
        due: usize,
    },
    /// The constituency's title or number of seats contradicts an earlier row.
    #[error("constituency {constituency} has a different name or number of seats than in the rows above")]
    Otherwise {
        /// The constituency's number.
        constituency: u32,
    },
    /// The constituency's number of seats is missing.
    #[error("constituency {constituency} has no number of seats: add a column “Мандаты”, or give --seats")]
    Seats {
        /// The constituency's number.
        constituency: u32,
    },
    /// The table was saved in a code page that lacks the Kyrgyz letters.
    #[error(
        "{count} names have lost letters, the first is “{name}”: the table was saved without ң, ө, ү. Save the \
         original as .xlsx, or as CSV UTF-8"
    )]
    LostLetters {
        /// The number of names whose Kyrgyz letters were replaced by `?`.
        count: usize,
        /// The first name in the table whose Kyrgyz letters were replaced by `?`.
        name: String,
    },
    /// The election has no such station or unit.
    #[error("the election has no unit {unit}")]
    Unit {
        /// The unit, as read from the table.
        unit: String,
    },
    /// A cell has votes for a candidate of another constituency.
    #[error("{column}: there is a figure, but this candidate is not on the station's ballot")]
    NotOnBallot {
        /// The column's heading.
        column: String,
    },
    /// The figure for one of the protocol form's lines is missing.
    #[error("line {code} of the form is missing")]
    Line {
        /// The line's code.
        code: String,
    },
    /// The row gives no vote counts for the candidates.
    #[error("the candidates' votes are missing")]
    Votes,
    /// The station has no constituency of its own, so all its ballots are remote.
    #[error(
        "station {station} has no constituency of its own: give the votes for each constituency in a separate row, \
         with its number in the column “Ballot constituency”"
    )]
    Homeless {
        /// The station's code.
        station: String,
    },
    /// The scan of the paper protocol is missing.
    #[error("there is no scan {name}")]
    Scan {
        /// The expected file name of the scanned protocol.
        name: String,
    },
    /// A cell does not contain a whole number.
    #[error("{column}: {why}")]
    Figure {
        /// The column's heading.
        column: String,
        /// Why the cell could not be read as a number.
        why: NotWhole,
    },
    /// The kind of station is not recognised.
    #[error(
        "“{text}” is not a valid station type: write ordinary, remote or abroad; an ordinary station needs a \
         constituency"
    )]
    Kind {
        /// The cell's text.
        text: String,
    },
    /// The opening or closing time is not a valid time of day.
    #[error("“{text}” is not a time of day: write 08:00")]
    Time {
        /// The cell's text.
        text: String,
    },
    /// The UTC offset is not valid.
    #[error("“{text}” is not an offset from UTC: write +06:00")]
    Offset {
        /// The cell's text.
        text: String,
    },
    /// The row gives no UTC offset for a station abroad, so its hours would be read as Bishkek time.
    #[error(
        "a station abroad opens by local time: enter its offset from UTC, such as +09:00, in the column “Часовой пояс”"
    )]
    Clock,
    /// The number of units is not a whole number.
    #[error("“{text}” is not a valid number of units")]
    Units {
        /// The cell's text.
        text: String,
    },
    /// The row has a generic table defect, such as being hidden or having the wrong number of cells.
    #[error(transparent)]
    Row(Defect),
    /// A name was decoded with the wrong code page.
    #[error("“{name}” is garbled: this row was saved in another encoding. Save the original as .xlsx or as CSV UTF-8")]
    Garbled {
        /// The garbled name.
        name: String,
    },
    /// A name was typed in a legacy Kyrgyz font, which stores `ң`, `ү` and `ө` under the codes of other letters.
    #[error("“{name}” has letters that neither Kyrgyz nor Russian uses: old fonts put ў, ї, є in place of ң, ү, ө")]
    OldFont {
        /// The name that was typed in a legacy Kyrgyz font.
        name: String,
    },
    /// An ordinary station needs a constituency.
    #[error("the station has no constituency: fill in the column “Округ”, or mark it as remote or abroad")]
    NoConstituency,
    /// The table has a column of personal numbers, so it is a voter roll rather than a list of stations.
    #[error("this table has personal numbers, so it is a voter roll and not a list of stations: use tamga roll import")]
    Roll,
    /// This row names no region or territorial commission, although other rows do.
    #[error("the station has no territory, although other rows have one: fill in “Область” and “ТИК” in every row")]
    NoTerritory,
    /// The cell does not say whether the station has a scanner.
    #[error("“{text}” does not say whether there is a scanner: write да or нет")]
    Scanner {
        /// The cell's text.
        text: String,
    },
    /// Several files could be the scan of the unit's protocol.
    #[error("unit {unit} has several scans: {names}. Keep the right one, or join the pages into one file")]
    SeveralScans {
        /// The unit.
        unit: String,
        /// The files' names.
        names: String,
    },
    /// The scan's file has no contents.
    #[error("the scan {name} is an empty file")]
    EmptyScan {
        /// The file's name.
        name: String,
    },
    /// The scan has the same contents as that of an earlier row.
    #[error("the scan {name} is a copy of {other}, the scan of row {line}")]
    SameScan {
        /// The file's name.
        name: String,
        /// The name of the earlier row's file.
        other: String,
        /// The earlier row.
        line: u64,
    },
    /// Every figure equals that of an earlier row.
    #[error("all figures are the same as in row {line}")]
    SameFigures {
        /// The earlier row.
        line: u64,
    },
    /// Every figure is zero.
    #[error("all figures are zero")]
    Zeros,
    /// Two rows of one unit have votes for the same constituency.
    #[error("the votes for constituency {constituency} are already in row {line}")]
    RepeatedBallot {
        /// The constituency's number.
        constituency: u32,
        /// The earlier row.
        line: u64,
    },
    /// A later row of a unit contradicts the form lines in the unit's first row.
    #[error("the form's lines differ from those in row {line}: fill them in only in the unit's first row")]
    OtherLines {
        /// The unit's first row.
        line: u64,
    },
    /// A unit's rows for other constituencies do not add up to the form line that counts their ballots.
    #[error(
        "line {code} of the form has {stated} ballots of other constituencies, but the unit's rows for them have \
         {entered}: a row may be missing"
    )]
    OtherBallots {
        /// The line's code.
        code: String,
        /// The figure on that line.
        stated: u64,
        /// The number of ballots in the rows.
        entered: u64,
    },
    /// A unit has no rows for some constituencies, and no form line shows that it had no ballots of theirs.
    #[error(
        "the unit has no row for these constituencies, so they would get no votes: {numbers}. Add a row for each, with \
         zeros if there were no ballots"
    )]
    MissingBallots {
        /// The constituencies' numbers.
        numbers: String,
    },
    /// Two columns stand for the same candidate, and have different figures.
    #[error("“{column}” and “{other}” are the same candidate, but have different figures: delete the wrong column")]
    TwoColumns {
        /// The heading of one column.
        column: String,
        /// The heading of the other.
        other: String,
    },
    /// The name is "against all", a placeholder, or has a remark that the candidate has left.
    #[error("“{name}” is not just a candidate's name: delete the row, or move the remark to the column “Статус”")]
    #[allow(missing_docs, reason = "the message describes the field")]
    NotACandidate { name: String },
    /// An error that any table of results can have, with its own code.
    #[error("{0}")]
    Other(tamga_message::Message),
}

impl Serialize for RowFault {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl fmt::Display for RowFaults {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = self.list.iter().map(|(line, fault)| format!("row {line}: {fault}"));
        out.write_str(&lines.collect::<Vec<_>>().join("\n"))
    }
}

impl RowFaults {
    pub(crate) fn add(&mut self, line: u64, fault: RowFault) {
        self.list.push((line, fault));
    }

    /// Reports names that were damaged by a wrong encoding. Each garbled name gets its own error. Missing Kyrgyz
    /// letters get a single error for the whole table, because they all have the same cause.
    pub(crate) fn check_letters<'a>(&mut self, names: impl Iterator<Item = (u64, &'a str)>) {
        let (garbled, others): (Vec<_>, Vec<_>) = names.partition(|(_, name)| is_garbled(name));
        for (line, name) in garbled {
            self.add(line, RowFault::Garbled { name: name.to_owned() });
        }
        let lost: Vec<_> = others.into_iter().filter(|(_, name)| has_lost_letters(name)).collect();
        if let Some((line, name)) = lost.first() {
            self.add(*line, RowFault::LostLetters { count: lost.len(), name: (*name).to_owned() });
        }
    }

    pub(crate) fn into_result<T>(mut self, value: T) -> Result<T, ImportError> {
        if self.list.is_empty() {
            return Ok(value);
        }
        self.list.sort_by_key(|(line, _)| *line);
        Err(ImportError::Rows(self))
    }
}

/// Reads a table as `plan` describes, and converts it with `convert`, which reports each invalid row.
fn import_rows<T>(
    table: Table<impl Read>,
    plan: &ImportPlan<'_>,
    convert: impl FnOnce(&TableContents, &mut RowFaults) -> Result<T, TableError>,
) -> Result<(T, Omissions), ImportError> {
    let imported = table.import(
        plan,
        |_, defect| RowFault::Row(defect),
        |contents, errors| {
            let mut faults = RowFaults::default();
            let value = convert(contents, &mut faults);
            *errors = faults.list;
            value
        },
    );
    match imported {
        Ok(imported) => Ok(imported.report(|value, omitted| (value, omitted))),
        Err(ImportErrors { table: Some(error), .. }) => Err(error.into()),
        Err(ImportErrors { rows, .. }) => Err(ImportError::Rows(RowFaults { list: rows })),
    }
}

/// Parses a cell as a positive number, which may come with a label for `noun`: `5`, `5.0` or `Округ № 5`.
fn number_in(row: &Record, noun: Noun, column: usize) -> Option<u32> {
    let number = row.figure_as(noun, column).ok();
    number.and_then(|number| u32::try_from(number).ok()).filter(|number| *number > 0)
}

/// Returns whether a cell consists of one of `phrases`, optionally followed by `filler` words, dates and numbers.
///
/// Case and punctuation do not matter, and a word that ends in `*` may have any ending. The empty phrase matches only
/// an empty cell.
fn matches_phrase(text: &str, phrases: &[&str], filler: &[&str]) -> bool {
    let words = words(text);
    let matches = |phrase: &&str| {
        let mut words = words.iter();
        let mut expected = phrase.split(' ');
        expected.all(|expected| words.next().is_some_and(|word| is_one_of(word, &[expected])))
            && words.all(|word| is_one_of(word, filler))
    };
    if text.is_empty() { phrases.contains(&"") } else { !text.contains('?') && phrases.iter().any(matches) }
}
