//! Naming the holders, their key test, and who can change their keys.

use crate::prelude::kit::remote::{holder, holder_secret};
use crate::prelude::*;
use tamga_ledger::kinds::RotationReason;

fn name(world: &mut World, body: &Holders) -> Verdict {
    world.by_organisations(&[1, 2, 3], Scope::Election, body)
}

#[test]
fn only_a_quorum_with_each_holders_organisation_names_holders() {
    let mut world = World::enrolled_4(&Plan4::new());
    let body = world.holders_body(2, 3);
    assert_eq!(world.by_organisations(&[1], Scope::Election, &body), refused(Refusal::GovernanceQuorum));
    assert_eq!(world.by_organisations(&[1, 2, 4], Scope::Election, &body), refused(Refusal::OrganisationConsent));
    assert_eq!(world.state.holders(), None);
    assert_eq!(name(&mut world, &body), clean());
    assert_eq!(world.state.holder_number(&id(&holder_key(3))), Some(3));
    check_story(&world);
}

#[test]
fn no_organisation_gets_two_shares_and_no_holder_opens_alone() {
    let mut world = World::enrolled_4(&Plan4::new());
    let election = world.state.election_id();
    let good = world.holders_body(2, 3);
    let with_third = |third: Holder| Holders { threshold: 2, holders: [&good.holders[..2], &[third]].concat() };
    let third = || good.holders[2].clone();
    let cases = [
        (Holders { threshold: 1, ..good.clone() }, Refusal::ContentInvalid),
        (Holders { threshold: 3, ..good.clone() }, Refusal::ContentInvalid),
        (with_third(Holder { organisation: "org1".to_owned(), ..third() }), Refusal::ContentInvalid),
        (with_third(Holder { encryption_key: good.holders[0].encryption_key, ..third() }), Refusal::ContentInvalid),
        (with_third(holder(&election, 3, &holder_key(1))), Refusal::ContentInvalid),
        (with_third(Holder { organisation: "org9".to_owned(), ..third() }), Refusal::OrganisationUnknown),
        (with_third(holder(&election, 3, &record_key(3))), Refusal::KeyAlreadyRegistered),
        (with_third(Holder { possession: good.holders[0].possession, ..third() }), Refusal::PossessionInvalid),
        (with_third(Holder { key_proof: good.holders[0].key_proof, ..third() }), Refusal::PossessionInvalid),
    ];
    for (number, (body, refusal)) in cases.iter().enumerate() {
        assert_eq!(name(&mut world, body), refused(*refusal), "case {number}");
    }
    check_story(&world);
}

#[test]
fn the_roll_seal_waits_for_every_holders_key_test() {
    let mut world = World::enrolled_4(&Plan4::new());
    assert_eq!(world.seal(Stage::Roll), refused(Refusal::HoldersMissing));
    world.appoint_holders();
    let outdated = world.key_test(1);

    // A new record needs new tests, and a test that another holder made does not count.
    let body = world.holders_body(2, 3);
    assert_eq!(name(&mut world, &body), clean());
    assert_eq!(world.by_holder(1, &outdated), clean());
    assert_eq!(world.by_holder(2, &world.key_test(2)), clean());
    assert_eq!(world.by_holder(3, &world.key_test(2)), clean());
    assert_eq!(world.state.untested_holders(), [1, 3]);
    assert_eq!(world.seal(Stage::Roll), refused(Refusal::HoldersMissing));

    for number in [1, 3] {
        assert_eq!(world.by_holder(number, &world.key_test(number)), clean());
    }
    assert_eq!(world.seal(Stage::Roll), clean());
    check_story(&world);
}

#[test]
fn the_commission_neither_revokes_nor_grants_a_holders_key() {
    let mut world = World::open_4(&Plan4::new(), &[]);
    let revocation = KeyRevocation { keys: vec![id(&holder_key(2))], reason: RotationReason::ALL[0].code() };
    assert!(!world.by_organisations(&[1], Scope::Election, &revocation).is_accepted());
    assert_eq!(world.state.key(&id(&holder_key(2))).unwrap().revoked, None);

    let grants = vec![world.grant(&key(900), HolderClass::ShareHolder, Scope::Election, &[Kind::Release])];
    let registration = KeyRegistration { grants };
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &registration), refused(Refusal::ContentInvalid));
    assert_eq!(world.by_organisations(&[1], Scope::Election, &proposal(&[1])), refused(Refusal::KeyNotAuthorised));
    check_story(&world);
}

#[test]
fn after_the_roll_seal_only_a_signing_key_can_be_replaced() {
    let mut world = World::open_4(&Plan4::new(), &[]);
    let election = world.state.election_id();
    let set_before = world.state.holder_set();
    let more = world.holders_body(2, 4);
    assert_eq!(world.by_organisations(&[1, 2, 3, 4], Scope::Election, &more), refused(Refusal::HoldersFixed));
    let mut reordered = world.holders_body(2, 3);
    reordered.holders.swap(0, 1);
    assert_eq!(name(&mut world, &reordered), refused(Refusal::HoldersFixed));

    let mut body = world.holders_body(2, 3);
    body.holders[1] = holder(&election, 2, &key(900));
    assert_eq!(name(&mut world, &body), clean());
    assert_eq!(world.state.holder_set(), set_before, "proofs made earlier stay valid");
    assert_eq!(world.state.holder_set().unwrap().number_of(&holder_secret(2).encryption_key()), Some(2));
    assert_eq!(world.by_holder(2, &proposal(&[1])), refused(Refusal::KeyRevoked));
    assert_eq!(world.record(Scope::Election, &[&key(900)], &proposal(&[1])), refused(Refusal::ReleasePremature));
    check_story(&world);
}

#[test]
fn earlier_versions_reject_holder_records_and_holder_keys() {
    let mut world = World::open_under(3, &[]);
    let body = world.holders_body(2, 3);
    let signed = world.draft(Scope::Election, &[&record_key(1)], &body).sign(&[&record_key(1)]).unwrap();
    let outcome = world.try_submit(&Submission::public(signed));
    assert!(matches!(outcome, Outcome::Rejected(Rejection::UnknownKind(25))), "{outcome:?}");

    let grants = vec![world.grant(&key(900), HolderClass::Member, Scope::Unit(unit(1)), &[Kind::CellProof])];
    assert_eq!(
        world.by_organisations(&[1], Scope::Election, &KeyRegistration { grants }),
        refused(Refusal::ContentInvalid)
    );
}
