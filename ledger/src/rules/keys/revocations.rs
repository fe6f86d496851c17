//! The rules for revoking keys, including revocations that a second round copies from the first.

use super::{DelegatedRights, GRANTS_MAX, HolderClass, KeyEntry, KeyRevocation};
use crate::entry::Payload;
use crate::history::History;
use crate::ids::{ElectionId, KeyId};
use crate::receipt::Receipt;
use crate::record::{Body, Kind};
use crate::rules::denial::{Denial, require};
use crate::rules::{Content, Context, Decision, accept};
use crate::state::State;
use crate::trust::Trust;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};

/// A record that copies a key revocation from the first round into the second. It is encoded as a key revocation with
/// body version 2, and requires rules version 4.
///
/// Any single organisation may sign it, because it includes a receipt for the original revocation, cosigned by the
/// first round's quorum. Without this record, the commission could revoke a stolen key in the first round and leave it
/// valid in the second.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CarriedRevocation {
    /// The keys to revoke in the second round, and the reason. The original revocation in the first round must list all
    /// of these keys and give the same reason.
    #[n(0)]
    pub revocation: KeyRevocation,
    /// The encoded ledger entry that holds the first round's genesis record.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub genesis: Vec<u8>,
    /// The first round's governance decisions, which are needed to verify the receipt for the original revocation.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub history: Vec<u8>,
    /// The receipt that proves that the revocation was recorded in the first round.
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    pub receipt: Vec<u8>,
}

impl Body for CarriedRevocation {
    const KIND: Kind = Kind::KeyRevocation;
    const VERSION: u16 = 2;
}

impl CarriedRevocation {
    /// Verifies that the receipt shows an accepted revocation in the election `first_round`, and returns that
    /// revocation.
    fn verify(&self, first_round: &ElectionId) -> Option<KeyRevocation> {
        let founding = Trust::from_entry(&self.genesis, first_round).ok()?;
        let trust = founding.follow(&History::from_bytes(&self.history).ok()?).ok()?;
        let receipt = Receipt::from_bytes(&self.receipt).ok()?.verify(&trust).ok()?;
        let Payload::Full(signed) = &receipt.entry().payload else { return None };
        let record = signed.parse().ok()?;
        if record.election != *first_round || !receipt.entry().verdict.is_accepted() {
            return None;
        }
        Content::revocation(&record)
    }
}

pub(in crate::rules) fn decide_revocation(
    state: &State,
    revocation: &KeyRevocation,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    let delegation_of = |id: &KeyId| state.signers.keys.get(id).and_then(KeyEntry::delegation);
    let is_own = |rights: &DelegatedRights| record.signers == [rights.delegator];
    let names_own_keys =
        !revocation.keys.is_empty() && revocation.keys.iter().all(|id| delegation_of(id).is_some_and(is_own));
    if !names_own_keys && state.check_commission(record).is_err() {
        state.check_quorum(record)?;
    }
    check_revocation(state, revocation)?;
    // Otherwise the commission alone could block the release of hidden cells, or disband an audit board.
    if names_a_holder(state, revocation) || !revocation.keys.iter().filter_map(delegation_of).all(is_own) {
        state.check_quorum(record)?;
    }
    revoke(revocation)
}

pub(in crate::rules) fn decide_carried_revocation(
    state: &State,
    body: &CarriedRevocation,
    _: &Context<'_>,
) -> Decision {
    let revocation = &body.revocation;
    check_revocation(state, revocation)?;
    require(!names_a_holder(state, revocation), "keys")?;
    let original = state.definition.carried_keys().and_then(|carried| body.verify(&carried.election));
    let original = original.ok_or(Refusal::FirstRoundReceiptInvalid)?;
    require(revocation.keys.iter().all(|key| original.keys.contains(key)), "keys")?;
    require(revocation.reason == original.reason, "reason")?;
    revoke(revocation)
}

fn check_revocation(state: &State, KeyRevocation { keys, reason }: &KeyRevocation) -> Result<(), Denial> {
    require((1..=GRANTS_MAX).contains(&keys.len()) && keys.is_sorted_by(|a, b| a < b), "keys")?;
    reason.known().ok_or(Denial::field("reason"))?;
    for id in keys {
        let key = state.signers.keys.get(id).filter(|key| key.revoked.is_none()).ok_or(Refusal::KeyUnknown)?;
        // Record keys and nodes' keys are changed by Governance records instead.
        let is_governed = matches!(key.class, HolderClass::Organisation | HolderClass::Node);
        require(!is_governed || key.delegation().is_some(), "keys")?;
    }
    Ok(())
}

fn names_a_holder(state: &State, revocation: &KeyRevocation) -> bool {
    revocation.keys.iter().filter_map(|id| state.signers.keys.get(id)).any(|key| key.class == HolderClass::ShareHolder)
}

fn revoke(revocation: &KeyRevocation) -> Decision {
    let keys = revocation.keys.clone();
    accept(Vec::new(), move |state, leaf| keys.iter().for_each(|id| state.revoke(id, leaf)))
}
