//! Candidates and stations out of a spreadsheet, as the lists of a definition.
//!
//! ```text
//! table ─► rows by the names of their columns ─► every doubtful row, once ─┬─► faults: nothing is written
//!                                                                         └─► constituencies.toml, stations.toml
//! ```
//!
//! Nothing is guessed: a row that can be meant in two ways is a fault with its line.

mod candidates;
mod folder;
mod protocols;
mod stations;

pub use candidates::{Ballots, candidates, read_candidates};
pub use folder::{DefinitionFiles, includes, known_constituencies, with_list};
pub use protocols::{TypedProtocol, TypedProtocols, complete, copies, protocols, read_protocols};
pub use stations::{StationList, read_stations, stations};

use super::lists::has_lost_letters;
use serde::Serialize;
use std::fmt;
use tamga_tables::read::{
    Cell, Defect, NotWhole, Noun, Record, TableContents, TableError, is_garbled, is_one_of, words,
};

/// The file that has the constituencies with their candidates.
pub const CONSTITUENCIES_FILE: &str = "constituencies.toml";
/// The file that has the stations.
pub const STATIONS_FILE: &str = "stations.toml";

/// What the column of a constituency's number is called.
const CONSTITUENCY_NAMES: &[&str] = &[
    "№ округа",
    "Номер округа",
    "Округ №",
    "Округ",
    "Избирательный округ*",
    "Шайлоо округу*",
    "Округдун номери",
    "Constituency",
    "District",
];

/// What is wrong with a table.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// The table as a whole.
    #[error(transparent)]
    Table(#[from] TableError),
    /// Its rows.
    #[error("{0}")]
    Rows(RowFaults),
}

/// Rows that say nothing, or more than one thing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct RowFaults {
    /// Each with its line, or row of a workbook.
    pub list: Vec<(u64, RowFault)>,
}

/// What is wrong with a row.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RowFault {
    /// No such number.
    #[error("“{text}” has no number of a constituency")]
    Constituency {
        /// The cell.
        text: String,
    },
    /// The same.
    #[error("“{text}” has no number of a station")]
    Station {
        /// The cell.
        text: String,
    },
    /// Twice the same station.
    #[error("station {number} is there twice: also in row {line}")]
    Again {
        /// Its number.
        number: u32,
        /// Where it stands first.
        line: u64,
    },
    /// Who?
    #[error("the name is missing")]
    Nameless,
    /// Neither a man nor a woman.
    #[error("“{text}” is no sex: write м or ж")]
    Sex {
        /// The cell.
        text: String,
    },
    /// Is the name on the ballot or not?
    #[error("“{text}” is no status: write registered, withdrawn, refused or struck-out")]
    Status {
        /// The cell.
        text: String,
    },
    /// The numbers are not those of the ballot.
    #[error(
        "constituency {constituency}: the places on the ballot are {places}, and 1 to {due} are due. If the column \
         numbers the rows of the table, call it otherwise: the order of the rows counts then"
    )]
    Places {
        /// Which constituency.
        constituency: u32,
        /// As they stand in the table.
        places: String,
        /// How many candidates are on the ballot.
        due: usize,
    },
    /// One constituency, two titles or numbers of seats.
    #[error("constituency {constituency} is called, or has seats, otherwise than in the rows above")]
    Otherwise {
        /// Which constituency.
        constituency: u32,
    },
    /// How many are elected?
    #[error("constituency {constituency} has no number of seats: add a column “Мандаты”, or give --seats")]
    Seats {
        /// Which constituency.
        constituency: u32,
    },
    /// Saved in a code page without Kyrgyz letters.
    #[error(
        "{count} names have lost letters, the first is “{name}”: the table was saved without ң, ө, ү. Save the \
         original as .xlsx, or as CSV UTF-8"
    )]
    LostLetters {
        /// How many names.
        count: usize,
        /// One of them.
        name: String,
    },
    /// A number, and no station or no unit of the election has it.
    #[error("the election has no unit {unit}")]
    Unit {
        /// As it was read.
        unit: String,
    },
    /// A cell has votes for a candidate of another constituency.
    #[error("{column}: there is a figure, and the station's ballot has no such candidate")]
    NotOnBallot {
        /// What the column is called.
        column: String,
    },
    /// A line of the form without a figure.
    #[error("line {code} of the form is missing")]
    Line {
        /// Its code.
        code: String,
    },
    /// No votes.
    #[error("the candidates' votes are missing")]
    Votes,
    /// Votes of other constituencies only.
    #[error("station {station} has no constituency of its own: draft its protocol alone, with --remote")]
    Homeless {
        /// Its number.
        station: u32,
    },
    /// A paper that was not scanned.
    #[error("there is no scan {name}")]
    Scan {
        /// How it has to be called.
        name: String,
    },
    /// A figure of a protocol.
    #[error("{column}: {why}")]
    Figure {
        /// What the column is called.
        column: String,
        /// What stands there.
        why: NotWhole,
    },
    /// Neither at home in a constituency nor abroad.
    #[error(
        "“{text}” is no kind of station: write ordinary, remote or abroad; without a constituency it is not ordinary"
    )]
    Kind {
        /// The cell.
        text: String,
    },
    /// When does it open?
    #[error("“{text}” is no time of day: write 08:00")]
    Time {
        /// The cell.
        text: String,
    },
    /// Whose clock is it?
    #[error("“{text}” is no offset from UTC: write +06:00")]
    Offset {
        /// The cell.
        text: String,
    },
    /// A station abroad without an offset from UTC: it would open by the clock of Bishkek.
    #[error(
        "a station abroad opens by the clock of its place: write its offset from UTC, like +09:00, into a column \
         “Часовой пояс”"
    )]
    Clock,
    /// How many?
    #[error("“{text}” is no number of units")]
    Units {
        /// The cell.
        text: String,
    },
    /// The row cannot be trusted, for a reason that applies to any table.
    #[error(transparent)]
    Row(Defect),
    /// A name was decoded with the wrong code page.
    #[error("“{name}” is garbled: this row was saved in another encoding. Save the original as .xlsx or as CSV UTF-8")]
    Garbled {
        /// The name.
        name: String,
    },
    /// A name was typed in an old Kyrgyz font, which shows other letters as `ң`, `ү` and `ө`.
    #[error("“{name}” has letters that neither Kyrgyz nor Russian uses: old fonts put ў, ї, є in place of ң, ү, ө")]
    OldFont {
        /// The name.
        name: String,
    },
    /// An ordinary station needs a constituency.
    #[error("the station has no constituency: fill in the column “Округ”, or mark it as remote or abroad")]
    NoConstituency,
    /// The list of stations has a column of personal numbers.
    #[error("this table has personal numbers, so it is a voter roll and not a list of stations: use tamga roll import")]
    Roll,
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
    fn add(&mut self, line: u64, fault: RowFault) {
        self.list.push((line, fault));
    }

    fn from_defects(table: &TableContents) -> Self {
        Self { list: table.defects.iter().map(|(line, defect)| (*line, RowFault::Row(*defect))).collect() }
    }

    /// Reports garbled names by row. Names that have lost letters are one fault: the whole table was saved so.
    fn check_letters<'a>(&mut self, names: impl Iterator<Item = (u64, &'a str)>) {
        let (garbled, others): (Vec<_>, Vec<_>) = names.partition(|(_, name)| is_garbled(name));
        for (line, name) in garbled {
            self.add(line, RowFault::Garbled { name: name.to_owned() });
        }
        let lost: Vec<_> = others.into_iter().filter(|(_, name)| has_lost_letters(name)).collect();
        if let Some((line, name)) = lost.first() {
            self.add(*line, RowFault::LostLetters { count: lost.len(), name: (*name).to_owned() });
        }
    }

    fn end<T>(mut self, value: T) -> Result<T, ImportError> {
        if self.list.is_empty() {
            return Ok(value);
        }
        self.list.sort_by_key(|(line, _)| *line);
        // The cells of a row with a defect may be in the wrong columns, so other faults in it would mislead.
        self.list.dedup_by(|next, first| next.0 == first.0 && matches!(first.1, RowFault::Row(_)));
        Err(ImportError::Rows(self))
    }
}

/// A number above zero that stands alone, or among words that describe `noun`: `5`, `5.0`, `Округ № 5`.
fn number_in(row: &Record, noun: Noun, column: usize) -> Option<u32> {
    let number = row.figure_as(noun, column).ok();
    number.and_then(|number| u32::try_from(number).ok()).filter(|number| *number > 0)
}

/// Gives a row without a constituency that of the row above, as merged cells are saved: one filled, several empty. Returns
/// the lines of these rows, to be shown: a cell that was forgotten looks the same.
///
/// A column that says the same in two rows, one below the other, has no merged cells: what is empty there is a fault.
/// Nothing is taken from above a subheading, but a subheading that names a constituency counts for the rows below it.
fn take_from_above(table: &mut TableContents, column: usize, needs_one: impl Fn(&Record) -> bool) -> Vec<u64> {
    let rows = &mut table.records.rows;
    let mut subheadings = table.subheadings.iter().peekable();
    let repeats = |pair: &[Record]| !pair[0].text(column).is_empty() && pair[0].text(column) == pair[1].text(column);
    if rows.windows(2).any(repeats) {
        return Vec::new();
    }
    let (mut above, mut taken) = (Cell::default(), Vec::new());
    for row in rows {
        while let Some((_, text)) = subheadings.next_if(|(line, _)| *line < row.line) {
            above = Cell { text: text.clone(), ..Cell::default() };
        }
        if !row.text(column).is_empty() {
            above = row.cells[column].clone();
        } else if !above.text.is_empty() && needs_one(row) {
            row.cells[column] = above.clone();
            taken.push(row.line);
        }
    }
    taken
}

/// Returns whether a whole cell says one of `phrases`, followed by nothing but `filler` words, dates and numbers.
///
/// Case and punctuation do not matter, and a word that ends in `*` may have any ending. The empty phrase matches only
/// an empty cell.
fn says(text: &str, phrases: &[&str], filler: &[&str]) -> bool {
    let words = words(text);
    let matches = |phrase: &&str| {
        let mut words = words.iter();
        let mut expected = phrase.split(' ');
        expected.all(|expected| words.next().is_some_and(|word| is_one_of(word, &[expected])))
            && words.all(|word| is_one_of(word, filler))
    };
    if text.is_empty() { phrases.contains(&"") } else { !text.contains('?') && phrases.iter().any(matches) }
}
