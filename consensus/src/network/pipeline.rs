//! The sending half of a stream of appends: which of openraft's requests are sent, and which replies it gets back.
//!
//! Besides bounding the requests in flight, this works around four bugs of openraft 0.10.0-alpha.37. Version 0.10.2
//! fixes at least the first three.
//!
//! - **Stale reads.** openraft takes an acknowledgement as the reply to every request that ends at the same entry,
//!   including later requests that only carry a commit. A replaced leader can then confirm a read with an
//!   acknowledgement that is older than the read. See [`Pipeline::acknowledge`].
//! - **A later leader's commit** (#2245). See [`has_later_commit`].
//! - **Purged entries.** openraft may cancel an order to replicate, purge the log, and still carry the order out. It
//!   then sends empty requests for as long as the follower answers, and only checks for a newer order once the stream
//!   has ended. See [`lacks_committed_entries`].
//! - **A deposed leader's truncated log.** See [`until_truncated`].

use std::collections::VecDeque;
use std::pin::pin;
use std::task::Poll;

use futures::channel::mpsc;
use futures::{Stream, StreamExt as _};
use openraft::raft::AppendEntriesRequest;
use tokio::sync::watch;

use super::{proto, wire};
use crate::raft::{LogId, TypeConfig};

type Request = AppendEntriesRequest<TypeConfig>;

/// Maximum number of unanswered append requests on one stream. This bounds the memory that a slow follower uses.
const IN_FLIGHT_MAX: usize = 16;

/// Returns whether an append request's commit position comes from a newer leader than the sender.
///
/// openraft can build such a request if the leader changes after it checks the vote but before it reads the commit
/// position. A follower that still has the old vote would then apply stale entries that the new leader has replaced.
pub(super) fn has_later_commit(request: &Request) -> bool {
    request.leader_commit.is_some_and(|commit| commit.leader_id > request.vote.leader_id)
}

/// Returns whether an append request has no entries even though there are committed entries after its `prev_log_id`.
fn lacks_committed_entries(request: &Request) -> bool {
    let previous = request.prev_log_id.map(|id| id.index);
    let committed = request.leader_commit.map(|id| id.index);
    request.entries.is_empty() && previous < committed
}

/// Stops taking requests from openraft once this replica truncates its log, which means that it has been deposed.
///
/// openraft reads the log before it checks that it still leads. If the log now ends before the last entry that it sent,
/// the range to read is reversed. Release builds tolerate that, but debug builds fail an assertion.
pub(super) fn until_truncated(
    mut requests: impl Stream<Item = Request> + Unpin,
    mut truncations: watch::Receiver<()>,
) -> impl Stream<Item = Request> + Unpin {
    truncations.mark_unchanged();
    futures::stream::poll_fn(move |context| match truncations.has_changed() {
        Ok(false) => requests.poll_next_unpin(context),
        Ok(true) | Err(_) => Poll::Ready(None),
    })
}

/// Forwards openraft's requests to one gRPC call and tracks those that have no reply yet.
///
/// openraft marks a request as sent when it is taken from `requests`. Requests are only taken by the task that receives
/// the replies. No request can therefore be marked as sent after [`acknowledge`](Self::acknowledge) handles a reply but
/// before openraft processes that reply.
pub(super) struct Pipeline<S> {
    requests: S,
    envelope: proto::Envelope,
    /// The channel into the gRPC call, or `None` once the stream has ended. It is safe for the stream to end early,
    /// because openraft resends unacknowledged entries.
    outbox: Option<mpsc::UnboundedSender<proto::AppendRequest>>,
    /// The log id of the last entry that each unanswered append request covers, oldest request first.
    unanswered: VecDeque<Option<LogId>>,
}

impl<S: Stream<Item = Request> + Unpin> Pipeline<S> {
    /// Returns the pipeline and the stream of messages to pass to the gRPC call.
    pub(super) fn new(requests: S, envelope: proto::Envelope) -> (Self, mpsc::UnboundedReceiver<proto::AppendRequest>) {
        let (outbox, messages) = mpsc::unbounded();
        let pipeline = Self { requests, envelope, outbox: Some(outbox), unanswered: VecDeque::new() };
        (pipeline, messages)
    }

    /// Returns whether any request is still waiting for a reply.
    pub(super) fn awaits_reply(&self) -> bool {
        !self.unanswered.is_empty()
    }

    /// Waits for openraft's next request and sends it, or ends the stream. Cancel safe.
    pub(super) async fn send_next(&mut self) {
        let request = self.requests.next().await.filter(|request| !has_later_commit(request));
        let (Some(request), Some(outbox)) = (request, self.outbox.take()) else {
            self.outbox = None;
            return;
        };
        let is_last = lacks_committed_entries(&request);
        self.unanswered.push_back(request.entries.last().map(|last| last.log_id).or(request.prev_log_id));
        // If the call has ended, its replies say why.
        let is_sent = outbox.unbounded_send(wire::append_request(self.envelope.clone(), request)).is_ok();
        self.outbox = (is_sent && !is_last).then_some(outbox);
    }

    /// Sends requests until `future` completes, and returns its output.
    pub(super) async fn send_until<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            let may_send = self.outbox.is_some() && self.unanswered.len() < IN_FLIGHT_MAX;
            tokio::select! {
                biased;
                output = &mut future => return output,
                () = self.send_next(), if may_send => {}
            }
        }
    }

    /// Records that the oldest request was acknowledged up to `matching`, and returns whether the acknowledgement may
    /// be passed on to openraft while a read is pending.
    ///
    /// It must be withheld while a later request that ends at the same position is unanswered. The reply to that
    /// request acknowledges the same entries, so withholding this one delays them by at most a round trip.
    pub(super) fn acknowledge(&mut self, matching: Option<LogId>) -> bool {
        self.unanswered.pop_front();
        self.unanswered.front().is_none_or(|end| *end > matching)
    }
}

#[cfg(test)]
mod tests {
    use futures::stream;
    use openraft::Vote;
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::raft::position_to_raft;
    use crate::types::{ClusterId, LogPosition, NodeId};

    fn at(index: u64) -> LogId {
        position_to_raft(LogPosition { term: 1, leader: NodeId(1), index })
    }

    fn request(previous: u64, entries: u64, committed: u64) -> Request {
        let entries = (1..=entries).map(|step| RaftEntry::new_blank(at(previous + step))).collect();
        let vote = Vote::new_committed(1, 1);
        Request { vote, prev_log_id: Some(at(previous)), entries, leader_commit: Some(at(committed)) }
    }

    /// Feeds `requests` to a pipeline that gets no replies. Returns the pipeline and the number of requests it sent.
    async fn send(requests: Vec<Request>) -> (Pipeline<impl Stream<Item = Request> + Unpin>, usize) {
        let envelope = wire::envelope(ClusterId([1; 32]), NodeId(1), NodeId(2));
        let (mut pipeline, messages) = Pipeline::new(stream::iter(requests), envelope);
        let idle = || tokio::time::sleep(std::time::Duration::from_secs(1));
        pipeline.send_until(idle()).await;
        (pipeline, messages.take_until(idle()).count().await)
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_stream_that_brings_nothing_of_what_is_committed_ends() {
        let usual = vec![request(1, 2, 9), request(3, 6, 9), request(9, 0, 9), request(9, 1, 9), request(10, 0, 10)];
        assert_eq!(send(usual).await.1, 5);
        assert_eq!(send((0..100).map(|_| request(1, 0, 60)).collect()).await.1, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_with_the_commit_of_a_later_leader_is_not_sent() {
        let later = position_to_raft(LogPosition { term: 2, leader: NodeId(1), index: 3 });
        let requests = vec![request(1, 1, 1), Request { leader_commit: Some(later), ..request(2, 1, 1) }];
        assert_eq!(send(requests).await.1, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn requests_in_flight_are_bounded() {
        assert_eq!(send((1..100).map(|previous| request(previous, 1, 1)).collect()).await.1, IN_FLIGHT_MAX);
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_last_acknowledgement_of_a_position_is_passed_on() {
        let requests = vec![request(1, 1, 0), request(2, 0, 1), request(2, 0, 2), request(2, 1, 2)];
        let (mut pipeline, _) = send(requests).await;
        assert_eq!([2, 2, 2, 3].map(|index| pipeline.acknowledge(Some(at(index)))), [false, false, true, true]);
        assert!(!pipeline.awaits_reply());
    }
}
