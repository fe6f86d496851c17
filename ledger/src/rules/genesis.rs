//! The genesis record, which is leaf 0 and whose bytes determine the election id. Its body is [`Election`].

use super::keys::{HolderClass, KeyEntry};
use super::{Content, Context, Decision, accept, kinds_of, kinds_of_organisations};
use crate::codec::CodecError;
use crate::ids::{ElectionId, KeyId, PublicKey};
use crate::nodes::Nodes;
use crate::record::{Body as _, Record};
use crate::state::State;
use crate::verdict::Refusal;
use std::sync::Arc;
use tamga_proof::genesis::{Election, check_genesis};

pub(super) fn read(record: &Record, _: u32) -> Result<Content, CodecError> {
    Election::from_bytes(&record.body).map(|genesis| Content::Election(Box::new(genesis)))
}

pub(super) fn decide(state: &State, genesis: &Election, &Context { record, .. }: &Context<'_>) -> Decision {
    if state.election.is_some() || !state.size().is_empty() {
        return Err(Refusal::GenesisInvalid.into());
    }
    check_genesis(genesis, record).map_err(|_| Refusal::GenesisInvalid)?;
    let id = ElectionId::of_genesis(&record.to_bytes());
    debug_assert_ne!(id, ElectionId::ZERO);
    let commission = genesis.organisations.first().map(|organisation| organisation.record_key);
    let keys: Vec<(KeyId, KeyEntry)> = genesis
        .organisations
        .iter()
        .map(|organisation| {
            let key = organisation.record_key;
            (key.id(), organisation_key(key, commission == Some(key), genesis.rules_version))
        })
        .collect();
    let genesis = genesis.clone();
    accept(Vec::new(), move |state, leaf| {
        state.election_id = Some(id);
        state.indexes.turnout = vec![Vec::new(); 1];
        state.signers.nodes = Arc::new(Nodes::of_genesis(&genesis));
        state.election = Some(Arc::new(genesis));
        state.insert_keys(keys, leaf);
        state.update_node_keys(leaf);
    })
}

fn organisation_key(key: PublicKey, commission: bool, rules: u32) -> KeyEntry {
    let kinds = if commission { kinds_of(HolderClass::Organisation, rules) } else { kinds_of_organisations(rules) };
    KeyEntry::for_whole_election(key, HolderClass::Organisation, kinds, 0)
}
