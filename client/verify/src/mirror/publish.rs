//! Moves files into place in an order that ensures readers never see a checkpoint before the files it covers.

use super::{FileBatch, Mirror, MirrorError};
use crate::source::{
    ListedFiles, Resource, Tree, archive_sizes, bundle_count, merge_signatures, remove_partial_tiles, run_concurrently,
    tile_paths, write_partial_tiles,
};
use crate::verify::{VerifiedSource, VerifyError};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use tamga_ledger::tree::{TileKind, TilePath, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_words::Language;

impl Mirror {
    /// Moves into the mirror any missing files that the audited checkpoint covers. Then writes the files that refer to
    /// the moved ones, such as the archive index.
    pub(super) fn publish_files(
        &self,
        ledger: &VerifiedSource<'_>,
        progress: &mut impl FnMut(u64, u64),
    ) -> Result<(), MirrorError> {
        let mut resources = covered_resources(ledger.size());
        if self.retention().is_withheld() {
            resources.retain(|resource| !matches!(resource, Resource::Confidential(_)));
        }
        let archived = self.archived_sizes()?;
        let all = (resources.len() + archived.len()) as u64;
        let mut done = 0;
        let mut step = |()| {
            done += 1;
            progress(done, all);
        };
        let mut created = BTreeSet::new();
        let incoming = self.work.join("incoming");
        let downloaded = ListedFiles::new(&*self.disk, &incoming);
        for resource in &resources {
            if downloaded.contains(resource).map_err(self.disk_error(&incoming))? {
                self.move_file(resource, &mut created)?;
            }
            step(());
        }
        self.sync_folders(&resources)?;
        // Write the partial tiles before the archived checkpoints that need them.
        let batch = FileBatch::new(&self.disk, &self.folder);
        write_partial_tiles(&batch, &self.folder, &archived, ledger.size()).map_err(VerifyError::from)?;
        batch.commit()?;
        run_concurrently(&archived, |size| self.publish_archived(*size, &ledger.trust, &batch), step)?;
        batch.commit()?;
        self.put("genesis", &ledger.genesis)?;
        // The site's verification page fetches the genesis record from this path.
        self.put("api/v1/genesis", &ledger.genesis)?;
        for name in [Resource::History, Resource::ArchiveIndex] {
            if let Some(bytes) = self.read_incoming(&name)? {
                self.put(&name.to_string(), &bytes)?;
            }
        }
        Ok(())
    }

    /// Publishes the checkpoint on the mirror. Call this only once the mirror has all its pages and every file that the
    /// checkpoint covers.
    pub(super) fn publish_checkpoint(
        &self,
        ledger: &VerifiedSource<'_>,
        before: Option<TreeSize>,
    ) -> Result<(), MirrorError> {
        self.put(&Resource::Checkpoint.to_string(), &self.newest(ledger))?;
        // The rest is only cleanup. After a crash here the mirror is valid, and the next update cleans up.
        if let Some(before) = before {
            remove_partial_tiles(&*self.disk, &self.folder, before, ledger.size());
        }
        self.remove_retired_pages()?;
        self.clear(&self.work.join("incoming"))
    }

    /// Returns the sizes of the archived checkpoints listed in the downloaded index.
    pub(super) fn archived_sizes(&self) -> Result<Vec<TreeSize>, MirrorError> {
        let index = self.read_incoming(&Resource::ArchiveIndex)?.unwrap_or_default();
        Ok(archive_sizes(&index).unwrap_or_default())
    }

    /// Moves a downloaded tile or bundle into the mirror, unless it is there already. The download has synced its
    /// content, but its new name is only durable after [`sync_folders`](Self::sync_folders). `created` holds the
    /// folders that are known to exist.
    fn move_file(&self, resource: &Resource, created: &mut BTreeSet<PathBuf>) -> Result<(), MirrorError> {
        let from = self.work.join("incoming").join(resource.to_string());
        if self.read_published(resource)?.is_some() {
            return Ok(());
        }
        let to = self.folder.join(resource.to_string());
        let parent = to.parent().unwrap_or(&self.folder);
        if created.insert(parent.to_owned()) {
            self.create_folder(parent)?;
        }
        match self.disk.rename(&from, &to) {
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
                let bytes = self.disk.read(&from, resource.bytes_max() as u64).map_err(self.disk_error(&from))?;
                self.disk.replace(&to, &bytes).map_err(self.disk_error(&to))
            }
            moved => moved.map_err(self.disk_error(&to)),
        }
    }

    /// Makes the names of these published files durable, including those that an interrupted update has moved.
    fn sync_folders(&self, resources: &[Resource]) -> Result<(), MirrorError> {
        let folder_of = |resource: &Resource| Some(self.folder.join(resource.to_string()).parent()?.to_owned());
        for folder in resources.iter().filter_map(folder_of).collect::<BTreeSet<_>>() {
            match self.disk.sync_dir(&folder) {
                // Confidential bodies are absent until the Voting seal.
                Err(error) if is_absent(&error) => {}
                synced => synced.map_err(self.disk_error(&folder))?,
            }
        }
        Ok(())
    }

    /// Writes an archived checkpoint if it is missing, and otherwise merges new cosignatures into it.
    fn publish_archived(&self, size: TreeSize, trust: &Trust, batch: &FileBatch) -> Result<(), MirrorError> {
        let resource = Resource::Archived(size);
        let Some(bytes) = self.read_incoming(&resource)? else { return Ok(()) };
        let Some(old) = self.read_published(&resource)? else { return batch.add(&resource.to_string(), &bytes) };
        let Some(merged) = merge_signatures(&old, &bytes, trust) else { return Ok(()) };
        if trust.verify_checkpoint(&old).is_err() {
            self.keep_damaged(resource).map_err(VerifyError::Stored)?;
        }
        batch.add(&resource.to_string(), &merged)
    }

    fn read_published(&self, resource: &Resource) -> Result<Option<Vec<u8>>, MirrorError> {
        let path = self.folder.join(resource.to_string());
        match self.disk.read(&path, resource.bytes_max() as u64) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(MirrorError::Disk { path, error }),
        }
    }

    /// Returns the source's checkpoint, merged with the signatures that the mirror already has from other nodes.
    fn newest(&self, ledger: &VerifiedSource<'_>) -> Vec<u8> {
        let note = ledger.checkpoint.note().to_string().into_bytes();
        let there = self.folder.join(Resource::Checkpoint.to_string());
        let old = self.disk.read(&there, Resource::Checkpoint.bytes_max() as u64);
        old.ok().and_then(|old| merge_signatures(&note, &old, &ledger.trust)).unwrap_or(note)
    }

    pub(super) fn read_incoming(&self, resource: &Resource) -> Result<Option<Vec<u8>>, MirrorError> {
        let path = self.work.join("incoming").join(resource.to_string());
        match self.disk.read(&path, resource.bytes_max() as u64) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(MirrorError::Disk { path, error }),
        }
    }

    fn put(&self, address: &str, bytes: &[u8]) -> Result<(), MirrorError> {
        let path = self.folder.join(address);
        self.create_folder(path.parent().unwrap_or(&self.folder))?;
        self.disk.replace(&path, bytes).map_err(self.disk_error(&path))
    }

    /// Deletes the audit cache and the files of a download that failed verification. Keeps the downloaded checkpoint,
    /// which may be evidence.
    pub(super) fn discard_download(&self) -> Result<(), MirrorError> {
        if let Some(note) = self.read_incoming(&Resource::Checkpoint)? {
            let path = self.work.join("refused-checkpoint");
            self.disk.replace(&path, &note).map_err(self.disk_error(&path))?;
        }
        let memory = crate::verify::AuditCache::new(std::sync::Arc::clone(&self.disk), &self.work.join("memory"));
        memory.discard_or_set_aside().map_err(self.disk_error(&self.work))?;
        self.clear(&self.work.join("incoming"))
    }

    /// Removes the pages `LANGUAGE/constituencies/N.html` of earlier releases. No update renews them, and a web server
    /// may prefer them to the current `N/index.html`. If a crash undoes a removal, the next update repeats it.
    fn remove_retired_pages(&self) -> Result<(), MirrorError> {
        let is_retired = |name: &&String| name.strip_suffix(".html").is_some_and(|stem| stem.parse::<u32>().is_ok());
        for language in Language::ALL {
            let folder = self.folder.join(language.code()).join("constituencies");
            let names = match self.disk.list(&folder) {
                Err(error) if is_absent(&error) => continue,
                listed => listed.map_err(self.disk_error(&folder))?,
            };
            for path in names.iter().filter(is_retired).map(|name| folder.join(name)) {
                self.disk.remove(&path).map_err(self.disk_error(&path))?;
            }
        }
        Ok(())
    }

    /// Removes all files below a folder.
    pub(super) fn clear(&self, folder: &Path) -> Result<(), MirrorError> {
        let names = match self.disk.list(folder) {
            Ok(names) => names,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(MirrorError::Disk { path: folder.to_owned(), error }),
        };
        // Some file systems wait for the device after each removal. What cannot be removed as a file is a folder.
        let remove = |name: &String| {
            Ok::<_, MirrorError>(Some(folder.join(name)).filter(|path| self.disk.remove(path).is_err()))
        };
        let mut folders = Vec::new();
        run_concurrently(&names, remove, |left| folders.extend(left))?;
        folders.iter().try_for_each(|folder| self.clear(folder))
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}

/// Lists the tiles and bundles of a ledger of this size.
fn covered_resources(size: TreeSize) -> Vec<Resource> {
    let mut due = Vec::new();
    for path in tile_paths(size) {
        due.extend([Resource::Tile(Tree::Sha256, path), Resource::Tile(Tree::Blake3, path)]);
    }
    for path in (0..bundle_count(size)).filter_map(|index| TilePath::in_tree(TileKind::Entries, index, size)) {
        due.extend([Resource::Entries(path), Resource::Confidential(path)]);
    }
    due
}
