//! Runs tasks with bounded concurrency.

use crate::console::Phase;
use crate::error::RunResult;
use tokio::task::JoinSet;

/// Runs `work` on every item, at most `at_once` at a time. Each task returns the number of steps by which it advances
/// `phase`. The first failure cancels the remaining tasks.
pub(super) async fn for_each<T, F, W>(
    phase: Option<&Phase<'_>>,
    items: impl IntoIterator<Item = T>,
    at_once: usize,
    mut work: F,
) -> RunResult
where
    F: FnMut(T) -> W,
    W: Future<Output = RunResult<u64>> + Send + 'static,
{
    let mut tasks: JoinSet<RunResult<u64>> = JoinSet::new();
    let mut items = items.into_iter();
    loop {
        while tasks.len() < at_once
            && let Some(item) = items.next()
        {
            tasks.spawn(work(item));
        }
        let Some(done) = tasks.join_next().await else { return Ok(()) };
        let steps = done??;
        if let Some(phase) = phase {
            phase.advance(steps);
        }
    }
}
