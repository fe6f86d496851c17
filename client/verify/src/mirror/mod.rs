//! A verified static copy of a ledger that any web server can serve. Everything is audited before it is published, and
//! the checkpoint is published last.
//!
//! | file | contents |
//! |---|---|
//! | `mod` | the steps of an update |
//! | `batch` | replaces many files with few syncs |
//! | `damage` | tells damage in the published files from a false source |
//! | `documents` | copies the public files that records name |
//! | `layered` | a view of the published files together with the newly downloaded ones |
//! | `pacing` | defers the tables and the longest pages, which almost every protocol changes |
//! | `page_writer` | the interface through which a site writes its files |
//! | `publish` | moves files into place and cleans up |
//! | `retention` | withdraws and erases the confidential bodies after the retention period |
//! | `site` | [`SiteGenerator`]: generates the HTML pages; `tamga` uses it to write the same site as nodes |
//! | `tables` | writes the result tables |
//!
//! ```text
//! download into WORK/incoming ─► verify genesis, decisions and checkpoint ─► check that it extends the mirror
//!     ─► audit ─► move files into place ─► publish the checkpoint
//! ```
//!
//! A crash or failure before the last step leaves the previous copy published and intact. An interrupted audit
//! starts over, or the source could swap the files that were already audited. The pages are computed here, because a
//! node's are not signed.
//!
//! Every file in the published folder has been verified, including those left by an interrupted update. A tile or
//! bundle is never overwritten. Downloaded data that fails verification is discarded, except for its checkpoint.

mod batch;
mod damage;
mod documents;
mod layered;
mod pacing;
mod page_writer;
mod publish;
mod retention;
mod site;
mod tables;

use batch::FileBatch;
pub use page_writer::PageWriter;
pub use site::{Put, SiteGenerator};

use crate::documents::{CopiedDocuments, PresentFiles};
use crate::source::{
    DirectorySource, ListedFiles, Resource, Source, SourceError, bodies_are_erased, bodies_belong, download_with_base,
    merge_signatures,
};
use crate::verify::{
    AuditCache, FailureKind, FollowError, Follower, Refutation, VerifiedSource, VerifyError, check_extends,
};
use damage::check_whole;
use layered::LayeredSource;
use pacing::FullUpdate;
use std::io;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use tamga_ledger::audit::Report;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::{SignedNote, VerifiedCheckpoint};
use tamga_ledger::results::ResultsTracker;
use tamga_ledger::state::State;
use tamga_ledger::succession::Link;
use tamga_ledger::tree::{TILE_WIDTH, TileKind, TilePath, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::disk::Disk;

/// The current stage of a mirror update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpdateStep {
    /// The mirror is fetching the ledger's files.
    Fetching,
    /// The mirror is auditing the ledger's entries.
    Auditing,
    /// The mirror is moving the new files into its public folder.
    Publishing,
}

/// The reason a mirror was not updated. The published copy is unchanged.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("mirror")]
pub enum MirrorError {
    /// The source could not be read, or its data failed verification.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The audit found violations, so the source's data was not published.
    #[error(
        "the audit found discrepancies ({}), so the mirror was not updated. The first: {}",
        .0.findings_total, first_finding(.0)
    )]
    Refuted(Box<Report>),
    /// Some of the source's files are missing or have extra data, but nothing contradicts what was signed.
    #[error("some checks could not be completed, so the mirror was not updated. The first: {}", first_finding(.0))]
    Incomplete(Box<Report>),
    /// A file from the source contradicts the version that the mirror has already published.
    #[error("the source's {0} does not extend what is already published; the mirror was not updated")]
    Rewritten(String),
    /// The source has fewer entries than the mirror.
    #[error("the source has {there} entries and the mirror has {here}: the source is behind, so nothing was changed")]
    Behind {
        /// The number of entries that the mirror has published.
        here: TreeSize,
        /// The number of entries that the source has.
        there: TreeSize,
    },
    /// Another process is updating the same mirror.
    #[error("another process is updating this mirror ({0} is locked)")]
    Busy(PathBuf),
    /// A folder cannot be read or written.
    #[error("{path}: {error}")]
    Disk {
        /// The file or folder involved.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// The results tables could not be generated.
    #[error("the tables cannot be written: {0}")]
    Tables(String),
}

/// The reason in a [`SourceError::Malformed`] that only a mirror can find.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("mirror_source")]
enum SourceDefect {
    #[error("it lacks confidential bodies that the mirror has")]
    BodiesMissing,
    #[error("it holds a checkpoint of another size")]
    OtherSize,
}

fn first_finding(report: &Report) -> &str {
    report.findings.first().map_or("", |finding| finding.text.as_str())
}

impl MirrorError {
    /// Classifies this error: either it proves that the source's data is false, or it only means that the check could
    /// not be completed.
    #[must_use]
    pub const fn weight(&self) -> FailureKind {
        match self {
            Self::Verify(error) => error.weight(),
            Self::Refuted(_) | Self::Rewritten(_) => FailureKind::Refuted,
            _ => FailureKind::Unchecked,
        }
    }

    /// Returns whether the downloaded files are unusable and must be fetched again.
    const fn needs_new_download(&self) -> bool {
        match self {
            Self::Verify(error) => !error.is_out_of_reach(),
            Self::Refuted(_) | Self::Incomplete(_) | Self::Rewritten(_) => true,
            Self::Behind { .. } | Self::Busy(_) | Self::Disk { .. } | Self::Tables(_) => false,
        }
    }
}

impl From<SourceError> for MirrorError {
    fn from(error: SourceError) -> Self {
        Self::Verify(error.into())
    }
}

impl From<FollowError> for MirrorError {
    fn from(error: FollowError) -> Self {
        match error {
            FollowError::Verify(error) => Self::Verify(error),
            FollowError::Unsound(failed) => match Refutation::from_report(&failed.report) {
                Some(_) => Self::Refuted(Box::new(failed.report)),
                None => Self::Incomplete(Box::new(failed.report)),
            },
        }
    }
}

/// The result of updating a mirror.
#[derive(Debug)]
pub struct Update {
    /// The checkpoint that the mirror shows now.
    pub checkpoint: VerifiedCheckpoint,
    /// The organisations' keys and the trust policy in force at the mirror's current checkpoint.
    pub trust: Trust,
    /// The number of entries in the mirror before this update, or `None` if the mirror is new.
    pub before: Option<TreeSize>,
    /// Whether anything was written: false if the source had nothing new.
    pub changed: bool,
    /// The number of files fetched, and their total size in bytes.
    pub fetched: (u64, u64),
    /// Whether the update included confidential bodies. They are included from the Voting seal until the end of the
    /// retention period.
    pub confidential: bool,
    /// The total number of pages and tables written.
    pub pages: u64,
    /// A human-readable reason why the audit cache could not be used, if the audit had to start over.
    pub memory_unused: Option<String>,
    /// The ledger's links to its successors. Empty if nothing was written.
    pub links: Vec<Link>,
}

/// A mirror in a folder, with a separate work folder for updates in progress. The work folder holds the audit cache, so
/// it must not be published or shared with anyone else.
#[derive(Debug)]
pub struct Mirror {
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    folder: PathBuf,
    work: PathBuf,
    pinned: ElectionId,
    /// The follower of the last successful update, whose state the next one then need not load.
    last_audit: Mutex<Option<Follower>>,
    last_full: Mutex<Option<FullUpdate>>,
    /// The documents' files as the last update left them.
    last_documents: Mutex<PresentFiles>,
    tracker: Mutex<ResultsTracker>,
}

impl Mirror {
    /// Creates a handle to a mirror of the election `pinned`. The mirror is published in `folder`, and updates are
    /// prepared in `work`. Neither folder has to exist yet.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, folder: &Path, work: &Path, pinned: ElectionId) -> Self {
        let clock = Arc::new(SystemClock);
        Self {
            disk,
            clock,
            folder: folder.to_owned(),
            work: work.to_owned(),
            pinned,
            last_audit: Mutex::default(),
            last_full: Mutex::default(),
            last_documents: Mutex::default(),
            tracker: Mutex::default(),
        }
    }

    /// Replaces the system's clock, by which the retention period is kept.
    #[must_use]
    pub fn with_clock(self, clock: Arc<dyn Clock>) -> Self {
        Self { clock, ..self }
    }

    /// Brings the mirror up to date with the source's checkpoint. `progress` is called with the current stage, the work
    /// done and the total work.
    ///
    /// `site` generates the pages.
    ///
    /// # Errors
    /// Returns [`MirrorError`] if the source is unreadable, lags or fails verification, or if the mirror is locked or
    /// cannot be written. The mirror then still shows its previous contents.
    pub fn update_with(
        &self,
        source: &dyn Source,
        site: &mut dyn SiteGenerator,
        mut progress: impl FnMut(UpdateStep, u64, u64) + Send,
    ) -> Result<Update, MirrorError> {
        self.create_folder(&self.folder)?;
        self.create_folder(&self.work)?;
        let lock = self.work.join("lock");
        let _lock = match self.disk.lock(&lock) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(MirrorError::Busy(lock)),
            // In-memory disks do not support locking and do not need it.
            Err(error) if error.kind() != io::ErrorKind::Unsupported => {
                return Err(MirrorError::Disk { path: lock, error });
            }
            held => held.ok(),
        };
        let published = DirectorySource::new(Arc::clone(&self.disk), &self.folder);
        let before = self.open_published(&published)?;
        self.check_published_bodies(before.as_ref())?;
        let before = before.map(|ledger| (ledger.checkpoint, ledger.trust));
        let done = self.fetch_and_audit(source, &published, before, site, &mut progress);
        if let Err(error) = &done {
            site.forget();
            if error.needs_new_download() {
                self.discard_download()?;
            }
        }
        done.and_then(|update| self.erase_or_restore(source).map(|()| update))
    }

    fn fetch_and_audit(
        &self,
        source: &dyn Source,
        published: &DirectorySource,
        before: Option<(VerifiedCheckpoint, Trust)>,
        site: &mut dyn SiteGenerator,
        progress: &mut (impl FnMut(UpdateStep, u64, u64) + Send),
    ) -> Result<Update, MirrorError> {
        let ledger = VerifiedSource::open(source, &self.pinned)?;
        let here = before.as_ref().map(|(checkpoint, _)| checkpoint.checkpoint().size);
        if let Some(here) = here.filter(|here| *here > ledger.size()) {
            return Err(MirrorError::Behind { here, there: ledger.size() });
        }
        // Different nodes may serve the same checkpoint with different signatures. Only new signatures are an update.
        let adds_nothing = |checkpoint: &VerifiedCheckpoint| {
            let [known, shown] = [checkpoint, &ledger.checkpoint].map(|checkpoint| checkpoint.note().to_string());
            let is_same = checkpoint.checkpoint() == ledger.checkpoint.checkpoint();
            is_same
                && merge_signatures(known.as_bytes(), shown.as_bytes(), &ledger.trust).is_none()
                && !self.has_new_documents(source)
                && !self.has_overdue_files()
        };
        if let Some((checkpoint, trust)) = before.as_ref().filter(|(checkpoint, _)| adds_nothing(checkpoint)) {
            return Ok(Update {
                checkpoint: checkpoint.clone(),
                trust: trust.clone(),
                before: here,
                changed: false,
                fetched: (0, 0),
                confidential: false,
                pages: 0,
                memory_unused: None,
                links: Vec::new(),
            });
        }
        let open_cache = || self.open_audit_cache();
        let mut last_audit = self.last_audit.lock().unwrap_or_else(PoisonError::into_inner);
        let start_following = || Follower::with_full_audit(self.pinned, Some(open_cache()));
        let mut follower = last_audit.take().unwrap_or_else(start_following);
        let known = follower.cache().and_then(AuditCache::entries);
        // Entries that were audited but never published may not be on disk, so their new download must be audited.
        // A cache that cannot say how far it got is rebuilt too: the published checkpoint guards against a rewrite.
        let known = known.filter(|entries| Some(*entries) <= here.map(TreeSize::get));
        if known.is_none() {
            open_cache().discard_or_set_aside().map_err(self.disk_error(&self.work.join("memory")))?;
            follower = start_following();
        }
        if let Some(here) = here {
            self.repair_archive_index(here).map_err(VerifyError::Stored)?;
        }
        let incoming = self.work.join("incoming");
        let base = here.map(|_| ListedFiles::new(&*self.disk, &self.folder));
        let report_progress = |done, all| progress(UpdateStep::Fetching, done, all);
        let batch = FileBatch::new(&self.disk, &self.work);
        let downloaded = download_with_base(source, &ledger.trust, &batch, &incoming, base.as_ref(), report_progress);
        // The next update resumes a failed download.
        batch.commit()?;
        let downloaded = downloaded.map_err(VerifyError::from)?;
        let staged = DirectorySource::new(Arc::clone(&self.disk), &incoming);
        let layered = LayeredSource { verified: published, staged: &staged, name: source.name() };
        let ledger = VerifiedSource::open(&layered, &self.pinned)?;
        let mut erased = None;
        if let Some((earlier, _)) = &before {
            check_extends(&ledger, earlier)?;
            erased = self.check_extends_published(&ledger, earlier.checkpoint().size)?;
        }
        // The site also shows past states, so audit up to each of those checkpoints in turn.
        let moments = site.moments(&ledger, here, &self.archived_sizes()?)?;
        let mut report_progress = |done, all| progress(UpdateStep::Auditing, done, all);
        for size in moments.into_iter().filter(|size| size.get() > known.unwrap_or(0) && *size < ledger.size()) {
            let then = VerifiedSource::open(&layered, &self.pinned)?.as_of(size)?;
            site.moment(&then, follower.catch_up_to(&then, &mut report_progress)?.state());
        }
        let audited = follower.catch_up_to(&ledger, report_progress)?;
        if let Some(bodies) = erased.filter(|_| audited.state().retention_end_ms().is_none()) {
            // Nodes never erase bodies before the period has started, and the mirror would lose the ones it has.
            let what = SourceDefect::BodiesMissing.to_string();
            return Err(SourceError::Malformed { place: ledger.files.place(&bodies), what }.into());
        }
        self.follow_retention(&ledger, audited.state())?;
        let (made, documents) = self.publish_update(&ledger, audited.state(), source, site, progress)?;
        self.publish_checkpoint(&ledger, here)?;
        self.save_unavailable(&documents)?;
        *last_audit = Some(follower);
        Ok(Update {
            checkpoint: ledger.checkpoint.clone(),
            trust: ledger.trust.clone(),
            before: here,
            changed: true,
            fetched: (downloaded.files + documents.written, downloaded.bytes + documents.bytes),
            confidential: downloaded.confidential && !self.retention().is_withheld(),
            pages: made,
            memory_unused: audited.cache_notice().map(str::to_owned),
            links: audited.state().links(),
        })
    }

    /// Publishes everything but the checkpoint. Returns the number of pages and tables, and the copied documents.
    fn publish_update(
        &self,
        ledger: &VerifiedSource<'_>,
        state: &State,
        source: &dyn Source,
        site: &mut dyn SiteGenerator,
        progress: &mut (impl FnMut(UpdateStep, u64, u64) + Send),
    ) -> Result<(u64, CopiedDocuments), MirrorError> {
        let statements = self.read_statements(state);
        let is_deferred = self.may_defer(&statements);
        site.defer_bulky_pages(is_deferred);
        let mut batch = FileBatch::new(&self.disk, &self.folder);
        let write_tables = || match is_deferred {
            true => self.record_deferral().map(|()| 0),
            false => self.write_tables(ledger, state, &batch),
        };
        // The tables need the processor, whereas moving the files mostly waits for the disk.
        let (tables, documents) = thread::scope(|scope| {
            let tables = scope.spawn(write_tables);
            let moved = self.publish_files(ledger, &mut |done, all| progress(UpdateStep::Publishing, done, all));
            let documents = moved.and_then(|()| self.update_documents(state, source, site, is_deferred));
            (tables.join().unwrap_or_else(|panic| resume_unwind(panic)), documents)
        });
        let documents = documents?;
        let made = tables? + site.write_batched(ledger, state, &mut batch)?;
        batch.commit()?;
        if !is_deferred {
            self.record_full_update(statements)?;
        }
        Ok((made, documents))
    }

    /// Checks that the downloaded files extend the mirror's published files. The audit would not detect changes to old
    /// entries, because it skips entries that it has already seen.
    ///
    /// If the mirror's last bundle is partial, the new bundle must start with the same entries. An archived checkpoint
    /// may gain cosignatures but must not otherwise change. If the source has erased confidential bodies that the
    /// mirror still has, returns the affected file.
    fn check_extends_published(
        &self,
        ledger: &VerifiedSource<'_>,
        here: TreeSize,
    ) -> Result<Option<Resource>, MirrorError> {
        let last = here.get() / TILE_WIDTH;
        let mut erased = None;
        if let Some(path) = TilePath::in_tree(TileKind::Entries, last, here) {
            for of in [Resource::Entries, Resource::Confidential] {
                let Some(old) = self.published_file(of(path)).read().map_err(VerifyError::Stored)? else { continue };
                let Some(wider) = TilePath::in_tree(TileKind::Entries, last, ledger.size()) else { continue };
                let new = ledger.files.fetch_required(of(wider))?;
                // Operators erase bodies at different times, so the files may differ. Remaining bodies must match their
                // signed digests.
                let goes_on = new.starts_with(&old)
                    || (matches!(of(wider), Resource::Confidential(_))
                        && bodies_belong(&ledger.files.fetch_required(Resource::Entries(wider))?, &new));
                if !goes_on {
                    check_whole(ledger, of(wider), &old)?;
                    return Err(MirrorError::Rewritten(of(wider).to_string()));
                }
                erased = erased.or_else(|| bodies_are_erased(&old, &new).then(|| of(wider)));
            }
        }
        let again = self.archived_sizes()?.into_iter().filter(|size| *size <= here);
        again.into_iter().try_for_each(|size| self.check_same_checkpoint(ledger, size))?;
        Ok(erased)
    }

    /// Checks an archived checkpoint that was downloaded again. The new copy may have different signatures, but its
    /// text must still match the ledger.
    fn check_same_checkpoint(&self, ledger: &VerifiedSource<'_>, size: TreeSize) -> Result<(), MirrorError> {
        let resource = Resource::Archived(size);
        let Some(staged) = self.read_incoming(&resource)? else { return Ok(()) };
        let there = self.disk.read(&self.folder.join(resource.to_string()), resource.bytes_max() as u64);
        let text = |note: &[u8]| SignedNote::from_bytes(note).ok().map(|note| note.text().to_owned());
        if there.is_ok_and(|there| text(&there).is_some_and(|known| Some(known) == text(&staged))) {
            return Ok(());
        }
        let verified = ledger.trust.verify_checkpoint(&staged).map_err(VerifyError::from)?;
        check_extends(ledger, &verified)?;
        if verified.checkpoint().size != size {
            let what = SourceDefect::OtherSize.to_string();
            return Err(SourceError::Malformed { place: ledger.files.place(&resource), what }.into());
        }
        Ok(())
    }

    fn create_folder(&self, folder: &Path) -> Result<(), MirrorError> {
        self.disk.create_dir_all(folder).map_err(self.disk_error(folder))
    }

    #[allow(clippy::unused_self, reason = "reads as a sentence where it is used")]
    fn disk_error(&self, path: &Path) -> impl FnOnce(io::Error) -> MirrorError + use<> {
        let path = path.to_owned();
        move |error| MirrorError::Disk { path, error }
    }
}
