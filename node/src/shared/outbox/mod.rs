//! The durable outbox, which holds the records that this node has promised and not yet applied.
//!
//! ```text
//! put ──► live (memory) ──► writer: frames + one fdatasync for all waiters ──► durable ──► the promise may be sent
//!            │   └─► ready ──► sent to the leader ──► (unapplied for too long: ready again)
//!            └─ applied: removed; a segment whose records are all applied is deleted
//! ```
//! Most records are applied within milliseconds and answered with their verdict, so they never reach the outbox's
//! files. A record is only written before a promise without a verdict is sent, or once it has waited for
//! [`WRITE_AFTER`].
//!
//! Invariants:
//! - A promise is only sent once the record is durable here or applied.
//! - A record is only removed once it is in the ledger, or can never be.
//! - Removal needs no sync, because records found after a restart are checked against the ledger.
//! - A promised record is never skipped. Damage prevents the outbox from opening, but a torn last write does not.

mod inventory;
mod overdue;
mod repair;
mod segment;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tamga_platform::disk::{Disk, lacks_room};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::planted;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};

use self::overdue::Overdue;
pub(crate) use self::repair::{SegmentRepair, add, count, examine, repair_segments};
pub(crate) use self::segment::Damage;
use self::segment::{FRAME_BYTES, OutboxSegment, SEGMENT_BYTES, StoredRecord};

/// The maximum number of segment files. It bounds the disk space taken up by records that are never applied.
const SEGMENTS_MAX: usize = 64;
/// How long a record may wait to be applied before the outbox writes it to disk, even if no promise depends on it. Once
/// on disk, the record is still forwarded to the leader after a restart.
const WRITE_AFTER: Duration = Duration::from_millis(500);
/// The maximum size of one write.
const WRITE_BYTES_MAX: usize = 1 << 20;

/// Durable storage for the records that this node has promised and not yet applied.
#[derive(Debug)]
pub(crate) struct Outbox {
    disk: Arc<dyn Disk>,
    blocking: Arc<dyn BlockingExecutor>,
    entropy: Arc<dyn Entropy>,
    folder: PathBuf,
    bytes_max: u64,
    inner: Mutex<OutboxState>,
    /// Every record whose outbox number is below this value is already on disk or in the ledger.
    durable: watch::Sender<u64>,
    write: Notify,
    /// Notified when a record is ready to be forwarded to the leader.
    pub(crate) ready: Notify,
}

#[derive(Debug)]
struct OutboxState {
    live: BTreeMap<u64, LiveRecord>,
    numbers: HashMap<RecordId, u64>,
    bytes: u64,
    next: u64,
    unwritten: VecDeque<u64>,
    /// Every record whose outbox number is below this value must be written to disk, because a promise cannot be sent
    /// until those writes have finished.
    wanted: u64,
    ready: VecDeque<u64>,
    handed: VecDeque<(Instant, u64)>,
    /// The number of unapplied records in each segment.
    segments: BTreeMap<u64, usize>,
    overdue: Overdue,
    /// Whether the writer should leave its current segment.
    is_closing_segment: bool,
}

#[derive(Debug)]
struct LiveRecord {
    id: RecordId,
    stored: StoredRecord,
    segment: Option<u64>,
}

/// Why an outbox cannot be opened.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("{0}")]
    Damaged(Damage),
}

/// The result of [`Outbox::put`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Put {
    /// The record was added or was already present. The fields give its number in the outbox and the time when it was
    /// first accepted.
    Kept { number: u64, accepted_ms: u64 },
    /// The outbox is full.
    Full,
}

/// The outbox's size and the age of its oldest record, for the node's status report.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct OutboxUsage {
    pub(crate) records: u64,
    pub(crate) bytes: u64,
    pub(crate) oldest_ms: Option<u64>,
}

impl Outbox {
    /// Opens the outbox and recovers the records left by an earlier process, except those for which `is_applied` is
    /// true. `patience` is the time from a promise to its deadline.
    ///
    /// Opening fails if a promised record is unreadable, rather than skipping it. See [`repair`].
    pub(crate) fn open(
        disk: Arc<dyn Disk>,
        blocking: Arc<dyn BlockingExecutor>,
        entropy: Arc<dyn Entropy>,
        folder: &Path,
        bytes_max: u64,
        promise_deadline: Duration,
        is_applied: impl Fn(&RecordId) -> bool,
    ) -> Result<(Self, OutboxWriter), OpenError> {
        disk.create_dir_all(folder)?;
        for number in inventory::missing_segments(disk.as_ref(), folder)? {
            tracing::error!(
                path = %segment::path(folder, number).display(),
                "an outbox file was deleted, and any promised records in it are lost on this node: devices submit them \
                 again, but records submitted by hand must be submitted again by hand"
            );
            metrics::counter!("tamga_outbox_files_lost_total").increment(1);
            inventory::remove(disk.as_ref(), folder, number)?;
        }
        let old = segment::numbers(disk.as_ref(), folder)?;
        let mut inner = OutboxState::new(promise_deadline);
        let mut places = BTreeMap::new();
        for number in &old {
            let contents = segment::read(disk.as_ref(), &segment::path(folder, *number))?;
            if let Some(damage) = contents.damages.into_iter().next() {
                return Err(OpenError::Damaged(damage));
            }
            for stored in contents.records {
                let Ok(submission) = Submission::from_bytes(&stored.bytes) else { continue };
                let id = submission.signed.id();
                if !is_applied(&id) {
                    // Copy the bytes, so that they do not keep the whole segment in memory.
                    let record =
                        inner.insert(id, StoredRecord { bytes: Bytes::copy_from_slice(&stored.bytes), ..stored });
                    places.entry(record).or_insert(*number);
                }
            }
        }
        let next_segment = old.last().map_or(0, |last| last + 1);
        let outbox = Self {
            disk,
            blocking,
            entropy,
            folder: folder.to_owned(),
            bytes_max,
            inner: Mutex::new(inner),
            durable: watch::Sender::new(0),
            write: Notify::new(),
            ready: Notify::new(),
        };
        let writer = match outbox.rewrite_all(next_segment) {
            Ok(writer) => writer,
            Err(error) if lacks_room(&error) => {
                outbox.keep_in_old_segments(&old, places)?;
                return Ok((outbox, OutboxWriter { segment: None, number: next_segment }));
            }
            Err(error) => return Err(error.into()),
        };
        // A crash here leaves the same records in old and new segments, which is harmless.
        for number in old {
            segment::remove(outbox.disk.as_ref(), folder, number)?;
        }
        outbox.disk.sync_dir(folder)?;
        Ok((outbox, writer))
    }

    /// Writes all records to new segments, numbered from `number`.
    fn rewrite_all(&self, number: u64) -> io::Result<OutboxWriter> {
        let mut writer = OutboxWriter { segment: None, number };
        while let Some(due) = self.next_write(u64::MAX) {
            writer = self.write_due(writer, due)?;
        }
        Ok(writer)
    }

    /// Keeps the records in their old segment files and syncs them. Used when the disk is too full to write new
    /// segments. `places` maps each record's number to its segment.
    fn keep_in_old_segments(&self, old: &[u64], places: BTreeMap<u64, u64>) -> io::Result<()> {
        tracing::warn!(records = places.len(), "the disk is full: the outbox stays in its old files");
        for number in segment::numbers(self.disk.as_ref(), &self.folder)? {
            let path = segment::path(&self.folder, number);
            if old.contains(&number) {
                segment::sync_existing(self.disk.as_ref(), &path)?;
            } else {
                segment::remove(self.disk.as_ref(), &self.folder, number)?;
            }
        }
        self.disk.sync_dir(&self.folder)?;
        let next = {
            let mut inner = self.inner.lock();
            let OutboxState { live, segments, unwritten, next, .. } = &mut *inner;
            unwritten.clear();
            *segments = old.iter().map(|number| (*number, 0)).collect();
            for (number, segment) in places {
                *segments.entry(segment).or_default() += 1;
                if let Some(record) = live.get_mut(&number) {
                    record.segment = Some(segment);
                }
            }
            *next
        };
        self.durable.send_replace(next);
        self.remove_dead(u64::MAX)
    }

    /// Returns whether the record is in the outbox.
    pub(crate) fn holds(&self, id: &RecordId) -> bool {
        self.inner.lock().numbers.contains_key(id)
    }

    /// Returns a record's submission, if the record is in the outbox.
    pub(crate) fn get(&self, id: &RecordId) -> Option<Bytes> {
        let inner = self.inner.lock();
        inner.live.get(inner.numbers.get(id)?).map(|record| record.stored.bytes.clone())
    }

    /// Adds a record in memory. Call [`Outbox::wait_durable`] to make it durable.
    pub(crate) fn put(&self, id: RecordId, bytes: Bytes, now_ms: u64) -> Put {
        let mut inner = self.inner.lock();
        if let Some(number) = inner.numbers.get(&id).copied() {
            let accepted_ms = inner.live.get(&number).map_or(now_ms, |record| record.stored.accepted_ms);
            return Put::Kept { number, accepted_ms };
        }
        let full = inner.bytes + bytes.len() as u64 > self.bytes_max || inner.segments_in_use() >= SEGMENTS_MAX;
        if full || bytes.is_empty() || bytes.len() > LARGE_SUBMISSION_BYTES_MAX {
            return Put::Full;
        }
        let number = inner.insert(id, StoredRecord { accepted_ms: now_ms, bytes });
        let first = inner.unwritten.len() == 1;
        drop(inner);
        if first {
            // Wake the writer so that it starts its timer.
            self.write.notify_one();
        }
        self.ready.notify_one();
        Put::Kept { number, accepted_ms: now_ms }
    }

    /// Asks for the record with this outbox number to be written to disk, and waits until it is durable or in the
    /// ledger. Returns `false` if neither can happen any more.
    pub(crate) async fn wait_durable(&self, number: u64) -> bool {
        {
            let mut inner = self.inner.lock();
            inner.wanted = inner.wanted.max(number + 1);
        }
        self.write.notify_one();
        self.durable.subscribe().wait_for(|durable| *durable > number).await.is_ok()
    }

    /// Removes records that have entered the ledger or can never enter it.
    pub(crate) fn remove<'a>(&self, ids: impl Iterator<Item = &'a RecordId>, now_ms: u64) {
        let mut inner = self.inner.lock();
        for id in ids {
            if let Some(record) = inner.remove(id) {
                inner.overdue.record_applied(record.stored.accepted_ms, now_ms);
            }
        }
    }

    /// Returns whether a checkpoint of `size` omits a record whose promised deadline has passed. Cosigning such a
    /// checkpoint would break the promise. The `applied` callback must return the ledger's size. It runs while the
    /// outbox is locked, so that no record can be removed during the check.
    pub(crate) fn is_missed_by(&self, size: TreeSize, applied: impl FnOnce() -> TreeSize, now_ms: u64) -> bool {
        let mut inner = self.inner.lock();
        let oldest_ms = inner.live.values().next().map(|record| record.stored.accepted_ms);
        inner.overdue.is_lacking(size.get(), applied().get(), oldest_ms, now_ms)
    }

    /// Removes a record that can never be in the ledger, but only if its bytes match exactly.
    ///
    /// The id does not cover the signatures or the confidential body. If only ids were compared, a leader could tamper
    /// with those and make this node drop a promised record.
    pub(crate) fn remove_exactly(&self, id: &RecordId, bytes: &[u8]) {
        let mut inner = self.inner.lock();
        let kept = inner.numbers.get(id).and_then(|number| inner.live.get(number));
        if kept.is_some_and(|record| record.stored.bytes == bytes) {
            inner.remove(id);
        }
    }

    /// Marks every record for forwarding again, after a change of leader.
    pub(crate) fn ready_all(&self) {
        let mut inner = self.inner.lock();
        inner.handed.clear();
        inner.ready = inner.live.keys().copied().collect();
    }

    /// Requeues for forwarding every unapplied record that was forwarded earlier than `before`. Returns the number of
    /// records queued.
    pub(crate) fn ready_stale(&self, before: Instant) -> usize {
        let mut inner = self.inner.lock();
        let mut count = 0;
        while let Some((at, number)) = inner.handed.front().copied()
            && at < before
        {
            inner.handed.pop_front();
            if inner.live.contains_key(&number) {
                inner.ready.push_back(number);
                count += 1;
            }
        }
        count
    }

    /// Returns the number of records waiting to be forwarded. It may include some that are already applied.
    pub(crate) fn ready_count(&self) -> usize {
        self.inner.lock().ready.len()
    }

    /// Returns the next records to forward, in order of arrival. The first record is returned even if it exceeds
    /// `bytes_max`.
    pub(crate) fn peek(&self, records_max: usize, bytes_max: usize) -> Vec<(u64, RecordId, Bytes)> {
        let mut inner = self.inner.lock();
        let OutboxState { live, ready, .. } = &mut *inner;
        while ready.front().is_some_and(|number| !live.contains_key(number)) {
            ready.pop_front();
        }
        let mut taken = Vec::new();
        let mut bytes = 0;
        for number in ready.iter() {
            let Some(record) = live.get(number) else { continue };
            bytes += record.stored.bytes.len();
            if taken.len() >= records_max || (bytes > bytes_max && !taken.is_empty()) {
                break;
            }
            taken.push((*number, record.id, record.stored.bytes.clone()));
        }
        taken
    }

    /// Marks the records with these numbers as forwarded at `now`.
    pub(crate) fn mark_handed(&self, numbers: impl Iterator<Item = u64>, now: Instant) {
        let mut inner = self.inner.lock();
        let OutboxState { live, ready, handed, .. } = &mut *inner;
        for number in numbers {
            // Records are forwarded in order, so this one is at the front once the applied ones are skipped.
            while ready.front().is_some_and(|first| *first != number && !live.contains_key(first)) {
                ready.pop_front();
            }
            if ready.front() == Some(&number) {
                ready.pop_front();
            } else {
                ready.retain(|ready| *ready != number);
            }
            handed.push_back((now, number));
        }
    }

    /// Returns the oldest unapplied record.
    pub(crate) fn oldest(&self) -> Option<RecordId> {
        self.inner.lock().live.values().next().map(|record| record.id)
    }

    /// Returns usage figures for the node's status.
    pub(crate) fn usage(&self) -> OutboxUsage {
        let inner = self.inner.lock();
        let oldest_ms = inner.live.values().next().map(|record| record.stored.accepted_ms);
        OutboxUsage { records: inner.live.len() as u64, bytes: inner.bytes, oldest_ms }
    }

    /// Makes the writer leave its current segment, so that the applied records in it are deleted.
    pub(crate) fn close_segment(&self) {
        self.inner.lock().is_closing_segment = true;
        self.write.notify_one();
    }

    /// Takes as many due records as fit into one disk write, or returns `None` if none is due. A record is due if its
    /// number is below `end` or a promise is waiting for it to be written.
    fn next_write(&self, end: u64) -> Option<PendingWrite> {
        let mut inner = self.inner.lock();
        let end = end.max(inner.wanted).min(inner.next);
        let mut due = PendingWrite { upto: end, records: Vec::new(), more: false };
        let mut bytes = 0;
        if inner.unwritten.front().is_none_or(|first| *first >= end) {
            return None;
        }
        while let Some(number) = inner.unwritten.front().copied().filter(|number| *number < end) {
            if let Some(record) = inner.live.get(&number) {
                bytes += record.stored.bytes.len();
                if bytes > WRITE_BYTES_MAX && !due.records.is_empty() {
                    due.upto = number;
                    due.more = true;
                    break;
                }
                due.records.push((number, record.stored.clone()));
            }
            inner.unwritten.pop_front();
        }
        Some(due)
    }

    /// Appends the records in `due` to the current segment and syncs it. Runs on a blocking thread.
    fn write_due(&self, mut writer: OutboxWriter, due: PendingWrite) -> io::Result<OutboxWriter> {
        let bytes = due.records.iter().map(|(_, stored)| stored.bytes.len() + FRAME_BYTES).sum();
        if !writer.segment.as_ref().is_some_and(|segment| segment.fits(bytes)) {
            const { assert!(((WRITE_BYTES_MAX + LARGE_SUBMISSION_BYTES_MAX) as u64) < SEGMENT_BYTES / 2) };
            writer.number += u64::from(writer.segment.is_some());
            let salt = u64::from_be_bytes(random_bytes(self.entropy.as_ref()));
            writer.segment = Some(OutboxSegment::create(self.disk.as_ref(), &self.folder, writer.number, salt)?);
        }
        if let Some(segment) = &mut writer.segment
            && !due.records.is_empty()
        {
            let stored: Vec<StoredRecord> = due.records.iter().map(|(_, stored)| stored.clone()).collect();
            segment.append(&stored)?;
            if !planted::is("outbox-sync-skipped") {
                segment.sync()?;
            }
        }
        // After a crash here, the records are durable but were not promised. They are sequenced after the restart.
        self.inner.lock().mark_written(&due.records, writer.number);
        self.durable.send_if_modified(|durable| {
            let moved = due.upto > *durable;
            *durable = due.upto.max(*durable);
            moved
        });
        self.remove_dead(writer.number)?;
        Ok(writer)
    }

    /// Deletes segments whose records are all applied.
    fn remove_dead(&self, current: u64) -> io::Result<()> {
        let dead: Vec<u64> = {
            let mut inner = self.inner.lock();
            let dead = inner.segments.iter().filter(|(number, live)| **live == 0 && **number != current);
            let dead: Vec<u64> = dead.map(|(number, _)| *number).collect();
            for number in &dead {
                inner.segments.remove(number);
            }
            dead
        };
        dead.iter().try_for_each(|number| segment::remove(self.disk.as_ref(), &self.folder, *number))
    }

    /// Runs the outbox's disk writer until `stop` is set. A record is written when a promise depends on it, or when it
    /// has stayed unapplied for too long. Any error is fatal.
    pub(crate) async fn write_all(
        self: Arc<Self>,
        mut writer: OutboxWriter,
        mut stop: watch::Receiver<bool>,
    ) -> io::Result<()> {
        // Records numbered below `seen` had arrived by the previous timer tick.
        let mut seen = 0;
        let mut next_check = Instant::now() + WRITE_AFTER;
        loop {
            let waits = !self.inner.lock().unwritten.is_empty();
            let end = tokio::select! {
                () = self.write.notified() => 0,
                () = sleep_until(next_check), if waits => {
                    next_check = Instant::now() + WRITE_AFTER;
                    std::mem::replace(&mut seen, self.inner.lock().next)
                }
                _ = stop.wait_for(|stop| *stop) => return Ok(()),
            };
            loop {
                let outbox = Arc::clone(&self);
                let round = move || match outbox.next_write(end) {
                    Some(due) => {
                        let more = due.more;
                        (outbox.write_due(writer, due), more)
                    }
                    None if std::mem::take(&mut outbox.inner.lock().is_closing_segment) => {
                        let number = writer.number + u64::from(writer.segment.is_some());
                        (outbox.remove_dead(number).map(|()| OutboxWriter { segment: None, number }), true)
                    }
                    // Allocate the first segment as soon as the first record arrives, because the disk may be full
                    // later.
                    None if writer.segment.is_none() && !outbox.inner.lock().unwritten.is_empty() => {
                        let nothing = PendingWrite { upto: 0, records: Vec::new(), more: false };
                        (outbox.write_due(writer, nothing), false)
                    }
                    None => (Ok(writer), false),
                };
                let (written, more) = self.blocking.run(round).await;
                writer = written?;
                if !more {
                    break;
                }
            }
        }
    }

    /// Returns the cutoff for resending: records forwarded before this instant are stale.
    pub(crate) fn stale_limit(now: Instant, after: Duration) -> Instant {
        now.checked_sub(after).unwrap_or(now)
    }
}

/// The state of the outbox's only writer: the segment that it is appending to.
#[derive(Debug)]
pub(crate) struct OutboxWriter {
    segment: Option<OutboxSegment>,
    number: u64,
}

#[derive(Debug)]
struct PendingWrite {
    upto: u64,
    records: Vec<(u64, StoredRecord)>,
    more: bool,
}

impl OutboxState {
    fn new(promise_deadline: Duration) -> Self {
        let deadline_ms = u64::try_from(promise_deadline.as_millis()).unwrap_or(u64::MAX / 2);
        Self {
            live: BTreeMap::new(),
            numbers: HashMap::new(),
            bytes: 0,
            next: 0,
            unwritten: VecDeque::new(),
            wanted: 0,
            ready: VecDeque::new(),
            handed: VecDeque::new(),
            segments: BTreeMap::new(),
            overdue: Overdue::new(deadline_ms),
            is_closing_segment: false,
        }
    }

    /// Counts the segments that hold at least one unapplied record. Fully applied segments are excluded, because they
    /// stay on disk until the next write. If they counted, the outbox could appear full and refuse the write that would
    /// delete them.
    fn segments_in_use(&self) -> usize {
        self.segments.values().filter(|live| **live > 0).count()
    }

    fn insert(&mut self, id: RecordId, stored: StoredRecord) -> u64 {
        if let Some(number) = self.numbers.get(&id) {
            return *number;
        }
        let number = self.next;
        self.next += 1;
        self.bytes += stored.bytes.len() as u64;
        self.numbers.insert(id, number);
        self.live.insert(number, LiveRecord { id, stored, segment: None });
        self.unwritten.push_back(number);
        self.ready.push_back(number);
        number
    }

    fn remove(&mut self, id: &RecordId) -> Option<LiveRecord> {
        let number = self.numbers.remove(id)?;
        let record = self.live.remove(&number)?;
        self.bytes -= record.stored.bytes.len() as u64;
        if let Some(live) = record.segment.and_then(|segment| self.segments.get_mut(&segment)) {
            *live -= 1;
        }
        Some(record)
    }

    fn mark_written(&mut self, records: &[(u64, StoredRecord)], segment: u64) {
        self.segments.entry(segment).or_default();
        for (number, _) in records {
            if let Some(record) = self.live.get_mut(number) {
                record.segment = Some(segment);
                *self.segments.entry(segment).or_default() += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests;
