//! Prepares a node's next cosigner, log and promise keys in `keys/next/` (`tamga-node rotate`).
//!
//! A node loads the keys of `next/` and `previous/` too, and the ledger selects those that sign. So files only need to
//! move when a later rotation needs `next/` again. Each step is atomic, and a run that was interrupted can be repeated.

use std::path::Path;

use ed25519_dalek::SigningKey;
use tamga_keys::{Key, KeyFile, NodeCard, read_text};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

use super::keys::{KeyError, Passphrases, Protection, PublicNode, Purpose, io_error, load_tls, make_card, read_key};
use crate::publish::cosigned_sizes;
use crate::shared::answer::CoreError;

/// The keys that a rotation replaces. The cosigner key comes last, because it shows whether the others are in force.
pub const ROTATED: [Purpose; 3] = [Purpose::Log, Purpose::Promise, Purpose::Cosigner];

/// Returns whether the cosigner key in `next/` has signed a checkpoint, which it only does once it is in force.
///
/// # Errors
/// Fails if the node's data folder cannot be read.
pub fn are_next_keys_in_force(disk: &dyn Disk, folder: &Path, data_dir: &Path) -> Result<bool, CoreError> {
    let Ok(file) = KeyFile::read(disk, &folder.join("next"), Purpose::Cosigner) else { return Ok(false) };
    Ok(cosigned_sizes(disk, data_dir, &[file.public_key()])?.into_iter().any(|(_, size)| size > 0))
}

/// Makes the keys in `next/` the current ones, and keeps those that they replace in `previous/`.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn promote_next_keys(disk: &dyn Disk, folder: &Path) -> Result<(), KeyError> {
    let next = folder.join("next");
    let previous = folder.join("previous");
    let mut public = PublicNode::read(disk, folder)?;
    public.cosigner_name = next_cosigner_name(&public);
    let keys = [&mut public.log_key, &mut public.promise_key, &mut public.cosigner_key];
    let waiting: Vec<_> =
        ROTATED.into_iter().zip(keys).filter(|(purpose, _)| next.join(purpose.file()).exists()).collect();
    let mut names = Vec::new();
    for (purpose, key) in waiting {
        *key = KeyFile::read(disk, &next, purpose)?.public_key();
        names.push(purpose.file());
    }
    let path = folder.join("public.json");
    // Serialising plain strings and numbers cannot fail.
    let text = serde_json::to_string_pretty(&public).unwrap_or_default() + "\n";
    disk.replace(&path, text.as_bytes()).map_err(io_error("replace", &path))?;
    disk.create_dir_all(&previous).map_err(io_error("create", &previous))?;
    for name in names {
        let current = folder.join(&name);
        let kept = previous.join(&name);
        disk.replace(&kept, read_text(disk, &current)?.as_bytes()).map_err(io_error("replace", &kept))?;
        disk.rename(&next.join(&name), &current).map_err(io_error("replace", &current))?;
        disk.sync_dir(folder).map_err(io_error("sync", folder))?;
    }
    disk.sync_dir(&next).map_err(io_error("sync", &next))
}

/// Creates these keys in `next/`.
///
/// # Errors
/// Fails if one of them exists already, or cannot be written.
pub fn write_next_keys(
    disk: &dyn Disk,
    folder: &Path,
    purposes: &[Purpose],
    protection: Protection<'_>,
    entropy: &dyn Entropy,
) -> Result<(), KeyError> {
    let next = folder.join("next");
    disk.create_dir_all(&next).map_err(io_error("create", &next))?;
    for purpose in purposes {
        protection.write(disk, &next, *purpose, &SigningKey::from_bytes(&Zeroizing::new(random_bytes(entropy))))?;
    }
    Ok(())
}

/// Creates the card with the keys in `next/`, and the node's batch key and TLS key.
///
/// # Errors
/// Fails if a key cannot be unlocked, or does not sign.
pub fn make_next_card(
    disk: &dyn Disk,
    folder: &Path,
    passphrases: &Passphrases,
    address: Option<&str>,
) -> Result<NodeCard, KeyError> {
    let public = PublicNode::read(disk, folder)?;
    let next = |purpose| read_key(disk, &folder.join("next"), purpose, passphrases);
    let batch = read_key(disk, folder, Purpose::Batch, passphrases)?;
    let keys = [next(Purpose::Cosigner)?, next(Purpose::Log)?, next(Purpose::Promise)?, batch];
    let (tls, _) = load_tls(disk, folder, passphrases)?;
    let signers = keys.each_ref().map(Key::signer);
    make_card((public.id, &next_cosigner_name(&public)), signers, &tls, address, folder)
}

/// Returns the name of the next cosigner key. A node that has cosigned with a standby key gives that name back.
fn next_cosigner_name(public: &PublicNode) -> String {
    match public.cosigner_name.strip_suffix("-standby") {
        Some(organisation) => format!("{organisation}/node-{}", public.id),
        None => public.cosigner_name.clone(),
    }
}
