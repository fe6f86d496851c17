//! Works on several files at once, so that the waits for the network and for the disk overlap.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

/// The number of concurrent requests. A national ledger has 26,000 files, and fetching them one by one would be slow
/// over a high-latency connection.
pub(super) const CONCURRENT_REQUESTS: usize = 8;
const CONCURRENT_LARGE_FILES: usize = 4;

/// Runs `work` on the items concurrently, and passes each result to `done` on the calling thread. No new items are
/// started after a failure.
pub(crate) fn run_concurrently<T: Sync, R: Send, E: Send>(
    items: &[T],
    work: impl Fn(&T) -> Result<R, E> + Sync,
    mut done: impl FnMut(R),
) -> Result<(), E> {
    run_on_threads(CONCURRENT_REQUESTS, items, work, |_, value| done(value))
}

/// Like [`run_concurrently`], for large files such as documents. Returns the results in the order of the items.
pub(crate) fn map_concurrently<T: Sync, R: Send, E: Send>(
    items: &[T],
    work: impl Fn(&T) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    let mut results = BTreeMap::new();
    run_on_threads(CONCURRENT_LARGE_FILES, items, work, |index, value| drop(results.insert(index, value)))?;
    Ok(results.into_values().collect())
}

fn run_on_threads<T: Sync, R: Send, E: Send>(
    threads: usize,
    items: &[T],
    work: impl Fn(&T) -> Result<R, E> + Sync,
    mut done: impl FnMut(usize, R),
) -> Result<(), E> {
    let next = AtomicUsize::new(0);
    let begin = || items.iter().enumerate().nth(next.fetch_add(1, Ordering::Relaxed));
    let work = |item: &T| work(item).inspect_err(|_| next.store(items.len(), Ordering::Relaxed));
    let (send, results) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..threads.min(items.len()) {
            let send = send.clone();
            let begin = &begin;
            let work = &work;
            scope.spawn(move || {
                while let Some((index, item)) = begin() {
                    // This cannot fail, because the receiver lives until all threads have finished.
                    let _ = send.send((index, work(item)));
                }
            });
        }
        drop(send);
        let mut failure = None;
        for (index, result) in results {
            match result {
                Ok(value) => done(index, value),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        failure.map_or(Ok(()), Err)
    })
}
