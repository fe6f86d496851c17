//! Tests a quorum's statement: whose signatures count, and that its first answer is final.

use crate::prelude::*;
use tamga_ledger::quorum::QuorumStatement;

fn successor(digest: u8) -> QuorumStatement {
    let subject = Some(Digest([digest; 32]));
    QuorumStatement { question: "successor".to_owned(), answer: "a = b".to_owned(), subject }
}

/// Has each of these organisations sign a Statement of its own.
pub(crate) fn sign_each(world: &mut World, organisations: &[u32], statement: &Statement) {
    for organisation in organisations {
        assert_eq!(world.record(Scope::Election, &[&record_key(*organisation)], statement), clean());
    }
}

#[test]
fn first_complete_answer_is_final_and_a_later_one_is_a_contradiction() {
    let mut world = closed_world(6);
    let [first, second] = [1, 2].map(successor);
    sign_each(&mut world, &[1, 2], &second.to_statement());
    sign_each(&mut world, &[2, 3, 3], &first.to_statement());
    assert_eq!(world.state.quorum_answer("successor"), None, "a repeated signature counts once");

    sign_each(&mut world, &[4], &first.to_statement());
    let leaf = world.leaves.len() as u64 - 1;
    sign_each(&mut world, &[1], &first.to_statement());
    assert_eq!(world.state.list_joint_signers(&first.to_statement()).len(), 4);
    assert_eq!(world.state.quorum_contradictions(), []);

    sign_each(&mut world, &[3, 4], &second.to_statement());
    let decision = world.state.quorum_decision(&first).unwrap();
    assert_eq!((decision.leaf, decision.organisations.len()), (leaf, 3));
    assert_eq!(world.state.quorum_decision(&second), None);
    let contradictions: Vec<_> =
        world.state.quorum_contradictions().iter().map(|one| (&one.statement, one.leaf)).collect();
    assert_eq!(contradictions, [(&second, leaf + 2)]);
    check_story(&world);
}

#[test]
fn only_record_keys_count_and_only_for_the_whole_election() {
    let mut world = closed_world(6);
    let statement = QuorumStatement::start_retention();
    let body = statement.to_statement();
    sign_each(&mut world, &[1, 2], &body);
    assert_eq!(world.record(Scope::Election, &[&promise_key(3)], &body), clean());
    assert_eq!(world.record(Scope::Station(1), &[&record_key(3)], &body), clean());
    sign_each(&mut world, &[3], &Statement { topic: Code::from_number(6), ..body.clone() });
    sign_each(&mut world, &[3], &Statement { subject: Maybe(Some(Digest([0; 32]))), ..body.clone() });
    assert_eq!(world.state.quorum_decisions().count(), 0);
    sign_each(&mut world, &[3], &body);
    assert!(world.state.quorum_decision(&statement).is_some());
}

#[test]
fn statements_have_the_specified_text() {
    assert_eq!(QuorumStatement::reject_later_records().to_statement().text, "quorum: archive = reject later records");
    assert_eq!(QuorumStatement::start_retention().to_statement().text, "quorum: retention = start");
    assert_eq!(QuorumStatement::from_statement(&successor(1).to_statement()), Some(successor(1)));
}
