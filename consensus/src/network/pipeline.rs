//! The sending half of a stream of appends, which bounds the number of requests in flight.

use std::collections::VecDeque;
use std::pin::pin;

use futures::channel::mpsc;
use futures::{Stream, StreamExt as _};
use openraft::raft::AppendEntriesRequest;
use prost::Message as _;

use super::{proto, wire};
use crate::raft::TypeConfig;

type Request = AppendEntriesRequest<TypeConfig>;

/// Maximum number of unanswered append requests on one stream. This bounds the memory that a slow follower uses.
const IN_FLIGHT_MAX: usize = 16;
/// The largest first request that is sent without asking whether the follower can take it. A leader finds the end of a
/// follower's log by bisection, and every wrong guess would otherwise carry a megabyte in vain.
const UNASKED_BYTES_MAX: usize = 16 * 1024;

/// Forwards openraft's requests to one gRPC call and counts those that have no reply yet.
pub(super) struct Pipeline<S> {
    requests: S,
    envelope: proto::Envelope,
    /// The channel into the gRPC call, or `None` once the requests or the call have ended.
    outbox: Option<mpsc::UnboundedSender<proto::AppendRequest>>,
    /// The sizes of the requests that were sent and have no reply yet, oldest first.
    unanswered: VecDeque<usize>,
    has_sent: bool,
    /// A large first request. It waits until the follower has accepted an empty request at the same position.
    held: Option<proto::AppendRequest>,
}

impl<S: Stream<Item = Request> + Unpin> Pipeline<S> {
    /// Returns the pipeline and the stream of messages to pass to the gRPC call.
    pub(super) fn new(requests: S, envelope: proto::Envelope) -> (Self, mpsc::UnboundedReceiver<proto::AppendRequest>) {
        let (outbox, messages) = mpsc::unbounded();
        let pipeline =
            Self { requests, envelope, outbox: Some(outbox), unanswered: VecDeque::new(), has_sent: false, held: None };
        (pipeline, messages)
    }

    /// Returns whether the peer owes a reply: either to a request, or to the end of the requests by ending its stream.
    pub(super) fn awaits_reply(&self) -> bool {
        !self.unanswered.is_empty() || self.outbox.is_none()
    }

    /// Returns the size of the request whose reply comes next.
    pub(super) fn oldest_bytes(&self) -> usize {
        self.unanswered.front().copied().unwrap_or(0)
    }

    /// Waits for openraft's next request and sends it, or ends the stream. Cancel safe.
    pub(super) async fn send_next(&mut self) {
        let Some(request) = self.requests.next().await else {
            self.outbox = None;
            return;
        };
        let message = wire::append_request(self.envelope.clone(), request);
        if self.has_sent || message.previous.is_none() || message.encoded_len() <= UNASKED_BYTES_MAX {
            return self.send(message);
        }
        self.send(proto::AppendRequest { entries: Vec::new(), committed: None, ..message.clone() });
        self.held = Some(message);
    }

    fn send(&mut self, message: proto::AppendRequest) {
        self.has_sent = true;
        self.unanswered.push_back(message.encoded_len());
        // If the call has ended, its replies say why.
        self.outbox = self.outbox.take().filter(|outbox| outbox.unbounded_send(message).is_ok());
    }

    /// Sends requests until `future` completes, and returns its output.
    pub(super) async fn send_until<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            let may_send = self.outbox.is_some() && self.held.is_none() && self.unanswered.len() < IN_FLIGHT_MAX;
            tokio::select! {
                biased;
                output = &mut future => return output,
                () = self.send_next(), if may_send => {}
            }
        }
    }

    /// Records that the oldest request was acknowledged, which makes room for another. Returns whether the request was
    /// openraft's, which must then get the reply.
    pub(super) fn acknowledge(&mut self) -> bool {
        self.unanswered.pop_front();
        let Some(held) = self.held.take() else { return true };
        self.send(held);
        false
    }
}

#[cfg(test)]
mod tests {
    use futures::stream;
    use openraft::Vote;
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::raft::{LogId, position_to_raft};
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
    async fn requests_in_flight_are_bounded() {
        assert_eq!(send((1..100).map(|previous| request(previous, 1, 1)).collect()).await.1, IN_FLIGHT_MAX);
    }

    #[tokio::test(start_paused = true)]
    async fn large_first_request_waits_until_its_position_is_accepted() {
        let (mut pipeline, sent) = send(vec![request(1, 4_000, 1), request(4_001, 1, 1)]).await;
        assert_eq!(sent, 1);
        assert!(pipeline.oldest_bytes() < 100);
        assert!(!pipeline.acknowledge(), "openraft did not ask this");
        assert!(pipeline.oldest_bytes() > UNASKED_BYTES_MAX);
        assert!(pipeline.acknowledge());
    }

    #[tokio::test(start_paused = true)]
    async fn requests_without_entries_are_sent_and_the_end_of_the_stream_is_awaited() {
        let requests = vec![request(1, 1, 0), request(2, 0, 1), request(2, 0, 2), request(2, 1, 2)];
        let (mut pipeline, sent) = send(requests).await;
        assert_eq!(sent, 4);
        assert!((0..sent).all(|_| pipeline.acknowledge()));
        assert!(pipeline.awaits_reply(), "a peer that never ends its stream must time out");
    }
}
