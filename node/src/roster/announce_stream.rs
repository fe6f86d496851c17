//! Carries a node's announcements on one long call. An idle node's status hardly changes, so a message that equals the
//! previous one is sent as its clock alone.

use futures::channel::mpsc;
use futures::{Stream, StreamExt as _, stream};
use tonic::transport::Channel;
use tonic::{Status, Streaming};

use super::peers::ANNOUNCE_BYTES_MAX;
use crate::proto::announcements_client::AnnouncementsClient;
use crate::proto::{AnnounceReply, AnnounceRequest, AnnounceStreamReply, AnnounceStreamRequest, Standing};

/// A message that holds its sender's status.
trait Announcement: Clone + PartialEq {
    fn standing_mut(&mut self) -> Option<&mut Standing>;
}

impl Announcement for AnnounceRequest {
    fn standing_mut(&mut self) -> Option<&mut Standing> {
        self.standing.as_mut()
    }
}

impl Announcement for AnnounceReply {
    fn standing_mut(&mut self) -> Option<&mut Standing> {
        self.standing.as_mut()
    }
}

/// The previous message in one direction of a stream, without its clock. Both ends keep one.
#[derive(Debug, Default)]
struct PreviousMessage<T>(Option<T>);

impl<T: Announcement> PreviousMessage<T> {
    /// Returns the message unless it is a repeat, and its clock.
    fn shorten(&mut self, mut message: T) -> (Option<T>, u64) {
        let clock_ms = message.standing_mut().map_or(0, |standing| std::mem::take(&mut standing.clock_ms));
        let previous = self.0.replace(message.clone());
        ((previous.as_ref() != Some(&message)).then_some(message), clock_ms)
    }

    /// Reverses [`shorten`](Self::shorten).
    fn expand(&mut self, changed: Option<T>, clock_ms: u64) -> Result<T, Status> {
        self.0 = changed.or_else(|| self.0.take());
        let mut message = self.0.clone().ok_or_else(|| Status::invalid_argument("the first message is a repeat"))?;
        if let Some(standing) = message.standing_mut() {
            standing.clock_ms = clock_ms;
        }
        Ok(message)
    }
}

/// The caller's end of a stream. Only one announcement is in flight, so drop the stream if its reply is late.
#[derive(Debug)]
pub(super) struct AnnounceStream {
    requests: mpsc::UnboundedSender<AnnounceStreamRequest>,
    replies: Streaming<AnnounceStreamReply>,
    sent: PreviousMessage<AnnounceRequest>,
    received: PreviousMessage<AnnounceReply>,
}

impl AnnounceStream {
    /// Opens a stream with its first announcement, and returns the reply and the stream.
    pub(super) async fn open(channel: Channel, first: AnnounceRequest) -> Result<(AnnounceReply, Self), Status> {
        let (requests, messages) = mpsc::unbounded();
        let mut sent = PreviousMessage::default();
        let (changed, clock_ms) = sent.shorten(first);
        let _ = requests.unbounded_send(AnnounceStreamRequest { changed, clock_ms });
        let mut client = AnnouncementsClient::new(channel).max_decoding_message_size(ANNOUNCE_BYTES_MAX);
        let replies = client.announce_stream(messages).await?.into_inner();
        Self { requests, replies, sent, received: PreviousMessage::default() }.receive().await
    }

    /// Sends the next announcement, and returns the reply and the stream.
    pub(super) async fn exchange(mut self, request: AnnounceRequest) -> Result<(AnnounceReply, Self), Status> {
        let (changed, clock_ms) = self.sent.shorten(request);
        // If the call has ended, its replies say why.
        let _ = self.requests.unbounded_send(AnnounceStreamRequest { changed, clock_ms });
        self.receive().await
    }

    async fn receive(mut self) -> Result<(AnnounceReply, Self), Status> {
        let reply = self.replies.message().await?.ok_or_else(|| Status::unavailable("the stream has ended"))?;
        Ok((self.received.expand(reply.changed, reply.clock_ms)?, self))
    }
}

/// Returns the replies to a caller's stream. `answer` handles each announcement in full.
pub(crate) fn answer_stream<F: Future<Output = Result<AnnounceReply, Status>>>(
    requests: impl Stream<Item = Result<AnnounceStreamRequest, Status>> + Unpin,
    answer: impl FnMut(AnnounceRequest) -> F,
) -> impl Stream<Item = Result<AnnounceStreamReply, Status>> {
    let state = (requests, answer, PreviousMessage::<AnnounceRequest>(None), PreviousMessage::<AnnounceReply>(None));
    stream::try_unfold(state, |(mut requests, mut answer, mut received, mut sent)| async move {
        let Some(request) = requests.next().await.transpose()? else { return Ok::<_, Status>(None) };
        let request = received.expand(request.changed, request.clock_ms)?;
        let reply = answer(request).await?;
        let (changed, clock_ms) = sent.shorten(reply);
        Ok(Some((AnnounceStreamReply { changed, clock_ms }, (requests, answer, received, sent))))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unchanged_announcement_travels_as_its_clock_and_arrives_whole() {
        let mut sender = PreviousMessage::default();
        let mut receiver = PreviousMessage::default();
        assert!(receiver.expand(None, 1).is_err());
        for (applied_size, clock_ms, is_sent) in [(5, 10, true), (5, 12, false), (6, 14, true), (6, 16, false)] {
            let standing = Some(Standing { applied_size, clock_ms, ..Standing::default() });
            let request = AnnounceRequest { standing, ..AnnounceRequest::default() };
            let (changed, clock_ms) = sender.shorten(request.clone());
            assert_eq!(changed.is_some(), is_sent);
            assert_eq!(receiver.expand(changed, clock_ms).unwrap(), request);
        }
    }
}
