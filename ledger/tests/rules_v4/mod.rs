//! Version 4 of the rules. Each file tests one guarantee, usually by attacking it as a single party with real keys.

use crate::prelude::*;
use kit::audited::audited;

mod admissions;
mod capacity;
mod carry_over;
mod cell_proofs;
pub(crate) mod certain;
mod clock;
pub(crate) mod court;
mod definitions;
mod embargo;
pub(crate) mod evidence;
mod holders;
mod paper_audit;
mod protocols;
mod releases;
mod replacements;
mod scanners;
mod signatures;
mod stubs;
mod territories;
mod visitors;

pub(crate) use crate::verdicts::{clean, flagged, refused};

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
