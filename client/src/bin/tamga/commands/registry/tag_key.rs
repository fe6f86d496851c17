//! The files that hold the two halves of the tag key: encrypted, or as 64 hexadecimal digits.

use crate::args::{RegistryTagKey, RollKeys};
use crate::failure::{Done, Failure, failed, said, unfit, unread, unwritten};
use crate::governance::read_text;
use crate::output::Output;
use serde::Serialize;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use tamga_client::registry::{CommissionKey, RegistryKey, TagKeys};
use tamga_keys::{PASSPHRASE_VARIABLE, Passphrases, check_mode, decrypt_secret_key, encrypt_secret_key, is_encrypted};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;
use zeroize::Zeroizing;

const KEY_FILE_BYTES_MAX: u64 = 4_096;

type KeyBytes = Zeroizing<[u8; 32]>;

#[derive(Serialize)]
struct KeyFilePath<'a> {
    file: &'a Path,
}

/// Runs `tamga registry tag-key`. An existing file is never replaced, because the roll is useless without its keys.
pub(super) fn create(arguments: &RegistryTagKey, disk: &dyn Disk, output: &Output) -> Done {
    let key = match &arguments.from {
        Some(path) => parse_clear(path, &read_file(disk, path)?)?,
        None => Zeroizing::new(random_bytes::<32>(&OsEntropy)),
    };
    let passphrase = arguments.passphrase.source().get_new().map_err(failed)?;
    let pem = encrypt_secret_key(&key, &passphrase, &OsEntropy).map_err(failed)?;
    tamga_keys::write_new(disk, &arguments.out, pem.as_bytes()).map_err(failed)?;
    output.print(super::NAME, "written", &KeyFilePath { file: &arguments.out }, || {
        say!(output.language(), "written to {file}", file = arguments.out.display())
    });
    Ok(())
}

fn not_a_key(path: &Path) -> Failure {
    said!("{path}: a key file has 64 hexadecimal digits", path = path.display())
}

fn read_file(disk: &dyn Disk, path: &Path) -> Result<Zeroizing<String>, Failure> {
    let bytes = Zeroizing::new(disk.read(path, KEY_FILE_BYTES_MAX).map_err(|error| unread(path, error))?);
    tamga_keys::decode_text(&bytes).ok_or_else(|| not_a_key(path))
}

fn parse_clear(path: &Path, text: &str) -> Result<KeyBytes, Failure> {
    let mut key = Zeroizing::new([0; 32]);
    hex::decode_to_slice(text.trim_ascii(), key.as_mut_slice()).map_err(|_| not_a_key(path))?;
    Ok(key)
}

/// Reads one half. `option` is the name of the option that gave `passphrase_file`. Errors never include the key.
fn read_key(
    disk: &dyn Disk,
    path: &Path,
    passphrase_file: Option<&Path>,
    option: &str,
    output: &Output,
) -> Result<KeyBytes, Failure> {
    let text = read_file(disk, path)?;
    if !is_encrypted(&text) {
        return parse_clear(path, &text);
    }
    let source = Passphrases::choose(passphrase_file, None);
    if !source.are_somewhere() {
        return Err(said!("{path} is encrypted: give its passphrase with {option}", path = path.display(), option));
    }
    // Two holders type in turn, so name the file that the prompt is for.
    if passphrase_file.is_none() && std::env::var_os(PASSPHRASE_VARIABLE).is_none() && std::io::stdin().is_terminal() {
        output.remark(&path.display().to_string());
    }
    let passphrase = source.get().map_err(|error| unfit(path, error))?;
    decrypt_secret_key(text.trim(), &passphrase).map_err(|error| unfit(path, error))
}

/// Reads both halves of the tag key.
pub(crate) fn tag_keys(disk: &dyn Disk, keys: &RollKeys, output: &Output) -> Result<TagKeys, Failure> {
    let read = |path, passphrase: &Option<PathBuf>, option| read_key(disk, path, passphrase.as_deref(), option, output);
    let registry = read(&keys.registry_key, &keys.registry_passphrase_file, "--registry-passphrase-file")?;
    let commission = read(&keys.commission_key, &keys.commission_passphrase_file, "--commission-passphrase-file")?;
    if *registry == *commission {
        return Err(said!(
            "the registry's key and the commission's key are the same: then one holder could try numbers out"
        ));
    }
    // A file created by shell redirection (`>`) is usually readable by every user of the machine.
    for error in [&keys.registry_key, &keys.commission_key].into_iter().filter_map(|path| check_mode(path).err()) {
        output.remark(&format!("tamga: {}", output.language().fault(&error.to_string())));
    }
    Ok(TagKeys::new(keys.pinned.genesis, RegistryKey::new(*registry), CommissionKey::new(*commission)))
}

/// Fails unless both halves are encrypted.
pub(super) fn require_encrypted(disk: &dyn Disk, keys: &RollKeys) -> Done {
    for path in [&keys.registry_key, &keys.commission_key] {
        if !is_encrypted(&read_file(disk, path)?) {
            return Err(said!(
                "{path} is not encrypted, which a real election requires. Encrypt it with tamga registry tag-key --from",
                path = path.display()
            ));
        }
    }
    Ok(())
}

fn fingerprint_path(roll: &Path) -> PathBuf {
    let mut path = roll.as_os_str().to_owned();
    path.push(".fingerprint");
    path.into()
}

/// Records next to an imported roll which tag keys it was imported with.
pub(crate) fn write_fingerprint(disk: &dyn Disk, roll: &Path, keys: &TagKeys) -> Done {
    let path = fingerprint_path(roll);
    disk.replace(&path, format!("{}\n", keys.fingerprint()).as_bytes()).map_err(|error| unwritten(&path, error))
}

/// Checks that the roll was imported with these keys. With other keys, every voter would be reported as not listed.
/// Returns `false` if the roll has no fingerprint.
pub(super) fn check_fingerprint(disk: &dyn Disk, roll: &Path, keys: &TagKeys) -> Result<bool, Failure> {
    let path = fingerprint_path(roll);
    if !path.exists() {
        return Ok(false);
    }
    if read_text(disk, &path, KEY_FILE_BYTES_MAX)?.trim() != keys.fingerprint().to_string() {
        return Err(said!(
            "{path} was imported with other tag keys. Check that the two key files are the right ones and not swapped",
            path = roll.display()
        ));
    }
    Ok(true)
}
