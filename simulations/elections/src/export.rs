//! Writes a seed's story as a properly signed ledger, so that another implementation can check it.

use crate::generate::{generate, generate_publication};
use crate::invariants::Watch;
use crate::remedy::apply_remedy;
use crate::scenario::Scenario;
use crate::story::Move;
use crate::world::World;
use serde_json::{Value, json};
use tamga_ledger::kinds::Stage;
use tamga_ledger::quorum::{QuorumDecision, QuorumStatement};
use tamga_ledger::state::State;
use tamga_ledger::testing::certain_results;
use tamga_test_election::{self as kit, audited::audited};

/// Plays a seed with real signatures and limits. Returns the entries and confidential bodies in hex, the results and
/// the paper audit at two sizes, and the number of findings of Tamga's own auditor with and without the bodies.
/// A second round is left out.
#[must_use]
pub fn export_seed(rules: u32, seed: u64) -> Value {
    export_story(rules, seed, generate(seed, rules))
}

/// Like [`export_seed`], for the seed's ledger of protocols.
#[must_use]
pub fn export_publication_seed(seed: u64) -> Value {
    export_story(6, seed, generate_publication(seed))
}

fn export_story(rules: u32, seed: u64, (scenario, moves): (Scenario, Vec<Move>)) -> Value {
    let mut world = World::new(&scenario, rules, true);
    moves.iter().take_while(|step| **step != Move::SecondRound).for_each(|step| world.play(step));
    let mut snapshots = vec![snapshot(world.state())];
    if !world.is_sealed(Stage::Archive) {
        apply_remedy(&mut world, &mut Watch::default());
        snapshots.push(snapshot(world.state()));
    }
    describe_ledger(seed, world.ledger(), &snapshots)
}

pub(crate) fn describe_ledger(seed: u64, ledger: &kit::World, snapshots: &[Value]) -> Value {
    let kit::World { state, leaves, .. } = ledger;
    let election = state.election().unwrap();
    json!({
        "seed": seed,
        "rules": state.rules(),
        "election": state.election_id(),
        "entries": leaves.iter().map(|leaf| hex::encode(&leaf.entry)).collect::<Vec<_>>(),
        "bodies": leaves.iter().map(|leaf| hex::encode(&leaf.confidential)).collect::<Vec<_>>(),
        "snapshots": snapshots,
        "findings": ([true, false].map(|with_bodies| audited(election, ledger, with_bodies).findings.len())),
    })
}

pub(crate) fn snapshot(state: &State) -> Value {
    json!({
        "size": state.size().get(),
        "results": certain_results(state),
        "assessment": tamga_ledger::testing::assess(state),
        "paper_audit": tamga_paper_audit::status(state),
        "quorum": {
            "final": state.quorum_decisions().map(describe_decision).collect::<Vec<_>>(),
            "contradictions": state.quorum_contradictions().iter().map(describe_decision).collect::<Vec<_>>(),
        },
    })
}

fn describe_decision(QuorumDecision { statement, leaf, time_ms, .. }: &QuorumDecision) -> Value {
    let QuorumStatement { question, answer, subject } = statement;
    json!({ "question": question, "answer": answer, "subject": subject, "leaf": leaf, "time_ms": time_ms })
}
