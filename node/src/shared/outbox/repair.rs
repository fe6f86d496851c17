//! Repairs an outbox offline, keeping the intact records and quarantining damaged segments.
//!
//! No other node can supply the lost records. An author who has a promise but no receipt keeps the record and submits
//! it again, so a loss only delays that author. It must still be reported to the operator.

use std::collections::HashSet;
use std::io;
use std::path::Path;

use bytes::Bytes;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};

use super::segment::{self, Damage, OutboxSegment, SEGMENT_BYTES, StoredRecord};

/// The result of repairing one segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SegmentRepair {
    /// The name of the damaged file, which is now in quarantine.
    pub(crate) name: String,
    /// The number of intact records that were recovered.
    pub(crate) kept: usize,
    /// The number of damaged regions, whose records are lost.
    pub(crate) lost: usize,
}

/// Returns the damaged regions of all segments, without changing anything.
pub(crate) fn examine(disk: &dyn Disk, folder: &Path) -> io::Result<Vec<Damage>> {
    let mut damages = Vec::new();
    for number in numbers(disk, folder)? {
        damages.extend(segment::read(disk, &segment::path(folder, number))?.damages);
    }
    Ok(damages)
}

/// Copies the intact records of each damaged segment to a new segment, and moves the damaged segment to `quarantine`.
pub(crate) fn repair_segments(
    disk: &dyn Disk,
    folder: &Path,
    quarantine: &Path,
    entropy: &dyn Entropy,
) -> io::Result<Vec<SegmentRepair>> {
    let mut repairs = Vec::new();
    let all = numbers(disk, folder)?;
    let mut next = all.last().map_or(0, |last| last + 1);
    for number in all {
        let old = segment::path(folder, number);
        let contents = segment::read(disk, &old)?;
        if contents.damages.is_empty() {
            continue;
        }
        let name = old.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        disk.create_dir_all(quarantine)?;
        disk.replace(&quarantine.join(format!("outbox-{name}")), &disk.read(&old, SEGMENT_BYTES)?)?;
        let salt = u64::from_be_bytes(random_bytes(entropy));
        let mut new = OutboxSegment::create(disk, folder, next, salt)?;
        new.append(&contents.records)?;
        new.sync()?;
        // After a crash here, the next repair repeats this. Duplicate records are merged when the outbox opens.
        segment::remove(disk, folder, number)?;
        disk.sync_dir(folder)?;
        repairs.push(SegmentRepair { name, kept: contents.records.len(), lost: contents.damages.len() });
        next += 1;
    }
    Ok(repairs)
}

fn numbers(disk: &dyn Disk, folder: &Path) -> io::Result<Vec<u64>> {
    match segment::numbers(disk, folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        found => found,
    }
}

/// Durably adds records to the outbox of a stopped node, and returns the length of `records`. Records that are already
/// present, for example from an interrupted call, are not written again.
pub(crate) fn add(
    disk: &dyn Disk,
    folder: &Path,
    entropy: &dyn Entropy,
    records: &[Vec<u8>],
    now_ms: u64,
) -> io::Result<u64> {
    disk.create_dir_all(folder)?;
    let old = numbers(disk, folder)?;
    let mut there = HashSet::new();
    for path in old.iter().map(|number| segment::path(folder, *number)) {
        // Leave an unreadable segment to the repair. Any of `records` that it held are written again.
        let Ok(contents) = segment::read(disk, &path) else { continue };
        segment::sync_existing(disk, &path)?;
        there.extend(contents.records.iter().map(|stored| blake3::hash(&stored.bytes)));
    }
    let new: Vec<&Vec<u8>> = records.iter().filter(|record| there.insert(blake3::hash(record))).collect();
    let mut next = old.last().map_or(0, |last| last + 1);
    let mut rest = &new[..];
    while !rest.is_empty() {
        let mut bytes = 0;
        // Fill only half of each segment, which leaves ample space for frame overhead.
        let fits = rest.iter().take_while(|record| {
            bytes += record.len() as u64 + 64;
            bytes < SEGMENT_BYTES / 2
        });
        let (now, later) = rest.split_at(fits.count().max(1));
        let stored: Vec<StoredRecord> = now
            .iter()
            .map(|record| StoredRecord { accepted_ms: now_ms, bytes: Bytes::copy_from_slice(record) })
            .collect();
        let salt = u64::from_be_bytes(random_bytes(entropy));
        let mut segment = OutboxSegment::create(disk, folder, next, salt)?;
        segment.append(&stored)?;
        segment.sync()?;
        (rest, next) = (later, next + 1);
    }
    disk.sync_dir(folder)?;
    Ok(records.len() as u64)
}

/// Counts the records in the outbox of a stopped node, including applied ones.
pub(crate) fn count(disk: &dyn Disk, folder: &Path) -> io::Result<u64> {
    let mut records = 0;
    for number in numbers(disk, folder)? {
        records += segment::read(disk, &segment::path(folder, number))?.records.len() as u64;
    }
    Ok(records)
}
