//! `tamga holders` up to rules version 3: every unit's counts are encrypted for three key holders, any two of whom can
//! decrypt them. A drill confirms that their keys work (docs/guides/holders.md). [`share_holder`] has version 4.

use crate::args::{HolderKey, HoldersCommand, Place};
use crate::counts::embargoed;
use crate::failure::{Done, Failure, failed, said, said_in, unfit, unwritten};
use crate::governance::{read, record_key, write, write_json};
use crate::output::{Output, open_source};
use crate::report::audited;
use crate::share_holder::{self, require_parts};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::counting::{
    Answer, ConfirmedHolders, Contribution, HolderCard, Holders, OpeningKey, PART_BYTES_MAX, Part, SEALED_BYTES_MAX,
    SealedPart,
};
use tamga_client::evidence::Language;
use tamga_client::verify::{Opened, Weight};
use tamga_keys::Key;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;
use zeroize::Zeroizing;

const NAME: &str = "holders";
/// The maximum size of a card, holder list or drill answer.
const FILE_BYTES_MAX: u64 = 64 * 1024;
/// The maximum size of a contributions file, which fits one contribution for each of 50,000 units.
const CONTRIBUTIONS_BYTES_MAX: u64 = 64 << 20;

pub(crate) fn run(command: &HoldersCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let language = output.language();
    match command {
        HoldersCommand::Shares(command) => return share_holder::run(command, disk, output),
        HoldersCommand::Card { name, key, out } => {
            let card = HolderCard::make(name, &*signing_key(key, disk)?).map_err(failed)?;
            write_json(disk, out, &card)?;
            wrote(out, output, language.say("hand it to the commission"));
        }
        HoldersCommand::Drill { cards, out } => {
            let card = |path: &PathBuf| -> Result<HolderCard, Failure> { json(path, disk) };
            let cards = cards.iter().map(card).collect::<Result<_, _>>()?;
            write_json(disk, out, &Holders::make(cards, &OsEntropy).map_err(failed)?)?;
            let next = language.say("each holder runs: tamga holders answer");
            wrote(out, output, next);
        }
        HoldersCommand::Answer { holders, key, out } => {
            let answer =
                list(holders, disk)?.answer(&*signing_key(key, disk)?).map_err(|error| unfit(holders, error))?;
            write_json(disk, out, &answer)?;
            let next = language.say("this key opens; hand the file to the commission");
            wrote(out, output, next);
        }
        HoldersCommand::Check { holders, answers } => return check(holders, answers, disk, output),
        HoldersCommand::Seal { part, place, holders, out } => return seal((part, holders, out), place, disk, output),
        HoldersCommand::Install { holders, place, folder } => return install(holders, place, folder, disk, output),
        HoldersCommand::Inspect { parts, key } => return inspect(parts, key, disk, output),
        HoldersCommand::Unlock { parts, key, out } => return unlock(parts, key, out, disk, output),
        HoldersCommand::Open { parts, key, with, out } => return open(parts, key, with, out.as_deref(), disk, output),
    }
    Ok(())
}

#[derive(Serialize)]
struct Written<'a> {
    file: &'a Path,
}

fn wrote(out: &Path, output: &Output, next: &str) {
    output.print(NAME, "written", &Written { file: out }, || format!("→ {}: {next}", out.display()));
}

fn json<T: for<'de> Deserialize<'de>>(path: &Path, disk: &Arc<dyn Disk>) -> Result<T, Failure> {
    serde_json::from_str(&crate::governance::read_text(&**disk, path, FILE_BYTES_MAX)?)
        .map_err(|error| unfit(path, error))
}

fn list(path: &Path, disk: &Arc<dyn Disk>) -> Result<Holders, Failure> {
    let holders: Holders = json(path, disk)?;
    holders.check().map_err(|error| unfit(path, error))?;
    Ok(holders)
}

/// Loads a holder's key. It must be in a file: decryption needs the secret itself, and a hardware device only signs.
fn signing_key(arguments: &HolderKey, disk: &Arc<dyn Disk>) -> Result<Box<SigningKey>, Failure> {
    match record_key(disk, &arguments.key, &arguments.passphrase)? {
        Key::Memory(key) => Ok(key),
        Key::Device(_) => {
            let path = arguments.key.display();
            Err(said!(
                "{path}: a device holds this key, and it only signs: a holder needs a key in a file (tamga key new)",
                path
            ))
        }
    }
}

#[derive(Serialize)]
struct Drill {
    /// Holders whose keys passed the drill.
    open: Vec<String>,
    /// Holders who have not answered.
    missing: Vec<String>,
}

fn check(holders: &Path, answers: &[PathBuf], disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let list = list(holders, disk)?;
    let mut opened = [false; tamga_client::counting::HOLDERS];
    for path in answers {
        let answer: Answer = json(path, disk)?;
        opened[list.opened(&answer).map_err(|error| unfit(path, error))?] = true;
    }
    let names = |yes: bool| {
        let those = list.holders.iter().zip(opened).filter(|(_, opened)| *opened == yes);
        those.map(|(card, _)| card.name.clone()).collect::<Vec<_>>()
    };
    let drill = Drill { open: names(true), missing: names(false) };
    let language = output.language();
    let text = || {
        let lines = list.holders.iter().zip(opened).map(|(card, opened)| {
            let said = match opened {
                true => language.say("opens"),
                false => language.say("HAS NOT OPENED"),
            };
            format!("  {:<30} {said}", card.name)
        });
        lines.collect::<Vec<_>>().join("\n")
    };
    if drill.missing.is_empty() {
        output.answer(NAME, &drill, text);
        return Ok(());
    }
    Err(output.refutation(NAME, &drill, text))
}

fn sealed(path: &Path, disk: &Arc<dyn Disk>) -> Result<SealedPart, Failure> {
    SealedPart::from_json(&read(disk, path, SEALED_BYTES_MAX as u64)?).map_err(|error| unfit(path, error))
}

/// Makes this holder's contribution, unless the file's embargo is still running.
fn contribute(sealed: &SealedPart, key: &OpeningKey, path: &Path) -> Result<Contribution, Failure> {
    let contribution = sealed.contribute(key).map_err(|error| unfit(path, error))?;
    let Some(embargo_ms) = sealed.embargo_ms().filter(|embargo_ms| SystemClock.now_ms() < *embargo_ms) else {
        return Ok(contribution);
    };
    match embargoed(embargo_ms) {
        Failure::Use(why) => Err(said_in(|language| format!("{}: {}", path.display(), why.of(language)))),
        other => Err(other),
    }
}

/// Lists the holders with their key ids, which staff compare with the published ones.
fn holders_in_words(holders: &ConfirmedHolders, language: Language) -> String {
    let lines = holders.cards().iter().map(|card| format!("\n  {:<30} {}", card.name, card.record_key.id()));
    language.say("Any two of these holders can read the unit's counts:").to_owned() + &lines.collect::<String>()
}

fn install(path: &Path, place: &Place, folder: &Path, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let holders = list(path, disk)?;
    let source = open_source(&place.source, disk)?;
    let opened = Opened::open(&*source, &place.pinned.genesis)?;
    require_parts(&opened)?;
    let (_, state) = audited(NAME, &opened, output.language(), output)?;
    let holders = holders.confirm(&state).map_err(|error| unfit(path, error))?;
    disk.create_dir_all(folder).map_err(|error| unwritten(folder, error))?;
    let out = folder.join(ConfirmedHolders::FILE);
    write_json(disk, &out, &holders)?;
    output.say(&holders_in_words(&holders, output.language()));
    wrote(&out, output, output.language().say("the station will encrypt its part for these holders"));
    Ok(())
}

#[derive(Serialize)]
struct Inspection {
    /// Units whose files are intact.
    intact: Vec<String>,
    /// The other files, each with the reason.
    closed: Vec<(String, String)>,
}

fn inspect(parts: &[PathBuf], key: &HolderKey, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let key = OpeningKey::of(&*signing_key(key, disk)?);
    let language = output.language();
    let mut inspection = Inspection { intact: Vec::new(), closed: Vec::new() };
    for path in parts {
        let unit = sealed(path, disk).and_then(|sealed| {
            sealed.contribute(&key).map_err(|error| unfit(path, error))?;
            Ok(sealed.unit_id())
        });
        match unit {
            Ok(unit) => inspection.intact.push(unit.to_string()),
            Err(Failure::Use(why)) => inspection.closed.push((path.display().to_string(), why.of(language).to_owned())),
            Err(other) => return Err(other),
        }
    }
    let text = || {
        let lines: String = inspection.closed.iter().map(|(_, why)| format!("! {why}\n")).collect();
        lines
            + &say!(language, "{intact} of {all} files are intact", intact = inspection.intact.len(), all = parts.len())
    };
    if inspection.closed.is_empty() {
        output.answer(NAME, &inspection, text);
        return Ok(());
    }
    Err(output.refutation(NAME, &inspection, text))
}

#[derive(Serialize)]
struct Sealed<'a> {
    file: &'a Path,
    unit: String,
    /// The number of cells whose commitments in the ledger this part opens.
    cells: usize,
}

fn seal((path, list_path, out): (&Path, &Path, &Path), place: &Place, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let holders = list(list_path, disk)?;
    let part = Zeroizing::new(read(disk, path, PART_BYTES_MAX as u64)?);
    let part = Part::from_json(&part).map_err(|error| unfit(path, error))?;
    let source = open_source(&place.source, disk)?;
    let opened = Opened::open(&*source, &place.pinned.genesis)?;
    require_parts(&opened)?;
    let (_, state) = audited(NAME, &opened, output.language(), output)?;
    let holders = holders.confirm(&state).map_err(|error| unfit(list_path, error))?;
    let cells = part.check(&state).map_err(|error| unfit(path, error))?;
    write_json(disk, out, &SealedPart::for_holders(&part, &holders, &OsEntropy).map_err(failed)?)?;
    output.say(&holders_in_words(&holders, output.language()));
    let sealed = Sealed { file: out, unit: part.unit.to_string(), cells };
    output.answer(NAME, &sealed, || {
        let unit = part.unit;
        let out = out.display();
        let path = path.display();
        say!(output.language(), "{unit}: opens all {cells} cells that the ledger holds committed\n→ {out}: hand it to the commission, and then destroy {path}", unit, cells, out, path)
    });
    Ok(())
}

#[derive(Serialize)]
struct Unlocked<'a> {
    file: &'a Path,
    /// Files that could not be unlocked, each with the reason.
    closed: Vec<(String, String)>,
}

fn unlock(parts: &[PathBuf], key: &HolderKey, out: &Path, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let key = OpeningKey::of(&*signing_key(key, disk)?);
    let mut given = Vec::<Contribution>::new();
    let mut closed = Vec::new();
    let mut lacks_embargo = false;
    // As in `open`, a damaged file does not block the others.
    for path in parts {
        let contribution = sealed(path, disk).and_then(|sealed| {
            lacks_embargo |= sealed.embargo_ms().is_none();
            contribute(&sealed, &key, path)
        });
        match contribution {
            Ok(one) => given.push(one),
            Err(Failure::Use(why)) => closed.push((path.display().to_string(), why)),
            Err(other) => return Err(other),
        }
    }
    // If every file failed, the key is probably not a holder's. Report the first error and write nothing.
    if given.is_empty()
        && let Some((_, why)) = closed.drain(..).next()
    {
        return Err(Failure::Use(why));
    }
    let text = Zeroizing::new(serde_json::to_vec(&given).map_err(failed)?);
    write(disk, out, &text)?;
    let language = output.language();
    if lacks_embargo {
        let warning = language.say(
            "WARNING: some parts were sealed by an older program and state no embargo. The second holder can read them \
             at once, so keep this file until the embargo has ended",
        );
        eprintln!("tamga: {warning}");
    }
    let next = language.say("hand it to the second holder only, and destroy it afterwards");
    if closed.is_empty() {
        wrote(out, output, next);
        return Ok(());
    }
    let closed = closed.into_iter().map(|(path, why)| (path, why.of(language).to_owned())).collect();
    let content = Unlocked { file: out, closed };
    Err(output.refutation(NAME, &content, || {
        let told = how_many_open(&content.closed, given.len(), language);
        format!("{told}\n→ {}: {next}", out.display())
    }))
}

/// Lists the files that failed, each with the reason, and says how many succeeded.
fn how_many_open(closed: &[(String, String)], open: usize, language: Language) -> String {
    let lines = closed.iter().map(|(_, why)| format!("! {why}\n")).collect::<String>();
    say!(language, "{lines}{open} of {all} open", lines, open, all = open + closed.len())
}

#[derive(Serialize)]
struct Units {
    /// Units whose parts were decrypted.
    open: Vec<String>,
    /// Files that could not be decrypted, each with the reason.
    closed: Vec<(String, String)>,
}

fn open(
    parts: &[PathBuf],
    key: &HolderKey,
    with: &Path,
    out: Option<&Path>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let key = OpeningKey::of(&*signing_key(key, disk)?);
    let given = Zeroizing::new(crate::governance::read_text(&**disk, with, CONTRIBUTIONS_BYTES_MAX)?);
    let given: Vec<Contribution> = serde_json::from_str(&given).map_err(|error| unfit(with, error))?;
    let mut units = Units { open: Vec::new(), closed: Vec::new() };
    if let Some(out) = out {
        disk.create_dir_all(out).map_err(failed)?;
    }
    // A file that fails does not block the others. Its unit can rebuild it from the seed and the counts.
    for path in parts {
        let opened = sealed(path, disk).and_then(|sealed| {
            let digest = sealed.digest();
            let other = given.iter().find(|one| one.sealed == digest).ok_or_else(|| {
                let path = path.display();
                let with = with.display();
                said!("{path}: {with} has no contribution to it", path, with)
            })?;
            let own = contribute(&sealed, &key, path)?;
            sealed.open(other, &own).map_err(|error| unfit(path, error))
        });
        match opened {
            Ok(part) => {
                if let Some(out) = out {
                    keep(&part, out, disk, output.language())?;
                }
                units.open.push(part.unit.to_string());
            }
            Err(Failure::Use(why)) => {
                units.closed.push((path.display().to_string(), why.of(output.language()).to_owned()));
            }
            Err(other) => return Err(other),
        }
    }
    let text = || how_many_open(&units.closed, units.open.len(), output.language());
    if units.closed.is_empty() {
        output.answer(NAME, &units, text);
        return Ok(());
    }
    output.print(NAME, "refuted", &units, text);
    Err(Failure::Shown(Weight::Refuted))
}

/// Writes a decrypted part without overwriting a different one.
///
/// A unit may have encrypted two different parts, for example if it was closed by mistake and voting continued. Only
/// the ledger can tell which is right, so the second gets a separate file name.
fn keep(part: &Part, out: &Path, disk: &Arc<dyn Disk>, language: Language) -> Done {
    let text = part.to_json();
    let unit = part.unit;
    let kind = if part.batches == 0 { "hand" } else { "part" };
    let named = |number: u32| match number {
        1 => out.join(format!("{}-{}.{kind}", unit.station, unit.unit)),
        _ => out.join(format!("{}-{}.{number}.{kind}", unit.station, unit.unit)),
    };
    let is_free = |path: &Path| match disk.read(path, PART_BYTES_MAX as u64).map(Zeroizing::new) {
        // Rerunning the command produces the same files.
        Ok(there) => there.as_slice() == text.as_bytes(),
        // In an unreadable folder, treat the name as free so that the loop ends and the write reports the error.
        Err(_) => !path.exists(),
    };
    let mut number = 1;
    while !is_free(&named(number)) {
        number += 1;
    }
    let path = named(number);
    if number > 1 {
        eprintln!(
            "tamga: {}",
            say!(
                language,
                "WARNING: {path}: this folder has another part of unit {unit}, and both are kept. The nation's sum \
                 takes the one that opens what the ledger holds",
                path = path.display(),
                unit
            )
        );
    }
    write(disk, &path, text.as_bytes())
}
