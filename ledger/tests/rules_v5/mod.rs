//! Version 5 of the rules, and the measures that protect version 4 from the same faults. Each test tells one story that
//! the election simulator also finds.
mod corrections;
mod definitions;
mod delegation;
mod documents;
mod hidden_counts;
mod keys;
mod lists;
mod paper_audit;
mod parallel;
pub(crate) mod pile_counts;
mod recovery;
mod seals;
mod secrecy;
pub(crate) mod sizes;

use crate::prelude::*;
use crate::rules_v4::certain::{counted, evening};
use tamga_ledger::tally::Cause;

pub(crate) const QUORUM: [u32; 3] = [2, 3, 4];

pub(crate) fn under(rules: u32, mut plan: Plan4) -> Plan4 {
    plan.founding.rules = rules;
    plan
}

pub(crate) fn reasons(causes: &[Cause]) -> Vec<Reason> {
    causes.iter().map(|cause| cause.reason).collect()
}

/// Records an act that these organisations sign.
pub(crate) fn enact(world: &mut World, organisations: &[u32], scope: Scope, effect: ActEffect) -> Verdict {
    let act = legal_act(&world.leaves.len().to_string(), Issuer::Supreme, effect);
    world.by_organisations(organisations, scope, &act)
}

/// Confirms a unit's hand protocol in force.
pub(crate) fn confirm(world: &mut World, organisations: &[u32], unit: UnitId) -> Verdict {
    let protocol = world.state.unit(unit).unwrap().protocol(Basis::Hand).unwrap().id;
    enact(world, organisations, Scope::Unit(unit), ActEffect::Confirm { protocol })
}

/// Returns why a node would turn this record away although the rules accept it.
fn turned_away<B: Body>(world: &mut World, scope: Scope, keys: &[SigningKey], body: &B) -> Option<Refusal> {
    let keys: Vec<_> = keys.iter().collect();
    let signed = world.draft(scope, &keys, body).sign(&keys).unwrap();
    world.state.draft_admission_refusal(world.time_ms, &signed.record)
}
