//! Runs blocking or CPU-heavy work away from the async runtime's threads.

use std::fmt::Debug;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};

/// A boxed, sendable future that borrows nothing.
pub type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send + 'static>>;

/// An executor for closures that block (disk I/O) or are CPU-heavy (signatures).
///
/// Callers normally use [`run`](BlockingExt::run) on the trait object.
pub trait BlockingExecutor: Debug + Send + Sync + 'static {
    /// Runs `work` to completion, then resolves the future. The work finishes even if the future is dropped.
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()>;
}

/// Adds a typed interface to [`BlockingExecutor`].
pub trait BlockingExt {
    /// Runs `work` and returns its result.
    fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> BoxFuture<T>;
}

impl BlockingExt for dyn BlockingExecutor {
    fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> BoxFuture<T> {
        // Use a shared slot instead of a channel. A channel was monomorphised for every result type, which made up an
        // eighth of the node's compiled code.
        let place = Arc::new(Mutex::new(None));
        let result = Arc::clone(&place);
        let done = self.execute(Box::new(move || {
            let made = work();
            *place.lock().unwrap_or_else(PoisonError::into_inner) = Some(made);
        }));
        Box::pin(async move {
            done.await;
            let made = result.lock().unwrap_or_else(PoisonError::into_inner).take();
            match made {
                Some(made) => made,
                // `done` resolves only after the work has finished, and it propagates panics. So the work never ran,
                // which means that the runtime is shutting down and will drop this future too.
                None => std::future::pending().await,
            }
        })
    }
}

/// Runs the work on the caller's thread. The simulator uses this, and it is sufficient for unit tests.
#[derive(Debug, Clone, Copy, Default)]
pub struct Inline;

impl BlockingExecutor for Inline {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        Box::pin(async move { work() })
    }
}

/// Runs the work on tokio's blocking thread pool.
#[cfg(feature = "tokio")]
#[derive(Debug, Clone, Copy, Default)]
pub struct ThreadPool;

#[cfg(feature = "tokio")]
impl BlockingExecutor for ThreadPool {
    fn execute(&self, work: Box<dyn FnOnce() + Send + 'static>) -> BoxFuture<()> {
        let handle = tokio::task::spawn_blocking(work);
        Box::pin(async move {
            if let Err(error) = handle.await
                && error.is_panic()
            {
                std::panic::resume_unwind(error.into_panic());
            }
        })
    }
}
