//! Builds the new epoch's ledger and Raft log next to the old ones. The ledger ends at the published size, and the log
//! starts after the epoch's position.

use std::sync::Arc;

use bytes::Bytes;
use tamga_consensus::{LogPlace, Member, NewBeginning, NodeId, begin_anew, members_beside};
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_store::{Confidential, LogPosition, NewEntry, Options, Store};

use super::swap::RecoveryFolders;
use super::{ROUND_BYTES, ROUND_ENTRIES, RecoverError, Recovery, beginning, io};
use crate::maintenance::files::remove_files;
use crate::roster::epoch::cluster_id;

/// The new copy of the ledger is synced to disk after this many entries.
const SYNC_ENTRIES: u64 = 1 << 18;
/// The placeholder Raft log position for entries copied from the old ledger, which are not in the new Raft log.
const NOWHERE: LogPosition = LogPosition { term: 0, leader: 0, index: 0 };

pub(super) fn build(recovery: &Recovery, old: &Store, folders: &RecoveryFolders) -> Result<(), RecoverError> {
    let disk = &recovery.deps.disk;
    let building = folders.building();
    // Discard the leftovers of an earlier build that was interrupted.
    remove_files(disk.as_ref(), &building).map_err(io("remove", &building))?;
    disk.create_dir_all(&building).map_err(io("create", &building))?;
    copy_ledger(recovery, old, folders)?;
    begin_log(recovery, old, folders)?;
    for folder in [&building, &recovery.config.data_dir] {
        disk.sync_dir(folder).map_err(io("sync", folder))?;
    }
    // The commit point. A crash before it leaves the node unrecovered; after it, the recovery can only be completed.
    folders.mark(disk.as_ref(), &recovery.epoch)
}

fn copy_ledger(recovery: &Recovery, old: &Store, folders: &RecoveryFolders) -> Result<(), RecoverError> {
    let size = recovery.size()?;
    let folder = folders.building().join("ledger");
    let (new, _) = Store::open(Arc::clone(&recovery.deps.disk), &folder, Options::default())?;
    let mut next = 0;
    while next < size.get() {
        let end = (next + ROUND_ENTRIES).min(size.get());
        let entries = old.entries(leaf(next)?..leaf(end)?, ROUND_BYTES)?;
        let mut kept = old.bodies();
        let bodies = (next..next + entries.len() as u64).map(|at| Ok(kept.read(leaf(at)?)?));
        let bodies = bodies.collect::<Result<Vec<Confidential>, RecoverError>>()?;
        let round: Vec<NewEntry<'_>> =
            entries.iter().zip(&bodies).map(|(entry, body)| with_body(entry, body)).collect();
        new.append(NOWHERE, &round)?;
        next += round.len() as u64;
        if next / SYNC_ENTRIES != (next - round.len() as u64) / SYNC_ENTRIES {
            new.sync()?;
            tracing::info!(entries = next, of = size.get(), "copying the ledger");
        }
    }
    new.append(beginning(&recovery.epoch), &[])?;
    if new.head().roots != recovery.epoch.roots {
        return Err(RecoverError::Refused(
            "the copy of the ledger has other roots: the disk or the memory is at fault".into(),
        ));
    }
    let end = TreeSize::new(size.get() + 1).map_err(|error| RecoverError::Refused(error.to_string()))?;
    let mut from = TreeSize::ZERO;
    loop {
        let archived = old.checkpoints(from..end, 1_000)?;
        let Some(last) = archived.last() else { break };
        from = TreeSize::new(last.size.get() + 1).map_err(|error| RecoverError::Refused(error.to_string()))?;
        for one in &archived {
            new.archive_checkpoint(one.size, one.time_ms, &one.note)?;
        }
        new.sync()?;
    }
    Ok(new.sync()?)
}

fn leaf(index: u64) -> Result<LeafIndex, RecoverError> {
    LeafIndex::new(index).map_err(|error| RecoverError::Refused(error.to_string()))
}

/// Pairs an entry with its confidential body. An erased body stays erased.
fn with_body<'a>(entry: &'a [u8], body: &'a Confidential) -> NewEntry<'a> {
    match body {
        Confidential::Kept { class, body } => NewEntry { entry, confidential: body, class: *class },
        Confidential::None | Confidential::Erased { .. } => NewEntry::public(entry),
    }
}

fn begin_log(recovery: &Recovery, old: &Store, folders: &RecoveryFolders) -> Result<(), RecoverError> {
    let disk = &recovery.deps.disk;
    let epoch = &recovery.epoch;
    let config = &recovery.config;
    let size = recovery.size()?;
    let note = old.checkpoint_at(size)?.map(|archived| archived.note);
    let note = note.ok_or_else(|| RecoverError::Refused(format!("the checkpoint of size {size} is gone")))?;
    let place = |folder, number| LogPlace {
        folder,
        cluster: cluster_id(&recovery.genesis, number),
        node: NodeId(u64::from(config.node)),
    };
    let before = members_beside(disk.as_ref(), &place(config.data_dir.join("raft"), epoch.number - 1));
    let address = |id: u32| -> Result<Member, RecoverError> {
        let stated = config.peers.iter().find(|peer| peer.id == id).map(|peer| peer.address.clone());
        let known = before.iter().find(|member| member.id.0 == u64::from(id)).map(|member| member.address.clone());
        let address = stated.or(known).or_else(|| (id == config.node).then(|| config.listen.peer.to_string()));
        let address = address.ok_or_else(|| {
            RecoverError::Refused(format!("nobody knows where node {id} is: add it to [[peers]] of the configuration"))
        })?;
        Ok(Member { id: NodeId(u64::from(id)), address })
    };
    let members = epoch.voters.iter().chain(&epoch.learners).map(|id| address(*id)).collect::<Result<_, _>>()?;
    let position = beginning(epoch);
    let beginning = NewBeginning {
        position: tamga_consensus::LogPosition {
            term: position.term,
            leader: NodeId(position.leader),
            index: position.index,
        },
        members,
        voters: epoch.voters.iter().map(|id| NodeId(u64::from(*id))).collect(),
        snapshot: Bytes::from(note),
    };
    let place = place(folders.building().join("raft"), epoch.number);
    begin_anew(disk.as_ref(), &place, &beginning, recovery.deps.entropy.as_ref(), recovery.deps.clock.now_ms())
        .map_err(|error| RecoverError::Log(error.to_string()))
}
