//! Implements openraft's state machine on top of the caller's application, and tracks the applied membership.
//!
//! The application stores its own position. The membership is stored in [`MetadataFiles`], and is written **before**
//! the application sees the entry. After any crash, the file is therefore at least as new as the application, as
//! openraft requires (it scans the log after the applied position anyway). If the file is lost or damaged, the
//! membership is recovered from the log or the snapshot.
//!
//! Another replica's snapshot is installed in two steps. First, [`StateMachine::prepare`] brings the application up to
//! it without involving openraft, however long that takes. Then we notify openraft, and [`install_snapshot`] returns
//! quickly. The split is needed because openraft does nothing else while it installs a snapshot, not even answering
//! heartbeats. Between the two steps the application is ahead of openraft, and entries it already has are skipped.
//!
//! [`install_snapshot`]: RaftStateMachine::install_snapshot

use std::io;

use bytes::Bytes;
use futures::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::storage::{EntryResponder, RaftStateMachine};
use tokio::sync::{Mutex, watch};

use super::files::{MetadataFiles, StoredMetadata};
use super::log_store::restore_payload;
use super::snapshot::{Builder, usable};
use super::{
    EntryPayload, LogId, ProposalOutcome, Snapshot, SnapshotMeta, SnapshotState, StoredMembership, TypeConfig,
    entry_to_wal, membership_to_raft, position_from_raft, position_to_raft,
};
use crate::application::Application;
use crate::codec::Membership;
use crate::error::{Fatal, InstallError};
use crate::types::{CommittedEntry, EntryKind, LogPosition, SNAPSHOT_BYTES_MAX};
use crate::wal::Wal;

/// Maximum number of entries per call to the application.
const APPLY_ENTRIES_MAX: usize = 512;
/// Maximum payload bytes per call to the application. The last entry may exceed the limit.
const APPLY_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Channels for observing and controlling the state machine.
#[derive(Debug, Clone)]
pub(crate) struct Signals {
    /// Becomes `Some` when the application or a file operation fails.
    pub(crate) failed: watch::Sender<Option<Fatal>>,
    /// The position of the snapshot that is being installed.
    pub(crate) installing: watch::Sender<Option<LogPosition>>,
    /// Setting this to `true` aborts a snapshot installation.
    pub(crate) stop: watch::Sender<bool>,
    /// Set once openraft has stopped. Entries that are still unapplied are replayed at the next start.
    pub(crate) over: watch::Sender<bool>,
    /// Tracks pending disk writes. Every task that writes the state machine's files holds a receiver, so writing has
    /// finished once all receivers are dropped.
    pub(crate) writers: watch::Sender<()>,
}

impl Default for Signals {
    fn default() -> Self {
        Self {
            failed: watch::Sender::new(None),
            installing: watch::Sender::new(None),
            stop: watch::Sender::new(false),
            over: watch::Sender::new(false),
            writers: watch::Sender::new(()),
        }
    }
}

/// Wraps the application with the state that openraft needs.
pub(crate) struct StateMachine {
    /// The application that committed entries are applied to. The mutex only exists so that the application need not be
    /// `Sync`. It is accessed with `get_mut` and never locked.
    application: Mutex<Box<dyn Application>>,
    /// The membership history, oldest first. The last one is current; older ones are kept while a snapshot may need
    /// them.
    memberships: Vec<StoredMembership>,
    /// The last log position that the application has applied. It is ahead of openraft's view (`known`) when the
    /// application has installed a snapshot that openraft has not been told about yet.
    applied: Option<LogPosition>,
    /// The last applied log position that openraft has been told about.
    known: Option<LogPosition>,
    /// The lowest log position allowed for a snapshot. The log cannot supply the entries up to this position, so a
    /// snapshot must cover them. At startup, this field is set to the last purged position, unless the application has
    /// applied entries beyond the end of the log. In that case it is set to the application's position.
    begins: Option<LogPosition>,
    snapshot: SnapshotState,
    files: MetadataFiles,
    wal: Wal,
    signals: Signals,
    writes: Writes,
}

/// A guard held by every task that writes the state machine's files.
/// [`Consensus::shutdown`](crate::Consensus::shutdown) waits until the last guard is dropped, because openraft does not
/// wait for its state machine on shutdown.
pub(super) type Writes = watch::Receiver<()>;

/// Drops any membership whose log entry is neither in the log nor applied yet. If that would leave no membership, keeps
/// them all.
///
/// openraft applies an entry once it is durable on a quorum, which may not include this node. After a power loss, the
/// membership file can therefore describe an entry that this node's log has lost. The leader will send that entry
/// again, and openraft only accepts its membership if it is newer than the stored one.
fn forget_ahead(memberships: &mut Vec<StoredMembership>, reached: Option<u64>) {
    let is_there = |stored: &StoredMembership| stored.log_id().map(|id| id.index) <= reached;
    if memberships.iter().any(is_there) {
        memberships.retain(is_there);
    }
}

/// Drops any unapplied membership at whose index the log has another entry.
///
/// The same power loss can undo the truncation that made room for the membership's entry. The leader then truncates the
/// log again, and openraft does not allow that below a stored membership.
fn forget_displaced(memberships: &mut Vec<StoredMembership>, wal: &Wal, applied: Option<LogPosition>) {
    let is_displaced = |stored: &StoredMembership| {
        stored.log_id().is_some_and(|id| {
            let in_log = wal.with_view(|view| view.position(id.index)).map(position_to_raft);
            applied.is_none_or(|applied| applied.index < id.index) && in_log.is_some_and(|in_log| in_log != id)
        })
    };
    // A log that has lost its beginning may not have the members.
    if wal.with_view(|view| view.purged.is_none()) || !memberships.iter().all(is_displaced) {
        memberships.retain(|stored| !is_displaced(stored));
    }
}

/// Drops memberships that were read from the log but never committed. A membership is uncommitted if the snapshot
/// covers its index but contains an older membership.
///
/// If the application has installed a snapshot beyond the end of the log, the log may end with uncommitted entries.
/// Using an uncommitted membership could let this node elect a second leader.
fn forget_uncommitted(memberships: &mut Vec<StoredMembership>, snapshot: &SnapshotMeta) {
    let upto = snapshot.last_log_id.map(|id| id.index);
    let newest = snapshot.last_membership.log_id();
    memberships.retain(|stored| stored.log_id().map(|id| id.index) > upto || stored.log_id() <= newest);
}

impl StateMachine {
    /// Creates the state machine for `application`, and recovers the cluster membership as of the last applied entry.
    pub(crate) async fn open(
        application: Box<dyn Application>,
        wal: &Wal,
        files: MetadataFiles,
    ) -> Result<Self, Fatal> {
        let applied = application.applied();
        drop_uncommitted(wal, applied)?;
        let StoredMetadata { membership, snapshot } = files.read(applied).await?;
        let (purged, last) = wal.with_view(|view| (view.purged, view.last()));
        let mut memberships = from_log(wal, applied).await?;
        if let Some(snapshot) = snapshot.as_ref().filter(|_| last < applied) {
            forget_uncommitted(&mut memberships, &snapshot.meta);
        }
        memberships.extend(membership);
        memberships.extend(snapshot.as_ref().map(|snapshot| snapshot.meta.last_membership.clone()));
        memberships.sort_by_key(|stored| *stored.log_id());
        memberships.dedup_by_key(|stored| *stored.log_id());
        memberships.retain(|stored| stored.log_id().is_some());
        forget_ahead(&mut memberships, applied.max(last).map(|reached| reached.index));
        forget_displaced(&mut memberships, wal, applied);
        // Work out where the log will start. openraft purges it up to the application's position if that is past its
        // end.
        let begins = purged.max(applied.filter(|applied| Some(applied.index) > last.map(|last| last.index)));
        if memberships.is_empty() && begins.is_some() {
            let what = "neither the log nor the files beside it say who the members are; give this node a fresh folder \
                        under a new node id";
            return Err(Fatal::new(what));
        }
        let current = SnapshotState::default();
        // openraft asks for a new snapshot at startup if this one ends before the log starts.
        if let Some(snapshot) = snapshot {
            current.set(snapshot);
        }
        let signals = Signals::default();
        let writes = signals.writers.subscribe();
        Ok(Self {
            application: Mutex::new(application),
            memberships,
            applied,
            known: applied,
            begins,
            snapshot: current,
            files,
            wal: wal.clone(),
            signals,
            writes,
        })
    }

    pub(crate) fn signals(&self) -> Signals {
        self.signals.clone()
    }

    fn fail(&self, fatal: Fatal) -> Fatal {
        tracing::error!(%fatal, "failed to apply committed entries");
        self.signals.failed.send_replace(Some(fatal.clone()));
        fatal
    }

    fn membership(&self) -> StoredMembership {
        self.memberships.last().cloned().unwrap_or_default()
    }

    /// Stores a membership if it is newer than the current one.
    async fn store_membership(&mut self, membership: StoredMembership) -> io::Result<()> {
        if membership.log_id() <= self.membership().log_id() {
            return Ok(());
        }
        let written = self.files.write_membership(&membership).await;
        // After a crash here, the membership file is ahead of the application, which gets the entry again.
        self.memberships.push(membership);
        written.map_err(|error| io::Error::other(self.fail(self.files.fatal("membership", &error))))
    }

    async fn apply_batch(&mut self, batch: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        if *self.signals.over.borrow() {
            return Err(io::Error::other("this node has stopped; its next start applies the rest of the log"));
        }
        let mut entries = Vec::with_capacity(batch.len());
        let mut responders = Vec::with_capacity(batch.len());
        for (entry, responder) in batch {
            self.known = self.known.max(Some(position_from_raft(entry.log_id)));
            if let EntryPayload::Membership(membership) = &entry.payload {
                self.store_membership(StoredMembership::new(Some(entry.log_id), membership.clone())).await?;
            }
            if self.applied.is_some_and(|applied| entry.log_id.index <= applied.index) {
                // An installed snapshot already covers this entry, so the application's response is unknown.
                responder.into_iter().for_each(|responder| responder.send(ProposalOutcome::Superseded));
                continue;
            }
            let entry = entry_to_wal(entry);
            let payload = if entry.kind == EntryKind::Normal { entry.payload } else { Bytes::new() };
            responders.push((entry.kind, responder));
            entries.push(CommittedEntry { position: entry.position, kind: entry.kind, payload });
        }
        let Some(last) = entries.last().map(|entry| entry.position) else { return Ok(()) };
        let expected = responders.iter().filter(|(kind, _)| *kind == EntryKind::Normal).count();
        let applied = self.application.get_mut().apply(entries).await;
        let responses = applied.map_err(|fatal| io::Error::other(self.fail(fatal)))?;
        if responses.len() != expected {
            let what = format!("the application answered {} of {expected} entries up to {last}", responses.len());
            return Err(io::Error::other(self.fail(Fatal::new(what))));
        }
        self.applied = Some(last);
        let mut responses = responses.into_iter();
        for (kind, responder) in responders {
            let response = if kind == EntryKind::Normal { responses.next() } else { None };
            if let Some(responder) = responder {
                responder.send(ProposalOutcome::Applied(response.unwrap_or_default()));
            }
        }
        Ok(())
    }

    /// Returns the last log position that a snapshot would cover if it were built now.
    pub(crate) fn snapshot_position(&mut self) -> Option<LogPosition> {
        self.offerable().and_then(|snapshot| snapshot.meta.last_log_id).map(position_from_raft)
    }

    /// Returns the application's snapshot, with the cluster membership at the snapshot's position. Returns `None` if
    /// there is no snapshot, the membership is no longer known, or the application is ahead of openraft.
    fn offerable(&mut self) -> Option<Snapshot> {
        if self.applied != self.known {
            return None;
        }
        let (position, bytes) = self.application.get_mut().snapshot()?;
        if Some(position) > self.applied || bytes.len() > SNAPSHOT_BYTES_MAX {
            tracing::error!(%position, bytes = bytes.len(), "ignoring an invalid snapshot from the application");
            return None;
        }
        let newest =
            self.memberships.iter().rposition(|stored| stored.log_id().is_some_and(|id| id.index <= position.index))?;
        self.memberships.drain(..newest);
        let last_membership = self.memberships.first()?.clone();
        let meta = SnapshotMeta { last_log_id: Some(position_to_raft(position)), last_membership };
        Some(Snapshot { meta, snapshot: bytes })
    }

    /// Returns a placeholder snapshot with no application data. It only records how far the log was purged.
    fn bare(&self) -> Snapshot {
        let meta = SnapshotMeta { last_log_id: self.known.map(position_to_raft), last_membership: self.membership() };
        Snapshot { meta, snapshot: Bytes::new() }
    }

    fn builder(&self, snapshot: Snapshot) -> Builder {
        let current = self.snapshot.clone();
        let files = self.files.clone();
        Builder { snapshot, current, files, _writes: self.writes.clone() }
    }

    /// Tells the application to install a snapshot from the leader. This happens before the snapshot is passed to
    /// openraft.
    pub(crate) async fn prepare(&mut self, offered: &Snapshot) -> Result<(), InstallError> {
        let Some(position) = offered.meta.last_log_id.map(position_from_raft) else { return Ok(()) };
        if self.applied.is_some_and(|applied| applied.index >= position.index) {
            return Ok(());
        }
        if !usable(offered) {
            let what = format!("the leader's log begins behind {position} and it has no snapshot there yet");
            return Err(InstallError::Interrupted(what));
        }
        let ahead = self.applied != self.known;
        let settled = if ahead { self.files.adopt_offer_if_reached(self.applied).await.map(drop) } else { Ok(()) };
        let written = if settled.is_ok() { self.files.write_offer(offered).await } else { settled };
        match written {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                return Err(InstallError::Interrupted(format!("no room on the disk: {error}")));
            }
            Err(error) => return Err(self.fail(self.files.fatal("snapshot.offer", &error)).into()),
        }
        // A crash during installation leaves an offer ahead of the application. It is ignored, and the leader retries.
        self.signals.installing.send_replace(Some(position));
        let mut stop = self.signals.stop.subscribe();
        let installed = tokio::select! {
            biased;
            () = set(&mut stop) => Err(InstallError::Interrupted("this node is stopping".to_owned())),
            installed = self.application.get_mut().install(position, offered.snapshot.clone()) => installed,
        };
        self.signals.installing.send_replace(None);
        match installed {
            Ok(()) => {}
            Err(InstallError::Fatal(fatal)) => return Err(self.fail(fatal).into()),
            Err(interrupted) => return Err(interrupted),
        }
        let applied = self.application.get_mut().applied();
        if applied != Some(position) {
            let what = format!("the application is at {applied:?} after installing the snapshot of {position}");
            return Err(self.fail(Fatal::new(what)).into());
        }
        // After a crash here, the offer matches the application's position, and the next start adopts it as the
        // snapshot.
        self.applied = applied;
        Ok(())
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = Bytes;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.known.map(position_to_raft), self.membership()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let mut entries = entries.ready_chunks(APPLY_ENTRIES_MAX);
        while let Some(chunk) = entries.next().await {
            let mut batch = Vec::new();
            let mut bytes = 0;
            for item in chunk {
                let (mut entry, responder) = item?;
                if self.applied.is_none_or(|applied| entry.log_id.index > applied.index) {
                    let restored = restore_payload(&self.wal, &mut entry).await;
                    restored.map_err(|fatal| io::Error::other(self.fail(fatal)))?;
                }
                if let EntryPayload::Normal(payload) = &entry.payload {
                    bytes += payload.0.len();
                }
                batch.push((entry, responder));
                if bytes >= APPLY_BYTES_MAX {
                    self.apply_batch(std::mem::take(&mut batch)).await?;
                    bytes = 0;
                }
            }
            self.apply_batch(batch).await?;
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Builder> {
        let begins = self.begins.map(position_to_raft);
        let snapshot = match self.offerable().filter(|snapshot| snapshot.meta.last_log_id >= begins) {
            Some(snapshot) => snapshot,
            None if force => self.bare(),
            None => return None,
        };
        Some(self.builder(snapshot))
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        let snapshot = self.offerable().unwrap_or_else(|| self.bare());
        self.builder(snapshot)
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: Bytes) -> io::Result<()> {
        let offered = Snapshot { meta: meta.clone(), snapshot };
        self.prepare(&offered).await.map_err(io::Error::other)?;
        let position = meta.last_log_id.map(position_from_raft);
        if self.known < position {
            let written = self.files.write_snapshot(&offered).await;
            written.map_err(|error| io::Error::other(self.fail(self.files.fatal("snapshot", &error))))?;
            self.store_membership(meta.last_membership.clone()).await?;
            self.known = position;
            self.snapshot.set(offered);
        }
        Ok(())
    }

    /// Returns the snapshot to send to a replica that needs purged entries. A placeholder snapshot with no application
    /// data is replaced as soon as the application can supply a real one.
    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let Some(current) = self.snapshot.get() else { return Ok(None) };
        if !usable(&current)
            && let Some(better) = self.offerable()
            && better.meta.last_log_id >= current.meta.last_log_id
        {
            self.snapshot.set(better.clone());
            return Ok(Some(better));
        }
        Ok(Some(current))
    }
}

/// Reads the membership entries up to `applied` that are still in the log.
async fn from_log(wal: &Wal, applied: Option<LogPosition>) -> Result<Vec<StoredMembership>, Fatal> {
    let Some(applied) = applied else { return Ok(Vec::new()) };
    let mut found = Vec::new();
    for index in wal.with_view(|view| view.memberships_up_to(applied.index)) {
        let Some(entry) = wal.read(index..index + 1, usize::MAX).await?.into_iter().next() else { continue };
        let membership = Membership::decode(&entry.payload).and_then(membership_to_raft);
        let membership =
            membership.map_err(|error| Fatal::new(format!("members of entry {}: {error}", entry.position)))?;
        found.push(StoredMembership::new(Some(position_to_raft(entry.position)), membership));
    }
    Ok(found)
}

/// Drops stale log entries at startup. They can remain if the process stopped after the application installed a
/// snapshot but before openraft recorded it. If the log's entry at the snapshot's index differs from the snapshot's,
/// that entry and all later ones were never committed.
fn drop_uncommitted(wal: &Wal, applied: Option<LogPosition>) -> Result<(), Fatal> {
    let (purged, live, last) = wal.with_view(|view| (view.purged, view.range(), view.last()));
    let here = wal.with_view(|view| view.position(applied?.index));
    let contradiction = match (here, purged) {
        (Some(here), _) => Some(here).filter(|here| Some(*here) > applied),
        (None, Some(purged)) if applied.is_none_or(|applied| applied.index <= purged.index) => {
            Some(purged).filter(|purged| Some(*purged) != applied)
        }
        (None, _) => None,
    };
    if let Some(other) = contradiction {
        return Err(Fatal::new(format!(
            "the application is at {applied:?}, but the log has {other} there or begins behind it: one of them is not \
             this node's, or has lost what it promised to keep. Restore it, or give this node a fresh folder under a \
             new node id"
        )));
    }
    let Some(applied) = applied else { return Ok(()) };
    let divergent = here.is_some_and(|here| here < applied);
    let overtaken = last.is_some_and(|last| last.index < applied.index && last > applied);
    if (divergent || overtaken) && !live.is_empty() {
        tracing::warn!(%applied, "the application has caught up past entries that were never committed; dropping them");
        // Drop all entries: each one is either covered by the application or uncommitted.
        wal.truncate(live.start.checked_sub(1))?;
    }
    Ok(())
}

async fn set(flag: &mut watch::Receiver<bool>) {
    if flag.wait_for(|set| *set).await.is_err() {
        // The sender is gone, so the flag will never be set.
        std::future::pending::<()>().await;
    }
}
