//! Resolves names to keys: organisations by their name, and people by a file name.
//!
//! The ledger knows people only by their keys. The drafter has either each holder's registration request (`tamga key
//! request`) or the holder's key folder.

use crate::drafting::signers;
use crate::failure::{Failure, said};
use crate::governance::FILE_BYTES_MAX;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::verify::Opened;
use tamga_keys::{KeyFile, Purpose};
use tamga_ledger::codec;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::KeyGrant;
use tamga_platform::disk::Disk;

/// The file extension of a key registration request.
pub(crate) const REQUEST: &str = "request";

/// Resolves `who` as a literal public key, an organisation's current record key, or a person whose file is present.
pub(crate) fn key_of(opened: &Opened<'_>, who: &str, disk: &Arc<dyn Disk>) -> Result<PublicKey, Failure> {
    if let Ok(key) = who.parse() {
        return Ok(key);
    }
    if let Ok(keys) = signers(opened, &[who.to_owned()]) {
        return keys.first().copied().ok_or_else(|| nobody(opened, who));
    }
    key_in_files(who, disk).ok_or_else(|| nobody(opened, who))
}

/// Resolves `who` as a literal key id, or as in `key_of`.
pub(crate) fn id_of(opened: &Opened<'_>, who: &str, disk: &Arc<dyn Disk>) -> Result<KeyId, Failure> {
    who.parse().or_else(|_| key_of(opened, who, disk).map(|key| key.id()))
}

fn key_in_files(who: &str, disk: &Arc<dyn Disk>) -> Option<PublicKey> {
    let asked = |path: &Path| {
        let bytes = disk.read(path, FILE_BYTES_MAX).ok()?;
        codec::decode::<KeyGrant>(&bytes, bytes.len()).ok().map(|grant| grant.key)
    };
    let own = |path: &Path| KeyFile::read_path(&**disk, path, Purpose::Record).ok().map(|file| file.public_key());
    let named = Path::new(who);
    asked(named)
        .or_else(|| asked(&PathBuf::from(format!("{who}.{REQUEST}"))))
        .or_else(|| own(&named.join(Purpose::Record.file())))
}

fn nobody(opened: &Opened<'_>, who: &str) -> Failure {
    let known: Vec<&str> = opened.trust.election().organisations.iter().map(|one| one.name.as_str()).collect();
    let known = known.join(", ");
    said!(
        "“{who}” is no organisation ({known}), neither a public key nor the id of one, and there is no file \
         {who}.{REQUEST} here",
        who,
        known,
        REQUEST
    )
}
