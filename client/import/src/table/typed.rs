//! Reads a table of protocols that were typed in from paper. Any error in a row rejects the whole table.
//!
//! | input | meaning |
//! |---|---|
//! | a column headed by a candidate's name | votes for the candidate of that name on the unit's own ballot |
//! | a figure in a column that is not on the unit's ballot | an error: votes have slipped into a neighbouring column |
//! | no column for invalid ballots | the figure comes from the form line that must equal it |
//! | a copy in the layout that a ledger of protocols published | the same; it may lack the invalid ballots |
//! | a row that names another constituency's ballot | hidden counts, which join the unit's protocol in the rows above |
//! | a row without any figure | a protocol that has not been typed in yet |
//! | a figure that is illegible on a copy | skipped and reported; a commission must enter every figure |

use super::ballots::{find_candidate_columns, list_candidates, spell};
use super::rows::UnreadableRows;
use super::stations::find_in_place;
use super::template::{find_equated_invalid_line, has_against_all, list_accepted_headings};
use super::typed_columns::list_station_headings;
use super::{Grid, GridRow, PLACE_KEYS, Problem, Role, TableInput, index_constituencies};
use crate::election::{HiddenCounts, ImportError, JoinedRows, RowFault, RowFaults, TypedProtocols};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use tamga_author::election::STATIONS_MAX;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Form};
use tamga_ledger::record::UnitId;
use tamga_message::ToMessage as _;
use tamga_tables::read::{
    Column, Defect, Heading, Kind, Marks, NotWhole, Noun, Omissions, Table, TableError, UnreadColumn, is_date, listed,
    vocabulary,
};
use tamga_words::spelling::same_heading;

/// The most rows in a table. It allows four for each station of the largest supported election.
const ROWS_MAX: usize = 4 * STATIONS_MAX;

/// The kind of table, which decides how many rows a unit may have.
#[derive(Clone, Copy)]
pub(crate) struct TypedLayout {
    /// Whether the rows are observers' copies, of which a unit may have several.
    pub(crate) several: bool,
    /// Whether a protocol may have a row for each constituency whose ballots the unit counted.
    pub(crate) allows_hidden: bool,
    /// Whether an unread column that may hold notes on the rows stops the import.
    pub(crate) confirms_notes: bool,
}

pub(crate) fn read_typed_protocols(
    mut table: Table<impl Read>,
    input: &TableInput,
    known: &Definition,
    form: &Form,
    layout: TypedLayout,
) -> Result<((TypedProtocols, HiddenCounts), Omissions), ImportError> {
    table.transpose_station_columns()?;
    let mut accepted = list_accepted_headings(known, form);
    for role in input.columns.iter().map(|choice| &choice.role) {
        let names_piles = matches!(role, Role::Field(name) if name == "name" || name == "count");
        let is_published = known.is_protocols_only()
            && !matches!(role, Role::Ignored | Role::Field(_))
            && accepted.iter().all(|(other, _)| other != role);
        if names_piles || is_published || matches!(role, Role::Candidate(_) | Role::Only(_)) {
            accepted.push((role.clone(), Vec::new()));
        }
    }
    if known.is_protocols_only() && !table.has_column(vocabulary::STATION)? {
        accepted[0].1.extend(list_station_headings(&mut table)?);
    }
    let heading = find_heading(&mut table, &accepted)?;
    let mut grid = Grid::new(heading.names.clone(), input)?;
    grid.offered = accepted.iter().map(|(role, _)| role.clone()).collect();
    for (role, column) in grid.offered.clone().iter().zip(&heading.places) {
        grid.assign(column.as_slice(), role);
    }
    grid.key = heading.places[0].unwrap_or_default();
    grid.identify_candidates(known);
    reject_repeated_names(&grid, heading.line)?;
    grid.read_rows(&mut table, &heading, input, ROWS_MAX, UnreadableRows::Fatal)?;
    grid.arrange_rows(input)?;
    if grid.first_pile.is_some() {
        grid.identify_candidates(known);
        for column in grid.unknown_columns().into_iter().filter(|column| *column >= heading.names.len()) {
            grid.roles[column] = grid.guess_role(column, false).filter(|role| *role != Role::Votes);
        }
    }
    let stations = StationIndex::new(known);
    if known.is_protocols_only() {
        grid.recognise_published_columns(known, form)?;
        let is_station = |row: &&GridRow| grid.find_station(row, &stations).is_ok();
        let lines: BTreeSet<u64> = grid.rows.iter().filter(is_station).map(|row| row.line).collect();
        grid.remove_totals(|line| !lines.contains(&line));
    }
    grid.skipped.retain(|line| input.skipped_rows.contains(line));
    grid.update_unread_columns(!layout.several);
    grid.log_outline();

    let names = list_candidates(known).flat_map(spell).collect();
    let titles: Vec<_> = known.constituencies().iter().map(|one| &one.title).collect();
    let reader = TypedReader {
        grid: &grid,
        heading: &heading,
        accepted: &accepted,
        known,
        stations,
        find_constituency: &index_constituencies(&titles),
        names,
        form,
        layout,
    };
    let mut faults = RowFaults::default();
    let protocols = reader.read_protocols(&mut faults)?;
    let is_important = |column: &UnreadColumn| match layout.several {
        _ if !layout.confirms_notes => false,
        true => column.mentions_removal,
        false => column.is_sparse || column.says_no || column.looks_important(vocabulary::NOTE_WORDS),
    };
    input.to_corrections().require_confirmation(&heading.names, &grid.omitted, &is_important)?;
    add_defects(&grid, input, &protocols.0.blank, &mut faults);
    faults.into_result((protocols, grid.omitted))
}

/// Finds the heading, which must name the first of the `accepted` columns.
fn find_heading(table: &mut Table<impl Read>, accepted: &[(Role, Vec<String>)]) -> Result<Heading, TableError> {
    let borrowed: Vec<(String, Vec<&str>)> =
        accepted.iter().map(|(role, names)| (role.to_string(), names.iter().map(String::as_str).collect())).collect();
    let mut columns: Vec<Column<'_>> = borrowed.iter().map(|(role, names)| Column::optional(role, names)).collect();
    columns[0].due = true;
    table.heading(&columns)
}

fn reject_repeated_names(grid: &Grid, line: u64) -> Result<(), TableError> {
    let mut seen = BTreeMap::new();
    for column in grid.select(|role| matches!(role, Role::Candidate(_))) {
        let name = &grid.headings[column];
        if let Some(first) = seen.insert((name, grid.roles[column].clone().map(String::from)), column) {
            return Err(TableError::Twice { line, first: first + 1, second: column + 1, name: format!("\"{name}\"") });
        }
    }
    Ok(())
}

/// Replaces the errors in each damaged row with its defect, because its cells may be in the wrong columns. A row that
/// is only too short keeps the names of its missing figures, and may be `blank`.
fn add_defects(grid: &Grid, input: &TableInput, blank: &[u64], faults: &mut RowFaults) {
    let explained: BTreeSet<u64> = faults.list.iter().map(|(line, _)| *line).chain(blank.iter().copied()).collect();
    let wrong_totals = grid.list_wrong_totals().into_iter().filter(|line| !input.skipped_rows.contains(line));
    let mut defects: BTreeMap<u64, RowFault> =
        wrong_totals.map(|line| (line, RowFault::Row(Defect::WrongTotal))).collect();
    for one in &grid.problems {
        let fault = match &one.problem {
            Problem::Defect(Defect::Width { cells, expected }) if cells < expected && explained.contains(&one.row) => {
                continue;
            }
            Problem::Defect(defect) => RowFault::Row(*defect),
            other => RowFault::Other(other.to_message()),
        };
        defects.insert(one.row, fault);
    }
    faults.list.retain(|(line, _)| !defects.contains_key(line));
    faults.list.extend(defects);
}

impl Grid {
    /// Returns the station that a row names by its code, and by its district if the table has one.
    fn find_station(&self, row: &GridRow, stations: &StationIndex<'_>) -> Result<u32, RowFault> {
        find_in_place(stations, &row.text(self.key), &PLACE_KEYS.map(|key| self.join_texts(row, key)))
    }

    fn join_texts(&self, row: &GridRow, roles: &[Role]) -> String {
        let texts = roles.iter().flat_map(|role| self.columns(role)).map(|column| row.text(column));
        texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("-")
    }

    /// Drops the columns that have got a role since the rows were read. If `heeds_marks`, a column that marks a row as
    /// unfinished counts as withdrawing it.
    fn update_unread_columns(&mut self, heeds_marks: bool) {
        let mut unread = std::mem::take(&mut self.omitted.columns);
        unread.retain(|column| {
            !self.has_role(column.number - 1, |role| role.is_figure() || matches!(role, Role::Field(_) | Role::Only(_)))
        });
        for column in unread.iter_mut().filter(|_| heeds_marks) {
            let label = self.label(column.number - 1);
            let is_marking =
                |problem: &Problem| matches!(problem, Problem::Unfinished { heading, .. } if *heading == label);
            column.mentions_removal |= self.doubts.iter().any(|doubt| is_marking(&doubt.problem));
        }
        self.omitted.columns = unread;
    }
}

struct TypedReader<'a> {
    grid: &'a Grid,
    heading: &'a Heading,
    accepted: &'a [(Role, Vec<String>)],
    known: &'a Definition,
    stations: StationIndex<'a>,
    /// Returns the index of the constituency that a text names.
    find_constituency: &'a dyn Fn(&str) -> Option<usize>,
    /// The spellings of all candidates' names.
    names: BTreeSet<String>,
    form: &'a Form,
    layout: TypedLayout,
}

impl TypedReader<'_> {
    /// Returns a role's column. The heading knows better than the grid if one column is a line and a pile at once.
    fn find(&self, role: &Role) -> Option<usize> {
        let index = self.accepted.iter().position(|(other, _)| other == role);
        index.and_then(|index| self.heading.places[index]).or_else(|| self.grid.columns(role).first().copied())
    }

    fn list_candidates(&self, constituency: u32) -> &[Candidate] {
        self.known.constituency(constituency).map_or(&[], |found| &found.candidates)
    }

    fn read_protocols(&self, faults: &mut RowFaults) -> Result<(TypedProtocols, HiddenCounts), TableError> {
        let Self { grid, known, layout, .. } = *self;
        let skipped: BTreeSet<u64> = grid.skipped.iter().copied().collect();
        let damaged: BTreeSet<u64> = grid.problems.iter().map(|one| one.row).collect();
        let mut rows: Vec<&GridRow> = grid.rows.iter().chain(&grid.set_aside).collect();
        rows.retain(|row| !skipped.contains(&row.line));
        rows.sort_by_key(|row| row.line);
        if rows.is_empty() {
            return Err(TableError::NoRows);
        }
        let columns = self.find_columns();
        let mut typed = TypedProtocols { totals: grid.omitted.totals.clone(), ..TypedProtocols::default() };
        let mut joined = JoinedRows::default();
        let mut seen = BTreeMap::new();
        let mut ballots = BTreeMap::new();
        let mut mistyped = BTreeSet::new();
        for row in rows {
            if !columns.figures.iter().any(|column| row.is_filled(*column)) {
                typed.blank.push(row.line);
                continue;
            }
            let located = self.locate(row, &columns).map_err(|fault| faults.add(row.line, fault));
            let Ok((unit, constituency)) = located else { continue };
            let names_ballot = columns.ballot.is_some_and(|column| row.is_filled(column));
            let continues = layout.allows_hidden && names_ballot && joined.ends_with(unit);
            if let Some(line) = seen.insert(unit, row.line).filter(|_| !layout.several && !continues) {
                faults.add(row.line, RowFault::Again { number: known.station_code(unit.station), line });
            }
            let home = known.shown_constituency(unit.station);
            let candidates = ballots.entry(constituency).or_insert_with(|| self.find_candidates(constituency));
            let counts = self.choose_counts(row, &columns, candidates, (constituency, home))?;
            let mut read = |column: usize| {
                let read = self.read_figure(row, column);
                if let Err(why) = read {
                    // An illegible figure on a copy cannot be fixed, but one that a spreadsheet turned into a date can.
                    let is_illegible = layout.several && matches!(why, NotWhole::Empty | NotWhole::Other);
                    let errors = if is_illegible { &mut typed.illegible } else { &mut faults.list };
                    errors.push((row.line, RowFault::Figure { column: grid.headings[column].clone(), why }));
                    // One gap in the counts of another constituency leaves out all of them.
                    if constituency != home || row.text(column).contains(|letter: char| letter.is_ascii_digit()) {
                        mistyped.insert(column);
                    }
                }
                read.ok()
            };
            let filled = columns.lines.iter().filter(|(_, column)| row.is_filled(*column));
            let mut lines: Vec<_> = filled.filter_map(|(code, column)| Some((code.clone(), read(*column)?))).collect();
            let mut figures: Vec<Option<u64>> = counts.iter().map(|column| read((*column)?)).collect();
            if let [.., against_all, invalid] = &mut figures[..] {
                *against_all = if has_against_all(known) { *against_all } else { Some(0) };
                for column in &columns.blank {
                    *invalid = invalid.zip(read(*column)).map(|(sum, more)| sum.saturating_add(more));
                }
                lines.extend(columns.implied_line.clone().zip(*invalid));
            }
            self.check_other_columns(row, &columns, candidates, &counts, faults);
            if !continues || (layout.several && !joined.has_room_for(constituency, &lines)) {
                joined.start(row.line, unit, lines);
            } else if !damaged.contains(&row.line) {
                // If the row's cells have shifted, its defect names the cause.
                joined.check_lines(row.line, &lines, faults);
            }
            joined.add_votes(row.line, (constituency, home), figures, faults);
        }
        typed.protocols = joined.protocols;
        let unused = self.find_unused(&columns, &ballots.into_values().flatten().flatten().collect());
        let named = unused.iter().map(|column| grid.headings[*column].clone()).filter(|name| !name.is_empty());
        let unnamed = grid.omitted.columns.iter().filter(|column| column.name.is_empty()).map(UnreadColumn::label);
        typed.unused = named.chain(unnamed).collect();
        mistyped.extend(unused.into_iter().filter(|column| grid.may_hold_results(*column)));
        typed.dropped = mistyped.into_iter().map(|column| grid.label(column)).collect();
        Ok((typed, joined.hidden))
    }

    fn find_columns(&self) -> TypedColumns {
        let find_line = |code: &String| self.find(&Role::Line(code.clone()));
        let is_published = self.known.is_protocols_only();
        let invalid = self.find(&Role::Invalid);
        let invalid_code = find_equated_invalid_line(self.form);
        let mut blank = self.grid.columns(&Role::Invalid);
        blank.retain(|column| is_published && Some(*column) != invalid);
        TypedColumns {
            unit: self.find(&Role::from_field(vocabulary::UNIT.title)),
            ballot: self.find(&Role::from_field(vocabulary::BALLOT_CONSTITUENCY.title)),
            lines: self
                .form
                .lines
                .iter()
                .filter_map(|line| Some((line.code.clone(), find_line(&line.code)?)))
                .collect(),
            votes: self.grid.select(Role::is_votes),
            against_all: self.find(&Role::AgainstAll),
            invalid,
            blank,
            invalid_line: invalid_code.and_then(find_line),
            implied_line: invalid_code.filter(|code| is_published && find_line(code).is_none()).cloned(),
            figures: self.grid.select(Role::is_figure),
        }
    }

    /// Returns each candidate's columns, from the full name to the mere number on the ballot.
    fn find_candidates(&self, constituency: u32) -> Vec<Vec<usize>> {
        let ballot = self.list_candidates(constituency);
        let number = |one: &Candidate| self.known.ballot_number(constituency, one.position);
        let mut all = find_candidate_columns(self.grid, ballot, &self.names, &number);
        let rank = |column: &usize| {
            let is_numbered = self.grid.has_role(*column, |role| matches!(role, Role::Number(_)));
            (is_numbered, !self.names.contains(&same_heading(&self.grid.headings[*column])))
        };
        all.iter_mut().for_each(|columns| columns.sort_by_key(rank));
        all
    }

    fn read_figure(&self, row: &GridRow, column: usize) -> Result<u64, NotWhole> {
        row.read_figure(column, self.grid.marks[column])
    }

    /// Reads a positive number, which may come with a label for `noun`.
    fn read_number(&self, row: &GridRow, column: usize, noun: Noun) -> Option<u32> {
        let number = row.kind(column).marks(self.grid.marks[column]).read_as(noun, &row.text(column));
        u32::try_from(number.ok()?).ok().filter(|number| *number > 0)
    }

    /// Parses a row's unit from `12`, `УИК № 12`, `12-участок` or `УИК 12/2`, or from a separate unit column. Dates are
    /// rejected, because spreadsheets convert values such as `12/2` to dates.
    ///
    /// Where stations have codes, the cell is a code.
    fn parse_unit(&self, row: &GridRow, unit_column: Option<usize>) -> Result<UnitId, RowFault> {
        let text = row.text(self.grid.key);
        let nowhere = || RowFault::Station { text: text.clone() };
        let station = if self.stations.has_codes() {
            self.grid.find_station(row, &self.stations)?
        } else if is_date(&text) || row.kind(self.grid.key) == Kind::Date {
            return Err(nowhere());
        } else if let Some((station, unit)) = text.split_once('/') {
            let number = |noun, text: &str| u32::try_from(Marks::default().read_as(noun, text).ok()?).ok();
            let both = number(Noun::Station, station).zip(number(Noun::Quantity, unit));
            return both.map(|(station, unit)| UnitId { station, unit }).ok_or_else(nowhere);
        } else {
            self.read_number(row, self.grid.key, Noun::Station).ok_or_else(nowhere)?
        };
        let Some(column) = unit_column.filter(|column| row.is_filled(*column)) else {
            return Ok(UnitId { station, unit: 1 });
        };
        let unit = self.read_number(row, column, Noun::Quantity).map(|unit| UnitId { station, unit });
        unit.ok_or_else(|| RowFault::Unit {
            unit: format!("{}/{}", self.known.station_code(station), row.text(column)),
        })
    }

    /// Returns a row's unit, and the constituency whose ballots the row counts. That is the station's own, or 0 if it
    /// has none, unless the row names another.
    fn locate(&self, row: &GridRow, columns: &TypedColumns) -> Result<(UnitId, u32), RowFault> {
        let unit = self.parse_unit(row, columns.unit)?;
        if !self.known.has_unit(unit) {
            return Err(RowFault::Unit { unit: format!("{}/{}", self.known.station_code(unit.station), unit.unit) });
        }
        let home = self.known.shown_constituency(unit.station);
        let name = self.grid.join_texts(row, &[Role::Constituency]);
        let stated = (self.find_constituency)(&name).and_then(|index| self.known.constituencies().get(index));
        if stated.is_some_and(|stated| stated.number != home) {
            return Err(RowFault::Other(Problem::OtherConstituency { name }.to_message()));
        }
        let allows_hidden = self.layout.allows_hidden;
        let Some(column) = columns.ballot.filter(|column| row.is_filled(*column)) else {
            let mut piles = columns.votes.iter().chain(&columns.against_all).chain(&columns.invalid);
            if allows_hidden && home == 0 && piles.any(|column| row.is_filled(*column)) {
                return Err(RowFault::Homeless { station: self.known.station_code(unit.station) });
            }
            return Ok((unit, home));
        };
        let number = self.read_number(row, column, Noun::Constituency);
        match number.filter(|number| self.known.constituency(*number).is_some()) {
            Some(number) if allows_hidden || number == home => Ok((unit, number)),
            Some(_) => Err(RowFault::NotOnBallot { column: self.grid.headings[column].clone() }),
            None => Err(RowFault::Constituency { text: row.text(column) }),
        }
    }

    /// Returns the column of each of a row's counts, or nothing if it has no votes. The form's line of invalid ballots
    /// describes the whole protocol, so it only stands in for those of the home constituency.
    fn choose_counts(
        &self,
        row: &GridRow,
        columns: &TypedColumns,
        candidates: &[Vec<usize>],
        (constituency, home): (u32, u32),
    ) -> Result<Vec<Option<usize>>, TableError> {
        let is_filled = |column: &usize| row.is_filled(*column);
        let choose =
            |all: &Vec<usize>| all.iter().copied().min_by_key(|column| self.read_figure(row, *column).is_err());
        let mut counts: Vec<Option<usize>> = candidates.iter().map(choose).chain([columns.against_all]).collect();
        if candidates.is_empty() {
            return Ok(Vec::new());
        }
        if !counts.iter().flatten().any(is_filled) {
            let is_line = |column: &usize| columns.lines.iter().any(|(_, line)| line == column);
            let alone = columns.invalid.filter(|column| self.layout.several && is_filled(column) && !is_line(column));
            return Ok(alone.map_or_else(Vec::new, |column| [vec![None; counts.len()], vec![Some(column)]].concat()));
        }
        let line = columns.invalid_line.filter(|_| constituency == home);
        counts.push(columns.invalid.filter(is_filled).or(line).or(columns.invalid));
        let is_required = |role: &Role| match role {
            Role::AgainstAll => has_against_all(self.known),
            Role::Invalid => !(self.layout.several && self.known.is_protocols_only()),
            _ => true,
        };
        let name = |one: &Candidate| {
            (Role::Number(self.known.ballot_number(constituency, one.position)), format!(" ({})", one.name_ru))
        };
        let piles = self.list_candidates(constituency).iter().map(name);
        let piles = piles.chain([Role::AgainstAll, Role::Invalid].map(|role| (role, String::new())));
        let suggest = |((role, name), _): ((Role, String), &Option<usize>)| {
            let headings = self.accepted.iter().find(|(other, _)| *other == role).map(|(_, headings)| headings);
            format!("\"{}\"{name}", headings.and_then(|all| all.first()).map_or("", String::as_str))
        };
        let missing = piles.zip(&counts).filter(|((role, _), column)| column.is_none() && is_required(role));
        let missing: Vec<String> = missing.map(suggest).collect();
        // Report a missing column once. Otherwise every row would report a missing figure and hide the cause.
        if !missing.is_empty() {
            let there = listed(&self.heading.names);
            return Err(TableError::Columns { line: self.heading.line, missing: missing.join(", "), there });
        }
        if !has_against_all(self.known) {
            counts[candidates.len()] = None;
        }
        Ok(counts)
    }

    /// Reports votes in the candidates' columns other than those of the row's `counts`.
    fn check_other_columns(
        &self,
        row: &GridRow,
        columns: &TypedColumns,
        candidates: &[Vec<usize>],
        counts: &[Option<usize>],
        faults: &mut RowFaults,
    ) {
        let grid = self.grid;
        let unoffered = columns.against_all.iter().filter(|_| !has_against_all(self.known));
        for &column in columns.votes.iter().chain(unoffered).filter(|column| !counts.contains(&Some(**column))) {
            // A dash or a cross means that the candidate is not on this ballot.
            if !row.text(column).contains(|letter: char| letter.is_ascii_digit())
                || self.read_figure(row, column) == Ok(0)
            {
                continue;
            }
            let heading = grid.headings[column].clone();
            match candidates.iter().position(|all| all.contains(&column)).and_then(|index| *counts.get(index)?) {
                Some(used) if self.read_figure(row, used) == self.read_figure(row, column) => {}
                Some(used) => {
                    faults.add(row.line, RowFault::TwoColumns { column: heading, other: grid.headings[used].clone() });
                }
                None => faults.add(row.line, RowFault::NotOnBallot { column: heading }),
            }
        }
    }

    /// Lists the columns that were not read. `on_ballots` has the candidates' columns that some row's ballot has.
    fn find_unused(&self, columns: &TypedColumns, on_ballots: &BTreeSet<usize>) -> Vec<usize> {
        let lines = columns.lines.iter().map(|(_, column)| column);
        let read: BTreeSet<&usize> =
            lines.chain(&columns.against_all).chain(&columns.invalid).chain(&columns.blank).collect();
        let is_used = |column: &usize| match &self.grid.roles[*column] {
            Some(Role::Candidate(_) | Role::Votes) => on_ballots.contains(column),
            Some(Role::Number(_) | Role::Region | Role::District | Role::Constituency) => true,
            Some(role) if role.is_figure() => read.contains(column),
            Some(role) => self.accepted.iter().any(|(other, _)| other == role),
            None => false,
        };
        (0..self.grid.headings.len()).filter(|column| !is_used(column)).collect()
    }
}

/// The columns that all ballots share.
struct TypedColumns {
    unit: Option<usize>,
    /// The column that says which constituency's ballots a row counts.
    ballot: Option<usize>,
    /// The code and the column of each line that the table has.
    lines: Vec<(String, usize)>,
    /// The columns of any candidate.
    votes: Vec<usize>,
    against_all: Option<usize>,
    invalid: Option<usize>,
    /// Further columns of invalid ballots, such as blank ones.
    blank: Vec<usize>,
    invalid_line: Option<usize>,
    /// The code of the line of invalid ballots, if it has no column of its own and is taken from their count.
    implied_line: Option<String>,
    /// The columns of all lines and piles.
    figures: Vec<usize>,
}
