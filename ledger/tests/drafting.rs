//! Tests the verdict predicted for an unsigned record, and who may reserve its sequence number.

use crate::prelude::*;
use tamga_ledger::inquiry::INQUIRY_VALIDITY_MS;
use tamga_ledger::kinds::RotationReason;
use tamga_ledger::reservation::{sign, verify};

#[test]
fn a_draft_gets_the_verdict_that_its_signed_record_gets_later() {
    for version in [1, 2] {
        let mut world = if version == 1 { World::open_1() } else { World::open_2(&[1]) };
        let key = record_key(1);
        let keys = [&key];
        let case = Case { category: 2, ..case_step(CaseState::Filed, None) };
        let accepted = world.draft(Scope::Unit(unit(1)), &keys, &case);
        let closure = world.draft(Scope::Unit(unit(1)), &keys, &UnitClosure { reason: ClosureReason::Members.code() });
        let refused = world.draft(Scope::Unit(unit(9)), &keys, &case);
        for record in [accepted, closure, refused] {
            let size = world.state.head().size;
            let predicted = world.state.review_draft(world.time_ms, &record.to_bytes());
            assert_eq!(world.state.head().size, size, "a question changes nothing");
            match world.try_submit(&Submission::public(record.sign(&keys).unwrap())) {
                Outcome::Leaf(leaf) => assert_eq!(predicted, Ok(Some(leaf.verdict))),
                // Under version 1, a kind that it does not define is rejected outright.
                Outcome::Rejected(rejection) => assert_eq!((predicted, version), (Err(rejection), 1)),
                Outcome::Duplicate => panic!("never sent before"),
            }
        }
    }
}

#[test]
fn sequence_number_reservation_needs_a_fresh_request_from_a_signer() {
    let mut world = World::open_1();
    let own = record_key(1);
    let other = record_key(2);
    let revoked = KeyRevocation { keys: vec![id(&member_key(1, 1))], reason: RotationReason::Routine.code() };
    let record = world.draft(Scope::Election, &[&own], &revoked);
    let changed = world.draft(Scope::Election, &[&own], &revoked);
    let now_ms = world.time_ms;
    let signed = sign(&record, 3, now_ms, &own).unwrap();
    let holds = |bytes: &[u8], record, numbers, at_ms| verify(bytes, record, numbers, &world.state, at_ms);
    assert!(holds(&signed, &record, 3, now_ms + INQUIRY_VALIDITY_MS));
    assert!(!holds(&signed, &record, 3, now_ms + INQUIRY_VALIDITY_MS + 1), "old");
    assert!(!holds(&signed, &record, 4, now_ms), "more numbers");
    assert!(!holds(&signed, &changed, 3, now_ms), "another record");
    assert!(!holds(&sign(&record, 3, now_ms, &other).unwrap(), &record, 3, now_ms), "not one of its signers");
    for place in 0..signed.len() {
        let mut bytes = signed.clone();
        bytes[place] ^= 1;
        assert!(!holds(&bytes, &record, 3, now_ms), "byte {place}");
    }
    assert!(!holds(&[], &record, 3, now_ms));
}
