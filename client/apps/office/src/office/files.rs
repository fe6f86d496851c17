//! Writes the office's files, and finds those that were damaged on disk.
//!
//! Other programs read the files that offices exchange, so these cannot hold a checksum. `NAME.digests` lists the
//! digests of the current and the previous contents instead. It is written first, so a crash leaves a valid file.
//!
//! | damaged file | outcome |
//! |---|---|
//! | in `outbox`, or one of [`ROUND_FILES`] | it is never sent, and the office does not start |
//! | in `shared` or `exchange/files`, or the listing | it is set aside, and fetched from its owner again |

use super::party::{Index, ROUNDS, digest_of};
use std::path::{Path, PathBuf};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::stored::{StoredError, StoredFile, list_folder};
use tamga_words::say;
use tamga_workflows::support::error::{CliResult, library_error};
use tamga_workflows::support::session::Session;

pub(super) const LISTING_FILE: &str = "listing.json";
pub(super) const TITLE_FILE: &str = "title.json";
const DIGESTS_SUFFIX: &str = ".digests";
/// The files in a round's folder that say which election this is, and what its founders read and signed.
const ROUND_FILES: [&str; 4] = ["election.id", "signed.id", "definition.txt", "review.txt"];
/// The files in a round's folder that an operator may edit.
const OPTION_FILES: [&str; 2] = ["enrolment.options", "site.txt"];

pub(super) fn stored(path: impl Into<PathBuf>) -> StoredFile<'static> {
    StoredFile::new(&OsDisk, path)
}

/// Replaces a file atomically, and creates its folder if that is missing.
pub(super) fn write(path: &Path, bytes: impl AsRef<[u8]>) -> CliResult {
    let file = stored(path);
    if has_digests(path) {
        let previous = read_checked(&file).map_err(library_error)?;
        let digests: Vec<Digest> = previous.as_deref().into_iter().chain([bytes.as_ref()]).map(digest_of).collect();
        file.companion(DIGESTS_SUFFIX).write_json(&digests).map_err(library_error)?;
    }
    file.write(bytes.as_ref()).map_err(library_error)
}

fn has_digests(path: &Path) -> bool {
    let is_in = |folder: &str| path.parent().is_some_and(|own| own.ends_with(folder));
    let is_in_round = ROUNDS.into_iter().any(|round| is_in(&name_round_folder(round)));
    is_in("outbox") || is_in("exchange/files") || (is_in_round && ROUND_FILES.iter().any(|name| path.ends_with(name)))
}

pub(super) fn name_round_folder(round: u8) -> String {
    format!("round-{round}")
}

/// Reads a file, and compares it with its digests if it has any.
pub(super) fn read_checked(file: &StoredFile<'_>) -> Result<Option<Vec<u8>>, StoredError> {
    let Some(bytes) = file.read()? else { return Ok(None) };
    match file.companion(DIGESTS_SUFFIX).read_json::<Vec<Digest>>()? {
        Some(digests) if !digests.contains(&digest_of(&bytes)) => Err(file.damage()),
        _ => Ok(Some(bytes)),
    }
}

/// Lists the exchanged files in a folder.
pub(super) fn list_exchanged(folder: &Path) -> Result<Vec<String>, StoredError> {
    let mut names = list_folder(&OsDisk, folder)?;
    names.retain(|name| ![DIGESTS_SUFFIX, ".damaged", ".new"].iter().any(|suffix| name.ends_with(suffix)));
    Ok(names)
}

/// Checks an office's folder before any step relies on it. Returns the listing of the intact downloads.
pub(super) fn check_folder(folder: &Path, session: &Session) -> Result<Index, StoredError> {
    stored(folder.join(TITLE_FILE)).read_json::<serde_json::Value>()?;
    for round in ROUNDS.map(|round| folder.join(name_round_folder(round))) {
        ROUND_FILES.iter().try_for_each(|name| check_file(&stored(round.join(name))))?;
        OPTION_FILES.iter().try_for_each(|name| stored(round.join(name)).read().map(drop))?;
    }
    let outbox = folder.join("outbox");
    list_exchanged(&outbox)?.iter().try_for_each(|name| check_file(&stored(outbox.join(name))))?;
    let exchanged = folder.join("exchange").join("files");
    for name in list_exchanged(&exchanged)? {
        set_aside_if_damaged(check_file(&stored(exchanged.join(name))), session)?;
    }
    let mut listing: Index =
        set_aside_if_damaged(stored(folder.join(LISTING_FILE)).read_json(), session)?.unwrap_or_default();
    for (name, digest) in std::mem::take(&mut listing.files) {
        let file = stored(folder.join("shared").join(&name));
        if set_aside_if_damaged(file.read_with(|bytes| (digest_of(&bytes) == digest).then_some(())), session)?.is_some()
        {
            listing.files.insert(name, digest);
        }
    }
    Ok(listing)
}

/// Compares a file with its digests. A file from an earlier version gets its digest now.
fn check_file(file: &StoredFile<'_>) -> Result<(), StoredError> {
    let digests = file.companion(DIGESTS_SUFFIX);
    match read_checked(file)? {
        Some(bytes) if digests.read()?.is_none() => digests.write_json(&[digest_of(&bytes)]),
        _ => Ok(()),
    }
}

fn set_aside_if_damaged<T: Default>(read: Result<T, StoredError>, session: &Session) -> Result<T, StoredError> {
    let Err(StoredError::Damaged { path }) = read else { return read };
    stored(&path).keep_damaged()?;
    let language = session.language();
    session.print_notice(&say!(language, "{path} is damaged, and will be fetched again.", path = path.display()));
    OsDisk.remove(&path).map_err(|error| StoredError::Unwritable { path, error })?;
    Ok(T::default())
}
