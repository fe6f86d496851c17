//! Calls to the other nodes' peer service, each with a timeout. Connections are opened when needed.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tamga_consensus::{Dialer, NodeId};
use tamga_ledger::history::HISTORY_BYTES_MAX;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Stage;
use tamga_ledger::receipt::RECEIPT_BYTES_MAX;
use tamga_ledger::tree::TreeSize;
use tokio::sync::watch;
use tokio::time::Instant;
use tonic::Streaming;
use tonic::transport::{Channel, Endpoint};

use super::Roster;
use crate::proto::numbers_client::NumbersClient;
use crate::proto::peer_client::PeerClient;
use crate::proto::recovery_client::RecoveryClient;
use crate::proto::relay_client::RelayClient;
use crate::proto::{
    AnnounceReply, AnnounceRequest, BirthReply, BirthRequest, ClaimNumbersReply, ClaimNumbersRequest,
    CompareBatchesReply, CompareBatchesRequest, EntriesPart, ForwardRequest, GetCosignaturesRequest,
    GetHighestCosignedRequest, GetHistoryRequest, GetSealReceiptRequest, GetUnpublishedReply, GetUnpublishedRequest,
    OfferCosignatureRequest, RelayReply, RelayRequest, TakeEntriesRequest,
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

/// The clients that this node uses to call the other nodes in the cluster.
#[derive(Debug)]
pub(crate) struct Peers {
    own: u32,
    roster: watch::Receiver<Arc<Roster>>,
    channels: Mutex<BTreeMap<u32, Channel>>,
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
            channels: Mutex::default(),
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
        self.channels.lock().retain(|id, _| roster.get(*id).is_some());
    }

    /// Forwards records to `to`, and returns whether it accepted them.
    pub(crate) async fn forward(&self, to: u32, submissions: Vec<Bytes>) -> Result<bool, String> {
        let mut client = self.client(to)?;
        let call = client.forward(ForwardRequest { submissions });
        Ok(self.limited(to, call).await?.taken)
    }

    /// Asks `to` to pass records on to the leader.
    pub(crate) async fn relay(&self, to: u32, request: RelayRequest) -> Result<RelayReply, String> {
        let mut client = RelayClient::new(self.channel(to)?);
        self.limited(to, client.deliver(request)).await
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
        Ok(self.limited(to, call).await?.note)
    }

    /// Asks node `to` for its signed checkpoint of size `size`. Size 0 means its latest published one.
    pub(crate) async fn cosignatures(&self, to: u32, size: TreeSize) -> Result<String, String> {
        let mut client = self.client(to)?;
        let call = client.get_cosignatures(GetCosignaturesRequest { size: size.get() });
        Ok(self.limited(to, call).await?.note)
    }

    /// Asks node `to` for the largest checkpoint signed with the cosigner key `key`. Returns an empty string if that
    /// node knows of none.
    pub(crate) async fn highest_cosigned(&self, to: u32, key: &PublicKey) -> Result<String, String> {
        let mut client = self.client(to)?;
        let call = client.get_highest_cosigned(GetHighestCosignedRequest { key: key.0.to_vec().into() });
        Ok(self.limited(to, call).await?.note)
    }

    /// Asks node `to` for its encoded history of governance decisions.
    pub(crate) async fn history(&self, to: u32) -> Result<Bytes, String> {
        let mut client = self.client(to)?.max_decoding_message_size(HISTORY_BYTES_MAX + 1_024);
        Ok(self.limited(to, client.get_history(GetHistoryRequest {})).await?.history)
    }

    /// Requests ledger entries from node `to`. The timeout applies only until the response stream starts.
    pub(crate) async fn entries(&self, to: u32, request: TakeEntriesRequest) -> Result<Streaming<EntriesPart>, String> {
        let mut client = self.client(to)?.max_decoding_message_size(PART_MESSAGE_BYTES);
        self.limited(to, client.take_entries(request)).await
    }

    /// Sends this node's status to node `to`, and returns that node's reply.
    pub(crate) async fn announce(&self, to: u32, request: AnnounceRequest) -> Result<AnnounceReply, String> {
        let mut client = self.client(to)?.max_decoding_message_size(ANNOUNCE_BYTES_MAX);
        self.limited(to, client.announce(request)).await
    }

    /// Sends the digests of this node's batches to node `to`. The reply contains a conflicting batch, if that node has
    /// one.
    pub(crate) async fn compare_batches(
        &self,
        to: u32,
        request: CompareBatchesRequest,
    ) -> Result<CompareBatchesReply, String> {
        let mut client = self.client(to)?.max_decoding_message_size(BATCH_REPLY_BYTES_MAX);
        self.limited(to, client.compare_batches(request)).await
    }

    /// Asks node `to` whether this node may allocate a range of an author's sequence numbers.
    pub(crate) async fn claim_numbers(
        &self,
        to: u32,
        request: ClaimNumbersRequest,
    ) -> Result<ClaimNumbersReply, String> {
        let mut client = NumbersClient::new(self.channel(to)?);
        self.limited(to, client.claim(request)).await
    }

    /// Asks node `to` to confirm this node's incarnation (the random id of its data folder).
    pub(crate) async fn birth(&self, to: u32, request: BirthRequest) -> Result<BirthReply, String> {
        let mut client = self.client(to)?.max_decoding_message_size(ANNOUNCE_BYTES_MAX);
        self.limited(to, client.birth(request)).await
    }

    /// Asks node `to` for a page of the records that a recovery took out of its ledger.
    pub(crate) async fn unpublished(
        &self,
        to: u32,
        request: GetUnpublishedRequest,
    ) -> Result<GetUnpublishedReply, String> {
        let mut client = RecoveryClient::new(self.channel(to)?).max_decoding_message_size(PART_MESSAGE_BYTES);
        self.limited(to, client.get_unpublished(request)).await
    }

    /// Asks node `to` for the encoded receipt of a stage's seal.
    pub(crate) async fn seal_receipt(&self, to: u32, stage: Stage) -> Result<Bytes, String> {
        let mut client = RecoveryClient::new(self.channel(to)?).max_decoding_message_size(RECEIPT_BYTES_MAX + 1_024);
        let call = client.get_seal_receipt(GetSealReceiptRequest { stage: u32::from(stage as u8) });
        Ok(self.limited(to, call).await?.receipt)
    }

    fn client(&self, to: u32) -> Result<PeerClient<Channel>, String> {
        let client = PeerClient::new(self.channel(to)?);
        Ok(client.max_decoding_message_size(REPLY_BYTES_MAX).max_encoding_message_size(REQUEST_BYTES_MAX))
    }

    fn channel(&self, to: u32) -> Result<Channel, String> {
        if to == self.own || self.roster.borrow().get(to).is_none() {
            return Err(format!("node {to} is no other node of this election"));
        }
        let mut channels = self.channels.lock();
        Ok(channels.entry(to).or_insert_with(|| connect(to, self.timeout, &self.dialer)).clone())
    }

    async fn limited<T>(
        &self,
        to: u32,
        call: impl Future<Output = Result<tonic::Response<T>, tonic::Status>>,
    ) -> Result<T, String> {
        self.unanswered_since.lock().entry(to).or_insert_with(Instant::now);
        let outcome = tokio::time::timeout(self.timeout, call).await;
        // A status that the node sent is an answer. Only a status made from a transport error has a source.
        if outcome.as_ref().is_ok_and(|reply| reply.as_ref().err().is_none_or(|status| status.source().is_none())) {
            self.unanswered_since.lock().remove(&to);
        }
        match outcome {
            Ok(Ok(reply)) => Ok(reply.into_inner()),
            Ok(Err(status)) => Err(format!("node {to}: {}", status.message())),
            Err(_) => Err(format!("node {to} did not answer in {:?}", self.timeout)),
        }
    }
}

fn connect(node: u32, timeout: Duration, dialer: &Arc<dyn Dialer>) -> Channel {
    // The dialer handles the real address. HTTP only needs a placeholder host name.
    let endpoint = Endpoint::from_static("http://peer")
        .connect_timeout(timeout)
        .http2_keep_alive_interval(timeout)
        .keep_alive_timeout(timeout)
        .keep_alive_while_idle(true)
        .tcp_nodelay(true);
    let dialer = Arc::clone(dialer);
    let node = NodeId(u64::from(node));
    endpoint.connect_with_connector_lazy(tower::service_fn(move |_: http::Uri| {
        let dialer = Arc::clone(&dialer);
        async move { dialer.dial(node, "").await.map(TokioIo::new) }
    }))
}
