//! Lists, reads, copies and damages the files that programs leave behind.

use crate::program::Program;
use std::collections::BTreeMap;
use std::io::{Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

/// Lists every file under a folder, in order. The list is empty if the folder does not exist.
#[must_use]
pub fn walk(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = entries.flat_map(|path| if path.is_dir() { walk(&path) } else { vec![path] }).collect();
    files.sort();
    files
}

/// Reads every file under a folder, keyed by its full path. Leaves out a file that cannot be read.
#[must_use]
pub fn read_files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    walk(folder).into_iter().filter_map(|path| std::fs::read(&path).ok().map(|bytes| (path, bytes))).collect()
}

/// Replaces `to` with a copy of `from` that keeps permissions and times.
pub fn copy_folder(from: &Path, to: &Path) {
    let _ = std::fs::remove_dir_all(to);
    Program::new("cp").arg("-a").args([from, to]).run_blocking().ended_with(0);
}

/// Flips the lowest bit of one byte in place, so that a program that has the file open sees the damage.
pub fn flip_bit(path: &Path, at: u64) {
    let mut file = std::fs::File::options().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.seek(SeekFrom::Start(at)).and_then(|_| file.read_exact(&mut byte)).unwrap();
    file.seek(SeekFrom::Start(at)).and_then(|_| file.write_all(&[byte[0] ^ 1])).unwrap();
}

/// Reads a file, lets `change` edit its bytes, and writes them back.
pub fn change_file(path: impl AsRef<Path>, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = std::fs::read(&path).unwrap();
    change(&mut bytes);
    std::fs::write(path, bytes).unwrap();
}

/// Flips the lowest bit of the byte in the middle.
pub fn flip_middle(bytes: &mut [u8]) {
    bytes[bytes.len() / 2] ^= 1;
}
