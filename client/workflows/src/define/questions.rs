//! Stops where a guess about the contests or the stations' sizes could change the outcome.

use super::ElectionSettings;
use super::ballots::Ballot;
use super::places::Places;
use crate::WorkflowError;
use crate::table::{Grid, Question, Role, find_ballot_number};
use std::collections::{BTreeMap, BTreeSet};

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

/// Fails if stations have so many ballots above their electorate that a loser could seem certain to win while they are
/// missing. `leads` has the narrowest deciding lead of each constituency.
pub(super) fn confirm_ceilings(grid: &Grid, places: &Places, leads: &[u64]) -> Result<(), WorkflowError> {
    let piles = grid.select(Role::is_ballots);
    let mut excess = vec![0; leads.len()];
    let mut above = Vec::new();
    for (row, station) in grid.rows.iter().zip(&places.stations) {
        let ballots = grid.sum(row, &piles);
        if station.ceiling == 0 && (1..ballots).contains(&station.electorate) {
            excess[station.constituency] += ballots - station.electorate;
            above.push((ballots, row.line, station));
        }
    }
    let ceiling = above.iter().map(|(ballots, ..)| ballots.next_multiple_of(100)).max().unwrap_or(0);
    above.retain(|(.., station)| excess[station.constituency] >= leads[station.constituency]);
    match above.into_iter().max_by_key(|(ballots, _, station)| ballots - station.electorate) {
        Some((ballots, row, station)) => {
            Err(WorkflowError::SmallElectorate { row, ballots, electorate: station.electorate, ceiling })
        }
        None => Ok(()),
    }
}
