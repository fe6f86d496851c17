//! Repair of the checkpoint archive. Each note is verified by its own cosignatures.

use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::PathBuf;

use tamga_proof::tree::TreeSize;

use super::super::archive::ArchiveRecord;
use super::super::error::StoreError;
use super::super::layout::{ARCHIVE_HEADER_BYTES, Folders, archive_header};
use super::peers::PeerFetcher;
use super::swap::Swap;
use super::{Job, ProvenHead, RepairError, read_around};

/// The maximum size of a checkpoint archive that repair will read: enough for one checkpoint per second for two weeks.
const ARCHIVE_BYTES_MAX: u64 = 4 << 30;
/// The maximum length, in bytes, of a damaged range that the repair tries to fix by flipping a single bit.
const CORRECTED_BYTES_MAX: usize = 16 << 10;

/// A part of the checkpoint archive: an intact record or a damaged byte range.
enum ArchivePart<'b> {
    Whole(ArchiveRecord, &'b str),
    Bad(Range<usize>),
}

/// Reads as much of the archive as possible, and reports whether the whole file was readable.
fn read(job: &Job<'_>, folders: &Folders) -> Result<Option<(Vec<u8>, bool)>, StoreError> {
    let path = folders.archive();
    match read_around(job.disk, &path, ARCHIVE_BYTES_MAX) {
        Ok(read) => Ok(Some(read)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(StoreError::io("read", &path)(error)),
    }
}

fn parts(bytes: &[u8]) -> Vec<ArchivePart<'_>> {
    let mut found = Vec::new();
    let mut at = ARCHIVE_HEADER_BYTES as usize;
    let record = |at: usize| ArchiveRecord::parse(bytes.get(at..)?, at as u64);
    while at < bytes.len() {
        if let Some((record, note)) = record(at) {
            found.push(ArchivePart::Whole(record, note));
            at = record.end() as usize;
            continue;
        }
        let next = (at + 1..bytes.len()).find(|next| record(*next).is_some()).unwrap_or(bytes.len());
        found.push(ArchivePart::Bad(at..next));
        at = next;
    }
    found
}

fn whole<'p, 'b>(parts: &'p [ArchivePart<'b>]) -> impl Iterator<Item = (&'p ArchiveRecord, &'b str)> {
    parts.iter().filter_map(|part| match part {
        ArchivePart::Whole(record, note) => Some((record, *note)),
        ArchivePart::Bad(_) => None,
    })
}

/// Returns the newest checkpoint in this node's own archive whose signatures verify.
pub(super) fn newest_own(job: &Job<'_>) -> Result<Option<ProvenHead>, RepairError> {
    let folders = Folders::new(job.folder);
    let Some((bytes, _)) = read(job, &folders)? else { return Ok(None) };
    let parts = parts(&bytes);
    let mut notes: Vec<(&ArchiveRecord, &str)> = whole(&parts).collect();
    notes.sort_by_key(|(record, _)| std::cmp::Reverse(record.size));
    Ok(notes.into_iter().find_map(|(_, note)| job.proofs.checkpoint(note).ok()))
}

/// Returns the largest tree size among the archive's intact checkpoints, or 0 if there are none.
pub(super) fn largest(job: &Job<'_>, folders: &Folders) -> Result<u64, StoreError> {
    let Some((bytes, _)) = read(job, folders)? else { return Ok(0) };
    Ok(whole(&parts(&bytes)).map(|(record, _)| record.size).max().unwrap_or(0))
}

/// Prepares a new checkpoint archive that omits every checkpoint covering more than `size` entries.
pub(super) fn truncate(job: &Job<'_>, folders: &Folders, swap: &mut Swap<'_>, size: u64) -> Result<(), StoreError> {
    let Some((bytes, _)) = read(job, folders)? else { return Ok(()) };
    let parts = parts(&bytes);
    if !whole(&parts).any(|(record, _)| record.size > size) {
        return Ok(());
    }
    let mut out = archive_header();
    whole(&parts).filter(|(record, _)| record.size <= size).for_each(|(record, note)| put(&mut out, record, note));
    swap.stage(&folders.archive(), &out)
}

/// Appends one checkpoint archive record to `out`. Its header is copied unchanged, unless the record is now at a
/// different offset.
fn put(out: &mut Vec<u8>, record: &ArchiveRecord, note: &str) {
    let at = out.len() as u64;
    let record = if record.offset == at { *record } else { ArchiveRecord { offset: at, synced: at, ..*record } };
    out.extend_from_slice(&record.to_bytes(note));
}

/// Rebuilds the damaged records in the checkpoint archive.
pub(super) fn repair(
    job: &Job<'_>,
    folders: &Folders,
    fetcher: &mut PeerFetcher<'_>,
) -> Result<Option<(PathBuf, String)>, RepairError> {
    let Some((bytes, readable)) = read(job, folders)? else { return Ok(None) };
    if bytes.len() < ARCHIVE_HEADER_BYTES as usize {
        return Ok(None); // The process crashed while creating it.
    }
    let parts = parts(&bytes);
    let mut out = archive_header();
    if readable && bytes.starts_with(&out) && parts.iter().all(|part| matches!(part, ArchivePart::Whole(..))) {
        return Ok(None);
    }
    let known: BTreeSet<u64> = whole(&parts).map(|(record, _)| record.size).collect();
    let mut rebuilt_count = 0;
    let mut dropped_after = None;
    for (place, part) in parts.iter().enumerate() {
        let range = match part {
            ArchivePart::Whole(record, note) => {
                put(&mut out, record, note);
                continue;
            }
            ArchivePart::Bad(range) => range,
        };
        let before = parts.get(..place).unwrap_or_default();
        let behind = parts.get(place + 1..).unwrap_or_default();
        let from = whole(before).last().map_or(0, |(record, _)| record.size);
        if !whole(behind).any(|(record, _)| record.synced > range.start as u64) {
            // No surviving record shows that this range was durable, so leave it for recovery to truncate.
            dropped_after = Some(from);
            out.extend_from_slice(bytes.get(range.start..).unwrap_or_default());
            break;
        }
        let raw = bytes.get(range.clone()).unwrap_or_default();
        if let Some((record, note)) = correct_one_bit(job, raw, range.start as u64) {
            put(&mut out, &record, &note);
            rebuilt_count += 1;
            continue;
        }
        let upto = whole(behind).next().map_or(from, |(record, _)| record.size);
        for (record, note) in from_peers(job, fetcher, from..upto.saturating_add(1), &known, raw)? {
            put(&mut out, &record, &note);
            rebuilt_count += 1;
        }
    }
    if out == bytes && readable {
        return Ok(None);
    }
    let mut swap = Swap::new(job.disk, folders, job.quarantine);
    swap.stage(&folders.archive(), &out)?;
    swap.commit()?;
    Ok(Some((folders.archive(), describe(rebuilt_count, dropped_after))))
}

/// Describes the repair of the checkpoint archive for the operator. If the end of the archive was lost, `dropped_after`
/// is the size of the last checkpoint that survived.
fn describe(rebuilt_count: u64, dropped_after: Option<u64>) -> String {
    let mut words = match rebuilt_count {
        0 => "written anew".to_owned(),
        1 => "1 published checkpoint made again, its cosignatures verified".to_owned(),
        many => format!("{many} published checkpoints made again, each with its cosignatures verified"),
    };
    match dropped_after {
        Some(0) => words.push_str("; dropped: all checkpoints that were in it"),
        Some(size) => words.push_str(&format!("; dropped: what was archived after the checkpoint of size {size}")),
        None => {}
    }
    words
}

/// Tries to repair a damaged record in the checkpoint archive by flipping one bit at a time, until both its checksum
/// and its cosignatures verify.
fn correct_one_bit(job: &Job<'_>, raw: &[u8], offset: u64) -> Option<(ArchiveRecord, String)> {
    if raw.len() > CORRECTED_BYTES_MAX {
        return None;
    }
    let mut bytes = raw.to_vec();
    for bit in 0..8 * bytes.len() {
        let flip = |bytes: &mut [u8]| bytes.iter_mut().skip(bit / 8).take(1).for_each(|byte| *byte ^= 1 << (bit % 8));
        flip(&mut bytes);
        let found = ArchiveRecord::parse(&bytes, offset)
            .filter(|(record, _)| record.end() == offset + raw.len() as u64)
            .filter(|(record, note)| {
                job.proofs.checkpoint(note).is_ok_and(|proven| proven.head.size.get() == record.size)
            })
            .map(|(record, note)| (record, note.to_owned()));
        if found.is_some() {
            return found;
        }
        flip(&mut bytes);
    }
    None
}

/// Fetches the checkpoints in `sizes` that the archive lacks. Each checkpoint is timestamped with the time of its
/// latest cosignature, because a time reported by a peer cannot be verified.
fn from_peers(
    job: &Job<'_>,
    fetcher: &mut PeerFetcher<'_>,
    sizes: Range<u64>,
    known: &BTreeSet<u64>,
    raw: &[u8],
) -> Result<Vec<(ArchiveRecord, String)>, RepairError> {
    let size = |size| TreeSize::new(size).map_err(StoreError::from);
    // The tree size stated in the damaged record, if it is plausible.
    let stated = raw.get(8..16).and_then(|word| Some(u64::from_le_bytes(*word.first_chunk()?)));
    let stated = stated.filter(|stated| sizes.contains(stated) && !known.contains(stated));
    let mut found = Vec::new();
    let mut next = sizes.start;
    while next < sizes.end {
        let wanted = stated.filter(|stated| *stated >= next);
        let some = fetcher.checkpoints(size(next)?..size(sizes.end)?, wanted, job.proofs)?;
        let Some(last) = some.last().map(|archived| archived.size.get()) else { break };
        for archived in some.into_iter().filter(|archived| !known.contains(&archived.size.get())) {
            let length = archived.note.len() as u32;
            let record =
                ArchiveRecord { size: archived.size.get(), time_ms: archived.time_ms, offset: 0, synced: 0, length };
            found.push((record, archived.note));
        }
        next = last + 1;
    }
    Ok(found)
}
