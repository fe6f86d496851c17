//! The files that hold the two halves of the tag key: encrypted, or as 64 hexadecimal digits.

use super::NAME;
use crate::registry::options::{RegistryTagKeyOptions, TagKeyOptions};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, read_error, usage_error, write_error};
use crate::support::files::{companion_path, read_text};
use crate::support::keys::ElectionMode;
use crate::support::programs::SECOND_PASSPHRASE_VARIABLE;
use crate::support::session::Session;
use serde::Serialize;
use std::path::{Path, PathBuf};
use tamga_author::registry::{CommissionKey, RegistryKey, TagKeys};
use tamga_keys::{
    PASSPHRASE_VARIABLE, Passphrase, Passphrases, check_mode, decrypt_secret_key, encrypt_secret_key, is_encrypted,
};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;
use zeroize::Zeroizing;

const KEY_FILE_BYTES_MAX: u64 = 4_096;
const COMMISSION_OPTION: &str = "--commission-passphrase-file";

type KeyBytes = Zeroizing<[u8; 32]>;

#[derive(Serialize)]
struct KeyFilePath<'a> {
    file: &'a Path,
}

/// Runs `tamga registry tag-key`. An existing file is never replaced, because the roll is useless without its keys.
pub fn create_tag_key(arguments: &RegistryTagKeyOptions, session: &Session) -> CliResult {
    let key = match &arguments.from {
        Some(path) => parse_clear(path, &read_key_text(&**session.disk(), path)?)?,
        None => Zeroizing::new(random_bytes::<32>(&OsEntropy)),
    };
    let passphrase = arguments.passphrase.source().get_new().map_err(library_error)?;
    let pem = encrypt_secret_key(&key, &passphrase, &OsEntropy).map_err(library_error)?;
    tamga_keys::write_new(&**session.disk(), &arguments.out, pem.as_bytes()).map_err(library_error)?;
    session.print(NAME, "written", &KeyFilePath { file: &arguments.out }, || {
        say!(session.language(), "written to {file}", file = arguments.out.display())
    });
    Ok(())
}

fn not_a_key(path: &Path) -> Failure {
    usage_error!("cli.invalid_tag_key", "{path}: a key file must have 64 hexadecimal digits", path = path.display())
}

fn read_key_text(disk: &dyn Disk, path: &Path) -> Result<Zeroizing<String>, Failure> {
    let bytes = Zeroizing::new(disk.read(path, KEY_FILE_BYTES_MAX).map_err(|error| read_error(path, error))?);
    tamga_keys::decode_text(&bytes).ok_or_else(|| not_a_key(path))
}

fn parse_clear(path: &Path, text: &str) -> Result<KeyBytes, Failure> {
    let mut key = Zeroizing::new([0; 32]);
    hex::decode_to_slice(text.trim_ascii(), key.as_mut_slice()).map_err(|_| not_a_key(path))?;
    Ok(key)
}

/// Reads one half of the tag key: the registry's or the commission's. `option` names the command-line option that gave
/// `passphrase_file`. Errors never include the key.
fn read_key_half(
    path: &Path,
    passphrase_file: Option<&Path>,
    option: &str,
    typed: Option<&Passphrase>,
    session: &Session,
) -> Result<KeyBytes, Failure> {
    let text = read_key_text(&**session.disk(), path)?;
    if !is_encrypted(&text) {
        return parse_clear(path, &text);
    }
    if let Some(typed) = typed {
        return decrypt_secret_key(text.trim(), typed).map_err(|error| invalid_file(path, error));
    }
    let own = std::env::var(SECOND_PASSPHRASE_VARIABLE).ok().map(Zeroizing::new);
    let own = own.filter(|_| passphrase_file.is_none() && option == COMMISSION_OPTION);
    let source = own.map_or_else(|| Passphrases::choose(passphrase_file, None), |text| Passphrases::fixed(&text));
    if !source.are_somewhere() {
        return Err(usage_error!(
            "cli.passphrase_missing",
            "{path} is encrypted: give its passphrase with {option}",
            path = path.display(),
            option
        ));
    }
    // Two holders type in turn, so name the file that the prompt is for.
    if passphrase_file.is_none() && std::env::var_os(PASSPHRASE_VARIABLE).is_none() && session.is_interactive() {
        session.print_notice(&path.display().to_string());
    }
    let passphrase = source.get().map_err(|error| invalid_file(path, error))?;
    decrypt_secret_key(text.trim(), &passphrase).map_err(|error| invalid_file(path, error))
}

/// Reads both halves of the key from which voter tags are derived: the registry's and the commission's.
pub fn load_tag_keys(keys: &TagKeyOptions, session: &Session) -> Result<TagKeys, Failure> {
    if ElectionMode::from_pins(&keys.pinned.genesis, &**session.disk()) == ElectionMode::Real {
        require_encrypted(&**session.disk(), keys)?;
    }
    let typed = &keys.typed;
    let read =
        |path, file: &Option<PathBuf>, option, typed| read_key_half(path, file.as_deref(), option, typed, session);
    let registry =
        read(&keys.registry_key, &keys.registry_passphrase_file, "--registry-passphrase-file", typed.first())?;
    let commission = read(&keys.commission_key, &keys.commission_passphrase_file, COMMISSION_OPTION, typed.get(1))?;
    if *registry == *commission {
        return Err(usage_error!(
            "cli.tag_keys_equal",
            "the registry's key and the commission's key are the same, so either owner alone could guess personal \
             numbers by brute force"
        ));
    }
    // A file created by shell redirection (`>`) is usually readable by every user of the machine.
    let is_clear = |path: &&PathBuf| read_key_text(&**session.disk(), path).is_ok_and(|text| !is_encrypted(&text));
    let clear = [&keys.registry_key, &keys.commission_key].into_iter().filter(is_clear);
    for error in clear.filter_map(|path| check_mode(path).err()) {
        session.print_notice(&format!("tamga: {}", session.language().translate_error(&error)));
    }
    Ok(TagKeys::new(keys.pinned.genesis, RegistryKey::new(*registry), CommissionKey::new(*commission)))
}

/// Fails unless the files with the registry's and the commission's halves of the tag key are both encrypted.
pub fn require_encrypted(disk: &dyn Disk, keys: &TagKeyOptions) -> CliResult {
    for path in [&keys.registry_key, &keys.commission_key] {
        if !is_encrypted(&read_key_text(disk, path)?) {
            return Err(usage_error!(
                "cli.tag_key_unencrypted",
                "{path} is not encrypted, which a real election requires. Encrypt it with tamga registry tag-key --from",
                path = path.display()
            ));
        }
    }
    Ok(())
}

/// The extension that the file with a roll's key fingerprint adds to the roll's name.
pub(super) const FINGERPRINT_EXTENSION: &str = "fingerprint";

fn fingerprint_path(roll: &Path) -> PathBuf {
    companion_path(roll, FINGERPRINT_EXTENSION)
}

/// Returns the fingerprint of the tag keys that a roll was imported with, or `None` if it has none.
pub(super) fn read_fingerprint(disk: &dyn Disk, roll: &Path) -> Result<Option<String>, Failure> {
    let path = fingerprint_path(roll);
    path.exists().then(|| Ok(read_text(disk, &path, KEY_FILE_BYTES_MAX)?.trim().to_owned())).transpose()
}

/// Writes a fingerprint of the tag keys next to an imported roll, to record which keys it was imported with.
pub(super) fn write_fingerprint(disk: &dyn Disk, roll: &Path, keys: &TagKeys) -> CliResult {
    let path = fingerprint_path(roll);
    disk.replace(&path, format!("{}\n", keys.fingerprint()).as_bytes()).map_err(|error| write_error(&path, error))
}

/// Checks that the roll was imported with these tag keys. With other keys, every voter would be reported as not listed.
/// Returns `false` if the roll has no key fingerprint to check against.
pub fn check_fingerprint(disk: &dyn Disk, roll: &Path, keys: &TagKeys) -> Result<bool, Failure> {
    let Some(fingerprint) = read_fingerprint(disk, roll)? else { return Ok(false) };
    if fingerprint != keys.fingerprint().to_string() {
        return Err(usage_error!(
            "cli.other_tag_keys",
            "{path} was imported with other tag keys. Check that the two key files are the right ones and not swapped",
            path = roll.display()
        ));
    }
    Ok(true)
}
