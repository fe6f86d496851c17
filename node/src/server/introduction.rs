//! Learns the current nodes from a peer whose key is not known yet.
//!
//! A new node only has the genesis record, and every node in it may have been replaced. It therefore asks for the
//! history without authenticating the server. That is safe, because nothing else is sent or asked, and each decision is
//! verified from the genesis record. The peer still authenticates the caller, and answers once it has been added.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tamga_consensus::{Dialer, Lane, Link, Member, NodeId};
use tamga_ledger::history::{HISTORY_BYTES_MAX, History};
use tamga_ledger::trust::Trust;

use crate::proto::GetHistoryRequest;
use crate::proto::peer_client::PeerClient;

/// How long connecting may take, and how long a transfer may stand still.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);

/// Returns a lane that connects to `address` on first use.
pub(crate) fn open_lane(node: u32, address: String, dialer: Arc<dyn Dialer>) -> Lane {
    Link::new(dialer, Member { id: NodeId(u64::from(node)), address }, TIMEOUT).open_lane(TIMEOUT)
}

/// Returns the newest nodes and policy that one of `peers` proves, or `None` if none of them does.
pub(crate) async fn fetch_newest_trust(
    genesis: &Trust,
    peers: Vec<(u32, String)>,
    dialer: &Arc<dyn Dialer>,
) -> Option<Trust> {
    let ask = |(node, address): (u32, String)| async move {
        let lane = open_lane(node, address, Arc::clone(dialer));
        let mut client = PeerClient::new(lane.channel()).max_decoding_message_size(HISTORY_BYTES_MAX + 1_024);
        let reply = lane.transfer(0, client.get_history(GetHistoryRequest {})).await.ok()?.ok()?;
        let proven = History::from_bytes(&reply.get_ref().history).and_then(|history| genesis.follow(&history));
        proven.inspect_err(|error| tracing::warn!(node, %error, "a peer's history does not verify")).ok()
    };
    join_all(peers.into_iter().map(ask)).await.into_iter().flatten().max_by_key(|trust| trust.registry().last_leaf())
}
