//! `tamga key` creates and registers the keys of members, observers, custodians and machines. Each request is checked
//! before the commission signs.

use crate::act::scope_of;
use crate::args::{About, ClassName, KeyCommand, KeyDraft, KeyNew, KeyRequest};
use crate::drafting::{look, scribe, sentence};
use crate::failure::{Done, Failure, failed, said, said_in};
use crate::governance::{FILE_BYTES_MAX, read, record_key, write};
use crate::output::{Output, open_source};
use crate::people::REQUEST;
use crate::record::{Family, written};
use crate::second_signature::{has_rules_4, named_or_commission, require_second_signer};
use crate::words::holder_word;
use ed25519_dalek::SigningKey;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{
    Grant, GrantFault, Scribe, TypedTime, check_grant, place_fits, place_in_words, with_version_4_kinds,
};
use tamga_client::evidence::Language;
use tamga_client::source::{DraftAnswer, Objection};
use tamga_client::verify::{Opened, definition};
use tamga_keys::{Purpose, write_key};
use tamga_ledger::codec::INTEGER_MAX;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, KeyId, PublicKey};
use tamga_ledger::kinds::{HolderClass, KeyGrant, KeyRegistration, territory_scope};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, OsEntropy, random_bytes};
use tamga_words::say;

const NAME: &str = "key";
/// Refusals caused by a single key rather than by the record as a whole.
const OF_GRANTS: [u16; 4] = [
    Refusal::ContentInvalid.number(),
    Refusal::KeyAlreadyRegistered.number(),
    Refusal::PossessionInvalid.number(),
    Refusal::KeyUnacceptable.number(),
];

pub(crate) fn run(arguments: &KeyCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        KeyCommand::New(arguments) => new_key(arguments, disk, output),
        KeyCommand::Request(arguments) => request(arguments, disk, output),
        KeyCommand::Draft(arguments) => draft(Family::Day, arguments, disk, output),
    }
}

/// The output of `tamga key` for one key.
#[derive(Serialize)]
struct Made {
    /// The value to pass to `--by`.
    public_key: PublicKey,
    /// The key's id in the ledger.
    key: String,
    file: String,
}

impl Made {
    fn of(key: PublicKey, file: &Path) -> Self {
        Self { public_key: key, key: key.id().to_string(), file: file.display().to_string() }
    }

    fn show(made: &[Self], output: &Output) {
        #[derive(Serialize)]
        struct Several<'a> {
            keys: &'a [Made],
        }
        let text = || {
            let language = output.language();
            let public = language.say("public key");
            let id = language.say("key id");
            let line = |one: &Self| format!("{public}: {}\n{id}: {}\n→ {}", one.public_key, one.key, one.file);
            made.iter().map(line).collect::<Vec<_>>().join("\n")
        };
        match made {
            [only] => output.print(NAME, "written", only, text),
            keys => output.print(NAME, "written", &Several { keys }, text),
        }
    }
}

fn new_key(arguments: &KeyNew, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let KeyNew { out: folders, clear, passphrase, class, genesis, about, territory, from, until } = arguments;
    let wish = match (class, genesis) {
        (Some(class), Some(genesis)) => Some((Wish::of(*class, (about, *territory), (*from, *until))?, genesis)),
        _ => None,
    };
    let protection = if *clear { None } else { Some(passphrase.source().get_new().map_err(failed)?) };
    let protection = protection.as_ref().map(|one| (one, &OsEntropy as &dyn Entropy));
    let mut made = Vec::new();
    for out in folders {
        let key = SigningKey::from_bytes(&random_bytes(&OsEntropy));
        disk.create_dir_all(out).map_err(failed)?;
        write_key(&**disk, out, Purpose::Record, &key, protection).map_err(failed)?;
        let mut file = out.join(Purpose::Record.file());
        if let Some((wish, genesis)) = &wish {
            // Append the extension to the full name, where `--by` looks for it: `1.chair` and `1.secretary` are
            // different people.
            let mut name = out.file_name().unwrap_or_default().to_owned();
            name.push(format!(".{REQUEST}"));
            file = out.with_file_name(name);
            wish.ask(genesis, &key, &file, disk)?;
        }
        made.push(Made::of(tamga_ledger::sign::public_key(&key), &file));
    }
    Made::show(&made, output);
    Ok(())
}

fn request(arguments: &KeyRequest, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let KeyRequest { key, passphrase, pinned, class, about, territory, from, until, out } = arguments;
    let wish = Wish::of(*class, (about, *territory), (*from, *until))?;
    let own = record_key(disk, key, passphrase)?;
    let public = wish.ask(&pinned.genesis, own.signer(), out, disk)?;
    Made::show(&[Made::of(public, out)], output);
    Ok(())
}

/// The class, scope and validity period requested for a key.
struct Wish {
    class: HolderClass,
    scope: Scope,
    from_ms: u64,
    until_ms: u64,
}

impl Wish {
    fn of(
        name: ClassName,
        (about, territory): (&About, Option<u32>),
        (from, until): (Option<TypedTime>, Option<TypedTime>),
    ) -> Result<Self, Failure> {
        let class = HolderClass::from(name);
        let scope = territory.map_or_else(|| scope_of(about), territory_scope);
        let now_ms = SystemClock.now_ms();
        if !place_fits(class, scope) || territory.is_some() != (class == HolderClass::Territorial) {
            return Err(place_due(name));
        }
        let from_ms = from.map_or(0, |time| time.on_day_of(now_ms));
        let until_ms = until.map_or(INTEGER_MAX, |time| time.on_day_of(now_ms));
        if from_ms >= until_ms {
            return Err(said!("the key would end before it begins: check --from and --until"));
        }
        Ok(Self { class, scope, from_ms, until_ms })
    }

    /// Writes the registration request, which includes proof of possession.
    fn ask(
        &self,
        election: &ElectionId,
        own: &dyn Signer,
        out: &Path,
        disk: &Arc<dyn Disk>,
    ) -> Result<PublicKey, Failure> {
        let grant = Grant::new(self.class, self.scope).valid(self.from_ms, self.until_ms);
        let grant = grant.possess_with(election, own).map_err(failed)?;
        write(disk, out, &tamga_ledger::codec::encode(&grant))?;
        Ok(grant.key)
    }
}

/// Returns an error that explains which scopes are valid for this class of holder.
fn place_due(class: ClassName) -> Failure {
    said_in(|language| {
        let (options, why) = match class {
            ClassName::Registry => ("", language.say("a registry is the whole election's")),
            ClassName::Device | ClassName::Scanner => {
                ("--station N --unit N", language.say("a machine stands in one unit"))
            }
            ClassName::Member => ("--station N", language.say("a member signs at one station or unit")),
            ClassName::Observer => {
                ("--station N", language.say("an observer has a key for the country, a station or a unit"))
            }
            ClassName::Territorial => ("--territory N", language.say("a territorial commission has one territory")),
            ClassName::Custodian => ("--station N", language.say("a custodian has a key for the country or a station")),
        };
        match options {
            "" => format!("{why}: {}", language.say("name no station and no constituency")),
            options => format!("{why}: {}", say!(language, "give {options}", options)),
        }
    })
}

/// A registration request and the file that it was read from.
struct Asked<'a> {
    file: &'a Path,
    grant: KeyGrant,
}

pub(crate) fn draft(family: Family, arguments: &KeyDraft, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let KeyDraft { place, requests, by, numbering, out } = arguments;
    let source = open_source(&place.source, disk)?;
    let opened = Opened::open(&*source, &place.pinned.genesis)?;
    let keys = named_or_commission(&opened, by, disk)?;
    let mut asked = requests.iter().map(|path| read_request(path, disk)).collect::<Result<Vec<_>, _>>()?;
    if asked.iter().any(|one| one.grant.needs_second_signature()) {
        require_second_signer(&opened, &keys)?;
    }
    if has_rules_4(&opened) {
        asked.iter_mut().for_each(|one| one.grant = with_version_4_kinds(one.grant.clone()));
    }
    let scribe = scribe(&opened);
    let faults = faults(&asked, &opened, (&scribe, &keys), output)?;
    if !faults.is_empty() {
        return Err(said_in(|language| {
            let listed: String = faults.iter().map(|fault| fault.line(language)).collect();
            say!(language, "the ledger would not register these keys, nothing was written:{listed}", listed)
        }));
    }
    let grants = asked.into_iter().map(|one| one.grant).collect();
    let draft = scribe.draft(Scope::Election, &keys, &KeyRegistration { grants }).map_err(failed)?;
    written(family, &opened, (draft, numbering), out, disk, output)
}

/// A key that would cause the ledger to refuse the whole record.
struct Fault {
    file: PathBuf,
    class: Option<HolderClass>,
    scope: Scope,
    key: KeyId,
    why: Why,
}

enum Why {
    Place,
    Possession,
    NoSuchPlace,
    Twice(PathBuf),
    /// The refusal that a node predicts.
    Ledger(Objection),
}

impl Fault {
    fn line(&self, language: Language) -> String {
        let why = match &self.why {
            Why::Place => language.say("a holder of this class has no key for this place").to_owned(),
            Why::Possession => language.say("the request was made for another election, or is damaged").to_owned(),
            Why::NoSuchPlace => language.say("the election's definition has no such place").to_owned(),
            Why::Twice(first) => format!("{} {}", language.say("the same key as in"), first.display()),
            Why::Ledger(objection) => sentence(objection, language).to_owned(),
        };
        let class = self.class.map_or("?", |class| holder_word(class, language));
        let place = match (self.class, self.scope) {
            (Some(HolderClass::Territorial), Scope::Constituency(territory)) => {
                say!(language, "territory {territory}", territory)
            }
            _ => place_in_words(self.scope, language),
        };
        format!("\n  {}: {class}, {place}, {}: {why}", self.file.display(), self.key)
    }
}

/// Finds every key that the ledger would refuse. Offline checks run first. A node is only asked about individual keys
/// if it would refuse the record as a whole.
fn faults(
    asked: &[Asked<'_>],
    opened: &Opened<'_>,
    (scribe, keys): (&Scribe, &[PublicKey]),
    output: &Output,
) -> Result<Vec<Fault>, Failure> {
    let known = definition(opened)?;
    let mut seen = BTreeMap::new();
    let fault = |one: &Asked<'_>, why| Fault {
        file: one.file.to_owned(),
        class: HolderClass::from_number(one.grant.class),
        scope: one.grant.scope,
        key: one.grant.key.id(),
        why,
    };
    let mut found: Vec<Fault> = Vec::new();
    for one in asked {
        let why = match check_grant(opened.trust.election_id(), &one.grant) {
            Err(GrantFault::Place) => Some(Why::Place),
            Err(GrantFault::Possession) => Some(Why::Possession),
            Ok(()) if known.as_ref().is_some_and(|known| !has_place(known, &one.grant)) => Some(Why::NoSuchPlace),
            Ok(()) => seen.insert(one.grant.key.id(), one.file).map(|first: &Path| Why::Twice(first.to_owned())),
        };
        found.extend(why.map(|why| fault(one, why)));
    }
    if !found.is_empty() {
        return Ok(found);
    }
    let draft = |grants| scribe.draft(Scope::Election, keys, &KeyRegistration { grants }).map_err(failed);
    let of_grant = |answer: &DraftAnswer| answer.refusal.clone().filter(|refusal| OF_GRANTS.contains(&refusal.code));
    let all = draft(asked.iter().map(|one| one.grant.clone()).collect())?;
    let Some(answer) = look(opened, &all, 1, output.language()).filter(|answer| of_grant(answer).is_some()) else {
        return Ok(found);
    };
    for one in asked {
        let alone = draft(vec![one.grant.clone()])?.numbered(answer.sequence).map_err(failed)?;
        let refusal = look(opened, &alone, 0, output.language()).and_then(|answer| of_grant(&answer));
        found.extend(refusal.map(|refusal| fault(one, Why::Ledger(refusal))));
    }
    Ok(found)
}

fn has_place(known: &Definition, grant: &KeyGrant) -> bool {
    if let Some(territory) = grant.territory() {
        return known.territory(territory).is_some();
    }
    match grant.scope {
        Scope::Election => true,
        Scope::Constituency(number) => known.constituency(number).is_some(),
        Scope::Station(number) => known.station(number).is_some(),
        Scope::Unit(unit) => known.has_unit(unit),
    }
}

fn read_request<'a>(path: &'a Path, disk: &Arc<dyn Disk>) -> Result<Asked<'a>, Failure> {
    let bytes = read(disk, path, FILE_BYTES_MAX)?;
    let refused = |error: tamga_ledger::codec::CodecError| {
        let path = path.display();
        said!("{path} is no request for a key: {error}", path, error)
    };
    Ok(Asked { file: path, grant: tamga_ledger::codec::decode(&bytes, bytes.len()).map_err(refused)? })
}
