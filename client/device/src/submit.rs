//! Sends one record to the nodes until one of them returns its verdict.
//!
//! A node that is cut off from its peers still signs pending promises. So the device keeps such a promise and asks the
//! next node, and only a verdict makes a node the preferred one.

use super::answer::{Answered, Outcome, Outgoing, Reading, read, shortened};
use super::channel::NodeChannel;
use super::client::{Inner, reply_within};
use super::error::DeviceError;
use super::failover::{Failover, Schedule};
use crate::proto::SubmitRequest;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Once the device has a promise, further nodes may wait this many times `wait` for the verdict. Their requests stay
/// open, so the first healthy one answers as soon as the cluster has decided, without being polled.
const LONG_WAITS: u32 = 4;
/// A caller who accepts a pending promise gets it after this many times `wait`: 10 s by default.
const WAITS_FOR_VERDICT: u32 = 5;

/// Which answers end a submission, apart from a refusal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Accept {
    /// Only a verdict.
    Verdict,
    /// A verdict, or a pending promise if no other node has a verdict soon.
    Promise,
}

/// A submission and its retry state.
#[derive(Debug)]
pub(super) struct Progress {
    pub(super) outgoing: Outgoing,
    pub(super) began: Instant,
    pub(super) deadline: Instant,
    /// How many times the bytes have been sent.
    pub(super) sent: u32,
    /// The first pending promise, and the id of its node.
    pub(super) promised: Option<(u32, Outcome)>,
}

impl Progress {
    pub(super) fn new(outgoing: Outgoing, deadline: Instant) -> Self {
        Self { outgoing, began: Instant::now(), deadline, sent: 0, promised: None }
    }
}

impl Inner {
    /// Submits a record, starting with the node at index `first`.
    pub(super) async fn submit(
        &self,
        progress: Progress,
        first: usize,
        accept: Accept,
    ) -> Result<Answered, DeviceError> {
        let Progress { outgoing, began, deadline, mut sent, mut promised } = progress;
        let mut failover = Failover::new(self, first, Schedule::until(began, deadline, self.options.step()));
        // A node that does not know a signing key may be lagging. Its refusal counts only if no node takes the record.
        let mut lagging: BTreeMap<u32, Outcome> = BTreeMap::new();
        let mut pending_answers = 0;
        loop {
            let end = match (&promised, accept) {
                (Some(_), Accept::Promise) => deadline.min(began + self.verdict_patience()),
                _ => deadline,
            };
            let remaining = end.saturating_duration_since(Instant::now());
            if remaining.is_zero() {
                break;
            }
            let waits = if promised.is_some() { LONG_WAITS } else { 1 };
            let wait = self.options.wait.saturating_mul(waits).min(remaining);
            let next = failover.next(|node| {
                sent += 1;
                self.submit_to(node, &outgoing, wait)
            });
            let Ok(Some((place, (node, reading)))) = timeout_at(end, next).await else { break };
            match reading {
                Reading::Final(outcome) if outcome.is_pending() => {
                    self.keep(&outcome);
                    promised.get_or_insert((node, outcome));
                    let pause = self.backoff(pending_answers);
                    failover.postpone(place, "a promise, but no verdict in time".to_owned(), pause);
                    pending_answers += 1;
                }
                // The caller would take a refusal to mean that the record is in no ledger, but a node has promised it.
                Reading::Final(Outcome::Refused { refusal, .. })
                | Reading::Lagging(Outcome::Refused { refusal, .. })
                    if promised.is_some() =>
                {
                    failover.retry(place, shortened(&refusal.text), self.options.backoff_max);
                }
                Reading::Final(outcome) => {
                    self.keep(&outcome);
                    if outcome.judged().is_some() {
                        self.prefer(place);
                    }
                    return Ok(Answered { outcome, node, sent });
                }
                Reading::Lagging(outcome) => {
                    lagging.insert(node, outcome);
                    if self.nodes.iter().all(|node| lagging.contains_key(&node.node)) {
                        break;
                    }
                    failover.retry(place, "the node does not know a signing key".to_owned(), Duration::ZERO);
                }
                Reading::Retry { what, after } => failover.retry(place, what, after),
                Reading::Unsigned { what } | Reading::Elsewhere { what } => failover.retry(place, what, Duration::ZERO),
            }
        }
        let answer = match promised {
            Some(promise) => (accept == Accept::Promise).then_some(promise),
            None => lagging.pop_first(),
        };
        answer
            .map(|(node, outcome)| Answered { outcome, node, sent })
            .ok_or_else(|| failover.into_error(self.options.deadline))
    }

    /// How long other nodes are asked for a verdict on behalf of a caller who would accept a pending promise.
    pub(super) fn verdict_patience(&self) -> Duration {
        if self.nodes.len() < 2 {
            return Duration::ZERO;
        }
        self.options.wait.saturating_mul(WAITS_FOR_VERDICT).min(self.options.deadline)
    }

    /// Sends the record to one node, and returns the node's id with its verified answer.
    async fn submit_to(&self, node: &NodeChannel, outgoing: &Outgoing, wait: Duration) -> (u32, Reading) {
        let mut client = node.submission.clone();
        let reply = reply_within(wait + self.options.attempt, client.submit(request(outgoing, 0, wait))).await;
        let answer = match reply {
            Ok(reply) => reply.answer,
            Err(what) => return (node.node, Reading::Retry { what, after: Duration::ZERO }),
        };
        let mut reading = read(answer.clone(), outgoing, &node.answering, &self.learned().0);
        // The node may be able to prove that it has a new key.
        if matches!(reading, Reading::Unsigned { .. }) && self.learn(node).await {
            reading = read(answer, outgoing, &node.answering, &self.learned().0);
        }
        (node.node, reading)
    }
}

/// Builds a request that lets the node wait as long as `wait` for the verdict.
pub(super) fn request(outgoing: &Outgoing, correlation: u64, wait: Duration) -> SubmitRequest {
    let wait_ms = u32::try_from(wait.as_millis()).unwrap_or(u32::MAX);
    SubmitRequest { correlation, submission: outgoing.bytes.clone(), wait_ms }
}
