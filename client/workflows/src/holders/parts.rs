//! `tamga holders` up to rules version 3: every unit's counts are encrypted for three key holders, any two of whom can
//! decrypt them. A drill confirms that their keys work (docs/guides/holders.md).

use super::NAME;
use super::args::HolderKeyArgs;
use crate::support::args::SourceArgs;
use crate::support::audit::require_audit;
use crate::support::error::{
    CliResult, Failure, invalid_file, library_error, localized_error, usage_error, write_error,
};
use crate::support::files::{read_file, read_text, write_file, write_json};
use crate::support::keys::load_record_key;
use crate::support::ledger::require_parts;
use crate::support::output::Output;
use crate::support::source::open_source;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::counting::{
    ConfirmedHolders, Contribution, DrillAnswer, HolderCard, HolderList, OpeningKey, PART_BYTES_MAX, Part,
    SEALED_BYTES_MAX, SealedPart,
};
use tamga_author::drafting::DraftError;
use tamga_keys::Key;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use zeroize::Zeroizing;

/// The maximum size of a holder's card, a list of holders, or a holder's answer to a drill (a test of its decryption
/// key).
const FILE_BYTES_MAX: u64 = 64 * 1024;
/// The maximum size of a file with one holder's shares of the keys that decrypt the units' counts. This is enough for
/// 50,000 units.
const CONTRIBUTIONS_BYTES_MAX: u64 = 64 << 20;

pub(super) fn write_holder_card(
    name: &str,
    key: &HolderKeyArgs,
    out: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let card = HolderCard::make(name, &*load_signing_key(key, disk, output)?).map_err(library_error)?;
    write_json(disk, out, &card)?;
    print_written(out, output, output.language().say("give it to the commission"));
    Ok(())
}

/// Starts a drill that tests the holders' keys. It writes the list of holders, with a fresh random value that each
/// holder must decrypt.
pub(super) fn start_drill(cards: &[PathBuf], out: &Path, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let cards = cards.iter().map(|path| read_json::<HolderCard>(path, disk)).collect::<Result<_, _>>()?;
    write_json(disk, out, &HolderList::make(cards, &OsEntropy).map_err(library_error)?)?;
    print_written(out, output, output.language().say("each holder runs: tamga holders answer"));
    Ok(())
}

pub(super) fn answer_drill(
    holders: &Path,
    key: &HolderKeyArgs,
    out: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let answer = read_holders(holders, disk)?
        .answer(&*load_signing_key(key, disk, output)?)
        .map_err(|error| invalid_file(holders, error))?;
    write_json(disk, out, &answer)?;
    print_written(out, output, output.language().say("this key works; give the file to the commission"));
    Ok(())
}

#[derive(Serialize)]
struct HolderFileOutput<'a> {
    file: &'a Path,
}

fn print_written(out: &Path, output: &Output, next: &str) {
    output.print(NAME, "written", &HolderFileOutput { file: out }, || format!("→ {}: {next}", out.display()));
}

fn read_json<T: for<'de> Deserialize<'de>>(path: &Path, disk: &Arc<dyn Disk>) -> Result<T, Failure> {
    serde_json::from_str(&read_text(&**disk, path, FILE_BYTES_MAX)?)
        .map_err(|error| invalid_file(path, error.to_string()))
}

fn read_holders(path: &Path, disk: &Arc<dyn Disk>) -> Result<HolderList, Failure> {
    let holders: HolderList = read_json(path, disk)?;
    holders.check().map_err(|error| invalid_file(path, error))?;
    Ok(holders)
}

/// Loads a holder's key. It must be in a file: decryption needs the secret itself, and a hardware device only signs.
fn load_signing_key(
    arguments: &HolderKeyArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<Box<SigningKey>, Failure> {
    match load_record_key(disk, &arguments.key, &arguments.passphrase, output)? {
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

#[derive(Serialize)]
struct DrillOutput {
    /// The holders who have shown, by decrypting a test value, that their keys work.
    open: Vec<String>,
    /// The holders who have not yet shown that their keys can decrypt.
    missing: Vec<String>,
}

/// Runs `tamga holders check`, which reports which holders have shown that their keys can decrypt.
pub(super) fn check_drill(holders: &Path, answers: &[PathBuf], disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let list = read_holders(holders, disk)?;
    let mut opened = [false; tamga_author::counting::HOLDERS];
    for path in answers {
        let answer: DrillAnswer = read_json(path, disk)?;
        opened[list.verify_answer(&answer).map_err(|error| invalid_file(path, error))?] = true;
    }
    let names = |yes: bool| {
        let those = list.holders.iter().zip(opened).filter(|(_, opened)| *opened == yes);
        those.map(|(card, _)| card.name.clone()).collect::<Vec<_>>()
    };
    let drill = DrillOutput { open: names(true), missing: names(false) };
    let language = output.language();
    let text = || {
        let lines = list.holders.iter().zip(opened).map(|(card, opened)| {
            let description = match opened {
                true => language.say("decrypts"),
                false => language.say("NOT DECRYPTED YET"),
            };
            format!("  {:<30} {description}", card.name)
        });
        lines.collect::<Vec<_>>().join("\n")
    };
    output.report_check(NAME, drill.missing.is_empty(), &drill, text)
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

/// Lists the holders with their key ids, which staff compare with the published ones.
fn describe_holders(holders: &ConfirmedHolders, language: Language) -> String {
    let lines = holders.cards().iter().map(|card| format!("\n  {:<30} {}", card.name, card.record_key.id()));
    language.say("Any two of these holders can read the unit's counts:").to_owned() + &lines.collect::<String>()
}

/// Checks the list of holders against the ledger, and saves the confirmed list in a station's folder.
pub(super) fn install(
    path: &Path,
    place: &SourceArgs,
    folder: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let holders = read_holders(path, disk)?;
    let source = open_source(&place.source, disk)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    require_parts(&opened)?;
    let (_, state) = require_audit(NAME, &opened, output.language(), output)?;
    let holders = holders.confirm(&state).map_err(|error| invalid_file(path, error))?;
    disk.create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    let out = folder.join(ConfirmedHolders::FILE);
    write_json(disk, &out, &holders)?;
    output.print_early(&describe_holders(&holders, output.language()));
    print_written(&out, output, output.language().say("the station will encrypt its part for these holders"));
    Ok(())
}

#[derive(Serialize)]
struct InspectionOutput {
    /// Units whose files are intact.
    intact: Vec<String>,
    /// The files that failed the check, each with the reason.
    closed: Vec<(String, String)>,
}

/// Checks with one holder's key that the units' encrypted counts are intact, without revealing them.
pub(super) fn inspect(parts: &[PathBuf], key: &HolderKeyArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let key = OpeningKey::from_record_key(&*load_signing_key(key, disk, output)?);
    let language = output.language();
    let mut inspection = InspectionOutput { intact: Vec::new(), closed: Vec::new() };
    for path in parts {
        let unit = read_encrypted_part(path, disk).and_then(|sealed| {
            sealed.contribute(&key).map_err(|error| invalid_file(path, error))?;
            Ok(sealed.unit_id())
        });
        match unit {
            Ok(unit) => inspection.intact.push(unit.to_string()),
            Err(Failure::Usage(why)) => {
                inspection.closed.push((path.display().to_string(), why.get(language).to_owned()))
            }
            Err(other) => return Err(other),
        }
    }
    let text = || {
        let lines: String = inspection.closed.iter().map(|(_, why)| format!("! {why}\n")).collect();
        lines
            + &say!(language, "{intact} of {all} files are intact", intact = inspection.intact.len(), all = parts.len())
    };
    output.report_check(NAME, inspection.closed.is_empty(), &inspection, text)
}

#[derive(Serialize)]
struct EncryptedPartOutput<'a> {
    file: &'a Path,
    unit: String,
    /// The number of cells in the ledger whose commitments match the unit's secret counts.
    cells: usize,
}

/// Runs `tamga holders seal`, which checks a unit's secret counts against the ledger and encrypts them for the holders.
pub(super) fn encrypt_part(
    (path, list_path, out): (&Path, &Path, &Path),
    place: &SourceArgs,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let holders = read_holders(list_path, disk)?;
    let part = Zeroizing::new(read_file(disk, path, PART_BYTES_MAX as u64)?);
    let part = Part::from_json(&part).map_err(|error| invalid_file(path, error))?;
    let source = open_source(&place.source, disk)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    require_parts(&opened)?;
    let (_, state) = require_audit(NAME, &opened, output.language(), output)?;
    let holders = holders.confirm(&state).map_err(|error| invalid_file(list_path, error))?;
    let cells = part.check(&state).map_err(|error| invalid_file(path, error))?;
    write_json(disk, out, &SealedPart::for_holders(&part, &holders, &OsEntropy).map_err(library_error)?)?;
    output.print_early(&describe_holders(&holders, output.language()));
    let sealed = EncryptedPartOutput { file: out, unit: part.unit.to_string(), cells };
    output.print_verified(NAME, &sealed, || {
        let unit = part.unit;
        let out = out.display();
        let path = path.display();
        say!(
            output.language(),
            "{unit}: opens all committed cells in the ledger ({cells})\n→ {out}: give it to the commission, then \
             destroy {path}",
            unit,
            cells,
            out,
            path
        )
    });
    Ok(())
}

#[derive(Serialize)]
struct UnlockOutput<'a> {
    file: &'a Path,
    /// Files that could not be unlocked, each with the reason.
    closed: Vec<(String, String)>,
}

/// Writes this holder's contribution to decrypting each unit's counts. A second holder then uses these contributions to
/// complete the decryption.
pub(super) fn unlock(
    parts: &[PathBuf],
    key: &HolderKeyArgs,
    out: &Path,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let key = OpeningKey::from_record_key(&*load_signing_key(key, disk, output)?);
    let mut contributions = Vec::<Contribution>::new();
    let mut closed = Vec::new();
    let mut lacks_embargo = false;
    // As in `decrypt_parts`, a damaged file does not block the others.
    for path in parts {
        let contribution = read_encrypted_part(path, disk).and_then(|sealed| {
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
    write_file(disk, out, &text)?;
    let language = output.language();
    if lacks_embargo {
        let warning = language.say(
            "WARNING: some parts were encrypted by an older program and do not state an embargo. The second holder \
             can read them at once, so do not hand over this file until the embargo has ended",
        );
        output.print_notice(&format!("tamga: {warning}"));
    }
    let next = language.say("give it only to the second holder, then destroy it");
    if closed.is_empty() {
        print_written(out, output, next);
        return Ok(());
    }
    let closed = closed.into_iter().map(|(path, why)| (path, why.get(language).to_owned())).collect();
    let content = UnlockOutput { file: out, closed };
    Err(output.report_refutation(NAME, &content, || {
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
    key: &HolderKeyArgs,
    with: &Path,
    out: Option<&Path>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let key = OpeningKey::from_record_key(&*load_signing_key(key, disk, output)?);
    let contributions = Zeroizing::new(read_text(&**disk, with, CONTRIBUTIONS_BYTES_MAX)?);
    let contributions: Vec<Contribution> =
        serde_json::from_str(&contributions).map_err(|error| invalid_file(with, error.to_string()))?;
    let mut units = DecryptionOutput { open: Vec::new(), closed: Vec::new() };
    if let Some(out) = out {
        disk.create_dir_all(out).map_err(library_error)?;
    }
    // A file that fails does not block the others. Its unit can rebuild it from the seed and the counts.
    for path in parts {
        let opened = read_encrypted_part(path, disk).and_then(|sealed| {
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
                    save_decrypted_part(&part, out, disk, output)?;
                }
                units.open.push(part.unit.to_string());
            }
            Err(Failure::Usage(why)) => {
                units.closed.push((path.display().to_string(), why.get(output.language()).to_owned()));
            }
            Err(other) => return Err(other),
        }
    }
    let text = || format_outcomes(&units.closed, units.open.len(), output.language());
    output.report_check(NAME, units.closed.is_empty(), &units, text)
}

/// Writes a unit's decrypted part (its secret counts) without overwriting a different one.
///
/// A unit may have encrypted two different parts, for example if it was closed by mistake and voting continued. Only
/// the ledger can tell which is right, so the second gets a separate file name.
fn save_decrypted_part(part: &Part, out: &Path, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let language = output.language();
    let text = part.to_json();
    let unit = part.unit;
    let kind = if part.batches == 0 { "hand" } else { "part" };
    let numbered_path = |number: u32| match number {
        1 => out.join(format!("{}-{}.{kind}", unit.station, unit.unit)),
        _ => out.join(format!("{}-{}.{number}.{kind}", unit.station, unit.unit)),
    };
    let is_free = |path: &Path| match disk.read(path, PART_BYTES_MAX as u64).map(Zeroizing::new) {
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
            unit
        );
        output.print_notice(&format!("tamga: {warning}"));
    }
    write_file(disk, &path, text.as_bytes())
}
