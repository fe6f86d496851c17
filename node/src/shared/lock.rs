//! The lock around the judging state. Only apply and catch-up may write; everything else gets read-only access.

use std::sync::Arc;

use parking_lot::{RwLock, RwLockReadGuard};

/// A read-write lock without poisoning. A panic while applying entries stops consensus, but reads in progress can still
/// finish. The lock is not reentrant: calling `read` twice deadlocks if a writer starts waiting in between.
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

    /// Acquires a read guard, unless that would mean waiting for a writer.
    pub(crate) fn try_read(&self) -> Option<RwLockReadGuard<'_, T>> {
        self.0.try_read()
    }
}
