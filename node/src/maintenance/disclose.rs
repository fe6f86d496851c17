//! Copies confidential bodies out of a stopped node's ledger for a court, after the node has stopped serving them.

use std::path::Path;
use std::sync::Arc;

use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::Kind;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::Disk;
use tamga_store::{Confidential, Options, Store};

use super::erase::{EraseError, lock_folder};

/// The number of bytes of entries that are read at a time.
const STEP_BYTES: usize = 8 << 20;

/// Writes the body of each identification at `stations` to `folder`, as the `LEAF.body` files that `tamga bundle`
/// reads. Returns the number of files.
///
/// # Errors
/// Fails if the node is running, or if its ledger cannot be read or a file cannot be written.
pub fn disclose(disk: Arc<dyn Disk>, data_dir: &Path, stations: &[u32], folder: &Path) -> Result<u64, EraseError> {
    let _lock = lock_folder(&*disk, data_dir)?;
    let (store, _) = Store::open(Arc::clone(&disk), &data_dir.join("ledger"), Options::default())?;
    let to_error = |source| EraseError::Io { path: folder.to_owned(), source };
    disk.create_dir_all(folder).map_err(to_error)?;
    let is_wanted = |bytes: &[u8]| {
        let record = Entry::from_bytes(bytes).ok().and_then(|entry| record_of(&entry));
        let scope = record.filter(|record| record.is_kind(Kind::Identification)).map(|record| record.scope);
        scope.and_then(|scope| scope.station()).is_some_and(|station| stations.contains(&station))
    };
    let index = |leaf| LeafIndex::new(leaf).unwrap_or_default();
    let size = store.size().get();
    let mut next = 0;
    let mut written = 0;
    while next < size {
        for bytes in store.entries(index(next)..index(size), STEP_BYTES)? {
            if is_wanted(&bytes)
                && let Confidential::Kept { body, .. } = store.confidential(index(next))?
            {
                disk.replace(&folder.join(format!("{next}.body")), &body).map_err(to_error)?;
                written += 1;
            }
            next += 1;
        }
    }
    Ok(written)
}
