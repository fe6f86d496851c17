//! A verified static copy of a ledger that any web server can serve. Everything is audited before it is published, and
//! the checkpoint is published last.
//!
//! | file | contents |
//! |---|---|
//! | `mod` | the steps of an update |
//! | `layered` | a view of the published files together with the newly downloaded ones |
//! | `publish` | moves files into place and cleans up |
//! | `site` | [`Site`]: generates the HTML pages. The `tamga` program uses it to write the same site as nodes |
//! | `pages` | simple default pages, for programs without a site of their own |
//!
//! ```text
//! download into WORK/incoming ─► verify genesis, decisions and checkpoint ─► check that it extends the mirror
//!     ─► audit ─► move files into place ─► publish the checkpoint
//! ```
//!
//! A crash or failure before the last step leaves the previous copy published and intact.
//!
//! Every file in the published folder has been verified, including those left by an interrupted update. A tile or
//! bundle is never overwritten. Downloaded data that fails verification is discarded, except for its checkpoint.

mod layered;
mod pages;
mod publish;
mod site;

use pages::LANGUAGES;
pub use pages::{About, pages};
use site::Plain;
pub use site::{Put, Site};

use crate::evidence::Language;
use crate::report::{Stamp, WORKBOOK_FILE, all_result_tables};
use crate::source::{
    Base, DirectorySource, Resource, Source, SourceError, bodies_are_erased, bodies_belong, download_beside, joined,
};
use crate::verify::{
    Audited, CertainView, Memory, Opened, VerifyError, Weight, audit_remembering, check_extends, cited, results,
};
use layered::Layered;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::audit::Report;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Stage;
use tamga_ledger::note::{SignedNote, VerifiedCheckpoint};
use tamga_ledger::tree::{TILE_WIDTH, TileKind, TilePath, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_tables::write::{Form, workbook};

/// The current stage of an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Fetching files.
    Fetching,
    /// Auditing entries.
    Auditing,
    /// Moving files into place.
    Publishing,
}

/// The reason a mirror was not updated. The published copy is unchanged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MirrorError {
    /// The source could not be read, or its data failed verification.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The audit found violations, so the source's data was not published.
    #[error("the audit found {} things that do not hold; the mirror stays as it was. The first: {}", .0.findings_total, first(.0))]
    Refuted(Box<Report>),
    /// The source's files are missing or have extra data, but nothing contradicts what was signed.
    #[error("not all could be checked, the mirror stays as it was. The first: {}", first(.0))]
    Incomplete(Box<Report>),
    /// One of the source's files does not extend the published version of that file.
    #[error("{0} of the source does not begin with what is published; the mirror stays as it was")]
    Rewritten(String),
    /// The source has fewer entries than the mirror.
    #[error("the source has {there} entries, the mirror {here}: the source lags, nothing was changed")]
    Behind {
        /// Entries published by the mirror.
        here: TreeSize,
        /// Entries at the source.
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

fn first(report: &Report) -> &str {
    report.findings.first().map_or("", |finding| finding.text.as_str())
}

impl MirrorError {
    /// Returns what this error implies about the source.
    #[must_use]
    pub const fn weight(&self) -> Weight {
        match self {
            Self::Verify(error) => error.weight(),
            Self::Refuted(_) | Self::Rewritten(_) => Weight::Refuted,
            Self::Incomplete(_) | Self::Behind { .. } | Self::Busy(_) | Self::Disk { .. } | Self::Tables(_) => {
                Weight::Unchecked
            }
        }
    }

    /// Returns whether the downloaded files are unusable and must be fetched again.
    const fn is_of_content(&self) -> bool {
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

/// Audits the entries that are not yet in the audit cache. Any finding fails the update.
fn judged(
    opened: &Opened<'_>,
    memory: &mut Memory,
    progress: &mut (impl FnMut(Step, u64, u64) + Send),
) -> Result<Audited, MirrorError> {
    let audited = audit_remembering(opened, memory, |done, all| progress(Step::Auditing, done, all))?;
    if audited.report.ok {
        return Ok(audited);
    }
    let refutes = audited.report.refutes();
    let report = Box::new(audited.report);
    Err(if refutes { MirrorError::Refuted(report) } else { MirrorError::Incomplete(report) })
}

/// The result of an update.
#[derive(Debug)]
pub struct Update {
    /// The checkpoint that the mirror shows now.
    pub checkpoint: VerifiedCheckpoint,
    /// The trust state at that checkpoint.
    pub trust: Trust,
    /// The mirror's previous size, or `None` if it is new.
    pub before: Option<TreeSize>,
    /// Whether anything was written: false if the source had nothing new.
    pub changed: bool,
    /// The number of files fetched, and their total size in bytes.
    pub fetched: (u64, u64),
    /// Whether the update included confidential bodies, which only happens after the Voting seal.
    pub confidential: bool,
    /// The total number of pages and tables written.
    pub pages: u64,
    /// A human-readable reason why the audit cache could not be used, if the audit had to start over.
    pub memory_unused: Option<String>,
}

/// A mirror in a folder, with a separate work folder for updates in progress. The work folder holds the audit cache, so
/// it must not be published or shared with anyone else.
#[derive(Debug)]
pub struct Mirror {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    work: PathBuf,
    pinned: ElectionId,
}

impl Mirror {
    /// Creates a handle to the mirror of the pinned election in `folder`. Neither folder has to exist yet.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, folder: &Path, work: &Path, pinned: ElectionId) -> Self {
        Self { disk, folder: folder.to_owned(), work: work.to_owned(), pinned }
    }

    /// Updates the mirror to the source's checkpoint. `progress` receives the stage, the work done and the total work.
    ///
    /// # Errors
    /// Returns [`MirrorError`] if the source is unreadable, lags or fails verification, or if the mirror is locked or
    /// cannot be written. The mirror then still shows its previous contents.
    pub fn update(
        &self,
        source: &dyn Source,
        progress: impl FnMut(Step, u64, u64) + Send,
    ) -> Result<Update, MirrorError> {
        self.update_with(source, &mut Plain, progress)
    }

    /// Like [`Mirror::update`], but generates the pages with `site`.
    ///
    /// # Errors
    /// Fails in the same cases as [`Mirror::update`].
    pub fn update_with(
        &self,
        source: &dyn Source,
        site: &mut dyn Site,
        mut progress: impl FnMut(Step, u64, u64) + Send,
    ) -> Result<Update, MirrorError> {
        self.make(&self.folder)?;
        self.make(&self.work)?;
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
        let there = self.folder.join(Resource::Checkpoint.to_string());
        let before = match self.disk.read(&there, Resource::Checkpoint.bytes_max() as u64) {
            Ok(_) => Some(Opened::open(&published, &self.pinned)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(MirrorError::Disk { path: there, error }),
        };
        let before = before.map(|opened| (opened.checkpoint, opened.trust));
        let done = self.bring(source, &published, before, site, &mut progress);
        if let Err(error) = &done {
            site.forget();
            if error.is_of_content() {
                self.refuse()?;
            }
        }
        done
    }

    fn bring(
        &self,
        source: &dyn Source,
        published: &DirectorySource,
        before: Option<(VerifiedCheckpoint, Trust)>,
        site: &mut dyn Site,
        progress: &mut (impl FnMut(Step, u64, u64) + Send),
    ) -> Result<Update, MirrorError> {
        let opened = Opened::open(source, &self.pinned)?;
        let here = before.as_ref().map(|(checkpoint, _)| checkpoint.checkpoint().size);
        if let Some(here) = here.filter(|here| *here > opened.size()) {
            return Err(MirrorError::Behind { here, there: opened.size() });
        }
        // Different nodes may serve the same checkpoint with different signatures. Only new signatures are an update.
        let adds_nothing = |checkpoint: &VerifiedCheckpoint| {
            let [known, shown] = [checkpoint, &opened.checkpoint].map(|checkpoint| checkpoint.note().to_string());
            let is_same = checkpoint.checkpoint() == opened.checkpoint.checkpoint();
            is_same && joined(known.as_bytes(), shown.as_bytes(), &opened.trust).is_none()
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
            });
        }
        let mut memory = Memory::new(Arc::clone(&self.disk), &self.work.join("memory"));
        // Entries that were audited but never published may not be on disk, so their new download must be audited.
        if memory.entries() > here.map(TreeSize::get) {
            memory.discard().map_err(self.fault(&self.work.join("memory")))?;
        }
        let incoming = self.work.join("incoming");
        let base = here.map(|_| Base { folder: &self.folder });
        let told = |done, all| progress(Step::Fetching, done, all);
        let downloaded =
            download_beside(source, &opened.trust, &*self.disk, &incoming, base, told).map_err(VerifyError::from)?;
        let came = DirectorySource::new(Arc::clone(&self.disk), &incoming);
        let layered = Layered { verified: published, came: &came };
        let opened = Opened::open(&layered, &self.pinned)?;
        let mut erased = None;
        if let Some((earlier, _)) = &before {
            check_extends(&opened, earlier)?;
            erased = self.continues(&opened, earlier.checkpoint().size)?;
        }
        // The site also shows past states, so audit up to each of those checkpoints in turn.
        let moments = site.moments(&opened, here, &self.archived()?)?;
        let known = memory.entries().unwrap_or(0);
        for size in moments.into_iter().filter(|size| size.get() > known && *size < opened.size()) {
            let then = Opened::open(&layered, &self.pinned)?.as_of(size)?;
            let audited = judged(&then, &mut memory, progress)?;
            site.moment(&then, &audited.state);
        }
        let audited = judged(&opened, &mut memory, progress)?;
        if let Some(bodies) = erased.filter(|_| audited.state.seal(Stage::Archive).is_none()) {
            // Nodes never erase bodies before the Archive seal, and the mirror would lose the ones it has.
            return Err(MirrorError::Rewritten(bodies.to_string()));
        }
        let tables = self.tables(&opened, &audited.state)?;
        let mut made = tables.len() as u64;
        self.place_all(&opened, &mut |done, all| progress(Step::Publishing, done, all))?;
        for (address, bytes) in &tables {
            self.put(address, bytes)?;
        }
        made += site.write(&opened, &audited.state, &mut |address, bytes| self.put(address, bytes))?;
        self.show(&opened, here)?;
        Ok(Update {
            checkpoint: opened.checkpoint.clone(),
            trust: opened.trust.clone(),
            before: here,
            changed: true,
            fetched: (downloaded.files, downloaded.bytes),
            confidential: downloaded.confidential,
            pages: made,
            memory_unused: audited.memory_unused,
        })
    }

    /// Checks that the download extends what is published, since the audit skips entries it has already seen.
    ///
    /// If the mirror ends partway through a bundle, the new bundle must start with the same entries. An archived
    /// checkpoint may gain cosignatures but must not otherwise change. Returns the file, if any, in which confidential
    /// bodies that the mirror has were erased.
    fn continues(&self, opened: &Opened<'_>, here: TreeSize) -> Result<Option<Resource>, MirrorError> {
        let last = here.get() / TILE_WIDTH;
        let mut erased = None;
        if let Some(path) = TilePath::in_tree(TileKind::Entries, last, here) {
            for of in [Resource::Entries, Resource::Confidential] {
                let Ok(old) = self.disk.read(&self.folder.join(of(path).to_string()), of(path).bytes_max() as u64)
                else {
                    continue;
                };
                let Some(wider) = TilePath::in_tree(TileKind::Entries, last, opened.size()) else { continue };
                let new = opened.files.required(of(wider))?;
                if old.starts_with(&new) && new.len() < old.len() {
                    let place = of(wider).to_string();
                    let what = "it is cut off".to_owned();
                    return Err(SourceError::Malformed { place, what }.into());
                }
                // Operators erase bodies at different times, so the files may differ. Remaining bodies must match their
                // signed digests.
                let goes_on = new.starts_with(&old)
                    || (matches!(of(wider), Resource::Confidential(_))
                        && bodies_belong(&opened.files.required(Resource::Entries(wider))?, &new));
                if !goes_on {
                    return Err(MirrorError::Rewritten(of(wider).to_string()));
                }
                erased = erased.or_else(|| bodies_are_erased(&old, &new).then(|| of(wider)));
            }
        }
        let again = self.archived()?.into_iter().filter(|size| *size <= here);
        again.into_iter().try_for_each(|size| self.is_the_same_checkpoint(opened, size))?;
        Ok(erased)
    }

    /// Checks an archived checkpoint that was downloaded again. Its signatures may differ, but its text must still
    /// match the ledger.
    fn is_the_same_checkpoint(&self, opened: &Opened<'_>, size: TreeSize) -> Result<(), MirrorError> {
        let resource = Resource::Archived(size);
        let Some(came) = self.came(&resource)? else { return Ok(()) };
        let there = self.disk.read(&self.folder.join(resource.to_string()), resource.bytes_max() as u64);
        let text = |note: &[u8]| SignedNote::from_bytes(note).ok().map(|note| note.text().to_owned());
        if there.is_ok_and(|there| text(&there).is_some_and(|known| Some(known) == text(&came))) {
            return Ok(());
        }
        let verified = opened.trust.verify_checkpoint(&came).map_err(VerifyError::from)?;
        check_extends(opened, &verified)?;
        if verified.checkpoint().size != size {
            return Err(MirrorError::Rewritten(resource.to_string()));
        }
        Ok(())
    }

    /// Generates the results tables, as pairs of path and contents.
    fn tables(
        &self,
        opened: &Opened<'_>,
        state: &tamga_ledger::state::State,
    ) -> Result<Vec<(String, Vec<u8>)>, MirrorError> {
        let shown = results(state);
        let checkpoint = cited(opened, state)?;
        let head = checkpoint.checkpoint();
        let stamp = Stamp {
            election: self.pinned.to_string(),
            size: head.size.get(),
            sha256: head.roots.sha256.to_base64(),
            rehearsal: opened.trust.election().real == 0,
        };
        let certain = CertainView::new(state);
        let mut files = Vec::new();
        for (name, table) in all_result_tables(&shown, &certain, state.definition(), &stamp, Language::En) {
            let csv = table.write(Form::Plain).map_err(|error| MirrorError::Tables(error.to_string()))?;
            files.push((format!("data/{name}"), csv));
        }
        for (language, code, _) in LANGUAGES {
            let tables = all_result_tables(&shown, &certain, state.definition(), &stamp, language);
            let file = workbook(tables.iter().map(|(_, table)| table));
            let file = file.map_err(|error| MirrorError::Tables(error.to_string()))?;
            files.push((format!("{code}/{WORKBOOK_FILE}"), file));
        }
        Ok(files)
    }

    fn make(&self, folder: &Path) -> Result<(), MirrorError> {
        self.disk.create_dir_all(folder).map_err(self.fault(folder))
    }

    #[allow(clippy::unused_self, reason = "reads as a sentence where it is used")]
    fn fault(&self, path: &Path) -> impl FnOnce(io::Error) -> MirrorError + use<> {
        let path = path.to_owned();
        move |error| MirrorError::Disk { path, error }
    }
}
