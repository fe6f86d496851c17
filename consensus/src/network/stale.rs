//! Ends a stream of appends whose entries the leader has purged.
//!
//! openraft may give up an order to replicate, purge the log, and carry the order out all the same. The log gives no
//! entries for it then, and openraft sends requests without any for as long as the follower answers them. It looks for a
//! newer order only when the stream has ended.

use futures::{Stream, StreamExt as _, future};
use openraft::raft::AppendEntriesRequest;

use crate::raft::TypeConfig;

type Request = AppendEntriesRequest<TypeConfig>;

/// The requests up to the first one that has no entries although committed ones follow its place. No entry is lost
/// by ending early: openraft sends the entries that were not acknowledged again, in a new stream.
pub(super) fn until_stale(requests: impl Stream<Item = Request>) -> impl Stream<Item = Request> {
    let mut is_stale = false;
    requests.take_while(move |request| {
        let (previous, committed) = (request.prev_log_id.map(|id| id.index), request.leader_commit.map(|id| id.index));
        let was_stale = std::mem::replace(&mut is_stale, request.entries.is_empty() && previous < committed);
        future::ready(!was_stale)
    })
}

#[cfg(test)]
mod tests {
    use futures::stream;
    use openraft::Vote;
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::raft::position_to_raft;
    use crate::types::{LogPosition, NodeId};

    fn request(previous: u64, entries: u64, committed: u64) -> Request {
        let at = |index| position_to_raft(LogPosition { term: 1, leader: NodeId(1), index });
        let entries = (1..=entries).map(|step| RaftEntry::new_blank(at(previous + step))).collect();
        let vote = Vote::new_committed(1, 1);
        Request { vote, prev_log_id: Some(at(previous)), entries, leader_commit: Some(at(committed)) }
    }

    #[tokio::test]
    async fn only_a_stream_that_brings_nothing_of_what_is_committed_ends() {
        let usual = [request(1, 2, 9), request(3, 6, 9), request(9, 0, 9), request(9, 1, 9), request(10, 0, 10)];
        assert_eq!(until_stale(stream::iter(usual)).count().await, 5);
        let stale = stream::repeat_with(|| request(1, 0, 60)).take(100);
        assert_eq!(until_stale(stale).count().await, 1);
    }
}
