//! How much memory and how many threads the public may use at once.
//!
//! Each kind of traffic has its own quota, so slow downloads cannot block pages, and neither can block the receipts of
//! polling devices. Submissions use none of these: the intake limits them. docs/reference/api.md lists the same
//! numbers.

use std::sync::Arc;
use std::time::Duration;

use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout};

use super::partial_uploads::PartialUploads;
use super::problem::Problem;
use super::quota::Quota;
use crate::server::Caller;

/// The size of each of the three memory quotas (responses, downloads and polling devices), in bytes.
const QUOTA_BYTES: usize = 8 << 20;
/// The size of the memory quota for the documents that are being uploaded, and of that for those being served.
const FILES_QUOTA_BYTES: usize = 32 << 20;
/// The size of the disk quota for generated tables.
const TABLES_QUOTA_BYTES: usize = 256 << 20;
/// The maximum number of open-ended streams: server-sent events and `WatchCheckpoints`.
const STREAMS_MAX: usize = 2_048;
/// The maximum number of readers who follow the log. Each holds one batch: 32 KiB and one more entry.
const FOLLOWERS_MAX: usize = 256;
/// The maximum number of blocking threads that readers may use. Polling devices have a separate limit of the same size.
/// The limit is small because the allocator retains memory for each thread.
const THREADS_MAX: usize = 4;
/// The maximum number of read requests that may be queued on the async runtime at once. It limits how long a submission
/// waits behind them.
const SCHEDULED_MAX: usize = 16;
/// The maximum number of requests waiting to run an expensive job, such as building a table.
const HEAVY_QUEUE_MAX: usize = 96;
/// How long a request may wait for its turn to run an expensive job, such as building a table.
const HEAVY_WAIT_MAX: Duration = Duration::from_secs(20);
/// The longest pause between two expensive jobs, such as building tables.
const HEAVY_PAUSE_MAX: Duration = Duration::from_secs(2);

/// The quotas and threads of one public listener.
#[derive(Debug)]
pub(super) struct Capacity {
    /// The memory quota for readers' requests and for responses that are not streamed.
    pub(super) responses: Arc<Quota>,
    /// The memory quota for the buffers of streamed responses.
    pub(super) downloads: Arc<Quota>,
    /// The disk quota for generated table files. A file counts only once, even if several readers share it.
    pub(super) tables: Arc<Quota>,
    /// The memory quota for the requests and responses that polling devices and record authors depend on.
    pub(super) devices: Arc<Quota>,
    pub(super) uploads: Arc<Quota>,
    pub(super) partial_uploads: PartialUploads,
    pub(super) served_files: Arc<Quota>,
    /// The quota that limits how many long-lived response streams can be open at once.
    pub(super) streams: Arc<Quota>,
    /// The quota that limits how many readers follow the log at once.
    pub(super) followers: Arc<Quota>,
    pub(super) follower_thread: Threads,
    pub(super) reader_threads: Threads,
    pub(super) device_threads: Threads,
    heavy_thread: Threads,
    heavy_queue: Arc<Quota>,
    scheduled: Semaphore,
}

impl Capacity {
    pub(super) fn new(blocking: &Arc<dyn BlockingExecutor>, per_address: bool) -> Self {
        let memory = || Quota::new(QUOTA_BYTES, per_address);
        let threads = |count| Threads { blocking: Arc::clone(blocking), permits: Arc::new(Semaphore::new(count)) };
        Self {
            responses: memory(),
            downloads: memory(),
            tables: Quota::new(TABLES_QUOTA_BYTES, per_address),
            devices: memory(),
            uploads: Quota::new(FILES_QUOTA_BYTES, per_address),
            partial_uploads: PartialUploads::default(),
            served_files: Quota::new(FILES_QUOTA_BYTES, per_address),
            streams: Quota::new(STREAMS_MAX, per_address),
            followers: Quota::new(FOLLOWERS_MAX, per_address),
            follower_thread: threads(1),
            reader_threads: threads(THREADS_MAX),
            device_threads: threads(THREADS_MAX),
            heavy_thread: threads(1),
            heavy_queue: Quota::new(HEAVY_QUEUE_MAX, per_address),
            scheduled: Semaphore::new(SCHEDULED_MAX),
        }
    }

    /// Throttles read requests, so that only a few run in each round of the async scheduler.
    ///
    /// Read handlers serialise and compress their responses on the same threads that handle submissions. Without
    /// throttling, a submission would have to wait for every read request that arrived before it.
    pub(super) async fn yield_to_devices(&self) {
        let _permit = self.scheduled.acquire().await;
        tokio::task::yield_now().await;
    }

    /// Waits for a permit to run an expensive job, such as building a table. Returns a 503 error if the queue is full
    /// or the wait times out. Once it has the permit, the caller should check whether another request has already done
    /// the job.
    pub(super) async fn heavy_turn(&self, caller: Option<Caller>) -> Result<HeavyTurn, Problem> {
        let _place = self.heavy_queue.lease(caller, 1)?;
        let permit = timeout(HEAVY_WAIT_MAX, self.heavy_thread.reserve()).await.map_err(|_| Problem::busy())?;
        Ok(HeavyTurn { blocking: Arc::clone(&self.heavy_thread.blocking), permit })
    }
}

/// Gives access to a limited number of threads in the blocking thread pool.
#[derive(Debug)]
pub(super) struct Threads {
    blocking: Arc<dyn BlockingExecutor>,
    permits: Arc<Semaphore>,
}

impl Threads {
    /// Waits for a free thread and runs `work` on it. If the returned future is dropped, the thread still counts as
    /// busy until `work` finishes.
    pub(super) async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let permit = self.reserve().await;
        let counted = move || {
            let _permit = permit;
            work()
        };
        self.blocking.run(counted).await
    }

    /// Reserves a thread for a caller that spawns its own blocking work. The semaphore is never closed, so the
    /// result is always `Some`.
    pub(super) async fn reserve(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.permits).acquire_owned().await.ok()
    }
}

/// A permit to run one expensive job, such as building a table. Only one permit exists at a time.
#[derive(Debug)]
pub(super) struct HeavyTurn {
    blocking: Arc<dyn BlockingExecutor>,
    permit: Option<OwnedSemaphorePermit>,
}

impl HeavyTurn {
    /// Runs `work`, then delays the next job by as long as this one took, so that heavy jobs use about half a core.
    pub(super) async fn run<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let Self { blocking, permit } = self;
        let (finished, has_finished) = tokio::sync::oneshot::channel::<()>();
        // A separate task holds the permit, so that a caller who disconnects cannot skip the pause.
        tokio::spawn(async move {
            let started = Instant::now();
            let _ = has_finished.await;
            sleep(started.elapsed().min(HEAVY_PAUSE_MAX)).await;
            drop(permit);
        });
        let reported = move || {
            let _finished = finished;
            work()
        };
        blocking.run(reported).await
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use tamga_platform::blocking::Inline;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn heavy_jobs_run_one_at_a_time_behind_a_bounded_queue() {
        let capacity = Capacity::new(&(Arc::new(Inline) as Arc<dyn BlockingExecutor>), false);
        let running = capacity.heavy_turn(None).await.unwrap();
        let started = Instant::now();
        let wait = async || (capacity.heavy_turn(None).await.is_err(), started.elapsed());
        let waits = join_all((0..HEAVY_QUEUE_MAX + 5).map(|_| wait())).await;
        assert!(waits.iter().all(|(refused, _)| *refused));
        assert_eq!(waits.iter().filter(|(_, waited)| waited.is_zero()).count(), 5);
        assert_eq!(running.run(|| 7).await, 7);
        assert!(capacity.heavy_turn(None).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn busy_reader_threads_do_not_delay_devices() {
        let capacity = Capacity::new(&(Arc::new(Inline) as Arc<dyn BlockingExecutor>), true);
        let _busy = join_all((0..THREADS_MAX).map(|_| capacity.reader_threads.reserve())).await;
        assert!(timeout(HEAVY_WAIT_MAX, capacity.reader_threads.run(|| ())).await.is_err());
        assert!(timeout(HEAVY_WAIT_MAX, capacity.device_threads.run(|| ())).await.is_ok());
    }
}
