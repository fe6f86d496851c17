//! `tamga station`: the program that a polling station runs (docs/guides/station.md).

pub(super) mod args;
mod enrolled;
mod saved;
mod startup;

use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::{replace_file, write_file};
use crate::support::keys::{ElectionMode, check_keys, load_record_key};
use crate::support::ledger::read_station_option;
use crate::support::nodes::connect;
use crate::support::pins::resolve_site;
use crate::support::session::Session;
use args::{StationArgs, StationCardArgs, StationCommand, StationDeviceArgs, StationRunArgs};
use ed25519_dalek::SigningKey;
use serde::Serialize;
use startup::{Startup, prepare_startup};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::PATIENCE;
use tamga_keys::Key;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Code;
use tamga_ledger::record::UnitId;
use tamga_office::live_pages::describe_private_address;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_registry::{RegistryClient, RegistryFailover, TlsIdentity};
use tamga_station::pages::{Pages, SigningMember, SitePlan};
use tamga_station::{Attestor, Desk, DeskPlan, StationCard};
use tamga_words::say;
use tokio::time::timeout;

const NAME: &str = "station";
/// The timeout at startup for fetching the records that other machines have submitted for this unit.
const READ_WITHIN: Duration = Duration::from_secs(3);
/// The file from which an identification device on this machine reads its token.
const DEVICE_TOKEN: &str = "device.token";

pub(crate) fn run(arguments: &StationArgs, session: &Session) -> CliResult {
    match &arguments.command {
        None => enrolled::run(arguments, session),
        Some(_) if arguments.folder.is_some() || arguments.port.is_some() || arguments.no_browser => Err(usage_error!(
            "cli.station_options_first",
            "the options of tamga station card and tamga station run go after the word card or run"
        )),
        Some(StationCommand::Card(arguments)) => write_card(arguments, session),
        Some(StationCommand::Run(arguments)) => serve(arguments, session),
    }
}

impl StationDeviceArgs {
    fn find_unit(&self, definition: &Definition) -> Result<UnitId, Failure> {
        Ok(UnitId { station: read_station_option(definition, &self.station)?, unit: self.unit })
    }

    fn open(&self, session: &Session) -> Result<SigningKey, Failure> {
        match load_record_key(&self.key, ElectionMode::Unknown, &self.passphrase, session)? {
            Key::Memory(key) => Ok(*key),
            Key::Device(_) => Err(usage_error!(
                "cli.device_key_not_a_file",
                "the device's key must be in a file, because the offline voter list is encrypted to it"
            )),
        }
    }

    fn tls(&self, disk: &Arc<dyn Disk>) -> Result<TlsIdentity, Failure> {
        TlsIdentity::open(&**disk, &self.folder).map_err(library_error)
    }
}

#[derive(Serialize)]
struct CardOutput<'a> {
    unit: String,
    file: &'a Path,
}

fn write_card(arguments: &StationCardArgs, session: &Session) -> CliResult {
    let StationCardArgs { device, codes, out } = arguments;
    let unit = device.find_unit(&codes.read(&**session.disk())?)?;
    let card = StationCard::make(unit, &device.open(session)?, device.tls(session.disk())?.spki_sha256());
    write_file(
        session.disk(),
        out,
        &serde_json::to_vec_pretty(&card).map_err(|error| library_error(error.to_string()))?,
    )?;
    let content = CardOutput { unit: unit.format_numbers(), file: out };
    session.print(NAME, "written", &content, || {
        let file = out.display();
        say!(session.language(), "written to {file}; give it to the registry", file)
    });
    Ok(())
}

#[derive(Serialize)]
struct StationInfo {
    /// The URL for the browser on this machine. It must be kept secret.
    address: String,
    /// The URL for an identification device on this machine.
    device: String,
    not_sent: usize,
    /// The nodes that the station submits to, as `ID=HOST:PORT`, in the order in which it tries them.
    nodes: Vec<String>,
    /// Whether the station could not read the ledger at startup and fell back to its saved data.
    from_folder: bool,
    /// Whether the registry signed the offline voter list, or `None` if there is no list.
    pack_signed: Option<bool>,
}

/// Creates a client for the registry servers given with `--registry`. Returns `None` if none were given.
fn connect_registry(
    arguments: &StationRunArgs,
    key: &SigningKey,
    disk: &Arc<dyn Disk>,
) -> Result<Option<Arc<dyn Attestor>>, Failure> {
    if arguments.registry.is_empty() {
        return Ok(None);
    }
    let identity = arguments.device.tls(disk)?;
    let mut instances: Vec<Arc<dyn Attestor>> = Vec::new();
    for registry in &arguments.registry {
        let known = registry.split_once('#').and_then(|(address, pin)| Some((address, pin.parse().ok()?)));
        let (address, pin) = known.ok_or_else(|| {
            usage_error!("cli.invalid_registry_address", "{registry} is not in the form HOST:PORT#KEY", registry)
        })?;
        let connection =
            RegistryClient::new(address, pin, &identity).map_err(|error| library_error(error.to_string()))?;
        let election = arguments.place.pinned.genesis;
        instances.push(Arc::new(connection.with_signing_key(election, key.clone(), Arc::new(SystemClock))));
    }
    Ok(Some(Arc::new(RegistryFailover::new(instances))))
}

fn serve(arguments: &StationRunArgs, session: &Session) -> CliResult {
    let StationRunArgs { place, device, .. } = arguments;
    let election = place.pinned.genesis;
    let key = device.open(session)?;
    let Startup { unit, trust, mut nodes, pack, saved, from_folder } = prepare_startup(arguments, &key, session)?;
    check_keys(&[&device.key], &trust, &**session.disk())?;
    // A member's key may be on a stick that is inserted only to sign.
    let present: Vec<_> = arguments.members.iter().map(|(_, key)| key).filter(|key| key.exists()).collect();
    if trust.election().real != Code::FALSE {
        check_keys(&present, &trust, &**session.disk())?;
    }
    let pack_signed = pack.as_ref().map(|pack| pack.signer.is_some());
    let attestor = connect_registry(arguments, &key, session.disk())?;
    let site = arguments.site.clone().or_else(|| resolve_site(&place.source, &**session.disk()));
    let rehearsal = trust.election().real != Code::TRUE;
    let quorum = trust.election().member_quorum;
    let members = arguments.members.iter().map(|(name, key)| SigningMember { name: name.clone(), key: key.clone() });
    let device_token = hex::encode(random_bytes::<32>(&OsEntropy));
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(async {
        let client = connect(trust, &nodes, PATIENCE)?;
        for node in client.skipped_nodes() {
            let language = session.language();
            session.print_notice(&say!(
                language,
                "Node {node} has been removed from this election, and is not contacted.",
                node
            ));
        }
        nodes.retain(|(node, _)| !client.skipped_nodes().contains(node));
        let plan = DeskPlan {
            unit,
            definition: saved.definition.clone(),
            key: key.clone(),
            client,
            attestor,
            pack: pack.map(|pack| pack.voters),
            disk: Arc::clone(session.disk()),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
        };
        let desk = Desk::open(&device.folder, plan).and_then(|desk| desk.with_number(arguments.desk));
        let desk = Arc::new(desk.map_err(library_error)?);
        saved.write(session.disk(), &device.folder, &key, &election)?;
        replace_file(session.disk(), &device.folder.join(DEVICE_TOKEN), device_token.as_bytes())?;
        // If the station is offline or no node answers, it catches up later.
        let _ = timeout(READ_WITHIN, desk.catch_up()).await;
        let plan = SitePlan {
            desk: Arc::clone(&desk),
            members: members.collect(),
            quorum: quorum as usize,
            disk: Arc::clone(session.disk()),
            language: session.language(),
            site,
            browser_token: hex::encode(random_bytes::<32>(&OsEntropy)),
            device_token,
            rehearsal,
        };
        let pages = Pages::listen(plan, arguments.port).await.map_err(library_error)?;
        let info = StationInfo {
            address: pages.address(),
            device: pages.device_address(),
            not_sent: desk.not_sent(),
            nodes: nodes.iter().map(|(id, address)| format!("{id}={address}")).collect(),
            from_folder,
            pack_signed,
        };
        session.print(NAME, "serving", &info, || describe_private_address(&info.address, session));
        pages.serve().await.map_err(library_error)
    })
}
