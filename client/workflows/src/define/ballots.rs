//! Works out who is on the ballot in each constituency, and under which name and ballot number.

use super::candidates::{CandidateList, ListedCandidate, find_name, find_number};
use super::places::Places;
use crate::table::{Grid, GridRow, Role, find_ballot_number};
use crate::{Notice, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::definition::CANDIDATES_MAX;
use tamga_tables::read::listed;
use tamga_words::spelling::same_heading;

/// A constituency's candidates in ballot order, each with a name and a number.
pub(super) type Ballot = Vec<ListedCandidate>;

/// Returns each constituency's ballot, and tells the grid whose votes each column holds.
pub(super) fn list_ballots(
    grid: &mut Grid,
    places: &Places,
    list: &CandidateList,
) -> Result<Vec<Ballot>, WorkflowError> {
    let votes = grid.select(Role::is_votes);
    let find_constituency = places.index_constituencies();
    let mut ballots: Vec<Ballot> = vec![Vec::new(); places.constituencies.len()];
    let mut nationwide = Vec::new();
    let mut absent = Vec::new();
    for one in &list.candidates {
        if one.column.is_none() && !votes.is_empty() {
            absent.push(choose_name(one, &one.heading));
        } else if one.constituency.is_empty() {
            nationwide.push(one);
        } else {
            ballots[find_constituency(&one.constituency)?].push(one.clone());
        }
    }
    let mut rows: Vec<Vec<&GridRow>> = vec![Vec::new(); ballots.len()];
    grid.rows.iter().zip(&places.stations).for_each(|(row, station)| rows[station.constituency].push(row));
    let mut unlisted = BTreeSet::new();
    for ((ballot, rows), title) in ballots.iter_mut().zip(rows).zip(&places.constituencies) {
        let standing = find_standing(grid, &votes, &rows, !ballot.is_empty());
        let stands = |one: &&ListedCandidate| one.column.is_none_or(|column| standing.contains(&column));
        ballot.extend(nationwide.iter().copied().filter(stands).cloned());
        for column in standing {
            if ballot.iter().all(|one| one.column != Some(column)) {
                ballot.push(ListedCandidate { column: Some(column), ..ListedCandidate::default() });
                unlisted.insert(column);
            }
        }
        complete_ballot(ballot, grid);
        check_ballot(ballot, grid, &title.en)?;
    }
    if !absent.is_empty() {
        grid.notices.push(Notice::CandidatesWithoutColumn { names: listed(&absent) });
    }
    if !unlisted.is_empty() && !list.candidates.is_empty() {
        let headings = grid.list_labels(&Vec::from_iter(unlisted));
        grid.notices.push(Notice::ColumnsWithoutCandidate { headings });
    }
    identify_columns(grid, &votes, &ballots);
    Ok(ballots)
}

/// Returns the columns of the candidates of the constituency that has these `rows`.
///
/// An empty column means that the candidate is not on its ballot. A column of zeros means the same if the table of
/// candidates lists the constituency (`is_listed`), or if one ballot could not hold all the columns.
fn find_standing(grid: &Grid, votes: &[usize], rows: &[&GridRow], is_listed: bool) -> Vec<usize> {
    let mut standing = votes.to_vec();
    standing.retain(|column| rows.iter().any(|row| !row.is_blank(*column)));
    if is_listed || standing.len() > CANDIDATES_MAX {
        standing.retain(|column| rows.iter().any(|row| grid.sum(row, &[*column]) > 0));
    } else if standing.is_empty() && votes.iter().all(|column| grid.is_empty(*column)) {
        return votes.to_vec();
    }
    standing
}

fn choose_name(one: &ListedCandidate, heading: &str) -> String {
    match one.number {
        _ if !one.name.is_empty() => one.name.clone(),
        Some(number) if heading.is_empty() || find_ballot_number(heading).is_some() => format!("№ {number}"),
        _ => heading.to_owned(),
    }
}

/// Fills in the missing names and numbers, and sorts the ballot.
fn complete_ballot(ballot: &mut Ballot, grid: &Grid) {
    for one in ballot.iter_mut() {
        one.number = one.number.or_else(|| find_number(grid, one.column?)).or_else(|| find_ballot_number(&one.heading));
        one.name = choose_name(one, one.column.map_or(one.heading.as_str(), |column| find_name(grid, column)));
        if one.name_ky.is_empty() {
            one.name_ky.clone_from(&one.name);
        }
    }
    let mut last = ballot.iter().filter_map(|one| one.number).max().unwrap_or(0);
    for one in ballot.iter_mut().filter(|one| one.number.is_none()) {
        last = last.saturating_add(1);
        one.number = Some(last);
    }
    ballot.sort_by_key(|one| one.number);
}

fn check_ballot(ballot: &Ballot, grid: &Grid, constituency: &str) -> Result<(), WorkflowError> {
    let constituency = constituency.to_owned();
    let mut numbers = BTreeSet::new();
    let mut columns = BTreeSet::new();
    for one in ballot {
        let identity = one.column.map(|column| (find_name(grid, column), find_number(grid, column)));
        if !numbers.insert(one.number) || identity.is_some_and(|identity| !columns.insert(identity)) {
            return Err(WorkflowError::RepeatedCandidate { constituency, name: one.name.clone() });
        }
    }
    if ballot.is_empty() { Err(WorkflowError::NoCandidates { constituency }) } else { Ok(()) }
}

/// Identifies each column by its candidate's name, or by the ballot number if the name varies or has a namesake.
fn identify_columns(grid: &mut Grid, votes: &[usize], ballots: &[Ballot]) {
    let mut owners: BTreeMap<usize, Vec<&ListedCandidate>> = BTreeMap::new();
    let mut namesakes = BTreeSet::new();
    for ballot in ballots {
        let mut names = BTreeSet::new();
        for (column, one) in ballot.iter().filter_map(|one| Some((one.column?, one))) {
            owners.entry(column).or_default().push(one);
            namesakes.extend(names.replace(same_heading(&one.name)));
        }
    }
    for column in votes {
        let owners = owners.remove(column).unwrap_or_default();
        let Some(first) = owners.first() else { continue };
        let has_one_name =
            owners.iter().all(|one| one.name == first.name) && !namesakes.contains(&same_heading(&first.name));
        let number = first.number.filter(|_| owners.iter().all(|one| one.number == first.number));
        grid.roles[*column] = Some(match number {
            Some(number) if !has_one_name || find_number(grid, *column) == Some(number) => Role::Number(number),
            _ => Role::Candidate(first.name.clone()),
        });
    }
}
