//! Groups the submissions on a stream into chunks, so that their signatures can be verified together.

use std::time::Duration;

use futures::{Stream, StreamExt as _, stream};
use tokio::time::{Instant, timeout};

use crate::shared::linger::{AdaptiveLinger, LINGER_MAX};

/// The chunk size that indicates a burst of traffic on one stream.
const LARGE_CHUNK: usize = 24;
/// During a burst, a chunk ends when nothing has arrived for this long.
const GAP: Duration = Duration::from_millis(1);

/// Groups items that are ready at the same time, in order. Only during a burst does a chunk wait for further items.
pub(super) fn into_chunks<S: Stream>(items: S, items_max: usize) -> impl Stream<Item = Vec<S::Item>> {
    let state = (Box::pin(items.fuse()), AdaptiveLinger::new(LARGE_CHUNK));
    stream::unfold(state, move |(mut items, mut linger)| async move {
        let mut chunk = items.by_ref().ready_chunks(items_max.max(1)).next().await?;
        let began = Instant::now();
        while linger.is_burst() && chunk.len() < items_max && began.elapsed() < LINGER_MAX {
            let mut ready = items.by_ref().ready_chunks(items_max - chunk.len());
            let Ok(Some(more)) = timeout(GAP, ready.next()).await else { break };
            chunk.extend(more);
        }
        linger.took(chunk.len());
        Some((chunk, (items, linger)))
    })
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    /// Returns the chunk sizes for groups of items, each given as (delay in ms before the group, number of items).
    async fn chunk_sizes(groups: &[(u64, usize)]) -> Vec<usize> {
        let items = stream::iter(groups).then(|(delay_ms, count)| async move {
            sleep(Duration::from_millis(*delay_ms)).await;
            stream::iter(0..*count)
        });
        into_chunks(items.flatten(), 100).map(|chunk| chunk.len()).collect().await
    }

    #[tokio::test(start_paused = true)]
    async fn a_chunk_only_waits_during_a_burst_and_has_a_limit() {
        assert_eq!(chunk_sizes(&[(1, 2), (1, 1), (1, 3)]).await, [2, 1, 3]);
        assert_eq!(chunk_sizes(&[(1, 50), (1, 2), (1, 1), (9, 4)]).await, [50, 3, 4]);
        assert_eq!(chunk_sizes(&[(1, 150), (1, 70)]).await, [100, 100, 20]);
    }
}
