//! Converts between signers' names and keys, and checks that a second organisation signs.
//!
//! The ledger knows organisations by name, but people only by their keys. A person is named by a file: either their
//! registration request (`tamga key request`) or their key folder.

use super::error::{CliResult, Failure, unknown_organisation, usage_error};
use super::files::SMALL_FILE_BYTES_MAX;
use super::ledger::require_writable;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_keys::{KeyFile, Purpose};
use tamga_ledger::codec;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::KeyGrant;
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;

/// The file extension of a key registration request.
pub const REQUEST_EXTENSION: &str = "request";

/// Resolves `who` to a public key. `who` may be the key itself, an organisation's name (for its current record key), or
/// the name of a person whose registration request or key folder is on disk.
pub(crate) fn resolve_key(opened: &VerifiedSource<'_>, who: &str, disk: &Arc<dyn Disk>) -> Result<PublicKey, Failure> {
    if let Ok(key) = who.parse() {
        return Ok(key);
    }
    if let Ok(keys) = organisation_record_keys(opened, &[who.to_owned()]) {
        return keys.first().copied().ok_or_else(|| unknown_signer(opened, who));
    }
    find_key_in_files(who, disk).ok_or_else(|| unknown_signer(opened, who))
}

/// Parses `who` as a key id. If it is not one, looks up the key with `resolve_key`.
pub(crate) fn resolve_key_id(opened: &VerifiedSource<'_>, who: &str, disk: &Arc<dyn Disk>) -> Result<KeyId, Failure> {
    who.parse().or_else(|_| resolve_key(opened, who, disk).map(|key| key.id()))
}

fn find_key_in_files(who: &str, disk: &Arc<dyn Disk>) -> Option<PublicKey> {
    let from_request = |path: &Path| {
        let bytes = disk.read(path, SMALL_FILE_BYTES_MAX).ok()?;
        codec::decode::<KeyGrant>(&bytes, bytes.len()).ok().map(|grant| grant.key)
    };
    let from_key_file =
        |path: &Path| KeyFile::read_path(&**disk, path, Purpose::Record).ok().map(|file| file.public_key());
    let location = Path::new(who);
    from_request(location)
        .or_else(|| from_request(&PathBuf::from(format!("{who}.{REQUEST_EXTENSION}"))))
        .or_else(|| from_key_file(&location.join(Purpose::Record.file())))
}

fn unknown_signer(opened: &VerifiedSource<'_>, who: &str) -> Failure {
    let known: Vec<&str> = opened.trust.election().organisations.iter().map(|one| one.name.as_str()).collect();
    let known = known.join(", ");
    usage_error!(
        "cli.unknown_signer",
        "“{who}” is not an organisation ({known}), a public key or a key id, and there is no file {who}.{REQUEST} in \
         the current folder",
        who,
        known,
        REQUEST = REQUEST_EXTENSION
    )
}

/// Returns the keys of the signers named with `--by`, or the commission's key if there are none.
pub fn signers_or_commission(
    opened: &VerifiedSource<'_>,
    by: &[String],
    disk: &Arc<dyn Disk>,
) -> Result<Vec<PublicKey>, Failure> {
    if by.is_empty() {
        return organisation_record_keys(opened, &commission_names(opened));
    }
    by.iter().map(|name| resolve_key(opened, name, disk)).collect()
}

/// Fails if the record has only one signer. This only counts the signers, and leaves it to the node to check their
/// identities. An older ledger is left to the node entirely, because its Archive seal may need only the commission.
pub fn require_second_signer(opened: &VerifiedSource<'_>, keys: &[PublicKey]) -> CliResult {
    if keys.len() > 1 || require_writable(opened).is_err() {
        return Ok(());
    }
    let mut names = opened.trust.election().organisations.iter().map(|organisation| organisation.name.as_str());
    let commission = names.next().unwrap_or_default();
    let others = names.collect::<Vec<_>>().join(", ");
    Err(usage_error!(
        "cli.second_organisation_missing",
        "a second organisation must sign this record. Name both signers, for example --by {commission} --by NAME, \
         where NAME is one of: {others}",
        commission,
        others
    ))
}

pub(crate) fn resolve_key_ids(
    people: &[String],
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Vec<KeyId>, Failure> {
    people.iter().map(|who| resolve_key_id(opened, who, disk)).collect()
}

/// Returns the current record keys of the named organisations.
pub fn organisation_record_keys(opened: &VerifiedSource<'_>, names: &[String]) -> Result<Vec<PublicKey>, Failure> {
    let key = |name: &String| {
        let found = opened.trust.registry().organisation(name);
        found.map(|own| own.record_key).ok_or_else(|| unknown_organisation(name))
    };
    names.iter().map(key).collect()
}

/// Returns the commission's name as a one-element list, for passing to [`organisation_record_keys`].
pub(crate) fn commission_names(opened: &VerifiedSource<'_>) -> Vec<String> {
    opened.trust.election().organisations.first().map(|one| one.name.clone()).into_iter().collect()
}

/// Returns a display name for each signer. This is the name that the user typed when drafting, if there is one.
/// Otherwise it is the signer's organisation or key id.
pub(crate) fn signer_names(opened: &VerifiedSource<'_>, draft: &Draft, labels: &[(KeyId, String)]) -> Vec<String> {
    let name = |key: &KeyId| {
        let own = labels.iter().find(|(id, _)| id == key).map(|(_, name)| name.clone());
        own.unwrap_or_else(|| signer_name(opened, key))
    };
    draft.record().signers.iter().map(name).collect()
}

pub(super) fn signer_name(opened: &VerifiedSource<'_>, key: &KeyId) -> String {
    let registry = opened.trust.registry();
    let mut names = opened.trust.election().organisations.iter().map(|one| &one.name);
    let own = names.find(|name| registry.organisation(name).is_some_and(|own| own.record_key.id() == *key));
    own.map_or_else(|| key.to_string(), Clone::clone)
}
