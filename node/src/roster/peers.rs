//! Calls to the other nodes' peer service, over one [`Link`] each. Short calls have a timeout. Anything that can be
//! large is a transfer on a [`Lane`], and takes as long as it keeps moving.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tamga_consensus::{Dialer, Lane, Link, Member, NodeId};
use tamga_ledger::history::HISTORY_BYTES_MAX;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Stage;
use tamga_ledger::receipt::RECEIPT_BYTES_MAX;
use tamga_ledger::tree::TreeSize;
use tokio::sync::watch;
use tokio::time::Instant;
use tonic::transport::Channel;
use tonic::{Code, Streaming};

use super::Roster;
use super::announce_stream::AnnounceStream;
use crate::proto::numbers_client::NumbersClient;
use crate::proto::peer_client::PeerClient;
use crate::proto::recovery_client::RecoveryClient;
use crate::proto::relay_client::RelayClient;
use crate::proto::shared_log_client::SharedLogClient;
use crate::proto::{
    AnnounceReply, AnnounceRequest, BirthReply, BirthRequest, ClaimNumbersReply, ClaimNumbersRequest,
    CompareBatchesReply, CompareBatchesRequest, EntriesPart, ForwardRequest, GetCosignaturesRequest,
    GetHighestCosignedRequest, GetHistoryRequest, GetLogSecretRequest, GetSealReceiptRequest, GetUnpublishedReply,
    GetUnpublishedRequest, OfferCosignatureRequest, RelayReply, RelayRequest, TakeEntriesRequest,
};

/// The default size limit for a reply, which is enough for a signed checkpoint.
const REPLY_BYTES_MAX: usize = 128 * 1024;
/// The maximum size of a peer's reply to a status announcement. The reply carries signed decisions about nodes.
pub(crate) const ANNOUNCE_BYTES_MAX: usize = 2 << 20;
/// The size limit for a reply that contains a batch.
const BATCH_REPLY_BYTES_MAX: usize = tamga_ledger::batch::BATCH_BYTES_MAX + 4_096;
/// The size limit for a reply that contains ledger entries. It fits the largest catch-up message that
/// `apply/catchup/part.rs` allows.
const PART_MESSAGE_BYTES: usize = 8 << 20;
/// The maximum number of records in one `Forward` call.
pub(crate) const FORWARD_RECORDS_MAX: usize = 512;
/// The size limit for a request between nodes. It is large enough for a batch of forwarded records.
const REQUEST_BYTES_MAX: usize = 4 << 20;
/// The most bytes of records that travel as a short call, on the connection that also carries cosignatures.
const SHORT_CALL_BYTES_MAX: usize = 16 * 1024;
/// How long a transfer of files may stand still. The peer may first have to wait for its turn, and sync the files.
const FILES_PATIENCE: Duration = Duration::from_secs(30);

/// The kind of data on a [`Lane`]. Each has its own connection, so that none of them waits behind another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LaneKind {
    /// Records on their way to the leader.
    Records,
    /// Entries, histories and other large replies.
    Ledger,
    /// Requests to hold a document. They wait for the peer to take its files, so if both shared a connection's streams,
    /// two nodes could block each other.
    HoldFiles,
    /// The files of documents.
    TakeFiles,
}

/// The entries that a peer is sending.
#[derive(Debug)]
pub(crate) struct IncomingEntries {
    lane: Lane,
    parts: Streaming<EntriesPart>,
}

impl IncomingEntries {
    /// Returns the next part, or `None` after the last.
    pub(crate) async fn next_part(&mut self) -> Result<Option<EntriesPart>, String> {
        let part = self.lane.transfer(0, self.parts.message()).await.map_err(|stalled| stalled.to_string())?;
        part.map_err(|status| status.message().to_owned())
    }
}

/// The clients that this node uses to call the other nodes in the cluster.
#[derive(Debug)]
pub(crate) struct Peers {
    own: u32,
    roster: watch::Receiver<Arc<Roster>>,
    links: Mutex<BTreeMap<u32, Link>>,
    lanes: Mutex<BTreeMap<(u32, LaneKind), Lane>>,
    /// The open streams of announcements. Each is taken out while an announcement is in flight on it.
    announce_streams: Mutex<BTreeMap<u32, AnnounceStream>>,
    /// For each peer, the time of the first call that has gone unanswered since its last response.
    unanswered_since: Mutex<BTreeMap<u32, Instant>>,
    dialer: Arc<dyn Dialer>,
    timeout: Duration,
}

impl Peers {
    pub(crate) fn new(
        own: u32,
        roster: watch::Receiver<Arc<Roster>>,
        timeout: Duration,
        dialer: &Arc<dyn Dialer>,
    ) -> Self {
        Self {
            own,
            roster,
            links: Mutex::default(),
            lanes: Mutex::default(),
            announce_streams: Mutex::default(),
            unanswered_since: Mutex::default(),
            dialer: Arc::clone(dialer),
            timeout,
        }
    }

    /// Ids of the other nodes.
    pub(crate) fn ids(&self) -> Vec<u32> {
        self.roster.borrow().in_force().map(|(id, _)| id).filter(|id| *id != self.own).collect()
    }

    /// Drops the connections to nodes that have been removed.
    pub(crate) fn forget_removed(&self) {
        let roster = Arc::clone(&self.roster.borrow());
        self.links.lock().retain(|id, _| roster.get(*id).is_some());
        self.lanes.lock().retain(|(id, _), _| roster.get(*id).is_some());
        self.announce_streams.lock().retain(|id, _| roster.get(*id).is_some());
    }

    /// Forwards records to `to`, and returns whether it accepted them.
    pub(crate) async fn forward(&self, to: u32, submissions: Vec<Bytes>) -> Result<bool, String> {
        let bytes = submissions.iter().map(Bytes::len).sum();
        let call = |channel| async { peer_client(channel).forward(ForwardRequest { submissions }).await };
        Ok(self.send_records(to, bytes, call).await?.taken)
    }

    /// Asks `to` to pass records on to the leader.
    pub(crate) async fn relay(&self, to: u32, request: RelayRequest) -> Result<RelayReply, String> {
        let bytes = request.submissions.iter().map(Bytes::len).sum();
        self.send_records(to, bytes, |channel| async { RelayClient::new(channel).deliver(request).await }).await
    }

    /// Returns how long this node's calls to `node` have gone unanswered. The periodic status announcements keep this
    /// value current.
    pub(crate) fn unanswered_for(&self, node: u32) -> Duration {
        self.unanswered_since.lock().get(&node).map_or(Duration::ZERO, Instant::elapsed)
    }

    /// Sends a signed checkpoint to node `to`. Returns the peer's copy of the checkpoint, with all the signatures that
    /// the peer has collected. Returns an empty string if the peer has no pending checkpoint of that size.
    pub(crate) async fn offer(&self, to: u32, note: String) -> Result<String, String> {
        let mut client = self.client(to)?;
        let call = client.offer_cosignature(OfferCosignatureRequest { note });
        Ok(self.call_with_timeout(to, call).await?.note)
    }

    /// Asks node `to` for its signed checkpoint of size `size`. Size 0 means its latest published one.
    pub(crate) async fn cosignatures(&self, to: u32, size: TreeSize) -> Result<String, String> {
        let mut client = self.client(to)?;
        let call = client.get_cosignatures(GetCosignaturesRequest { size: size.get() });
        Ok(self.call_with_timeout(to, call).await?.note)
    }

    /// Asks node `to` for the largest checkpoint signed with the cosigner key `key`. Returns an empty string if that
    /// node knows of none.
    pub(crate) async fn highest_cosigned(&self, to: u32, key: &PublicKey) -> Result<String, String> {
        let mut client = self.client(to)?;
        let call = client.get_highest_cosigned(GetHighestCosignedRequest { key: key.0.to_vec().into() });
        Ok(self.call_with_timeout(to, call).await?.note)
    }

    /// Asks node `to` for its encoded history of governance decisions.
    pub(crate) async fn history(&self, to: u32) -> Result<Bytes, String> {
        let lane = self.lane(to, LaneKind::Ledger)?;
        let mut client = peer_client(lane.channel()).max_decoding_message_size(HISTORY_BYTES_MAX + 1_024);
        Ok(self.transfer(to, &lane, 0, client.get_history(GetHistoryRequest {})).await?.history)
    }

    /// Requests ledger entries from node `to`.
    pub(crate) async fn entries(&self, to: u32, request: TakeEntriesRequest) -> Result<IncomingEntries, String> {
        let lane = self.lane(to, LaneKind::Ledger)?;
        let mut client = peer_client(lane.channel()).max_decoding_message_size(PART_MESSAGE_BYTES);
        let parts = self.transfer(to, &lane, 0, client.take_entries(request)).await?;
        Ok(IncomingEntries { lane, parts })
    }

    /// Sends this node's status to node `to`, and returns that node's reply.
    pub(crate) async fn announce(&self, to: u32, request: AnnounceRequest) -> Result<AnnounceReply, String> {
        let channel = self.channel(to)?;
        self.call_with_timeout(to, self.send_announcement(to, channel, request)).await
    }

    async fn send_announcement(
        &self,
        to: u32,
        channel: Channel,
        request: AnnounceRequest,
    ) -> CallResult<AnnounceReply> {
        let open = self.announce_streams.lock().remove(&to);
        let exchanged = match open {
            // The stream has ended if the peer has restarted since the last announcement.
            Some(stream) => stream.exchange(request.clone()).await.ok(),
            None => None,
        };
        let (reply, stream) = match exchanged {
            Some(exchanged) => exchanged,
            None => match AnnounceStream::open(channel.clone(), request.clone()).await {
                Err(status) if status.code() == Code::Unimplemented => {
                    return peer_client(channel).max_decoding_message_size(ANNOUNCE_BYTES_MAX).announce(request).await;
                }
                opened => opened?,
            },
        };
        self.announce_streams.lock().insert(to, stream);
        Ok(tonic::Response::new(reply))
    }

    /// Sends the digests of this node's batches to node `to`. The reply contains a conflicting batch, if that node has
    /// one.
    pub(crate) async fn compare_batches(
        &self,
        to: u32,
        request: CompareBatchesRequest,
    ) -> Result<CompareBatchesReply, String> {
        let lane = self.lane(to, LaneKind::Ledger)?;
        let mut client = peer_client(lane.channel()).max_decoding_message_size(BATCH_REPLY_BYTES_MAX);
        self.transfer(to, &lane, 0, client.compare_batches(request)).await
    }

    /// Asks node `to` whether this node may allocate a range of an author's sequence numbers.
    pub(crate) async fn claim_numbers(
        &self,
        to: u32,
        request: ClaimNumbersRequest,
    ) -> Result<ClaimNumbersReply, String> {
        let mut client = NumbersClient::new(self.channel(to)?);
        self.call_with_timeout(to, client.claim(request)).await
    }

    /// Asks node `to` for the seed of a shared log key, or for its proposal if `key` is empty.
    pub(crate) async fn log_secret(&self, to: u32, key: Bytes) -> Result<Bytes, String> {
        let mut client = SharedLogClient::new(self.channel(to)?).max_decoding_message_size(REPLY_BYTES_MAX);
        Ok(self.call_with_timeout(to, client.get_log_secret(GetLogSecretRequest { key })).await?.seed)
    }

    /// Asks node `to` to confirm this node's incarnation (the random id of its data folder).
    pub(crate) async fn birth(&self, to: u32, request: BirthRequest) -> Result<BirthReply, String> {
        let mut client = self.client(to)?.max_decoding_message_size(ANNOUNCE_BYTES_MAX);
        self.call_with_timeout(to, client.birth(request)).await
    }

    /// Asks node `to` for a page of the records that a recovery took out of its ledger.
    pub(crate) async fn unpublished(
        &self,
        to: u32,
        request: GetUnpublishedRequest,
    ) -> Result<GetUnpublishedReply, String> {
        let lane = self.lane(to, LaneKind::Ledger)?;
        let mut client = RecoveryClient::new(lane.channel()).max_decoding_message_size(PART_MESSAGE_BYTES);
        self.transfer(to, &lane, 0, client.get_unpublished(request)).await
    }

    /// Asks node `to` for the encoded receipt of a stage's seal.
    pub(crate) async fn seal_receipt(&self, to: u32, stage: Stage) -> Result<Bytes, String> {
        let lane = self.lane(to, LaneKind::Ledger)?;
        let mut client = RecoveryClient::new(lane.channel()).max_decoding_message_size(RECEIPT_BYTES_MAX + 1_024);
        let call = client.get_seal_receipt(GetSealReceiptRequest { stage: u32::from(stage as u8) });
        Ok(self.transfer(to, &lane, 0, call).await?.receipt)
    }

    /// Returns the connection to node `to` for one kind of transfer.
    pub(crate) fn lane(&self, to: u32, kind: LaneKind) -> Result<Lane, String> {
        let link = self.link(to)?;
        let patience = match kind {
            LaneKind::Records => self.timeout,
            // The peer reads its disk, and several downloads compete for this node's line.
            LaneKind::Ledger => self.timeout * 4,
            LaneKind::HoldFiles | LaneKind::TakeFiles => FILES_PATIENCE,
        };
        Ok(self.lanes.lock().entry((to, kind)).or_insert_with(|| link.open_lane(patience)).clone())
    }

    fn client(&self, to: u32) -> Result<PeerClient<Channel>, String> {
        self.channel(to).map(peer_client)
    }

    fn channel(&self, to: u32) -> Result<Channel, String> {
        Ok(self.link(to)?.control())
    }

    fn link(&self, to: u32) -> Result<Link, String> {
        if to == self.own || self.roster.borrow().get(to).is_none() {
            return Err(format!("node {to} is no other node of this election"));
        }
        // The dialer knows the address.
        let peer = Member { id: NodeId(u64::from(to)), address: String::new() };
        let open = || Link::new(Arc::clone(&self.dialer), peer, self.timeout);
        Ok(self.links.lock().entry(to).or_insert_with(open).clone())
    }

    /// Makes a call that carries `bytes` of records: a short call if they are few, and a transfer otherwise.
    async fn send_records<T, F: Future<Output = CallResult<T>>>(
        &self,
        to: u32,
        bytes: usize,
        call: impl FnOnce(Channel) -> F,
    ) -> Result<T, String> {
        if bytes <= SHORT_CALL_BYTES_MAX {
            return self.call_with_timeout(to, call(self.channel(to)?)).await;
        }
        let lane = self.lane(to, LaneKind::Records)?;
        self.transfer(to, &lane, bytes, call(lane.channel())).await
    }

    async fn call_with_timeout<T>(&self, to: u32, call: impl Future<Output = CallResult<T>>) -> Result<T, String> {
        self.unanswered_since.lock().entry(to).or_insert_with(Instant::now);
        let outcome = tokio::time::timeout(self.timeout, call).await;
        self.record_reply(to, outcome.map_err(|_| format!("node {to} did not answer in {:?}", self.timeout))?)
    }

    /// Waits for a call on `lane`. A long transfer does not count as unanswered.
    async fn transfer<T>(
        &self,
        to: u32,
        lane: &Lane,
        request_bytes: usize,
        call: impl Future<Output = CallResult<T>>,
    ) -> Result<T, String> {
        let outcome = lane.transfer(request_bytes, call).await;
        self.record_reply(to, outcome.map_err(|stalled| format!("node {to}: {stalled}"))?)
    }

    fn record_reply<T>(&self, to: u32, reply: CallResult<T>) -> Result<T, String> {
        // A status that the node sent is an answer. Only a status made from a transport error has a source.
        if reply.as_ref().err().is_none_or(|status| status.source().is_none()) {
            self.unanswered_since.lock().remove(&to);
        }
        reply.map(tonic::Response::into_inner).map_err(|status| format!("node {to}: {}", status.message()))
    }
}

type CallResult<T> = Result<tonic::Response<T>, tonic::Status>;

fn peer_client(channel: Channel) -> PeerClient<Channel> {
    PeerClient::new(channel).max_decoding_message_size(REPLY_BYTES_MAX).max_encoding_message_size(REQUEST_BYTES_MAX)
}
