//! Moves the records beyond the published size into the outbox, so that they are resubmitted after a recovery.
//!
//! Resubmitting a record keeps its promise, at a different leaf. If it arrives too late, the promise is visibly broken.
//! A record may get a different verdict the second time: an identification whose attestation has since expired is
//! refused, and the voter's roll entry stays unmarked. Nothing is dropped silently.

use tamga_consensus::{LogPlace, NodeId, payloads_behind};
use tamga_ledger::batch::SignedBatch;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::store::{Confidential, Store};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;

use super::{RecoverError, Recovery, io, registry_at};
use crate::roster::epoch::cluster_id;
use crate::shared::outbox;

#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Resubmission {
    pub(super) resubmitted: u64,
    pub(super) passed_over: u64,
}

pub(super) fn resubmit(recovery: &Recovery, old: &Store) -> Result<Resubmission, RecoverError> {
    let mut resubmission = Resubmission::default();
    let mut records = Vec::new();
    for index in recovery.epoch.size..old.size().get() {
        let leaf = LeafIndex::new(index).map_err(|error| RecoverError::Refused(error.to_string()))?;
        match submission(old, leaf)? {
            Some(submission) => records.push(submission.to_bytes()),
            None => resubmission.passed_over += 1,
        }
    }
    records.extend(from_log(recovery, old)?);
    let config = &recovery.config;
    let deps = &recovery.deps;
    let folder = config.data_dir.join("outbox");
    let disk = deps.disk.as_ref();
    let entropy = deps.entropy.as_ref();
    let added = outbox::add(disk, &folder, entropy, &records, deps.clock.now_ms());
    let added = added.map_err(io("write", &folder))?;
    resubmission.resubmitted = added;
    Ok(resubmission)
}

/// Reconstructs an entry's original submission. Returns `None` if the entry is a stub, or if its confidential body was
/// erased or never stored. For example, the holders' shares in a rejected record are never stored.
fn submission(old: &Store, leaf: LeafIndex) -> Result<Option<Submission>, RecoverError> {
    let Ok(Entry { payload: Payload::Full(signed), .. }) = Entry::from_bytes(&old.entry(leaf)?) else {
        return Ok(None);
    };
    Ok(match old.confidential(leaf)? {
        Confidential::None if signed.parse().is_ok_and(|record| record.confidential.0.is_some()) => None,
        Confidential::None => Some(Submission::public(signed)),
        Confidential::Kept { body, .. } => Some(Submission { signed, confidential: body }),
        Confidential::Erased { .. } => None,
    })
}

/// Returns the submissions from batches that are in the Raft log but were never applied. This node cannot tell whether
/// those batches were committed.
fn from_log(recovery: &Recovery, old: &Store) -> Result<Vec<Vec<u8>>, RecoverError> {
    let number = recovery.epoch.number.saturating_sub(1);
    let place = LogPlace {
        folder: recovery.config.data_dir.join("raft"),
        cluster: cluster_id(&recovery.genesis, number),
        node: NodeId(u64::from(recovery.config.node)),
    };
    let applied = old.position().map(|position| tamga_consensus::LogPosition {
        term: position.term,
        leader: NodeId(position.leader),
        index: position.index,
    });
    let payloads = payloads_behind(recovery.deps.disk.as_ref(), &place, applied);
    let payloads = payloads.map_err(|error| RecoverError::Log(error.to_string()))?;
    let nodes = registry_at(old, old.size(), &recovery.genesis)?;
    let election = recovery.genesis.election_id();
    // Each record's own signatures are checked when it is resequenced, so only the batch is verified here.
    let batches = payloads.iter().filter_map(|payload| {
        SignedBatch::verify(payload, election, |id| nodes.batch_key(id)).ok().map(SignedBatch::into_batch)
    });
    Ok(batches.flat_map(|batch| batch.items.into_iter().map(|item| item.0)).collect())
}
