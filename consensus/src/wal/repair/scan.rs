//! Scans the whole log, continuing past any damage.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use tamga_platform::disk::{Disk, Open};

use super::super::error::WalError;
use super::super::frame::{self, FRAME_HEADER_BYTES, FrameStatus};
use super::super::record::{RaftVote, WalEntry, WalRecord};
use super::super::segment::{self, SEGMENT_BYTES_MAX, SEGMENT_HEADER_BYTES, SegmentHeader};
use super::salvage::{SalvagedFrame, SalvagedRecord, salvage};
use super::{LogDamage, LogPlace, LogRemedy, NewIdentity};
use crate::types::LogPosition;

/// The largest gap in log indexes for which each missing entry is tracked individually. If a gap is wider, no entry
/// before it is trusted.
const GAP_MAX: u64 = 1 << 24;

/// The location of a Raft log entry during a repair: on disk, in memory or lost.
#[derive(Debug, Clone)]
pub(super) enum EntrySlot {
    /// The entry is on disk. The fields give the location of its record.
    Placed { position: LogPosition, segment: u64, offset: usize, length: usize },
    /// The entry is held in memory, because its record on disk needed a correction.
    Held(WalEntry),
    /// The entry is lost.
    Lost,
}

impl EntrySlot {
    pub(super) const fn position(&self) -> Option<LogPosition> {
        match self {
            Self::Placed { position, .. } => Some(*position),
            Self::Held(entry) => Some(entry.position),
            Self::Lost => None,
        }
    }
}

/// Replacement bytes for a damaged range of a segment.
#[derive(Debug)]
pub(super) struct Fix {
    pub(super) segment: u64,
    pub(super) offset: usize,
    pub(super) bytes: Vec<u8>,
}

/// Everything that could be read from the log.
#[derive(Debug, Default)]
pub(super) struct LogScan {
    pub(super) damages: Vec<LogDamage>,
    pub(super) fixes: Vec<Fix>,
    /// The number of damaged byte ranges that cannot be reconstructed.
    unfixed: usize,
    pub(super) vote: Option<RaftVote>,
    /// Whether the damaged data may have contained a newer Raft vote than the last one that was read.
    vote_doubtful: bool,
    pub(super) committed: Option<LogPosition>,
    pub(super) purged: Option<LogPosition>,
    pub(super) slots: BTreeMap<u64, EntrySlot>,
    lost: BTreeSet<u64>,
    /// Entries up to this index cannot be trusted, because a damaged frame may have recorded their truncation and
    /// replacement.
    doubtful: Option<u64>,
    /// Whether entries may be missing from the end of the log, beyond those known to be lost.
    end_doubtful: bool,
    /// The path and checksum seed of each segment, by sequence number.
    pub(super) segments: BTreeMap<u64, (PathBuf, u32)>,
    /// The sequence number that the next frame is expected to have.
    pub(super) frame: u64,
}

/// Returns the sorted sequence numbers of the segments in a folder, without removing any files.
pub(super) fn sequences(disk: &dyn Disk, folder: &Path) -> Result<Vec<u64>, WalError> {
    let names = match disk.list(folder) {
        Ok(names) => names,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(segment::io("listing", folder)(error)),
    };
    let sequence = |name: &String| {
        let hex = name.strip_suffix(".wal").filter(|hex| hex.len() == 16)?;
        u64::from_str_radix(hex, 16).ok()
    };
    let mut found: Vec<u64> = names.iter().filter_map(sequence).collect();
    found.sort_unstable();
    Ok(found)
}

pub(super) fn read_log(disk: &dyn Disk, place: &LogPlace) -> Result<LogScan, WalError> {
    let folder = place.wal();
    let mut scan = LogScan::default();
    let found = sequences(disk, &folder)?;
    let (Some(oldest), Some(newest)) = (found.first().copied(), found.last().copied()) else { return Ok(scan) };
    let mut expected = oldest;
    for sequence in found {
        if sequence != expected {
            let path = segment::path_of(&folder, expected);
            scan.unknown(path, 0, "the segment is missing between its neighbours");
        }
        expected = sequence.saturating_add(1);
        scan.segment(disk, place, sequence, sequence == oldest, sequence == newest)?;
    }
    scan.check_start(segment::path_of(&folder, oldest), oldest);
    Ok(scan)
}

impl LogScan {
    fn damage(&mut self, path: &Path, offset: usize, what: String) {
        self.damages.push(LogDamage { path: path.to_owned(), offset: offset as u64, what });
    }

    /// Records a damaged range whose contents are completely unknown.
    fn unknown(&mut self, path: PathBuf, offset: usize, what: &str) {
        self.damage(&path, offset, format!("{what}; what it held cannot be told"));
        self.unfixed += 1;
        self.vote_doubtful = true;
        self.doubtful = self.slots.last_key_value().map(|(index, _)| *index).or(self.doubtful);
        self.end_doubtful = true;
    }

    fn segment(
        &mut self,
        disk: &dyn Disk,
        place: &LogPlace,
        sequence: u64,
        oldest: bool,
        newest: bool,
    ) -> Result<(), WalError> {
        let path = segment::path_of(&place.wal(), sequence);
        let file = disk.open(&path, Open::Read).map_err(segment::io("opening", &path))?;
        let length = file.len().map_err(segment::io("measuring", &path))?.min(SEGMENT_BYTES_MAX);
        let mut bytes = vec![0; usize::try_from(length).unwrap_or_default()];
        file.read_exact_at(&mut bytes, 0).map_err(segment::io("reading", &path))?;
        let label = match SegmentHeader::decode(&path, &bytes, (place.cluster, place.node, sequence)) {
            Ok(label) => label,
            Err(error @ (WalError::Foreign { .. } | WalError::Gone { .. } | WalError::Io { .. })) => return Err(error),
            Err(WalError::Damaged { what, .. }) => match self.label(place, sequence, &bytes, newest) {
                Some(label) => {
                    self.damage(&path, 0, format!("{what}; nothing is lost by it"));
                    self.fixes.push(Fix { segment: sequence, offset: 0, bytes: label.encode() });
                    label
                }
                None => {
                    self.unknown(path, 0, &what);
                    return Ok(());
                }
            },
        };
        if oldest {
            self.frame = label.first_frame;
        } else if label.first_frame != self.frame {
            self.missing_frames(&path, 0, label.first_frame);
        }
        self.segments.insert(sequence, (path.clone(), label.seed()));
        self.frames(&path, label, &bytes, newest);
        if newest && label.is_followed(&bytes) {
            let next = segment::path_of(&place.wal(), sequence.saturating_add(1));
            self.unknown(next, 0, "the newest segment is missing");
        }
        Ok(())
    }

    /// Reconstructs a damaged segment header from the known cluster, node and sequence number. The checksum salt is
    /// taken from the damaged header, with at most one bit corrected. A salt is only accepted if it makes the first
    /// frame's checksum valid.
    fn label(&self, place: &LogPlace, sequence: u64, bytes: &[u8], newest: bool) -> Option<SegmentHeader> {
        const SALT_AT: usize = 72;
        let word = |at: usize| bytes.get(at..).and_then(|rest| rest.first_chunk::<8>()).copied();
        let salt = u64::from_le_bytes(word(SALT_AT)?);
        let created = u64::from_le_bytes(word(SALT_AT + 8)?);
        let used = frame::used_bytes(bytes);
        let label = |salt: u64, first_frame| SegmentHeader {
            cluster: place.cluster,
            node: place.node,
            sequence,
            first_frame,
            salt: salt.to_le_bytes(),
            created_ms: created,
        };
        let mut salts = std::iter::once(salt).chain((0..64).map(|bit| salt ^ 1 << bit));
        let label = salts.find_map(|salt| {
            let found = frame::find(label(salt, 0).seed(), bytes, SEGMENT_HEADER_BYTES, used, newest);
            let FrameStatus::Frame { number, .. } = found else { return None };
            Some(label(salt, number))
        })?;
        // The timestamp is only informational. Correct one flipped bit in it if that makes the header's checksum match.
        let sum = bytes.get(88..92)?;
        let times = std::iter::once(created).chain((0..64).map(|bit| created ^ 1 << bit));
        let mut labels = times.map(|created_ms| SegmentHeader { created_ms, ..label });
        Some(labels.find(|label| label.encode().get(88..92) == Some(sum)).unwrap_or(label))
    }

    /// Records a gap in the sequence of frames: frame number `next` was found instead of the expected one.
    fn missing_frames(&mut self, path: &Path, offset: usize, next: u64) {
        let what = format!("frame {next} stands where {} should", self.frame);
        self.unknown(path.to_owned(), offset, &what);
        self.frame = self.frame.max(next);
    }

    fn frames(&mut self, path: &Path, label: SegmentHeader, bytes: &[u8], newest: bool) {
        let seed = label.seed();
        let used = frame::used_bytes(bytes);
        let mut offset = SEGMENT_HEADER_BYTES;
        loop {
            match frame::find(seed, bytes, offset, used, newest) {
                FrameStatus::End | FrameStatus::Torn => return,
                FrameStatus::Frame { number, body, end } => {
                    if number != self.frame {
                        self.missing_frames(path, offset, number);
                    }
                    match frame::records(seed, body) {
                        Ok(records) => {
                            for (record, at, length) in records {
                                let at = offset + FRAME_HEADER_BYTES + at;
                                self.record(record, Some((label.sequence, at, length)));
                            }
                        }
                        Err(error) => self.unknown(path.to_owned(), offset, &error.to_string()),
                    }
                    self.frame = self.frame.max(number).saturating_add(1);
                    offset = end;
                }
                FrameStatus::Damaged(what) => {
                    let next = frame::next_good(seed, bytes, offset + 1, used);
                    let end = next.unwrap_or(used);
                    let region = bytes.get(offset..end).unwrap_or_default();
                    self.bad_frame(path, (label, offset), region, next.is_some(), what);
                    if next.is_none() {
                        return;
                    }
                    offset = end;
                }
            }
        }
    }

    /// Adds whatever can be salvaged from a corrupt frame.
    fn bad_frame(
        &mut self,
        path: &Path,
        (label, offset): (SegmentHeader, usize),
        region: &[u8],
        closed: bool,
        what: &str,
    ) {
        let seed = label.seed();
        let header = frame::header_at(seed, region, offset).filter(|(number, _)| *number == self.frame);
        let salvaged = salvage(seed, region, header.map(|(_, body)| body), closed);
        let Some(SalvagedFrame { bits, body }) = salvaged else {
            self.unknown(path.to_owned(), offset, what);
            self.frame = self.frame.saturating_add(1);
            return;
        };
        let mut lost = Vec::new();
        for bit in bits {
            match bit {
                SalvagedRecord::Sound { record, at, length, put_right } => {
                    let place = (label.sequence, offset + FRAME_HEADER_BYTES + at, length);
                    self.record(record, (!put_right).then_some(place));
                }
                SalvagedRecord::Entry { stated } => {
                    let index = self.next_index().unwrap_or(stated);
                    lost.push(index);
                    self.slots.insert(index, EntrySlot::Lost);
                    self.lost.insert(index);
                    self.end_doubtful = false;
                }
                SalvagedRecord::Small => self.end_doubtful = true,
            }
        }
        let what = match (&body, lost.first(), lost.last()) {
            (Some(_), ..) => format!("{what}; every record in it can still be read"),
            (None, Some(first), Some(last)) => format!("{what}; entries {first} to {last} are concerned"),
            (None, ..) => format!("{what}; a mark without weight is lost"),
        };
        self.damage(path, offset, what);
        match body {
            Some(body) => {
                let mut bytes = vec![0; FRAME_HEADER_BYTES];
                bytes.extend_from_slice(&body);
                frame::seal(seed, offset as u64, self.frame, &mut bytes);
                self.fixes.push(Fix { segment: label.sequence, offset, bytes });
            }
            None => self.unfixed += 1,
        }
        self.frame = self.frame.saturating_add(1);
    }

    fn next_index(&self) -> Option<u64> {
        let last = self.slots.last_key_value().map(|(index, _)| *index);
        last.or(self.purged.map(|purged| purged.index)).map(|last| last.saturating_add(1))
    }

    fn record(&mut self, record: WalRecord, place: Option<(u64, usize, usize)>) {
        match record {
            WalRecord::Entry(entry) => self.entry(entry, place),
            WalRecord::Vote(vote) => (self.vote, self.vote_doubtful) = (Some(vote), false),
            WalRecord::Committed(committed) => self.committed = committed,
            WalRecord::Truncate(after) => self.truncate(after),
            WalRecord::Purge(upto) => self.purge(upto),
            WalRecord::Head { vote, committed, purged } => {
                (self.vote, self.vote_doubtful, self.committed) = (vote, false, committed);
                if let Some(purged) = purged {
                    self.purge(purged);
                }
            }
        }
    }

    fn entry(&mut self, entry: WalEntry, place: Option<(u64, usize, usize)>) {
        let position = entry.position;
        if let Some(next) = self.next_index() {
            // Indexes are consecutive unless a truncation record or some entries were lost.
            self.forget_from(position.index);
            let gap = next..position.index;
            if position.index.saturating_sub(next) > GAP_MAX {
                self.doubtful = Some(position.index);
            } else {
                gap.for_each(|index| {
                    self.slots.insert(index, EntrySlot::Lost);
                    self.lost.insert(index);
                });
            }
        }
        let slot = match place {
            Some((segment, offset, length)) => EntrySlot::Placed { position, segment, offset, length },
            None => EntrySlot::Held(entry),
        };
        self.slots.insert(position.index, slot);
        self.end_doubtful = false;
    }

    fn forget_from(&mut self, index: u64) {
        self.slots.split_off(&index);
        self.lost.split_off(&index);
        self.doubtful = self.doubtful.and_then(|doubtful| Some(doubtful.min(index.checked_sub(1)?)));
    }

    fn truncate(&mut self, after: Option<u64>) {
        self.forget_from(after.map_or(0, |after| after.saturating_add(1)));
        // The truncation removes everything after it, so lost entries there no longer matter.
        let known = after.is_none_or(|after| self.next_index().is_some_and(|next| next == after.saturating_add(1)));
        self.end_doubtful &= !known;
    }

    fn purge(&mut self, upto: LogPosition) {
        if self.purged.is_some_and(|purged| purged.index >= upto.index) {
            return;
        }
        self.purged = Some(upto);
        let first = upto.index.saturating_add(1);
        self.slots = self.slots.split_off(&first);
        self.lost = self.lost.split_off(&first);
        self.doubtful = self.doubtful.filter(|doubtful| *doubtful >= first);
    }

    /// Checks that no segments are missing from the start of the log: either the oldest one is segment 1, or the
    /// earlier entries were purged.
    fn check_start(&mut self, path: PathBuf, oldest: u64) {
        let first = self.slots.first_key_value().map(|(index, _)| *index);
        let hole = match (self.purged, first) {
            (None, _) => oldest != 1,
            (Some(purged), Some(first)) => first > purged.index.saturating_add(1),
            (Some(_), None) => false,
        };
        if hole {
            let what = format!("older segments are missing: entries begin at {first:?}, purged is {:?}", self.purged);
            self.damage(&path, 0, what);
            self.unfixed += 1;
            self.doubtful = self.doubtful.max(first.and_then(|first| first.checked_sub(1)));
        }
    }

    /// Returns the index of the last entry that is lost or cannot be trusted.
    fn bad_upto(&self) -> Option<u64> {
        self.lost.last().copied().max(self.doubtful)
    }

    pub(super) fn holds_behind(&self, position: Option<LogPosition>) -> Result<(), String> {
        let index = position.map(|position| position.index);
        if self.end_doubtful {
            return Err("the end of the log is damaged too".to_owned());
        }
        if let Some(bad) = self.bad_upto().filter(|bad| index.is_none_or(|index| *bad > index)) {
            return Err(format!("entry {bad} of the log is damaged too"));
        }
        let purged = self.purged.filter(|purged| index.is_none_or(|index| purged.index > index));
        if let Some(purged) = purged {
            return Err(format!("the log has been purged up to {}", purged.index));
        }
        let known = index.and_then(|index| self.slots.get(&index)).and_then(EntrySlot::position);
        match (known, position) {
            (Some(known), Some(position)) if known != position => {
                Err(format!("the log has another entry ({known}) there"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn remedy(&self, applied: Option<LogPosition>) -> Result<LogRemedy, NewIdentity> {
        let refuse = |why: String| Err(NewIdentity { why });
        if self.damages.is_empty() {
            return Ok(LogRemedy::Nothing);
        }
        if self.vote_doubtful {
            return refuse("its newest vote may have been in the damaged part, and it could vote twice".to_owned());
        }
        if self.end_doubtful {
            return refuse("its end is damaged, so it is unknown what this node has acknowledged".to_owned());
        }
        if self.unfixed == 0 {
            return Ok(LogRemedy::InPlace(self.fixes.len()));
        }
        let Some(applied) = applied else {
            return refuse("nothing of it has been applied yet".to_owned());
        };
        let here = self
            .slots
            .get(&applied.index)
            .and_then(EntrySlot::position)
            .filter(|_| self.doubtful < Some(applied.index));
        if here.is_some_and(|here| here != applied) {
            return refuse(format!("it has another entry at {} than the one that was applied", applied.index));
        }
        let bad = self.bad_upto();
        if let Some(bad) = bad.filter(|bad| *bad > applied.index) {
            let upto = applied.index;
            return refuse(format!(
                "entry {bad} is damaged and not applied (applied is {upto}), yet may be acknowledged"
            ));
        }
        // Purge as little as possible: up to the first intact entry at or after the damage.
        let least = bad.or(self.purged.map(|purged| purged.index)).unwrap_or(0);
        let sound = self
            .slots
            .range(least..=applied.index)
            .find_map(|(index, slot)| slot.position().filter(|_| Some(*index) > self.doubtful));
        let purged = self.purged.filter(|purged| purged.index >= least);
        let purge = purged.or(sound).unwrap_or(applied);
        let kept = self.slots.range(purge.index.saturating_add(1)..).count() as u64;
        Ok(LogRemedy::BeginBehind { purge, kept })
    }
}
