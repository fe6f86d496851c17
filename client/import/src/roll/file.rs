//! Reads a voter roll from a table with one voter per row. The table has the header `pin,station`, or the user names
//! the two columns.
//!
//! `tamga_tables` handles the file format, and rows are streamed. Errors are collected by line, including duplicates
//! anywhere in the file, and a single error fails the whole import. Error messages never include a personal number.

use super::columns::RollColumns;
use super::fault::{RollFault, RollFaultKind};
use super::names::NAME_COLUMNS;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::ops::ControlFlow;
use tamga_author::registry::{ImportedRoll, PersonalNumber, TagKeys, VOTERS_MAX};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::StationLabel;
use tamga_ledger::ids::RollLeaf;
use tamga_tables::read::{
    Column, Corrections, Defect, Format, IGNORE, Marks, NotWhole, Noun, Omissions, Question, Row, RowStream,
    TableError, Usage, vocabulary,
};
use zeroize::Zeroizing;

/// The maximum length of a line. A valid one has 14 digits, a comma and a station number.
pub(super) const LINE_BYTES_MAX: usize = 256;
/// The maximum number of errors listed. All errors are counted.
pub const FAULTS_LISTED_MAX: usize = 100;

pub(super) const HEADER: &str = "pin,station";

/// One voter from a roll file.
#[derive(Debug, Clone)]
pub struct RollLine {
    /// The one-based line number, counting the header.
    pub line: u64,
    /// The voter's personal number.
    pub number: PersonalNumber,
    /// The voter's station.
    pub station: u32,
}

/// The reason a roll file could not be imported.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("roll_file")]
pub enum RollFileError {
    /// The file cannot be read.
    #[error("the roll file cannot be read after line {line}: {error}")]
    Io {
        /// The number of the last line that was read in full before the error.
        line: u64,
        /// The underlying error.
        error: io::Error,
    },
    /// Some lines are invalid.
    #[error("nothing was imported, because the roll file has invalid lines ({total}); {}", format_faults(.faults))]
    Faults {
        /// The first [`FAULTS_LISTED_MAX`] errors, in line order.
        faults: Vec<RollFault>,
        /// The total number of errors.
        total: u64,
    },
    /// The file exceeds the limit on voters.
    #[error("the roll file has more than {VOTERS_MAX} voters")]
    TooManyVoters,
    /// The file cannot be read as a table.
    #[error(transparent)]
    Table(TableError),
}

fn format_faults(faults: &[RollFault]) -> String {
    faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

/// A summary of which columns and rows of the roll table were read, for the user to review.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RollRead {
    /// The position and heading of the column that holds the voters' personal numbers.
    pub pin: (usize, String),
    /// The position and heading of the column that holds station numbers.
    pub station: (usize, String),
    /// The line number of the first voter in the table.
    pub first_line: u64,
    /// The line number of the last voter in the table.
    pub last_line: u64,
    /// The line numbers of the first few rows of totals, which were skipped.
    pub sums: Vec<u64>,
}

/// The maximum number of line numbers recorded for skipped totals rows.
const SUMS_LISTED_MAX: usize = 100;

/// A streaming iterator over the rows of a roll file. Its memory use is bounded.
#[derive(Debug)]
pub struct RollFile<R> {
    /// The input, or `None` once it has been opened as a table.
    reader: Option<R>,
    /// `None` until the heading has been read, and again after a fatal error.
    rows: Option<RowStream<R>>,
    format: Format,
    columns: Option<RollColumns>,
    corrections: Option<Corrections>,
    /// Whether the user has said which columns to read, so that the table may have others.
    is_mapped: bool,
    /// The zero-based indexes of the personal-number and station columns.
    places: [usize; 2],
    read: RollRead,
    /// The columns that the user has chosen to ignore.
    ignored: Vec<String>,
    /// The rows and columns that were left out, once the last row has been read.
    omitted: Option<Omissions>,
    /// The number of voters so far, for as long as every personal number ends in `000`.
    round_numbers: Option<u64>,
    /// The stations' codes, if the table names stations by them.
    codes: Option<StationIndex<'static>>,
}

impl<R: Read> RollFile<R> {
    /// Starts reading a table of two columns with the header `pin,station`.
    pub const fn new(reader: R) -> Self {
        let format = Format { encoding: None, separator: None, quote: None, sheet: None };
        Self::with_columns(reader, format, None)
    }

    /// Starts reading a table, with the given format and choice of columns.
    pub const fn with_columns(reader: R, format: Format, columns: Option<RollColumns>) -> Self {
        let pin = (0, String::new());
        let read = RollRead { pin, station: (0, String::new()), first_line: 0, last_line: 0, sums: Vec::new() };
        Self {
            reader: Some(reader),
            rows: None,
            format,
            columns,
            corrections: None,
            is_mapped: false,
            places: [0, 1],
            read,
            ignored: Vec::new(),
            omitted: None,
            round_numbers: Some(0),
            codes: None,
        }
    }

    /// Starts reading a table with the user's corrections, and logs how it is read.
    pub fn with_corrections(reader: R, format: Format, corrections: Corrections) -> Self {
        Self { corrections: Some(corrections), ..Self::with_columns(reader, format, None) }
    }

    /// Lets the import skip these columns, even if their headings suggest that they hold a voter's status. Each column
    /// is identified by its heading or number.
    #[must_use]
    pub fn ignoring_columns(self, ignored: Vec<String>) -> Self {
        Self { ignored, ..self }
    }

    /// Reads the stations as these codes. If there are none, the table has the stations' numbers.
    #[must_use]
    pub fn with_codes(self, labels: &[StationLabel]) -> Self {
        Self { codes: Some(StationIndex::from_labels(labels.to_vec())).filter(StationIndex::has_codes), ..self }
    }

    /// Returns the name that the table has for a station.
    pub fn name_station(&self, number: u32) -> String {
        self.codes.as_ref().map_or_else(|| number.to_string(), |codes| codes.name(number))
    }

    /// Passes each voter to `add`, and returns what was left out, which the user must be shown.
    ///
    /// # Errors
    /// The first error in the table, or that `add` returns.
    pub fn for_each_voter<E: From<RollFileError>>(
        mut self,
        mut add: impl FnMut(RollLine) -> Result<(), E>,
    ) -> Result<Omissions, E> {
        for line in &mut self {
            add(line?.map_err(|fault| RollFileError::Faults { faults: vec![fault], total: 1 })?)?;
        }
        Ok(self.omitted.unwrap_or_default())
    }

    fn line(&self) -> u64 {
        self.rows.as_ref().map_or(0, RowStream::line)
    }

    fn bytes(&self) -> u64 {
        self.rows.as_ref().map_or(0, RowStream::read_bytes)
    }

    /// Detects the file format and finds the columns of personal numbers and stations. If this fails, no rows are read,
    /// because the error would affect all of them.
    fn open(&mut self, reader: R) -> Result<Result<(), RollFault>, RollFileError> {
        let mut corrections = self.corrections.take().unwrap_or_default();
        corrections.chosen.extend(self.columns.iter().flat_map(RollColumns::to_choices));
        let mut table = match corrections.log.open_table(reader, &self.format) {
            Ok(table) => table.with_corrections(corrections.clone()),
            Err(error) => return table_error(error),
        };
        let stations = [vocabulary::STATION.names, vocabulary::VOTER_STATION.names].concat();
        let mut wanted = vec![vocabulary::PIN.required(), Column::due("station", &stations)];
        // A roll has no names, but the registry's service reads them from the same table with the same corrections.
        wanted.extend(NAME_COLUMNS.map(|column| Column::optional(column.title, &[])));
        let found = table.read_voter_heading(&wanted);
        let headings = corrections.log.lock().headings.clone();
        let fault = |line, what| Ok(Err(RollFault { line, what }));
        let mismatch = match headings.len() {
            _ if corrections.chosen.iter().any(|(role, _)| role != IGNORE) => RollFaultKind::NoColumns,
            // A two-column table just lacks its header. With more columns it is probably a different table.
            0..=2 => RollFaultKind::NoHeader,
            _ => RollFaultKind::OtherTable,
        };
        let heading = match found {
            Ok(heading) => heading,
            Err(TableError::Columns { line, .. } | TableError::Twice { line, .. }) => return fault(line, mismatch),
            Err(TableError::UnknownColumn { .. } | TableError::Rivals { .. }) => {
                return fault(table.line().max(1), mismatch);
            }
            Err(error) => return table_error(error),
        };
        self.places = [0, 1].map(|index| heading.places[index].unwrap_or_default());
        let stated = corrections.find_stated_roles(&headings);
        self.is_mapped = stated.iter().any(Option::is_some);
        // Another column may hold the voter's new station, so the user must say which to read, or which to ignore.
        let is_open =
            |index: &usize| !self.places.contains(index) && !headings[*index].is_empty() && stated[*index].is_none();
        let open: Vec<usize> = (0..headings.len()).filter(is_open).collect();
        if !open.is_empty() && stated[self.places[1]].is_none() {
            corrections.log.ask(Question::Unclear(open));
            return fault(heading.line, RollFaultKind::OtherTable);
        }
        let [pin, station] =
            self.places.map(|place| (place + 1, heading.names.get(place).cloned().unwrap_or_default()));
        (self.read.pin, self.read.station) = (pin, station);
        let usage = Usage { required: self.places.to_vec(), ..Usage::default() };
        let rows = match table.stream(&heading, usage) {
            Ok(rows) => {
                rows.confirming(vocabulary::ACTION_WORDS, std::mem::take(&mut self.ignored)).obeying_corrections()
            }
            Err(error) => return table_error(error),
        };
        // With two columns nothing can shift unnoticed, and `parse` names the cause more exactly.
        self.rows = Some(if self.is_mapped { rows } else { rows.leaving_width_to_importer() });
        Ok(Ok(()))
    }

    fn next_voter(&mut self) -> Result<Option<Result<RollLine, RollFault>>, RollFileError> {
        if let Some(reader) = self.reader.take()
            && let Err(fault) = self.open(reader)?
        {
            return Ok(Some(Err(fault)));
        }
        let Some(rows) = &mut self.rows else { return Ok(None) };
        let (line, parsed) =
            match rows.convert_next(|row| parse(row, self.places, self.is_mapped, self.codes.as_ref())) {
                Ok(ControlFlow::Continue(next)) => next,
                Ok(ControlFlow::Break(omitted)) => {
                    self.read.sums = omitted.totals.iter().copied().take(SUMS_LISTED_MAX).collect();
                    self.omitted = Some(omitted);
                    // One number in a thousand ends in `000`, but not all of three.
                    let is_rounded = self.round_numbers.take().is_some_and(|count| count >= 3);
                    return Ok(is_rounded
                        .then_some(Err(RollFault { line: self.read.first_line, what: RollFaultKind::Rounded })));
                }
                Err(error) => {
                    self.rows = None;
                    return table_error(error).map(|fault: Result<(), _>| fault.err().map(Err));
                }
            };
        let parsed = parsed.unwrap_or_else(|defect| Err(RollFaultKind::Row(defect)));
        if let Ok(voter) = &parsed {
            self.round_numbers = self.round_numbers.filter(|_| voter.number.ends_with("000")).map(|count| count + 1);
            self.read.last_line = line;
            if self.read.first_line == 0 {
                self.read.first_line = line;
            }
        }
        Ok(Some(parsed.map_err(|what| RollFault { line, what })))
    }
}

/// Converts an error from reading a table. An empty table becomes a `RollFault`, and any other error a `RollFileError`.
fn table_error<T>(error: TableError) -> Result<Result<T, RollFault>, RollFileError> {
    match error {
        TableError::Read { line, error } => Err(RollFileError::Io { line, error }),
        TableError::Empty => Ok(Err(RollFault { line: 1, what: RollFaultKind::Empty })),
        error => Err(RollFileError::Table(error)),
    }
}

fn parse(
    row: &Row<'_>,
    [pin, station]: [usize; 2],
    mapped: bool,
    codes: Option<&StationIndex<'_>>,
) -> Result<RollLine, RollFaultKind> {
    if row.too_long || (!mapped && row.bytes().len() > LINE_BYTES_MAX) {
        return Err(RollFaultKind::TooLong);
    }
    if row.width() <= pin.max(station) {
        return Err(RollFaultKind::OneField);
    }
    let text = row.text(pin);
    let number = parse_number_cell(&text)?;
    // A spreadsheet saves six digits (`2.01012E+13`), and writes the rest out as zeros. It never groups the last five.
    if number.ends_with("00000000") && !text.ends_with(" 00000") {
        return Err(RollFaultKind::Rounded);
    }
    if !mapped && (0..row.width()).any(|index| index != pin && index != station && !row.text(index).is_empty()) {
        return Err(RollFaultKind::MoreFields);
    }
    if let Some(codes) = codes {
        let station = codes.find(&row.text(station)).map_err(|_| RollFaultKind::StationCode)?;
        return Ok(RollLine { line: row.line, number, station });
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

/// Parses a personal number that is written plainly, in groups (`1 0101 1990 00001`), or in a spreadsheet's number
/// format.
pub fn parse_number_cell(text: &str) -> Result<PersonalNumber, RollFaultKind> {
    if let Ok(number) = PersonalNumber::parse_grouped(text) {
        return Ok(number);
    }
    match Marks::default().read(text) {
        Ok(number) => {
            let digits = Zeroizing::new(number.to_string());
            // Do not restore leading zeros: the missing digit could be anywhere.
            let short = if digits.len() < 14 { RollFaultKind::Short } else { RollFaultKind::Number };
            digits.parse().map_err(|_| short)
        }
        Err(NotWhole::Rounded) => Err(RollFaultKind::Rounded),
        Err(_) => Err(RollFaultKind::Number),
    }
}

impl<R: Read> Iterator for RollFile<R> {
    type Item = Result<Result<RollLine, RollFault>, RollFileError>;

    /// Returns the next row. An inner error means that this row is invalid. An outer error is fatal and ends the
    /// iteration.
    fn next(&mut self) -> Option<Self::Item> {
        self.next_voter().transpose()
    }
}

/// The number of lines between progress reports.
const PROGRESS_LINES: u64 = 4_096;

impl<R: Read> RollFile<R> {
    /// Imports the whole table, and also returns what was read and left out.
    ///
    /// If `known` is given, every voter's station must be listed in it. The voters are added to those of `earlier`, a
    /// roll of the same election, and may reappear only at the same station. `progress` receives the number of lines
    /// and bytes read.
    ///
    /// # Errors
    /// [`RollFileError`] if the table is unreadable or has invalid lines, which are reported by number. Nothing is
    /// imported in that case.
    pub fn import(
        mut self,
        keys: &TagKeys,
        known: Option<&BTreeSet<u32>>,
        earlier: Option<ImportedRoll>,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<(ImportedRoll, RollRead, Omissions), RollFileError> {
        let mut faults = FaultCollector::default();
        // Each voter with their line number, which is 0 for those imported earlier.
        let mut voters: Vec<(RollLeaf, u32, u32)> = Vec::new();
        for (station, leaves) in earlier.iter().flat_map(ImportedRoll::stations) {
            voters.extend(leaves.iter().map(|leaf| (*leaf, *station, 0)));
        }
        drop(earlier);
        while let Some(line) = self.next() {
            if self.line().is_multiple_of(PROGRESS_LINES) {
                progress(self.line(), self.bytes());
            }
            match line? {
                Ok(_) if voters.len() == VOTERS_MAX => return Err(RollFileError::TooManyVoters),
                Ok(voter) => {
                    if known.is_some_and(|known| !known.contains(&voter.station)) {
                        let what = RollFaultKind::UnknownStation(self.name_station(voter.station));
                        faults.add(RollFault { line: voter.line, what });
                    }
                    // The cast fits: there are at most VOTERS_MAX valid lines, and invalid ones fail the import.
                    voters.push((keys.tag(&voter.number).roll_leaf(), voter.station, voter.line as u32));
                }
                Err(fault) => faults.add(fault),
            }
        }
        progress(self.line(), self.bytes());
        if voters.is_empty() && faults.total == 0 {
            faults.add(RollFault { line: self.line() + 1, what: RollFaultKind::NoVoters });
        }
        voters.sort_unstable_by_key(|(leaf, _, line)| (*leaf, *line));
        for pair in voters.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
            let [(_, before, first), (_, station, line)] = [pair[0], pair[1]];
            let what = match (first, before == station) {
                (0, true) => continue,
                (first, true) => RollFaultKind::SameVoter { first },
                (first, false) => RollFaultKind::TwoRolls {
                    first,
                    before: self.name_station(before),
                    station: self.name_station(station),
                },
            };
            faults.add(RollFault { line: line.into(), what });
        }
        faults.into_result()?;
        let voters = voters.into_iter().map(|(leaf, station, _)| (leaf, station));
        Ok((ImportedRoll::from_voters(*keys.election(), voters), self.read, self.omitted.unwrap_or_default()))
    }
}

/// Collects the errors in a roll file. It keeps the earliest ones in line order and counts all of them.
#[derive(Default)]
struct FaultCollector {
    listed: BTreeMap<u64, RollFault>,
    /// The kinds of error that have been reported so far. A spreadsheet program can corrupt a whole column in the same
    /// way, and this list ensures that such an error is reported only once.
    listed_kinds: Vec<RollFaultKind>,
    total: u64,
}

impl FaultCollector {
    fn add(&mut self, fault: RollFault) {
        self.total += 1;
        if matches!(
            fault.what,
            RollFaultKind::Rounded
                | RollFaultKind::Short
                | RollFaultKind::Date
                | RollFaultKind::Row(Defect::Uncomputed)
        ) {
            if self.listed_kinds.contains(&fault.what) {
                return;
            }
            self.listed_kinds.push(fault.what.clone());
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
