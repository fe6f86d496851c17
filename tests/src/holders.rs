//! Appoints a rehearsal's holders, and has them open the totals.

use crate::Rehearsal;
use crate::rehearsal::judged;
use ed25519_dalek::SigningKey;
use std::sync::Arc;
use tamga_author::holder::{Holder, HolderKeys};
use tamga_ledger::kinds::Holders;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_simulations::holders::HolderOffice;
use tokio::runtime::Handle;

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

/// Has the second and third holder open every total that the rules allow.
///
/// # Panics
/// If a record is rejected, or a holder has a concern.
pub async fn release_totals(rehearsal: &Rehearsal) {
    let last_leaf = rehearsal.applied(1).await - 1;
    let election = *rehearsal.world.trust.election_id();
    let holders = [2, 3].map(|number| {
        let folder = rehearsal.folder().join(format!("holder-{number}"));
        let name = format!("org-{number}");
        let client = rehearsal.client(number);
        let address = rehearsal.public(number);
        let clock = rehearsal.world.clock();
        let mut office = HolderOffice::new(&name, &folder, election, address, rehearsal.client(number), clock).unwrap();
        let submit = move |record: &Submission| {
            let judged = Handle::current().block_on(judged(&client, record));
            assert!(judged.verdict.is_accepted(), "a release: {}", judged.verdict);
            Ok(judged.leaf)
        };
        tokio::task::spawn_blocking(move || office.release(last_leaf, submit).unwrap())
    });
    futures::future::try_join_all(holders).await.unwrap();
}
