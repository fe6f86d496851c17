//! Loads and unlocks record keys. Every command reads its keys here, so a real election never uses an unencrypted one.

use super::error::{Failure, library_error, usage_error};
use super::files::shell_quote;
use super::pins::Pins;
use super::session::Session;
use crate::support::options::PassphraseOptions;
use std::path::Path;
use tamga_keys::{Key, KeyFile, Purpose};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Code;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;

/// Whether the election that a key is loaded for is real.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ElectionMode {
    Real,
    Rehearsal,
    /// The command runs offline, and the election is not pinned.
    Unknown,
}

impl ElectionMode {
    pub const fn from_flag(is_real: bool) -> Self {
        if is_real { Self::Real } else { Self::Rehearsal }
    }

    pub fn from_trust(trust: &Trust) -> Self {
        Self::from_flag(trust.election().real != Code::FALSE)
    }

    /// Looks the election up among the pinned ones, for a command that reads no ledger.
    pub fn from_pins(election: &ElectionId, disk: &dyn Disk) -> Self {
        let pins = Pins::read(disk).unwrap_or_default();
        let rehearsal = pins.0.values().filter(|pin| pin.genesis == *election).find_map(|pin| pin.rehearsal);
        rehearsal.map_or(Self::Unknown, |rehearsal| Self::from_flag(!rehearsal))
    }
}

/// Reads a `record.key` without unlocking it. Refuses an unencrypted key in a real election.
pub fn read_record_key(disk: &dyn Disk, path: &Path, mode: ElectionMode) -> Result<KeyFile, Failure> {
    let file = KeyFile::read_path(disk, path, Purpose::Record).map_err(library_error)?;
    if file.is_clear() && mode == ElectionMode::Real {
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        return Err(usage_error!(
            "cli.key_unencrypted",
            "{path} is not encrypted, which a real election requires. Encrypt it with: tamga-node protect-keys \
             {folder}",
            path = path.display(),
            folder = shell_quote(folder.unwrap_or_else(|| Path::new(".")))
        ));
    }
    file.check_mode().map_err(library_error)?;
    Ok(file)
}

/// Like [`read_record_key`], but also unlocks the key.
pub fn load_record_key(
    path: &Path,
    mode: ElectionMode,
    passphrase: &PassphraseOptions,
    session: &Session,
) -> Result<Key, Failure> {
    let file = read_record_key(&**session.disk(), path, mode)?;
    if file.is_clear() && mode == ElectionMode::Unknown {
        session.print_notice(&format!(
            "tamga: WARNING: {} is in the clear; for tests and rehearsals only",
            path.display()
        ));
    }
    file.unlock(&passphrase.source()).map_err(library_error)
}

/// Checks keys that had to be loaded before the ledger showed whether its election is real.
pub fn check_keys(paths: &[impl AsRef<Path>], trust: &Trust, disk: &dyn Disk) -> Result<(), Failure> {
    paths.iter().try_for_each(|path| read_record_key(disk, path.as_ref(), ElectionMode::from_trust(trust)).map(drop))
}
