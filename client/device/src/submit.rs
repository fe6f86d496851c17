//! Sends one record to the nodes until one of them returns its verdict.
//!
//! A node that is cut off from its peers still signs pending promises. So the device keeps such a promise and asks the
//! next node, and only a verdict makes a node the preferred one.

use super::answer::{AnswerClass, EncodedSubmission, NodeAnswer, SubmitOutcome, classify, sanitise_text};
use super::channel::{NodeChannel, SLICE_BYTES_MIN};
use super::client::ClientState;
use super::error::DeviceError;
use super::failover::{Failover, Schedule};
use crate::proto::SubmitRequest;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The timeout for asking the other nodes for a verdict after one node has answered "pending", as a multiple of
/// `DeviceOptions::wait`. The device keeps these requests open instead of polling, so it gets the verdict as soon as
/// any healthy node has it.
const LONG_WAITS: u32 = 4;
/// How long to wait for a verdict before falling back to a pending promise, as a multiple of `DeviceOptions::wait`.
/// This comes to 10 s by default.
const WAITS_FOR_VERDICT: u32 = 5;

/// The answers that the caller accepts as final. The client retries a submission until it gets one of them. A refusal
/// is always final.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Accept {
    /// The caller accepts only a verdict.
    Verdict,
    /// The caller prefers a verdict, but accepts a pending promise if no node returns a verdict in time.
    Promise,
}

/// A submission and its retry state.
#[derive(Debug)]
pub(super) struct SubmitProgress {
    pub(super) outgoing: EncodedSubmission,
    pub(super) began: Instant,
    pub(super) deadline: Instant,
    /// How many times the submission has been sent.
    pub(super) sent: u32,
    /// The first pending promise received for this submission, with the id of the node that made it.
    pub(super) promised: Option<(u32, SubmitOutcome)>,
}

impl EncodedSubmission {
    /// Returns how many bytes may delay this submission's timeouts. A small record gets no delay, so that no node can
    /// keep a voter waiting by sending padding.
    pub(super) const fn bulk_bytes(&self) -> usize {
        if self.bytes.len() > SLICE_BYTES_MIN { self.bytes.len() } else { 0 }
    }
}

impl SubmitProgress {
    pub(super) fn new(outgoing: EncodedSubmission, deadline: Instant) -> Self {
        Self { outgoing, began: Instant::now(), deadline, sent: 0, promised: None }
    }
}

impl ClientState {
    /// Submits a record, starting with the node at index `first`.
    pub(super) async fn submit(
        &self,
        progress: SubmitProgress,
        first: usize,
        accept: Accept,
    ) -> Result<NodeAnswer, DeviceError> {
        let SubmitProgress { outgoing, began, deadline, mut sent, mut promised } = progress;
        let schedule = Schedule::until(began, deadline, self.options.step());
        let mut failover = Failover::new(self, first, schedule, outgoing.bulk_bytes());
        // A node that does not know a signing key may be lagging. Its refusal counts only if no node takes the record.
        let mut lagging: BTreeMap<u32, SubmitOutcome> = BTreeMap::new();
        let mut pending_answers = 0;
        loop {
            let end = match (&promised, accept) {
                (Some(_), Accept::Promise) => deadline.min(began + self.verdict_patience()),
                _ => deadline,
            } + failover.delay();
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
            // The end may have moved in the meantime.
            let Ok(next) = timeout_at(end, next).await else { continue };
            let Some((index, (node, reading))) = next else { break };
            match reading {
                AnswerClass::Final(outcome) if outcome.is_pending() => {
                    self.keep(&outcome);
                    promised.get_or_insert((node, outcome));
                    let pause = self.backoff(pending_answers);
                    failover.postpone(index, "a promise, but no verdict in time".to_owned(), pause);
                    pending_answers += 1;
                }
                // The caller would take a refusal to mean that the record is in no ledger, but a node has promised it.
                AnswerClass::Final(SubmitOutcome::Refused { refusal, .. })
                | AnswerClass::Lagging(SubmitOutcome::Refused { refusal, .. })
                    if promised.is_some() =>
                {
                    failover.retry(index, sanitise_text(&refusal.text), self.options.backoff_max);
                }
                AnswerClass::Final(outcome) => {
                    self.keep(&outcome);
                    if outcome.judged().is_some() {
                        self.prefer(index);
                    }
                    return Ok(NodeAnswer { outcome, node, sent });
                }
                AnswerClass::Lagging(outcome) => {
                    lagging.insert(node, outcome);
                    if self.nodes.iter().all(|node| lagging.contains_key(&node.node)) {
                        break;
                    }
                    failover.retry(index, "the node does not know a signing key".to_owned(), Duration::ZERO);
                }
                AnswerClass::Retry { what, after } => failover.retry(index, what, after),
                AnswerClass::Unsigned { what } | AnswerClass::Elsewhere { what } => {
                    failover.retry(index, what, Duration::ZERO)
                }
            }
        }
        let answer = match promised {
            Some(promise) => (accept == Accept::Promise).then_some(promise),
            None => lagging.pop_first(),
        };
        answer
            .map(|(node, outcome)| NodeAnswer { outcome, node, sent })
            .ok_or_else(|| failover.into_error(self.options.deadline))
    }

    /// Returns how long to keep asking other nodes for a verdict before falling back to a pending promise.
    pub(super) fn verdict_patience(&self) -> Duration {
        if self.nodes.len() < 2 {
            return Duration::ZERO;
        }
        self.options.wait.saturating_mul(WAITS_FOR_VERDICT).min(self.options.deadline)
    }

    /// Sends the record to one node, and returns the node's id with its verified answer.
    async fn submit_to(&self, node: &NodeChannel, outgoing: &EncodedSubmission, wait: Duration) -> (u32, AnswerClass) {
        let call = self.submission_call(request(outgoing, 0, wait));
        let quiet_max = wait + self.options.attempt;
        let reply = match outgoing.bulk_bytes() {
            0 => node.call(quiet_max, 0, node.submission.clone().submit(call)).await,
            // The box keeps the rare case out of every voter's future.
            bytes => Box::pin(node.call(quiet_max, bytes, node.large_submission.clone().submit(call))).await,
        };
        let answer = match reply {
            Ok(reply) => reply.into_inner().answer,
            Err(error) => return (node.node, AnswerClass::Retry { what: error.into(), after: Duration::ZERO }),
        };
        let mut reading = classify(answer.clone(), outgoing, &node.responder, &self.latest_trust().0);
        // The node may be able to prove that it has a new key.
        if matches!(reading, AnswerClass::Unsigned { .. }) && self.update_trust(node).await {
            reading = classify(answer, outgoing, &node.responder, &self.latest_trust().0);
        }
        (node.node, reading)
    }
}

/// Builds a submission request that tells the node to wait up to `wait` for the verdict.
pub(super) fn request(outgoing: &EncodedSubmission, correlation: u64, wait: Duration) -> SubmitRequest {
    let wait_ms = u32::try_from(wait.as_millis()).unwrap_or(u32::MAX);
    SubmitRequest { correlation, submission: outgoing.bytes.clone(), wait_ms }
}
