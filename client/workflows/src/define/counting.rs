//! Chooses each constituency's seats and counting rule from the options and the tables.

use super::ElectionSettings;
use super::ballots::Ballot;
use super::open::{OpenQuestion, OpenQuestions};
use super::parameters::{drop_absent_parameters, list_unstated};
use super::places::Places;
use crate::table::{Grid, Role, is_named_by, is_yes};
use crate::{Notice, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::tally::counting::Rule;

pub(super) type Parameters = BTreeMap<String, String>;

pub(super) struct ChosenRules {
    pub(super) seats: Vec<u32>,
    /// The rule's parameters in each constituency. It is empty for a plain plurality or two rounds, which the seat rule
    /// and the legal choices express, so that succession and `tamga election second-round` work.
    pub(super) parameters: Vec<Parameters>,
    /// The base of the majority, if the legal choices express it.
    pub(super) majority_base: Option<&'static str>,
    pub(super) has_sex: bool,
}

/// Returns the stated parameters, with a stand-in for each that has no default and is still to be asked for.
fn list_parameters(settings: &ElectionSettings) -> Parameters {
    let stand_ins = list_unstated(&settings.rule, &settings.parameters).into_iter().filter_map(|one| one.to_stand_in());
    stand_ins.chain(drop_absent_parameters(&settings.parameters)).collect()
}

/// Fails if the rule is unknown, or a stated parameter is wrong whatever the tables hold.
pub(super) fn check_rule(settings: &ElectionSettings) -> Result<(), WorkflowError> {
    let mut parameters = list_parameters(settings);
    if settings.rule == "referendum" {
        parameters.insert("proposal".to_owned(), "leading".to_owned());
    }
    let pairs = parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    Rule::parse(&settings.rule, pairs).map(drop).map_err(WorkflowError::from_other)
}

pub(super) fn choose_rules(
    grid: &Grid,
    places: &Places,
    ballots: &[Ballot],
    seats: &[u32],
    settings: &ElectionSettings,
    open: &mut OpenQuestions,
) -> Result<ChosenRules, WorkflowError> {
    let rule = settings.rule.as_str();
    let has_sex = ballots.iter().flatten().all(|one| one.is_woman.is_some());
    if !has_sex && (rule == "reserved-seats" || settings.same_sex_max > 0) {
        return Err(WorkflowError::MissingSex);
    }
    let mut stated = list_parameters(settings);
    stated.retain(|name, value| (name.as_str(), value.as_str()) != ("advancing", "2"));
    let has_reserved = ballots.iter().flatten().any(|one| one.reserved.is_some());
    if has_reserved && settings.parameters.iter().all(|(name, _)| name != "women") {
        stated.remove("women");
    }
    let mut parameters = Vec::new();
    for (ballot, title) in ballots.iter().zip(&places.constituencies) {
        let own = complete_parameters(rule, stated.clone(), ballot, grid, &title.en, open)?;
        Rule::parse(rule, own.iter().map(|(name, value)| (name.as_str(), value.as_str())))
            .map_err(WorkflowError::from_other)?;
        parameters.push(own);
    }
    let majority_base = match (rule, stated.len(), stated.get("base").map(String::as_str)) {
        ("majority", 0, _) | ("majority", 1, Some("valid-ballots")) => Some("valid-ballots"),
        ("majority", 1, Some("all-ballots")) => Some("all-ballots"),
        _ => None,
    };
    let fills_seats = seats.iter().zip(ballots).all(|(seats, ballot)| *seats as usize <= ballot.len());
    if (rule == "plurality" && fills_seats) || majority_base.is_some() {
        parameters.clear();
    }
    Ok(ChosenRules { seats: seats.to_vec(), parameters, majority_base, has_sex })
}

/// Adds the parameters that come from the tables: the reserved seats, and the position of "yes".
fn complete_parameters(
    rule: &str,
    mut parameters: Parameters,
    ballot: &Ballot,
    grid: &Grid,
    constituency: &str,
    open: &mut OpenQuestions,
) -> Result<Parameters, WorkflowError> {
    let reserved: BTreeSet<u32> = ballot.iter().filter_map(|one| one.reserved).collect();
    let proposal = parameters.get("proposal").cloned();
    match rule {
        "reserved-seats" if !parameters.contains_key("women") => {
            if reserved.len() > 1 {
                return Err(WorkflowError::ReservedSeats { constituency: constituency.to_owned() });
            }
            parameters.extend(reserved.first().map(|women| ("women".to_owned(), women.to_string())));
        }
        "plurality" if reserved.iter().any(|women| *women > 0) => return Err(WorkflowError::UnusedReservedSeats),
        "referendum" if proposal.as_deref() != Some("leading") => {
            let is_proposal =
                |text: &String| proposal.as_ref().map_or_else(|| is_yes(text), |name| is_named_by(name, text, false));
            let mut found = ballot.iter().zip(1_u32..).filter(|(one, _)| {
                is_proposal(&one.name)
                    || one.column.is_some_and(|column| is_proposal(&grid.headings[column]))
                    || one.number.is_some_and(|number| is_proposal(&number.to_string()))
            });
            let position = found.next().filter(|_| found.next().is_none()).map(|(_, position)| position.to_string());
            if position.is_none() {
                let names: Vec<&str> = ballot.iter().map(|one| one.name.as_str()).chain(["leading"]).collect();
                open.add(OpenQuestion::new(WorkflowError::MissingProposal, "proposal", &names.join(" | ")));
            }
            parameters.insert("proposal".to_owned(), position.unwrap_or_else(|| "leading".to_owned()));
        }
        _ => {}
    }
    Ok(parameters)
}

pub(super) fn choose_seats(
    grid: &mut Grid,
    places: &Places,
    ballots: &[Ballot],
    settings: &ElectionSettings,
    open: &mut OpenQuestions,
) -> Result<Vec<u32>, WorkflowError> {
    let mut stated: Vec<BTreeSet<u32>> =
        ballots.iter().map(|ballot| ballot.iter().filter_map(|one| one.seats).collect()).collect();
    for column in grid.columns(&Role::Seats) {
        for (row, station) in grid.rows.iter().zip(&places.stations) {
            stated[station.constituency].extend(grid.figure(row, column).ok().map(|seats| seats as u32));
        }
    }
    let find_constituency = places.index_constituencies();
    if let Some((_, seats)) = settings.seats.iter().rfind(|(name, _)| name.is_empty()) {
        stated.fill([*seats].into());
    }
    for (name, seats) in settings.seats.iter().filter(|(name, _)| !name.is_empty()) {
        stated[find_constituency(name)?] = [*seats].into();
    }
    if let Some(seats) = settings.default_seats.filter(|_| stated.iter().all(BTreeSet::is_empty)) {
        stated.fill([seats].into());
    }
    if stated.iter().all(BTreeSet::is_empty) && !matches!(&*settings.rule, "closed-lists" | "reserved-seats") {
        grid.notices.extend((settings.rule == "plurality").then_some(Notice::OneSeat));
        return Ok(vec![1; ballots.len()]);
    }
    let each: Vec<String> = places.constituencies.iter().map(|title| format!("{}=N", title.en)).collect();
    let mut chosen = Vec::new();
    for (seats, title) in stated.iter().zip(&places.constituencies) {
        let only = seats.first().filter(|_| seats.len() == 1);
        if only.is_none() {
            let error = WorkflowError::Seats { constituency: title.en.clone() };
            open.add(OpenQuestion::new(error, "seats", &format!("N | {}", each.join(","))));
        }
        chosen.push(only.copied().unwrap_or(1));
    }
    Ok(chosen)
}
