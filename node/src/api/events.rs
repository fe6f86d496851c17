//! What is new, as it is published: server-sent events (WHATWG HTML §9.2), for pages and for anybody's `curl`.
//!
//! | event | when | data |
//! |---|---|---|
//! | `checkpoint` | a checkpoint is published | it, roll, identified, protocols in |
//! | `turnout` | that changed how many were identified | it, and the figures of `/api/v1/turnout` for the nation |
//! | `protocol` | a machine or hand protocol stands below it | its line, as in `/api/v1/records?kind=protocol` |
//! | `missed` | more protocols came than are sent again | where to read them |
//!
//! Each event's id is the leaf before which every protocol has been sent, so that a reader who comes back with `Last-Event-ID` gets those
//! that came meanwhile, each once.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use futures::StreamExt as _;
use http::{HeaderMap, HeaderValue, header};
use serde_json::{Value, json};
use tamga_ledger::kinds::Kind;
use tamga_ledger::tree::TreeSize;
use tamga_site::record_index::{self, MOMENT_ENTRIES};
use tokio::sync::watch;

use super::checkpoint::Source;
use super::problem::Problem;
use super::{Site, SiteState, catalogue, figures};
use crate::core::Published;

/// Proxies close what is silent for a minute.
const KEEP_ALIVE: Duration = Duration::from_secs(25);
/// Protocols sent again to a reader who comes back; a whole election has some six thousand.
const AGAIN_MAX: usize = 1_000;

/// `GET /api/v1/events`. A slow reader misses checkpoints in between, never the latest, and no protocol.
pub(super) async fn stream(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    site.serves()?;
    let last = headers.get("last-event-id").and_then(|value| value.to_str().ok()?.parse().ok());
    let stop = site.stop.stopped();
    let feed = Feed::new(site, last);
    let events = futures::stream::unfold(feed, async |mut feed| {
        let event = feed.next().await?;
        Some((Ok::<_, Infallible>(event), feed))
    });
    let stream = Box::pin(events.take_until(stop));
    let mut response = Sse::new(stream).keep_alive(KeepAlive::new().interval(KEEP_ALIVE)).into_response();
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // nginx would otherwise collect the stream before it passes it on.
    response.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(response)
}

/// What one reader has been told, and what comes next.
struct Feed {
    site: Arc<Site>,
    published: watch::Receiver<Option<Arc<Published>>>,
    covered: watch::Receiver<u64>,
    /// Every protocol before this leaf has been sent.
    next_leaf: u64,
    /// The checkpoint's size, as last told.
    size: Option<TreeSize>,
    /// Identified and roll, as last told.
    told: Option<(u64, u64)>,
    ready: VecDeque<(&'static str, Value)>,
}

/// The leaf from which on a reader is told of protocols, where `size` entries are published. Lists have fewer for a while after
/// each start of the node, and what they then come to is no news.
fn begins(last: Option<u64>, size: u64) -> u64 {
    // A reader who comes from a node that is ahead has what this one publishes next. A leaf further on is of another ledger: such a
    // reader begins anew.
    last.filter(|leaf| *leaf <= size.saturating_add(MOMENT_ENTRIES)).unwrap_or(size)
}

impl Feed {
    fn new(site: Arc<Site>, last: Option<u64>) -> Self {
        let mut published = site.core.published();
        // So that the first event is the checkpoint that there is.
        published.mark_changed();
        let covered = site.covered.subscribe();
        let mut ready = VecDeque::new();
        let next_leaf = {
            let lists = site.record_index.now();
            let all = lists.kind(Kind::Protocol as u16);
            let size = published.borrow().as_ref().map_or(0, |latest| latest.checkpoint.size.get());
            let known = lists.size();
            // Lists are always a moment behind. Only after a start is what they lack old.
            let from = match last {
                None if size.saturating_sub(known) <= MOMENT_ENTRIES => known,
                _ => begins(last, known.max(size)),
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
        Self { site, published, covered, next_leaf, size: None, told: None, ready }
    }

    /// The next event; none when the node stops, or serves nothing any more.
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
        // A node hears of further signatures under a checkpoint; that is no news.
        if self.size.replace(published.checkpoint.size) == Some(published.checkpoint.size) {
            return;
        }
        let view = &published.view;
        let nation = figures::cumulative(&view.turnout, published.sequenced_ms);
        let identified = nation.last().map_or(0, |row| row.total);
        let source = Source::of(&published);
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
        if self.told != now {
            self.told = now;
            let turnout = json!({ "checkpoint": source, "roll": view.turnout.roll, "nation_cumulative": nation });
            self.ready.push_back(("turnout", turnout));
        }
    }

    /// The next protocol that is listed and not yet sent.
    fn protocol(&mut self) -> Option<Event> {
        let lists = self.site.record_index.now();
        let (here, _) = record_index::page(lists.kind(Kind::Protocol as u16), self.next_leaf, 1);
        let Some(line) = here.first() else {
            // Lists only grow: nothing below their size comes later.
            self.next_leaf = self.next_leaf.max(lists.size());
            return None;
        };
        self.next_leaf = line.leaf + 1;
        let event = Event::default().event("protocol").id(self.next_leaf.to_string());
        Some(event.data(catalogue::line_json(line).to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::{MOMENT_ENTRIES, begins};

    #[test]
    fn protocols_of_before_are_no_news_after_a_start() {
        assert_eq!(begins(None, 900), 900);
        assert_eq!(begins(Some(700), 900), 700, "what came meanwhile");
        assert_eq!(begins(Some(900), 900), 900);
        assert_eq!(begins(Some(901 + MOMENT_ENTRIES), 900), 900, "another ledger's");
    }

    #[test]
    fn a_reader_who_was_at_a_node_ahead_gets_nothing_twice() {
        assert_eq!(begins(Some(920), 900), 920);
    }
}
