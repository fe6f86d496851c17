//! Prepares and recycles segment files, and monitors free disk space.
//!
//! ```text
//! purged segment ─► retired (≤ 2) ─► zeroed ─► spare ─► the next segment
//!        else removed   none: a new file ─┘       └► reserve, kept for a full disk
//! ```
//!
//! All of this runs in one task, separate from the writer. A spare is a durably zero-filled file, so neither switching
//! segments nor syncing a frame has to allocate. A retired segment is recycled by overwriting it with zeros, which
//! reuses its blocks. Its old frames could not be mistaken for new ones anyway, since each segment has its own salt,
//! but the zeros are needed to recognise torn writes.
//!
//! # Running out of disk space
//! Free space is measured once a second. Below `disk_reserve_bytes`, the disk is *low* and the replica stops proposing.
//! Below a quarter of that, or if the reserve has been used and cannot be replaced, the disk is *full* and entries from
//! the leader are refused too.
//!
//! Votes, and entries that were already accepted, are still written. They go into the rest of the current segment, then
//! the spare, any free space and finally the reserve. If all of that runs out, the write fails and the log stops
//! (fail-stop). Both states clear automatically once free space is an eighth above their threshold.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tamga_platform::blocking::BlockingExt;
use tamga_platform::entropy::random_bytes;
use tokio::sync::{mpsc, oneshot};

use super::error::WalError;
use super::log::{Settings, WalDeps, WalState};
use super::segment::{self, Spare, WalSegment, io};

/// How often free disk space is measured.
const MEASURE: Duration = Duration::from_secs(1);
/// Maximum number of purged segments kept for recycling.
const RETIRED_MAX: usize = 2;

/// Whether the disk is running out of space.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DiskSpace {
    /// Whether the disk is low on space, so that new proposals should be refused.
    pub(crate) low: bool,
    /// Whether the disk is full, so that even entries replicated from the leader should be refused.
    pub(crate) full: bool,
}

/// A request from the writer to the segment pool.
pub(super) enum PoolRequest {
    /// Requests a zero-filled file of at least `need` bytes for the next segment.
    Take { need: u64, reply: oneshot::Sender<Result<Spare, WalError>> },
    /// Remove or recycle these purged segments, which are listed oldest first.
    Retire(Vec<WalSegment>),
    /// Remove these segments, which are listed oldest first, and all that wait to be recycled. Then reply.
    Erase { segments: Vec<WalSegment>, reply: oneshot::Sender<()> },
    /// Reply once all earlier requests are done.
    Finish(oneshot::Sender<()>),
    /// Reply once all earlier requests are done. If disk space allows, also wait until the next segment's file and the
    /// reserve file are ready.
    #[cfg(test)]
    WaitIdle(oneshot::Sender<()>),
}

pub(super) struct SegmentPool {
    shared: Arc<WalState>,
    deps: WalDeps,
    settings: Settings,
    orders: mpsc::UnboundedReceiver<PoolRequest>,
    spare: Option<Spare>,
    reserve: Option<Spare>,
    retired: VecDeque<WalSegment>,
    /// The free disk space when it was last measured, in bytes.
    free: u64,
    /// Which of two preallocated files (the next segment and the reserve) could not be created on the last attempt,
    /// because the disk was full.
    lacks: MissingFiles,
}

#[derive(Debug, Clone, Copy, Default)]
struct MissingFiles {
    spare: bool,
    reserve: bool,
}

/// The purpose of a preallocated file: the next segment, or a reserve to be used if the disk fills up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Use {
    Spare,
    Reserve,
}

impl SegmentPool {
    pub(super) fn new(
        shared: Arc<WalState>,
        deps: WalDeps,
        settings: Settings,
        orders: mpsc::UnboundedReceiver<PoolRequest>,
    ) -> Self {
        let spare = None;
        let reserve = None;
        let retired = VecDeque::new();
        let lacks = MissingFiles::default();
        Self { shared, deps, settings, orders, spare, reserve, retired, free: u64::MAX, lacks }
    }

    /// Runs the segment pool until the log's writer task exits or the disk fails.
    pub(super) async fn run(mut self) {
        if let Err(error) = self.work().await {
            self.shared.fail(error);
        }
        // A task that is waiting for a segment sees its reply channel close, and then finds the failure.
    }

    async fn work(&mut self) -> Result<(), WalError> {
        self.adopt_reserve().await?;
        loop {
            self.measure().await?;
            let filled = self.fill().await?;
            let order = if filled {
                match self.orders.try_recv() {
                    Ok(order) => Some(order),
                    Err(mpsc::error::TryRecvError::Empty) => None,
                    Err(mpsc::error::TryRecvError::Disconnected) => return Ok(()),
                }
            } else {
                match tokio::time::timeout(MEASURE, self.orders.recv()).await {
                    Ok(Some(order)) => Some(order),
                    Ok(None) => return Ok(()),
                    Err(_) => None,
                }
            };
            if let Some(order) = order {
                self.serve(order).await?;
            }
        }
    }

    async fn serve(&mut self, order: PoolRequest) -> Result<(), WalError> {
        match order {
            PoolRequest::Take { need, reply } => {
                let taken = self.take(need).await;
                // If the writer has stopped in the meantime, the next start cleans up the spare.
                let _ = reply.send(taken);
            }
            PoolRequest::Retire(segments) => self.retire(segments).await?,
            PoolRequest::Erase { segments, reply } => {
                self.retire(segments).await?;
                self.discard_retired().await?;
                let (disk, folder, _) = self.place();
                self.deps.blocking.run(move || disk.sync_dir(&folder).map_err(io("syncing", &folder))).await?;
                let _ = reply.send(());
            }
            PoolRequest::Finish(reply) => {
                // Ignore send errors: they only mean that nobody is waiting.
                let _ = reply.send(());
            }
            #[cfg(test)]
            PoolRequest::WaitIdle(reply) => {
                while self.fill().await? {}
                let _ = reply.send(());
            }
        }
        Ok(())
    }

    /// Creates one missing file in the pool, if disk space allows: the reserve file first, otherwise the file for the
    /// next segment. Returns whether a file was created.
    async fn fill(&mut self) -> Result<bool, WalError> {
        let (missing, keep) = match (&self.reserve, &self.spare) {
            (None, _) => (Use::Reserve, self.full_bytes()),
            (_, None) => (Use::Spare, self.settings.disk_reserve_bytes),
            _ => return Ok(false),
        };
        let made = self.make(missing, self.settings.segment_bytes, keep).await?;
        let filled = made.is_some();
        match missing {
            Use::Spare => (self.spare, self.lacks.spare) = (made, !filled),
            Use::Reserve => (self.reserve, self.lacks.reserve) = (made, !filled),
        }
        self.publish();
        Ok(filled)
    }

    /// Returns a zero-filled file of at least `need` bytes for the next segment. If necessary, uses the reserve file
    /// that is set aside for a full disk.
    async fn take(&mut self, need: u64) -> Result<Spare, WalError> {
        if let Some(spare) = self.spare.take() {
            if spare.capacity() >= need {
                return Ok(spare);
            }
            self.discard(spare).await?;
        }
        let capacity = self.settings.segment_bytes.max(need);
        if let Some(made) = self.make(Use::Spare, capacity, self.full_bytes()).await? {
            return Ok(made);
        }
        if let Some(reserve) = self.reserve.take_if(|reserve| reserve.capacity() >= need) {
            tracing::warn!("the disk is full; the Raft log is using its reserved space");
            self.lacks.reserve = true;
            self.publish();
            return Ok(reserve);
        }
        // Try anyway, in case the measurement was too pessimistic. If this fails, the full disk stops the log.
        let (disk, folder, unique) = self.place();
        let prepare = move || segment::prepare(&*disk, &folder, capacity, unique);
        self.deps.blocking.run(prepare).await
    }

    /// Prepares a zero-filled file, by recycling a purged segment if possible. A new file is only created if at least
    /// `keep` bytes of disk space would remain free.
    async fn make(&mut self, purpose: Use, capacity: u64, keep: u64) -> Result<Option<Spare>, WalError> {
        // Retired segments have the standard size. An oversized frame needs a new file, so keep them for later.
        let fits = capacity == self.settings.segment_bytes;
        let retired = if fits { self.retired.pop_front() } else { None };
        let has_space = self.free >= capacity.saturating_add(keep);
        let (disk, folder, unique) = self.place();
        let prepare = move || {
            let spare = match retired {
                Some(retired) => segment::renew(&*disk, Spare::from(retired)),
                None if has_space => segment::prepare(&*disk, &folder, capacity, unique),
                None => return Ok(None),
            };
            match spare {
                Ok(spare) if purpose == Use::Reserve => segment::reserve(&*disk, &folder, spare, unique).map(Some),
                Err(WalError::Io { source, .. }) if source.kind() == ErrorKind::StorageFull => Ok(None),
                spare => spare.map(Some),
            }
        };
        let made = self.deps.blocking.run(prepare).await?;
        self.measure().await?;
        Ok(made)
    }

    /// Takes segments out of the log, oldest first. Each removal is synced before the next, so that a crash never
    /// leaves a gap.
    async fn retire(&mut self, segments: Vec<WalSegment>) -> Result<(), WalError> {
        for segment in segments {
            let (disk, folder, unique) = self.place();
            let fits = segment.capacity == self.settings.segment_bytes;
            let keep = fits && self.retired.len() < RETIRED_MAX && !self.shared.space.borrow().low;
            let retire = move || {
                if keep {
                    // A crash here leaves either the segment or a spare, which the next start removes.
                    segment::retire(&*disk, &folder, segment, unique).map(Some)
                } else {
                    disk.remove(&segment.path).map_err(io("removing", &segment.path))?;
                    disk.sync_dir(&folder).map_err(io("syncing", &folder))?;
                    Ok(None)
                }
            };
            self.retired.extend(self.deps.blocking.run(retire).await?);
        }
        self.measure().await
    }

    /// Reuses the previous run's reserve file, which sets space aside in case the disk fills up. The file is zeroed
    /// again, because the previous run may have started writing to it.
    async fn adopt_reserve(&mut self) -> Result<(), WalError> {
        let (disk, folder, _) = self.place();
        let capacity = self.settings.segment_bytes;
        self.reserve = self.deps.blocking.run(move || segment::find_reserve(&*disk, &folder, capacity)).await?;
        Ok(())
    }

    async fn discard(&self, spare: Spare) -> Result<(), WalError> {
        let disk = Arc::clone(&self.deps.disk);
        self.deps.blocking.run(move || spare.discard(&*disk)).await
    }

    async fn discard_retired(&mut self) -> Result<(), WalError> {
        for retired in std::mem::take(&mut self.retired) {
            self.discard(Spare::from(retired)).await?;
        }
        Ok(())
    }

    async fn measure(&mut self) -> Result<(), WalError> {
        let (disk, folder, _) = self.place();
        let free = move || disk.free_bytes(&folder).map_err(io("measuring the free space of", &folder));
        self.free = self.deps.blocking.run(free).await?;
        if self.free < self.settings.disk_reserve_bytes {
            // Retired segments are only kept for speed, so free their space.
            self.discard_retired().await?;
        }
        self.publish();
        Ok(())
    }

    fn publish(&self) {
        let before = *self.shared.space.borrow();
        // Hysteresis: leaving a state takes an eighth more free space than the threshold for entering it.
        let short = |limit: u64, already: bool| {
            let limit = if already { limit.saturating_add(limit / 8) } else { limit };
            self.free < limit
        };
        let full = self.lacks.reserve || short(self.full_bytes(), before.full);
        let low = full || self.lacks.spare || short(self.settings.disk_reserve_bytes, before.low);
        let now = DiskSpace { low, full };
        if self.shared.space.send_replace(now) == now {
            return;
        }
        match now {
            DiskSpace { full: true, .. } => tracing::error!(free = self.free, "the disk that holds the log is full"),
            DiskSpace { low: true, .. } => {
                tracing::warn!(free = self.free, "the disk that holds the log is nearly full: proposals are refused");
            }
            DiskSpace { .. } => tracing::info!(free = self.free, "the disk that holds the log has free space again"),
        }
    }

    /// Returns the amount of free space, in bytes, below which the disk counts as full.
    const fn full_bytes(&self) -> u64 {
        self.settings.disk_reserve_bytes / 4
    }

    fn place(&self) -> (Arc<dyn tamga_platform::disk::Disk>, PathBuf, [u8; 8]) {
        (Arc::clone(&self.deps.disk), self.settings.folder.clone(), random_bytes(&*self.deps.entropy))
    }
}
