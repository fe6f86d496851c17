//! The steps that several roles share.

use super::super::party::{Item, ROUNDS, Role, digest_of};
use super::super::{Office, write};
use super::definition::{read_plan, unpack};
use super::round::{ID_FILE, Round, read, read_text, render_output};
use super::server::{find_territory, list_districts, read_node_card};
use super::{Card, Status, Step};
use maud::{Html, html};
use std::path::PathBuf;
use tamga_enrolment::{fingerprint, new_passphrase};
use tamga_keys::{KeyFile, Purpose, grouped};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Code;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_words::Language;
use tamga_workflows::support::error::{CliResult, Failure, library_error, usage_error};
use tamga_workflows::support::pins::{Pin, PinnedServer, PinnedTitle, Pins};
use tamga_workflows::support::programs::Readiness;

pub(super) static PIN: Step =
    Step { id: "pin", title: |language| language.say("Confirm the election"), show: show_pin, take: take_pin };
pub(super) static KEY: Step =
    Step { id: "key", title: |language| language.say("Create your key"), show: show_key, take: take_key };
pub(super) static CONSOLE: Step = Step {
    id: "console",
    title: |language| language.say("Run the election in the console"),
    show: show_console,
    take: start_console,
};
pub(super) static HOLDER_PAGE: Step = Step {
    id: "holder",
    title: |language| language.say("Holder of hidden counts"),
    show: show_holder_page,
    take: start_holder_page,
};
pub(super) static REVOCATIONS: Step = Step {
    id: "revocations",
    title: |language| language.say("Copy the earlier ledger's revocations"),
    show: show_revocations,
    take: copy_revocations,
};
pub(super) static ARCHIVE: Step = Step {
    id: "archive",
    title: |language| language.say("Keep an audited copy of the ledger"),
    show: show_archive,
    take: take_archive,
};

/// The file that exists in a later round's folder if that round does not carry this office's key over.
const NEEDS_KEY_FILE: &str = "needs-key";

pub(super) fn render_id(round: &Round<'_>, id: &ElectionId) -> Html {
    html! { p { (round.language.say("Genesis digest")) ": " code.election { (grouped(&id.to_string())) } } }
}

pub(super) fn render_id_field(round: &Round<'_>, step: &str, form: &FormData) -> Html {
    let language = round.language;
    let hint = language.say("Type it from your own note of the ceremony, or from the official announcement.");
    html! { (round.field(step, FormField::text, "id", language.say("Genesis digest"), form).hint(hint)) }
}

pub(super) fn read_id(round: &Round<'_>, form: &mut FormData) -> Option<ElectionId> {
    form.text("id").parse().map_err(|error| form.reject("id", round.language.translate_error(&error))).ok()
}

fn show_pin(round: &Round<'_>, form: &FormData) -> Card {
    match round.id() {
        Some(id) => Card::done(render_id(round, &id)),
        None if round.of_commission(Item::Genesis).is_none() => Card::waiting(round.describe_waiting_for_commission()),
        None => Card::due(html! { (render_id_field(round, PIN.id, form)) button { (round.language.say("Continue")) } }),
    }
}

fn take_pin(round: &Round<'_>, form: &mut FormData) -> CliResult {
    read_id(round, form).map_or(Ok(()), |id| pin_election(round, id))
}

/// Checks the commission's genesis record against `id`, keeps a copy, and pins the election with its nodes' addresses.
pub(super) fn pin_election(round: &Round<'_>, id: ElectionId) -> CliResult {
    let Some(genesis) = round.of_commission(Item::Genesis) else { return Ok(()) };
    let genesis = read(&genesis.path)?;
    save_pin(round, id, &genesis)?;
    write(&round.path("genesis.cbor"), genesis)?;
    if round.number > 1 && matches!(round.role(), Role::District { .. } | Role::Registry) && !is_key_carried(round)? {
        write(&round.path(NEEDS_KEY_FILE), "")?;
    }
    write(&round.path(ID_FILE), id.to_string())
}

/// Returns whether the definition carries this office's key over. It may not have been registered in time.
fn is_key_carried(round: &Round<'_>) -> Result<bool, Failure> {
    let key = KeyFile::read_path(&OsDisk, &round.record_key(), Purpose::Record).map(|file| file.public_key());
    let Some((key, packed)) = key.ok().zip(round.of_commission(Item::Definition)) else { return Ok(false) };
    unpack(&read(&packed.path)?, &round.path("election"))?;
    let plan = read_plan(&round.path("election"))?;
    Ok(plan.definition().carried_keys().is_some_and(|carried| carried.keys.iter().any(|one| one.key == key)))
}

/// Returns whether a district or the registry must ask for its key to be registered in this round.
pub(super) fn needs_key(round: &Round<'_>) -> bool {
    round.number == 1 || round.path(NEEDS_KEY_FILE).is_file()
}

/// Pins the founded rounds again, because a server may have been replaced, or the folder moved to another user.
pub(in super::super) fn refresh_pins(office: &Office) -> CliResult {
    ROUNDS
        .map(|number| Round::new(office, number, Language::En))
        .try_for_each(|round| round.id().map_or(Ok(()), |id| save_pin(&round, id, &read(&round.path("genesis.cbor"))?)))
}

fn save_pin(round: &Round<'_>, id: ElectionId, genesis: &[u8]) -> CliResult {
    let trust = Trust::from_submission(Submission::from_bytes(genesis).map_err(library_error)?, Some(&id));
    let trust = trust.map_err(library_error)?;
    let mut servers = Vec::new();
    for party in &round.listing.parties {
        let Role::Server { node, .. } = party else { continue };
        let address = round.shared(party, Item::NodeAddress).map(|file| read_text(&file.path));
        let address =
            address.filter(|address| address.starts_with("https://") && trust.registry().member(*node).is_some());
        let node = Some(read_node_card(round, party).map_or(*node, |(card, _)| card.id));
        servers
            .extend(address.map(|address| (party.organisation(), PinnedServer { node, ..PinnedServer::new(address) })));
    }
    // An organisation asks its own node first.
    servers.sort_by_key(|(organisation, _)| *organisation != round.role().organisation());
    let mut servers: Vec<PinnedServer> = servers.into_iter().map(|(_, server)| server).collect();
    let name = round.pin_name(&id);
    let mut pins = Pins::read(&OsDisk)?;
    if let Some(mut known) = pins.get(&name).map(Pin::all_servers) {
        if servers.iter().all(|server| known.contains(server)) {
            return Ok(());
        }
        // Known addresses stay, so that the exchange cannot take them away.
        known.retain(|known| servers.iter().all(|server| server.address != known.address));
        servers.extend(known);
    }
    let title = trust.election().title.clone();
    let pin = Pin {
        genesis: id,
        source: servers.first().map(|server| server.address.clone()),
        title: Some(PinnedTitle { ky: title.ky, ru: title.ru, en: title.en }),
        rehearsal: Some(trust.election().real != Code::TRUE),
        single_office: false,
        servers,
    };
    pins.0.insert(name, pin);
    pins.write(&OsDisk).map(drop)
}

/// Returns the folder of this party's key, and the request that it publishes. A holder has new keys in each round.
fn locate_key(round: &Round<'_>) -> (PathBuf, Item) {
    match round.role() {
        Role::Holder(_) => (round.path("holder"), Item::HolderRequest),
        _ => (round.keys(), Item::KeyRequest),
    }
}

fn show_key(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let (folder, item) = locate_key(round);
    if round.own(item).is_file() {
        let key =
            KeyFile::read_path(&OsDisk, &folder.join("record.key"), Purpose::Record).ok().map(|file| file.public_key());
        let shown =
            key.map(|key| if item == Item::HolderRequest { grouped(&key.id().to_string()) } else { fingerprint(&key) });
        return Card::done(html! {
            p { code.large { (shown.unwrap_or_default()) } }
            p.hint { (language.say("Read this fingerprint to the organisations that sign for your key.")) }
        });
    }
    if round.id().is_none() {
        return Card::waiting("");
    }
    if has_earlier_key(round) {
        return Card::due(html! { (round.render_passphrase(KEY.id, form)) button { (language.say("Continue")) } });
    }
    Card::due(html! {
        (round.render_new_passphrase(KEY.id, "passphrase", language.say("New passphrase"), form))
        button { (language.say("Create my key")) }
    })
}

/// Returns whether the key was created for an earlier round, so that only its request is new.
fn has_earlier_key(round: &Round<'_>) -> bool {
    round.number > 1 && round.record_key().is_file()
}

fn take_key(round: &Round<'_>, form: &mut FormData) -> CliResult {
    if !has_earlier_key(round) {
        new_passphrase::check(form, "passphrase", round.language);
    }
    if form.has_errors() {
        return Ok(());
    }
    let (folder, item) = locate_key(round);
    let request = folder.with_extension(if item == Item::HolderRequest { "holder" } else { "request" });
    // A key that an interrupted attempt has left is used, and never replaced.
    round.run(form, |tasks| match round.role() {
        Role::Holder(name) => tasks.request_holder(&folder, name, true),
        district @ Role::District { .. } => {
            let territory = find_territory(round, &list_districts(round)?, district);
            let absent = || usage_error!("cli.district_absent", "this ledger does not have your district");
            tasks.request_key(&folder, Some(territory.ok_or_else(absent)?))
        }
        _ => tasks.request_key(&folder, None),
    })?;
    round.publish(item, read(&request)?)
}

/// Renders the link to the pages of a service that this office has started.
fn render_link(announcement: &serde_json::Value, title: &str) -> Html {
    html! {
        p { a.button.open href=(announcement["address"].as_str().unwrap_or_default()) target="_blank" { (title) } }
    }
}

/// Lists the requests that the commission's console has not been given yet, as `(from, to)`.
fn list_new_requests(round: &Round<'_>) -> Vec<(PathBuf, PathBuf)> {
    let parties = round.listing.parties.iter().filter(|_| round.is_commission());
    let requests = parties.filter_map(|party| match party {
        Role::Holder(_) => round.shared(party, Item::HolderRequest),
        Role::District { .. } | Role::Registry => round.shared(party, Item::KeyRequest),
        Role::Server { .. } | Role::Organisation(_) => None,
    });
    let copies = requests.filter_map(|file| {
        let copy = round.path("console").join("requests").join(file.path.file_name()?);
        read(&copy).ok().is_none_or(|bytes| digest_of(&bytes) != file.digest).then_some((file.path, copy))
    });
    copies.collect()
}

/// Identifies what the console must be started with. An organisation may take its record key away between signatures.
fn describe_console_inputs(round: &Round<'_>) -> Option<String> {
    let access = round.shared(round.role(), Item::Access)?;
    Some([access.digest.to_string(), round.record_key().is_file().to_string()].join(" "))
}

fn show_console(round: &Round<'_>, _: &FormData) -> Card {
    let has_key = !matches!(round.role(), Role::District { .. }) || round.record_key().is_file();
    let Some(inputs) = describe_console_inputs(round).filter(|_| round.id().is_some() && has_key) else {
        return Card::waiting("");
    };
    match round.service("console").find() {
        Some((announcement, running)) if running == inputs && list_new_requests(round).is_empty() => {
            Card::done(render_link(&announcement, round.language.say("Open the console")))
        }
        _ => Card::automatic(),
    }
}

fn start_console(round: &Round<'_>, _: &mut FormData) -> CliResult {
    for (request, copy) in list_new_requests(round) {
        write(&copy, read(&request)?)?;
    }
    let Some((access, inputs)) = round.shared(round.role(), Item::Access).zip(describe_console_inputs(round)) else {
        return Ok(());
    };
    let program = round.with_ledger(round.tamga("commission --no-browser"));
    let mut program = program.option("folder", round.path("console")).option("enrolment", access.path);
    if round.record_key().is_file() {
        program = program.option("key", round.record_key());
    }
    if let Some(mut admin) = round.office.machine.admin.filter(|admin| admin.port() != 0) {
        admin.set_port(admin.port().saturating_add(round.number.into()));
        program = program.option("admin", admin.to_string());
    }
    round.service("console").start(program, Readiness::Announces, inputs)
}

fn show_holder_page(round: &Round<'_>, _: &FormData) -> Card {
    match round.service("holder").find() {
        Some((announcement, _)) => Card::done(render_link(&announcement, round.language.say("Open the holder's page"))),
        None if round.own(Item::HolderRequest).is_file() => Card::automatic(),
        None => Card::waiting(""),
    }
}

fn start_holder_page(round: &Round<'_>, _: &mut FormData) -> CliResult {
    let program = round.with_ledger(round.tamga("holders serve --no-browser")).option("folder", round.path("holder"));
    round.service("holder").start(program, Readiness::Announces, String::new())
}

/// Returns the card of a step that may be taken at any time once the election runs. `report` has its last output.
fn offer_repeatedly(round: &Round<'_>, report: &str, fields: Html) -> Card {
    if round.id().is_none() || round.of_commission(Item::Submitted).is_none() {
        return Card::waiting("");
    }
    Card { status: Status::Optional, text: render_output(&read_text(&round.path(report))), fields: Some(fields) }
}

fn show_revocations(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let fields = html! {
        p {
            (language.say(
                "A key that is revoked in the earlier ledger stays valid in this one, until an organisation does this."
            ))
        }
        (round.render_passphrase(REVOCATIONS.id, form))
        button { (language.say("Sign")) }
    };
    offer_repeatedly(round, "revocations.txt", fields)
}

fn copy_revocations(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let earlier = round.predecessor().and_then(|earlier| Some(earlier.pin_name(&earlier.id()?))).unwrap_or_default();
    // Each run has other revocations to sign, so it needs a file of its own.
    let mut files = (1_u32..).map(|run| round.path(&["revocations-", &run.to_string(), ".records"].concat()));
    let records = files.find(|path| !path.exists()).unwrap_or_default();
    let ((), report) = round.run(form, |tasks| tasks.copy_revocations(earlier, round.record_key(), records))?;
    write(&round.path("revocations.txt"), report)
}

fn show_archive(round: &Round<'_>, _: &FormData) -> Card {
    let language = round.language;
    let fields = html! {
        p {
            (language.say("Do this after the Archive seal, and keep the folder in two places.")) " " code {
                (round.path("archive").display())
            }
        }
        button { (language.say("Download and audit")) }
    };
    offer_repeatedly(round, "archive.txt", fields)
}

fn take_archive(round: &Round<'_>, form: &mut FormData) -> CliResult {
    write(&round.path("archive.txt"), "")?;
    round.run(form, |tasks| tasks.download(round.path("archive")))?;
    let ((), report) = round.run(form, |tasks| tasks.audit(round.path("archive").display().to_string()))?;
    write(&round.path("archive.txt"), report)
}
