//! Creates an organisation's own keys, and renews its standby key (`tamga key standby`).

use crate::prepare::key_options::KeyStandbyOptions;
use crate::support::error::{CliResult, library_error, write_error};
use crate::support::files::write_json;
use crate::support::session::Session;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::path::Path;
use tamga_keys::{KeyFile, Passphrase, Purpose, read_text, rewrite_key, write_key, write_new};
use tamga_ledger::ids::{PublicKey, Signature};
use tamga_ledger::kinds::{Governance, HolderClass, KeyGrant, RotationReason};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::{Domain, public_key, sign_with};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;
use zeroize::Zeroizing;

/// The public half of a new standby key, with the proof that the decision to register it needs from the record key.
#[derive(Serialize, Deserialize)]
pub(crate) struct StandbyCard {
    pub(crate) record_key: PublicKey,
    pub(crate) standby_cosigner_key: PublicKey,
    possession: Signature,
}

impl StandbyCard {
    pub(crate) fn to_decision(&self, organisation: &str) -> Governance {
        Governance::OrganisationKeys {
            organisation: organisation.to_owned(),
            record_key: self.record_key,
            standby_cosigner_key: self.standby_cosigner_key,
            possession: self.possession,
            reason: RotationReason::Routine.code(),
        }
    }
}

fn generate_key() -> SigningKey {
    SigningKey::from_bytes(&Zeroizing::new(random_bytes(&OsEntropy)))
}

/// Creates the record key and the standby key in `folder`. A key that is already there is kept.
pub fn create_missing_keys(disk: &dyn Disk, folder: &Path, passphrase: &Passphrase) -> CliResult {
    disk.create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    for purpose in [Purpose::Record, Purpose::Standby] {
        if !folder.join(purpose.file()).exists() {
            write_key(disk, folder, purpose, &generate_key(), Some((passphrase, &OsEntropy))).map_err(library_error)?;
        }
    }
    Ok(())
}

/// Moves the standby key to the output folder, and creates a new one in its place.
pub(super) fn renew_standby_key(arguments: &KeyStandbyOptions, session: &Session) -> CliResult {
    let KeyStandbyOptions { keys, pinned, passphrase, out } = arguments;
    let passphrases = passphrase.source();
    let record_file = KeyFile::read(&**session.disk(), keys, Purpose::Record).map_err(library_error)?;
    let record = record_file.unlock(&passphrases).map_err(library_error)?;
    let record_key = record_file.public_key();
    let class = HolderClass::Organisation.code();
    let message = KeyGrant::possession_message(&pinned.genesis, &record_key, class, Scope::Election);
    let possession = sign_with(record.signer(), Domain::Possession, &message).map_err(library_error)?;

    // The trust policy still lists the old key, so its copy must be durable before it is replaced.
    let name = Purpose::Standby.file();
    let old = read_text(&**session.disk(), &keys.join(&name)).map_err(library_error)?;
    session.disk().create_dir_all(out).map_err(|error| write_error(out, error))?;
    write_new(&**session.disk(), &out.join(&name), old.as_bytes()).map_err(library_error)?;
    let key = generate_key();
    if record_file.is_clear() {
        session.disk().remove(&keys.join(&name)).map_err(|error| write_error(keys, error))?;
        write_key(&**session.disk(), keys, Purpose::Standby, &key, None).map_err(library_error)?;
    } else {
        let passphrase = passphrases.get().map_err(library_error)?;
        rewrite_key(&**session.disk(), keys, Purpose::Standby, &key, (&passphrase, &OsEntropy))
            .map_err(library_error)?;
    }
    let card = StandbyCard { record_key, standby_cosigner_key: public_key(&key), possession };
    let path = out.join("standby.json");
    write_json(session.disk(), &path, &card)?;
    session.print("key", "written", &card, || {
        say!(
            session.language(),
            "The new standby key is {key}. Back up {keys} again, and pass {path} to --standby. The old key is in {out}.",
            key = card.standby_cosigner_key,
            path = path.display(),
            keys = keys.display(),
            out = out.display()
        )
    });
    Ok(())
}
