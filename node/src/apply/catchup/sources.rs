//! Prefetches ranges of leaves from several peers during catch-up.
//!
//! Parts are consumed in leaf order. Each range in flight buffers at most two parts, so memory use is bounded however
//! long the transfer is. A peer that fails is skipped for a while; a peer that lied is excluded for the rest of the
//! transfer.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};

use crate::proto::{EntriesPart, TakeEntriesRequest};
use crate::roster::members::Members;

/// The number of entries that one catch-up request asks a peer for.
const RANGE_LEAVES: u64 = 8_192;
/// The maximum number of catch-up requests in flight to all peers together.
const RANGES_MAX: usize = 6;
const RANGES_OF_ONE_PEER_MAX: usize = 3;
/// How long to skip a peer that failed or does not have the requested entries yet.
const REST: Duration = Duration::from_secs(1);

/// An unverified chunk of entries and the peer that sent it.
#[derive(Debug, Clone)]
pub(super) struct ReceivedPart {
    pub(super) peer: u32,
    pub(super) part: EntriesPart,
    /// The end of the whole leaf range that was requested from the peer. `part` may end earlier.
    pub(super) upto: u64,
}

/// The error returned when there are no peers left to catch up from.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no node that could be asked is left; put aside: {0:?}")]
pub(crate) struct NoPeersLeft(Vec<u32>);

/// A request in flight for a range of entries. Dropping it aborts its task, which closes the stream.
#[derive(Debug)]
struct Range {
    upto: u64,
    peer: u32,
    parts: mpsc::Receiver<Result<EntriesPart, String>>,
    task: JoinHandle<()>,
}

impl Drop for Range {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Tracks which ranges of entries have been requested from which peers.
#[derive(Debug)]
pub(super) struct Sources {
    members: Arc<Members>,
    target: u64,
    /// The first leaf that has not been requested yet.
    next: u64,
    ranges: VecDeque<Range>,
    resting: BTreeMap<u32, Instant>,
    aside: BTreeSet<u32>,
    /// A round-robin counter that spreads requests over peers.
    turn: usize,
}

impl Sources {
    /// Creates an idle fetcher. Nothing is requested until the first call to [`Sources::next`].
    pub(super) fn new(members: &Arc<Members>, from: u64, target: u64) -> Self {
        Self {
            members: Arc::clone(members),
            target,
            next: from,
            ranges: VecDeque::new(),
            resting: BTreeMap::new(),
            aside: BTreeSet::new(),
            turn: 0,
        }
    }

    /// Returns the next chunk of entries, which should start at leaf `at`. Keeps trying as long as any peer is left to
    /// ask.
    pub(super) async fn next(&mut self, at: u64) -> Result<ReceivedPart, NoPeersLeft> {
        loop {
            self.ask_ahead(at).await?;
            let Some(range) = self.ranges.front_mut() else { continue };
            match range.parts.recv().await {
                Some(Ok(part)) => return Ok(ReceivedPart { peer: range.peer, part, upto: range.upto }),
                Some(Err(why)) => self.skip_failed_peer(at, &why),
                // The stream ended before the range did.
                None => self.skip_failed_peer(at, "it ended a transfer early"),
            }
        }
    }

    /// Records that the last chunk of entries was valid and the ledger now ends at `at`.
    pub(super) fn advance_to(&mut self, at: u64) {
        if self.ranges.front().is_some_and(|range| range.upto <= at) {
            self.ranges.pop_front();
        }
    }

    /// Excludes a peer that sent invalid entries. Its outstanding requests will be sent to other peers.
    pub(super) fn exclude(&mut self, peer: u32) {
        self.aside.insert(peer);
        if let Some(first) = self.ranges.iter().position(|range| range.peer == peer) {
            self.give_back(first);
        }
    }

    /// Asks another peer for the rest of the first range. If one is free, the later ranges keep what has arrived.
    fn skip_failed_peer(&mut self, at: u64, why: &str) {
        let Some(range) = self.ranges.pop_front() else { return };
        tracing::info!(peer = range.peer, at, why, "a peer stopped sending entries; trying another one");
        self.resting.insert(range.peer, Instant::now() + REST);
        match self.choose() {
            Some(peer) => {
                let rest = self.request(peer, at, range.upto);
                self.ranges.push_front(rest);
            }
            None => self.give_back(0),
        }
    }

    /// Cancels the request at index `place` and all later requests. Any entries already received for them are discarded
    /// and requested again.
    fn give_back(&mut self, place: usize) {
        self.ranges.truncate(place);
        self.next = self.ranges.back().map_or(0, |range| range.upto);
    }

    /// Requests further ranges of entries until the limit on requests in flight is reached.
    async fn ask_ahead(&mut self, at: u64) -> Result<(), NoPeersLeft> {
        self.next = self.next.max(at);
        while self.ranges.len() < RANGES_MAX && self.next < self.target {
            match self.choose() {
                Some(peer) => self.ask(peer),
                None if !self.ranges.is_empty() => break,
                None => self.wait_for_a_peer().await?,
            }
        }
        Ok(())
    }

    fn candidates(&self) -> Vec<u32> {
        self.members.peers.ids().into_iter().filter(|peer| !self.aside.contains(peer)).collect()
    }

    /// Picks the available peer with the fewest requests in flight, breaking ties round-robin.
    fn choose(&mut self) -> Option<u32> {
        let now = Instant::now();
        self.resting.retain(|_, until| *until > now);
        let mut awake = self.candidates();
        awake.retain(|peer| !self.resting.contains_key(peer));
        if awake.is_empty() {
            return None;
        }
        self.turn += 1;
        let turn = self.turn % awake.len();
        awake.rotate_left(turn);
        let busy = |peer: &u32| self.ranges.iter().filter(|range| range.peer == *peer).count();
        awake.into_iter().min_by_key(busy).filter(|peer| busy(peer) < RANGES_OF_ONE_PEER_MAX)
    }

    async fn wait_for_a_peer(&self) -> Result<(), NoPeersLeft> {
        if self.candidates().is_empty() {
            return Err(NoPeersLeft(self.aside.iter().copied().collect()));
        }
        let soonest = self.resting.values().min().copied();
        sleep_until(soonest.unwrap_or_else(|| Instant::now() + REST)).await;
        Ok(())
    }

    fn ask(&mut self, peer: u32) {
        let upto = self.target.min(self.next + RANGE_LEAVES);
        let range = self.request(peer, self.next, upto);
        self.ranges.push_back(range);
        self.next = upto;
    }

    fn request(&self, peer: u32, from: u64, upto: u64) -> Range {
        let request = TakeEntriesRequest { from, upto, target: self.target };
        let (send, parts) = mpsc::channel(1);
        let members = Arc::clone(&self.members);
        let task = tokio::spawn(async move {
            let mut stream = match members.peers.entries(peer, request).await {
                Ok(stream) => stream,
                Err(why) => {
                    // Sending fails if the range has been dropped in the meantime.
                    let _ = send.send(Err(why)).await;
                    return;
                }
            };
            loop {
                let Some(part) = stream.next_part().await.transpose() else { return };
                let last = part.is_err();
                if send.send(part).await.is_err() || last {
                    return;
                }
            }
        });
        Range { upto, peer, parts, task }
    }
}
