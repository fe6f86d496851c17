//! Writes repairs: either fixes frames in place, or creates a new log that starts after the lost entries.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_platform::entropy::random_bytes;

use super::super::error::WalError;
use super::super::frame::{self, FRAME_HEADER_BYTES};
use super::super::log::STEP_BYTES_MAX;
use super::super::record::{WalEntry, WalRecord};
use super::super::segment::{SEGMENT_BYTES_MAX, SEGMENT_HEADER_BYTES, SegmentHeader, io, path_of};
use super::scan::{EntrySlot, Fix, LogScan, sequences};
use super::{LogPlace, LogRepair};
use crate::types::LogPosition;

/// The number of zero bytes added after the last frame of a rewritten segment, to leave room for appends.
const PADDING_BYTES: usize = 256 << 10;

/// Replaces each damaged segment with a copy that has all fixes applied, and quarantines the original.
pub(super) fn in_place(disk: &dyn Disk, scan: &LogScan, repair: &LogRepair<'_>) -> Result<(), WalError> {
    let mut by_segment: BTreeMap<u64, Vec<&Fix>> = BTreeMap::new();
    scan.fixes.iter().for_each(|fix| by_segment.entry(fix.segment).or_default().push(fix));
    for (sequence, fixes) in by_segment {
        let Some((path, _)) = scan.segments.get(&sequence) else { continue };
        let old = disk.read(path, SEGMENT_BYTES_MAX).map_err(io("reading", path))?;
        let mut new = old.clone();
        for Fix { offset, bytes, .. } in fixes {
            if let Some(place) = new.get_mut(*offset..).and_then(|rest| rest.get_mut(..bytes.len())) {
                place.copy_from_slice(bytes);
            }
        }
        let aside = aside(disk, repair.quarantine, path)?;
        disk.replace(&aside, &old).map_err(io("writing", &aside))?;
        // The replacement is atomic, so a crash leaves either the damaged segment or the repaired one.
        disk.replace(path, &new).map_err(io("replacing", path))?;
    }
    Ok(())
}

/// Returns the quarantine path for a log file, durably creating its parent folders.
fn aside(disk: &dyn Disk, quarantine: &Path, path: &Path) -> Result<std::path::PathBuf, WalError> {
    let folder = quarantine.join("raft").join("wal");
    disk.create_dir_all(&folder).map_err(io("creating", &folder))?;
    for above in folder.ancestors().take(4).filter(|above| !above.as_os_str().is_empty()) {
        disk.sync_dir(above).map_err(io("syncing", above))?;
    }
    Ok(folder.join(path.file_name().unwrap_or_default()))
}

/// Copies all entries after `purge` to a new segment, and moves the old segments to the quarantine folder.
pub(super) fn begin_behind(
    disk: &dyn Disk,
    place: &LogPlace,
    scan: &LogScan,
    purge: LogPosition,
    repair: &LogRepair<'_>,
) -> Result<(), WalError> {
    let folder = place.wal();
    let old = sequences(disk, &folder)?;
    let sequence = old.last().map_or(1, |newest| newest.saturating_add(1));
    let label = SegmentHeader {
        cluster: place.cluster,
        node: place.node,
        sequence,
        first_frame: scan.frame,
        salt: random_bytes(repair.entropy),
        created_ms: repair.now_ms,
    };
    let staged = folder.join("repaired");
    write(disk, &staged, label, scan, purge)?;
    // A crash before the rename leaves a staging file that is never read.
    let path = path_of(&folder, sequence);
    disk.rename(&staged, &path).map_err(io("naming", &path))?;
    disk.sync_dir(&folder).map_err(io("syncing", &folder))?;
    // After a crash from here on, any remaining damaged segments keep the log from opening. Once they are gone, it
    // opens as the repaired log.
    for sequence in old {
        let path = path_of(&folder, sequence);
        let aside = aside(disk, repair.quarantine, &path)?;
        disk.rename(&path, &aside).map_err(io("moving aside", &path))?;
        for folder in [aside.parent(), Some(folder.as_path())].into_iter().flatten() {
            disk.sync_dir(folder).map_err(io("syncing", folder))?;
        }
    }
    Ok(())
}

/// Writes the first segment of a new log, with a single frame that contains the record `head`.
pub(in super::super) fn write_first(
    disk: &dyn Disk,
    path: &Path,
    label: SegmentHeader,
    head: &WalRecord,
) -> Result<(), WalError> {
    let file = disk.open(path, Open::ReadWrite).map_err(io("creating", path))?;
    file.set_len(0).map_err(io("emptying", path))?;
    file.write_all_at(&label.encode(), 0).map_err(io("writing", path))?;
    let mut frames =
        Frames { file: file.as_ref(), path, label, offset: SEGMENT_HEADER_BYTES, number: label.first_frame };
    frames.write(std::slice::from_ref(head))?;
    let end = frames.offset;
    file.write_all_at(&vec![0; PADDING_BYTES], end as u64).map_err(io("filling", path))?;
    file.sync_data().map_err(io("syncing", path))
}

/// Returns the intact entries after `after`, in order.
pub(super) fn entries_behind(disk: &dyn Disk, scan: &LogScan, after: Option<u64>) -> Result<Vec<WalEntry>, WalError> {
    let mut files = BTreeMap::new();
    let first = after.map_or(0, |after| after.saturating_add(1));
    let sound = scan.slots.range(first..).map(|(_, slot)| slot).filter(|slot| !matches!(slot, EntrySlot::Lost));
    sound.map(|slot| load(disk, scan, &mut files, slot)).collect()
}

fn write(
    disk: &dyn Disk,
    path: &Path,
    label: SegmentHeader,
    scan: &LogScan,
    purge: LogPosition,
) -> Result<(), WalError> {
    let file = disk.open(path, Open::ReadWrite).map_err(io("creating", path))?;
    file.set_len(0).map_err(io("emptying", path))?;
    file.write_all_at(&label.encode(), 0).map_err(io("writing", path))?;
    let committed = scan.committed.filter(|committed| committed.index > purge.index).unwrap_or(purge);
    let head = [
        WalRecord::Head { vote: scan.vote, committed: Some(committed), purged: Some(purge) },
        // If old segments are left over, this discards their entries after the purge point.
        WalRecord::Truncate(Some(purge.index)),
    ];
    let mut frames =
        Frames { file: file.as_ref(), path, label, offset: SEGMENT_HEADER_BYTES, number: label.first_frame };
    frames.write(&head)?;
    let mut files = BTreeMap::new();
    let mut records = Vec::new();
    let mut bytes = 0;
    for slot in scan.slots.range(purge.index.saturating_add(1)..).map(|(_, slot)| slot) {
        let entry = load(disk, scan, &mut files, slot)?;
        bytes += entry.payload.len();
        records.push(WalRecord::Entry(entry));
        if bytes >= STEP_BYTES_MAX {
            frames.write(&records)?;
            (records, bytes) = (Vec::new(), 0);
        }
    }
    if !records.is_empty() {
        frames.write(&records)?;
    }
    let end = frames.offset;
    file.write_all_at(&vec![0; PADDING_BYTES], end as u64).map_err(io("filling", path))?;
    file.sync_data().map_err(io("syncing", path))
}

struct Frames<'a> {
    file: &'a dyn DiskFile,
    path: &'a Path,
    label: SegmentHeader,
    offset: usize,
    number: u64,
}

impl Frames<'_> {
    fn write(&mut self, records: &[WalRecord]) -> Result<(), WalError> {
        let mut bytes = vec![0; FRAME_HEADER_BYTES];
        records.iter().for_each(|record| record.encode(self.label.seed(), &mut bytes));
        frame::seal(self.label.seed(), self.offset as u64, self.number, &mut bytes);
        self.file.write_all_at(&bytes, self.offset as u64).map_err(io("writing", self.path))?;
        self.offset += bytes.len();
        self.number += 1;
        Ok(())
    }
}

type Opened = BTreeMap<u64, Box<dyn DiskFile>>;

/// Loads an entry that the repair scan found in the Raft log, and re-verifies its checksum.
fn load(disk: &dyn Disk, scan: &LogScan, files: &mut Opened, slot: &EntrySlot) -> Result<WalEntry, WalError> {
    let (position, segment, offset, length) = match slot {
        EntrySlot::Held(entry) => return Ok(entry.clone()),
        EntrySlot::Placed { position, segment, offset, length } => (*position, *segment, *offset, *length),
        EntrySlot::Lost => return Err(gone("an entry that is lost cannot be kept".to_owned())),
    };
    let Some((path, seed)) = scan.segments.get(&segment) else {
        return Err(gone(format!("segment {segment} of entry {position} is gone")));
    };
    let file = match files.entry(segment) {
        std::collections::btree_map::Entry::Occupied(opened) => opened.into_mut(),
        std::collections::btree_map::Entry::Vacant(absent) => {
            absent.insert(disk.open(path, Open::Read).map_err(io("opening", path))?)
        }
    };
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, offset as u64).map_err(io("reading", path))?;
    match WalRecord::decode(*seed, &bytes) {
        Ok((WalRecord::Entry(entry), _)) if entry.position == position => Ok(entry),
        _ => Err(gone(format!("entry {position} was whole a moment ago and is not now"))),
    }
}

fn gone(what: String) -> WalError {
    WalError::Io { doing: "repairing", path: "the log".into(), source: io::Error::other(what) }
}
