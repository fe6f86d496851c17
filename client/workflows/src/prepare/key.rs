//! `tamga key` creates the keys of members, observers, custodians and machines, and requests their registration.

use super::organisation_keys::renew_standby_key;
use crate::prepare::key_options::{KeyNewOptions, KeyRequest, KeyRequestOptions};
use crate::support::error::{CliResult, Failure, library_error, localized_error, usage_error};
use crate::support::files::write_file;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::options::ScopeOptions;
use crate::support::session::Session;
use crate::support::signers::REQUEST_EXTENSION;
use ed25519_dalek::SigningKey;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{Grant, TypedTime, place_fits};
use tamga_keys::{Purpose, write_key};
use tamga_labels::stations::StationIndex;
use tamga_ledger::codec::INTEGER_MAX;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::{HolderClass, territory_scope};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, OsEntropy, random_bytes};
use tamga_words::say;

const NAME: &str = "key";

pub fn run(arguments: &KeyRequest, session: &Session) -> CliResult {
    match arguments {
        KeyRequest::New(arguments) => new_key(arguments, session),
        KeyRequest::Request(arguments) => request(arguments, session),
        KeyRequest::Standby(arguments) => renew_standby_key(arguments, session),
    }
}

/// The output of `tamga key` for one key.
#[derive(Serialize)]
struct KeyOutput {
    /// The public key, in the form that `--by` accepts to name a signer.
    public_key: PublicKey,
    /// The key's id in the ledger.
    key: String,
    file: String,
}

impl KeyOutput {
    fn new(key: PublicKey, file: &Path) -> Self {
        Self { public_key: key, key: key.id().to_string(), file: file.display().to_string() }
    }

    fn show(made: &[Self], session: &Session) {
        #[derive(Serialize)]
        struct KeyListOutput<'a> {
            keys: &'a [KeyOutput],
        }
        let text = || {
            let language = session.language();
            let public = language.say("public key");
            let id = language.say("key id");
            let line = |one: &Self| format!("{public}: {}\n{id}: {}\n→ {}", one.public_key, one.key, one.file);
            made.iter().map(line).collect::<Vec<_>>().join("\n")
        };
        match made {
            [only] => session.print(NAME, "written", only, text),
            keys => session.print(NAME, "written", &KeyListOutput { keys }, text),
        }
    }
}

fn new_key(arguments: &KeyNewOptions, session: &Session) -> CliResult {
    let KeyNewOptions { out: folders, clear, passphrase, class, genesis, about, codes, territory, from, until } =
        arguments;
    let definition = codes.read(&**session.disk())?;
    let grant = match (class, genesis) {
        (Some(class), Some(genesis)) => {
            Some((RequestedGrant::new(*class, (about, *territory), &definition, (*from, *until))?, genesis))
        }
        _ => None,
    };
    let protection = if *clear { None } else { Some(passphrase.source().get_new().map_err(library_error)?) };
    let protection = protection.as_ref().map(|one| (one, &OsEntropy as &dyn Entropy));
    let mut keys = Vec::new();
    for out in folders {
        let key = SigningKey::from_bytes(&random_bytes(&OsEntropy));
        session.disk().create_dir_all(out).map_err(library_error)?;
        write_key(&**session.disk(), out, Purpose::Record, &key, protection).map_err(library_error)?;
        let mut file = out.join(Purpose::Record.file());
        if let Some((grant, genesis)) = &grant {
            // Append the extension to the full name, where `--by` looks for it: `1.chair` and `1.secretary` are
            // different people.
            let mut name = out.file_name().unwrap_or_default().to_owned();
            name.push(format!(".{}", REQUEST_EXTENSION));
            file = out.with_file_name(name);
            grant.write_request(genesis, &key, &file, session.disk())?;
        }
        keys.push(KeyOutput::new(tamga_ledger::sign::public_key(&key), &file));
    }
    KeyOutput::show(&keys, session);
    Ok(())
}

fn request(arguments: &KeyRequestOptions, session: &Session) -> CliResult {
    let KeyRequestOptions { key, passphrase, pinned, class, about, codes, territory, from, until, out } = arguments;
    let definition = codes.read(&**session.disk())?;
    let grant = RequestedGrant::new(*class, (about, *territory), &definition, (*from, *until))?;
    let signer =
        load_record_key(key, ElectionMode::from_pins(&pinned.genesis, &**session.disk()), passphrase, session)?;
    let public = grant.write_request(&pinned.genesis, signer.signer(), out, session.disk())?;
    KeyOutput::show(&[KeyOutput::new(public, out)], session);
    Ok(())
}

/// The class, scope and validity period requested for a key.
struct RequestedGrant {
    class: HolderClass,
    scope: Scope,
    from_ms: u64,
    until_ms: u64,
}

impl RequestedGrant {
    fn new(
        class: HolderClass,
        (about, territory): (&ScopeOptions, Option<u32>),
        definition: &Definition,
        (from, until): (Option<TypedTime>, Option<TypedTime>),
    ) -> Result<Self, Failure> {
        let stations = StationIndex::from_labels(definition.station_labels());
        let scope = territory.map_or(about.to_scope(&stations)?, territory_scope);
        let now_ms = SystemClock.now_ms();
        if !place_fits(class, scope) || territory.is_some() != (class == HolderClass::Territorial) {
            return Err(wrong_scope_error(class));
        }
        let from_ms = from.map_or(0, |time| time.on_day_of(now_ms));
        let until_ms = until.map_or(INTEGER_MAX, |time| time.on_day_of(now_ms));
        if from_ms >= until_ms {
            return Err(usage_error!(
                "cli.key_period",
                "the key would expire before it becomes valid: check --from and --until"
            ));
        }
        Ok(Self { class, scope, from_ms, until_ms })
    }

    /// Writes the key's registration request, which includes a proof of possession of the key.
    fn write_request(
        &self,
        election: &ElectionId,
        signer: &dyn Signer,
        out: &Path,
        disk: &Arc<dyn Disk>,
    ) -> Result<PublicKey, Failure> {
        let grant = Grant::new(self.class, self.scope).valid(self.from_ms, self.until_ms);
        let grant = grant.possess_with(election, signer).map_err(library_error)?;
        write_file(disk, out, &tamga_ledger::codec::encode(&grant))?;
        Ok(grant.key)
    }
}

/// Returns an error that explains which scopes are valid for this class of key.
fn wrong_scope_error(class: HolderClass) -> Failure {
    localized_error("cli.invalid_key_scope", |language| {
        let (options, why) = match class {
            HolderClass::Registry | HolderClass::Organisation | HolderClass::Node | HolderClass::ShareHolder => {
                ("", language.say("a registry key covers the whole election"))
            }
            HolderClass::Device | HolderClass::Scanner => {
                ("--station N --unit N", language.say("a machine belongs to one unit"))
            }
            HolderClass::Member => ("--station N", language.say("a member signs at one station or unit")),
            HolderClass::Observer => {
                ("--station N", language.say("an observer's key covers the country, a station or a unit"))
            }
            HolderClass::Territorial => ("--territory N", language.say("a territorial commission has one territory")),
            HolderClass::Custodian => {
                ("--station N", language.say("a custodian's key covers the country or a station"))
            }
        };
        match options {
            "" => format!("{why}: {}", language.say("do not give a station or a constituency")),
            options => format!("{why}: {}", say!(language, "give {options}", options)),
        }
    })
}
