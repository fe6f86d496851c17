//! A table of protocols as people type them from paper: a row for each unit.
//!
//! | in the row | is |
//! |---|---|
//! | a column that is called by a candidate | votes for the one who has this name on the unit's own ballot |
//! | a figure in a column that the unit's ballot does not have | a fault: votes have slipped into a neighbour's column |
//! | no column for invalid papers | those of the form's line that has to equal them |
//! | no figure at all | a protocol that was not typed yet |
//! | a figure that a copy does not show | left out and told; a commission that enters papers needs them all |

use super::{ImportError, RowFault, RowFaults, number_in};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Form};
use tamga_ledger::record::UnitId;
use tamga_tables::read::{
    Column, Defect, Kind, Marks, NotWhole, Noun, Omitted, Record, Table, TableContents, TableError, is_date, listed,
    plain, same_heading,
};

const STATION: usize = 0;
const UNIT: usize = 1;
/// The columns before it are those above.
const LINES: usize = 2;
/// Rows in which names of candidates are looked for: no table has a longer head.
const HEAD_ROWS: usize = 50;
/// Rows of one table: several for each station of the largest election.
const ROWS_MAX: usize = 4 * crate::election::lists::STATIONS_MAX;

/// A protocol that was typed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedProtocol {
    /// Its row.
    pub row: u64,
    /// Whose it is.
    pub unit: UnitId,
    /// Lines of the form that the row has, by code.
    pub lines: Vec<(String, u64)>,
    /// Counts by ballot position: candidates, against all, invalid. Empty if the row has none. `None` is a count that
    /// cannot be read on a copy.
    pub counts: Vec<Option<u64>>,
}

/// Protocols of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TypedProtocols {
    /// In the order of the rows.
    pub protocols: Vec<TypedProtocol>,
    /// Figures that cannot be read on a copy, each with its row.
    pub illegible: Vec<(u64, RowFault)>,
    /// Rows without any figure.
    pub blank: Vec<u64>,
    /// Rows that are sums.
    pub totals: Vec<u64>,
    /// Columns that are none of the form's and none of the ballot's.
    pub unused: Vec<String>,
}

/// Reads a table of protocols of one form. Columns are named by the codes or titles of the form's lines, and by the places or names of
/// the candidates.
///
/// # Errors
/// [`ImportError`]: the table as a whole, or every row that cannot be taken.
pub fn protocols(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, false).map(|(typed, _)| typed)
}

/// As [`protocols`], for copies in the hands of observers: of one unit several people may have one.
///
/// # Errors
/// As [`protocols`].
pub fn copies(table: Table<impl Read>, known: &Definition, form: &Form) -> Result<TypedProtocols, ImportError> {
    read_protocols(table, known, form, true).map(|(typed, _)| typed)
}

/// As [`copies`] if a unit may have `several` rows, or else as [`protocols`]. Also returns what was left out.
///
/// # Errors
/// As [`protocols`].
pub fn read_protocols(
    mut table: Table<impl Read>,
    known: &Definition,
    form: &Form,
    several: bool,
) -> Result<(TypedProtocols, Omitted), ImportError> {
    table.transpose_station_columns()?;
    let mut names = names(known, form);
    let end = names.len();
    let called = candidates_called(&mut table, known)?;
    names.extend(called.values().map(|name| vec![name.clone()]));
    let names: Vec<Vec<&str>> = names.iter().map(|names| names.iter().map(String::as_str).collect()).collect();
    let columns: Vec<Column<'_>> = (0..).zip(&names).map(|(place, names)| asked(place, names)).collect();
    let TableContents { records, omitted, defects, .. } = table.screen(&columns, LINES, ROWS_MAX)?;
    let heading = &records.heading;
    let at = |column: usize| heading.places.get(column).copied().flatten();
    let named = called.into_keys().zip(end..).filter(|(_, column)| at(*column).is_some()).collect();
    let invalid = invalid_line(form).filter(|column| at(*column).is_some());
    let ballot = Ballot { known, first: LINES + form.lines.len(), end, invalid, named };
    let title = |column: usize| {
        let name = at(column).and_then(|place| heading.names.get(place)).map(String::as_str);
        name.or_else(|| names.get(column)?.first().copied()).unwrap_or_default().to_owned()
    };
    let mut typed = TypedProtocols { totals: records.totals.clone(), ..Default::default() };
    let mut used: BTreeSet<usize> = (0..end).filter_map(at).collect();
    let (mut faults, mut seen) = (RowFaults::default(), BTreeMap::new());
    for row in &records.rows {
        if (LINES..columns.len()).all(|column| row.text(column).is_empty()) {
            typed.blank.push(row.line);
            continue;
        }
        let unit = match unit(row) {
            Ok(unit) => unit,
            Err(fault) => {
                faults.add(row.line, fault);
                continue;
            }
        };
        if !known.has_unit(unit) {
            faults.add(row.line, RowFault::Unit { unit: unit.to_string() });
            continue;
        }
        if let Some(line) = seen.insert(unit, row.line).filter(|_| !several) {
            faults.add(row.line, RowFault::Again { number: unit.station, line });
        }
        let own = ballot.own(unit);
        let counts = ballot.columns(&own, |column| !row.text(column).is_empty());
        used.extend(own.iter().filter_map(|column| at(*column)));
        // Otherwise each row would be said to lack a figure, and the cause would not be told.
        let absent = counts.iter().enumerate().filter(|(_, column)| at(**column).is_none());
        let absent: Vec<String> = absent.map(|(place, column)| ballot.wanted(unit, place, &title(*column))).collect();
        if !absent.is_empty() {
            let (missing, there) = (absent.join(", "), listed(&heading.names));
            return Err(TableError::Columns { line: heading.line, missing, there }.into());
        }
        let mut figure = |column: usize| {
            let read = row.figure(column);
            if let Err(why) = read {
                // What a copy does not show cannot be mended. What a spreadsheet has made a date of can.
                let is_illegible = several && matches!(why, NotWhole::Empty | NotWhole::Other);
                let told = if is_illegible { &mut typed.illegible } else { &mut faults.list };
                told.push((row.line, RowFault::Figure { column: title(column), why }));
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
        for column in ballot.of_others(&own) {
            // A dash or a cross says that there is no such candidate here.
            let has_digits = row.text(column).contains(|letter: char| letter.is_ascii_digit());
            if has_digits && row.figure(column) != Ok(0) {
                faults.add(row.line, RowFault::NotOnBallot { column: title(column) });
            }
        }
        typed.protocols.push(TypedProtocol { row: row.line, unit, lines, counts });
    }
    let unused = heading.names.iter().enumerate().filter(|(place, name)| !name.is_empty() && !used.contains(place));
    let unnamed = omitted.columns.iter().filter(|column| column.name.is_empty()).map(|column| column.label());
    typed.unused = unused.map(|(_, name)| name.clone()).chain(unnamed).collect();
    // A row that only lacks cells at its end is blank, or has already been reported by the figures that are missing.
    let reported: BTreeSet<u64> = faults.list.iter().map(|(line, _)| line).chain(&typed.blank).copied().collect();
    let is_explained = |(line, defect): &(u64, Defect)| {
        matches!(defect, Defect::Width { cells, expected } if cells < expected) && reported.contains(line)
    };
    let defects = defects.into_iter().filter(|defect| !is_explained(defect));
    faults.list.splice(0..0, defects.map(|(line, defect)| (line, RowFault::Row(defect))));
    faults.end((typed, omitted))
}

/// What a commission needs of a row before it can record the protocol: all lines of the form, and the votes.
///
/// # Errors
/// [`ImportError::Rows`]: every row that lacks something.
pub fn complete(typed: &TypedProtocols, known: &Definition, form: &Form) -> Result<(), ImportError> {
    let mut faults = RowFaults::default();
    for one in &typed.protocols {
        for line in form.lines.iter().filter(|line| !one.lines.iter().any(|(code, _)| *code == line.code)) {
            faults.add(one.row, RowFault::Line { code: line.code.clone() });
        }
        match candidates(known, one.unit) {
            [] => faults.add(one.row, RowFault::Homeless { station: one.unit.station }),
            _ if one.counts.is_empty() => faults.add(one.row, RowFault::Votes),
            _ => {}
        }
    }
    faults.end(())
}

fn asked<'a>(place: usize, names: &'a [&'a str]) -> Column<'a> {
    if place == STATION { Column::due("station", names) } else { Column::optional("figure", names) }
}

/// `12`, `УИК № 12`, `12-участок`, `УИК 12/2`, or a column of its own for the unit. A spreadsheet makes a date of `12/2`:
/// that is no station.
fn unit(row: &Record) -> Result<UnitId, RowFault> {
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

/// The candidates on a unit's own ballot; none where the station has no constituency.
fn candidates(known: &Definition, unit: UnitId) -> &[Candidate] {
    let home = known.station(unit.station).and_then(|station| known.constituency(station.constituency));
    home.map_or(&[][..], |home| &home.candidates)
}

/// What a candidate's column may be called, as names are compared. Papers put the place on the ballot in front: it tells two
/// candidates of one name apart.
fn spellings(one: &Candidate) -> impl Iterator<Item = String> {
    let place = one.position;
    let numbered = move |name| [format!("{place}. {name}"), format!("{place}) {name}"), format!("{place} {name}")];
    let names = [&one.name_ky, &one.name_ru];
    names.into_iter().flat_map(numbered).chain(names.into_iter().cloned()).map(|name| same_heading(&name))
}

/// Names of candidates that stand at the head of the table: as they are compared, and as they are written there.
fn candidates_called(table: &mut Table<impl Read>, known: &Definition) -> Result<BTreeMap<String, String>, TableError> {
    let all = known.constituencies().iter().flat_map(|one| &one.candidates);
    let all: BTreeSet<String> = all.flat_map(spellings).collect();
    let (mut called, mut rows) = (BTreeMap::new(), 0);
    table.look(|row| {
        for text in (0..row.width()).map(|place| row.text(place)) {
            let name = same_heading(&text);
            if all.contains(&name) {
                called.entry(name).or_insert_with(|| plain(&text));
            }
        }
        rows += 1;
        rows < HEAD_ROWS
    })?;
    Ok(called)
}

/// The columns of votes. Ballots differ in length: there is a column for each place of the longest one, then "against all" and
/// "invalid", which each ballot has; then those that are called by candidates.
struct Ballot<'a> {
    known: &'a Definition,
    first: usize,
    /// Behind "invalid".
    end: usize,
    /// Column of the line that has to equal the invalid papers.
    invalid: Option<usize>,
    /// Columns by the candidates' names, as they are compared.
    named: BTreeMap<String, usize>,
}

impl Ballot<'_> {
    /// Columns of the candidates on the unit's own ballot: by the name, or else by the place.
    fn own(&self, unit: UnitId) -> Vec<usize> {
        let by_name = |one: &Candidate| spellings(one).find_map(|name| self.named.get(&name).copied());
        let named: Vec<Option<usize>> = candidates(self.known, unit).iter().map(by_name).collect();
        // A name that two of them have says neither.
        let is_alone = |column: &usize| named.iter().flatten().filter(|other| *other == column).count() == 1;
        let column = |(named, place): (&Option<usize>, usize)| named.filter(is_alone).unwrap_or(place);
        named.iter().zip(self.first..).map(column).collect()
    }

    /// Columns of the unit's own counts; none if the row has none of them.
    fn columns(&self, own: &[usize], has: impl Fn(usize) -> bool) -> Vec<usize> {
        let (against_all, invalid) = (self.end - 2, self.end - 1);
        let own: Vec<usize> = own.iter().copied().chain([against_all]).collect();
        if own.len() == 1 || !own.iter().any(|column| has(*column)) {
            return Vec::new();
        }
        let invalid = if has(invalid) { invalid } else { self.invalid.unwrap_or(invalid) };
        own.into_iter().chain([invalid]).collect()
    }

    /// Columns of candidates whom only other constituencies have.
    fn of_others(&self, own: &[usize]) -> impl Iterator<Item = usize> {
        let all = (self.first + own.len()..self.end - 2).chain(self.named.values().copied());
        all.filter(move |column| !own.contains(column))
    }

    /// How to call the column of one of the unit's counts that the table does not have.
    fn wanted(&self, unit: UnitId, place: usize, title: &str) -> String {
        let name = candidates(self.known, unit).get(place).map(|one| format!(" ({})", one.name_ru));
        format!("\"{title}\"{}", name.unwrap_or_default())
    }
}

/// The column of the line that the form wants to be equal to the invalid papers.
fn invalid_line(form: &Form) -> Option<usize> {
    let equal = form.relations.iter().filter(|relation| relation.comparator == 0);
    let mut codes = equal.filter_map(|relation| match (&relation.left[..], &relation.right[..]) {
        ([one], [other]) if one.coefficient == other.coefficient && other.line == "@invalid" => Some(&one.line),
        ([one], [other]) if one.coefficient == other.coefficient && one.line == "@invalid" => Some(&other.line),
        _ => None,
    });
    let code = codes.next()?;
    form.lines.iter().position(|line| line.code == *code).map(|place| LINES + place)
}

/// What each column may be called, but for those with the candidates' names.
fn names(known: &Definition, form: &Form) -> Vec<Vec<String>> {
    let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
    let station = [
        "УИК",
        "№ УИК",
        "УИК №",
        "Номер УИК",
        "Участок",
        "№ участка",
        "Номер участка",
        "ШУК",
        "№ ШУК",
        "ШУК №",
        "Station",
        "Precinct",
    ];
    let mut all = vec![owned(&station), owned(&["Бирдик", "Единица", "Unit"])];
    all.extend(form.lines.iter().map(|line| {
        let (code, title) = (&line.code, &line.title);
        let called = ["L", "Сап ", "Строка ", "Line "].map(|word| format!("{word}{code}"));
        called.into_iter().chain([code, &title.ky, &title.ru, &title.en].map(Clone::clone)).collect()
    }));
    let most = known.constituencies().iter().map(|one| one.candidates.len()).max().unwrap_or(0);
    for place in 1..=most {
        all.push(["Талапкер ", "Кандидат ", "Candidate ", "К"].iter().map(|word| format!("{word}{place}")).collect());
    }
    all.push(owned(&["Баарына каршы", "Против всех", "Against all"]));
    all.push(owned(&[
        "Жараксыз",
        "Жараксыз бюллетендер",
        "Недействительные",
        "Недействительных",
        "Недействительные бюллетени",
        "Invalid",
        "Invalid papers",
    ]));
    all
}
