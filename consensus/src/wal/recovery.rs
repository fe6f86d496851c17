//! Recovery on startup: replays the whole log, discards an unfinished last write, and fails on any other damage.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use tamga_platform::disk::{Disk, Open};
use tamga_platform::entropy::{Entropy, random_bytes};

use super::error::WalError;
use super::frame::{self, FRAME_HEADER_BYTES, FrameStatus};
use super::log::Settings;
use super::record::WalRecord;
use super::segment::{self, SEGMENT_BYTES_MAX, SEGMENT_HEADER_BYTES, SegmentHeader, WalSegment, io};
use super::view::{Location, LocationChange, View};

/// The state recovered from disk.
#[derive(Debug)]
pub(crate) struct RecoveredLog {
    pub(crate) view: View,
    pub(crate) segments: BTreeMap<u64, WalSegment>,
    /// The sequence number of the segment to append to.
    pub(crate) active: u64,
    /// The offset in the active segment at which to append.
    pub(crate) offset: u64,
    /// The sequence number of the next frame to be written.
    pub(crate) frame: u64,
}

/// Opens the log in `settings.folder`, or creates one.
pub(crate) fn open(
    disk: &dyn Disk,
    entropy: &dyn Entropy,
    settings: &Settings,
    now_ms: u64,
) -> Result<RecoveredLog, WalError> {
    let folder = settings.folder.as_path();
    disk.create_dir_all(folder).map_err(io("creating", folder))?;
    // Both this folder and its parent may be new, so sync the two folders above it.
    for parent in folder.ancestors().skip(1).take(2).filter(|parent| !parent.as_os_str().is_empty()) {
        disk.sync_dir(parent).map_err(io("syncing", parent))?;
    }
    let sequences = segment::list(disk, folder)?;
    // The previous run may have renamed a segment without syncing the folder.
    disk.sync_dir(folder).map_err(io("syncing", folder))?;
    let Some((oldest, newest)) = sequences.first().copied().zip(sequences.last().copied()) else {
        if settings.must_exist {
            return Err(WalError::Gone { path: folder.to_owned() });
        }
        return begin(disk, entropy, settings, now_ms);
    };
    let mut log = RecoveredLog {
        view: View::new(settings.cache_bytes),
        segments: BTreeMap::new(),
        active: newest,
        offset: SEGMENT_HEADER_BYTES as u64,
        frame: 0,
    };
    for (sequence, expected) in sequences.iter().copied().zip(oldest..) {
        if sequence != expected {
            let what = "segment is missing between its neighbours".to_owned();
            return Err(WalError::Damaged { path: segment::path_of(folder, expected), offset: 0, what });
        }
        log.read_segment(disk, settings, sequence, sequence == oldest, sequence == newest)?;
    }
    log.check_start(folder, oldest)?;
    Ok(log)
}

fn begin(disk: &dyn Disk, entropy: &dyn Entropy, settings: &Settings, now_ms: u64) -> Result<RecoveredLog, WalError> {
    let spare = segment::prepare(disk, &settings.folder, settings.segment_bytes, random_bytes(entropy))?;
    let label = SegmentHeader {
        cluster: settings.cluster,
        node: settings.node,
        sequence: 1,
        first_frame: 0,
        salt: random_bytes(entropy),
        created_ms: now_ms,
    };
    let first = segment::activate(disk, &settings.folder, spare, label)?;
    Ok(RecoveredLog {
        view: View::new(settings.cache_bytes),
        segments: BTreeMap::from([(1, first)]),
        active: 1,
        offset: SEGMENT_HEADER_BYTES as u64,
        frame: 0,
    })
}

impl RecoveredLog {
    fn read_segment(
        &mut self,
        disk: &dyn Disk,
        settings: &Settings,
        sequence: u64,
        oldest: bool,
        newest: bool,
    ) -> Result<(), WalError> {
        let path = segment::path_of(&settings.folder, sequence);
        let damaged =
            |offset: usize, what: String| WalError::Damaged { path: path.clone(), offset: offset as u64, what };
        let file = disk.open(&path, Open::ReadWrite).map_err(io("opening", &path))?;
        let capacity = file.len().map_err(io("measuring", &path))?;
        if capacity > SEGMENT_BYTES_MAX {
            return Err(damaged(0, format!("{capacity} bytes, more than any segment has ({SEGMENT_BYTES_MAX})")));
        }
        let mut bytes = vec![0; usize::try_from(capacity).unwrap_or_default()];
        file.read_exact_at(&mut bytes, 0).map_err(io("reading", &path))?;
        let label = SegmentHeader::decode(&path, &bytes, (settings.cluster, settings.node, sequence))?;
        if oldest {
            self.frame = label.first_frame;
        } else if label.first_frame != self.frame {
            let what = format!("it begins with frame {}, but frame {} is next", label.first_frame, self.frame);
            return Err(damaged(0, what));
        }
        if newest && label.is_followed(&bytes) {
            let path = segment::path_of(&settings.folder, sequence.saturating_add(1));
            let what =
                "the newest segment is missing, and with it what this node voted and acknowledged last".to_owned();
            return Err(WalError::Damaged { path, offset: 0, what });
        }
        let mut segment = WalSegment { label, path: path.clone(), file: Arc::from(file), capacity, highest: None };
        let used = frame::used_bytes(&bytes);
        let mut offset = SEGMENT_HEADER_BYTES;
        loop {
            match frame::find(label.seed(), &bytes, offset, used, newest) {
                FrameStatus::End => break,
                FrameStatus::Frame { number, .. } if number != self.frame => {
                    return Err(damaged(offset, format!("frame {number} stands where {} should", self.frame)));
                }
                FrameStatus::Frame { body, end, .. } => {
                    self.replay(&mut segment, offset, body).map_err(|what| damaged(offset, what))?;
                    self.frame += 1;
                    offset = end;
                }
                FrameStatus::Torn => {
                    cut(&segment, offset..used)?;
                    break;
                }
                FrameStatus::Damaged(what) => return Err(damaged(offset, what.to_owned())),
            }
        }
        // If the process died between write and sync, the last frame is only in the page cache. If its sync failed, the
        // pages may even be marked clean. Rewrite and sync the data before building on it.
        if newest {
            segment.file.write_again(0, offset as u64).map_err(io("writing again", &path))?;
        }
        segment.file.sync_data().map_err(io("syncing", &path))?;
        self.offset = offset as u64;
        self.segments.insert(sequence, segment);
        Ok(())
    }

    fn replay(&mut self, segment: &mut WalSegment, offset: usize, body: &[u8]) -> Result<(), String> {
        let view = &mut self.view;
        let records = frame::records(segment.label.seed(), body).map_err(|error| error.to_string())?;
        for (record, at, length) in records {
            match record {
                WalRecord::Entry(entry) => {
                    let index = entry.position.index;
                    if !view.is_empty() && !view.continues(index) {
                        return Err(format!("entry {} does not follow {:?}", entry.position, view.last()));
                    }
                    let narrow = |value: usize| u32::try_from(value).map_err(|error| error.to_string());
                    let location = Location {
                        segment: segment.label.sequence,
                        offset: narrow(offset + FRAME_HEADER_BYTES + at)?,
                        length: narrow(length)?,
                    };
                    view.append(0, entry);
                    view.place(LocationChange::Entry { index, location });
                    segment.highest = segment.highest.max(Some(index));
                }
                WalRecord::Vote(vote) => view.vote = Some(vote),
                WalRecord::Committed(committed) => view.committed = committed,
                WalRecord::Truncate(after) => {
                    view.truncate(after);
                    view.place(LocationChange::Truncate(after));
                }
                WalRecord::Purge(upto) => {
                    view.purge(upto);
                    view.place(LocationChange::Purge(upto.index));
                }
                WalRecord::Head { vote, committed, purged } => {
                    (view.vote, view.committed) = (vote, committed);
                    if let Some(purged) = purged {
                        view.purge(purged);
                        view.place(LocationChange::Purge(purged.index));
                    }
                }
            }
        }
        view.mark_durable(0);
        Ok(())
    }

    /// Checks that no segments are missing from the start of the log: either the oldest one is segment 1, or the
    /// earlier entries were purged.
    fn check_start(&self, folder: &Path, oldest: u64) -> Result<(), WalError> {
        let first = self.view.range().start;
        let hole = match self.view.purged {
            None => oldest != 1,
            Some(purged) => !self.view.is_empty() && first > purged.index.saturating_add(1),
        };
        if !hole {
            return Ok(());
        }
        let path = segment::path_of(folder, oldest);
        let what = format!("older segments are missing: entries begin at {first}, purged is {:?}", self.view.purged);
        Err(WalError::Damaged { path, offset: 0, what })
    }
}

/// Overwrites the remains of an interrupted write with zeros. Otherwise a shorter frame written in its place would be
/// followed by stale bytes.
fn cut(segment: &WalSegment, range: Range<usize>) -> Result<(), WalError> {
    let path = &segment.path;
    tracing::warn!(
        path = %path.display(), offset = range.start, bytes = range.len(),
        "truncating an unfinished write at the end of the Raft log; it was never acknowledged"
    );
    let zeros = vec![0; range.len()];
    segment.file.write_all_at(&zeros, range.start as u64).map_err(io("cutting the unfinished tail of", path))?;
    // After a crash here, the next start finishes the job, because extra zeros still look like a torn write.
    segment.file.sync_data().map_err(io("syncing", path))
}
