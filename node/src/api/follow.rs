//! Follows the log for one reader, over server-sent events or gRPC.
//!
//! Nothing is queued for a follower. Its next batch is only read from the ledger once its connection has taken the last
//! one, so a slow follower holds one place and one batch, and delays nobody. All followers share one thread.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::response::sse::Event;
use axum::response::{IntoResponse as _, Response};
use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};
use http::HeaderMap;
use serde_json::json;
use tokio::sync::watch;

use super::log::{Cursor, Progress, RenderedEntry};
use super::metering::StreamLease;
use super::problem::Problem;
use super::{Site, events, number};
use crate::core::PublishedState;
use crate::proto::{FollowEntriesReply, LogEntry};
use crate::server::Caller;

const BATCH_ENTRIES_MAX: usize = 64;
/// A batch ends with the entry that takes its JSON beyond this size.
const BATCH_BYTES: usize = 32 * 1024;

type Batch = (Vec<RenderedEntry>, Progress);

/// One reader's position in the log, and the changes that wake it.
struct Follower {
    site: Arc<Site>,
    cursor: Cursor,
    caller: Option<Caller>,
    published: watch::Receiver<Option<Arc<PublishedState>>>,
    indexed: watch::Receiver<u64>,
    /// The position and the checkpoint's size in the last batch.
    reported: Option<(u64, u64)>,
}

impl Follower {
    /// Waits until there is something new to report, or returns `None` if the node stops. The first batch comes at
    /// once.
    async fn next_batch(&mut self) -> Result<Option<Batch>, Problem> {
        loop {
            self.published.mark_unchanged();
            self.indexed.mark_unchanged();
            let thread = &self.site.capacity.follower_thread;
            let (entries, progress) = self.cursor.read(&self.site, thread, BATCH_ENTRIES_MAX, BATCH_BYTES).await?;
            let position = Some((progress.next, progress.checkpoint.size));
            if std::mem::replace(&mut self.reported, position) != position {
                self.pay(entries.iter().map(|entry| entry.json.len()).sum()).await;
                return Ok(Some((entries, progress)));
            }
            let changed = tokio::select! {
                changed = self.published.changed() => changed,
                changed = self.indexed.changed() => changed,
            };
            if changed.is_err() {
                return Ok(None);
            }
        }
    }

    /// Charges a batch to the caller's budget. Beyond the budget, the stream slows down instead of failing.
    async fn pay(&self, bytes: usize) {
        let budgets = &self.site.budgets;
        while let Err(refused) = budgets.charge(self.caller, budgets.price_of_bytes(bytes).max(1)) {
            tokio::time::sleep(Duration::from_secs(refused.retry_after_s.unwrap_or(1).into())).await;
        }
    }
}

fn stream_batches(
    site: Arc<Site>,
    cursor: Cursor,
    caller: Option<Caller>,
) -> impl Stream<Item = Result<Batch, Problem>> + Send + use<> {
    let stop = site.stop.stopped();
    let published = site.core.published();
    let indexed = site.covered.subscribe();
    let follower = Follower { site, cursor, caller, published, indexed, reported: None };
    let batches = stream::try_unfold(follower, |mut follower| async move {
        Ok(follower.next_batch().await?.map(|batch| (batch, follower)))
    });
    batches.take_until(stop)
}

/// Returns the leaf at which a reader resumes after a broken connection.
pub(super) fn last_event_id(headers: &HeaderMap) -> Result<Option<u64>, Problem> {
    let id = headers.get("last-event-id").filter(|id| !id.is_empty());
    id.map(|id| number("Last-Event-ID", &String::from_utf8_lossy(id.as_bytes()))).transpose()
}

/// Sends each entry as an unnamed event, and a `progress` event after each batch. Every id is the leaf at which to
/// resume. After an error the stream ends, and the reader learns the reason when they reconnect.
pub(super) fn stream_events(site: Arc<Site>, cursor: Cursor, caller: Option<Caller>) -> Result<Response, Problem> {
    let place = site.capacity.followers.lease(caller, 1).map_err(|_| Problem::too_many_streams())?;
    let batches = stream_batches(site, cursor, caller).filter_map(|batch| std::future::ready(batch.ok()));
    let events = batches.flat_map(|(entries, progress)| {
        let progress =
            Event::default().event("progress").id(progress.next.to_string()).data(json!(progress).to_string());
        let to_event = |entry: RenderedEntry| Event::default().id((entry.leaf + 1).to_string()).data(entry.json);
        stream::iter(entries.into_iter().map(to_event).chain([progress]))
    });
    Ok((Extension(StreamLease(Arc::new(place))), events::respond(events)).into_response())
}

/// Sends each batch as one gRPC message. The stream only ends with an error, so that a client reconnects.
pub(super) fn stream_replies(
    site: Arc<Site>,
    cursor: Cursor,
    caller: Option<Caller>,
) -> impl Stream<Item = Result<FollowEntriesReply, tonic::Status>> + Send + use<> {
    let to_entry = |RenderedEntry { leaf, raw, json }| LogEntry { leaf, raw: raw.into(), json };
    let to_reply = move |(entries, progress): Batch| FollowEntriesReply {
        entries: entries.into_iter().map(to_entry).collect(),
        next: progress.next,
        checkpoint_size: progress.checkpoint.size,
        identifications_left_out: progress.identifications_left_out,
    };
    let stopping = tonic::Status::unavailable("the node is stopping: continue at another one");
    stream_batches(site, cursor, caller)
        .map_ok(to_reply)
        .map_err(Problem::into_grpc)
        .chain(stream::iter([Err(stopping)]))
}
