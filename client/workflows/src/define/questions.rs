//! Stops where a guess about the contests, the names or the stations' sizes could change the outcome.

use super::ElectionSettings;
use super::ballots::Ballot;
use super::facts::Fact;
use super::open::{OpenQuestion, OpenQuestions};
use super::places::Places;
use crate::WorkflowError;
use crate::table::{Grid, GridRow, Mapping, Question, Role, find_ballot_number};
use std::collections::{BTreeMap, BTreeSet};
use tamga_tables::read::listed;
use tamga_words::spelling::same_heading;

/// The fewest votes among which a candidate of the same contest would have some.
const VOTES_MIN: u64 = 100;

/// Fails if the table has one column of votes and several rows for each station, but no column of names was found.
pub(super) fn confirm_one_row_each(grid: &Grid) -> Result<(), WorkflowError> {
    let places = grid.list_texts(&[Role::Region, Role::Constituency, Role::District, Role::Station]);
    let figures = grid.unknown_columns().len() + grid.select(Role::is_votes).len();
    let is_long = figures == 1 && places.iter().collect::<BTreeSet<_>>().len() * 2 <= places.len();
    if is_long { Err(WorkflowError::RowForEachCandidate) } else { Ok(()) }
}

/// Fails if a column was taken for the constituency, although all rows may be one contest.
pub(super) fn confirm_constituencies(
    grid: &Grid,
    ballots: &[Ballot],
    settings: &ElectionSettings,
) -> Result<(), WorkflowError> {
    let Some(&column) = grid.columns(&Role::Constituency).first() else { return Ok(()) };
    let [first, others @ ..] = ballots else { return Ok(()) };
    let is_answered = grid.is_stated(column)
        || !grid.columns(&Role::Seats).is_empty()
        || settings.seats.iter().any(|(name, _)| !name.is_empty())
        || ballots.iter().flatten().any(|one| !one.constituency.is_empty());
    let stands_everywhere = |name: &String| others.iter().all(|ballot| ballot.iter().any(|one| one.name == *name));
    // A ballot number means another person in each constituency, so it only counts if all ballots are alike.
    let shares_a_name = first.iter().any(|one| find_ballot_number(&one.name).is_none() && stands_everywhere(&one.name));
    let are_alike =
        others.iter().all(|ballot| ballot.len() == first.len()) && first.iter().all(|one| stands_everywhere(&one.name));
    if is_answered || others.is_empty() || settings.rule == "totals-only" || !(shares_a_name || are_alike) {
        return Ok(());
    }
    let free = [Role::Region, Role::District].into_iter().find(|role| grid.columns(role).is_empty());
    let merged = free.map_or_else(
        || grid.format_choice(&Role::District, &[grid.columns(&Role::District), vec![column]].concat()),
        |role| grid.format_choice(&role, &[column]),
    );
    Err(ask_about_contests(grid, column, merged))
}

/// Fails if a column that was not taken for the constituency sorts the rows into groups without a common candidate.
pub(super) fn confirm_undivided(grid: &Grid, places: &Places) -> Result<(), WorkflowError> {
    let votes = grid.select(Role::is_votes);
    for column in grid.select(|role| matches!(role, Role::Region | Role::District | Role::Ignored)) {
        if grid.is_stated(column) || grid.is_empty(column) {
            continue;
        }
        let mut groups: BTreeMap<(usize, String), Vec<u64>> = BTreeMap::new();
        for (row, station) in grid.rows.iter().zip(&places.stations) {
            let totals = groups.entry((station.constituency, row.text(column))).or_insert_with(|| vec![0; votes.len()]);
            totals.iter_mut().zip(&votes).for_each(|(total, votes)| *total += grid.sum(row, &[*votes]));
        }
        // One candidate can win every vote of a place, so only places with a contest count.
        groups.retain(|_, totals| {
            totals.iter().sum::<u64>() >= VOTES_MIN && totals.iter().filter(|total| **total > 0).count() > 1
        });
        let are_apart = |one: &[u64], other: &[u64]| one.iter().zip(other).all(|(one, other)| *one == 0 || *other == 0);
        let mut neighbours = groups.iter().zip(groups.iter().skip(1));
        if neighbours.any(|((one, first), (other, second))| one.0 == other.0 && are_apart(first, second)) {
            let role = grid.roles[column].clone().unwrap_or(Role::Ignored);
            return Err(ask_about_contests(grid, column, grid.format_choice(&role, &[column])));
        }
    }
    Ok(())
}

fn ask_about_contests(grid: &Grid, column: usize, merged: String) -> WorkflowError {
    grid.ask(Question::Unclear(vec![column]));
    let divided = grid.format_choice(&Role::Constituency, &[column]);
    WorkflowError::UnclearContests { heading: grid.label(column), divided, merged }
}

/// Asks about each name that never shares a station with another name of its contest. They may be one candidate.
pub(super) fn ask_about_spellings(grid: &Grid, places: &Places, mapping: &Mapping, open: &mut OpenQuestions) {
    let mut contests: Vec<Vec<&GridRow>> = vec![Vec::new(); places.constituencies.len()];
    grid.rows.iter().zip(&places.stations).for_each(|(row, station)| contests[station.constituency].push(row));
    let answered: BTreeSet<String> = mapping.spellings.keys().map(|name| same_heading(name)).collect();
    let mut names = grid.select(Role::is_votes);
    names.retain(|column| find_ballot_number(&grid.headings[*column]).is_none());
    for rows in contests {
        let list_stations = |column: usize| rows.iter().filter(move |row| !row.is_blank(column));
        let mut standing: Vec<(usize, usize)> = names.iter().map(|one| (list_stations(*one).count(), *one)).collect();
        standing.retain(|(stations, _)| (1..rows.len()).contains(stations));
        standing.sort_by_key(|(stations, _)| std::cmp::Reverse(*stations));
        for (index, (_, rare)) in standing.iter().enumerate() {
            let is_apart = |other: &usize| list_stations(*rare).all(|row| row.is_blank(*other));
            let others = standing[..index].iter().map(|(_, other)| *other).filter(is_apart);
            let others: Vec<String> = others.map(|other| grid.label(other)).collect();
            let name = grid.label(*rare);
            if !others.is_empty() && !answered.contains(&same_heading(&name)) {
                let key = format!("spellings.{name}");
                let answers = format!("{} | {name}", others.join(" | "));
                open.add(OpenQuestion::new(Fact::Spelling { name, others: listed(&others) }, &key, &answers));
            }
        }
    }
}

/// Asks for a ceiling if a row has more ballots than the one that would be written for it, or would have none.
pub(super) fn confirm_ceilings(grid: &Grid, places: &Places, settings: &ElectionSettings, open: &mut OpenQuestions) {
    let piles = grid.select(Role::is_ballots);
    let rows =
        || grid.rows.iter().zip(&places.stations).map(|(row, station)| (grid.sum(row, &piles), row.line, station));
    let largest = rows().map(|(ballots, ..)| ballots).max().unwrap_or(0);
    let is_whole = largest > 0 && settings.real.is_none();
    let refuting = rows().filter_map(|(ballots, row, station)| {
        let stated = Some(station.ceiling).filter(|own| *own > 0).or_else(|| settings.ceiling.map(u64::from));
        let limit = stated.unwrap_or(station.electorate);
        (ballots > limit || (limit == 0 && !is_whole)).then_some((ballots, row, limit, stated.is_some()))
    });
    let Some((ballots, row, limit, is_stated)) = refuting.max() else { return };
    let ceiling = ballots.next_multiple_of(100);
    let answers = if ballots == 0 { "N".to_owned() } else { format!("{ceiling} | N") };
    open.add(match (is_stated, limit) {
        (true, _) => OpenQuestion::new(Fact::RefutedCeiling { row, ballots, ceiling: limit }, "ceiling", &answers),
        (false, 0) => OpenQuestion::new(Fact::NoVoterList { row, largest }, "ceiling", &answers),
        (false, electorate) => {
            OpenQuestion::new(WorkflowError::SmallElectorate { row, ballots, electorate, ceiling }, "ceiling", &answers)
        }
    });
}
