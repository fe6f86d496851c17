//! In any order of arrival, the outcome is called exactly when the missing stations can no longer change it.
//!
//! The oracle gives all their voters to each candidate in turn, and compares the outcomes.

use super::*;
use itertools::Itertools as _;
use rayon::prelude::*;
use std::cmp::Reverse;
use tamga_ledger::irregularities::ballot_balances;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Authentic, Submission, authenticate};
use tamga_ledger::tally::CertainResult;
use tamga_ledger::testing::certain_results;
use tamga_test_election::tools::data_path;

/// The winner's position, or the two who advance in ascending order. `None` while that is open.
type Call = Option<Vec<u32>>;

struct Row {
    constituency: usize,
    electorate: u64,
    took_part: u64,
    invalid: u64,
    votes: Vec<u64>,
}

struct Table {
    rows: Vec<Row>,
    needs_majority: bool,
    official: Vec<Call>,
}

impl Table {
    fn decide(&self, votes: &[u64]) -> Call {
        let ranked = votes.iter().copied().zip(1..).sorted_by_key(|one| Reverse(one.0)).collect_vec();
        let places = if self.needs_majority && 2 * ranked[0].0 <= votes.iter().sum() { 2 } else { 1 };
        let is_clear = ranked[places - 1].0 > ranked.get(places).map_or(0, |next| next.0);
        is_clear.then(|| ranked[..places].iter().map(|one| one.1).sorted().collect())
    }

    fn call_in_worst_case(&self, votes: &[u64], missing: u64) -> Call {
        let now = self.decide(votes);
        let survives = |favoured: usize| {
            let mut votes = votes.to_vec();
            votes[favoured] += missing;
            self.decide(&votes) == now
        };
        if (0..votes.len()).all(survives) { now } else { None }
    }

    fn rows_of(&self, constituency: usize) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(move |row| row.constituency == constituency)
    }

    fn count_candidates(&self) -> Vec<u32> {
        (1..=self.official.len()).map(|number| self.rows_of(number).next().unwrap().votes.len() as u32).collect()
    }

    /// Founds the ledger and signs every row once. Each key signs no more than fit its window of sequence numbers, so
    /// that the records are valid in any order.
    fn sign(&self) -> (State, Vec<Authentic>) {
        let stations = self.rows.iter().map(|row| (row.constituency as u32, row.electorate as u32)).collect_vec();
        let mut plan = ProtocolsPlan::with_stations(&self.count_candidates(), &stations);
        plan.majority = self.needs_majority;
        // A table's candidates all stood to the end.
        plan.untidy.withdrawn = None;
        plan.settings().publishes_every_station = true;
        let mut world = plan.found();
        let mut records = Vec::new();
        for (seed, rows) in (500_000..).zip(self.rows.chunks(250)) {
            let key = key(seed);
            assert_eq!(world.by_organisations(&[1], Scope::Election, &world.daily_delegation(1, &key)), clean());
            for row in rows {
                let station = records.len() as u32 + 1;
                let counts = [&row.votes[..], &[0, row.invalid]].concat();
                let body = world.published_protocol(station, Basis::Hand, row.took_part, &counts);
                let signed = world.draft(Scope::Unit(unit(station)), &[&key], &body).sign(&[&key]).unwrap();
                let bytes = Submission::public(signed).to_bytes();
                records.push(authenticate(&bytes, &world.state.election_id(), &world.state).unwrap());
            }
        }
        (world.state, records)
    }

    /// Files the records in one order, and returns the final state. The ledger is asked just before and after each of
    /// the oracle's calls, and at regular intervals, which in a small table means after every record.
    fn replay(&self, mut state: State, records: &[Authentic], seed: usize) -> State {
        let mut votes = self.count_candidates().into_iter().map(|count| vec![0; count as usize]).collect_vec();
        let electorate = |number| self.rows_of(number).map(|row| row.electorate).sum::<u64>();
        let mut missing = (1..=votes.len()).map(electorate).collect_vec();
        let mut calls = vec![None; votes.len()];
        let order = (0..records.len())
            .sorted_by_cached_key(|index| *blake3::hash(format!("{seed} {index}").as_bytes()).as_bytes());
        for (step, index) in order.enumerate() {
            let row = &self.rows[index];
            let own = row.constituency - 1;
            votes[own].iter_mut().zip(&row.votes).for_each(|(sum, count)| *sum += count);
            missing[own] -= row.electorate;
            let call = self.call_in_worst_case(&votes[own], missing[own]);
            let is_news = call != calls[own];
            if is_news || step.is_multiple_of(records.len().div_ceil(12)) {
                assert_eq!(read_calls(&state), calls, "seed {seed}, before step {step}");
            }
            state.integrate(EMBARGO_MS, records[index].clone());
            if is_news {
                assert_eq!(call, self.official[own], "seed {seed}, step {step}");
                calls[own] = call;
                assert_eq!(read_calls(&state), calls, "seed {seed}, after step {step}");
            }
        }
        assert_eq!(read_calls(&state), self.official);
        for (result, votes) in certain_results(&state).iter().zip(votes) {
            assert!(result.counts.starts_with(&votes) && result.bound.total() == 0 && result.doubts.is_empty());
        }
        state
    }

    fn check_orders(&self, orders: usize) -> State {
        let (founded, records) = self.sign();
        (1..orders).into_par_iter().for_each(|seed| drop(self.replay(founded.clone(), &records, seed)));
        self.replay(founded, &records, 0)
    }
}

fn read_calls(state: &State) -> Vec<Call> {
    let named = |result: &CertainResult| {
        result.elected.iter().chain(&result.advancing).map(|one| one.position).sorted().collect()
    };
    certain_results(state).iter().map(|result| result.is_decided().then(|| named(result))).collect()
}

/// Reads a table of outside data without its heading. None of these files quotes a cell.
fn read_cells(name: &str) -> Vec<Vec<String>> {
    let text = std::fs::read_to_string(data_path("elections").join(name)).unwrap();
    text.lines().skip(1).map(|line| line.split(',').map(str::to_owned).collect()).collect()
}

fn parse_figures(cells: &[String]) -> Vec<u64> {
    cells.iter().filter(|cell| !cell.is_empty()).map(|cell| cell.parse().unwrap()).collect()
}

fn read_georgia(round: u32, official: &[u32]) -> Table {
    let row = |cells: &Vec<String>| {
        let [main, special, took_part, invalid] = [3, 4, 5, 6].map(|column| cells[column].parse::<u64>().unwrap());
        Row { constituency: 1, electorate: main + special, took_part, invalid, votes: parse_figures(&cells[7..]) }
    };
    let rows = read_cells(&format!("ge-2018-president/round{round}.csv")).iter().map(row).collect();
    Table { rows, needs_majority: round == 1, official: vec![Some(official.to_vec())] }
}

fn read_taiwan() -> Table {
    let row = |cells: &Vec<String>| {
        let figures = parse_figures(&cells[3..]);
        Row {
            constituency: cells[0].parse().unwrap(),
            electorate: figures[0],
            took_part: figures[1..].iter().sum(),
            invalid: figures[1],
            votes: figures[2..].to_vec(),
        }
    };
    let winner = |candidates: &[Vec<String>]| {
        Some((1..).zip(candidates).filter(|(_, cells)| cells[7] == "elected").map(|(position, _)| position).collect())
    };
    let official = read_cells("tw-2009-magistrates/official.csv").chunk_by(|a, b| a[0] == b[0]).map(winner).collect();
    Table {
        rows: read_cells("tw-2009-magistrates/stations.csv").iter().map(row).collect(),
        needs_majority: false,
        official,
    }
}

fn check_real_elections(orders: usize) {
    // Vashadze and Zourabichvili advance, and she wins.
    let first_round = read_georgia(1, &[4, 20]).check_orders(orders);
    let result = certain_results(&first_round).remove(0);
    assert_eq!((result.counts[3], result.counts[19], result.turnout.voters), (601_224, 615_572, 1_647_878));
    let balances = ballot_balances(&first_round);
    assert_eq!([balances.surplus.len(), balances.shortfalls.len(), balances.above_ceiling.len()], [16, 445, 0]);
    // One more protocol closes the spare.
    assert_eq!(first_round.counts().by_kind[&Kind::Protocol], [3_678 + 1, 16, 0]);
    read_georgia(2, &[2]).check_orders(orders);
    read_taiwan().check_orders(orders);
}

/// Invents two constituencies. Candidate 1 has a majority in the first, and candidate 3 only leads in the second.
fn invent(stations: usize, needs_majority: bool) -> Table {
    let votes = [[9, 1, 0], [7, 0, 4], [2, 4, 1], [1, 2, 9], [6, 0, 2], [3, 3, 2]];
    let row = |(index, votes): (usize, &[u64; 3])| {
        let took_part = votes.iter().sum::<u64>() + 1;
        let electorate = took_part + index as u64 % 5;
        Row { constituency: index % 2 + 1, electorate, took_part, invalid: 1, votes: votes.to_vec() }
    };
    let official = vec![Some(vec![1]), Some(if needs_majority { vec![1, 3] } else { vec![3] })];
    Table { rows: votes.iter().cycle().take(stations).enumerate().map(row).collect(), needs_majority, official }
}

#[test]
fn invented_outcome_is_called_as_early_as_possible_in_200_orders() {
    invent(12, false).check_orders(200);
    invent(60, true).check_orders(200);
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn real_outcomes_are_called_as_early_as_possible_in_one_order() {
    check_real_elections(1);
}

#[test]
#[ignore = ".ci/release: needs outside data"]
fn real_outcomes_are_called_as_early_as_possible_in_200_orders() {
    check_real_elections(200);
}

#[test]
#[ignore = ".ci/release: signs 50,000 protocols"]
fn ledger_of_50_000_stations_is_founded_and_counted() {
    invent(50_000, true).check_orders(1);
}
