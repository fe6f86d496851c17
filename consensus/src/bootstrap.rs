//! Restarts a cluster on a subset of its replicas, because the others are lost or must be excluded.
//!
//! Raft cannot do this by itself, since a lost majority cannot agree to anything. The decision is made externally. Each
//! surviving replica then gets a new log in an empty folder, starting after the same position and with the same
//! members. Each replica's application must already be at the state for that position. The new cluster has a different
//! [`ClusterId`](crate::ClusterId), so old and new replicas never accept each other's messages.

use std::collections::BTreeSet;

use bytes::Bytes;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

use crate::codec::Membership;
use crate::error::DecodeError;
use crate::raft::{known_members, snapshot_file};
use crate::types::{LogPosition, MEMBERS_MAX, Member, NodeId, SNAPSHOT_BYTES_MAX};
use crate::wal::repair::LogPlace;
use crate::wal::{WalError, begin_log_behind};

/// The initial state of a restarted cluster. It must be the same on every surviving replica.
#[derive(Debug, Clone)]
pub struct NewBeginning {
    /// The position just before the first entry of the restarted Raft log. Its index and term must be higher than any
    /// that a replica has ever seen.
    pub position: LogPosition,
    /// The surviving replicas and their addresses, including learners.
    pub members: Vec<Member>,
    /// The members that vote in Raft elections.
    pub voters: BTreeSet<NodeId>,
    /// The application's snapshot metadata for `position`. Replicas that join later use it to catch up.
    pub snapshot: Bytes,
}

/// The reason a new log could not be created.
#[derive(Debug, thiserror::Error)]
pub enum BeginError {
    /// A disk operation failed.
    #[error(transparent)]
    Log(#[from] WalError),
    /// The input is invalid: there are no voters, a voter has no address, or a size limit is exceeded.
    #[error("these cannot be the members of a cluster: {0}")]
    Members(String),
}

/// Durably writes a new log and snapshot into a folder that has neither.
///
/// # Errors
/// Returns [`BeginError`] if `beginning` is invalid or a disk operation fails.
pub fn begin_anew(
    disk: &dyn Disk,
    place: &LogPlace,
    beginning: &NewBeginning,
    entropy: &dyn Entropy,
    now_ms: u64,
) -> Result<(), BeginError> {
    let refuse = |what: String| Err(BeginError::Members(what));
    if beginning.voters.is_empty() || beginning.members.len() > MEMBERS_MAX {
        return refuse(format!("{} voters of {} members", beginning.voters.len(), beginning.members.len()));
    }
    if beginning.snapshot.len() > SNAPSHOT_BYTES_MAX {
        return refuse(format!("metadata of {} bytes", beginning.snapshot.len()));
    }
    let membership = Membership {
        voters: vec![beginning.voters.iter().map(|id| id.0).collect()],
        addresses: beginning.members.iter().map(|member| (member.id.0, member.address.clone())).collect(),
    };
    let file = snapshot_file(beginning.position, membership, beginning.snapshot.clone());
    let file = file.map_err(|error: DecodeError| BeginError::Members(error.to_string()))?;
    begin_log_behind(disk, place, beginning.position, entropy, now_ms)?;
    let path = place.folder.join("snapshot");
    let io = |source| BeginError::Log(WalError::Io { doing: "writing", path: path.clone(), source });
    disk.replace(&path, &file).map_err(io)
}

/// Returns the cluster's members according to the metadata files in a replica's Raft log folder. The list is empty if
/// none of those files can be read.
#[must_use]
pub fn members_beside(disk: &dyn Disk, place: &LogPlace) -> Vec<Member> {
    known_members(disk, &place.folder)
}
