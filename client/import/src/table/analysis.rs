//! Reads each station's territories, roll and votes from a table that comes without a form, for `tamga analyse`.

use super::cells::GridCell;
use super::{
    Grid, GridRow, Notice, Problem, Question, ReadingError, Role, RowProblem, TableInput, TableReading,
    find_ballot_number, is_named_by,
};
use crate::election::list_rows;
use crate::protocols::{FaultKind, KEPT_ROWS_MAX, ProtocolTable, RelationReport, RowCollector, label};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use tamga_author::election::FormFile;
use tamga_tables::read::listed;
use tamga_words::stations::station_key;

/// The form of every such table. Its titles are those by which the analysis recognises the lines.
const FORM: &str = include_str!("../../../data/inferred-form.toml");

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("inferred_layout")]
enum InferError {
    #[error(
        "the figures in the columns {headings} do not look like votes: leave those columns out with --ignore-column, or \
         choose the candidates' columns with --candidate-columns"
    )]
    ImplausibleVotes { headings: String },
    #[error("no heading names the station: choose its column with --station-column. The headings are {headings}")]
    NoStation { headings: String },
    #[error("{name} is not the heading or number of exactly one column. The headings are {headings}")]
    UnknownColumn { name: String, headings: String },
    #[error(
        "most rows have more votes than voters in the columns {headings}: choose the candidates' columns with --candidate-columns, or the roll with --roll-column"
    )]
    TooManyVotes { headings: String },
}

/// The columns of votes that a caller needs.
#[derive(Debug, Clone, Copy)]
pub enum WantedVotes<'a> {
    /// Only the stations are read.
    None,
    /// The table must show which columns are candidates.
    Any,
    /// The candidates of another table, in its order.
    Like(&'a [String]),
}

/// A table's protocols, with the account of how they were read.
#[derive(Debug)]
pub struct AnalysedTable {
    pub form: FormFile,
    pub table: ProtocolTable,
    pub reading: TableReading,
    /// The rows whose figures cannot be used.
    pub problems: Vec<RowProblem>,
}

impl AnalysedTable {
    pub fn read(input: &TableInput, wanted: WantedVotes<'_>) -> Result<Self, ReadingError> {
        let mut grid = Grid::read_at_most(input, KEPT_ROWS_MAX, false).map_err(|error| match error {
            ReadingError::UnknownColumn { name, headings } => {
                ReadingError::from_other(InferError::UnknownColumn { name, headings })
            }
            other => other,
        })?;
        grid.reject_rows_below_other_headings();
        let known = if let WantedVotes::Like(names) = wanted { names } else { &[] };
        identify_candidates(&mut grid, known);
        grid.recognise_headings()?;
        let no_station = |_| ReadingError::from_other(InferError::NoStation { headings: listed(&grid.headings) });
        grid.require(&Role::Station).map_err(no_station)?;
        if !matches!(wanted, WantedVotes::None) {
            recognise_figures(&mut grid, input)?;
        }
        grid.remove_totals(|_| true);
        clear_unfinished_rows(&mut grid, input);
        let name = |column: &usize| match &grid.roles[*column] {
            Some(Role::Candidate(name)) => label(name),
            _ => label(&grid.label(*column)),
        };
        let mut votes = grid.select(Role::is_votes);
        votes.sort_by_cached_key(|column| known.iter().position(|known| *known == name(column)));
        let candidates = votes.iter().map(name).collect();
        let standing = find_standing(&grid, &votes);
        if is_one_race(&grid, &votes, &standing) {
            let role = if grid.columns(&Role::District).is_empty() { Role::District } else { Role::Ignored };
            grid.assign(&grid.columns(&Role::Constituency), &role);
        }
        let mut problems = grid.problems.clone();
        let table =
            ProtocolTable { candidates, ..read_rows(&grid, &votes, input.mapping.empty_is_zero, &mut problems) };
        let count = count_conflicts(&table);
        if count * 2 > table.rows.len() && matches!(wanted, WantedVotes::Any) {
            grid.ask(Question::Missing(Role::District.to_string()));
            return Err(ReadingError::from_other(Notice::RepeatedNumbers { count }));
        }
        grid.notices.extend((count > 0).then_some(Notice::RepeatedNumbers { count }));
        let form = FormFile::parse("form", FORM).map_err(|problems| ReadingError::from_other(problems.to_string()))?;
        Ok(Self { form, table, reading: grid.to_reading(), problems })
    }
}

/// Empties the ballots of the rows that are marked as unfinished, so that their stations have not reported yet.
fn clear_unfinished_rows(grid: &mut Grid, input: &TableInput) {
    let piles = grid.select(Role::is_ballots);
    let mut marked: BTreeMap<&String, BTreeSet<u64>> = BTreeMap::new();
    for doubt in grid.doubts.iter().filter(|_| !piles.is_empty()) {
        if let Problem::Unfinished { heading, .. } = &doubt.problem {
            marked.entry(heading).or_default().insert(*doubt.lines.start());
        }
    }
    let is_overruled = |heading: &String| {
        grid.headings.iter().position(|other| other == heading).is_some_and(|at| input.ignores(&grid.headings, at))
    };
    marked.retain(|heading, _| !is_overruled(heading));
    for (heading, lines) in marked {
        for row in grid.rows.iter_mut().filter(|row| lines.contains(&row.line)) {
            piles.iter().for_each(|column| row.cells[*column] = GridCell::Blank);
        }
        let rows = list_rows(&Vec::from_iter(lines));
        grid.notices.push(Notice::UnfinishedRows { heading: heading.clone(), rows });
    }
}

/// Finds the columns of another table's candidates, by their whole names first.
fn identify_candidates(grid: &mut Grid, known: &[String]) {
    for is_loose in [false, true] {
        for name in known {
            let role = Role::Candidate(name.clone());
            let mut found = [grid.unknown_columns(), grid.columns(&Role::Votes)].concat();
            found.retain(|column| is_named_by(name, &grid.headings[*column], is_loose));
            let count_named =
                |column: usize| known.iter().filter(|name| is_named_by(name, &grid.headings[column], is_loose)).count();
            if found.len() == 1 && count_named(found[0]) == 1 && grid.columns(&role).is_empty() {
                grid.assign(&found, &role);
            }
        }
    }
}

/// Finds the votes, and fails if the table's sums or its roll contradict a guess.
fn recognise_figures(grid: &mut Grid, input: &TableInput) -> Result<(), ReadingError> {
    grid.recognise_blank_ballots();
    let named = grid.select(Role::is_votes);
    let is_stated = !named.is_empty() && named.iter().all(|column| grid.is_stated[*column]);
    // A range names all candidates, and a column of zeros changes no share.
    let has_range = input.columns.iter().any(|choice| choice.role == Role::Votes && choice.column.contains(".."));
    let mut unused = grid.unknown_columns();
    unused.retain(|column| {
        has_range || (!named.is_empty() && grid.rows.iter().all(|row| grid.sum(row, &[*column]) == 0))
    });
    grid.assign(&unused, &Role::Ignored);
    unused.iter().for_each(|column| grid.is_stated[*column] = true);
    grid.recognise_votes_or(Grid::look_like_candidates)?;
    for (meaning, role) in [("visitors", Role::from_field("visitors")), ("other/issued", Role::from_field("issued"))] {
        let mut found = grid.find_headed(meaning);
        found.retain(|column| {
            !grid.is_stated[*column] && grid.roles[*column] == Some(Role::Ignored) && grid.has_figures(*column)
        });
        // A form counts its visitors several times: when they are identified, and by their ballots.
        if meaning == "visitors" {
            found.truncate(1);
        }
        if grid.columns(&role).is_empty() {
            grid.assign(&found, &role);
        }
    }
    let votes = grid.select(Role::is_votes);
    if grid.columns(&Role::Valid).is_empty() {
        // Any column that repeats the sum of the votes exposes typing errors.
        let parts = [votes.clone(), grid.columns(&Role::AgainstAll)].concat();
        let is_sum =
            |column: &usize| grid.holds_mostly(&parts, |row| grid.sum(row, &[*column]) == grid.sum(row, &parts));
        let mut others = grid.select(|role| matches!(role, Role::Ignored | Role::TookPart));
        others.retain(|column| unused.contains(column) || !grid.is_stated[*column]);
        // Those who took part include the invalid ballots, even if most stations have none.
        others.retain(|column| grid.roles[*column] == Some(Role::Ignored) || grid.columns(&Role::Invalid).is_empty());
        let sum = others.into_iter().find(is_sum);
        grid.assign(sum.as_slice(), &Role::Valid);
    }
    let valid = grid.columns(&Role::Valid);
    let is_contradicted = |column: &&usize| {
        grid.notices
            .iter()
            .any(|notice| matches!(notice, Notice::SumsDisagree { heading } if *heading == grid.label(**column)))
    };
    if let Some(column) = valid.iter().find(is_contradicted).copied() {
        if !is_stated {
            grid.ask(Question::Unclear(valid));
            return Err(ReadingError::ContradictedVotes { heading: grid.label(column) });
        }
        grid.assign(&valid, &Role::Ignored);
    }
    let roll = grid.columns(&Role::Electorate);
    if !is_stated && grid.holds_mostly(&roll, |row| grid.sum(row, &votes) > grid.sum(row, &roll)) {
        grid.ask(Question::Unclear([roll, votes.clone()].concat()));
        return Err(ReadingError::from_other(InferError::TooManyVotes { headings: grid.list_labels(&votes) }));
    }
    if grid.notices.iter().any(|notice| matches!(notice, Notice::UncheckedVotes)) {
        let implausible = grid.find_implausible_votes(&votes);
        if !implausible.is_empty() {
            let headings = grid.list_labels(&implausible);
            grid.ask(Question::Unclear(implausible));
            return Err(ReadingError::from_other(InferError::ImplausibleVotes { headings }));
        }
    }
    Ok(())
}

/// Returns, for each constituency, the columns of votes in which it has anything.
fn find_standing(grid: &Grid, votes: &[usize]) -> BTreeMap<String, BTreeSet<usize>> {
    let mut standing: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    for (row, name) in grid.rows.iter().zip(grid.list_texts(&[Role::Constituency])) {
        standing.entry(name).or_default().extend(votes.iter().filter(|column| !row.is_blank(**column)));
    }
    standing
}

/// Returns whether the constituencies are only territories, as in a presidential election: the same candidates stand
/// in all of them by name, and one of them has votes in each.
fn is_one_race(grid: &Grid, votes: &[usize], standing: &BTreeMap<String, BTreeSet<usize>>) -> bool {
    let ballots: BTreeSet<_> = standing.values().filter(|ballot| !ballot.is_empty()).collect();
    let names = grid.list_texts(&[Role::Constituency]);
    let count_with_votes = |columns: &[usize]| {
        let rows = grid.rows.iter().zip(&names).filter(|(row, _)| grid.sum(row, columns) > 0);
        rows.map(|(_, name)| name).collect::<BTreeSet<_>>().len()
    };
    let reporting = count_with_votes(votes);
    ballots.len() == 1
        && !grid.columns(&Role::Constituency).iter().any(|column| grid.is_stated[*column])
        && votes.iter().all(|column| find_ballot_number(&grid.headings[*column]).is_none())
        && votes.chunks(1).any(|column| count_with_votes(column) == reporting)
}

/// Reads the rows in the order of the form: its lines, the `votes`, "against all" and the invalid ballots.
fn read_rows(grid: &Grid, votes: &[usize], empty_is_zero: bool, problems: &mut Vec<RowProblem>) -> ProtocolTable {
    let find =
        |role: Role| grid.columns(&role).into_iter().filter(|column| !grid.is_empty(*column)).collect::<Vec<_>>();
    let issued = Some(find(Role::from_field("issued")))
        .filter(|columns| !columns.is_empty())
        .unwrap_or_else(|| find(Role::TookPart));
    let lines = [find(Role::Electorate), find(Role::from_field("visitors")), find(Role::Valid), issued];
    let piles = [Role::AgainstAll, Role::Invalid].map(find);
    let valid = [votes, &piles[0]].concat();
    let ballots = [&valid[..], &piles[1]].concat();
    let standing = find_standing(grid, votes);
    let read = |row: &GridRow, standing: &BTreeSet<usize>, adds_up: bool| {
        // A line that is missing in one row only makes that station's turnout unknown.
        let mut figures: Vec<u64> =
            lines.iter().map(|columns| grid.read_sum(row, columns, true).unwrap_or(0)).collect();
        for column in votes {
            figures.push(if standing.contains(column) {
                grid.read_sum(row, &[*column], empty_is_zero || adds_up)?
            } else {
                0
            });
        }
        figures.push(grid.read_sum(row, &piles[0], empty_is_zero || adds_up)?);
        figures.push(grid.read_sum(row, &piles[1], empty_is_zero)?);
        Ok::<_, Problem>(figures)
    };
    let places = [Role::Region, Role::Constituency, Role::District];
    let mut collector = RowCollector::default();
    collector.table = ProtocolTable {
        has_line: lines.iter().map(|columns| !columns.is_empty()).collect(),
        has_against_all: !piles[0].is_empty(),
        has_invalid: !piles[1].is_empty(),
        is_identifying: places.each_ref().map(|role| !grid.columns(role).is_empty()),
        filled_rows: grid.omitted.filled_down.len() as u64,
        ..ProtocolTable::default()
    };
    let places = places.map(|role| grid.list_texts(&[role]));
    for (index, (row, station)) in grid.rows.iter().zip(grid.list_texts(&[Role::Station])).enumerate() {
        let names = places.each_ref().map(|texts| &texts[index]);
        let stated = grid.read_sum(row, &lines[2], false).ok().filter(|_| !lines[2].is_empty());
        let adds_up = stated == Some(grid.sum(row, &valid));
        let figures = match read(row, &standing[names[1]], adds_up) {
            _ if grid.read_sum(row, &ballots, true).is_ok_and(|sum| sum == 0) => Err(FaultKind::Blank),
            Ok(figures) => Ok(figures),
            Err(problem) => {
                problems.push(problem.in_row(row.line));
                Err(FaultKind::NotANumber)
            }
        };
        let breaks_hard_relation = figures.is_ok() && stated.is_some() && !adds_up;
        collector.add(names.map(String::clone), &station, figures);
        if breaks_hard_relation {
            collector.mark_broken();
            collector.table.report.broken_hard += 1;
        }
    }
    let mut table = collector.table;
    table.report.relations.extend((!lines[2].is_empty()).then(|| RelationReport {
        code: "1".to_owned(),
        expression: "L3 = @valid".to_owned(),
        hard: true,
        not_tested: None,
        tested: table.rows.iter().filter(|row| row.figures.is_ok()).count() as u64,
        broken: table.report.broken_hard,
    }));
    table
}

/// Counts the rows of the stations that appear several times with different figures.
fn count_conflicts(table: &ProtocolTable) -> usize {
    let mut stations: HashMap<(usize, String), Vec<&Vec<u64>>> = HashMap::new();
    for row in table.rows.iter().filter(|row| !row.station.is_empty()) {
        stations.entry((row.area, station_key(&row.station))).or_default().extend(&row.figures);
    }
    stations.values().filter(|rows| rows.iter().any(|figures| *figures != rows[0])).map(Vec::len).sum()
}
