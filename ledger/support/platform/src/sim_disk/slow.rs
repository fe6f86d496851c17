//! An executor that makes callers wait for the simulated disk's latency.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::SimDisk;
use crate::blocking::{BlockingExecutor, BoxFuture};

type Sleep = Arc<dyn Fn(Duration) -> BoxFuture<()> + Send + Sync>;

/// An executor that runs blocking work inline and then sleeps for the work's simulated disk latency. It calls `sleep`
/// even if the latency is zero. A simulation can therefore always stop a task after the work is done but before the
/// task sees the result.
#[derive(Clone)]
pub struct SlowInline {
    disk: SimDisk,
    sleep: Sleep,
}

impl SlowInline {
    /// Creates an executor for `disk`. `sleep` must wait in simulated time.
    #[must_use]
    pub fn new(disk: SimDisk, sleep: impl Fn(Duration) -> BoxFuture<()> + Send + Sync + 'static) -> Self {
        Self { disk, sleep: Arc::new(sleep) }
    }
}

impl fmt::Debug for SlowInline {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("SlowInline").finish_non_exhaustive()
    }
}

impl BlockingExecutor for SlowInline {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let Self { disk, sleep } = self.clone();
        Box::pin(async move {
            // Discard latency that was incurred outside this work.
            let _ = disk.take_delay();
            work();
            sleep(disk.take_delay()).await;
        })
    }
}
