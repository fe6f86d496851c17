//! Queries the peers of a stopped node, for `tamga-node doctor`.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use tamga_consensus::Dialer;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;

use super::discovery::KnownNodes;
use super::source::describe_status;
use crate::config::Config;
use crate::keys::LoadedIdentity;
use crate::proto::AnnounceRequest;
use crate::proto::peer_client::PeerClient;
use crate::provision::read_genesis;
use crate::roster::peers::ANNOUNCE_BYTES_MAX;
use crate::run::{NodeDeps, RunError};
use crate::server::introduction::{TIMEOUT, open_lane};
use crate::server::tls::{LivePins, ReloadableCertificate, TlsDialer};

/// The status that a peer reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerAnswer {
    /// The peer's software version.
    pub software: String,
    /// How far the peer's clock is ahead of this node's, in milliseconds. `None` if the peer's software is too old to
    /// report its clock.
    pub ahead_ms: Option<i64>,
}

/// A peer's id and address, with its answer or an error message.
pub type AskedPeer = (u32, String, Result<PeerAnswer, String>);

/// Returns the other nodes' addresses by id, without those that this node's saved state shows to be removed.
#[must_use]
pub fn list_peers(config: &Config, genesis: &Trust, disk: &dyn Disk) -> BTreeMap<u32, String> {
    let mut known = KnownNodes::load_local(config, genesis, disk);
    known.addresses.retain(|id, _| !known.roster.is_removed(*id));
    known.addresses
}

/// Asks every known peer for its status. The local node is stopped, so the requests carry no status of its own.
///
/// # Errors
/// Returns a [`RunError`] if the genesis record or the keys cannot be read.
pub async fn ask_peers(config: &Config, deps: &NodeDeps) -> Result<Vec<AskedPeer>, RunError> {
    let disk = deps.disk.as_ref();
    let trust = Trust::from_submission(read_genesis(disk, &config.genesis)?, None)
        .map_err(|source| RunError::Trust { path: config.genesis.clone(), source })?;
    let identity = LoadedIdentity::load(disk, &config.keys_dir, &deps.passphrases)?;
    let mut known = KnownNodes::load_local(config, &trust, disk);
    let certificate = ReloadableCertificate::new(&identity.tls)?;
    known.meet_strangers(&trust, &certificate, deps).await;
    known.addresses.retain(|id, _| !known.roster.is_removed(*id));
    let pins = LivePins::new(known.roster.pins().collect());
    let dialer = TlsDialer::new(&certificate, &pins, Arc::clone(&deps.dialer), TIMEOUT)?;
    let dialer: Arc<dyn Dialer> = Arc::new(dialer);
    let asked = known.addresses.clone().into_iter().map(|(node, address)| {
        let dialer = Arc::clone(&dialer);
        let clock = Arc::clone(&deps.clock);
        async move {
            let lane = open_lane(node, address.clone(), dialer);
            let mut client = PeerClient::new(lane.channel()).max_decoding_message_size(ANNOUNCE_BYTES_MAX);
            let call = client.announce(AnnounceRequest { standing: None, decided_leaf: 0, birth: Bytes::new() });
            let answer = match lane.transfer(0, call).await {
                Ok(Ok(reply)) => {
                    let reply = reply.into_inner();
                    let standing = reply.standing.clone().unwrap_or_default();
                    let ahead = i128::from(standing.clock_ms) - i128::from(clock.now_ms());
                    let ahead_ms = (standing.clock_ms != 0).then(|| i64::try_from(ahead).unwrap_or(i64::MAX));
                    Ok((PeerAnswer { software: standing.software, ahead_ms }, reply))
                }
                Ok(Err(status)) => Err(describe_status(&status)),
                Err(_) => Err(format!("no answer in {TIMEOUT:?}")),
            };
            (node, address, answer)
        }
    });
    let mut answers = Vec::new();
    for (node, address, answer) in join_all(asked).await {
        if let Ok((_, reply)) = &answer {
            known.merge_reply(reply, &trust);
        }
        answers.push((node, address, answer.map(|(answer, _)| answer)));
    }
    // The saved state may be older than a removal, which the other nodes prove with the signed decision.
    answers.retain(|(node, _, _)| !known.roster.is_removed(*node));
    Ok(answers)
}
