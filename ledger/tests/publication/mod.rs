//! Ledgers of protocols, and what rules version 6 keeps in the totals of a full election.
mod arrival;
mod counts;
mod definitions;
mod full_elections;
mod powers;
mod secrecy;

use crate::prelude::*;
use crate::rules::{confirm, reasons};
use crate::verdicts::{clean, flagged, refused};
use tamga_ledger::tally::Outcome;

/// A station's counts, in which candidate 1 leads by 20.
const COUNTS: [u64; 5] = [50, 30, 10, 0, 2];

/// Returns a ledger on which all four stations have [`COUNTS`].
fn publish_all(plan: &ProtocolsPlan) -> World {
    let mut world = plan.found();
    for station in 1..=4 {
        assert_eq!(world.publish(station, &COUNTS), clean());
    }
    world
}

fn plan_with_remote_votes() -> ProtocolsPlan {
    let mut plan = ProtocolsPlan::new();
    plan.settings().remote_ballots_max = vec![100];
    plan
}

/// Returns the first constituency's outcome, with its missing and excess ballots.
fn standing(world: &World) -> (Outcome, u64, u64) {
    let result = result(world, 1);
    (result.outcome, result.bound.missing, result.bound.excess)
}
