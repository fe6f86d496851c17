//! Protects key files with passphrases and PKCS #11 devices.

use std::path::Path;

use tamga_keys::{Passphrase, TokenUri, store_device_pin};
use tamga_ledger::ids::PublicKey;
use tamga_node::keys::{Passphrases, Protection, Purpose, protect_folder};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;

use crate::arguments::ProtectionArguments;
use crate::{FAILED, Failure, MISUSED, failure};

/// The passphrase, PIN and PKCS #11 keys that protect a new key folder, as requested by [`ProtectionArguments`]. Any
/// new device keys have already been created.
pub(crate) struct KeyProtection {
    passphrase: Option<Passphrase>,
    /// The PIN of the PKCS #11 devices, if it differs from the passphrase.
    pin: Option<Passphrase>,
    devices: Vec<(Purpose, TokenUri, PublicKey)>,
}

impl KeyProtection {
    pub(crate) fn from_arguments(
        arguments: &ProtectionArguments,
        purposes: &[Purpose],
        passphrases: &Passphrases,
    ) -> Result<Self, Failure> {
        let passphrase = if arguments.plaintext {
            eprintln!("tamga-node: WARNING: these keys are stored unencrypted; use them for tests and rehearsals only");
            None
        } else {
            Some(passphrases.get_new().map_err(|error| failure(MISUSED)(&error))?)
        };
        let pin = arguments.pin_file.as_deref().map(read_pin).transpose()?;
        let mut devices = Vec::new();
        let new = arguments.device.iter().map(|key| (key, DeviceKey::New));
        let existing = arguments.device_key.iter().map(|key| (key, DeviceKey::Existing));
        for ((purpose, uri), origin) in new.chain(existing) {
            if !purposes.contains(purpose) {
                return Err((MISUSED, format!("a {} key cannot be created here", purpose.name())));
            }
            let Some(pin) = pin.as_ref().or(passphrase.as_ref()) else {
                return Err((MISUSED, "for a device, the passphrase must be its PIN".to_owned()));
            };
            devices.push((*purpose, uri.clone(), open_device_key(uri, pin, origin)?));
        }
        Ok(Self { passphrase, pin, devices })
    }

    pub(crate) fn as_protection(&self) -> Protection<'_> {
        let passphrase = self.passphrase.as_ref().map(|passphrase| (passphrase, &OsEntropy as _));
        Protection { passphrase, devices: &self.devices }
    }

    /// Returns the public key for `purpose` if a PKCS #11 device holds that key.
    pub(crate) fn device(&self, purpose: Purpose) -> Option<PublicKey> {
        self.devices.iter().find(|(held, ..)| *held == purpose).map(|(.., public)| *public)
    }

    /// Adds the PIN to the newly written key files in `folder` that refer to a PKCS #11 device.
    pub(crate) fn store_pin(&self, folder: &Path) -> Result<(), Failure> {
        match (&self.pin, &self.passphrase) {
            (Some(pin), Some(passphrase)) => store_pin_in(folder, pin, passphrase),
            _ => Ok(()),
        }
    }
}

/// Whether to create a key on a PKCS #11 device or to use one that is already there.
#[derive(Debug, Clone, Copy)]
enum DeviceKey {
    New,
    Existing,
}

#[cfg(feature = "pkcs11")]
fn open_device_key(uri: &TokenUri, pin: &Passphrase, origin: DeviceKey) -> Result<PublicKey, Failure> {
    let key = match origin {
        DeviceKey::New => tamga_keys::make_device_key(uri, pin),
        DeviceKey::Existing => tamga_keys::existing_device_key(uri, pin),
    };
    key.map_err(|error| failure(FAILED)(&error))
}

#[cfg(not(feature = "pkcs11"))]
fn open_device_key(_: &TokenUri, _: &Passphrase, _: DeviceKey) -> Result<PublicKey, Failure> {
    Err((MISUSED, "this program was built without PKCS #11 (feature pkcs11)".to_owned()))
}

fn read_pin(file: &Path) -> Result<Passphrase, Failure> {
    Passphrases::choose(Some(file), None).get().map_err(|error| failure(MISUSED)(&error))
}

fn store_pin_in(folder: &Path, pin: &Passphrase, passphrase: &Passphrase) -> Result<(), Failure> {
    for purpose in Purpose::ALL.into_iter().filter(|purpose| folder.join(purpose.file()).exists()) {
        let stored = store_device_pin(&OsDisk, folder, purpose, pin, (passphrase, &OsEntropy));
        stored.map_err(|error| failure(FAILED)(&error))?;
    }
    Ok(())
}

/// Runs `protect-keys`: encrypts a folder's keys with a new passphrase, and optionally stores a new device PIN.
pub(crate) fn protect_keys(
    folder: &Path,
    old: &Passphrases,
    new_passphrase_file: Option<&Path>,
    pin_file: Option<&Path>,
) -> Result<(), Failure> {
    let new = Passphrases::choose_new(new_passphrase_file).get_new().map_err(|error| failure(MISUSED)(&error))?;
    let pin = pin_file.map(read_pin).transpose()?;
    let protect = |folder: &Path| {
        if let Some(pin) = &pin {
            // Stored under the old passphrase first, so that a failure below leaves the whole folder on that one.
            store_pin_in(folder, pin, &old.get().map_err(|error| failure(MISUSED)(&error))?)?;
        }
        protect_folder(&OsDisk, folder, old, (&new, &OsEntropy)).map_err(|error| failure(FAILED)(&error))
    };
    // The node opens future and replaced keys with the same passphrase. They come first, so that the node's current
    // keys stay unchanged if one of them does not open.
    let mut others = Vec::new();
    for name in ["next", "previous"].into_iter().filter(|name| folder.join(name).is_dir()) {
        others.extend(protect(&folder.join(name))?.into_iter().map(|file| format!("{name}/{file}")));
    }
    let mut done = protect(folder)?;
    done.extend(others);
    println!("encrypted: {}", done.join(", "));
    Ok(())
}
