//! Fetches lost data from the other nodes. Mutual TLS authenticates the peer, but its replies are still untrusted and
//! limited in size.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use tamga_consensus::{Dialer, Lane};
use tamga_ledger::tree::{LeafIndex, TileKind, TilePath, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_store::NOTE_BYTES_MAX;
use tamga_store::repair::{PeerEntry, Peers, TreeName};
use tokio::runtime::Handle;
use tonic::transport::Channel;

use super::discovery::KnownNodes;
use super::serve::{CHECKPOINTS_MAX, REPLY_BYTES};
use crate::config::Config;
use crate::keys::LoadedIdentity;
use crate::proto::peer_client::PeerClient;
use crate::proto::repair_client::RepairClient;
use crate::proto::{AnnounceReply, AnnounceRequest, RepairCheckpointsRequest, RepairEntriesRequest, RepairTileRequest};
use crate::provision::read_genesis;
use crate::roster::peers::ANNOUNCE_BYTES_MAX;
use crate::run::{NodeDeps, RunError};
use crate::server::introduction::{TIMEOUT, fetch_newest_trust, open_lane};
use crate::server::tls::{LivePins, ReloadableCertificate, TlsDialer};

/// Maximum reply size: the server's target size, plus one more entry with its body, plus framing.
const REPLY_BYTES_MAX: usize = REPLY_BYTES + (1 << 20);

/// The gRPC clients that a repair uses to fetch data from the other nodes.
#[derive(Debug)]
pub(super) struct GrpcPeers {
    runtime: Handle,
    peers: Vec<(String, Lane)>,
}

/// Loads the genesis record and keys, discovers the other nodes and prepares connections to them.
pub(super) async fn connect(config: &Config, deps: &NodeDeps, runtime: Handle) -> Result<(Trust, GrpcPeers), RunError> {
    let disk = deps.disk.as_ref();
    let genesis = read_genesis(disk, &config.genesis)?;
    let trust = Trust::from_submission(genesis, None)
        .map_err(|source| RunError::Trust { path: config.genesis.clone(), source })?;
    let identity = LoadedIdentity::load(disk, &config.keys_dir, &deps.passphrases)?;
    let mut known = KnownNodes::load_local(config, &trust, disk);
    let certificate = ReloadableCertificate::new(&identity.tls)?;
    known.meet_strangers(&trust, &certificate, deps).await;
    let pins = LivePins::new(known.roster.pins().collect());
    let dialer = TlsDialer::new(&certificate, &pins, Arc::clone(&deps.dialer), TIMEOUT)?;
    let dialer: Arc<dyn Dialer> = Arc::new(dialer);
    ask_around(&mut known, &trust, &pins, &dialer).await;
    known.check_own(config, &identity)?;
    let mut peers = Vec::new();
    let mut addresses = Vec::new();
    // Skip removed nodes. They no longer accept connections and would only be reported as failures.
    for (id, address) in known.addresses.iter().filter(|(id, _)| known.roster.get(**id).is_some()) {
        let lane = open_lane(*id, address.clone(), Arc::clone(&dialer));
        addresses.push((*id, address.clone()));
        peers.push((format!("node {id} ({address})"), lane));
    }
    // Archived checkpoints are verified against the newest policy.
    let newest = fetch_newest_trust(&trust, addresses, &dialer).await;
    Ok((newest.unwrap_or(trust), GrpcPeers { runtime, peers }))
}

/// Asks the known nodes for governance decisions and addresses, until the list of nodes is complete or all of them have
/// been asked.
async fn ask_around(known: &mut KnownNodes, trust: &Trust, pins: &LivePins, dialer: &Arc<dyn Dialer>) {
    let mut asked = BTreeSet::new();
    while known.is_incomplete() {
        let due: Vec<(u32, String)> = known
            .addresses
            .iter()
            .filter(|(id, _)| known.roster.get(**id).is_some() && !asked.contains(*id))
            .map(|(id, address)| (*id, address.clone()))
            .collect();
        if due.is_empty() {
            return;
        }
        asked.extend(due.iter().map(|(id, _)| *id));
        let replies = join_all(due.into_iter().map(|(id, address)| announce(id, address, Arc::clone(dialer)))).await;
        for reply in replies.into_iter().flatten() {
            known.merge_reply(&reply, trust);
        }
        pins.set(known.roster.pins().collect());
    }
}

/// Asks a peer what it knows about the cluster's other nodes. The local node is stopped for repair, so the request does
/// not include the local node's status.
async fn announce(id: u32, address: String, dialer: Arc<dyn Dialer>) -> Option<AnnounceReply> {
    let lane = open_lane(id, address, dialer);
    let mut client = PeerClient::new(lane.channel()).max_decoding_message_size(ANNOUNCE_BYTES_MAX);
    let call = client.announce(AnnounceRequest { standing: None, decided_leaf: 0, birth: Bytes::new() });
    match lane.transfer(0, call).await {
        Ok(Ok(reply)) => Some(reply.into_inner()),
        Ok(Err(status)) => {
            tracing::info!(node = id, why = describe_status(&status), "failed to get the node list from a peer");
            None
        }
        Err(_) => None,
    }
}

impl GrpcPeers {
    /// Makes one request, and waits for as long as its reply keeps arriving. Blocks.
    fn ask<T>(
        &self,
        peer: usize,
        call: impl AsyncFnOnce(RepairClient<Channel>) -> Result<tonic::Response<T>, tonic::Status>,
    ) -> Result<T, String> {
        let (_, lane) = self.peers.get(peer).ok_or("there is no such peer")?;
        self.runtime.block_on(async {
            let client = RepairClient::new(lane.channel()).max_decoding_message_size(REPLY_BYTES_MAX);
            match lane.transfer(0, call(client)).await {
                Ok(Ok(reply)) => Ok(reply.into_inner()),
                Ok(Err(status)) => Err(describe_status(&status)),
                Err(stalled) => Err(stalled.to_string()),
            }
        })
    }
}

/// Formats a gRPC error status and its causes (such as a refused connection), truncated to a fixed length.
pub(super) fn describe_status(status: &tonic::Status) -> String {
    let mut words = status.message().to_owned();
    let mut source = std::error::Error::source(status);
    while let Some(error) = source {
        words = format!("{words}: {}", error as &dyn Display);
        source = error.source();
    }
    words.chars().filter(|letter| !letter.is_control()).take(300).collect()
}

impl Peers for GrpcPeers {
    fn names(&self) -> Vec<String> {
        self.peers.iter().map(|(name, _)| name.clone()).collect()
    }

    fn tile(&self, peer: usize, tree: TreeName, path: &TilePath) -> Result<Vec<u8>, String> {
        let TileKind::Hashes(level) = path.kind() else { return Err(format!("{path} is no tile")) };
        let request = RepairTileRequest {
            blake3: tree == TreeName::Blake3,
            level: level.into(),
            index: path.index(),
            width: path.width().count() as u32,
        };
        let reply = self.ask(peer, async |mut client| client.get_repair_tile(request).await)?;
        Ok(reply.hashes.to_vec())
    }

    fn entries(&self, peer: usize, first: LeafIndex, count: u64) -> Result<Vec<PeerEntry>, String> {
        let request = RepairEntriesRequest { first_leaf: first.get(), count };
        let reply = self.ask(peer, async |mut client| client.get_repair_entries(request).await)?;
        if reply.bodies.len() != reply.entries.len() {
            return Err(format!("{} bodies beside {} entries", reply.bodies.len(), reply.entries.len()));
        }
        let both = reply.entries.into_iter().zip(reply.bodies);
        Ok(both.map(|(entry, body)| PeerEntry { entry: entry.to_vec(), body: body.to_vec() }).collect())
    }

    fn checkpoints(&self, peer: usize, sizes: Range<TreeSize>) -> Result<Vec<String>, String> {
        let request = RepairCheckpointsRequest { from: sizes.start.get(), below: sizes.end.get() };
        let reply = self.ask(peer, async |mut client| client.get_repair_checkpoints(request).await)?;
        match reply.notes.iter().find(|note| note.len() > NOTE_BYTES_MAX) {
            Some(note) => Err(format!("a note of {} bytes", note.len())),
            None if reply.notes.len() > CHECKPOINTS_MAX => Err(format!("{} notes at once", reply.notes.len())),
            None => Ok(reply.notes),
        }
    }

    fn newest(&self, peer: usize) -> Result<String, String> {
        let request = RepairCheckpointsRequest { from: 0, below: 0 };
        let reply = self.ask(peer, async |mut client| client.get_repair_checkpoints(request).await)?;
        Ok(reply.notes.into_iter().next().unwrap_or_default())
    }
}
