//! A volume: files and folders by inode number, each with a live state (the page cache) and a durable state (the disk).
//!
//! Every change goes through [`Volume::apply`], so replaying a journal of actions reproduces the same state.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};

use super::change::{Action, Fate, FileChange, Ino, NameChange, PendingChange, PendingNameChange};
use super::content::{Extents, FileContent, PAGE_BYTES, SECTOR_BYTES};
use super::loss::{CrashResolver, Loss};

/// The inode number of the root folder.
pub(super) const ROOT: Ino = 0;

#[derive(Debug, Clone)]
pub(super) struct Volume {
    pub(super) files: BTreeMap<Ino, FileInode>,
    pub(super) folders: BTreeMap<Ino, FolderInode>,
    next: Ino,
    stamp: u64,
    /// Whether a file may have lost its last link since the last garbage collection.
    has_orphans: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct FileInode {
    pub(super) live: FileContent,
    pub(super) durable: FileContent,
    pub(super) waiting: Vec<PendingChange>,
    pub(super) extents: Extents,
    /// Sectors that cannot be read until they are written again.
    pub(super) unreadable: BTreeSet<u64>,
    /// The number of live directory entries that refer to this file.
    pub(super) links: u32,
    /// The file's most recent path, for diagnostics.
    pub(super) path: PathBuf,
}

#[derive(Debug, Clone, Default)]
pub(super) struct FolderInode {
    pub(super) live: BTreeMap<String, Ino>,
    pub(super) durable: BTreeMap<String, Ino>,
    pub(super) waiting: Vec<PendingNameChange>,
    pub(super) path: PathBuf,
}

/// A resolved path: the parent folder, the last component, and the inode that it names.
#[derive(Debug, Clone)]
pub(super) struct PathTarget {
    pub(super) folder: Ino,
    pub(super) name: String,
    /// The inode of the file or folder at this path, if one exists.
    pub(super) ino: Option<Ino>,
}

impl Default for Volume {
    fn default() -> Self {
        let root = FolderInode { path: "/".into(), ..FolderInode::default() };
        Self {
            files: BTreeMap::new(),
            folders: BTreeMap::from([(ROOT, root)]),
            next: ROOT + 1,
            stamp: 0,
            has_orphans: false,
        }
    }
}

impl Volume {
    /// Returns the inode number of the folder at `path`.
    pub(super) fn folder(&self, path: &Path) -> io::Result<Ino> {
        let mut at = ROOT;
        for name in names(path)? {
            at = *self.folders.get(&at).and_then(|folder| folder.live.get(&name)).ok_or(io::ErrorKind::NotFound)?;
            if !self.folders.contains_key(&at) {
                return Err(io::ErrorKind::NotADirectory.into());
            }
        }
        Ok(at)
    }

    /// Resolves a file's path. Its parent folder must exist.
    pub(super) fn place(&self, path: &Path) -> io::Result<PathTarget> {
        let mut names = names(path)?;
        let name = names.pop().ok_or(io::ErrorKind::IsADirectory)?;
        let folder = self.folder(&names.iter().collect::<PathBuf>())?;
        let ino = self.folders.get(&folder).and_then(|folder| folder.live.get(&name)).copied();
        Ok(PathTarget { folder, name, ino })
    }

    /// Returns the inode number that the next file or folder will get.
    pub(super) const fn next(&self) -> Ino {
        self.next
    }

    /// Returns the number of bytes used by all files that are open or still have a directory entry.
    pub(super) fn used_bytes(&self, open: &BTreeMap<Ino, u32>) -> u64 {
        let counted = self.files.iter().filter(|(ino, file)| file.links > 0 || open.contains_key(ino));
        counted.map(|(_, file)| file.extents.pages() * PAGE_BYTES).sum()
    }

    /// Applies an action. Actions on a file that has since been garbage-collected are ignored.
    pub(super) fn apply(&mut self, action: &Action) {
        self.stamp += 1;
        match action {
            Action::MakeFolder { parent, name, durable } => {
                let path = self.path_in(*parent, name);
                self.folders.insert(self.next, FolderInode { path, ..FolderInode::default() });
                match self.folders.get_mut(parent).filter(|_| *durable) {
                    Some(parent) => {
                        parent.live.insert(name.clone(), self.next);
                        parent.durable.insert(name.clone(), self.next);
                    }
                    None => self.link(*parent, name, self.next),
                }
                self.next += 1;
            }
            Action::Create { folder, name } => {
                let path = self.path_in(*folder, name);
                self.files.insert(self.next, FileInode { path, links: 1, ..FileInode::default() });
                self.link(*folder, name, self.next);
                self.next += 1;
            }
            Action::Rename { from, to } => self.rename(from, to),
            Action::Remove { folder, name } => self.unlink(*folder, name),
            Action::SyncFolder { folder } => {
                if let Some(folder) = self.folders.get_mut(folder) {
                    // Replaying the pending changes turns the durable state into the live one, without copying every
                    // name.
                    for waiting in std::mem::take(&mut folder.waiting) {
                        waiting.what.apply(&mut folder.durable);
                    }
                }
            }
            Action::Write { file, offset, bytes, fate } => {
                let stamp = self.stamp;
                if let Some(file) = self.files.get_mut(file) {
                    file.live.write(bytes, *offset);
                    file.extents.add(*offset, bytes.len() as u64);
                    let what = FileChange::Write { offset: *offset, bytes: bytes.clone(), fate: *fate };
                    let whole = offset.div_ceil(SECTOR_BYTES)..(offset + bytes.len() as u64) / SECTOR_BYTES;
                    file.unreadable.retain(|sector| !whole.contains(sector));
                    file.waiting.push(PendingChange { stamp, what });
                }
            }
            Action::SetLen { file, len } => {
                let stamp = self.stamp;
                if let Some(file) = self.files.get_mut(file) {
                    let what = FileChange::SetLen { from: file.live.len(), to: *len };
                    file.live.set_len(*len);
                    file.extents.cut(*len);
                    file.waiting.push(PendingChange { stamp, what });
                }
            }
            Action::Sync { file } => self.sync(*file),
            Action::FailSync { file, seed } => {
                let mut resolver = CrashResolver::with_change_under_way(Loss::Arbitrary(*seed), self.stamp);
                if let Some(file) = self.files.get_mut(file) {
                    file.durable = resolver.file(file);
                    file.waiting.clear();
                }
            }
            Action::Rot { file, offset, mask } => {
                if let Some(file) = self.files.get_mut(file) {
                    file.durable.flip(*offset, *mask);
                    if !file.waiting.iter().any(|waiting| waiting.what.touches(offset / SECTOR_BYTES)) {
                        file.live.flip(*offset, *mask);
                    }
                }
            }
            Action::Evict => self.files.values_mut().for_each(FileInode::evict),
        }
    }

    fn path_in(&self, folder: Ino, name: &str) -> PathBuf {
        self.folders.get(&folder).map(|folder| folder.path.join(name)).unwrap_or_default()
    }

    fn change_names(&mut self, folder: Ino, what: NameChange) {
        let stamp = self.stamp;
        if let Some(folder) = self.folders.get_mut(&folder) {
            what.apply(&mut folder.live);
            folder.waiting.push(PendingNameChange { stamp, what });
        }
    }

    fn link(&mut self, folder: Ino, name: &str, ino: Ino) {
        self.change_names(folder, NameChange::Link { name: name.to_owned(), ino });
    }

    fn drop_link(&mut self, folder: Ino, name: &str) {
        let ino = self.folders.get(&folder).and_then(|folder| folder.live.get(name));
        if let Some(file) = ino.and_then(|ino| self.files.get_mut(ino)) {
            file.links = file.links.saturating_sub(1);
            self.has_orphans |= file.links == 0;
        }
    }

    fn unlink(&mut self, folder: Ino, name: &str) {
        self.drop_link(folder, name);
        self.change_names(folder, NameChange::Unlink { name: name.to_owned() });
    }

    fn rename(&mut self, from: &(Ino, String), to: &(Ino, String)) {
        let Some(ino) = self.folders.get(&from.0).and_then(|folder| folder.live.get(&from.1)).copied() else { return };
        if from == to {
            return;
        }
        self.drop_link(to.0, &to.1);
        if from.0 == to.0 {
            self.change_names(from.0, NameChange::Rename { from: from.1.clone(), to: to.1.clone(), ino });
        } else {
            // The two folders are synced separately, so a rename between them is not atomic on disk.
            self.change_names(to.0, NameChange::Link { name: to.1.clone(), ino });
            self.change_names(from.0, NameChange::Unlink { name: from.1.clone() });
        }
        let path = self.path_in(to.0, &to.1);
        if let Some(file) = self.files.get_mut(&ino) {
            file.path = path;
        }
    }

    fn sync(&mut self, ino: Ino) {
        let Some(file) = self.files.get_mut(&ino) else { return };
        let mut strays = Vec::new();
        for PendingChange { what, .. } in std::mem::take(&mut file.waiting) {
            match what {
                FileChange::SetLen { to, .. } => file.durable.set_len(to),
                FileChange::Write { offset, bytes, fate: Fate::Good } => file.durable.write(&bytes, offset),
                FileChange::Write { offset, bytes, fate: Fate::Lost { from, to } } => {
                    file.durable.set_len(file.durable.len().max(offset + bytes.len() as u64));
                    let from = from * SECTOR_BYTES;
                    let to = to * SECTOR_BYTES;
                    let before = from.saturating_sub(offset).min(bytes.len() as u64) as usize;
                    let behind = to.saturating_sub(offset).min(bytes.len() as u64) as usize;
                    file.durable.write(&bytes[..before], offset);
                    if behind < bytes.len() {
                        file.durable.write(&bytes[behind..], offset + behind as u64);
                    }
                }
                FileChange::Write { offset, bytes, fate: Fate::Misdirected { file: other, offset: at } } => {
                    // The file grows as it should, but the intended location keeps its old contents.
                    file.durable.set_len(file.durable.len().max(offset + bytes.len() as u64));
                    strays.push((other, at, bytes));
                }
            }
        }
        strays.iter().for_each(|(other, at, bytes)| self.stray(*other, *at, bytes));
    }

    /// Applies a misdirected write to `ino`, the file that received the bytes by mistake. The file's length does not
    /// change.
    pub(super) fn stray(&mut self, ino: Ino, offset: u64, bytes: &[u8]) {
        if let Some(file) = self.files.get_mut(&ino) {
            let available = file.durable.len().saturating_sub(offset).min(bytes.len() as u64);
            file.durable.write(&bytes[..available as usize], offset.min(file.durable.len()));
        }
    }

    /// Simulates a crash, with `loss` deciding which unsynced changes survive. After a power loss, each change is
    /// either durable or lost. If only the process crashed, all changes stay pending.
    pub(super) fn lose(&mut self, loss: Loss) {
        if loss == Loss::Nothing {
            return;
        }
        let mut stamps: Vec<u64> = self.files.values().flat_map(|file| &file.waiting).map(|one| one.stamp).collect();
        stamps.extend(self.folders.values().flat_map(|folder| &folder.waiting).map(|one| one.stamp));
        stamps.sort_unstable();
        let mut resolver = CrashResolver::new(loss, &stamps);
        let mut strays = Vec::new();
        for file in self.files.values_mut() {
            strays.extend(resolver.strays(file));
            file.durable = resolver.file(file);
            file.live = file.durable.clone();
            file.waiting.clear();
            file.extents = Extents::default();
            file.extents.add(0, file.live.len());
        }
        for (other, at, bytes) in strays {
            self.stray(other, at, &bytes);
        }
        self.files.values_mut().for_each(FileInode::evict);
        for folder in self.folders.values_mut() {
            folder.durable = resolver.names(folder);
            folder.live = folder.durable.clone();
            folder.waiting.clear();
        }
        self.has_orphans = true;
        self.collect(&BTreeMap::new());
        self.count_links();
    }

    /// Frees files and folders that no directory entry (synced or not) or open handle refers to.
    pub(super) fn collect(&mut self, open: &BTreeMap<Ino, u32>) {
        if !self.has_orphans {
            return;
        }
        let mut reached: BTreeSet<Ino> = open.keys().copied().collect();
        let mut due = vec![ROOT];
        while let Some(ino) = due.pop() {
            let Some(folder) = self.folders.get(&ino).filter(|_| reached.insert(ino)) else {
                reached.insert(ino);
                continue;
            };
            due.extend(folder.live.values().chain(folder.durable.values()));
            due.extend(folder.waiting.iter().filter_map(|waiting| match &waiting.what {
                NameChange::Link { ino, .. } | NameChange::Rename { ino, .. } => Some(*ino),
                NameChange::Unlink { .. } => None,
            }));
        }
        self.files.retain(|ino, _| reached.contains(ino));
        self.has_orphans = self.files.values().any(|file| file.links == 0);
        self.folders.retain(|ino, _| reached.contains(ino));
    }

    fn count_links(&mut self) {
        let mut found = Vec::new();
        for folder in self.folders.values() {
            found.extend(folder.live.iter().map(|(name, ino)| (*ino, folder.path.join(name))));
        }
        self.files.values_mut().for_each(|file| file.links = 0);
        for (ino, path) in found {
            if let Some(file) = self.files.get_mut(&ino) {
                file.links += 1;
                file.path = path;
            }
        }
    }
}

impl FileInode {
    /// Simulates eviction from the page cache: reloads the durable contents, then reapplies the unsynced changes.
    fn evict(&mut self) {
        self.live = self.durable.clone();
        for waiting in &self.waiting {
            match &waiting.what {
                FileChange::Write { offset, bytes, .. } => self.live.write(bytes, *offset),
                FileChange::SetLen { to, .. } => self.live.set_len(*to),
            }
        }
    }
}

/// Splits a path into its components. Relative paths are resolved from the root.
fn names(path: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for component in path.components() {
        match component {
            Component::RootDir | Component::CurDir => {}
            Component::Normal(name) => names.push(name.to_string_lossy().into_owned()),
            Component::ParentDir | Component::Prefix(_) => return Err(io::ErrorKind::InvalidInput.into()),
        }
    }
    Ok(names)
}
