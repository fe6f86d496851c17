//! Marks the cosigner keys that a cluster recovery has retired, because they signed a checkpoint that it abandoned.
//!
//! Such a key contradicts the new history without anyone being at fault. The node leaves it out at startup. Without the
//! marker, the key's last-signed state would still stop it, but would report the contradiction as evidence.

use std::io;
use std::path::{Path, PathBuf};

use tamga_ledger::ids::PublicKey;
use tamga_platform::disk::Disk;

fn path(data_dir: &Path, key: &PublicKey) -> PathBuf {
    data_dir.join(format!("retired-{}", hex::encode(key.id().0)))
}

/// Returns the cluster epoch from which `key` is retired, or `None` if it has no readable marker.
pub(crate) fn retired_since(disk: &dyn Disk, data_dir: &Path, key: &PublicKey) -> Option<u32> {
    let bytes = disk.read(&path(data_dir, key), 16).ok()?;
    std::str::from_utf8(&bytes).ok()?.trim().parse().ok()
}

/// Durably retires `key` from `cluster_epoch` on, unless an earlier recovery has already retired it.
pub(crate) fn retire(disk: &dyn Disk, data_dir: &Path, key: &PublicKey, cluster_epoch: u32) -> io::Result<()> {
    if retired_since(disk, data_dir, key).is_some_and(|since| since <= cluster_epoch) {
        return Ok(());
    }
    disk.replace(&path(data_dir, key), format!("{cluster_epoch}\n").as_bytes())
}
