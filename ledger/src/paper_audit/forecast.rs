//! Predicts an audit's work before the election, by estimating it for invented protocols.
//!
//! The invented stations all have the same roll, turnout and shares. The number of draws hardly depends on that, but
//! real stations differ in size, so a real sample has somewhat fewer units with somewhat more ballots.

use super::assertion::{Assertion, Claim, Contest, Inequality};
use super::batch::{Batch, find_unrecorded_max};
use super::estimate::{Estimate, Workload, chance_of_being_drawn};
use super::examination::is_most_of;
use super::method::{choose_stake, method_for_turnout};
use super::population::Population;
use super::risk::StoppingRule;
use super::{MILLION, ONE};
use crate::definition::{Base, Definition};
use crate::kinds::{AuditMethod, Constituency, Station};
use crate::record::UnitId;
use crate::tally::{Outcome, seats_with_lots};

/// Estimates, ahead of an election, how much counting a plan without a method will need. It assumes `units` units of
/// equal size, and that only the lead of one candidate over another matters. `margin_ppm` is that lead, in parts per
/// million of all ballots.
#[must_use]
pub fn forecast(margin_ppm: u32, units: u32, risk_limit_ppm: u32) -> Estimate {
    let total_weight = weigh_lead(margin_ppm, ONE);
    estimate_equal_units(total_weight, units, StoppingRule::new(risk_limit_ppm, None))
}

/// Like [`forecast`], for the [default method](crate::paper_audit::default_method) and a turnout of at most two thirds.
#[must_use]
pub fn forecast_default_method(margin_ppm: u32, units: u32, risk_limit_ppm: u32) -> Estimate {
    let total_weight = weigh_lead(margin_ppm, ONE * 3 / 2);
    let method = AuditMethod::new(choose_stake(total_weight), 0, 0);
    estimate_equal_units(total_weight, units, StoppingRule::new(risk_limit_ppm, Some(method)))
}

/// Returns the total weight for a lead. The units can overstate it by the lead itself plus all that they can hold,
/// which is `capacity` times the reported ballots.
fn weigh_lead(margin_ppm: u32, capacity: u128) -> u128 {
    if margin_ppm == 0 { 0 } else { ONE + (capacity * u128::from(MILLION)).div_ceil(margin_ppm.into()) }
}

fn estimate_equal_units(total_weight: u128, units: u32, rule: StoppingRule) -> Estimate {
    let drawn = |draws| (u128::from(units) * chance_of_being_drawn(1, units.max(1).into(), draws)).div_ceil(ONE);
    let sample = rule.clean_sample(total_weight).filter(|(draws, _)| !is_most_of(drawn(*draws), units.into()));
    Estimate {
        constituency: 0,
        smallest_margin: None,
        closest_claim: None,
        units,
        draws: sample.map(|(draws, _)| draws),
        expected_units: sample.map_or(units, |(draws, _)| drawn(draws) as u32),
        expected_ballots: 0,
        risk_ppm: sample.map_or(0, |(_, risk_ppm)| risk_ppm),
    }
}

/// How the votes are expected to fall. All figures are in parts per million of a constituency's ballots.
#[derive(Debug, Clone)]
pub enum ExpectedVotes {
    /// The smallest lead that decides a seat.
    Lead(u32),
    /// The shares by ballot position. The candidates who are not listed split the rest equally. If all are listed, the
    /// rest is invalid.
    Shares(Vec<u32>),
}

/// An election as it is expected to turn out.
#[derive(Debug, Clone)]
pub struct ExpectedElection<'a> {
    /// The stations and ballots.
    pub definition: &'a Definition,
    /// The constituencies to audit.
    pub constituencies: Vec<&'a Constituency>,
    /// How the votes are expected to be divided.
    pub votes: ExpectedVotes,
    /// The number of voters on all rolls.
    pub voters: u32,
    /// The expected turnout, in parts per million.
    pub turnout_ppm: u32,
    /// The share of the ballots that are cast in hidden cells at other stations, where the definition has such cells.
    pub remote_ppm: u32,
}

/// One constituency's invented protocols.
struct Protocols {
    assertions: Vec<Assertion>,
    /// Each station of the constituency, with its roll and its counts.
    halls: Vec<(u32, u64, Vec<u64>)>,
    /// Each other station that serves the constituency's voters, with its number of their ballots.
    cells: Vec<(u32, u64)>,
}

impl ExpectedElection<'_> {
    /// Returns the method that [`default_method`](crate::paper_audit::default_method) would give for this election.
    #[must_use]
    pub fn default_method(&self) -> AuditMethod {
        let mut method = method_for_turnout(self.turnout_ppm.into(), MILLION.into());
        if let [only] = self.definition.constituencies() {
            method.stake_ppm = choose_stake(self.invent_protocols(only).population(Some(method)).total_weight());
        }
        method
    }

    /// Estimates the work of a plan for this election.
    #[must_use]
    pub fn estimate(&self, risk_limit_ppm: u32, method: Option<AuditMethod>) -> Workload {
        let protocols: Vec<_> =
            self.constituencies.iter().map(|one| (one.number, self.invent_protocols(one))).collect();
        let populations = protocols.iter().map(|(number, protocols)| (*number, protocols.population(method)));
        let mut workload = Workload::new(populations, StoppingRule::new(risk_limit_ppm, method));
        if matches!(self.votes, ExpectedVotes::Lead(_)) {
            workload.constituencies.iter_mut().for_each(|estimate| estimate.closest_claim = None);
        }
        workload
    }

    fn invent_protocols(&self, constituency: &Constituency) -> Protocols {
        let definition = self.definition;
        let stations = || definition.stations().values();
        let homes: Vec<u32> =
            stations().filter(|one| one.constituency == constituency.number).map(|one| one.number).collect();
        let is_host = |station: &&Station| {
            definition.shown_constituency(station.number) != constituency.number
                && homes.first().is_some_and(|home| definition.admits(station.number, *home))
        };
        let hosts: Vec<u32> = stations().filter(is_host).map(|station| station.number).collect();
        let all_homes = stations().filter(|station| station.constituency != 0).count();
        let roll = u64::from(self.voters) * homes.len() as u64 / all_homes.max(1) as u64;
        let counts = self.expect_counts(constituency, take_share(roll, self.turnout_ppm));
        let remote_ppm = if hosts.is_empty() { 0 } else { self.remote_ppm };
        let local: Vec<u64> = counts.iter().map(|count| count - take_share(*count, remote_ppm)).collect();
        let remote = counts.iter().sum::<u64>() - local.iter().sum::<u64>();
        let hall = |(place, station): (usize, &u32)| {
            let counts = local.iter().map(|count| split(*count, place, homes.len())).collect();
            (*station, split(roll, place, homes.len()), counts)
        };
        let cell = |(place, station): (usize, &u32)| (*station, split(remote, place, hosts.len()));
        Protocols {
            assertions: match self.votes {
                ExpectedVotes::Lead(_) => vec![assert_lead(&counts)],
                ExpectedVotes::Shares(_) => assert_outcome(definition, constituency, &counts, roll),
            },
            halls: homes.iter().enumerate().map(hall).collect(),
            cells: hosts.iter().enumerate().map(cell).collect(),
        }
    }

    /// Returns the counts by ballot position, or those of a winner and a loser if only their lead is known.
    fn expect_counts(&self, constituency: &Constituency, ballots: u64) -> Vec<u64> {
        let shares = match &self.votes {
            ExpectedVotes::Lead(lead_ppm) => {
                let loser = (ballots - take_share(ballots, *lead_ppm)) / 2;
                return vec![ballots - loser, loser];
            }
            ExpectedVotes::Shares(shares) => shares,
        };
        let positions = constituency.positions();
        let mut counts: Vec<u64> = shares.iter().take(positions).map(|share| take_share(ballots, *share)).collect();
        let rest = ballots.saturating_sub(counts.iter().sum());
        let unlisted = constituency.candidates.len().saturating_sub(counts.len());
        counts.extend((0..unlisted).map(|place| split(rest, place, unlisted)));
        counts.resize(positions, 0);
        if let Some(invalid) = counts.last_mut().filter(|_| unlisted == 0) {
            *invalid += rest;
        }
        counts
    }
}

impl Protocols {
    fn population(&self, method: Option<AuditMethod>) -> Population<'_> {
        let unit = |station: u32| UnitId { station, unit: 1 };
        let halls = self.halls.iter().map(|(station, roll, counts)| {
            let batch = Batch::from_counts(unit(*station), counts);
            Batch { unrecorded_max: find_unrecorded_max(*roll, batch.ballots, method), ..batch }
        });
        let cells = self.cells.iter().map(|&(station, ballots)| Batch {
            unit: unit(station),
            counts: None,
            ballots,
            ballots_max: ballots,
            line: ballots,
            line_max: ballots,
            unrecorded_max: 0,
        });
        Population::new(self.assertions.clone(), halls.chain(cells).collect())
    }
}

fn take_share(total: u64, ppm: u32) -> u64 {
    total * u64::from(ppm.min(MILLION)) / u64::from(MILLION)
}

/// Returns one of `parts` nearly equal parts that add up to `total`.
const fn split(total: u64, place: usize, parts: usize) -> u64 {
    total * (place as u64 + 1) / parts as u64 - total * place as u64 / parts as u64
}

fn assert_lead(counts: &[u64]) -> Assertion {
    let inequality = Inequality { votes: vec![1, -1], ..Inequality::default() };
    Assertion { claim: Claim::Outranks { winner: 1, loser: 2 }, margin: inequality.weigh(counts), inequality }
}

/// Returns the assertions of the outcome that `counts` give. A tie leaves a margin too small for any sample.
fn assert_outcome(definition: &Definition, constituency: &Constituency, counts: &[u64], roll: u64) -> Vec<Assertion> {
    let mut outcomes = Vec::new();
    if Contest::new(definition, constituency, Outcome::Elected, counts).against_all_fails {
        outcomes.push(Outcome::FailedAgainstAll);
    }
    outcomes.push(Outcome::Elected);
    if definition.needs_majority() {
        outcomes.push(if definition.is_second_round() { Outcome::FailedNoMajority } else { Outcome::SecondRound });
    }
    let base = if definition.choices().majority_base == Base::Roll { roll } else { counts.iter().sum() };
    let lots = [constituency.candidates.iter().map(|candidate| candidate.position).collect::<Vec<u32>>()];
    let mut assertions = Vec::new();
    for outcome in outcomes {
        let contest = Contest::new(definition, constituency, outcome, counts);
        let seats = seats_with_lots(contest.candidates, counts, contest.places, contest.same_sex_max, &lots);
        let named = seats.positions().unwrap_or_default();
        assertions = Contest { named: &named, base: [base, base], ..contest }.assertions();
        if assertions.iter().all(|assertion| assertion.margin > 0) {
            break;
        }
    }
    assertions
}
