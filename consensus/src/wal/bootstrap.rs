//! Creates a log that starts after a given position, in a folder that has no log.

use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};

use super::error::WalError;
use super::record::{RaftVote, WalRecord};
use super::repair::LogPlace;
use super::repair::rewrite::write_first;
use super::segment::{SegmentHeader, io, path_of};
use crate::types::LogPosition;

/// Durably creates an empty Raft log that starts after `position`. All entries up to `position` are marked as committed
/// and purged. The log also records that this node voted for itself in the term of `position`, which forces new entries
/// into a later term.
pub(crate) fn begin_log_behind(
    disk: &dyn Disk,
    place: &LogPlace,
    position: LogPosition,
    entropy: &dyn Entropy,
    now_ms: u64,
) -> Result<(), WalError> {
    let folder = place.wal();
    disk.create_dir_all(&folder).map_err(io("creating", &folder))?;
    let label = SegmentHeader {
        cluster: place.cluster,
        node: place.node,
        sequence: 1,
        first_frame: 1,
        salt: random_bytes(entropy),
        created_ms: now_ms,
    };
    let vote = RaftVote { term: position.term, node: place.node, committed: false };
    let head = WalRecord::Head { vote: Some(vote), committed: Some(position), purged: Some(position) };
    write_first(disk, &path_of(&folder, 1), label, &head)?;
    disk.sync_dir(&folder).map_err(io("syncing", &folder))
}
