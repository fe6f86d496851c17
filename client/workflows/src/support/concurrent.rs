//! Runs blocking requests to the nodes concurrently, so that a long list does not wait for one round trip at a time.

use super::session::{ProgressBar, advance};
use std::panic::resume_unwind;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;

/// The number of items in a round. An HTTP source keeps this many connections open.
const ROUND_SIZE: usize = 8;

/// Locks a mutex, even if a thread has panicked while holding it.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Applies `work` to every item, and returns the results in the items' order. Stops after a round with an error.
///
/// A round starts only when the previous one has finished, so a slow item never falls far behind the others. Callers
/// that submit records rely on this: the ledger rejects a sequence number 256 or more below its author's highest.
pub(crate) fn map_in_rounds<T: Sync, R: Send, E: Send>(
    items: &[T],
    bar: &ProgressBar,
    work: impl Fn(&T) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    let work = &work;
    let mut results = Vec::with_capacity(items.len());
    for round in items.chunks(ROUND_SIZE) {
        let finished: Vec<_> = thread::scope(|scope| {
            let threads: Vec<_> = round.iter().map(|item| scope.spawn(move || work(item))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
        });
        for result in finished {
            results.push(result.inspect_err(|_| bar.finish_and_clear())?);
        }
        advance(bar, results.len() as u64, items.len() as u64);
    }
    bar.finish_and_clear();
    Ok(results)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn results_keep_their_order_and_no_round_starts_after_an_error() {
        let items: Vec<usize> = (0..30).collect();
        let bar = ProgressBar::hidden();
        assert_eq!(map_in_rounds(&items, &bar, |item| Ok::<_, ()>(*item)), Ok(items.clone()));

        let started = AtomicUsize::new(0);
        let failed = map_in_rounds(&items, &bar, |item| {
            started.fetch_add(1, Ordering::Relaxed);
            if *item == ROUND_SIZE { Err(*item) } else { Ok(()) }
        });
        assert_eq!((failed, started.into_inner()), (Err(ROUND_SIZE), 2 * ROUND_SIZE));
    }
}
