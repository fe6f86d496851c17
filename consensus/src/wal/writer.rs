//! The log's single writer task. It batches queued steps into a frame, writes and syncs it, and then acknowledges the
//! steps in order.
//!
//! Any error stops the task (fail-stop), and all queued and future steps fail with that error. A failed sync is never
//! retried, because the kernel may have dropped the dirty pages and would then report success for lost data.

use std::sync::Arc;
use std::time::Duration;

use tamga_platform::blocking::BlockingExt;
use tamga_platform::entropy::random_bytes;
use tamga_platform::planted;
use tokio::sync::{mpsc, oneshot};

use super::error::WalError;
use super::frame::{self, FRAME_HEADER_BYTES, frame_bytes};
use super::log::{Done, LiveEntries, Op, QueuedStep, STEP_BYTES_MAX, Settings, WalDeps, WalState};
use super::record::{RaftVote, WalRecord};
use super::segment::{self, SEGMENT_HEADER_BYTES, SegmentHeader, Spare, WalSegment, io};
use super::segment_pool::PoolRequest;
use super::view::{Location, LocationChange};
use crate::error::Fatal;
use crate::types::LogPosition;

/// How long the writer waits for another log operation before it writes a pending commit position on its own.
const IDLE: Duration = Duration::from_millis(200);
/// The number of bytes reserved for the `Head` record at the start of a segment. That record restates the Raft vote,
/// the commit position and the purge position.
const HEAD_BYTES_MAX: usize = 128;

/// The durable vote, commit position and purge position, which are repeated at the start of each segment.
#[derive(Debug, Default)]
struct Marks {
    vote: Option<RaftVote>,
    committed: Option<LogPosition>,
    purged: Option<LogPosition>,
}

pub(super) struct WalWriter {
    shared: Arc<WalState>,
    deps: WalDeps,
    settings: Settings,
    steps: mpsc::UnboundedReceiver<QueuedStep>,
    active: u64,
    offset: u64,
    frame: u64,
    marks: Marks,
    /// A commit position that is waiting to be written with the next frame.
    committed: Option<Option<LogPosition>>,
    pool: mpsc::UnboundedSender<PoolRequest>,
}

/// The records and callbacks of a batch of log operations.
#[derive(Default)]
struct WriteBatch {
    records: Vec<WalRecord>,
    done: Vec<Done>,
    last_step: u64,
    permits: u32,
    purged: bool,
    /// The entries to copy to a new segment, after `records` are written.
    rewrite: Option<LiveEntries>,
    close: bool,
}

impl WalWriter {
    pub(super) fn new(
        shared: Arc<WalState>,
        deps: WalDeps,
        settings: Settings,
        steps: mpsc::UnboundedReceiver<QueuedStep>,
        pool: mpsc::UnboundedSender<PoolRequest>,
        (active, offset, frame): (u64, u64, u64),
    ) -> Self {
        let view = shared.view();
        let marks = Marks { vote: view.vote, committed: view.committed, purged: view.purged };
        drop(view);
        Self { shared, deps, settings, steps, active, offset, frame, marks, committed: None, pool }
    }

    pub(super) async fn run(mut self) {
        while let Some(queued) = self.gather().await {
            let mut batch = self.batch(queued);
            let close = batch.close;
            let permits = batch.permits;
            if let Err(error) = self.write(&mut batch).await {
                let fatal = self.shared.fail(error);
                return self.refuse(batch.done, &fatal);
            }
            self.shared.queue_permits.add_permits(permits as usize);
            if close {
                // Finish removing segments before another process can open the folder.
                self.finish_pool().await;
            }
            // A crash between the sync and this line leaves steps that are durable but unacknowledged. They are kept.
            batch.done.into_iter().for_each(|done| done(Ok(())));
            if close {
                break;
            }
        }
        self.refuse(Vec::new(), &Fatal::new("the log is closed"));
    }

    async fn finish_pool(&self) {
        let (reply, finished) = oneshot::channel();
        // If the pool has stopped, it has no work in progress, so errors can be ignored.
        let _ = self.pool.send(PoolRequest::Finish(reply));
        let _ = finished.await;
    }

    /// Closes the queue after a fatal error. Reports the error to every callback in `done` and to every queued
    /// operation.
    fn refuse(mut self, done: Vec<Done>, fatal: &Fatal) {
        self.shared.queue_permits.close();
        self.steps.close();
        let mut batch = WriteBatch { done, ..WriteBatch::default() };
        while let Ok(queued) = self.steps.try_recv() {
            batch.take(queued);
        }
        batch.done.into_iter().for_each(|done| done(Err(fatal.clone())));
    }

    /// Waits for a log operation, then takes as many queued operations as fit in one frame.
    ///
    /// Returns an empty list when a pending commit position should be written on its own, and `None` when all handles
    /// are gone and nothing is left to write.
    async fn gather(&mut self) -> Option<Vec<QueuedStep>> {
        let first = if self.committed.is_none() {
            self.steps.recv().await
        } else {
            match tokio::time::timeout(IDLE, self.steps.recv()).await {
                Ok(first) => first,
                Err(_) => return Some(Vec::new()),
            }
        };
        let Some(first) = first else {
            return self.committed.is_some().then(Vec::new);
        };
        let mut kib = first.permits;
        let mut queued = vec![first];
        // A rewrite holds the log as it was when the step was queued, so no later step may be written before it.
        let is_rewrite = |queued: &QueuedStep| matches!(queued.op, Op::Rewrite { .. });
        while kib < STEP_BYTES_MAX as u32 / 1024 && !queued.last().is_some_and(is_rewrite) {
            let Ok(next) = self.steps.try_recv() else { break };
            kib += next.permits;
            queued.push(next);
        }
        Some(queued)
    }

    /// Converts queued operations into records. A new commit position is only included if a frame is being written
    /// anyway, or if the log is idle or closing.
    fn batch(&mut self, queued: Vec<QueuedStep>) -> WriteBatch {
        let idle = queued.is_empty();
        let mut batch = WriteBatch::default();
        for queued in queued {
            if let Some(committed) = batch.take(queued) {
                self.committed = Some(committed);
            }
        }
        if (idle || batch.close || !batch.records.is_empty())
            && let Some(committed) = self.committed.take()
            && committed != self.marks.committed
        {
            batch.records.push(WalRecord::Committed(committed));
        }
        batch
    }

    async fn write(&mut self, batch: &mut WriteBatch) -> Result<(), WalError> {
        // If a read has found corruption, stop acknowledging writes too.
        if let Some(fatal) = self.shared.failure() {
            let source = std::io::Error::other(fatal);
            return Err(WalError::Io { doing: "writing to", path: self.settings.folder.clone(), source });
        }
        if !batch.records.is_empty() {
            let body: usize = batch.records.iter().map(WalRecord::bytes_max).sum();
            if self.offset + frame_bytes(body) as u64 > self.segment()?.capacity {
                self.roll(body).await?;
            }
            self.write_frame(std::mem::take(&mut batch.records), batch.last_step).await?;
        }
        if batch.purged {
            self.retire_purged();
        }
        match batch.rewrite.take() {
            Some(live) => self.rewrite(live, batch.last_step).await,
            None => Ok(()),
        }
    }

    /// Starts a new segment with the live entries, and removes the older ones. The truncation and the entries share a
    /// frame, so the log reads the same after a crash at any point.
    async fn rewrite(&mut self, LiveEntries { after, entries }: LiveEntries, step: u64) -> Result<(), WalError> {
        let mut records = vec![WalRecord::Truncate(Some(after))];
        records.extend(entries.into_iter().map(WalRecord::Entry));
        self.roll(records.iter().map(WalRecord::bytes_max).sum()).await?;
        self.write_frame(records, step).await?;
        let older = {
            let mut segments = self.shared.segments();
            let active = segments.split_off(&self.active);
            std::mem::replace(&mut *segments, active)
        };
        let (reply, removed) = oneshot::channel();
        // If the pool has stopped, it has failed, and the reply channel is dropped.
        let _ = self.pool.send(PoolRequest::Erase { segments: older.into_values().collect(), reply });
        removed.await.map_err(|_| {
            let source = std::io::Error::other(self.shared.fail("the segment pool has stopped"));
            WalError::Io { doing: "removing segments from", path: self.settings.folder.clone(), source }
        })
    }

    fn segment(&self) -> Result<WalSegment, WalError> {
        let segment = self.shared.segments().get(&self.active).cloned();
        segment.ok_or_else(|| WalError::Damaged {
            path: segment::path_of(&self.settings.folder, self.active),
            offset: 0,
            what: "the segment being written is not open".to_owned(),
        })
    }

    async fn write_frame(&mut self, records: Vec<WalRecord>, last_step: u64) -> Result<(), WalError> {
        let segment = self.segment()?;
        let seed = segment.label.seed();
        let mut bytes = vec![0; FRAME_HEADER_BYTES];
        if self.offset == SEGMENT_HEADER_BYTES as u64 {
            let Marks { vote, committed, purged } = self.marks;
            WalRecord::Head { vote, committed, purged }.encode(seed, &mut bytes);
        }
        let mut places = Vec::with_capacity(records.len());
        for record in &records {
            let start = bytes.len();
            record.encode(seed, &mut bytes);
            let narrow = |value: usize| u32::try_from(value).unwrap_or(u32::MAX);
            let offset = u32::try_from(self.offset).unwrap_or(u32::MAX) + narrow(start);
            places.push(Location { segment: self.active, offset, length: narrow(bytes.len() - start) });
        }
        frame::seal(seed, self.offset, self.frame, &mut bytes);
        let end = self.offset + bytes.len() as u64;
        let offset = self.offset;

        let file = Arc::clone(&segment.file);
        let path = segment.path.clone();
        let write = move || {
            file.write_all_at(&bytes, offset).map_err(io("writing to", &path))?;
            // A crash here may leave any part of the frame on disk. The next start discards a partial frame.
            if planted::is("wal-sync-skipped") { Ok(()) } else { file.sync_data().map_err(io("syncing", &path)) }
        };
        self.deps.blocking.run(write).await?;
        // From here on, the frame is durable and survives a crash.
        self.offset = end;
        self.frame += 1;
        self.place(records, places, last_step);
        Ok(())
    }

    /// Applies a frame's records to the in-memory state after the frame has been synced. This updates the entries' disk
    /// locations and the writer's copy of the vote, commit position and purge position.
    fn place(&mut self, records: Vec<WalRecord>, places: Vec<Location>, last_step: u64) {
        let mut highest = None;
        let mut view = self.shared.view();
        for (record, location) in records.into_iter().zip(places) {
            match record {
                WalRecord::Entry(entry) => {
                    let index = entry.position.index;
                    highest = highest.max(Some(index));
                    view.place(LocationChange::Entry { index, location });
                }
                WalRecord::Truncate(after) => view.place(LocationChange::Truncate(after)),
                WalRecord::Purge(upto) => {
                    view.place(LocationChange::Purge(upto.index));
                    self.marks.purged = self.marks.purged.max(Some(upto));
                }
                WalRecord::Vote(vote) => self.marks.vote = Some(vote),
                WalRecord::Committed(committed) => self.marks.committed = committed,
                WalRecord::Head { .. } => {}
            }
        }
        view.mark_durable(last_step);
        drop(view);
        if let Some(segment) = self.shared.segments().get_mut(&self.active) {
            segment.highest = segment.highest.max(highest);
        }
    }

    /// Switches to a new segment that can hold a frame with `body` bytes of records. The old segment needs no final
    /// sync, because each frame was synced when it was written.
    async fn roll(&mut self, body: usize) -> Result<(), WalError> {
        let need = (SEGMENT_HEADER_BYTES + frame_bytes(body + HEAD_BYTES_MAX)) as u64;
        let spare = self.take_spare(need).await?;
        let before = self.segment()?;
        let disk = Arc::clone(&self.deps.disk);
        let folder = self.settings.folder.clone();
        let label = SegmentHeader {
            cluster: self.settings.cluster,
            node: self.settings.node,
            sequence: self.active + 1,
            first_frame: self.frame,
            salt: random_bytes(&*self.deps.entropy),
            created_ms: self.deps.clock.now_ms(),
        };
        let activate = move || -> Result<WalSegment, WalError> {
            let next = segment::activate(&*disk, &folder, spare, label)?;
            // After a crash here, the new segment is used but the old one is never marked. Losing the new segment would
            // then go undetected, as in versions without the marker.
            segment::mark_followed(&before)?;
            Ok(next)
        };
        let segment = self.deps.blocking.run(activate).await?;
        self.shared.segments().insert(label.sequence, segment);
        self.active = label.sequence;
        self.offset = SEGMENT_HEADER_BYTES as u64;
        Ok(())
    }

    async fn take_spare(&self, need: u64) -> Result<Spare, WalError> {
        let (reply, taken) = oneshot::channel();
        // If the pool has stopped, it has failed, and the reply channel is dropped.
        let _ = self.pool.send(PoolRequest::Take { need, reply });
        taken.await.unwrap_or_else(|_| {
            let source = std::io::Error::other(self.shared.fail("the stock of segments has ended"));
            Err(WalError::Io { doing: "preparing a segment in", path: self.settings.folder.clone(), source })
        })
    }

    /// Hands fully purged segments to the segment pool, oldest first, stopping at the first one with unpurged entries.
    /// The order matters, because a truncation record may be in a later segment than the entries it dropped.
    fn retire_purged(&self) {
        let Some(purged) = self.marks.purged else { return };
        let mut segments = self.shared.segments();
        let dead = |segment: &&WalSegment| {
            segment.label.sequence != self.active && segment.highest.is_none_or(|highest| highest <= purged.index)
        };
        let gone: Vec<WalSegment> = segments.values().take_while(dead).cloned().collect();
        segments.retain(|sequence, _| gone.iter().all(|segment| segment.label.sequence != *sequence));
        drop(segments);
        // If the pool has stopped, it has failed. The files are then found and purged again after the next start.
        let _ = self.pool.send(PoolRequest::Retire(gone));
    }
}

impl WriteBatch {
    /// Adds a queued operation to the batch. An update of the commit position is not added: the new position is
    /// returned for the caller to handle.
    fn take(&mut self, queued: QueuedStep) -> Option<Option<LogPosition>> {
        self.last_step = queued.step;
        self.permits = self.permits.saturating_add(queued.permits);
        match queued.op {
            Op::Append { entries, done } => {
                self.records.extend(entries.into_iter().map(WalRecord::Entry));
                self.done.extend(done);
            }
            Op::Vote { vote, done } => {
                self.records.push(WalRecord::Vote(vote));
                self.done.push(done);
            }
            Op::Committed(committed) => return Some(committed),
            Op::Truncate(after) => self.records.push(WalRecord::Truncate(after)),
            Op::Purge { upto, done } => {
                self.records.push(WalRecord::Purge(upto));
                self.done.push(done);
                self.purged = true;
            }
            Op::Rewrite { live, done } => {
                self.rewrite = Some(live);
                self.done.push(done);
            }
            Op::Close { done } => {
                self.close = true;
                self.done.push(done);
            }
        }
        None
    }
}
