//! `tamga-node rotate`: creates the node's next keys, and the card from which the organisations register them.

use std::path::Path;

use tamga_keys::{Key, KeyFile, fingerprint};
use tamga_node::config::Config;
use tamga_node::keys::{Passphrases, Purpose, check_modes};
use tamga_node::rotation::{ROTATED, are_next_keys_in_force, make_next_card, promote_next_keys, write_next_keys};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;

use super::init::write_card;
use super::protection::KeyProtection;
use crate::arguments::ProtectionArguments;
use crate::{FAILED, Failure, MISUSED, failure};

pub(crate) fn run(path: &Path, protection: ProtectionArguments) -> Result<(), Failure> {
    let config = Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error))?;
    let folder = &config.keys_dir;
    check_modes(folder).map_err(|error| failure(MISUSED)(&error))?;
    let passphrases = protection.passphrase.source();
    if are_next_keys_in_force(&OsDisk, folder, &config.data_dir).map_err(|error| failure(FAILED)(&error))? {
        promote_next_keys(&OsDisk, folder).map_err(|error| failure(FAILED)(&error))?;
    }
    // Keys that are still waiting are kept, because a decision about them may be on its way.
    let next = folder.join("next");
    let missing: Vec<Purpose> = ROTATED.into_iter().filter(|purpose| !next.join(purpose.file()).exists()).collect();
    if !missing.is_empty() {
        let protection = protect_like_current_keys(folder, &missing, protection, &passphrases)?;
        let written = write_next_keys(&OsDisk, folder, &missing, protection.as_protection(), &OsEntropy);
        written.map_err(|error| failure(FAILED)(&error))?;
        protection.store_pin(&next)?;
    }
    let address = config.peers.iter().find(|peer| peer.id == config.node).map(|peer| peer.address.as_str());
    let card = make_next_card(&OsDisk, folder, &passphrases, address).map_err(|error| failure(FAILED)(&error))?;
    let keys = card.check().map_err(|error| failure(FAILED)(&error))?;
    let out = path.with_file_name(format!("node-{}.card.json", config.node));
    write_card(&out, &card)?;
    println!("The next keys are in {}. Restart the node now, so that it loads them.", next.display());
    println!("Then pass {} to `tamga record draft governance node`.", out.display());
    println!("Read this fingerprint to the signers: {}", fingerprint(&keys));
    Ok(())
}

/// Returns the protection of the new keys. The node unlocks all its keys with one passphrase, so no other is asked for.
fn protect_like_current_keys(
    folder: &Path,
    purposes: &[Purpose],
    mut arguments: ProtectionArguments,
    passphrases: &Passphrases,
) -> Result<KeyProtection, Failure> {
    let mut is_clear = true;
    for purpose in purposes {
        let file = KeyFile::read(&OsDisk, folder, *purpose).map_err(|error| failure(FAILED)(&error))?;
        let key = file.unlock(passphrases).map_err(|error| failure(FAILED)(&error))?;
        let has_device = arguments.device.iter().chain(&arguments.device_key).any(|(named, _)| named == purpose);
        if matches!(key, Key::Device(_)) && !has_device {
            let name = purpose.name();
            return Err((MISUSED, format!("the {name} key is in a device: name its successor with --device")));
        }
        is_clear &= file.is_clear();
    }
    arguments.plaintext = is_clear;
    if is_clear {
        return KeyProtection::from_arguments(&arguments, purposes, passphrases);
    }
    let passphrase = passphrases.get().map_err(|error| failure(MISUSED)(&error))?;
    KeyProtection::from_arguments(&arguments, purposes, &Passphrases::fixed(passphrase.as_str()))
}
