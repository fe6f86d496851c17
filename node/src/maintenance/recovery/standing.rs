//! Reports a stopped node's state to the people who decide from which size, and with which nodes, the cluster
//! continues.

use std::path::PathBuf;
use std::sync::Arc;

use serde::Serialize;
use tamga_ledger::ids::PublicKey;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::{Options, Store};

use super::{RecoverError, genesis_trust, io, is_unfinished, lock, registry_at};
use crate::config::Config;
use crate::keys::LoadedIdentity;
use crate::publish::cosigned_sizes;
use crate::run::{NodeDeps, RunError};
use crate::shared::outbox;

/// The largest checkpoint size that one of this node's keys has cosigned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CosignedSize {
    /// The cosigner key.
    pub key: PublicKey,
    /// The largest checkpoint size that the key has cosigned, or 0 if it has signed nothing.
    pub size: u64,
}

/// A summary of a stopped node's state, on which a recovery decision is based.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StoppedNode {
    /// The node's id.
    pub node: u32,
    /// The cluster epoch in force at the end of the node's ledger.
    pub cluster_epoch: u32,
    /// The number of entries in the node's ledger.
    pub size: u64,
    /// The size of the last published checkpoint that the node knows of, or 0 if there is none.
    pub published_size: u64,
    /// The SHA-256 and BLAKE3 roots of the node's last published checkpoint, in hexadecimal.
    pub published_roots: [String; 2],
    /// The largest checkpoint size cosigned by each of the node's keys.
    pub cosigned: Vec<CosignedSize>,
    /// The number of records that the node has promised but not applied.
    pub outbox_records: u64,
    /// The ids of the active nodes, according to the stopped node's ledger.
    pub members: Vec<u32>,
    /// Whether the node has an interrupted recovery, which must be completed before a new one can start.
    pub unfinished: bool,
    /// The node's data folder.
    pub data_dir: PathBuf,
}

/// Reads a stopped node's state. Changes nothing, apart from the normal crash recovery when the ledger is opened.
///
/// # Errors
/// Returns a [`RecoverError`] if the node is running or its files cannot be read.
pub async fn standing(config: Config, deps: NodeDeps) -> Result<StoppedNode, RecoverError> {
    let blocking = Arc::clone(&deps.blocking);
    blocking.run(move || read(&config, &deps)).await
}

fn read(config: &Config, deps: &NodeDeps) -> Result<StoppedNode, RecoverError> {
    let disk = deps.disk.as_ref();
    let data = &config.data_dir;
    let genesis = genesis_trust(config, disk)?;
    let identity = LoadedIdentity::load(disk, &config.keys_dir, &deps.passphrases).map_err(RunError::from)?;
    let _lock = lock(disk, data)?;
    let (store, _) = Store::open(Arc::clone(&deps.disk), &data.join("ledger"), Options::default())?;
    let nodes = registry_at(&store, store.size(), &genesis)?;
    let latest = store.checkpoint_latest()?;
    let published = latest.as_ref().map(|latest| store.roots_at(latest.size)).transpose()?;
    let roots = published.map(|roots| [roots.sha256.to_string(), roots.blake3.to_string()]).unwrap_or_default();
    let keys: Vec<PublicKey> = identity.signers.cosigners().map(|signer| signer.public_key()).collect();
    let cosigned = cosigned_sizes(disk, data, &keys)?;
    Ok(StoppedNode {
        node: config.node,
        cluster_epoch: nodes.cluster_epoch(),
        size: store.size().get(),
        published_size: latest.map_or(0, |latest| latest.size.get()),
        published_roots: roots,
        cosigned: cosigned.into_iter().map(|(key, size)| CosignedSize { key, size }).collect(),
        outbox_records: outbox::count(disk, &data.join("outbox")).map_err(io("read", data))?,
        members: nodes.members().map(|(id, _)| id).collect(),
        unfinished: is_unfinished(disk, data).map_err(io("look into", data))?,
        data_dir: data.clone(),
    })
}
