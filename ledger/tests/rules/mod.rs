//! Tests of the rules, by subject. Each file tests one guarantee, usually by attacking it as a single party with real
//! keys. A test names the rules versions that it runs under.

pub(crate) mod admissions;
pub(crate) mod clock;
mod codes;
pub(crate) mod definitions;
pub(crate) mod keys;
pub(crate) mod outcomes;
pub(crate) mod paper_audit;
pub(crate) mod protocols;
pub(crate) mod quorum;
pub(crate) mod quotas;
mod record_formats;
mod retention;
pub(crate) mod seals;
pub(crate) mod secrecy;
mod shared_log_key;
mod statements;
mod succession;
pub(crate) mod units;

use crate::prelude::*;
use kit::audited::audited;
use tamga_ledger::tally::Cause;

/// Returns the id of the last record.
pub(crate) fn last_id(world: &World) -> RecordId {
    world.leaves.last().unwrap().id
}

/// Checks what must hold at the end of every test: an auditor gets the same verdicts and roots with or without
/// confidential bodies, and a node that restarts from its saved state has the same state.
pub(crate) fn check_story(world: &World) {
    disk_index::judge_again(world, 0);
    let election = world.state.election().unwrap();
    for with_bodies in [true, false] {
        assert_eq!(audited(election, world, with_bodies).findings, [], "with bodies: {with_bodies}");
    }
    let step = world.state.save(&Mark::new(), None);
    let head = step.head.expect("one step is enough for a small ledger");
    let loaded = state_cache::load(&head, &mut step.append.as_slice(), &world.state.election_id()).unwrap();
    assert_eq!(format!("{:?}", loaded.state), format!("{:?}", world.state));
}

/// Returns a ledger with a Voting seal, whose only station admitted ten voters and scanned their ballots.
pub(crate) fn closed_world(rules: u32) -> World {
    let mut world = World::open_4(&under(rules, Plan4::new()), &[1]);
    world.admit(1, 1, 0..10);
    world.close_4(1, [10, 0]);
    assert!(world.seal_voting_4().is_accepted());
    world
}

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

/// Returns what stops a record: its verdict under version 6, and before that only a node.
fn objection(world: &World, keys: &[SigningKey], record: &Record) -> Option<RefusalKind> {
    let verdict = world.state.exact_refusal(world.time_ms, &record.to_bytes());
    if world.state.rules() >= 6 {
        return verdict;
    }
    assert_eq!(verdict, None, "the verdicts of released versions never change");
    let submission = Submission::public(record.sign(&keys.iter().collect::<Vec<_>>()).unwrap());
    let authentic = authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap();
    world.state.reason_to_turn_away(world.time_ms, &authentic)
}

/// Like [`check_story`], and judges the ledger again with two more on-disk indexes.
fn check_story_with_more_indexes(world: &World) {
    (1..3).for_each(|seed| disk_index::judge_again(world, seed));
    check_story(world);
}
