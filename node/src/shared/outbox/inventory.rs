//! Notices outbox segments that were deleted from outside.
//!
//! Each segment has an empty marker file in a folder beside the outbox. A marker is made after its segment, and is
//! removed durably before it, so no crash leaves a marker without a segment.
//!
//! A missing segment is only reported, and does not keep the node from starting: its records cannot be recovered, and
//! earlier versions, to which an operator may roll back, delete segments without removing their markers.

use std::io;
use std::path::{Path, PathBuf};

use tamga_platform::disk::{Disk, Open};

use super::segment;

fn marker_folder(outbox: &Path) -> PathBuf {
    outbox.with_extension("inventory")
}

/// Writes a marker to record that an outbox segment exists. Failure is ignored, so that a disk with no space for the
/// marker does not make a promise fail.
pub(super) fn add(disk: &dyn Disk, outbox: &Path, number: u64) {
    let folder = marker_folder(outbox);
    let _ = disk.create_dir_all(&folder).and_then(|()| disk.open(&segment::path(&folder, number), Open::ReadWrite));
}

/// Durably removes the marker file that records a segment's existence.
pub(super) fn remove(disk: &dyn Disk, outbox: &Path, number: u64) -> io::Result<()> {
    let folder = marker_folder(outbox);
    // Also sync if the marker is gone: the process that removed it may have died before its own sync.
    let removed = disk.remove(&segment::path(&folder, number)).or_else(ignore_not_found);
    removed.and_then(|()| disk.sync_dir(&folder)).or_else(ignore_not_found)
}

/// Returns the numbers of the outbox segments that have a marker file but whose segment file is missing.
pub(super) fn missing_segments(disk: &dyn Disk, outbox: &Path) -> io::Result<Vec<u64>> {
    let list = |folder: &Path| segment::numbers(disk, folder).or_else(ignore_not_found);
    let present = list(outbox)?;
    Ok(list(&marker_folder(outbox))?.into_iter().filter(|number| !present.contains(number)).collect())
}

fn ignore_not_found<T: Default>(error: io::Error) -> io::Result<T> {
    if error.kind() == io::ErrorKind::NotFound { Ok(T::default()) } else { Err(error) }
}
