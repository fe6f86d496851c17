//! Loads and unlocks record keys.

use super::args::PassphraseArgs;
use super::error::{Failure, library_error};
use super::output::Output;
use std::path::Path;
use std::sync::Arc;
use tamga_keys::{Key, KeyFile, Purpose, check_mode};
use tamga_platform::disk::Disk;

/// Reads and unlocks an organisation's `record.key`, as written by `tamga-node keygen-organisation`.
pub fn load_record_key(
    disk: &Arc<dyn Disk>,
    path: &Path,
    passphrase: &PassphraseArgs,
    output: &Output,
) -> Result<Key, Failure> {
    let file = KeyFile::read_path(&**disk, path, Purpose::Record).map_err(library_error)?;
    check_mode(path).map_err(library_error)?;
    if file.is_clear() {
        output.print_notice(&format!(
            "tamga: WARNING: {} is in the clear; for tests and rehearsals only",
            path.display()
        ));
    }
    file.unlock(&passphrase.source()).map_err(library_error)
}
