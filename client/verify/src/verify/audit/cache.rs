//! The audit cache: the state that one audit run saves for the next.
//!
//! The cache is a private folder. `journal` and `head-a`/`head-b` hold the judging state as
//! [`tamga_ledger::state_cache`] writes it. `audit` names the current head and holds the findings so far. `checkpoint`
//! is the newest checkpoint seen (see `seen`), and `entries` is an index (see `index`). The cache is only as
//! trustworthy as the machine that stores it, so never accept one from someone else.
//!
//! ```text
//! append to journal, sync ─► write the inactive head, sync ─► replace `audit` (the commit point)
//!       after a crash before that, the old `audit` names the other head, whose prefix of the journal is intact
//! ```
//!
//! Any mismatch (checksum, version or election) is reported and causes a full audit. If the files may be damaged, they
//! are first renamed to `NAME.damaged`, because they show which entries an earlier run read.
//!
//! A checksum detects damage, and an *authenticated* cache ([`AuditCache::sealed`]) also detects tampering. The first
//! line of `audit` is then a keyed digest of its content. That content includes the head's digest, and the head
//! includes the journal's hash chain, so none of the three files can be changed undetected without the key.

use super::cache_error::CacheError;
use super::index::{EntryIndex, IndexHead, IndexWriter};
use super::{ReadPosition, Scratch};
use crate::verify::error::VerifyError;
use crate::verify::extends_head;
use crate::verify::open::VerifiedSource;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::audit::{Auditor, Progress};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::state::State;
use tamga_ledger::state_cache::{self, FileReader, HEAD_BYTES_MAX, Mark, SavedError};
use tamga_ledger::time::ConfirmedTime;
use tamga_ledger::tree::{TreeHead, TwinFrontier};
use tamga_platform::disk::{Disk, Open};
use tamga_platform::stored::StoredFile;

/// The maximum size of the `audit` file, which holds up to a thousand findings of a few hundred bytes each.
const FILE_BYTES_MAX: u64 = 16 << 20;
/// The buffer size for reading the audit cache's `journal` file.
const READ_BYTES: usize = 1 << 20;
/// The number of entries to audit between saves of the cache. It amounts to a few seconds of work.
const SAVE_INTERVAL_ENTRIES: u64 = 1 << 18;
const CONTEXT: &str = "tamga 2025 audit memory v1";
const VERSION: u32 = 1;

/// An audit cache: a folder that records what earlier audit runs have verified.
#[derive(Debug)]
pub struct AuditCache {
    pub(super) disk: Arc<dyn Disk>,
    pub(super) folder: PathBuf,
    every: u64,
    mark: Mark,
    slot: HeadSlot,
    /// The key that authenticates the cache, if any.
    key: Option<[u8; 32]>,
    /// The timestamp to record when the cache is saved, in milliseconds since the Unix epoch.
    now_ms: Option<u64>,
    afresh: bool,
    /// Whether audits with this cache read the identifications' confidential bodies once those are public.
    reads_bodies: bool,
    /// The latest ledger time that a cosigner's clock has confirmed, as saved by the previous audit.
    pub(super) confirmed_time: ConfirmedTime,
    /// The state that this handle last loaded or saved, as long as `mark` describes it.
    saved: Option<SavedHead>,
    /// The state that the caller has handed back with [`reuse`](Self::reuse).
    reusable: Option<Box<State>>,
    /// Present if audits with this cache keep an index of the entries.
    index: Option<IndexWriter>,
}

/// Identifies a saved state and its files.
#[derive(Debug, PartialEq, Eq)]
struct SavedHead {
    /// The digest of the head file, which includes the journal's hash chain.
    file: blake3::Hash,
    tree: TreeHead,
}

impl SavedHead {
    fn new(file: blake3::Hash, state: &State) -> Self {
        Self { file, tree: state.head() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum HeadSlot {
    A,
    B,
}

impl HeadSlot {
    const fn other(self) -> Self {
        match self {
            Self::A => Self::B,
            Self::B => Self::A,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::A => "head-a",
            Self::B => "head-b",
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct CacheIndex {
    version: u32,
    election: ElectionId,
    slot: HeadSlot,
    /// The number of ledger entries that the audit has read. The saved state covers exactly these entries.
    entries: u64,
    reading: ReadPosition,
    progress: Progress,
    #[serde(default)]
    confirmed_time: ConfirmedTime,
    /// The BLAKE3 digest of the current head file (`head-a` or `head-b`). Present only in an authenticated cache.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    head: Option<String>,
    /// When the file was saved, in milliseconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    time_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    index: Option<IndexHead>,
}

impl AuditCache {
    /// Creates a handle to the cache in `folder`, which need not exist yet.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, folder: &Path) -> Self {
        Self {
            disk,
            folder: folder.to_owned(),
            every: SAVE_INTERVAL_ENTRIES,
            mark: Mark::new(),
            slot: HeadSlot::B,
            key: None,
            now_ms: None,
            afresh: false,
            reads_bodies: true,
            confirmed_time: ConfirmedTime::default(),
            saved: None,
            reusable: None,
            index: None,
        }
    }

    /// Sets the key that authenticates the cache. Only data that was saved with the same key is accepted.
    ///
    /// Store the key next to the pinned genesis digests. Keeping it there adds no risk, because anyone who can change
    /// those digests can already make the program trust any ledger.
    #[must_use]
    pub const fn sealed(mut self, key: [u8; 32]) -> Self {
        self.key = Some(key);
        self
    }

    /// Sets the timestamp that is saved with the cache.
    #[must_use]
    pub const fn at(mut self, now_ms: u64) -> Self {
        self.now_ms = Some(now_ms);
        self
    }

    /// Makes the next audit reread all entries and save the result. The source is still checked against the newest
    /// checkpoint from earlier audits.
    #[must_use]
    pub const fn afresh(mut self) -> Self {
        self.afresh = true;
        self
    }

    /// Makes audits with this cache ignore confidential bodies, so that they continue across the Voting seal instead of
    /// starting again. The result is the same, but the verdicts that depend on a voter's identity are taken on trust,
    /// as they are from any source that withholds the bodies. The report says so.
    #[must_use]
    pub const fn without_bodies(mut self) -> Self {
        self.reads_bodies = false;
        self
    }

    /// Makes audits with this cache keep an [`EntryIndex`].
    #[must_use]
    pub fn with_index(mut self) -> Self {
        self.index = Some(IndexWriter::default());
        self
    }

    /// Opens the index of the entries that earlier runs have read, if they kept one for this election.
    #[must_use]
    pub fn open_index(&self, election: &ElectionId) -> Option<EntryIndex> {
        let file = self.file().ok().flatten().filter(|file| file.version == VERSION && file.election == *election)?;
        EntryIndex::open(&*self.disk, &self.folder, file.index?)
    }

    /// Adds entries that start at the leaf `first` to the index. The next save must cover exactly those noted so far.
    pub(in crate::verify) fn note_entries(&mut self, first: u64, entries: &[Vec<u8>]) {
        self.index.iter_mut().for_each(|index| index.add(first, entries));
    }

    /// Resumes the audit that [`keep`](Self::keep) saved, for a caller that reads the entries itself. Returns `None`,
    /// and starts the cache again, unless `ledger` extends that audit. The state shares no file with its copies.
    pub(in crate::verify) fn resume(&mut self, ledger: &VerifiedSource<'_>) -> Option<Auditor> {
        let loaded = self.file().ok().flatten().and_then(|file| self.load_file(file, ledger, None).ok());
        let Some((state, progress, _)) = loaded.filter(|(state, ..)| extends_head(ledger, &state.head()).is_ok())
        else {
            self.forget();
            return None;
        };
        Some(Auditor::resumed(ledger.trust.clone(), state, progress).with_confirmed_time(self.confirmed_time))
    }

    /// Saves an audit without confidential bodies, for [`resume`](Self::resume).
    ///
    /// # Errors
    /// Fails if the cache's files cannot be written.
    pub(in crate::verify) fn keep(&mut self, auditor: &Auditor) -> io::Result<()> {
        self.save(auditor, &ReadPosition { confidential: false, ..ReadPosition::new() })
    }

    /// Hands back the state that the last audit with this handle returned, so that the next one need not load it. A
    /// national state has over 100 MB. It is ignored unless the cache's files still hold exactly that state.
    pub(in crate::verify) fn reuse(&mut self, state: State) {
        self.reusable = state.ids_failure().is_none().then(|| Box::new(state));
    }

    /// Returns the position from which an audit with this cache starts if nothing is saved.
    pub(super) const fn first_position(&self) -> ReadPosition {
        ReadPosition { confidential: self.reads_bodies, ..ReadPosition::new() }
    }

    /// Returns when the cache was last saved, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn time_ms(&self) -> Option<u64> {
        self.file().ok().flatten()?.time_ms
    }

    /// Sets how many entries the audit reads between saves of its progress.
    #[must_use]
    pub const fn saving_every(mut self, entries: u64) -> Self {
        self.every = entries;
        self
    }

    pub(super) const fn every(&self) -> u64 {
        self.every
    }

    /// Returns the number of entries that earlier runs verified, or `None` if there is no usable cache.
    #[must_use]
    pub fn entries(&self) -> Option<u64> {
        self.file().ok().flatten().map(|file| file.entries)
    }

    /// Discards the cache, so that the next run starts from the beginning.
    ///
    /// # Errors
    /// Fails if the cache's files cannot be removed or the folder cannot be synced.
    pub fn discard(&self) -> io::Result<()> {
        self.forget_seen()?;
        match self.disk.remove(&self.folder.join("audit")) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            Err(_) => Ok(()),
            Ok(()) => self.disk.sync_dir(&self.folder),
        }
    }

    /// Returns scratch space for a run, inside the cache's folder.
    pub(super) fn scratch(&self) -> io::Result<Scratch> {
        self.disk.create_dir_all(&self.folder)?;
        Ok(Scratch::new(Arc::clone(&self.disk), &self.folder))
    }

    /// Renames the saved state's files, so that the next save does not overwrite them. `audit` goes last: after a
    /// crash, the next run finds the cache damaged again and renames the rest.
    pub(super) fn set_aside(&self) -> io::Result<()> {
        for name in ["journal", HeadSlot::A.name(), HeadSlot::B.name(), "audit"] {
            StoredFile::new(&*self.disk, self.folder.join(name)).set_aside()?;
        }
        self.disk.sync_dir(&self.folder)
    }

    /// Like [`discard`](Self::discard), but sets the files aside if the index is damaged.
    pub(crate) fn discard_or_set_aside(&self) -> io::Result<()> {
        if self.file().is_err_and(|why| why.is_damage()) {
            self.set_aside()?;
        }
        self.discard()
    }

    /// Makes the next save rewrite the cache's files from the start.
    pub(in crate::verify) fn forget(&mut self) {
        self.index.iter_mut().for_each(|index| *index = IndexWriter::default());
        self.mark = Mark::new();
        self.saved = None;
    }

    /// Loads the last run's state for this ledger, or returns `None` if there is none.
    ///
    /// # Errors
    /// Fails if the cache cannot be used. The error says why.
    pub(super) fn load(
        &mut self,
        ledger: &VerifiedSource<'_>,
    ) -> Result<Option<(State, Progress, ReadPosition)>, CacheError> {
        if self.afresh {
            return Ok(None);
        }
        let Some(file) = self.file()? else { return Ok(None) };
        let (state, found, mut reading) = self.load_file(file, ledger, self.scratch().ok())?;
        if !self.reads_bodies {
            return Ok(Some((state, found, ReadPosition { confidential: false, ..reading })));
        }
        // Nodes erase confidential bodies after the retention period, and a full rerun would not bring those back.
        let erased = state.retention_end_ms().is_some() && reading.confidential && found.findings_total() == 0;
        if found.withheld > 0 && !erased && bodies_public(ledger) {
            return Err(CacheError::BodiesPublic);
        }
        // If no earlier entry needed its body, ask for bodies again. Otherwise this run would skip bodies that have
        // become public, and the next one would have to start over.
        reading.confidential |= found.withheld == 0 && reading.next < ledger.size().get();
        Ok(Some((state, found, reading)))
    }

    /// Loads the previous audit's state for comparison with the source's ledger, which need not be an extension of the
    /// ledger audited then. Returns `None` if no audit of this election has saved a state.
    pub(super) fn load_for_comparison(
        &mut self,
        ledger: &VerifiedSource<'_>,
    ) -> Result<Option<(State, Progress)>, VerifyError> {
        match self
            .file()
            .and_then(|file| file.map(|file| self.load_file(file, ledger, self.scratch().ok())).transpose())
        {
            Ok(loaded) => Ok(loaded.map(|(state, progress, _)| (state, progress))),
            Err(CacheError::Other) => Ok(None),
            Err(_) => Err(VerifyError::CacheDamaged(self.folder.clone())),
        }
    }

    fn load_file(
        &mut self,
        file: CacheIndex,
        ledger: &VerifiedSource<'_>,
        scratch: Option<Scratch>,
    ) -> Result<(State, Progress, ReadPosition), CacheError> {
        let election = ledger.trust.election_id();
        if file.version != VERSION || file.election != *election {
            return Err(CacheError::Other);
        }
        let path = self.folder.join(file.slot.name());
        let head = self.disk.read(&path, HEAD_BYTES_MAX).map_err(CacheError::damaged)?;
        let digest = blake3::hash(&head);
        if self.key.is_some() && file.head.as_deref() != Some(digest.to_hex().as_str()) {
            return Err(CacheError::Changed);
        }
        let (state, mark) = self.load_state(&head, digest, election, scratch)?;
        if state.size().get() != file.entries || file.reading.next != file.entries {
            return Err(CacheError::Contradictory);
        }
        self.mark = mark;
        self.slot = file.slot;
        self.saved = Some(SavedHead::new(digest, &state));
        self.confirmed_time = file.confirmed_time;
        self.index = self.index.as_ref().map(|_| IndexWriter::resume(file.index, file.entries));
        Ok((state, file.progress, file.reading))
    }

    /// Returns the state that a head file describes, from memory if possible and otherwise from the journal.
    fn load_state(
        &mut self,
        head: &[u8],
        digest: blake3::Hash,
        election: &ElectionId,
        scratch: Option<Scratch>,
    ) -> Result<(State, Mark), CacheError> {
        if let Some(state) = self.reusable.take().filter(|state| self.saved == Some(SavedHead::new(digest, state))) {
            return Ok((*state, self.mark.clone()));
        }
        let journal = self.disk.open(&self.folder.join("journal"), Open::Read).map_err(CacheError::damaged)?;
        let mut reader = io::BufReader::with_capacity(READ_BYTES, FileReader::new(journal.as_ref()));
        let scratch = scratch.and_then(|scratch| scratch.file().ok());
        let loaded = state_cache::load_aside(head, &mut reader, election, scratch).map_err(|error| match error {
            SavedError::Version { .. } => CacheError::Other,
            error => CacheError::damaged(error),
        })?;
        Ok((loaded.state, loaded.mark))
    }

    fn file(&self) -> Result<Option<CacheIndex>, CacheError> {
        let path = self.folder.join("audit");
        let bytes = match self.disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(CacheError::damaged(format_args!("{}: {error}", path.display()))),
        };
        let damaged = || CacheError::damaged(path.display());
        let (sum, json) = bytes.split_at_checked(65).ok_or_else(damaged)?;
        if sum != self.sum_line(json).as_bytes() {
            return Err(if self.key.is_some() { CacheError::Changed } else { damaged() });
        }
        serde_json::from_slice(json)
            .map(Some)
            .map_err(|error| CacheError::damaged(format_args!("{}: {error}", path.display())))
    }

    fn sum_line(&self, json: &[u8]) -> String {
        // Derive a dedicated key, in case the same bytes are used for something else.
        let hasher = match self.key {
            Some(key) => blake3::Hasher::new_keyed(&blake3::derive_key(CONTEXT, &key)),
            None => blake3::Hasher::new_derive_key(CONTEXT),
        };
        format!("{}\n", { hasher }.update(json).finalize().to_hex())
    }

    /// Saves the audit's progress. It is durable when this returns.
    pub(super) fn save(&mut self, auditor: &Auditor, reading: &ReadPosition) -> io::Result<()> {
        // A save that fails halfway leaves `mark` ahead of the head file.
        self.saved = None;
        self.disk.create_dir_all(&self.folder)?;
        let journal = self.disk.open(&self.folder.join("journal"), Open::ReadWrite)?;
        self.disk.sync_dir(&self.folder)?;
        let head = loop {
            let step = auditor.state().save(&self.mark, None);
            journal.write_all_at(&step.append, step.at)?;
            self.mark = step.mark;
            if let Some(head) = step.head {
                break head;
            }
        };
        if let Some(why) = auditor.state().ids_failure() {
            return Err(io::Error::other(why.to_owned()));
        }
        journal.sync_data()?;
        let index = self.index.as_mut().map(|index| index.save(&*self.disk, &self.folder, auditor.state().frontier()));
        let index = index.transpose()?.flatten();
        let slot = self.slot.other();
        self.disk.replace(&self.folder.join(slot.name()), &head)?;
        let digest = blake3::hash(&head);
        let file = CacheIndex {
            version: VERSION,
            election: *auditor.trust().election_id(),
            slot,
            entries: auditor.state().size().get(),
            reading: ReadPosition { next: auditor.state().size().get(), ..*reading },
            progress: auditor.progress().of_ledger(),
            confirmed_time: auditor.confirmed_time(),
            head: self.key.map(|_| digest.to_hex().to_string()),
            time_ms: self.now_ms,
            index,
        };
        self.commit(&file)?;
        self.slot = slot;
        self.saved = Some(SavedHead::new(digest, auditor.state()));
        Ok(())
    }

    /// Writes the index again if it is damaged or missing, provided that the saved audit has reached the checkpoint and
    /// `frontier` is its state's. No entry is judged again, because the source may have erased their bodies.
    pub(super) fn repair_index(
        &mut self,
        ledger: &VerifiedSource<'_>,
        frontier: &TwinFrontier,
        progress: impl FnMut(u64, u64),
    ) -> io::Result<()> {
        let is_intact = || self.open_index(ledger.trust.election_id()).and_then(|index| index.scan(|_| ())).is_some();
        if self.index.is_none() || is_intact() {
            return Ok(());
        }
        let Some(file) = self.file().ok().flatten().filter(|file| file.entries == ledger.size().get()) else {
            return Ok(());
        };
        // If the source fails now, the next audit tries again.
        let Ok(mut writer) = IndexWriter::from_ledger(ledger, progress) else { return Ok(()) };
        let index = writer.save(&*self.disk, &self.folder, frontier)?;
        self.commit(&CacheIndex { index, ..file })?;
        self.index = Some(writer);
        Ok(())
    }

    /// Replaces the file `audit`, which is the cache's commit point.
    fn commit(&self, file: &CacheIndex) -> io::Result<()> {
        let json = serde_json::to_vec(file).map_err(io::Error::other)?;
        self.disk.replace(&self.folder.join("audit"), &[self.sum_line(&json).as_bytes(), &json].concat())
    }
}

/// Whether the source currently serves confidential bodies.
fn bodies_public(ledger: &VerifiedSource<'_>) -> bool {
    let size = ledger.size();
    ledger.files.confidential(0, size).is_ok_and(|bodies| bodies.is_some())
}
