//! Damages files, and restores them for the next case.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use super::is_among;

/// A mirror's pages and tables, which the mirror itself never reads.
const PAGES: [&str; 7] =
    ["mirror/index.html", "mirror/api/", "mirror/data/", "mirror/en/", "mirror/ky/", "mirror/ru/", "mirror/site/"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Damage {
    Emptied,
    Truncated,
    Flipped,
    Unreadable,
}

impl Damage {
    pub(super) const ALL: [Self; 4] = [Self::Emptied, Self::Truncated, Self::Flipped, Self::Unreadable];

    pub(super) fn apply(self, path: &Path, random: usize) -> DamagedFile {
        let mut bytes = fs::read(path).unwrap();
        let positions = list_positions(&bytes);
        let at = positions[random / 8 % positions.len()];
        match self {
            Self::Emptied => bytes.clear(),
            Self::Truncated => bytes.truncate(at),
            Self::Flipped => bytes[at] ^= 1 << (random % 8),
            Self::Unreadable => {
                // Permissions do not stop root, but nobody can open a link to itself.
                fs::remove_file(path).unwrap();
                symlink(path, path).unwrap();
                return DamagedFile { path: path.to_owned(), bytes: None };
            }
        }
        fs::write(path, &bytes).unwrap();
        DamagedFile { path: path.to_owned(), bytes: Some(bytes) }
    }
}

/// Lists the positions at which to damage a file. Trailing white space and a checkpoint's spare signatures can be lost
/// without harm. Addresses are left alone, so that no program contacts anything but this test's servers.
fn list_positions(bytes: &[u8]) -> Vec<usize> {
    let signatures = str::from_utf8(bytes).ok().and_then(|text| text.find("\n\n— "));
    let end = signatures.unwrap_or_else(|| bytes.trim_ascii_end().len()).max(1);
    let starts_address = |at: usize| bytes[at..].starts_with(b"127.");
    (0..end).filter(|at| !(at.saturating_sub("127.57.0.1:24011".len())..=*at).any(starts_address)).collect()
}

pub(super) struct DamagedFile {
    path: PathBuf,
    /// `None` if the file is unreadable.
    bytes: Option<Vec<u8>>,
}

impl DamagedFile {
    /// Returns whether the file is still as it was damaged, or has been set aside.
    pub(super) fn is_kept(&self) -> bool {
        let holds_damage = |path: &Path| match &self.bytes {
            Some(bytes) => fs::read(path).is_ok_and(|now| now == *bytes),
            None => path.is_symlink(),
        };
        // A mirror must not publish its damaged files.
        let copy = format!("{}.damaged", self.path.display()).replace("/mirror/", "/mirror.work/");
        holds_damage(&self.path) || holds_damage(Path::new(&copy))
    }
}

/// The contents of some folders, by path below `root`.
pub(super) struct Snapshot<'a> {
    root: &'a Path,
    folders: &'a [&'a str],
    contents: BTreeMap<PathBuf, Vec<u8>>,
}

impl<'a> Snapshot<'a> {
    pub(super) fn take(root: &'a Path, folders: &'a [&'a str]) -> Self {
        let mut contents = BTreeMap::new();
        let mut waiting: Vec<PathBuf> = folders.iter().map(|folder| root.join(folder)).collect();
        while let Some(path) = waiting.pop() {
            if path.is_dir() {
                waiting.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else {
                contents.insert(path.strip_prefix(root).unwrap().to_owned(), fs::read(&path).unwrap());
            }
        }
        Self { root, folders, contents }
    }

    /// Iterates over the files that have something to lose. Of a numbered series, it takes only the last two.
    pub(super) fn files(&self) -> impl Iterator<Item = &Path> {
        let is_old = |path: &Path| {
            let number = |path: &Path| path.file_name()?.to_str()?.parse::<u32>().ok();
            let later =
                self.contents.keys().filter(|other| other.parent() == path.parent() && number(other) > number(path));
            number(path).is_some() && later.count() >= 2
        };
        let filled = self.contents.iter().filter(|(_, bytes)| !bytes.is_empty());
        filled
            .map(|(path, _)| path.as_path())
            .filter(move |path| !is_among(path, &PAGES) && !is_old(path) && !self.is_spare_head(path))
    }

    /// Returns whether this is the slot that an audit cache writes next, and never reads.
    fn is_spare_head(&self, path: &Path) -> bool {
        let Some(slot) = path.file_name().and_then(|name| name.to_str()?.strip_prefix("head-")) else { return false };
        let Some(index) = self.contents.get(&path.with_file_name("audit")) else { return false };
        let (_, json) = str::from_utf8(index).unwrap().split_once('\n').unwrap();
        serde_json::from_str::<serde_json::Value>(json).unwrap()["slot"].as_str().unwrap() != slot
    }

    pub(super) fn restore(&self) {
        self.folders.iter().for_each(|folder| fs::remove_dir_all(self.root.join(folder)).unwrap());
        for (file, bytes) in &self.contents {
            let path = self.root.join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, bytes).unwrap();
            fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
        }
    }
}
