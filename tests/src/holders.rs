//! Appoints a rehearsal's holders.

use crate::Rehearsal;
use ed25519_dalek::SigningKey;
use std::sync::Arc;
use tamga_client::holder::{Holder, HolderKeys};
use tamga_ledger::kinds::Holders;
use tamga_ledger::record::Scope;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;

const HOLDERS: usize = 3;

/// Names the holders and submits their key tests, which the Roll seal requires. Their folders are `holder-1` and so on.
///
/// # Panics
/// If a record is rejected.
pub async fn appoint_holders(rehearsal: &Rehearsal) {
    let builder = &rehearsal.world.record_builder;
    let id = *rehearsal.world.trust.election_id();
    let organisations = &rehearsal.founded.organisations;
    let folders: [_; HOLDERS] = std::array::from_fn(|index| rehearsal.folder().join(format!("holder-{}", index + 1)));
    let keys = folders.each_ref().map(|folder| {
        std::fs::create_dir(folder).unwrap();
        HolderKeys::create(&OsDisk, folder, None, &OsEntropy).unwrap()
    });
    let holders = keys.iter().zip(organisations).map(|(keys, owner)| keys.card(&id, &owner.name).unwrap()).collect();
    let signers: Vec<&SigningKey> = organisations.iter().map(|one| &one.record).collect();
    let record = builder.write(Scope::Election, &signers, &Holders { threshold: 2, holders }).unwrap();
    rehearsal.published(1, rehearsal.accepted(&record).await.leaf.get() + 1).await;
    let state = rehearsal.audit().await.state;
    for (keys, folder) in keys.into_iter().zip(&folders) {
        let holder = Holder::open(keys, &state, Arc::new(OsDisk), folder).unwrap();
        rehearsal.accepted(&holder.key_test(builder, &state).unwrap()).await;
    }
}
