//! Evidence files name the owners of the keys that version 4 registers without a Key record.

use super::carry_over::{receipt, two_rounds};
use crate::prelude::*;
use tamga_ledger::evidence::{Claim, Evidence, EvidenceError, KeyHolder, KeyUse};

/// Accuses `key` of signing in `domain`, with the receipts of all records of one kind. Returns the convicted key.
pub(crate) fn accuse(world: &World, key: &SigningKey, domain: Domain, kind: Kind) -> Result<KeyHolder, EvidenceError> {
    let message = [domain.line(), b"text"].concat();
    let claim = Claim::Misuse { key: public(key), message, signature: sign::sign(key, domain, b"text") };
    let election = world.state.election_id();
    let mut file = Evidence::new(election, signed(&world.leaves[0]).to_bytes(), claim);
    let leaves = world.leaves.iter().filter(|leaf| leaf.kind == kind);
    file.receipts = leaves.map(|leaf| receipt(world, leaf.index, 3)).collect();
    Ok(file.verify(&file.trust(&election)?)?.convicted()[0].clone())
}

#[test]
fn evidence_identifies_a_holders_organisation_and_rejects_legitimate_key_use() {
    let (world, _) = two_rounds();
    let holder = accuse(&world, &holder_key(2), Domain::Promise, Kind::Holders).unwrap();
    assert_eq!((holder.key_use, holder.organisation.as_deref()), (KeyUse::ShareHolder, Some("org2")));
    for domain in [Domain::Record, Domain::Possession, Domain::Inquiry] {
        assert_eq!(accuse(&world, &holder_key(2), domain, Kind::Holders), Err(EvidenceError::RightfulUse));
    }
}

#[test]
fn carried_and_replaced_keys_are_named_with_their_places() {
    let (_, mut world) = two_rounds();
    let carried = accuse(&world, &device_key(1), Domain::Batch, Kind::DefinitionPart).unwrap();
    assert_eq!((carried.key_use, carried.place.as_str()), (KeyUse::Device, "unit 1/1"));

    let body = replacement(&world, &member_key(2, 1), &key(900));
    assert!(!world.by_organisations(&[1], Scope::Station(2), &body).is_accepted());
    assert_eq!(accuse(&world, &key(900), Domain::Batch, Kind::KeyReplacement), Err(EvidenceError::UnknownKey));
    assert_eq!(world.by_organisations(&[1, 2], Scope::Station(2), &body), clean());
    let new = accuse(&world, &key(900), Domain::Batch, Kind::KeyReplacement).unwrap();
    assert_eq!((new.key_use, new.place.as_str()), (KeyUse::Member, "station 2"));
}
