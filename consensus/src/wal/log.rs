//! The [`Wal`] handle. Each change to the log is a *step*. Steps are visible to reads as soon as they are queued, and
//! the writer task makes them durable in the same order.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tamga_platform::blocking::{BlockingExecutor, BlockingExt};
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tamga_platform::planted;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

use super::error::WalError;
use super::record::{RaftVote, WalEntry, WalRecord, entry_record_bytes};
use super::recovery;
use super::segment::WalSegment;
#[cfg(test)]
use super::segment_pool::PoolRequest;
use super::segment_pool::{DiskSpace, SegmentPool};
use super::view::{Location, View};
use super::writer::WalWriter;
use crate::error::Fatal;
use crate::types::{ClusterId, LogPosition, NodeId};

/// The log's location, identity and size limits.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    pub(crate) folder: PathBuf,
    pub(crate) cluster: ClusterId,
    pub(crate) node: NodeId,
    pub(crate) segment_bytes: u64,
    pub(crate) cache_bytes: usize,
    pub(crate) disk_reserve_bytes: u64,
    /// Whether to fail instead of creating a log if there is none.
    pub(crate) must_exist: bool,
}

/// The log's injected dependencies.
#[derive(Debug, Clone)]
pub(crate) struct WalDeps {
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) blocking: Arc<dyn BlockingExecutor>,
}

/// A callback that runs once, when the queued log operation is durable or the log has failed.
pub(crate) type Done = Box<dyn FnOnce(Result<(), Fatal>) + Send>;

/// An operation on the Raft log that is queued for the writer task.
pub(super) enum Op {
    Append { entries: Vec<WalEntry>, done: Option<Done> },
    Vote { vote: RaftVote, done: Done },
    Committed(Option<LogPosition>),
    Truncate(Option<u64>),
    Purge { upto: LogPosition, done: Done },
    Rewrite { live: LiveEntries, done: Done },
    Close { done: Done },
}

/// The entries that follow the purged index `after`.
pub(super) struct LiveEntries {
    pub(super) after: u64,
    pub(super) entries: Vec<WalEntry>,
}

pub(super) struct QueuedStep {
    pub(super) step: u64,
    pub(super) op: Op,
    /// The number of [`WalState::queue_permits`] permits that this queued operation holds.
    pub(super) permits: u32,
}

/// State shared between the `Wal` handles and the writer task.
pub(super) struct WalState {
    view: Mutex<View>,
    segments: Mutex<BTreeMap<u64, WalSegment>>,
    /// Limits the queued data, with one permit per KiB. A slow disk then causes backpressure instead of using up
    /// memory.
    pub(super) queue_permits: Semaphore,
    pub(super) failed: watch::Sender<Option<Fatal>>,
    pub(super) space: watch::Sender<DiskSpace>,
}

/// Maximum amount of data queued for the writer, in KiB.
const QUEUE_KIB_MAX: u32 = 64 * 1024;
/// Maximum size of the entries in one queued append operation. This also bounds the size of a frame.
pub(super) const STEP_BYTES_MAX: usize = 4 * 1024 * 1024;

impl WalState {
    pub(super) fn view(&self) -> MutexGuard<'_, View> {
        self.view.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn segments(&self) -> MutexGuard<'_, BTreeMap<u64, WalSegment>> {
        self.segments.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn failure(&self) -> Option<Fatal> {
        self.failed.borrow().clone()
    }

    /// Marks the log as permanently failed, and returns the first failure that was recorded.
    pub(super) fn fail(&self, error: impl fmt::Display) -> Fatal {
        let fatal = Fatal::new(error.to_string());
        self.failed.send_if_modified(|failed| {
            let first = failed.is_none();
            if first {
                tracing::error!(%fatal, "the Raft log has failed; no more writes will be acknowledged");
                *failed = Some(fatal.clone());
            }
            first
        });
        self.failure().unwrap_or(fatal)
    }
}

/// A handle to the write-ahead log. Clones are cheap and refer to the same log.
#[derive(Clone)]
pub(crate) struct Wal {
    shared: Arc<WalState>,
    queue: mpsc::UnboundedSender<QueuedStep>,
    blocking: Arc<dyn BlockingExecutor>,
    /// Sends requests to the pool of segment files. The sender is weak so that `Wal` handles do not keep the pool
    /// running after the writer stops.
    #[cfg(test)]
    pool: mpsc::WeakUnboundedSender<PoolRequest>,
}

impl fmt::Debug for Wal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Wal").field("range", &self.shared.view().range()).finish_non_exhaustive()
    }
}

impl Wal {
    /// Recovers the log from disk and starts its writer on the current runtime.
    pub(crate) async fn open(deps: WalDeps, settings: Settings) -> Result<Self, WalError> {
        let disk = Arc::clone(&deps.disk);
        let entropy = Arc::clone(&deps.entropy);
        let scan = settings.clone();
        let now_ms = deps.clock.now_ms();
        let found = deps.blocking.run(move || recovery::open(&*disk, &*entropy, &scan, now_ms)).await?;
        let (queue, steps) = mpsc::unbounded_channel();
        let shared = Arc::new(WalState {
            view: Mutex::new(found.view),
            segments: Mutex::new(found.segments),
            queue_permits: Semaphore::new(QUEUE_KIB_MAX as usize),
            failed: watch::Sender::new(None),
            space: watch::Sender::new(DiskSpace::default()),
        });
        let blocking = Arc::clone(&deps.blocking);
        let (order, orders) = mpsc::unbounded_channel();
        #[cfg(test)]
        let pool = order.downgrade();
        tokio::spawn(SegmentPool::new(Arc::clone(&shared), deps.clone(), settings.clone(), orders).run());
        let place = (found.active, found.offset, found.frame);
        tokio::spawn(WalWriter::new(Arc::clone(&shared), deps, settings, steps, order, place).run());
        Ok(Self {
            shared,
            queue,
            blocking,
            #[cfg(test)]
            pool,
        })
    }

    /// Waits until purged segments are removed. If disk space allows, also waits until two files are ready: one for the
    /// next segment, and one held in reserve in case the disk fills up.
    #[cfg(test)]
    pub(crate) async fn pool_is_idle(&self) {
        let (reply, done) = oneshot::channel();
        if let Some(pool) = self.pool.upgrade() {
            let _ = pool.send(PoolRequest::WaitIdle(reply));
            let _ = done.await;
        }
    }

    /// Returns a channel whose value becomes `Some` when the log fails.
    pub(crate) fn watch_failed(&self) -> watch::Receiver<Option<Fatal>> {
        self.shared.failed.subscribe()
    }

    /// Returns a channel that reports whether the disk is low on space or full.
    pub(crate) fn watch_space(&self) -> watch::Receiver<DiskSpace> {
        self.shared.space.subscribe()
    }

    /// Calls `read` with the log's in-memory state. Other log operations block while it runs.
    pub(crate) fn with_view<T>(&self, read: impl FnOnce(&View) -> T) -> T {
        read(&self.shared.view())
    }

    /// Appends entries, waiting only for queue capacity. They are readable immediately, and `done` is called once they
    /// are durable.
    pub(crate) async fn append(&self, entries: Vec<WalEntry>, done: Done) -> Result<(), Fatal> {
        let mut steps = split(entries);
        let last = steps.pop().unwrap_or_default();
        for entries in steps {
            self.append_step(entries, None).await?;
        }
        self.append_step(last, Some(done)).await
    }

    async fn append_step(&self, entries: Vec<WalEntry>, done: Option<Done>) -> Result<(), Fatal> {
        let bytes: usize = entries.iter().map(entry_record_bytes).sum();
        let permits = u32::try_from(bytes / 1024 + 1).unwrap_or(QUEUE_KIB_MAX).min(QUEUE_KIB_MAX);
        let Ok(queue_permits) = self.shared.queue_permits.acquire_many(permits).await else {
            return Err(self.gone());
        };
        // The writer returns the permits once the step is written.
        queue_permits.forget();
        let mut view = self.shared.view();
        let step = view.next_step();
        for entry in &entries {
            if !view.continues(entry.position.index) {
                let what = format!("entry {} was appended to a log that ends at {:?}", entry.position, view.last());
                drop(view);
                return Err(self.shared.fail(what));
            }
            view.append(step, entry.clone());
        }
        self.send(QueuedStep { step, op: Op::Append { entries, done }, permits })
    }

    /// Durably stores this replica's Raft vote.
    pub(crate) async fn save_vote(&self, vote: RaftVote) -> Result<(), Fatal> {
        if planted::is("vote-not-durable") {
            self.shared.view().vote = Some(vote);
            return Ok(());
        }
        let (done, wait) = waiter();
        self.step(Op::Vote { vote, done }, |view| view.vote = Some(vote))?;
        self.wait(wait).await
    }

    /// Records the commit position. It is written with the next log operation, or after the log has been idle briefly.
    /// The delay is safe, because losing the commit position in a crash only slows down the restart.
    pub(crate) fn save_committed(&self, committed: Option<LogPosition>) -> Result<(), Fatal> {
        self.step(Op::Committed(committed), |view| view.committed = committed)
    }

    /// Drops the entries after `after`, without waiting for durability. Waiting is unnecessary because these entries
    /// were never committed, and a crash that undoes the truncation also undoes every later operation.
    pub(crate) fn truncate(&self, after: Option<u64>) -> Result<(), Fatal> {
        if planted::is("truncation-lost") {
            self.shared.view().truncate(after);
            return Ok(());
        }
        self.step(Op::Truncate(after), |view| view.truncate(after))
    }

    /// Drops the entries up to and including `upto`. Segments that contain only dropped entries are removed shortly
    /// afterwards.
    pub(crate) async fn purge(&self, upto: LogPosition) -> Result<(), Fatal> {
        let (done, wait) = waiter();
        self.step(Op::Purge { upto, done }, |view| view.purge(upto))?;
        self.wait(wait).await
    }

    /// Copies the unpurged entries to a new segment and removes all older files, so that no file holds a purged entry.
    /// Returns false, and does nothing, if those entries exceed one frame or the log changed while they were read.
    pub(crate) async fn rewrite(&self) -> Result<bool, Fatal> {
        let contents = |view: &View| (view.purged, view.last(), view.range());
        let before = self.with_view(contents);
        let (Some(purged), _, range) = before.clone() else { return Ok(true) };
        let count = range.end - range.start;
        let entries = self.read(range, STEP_BYTES_MAX).await?;
        let (done, wait) = waiter();
        {
            let mut view = self.shared.view();
            if contents(&view) != before || entries.len() as u64 != count {
                return Ok(false);
            }
            let op = Op::Rewrite { live: LiveEntries { after: purged.index, entries }, done };
            self.send(QueuedStep { step: view.next_step(), op, permits: 0 })?;
        }
        self.wait(wait).await.map(|()| true)
    }

    /// Writes what is queued and stops the writer. Later operations fail.
    pub(crate) async fn close(&self) -> Result<(), Fatal> {
        let (done, wait) = waiter();
        self.step(Op::Close { done }, |_| ())?;
        self.wait(wait).await
    }

    fn step(&self, op: Op, live: impl FnOnce(&mut View)) -> Result<(), Fatal> {
        let mut view = self.shared.view();
        let step = view.next_step();
        live(&mut view);
        // Send while holding the lock, so that steps are queued in the order they were applied to the view.
        self.send(QueuedStep { step, op, permits: 0 })
    }

    fn send(&self, queued: QueuedStep) -> Result<(), Fatal> {
        match self.shared.failure() {
            Some(fatal) => Err(fatal),
            None => self.queue.send(queued).map_err(|_| self.gone()),
        }
    }

    async fn wait(&self, wait: oneshot::Receiver<Result<(), Fatal>>) -> Result<(), Fatal> {
        wait.await.unwrap_or_else(|_| Err(self.gone()))
    }

    fn gone(&self) -> Fatal {
        self.shared.failure().unwrap_or_else(|| Fatal::new("the log is closed"))
    }

    /// Reads unpurged entries from the start of `range`, up to `bytes_max` bytes in total. Returns at least one entry
    /// if any exists.
    pub(crate) async fn read(&self, range: Range<u64>, bytes_max: usize) -> Result<Vec<WalEntry>, Fatal> {
        if let Some(fatal) = self.shared.failure() {
            return Err(fatal);
        }
        let found = self.locate(range, bytes_max);
        if found.iter().all(|found| matches!(found, EntrySource::Cached(_))) {
            return Ok(found.into_iter().filter_map(EntrySource::cached).collect());
        }
        let shared = Arc::clone(&self.shared);
        let read = move || {
            let loaded = found.into_iter().filter_map(|found| found.load_live(&shared).transpose());
            loaded.collect::<Result<Vec<_>, WalError>>()
        };
        self.blocking.run(read).await.map_err(|error| self.shared.fail(error))
    }

    fn locate(&self, range: Range<u64>, bytes_max: usize) -> Vec<EntrySource> {
        let view = self.shared.view();
        let live = view.range();
        let mut bytes = 0;
        let mut found = Vec::new();
        for index in range.start.max(live.start)..range.end.min(live.end) {
            let next = match (view.cached(index), view.location(index)) {
                (Some(entry), _) => EntrySource::Cached(entry.clone()),
                (None, Some(location)) => EntrySource::Placed(index, location),
                (None, None) => break,
            };
            bytes += next.bytes();
            if bytes > bytes_max && !found.is_empty() {
                break;
            }
            found.push(next);
        }
        found
    }
}

/// Where an entry can be read from: the in-memory cache or a segment file.
enum EntrySource {
    Cached(WalEntry),
    Placed(u64, Location),
}

impl EntrySource {
    fn bytes(&self) -> usize {
        match self {
            Self::Cached(entry) => entry_record_bytes(entry),
            Self::Placed(_, location) => location.length as usize,
        }
    }

    fn cached(self) -> Option<WalEntry> {
        match self {
            Self::Cached(entry) => Some(entry),
            Self::Placed(..) => None,
        }
    }

    /// Loads the entry. Returns `None` if the read fails because the entry has been purged since it was located, in
    /// which case its segment may have been reused. Follows an entry that [`Wal::rewrite`] has moved.
    fn load_live(self, shared: &WalState) -> Result<Option<WalEntry>, WalError> {
        let Self::Placed(index, location) = self else { return self.load(shared).map(Some) };
        match self.load(shared) {
            Ok(entry) => Ok(Some(entry)),
            Err(_) if shared.view().range().start > index => Ok(None),
            Err(error) => {
                let moved = shared.view().location(index).filter(|moved| *moved != location);
                Self::Placed(index, moved.ok_or(error)?).load_live(shared)
            }
        }
    }

    fn load(self, shared: &WalState) -> Result<WalEntry, WalError> {
        let (index, location) = match self {
            Self::Cached(entry) => return Ok(entry),
            Self::Placed(index, location) => (index, location),
        };
        let segment = shared.segments().get(&location.segment).cloned();
        let Some(WalSegment { label, path, file, .. }) = segment else {
            return Err(WalError::Damaged {
                path: format!("segment {}", location.segment).into(),
                offset: location.offset.into(),
                what: format!("entry {index} was in this segment, which is gone"),
            });
        };
        let mut bytes = vec![0; location.length as usize];
        file.read_exact_at(&mut bytes, location.offset.into()).map_err(super::segment::io("reading", &path))?;
        let damaged = |what| WalError::Damaged { path: path.clone(), offset: location.offset.into(), what };
        match WalRecord::decode(label.seed(), &bytes) {
            Ok((WalRecord::Entry(entry), _)) if entry.position.index == index => Ok(entry),
            Ok((other, _)) => Err(damaged(format!("{other:?} stands where entry {index} should"))),
            Err(error) => Err(damaged(format!("entry {index}: {error}"))),
        }
    }
}

/// Splits entries into groups of at most [`STEP_BYTES_MAX`], one per append operation. Always returns at least one
/// group, and a group is only empty if `entries` is.
fn split(entries: Vec<WalEntry>) -> Vec<Vec<WalEntry>> {
    let mut steps: Vec<Vec<WalEntry>> = vec![Vec::new()];
    let mut bytes = 0;
    for entry in entries {
        bytes += entry_record_bytes(&entry);
        if bytes > STEP_BYTES_MAX && steps.last().is_some_and(|step| !step.is_empty()) {
            bytes = entry_record_bytes(&entry);
            steps.push(Vec::new());
        }
        if let Some(step) = steps.last_mut() {
            step.push(entry);
        }
    }
    steps
}

fn waiter() -> (Done, oneshot::Receiver<Result<(), Fatal>>) {
    let (send, wait) = oneshot::channel();
    // Ignore send errors: they only mean that the caller was cancelled.
    let done = move |result| {
        let _ = send.send(result);
    };
    (Box::new(done), wait)
}
