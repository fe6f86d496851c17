//! Reads the product's source files.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

const SKIPPED_FOLDERS: [&str; 6] =
    ["/tests", "/benches", "/target", "/testing", "ledger/support/words", "ledger/support/message"];

/// Returns the Rust sources under `folders`, by their path relative to `root`.
pub(crate) fn read(root: &Path, folders: &[&str]) -> io::Result<BTreeMap<String, String>> {
    let mut files = BTreeMap::new();
    let mut pending: Vec<String> = folders.iter().map(|folder| (*folder).to_owned()).collect();
    while let Some(folder) = pending.pop() {
        for entry in std::fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = format!("{folder}/{name}");
            if entry.path().is_dir() && !SKIPPED_FOLDERS.iter().any(|skipped| path.ends_with(skipped)) {
                pending.push(path);
            } else if name.ends_with(".rs") {
                files.insert(path, std::fs::read_to_string(entry.path())?);
            }
        }
    }
    Ok(files)
}
