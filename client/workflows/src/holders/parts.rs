//! `tamga holders unlock` and `open` decrypt the parts that units stored under rules versions 1 to 3. Each part is
//! encrypted for three holders, any two of whom can decrypt it (docs/guides/older-versions.md).

use super::NAME;
use crate::holders::options::HolderKeyOptions;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, localized_error, usage_error};
use crate::support::files::{read_file, read_text, write_file};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::session::Session;
use ed25519_dalek::SigningKey;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::counting::{Contribution, OpeningKey, PART_BYTES_MAX, Part, SEALED_BYTES_MAX, SealedPart};
use tamga_author::drafting::DraftError;
use tamga_keys::Key;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_words::{Language, say};
use zeroize::Zeroizing;

/// The maximum size of a file with one holder's shares of the keys that decrypt the units' counts. This is enough for
/// 50,000 units.
const CONTRIBUTIONS_BYTES_MAX: u64 = 64 << 20;

#[derive(Serialize)]
struct HolderFileOutput<'a> {
    file: &'a Path,
}

/// Loads a holder's key. It must be in a file: decryption needs the secret itself, and a hardware device only signs.
fn load_signing_key(arguments: &HolderKeyOptions, session: &Session) -> Result<Box<SigningKey>, Failure> {
    match load_record_key(&arguments.key, ElectionMode::Unknown, &arguments.passphrase, session)? {
        Key::Memory(key) => Ok(key),
        Key::Device(_) => {
            let path = arguments.key.display();
            Err(usage_error!(
                "cli.holder_key_in_device",
                "{path}: this key is in a device that can only sign: a holder needs a key in a file (tamga key new)",
                path
            ))
        }
    }
}

fn read_encrypted_part(path: &Path, disk: &Arc<dyn Disk>) -> Result<SealedPart, Failure> {
    SealedPart::from_json(&read_file(disk, path, SEALED_BYTES_MAX as u64)?).map_err(|error| invalid_file(path, error))
}

/// Returns this holder's share of the key that decrypts a unit's counts. Fails if the embargo stated in the encrypted
/// file has not ended.
fn contribute(sealed: &SealedPart, key: &OpeningKey, path: &Path) -> Result<Contribution, Failure> {
    let contribution = sealed.contribute(key).map_err(|error| invalid_file(path, error))?;
    let Some(embargo_ms) = sealed.embargo_ms().filter(|embargo_ms| SystemClock.now_ms() < *embargo_ms) else {
        return Ok(contribution);
    };
    let error = DraftError::Embargo { ends_ms: embargo_ms };
    Err(localized_error(error.code(), |language| format!("{}: {}", path.display(), error.message(language))))
}

#[derive(Serialize)]
struct UnlockOutput<'a> {
    file: &'a Path,
    /// Files that could not be unlocked, each with the reason.
    closed: Vec<(String, String)>,
}

/// Writes this holder's contribution to decrypting each unit's counts. A second holder then uses these contributions to
/// complete the decryption.
pub(super) fn unlock(parts: &[PathBuf], key: &HolderKeyOptions, out: &Path, session: &Session) -> CliResult {
    let key = OpeningKey::from_record_key(&*load_signing_key(key, session)?);
    let mut contributions = Vec::<Contribution>::new();
    let mut closed = Vec::new();
    let mut lacks_embargo = false;
    // As in `decrypt_parts`, a damaged file does not block the others.
    for path in parts {
        let contribution = read_encrypted_part(path, session.disk()).and_then(|sealed| {
            lacks_embargo |= sealed.embargo_ms().is_none();
            contribute(&sealed, &key, path)
        });
        match contribution {
            Ok(one) => contributions.push(one),
            Err(Failure::Usage(why)) => closed.push((path.display().to_string(), why)),
            Err(other) => return Err(other),
        }
    }
    // If every file failed, the key is probably not a holder's. Report the first error and write nothing.
    if contributions.is_empty()
        && let Some((_, why)) = closed.drain(..).next()
    {
        return Err(Failure::Usage(why));
    }
    let text = Zeroizing::new(serde_json::to_vec(&contributions).map_err(|error| library_error(error.to_string()))?);
    write_file(session.disk(), out, &text)?;
    let language = session.language();
    if lacks_embargo {
        let warning = language.say(
            "WARNING: some parts were encrypted by an older program and do not state an embargo. The second holder \
             can read them at once, so do not hand over this file until the embargo has ended",
        );
        session.print_notice(&format!("tamga: {warning}"));
    }
    let next = language.say("give it only to the second holder, then destroy it");
    if closed.is_empty() {
        session.print(NAME, "written", &HolderFileOutput { file: out }, || format!("→ {}: {next}", out.display()));
        return Ok(());
    }
    let closed = closed.into_iter().map(|(path, why)| (path, why.get(language).to_owned())).collect();
    let content = UnlockOutput { file: out, closed };
    Err(session.report_refutation(NAME, &content, || {
        let summary = format_outcomes(&content.closed, contributions.len(), language);
        format!("{summary}\n→ {}: {next}", out.display())
    }))
}

/// Lists the files that could not be decrypted, each with the reason, and says how many succeeded.
fn format_outcomes(closed: &[(String, String)], open: usize, language: Language) -> String {
    let lines = closed.iter().map(|(_, why)| format!("! {why}\n")).collect::<String>();
    say!(language, "{lines}{open} of {all} can be decrypted", lines, open, all = open + closed.len())
}

#[derive(Serialize)]
struct DecryptionOutput {
    /// The units whose counts were decrypted.
    open: Vec<String>,
    /// Files that could not be decrypted, each with the reason.
    closed: Vec<(String, String)>,
}

/// Runs `tamga holders open`, which decrypts the units' counts using this holder's key and the key shares that another
/// holder has written.
pub(super) fn decrypt_parts(
    parts: &[PathBuf],
    key: &HolderKeyOptions,
    with: &Path,
    out: Option<&Path>,
    session: &Session,
) -> CliResult {
    let key = OpeningKey::from_record_key(&*load_signing_key(key, session)?);
    let contributions = Zeroizing::new(read_text(&**session.disk(), with, CONTRIBUTIONS_BYTES_MAX)?);
    let contributions: Vec<Contribution> =
        serde_json::from_str(&contributions).map_err(|error| invalid_file(with, error.to_string()))?;
    let mut units = DecryptionOutput { open: Vec::new(), closed: Vec::new() };
    if let Some(out) = out {
        session.disk().create_dir_all(out).map_err(library_error)?;
    }
    // A file that fails does not block the others. Its unit can rebuild it from the seed and the counts.
    for path in parts {
        let opened = read_encrypted_part(path, session.disk()).and_then(|sealed| {
            let digest = sealed.digest();
            let other = contributions.iter().find(|one| one.sealed == digest).ok_or_else(|| {
                let path = path.display();
                let with = with.display();
                usage_error!("cli.contribution_missing", "{path}: {with} has no contribution for this file", path, with)
            })?;
            let own = contribute(&sealed, &key, path)?;
            sealed.open(other, &own).map_err(|error| invalid_file(path, error))
        });
        match opened {
            Ok(part) => {
                if let Some(out) = out {
                    save_decrypted_part(&part, out, session)?;
                }
                units.open.push(part.unit.format_numbers());
            }
            Err(Failure::Usage(why)) => {
                units.closed.push((path.display().to_string(), why.get(session.language()).to_owned()));
            }
            Err(other) => return Err(other),
        }
    }
    let text = || format_outcomes(&units.closed, units.open.len(), session.language());
    session.report_check(NAME, units.closed.is_empty(), &units, text)
}

/// Writes a unit's decrypted part (its secret counts) without overwriting a different one.
///
/// A unit may have encrypted two different parts, for example if it was closed by mistake and voting continued. Only
/// the ledger can tell which is right, so the second gets a separate file name.
fn save_decrypted_part(part: &Part, out: &Path, session: &Session) -> CliResult {
    let language = session.language();
    let text = part.to_json();
    let unit = part.unit;
    let kind = if part.batches == 0 { "hand" } else { "part" };
    let numbered_path = |number: u32| match number {
        1 => out.join(format!("{}-{}.{kind}", unit.station, unit.unit)),
        _ => out.join(format!("{}-{}.{number}.{kind}", unit.station, unit.unit)),
    };
    let is_free = |path: &Path| match session.disk().read(path, PART_BYTES_MAX as u64).map(Zeroizing::new) {
        // Rerunning the command produces the same files.
        Ok(existing) => existing.as_slice() == text.as_bytes(),
        // In an unreadable folder, treat the name as free so that the loop ends and the write reports the error.
        Err(_) => !path.exists(),
    };
    let mut number = 1;
    while !is_free(&numbered_path(number)) {
        number += 1;
    }
    let path = numbered_path(number);
    if number > 1 {
        let warning = say!(
            language,
            "WARNING: {path}: this folder has another part of unit {unit}, and both are kept. The national total \
                 uses the one that opens the ledger's commitments",
            path = path.display(),
            unit = unit.format_numbers()
        );
        session.print_notice(&format!("tamga: {warning}"));
    }
    write_file(session.disk(), &path, text.as_bytes())
}
