//! A roll from a table: header `pin,station`, or any two columns that somebody names; one voter a row.
//!
//! `tamga_tables` reads the table however it was saved. Rows are streamed. Faults are collected by line, duplicates
//! across the whole file included; with a single fault nothing is imported. Fault texts never repeat a personal number.

use super::number::PersonalNumber;
use super::roll_fault::{RollFault, RollFaultKind};
use super::tag::TagKeys;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, Read};
use tamga_ledger::ids::RollLeaf;
use tamga_tables::read::{
    Column, Defect, Format, Marks, NotWhole, Noun, Omitted, Role, Row, Screen, Table, TableError, Usage, plain,
};
use zeroize::Zeroizing;

/// Longest line read; a correct one has 14 digits, a comma and a station number.
pub const LINE_BYTES_MAX: usize = 256;
/// Most voters in one file.
pub const VOTERS_MAX: usize = 50_000_000;
/// Faults that are listed; all are counted.
pub const FAULTS_LISTED_MAX: usize = 100;

pub(super) const HEADER: &str = "pin,station";

/// One line of the file.
#[derive(Debug, Clone)]
pub struct RollLine {
    /// Its number in the file, from 1 (the header).
    pub line: u64,
    /// The voter.
    pub number: PersonalNumber,
    /// The voter's station.
    pub station: u32,
}

/// Why nothing was imported.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RollFileError {
    /// The file cannot be read.
    #[error("the roll file cannot be read after line {line}: {error}")]
    Io {
        /// The last whole line.
        line: u64,
        /// Cause.
        error: io::Error,
    },
    /// Faults in lines.
    #[error("{total} lines of the roll file are wrong, nothing was imported; {}", listed(.faults))]
    Faults {
        /// The first [`FAULTS_LISTED_MAX`], by line.
        faults: Vec<RollFault>,
        /// All of them.
        total: u64,
    },
    /// More voters than one file may have.
    #[error("the roll file has more than {VOTERS_MAX} voters")]
    TooManyVoters,
    /// The file is no table that can be read.
    #[error(transparent)]
    Table(TableError),
}

fn listed(faults: &[RollFault]) -> String {
    faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

/// Which columns of a table are a voter's: by number, from 1, or by the text of the heading, with `*` for any letters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RollColumns {
    /// The personal number.
    pub pin: String,
    /// The number of the station.
    pub station: String,
}

/// What was taken for what, so that a person can see it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RollRead {
    /// Number and heading of the column with the personal numbers.
    pub pin: (usize, String),
    /// Number and heading of the column with the stations.
    pub station: (usize, String),
    /// The line of the first voter.
    pub first_line: u64,
    /// The line of the last voter.
    pub last_line: u64,
    /// Lines of the first sums, which are left out.
    pub sums: Vec<u64>,
}

const PINS: &[&str] =
    &["pin", "ПИН*", "*(ПИН)", "ИНН*", "ЖИН*", "Персональный*номер*", "Жеке*номер*", "Personal*number*"];
const STATIONS: &[&str] = &[
    "station",
    "УИК",
    "*УИК",
    "УИК №",
    "ШУК",
    "*ШУК",
    "ШУК №",
    "Участок",
    "Избирательный участок",
    "*участка",
    "Шайлоо участкасы",
    "Участка",
    "Участоктун номери",
    "Polling station",
];

/// Whole names. The first that a table has is taken.
const NAMES: &[&str] =
    &["name", "ФИО", "ФИО*", "Фамилия*имя*", "Аты-жөнү", "*аты-жөнү*", "Фамилиясы*аты*", "Full name"];
const SURNAMES: &[&str] = &["Фамилия", "Фамилиясы", "Surname", "Last name"];
const GIVEN_NAMES: &[&str] = &["Имя", "Аты", "Given name", "First name"];
const FATHERS_NAMES: &[&str] = &["Отчество", "Атасынын аты", "Patronymic", "Middle name"];

/// Sums of which the lines are kept.
const SUMS_LISTED_MAX: usize = 100;

/// The rows of a roll file, one at a time, in bounded memory.
#[derive(Debug)]
pub struct RollFile<R> {
    /// Not opened yet.
    reader: Option<R>,
    table: Option<Table<R>>,
    format: Format,
    columns: Option<RollColumns>,
    /// Places of number and station, from 0.
    places: [usize; 2],
    read: RollRead,
    /// Present from the heading to the last row.
    screen: Option<Screen>,
    /// Unread columns that the user has confirmed.
    ignored: Vec<String>,
    omitted: Option<Omitted>,
    /// Faults that only the whole table shows, the last one first.
    late_faults: Vec<RollFault>,
}

impl<R: Read> RollFile<R> {
    /// Starts reading a table of two columns with the header `pin,station`.
    pub const fn new(reader: R) -> Self {
        let format = Format { encoding: None, separator: None, quote: None, sheet: None };
        Self::with_columns(reader, format, None)
    }

    /// Starts reading a table of which two columns are wanted.
    pub const fn with_columns(reader: R, format: Format, columns: Option<RollColumns>) -> Self {
        let pin = (0, String::new());
        let read = RollRead { pin, station: (0, String::new()), first_line: 0, last_line: 0, sums: Vec::new() };
        Self {
            reader: Some(reader),
            table: None,
            format,
            columns,
            places: [0, 1],
            read,
            screen: None,
            ignored: Vec::new(),
            omitted: None,
            late_faults: Vec::new(),
        }
    }

    /// Confirms that these columns, given by heading or number, may be ignored although they look like a status.
    #[must_use]
    pub fn ignoring_columns(self, ignored: Vec<String>) -> Self {
        Self { ignored, ..self }
    }

    fn line(&self) -> u64 {
        self.table.as_ref().map_or(0, Table::line)
    }

    fn bytes(&self) -> u64 {
        self.table.as_ref().map_or(0, Table::read_bytes)
    }

    /// Finds out what the file is, and the two columns. After a fault nothing follows: every row would have it.
    fn open(&mut self, reader: R) -> Result<Result<(), RollFault>, RollFileError> {
        let mut table = match Table::open(reader, &self.format) {
            Ok(table) => table,
            Err(error) => return unusable(error),
        };
        let mut first = Vec::new();
        if let Err(error) = table.look(|row| {
            first = (0..row.width()).map(|place| plain(&row.text(place))).collect();
            first.iter().all(String::is_empty)
        }) {
            return unusable(error);
        }
        let fault = |line, what| Ok(Err(RollFault { line, what }));
        if first.iter().all(String::is_empty) {
            return fault(1, RollFaultKind::Empty);
        }
        let columns = self.columns.as_ref().map(|columns| [columns.pin.as_str(), columns.station.as_str()]);
        // A number is a place, whatever the heading is.
        let number = |name: &&str| name.trim().parse::<usize>().ok().filter(|number| *number > 0);
        let names = columns.map(|columns| columns.map(|name| [name]));
        let wanted: Vec<Column<'_>> = match &names {
            Some(names) => {
                names.iter().filter(|[name]| number(name).is_none()).map(|name| Column::due("", name)).collect()
            }
            None => vec![Column::due("pin", PINS), Column::due("station", STATIONS)],
        };
        let is_data = |cells: &[String]| cells.iter().any(|cell| self::number(cell).is_ok());
        let heading = match table.heading_unless(&wanted, is_data) {
            Ok(heading) => heading,
            Err(TableError::Columns { line, .. } | TableError::Twice { line, .. }) => {
                return fault(
                    line,
                    match first.iter().filter(|name| !name.is_empty()).count() {
                        _ if columns.is_some() => RollFaultKind::NoColumns,
                        // A table whose rows have two values lacks its heading; one with more columns is another table.
                        0..=2 => RollFaultKind::NoHeader,
                        _ => RollFaultKind::OtherTable,
                    },
                );
            }
            Err(error) => return unusable(error),
        };
        let mut found = heading.places.iter().flatten().copied();
        let mut place = |name: Option<&str>| match name.as_ref().and_then(number) {
            Some(number) => number - 1,
            None => found.next().unwrap_or_default(),
        };
        self.places = [place(columns.map(|columns| columns[0])), place(columns.map(|columns| columns[1]))];
        // More than two columns can have names and addresses: then a person has to say which ones are meant.
        if self.columns.is_none() && heading.names.iter().filter(|name| !name.is_empty()).count() > 2 {
            return fault(heading.line, RollFaultKind::OtherTable);
        }
        let [pin, station] =
            self.places.map(|place| (place + 1, heading.names.get(place).cloned().unwrap_or_default()));
        (self.read.pin, self.read.station) = (pin, station);
        let mut usage = Usage::default();
        usage.required = self.places.to_vec();
        match Screen::new(&mut table, &heading, usage) {
            Ok(screen) => self.screen = Some(screen),
            Err(error) => return unusable(error),
        }
        self.table = Some(table);
        Ok(Ok(()))
    }

    fn next_voter(&mut self) -> Result<Option<Result<RollLine, RollFault>>, RollFileError> {
        if let Some(reader) = self.reader.take()
            && let Err(fault) = self.open(reader)?
        {
            return Ok(Some(Err(fault)));
        }
        let (Some(table), Some(screen)) = (&mut self.table, &mut self.screen) else {
            return Ok(self.late_faults.pop().map(Err));
        };
        let mapped = self.columns.is_some();
        loop {
            let row = match table.next_row() {
                Ok(Some(row)) => row,
                Ok(None) => return self.finish(),
                Err(error) => {
                    self.table = None;
                    return unusable(error).map(|fault: Result<(), _>| fault.err().map(Err));
                }
            };
            let line = row.line;
            // A quotation mark that is never closed: the voters below it are in its cell.
            if row.too_long && row.lines > 1 && row.defect().is_none() {
                return Err(RollFileError::Table(TableError::TooLong { line }));
            }
            let parsed = match screen.inspect(&row) {
                Ok(Role::Data) => parse(&row, self.places, mapped),
                Ok(_) => continue,
                // With two columns nothing can shift unnoticed, and `parse` names the cause more exactly.
                Err(Defect::Width { .. } | Defect::NoHeading { .. }) if !mapped => parse(&row, self.places, mapped),
                Err(defect) => Err(RollFaultKind::Row(defect)),
            };
            let parsed = parsed.map_err(|what| RollFault { line, what });
            if parsed.is_ok() {
                self.read.last_line = line;
                if self.read.first_line == 0 {
                    self.read.first_line = line;
                }
            }
            return Ok(Some(parsed));
        }
    }

    /// Checks the table as a whole after its last row, and returns the first fault that this finds.
    fn finish(&mut self) -> Result<Option<Result<RollLine, RollFault>>, RollFileError> {
        let Some((omitted, defects)) = self.screen.take().map(Screen::finish) else { return Ok(None) };
        omitted.require_confirmation(&[], &self.ignored).map_err(RollFileError::Table)?;
        self.read.sums = omitted.totals.iter().copied().take(SUMS_LISTED_MAX).collect();
        self.omitted = Some(omitted);
        let fault = |(line, defect)| RollFault { line, what: RollFaultKind::Row(defect) };
        self.late_faults = defects.into_iter().rev().map(fault).collect();
        Ok(self.late_faults.pop().map(Err))
    }
}

/// Where a table has the personal numbers, and the names: these in one column, or in several as registers have them.
pub(crate) fn named_voters(table: &mut Table<impl Read>) -> Result<(usize, Vec<usize>), TableError> {
    let mut columns = [
        Column::due("pin", PINS),
        Column::due("name", NAMES),
        Column::optional("surname", SURNAMES),
        Column::optional("given name", GIVEN_NAMES),
        Column::optional("father's name", FATHERS_NAMES),
    ];
    let heading = match table.heading(&columns) {
        // Nothing of the table is taken yet.
        Err(error @ TableError::Columns { .. }) => {
            (columns[1].due, columns[2].due) = (false, true);
            table.heading(&columns).map_err(|_| error)?
        }
        found => found?,
    };
    let mut places = heading.places.into_iter();
    let (pin, whole) = (places.next().flatten(), places.next().flatten());
    let names = whole.map_or_else(|| places.flatten().collect(), |whole| vec![whole]);
    Ok((pin.unwrap_or_default(), names))
}

/// A file that cannot be read, or is no table.
fn unusable<T>(error: TableError) -> Result<Result<T, RollFault>, RollFileError> {
    match error {
        TableError::Read { line, error } => Err(RollFileError::Io { line, error }),
        TableError::Empty => Ok(Err(RollFault { line: 1, what: RollFaultKind::Empty })),
        error => Err(RollFileError::Table(error)),
    }
}

fn parse(row: &Row<'_>, [pin, station]: [usize; 2], mapped: bool) -> Result<RollLine, RollFaultKind> {
    if row.too_long || (!mapped && row.bytes().len() > LINE_BYTES_MAX) {
        return Err(RollFaultKind::TooLong);
    }
    if row.width() <= pin.max(station) {
        return Err(RollFaultKind::OneField);
    }
    let number = number(&row.text(pin))?;
    if !mapped && (0..row.width()).any(|place| place != pin && place != station && !row.text(place).is_empty()) {
        return Err(RollFaultKind::MoreFields);
    }
    let station = row.kind(station).marks(Marks::default()).read_as(Noun::Station, &row.text(station)).map_err(
        |why| match why {
            NotWhole::Date => RollFaultKind::Date,
            _ => RollFaultKind::Station,
        },
    )?;
    let station = u32::try_from(station).ok().filter(|station| *station > 0).ok_or(RollFaultKind::Station)?;
    Ok(RollLine { line: row.line, number, station })
}

/// A personal number as it stands, in groups (`1 0101 1990 00001`), or as a spreadsheet writes a number of fourteen digits.
pub(crate) fn number(text: &str) -> Result<PersonalNumber, RollFaultKind> {
    if let Ok(number) = PersonalNumber::typed(text) {
        return Ok(number);
    }
    match Marks::default().read(text) {
        Ok(number) => {
            let digits = Zeroizing::new(number.to_string());
            // Zeros in front cannot be put back: a digit may as well be missing elsewhere.
            let short = if digits.len() < 14 { RollFaultKind::Short } else { RollFaultKind::Number };
            digits.parse().map_err(|_| short)
        }
        Err(NotWhole::Rounded) => Err(RollFaultKind::Rounded),
        Err(_) => Err(RollFaultKind::Number),
    }
}

impl<R: Read> Iterator for RollFile<R> {
    type Item = Result<Result<RollLine, RollFault>, RollFileError>;

    /// The next row: read, or read but faulty, or unreadable (then nothing follows).
    fn next(&mut self) -> Option<Self::Item> {
        self.next_voter().transpose()
    }
}

/// What a whole file gives: roll leaves ascending, each with its station. 20 bytes a voter.
pub(super) type SortedRoll = Vec<(RollLeaf, u32)>;

/// Reads a whole file into sorted roll leaves, or reports every fault.
///
/// # Errors
/// [`RollFileError`]; nothing is imported then.
pub fn read_roll(reader: impl BufRead, keys: &TagKeys) -> Result<Vec<(RollLeaf, u32)>, RollFileError> {
    Ok(read_roll_with(RollFile::new(reader), keys, None, Vec::new(), |_, _| {})?.0)
}

/// Lines between two reports of progress.
const PROGRESS_LINES: u64 = 4_096;

/// As [`read_roll`]; with `known` stations, a voter of another one is a fault. `earlier` are voters imported from
/// other tables: who is among them at another station is a fault, who is there at the same one is not. `progress`
/// gets lines and bytes.
pub(super) fn read_roll_with(
    mut file: RollFile<impl Read>,
    keys: &TagKeys,
    known: Option<&BTreeSet<u32>>,
    earlier: SortedRoll,
    mut progress: impl FnMut(u64, u64),
) -> Result<(SortedRoll, RollRead, Omitted), RollFileError> {
    let mut faults = Faults::default();
    // Each with its line; 0 for who was imported earlier.
    let mut voters: Vec<(RollLeaf, u32, u32)> = earlier.into_iter().map(|(leaf, station)| (leaf, station, 0)).collect();
    while let Some(line) = file.next() {
        if file.line().is_multiple_of(PROGRESS_LINES) {
            progress(file.line(), file.bytes());
        }
        match line? {
            Ok(_) if voters.len() == VOTERS_MAX => return Err(RollFileError::TooManyVoters),
            Ok(voter) => {
                if known.is_some_and(|known| !known.contains(&voter.station)) {
                    let what = RollFaultKind::UnknownStation(voter.station);
                    faults.add(RollFault { line: voter.line, what });
                }
                // Fits: there are at most VOTERS_MAX good lines, and bad ones fail the import.
                voters.push((keys.tag(&voter.number).roll_leaf(), voter.station, voter.line as u32));
            }
            Err(fault) => faults.add(fault),
        }
    }
    progress(file.line(), file.bytes());
    if voters.is_empty() && faults.total == 0 {
        faults.add(RollFault { line: file.line() + 1, what: RollFaultKind::NoVoters });
    }
    voters.sort_unstable_by_key(|(leaf, _, line)| (*leaf, *line));
    for pair in voters.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
        let [(_, before, first), (_, station, line)] = [pair[0], pair[1]];
        let what = match (first, before == station) {
            (0, true) => continue,
            (first, true) => RollFaultKind::SameVoter { first },
            (first, false) => RollFaultKind::TwoRolls { first, before, station },
        };
        faults.add(RollFault { line: line.into(), what });
    }
    faults.into_result()?;
    voters.dedup_by_key(|(leaf, ..)| *leaf);
    Ok((
        voters.into_iter().map(|(leaf, station, _)| (leaf, station)).collect(),
        file.read,
        file.omitted.unwrap_or_default(),
    ))
}

/// The first faults by line, and how many there are.
#[derive(Default)]
struct Faults {
    listed: BTreeMap<u64, RollFault>,
    /// What a spreadsheet does to a whole column is told once.
    told: Vec<RollFaultKind>,
    total: u64,
}

impl Faults {
    fn add(&mut self, fault: RollFault) {
        self.total += 1;
        if matches!(
            fault.what,
            RollFaultKind::Rounded
                | RollFaultKind::Short
                | RollFaultKind::Date
                | RollFaultKind::Row(Defect::Uncomputed)
        ) {
            if self.told.contains(&fault.what) {
                return;
            }
            self.told.push(fault.what);
        }
        self.listed.insert(fault.line, fault);
        if self.listed.len() > FAULTS_LISTED_MAX {
            self.listed.pop_last();
        }
    }

    fn into_result(self) -> Result<(), RollFileError> {
        if self.total == 0 {
            return Ok(());
        }
        Err(RollFileError::Faults { faults: self.listed.into_values().collect(), total: self.total })
    }
}
