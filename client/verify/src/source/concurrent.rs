//! Works on several files at once, so that the waits for the network and for the disk overlap.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

/// The number of concurrent requests. A national ledger has 26,000 files, and fetching them one by one would be slow
/// over a high-latency connection.
pub(super) const CONCURRENT_REQUESTS: usize = 8;

/// Runs `work` on the items concurrently, and passes each result to `done` on the calling thread. No new items are
/// started after a failure.
pub(crate) fn run_concurrently<T: Sync, R: Send, E: Send>(
    items: &[T],
    work: impl Fn(&T) -> Result<R, E> + Sync,
    mut done: impl FnMut(R),
) -> Result<(), E> {
    let next = AtomicUsize::new(0);
    let failed = AtomicBool::new(false);
    let begin = || items.get(next.fetch_add(1, Ordering::Relaxed)).filter(|_| !failed.load(Ordering::Relaxed));
    let (send, results) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..CONCURRENT_REQUESTS.min(items.len()) {
            let send = send.clone();
            let begin = &begin;
            let work = &work;
            scope.spawn(move || {
                while let Some(item) = begin() {
                    // This cannot fail, because the receiver lives until all threads have finished.
                    let _ = send.send(work(item));
                }
            });
        }
        drop(send);
        let mut failure = None;
        for result in results {
            match result {
                Ok(value) => done(value),
                Err(error) => {
                    failed.store(true, Ordering::Relaxed);
                    failure = failure.or(Some(error));
                }
            }
        }
        failure.map_or(Ok(()), Err)
    })
}
