//! Loads the genesis record and keys, and checks that they match, before any listener starts.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use tamga_ledger::kinds::Code;

use tamga_consensus::{Member, NodeId};
use tamga_ledger::judge::NodeRegistration;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;

use super::sockets::AddressesFile;
use super::{DIAL_TIMEOUT, NodeDeps, RunError, disk_error};
use crate::config::Config;
use crate::core::start::is_in_use;
use crate::core::{CoreDeps, CoreSetup};
use crate::keys::{KeyError, LoadedIdentity};
use crate::provision::read_genesis;
use crate::server::certificates::Certificates;
use crate::server::tls::{LivePins, Pins, TlsDialer};
use crate::witnesses::Witnesses;

/// The validated inputs for starting a node.
pub(crate) struct NodeInputs {
    genesis: Submission,
    pub(super) trust: Trust,
    pub(super) identity: LoadedIdentity,
    pub(crate) pins: LivePins,
    pub(super) witnesses: Option<Witnesses>,
    pub(super) certificates: Certificates,
}

impl NodeInputs {
    pub(crate) fn new(
        config: &Config,
        deps: &NodeDeps,
        load_keys: impl FnOnce() -> Result<LoadedIdentity, KeyError>,
    ) -> Result<Self, RunError> {
        let disk = deps.disk.as_ref();
        disk.create_dir_all(&config.data_dir).map_err(disk_error("create", &config.data_dir))?;
        // The file of a running node must stay, or its doctor could not find it.
        if !is_in_use(disk, &config.data_dir) {
            AddressesFile::new(&config.data_dir).remove(disk);
        }
        let genesis = read_genesis(disk, &config.genesis)?;
        let trust = Trust::from_submission(genesis.clone(), None)
            .map_err(|source| RunError::Trust { path: config.genesis.clone(), source })?;
        let identity = load_keys()?;
        identity.check_clear(trust.election().real != Code::FALSE)?;
        match trust.node(config.node) {
            Some(registered) => identity.check(&registered.keys, &config.keys_dir)?,
            None => check_joining(config, &trust, &identity)?,
        }
        let pins = LivePins::new(Pins::from_trust(&trust));
        let witnesses = config.witnesses.as_ref().map(|witnesses| Witnesses::open(disk, witnesses));
        let witnesses = witnesses.transpose()?;
        let certificates = Certificates::open(config, deps, &identity.tls)?;
        Ok(Self { genesis, trust, identity, pins, witnesses, certificates })
    }

    pub(crate) fn setup(&self, config: &Config, own: SocketAddr) -> CoreSetup {
        CoreSetup {
            node: config.node,
            genesis: self.genesis.clone(),
            data_dir: config.data_dir.clone(),
            keys: self.identity.signers.clone(),
            members: members(config, own),
            tuning: config.tuning.apply(),
            cluster_epoch: config.cluster_epoch,
        }
    }

    pub(crate) fn core_deps(&self, deps: &NodeDeps) -> Result<CoreDeps, RunError> {
        let dialer = TlsDialer::new(&self.certificates.peer(), &self.pins, Arc::clone(&deps.dialer), DIAL_TIMEOUT)?;
        Ok(CoreDeps {
            disk: Arc::clone(&deps.disk),
            clock: Arc::clone(&deps.clock),
            entropy: Arc::clone(&deps.entropy),
            blocking: Arc::clone(&deps.blocking),
            dialer: Arc::new(dialer),
        })
    }
}

/// Returns the nodes with known addresses. This node's address defaults to that of its peer listener.
fn members(config: &Config, own: SocketAddr) -> Vec<Member> {
    let mut known: BTreeMap<u32, String> = BTreeMap::from([(config.node, own.to_string())]);
    known.extend(config.peers.iter().map(|peer| (peer.id, peer.address.clone())));
    known.into_iter().map(|(id, address)| Member { id: NodeId(u64::from(id)), address }).collect()
}

/// Checks the configuration of a node that is not in the genesis record. Its keys can only be checked once it has the
/// ledger.
fn check_joining(config: &Config, trust: &Trust, identity: &LoadedIdentity) -> Result<(), RunError> {
    let node = config.node;
    if let Some(other) = owner(trust, identity) {
        let what = format!("the keys in {} are those of node {other}, not of node {node}", config.keys_dir.display());
        return Err(RunError::Config { field: "node", what });
    }
    if config.peers.iter().all(|peer| peer.id == node) {
        return Err(RunError::Config { field: "peers", what: lonely(trust, node) });
    }
    Ok(())
}

/// Searches the genesis record for a node that has any of the keys in `identity`, and returns that node's id.
fn owner(trust: &Trust, identity: &LoadedIdentity) -> Option<u32> {
    let own = identity.signers.public();
    let has = |node: &&NodeRegistration| {
        let keys = &node.keys;
        let registered = [keys.cosigner_key, keys.log_key, keys.promise_key, keys.batch_key];
        keys.tls_spki_sha256 == identity.tls.spki_sha256() || registered.iter().any(|key| own.contains(key))
    };
    trust.nodes().iter().find(has).map(|node| node.keys.id)
}

fn lonely(trust: &Trust, node: u32) -> String {
    let ids: Vec<String> = trust.nodes().iter().map(|node| node.keys.id.to_string()).collect();
    format!(
        "the genesis record has no node {node} (it has {}); a node that joins later needs the address of at least one that \
         is there",
        ids.join(", ")
    )
}
