//! Repairs a damaged log where that is safe, and refuses where it is not.
//!
//! | file | purpose |
//! |---|---|
//! | `scan` | reads the whole log despite damage |
//! | `salvage` | recovers what it can from one bad frame |
//! | `rewrite` | fixes frames in place, or writes a log that starts after the lost entries |
//!
//! A damaged log does not open, so until it is repaired its node does not vote, campaign or acknowledge anything. A
//! repair must restore every commitment that this node has made to the others: its newest vote, and every entry that it
//! has acknowledged. The repair never guesses. If one of them cannot be restored with certainty, the node has to rejoin
//! under a new id.
//!
//! # Kinds of damage
//! 1. **A frame in which every record still passes its own checksum.** Only the frame's header, checksum or padding is
//!    damaged, so it is restored in place, byte for byte. A record header with one flipped bit counts as readable if
//!    the record's checksum matches once that bit is corrected.
//! 2. **A lost entry whose position is known.** Intact neighbours confirm both the start and the end of the damaged
//!    record, and it is either longer than any other kind of record or identifies itself as the next expected entry. So
//!    no vote, truncation or mark was lost with it. For this to be wrong, the damage would have to forge a 32-bit
//!    length that ends exactly at an intact record.
//! 3. **Anything else**, such as a missing segment or a frame whose records cannot be separated. The damaged part may
//!    have held anything. Every earlier entry is in doubt, because the log may have been truncated there. The vote is
//!    in doubt unless a later record contains one (votes only increase). The end of the log is in doubt unless an entry
//!    follows.
//!
//! # How entries are repaired
//! Lost and doubtful entries are *not* replaced. An entry that the application has durably applied was committed, and
//! its effect is kept by the application, which has already verified its own files. So the log restarts after it: it is
//! purged up to an index P, as after a snapshot. P is at least the last lost or doubtful entry and at most the applied
//! position. The entries after P, the vote and the commit mark are carried over.
//!
//! # When repair is refused ([`NewIdentity`])
//! - The newest vote is in doubt. The node could vote twice in one term.
//! - The end of the log is in doubt, or a lost or doubtful entry has not been applied. The node may have acknowledged
//!   it, and a quorum may depend on that. Committed entries could be fetched again, but only a leader can tell them
//!   from uncommitted ones. A new id only costs a copy of the data, and needs no further safety argument.
//!
//! # Crashes
//! The new log is a single segment with a higher number than all others. Its first frame records the vote, commit mark
//! and purge, then truncates everything after P, so it yields the same log whatever precedes it. The segment gets its
//! final name first. Only then are the old segments moved away, oldest first. The log refuses to open until the damaged
//! segments are gone, and from then on it opens as repaired. Every step is safe to repeat.

pub(super) mod rewrite;
mod salvage;
mod scan;

use std::fmt;
use std::path::{Path, PathBuf};

use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

use super::error::WalError;
use crate::types::{ClusterId, LogPosition, NodeId};

use self::scan::LogScan;

/// Identifies a Raft log by its folder, cluster and node.
#[derive(Debug, Clone)]
pub struct LogPlace {
    /// The folder that contains the log, as in [`Config::folder`](crate::Config::folder).
    pub folder: PathBuf,
    /// The cluster that the log belongs to.
    pub cluster: ClusterId,
    /// The node that the log belongs to.
    pub node: NodeId,
}

impl LogPlace {
    pub(crate) fn wal(&self) -> PathBuf {
        self.folder.join("wal")
    }
}

/// A damaged region of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogDamage {
    /// The path of the segment file.
    pub path: PathBuf,
    /// The byte offset of the damaged frame in the segment.
    pub offset: u64,
    /// A description of the damage and of what was lost.
    pub what: String,
}

impl fmt::Display for LogDamage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at byte {}: {}", self.path.display(), self.offset, self.what)
    }
}

/// The error for a log that cannot be repaired safely. The node must rejoin under a new id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the log cannot be repaired safely: {why}. Nothing was changed. This node must not come back under its id: set it up \
     anew under a new node id, so that it copies everything from the others"
)]
pub struct NewIdentity {
    /// The reason why a repair is unsafe. The text names the Raft vote or acknowledgement that this node may have sent
    /// and then lost from its disk.
    pub why: String,
}

/// How a Raft log is to be repaired, if it needs repair at all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LogRemedy {
    /// The log is undamaged.
    Nothing,
    /// The log can be repaired in place, by fixing this many frames and headers.
    InPlace(usize),
    /// The log is repaired by rewriting it. Only the entries after position `purge` are kept.
    BeginBehind {
        /// The last position to remove from the log. Everything up to it has been applied.
        purge: LogPosition,
        /// The number of entries that remain in the Raft log after it is rewritten.
        kept: u64,
    },
}

/// The contents of a log and the damage found in it.
#[derive(Debug)]
pub struct LogReport(LogScan);

impl LogReport {
    /// Returns the damaged regions.
    #[must_use]
    pub fn damages(&self) -> &[LogDamage] {
        &self.0.damages
    }

    /// Returns the index of the last entry in the examined Raft log, or `None` if the log has no entries.
    #[must_use]
    pub fn last_index(&self) -> Option<u64> {
        self.0.slots.last_key_value().map(|(index, _)| *index)
    }

    /// Returns whether the log has no files at all.
    #[must_use]
    pub fn is_missing(&self) -> bool {
        self.0.segments.is_empty() && self.0.damages.is_empty()
    }

    /// Returns the position of the last entry that compaction has removed.
    #[must_use]
    pub const fn purged(&self) -> Option<LogPosition> {
        self.0.purged
    }

    /// Checks that the log continues from `position` and that every later entry is present and intact. If `position` is
    /// `None`, the log must be complete from its very first entry.
    ///
    /// # Errors
    /// Returns a description of what is missing.
    pub fn holds_behind(&self, position: Option<LogPosition>) -> Result<(), String> {
        self.0.holds_behind(position)
    }

    /// Decides how to repair the log, given that the application has durably applied everything up to `applied`.
    ///
    /// # Errors
    /// Returns [`NewIdentity`] if no repair is safe.
    pub fn remedy(&self, applied: Option<LogPosition>) -> Result<LogRemedy, NewIdentity> {
        self.0.remedy(applied)
    }
}

/// Reads the whole log and reports any damage, without writing anything. The node must not be running.
///
/// # Errors
/// Returns [`WalError::Io`] if a file cannot be read at all, and [`WalError::Foreign`] if the log belongs to another
/// node.
pub fn examine_log(disk: &dyn Disk, place: &LogPlace) -> Result<LogReport, WalError> {
    scan::read_log(disk, place).map(LogReport)
}

/// Returns the application payloads after `applied`, whether or not they were committed. Damaged entries are skipped.
///
/// This lets a node abandon its log without losing the payloads in it.
///
/// # Errors
/// The same as [`examine_log`].
pub fn payloads_behind(
    disk: &dyn Disk,
    place: &LogPlace,
    applied: Option<LogPosition>,
) -> Result<Vec<bytes::Bytes>, WalError> {
    let scan = scan::read_log(disk, place)?;
    let entries = rewrite::entries_behind(disk, &scan, applied.map(|applied| applied.index))?;
    let payloads = entries.into_iter().filter(|entry| entry.kind == crate::types::EntryKind::Normal);
    Ok(payloads.map(|entry| entry.payload).collect())
}

/// Why a log was not repaired.
#[derive(Debug, thiserror::Error)]
pub enum LogRepairError {
    /// Disk access failed, or the log belongs to another node.
    #[error(transparent)]
    Log(#[from] WalError),
    /// No repair is safe.
    #[error(transparent)]
    NewIdentity(#[from] NewIdentity),
}

/// The parameters of a repair.
#[derive(Debug, Clone, Copy)]
pub struct LogRepair<'a> {
    /// The position up to which the application has durably applied the log.
    pub applied: Option<LogPosition>,
    /// The folder in which the original, damaged files are kept after the repair. It must be on the same file system as
    /// the log, and must not be used for anything else.
    pub quarantine: &'a Path,
    /// The source of random salts for the new segment.
    pub entropy: &'a dyn Entropy,
    /// The current time, in Unix milliseconds. It is stored in the new segment's header for information only.
    pub now_ms: u64,
}

/// Repairs the log and returns what was done. The node must not be running.
///
/// # Errors
/// Returns a [`LogRepairError`] if disk access fails, the log belongs to another node or no repair is safe. In the last
/// case ([`NewIdentity`]) nothing has been changed.
pub fn repair_log(disk: &dyn Disk, place: &LogPlace, repair: &LogRepair<'_>) -> Result<LogRemedy, LogRepairError> {
    let scan = scan::read_log(disk, place)?;
    let remedy = scan.remedy(repair.applied)?;
    match &remedy {
        LogRemedy::Nothing => {}
        LogRemedy::InPlace(_) => rewrite::in_place(disk, &scan, repair)?,
        LogRemedy::BeginBehind { purge, .. } => rewrite::begin_behind(disk, place, &scan, *purge, repair)?,
    }
    Ok(remedy)
}
