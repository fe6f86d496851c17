//! The durable outbox: records this node has promised and not yet applied.
//!
//! ```text
//! put ──► live (memory) ──► writer: frames + one fdatasync for all that wait ──► durable ──► the promise may leave
//!            │   └─► ready ──► handed to the leader ──► (too long unapplied: ready again)
//!            └─ applied: removed; a segment whose records are all applied is deleted
//! ```
//! Most records are applied within milliseconds and are answered with their verdict: they never touch this disk. One is
//! written when a promise without a verdict is to leave, or once it has waited for [`WRITE_AFTER`].
//!
//! Invariants:
//! - a promise leaves only after the record is durable here or applied;
//! - a record leaves only when it is in the ledger (or can never be);
//! - removing needs no sync: what a restart finds again is filtered by the ledger;
//! - a promised record is never passed over: damage keeps the outbox from opening, a tear in the last write does not.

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
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::{Blocking, BlockingExt as _};
use tamga_platform::disk::{Disk, lacks_room};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::planted;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};

use self::overdue::Overdue;
pub(crate) use self::repair::{Mended, add, count, examine, mend};
pub(crate) use self::segment::Damage;
use self::segment::{FRAME_BYTES, SEGMENT_BYTES, Segment, Stored};

/// Most segment files: bounds what a record that is never applied can hold on disk.
const SEGMENTS_MAX: usize = 64;
/// A record that is not applied by then is written, though no promise waits for it: a restart hands it on then.
const WRITE_AFTER: Duration = Duration::from_millis(500);
/// Most bytes one write takes.
const WRITE_BYTES_MAX: usize = 1 << 20;

/// Records that this node has promised and not applied yet, on disk.
#[derive(Debug)]
pub(crate) struct Outbox {
    disk: Arc<dyn Disk>,
    blocking: Arc<dyn Blocking>,
    entropy: Arc<dyn Entropy>,
    folder: PathBuf,
    bytes_max: u64,
    inner: Mutex<Inner>,
    /// Every record numbered below this is durable or applied.
    durable: watch::Sender<u64>,
    write: Notify,
    /// There is something to hand over.
    pub(crate) ready: Notify,
}

#[derive(Debug)]
struct Inner {
    live: BTreeMap<u64, Record>,
    numbers: HashMap<RecordId, u64>,
    bytes: u64,
    next: u64,
    unwritten: VecDeque<u64>,
    /// A promise waits for every record numbered below this.
    wanted: u64,
    ready: VecDeque<u64>,
    handed: VecDeque<(Instant, u64)>,
    /// Live records by segment.
    segments: BTreeMap<u64, usize>,
    overdue: Overdue,
}

#[derive(Debug)]
struct Record {
    id: RecordId,
    stored: Stored,
    segment: Option<u64>,
}

/// Why an outbox does not open.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("{0}")]
    Damaged(Damage),
}

/// What became of [`Outbox::put`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Put {
    /// Taken, or there already, under this number and since this time.
    Kept { number: u64, accepted_ms: u64 },
    /// No room.
    Full,
}

/// Figures for the status.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Usage {
    pub(crate) records: u64,
    pub(crate) bytes: u64,
    pub(crate) oldest_ms: Option<u64>,
}

impl Outbox {
    /// Opens the outbox and takes over what an earlier process left, except for what `is_applied` knows.
    ///
    /// What was promised and cannot be read is not passed over: then it does not open ([`repair`]). `patience`: the time until
    /// a promise's deadline.
    pub(crate) fn open(
        disk: Arc<dyn Disk>,
        blocking: Arc<dyn Blocking>,
        entropy: Arc<dyn Entropy>,
        folder: &Path,
        bytes_max: u64,
        patience: Duration,
        is_applied: impl Fn(&RecordId) -> bool,
    ) -> Result<(Self, Writer), OpenError> {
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
        let (mut inner, mut places) = (Inner::new(patience), BTreeMap::new());
        for number in &old {
            let contents = segment::read(disk.as_ref(), &segment::path(folder, *number))?;
            if let Some(damage) = contents.damages.into_iter().next() {
                return Err(OpenError::Damaged(damage));
            }
            for stored in contents.records {
                let Ok(submission) = Submission::from_bytes(&stored.bytes) else { continue };
                let id = submission.signed.id();
                if !is_applied(&id) {
                    // A copy, so that the whole segment does not stay in memory.
                    let record = inner.insert(id, Stored { bytes: Bytes::copy_from_slice(&stored.bytes), ..stored });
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
        let writer = match outbox.write_anew(next_segment) {
            Ok(writer) => writer,
            Err(error) if lacks_room(&error) => {
                outbox.leave_in(&old, places)?;
                return Ok((outbox, Writer { segment: None, number: next_segment }));
            }
            Err(error) => return Err(error.into()),
        };
        // Crash here: old and new segments hold the same records, which is no harm.
        for number in old {
            segment::remove(outbox.disk.as_ref(), folder, number)?;
        }
        outbox.disk.sync_dir(folder)?;
        Ok((outbox, writer))
    }

    /// Writes all records into new segments, from that number on.
    fn write_anew(&self, number: u64) -> io::Result<Writer> {
        let mut writer = Writer { segment: None, number };
        while let Some(due) = self.next_write(u64::MAX) {
            writer = self.write_due(writer, due)?;
        }
        Ok(writer)
    }

    /// Without room for new segments the records stay in the old ones, and are durable there. `places`: the segment of each.
    fn leave_in(&self, old: &[u64], places: BTreeMap<u64, u64>) -> io::Result<()> {
        tracing::warn!(records = places.len(), "the disk is full: the outbox stays in its old files");
        for number in segment::numbers(self.disk.as_ref(), &self.folder)? {
            let path = segment::path(&self.folder, number);
            if old.contains(&number) {
                segment::settle(self.disk.as_ref(), &path)?;
            } else {
                segment::remove(self.disk.as_ref(), &self.folder, number)?;
            }
        }
        self.disk.sync_dir(&self.folder)?;
        let next = {
            let mut inner = self.inner.lock();
            let Inner { live, segments, unwritten, next, .. } = &mut *inner;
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

    /// Whether a record is here already.
    pub(crate) fn holds(&self, id: &RecordId) -> bool {
        self.inner.lock().numbers.contains_key(id)
    }

    /// Takes a record; not durable yet ([`Outbox::wait_durable`]).
    pub(crate) fn put(&self, id: RecordId, bytes: Bytes, now_ms: u64) -> Put {
        let mut inner = self.inner.lock();
        if let Some(number) = inner.numbers.get(&id).copied() {
            let accepted_ms = inner.live.get(&number).map_or(now_ms, |record| record.stored.accepted_ms);
            return Put::Kept { number, accepted_ms };
        }
        let full = inner.bytes + bytes.len() as u64 > self.bytes_max || inner.segments_in_use() >= SEGMENTS_MAX;
        if full || bytes.is_empty() || bytes.len() > SUBMISSION_BYTES_MAX {
            return Put::Full;
        }
        let number = inner.insert(id, Stored { accepted_ms: now_ms, bytes });
        let first = inner.unwritten.len() == 1;
        drop(inner);
        if first {
            // The writer begins to count how long it waits.
            self.write.notify_one();
        }
        self.ready.notify_one();
        Put::Kept { number, accepted_ms: now_ms }
    }

    /// Has the record of that number written and waits until it is durable (or applied); false if that will never be.
    pub(crate) async fn wait_durable(&self, number: u64) -> bool {
        {
            let mut inner = self.inner.lock();
            inner.wanted = inner.wanted.max(number + 1);
        }
        self.write.notify_one();
        self.durable.subscribe().wait_for(|durable| *durable > number).await.is_ok()
    }

    /// Removes records that are in the ledger, or can never be.
    pub(crate) fn remove<'a>(&self, ids: impl Iterator<Item = &'a RecordId>, now_ms: u64) {
        let mut inner = self.inner.lock();
        for id in ids {
            if let Some(record) = inner.remove(id) {
                inner.overdue.applied(record.stored.accepted_ms, now_ms);
            }
        }
    }

    /// Whether a checkpoint of that size lacks a record that this node has promised to have there by now: cosigning it
    /// would break the promise. `applied`: the ledger's size, asked for while no record can leave.
    pub(crate) fn is_missed_by(&self, size: TreeSize, applied: impl FnOnce() -> TreeSize, now_ms: u64) -> bool {
        let mut inner = self.inner.lock();
        let oldest_ms = inner.live.values().next().map(|record| record.stored.accepted_ms);
        inner.overdue.is_lacking(size.get(), applied().get(), oldest_ms, now_ms)
    }

    /// Removes a record that can never be in the ledger, if it has exactly these bytes. Its id does not cover signatures and
    /// confidential body: a leader could put other ones beside it, and a record that this node has promised would be lost.
    pub(crate) fn remove_exactly(&self, id: &RecordId, bytes: &[u8]) {
        let mut inner = self.inner.lock();
        let kept = inner.numbers.get(id).and_then(|number| inner.live.get(number));
        if kept.is_some_and(|record| record.stored.bytes == bytes) {
            inner.remove(id);
        }
    }

    /// Makes every record ready to be handed over: the leader is another one.
    pub(crate) fn ready_all(&self) {
        let mut inner = self.inner.lock();
        inner.handed.clear();
        inner.ready = inner.live.keys().copied().collect();
    }

    /// Makes records ready again that were handed over before `before` and are not applied.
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

    /// How many records wait to be handed over, or a few more: some may be applied already.
    pub(crate) fn ready_count(&self) -> usize {
        self.inner.lock().ready.len()
    }

    /// The next records to hand over, in order of arrival; at least one if any is ready.
    pub(crate) fn peek(&self, records_max: usize, bytes_max: usize) -> Vec<(u64, RecordId, Bytes)> {
        let mut inner = self.inner.lock();
        let Inner { live, ready, .. } = &mut *inner;
        while ready.front().is_some_and(|number| !live.contains_key(number)) {
            ready.pop_front();
        }
        let (mut taken, mut bytes) = (Vec::new(), 0);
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

    /// Marks the first `count` ready records as handed over.
    pub(crate) fn mark_handed(&self, numbers: impl Iterator<Item = u64>, now: Instant) {
        let mut inner = self.inner.lock();
        let Inner { live, ready, handed, .. } = &mut *inner;
        for number in numbers {
            // They are handed over in order, so the search ends at once but for records that were applied meanwhile.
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

    /// The oldest record that is not applied.
    pub(crate) fn oldest(&self) -> Option<RecordId> {
        self.inner.lock().live.values().next().map(|record| record.id)
    }

    /// Figures for the status.
    pub(crate) fn usage(&self) -> Usage {
        let inner = self.inner.lock();
        let oldest_ms = inner.live.values().next().map(|record| record.stored.accepted_ms);
        Usage { records: inner.live.len() as u64, bytes: inner.bytes, oldest_ms }
    }

    /// What is to be written next of the records numbered below `end`, and of those that a promise waits for: as many as
    /// one write takes; none if nothing is due.
    fn next_write(&self, end: u64) -> Option<Due> {
        let mut inner = self.inner.lock();
        let end = end.max(inner.wanted).min(inner.next);
        let mut due = Due { upto: end, records: Vec::new(), more: false };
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

    /// Writes and syncs. Runs on a blocking thread.
    fn write_due(&self, mut writer: Writer, due: Due) -> io::Result<Writer> {
        let bytes = due.records.iter().map(|(_, stored)| stored.bytes.len() + FRAME_BYTES).sum();
        if !writer.segment.as_ref().is_some_and(|segment| segment.fits(bytes)) {
            debug_assert!(((WRITE_BYTES_MAX + SUBMISSION_BYTES_MAX) as u64) < SEGMENT_BYTES / 2);
            writer.number += u64::from(writer.segment.is_some());
            let salt = u64::from_be_bytes(random_bytes(self.entropy.as_ref()));
            writer.segment = Some(Segment::create(self.disk.as_ref(), &self.folder, writer.number, salt)?);
        }
        if let Some(segment) = &mut writer.segment
            && !due.records.is_empty()
        {
            let stored: Vec<Stored> = due.records.iter().map(|(_, stored)| stored.clone()).collect();
            segment.append(&stored)?;
            if !planted::is("outbox-sync-skipped") {
                segment.sync()?;
            }
        }
        // Crash here: the records are durable and not promised yet; they are sequenced after the restart.
        self.inner.lock().written(&due.records, writer.number);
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

    /// Writes until `stop` what a promise waits for, and what has waited long; an error is final.
    pub(crate) async fn write_all(
        self: Arc<Self>,
        mut writer: Writer,
        mut stop: watch::Receiver<bool>,
    ) -> io::Result<()> {
        // Records numbered below this had come by the last look.
        let (mut seen, mut look) = (0, Instant::now() + WRITE_AFTER);
        loop {
            let waits = !self.inner.lock().unwritten.is_empty();
            let end = tokio::select! {
                () = self.write.notified() => 0,
                () = sleep_until(look), if waits => {
                    look = Instant::now() + WRITE_AFTER;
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
                    // The first segment is laid out with the first record: later the disk may be full.
                    None if writer.segment.is_none() && !outbox.inner.lock().unwritten.is_empty() => {
                        let nothing = Due { upto: 0, records: Vec::new(), more: false };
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

    /// How long records wait before they are handed over again, from `now`.
    pub(crate) fn stale_limit(now: Instant, after: Duration) -> Instant {
        now.checked_sub(after).unwrap_or(now)
    }
}

/// The segment in hand. Only one writer exists.
#[derive(Debug)]
pub(crate) struct Writer {
    segment: Option<Segment>,
    number: u64,
}

#[derive(Debug)]
struct Due {
    upto: u64,
    records: Vec<(u64, Stored)>,
    more: bool,
}

impl Inner {
    fn new(patience: Duration) -> Self {
        let patience_ms = u64::try_from(patience.as_millis()).unwrap_or(u64::MAX / 2);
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
            overdue: Overdue::new(patience_ms),
        }
    }

    /// Segments with a live record. The others are deleted by the next write, which there is only once a record was taken.
    fn segments_in_use(&self) -> usize {
        self.segments.values().filter(|live| **live > 0).count()
    }

    fn insert(&mut self, id: RecordId, stored: Stored) -> u64 {
        if let Some(number) = self.numbers.get(&id) {
            return *number;
        }
        let number = self.next;
        self.next += 1;
        self.bytes += stored.bytes.len() as u64;
        self.numbers.insert(id, number);
        self.live.insert(number, Record { id, stored, segment: None });
        self.unwritten.push_back(number);
        self.ready.push_back(number);
        number
    }

    fn remove(&mut self, id: &RecordId) -> Option<Record> {
        let number = self.numbers.remove(id)?;
        let record = self.live.remove(&number)?;
        self.bytes -= record.stored.bytes.len() as u64;
        if let Some(live) = record.segment.and_then(|segment| self.segments.get_mut(&segment)) {
            *live -= 1;
        }
        Some(record)
    }

    fn written(&mut self, records: &[(u64, Stored)], segment: u64) {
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
