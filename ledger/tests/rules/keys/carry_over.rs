//! A second round takes over the first round's keys, and no revocation is lost on the way.

use crate::prelude::*;
use tamga_ledger::kinds::{Content, RotationReason};

fn revocation(key: &SigningKey) -> KeyRevocation {
    KeyRevocation { keys: vec![id(key)], reason: RotationReason::ALL[0].code() }
}

/// Returns a first round that revoked the second member of station 1, and a second round founded after that.
pub(crate) fn two_rounds() -> (World, World) {
    let mut first = World::open_4(&Plan4::new(), &[]);
    assert_eq!(first.by_organisations(&[1], Scope::Election, &revocation(&member_key(1, 2))), clean());
    let mut plan = Plan4::new();
    plan.extra.carried_keys = Some(first.state.keys_to_carry(first.state.definition()));
    let second = World::defined_4(&plan);
    (first, second)
}

/// Returns the verdict on a record that only this member of station 1 signs.
fn complain(world: &mut World, member: &SigningKey) -> Verdict {
    let case = case_step(CaseState::Filed, None);
    world.record(Scope::Station(1), &[member], &case)
}

/// Returns the receipt of a leaf, under a checkpoint of the whole ledger with this many cosigners.
pub(crate) fn receipt(world: &World, leaf: LeafIndex, cosigners: u32) -> Vec<u8> {
    world.receipt(leaf, publish(&world.genesis_trust(), world, cosigners)).to_bytes()
}

/// Copies the world's last entry as a revocation of `key`, under a checkpoint with this many cosigners.
fn copy_last_entry(world: &World, key: &SigningKey, cosigners: u32) -> CarriedRevocation {
    CarriedRevocation {
        revocation: revocation(key),
        genesis: world.leaves[0].entry.clone(),
        history: History::default().to_bytes(),
        receipt: receipt(world, world.leaves.last().unwrap().index, cosigners),
    }
}

#[test]
fn valid_keys_work_without_a_request_and_revoked_ones_never_again() {
    let (_, mut second) = two_rounds();
    assert_eq!(complain(&mut second, &member_key(1, 1)), clean());
    assert_eq!(second.roll(1), clean());
    assert!(second.state.key(&id(&member_key(1, 2))).is_none());
    let grant = second.grant(&member_key(1, 2), HolderClass::Member, Scope::Station(1), &[Kind::Case]);
    let verdict = second.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: vec![grant] });
    assert_eq!(verdict, refused(Refusal::RevokedInFirstRound));
    assert!(second.state.keys().all(|(id, _)| second.state.key(id).unwrap().class != HolderClass::ShareHolder));
    check_story(&second);
}

#[test]
fn any_organisation_copies_a_revocation_made_after_the_founding() {
    let (mut first, mut second) = two_rounds();
    let stolen = member_key(1, 1);
    assert_eq!(first.by_organisations(&[1], Scope::Election, &revocation(&stolen)), clean());
    assert_eq!(second.state.uncopied_revocations(&first.state), [(id(&stolen), first.state.size().get() - 1)]);
    let copy = copy_last_entry(&first, &stolen, 3);
    assert_eq!(second.by_organisations(&[4], Scope::Election, &copy), clean());
    let copied = signed(second.leaves.last().unwrap()).parse().unwrap();
    assert_eq!(Content::revocation(&copied), Some(revocation(&stolen)));
    assert_eq!(complain(&mut second, &stolen), refused(Refusal::KeyRevoked));
    assert_eq!(second.state.uncopied_revocations(&first.state), []);
    check_story(&second);
}

#[test]
fn one_organisation_cannot_invent_a_revocation() {
    let (mut first, mut second) = two_rounds();
    let victim = member_key(1, 1);
    let unproven = Refusal::FirstRoundReceiptInvalid;
    let mut attempts = vec![(copy_last_entry(&first, &victim, 3), Refusal::ContentInvalid)];
    // Its own attempt in the first round is in that ledger, but as a rejected record.
    assert!(!first.by_organisations(&[4], Scope::Election, &revocation(&victim)).is_accepted());
    attempts.push((copy_last_entry(&first, &victim, 3), unproven));
    // A history that no quorum has published.
    assert_eq!(first.by_organisations(&[1], Scope::Election, &revocation(&victim)), clean());
    attempts.push((copy_last_entry(&first, &victim, 2), unproven));
    // Another election with the same organisations and keys.
    let mut other = World::enrolled_4(&Plan4 { mobile_boxes: vec![1], ..Plan4::new() });
    assert_eq!(other.by_organisations(&[1], Scope::Election, &revocation(&victim)), clean());
    attempts.push((copy_last_entry(&other, &victim, 3), unproven));
    for (copy, refusal) in attempts {
        assert_eq!(second.by_organisations(&[4], Scope::Election, &copy), refused(refusal));
    }
    assert_eq!(complain(&mut second, &victim), clean());
    check_story(&second);
}

#[test]
fn a_key_that_the_first_round_replaces_can_be_revoked_in_the_second() {
    let (mut first, mut second) = two_rounds();
    let old = member_key(1, 1);
    let body = KeyReplacement { reason: revocation(&old).reason, ..replacement(&first, &old, &key(900)) };
    assert_eq!(first.by_organisations(&[1, 2], Scope::Station(1), &body), clean());
    assert_eq!(second.by_organisations(&[4], Scope::Election, &copy_last_entry(&first, &old, 3)), clean());
    assert_eq!(complain(&mut second, &old), refused(Refusal::KeyRevoked));
    let carried = first.state.keys_to_carry(first.state.definition());
    assert!(carried.is_revoked(&id(&old)) && carried.keys.iter().any(|carried| carried.key == public(&key(900))));
}
