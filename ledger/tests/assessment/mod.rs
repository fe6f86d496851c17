//! The assessment of docs/reference/assessment.md.
#![allow(clippy::unwrap_used, reason = "test code")]

mod accounts;
mod checker;
mod claims;
mod declarations;
mod every_figure;
mod exports;
mod fewest;
mod figures;
mod lists;
mod lone;
mod national;
mod oracle;
mod paper;
mod parallel;
mod parties;
mod rejection;
mod sample;
mod scanners;
mod timing;

use crate::counting::define_rule;
use crate::rules::outcomes::certain::{EMPTY, counted, evening, file, presidential};
use crate::rules::{QUORUM, check_story, confirm, enact, last_id, under};
use itertools::Itertools as _;
use tamga_ledger::assessment::*;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{ActEffect, Basis, Code, Statement};
use tamga_ledger::record::Scope;
use tamga_ledger::tally::{Outcome, Reason};
use tamga_ledger::testing::{Assessment, assess, assess_contests};
use tamga_ledger::verdict::Verdict;
use tamga_test_election::planned::{Plan4, protocol_4};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{self as kit, World, unit};

/// With these counts at station 1 and [`SECOND`] at station 2, candidate 3 wins by 34 to 26.
const TRUE: [u64; 5] = [10, 0, 20, 0, 0];
/// With these counts instead, candidate 1 wins by 36 to 24.
const SWAPPED: [u64; 5] = [20, 0, 10, 0, 0];
const SECOND: [u64; 5] = [16, 0, 14, 0, 0];

#[track_caller]
fn accepted(verdict: Verdict) {
    assert!(verdict.is_accepted(), "{verdict}");
}

/// Returns a counted presidential election with these counts at station 1.
fn election(rules: u32, first: [u64; 5]) -> World {
    counted(&under(rules, presidential()), [first, SECOND, EMPTY])
}

/// Plans a ledger of protocols with a counting rule. The other arguments are those of [`ProtocolsPlan::with_stations`].
fn plan_with_rule(rule: &str, candidates: &[u32], stations: &[(u32, u32)]) -> ProtocolsPlan {
    let mut plan = ProtocolsPlan::with_stations(candidates, stations);
    plan.extra.presentation = None;
    plan.extra.counting_rules = vec![define_rule(rule)];
    plan
}

/// Has an organisation vouch for a record with a statement.
fn endorse(world: &mut World, organisation: u32, record: RecordId) {
    let statement =
        Statement { topic: Code::from_number(5), subject: Maybe(Some(Digest(record.0))), text: String::new() };
    accepted(world.by_organisations(&[organisation], Scope::Election, &statement));
}

fn last_leaf(world: &World) -> u64 {
    world.state.size().get() - 1
}

/// Returns the first contest, after checking that its doubts and its dispute agree with its standing.
fn contest(world: &World) -> ContestAssessment {
    let contest = assess_contests(&world.state, &world.state.legal()).remove(0);
    assert_eq!(contest.dispute.is_some(), contest.standing >= Standing::Disputed);
    assert_eq!(contest.dispute.is_none(), contest.result.doubts.is_empty());
    contest
}

fn standing(world: &World) -> Standing {
    contest(world).standing
}

fn station(world: &World, number: u32) -> UnitAssessment {
    assess_unit(&world.state, &world.state.legal(), unit(number))
}

fn statuses(world: &World, source: Source) -> Vec<AccountStatus> {
    station(world, 1).accounts.iter().filter(|account| account.source == source).map(|one| one.status).collect()
}

/// Returns the station, votes, reason and step of each disputed unit. The remote total is station 0.
fn disputed(world: &World) -> Vec<(u32, u64, Reason, Step)> {
    let units = contest(world).dispute.into_iter().flat_map(|dispute| dispute.units);
    units.map(|one| (one.unit.map_or(0, |unit| unit.station), one.votes, one.reason, one.step)).collect()
}
