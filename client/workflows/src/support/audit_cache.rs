//! The audit cache, which lets `results`, `unit`, `anomalies` and `export` resume from the last audit.
//!
//! Each pinned election (`tamga trust`) has a folder in the system's cache directory, unless `--memory` names another.
//! The cache is authenticated with a key stored next to the pinned digests and readable only by this user. Anyone who
//! can change that folder could change the pinned digest too. If the key is missing or different, or the cache was
//! modified, the whole ledger is read again.
//!
//! The cache also holds the newest checkpoint that was seen. An older state is an error unless the user asks for one.

use super::checkpoint_view::{CheckpointView, EarlierAudit};
use super::pins::Pins;
use super::session::Session;
use super::source::is_removed_node;
use crate::support::options::AuditCacheOptions;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::audit::Report;
use tamga_ledger::tree::TreeSize;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk, LockGuard, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_platform::paths::{cache_folder, config_folder};
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::verify::{
    AuditCache, AuditOutcome, FailedAudit, FollowError, Follower, SoundLedger, VerifiedSource, VerifyError,
};

const CACHE_KEY_FILE: &str = "memory.key";
/// The subfolder that caches one earlier state of the ledger: the one that the user most recently asked for.
const EARLIER_FOLDER: &str = "earlier";

/// An election's audit cache, locked for one process.
struct LockedCache {
    memory: AuditCache,
    /// A second cache, for the ledger's state at a point before the latest checkpoint.
    earlier: AuditCache,
    lock: Option<LockGuard>,
}

/// Opens the audit cache. Returns `None` if the election is not pinned, or if the cache is in use or cannot be written.
/// The source must then still continue the checkpoint that the cache has saved.
fn open_cache(cache: &AuditCacheOptions, opened: &VerifiedSource<'_>) -> Result<Option<LockedCache>, VerifyError> {
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let election = opened.trust.election_id();
    let Some(folder) = find_folder(cache, opened) else { return Ok(None) };
    let memory = AuditCache::new(Arc::clone(&disk), &folder).at(SystemClock.now_ms()).with_index();
    let earlier = AuditCache::new(Arc::clone(&disk), &folder.join(EARLIER_FOLDER));
    if cache.memory.is_some() {
        return Ok(Some(LockedCache { memory, earlier, lock: None }));
    }
    if Pins::read(&*disk).is_ok_and(|pins| pins.has(election))
        && let Some(key) = load_cache_key(&*disk).map_err(VerifyError::Stored)?
        && let Ok(lock) = lock_folder(&*disk, &folder)
    {
        return Ok(Some(LockedCache { memory: memory.sealed(key), earlier: earlier.sealed(key), lock }));
    }
    // A service's user may have no access to any home folder, and then has no cache.
    if folder.exists() {
        memory.require_continuation(opened)?;
    }
    Ok(None)
}

/// Gives `opened` the index of the entries that earlier audits have read, if there is one. It needs no lock, because
/// its reader checks it.
pub(crate) fn attach_index(cache: &AuditCacheOptions, opened: &VerifiedSource<'_>, session: &Session) {
    let open = || {
        let folder = find_folder(cache, opened).filter(|folder| folder.exists())?;
        let mut memory = AuditCache::new(Arc::clone(session.disk()), &folder);
        if cache.memory.is_none() {
            memory = memory.sealed(load_cache_key(&**session.disk()).ok()??);
        }
        memory.open_index(opened.trust.election_id())
    };
    if let Some(index) = open() {
        opened.index.get_or_init(|| index);
    }
}

fn find_folder(cache: &AuditCacheOptions, opened: &VerifiedSource<'_>) -> Option<PathBuf> {
    let own_folder = || Some(cache_folder()?.join("audits").join(opened.trust.election_id().to_string()));
    cache.memory.clone().or_else(own_folder)
}

/// Returns the reason why the source's state is known not to be the current one, if there is any.
fn find_staleness(cache: &AuditCacheOptions, opened: &VerifiedSource<'_>) -> Result<Option<VerifyError>, VerifyError> {
    let folder = find_folder(cache, opened).filter(|folder| folder.exists());
    let seen = folder.map(|folder| AuditCache::new(Arc::new(OsDisk), &folder).seen_size(&opened.trust));
    let place = opened.files.source().name().to_owned();
    Ok(match seen.transpose()?.flatten().filter(|seen| *seen > opened.size()) {
        Some(seen) => Some(VerifyError::Outdated { place, shown: opened.size(), seen }),
        None => is_removed_node(opened).then_some(VerifyError::RemovedNode(place)),
    })
}

/// Fails if the source's state is known not to be the current one, for a command that audits nothing.
pub(crate) fn require_current(opened: &VerifiedSource<'_>) -> Result<(), VerifyError> {
    find_staleness(&AuditCacheOptions::default(), opened)?.map_or(Ok(()), Err)
}

fn lock_folder(disk: &dyn Disk, folder: &Path) -> io::Result<Option<LockGuard>> {
    disk.create_dir_all(folder)?;
    match disk.lock(&folder.join("lock")) {
        Err(error) if error.kind() == io::ErrorKind::Unsupported => Ok(None),
        lock => lock.map(Some),
    }
}

/// Returns this user's secret key for the audit cache, creating it on first use, or `None` if it cannot be created.
pub fn load_cache_key(disk: &dyn Disk) -> Result<Option<[u8; 32]>, StoredError> {
    let Some(folder) = config_folder() else { return Ok(None) };
    let file = StoredFile::new(disk, folder.join(CACHE_KEY_FILE));
    let create = || Some(random_bytes::<32>(&OsEntropy)).filter(|key| file.write(key).is_ok());
    Ok(file.read_with(|bytes| <[u8; 32]>::try_from(bytes).ok())?.or_else(create))
}

/// One audit by a command, with the user's cache.
pub(crate) struct CommandAudit<'a> {
    opened: &'a VerifiedSource<'a>,
    options: &'a AuditCacheOptions,
    session: &'a Session,
    follower: Follower,
    /// When the cache was saved before this audit.
    cached_ms: Option<u64>,
    staleness: Option<VerifyError>,
    lock: Option<LockGuard>,
}

impl<'a> CommandAudit<'a> {
    /// Prepares an audit of `opened`, which also returns the state at the ledger size `earlier`, if one is given.
    pub(crate) fn new(
        opened: &'a VerifiedSource<'a>,
        options: &'a AuditCacheOptions,
        earlier: Option<TreeSize>,
        session: &'a Session,
    ) -> Result<Self, VerifyError> {
        let locked = open_cache(options, opened)?;
        let wants_past = options.past || earlier.is_some_and(|size| size <= opened.size());
        let staleness = if wants_past { None } else { find_staleness(options, opened)? };
        let cached_ms = locked.as_ref().and_then(|locked| locked.memory.time_ms());
        let (caches, lock) = locked.map(|locked| ((locked.memory, locked.earlier), locked.lock)).unzip();
        let election = *opened.trust.election_id();
        let follower = match (earlier, caches) {
            (None, Some((cache, _))) if options.afresh => Follower::with_full_audit(election, Some(cache.afresh())),
            (None, caches) => Follower::with_full_audit(election, caches.map(|(cache, _)| cache)),
            (Some(size), Some((cache, _))) if options.afresh => {
                cache.require_continuation(opened)?;
                Follower::with_earlier_state(election, size, None)
            }
            (Some(size), caches) => Follower::with_earlier_state(election, size, caches),
        };
        Ok(Self { opened, options, session, follower, cached_ms, staleness, lock: lock.flatten() })
    }

    /// Returns the sound ledger or the failed audit, with a summary of the checkpoint for display.
    pub(super) fn follow(mut self) -> Result<(Result<SoundLedger, Box<FailedAudit>>, CheckpointView), VerifyError> {
        let bar = self.session.progress("auditing entries");
        match bar.run(|progress| self.follower.catch_up_to(self.opened, progress)) {
            Ok(ledger) => self.finish(ledger.report()).map(|checkpoint| (Ok(ledger), checkpoint)),
            Err(FollowError::Unsound(failed)) => {
                self.finish(&failed.report).map(|checkpoint| (Err(failed), checkpoint))
            }
            Err(FollowError::Verify(error)) => Err(error),
        }
    }

    /// Like [`follow`](Self::follow), but returns the state even if the audit fails. Only `tamga audit` needs that.
    pub(crate) fn run(mut self) -> Result<(AuditOutcome, CheckpointView), VerifyError> {
        let bar = self.session.progress("auditing entries");
        let audited = bar.run(|progress| self.follower.audit(self.opened, progress))?;
        self.finish(&audited.report).map(|checkpoint| (audited, checkpoint))
    }

    /// Releases the cache, and summarises the checkpoint. If the audit resumed, the summary says from when.
    fn finish(self, report: &Report) -> Result<CheckpointView, VerifyError> {
        drop(self.lock);
        // An older source is still audited, because it may contradict the newer one, and that matters more.
        if let Some(staleness) = self.staleness.filter(|_| report.is_ledger_sound()) {
            return Err(staleness);
        }
        attach_index(self.options, self.opened, self.session);
        let entries = report.entries_before;
        let from_audit = (entries > 0).then_some(EarlierAudit { entries, time_ms: self.cached_ms });
        Ok(CheckpointView { from_audit, ..CheckpointView::new(&self.opened.checkpoint, &self.opened.trust) })
    }
}

/// Returns the audited ledger, or `None` if it fails its audit. Prints no findings.
pub fn find_sound_ledger(
    opened: &VerifiedSource<'_>,
    options: &AuditCacheOptions,
    session: &Session,
) -> Result<Option<SoundLedger>, VerifyError> {
    Ok(CommandAudit::new(opened, options, None, session)?.follow()?.0.ok())
}
