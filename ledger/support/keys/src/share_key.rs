//! The file that holds a holder's share key, which decrypts the shares that stations send it. It never signs anything.
//!
//! The file has the same two forms as other key files, with `share` as its purpose. It states no public key,
//! because the holder's program compares that with the ledger.

use std::path::Path;

use tamga_platform::disk::{Disk, Open};
use tamga_platform::entropy::Entropy;
use zeroize::Zeroizing;

use crate::error::{KeyFileError, io_error};
use crate::file::{read_text, write_new};
use crate::passphrase::{Passphrase, Passphrases};
use crate::pbes2;

/// The name of the file that stores a holder's key for decrypting shares.
pub const SHARE_KEY_FILE: &str = "share.key";

const CLEAR: &str = "tamga-key/v1 share ";
const ENCRYPTED: &str = "tamga-key/v2 share\n";

/// Durably writes a new share key, never replacing an existing one. Without `protection` it is stored unencrypted.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the write fails, with the kind `AlreadyExists` if the file exists.
pub fn write_share_key(
    disk: &dyn Disk,
    folder: &Path,
    seed: &[u8; 32],
    protection: Option<(&Passphrase, &dyn Entropy)>,
) -> Result<(), KeyFileError> {
    let path = folder.join(SHARE_KEY_FILE);
    write_new(disk, &path, format_share_key(&path, seed, protection)?.as_bytes())
}

/// Atomically encrypts the share key in `folder` with a new passphrase.
///
/// # Errors
/// Returns a [`KeyFileError`] with the path if the file cannot be read, decrypted or replaced.
pub fn protect_share_key(
    disk: &dyn Disk,
    folder: &Path,
    old: &Passphrases,
    protection: (&Passphrase, &dyn Entropy),
) -> Result<(), KeyFileError> {
    let path = folder.join(SHARE_KEY_FILE);
    // An interrupted run may have encrypted it already.
    let renewed = Passphrases::fixed(protection.0.as_str());
    let seed =
        read_share_key(disk, folder, old).or_else(|error| read_share_key(disk, folder, &renewed).or(Err(error)))?;
    let text = format_share_key(&path, &seed, Some(protection))?;
    disk.replace(&path, text.as_bytes()).map_err(io_error("replace", &path))
}

fn format_share_key(
    path: &Path,
    seed: &[u8; 32],
    protection: Option<(&Passphrase, &dyn Entropy)>,
) -> Result<Zeroizing<String>, KeyFileError> {
    Ok(Zeroizing::new(match protection {
        Some((passphrase, entropy)) => {
            let pem = pbes2::encrypt_seed(seed, passphrase, entropy)
                .map_err(|source| KeyFileError::Encryption { path: path.to_owned(), source })?;
            format!("{ENCRYPTED}{pem}")
        }
        None => format!("{CLEAR}{}\n", *Zeroizing::new(hex::encode(seed))),
    }))
}

/// Reads and decrypts the share key in `folder`.
///
/// # Errors
/// Returns a [`KeyFileError`] with the path if the file cannot be read or decrypted, or is not a share key.
pub fn read_share_key(
    disk: &dyn Disk,
    folder: &Path,
    passphrases: &Passphrases,
) -> Result<Zeroizing<[u8; 32]>, KeyFileError> {
    let path = folder.join(SHARE_KEY_FILE);
    let text = read_text(disk, &path)?;
    if let Some(pem) = text.strip_prefix(ENCRYPTED.trim_end()) {
        let passphrase = passphrases.get().map_err(|source| KeyFileError::Passphrase { path: path.clone(), source })?;
        return pbes2::decrypt_seed(pem.trim_start(), &passphrase)
            .map_err(|source| KeyFileError::Encryption { path, source });
    }
    let mut seed = Zeroizing::new([0; 32]);
    match text.strip_prefix(CLEAR).map(|digits| hex::decode_to_slice(digits.trim_end(), seed.as_mut_slice())) {
        Some(Ok(())) => Ok(seed),
        _ => Err(KeyFileError::NotAShareKey { path }),
    }
}

/// Overwrites the share key in `folder` and removes its file.
///
/// Backups are not affected, and a disk that remaps its blocks may keep the old ones.
///
/// # Errors
/// Returns [`KeyFileError::Io`] if the file is missing or cannot be changed.
pub fn destroy_share_key(disk: &dyn Disk, folder: &Path) -> Result<(), KeyFileError> {
    let path = folder.join(SHARE_KEY_FILE);
    let destroy = || {
        let length = disk.read(&path, crate::KEY_FILE_BYTES_MAX).map(Zeroizing::new)?.len();
        let file = disk.open(&path, Open::ReadWrite)?;
        file.write_all_at(&vec![0; length], 0)?;
        file.sync_data()?;
        drop(file);
        disk.remove(&path)?;
        disk.sync_dir(folder)
    };
    destroy().map_err(io_error("remove", &path))
}
