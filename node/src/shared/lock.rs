//! The lock around the judging state. Only apply and catch-up may write; everything else gets read-only access.

use std::sync::Arc;

use parking_lot::{RwLock, RwLockReadGuard};

/// A lock without poisoning: a panic while applying entries stops consensus, but readers may finish. It is not
/// reentrant: a second `read` while holding a guard deadlocks if a writer queued in between.
pub(crate) type Lock<T> = RwLock<T>;

/// A read-only handle to a lock, for components that must not change its contents.
#[derive(Debug)]
pub(crate) struct ReadOnly<T>(Arc<Lock<T>>);

impl<T> ReadOnly<T> {
    pub(crate) const fn new(lock: Arc<Lock<T>>) -> Self {
        Self(lock)
    }

    /// Acquires a read guard, like [`Lock::read`].
    pub(crate) fn read(&self) -> RwLockReadGuard<'_, T> {
        self.0.read()
    }
}
