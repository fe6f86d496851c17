//! Creates a holder's keys, drafts the record that names the holders, and destroys a share key after the election.

use super::session::audit;
use super::{NAME, require_shares};
use crate::args::{HolderArguments, HolderRequest, HoldersDraft};
use crate::confirm::confirmed;
use crate::drafting::{scribe, signers};
use crate::failure::{Done, Failure, failed, no_organisation, said, unwritten};
use crate::governance::{FILE_BYTES_MAX, read, write};
use crate::output::{Output, open_source};
use crate::record::{Family, written};
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::holder::{Holder, HolderKeys};
use tamga_client::verify::Opened;
use tamga_keys::{SHARE_KEY_FILE, destroy_share_key};
use tamga_ledger::codec;
use tamga_ledger::hidden::{HOLDERS_MAX, THRESHOLD_MAX};
use tamga_ledger::kinds::{Holder as HolderEntry, Stage};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

#[derive(Serialize)]
struct WrittenRequest {
    /// The id of the holder's signing key.
    key: String,
    file: PathBuf,
}

pub(super) fn create(
    folder: &Path,
    request: &HolderRequest,
    clear: bool,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let passphrase = if clear { None } else { Some(request.passphrase.source().get_new().map_err(failed)?) };
    disk.create_dir_all(folder).map_err(|error| unwritten(folder, error))?;
    let keys = HolderKeys::create(&**disk, folder, passphrase.as_ref(), &OsEntropy).map_err(failed)?;
    write_request(&keys, folder, request, disk, output)
}

pub(super) fn request(folder: &Path, request: &HolderRequest, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let keys = HolderKeys::read(&**disk, folder, &request.passphrase.source()).map_err(failed)?;
    write_request(&keys, folder, request, disk, output)
}

/// Writes the holder's public keys next to its folder, as `FOLDER.holder`.
fn write_request(
    keys: &HolderKeys,
    folder: &Path,
    request: &HolderRequest,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let entry = keys.card(&request.pinned.genesis, &request.organisation).map_err(failed)?;
    let mut name = folder.file_name().unwrap_or_default().to_owned();
    name.push(".holder");
    let written = WrittenRequest { key: entry.signing_key.id().to_string(), file: folder.with_file_name(name) };
    write(disk, &written.file, &codec::encode(&entry))?;
    output.print(NAME, "written", &written, || {
        let language = output.language();
        let next = language.say("give this file and the key id to your organisation");
        format!("{}: {}\n→ {}: {next}", language.say("key id"), written.key, written.file.display())
    });
    Ok(())
}

fn read_request(path: &Path, opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<HolderEntry, Failure> {
    let bytes = read(disk, path, FILE_BYTES_MAX)?;
    let entry = codec::decode::<HolderEntry>(&bytes, bytes.len()).ok();
    let entry = entry.filter(|entry| entry.possesses_keys(opened.trust.election_id())).ok_or_else(|| {
        said!("{path} is not a holder's request for this election, or it is damaged", path = path.display())
    })?;
    opened.trust.registry().organisation(&entry.organisation).ok_or_else(|| no_organisation(&entry.organisation))?;
    Ok(entry)
}

/// Drafts the Holders record. Without `--by`, the holders' own organisations sign it.
pub(crate) fn draft_holders(family: Family, arguments: &HoldersDraft, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    require_shares(&opened)?;
    let holders = arguments.requests.iter().map(|path| read_request(path, &opened, disk));
    let holders = holders.collect::<Result<Vec<_>, _>>()?;
    let threshold = arguments.threshold;
    if !(2..=THRESHOLD_MAX).contains(&threshold) || !(usize::from(threshold) + 1..=HOLDERS_MAX).contains(&holders.len())
    {
        return Err(said!(
            "the threshold must be from 2 to {most}, with more holders than that and at most {holders} of them",
            most = THRESHOLD_MAX,
            holders = HOLDERS_MAX
        ));
    }
    let mut names = arguments.by.clone();
    for (index, holder) in holders.iter().enumerate() {
        let organisation = &holder.organisation;
        if holders[..index].iter().any(|earlier| earlier.organisation == *organisation) {
            return Err(said!(
                "two holders belong to {organisation}: each needs a different organisation",
                organisation
            ));
        }
        if !names.contains(organisation) {
            names.push(organisation.clone());
        }
    }
    if !opened.trust.policy().satisfied_by_organisations(names.iter().map(String::as_str)) {
        return Err(said!("a quorum of organisations must name the holders: add more signers with --by"));
    }
    let draft = scribe(&opened).draft_holders(&signers(&opened, &names)?, threshold, &holders).map_err(failed)?;
    written(family, &opened, (draft, &arguments.numbering), &arguments.out, disk, output)
}

#[derive(Serialize)]
struct DestroyedKey {
    file: PathBuf,
}

/// Destroys the share key, but only in the election that names it, and only after its Archive seal.
pub(super) fn destroy(arguments: &HolderArguments, yes: bool, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let language = output.language();
    let folder = &arguments.folder;
    let keys = HolderKeys::read(&**disk, folder, &arguments.passphrase.source()).map_err(failed)?;
    let source = open_source(&arguments.place.source, disk)?;
    let state = audit(&Opened::open(&*source, &arguments.place.pinned.genesis)?, (folder, &keys), disk, output)?;
    if state.seal(Stage::Archive).is_none() {
        return Err(said!(
            "the Archive seal is not in the ledger yet, so this key may still be needed to open a total"
        ));
    }
    let _locked = Holder::open(keys, &state, Arc::clone(disk), folder).map_err(failed)?;
    confirmed(yes, language.say("this holder will never be able to decrypt its shares again"), language)?;
    destroy_share_key(&**disk, folder).map_err(failed)?;
    let destroyed = DestroyedKey { file: folder.join(SHARE_KEY_FILE) };
    output.answer(NAME, &destroyed, || {
        say!(language, "{path} is destroyed. Destroy its backups too.", path = destroyed.file.display())
    });
    Ok(())
}
