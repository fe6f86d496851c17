//! Heartbeats, which make up most of an idle cluster's traffic.
//!
//! A leader keeps one append stream open for them, because a call for each would double their cost. On that stream, an
//! empty request repeats the previous one, if both ends have sent the header [`REPEATS_HEADER`].

use futures::channel::mpsc;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Channel;
use tonic::{Request, Status, Streaming};

use super::proto::raft_client::RaftClient;
use super::proto::{AppendRequest, AppendStreamReply};

/// The header with which a caller offers to send repeats, and with which the receiver accepts them.
pub const REPEATS_HEADER: &str = "tamga-repeats";

/// The leader's end of a stream of heartbeats. Only one is in flight, so a reply always belongs to the latest. Drop the
/// stream if a reply is late or is a rejection.
#[derive(Debug)]
pub(super) struct HeartbeatStream {
    requests: mpsc::UnboundedSender<AppendRequest>,
    replies: Streaming<AppendStreamReply>,
    /// The previous heartbeat, if the peer accepts repeats.
    previous: Option<AppendRequest>,
}

impl HeartbeatStream {
    /// Sends a heartbeat on `open`, or else on a new stream. Returns the reply and the stream.
    pub(super) async fn exchange(
        open: Option<Self>,
        client: RaftClient<Channel>,
        heartbeat: AppendRequest,
    ) -> Result<(AppendStreamReply, Self), Status> {
        let mut stream = match open {
            Some(stream) => stream.send(heartbeat),
            None => Self::open(client, heartbeat).await?,
        };
        let reply = stream.replies.message().await?.ok_or_else(|| Status::unavailable("the stream has ended"))?;
        Ok((reply, stream))
    }

    async fn open(mut client: RaftClient<Channel>, first: AppendRequest) -> Result<Self, Status> {
        let (requests, messages) = mpsc::unbounded();
        let _ = requests.unbounded_send(first.clone());
        let mut call = Request::new(messages);
        add_repeats_header(call.metadata_mut());
        let response = client.append_stream(call).await?;
        let previous = response.metadata().contains_key(REPEATS_HEADER).then_some(first);
        Ok(Self { requests, replies: response.into_inner(), previous })
    }

    fn send(mut self, heartbeat: AppendRequest) -> Self {
        let previous = self.previous.as_mut().map(|previous| std::mem::replace(previous, heartbeat.clone()));
        let message = if previous.as_ref() == Some(&heartbeat) { AppendRequest::default() } else { heartbeat };
        // If the call has ended, its replies say why.
        let _ = self.requests.unbounded_send(message);
        self
    }
}

pub(super) fn add_repeats_header(metadata: &mut MetadataMap) {
    metadata.insert(REPEATS_HEADER, MetadataValue::from_static("1"));
}

/// The follower's end of an append stream, which remembers the request that an empty one would repeat.
#[derive(Debug, Default)]
pub(super) struct RepeatExpander(Option<AppendRequest>);

impl RepeatExpander {
    /// Returns the request that `message` stands for. An empty message stays empty, and is then refused, unless it
    /// follows a request without entries.
    pub(super) fn expand(&mut self, message: AppendRequest) -> AppendRequest {
        if message == AppendRequest::default() {
            return self.0.clone().unwrap_or(message);
        }
        self.0 = message.entries.is_empty().then(|| message.clone());
        message
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use super::*;
    use crate::network::proto::{Entry, Position};
    use crate::network::wires::{Wires, cluster, leader, propose};

    #[test]
    fn empty_request_repeats_only_a_heartbeat_directly_before_it() {
        let empty = AppendRequest::default;
        let heartbeat = AppendRequest { previous: Some(Position { term: 1, leader: 1, index: 7 }), ..empty() };
        let mut expander = RepeatExpander::default();
        assert_eq!(expander.expand(empty()), empty());
        for message in [heartbeat.clone(), empty(), empty()] {
            assert_eq!(expander.expand(message), heartbeat);
        }
        expander.expand(AppendRequest { entries: vec![Entry::default()], ..heartbeat });
        assert_eq!(expander.expand(empty()), empty());
    }

    #[tokio::test(start_paused = true)]
    async fn idle_follower_receives_only_empty_frames_and_keeps_its_leader() {
        let wires = Arc::new(Wires::default());
        let running = cluster(&wires, 3).await;
        let leading = leader(&running[0]).await;
        let follower = &running[(leading + 1) % 3];
        let leading = &running[leading];
        propose(leading, b"before").await;
        follower.read_barrier().await.unwrap();
        tokio::time::sleep(Duration::from_secs(5)).await;
        let term = follower.status().term;

        wires.limit(follower.status().id, 1_000_000);
        for _ in 0..30 {
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert!(leading.confirm_leader().await && follower.hears(leading.status().id));
        }
        // An empty message has 14 bytes of framing, and 100 heartbeats are due.
        let carried = wires.carried(follower.status().id);
        assert!((95 * 14..=105 * 14).contains(&carried), "{carried} bytes");
        assert_eq!(follower.status().term, term);
    }

    #[tokio::test(start_paused = true)]
    async fn follower_ends_the_leaders_streams_when_it_stops() {
        let wires = Arc::new(Wires::default());
        let running = cluster(&wires, 3).await;
        let leading = leader(&running[0]).await;
        let follower = &running[(leading + 1) % 3];
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(follower.count_streams(), 2, "one for entries, and one for heartbeats");
        follower.shutdown().await;
        tokio::time::sleep(Duration::from_millis(5)).await;
        assert_eq!(follower.count_streams(), 0);
    }
}
