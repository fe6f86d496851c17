//! Reads a commission's table of official figures, for comparison with the copies in a parallel count.
//!
//! The table is evidence, and its reader cannot correct it. So a row that contradicts itself slightly is imported as it
//! stands, and reported. A row that would wait in the commission's own import waits here too, until the user accepts
//! it: a damaged download would differ from the copies, and accuse the commission wrongly.

use super::stations::find_in_place;
use super::template::list_line_headings;
use super::{
    Accident, AccidentSearch, BallotColumns, Doubt, Grid, GridRow, Problem, Question, ReadingError, Role, RowProblem,
    RowSums, TableInput, TableReading, is_named_by,
};
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::election::form_lines::{find_invalid_line, find_valid_line, is_titled};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::forms::{Comparator, Operand, holds, in_words, sides};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Form, FormLine, Term};
use tamga_ledger::parallel::SOURCE_BYTES_MAX;
use tamga_ledger::state::State;
use tamga_tables::read::{Marks, Noun, TableError, places_of, vocabulary};

/// The official counts in a table, and what is wrong with it.
#[derive(Debug)]
pub struct OfficialTable {
    /// The SHA-256 of the file.
    pub digest: Digest,
    /// Each station's counts, in ballot order.
    pub counts: BTreeMap<u32, Vec<u64>>,
    /// The stations whose rows have only zeros, dashes or empty cells.
    pub without_votes: BTreeSet<u32>,
    /// The number of such rows, including those of unknown stations.
    pub rows_without_votes: usize,
    /// Every station that has a row, readable or not.
    pub listed: BTreeSet<u32>,
    /// Whether some row was too damaged to tell which station it is for.
    pub has_nameless_rows: bool,
    /// The stations that the count does not have, as the table writes them. A coalition may cover only some regions.
    pub unknown_stations: Vec<String>,
    /// The rows that were left out.
    pub unreadable: Vec<RowProblem>,
    /// The rows that were imported although they contradict themselves.
    pub contradictions: Vec<RowProblem>,
    pub reading: TableReading,
    /// The line of each station in `counts`.
    lines: BTreeMap<u32, u64>,
}

impl OfficialTable {
    /// The text that separates the source of a version from the digest of its table.
    pub const DIGEST_LABEL: &str = " sha256:";

    /// Reads a table with one row for each station. It fails only if the columns are in doubt.
    pub fn read(input: &TableInput, definition: &Definition, form: &Form) -> Result<Self, ReadingError> {
        let mut grid = Grid::read(input)?;
        grid.reject_rows_below_other_headings();
        recognise_columns(&mut grid, input, definition, form)?;
        grid.hold_reordered_rows(definition);
        let names: BTreeMap<u64, String> =
            grid.rows.iter().map(|row| row.line).zip(grid.list_texts(&[Role::Station])).collect();
        let stations = StationIndex::new(definition);
        let districts = grid.rows.iter().map(|row| row.line).zip(grid.list_texts(&[Role::District]));
        let locate = |(line, district): (u64, String)| {
            let name = &names[&line];
            let found = if stations.has_codes() {
                find_in_place(&stations, name, &[district]).ok()
            } else {
                parse_number(name)
            };
            Some((line, found.filter(|number| definition.shown_constituency(*number) != 0)?))
        };
        let located: BTreeMap<u64, u32> = districts.filter_map(locate).collect();
        let find = |line: u64| located.get(&line).copied();
        grid.remove_totals(|line| find(line).is_none());
        let find_sum = |role: &Role| match role {
            Role::TookPart => find_voter_columns(&grid, form),
            other => grid.columns(other),
        };
        let sums = RowSums::with_columns(&grid, find_sum);
        let ballots = BallotColumns::new(&grid, definition, input.mapping.empty_is_zero);
        let search = AccidentSearch {
            grid: &grid,
            definition,
            ballots: &ballots,
            sums: &sums,
            stations: located.clone(),
            published: Vec::new(),
            electorates: BTreeMap::new(),
            is_rehearsal: false,
        };
        let accidents: Vec<Doubt> = search.doubt_file().into_iter().chain(search.doubt_rows()).collect();
        grid.doubts.extend(accidents);
        grid.review_doubts(&sums, input);
        let doubts = grid.index_doubts();
        let piles = grid.select(Role::is_ballots);
        let mut table = Self {
            digest: Digest(Sha256::digest(&input.bytes).into()),
            counts: BTreeMap::new(),
            without_votes: BTreeSet::new(),
            rows_without_votes: 0,
            listed: BTreeSet::new(),
            has_nameless_rows: !grid.problems.is_empty() || !input.skipped_rows.is_empty(),
            unknown_stations: Vec::new(),
            unreadable: grid.problems.clone(),
            contradictions: Vec::new(),
            reading: grid.to_reading(),
            lines: BTreeMap::new(),
        };
        let mut rows: BTreeMap<u32, Vec<&GridRow>> = BTreeMap::new();
        for row in &grid.rows {
            let name = &names[&row.line];
            let has_votes = !grid.read_sum(row, &piles, true).is_ok_and(|sum| sum == 0);
            table.rows_without_votes += usize::from(!has_votes);
            match find(row.line) {
                Some(station) => rows.entry(station).or_default().extend(has_votes.then_some(row)),
                None if !has_votes => {}
                // A code that several districts have is no unknown station.
                None if parse_number(name).is_some() && stations.find_all(name).len() < 2 => {
                    table.unknown_stations.push(name.clone())
                }
                None => {
                    table.has_nameless_rows = true;
                    table.unreadable.push(Problem::UnknownStation { name: name.clone() }.in_row(row.line));
                }
            }
        }
        for (station, rows) in rows {
            let constituency = definition.shown_constituency(station);
            table.listed.insert(station);
            let Some(first) = rows.first() else {
                table.without_votes.insert(station);
                continue;
            };
            ballots.require_candidates(&grid, constituency)?;
            let read = match rows.iter().find(|row| piles.iter().any(|pile| row.text(*pile) != first.text(*pile))) {
                Some(other) => Err(Problem::Repeated { name: definition.station_code(station), other: other.line }),
                None => match doubts.get(&first.line) {
                    Some(doubt) => Err(doubt.problem.clone()),
                    None => ballots.read_counts(&grid, first, constituency),
                },
            };
            match read {
                Ok(counts) => {
                    let found = find_contradictions(&grid, first, &definition.station_code(station), form, &sums);
                    table.lines.insert(station, first.line);
                    table.contradictions.extend(found.into_iter().map(|problem| problem.in_row(first.line)));
                    table.counts.extend(counts.map(|counts| (station, counts)));
                }
                Err(problem) => table.unreadable.push(problem.in_row(first.line)),
            }
        }
        table.unreadable.sort_by_key(|problem| problem.row);
        require_no_stray_figures(&grid).map(|()| table)
    }

    /// Returns the source as records state it: with the table's digest, unless that would cover votes which are
    /// withheld, or may yet be. With all other figures public, a few guesses against the digest would reveal them.
    #[must_use]
    pub fn label_source(&self, state: &State, source: &str) -> String {
        let is_shown = |counts: &Vec<u64>| state.may_show(counts.iter().copied().fold(0, u64::saturating_add));
        let is_public = self.unreadable.is_empty() && !self.has_nameless_rows && self.counts.values().all(is_shown);
        let labelled = format!("{source}{}{}", Self::DIGEST_LABEL, self.digest);
        // Readers of older counts expect the source exactly as it was given.
        if is_public && state.takes_official_counts() && labelled.len() <= SOURCE_BYTES_MAX {
            labelled
        } else {
            source.to_owned()
        }
    }

    /// Leaves out the rows that return to counts which a later version of the official figures has replaced, unless the
    /// user has accepted them. Versions after `as_of_ms` are not compared.
    pub fn hold_superseded_rows(&mut self, state: &State, as_of_ms: u64, input: &TableInput) {
        let mut versions: Vec<_> = state.official_versions().iter().filter(|one| one.as_of_ms <= as_of_ms).collect();
        versions.sort_by_key(|version| version.as_of_ms);
        for (station, line) in self.lines.iter().filter(|(_, line)| !input.accepts_row(**line)) {
            let rows = versions.iter().filter_map(|version| version.stations.get(station));
            let matches: Vec<bool> = rows.map(|row| self.counts.get(station) == Some(&row.counts)).collect();
            if matches.contains(&true) && matches.last() == Some(&false) {
                self.counts.remove(station);
                self.unreadable.push(Accident::SupersededRow.hold_row(*line).problem.in_row(*line));
            }
        }
        self.unreadable.sort_by_key(|problem| problem.row);
    }
}

/// Returns the columns that state the voters who took part: those headed so, or else the form's own lines for them.
fn find_voter_columns(grid: &Grid, form: &Form) -> Vec<usize> {
    let headed = grid.columns(&Role::TookPart);
    if !headed.is_empty() {
        return headed;
    }
    let is_invalid = |term: &Term| Operand::parse(&term.line) == Some(Operand::Invalid);
    let bounds_ballots = |line: &FormLine| {
        form.relations.iter().any(|one| {
            matches!(&one.left[..], [Term { coefficient: 1, line: code }] if *code == line.code)
                && one.comparator == Comparator::AtLeast
                && one.right.iter().any(is_invalid)
        })
    };
    let is_admitted = |line: &&FormLine| is_titled(line, "admitted-own") || is_titled(line, "admitted-other");
    let lines: Vec<&FormLine> = match form.lines.iter().find(|line| bounds_ballots(line)) {
        Some(line) => vec![line],
        None => form.lines.iter().filter(is_admitted).collect(),
    };
    let columns = lines.into_iter().map(|line| grid.columns(&Role::Line(line.code.clone())).pop());
    columns.collect::<Option<_>>().unwrap_or_default()
}

/// Reads the number in a cell such as `12`, `УИК № 12` or `12/1`.
fn parse_number(text: &str) -> Option<u32> {
    let number = Marks::default().read_as(Noun::Station, text.strip_suffix("/1").unwrap_or(text));
    u32::try_from(number.ok()?).ok()
}

fn recognise_columns(
    grid: &mut Grid,
    input: &TableInput,
    definition: &Definition,
    form: &Form,
) -> Result<(), ReadingError> {
    let template = places_of(&grid.headings, &[vocabulary::UNIT.names, vocabulary::BALLOT_CONSTITUENCY.names].concat());
    for column in grid.unknown_columns() {
        let is_headed = |line: &&FormLine| {
            list_line_headings(line).iter().any(|name| is_named_by(name, &grid.headings[column], false))
        };
        let line = form.lines.iter().find(is_headed).map(|line| Role::Line(line.code.clone()));
        // A station's place is only needed where its code belongs to a district.
        let is_place = match vocabulary::recognise_heading(&grid.headings[column]) {
            Some("district") => !StationIndex::new(definition).has_districts(),
            other => matches!(other, Some("region" | "other/constituency")),
        };
        let is_unused = template.contains(&column) || (is_place && !grid.has_figures(column));
        grid.roles[column] = line.or(is_unused.then_some(Role::Ignored));
    }
    grid.identify_columns(definition, form);
    grid.recognise_headings()?;
    grid.require(&Role::Station)?;
    for (line, role) in list_line_roles(form) {
        if grid.columns(&role).is_empty() {
            grid.assign(&grid.columns(&Role::Line(line.code.clone())), &role);
        }
    }
    grid.recognise_blank_ballots();
    if definition.offers_against_all() {
        grid.require(&Role::AgainstAll)?;
    }
    grid.require_invalid(&input.mapping)
}

/// Returns the lines of the form that have a role of their own.
fn list_line_roles(form: &Form) -> impl Iterator<Item = (&FormLine, Role)> {
    let lines = [
        (find_invalid_line(form, |_| true), Role::Invalid),
        (find_valid_line(form), Role::Valid),
        (form.lines.iter().position(|line| is_titled(line, "listed")), Role::Electorate),
    ];
    lines.into_iter().filter_map(|(index, role)| Some((&form.lines[index?], role)))
}

/// Fails if an unread column may be a candidate whom the count lacks.
fn require_no_stray_figures(grid: &Grid) -> Result<(), ReadingError> {
    let mut stray = grid.unknown_columns();
    stray.retain(|column| grid.rows.iter().any(|row| grid.sum(row, &[*column]) > 0));
    if stray.is_empty() {
        return Ok(());
    }
    let columns = grid.list_labels(&stray);
    grid.ask(Question::Unclear(stray));
    Err(TableError::Unconfirmed { columns }.into())
}

/// Tests a row against its own sums, its electorate, and those hard relations of the form that it has the lines for.
fn find_contradictions(grid: &Grid, row: &GridRow, station: &str, form: &Form, sums: &RowSums) -> Vec<Problem> {
    let read = |role: &Role| {
        Some(grid.columns(role))
            .filter(|columns| !columns.is_empty())
            .and_then(|columns| grid.read_sum(row, &columns, false).ok())
    };
    let candidates = grid.sum(row, &grid.select(Role::is_votes));
    let valid = candidates + read(&Role::AgainstAll).unwrap_or(0);
    let impossible = sums.compare(grid, row).into_iter().filter(|one| one.is_impossible());
    let found: Vec<Problem> = impossible
        .map(|one| Problem::Contradiction {
            station: station.to_owned(),
            ballots: one.ballots,
            stated: one.stated,
            heading: grid.label(one.columns[0]),
        })
        .collect();
    if !found.is_empty() || grid.select(|role| matches!(role, Role::Line(_))).is_empty() {
        return found;
    }
    let value = |operand: Operand<'_>| match operand {
        Operand::Line(code) => read(&Role::Line(code.to_owned()))
            .or_else(|| read(&list_line_roles(form).find(|(line, _)| line.code == code)?.1)),
        Operand::Valid => Some(valid),
        Operand::Invalid => read(&Role::Invalid),
        Operand::Candidates => Some(candidates),
        Operand::AgainstAll => read(&Role::AgainstAll),
    };
    let broken = form
        .relations
        .iter()
        .filter(|one| one.hard.is_true() && sides(one, value).is_some_and(|sides| !holds(one, sides)));
    broken
        .map(|relation| Problem::BrokenRelation { station: station.to_owned(), relation: in_words(relation) })
        .collect()
}
