//! The guards of rules version 6, and what nodes do about the same faults on older ledgers.
mod boxes;
mod late_admissions;
mod photographs;
mod recounts;

use crate::prelude::*;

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
