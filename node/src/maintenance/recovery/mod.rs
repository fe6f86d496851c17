//! `tamga-node recover` moves a stopped node to a new cluster epoch that the organisations have decided on (see
//! `roster::epoch`).
//!
//! 1. Lock the data folder.
//! 2. Check that the decision is signed, is for the next epoch and names this node.
//! 3. Check that its size is the last published size and that its roots match this node's.
//! 4. Copy the records beyond that size to the outbox, whether they were applied or only in the log. Note their
//!    times, and retire the cosigner keys that signed beyond that size.
//! 5. In `recovering/`, build the ledger up to that size and a log that starts after the epoch's position. Write the
//!    decision last: this is the commit point.
//! 6. Swap the old and new folders.
//!
//! | file | purpose |
//! |---|---|
//! | `standing` | reports this node's state to the people who make the decision |
//! | `build` | builds the new ledger and log next to the old ones |
//! | `resubmit` | collects the records to resubmit |
//! | `swap` | swaps the old and new folders, safely across crashes |
//!
//! Nothing is deleted. The old ledger and log stay in `before-epoch-N/`, as evidence and in case something turns out to
//! be missing. The last-signed state still applies: a key that has cosigned beyond the size would contradict itself, so
//! it signs nothing more ([`RecoveryReport::silenced`]), and its organisation continues with another key
//! (docs/guides/operations.md).

mod build;
mod resubmit;
mod standing;
mod swap;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_ledger::entry::Entry;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_ledger::trust::{Trust, TrustError};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_store::{Options, Store, StoreError};

use crate::config::Config;
use crate::core::CoreError;
use crate::keys::LoadedIdentity;
use crate::provision::read_genesis;
use crate::publish::{cosigned_sizes, retire};
use crate::roster::epoch::{NewEpoch, NotAnEpoch, begins_behind};
use crate::run::{NodeDeps, RunError};

pub use standing::StoppedNode as Standing;
pub use standing::{CosignedSize, StoppedNode, standing};
pub(crate) use swap::is_unfinished;

/// The maximum number of ledger entries read at once. `ROUND_BYTES` limits their total size.
const ROUND_ENTRIES: u64 = 4_096;
const ROUND_BYTES: usize = 8 << 20;

/// The reason a recovery failed. Nothing has changed unless the error says otherwise.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("recover")]
pub enum RecoverError {
    /// The genesis record, keys or configuration are invalid or unreadable.
    #[error(transparent)]
    Setup(#[from] RunError),
    /// Another process uses the folder.
    #[error("{0} is in use: stop the node first")]
    Running(PathBuf),
    /// A file could not be read or written.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The operation that failed.
        action: &'static str,
        /// The affected path.
        path: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The ledger's files could not be read or written.
    #[error("the ledger: {0}")]
    Store(#[from] StoreError),
    /// A file in the data folder is invalid in a way that would also stop the node from starting.
    #[error(transparent)]
    Core(#[from] CoreError),
    /// The ledger's node registry does not yield a valid trust policy.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// The Raft log could not be read or created.
    #[error("the Raft log: {0}")]
    Log(String),
    /// The organisations' recovery decision is invalid or does not apply to this node.
    #[error("{0}")]
    Refused(String),
}

impl From<NotAnEpoch> for RecoverError {
    fn from(why: NotAnEpoch) -> Self {
        Self::Refused(format!("the decision is not acted on: {why}"))
    }
}

/// The outcome of a recovery.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct RecoveryReport {
    /// This node's id.
    pub node: u32,
    /// The node's new cluster epoch.
    pub cluster_epoch: u32,
    /// The ledger size from which the new epoch continues.
    pub size: u64,
    /// The number of entries dropped from this node's ledger because they lie beyond the recovery point.
    pub entries_given_up: u64,
    /// The number of records to resubmit. They come from dropped ledger entries, and from batches that were in the Raft
    /// log but had not reached the ledger.
    pub resubmitted: u64,
    /// The number of entries that the recovery dropped and that have no record to resubmit, such as the stub of a
    /// record that was submitted too early.
    pub not_resubmitted: u64,
    /// This node's cosigner keys that have signed a checkpoint beyond the recovery point. Such keys refuse to sign
    /// again and must be replaced.
    pub silenced: Vec<CosignedSize>,
    /// The folder in which the recovery kept the old ledger and Raft log.
    pub kept_in: PathBuf,
}

/// Recovers a stopped node. After an interruption, calling this again resumes the recovery.
///
/// # Errors
/// Returns a [`RecoverError`] if the node is running, the decision does not apply to it, or its files cannot be read or
/// written.
pub async fn recover(config: Config, deps: NodeDeps, decision: Vec<u8>) -> Result<RecoveryReport, RecoverError> {
    let blocking = Arc::clone(&deps.blocking);
    blocking.run(move || Recovery::begin(config, deps, &decision)?.run()).await
}

/// Holds the inputs to a cluster recovery, and keeps the data folder locked until the recovery ends.
struct Recovery {
    config: Config,
    deps: NodeDeps,
    genesis: Trust,
    identity: LoadedIdentity,
    epoch: NewEpoch,
    _lock: tamga_platform::disk::LockGuard,
}

fn io<'a>(action: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> RecoverError + 'a {
    move |source| RecoverError::Io { action, path: path.to_owned(), source }
}

fn lock(disk: &dyn Disk, folder: &Path) -> Result<tamga_platform::disk::LockGuard, RecoverError> {
    disk.lock(&folder.join("LOCK")).map_err(|error| match error.kind() {
        std::io::ErrorKind::WouldBlock => RecoverError::Running(folder.to_owned()),
        _ => io("lock", folder)(error),
    })
}

fn genesis_trust(config: &Config, disk: &dyn Disk) -> Result<Trust, RecoverError> {
    Ok(Trust::from_submission(read_genesis(disk, &config.genesis).map_err(RunError::from)?, None)
        .map_err(|source| RunError::Trust { path: config.genesis.clone(), source })?)
}

impl Recovery {
    fn begin(config: Config, deps: NodeDeps, decision: &[u8]) -> Result<Self, RecoverError> {
        let disk = deps.disk.as_ref();
        let genesis = genesis_trust(&config, disk)?;
        let identity = LoadedIdentity::load(disk, &config.keys_dir, &deps.passphrases).map_err(RunError::from)?;
        let lock = lock(disk, &config.data_dir)?;
        let epoch = NewEpoch::from_bytes(decision, &genesis)?;
        if !epoch.voters.contains(&config.node) && !epoch.learners.contains(&config.node) {
            let what = format!(
                "the decision does not name node {}: it has left for good; its organisation goes on with a new node under \
                 a new id",
                config.node
            );
            return Err(RecoverError::Refused(what));
        }
        Ok(Self { config, deps, genesis, identity, epoch, _lock: lock })
    }

    fn run(&self) -> Result<RecoveryReport, RecoverError> {
        let disk = self.deps.disk.as_ref();
        let folders = swap::RecoveryFolders::new(&self.config.data_dir, self.epoch.number);
        if let Some(done) = folders.finish(disk, &self.epoch)? {
            tracing::info!(?done, "finishing an interrupted recovery");
            return self.report(&folders, 0, resubmit::Resubmission::default());
        }
        let data = &self.config.data_dir;
        if let Some(kept) = NewEpoch::read(disk, data, &self.genesis)?.filter(|kept| kept.number >= self.epoch.number) {
            if kept.bytes == self.epoch.bytes {
                return self.report(&folders, 0, resubmit::Resubmission::default());
            }
            let what = format!("this node has begun cluster epoch {} by another decision already", kept.number);
            return Err(RecoverError::Refused(what));
        }
        let (old, _) = Store::open(Arc::clone(&self.deps.disk), &data.join("ledger"), Options::default())?;
        let nodes = self.check(&old)?;
        let size = self.size()?;
        // A crash before the swap leaves the old node intact, except that its outbox repeats some records in its
        // ledger.
        let resubmission = resubmit::resubmit(self, &old, &nodes)?;
        for CosignedSize { key, .. } in self.keys_beyond_size()? {
            retire(disk, data, &key, self.epoch.number).map_err(io("write", data))?;
        }
        build::build(self, &old, &folders)?;
        let given_up = old.size().get() - size.get();
        drop(old);
        folders.change(disk)?;
        self.report(&folders, given_up, resubmission)
    }

    fn size(&self) -> Result<TreeSize, RecoverError> {
        TreeSize::new(self.epoch.size).map_err(|error| RecoverError::Refused(error.to_string()))
    }

    /// Checks that the recovery decision matches this node's ledger and is signed by a quorum of organisations. Returns
    /// the nodes as they were at the published size.
    fn check(&self, old: &Store) -> Result<Nodes, RecoverError> {
        let refuse = |what: String| Err(RecoverError::Refused(what));
        let epoch = &self.epoch;
        let size = self.size()?;
        let published = old.checkpoint_latest()?.map_or(TreeSize::ZERO, |latest| latest.size);
        if old.size() < size {
            return refuse(format!(
                "this node has {} entries, the decision begins at {size}: it cannot begin the epoch; join as a new node",
                old.size()
            ));
        }
        if published > size {
            return refuse(format!(
                "size {published} is published, the decision begins at {size}: what is published is never rolled back"
            ));
        }
        if published < size {
            return refuse(format!(
                "this node knows of no published checkpoint of size {size}, its last one has {published}: let it hear of it \
                 (`tamga-node repair`), or join as a new node"
            ));
        }
        let roots = old.roots_at(size)?;
        if roots != epoch.roots {
            return refuse(format!(
                "at size {size} this node has the roots {roots:?}, the decision has {:?}: this node, or whoever decided, has \
                 another history; compare before anything is changed",
                epoch.roots
            ));
        }
        let nodes = registry_at(old, size, &self.genesis)?;
        epoch.check(&self.genesis.with_nodes(&nodes)?)?;
        let due = nodes.cluster_epoch().saturating_add(1);
        if epoch.number != due {
            return refuse(format!("the decision is for cluster epoch {}, the next one is {due}", epoch.number));
        }
        let unknown = epoch.voters.iter().chain(&epoch.learners).find(|id| nodes.member(**id).is_none());
        if let Some(unknown) = unknown {
            return refuse(format!("the decision names node {unknown}, which is no node at size {size}"));
        }
        Ok(nodes)
    }

    /// Returns this node's cosigner keys that have signed a checkpoint beyond the published size.
    fn keys_beyond_size(&self) -> Result<Vec<CosignedSize>, RecoverError> {
        let keys: Vec<PublicKey> = self.identity.signers.cosigners().map(|signer| signer.public_key()).collect();
        let cosigned = cosigned_sizes(self.deps.disk.as_ref(), &self.config.data_dir, &keys)?;
        let beyond = cosigned.into_iter().filter(|(_, size)| *size > self.epoch.size);
        Ok(beyond.map(|(key, size)| CosignedSize { key, size }).collect())
    }

    fn report(
        &self,
        folders: &swap::RecoveryFolders,
        given_up: u64,
        resubmission: resubmit::Resubmission,
    ) -> Result<RecoveryReport, RecoverError> {
        Ok(RecoveryReport {
            node: self.config.node,
            cluster_epoch: self.epoch.number,
            size: self.epoch.size,
            entries_given_up: given_up,
            resubmitted: resubmission.resubmitted,
            not_resubmitted: resubmission.passed_over,
            silenced: self.keys_beyond_size()?,
            kept_in: folders.before(),
        })
    }
}

/// Rebuilds the node registry as it was at ledger size `size`, by reading the first `size` entries.
fn registry_at(store: &Store, size: TreeSize, genesis: &Trust) -> Result<Nodes, RecoverError> {
    let refused = |error: &dyn std::fmt::Display| RecoverError::Refused(error.to_string());
    let mut nodes = Nodes::of_genesis(genesis.election());
    let mut next = 0;
    while next < size.get() {
        let end = (next + ROUND_ENTRIES).min(size.get());
        let range = LeafIndex::new(next).map_err(|error| refused(&error))?
            ..LeafIndex::new(end).map_err(|error| refused(&error))?;
        for bytes in store.entries(range, ROUND_BYTES)? {
            let entry = Entry::from_bytes(&bytes).map_err(|error| refused(&error))?;
            let leaf = LeafIndex::new(next).map_err(|error| refused(&error))?;
            nodes.learn_entry(&entry, leaf, genesis.election_id());
            next += 1;
        }
    }
    Ok(nodes)
}

/// Returns the position that precedes the first Raft log entry of the new cluster epoch.
fn beginning(epoch: &NewEpoch) -> tamga_store::LogPosition {
    begins_behind(epoch.number)
}
