//! Small ledgers that end with a definition part, and a version 1 ledger that does not know the new record formats.

use super::{CLOSES_MS, statement};
use crate::prelude::*;
use tamga_ledger::definition::part_digest;
use tamga_ledger::kinds::{ClosureReason, PartKind, Stage};

pub fn ledgers() -> Value {
    let one_seat = constituencies(1);
    let two_seats = constituencies(2);
    let rule = parts()[3].clone();
    let majority = |rule: u8| DefinitionPart {
        part_kind: PartKind::MajorityRule.code(),
        number: 0,
        content: codec::encode(&[rule]),
    };
    let mut first = ledger(1, vec![majority(1)], &[refused(107)]);
    unknown(&mut first);
    let ledgers = [
        ("version 1 has no majority", first),
        ("a rule that there is not", ledger(2, vec![majority(2)], &[refused(107)])),
        ("the rule twice", ledger(2, vec![majority(1), majority(1)], &[clean(), refused(107)])),
        (
            "two seats, the rule last",
            ledger(2, vec![rule.clone(), two_seats.clone(), majority(1)], &[clean(), clean(), refused(107)]),
        ),
        (
            "two seats, the rule first",
            ledger(2, vec![majority(1), rule.clone(), two_seats], &[clean(), clean(), refused(107)]),
        ),
        ("one seat", ledger(2, vec![majority(1), rule, one_seat.clone()], &[clean(), clean(), clean()])),
        ("one seat, and no seat rule", ledger(2, vec![one_seat, majority(1)], &[clean(), refused(107)])),
    ];
    let to_vector = |(what, day): (&str, Day)| {
        assert!(day.surprises.is_empty(), "{what}: {:#?}", day.surprises);
        let mut vectors = day.vectors();
        vectors["what"] = what.into();
        vectors
    };
    json!({"ledgers": ledgers.map(to_vector)})
}

fn constituencies(seats: u32) -> DefinitionPart {
    let mut part = parts()[0].clone();
    let mut content: Vec<Constituency> = codec::decode(&part.content, part.content.len()).unwrap();
    content.iter_mut().for_each(|one| one.seats = seats);
    part.content = codec::encode(&content);
    part
}

fn ledger(rules_version: u32, mut parts: Vec<DefinitionPart>, due: &[Due]) -> Day {
    for (part, number) in parts.iter_mut().zip(0..) {
        part.number = number;
    }
    let digests = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let mut day = Day::founded(Election { rules_version, parts: digests, ..election_1() });
    for (part, due) in parts.iter().zip(due) {
        let what = format!("definition part {}, of kind {}", part.number, part.part_kind);
        day.record(&what, Scope::Election, &[&record_key(1)], part, due);
    }
    day
}

/// A version 1 ledger must keep rejecting everything that a version 1 program rejects.
fn unknown(day: &mut Day) {
    let digest = Digest([1; 32]);
    let seal = Seal {
        stage: Stage::Voting.code(),
        size: 1,
        sha256_root: digest,
        blake3_root: digest,
        admitted_root: Maybe(Some(digest)),
        tally: Maybe(None),
    };
    let release = Governance::Release { version: "2".to_owned(), digests: vec![digest] };
    reject(
        day,
        "a unit closed by the commission",
        Scope::Unit(unit(1)),
        &UnitClosure { reason: ClosureReason::Connection.code() },
        "unknown-kind",
    );
    reject(day, "a statement", Scope::Election, &statement(3, None, ""), "unknown-kind");
    reject(day, "the new form of a seal", Scope::Election, &VotingSeal { seal, units: vec![] }, "unknown-kind");
    reject(day, "a release", Scope::Election, &release, "body-invalid");
    // The same ledger continues normally.
    day.world.time_ms = CLOSES_MS;
    day.record("another part of that number", Scope::Election, &[&record_key(1)], &parts()[0], &refused(111));
}

fn reject<B: Body>(day: &mut Day, what: &str, scope: Scope, body: &B, due: &str) {
    let commission = record_key(1);
    let signed = day.world.draft(scope, &[&commission], body).sign(&[&commission]).unwrap();
    day.expect_rejection(what, &Submission::public(signed).to_bytes(), due);
}
