//! Moves the records beyond the published size into the outbox, so that they are resubmitted after a recovery.
//!
//! Their original times go into an index (`shared::restoration`), so that the new leader can give them their original
//! verdicts. Each record gets a different leaf, so a promise that named a leaf or a deadline is visibly broken.

use tamga_consensus::{LogPlace, NodeId, payloads_behind};
use tamga_ledger::batch::SignedBatch;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_store::{Confidential, Store};

use super::{RecoverError, Recovery, io, registry_at};
use crate::roster::epoch::cluster_id;
use crate::shared::outbox;
use crate::shared::restoration::UnpublishedIndex;

/// A submission, with the time of its entry or batch.
type DatedSubmission = (u64, Vec<u8>);

#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Resubmission {
    pub(super) resubmitted: u64,
    pub(super) passed_over: u64,
}

/// Saves the unpublished records and their index. `nodes` is the registry at the published size.
pub(super) fn resubmit(recovery: &Recovery, old: &Store, nodes: &Nodes) -> Result<Resubmission, RecoverError> {
    let mut resubmission = Resubmission::default();
    let mut records = Vec::new();
    for index in recovery.epoch.size..old.size().get() {
        let leaf = LeafIndex::new(index).map_err(|error| RecoverError::Refused(error.to_string()))?;
        match submission(old, leaf)? {
            Some(record) => records.push(record),
            None => resubmission.passed_over += 1,
        }
    }
    records.extend(from_log(recovery, old)?);
    let config = &recovery.config;
    let deps = &recovery.deps;
    let folder = config.data_dir.join("outbox");
    let disk = deps.disk.as_ref();
    let entropy = deps.entropy.as_ref();
    let now_ms = deps.clock.now_ms();
    let (mut times, records): (Vec<u64>, Vec<Vec<u8>>) = records.into_iter().unzip();
    resubmission.resubmitted = outbox::add(disk, &folder, entropy, &records, now_ms).map_err(io("write", &folder))?;
    make_ascending(&mut times);
    let id_of = |bytes: &[u8]| Submission::from_bytes(bytes).ok().map(|submission| submission.signed.id());
    let epoch = &recovery.epoch;
    let index = UnpublishedIndex {
        cluster_epoch: epoch.number,
        size: epoch.size,
        nodes: [epoch.voters.as_slice(), &epoch.learners].concat(),
        previous_voters: nodes.voters().map(|(id, _)| id).collect(),
        records: times
            .into_iter()
            .zip(&records)
            .filter_map(|(time_ms, bytes)| Some((time_ms, id_of(bytes)?)))
            .collect(),
    };
    index.write(disk, &config.data_dir).map_err(io("write", &config.data_dir))?;
    Ok(resubmission)
}

/// Raises each time to the highest before it. A backdated entry, which may be the reason for the recovery, then keeps
/// its place and loses its false time.
fn make_ascending(times: &mut [u64]) {
    let mut highest_ms = 0;
    for time_ms in times {
        highest_ms = highest_ms.max(*time_ms);
        *time_ms = highest_ms;
    }
}

/// Reconstructs an entry's original submission. Returns `None` if the entry is a stub, or if its confidential body was
/// erased or never stored. For example, the holders' shares in a rejected record are never stored.
fn submission(old: &Store, leaf: LeafIndex) -> Result<Option<DatedSubmission>, RecoverError> {
    let Ok(Entry { time_ms, payload: Payload::Full(signed), .. }) = Entry::from_bytes(&old.entry(leaf)?) else {
        return Ok(None);
    };
    let submission = match old.confidential(leaf)? {
        Confidential::None if signed.parse().is_ok_and(|record| record.confidential.0.is_some()) => None,
        Confidential::None => Some(Submission::public(signed)),
        Confidential::Kept { body, .. } => Some(Submission { signed, confidential: body }),
        Confidential::Erased { .. } => None,
    };
    Ok(submission.map(|submission| (time_ms, submission.to_bytes())))
}

/// Returns the submissions from batches that are in the Raft log but were never applied. This node cannot tell whether
/// those batches were committed.
fn from_log(recovery: &Recovery, old: &Store) -> Result<Vec<DatedSubmission>, RecoverError> {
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
    Ok(batches.flat_map(|batch| batch.items.into_iter().map(move |item| (batch.time_ms, item.0))).collect())
}
