//! Handles corruption found in the ledger's files while the node is running.
//!
//! Every read is checked against a hash or checksum, and data that fails the check is never served. After the first
//! such failure, the node stops leading, cosigning, accepting records and serving readers, and reports why. It keeps
//! voting and storing what others sequence, because the Raft log has separate files and the cluster may need this vote
//! for a majority. It also keeps serving entries to peers, so two nodes damaged in different places can repair each
//! other.
//!
//! The finding is saved in `data_dir/damaged`, because startup does not reread every byte and would otherwise miss it.
//! A successful repair removes the file. If the node crashes before writing it, the next read of the same bytes finds
//! the damage again.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_store::{Fault, Store};

use super::answer::CoreError;
use super::context::Context;
use super::settings::CoreDeps;

/// The name of the marker file, in the data folder, that records damage to the ledger.
const FILE: &str = "damaged";
const FILE_BYTES_MAX: u64 = 64 << 10;
const REPAIR: &str = "stop this node, run `tamga-node repair --config FILE` while the other nodes run, then start it again \
                      (docs/guides/operations.md, \"A disk is damaged\")";

/// An operator-facing description of damage found by a read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LedgerDamage {
    /// The damaged file.
    pub file: PathBuf,
    /// The byte offset of the damage in the file.
    pub byte: u64,
    /// The first affected leaf, if known.
    pub leaf: Option<u64>,
    /// A description of the damage.
    pub what: String,
    /// Instructions for repairing the damage.
    pub repair: String,
}

impl From<&Fault> for LedgerDamage {
    fn from(fault: &Fault) -> Self {
        let Fault { path, offset, leaf, what } = fault.clone();
        Self { file: path, byte: offset, leaf: leaf.map(|leaf| leaf.get()), what, repair: REPAIR.to_owned() }
    }
}

impl std::fmt::Display for LedgerDamage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} is damaged at byte {}", self.file.display(), self.byte)?;
        if let Some(leaf) = self.leaf {
            write!(f, " (leaf {leaf})")?;
        }
        write!(f, ": {}; {}", self.what, self.repair)
    }
}

/// Tracks whether a ledger is known to be damaged.
#[derive(Debug)]
pub(crate) struct Damage {
    store: Arc<Store>,
    found: OnceLock<LedgerDamage>,
}

impl Damage {
    /// Creates the damage tracker. Loads any unrepaired ledger damage that was recorded before the node restarted.
    pub(crate) fn open(deps: &CoreDeps, data_dir: &Path, store: Arc<Store>) -> Result<Self, CoreError> {
        let path = data_dir.join(FILE);
        let found = match deps.disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => OnceLock::from(serde_json::from_slice(&bytes).unwrap_or_else(|_| LedgerDamage {
                file: data_dir.join("ledger"),
                byte: 0,
                leaf: None,
                what: format!("an earlier run found damage, and what it wrote to {} cannot be read", path.display()),
                repair: REPAIR.to_owned(),
            })),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => OnceLock::new(),
            Err(source) => return Err(CoreError::Io { action: "read", path, source }),
        };
        Ok(Self { store, found })
    }

    /// Returns the first damage that was detected in the ledger, if any.
    pub(crate) fn known(&self) -> Option<LedgerDamage> {
        self.found.get().cloned().or_else(|| self.store.damage().map(LedgerDamage::from))
    }

    /// Whether any read has found damage.
    pub(crate) fn is_known(&self) -> bool {
        self.found.get().is_some() || self.store.damage().is_some()
    }

    /// Records the ledger damage in the data folder, so that the node still knows about it after a restart. Does
    /// nothing if damage has already been recorded.
    pub(crate) async fn save(&self, context: &Context, damage: LedgerDamage) {
        if self.found.set(damage.clone()).is_err() {
            return;
        }
        let disk = Arc::clone(&context.deps.disk);
        let path = context.data_dir.join(FILE);
        // Serialising strings and numbers cannot fail.
        let text = serde_json::to_string_pretty(&damage).unwrap_or_default() + "\n";
        let written = context.deps.blocking.run(move || disk.replace(&path, text.as_bytes())).await;
        if let Err(error) = written {
            tracing::error!(%error, "failed to record the damage; after a restart it will be unknown until those bytes are read again");
        }
    }
}

/// Removes the damage marker once the ledger has been repaired.
pub(crate) fn forget(disk: &dyn Disk, data_dir: &Path) -> std::io::Result<()> {
    match disk.remove(&data_dir.join(FILE)) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => disk.sync_dir(data_dir),
    }
}
