//! A device's PIN, stored in its key file under the passphrase.
//!
//! A PIN may be too short to protect the other keys of a folder: a YubiKey's has 6 to 8 characters. Storing it
//! encrypted lets it differ from the passphrase, while programs and services still ask for one secret only. A key file
//! without a stored PIN uses the passphrase as the PIN.

use std::path::Path;

use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

use crate::error::{KeyFileError, io_error};
use crate::file::{KeyFile, KeyStorage, SEALED, device};
use crate::passphrase::Passphrase;
use crate::pbes2;
use crate::purpose::Purpose;

/// Stores `pin` in the key file of `purpose`, encrypted with the passphrase. Returns `false` if the key is not held in
/// a hardware device.
///
/// # Errors
/// [`KeyFileError::Pin`] if the device does not accept the PIN; the file is then unchanged.
pub fn store_device_pin(
    disk: &dyn Disk,
    folder: &Path,
    purpose: Purpose,
    pin: &Passphrase,
    (passphrase, entropy): (&Passphrase, &dyn Entropy),
) -> Result<bool, KeyFileError> {
    let file = KeyFile::read(disk, folder, purpose)?;
    let KeyStorage::Device { uri, .. } = &file.form else { return Ok(false) };
    let public = file.public_key();
    let path = &file.path;
    device(uri, public, pin, path)?;
    let pem = pbes2::encrypt_pin(pin, passphrase, entropy)
        .map_err(|source| KeyFileError::Encryption { path: path.clone(), source })?;
    let text = format!("{SEALED} {} {public}\n{uri}\n{pem}", purpose.name());
    disk.replace(path, text.as_bytes()).map_err(io_error("replace", path))?;
    Ok(true)
}

impl KeyFile {
    /// Decrypts the device PIN that this file stores, if it stores one.
    ///
    /// # Errors
    /// [`KeyFileError::Encryption`] if the passphrase is wrong.
    pub fn decrypt_pin(&self, passphrase: &Passphrase) -> Result<Option<Passphrase>, KeyFileError> {
        let KeyStorage::Device { encrypted_pin: Some(pem), .. } = &self.form else { return Ok(None) };
        let pin = pbes2::decrypt_pin(pem, passphrase);
        pin.map(Some).map_err(|source| KeyFileError::Encryption { path: self.path.clone(), source })
    }
}
