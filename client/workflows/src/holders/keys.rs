//! Creates a holder's keys, and destroys the share key after the election.

use super::NAME;
use super::audit::audit_once;
use crate::holders::options::{HolderOptions, HolderRequestOptions};
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, library_error, usage_error, write_error};
use crate::support::files::write_file;
use crate::support::session::Session;
use crate::support::source::open_source;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::holder::{Holder, HolderKeys};
use tamga_keys::{SHARE_KEY_FILE, destroy_share_key};
use tamga_ledger::codec;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

#[derive(Serialize)]
struct HolderRequestOutput {
    /// The id of the holder's signing key.
    key: String,
    file: PathBuf,
}

/// Runs `tamga holders new`, which creates a holder's keys and writes its registration request.
pub(crate) fn create_holder(
    folder: &Path,
    request: &HolderRequestOptions,
    clear: bool,
    session: &Session,
) -> CliResult {
    let passphrase = if clear { None } else { Some(request.passphrase.source().get_new().map_err(library_error)?) };
    session.disk().create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    let keys = HolderKeys::create(&**session.disk(), folder, passphrase.as_ref(), &OsEntropy).map_err(library_error)?;
    write_request(&keys, folder, request, session)
}

/// Runs `tamga holders request`, which regenerates a holder's registration request from its existing keys.
pub(crate) fn renew_request(folder: &Path, request: &HolderRequestOptions, session: &Session) -> CliResult {
    let keys = HolderKeys::read(&**session.disk(), folder, &request.passphrase.source()).map_err(library_error)?;
    write_request(&keys, folder, request, session)
}

/// Writes the holder's public keys next to its folder, as `FOLDER.holder`.
fn write_request(keys: &HolderKeys, folder: &Path, request: &HolderRequestOptions, session: &Session) -> CliResult {
    let entry = keys.card(&request.pinned.genesis, &request.organisation).map_err(library_error)?;
    let mut name = folder.file_name().unwrap_or_default().to_owned();
    name.push(".holder");
    let written = HolderRequestOutput { key: entry.signing_key.id().to_string(), file: folder.with_file_name(name) };
    write_file(session.disk(), &written.file, &codec::encode(&entry))?;
    session.print(NAME, "written", &written, || {
        let language = session.language();
        let next = language.say("give this file and the key id to your organisation");
        format!("{}: {}\n→ {}: {next}", language.say("key id"), written.key, written.file.display())
    });
    Ok(())
}

#[derive(Serialize)]
struct DestroyedKey {
    file: PathBuf,
}

/// Destroys the key that decrypts the holder's shares. Fails unless the election's ledger lists this holder and
/// contains the Archive seal, or its retention period has ended.
pub(super) fn destroy_key(arguments: &HolderOptions, yes: bool, session: &Session) -> CliResult {
    let language = session.language();
    let folder = &arguments.folder;
    let keys = HolderKeys::read(&**session.disk(), folder, &arguments.passphrase.source()).map_err(library_error)?;
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let state = audit_once(folder, &keys, &opened, session.disk(), session)?.into_state();
    if !state.are_shares_spent(SystemClock.now_ms()) {
        return Err(usage_error!(
            "cli.key_still_needed",
            "the Archive seal is not in the ledger yet, so this key may still be needed to open a total"
        ));
    }
    let _locked = Holder::open(keys, &state, Arc::clone(session.disk()), folder).map_err(library_error)?;
    confirm(yes, language.say("this holder will never be able to decrypt its shares again"), session)?;
    destroy_share_key(&**session.disk(), folder).map_err(library_error)?;
    let destroyed = DestroyedKey { file: folder.join(SHARE_KEY_FILE) };
    session.print_verified(NAME, &destroyed, || {
        say!(language, "{path} is destroyed. Destroy its backups too.", path = destroyed.file.display())
    });
    Ok(())
}
