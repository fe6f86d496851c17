//! The wall clock and the blocking executor of a simulated node.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tamga_platform::blocking::{BlockingExecutor, BoxFuture};
use tamga_platform::clock::Clock;
use tamga_platform::sim_disk::SimDisk;

use crate::random::SplitMix;

/// The start time of every simulation: 2025-10-05, 06:00 UTC.
pub const EPOCH_MS: u64 = 1_759_644_000_000;

/// The time since the simulation began, in ms. All nodes share it.
#[derive(Debug, Clone, Default)]
pub struct SimTime(Arc<AtomicU64>);

impl SimTime {
    /// Returns the milliseconds since the simulation began.
    #[must_use]
    pub fn ms(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Sets the simulated time.
    pub fn set(&self, ms: u64) {
        self.0.store(ms, Ordering::Relaxed);
    }
}

/// One node's wall clock: the simulated time plus that node's clock error.
#[derive(Debug, Clone, Default)]
pub struct SimClock {
    time: SimTime,
    off_by_ms: Arc<AtomicI64>,
}

impl SimClock {
    /// Creates a clock that shows the correct time.
    #[must_use]
    pub fn new(time: SimTime) -> Self {
        Self { time, off_by_ms: Arc::default() }
    }

    /// Sets the clock's offset from the simulated time.
    pub fn set_error(&self, off_by_ms: i64) {
        self.off_by_ms.store(off_by_ms, Ordering::Relaxed);
    }
}

impl Clock for SimClock {
    fn now_ms(&self) -> u64 {
        (EPOCH_MS + self.time.ms()).saturating_add_signed(self.off_by_ms.load(Ordering::Relaxed))
    }
}

/// Runs one node's blocking work. Simulated time passes before and after each job, so a crash can happen just before or
/// just after it.
#[derive(Debug, Clone)]
pub struct SimBlocking {
    rng: Arc<Mutex<SplitMix>>,
    slow_ms: Arc<AtomicU64>,
}

impl SimBlocking {
    /// Creates an executor that runs at normal speed.
    #[must_use]
    pub fn new(rng: SplitMix) -> Self {
        Self { rng: Arc::new(Mutex::new(rng)), slow_ms: Arc::default() }
    }

    /// Delays each piece of work by up to `upto_ms` from now on. Zero restores normal speed.
    pub fn slow_down(&self, upto_ms: u64) {
        self.slow_ms.store(upto_ms, Ordering::Relaxed);
    }

    /// Picks random delays to apply before and after a blocking job. Most jobs get no delay; some get a few
    /// milliseconds.
    fn draw(&self) -> (u64, u64) {
        let slow_ms = self.slow_ms.load(Ordering::Relaxed);
        let mut rng = self.rng.lock().unwrap_or_else(PoisonError::into_inner);
        let mut one = |permille| {
            let usual = if rng.permille(permille) { rng.between_skewed(1, 4) } else { 0 };
            if slow_ms > 0 && rng.permille(300) { usual + rng.between(0, slow_ms) } else { usual }
        };
        (one(300), one(150))
    }
}

impl BlockingExecutor for SimBlocking {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let (before_ms, after_ms) = self.draw();
        // Spawn a task, so that the work completes even if the caller stops waiting. A crash still cancels the task.
        let task = tokio::spawn(async move {
            pause(before_ms).await;
            work();
            pause(after_ms).await;
        });
        Box::pin(async move {
            if let Err(error) = task.await
                && error.is_panic()
            {
                std::panic::resume_unwind(error.into_panic());
            }
        })
    }
}

/// An executor that delays blocking jobs by the simulated latency of their disk writes.
///
/// A simulation has only one thread, so a write cannot block. Instead, the write takes effect at once and the job
/// finishes later.
#[derive(Debug, Clone)]
pub(crate) struct DiskBound {
    pub(crate) blocking: SimBlocking,
    pub(crate) disk: SimDisk,
    pub(crate) hung: Arc<AtomicBool>,
}

/// How often a blocked operation checks whether the disk is still hung, in ms.
const HUNG_POLL_MS: u64 = 50;

impl BlockingExecutor for DiskBound {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let (report, written) = tokio::sync::oneshot::channel();
        let disk = self.disk.clone();
        let done = self.blocking.execute(Box::new(move || {
            let changes = disk.changes();
            let _of_earlier_work = disk.take_delay();
            work();
            if disk.changes() != changes {
                let _ = report.send(disk.take_delay());
            }
        }));
        let hung = Arc::clone(&self.hung);
        Box::pin(async move {
            done.await;
            let Ok(delay) = written.await else { return };
            if !delay.is_zero() {
                tokio::time::sleep(delay).await;
            }
            while hung.load(Ordering::Relaxed) {
                pause(HUNG_POLL_MS).await;
            }
        })
    }
}

async fn pause(ms: u64) {
    if ms == 0 {
        tokio::task::yield_now().await;
    } else {
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }
}
