//! Reads a table of protocols that were typed in from paper, with one row per unit.
//!
//! | input | meaning |
//! |---|---|
//! | a column headed by a candidate's name | votes for the candidate of that name on the unit's own ballot |
//! | a figure in a column that is not on the unit's ballot | an error: votes have slipped into a neighbouring column |
//! | no column for invalid ballots | the figure comes from the form line that must equal it |
//! | a row that names another constituency's ballot | hidden counts, which join the unit's protocol in the rows above |
//! | a row without any figure | a protocol that has not been typed in yet |
//! | a figure that is illegible on a copy | skipped and reported; a commission must enter every figure |

use super::hidden_counts::{HiddenCounts, JoinedRows};
use super::{ImportError, RowFault, RowFaults, import_rows, number_in};
use crate::table::Role;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Form, FormLine};
use tamga_ledger::record::UnitId;
use tamga_tables::read::{
    Column, ImportPlan, Kind, Marks, NotWhole, Noun, Omissions, Record, Table, TableContents, TableError, UnreadColumn,
    is_date, listed, plain, same_heading, vocabulary,
};
use tamga_words::Language;

const STATION: usize = 0;
const UNIT: usize = 1;
/// The index of the column that says which constituency's ballots a row counts.
const BALLOT: usize = 2;
/// The index of the first column that holds a form line.
const LINES: usize = 3;
/// How many rows at the top of a table are searched for candidates' names. No table's header is this long.
const HEAD_ROWS: usize = 50;
/// The maximum number of rows in a table of protocols. It allows four rows per station in the largest supported
/// election.
const ROWS_MAX: usize = 4 * crate::election::lists::STATIONS_MAX;

/// The kind of table, which decides how many rows a unit may have.
#[derive(Clone, Copy)]
struct Layout {
    /// Whether the rows are observers' copies, of which a unit may have several.
    several: bool,
    /// Whether a protocol may have a row for each constituency whose ballots the unit counted.
    allows_hidden: bool,
}

/// One protocol read from a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedProtocol {
    /// The row number in the table.
    pub row: u64,
    /// The unit that the protocol belongs to.
    pub unit: UnitId,
    /// The row's figures, as pairs of form line code and value.
    pub lines: Vec<(String, u64)>,
    /// The counts in ballot order: the candidates, then "against all", then invalid ballots. The list is empty if the
    /// row has no counts. `None` marks a count that is illegible on an observer's copy.
    pub counts: Vec<Option<u64>>,
}

/// The protocols read from a table, together with the rows and columns that were skipped.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TypedProtocols {
    /// The protocols, in row order.
    pub protocols: Vec<TypedProtocol>,
    /// Figures that are illegible on an observer's copy of a protocol, each with its row.
    pub illegible: Vec<(u64, RowFault)>,
    /// The numbers of the rows that contain no figures.
    pub blank: Vec<u64>,
    /// The numbers of the rows that were skipped because they hold totals.
    pub totals: Vec<u64>,
    /// Columns that match neither a form line nor a ballot position.
    pub unused: Vec<String>,
}

/// Reads a table of protocols that all use the same form. Each column's heading is either a form line's code or title,
/// or a candidate's ballot position or name.
///
/// # Errors
/// [`ImportError`] if the table cannot be read or has invalid rows. All such rows are listed.
pub fn protocols(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, false).map(|(typed, _)| typed)
}

/// Like [`protocols`], but for observers' copies of protocols. One unit may have several copies.
///
/// # Errors
/// Same as [`protocols`].
pub fn copies(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, true).map(|(typed, _)| typed)
}

/// Reads a table of protocols, and also returns the rows and columns that were skipped. If `several` is true, a unit
/// may appear more than once, as in [`copies`]. Otherwise this behaves like [`protocols`].
///
/// # Errors
/// Same as [`protocols`].
pub fn read_protocols(
    table: Table<impl Read>,
    known: &Definition,
    form: &Form,
    several: bool,
) -> Result<(TypedProtocols, Omissions), ImportError> {
    let layout = Layout { several, allows_hidden: false };
    let ((typed, _), omitted) = import_protocols(table, known, form, layout, &|_| false, &[])?;
    Ok((typed, omitted))
}

/// Like [`read_protocols`], but a protocol may have a row for each constituency whose ballots the unit counted.
///
/// An unread column that may hold notes on the rows stops the import, unless `ignored` has its heading or number. Notes
/// on observers' copies, which are never recorded, only stop it if they withdraw a row.
///
/// # Errors
/// Same as [`protocols`].
#[doc(hidden)]
pub fn read_confirmed_protocols(
    table: Table<impl Read>,
    known: &Definition,
    form: &Form,
    several: bool,
    ignored: &[String],
) -> Result<((TypedProtocols, HiddenCounts), Omissions), ImportError> {
    let is_important = |column: &UnreadColumn| if several { column.mentions_removal } else { may_hold_notes(column) };
    let layout = Layout { several, allows_hidden: true };
    import_protocols(table, known, form, layout, &is_important, ignored)
}

fn may_hold_notes(column: &UnreadColumn) -> bool {
    column.is_sparse || column.says_no || column.looks_important(vocabulary::NOTE_WORDS)
}

fn import_protocols(
    mut table: Table<impl Read>,
    known: &Definition,
    form: &Form,
    layout: Layout,
    is_important: &dyn Fn(&UnreadColumn) -> bool,
    ignored: &[String],
) -> Result<((TypedProtocols, HiddenCounts), Omissions), ImportError> {
    table.transpose_station_columns()?;
    let mut accepted = accepted_headings(known, form);
    let end = accepted.len();
    let called = find_candidate_headings(&mut table, known)?;
    accepted.extend(called.values().map(|name| (Role::Candidate(name.clone()).to_string(), vec![name.clone()])));
    let names: Vec<Vec<&str>> = accepted.iter().map(|(_, names)| names.iter().map(String::as_str).collect()).collect();
    let mut columns: Vec<Column<'_>> =
        accepted.iter().zip(&names).map(|((role, _), names)| Column::optional(role, names)).collect();
    columns[STATION].due = true;
    let plan = ImportPlan::new(&columns, ROWS_MAX).summing_from(LINES).confirming(is_important, ignored);
    import_rows(table, &plan, |table, faults| {
        let is_present = |column: usize| table.records.heading.places.get(column).is_some_and(Option::is_some);
        let named = called.into_keys().zip(end..).filter(|(_, column)| is_present(*column)).collect();
        let invalid = invalid_line(form).filter(|column| is_present(*column));
        let ballot = VoteColumns { known, first: LINES + form.lines.len(), end, invalid, named };
        convert_protocols(table, &columns, &ballot, form, layout, faults)
    })
}

fn convert_protocols(
    table: &TableContents,
    columns: &[Column<'_>],
    ballot: &VoteColumns<'_>,
    form: &Form,
    layout: Layout,
    faults: &mut RowFaults,
) -> Result<(TypedProtocols, HiddenCounts), TableError> {
    let several = layout.several;
    let TableContents { records, omitted, .. } = table;
    let heading = &records.heading;
    let at = |column: usize| heading.places.get(column).copied().flatten();
    let title = |column: usize| {
        let name = at(column).and_then(|index| heading.names.get(index)).map(String::as_str);
        name.or_else(|| columns.get(column)?.names.first().copied()).unwrap_or_default().to_owned()
    };
    let mut typed = TypedProtocols { totals: records.totals.clone(), ..Default::default() };
    let mut used: BTreeSet<usize> = (0..ballot.end).filter_map(at).collect();
    let mut joined = JoinedRows::default();
    let mut seen = BTreeMap::new();
    let mut columns_of_ballot = BTreeMap::new();
    for row in &records.rows {
        if (LINES..columns.len()).all(|column| row.text(column).is_empty()) {
            typed.blank.push(row.line);
            continue;
        }
        let (unit, constituency) = match ballot.locate(row, layout, || title(BALLOT)) {
            Ok(found) => found,
            Err(fault) => {
                faults.add(row.line, fault);
                continue;
            }
        };
        let continues = layout.allows_hidden && !row.text(BALLOT).is_empty() && joined.ends_with(unit);
        if let Some(line) = seen.insert(unit, row.line).filter(|_| !several && !continues) {
            faults.add(row.line, RowFault::Again { number: unit.station, line });
        }
        let home = ballot.known.shown_constituency(unit.station);
        let own = columns_of_ballot.entry(constituency).or_insert_with(|| ballot.own(constituency));
        let counts = ballot.columns(own, constituency == home, |column| !row.text(column).is_empty());
        used.extend(own.iter().filter_map(|column| at(*column)));
        // Report a missing column once. Otherwise every row would report a missing figure and hide the cause.
        let absent = counts.iter().enumerate().filter(|(_, column)| at(**column).is_none());
        let absent: Vec<String> =
            absent.map(|(index, column)| ballot.suggest_heading(constituency, index, &title(*column))).collect();
        if !absent.is_empty() {
            let missing = absent.join(", ");
            let there = listed(&heading.names);
            return Err(TableError::Columns { line: heading.line, missing, there });
        }
        let mut figure = |column: usize| {
            let read = row.figure(column);
            if let Err(why) = read {
                // An illegible figure on a copy cannot be fixed, but one that a spreadsheet turned into a date can.
                let is_illegible = several && matches!(why, NotWhole::Empty | NotWhole::Other);
                let errors = if is_illegible { &mut typed.illegible } else { &mut faults.list };
                errors.push((row.line, RowFault::Figure { column: title(column), why }));
            }
            read.ok()
        };
        let mut lines = Vec::new();
        for (line, column) in form.lines.iter().zip(LINES..) {
            if !row.text(column).is_empty() {
                lines.extend(figure(column).map(|value| (line.code.clone(), value)));
            }
        }
        let counts = counts.into_iter().map(&mut figure).collect();
        ballot.check_other_columns(row, constituency, own, title, faults);
        if continues && (!several || joined.has_room_for(constituency, &lines)) {
            // If the row's cells have shifted, its defect names the cause.
            if table.defects.binary_search_by_key(&row.line, |(line, _)| *line).is_err() {
                joined.check_lines(row.line, &lines, faults);
            }
        } else {
            joined.start(row.line, unit, lines);
        }
        joined.add_votes(row.line, (constituency, home), counts, faults);
    }
    typed.protocols = joined.protocols;
    let unused = heading.names.iter().enumerate().filter(|(index, name)| !name.is_empty() && !used.contains(index));
    let unnamed = omitted.columns.iter().filter(|column| column.name.is_empty()).map(|column| column.label());
    typed.unused = unused.map(|(_, name)| name.clone()).chain(unnamed).collect();
    Ok((typed, joined.hidden))
}

/// Checks that every row is a complete protocol that a commission could record: it must have a figure for each line of
/// the form, and the vote counts.
///
/// # Errors
/// [`ImportError::Rows`] with every incomplete row.
pub fn complete(typed: &TypedProtocols, known: &Definition, form: &Form) -> Result<(), ImportError> {
    check_complete(typed, &HiddenCounts::new(), known, form)
}

/// Like [`complete`], but accepts a station without a constituency of its own if it has `hidden` counts.
///
/// # Errors
/// Same as [`complete`].
#[doc(hidden)]
pub fn check_complete(
    typed: &TypedProtocols,
    hidden: &HiddenCounts,
    known: &Definition,
    form: &Form,
) -> Result<(), ImportError> {
    let mut faults = RowFaults::default();
    for one in &typed.protocols {
        for line in form.lines.iter().filter(|line| !one.lines.iter().any(|(code, _)| *code == line.code)) {
            faults.add(one.row, RowFault::Line { code: line.code.clone() });
        }
        if known.shown_constituency(one.unit.station) == 0 {
            if !hidden.contains_key(&one.row) {
                faults.add(one.row, RowFault::Homeless { station: one.unit.station });
            }
        } else if one.counts.is_empty() {
            faults.add(one.row, RowFault::Votes);
        }
    }
    faults.into_result(())
}

/// Parses a row's unit from `12`, `УИК № 12`, `12-участок` or `УИК 12/2`, or from a separate unit column. Dates are
/// rejected, because spreadsheets convert values such as `12/2` to dates.
fn parse_unit(row: &Record) -> Result<UnitId, RowFault> {
    let text = row.text(STATION);
    let nowhere = || RowFault::Station { text: text.to_owned() };
    if is_date(text) || row.cells.get(STATION).is_some_and(|cell| cell.kind == Kind::Date) {
        return Err(nowhere());
    }
    if let Some((station, unit)) = text.split_once('/') {
        let number = |noun, text: &str| u32::try_from(Marks::default().read_as(noun, text).ok()?).ok();
        let both = number(Noun::Station, station).zip(number(Noun::Quantity, unit));
        return both.map(|(station, unit)| UnitId { station, unit }).ok_or_else(nowhere);
    }
    let station = number_in(row, Noun::Station, STATION).ok_or_else(nowhere)?;
    let unit = if row.text(UNIT).is_empty() { Some(1) } else { number_in(row, Noun::Quantity, UNIT) };
    let unit = unit.ok_or_else(|| RowFault::Unit { unit: format!("{station}/{}", row.text(UNIT)) })?;
    Ok(UnitId { station, unit })
}

/// Returns a constituency's candidates, or an empty slice for 0, which stands for no constituency.
fn candidates(known: &Definition, constituency: u32) -> &[Candidate] {
    known.constituency(constituency).map_or(&[][..], |found| &found.candidates)
}

/// Returns the normalised headings that a candidate's column may have, from the most specific to the least: the full
/// name, the surname, or the surname with initials. A heading may have the ballot position before the name, as on paper
/// forms, to distinguish candidates with the same name.
fn spellings(one: &Candidate) -> impl Iterator<Item = String> {
    let full = [one.name_ky.clone(), one.name_ru.clone()];
    let shorten = |name: &String, initials: usize| {
        let mut words = name.split_whitespace();
        let surname = words.next().unwrap_or_default().to_owned();
        let initials = words.filter_map(|word| word.chars().next()).take(initials);
        initials.fold(surname, |short, initial| format!("{short} {initial}."))
    };
    let short = [0, 2, 1].map(|initials| full.each_ref().map(|name| shorten(name, initials)));
    let place = one.position;
    let numbered = move |name| [format!("{place}. {name}"), format!("{place}) {name}"), format!("{place} {name}")];
    let groups = std::iter::once(full).chain(short);
    groups
        .flat_map(move |names| names.clone().into_iter().flat_map(numbered).chain(names))
        .map(|name| same_heading(&name))
}

/// Finds candidates' names in the table's heading. Maps each normalised name to its spelling in the table.
fn find_candidate_headings(
    table: &mut Table<impl Read>,
    known: &Definition,
) -> Result<BTreeMap<String, String>, TableError> {
    let all = known.constituencies().iter().flat_map(|one| &one.candidates);
    let all: BTreeSet<String> = all.flat_map(spellings).collect();
    let mut called = BTreeMap::new();
    let mut rows = 0;
    table.peek_rows(|row| {
        for text in (0..row.width()).map(|index| row.text(index)) {
            let name = same_heading(&text);
            if all.contains(&name) && !text.contains('%') {
                called.entry(name).or_insert_with(|| plain(&text));
            }
        }
        rows += 1;
        rows < HEAD_ROWS
    })?;
    Ok(called)
}

/// The layout of the vote columns. Ballots differ in length, so there is one column for each position on the longest
/// ballot. Next come "against all" and "invalid", and last the columns that have a candidate's name as their heading.
struct VoteColumns<'a> {
    known: &'a Definition,
    first: usize,
    /// The exclusive end index of the columns of counts. The last of those columns holds the invalid ballots.
    end: usize,
    /// The index of the column for the form line that gives the number of invalid ballots.
    invalid: Option<usize>,
    /// Maps each candidate's normalised name to the index of the column with that heading.
    named: BTreeMap<String, usize>,
}

impl VoteColumns<'_> {
    /// Returns a row's unit, and the constituency whose ballots the row counts. That is the station's own, or 0 if it
    /// has none, unless the [`BALLOT`] column names another.
    fn locate(&self, row: &Record, layout: Layout, title: impl Fn() -> String) -> Result<(UnitId, u32), RowFault> {
        let unit = parse_unit(row)?;
        if !self.known.has_unit(unit) {
            return Err(RowFault::Unit { unit: unit.to_string() });
        }
        let home = self.known.shown_constituency(unit.station);
        let allows_hidden = layout.allows_hidden;
        if row.text(BALLOT).is_empty() {
            let has_votes = (self.first..row.cells.len()).any(|column| !row.text(column).is_empty());
            if allows_hidden && home == 0 && has_votes {
                return Err(RowFault::Homeless { station: unit.station });
            }
            return Ok((unit, home));
        }
        let number = number_in(row, Noun::Constituency, BALLOT);
        match number.filter(|number| self.known.constituency(*number).is_some()) {
            Some(number) if allows_hidden || number == home => Ok((unit, number)),
            Some(_) => Err(RowFault::NotOnBallot { column: title() }),
            None => Err(RowFault::Constituency { text: row.text(BALLOT).to_owned() }),
        }
    }

    /// Returns the table column for each candidate in a constituency. Columns are matched by candidate name, falling
    /// back to ballot order.
    fn own(&self, constituency: u32) -> Vec<usize> {
        let by_name = |one: &Candidate| spellings(one).find_map(|name| self.named.get(&name).copied());
        let named: Vec<Option<usize>> = candidates(self.known, constituency).iter().map(by_name).collect();
        // A name that two candidates share identifies neither.
        let is_alone = |column: &usize| named.iter().flatten().filter(|other| *other == column).count() == 1;
        let column = |(named, index): (&Option<usize>, usize)| named.filter(is_alone).unwrap_or(index);
        named.iter().zip(self.first..).map(column).collect()
    }

    /// Returns the columns that hold a row's counts, or an empty list if the row has no votes. The form's line of
    /// invalid ballots describes the whole protocol, so it only stands in for those of the home constituency.
    fn columns(&self, own: &[usize], is_home: bool, has: impl Fn(usize) -> bool) -> Vec<usize> {
        let against_all = self.end - 2;
        let invalid = self.end - 1;
        let own: Vec<usize> = own.iter().copied().chain([against_all]).collect();
        if own.len() == 1 || !own.iter().any(|column| has(*column)) {
            return Vec::new();
        }
        let invalid = if has(invalid) || !is_home { invalid } else { self.invalid.unwrap_or(invalid) };
        own.into_iter().chain([invalid]).collect()
    }

    /// Reports votes in the candidates' columns other than `own`, from which the row's counts are taken.
    fn check_other_columns(
        &self,
        row: &Record,
        constituency: u32,
        own: &[usize],
        title: impl Fn(usize) -> String,
        faults: &mut RowFaults,
    ) {
        let others = (self.first..self.end - 2).chain(self.named.values().copied());
        for column in others.filter(|column| !own.contains(column)) {
            // A dash or a cross means that the candidate is not on this ballot.
            if !row.text(column).contains(|letter: char| letter.is_ascii_digit()) || row.figure(column) == Ok(0) {
                continue;
            }
            let is_named = |one: &Candidate| spellings(one).any(|name| self.named.get(&name) == Some(&column));
            let position = if column < self.end {
                Some(column - self.first)
            } else {
                candidates(self.known, constituency).iter().position(is_named)
            };
            match position.and_then(|position| own.get(position)) {
                Some(used) if row.figure(*used) == row.figure(column) => {}
                Some(used) => faults.add(row.line, RowFault::TwoColumns { column: title(column), other: title(*used) }),
                None => faults.add(row.line, RowFault::NotOnBallot { column: title(column) }),
            }
        }
    }

    /// Suggests a heading for a count column that the table lacks.
    fn suggest_heading(&self, constituency: u32, index: usize, title: &str) -> String {
        let name = candidates(self.known, constituency).get(index).map(|one| format!(" ({})", one.name_ru));
        format!("\"{title}\"{}", name.unwrap_or_default())
    }
}

/// Finds the form line whose value must equal the number of invalid ballots, and returns the index of its column.
fn invalid_line(form: &Form) -> Option<usize> {
    let equal = form.relations.iter().filter(|relation| relation.comparator == 0);
    let mut codes = equal.filter_map(|relation| match (&relation.left[..], &relation.right[..]) {
        ([one], [other]) if one.coefficient == other.coefficient && other.line == "@invalid" => Some(&one.line),
        ([one], [other]) if one.coefficient == other.coefficient && one.line == "@invalid" => Some(&other.line),
        _ => None,
    });
    let code = codes.next()?;
    form.lines.iter().position(|line| line.code == *code).map(|index| LINES + index)
}

/// Returns the role and the headings of each column of a table of protocols. Candidates' names are not included.
fn accepted_headings(known: &Definition, form: &Form) -> Vec<(String, Vec<String>)> {
    let owned = |column: Column<'_>| {
        (column.title.to_owned(), column.names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>())
    };
    let mut all = Vec::from([vocabulary::STATION, vocabulary::UNIT, vocabulary::BALLOT_CONSTITUENCY].map(owned));
    all.extend(form.lines.iter().map(|line| (Role::Line(line.code.clone()).to_string(), list_line_headings(line))));
    for place in 1..=longest_ballot(known) as u32 {
        let names = ["Талапкер ", "Кандидат ", "Candidate ", "К"].map(|word| format!("{word}{place}"));
        all.push((Role::Number(place).to_string(), names.to_vec()));
    }
    all.extend([vocabulary::AGAINST_ALL, vocabulary::INVALID].map(owned));
    all
}

/// Returns the headings that a line of the form may have.
pub(crate) fn list_line_headings(line: &FormLine) -> Vec<String> {
    let FormLine { code, title, .. } = line;
    let called = ["L", "Сап ", "Строка ", "Line "].map(|word| format!("{word}{code}"));
    let titled = Language::ALL.map(|language| line_heading(line, language));
    called.into_iter().chain(titled).chain([code, &title.ky, &title.ru, &title.en].map(Clone::clone)).collect()
}

fn line_heading(line: &FormLine, language: Language) -> String {
    let title = language.select(&line.title.ky, &line.title.ru, &line.title.en);
    format!("{} {}: {title}", language.select("Сап", "Строка", "Line"), line.code)
}

/// Returns the headings of an empty table of protocols. They name the `candidates` of one ballot if these are given,
/// and otherwise number the positions of the election's longest ballot. With several constituencies, such a
/// table also has the columns that hidden counts need.
#[doc(hidden)]
#[must_use]
pub fn protocol_headings(
    known: &Definition,
    form: &Form,
    candidates: Option<&[Candidate]>,
    language: Language,
) -> Vec<String> {
    let select = |ky, ru, en| language.select(ky, ru, en).to_owned();
    let mut headings = vec![select("ШУК", "УИК", "Station"), select("Бирдик", "Пункт", "Unit")];
    let has_hidden_counts = candidates.is_none() && known.constituencies().len() > 1;
    if has_hidden_counts {
        let names = vocabulary::BALLOT_CONSTITUENCY.names;
        headings.push(select(names[0], names[1], names[2]));
    }
    headings.extend(form.lines.iter().map(|line| line_heading(line, language)));
    if let Some(candidates) = candidates {
        let name = |one: &Candidate| {
            format!("{}. {}", one.position, language.select(&one.name_ky, &one.name_ru, &one.name_ru))
        };
        headings.extend(candidates.iter().map(name));
    } else {
        let word = select("Талапкер", "Кандидат", "Candidate");
        headings.extend((1..=longest_ballot(known)).map(|place| format!("{word} {place}")));
    }
    headings.push(select("Баарына каршы", "Против всех", "Against all"));
    if has_hidden_counts || invalid_line(form).is_none() {
        headings.push(select("Жараксыз", "Недействительные", "Invalid"));
    }
    headings
}

fn longest_ballot(known: &Definition) -> usize {
    known.constituencies().iter().map(|one| one.candidates.len()).max().unwrap_or(0)
}
