//! Snapshots, which hold only metadata: a position, the membership there, and a few opaque application bytes.
//!
//! A snapshot without application bytes only records how far the log was purged. It cannot be installed, so a replica
//! that is offered one waits for a better one (see [`usable`]).

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use openraft::RaftSnapshotBuilder;

use super::files::MetadataFiles;
use super::state_machine::Writes;
use super::{Snapshot, TypeConfig};

/// A shared handle through which openraft reads the replica's current snapshot.
#[derive(Debug, Clone, Default)]
pub(crate) struct SnapshotState(Arc<Mutex<Option<Snapshot>>>);

impl SnapshotState {
    pub(crate) fn get(&self) -> Option<Snapshot> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn set(&self, snapshot: Snapshot) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(snapshot);
    }
}

/// Returns whether another replica's application can install this snapshot.
pub(crate) fn usable(snapshot: &Snapshot) -> bool {
    !snapshot.snapshot.is_empty()
}

/// Persists the snapshot that was captured when this builder was created.
#[derive(Debug)]
pub(crate) struct Builder {
    pub(super) snapshot: Snapshot,
    pub(super) current: SnapshotState,
    pub(super) files: MetadataFiles,
    pub(super) _writes: Writes,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        match self.files.write_snapshot(&self.snapshot).await {
            Ok(()) => {}
            // The file only saves work at the next start. A full disk must not prevent the purge that frees space.
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                tracing::warn!(%error, "failed to write the snapshot file; keeping the snapshot in memory");
            }
            Err(error) => return Err(io::Error::other(self.files.fatal("snapshot", &error))),
        }
        // A crash here, or before openraft purges, is harmless: the log is still complete.
        self.current.set(self.snapshot.clone());
        Ok(self.snapshot.clone())
    }
}
