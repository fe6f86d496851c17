//! Tests the software releases that the organisations approve, and the statements that key holders sign.

use super::check_story_with_more_indexes;
use crate::prelude::*;
use tamga_ledger::kinds::Code;

const INVALID: Verdict = Verdict::Refused(Refusal::ContentInvalid);

fn release(version: &str, digests: &[u8]) -> Governance {
    Governance::Release {
        version: version.to_owned(),
        digests: digests.iter().map(|byte| Digest([*byte; 32])).collect(),
    }
}

/// A release is `[version, digests]`. The version has 1 to 64 ASCII characters, and there are 1 to 16 SHA-256 digests
/// of executables, in strictly ascending order.
#[test]
fn a_release_is_decided_by_the_quorum() {
    let mut world = World::new_2();
    assert_eq!(world.govern(&[1], &release("1.0", &[1])), refused(Refusal::GovernanceQuorum));
    let many: Vec<u8> = (1..=17).collect();
    let long = "v".repeat(65);
    let bad = [
        ("", &[1][..]),
        (&long, &[1]),
        ("1 0", &[1]),
        ("1.0", &[]),
        ("1.0", &[2, 1]),
        ("1.0", &[1, 1]),
        ("1.0", &many),
    ];
    for (version, digests) in bad {
        assert_eq!(world.govern(&[1, 2, 3], &release(version, digests)), INVALID, "{version:?} {digests:?}");
    }
    assert_eq!(world.govern(&[1, 2, 3], &release("1.0-rc.1+x", &many[..16])), clean());
    assert_eq!(world.govern(&[1, 2, 3], &release("1.0-rc.1+x", &[1])), clean());
    let recorded: Vec<usize> = world.state.releases().iter().map(|release| release.digests.len()).collect();
    assert_eq!(recorded, [16, 1]);
    check_story_with_more_indexes(&world);
}

/// The number is limited because every node keeps each release in its state.
#[test]
fn there_are_at_most_256_releases() {
    let mut world = World::new_2();
    for _ in 0..256 {
        assert_eq!(world.govern(&[1, 2, 3], &release("1", &[1])), clean());
    }
    assert_eq!(world.govern(&[1, 2, 3], &release("1", &[])), INVALID, "looked at first");
    assert_eq!(world.govern(&[1, 2, 3], &release("1", &[1])), refused(Refusal::TooManyActs));
}

fn statement(topic: u8, subject: Option<u8>, text: &str) -> Statement {
    Statement {
        topic: Code::from_number(topic),
        subject: Maybe(subject.map(|byte| Digest([byte; 32]))),
        text: text.to_owned(),
    }
}

/// Topic 1 means "this is the program that I run". The signer must be a node, the subject is the SHA-256 of its
/// executable, and the scope is the election.
#[test]
fn a_node_states_which_program_it_runs() {
    let mut world = World::new_2();
    let running = |byte| statement(1, Some(byte), "1.0");
    assert_eq!(world.record(Scope::Election, &[&record_key(1)], &running(1)), INVALID, "an organisation is no node");
    assert_eq!(world.record(Scope::Election, &[&promise_key(1)], &statement(1, None, "1.0")), INVALID);
    assert_eq!(
        world.record(Scope::Election, &[&promise_key(1)], &running(1)),
        clean(),
        "before the definition is there"
    );
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&promise_key(1)], &running(1)), refused(Refusal::ScopeInvalid));
    world.define();
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&promise_key(1)], &running(1)), INVALID);
    assert_eq!(world.record(Scope::Election, &[&promise_key(1)], &running(2)), clean());
    assert_eq!(world.record(Scope::Election, &[&promise_key(2)], &running(3)), clean());

    let newest = |node| world.state.statements()[&(id(&promise_key(node)), Topic::Program.code())].statement.subject.0;
    assert_eq!((newest(1), newest(2)), (Some(Digest([2; 32])), Some(Digest([3; 32]))));
    check_story_with_more_indexes(&world);
}

/// A statement has a topic from 1 to 8, an optional digest as its subject, and at most 256 bytes of text without
/// control characters.
#[test]
fn a_statement_is_short_text_of_one_signer() {
    let mut world = World::new_2();
    let long = "к".repeat(129);
    let bad = [
        statement(0, None, ""),
        statement(9, None, ""),
        statement(2, None, "a probe has to be named"),
        statement(3, None, "two\nlines"),
        statement(3, None, "\u{85}"),
        statement(3, None, &long),
    ];
    for body in &bad {
        assert_eq!(world.record(Scope::Election, &[&record_key(2)], body), INVALID, "{body:?}");
    }
    let good = statement(3, None, &long[2..]);
    let two = world.record(Scope::Election, &[&record_key(1), &record_key(2)], &good);
    assert_eq!(two, refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.record(Scope::Election, &[&record_key(2)], &good), clean());
    assert_eq!(world.record(Scope::Election, &[&record_key(2)], &statement(2, Some(1), "")), clean());
    check_story_with_more_indexes(&world);
}
