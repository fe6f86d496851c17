//! Moments: saved past states that people refer to, such as "the results as of 21:00" or "before the court's decision".
//!
//! The last checkpoint before each full hour is saved, as are those before and after each legal act and each seal.
//! While protocols arrive, so is the last one before each quarter of an hour, so that readers can quote recent figures.
//! Each is saved with its figures, so that every page can be shown as it was. Moments are stored on disk
//! (`moment_files`), and memory holds only a summary of each and the few most recently used. Simulations and mirrors
//! keep all of them in memory.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;

use lru::LruCache;
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::tally::ContestFigures;
use tamga_ledger::verdict::FlagCode;
use tamga_platform::calendar::parse_utc;
use tamga_platform::disk::Disk;

use crate::moment_files::MomentFiles;
use crate::record_index::{Line, Lists};
use crate::view::ActView;
use crate::{CheckpointInfo, Ledger, PublishedState};

/// The maximum number of snapshots kept on disk. The oldest are removed first.
const KEPT_MAX: usize = 256;
/// The maximum number of snapshots kept when they are stored in memory instead of on disk.
pub const KEPT_IN_MEMORY_MAX: usize = 96;
/// The maximum number of snapshots that are cached in memory after being loaded from disk. The current state does not
/// count towards this limit. No page needs more than two snapshots.
const OPEN_MAX: NonZeroUsize = NonZeroUsize::new(2).unwrap();
const HOUR_MS: u64 = 3_600_000;
/// The interval between snapshots while stations are submitting protocols, in ms.
pub const COUNTING_INTERVAL_MS: u64 = HOUR_MS / 4;
/// The length of a day, in ms.
pub(crate) const DAY_MS: u64 = 24 * HOUR_MS;

/// Stores snapshots ("moments") of earlier published states, such as the results as of 21:00.
#[derive(Debug)]
pub struct Moments {
    files: MomentFiles,
    index: RwLock<MomentIndex>,
    open: Mutex<LruCache<u64, Arc<PublishedState>>>,
    /// A lock that allows only one snapshot to be loaded at a time, because loading needs several times the memory of
    /// the snapshot itself.
    loading: Mutex<()>,
}

#[derive(Debug, Default)]
struct MomentIndex {
    last: Option<Arc<PublishedState>>,
    /// A summary of each saved snapshot, in ascending order of ledger size.
    moments: Vec<CheckpointInfo>,
    /// The total number of hand and machine protocols in the last view that was selected for a snapshot.
    protocols_saved: u32,
    /// The number of times that this index has been locked for writing.
    revision: u64,
}

/// Counts the legal acts and stage seals that a checkpoint covers. These are the records that can change results
/// abruptly.
fn decisions(published: &PublishedState) -> u64 {
    let by_kind = &published.view.counts.by_kind;
    [Kind::LegalAct, Kind::Seal].iter().filter_map(|kind| by_kind.get(kind)).flatten().sum()
}

impl Default for Moments {
    fn default() -> Self {
        Self::new(None)
    }
}

impl Moments {
    /// Creates a store of snapshots in `folder`, or in memory if `folder` is `None`, as in simulations.
    #[must_use]
    pub fn new(folder: Option<(Arc<dyn Disk>, PathBuf)>) -> Self {
        let files = folder.map_or_else(MomentFiles::default, |(disk, folder)| MomentFiles::Folder(disk, folder));
        Self { files, index: RwLock::default(), open: Mutex::new(LruCache::new(OPEN_MAX)), loading: Mutex::default() }
    }

    /// Returns a number that changes whenever the list of snapshots, or the meaning of a time of day, may have changed.
    pub fn revision(&self) -> u64 {
        self.index.read().revision
    }

    fn change_index(&self) -> RwLockWriteGuard<'_, MomentIndex> {
        let mut index = self.index.write();
        index.revision += 1;
        index
    }

    /// Loads the list of snapshots that were saved before the program last restarted. May block on I/O.
    pub fn open(&self) {
        match self.files.open() {
            Ok(found) => self.change_index().moments = found,
            Err(error) => tracing::warn!(%error, "pages of earlier moments cannot be kept"),
        }
    }

    /// Records a newly published checkpoint, and returns any states that are now due to be saved as snapshots. The
    /// caller should pass each of them to [`keep`](Self::keep).
    pub fn follow(&self, next: &Arc<PublishedState>) -> Vec<Arc<PublishedState>> {
        let mut index = self.change_index();
        if index.last.as_ref().is_some_and(|last| last.checkpoint.size == next.checkpoint.size) {
            return Vec::new();
        }
        let Some(last) = index.last.replace(Arc::clone(next)) else { return Vec::new() };
        let hour = |published: &PublishedState| published.sequenced_ms / HOUR_MS;
        let decided = decisions(&last) != decisions(next);
        let quarter = |published: &PublishedState| published.sequenced_ms / COUNTING_INTERVAL_MS;
        let protocols = last.view.results.hand_protocols.n + last.view.results.machine_protocols.n;
        let has_counted = protocols != index.protocols_saved && quarter(&last) != quarter(next);
        let before = (decided || has_counted || hour(&last) != hour(next)).then_some(last);
        if before.is_some() {
            index.protocols_saved = protocols;
        }
        before.into_iter().chain(decided.then(|| Arc::clone(next))).collect()
    }

    /// Saves a published state so that it can be shown later. May block on I/O.
    pub fn keep(&self, published: &Arc<PublishedState>) {
        let size = published.checkpoint.size.get();
        if self.index.read().moments.iter().any(|moment| moment.size == size) {
            return;
        }
        if let Err(error) = self.files.put(published) {
            tracing::warn!(%error, size, "this moment is not kept: pages cannot be shown as they were then");
            return;
        }
        let mut index = self.change_index();
        let place = index.moments.partition_point(|moment| moment.size < size);
        index.moments.insert(place, CheckpointInfo::new(published));
        let most = if matches!(self.files, MomentFiles::Memory(_)) { KEPT_IN_MEMORY_MAX } else { KEPT_MAX };
        let oldest = (index.moments.len() > most).then(|| index.moments.remove(0));
        drop(index);
        if let Some(Err(error)) = oldest.map(|oldest| self.files.remove(oldest.size)) {
            tracing::warn!(%error, "an old moment could not be removed");
        }
    }

    /// Records the latest published checkpoint. Its timestamp serves as "now" when a time of day such as `21:00` is
    /// resolved to a snapshot.
    pub fn reach(&self, latest: &Arc<PublishedState>) {
        self.change_index().last = Some(Arc::clone(latest));
    }

    /// Finds the saved snapshot that `asked` refers to, and returns its ledger size.
    ///
    /// `asked` is a ledger size, a timestamp like `2025-11-30T15:00:00Z`, or a local time of day like `21:00`. A time
    /// of day means its most recent occurrence. Either kind of time selects the latest snapshot taken at or before it.
    pub fn find(&self, asked: &str) -> Option<u64> {
        let index = self.index.read();
        let now = index.last.as_ref()?;
        let until_ms = match parse_time_of_day(asked) {
            Some(of_day_ms) => {
                let offset_ms = now.view.supplement.zone.offset_ms();
                let local = now.sequenced_ms.saturating_add_signed(offset_ms);
                let today = local - local % DAY_MS + of_day_ms;
                (if today > local { today.checked_sub(DAY_MS)? } else { today })
                    .checked_add_signed(offset_ms.saturating_neg())?
            }
            None if asked.len() > 12 => parse_utc(asked)?,
            None => {
                let size: u64 = asked.parse().ok()?;
                let known = now.checkpoint.size.get() == size || index.moments.iter().any(|moment| moment.size == size);
                return known.then_some(size);
            }
        };
        index.moments.iter().rev().find(|moment| moment.sequenced_ms <= until_ms).map(|moment| moment.size)
    }

    /// Returns the ledger size of the default baseline snapshot for the "changes" page. This is the 21:00 snapshot if
    /// there is one, and otherwise the oldest snapshot.
    pub fn usual(&self) -> Option<u64> {
        self.find(SINCE).or_else(|| self.index.read().moments.first().map(|first| first.size))
    }

    /// Returns the snapshot saved at this ledger size, if it is in memory.
    pub fn loaded(&self, size: u64) -> Option<Arc<PublishedState>> {
        let latest = self.index.read().last.clone().filter(|latest| latest.checkpoint.size.get() == size);
        latest.or_else(|| self.open.lock().get(&size).cloned())
    }

    /// Returns the snapshot saved at this ledger size, if its root hashes still match the ledger. Only one snapshot is
    /// loaded at a time. May block on I/O.
    pub fn read(&self, size: u64, ledger: &dyn Ledger) -> Option<Arc<PublishedState>> {
        if let Some(loaded) = self.loaded(size) {
            return Some(loaded);
        }
        let _loading = self.loading.lock();
        // Another reader may have loaded it while this one waited.
        if let Some(loaded) = self.loaded(size) {
            return Some(loaded);
        }
        let found = self.files.get(size)?;
        if !ledger.has(&found.checkpoint) {
            return None;
        }
        self.open.lock().put(size, Arc::clone(&found));
        Some(found)
    }

    /// Returns the ledger size and time of the snapshot at `size`, or else of the newest snapshot.
    pub(crate) fn at_or_newest(&self, size: u64) -> Option<(u64, u64)> {
        let moments = &self.index.read().moments;
        let moment = moments.iter().rfind(|moment| moment.size == size).or(moments.last())?;
        Some((moment.size, moment.sequenced_ms))
    }

    /// Returns a summary of each saved snapshot, in ascending order of ledger size.
    pub fn all(&self) -> Vec<CheckpointInfo> {
        self.index.read().moments.clone()
    }
}

/// Formats an instant as a local time of day, such as `21-00`.
pub(crate) fn clock(zone: Zone, ms: u64) -> String {
    zone.local(ms).hour_minute().replace(':', "-")
}

/// Parses `21:00` or `21-00` as milliseconds since midnight.
fn parse_time_of_day(text: &str) -> Option<u64> {
    let (hours, minutes) = text.split_once([':', '-'])?;
    let (hours, minutes): (u64, u64) = (hours.parse().ok()?, minutes.parse().ok()?);
    (hours < 24 && minutes < 60).then_some(hours * HOUR_MS + minutes * 60_000)
}

/// By default, the page of changes in the results shows what has changed since this time of day. Domestic polling
/// stations have closed by then.
const SINCE: &str = "21:00";

/// The changes between two published checkpoints.
pub struct Changes<'a> {
    /// The legal acts recorded between the two checkpoints.
    pub acts: Vec<&'a ActView>,
    /// The corrected protocols and recounts that were recorded between the two checkpoints being compared.
    pub corrections: Vec<Line>,
    /// The earlier and current results of each constituency whose counts, reporting progress or seats have changed.
    pub moved: Vec<(Option<&'a ContestFigures>, &'a ContestFigures)>,
}

impl<'a> Changes<'a> {
    /// Computes the changes from `then` to `now`.
    #[must_use]
    pub fn between(then: &'a PublishedState, now: &'a PublishedState, lists: &Lists) -> Self {
        let range = then.checkpoint.size.get()..now.checkpoint.size.get();
        let corrects = |line: &&Line| {
            let recount =
                line.detail.checked_sub(1).and_then(ProtocolBasis::from_number) == Some(ProtocolBasis::Recount);
            let replaces = line.remarks().any(|code| code == FlagCode::Correction as u16);
            range.contains(&line.leaf) && line.verdict < 2 && (recount || replaces)
        };
        let before = &then.view.results.constituencies;
        let pair = |row: &'a ContestFigures| (before.iter().find(|one| one.constituency == row.constituency), row);
        Self {
            acts: now.view.decisions.acts.iter().filter(|act| range.contains(&act.leaf)).collect(),
            corrections: lists.kind(Kind::Protocol).iter().filter(corrects).copied().collect(),
            moved: now.view.results.constituencies.iter().map(pair).filter(|(then, now)| *then != Some(now)).collect(),
        }
    }
}
