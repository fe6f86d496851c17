//! Decides which node to ask next, and when. All device requests except streamed ones go through here.
//!
//! A device cannot tell an unhealthy node from a slow cluster, so it never cancels one request to start another:
//!
//! - It asks one node. If that node fails, it asks the next one immediately. If the node stays silent, it asks the next
//!   one after one [`Schedule::step`] and keeps waiting for the first.
//! - At [`Schedule::ask_all_at`] it asks every node that has no open request, once. This bounds the time to reach a
//!   healthy node, however many others are unhealthy.
//! - A node never has two open requests, and each failure increases the delay before it is retried.
//! - The schedule stands still while a large request or a reply is moving, because a second copy would only share the
//!   same slow connection.
//!
//! A cluster that is merely slow therefore receives one request per step, as if the device polled a single node.

use super::channel::{NodeChannel, READ_BYTES_MAX};
use super::client::{ClientState, DeviceOptions, deadline_error};
use super::error::DeviceError;
use std::collections::BTreeMap;
use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;
use tamga_net::StallClock;
use tokio::time::{Instant, sleep_until};

/// The target response time for a device's call, provided that a majority of the nodes are healthy and the device can
/// reach a healthy one.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// The allowance for a network round trip, which is added to the time that a node may spend waiting for a verdict.
const ROUND_TRIP: Duration = Duration::from_millis(300);
/// How long to wait for a reply before also trying the next node, for requests that a node should answer immediately.
const READ_STEP: Duration = Duration::from_secs(1);
/// The longest time for which one moving request keeps other nodes from being asked. The largest proof needs less at
/// 30 kbit/s, and a node that is slow on purpose gains no more.
const HOLD_MAX: Duration = Duration::from_secs(180);

/// The failure message for a node that timed out.
pub(super) const NO_ANSWER: &str = "no answer in time";

impl DeviceOptions {
    /// Returns how long to wait for a node's reply to a submission before also trying the next node.
    pub(super) fn step(&self) -> Duration {
        self.wait + self.attempt.min(ROUND_TRIP)
    }

    /// Returns the time within which a call must find a healthy node and get its answer.
    pub(super) fn budget(&self) -> Duration {
        self.deadline.min(ANSWER_WITHIN)
    }
}

/// The failover schedule of one client call: when to try the next node, when to try all of them, and when to stop.
#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    /// How long to wait for a reply to the latest request before also trying the next node.
    step: Duration,
    /// The time at which the client stops trying nodes one by one and sends the request to all remaining nodes.
    ask_all_at: Instant,
    /// The deadline for starting new requests. `None` disables retries, so that each node is asked only once.
    retry_until: Option<Instant>,
}

impl Schedule {
    /// Creates a schedule that tries the nodes in turn until `deadline`. `began` is when the call started.
    pub(super) fn until(began: Instant, deadline: Instant, step: Duration) -> Self {
        let budget = deadline.saturating_duration_since(began).min(ANSWER_WITHIN);
        // The last quarter is left for a new connection and the answer.
        Self { step, ask_all_at: began + budget * 3 / 4, retry_until: Some(deadline) }
    }

    /// Creates a schedule that asks each node once. A node may take up to `wait` to produce its answer.
    pub(super) fn once(wait: Duration) -> Self {
        Self { step: wait + READ_STEP, ask_all_at: Instant::now() + ANSWER_WITHIN * 3 / 4, retry_until: None }
    }
}

/// The state of one node during a client call: its request in flight, its failures and when to retry it.
struct NodeSlot<'a, F> {
    node: &'a NodeChannel,
    request: Option<Pin<Box<F>>>,
    /// The clock of the request in flight.
    clock: Option<StallClock>,
    asked_at: Option<Instant>,
    /// The earliest time for another request to this node, or `None` if it will not be asked again.
    free_at: Option<Instant>,
    failures: u32,
}

/// Drives one client call, failing over from node to node. Dropping it cancels the requests that are still in flight.
pub(super) struct Failover<'a, F> {
    client: &'a ClientState,
    schedule: Schedule,
    slots: Vec<NodeSlot<'a, F>>,
    /// The index of the node to ask next.
    turn: usize,
    turn_at: Instant,
    /// The index of the node that was asked last.
    latest: Option<usize>,
    /// The last failure of each node, by its id.
    failures: BTreeMap<u32, String>,
    /// The number of bytes that one request may move.
    bytes_max: usize,
    /// How long the finished requests were moving.
    past_delay: Duration,
}

impl<'a, F: Future> Failover<'a, F> {
    /// Starts a call that asks the configured node at index `first` before the others. A request gets time to move
    /// up to `bytes_max`.
    pub(super) fn new(client: &'a ClientState, first: usize, schedule: Schedule, bytes_max: usize) -> Self {
        let now = Instant::now();
        let slot =
            |node| NodeSlot { node, request: None, clock: None, asked_at: None, free_at: Some(now), failures: 0 };
        let slots = client.nodes.iter().map(slot).collect();
        Self {
            client,
            schedule,
            slots,
            turn: first,
            turn_at: now,
            latest: None,
            failures: BTreeMap::new(),
            bytes_max,
            past_delay: Duration::ZERO,
        }
    }

    /// Returns how long the call's requests have been moving. The caller adds this to its deadline.
    pub(super) fn delay(&mut self) -> Duration {
        self.past_delay + self.open_delay()
    }

    fn open_delay(&mut self) -> Duration {
        self.slots.iter_mut().filter_map(|slot| slot.clock.as_mut()).map(StallClock::delay).max().unwrap_or_default()
    }

    /// Starts requests with `ask` as they become due, and returns the next result with its node's index. Returns `None`
    /// when no request is open and none will start.
    ///
    /// Each request must have its own timeout. Report an unusable result with [`retry`](Self::retry),
    /// [`postpone`](Self::postpone) or [`give_up`](Self::give_up) before the next call. This method is cancel safe.
    pub(super) async fn next(&mut self, mut ask: impl FnMut(&'a NodeChannel) -> F) -> Option<(usize, F::Output)> {
        loop {
            let due = self.next_due();
            if due.is_none() && self.slots.iter().all(|slot| slot.request.is_none()) {
                return None;
            }
            let index = tokio::select! {
                biased;
                finished = first_finished(&mut self.slots) => {
                    let clock = self.slots.get_mut(finished.0).and_then(|slot| slot.clock.take());
                    self.past_delay += clock.map_or(Duration::ZERO, |mut clock| clock.delay());
                    return Some(finished);
                }
                index = wait_for(due) => index,
            };
            // A request may have moved during the wait.
            if self.next_due().is_none_or(|(at, _)| at > Instant::now()) {
                continue;
            }
            let now = Instant::now();
            let slot = self.slots.get_mut(index)?;
            slot.request = Some(Box::pin(ask(slot.node)));
            slot.clock = Some(slot.node.traffic.start_clock(self.bytes_max));
            slot.asked_at = Some(now);
            slot.free_at = None;
            self.latest = Some(index);
            self.turn = index + 1;
            self.turn_at = now + self.schedule.step;
        }
    }

    /// Returns when the next request starts, and the index of its node.
    fn next_due(&mut self) -> Option<(Instant, usize)> {
        let moving = self.open_delay();
        // A request that has been slow so far will also be slow to finish, so it gets up to one more attempt's time.
        let hold = (moving + moving.min(self.client.options.attempt)).min(HOLD_MAX);
        let ask_all_at = self.schedule.ask_all_at + self.past_delay;
        let retry_until = self.schedule.retry_until.map(|until| until + self.past_delay + moving);
        let now = Instant::now();
        let due = |(index, slot): (usize, &NodeSlot<'a, F>)| {
            let is_included = slot.asked_at.is_none_or(|asked_at| asked_at < ask_all_at);
            let turn_at = if is_included { self.turn_at.min(ask_all_at) } else { self.turn_at };
            Some((slot.free_at?.max(turn_at + hold).max(now), index))
        };
        let count = self.slots.len();
        let in_turn = self.slots.iter().enumerate().cycle().skip(self.turn % count.max(1)).take(count);
        let next = in_turn.filter_map(due).min_by_key(|(at, _)| *at);
        next.filter(|(at, _)| retry_until.is_none_or(|until| *at < until))
    }

    /// Records a node's failure and moves on to the next node immediately. The failed node is retried after a delay of
    /// at least `after`.
    pub(super) fn retry(&mut self, index: usize, what: String, after: Duration) {
        self.give_up(index, what);
        self.back_off(index, after);
    }

    /// Records that a node responded but has no result yet. The next node is tried after `pause`.
    pub(super) fn postpone(&mut self, index: usize, what: String, pause: Duration) {
        self.record_failure(index, what, pause);
        self.back_off(index, Duration::ZERO);
    }

    /// Records that a node has failed in a way that a retry cannot fix. The client moves on to the next node
    /// immediately.
    pub(super) fn give_up(&mut self, index: usize, what: String) {
        self.record_failure(index, what, Duration::ZERO);
    }

    fn record_failure(&mut self, index: usize, what: String, pause: Duration) {
        if let Some(slot) = self.slots.get(index) {
            self.failures.insert(slot.node.node, what);
        }
        // Only the latest request moves the schedule: an older one already has a successor.
        if self.latest == Some(index) {
            self.turn_at = self.turn_at.min(Instant::now() + pause);
        }
    }

    fn back_off(&mut self, index: usize, at_least: Duration) {
        let Some(slot) = self.slots.get_mut(index).filter(|_| self.schedule.retry_until.is_some()) else { return };
        slot.free_at = Some(Instant::now() + self.client.backoff(slot.failures).max(at_least));
        slot.failures = slot.failures.saturating_add(1);
    }

    /// Returns the error for a call that got no usable result. It lists each node's last failure.
    pub(super) fn into_error(mut self, waited: Duration) -> DeviceError {
        for slot in self.slots.iter().filter(|slot| slot.request.is_some()) {
            self.failures.entry(slot.node.node).or_insert_with(|| NO_ANSWER.to_owned());
        }
        deadline_error(waited, self.failures)
    }
}

/// Waits for any open request to finish, and frees its slot.
async fn first_finished<F: Future>(slots: &mut [NodeSlot<'_, F>]) -> (usize, F::Output) {
    poll_fn(|context| {
        for (index, slot) in slots.iter_mut().enumerate() {
            if let Some(Poll::Ready(output)) = slot.request.as_mut().map(|request| request.as_mut().poll(context)) {
                slot.request = None;
                return Poll::Ready((index, output));
            }
        }
        Poll::Pending
    })
    .await
}

async fn wait_for(due: Option<(Instant, usize)>) -> usize {
    let Some((at, index)) = due else { return pending().await };
    // Skip the timer when due: it rounds up to the next millisecond, which would delay every call's first request.
    if at > Instant::now() {
        sleep_until(at).await;
    }
    index
}

impl ClientState {
    /// Tries each node at most once, and returns the first successful result. Allows each node up to `wait` to respond.
    pub(super) async fn read_from_any<'a, T, F: Future<Output = Result<T, String>>>(
        &'a self,
        wait: Duration,
        mut ask: impl FnMut(&'a NodeChannel) -> F,
    ) -> Result<T, DeviceError> {
        let began = Instant::now();
        let mut failover = Failover::new(self, self.first_reader(), Schedule::once(wait), READ_BYTES_MAX);
        while let Some((index, result)) = failover.next(&mut ask).await {
            match result {
                Ok(value) => {
                    self.prefer_reader(index);
                    return Ok(value);
                }
                Err(what) => failover.give_up(index, what),
            }
        }
        Err(failover.into_error(began.elapsed()))
    }
}
