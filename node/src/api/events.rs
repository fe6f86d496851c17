//! Streams newly published data as server-sent events (WHATWG HTML §9.2), for the site's pages and any other client.
//!
//! | event | sent when | data |
//! |---|---|---|
//! | `checkpoint` | a checkpoint is published | the checkpoint, roll size, voters identified, protocols received |
//! | `turnout` | a checkpoint changes the turnout | the checkpoint, and the national figures of `/api/v1/turnout` |
//! | `protocol` | a machine or hand protocol is published | its item, as in `/api/v1/records?kind=protocol` |
//! | `missed` | there are too many protocols to replay | where to read them |
//!
//! Each event's id is the leaf before which every protocol has been sent. A reader who reconnects with `Last-Event-ID`
//! therefore gets each missed protocol exactly once.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use futures::{Stream, StreamExt as _};
use http::{HeaderMap, HeaderValue, header};
use serde_json::{Value, json};
use tamga_ledger::kinds::Kind;
use tamga_ledger::tree::TreeSize;
use tamga_site::record_index::{self, MOMENT_ENTRIES};
use tokio::sync::watch;

use super::checkpoint::CheckpointInfo;
use super::problem::Problem;
use super::{Site, SiteState, catalogue, figures};
use crate::core::PublishedState;

/// The keep-alive interval. Proxies close connections that are idle for a minute.
const KEEP_ALIVE: Duration = Duration::from_secs(25);
/// The maximum number of protocols that are resent to a reader who reconnects to the event stream. For comparison, a
/// whole election has about 6,000 protocols.
const AGAIN_MAX: usize = 1_000;

/// Serves the event stream, `GET /api/v1/events`. A slow reader may miss intermediate checkpoints, but always receives
/// the latest checkpoint and every protocol.
pub(super) async fn stream(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    site.serves()?;
    let last = headers.get("last-event-id").and_then(|value| value.to_str().ok()?.parse().ok());
    let stop = site.stop.stopped();
    let feed = Feed::new(site, last);
    let events = futures::stream::unfold(feed, async |mut feed| {
        let event = feed.next().await?;
        Some((event, feed))
    });
    Ok(respond(events.take_until(stop)))
}

/// Returns a response that sends `events` as they come, and keeps its connection alive between them.
pub(super) fn respond(events: impl Stream<Item = Event> + Send + 'static) -> Response {
    let stream = Box::pin(events.map(Ok::<_, Infallible>));
    let mut response = Sse::new(stream).keep_alive(KeepAlive::new().interval(KEEP_ALIVE)).into_response();
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Stop nginx from buffering the stream.
    response.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
    response
}

/// The state of one reader's event stream.
struct Feed {
    site: Arc<Site>,
    published: watch::Receiver<Option<Arc<PublishedState>>>,
    covered: watch::Receiver<u64>,
    /// The leaf index at which the stream resumes. The client has already been sent every protocol before this index.
    next_leaf: u64,
    /// The size of the last checkpoint sent to the reader.
    size: Option<TreeSize>,
    /// The turnout last sent to the reader: the number of identified voters and the size of the roll.
    sent_turnout: Option<(u64, u64)>,
    ready: VecDeque<(&'static str, Value)>,
}

/// Returns the leaf index at which a reader's stream of protocol events starts. `last` is the id of the last event that
/// the reader received, and `size` is the size of the published checkpoint.
///
/// After a restart, the record index lags behind the published size for a while. The protocols that it indexes while
/// catching up are not new, so they must not be sent as events.
fn first_leaf_to_send(last: Option<u64>, size: u64) -> u64 {
    // A reader coming from a node that is ahead already has what this one will publish next. A leaf far beyond that
    // belongs to another ledger, so such a reader starts again.
    last.filter(|leaf| *leaf <= size.saturating_add(MOMENT_ENTRIES)).unwrap_or(size)
}

impl Feed {
    fn new(site: Arc<Site>, last: Option<u64>) -> Self {
        let mut published = site.core.published();
        // Make the current checkpoint the first event.
        published.mark_changed();
        let covered = site.covered.subscribe();
        let mut ready = VecDeque::new();
        let next_leaf = {
            let lists = site.record_index.now();
            let all = lists.kind(Kind::Protocol);
            let size = published.borrow().as_ref().map_or(0, |latest| latest.checkpoint.size.get());
            let known = lists.size();
            // The lists always lag slightly. Only after a restart are the entries that they lack old.
            let from = match last {
                None if size.saturating_sub(known) <= MOMENT_ENTRIES => known,
                _ => first_leaf_to_send(last, known.max(size)),
            };
            let waiting = all.get(all.partition_point(|line| line.leaf < from)..).unwrap_or_default();
            match waiting.get(waiting.len().saturating_sub(AGAIN_MAX)) {
                Some(first) if waiting.len() > AGAIN_MAX => {
                    let read = format!("/api/v1/records?kind=protocol&from={from}");
                    let count = waiting.len() - AGAIN_MAX;
                    ready.push_back(("missed", json!({ "protocols": count, "before_leaf": first.leaf, "read": read })));
                    first.leaf
                }
                _ => from,
            }
        };
        Self { site, published, covered, next_leaf, size: None, sent_turnout: None, ready }
    }

    /// Returns the next event, or `None` once the node stops or can no longer serve.
    async fn next(&mut self) -> Option<Event> {
        loop {
            self.site.serves().ok()?;
            if let Some((name, data)) = self.ready.pop_front() {
                return Some(Event::default().event(name).id(self.next_leaf.to_string()).data(data.to_string()));
            }
            if self.published.has_changed().ok()? {
                self.checkpoint();
            } else if let Some(event) = self.protocol() {
                return Some(event);
            } else {
                tokio::select! {
                    changed = self.published.changed() => changed.ok()?,
                    changed = self.covered.changed() => { changed.ok()?; continue; }
                }
                self.published.mark_changed();
            }
        }
    }

    fn checkpoint(&mut self) {
        let Some(published) = self.published.borrow_and_update().clone() else { return };
        // Further signatures on the same checkpoint do not make a new event.
        if self.size.replace(published.checkpoint.size) == Some(published.checkpoint.size) {
            return;
        }
        let view = &published.view;
        let nation = figures::cumulative(&view.turnout, published.sequenced_ms);
        let identified = nation.last().map_or(0, |row| row.total);
        let source = CheckpointInfo::new(&published);
        self.ready.push_back((
            "checkpoint",
            json!({
                "checkpoint": source,
                "roll": view.turnout.roll,
                "identified": identified,
                "machine_protocols": view.results.machine_protocols,
                "hand_protocols": view.results.hand_protocols,
            }),
        ));
        let now = Some((identified, view.turnout.roll));
        if self.sent_turnout != now {
            self.sent_turnout = now;
            let turnout = json!({ "checkpoint": source, "roll": view.turnout.roll, "nation_cumulative": nation });
            self.ready.push_back(("turnout", turnout));
        }
    }

    /// Returns an event for the next protocol in the record index that the reader has not been sent yet.
    fn protocol(&mut self) -> Option<Event> {
        let lists = self.site.record_index.now();
        let (here, _) = record_index::page(lists.kind(Kind::Protocol), self.next_leaf, 1);
        let Some(line) = here.first() else {
            // The lists are append-only, so no protocol can appear below their size later.
            self.next_leaf = self.next_leaf.max(lists.size());
            return None;
        };
        self.next_leaf = line.leaf + 1;
        let event = Event::default().event("protocol").id(self.next_leaf.to_string());
        Some(event.data(catalogue::line_json(line, lists.remarks_of(line)).to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::{MOMENT_ENTRIES, first_leaf_to_send};

    #[test]
    fn new_event_stream_does_not_replay_earlier_protocols() {
        assert_eq!(first_leaf_to_send(None, 900), 900);
        assert_eq!(first_leaf_to_send(Some(700), 900), 700, "what came meanwhile");
        assert_eq!(first_leaf_to_send(Some(900), 900), 900);
        assert_eq!(first_leaf_to_send(Some(901 + MOMENT_ENTRIES), 900), 900, "another ledger's");
    }

    #[test]
    fn reader_from_a_node_that_was_ahead_gets_no_duplicate_events() {
        assert_eq!(first_leaf_to_send(Some(920), 900), 920);
    }
}
