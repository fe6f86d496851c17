//! A disk that reads the real files but keeps every change in memory, so that a node can start without leaving a trace.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use tamga_platform::disk::{Disk, DiskFile, LockGuard, Open};

/// The unit in which a changed part of a file is copied to memory.
const PAGE_BYTES: u64 = 64 << 10;

/// A copy-on-write view of another disk, which it never changes or locks.
#[derive(Debug)]
pub(super) struct DryRunDisk {
    real: Arc<dyn Disk>,
    /// The files that have been opened or created, and `None` for those that have been removed.
    files: Mutex<BTreeMap<PathBuf, Option<DryRunFile>>>,
    /// The folders that have been created.
    folders: Mutex<BTreeSet<PathBuf>>,
}

impl DryRunDisk {
    pub(super) fn new(real: Arc<dyn Disk>) -> Self {
        Self { real, files: Mutex::default(), folders: Mutex::default() }
    }

    /// Returns the file at `path`. All handles share it, so that a reader sees what a writer has changed.
    fn find(&self, path: &Path) -> io::Result<DryRunFile> {
        let found = match self.files.lock().entry(path.to_owned()) {
            Entry::Occupied(known) => known.get().clone(),
            Entry::Vacant(unknown) => {
                let real = self.real.open(path, Open::Read)?;
                let len = real.len()?;
                let contents = Contents { real: Some(real), real_len: len, len, pages: BTreeMap::new() };
                unknown.insert(Some(DryRunFile(Arc::new(Mutex::new(contents))))).clone()
            }
        };
        found.ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

impl Disk for DryRunDisk {
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        // Opening an existing file changes nothing, and shows whether this user may write to it.
        if how == Open::ReadWrite && self.real.open(path, Open::Read).is_ok() {
            self.real.open(path, how)?;
        }
        match self.find(path) {
            Ok(_) if how == Open::CreateNew => Err(io::ErrorKind::AlreadyExists.into()),
            Err(error) if how != Open::Read && error.kind() == io::ErrorKind::NotFound => {
                let created = DryRunFile::default();
                self.files.lock().insert(path.to_owned(), Some(created.clone()));
                Ok(Box::new(created))
            }
            found => Ok(Box::new(found?)),
        }
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        let folders = self.folders.lock().clone();
        let mut names: BTreeSet<String> = match self.real.list(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && folders.contains(folder) => BTreeSet::new(),
            listed => listed?.into_iter().collect(),
        };
        let name_of = |path: &Path| {
            let name = path.file_name().filter(|_| path.parent() == Some(folder))?;
            Some(name.to_string_lossy().into_owned())
        };
        names.extend(folders.iter().filter_map(|path| name_of(path)));
        for (path, file) in self.files.lock().iter() {
            match name_of(path) {
                Some(name) if file.is_some() => names.insert(name),
                Some(name) => names.remove(&name),
                None => continue,
            };
        }
        Ok(names.into_iter().collect())
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        self.folders.lock().extend(folder.ancestors().map(Path::to_owned));
        // This fails if a file is in the way.
        self.list(folder).map(drop)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let file = self.find(from)?;
        self.files.lock().extend([(from.to_owned(), None), (to.to_owned(), Some(file))]);
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.find(path)?;
        self.files.lock().insert(path.to_owned(), None);
        Ok(())
    }

    fn sync_dir(&self, _folder: &Path) -> io::Result<()> {
        Ok(())
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        let existing = folder.ancestors().find_map(|folder| self.real.free_bytes(folder).ok());
        existing.map_or_else(|| self.real.free_bytes(Path::new(".")), Ok)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        Ok(Box::new(self.open(path, Open::ReadWrite)?))
    }
}

#[derive(Debug, Clone, Default)]
struct DryRunFile(Arc<Mutex<Contents>>);

#[derive(Debug, Default)]
struct Contents {
    real: Option<Box<dyn DiskFile>>,
    /// How much of the real file has not been truncated away. Unchanged bytes after that are zeros.
    real_len: u64,
    len: u64,
    /// The changed pages, by number.
    pages: BTreeMap<u64, Vec<u8>>,
}

impl Contents {
    /// Fills `buf` from one page, starting at byte `offset` of the file.
    fn read_within_page(&self, buf: &mut [u8], offset: u64) -> io::Result<()> {
        if let Some(page) = self.pages.get(&(offset / PAGE_BYTES)) {
            buf.copy_from_slice(&page[(offset % PAGE_BYTES) as usize..][..buf.len()]);
            return Ok(());
        }
        let real_bytes = self.real_len.saturating_sub(offset).min(buf.len() as u64);
        let (from_real, zeros) = buf.split_at_mut(real_bytes as usize);
        zeros.fill(0);
        self.real.as_ref().map_or(Ok(()), |real| real.read_exact_at(from_real, offset))
    }

    fn write_within_page(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let number = offset / PAGE_BYTES;
        // The Raft log fills each new segment with zeros, which need no memory.
        if offset >= self.len && bytes.iter().all(|byte| *byte == 0) {
            return Ok(());
        }
        let mut page = vec![0; PAGE_BYTES as usize];
        self.read_within_page(&mut page, number * PAGE_BYTES)?;
        page[(offset % PAGE_BYTES) as usize..][..bytes.len()].copy_from_slice(bytes);
        self.pages.insert(number, page);
        Ok(())
    }
}

/// Splits `len` bytes at `offset` into pieces that each lie within one page. Returns the offset of each piece in the
/// file, and its range within the `len` bytes.
fn split_at_pages(offset: u64, len: usize) -> impl Iterator<Item = (u64, std::ops::Range<usize>)> {
    let end = offset + len as u64;
    (offset / PAGE_BYTES..end.div_ceil(PAGE_BYTES)).map(move |number| {
        let from = offset.max(number * PAGE_BYTES);
        let to = end.min((number + 1) * PAGE_BYTES);
        (from, (from - offset) as usize..(to - offset) as usize)
    })
}

impl DiskFile for DryRunFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.lock().len)
    }

    fn read_at(&self, buf: &mut [u8], offset: u64) -> io::Result<usize> {
        let contents = self.0.lock();
        let len = contents.len.saturating_sub(offset).min(buf.len() as u64) as usize;
        split_at_pages(offset.min(contents.len), len)
            .try_for_each(|(at, range)| contents.read_within_page(&mut buf[range], at))?;
        Ok(len)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut contents = self.0.lock();
        split_at_pages(offset, bytes.len())
            .try_for_each(|(at, range)| contents.write_within_page(&bytes[range], at))?;
        contents.len = contents.len.max(offset + bytes.len() as u64);
        Ok(())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let mut contents = self.0.lock();
        contents.len = len;
        contents.real_len = contents.real_len.min(len);
        contents.pages.retain(|number, _| number * PAGE_BYTES < len);
        if let Some(last) = contents.pages.get_mut(&(len / PAGE_BYTES)) {
            last[(len % PAGE_BYTES) as usize..].fill(0);
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }

    fn write_again(&self, _from: u64, _to: u64) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tamga_platform::disk::MemDisk;
    use tamga_platform::entropy::{SeededEntropy, random_bytes};

    use super::*;

    /// Returns every file in `/d` with its contents.
    fn read_all(disk: &dyn Disk) -> Vec<(Vec<u8>, String)> {
        let names = disk.list(Path::new("/d")).unwrap().into_iter();
        names.map(|name| (disk.read(&Path::new("/d").join(&name), u64::MAX).unwrap(), name)).collect()
    }

    #[test]
    fn random_changes_read_back_as_on_a_disk_and_leave_the_real_one_untouched() {
        let paths = ["/d/a", "/d/b", "/d/c"].map(Path::new);
        let prepare = || {
            let disk = MemDisk::default();
            disk.replace(paths[0], &(0..150_000_u32).map(|at| (at % 251) as u8).collect::<Vec<_>>()).unwrap();
            disk
        };
        for seed in 0..20 {
            let entropy = SeededEntropy::new(seed);
            let real = Arc::new(prepare());
            let dry = DryRunDisk::new(Arc::<MemDisk>::clone(&real));
            let expected = prepare();
            for _ in 0..20 {
                let [kind, file, at, len, byte] = random_bytes(&entropy).map(usize::from);
                let path = paths[file % 3];
                let change = |disk: &dyn Disk| match kind % 8 {
                    0 => disk.remove(path),
                    1 => disk.rename(path, paths[(file + 1) % 3]),
                    2 => disk.open(path, Open::CreateNew).map(drop),
                    3 | 4 => disk.open(path, Open::ReadWrite)?.set_len(at as u64 * 768),
                    _ => disk
                        .open(path, Open::ReadWrite)?
                        .write_all_at(&vec![byte as u8 % 2; len * 512 + 1], at as u64 * 768),
                };
                assert_eq!(change(&dry).map_err(|error| error.kind()), change(&expected).map_err(|error| error.kind()));
                assert!(read_all(&dry) == read_all(&expected), "seed {seed}");
            }
            assert!(read_all(real.as_ref()) == read_all(&prepare()), "seed {seed}");
        }
    }
}
