//! The traits that the caller implements: the replicated state machine and an optional observer of new payloads.

use std::fmt;

use async_trait::async_trait;
use bytes::Bytes;

use crate::error::{Fatal, InstallError};
use crate::types::{CommittedEntry, LogPosition};

/// The replicated state machine. Every replica applies the same entries in the same order.
#[async_trait]
pub trait Application: Send + 'static {
    /// Returns the position of the last applied entry whose effects will survive a crash, because they are durable or
    /// can be recovered.
    ///
    /// After a restart, exactly the entries after this position are applied again. The position must never be lower
    /// than an index that [`Consensus::compact`](crate::Consensus::compact) was allowed to purge.
    fn applied(&self) -> Option<LogPosition>;

    /// Applies committed entries, which arrive in order and without gaps. Returns one response for each
    /// [`Normal`](crate::EntryKind::Normal) entry, in the same order.
    ///
    /// # Errors
    /// Any error is fatal and shuts consensus down on this node (fail-stop). Do not return an error to reject a
    /// payload. Return a response that indicates the rejection, and make it identical on every replica.
    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal>;

    /// Returns a snapshot, which consists of a log position and opaque metadata. The position must be at or before
    /// [`applied`](Self::applied). The metadata, such as a published size and its root hashes, lets another replica
    /// reach that position without the log.
    ///
    /// Called before the log is compacted. The metadata is limited to
    /// `SNAPSHOT_BYTES_MAX`, and the position must never decrease. `None` means that there
    /// is no snapshot yet, so nothing is purged.
    fn snapshot(&self) -> Option<(LogPosition, Bytes)> {
        None
    }

    /// Advances the state to `position`, using the metadata from another replica's [`snapshot`](Self::snapshot).
    ///
    /// Returns immediately if [`applied`](Self::applied) has already reached `position`. Otherwise `applied` is exactly
    /// `position` afterwards.
    ///
    /// This may take a long time. Meanwhile the replica keeps answering heartbeats, voting and appending to its log;
    /// only applying waits. At shutdown the future may be dropped at any await point. If the call is dropped, fails or
    /// crashes, it must either leave the state unchanged or allow the next call to resume the work. A later call may
    /// pass a later position.
    ///
    /// # Errors
    /// [`InstallError`] says whether a retry can help. The default implementation always fails fatally, so a node that
    /// has fallen behind the start of the others' logs must be rebuilt.
    async fn install(&mut self, position: LogPosition, snapshot: Bytes) -> Result<(), InstallError> {
        let _ = snapshot;
        Err(InstallError::Fatal(Fatal::new(format!(
            "the log of the other replicas no longer reaches back to this node, and the application cannot catch up \
             by a snapshot (offered at {position}); rebuild this node under a new id"
        ))))
    }
}

/// Hooks that run before and after a payload is appended to this node's Raft log. The hook that runs before can refuse
/// the payload. The one that runs after lets the application start expensive checks before the payload is committed.
pub trait Observer: Send + Sync + 'static {
    /// Checks whether this node accepts a payload that the leader `position.leader` is proposing.
    ///
    /// On `Err`, nothing from that message is appended, and the leader is blocked for a while, as by
    /// [`Consensus::shun`](crate::Consensus::shun). If a majority refuses, this leader cannot commit the payload and
    /// another is elected. If only this node refuses, it falls behind until the payload is committed.
    ///
    /// This is not called for payloads that the leader reports as committed, or that come from earlier terms and so may
    /// be committed. Those are always accepted, or a cluster could stall forever. The check therefore only stops a
    /// leader that follows the protocol, for example one with a wrong clock. A lying leader can bypass it, so the
    /// application must not assume that an applied payload has passed it. Must not block.
    ///
    /// # Errors
    /// Returns the reason for refusing the payload, which is logged.
    fn check(&self, position: LogPosition, payload: &Bytes) -> Result<(), String> {
        let _ = (position, payload);
        Ok(())
    }

    /// Called on leaders and followers when a payload has been appended, before it is durable or committed.
    ///
    /// The payload may still be replaced by another at the same index. Entries that are already in the log at startup
    /// are not reported. Must not block.
    fn appended(&self, position: LogPosition, payload: &Bytes);
}

impl fmt::Debug for dyn Observer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Observer")
    }
}
