//! Copies public documents into the folder `documents/` of a download or a mirror.
//!
//! A file is written atomically, and only after its digest and type have been checked. Encrypted files are never kept.

use super::{FetchedFile, LIST_BYTES_MAX, fetch_file, map_concurrently, read_naming_records};
use crate::source::{DownloadError, Source};
use crate::verify::{VerifiedSource, VerifyError};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_ledger::documents::{
    FILE_BYTES_MAX, ListedDocument, MediaType, NamedDocument, Page, check_clean, digest_file, read_pages,
};
use tamga_ledger::ids::Digest;
use tamga_ledger::state::State;
use tamga_platform::disk::{Disk, Open};

/// The files in a folder of documents, each with the pages that it has when it is read as a root.
pub(crate) type PresentFiles = BTreeMap<Digest, Vec<Page>>;

/// The outcome of copying documents.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct CopiedDocuments {
    /// The number of files written.
    pub written: u64,
    /// Their total size.
    pub bytes: u64,
    /// The files that the source did not supply, because it lacks, withholds or has altered them.
    pub unavailable: BTreeSet<Digest>,
    /// The files that belong in the folder and are there.
    #[serde(skip)]
    pub(crate) present: PresentFiles,
}

/// Copies every document that `source` serves into the downloaded copy in `folder`, which `copy` reads. Damaged files
/// in the folder are replaced.
///
/// # Errors
/// Fails if the copy's entries do not verify, the source cannot be read, or the folder cannot be written.
pub fn download_documents(
    copy: &VerifiedSource<'_>,
    source: &dyn Source,
    disk: &dyn Disk,
    folder: &Path,
) -> Result<CopiedDocuments, VerifyError> {
    let roots: BTreeSet<Digest> = read_naming_records(copy)?.into_iter().map(|record| record.digest).collect();
    let target = DocumentFolder { verifies_existing: true, ..DocumentFolder::new(disk, folder, PresentFiles::new()) };
    map_concurrently(&Vec::from_iter(roots), |root| target.copy_document(Some(source), *root, |_| true))?;
    Ok(target.finish())
}

/// The folder `documents/` while it is being brought up to date.
pub(crate) struct DocumentFolder<'a> {
    disk: &'a dyn Disk,
    folder: PathBuf,
    /// Whether files that are already there are hashed again. A mirror cannot afford that on every update.
    verifies_existing: bool,
    /// The files that are taken to be there without reading them.
    known: PresentFiles,
    copied: Mutex<CopiedDocuments>,
    /// Held while writing, because two documents may share a page.
    writing: Mutex<()>,
}

impl<'a> DocumentFolder<'a> {
    pub(crate) fn new(disk: &'a dyn Disk, copy: &Path, known: PresentFiles) -> Self {
        let folder = copy.join("documents");
        Self { disk, folder, verifies_existing: false, known, copied: Mutex::default(), writing: Mutex::default() }
    }

    pub(crate) fn finish(self) -> CopiedDocuments {
        self.copied.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    fn copied(&self) -> MutexGuard<'_, CopiedDocuments> {
        self.copied.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes the folder hold exactly the public files that the audited `state` names, as far as `source` has them, and
    /// lists the documents. A source that fails only leaves files missing, because the ledger must still be published.
    pub(crate) fn mirror(&self, state: &State, source: &dyn Source) -> Result<Vec<ListedDocument>, DownloadError> {
        let copy = |source: Option<&dyn Source>, named: &NamedDocument| {
            let allows = |page: &Page| state.check_page(named, page).is_ok();
            let pages = match state.may_be_public(named) {
                true => self.copy_document(source, named.digest, allows)?,
                false => Vec::new(),
            };
            Ok(state.list_document(named, &pages, |page| self.copied().present.contains_key(&page.digest)))
        };
        let listed = match map_concurrently(state.documents(), |named| copy(Some(source), named)) {
            Err(DownloadError::Source(_)) => state.documents().iter().map(|named| copy(None, named)).collect(),
            listed => listed,
        }?;
        self.remove_others().map_err(|error| DownloadError::Disk { path: self.folder.clone(), error })?;
        Ok(listed)
    }

    /// Removes the files that no public document has any more, because of a takedown or a correction.
    fn remove_others(&self) -> io::Result<()> {
        let mut names = match self.disk.list(&self.folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            names => names?,
        };
        // An interrupted write leaves the file under its temporary name.
        let parse = |name: &str| name.trim_end_matches(".new").parse::<Digest>();
        names.retain(|name| parse(name).is_ok_and(|digest| !self.copied().present.contains_key(&digest)));
        names.iter().try_for_each(|name| self.disk.remove(&self.folder.join(name)))?;
        if names.is_empty() { Ok(()) } else { self.disk.sync_dir(&self.folder) }
    }

    /// Copies one document's root and the pages that `allows` accepts. Returns its pages, or nothing if they are not
    /// known.
    fn copy_document(
        &self,
        source: Option<&dyn Source>,
        root: Digest,
        allows: impl Fn(&Page) -> bool,
    ) -> Result<Vec<Page>, DownloadError> {
        let is_public = |page: &Page| page.media != MediaType::Encrypted && allows(page);
        let pages = self.copy_file(source, root, |pages| pages.iter().any(is_public))?;
        for page in pages.iter().filter(|page| page.digest != root && is_public(page)) {
            let plain = Page::single(page.digest, page.media, page.bytes);
            self.copy_file(source, page.digest, |found| found == [plain])?;
        }
        Ok(pages)
    }

    /// Finds a file in the folder or else at the source, and reads it as a document's root. Keeps it if `is_wanted`
    /// accepts those pages, and returns them.
    fn copy_file(
        &self,
        source: Option<&dyn Source>,
        digest: Digest,
        is_wanted: impl Fn(&[Page]) -> bool,
    ) -> Result<Vec<Page>, DownloadError> {
        let path = self.folder.join(digest.to_string());
        if let Some(pages) = self.known.get(&digest).cloned().or_else(|| self.read_existing(&path, digest)) {
            self.copied().present.extend(is_wanted(&pages).then(|| (digest, pages.clone())));
            return Ok(pages);
        }
        let Some(FetchedFile::Intact(file)) = source.map(|source| fetch_file(source, &digest)).transpose()? else {
            self.copied().unavailable.insert(digest);
            return Ok(Vec::new());
        };
        let pages = check_clean(&file).and_then(|()| read_pages(&file)).unwrap_or_default();
        if is_wanted(&pages) {
            let _writing = self.writing.lock();
            let written = self.disk.create_dir_all(&self.folder).and_then(|()| self.disk.replace(&path, &file));
            written.map_err(|error| DownloadError::Disk { path, error })?;
            let mut copied = self.copied();
            copied.written += 1;
            copied.bytes += file.len() as u64;
            copied.present.insert(digest, pages.clone());
        }
        Ok(pages)
    }

    fn read_existing(&self, path: &Path, digest: Digest) -> Option<Vec<Page>> {
        let file = self.disk.open(path, Open::Read).ok()?;
        let bytes = u32::try_from(file.len().ok()?).ok()?;
        if self.verifies_existing || bytes as usize <= LIST_BYTES_MAX {
            let whole = self.disk.read(path, FILE_BYTES_MAX as u64).ok()?;
            return read_pages(&whole).ok().filter(|_| digest_file(&whole) == digest);
        }
        let mut start = [0; 8];
        file.read_exact_at(&mut start, 0).ok()?;
        Some(vec![Page::single(digest, MediaType::from_start(&start), bytes)])
    }
}
