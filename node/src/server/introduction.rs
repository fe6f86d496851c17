//! Learns the current nodes from a peer whose key is not known yet.
//!
//! A new node only has the genesis record, and every node in it may have been replaced. It therefore asks for the
//! history without authenticating the server. That is safe, because nothing else is sent or asked, and each decision is
//! verified from the genesis record. The peer still authenticates the caller, and answers once it has been added.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hyper_util::rt::TokioIo;
use tamga_consensus::{Dialer, NodeId};
use tamga_ledger::history::{HISTORY_BYTES_MAX, History};
use tamga_ledger::trust::Trust;
use tonic::transport::{Channel, Endpoint};

use crate::proto::GetHistoryRequest;
use crate::proto::peer_client::PeerClient;

/// Timeout for one request, including connecting.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);

/// Returns a channel that connects to `address` on first use.
pub(crate) fn open_channel(node: u32, address: String, dialer: Arc<dyn Dialer>) -> Channel {
    // The dialer handles the real address; HTTP just needs a host name.
    let endpoint = Endpoint::from_static("http://peer").connect_timeout(TIMEOUT).tcp_nodelay(true);
    endpoint.connect_with_connector_lazy(tower::service_fn(move |_: http::Uri| {
        let dialer = Arc::clone(&dialer);
        let address = address.clone();
        async move { dialer.dial(NodeId(u64::from(node)), &address).await.map(TokioIo::new) }
    }))
}

/// Returns the newest nodes and policy that one of `peers` proves, or `None` if none of them does.
pub(crate) async fn fetch_newest_trust(
    genesis: &Trust,
    peers: Vec<(u32, String)>,
    dialer: &Arc<dyn Dialer>,
) -> Option<Trust> {
    let ask = |(node, address): (u32, String)| async move {
        let channel = open_channel(node, address, Arc::clone(dialer));
        let mut client = PeerClient::new(channel).max_decoding_message_size(HISTORY_BYTES_MAX + 1_024);
        let reply = tokio::time::timeout(TIMEOUT, client.get_history(GetHistoryRequest {})).await.ok()?.ok()?;
        let proven = History::from_bytes(&reply.get_ref().history).and_then(|history| genesis.follow(&history));
        proven.inspect_err(|error| tracing::warn!(node, %error, "a peer's history does not verify")).ok()
    };
    join_all(peers.into_iter().map(ask)).await.into_iter().flatten().max_by_key(|trust| trust.registry().last_leaf())
}
